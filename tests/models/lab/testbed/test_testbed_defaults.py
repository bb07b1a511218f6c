"""The test bed shows the defaults that it has chosen for each design."""

import pickle

import pytest

import distlab as dl

BED = "lab.testbed"
RAFT = "consensus.raft"
PRIMARY = "replication.leader_follower_store"
SHORT = {"duration": 1, "warmup": 0.1, "arrival_rate": 100, "keys": 10}


def test_a_run_has_the_defaults_but_not_the_machines() -> None:
    """A round trip takes 80 ms, and a timeout that nobody has set lasts five of them."""
    run = dl.run(BED, model=RAFT, delay="40ms", nodes=5, **SHORT)
    defaults = run.design_defaults()
    assert defaults["election_timeout"] == pytest.approx(0.4)
    assert not {"nodes", "delay", "command_bytes", "op_timeout", "clients", "duration"} & set(defaults)
    for text in (str(run), run._repr_html_()):
        assert "election_timeout=400 ms" in text
        assert all(f"{name}=" in text for name in defaults)


@pytest.mark.parametrize("choice", [0.3, 0.1])
def test_what_the_design_has_chosen_is_no_default(choice: float) -> None:
    assert dl.run(BED, model=PRIMARY, timeout=0.2, **SHORT).design_defaults()["retry_timeout"] == 0.1
    run = dl.run(BED, model=dl.setup(PRIMARY, retry_timeout=choice), timeout=0.2, **SHORT)
    assert "retry_timeout" not in run.design_defaults()
    assert not run.warnings


def test_a_design_that_chooses_all_its_defaults_gives_the_same_run() -> None:
    for store in (RAFT, PRIMARY, "consensus.paxos", "replication.leaderless_quorum_kv"):
        run = dl.run(BED, model=store, delay="40ms", **SHORT)
        settings = {f"model.{name}": value for name, value in run.design_defaults().items()}
        again = dl.run(BED, model=store, delay="40ms", **SHORT, **settings)
        assert again.design_defaults() == {}
        assert (again.latency_mean, again.messages) == (run.latency_mean, run.messages)


def test_a_table_has_a_line_for_each_design() -> None:
    sweep = dl.sweep(
        BED, model={"A": RAFT, "B": PRIMARY}, delay=["1ms", "40ms"], timeout=0.5, reps=1, **SHORT
    )
    for result in (sweep, pickle.loads(pickle.dumps(sweep))):
        of_raft, of_primary = str(result).split("Defaults of the test bed for ")[1:]
        assert of_raft.startswith("A: ")
        assert "election_timeout varies" in of_raft
        assert "retry_timeout=250 ms" in of_primary
    assert "election_timeout" not in sweep.design_defaults({"model": "A", "delay": "1ms"})
    assert sweep.design_defaults(1)["election_timeout"] == pytest.approx(0.4)
    assert "Defaults of the test bed: " in str(sweep.sel(model="B"))


@pytest.mark.parametrize("version", ["0.4.0", "99.0.0"])
def test_a_result_of_a_version_with_unknown_defaults_claims_none(
    version: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = dl.run(BED, **SHORT)
    with monkeypatch.context() as patched:
        patched.setattr("distlab._core.VERSION", version)
        stored = pickle.dumps(run)
    run = pickle.loads(stored)
    assert "Defaults of the test bed" not in str(run)
    with pytest.raises(ValueError, match="may have chosen other defaults"):
        run.design_defaults()


def test_other_models_have_no_design() -> None:
    with pytest.raises(TypeError, match="only results of lab.testbed"):
        dl.run("queueing.station", jobs=10_000).design_defaults()
