"""services.autoscaler: the rules of Kubernetes, the backlog integral, delayed feedback, queueing theory."""

import math

import numpy as np
import pytest

import distlab as dl

MODEL = "services.autoscaler"
ERRORS = 4  # standard errors between a simulation and the truth
LIMITS = {"deadline": 1, "min_replicas": 2, "max_replicas": 100}
PULSE = 60  # the interval in which the default pulse begins


def limited(params):
    """The parameters with a deadline and, if they have an autoscaler, with limits on the fleet."""
    return ({"deadline": 1} if params.get("autoscaler") == "none" else LIMITS) | params


def metrics(**params):
    return dl.run(MODEL, **limited(params)).metrics


def fleet(**params):
    rows = dl.run(MODEL, **limited(params), keep="fleet").series["fleet"]
    with np.errstate(invalid="ignore"):
        ratios = {name: rows[name]["num"] / rows[name]["den"] for name in ("utilisation", "throughput")}
    return {name: rows[name] for name in ("replicas", "starting", "backlog")} | ratios


def sizes(**params):
    """Replicas, ready or starting, in each interval."""
    rows = fleet(**params)
    return [int(n) for n in rows["replicas"] + rows["starting"]]


def jumps(first, *later):
    """A rate_curve from the first rate and (time, new rate)."""
    rows = [{"time": 0, "rate": first}]
    for time, rate in later:
        rows += [{"time": time, "rate": rows[-1]["rate"]}, {"time": time, "rate": rate}]
    return dl.table(rows)


def agrees(sweep, column, expected):
    values = np.ravel(sweep.array[column])
    error = values.std(ddof=1) / math.sqrt(values.size)
    assert error < 0.03 * expected, "too noisy to show anything"
    assert abs(values.mean() - expected) < ERRORS * error


@pytest.mark.parametrize("peak", [2, 5])
def test_the_first_step_is_17_whatever_the_load_and_waits_for_its_replicas(peak):
    assert sizes(peak_factor=peak)[PULSE : PULSE + 11] == [10] + [17] * 9 + [29]


def test_three_minutes_of_double_load():
    found = metrics(startup_time=165)
    assert found["backlog_max"] == pytest.approx(60_000)
    assert found["drain_time"] == pytest.approx(72)
    assert found["queue_length"] * 2400 == pytest.approx(60_000 * (180 + 72) / 2)
    assert found["overshoot"] == pytest.approx(29 / 20 - 1)
    assert found["slo_miss_time"] == 255
    # The request that is served after 180 s arrived after 150 s.
    assert found["latency_max"] == pytest.approx(30, abs=0.2)
    assert metrics(target_utilisation=0.5)["backlog_max"] == 0


def test_the_closed_form_holds_wherever_it_is_given():
    grid = dl.sweep(
        MODEL, autoscaler=["none", "target"], startup_time=[0, 7, 165, 700], peak_factor=[1.3, 2, 2.7, 4],
        target_utilisation=[0.4, 0.6, 0.83], scale_down_window=[30, 300], max_replicas=[16, 100],
        duration=[1020, 2400], replicas=[None, 16], time_step=4, reps=1,
    )  # fmt: skip
    for column in ("backlog_max", "drain_time", "replicas_max"):
        law = np.asarray(grid.theory(column))
        known = np.isfinite(law)
        assert known.sum() > 50
        assert np.asarray(grid.mean(column))[known] == pytest.approx(law[known], rel=1e-9)


def test_one_normal_reading_restarts_the_window():
    assert sizes(rate_curve=jumps(1000, (15, 300))).index(3) * 15 == 15 + 300
    assert sizes(rate_curve=jumps(1000, (15, 300), (300, 1000), (315, 300))).index(3) * 15 == 315 + 300


