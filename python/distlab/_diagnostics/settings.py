"""The warnings of a model about its parameters, as records."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.notices import Kind, Notice, does_not_apply
from distlab._inputs import dotted
from distlab._inputs.model import Model

POINTS_MAX = 64  # of a sweep that are examined, spread over its grid
COUNTED_MAX = 256  # points that are examined to count those with a warning
WITHOUT_NUMBERS = str.maketrans("", "", "0123456789.e+-s")  # and without their plurals


def of_rows(model: Model, rows: Array, pool: Sequence[Array]) -> list[Notice]:
    """The different warnings about these rows of parameters, each with the first row that has it."""
    found = []
    for sentence, row, *more in _core.warnings(model.name, rows, pool):
        kind: Kind = more[0] if more else "model"
        name, condition = more[1:] or ("", "")
        if kind == "unused" and model.components:
            found.append(does_not_apply([name], condition, model.name)._replace(rows=(row,)))
        else:
            found.append(Notice(kind, sentence.rstrip("."), (name,) if name else (), (row,), model.name))
    for sentence, row in _core.voided(model.name, rows, pool):
        found.append(Notice("guarantee", sentence, rows=(row,), source=model.name))
    return found


def of_sweep(model: Model, rows: Array, pool: Sequence[Array], quiet: Collection[str]) -> list[Notice]:
    """The warnings about these points. quiet: settings of components that may have no effect."""
    said = of_rows(model, rows, pool)
    if model.components and any(notice.kind == "unused" for notice in said):
        return _sifted(model, rows, pool, said, quiet)
    return said


class Group(NamedTuple):
    """Notices that differ only in their numbers."""

    first: list[Notice]  # those of the first point
    points: int  # how many have one of them; 0 if they are about the whole sweep
    is_exact: bool  # otherwise, points that were not examined may have one too


def grouped(said: Sequence[Notice], model: Model, rows: Array, pool: Sequence[Array]) -> list[Group]:
    """The groups among the notices about these points.

    The core names only the first point of each sentence, so the points are asked again, one by one.
    """
    alike: dict[str, list[Notice]] = {}
    for notice in said:
        alike.setdefault(notice.sentence.translate(WITHOUT_NUMBERS), []).append(notice)
    points = {words: {k for notice in group for k in notice.rows} for words, group in alike.items()}
    rows = rows.reshape(-1)
    start = min((k for notice in said for k in notice.rows), default=rows.size)
    later = range(start, rows.size)
    for k in later[:COUNTED_MAX]:
        for notice in _of_point(model, rows[k : k + 1], pool):
            if some := points.get(notice.sentence.translate(WITHOUT_NUMBERS)):
                some.add(k)
    left = later[COUNTED_MAX:]
    return [
        Group([one for one in group if one.rows == group[0].rows], len(some), all(k in some for k in left))
        for group, some in zip(alike.values(), points.values(), strict=True)
    ]


def summed_up(groups: Iterable[Group]) -> list[Notice]:
    """The first notices of each group, with the point that has them."""
    kept = []
    for (*first, last), points, is_exact in groups:
        if is_exact:
            more = f" and {points - 1} more" if points > 1 else ""
        else:
            more = f" and at least {points - 1} more" if points > 1 else " and perhaps more"
        place = f" (at point {last.rows[0]}{more})" if last.rows else ""
        kept += [*first, last._replace(sentence=last.sentence + place)]
    return kept


def _sifted(
    model: Model, rows: Array, pool: Sequence[np.ndarray], said: list[Notice], quiet: Collection[str]
) -> list[Notice]:
    """The core's warnings, with only those settings that have no effect at any point and are not `quiet`.

    These settings come first.
    """
    places = np.unique(np.linspace(0, rows.size - 1, POINTS_MAX).round().astype(int)).tolist()
    found, more = without_effect(((model, rows[k : k + 1], pool) for k in places), quiet)
    others = {notice.sentence: notice._replace(rows=(places[notice.rows[0]],)) for notice in more}
    others |= {notice.sentence: notice for notice in said if notice.kind != "unused"}
    return found + sorted(others.values(), key=lambda notice: notice.rows)


def without_effect(
    points: Iterable[tuple[Model, Array, Sequence[Array]]], quiet: Collection[str]
) -> tuple[list[Notice], list[Notice]]:
    """A notice for each setting of a component that has no effect at any point, and the other notices."""
    from distlab._inputs import component_settings
    from distlab._inputs.components import stored

    idle: dict[str, Notice] = {}
    others: dict[str, Notice] = {}
    used: set[str] = set()
    for k, (model, row, pool) in enumerate(points):
        components = stored(dotted.topology(model), row, pool)
        given = {f"{n}.{p}" for n, text, _ in components for p in component_settings.parameters_in(text)}
        for notice in _of_point(model, np.array(row).reshape(1), pool):
            if _is_about(notice, given):
                idle.setdefault(notice.names[0], notice._replace(rows=()))
                given = given - set(notice.names)
            else:
                others.setdefault(notice.sentence, notice._replace(rows=(k,)))
        used |= given
    return [notice for name, notice in idle.items() if name not in (*used, *quiet)], list(others.values())


def _is_about(notice: Notice, settings: set[str]) -> bool:
    """Whether it says that one of these settings has no effect."""
    return notice.kind == "unused" and notice.names[0] in settings


def _of_point(model: Model, point: Array, pool: Sequence[Array]) -> list[Notice]:
    try:
        return of_rows(model, point, pool)
    except (TypeError, ValueError, KeyError):  # its run reports the error
        return []


def check_warnings(model, rows, pool, dims=(), quiet=()):
    """Issue the model's warnings about its parameters: one about its guarantees, and one about all else.

    quiet: settings of components that may have no effect. Returns the others of which it says so.
    """
    every = of_sweep(model, rows, pool, quiet)
    voided = [notice for notice in every if notice.kind == "guarantee"]
    others = [notice for notice in every if notice.kind != "guarantee"]
    for said in filter(None, (others, voided)):
        warn(*(summed_up(grouped(said, model, rows, pool)) if dims else said))
    return [notice.names[0] for notice in others if notice.kind == "unused"] if model.components else []
