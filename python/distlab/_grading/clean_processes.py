"""Start processes that know nothing of the teacher's folders, variables and `sys.path`.

On Linux, one such process (the template) imports distlab, and all others are forked from it. The template
never reads a grading job, so no fork inherits an answer key.
"""

from __future__ import annotations

import atexit
import functools
import glob
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import IO

from distlab._base import browser
from distlab._base.checks import HERE

FORKS = sys.platform == "linux"
REQUEST_MAX = 2**16
TEMPORARY = ("TMPDIR", "TEMP", "TMP")
# Prefixes of the environment variables that Python and its libraries need.
NEEDED = (
    "PATH", "HOME", "LANG", "LC_", "TZ", "LD_", "DYLD_", "XDG_C", "MPL", "PYTHON", "ASAN_", "UBSAN_", "TSAN_",
    "SYSTEM", "WINDIR", "USERPROFILE", "APPDATA", "LOCALAPPDATA",
)  # fmt: skip
Stream = IO[bytes] | int


def _has_packages(folder: str) -> bool:
    is_of_python = Path(folder).is_relative_to(Path(os.__file__).parent) or Path(folder).name == "DLLs"
    return is_of_python or Path(folder) == Path(HERE).parent or bool(glob.glob("*.*-info", root_dir=folder))


def package_folders() -> list[str]:
    """Return the entries of `sys.path` that hold Python's own library, distlab or installed packages."""
    return list(filter(_has_packages, map(os.path.abspath, sys.path)))


def python(
    call: str, argument: str, folder: str, stdin: Stream, stdout: Stream, *, leads: bool = True
) -> subprocess.Popen[bytes]:
    """Start an interpreter that evaluates `call`, such as "limits.run_job()".

    With `leads`, it becomes the leader of a new process group.
    """
    browser.refuse("grading")
    settings = {name: value for name, value in os.environ.items() if name.startswith(NEEDED)}
    settings["PYTHONPATH"] = os.pathsep.join(package_folders())
    settings |= {"PYTHONHASHSEED": "0", "OPENBLAS_NUM_THREADS": "1", "MALLOC_ARENA_MAX": "1"}
    settings |= {"MPLBACKEND": "agg"} | dict.fromkeys(TEMPORARY, folder)
    program = f"from {__package__} import clean_processes, confinement, limits, rules; {call}"
    return subprocess.Popen(
        [sys.executable, "-P", "-c", program, argument],
        cwd=folder,
        env=settings,
        stdin=stdin,
        stdout=stdout,
        stderr=subprocess.DEVNULL,
        start_new_session=leads,
    )


def end_at_exit(child: subprocess.Popen[bytes]) -> None:
    """Kill the child process when this process exits."""
    atexit.register(child.__exit__, None, None, None)
    atexit.register(child.kill)


@functools.cache
def _template() -> tuple[subprocess.Popen[bytes], socket.socket]:
    parent_end, child_end = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with child_end:
        call = "confinement.prepare(); clean_processes.fork_on_request(limits.run_job)"
        child = python(call, "", tempfile.gettempdir(), child_end.fileno(), subprocess.DEVNULL)
    end_at_exit(child)
    atexit.register(parent_end.close)
    return child, parent_end


if sys.platform == "linux":

    class Forked:
        """A grading process, forked from the template.

        `pid` identifies the grading process's parent, which leads the process group and reports the exit
        code.
        """

        def __init__(self, argument: str, folder: str, stdin: IO[bytes], stdout: IO[bytes]) -> None:
            if _template()[0].poll() is not None:
                _template.cache_clear()
            self._reports, child_end = socket.socketpair(type=socket.SOCK_SEQPACKET)
            with child_end:
                request = json.dumps([argument, folder]).encode()
                socket.send_fds(
                    _template()[1], [request], [stdin.fileno(), stdout.fileno(), child_end.fileno()]
                )
            if not (pid := self._reports.recv(REQUEST_MAX)):
                raise OSError("the process that grades code did not start")
            self.pid = int(pid)

        def poll(self) -> int | None:
            """The exit code; None while it runs."""
            try:
                return int(
                    self._reports.recv(REQUEST_MAX, socket.MSG_DONTWAIT | socket.MSG_PEEK) or -signal.SIGKILL
                )
            except BlockingIOError:
                return None

        def wait(self) -> None:
            """Wait until the leader, which has been killed, is gone."""
            with self._reports:
                while self._reports.recv(REQUEST_MAX):
                    pass

    def _lead(main: Callable[[], object], request: bytes, stdin: int, stdout: int, reports: int) -> None:
        """Lead a new process group: report the pid on `reports`, fork `main`, and report its exit code."""
        os.setsid()
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.write(reports, b"%d" % os.getpid())
        sys.argv[1], folder = json.loads(request)
        os.chdir(folder)
        os.environ.update(dict.fromkeys(TEMPORARY, folder))
        tempfile.tempdir = None
        for number, stream in enumerate((stdin, stdout)):
            os.dup2(stream, number)
            os.close(stream)
        if (pid := os.fork()) == 0:
            os.close(reports)
            main()
        else:
            os.write(reports, b"%d" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
            # Stay alive until the group is killed, so that no other process can get this pid.
            os.read(reports, 1)

    def fork_on_request(main: Callable[[], object]) -> None:
        """Run as the template process: fork for each request on the stdin socket, until it is closed."""
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        requests = socket.socket(fileno=0)
        while (received := socket.recv_fds(requests, REQUEST_MAX, 3))[0]:
            if os.fork() == 0:
                try:
                    _lead(main, received[0], *received[1])
                finally:
                    os._exit(1)
            for stream in received[1]:
                os.close(stream)
