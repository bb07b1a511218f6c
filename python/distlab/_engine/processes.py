"""The pool of worker processes, which loky runs. It stays warm between calls.

A call borrows the pool, and returns it if all went well; otherwise the workers are killed. A warm worker must
behave like a new one, so the pool is replaced when this process has another folder, path or environment, and
a worker forgets the user's code between calls. `loky.get_reusable_executor` is not used, because it would
shut down the executor that the user got from it.
"""

from __future__ import annotations

import contextlib
import contextvars
import dataclasses
import functools
import importlib
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import BrokenExecutor, Future
from typing import TYPE_CHECKING, NamedTuple, Self, TypeVar

from distlab import _core
from distlab._base import browser, libraries
from distlab._inputs.user_code import own_transfer

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

T = TypeVar("T")
CHOICE = "DISTLAB_PROCESSES"  # an environment variable: "never" or "always" overrules the measured time
IDLE_SECONDS = 300  # then a worker ends
RELEASE_SECONDS = 0.5  # the longest wait for a killed pool to release its semaphores
WINDOWS_WORKERS_MAX = 60  # the limit of loky
THREAD_LIMITS = ("OMP", "OPENBLAS", "MKL", "BLIS", "NUMBA", "NUMEXPR")  # each reads NAME_NUM_THREADS

_is_grading = False


def mark_as_grading() -> None:
    """Note that this process grades a submission, within limits that further processes would exceed."""
    global _is_grading
    _is_grading = True


def may_start() -> bool:
    """Whether a call may start processes unasked. A worker may not: its caller has divided the cores."""
    if browser.ACTIVE or _is_grading or os.environ.get(CHOICE) == "never":
        return False
    multiprocessing = sys.modules.get("multiprocessing")  # every worker has imported it
    return multiprocessing is None or multiprocessing.parent_process() is None


def must_start() -> bool:
    """Whether a call is to use processes however little work it has."""
    return os.environ.get(CHOICE) == "always" or background.get() is not None


@dataclasses.dataclass
class Background:
    """Calls that run beside the cells of a notebook. They leave the user's code to workers if they can."""

    has_run_here: bool = False  # whether some of that code had to run here; then later calls try no workers
    pace: float | None = None  # of the latest call in workers; see `executor.Cutter`


background: contextvars.ContextVar[Background | None] = contextvars.ContextVar("background", default=None)


@contextlib.contextmanager
def in_background(calls: Background) -> Iterator[None]:
    """Mark the calls that this thread makes within the block. A browser has no background."""
    before = background.set(None if browser.ACTIVE else calls)
    try:
        yield
    finally:
        background.reset(before)


# The worker

_modules_at_start: set[str] = set()
_latest_call = b""


def _begin_worker(lifeline: Connection, path: list[str]) -> None:
    """Set up a worker: only the caller handles Ctrl-C, and the worker ends when the caller does."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    threading.Thread(target=_end_with_caller, args=(lifeline,), daemon=True).start()
    sys.path[:] = path  # loky has replaced "" by the folder in which the caller began
    _modules_at_start.update(sys.modules)


def _end_with_caller(lifeline: Connection) -> None:
    with contextlib.suppress(EOFError, OSError):
        lifeline.recv()
    os._exit(1)


def list_imported_user_modules() -> list[str]:
    """Return the user's modules that this worker has read from disk, where they may differ from memory."""
    names = [name for name in sys.modules.keys() - _modules_at_start if not name.startswith("distlab.")]
    specs = {name: getattr(sys.modules[name], "__spec__", None) for name in names}
    # Parts of SciPy are also listed under a second name, which no distribution owns.
    files = [name for name, spec in specs.items() if spec and spec.name == name and spec.has_location]
    return [name for name in files if not libraries.in_library(name)]


def _run_for_call(call: bytes, function: Callable[..., T], *arguments: object) -> T:
    """Run a task. Before the first of a call, forget the code that earlier calls have brought."""
    global _latest_call
    if call != _latest_call:
        import cloudpickle

        _latest_call = call
        own_transfer.unpack.cache_clear()
        # cloudpickle would fill the class that it made before, which keeps a method that was deleted since.
        cloudpickle.cloudpickle._DYNAMIC_CLASS_TRACKER_BY_ID.clear()
        for name in list_imported_user_modules():
            del sys.modules[name]
        importlib.invalidate_caches()
    return function(*arguments)


# The caller


class _Setup(NamedTuple):
    """What workers get when they start."""

    size: int
    with_program: bool
    folder: str
    path: list[str]
    environment: dict[str, str]


