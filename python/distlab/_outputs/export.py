"""Convert results to xarray Datasets and pandas DataFrames."""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from typing import TYPE_CHECKING, TypeVar

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.checks import need, one_of, short
from distlab._base.codes import CODE, Word, find_code
from distlab._base.files import NETCDF, write_bytes
from distlab._base.notices import Notice
from distlab._outputs import block, cells, differing, merged, named, omitted, varied, warned

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._outputs.compare import Comparison
    from distlab._outputs.results import Sweep

Values = TypeVar("Values")
OF_ONE_PART = ("params_sha256", "points")  # differ between parts of a sweep; xarray joins equal attributes


def _attrs(meta, long_name=None):
    about = {"units": meta.get("unit") or "1", "long_name": long_name or meta.get("doc") or meta["name"]}
    if meta.get("display"):
        about["display"] = meta["display"]
    if meta.get("choices") and "metric" in meta:  # as the CF conventions describe numbers with a meaning
        about["flag_values"] = np.arange(len(meta["choices"]), dtype=np.float64)
        about["flag_meanings"] = " ".join(name.replace(" ", "_") for name in meta["choices"])
    return about


def _plain(provenance):
    """Provenance without bool and uint64 values, which netCDF attributes do not support."""
    return {
        k: str(v) if isinstance(v, bool) or (isinstance(v, int) and v >= 2**63) else v
        for k, v in provenance.items()
    }


def rename_apart(added: Mapping[str, Values], taken: Container[str]) -> dict[str, Values]:
    """Return these columns, with underscores after each name that an axis or a metric has already."""
    renamed = {}
    for name, values in added.items():
        free_name = name
        while free_name in taken:
            free_name += "_"
        renamed[free_name] = values
    return renamed


def _append_columns(frame: DataFrame, added: Mapping[str, Array], points: Array) -> None:
    """Append columns that have a value for each point. `points` has the point of each row."""
    for name, values in rename_apart(added, frame.columns).items():
        frame[name] = values[points]


def make_frame(
    table: object, stored: Sequence[Notice], points: Sequence[int] | None = None, **options: object
) -> DataFrame:
    """Return a DataFrame of `table`, with the `warned_` columns and the attributes of these warnings.

    `points` has the point of each row. Without it, the rows are not points, and each warning marks them all.
    `options` are those of `pandas.DataFrame`.
    """
    import pandas

    frame: DataFrame = pandas.DataFrame(table, **options)
    row_points = np.zeros(len(frame), int) if points is None else np.asarray(points, int)
    marking = [notice._replace(points=()) for notice in stored] if points is None else stored
    warned_points = (point for notice in marking for point in notice.points)
    point_count = 1 + max([int(row_points.max(initial=0)), *warned_points])
    _append_columns(frame, warned.make_export_columns(marking, point_count), row_points)
    frame.attrs.update(warned.make_attributes(stored))
    return frame


def _select_with_none(settings: Mapping[str, Array]) -> dict[str, Array]:
    """Return the numeric settings that are None, and therefore NaN, at some point."""
    numeric = {name: values for name, values in settings.items() if values.dtype.kind == "f"}
    return {name: values for name, values in numeric.items() if np.isnan(values).any()}


def _make_group_columns(settings: Mapping[str, Array]) -> dict[str, Array]:
    """Return a copy of each setting in which None is -1, or below all values if some are negative.

    pandas and seaborn drop the rows of a NaN. A column of text would make `groupby(...).mean()` fail.
    """
    return {
        f"{name}_group": np.where(np.isnan(values), values[np.isfinite(values)].min(initial=0) - 1, values)
        for name, values in _select_with_none(settings).items()
    }


def _name_values(sweep: Sweep, setting: str, values: Array) -> Array:
    """Return the values of a setting as text, such as "10 ms" and "off"."""
    field = sweep.field(setting if setting in sweep.dims else setting.removesuffix("_given"))
    levels, which = np.unique(values, return_inverse=True)
    texts = [units.value_text(level, field | {"optional": True}, 12) for level in levels.tolist()]
    return np.asarray(np.array(texts)[which])


def make_axis_columns(sweep: Sweep) -> dict[str, Array]:
    """Return the coordinates of each point. A setting that is None somewhere is followed by its text."""
    settings = _places(sweep)
    with_none = _select_with_none(settings)
    columns = {}
    for setting, values in settings.items():
        columns[setting] = values
        if setting in with_none:
            columns |= rename_apart({f"{setting}_name": _name_values(sweep, setting, values)}, settings)
    return columns


