"""Apply settings such as ``model.ack``: they rewrite the text of each design that has the parameter."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import naming
from distlab._base.node_classes import is_node_design
from distlab._inputs import dotted, params, setup_text
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model, find
from distlab._inputs.parts import cells, component_settings
from distlab._inputs.parts.design_models import make_setting_error, model_name, parameter_of, read_texts
from distlab._inputs.parts.designs import make_text


def has_setting(text: str, setting: str) -> bool:
    """Return whether a setting such as "model.ack" applies to the design with this text."""
    return _is_for_nodes(text, setting) or parameter_of(setting) in find(model_name(text)).fields


def _is_for_nodes(text: str, setting: str) -> bool:
    """Return whether the design is a class of nodes that reads the setting from ``self.params``."""
    if not is_node_design(text):
        return False
    from distlab._inputs.parts.node_designs import is_own_parameter

    return is_own_parameter(text, setting.partition(".")[2])


def _with_node_parameter(text: str, setting: dotted.Setting, stored: Array, pool: params.Pool) -> str:
    """Return the design with this setting added as a parameter for its nodes.

    `setting` may describe the parameter of the same name in a built-in design.
    """
    from distlab._inputs.parts.node_designs import with_own_parameters
    from distlab._policies.arguments import of_column

    field = setting.field
    if field.argument:
        return with_own_parameters(text, {field.name: of_column(stored.item())})
    holder = np.array(stored, stored.dtype).view([(field.name, stored.dtype)])[0]
    owner = find(setting.of.name if setting.of else model_name(text))
    return with_own_parameters(text, {field.name: params.decode(owner, field, holder, pool.arrays)})


def apply(bed: Model, points: Array, values: Mapping[str, Array], pool: params.Pool) -> None:
    """Rewrite the design of each point in place. `values` has each setting's stored value at each point."""
    texts, text_at = read_texts(bed, points, pool.arrays)
    for name in values:
        if not any(has_setting(text, name) for text in texts):
            raise make_setting_error(name, [find(model_name(text)) for text in texts])
    settings = {name: dotted.setting(bed, name) for name in values}
    first_points, positions = cells.distinct(text_at, *values.values())
    references = []
    for point in first_points.tolist():
        text = texts[text_at[point]]
        for_nodes = [name for name in values if _is_for_nodes(text, name)]
        for_built_in = [name for name in values if name not in for_nodes and has_setting(text, name)]
        built_in_settings = [(settings[name], values[name][[point]]) for name in for_built_in]
        with naming(DESIGN):
            for name in for_nodes:
                text = _with_node_parameter(text, settings[name], values[name][[point]], pool)
            new_text = (
                component_settings.with_settings(text, built_in_settings, pool.arrays)
                if built_in_settings
                else text
            )
        references.append(pool.text(make_text(new_text)))
    points[DESIGN] = np.array(references, points.dtype[DESIGN])[positions]


def remove(bed: Model, point: Array, setting: str, pool: params.Pool) -> None:
    """Remove a setting such as "model.ack" from the design, in place. `point` is an array of length 1."""
    (text,), _ = read_texts(bed, point, pool.arrays)
    if _is_for_nodes(text, setting):
        from distlab._inputs.parts.node_designs import without_own_parameter

        point[DESIGN] = pool.text(without_own_parameter(text, parameter_of(setting)))
    else:
        point[DESIGN] = pool.text(setup_text.rewritten(text, [parameter_of(setting)]))
