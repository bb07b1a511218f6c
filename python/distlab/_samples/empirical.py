"""Distributions from measurements: ``dl.empirical(samples)``, and readers for the files of monitoring tools.

Every reader returns a Distribution with a ``source``: how many values were measured, which share of the
values lies beyond the last measured one, and the assumption about that share.
"""

from __future__ import annotations

import math
import os
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.checks import integer, short, warn
from distlab._base.files import held
from distlab._inputs.distribution import (
    EMPIRICAL,
    SAMPLES_MAX,
    Distribution,
    as_numbers,
    check_unit,
    shifted,
)
from distlab._readers import amounts, tables
from distlab._samples import log_fields, measured

if TYPE_CHECKING:
    from numpy.typing import ArrayLike


ROWS_MAX = 10_000_000
BUCKETS_MAX = 1_000_000


class Empirical:
    """Makes distributions from measurements: call it with samples, or use one of its readers.

    A measurement says nothing about values above the largest sample, or inside a last bucket without an upper
    edge. The argument ``tail`` of the readers is the assumption about these values:

    - ``"last"``: the distribution ends at the largest sample, or at the lower edge of the open bucket. High
      quantiles are then too small.
    - ``"pareto(1.5)"``: a Pareto distribution continues from there. You choose the exponent.
    - ``"refuse"``: a ValueError is raised if there are values in an open bucket, or fewer than 1000 values.

    In these two cases the other settings issue a DistlabWarning that says how large the share is. The
    attribute ``source`` and the method ``summary()`` of the distribution describe it, too. Values inside a
    bucket are assumed to be uniformly distributed.
    """

    __slots__ = ()

    def __call__(
        self, samples: ArrayLike, *, shift: float | str = 0, unit: str | None = None
    ) -> Distribution:
        """Make a distribution that draws each of the given samples with the same probability.

        Parameters
        ----------
        samples : array of shape (n,), 1 <= n <= 1e8
            Finite numbers in SI units (seconds for times), in any order. A sorted copy is kept.
        shift : number or text such as "1ms"
            Added to every draw.
        unit : str, optional
            SI unit of the samples: "s", "byte", "1/s", "byte/s" or "ppm". None: any unit.

        Returns
        -------
        Distribution

        Notes
        -----
        The samples say nothing about quantiles above 1 - 1/n. With fewer than 1000 samples, p99.9 is unknown
        and a DistlabWarning is issued.
        """
        array = as_numbers("samples", samples, are_samples=True)
        if array.ndim != 1 or not 1 <= array.size <= SAMPLES_MAX:
            raise ValueError(
                f"samples must have shape (n,) with n from 1 to {SAMPLES_MAX}, not {array.shape}"
            )
        if not np.isfinite(array).all():
            raise ValueError(
                f"samples must be finite numbers; {int((~np.isfinite(array)).sum())} of {array.size} are not"
            )
        array = np.sort(array)
        array.setflags(write=False)
        record = np.zeros((), _core.DISTRIBUTION_DTYPE)
        record["kind"], record["count"] = EMPIRICAL, array.size
        made = Distribution(record, (array,), unit=check_unit(unit))
        made = made if isinstance(shift, (int, float)) and shift == 0 else shifted(made, shift)
        if array.size < measured.ENOUGH:
            largest = array[-1] + float(made.record["shift"])
            warn(
                f"empirical: {array.size} samples say nothing about quantiles above "
                f"p{100 - 100 / array.size:.4g}; no draw will be larger than {largest:.4g}"
            )
        return made

    def from_csv(
        self,
        path: str | os.PathLike[str],
        column: str | int,
        *,
        unit: str | None,
        tail: str = "last",
        delimiter: str | None = None,
        samples_max: int = ROWS_MAX,
        where: Mapping[str, object] | None = None,
        decimal: str | None = None,
    ) -> Distribution:
        """Read samples from a column of a CSV file with one value in each row.

        Blank cells are skipped. Lines above the row of names are skipped, too. A row with more or fewer cells
        than the row of names is an error. Totals, averages and repeated headers are left out.

        Parameters
        ----------
        path : str or Path
            Name of the file. It can be compressed with gzip or zstd.
        column : str or int
            Name of the column in the first row, or its number, counted from 0. With a number, the file may
            have no row of names.
        unit : str or None
            Unit of the numbers in the file, such as "ms", "us", "s" or "KiB". None: plain numbers.
            It must agree with a row of units below the names, and with a unit in the column's name, such
            as "latency_us".
        tail : "last", "pareto(alpha)" or "refuse"
            Assumption about values above the largest sample; see :class:`Empirical`.
        delimiter : str, optional
            The character between two columns. By default a comma, semicolon, tab or | is recognised.
        samples_max : int
            Largest number of rows. A longer file is an error.
        where : dict, optional
            Reads only the rows with these values in other columns, such as
            ``{"metric_name": "http_req_duration"}`` for a file of k6. A list stands for any of its values.
        decimal : "." or ",", optional
            The decimal sign. By default it is recognised from the numbers of the column.

        Returns
        -------
        Distribution
        """
        si, factor = measured.unit_of(unit)
        limit = integer("samples_max", samples_max, 1, SAMPLES_MAX)
        if delimiter is not None and (not isinstance(delimiter, str) or len(delimiter) != 1):
            raise ValueError(f"delimiter must be one character, not {short(delimiter)}")
        if where is not None and not isinstance(where, Mapping):
            raise TypeError(f"where must be a dict such as {{'metric': 'latency'}}, not {short(where)}")
        with held(path) as source:
            values, name, blanks, written, sieve, title = tables.numbers(
                source, column, where=where, delimiter=delimiter, decimal=decimal, most=limit
            )
            sieve.report()
            _check_one_metric(source, name, sieve.titles, where or {})
        if written:
            amounts.check_stated(name, written, unit)
            unit, factor = written.text, written.size
            si = written.si if written.si in ("s", "byte") else None
        elif si is not None:
            amounts.check_title(name, title, amounts.Unit(str(unit), si, factor))
        chosen = "".join(f", {key}={value}" for key, value in (where or {}).items())
        notes: tuple[str, ...] = (f"numbers read as {unit}",) if unit is not None else ()
        notes += (f"{blanks} blank cell{'s' if blanks > 1 else ''} skipped",) if blanks else ()
        notes += tuple(sieve.list_notes())
        origin = f"{name}, column {column}{chosen}"
        about = {"reader": "from_csv", "origin": origin, "unit": si, "notes": notes}
        return measured.from_values(values * factor, about, tail)

    def from_buckets(
        self,
        edges: ArrayLike,
        counts: ArrayLike,
        *,
        unit: str | None = None,
        tail: str = "last",
        points: int = measured.POINTS,
    ) -> Distribution:
        """Make a distribution from a histogram.

        Parameters
        ----------
        edges : array of shape (n + 1,)
            Edges of the buckets, in increasing order. The last one can be infinite (an open bucket).
        counts : array of shape (n,)
            Number of values in each bucket, not cumulative.
        unit : str or None
            Unit of the edges, such as "ms", "us", "s" or "KiB". None: plain numbers.
        tail : "last", "pareto(alpha)" or "refuse"
            Assumption about values in the open bucket, or above the last edge; see :class:`Empirical`.
        points : int
            Number of equally likely values that represent the histogram. The probability of a quantile is
            exact to 1 / (2 points).

        Returns
        -------
        Distribution
        """
        edges, counts = as_numbers("edges", edges), as_numbers("counts", counts)
        if counts.ndim != 1 or edges.shape != (counts.size + 1,) or not 1 <= counts.size <= BUCKETS_MAX:
            raise ValueError(
                f"counts must have shape (n,) and edges shape (n + 1,), with n from 1 to {BUCKETS_MAX}, not "
                f"{counts.shape} and {edges.shape}"
            )
        rises = edges[1:] > edges[:-1]
        if not np.isfinite(edges[:-1]).all() or not rises.all():
            k = int(np.argmin(rises))
            raise ValueError(
                f"edges must increase, and only the last one can be infinite, but edges[{k}] = {edges[k]:g} "
                f"and edges[{k + 1}] = {edges[k + 1]:g}"
            )
        if not ((counts >= 0) & np.isfinite(counts)).all():
            wrong = counts[~((counts >= 0) & np.isfinite(counts))][0]
            raise ValueError(f"counts must be finite and not negative, not {wrong:g}")
        si, factor = measured.unit_of(unit)
        is_open = math.isinf(edges[-1])
        closed = slice(None, -1) if is_open else slice(None)
        low, high = edges[:-1] * factor, edges[1:] * factor
        bins = measured.Bins(low[closed], high[closed], counts[closed], counts[-1] if is_open else 0.0)
        about = {"reader": "from_buckets", "origin": f"{counts.size} buckets", "unit": si}
        return measured.from_bins(bins, about, tail, points)

    def from_prometheus(
        self,
        source: object,
        metric: str,
        labels: Mapping[str, str] | None = None,
        *,
        since: object = None,
        unit: str | None = None,
        tail: str = "last",
        points: int = measured.POINTS,
    ) -> Distribution:
        """Read a histogram of Prometheus (cumulative buckets with the label ``le``), or a summary.

        Parameters
        ----------
        source : str or Path
            The text of a scrape or the JSON of the query API, or the path of a file that contains it.
            A range query counts as a whole: rates are added up, and counters give their increase.
        metric : str
            Name of the metric, with or without ``_bucket``.
        labels : dict, optional
            Labels that a series must have. All matching series are added, as by ``sum by (le)``.
        since : str or Path, optional
            An earlier scrape, whose counts are subtracted. If a counter was reset between the two scrapes,
            only the values since the reset count, and a DistlabWarning is issued.
        unit : str, optional
            Unit of ``le``. By default it is taken from the name of the metric (such as _seconds, _ms or
            _bytes). If the name does not tell, it must be given. "1" stands for plain numbers.
        tail : "last", "pareto(alpha)" or "refuse"
            Assumption about values above the last finite bucket; see :class:`Empirical`.
            ``histogram_quantile`` of Prometheus uses "last".
        points : int
            Number of equally likely values that represent the histogram, as in ``from_buckets``.

        Returns
        -------
        Distribution
        """
        from distlab._samples.prometheus import bins

        if not isinstance(metric, str):
            raise TypeError(f"metric must be text such as 'request_seconds', not {short(metric)}")
        if not isinstance(labels or {}, dict):
            raise TypeError(f"labels must be a dict such as {{'job': 'api'}}, not {short(labels)}")
        made, about = bins(source, metric, {k: str(v) for k, v in (labels or {}).items()}, since, unit)
        return measured.from_bins(made, about, tail, points)

    def from_hdr(
        self,
        path: str | os.PathLike[str],
        *,
        unit: str | None = None,
        tag: str | None = None,
        tail: str = "last",
        points: int = measured.POINTS,
    ) -> Distribution:
        """Read an HdrHistogram file, or the report of a load generator that measures with one.

        These formats are recognised: an interval log with histograms of any version, also of doubles; a
        percentile table (.hgrm), also inside the output of wrk2 or from ``vegeta report -type=hdrplot``; the
        other reports of wrk, wrk2 and vegeta.

        Parameters
        ----------
        path : str or Path
            Name of the file.
        unit : str, optional
            Unit of the recorded numbers. The default is "ns" for a log and "ms" for a percentile table. YCSB
            records "us".
        tag : str, optional
            Reads the intervals of a log that have this tag, by default or with "" those without a tag.
            They are merged.
        tail : "last", "pareto(alpha)" or "refuse"
            Assumption about values above the largest one; see :class:`Empirical`.
        points : int
            Number of equally likely values that represent the histogram, as in ``from_buckets``.

        Returns
        -------
        Distribution
        """
        from distlab._samples.hdr import bins

        if tag is not None and not isinstance(tag, str):
            raise TypeError(f"tag must be text, not {short(tag)}")
        made, about = bins(path, unit, tag)
        return measured.from_bins(made, about, tail, points)

    def from_percentiles(
        self,
        percentiles: Mapping[Any, float | str],
        *,
        unit: str | None = None,
        count: int | None = None,
        mean: float | str | None = None,
        tail: str = "last",
        points: int = measured.POINTS,
    ) -> Distribution:
        """Make a distribution from published percentiles, such as ``{50: "12ms", 99: "80ms"}``.

        Values are assumed to be uniformly distributed between two percentiles, and between 0 and the lowest
        one. Give as many percentiles as you have, and the mean, which shows whether they are enough.

        Parameters
        ----------
        percentiles : dict
            The value of each percentile. A percentile is a number from 0 to 100, or ``"min"`` or ``"max"``.
        unit : str, optional
            Unit of the values, such as "ms", "us" or "s". Values can be texts with a unit instead.
        count : int, optional
            Number of measured values.
        mean : float or str, optional
            The published mean. If it differs from that of the distribution, a DistlabWarning says so.
        tail : "last", "pareto(alpha)" or "refuse"
            Assumption about values above the highest percentile; see :class:`Empirical`.
        points : int
            Number of equally likely values that represent the distribution, as in ``from_buckets``.

        Returns
        -------
        Distribution
        """
        from distlab._samples import percentiles as published

        known, unit = published.given(percentiles, unit)
        average = math.nan if mean is None else published.given({0: mean}, unit)[0][0]
        many = math.nan if count is None else integer("count", count, 1, 2**62)
        about = {"reader": "from_percentiles", "origin": f"{len(known)} percentiles"}
        made, about = published.bins(known, many, average, unit, about)
        return measured.from_bins(made, about, tail, points)

    def __repr__(self) -> str:
        readers = "from_csv, from_prometheus, from_hdr, from_buckets, from_percentiles"
        return f"<dl.empirical(samples); readers: {readers}>"

    def __reduce__(self) -> str:
        return "empirical"


empirical = Empirical()


def _check_one_metric(source: object, name: str, titles: list[str], selected: Iterable[object]) -> None:
    """The values of several metrics in one column, as k6 writes them, are not one distribution."""
    taken = {str(key).lower() for key in selected}
    for k, title in enumerate(titles):
        if title.lower() in log_fields.METRICS and not taken & {title.lower(), str(k)}:
            names = list(dict.fromkeys(row[k] for row in tables.preview(source, title)[3] if row[k:]))
            if len(names) > 1:
                example = {title: next((one for one in names if "duration" in one), names[0])}
                raise ValueError(
                    f"{name}: the values of several metrics are mixed; select one, as in where={example}"
                )
