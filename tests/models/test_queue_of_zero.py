"""A queue of 0 has no waiting room, however it is written, and None still has no limit."""

import numpy as np
import pytest

import distlab as dl
from distlab import cli

pytestmark = pytest.mark.may_warn("left_out", "setting: queue")
GRAPH = "services.graph"
# Two workers get 1.5 Erlang. Erlang's loss formula is (a^2 / 2) / (1 + a + a^2 / 2).
ERLANG_SUCCESS = 1 - 1.125 / 3.625
SERVICE = "exponential(10ms)"
LOAD = {"arrival_rate": 150, "service": SERVICE, "timeout": None, "max_attempts": 1, "jobs": 2000}
TWO_WORKERS = LOAD | {"workers": 2}


def success_of(**settings):
    return dl.run(GRAPH, **TWO_WORKERS | settings).success_ratio


def test_seven_models_have_such_a_queue():
    found = [model.name for model in dl.models() if any(field.is_queue for field in model.fields)]
    assert len(found) == 7
    assert all(dl.models()[name].field("queue").min == 0 for name in found)


def test_the_graph_loses_what_erlang_says():
    sweep = dl.sweep(GRAPH, **TWO_WORKERS, queue=0, reps=20)
    assert sweep["success_ratio"] == pytest.approx(ERLANG_SUCCESS, abs=0.01)
    assert sweep.theory("success_ratio") == pytest.approx(ERLANG_SUCCESS)


def test_the_balancer_loses_what_erlang_says():
    settings = {"servers": 1, "workers": 2, "offered_load": 0.75, "timeout": None, "max_attempts": 1}
    sweep = dl.sweep("services.load_balancer", **settings, queue=0, reps=5)
    assert sweep["success_ratio"] == pytest.approx(ERLANG_SUCCESS, abs=0.01)


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (
            "services.autoscaler",
            {"method": "events", "autoscaler": "none", "profile": "steady", "replicas": 2}
            | {"arrival_rate": 150, "service": SERVICE, "duration": 60},
        ),
        (
            "messaging.queue",
            {"consumers": 2, "prefetch": 1, "arrival_rate": 150, "service": SERVICE, "max_attempts": 1}
            | {"delay": 0, "duration": 30},
        ),
        (
            "caching.tier",
            {"read_rate": 150, "write_rate": 0, "ttl": 1e-6, "workers": 2, "recompute": SERVICE}
            | {"duration": 60},
        ),
        (
            "services.overload_fluid",
            {"overload_law": "queue", "nodes": 2, "offered": 0.75, "timeout": None, "max_attempts": 1},
        ),
    ],
)
def test_the_other_models_lose_what_erlang_says(model, settings):
    sweep = dl.sweep(model, **settings, queue=0, reps=5)
    assert sweep["success_ratio"] == pytest.approx(ERLANG_SUCCESS, abs=0.01)


def test_every_way_to_write_it_gives_the_same_run():
    expected = success_of(queue=0)
    assert expected < 0.75
    assert success_of(queue="0") == expected
    assert success_of(queue=np.int64(0)) == expected
    in_topology = success_of(topology="name=db", queue=0)
    assert in_topology < 0.75
    assert success_of(topology="name=db, queue=0") == in_topology
    assert success_of(topology=dl.table([{"name": "db", "queue": 0}])) == in_topology
    assert success_of(topology="name=db", **{"db.queue": 0}) == in_topology


@pytest.mark.parametrize("setting", [{"queue": None}, {"queue": "none"}, {"topology": "name=db, queue=none"}])
def test_none_still_has_no_limit(setting):
    assert success_of(**setting) == 1


@pytest.mark.parametrize("value", [-1, "-1", [-1, 1], np.array([-1, 1])])
def test_the_stored_constant_is_no_input(value):
    with pytest.raises(ValueError, match="queue"):
        dl.sweep(GRAPH, queue=value, reps=1)


@pytest.mark.parametrize("values", [[0, 1, 2], range(3), np.arange(3.0)])
def test_an_axis_begins_at_zero(values):
    sweep = dl.sweep(GRAPH, **TWO_WORKERS, queue=values, reps=2)
    assert sweep.coords["queue"].tolist() == [0, 1, 2]
    assert np.all(np.diff(sweep["success_ratio"]) > 0)


