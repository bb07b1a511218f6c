"""The benchmarks build and measure what they say; no time is judged here."""

import sys
from pathlib import Path

import pytest

import distlab as dl

sys.path.insert(0, str(Path(__file__).parents[2] / "benchmarks"))
harness = pytest.importorskip("harness", reason="optional: benchmarks are not here")
hand_written, models = map(pytest.importorskip, ("hand_written", "models"))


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