def _describe_rows(frame: DataFrame, sweep: Sweep, points: Array, counts_runs: bool) -> None:
    """Append the groups, good runs and warnings of the rows' points. Other columns keep their positions."""
    added = _make_group_columns(_places(sweep)) | warned.describe_points(sweep.data, counts_runs)
    _append_columns(frame, added, points)
    frame.attrs.update(warned.make_attributes(sweep.warnings))


def _describe_flags() -> dict[str, object]:
    """Return the attributes of the variable `warned`, as the CF conventions describe bit fields."""
    return {
        "units": "1",
        "long_name": "Warnings, with one bit for each code.",
        "flag_masks": np.array(list(warned.BITS.values()), np.int32),
        "flag_meanings": " ".join(warned.BITS),
    }


def _make_point_variables(sweep: Sweep) -> dict[str, tuple[object, ...]]:
    """Return the good runs and the warnings as variables with the dimensions of a metric.

    Their names and attributes are the same for every sweep, so that xarray can join parts.
    """
    dims = (*_list_dataset_dims(sweep), "rep")
    variables = {
        "good_runs": (sweep.data.good_runs, _attrs({}, "Runs of the point that did not fail.")),
        "warned": (warned.compute_flags(sweep.warnings, sweep.points), _describe_flags()),
    }
    return {
        name: (dims, np.repeat(values, sweep.reps).reshape(*sweep.shape, sweep.reps), attrs)
        for name, (values, attrs) in variables.items()
    }


def sweep_dataset(sweep):
    """The Dataset of a sweep; see Sweep.dataset."""
    xarray = need("xarray", "sweep")
    dims = (*_list_dataset_dims(sweep), "rep")
    coords = {
        name: (name, sweep.coords[dim], _attrs(sweep.field(dim)))
        for name, dim in zip(dims, sweep.dims, strict=False)
    }
    coords["rep"] = ("rep", np.arange(sweep.reps), {"long_name": "Repetition."})
    for name, (dim, values) in sweep.aux.items():
        if name not in (*sweep.dims, "rep"):
            texts = {"unit": None, "display": None} if values.dtype.kind == "U" else {}
            shown = varied.of_aux(sweep, name) if sweep.field(name).is_queue else values
            coords[_apart(sweep, name)] = (_apart(sweep, dim), shown, _attrs(sweep.field(name) | texts))
    for name, value in sweep.picked.items():
        coords[_apart(sweep, name)] = ((), value, _attrs(differing.field_of(sweep, name)))
    array, data = sweep.array, {}
    for column in sweep.model.columns:
        data[column.name] = (dims, np.ascontiguousarray(array[column.name]), _attrs(column))
    _add_series(sweep, dims, data, coords)
    data |= rename_apart(_make_point_variables(sweep), {*data, *coords})
    attrs = {name: value for name, value in _plain(sweep.provenance).items() if name not in OF_ONE_PART}
    return xarray.Dataset(data, coords, attrs)


def _list_dataset_dims(sweep: Sweep) -> list[str]:
    """Return the names that the dimensions have in a Dataset."""
    return [_apart(sweep, dim) for dim in sweep.dims]


def _apart(sweep, name):
    """The name of a parameter in an export: a column can have the same one."""
    return f"{name}_given" if name in sweep.model.columns else name


def _add_series(sweep, dims, data, coords):
    series = sweep.series
    grids = [columns["time"] for columns in series.values()]
    shared = all(np.array_equal(grids[0], grid) for grid in grids)
    found = []
    for name, columns in series.items():
        time = "time" if shared else f"time_{name}"
        coords[time] = (time, columns["time"], {"units": "s", "long_name": "Simulated time."})
        known = block.value_columns(sweep.model.outputs[name])
        found += [(column, name, time) for column in known if column.name in columns]
    for column, name, time in sorted(found, key=lambda one: one[0].type == "ratio"):  # ratios are named last
        taken = column.name in data or column.name in coords
        label = f"{name}_{column.name}_series" if taken else column.name
        data[label] = ((*dims, time), series[name][column.name], _attrs(column))


