"""The lines, links, schedules and evidence that release 0.5.0 wrote give what they gave there."""

import json
import shutil

import pytest

import distlab as dl
from distlab import _core
from distlab._diagnostics.unused import unmet
from distlab._engine.replay import run_recipe
from distlab._inputs import lengths, phrase, recipe, setup
from stored_texts import RECORDED, open_link, open_scene_link, recorder

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # the runs are too short

# These runs now follow what is open at their end (see CHANGELOG.md). That adds events, or corrects metrics.
GO_ON = {
    "caching.tier",
    "consensus.coordination_service",
    "replication.leader_follower_store",
    "replication.multi_region",
}
CORRECTED = {
    "consensus.coordination_service": ("acquire_latency",),
    "replication.causal_store": ("held_back", "visibility"),
    "transactions.atomic_commit": ("throughput", "in_doubt"),
}
# Lag now includes the writes that a follower had yet to apply at the end.
TOLERANCES = {"replication.leader_follower_store": 0.002}


def assert_same_result(run, recorded):
    assert (run.fingerprint == recorded["fingerprint"]) == (run.model.name not in GO_ON)
    corrected = CORRECTED.get(run.model.name, ())
    then = {name: value for name, value in recorded["metrics"].items() if not name.startswith(corrected)}
    today = {name: float(run["verdict_code" if name == "verdict" else name]) for name in then}
    assert today == pytest.approx(then, rel=TOLERANCES.get(run.model.name))


@pytest.mark.parametrize("recorded", RECORDED["lines"], ids=lambda recorded: recorded["line"].split()[2])
def test_a_line_repeats_its_run(recorded):
    run = run_recipe(recorded["line"])
    model, row, pool = run.model, run.data.rows.reshape(()), run.data.pool
    idle = unmet((model, row, pool), recorded["row"])
    # Tables and inner models may gain old defaults in their text; the result shows whether they are right.
    names = [n for n in recorded["row"] if n not in idle and model.fields[n].type not in ("table", "model")]
    assert recipe.list_texts(model, row, pool, names) == {name: recorded["row"][name] for name in names}
    assert_same_result(run, recorded)


@pytest.mark.parametrize("recorded", RECORDED["links"], ids=lambda record: record["link"].split("&")[1][6:])
def test_a_link_opens_its_setting(recorded):
    state = open_link(recorded["link"])
    # As in a page, the core reads the settings, and a link of this age keeps the default lengths.
    model, row, pool = setup.read(f"{state['model']}({phrase.listed(state['set'])})")
    kept = [
        name for name in lengths.list_to_state(model, row, pool, state["set"]) if name in model._about.lengths
    ]
    settings = state["set"] | recipe.list_texts(model, row, pool, kept)
    key = _core.row_keys(int(state["seed"]), 1, 1, True).flat[0]
    assert_same_result(dl.run_setup(f"{model.name}({phrase.listed(settings)})", f"{key:x}"), recorded)


def test_a_link_keeps_its_task():
    assert open_link(RECORDED["task_link"])["task"] == recorder.TASK


def test_the_links_of_scenes_and_cards_open():
    clicked, card, inside = map(open_scene_link, RECORDED["scene_links"])
    assert [click["harm"] for click in clicked["clicks"]] == ["crash", "cut"] and clicked["window"] == [0, 2]
    assert card["chosen"] == {"Election timeout": "150 ms"}
    assert (inside["open"], inside["clicks"][0]["inside"]) == ("db", "db")


@pytest.mark.parametrize("recorded", RECORDED["schedules"], ids=lambda record: record["target"] or "cluster")
def test_a_schedule_replays(recorded):
    described = recorder.describe_replay(recorder.replay_schedule(recorded))
    assert described == {name: recorded[name] for name in described}


@pytest.mark.skipif(not all(map(shutil.which, ("cc", "pkg-config"))), reason="no C compiler or pkg-config")
def test_the_schedules_of_a_c_test_replay(tmp_path):
    recorder.build_c_test(tmp_path)
    assert len(RECORDED["c_tests"]) > 1
    for recorded in RECORDED["c_tests"]:
        report = recorder.run_c_test(tmp_path, DISTLAB_REPLAY=recorded["line"])
        assert recorder.list_steps(report) == recorded["steps"]


@pytest.mark.parametrize("recorded", RECORDED["evidence"], ids=lambda recorded: recorded["title"])
def test_evidence_replays(recorded, tmp_path):
    (tmp_path / "gate.json").write_text(json.dumps(recorded))
    gate = dl.ReadinessGate.load(tmp_path / "gate.json")
    assert gate.verdict == recorded["verdict"]
    for line, result in gate.of().items():
        worst = result.worst
        assert gate.replay(line)[worst.column] == pytest.approx(worst.values[worst.keys.index(worst.key)])
