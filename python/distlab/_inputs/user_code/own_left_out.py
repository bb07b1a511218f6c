"""The entries of a function's results that no column can hold, such as a name, a matrix or an object.

A value that is only wrong for its kind, such as a negative sample, is not among them. It is an error.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from distlab._base import notices
from distlab._base.checks import short
from distlab._inputs.user_code import own_result_values as values
from distlab._inputs.user_code.own_result_keys import BadResult, read_key


def _explain_value(value: object) -> str | None:
    if value is None or values.is_number(value):
        return None
    if isinstance(value, str):
        return "is text"
    if not values.is_sequence(value):
        return f"is of type {type(value).__name__}"
    if len(shape := getattr(value, "shape", ())) > 1:
        return f"has the shape {shape}"
    series = values.split_series(value)
    items = value if series is None else series[1]
    if len(items) and not any(item is None or values.is_number(item) for item in items):
        return "is no flat list of numbers"
    return None


def _explain_key(key: str, parameters: Collection[str]) -> str | None:
    try:
        name, _ = read_key(key)
    except BadResult:
        return "cannot be the name of a column"
    return "is also a parameter" if name in parameters else None


def find(results: Mapping[str, object], parameters: Collection[str]) -> dict[str, str]:
    """Return why each entry is left out, by key. If no result would remain, all are kept, to be refused."""
    reasons = {
        key: reason
        for key, value in results.items()
        if (reason := _explain_value(value) or _explain_key(key, parameters))
    }
    return reasons if len(reasons) < len(results) else {}


def make_notice(title: str, reasons: Mapping[str, str]) -> notices.Notice:
    """Return the one warning about all entries that are left out."""
    entries = "; ".join(f"{short(key)} {reason}" for key, reason in reasons.items())
    return notices.about_own_code(title, f"{title}: results that no column can hold are left out: {entries}")
