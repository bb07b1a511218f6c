"""The conclusions of L09.01. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import state_placement

BALANCER = "services.load_balancer"
minutes = np.arange(1, 90, 2)  # the middle of each interval
old = 90 * (1 - grown.series["load"]["new_traffic"])
level, error = old.mean(axis=1), old.std(axis=1, ddof=1) / np.sqrt(old.shape[1])
fewest = 90 * (1 - steered.series["load"]["new_traffic"][1]).mean(axis=0)
halved = minutes[np.argmax(fewest < 46)]


def claim_relief():
    """the old servers are still # % busy after half an hour

    a new one takes its share at once

    load moves to new servers only as old sessions end
    """
    after_10, after_30 = np.interp([10, 30], minutes, level[0])
    assert 58 < after_30 < 64 and 73 < after_10 < 80 and abs(level[1] - 45).max() < 2.5
    endless = sale | dict(layer="l4", requests_per_connection=None, keep=["servers", "load"])
    for seed in range(3):
        assert not dl.run(BALANCER, **endless | dict(seed=seed)).table("servers")["calls"][10:].any()


def claim_fewest_sessions():
    """relief must wait until half of the old sessions have ended"""
    assert abs(halved - 30 * np.log(2)) < 4 and fewest[5] > 55 and fewest[15] < level[0, 15] - 10


def claim_moves():
    """a crash loses the sessions of that server

    Partitioned state brings all users of a key together, but adding servers moves keys
    """
    measure = state_placement.measure
    assert measure("sticky", "crash")[1] == 10 and measure("sticky", "growth")[1] == 0
    assert measure("key")[1] == 0 and 40 < measure("key", "growth")[1] < 60


def claim_no_error():
    """counts as a success. But the cart is empty."""
    assert crashed.success_ratio == 1 > crashed.affinity


def claim_store():
    """When the store fails, every request that needs it fails."""
    store = dict(dependency_share=1, dependency_fails_at=20, dependency_outage=60, warmup=20, duration=50)
    runs = dl.sweep(
        BALANCER, **store, servers=2, service=1, added_servers=[1, 20], added_at=6, reps=5, seed=1
    )
    assert not runs.mean("success_ratio").any()


def check_decay_of_old_sessions():
    some = slice(2, None, 5)
    still_old = np.exp(-minutes[some] / 30)
    check("load on the old servers", 45 + 45 * still_old, level[0, some], se=error[0, some], unit="%")


def numbers():
    says("the old servers are still # % busy", np.interp(30, minutes, level[0]))
    says("which takes about # minutes", halved, to=10)


def edit_1():
    def latency(*change, warns=("overload",)):
        return edited(*change, warns=warns).mine.sel(requests_per_connection=30).mean("latency_mean")

    balanced = latency('balancer="least_connections"', warns=[])
    says("falls from # s to # s, and to only # s", latency(), balanced, latency("added_servers=40"))


def edit_2():
    says("stays near # s or below", edited('connection_age="5min"').mine.mean("latency_mean").max())


def edit_3():
    mine = edited(
        'interval="2min", keep="load"', ("mine.plot(", 'mine.plot(x="time", '), warns=["overload"]
    ).mine
    line = mine.sel(requests_per_connection=30).plot(x="time", y="latency_mean").axes.lines[0]
    assert 12 <= line.get_xdata()[line.get_ydata().argmax()] / 60 <= 18
