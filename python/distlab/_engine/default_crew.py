"""Run the user's Python code in this process or in workers, whichever is faster, if a call names no executor.

The first rows run here and are timed. The rest go to workers only if that saves time, and only as long as it
makes no other difference. `portable_code` judges that beforehand. Workers have copies of the code and of its
objects, so a worker also refuses a task that has changed these, tried to change a file, or imported the
user's code from disk. That task and all later ones then run here.

A call in the background (see `processes.Background`) runs nothing here unless it must, however slow that is.
"""

from __future__ import annotations

import contextlib
import dataclasses
import pickle
import time
from collections.abc import Iterator
from concurrent.futures import BrokenExecutor, Future, wait
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import code_transfer, notices
from distlab._engine import executor, portable_code, processes, shared_state
from distlab._outputs.block import Block
from distlab._outputs.job import run_rectangle
from distlab._policies import interrupt

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

Where = tuple[int, int, int, int]
COLD_SECONDS, WARM_SECONDS = 0.7, 0.04  # what it costs to hand rows to new workers, and to waiting ones
TRIAL_SECONDS = 0.04  # of the rows between two decisions
MEASURABLE_SECONDS = 0.005  # in less, the fixed cost of a block would pass for that of its rows
SLOW_SECONDS = 10.0  # a shorter first row may consist of imports and compilation
BYTES_PER_SECOND = 1e8  # at which a task's code and data are sent and compared
OVERHEAD_MAX = 0.1  # the share of a task that this may take
GRACE_SECONDS = 0.15  # for the tasks of a cancelled call in the background, so that its workers can stay

# What warm workers would have saved in earlier calls. Many small sweeps, as in a study, are worth a start.
_missed_seconds = 0.0


class _Refused(Exception):
    """The rows do not run in a worker as they do here."""


