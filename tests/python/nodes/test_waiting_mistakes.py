"""Mistakes in handlers that wait: each gets one clear error, at the user's line."""

import asyncio
import gc
import linecache
import signal
import time
import traceback
from collections import deque
from dataclasses import make_dataclass

import pytest

import distlab as dl

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}


class Base(dl.Node):
    async def helper(self):
        await self.sleep(0.1)

    async def fail(self):
        await self.sleep(0.1)
        return 1 / 0  # here

    def on_get(self, message):
        pass


def failure_of(on_start):
    with pytest.raises(dl.NodeError) as caught:
        dl.Cluster([type("Faulty", (Base,), {"on_start": on_start}), Base], **QUIET).run()
    return caught.value


def is_at_marked_line(error):
    return linecache.getline(error.file, error.line).endswith("# here\n")


def sleeps_in_a_plain_handler(self):
    self.sleep(1)  # here


async def drops_a_helper(self):
    await self.helper()
    self.helper()  # here
    await self.helper()


async def keeps_a_call(self):
    reply = self.call("n1", "get")  # here
    await self.sleep(0.1)
    self.has_reply = reply is not None


async def branches_on_a_helper(self):
    if self.helper():  # here
        self.is_ready = True


@pytest.mark.parametrize(
    "handler", [sleeps_in_a_plain_handler, drops_a_helper, keeps_a_call, branches_on_a_helper]
)
def test_a_forgotten_await(handler):
    error = failure_of(handler)
    assert "was called without await" in str(error)
    assert is_at_marked_line(error)


def test_a_call_that_stays_in_an_attribute_is_an_error_at_the_end():
    class Storing(Base):
        def on_start(self):
            self.value = self.call("lin-kv", "read")
            self.values = [self.call(node, "get") for node in self.node_ids]

    with pytest.raises(dl.NodeError, match="was called without await") as caught:
        dl.Cluster([Storing], **QUIET).run()
    text = str(caught.value)
    assert "self.value: call" in text and "self.values: call" in text


def test_a_task_of_a_class_without_async_methods_leaves_a_real_loop_alone():
    async def nap():
        await asyncio.sleep(1)

    class Plain(dl.Node):
        def on_start(self):
            self.create_task(nap())

    async def as_in_jupyter():
        with pytest.raises(dl.NodeError, match="cannot use asyncio"):
            dl.Cluster([Plain], **QUIET).run()
        return list(asyncio.get_running_loop()._scheduled)

    assert asyncio.run(as_in_jupyter()) == []


def test_a_class_with_plain_handlers_can_run_its_own_loop():
    class Adapter(dl.Node):
        async def compute(self):
            return await asyncio.create_task(asyncio.sleep(0, result=4))

        def on_start(self):
            self.value = asyncio.run(self.compute())

    assert dl.Cluster([Adapter], **QUIET).run().nodes["n0"] == {"value": 4}


def test_an_async_generator_ends_within_its_node_although_a_real_loop_runs():
    class Streaming(Base):
        async def count(self):
            try:
                yield 1
            finally:
                self.closed_at = self.now

        async def on_start(self):
            async for _ in self.count():
                break

    async def as_in_jupyter():
        return dl.Cluster([Streaming], **QUIET).run().nodes["n0"]

    assert asyncio.run(as_in_jupyter()) == {"closed_at": 0}


def test_a_coroutine_outside_a_node_still_gets_the_warning_of_python():
    failure_of(drops_a_helper)
    with pytest.warns(RuntimeWarning, match="never awaited"):
        asyncio.sleep(1)


async def wait_for_lock(lock):
    async with lock, lock:
        pass


FOREIGN_WAITS = [
    (lambda self: asyncio.sleep(1), "asyncio.sleep: use await self.sleep"),
    (lambda self: asyncio.sleep(0), "asyncio.sleep: use await self.sleep"),
    (lambda self: asyncio.gather(self.helper(), self.helper()), "asyncio.gather: start each"),
    (lambda self: asyncio.wait_for(self.helper(), 1), "asyncio.wait_for: give timeout="),
    (lambda self: asyncio.create_task(self.helper()), "asyncio.create_task: use self.create_task"),
    (lambda self: asyncio.Event().wait(), "asyncio.Event: set an attribute"),
    (lambda self: asyncio.Queue().get(), "asyncio.Queue: keep the jobs"),
    (lambda self: wait_for_lock(asyncio.Lock()), "asyncio.Lock or Semaphore: use async with self.pool"),
]


@pytest.mark.parametrize(("wait", "text"), FOREIGN_WAITS)
def test_a_wait_of_asyncio_is_refused_with_and_without_a_running_loop(wait, text):
    async def on_start(self):
        try:
            await wait(self)
        except Exception:  # noqa: BLE001 - catching the error must not hide it
            self.has_caught = True

    async def as_in_jupyter():
        loop = asyncio.get_running_loop()
        error = failure_of(on_start)
        assert asyncio.get_running_loop() is loop
        assert (len(asyncio.all_tasks()), len(loop._ready), len(loop._scheduled)) == (1, 0, 0)
        return str(error)

    assert text in str(failure_of(on_start))
    assert text in asyncio.run(as_in_jupyter())


