"""Note which files the user's code reads, so that a checkpoint can tell when one has changed.

Python reports each file that it opens to audit hooks (PEP 578). A hook cannot be removed, and slows down a
few built-in functions such as `id`. So it is added only when a checkpoint first needs it.

A file is known by the name with which the code opened it, so a project with relative names can be moved. Its
"stamp" is a digest of its contents. Files that the code writes are its output, and get none.

A cache hides a file from all rows but the first. So the stamps are collected for a whole public call, and
never for single rows.
"""

from __future__ import annotations

import contextlib
import functools
import os
import re
import stat
import sys
import threading
import time
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any

Stamps = dict[str, str]  # by the name of the file

SESSION_BEGAN = time.time()  # the first call of a model imports this module
HASHED_BYTES_MAX = 1 << 24  # each block of rows hashes its files anew
MISSING = "missing"
UNSTEADY = "changed while rows ran"  # the stamp of no file
BY_TIME = "size and time "  # begins the stamp of a file whose contents are not read
STOP_FOLDER = "distlab-stop-"  # begins the name of the folder that workers poll

_WRITES = os.O_WRONLY | os.O_TRUNC | os.O_EXCL
_EVENTS = frozenset({"open", "os.listdir", "os.scandir", "os.rename", "sqlite3.connect"})
# Code and libraries have their own digests, and Python reads their files to import them or to show a line.
# SQLite's journals come and go, also beside the checkpoint.
_IGNORED = re.compile(
    rf"\.py$|__pycache__|-journal$|[\\/](site|dist)-packages[\\/]|^/(proc|sys|dev)/|{STOP_FOLDER}"
)
_OWN_FOLDERS = (os.path.dirname(os.__file__) + os.sep, os.path.dirname(os.path.dirname(__file__)) + os.sep)

# The stamps of the running public call, if it has a checkpoint.
collected: ContextVar[Stamps | None] = ContextVar("collected", default=None)


def merge(stamps: Stamps, more: Stamps) -> None:
    """Add the stamps of further rows."""
    for name, stamp in more.items():
        if stamps.setdefault(name, stamp) != stamp:
            stamps[name] = UNSTEADY


def has_changed(name: str, stamp: str) -> bool:
    """Return whether a file no longer has this stamp."""
    return _make_stamp(name, may_read=not stamp.startswith(BY_TIME)) != stamp


def is_touched_since(name: str, moment: float) -> bool:
    """Return whether a file was written or renamed after this time."""
    status = _find_status(name)
    return status is not None and max(status.st_mtime, status.st_ctime) >= moment


def _find_status(path: str) -> os.stat_result | None:
    try:
        return os.stat(path)
    except (OSError, ValueError):
        return None


def _identify_version(status: os.stat_result) -> tuple[int, int, int]:
    return status.st_ino, status.st_size, status.st_mtime_ns


def _make_stamp(path: str, may_read: bool) -> str:
    """Return the stamp of a file, or of the names in a folder."""
    from distlab._base.digest import short_hash  # hashlib is slow to import

    try:
        status = os.stat(path)
        if stat.S_ISDIR(status.st_mode):
            return short_hash(ascii(sorted(name for name in os.listdir(path) if not _IGNORED.search(name))))
        if not (may_read and stat.S_ISREG(status.st_mode)) or status.st_size > HASHED_BYTES_MAX:
            return f"{BY_TIME}{status.st_size} {status.st_mtime_ns}"
        from distlab._base.held_files import open_keeping_locks  # only a checkpoint needs it

        with open_keeping_locks(path) as file:
            return short_hash(file.read())
    except (OSError, ValueError):
        return MISSING


class _Notes:
    """The files that a block of code has opened so far, by their absolute paths."""

    def __init__(self, stamps: Stamps) -> None:
        self.stamps = stamps  # to which the files are added in the end
        self._began = time.time()
        self._folder = os.getcwd()
        # The code may start threads. But if it runs beside the main thread, that one does other work.
        self._other_thread = {threading.main_thread().ident} - {threading.get_ident()}
        self._read: dict[str, tuple[str, os.stat_result | None]] = {}  # name and status when first opened
        self._written: set[str] = set()
        self._writable: set[str] = set()  # the code may only read these, or also change them
        self._databases: set[str] = set()

    def take_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        """Note the file of an audit event. See "Audit events table" in Python's manual."""
        given = arguments[1] if event == "os.rename" else arguments[0]
        if threading.get_ident() in self._other_thread or isinstance(given, int):
            return
        name = os.fsdecode(given or os.curdir)
        if event == "os.rename" or (event == "open" and arguments[2] & _WRITES):
            self._written.add(os.path.abspath(name))
        elif event == "open":
            self._note_read(name, is_writable=bool(arguments[2] & os.O_RDWR))
        elif event == "sqlite3.connect":
            self._note_database(name)
        elif os.path.abspath(name) not in map(os.path.abspath, sys.path):  # imports list these folders
            self._note_read(name, is_writable=True)

    def _note_database(self, name: str) -> None:
        from urllib.parse import unquote, urlsplit

        if name.startswith("file:"):
            name = unquote(urlsplit(name).path)
        for part in (name, f"{name}-wal"):  # the second may hold the latest changes
            self._databases.add(os.path.abspath(part))
            self._note_read(part, is_writable=True)

    def _note_read(self, name: str, is_writable: bool) -> None:
        path = os.path.abspath(name)
        if is_writable:
            self._writable.add(path)
        if path in self._read or _IGNORED.search(path) or path.startswith(_OWN_FOLDERS):
            return
        status = _find_status(path)
        if status is not None and self._began < status.st_mtime <= time.time():
            self._written.add(path)  # by a library in C, or by a program that the code has started
        self._read[path] = (name if os.path.isabs(name) else os.path.relpath(path, self._folder), status)

    def make_stamps(self) -> Stamps:
        """Return the stamps of the files that the code has read and not written."""
        stamps = {}
        for path, (name, before) in list(self._read.items()):
            if path in self._written:
                continue
            # Closing a database's file would end the locks that the code's connections have on it.
            stamp = _make_stamp(path, may_read=path not in self._databases)
            after = _find_status(path)
            if before is None or after is None:
                if before is after:  # otherwise the code has created it, or it was temporary
                    stamps[name] = stamp
            elif _identify_version(before) == _identify_version(after):
                stamps[name] = stamp
            elif path not in self._writable:
                stamps[name] = UNSTEADY
        return stamps


_active: list[_Notes] = []


def _take_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event in _EVENTS:
        for notes in _active.copy():
            # An exception would replace the outcome of the user's call, which reports a bad name itself.
            with contextlib.suppress(OSError, TypeError, ValueError):
                notes.take_event(event, arguments)


@functools.cache
def _add_hook() -> None:
    sys.addaudithook(_take_event)


@contextlib.contextmanager
def noting(stamps: Stamps | None) -> Iterator[None]:
    """Add the files that a block reads to `stamps`. With None, do nothing."""
    if stamps is None or any(notes.stamps is stamps for notes in _active.copy()):
        yield
        return
    _add_hook()
    notes = _Notes(stamps)
    _active.append(notes)
    try:
        yield
    finally:
        _active.remove(notes)
    merge(stamps, notes.make_stamps())
