"""Handlers that wait: sleep, call, gather and tasks. Every message takes 1 ms, so times are exact."""

import asyncio
import sys

import pytest

import distlab as dl

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}


class Server(dl.Node):
    """Node k answers `get` after 10 k ms."""

    async def on_get(self, message):
        await self.sleep(0.01 * int(self.id[1:]))
        self.reply(message, "got", echo=message.get("value"))

    def on_twice(self, message):
        self.reply(message, "first")
        self.reply(message, "second")

    def on_relay(self, message):
        self.send("n3", "answer", address=message.address)

    def on_answer(self, message):
        self.reply(message["address"], "answered")

    def on_ignore(self, message):
        pass


def play(main, **members):
    """Run `main` as the main loop of n0, beside three servers. Return its result and its end in ms."""

    async def on_start(self):
        self.result = await main(self), round(self.now * 1000, 6)

    caller = type("Caller", (Server,), {"on_start": on_start} | members)
    return dl.Cluster([caller] + [Server] * 3, **QUIET).run().nodes["n0"]["result"]


def sources(replies):
    return [reply.src for reply in replies]


def test_sleep_takes_what_a_timer_takes():
    async def main(self):
        for time in (0, 0.1, "50ms", ("10ms", "10ms"), "constant(5ms)"):
            await self.sleep(time)

    assert play(main) == (None, 165)


def test_a_call_reaches_nodes_services_and_its_own_node():
    async def main(self):
        own = await self.call(self.id, {"type": "get", "value": 1, "timeout": 5, "msg_id": 7})
        other = await self.call("n2", "get", value=2, timeout=1)
        missing = await self.call("lin-kv", "read", key="x")
        return own["echo"], other["echo"], (missing.type, missing["code"])

    assert play(main)[0] == (1, 2, ("error", 20))


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells when a program is idle")
def test_a_call_reaches_a_program(tmp_path):
    script = tmp_path / "echo.py"
    script.write_text(
        "import json, sys\n"
        "for message in map(json.loads, sys.stdin):\n"
        "    body = {'type': message['body']['type'] + '_ok', 'in_reply_to': message['body']['msg_id']}\n"
        "    print(json.dumps({'src': message['dest'], 'dest': message['src'], 'body': body}), flush=True)\n"
    )

    class Caller(dl.Node):
        async def on_start(self):
            self.answer = (await self.call("n1", "echo")).type

    program = dl.Program([sys.executable, "-I", "-S", str(script)], timers=False)
    assert dl.Cluster([Caller, program], **QUIET).run().nodes["n0"] == {"answer": "echo_ok"}


def test_late_and_duplicated_replies_reach_nobody():
    async def main(self):  # the node has no handler for any reply
        with pytest.raises(TimeoutError, match="n1 did not reply to get"):
            await self.call("n1", "get", value="late", timeout="5ms")
        fresh = await self.call("n1", "get", value="fresh")
        return fresh["echo"], [reply.type for reply in await self.gather(["n1", "n2"], "twice")]

    assert play(main) == (("fresh", ["first", "first"]), 5 + 12 + 2)


def test_a_forwarded_reply_counts_for_the_node_that_was_asked():
    async def main(self):
        return sources(await self.gather(["n1", "n2"], "relay", need=dl.quorums("n1 * n2").reads))

    assert play(main) == (["n3", "n3"], 3)


def test_calls_pass_by_on_message_but_replies_to_own_requests_do_not():
    async def main(self):
        self.seen = []
        self.send("n1", "twice", msg_id=1)
        await self.call("n1", "get")
        return self.seen

    seen, _ = play(main, on_message=lambda self, message: self.seen.append(message.type))
    assert seen == ["first", "second"]


def test_a_proxy_does_not_take_a_forwarded_id_for_its_own():
    class Proxy(Server):
        async def on_start(self):
            self.passed = [(await self.call("n2", "get", value=self.id))["echo"] for _ in range(3)]

        def on_get(self, message):
            self.send_body("n2", message.body)

        def on_got(self, message):
            self.send_body("n0", message.body)

    class Caller(dl.Node):
        async def on_start(self):
            self.passed = [(await self.call("n1", "get", value=self.id))["echo"] for _ in range(3)]

    nodes = dl.Cluster([Caller, Proxy, Server], **QUIET).run().nodes
    assert (nodes["n0"]["passed"], nodes["n1"]["passed"]) == (["n0"] * 3, ["n1"] * 3)


