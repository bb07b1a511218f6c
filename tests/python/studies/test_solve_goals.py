"""`solve` with goals, against a sweep of every value and against closed forms; and its failed requests."""

from __future__ import annotations

import json
import pickle
import warnings
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli

ANALYTIC, GRAPH = "queueing.analytic", "services.graph"
RATE = {"vary": "arrival_rate", "between": (1, 200), "column": "latency_mean", "target": "50ms"}
SHEDDING = {"arrival_rate": 400, "max_attempts": 1, "jobs": 400, "threads": 1}
WORKERS = {"vary": "workers", "between": (1, 20), "column": "latency_p99", "target": "100ms", "queue": 6}
QUEUE = {"vary": "queue", "between": (1, 64), "column": "latency_p99", "target": "150ms", "workers": 1}


def test_goals_move_the_answer_to_the_side_that_meets_the_target() -> None:
    """M/M/1 with mu = 100: the latency is 1 / (100 - rate), and the utilisation is rate / 100."""
    assert dl.solve(ANALYTIC, **RATE, goals="utilisation < 0.9").value == pytest.approx(80, rel=1e-9)
    found = dl.solve(ANALYTIC, **RATE, goals="utilisation < 0.7")
    assert found.value == pytest.approx(70, rel=1e-9) and found.run["utilisation"] < 0.7
    window = dl.solve(ANALYTIC, **RATE, goals=["utilisation < 0.3001", "throughput > 30"])
    assert window.value == pytest.approx(30.01, rel=1e-9)
    above = dl.solve(ANALYTIC, **RATE | {"target": ">= 50ms"}, goals="utilisation > 0.9")
    assert above.value == pytest.approx(90, rel=1e-9)
    only_goals = dl.solve(ANALYTIC, **RATE | {"between": (1, 60)}, goals="utilisation <= 0.5")
    assert only_goals.value == pytest.approx(50, rel=1e-9)


def test_a_sign_makes_an_integer_meet_its_target() -> None:
    asked = {"vary": "clients", "between": (1, 500), "column": "response"}
    past = dl.solve("queueing.network", target=0.5, **asked)
    last = dl.solve("queueing.network", target="<= 0.5s", **asked)
    assert last.value == past.value - 1 and last.reached <= 0.5 < past.reached


def test_a_random_model_agrees_with_a_sweep_of_every_value() -> None:
    found = dl.solve(GRAPH, **WORKERS, **SHEDDING, goals="success_ratio >= 96%")
    every = dl.sweep(GRAPH, workers=range(1, 21), queue=6, reps=found.sweep.reps, seed=1, **SHEDDING)
    fast, served = every["latency_p99"] <= 0.1, every["success_ratio"] >= 0.96
    assert found.value == 1 + np.argmax(fast & served) > 1 + np.argmax(fast)
    assert found.sweep.ci("success_ratio")[1, 0] > 0.96 > found.sweep.ci("success_ratio")[0, 1]
    again = pickle.loads(pickle.dumps(found))
    assert str(again) == str(found) and "success_ratio >= 96% holds" in str(found)
    assert "&gt;= 96 %" in again._repr_html_() and again.plot().clashes() == []


@pytest.mark.parametrize(
    ("more", "said"),
    [
        ({"goals": "throughput > 90"}, r"no arrival_rate .* 80/s to 1/s, .* > 90 fails \(it is 80/s at"),
        ({"goals": ["throughput > 50", "utilisation < 0.4"]}, "< 0.4 holds, throughput > 50 fails"),
        ({"goals": "wait < 1s", "target": "1ms"}, "latency_mean <= 1 ms holds nowhere between them"),
        ({"goals": "wait < 1s", "between": (1, 9)}, "holds everywhere between them"),
        ({"goals": "wait < 1s", "column": "utilisation", "target": 0.5}, 'on which side .* "<= 0.5"'),
        ({"goals": "wait"}, "a goal is a column"),
    ],
)  # fmt: skip
def test_errors_say_which_goal_fails_where(more: dict[str, Any], said: str) -> None:
    with pytest.raises(ValueError, match=said):
        dl.solve(ANALYTIC, **RATE | more)


