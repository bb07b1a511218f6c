"""Convert results that another version of distlab stored to the layout of this version.

Files store the names of struct members and of choices. Members can therefore move in memory, choices can be
inserted, and models can gain parameters, metrics, columns and output tables.

Parameters that a file does not have get their default values, and metrics that it does not have are marked as
not recorded, unless they follow from a stored verdict. Parts that this version does not know are left
out. Both are noted in the Origin of the result.
A parameter that this version does not know, and that was not at its default value, is an error.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import codes
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import OWN, Field
from distlab._base.structs import fitted, packed
from distlab._base.word_lists import join_words
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._outputs import block

ROW = ("row", "point", "rep")  # first columns of the kept tables of a sweep


def numbers(model: Model) -> dict[str, Any]:
    """The names behind the numbers of choices and flags: {"params": {field: names}, "inputs" and "outputs":
    {table: {column: names}}}."""
    tables = {field.name: field.table.columns for field in model.fields if field.type == "table"}
    return {
        "params": _named(model.fields),
        "inputs": {name: _named(columns) for name, columns in tables.items()},
        "outputs": {output.name: _named(output.columns) for output in model.outputs},
    }


def filled(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> list[str]:
    """The columns of input tables that are not completely blank: "classes.weight"."""
    out = []
    for field in model.fields:
        if field.type == "table":
            refs = rows[field.name]
            nothing, used = packed(np.array(field.table.empty)), set()
            for k in np.unique(refs["table"][refs["count"] > 0]).tolist():
                table = packed(_select_varied_rows(pool[k]))
                same = {name: nothing[name].tobytes() * len(table) for name in nothing.dtype.names or ()}
                used |= {name for name, cells in same.items() if table[name].tobytes() != cells}
            out += [f"{field.name}.{name}" for name in (nothing.dtype.names or ()) if name in used]
    return out


def _select_varied_rows(table: np.ndarray) -> np.ndarray:
    """A few rows of a table, among which every column varies that varies in the whole."""
    raw = np.ascontiguousarray(table).view(np.uint8).reshape(len(table), -1)
    varying = raw[:, np.bitwise_or.reduce(raw) != np.bitwise_and.reduce(raw)]
    return table.take(sorted({0, *(varying != varying[0]).argmax(axis=0).tolist()}))


def _named(fields: Iterable[Field]) -> dict[str, list[str]]:
    return {field.name: list(field.choices) for field in fields if field.choices}


def _kept(field: Field, old: Sequence[str] | None) -> bool:
    """Whether the numbers of a choice still have the same meaning."""
    return old is None or not field.choices or list(old) == list(field.choices[: len(old)])


def _renumbered(values: np.ndarray, field: Field, old: Sequence[str]) -> tuple[np.ndarray, list[str]]:
    """The values of a choice or of flags with the numbers of this version, and the unknown names in them."""
    new = field.choices
    if _kept(field, old):
        return values, []
    if field.type == "flags":
        out = np.zeros_like(values)
        here = [name for bit, name in enumerate(old) if (values >> bit & 1).any()]
        for name in here:
            if name in new:
                out |= (values >> old.index(name) & 1) << new.index(name)
    else:
        table = np.array([new.index(name) if name in new else -1 for name in old], values.dtype)
        named = (values >= 0) & ((values < OWN) | (field.decision is None))
        here = [old[k] for k in np.unique(values[named])]
        out = np.where(named, table[np.where(named, values, 0)], values)
    return out, [name for name in here if name not in new]


class Origin:
    """The version that stored a result, and how its fields differ from those of this version.

    Attributes
    ----------
    version : str
        Version of distlab that stored the result.
    parameters, metrics : list of str
        New parameters, which have their default values, and new metrics, which were not recorded.
    columns : dict output -> list of str
        New columns of kept tables and series, which were not recorded.
    left_out : list of str
        Descriptions of the parts that this version does not know.
    notes : list of str
        Further remarks.
    """

    def __init__(
        self,
        model: Model,
        version: str,
        where: str,
        *,
        names: JsonObject | None = None,
        changed: Collection[str] | None = None,
    ) -> None:
        self.model, self.version, self._where = model, version, where
        self.parameters: list[str] = []
        self.metrics: list[str] = []
        self.columns: dict[str, list[str]] = {}
        self.left_out: list[str] = []
        self.notes: list[str] = []
        self._names, self._changed = names or {}, changed

    def after(self, earlier: Origin | None) -> Origin:
        """Add what was already missing when the result was stored."""
        if earlier is not None:
            self.version = earlier.version
            for name in ("parameters", "metrics", "left_out", "notes"):
                mine = getattr(self, name)
                mine += [one for one in getattr(earlier, name) if one not in mine]
            for output, columns in earlier.columns.items():
                mine = self.columns.setdefault(output, [])
                mine += [one for one in columns if one not in mine]
        return self

    def __bool__(self) -> bool:
        """Whether there are any differences, be it only the version."""
        parts = self.parameters or self.metrics or self.columns or self.left_out or self.notes
        return bool(parts) or self.version != _core.VERSION

    def _unknown(self, what: str) -> ValueError:
        return ValueError(
            f"{self._where} was saved by distlab {self.version} with {what}, which version {_core.VERSION} "
            f"does not know; open it with version {self.version} or later"
        )

    # Reading

    def reads(self, names: dict[str, Any]) -> Origin:
        """Set the names of choices for the arrays that follow; see `numbers`."""
        self._names = names
        return self

    def settings(
        self, rows: np.ndarray, pool: Sequence[np.ndarray], writer: str | None
    ) -> tuple[np.ndarray, list[np.ndarray]]:
        """Rows of parameters and their pool, which the version `writer` has stored.

        From here on, the model knows the components in them.
        """
        lacking = []
        if writer != _core.VERSION:
            from distlab._stored.results import rename_parameters

            rows, pool = rename_parameters(self.model, rows, pool, writer)
            lacking = _list_lacking(self.model, rows, pool)
        rows = self._rows(rows)
        tables = self._pool(pool, rows)
        if writer != _core.VERSION or self.model._can_host:
            from distlab._stored.results import restore_defaults

            rows, tables = restore_defaults(self.model, rows, tables, writer, lacking)
        if self.model._can_host:
            self.model = self.model.for_rows(rows, tables)
        return rows, tables

    def _rows(self, array: np.ndarray) -> np.ndarray:
        """Rows of parameters."""
        known, there = self.model.fields.names, list(array.dtype.names or ())
        for name in there:
            if name in known:
                continue
            if self._changed is None or name in self._changed:
                raise self._unknown(f"the parameter {name}")
            self._leave(f"parameter {name} (at its default)")
        self.parameters += [name for name in known if name not in (*there, *self.parameters)]
        out = fitted(array, self.model.params_dtype, self.model.defaults())
        return self._with_names(out, self.model.fields, self._names.get("params", {}))

    def _with_names(self, rows: np.ndarray, fields: Iterable[Field], old: dict[str, Any]) -> np.ndarray:
        """The rows with the numbers of this version for choices; an unknown name that is used is an error."""
        for field in fields:
            if not _kept(field, old.get(field.name)):
                rows[field.name], strange = _renumbered(rows[field.name], field, old[field.name])
                if strange:
                    raise self._unknown(f"{field.name} = {strange[0]}")
        return rows

    def _pool(self, arrays: Sequence[np.ndarray], rows: np.ndarray) -> list[np.ndarray]:
        """The tables that the converted rows refer to: samples, parts of mixtures, rows of input tables."""
        out: list[Any] = [None] * len(arrays)
        for field in self.model.fields:
            if field.type == "table":
                refs = rows[field.name]
                for k in np.unique(refs["table"][refs["count"] > 0]).tolist():
                    out[k] = self._input(field, arrays[k])
        return [self._other(array) if made is None else made for array, made in zip(arrays, out, strict=True)]

    def _input(self, field: Field, array: np.ndarray) -> np.ndarray:
        """The rows of an input table; new columns are blank."""
        about, there = field.table, array.dtype.names or ()
        for name in there:
            if name not in (about.dtype.names or ()):
                if self._changed is None or f"{field.name}.{name}" in self._changed:
                    raise self._unknown(f"the column {name} of {field.name}")
                self._leave(f"column {name} of {field.name} (blank)")
        base = np.array(field.table.empty)
        old = self._names.get("inputs", {}).get(field.name, {})
        return self._with_names(fitted(array, about.dtype, base), about.columns, old)

    def _other(self, array: np.ndarray) -> np.ndarray:
        """Samples, names, parts of mixtures, or rows that are not used."""
        names = array.dtype.names
        if names is None:  # names in lists can have the width of another version
            return array.astype(_core.NAME_DTYPE) if array.dtype.kind == "S" and array.itemsize > 1 else array
        tables = [field.table.dtype for field in self.model.fields if field.type == "table"]
        for dtype in (_core.PART_DTYPE, *tables):
            if names == dtype.names:
                return fitted(array, dtype)
        return np.zeros(1)  # a table of another version that is not used

    def recorded(self, array: np.ndarray) -> np.ndarray:
        """Rows of metrics."""
        if array.dtype != self.model.metrics_dtype:
            from distlab._stored.verdicts import upgrade_rows

            array = upgrade_rows(array, self.model.metrics)
        known, there = self.model.metrics_dtype.names or (), array.dtype.names or ()
        for name in there:
            if name not in known:
                self._leave(f"metric {name}")
        self.metrics += [name for name in known if name not in (*there, *self.metrics)]
        return fitted(array, self.model.metrics_dtype)

    def knows(self, output: str) -> bool:
        """Whether this version has the output table; if not, it is noted as left out."""
        if output not in self.model.outputs:
            self._leave(f"output {output}")
        return output in self.model.outputs

    def _cells(self, output: str, array: np.ndarray) -> dict[str, np.ndarray]:
        """The recorded columns of an output, without those that this version does not know."""
        fields = {column.name: column for column in self.model.outputs[output].columns}
        if codes.CODE in fields or output == dotted.COMPONENTS:
            from distlab._stored.verdicts import upgrade_components, upgrade_rows

            is_of_components = output == dotted.COMPONENTS
            array = upgrade_components(array) if is_of_components else upgrade_rows(array, fields.values())
        old, cells = self._names.get("outputs", {}).get(output, {}), {}
        for name in array.dtype.names or ():
            column, strange = array[name], name not in fields and name not in ROW
            if name in fields and name in old:
                column, names = _renumbered(column, fields[name], old[name])
                strange = bool(names)
            if strange:
                self._leave(f"column {name} of {output}")
            else:
                cells[name] = column
        self._lacking(output, fields, cells)
        return cells

    def table(self, output: str, array: np.ndarray) -> np.ndarray:
        """The recorded columns of an output table; those of a sweep start with row, point and rep."""
        cells = self._cells(output, array)
        out = np.empty(array.shape, [(name, column.dtype) for name, column in cells.items()])
        for name, column in cells.items():
            out[name] = column
        return out

    def output(self, output: str, array: np.ndarray) -> np.ndarray:
        """Rows of an output in the layout of the core; `without` removes columns that were not recorded."""
        out = np.zeros(array.shape, self.model.outputs[output].dtype)
        cells = self._cells(output, array)
        for name in out.dtype.names:
            if name in cells:
                out[name] = cells[name]
            elif out.dtype[name] == np.float64:
                out[name] = np.nan
        return out

    def without(self, output: str, columns: Any) -> Any:
        """A finished table or series without the columns that were not recorded."""
        lacking = self.columns.get(output, ())
        if isinstance(columns, dict):
            return {name: values for name, values in columns.items() if name not in lacking}
        return packed(columns, lacking) if lacking else columns

    def series(self, output: str, columns: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
        """The recorded columns of a series: {name: values}."""
        if block.ROW_TIME in columns:  # a study has chosen them
            return columns
        known = ["time", *(column.name for column in block.value_columns(self.model.outputs[output]))]
        for name in columns:
            if name not in known:
                self._leave(f"column {name} of {output}")
        self._lacking(output, known[1:], columns)
        return {name: values for name, values in columns.items() if name in known}

    def _lacking(self, output: str, known: Iterable[str], there: Iterable[str]) -> None:
        before = self.columns.get(output, [])
        lacking = [name for name in known if name not in there or name in before]
        if lacking:
            self.columns[output] = lacking

    def _leave(self, what: str) -> None:
        if what not in self.left_out:
            self.left_out.append(what)

    # Reporting

    @property
    def unrecorded(self) -> tuple[str, ...]:
        """The columns that were not recorded."""
        return tuple(row.name for row in self.model.columns if row.metric in self.metrics)

    def remarks(self) -> list[str]:
        """The differences as sentences."""
        gained = []
        if self.parameters:
            gained.append(f"{_many('parameter', self.parameters)} (at the default here)")
        if self.metrics:
            gained.append(f"{_many('metric', self.metrics)} (not recorded)")
        for output in filter(self.columns.get, self.model.outputs.names):
            gained.append(f"{_many('column', self.columns[output])} of {output} (not recorded)")
        said, name = list(self.notes), self.model.name
        if gained:
            said.append(f"Saved by distlab {self.version}, before {name} had {join_words(gained)}.")
        if self.left_out:
            left = join_words(self.left_out)
            said.append(
                f"Saved by distlab {self.version}. Version {_core.VERSION} does not know and leaves out "
                f"{left}."
            )
        return said


def _list_lacking(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> list[str]:
    """The parameters, and the columns of used tables ("classes.weight"), that stored rows do not have."""
    lacking = []
    for field in model.fields:
        if field.name not in (rows.dtype.names or ()):
            lacking.append(field.name)
        elif field.type == "table":
            refs = rows[field.name]
            for k in refs["table"][refs["count"] > 0][:1].tolist():  # all its tables have the same columns
                stored = pool[k].dtype.names or ()
                columns = [column.name for column in field.table.columns if column.name not in stored]
                lacking += [f"{field.name}.{name}" for name in columns]
    return lacking


def unpickled(
    model: Model, rows: np.ndarray, pool: Sequence[np.ndarray], writer: str | None
) -> tuple[np.ndarray, list[np.ndarray]]:
    """The parameters of a study or scene that the version `writer` has pickled; None if it is not known."""
    origin = Origin(model, writer or "(unknown)", "a pickled result")
    return origin.settings(np.asarray(rows), pool, writer)


def _many(word: str, names: Sequence[str]) -> str:
    return f"the {word}{'s' if len(names) > 1 else ''} {join_words(names)}"
