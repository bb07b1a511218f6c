"""Call functions in processes of their own, with limits on time and memory. This is no sandbox.

Each process starts in an empty temporary folder, has no input, and its output is discarded. It leads a
process group, which is ended with it. The time is processor time, so a busy machine does not use it up; code
that waits is ended by the clock. Windows has only the clock, and only Linux limits the memory.

Run as a program, this file is such a process.
"""

from __future__ import annotations

import contextlib
import json
import math
import os
import pickle
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Generator, Sequence
from pathlib import Path
from typing import NamedTuple

from distlab._base.aliases import JsonObject
from distlab._base.checks import need

PROCESSES_MAX = 4
PATIENCE = 5  # seconds on the clock for each second of the limit
START = 30.0  # seconds on the clock for starting Python
FILE_MAX = 2**26  # bytes of a file that the process writes
RESULT_MAX = 2**16
PAUSE = 0.02
SLOW, HUNGRY, ERROR = "too slow", "out of memory", "error"
Job = Callable[[], JsonObject]


class Limits(NamedTuple):
    """What one process may use, apart from what Python and distlab need to start."""

    seconds: float
    memory: int

    @property
    def clock(self) -> float:
        """The seconds after which the process is ended, whatever it does."""
        return START + self.seconds * (1 if sys.platform == "win32" else PATIENCE)


def unenforced() -> str:
    """The limits that do not hold on this system, in words."""
    if sys.platform == "win32":
        return "on Windows, memory is not limited, and programs that a learner's code starts are not ended"
    return "" if sys.platform == "linux" else "on this system, memory is not limited"


class _Process:
    def __init__(self, job: Job, limits: Limits) -> None:
        self.limits, self.end = limits, time.monotonic() + limits.clock
        self.folder = tempfile.TemporaryDirectory(prefix="distlab-grade-", ignore_cleanup_errors=True)
        home = Path(self.folder.name)
        (home / "job").write_bytes(need("cloudpickle", "notebooks").dumps((job, tuple(limits))))
        (work := home / "work").mkdir()
        settings = {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path)), "PYTHONHASHSEED": "0"}
        settings |= {"OPENBLAS_NUM_THREADS": "1", "MALLOC_ARENA_MAX": "1", "MPLBACKEND": "agg"}
        settings |= dict.fromkeys(("TMPDIR", "TEMP", "TMP"), str(work))
        if lessons := os.environ.get("DISTLAB_NOTEBOOKS"):
            settings["DISTLAB_NOTEBOOKS"] = os.path.abspath(lessons)
        kept = {name: value for name, value in os.environ.items() if not name.startswith("DISTLAB_")}
        self.child = subprocess.Popen(
            [sys.executable, "-m", __name__, str(home)],
            cwd=work,
            env=kept | settings,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def result(self) -> JsonObject | None:
        """What the function returned, or why it did not; None while it runs."""
        code = self.child.poll()
        if code is None and time.monotonic() < self.end:
            return None
        with contextlib.suppress(OSError, ValueError), open(Path(self.folder.name, "result"), "rb") as file:
            if isinstance(found := json.loads(file.read(RESULT_MAX)), dict):
                return found
        by_time = [-getattr(signal, name) for name in ("SIGXCPU", "SIGALRM") if hasattr(signal, name)]
        if code is None or code in by_time:
            return {"result": SLOW, "why": f"It did not finish within {self.limits.seconds:.3g} s"}
        how = f"exit code {code}" if code >= 0 else f"signal {-code}"
        return {"result": ERROR, "why": "It ended its process", "detail": how}

    def close(self) -> None:
        if sys.platform != "win32":
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self.child.pid, signal.SIGKILL)
        self.child.kill()
        self.child.wait()
        self.folder.cleanup()


def results(jobs: Sequence[Job], limits: Limits) -> Generator[tuple[int, JsonObject], None, None]:
    """The number and the result of each job, as they finish. Closing the generator ends all processes."""
    waiting, most = list(enumerate(jobs)), min(os.cpu_count() or 1, PROCESSES_MAX)
    running: dict[int, _Process] = {}
    try:
        while waiting or running:
            while waiting and len(running) < most:
                k, job = waiting.pop(0)
                running[k] = _Process(job, limits)
            time.sleep(PAUSE)
            for k, process in list(running.items()):
                if (found := process.result()) is not None:
                    process.close()
                    del running[k]
                    yield k, found
    finally:
        for process in running.values():
            process.close()


def _impose(limits: Limits) -> None:
    if sys.platform != "win32":
        import resource

        def lower(kind: int, soft: int, more: int = 0) -> None:
            most = resource.getrlimit(kind)[1]
            most = soft + more if most == resource.RLIM_INFINITY else min(most, soft + more)
            resource.setrlimit(kind, (min(soft, most), most))

        lower(resource.RLIMIT_CPU, math.ceil(time.process_time() + limits.seconds), 1)
        lower(resource.RLIMIT_FSIZE, FILE_MAX)
        lower(resource.RLIMIT_CORE, 0)
        signal.alarm(math.ceil(limits.clock))  # also if the grader is gone
        if sys.platform == "linux":
            pages = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[0])
            lower(resource.RLIMIT_AS, pages * resource.getpagesize() + limits.memory)


def _serve(home: Path) -> None:
    job, limits = pickle.loads((home / "job").read_bytes())
    (home / "job").unlink()  # it has the hidden seeds
    _impose(Limits(*limits))
    (home / "result").write_text(json.dumps(job()), encoding="ascii")
    os._exit(0)  # without waiting for threads that the job has left behind


if __name__ == "__main__":
    _serve(Path(sys.argv[1]))
