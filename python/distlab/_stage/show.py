"""Putting a run, or a model's example, on the stage."""

from __future__ import annotations

from distlab._base.aliases import JsonObject
from distlab._base.checks import check_seed
from distlab._inputs.model import Model, find
from distlab._stage import design as _design
from distlab._stage.scene import Scene
from distlab._stage.source import ModelRun, model_run


def _design_of(model: Model) -> JsonObject:
    design = _design.load(model.name)
    if design is None:
        raise ValueError(f"{model.name} has no scene, because it does not simulate a system over time")
    return design


def of_run(run: ModelRun, window: object) -> Scene:
    """The scene of a run as it was made."""
    return Scene(run, _design_of(run.model), window)


def show(model: str | Model, /, *, seed: int | None = None, window: object = None, **params: object) -> Scene:
    """Show a model at work: a small run whose settings were chosen for the eye.

    ``run.show()`` shows a run of your own instead.

    Parameters
    ----------
    model : str or Model
    seed : int, optional
        Seed of the random numbers; by default that of the example.
    window : (begin, end), optional
        The part of the run to show, in seconds or with units; by default that of the example.
    **params
        Parameters as for ``dl.run``. They replace those of the example.

    Returns
    -------
    Scene
    """
    model = find(model)
    design = _design_of(model)
    example = design["example"]
    controls = [
        c for c in example.get("controls", []) if not any(set(params) & set(o) for o in c["options"].values())
    ]
    usual = {k: v for c in example.get("controls", []) for k, v in c["options"][c["usual"]].items()}
    given = example.get("set", {}) | usual | params
    run = model_run(model, example.get("seed", 1) if seed is None else check_seed(seed), given)
    staged = example | {
        "controls": controls,
        "slowed": [n for n in example.get("slowed", []) if n not in params],
    }
    return Scene(run, design, example["window"] if window is None else window, staged)
