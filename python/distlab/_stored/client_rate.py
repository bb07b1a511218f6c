"""Up to 0.5.0, `client_rate` was the pace of a closed load. That parameter is now called `client_pace`.

So the word is replaced in all that those releases stored. `links.js` does the same in pages.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, TypeVar

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs.model import Model, models
from distlab._stored.releases import split_release

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

OLD, NEW = "client_rate", "client_pace"
LAST_RELEASE = "0.5.0"  # with the old meaning
# The objects of these modules hold calls and names of parameters.
STUDY_MODULES = ("distlab._studies.", "distlab._gate.")

T = TypeVar("T")


def means_pace(model: Model | None, release: str | None) -> bool:
    """Return whether the word is a pace in what a release stored. A user's function keeps its own names."""
    if release and split_release(release) > split_release(LAST_RELEASE):
        return False
    return model is None or NEW in model.fields or any(model.name == known.name for known in models())


def rename(value: T) -> T:
    """Return a text, or a collection of texts, with the new word. A study is changed in place."""
    renamed: T = _rename(value, set())
    return renamed


def restore_cluster(cluster: Cluster, release: str) -> Cluster:
    """Return the cluster that the same code described when `release` found a schedule for it."""
    pace = cluster.settings.get(OLD)
    if pace is None or not means_pace(None, release):
        return cluster
    return cluster.replace(client_rate=None, client_pace=pace)


def rename_rows(rows: Array, pool: Sequence[Array]) -> tuple[Array, list[Array]]:
    """Return parameters with the new name for their column, and in the setups that their pool holds."""
    return rename(rows), [_rename_bytes(table) if table.itemsize == 1 else table for table in pool]


def _rename_bytes(text: Array) -> Array:
    """The words have the same length, so references into the text stay valid."""
    renamed = re.sub(rf"\b{OLD}\b".encode(), NEW.encode(), text.tobytes())
    return np.frombuffer(renamed, text.dtype).reshape(text.shape).copy()


def _rename(value: Any, visited: set[int]) -> Any:
    if isinstance(value, str):
        return re.sub(rf"\b{OLD}\b", NEW, value) if OLD in value else value
    if type(value) is dict:
        return {_rename(key, visited): _rename(member, visited) for key, member in value.items()}
    if type(value) in (list, tuple, set, frozenset):
        return type(value)(_rename(member, visited) for member in value)
    if isinstance(value, np.ndarray):
        return _rename_column(value)
    if not type(value).__module__.startswith(STUDY_MODULES):
        return value
    if isinstance(value, tuple):
        return tuple.__new__(type(value), (_rename(member, visited) for member in value))
    if hasattr(value, "__dict__") and id(value) not in visited:
        visited.add(id(value))
        vars(value).update(_rename(vars(value), visited))
    return value


def _rename_column(rows: Array) -> Array:
    names = rows.dtype.names or ()
    if OLD not in names or NEW in names:
        return rows
    renamed = np.zeros(rows.shape, [(NEW if name == OLD else name, rows.dtype[name]) for name in names])
    renamed[...] = rows  # NumPy assigns columns by their position
    return renamed
