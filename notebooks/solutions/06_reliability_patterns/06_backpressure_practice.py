"""The conclusions of L06.06. The tests run them with the notebook's variables."""

from pathlib import Path

from distlab._base import notices

FLOW = "queueing.flow_control_pipeline"
STALL = dl.faults(dl.fault("pause", node=1, at=1, lasts=10))
window, push, pull = (rules.sel(mode=mode) for mode in ("credits", "push", "pull, one at a time"))


def longer(**changes):
    with notices.recording(silent=True):  # push never blocks
        return dl.sweep(FLOW, **indexer | dict(jobs=100_000, reps=3, seed=2) | changes)


def claim_window():
    """Twenty credits are as fast as push while the broker is near

    Credits bound memory and reach full speed, if the window is well above
    """
    near, far = longer(mode="credits", credits=20, rtt=[0.01, 0.1]).mean("throughput")
    assert near > 495 and 195 < far <= 200.1
    wide = longer(mode="credits", credits=[100, 1000], rtt=0.1)
    assert (abs(wide.mean("throughput") - 500) < 5).all()
    assert (wide.mean("memory_peak") <= [102_000, 1_002_000]).all()


def claim_push():
    """Push is fast at any distance, but a slow consumer's buffer grows without limit."""
    long = longer(mode="push", rtt=[0.001, 0.2])
    assert (long.mean("throughput") > 495).all()
    assert (long.mean("memory_peak") > 8 * push.mean("memory_peak").max()).all()


def claim_pull():
    """Pulling one item at a time bounds memory, and costs a round trip for each item."""
    assert (pull.mean("memory_peak") <= 2000).all()
    waits = 1 / longer(mode="pull", rtt=[0.01, 0.1]).mean("throughput") - 0.002
    assert (abs(waits - [0.01, 0.1]) < 1e-4).all()


def claim_backlog():
    """Backpressure moves a backlog to the source.

    No stage has more than three items waiting.
    """
    feed = two_feeds.measured("medium", False)
    assert feed["source"] > 1000 and feed["consumer"] <= 100 and feed["lost"] == 0
    assert stalled.violations == 0 < stalled.blocked_arrivals


def claim_early_credit():
    """If the stage stalls, or is slower than they arrive, its buffer grows as it does under push.

    Its window then limits only the items on their way.

    Half of the backlog ends up in the consumer.
    """
    assert 9e6 < acks.sel(bug="credit on arrival").mean("memory_peak")[-1] < 11e6
    early = longer(mode="credits", credits=20, rtt=[0.001, 0.1], bug="credit_returned_on_receive")
    near, far = early.mean("memory_peak")
    assert near > 45_000_000 and far < 50_000
    stall = longer(mode="credits", credits=20, rtt=0.1, bug="credit_returned_on_receive", faults=STALL)
    assert stall.mean("memory_peak") > 1_900_000


def claim_drop_oldest():
    """the items that are handled have waited less

    Dropping the newest and dropping the oldest lose about the same number of items.
    """
    newest, oldest = (drops.sel(mode=f"drop the {which}") for which in ("newest", "oldest"))
    assert abs(newest.mean("loss") - oldest.mean("loss")).max() < 0.02
    assert two_feeds.measured("oldest", False)["age"] < 0.7 * two_feeds.measured("newest", False)["age"]


def check_window():
    steady = indexer | dict(service="2ms", interarrival="constant(1)", jobs=5000, seed=1)
    exact = dl.sweep(FLOW, **steady, mode="credits", credits=20, rtt=[0.01, 0.1], reps=1)
    check("items a second with constant times, 20 / 0.1 s", 200, exact.mean("throughput")[1], tolerance=0.005)
    check("times that a buffer held more than its window", 0, window, exact, column="violations")


def numbers():
    says("they deliver only # items a second", window.sel(rtt=0.1).mean("throughput"))
    says("memory_peak reaches # MB", push.mean("memory_peak").max() / 1e6)
    says("against # kB with credits", window.mean("memory_peak").max() / 1000)


def edit_1():
    for change, in_flight in ([], 25), (['rtt="100ms"'], 50):
        mine = edited(*change).mine
        rest = mine.coords["credits"][:, None] * (1 - mine.coords["replenish"])
        assert ((mine.mean("throughput") > 490) == (rest >= in_flight)).all()


def edit_2():
    even, uneven = (
        edited(*change).mine.mean("throughput") for change in ([], ['service="lognormal(mean=2ms, scv=20)"'])
    )
    says("falls from # to # items", even[1, 0], uneven[1, 0])
    assert (uneven / even).min() == uneven[1, 0] / even[1, 0]


def edit_3():
    one, four = (
        1000 * edited(*more, then='mine.plot(y="latency_mean")').mine.mean("latency_mean")[:, 0]
        for more in ([], ["stages=4"])
    )
    says("takes # ms instead of # ms, and # ms with four", one[-1], one[2], four[-1])


def edit_own_times():
    """To size your own consumer"""
    Path("handler.csv").write_text("ms\n" + "2\n6\n" * 500)
    mine = edited('service=dl.empirical.from_csv("handler.csv", "ms", unit="ms")').mine
    assert abs(mine.mean("throughput").max() - 250) < 10
