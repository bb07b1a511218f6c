"""The two files of a witness: recorded scenarios, which are test data, and scores, which users see."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from distlab._real import witness_scores
from real.witnesses.scoring import Measured, Outcome, Sample, score
from real.witnesses.witness import FOLDER, Scenario, Witness, load


def read_scenarios(name: str) -> list[Measured]:
    measured = []
    for line in (FOLDER / name / "recorded.jsonl").read_text().splitlines():
        record = json.loads(line)
        figures = {figure: Sample(*numbers) for figure, numbers in record.pop("real").items()}
        measured.append(Measured(Scenario(**record), figures))
    return measured


def write_scenarios(name: str, measured: Sequence[Measured]) -> None:
    """Store a line for each scenario, with the runs, mean and standard deviation of each figure."""
    digits = {figure: 17 if about.is_exact else 5 for figure, about in load(name).figures.items()}
    lines = []
    for scenario, figures in measured:
        real = {
            figure: [
                sample.runs,
                float(f"{sample.mean:.{digits[figure]}g}"),
                float(f"{sample.deviation:.3g}"),
            ]
            for figure, sample in figures.items()
        }
        lines.append(json.dumps(scenario._asdict() | {"real": real}, separators=(",", ":")) + "\n")
    (FOLDER / name / "recorded.jsonl").write_text("".join(lines))


def describe_witness(witness: Witness) -> dict[str, Any]:
    """Return the part of the file of scores that says what the witness is."""
    return {
        "title": witness.title,
        "libraries": dict(witness.libraries),
        "model": witness.model,
        "preset": witness.preset,
        "reps": witness.reps,
        **({"replays": True} if witness.replay else {}),
        "harness": " ".join(witness.harness.split()),
        "quirks": [" ".join(quirk.split()) for quirk in witness.quirks],
    }


def read_scores(name: str) -> dict[str, Any]:
    """Return the file of scores; empty before the first draw."""
    return witness_scores.read(name) if name in witness_scores.list_names() else {}


def write_scores(
    name: str, witness: Witness, outcomes: Sequence[Outcome], new_seed: int | None = None
) -> None:
    """Store today's misses. A new draw also gives the fresh score, and the first draw the first score."""
    stored = read_scores(name) | describe_witness(witness)
    if new_seed is not None:
        stored["fresh"] = {"seed": new_seed, "scenarios": witness.scenarios} | score(outcomes)
        stored.setdefault("first", stored["fresh"])
    stored["misses"] = [outcome.name for outcome in outcomes if not outcome.agrees]
    lines = [f"{json.dumps(key)}: {json.dumps(value)}" for key, value in stored.items()]
    witness_scores.FOLDER.mkdir(exist_ok=True)
    (witness_scores.FOLDER / f"{name}.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
