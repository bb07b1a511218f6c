"""``dl.show``: the example of a model on the stage."""

from __future__ import annotations

from distlab._base import notices
from distlab._base.aliases import Duration
from distlab._base.checks import check_seed, warn
from distlab._engine.run import check_one, run
from distlab._engine.unused import fixed_by_preset
from distlab._inputs import dotted
from distlab._inputs.design import find_with
from distlab._inputs.model import Model
from distlab._stage.opening import design_of
from distlab._stage.scene import Scene
from distlab._stage.source import model_run


def show(
    model: str | Model,
    /,
    *,
    seed: int | None = None,
    window: tuple[Duration, Duration | None] | None = None,
    **params: object,
) -> Scene:
    """Show a model at work: a small run whose settings were chosen for the eye.

    ``run.show()`` shows a run of your own instead.

    Parameters
    ----------
    model : str or Model
    seed : int, optional
        Seed of the random numbers; by default that of the example.
    window : (begin, end), optional
        The part of the run to show, in seconds or with units; by default that of the example, or one
        with your first fault if that comes later.
    **params
        Parameters as for ``dl.run``. They replace those of the example. A preset, or a topology of
        services, gets nothing from the example.

    Returns
    -------
    Scene
    """
    fixed = fixed_by_preset(model, params)
    asked, arguments = model, params
    model, params = find_with(model, params)
    design = design_of(model)
    example = design["example"] if design else {}
    params = check_one(model, params, "dl.show")
    has_services = "topology" in params and model.field("topology").type == "table"
    if isinstance(asked, dict) or has_services:  # the example tells another story
        return run(asked, seed=1 if seed is None else seed, **arguments).show(window)
    controls = example.get("controls", [])
    usual = {name: value for c in controls for name, value in c["options"][c["usual"]].items()}
    given = example.get("set", {}) | usual | params
    seed = example.get("seed", 1) if seed is None else check_seed(seed)
    if params:
        # The example's own settings may lose their effect in silence, or touch what a preset leaves out.
        with notices.collected(*notices.WITHOUT_EFFECT, "left_out") as said:
            run(model, seed=seed, **given)
        for notice in (notice for one in said for notice in one):
            own = params.keys() - (fixed(model.name) if notice.kind == "left_out" else ())
            if own & {*notice.names, *dotted.parameters(model, notice.names)}:
                warn(notice)
    free = [c for c in controls if not any(params.keys() & set(option) for option in c["options"].values())]
    slowed = [name for name in example.get("slowed", []) if name not in params]
    staged = example and example | {"controls": free, "slowed": slowed, "own_faults": "faults" in params}
    return Scene(model_run(model, seed, given), design, window, staged)
