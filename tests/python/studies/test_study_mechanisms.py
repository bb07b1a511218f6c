"""All points of a study have the same mechanisms, and a variant of a what-if has only its own.

The witness is a plain run in which every switch is written out.
"""

import pytest

import distlab as dl
from distlab._gate.system import designs_of, parts_of
from distlab._stored.keywords import restore_mechanisms
from distlab._studies.space.space import Space

GRAPH = "services.graph"
FAILING = {"jobs": 200, "arrival_rate": 20, "error_probability": 0.3}
ROWS = "name=web, calls=db; name=db"


def measure_success(**settings):
    return dl.sweep(GRAPH, **FAILING, **settings, reps=1).mean("success_ratio")


@pytest.mark.parametrize("prefix", ["", "db."])
def test_a_point_that_runs_alone_keeps_the_mechanisms_of_its_study(prefix):
    space = Space(GRAPH, {f"{prefix}retry_budget": ["none", "throttle"]}, FAILING | {"topology": ROWS})
    without_budget = dl.run(GRAPH, **space.settings([0]))
    assert without_budget.success_ratio == measure_success(topology=ROWS, **{f"{prefix}max_attempts": 3})


def test_solve_accepts_a_setting_that_only_other_values_than_the_answer_use():
    question = {"vary": "max_attempts", "between": (1, 3), "column": "success_ratio", "target": "<= 0.8"}
    assert dl.solve(GRAPH, **question, **FAILING, backoff="1ms").value == 1


@pytest.mark.parametrize("change", [{"backoff": "1ms"}, {"db.backoff": "1ms"}])
@pytest.mark.may_warn("flat_axis")
def test_a_variant_changes_neither_the_base_nor_another_variant(change):
    base = {"model": GRAPH, "parameters": FAILING, "services": {"web": {"calls": ["db"]}, "db": {}}}
    variants = {"retries": change, "twice": {"max_attempts": 2}, "off": {"jitter": "none"}}
    result = dl.whatif(base, variants, reps=1)
    meant = ({}, change, {"max_attempts": 2}, {})
    expected = [measure_success(topology=ROWS, **settings) for settings in meant]
    assert result.sweep.mean("success_ratio").tolist() == expected
    assert expected[0] < expected[1]


def test_a_variant_that_turns_something_off_switches_nothing_on():
    base = {"model": GRAPH, "parameters": FAILING}
    result = dl.whatif(base, {"off": {"jitter": "none", "workers": 7}}, reps=1)
    assert result.value("success_ratio")[0] == measure_success()


def test_the_setup_of_an_experiment_has_the_mechanisms_that_its_campaign_ran():
    assert "limiter" not in dl.setup(GRAPH, "rate_limit=5")


@pytest.mark.parametrize("change", ["rate_limit=5", {"rate_limit": 5}])
def test_a_variant_of_a_gate_brings_its_mechanism(change):
    designs = designs_of(*parts_of(f"{GRAPH}(jobs=50)"), {"limited": change})
    assert [text for parts in designs.values() for text in parts.values()] == [
        dl.setup(GRAPH, jobs=50),
        dl.setup(GRAPH, jobs=50, limiter="token_bucket", rate_limit=5),
    ]


def test_the_idle_settings_of_an_old_answer_switch_nothing_on_and_are_not_refused():
    keywords = FAILING | {"rate_limit": 1, "breaker": "none", "breaker_window": 7}
    restore_mechanisms(dl.Model(GRAPH), keywords)
    assert dl.run(GRAPH, **keywords).success_ratio == measure_success()
