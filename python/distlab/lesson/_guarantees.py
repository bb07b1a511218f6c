"""Hide the warnings that lessons provoke on purpose, by breaking assumptions or by making short runs."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from distlab._base.checks import notices_of
from distlab._base.notices import Notice
from distlab._inputs.model import models


@dataclass
class _Unexpected:
    """Replaces `warnings.showwarning` to hide expected notices.

    A warnings filter cannot do this, because it sees only a warning's class and text, not its notices.
    """

    show: Callable[..., None]
    expected: Mapping[str, Sequence[str]]  # kind of notice -> its sources, or the parameters that it names

    def __call__(self, message: Warning | str, *where: object, **more: object) -> None:
        if not all(map(self.hides, notices_of(message))):
            self.show(message, *where, **more)

    def hides(self, notice: Notice) -> bool:
        """Return whether the lesson expects this notice. `notices.is_hidden` also calls this."""
        expected = list(self.expected.get(notice.kind, ()))
        if _is_predicted_drift(notice):
            expected += self.expected.get("model", ())
        return not {notice.source, *notice.names}.isdisjoint(expected)


def _is_predicted_drift(notice: Notice) -> bool:
    """Return whether a model warns that a parameter keeps runs from settling.

    A lesson that expects notices of the kind "model" also expects this one.
    """
    if notice.code != "unsettled" or notice.source not in models():
        return False
    is_of_component = "." in notice.subject
    return is_of_component or notice.subject in models()[notice.source].fields


def expect(expected: Mapping[str, Sequence[str]]) -> None:
    """Hide warnings that carry only `expected` notices. Each call replaces the previous one."""
    show: Callable[..., None] = warnings.showwarning
    if isinstance(show, _Unexpected):
        show = show.show
    warnings.showwarning = _Unexpected(show, expected) if expected else show
