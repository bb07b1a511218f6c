"""Names with dots, which address a part of a model.

The core decides what a setting such as db.workers, service.sigma or model.ack addresses; its grammar is in
csrc/engine/frame/address.h. This module describes the target with the Models of a call.

A result has its row before the last dot, and its column after it:

    db.utilisation         from the output table that has a row for each service; also services.db.utilisation
    db.denied              the part of that row in a counter of the user's policies
    db.lag_p99             a column of the model in that row, unless the row has it; db.model.X is the model's
    model.campaigns        a column of a test bed's design

Whether a row exists depends on the values of a call.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple, NoReturn

from distlab import _core
from distlab._base.checks import naming, short, unknown
from distlab._base.descriptors import Column, Field, TableSchema, as_column
from distlab._base.vocabulary import METRICS, SETTINGS, synonym

if TYPE_CHECKING:
    from distlab._inputs.model import Model

MEAN = ".mean"
DESIGN = "model"  # the parameter of a test bed that holds its store
COMPONENTS, COMPONENT_ROWS = "components", "component_rows"  # outputs: components' metrics and tables
SHARD = "shard"  # the column that the tables of a design gain on a test bed with shards
COUNTERS = "policy_counters"
# The name (DLAB_POLICY_DRAWS in C) of a row in the table COUNTERS that does not become a result column.
DRAWS = "(draws)"
INTERNAL = (COMPONENT_ROWS, COUNTERS)  # output tables that users see only in another form
# Metric types, from the most to the least general: each can represent the types after it.
KINDS = ("histogram", "ratio", "estimate", "double")
NOUNS = {"topology": ("service", "graph")}  # for messages: the word for one row, and for the whole table


class Setting(NamedTuple):
    """The target of a setting with a dotted name."""

    # The table parameters that have the column. Empty if `field` is a parameter of the model itself.
    tables: tuple[str, ...]
    row: str
    field: Field  # the column or parameter
    mean: bool  # whether the value is the mean of a distribution
    of: Model | None = None  # the component's model, if `field` is one of its parameters
    argument: str = ""  # set if the value is only this argument of the policy in `field`
    is_shape: bool = False  # whether `field` describes an argument of a distribution, such as sigma

    @property
    def place(self) -> str:
        """The canonical name of `field`, however the user wrote it."""
        return ".".join(filter(None, (self.row, "model" if self.of else "", self.field.name)))

    @property
    def places(self) -> list[str]:
        """The canonical name, and for a cell also the parameter from which a blank cell inherits."""
        return [self.place, self.field.name] if self.row and self.of is None else [self.place]


class Result(NamedTuple):
    """The source of a result column with a dotted name."""

    # The output tables that have the column. Empty if the column is a counter of a policy.
    outputs: tuple[str, ...]
    row: str
    column: Column
    of: Model | None = None  # the component's model, if `column` is one of its columns


def is_dotted(name: object) -> bool:
    """Return whether this is a name with dots."""
    return isinstance(name, str) and "." in name


def name_column(table: Field) -> str | None:
    """Return the column of a table parameter that holds the names of its rows."""
    return next((column.name for column in table.table.columns if column.type == "name"), None)


def noun(table: str) -> str:
    """Return the word for one row of a table parameter in messages, such as "service"."""
    return NOUNS[table][0] if table in NOUNS else f"row of {table}"


def find_row(names: Sequence[str], wanted: str) -> int | None:
    """Return the number of the row with this name or number."""
    if wanted.isdecimal():
        return int(wanted) if int(wanted) < len(names) else None
    return names.index(wanted) if wanted and wanted in names else None


def unknown_row(name: str, tables: Sequence[str], wanted: str, names: Iterable[str]) -> Exception:
    """Return the error for a row that none of these tables has. `names` are the names of all their rows."""
    names = list(names)
    where = " or ".join(tables)
    if not names:
        return ValueError(f"{name} needs the table {where}, which is not given")
    if wanted.isdecimal():
        return ValueError(f"{name}: the rows of {where} have the numbers 0 to {len(names) - 1}")
    if not any(names):
        return ValueError(f"{name}: no row of {where} has a name; use its number instead of {short(wanted)}")
    return unknown(f"{name}: {noun(where)}", wanted, dict.fromkeys(filter(None, names)))


# Components


def model_table(fields: Iterable[Field]) -> Field | None:
    """Return the table parameter whose rows can have models."""
    tables = (field for field in fields if field.type == "table")
    return next((table for table in tables if any(c.holds_model for c in table.table.columns)), None)


def topology(model: Model) -> Field:
    """Return the table parameter "topology" of a model that has components."""
    return model.field("topology")


def model_cell(table: Field, name: object) -> str | None:
    """Return "db" for a name such as "db.model" or "topology.db.model", and None for other names."""
    if not isinstance(name, str) or not name.endswith(".model"):
        return None
    return name.removesuffix(".model").removeprefix(f"{table.name}.").removesuffix(".row")


def is_settable(model: Model, name: str) -> bool:
    """Return whether a component's model has this parameter, and the enclosing graph does not replace it."""
    return name in model.fields and not (model.adapter and name in model.adapter.replaced)


