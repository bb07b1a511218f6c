"""The conclusions of L09.05. The tests run them with the notebook's variables."""

from pathlib import Path

import numpy as np

from distlab.lesson.graders import merged_percentile

MONITOR = "queueing.quantile_pipeline"
ranked = 1000 * np.sort(small.tables["events"]["latency"])


def claim_same_mean():
    """The mean never moves.

    Services with the same mean can have very different tails.

    Below 1 %, the p99 misses the slow path too, and only the p99.9 shows it.

    The p99 shows slow requests only if they are more than 1 % of all.

    the median even improves
    """
    runs = dl.sweep(MONITOR, releases, slow_servers=0, jobs=100_000, reps=3, seed=2)
    p99, median = runs.array["latency_p99"], runs.mean("latency_p50")
    assert np.allclose(runs.mean("latency_mean"), 0.02, rtol=0.03) and median[4] < 0.6 * median[0]
    assert (p99[:3] < 0.05).all() and (p99[3:] > 0.4).all() and (runs.array["latency_p999"][1:] > 0.4).all()


def claim_walks():
    """The first four buckets hold 84 latencies

    All the slowest replies come from Server 0.
    """
    assert (ranked <= 100).sum() == 84 and (ranked <= 200).sum() == 94
    assert np.isclose(small.shown_quantile, 0.16)
    rows = dl.run(MONITOR, servers=3, slow_servers=1, jobs=900, keep="events", seed=1).tables["events"]
    assert not rows["server"][rows["latency"] > 0.1].any()


def claim_averages():
    """An average of percentiles can be too low or too high.

    The average can also be too high, when a slow server has under 1 % of the requests.
    """
    how = dict(slow_servers=1, sketch="exact", scrape_interval=None, jobs=40_000, reps=3, seed=2)
    low = dl.sweep(MONITOR, servers=3, aggregation="average", **how)
    high = dl.sweep(MONITOR, servers=200, slow_factor=100, aggregation="average", **how)
    merged = dl.sweep(MONITOR, servers=3, **how)
    assert (low.array["quantile_error"] < -0.4).all() and (high.array["quantile_error"] > 0.1).all()
    assert np.allclose(merged.array["quantile_error"], 0)


def claim_omission():
    """The p99 of a load test that waits for replies can miss a freeze entirely.

    which shows in its maximum

    send every late request and count its latency from when it was due
    """
    assert (report.array["shown_quantile"] < 0.01).all() and (users.array["shown_quantile"][-1] > 95).all()
    assert (report.array["latency_max"][-1] > 99).all()
    due = dl.sweep(MONITOR, **test | dict(reps=2), load="paced", clients=1, measure="intended_start")
    assert (due.array["shown_quantile"][-1] > 95).all()


def claim_prometheus():
    """Prometheus makes the same calculation.

    An estimate can be wrong by up to the width of its bucket.

    For any percentile beyond it, Prometheus answers with that bound
    """
    (slow,) = dl.measurements("prometheus", "histogram_quantile", median=4)
    assert slow.values[2:] == ("10", "10", "10") and 1000 < exact[-1] < told[1][-1] / 1.5 < 2500 / 1.5

    def with_arrays(histograms, bounds, q):
        totals, edges = np.cumsum([0, *np.sum(histograms, axis=0)]), [0, *bounds]
        k = np.searchsorted(totals, q * totals[-1])
        return np.interp(q * totals[-1], totals[k - 1 : k + 1], edges[k - 1 : k + 1])

    assert merged_percentile.grader(with_arrays).ok


def check_mean():
    check("mean latency at every point", 0.02, pages, column="latency_mean")


def check_wait_of_users():
    check("mean wait of users, by formula", "theory", users, column="latency_mean")


def numbers():
    says("the p99 has risen from # ms to", 1000 * pages.mean("latency_p99")[0])
    says("ms to # ms. Below", guess.measured)
    says("the median even improves, from # ms to", 1000 * pages.mean("latency_p50")[0])
    says("ms to # ms. A", 1000 * pages.mean("latency_p50")[4])
    says("test reports a p99 of # ms, while", 1000 * report.mean("shown_quantile")[-1])
    says("while that of users is # s. The", users.mean("shown_quantile")[-1])
    says("Its p99.9 is # ms, and the true one is # ms", told[1][-1], exact[-1])


def true_and_shown(*changes):
    """The four percentiles in ms."""
    mine = edited(*changes).mine
    return 1000 * mine.mean("true_quantile"), 1000 * mine.mean("shown_quantile")


def edit_own_latencies():
    """For your own, replace the line of `measured`"""
    Path("latencies.csv").write_text("ms\n" + "101\n102\n" * 500)
    true, shown = true_and_shown('measured = dl.empirical.from_csv("latencies.csv", "ms", unit="ms")')
    assert abs(true[2] - 102) < 1 and abs(shown[2] - 248.5) < 1


def edit_1():
    true, shown = true_and_shown()
    says("true p99 of # ms", true[2])
    says("the defaults show # ms", shown[2])
    assert abs(true_and_shown(("0.1, 0.25", "0.1, 0.12, 0.15, 0.25"))[1][2] / true[2] - 1) < 0.05


def edit_2():
    rise = np.divide(true_and_shown(("0.04", "0.048")), true_and_shown()) - 1
    says("By # %, and by only # %", *100 * rise[:, 2])


def edit_3():
    averaged = (
        'sketch="buckets", bounds=dl.table({"bound": bounds})',
        'sketch="exact", aggregation="average"',
    )
    assert np.allclose(*true_and_shown(averaged), rtol=0.05)
    shown = true_and_shown(averaged, 'scrape_interval="100ms"')[1]
    says("it shows # ms for the p90", shown[1])
    assert np.ptp(shown[1:]) < 1
