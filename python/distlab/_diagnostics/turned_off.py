"""Settings that only turn something off, and need no warning when they have no effect.

A user who asks for no retries, or for no jitter between retries, gets exactly that. A safeguard that is
turned off, such as `idempotent=False`, keeps its warning, because a run that never needed it would suggest
that it is useless.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs.model import Model
from distlab._inputs.params import decode
from distlab._inputs.parts import cells

OFF_WORDS = ("none", "off")


def is_fulfilled(
    model: Model, rows: Array, pool: Sequence[Array], name: str, switches: Sequence[str], by_result: bool
) -> bool:
    """Return whether the parameter `name` has no effect, but only asks for something to be off anyway.

    Such a parameter needs no warning. There are two cases:
    - It is a number whose minimum disables a mechanism, it has that value, and no run needed the mechanism.
    - It turns off a part of a mechanism that the user has turned off as a whole.

    `switches` are the parameters that its condition tests. `by_result` is true if the condition was tested
    after the runs, with their metrics.
    """
    field = model.field(name)
    if by_result and _is_disabling_minimum(model, field, rows):
        return True
    mechanisms = (model.fields[switch] for switch in switches if switch in model.fields)
    return _is_off(model, field, rows, pool) and any(
        _is_off(model, mechanism, rows, pool) and not _is_off_by_default(model, mechanism)
        for mechanism in mechanisms
    )


def _is_disabling_minimum(model: Model, field: Field, rows: Array) -> bool:
    """Return whether a numeric parameter is at its minimum in all rows, and that disables something.

    The minimum disables something if another parameter applies only while this one is above it.
    """
    if field.type not in ("int", "double") or not (rows[field.name] == field.min).all():
        return False
    pattern = re.compile(rf"\b{field.name} is above {field.min:g}(?![\d.])")
    return any(pattern.search(other.applies or "") for other in model.fields)


def _is_off(model: Model, field: Field, rows: Array, pool: Sequence[Array]) -> bool:
    distinct_rows = rows[cells.distinct(rows[field.name])[0]]
    values = (decode(model, field, row, pool) for row in distinct_rows)
    return all(map(_means_off, values)) or _is_disabling_minimum(model, field, rows)


def _is_off_by_default(model: Model, field: Field) -> bool:
    return _means_off(field.default) or _is_disabling_minimum(model, field, model.defaults())


def _means_off(value: object) -> bool:
    return value is None or value is False or (isinstance(value, str) and value in OFF_WORDS)
