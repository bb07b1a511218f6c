"""A setting switches on its mechanism, or is refused."""

import numpy as np
import pytest

import distlab as dl
from distlab._base import notices
from distlab._engine.replay import run_recipe
from distlab._inputs import mechanisms
from distlab._inputs.call import resolve
from distlab._inputs.preset_table import PRESETS
from distlab._stage.source import model_run
from distlab._studies.space.space import Space

GRAPH = "services.graph"
FLAKY = {"error_probability": 0.2, "jobs": 20_000, "seed": 1}
pytestmark = pytest.mark.may_warn("overload", "unsettled")


def test_a_limit_of_40_a_second_lets_40_through():
    run = dl.run(GRAPH, arrival_rate=80, rate_limit=40, seed=1)
    assert run.goodput == pytest.approx(40, rel=0.03)


def test_clients_alone_are_a_closed_load():
    """Mean value analysis for five clients that think 100 ms at a server of 10 ms."""
    queue_length = 0
    for clients in range(1, 6):
        response = 0.01 * (1 + queue_length)
        throughput = clients / (0.1 + response)
        queue_length = throughput * response
    times = {"think_time": "exponential(100ms)", "service": "exponential(10ms)"}
    run = dl.run("queueing.station", clients=5, seed=1, **times)
    assert run.throughput == pytest.approx(throughput, rel=0.03)


@pytest.mark.parametrize(
    ("setting", "attempts"),
    [({"backoff": "1ms"}, 3), ({"backoff": "100ms"}, 3), ({"timeout": "9s"}, 1), ({"jitter": "none"}, 1)],
)
def test_only_a_part_of_retries_brings_them(setting, attempts):
    assert dl.run(GRAPH, **FLAKY, **setting).success_ratio == pytest.approx(1 - 0.2**attempts, abs=0.008)


def test_all_points_get_the_same_mechanisms():
    for name in ("retry_budget", "db.retry_budget"):
        values = {name: ["none", "throttle"], "topology": "name=db"}
        result = dl.sweep(GRAPH, **FLAKY, **values, reps=1)
        assert result.mean("success_ratio")[0] == pytest.approx(1 - 0.2**3, abs=0.003)


def test_a_sweep_across_mechanisms_carries_the_settings_of_some_points():
    result = dl.sweep(GRAPH, limiter=["none", "gcra"], rate_limit=40, arrival_rate=80, reps=1, seed=1)
    assert result.mean("goodput") == pytest.approx([80, 40], rel=0.04)


def test_a_cell_switches_its_own_row_only():
    rows = "name=web, calls=db, error_probability=0.2; name=db, error_probability=0.5, backoff=1ms"
    run = dl.run(GRAPH, topology=rows, jobs=20_000, seed=1)
    assert run.success_ratio == pytest.approx(0.8 * (1 - 0.5**3), abs=0.012)


@pytest.mark.parametrize("prefix", ["", "db."])
def test_the_only_choice_that_fits_wins_over_the_usual_one(prefix):
    settings = {f"{prefix}breaker_wait": 3, f"{prefix}breaker_period": 7, "topology": "name=db", "jobs": 99}
    run = dl.run(GRAPH, error_probability=0.6, seed=1, **settings)
    named = dl.run(GRAPH, error_probability=0.6, seed=1, breaker="time", **settings)
    assert run.fingerprint == named.fingerprint


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"peak_factor": 7}, "peak_factor has no effect: it applies only if profile is ramp, diurnal"),
        ({"hedge_copies": 2}, "hedge_copies has no effect: it applies only if hedge_after is set"),
        ({"max_attempts": 1, "backoff": "1s"}, "backoff has no effect: .* max_attempts is above 1"),
        ({"limiter": "none", "rate_limit": 40}, "rate_limit has no effect"),
        ({"think_time": 2, "arrival_rate": 50}, "think_time has no effect"),
        ({"topology": "name=db, hedge_copies=2"}, "db.hedge_copies has no effect"),
        ({"topology": "name=db, model=consensus.raft(lease_margin=0.07)"}, "db.lease_margin has no effect"),
    ],
)
def test_a_setting_that_can_apply_to_no_run_is_refused(settings, message):
    for call in (dl.run, dl.sweep):
        with pytest.raises(ValueError, match=message):
            call(GRAPH, **settings)


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (GRAPH, {"max_attempts": 3, "balancer": "random", "health_check": "shallow", "interval": 3}),
        (GRAPH, {"max_attempts": 1, "jitter": "none", "hedge_cancel": False}),
        (GRAPH, {"topology": "name=db, bulkhead_limit=7", "bulkhead": "none"}),
        ("consensus.raft", {"crash_rate": 0, "restart": 7}),
    ],
)
def test_what_is_off_or_never_fires_is_accepted(model, settings):
    plan = resolve(model, settings)
    assert not plan.idle and not plan.switched