def sweep_frame(sweep, per, columns=None):
    """The DataFrame of a sweep; see Sweep.frame."""
    import pandas

    kept, per = [*sweep.tables, *sweep.data.series], sweep.model._output_name(per)
    if one_of("per", per, ("rep", "point", *kept)) in kept:
        if columns is not None:
            raise ValueError(f"columns are those of the metrics; select from frame({per!r}) with pandas")
        return _output_frame(sweep, per)
    if columns is not None and not isinstance(columns, (str, list, tuple)):
        raise TypeError(f"columns must be the name of a column or a list of names, not {short(columns)}")
    asked = [columns] if isinstance(columns, str) else columns
    labels = {
        f"{setting}_name": _name_values(sweep, setting, values)
        for setting, values in _select_with_none(_places(sweep)).items()
        if f"{setting}_name" in (asked or ())
    }
    counts_runs = asked is None or "good_runs" in asked
    if asked:
        asked = [name for name in asked if name not in (*labels, "good_runs") or name in sweep.model.columns]
    names = sweep.model.columns.names if asked is None else [sweep.column(name).name for name in asked]
    reps = sweep.reps if per == "rep" else 1
    places = {_apart(sweep, dim) if dim in names else dim: values for dim, values in _places(sweep).items()}
    out = {dim: np.repeat(values, reps) for dim, values in places.items()}
    if per == "rep":
        out["rep"] = np.tile(np.arange(reps), sweep.points)
        out |= {name: merged.singles(sweep, name).reshape(-1) for name in names}
    else:
        some = ((name, merged.column(sweep, name, None)) for name in names)
        for name, five in merged.columns(sweep, None) if asked is None else some:
            mean, low, high = (five[..., k].flatten() for k in range(3))
            out[name] = mean
            if not sweep.model.exact:
                out |= {f"{name}_low": low, f"{name}_high": high}
    frame = pandas.DataFrame(_with_names(sweep, out, per, set(names)))
    if sweep.data.failures and per == "rep":
        codes, texts = np.full(len(frame), "", object), np.full(len(frame), "", object)
        for p, r, code, text in sweep.data.failures:
            codes[p * reps + r], texts[p * reps + r] = code, text
        frame["code"], frame["text"] = codes, texts
    points = np.repeat(np.arange(sweep.points), reps)
    _append_columns(frame, labels, points)
    _describe_rows(frame, sweep, points, counts_runs)
    frame.attrs.update(_plain(sweep.provenance))
    return frame


def _places(sweep):
    """The coordinates of every point, and the parameters of a design: {name: array}."""
    out = {}
    for k, dim in enumerate(sweep.dims):
        shape = [1] * len(sweep.dims)
        shape[k] = -1
        along = {dim: sweep.coords[dim]} | (_of_design(sweep) if dim == "point" else {})
        out |= {name: np.broadcast_to(v.reshape(shape), sweep.shape).reshape(-1) for name, v in along.items()}
    return out


def _of_design(sweep):
    """The parameters at the points of a design. As on an axis, None is NaN among numbers."""
    names = (name for name, (dim, _) in sweep.aux.items() if dim == varied.POINT)
    return {_apart(sweep, name): varied.of_aux(sweep, name) for name in names}


def _with_names(sweep, columns, per, results):
    """The columns of a frame, with the names of choices behind their numbers."""
    out = {}
    for name, values in columns.items():
        out[name] = values
        choices = sweep.column(name).choices if name in results else None
        if choices and per == "rep":
            code_column = sweep.column(find_code(sweep.column(name)) or name)
            codes, which = np.unique(merged.singles(sweep, code_column.name).ravel(), return_inverse=True)
            texts = [cells.choice_text(code, code_column.choices) for code in codes]
            out[f"{name}_name"] = [texts[k] for k in which.tolist()]
        elif choices:
            out[f"{name}_name"] = cells.named(sweep, name, range(sweep.points))
    return out


def make_words(texts: Sequence[str]) -> object:
    """Return verdicts in words as a column of a frame, in which only yes is true."""
    import pandas

    return pandas.Series([Word(text) for text in texts], dtype=object)


