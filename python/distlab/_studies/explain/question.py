"""Choose what to examine in a result: the columns of its answer, and one or two of its points."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from distlab._base.checks import short
from distlab._outputs import failures, featured, varied
from distlab._outputs.leading import INPUTS, USEFUL_WORK
from distlab._outputs.main_columns import list_run_columns, shown_columns
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._studies.explain.effects import FLAT, REVEALED, Answer, measure_change

COLUMNS_MAX = 4  # as many as a table shows
FURTHER_COLUMN = 0.7  # the weight of a column that the result shows after its main ones
UNMOVED_COLUMN = 0.1  # the weight of a column that the user's settings leave as it is by default
POINTS_MAX = 10_000  # a larger sweep is not searched for an axis without an effect


class Question(NamedTuple):
    """What an explanation examines."""

    columns: list[Answer]
    points: list[int]
    flat_axis: str | None = None  # an axis that hardly changes `flat_columns`; the points are its two ends
    flat_columns: Sequence[Answer] = ()
    moved_columns: Sequence[str] = ()  # those of `columns` that `flat_axis` does change


def _weigh_column(result: Run | Sweep, name: str, weight: float) -> Answer:
    """A code, such as `linearizable`, has no size, so the column that measures it takes its place."""
    column = result.column(name)
    return Answer(result.column(column.instead) if column.choices and column.instead else column, weight)


def _choose_columns(result: Run | Sweep, wanted: str | None) -> list[Answer]:
    if wanted is not None:
        if not isinstance(wanted, str):
            raise TypeError(f"explain: column must be the name of a column, not {short(wanted)}")
        answer = _weigh_column(result, wanted, 1.0)._replace(share_floor=0.0)
        if answer.column.choices:
            raise ValueError(f"explain: {wanted} holds codes, which have no size; choose another column")
        return [answer]
    if isinstance(result, Sweep):
        shown = shown_columns(result, COLUMNS_MAX)[:COLUMNS_MAX]
    else:
        shown = list_run_columns(result, COLUMNS_MAX)
        featured_names = featured.list_main_results(result)
        shown = shown[:COLUMNS_MAX] + [name for name in shown if name in featured_names]
    failed = [failure.column.name for failure in failures.of_result(result)]
    weights = dict.fromkeys([result.main_column, *shown[:1], *failed[:2]], 1.0)
    weights |= {name: FURTHER_COLUMN for name in shown if name not in weights}
    columns: dict[str, Answer] = {}
    for name, weight in weights.items():
        answer = _weigh_column(result, name, weight)
        if not answer.column.choices:
            columns.setdefault(answer.column.name, answer)
    return list(columns.values())


def _is_flat(sweep: Sweep, dim: str, answer: Answer) -> bool:
    """Whether a column changes along a dimension by little, or by no more than its intervals."""
    stats = sweep.stats(answer.column.name)
    axis = sweep.dims.index(dim)
    lowest, highest = np.fmin.reduce(stats["mean"], axis), np.fmax.reduce(stats["mean"], axis)
    if np.isnan(lowest).all():
        return False
    is_small = measure_change(lowest, highest, answer._replace(share_floor=0.0)) < FLAT
    return bool(np.all(is_small | (np.min(stats["high"], axis) >= np.max(stats["low"], axis))))


def _is_moved(sweep: Sweep, dim: str, answer: Answer) -> bool:
    """Whether a column has a value at every point, and changes clearly along a dimension."""
    return not np.isnan(sweep.mean(answer.column.name)).any() and not _is_flat(sweep, dim, answer)


def _find_flat_axis(sweep: Sweep, columns: list[Answer], *, is_named: bool) -> Question | None:
    """Return the question about the first axis that leaves the model's headline or main column unchanged.

    If the user has named the column, that alone counts.
    """
    leading, further = columns, []
    if not is_named:
        names = dict.fromkeys([sweep.main_column, sweep.model.headline[1]])
        leading = [_weigh_column(sweep, name, 1.0) for name in names]
        further_names = [name for name in featured.list_main_results(sweep) if name not in names]
        further = [_weigh_column(sweep, name, FURTHER_COLUMN) for name in further_names]
    grid = np.arange(sweep.points).reshape(sweep.shape)
    for axis, dim in enumerate(sweep.dims):
        if sweep.shape[axis] < 2 or dim == varied.POINT:  # the points of a design are no axis
            continue
        flat = [answer for answer in leading if not answer.column.choices and _is_flat(sweep, dim, answer)]
        lines = np.moveaxis(grid, axis, -1).reshape(-1, sweep.shape[axis])
        ends = lines[len(lines) // 2][[0, -1]]
        if flat and sweep.data.good_runs[ends].all():
            flat += [
                answer for answer in further if not answer.column.choices and _is_flat(sweep, dim, answer)
            ]
            moved = [answer.column.name for answer in columns if _is_moved(sweep, dim, answer)]
            return Question(columns, ends.tolist(), dim, flat, moved)
    return None


def choose_question(result: Run | Sweep, column: str | None) -> Question:
    """Return what to examine. In a sweep, that is the ends of an axis without an effect, or of the grid."""
    columns = _choose_columns(result, column)
    good_points = np.flatnonzero(result.data.good_runs).tolist()
    if not good_points:
        raise ValueError("explain: all runs of this sweep have failed; see its failures")
    if isinstance(result, Sweep) and result.points <= POINTS_MAX:
        question = _find_flat_axis(result, columns, is_named=column is not None)
        if question is not None:
            return question
    return Question(columns, sorted({good_points[0], good_points[-1]}))


def list_moved_columns(question: Question, result: Run | Sweep, reference: Sweep) -> list[str]:
    """Return the columns that the user's settings move, and those that show a failure.

    `result` has one point, and `reference` holds runs of its model without any settings.
    """
    failed = {failure.column.name for failure in failures.of_result(result)}
    moved = []
    for answer in question.columns:
        name = answer.column.name
        # These mostly repeat the load that the user has set.
        if name in (*INPUTS, *USEFUL_WORK):
            continue
        value = result.mean(name) if isinstance(result, Sweep) else result[name]
        change = measure_change(np.ravel(reference.mean(name)), np.ravel(value), answer)
        if name in failed or change.item() >= REVEALED:
            moved.append(name)
    return moved


def prefer_columns(question: Question, names: Sequence[str]) -> Question:
    """Give these columns the full weight, and the others little. Without names, nothing changes."""
    if not names:
        return question
    columns = [
        answer._replace(weight=1.0 if answer.column.name in names else UNMOVED_COLUMN)
        for answer in question.columns
    ]
    return question._replace(columns=columns)