def _find_longest_row(rows: Iterable[str], name: str) -> str | None:
    """Return the longest of these rows with which a dotted name begins, or None."""
    return max((row for row in rows if name.startswith(f"{row}.")), key=len, default=None)


def list_inner_columns(model: Model, inner: Model) -> list[str]:
    """Return the names of the columns of an inner model that its host passes on."""
    withheld = model._withheld.get(inner.name, ())
    return [column.name for column in inner.columns if column.metric not in withheld]


def _make_column_error(model: Model, row: str, key: str, row_columns: Sequence[str]) -> Exception:
    """Return the error for a column that neither a row nor any of its models has."""
    models = model._inner[row]
    columns = {inner: list_inner_columns(model, inner) for inner in models}
    valid_names = [*row_columns, *model.counters, *(name for names in columns.values() for name in names)]
    owners = " or ".join(inner.name for inner in models)
    error = unknown(f"{row} ({owners}): column", key, dict.fromkeys(valid_names), METRICS)
    if not model._withheld:
        return error
    if key in model.columns or key in model.metrics:
        return type(error)(f"{row}.{key}: {model.name} measures this itself; use {key}")
    is_withheld = any(key in inner.columns or key in inner.metrics for inner in models)
    sentences = [f"{row}.{key} has no meaning on {model.name}" if is_withheld else error.args[0]]
    for inner, names in columns.items():
        metrics = dict.fromkeys(inner.columns[name].metric for name in names)
        sentences.append(f"{inner.name} has {', '.join(metrics) or 'no metrics of its own'}")
    return type(error)("\n".join(sentences))


def _resolve_component_result(model: Model, name: str) -> Result | None:
    """Resolve a result of a component.

    Return None if the name is to be resolved as a column of an output table.
    """
    row = _find_longest_row(model._inner, name)
    if row is None:
        return None
    word, _, tail = name[len(row) + 1 :].partition(".")
    if word == "row" and tail:
        return _resolve_plain_result(model, f"{row}.{tail}")
    if tail and word != "model":
        return None
    key = tail or word
    row_outputs = [] if tail else [output for output in _list_named_outputs(model) if named_by(model, output)]
    row_columns = [column_name for output in row_outputs for column_name in results_of(output)]
    if key in row_columns or f"{key}_mean" in row_columns:
        return None
    models = model._inner[row]
    owners = [inner for inner in models if {key, f"{key}_mean"} & set(list_inner_columns(model, inner))]
    if not owners:
        raise _make_column_error(model, row, key, row_columns)
    metrics = [inner.metrics[inner.column(key).metric] for inner in owners]
    if (
        len({(metric.name, metric.unit, metric.get("scale"), tuple(metric.choices)) for metric in metrics})
        > 1
    ):
        names = " and ".join(inner.name for inner in owners)
        raise ValueError(f"{name} is not the same measure in {names}; select the points of one with sel()")
    rank = [(*KINDS, metric.type).index(metric.type) for metric in metrics]
    inner = owners[rank.index(min(rank))]
    return Result((COMPONENTS,), row, inner.column(key), inner)


# Settings


def settings_of(table: Field) -> dict[str, Field]:
    """What can be set in a row of a table parameter, by name."""
    columns = {column.name: column for column in table.table.columns if column.type != "name"}
    return {c.alias: c for c in columns.values() if c.alias} | columns


