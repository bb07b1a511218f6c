"""The choices made in a run, as a list that can be replayed.

An entry names what happened (a certain message was delivered, a certain message was lost), not its position
among the options. The list therefore keeps its meaning when entries are removed: random events that are not
in the list do not happen, and an entry that is not possible at its turn is skipped.

As text, an entry is its kind and a hexadecimal number: ``deliver:3f2a``. A coin is a random yes-or-no
decision. Its text also contains what it decides, ``coin.1:3f``, and ends in ``-`` if the event did not
happen. The text of a search's schedule ends with a stamp such as ``made-by:1.2.0``, which is no choice.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, overload

import numpy as np

from distlab import _core
from distlab._base.checks import integer, nearest, short
from distlab._base.release import STAMP

KINDS = {name: number for number, name in enumerate(_core.CHOICE_KINDS)}
COIN = KINDS["coin"]
WHAT = 2**56 - 1
ABOUT_BITS = 47
SHOWN = 40
_ENTRY = re.compile(r"([a-z]+|[0-9]+)(?:\.([0-9]+))?:([0-9a-f]+)(-?)", re.ASCII)


def entry_text(entry: int) -> str:
    """One choice (an int) as text."""
    entry = int(entry)
    kind, what = entry >> 56, entry & WHAT
    name = _core.CHOICE_KINDS[kind] if kind < len(_core.CHOICE_KINDS) else str(kind)
    if kind != COIN:
        return f"{name}:{what:x}"
    decides, about = what >> (ABOUT_BITS + 1), (what >> 1) & (2**ABOUT_BITS - 1)
    return f"{name}.{decides}:{about:x}{'' if what & 1 else '-'}"


def entry_of(text: str) -> int:
    """The choice (an int) with this text."""
    found = _ENTRY.fullmatch(text.strip())
    if found is None:
        raise ValueError(f"choices: expected a choice such as deliver:3f2a or coin.1:3f, got {short(text)}")
    name, decides, what, quiet = found.groups()
    kind = int(name) if name.isdigit() else KINDS.get(name, 0)
    if not 0 < kind < 256:
        near = nearest(name, KINDS)
        hint = f"; did you mean {near!r}?" if near else ""
        raise ValueError(f"choices: {short(text)}: there is no kind of choice {name!r}{hint}")
    what = int(what, 16)
    most = 2**ABOUT_BITS - 1 if kind == COIN else WHAT
    if (kind == COIN) != (decides is not None) or (quiet and kind != COIN) or what > most:
        form = "coin.DECIDES:ABOUT" if kind == COIN else f"{name}:WHAT"
        raise ValueError(f"choices: expected {form} with a last number up to {most:x}, got {short(text)}")
    if kind != COIN:
        return kind << 56 | what
    if int(decides) > 255:
        raise ValueError(f"choices: {short(text)}: the number after coin. must be from 0 to 255")
    return kind << 56 | int(decides) << (ABOUT_BITS + 1) | what << 1 | (not quiet)


class Choices:
    """The choices of a run, in order.

    ``dl.run(..., record=True)`` records them and ``dl.run(..., choices=...)`` repeats them. The list can be
    indexed (an entry is text), sliced and joined with ``+``; ``without`` removes entries. ``str(choices)`` is
    text on one line, from which ``dl.Choices`` makes the same list.

    Attributes
    ----------
    array : uint64 array
        The entries in the form of the C core: kind << 56 | what.
    incomplete : bool
        Whether the run made more choices than were recorded.
    """

    __slots__ = ("_release", "array", "incomplete")

    def __init__(self, choices: object = (), *, incomplete: bool = False) -> None:
        # The release in the stamp. "": read from a text without one. None: made by this program.
        self.array, self._release = _read(choices)
        self.array.setflags(write=False)
        self.incomplete = bool(incomplete or getattr(choices, "incomplete", False))

    def __len__(self) -> int:
        return self.array.size

    def __iter__(self) -> Iterator[str]:
        return map(entry_text, self.array.tolist())

    @overload
    def __getitem__(self, index: int) -> str: ...
    @overload
    def __getitem__(self, index: slice) -> Choices: ...
    def __getitem__(self, index: int | slice) -> str | Choices:
        if isinstance(index, slice):
            return stamp_choices(self.array[index], self._release)
        return entry_text(self.array[integer("index", index, -len(self), len(self) - 1)])

    def without(self, index: Any) -> Choices:
        """The list without the entry at an index, or without those of a slice or list of indices."""
        if not isinstance(index, slice):
            several = [index] if np.ndim(index) == 0 else list(index)
            index = [integer("index", k, -len(self), len(self) - 1) for k in several]
        return stamp_choices(np.delete(self.array, index), self._release)

    def __add__(self, other: object) -> Choices:
        return stamp_choices(np.concatenate([self.array, Choices(other).array]), self._release)

    def __eq__(self, other: object) -> bool:
        return np.array_equal(self.array, other.array) if isinstance(other, Choices) else NotImplemented

    def __hash__(self) -> int:
        return hash(self.array.tobytes())

    def __reduce__(self) -> tuple[object, ...]:
        return _again, (np.array(self.array), self.incomplete, self._release)

    @property
    def text(self) -> str:
        """The entries as text, one on each line."""
        return str(self).replace(",", "\n")

    def __str__(self) -> str:
        stamp = [f"{STAMP}:{self._release}"] if self._release and len(self) else []
        return ",".join([*self, *stamp])

    def __repr__(self) -> str:
        text = f"<distlab choices, {len(self)}: {', '.join(self[:SHOWN])}"
        return f"{text}>" if len(self) <= SHOWN and len(text) < 100 else f"{text[:96]}...>"


def stamp_choices(choices: object, release: str | None) -> Choices:
    """Return the choices with the release under whose defaults they were made."""
    stamped = Choices(choices)
    stamped._release = release
    return stamped


def _again(array: np.ndarray, incomplete: bool, release: str | None = "") -> Choices:
    return stamp_choices(Choices(array, incomplete=incomplete), release)


def _read(choices: object) -> tuple[np.ndarray, str | None]:
    """Return the entries, and the release in their stamp."""
    if isinstance(choices, Choices):
        return choices.array, choices._release
    if isinstance(choices, np.ndarray) and choices.dtype == np.uint64 and choices.ndim == 1:
        return choices.copy(), None
    release = None
    if isinstance(choices, str):
        choices = [c for c in choices.replace("\n", ",").split(",") if c.strip()]
        release = "" if choices else None
    if not isinstance(choices, (list, tuple)):
        raise TypeError(
            f"choices must be text, a list of strings, a uint64 array or dl.Choices, not {short(choices)}"
        )
    entries = []
    for text in choices:
        if not isinstance(text, str):
            raise TypeError(f"choices: an entry must be text such as deliver:3f2a, not {short(text)}")
        kind, _, what = text.strip().partition(":")
        if kind == STAMP:
            release = what
        else:
            entries.append(entry_of(text))
    return np.array(entries, np.uint64), release
