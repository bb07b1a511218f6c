"""The exercises on agreement: the explorer proves small solutions and finds the mistakes, and the solutions
recover from faults."""

import pytest

import distlab as dl
from distlab import exercises
from distlab.exercises import lock_service, primary_backup, raft, two_phase_commit

COMMIT = {"workload": "atomic-commit"}, {"operations": 2, "timeouts": 2, "crashes": 1}
LOCK = {"workload": "lock"}, {"operations": 4, "timeouts": 0, "crashes": 1, "duplicates": 1}
KEY_VALUE = {"workload": "lin-kv", "key_count": 1}, {"operations": 2, "timeouts": 2}
VOTES = {"invariants": [raft.one_leader_per_term]}, {"timeouts": 2, "crashes": 1}


def search(node: type, nodes: int, scope: tuple[dict, dict], **more: int):
    return dl.search_schedules(dl.Cluster(nodes=[node] * nodes, **scope[0]), **(scope[1] | more))


@pytest.mark.parametrize(
    ("node", "nodes", "scope", "more"),
    [
        (two_phase_commit.TwoPhaseCommit, 2, COMMIT, {"duplicates": 1}),
        (two_phase_commit.TwoPhaseCommit, 3, COMMIT, {"timeouts": 1}),
        (lock_service.LockService, 2, LOCK, {}),
        (primary_backup.PrimaryBackup, 2, KEY_VALUE, {}),
        (raft.Raft, 3, VOTES, {}),
        (raft.Raft, 1, KEY_VALUE, {"operations": 3, "duplicates": 1, "crashes": 1}),
        (raft.Raft, 2, KEY_VALUE, {"timeouts": 1, "duplicates": 1}),
    ],
)
def test_a_small_solution_holds_in_every_schedule(node, nodes, scope, more) -> None:
    found = search(node, nodes, scope, **more)
    assert found.holds is True, found.script


@pytest.mark.parametrize(
    ("node", "nodes", "scope", "broken"),
    [
        (two_phase_commit.AbortsWhenInDoubt, 2, COMMIT, "agreement"),
        (two_phase_commit.CountsReplies, 2, COMMIT, "validity"),
        (two_phase_commit.NeverAsks, 2, COMMIT, "termination"),
        (lock_service.ReleasesForAnybody, 2, LOCK, "mutual_exclusion"),
        (lock_service.ForgetsItsTokens, 2, LOCK, "fencing"),
        (primary_backup.RepliesEarly, 2, KEY_VALUE, "linearizable"),
        (primary_backup.ReadsLocally, 2, KEY_VALUE, "linearizable"),
        (primary_backup.NeedsNoArbiter, 2, KEY_VALUE, "linearizable"),
        (raft.ForgetsItsVote, 3, VOTES, "one_leader_per_term"),
    ],
)
def test_the_explorer_finds_a_mistake(node, nodes, scope, broken) -> None:
    found = search(node, nodes, scope)
    assert (found.holds, found.broken) == (False, broken)


class ForgetsItsPromise(two_phase_commit.TwoPhaseCommit):
    def save(self) -> None:
        if not set(self.in_doubt.values()) - {self.id}:
            super().save()


def test_a_vote_that_is_not_on_disk_needs_a_crash_to_show() -> None:
    assert search(ForgetsItsPromise, 2, COMMIT, crashes=0).holds is True
    assert "does not know it" in search(ForgetsItsPromise, 2, COMMIT).why


def test_every_raft_node_applies_entries_of_one_leader_after_the_faults() -> None:
    for seed in range(1, 6):
        run = exercises.cluster(raft.CASES[0], nodes=5, heal_time=3, invariants=[]).run(seed=seed)
        (leader,) = [node for node in run.nodes.values() if node["role"] == "leader"]
        assert run.valid
        assert {node["log"][node["committed"]][0] for node in run.nodes.values()} == {leader["term"]}


def test_the_backup_takes_over_from_a_primary_that_stays_down() -> None:
    cluster = dl.Cluster(
        nodes=[primary_backup.PrimaryBackup] * 3, workload="lin-kv", faults="kind=crash, node=0, time=0.5",
        duration=2, heal_time=0, op_timeout=0.1,
    )  # fmt: skip
    run = cluster.run(seed=1)
    survivor = run.nodes["n1"]
    assert run.valid and (survivor["primary"], survivor["backup"]) == ("n1", "n2")
    assert survivor["version"][1] > 20


class RefusesDefinitely(raft.Raft):
    CODE = 11

    def reply(self, message, type, /, **fields) -> None:
        super().reply(message, type, **(fields | {"code": self.CODE} if fields.get("code") == 0 else fields))


class BlamesTheData(RefusesDefinitely):
    CODE = 22


@pytest.mark.parametrize(
    ("node", "always_valid"), [(raft.Raft, True), (RefusesDefinitely, True), (BlamesTheData, False)]
)
def test_a_copy_of_a_refused_request_may_still_take_effect(node, always_valid) -> None:
    cluster = dl.Cluster(
        nodes=[node], workload="lin-kv", duplicate=0.5, delay="exponential(50ms)", clients=6, key_count=1,
        duration=0.6, heal_time=0,
    )  # fmt: skip
    assert all(cluster.run(seed=seed).valid is not False for seed in range(1, 61)) is always_valid