def column_of(model: Model, tables: Sequence[Field], key: str) -> Field:
    """Return the description of the column `key` in these tables. Raise if none has it."""
    cells = model._settable_cells
    column_by_table = {table.name: cells[table.name][key] for table in tables if key in cells[table.name]}
    if len({(column.type, column.unit) for column in column_by_table.values()}) > 1:
        raise ValueError(
            f"{' and '.join(column_by_table)} both have a column {key}: put the name of the table first"
        )
    if column_by_table:
        return next(iter(column_by_table.values()))
    valid_names = [name for table_field in tables for name in settings_of(table_field)]
    where = " or ".join(table_field.name for table_field in tables)
    if key not in model.fields and (replacement := synonym(key, valid_names, SETTINGS)):
        meaning = f", which is {replacement[1]}" if replacement[1] else ""
        raise ValueError(f"a {noun(where)} has no setting {key}; use {replacement[0]}{meaning}")
    if key in model.fields:
        table_noun = NOUNS[where][1] if where in NOUNS else "model"
        raise ValueError(f"{key} is a parameter of the whole {table_noun}, not of one {noun(where)}")
    raise unknown("setting", key, valid_names)


def _resolve(model: Model, name: str) -> Setting:
    """Ask the core what a dotted name addresses, and describe it."""

    def has_argument(row: str, policy: str, argument: str) -> bool:
        """A blank cell inherits the policy of the parameter with its name, so that policy counts too."""
        return (f"{row}.{policy}", argument) in model._arguments or (policy, argument) in model._arguments

    if model._node_services and (of_nodes := model._describe_node_setting(name)):
        return of_nodes

    # Of the components db and db.storage, db.storage.nodes means the second, so the core is told of no other.
    names = (name, name.removeprefix(f"{topology(model).name}.")) if model.components else ()
    rows = filter(None, (_find_longest_row(model.components, text) for text in names))
    components = {row: [inner.key for inner in model.components[row]] for row in rows}
    with naming(f"{model.name}: {name}"):
        kind, tables, row, key, part, value_type, unit = _core.address(
            model.key, name, components, has_argument
        )
    if kind == "unknown":
        _refuse_unknown_word(model, name, row, key, part, tables)
    if kind == "inner" and tables:
        return describe_inner(tables, row, model.components[row], name, part)
    if kind == "inner" and is_of_design(model, name):
        return model._describe_design_setting(name)
    if kind == "inner":
        raise _core.UnknownNameError(
            f"{name} cannot be set here; give the whole setup, as {key}=dl.setup(...)"
        )
    owner = _describe_cell(model, name, tables, key) if tables else model.field(key)
    if kind == "distribution argument":
        return Setting(tables, row, _describe_argument(name, owner, value_type, unit), False, is_shape=True)
    return Setting(tables, row, owner, kind == "mean", argument=part if kind == "policy argument" else "")


def _describe_cell(model: Model, name: str, tables: Sequence[str], key: str) -> Field:
    with naming(f"{model.name}: {name}"):
        return column_of(model, [model.field(table) for table in tables], key)


def _describe_argument(name: str, owner: Field, value_type: str, unit: str | None) -> Field:
    return Field(
        dict.fromkeys(owner),
        name=name,
        type=value_type,
        unit=unit,
        display=owner.display if unit else None,
        optional=False,
        min=0,
        max=math.inf,
        log_scale=unit is not None and owner.log_scale,
    )


def describe_inner(
    tables: tuple[str, ...], row: str, models: Sequence[Model], name: str, key: str
) -> Setting:
    """Describe the setting `key` of an inner model. If an axis varies that model, all must have it."""
    with naming(name):
        part = _resolve(models[0], key) if is_dotted(key) else None
        if part and part.argument:
            key = key.rpartition(".")[0]
        first, *other_fields = (inner.field(key) for inner in models)
    if any((other.type, other.unit) != (first.type, first.unit) for other in other_fields):
        raise ValueError(f"{name} differs in type or unit among {', '.join(inner.name for inner in models)}")
    if other_fields and first.choices:
        choices = (choice for source in (first, *other_fields) for choice in source.choices)
        first = first | {"choices": list(dict.fromkeys(choices))}  # a copy: the model's own field stays
    target = Setting(tables, row, first, False, models[0])
    return target._replace(argument=part.argument, is_shape=part.is_shape) if part else target


