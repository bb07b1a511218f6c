"""The universal scalability law from a load test: `dl.fit_scalability(nodes, throughput)`."""

from __future__ import annotations

import functools
import math
import textwrap
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple, overload

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Axes, FilePath
from distlab._base.arrays import read_array
from distlab._base.checks import one_of, real, short, warn
from distlab._markup.report import Report, Table
from distlab._samples import load_test

if TYPE_CHECKING:
    from numpy.typing import ArrayLike
    from pandas import DataFrame

    from distlab._base.style import Picture
    from distlab._samples.load_tools.result import LoadTest

PARAMETER_COUNT = 3  # of the universal scalability law
SCATTERS = ("constant", "proportional", "unknown")
ANSWERS = ("contention", "coherency", "node_throughput", "peak", "peak_throughput")
SHARES = ("contention", "coherency")


class Estimate(NamedTuple):
    """A fitted value with its confidence interval. low and high are NaN if they are unknown."""

    value: float
    low: float
    high: float

    def __float__(self) -> float:
        return self.value


class ScalabilityFit:
    """The universal scalability law, fitted to a load test; made by :func:`fit_scalability`.

    Attributes
    ----------
    contention, coherency, node_throughput : Estimate
        The parameters of ``queueing.scalability_law``: (value, low, high). Gunther calls them sigma, kappa
        and lambda.
    peak, peak_throughput : Estimate
        Number of nodes with the highest throughput, and that throughput. A peak whose ``high`` is infinite
        is not certain to exist.
    deviation : float
        Standard deviation of the measurements from the curve; relative if errors are proportional.
    nodes, throughput : array
        The measurements.
    confidence : float
        Level of the intervals.
    source : str or None
        What was read from a file or frame: its kind, the number of rows and the two columns.
    load_test : LoadTest or None
        Of a load test over time: the steps that were found in it. Print it, or call its ``plot()``.
    """

    contention: Estimate
    coherency: Estimate
    node_throughput: Estimate
    peak: Estimate
    peak_throughput: Estimate
    source: str | None = None
    load_test: LoadTest | None = None

    def __init__(self, nodes: np.ndarray, throughput: np.ndarray, scatter: str, confidence: float) -> None:
        self.nodes, self.throughput = nodes, throughput
        self.scatter, self.confidence = scatter, confidence
        answers, _, self.deviation = self._fit(np.empty(0))
        for name, row in zip(ANSWERS, answers.tolist(), strict=True):
            setattr(self, name, Estimate(*row[:3]))

    def _fit(self, forecast_nodes: np.ndarray) -> tuple[np.ndarray, np.ndarray, float]:
        """Fit the law; return the estimates, the forecasts, and the deviation of the measurements.

        Each row of the estimates and forecasts begins with value, low and high.
        """
        fit = functools.partial(_core.fit_scalability, self.nodes, self.throughput)
        answers, forecasts, deviation = fit(self.scatter == "proportional", self.confidence, forecast_nodes)
        if self.scatter == "unknown":
            other_answers, other_forecasts, relative = fit(True, self.confidence, forecast_nodes)
            if self._may_be_proportional(deviation, relative):
                answers = _widen_intervals(answers, other_answers)
                forecasts = _widen_intervals(forecasts, other_forecasts)
        return answers, forecasts, deviation

    def _may_be_proportional(self, absolute: float, relative: float) -> bool:
        """Return whether the data are compatible with scatter that is proportional to the throughput: its
        likelihood must be at least (1 - confidence) times that of constant scatter.

        `absolute` and `relative` are the deviations of the two fits. Multiplying `relative` by the geometric
        mean of the throughputs makes them comparable. Each likelihood is deviation ** -degrees_of_freedom.
        """
        degrees_of_freedom = self.nodes.size - PARAMETER_COUNT
        if degrees_of_freedom < 1:
            return False
        geometric_mean = math.exp(np.log(self.throughput).mean())
        return absolute >= relative * geometric_mean * math.pow(1 - self.confidence, 1 / degrees_of_freedom)

    @property
    def params(self) -> dict[str, float]:
        """The parameters for ``dl.run("queueing.scalability_law", **fit.params, nodes=32)``."""
        return {name: getattr(self, name).value for name in ANSWERS[:3]}

    def forecast(self, nodes: ArrayLike) -> Any:
        """Return the throughput of the fitted law at other numbers of nodes.

        Parameters
        ----------
        nodes : float or array of shape (n,)
            Numbers of nodes.

        Returns
        -------
        Estimate or array of shape (n, 3)
            Value, low and high. The interval is that of the curve; single measurements scatter around it.
        """
        node_counts = np.atleast_1d(np.asarray(nodes, float))
        if node_counts.ndim != 1 or not ((node_counts > 0) & (node_counts <= 1e9)).all():
            raise ValueError(f"nodes must be numbers above 0 and at most 1e9, not {short(nodes)}")
        rows = self._fit(node_counts)[1][:, :3]
        return rows if np.ndim(nodes) else Estimate(*rows[0].tolist())

    @property
    def notes(self) -> list[str]:
        """Caveats about the fit, as sentences."""
        notes, largest = [], float(self.nodes.max())
        if math.isnan(self.contention.low):
            notes.append(
                "Three measurements fit any such curve: measure more numbers of nodes for intervals."
            )
        elif math.isinf(self.peak.high):
            notes.append(
                f"The measurements do not prove a peak: measure beyond {units.number(largest)} nodes "
                "to find it."
            )
        elif self.peak.value > largest:
            notes.append(
                f"The peak is a forecast: the largest measurement has {units.number(largest)} nodes."
            )
        if self._is_superlinear():
            notes.append("Throughput grows faster than the number of nodes, which this law cannot describe.")
        return notes

    def _is_superlinear(self) -> bool:
        """Whether the curve is a straight line through 0 and the measurements bend upwards from it."""
        if self.contention.value > 0 or self.coherency.value > 0:
            return False
        per_node = self.throughput / self.nodes
        median_nodes = np.median(self.nodes)
        return bool(
            per_node[self.nodes > median_nodes].mean() > 1.02 * per_node[self.nodes <= median_nodes].mean()
        )

    def summary(self) -> str:
        """Return the fitted values with their intervals, and notes, as text."""
        return self._report().text()

    def _report(self) -> Report:
        level = units.number(100 * self.confidence)
        rows = []
        for name in ANSWERS:
            texts = [_format_value(name, value) for value in getattr(self, name)]
            known = texts[1] != "nan"
            rows.append([units.words(name), texts[0], f"{texts[1]} to {texts[2]}" if known else "unknown"])
        report = Report(
            f"universal scalability law, {self.nodes.size} measurements from "
            f"{units.number(float(self.nodes.min()))} to {units.number(float(self.nodes.max()))} nodes"
        )
        source_note = f"read {self.source}" if self.source else ""
        report.notes(textwrap.fill(source_note, 100) if self.load_test else source_note)
        report.gap()
        report.table(Table(["", "estimate", f"{level} % interval"], rows, width=100))
        for note in self.notes:
            report.gap()
            report.paragraphs(note)
        return report

    @overload
    def plot(self, ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the measurements, the fitted curve with its interval, and the peak.

        Parameters
        ----------
        ax : matplotlib axes, optional
            Where to draw; by default a new Picture is returned.
        slide : bool
            Make the figure 16:9, with large letters.
        """
        from distlab._plots import scalability

        return scalability.draw(self, ax, slide)

    def __repr__(self) -> str:
        peak = _format_value("peak", self.peak.value)
        parts = ", ".join(f"{name} {_format_value(name, getattr(self, name).value)}" for name in SHARES)
        return f"<distlab scalability fit: {parts}, peak at {peak} nodes>"

    def _repr_html_(self) -> str:
        return self._report().html()


def _widen_intervals(rows: np.ndarray, others: np.ndarray) -> np.ndarray:
    """Return (value, low, high) `rows` widened to cover the intervals of `others`. A NaN limit stays NaN."""
    widened = rows.copy()
    widened[:, 1] = np.where(others[:, 1] < rows[:, 1], others[:, 1], rows[:, 1])
    widened[:, 2] = np.where(others[:, 2] > rows[:, 2], others[:, 2], rows[:, 2])
    return widened


def _format_value(name: str, value: float) -> str:
    """Format a fitted value: shares in per cent, and an infinite peak as "none"."""
    if math.isnan(value):
        return "nan"
    if math.isinf(value):
        return "none" if name == "peak" else "unlimited"
    if name in SHARES:
        return f"{units.number(100 * value, 3)} %"
    return units.number(value, 3 if name == "peak" else 4)


def fit_scalability(
    nodes: ArrayLike | FilePath | DataFrame,
    throughput: ArrayLike | None = None,
    *,
    columns: tuple[str | int | None, str | int | None] = (None, None),
    where: Mapping[str, object] | None = None,
    scatter: str = "unknown",
    confidence: float = 0.95,
) -> ScalabilityFit:
    """Fit the universal scalability law to a load test.

    Parameters
    ----------
    nodes : array of shape (n,), path of a CSV file, or pandas DataFrame
        Numbers of nodes, processors or clients, in any order, at least three different ones. They may repeat.
        Without `columns` and `where`, a load generator's own file is cut into steps, as by :func:`fit`.
    throughput : array of shape (n,)
        What was measured with each number of nodes, in any unit. None: both are columns of a file or frame.
    columns : (nodes, throughput)
        Names of the two columns, or their numbers, counted from 0. None: the column with a usual name, such
        as "clients" or "rps", or else the first remaining one with numbers.
    where : dict, optional
        Reads only the rows of a file that have these values in other columns.
    scatter : "unknown", "constant" or "proportional"
        Whether measurements scatter by the same amount everywhere, or in proportion to the throughput.
        "unknown" gives the estimates of "constant", with intervals that also allow for "proportional"
        unless the measurements rule it out.
    confidence : float
        Level of the intervals. They are profile likelihood intervals.

    Returns
    -------
    ScalabilityFit
        The parameters and the peak with intervals; ``plot()`` draws them with the measurements.

    Examples
    --------
    >>> fit = dl.fit_scalability([1, 2, 4, 8, 16, 32], [980, 1900, 3500, 5900, 8200, 8900])
    >>> round(fit.peak.value)
    29
    """
    scatter = one_of("scatter", scatter, SCATTERS)
    level = real("confidence", confidence, 0, 1, closed=False)
    source, test = None, None
    unnamed = isinstance(columns, (tuple, list)) and list(columns) == [None, None] and not where
    if throughput is None and unnamed and (tool_output := load_test.of_tool(nodes)):
        nodes, throughput, source, test = tool_output
    elif throughput is None:
        nodes, throughput, source = load_test.read(nodes, columns, where)
    arrays = [read_array("nodes", nodes), read_array("throughput", throughput)]
    for name, values in zip(("nodes", "throughput"), arrays, strict=True):
        if values.ndim != 1 or values.dtype.kind not in "iuf":
            raise TypeError(f"{name} must be a list or array of numbers, not {short(values)}")
    fit = ScalabilityFit(arrays[0].astype(float), arrays[1].astype(float), scatter, level)
    fit.source, fit.load_test = source, test
    if test and math.isfinite(test.breakdown_load):
        warn(
            f"fit_scalability: {test._describe_breakdown()} The law is fitted to the steady steps alone, so "
            "do not rely on it beyond them."
        )
    if fit._is_superlinear():
        warn(f"fit_scalability: {fit.notes[-1]}")
    return fit
