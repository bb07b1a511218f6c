"""Figure 16 of the Raft paper: how long a cluster of five is without a leader when its leader crashes.

Two witnesses: what the paper prints (section 9.3), and the same experiment written again here as forty lines
that know elections and nothing else. The setting is that of benchmarks/figure16.py.
"""

import heapq
import random
import sys
from pathlib import Path

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.former_defaults

sys.path.insert(0, str(Path(__file__).parents[4] / "benchmarks"))
figure16 = pytest.importorskip("figure16", reason="optional: benchmarks are not here")
DELAY, STALE, NEVER, downtimes = figure16.DELAY, figure16.STALE, figure16.NEVER, figure16.downtimes


def election(rng, least, spread, stale=STALE):
    """The downtime of one trial in seconds, by the rules of section 5.2 and 5.4.1 alone."""
    least, spread = least / 1e3, spread / 1e3
    crash, order, events = rng.random() * least / 2, 0, []
    term, voted, votes, alarm = [0] * 4, [None] * 4, [0] * 4, [0.0] * 4

    def rest(i, now):
        alarm[i] = now + least + rng.random() * spread
        heapq.heappush(events, (alarm[i], order, "timeout", i, i, 0))

    for i in range(4):
        rest(i, DELAY)
    while events:
        now, _, kind, me, other, of = heapq.heappop(events)
        order += 1
        if now > NEVER:
            break
        if kind == "timeout" and now == alarm[me]:
            term[me], voted[me], votes[me] = term[me] + 1, me, 1
            rest(me, now)
            for peer in set(range(4)) - {me}:
                heapq.heappush(events, (now + DELAY, order, "request", peer, me, term[me]))
        elif kind == "request":
            if of > term[me]:
                term[me], voted[me] = of, None
            # The log of follower i has min(i, stale) of the last entries.
            if of == term[me] and voted[me] in (None, other) and min(other, stale) >= min(me, stale):
                voted[me] = other
                rest(me, now)
                heapq.heappush(events, (now + DELAY, order, "granted", other, me, of))
        elif kind == "granted" and of == term[me] and voted[me] == me:
            votes[me] += 1
            if votes[me] == 3:
                return now - crash
    return np.inf


def test_equal_timeouts_elect_nobody_for_ten_seconds():
    assert np.median(downtimes(150, 0, reps=100)) > 10


def test_five_milliseconds_of_randomness_give_the_published_median():
    assert np.median(downtimes(150, 5)) == pytest.approx(0.287, rel=0.15)


def test_fifty_milliseconds_bound_the_worst_of_a_thousand():
    """513 ms were published; the worst of 1000 varies, so the middle one of nine such experiments counts."""
    worst = downtimes(150, 50, reps=9000).reshape(9, 1000).max(axis=1)
    assert 0.4 <= np.median(worst) <= 0.7


def test_short_timeouts_give_the_published_mean():
    assert 0.030 <= downtimes(12, 12, reps=4000).mean() <= 0.042


@pytest.mark.parametrize("least, spread", [(150, 1), (150, 25), (150, 150), (12, 12), (25, 25), (100, 100)])
def test_no_trial_is_below_the_floor(least, spread):
    """Half the timeout remains when the crash comes right before the next heartbeat; then votes are asked."""
    assert downtimes(least, spread).min() >= (least / 2e3 + 3 * DELAY) * (1 - 1e-9)


@pytest.mark.parametrize("stale", [0, 1, 2, 3])
@pytest.mark.parametrize("least, spread", [(150, 5), (150, 50), (12, 12)])
def test_the_simulation_equals_the_rules_alone(least, spread, stale):
    stats = pytest.importorskip("scipy.stats", reason="optional: scipy is not installed")
    rng = random.Random(least * 1000 + spread * 10 + stale)
    oracle = [election(rng, least, spread, stale) for _ in range(2000)]
    found = downtimes(least, spread, reps=2000, seed=7, stale_followers=stale)
    assert np.isfinite(found).all() and np.isfinite(oracle).all()
    assert stats.ks_2samp(found, oracle).pvalue > 6e-5  # four standard errors


def test_who_wins_has_a_log_that_a_majority_accepts():
    """Two followers miss nothing, the others one and two entries: they get no majority of votes."""
    for seed in range(30):
        run = dl.run(
            "consensus.raft", clients=0, leader_crash=1, stale_followers=2, duration=4, heal_time=0,
            sample_interval=0.01, seed=seed, keep=["cluster", "servers"],
        )  # fmt: skip
        cluster, servers = run.tables["cluster"], run.tables["servers"]
        dead = cluster["time"][cluster["running"] == 4][0]
        old = cluster["leader"][(cluster["time"] < dead) & (cluster["leader"] >= 0)][-1]
        last = servers["last"][servers["time"] == dead]
        best = np.delete(last, old).max()
        assert sorted(np.delete(last, old) - best) == [-2, -1, 0, 0]
        leaders = cluster["leader"][(cluster["time"] > dead) & (cluster["leader"] >= 0)]
        assert leaders.size and last[leaders[0]] == best and leaders[0] != old
