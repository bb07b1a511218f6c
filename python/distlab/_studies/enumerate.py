"""Enumerate all outcomes of the coin flips of a run: exact probabilities instead of samples."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any, SupportsIndex

import numpy as np

from distlab import _core
from distlab._base import notices, units
from distlab._base.aliases import Array
from distlab._base.checks import DEFAULT_SEED, check_budget, check_seed, integer, plural
from distlab._diagnostics.collect import check_warnings
from distlab._diagnostics.studies import format_warnings, keeps_warnings
from distlab._diagnostics.unused import IdleSettings
from distlab._inputs.call import is_code, resolve
from distlab._inputs.choices import Choices
from distlab._inputs.model import Model
from distlab._inputs.whole_call import names_all_unknown
from distlab._markup import markup
from distlab._markup.report import Report, Table, numeric
from distlab._outputs.account import Account
from distlab._outputs.block import call_core
from distlab._outputs.data import ResultData
from distlab._outputs.export import make_frame
from distlab._outputs.job import check_token
from distlab._outputs.model_warnings import of_runs
from distlab._outputs.rows import OneRow
from distlab._outputs.run import Run, run_row
from distlab._studies import wording

if TYPE_CHECKING:
    from pandas import DataFrame

RUNS_MAX = 1_000_000
RUNS_MOST = 100_000_000
ROWS_SHOWN = 12
COLUMNS_BY = 4


class Enumeration(OneRow):
    """Every run that the coins allow, each once, with its probability.

    Attributes
    ----------
    model : Model
    params, changed : dict
        Every parameter; those that are not at their default.
    weights : float64 array (runs,)
        Probability of each run; they add up to 1. In run 0 every coin has its usual outcome.
    metrics : structured array (runs,)
        Every column of every run, SI units.
    fingerprints : uint64 array (runs,)
        Of the events of each run; 0: none.
    seed : int
        Of all other random draws, which are the same in every run.
    """

    def __init__(
        self,
        model: Model,
        row: Array,
        pool: Sequence[Array],
        key: int,
        seed: int,
        mutant: str | None,
        out: Mapping[str, Array],
    ) -> None:
        self.weights, self.fingerprints = out["weights"], out["fingerprints"]
        self.data = ResultData(
            model=model,
            rows=row.reshape(1),
            pool=pool,
            keys=np.broadcast_to(np.uint64(key), (1, self.weights.size)),
            seed=seed,
            mutant=mutant,
            metrics=out["metrics"].reshape(1, -1),
            buckets=out["buckets"],
            fingerprints=self.fingerprints.reshape(1, -1),
        )
        self._choices, self._offsets = out["choices"], out["offsets"]
        self._read()
        for array in (self.weights, self.fingerprints):
            array.setflags(write=False)

    def _read(self) -> None:
        self.metrics = self._columns_of(self.data.metrics[0], self.data.buckets)
        self.metrics.setflags(write=False)

    def __setstate__(self, state: dict[str, Any]) -> None:
        super().__setstate__(state)
        self._read()

    def __len__(self) -> int:
        return self.weights.size

    def expect(self, column: str) -> float:
        """The exact expectation of a column, SI units; NaN when the column is NaN in some run.

        Of a code such as ``broken``, it is the code of all runs, or NaN if they differ.
        """
        about = self.model.column(column)
        values = self._values(about.name)
        if about.choices and not about.is_verdict:
            return float(values[0]) if (values == values[0]).all() else math.nan
        return math.fsum(self.weights * values)

    def _values(self, name: str) -> Array:
        return self._counted[name] if name in self.model.counters else self.metrics[name]

    @cached_property
    def _counted(self) -> Array:
        """The counters of the user's policies. The core keeps only metrics, so each run is replayed."""
        names = list(self.model.counters)
        with notices.recording(silent=True):
            rows = [tuple(run[name] for name in names) for run in map(self.replay, range(len(self)))]
        return np.array(rows, [(name, np.float64) for name in names])

    def outcomes(self, by: str | Sequence[str] | None = None) -> Array:
        """The probability of every combination of values of some columns.

        by: a column or a list of them; by default the first few that differ between runs. Returns a
        structured array with these columns and `probability`, in the order of the values.
        """
        names = self._by(by)
        if not names:
            return np.array([(1.0,)], [("probability", np.float64)])
        each = [np.unique(self._values(name), return_inverse=True) for name in names]
        places, where = np.unique(np.stack([place for _, place in each], axis=1), axis=0, return_inverse=True)
        out = np.zeros(len(places), [(name, np.float64) for name in (*names, "probability")])
        for name, (values, _), place in zip(names, each, places.T, strict=True):
            out[name] = values[place]
        out["probability"] = np.bincount(where.reshape(-1), self.weights, len(places))
        return out

    def _by(self, by: object) -> list[str]:
        if by is None:
            every = self.metrics.dtype.names or ()
            return [n for n in every if np.unique(self.metrics[n]).size > 1][:COLUMNS_BY]
        if isinstance(by, (list, tuple)):
            return list(dict.fromkeys(self.model.column(name).name for name in by))
        if isinstance(by, str):
            return [self.model.column(by).name]
        raise TypeError(f"by must be a column or a list of columns, not {type(by).__name__}")

    def frame(self, by: str | Sequence[str] | None = None) -> DataFrame:
        """``outcomes`` as a pandas DataFrame."""
        return make_frame(self.outcomes(by), self.warnings)

    def choices(self, run: SupportsIndex) -> Choices:
        """The Choices of one run: the coins with an unusual outcome, and its events."""
        k = integer("run", run, 0, len(self) - 1)
        return Choices(self._choices[int(self._offsets[k]) : int(self._offsets[k + 1])])

    def replay(
        self,
        run: SupportsIndex,
        *,
        keep: bool | str | Iterable[str] | None = None,
        trace: object = False,
        budget: Mapping[str, object] | None = None,
        token: _core.Token | None = None,
    ) -> Run:
        """One of the runs again, as a Run, keeping output tables."""
        return run_row(
            self.model,
            self.data.row,
            self.data.pool,
            self.data.key,
            self.seed,
            keep=keep,
            trace=trace,
            budget=budget,
            token=token,
            mutant=self.mutant,
            at=(0, 0),
            decide={"choices": self.choices(run), "record": True},
        )

    def summary(self) -> str:
        """A few lines of text: the likeliest outcomes, and the expectation of every column except codes."""
        return _report(self, repr(self)[1:-1], ROWS_SHOWN).text()

    def __repr__(self) -> str:
        every = (self.model.main_column, *(self.metrics.dtype.names or ()))
        main = next((name for name in every if not math.isnan(self.expect(name))), every[0])
        text = units.value_text(self.expect(main), self.model.column(main))
        runs = plural(len(self), "run")
        return f"<distlab enumeration of {self.model.name}: {runs}, expected {main} = {text}>"[:100]

    def _repr_html_(self) -> str:
        return enumeration_html(self)


