"""Hide the warnings that lessons provoke on purpose, by breaking assumptions or by making short runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from distlab._base import notices
from distlab._base.notices import Notice
from distlab._inputs.model import models


def _is_predicted_drift(notice: Notice) -> bool:
    """Return whether a model warns that a parameter keeps runs from settling.

    A lesson that expects notices of the kind "model" also expects this one.
    """
    if notice.code != "unsettled" or notice.source not in models():
        return False
    is_of_component = "." in notice.subject
    return is_of_component or notice.subject in models()[notice.source].fields


def expect(expected: Mapping[str, Sequence[str]]) -> None:
    """Hide warnings that carry only `expected` notices. Each call replaces the previous one.

    `expected` maps a kind of notice to its sources, or to the parameters that it names.
    """

    def is_expected(notice: Notice) -> bool:
        names = list(expected.get(notice.kind, ()))
        if _is_predicted_drift(notice):
            names += expected.get("model", ())
        return not {notice.source, *notice.names}.isdisjoint(names)

    notices.hide(is_expected if expected else None)