class _Pool:
    """Worker processes, and the pipe whose closing tells them that this process has died."""

    def __init__(self, setup: _Setup) -> None:
        import multiprocessing

        import loky

        self.setup = setup
        self.code: object = None  # what the latest call ran
        self.call = b""
        self._lifeline = multiprocessing.Pipe(duplex=False)
        limits = [*(f"{name}_NUM_THREADS" for name in THREAD_LIMITS), "VECLIB_MAXIMUM_THREADS"]
        environment = dict.fromkeys(limits, str(max(1, _core.cores() // setup.size)))
        environment["PYTHONHASHSEED"] = "0"  # sets of strings have the same order in all workers
        environment["LOKY_MAX_MEMORY_LEAK_SIZE"] = "1e18"  # a large model is no leak
        self.executor = loky.ProcessPoolExecutor(
            setup.size,
            timeout=IDLE_SECONDS,
            context=loky.backend.get_context("loky_init_main" if setup.with_program else "loky"),
            initializer=_begin_worker,
            initargs=(self._lifeline[0], setup.path),
            env=environment,
        )

    def is_broken(self) -> bool:
        """Whether a worker has died, as an idle one does if the system runs out of memory."""
        try:
            self.executor.submit(bool)
        except BrokenExecutor:
            return True
        return False

    def kill(self) -> None:
        """End the workers and the programs that they have started, without waiting for their tasks."""
        # loky does not wait for the thread that sends the tasks, which holds three semaphores.
        # If the program exits before that thread has ended, Python can report them as leaked.
        feeder = getattr(self.executor._call_queue, "_thread", None)
        self.executor.shutdown(kill_workers=True)
        if feeder is not None:
            feeder.join(RELEASE_SECONDS)


_idle: list[_Pool] = []  # the pool that no call has borrowed
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_idle.clear)


def _take_idle_pool() -> _Pool | None:
    try:
        return _idle.pop()
    except IndexError:
        return None


def end_idle_workers() -> None:
    """End the workers that wait for the next call."""
    while pool := _take_idle_pool():
        pool.kill()


class Workers:
    """The executor of one call, which borrows the pool for its first task. Context manager.

    with_program: the workers import the main program, which registers a model in C.
    code: consecutive calls with the same object here, as those of a study, share the workers' copy of it.
    """

    def __init__(self, count: int, *, with_program: bool = False, code: object = None) -> None:
        self._max_workers = min(count, WINDOWS_WORKERS_MAX) if sys.platform == "win32" else count
        self._with_program = with_program
        self._code = code
        self._pool: _Pool | None = None
        self._unfinished: set[object] = set()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: object) -> None:
        if isinstance(error, BrokenExecutor) and self._with_program:
            error.add_note("in a script, put the call of dl.sweep below `if __name__ == '__main__':`")
        elif isinstance(error, BrokenExecutor):
            error.add_note("your code may have ended its process, or used up the memory")
        if kind is not None or self._unfinished:
            self.kill()
        elif self._pool is not None:
            end_idle_workers()  # those of a call in another thread
            _idle.append(self._pool)
            self._pool = None

    def _make_setup(self) -> _Setup:
        return _Setup(self._max_workers, self._with_program, os.getcwd(), list(sys.path), dict(os.environ))

    def is_warm(self) -> bool:
        """Whether a task would find its worker running."""
        return self._pool is not None or any(pool.setup == self._make_setup() for pool in _idle)

    def start(self) -> _Pool:
        """Borrow the pool, or make one."""
        if self._pool is None:
            setup, pool = self._make_setup(), _take_idle_pool()
            if pool is not None and (pool.setup != setup or pool.is_broken()):
                pool.kill()
                pool = None
            self._pool = pool or _Pool(setup)
            if self._code is None or self._code is not self._pool.code:
                self._pool.code, self._pool.call = self._code, os.urandom(16)
        return self._pool

    def submit(self, function: Callable[..., T], /, *arguments: object) -> Future[T]:
        """Give a task to the workers. It cannot be cancelled: loky fails to kill a pool with such tasks."""
        pool = self.start()
        future: Future[T] = Future()
        future.set_running_or_notify_cancel()
        self._unfinished.add(future)
        task = pool.executor.submit(_run_for_call, pool.call, function, *arguments)
        task.add_done_callback(functools.partial(self._finish, future))
        return future

    def _finish(self, future: Future[T], task: Future[T]) -> None:
        self._unfinished.discard(future)
        if (error := task.exception()) is not None:
            future.set_exception(error)
        else:
            future.set_result(task.result())

    def kill(self) -> None:
        """End the workers at once."""
        pool, self._pool = self._pool, None
        if pool is not None:
            pool.kill()


class OptionalWorkers(Workers):
    """The executor of a call that names none. It also holds what the rounds of the call have learnt."""

    def __init__(self, count: int, *, with_program: bool, code: object) -> None:
        super().__init__(count, code=code)
        has_cores = count > 1 or must_start()
        # Workers know a registered model only if they import the script, which then needs a guard.
        self.is_refused = with_program or not has_cores or not may_start()
        self.background = background.get()
        self.is_refused |= self.background is not None and self.background.has_run_here
        self.has_failed_here = False  # then failures in workers are believed

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: object) -> None:
        is_given_up = self.background is not None and isinstance(error, _core.Cancelled)
        super().__exit__(None if is_given_up else kind, error, _)  # its crew has ended any busy workers