def test_failed_requests_are_named_beside_a_latency() -> None:
    """One worker serves 100 of 400 requests a second."""
    with pytest.raises(ValueError, match=r'∞ ms at 64 .*"success_ratio >= 99%"'):
        dl.solve(GRAPH, **QUEUE, **SHEDDING)
    found = dl.solve(GRAPH, **QUEUE, **SHEDDING, goals="goodput > 10")
    assert found.failed_share == pytest.approx(0.75, abs=0.02)
    assert all("% of the requests fail" in text for text in (repr(found), str(found), found._repr_html_()))
    assert [ax.get_ylabel() for ax in found.plot().axes][::2] == ["Latency p99 (ms)", "Failed (%)"]
    accepted = dl.solve(GRAPH, **QUEUE, **SHEDDING, goals="success_ratio > 10%")
    assert accepted.value == found.value and "% of the requests fail" in str(accepted)
    none = dl.solve(ANALYTIC, **RATE)
    assert none.failed_share == 0 and "lost" not in str(none) + repr(none)


def test_a_cancelled_search_goes_on_from_its_checkpoint(tmp_path: Path) -> None:
    asked = {"vary": "servers", "between": (1, 60), "column": "wait_probability", "target": 0.2, "jobs": 2000}
    asked |= {"arrival_rate": 1000, "threads": 1, "checkpoint": tmp_path / "kept"}
    token, steps = dl.Token(), []
    with pytest.raises(dl.Cancelled):
        dl.solve("queueing.station", **asked, token=token, progress=lambda n, _: n >= 90 and token.cancel())
    first = set((tmp_path / "kept").glob("*.sqlite"))
    found = dl.solve("queueing.station", **asked, progress=lambda *step: steps.append(step))
    assert first and first < set((tmp_path / "kept").glob("*.sqlite"))
    assert steps == sorted(steps, key=lambda step: step[0]) and steps[-1][0] == steps[-1][1]
    assert str(found) == str(dl.solve("queueing.station", **asked | {"checkpoint": None}))
    other = dl.solve("queueing.station", **asked | {"arrival_rate": 2000})
    assert other.value > found.value


def test_a_random_seed_is_drawn_once_and_takes_no_checkpoint(tmp_path: Path) -> None:
    asked = {"vary": "servers", "between": (1, 4), "column": "utilisation", "target": 0.15, "seed": None}
    asked |= {"arrival_rate": 20, "service": "10ms", "jobs": 2000, "threads": 1}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # a rare seed seems not to settle
        found = dl.solve("queueing.station", **asked)
    assert found.value == 2 and found.run.seed == found.sweep.seed
    with pytest.raises(ValueError, match="checkpoint needs a fixed seed"):
        dl.solve("queueing.station", **asked, checkpoint=tmp_path / "kept")
    assert not (tmp_path / "kept").exists()


def test_text_and_html_give_the_verdict_of_a_goal() -> None:
    found = dl.solve(ANALYTIC, **RATE, goals="utilisation < 0.7")
    assert " holds" in str(found) and "<td>holds</td>" in found._repr_html_()


def test_the_command_takes_goals(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    words = [
        "solve",
        GRAPH,
        "arrival_rate=400",
        "workers=1",
        "max_attempts=1",
        "jobs=400",
        "--vary=queue=1:64",
    ]
    assert cli.main([*words, "--target=latency_p99=150ms"]) == cli.EXIT_MISTAKE
    assert "infinitely slow" in capsys.readouterr().err
    accepting = [*words, "--target=latency_p99=150ms", "--goal=success_ratio>10%"]
    assert cli.main([*accepting, f"--plot={tmp_path / 'a.png'}"]) == 0
    assert "% of the requests fail" in capsys.readouterr().out and (tmp_path / "a.png").exists()
    assert cli.main([*words, "--target=latency_p99<150ms", "--goal=success_ratio>10%", "--format=json"]) == 0
    told = json.loads(capsys.readouterr().out)
    assert told["reached"] < 0.15 and told["failed_share"] > 0.7 and told["goals"][0]["verdict"] == "holds"
    assert cli.main([*words, "--target=latency_p99=150ms", "--goal=success_ratio>99%"]) == cli.EXIT_MISTAKE
    assert "success_ratio>99% fails" in capsys.readouterr().err
