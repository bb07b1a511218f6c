"""`dl.measurements`: what real systems did in the experiments of `make real`, beside the models' figures."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from functools import cache
from typing import TYPE_CHECKING, overload

import numpy as np

from distlab._base.checks import text_table, unknown
from distlab._markup import markup
from distlab._real import records
from distlab._real.records import Measurement

if TYPE_CHECKING:
    from pandas import DataFrame

HEAD = ("system", "figure", "setting", "real", "distlab", "agrees")


class Measurements(Sequence[Measurement]):
    """Measurements of real systems, made by :func:`measurements`: a sequence of `Measurement`."""

    def __init__(self, rows: Iterable[Measurement]) -> None:
        self._rows = tuple(rows)

    def __len__(self) -> int:
        return len(self._rows)

    @overload
    def __getitem__(self, index: int) -> Measurement: ...
    @overload
    def __getitem__(self, index: slice) -> Measurements: ...
    def __getitem__(self, index: int | slice) -> Measurement | Measurements:
        return Measurements(self._rows[index]) if isinstance(index, slice) else self._rows[index]

    @property
    def versions(self) -> tuple[str, ...]:
        """The products and versions that were measured."""
        return tuple(dict.fromkeys(f"{row.title} {row.version}" for row in self))

    @property
    def differences(self) -> tuple[str, ...]:
        """A description of each figure for which the model disagrees with the real system or is far off."""
        return tuple(str(row) for row in self if row.differs)

    @property
    def array(self) -> np.ndarray:
        """A structured array with a row for each figure. Figures that are not numbers have NaN."""
        rows = [
            (row.system, row.version, row.experiment, row.setting_text(), row.figure, row.unit or "")
            + (row.real, *row.interval, _float_or_nan(row.simulated), len(row.values), row.agrees)
            for row in self
        ]
        names = ("system", "version", "experiment", "setting", "figure", "unit")
        texts = [
            (name, f"U{max((len(str(row[k])) for row in rows), default=1) or 1}")
            for k, name in enumerate(names)
        ]
        numbers = [(name, "f8") for name in ("real", "low", "high", "simulated")]
        return np.array(rows, [*texts, *numbers, ("runs", "i8"), ("agrees", "?")])

    def frame(self) -> DataFrame:
        """The `array` as a pandas data frame, with a further column for each name in the settings."""
        import pandas

        frame = pandas.DataFrame(self.array)
        for name in dict.fromkeys(name for row in self for name in row.setting):
            frame[f"setting_{name}" if name in frame else name] = [row.setting.get(name) for row in self]
        return frame

    def _table_rows(self) -> list[tuple[str, ...]]:
        return [
            (row.system, f"{row.experiment}: {row.figure}", row.setting_text(), row.real_text())
            + (
                row.predicted_text(row.simulated),
                "" if row.kind == "readings" else "yes" if row.agrees else "no",
            )
            for row in self
        ]

    def __repr__(self) -> str:
        agree = [row.agrees for row in self if row.kind != "readings"]
        if self and not agree:
            return f"<distlab measurements: {len(self)} columns of readings>"
        return f"<distlab measurements: {len(agree)} figures, of which {sum(agree)} agree>"

    def __str__(self) -> str:
        return text_table(self._table_rows(), HEAD, width=240)

    def _repr_html_(self) -> str:
        table = markup.table(HEAD, ([markup.escape(cell) for cell in row] for row in self._table_rows()))
        return markup.block(table, markup.quiet(markup.escape(f"Measured: {', '.join(self.versions)}.")))


def _float_or_nan(value: object) -> float:
    return float(value) if isinstance(value, (int, float)) else math.nan


@cache
def of_system(system: str) -> Measurements:
    """All measurements of a system; none if it has no file."""
    return Measurements(records.measured(system, records.read(system)) if system in records.systems() else ())


def measurements(
    system: str | None = None, experiment: str | None = None, figure: str | None = None, **setting: object
) -> Measurements:
    """Return what real systems did in distlab's experiments, beside what the models compute.

    Parameters
    ----------
    system : str, optional
        Such as "etcd" or "kafka". Default: all.
    experiment, figure : str, optional
        Only this experiment of the system, and only this figure of it.
    **setting
        Only the trials with these values in their setting.

    Returns
    -------
    Measurements
    """
    if system is not None and system not in records.systems():
        raise unknown("measured system", system, records.systems())
    rows = [row for name in ([system] if system else records.systems()) for row in of_system(name)]
    for what, wanted in (("experiment", experiment), ("figure", figure)):
        known = list(dict.fromkeys(getattr(row, what) for row in rows))
        if wanted is not None and wanted not in known:
            raise unknown(what, wanted, known)
        rows = [row for row in rows if wanted in (None, getattr(row, what))]
    for name, value in setting.items():
        values = [row.setting[name] for row in rows if name in row.setting]
        if not values:
            raise unknown("setting", name, dict.fromkeys(name for row in rows for name in row.setting))
        if value not in values:
            measured_values = ", ".join(dict.fromkeys(map(repr, values)))
            raise ValueError(f"nothing was measured with {name}={value!r}, only with {measured_values}")
        rows = [row for row in rows if name in row.setting and row.setting[name] == value]
    return Measurements(rows)
