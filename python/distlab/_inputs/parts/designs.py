"""The designs on a test bed: the ways to write one, and its label.

However a design is written, the parameter `model` holds the text of a setup. That text lists every parameter
that the user set, even to its default value, because a test bed adjusts only the timers that were not set.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import notices, policy_text, units
from distlab._base.checks import short, unknown
from distlab._base.late import public
from distlab._base.node_classes import INTERNAL, is_node_class, is_node_design
from distlab._inputs import of_preset, phrase, setup_text
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model, find
from distlab._inputs.model_cells import is_model, is_preset
from distlab._inputs.parts.design_models import model_name, with_texts

# A label with more characters than this omits the changes that all designs of the same name share.
LABEL_MAX = 48
TESTBED = "lab.testbed"


# Designs as text


def make_text(design: Any) -> str:
    """Return the setup text of a design. If it comes from a preset, the string records which one."""
    if hasattr(design, "_run_cluster"):
        return str(public("setup")(design))
    if is_node_class(design) or is_node_class(type(design)):
        from distlab._inputs.parts import node_designs

        return node_designs.make_text(design)
    if isinstance(design, Model):
        return design.name
    if callable(design) and not isinstance(design, type):
        raise TypeError("a function has no nodes to which a test bed could send requests; use dl.sweep")
    if isinstance(design, str) and design.isidentifier() and design not in _core.models():
        from distlab._real.products import PRODUCTS

        if design not in PRODUCTS:
            raise unknown(DESIGN, design, [*_core.models(), *PRODUCTS])
        design = public("preset")(design)
    if isinstance(design, Mapping) and is_model(design):
        design = _write_setup(design)
    if not isinstance(design, str):
        raise TypeError(
            f"{DESIGN} must be the name of a store or preset, dl.setup(...), dl.preset(...), a class "
            f"derived from dl.Node, a dl.Cluster or a registered model, not {short(design)}"
        )
    presets = of_preset.of_setup(design)
    if not (presets or of_preset.defaults_of(design)):
        return design
    full_text = setup_text.rewritten(design, (), of_preset.defaults_of(design))
    # Without the preset's own values, only what the user has set wins over the test bed's defaults.
    replaced_changes = {change for origin in presets for change in _list_replaced_changes(origin.name)}
    replaced = [name for name, change in setup_text.split(full_text)[1] if change in replaced_changes]
    return of_preset.with_presets(setup_text.rewritten(full_text, replaced), presets)


@cache
def _list_replaced_changes(preset_name: str) -> tuple[str, ...]:
    """Return the changes of an untouched preset, such as "nodes=3", that any test bed overrides."""
    with notices.recording(silent=True):
        text = public("setup")(public("preset")(preset_name))
    letters = phrase.rows(text)
    row = np.array(_core.defaults(TESTBED)).reshape(1)
    row[DESIGN] = (0, 0, len(letters))  # the only table of the pool
    try:
        _, _, imposed = _core.fitted_design(TESTBED, row, [letters])
    except ValueError:  # it is no store, which the call itself will say
        return ()
    replaced = {*find(TESTBED).fields.names, *imposed}
    return tuple(change for name, change in setup_text.split(text)[1] if name in replaced)


def _write_setup(design: Mapping[str, Any]) -> object:
    """Return the setup of a preset, or of a dict that has the key "name" or "preset" beside settings."""
    for name, value in design.items():
        if isinstance(value, list | range | np.ndarray) and name != "settings":
            raise TypeError(
                f"{DESIGN}: {name} must be a single value in a design; sweep a list of designs, or "
                f'**{{"{DESIGN}.{name}": [...]}}'
            )
    if is_preset(design):
        return public("setup")(design)
    settings = dict(design)
    if "preset" in settings:
        return public("setup")(public("preset")(settings.pop("preset"), **settings))
    return public("setup")(settings.pop("name"), **settings)


def _list_values(argument: Any) -> Iterable[object]:
    """Return the designs in `argument`, which is an axis or a single design.

    The list is empty for an axis that has a function.
    """
    if hasattr(argument, "fn"):
        argument = argument.values if argument.fn is None else ()
    if is_model(argument) or not (
        isinstance(argument, list | tuple | dict) or getattr(argument, "ndim", 0) > 0
    ):
        return [argument]
    return list(argument.values() if isinstance(argument, dict) else argument)


def _list_design_texts(arguments: Iterable[Mapping[str, object]]) -> Iterator[str]:
    """Yield the text of each design among the values and axes of a call."""
    for keywords in arguments:
        if DESIGN in keywords:
            distinct = {id(design): design for design in _list_values(keywords[DESIGN])}
            yield from map(make_text, distinct.values())


def list_presets(arguments: Iterable[Mapping[str, object]]) -> list[of_preset.OfPreset]:
    """Return the presets of products among the designs of a call."""
    return [
        origin._replace(design=str(text))
        for text in _list_design_texts(arguments)
        for origin in of_preset.of_setup(text)
    ]


# Labels


def _split_label(design: object) -> tuple[str, list[str]]:
    """Return the short name of a design, and what it changes in that model or preset."""
    text = make_text(design)
    if is_node_design(text):
        from distlab._inputs.parts.node_designs import split_label

        name, node_parameters = split_label(text)
        return name, node_parameters + setup_text.changes_in(setup_text.rewritten(text, INTERNAL))
    name = model_name(text).rpartition(".")[2]
    changes = setup_text.changes_in(policy_text.without_digests(text))
    for origin in of_preset.of_setup(text):
        preset_changes = setup_text.changes_in(make_text(origin.name))
        return origin.name, [change for change in changes if change not in preset_changes]
    return name, changes


def _join_label(name: str, changes: Sequence[str]) -> str:
    return units.value_text(f"{name}({', '.join(changes)})" if changes else name, {"type": "model"})


def make_labels(designs: Iterable[object]) -> list[str]:
    """Return a label for each design, such as "raft", "paxos(protocol=multi)" or "etcd"."""
    parts = [_split_label(design) for design in designs]
    shared_changes: dict[str, set[str]] = {}
    for name, changes in parts:
        shared_changes.setdefault(name, set(changes)).intersection_update(changes)
    labels = []
    for name, changes in parts:
        label = _join_label(name, changes)
        if len(label) > LABEL_MAX and shared_changes[name]:
            label = _join_label(
                name, [*(change for change in changes if change not in shared_changes[name]), "..."]
            )
        labels.append(label)
    return labels


def find_label(labels: Sequence[object], wanted: object) -> object:
    """Replace a design, or each design in a list, by its label if `labels` has it.

    Leave other values as they are.
    """
    if isinstance(wanted, list | tuple):
        return [find_label(labels, design) for design in wanted]
    if isinstance(wanted, str) and wanted not in labels:
        without_units = re.sub(r"(?<=\d)s(?=[,)])", "", wanted)  # tables and plots show times with their unit
        if without_units in labels:
            return without_units
    if is_model(wanted) and wanted not in labels:
        return next((label for label in make_labels([wanted]) if label in labels), wanted)
    return wanted


# Calls


def of_call(bed: Model, arguments: Iterable[Mapping[str, object]]) -> Model:
    """Return the test bed with the designs that these values or axes name.

    If they name none, it keeps those that it has, or else gets the default design.
    """
    texts = list(_list_design_texts(arguments))
    if not texts and not bed._designs:
        texts = [bed.field(DESIGN).default]
    return with_texts(bed, texts, bed._has_shards, find) if texts else bed


def convert_dict(given: dict[str, Any]) -> dict[str, Any]:
    """Return the keywords of a call with a single design as text, if its dict would be taken for an axis."""
    if isinstance(given.get(DESIGN), Mapping) and is_model(given[DESIGN]):
        return given | {DESIGN: make_text(given[DESIGN])}
    return given
