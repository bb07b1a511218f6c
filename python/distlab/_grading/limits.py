"""Call functions in processes of their own, confined and with limits on time and memory.

Each process starts in an empty temporary folder, has no input, and its output is discarded. It leads a
process group, and the whole group is killed when it ends. The time limit is on processor time, so a busy
machine does not use it up. Code that only waits is stopped by a wall-clock limit. Windows has only the
wall-clock limit, and only Linux limits the memory. `confinement.py` limits what the process can reach.

Such a process is a judge: its job has the grader, the key and the hidden seeds. A learner's code runs in a
second process with the same limits, which gets neither the job nor the teacher's environment and `sys.path`.
The two never run at once, so on Linux they are pinned to one core: waking a second core would cost more than
all the rest of a call between them. The judge is confined too, because it calls what the learner's process
returns, and for some graders runs the learner's code itself.
"""

from __future__ import annotations

import contextlib
import functools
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
from typing import IO, NamedTuple, NoReturn

from distlab._base.aliases import JsonObject
from distlab._engine import processes
from distlab._grading import answers, clean_processes, confinement
from distlab._grading.link import Link
from distlab._grading.values import ArrayChanged

PROCESSES_MAX = 4
PATIENCE = 5  # wall-clock seconds allowed for each second of processor time
START = 30.0  # wall-clock seconds allowed for starting Python
FILE_MAX = 2**26  # bytes of a file that the process writes
RESULT_MAX = 2**16
POLL_SECONDS = 0.02
SLOW, HUNGRY, ERROR = "too slow", "out of memory", "error"
# Maps the exit code of a learner's process to (the exception that broke its link, the result, the reason).
FAILURES = {
    112: (MemoryError, HUNGRY, "It needs more memory than the limit"),
    113: (RecursionError, ERROR, "Its data or its calls are nested too deeply"),
    114: (
        ArrayChanged,
        ERROR,
        "An array that it shares with its grader changed its size, dtype or layout in place; change a copy",
    ),
}
Job = Callable[[], JsonObject]


class Limits(NamedTuple):
    """What one process may use, apart from what Python and distlab need to start."""

    seconds: float
    memory: int
    is_confined: bool = True

    @property
    def clock(self) -> float:
        """The wall-clock limit in seconds, after which the process is killed even if it is idle."""
        return START + self.seconds * (1 if sys.platform == "win32" else PATIENCE)


def unenforced() -> str:
    """The limits that do not hold on this system, in words."""
    if sys.platform == "win32":
        return "on Windows, memory is not limited, and programs that a learner's code starts are not ended"
    return "" if sys.platform == "linux" else "on this system, memory is not limited"


def _result_of_exit(code: int | None, limits: Limits | None) -> JsonObject:
    """Return the result for a process that reported none. `code` is None if it is still running."""
    by_time = [-getattr(signal, name) for name in ("SIGXCPU", "SIGALRM") if hasattr(signal, name)]
    if limits and (code is None or code in by_time):
        return {"result": SLOW, "why": f"It did not finish within {limits.seconds:.3g} s"}
    how = f"signal {-code}" if code and code < 0 else f"exit code {code}"
    return {"result": ERROR, "why": "It ended its process", "detail": how}


def _cores() -> list[int]:
    """Return the cores that this process may use. On Linux the current one, probably free, comes first."""
    if sys.platform == "linux":
        current_core = int(Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()[36])
        return sorted(os.sched_getaffinity(0), key=lambda core: (core < current_core, core))
    return list(range(os.cpu_count() or 1))


class _Process:
    """A process that runs one grading job. The job and its result pass through anonymous temporary files."""

    child: clean_processes.Forked | subprocess.Popen[bytes]

    def __init__(self, job: Job, limits: Limits, core: int) -> None:
        import cloudpickle

        self.limits, self.core, self.end = limits, core, time.monotonic() + limits.clock
        settings = {name: value for name, value in os.environ.items() if not name.startswith("DISTLAB_")}
        if lessons := os.environ.get("DISTLAB_NOTEBOOKS"):
            settings["DISTLAB_NOTEBOOKS"] = os.path.abspath(lessons)
        packed = cloudpickle.dumps(job)
        self.folder = tempfile.TemporaryDirectory(prefix="distlab-grade-", ignore_cleanup_errors=True)
        (work := Path(self.folder.name, "work")).mkdir()
        self.output = tempfile.TemporaryFile()  # noqa: SIM115 - until `close`
        with tempfile.TemporaryFile() as job_file:
            pickle.dump((settings, list(map(os.path.abspath, sys.path)), core, packed), job_file)
            job_file.seek(0)
            arguments = json.dumps(limits), str(work), job_file, self.output
            self.child = (
                clean_processes.Forked(*arguments)
                if clean_processes.FORKS
                else clean_processes.python("limits.run_job()", *arguments)
            )

    def result(self) -> JsonObject | None:
        """What the function returned, or why it did not; None while it runs."""
        code = self.child.poll()
        if code is None and time.monotonic() < self.end:
            return None
        self.output.seek(0)
        with contextlib.suppress(ValueError):
            if isinstance(report := json.loads(self.output.read(RESULT_MAX)), dict):
                return report
        return _result_of_exit(code, self.limits)

    def close(self) -> None:
        if sys.platform != "win32":
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self.child.pid, signal.SIGKILL)
        if isinstance(self.child, subprocess.Popen):
            self.child.kill()
        self.child.wait()
        self.output.close()
        self.folder.cleanup()


