"""The warnings of a model about its parameters, as records.

The core names only the first parameter of a component that has no effect at a point. Here that parameter is
taken out and the core is asked again, so that one which a preset has brought along hides no other warning.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.notices import Kind, Notice, Said, does_not_apply
from distlab._inputs import dotted, params
from distlab._inputs.model import Model

POINTS_MAX = 64  # of a sweep that are examined, spread over its grid


def of_rows(model: Model, rows: Array, pool: Sequence[Array]) -> list[Notice]:
    """The different warnings about these rows of parameters, each with the first row that has it."""
    found = []
    for sentence, row, *more in _core.warnings(model.name, rows, pool):
        kind: Kind = more[0] if more else "model"
        name, condition = more[1:] or ("", "")
        if kind == "unused" and model.components:
            notice = does_not_apply([name], condition, model.name)
        else:
            notice = Notice(kind, sentence.rstrip("."), (name,) if name else (), source=model.name)
        found.append(notice._replace(rows=(row,)))
    for sentence, row in _core.voided(model.name, rows, pool):
        found.append(Notice("guarantee", sentence, rows=(row,), source=model.name))
    return found


def of_sweep(model: Model, rows: Array, pool: Sequence[Array], quiet: Collection[str]) -> list[Said]:
    """The warnings about these points. quiet: settings of components that may have no effect."""
    said = of_rows(model, rows, pool)
    if model.components and any(notice.kind == "unused" for notice in said):
        return _sifted(model, rows, pool, said, quiet)
    return [(notice,) for notice in said]


def _sifted(
    model: Model, rows: Array, pool: Sequence[np.ndarray], said: list[Notice], quiet: Collection[str]
) -> list[Said]:
    """The core's warnings, with only those settings that have no effect at any point and are not `quiet`.

    These settings are all in the first warning.
    """
    places = np.unique(np.linspace(0, rows.size - 1, POINTS_MAX).round().astype(int)).tolist()
    found, more = without_effect(((model, rows[k : k + 1], pool) for k in places), quiet)
    others = {notice.sentence: notice._replace(rows=(places[notice.rows[0]],)) for notice in more}
    others |= {notice.sentence: notice for notice in said if notice.kind != "unused"}
    alone: list[Said] = [(notice,) for notice in sorted(others.values(), key=lambda notice: notice.rows)]
    if not found:
        return alone
    return [(*found, *alone[0]), *alone[1:]] if alone else [tuple(found)]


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
        for notice in _of_point(model, np.array(row).reshape(1), params.Pool(pool), given):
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


def _of_point(model: Model, point: Array, pool: params.Pool, given: set[str]) -> Iterator[Notice]:
    """A notice for each of the given settings without effect; at last any other."""
    from distlab._inputs import component_settings

    left = set(given)
    while True:
        try:
            said = of_rows(model, point, pool.arrays)
        except (TypeError, ValueError, KeyError):  # a check needed what was taken out
            return
        yield from said
        if not said or not _is_about(said[0], left):
            return
        left.remove(said[0].names[0])
        component, _, name = said[0].names[0].rpartition(".")
        component_settings.remove(model, component, point, [name], pool)
