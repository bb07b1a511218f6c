"""How long a sweep goes on after Ctrl-C, or after its token is cancelled."""

import contextlib
import signal
import threading
import time
from collections.abc import Callable
from functools import partial

import numpy as np
from harness import report

import distlab as dl

REPEATS = 5
endless_sweep = partial(dl.sweep, "queueing.station", jobs=10**9, method="events", reps=8)


def milliseconds_to_stop(work: Callable[[], object], stop: Callable[[], None], after: float) -> float:
    """Call `stop` when the work has run for `after` seconds, and return how much longer it runs."""
    timer = threading.Timer(after, stop)
    due = time.perf_counter() + after
    timer.start()
    with contextlib.suppress(KeyboardInterrupt, dl.Cancelled):
        work()
        timer.cancel()
        raise RuntimeError("the work ended before it was stopped")
    return 1e3 * (time.perf_counter() - due)


def press_ctrl_c() -> None:
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)


def measure() -> None:
    """A token, and Ctrl-C on threads, on processes and while a large sweep is planned."""
    tokens = [dl.Token() for _ in range(REPEATS)]
    times = [milliseconds_to_stop(partial(endless_sweep, token=token), token.cancel, 0.3) for token in tokens]
    report("a cancelled sweep stops", times, "<= 100", "ms")

    rates = np.linspace(1, 90, 2_000_000)
    cases = {
        "on threads": (endless_sweep, 0.3),
        "on processes": (partial(endless_sweep, executor="processes"), 3),
        "being planned": (partial(dl.sweep, "queueing.station", arrival_rate=rates, jobs=10, reps=1), 0.3),
    }
    former_handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    for name, (work, after) in cases.items():
        times = [milliseconds_to_stop(work, press_ctrl_c, after) for _ in range(REPEATS)]
        report(f"Ctrl-C stops a sweep {name}", times, "<= 500", "ms")
    signal.signal(signal.SIGINT, former_handler)
