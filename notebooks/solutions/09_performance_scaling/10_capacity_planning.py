"""The conclusions of L09.10. The tests run them with the notebook's variables."""

import numpy as np

PLAN = "queueing.capacity_plan"
calm, safe = (sizes.sel(zones_lost=name) for name in ("nothing fails", "a zone may fail"))
fleets = budget.coords["servers"]
steady, shaky = (
    100 * budget.sel(zone_availability=name).mean("budget_spent")
    for name in ("reliable zones", "shaky zones")
)
(real,) = dl.measurements("load_test", "haproxy_doubling")


def claim_square_root():
    """the reserve for queueing grows only with the square root of the load

    She needs 14 to meet the same SLO
    """
    load = sizes.coords["load"]
    assert np.allclose(calm.mean("servers_needed"), load + 1.06 * np.sqrt(load), rtol=0, atol=1.5)
    queues = dl.sweep("queueing.station", arrival_rate=1000, servers=[13, 14], reps=4, seed=1)
    too_few, enough = queues.mean("wait_probability")
    assert enough < 0.2 < too_few and calm.mean("servers_needed")[0] == 14


def claim_zones():
    """no size takes him above 67 %

    to survive the loss of one in three, utilisation must stay below two thirds

    The largest part is the reserve for a lost zone. With more zones, it would be smaller.
    """
    assert (safe.mean("peak_utilisation") < 2 / 3).all() and safe.mean("peak_utilisation")[-1] > 0.65
    assert zone == max(reasons.values())
    assert dl.run(PLAN, **planner | dict(zones=4), zones_lost=1).servers_needed < plan.servers_needed


def claim_order():
    """Order one lead time before a high quantile of the forecast reaches the safe limit."""
    assert np.isclose(year.runway_early - year.order_within, 42 * DAY)
    rows = dl.run(PLAN, **planner, servers=270, runway_max=year.runway_early, keep="forecast").tables[
        "forecast"
    ]
    assert np.isclose(rows["shortfall"][-1], 0.1)


def claim_bottleneck():
    """The bottleneck sets the capacity of the whole service, however large the other tiers are."""
    for web in 270, 2700:
        rows = [dict(name="web", service="10ms", servers=web), dict(name="db", service="0.5ms", servers=8)]
        test = dl.run("queueing.network", stations=dl.table(rows), clients=1000, think_time=0)
        assert np.isclose(test.throughput, 16_000, rtol=0.001)


def claim_budget():
    """Little of that is due to lost zones

    would already keep the budget on average, although it cannot carry the planned peak after a loss

    The more often zones fail, the more of the reserve you need
    """
    sound = dl.run(PLAN, **planner, servers=fleets[0], zone_availability=1, node_availability=1)
    assert 100 * sound.budget_spent > 0.75 * steady[0] > 100
    assert (
        fleets[0] == dl.run(PLAN, **planner, zones_lost=0).servers_needed
        and fleets[-1] == plan.servers_needed
    )
    assert steady[2] < 100 < shaky[2] and shaky[-1] < 100
    assert dl.run(PLAN, **planner, servers=fleets[2], zones_lost=1).wait_after_loss == 1


def claim_nine():
    """With nine replicas, six would have been left, and no backlog would have built up."""
    lost = dl.faults(*(dl.fault("crash", node=n, at="1min", lasts="2min") for n in (6, 7, 8)))
    steady = dict(autoscaler="none", profile="steady", arrival_rate=480, service="10ms", duration="6min")
    assert dl.run("services.autoscaler", **steady, replicas=9, faults=lost).backlog_max == 0


def claim_work_matters_most():
    """With these ranges, the work for a request matters most"""
    assert ranked.ranking[0] == "service_time"
    usual = dl.run(PLAN, **planner, zones_lost=1).servers_needed
    swings = {
        name: np.ptp(dl.sweep(PLAN, **planner | {name: list(ends)}, zones_lost=1, reps=1)["servers_needed"])
        for name, ends in doubts.items()
    }
    assert swings.pop("service_time") > max(2 * max(swings.values()), usual / 3)


def claim_load_test():
    """They were at most half busy.

    far beyond the loads that the fit saw

    The model misses the measured p99 by # %
    """
    assert max(load_test["arrival_rate"]) * 0.1 / server["servers"] <= 0.5
    assert real.real > 1.5 * max(load_test["arrival_rate"])
    assert real.interval[0] < doubling.value < real.interval[1]
    assert np.isclose(fit.values["service.mean"], 0.1, rtol=0.1)
    assert fit.errors["latency_p99"].fitted > 2 * fit.errors["latency_p50"].fitted


def claim_overflows():
    """With four servers, the queue overflows about twice a minute.

    With seven, it does so about once in ten weeks.

    Here, each further server makes overflows more than 40 times as rare.
    """
    exact = []
    for servers in overflows.coords["servers"]:
        climbs = [0.0]  # the mean times from each number of requests to the next
        for requests in range(servers + 21):
            climbs.append((1 + 100 * min(requests, servers) * climbs[-1]) / 300)
        exact.append(sum(climbs))
    assert np.allclose(np.log(overflows.mean_time.value), np.log(exact), atol=0.6)
    assert 25 < exact[0] < 40 and 65 < exact[-1] / 86400 < 75
    assert min(np.divide(exact[1:], exact[:-1])) > 40


def check_servers_after_the_loss_of_a_zone():
    check("servers, by replaying the loss of a zone", "theory", safe, column="servers_needed")


def numbers():
    says("Ben's servers may be # % busy,", 100 * calm.mean("peak_utilisation")[4])
    says("busy, so he needs only #. But if", calm.mean("servers_needed")[4])
    says("zone in three, he needs #, and no", safe.mean("servers_needed")[4])
    says("The plan needs # servers for a mean load of #. Only # of them", plan.servers_needed, mean, queueing)
    says("The fit finds # ms of", 1000 * fit.values["service.mean"])
    says("predicts that p99 doubles at # requests a", doubling.value)
    says("The real p99 doubled at # to # (a 95", *real.interval)
    says("misses the measured p99 by # %, because", 100 * fit.errors["latency_p99"].fitted)
    says("99.9 % of the time, # servers spend # % of", fleets[0], steady[0])
    says("too low. A fleet of # would already", fleets[2])
    says("99 %, it would spend # %.", shaky[2])
    says("* 1.25 > #", year.safe_rate, to=100)


def servers_for(*changes):
    """With two to six zones."""
    return edited(*changes).mine.mean("servers_needed")


def edit_1():
    says("the plan needs # servers. (1) Twenty cells need #", servers_for()[1], servers_for("pools=20")[1])


def edit_2():
    options = "plan_quantile=0.99", "wait_target=0.01"
    says("forecast needs #, and the stricter SLO #", *(servers_for(one)[1] for one in options))
    small = [servers_for("peak_rate=300", one)[1] for one in options]
    says("round: # and #, from #", *small, servers_for("peak_rate=300")[1])


def edit_3():
    says("It needs # in three zones, and # in six", *servers_for('lead_time="180d"')[[1, 4]])


def edit_narrower_doubt():
    """Which deserves a better measurement?"""
    assert (
        edited(('"8ms", "12ms"', '"9.8ms", "10.2ms"'), cell="doubts = ").ranked.ranking[-1] == "service_time"
    )
