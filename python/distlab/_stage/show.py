"""``dl.show``: the example of a model on the stage, or results in the linked view."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, overload

from distlab._base import notices
from distlab._base.aliases import Duration
from distlab._base.checks import check_seed, short
from distlab._diagnostics.studies import pass_on
from distlab._engine.run import run
from distlab._inputs import dotted, of_preset
from distlab._inputs.call import check_one, find_with
from distlab._inputs.model import Model
from distlab._inputs.whole_call import names_all_unknown
from distlab._outputs.compare import Comparison
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._stage import schedule_file
from distlab._stage.opening import design_of
from distlab._stage.scene import Scene
from distlab._stage.source import model_run

if TYPE_CHECKING:
    from distlab._inputs.presets import Preset
    from distlab._stage.linked import LinkedView

# A time window of a run, as (begin, end).
Part = tuple[Duration, Duration | None] | None
AXES = ("x", "y", "hue")


@overload
def show(
    model: str | Model | Preset | Run, /, *, seed: int | None = None, window: Part = None, **params: object
) -> Scene: ...
@overload
def show(
    model: Sweep | Comparison, /, *, seed: None = None, window: Part = None, **params: object
) -> LinkedView: ...
@overload
def show(
    model: Sweep | Run, other: Sweep | Run, /, *, seed: None = None, window: Part = None, **params: object
) -> LinkedView: ...
@names_all_unknown()
def show(
    model: str | Model | Preset | Run | Sweep | Comparison,
    other: Sweep | Run | None = None,
    /,
    *,
    seed: int | None = None,
    window: Part = None,
    **params: object,
) -> Scene | LinkedView:
    """Show a model at work, or the runs behind your results.

    A model plays a small run whose settings were chosen for the eye, and a run plays as it was made.
    A sweep or a comparison opens the linked view: hover a point to read it, click it to watch one of its
    runs, and choose two to see them side by side.

    Parameters
    ----------
    model : str, Model, Run, Sweep or Comparison
        A name that ends in .json is the file of a schedule that a C test has written.
    other : Run or Sweep, optional
        A second run or sweep, which plays beside the first.
    seed : int, optional
        Seed of the random numbers; by default that of the example.
    window : (begin, end), optional
        The part of the run to show, in seconds or with units; by default that of the example, or one
        with your first fault if that comes later.
    **params
        Parameters as for ``dl.run``. They replace those of the example. A preset, or a topology of
        services, gets nothing from the example. The linked view takes ``x``, ``y`` and ``hue`` instead,
        as ``dl.plot`` does.

    Returns
    -------
    Scene or LinkedView
    """
    if other is not None or isinstance(model, Run | Sweep | Comparison):
        return _of_results(model, other, window, params if seed is None else params | {"seed": seed})
    if schedule_file.is_schedule_file(model):
        if params or seed is not None or window is not None:
            raise TypeError("dl.show of a file takes no other arguments; its schedule is already made")
        return schedule_file.scene_of(str(model))
    return _example(model, seed, window, params)


def _of_results(result: object, other: object, window: Part, options: dict[str, Any]) -> Scene | LinkedView:
    from distlab._stage import linked

    accepted = ("window",) if isinstance(result, Run) and other is None else (*AXES, "window")
    for name in options.keys() - accepted:
        raise TypeError(
            f"dl.show of this result takes {', '.join(accepted)}, not {name}; its runs are already made"
        )
    x, y, hue = map(options.get, AXES)
    match result, other:
        case Run() as run, None:
            return run.show(window)
        case Sweep() as sweep, None:
            return linked.LinkedView(sweep, x, y, hue, window)
        case Comparison() as comparison, None:
            return linked.of_comparison(comparison, x, y, hue, window)
        case (Run() as a, Run() as b) | (Sweep() as a, Sweep() as b):
            return linked.of_two(a, b, x, y, hue, window)
    raise TypeError(
        f"dl.show: expected two runs or two sweeps, got {short(result)} and {short(other)}; "
        "other arguments need their names"
    )


def _concerns_user(notice: notices.Notice, model: Model, params: dict[str, Any]) -> bool:
    """Whether a warning is about the user's own parameters, not only those of the example or a preset."""
    if notice.code not in (*notices.WITHOUT_EFFECT, "left_out"):
        return True
    user_params = params.keys() - (
        of_preset.list_untouched(model.name, params) if notice.code == "left_out" else ()
    )
    return not user_params.isdisjoint([*notice.names, *dotted.parameters(model, notice.names)])


def _example(model: str | Model | Preset, seed: int | None, window: Part, params: dict[str, Any]) -> Scene:
    requested, arguments = model, params
    model, params = find_with(model, params)
    design = design_of(model)
    if model.reference != model.name:  # only a cluster's own run can play its nodes
        return run(requested, seed=1 if seed is None else seed, **arguments).show(window)
    example = design["example"] if design else {}
    params = check_one(model, params, "dl.show")
    has_services = "topology" in params and model.field("topology").type == "table"
    # With a preset or a custom topology, the example's settings and captions do not apply.
    if isinstance(requested, dict) or has_services:
        return run(requested, seed=1 if seed is None else seed, **arguments).show(window)
    controls = example.get("controls", [])
    control_defaults = {name: value for c in controls for name, value in c["options"][c["usual"]].items()}
    settings = model._without_replaced(example.get("set", {}) | control_defaults, params) | params
    seed = example.get("seed", 1) if seed is None else check_seed(seed)
    if params:
        with notices.recording(study=True):
            warnings = run(model, seed=seed, **settings).warnings
            pass_on(notice for notice in warnings if _concerns_user(notice, model, params))
    overridden = {*params, *(word.own for word in model._words if word.name in params)}
    free_controls = [
        c for c in controls if not any(overridden & set(option) for option in c["options"].values())
    ]
    slowed = [name for name in example.get("slowed", []) if name not in overridden]
    adjusted_example = example and example | {
        "controls": free_controls,
        "slowed": slowed,
        "own_faults": "faults" in params,
    }
    return Scene(model_run(model, seed, settings), design, window, adjusted_example)
