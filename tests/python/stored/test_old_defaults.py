"""Stamps, and what a stored text gets from the table of releases. Each test has a table of its own."""

import html
import json
import pickle
import re

import pytest

import distlab as dl
from distlab import _core
from distlab._base.release import RELEASE
from distlab._engine.replay import run_recipe
from distlab._inputs import recipe
from distlab._live import playground
from distlab._stored import releases
from distlab._stored.old_defaults import restore_setup
from distlab._stored.releases import ALONE, COMPONENT, Change
from distlab._stored.results import restore_defaults
from distlab.cli import main
from exact_rows import exact_rows
from stored_texts import RECORDED, open_link, open_scene_link

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # the runs are too short

GRAPH, RAFT, BED = "services.graph", "consensus.raft", "lab.testbed"
TRACES = "observability.trace_pipeline"
TABLE = [
    Change("0.5.1", GRAPH, "workers", "2"),
    Change(RELEASE, GRAPH, "workers", "3"),
    Change(RELEASE, GRAPH, "breaker_wait", "7"),  # applies only with a breaker
    Change(RELEASE, GRAPH, "arrival_rate", None),
    Change(RELEASE, RAFT, "batch", "32", (ALONE, COMPONENT)),
    Change(RELEASE, RAFT, "election_timeout", "0.2"),
    Change(RELEASE, RAFT, "keys", "3"),  # hosts set it
    Change(RELEASE, RAFT, "sector", "512"),  # applies only with crashes
    Change(RELEASE, TRACES, "topology.service", "uniform(1ms, 2ms)"),
    Change(RELEASE, "*", "faults.disk", "lost"),
]
SYSTEM = "name=a, calls=db; name=db, model=consensus.raft"
SHORT = {GRAPH: {"jobs": "50"}, BED: {"duration": "0.5", "warmup": "0.2"}, TRACES: {"duration": "1"}}
CASES = {
    "a number": (GRAPH, {}, {"workers": "2"}),
    "a given value stays": (GRAPH, {"workers": "5"}, {"workers": "5"}),
    "a condition": (GRAPH, {"breaker": "calls"}, {"workers": "2", "breaker": "calls", "breaker_wait": "7"}),
    "an idle setting goes": (GRAPH, {"rate_limit": "20"}, {"workers": "2"}),
    "cells": (
        TRACES,
        {"topology": "name=a, calls=b; name=b, service=3ms"},
        {"topology": "name=a, calls=b, service=uniform(1ms, 2ms); name=b, service=3ms"},
    ),
    "a component": (
        GRAPH,
        {"topology": f"{SYSTEM}(nodes=3, election_timeout=0.3)"},
        {"workers": "2", "topology": f"{SYSTEM}(batch=32, sector=512, nodes=3, election_timeout=0.3)"},
    ),
    "the default design": (BED, {}, {"model": "consensus.raft(election_timeout=0.2, sector=512)"}),
    "a subject": (
        "lab.fault_campaign",
        {"subject": "services.graph(jobs=50, arrival_rate*=0.5)"},
        {"subject": "services.graph(workers=2, jobs=50, arrival_rate*=0.5)"},
    ),
}


@pytest.fixture(autouse=True)
def table(monkeypatch):
    monkeypatch.setattr(releases, "CHANGES", TABLE)


def write_line(model, settings):
    """The line of a run without its stamp."""
    with exact_rows():
        return dl.run(model, **settings).recipe.removesuffix(f" made-by={RELEASE}")