def results(jobs: Sequence[Job], limits: Limits) -> Generator[tuple[int, JsonObject], None, None]:
    """Run the jobs, and yield (index, result) as each finishes. Closing the generator ends all processes."""
    waiting, max_processes = list(enumerate(jobs)), min(len(_cores()), PROCESSES_MAX)
    running: dict[int, _Process] = {}
    try:
        while waiting or running:
            while waiting and len(running) < max_processes:
                k, job = waiting.pop(0)
                busy_cores = [other.core for other in running.values()]
                running[k] = _Process(job, limits, min(_cores(), key=busy_cores.count))
            time.sleep(POLL_SECONDS)
            for k, process in list(running.items()):
                if (report := process.result()) is not None:
                    process.close()
                    del running[k]
                    yield k, report
    finally:
        for process in running.values():
            process.close()


def _impose_limits(limits: Limits) -> None:
    processes.mark_as_grading()
    if sys.platform != "win32":
        import resource

        def lower(kind: int, soft: int, more: int = 0) -> None:
            hard = resource.getrlimit(kind)[1]
            hard = soft + more if hard == resource.RLIM_INFINITY else min(hard, soft + more)
            resource.setrlimit(kind, (min(soft, hard), hard))

        lower(resource.RLIMIT_CPU, math.ceil(time.process_time() + limits.seconds), 1)
        lower(resource.RLIMIT_FSIZE, FILE_MAX)
        lower(resource.RLIMIT_CORE, 0)
        # Ends this process even if the parent that should kill it has died.
        signal.alarm(math.ceil(limits.clock))
        if sys.platform == "linux":
            pages = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[0])
            lower(resource.RLIMIT_AS, pages * resource.getpagesize() + limits.memory)
    if limits.is_confined:
        confinement.confine()


class Learner:
    """The judge's handle on the process that runs a learner's code.

    Unless `fork` has created that process, it is started when `link` is first used.
    """

    def __init__(self) -> None:
        self.limits: Limits | None = None
        self._wait: Callable[[], int]

    @functools.cached_property
    def link(self) -> Link:
        """The connection to the learner's process."""
        arguments = json.dumps(self.limits), tempfile.gettempdir(), subprocess.PIPE, subprocess.PIPE
        child = clean_processes.python("limits.answer_calls()", *arguments, leads=False)
        assert child.stdout and child.stdin
        self._wait = child.wait
        clean_processes.end_at_exit(child)
        return Link(child.stdout, child.stdin, is_trusted=True)

    if sys.platform == "linux":

        def fork(self) -> int:
            """Fork the learner's process and return its pid. This process must not have read its job yet."""
            calls, replies = os.pipe(), os.pipe()
            if (pid := os.fork()) == 0:
                os.dup2(calls[0], 0)  # the pipes replace the inherited files that hold the job and the result
                os.dup2(replies[1], 1)
                for end in (*calls, *replies):
                    os.close(end)
                answer_calls()
            os.close(calls[0])
            os.close(replies[1])
            self._wait = lambda: os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
            self.link = Link(os.fdopen(replies[0], "rb"), os.fdopen(calls[1], "wb"), is_trusted=True)
            return pid

    def lost(self) -> JsonObject:
        """Close the broken link, and return a result that says why it broke."""
        failure = self.link.failure
        with contextlib.suppress(OSError):
            self.link.writer.close()
        del self.link
        code = self._wait() if isinstance(failure, EOFError | OSError) else None
        for its_code, (kind, result, why) in FAILURES.items():
            if isinstance(failure, kind) or code == its_code:
                return {"result": result, "why": why}
        if code is None:
            return {"result": ERROR, "why": "It disturbed its grader", "detail": type(failure).__name__}
        return _result_of_exit(code, self.limits)


learner = Learner()


def _detach_standard_streams() -> tuple[IO[bytes], IO[bytes]]:
    """Return private copies of stdin and stdout, and point the originals at the null device."""
    streams = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    with open(os.devnull, "r+b") as nothing:
        os.dup2(nothing.fileno(), 0)
        os.dup2(nothing.fileno(), 1)
    return streams


def answer_calls() -> NoReturn:
    """Run as a learner's process: impose the limits, serve calls until the link breaks, and exit."""
    link = Link(*_detach_standard_streams(), is_trusted=False)
    try:
        if limits := json.loads(sys.argv[1]):
            _impose_limits(Limits(*limits))
        answers.serve(link)
    finally:
        os._exit(next((code for code, (kind, _, _) in FAILURES.items() if isinstance(link.failure, kind)), 1))


def run_job() -> NoReturn:
    """Run as a grading process: read the job from stdin, write its result to stdout as JSON, and exit."""
    learner.limits = Limits(*json.loads(sys.argv[1]))
    pids = [0, learner.fork()] if clean_processes.FORKS else [0]
    job_file, output = _detach_standard_streams()
    settings, sys.path[:], core, packed = pickle.load(job_file)
    job_file.close()
    if sys.platform == "linux":
        with contextlib.suppress(OSError):  # where this is forbidden, grading is only slower
            for pid in pids:
                os.sched_setaffinity(pid, {core})
    os.environ.update(settings | os.environ)
    job = pickle.loads(packed)
    _impose_limits(learner.limits)
    output.write(json.dumps(job()).encode())
    output.flush()
    os._exit(0)  # without waiting for threads that the job has left behind
