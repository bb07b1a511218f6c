"""Stop the workers of a sweep with a small file that they check every 50 ms.

The core calls a function regularly while it runs (``progress=``), so a task can check without a thread of its
own whether it should stop. A worker in the driver's process checks an object. A worker in another process on
the same machine checks the file: a row number in it stops the tasks from that row on. If the file is gone, or
the lock beside it is free because the driver died, all tasks stop. A worker on another machine cannot see the
file and finishes its task, which is why tasks are short.

A task that finds no file when it begins cannot tell that case from a sweep that has ended. So if a sweep ends
while tasks may still begin, its file stays until the driver's process exits.
"""

import atexit
import contextlib
import os
import shutil
import tempfile

from distlab._base.locks import try_lock
from distlab._base.opened_files import STOP_FOLDER

ROW, LOCK = "row", "lock"  # the files in the folder of a sweep

_here: dict[str, "Stop"] = {}  # of this process, for workers that are threads


def _remove(name: str) -> None:
    shutil.rmtree(name, ignore_errors=True)  # Windows leaves that to a worker that has a file open


class Stopped(Exception):
    """The driver has stopped this task."""


class Stop:
    """The driver's side. Context manager; ``name`` is passed to every task."""

    def __init__(self):
        self.row = None  # tasks from this row on must stop
        self.process = os.getpid()
        self.open_tasks = 0  # handed to the executor, and not known to have ended

    def __enter__(self):
        self.name = tempfile.mkdtemp(prefix=STOP_FOLDER)
        self._held = contextlib.ExitStack()
        self._file = os.open(os.path.join(self.name, ROW), os.O_WRONLY | os.O_CREAT, 0o600)
        self._held.callback(os.close, self._file)
        # On a file system without locks, the presence of the file alone counts.
        self._held.enter_context(try_lock(os.path.join(self.name, LOCK)))
        _here[self.name] = self
        return self

    def __exit__(self, *exc):
        self.row = 0
        del _here[self.name]
        self._held.close()
        if self.open_tasks:
            atexit.register(_remove, self.name)
        else:
            _remove(self.name)

    def tell(self, row=0):
        """Stop all tasks that start at this row or a later one."""
        self.row = row
        os.lseek(self._file, 0, os.SEEK_SET)
        os.write(self._file, b"%020d\n" % row)


class StopMonitor:
    """The worker's side: ``look`` raises Stopped if the task that starts at this row must stop."""

    def __init__(self, name, row):
        self.name, self.row = name, row
        driver = _here.get(name)
        self._driver = driver if driver is not None and driver.process == os.getpid() else None
        self._seen = self._driver is None and os.path.exists(name)

    def look(self, done=0, total=1):
        """The progress callback of the core. A finished task is not stopped."""
        if done < total and self._told():
            raise Stopped

    def _told(self):
        if self._driver is not None:
            return self._driver.row is not None and self._driver.row <= self.row
        if not self._seen:
            return False
        try:
            with open(os.path.join(self.name, ROW), "rb") as file:
                text = file.read()
        except FileNotFoundError:
            return True
        except OSError:  # not ours to read
            return False
        if text.endswith(b"\n") and int(text) <= self.row:
            return True
        with try_lock(os.path.join(self.name, LOCK)) as has_driver_ended:
            pass
        if has_driver_ended:
            _remove(self.name)
        return has_driver_ended