def _output_frame(sweep, output):
    """The rows of a kept table or series, with the coordinates of their points."""
    import pandas

    places = _places(sweep)
    about = {column.name: column for column in sweep.model.outputs[output].columns}
    if output in sweep.tables:
        point, columns = sweep.tables[output]["point"], named.flat_table(sweep, output)
        for name in columns if sweep.model._hosts_design else ():
            if name in about and about[name].type == "name":
                columns[name] = np.char.decode(columns[name])
    else:
        series = sweep.data.series[output]
        times, rows = len(series["time"]), sweep.points * sweep.reps
        point = np.repeat(np.arange(sweep.points), sweep.reps * times)
        columns = {"rep": np.tile(np.repeat(np.arange(sweep.reps), times), sweep.points)}
        columns["time"] = np.tile(series["time"], rows)
        for name in (name for name in series if name != "time"):
            is_taken = name in places and about[name].type == "ratio"  # such as a measured arrival_rate
            columns[f"{output}_{name}_series" if is_taken else name] = series[name].reshape(-1)
    for name, values in columns.items():
        if name in about and about[name].choices and about[name].type == "choice":
            known = np.array([*about[name].choices, ""])
            codes = np.asarray(values, float)
            columns[name] = known[np.where(codes >= 0, codes, -1).astype(int)]
    for name in columns:
        if name in about and about[name].is_verdict and CODE in columns:
            columns[name] = make_words(columns[CODE].tolist())
    taken = (columns.keys() & sweep.aux.keys()) - set(sweep.dims)
    places = {f"{name}_given" if name in taken else name: values for name, values in places.items()}
    frame = pandas.DataFrame({dim: values[point] for dim, values in places.items()} | columns)
    _describe_rows(frame, sweep, point, counts_runs=False)
    return frame


def comparison_frame(comparison: Comparison, column: str | None) -> DataFrame:
    """The DataFrame of a comparison; see Comparison.frame."""
    import pandas

    frame: DataFrame = pandas.DataFrame(comparison.table(column))
    added = _make_group_columns({dim: frame[dim].to_numpy() for dim in comparison.dims})
    _, shares = comparison._left_out(comparison.column(column or comparison.main_column).name)
    if (shares > omitted.ROUNDING).any():
        added["failed_share"] = shares[-len(frame) :]
        added["baseline_failed_share"] = np.resize(shares[: -len(frame)], len(frame))
    added |= comparison._good_runs or {}
    added |= warned.make_export_columns(comparison.warnings, len(frame))
    _append_columns(frame, added, np.arange(len(frame)))
    frame.attrs.update(warned.make_attributes(comparison.warnings))
    return frame


def to_netcdf(result, path):
    """Write the Dataset of a sweep or a run; returns the path.

    A slash separates the groups of such a file, so in a name it becomes an underscore.
    """
    need("h5netcdf", "files"), need("h5py", "files")
    attrs = _plain(result.provenance) | warned.make_attributes(result.warnings)
    dataset = result.dataset.assign_attrs(attrs)
    taken = {*dataset.variables, *dataset.dims}
    for name in sorted(name for name in taken if "/" in name):
        (free_name,) = rename_apart({name.replace("/", "_"): name}, taken)
        taken.add(free_name)
        dataset = dataset.rename({name: free_name})
    return write_bytes(path, [dataset.to_netcdf(engine="h5netcdf")], NETCDF)


def run_dataset(run):
    """The Dataset of a run; see Run.dataset."""
    xarray = need("xarray", "sweep")
    data = {column.name: ((), run.metrics[column.name], _attrs(column)) for column in run.model.columns}
    for name, rows in run.series.items():
        for column in block.value_columns(run.model.outputs[name]):
            if column.name in rows.dtype.names:
                values = block.quotients(rows[column.name]) if column.type == "ratio" else rows[column.name]
                data[f"{name}_{column.name}"] = (f"time_{name}", values, _attrs(column))
    coords = {
        f"time_{name}": (f"time_{name}", rows["time"], {"units": "s", "long_name": "Simulated time."})
        for name, rows in run.series.items()
    }
    data |= rename_apart({"warned": ((), warned.compute_flags(run.warnings, 1)[0], _describe_flags())}, data)
    return xarray.Dataset(data, coords, _plain(run.provenance))


def run_frame(run):
    """The DataFrame of a run; see Run.frame."""
    theory = run.theory
    rows = [
        {
            "column": c.name,
            "value": run.metrics[c.name],
            "unit": c.unit or "",
            "theory": theory.get(c.name, np.nan),
            "doc": c.doc,
        }
        | ({"name": cells.name_of_run(run, c)} if c.choices else {})
        for c in run.model.columns
    ]
    return make_frame(rows, run.warnings).set_index("column")