def _report(result: Enumeration, title: str, most: int) -> Report:
    """At most this many outcomes with their probabilities, and the expectations."""
    report = Report(title)
    if names := result._by(None):
        outcomes = sorted(result.outcomes().tolist(), key=lambda row: -row[-1])
        rows = [
            [*map(units.value_text, values, map(result.column, names)), f"{probability:.6g}"]
            for *values, probability in outcomes[:most]
        ]
        head = [*names, "probability"]
        report.table(Table(head, rows, [numeric for _ in head], width=100))
        if len(outcomes) > most:
            report.notes(f"and {len(outcomes) - most} more outcomes")
        report.gap()
    wording.add_table(report, lambda words: _expectations(result, words))
    report.notes(*format_warnings(result.warnings))
    report.footer("`.outcomes(by=[...])` `.expect(column)` `.replay(run)`")
    return report


def _expectations(result: Enumeration, words: wording.Wording) -> Table:
    rows = [
        (words.name(column), units.value_text(result.expect(column.name), words.shown(column), digits=6))
        for column in map(result.column, result.metrics.dtype.names or ())
        if not column.choices
    ]
    styles = (wording.labelled, numeric)
    return Table(("column", "expectation"), rows, styles, 100, shorten=True, whole=".summary()")


def enumeration_html(result: Enumeration) -> str:
    """The report for a notebook, with the parameters that differ from their defaults."""
    from distlab._pages.results import changed_html

    runs = "1 run" if len(result) == 1 else f"{len(result)} runs"
    title = f"{result.model.name} · all combinations of random decisions · {runs}"
    report = _report(result, title, 2 * ROWS_SHOWN)
    return report.html(markup.quiet(changed_html(result)), levels=(96, 64, 40, 20, 8))


@names_all_unknown()
@keeps_warnings
def enumerate(
    model: str | Model,
    /,
    *,
    seed: int | None = DEFAULT_SEED,
    runs_max: int = RUNS_MAX,
    budget: Mapping[str, object] | None = None,
    token: _core.Token | None = None,
    **params: Any,
) -> Enumeration:
    """Run a model once for every way its coins can fall, and weigh each run with its probability.

    Parameters
    ----------
    model : str or Model
    seed : int in 0..2**64-1, or None
        Of all other draws (delays, service times), which are the same in every run: expectations are
        exact where coins are the only randomness, and given these draws elsewhere.
    runs_max : int
        More ways than this raise BudgetError.
    budget : dict, optional
        {"steps": most steps of a run, "memory": bytes of a run, "total": bytes of all runs kept, 8 GiB}.
    token : Token, optional
        ``token.cancel()`` in another thread stops it within 100 ms.
    **params
        The model's parameters, as in ``dl.run``.

    Returns an Enumeration. A run has at most 64 coins.
    """
    if is_code(model):
        raise TypeError(
            "dl.enumerate cannot choose the random draws of a function or a cluster; use dl.sweep, or "
            "dl.search_schedules for a cluster"
        )
    plan = resolve(model, params, single_for="dl.enumerate")
    model, seed = plan.model, check_seed(seed)
    row, limits = plan.rows.reshape(()), check_budget(budget)
    of_model = check_warnings(model, row.reshape(1), plan.pool)
    idle_settings = IdleSettings(plan)
    idle_settings.refuse(of_model)
    key = int(_core.row_keys(seed, 1, 1, True).flat[0])
    out = call_core(
        _core.enumerate,
        model,
        row.reshape(1),
        key,
        pool=plan.pool,
        runs_max=integer("runs_max", runs_max, 1, RUNS_MOST),
        steps_max=limits["steps"],
        memory_max=limits["memory"],
        keep_max=limits["total"],
        token=check_token(token),
    )
    result = Enumeration(model, row, plan.pool, key, seed, plan.mutant, out)
    result.data.account = Account.from_entries(out["account"], (0, 1, 0, 1))
    idle_settings.of_account(of_runs(result.data))
    return result
