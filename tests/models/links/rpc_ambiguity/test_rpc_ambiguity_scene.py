"""The scene of remote calls against the run's table of calls."""

import pytest

from staging import Staged, example, variations

NAME = "links.rpc_ambiguity"


@pytest.mark.parametrize("medium", ["call", "queue", "log"])
def test_the_table_shows_the_outcome_and_the_executions_of_each_call(medium):
    compared = 0
    for staged in variations(NAME, 6, fixed={"medium": medium, "calls": 5, "retries": 1}):
        run, shown = staged.run(keep=["calls"]), staged.held("calls", -1, staged.end)
        assert [shown[k].executions for k in range(5)] == run.tables["calls"]["executions"].tolist(), staged
        for outcome, share in (("ok", run.success_ratio), ("timeout", run.timeout_ratio)):
            assert sum(call.outcome == outcome for call in shown.values()) == round(5 * share), staged
        compared += len(shown)
    assert compared == 30


def test_two_timeouts_look_the_same_but_only_one_call_was_executed():
    staged = Staged(NAME, 34, example(NAME))
    calls = staged.run(keep=["calls"]).tables["calls"]
    for name, executions in (("timeout", 0), ("ambiguous", 1)):
        (moment,) = staged.moments(name)
        assert calls["executions"][abs(calls["end"] - moment.time) < 1e-9].tolist() == [executions]
    assert [item["text"] for item in staged.drawn(moment.time)["items"]].count("timeout") == 2


def test_a_request_is_not_called_lost_before_the_server_has_crashed():
    more = {"request_loss": 0, "faults": "kind=crash, node=1, at=0.15s, lasts=0.5s"}
    assert [m.time for m in Staged(NAME, 34, example(NAME) | more).moments("request lost")] == [0.2]


def test_a_crash_right_after_an_execution_is_told_with_it():
    (moment,) = Staged(NAME, 34, example(NAME) | {"crash_after": 0.5}).moments("executes")
    assert moment.caption == "The server executes call 0. The server crashes."
