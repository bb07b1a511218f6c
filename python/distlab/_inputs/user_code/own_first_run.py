"""The first row of a function, which shows its results and where its random numbers come from.

A call needs the columns before it can plan its rows. So its first row is called early, and kept until the
core asks for it. A study needs the columns before it has any rows, and starts with the values of its call.
"""

from __future__ import annotations

import functools
import itertools
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from distlab import _core
from distlab._base import notices
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import warn
from distlab._base.node_error import FunctionError
from distlab._base.reachable_code import Reach
from distlab._base.user_signature import signature_of
from distlab._inputs import design
from distlab._inputs.user_code import own_left_out, own_randomness, own_results, own_rows
from distlab._inputs.user_code.own_code import list_code
from distlab._inputs.user_code.own_labels import Mark, identify

if TYPE_CHECKING:
    from distlab._inputs.call import FirstRows
    from distlab._inputs.user_code.own import OwnModel
    from distlab._inputs.user_code.own_function import Function, Point
    from distlab._outputs.job import Job

USE_PARAMETER = "draw from a parameter `random` or `rng`"


class Findings(NamedTuple):
    """What the first row has shown. Pickled results hold the members by position."""

    columns: list[JsonObject]
    is_exact: bool = False  # whether all repetitions would be equal, as those of a formula are
    used: frozenset[str] = frozenset()  # the global generators from which it draws
    seeded: tuple[str, ...] = ()  # the places that may fix a seed
    changed: frozenset[str] = frozenset()  # the global values that it changes
    warnings: tuple[notices.Notice, ...] = ()
    left_out: frozenset[str] | None = frozenset()  # keys of results; None for all that have no column
    seconds: float = 0.0  # that the row took
    is_varied: bool = False  # whether it is known to have random numbers that are not fixed


class Row(NamedTuple):
    """A row of a call."""

    place: tuple[int, int]  # the numbers of its point and its repetition
    parameters: Array
    pool: Sequence[Array]
    key: int


Pair = tuple[Row, Row]  # two repetitions of a point


class Kept(NamedTuple):
    """A row that was called before the core has asked for it."""

    place: tuple[int, int]
    outcome: list[own_results.Stored] | Exception
    next_numbers: Mapping[str, float]  # of the global generators from which it drew
    has_drawn: bool = False  # whether distlab has drawn for it


def _make_row(plan: design.Plan, first_rows: FirstRows, point: int, rep: int) -> Row:
    if first_rows.token is not None and first_rows.token.cancelled:
        raise _core.Cancelled(f"{plan.model.name}: stopped before its first result")
    key = _core.row_keys(first_rows.seed, 1, 1, first_rows.crn, point, rep).item()
    return Row((point, rep), plan.rows.reshape(-1, 1)[point].reshape(()), plan.pool, key)


def list_rows(plan: design.Plan, first_rows: FirstRows) -> Iterator[Row]:
    """Yield the rows of a call that may be tried for its columns: the first, or all if errors are masked."""
    for point in range(plan.rows.size):
        for rep in range(first_rows.reps):
            yield _make_row(plan, first_rows, point, rep)
            if not first_rows.mask:
                return


def list_pairs(plan: design.Plan, first_rows: FirstRows) -> Iterator[Pair]:
    """Yield the first two repetitions of each point of a call."""
    for point in range(plan.rows.size):
        yield _make_row(plan, first_rows, point, 0), _make_row(plan, first_rows, point, 1)


def guess_rows(model: OwnModel, values: Mapping[str, Sequence[Any]]) -> Iterator[Row]:
    """Yield rows for a study: with the first of its values and, should that fail, the last or none."""
    for end in (slice(1), slice(-1, None), slice(0)):
        point = {name: value for name, given in values.items() for value in given[end]}
        labels = {name: model.label(name, value) for name, value in point.items() if name in model.labelled}
        _, row, pool = design.write_rows(model, design.Settings(model, model.prepare(point | labels)))
        yield Row((0, 0), row, pool.arrays, _core.row_keys(1, 1, 1, True).item())


def guess_pairs(model: OwnModel, values: Mapping[str, Sequence[Any]]) -> Iterator[Pair]:
    """Yield two repetitions with the first values of a study, and two with the last."""
    for row in itertools.islice(guess_rows(model, values), 2):
        yield row, row._replace(place=(0, 1), key=_core.row_keys(1, 1, 1, True, 0, 1).item())


