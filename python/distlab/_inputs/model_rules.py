"""The rules without a parameter that hold in a call: those of its model, and of the models inside it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import numpy as np

from distlab import _core
from distlab._base.node_classes import is_node_design
from distlab._inputs import setup
from distlab._inputs.model import Model
from distlab._inputs.parts import components, design_models

# A model inside another: the name by which users know it, its Model, its row of parameters and their pool.
InnerModel = tuple[str, Model, np.ndarray, list[np.ndarray]]


def list_rules(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> list[str]:
    """Return the sentences of the rules that hold in some of these rows, each once.

    Those of components and designs follow the model's own, each after a name: "db: All keys ...". A host
    supplies the load of the models inside it, so their rules about their own load are left out.
    """
    rows = np.ascontiguousarray(rows.reshape(-1))
    sentences = _core.rules(model.key, rows, pool, False)
    read_inner_models = _read_designs if model._hosts_design else _read_components
    for name, inner, inner_row, inner_pool in read_inner_models(model, rows, pool):
        sentences += [f"{name}: {text}" for text in _core.rules(inner.key, inner_row, inner_pool, True)]
    return list(dict.fromkeys(sentences))


def _read_components(graph: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> Iterator[InnerModel]:
    """Yield the models that are services of a graph, under the names of those services."""
    if graph._topology is None or not graph._can_host:
        return
    for service, text, _ in components.stored(graph._topology, rows, pool):
        if not is_node_design(text):
            yield service, *setup.read(text)


def _read_designs(bed: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> Iterator[InnerModel]:
    """Yield each design of a test bed as it runs at its first point, under the name of its model."""
    texts, positions = design_models.read_texts(bed, rows, pool)
    for position, text in enumerate(texts):
        if is_node_design(text):
            continue
        first_point = rows[positions == position][:1]
        fitted, _, _ = _core.fitted_design(bed.key, first_point, pool)
        design, design_row, design_pool = setup.unpack(*fitted)
        yield design.name, design, design_row, design_pool
