"""Tables as parameter values: job classes, links or faults, with a label for plots.

Cells are read when the table is passed to a model, because the parameter determines their types. A missing
key or an empty cell is blank: the model then uses the parameter of the same name. NaN counts as blank if
there is such a parameter or the column can be off; otherwise it is an error.
"""

from __future__ import annotations

import copy
import os
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Self, TypeVar

import numpy as np

from distlab import _core
from distlab._base.checks import is_nan, pieces, short, unknown
from distlab._base.descriptors import Field
from distlab._base.vocabulary import SETTINGS

if TYPE_CHECKING:
    from pandas import DataFrame

ROWS_MAX = 10_000_000


class Blank:
    """The value of a blank cell."""

    __slots__ = ()

    def __repr__(self) -> str:
        return "blank"

    def __reduce__(self) -> str:
        return "BLANK"


BLANK = Blank()


class Table:
    """A table for a parameter, made by :func:`table`.

    Attributes
    ----------
    columns : dict
        The cells of each column as a list, by the name of the column.
    label : str or None
        Name of the table on axes and in legends.
    """

    __slots__ = ("columns", "count", "label")

    def __init__(self, columns: dict[str, list[Any]], count: int, label: str | None) -> None:
        self.columns, self.count, self.label = columns, count, label

    def __len__(self) -> int:
        return self.count

    def __repr__(self) -> str:
        label = f" {self.label!r}" if self.label else ""
        return f"<distlab table{label}: {self.count} rows, columns {', '.join(self.columns)}>"[:100]

    def _place(self, row: int) -> str:
        """Where a row stands, for messages."""
        return f"row {row}"

    def _as_phrase(self) -> str | None:
        """The table as the value of a parameter that takes text; None if it has no such form."""
        return None

    def _with(self, columns: dict[str, list[Any]]) -> Self:
        """A copy with other columns."""
        made = copy.copy(self)
        made.columns = columns
        return made

    def _for_host(self) -> Table:
        """This table as a parameter of a model that hosts another and places all its nodes."""
        return self

    def frame(self) -> DataFrame:
        """The rows as a pandas DataFrame."""
        import pandas

        cells = {k: [None if c is BLANK else c for c in v] for k, v in self.columns.items()}
        return pandas.DataFrame(cells)


class FileTable(Table):
    """A table from a file, which may have further columns for other purposes."""

    __slots__ = ("_file",)
    _file: tuple[str, str, list[int]]  # name, kind, and the lines of the header and of each row

    @property
    def source(self) -> str:
        """What was read, as one line."""
        name, kind, _ = getattr(self, "_file", ("file", "table", []))
        return (
            f"{name}: {kind}, {self.count} row{'s' if self.count > 1 else ''}, "
            f"columns {', '.join(self.columns)}"
        )

    def __repr__(self) -> str:
        label = f" {self.label!r}" if self.label else ""
        return f"<distlab table{label} from {self.source}>"

    def _place(self, row: int = -1) -> str:
        """File and line of a row, or of the header."""
        if not hasattr(self, "_file"):  # pickled by a version that did not keep the lines
            return f"row {row}" if row >= 0 else "header"
        return f"{self._file[0]}: line {self._file[2][row + 1]}"


AnyTable = TypeVar("AnyTable", bound=Table)


def _is_csv(rows: object) -> bool:
    """A path or the lines of a file. Other text is a mistake of type, not a missing file."""
    if isinstance(rows, str):
        endings = (".csv", ".tsv", ".txt", ".gz", ".zst")
        return "\n" in rows or rows.lower().endswith(endings) or os.path.isfile(rows)
    return isinstance(rows, os.PathLike)


