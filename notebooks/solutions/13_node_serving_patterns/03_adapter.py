"""The conclusions of L13.03. The tests run them with the notebook's variables."""

import math

POD = "services.container_pod"
deltas, totals = formats.sel(cumulative="since the last scrape"), formats.sel(cumulative="running totals")


def claim_converters():
    """n applications and m tools need n + m converters instead of n × m

    An adapter translates one application's output into a common format
    """
    both = dl.sweep(POD, pattern=["library", "adapter"], services=8, monitors=4, jobs=1, reps=2)
    assert list(both.mean("integrations")) == [32, 12]


def claim_meaning():
    """the monitors divide the requests among them

    With running totals, every monitor counts all requests.

    Running totals serve any number of monitors; counts since the last scrape serve only one.
    """
    assert (totals.mean("counted_share") == 1).all()
    assert abs(deltas.mean("counted_share") * [1, 2, 3, 4] - 1).max() < 0.01
    assert abs(dl.run(POD, **pods, monitors=4, cumulative=False, jobs=40_000).counted_share - 0.25) < 0.001


def claim_bounds():
    """one adapter that deviates can spoil the result for all"""
    shown, true = rollout.mean("classic_quantile"), rollout.mean("true_quantile")
    assert abs(shown[1:-1] - 15).max() < 1e-9 and true.max() < 0.3 and max(shown[0], shown[-1]) < 0.5


def claim_shared_bounds():
    """Doubled bounds share some with the old ones, and give a smaller error"""
    for seed in 2, 3, 4:
        given = dict(servers=8, drifted_servers=4, drift_factor=2, scrapes=2, jobs=30_000, seed=seed)
        doubled = dl.run("observability.metric_store", slow_servers=1, **given)
        assert 1.5 < doubled.classic_quantile / doubled.true_quantile < 2


def check_monitors_share_all_requests():
    together = deltas.mean("counted_share") * [1, 2, 3, 4]
    check("shares of all monitors together", 1, together, tolerance=0.002)  # one interval of 500 is open


def check_p99_of_native_histograms():
    check(
        "p99, against the exact value for these services",
        0.1 * math.log(12.5),
        rollout,
        column="native_quantile",
    )


def numbers():
    says("the average one counts # %. With running", 100 * deltas.mean("counted_share")[-1])
    says("dashboard shows a p99 of # s, although", rollout.mean("classic_quantile")[1])


def edit_1():
    tiny, huge = (edited(factor).mine for factor in ("drift_factor=1.01", "drift_factor=10"))
    says("the dashboard shows # s. At 10", tiny.mean("classic_quantile"))
    assert abs(huge.mean("classic_quantile") / edited().mine.mean("classic_quantile")[0] - 1) < 0.1


def edit_2():
    four = edited("quantile=0.5").mine.sel(drift_factor=1.5)
    says("it shows # ms instead", 1000 * four.mean("classic_quantile"), to=10)
    says("ms instead of # ms.", 1000 * four.mean("true_quantile"))
    one = edited("quantile=0.5, drifted_servers=1").mine
    assert (abs(one.mean("classic_quantile") / one.mean("true_quantile") - 1) < 0.25).all()
