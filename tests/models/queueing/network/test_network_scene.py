"""The scene of a network against the run's tables of requests and of stations."""

import pytest

from staging import Staged, variations

NAME = "queueing.network"
FIXED = {"method": "simulation", "duration": 6, "warmup": 0, "bug": "none"}
LOOP = {
    "stations": "name=a, service=5ms; name=b, service=10ms; name=c, service=5ms",
    "routes": "origin=a, target=b; origin=b, target=c; origin=c, target=a, probability=0.4",
}


def test_the_requests_at_each_station_add_up_to_its_mean_number():
    compared = 0
    for staged in [*variations(NAME, 4, fixed=FIXED), Staged(NAME, 1, FIXED | LOOP)]:
        if not staged.whole:
            continue
        tables = staged.run(keep=["station_load", "events"]).tables
        for k, station in enumerate(tables["station_load"]):
            rows = [row for row in staged.items if row.place == "requests" and row.owner == k]
            area = sum(max(0, min(row.end, 6) - row.time) for row in rows)
            assert area / 6 == pytest.approx(station["in_system"], abs=1e-6), staged
            compared += 1
        replies = tables["events"][~tables["events"]["failed"]]
        latencies = [sample.value for sample in staged.samples if sample.name == "latency"]
        assert latencies == pytest.approx(replies["end"] - replies["sent"], abs=1e-8), staged
    assert compared >= 9


def test_the_exact_method_shows_its_means_and_its_bottleneck():
    staged = Staged(NAME, 1, LOOP)
    stations = staged.run(keep=["station_load"]).tables["station_load"]
    gauges = [gauge["value"] for gauge in staged.drawn(0.5)["gauges"] if gauge["high"] == 1]
    assert gauges == pytest.approx(stations["utilisation"])
    assert any(moment.caption.startswith("b has the most work") for moment in staged.scene.moments)
