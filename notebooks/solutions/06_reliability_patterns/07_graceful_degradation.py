"""The conclusions of L06.07. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"
SHOWN = slice(72, 120)  # intervals from two minutes before the outage to its end
served = 100 * np.array(
    [
        [
            outages.replay(k, rep, keep="load").table("load")["success_ratio"][SHOWN]
            for rep in range(outages.reps)
        ]
        for k in range(3)
    ]
)
LOADS = busy["arrival_rate"]
full = 100 * dimmed.mean("utility")


def _served(**more):
    return dl.run(GRAPH, **shop | more, keep="load").table("load")["success_ratio"]


def claim_copies_are_old():
    """of the pages fail right from the start, and after five minutes all do.

    Even a maximum age of 15 minutes does not hide this outage.

    the maximum age must cover the outage plus several times the mean gap
    """
    assert 70 < served[0, :, 8].mean() < 85 and served[0, :, 28:48].max() == 0
    assert served[1, :, 47].mean() < 85 and served[2, :, 8:48].mean() > 99
    one_gap, three_gaps = (_served(fallback_max_age=600 + k * 200, seed=1)[116:120].mean() for k in (1, 3))
    assert one_gap < 0.75 and three_gaps > 0.93
    for seed in range(3):
        later = dl.faults(dl.fault("crash", node=1, at="300min", lasts="10min"))
        one = _served(fallback_max_age=300, faults=later, jobs=190_000, delay="exponential(5ms)", seed=seed)
        assert 0.65 < one[1200:1204].mean() < 0.85 and one[1220:1240].max() == 0


def claim_popular():
    """With more traffic for each product, the curve comes closer to a step"""
    for seed in range(3):
        one = _served(fallback_keys=20, fallback_max_age=300, seed=seed)
        assert one[80:98].min() == 1 and one[100:120].max() == 0


def claim_soft():
    """A caller that leaves out a soft dependency still answers when that service fails, unless waiting

    A feature flag saves that wait.
    """
    hung = small | dict(faults=dl.faults(hang), jobs=300, delay="exponential(20ms)", reps=4)
    waiting = dl.sweep(GRAPH, **hung, queue=None)
    flagged = dl.sweep(GRAPH, **hung, interventions=flag)
    assert waiting.mean("success_ratio") == flagged.mean("success_ratio") == 1
    assert waiting.mean("latency_mean") > 1 and flagged.mean("latency_mean") < 0.3
    crowded = hung | dict(arrival_rate=6, jobs=600, queue=None)
    assert dl.sweep(GRAPH, **crowded).mean("success_ratio") < 0.5
    assert dl.sweep(GRAPH, **crowded, interventions=flag).mean("success_ratio") > 0.99


def claim_restart():
    """Copies that live only in memory do not survive a restart during the outage."""
    long = small | dict(jobs=300, warmup_fraction=0.1, reps=4)  # measured from 15 s, after both crashes
    assert dl.sweep(GRAPH, **long, faults=dl.faults(crash)).mean("success_ratio") == 1
    assert dl.sweep(GRAPH, **long, faults=dl.faults(crash, restart)).mean("success_ratio") == 0


def claim_dimmer():
    """leaving out optional work serves more users, until only the essential work is left

    of the users their suggestions and saves hardly anybody
    """
    assert rigid.sel(arrival_rate=95).mean("success_ratio") > 0.98 and full[LOADS.index(95)] < 95
    assert dimmed.sel(arrival_rate=160).mean("success_ratio") > 0.999
    assert rigid.sel(arrival_rate=160).mean("success_ratio") < 0.65
    assert abs(dimmed.sel(arrival_rate=250).mean("success_ratio") - 200 / 250) < 0.02


def check_usable_copies():
    minutes = (np.arange(40) + 0.5) / 4
    formula = 100 * (1 - np.exp(-np.maximum(np.array([[5], [15], [30]]) - minutes, 0) * 60 / 200))
    measured = served[:, :, 8:].mean(axis=(1, 2))
    check("pages that succeed during the outage (%)", formula.mean(axis=1), measured, tolerance=0.02)


def check_dimmer():
    check("share of plain pages at 160 a second", 0.75, dimmed.sel(arrival_rate=160), column="degraded")


def numbers():
    says("# % of the pages fail right from the start", 100 - served[0, :, 8].mean())
    says("but only # % get a full page", full[LOADS.index(160)])
    says("Without the dimmer, # %", 100 * rigid.sel(arrival_rate=160).mean("success_ratio"))
    says("it costs # % of the users", 100 - full[LOADS.index(95)])


def edit_1():
    usual, busier = pages_served(), pages_served("arrival_rate=180")
    says("it serves only # %", busier[3])
    assert usual[3] > 99 > usual[4] and busier[1] > 99


def edit_2():
    best = [edited(f"degraded_utility={worth}").mine.mean("utility").argmax() for worth in (0.5, 0.6)]
    assert best == [4, 3]


def edit_3():
    reacting = (
        ("allow(self, random)", "allow(self, in_flight)"),
        ("random.random() < self.share", "in_flight < 20 * self.share"),
    )
    assert pages_served(*reacting, ("120ms", "600ms"))[2] > 99.9
    says("the random flag serves # %", pages_served(("120ms", "600ms"))[2])


def edit_stage():
    """plays your flag on the stage"""
    assert "scene of services.graph" in edited(then='mine.show({"breaker.share": 0.5})').output


def pages_served(*changes):
    """In per cent, for the shares 0, 0.2, 0.4, 0.5, 0.6, 0.8 and 1."""
    return 100 * edited(*changes).mine.mean("success_ratio")
