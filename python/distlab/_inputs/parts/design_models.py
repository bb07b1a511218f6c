"""The Model of a test bed with its designs.

What ``model.election_timeout`` or ``model.campaigns`` means depends on the designs. So each call and each
result has a copy of the test bed's Model that knows them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, Records
from distlab._base.checks import unknown
from distlab._base.node_classes import is_node_design
from distlab._base.vocabulary import PARAMETERS
from distlab._inputs import dotted
from distlab._inputs.dotted import DESIGN
from distlab._inputs.parts.components import add_inner_results

if TYPE_CHECKING:
    from distlab._inputs.model import Model

Find = Callable[[str], "Model"]  # passed in, because the module of Model imports this one


def model_name(text: str) -> str:
    """Return the name of the model in the text of a design, which may stand in parentheses."""
    return text.strip("() ").partition("(")[0].strip()


def read_texts(bed: Model, rows: Records, pool: Sequence[Array]) -> tuple[list[str], Array]:
    """Return the texts of the designs in rows of parameters, and each row's position among them."""
    references, positions = np.unique(np.reshape(rows[DESIGN], -1), return_inverse=True)
    texts = [
        pool[table][first : first + count - 1].tobytes().decode() if count else bed.field(DESIGN).default
        for table, first, count in references.tolist()
    ]
    return texts, positions


def _list_withheld(bed: Model, design: Model) -> set[str]:
    """Return the metrics of a design that the core does not pass on; see `unmeasured` in dlab_adapter."""
    unmeasured = design.adapter.unmeasured if design.adapter else ()
    return {name for name in design.metrics.names if name in bed.metrics or name in unmeasured}


@lru_cache(maxsize=256)
def _copy_with(
    bed: Model, designs: tuple[Model, ...], node_designs: tuple[str, ...], has_shards: bool
) -> Model:
    copy = object.__new__(type(bed))
    vars(copy).update(vars(bed), _designs=designs, _node_designs=node_designs, _has_shards=has_shards)
    copy._withheld = {design.name: _list_withheld(bed, design) for design in designs}
    add_inner_results(copy, {DESIGN: designs} if designs else {})
    return copy


def with_texts(bed: Model, texts: Iterable[str], has_shards: bool, find: Find) -> Model:
    """Return the test bed's Model for these designs, and for points of which some have shards or none has.

    Unknown model names are skipped; the core reports them.
    """
    texts = list(dict.fromkeys(texts))
    names = dict.fromkeys(map(model_name, texts))
    models = tuple(find(name) for name in names if name in (*_core.models(), _core.HOSTED))
    return _copy_with(find(bed.name), models, tuple(filter(is_node_design, texts)), has_shards)


def count_shards(rows: Records) -> Array:
    """Return the number of shards at each point of a test bed; 0 where it has none."""
    return np.reshape(
        rows["shards"] if "shards" in (rows.dtype.names or ()) else np.zeros(rows.shape, int), -1
    )


def with_shards_of(bed: Model, rows: Records) -> Model:
    """Return the test bed whose designs' tables have the column `shard` if any of these points has shards."""
    has_shards = bool(count_shards(rows).any())
    if has_shards == bed._has_shards:
        return bed
    return _copy_with(bed, bed._designs, bed._node_designs, has_shards)


def list_models(bed: Model, find: Find) -> Sequence[Model]:
    """Return the models of a test bed's designs, or that of its default design."""
    return bed._designs or [find(model_name(bed.field(DESIGN).default))]


def parameter_of(setting: str) -> str:
    """Return "apply_time" for "model.apply_time.mean"."""
    return setting.split(".")[1]


def make_setting_error(setting: str, models: Sequence[Model]) -> Exception:
    """Return the error for a setting that none of these models has."""
    if all(model.name == _core.HOSTED for model in models):
        return _core.UnknownNameError(f"{setting}: no node reads self.params.{parameter_of(setting)}")
    fields_by_name = {field.name: field for model in models for field in model.fields}
    owners = " or ".join(dict.fromkeys(model.name for model in models))
    return unknown(f"{setting}: {owners}: parameter", parameter_of(setting), fields_by_name, PARAMETERS)


def describe_setting(bed: Model, name: str, find: Find) -> dotted.Setting:
    """Return what a name such as "model.election_timeout" sets in the designs that have the parameter."""
    parameter = parameter_of(name)
    owners = [model for model in list_models(bed, find) if parameter in model.fields]
    if bed._node_designs and all(model.name == _core.HOSTED for model in owners):
        from distlab._inputs.parts.node_designs import describe_parameter

        if node_field := describe_parameter(name, bed._node_designs):
            return dotted.Setting((DESIGN,), "", node_field, False, find(_core.HOSTED))
    # No current design has the parameter. A selection from a sweep can still have an axis for it, so take its
    # description from any store model that has it.
    if not owners:
        stores = (model for model in map(find, _core.models()) if model.adapter)
        owners = [model for model in stores if parameter in model.fields][:1]
    if not owners:
        raise make_setting_error(name, list_models(bed, find))
    return dotted.describe_inner((DESIGN,), "", owners, name, name.partition(".")[2])


def describe_service_setting(graph: Model, name: str, find: Find) -> dotted.Setting | None:
    """Describe a setting such as "db.batch" if that service of a graph has nodes that read it."""
    from distlab._inputs.parts.node_designs import describe_parameter

    service = name.rpartition(".")[0]
    field = describe_parameter(name, [text for row, text in graph._node_services if row == service])
    if field is None:
        return None
    return dotted.Setting((dotted.topology(graph).name,), service, field, False, find(_core.HOSTED))


def refuse_own_parameter(bed: Model, name: str, find: Find) -> None:
    """Raise an error with a hint if this unknown name is a parameter that a design can set."""
    if bed._node_designs:
        from distlab._inputs.parts.node_designs import refuse_parameter

        refuse_parameter(name, bed._node_designs)
    for model in list_models(bed, find):
        if dotted.is_settable(model, name):
            raise _core.UnknownNameError(
                f"{name} is a parameter of the design {model.name}, not of {bed.name}; write "
                f'**{{"{DESIGN}.{name}": ...}} or {DESIGN}=dl.setup("{model.name}", {name}=...), and on the '
                f"command line {DESIGN}.{name}=..."
            )
