"""Tell one value of a parameter from an axis of values, where a value can itself be a list.

The parameter's default or annotation gives the shape of one value. An axis is one level deeper.
"""

from __future__ import annotations

import types
import typing
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NoReturn

import numpy as np

from distlab._base.arrays import has_index
from distlab._base.checks import short
from distlab._inputs import params
from distlab._inputs.design import Axis
from distlab._inputs.user_code.own_definition import Shape

_PLAIN = (list, tuple, range, dict)
_HINTED = (*_PLAIN, np.ndarray, Sequence, Mapping)
DEPTH_MAX = 8  # deeper levels are not counted, because a list can contain itself


def list_alternatives(hint: object) -> tuple[object, ...]:
    """The members of a union, or else the annotation itself."""
    is_union = typing.get_origin(hint) in (typing.Union, types.UnionType)
    return typing.get_args(hint) if is_union else (hint,)


def _is_container(value: object) -> bool:
    return isinstance(value, _PLAIN) or (not isinstance(value, type) and params.is_axis(value))


def _list_items(value: Any) -> Collection[Any]:
    items: Collection[Any] = value.values() if isinstance(value, dict) else value
    return items


def _measure_depth(value: Any, limit: int = DEPTH_MAX) -> int:
    """The levels of a value: 0 for a number, 1 for a list of numbers, 2 for a matrix."""
    if limit == 0 or not _is_container(value):
        return 0
    if not isinstance(value, _PLAIN):
        return int(value.ndim)
    inner = {id(item): item for item in _list_items(value) if type(item) not in (int, float, str)}
    return 1 + max((_measure_depth(item, limit - 1) for item in inner.values()), default=0)


def _measure_hint(hint: object) -> int:
    """The levels that an annotation states, such as 2 for `list[list[float]]`."""
    kinds = [kind for kind in list_alternatives(hint) if (typing.get_origin(kind) or kind) in _HINTED]
    depths = (1 + max(map(_measure_hint, typing.get_args(kind)), default=0) for kind in kinds)
    return max(depths, default=0)


def find_shape(example: Any, hint: object = None) -> Shape:
    """The shape of a parameter's values, from one of them and its annotation. It is empty for no list."""
    hinted_depth = _measure_hint(hint)
    if not (depth := max(_measure_depth(example), hinted_depth)):
        return Shape()
    kinds = (typing.get_origin(kind) or kind for kind in list_alternatives(hint))
    is_dict = isinstance(example, dict) or any(kind in (dict, Mapping) for kind in kinds)
    shape = Shape(takes_list=True, depth=depth, takes_dict=is_dict)
    if isinstance(example, list | dict) and not example and not typing.get_args(hint):
        shape["is_open"] = True
    return shape


def _refuse(name: str, value: object) -> NoReturn:
    raise TypeError(
        f"{name}={short(value)} can be one value or several. Write {name}=[x] for the one value x, "
        f'or {name}=dl.axis("{name}", list(x)) for an axis of its items'
    )


def is_one_list(name: str, value: Any, shape: Shape) -> bool:
    """Whether a list or the like is one value of a parameter, and no axis. Raise TypeError if in doubt."""
    if not shape.get("takes_list") or not _is_container(value):
        return False
    depth, takes_dict = shape.get("depth", 1), shape.get("takes_dict", False)
    if not isinstance(value, _PLAIN):
        if isinstance(value, np.ndarray) and value.ndim == depth + 1:
            _refuse(name, value)
        return True
    items = _list_items(value)
    are_all_lists = len(items) > 0 and all(map(_is_container, items))
    are_alike = are_all_lists and all(isinstance(item, dict) == takes_dict for item in items)
    if are_alike and isinstance(value, dict) != takes_dict:  # a list of dicts, or lists with labels
        return False
    if _measure_depth(value) <= depth:
        return True
    # An empty default does not say whether its items are pairs, or numbers.
    has_pairs = shape.get("is_open") and any(isinstance(item, tuple) for item in items)
    if not are_alike or has_pairs:
        _refuse(name, value)
    return False


def refuse_whole_axis(name: str, value: Any) -> None:
    """Refuse an axis that looks like one value, for a parameter whose default says nothing."""
    if not _is_container(value):
        return
    is_square = type(value) is list and all(type(row) is list and len(row) == len(value) for row in value)
    is_matrix = is_square and len(value) > 1 and _measure_depth(value) == 2
    if is_matrix or getattr(value, "ndim", 1) > 1 or has_index(value):
        _refuse(name, value)


def list_values(name: str, value: Any, shape: Shape) -> list[Any]:
    """The values that a keyword of a call stands for; none if only an axis function knows them."""
    if isinstance(value, Axis):
        return [] if value.fn else list(_list_items(value.values))
    if isinstance(value, type) or not params.is_axis(value) or is_one_list(name, value, shape):
        return [value]
    return list(_list_items(value))
