"""Find the parameters that a call has left at their defaults, also in components and a test bed's design."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab import _core
from distlab._inputs import dotted, params, setup, setup_text
from distlab._inputs.parts import components
from distlab._outputs.rows import ManyRows

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._base.descriptors import Field
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

TYPES = ("double", "int", "bool", "choice", "distribution")
# The groups of parameters that describe the experiment, not the system.
EXPERIMENT_GROUPS = ("Measurement", "Run", "Planted bug")
LENGTH_WORDS = ("duration", "warmup")  # the shared words for the length of a run
LOAD_GROUPS = ("Load", "Workload", "Clients")
LOAD_WORDS = ("arrival_rate", "interarrival", "clients", "think_time", "read_fraction")  # shared words


class Default(NamedTuple):
    """A parameter that the user has not set, with the value that the runs had."""

    name: str  # as a call sets it, such as "db.fsync"
    field: Field
    value: object
    is_main: bool  # whether its model counts it among the essentials or the assumptions
    is_load: bool  # whether it describes the work that arrives
    is_of_preset: bool = False


def list_length_parameters(model: Model) -> set[str]:
    """Return the parameters that set the length of a run and of its warm-up."""
    own_names = {word.own for word in model._words if word.name in LENGTH_WORDS}
    return {name for name in (*LENGTH_WORDS, *own_names) if name in model.fields}


def list_chosen(result: Run | Sweep) -> set[str]:
    """Return the settings that the user has given or varied. Those of a product's preset are not included."""
    chosen = {*result.changed, *result.data.chosen}
    if result.data.preset is not None:
        chosen -= set(result.data.preset.untouched)
    if isinstance(result, ManyRows):
        chosen.update(result.varied)
    # "service.mean" and "retry.credit" also settle `service` and `retry`.
    return chosen | {name.rpartition(".")[0] for name in chosen if dotted.is_dotted(name)}


def list_applicable(model: Model, rows: Array, pool: Sequence[Array]) -> list[Field]:
    """Return the parameters that describe the system and can change the result of one of these rows."""
    conditional = tuple(field.name for field in model.fields if field.applies)
    left_out = {name for name, *_ in _core.inapplicable(model.key, rows, pool, conditional, ())}
    left_out |= list_length_parameters(model) | model._list_replaced(rows) | model._stored_words
    return [
        field
        for field in model.fields
        if field.type in TYPES and field.group not in EXPERIMENT_GROUPS and field.name not in left_out
    ]


def list_load_words(model: Model) -> set[str]:
    """Return the shared words for the load, and the model's own names for them."""
    return {*LOAD_WORDS, *(word.own for word in model._words if word.name in LOAD_WORDS)}


def _make_default(model: Model, field: Field, value: object, prefix: str) -> Default:
    is_main = field.is_assumption or field.is_own or field.name in model.essentials
    is_load = field.group in LOAD_GROUPS or field.name in list_load_words(model)
    return Default(prefix + field.name, field, value, is_main, is_load)


def _read_defaults(
    model: Model, rows: Array, pool: Sequence[Array], left_out: Collection[str], prefix: str = ""
) -> Iterator[Default]:
    for field in list_applicable(model, rows, pool):
        if field.name not in left_out:
            value = params.decode(model, field, rows[0], pool)
            yield _make_default(model, field, value, prefix)


def _read_components(graph: Model, rows: Array, pool: Sequence[Array]) -> Iterator[Default]:
    """Yield the defaults of each component that is the same model in all rows."""
    assert graph._topology is not None
    entries = components.stored(graph._topology, rows, pool)
    for service, models in graph.components.items():
        texts = [text for name, text, _ in entries if name == service]
        if len(models) > 1 or not texts:
            continue
        model, row, component_pool = setup.read(texts[0])
        assert model.adapter is not None
        left_out = {model._own_name(name) for text in texts for name in setup_text.parameters_in(text)}
        left_out.update(model.adapter.replaced)
        if any(has_callees for name, _, has_callees in entries if name == service):
            left_out.update(model.adapter.replaced_by_calls)
        yield from _read_defaults(model, np.reshape(row, 1), component_pool, left_out, f"{service}.")


def _read_design(result: Run | Sweep, points: Sequence[int]) -> Iterator[Default]:
    """Yield the defaults of a test bed's design, if it is the same store at all these points."""
    bed, pool = result.model, result.data.pool
    rows = result.data.rows[list(points)]
    texts = [str(params.decode(bed, bed.field(dotted.DESIGN), row, pool)) for row in rows]
    if bed._node_designs or len({setup_text.split(text)[0] for text in texts}) > 1:
        return
    fitted, _, imposed_names = _core.fitted_design(bed.key, rows[:1], pool)
    model, row, design_pool = setup.unpack(*fitted)
    left_out = {model._own_name(name) for text in texts for name in setup_text.parameters_in(text)}
    left_out.update(imposed_names)
    yield from _read_defaults(model, np.reshape(row, 1), design_pool, left_out, f"{dotted.DESIGN}.")


def find_defaults(result: Run | Sweep, points: Sequence[int]) -> list[Default]:
    """Return the unset parameters that apply at one of these points."""
    model, pool = result.model, result.data.pool
    rows = result.data.rows[list(points)]
    defaults = list(_read_defaults(model, rows, pool, ()))
    if model.components:
        defaults += _read_components(model, rows, pool)
    if model._designs:
        defaults += _read_design(result, points)
    chosen = list_chosen(result)
    of_preset = result.data.preset.untouched if result.data.preset else ()
    return [
        default._replace(is_of_preset=default.name in of_preset)
        for default in defaults
        if default.name not in chosen
    ]
