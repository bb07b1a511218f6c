"""Copy a checkpoint that cannot be read in place, because a sweep has locked it or was killed as it wrote.

The file and its journal are copied as they were at one moment. SQLite then treats the copy as it does a file
after a crash, and undoes an unfinished transaction.
"""

from __future__ import annotations

import os
import time
from pathlib import Path

from distlab._base.held_files import open_keeping_locks

JOURNAL = "-journal"
WAIT_SECONDS = 10.0  # for a pause between the sweep's writes


def _read_journal(path: str) -> bytes:
    try:
        return Path(path + JOURNAL).read_bytes()
    except FileNotFoundError:
        return b""


def _read_with_journal(path: str) -> tuple[bytes, bytes]:
    with open_keeping_locks(path) as file:
        return file.read(), _read_journal(path)


def copy_checkpoint(path: str, target: str) -> None:
    """Copy the checkpoint `path` and its journal to `target`, without a lock and without delaying a sweep."""
    original = os.path.realpath(path)
    deadline = time.monotonic() + WAIT_SECONDS
    earlier = _read_with_journal(original)
    # If two readings in a row agree, then no write fell between the parts of one.
    while (latest := _read_with_journal(original)) != earlier:
        if time.monotonic() > deadline:
            raise BlockingIOError(f"checkpoint {path} changes faster than it can be read; try again later")
        earlier = latest
    database, journal = latest
    Path(target).write_bytes(database)
    Path(target + JOURNAL).write_bytes(journal)
