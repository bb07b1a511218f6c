"""A value that the user chose in a design or component wins over its host's default.

The host's row adopts the value, so the run, its conditions and its assumptions follow from that row. Where
the user chose both and they differ, the row stays as it is, and the core refuses it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator
from typing import Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.node_classes import CLIENT_TIMEOUT, TIMEOUT
from distlab._inputs import params, phrase, setup_text
from distlab._inputs.model import Model, find
from distlab._inputs.parts import cells, components
from distlab._inputs.parts.design_models import count_shards, model_name, read_texts

NOT_SHARED = ("bug", "interval")  # a test bed and its design each have their own
COMPONENT_GROUP = "Components"  # the parameters of a graph that describe its components' load


def adopt_chosen(host: Model, rows: Array, pool: params.Pool, chosen: Collection[str]) -> None:
    """Give each row the values that its inner models choose for the host's parameters, except `chosen`."""
    points = rows.reshape(-1)
    for text, has_text in _list_inner_texts(host, points, pool):
        for name, value in _list_shared_values(host, text):
            for target, is_meant in _list_targets(host, name, points, has_text):
                if target in chosen:
                    continue
                field, holder = host.field(target), np.zeros((), points.dtype)
                with contextlib.suppress(ValueError):  # the core then says that the host cannot follow
                    params.put(host, holder, field, params.convert(host, field, value), pool)
                    points[target][is_meant] = holder[target]


def _list_targets(host: Model, name: str, points: Array, has_text: Array) -> list[tuple[str, Array]]:
    """Return the host's parameters that take an inner model's value, each with a mask of its points."""
    if name != "nodes" or not host._hosts_design:
        return [(name, has_text)]
    # Then a design runs on the machines of one group. Nodes over a store run on all.
    has_shards = (count_shards(points) > 0) & (points["store"]["count"] == 0)
    return [("nodes", has_text & ~has_shards), ("group_size", has_text & has_shards)]


def _list_inner_texts(host: Model, points: Array, pool: params.Pool) -> Iterator[tuple[str, Array]]:
    """Yield the setup of each design or component, with a mask of the points that have it."""
    if host._hosts_design:
        texts, text_at = read_texts(host, points, pool.arrays)
        yield from ((text, text_at == k) for k, text in enumerate(texts))
    elif host._topology is not None:
        first_points, group_at = cells.distinct(points[host._topology.name])
        for group, point in enumerate(first_points.tolist()):
            for _, text, _ in components.stored(host._topology, points[[point]], pool.arrays):
                yield text, group_at == group


def _list_shared_values(host: Model, text: str) -> Iterator[tuple[str, Any]]:
    """Yield the host's name and the value for each change of a setup that means the same in both."""
    try:
        inner = find(model_name(text))
    except ValueError:  # the core reports it
        return
    other_meanings = {word.name for word in inner._words if word.kind == "exception"}
    aliases = {word.own: word for word in inner._aliases.values()}
    for name, change in setup_text.split(text)[1]:
        target, _, written = change.partition("=")
        if target.strip() != name or name in other_meanings:  # such as fsync.mean or faults+=
            continue
        value = phrase.unwrapped(written.strip())
        if _is_shared(host, inner, name):
            yield name, value
        elif name == CLIENT_TIMEOUT and host._hosts_design:
            yield TIMEOUT, value
        elif (alias := aliases.get(name)) and _is_shared(host, inner, alias.name):
            with contextlib.suppress(ValueError, TypeError):
                number = params.convert(inner, inner.field(name), value)
                yield alias.name, (number - alias.offset) / alias.scale


def _is_shared(host: Model, inner: Model, name: str) -> bool:
    """Whether the host passes its parameter of this name on to the inner model."""
    if name not in host.fields or name in NOT_SHARED or inner.adapter is None:
        return False
    return host._hosts_design or (
        host.field(name).group == COMPONENT_GROUP and name in inner.adapter.replaced
    )
