"""A scenario card, read from its TOML file, and its simulations. docs/reference/site.md has the format."""

from __future__ import annotations

import itertools
import tomllib
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import distlab as dl
from distlab._base import checks, units
from distlab._base.aliases import JsonObject
from distlab._inputs.model import find
from distlab._live.spec import Figure
from distlab._outputs import unanswered
from distlab._stage.opening import design_of
from distlab._stage.scene import Scene
from distlab._stage.source import model_run
from distlab._studies.space import goals

FOLDER = Path(__file__).resolve().parent / "scenarios"
KEYS = {
    "": "model topic question intro lesson set scene controls sweep task",
    "scene": "seed window lasts still crop slowed",
    "controls": "name usual options",
    "sweep": "parameter label text values reps set",
    "task": "say goals why",
    "goals": "column label at_most at_least",
}
# The seed of the sweep that the card plots.
SEED = 1
# The seed of the runs that grade an answer.
GRADING_SEED = 20_011
# Grading tries these multiples of the sweep's repetitions in turn, until the verdict is clear.
GRADING_FACTORS = (3, 12, 48)
SIGNS = {"at_most": "<=", "at_least": ">="}
# Maps the name of each control to the label of its chosen option.
Chosen = Mapping[str, str]


def _check_keys(table: JsonObject, kind: str, place: str) -> None:
    for key, value in table.items():
        if key not in KEYS[kind].split():
            raise checks.unknown(f"key of {place}", key, KEYS[kind].split())
        for inner in (value if isinstance(value, list) else [value]) if key in KEYS else ():
            _check_keys(inner, key, f"{key} in {place}")


class Grade(NamedTuple):
    """The estimate and the verdict for each goal of a card, based on `reps` runs."""

    reps: int
    estimates: list[list[float]]  # for each goal: its value and its interval's ends, in the column's unit
    verdicts: list[str]

    @property
    def verdict(self) -> str:
        """The verdict on all goals together: "holds", "fails" or "undecided"."""
        return min(self.verdicts, key=("fails", "undecided", "holds").index)


class Card:
    """A question about one model, with the controls that its scene, its sweep and its task share."""

    def __init__(self, path: Path) -> None:
        # The file name is NUMBER_NAME.toml, where the number only orders the cards.
        self.name = path.stem.partition("_")[2]
        self.written = tomllib.loads(path.read_text(encoding="utf-8"))
        _check_keys(self.written, "", path.name)
        self.model = find(self.written["model"])
        self.controls: list[JsonObject] = self.written["controls"]
        self.goals: list[JsonObject] = self.written["task"]["goals"]
        self.usual = {control["name"]: control["usual"] for control in self.controls}
        self.grading_reps: list[int] = [k * self.written["sweep"]["reps"] for k in GRADING_FACTORS]

    def __repr__(self) -> str:
        return self.name

    def choices(self) -> Iterator[dict[str, str]]:
        """Every way to set the controls."""
        for labels in itertools.product(*(control["options"] for control in self.controls)):
            yield dict(zip(self.usual, labels, strict=True))

    def params(self, chosen: Chosen | None = None) -> dict[str, Any]:
        """Return the scene's parameters. Controls that are not in `chosen` keep their default option."""
        labels = self.usual | dict(chosen or {})
        options = [control["options"][labels[control["name"]]] for control in self.controls]
        return dict(self.written["set"]) | {name: v for option in options for name, v in option.items()}

    def scene(self, chosen: Chosen | None = None) -> Scene:
        """The run that the card shows."""
        scene_spec = self.written["scene"]
        run = model_run(self.model, scene_spec["seed"], self.params(chosen))
        design = (design_of(self.model) or {}) | {key: self.written[key] for key in ("topic", "question")}
        return Scene(run, design, None, scene_spec | {"controls": self.controls, "own_faults": False})

    def swept(self, value: float) -> object:
        """Return the value of the swept parameter at an x value of the chart."""
        sweep = self.written["sweep"]
        return sweep["text"].format(value) if "text" in sweep else value

    def marker(self) -> tuple[str, dict[str, float]]:
        """Return the name of the control that sets the swept parameter, and the x value of each option."""
        sweep = self.written["sweep"]
        places = {self.swept(value): value for value in sweep["values"]}
        for control in self.controls:
            values = {label: option.get(sweep["parameter"]) for label, option in control["options"].items()}
            if all(len(option) == 1 for option in control["options"].values()) and all(
                value in places for value in values.values()
            ):
                return control["name"], {label: places[value] for label, value in values.items()}
        raise ValueError(
            f"{self.name}: one control must set {sweep['parameter']} alone, to values of the sweep"
        )

    def _measured_with(self, chosen: Chosen | None) -> dict[str, Any]:
        return self.params(chosen) | self.written["sweep"].get("set", {})

    def _axis(self, chosen: Chosen | None) -> tuple[Any, dict[str, Any]]:
        """The axis of the sweep, and the other parameters."""
        sweep, fixed_params = self.written["sweep"], self._measured_with(chosen)
        del fixed_params[sweep["parameter"]]
        return dl.axis("x", sweep["values"], lambda x: {sweep["parameter"]: self.swept(x)}), fixed_params

    def sweep(self, chosen: Chosen | None = None) -> dl.Sweep:
        """The curve of the card."""
        axis, fixed_params = self._axis(chosen)
        return dl.sweep(self.model, axis, **fixed_params, reps=self.written["sweep"]["reps"], seed=SEED)

    def figures(self) -> list[JsonObject]:
        """Return, for each goal, the description from which a page simulates that goal's curve."""
        axis, fixed_params = self._axis(None)
        figures = [
            Figure(self.model, [axis], fixed_params, None, goal["column"], None) for goal in self.goals
        ]
        return [figure.data(self.written["sweep"]["reps"], SEED) for figure in figures]

    def factor(self, goal: JsonObject) -> float:
        """Return the factor that converts a goal's column to the unit in the goal's label."""
        unit, shown = self.model.column(goal["column"]).get("unit"), units.split_label(goal["label"])[1]
        allowed = ("ms", "s", "min") if unit == "s" else (unit or "", "%", "")
        if shown not in allowed:
            raise checks.unknown(f"unit of {goal['column']}", shown, allowed)
        return units.factor(None if shown == "%" else unit, shown)

    def bound(self, goal: JsonObject) -> goals.Goal:
        """Convert a goal from the card's file to the `Goal` that studies use."""
        (text,) = (f"{goal['column']} {sign} {goal[key]}" for key, sign in SIGNS.items() if key in goal)
        return goals.parse(self.model, text)[0]

    def grade(self, chosen: Chosen | None = None, seed: int = GRADING_SEED) -> Grade:
        """Grade a choice of options as the page does, adding runs while the verdict is undecided."""
        bounds = [self.bound(goal) for goal in self.goals]
        accepted = unanswered.find_bounds(bounds)
        for reps in self.grading_reps:
            runs = dl.sweep(self.model, **self._measured_with(chosen), reps=reps, seed=seed)
            estimates = [goals.result_at(bound, runs, 0, accepted) for bound in bounds]
            grade = Grade(reps, estimates, [goals.verdict(bound, runs, 0, accepted) for bound in bounds])
            if grade.verdict != "undecided":
                break
        return grade


def cards() -> list[Card]:
    """All cards, in the order of the front page."""
    return [Card(path) for path in sorted(FOLDER.glob("*.toml"))]
