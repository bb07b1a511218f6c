"""Labels for the objects that the user's parameters take: lists, classes, functions and text.

A row holds only the label. Its mark identifies the object, also in a file, which never holds the object.
"""

from __future__ import annotations

import enum
import itertools
import re
from collections.abc import Iterable

import numpy as np

from distlab._base.digest import short_hash
from distlab._inputs import phrase
from distlab._inputs.distribution import Distribution
from distlab._inputs.user_code.own_code import VALUES, list_code

LABEL_MAX = 60  # characters

Mark = list[str]  # [digest of a value, digest of the code that it reaches]


class Label(str):
    """The text that stands for an object. A user's text that is equal to it can be another value."""

    __slots__ = ()


def identify(value: object) -> Mark:
    """Return the mark of a value. A NumPy scalar counts as the Python value that it holds."""
    if isinstance(value, (np.integer, np.floating, np.bool_, np.str_)):
        value = value.item()
    if value is None or type(value) in (str, int, float, bool):
        return [repr(value), ""]
    code = list_code(value)
    parts = value if isinstance(value, (list, tuple)) else [value]
    if any(hasattr(part, "node_class") for part in parts):  # the files of a program are code, not a value
        return [counted_names(parts), short_hash(repr(code))]
    value_digest = code.pop(VALUES)
    return [value_digest, short_hash(repr(sorted(code.items()))) if code else ""]


def add_label(marks: dict[str, Mark], text: str, mark: Mark) -> Label:
    """Enter a mark under this text and return its label, which has a number if the text is taken."""
    label, number = text, 1
    while marks.setdefault(label, mark) != mark:
        number += 1
        label = f"{text} #{number}"
    return Label(label)


def counted_names(values: Iterable[object]) -> str:
    """The names of classes, programs or functions, with equal neighbours counted: "2 × Replica, Witness"."""
    counts = ((name, len(list(same))) for name, same in itertools.groupby(map(_find_name, values)))
    return ", ".join(name if count == 1 else f"{count} × {name}" for name, count in counts)


def _find_name(value: object) -> str:
    return getattr(value, "__name__", None) or getattr(value, "name", None) or type(value).__name__


def is_code(value: object) -> bool:
    """Whether a value is a function, a class or a `dl.Program`."""
    return callable(value) or hasattr(value, "node_class")


def make_label(value: object) -> str:
    """Return a short text for a value that is the same in every process."""
    if isinstance(value, np.generic):
        value = value.item()
    if isinstance(value, str):
        text = value
    elif hasattr(value, "node_class"):  # a program
        text = _find_name(value)
    elif isinstance(value, (list, tuple)) and value and all(map(is_code, value)):
        text = counted_names(value)
    elif isinstance(value, enum.Enum):
        text = str(value.name)
    elif isinstance(value, Distribution):
        text = phrase.distribution_text(value)
    elif isinstance(value, (set, frozenset)):
        text = "{" + ", ".join(sorted(map(repr, value))) + "}"
    else:
        text = getattr(value, "__name__", None) or repr(value)
        if " at 0x" in text:
            text = type(value).__name__
    text = re.sub(r"[\s@\0]+", " ", text).strip() or "''"  # in a pool, an @ marks a policy
    return text if len(text) <= LABEL_MAX else f"{text[: LABEL_MAX - 3]}..."
