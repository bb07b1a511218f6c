"""Multi-Paxos under load against Little's law, and the end of faults in a quiet run."""

from typing import Any

import pytest

import distlab as dl

PAXOS = "consensus.paxos"
DELAY = 0.01


def loaded(clients: int, **settings: Any) -> dl.Run:
    """Clients think for as long as a command takes: two round trips."""
    load = {"clients": clients, "client_pace": clients / (4 * DELAY), "delay": DELAY, "warmup": 0.6}
    return dl.run(PAXOS, protocol="multi", duration=1.2, heal_time=0, check_history=False, **load | settings)


@pytest.mark.parametrize("clients", [100, 1000])
@pytest.mark.parametrize("retry_timeout", [0.3, 0.015])
@pytest.mark.former_defaults
def test_every_client_can_have_a_command_in_the_log(clients: int, retry_timeout: float) -> None:
    run = loaded(clients, proposers=1, retry_timeout=retry_timeout)
    assert run.latency_max == pytest.approx(4 * DELAY, rel=0.01)
    assert run.throughput == pytest.approx(clients / (8 * DELAY), rel=0.04)


@pytest.mark.former_defaults
def test_a_log_of_a_given_capacity_limits_the_throughput() -> None:
    """An entry is pending for a round trip, and the snapshot frees half of the log at a time."""
    with pytest.warns(dl.DistlabWarning, match="log of 64 entries was full"):
        run = loaded(1000, proposers=1, log_capacity=64, retry_timeout=0.02)
    assert 32 / (2 * DELAY) <= run.throughput <= 1.02 * 64 / (2 * DELAY)


@pytest.mark.former_defaults
@pytest.mark.filterwarnings("error")
def test_repeated_commands_that_fill_the_default_log_are_reported() -> None:
    """Clients hardly think, and repeat each command while its reply is on the way."""
    eager = {"client_pace": 30_000, "retry_timeout": 1.7 * DELAY}
    with pytest.warns(dl.DistlabWarning, match="log of 64 entries was full"):
        default = loaded(30, **eager)
    large = loaded(30, log_capacity=4096, **eager)
    assert large.latency_mean == pytest.approx(4 * DELAY, rel=0.01)
    assert default.latency_mean > 1.1 * large.latency_mean


@pytest.mark.filterwarnings("error")
def test_a_log_that_fills_while_no_quorum_answers_is_not_reported() -> None:
    away = "kind=crash, node=1, time=1s, duration=5s"
    run = dl.run(PAXOS, protocol="multi", proposers=1, acceptors=1, op_timeout=0.35, faults=away)
    assert not run.warnings and "operations fail" in str(run)
    assert run.success_ratio < 0.9 and run.stuck == 0


@pytest.mark.parametrize("sync_interval", [None, 0.5])
@pytest.mark.exact_rows
@pytest.mark.former_defaults
def test_faults_end_at_duration_although_the_last_event_is_earlier(sync_interval: float | None) -> None:
    run = dl.run(PAXOS, faults="kind=crash, node=0, time=1ms", duration=2, sync_interval=sync_interval)
    assert run.undecided == 1


@pytest.mark.parametrize("delay", [0.009, 0.011, 0.1, 0.4])
@pytest.mark.former_defaults
def test_a_lease_holds_however_many_heartbeats_are_under_way(delay: float) -> None:
    """A read then takes only the client's round trip. The lease lasts 0.9 s, and is renewed every 20 ms."""
    far = {"delay": delay, "timeout": 2, "retry_timeout": 2, "op_timeout": 5, "duration": 15, "warmup": 8}
    run = dl.run(PAXOS, protocol="multi", proposers=1, lease=1, read_fraction=1, **far)
    assert run.read_latency_max == pytest.approx(2 * delay, rel=0.01) and run.violations == 0