@pytest.mark.parametrize("case", CASES)
@pytest.mark.parametrize("form", ["line", "typed line", "setup", "link"])
def test_a_text_without_a_stamp_gets_the_old_defaults_that_apply(form, case):
    model, given, meant = CASES[case]
    given, meant = (SHORT.get(model, {}) | settings for settings in (given, meant))
    if form == "line":
        run = run_recipe(write_line(model, given))
    elif form == "typed line":
        run = run_recipe([model, *(f"{name}={text}" for name, text in given.items())])
    elif form == "setup":
        run = run_recipe([f"{model}({dl.changes(**given)})", f"key={dl.run(model, **given).data.key:x}"])
    else:
        run = dl.run(model, **open_link(playground.link(model, given).replace(RELEASE, "2", 1))["set"])
    expected = dl.run(model, **meant)
    assert run.recipe.split(" seed=")[0] == expected.recipe.split(" seed=")[0]
    assert run.fingerprint == expected.fingerprint


@pytest.mark.parametrize(
    ("stamp", "workers"),
    [("0.4.0", "2"), ("0.5.1", "3"), ("0.5.10", "3"), (RELEASE, None)],
)
def test_a_stamped_text_gets_the_changes_since_its_release(stamp, workers):
    usual = dl.models()[GRAPH].fields["workers"].default
    assert run_recipe(f"{GRAPH} jobs=50 made-by={stamp}").params["workers"] == int(workers or usual)
    assert open_link(f"#v={stamp}&model={GRAPH}")["set"].get("workers") == workers


def test_a_version_in_development_has_the_defaults_of_its_release():
    assert restore_setup(GRAPH, f"{RELEASE}.dev0") == GRAPH
    assert restore_setup(GRAPH, "0.5.1.dev0") == f"{GRAPH}(workers=3)"


def test_what_is_written_today_stays_as_it_is():
    run = dl.run(GRAPH, jobs=50, topology=SYSTEM)
    assert run_recipe(run.recipe).recipe == run.recipe
    settings = {"topology": SYSTEM, "rate_limit": "20"}
    assert open_link(playground.link(GRAPH, settings))["set"] == settings


@pytest.mark.parametrize("idle", ["rate_limit=20", "limiter=none rate_limit=20", "peak_factor=3"])
def test_an_idle_setting_of_a_line_switches_nothing_on_and_is_not_refused(idle):
    assert run_recipe(f"{GRAPH} jobs=50 {idle}").recipe == run_recipe(f"{GRAPH} jobs=50").recipe


def test_an_inner_model_keeps_what_applies_under_the_faults_of_its_host():
    assert "sector=" in restore_setup(f"{RAFT}(nodes=3)", "0.5.0", COMPONENT)
    assert "sector=" not in restore_setup(f"{RAFT}(nodes=3)", "0.5.0")


def test_a_text_of_a_newer_release_is_refused(tmp_path):
    (tmp_path / "gate.json").write_text(json.dumps(RECORDED["evidence"][0] | {"version": "10.0.0"}))
    calls = [
        lambda: run_recipe(f"{GRAPH} made-by=10.0.0"),
        lambda: dl.search_schedules(RAFT, schedule="timer:1,made-by:10.0.0"),
        lambda: dl.ReadinessGate.load(tmp_path / "gate.json"),
        lambda: open_link(f"#v=10.0.0&model={GRAPH}"),
        lambda: open_scene_link("#v=10.0.0&window=0,2"),
    ]
    for call in calls:
        with pytest.raises(ValueError, match=r"was made by .*10\.0\.0"):
            call()
    with pytest.raises(ValueError, match="expected a release such as"):
        run_recipe(f"{GRAPH} made-by=me")


def test_evidence_gets_the_old_defaults_and_keeps_them_when_it_is_saved_again(tmp_path):
    (tmp_path / "old.json").write_text(json.dumps(RECORDED["evidence"][0]))
    dl.ReadinessGate.load(tmp_path / "old.json").save(tmp_path / "new.json")
    for name in ("old.json", "new.json"):
        gate = dl.ReadinessGate.load(tmp_path / name)
        assert gate.replay("retry_storm").params["workers"] == 2
        assert "breaker_wait" not in gate.result("retry_storm").worst.setup


