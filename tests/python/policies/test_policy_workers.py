"""Policies on threads and in other processes, compiled ones, and stopping one that never returns."""

import concurrent.futures
import multiprocessing
import os
import random
import signal
import threading

import pytest

import distlab as dl
import probe
from distlab import _core
from distlab._engine import executor
from interrupts import heard

GRAPH, SMALL = "services.graph", {"jobs": 200, "error_probability": 0.3, "reps": 4}
EXAMPLE = probe.ROOT / "examples/own_policy.c"


class Bucket:
    counters = ("denied",)

    def __init__(self, credit=0.1, size=5):
        self.credit, self.size, self.tokens, self.denied = credit, size, size, 0

    def record(self, ok):
        self.tokens = min(self.size, self.tokens + self.credit * ok)

    def retry(self, attempt):
        if attempt > 3 or self.tokens < 1:
            self.denied += attempt <= 3
            return None
        self.tokens -= 1
        return 0


@pytest.fixture(scope="module")
def pool():
    with executor.workers("processes", 1) as workers:
        yield workers


def bits(retry, **options):
    sweep = dl.sweep(GRAPH, retry=retry, **{"retry.credit": [0.1, 0.3]}, **SMALL, **options)
    return sweep.fingerprints.tolist(), sweep["denied"].tolist()


def test_every_executor_gives_the_same_bits(pool):
    method = Bucket.retry
    with concurrent.futures.ThreadPoolExecutor(2) as threads:
        assert bits(Bucket) == bits(Bucket, executor=pool) == bits(Bucket, executor=threads)
    assert Bucket.retry is method


def test_errors_and_warnings_come_back_from_a_worker(pool):
    with pytest.raises(
        dl.PolicyError, match=r"at [\d.]+ s: KeyError: 1\n.* of test_policy_workers"
    ) as caught:
        dl.sweep(GRAPH, retry=lambda attempt: {}[attempt], executor=pool, **SMALL)
    assert (
        isinstance(caught.value.__cause__, KeyError) and "{}[attempt]" in caught.value.__cause__.__notes__[0]
    )
    with pytest.warns(dl.DistlabWarning, match="module random") as said:
        dl.sweep(GRAPH, retry=lambda: random.random(), executor=pool, **SMALL)
    assert sum("module random" in str(one.message) for one in said) == 1
    lock = threading.Lock()
    with pytest.raises(TypeError, match="cannot run in other processes"):
        dl.sweep(GRAPH, retry=lambda: lock and None, executor=pool, **SMALL)


def test_a_compiled_class_equals_its_python_version_and_can_be_rebuilt(pool, tmp_path):
    def built(old="", new=""):
        (tmp_path / "mine.c").write_text(EXAMPLE.read_text().partition("int main")[0].replace(old, new))
        probe.compile_model(tmp_path / "mine.so", [tmp_path / "mine.c"])
        return dl.policy(f"{tmp_path / 'mine.so'}:bucket_class")

    first = built()
    assert bits(first, threads=2) == bits(first, executor=pool) == bits(Bucket)
    assert dl.estimate(GRAPH, retry=first, threads=2, **SMALL).cores == 2
    assert bits(built("attempt > 3", "attempt > 1")) != bits(first) == bits(Bucket)
    with pytest.raises(ValueError, match="has ABI 3"):
        built("DLAB_ABI", "3")


@pytest.mark.parametrize("with_checkpoint", [False, True])
@pytest.mark.desktop
def test_a_token_ends_an_endless_loop(tmp_path, with_checkpoint):
    token = dl.Token()

    def endless():
        token.cancel()
        while True:
            pass

    checkpoint = tmp_path / "rows" if with_checkpoint else None
    with pytest.raises(dl.Cancelled):
        dl.sweep(GRAPH, retry=endless, token=token, errors="mask", checkpoint=checkpoint, **SMALL)


@pytest.mark.interrupt
@pytest.mark.parametrize("where", [None, "processes"])
def test_ctrl_c_ends_an_endless_loop(where):
    driver, before = os.getpid(), set(multiprocessing.active_children())

    def endless():
        os.kill(driver, signal.SIGINT)
        while True:
            pass

    with heard(), pytest.raises(KeyboardInterrupt):
        dl.sweep(GRAPH, retry=endless, errors="mask", executor=where, threads=1, **SMALL)
    # The pool's thread may have reaped a worker without having noted it yet, so ask the system.
    for worker in set(multiprocessing.active_children()) - before:
        with pytest.raises(ProcessLookupError):
            os.kill(worker.pid, 0)


def test_an_estimate_counts_the_cores_that_a_policy_gets(monkeypatch):
    def slow():
        threading.Event().wait(0.002)

    monkeypatch.setattr(_core, "cores", lambda: 4)
    for where in (None, "processes"):
        assert dl.estimate(GRAPH, retry=Bucket, executor=where, **SMALL).cores == 4
    small = SMALL | {"jobs": 40, "error_probability": 1, "reps": 2}
    estimate = dl.estimate(GRAPH, retry=[slow, "backoff", Bucket], executor="threads", **small)
    assert estimate.cores == 1 and estimate.seconds > 2 * 40 * 0.002 * 0.9
