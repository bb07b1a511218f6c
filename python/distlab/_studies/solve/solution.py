"""Where does a model reach a target? For exact models a bracket is refined by whole grids; for random ones
see `stochastic`, and with goals `limits`."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Mapping, Sequence
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab import _core
from distlab._base import codes, units
from distlab._base.aliases import Array, Axes, Quantity
from distlab._base.checks import DEFAULT_SEED, naming, real, short, warn
from distlab._base.descriptors import Field
from distlab._base.notices import Notice
from distlab._diagnostics.collect import refuse_idle
from distlab._diagnostics.studies import HasWarnings, keeps_warnings, pass_on
from distlab._engine.run import run
from distlab._inputs import design, dotted, of_preset
from distlab._inputs import params as _params
from distlab._inputs.call import find_with, resolve
from distlab._inputs.mechanisms import find_shared_switches
from distlab._inputs.model import Model
from distlab._inputs.whole_call import collects_files, names_all_unknown
from distlab._outputs import named, omitted, unanswered
from distlab._studies.solve import limits, report, span
from distlab._studies.solve.line import Line
from distlab._studies.solve.stochastic import Search
from distlab._studies.space import cautions, policies
from distlab._studies.space import goals as _goals
from distlab._studies.space.factor import refuse_whole_share
from distlab._studies.whatif import steady

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

ROUND = 65
ROUNDS = 60
REPR_MAX = 100


class Solution(HasWarnings):
    """The answer of :func:`solve`.

    Attributes
    ----------
    value : float or int
        The parameter (SI units; also ``float(solution)``).
    interval : (low, high)
        The 95 % confidence interval of the value: what the runs do not rule out. A limit that they do not
        determine within `between` is infinite. Of an exact model, both are the value.
    confirmed : bool
        False if the runs have not settled, leave a limit open, or cannot tell an integer from the next.
    notes : tuple of str
        What limits the answer, as sentences.
    reached : float
        The column at this value.
    failed_share : float or None
        If the column or that of a goal is a latency: the share of the requests that fail at this value.
    run : Run
        A run with this value.
    sweep : Sweep or None
        Of a random model: the answer's neighbour and the answer, with intervals.
    curves : dict
        For the column and that of each goal, the rows (parameter, mean, low, high) that the search ran.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    # A solution from an earlier version has these values.
    sign: str | None = None
    goals: Sequence[_goals.Goal] = ()
    curves: Mapping[str, Array] = MappingProxyType({})
    latency: str | None = None
    failed_share: float | None = None
    interval: tuple[Any, Any] = (math.nan, math.nan)
    confirmed = True
    notes: tuple[str, ...] = ()
    _bounds = unanswered.ON_SUCCESS
    _counts_failures = False

    def __init__(
        self,
        model: Model,
        vary: str,
        column: str,
        target: float,
        value: float,
        run: Run,
        sweep: Sweep | None = None,
        bounds: unanswered.Bounds = unanswered.ON_SUCCESS,
    ) -> None:
        self.model, self.vary, self.column, self.target, self.run = model, vary, column, target, run
        self.value: Any = value  # an int or a float, as the parameter is
        self.reached, self.sweep, self._bounds = run[column], sweep, bounds
        if sweep is not None:
            self.reached = self._at_answer(unanswered.stats(sweep, column, bounds)["mean"])

    def _at_answer(self, values: Array) -> float:
        """Of the values of the sweep, that of the answer; it lies between them if it is none of them."""
        between = self.sweep is not None and self.sweep.coords[self.vary][-1] != self.value
        return float(np.mean(values) if between else np.ravel(values)[-1])

    @overload
    def plot(self, ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the column along the parameter, and below it the goals and the share of failed requests.

        With `ax`, only the column is drawn, into these matplotlib axes.
        """
        return report.picture(self, ax, slide)

    def __float__(self) -> float:
        return float(self.value)

    def __str__(self) -> str:
        return report.of(self).text()

    def __bool__(self) -> bool:
        return bool(self.confirmed)

    def __repr__(self) -> str:
        reached = units.value_text(self.reached, self.model.column(self.column), 4 if self.model.exact else 3)
        text = f"{report.setting(self)} gives {self.column} = {reached}"
        if self.latency and (failing := omitted.phrase(self.model, self.latency, self.failed_share)):
            return f"<distlab solution: {text}; {failing}>"
        return f"<distlab solution of {self.model.name}: {text}>"[:REPR_MAX]

    def _repr_html_(self) -> str:
        return report.of(self).html()


@names_all_unknown()
@keeps_warnings
@collects_files
def solve(
    model: str | Model,
    /,
    *,
    vary: str,
    between: tuple[Quantity, Quantity],
    column: str,
    target: Quantity,
    goals: str | Sequence[str] | None = None,
    reps: int | None = None,
    seed: int | None = DEFAULT_SEED,
    threads: int | None = None,
    executor: object = None,
    checkpoint: str | os.PathLike[str] | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
    token: object = None,
    **params: Any,
) -> Solution:
    """The value of one parameter at which a column of a model reaches a target.

    Parameters
    ----------
    vary : str
        A number parameter of the model, a cell such as "db.workers", or an argument of your policy such as
        "retry.credit". Of a distribution the mean is varied: the given or default one is scaled, and keeps
        its shape.
    between : (low, high)
        Where to look, SI units or text with units. The column must be below the target at one end and above
        it at the other. Of several crossings the one nearest to low is found; a random model should have one.
    column : str
        A column of the model, or of one service, such as "db.utilisation".
    target : float or str
        SI units, or text with a unit such as "50ms". With a sign, as in "<= 50ms", the answer meets it.
    goals : str or list of str, optional
        Further conditions, such as "success_ratio >= 99%". The answer is the value nearest to the crossing,
        on the side that meets the target, at which all of them hold. A latency meets its target from below,
        a throughput or success ratio from above; the target of another column needs a sign.
        A failed request counts as infinitely slow, unless a goal bounds the failures; a latency is then that
        of the answered requests. A mean needs such a goal if any request can fail.
    reps, seed, threads, executor
        As in ``dl.sweep``, for random models. For an integer, the repetitions are doubled until the
        intervals of the answer and its neighbour exclude the target. For a real number, more `reps` narrow
        its interval.
    checkpoint, progress, token
        As in ``dl.sweep``, but the checkpoint is a directory.

    Returns
    -------
    Solution
        Without goals and sign, the value of an integer parameter is the first one at or past the crossing.

    Warns
    -----
    DistlabWarning
        The runs do not confirm the answer.

    Examples
    --------
    >>> dl.solve("queueing.station", vary="servers", between=(1, 100), column="latency_p99", target="80ms",
    ...          arrival_rate=900, service="lognormal(median=5ms, sigma=1)")
    """
    call = {"seed": seed, "threads": threads, "executor": executor, "token": token}
    call |= {"checkpoint": checkpoint, "progress": progress}
    return _solve(model, params, vary, between, column, target, goals, reps, call)


def _solve(
    model: str | Model,
    params: dict[str, Any],
    vary: str,
    between: tuple[Quantity, Quantity],
    column: str,
    target: Quantity,
    goals: str | Sequence[str] | None,
    reps: int | None,
    call: dict[str, Any],
) -> Solution:
    """Check the question, search, and examine the answer. call: the options of the sweeps."""
    own_keywords = {str(vary): "varied"} | params
    unchanged = of_preset.list_unchanged(model, own_keywords)
    model, params = _fixed(model, vary, between, params)
    model, plan, vary, name = _resolved(model, vary, column, params)
    field, wanted = model.field(vary), _goals.parse(model, goals)
    for goal in wanted:
        if dotted.is_dotted(goal.column):
            named.locate(model, goal.column, plan.rows, plan.pool)
    sign, level = _target(model, name, target, bool(wanted))
    field, low, high = _bounds(model, field, between)
    untouched = of_preset.list_untouched(model.name, own_keywords, unchanged)
    with of_preset.treating_as_untouched(untouched):
        both_ends = resolve(model, params | {vary: [low, high]}, check=False)
        refuse_idle(both_ends)
    params = params | find_shared_switches(both_ends)
    all_goals = [_goals.Goal(name, None, name, sign or "", "value", level), *wanted]
    bounds = unanswered.find_bounds(all_goals)
    line = Line(model, field, [goal.column for goal in all_goals], bounds, params, plan, reps, **call)
    with line.sweeps:
        value, answer = _search(line, name, sign, level, wanted, (low, high))
        first_failure = line.explain_first_failure(value, all_goals)
        if first_failure and not line.whole:
            raise ValueError(first_failure)
        interval = span.around(line, answer) if answer else (value, value)
    with of_preset.treating_as_untouched(untouched):
        one = run(model, seed=1 if model.exact else line.sweeps.seed, **params, **{vary: value})
    pass_on(notice for notice in one.warnings if notice.code != "unused")  # these apply at other values
    found = Solution(model, vary, name, level, value, one, answer.pair if answer else None, bounds)
    found.sign, found.goals, found.curves = sign, tuple(wanted), line.curves()
    found.interval, found._counts_failures = interval, line.counts_failures
    if answer:
        steady.examine(answer.pair, call["threads"], call["token"])
        _mention_doubts(found, answer)
    _mention_failures(found, line.latency)
    found.notes += (f"{first_failure[0].upper()}{first_failure[1:]}.",) if first_failure else ()
    return found


def _search(
    line: Line,
    name: str,
    sign: str | None,
    level: float,
    wanted: list[_goals.Goal],
    ends: tuple[float, float],
) -> tuple[float, span.Found | None]:
    """The value of the parameter and, if the model is random, the runs behind it."""
    model, answer = line.model, None
    if sign is not None:
        said = f"{name} {sign} {units.value_text(level, model.column(name))}"
        first = _goals.Goal(said, None, name, sign, "value", level)
        answer = limits.Walk(line, [first, *wanted]).answer(*ends)
    elif not model.exact:
        search = Search(line, name, level)
        answer = search.settle(*search.bracket(*ends), ends)
    exactly = _integers if line.whole else _reals
    value = answer.value if answer else exactly(_Column(line, name), level, *ends)
    return value, None if model.exact else answer


def _fixed(
    model: str | Model, vary: str, between: object, own: dict[str, Any]
) -> tuple[Model, dict[str, Any]]:
    """The model and its parameters. Of a preset's value for `vary`, only a distribution's shape is kept."""
    # An end with a fraction tells a function that its parameter is no integer.
    found, params = find_with(model, own, {vary: between} if isinstance(vary, str) else {})
    is_from_preset = isinstance(vary, str) and vary in params and vary not in own
    if is_from_preset and found.field(vary).type != "distribution":
        del params[vary]
    return found, params


def _target(model: Model, column: str, target: Quantity, needs_sign: bool) -> tuple[str | None, float]:
    """The sign of a target, if it has or needs one, and its value."""
    sign, level = None, target
    if isinstance(target, str):
        signed = limits.SIGNED.fullmatch(target)
        sign, text = signed.groups() if signed else (None, target)
        with naming("target"):
            level = _core.quantity(text, model.column(column).unit)
    level = real("target", level, -math.inf, math.inf)
    return sign or (limits.usual_sign(model.column(column), target) if needs_sign else None), level


def _mention_doubts(found: Solution, answer: span.Found) -> None:
    """Record what limits the answer of a random model, and warn once if it is not confirmed."""
    model, pair = found.model, answer.pair
    results = {goal: _goals.result_at(goal, pair, 1, found._bounds) for goal in answer.goals}
    of_runs = [goal for goal, result in results.items() if _goals.is_about_the_runs(model, goal, result)]
    needed = {
        goal: _goals.reps_to_prove(goal, pair, 1, pair.confidence, found._bounds) for goal in answer.goals
    }
    bounds = [_goals.unproven(model, goal, pair.reps, reps) for goal, reps in needed.items() if reps]
    doubts = [f"{answer.doubt}."] if answer.doubt else []
    is_open = sum(map(math.isinf, found.interval))
    if is_open > bool(of_runs) and not doubts:
        side = "from below" if math.isinf(found.interval[0]) else "from above"
        where = "on either side" if is_open == 2 else side
        remedy = "" if bounds else "; raise reps, make the runs longer, or widen between"
        doubts.append(f"{pair.reps} repetitions do not limit {found.vary} {where}{remedy}.")
    doubts += bounds if doubts else []
    unsettled = cautions.unsettled(pair).get(1)
    doubts += [f"At the answer, {unsettled}."] if unsettled else []
    found.confirmed, found.notes = not doubts, tuple(doubts)
    if of_runs and is_open:
        names = " and ".join(dict.fromkeys(goal.column for goal in of_runs))
        caution = f"The limit on {names} is about the {pair.reps} runs made; more can move the answer."
        found.notes += (caution,)
    if unsettled and any(notice.code in ("overload", "unsettled") for notice in found.run.warnings):
        doubts.pop()  # the warning of the run says why
        unsettled = None
    if doubts:
        sentence = " ".join(doubts).removesuffix(".")
        warn(Notice("unsettled" if unsettled else "precision", sentence, (found.column,), source=model.name))


def _mention_failures(found: Solution, latency: str | None) -> None:
    """Record the share of the requests that fail at the answer, if it is about a latency."""
    share = None if latency is None else omitted.failed_share(found.sweep or found.run, latency)
    if latency is None or share is None:
        return
    found.latency, found.failed_share = latency, found._at_answer(share)


def _resolved(
    model: Model, vary: str, column: str, params: dict[str, Any]
) -> tuple[Model, design.Plan, str, str]:
    """The model with the parts that `params` gives it, their plan, the full names of `vary` and `column`."""
    fixed = {name: value for name, value in params.items() if not _params.is_axis(value)}
    plan = resolve(model, fixed, check=False)
    model = plan.model
    if model.field(vary).type == "distribution":
        vary += dotted.MEAN
    field, name = model.field(vary), model.column(column).name
    codes.refuse_mean(model.column(name))
    if dotted.is_dotted(name):
        named.locate(model, name, plan.rows, plan.pool)
    if field.type not in ("double", "int"):
        raise ValueError(f"solve can vary numbers only, and {vary} is a {field.type}")
    if vary in params:
        raise ValueError(f"{vary} is what solve varies; it cannot be given too")
    for word, value in params.items():
        if _params.is_axis(value) or isinstance(value, design.Axis):
            raise TypeError(f"solve: {word} takes one value, not {short(value)}")
    return model, plan, vary, name


def _bounds(model: Model, field: Field, between: tuple[Quantity, Quantity]) -> tuple[Field, float, float]:
    """The setting and the two ends of the range to search, checked and in SI units."""
    if not isinstance(between, (tuple, list)) or len(between) != 2:
        raise TypeError(f"between must be a pair (low, high), not {short(between)}")
    refuse_whole_share(model, field, between)
    field = policies.with_range(field, between) if field.argument else field
    low, high = (_params.convert(model, field, end) for end in between)
    if not low < high:
        raise ValueError(f"between = {short(between)} must be a pair with low < high")
    return field, low, high


class _Column:
    """The column as a function of the varied parameter, over whole arrays."""

    def __init__(self, line: Line, column: str) -> None:
        self.line, self.column, self.model, self.field = line, column, line.model, line.field

    def __call__(self, values: Array) -> Array:
        self.line.sweep(values)
        return np.array([self.line.mean(value, self.column) for value in values.tolist()])


def _bracket(column: _Column, target: float, grid: Array) -> tuple[float, float]:
    """The first interval of the grid in which the column crosses the target."""
    values = column(grid)
    side = np.sign(values - target)
    at = np.flatnonzero(side == 0)
    change = np.flatnonzero(side[:-1] * side[1:] < 0)
    if at.size and (not change.size or at[0] <= change[0]):
        return grid[at[0]], grid[at[0]]
    if not change.size:
        about, field = column.model.column(column.column), column.field
        ends = [
            f"{units.value_text(v, about)} at {units.value_text(x, field)}"
            for x, v in ((grid[0], float(values[0])), (grid[-1], float(values[-1])))
        ]
        raise ValueError(
            f"{column.column} does not reach {units.value_text(target, about)} between them: "
            f"it is {ends[0]} and {ends[1]} ({field.name}){column.line.explain_infinite()}"
        )
    return grid[change[0]], grid[change[0] + 1]


def _reals(column: _Column, target: float, low: float, high: float) -> float:
    for _ in range(ROUNDS):
        grid = np.unique(np.linspace(low, high, ROUND))
        if grid.size < 3:
            break
        low, high = _bracket(column, target, grid)
        if low == high or high - low <= 2 * np.spacing(max(abs(low), abs(high))):
            break
    ends = np.unique([low, high])
    return float(ends[np.argmin(np.abs(column(ends) - target))])


def _integers(column: _Column, target: float, low: float, high: float) -> int:
    while True:
        grid = np.unique(np.linspace(low, high, ROUND).round().astype(np.int64))
        left, right = _bracket(column, target, grid)
        if right - left <= 1:
            return int(right)
        low, high = int(left), int(right)
