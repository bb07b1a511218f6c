"""No assert holds, and no line of a gate passes, on the interval of runs that have not settled."""

import json
import math
import warnings

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: arrive as one burst", "overload", "unsettled")

STATION, GRAPH = "queueing.station", "services.graph"
QUEUE = f"{STATION}(arrival_rate=50, jobs=2000)"
SERVICE = {"workers": 1, "service": "exponential(10ms)", "timeout": None, "queue": None}
FILLING = {"jobs": 100, "capacity": 1000}  # the model does not warn of a queue with a capacity
PAUSE = "kind=pause, node=0, time=5s, duration=5s"


def ask(model, parameters, text, reps):
    return dl.whatif({"model": model, "parameters": parameters}, asserts=text, reps=reps, threads=1)


def gate_of(system, fault, bound, setting=""):
    line = {"fault": fault, "bound": bound, "setting": setting}
    return dl.readiness_gate(system, lines={"own": line}, standard=False, threads=1)


@pytest.mark.parametrize(
    "parameters",
    [
        {"arrival_rate": 120, "jobs": 200},
        {"arrival_rate": 97, "jobs": 3000},
        {"load": "closed", "clients": 1000, "jobs": 200},
    ],
)
def test_nothing_holds_where_the_model_warns_of_overload_or_the_start(parameters):
    w = ask(STATION, parameters, "latency_p50 < 1h", 5)
    assert w.verdict == "undecided" and w.reasons[0].settings == {"jobs": 10 * parameters["jobs"]}


def test_settling_is_tested_with_few_repetitions():
    """The model does not warn of a queue with a capacity, however slowly it fills."""
    given = {"jobs": 2000, "capacity": 100_000}
    light, heavy = (ask(STATION, given | {"arrival_rate": r}, "latency_mean < 1min", 3) for r in (50, 150))
    assert (light.verdict, heavy.verdict) == ("holds", "undecided")
    assert "has not settled" in heavy.reasons[0].text and heavy.sweep.reps == 3


def test_no_repetitions_are_advised_for_an_infinite_mean():
    w = ask(GRAPH, SERVICE | {"arrival_rate": 120, "jobs": 200}, "latency_mean < 1min", 5)
    assert w.verdict == "undecided" and w.reasons[0].reps is None and "infinite" in w.reasons[0].text


def test_a_batch_is_lengthened_by_its_tasks():
    w = ask("batch.dag", {"arrival_rate": 200}, "makespan_mean < 1h", 5)
    assert w.reasons[0].settings == {"tasks": 10_000}


def test_a_lasting_change_passes_only_with_the_longer_runs_that_the_gate_names(tmp_path):
    asked = QUEUE, "arrival_rate*=1.9", "latency_mean < 1s"
    gate = gate_of(*asked)
    assert gate.verdict == "undecided" and gate.advice().startswith("jobs=20000 would take")
    assert dl.ReadinessGate.load(gate.save(tmp_path / "gate.json")).summary() == gate.summary()
    assert gate_of(*asked, "jobs=20000").verdict == "pass"


def test_control_runs_that_have_not_settled():
    overloaded = dl.setup(QUEUE, "arrival_rate=150, capacity=100000")
    losses = "success_ratio > 10%"
    gate = gate_of(overloaded, "capacity=20", ["latency_mean > 0.01 * base", losses])
    assert gate.verdict == "undecided" and "latency of the base has not settled" in gate.summary()
    assert gate_of(overloaded, "capacity=20", ["latency_mean < base", losses]).verdict == "pass"
    assert gate_of(overloaded, "capacity=20", "latency_mean < base").verdict == "fail"


def test_a_timed_fault_is_about_a_transient():
    busy = dl.setup(QUEUE, "arrival_rate=97")
    assert gate_of(busy, f"faults+=({PAUSE})", "latency_mean < 1min").verdict == "pass"


@pytest.mark.parametrize("queue, verdict", [(80, "pass"), (10_000, "fail")])
def test_a_standard_line_lengthens_its_runs_until_a_queue_has_filled(queue, verdict):
    """In the usual five seconds of overload, neither queue makes a request wait for 2 s."""
    service = SERVICE | {"service": "2.2ms", "queue": queue, "max_attempts": 3}
    system = dl.setup(GRAPH, **service, arrival_rate=50)
    gate = dl.readiness_gate(system, only=["overload"], threads=1)
    assert gate.verdict == verdict and gate.result("overload").worst.setting.endswith("jobs=2500")


@pytest.mark.parametrize("queue, verdict", [(160, "pass"), (10_000, "undecided")])
def test_a_standard_line_accepts_a_slight_drift_far_from_its_limit(queue, verdict):
    """Both keep the bounds in the longer runs, but only the short queue has filled early in them."""
    system = dl.setup(GRAPH, **SERVICE | {"service": "2.05ms", "queue": queue}, arrival_rate=50)
    assert dl.readiness_gate(system, only=["overload"], threads=1).verdict == verdict


