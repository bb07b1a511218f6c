"""FILE.py:NAME in place of a model: a function or a cluster of the user's.

The file runs only if the command line names it. Nothing that a result file or a what-if file says runs code.
"""

from __future__ import annotations

import contextlib
import enum
import sys
from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import TYPE_CHECKING, NamedTuple, TypeVar, cast

from distlab._base import user_module
from distlab._base.checks import pieces
from distlab._base.user_signature import signature_of
from distlab._inputs import params, recipe
from distlab._inputs.call import find_with, is_code, resolve
from distlab._inputs.model import Model
from distlab._inputs.model import find as find_built_in
from distlab.cli.terminal import Mistake, _near
from distlab.cli.values import _name

if TYPE_CHECKING:
    import argparse

    from distlab._inputs.user_code.own import OwnModel
    from distlab._nodes.cluster import Cluster
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

Result = TypeVar("Result", bound="Run | Sweep")
MODULE = "user_model"
WORDS = {"true": True, "false": False, "none": None}


class Brought(dict[str, object]):
    """A cluster's own settings in the form of a preset, whose values the columns of a fit can replace."""

    def __init__(self, model: Model, settings: Mapping[str, object]) -> None:
        super().__init__(settings)
        self.model = model


class Loaded(NamedTuple):
    """A function or cluster, and the module that defines it."""

    reference: str
    code: object
    module: ModuleType

    def make_model(self, texts: Mapping[str, str]) -> tuple[Model, dict[str, str]]:
        """Return the model for parameters with these texts, and the texts of a cluster's own settings."""
        values = {name: self._read_values(name, text) for name, text in texts.items()}
        with contextlib.redirect_stdout(sys.stderr):
            model, settings = find_with(self.code, {}, values)
        model.reference = self.reference
        for field in (field for field in model.fields if field.get("holds_object")):
            for value in values.get(field.name, ()):
                params.convert(model, field, value)  # from now on, its name stands for it
            if field.name in texts:
                self._name_values(cast("OwnModel", model), field.name, texts[field.name])
        plan = resolve(model, settings, check=False)
        return model, recipe.list_texts(model, plan.rows.reshape(()), plan.pool)

    def _name_values(self, model: OwnModel, name: str, text: str) -> None:
        """Let each typed word stand for its value, also if the label differs, as that of "none" does."""
        if text.startswith(("[", "{")):
            return
        for word in pieces(text, ","):
            values = self._read_values(name, word)
            if len(values) == 1:
                model.add_object(name, values[0], called=word)

    def _read_values(self, name: str, text: str) -> list[object]:
        """The values in the text of a parameter, or the ends of its range. They decide its type."""
        default = self._find_default(name)
        if text.startswith("@") or isinstance(default, bool):  # the default alone decides
            return []
        if text.startswith(("[", "{")):
            lists = recipe.read_literal(text)
            return list(lists) if isinstance(lists, tuple) else [lists]
        parts = pieces(text, ",")
        if isinstance(default, enum.Enum):
            return [_find_member(name, type(default), part) for part in parts]
        if isinstance(default, (list, tuple)) and not text.startswith("(") and text.lower() != "none":
            raise Mistake(f"{name} takes a list; write {name}=[{text}]")
        if callable(default):
            return [vars(self.module).get(part, part) for part in parts]
        if isinstance(default, str) and not default[:1].isdigit():
            return list(parts)
        ends = [end for end in pieces(text, ":") if end not in ("log", "linear")]
        parts = ends[:2] if len(ends) > 1 else parts
        values = [WORDS.get(part.lower(), recipe.read_literal(part)) for part in parts]
        if len(ends) > 1 and isinstance(default, float):  # whole ends do not make it a range of integers
            values.append(default)
        if isinstance(default, (int, float)):  # the core reads "5%", and refuses text that is no number
            return [value for value in values if not isinstance(value, str)]
        return values

    def _find_default(self, name: str) -> object:
        if not callable(self.code):
            return getattr(self.code, "params", {}).get(name)
        parameter = signature_of(self.code).parameters.get(name)
        return None if parameter is None or parameter.default is parameter.empty else parameter.default


def _find_member(name: str, kind: type[enum.Enum], word: str) -> enum.Enum:
    if word not in kind.__members__:
        raise Mistake(f"{name}={word}: expected one of {', '.join(kind.__members__)}")
    return kind[word]


def is_reference(word: str) -> bool:
    """Whether a word in the place of a model names a Python file."""
    return word.endswith(".py") or word.rpartition(":")[0].endswith(".py")


def load(reference: str) -> Loaded:
    """Run the file of "FILE.py:NAME", and return what it calls NAME."""
    path, _, name = reference.rpartition(":")
    if not path.endswith(".py") or not name:
        raise Mistake(f"{reference}: expected FILE.py:NAME, with the name of a function or a cluster")
    try:
        with contextlib.redirect_stdout(sys.stderr):  # keep what the file prints out of CSV and JSON
            module = user_module.run(path, MODULE)
    except Exception as error:
        if place := user_module.located(error, path):
            raise Mistake(place.rstrip(". ")) from None
        raise
    models = [key for key, value in vars(module).items() if is_code(value)]
    if name not in models:
        raise Mistake(f"{path} has no function or cluster {name}{_near(name, models)}")
    return Loaded(reference, vars(module)[name], module)


def find(name: str, texts: Mapping[str, str]) -> tuple[Model, dict[str, str]]:
    """Return the model that a command names, and the texts of a cluster's own settings.

    `texts` are those of the command's parameters.
    """
    return load(name).make_model(texts) if is_reference(name) else (find_built_in(name), {})


def add_option(parser: argparse.ArgumentParser) -> None:
    """Add --model to a command that repeats rows of a saved result."""
    text = "the function or cluster of a saved result, which does not contain its code"
    parser.add_argument("--model", metavar="FILE.py:NAME", help=text)


def with_code(saved: Result, reference: str | None) -> Result:
    """Return a saved result whose rows can be repeated, with the code that --model names if it needs any."""
    if saved.model.can_run():
        if reference is not None:
            raise Mistake(f"--model is for the result of a function or a cluster, not of {saved.model.name}")
        return saved
    if reference is None:
        raise Mistake("a saved result does not contain your code; name it with --model FILE.py:NAME")
    code = load(reference).code
    if callable(code):
        from distlab._inputs.user_code.own_function import with_function

        saved.data.model = with_function(saved.model, code)
        return saved
    from distlab._nodes.as_model import with_code_of

    # It refuses any result but a sweep.
    return cast("Result", with_code_of(cast("Cluster", code), cast("Sweep", saved)))


def list_settings(words: list[str], parser: argparse.ArgumentParser) -> dict[str, str]:
    """Return the text of each parameter in the words of a command. `parser` knows its other options."""
    takes_value = {flag: action.nargs != 0 for action in parser._actions for flag in action.option_strings}
    pairs = (pair.partition("=") for pair in _list_pairs(iter(words), takes_value))
    return {_name(name): text.strip() for name, _, text in pairs if text and "." not in name}


def _list_pairs(words: Iterator[str], takes_value: Mapping[str, bool]) -> Iterator[str]:
    for word in words:
        if not word.startswith("--"):
            yield word
            continue
        flag, equals, text = word.partition("=")
        if not equals and takes_value.get(flag, True):
            text = next(words, "")
        if flag == "--vary":
            yield text
        elif flag not in takes_value:
            yield f"{flag[2:]}={text}"
