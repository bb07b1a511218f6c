"""Format stored warnings for tables, plots and exports. This module neither computes nor raises warnings.

The codes at a point are held as flags: an integer with one bit for each code.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, get_args

import numpy as np

from distlab._base import notices, on_screen
from distlab._base.aliases import Array, JsonObject
from distlab._base.notices import Code, Notice

if TYPE_CHECKING:
    from distlab._outputs.data import ResultData

BITS: dict[Code, int] = {code: 1 << place for place, code in enumerate(get_args(Code))}
# Warnings with these codes make the numbers unreliable. If one is about the whole result, every point is
# marked.
ABOUT_NUMBERS: tuple[Code, ...] = (
    *notices.OF_MODEL,
    "unsettled",
    "guarantee",
    "precision",
)
HEADING = "warnings"  # of the column in a table for people


def select_visible(stored: Sequence[Notice]) -> Sequence[Notice]:
    """Return the warnings to show. Hide those that the running lesson expects, as they may reveal answers."""
    hidden = set(filter(notices.is_hidden, stored))
    if not hidden:
        return stored
    # At a point where the model itself warns, a drift is stored but never raised, so lessons do not list it
    # as expected. Hide the drift together with the model's warning.
    explanations = [notice.points for notice in hidden if notice.code in notices.OF_MODEL]
    explained = {point for points in explanations for point in points}
    for notice in stored:
        if notice.code == "unsettled" and (() in explanations or explained.intersection(notice.points)):
            hidden.add(notice)
    return [notice for notice in stored if notice not in hidden]


def compute_flags(stored: Iterable[Notice], point_count: int) -> Array:
    """Return the flags of each point. A warning about the whole result concerns every point."""
    points_by_code: dict[Code, list[int]] = {}
    flags = np.zeros(point_count, np.int32)
    for notice in stored:
        points_by_code.setdefault(notice.code, []).extend(notice.points or range(point_count))
    for code, points in points_by_code.items():
        flags[points] |= BITS.get(code, BITS["other"])  # another version can have other codes
    return flags


def is_marked(notice: Notice) -> bool:
    """Return whether tables and plots mark a warning's points.

    A warning about an unused setting, for example, is mentioned but marks no points.
    """
    return bool(notice.points) or notice.code in ABOUT_NUMBERS


def compute_marks(stored: Sequence[Notice], point_count: int) -> Array:
    """Return the flags that tables and plots show at each point."""
    marked = [notice for notice in select_visible(stored) if is_marked(notice)]
    return compute_flags(marked, point_count)


def format_sentences(stored: Sequence[Notice], prefix: str = "") -> list[str]:
    """Return a line for each group of similar warnings, beginning with `prefix`.

    Warnings that already stand above a result on the screen share a last line, which has only their codes.
    """
    visible = select_visible(stored)
    repeated = on_screen.find_repeated()
    unseen = [notice for notice in visible if notice.sentence not in repeated]
    lines = [prefix + notices.text([notice]) for notice in notices.summarise(unseen)]
    if codes := [notice.code for notice in visible if notice.sentence in repeated]:
        lines.append(on_screen.refer_to(codes))
    return lines


def list_codes(flags: Array | int) -> list[Code]:
    """Return the codes that occur in any of these flags."""
    union = flags if isinstance(flags, int) else int(np.bitwise_or.reduce(flags, axis=None))
    return [code for code, bit in BITS.items() if union & bit]


def format_marks(flags: Array) -> list[str]:
    """Return a cell such as "overload, warmup" for each point; no cells if all would be empty."""
    texts = {value: ", ".join(list_codes(value)) for value in set(flags.tolist())}
    return [texts[value] for value in flags.tolist()] if flags.any() else []


def make_table_columns(data: ResultData, points: Sequence[int]) -> dict[str, list[str]]:
    """Return {heading: cells} for a table's extra columns: good runs if any failed, and warnings if any."""
    columns = {}
    if data.failures:
        columns["good_runs"] = [str(count) for count in data.good_runs[list(points)]]
    flags = compute_marks(data.warnings, len(data.rows))
    if cells := format_marks(flags[list(points)]):
        columns[HEADING] = cells
    return columns


def make_export_columns(stored: Sequence[Notice], point_count: int) -> dict[str, Array]:
    """Return a column such as warned_overload for each code, which is 1 at the points concerned.

    They hold integers: with booleans or text, a numeric frame would convert to an array of objects.
    """
    flags = compute_flags(select_visible(stored), point_count)
    return {f"warned_{code}": np.sign(flags & BITS[code]) for code in list_codes(flags)}


def describe_points(data: ResultData, counts_runs: bool) -> dict[str, Array]:
    """Return the last columns of an exported sweep: the good runs and the warnings of each point.

    Without `counts_runs`, the good runs are included only if a run has failed.
    """
    counts = {"good_runs": data.good_runs} if counts_runs or data.failures else {}
    return counts | make_export_columns(data.warnings, len(data.rows))


def make_records(stored: Iterable[Notice]) -> list[JsonObject]:
    """Return the warnings as they are written in JSON."""
    return [{**notice._asdict(), "subject": notice.subject} for notice in stored]


def make_attributes(stored: Sequence[Notice]) -> dict[str, str]:
    """Return {"warnings": JSON text} as attributes for a DataFrame or file, or {} if there are no warnings.

    Text is used because netCDF can store it, and pandas need not deep-copy it in each operation.
    """
    import json

    return {"warnings": json.dumps(make_records(stored))} if stored else {}
