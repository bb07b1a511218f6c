"""Warnings about a part of a file that was not used and could change a result.

A study that judges asserts answers "undecided" if it has read a file with such a warning.
"""

from __future__ import annotations

from distlab._base.checks import warn
from distlab._base.notices import Notice

SUBJECT = "data"


def doubt(text: str) -> None:
    """Give such a warning."""
    warn(Notice("input", text, (SUBJECT,)))


def is_doubt(notice: Notice) -> bool:
    """Whether a record is that of such a warning."""
    return notice.code == "input" and notice.subject == SUBJECT
