"""GitHub, 2018: designs that pass and fail, and what the notebook claims."""

import distlab as dl


def remedies(lab):
    return {
        "confirm in West, and fail back": {"sync_copies": 1, "detect": 3, "failback_delay": 5, "dns_ttl": 30},
        "fail over to a site nearby": {"regions": 3, "sync_copies": 1, "detect": 20, "dns_ttl": 40},
        "a majority instead of a primary": {"regions": 3, "pattern": "quorum", "detect": 20, "dns_ttl": 40},
    }


def failures(lab):
    return {
        "ten times the servers": {"regions": 3},  # all sites on offer
        "refuse everything": {"detect": 3600},  # never fail over
        "outwait the fault": {"detect": 56, "dns_ttl": 11, "async_lag": 0.22},
        "buy everything": {"regions": 3, "sync_copies": 1, "failback_delay": 5, "dns_ttl": 20},
        "fail over sooner, and back": {"detect": 3, "async_lag": 1, "failback_delay": 5, "dns_ttl": 20},
        "wait, with the old lag": {"detect": 56, "dns_ttl": 10},
        "confirm, and read locally": {"sync_copies": 1, "pattern": "read_local", "detect": 4, "dns_ttl": 20},
        "outwait the longer fault too": {"detect": 155, "dns_ttl": 5, "async_lag": 0.5},
        "a majority of two sites": {"pattern": "quorum", "detect": 3, "dns_ttl": 30},
        "confirm, and wait": {"sync_copies": 1, "detect": 56, "dns_ttl": 10},
    }


def claim_stranded_writes():
    """East acknowledged writes that West never received"""
    lost = dl.sweep(lab.model, **lab.system, reps=10, seed=2).mean("lost")
    # The lease lasts 0.8 of `detect`, and was renewed on average 1/40 of `detect` before the partition.
    seconds = lab.system["async_lag"] + (0.8 - 1 / 40) * lab.detect
    check("stranded writes", seconds * lab.rate * lab.write_fraction, float(lost), tolerance=0.08)


def claim_no_service():
    """no call succeeds until the partition is over"""
    rows, start = day.table("timeline"), lab.system["outage_start"]
    fenced = (rows["time"] >= start + lab.detect) & (rows["time"] < start + lab.system["outage"])
    assert fenced.any() and not rows["served"][fenced].any()


def claim_destroyed():
    """A crash that ends before the failover loses nothing"""
    patient = lab.design(detect=56).system | {"outage_kind": "crash", "seed": 2}
    assert dl.run(lab.model, **patient)["lost"] == 0
    assert dl.run(lab.model, **patient | {"outage": 3600})["lost"] > 0


def claim_remote_primary():
    """every call crosses the continent, and the application does less than half of its work"""
    after = dl.sweep(lab.model, **lab.system | lab.at(0.06), reps=5, seed=2)
    assert 0.06 < after.mean("latency_mean") < 0.062
    assert after.mean("throughput") < lab.rate / 2 and after.mean("success_ratio") > 0.95


def claim_reported_remedy():
    """With only our two sites, the first measure means that nothing is ever promoted, which fails when East's database is destroyed.

    It passes with a third site nearby, if that site also confirms each write.
    """
    never = lab.design(detect=3600, async_lag=0.22, dns_ttl=11)
    assert design_task.grader(never).failed_trials == ["East's database is destroyed"]
    nearby = remedies(lab)["fail over to a site nearby"]
    assert design_task.grader(lab.design(nearby)).ok
    assert "East is cut off" in design_task.grader(lab.design(nearby | {"sync_copies": 0})).failed_trials


def check_threshold():
    """By Little's law, the throughput halves when the round trip doubles a worker's time per call."""
    check("the threshold", lab.system["clients"] / lab.rate, lab._tipping_point, tolerance=0.05)


def edit_round_trips():
    """Extend this sweep."""
    turn = edited(("[0.001, 0.1]", "[0.001, 4 / lab.rate, 0.1]"), cell="trips = dl.axis")
    share = turn.search.mean("throughput")[1] / turn.lab.rate
    assert abs(share - 0.5) < 0.03


def edit_trials():
    """Build the other trials yourself"""

    def trial(settings):
        more = '"outage": "43s"}', f'"outage": "43s"}} | dict({settings})'
        no_plot = "mine.plot(", "# mine.plot("  # West has no workers, so its line is always empty
        return edited(("design({})", 'design({"detect": "5s"})'), more, no_plot, cell="trouble = {")

    destroyed, west = trial('outage_kind="crash", outage="1h"').mine, trial("lost_region=1")
    assert destroyed.lost > 0 and destroyed.recovery_time_max > 5
    assert west.mine.downtime == 0 and "no worker was interrupted" in west.output
