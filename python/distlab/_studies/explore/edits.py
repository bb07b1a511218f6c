"""Notice edits of the user's code that an explorer runs: functions, policies, nodes and all that they reach.

An explorer holds the objects that it was given, as any Python object would. It follows an edit of what these
reach. A new definition under the same name is another object, which it can only point out.
"""

from __future__ import annotations

import sys
import types
from collections.abc import Iterable, Iterator, Sequence

from distlab._base.reachable_code import PLAIN
from distlab._inputs.user_code.own_code import VALUES, list_code

NAMES_MAX = 4


def join_names(names: Sequence[str]) -> str:
    """Return the first few names as the subject of a sentence."""
    return ", ".join(names[:NAMES_MAX]) + (" and more" if len(names) > NAMES_MAX else "")


def explain_outdated(names: Sequence[str]) -> str:
    """Return why a result is no longer current after these edits, or "" if there are none."""
    return f"{join_names(names)} changed after this was run." if names else ""


def _flatten(code: Iterable[object]) -> Iterator[object]:
    for part in code:
        yield from _flatten(part) if isinstance(part, list) else [part]


def _is_redefined(value: object) -> bool:
    if not isinstance(value, type | types.FunctionType):
        return False
    now = getattr(sys.modules.get(value.__module__), value.__qualname__, value)
    return type(now) is type(value) and now is not value and now.__qualname__ == value.__qualname__


class Edits:
    """The digests of one version of the code. Changes of the names in `ignored` are no edits."""

    def __init__(self, ignored: frozenset[str] = frozenset()) -> None:
        self._ignored = ignored
        self._known: dict[int, tuple[object, dict[str, str]]] = {}  # by the id of the object

    def __bool__(self) -> bool:
        return bool(self._known)

    def monitor(self, code: Iterable[object]) -> None:
        """Add these functions, classes and objects to the version, as they are now."""
        for part in code:
            if id(part) not in self._known and not isinstance(part, PLAIN):
                self._known[id(part)] = part, list_code(part)

    def find(self, *, accept: bool = False) -> list[str]:
        """Return the names of what has changed. With `accept`, the present code becomes the version."""
        names: set[str] = set()
        for part, before in list(self._known.values()):
            now = list_code(part)
            names |= {name for name, _ in before.items() ^ now.items()} - self._ignored
            if accept:
                self._known[id(part)] = part, now
        return sorted(names - {VALUES}) or ["a value" for _ in names]

    def list_redefined(self) -> list[str]:
        """Return the functions and classes whose name now belongs to a newer definition."""
        parts = _flatten(part for part, _ in list(self._known.values()))
        return sorted({getattr(part, "__name__", "") for part in parts if _is_redefined(part)})
