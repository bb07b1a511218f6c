"""The scene of a monitoring stack against the run's tables of windows and of requests."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME = "queueing.quantile_pipeline"
DASHBOARD = 0


def test_the_dashboard_has_the_values_and_the_quantiles_of_each_window():
    compared = 0
    for staged in variations(NAME, 8, fixed={"jobs": 300, "scrape_interval": 2, "arrival_rate": 45}):
        windows = staged.run(keep=["windows"]).tables["windows"]
        for window in windows[:8]:
            end = window["time"] + 2 + 1e-9
            bars = staged.held("histogram", DASHBOARD, end).values()
            assert sum(bar.count for bar in bars) == window["replies"], staged
            shown = staged.state(DASHBOARD, "shown", end)
            assert shown == pytest.approx(window["shown_quantile"], nan_ok=True), staged
            compared += window["replies"] > 0
        truths = windows["true_quantile"][np.isfinite(windows["true_quantile"])]
        assert sorted(s.value for s in staged.samples if s.name == "truth") == sorted(truths), staged
    assert compared > 15


def test_the_bars_of_a_server_count_its_replies_so_far():
    staged = Staged(NAME, 1, example(NAME))
    requests = staged.run(keep=["events"]).tables["events"]
    requests = requests[requests["due"] + requests["latency"] <= 3.5]
    drawn = staged.drawn(3.5)["items"]
    for server in range(3):
        bounds = [0, 0.02, 0.05, 0.1, 0.2, 0.5, 1, np.inf]
        counts, _ = np.histogram(requests["latency"][requests["server"] == server], bounds)
        bars = {item["key"]: int(item["text"] or 0) for item in drawn if item["owner"] == 1 + server}
        assert bars == dict(enumerate(counts))


def test_a_freeze_is_the_same_with_and_without_a_plan():
    params = example(NAME) | {"stall": 1}
    plain = Staged(NAME, 1, params)
    planned = Staged(NAME, 1, params | {"faults": "kind=slow, node=1, amount=2, at=12s, lasts=1s"})
    assert len(plain.faults) == 3
    assert sorted(map(repr, plain.faults)) == sorted(repr(f) for f in planned.faults if f.kind == "pause")


@pytest.mark.parametrize("given", [{}, {"aggregation": "merge", "bug": "average_of_percentiles"}])
def test_a_dashboard_that_averages_has_only_the_quantiles_that_were_sent(given):
    staged = Staged(NAME, 1, example(NAME) | given)
    assert {item["place"] for item in staged.drawn(5)["items"] if item["owner"] == DASHBOARD} == {"reports"}
    first = staged.run(keep=["windows"]).tables["windows"][0]
    sent = [row.value for row in staged.held("reports", DASHBOARD, 5).values()]
    assert np.mean(sent) == pytest.approx(first["shown_quantile"], rel=1e-5)
    assert staged.state(DASHBOARD, "actual", 5) == first["true_quantile"]
    assert "averages" in staged.moments("scrape")[0].caption


def test_a_true_quantile_that_is_known_late_names_its_window():
    staged = Staged(NAME, 1, example(NAME) | {"faults": "kind=crash, node=0, at=3s, lasts=6s"})
    first = staged.run(keep=["windows"]).tables["windows"][0]
    (moment,) = [m for m in staged.moments("truth") if "up to 4\u00a0s" in m.caption]
    assert moment.time > 8 and f"is {first['true_quantile']:.3g}" in moment.caption
    assert staged.state(DASHBOARD, "actual", moment.time) != first["true_quantile"]