def _refuse_unknown_word(
    model: Model, name: str, row: str, word: str, part: str, tables: Sequence[str]
) -> NoReturn:
    """Raise the error for a word that the core does not know in this row, with suggestions from synonyms."""
    if row in model.components and word not in model.fields:
        models = model.components[row]
        settable = (
            field.name for inner in models for field in inner.fields if is_settable(inner, field.name)
        )
        valid_names = [*settings_of(topology(model)), *settable]
        raise unknown(f"{model.name}: {row} ({models[0].name}): setting", word, valid_names, SETTINGS)
    if tables:
        _describe_cell(model, name, tables, word)
    elif part == MEAN[1:]:
        model.field(word)
    error = unknown(f"{model.name}: parameter", name, model.fields.names)
    all_tables = [field for field in model.fields if field.type == "table"]
    if any(map(name_column, all_tables)):
        raise error
    hint = ""
    if all_tables:
        key = name.removesuffix(MEAN).rpartition(".")[2]
        hint = f"; give the table and the number of the row, such as {all_tables[0].name}.0.{key}"
    raise type(error)(f"{error.args[0]}: no table of this model has rows with names{hint}")


def find_setting(model: Model, name: str) -> Setting | None:
    """Return the target of a name with dots; None for any other name, and for a wrong one."""
    try:
        return _resolve(model, name) if is_dotted(name) else None
    except (KeyError, ValueError):
        return None


def setting(model: Model, name: str) -> Setting:
    """Resolve a dotted setting for stored rows.

    An argument of a distribution raises ValueError, because stored rows lack the text that it would change.
    """
    target = _resolve(model, name)
    if target.is_shape:
        raise ValueError(
            f"{name} cannot be set here; give the whole distribution, as {name.rpartition('.')[0]}"
        )
    return target


def argument_of(model: Model, name: str) -> Field | None:
    """Return the distribution whose argument, other than the mean, a dotted name sets, or None."""
    target = find_setting(model, name)
    return model.field(name.rpartition(".")[0]) if target and target.is_shape else None


def without_argument(model: Model, name: str) -> str:
    """Return "service" for an argument such as "service.sigma", and any other name unchanged."""
    owner = argument_of(model, name)
    return name if owner is None else owner.name


def policy_setting(model: Model, name: str) -> Setting | None:
    """Return the target of a name, with or without dots, if that target takes a policy; otherwise None."""
    parameter = model._by_name.get(name)
    target = Setting((), "", parameter, False) if parameter else find_setting(model, name)
    return target if target and target.field.decision and not target.argument else None


def policy_argument(model: Model, name: str) -> Setting | None:
    """Return the target of a name that sets an argument of a policy, or None."""
    target = find_setting(model, name)
    return target if target and target.argument else None


def is_of_design(model: Model, name: str) -> bool:
    """Return whether a name sets a parameter of a test bed's design."""
    return model._hosts_design and name.startswith(f"{DESIGN}.")


def field(model: Model, name: str) -> Field:
    """Return the description of a setting with dots, like that of a parameter.

    `policy_places.field` describes the arguments of policies.
    """
    target = _resolve(model, name)
    whole, _, key = name.rpartition(".")
    description = target.field | {"name": name, "default": None}
    owners = model.components.get(target.row, model._designs)
    if target.of is not None and len(owners) <= 1 and not is_dotted(target.field.name):
        description |= {"of": (target.of.name, target.field.name)}
    if target.mean:
        description |= {"type": "double", "optional": False, "doc": f"Mean of {whole}."}
    if target.is_shape:
        description |= {"doc": f"Argument {key} of {whole}."}
    return description


def parameters(model: Model, names: Iterable[str]) -> list[str]:
    """Return the parameters that these settings can change.

    For example, "db.workers" changes each table parameter that has the column `workers`.
    """
    parameter_names: list[str] = []
    for name in (without_argument(model, written_name) for written_name in names):
        target = setting(model, name) if is_dotted(name) else None
        parameter_names += [model._own_name(name)] if target is None else target.tables or [target.field.name]
    return list(dict.fromkeys(parameter_names))


# Results


def make_unknown_column_error(model: Model, name: str) -> Exception:
    """Return the error for a name that is no column of a model. It says so if a series has that name."""
    error = unknown(f"{model.name}: column", name, model._columns, METRICS)
    over_time = {column.name for output in model.outputs if output.series for column in output.columns[1:]}
    if isinstance(name, str) and name in over_time:
        error.args = (f'{error.args[0]}\n{name} is recorded over time: plot(x="time", y="{name}")',)
    return error


