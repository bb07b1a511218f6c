"""`dl.explore`: the whole panel of a model, or only the sliders that the call names."""

from __future__ import annotations

from typing import Any

from distlab._base.checks import boolean
from distlab._inputs.design import Axis
from distlab._inputs.model import Model
from distlab._inputs.whole_call import names_all_unknown
from distlab._studies.explore.explorer import ONLY_NAMED, POINTS, Explorer
from distlab._studies.explore.live import Live


@names_all_unknown(*ONLY_NAMED)
def explore(
    model: str | Model,
    /,
    *axes: Axis,
    x: str | None = None,
    y: str | None = None,
    reps: int | None = None,
    seed: int | None = 1,
    points: int = POINTS,
    threads: int | None = None,
    only_named: bool = False,
    **params: Any,
) -> Explorer:
    """Controls for every parameter of a model, and a curve, numbers and a scene that follow them.

    Parameters
    ----------
    model : str, Model or Preset
        The controls begin at the values of a preset.
    *axes : Axis
        With ``only_named``: sliders, or the axis, made by ``dl.axis``.
    x : str, optional
        The parameter along the axis to begin with: any number with a typical range.
    y : str, optional
        The column to draw to begin with.
    reps : int, default 8
        Repetitions of every setting: intervals come from them. Exact models have one.
    seed : int in 0..2**64-1, or None
    points : int
        Positions along the axis.
    threads : int, optional
        Default: one for each core this process may use.
    only_named : bool
        Show only the curve, and a slider for each parameter that is given several values, as lessons do. The
        axis is ``x``, or the first of these with numbers or times. It also takes ``start={name: value}``,
        ``wording={name: "Words (unit)"}``, ``y_label``, ``logx`` and ``logy``.
    **params
        One value fixes a parameter, which then has no control. (low, high) is the range of its control; a
        list, array or dict of labels is what the control offers. Names such as ``db.workers`` work, too.

    Returns an Explorer, which shows itself in a notebook: ``.value`` (the parameters it stands at),
    ``.code()`` (the line that makes what is seen), ``.result`` (its Run or Sweep), ``.set(...)``.
    UnknownNameError (a KeyError), TypeError and ValueError name the parameter, the value and what it takes.
    """
    options: dict[str, Any] = {
        "x": x,
        "y": y,
        "reps": reps,
        "seed": seed,
        "points": points,
        "threads": threads,
    }
    if boolean("only_named", only_named):
        return Live(model, *axes, **options, **params)
    if axes:
        raise TypeError("dl.explore takes parameters as keywords, and dl.axis(...) only with only_named=True")
    return Explorer(model, **options, params=params)
