"""The conclusions of L08.04. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

from distlab.lesson.graders import cluster_share

STORE = "observability.metric_store"
summed, proper = panels.sel(query_order="rate of the sum"), panels.sel(query_order="sum of the rates")


def claim_order():
    """With ten servers, the rate of the sum shows # times the true traffic on average. The sum of the rates
    is right to # %.

    Take the rate of each series, then add. The rate of a sum turns restarts into spikes.

    In the long run, rarer restarts do not help the average

    A test in which the sum never falls cannot tell the two queries apart.
    """
    assert 8 < 1 + summed.mean("rate_error")[3] < 12 and abs(proper.mean("rate_error")).max() < 0.003
    month = dict(counter_rate=10, scrapes=40_000, jobs=1, servers=5, reps=4, seed=2)
    rarer = dl.sweep(STORE, **month, query_order="sum_first", reset_rate=[0, 1 / 3600, 1 / 14_400])
    assert np.allclose(1 + rarer.mean("rate_error"), [1, 5, 5], rtol=0.15)


def claim_schedule():
    """Restarts that take turns on a fixed schedule add half of that, and among hundreds of servers the growth
    of the sum hides some falls.
    """
    scrapes, life = np.arange(5001), 500
    sums = sum((scrapes + server * life // 5) % life for server in range(5))
    assert np.isclose(cluster_share.increase(sums) / (5 * 5000), 1 + 4 / 2, rtol=0.03)
    many = dict(servers=300, counter_rate=10, reset_rate=1 / 7200, scrapes=1000, jobs=1, seed=1)
    assert 50 < 1 + dl.run(STORE, **many, query_order="sum_first").rate_error < 200


def claim_resets():
    """A counter is read by its increase, and a fall means a restart.

    gave the same values to three digits
    """
    scraped, real = cluster_share.measured()
    assert (np.diff(scraped["value"]) < 0).sum() >= 3
    assert np.allclose(scraped["rate"][1:], real[1:], rtol=0.006) and abs(real[4:] - 1).max() < 0.5


def claim_dips():
    """The restart makes a small dip

    It still makes a dip when the gap lies at the start of the window
    """
    rates = dict(zip(own["time"], own["rate"], strict=True))
    assert rates[15] < 5 and 8 < rates[60] < 9.5 and rates[195] < 8
    assert np.allclose([rates[45], rates[135], rates[165], rates[210]], 10)


def claim_divide_last():
    """For an objective, add the good requests and all requests of all servers, and divide last."""
    took = np.random.default_rng(1).exponential(0.1, 1010) * np.repeat([1, 10], [1000, 10])
    servers = took[:1000], took[1000:]
    good = [cluster_share.increase([0, *np.cumsum(one <= 0.25)[9::10]]) for one in servers]
    assert sum(good) / 1010 == np.mean(took <= 0.25)
    assert np.mean([good[0] / 1000, good[1] / 10]) < np.mean(took <= 0.25) - 0.2


def claim_series():
    """has 14 series. For 50 servers and 20 routes, that makes 14,000."""
    labels = "name=instance, values=50, target=true; name=route, values=20"
    assert dl.run(STORE, labels=labels, metric_type="classic", jobs=1, scrapes=2).series_bound == 14_000


def check_a_restart_loses_half_an_interval():
    check("sum of the rates, for each server", 10 * (1 - 7.5 / 7200), proper, column="shown_rate")


def numbers():
    says("rate of the sum shows # times the", 1 + summed.mean("rate_error")[3])
    says("the rates is right to # %.", -100 * proper.mean("rate_error")[3])
    says("at all # points", sum(len(row.values) for row in dl.measurements("prometheus", "rate")))


def edit_own_counter():
    """The model can apply `rate()` to samples of your own."""
    Path("counter.csv").write_text("time,value\n" + "".join(f"{15 * k},{30 * k}\n" for k in range(12)))
    rates = edited('samples=dl.table("counter.csv")', cell="counter_samples").own["rate"]
    assert np.allclose(rates[-5:], 2)


def edit_1():
    says("60 s, with # %", 100 * edited().mine.mean("rate_missing")[2])
    holes = 100 * edited("scrape_loss=0.3").mine.mean("rate_missing")
    says("in ten it has # %", holes[2])
    assert 0.8 < holes[3] < 1


def edit_2():
    def vanished(*more):
        mine = edited("reset_rate=1 / 60, scrape_loss=0", *more, then='mine.plot(y="rate_error")').mine
        return -100 * mine.mean("rate_error")

    shares = vanished()
    says("Between # and # % disappear", shares.min(), shares.max())
    says("reduce that to # %", vanished('scrape_interval="5s"').mean())


def edit_3():
    plot = (
        'mine.plot(y={"classic": "classic_quantile / true_quantile - 1",'
        ' "native": "native_quantile / true_quantile - 1"})'
    )
    mine = edited(("rate_window=[30, 45, 60, 90, 120]", "slow_factor=[2, 6, 13, 25]"), then=plot).mine
    classic, native = (
        100 * mine.mean(f"{kind}_quantile") / mine.mean("true_quantile") - 100
        for kind in ("classic", "native")
    )
    says("is # to # % too high", classic.min(), classic.max())
    assert abs(native).max() < 1
