"""A run says when its success_ratio depends on requests that were still open at its end."""

import re

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn(
    "event: ends before the leader is replaced", "event: still open when a run ended"
)
STORE, RAFT = "replication.leader_follower_store", "consensus.raft"
LOST_LEADER = {"faults": "kind=crash, node=0, at=3", "duration": 6, "write_rate": 100}


def find_sentences(result):
    return [notice.sentence for notice in result.warnings if notice.subject == "success_ratio"]


def read_counts(result, treatment):
    """Return the numbers of open requests and of all requests that the warning gives."""
    (sentence,) = find_sentences(result)
    assert f"success_ratio {treatment}" in sentence
    return tuple(map(int, re.search(r"(\d+) of (\d+) \w+ were still open", sentence).groups()))


def test_a_store_counts_the_operations_that_its_history_leaves_open():
    run = dl.run(STORE, **LOST_LEADER, op_timeout=1000, keep="history")
    still_open, _ = read_counts(run, "leaves them out")
    events = run.tables["history"]
    is_invocation = events["type"] == events["type"][0]
    unanswered = np.sum(is_invocation) - np.sum(~is_invocation)
    assert run.success_ratio == 1
    assert unanswered > 200 and unanswered - 3 <= still_open <= unanswered  # the last ones are not overdue


def test_a_timeout_that_ends_them_ends_the_warning():
    run = dl.run(STORE, **LOST_LEADER, op_timeout=0.1)
    assert run.success_ratio < 0.6 and not find_sentences(run)


def test_a_few_stalled_clients_count():
    outage = {"faults": "kind=crash, node=each, at=2", "duration": 3, "warmup": 1, "op_timeout": 1000}
    saturated = dl.run(RAFT, **outage, clients=3, client_pace=1e5)
    assert saturated.success_ratio == 1 and read_counts(saturated, "leaves them out")[0] == 3
    thinking = dl.run(RAFT, **outage)
    assert read_counts(thinking, "leaves them out")[0] == 10


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (STORE, {"duration": 4}),
        (RAFT, {"clients": 500, "client_pace": 1e5, "delay": 0.02, "duration": 2, "warmup": 1}),
    ],
)
def test_requests_that_are_normally_in_flight_give_no_warning(model, settings):
    assert not find_sentences(dl.run(model, **settings))
