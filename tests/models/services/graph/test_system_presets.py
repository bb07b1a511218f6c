"""Each preset of a system shows the failure and the remedy that docs/reference/services.md names."""

import re
from pathlib import Path

import pytest

import distlab as dl
from distlab._base import units
from distlab._inputs.system_presets import SYSTEMS

PAGE = (Path(__file__).parents[4] / "docs/reference/services.md").read_text()
SWEEPS = re.findall(r"^\| `(\w+)` \| [^|]+ \| `([\w.]+)=([^`]+)` \| `([\w.]+)` \|", PAGE, re.MULTILINE)
VERDICTS = ("recovered", "is_linearizable")
pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")


def test_the_page_has_every_preset_and_every_component():
    assert {name for name, *_ in SWEEPS} == set(SYSTEMS)
    assert [m.name for m in dl.models() if m.adapter and m.built_in and f"`{m.name}`" not in PAGE] == []


@pytest.mark.parametrize(("name", "axis", "values", "column"), SWEEPS)
def test_the_sweep_shows_the_failure_and_its_remedy(name, axis, values, column):
    swept = dl.sweep(dl.preset(name), **{axis: values.split(",")}, reps=3, seed=1)
    harm = 1 - swept.mean(column) if column in VERDICTS else swept.mean(column)
    assert harm[-1] < harm[0] / 2 and not swept.mean("violations").any()


def test_with_both_remedies_each_order_takes_effect_once():
    run = dl.run(dl.preset("order_pipeline"), **{"db.pattern": "polling", "consumer.store": "table"})
    assert run["acknowledged_writes"] > 1900
    assert [run[f"effects_{kind}"] for kind in ("lost", "duplicated", "out_of_order", "pending")] == [0] * 4


@pytest.mark.parametrize("name", SYSTEMS)
def test_each_has_its_scene_with_those_of_its_components(name):
    scene = dl.show(dl.preset(name))
    assert len(scene.components) == SYSTEMS[name]["topology"].count("model=")


@pytest.mark.parametrize(("name", "axis", "values", "column"), SWEEPS)
def test_the_default_plot_shows_the_failure_and_its_remedy(name, axis, values, column):
    same = {"recovered": "goodput", "log.final_lag": "effects_pending", "read_your_writes": "is_linearizable"}
    # Of two failures that change alike, a plot leads with the one that the model lists first.
    column = "success_ratio" if name == "cold_cache" else same.get(column, column)
    swept = dl.sweep(dl.preset(name), **{axis: values.split(",")}, reps=6, seed=1)
    ax = swept.plot().axes
    assert ax.get_ylabel().startswith(units.column_title(swept.column(column))) and column in str(swept)
    drawn = ax.lines[0].get_ydata()
    harm = 1 - drawn if name == "cold_cache" else drawn
    assert min(harm) < max(harm) / 2


@pytest.mark.parametrize(
    ("name", "component", "words"),
    [
        ("leader_failover", None, "almost no request is answered"),
        ("cold_cache", None, "almost no request is answered"),
        ("scaling_consumers", None, "The queue of store is full"),
        ("lagging_replicas", "cache", "stores the old value"),
        ("double_write", None, "takes effect at db again"),
        ("order_pipeline", None, "takes effect at store again"),
        ("order_pipeline", "db", "its event is not in the broker"),
    ],
)
def test_the_scene_opens_on_the_failure(name, component, words):
    scene = dl.show(dl.preset(name))
    moments = (scene.component(component) if component else scene).moments
    assert any(words in moment.caption and moment.time < scene.window[1] - 0.5 for moment in moments)


def test_a_system_that_does_not_collapse_opens_at_its_start():
    assert dl.show(dl.preset("scaling_consumers"), **{"log.model.max_replicas": 8}).window[0] == 0


def test_six_layers_have_space_for_their_words():
    scene = dl.show(dl.preset("order_pipeline"))
    wide, narrow = (scene.still("repeated", narrow=narrow).svg for narrow in (False, True))
    assert "…" not in wide + narrow and wide.count(">workers: ") == 2 and ">1 double write<" in narrow
    assert [len(re.findall(r">\d+/s<", svg)) for svg in (wide, narrow)] == [10, 5]  # a map has the calls only
    baselines = re.findall(r' y="([\d.]+)"[^>]*>(?:workers|in use): ', wide)
    assert len(baselines) == 5 and len(set(baselines)) == 1
    assert float(re.search(r'height="([\d.]+)"', narrow)[1]) < 700


def test_a_run_of_a_sweep_has_a_scene():
    sweep = dl.sweep(dl.preset("lagging_replicas"), jobs=[50, 60], reps=1)
    assert sweep.replay(1, 0).show().component("db").window[1] > 0
