"""One error for all unknown flags and parameters of a command, with the corrected command if certain."""

from __future__ import annotations

import argparse
from collections.abc import Collection, Iterable, Mapping
from typing import TYPE_CHECKING

from distlab._base.checks import pieces
from distlab._base.joined_errors import join_messages
from distlab._base.parameter_hints import find_hint
from distlab._core import UnknownNameError
from distlab._inputs.mistakes.unknown_names import explain_each, find_renames
from distlab.cli.terminal import Mistake, _near, command_line
from distlab.cli.values import _flag, _name

if TYPE_CHECKING:
    from distlab._inputs.model import Model


def refuse_flags(model: Model, args: argparse.Namespace, flags: Iterable[str], options: list[str]) -> None:
    """Raise the error for these unknown flags and the unknown parameters beside them.

    `options` are the flags of the command other than parameters.
    """
    messages = {}
    for flag in flags:
        question = find_hint(flag.lstrip("-"), model._settable).question(_flag)
        advice = f", {question}" if question else _near(flag, options)
        messages[_name(flag.lstrip("-"))] = f"{args.words[0]} {model.name} has no option {flag}{advice}"
    # Skip dotted names, which can be checked only after the model's components are known.
    undotted_names = [name for name in _texts_by_name(args.words) if "." not in name]
    parameter_names = [name for name in undotted_names if name not in messages and _flag(name) not in options]
    raise Mistake(_write_message(model, args.words, messages | explain_each(model, parameter_names)))


def refuse_parameters(model: Model, args: argparse.Namespace, names: Collection[str]) -> None:
    """Raise one error for those of these names that the model does not take, if there are any."""
    if messages := explain_each(model, names):
        raise UnknownNameError(_write_message(model, getattr(args, "words", []), messages))


def _texts_by_name(words: list[str]) -> dict[str, str]:
    """Return the value text of each flag and each name=value pair on the command line, by name."""
    texts, rest = {}, words[2:]
    for k, word in enumerate(rest):
        name, equals, text = word.partition("=")
        follows_flag = k > 0 and rest[k - 1].startswith("--") and "=" not in rest[k - 1]
        if word.startswith("--"):
            texts[_name(name[2:])] = text if equals else "".join(rest[k + 1 : k + 2])
        elif equals and not follows_flag:
            texts[_name(name)] = text
    return texts


def _write_message(model: Model, words: list[str], messages: Mapping[str, str]) -> str:
    message, texts = join_messages(messages.values()), _texts_by_name(words)
    if not messages.keys() <= texts.keys():
        return message
    renames = find_renames(model, {name: pieces(texts[name], ",") for name in messages}, texts)
    if not renames:
        return message
    return f"{message} Corrected command: {command_line(*(_rename(word, renames) for word in words))}"


def _rename(word: str, renames: Mapping[str, str]) -> str:
    name, equals, text = word.partition("=")
    correct_name = renames.get(_name(name.removeprefix("--")))
    if correct_name is None or not (equals or name.startswith("--")):
        return word
    return (_flag(correct_name) if name.startswith("--") else correct_name) + equals + text
