"""Differences between variants, with confidence intervals.

With common random numbers, repetition k of two variants has the same arrivals and the same random events. The
difference of such a pair varies much less than either value. Without them there are no pairs.

The values themselves are those of ``stats``, for example quantiles of merged histograms, and the intervals
come from the same estimator (<distlab/estimator.h>). Exact models have no intervals. In the difference of a
latency, a failed request counts as infinitely slow; see unanswered.py.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._base import codes, grid, intervals, units
from distlab._base.checks import boolean, real, short, unknown
from distlab._base.descriptors import Field
from distlab._base.notices import Notice
from distlab._base.structs import fitted
from distlab._inputs.model import COMPARE_STORES, Model
from distlab._outputs import (
    compared_warnings,
    counts,
    design_defaults,
    design_table,
    differing,
    leading,
    limits,
    merged,
    omitted,
    run_length,
    unanswered,
)
from distlab._outputs.layout import Origin
from distlab._outputs.one_run import OneRun
from distlab._outputs.results import STATS, Sweep
from distlab._outputs.run import Run
from distlab._outputs.stored import Explainable, Stored

if TYPE_CHECKING:
    from distlab._plots.request import Columns
    from distlab._stage.linked import LinkedView

PICKLED_ROWS = 16  # of the table of a test bed


class Comparison(Stored, Explainable):
    """Differences between variants and a baseline.

    Attributes
    ----------
    model : Model
    over : str
        The dimension whose values are compared, or "sweep" if two sweeps are compared.
    baseline
        The value of the baseline on this dimension.
    labels : array
        The values of the variants on this dimension.
    dims, coords, shape
        Dimensions of all arrays returned: ``over``, then the other dimensions of the sweep.
    paired : bool
        Whether the differences are those of pairs with common random numbers. False: Welch intervals.
    confidence : float
        Confidence level of the intervals.
    reps : int or tuple of int
        Number of repetitions, for each sweep if they differ.
    warnings : tuple
        Those of the sweeps. Their ``points`` are the rows of ``table`` in which either side is concerned.
    """

    _trials: frozenset[str] = frozenset()  # ratios that count at most one case in each run
    _sweeps: tuple = ()  # those that were compared; not in pickles
    _kept: dict | None = None  # in a pickle instead: what `_estimates` gives for each column
    _kept_with_failures: dict | None = None  # and what `_sides_with_failures` gives
    _bounds = unanswered.NO_BOUNDS  # those of the what-if that this comparison belongs to
    model: Model
    origin: Origin | None = None
    warnings: tuple[Notice, ...] = ()
    _differing: tuple = ()  # and what `_settings` gives
    _design_table: design_table.DesignTable | None = None  # and what `_tabulate_designs` gives
    _value_warnings: tuple[Notice, ...] = ()  # see `compared_warnings`
    _good_runs: dict[str, np.ndarray] | None = None  # of both sides of each difference; not in older pickles

    def __init__(
        self,
        model,
        over,
        baseline,
        labels,
        dims,
        coords,
        about,
        a,
        b,
        points,
        paired,
        confidence,
        origin=None,
        trials=frozenset(),
    ):
        self.model, self.over, self.baseline, self.labels = model, over, baseline, labels
        self.dims, self.coords, self._about = (over, *dims), {over: labels, **coords}, about
        self.shape = tuple(len(self.coords[d]) for d in self.dims)
        self.paired, self.confidence = paired, confidence
        self.reps = a.shape[-1] if a.shape[-1] == b.shape[-1] else (a.shape[-1], b.shape[-1])
        self._a, self._b, self._points, self._cache, self.origin = a, b, points, {}, origin
        self._trials = trials

    def __getstate__(self):
        state = {name: value for name, value in super().__getstate__().items() if name != "_sweeps"}
        if self._sweeps and not self._is_exact:
            state["_kept"] = {name: self._estimates(name) for name in self.model.columns.names}
        if self._sweeps:
            state["_kept_with_failures"] = {
                name: sides for name in self.model.columns.names if (sides := self._sides_with_failures(name))
            }
        if self.model._summary:
            state["_design_table"] = self._tabulate_designs(PICKLED_ROWS)
        return state | {"_differing": self._settings(), "_cache": {}}

    def __setstate__(self, state):
        """What a pickle holds; columns that the model has gained since are NaN."""
        state = dict(state)
        if "stored" not in state:
            from distlab._stored.results import add_version

            add_version(state)
        version = state.pop("stored")["version"]
        self.__dict__.update(state, _cache={})
        if self._a.dtype.names != tuple(self.model.columns.names):
            from distlab._stored.verdicts import upgrade_comparison

            vars(self).update(upgrade_comparison(state, self.model.metrics))
        columns, there = self.model.columns, self._a.dtype.names
        origin = Origin(self.model, version, "a pickled comparison").after(self.origin)
        origin.metrics += dict.fromkeys(
            c.metric for c in columns if c.name not in there and c.metric not in origin.metrics
        )
        dtype = np.dtype([(name, np.float64) for name in columns.names])
        every = (fitted(array, dtype, base=np.nan) for array in (self._a, self._b, *self._points))
        self._a, self._b, *points = every
        self._points, self.origin = tuple(points), origin or None

    def field(self, name):
        """The description of a dimension (dict)."""
        if name not in self._about:
            return Field(name=name, unit=None, display=None, doc=name)
        if self._sweeps:
            return self._sweeps[0].field(name)
        return Field({**(self.model.fields.get(name) or {}), **self._about[name]})

    def column(self, name):
        """The description of a column (dict)."""
        return self.model.column(name)

    def difference(self, column):
        """Variant minus baseline for a column, SI units.

        Returns a dict with mean, low, high, se and n, arrays of shape ``shape``. In a latency, a failed
        request counts as infinitely slow. If both sides are then infinite, the one with clearly more failures
        is infinitely slower; if neither has more, this is the difference of the answered requests.
        """
        return self._each("difference", column)

    def ratio(self, column):
        """Variant divided by baseline for a column. Failed requests count as in ``difference``.

        Returns a dict with mean, low, high, se and n, arrays of shape ``shape``.
        """
        return self._each("ratio", column)

    def means(self, column):
        """The values of the baseline (shape ``shape[1:]``) and of the variants (shape ``shape``) for a
        column."""
        name = self.column(column).name
        codes.refuse_mean(self.column(name))
        base, value = self._sides(name, Sweep.mean) if "." in name else (p[name] for p in self._points)
        return base.copy(), value.copy()

    def _sides(self, name, read):
        """What ``read(sweep, name)`` gives for the baseline and for the variants."""
        if not self._sweeps:
            raise ValueError(f"a stored comparison has no column {name}; compare the sweeps again")
        a, *b = (np.asarray(read(sweep, name)) for sweep in self._sweeps)
        if b:
            return a, b[0][None]
        a = np.moveaxis(a, self._sweeps[0].dims.index(self.over), 0)
        base = grid.locate(self.over, self._sweeps[0].coords[self.over], self.baseline)
        return a[base, ...], np.delete(a, base, axis=0)

    def _of(self, *sweeps):
        self._sweeps = sweeps
        baseline, variants = self._sides("", lambda sweep, _: np.arange(sweep.points).reshape(sweep.shape))
        self._value_warnings = compared_warnings.number_by_value(sweeps, np.append(baseline, variants))
        self.warnings = compared_warnings.number_by_difference(
            self._value_warnings, baseline.size, variants.size
        )
        self._good_runs = {
            "good_runs": sweeps[-1].data.good_runs[variants.ravel()],
            "baseline_good_runs": sweeps[0].data.good_runs[np.resize(baseline, variants.size)],
        }
        return self

    @property
    def _is_of_two(self) -> bool:
        """Whether two sweeps are compared, and not the values of a dimension."""
        return self.over == "sweep" and self.over not in self._about

    def _settings(self) -> tuple[differing.Setting, ...]:
        """Those in which two sweeps differ. An older pickle does not know them."""
        if len(self._sweeps) == 2 and not self._differing:
            self._differing = tuple(differing.settings(*self._sweeps))
        return self._differing

    def _tabulate_designs(self, most: int) -> design_table.DesignTable | None:
        """Of a test bed, the speed and the price of all sides, in at most so many rows."""
        if not (self._sweeps and self.model._summary):
            return self._design_table
        if self._is_of_two:
            names = [self.baseline, *self.labels.tolist()]
            table = design_table.make_of_sides(self._sweeps, names, most)
            return table._replace(defaults=tuple(design_defaults.describe_sides(self._sweeps, names)))
        (sweep,) = self._sweeps
        table = design_table.make(sweep, design_table.choose_points(sweep, most, self.over))
        return table._replace(defaults=tuple(design_defaults.describe(sweep)))

    def _leading(self) -> list[leading.Change]:
        """The columns that changed most."""
        if "leading" not in self._cache:
            self._cache["leading"] = leading.changes(self)
        return list(self._cache["leading"])

    def differs(self, column):
        """Whether the interval of the difference excludes 0: a bool array of shape ``shape``.

        For exact models: whether the difference is not 0. Note that among many differences, some intervals
        exclude 0 by chance.
        """
        d = self.difference(column)
        return (d["low"] > 0) | (d["high"] < 0)

    def _each(self, what, column):
        name = self.column(column).name
        out = self._of_answers(what, name)
        if ("all", what, name) not in self._cache:
            self._cache["all", what, name] = self._count_failures(what, name, out)
        return {s: self._cache["all", what, name][..., i].copy() for i, s in enumerate(STATS)}

    def _of_answers(self, what, name):
        """The STATS of a difference or ratio of the column as it is reported: shape (*shape, 5)."""
        base, value = self.means(name)
        if (what, name) not in self._cache:
            with np.errstate(divide="ignore", invalid="ignore"):
                point = value / base if what == "ratio" else value - base
            self._cache[what, name] = (
                self._exact(point) if self._is_exact else self._intervals(what, name, point)
            )
        return self._cache[what, name]

    def _sides_with_failures(self, name):
        """The baseline and the variants as ``unanswered.sides`` gives them; None if nothing fails."""
        if not self._sweeps:
            return (self._kept_with_failures or {}).get(name)
        if all(unanswered.failed_shares(sweep, name, self._bounds) is None for sweep in self._sweeps):
            return None
        return self._sides(name, self._side_with_failures)

    def _side_with_failures(self, sweep: Sweep, name: str) -> np.ndarray:
        """Return ``unanswered.sides``. Beside random runs, an exact value counts as in `_side_of`."""
        sides = unanswered.sides(sweep, name, self._bounds, self.confidence)
        if self._is_exact or not sweep.model.exact:
            return sides
        failed = np.repeat(sides[..., -1:], max(sweep.reps, 2), axis=-1)
        return np.concatenate([np.repeat(sides[..., :1], 4, axis=-1), np.zeros_like(failed), failed], axis=-1)

    def _count_failures(self, what, name, of_answers):
        """Correct what `_of_answers` gives for the requests that have failed."""
        if not (sides := self._sides_with_failures(name)):
            return of_answers
        a, b = sides
        out = of_answers.copy()
        for at in np.ndindex(self.shape):
            *numbers, n = of_answers[at].tolist()
            answered = intervals.Interval(*numbers, int(n))
            within = self.model._range(name)
            out[at] = unanswered.contrast(
                what, a[at[1:]], b[at], answered, within, self.confidence, self.paired
            )
        return out

    @property
    def _is_exact(self) -> bool:
        """Whether both sides are exact. A pickle has estimates only if one is not."""
        return self.model.exact and not self._kept and all(sweep.model.exact for sweep in self._sweeps)

    def _exact(self, point):
        """Intervals of width 0 for exact models: shape (*shape, 5)."""
        known = np.where(np.isnan(point), np.nan, 0.0)
        return np.stack([point, point, point, known, np.full(self.shape, float(self._b.shape[-1]))], axis=-1)

    def _estimates(self, name):
        """The baseline and the variants as ``merged.sides`` gives them; None if a pickle lacks them."""
        if self._sweeps or "." in name:
            return self._sides(name, self._side_of)
        return (self._kept or {}).get(name)

    def _side_of(self, sweep: Sweep, name: str) -> np.ndarray:
        """Return ``merged.sides``. An exact value counts as runs that agree; an interval needs two."""
        sides = merged.sides(sweep, name, self.confidence)
        if not sweep.model.exact:
            return sides
        influences = np.zeros((*sweep.shape, max(sweep.reps, 2)))
        return np.concatenate([np.repeat(sides[..., :1], 4, axis=-1), influences], axis=-1)

    def _intervals(self, what, name, point):
        """Mean, low, high, se and n: shape (*shape, 5)."""
        estimates = self._estimates(name)
        a, b = estimates or (self._a[name], self._b[name])
        a = np.broadcast_to(a, (*self.shape, a.shape[-1])).reshape(-1, a.shape[-1])
        within = self.model._range(name)
        within = within._replace(outcome=within.outcome or name in self._trials)
        out, level, points = [], self.confidence, point.reshape(-1).tolist()
        for x, y, at in zip(a, b.reshape(-1, b.shape[-1]), points, strict=True):
            if estimates:
                sides = intervals.Side.of(x), intervals.Side.of(y)
                out.append(intervals.between(what, *sides, within, level, paired=self.paired))
            else:
                out.append(intervals.contrast(what, x, y, within, level, paired=self.paired, point=at))
        return np.array(out, np.float64).reshape(*self.shape, len(STATS))

    def table(self, column=None):
        """The differences of a column as a list of dicts.

        Each has the coordinates, baseline, value, difference, low, high, ratio and differs.
        """
        name = self.column(column or self.main_column).name
        base, value = self.means(name)
        base = np.broadcast_to(base, self.shape).reshape(-1)
        d, r, hit = self.difference(name), self.ratio(name), self.differs(name).reshape(-1)
        rows = []
        for k, at in enumerate(np.ndindex(self.shape)):
            row = {dim: self.coords[dim][i].item() for dim, i in zip(self.dims, at, strict=True)}
            row |= {"baseline": float(base[k]), "value": float(value.reshape(-1)[k])}
            row |= {
                "difference": float(d["mean"][at]),
                "low": float(d["low"][at]),
                "high": float(d["high"][at]),
            }
            row |= {"ratio": float(r["mean"][at]), "differs": bool(hit[k])}
            rows.append(row)
        return rows

    def frame(self, column=None):
        """``table`` as a pandas DataFrame, with good runs and warnings."""
        from distlab._outputs.export import comparison_frame

        return comparison_frame(self, column)

    def plot(self, column=None, ax=None, *, title=None, slide=False):
        """Plot what changed most, or the differences of one column.

        By default it shows up to three columns that changed beyond the noise, failures first, with the values
        of both sides and their difference. With ``column`` or ``ax`` it is a forest plot of that column, or
        of the main one. ``title`` replaces the finding above it; ``slide`` makes it 16:9, with large letters.

        Returns a Picture, or the axes if ``ax`` is given.
        """
        from distlab._plots.pictures import plot_compare

        return plot_compare(self, column, ax, title=title, slide=slide)

    def show(self, *, x: str | None = None, y: Columns | None = None, hue: str | None = None) -> LinkedView:
        """Both sides as curves, and two of their runs side by side; this is ``dl.show(comparison)``."""
        from distlab._stage.linked import of_comparison

        return of_comparison(self, x, y, hue, None)

    def summary(self, column=None):
        """The differences of a column as a text table, in display units.

        Without a column it begins with what changed most, and then shows the main column.
        """
        from distlab._pages.comparison import compare_text

        return compare_text(self, column)

    def _notes(self, *columns: str) -> list[str]:
        """The sentences below a table or plot: why a limit is open, what a maximum is, and what fails."""
        found = [line for sweep in self._sweeps for line in limits.remarks(sweep, list(columns))]
        found += [line for sweep in self._sweeps for line in run_length.remarks(sweep, columns)]
        found += [field.doc for field, *_ in self._settings() if field.name == differing.CODE]
        if failed := sum(len(sweep.data.failures) for sweep in self._sweeps):
            found.append(f"{failed} of the runs ended with an error; see the failures of the sweep.")
        for column in columns:
            shares = self._left_out(column)[1]
            is_counted = bool(self._sides_with_failures(column))
            if is_counted or (shares >= omitted.NOTABLE).any():
                found.append(omitted.sentence(self.model, column, shares))
            found += [unanswered.IN_COMPARISONS] if is_counted else []
        return list(dict.fromkeys(found))

    def _left_out(self, column: str) -> tuple[omitted.LeftOut | None, np.ndarray]:
        """What a latency leaves out, and that share at all points of the baseline, then of the variants."""
        rule = omitted.left_out(self.model, column)
        if rule is None or set(rule.columns) & set(self.unrecorded):
            return None, np.empty(0)
        return rule, rule.share([np.append(*self.means(name)) for name in rule.columns])

    def __repr__(self):
        kind = "paired" if self.paired else "unpaired"
        baseline = units.value_text(self.baseline, self.field(self.over))
        text = f"<distlab comparison of {self.model.name} over {self.over}, baseline {baseline}, {kind}>"
        return text if len(text) <= 100 else text[:97] + "..."

    def __str__(self) -> str:
        return str(self.summary())

    def _repr_html_(self):
        from distlab._pages.comparison import compare_html

        return compare_html(self)


def _trials(*sweeps):
    """The ratios that count at most one case in each run."""
    ratios = [metric.name for metric in sweeps[0].model.metrics if metric.type == "ratio"]
    return frozenset(
        n for n in ratios if all(np.isin(s.data.metrics[n]["den"], (0, 1)).all() for s in sweeps)
    )


def compare(a, b=None, /, *, over=None, baseline=None, confidence=None, paired=None):
    """Compare the variants of a sweep, or two sweeps, with confidence intervals of the differences.

    Parameters
    ----------
    a, b : Sweep or Run
        One sweep and ``over``, or two sweeps of the same model on the same grid. In this case ``a`` is the
        baseline. Two runs count as sweeps of one repetition, which cannot tell an effect from noise.
    over : str
        Dimension whose values are compared, such as "servers".
    baseline : optional
        Value on this dimension with which the others are compared, by default the first one.
    confidence : float between 0 and 1, optional
        Confidence level, by default that of the sweep.
    paired : bool, optional
        Whether to compare repetition by repetition, which gives much narrower intervals but needs common
        random numbers. By default this is done if possible. False: Welch intervals.

    Returns
    -------
    Comparison
    """
    if isinstance(a, Run) and isinstance(b, Run):
        a, b = OneRun(a), OneRun(b)
    for name, value in (("first argument", a), ("second argument", b)):
        if not isinstance(value, Sweep) and not (name[0] == "s" and value is None):
            raise TypeError(f"compare: the {name} must be a Sweep, not {short(value)}; two runs also work")
    confidence = a.confidence if confidence is None else real("confidence", confidence, 0, 1, closed=False)
    if b is not None:
        if over is not None or baseline is not None:
            raise ValueError("compare: over and baseline can only be used with a single sweep")
        return _two(a, b, confidence, paired)
    if not isinstance(over, str) or over not in a.dims:
        raise unknown("compare: over must be a dimension of the sweep:", over, a.dims)
    k, values = a.dims.index(over), a.coords[over]
    if len(values) < 2:
        raise ValueError(f"compare: {over} has only one value, so there is nothing to compare")
    base = 0 if baseline is None else grid.locate(over, values, a._coordinate(over, baseline))
    array, points = np.moveaxis(a.array, k, 0), np.moveaxis(a.mean(), k, 0)
    rest = [i for i in range(len(values)) if i != base]
    dims = [d for d in a.dims if d != over]
    return Comparison(
        a.model,
        over,
        values[base].item(),
        values[rest],
        dims,
        {d: a.coords[d] for d in dims},
        a.about,
        array[base],
        array[rest],
        (points[base], points[rest]),
        _pairs(paired, a.crn, "the sweep has crn=False"),
        confidence,
        a.origin,
        _trials(a),
    )._of(a)


def _pairs(asked, possible, why):
    if asked is None:
        return possible
    if boolean("paired", asked) and not possible:
        raise ValueError(
            f"compare: paired=True needs common random numbers, but {why}; leave it out for Welch intervals"
        )
    return bool(asked)


def _are_equal(one: np.ndarray, other: np.ndarray) -> bool:
    """Whether two axes have the same values. Among numbers, None is NaN."""
    return np.array_equal(one, other, equal_nan=one.dtype.kind == other.dtype.kind == "f")


def have_same_grid(a: Sweep, b: Sweep) -> bool:
    return a.dims == b.dims and all(_are_equal(a.coords[d], b.coords[d]) for d in a.dims)


def _two(a, b, confidence, paired):
    if a.model.name != b.model.name:
        names = [a.model.name, b.model.name]
        are_stores = all(side.model.adapter and "fsync_bytes" in side.model.fields for side in (a, b))
        hint = f'; {COMPARE_STORES.format(names)}.compare("model")' if are_stores else ""
        raise ValueError(f"compare: the sweeps have different models, {' and '.join(names)}{hint}")
    if not have_same_grid(a, b):
        raise ValueError(f"compare: the grids differ ({a!r} and {b!r}); use sel() to select a common part")
    a, b = counts.alike([a, b])
    matched = a.reps == b.reps and np.array_equal(a.data.keys, b.data.keys)
    labels = np.array(["second"])
    return Comparison(
        a.model,
        "sweep",
        "first",
        labels,
        a.dims,
        a.coords,
        a.about,
        a.array,
        b.array[None],
        (a.mean(), b.mean()[None]),
        _pairs(paired, matched, "the sweeps have different keys"),
        confidence,
        a.origin or b.origin,
        _trials(a, b),
    )._of(a, b)