def learn(model: OwnModel, rows: Iterable[Row], pairs: Iterable[Pair] | None) -> OwnModel:
    """Call rows until one succeeds, and return the model with its columns. If none does, raise.

    A call that has not asked for repetitions gives `pairs`. If these show a fixed seed, it gets a formula.
    """
    code = cast("Function", model.own_code)
    failures: list[Exception] = []
    for row in rows:
        try:
            _core.check(model.key, row.parameters.reshape(1), row.pool)
        except ValueError as refusal:
            failures.append(refusal)
            continue
        outcome = _call_once(model, code, row).outcome
        if not isinstance(outcome, Exception):
            break
        failures.append(outcome)
    else:
        raise failures[0] from failures[0].__cause__
    warn(*code.found.warnings)
    for column in code.found.columns:
        if column["name"] in code.parameter_names:
            raise TypeError(f"{code.title}: {column['name']} is a parameter, so give the result another name")
    if pairs is not None and _has_fixed_seed(model, code, pairs):
        code.found = code.found._replace(is_exact=True)
        sentence = (
            f"{code.title} has a fixed seed, so it counts as a formula and gets no interval. To repeat it "
            f"with other numbers, give it a parameter `seed` and use that in its place"
            f"{_format_seed_places(code)}"
        )
        warn(notices.about_own_code(code.title, sentence))
    definition = model.definition.copy()
    definition["results"] = code.found.columns
    definition["exact"] = code.found.is_exact
    learned = model.redefined(definition)
    learned.reference = model.reference
    return learned


def _call_once(model: OwnModel, code: Function, row: Row) -> Kept:
    """Call a row unless it is kept already, and keep it. The first that succeeds gives the findings."""
    point = code.at(model, row.parameters, row.pool)
    identity = (point.identify(), row.key)
    if identity not in code.kept:
        try:
            code.kept[identity] = _observe(model, code, point, row)
        except Exception as error:  # noqa: BLE001 - it is the user's code
            code.kept[identity] = Kept(row.place, own_rows.explain(code.title, error), {})
    return code.kept[identity]


def _observe(model: OwnModel, code: Function, point: Point, row: Row) -> Kept:
    before = None if code.found.columns else Reach(code.function)
    bound = {} if before is None else _identify_bound(code.function)
    with code.session():
        began = time.perf_counter()
        results, run_draws = code.call(point, row.key)
        seconds = time.perf_counter() - began
        next_numbers = code.peek_used(row.key)
    if before is None:
        return Kept(row.place, code.convert(results), next_numbers, run_draws.has_drawn)

    left_out = own_left_out.find(results, code.parameter_names)
    usable = {key: value for key, value in results.items() if key not in left_out}
    columns = own_results.describe(usable)
    stored = own_results.convert(columns, frozenset(usable), usable)
    is_given_numbers = bool(code.generators or run_draws.has_drawn or next_numbers)
    hints = own_randomness.read(before.functions, code.function, code.generators)
    seeded = (*hints.seeded, *_list_held_generators(model))
    doubts = _list_doubts(code, before, bound, hints, is_given_numbers)
    warnings = [own_left_out.make_notice(code.title, left_out)] if left_out else []
    warnings += [notices.about_own_code(code.title, f"{code.title} {doubt}") for doubt in doubts]
    digests, now = model.code(), list_code(code.reached)
    code.found = Findings(
        columns,
        is_exact=not (is_given_numbers or seeded or doubts or hints.may_vary),
        used=frozenset(next_numbers),
        seeded=seeded,
        changed=frozenset(name for name in now if now[name] != digests.get(name)),
        warnings=tuple(warnings),
        left_out=frozenset(left_out),
        seconds=seconds,
        is_varied=bool(hints.unseeded and not code.generators),
    )
    return Kept(row.place, stored, next_numbers, run_draws.has_drawn)


def _list_held_generators(model: OwnModel) -> list[str]:
    """Name the parameters with a generator in their value. Each run gets a copy, with the same numbers."""
    return [
        f"in the parameter {name}, which holds a generator"
        for name, values in model.objects.items()
        if Reach(list(values.values()), is_policy=False).has_own_generator
    ]


def _identify_bound(function: object) -> dict[str, Mark]:
    """Identify the values that a callable brings along: positional arguments of a partial, or attributes."""
    if isinstance(function, functools.partial):
        arguments = signature_of(function.func).bind_partial(*function.args).arguments
        return _identify_bound(function.func) | {name: identify(value) for name, value in arguments.items()}
    attributes = getattr(getattr(function, "__self__", function), "__dict__", {})
    return {name: identify(value) for name, value in attributes.items() if not callable(value)}


