"""What a server of Raft makes of its disk when it restarts."""

import pytest

import distlab as dl

pytestmark = [pytest.mark.former_defaults, pytest.mark.may_warn("warmup")]
RAFT = "consensus.raft"


@pytest.mark.parametrize("at", [0, 0.0015, 0.01])
def test_a_log_from_before_the_run_survives_a_crash_at_its_start(at: float) -> None:
    crash = dl.faults(dl.fault("crash", node=4, at=at, lasts=0.1))
    assert (
        dl.run(RAFT, divergence=50, faults=crash, duration=2, warmup=0, heal_time=0).divergent_entries == 50
    )


def test_a_server_with_a_gap_in_its_log_stays_out() -> None:
    """Voting with the part before the gap would elect leaders that lack committed entries."""
    with pytest.warns(dl.DistlabWarning) as said:
        runs = dl.sweep(RAFT, misdirect=0.1, crash_rate=0.3, heal_time=1, reps=30, threads=1, progress=False)
    assert any("found its log or its vote damaged" in str(warning.message) for warning in said)
    assert runs.array["violations"].sum() == 0 < runs.array["stuck"].sum()


def test_writes_that_failed_or_were_torn_are_no_damage() -> None:
    runs = dl.sweep(
        RAFT, nodes=[1, 3], storage="async", write_error=0.01, crash_rate=1, restart=0.05, crash_disk="torn",
        sector=64, fsync="5ms", clients=30, client_pace=1000, read_fraction=0, retry_timeout=0.05, duration=3,
        heal_time=1, reps=15, threads=1, progress=False,
    ).array  # fmt: skip
    assert runs["violations"].sum() == runs["stuck"].sum() == 0
