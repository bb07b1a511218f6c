"""The playbooks split_brain and quorum_loss, and the forced new cluster of consensus.raft under them."""

from math import comb, sqrt

import numpy as np
import pytest

import distlab as dl
from drilling import play

SERVERS = [f"s{k}" for k in range(1, 6)]


def drills(playbook, cause, count):
    """Seed, place and the latest value of each signal at the page, of the first drills with this cause."""
    for seed in range(10**6):
        run = play(playbook, seed, keep=("truth", "telemetry"))
        truth, rows = run.table("truth")[0], run.table("telemetry")
        if truth["cause"].decode() != cause:
            continue
        seen = {}
        for row in rows[rows["time"] == 60]:
            seen.setdefault(row["signal"].decode(), {})[row["place"].decode()] = row["value"]
        yield seed, truth["place"].decode(), seen
        count -= 1
        if count == 0:
            return


def lost(playbook, seed, *moves):
    return play(playbook, seed, *moves).acknowledged_lost


FORCE = dl.table([{"time": 2, "ask": "force new cluster", "node": 0}])
RAFT = {"duration": 6, "heal_time": 0, "reps": 4, "seed": 1}


@pytest.mark.former_defaults
def test_a_forced_cluster_serves_again_without_the_old_quorum():
    gone = dl.faults(*(dl.fault("crash", node=k, at="1s") for k in (2, 3, 4)))
    down, forced = (
        dl.sweep("consensus.raft", faults=gone, warmup=3.5, **RAFT, **more)
        for more in ({}, {"changes": FORCE})
    )
    assert down.mean("throughput") == 0
    assert forced.mean("throughput") > 80


def test_forcing_a_cluster_beside_a_living_quorum_breaks_raft():
    cut = dl.faults(dl.fault("isolate", node=0, at="1s"))
    assert dl.sweep("consensus.raft", faults=cut, **RAFT).mean("violations") == 0
    assert (dl.sweep("consensus.raft", faults=cut, changes=FORCE, **RAFT).array["violations"] > 0).all()


@pytest.mark.parametrize("node", [{}, {"node": 5}])
@pytest.mark.former_defaults
def test_a_forced_cluster_needs_a_server(node):
    with pytest.raises(ValueError, match="force new cluster needs a node from 0 to 4"):
        dl.run("consensus.raft", changes=dl.table([dict(time=1, ask="force new cluster", **node)]))


def test_survivors_lack_a_write_as_often_as_counting_says():
    count, losses = 80, []
    for seed, _, seen in drills("quorum_loss", "disks_lost", count):
        survivors = sorted(seen["last_index"], key=seen["last_index"].get, reverse=True)
        losses.append([lost("quorum_loss", seed, f"force_new_cluster {name}") for name in survivors])
    longer, shorter = np.array(losses).T
    assert (longer <= shorter).all()
    for found, chance in ((longer, 1 / comb(5, 3)), (shorter, 1 - comb(3, 2) / comb(5, 2))):
        assert abs((found > 0).mean() - chance) < 3 * sqrt(chance * (1 - chance) / count)


def test_one_intact_disk_brings_everything_back():
    for seed, _, seen in drills("quorum_loss", "processes_crashed", 10):
        down = next(name for name in SERVERS if seen["up"][name] == 0)
        run = play("quorum_loss", seed, f"restart {down}")
        assert (run.acknowledged_lost, run.mitigated) == (0, 1)


def test_forcing_while_the_majority_lives_loses_writes():
    for seed, _, seen in drills("quorum_loss", "majority_cut_off", 5):
        assert lost("quorum_loss", seed, f"force_new_cluster {next(iter(seen['term']))}") > 0
        assert lost("quorum_loss", seed, "repair_network") == 0


@pytest.mark.parametrize("cause", ["handover", "deposed_leader", "forced_cluster", "double_vote"])
def test_committed_entries_differ_in_a_true_split_only(cause):
    true = cause in ("forced_cluster", "double_vote")
    for seed, _, seen in drills("split_brain", cause, 5):
        leaders = [name for name in SERVERS if seen["leading"][name] == 1]
        assert len(leaders) == (1 if cause == "handover" else 2)
        run = play("split_brain", seed, f"compare_logs {leaders[0]}", "repair_network", keep="log")
        log = run.table("log")
        assert (log[log["sentence"] == b"compared"]["a"].max() > 0) == true
        assert (run.acknowledged_lost > 0) == true
        if cause == "double_vote":
            assert len({seen["term"][name] for name in leaders}) == 1


def test_replay_loses_least_and_discard_most():
    totals = np.zeros(3)
    for seed, place, seen in drills("split_brain", "forced_cluster", 10):
        keeper = next(name for name in SERVERS if seen["leading"][name] == 1 and name != place)
        ways = ("discard", "merge", "replay")
        losses = [lost("split_brain", seed, f"fence {place}", f"{way} {keeper}") for way in ways]
        assert losses[0] > losses[1]
        totals += losses
    assert totals[0] > 2 * totals[1] > 4 * totals[2] > 0