def test_a_point_of_a_sweep_across_mechanisms_is_repeated_as_it_ran():
    result = dl.sweep(GRAPH, max_attempts=[1, 3], backoff="1ms", reps=1, **FLAKY | {"jobs": 300})
    run = result.replay(0, 0)
    keywords = mechanisms.list_keywords(run.model, run.data.row, run.data.pool)
    assert keywords.keys() == {"error_probability", "jobs"}
    with pytest.warns(dl.DistlabWarning, match="backoff has no effect"):
        assert dl.run(GRAPH, seed=1, **run.params).fingerprint == run.fingerprint
    assert run_recipe(run.recipe).fingerprint == run.fingerprint


def test_a_printed_call_keeps_the_mechanisms_of_a_table_off():
    settings = {"topology": "name=db, bulkhead_limit=7", "bulkhead": "none"}
    assert model_run(dl.Model(GRAPH), 1, settings).about()["literals"]["bulkhead"] == '"none"'


def test_a_setup_states_what_its_settings_switch_on():
    assert dl.setup(GRAPH, rate_limit=40) == "services.graph(limiter=token_bucket, rate_limit=40)"
    off = dl.setup(GRAPH, topology="name=db, bulkhead_limit=7", bulkhead="none")
    assert "fixed" not in dl.setup(off, **{"db.workers": 3})


def test_a_study_runs_every_point_with_the_same_mechanisms():
    with notices.recording():
        space = Space(GRAPH, {"retry_budget": ["none", "throttle"]}, {"error_probability": 0.2})
    assert space.fixed["max_attempts"] == 3


@pytest.mark.parametrize("name", PRESETS)
def test_a_preset_names_its_own_mechanisms(name):
    assert not resolve(dl.preset(name), {}).switched


@pytest.mark.parametrize("model", dl.models().names)
def test_a_lone_setting_equals_the_call_that_names_its_switches(model):
    found = dl.Model(model)
    for field in found.fields:
        if field.applies and field.type in ("double", "int") and field.default != field.high != 0:
            try:
                plan = resolve(found, {field.name: field.high}, check=False)
            except ValueError:
                continue
            assert not (plan.idle and plan.switched), field.name
            again = resolve(found, {field.name: field.high, **plan.switches}, check=False)
            assert not again.switched and again.rows.tobytes() == plan.rows.tobytes(), field.name


def test_the_settings_of_a_study_s_point_are_a_call():
    with notices.recording():
        space = Space(GRAPH, {"breaker": ["none", "calls"]}, {"breaker_wait": 7})
    settings = [space.settings(point) for point in space.numbers(np.array([[0.0], [1.0]]))]
    assert settings == [{"breaker": "none"}, {"breaker": "calls", "breaker_wait": 7}]


def test_a_result_says_what_was_switched_on():
    assert "max_attempts=3" in str(dl.run(GRAPH, backoff="1ms", **FLAKY | {"jobs": 300}))
    assert "limiter=token_bucket" in str(dl.run(GRAPH, rate_limit=40, jobs=300))


def test_a_refusal_names_the_setting_that_stands_against_the_switch():
    with pytest.raises(ValueError, match="but then arrival_rate has none"):
        dl.run("queueing.station", think_time=1, arrival_rate=50)


@pytest.mark.may_warn("flat_axis")
def test_a_sweep_cannot_grow_into_another_mechanism():
    saved = dl.sweep(GRAPH, retry_budget=["none"], reps=1, **FLAKY | {"jobs": 300})
    with pytest.raises(ValueError, match="need max_attempts at all points"):
        dl.grow(saved, retry_budget=["throttle"])


def test_a_campaign_refuses_a_fault_that_would_change_nothing():
    campaign = {"subject": dl.setup(GRAPH, jobs=500), "metric": "success_ratio", "seed": 1}
    with pytest.raises(ValueError, match="rate_limit has no effect"):
        dl.run("lab.fault_campaign", fault="rate_limit=20", **campaign)
    limited = dl.run("lab.fault_campaign", fault="limiter=gcra, rate_limit=20", **campaign)
    assert limited.effect < -0.5


def test_a_rate_of_zero_is_no_closed_load():
    with pytest.raises(ValueError, match="client_rate"):
        dl.run("consensus.raft", client_rate=0)


def test_a_typed_line_is_a_call_and_one_with_a_repetition_is_a_recipe_of_0_5_0():
    typed = run_recipe("services.graph jobs=300 rate_limit=40", takes_calls=True)
    assert (typed.params["timeout"], typed.params["limiter"]) == (None, "token_bucket")
    stored = run_recipe("services.graph jobs=300 rate_limit=40 seed=1 rep=0", takes_calls=True)
    assert (stored.params["timeout"], stored.params["limiter"]) == (1, "none")
