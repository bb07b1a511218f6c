"""Keep the rows that a worker runs by default from having effects that outlast it.

The calling process can then drop such rows and run them itself, in their order, without doing anything twice.
"""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Iterator
from typing import Any

from distlab._base.opened_files import STOP_FOLDER

_WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT
_EVENTS = frozenset({"open", "os.remove", "os.rename"})  # see "Audit events table" in Python's manual
_SCRATCH_MODULES = ("importlib", "shutil", "tempfile")  # they write bytecode and temporary files

_guards: list[list[str]] = []  # the effects of the running task


def _prevent_change(event: str, arguments: tuple[Any, ...]) -> None:
    if event not in _EVENTS or not _guards or (event == "open" and not arguments[2] & _WRITES):
        return
    file, caller = arguments[0], sys._getframe(1).f_globals.get("__name__", "")
    if isinstance(file, int) or file == os.devnull or STOP_FOLDER in str(file):
        return
    if caller.partition(".")[0] in _SCRATCH_MODULES:
        return
    _guards[-1].append(str(file))
    raise RuntimeError(f"only the calling process may change {file}")  # code may retry after an OSError


@functools.cache
def _add_hook() -> None:
    import filelock  # noqa: F401, a task needs it, and version 3.30 writes a file when it is imported

    sys.addaudithook(_prevent_change)


@contextlib.contextmanager
def guarding() -> Iterator[list[str]]:
    """Run a block that cannot change files. The list names its attempts, and other effects, when it ends."""
    _add_hook()
    effects: list[str] = []
    environment = dict(os.environ)
    _guards.append(effects)
    try:
        yield effects
    finally:
        _guards.pop()
    if dict(os.environ) != environment:
        effects.append("the environment")
    pyplot = sys.modules.get("matplotlib.pyplot")  # which libraries use too, as in `frame.plot()`
    if pyplot is not None and pyplot.get_fignums():
        effects.append("a figure")
