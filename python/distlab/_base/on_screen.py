"""Show each warning once, although a call raises it and the display of its result would repeat it.

`noting` notes the warnings that Python really writes to a notebook's cell or to a terminal. While a result is
displayed there, `find_repeated` names them, so that the display can refer to them instead. A warning that was
filtered, caught, logged or written to a file was not seen, and is displayed in full.
"""

from __future__ import annotations

import io
import os
import sys
import threading
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, redirect_stderr
from contextvars import ContextVar
from dataclasses import dataclass, field

from distlab._base.notices import Notice

TERMINAL = "terminal"
DISPLAY_METHODS = ("__str__", "_repr_html_", "_repr_mimebundle_")


@dataclass
class _Screen:
    """The latest cell or terminal on which a warning was written."""

    name: str = ""
    code_by_sentence: dict[str, str] = field(default_factory=dict)


_screen = _Screen()
_is_displaying: ContextVar[bool] = ContextVar("is_displaying", default=False)


def _name_screen() -> str:
    """Return a name for the place where warnings and results now appear together, or "" if there is none."""
    if threading.current_thread() is not threading.main_thread():
        return ""
    # The streams of a Jupyter kernel know the request that they answer: a cell, or an event of a widget.
    requests = [getattr(stream, "parent_header", None) for stream in (sys.stdout, sys.stderr)]
    if all(requests):
        hides_stderr = "VOILA_KERNEL_ID" in os.environ
        return "" if hides_stderr else str(getattr(sys.stderr, "parent_header", {}).get("msg_id", ""))
    try:
        return TERMINAL if sys.stdout.isatty() and sys.stderr.isatty() else ""
    except (AttributeError, ValueError):  # a stream is missing or closed
        return ""


@contextmanager
def noting(notices: Sequence[Notice]) -> Iterator[None]:
    """Note whether the block writes the warning of these notices. A cell does not get the same one twice."""
    name = _name_screen()
    if not name:
        yield
        return
    if name != _screen.name:
        _screen.name = name
        _screen.code_by_sentence = {}
    is_repeat = name != TERMINAL and all(notice.sentence in _screen.code_by_sentence for notice in notices)
    captured = io.StringIO()
    try:
        with redirect_stderr(captured):
            yield
    finally:
        text = captured.getvalue()
        is_written = any(notice.sentence in text for notice in notices)
        if is_written:
            _screen.code_by_sentence.update((notice.sentence, notice.code) for notice in notices)
        if text and not (is_written and is_repeat):
            sys.stderr.write(text)


@contextmanager
def displaying() -> Iterator[None]:
    """Declare that the text or picture which the block makes is for the screen, and not for a file."""
    token = _is_displaying.set(True)
    try:
        yield
    finally:
        _is_displaying.reset(token)


def find_repeated() -> dict[str, str]:
    """Return {sentence: code} for the warnings that stand above the result being displayed, if any is."""
    is_same_screen = _is_displaying.get() and _screen.name == _name_screen()
    return _screen.code_by_sentence if is_same_screen else {}


def refer_to(codes: Iterable[str]) -> str:
    """Return the words that a display has in place of the sentences of repeated warnings."""
    return f"Warned above: {', '.join(dict.fromkeys(codes))}"


class Displayed:
    """Base class of results. The methods by which `print` and notebooks show them run in `displaying`."""

    def __init_subclass__(cls, **options: object) -> None:
        super().__init_subclass__(**options)
        for name in DISPLAY_METHODS:
            if name in vars(cls):
                setattr(cls, name, displaying()(vars(cls)[name]))