def table(rows: Any, /, *, label: str | None = None) -> Table:
    """Make a table for a parameter that accepts one, such as ``classes`` or ``faults``.

    Parameters
    ----------
    rows : list of dicts, dict of columns, NumPy structured array of shape (n,), pandas DataFrame, or path
        A path names a CSV file with a header; titles and comments above it and a last row with the total are
        left out. A topology can also be a dict from names to rows, each a dict of cells or just a model.
        Columns that the model does not know are ignored with a warning, unless they resemble one
        that is missing.
        The cells are written like parameters: numbers in SI units or text with a unit, names of choices,
        distributions. A missing key or "" is blank: the model uses the parameter of the same name. NaN is
        also blank if there is such a parameter or the column can be off.
        A `History` of transactions gives the table ``history`` of ``check.isolation``; keys and values that
        it cannot hold are numbered.
    label : str, optional
        Name of the table on axes and in legends.

    Returns
    -------
    Table
        The names of the columns are checked when the table is passed to a model.
    """
    if label is not None and not isinstance(label, str):
        raise TypeError(f"label must be text, not {short(label)}")
    if isinstance(rows, Table):
        same = rows._with(rows.columns)
        same.label = label or rows.label
        return same
    if _is_csv(rows):
        from distlab._readers.records import read

        found = read(rows, ROWS_MAX)
        filled = {k: v if all(v) else [c or BLANK for c in v] for k, v in found.columns.items()}
        made = FileTable(_with_models(filled), len(found.lines) - 1, label)
        made._file = found.name, found.kind, found.lines
        return made
    columns = _columns(rows)
    lengths = {len(cells) for cells in columns.values()}
    if len(lengths) > 1:
        raise ValueError(f"the columns of a table must have the same length, not {sorted(lengths)}")
    count = lengths.pop() if lengths else (len(rows) if isinstance(rows, (list, tuple)) else 0)
    if not 1 <= count <= ROWS_MAX:
        raise ValueError(f"a table must have 1 to {ROWS_MAX} rows, not {count}; use None for no table")
    for name in columns:
        if not isinstance(name, str):
            raise TypeError(f"the name of a column must be text, not {short(name)}")
    return Table(_with_models({k: [_blank(c) for c in v] for k, v in columns.items()}), count, label)


def _with_models(columns: dict[str, list[Any]]) -> dict[str, list[Any]]:
    if "model" in columns:
        from distlab._inputs.model_cells import model_cells

        columns["model"] = model_cells(columns)
    return columns


def is_fault(value: object) -> bool:
    """Whether a dict is one fault, as from ``dl.fault``, and not an axis or a set of parameters."""
    if not isinstance(value, dict) or not isinstance(value.get("kind"), str):
        return False
    columns = {column["name"]: column for column in _core.fault_table()["columns"]}
    telling = columns.keys() - {"kind", "duration"}  # a model can have parameters with these two names
    return value["kind"] in columns["kind"]["choices"] and not telling.isdisjoint(value)


def fault_as_plan(value: Any) -> Any:
    """One fault as a plan of one row; any other value as it is."""
    return table([value]) if is_fault(value) else value


def plan_hint(value: object) -> str:
    """The end of an error message about a list of faults; empty for any other value."""
    has_faults = isinstance(value, (list, tuple)) and any(map(is_fault, value))
    return "; use dl.faults(first, second, ...) to combine faults into one plan" if has_faults else ""


def _columns(rows: Any) -> dict[str, list[Any]]:
    if isinstance(rows, np.ndarray) and rows.dtype.names and rows.ndim == 1:
        return {name: [_plain(c) for c in rows[name]] for name in rows.dtype.names}
    if hasattr(rows, "columns") and hasattr(rows, "to_dict"):
        return {str(name): list(rows[name]) for name in rows.columns}
    if hasattr(rows, "_table_columns"):
        return rows._table_columns()  # type: ignore[no-any-return]
    if isinstance(rows, dict):
        from distlab._inputs.model_cells import is_system, rows_of

        if is_system(rows):
            return _transpose(rows_of(rows))
        return {name: _cells(name, cells) for name, cells in rows.items()}
    if isinstance(rows, (list, tuple)):
        return _transpose(rows)
    raise TypeError(
        "a table must be a list of dicts, a dict of columns, a structured array, a DataFrame or a path, "
        f"not {short(rows)}"
    )


