"""Say what part of simulated time a table is about: the period of its counts."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units, vocabulary

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


def remarks(result: Run | Sweep, names: Iterable[str]) -> list[str]:
    """Return the lines below a table of these columns."""
    line = _describe_period(result, names)
    return [line] if line else []


def _describe_period(result: Run | Sweep, names: Iterable[str]) -> str:
    """Return a sentence such as "Counts are per run of 7 d.", or "" without a count or a length."""
    if result.model.exact or not any(_is_count(result, name) for name in names):
        return ""
    for name in vocabulary.RUN_LENGTHS:
        if name not in result.model.fields:
            continue
        field, lengths = result.model.field(name), result.data.rows[name]
        is_length = field.type == "int" or field.unit == "s"
        if not is_length or (field.optional and (lengths == field.off).all()):
            continue
        if lengths.min() != lengths.max():
            return f"Counts are per run, and {name} varies."
        length = units.value_text(lengths.flat[0], field)
        if field.unit == "s":
            return f"Counts are per run of {length}."
        return f"Counts are per run with {name}={length}."
    return ""


def _is_count(result: Run | Sweep, name: str) -> bool:
    """Whether a column is a count above 0. The period of a 0, or of a yes or no, would add little."""
    column = result.column(name)
    if column.kind != "count" or column.unit is not None:
        return False
    if column.metric in result.model.metrics.names and result.model.metrics[column.metric].type == "bool":
        return False
    return bool(np.nan_to_num(result[name]).any())
