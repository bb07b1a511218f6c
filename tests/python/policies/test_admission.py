"""Own admission policies against the built-in rules of services and stations, and their tables."""

import numpy as np
import pytest

import distlab as dl
from distlab.policies.admission import CoDel, by_priority
from guarded import GRAPH, SETTINGS, assert_same_in, assert_same_traces, named, spans
from policies import assert_same
from staging import Staged

STATION = "queueing.station"
CLASSES = "share=1; share=1; share=2"
CROWDED = {"jobs": 800, "arrival_rate": 240, "servers": 2}
FAULTS = "kind=crash, node=0, at=1s, lasts=1s; kind=crash, node=1, at=1.5s, lasts=0.2s"
STATIONS = [
    {"classes": CLASSES},
    {"discipline": "srpt"},
    {"discipline": "priority_preemptive", "classes": CLASSES},
    {"patience": "exponential(50ms)", "pause": "50ms", "pause_interval": 0.5},
    {"load": "paced", "clients": 20, "deadline": 0.2, "drop_late": True},
    {"faults": FAULTS},
]


@pytest.mark.parametrize("setting", SETTINGS)
def test_the_examples_equal_the_rules_of_a_service(setting):
    assert_same_in(setting, {"shed": "codel", "codel_interval": 0.03}, {"shed": CoDel(interval=0.03)})
    own = {"shed": dl.policy(by_priority, threshold=2)}
    assert assert_same_in(setting, {"shed": "priority", "shed_threshold": 2}, own).shed_ratio > 0


def test_codel_is_equal_in_traces():
    assert_same_traces({"shed": "codel"}, {"shed": CoDel})


@pytest.mark.parametrize("station", STATIONS)
def test_codel_equals_that_of_a_station(station):
    run = assert_same(STATION, {"codel_target": 0.005}, {"shed": CoDel}, **CROWDED | station)
    assert run.drop_ratio > 0


@pytest.mark.parametrize("station", [*STATIONS, {"discipline": "ps"}])
def test_a_limit_on_jobs_equals_a_capacity(station):
    own = {"shed": lambda in_flight: in_flight < 5}
    assert assert_same(STATION, {"capacity": 5}, own, **CROWDED | station).loss > 0


def test_dropping_by_the_time_left_equals_drop_late():
    own = {"shed": type("Late", (), {"drop": lambda self, time_left: time_left < 0})}
    assert assert_same(STATION, {"drop_late": True}, own, deadline=0.05, **CROWDED).drop_ratio > 0


def witness(arrivals, departures):
    class Witness:
        def admit(self, now, priority, waiting, busy, oldest_wait):
            arrivals.append((now, priority, waiting, busy, oldest_wait))
            return True

        def record(self, now, latency, waited, error):
            departures.append((now, latency, waited, error))

    return Witness


def assert_inputs(arrivals, departures, arrived, began, left, priority):
    """Compare with the times of each call, in the order of arrival. One that never began has NaN."""
    until = np.fmin(began, left)
    expected = []
    for now, rank in zip(arrived, priority, strict=True):
        waits = now - arrived[(arrived < now) & (until > now)]
        expected.append((now, rank, len(waits), ((began < now) & (left > now)).sum(), waits.max(initial=0)))
    np.testing.assert_allclose(arrivals, expected, atol=1e-12)
    times = sorted(zip(left, left - arrived, until - arrived, strict=True))
    np.testing.assert_allclose(sorted(row[:3] for row in departures), times, atol=1e-12)


def test_inputs_agree_with_the_jobs_of_a_station():
    arrivals, departures = [], []
    station = CROWDED | {
        "discipline": "priority",
        "classes": CLASSES,
        "capacity": 8,
        "patience": "exponential(0.1s)",
    }
    run = dl.run(
        STATION, shed=witness(arrivals, departures), faults=FAULTS.split(";")[0], keep="jobs", **station
    )
    jobs = named(run, "jobs")
    errors = {"served": None, "lost": "rejected", "abandoned": "cancelled", "failed": "unavailable"}
    assert [row[3] for row in departures] == [errors[outcome] for outcome in jobs["outcome"]]
    jobs = np.sort(jobs, order="job")
    left = np.fmax(jobs["departure"], jobs["arrival"])
    assert_inputs(arrivals, departures, jobs["arrival"], jobs["start"], left, jobs["priority"])


def test_inputs_agree_with_the_spans_of_a_service():
    arrivals, departures = [], []
    rows = spans(shed=witness(arrivals, departures), queue=6, timeout=None, max_attempts=1)
    assert_inputs(arrivals, departures, rows["arrived"], rows["began"], rows["finished"], rows["priority"])


@pytest.mark.parametrize(("model", "more"), [(STATION, {}), (GRAPH, {"workers": 1, "max_attempts": 1})])
def test_a_plain_function_needs_only_the_names_of_the_inputs(model, more):
    def admit(is_checkout, ahead, service_time):
        return ahead * service_time < (0.7 if is_checkout else 0.3)

    shed = dl.policy(
        lambda low_priority, in_flight, service_time: admit(not low_priority, in_flight, service_time)
    )
    run = dl.run(model, shed=shed, arrival_rate=100, service="constant(30ms)", jobs=1000, **more)
    assert 0.7 < run["latency_max"] <= 0.72  # 23 calls are ahead at most


def test_a_station_has_no_closed_form_and_no_recursion_with_a_policy():
    assert np.isnan(dl.sweep(STATION, shed=CoDel, jobs=100, reps=1).theory("wait"))
    with pytest.raises(ValueError, match="recursion needs.*shed"):
        dl.run(STATION, shed=CoDel, method="recursion")


def test_what_a_discipline_lacks_is_an_error():
    with pytest.raises((TypeError, ValueError), match="drop"):
        dl.run(STATION, shed=CoDel, discipline="ps")
    with pytest.raises(dl.PolicyError, match="oldest_wait"):
        dl.run(STATION, shed=lambda oldest_wait: True, discipline="random")


def test_the_scene_of_a_station_names_the_policy_as_the_cause():
    class Both:
        def drop(self, now):
            return now > 0.4

        def admit(self, waiting):
            return waiting < 5

    staged = Staged(STATION, 1, {"shed": Both, "arrival_rate": 200, "jobs": 150})
    captions = " ".join(moment.caption for moment in staged.moments("unserved"))
    assert "policy rejects" in captions and "policy drops" in captions and "full" not in captions


@pytest.mark.parametrize("model", [GRAPH, STATION])
def test_a_wrong_answer_is_refused(model):
    with pytest.raises(dl.PolicyError, match="True to admit the call.*None"):
        dl.run(model, shed=lambda: None)


def test_codel_drops_nothing_within_an_interval_of_a_call_that_did_not_wait():
    """RFC 8289, 5.6. Deadlines empty the queue here, so CoDel often does not judge its last call."""
    common = {
        "arrival_rate": 200,
        "timeout": 0.012,
        "deadline_propagation": "check",
        "max_attempts": 1,
        "jobs": 4000,
    }
    rule = {"shed": "codel", "codel_interval": 0.03}
    rows = spans(**rule, **common)
    at_once = rows["began"][rows["began"] == rows["arrived"]]
    drops = rows["finished"][rows["status"] == "rejected"]
    assert (drops - at_once[np.searchsorted(at_once, drops) - 1]).min() >= 0.03
    assert_same_in("storm", rule, {"shed": CoDel(interval=0.03)}, **common)
