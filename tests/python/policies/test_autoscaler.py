"""The user's own autoscaler: equal to the built-in one, with true inputs, and never overruled in silence."""

import numpy as np
import pytest

import distlab as dl
from distlab.policies.autoscaler import QueueTarget, Target, by_rate
from policies import assert_same

FLEET, GRAPH, LOG = "services.autoscaler", "services.graph", "messaging.partitioned_log"
CRASHES = "kind=crash, node=1, time=700s, duration=400s; kind=pause, node=3, time=1400s, duration=700s"
QUICK = {"scale_period": 1, "startup_time": 2, "min_replicas": 1, "max_replicas": 8}
LAGGING = {"consumers": 1, "partitions": 8, "arrival_rate": 100, "service": "25ms", "duration": 30, **QUICK}
BUSY = {"arrival_rate": 200, "service": "exponential(10ms)", "workers": 1, "jobs": 4000, **QUICK}


@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"peak_factor": 9, "max_replicas": 50},
        {"peak_factor": 8, "scale_period": 4, "metric_window": 4, "startup_time": 0},
        {"profile": "bursts", "period": 600, "metric_delay": 40, "metric_window": 60},
        {"faults": CRASHES, "queue": 20},
        {"replicas": 150, "min_replicas": 14},
        {"method": "events", "arrival_rate": 5, "service": "exponential(2s)", "workers": 2},
    ],
)
def test_the_examples_equal_target_tracking(settings):
    assert assert_same(FLEET, {}, {"autoscaler": Target}, keep=["events"], **settings).scalings > 1
    tuned = {"scale_tolerance": 0.3, "scale_down_window": 50, "scale_signal": "queue", "target_queue": 100}
    own = dl.policy(QueueTarget, tolerance=0.3, cooldown="50s")
    assert_same(FLEET, tuned, {"autoscaler": own}, keep=["events"], **settings)


def test_the_table_differs_only_in_the_recommendation_which_is_the_policys_last_word():
    theirs, mine = (dl.run(FLEET, autoscaler=one, keep="fleet").table("fleet") for one in ("target", Target))
    for name in set(theirs.dtype.names) - {"recommended"}:
        np.testing.assert_array_equal(mine[name], theirs[name])
    np.testing.assert_array_equal(mine["recommended"], mine["replicas"] + mine["starting"])


@pytest.mark.parametrize(
    "more",
    [
        {},
        {"faults": "kind=crash, node=0, time=8s, duration=4s", "fault_scope": "replica", "max_attempts": 3},
        {"topology": "name=web, calls=db, workers=8; name=db"},
    ],
)
def test_the_example_equals_target_tracking_in_a_graph(more):
    built_in = {"autoscaler": "target", "scale_down_window": 3}
    assert_same(
        GRAPH, built_in, {"autoscaler": dl.policy(Target, cooldown=3)}, metric_window=1, **BUSY, **more
    )


@pytest.mark.parametrize("more", [{}, {"metric_delay": 2, "consumer_crash_rate": 0.05}])
def test_the_example_equals_the_autoscaler_of_a_consumer_group(more):
    built_in, own = {"autoscaler": "target", "scale_down_window": 3}, dl.policy(QueueTarget, cooldown=3)
    assert_same(LOG, built_in, {"autoscaler": own}, keep=["ownership", "records"], **LAGGING, **more)


def test_the_inputs_are_those_of_the_table_two_periods_ago():
    seen = []

    def watch(now, arrival_rate, throughput, waiting, utilisation, ready, starting, replicas):
        assert replicas == ready + starting
        seen.append((now - 45, arrival_rate, throughput, waiting, utilisation))
        return 16 if now > 1000 else None

    fleet = dl.run(FLEET, autoscaler=watch, metric_delay=30, keep="fleet").table("fleet")[:-2]
    names = ["time", "offered", "throughput", "backlog", "utilisation"]
    np.testing.assert_allclose(seen, fleet[names].tolist(), atol=1e-6)