def _list_doubts(
    code: Function, before: Reach, bound: dict[str, Mark], hints: own_randomness.Hints, is_given_numbers: bool
) -> list[str]:
    """Return why a seed may not repeat a function's runs. `before` and `bound` predate its first row."""
    doubts = []
    after, renewed = Reach(code.function), own_randomness.list_renewed(before.functions)
    shared = sorted(before.shared - {"its object"})  # `bound` has each attribute of a method's object
    changed = [name for name in shared if before.parts[name] != after.parts.get(name)]
    now = _identify_bound(code.function)
    changed += [name for name, mark in bound.items() if name in before.read and now.get(name) != mark]
    growing = [name for name in dict.fromkeys(changed) if name.rpartition(".")[2] not in renewed]
    if before.has_own_generator and not is_given_numbers:
        doubts.append(f"uses a generator from outside, which distlab cannot seed; {USE_PARAMETER}")
    elif growing:
        doubts.append(
            f"changes {', '.join(growing)}, which all its runs share, so a run can depend on those before "
            "it; create or reset that inside the function"
        )
    if hints.unseeded and not code.generators:  # one that is given a generator may make one as a fallback
        doubts.append(
            f"uses a generator without a seed, so a seed does not repeat its runs; {USE_PARAMETER}\n"
            f"  {hints.unseeded[0]}"
        )
    return doubts


def check_repetitions(job: Job, code: Function) -> None:
    """Refuse repetitions of a function whose random numbers all have a fixed seed."""
    if job.keys.shape[1] < 2:
        return

    def make_row(point: int, rep: int) -> Row:
        return Row((point, rep), job.rows[point : point + 1].reshape(()), job.pool, int(job.keys[point, rep]))

    pairs = ((make_row(point, 0), make_row(point, 1)) for point in range(len(job.rows)))
    if _has_fixed_seed(cast("OwnModel", job.model), code, pairs):
        raise FunctionError(
            f"{code.title} has a fixed seed, so all repetitions would be equal. Give it a parameter `seed` "
            f"and use that in its place, or ask for one run with reps=1{_format_seed_places(code)}"
        )


def _has_fixed_seed(model: OwnModel, code: Function, pairs: Iterable[Pair]) -> bool:
    """Whether at every point, both repetitions have the same results, and neither has drawn from its run.

    The rows are kept for the call. Points that fail say nothing, and the call reports them later.
    """
    if not code.found.seeded or code.found.is_varied:
        return False
    may_use_generator = own_randomness.may_use(code.function, code.generators)
    is_fixed = False
    for pair in pairs:
        try:
            _core.check(model.key, pair[0].parameters.reshape(1), pair[0].pool)
        except ValueError:
            continue
        first = _call_once(model, code, pair[0])
        if isinstance(first.outcome, Exception):
            continue
        second = _call_once(model, code, pair[1])
        is_fixed = not (
            may_use_generator
            or first.has_drawn
            or second.has_drawn
            or first.next_numbers != second.next_numbers
            or isinstance(second.outcome, Exception)
            or not own_results.are_equal(first.outcome, second.outcome)
        )
        if not is_fixed:
            code.found = code.found._replace(is_varied=True)
            for earlier, later in itertools.pairwise(sorted(code.kept.values(), key=lambda kept: kept.place)):
                if earlier.place[0] == later.place[0] and later.place[1] == 1:
                    warn_of_reseeding(code, earlier.next_numbers, later.next_numbers)
            break
    return is_fixed


def warn_of_reseeding(code: Function, first: Mapping[str, float], second: Mapping[str, float]) -> None:
    """Warn once if a global generator has the same next number after two repetitions of a point."""
    reseeded = sorted(name for name, _ in first.items() & second.items())
    if not reseeded or not code.found.seeded:
        return
    calls = " and ".join(f"{name}.seed" for name in reseeded)
    sentence = (
        f"{code.title} calls {calls}, so all repetitions draw the same numbers there. Remove that call, "
        f"since distlab seeds each run{_format_seed_places(code)}"
    )
    code.found = code.found._replace(seeded=())
    warn(notices.about_own_code(code.title, sentence))


def _format_seed_places(code: Function) -> str:
    """Return the first places that may fix a seed, each on a line of its own, to end a message."""
    return "".join(f"\n  {place}" for place in code.found.seeded[:3])