class DefaultCrew(executor.Crew):
    """Runs a round's rows here and in workers. After a refusal, `run` returns with rows left."""

    def run(self) -> list[Block]:
        """Run rows and return their blocks."""
        self._workers: processes.OptionalWorkers = self.job.executor
        model = self.job.model
        self._constants = shared_state.list_constants(model.own_code.reached if model.calls_python else None)
        if self._run_first_rows():
            # The globals that each run sets are to end with the values of the last row, as in a loop.
            keeps_last = self._constants and self.cutter.rows_left and not self._workers.background
            last = self.cutter.take_last() if keeps_last else None
            with contextlib.suppress(_Refused):
                super().run()
                if self._workers.background:
                    self._workers.background.pace = self.cutter.pace
                if last is not None:
                    self._run_here(last)
        return self.blocks

    # In this process.

    def _run_first_rows(self) -> bool:
        """Run rows here until the rest are better run by workers. Return False if none are left."""
        self.cutter.least_seconds = self.cutter.most_seconds = TRIAL_SECONDS
        self._state: object = None  # before the latest rows, if those before them were already slow enough
        if processes.must_start() and not self._workers.is_refused and self._start(np.inf):
            return True
        # A function has been called for its first row before the round.
        if self.before and self._start_if_faster(self.job.model.time_first_row(), weight=1):
            return True
        while where := self.cutter.next():
            if self._start_if_faster(self._run_here(where), self.cutter.weight(where)):
                return True
        return False

    def _start_if_faster(self, seconds: float, weight: float) -> bool:
        """Decide by the latest rows, which took these seconds. Return whether workers take the rest."""
        global _missed_seconds
        cutter, state_before, self._state = self.cutter, self._state, None
        if self._workers.is_refused:
            cutter.least_seconds = cutter.most_seconds = executor.TASK_SECONDS
            return False
        share = 1 - 1 / max(1, min(cutter.lanes, cutter.rows_left))
        gain = share * seconds * cutter.left / weight
        if gain < WARM_SECONDS or seconds < MEASURABLE_SECONDS:
            return False
        if gain + _missed_seconds < COLD_SECONDS and not self._workers.is_warm():
            _missed_seconds += share * seconds
            return False
        if state_before is None and seconds < SLOW_SECONDS:
            self._state = self._digest_state()
            return False
        if state_before is not None and state_before != self._digest_state():
            self._workers.is_refused = True
            return False
        _missed_seconds = 0.0
        return self._start(gain)

    def _run_here(self, where: Where) -> float:
        """Run a rectangle of the cutter, and return its seconds."""
        p0, p1, r0, r1 = where
        points = self.points[p0:p1]
        began = time.perf_counter()
        for neighbours in np.split(points, 1 + np.flatnonzero(np.diff(points) > 1)):
            self._keep(self._run_block((int(neighbours[0]), int(neighbours[-1]) + 1, r0, r1)))
        seconds = time.perf_counter() - began
        self.cutter.learn(where, seconds)
        return seconds

    def _run_block(self, where: Where) -> Block:
        """Run rows in this process. `where` has the numbers of the job's points."""
        job = dataclasses.replace(self.job, threads=1)  # Python holds the interpreter's lock
        tick, look = None if self.tick is None else self._report, None
        if self._workers.background:
            self._workers.background.has_run_here = True
            look = interrupt.look_at(job.token, job.model.name)  # Ctrl-C does not reach this thread
        with self._warning_once():
            block = interrupt.run(lambda: run_rectangle(job, where, tick), look)
        self._workers.has_failed_here |= bool(block.failures)
        return block

    def _report(self, done: int, _total: int) -> None:
        self.tick(self.before + self.rows_done + done, None)

    @contextlib.contextmanager
    def _warning_once(self) -> Iterator[None]:
        warnings: list[notices.Notice] = []
        try:
            with notices.recording(silent=True) as warnings:
                yield
        finally:
            self._warn(warnings)

    def _keep(self, block: Block) -> None:
        self.unsaved.append((block, np.arange(*block.where[:2])))
        try:
            self._count(block)
        finally:
            self._save()

    def _digest_state(self) -> object:
        code = executor.list_user_code(self.job.model, self.job.policies)
        return shared_state.digest(code, self._constants)

    # In workers.

    def _start(self, gain: float) -> bool:
        """Start the workers, unless the code must stay here, or sending it would use up the `gain` in s."""
        self._workers.is_refused, background = True, self._workers.background
        code = executor.list_user_code(self.job.model, self.job.policies)
        self._libraries = portable_code.examine(code)
        if self._libraries is None:
            return False
        try:
            with super()._policies() as parcel:
                size = len(pickle.dumps((self.job.model.pack_for_workers(), parcel)))
            overhead = size / BYTES_PER_SECOND
            if overhead > OVERHEAD_MAX * gain:
                return False
            is_cold = not self._workers.is_warm()
            self._workers.start()
            if background and is_cold:  # newer requests would otherwise end each pool before it is ready
                self._workers.submit(bool).result()
        except (code_transfer.CannotSend, OSError, RuntimeError):  # or the system has no semaphores
            return False
        self.cutter.least_seconds = max(executor.LEAST_SECONDS, overhead / OVERHEAD_MAX)
        self.cutter.most_seconds = max(executor.TASK_SECONDS, self.cutter.least_seconds)
        if background and background.pace:
            self.cutter.expect(background.pace)
        self._workers.is_refused = False
        return True

    def _task(self, where: Where) -> JsonObject:
        return {**super()._task(where), "constants": self._constants, "libraries": self._libraries}

    def _submit(self, most: int) -> None:
        super()._submit(most + sum(future.done() for future in self.flying))  # these only wait for their turn

    def _take(self, future: Future[Any]) -> None:
        """Take finished tasks in the order of their rows: a refused one may change what later ones read."""
        while self.flying and (first := next(iter(self.flying))).done():
            self._take_or_refuse(first)

    def _take_or_refuse(self, future: Future[Any]) -> None:
        error = future.exception()
        if isinstance(error, BrokenExecutor):
            raise error
        if error is not None or "refused" in future.result():
            self._refuse()
        failures = future.result().get("block", {}).get("failures")
        if failures and not self._workers.has_failed_here and not self._workers.background:
            point, rep, *_ = failures[0]
            p0 = self.flying[future][0]
            self._expect_failure(int(self.points[p0 + point - self.points[p0]]), rep)
        super()._take(future)

    def _fail(self) -> None:
        self._expect_failure(*self._find_failed_row())

    def _expect_failure(self, point: int, rep: int) -> None:
        """Repeat a row that failed in a worker. That raises its error with the user's own traceback."""
        block = self._run_block((point, point + 1, rep, rep + 1))
        if not block.failures:
            self._keep(block)
            self._refuse()

    def _leave(self) -> None:
        is_busy = bool(self._workers.background and wait(self.flying, GRACE_SECONDS).not_done)
        super()._leave()
        if is_busy:
            self._workers.kill()

    def _refuse(self) -> None:
        """Give up the workers and their unfinished tasks."""
        self._workers.is_refused = True
        self._workers.kill()
        self.flying.clear()
        self.stop.open_tasks = 0
        raise _Refused
