"""run.history: what the clients of a simulated run saw, as a History like any other."""

from __future__ import annotations

import pytest

import distlab as dl

RAFT, STORE = "consensus.raft", "replication.leaderless_quorum_kv"
FAULTS = {"crash_rate": 0.5, "partition_rate": 1, "op_timeout": 0.2, "duration": 4, "heal_time": 1}


def event_by_event(run: dl.Run) -> dl.History:
    """The same history, made one event after the other."""
    names = {c["name"]: c["choices"] for c in run.model.outputs["history"]["columns"]}
    events = []
    for row in run.tables["history"]:
        f, value = names["f"][row["f"]], int(row["value"]) if row["value"] > 0 else None
        old = int(row["expected"]) if row["expected"] > 0 else None
        events.append(
            {
                "process": int(row["process"]),
                "type": names["type"][row["type"]],
                "f": f,
                "key": int(row["key"]),
                "value": [old, value] if f == "cas" else value,
                "time": round(row["time"] * 1e9),
            }
        )
    return dl.History.from_events(events)


@pytest.mark.parametrize("seed", range(4))
def test_it_is_the_history_of_its_events(seed: int) -> None:
    run = dl.run(RAFT, cas_fraction=0.3, client_pace=300, keep="history", seed=seed, **FAULTS)
    history = run.history
    assert history.outcomes["info"] > 0 and history.functions["cas"] > 0
    assert history == event_by_event(run)
    assert len(history) == (run.tables["history"]["type"] == 0).sum()


def test_the_checker_agrees_with_the_run() -> None:
    good = dl.run(RAFT, cas_fraction=0.3, keep="history", seed=1, **FAULTS)
    assert good.history.check_linearizable("cas_register", fail="mismatch").valid is True
    slow = {"r": 1, "w": 1, "read_repair": "none", "delay": "exponential(10ms)", "client_pace": 500}
    bad = dl.run(STORE, keep="history", seed=1, **slow)
    assert bad.linearizable == "no" and dl.check_linearizable(bad.history).valid is False
    assert bad.history.check_sequential(seconds=0.001).valid in (False, None)


def test_a_run_without_a_history_says_how_to_get_one() -> None:
    run = dl.run(RAFT, duration=1, heal_time=0, seed=2)
    with pytest.raises(ValueError, match='keep="history"'):
        _ = run.history
    assert len(run.replay(keep="history").history) > 0
    with pytest.raises(ValueError, match=r"queueing\.station has no clients"):
        _ = dl.run("queueing.station").history


def test_a_run_without_clients_has_an_empty_history() -> None:
    assert len(dl.run(RAFT, clients=0, duration=1, keep="history").history) == 0


@pytest.mark.parametrize(
    "params",
    [
        {"generator": "list_append", "store": "read_committed", "fail_fraction": 0.1},
        {"generator": "register", "store": "read_committed", "crash_fraction": 0.1},
        {"generator": "register", "store": "snapshot_isolation", "predicate_fraction": 0.2},
    ],
)
def test_the_table_of_the_isolation_model_is_a_history_with_the_same_verdicts(params) -> None:
    run = dl.run("check.isolation", transaction_count=60, keys=3, keep=["history", "levels"], **params)
    history = dl.History.from_array(run.tables["history"])
    assert history.to_jsonl() == run.history.to_jsonl() and len(history) == 60
    names = run.model.field("level")["choices"]
    verdicts = {names[row["level"]]: bool(row["verdict"]) for row in run.tables["levels"]}
    for level in ("read_committed", "snapshot_isolation", "serializable"):
        assert history.check_isolation(level).valid == verdicts[level]
    assert verdicts["read_committed"] and not verdicts["serializable"]


@pytest.mark.parametrize("model", ["transactions.engine", "transactions.saga"])
def test_tables_of_transactions_are_read_as_arrays_and_frames(model) -> None:
    import pandas

    run = dl.run(model, keep="history")
    table, expected = run.tables["history"], run.history.to_jsonl()
    assert dl.History.from_array(table).to_jsonl() == expected
    assert dl.History.from_frame(pandas.DataFrame(table)).to_jsonl() == expected
