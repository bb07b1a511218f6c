"""One error for all unknown parameters of a call, with the corrected call if every correction is certain.

This module is loaded only after a call has failed.
"""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any

from distlab._base.checks import RESERVED
from distlab._base.descriptors import Field
from distlab._base.joined_errors import RENAMES, join_messages
from distlab._base.parameter_hints import find_hint
from distlab._inputs import design, params
from distlab._inputs.call import find_parts, find_with
from distlab._inputs.mistakes.corrected_call import CORRECTED, list_varied, offer_call
from distlab._inputs.model import OF_OTHERS, Model, find

MISTAKES = (KeyError, ValueError, TypeError)
# This text identifies the core's error about a fault on a node that does not exist.
UNKNOWN_NODE = " is not a node of "


def explain_each(model: Model, names: Iterable[str]) -> dict[str, str]:
    """Return the message for each of these names that the model does not take."""
    messages = {}
    for name in names:
        try:
            model.field(name)
        except (KeyError, ValueError) as error:
            messages[name] = str(error)
    return messages


def find_renames(
    model: Model,
    unknown: Mapping[str, object],
    given: Collection[str],
    known: Mapping[str, Field | None] | None = None,
) -> dict[str, str]:
    """Return {unknown name: correct name}, or {} unless every correction is certain.

    `unknown` maps each name to its value or values. `given` lists all names in the call. `known` maps each
    name that the call accepts to its Field or None, and defaults to the model's parameters.
    """
    known = model._settable if known is None else known
    renames: dict[str, str] = {}
    for name, values in unknown.items():
        hint = find_hint(name, known)
        if not hint.is_certain or name in RESERVED or name in OF_OTHERS:
            return {}
        (correction,) = hint.offers
        is_taken = model._own_name(correction) in map(model._own_name, [*given, *renames.values()])
        field = known[correction]
        if is_taken or field is None or not _accepts(model, field, values):
            return {}
        renames[name] = correction
    return renames


def _accepts(model: Model, field: Field, given: Any) -> bool:
    """Return whether a parameter can read a value, or each value of an axis. Ranges are not checked."""
    if isinstance(given, design.Axis):
        given = given.values if given.fn is None else []
    values = given.values() if isinstance(given, dict) else given
    try:
        for value in values if params.is_axis(given) else [given]:
            params.convert(model, field, value)
    except MISTAKES:
        return False
    return True


def complete_message(
    error: Exception,
    function: Callable[..., object],
    args: Sequence[Any],
    keywords: Mapping[str, Any],
    options: Collection[str],
) -> None:
    """Add the other unknown names and the corrected call to an error that is about an unknown name.

    `options` are keywords that the function takes although neither its signature nor the model has them.
    """
    message, is_corrected, _ = str(error).partition(CORRECTED)
    # A nested call has already suggested a correction, but for code that the user did not write. Remove it.
    if is_corrected:
        error.args = (message,)
    if RENAMES in vars(error):  # the function has checked the names itself
        error.args = (message + offer_call(function, args, keywords, vars(error)[RENAMES]),)
        return
    if not args or hasattr(args[0], "_run_cluster") or not isinstance(args[0], str | Model | dict):
        return
    function_arguments = {*list(inspect.signature(function).parameters)[1:], *options}
    try:
        model, values_by_name = _read_call(args, keywords, function_arguments)
    except MISTAKES:  # the error is about the model itself
        return
    # The core's message lists only the valid node numbers, so append the help that says what they mean.
    if UNKNOWN_NODE in message and "faults" in model.fields:
        fault_help = f"\nAbout faults: {model.field('faults').doc}"
        error.args = (message.removesuffix(fault_help) + fault_help,)
        return
    messages = explain_each(model, values_by_name)
    if not any(text in message for text in messages.values()):
        return
    if len(messages) > 1:
        message = join_messages(messages.values())
    renames = find_renames(model, {name: values_by_name[name] for name in messages}, values_by_name)
    error.args = (message + offer_call(function, args, keywords, renames),)


def _read_call(
    args: Sequence[Any], keywords: Mapping[str, Any], function_arguments: Collection[str]
) -> tuple[Model, dict[str, object]]:
    """Return the model of a call, and every name that the call uses as a parameter, with its values."""
    parameters = {name: value for name, value in keywords.items() if name not in function_arguments}
    varied = list_varied(keywords.get("vary")) if "vary" in function_arguments else {}
    axes = [axis for axis in args[1:] if isinstance(axis, design.Axis)]
    model_argument = (
        args[0].partition("(")[0] if isinstance(args[0], str) else args[0]
    )  # a setup names its model
    model = find(getattr(model_argument, "model", model_argument))
    groups = [parameters, varied]
    if isinstance(model_argument, dict):  # a preset
        preset_values = {
            name: value for name, value in model_argument.items() if not isinstance(value, design.Axis)
        }
        groups.append({name: value for name, value in preset_values.items() if name not in model._settable})
    with contextlib.suppress(*MISTAKES):
        groups += design._of_axes(model, axes, parameters).values()
        groups[0] = {name: value for name, value in parameters.items() if not isinstance(value, design.Axis)}
    if "design" in function_arguments and keywords.get("design") is not None:
        with contextlib.suppress(*MISTAKES):
            groups.append(design._design_values(keywords["design"])[1])
    values_by_name = {name: values for group in groups for name, values in group.items()}
    try:
        model, with_preset = find_with(model_argument, parameters)
        model, _, _ = find_parts(model, [with_preset, *groups[1:]])
    # The components and policies could not be resolved, so dotted names cannot be checked. Leave them out.
    except MISTAKES:
        values_by_name = {name: values for name, values in values_by_name.items() if "." not in str(name)}
    return model, values_by_name