@pytest.mark.parametrize(
    ("dests", "need", "expected", "end"),
    [
        (["n3", "n1", "n2"], None, ["n1", "n2", "n3"], 32),
        (["n3", "n1", "n2"], 2, ["n1", "n2"], 22),
        (["n1"], 0, [], 0),
        ([], None, [], 0),
        (["n1", "n2", "n3"], lambda replies: replies[-1].src == "n2", ["n1", "n2"], 22),
        (["n1", "n2", "n3"], dl.quorums("b + c*d").reads, ["n1"], 12),
        (["n1", "n2", "n3"], dl.quorums("b + c*d").writes, ["n1", "n2"], 22),
        (["n1", "n2", "n3"], dl.quorums("n1 + n3"), ["n1", "n2", "n3"], 32),
    ],
)
def test_gather_returns_as_soon_as_it_has_enough(dests, need, expected, end):
    async def main(self):
        return sources(await self.gather(dests, "get", need=need))

    assert play(main) == (expected, end)


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"timeout": "25ms"}, (["n1", "n2"], 25)),
        ({"need": lambda replies: False, "timeout": "50ms"}, (["n1", "n2", "n3"], 50)),
        ({"need": lambda replies: False}, (["n1", "n2", "n3"], 32)),
    ],
)
def test_a_gather_that_fails_has_the_replies_so_far(options, expected):
    async def main(self):
        with pytest.raises(TimeoutError) as caught:
            await self.gather(self.peers, "get", **options)
        return sources(caught.value.replies)

    assert play(main) == expected


def test_tasks_run_side_by_side_and_keep_an_exception_for_their_creator():
    async def main(self):
        slow = self.create_task(self.call("n3", "get"))
        failing = self.create_task(self.call("n1", "ignore", timeout="1ms"))
        assert not slow.done()
        await slow
        with pytest.raises(TimeoutError):
            await failing
        return slow.result().src

    assert play(main) == ("n3", 32)


def test_cancel_does_what_it_does_in_asyncio():
    async def story(sleep, create_task):
        events = []

        async def inner(name):
            events.append(f"{name} begins")
            try:
                await sleep(0.5)
            except asyncio.CancelledError:
                await sleep(0)
                events.append(f"{name} cleans up")
                raise

        async def outer():
            await create_task(inner("nested"))

        tasks = [create_task(inner("unstarted")), create_task(inner("waiting")), create_task(outer())]
        tasks[0].cancel()
        await sleep(0.001)
        events.append([task.cancel() for task in tasks])
        await sleep(0.002)
        for task in tasks:
            with pytest.raises(asyncio.CancelledError):
                await task
        return events, [task.cancelled() for task in tasks]

    expected = asyncio.run(story(asyncio.sleep, asyncio.create_task))
    assert play(lambda self: story(self.sleep, self.create_task)) == (expected, 3)


@pytest.mark.parametrize("is_async", [False, True])
def test_an_override_of_on_message_passes_messages_on_to_any_handler(is_async):
    def plain(self, message):
        Server.on_message(self, message)

    async def waiting(self, message):
        await Server.on_message(self, message)

    async def main(self):
        return [(await self.call(self.id, kind)).type for kind in ("get", "twice")]

    assert play(main, on_message=waiting if is_async else plain)[0] == ["got", "first"]


def test_work_and_persist_delay_the_wait_that_follows():
    async def main(self):
        self.work("5ms")
        await self.sleep("10ms")
        self.work("5ms")
        await self.call("n1", "twice", timeout="3ms")

    assert play(main) == (None, 22)


def test_finished_calls_leave_nothing_behind():
    async def main(self):
        for _ in range(50):
            await self.gather(self.peers, "twice", need=1, timeout=100)
        tasks = self._dl_tasks
        return len(tasks.calls), len(tasks.timers), len(tasks.runners)

    assert play(main)[0] == (0, 1, 1)


def test_a_class_keeps_its_own_use_of_the_four_names():
    class Released(dl.Node):
        def on_start(self):
            self.sleep = vars(self).get("sleep", 0) + self.call(1)

        def call(self, number):
            return number + 1

        @property
        def gather(self):
            return self.sleep

    cluster = dl.Cluster([Released], invariants=[lambda nodes: nodes["n0"].gather == 2], **QUIET)
    assert cluster.run().valid


def test_a_task_that_cancels_itself_ends_as_in_asyncio():
    async def cancel_in_two_ways(create_task, sleep):
        async def catch():
            try:
                await sleep(100)
            except asyncio.CancelledError:
                return "caught"

        async def cancel_and_return():
            returning.cancel()

        async def cancel_and_await():
            awaiting.cancel()
            return await catching

        catching = create_task(catch())
        returning = create_task(cancel_and_return())
        awaiting = create_task(cancel_and_await())
        return await awaiting, returning.cancelled()

    expected = asyncio.run(cancel_in_two_ways(asyncio.create_task, asyncio.sleep))
    assert expected == ("caught", True)
    assert play(lambda self: cancel_in_two_ways(self.create_task, self.sleep)) == (expected, 0)
