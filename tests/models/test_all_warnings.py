"""No warning about a point hides another."""

import warnings

import pytest

import distlab as dl
from caught_notices import notices_of

RAFT = "consensus.raft"


def notices(call, model, **setting):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        call(model, **setting, seed=1)
    return [notice for one in caught for notice in notices_of(one.message)]


@pytest.mark.parametrize(
    ("model", "setting", "starts"),
    [
        (
            RAFT,
            {"duration": 2, "election_spread": 0, "retry_timeout": 5, "leader_crash": 0.5, "cold_start": True}
            | {"faults": "kind=pause, node=0, at=0.2, lasts=0.1"},
            ["election_spread = 0", "retry_timeout = 5 s", "row 0 of faults"],
        ),
        (
            RAFT,
            {"duration": 0.25, "warmup": 0, "retry_timeout": 1, "cold_start": True},
            ["retry_timeout = 1 s"],
        ),
        (
            "replication.multi_region",
            {"duration": 10, "clients": 1000, "client_pace": 50, "warmup": 20, "outage": 300},
            ["outage_start = 60 s", "warmup = 20 s"],
        ),
        (
            "consensus.paxos",
            {"phase1_quorum": 1, "phase2_quorum": 1, "delay": 1, "duration": 2},
            ["phase1_quorum + phase2_quorum", "timeout ="],
        ),
        (
            "messaging.queue",
            {"duration": 2, "stuck_time": 1, "dependency_outage": 1},
            ["the run may end before stuck_at", "the run may end before dependency_fails_at"],
        ),
        (
            "services.load_balancer",
            {"duration": 2, "warmup": 0, "rollout_at": 5, "added_servers": 1, "offered_load": 1.2},
            ["rollout_at has no effect", "added_servers has no effect", "a server gets"],
        ),
    ],
)
@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_independent_warnings_come_together(model, setting, starts):
    said = [notice.sentence for notice in notices(dl.run, model, **setting)]
    assert [start for start in starts if not any(one.startswith(start) for one in said)] == []


def run_two_stores(setting):
    store = {"model": f"{RAFT}({setting})"}
    rows = [{"name": "api", "calls": ["a", "b"]}, {"name": "a", **store}, {"name": "b", **store}]
    return notices(dl.run, "services.graph", topology=dl.table(rows), jobs=20)


def test_each_component_gives_each_kind():
    said = run_two_stores("heartbeat_interval=1")
    for name in "ab":
        assert any(notice.sentence.startswith(f"{name}: heartbeat_interval = 1 s") for notice in said)
    with pytest.raises(ValueError, match=r"a\.lease_margin has no effect.*b\.lease_margin has no effect"):
        run_two_stores("heartbeat_interval=1, lease_margin=0.2")


def test_a_sweep_gives_each_warning_once_with_its_first_point():
    setting = {"arrival_rate": [150, 200, 20], "jobs": 2000, "faults": "kind=pause, node=0, at=4, lasts=1"}
    setting["warmup_fraction"] = 0.1
    overload, early = (
        n for n in notices(dl.sweep, "queueing.station", **setting, reps=1) if n.kind == "model"
    )
    assert overload.sentence.startswith("load 1.5") and overload.sentence.endswith("(at point 0 and 1 more)")
    assert "too early" in early.sentence and early.points == (2,)


def test_points_with_the_same_sentence_are_all_counted():
    quorums = {"acceptors": 5, "phase1_quorum": [2, 3, 4], "phase2_quorum": [2, 3, 4]}
    said = notices(dl.sweep, "consensus.paxos", **quorums, reps=1)
    (unsafe,) = (notice for notice in said if "two values can be chosen" in notice.sentence)
    assert unsafe.sentence.endswith("(at point 0 and 2 more)")


def test_a_count_leaves_no_point_out():
    said = notices(dl.sweep, "queueing.station", arrival_rate=150, jobs=list(range(100, 400)), reps=1)
    (overload,) = (notice for notice in said if notice.sentence.startswith("load 1.5"))
    assert overload.sentence.endswith("(at point 0 and 299 more)")
