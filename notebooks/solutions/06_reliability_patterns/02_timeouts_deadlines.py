"""The conclusions of L06.02. The tests run them with the notebook's variables."""

from pathlib import Path

GRAPH = "services.graph"
chain = dict(topology=dl.table([web, search, index]), max_attempts=1, backoff=None)
chain |= dict(crowd=1, arrival_rate=0.01, jobs=2, seed=1)
failed = {name: 100 * (1 - float(one.mean("success_ratio"))) for name, one in tried.items()}
served = {name: 100 * float(one.mean("success_ratio")) for name, one in scarce.items()}


def claim_waste():
    """When 2 % of the users give up, their requests account for # % of all search work.

    A few abandoned requests can cause most of the load
    """
    assert 0.018 < today.mean("timeout_ratio")[3] < 0.022 and 0.5 < today.mean("wasted_work")[3] < 0.6
    long = site | dict(jobs=300_000, reps=2, delay="exponential(2ms)")
    assert 0.5 < dl.sweep(GRAPH, **long, **stalls(2), timeout=1).mean("wasted_work") < 0.6


def claim_nothing_after_the_deadline():
    """no service works on a request after its deadline

    the index has worked for 4.5 s instead of 0.6 s
    """
    for rule, work, last in (("cancel", 0.6, 1), ("none", 4.5, 2.8)):
        traced = dl.run(GRAPH, **chain, deadline_propagation=rule, span_sampling=1, keep="spans")
        spans = traced.table("spans")
        at_index = spans[(spans["service"] == 2) & (spans["began"] < 3)]
        assert abs((at_index["finished"] - at_index["began"]).sum() - work) < 1e-3
        assert abs(at_index["finished"].max() - last) < 1e-3


def claim_two_changes():
    """A shorter timeout rescues users if a retry has a new chance and time to finish.

    Search does half as much work as today
    """
    wasted = {name: float(one.mean("wasted_work")) for name, one in tried.items()}
    assert failed["short timeout"] < 0.05 > failed["both"] and failed["deadline"] > 1.8 < failed["today"]
    assert wasted["short timeout"] > 0.5 and wasted["deadline"] < 0.32 and wasted["both"] < 0.1
    work = {name: (100 - failed[name]) / (1 - wasted[name]) for name in tried}
    assert 0.45 < work["both"] / work["today"] < 0.52


def claim_few_workers():
    """Without cancellation, it can overload a busy service."""
    assert served["short timeout"] < 20 and 60 < served["today"] < 93
    assert 97 < served["deadline"] < served["both"]


def claim_layered():
    """But that frees only the workers that *wait*. The index would still run three queries to their end."""
    layered = dl.table([web, dict(search, timeout="260ms"), dict(index, timeout="150ms")])
    spans = dl.run(GRAPH, **chain | dict(topology=layered), span_sampling=1, keep="spans").table("spans")
    spans = spans[spans["began"] < 3]
    at_index = spans["service"] == 2
    assert spans["finished"][~at_index].max() < 1
    assert abs((spans["finished"] - spans["began"])[at_index].sum() - 4.5) < 1e-3


def claim_both_directions():
    """A timeout that is too short cuts off healthy calls, and one that is too long leaves no time

    Without cancellation, abandoned searches also keep their workers
    """
    runs = dict(arrival_rate=50, timeout=[0.02, 0.3, 2], jobs=20_000, reps=4, seed=1)
    short, good, long = dl.sweep(GRAPH, **varied, **runs, deadline_propagation="cancel").mean("success_ratio")
    assert short < 0.75 and good > 0.99 and long < 0.95
    assert dl.sweep(GRAPH, **varied, **runs).mean("success_ratio")[1] < 0.5


def check_waste_with_both_changes():
    cut_off = 2 * 0.2 / (2 * 0.2 + 98 * 0.05)  # seconds of work in 100 attempts
    check("share of the work that is wasted with both changes", cut_off, tried["both"], column="wasted_work")


def work_at_the_index(rule):
    spans = dl.run(GRAPH, **chain, deadline_propagation=rule, span_sampling=1, keep="spans").table("spans")
    at_index = spans[(spans["service"] == 2) & (spans["began"] < 3)]
    return (at_index["finished"] - at_index["began"]).sum()


def numbers():
    says("has worked for # s instead of # s", work_at_the_index("none"), work_at_the_index("cancel"))
    says("account for # % of all", 100 * today.sel(stalls=2).mean("wasted_work"))
    timeouts = [0.1, 0.2, 0.3, 0.5, 1]
    runs = dict(arrival_rate=50, deadline_propagation="cancel", jobs=5000, reps=4, seed=1)
    best = dl.sweep(GRAPH, **varied, **runs, timeout=timeouts).mean("success_ratio").argmax()
    says("with cancellation, # ms is best", 1000 * timeouts[best])
    says("Today, about # % of the users", served["today"])
    says("raises that to # %", served["deadline"])
    says("lowers it to # %", served["short timeout"])


def edit_own_durations():
    """If you have the durations of its calls"""
    Path("calls.csv").write_text("duration\n" + ("50\n" * 19 + "3000\n") * 50)
    served = (
        edited(("# durations =", "durations ="), "reps=2")
        .mine.sel(deadline_propagation="cancel")
        .mean("success_ratio")
    )
    assert served[2] > 0.99 and served[-1] < 0.96


def edit_1():
    mine = edited("workers=[4, 5, 10, 12]", "reps=3").mine
    without, cancelling = (
        mine.sel(deadline_propagation=rule).mean("success_ratio").max(axis=1) for rule in ("none", "cancel")
    )
    assert cancelling[0] < 0.95 < cancelling[1] and without[2] < 0.95 < without[3]


def edit_2():
    none, check, cancel = (
        edited(('"none", "cancel"', '"none", "check", "cancel"')).mine.mean("success_ratio").T
    )
    gained = (check - none) / (cancel - none)
    assert gained[5] > 0.7 and (gained[:5] > 0.3).all() and (gained[:5] < 0.55).all()


def edit_3():
    served = edited('durations="uniform(100ms, 300ms)"').mine.mean("success_ratio")
    assert (served <= served[-1]).all()