def table_of_text(text: str) -> Table:
    """Read a Table from text such as "kind=crash, time=5, node=1; kind=pause, ...", as the C library does."""
    rows: list[dict[str, str]] = []
    written = pieces(text, ";")
    for piece in written[:-1] if len(written) > 1 and not written[-1] else written:
        row: dict[str, str] = {}
        for cell in pieces(piece, ","):
            column, equals, value = (part.strip() for part in cell.partition("="))
            if not equals or not column:
                raise ValueError(f"row {len(rows)}: expected column=value, got {short(cell)}")
            if column in row:
                raise ValueError(f"row {len(rows)}: {column} is given twice")
            row[column] = value
        rows.append(row)
    return table(rows)


def _transpose(rows: Iterable[Any]) -> dict[str, list[Any]]:
    names = {}
    for row in rows:
        if not isinstance(row, dict):
            raise TypeError(f"each row of a table must be a dict, not {short(row)}")
        names.update(dict.fromkeys(row))
    return {name: [row.get(name, BLANK) for row in rows] for name in names}


def _cells(name: str, cells: Any) -> list[Any]:
    if (
        isinstance(cells, (str, bytes, dict, set))
        or not hasattr(cells, "__iter__")
        or getattr(cells, "ndim", 1) == 0
    ):
        raise TypeError(f"column {short(name)} must be a list or array of cells, not {short(cells)}")
    return [_plain(c) for c in cells]


def _plain(cell: object) -> object:
    return cell.item() if isinstance(cell, np.generic) and not cell.dtype.names else cell


def _blank(cell: object) -> object:
    return BLANK if isinstance(cell, str) and not cell.strip() else cell


def _fits(column: Field, cell: object) -> bool:
    """Whether a cell looks like one of this column. The default of a choice does not count."""
    if column.type == "choice":
        return isinstance(cell, str) and cell.strip() in column.choices and cell.strip() != column.default
    if column.type != "int" or not isinstance(cell, str) or cell.strip() in ("none", "None", "off"):
        return True
    try:
        _core.quantity(cell.strip(), column.unit)
    except (TypeError, ValueError, KeyError):
        return False
    return True


def without_aliases(made: AnyTable, columns: Sequence[Field]) -> AnyTable:
    """The table with each cell under the name of its column, as the C library reads it: in a fault plan,
    at=5s is a `time`, and node=leader is a `target`."""
    out: dict[str, list[Any]] = {}
    written: dict[tuple[str, int], str] = {}
    if not any(column.alias in made.columns for column in columns):
        return made
    for name, cells in made.columns.items():
        takers = [c for c in columns if c.name == name] + [c for c in columns if c.alias == name]
        if not takers or takers[0].name == name:
            out.setdefault(name, [BLANK] * len(made))
        for k, cell in enumerate(cells):
            if cell is BLANK or (isinstance(cell, float) and is_nan(cell) and name not in out):
                continue
            goal = next((c.name for c in takers if _fits(c, cell)), name)
            if written.setdefault((goal, k), name) != name:
                raise ValueError(f"{made._place(k)}: give either {written[goal, k]} or {name}, not both")
            out.setdefault(goal, [BLANK] * len(made))[k] = cell
    same = out.keys() == made.columns.keys() and all(goal == name for (goal, _), name in written.items())
    return made if same else made._with(out)


def check_columns(owner: str, columns: Mapping[str, object], known: Iterable[str]) -> None:
    """Check that the model knows every column of the table."""
    for name in columns:
        if name == "every" and "rate" in known:  # an argument of dl.fault
            raise _core.UnknownNameError(f"{owner}: column 'every' is not known; use rate = 1 / every")
        if "." in name and name.partition(".")[0] in known:
            raise _core.UnknownNameError(
                f"{owner}: column {name!r} is not known; give it beside the table, after the name or "
                f"number of its row, such as db.{name}"
            )
        if name not in known:
            raise unknown(f"{owner}: column", name, known, SETTINGS)
