"""Say in a few sentences which system a result describes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import units
from distlab._inputs import params
from distlab._inputs.model_rules import list_rules
from distlab._outputs.rows import ManyRows
from distlab._studies.explain.alternatives import as_argument
from distlab._studies.explain.defaults import LOAD_GROUPS, list_applicable, list_chosen, list_load_words

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._base.descriptors import Field
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

SETTINGS_MAX = 12
LOAD_SETTINGS_MAX = 6
VALUE_MAX = 40  # characters


class System(NamedTuple):
    """The system that was simulated."""

    model: str
    title: str
    settings: list[str]  # what the user has set, such as "nodes=3"
    varied: list[str]
    load: list[str]  # the defaults that shape the load
    rules: list[str]  # sentences on what no parameter changes
    leaves_out: str


def _format_setting(result: Run | Sweep, field: Field, row: Array) -> str:
    value = params.decode(result.model, field, row, result.data.pool)
    if field.type in ("table", "flags"):
        text = units.value_text(value, field)
        text = f"({text})" if field.type == "table" else text
    elif field.shape_only and field.name not in result.changed:
        text = value.kind  # its mean has no meaning
    else:
        text = units.without_digests(str(as_argument(value, field)))
    return f"{field.name}={text if len(text) <= VALUE_MAX else text[: VALUE_MAX - 3] + '...'}"


def _list_load(result: Run | Sweep, rows: Array, chosen: set[str]) -> list[Field]:
    """Return the unset parameters that say how much work arrives, and how."""
    model = result.model
    if model.calls_python and "operations" in model.metrics and not np.any(result["operations"]):
        return []  # nodes without a workload
    names = list_load_words(model)
    fields = [
        field
        for field in list_applicable(model, rows, result.data.pool)
        if field.name in names or field.group in LOAD_GROUPS
    ]
    fields = [field for field in fields if field.default and field.name not in chosen]
    most_telling = sorted(fields, key=lambda field: field.name not in names)[:LOAD_SETTINGS_MAX]
    return [field for field in fields if field in most_telling]


def describe_system(result: Run | Sweep, points: Sequence[int]) -> System:
    """Describe the system at these points of a result."""
    model = result.model
    rows = result.data.rows[list(points)]
    chosen = list_chosen(result)
    is_sweep = isinstance(result, ManyRows)
    varying = result._varying if is_sweep else ()
    fixed = [field for field in model.fields if field.name in chosen and field.name not in varying]
    settings = [_format_setting(result, field, rows[0]) for field in fixed[:SETTINGS_MAX]]
    if len(fixed) > SETTINGS_MAX:
        settings.append(f"{len(fixed) - SETTINGS_MAX} more")
    if result.data.preset is not None:
        settings.insert(0, f"the preset {result.data.preset.name}")
    return System(
        model=model.name,
        title=model.title,
        settings=settings,
        varied=list(result.dims) if is_sweep else [],
        load=[_format_setting(result, field, rows[0]) for field in _list_load(result, rows, chosen)],
        rules=list_rules(model, rows, result.data.pool),
        leaves_out=model.leaves_out,
    )
