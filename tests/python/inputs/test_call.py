"""One step resolves a call into its model, its rows and the settings that the user chose."""

import collections
import pickle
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
    switches = resolve(name, {"warmup": warmup}, check=False).switches  # the text of a setup states them
    try:
        plan = resolve(name, {"warmup": warmup, "duration": warmup})
    except ValueError:
        with pytest.raises(ValueError, match="warmup|duration"):
            dl._core.setup(f"{name}({dl.changes(warmup=warmup, duration=warmup, **switches)})")
    else:
        assert dl._core.derive(name, plan.rows.reshape(1), plan.pool)["warmup"] == warmup


def test_the_model_of_an_exact_result_can_be_simulated():
    exact = dl.sweep("queueing.network", method="exact")
    assert exact.model.exact
    simulated = resolve(exact.model, {"method": "simulation"})
    assert not simulated.model.exact


def test_a_file_a_pickle_and_a_checkpoint_keep_the_chosen_settings(tmp_path):
    params = {"servers": 1, "service.mean": "5ms", "jobs": 100}
    checkpoint = tmp_path / "rows.sqlite"
    dl.sweep(STATION, reps=2, checkpoint=checkpoint, **{"service.mean": "5ms", "jobs": 100})
    sweep = dl.sweep(STATION, reps=2, checkpoint=checkpoint, **params)
    assert sweep.reused == 2
    results = [sweep, sweep.replay(0, 1), dl.load(checkpoint), dl.run(STATION, **params)]
    results += [dl.load(result.save(tmp_path / "result.npz")) for result in results]
    results += [pickle.loads(pickle.dumps(result)) for result in results]
    assert [set(result.data.chosen) for result in results] == [set(params)] * len(results)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_loaded_result_tells_the_values_of_a_preset_from_the_users(tmp_path):
    run = dl.run(dl.preset("nginx_limit_req", rate_limit=30, rate_burst=5, duration=20))
    loaded = dl.load(run.save(tmp_path / "run.npz"))
    assert loaded.data.preset == run.data.preset
    assert loaded.data.preset.name == "nginx_limit_req"
    assert "rate_burst" not in loaded.data.preset.untouched
    assert str(loaded) == str(run)
    assert "rate_burst=5 here is burst=4 in nginx" in str(loaded)


def test_a_join_and_a_grown_sweep_have_what_any_part_has_chosen(tmp_path):
    low = dl.sweep(STATION, arrival_rate=[50], jobs=100, reps=2)
    high = dl.sweep(STATION, arrival_rate=[60], jobs=100, reps=2, servers=1)
    assert set(dl.join(low, high).data.chosen) == {"arrival_rate", "jobs", "servers"}
    grown = dl.grow(high, arrival_rate=[70], checkpoint=tmp_path / "rows.sqlite")
    assert grown.data.chosen == high.data.chosen
    assert set(dl.load(tmp_path / "rows.sqlite").data.chosen) == set(high.data.chosen)


@pytest.mark.parametrize(
    ("first", "name", "second", "changed"),
    [
        ({}, "db.row.workers", {}, {"workers": 3}),
        ("consensus.raft", "db.storage.nodes", "consensus.raft", "consensus.raft(nodes=3)"),
        ("consensus.raft", "topology.db.storage.nodes", "consensus.raft", "consensus.raft(nodes=3)"),
    ],
)
def test_a_setting_reaches_a_service_whose_name_begins_with_that_of_another(first, name, second, changed):
    service = name.removeprefix("topology.").rpartition(".")[0]
    others = {"api": {"calls": f"db|{service}"}, "db": first}
    by_name = dl.run("services.graph", topology=others | {service: second}, jobs=50, seed=1, **{name: 3})
    in_table = dl.run("services.graph", topology=others | {service: changed}, jobs=50, seed=1)
    assert by_name.fingerprint == in_table.fingerprint


def test_a_setting_of_several_designs_leaves_the_choices_of_each_model_alone():
    designs = ["consensus.raft", "replication.leaderless_quorum_kv"]
    plan = resolve("lab.testbed", {"model": designs, "model.driver": "ideal"})
    assert "cassandra" in plan.model.field("model.driver").choices
    assert "cassandra" not in dl.consensus.raft.field("driver").choices


def test_an_error_about_the_mean_of_an_alias_names_the_alias():
    with pytest.raises(ValueError, match="nodes is not a distribution; set nodes"):
        resolve(STATION, {"nodes.mean": 1})
