"""What the Tab key offers in a call of distlab, or in the brackets after a result.

What an argument accepts is inferred from its name, so new functions need no entry here.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterable, Mapping
from types import FunctionType, ModuleType

from distlab import _core
from distlab._find import cursor
from distlab._find.receiver import Reader, Receiver, takes_model
from distlab._inputs import preset_table, presets
from distlab._inputs.model import Model
from distlab._outputs.results import Sweep

COLUMNS = ("y", "column", "columns", "by", "goals", "against", "precision")  # arguments that take columns
UNPACKED = "**"
Offers = dict[str, str]  # each completion, with the type that is shown beside it


def at_end(text: str, package: ModuleType, variables: Mapping[str, object]) -> tuple[str, Offers]:
    """Return the partial word at the end of the code `text`, and its completions."""
    position = cursor.at_end(text)
    if position is None:
        return "", {}
    reader = Reader(package, variables)
    for name, node in position.assignments:
        reader.assign(name, node)
    if isinstance(position.node, ast.Call):
        candidates = _offer_in_call(reader, position.node, position)
    else:
        receiver = reader.value(position.node.value)
        if not (position.is_text and isinstance(receiver, Receiver)) or receiver.kind is Model:
            return "", {}
        candidates = _offer_columns(receiver, position.word)
    matching = {name: kind for name, kind in candidates.items() if name.startswith(position.word)}
    models = (name for name, kind in candidates.items() if kind == "model")
    return position.word, matching or {name: "model" for name in models if f".{position.word}" in name}


def _offer_in_call(reader: Reader, call: ast.Call, position: cursor.Cursor) -> Offers:
    function, owner = reader.callee(call)
    if function is None:
        return {}
    receiver = reader.receiver(call, function, owner)
    if not position.is_text:
        return {} if receiver is None else _offer_keywords(call, function, receiver)
    argument = _find_current_argument(call, function, owner is not None)
    parameter_names = list(inspect.signature(function).parameters)
    if [argument] == parameter_names[:1] and receiver is None:
        if function is presets.preset:
            return dict.fromkeys(preset_table.PRESETS, "preset")
        return dict.fromkeys(sorted(_core.models()), "model") if takes_model(function) else {}
    if receiver is None:
        return {}
    if argument in (*parameter_names, UNPACKED):
        return _offer_names(receiver, argument, position.word)
    if function is Sweep.sel:
        return dict.fromkeys(receiver.dims.get(argument, ()), "choice")
    is_setting = _accepts(receiver.model.field, argument)
    return dict.fromkeys(receiver.model.field(argument).choices, "choice") if is_setting else {}


def _find_current_argument(call: ast.Call, function: FunctionType, is_bound: bool) -> str:
    """The name of the last argument of a call; UNPACKED for a key in `**{...}`."""
    match call.keywords:
        case [*_, ast.keyword(None | "vary", ast.Dict([*_, ast.Constant(str(key))]))] if key != cursor.HERE:
            return key
        case [*_, last]:
            return last.arg or UNPACKED
    parameters = inspect.signature(function).parameters.values()
    names = [parameter.name for parameter in parameters if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD]
    place = len(call.args) if is_bound else len(call.args) - 1
    return names[place] if 0 <= place < len(names) else ""


def _offer_keywords(call: ast.Call, function: FunctionType, receiver: Receiver) -> Offers:
    """The keywords that the call does not have yet."""
    _, *parameters = inspect.signature(function).parameters.values()
    names = [
        parameter.name
        for parameter in parameters
        if parameter.kind in (parameter.KEYWORD_ONLY, parameter.POSITIONAL_OR_KEYWORD)
    ]
    if function is Sweep.sel:
        names = list(receiver.dims)
    elif receiver.kind is Model and any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
        names = [*receiver.settings(), *names]
    given = {keyword.arg for keyword in call.keywords}
    return {f"{name}=": "param" for name in names if name.isidentifier() and name not in given}


def _offer_names(receiver: Receiver, argument: str, word: str) -> Offers:
    """Return the completions for a string in an argument such as `y=` or `keep=`, not a model parameter."""
    model = receiver.model
    if argument in COLUMNS:
        return _offer_columns(receiver, word)
    if argument in ("metric", "what"):
        return {metric.name: "histogram" for metric in model.metrics if metric.type == "histogram"}
    if argument == "keep":
        return dict.fromkeys([*model._roles, *model.outputs.names], "table")
    if receiver.kind is Model:
        is_setting = argument in ("x", "vary", UNPACKED)
        return _offer_by_prefix(receiver.settings(), word, model.field, "param") if is_setting else {}
    if argument == "x":
        return dict.fromkeys([*receiver.dims, *receiver.design, "time"], "dimension") | _offer_columns(
            receiver, word
        )
    return dict.fromkeys(receiver.dims, "dimension") if argument in ("hue", "over", UNPACKED) else {}


def _offer_columns(receiver: Receiver, word: str) -> Offers:
    return _offer_by_prefix(receiver.columns(), word, receiver.model.column, "column")


def _offer_by_prefix(names: Iterable[str], word: str, describe: Callable[[str], object], kind: str) -> Offers:
    """Offer the valid names that begin with the word.

    As long as the word has no dot, all names "db.*" are offered as the single completion "db.".
    """
    offers: Offers = {}
    for name in (name for name in names if name.startswith(word)):
        part, dot, _ = name.partition(".")
        if dot and "." not in word:
            offers |= {} if part in offers else {part + dot: "part"}
        elif _accepts(describe, name):
            offers[name] = kind
    return offers


def _accepts(describe: Callable[[str], object], name: str) -> bool:
    try:
        describe(name)
    except (KeyError, ValueError):
        return False
    return True
