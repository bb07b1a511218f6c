"""Policies in files that the user names, and the file of a policy, for commands that repeat a run."""

from __future__ import annotations

import importlib.util
import inspect
import os
import re
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from distlab._base import files, policy_text, user_module
from distlab._base.checks import short, unknown
from distlab._base.libraries import in_library
from distlab._policies import compiled, known, reading, signatures
from distlab._policies.reading import PolicyClass

ENDINGS = (".py", ".so", ".dylib", ".dll")
GUARD = 'The whole file is run; put experiments under `if __name__ == "__main__":`'

offered: dict[str, dict[str, object]] = {}  # during a command: the variables of each file after --policy


def parts_of(text: str) -> tuple[str, str] | None:
    """The path and the name, which can be empty, of "FILE" or "FILE:NAME"; None for any other text."""
    path, _, name = (text, "", "") if text.endswith(ENDINGS) else text.rpartition(":")
    return (os.path.expanduser(path), name) if path.endswith(ENDINGS) else None


def _module_name(path: str) -> str:
    """The name by which a worker can import a file, unless that is the name of another module."""
    name = re.sub(r"\W", "_", Path(path).stem)
    if name in sys.modules:
        return f"_policies_{name}"
    spec = importlib.util.find_spec(name)
    return name if spec is None or spec.origin == path else f"_policies_{name}"


def _of_python(path: str) -> dict[str, object]:
    path = os.path.abspath(path)
    try:
        module = user_module.run(path, _module_name(path))
    except (Exception, SystemExit) as error:
        if (text := user_module.located(error, path)) is None:
            raise
        raise ValueError(text if isinstance(error, SyntaxError) else f"{text.strip()} {GUARD}") from error

    def is_imported(value: object) -> bool:
        home = getattr(value, "__module__", None)
        if isinstance(value, type) and signatures.decisions_of(value):
            return False
        return (
            (isinstance(value, type) or inspect.isroutine(value))
            and home != module.__name__
            and in_library(home)
        )

    every = vars(module).items()
    return {n: v for n, v in every if (reading.is_policy(v) or hasattr(v, "_made_of")) and not is_imported(v)}


def _of_library(path: str) -> dict[str, object]:
    found: dict[str, object] = {}
    reason = f"{path} has no dlab_policy_class whose symbol ends in _class; name one as {path}:SYMBOL"
    names = (word for word in Path(path).read_bytes().split(b"\0") if word.endswith(b"_class"))
    for symbol in dict.fromkeys(name.decode(errors="replace").lstrip("_") for name in names):
        try:
            if symbol.isidentifier() and not symbol.startswith("dlab_"):
                one = compiled.load(path, symbol)
                found[one.name] = one
        except ValueError as error:
            reason = str(error)
    if not found:
        raise ValueError(reason)
    return found


def _variables(path: str, name: str) -> dict[str, object]:
    """The policies of a file, or the one with this name."""
    files.check_file(path)
    if not path.endswith(".py"):
        one = compiled.load(path, name) if name else None
        return _of_library(path) if one is None else {name: one, one.name: one}
    found = _of_python(path)
    if name and name not in found:
        raise unknown(f"{path}: policy", name, found)
    if not found:
        raise ValueError(f"{path} defines no class or function")
    return {name: found[name]} if name else found


def load(text: str) -> object:
    """The policy that "FILE:NAME" names."""
    parts = parts_of(text)
    if parts is None or not parts[1]:
        raise ValueError(f'expected a class, a function or text such as "mine.py:Bucket", got {short(text)}')
    return _variables(*parts)[parts[1]]


def offer(text: str) -> None:
    """Let the policies of "FILE" or "FILE:NAME" be found by their names."""
    offered[text] = _variables(*(parts_of(text) or (text, "")))
    for value in offered[text].values():
        with suppress(TypeError):
            code = reading.split(value)[0] if reading.is_policy(value) else None
            if callable(code):
                known.offer(code)


def variable(name: str) -> object | None:
    """What has this name in the offered files."""
    found = {path: variables[name] for path, variables in offered.items() if name in variables}
    if len(set(map(id, found.values()))) > 1:
        raise ValueError(f"{' and '.join(found)} both define {name}; rename one")
    return next(iter(found.values()), None)


def path_of(policy: PolicyClass) -> str | None:
    """What --policy needs for a class; None if no file defines it, as in a notebook."""
    if isinstance(policy.code, compiled.Symbol):
        path, symbol = policy.code.path, f":{policy.code.name}"
    else:
        path, symbol = getattr(sys.modules.get(policy.code.__module__), "__file__", None) or "", ""
    if not (path.endswith(ENDINGS) and os.path.isfile(path)):
        return None
    whole, here = Path(path).absolute(), Path.cwd()
    return f"{whole.relative_to(here) if whole.is_relative_to(here) else whole}{symbol}"


def is_example(policy: PolicyClass) -> bool:
    return policy.code.__module__.startswith(known.EXAMPLES)


def options(words: Iterable[str]) -> list[str]:
    """The options that a command with these settings needs. FILE.py stands for a file that is not known."""
    paths = []
    for head in dict.fromkeys(text.partition("(")[0] for word in words for text in policy_text.in_text(word)):
        name, _, digest = head.partition("@")
        found = known.peek(name, digest, None)
        if found is None or not is_example(found):
            paths += list(offered) or [(found and path_of(found)) or "FILE.py"]
    return [word for path in dict.fromkeys(paths) for word in ("--policy", path)]
