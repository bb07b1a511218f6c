"""The records behind warnings. Code decides by their kind and names; the sentence is only for people."""

from __future__ import annotations

import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Literal, NamedTuple

Kind = Literal[
    "unused",  # a setting does not apply
    "unreached",  # a fault, crash point or service took no part in any run, or a fault found nobody in one
    "flat_axis",  # all results along an axis are equal
    "model",  # what a model says about its settings or its run, such as overload
    "unsettled",  # the runs of a point have not reached a steady state
    "guarantee",  # the settings are outside those for which an invariant is promised
    "left_out",  # a run touches what a preset leaves out
    "copies",  # the same runs were given twice
    "other",
]
WITHOUT_EFFECT: tuple[Kind, ...] = ("unused", "unreached", "flat_axis")


class Notice(NamedTuple):
    """One statement of a warning."""

    kind: Kind
    sentence: str
    names: tuple[str, ...] = ()  # the parameters, cells or axes concerned
    rows: tuple[int, ...] = ()  # of the table names[0]; for "model", "unsettled" and "copies", points
    source: str = ""  # who says it, usually a model


Said = tuple[Notice, ...]  # the statements of one warning
_collectors: ContextVar[tuple[tuple[Sequence[Kind], list[Said]], ...]] = ContextVar("collectors", default=())


def sentences_of(said: Sequence[Notice]) -> str:
    """The text of a warning without its source."""
    return "; ".join(notice.sentence for notice in said)


def text(said: Sequence[Notice]) -> str:
    """The text of a warning."""
    return f"{said[0].source}: {sentences_of(said)}" if said[0].source else sentences_of(said)


def does_not_apply(names: Sequence[str], condition: str, source: str) -> Notice:
    """The notice about settings whose condition fails."""
    *first, last = names
    start = f"{', '.join(first)} and {last} have" if first else f"{last} has"
    sentence = f"{start} no effect: {'they apply' if first else 'it applies'} only if {condition}"
    return Notice("unused", sentence, tuple(names), source=source)


def is_hidden(notice: Notice) -> bool:
    """Whether a lesson expects this notice, and has therefore replaced `warnings.showwarning`."""
    hides = getattr(warnings.showwarning, "hides", None)
    return bool(hides and hides(notice))


@contextmanager
def collected(*kinds: Kind) -> Iterator[list[Said]]:
    """Collect this thread's notices of these kinds in a list instead of issuing them as warnings."""
    found: list[Said] = []
    token = _collectors.set(((kinds, found), *_collectors.get()))
    try:
        yield found
    finally:
        _collectors.reset(token)


def uncollected(said: Said) -> Said:
    """Hand each notice to the innermost block that collects its kind, and return the others."""
    for kinds, found in _collectors.get():
        if taken := tuple(notice for notice in said if notice.kind in kinds):
            found.append(taken)
            said = tuple(notice for notice in said if notice.kind not in kinds)
    return said