@pytest.mark.parametrize(
    ("wait", "text"),
    [
        (lambda self: self.call("n1", "get", timeout=0.1), "TimeoutError: n1 did not reply to get"),
        (lambda self: self.call("n7", "get"), "the destination 'n7' does not exist"),
        (lambda self: self.call(self.peers, "get"), "to ask several, use gather"),
        (lambda self: self.call("n1", "get", msg_id=1), "choose the msg_id"),
        (lambda self: self.call("n1", "get", timeout=-1), "-1"),
        (lambda self: (reply := self.call("n1", "get"))["value"] or reply, "An await is missing"),
        (lambda self: self.send("n1", "get"), "send and reply do not"),
        (lambda self: self.call("n1", "get", log=deque()), "send list(...) of it"),
        (lambda self: self.call("n1", "get", entry=make_dataclass("Entry", [])()), "dataclasses.asdict"),
        (lambda self: self.gather("n1", "get"), "to ask one, use call"),
        (lambda self: self.gather(["n1", "n1"], "get"), "would ask n1 twice"),
        (lambda self: self.gather(["n1"], "get", need=2), "cannot get need=2 replies from 1 node"),
        (lambda self: self.gather(["n1"], "get", need=0.5), "need must be a count"),
        (lambda self: self.gather(["n1"], "get", need=dl.quorums("a*b").reads), "contain no quorum"),
        (lambda self: self.gather(["n1"], "get", need=dl.quorums("a*b + c")), "the cluster has n0 to n1"),
        (lambda self: self.create_task(self.helper), "call it, as in"),
        (lambda self: self.create_task(self.helper()).result(), "has no result yet"),
    ],
)
def test_a_mistake_in_a_wait(wait, text):
    async def on_start(self):
        await wait(self)

    assert text in str(failure_of(on_start))


def test_a_real_sleep_is_told_of_the_simulated_one():
    class Sleeper(dl.Node):
        def on_start(self):
            time.sleep(0)

    with pytest.raises(TypeError, match="no simulated time passes.*await self.sleep"):
        dl.Cluster([Sleeper], **QUIET).run()


def keeps_a_task(self):
    self.task = self.create_task(self.fail())


async def drops_a_task(self):
    self.create_task(self.fail())
    await self.sleep(100)


async def outlives_a_task(self):
    self.task = self.create_task(self.fail())
    await self.sleep(0.5)


async def awaits_a_task(self):
    await self.create_task(self.fail())


@pytest.mark.parametrize(
    ("handler", "time"),
    [(keeps_a_task, 0.1), (drops_a_task, 0.1), (outlives_a_task, 0.5), (awaits_a_task, 0.1)],
)
def test_an_exception_that_nobody_catches_ends_the_run_with_the_users_frames(handler, time):
    error = failure_of(handler)
    assert isinstance(error.error, ZeroDivisionError)
    assert error.time == pytest.approx(time)
    assert is_at_marked_line(error)
    assert traceback.extract_tb(error.__traceback__)[-1].name == "fail"


def test_an_exception_that_a_main_loop_could_still_collect_is_an_error_at_the_end():
    class Looping(Base):
        async def on_start(self):
            self.task = self.create_task(self.fail())
            await self.sleep(100)

    error = failure_of(Looping.on_start)
    assert "failed at 0.1 s while handling the task fail" in str(error) and "when the run ended" in str(error)
    assert is_at_marked_line(error)
    assert {frame.filename for frame in traceback.extract_tb(error.__traceback__)} == {__file__}


def test_ctrl_c_ends_a_loop_that_never_waits_and_all_other_tasks():
    class Spinning(Base):
        async def on_start(self):
            self.create_task(self.spin())
            try:
                await self.sleep(1)
            finally:
                await self.helper()

        async def spin(self):
            self.create_task(self.helper())
            for turn in range(1000):
                await self.gather([], "get")
                if turn == 10:
                    signal.raise_signal(signal.SIGINT)

    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            dl.Cluster([Spinning], **QUIET).run()
    finally:
        signal.signal(signal.SIGINT, before)
    gc.collect()  # a complaint about a coroutine would fail the test


def test_a_handler_that_ends_with_the_cancellation_of_another_task_gets_a_warning():
    class Impatient(Base):
        async def on_start(self):
            task = self.create_task(self.helper())
            task.cancel()
            await task

    with pytest.warns(dl.DistlabWarning, match=r"on_start ended with CancelledError.*test_waiting_mistakes"):
        dl.Cluster([Impatient], **QUIET).run()


@pytest.mark.parametrize("name", ["call", "sleep", "gather", "create_task", "record", "stop", "work"])
def test_a_method_of_node_comes_before_getattr_as_in_any_class(name):
    class Delegating(dl.Node):
        def __getattr__(self, wanted):
            if wanted in (name, "other"):
                return "supplied"
            raise AttributeError(wanted)

        def on_start(self):
            self.seen = [getattr(self, name).__name__, self.other]

    assert dl.Cluster([Delegating], **QUIET).run().nodes["n0"]["seen"] == [name, "supplied"]
