"""Worker processes that play the runs of a cluster's swarm ahead of the search; see engine/swarm/ahead.h.

Workers report only runs in which nothing happened that the user should see. The search itself plays a run
that fails or raises. If the nodes warn, print or change shared values in a worker, or a worker dies, the
search plays all further runs. So failures, exceptions and warnings reach the user as they do on one core.
"""

from __future__ import annotations

import contextlib
import functools
import io
import time
import warnings
from collections import deque
from typing import TYPE_CHECKING, NamedTuple

from distlab import _core
from distlab._base import code_transfer, repeatable
from distlab._base.reachable_code import Reach
from distlab._engine import executor, processes
from distlab._nodes.swarm_runs import Player

if TYPE_CHECKING:
    from concurrent.futures import Future

    from distlab._base.aliases import JsonObject
    from distlab._core import Token
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.reach import Reach as SearchReach
    from distlab._nodes.reach import Seen

SECONDS_ALONE = 0.5  # a shorter search starts no worker
BLOCK_SECONDS = 0.2
BLOCKS_PER_WORKER = 3  # submitted at once, so that a slow block leaves no worker idle
PROBE_RUNS = 4  # played both here and in each worker, to see whether they go the same way


class Played(NamedTuple):
    """A run that did not fail: its tally for the core, its simulated duration in s, and what it reached."""

    tally: bytes
    duration: float
    seen: Seen


Block = dict[int, Played]  # by the number of the run


def _play_runs(player: Player, inputs: JsonObject, course: bytes, numbers: range) -> Block:
    """Play the runs with these numbers, up to the first that fails or raises."""
    block = {}
    for number in numbers:
        player.longest_run = 0.0
        try:
            tally = _core.swarm(player, **inputs, ahead=(course, number))["tally"]
        except Exception:  # noqa: BLE001 - it is raised again when the search plays this run
            break
        if tally is None or player.seen is None:
            break
        block[number] = Played(tally, player.longest_run, player.seen)
    return block


@functools.lru_cache(maxsize=1)
def _receive(parcel: bytes, digests: tuple[tuple[str, str], ...], memory_max: int) -> tuple[Cluster, Player]:
    cluster = code_transfer.unpack(parcel, dict(digests))
    return cluster, Player(cluster, memory_max, None)


def _play_in_worker(
    code: tuple[bytes, tuple[tuple[str, str], ...], int], inputs: JsonObject, course: bytes, numbers: range
) -> Block | None:
    """Play a block of runs. Return None if they had an effect that would be lost in this process."""
    output = io.StringIO()
    with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
        cluster, player = _receive(*code)
        user_code = list(vars(cluster).values())
        before = Reach(user_code, is_policy=False).digest
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            with repeatable.watching_nodes(cluster.nodes):
                block = _play_runs(player, inputs, course, numbers)
    has_effect = caught or output.getvalue() or Reach(user_code, is_policy=False).digest != before
    return None if has_effect else block


class Workers:
    """The helpers of one search. `fetch` is for ``_core.swarm``, whose other keywords are `inputs`.

    `count` is the number of processes; 0: one for each core. `longest_run` is as in Player, for the runs
    whose tallies were fetched. These runs are added to `reach`.
    """

    def __init__(
        self,
        cluster: Cluster,
        inputs: JsonObject,
        count: int,
        memory_max: int,
        token: Token | None,
        reach: SearchReach,
    ) -> None:
        self._reach = reach
        self._cluster, self._inputs, self._count = cluster, inputs, count or _core.cores()
        self._memory_max, self._token = memory_max, token
        self._started = time.perf_counter()
        self._is_alone = self._count == 1  # for the rest of the search
        self._pool: processes.Workers | None = None
        self._probes: list[Future[Block | None]] = []
        self._expected: Block = {}  # from the probes
        self._submitted: deque[tuple[range, Future[Block | None]]] = deque()
        self._played: Block = {}
        self._submitted_end = self._collected_end = 0  # numbers of runs
        self.longest_run = 0.0

    def fetch(self, course: bytes, number: int) -> bytes | bool | None:
        """Return the tally of a run; None if the search must play it; or False to stop the search."""
        try:
            if not self._is_alone and number >= self._collected_end:
                self._advance(course, number)
        except (KeyboardInterrupt, _core.Cancelled):
            return False
        except Exception:  # noqa: BLE001 - the code cannot be sent or loaded, or a worker has died
            self._is_alone = True
        if self._is_alone:
            self.close()
        played = self._played.pop(number, None)
        if played is None:
            return None
        self.longest_run = max(self.longest_run, played.duration)
        self._reach.add(played.seen)
        return played.tally

    def _advance(self, course: bytes, number: int) -> None:
        """Collect the block that begins with this run, unless the workers are not due or not ready."""
        if self._pool is None:
            if time.perf_counter() - self._started >= SECONDS_ALONE or processes.must_start():
                self._start(course, number)
            return
        if not self._submitted and not any(probe.done() for probe in self._probes):
            return
        self._submitted_end = max(self._submitted_end, number)
        while len(self._submitted) < BLOCKS_PER_WORKER * self._count:
            numbers = range(self._submitted_end, self._submitted_end + self._block_runs)
            self._submitted.append((numbers, self._pool.submit(self._task, numbers)))
            self._submitted_end = numbers.stop
        numbers, future = self._submitted.popleft()
        block = self._wait_for(future)
        if block is None or any(probe.done() and probe.result() != self._expected for probe in self._probes):
            self._is_alone = True
        else:
            self._played, self._collected_end = block, numbers.stop

    def _start(self, course: bytes, number: int) -> None:
        """Start the workers. The search goes on while they import distlab."""
        if not processes.may_start():
            self._is_alone = True
            return
        seconds = time.perf_counter() - self._started
        self._block_runs = max(1, round(BLOCK_SECONDS * number / seconds))
        parcel, digests = code_transfer.pack(self._cluster)
        code = (parcel, tuple((digests or {}).items()), self._memory_max)
        self._task = functools.partial(_play_in_worker, code, self._inputs, course)
        self._pool = processes.Workers(self._count)
        numbers = range(number, number + PROBE_RUNS)
        self._probes = [self._pool.submit(self._task, numbers) for _ in range(self._count)]
        player = Player(self._cluster, self._memory_max, self._token)
        self._expected = _play_runs(player, self._inputs, course, numbers)
        self._played, self._collected_end = dict(self._expected), numbers.stop

    def _wait_for(self, future: Future[Block | None]) -> Block | None:
        while self._token is None or not self._token.cancelled:
            with contextlib.suppress(TimeoutError):
                return future.result(executor.LOOK_SECONDS)
            if future.done():  # the TimeoutError may have come from the worker
                return future.result()
        raise _core.Cancelled("the swarm was stopped")

    def close(self) -> None:
        """End the workers at once, without waiting for the blocks that they are playing."""
        if self._pool is not None:
            self._pool.kill()
            self._pool = None