def has_parts(output: TableSchema) -> bool:
    """Return whether an output table has one row for each service, station or the like."""
    if output.series or output.get("events") or output.columns[0].type not in ("int", "choice"):
        return False
    if output.get("of"):
        return False
    if output.key_columns:
        return len(output.key_columns) == 1
    return output.columns[0].rows_of is not None and not any(c.rows_of for c in output.columns[1:])


def named_by(model: Model, output: TableSchema) -> Field | None:
    """Return the table parameter whose rows correspond to those of this output table, or None."""
    table_name = output.columns[0].rows_of
    return next((f for f in model.fields if f.type == "table" and f.table.name == table_name), None)


def names_its_rows(model: Model, output: TableSchema) -> bool:
    """Return whether the rows of an output table carry their own names, as the sites of a test bed do."""
    return model._hosts_design and any(column.name == column.type == "name" for column in output.columns)


def results_of(output: TableSchema) -> dict[str, Column]:
    """Return the numeric columns of an output table with one row for each service or the like, by name."""
    unexpanded = map(as_column, output.columns)
    numeric_names = {c.name for c in output.columns[1:] if c.type not in ("choice", "flags", "text", "name")}
    return {column.name: column for column in output.expanded or unexpanded if column.metric in numeric_names}


def is_counter(model: Model, name: str) -> bool:
    """Return whether a name is a policy's counter ("denied"), or one service's part of it ("db.denied")."""
    row, _, key = name.rpartition(".")
    return key in model.counters and (not row or "topology" in model.fields)


def result(model: Model, name: str) -> Result:
    """Resolve a dotted result name. The name of a histogram resolves to its mean."""
    if is_counter(model, name):
        place, _, key = name.rpartition(".")
        return Result((), place.removeprefix("services."), model.columns[key])
    return _resolve_component_result(model, name) or _resolve_plain_result(model, name)


def _list_named_outputs(model: Model) -> list[TableSchema]:
    """Return the output tables whose rows have names."""
    outputs = filter(has_parts, model.outputs)
    return [o for o in outputs if named_by(model, o) or o.columns[0].choices or names_its_rows(model, o)]


def _resolve_plain_result(model: Model, name: str) -> Result:
    place, _, key = name.rpartition(".")
    all_outputs = list(filter(has_parts, model.outputs))
    first, dot, row = place.partition(".")
    outputs = [output for output in all_outputs if dot and output.name == first]
    if not outputs:
        outputs = _list_named_outputs(model)
        row = place
    if not outputs:
        hint = (
            f"; give the table and the number of the row, such as {all_outputs[0].name}.0.{key}"
            if all_outputs
            else ""
        )
        error = unknown(f"{model.name}: column", name, model.columns.names)
        raise type(error)(f"{error.args[0]}{hint}")
    for column_name in (key, f"{key}_mean"):
        column_by_output = {
            candidate.name: columns[column_name]
            for candidate in outputs
            if column_name in (columns := results_of(candidate))
        }
        if column_by_output:
            return Result(tuple(column_by_output), row, next(iter(column_by_output.values())))
    for output in outputs:
        if any(column.name == key for column in output.columns[1:]):
            raise _core.UnknownNameError(
                f"{name}: {key} is no quantity, so it has no mean; see table({output.name!r}) of a run, or "
                f"frame({output.name!r}) of a sweep that keeps it"
            )
    valid_names = [name for output in outputs for name in results_of(output)]
    raise unknown(f"{row}: column", key, [*valid_names, *model.counters], METRICS)


def column(model: Model, name: str) -> Column:
    """Return the description of a result with dots, like that of a column of the model."""
    source = result(model, name)
    place = name.rpartition(".")[0]
    description = source.column | {"name": f"{place}.{source.column.name}"}
    if source.of is None:
        return description | {"choices": None}
    return description | {"instead": f"{place}.{description.instead}"} if description.instead else description


def metric(model: Model, name: str) -> Field:
    """The field of an output table, or the metric of a component, from which a result with dots comes."""
    source = result(model, name)
    if source.of is not None or not source.outputs:
        return (source.of or model).metrics[source.column.metric]
    return next(c for c in model.outputs[source.outputs[0]].columns if c.name == source.column.metric)


def outputs(model: Model, columns: Iterable[str]) -> list[str]:
    """Return the output tables from which these columns come."""
    return list(dict.fromkeys(o for name in filter(is_dotted, columns) for o in result(model, name).outputs))
