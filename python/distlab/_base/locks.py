"""Locks between processes. A lock ends with the process that holds it."""

import contextlib
from collections.abc import Iterator

from distlab._base import browser


@contextlib.contextmanager
def try_lock(path: str, seconds: float = 0) -> Iterator[bool]:
    """Hold the lock of this file, after waiting at most `seconds` for it. Yields whether it is held.

    It is not held if another process keeps it, or where there are no locks: in a browser, and on some file
    systems.
    """
    is_held = False
    with contextlib.ExitStack() as stack:
        if not browser.ACTIVE:
            import filelock

            with contextlib.suppress(OSError):  # which includes filelock.Timeout
                stack.enter_context(filelock.FileLock(path, timeout=seconds, fallback_to_soft=False))
                is_held = True
        yield is_held
