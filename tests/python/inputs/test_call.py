"""One step resolves a call into its model, its rows and the settings that the user chose."""

import collections
import sys

import pytest

import distlab as dl
from distlab._inputs.call import resolve

STATION = "queueing.station"
GRAPH = {"api": {"calls": "db"}, "db": {"model": "consensus.raft"}}
CALLS = {
    "plain": (STATION, {"arrival_rate": 50, "jobs": 100}),
    "components": ("services.graph", {"topology": GRAPH, "db.nodes": 3, "jobs": 100}),
    "design": ("lab.testbed", {"model": "consensus.raft", "model.batch": 8, "duration": 3}),
}
STEPS = ("resolve", "_read_first_argument", "find_parts", "write_rows", "for_rows")


def count_steps(function):
    counts = collections.Counter()

    def count(frame, event, _):
        if event == "call" and frame.f_code.co_name in STEPS and "_inputs" in frame.f_code.co_filename:
            counts[frame.f_code.co_name] += 1

    sys.setprofile(count)
    try:
        function()
    finally:
        sys.setprofile(None)
    return counts


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("name", CALLS)
def test_a_run_and_a_sweep_take_each_step_once(name):
    model, params = CALLS[name]
    assert count_steps(lambda: dl.run(model, **params)) == dict.fromkeys(STEPS, 1)
    assert count_steps(lambda: dl.sweep(model, reps=2, **params)) == dict.fromkeys(STEPS, 1)


def test_a_value_is_chosen_even_if_it_is_the_default():
    default = dl.queueing.station.field("servers").default
    assert resolve(STATION, {"servers": default}).chosen == ("servers",)
    assert resolve(STATION, {}).chosen == ()


def test_aliases_axes_and_designs_choose_the_parameters_that_they_set():
    load = dl.axis("load", [0.5, 0.9], lambda rho: {"arrival_rate": 100 * rho})
    plan = resolve(STATION, {"nodes": 2, "load": load, "service.mean": "5ms"}, design=[{"jobs": 10}])
    assert set(plan.chosen) == {"servers", "arrival_rate", "service.mean", "jobs"}


@pytest.mark.parametrize("unpacked", [False, True])
def test_the_values_of_a_preset_are_told_from_the_users(unpacked):
    preset = dl.preset("retry_storm")
    plan = resolve(preset.model, {**preset, "workers": 6}) if unpacked else resolve(preset, {"workers": 6})
    assert set(plan.chosen) == set(preset)
    assert plan.from_preset == set(preset) - {"workers"}


def list_models_with_a_warmup():
    with_both = (model for model in dl.models() if "warmup" in model.fields and "duration" in model.fields)
    return [model.name for model in with_both if model.field("warmup").default]


@pytest.mark.parametrize("name", list_models_with_a_warmup())
def test_calls_and_setups_agree_on_a_chosen_warmup_that_equals_the_default(name):
    """The run keeps it or is refused, whereas a default may shrink."""
    warmup = dl.models()[name].field("warmup").default
    try:
        plan = resolve(name, {"warmup": warmup, "duration": warmup})
    except ValueError:
        with pytest.raises(ValueError, match="warmup|duration"):
            dl._core.setup(f"{name}(warmup={warmup}, duration={warmup})")
    else:
        assert dl._core.derive(name, plan.rows.reshape(1), plan.pool)["warmup"] == warmup


def test_the_model_of_an_exact_result_can_be_simulated():
    exact = dl.sweep("queueing.network", method="exact")
    assert exact.model.exact
    simulated = resolve(exact.model, {"method": "simulation"})
    assert not simulated.model.exact