class Adding:
    counters = ("replies", "seconds", "served")

    def __init__(self):
        self.replies = self.seconds = self.served = 0

    def record(self, latency, count):
        self.replies += count
        self.seconds += latency * count

    def scale(self, throughput, scale_period):
        self.served += throughput * scale_period
        assert self.served == pytest.approx(self.replies)


@pytest.mark.parametrize(
    ("model", "column", "settings"),
    [
        (FLEET, "latency_mean", {}),
        (FLEET, "latency_mean", {"method": "events", "arrival_rate": 2}),
        (GRAPH, "latency_mean", BUSY | {"workers": 4, "warmup_fraction": 0, "metric_window": 1}),
        (LOG, "end_to_end_mean", LAGGING | {"consumers": 4}),
    ],
)
def test_record_gets_every_reply(model, column, settings):
    run = dl.run(model, autoscaler=Adding, **settings)
    assert run["seconds"] / run["replies"] == pytest.approx(run[column], rel=1e-4)


def test_concurrency_follows_littles_law():
    def watch(concurrency):
        assert concurrency == pytest.approx(1000 * 0.006)

    dl.run(FLEET, autoscaler=watch, profile="steady")


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_no_window_or_growth_limit_acts_on_an_answer():
    def timetable(now):
        return {15: 90, 30: 0, 45: 20}.get(now)

    events = dl.run(FLEET, autoscaler=timetable, min_replicas=0, keep="events").table("events")
    changes = events[["time", "replicas", "starting"]].tolist()
    assert changes == [(15, 10, 80), (30, 0, 0), (45, 0, 20), (165, 20, 0)]
    assert dl.run(FLEET, autoscaler=by_rate).replicas_max == 20


@pytest.mark.parametrize(("answer", "limit", "size"), [(500, "max", 100), (1, "min", 2)])
def test_a_bound_that_overrules_an_answer_warns(answer, limit, size):
    said = f"{limit}_replicas = {size} overruled the autoscaler .* wanted {answer} at 15 s"
    with pytest.warns(dl.DistlabWarning, match=said):
        run = dl.run(FLEET, autoscaler=lambda: answer, min_replicas=2, max_replicas=100)
    assert run.replicas_final == size


@pytest.mark.parametrize(("model", "settings"), [(FLEET, {}), (GRAPH, BUSY), (LOG, LAGGING)])
def test_the_settings_of_the_built_in_rule_are_refused(model, settings):
    with pytest.raises(ValueError, match="scale_down_window has no effect"):
        dl.run(model, autoscaler=QueueTarget, scale_down_window=7, **settings)


@pytest.mark.parametrize("answer", [2.5, -1, float("nan"), "3"])
def test_a_wrong_answer_is_refused(answer):
    with pytest.raises(dl.PolicyError, match="at 15 s.*whole number of replicas"):
        dl.run(FLEET, autoscaler=lambda: answer)


def test_a_consumer_group_has_no_utilisation():
    with pytest.raises((ValueError, TypeError, dl.PolicyError), match="utilisation"):
        dl.run(LOG, autoscaler=Target, **LAGGING)


def test_only_a_random_policy_gives_a_fluid_an_interval():
    certain = dl.sweep(FLEET, autoscaler=Target, reps=2).stats("cost")
    assert certain["low"] == certain["high"]
    swept = dl.sweep(FLEET, autoscaler=lambda random: 10 + random.randrange(9), reps=4)
    assert swept.stats("cost")["low"] < swept.stats("cost")["high"]


def test_a_fluid_is_exact_unless_the_policy_draws_even_if_all_runs_agree():
    for policy, exact in ((lambda: 30, True), (lambda random: 30 + (random.random() < 1e-9), False)):
        runs = dl.sweep(FLEET, autoscaler=policy, reps=3)
        assert np.ptp(runs.array["cost"]) == np.ptp(runs.ci("offered")) == 0
        assert (np.ptp(runs.ci("cost")) == 0) == exact
