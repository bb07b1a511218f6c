"""The conclusions of L06.03. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"
replays = [[hangs.replay(k, rep, keep=["load", "timeline"]) for rep in range(hangs.reps)] for k in (0, 1)]
pages = np.array([[one.table("load")["goodput"][:40] for one in row] for row in replays])
lost_shared, lost_each = 100 * (1 - scopes.mean("success_ratio"))
LONG = dict(faults=dl.faults(dl.fault("pause", node=1, at=10, lasts=1000)), jobs=30_000, reps=4, seed=2)
LONG |= dict(warmup_fraction=0.1)  # measure from 20 s into the hang


def claim_cascade():
    """With the timeout alone, the shop is down within three seconds, and until Reviews is back.

    A timeout alone does not save a caller from a long hang if calls a second × timeout exceeds its workers.
    """
    assert pages[0, :, 13:25].mean() < 1 and pages[0, :, 29:].mean() > 95
    timeouts = dl.sweep(GRAPH, **shop | LONG, timeout=[0.3, 0.5], breaker=["none", "calls"])
    short, long = timeouts.sel(breaker="none").mean("success_ratio")
    assert short > 0.999 and long < 0.01


def claim_conditions():
    """A much shorter queue would save those 40 pages a second

    Just above that value, the queue fills too slowly for a hang of 15 s to matter.

    A larger window tells noise from an outage, but needs more failures before it opens.
    """
    rows = [dict(name="Web", calls="Reviews", workers=40, queue=20, timeout=2, breaker="none")]
    short = dl.table([*rows, dict(name="Reviews", optional=True, workers=100)])
    for seed in range(3):
        queue = dl.run(GRAPH, **unguarded | dict(topology=short), timeout=1, keep="load", seed=seed)
        assert 38 < queue.table("load")["goodput"][12:24].mean() < 41
        wide = shop | dict(breaker="calls", breaker_window=1000, timeout=1)
        assert (dl.run(GRAPH, **wide, keep="load", seed=seed).table("load")["goodput"][10:25] < 5).sum() > 7
        assert dl.run(GRAPH, **unguarded, timeout=0.4, seed=seed).success_ratio > 0.97


def claim_saved():
    """With the breaker, it stumbles for two seconds, catches up, and then serves every page.

    An open breaker makes calls fail at once, so a caller that can do without the service keeps working.
    """
    mean = pages[1].mean(axis=0)
    assert mean[10:12].max() < 60 and mean[12] > 150
    rough = dict(timeout=1, breaker="calls", delay="exponential(5ms)")
    assert dl.sweep(GRAPH, **shop | LONG, **rough).mean("success_ratio") == 1


def claim_recovery():
    """closes at most about one wait after the service has recovered"""
    for wait in (2, 5, 8, 12):
        for seed in range(5):
            waits = shop | dict(breaker_wait=wait, timeout=1, breaker="calls")
            one = dl.run(GRAPH, **waits, keep=["timeline", "load"], seed=seed)
            assert one.table("timeline")["time"][-1] < 25 + wait + 0.5


def claim_false_alarms():
    """A small window opens by chance

    A breaker that covers healthy replicas too can lose more calls than the fault

    A window of 100 would stay closed
    """
    small, _, large = noise.sel(error_probability=0.2).mean("refused")
    assert small > 0.7 and large == 0
    assert lost_shared > 50 and lost_each < 4
    partly = dict(replicas=4, failing_replicas=1, workers=4, arrival_rate=20, max_attempts=1)
    wide = dl.sweep(GRAPH, **partly, breaker="calls", breaker_window=100, reps=4, seed=1)
    assert wide.mean("breaker_openings") == 0 and abs(wide.mean("success_ratio") - 0.75) < 0.01


def claim_slow():
    """Calls that succeed just before the timeout hold the workers as well, and never open this breaker."""
    rows = [dict(name="Web", calls="Reviews", workers=40, queue=200, timeout=2, breaker="none")]
    rows.append(dict(name="Reviews", optional=True, workers=100, service="900ms"))
    slow = shop | dict(topology=dl.table(rows), faults=None, timeout=1, breaker="calls")
    runs = dl.sweep(GRAPH, **slow, reps=4, seed=1)
    assert runs.mean("breaker_openings") == 0 and runs.mean("success_ratio") < 0.01


def check_pages_in_a_long_hang():
    endless = dict(faults=dl.faults(dl.fault("pause", node=1, at=0, lasts=1000)), timeout=1, jobs=15_000)
    rows = dl.run(GRAPH, **unguarded | endless, keep="service_load", seed=1).table("service_load")
    finished = rows["calls"][(rows["service"] == 1) & (rows["time"] > 20) & (rows["time"] < 140)].mean()
    check("pages a second that Web finishes without a breaker", 40 / 1.02, finished, tolerance=0.005)


def check_only_trials_are_lost():
    cycle = 3 * 20 + 2 * 4  # calls during the wait, and until two have picked the broken replica
    check("share lost with a breaker for each replica", 2 / cycle, lost_each / 100, tolerance=0.05)


def numbers():
    says("and closes at # s", np.mean([one.table("timeline")["time"][-1] for one in replays[1]]))
    small = noise.sel(breaker_window=10, error_probability=0.2)
    says("the breaker refuse # % of all", 100 * small.mean("refused"))
    says("for all replicas, # % fail", lost_shared)
    says("only its trial calls: # %", lost_each)


def edit_own_window():
    """The arguments of `__init__` can be swept too"""
    solved = ("yours = ", 'exec(lesson.key["tasks"][task.name]["answer"])\nyours = ')
    yours = edited(solved, 'swept={"timeout": 1, "breaker.window": [10, 300]}', cell="yours = ").yours
    small, large = yours.mean("success_ratio")
    assert small > 0.99 and large < 0.95


def edit_1():
    divided = ("workers=40, queue=200", "replicas=10, workers=4, queue=20"), 'state_per="caller"'
    assert abs(edited(*divided).mine.mean("success_ratio").mean() - 0.8) < 0.03
    assert edited(*divided, "breaker_window=10, breaker_trials=1").mine.mean("success_ratio").min() > 0.99


def edit_2():
    served = edited("breaker_trials=100").mine.mean("success_ratio")
    assert served[0] < served[-1] - 0.01


def edit_3():
    no_fault = ('faults=dl.faults(dl.fault("pause", node="Reviews", at="10s", lasts="15s")),', "")
    slowed = no_fault, "breaker_wait=5", ("workers=100", 'workers=100, service="900ms"')
    assert edited(*slowed).mine.mean("success_ratio") < 0.01
    assert edited(*slowed, 'breaker_slow_call="500ms"').mine.mean("success_ratio") > 0.99
