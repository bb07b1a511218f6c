"""What the Tab key offers in a call of distlab, or in the brackets after a result.

The name of an argument tells what it takes, so a new function or method needs no entry here.
"""

from __future__ import annotations

import ast
import inspect
from collections.abc import Callable, Iterable, Mapping
from types import FunctionType, ModuleType

from distlab import _core
from distlab._find import cursor
from distlab._find.receiver import Reader, Receiver, takes_model
from distlab._inputs import presets
from distlab._inputs.model import Model
from distlab._outputs.results import Sweep

COLUMNS = ("y", "column", "columns", "by", "goals", "against", "precision")  # arguments that take them
UNPACKED = "**"
Offers = dict[str, str]  # each text with the word that stands beside it


def at_end(text: str, package: ModuleType, variables: Mapping[str, object]) -> tuple[str, Offers]:
    """The word at the end of some code, and what can replace it."""
    at = cursor.at_end(text)
    if at is None:
        return "", {}
    reader = Reader(package, variables)
    for name, node in at.assignments:
        reader.assign(name, node)
    if isinstance(at.node, ast.Call):
        found = _in_call(reader, at.node, at)
    else:
        about = reader.value(at.node.value)
        if not (at.is_text and isinstance(about, Receiver)) or about.kind is Model:
            return "", {}
        found = _columns(about, at.word)
    matching = {name: kind for name, kind in found.items() if name.startswith(at.word)}
    models = (name for name, kind in found.items() if kind == "model")
    return at.word, matching or {name: "model" for name in models if f".{at.word}" in name}


def _in_call(reader: Reader, call: ast.Call, at: cursor.Cursor) -> Offers:
    function, owner = reader.callee(call)
    if function is None:
        return {}
    about = reader.receiver(call, function, owner)
    if not at.is_text:
        return {} if about is None else _keywords(call, function, about)
    argument, own = _argument(call, function, owner is not None), list(inspect.signature(function).parameters)
    if [argument] == own[:1] and about is None:
        if function is presets.preset:
            return dict.fromkeys(presets.PRESETS, "preset")
        return dict.fromkeys(sorted(_core.models()), "model") if takes_model(function) else {}
    if about is None:
        return {}
    if argument in (*own, UNPACKED):
        return _names(about, argument, at.word)
    if function is Sweep.sel:
        return dict.fromkeys(about.dims.get(argument, ()), "choice")
    is_setting = _accepts(about.model.field, argument)
    return dict.fromkeys(about.model.field(argument).choices, "choice") if is_setting else {}


def _argument(call: ast.Call, function: FunctionType, is_bound: bool) -> str:
    """The name of the last argument of a call; UNPACKED for a key in `**{...}`."""
    match call.keywords:
        case [*_, ast.keyword(None | "vary", ast.Dict([*_, ast.Constant(str(key))]))] if key != cursor.HERE:
            return key
        case [*_, last]:
            return last.arg or UNPACKED
    every = inspect.signature(function).parameters.values()
    names = [one.name for one in every if one.kind <= one.POSITIONAL_OR_KEYWORD]
    place = len(call.args) if is_bound else len(call.args) - 1
    return names[place] if 0 <= place < len(names) else ""


def _keywords(call: ast.Call, function: FunctionType, about: Receiver) -> Offers:
    """The keywords that the call does not have yet."""
    _, *own = inspect.signature(function).parameters.values()
    names = [one.name for one in own if one.kind in (one.KEYWORD_ONLY, one.POSITIONAL_OR_KEYWORD)]
    if function is Sweep.sel:
        names = list(about.dims)
    elif about.kind is Model and any(one.kind is one.VAR_KEYWORD for one in own):
        names = [*about.settings(), *names]
    given = {one.arg for one in call.keywords}
    return {f"{name}=": "param" for name in names if name.isidentifier() and name not in given}


def _names(about: Receiver, argument: str, word: str) -> Offers:
    """What a string can name in an argument that is not a parameter of the model."""
    model = about.model
    if argument in COLUMNS:
        return _columns(about, word)
    if argument in ("metric", "what"):
        return {one.name: "histogram" for one in model.metrics if one.type == "histogram"}
    if argument == "keep":
        return dict.fromkeys([*model._roles, *model.outputs.names], "table")
    if about.kind is Model:
        is_setting = argument in ("x", "vary", UNPACKED)
        return _by_part(about.settings(), word, model.field, "param") if is_setting else {}
    if argument == "x":
        return dict.fromkeys([*about.dims, *about.design, "time"], "dimension") | _columns(about, word)
    return dict.fromkeys(about.dims, "dimension") if argument in ("hue", "over", UNPACKED) else {}


def _columns(about: Receiver, word: str) -> Offers:
    return _by_part(about.columns(), word, about.model.column, "column")


def _by_part(names: Iterable[str], word: str, describe: Callable[[str], object], kind: str) -> Offers:
    """The valid names that begin with the word. Until it has a dot, "db." stands for all of that part."""
    found: Offers = {}
    for name in (name for name in names if name.startswith(word)):
        part, dot, _ = name.partition(".")
        if dot and "." not in word:
            found |= {} if part in found else {part + dot: "part"}
        elif _accepts(describe, name):
            found[name] = kind
    return found


def _accepts(describe: Callable[[str], object], name: str) -> bool:
    try:
        describe(name)
    except (KeyError, ValueError):
        return False
    return True