def test_the_page_of_a_gate_has_a_stamped_line(tmp_path):
    gate = dl.readiness_gate(dl.setup(GRAPH, jobs=200), only=["transient_errors"], reps=2)
    gate.save(tmp_path / "gate.html")
    line = re.search(r"<pre>(distlab replay .*?)</pre>", (tmp_path / "gate.html").read_text())[1]
    assert run_recipe(html.unescape(line)).fingerprint == gate.replay("transient_errors").fingerprint


def test_a_swarm_still_varies_a_parameter_that_holds_an_old_default():
    recorded = next(r for r in RECORDED["schedules"] if r["target"] == RAFT and "batch=1" in str(r["varied"]))
    replay = dl.search_schedules(RAFT, schedule=recorded["schedule"], **recorded["keywords"])
    assert replay._request.inherited.items() >= {"batch": "32", "election_timeout": "0.2"}.items()
    assert "batch=1" in str(replay.caveats) and str(replay.schedule).endswith("made-by:0.5.0")
    chosen = dl.search_schedules(RAFT, schedule=recorded["schedule"], batch=32, **recorded["keywords"])
    assert "batch=1" not in str(chosen.caveats)


def test_only_the_text_of_a_schedule_without_a_stamp_gets_old_defaults():
    def uses_old_defaults(schedule):
        replay = dl.search_schedules(RAFT, bug="vote_not_persisted", scope={"crashes": 1}, schedule=schedule)
        return "sector" in replay.scope

    schedule = dl.search_schedules(RAFT, bug="vote_not_persisted").schedule
    text = str(schedule)
    today = [schedule, text, schedule.text, text.split(","), list(schedule), str(schedule[:2].without(1))]
    assert not any(map(uses_old_defaults, [*today, pickle.loads(pickle.dumps(schedule)), ""]))
    unstamped = text.removesuffix(f",made-by:{RELEASE}")
    assert uses_old_defaults(unstamped) and uses_old_defaults(dl.Choices(unstamped))
    assert dl.Choices(text) == dl.Choices(unstamped) == schedule


def test_parameters_that_switch_each_other_off_stay(monkeypatch):
    old = {"system": "mariadb", "snapshot_isolation": "true", "deadlock": "wound_wait", "for_update": "true"}
    model = "transactions.engine"
    monkeypatch.setattr(releases, "CHANGES", [Change(RELEASE, model, *row) for row in old.items()])
    assert "system=mariadb" in restore_setup(model, "0.5.0")
    assert open_link(f"#v=2&model={model}")["set"]["system"] == "mariadb"


def test_a_function_may_have_a_parameter_that_is_named_like_the_stamp(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "stamped.py").write_text("def f(made_by=1):\n    return {'twice': 2.0 * made_by}\n")
    assert main(["replay", "stamped.py:f", "made_by=21", f"made-by={RELEASE}"]) == 0
    assert "42" in capsys.readouterr().out


def load_as_older(result, tmp_path, monkeypatch):
    """Save a result as if release 0.5.0 had, and load it."""
    with monkeypatch.context() as patched:
        patched.setattr(_core, "VERSION", "0.5.0")
        result.save(tmp_path / "old.npz")
    return dl.load(tmp_path / "old.npz")


def test_the_inner_models_of_a_saved_result_get_their_old_defaults(tmp_path, monkeypatch):
    system = load_as_older(dl.run(GRAPH, jobs=50, topology=SYSTEM), tmp_path, monkeypatch)
    meant = dl.run(GRAPH, jobs=50, topology=f"{SYSTEM}(batch=32, election_timeout=0.2, sector=512)")
    assert (system.recipe, system.replay().fingerprint) == (meant.recipe, meant.fingerprint)

    sweep = dl.sweep(BED, model=[RAFT, "consensus.paxos"], reps=1, **SHORT[BED])
    loaded = load_as_older(sweep, tmp_path, monkeypatch)
    assert "election_timeout=0.2" in loaded.recipe(0) and loaded.recipe(1) == sweep.recipe(1)
    assert loaded.sel(model=RAFT).mean("latency_mean") == sweep.sel(model=RAFT).mean("latency_mean")
    assert loaded.summary() and len(loaded.frame()) == 2