def test_a_standard_line_says_how_many_runs_agree():
    system = dl.setup(GRAPH, arrival_rate=20, max_attempts=5, timeout=None)
    gate = dl.readiness_gate(system, only=["transient_errors"], threads=1)
    assert gate.verdict == "pass" and "all 10 runs agree" in gate.summary()
    assert gate.reasons["base", "transient_errors"].runs == 10
    evidence = gate.result("transient_errors").worst
    assert (evidence.low, evidence.high) == pytest.approx((0.05 ** (1 / 10), 1))


def test_a_stored_gate_with_a_list_of_longer_runs_loads(tmp_path):
    gate = gate_of(QUEUE, "arrival_rate*=1.9", "latency_mean < 1s")
    record, path = gate.record(), tmp_path / "gate.json"
    path.write_text(json.dumps(record | {"advice": [], "longer": record["advice"]}))
    assert dl.ReadinessGate.load(path).reasons == gate.reasons


@pytest.mark.parametrize(
    "rate, jobs, verdict",
    [
        (120, 20, "undecided"),
        (120, 200, "undecided"),
        (80, 50, "undecided"),
        (5, 12, "holds"),
        (30, 200, "holds"),
    ],
)
def test_runs_with_few_values_are_tested_by_longer_ones(rate, jobs, verdict):
    given = FILLING | {"arrival_rate": rate, "jobs": jobs}
    assert ask(STATION, given, "latency_mean < 5s", 10).verdict == verdict


def test_a_lower_bound_does_not_fail_on_runs_that_are_too_short():
    """In the steady state, the mean latency is 50 ms."""
    given = FILLING | {"arrival_rate": 80, "jobs": 15}
    assert ask(STATION, given, "latency_mean > 49ms", 100).verdict == "undecided"


def test_solve_does_not_confirm_an_overloaded_answer():
    asked = {"vary": "arrival_rate", "between": (10, 300), "column": "latency_mean", "target": "200ms"}
    with pytest.warns(dl.SettlingWarning, match="raise warmup_jobs and jobs"):
        found = dl.solve(STATION, **asked, **FILLING, threads=1)
    assert found.value > 100 and not found.confirmed


def test_optimise_does_not_confirm_an_overloaded_answer():
    pytest.importorskip("scipy", reason="optional: scipy is not installed")
    asked = {"vary": {"servers": (1, 4)}, "cost": "servers", "goals": "latency_mean < 1s"}
    best = dl.optimise(STATION, **asked, **FILLING, arrival_rate=150, threads=1)
    assert not best.confirmed and "has not settled" in str(best)


def campaign(fault, metric="latency_mean"):
    asked = {"metric": metric, "worse": "higher", "bound": 60, "runs": 10, "seed": 1}
    return dl.run("lab.fault_campaign", subject=dl.setup(QUEUE, "capacity=100000"), fault=fault, **asked)


def test_a_campaign_does_not_confirm_a_lasting_overload():
    with pytest.warns(dl.SettlingWarning, match="arrival_rate.=3 is inconclusive"):
        found = campaign("arrival_rate*=3")
    assert found.verdict == "inconclusive" and math.isnan(found.runs_needed)


@pytest.mark.parametrize(
    "asked", [("arrival_rate*=1.1",), (f"faults+=({PAUSE})",), ("arrival_rate*=3", "latency_max")]
)
def test_a_campaign_holds_if_settled_or_about_a_transient_or_the_runs_made(asked):
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert campaign(*asked).is_confirmed == 1


@pytest.mark.parametrize(
    "rate, failure, late", [(700, "none", True), (100, "none", False), (700, "isolation", False)]
)
def test_a_kafka_producer_that_falls_behind_without_a_failure(rate, failure, late):
    """One record in each round trip makes 500 a second."""
    producer = {"batch.size": 100, "max.in.flight.requests.per.connection": 1}
    w = dl.whatif_kafka(
        producer=producer, arrival_rate=rate, failures=[failure], asserts="refused <= 0", advice=False, reps=3
    )
    assert any("not settled" in note for note in w.warnings) == late
    assert ("longer runs may break it" in w.reasons[0].text) == late


def test_a_campaign_says_that_its_runs_are_too_short_to_tell():
    subject = "queueing.station(capacity=1000, jobs=200)"
    with pytest.warns(dl.SettlingWarning, match="holds only for runs of this length"):
        dl.run(
            "lab.fault_campaign",
            subject=subject,
            fault="arrival_rate=120",
            metric="latency_mean",
            bound=9,
            worse="higher",
        )


def test_a_campaign_says_that_its_runs_are_too_few_to_tell():
    overload = {"subject": "queueing.station(jobs=3000)", "fault": "arrival_rate=105"}
    with pytest.warns(dl.SettlingWarning, match="4 runs are too few to test whether they have settled"):
        dl.run("lab.fault_campaign", **overload, metric="latency_mean", worse="higher", bound=100, runs=4)
