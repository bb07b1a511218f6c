"""The defaults that the test bed has chosen for a design, such as Raft's `pipeline`.

The core finds them by fitting the design again, so they are not stored with a result.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, cast

from distlab._outputs import design_parameters, design_table
from distlab._outputs.design_parameters import VARIES, fit_design, format_value
from distlab._outputs.rows import ManyRows, Rows

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

HEADING = "Defaults of the test bed"


def _format_defaults(result: Rows, point: int) -> dict[str, str]:
    """Return name -> value as text. It is empty if the design can no longer be fitted."""
    try:
        design = fit_design(result, point)
    except (KeyError, TypeError, ValueError):
        return {}
    return {name: format_value(value, design.model.field(name)) for name, value in design.defaults.items()}


def _list_texts(texts_by_point: list[dict[str, str]]) -> list[str]:
    """Write the defaults of one design, of which some may differ between its points."""
    parts = []
    for name in dict.fromkeys(name for texts in texts_by_point for name in texts):
        values = {texts.get(name) for texts in texts_by_point}
        parts.append(f"{name}={values.pop()}" if len(values) == 1 else f"{name} {VARIES}")
    return parts


def _group_points(result: Rows) -> dict[str, list[int]]:
    """Return the points that a table shows by the label of their design, which is "" if there is only one."""
    if not isinstance(result, ManyRows):
        return {"": [0]}
    sweep = cast("Sweep", result)
    points = [point for point in design_table.choose_points(sweep) if sweep.data.good_runs[point]]
    return design_table.group_by_design(sweep, points)


def _list_defaults(result: Rows) -> dict[str, list[str]]:
    """Return the defaults as texts, by the label of their design."""
    defaults = {}
    for label, points in _group_points(result).items():
        shown = design_parameters.add_units(label, design_parameters.read(result, points[:1]))
        defaults[shown] = _list_texts([_format_defaults(result, point) for point in points])
    return defaults


def _write_lines(defaults: Mapping[str, list[str]]) -> list[str]:
    """Return a line for each design that has defaults. One that resembles an earlier design refers to it."""
    lines = []
    written_in_full: list[str] = []
    for label, texts in defaults.items():
        # An earlier design must have most of these defaults, and no others.
        bases = [earlier for earlier in written_in_full if set(defaults[earlier]) <= set(texts)]
        bases = [earlier for earlier in bases if 2 * len(defaults[earlier]) > len(texts)]
        if bases:
            base = max(bases, key=lambda earlier: len(defaults[earlier]))
            listing = [f"as for {base}", *(text for text in texts if text not in defaults[base])]
        elif texts:
            written_in_full.append(label)
            listing = texts
        else:
            continue
        heading = f"{HEADING} for {label}" if label else HEADING
        lines.append(f"{heading}: {', '.join(listing)}")
    return lines


def describe(result: Rows) -> list[str]:
    """Return a line for each design for which the test bed has chosen a default."""
    return _write_lines(_list_defaults(result)) if result.model._designs else []


def describe_sides(sweeps: Sequence[Sweep], names: Sequence[str]) -> list[str]:
    """Return the same lines for several named sweeps of the test bed."""
    defaults = {
        f"{name}, {label}" if label else name: texts
        for name, sweep in zip(names, sweeps, strict=True)
        for label, texts in _list_defaults(sweep).items()
    }
    return _write_lines(defaults)
