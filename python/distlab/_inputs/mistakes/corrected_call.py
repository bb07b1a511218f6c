"""Write a call again as code, with the right names in place of unknown ones."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy as np

from distlab._inputs.literal import literal
from distlab._inputs.model import Model

CORRECTED = "\nCorrected call: "
# Printed in place of a value that cannot be written as short code.
LEFT_OUT = "..."
VALUE_MAX = 80  # characters
NESTING = ("vary", "scope", "settings", "network")  # arguments whose values contain names of parameters


def offer_call(
    function: Callable[..., object],
    args: Sequence[object],
    keywords: Mapping[str, Any],
    renames: Mapping[str, str],
) -> str:
    """Return the line with the corrected call, or "" if there is none, as for a name inside a design."""
    # If the first argument is a preset, get the keywords that it was made with. Other objects lack the
    # method.
    changes: dict[str, object] = getattr(args[0], "_list_changes", dict)() if args else {}
    written_names = {
        *keywords,
        *changes,
        *(name for key in NESTING for name in list_varied(keywords.get(key))),
    }
    if not renames or not renames.keys() <= written_names or not written_names.isdisjoint(renames.values()):
        return ""
    words = [_write_value(value) for value in args]
    if not renames.keys().isdisjoint(changes):
        words[0] = _write_call("dl.preset", [literal(vars(args[0])["name"])], changes, renames)
    if function.__name__ == "__init__":
        return CORRECTED + _write_call(f"dl.{type(args[0]).__name__}", words[1:], keywords, renames)
    return CORRECTED + _write_call(f"dl.{function.__name__}", words, keywords, renames)


def list_varied(vary: object) -> dict[str, object]:
    """Return {name: values} for the argument `vary` of a study. A name without values maps to []."""
    if isinstance(vary, Mapping):
        return {name: _without_scale(values) for name, values in vary.items()}
    names = vary if isinstance(vary, list | tuple) else [vary]
    return {name: [] for name in names if isinstance(name, str)}


def _without_scale(values: object) -> object:
    if values is None:
        return []
    return values[:2] if isinstance(values, tuple) else values


def _write_call(
    function: str, positional: Sequence[str], keywords: Mapping[str, Any], renames: Mapping[str, str]
) -> str:
    words = list(positional)
    dotted = []
    for name, value in keywords.items():
        code = _write_value(_rename_varied(value, renames) if name in NESTING else value)
        if name.isidentifier() or name in renames:
            words.append(f"{renames.get(name, name)}={code}")
        else:
            dotted.append(f"{literal(name)}: {code}")
    if dotted:
        words.append(f"**{{{', '.join(dotted)}}}")
    return f"{function}({', '.join(words)})"


def _rename_varied(vary: Any, renames: Mapping[str, str]) -> object:
    if isinstance(vary, Mapping):
        return {renames.get(name, name): values for name, values in vary.items()}
    if isinstance(vary, list | tuple):
        return [_rename_varied(name, renames) for name in vary]
    return renames.get(vary, vary) if isinstance(vary, str) else vary


def _write_value(value: Any) -> str:
    """A value as code, or dots if that would be long or is not possible."""
    if isinstance(value, Model):
        return literal(value.name)
    if isinstance(value, range):
        return repr(value)
    if isinstance(value, np.ndarray) and value.size > VALUE_MAX:
        return LEFT_OUT
    if isinstance(value, np.ndarray):
        value = value.tolist()
    if type(value) is dict:
        return "{" + ", ".join(f"{_write_value(k)}: {_write_value(v)}" for k, v in value.items()) + "}"
    if isinstance(value, list | tuple):
        items = ", ".join(map(_write_value, value[:VALUE_MAX]))
        if set(items.split(", ")) == {LEFT_OUT}:
            return LEFT_OUT
        code = f"[{items}]" if isinstance(value, list) else f"({items}{',' if len(value) == 1 else ''})"
    else:
        code = LEFT_OUT if isinstance(value, dict) else literal(value, LEFT_OUT)  # a preset is a dict
    return code if len(code) <= VALUE_MAX else LEFT_OUT
