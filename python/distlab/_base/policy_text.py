"""The text form of a user's policy in rows and files: ``Bucket@3f2a9c01(credit=0.1, wait=0.25s)``.

It has the name, a digest of the source, and all arguments, exactly and in SI units, so nothing here needs the
class. Equal arguments have equal texts: a whole number is written without a point, unless it is a float for
nodes. The core splits settings at punctuation and knows no quotes, so punctuation in a text argument is
written as an escape.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple, SupportsInt, TypeAlias

import numpy as np

from distlab import _core
from distlab._base.checks import short
from distlab._base.descriptors import OWN as OWN  # noqa: PLC0414
from distlab._base.units import without_digests as without_digests  # noqa: PLC0414

UNITS = {"s": "s", "1/s": "/s", "byte": "B", "byte/s": "B/s"}  # each as it is written after a number
DIGEST = "[0-9a-f]{8}"  # the digest of a policy's source
DEPTH_MAX = 8  # deepest nesting of tuples

Value: TypeAlias = "bool | int | float | str | tuple[Value, ...] | None"

_WORDS = {"none": None, "true": True, "false": False, "inf": math.inf, "-inf": -math.inf, "nan": math.nan}
_FORM = r"(?s)\s*([^\W\d]\w*)(?:@(\w+))?\s*(?:\((.*)\))?\s*"
_QUOTED = r"""(?:'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")"""
_EXACT_MAX = 2**53


class Parts(NamedTuple):
    """The parsed text of a policy. `units` maps each argument that was written with a unit to that unit."""

    name: str
    digest: str
    arguments: dict[str, Value]
    units: dict[str, str]


def plain(value: object, depth: int = 0) -> Value:
    """Convert an argument to built-in types, with lists and arrays as tuples. Raise TypeError otherwise."""
    if isinstance(value, np.ndarray | np.generic):
        value = value.tolist()
    if value is None or type(value) in (bool, int, float, str):
        return value  # type: ignore[return-value]
    if type(value) in (tuple, list) and isinstance(value, Iterable) and depth < DEPTH_MAX:
        return tuple(plain(item, depth + 1) for item in value)
    raise TypeError(f"expected a number, True, False, None, text or a tuple of these, got {short(value)}")


def quantity(text: str) -> tuple[float, str | None] | None:
    """The number in SI units and the unit of a text such as "100ms" or "5%"; None for any other text."""
    if re.match(r"\s*[-+]?\.?\d", text) and text.isprintable():
        for unit in (None, *UNITS):
            try:
                return _core.quantity(text, unit), unit
            except (TypeError, ValueError, _core.UnknownNameError):
                continue
    return None


def _int_if_whole(number: float) -> float:
    return int(number) if abs(number) <= _EXACT_MAX and number == int(number) else number


def _escape(match: re.Match[str]) -> str:
    code = ord(match[0])
    return f"\\x{code:02x}" if code < 0x100 else f"\\U{code:08x}"


def format_value(value: Value, unit: str | None = None, *, escaped: bool = True, typed: bool = False) -> str:
    """Format one argument. A single word is left unquoted, because policies in C read a choice that way.

    With `typed`, a float keeps its point.
    """
    if isinstance(value, tuple):
        inner = ", ".join(format_value(item, unit, escaped=escaped, typed=typed) for item in value)
        return f"({inner}{',' if len(value) == 1 else ''})"
    if isinstance(value, str):
        if re.fullmatch(r"[A-Za-z_]\w*", value) and value.lower() not in _WORDS:
            return value
        return "'" + re.sub(r"[^\w./-]", _escape, value) + "'" if escaped else repr(value)
    if value is None or isinstance(value, bool) or not abs(value) < math.inf:
        return str(value).lower()
    return repr(value if typed else _int_if_whole(value)).replace("e+", "e") + UNITS.get(unit or "", "")


def format(name: str, digest: str, arguments: Mapping[str, Value], units: Mapping[str, str | None]) -> str:
    """The text of a policy, which `parse` reads back."""
    argument_text = ", ".join(
        f"{key}={format_value(plain(v), units.get(key))}" for key, v in arguments.items()
    )
    return f"{name}{'@' if digest else ''}{digest}({argument_text})"


def _split_at_commas(text: str) -> list[str]:
    """The text cut at the commas outside brackets and quotes."""
    pieces = []
    start = 0
    depth = 0
    for match in re.finditer(rf"""(?s){_QUOTED}|[][(),'"]""", text):
        depth += (match[0] in "([") - (match[0] in ")]")
        if match[0] in ("'", '"'):
            raise ValueError(f"a quote is not closed in {short(text)}")
        if not 0 <= depth <= DEPTH_MAX:
            break
        if match[0] == "," and depth == 0:
            pieces.append(text[start : match.start()].strip())
            start = match.end()
    if depth:
        raise ValueError(f"expected pairs of parentheses, at most {DEPTH_MAX} deep, got {short(text)}")
    return [*pieces, last] if (last := text[start:].strip()) else pieces


def parse_value(text: str) -> tuple[Value, str | None]:
    """One argument, and the SI unit in which it is written."""
    text = text.strip()
    if not text:
        raise ValueError("a value is missing")
    if text[0] + text[-1] in ("()", "[]"):
        items = [parse_value(piece) for piece in _split_at_commas(text[1:-1])]
        units = {unit for _, unit in items if unit}
        if len(units) > 1:
            raise ValueError(f"expected values with the same unit, got {short(text)}")
        return tuple(value for value, _ in items), next(iter(units), None)
    if re.fullmatch(f"(?s){_QUOTED}", text):
        return text[1:-1].encode("latin-1", "backslashreplace").decode("unicode_escape"), None
    if text.lower() in _WORDS:
        return _WORDS[text.lower()], None
    if match := re.fullmatch(r"([-+]?\d+)((?:\.\d+)?(?:e-?\d+)?)(s|/s|B|B/s)?", text):
        unit = next((unit for unit, written in UNITS.items() if written == match[3]), None)
        if match[2] == ".0" and not unit:
            return float(text), None
        return _int_if_whole(float(match[1] + match[2])) if match[2] else int(match[1]), unit
    measured = quantity(text)
    return (_int_if_whole(measured[0]), measured[1]) if measured else (text, None)


def parse(text: str) -> Parts:
    """The parts of a stored text, or of one that a user wrote, such as "Bucket" or "Bucket(wait=50ms)"."""
    match = re.fullmatch(_FORM, text)
    if not match:
        raise ValueError(f"expected a policy such as Bucket(credit=0.1), got {short(text)}")
    parts = Parts(match[1], re.sub(f"^({DIGEST})d$", r"\1", match[2] or ""), {}, {})
    for piece in _split_at_commas(match[3] or ""):
        key, _, value = map(str.strip, piece.partition("="))
        if not (key.isidentifier() and value):
            raise ValueError(f"{parts.name}: expected an argument as name=value, got {short(piece)}")
        if key in parts.arguments:
            raise ValueError(f"{parts.name}: the argument {key} is given twice")
        parts.arguments[key], unit = parse_value(value)
        if unit:
            parts.units[key] = unit
    return parts


def show(text: str, *, digest: bool = False, only: Iterable[str] | None = None) -> str:
    """A policy as people see it: "Bucket(credit=0.1)", or "Bucket" if it has no arguments among `only`."""
    parts = parse(text)
    names = set(parts.arguments if only is None else only)
    argument_text = ", ".join(
        f"{key}={format_value(value, parts.units.get(key), escaped=False)}"
        for key, value in parts.arguments.items()
        if key in names
    )
    head = f"{parts.name}@{source_digest(parts.digest)}" if digest and parts.digest else parts.name
    return f"{head}({argument_text})" if argument_text else head


def source_digest(digest: str | None) -> str:
    """The part of a policy's digest that does not depend on the versions of libraries."""
    return (digest or "")[:8]


def closing(text: str, start: int) -> int:
    """The position after the parenthesis that closes the one at `start`; the end if there is none."""
    depth = 0
    for match in re.compile(rf"{_QUOTED}|[()]").finditer(text, start):
        depth += (match[0] == "(") - (match[0] == ")")
        if depth == 0:
            return match.end()
    return len(text)


def in_text(text: str) -> list[str]:
    """The policies with a digest in any text, such as a setup or the rows of a table."""
    return [text[head.start() : closing(text, head.end())] for head in re.finditer(r"\b\w+@\w+(?=\()", text)]


def _text_of(table: np.ndarray) -> str:
    return table.tobytes().replace(b"\0", b" ").decode(errors="replace").rstrip()


def texts_with_policies(pool: Iterable[np.ndarray]) -> list[str]:
    """Return the texts in `pool`, a result's store of variable-length values, that may name a policy."""
    texts = (_text_of(table) for table in pool if table.itemsize == 1)
    return [text for text in texts if "@" in text]


def in_pool(pool: Iterable[np.ndarray]) -> list[str]:
    """The distinct policies of a pool, including those inside the text of a setup or a component."""
    return list(dict.fromkeys(policy for text in texts_with_policies(pool) for policy in in_text(text)))


def stored(code: SupportsInt, pool: Sequence[np.ndarray]) -> str | None:
    """Return the policy text that a field's `code` refers to; None for a built-in policy or a blank cell."""
    return _text_of(pool[int(code) - OWN]) if int(code) >= OWN else None
