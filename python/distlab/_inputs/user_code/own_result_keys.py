"""The keys of the results of the user's code: "Mean wait [ms]" is the column mean_wait, shown in ms."""

from __future__ import annotations

import re
import unicodedata
from typing import NamedTuple

from distlab import _core
from distlab._base.checks import short

SI_UNITS = ("s", "1/s", "byte", "byte/s")
SHARES = {"share": 1.0, "%": 0.01}
NAME_LENGTH_MAX = 47  # of a field of the core
# The dimensions and the other columns that the arrays and tables of results have.
TAKEN_NAMES = frozenset(["point", "rep", "good_runs"])

_QUANTITY = re.compile(r"[\d.]+(e-?\d+)? ?[^\d\s.]\S*")
_WITHOUT_UNIT = re.compile(r"[\d.]+(e-?\d+)? ?[kKMGTP]")  # the parser takes "4k" for 4000 of any unit
_IN_BRACKETS = re.compile(r"(.*)\[([^\[\]]+)\]\s*")
_IN_PARENTHESES = re.compile(r"(.*)\(([^()]+)\)\s*")


class BadResult(ValueError):
    """The user's code has returned something that no column can hold."""


class Unit(NamedTuple):
    """The unit of a result. `factor` turns a returned number into a stored one."""

    stored: str | None = None  # an SI unit, "share", "count", or any word of the user's
    factor: float = 1.0
    shown: str | None = None


def read_quantity(text: str) -> tuple[float, str] | None:
    """(SI value, SI unit) of a text such as "10ms"; None if it is not a number with a unit."""
    if not _QUANTITY.fullmatch(text) or _WITHOUT_UNIT.fullmatch(text):
        return None
    for unit in SI_UNITS:
        try:
            return _core.quantity(text, unit), unit
        except (ValueError, TypeError, KeyError):
            continue
    return None


def _read_known_unit(text: str) -> Unit | None:
    if text in SHARES:
        return Unit("share", SHARES[text])
    if text == "count":
        return Unit("count")
    quantity = read_quantity(text if text[:1].isdigit() else f"1{text}")
    if quantity is None:
        return None
    factor, stored = quantity
    return Unit(stored, factor, text if factor != 1 else None)


def _split_unit(key: str) -> tuple[str, Unit]:
    """The words of a key, and its unit. Parentheses hold a unit only if it is one that we know."""
    if parts := _IN_BRACKETS.fullmatch(key):
        text = parts[2].strip()
        return parts[1], _read_known_unit(text) or Unit(text)
    if (parts := _IN_PARENTHESES.fullmatch(key)) and (unit := _read_known_unit(parts[2].strip())):
        return parts[1], unit
    return key, Unit()


def strip_unit(key: str) -> str:
    """The words of a key: "Mean wait" for "Mean wait [ms]"."""
    return _split_unit(key)[0].strip()


def _make_name(words: str) -> str:
    """Lower case with underscores, and without accents: "meanWait" and "Mean wait" give "mean_wait"."""
    letters = "".join(c for c in unicodedata.normalize("NFKD", words) if not unicodedata.combining(c))
    spaced = re.sub(r"(?<=[a-z]{2})(?=[A-Z])", " ", letters).replace("%", " percent ")
    return "_".join(re.findall(r"[^\W_]+", spaced.lower()))


def read_key(key: object) -> tuple[str, Unit]:
    """The name of the column for a key, and its unit."""
    if not isinstance(key, str):
        raise BadResult(f'the key {short(key)} of a result is no text; use a name such as "wait [ms]"')
    words, unit = _split_unit(key)
    name = _make_name(words)
    if not re.fullmatch(r"[a-z][a-z0-9_]*", name):
        raise BadResult(
            f"the name of the result {short(key)} must begin with a letter and use only Latin letters, "
            'as in "wait [ms]"'
        )
    if len(name) > NAME_LENGTH_MAX:
        raise BadResult(f"the name of the result {short(key)} is longer than {NAME_LENGTH_MAX} characters")
    if name in TAKEN_NAMES:
        raise BadResult(f"tables of results have a column {name}; give the result {key!r} another name")
    return name, unit
