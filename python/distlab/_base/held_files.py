"""Read a file that a sweep of this process may have locked, and leave the lock in place.

On POSIX systems, closing any descriptor of a file ends all locks that the process has on it. See section 2.2
of "How To Corrupt An SQLite Database File". So the descriptors of such a file stay open until the sweep ends.
"""

from __future__ import annotations

import contextlib
import os
import threading
from collections.abc import Iterator
from typing import BinaryIO

_spare_descriptors: dict[tuple[int, int], list[int]] = {}  # of each held file
_guard = threading.Lock()


def _identify(path: str) -> tuple[int, int]:
    status = os.stat(path)
    return status.st_dev, status.st_ino


@contextlib.contextmanager
def hold_file(path: str) -> Iterator[None]:
    """Declare that this process has a lock on the file."""
    identity = _identify(path)
    descriptors: list[int] = []
    with _guard:
        _spare_descriptors[identity] = descriptors
    try:
        yield
    finally:
        with _guard:
            _spare_descriptors.pop(identity, None)
            for descriptor in descriptors:
                os.close(descriptor)


@contextlib.contextmanager
def open_keeping_locks(path: str) -> Iterator[BinaryIO]:
    """Open a file to read its bytes."""
    identity = _identify(path)
    with _guard:
        spare = _spare_descriptors.get(identity)
        descriptor = spare.pop() if spare else os.open(path, os.O_RDONLY | getattr(os, "O_BINARY", 0))
    try:
        os.lseek(descriptor, 0, os.SEEK_SET)
        with open(descriptor, "rb", closefd=False) as file:
            yield file
    finally:
        with _guard:
            if identity in _spare_descriptors:
                _spare_descriptors[identity].append(descriptor)
            else:
                os.close(descriptor)