def test_what_a_saved_result_lacks_gets_the_value_that_it_had_then():
    run = dl.run(GRAPH, jobs=50, faults="kind=crash, node=0, time=0.1")
    stored = run.model, run.data.rows, list(run.data.pool), "0.5.0"
    for lacking, workers, disk in (
        (["workers", "faults.disk"], 2, "lost"),
        ([], run.params["workers"], "kept"),
    ):
        rows, pool = restore_defaults(*stored, lacking)
        texts = recipe.list_texts(run.model, rows.reshape(()), pool, ["workers", "faults"])
        assert texts["workers"] == str(workers) and f'"disk":"{disk}"' in texts["faults"]


def unpickle_as_older(study, monkeypatch):
    """Pickle a study as if release 0.5.0 had, unpickle it, and do both once more with today's version."""
    with monkeypatch.context() as patched:
        patched.setattr(_core, "VERSION", "0.5.0")
        stored = pickle.dumps(study)
    return pickle.loads(pickle.dumps(pickle.loads(stored)))


def test_a_pickled_fit_predicts_with_the_old_defaults(monkeypatch):
    pytest.importorskip("scipy")
    measured = {"arrival_rate": [20, 50, 80], "latency_mean": [0.0125, 0.02, 0.05]}
    fit = dl.fit("queueing.analytic", measured, vary={"service_rate": (85, 200)}, unit="s", system="mmc")
    monkeypatch.setattr(releases, "CHANGES", [Change(RELEASE, "queueing.analytic", "servers", "2")])
    old = unpickle_as_older(fit, monkeypatch)
    assert old.settings == fit.settings | {"servers": "2"}
    assert dict(old.predict(arrival_rate=60)) == dict(fit.predict(arrival_rate=60, servers=2))
    assert dict(old.predict(arrival_rate=60, servers=1)) == dict(fit.predict(arrival_rate=60))
    assert pickle.loads(pickle.dumps(fit)).settings == fit.settings


@pytest.mark.parametrize("goal", [{"goals": "latency_mean < 1s"}, {"against": "latency_mean"}])
def test_the_settings_of_a_pickled_optimum_get_the_old_defaults_that_apply(goal, monkeypatch):
    pytest.importorskip("scipy")
    fixed = {"topology": {"a": {"calls": "db"}, "db": {"model": RAFT}}, "jobs": 50}
    best = dl.optimise(GRAPH, vary={"queue": (50, 51)}, cost="queue", runs_max=200, **goal, **fixed)
    old = unpickle_as_older(best, monkeypatch)
    settings = (old if "goals" in goal else old[0]).settings
    topology = f"{SYSTEM}(batch=32, election_timeout=0.2, sector=512)"
    meant = dl.run(GRAPH, jobs=50, queue=settings["queue"], workers=2, topology=topology)
    assert dl.run(GRAPH, **settings).recipe == meant.recipe


def test_a_pickled_gate_replays_with_the_old_defaults(monkeypatch):
    gate = dl.readiness_gate(dl.setup(GRAPH, jobs=200), only=["transient_errors"], reps=2)
    assert unpickle_as_older(gate, monkeypatch).replay("transient_errors").params["workers"] == 2


@pytest.mark.parametrize("changes", [[], TABLE])
def test_a_pickled_swarm_shows_its_schedule_with_the_old_defaults(changes, monkeypatch):
    swarm = dl.search_schedules(RAFT, bug="vote_not_persisted", strategy="swarm")
    del vars(swarm._request)["inherited"]  # 0.5.0 did not have it
    monkeypatch.setattr(releases, "CHANGES", changes)
    old = unpickle_as_older(swarm, monkeypatch)
    assert old._request.inherited.get("batch") == ("32" if changes else None)
    assert old.show()
