"""The conclusions of L01.09. The tests run them with the notebook's variables."""

import numpy as np

FLOW = "queueing.flow_control_pipeline"
web = dict(name="Web", calls="Database", workers=6, service="50ms", queue=None, timeout="2s")
database = dict(name="Database", workers=1, service="600ms", timeout=None, call_probability=0.5)
slowed = dict(topology=dl.table([web, database]), arrival_rate=8, max_attempts=1)  # the scene after its fault
site = dl.sweep("services.graph", **slowed, queue=[1, 2, 3, 4, 5, 6, 50], jobs=2000, reps=3, seed=1)


def claim_collapse():
    """Without a limit, goodput collapses, although the server works as fast as ever.

    nearly all of them at the start

    keeps the throughput up while goodput falls to almost nothing
    """
    endless = queues.sel(buffer="no limit")
    assert (abs(endless.mean("throughput")[4:] - 100) < 2).all() and (endless.mean("goodput")[4:] < 10).all()
    counts = [10_000, 100_000]
    rushes = dl.sweep(FLOW, **rush | dict(jobs=counts), stages=1, mode="push", rtt=0)
    short, long = rushes.mean("success_ratio") * counts
    assert long < 1.5 * short < 1500


def claim_limit():
    """Bound the queue so that the server can work it off well within the deadline."""
    fits, too_long = dl.sweep(FLOW, **rush, stages=1, buffer=[50, 200], when_blocked="refuse").mean("goodput")
    assert fits > 98 and too_long < 5


def claim_remedies():
    """Backpressure works if the source can slow down. If it cannot, refuse the excess.

    Serving the newest first also works

    tell one student in six at once
    """
    refuses, pauses, keeps_coming, newest = (runs.mean("goodput") for runs in remedies.values())
    assert min(refuses, pauses) > 98 and newest > 90 and keeps_coming < 5
    assert abs(remedies["refuse it"].mean("loss") - 1 / 6) < 0.01
    assert remedies["push back: the sender pauses"].mean("loss") == 0


def claim_import():
    """Nothing is lost, and no queue grows."""
    stages = dl.table([dict(service="100ms"), dict(service="500ms")])
    source = dict(when_blocked="pause", arrival_rate=4, interarrival="constant(1)", warmup_fraction=0)
    short, long = (
        dl.run(FLOW, per_stage=stages, mode="block", buffer=3, **source, jobs=jobs) for jobs in (22, 220)
    )
    assert short.loss == long.loss == 0 and long.latency_mean < 9 * 0.5  # nine records fit into the chain


def claim_spreading():
    """A queue ties up its callers, so it must refuse calls before it holds all their workers."""
    share = dict(zip(site.coords["queue"], site.mean("success_ratio"), strict=True))
    assert share[5] == share[50] < 0.01 and share[4] > 0.45
    assert share[2] > 0.65  # half of the requests do not need the database


def claim_places():
    """is as bad as one without a limit. A very short one sometimes runs empty"""
    shortest, fitting, longest = (built.sel(buffer=places).mean("goodput") for places in (2, 50, 200))
    assert shortest < 85 and fitting > 98 and longest < 5


def check_formulas():
    settled = server | dict(stages=1, warmup_fraction=0.1, reps=10)
    limited = dl.sweep(FLOW, **settled, mode="drop_newest", rtt=0, buffer=50, arrival_rate=[80, 120, 200])
    check("throughput with 50 places, by formula", "theory", limited, column="throughput")
    odds = (limited.coords["arrival_rate"][:, None] / 100) ** np.arange(51)  # of each length of the queue
    latency = 0.01 * odds @ np.arange(1, 52) / odds.sum(axis=1)
    check("mean latency with 50 places, by formula", latency, limited, column="latency_mean")


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["goodput"] for sweep in (engine, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    limited, endless = 100 * queues.sel(arrival_rate=120).mean("success_ratio")
    says("only # % of the students", endless)
    says("The bounded queue serves # % in time", limited)
    says("do not need it, and # % succeed", 100 * site.sel(queue=2).mean("success_ratio"))


def edit_skip_expired():
    """skip a request that has expired when its turn comes"""
    turn = "queue.append(start)\n"
    skip = f"{turn}        if start > now + deadline:\n            continue\n"
    built = edited((turn, skip), cell="def exam_server").built
    says("long queues to about # a second", built.mean("goodput")[-1])


def best_buffer(*changes):
    mine = edited(*changes).mine
    return mine.coords["buffer"][mine.mean("success_ratio").argmax()]


def edit_1():
    assert (best_buffer(), best_buffer('service="exponential(30ms)"')) == (80, 20)


def edit_2():
    assert best_buffer("stages=3") == 50


def edit_own_log():
    """To replay the bursts in a log of your own"""
    with open("access.log", "w") as file:
        file.writelines(
            f'192.0.2.1 - - [01/Jan/2026:12:00:{second:02} +0000] "GET / HTTP/1.1" 200 5\n' * 200
            for second in range(0, 60, 5)
        )
    loss = edited('traffic = dl.arrivals("access.log")', warns=["input"]).mine.mean("loss")
    assert loss[0] > 0.3 and loss[-1] == 0
