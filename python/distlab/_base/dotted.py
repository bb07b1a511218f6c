"""Names with dots, which address a part of a model.

    db.workers             a cell: the column `workers` of the row called db, in the table that has it
    topology.db.workers    the same with its table; then the row can be a number: faults.0.amount
    service.mean           the mean of a distribution, which is scaled to it; also db.service.mean
    db.utilisation         a result of that row, from the output table that has a row for each service
    services.db.utilisation

This module finds what such a name describes. Whether the row exists depends on the values of a call.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from distlab._base.checks import short, unknown
from distlab._base.descriptors import Column, DescribedModel, Field, TableSchema
from distlab._base.vocabulary import METRICS, SETTINGS, synonym

MEAN = ".mean"
NOUNS = {"topology": ("service", "graph")}  # what a row of a table is, and what they are together


class Setting(NamedTuple):
    """What a name with dots sets."""

    tables: tuple[str, ...]  # the table parameters that have the column; none: it is a parameter
    row: str
    field: Field  # the column or parameter
    mean: bool  # whether the value is the mean of a distribution


class Result(NamedTuple):
    """What a name with dots reads."""

    outputs: tuple[str, ...]  # the output tables that have the column
    row: str
    column: Column


def is_dotted(name: object) -> bool:
    """Whether this is a name with dots."""
    return isinstance(name, str) and "." in name


def name_column(table: Field) -> str | None:
    """The column of a table parameter that holds the names of its rows."""
    return next((column.name for column in table.table.columns if column.type == "name"), None)


def noun(table: str) -> str:
    """What a row of a table parameter is."""
    return NOUNS[table][0] if table in NOUNS else f"row of {table}"


def find_row(names: Sequence[str], wanted: str) -> int | None:
    """The number of the row with this name or number."""
    if wanted.isdecimal():
        return int(wanted) if int(wanted) < len(names) else None
    return names.index(wanted) if wanted and wanted in names else None


def unknown_row(name: str, tables: Sequence[str], wanted: str, names: Iterable[str]) -> Exception:
    """The error for a row that none of these tables has; names: those of all their rows."""
    names, where = list(names), " or ".join(tables)
    if not names:
        return ValueError(f"{name} needs the table {where}, which is not given")
    if wanted.isdecimal():
        return ValueError(f"{name}: the rows of {where} have the numbers 0 to {len(names) - 1}")
    if not any(names):
        return ValueError(f"{name}: no row of {where} has a name; use its number instead of {short(wanted)}")
    return unknown(f"{name}: {noun(where)}", wanted, dict.fromkeys(filter(None, names)))


# Settings


def settings_of(table: Field) -> dict[str, Field]:
    """What can be set in a row of a table parameter, by name."""
    columns = {column.name: column for column in table.table.columns if column.type != "name"}
    return {c.alias: c for c in columns.values() if c.alias} | columns


def column_of(model: DescribedModel, tables: Sequence[Field], key: str) -> tuple[tuple[str, ...], Field]:
    """The names of those of the tables that have a column, and its description."""
    found = {table.name: columns[key] for table in tables if key in (columns := settings_of(table))}
    if len({(column.type, column.unit) for column in found.values()}) > 1:
        raise ValueError(f"{' and '.join(found)} both have a column {key}: put the name of the table first")
    if found:
        return tuple(found), next(iter(found.values()))
    known, where = [name for t in tables for name in settings_of(t)], " or ".join(t.name for t in tables)
    if key not in model.fields and (own := synonym(key, known, SETTINGS)):
        meaning = f", which is {own[1]}" if own[1] else ""
        raise ValueError(f"a {noun(where)} has no setting {key}; use {own[0]}{meaning}")
    if key in model.fields:
        whole = NOUNS[where][1] if where in NOUNS else "model"
        raise ValueError(f"{key} is a parameter of the whole {whole}, not of one {noun(where)}")
    raise unknown("setting", key, known)


def setting(model: DescribedModel, name: str) -> Setting:
    """What a name with dots sets."""
    place, _, key = name.rpartition(".")
    mean = name.endswith(MEAN)
    if mean and "." not in place:
        return Setting((), "", _scalable(name, model.field(place)), True)
    place, _, key = place.rpartition(".") if mean else (place, "", key)
    every = [field for field in model.fields if field.type == "table"]
    first, dot, row = place.partition(".")
    tables = [table for table in every if dot and table.name == first]
    if not tables:
        tables, row = list(filter(name_column, every)), place
    if not tables:
        hint = f"; give the table and the number of the row, such as {every[0].name}.0.{key}" if every else ""
        error = unknown(f"{model.name}: parameter", name, model.fields.names)
        raise type(error)(f"{error.args[0]}: no table of this model has rows with names{hint}")
    try:
        found, column = column_of(model, tables, key)
    except (KeyError, ValueError) as error:
        raise type(error)(f"{model.name}: {name}: {error.args[0]}") from None
    return Setting(found, row, _scalable(name, column) if mean else column, mean)


def _scalable(name: str, field: Field) -> Field:
    if field.type != "distribution":
        raise ValueError(f"{name}: {field.name} is not a distribution; set {name.removesuffix(MEAN)}")
    return field


def field(model: DescribedModel, name: str) -> Field:
    """The description of a setting with dots, like that of a parameter."""
    found = setting(model, name)
    about = found.field | {"name": name, "default": None}
    if found.mean:
        about |= {"type": "double", "optional": False, "doc": f"Mean of {name.removesuffix(MEAN)}."}
    return about


def parameters(model: DescribedModel, names: Iterable[str]) -> list[str]:
    """The parameters that these settings can change; a name without dots is that of a parameter."""
    out: list[str] = []
    for name in names:
        found = setting(model, name) if is_dotted(name) else None
        out += [name] if found is None else found.tables or [found.field.name]
    return list(dict.fromkeys(out))


# Results


def has_parts(output: TableSchema) -> bool:
    """Whether an output table has one row for each service, station or the like."""
    if output.series or output.get("events") or output.columns[0].type not in ("int", "choice"):
        return False
    if output.key_columns:
        return len(output.key_columns) == 1
    return output.columns[0].rows_of is not None and not any(c.rows_of for c in output.columns[1:])


def named_by(model: DescribedModel, output: TableSchema) -> Field | None:
    """The table parameter whose rows are those of such an output table."""
    wanted = output.columns[0].rows_of
    return next((f for f in model.fields if f.type == "table" and f.table.name == wanted), None)


def results_of(output: TableSchema) -> dict[str, Column]:
    """The results that each row of such an output table has, by name."""
    plain = (
        Column(name=c.name, metric=c.name, part="whole", q=None, doc=c.doc, unit=c.unit, display=c.display)
        for c in output.columns
    )
    numbers = {c.name for c in output.columns[1:] if c.type not in ("choice", "flags", "text", "name")}
    return {column.name: column for column in output.expanded or plain if column.metric in numbers}


def result(model: DescribedModel, name: str) -> Result:
    """What a name with dots reads. The name of a histogram means its mean."""
    place, _, key = name.rpartition(".")
    every = list(filter(has_parts, model.outputs))
    first, dot, row = place.partition(".")
    outputs = [output for output in every if dot and output.name == first]
    if not outputs:
        outputs, row = [o for o in every if named_by(model, o) or o.columns[0].choices], place
    if not outputs:
        hint = f"; give the table and the number of the row, such as {every[0].name}.0.{key}" if every else ""
        error = unknown(f"{model.name}: column", name, model.columns.names)
        raise type(error)(f"{error.args[0]}{hint}")
    for wanted in (key, f"{key}_mean"):
        found = {o.name: columns[wanted] for o in outputs if wanted in (columns := results_of(o))}
        if found:
            return Result(tuple(found), row, next(iter(found.values())))
    raise unknown(f"{row}: column", key, [name for output in outputs for name in results_of(output)], METRICS)


def column(model: DescribedModel, name: str) -> Column:
    """The description of a result with dots, like that of a column of the model."""
    found = result(model, name).column
    return found | {"name": f"{name.rpartition('.')[0]}.{found.name}", "choices": None}


def metric(model: DescribedModel, name: str) -> Field:
    """The field of an output table from which a result with dots is computed."""
    found = result(model, name)
    return next(c for c in model.outputs[found.outputs[0]].columns if c.name == found.column.metric)


def outputs(model: DescribedModel, columns: Iterable[str]) -> list[str]:
    """The output tables from which these columns come."""
    return list(dict.fromkeys(o for name in filter(is_dotted, columns) for o in result(model, name).outputs))
