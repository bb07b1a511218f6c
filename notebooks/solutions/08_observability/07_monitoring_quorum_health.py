"""The conclusions of L08.07. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

from distlab.lesson.graders import quorum_pager

RAFT, RISK = dl.preset("blocking_raft"), "queueing.availability_markov"
FIVE = dict(units=5, required=3, mttf="1000h", loss_window="1h", mttr=1e12, reps=1)
risk, weekend = (
    ladder.sel(loss_window=name).mean("loss_probability") for name in ("in the next hour", "before Monday")
)
yearly = 100 * noticed.mean("loss_probability")


def claim_risk():
    """Each lost server multiplies the next hour's risk by several hundred.

    With rare, independent failures, each lost server multiplies the risk of an outage many times.

    Common causes make the steps in risk smaller.

    No failure should wait for days.
    """
    assert all(300 < factor < 900 for factor in risk[1:] / risk[:-1]) and 0.1 < weekend[2] < 0.2
    assert (weekend[1:] / weekend[:-1]).max() < 20
    for mttf in ("500h", "2000h"):
        other = dl.sweep(RISK, **FIVE | dict(mttf=mttf), failed_units=[0, 1, 2]).mean("loss_probability")
        assert (other[1:] / other[:-1]).min() > 200
    shared = dl.sweep(RISK, **FIVE, failed_units=[0, 2], common_cause=0.01).mean("loss_probability")
    assert shared[1] / shared[0] < 1000 and yearly[0] < 1 < yearly[1] < 10 < yearly[2]


def claim_hidden():
    """Clients see no errors while followers fail, until the quorum is gone."""
    for count, served in ((2, True), (3, False)):
        plan = dl.faults(*(dl.fault("crash", node="follower", at=2 + k) for k in range(count)))
        runs = dl.sweep(RAFT, **cluster, faults=plan, duration=20, reps=10, seed=2)
        assert (runs.mean("success_ratio") == 1) == served


def claim_running():
    """A running server can be cut off. Count those that keep up with the log.

    A disk that is too slow for the load makes its server fall ever further behind.
    """
    for case in ("The leader is cut off", "One disk becomes very slow"):
        scrapes = quorum_pager.scrapes_of(quorum_pager.CASES[case][0], 1)
        lags = [max(scrapes[t]) - min(scrapes[t]) for t in (30, 45, 65)]
        assert 100 < lags[0] < lags[1] < lags[2]


def claim_election():
    """An alert must wait out an election, which can take several election timeouts.

    That is no limit: each split vote adds a round, and a slow network makes them more common.
    """
    assert 1 < elections.mean("downtime_mean")[1] < 1.5
    fast, slow = (
        dl.sweep(etcd, **network, election_timeout=1, reps=400, seed=2).array["downtime_max"]
        for network in ({}, dict(delay="exponential(20ms)"))
    )
    assert slow.max() > 3 and (slow > 2).mean() > (fast > 2).mean() + 0.02


def claim_slowest():
    """At a margin of 0, every commit waits for the slowest server.

    Spare servers hide a slow disk
    """
    slow = dl.fault("disk_slow", node=0, amount=60, at="0.6s")
    plans = [dl.faults(slow), dl.faults(slow, dl.fault("crash", node=3, at="0.8s")), limping]
    runs = dl.sweep(RAFT, **cluster, faults=plans, warmup="2s", duration="30s", reps=5, seed=1)
    commit = 1000 * runs.mean("commit_latency_p50")
    assert commit[1] < 1.2 * commit[0] < 25 and commit[2] > 60
    waits = disks.mean("write_latency_p99")
    assert waits[2] > 2 * waits[1] > 2 * waits[0]


def check_risk_by_counting_quorums():
    alive = np.exp(-1 / 1000)
    left = dl.sweep("quorum.system", nodes=[5, 4, 3], read_quorum=3, write_quorum=3, node_availability=alive)
    counted = left.mean("downtime_per_year") / (365 * 86400)
    check("risk in a million", counted, risk, tolerance=1e-6, scale=1e6)


def check_time_to_an_outage_by_a_linear_system():
    check("mean time to an outage", "theory", noticed, column="mttdl")


def numbers():
    says("is one in # million", 1e-6 / risk[0], to=10)
    says("With two down, it is # %", 100 * risk[2])
    says("%, or # times the usual", risk[2] / risk[0], to=10_000)
    says("an outage before Monday is # %.", 100 * weekend[2])
    says("outage within a year is # % if", yearly[0])
    says("% if every failure pages, # % if", yearly[1])
    says("waits for eight hours, and # % if", yearly[2])
    says("the longest of 200 took # s. That", elections.mean("downtime_max")[1])


def edit_own_times():
    """To use your own times, replace the first line"""
    Path("fsync.csv").write_text("ms\n" + ("1\n" * 49 + "20\n") * 20)
    waits = edited('fsync = dl.empirical.from_csv("fsync.csv", "ms", unit="ms")', cell="fsync = ").disks
    assert np.allclose(waits.mean("write_latency_p99"), [0.001, 0.001, 0.02], rtol=0.1)


def yearly_risk(turn, servers, minutes):
    return 100 * turn.mine.sel(servers=servers, detect=60 * minutes).mean("loss_probability")


def edit_1():
    turn = edited()
    says("pager: # % against # %", yearly_risk(turn, 5, 10), yearly_risk(turn, 7, 480))


def edit_2():
    turn = edited("common_cause=0.01")
    says("both are at # %", yearly_risk(turn, 7, 10))
    assert yearly_risk(turn, 5, 10) - yearly_risk(turn, 7, 10) < 0.1
    says("eight hours, at # %", yearly_risk(turn, 5, 480))


def edit_3():
    def ratio(*change):
        hour = (
            edited(*change, cell="ladder = ")
            .ladder.sel(loss_window="in the next hour")
            .mean("loss_probability")
        )
        return hour[2] / hour[0]

    says("About # times, and no", ratio("common_cause=0.01"), to=100)
    says("and no longer #", ratio(), to=100_000)