@pytest.mark.parametrize(
    "arguments",
    [
        {"queue": [0, None]},
        {"design": [{"queue": 0}, {"queue": None}]},
        {"size": dl.axis("size", [0, 9], lambda size: {"queue": None if size else 0})},
    ],
    ids=["axis", "design", "function"],
)
def test_zero_and_none_stay_apart_in_a_saved_sweep(arguments, tmp_path):
    sweep = dl.load(dl.sweep(GRAPH, **TWO_WORKERS, **arguments, reps=2).save(tmp_path / "sweep.npz"))
    assert (sweep["success_ratio"] == 1).tolist() == [False, True]
    assert [sweep.replay(point, 0).params["queue"] for point in (0, 1)] == [0, None]
    np.testing.assert_array_equal(sweep.dataset["queue"], [0, np.nan])


@pytest.mark.may_warn("flat_axis: queue")
def test_texts_and_recipes_say_zero(capsys):
    assert dl.setup(GRAPH, queue=0) == f"{GRAPH}(queue=0)"
    assert dl.setup(GRAPH, "queue=8, queue*=0") == f"{GRAPH}(queue=0)"
    assert dl.setup(GRAPH, queue=None) == f"{GRAPH}()"
    assert "queue=none" in dl.setup(GRAPH, queue=0, topology="name=db, queue=none")
    assert "queue=0" in dl.setup(GRAPH, topology="name=db, queue=0")
    assert "queue=0" in dl.sweep(GRAPH, queue=[0, 1], jobs=100, reps=1).recipe(0, 0)
    assert cli.main(["sweep", GRAPH, "queue=0,7", "jobs=100", "--reps", "1"]) == cli.EXIT_DONE
    first_cells = [line.split()[0] for line in capsys.readouterr().out.splitlines() if line]
    assert first_cells[first_cells.index("7") - 1] == "0"


def test_studies_span_a_range_from_zero():
    sample = dl.sample(GRAPH, vary={"queue": (0, 3)}, points=8, reps=1, **TWO_WORKERS).frame("point")
    assert sorted(set(sample["queue"])) == [0, 1, 2, 3]
    assert sample.groupby("queue")["success_ratio"].mean().is_monotonic_increasing
    answer = dl.solve(GRAPH, vary="queue", between=(0, 8), column="success_ratio", target=0.8, **TWO_WORKERS)
    assert answer.value == 1


def test_an_intervention_can_close_the_queue():
    closed = success_of(queue=None, interventions="time=0, setting=queue, value=0")
    assert closed == success_of(queue=0)


@pytest.mark.parametrize("queue", [0, None, 3])
def test_a_table_of_a_result_can_be_used_again(queue):
    run = dl.run(GRAPH, **TWO_WORKERS, topology=dl.table([{"name": "db", "queue": queue}]))
    assert run.params["topology"]["queue"].tolist() == [queue]
    assert success_of(topology=dl.table(run.params["topology"][["name", "queue"]])) == run.success_ratio


@pytest.mark.parametrize(
    "setting", [{"sessions": 1}, {"delivery_delay": 5}, {"idle_wait": 0.01}, {"prefetch": None}]
)
def test_a_broker_refuses_settings_with_which_messages_must_wait(setting):
    with pytest.raises(ValueError, match=f"no waiting room.*{next(iter(setting))}"):
        dl.run("messaging.queue", queue=0, **setting)


def test_a_fluid_and_a_preset_say_what_they_leave_out():
    with pytest.raises(ValueError, match="a fluid leaves out: use method=events"):
        dl.run("services.autoscaler", queue=0)
    proxied = dl.run(dl.preset("haproxy"), queue=0, offered_load=0.9)
    assert any("A full server" in notice.sentence for notice in proxied.warnings)


def test_a_comparison_names_both_sizes():
    closed, endless = (
        dl.sweep(GRAPH, **TWO_WORKERS, topology=f"name=db, queue={queue}", reps=2) for queue in (0, "none")
    )
    text = str(dl.compare(closed, endless))
    assert '"Queue capacity (db): 0"' in text and "Queue capacity (db): no limit" in text
