"""The table of ``result[["a", "b"]]``: a pandas DataFrame with the axes and the columns that the user names.

It has the rows, units and warning columns of ``frame("point")``, but no intervals, and names instead of
numeric codes.
"""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import UnknownNameError, short
from distlab._inputs import dotted
from distlab._outputs import cells, export, named, omitted, warned

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

GOOD_RUNS = "good_runs"


def tabulate_sweep(sweep: Sweep, names: Sequence[str]) -> DataFrame:
    """Return a row for each point, with its coordinates and the means of these columns."""
    axes = export.make_axis_columns(sweep)
    not_metrics = {name for name in (*axes, GOOD_RUNS) if name not in sweep.model.columns}
    _check_names(sweep, names, not_metrics)
    means = {name: _combine_runs(sweep, name) for name in names if name not in not_metrics}
    axes = {f"{name}_given" if name in means else name: values for name, values in axes.items()}
    marks = omitted.make_export_columns(sweep, means) | warned.describe_points(sweep.data, GOOD_RUNS in names)
    return _make_frame(sweep, axes | means, marks)


def tabulate_run(run: Run, names: Sequence[str], further_names: Container[str] = ()) -> DataFrame:
    """Return a DataFrame with one row and these columns.

    `further_names` are valid although the model lacks them.
    """
    _check_names(run, names, further_names)
    values: dict[str, object] = {}
    for name in names:
        if name in further_names or not run.column(name).choices:
            values[name] = [float(run[name])]
        else:
            texts = [cells.name_of_run(run, run.column(name))]
            values[name] = export.make_words(texts) if run.column(name).is_verdict else texts
    failed = omitted.make_export_columns(run, (name for name in names if name not in further_names))
    return _make_frame(run, values, failed | warned.make_export_columns(run.warnings, 1))


def _check_names(result: Run | Sweep, names: Sequence[object], further_names: Container[str]) -> None:
    """Raise one error that lists all unknown names.

    Call it first: reading a column such as "db.utilisation" may repeat the runs.
    """
    model = result.model
    data = result.data
    messages = []
    for name in names:
        if not isinstance(name, str):
            raise TypeError(f"expected a list of column names, but it contains {short(name)}")
        if name in further_names:
            continue
        try:
            model.column(name)
            if dotted.is_dotted(name) and not dotted.is_counter(model, name):
                named.locate(model, name, data.rows, data.pool)
        except UnknownNameError as error:
            messages.append(error.args[0])
    if messages:
        raise UnknownNameError("\n".join(dict.fromkeys(messages)))


def _combine_runs(sweep: Sweep, name: str) -> object:
    """Return the mean at each point. A code or a verdict gets a text instead, such as "3 yes, 1 no"."""
    texts = cells.named(sweep, name, range(sweep.points))
    if texts is not None:
        return export.make_words(texts) if sweep.column(name).is_verdict else texts
    return np.ravel(sweep.mean(name))


def _make_frame(result: Run | Sweep, columns: Mapping[str, object], marks: Mapping[str, Array]) -> DataFrame:
    import pandas

    frame: DataFrame = pandas.DataFrame({**columns, **export.rename_apart(marks, columns)})
    frame.attrs.update(warned.make_attributes(result.warnings))
    return frame
