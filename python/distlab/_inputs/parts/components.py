"""The Model of a graph with its components.

What ``db.election_timeout`` means depends on the model in the row db. So each call and each result has a copy
of the graph's Model that knows its components.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Any, TypeAlias

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import naming
from distlab._base.descriptors import Field, Fields, TableSchema
from distlab._base.node_classes import is_node_design
from distlab._inputs import dotted

Described: TypeAlias = Any  # a Model, which cannot be imported here because its module imports this one
Find = Callable[[str], Described]
# For each component: its name, its models, and whether it has callees.
Components = tuple[tuple[str, tuple[Described, ...], bool], ...]


def with_texts(model: Described, entries: Iterable[tuple[str, str, bool]], find: Find) -> Described:
    """Return the model with these components, each given as (name, setup text, whether it has callees)."""
    models: dict[str, dict[str, None]] = {}
    callers = set()
    node_texts: dict[tuple[str, str], None] = {}
    for row, text, has_callees in entries:
        models.setdefault(row, {})[text.partition("(")[0].strip()] = None
        callers |= {row} if has_callees else set()
        if is_node_design(text):
            node_texts[row, text] = None
    components = []
    for row, names in models.items():
        with naming(f"service {row}"):
            components.append(
                (row, tuple(_find_component_model(name, find) for name in names), row in callers)
            )
    return with_components(model._alone or model, tuple(components), tuple(node_texts))


def _find_component_model(name: str, find: Find) -> Described:
    if "." not in name and name not in _core.models():
        from distlab._real.products import PRODUCTS

        if name in PRODUCTS:
            raise ValueError(f'{name} is a preset, not a model: write {{"preset": "{name}"}}')
    return find(name)


@lru_cache(maxsize=256)
def with_components(
    graph: Described, components: Components, node_texts: tuple[tuple[str, str], ...] = ()
) -> Described:
    """A copy of the graph's Model that has the settings, columns and output tables of these components.

    `node_texts` has the name and the setup of those that are classes of nodes.
    """
    if not components:
        return graph
    copy = object.__new__(type(graph))
    vars(copy).update(vars(graph), _alone=graph, _components=components, _node_services=node_texts)
    copy._node_designs = tuple(text for _, text in node_texts)
    copy.components = {row: models for row, models, _ in components}
    add_inner_results(copy, copy.components)
    return copy


def add_inner_results(host: Described, inner_models: Mapping[str, Sequence[Described]]) -> None:
    """Give a new copy of a Model the columns and output tables of the models inside it.

    If an axis varies an inner model, a table is offered unless its columns differ among those that have it.
    """
    host._inner = inner_models
    host._roles = dict(host._roles)
    outputs = [output for output in host.outputs if not dotted.is_dotted(output.name)]
    for row, models in inner_models.items():
        for table in dict.fromkeys(name for inner in models for name in _list_tables(inner)):
            first, *others = list_owners(models, table)
            output = first.outputs[table]
            if all(_describe_layout(other.outputs[table]) == _describe_layout(output) for other in others):
                output = output | {"name": f"{row}.{table}", "of": (first.name, table)}
                outputs.append(_add_shard(output) if host._has_shards and table != "trace" else output)
        if len(models) == 1:
            host._roles |= {f"{row}.{role}": f"{row}.{name}" for role, name in models[0]._roles.items()}
    host.outputs = Fields(outputs)


def _add_shard(output: TableSchema) -> TableSchema:
    """Return the description of a design's table with the last column `shard`, which is a key of a series."""
    doc = "Number of the shard. Its servers and keys have numbers of their own, from 0."
    column = Field(name=dotted.SHARD, type="int", doc=doc, min=0, max=np.inf)
    old = output.dtype
    dtype = np.dtype([*((name, old[name]) for name in old.names or ()), (column.name, np.int64)], align=True)
    return output | {
        "columns": [*output.columns, column],
        "keys": [*output.key_columns, column.name],
        "dtype": dtype,
        "core_dtype": old,
    }


def with_inner_names(
    host: Described, names: Mapping[str, Sequence[str]], has_shards: bool, find: Find
) -> Described:
    """Return a copy of a Model with the output tables of these inner models, which some rows may not use."""
    copy = object.__new__(type(host))
    vars(copy).update(vars(host), _has_shards=has_shards)
    add_inner_results(copy, {row: [find(name) for name in models] for row, models in names.items()})
    return copy


def list_owners(models: Sequence[Described], table: str) -> list[Described]:
    """Return those of the models that have this output table."""
    return [inner for inner in models if table in _list_tables(inner)]


def _list_tables(inner: Described) -> Sequence[str]:
    """The tables that a model fills under a host. The others of a cluster come from its workload."""
    return ("trace", "pools") if inner.name == _core.HOSTED else inner.outputs.names


def _describe_layout(output: TableSchema) -> object:
    return output.dtype, [(column.unit, column.choices) for column in output.columns]


def of_rows(model: Described, rows: Array | np.void, pool: Sequence[np.ndarray], find: Find) -> Described:
    """Return the model with the components that these rows of parameters have."""
    if model._topology is None or dotted.COMPONENTS not in model.outputs:
        return model
    dtype = model._topology.table.dtype
    if not any(lines.dtype == dtype and lines["model"]["count"].any() for lines in pool):
        return model._alone or model
    return with_texts(model, stored(model._topology, rows, pool), find)


def stored(topology: Field, rows: Array | np.void, pool: Sequence[np.ndarray]) -> list[tuple[str, str, bool]]:
    """Return (name, setup text, whether it has callees) for each component in these rows of parameters."""
    distinct_cells: dict[tuple[bytes, tuple[int, int, int], int], None] = {}
    for number, first, count in dict.fromkeys(np.reshape(rows[topology.name], -1).tolist()):
        if count:
            lines = pool[number][first : first + count]
            columns = (lines["name"], lines["model"], lines["calls"]["count"])
            distinct_cells |= dict.fromkeys(zip(*(column.tolist() for column in columns), strict=True))
    return [
        (name.decode(), pool[number][first : first + count - 1].tobytes().decode(), calls > 0)
        for name, (number, first, count), calls in distinct_cells
        if count
    ]
