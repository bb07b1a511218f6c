"""The benchmarks build and measure what they say; no time is judged here."""

import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab._inputs.call import resolve

sys.path.insert(0, str(Path(__file__).parents[2] / "benchmarks"))
harness = pytest.importorskip("harness", reason="optional: benchmarks are not here")
growth, hand_written, models, waiting = map(
    pytest.importorskip, ("growth", "hand_written", "models", "waiting")
)
BUILT_IN = [model for model in dl.models() if model.built_in]


@pytest.mark.parametrize(
    ("value", "goal", "said"),
    [
        (1.5, "<= 1.5", "goal <= 1.5 met"),
        (1.51, "<= 1.5", "goal <= 1.5 MISSED"),
        (7.9, ">= 8", "goal >= 8 MISSED"),
        (9, ">= 8", "goal >= 8 met"),
        (9, "none", "no goal"),
    ],
)
def test_a_figure_stands_beside_its_goal(capsys, value, goal, said):
    harness.report("speed", [value - 1, value, value + 1], goal, "M")
    printed = capsys.readouterr().out
    assert f"{value:.2f}" in printed and said in printed


def test_every_benchmark_is_in_the_manual():
    manual = (harness.HERE.parent / "docs/performance.md").read_text(encoding="utf-8")
    names = pytest.importorskip("run").BENCHMARKS
    assert [name for name in names if f"`{name}`" not in manual and f"run.py {name}`" not in manual] == []


def test_the_summary_has_every_goal(monkeypatch):
    monkeypatch.setattr(harness, "missing", ["a peer"])
    found = {
        "one": [harness.Verdict("quick", 1.2, "<= 2", True)],
        "two": [harness.Verdict("slow", 3, "<= 2", False)],
    }
    assert [" ".join(line.split()) for line in pytest.importorskip("run").summary(found).splitlines()] == [
        "met 1.20 <= 2 one quick",
        "MISSED 3.00 <= 2 two slow",
        "not measured: a peer",
        "1 of 2 goals met in this run",
    ]


def test_a_benchmark_that_fails_is_named_after_the_others_have_run(monkeypatch, capsys):
    run = pytest.importorskip("run")

    def partly():
        found = run.failing.each("partly", ["x", "1"], int)
        harness.report("the rest", list(found.values()), "<= 1", "s")

    monkeypatch.setattr(run, "BENCHMARKS", {"raises": {}.popitem, "exits": sys.exit, "partly": partly})
    monkeypatch.setattr(harness, "failures", [])
    monkeypatch.setattr(sys, "argv", ["run.py"])
    with pytest.raises(SystemExit, match=r"raises failed .*\nexits failed .*\npartly: x failed with Value"):
        run.main()
    printed = capsys.readouterr().out
    assert "1 of 1 goals met" in printed and all(f"{name} took " in printed for name in run.BENCHMARKS)


@pytest.mark.browser
@pytest.mark.page_core
def test_the_slider_of_a_figure_is_found_and_moved(driver):
    sliders = pytest.importorskip("sliders")
    figure = dl.explore("queueing.station", arrival_rate=[20, 50], servers=[1, 2], jobs=500, only_named=True)
    (address,) = sliders.pages("station", figure.page(b"")).values()
    assert len(sliders.moved(driver, address, ".dl-live")) == 2 and sliders.lessons_with_sliders()
    answers = driver.find_element("css selector", ".dl-live").get_attribute("data-ready")
    assert int(answers) == 1 + sliders.MOVES


@pytest.mark.parametrize("model", BUILT_IN, ids=lambda model: model.name)
def test_the_settings_of_growth_and_of_the_default_sweep_are_accepted(model):
    steps = growth.steps(model.name)
    assert steps and len(*waiting.default_axis(model).values()) > 1
    for step in steps:
        assert step.small != step.large
        assert not isinstance(step.work, str) or model.column(step.work)
        resolve(model, step.large)


@pytest.mark.parametrize(
    ("times", "counted", "memory", "fails"),
    [(15, 15, 15, False), (16, 16, 1, True), (10, 10, 16, True), (18, 11, 10, False)],
)
def test_growth_fails_above_its_limit(monkeypatch, capsys, times, counted, memory, fails):
    monkeypatch.setattr(growth, "times_instructions", lambda _: counted)
    monkeypatch.setattr(growth, "cost", lambda _: growth.Cost(1, times, 1e9, memory))
    monkeypatch.setattr(growth, "failures", [])
    growth.measure(["links.rpc_ambiguity"])
    assert bool(growth.failures) == fails
    assert ("MISSED" in capsys.readouterr().out) == (max(times, memory) > 15)


def test_the_table_counts_what_a_row_does_and_keeps():
    station = dl.models()["queueing.station"]
    found = models.cost(station.name, rounds=1, seconds=0)
    assert found.steps == dl.run(station).params["jobs"]
    assert 0 < found.set_up < 1 and found.kept_bytes > station.metrics_dtype.itemsize
    assert len(models.line(station.name, found)) == len(models.LINE.format(*models.HEAD))


def test_every_model_has_a_row(monkeypatch):
    monkeypatch.setattr(models, "kernel_event", lambda: 1e-9)
    listed = (harness.HERE.parent / "csrc/app/registry.h").read_text(encoding="utf-8")
    own = [model for model in dl.models() if f"X(dlab_{model.name.replace('.', '_')})" in listed]
    assert len(own) >= 64  # other tests add models to this process
    for model in own:
        found = models.cost(model.name, rounds=1, seconds=0)
        assert found.events == pytest.approx(found.ns) and found.kept_bytes >= model.metrics_dtype.itemsize


@pytest.mark.parametrize("model", hand_written.MODELS)
def test_a_loop_written_for_a_model_finds_its_results(capsys, model):
    hand_written.against_loop(model, rounds=7)  # ends the program if they disagree
    assert model in capsys.readouterr().out


@pytest.mark.parametrize(
    ("printed_now", "is_same"),
    [("wait 1 2\n", True), ("loss 0 0\nwait 1 2\n", True), ("wait 1 3\n", False), ("loss 1 2\n", False)],
)
def test_results_differ_if_a_column_of_the_release_has_changed_or_gone(
    monkeypatch: pytest.MonkeyPatch, printed_now: str, is_same: bool
) -> None:
    instructions = pytest.importorskip("instructions")
    printed = {"now": printed_now, "then": "wait 1 2\n"}
    monkeypatch.setattr(instructions, "output", lambda program, *_: printed[program])
    assert instructions.has_same_results("now", "then", "queueing.station") is is_same
