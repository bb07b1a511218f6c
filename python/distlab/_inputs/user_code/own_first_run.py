"""The first run of a function, which shows its results and where its random numbers come from.

Studies need the columns before any row, and a checkpoint may hold all rows. So the findings are kept for each
version of the code and each first point, and the checks that take further runs are made once for a version.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import notices, repeatable
from distlab._base.aliases import JsonObject
from distlab._base.checks import warn
from distlab._base.node_error import FunctionError
from distlab._inputs import design
from distlab._inputs.user_code import own_left_out, own_results, own_rows
from distlab._inputs.user_code.own_code import list_code
from distlab._inputs.user_code.own_labels import identify

if TYPE_CHECKING:
    from distlab._inputs.user_code.own import OwnModel
    from distlab._inputs.user_code.own_function import Function, Point

REMEMBERED_MAX = 256


class Findings(NamedTuple):
    """What the first run has shown."""

    columns: list[JsonObject]
    is_exact: bool = False  # whether all repetitions would be equal, as those of a formula are
    used: frozenset[str] = frozenset()  # the global generators from which it draws
    reseeded: frozenset[str] = frozenset()  # those of them that it gives a seed of its own
    changed: frozenset[str] = frozenset()  # the global values that it changes
    warnings: tuple[notices.Notice, ...] = ()
    left_out: frozenset[str] | None = frozenset()  # keys of results; None for all that have no column
    repeats_quickly: bool = False  # whether a row is cheap to check by running it again


class _Checks(NamedTuple):
    """What further runs have shown."""

    repeats: bool
    reseeded: frozenset[str]
    warnings: tuple[notices.Notice, ...]


_findings: dict[str, Findings] = {}  # by the digests of the code and of the point
_checks: dict[str, _Checks] = {}  # by the digests of the code, and by what the first run drew from


def find(model: OwnModel, code: Function, values: Mapping[str, Sequence[Any]]) -> Findings:
    """Run the function at the first point of a call, unless that was done before, and issue the warnings.

    With errors="mask", the first point may be one that fails. Then the last and the defaults are tried.
    """
    first = {name: given[0] for name, given in values.items() if given}
    last = {name: given[-1] for name, given in values.items() if given}
    points = {_identify_point(point): point for point in (first, last, {})}
    failures = []
    for mark, point in points.items():
        key = f"{model.code()} {model.definition['params']} {mark}"
        try:
            found = _findings.get(key) or _run_first(model, code, point)
        except FunctionError as failure:
            failures.append(failure)
            continue
        _remember(_findings, key, found)
        warn(*found.warnings)
        return found
    raise failures[0] from failures[0].__cause__


def _identify_point(point: Mapping[str, object]) -> str:
    return repr([(name, type(value).__name__, identify(value)) for name, value in point.items()])


def _remember(memory: dict[str, Any], key: str, value: object) -> None:
    memory.pop(key, None)
    memory[key] = value
    for oldest in list(memory)[:-REMEMBERED_MAX]:
        memory.pop(oldest, None)


def _run_first(model: OwnModel, code: Function, values: Mapping[str, Any]) -> Findings:
    labels = {name: model.label(name, value) for name, value in values.items() if name in model.labelled}
    _, row, pool = design.write_rows(model, design.Settings(model, model.prepare({**values, **labels})))
    design.check_rows(model, row, pool)
    point = code.at(model, row, pool.arrays)
    try:
        with code.session():
            found = _observe(code, point, model.code())
    except Exception as error:  # noqa: BLE001 - it is the user's code
        failure = own_rows.explain(code.title, error)
        raise failure from failure.__cause__
    now = list_code(code.reached)
    return found._replace(changed=frozenset(name for name in now if now[name] != model.code().get(name)))


def _observe(code: Function, point: Point, digests: Mapping[str, str]) -> Findings:
    began = time.perf_counter()
    results, run_draws = code.call(point, 0)
    seconds = time.perf_counter() - began
    next_numbers = code.peek()
    used = code.list_used(next_numbers)
    left_out = own_left_out.find(results, code.parameter_names)
    columns = own_results.describe({key: value for key, value in results.items() if key not in left_out})
    first = _as_bytes(columns, results, left_out)
    is_given_numbers = bool(code.generators) or run_draws.has_drawn

    key = f"{digests} {sorted(used)} {is_given_numbers}"
    if (checks := _checks.get(key)) is None:
        changes_values = list_code(code.reached) != digests
        with notices.recording(silent=True) as warnings:
            reseeded = _find_reseeded(code, point, {name: next_numbers[name] for name in used})
            repeats = repeatable.check_function(
                code.title,
                code.function,
                first,
                lambda: _as_bytes(columns, code.call(point, 0)[0], left_out),
                seconds=seconds,
                must_repeat=changes_values or (not is_given_numbers and used == reseeded),
                takes_generator=bool(code.generators),
            )
            if repeats and not is_given_numbers and not used:
                repeats = repeatable.check_formula(code.title, code.function)
        checks = _Checks(repeats, reseeded, tuple(warnings))
    _remember(_checks, key, checks)
    is_exact = checks.repeats and not is_given_numbers and used == checks.reseeded
    of_results = (own_left_out.make_notice(code.title, left_out),) if left_out else ()
    return Findings(
        columns,
        is_exact,
        used,
        checks.reseeded,
        warnings=(*of_results, *checks.warnings),
        left_out=frozenset(left_out),
        repeats_quickly=checks.repeats and seconds < repeatable.REPEAT_SECONDS_MAX,
    )


def _as_bytes(
    columns: list[JsonObject], results: Mapping[str, Any], left_out: Collection[str]
) -> dict[str, bytes]:
    kept = {key: value for key, value in results.items() if key not in left_out}
    values = own_results.convert(columns, frozenset(column["key"] for column in columns), kept)
    return {
        column["name"]: np.asarray(value, float).tobytes()
        for column, value in zip(columns, values, strict=True)
    }


def _find_reseeded(code: Function, point: Point, next_numbers: Mapping[str, float]) -> frozenset[str]:
    """Return the global generators that the function gives a fixed seed, and warn of them.

    Such a generator has the same state after runs with different keys.
    """
    places = repeatable.find_places(code.function, ("seed",)) if next_numbers else []
    if not places:
        return frozenset()
    code.call(point, 1 << 40 | 1)  # this key changes the parameter `seed` and both global generators
    reseeded = frozenset(name for name, number in code.peek().items() if number == next_numbers.get(name))
    if reseeded:
        calls = " and ".join(f"{name}.seed" for name in sorted(reseeded))
        sentence = (
            f"{code.title} calls {calls}, so all repetitions draw the same numbers. Remove that call, since "
            f"distlab seeds each run, or add a parameter `seed` and pass that\n  {places[0]}"
        )
        warn(notices.about_own_code(code.title, sentence))
    return reseeded