@pytest.mark.parametrize("period", [5, 15])
def test_growth_is_four_replicas_or_twice_the_fleet_in_15_seconds(period):
    flood = {"profile": "steady", "replicas": 2, "scale_signal": "queue", "scale_period": period}
    assert sizes(**flood, interval=period)[1 :: 15 // period][:6] == [6, 12, 24, 48, 96, 100]
    assert sizes(**flood, scale_growth=None)[1] == 100


def test_each_direction_has_its_tolerance():
    rest = {"profile": "steady", "replicas": 10, "scale_down_tolerance": 0.3}
    assert [metrics(**rest, arrival_rate=r)["replicas_final"] for r in (600, 800, 1200)] == [6, 10, 12]


def test_late_and_averaged_readings():
    assert metrics(metric_delay=45)["backlog_max"] == pytest.approx(60_000)
    assert sizes(metric_window=60)[PULSE + 1] == 12  # (3 * 60 % + 100 %) / 4 = 70 %


def test_signals_that_count_requests():
    steady = {"profile": "steady", "replicas": 20, "duration": 20_000}
    assert metrics(**steady, scale_signal="concurrency", target_concurrency=0.5)["replicas_final"] == 12
    lag = metrics(**steady, scale_signal="queue", target_queue=100_000, scale_tolerance=0)
    assert lag["replicas_final"] == 6
    assert 500_000 < lag["in_system_final"] <= 600_000


def test_steps_wait_for_their_replicas():
    found = sizes(autoscaler="step", scale_step=3, startup_time=30, peak_factor=3)
    assert found[PULSE : PULSE + 8] == [10, 13, 13, 13, 16, 16, 16, 19]


@pytest.mark.parametrize("method", ["fluid", "events"])
def test_to_zero_after_a_quiet_time_and_back_at_the_next_poll(method):
    night = {
        "rate_curve": jumps(20, (60, 0), (601, 20)),
        "min_replicas": 0,
        "method": method,
        "service": "1ms",
    }
    found = sizes(**night)
    assert (found.index(0) * 15, found.index(1, 30) * 15) == (360, 630)
    assert metrics(**night)["latency_max"] == pytest.approx(29 + 120, abs=0.6)
    assert metrics(**night)["slo_miss_time"] == 165


@pytest.mark.parametrize("delay", [1, 3, 8])
def test_a_delayed_loop_oscillates_above_the_gain_of_levin_and_may(delay):
    """x[k+1] = x[k] - g x[k-d] is stable below g = 2 cos(d pi / (2d + 1)); there its period is 4d + 2."""
    loop = {
        "autoscaler": "integral",
        "profile": "steady",
        "arrival_rate": 1e6,
        "replicas": 10_200,
        "max_replicas": 10**5,
        "startup_time": 0,
        "scale_tolerance": 0,
        "scale_down_window": 0,
        "metric_delay": 15 * delay,
        "duration": 90_000,
        "time_step": 15,
    }
    limit = 2 * math.cos(delay * math.pi / (2 * delay + 1))
    assert metrics(**loop, scale_gain=0.97 * limit)["swing"] < 1 / 0.03  # from 400; rounding resonates
    assert metrics(**loop, scale_gain=1.03 * limit)["swing"] > 4000
    period = metrics(**loop, scale_gain=limit)["oscillation_period"]
    assert period == pytest.approx(15 * (4 * delay + 2), rel=0.01)


def test_a_trend_forecast_keeps_the_target_on_a_ramp():
    ramp = {"profile": "ramp", "peak_factor": 8, "period": 2400}
    ahead = fleet(**ramp, autoscaler="predictive")["utilisation"][60:]
    assert 0.57 < ahead.min() < ahead.max() <= 0.6
    assert fleet(**ramp)["utilisation"][60:].min() > 0.6


def test_a_seasonal_forecast_is_ready_for_the_second_pulse_only():
    twice = jumps(1000, (300, 2500), (600, 1000), (2100, 2500))
    backlog = fleet(rate_curve=twice, autoscaler="predictive", scale_season=1800)["backlog"]
    assert backlog[:120].max() == pytest.approx((2500 - 10_000 / 6) * 135)
    assert backlog[120:].max() == 0


@pytest.mark.parametrize("method", ["fluid", "events"])
def test_more_replicas_get_less_from_a_thrashing_dependency(method):
    rows = fleet(
        method=method, arrival_rate=100, service="60ms", dependency_capacity=150, dependency_thrashing=0.1,
        startup_time=15,
    )  # fmt: skip
    assert rows["replicas"][-1] == 100
    assert rows["throughput"][-60:].mean() == pytest.approx(150 / (1 + 0.1 * (100 / 9 - 1)), rel=0.002)


@pytest.mark.parametrize("how", [{"replicas": 2, "workers": 2}, {"replicas": 500, "dependency_capacity": 40}])
def test_a_fixed_fleet_and_a_shared_dependency_are_mmc_queues(how):
    found = dl.sweep(
        MODEL, **how, method="events", autoscaler="none", profile="steady", arrival_rate=30,
        service="exponential(100ms)", reps=12, seed=1,
    )  # fmt: skip
    law = dl.run("queueing.analytic", system="mmc", arrival_rate=30, service_rate=10, servers=4)
    agrees(found, "latency_mean", law.metrics["latency_mean"])


def test_a_full_queue_rejects():
    full = {"autoscaler": "none", "profile": "steady", "replicas": 2, "queue": 3, "arrival_rate": 25}
    full["service"] = "exponential(100ms)"
    law = dl.run("queueing.analytic", system="mmck", arrival_rate=25, service_rate=10, servers=2, capacity=8)
    agrees(dl.sweep(MODEL, **full, method="events", reps=12, seed=1), "rejected", law.metrics["loss"])
    assert metrics(**full)["rejected"] == pytest.approx(0.2 - 6 / (25 * 2400))


def test_events_follow_the_fluid():
    spike = {"period": 240, "burst_share": 15 / 16, "duration": 240, **LIMITS}
    events, fluid = dl.sweep(MODEL, **spike, method="events", reps=8, seed=1), metrics(**spike)
    for column in ("backlog_max", "drain_time", "latency_mean", "latency_p99", "success_ratio"):
        agrees(events, column, fluid[column])


@pytest.mark.parametrize("profile", ["ramp", "diurnal", "bursts", "pulse", "rush_hour"])
@pytest.mark.parametrize("method", ["fluid", "events"])
@pytest.mark.may_warn("input: gives a single pulse")
def test_every_request_and_replica_is_accounted_for(profile, method):
    params = {
        "profile": profile,
        "method": method,
        "arrival_rate": 10,
        "service": 0.6,
        "queue": 5,
        "period": 600,
    }
    found = metrics(**params, unit_price=3)
    waiting = fleet(**params)["backlog"][-1] if method == "fluid" else found["in_system_final"]
    assert found["offered"] * (1 - found["rejected"]) == pytest.approx(found["throughput"] + waiting / 2400)
    assert found["replica_time"] == pytest.approx(15 * sum(sizes(**params)))
    assert found["cost_per_million"] == pytest.approx(found["cost"] / 3600 / found["throughput"] * 1e6)


def test_littles_law_holds_for_a_fluid():
    found = metrics(peak_factor=3)
    assert found["queue_length"] == pytest.approx(found["throughput"] * (found["latency_mean"] - 0.006), 1e-4)


@pytest.mark.parametrize("ratio", [1, 2.5, 5])
def test_a_fleet_for_the_rush_hour_idles(ratio):
    day = metrics(
        profile="rush_hour", peak_factor=ratio, period=2400, autoscaler="none", target_utilisation=1
    )
    assert (day["offered"], day["utilisation"], day["backlog_max"]) == pytest.approx((1000, 1 / ratio, 0))


@pytest.mark.parametrize(
    "policy",
    [
        {"autoscaler": "target"},
        {"autoscaler": "target", "scale_signal": "concurrency", "target_concurrency": 0.7},
        {"autoscaler": "step", "scale_step": 2},
        {"autoscaler": "predictive", "scale_season": 300},
    ],
)
@pytest.mark.may_warn("input: gives a single pulse", "warmup")
def test_a_service_of_a_graph_scales_in_the_same_way(policy):
    """Below overload, where it does not matter that the replicas of a graph have their own queues."""
    both = policy | {"replicas": 10, "workers": 1, "service": "61ms", "arrival_rate": 100, "interval": 15}
    both |= {"profile": "pulse", "period": 210, "burst_share": 6 / 7, "peak_factor": 1.53}
    both |= {"startup_time": 40, "scale_down_window": 60}
    run = dl.run(
        "services.graph", **both, topology=dl.table([{"name": "web"}]), interarrival="1s",
        balancer="round_robin", jobs=72_000, keep="service_load",
    )  # fmt: skip
    expected = list(fleet(**both, duration=600)["replicas"])
    assert expected[0] < max(expected) > expected[-1]
    assert list(run.series["service_load"]["replicas"][:40]) == expected


def test_a_target_that_can_never_be_exceeded_warns():
    with pytest.warns(dl.DistlabWarning, match="never grows"):
        assert metrics(target_utilisation=0.95)["scalings"] == 0


@pytest.mark.parametrize(
    "params, text",
    [
        ({"min_replicas": 5, "max_replicas": 4}, "must not exceed"),
        ({"autoscaler": "predictive", "scale_season": 60}, "must cover"),
        ({"metric_window": 1e6, "scale_period": 1}, "look back"),
        ({"rate_curve": jumps(1, (2, 5), (1, 1))}, "order of time"),
        ({"arrival_rate": 1e7, "duration": 1e6}, "shorter duration"),
    ],
)
def test_what_is_refused(params, text):
    with pytest.raises(ValueError, match=text):
        metrics(**params)


def test_max_replicas_limits_only_an_autoscaler():
    fixed = metrics(autoscaler="none", arrival_rate=20_000)
    assert (fixed["replicas_max"], fixed["backlog_max"]) == (400, 0)
    with pytest.warns(dl.DistlabWarning, match="work for 120 replicas"):
        metrics(arrival_rate=20_000)


@pytest.mark.may_warn("unsettled")
def test_a_long_time_step_does_not_change_the_traffic_of_a_short_day():
    day = metrics(profile="rush_hour", period=15, time_step=15, peak_factor=5, duration=60)
    assert day["offered"] == pytest.approx(1000)
