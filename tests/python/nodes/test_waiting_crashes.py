"""What a crash and the end of a run do to handlers that wait."""

import contextlib
import gc

import pytest

import distlab as dl

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}
CRASH = "kind=crash, node=0, time=105ms, duration=10ms"


class Untidy(dl.Node):
    """Does all that a node can do when its task is closed."""

    RESULTS = {"cleanups [count]": 0}  # noqa: RUF012

    async def on_start(self):
        self.items, self.count = [1], 1
        items = self.items
        self.create_task(self.never_give_up())
        try:
            await self.sleep(100)
        finally:
            items.clear()
            self.count = 0
            self.send("n1", "unhandled")
            self.set_timer("unhandled", 0)
            self.persist()
            self.agree("the last to clean up", None, self.id)
            self.record("cleanups")
            self.stop()
            self.create_task(self.never_give_up())
            self.sleep(1)
            await self.call("n1", "unhandled", timeout=self.now + self.random.random())

    async def never_give_up(self):
        while True:
            try:
                await self.sleep(100)
            except BaseException:  # noqa: BLE001
                self.items.append(2)


@pytest.mark.parametrize("faults", [[], CRASH])
def test_nothing_that_an_ended_task_does_takes_effect(faults):
    seen = set()

    def look(nodes):
        seen.update((node.running, node.count, *node.items) for node in nodes.values())

    class Ticker(Untidy):
        async def on_start(self):
            self.create_task(super().on_start())
            while True:
                await self.sleep("10ms")

    run = dl.Cluster([Untidy, Ticker], invariants=[look], faults=faults, **QUIET).run()
    gc.collect()  # a complaint about a coroutine would fail the test
    assert (run.valid, run.stopped_at, run.cleanups, run.messages) == (True, None, 0, 0)
    assert seen == {(True, 1, 1)} | ({(False, 1, 1)} if faults else set())
    assert list(run.nodes.values()) == [{"items": [1], "count": 1}] * 2


def test_a_reply_to_a_call_from_before_a_crash_does_not_count():
    class Caller(dl.Node):
        async def on_start(self):
            self.asked_at = self.wall
            self.echo = (await self.call("n1", "get", value=self.asked_at))["echo"]

    class Slow(dl.Node):
        async def on_get(self, message):
            await self.sleep("200ms")
            self.reply(message, "got", echo=message["value"])

    caller = dl.Cluster([Caller, Slow], faults=CRASH, **QUIET).run().nodes["n0"]
    assert caller["echo"] == caller["asked_at"] > 0


@pytest.mark.parametrize("start", ["assigns", "asks first", "overrides on_restart"])
def test_a_main_loop_goes_on_from_its_persisted_attributes(start):
    class Counter(dl.Node):
        async def on_start(self):
            if start == "asks first":
                self.term = getattr(self, "term", 0)
            else:
                self.term = 0
            self.log, self.since_start = [], 0
            await self.sleep(0)
            for _ in range(3):
                self.term += 1
                self.since_start += 1
                self.log.append(self.term)
                self.persist("term", "log")
                await self.sleep("60ms")
            self.kind = type(self)

    class Overriding(Counter):
        def on_restart(self):
            super().on_restart()

        def __init_subclass__(cls):
            raise AssertionError("the user has written no subclass")

    kind = Overriding if start == "overrides on_restart" else Counter
    state = dl.Cluster([kind], faults=CRASH, **QUIET).run().nodes["n0"]
    assert state == {"term": 5, "log": [1, 2, 3, 4, 5], "since_start": 3, "kind": kind}


def test_a_pause_holds_back_a_task():
    class Sleeper(dl.Node):
        async def on_start(self):
            await self.sleep("110ms")
            await self.sleep("10ms")
            self.woke_at = self.now

    pause = "kind=pause, node=0, time=100ms, duration=300ms"
    assert dl.Cluster([Sleeper], faults=pause, **QUIET).run().nodes["n0"]["woke_at"] == pytest.approx(0.41)


class Gossiper(dl.Node):
    """Passes on each element once, with a call. A crash loses its elements."""

    async def on_start(self):
        self.elements = set()
        while True:
            await self.sleep("50ms")

    async def on_add(self, message):
        self.reply(message, "add_ok")
        await self.gather(self.node_ids, "learn", element=message["element"], timeout=self.params.timeout)

    def on_learn(self, message):
        self.elements.add(message["element"])
        if self.params.get("replies", True):
            self.reply(message, "learnt")

    def on_read(self, message):
        self.reply(message, "read_ok", value=sorted(self.elements))


@pytest.mark.parametrize(("replies", "valid"), [(True, False), (False, None)])
def test_a_long_timeout_excuses_an_incomplete_final_read_only_if_a_node_waits_for_it(replies, valid):
    crash = "kind=crash, node=0, time=1.1s, duration=10ms"
    cluster = dl.Cluster([Gossiper] * 2, workload="g-set", timeout=60, replies=replies, faults=crash)
    assert cluster.run(duration=1.2, heal_time=1, client_pace=20).valid is valid


def test_a_trace_shows_a_timeout_only_if_it_fires():
    class Caller(dl.Node):
        async def on_start(self):
            await self.call("lin-tso", "ts", timeout=1)
            with pytest.raises(TimeoutError):
                await self.call("lin-tso", "ts", timeout="1ms")

    trace = dl.Cluster([Caller], **QUIET).run(trace=True).trace
    kinds = [trace.names.types[code] for code in trace.array["type"]]
    assert [kind for kind in kinds if kind in ("set", "cancel", "fire")] == ["fire"]
    assert trace.names.row("fire", trace.array["label"][kinds.index("fire")])[0] == "timeout of ts"


def test_a_swarm_lets_a_long_timeout_fire_and_shortens_the_schedule():
    class Prober(dl.Node):
        async def on_start(self):
            self.failures = 0
            while True:
                await self.sleep("50ms")
                try:
                    await self.call(self.peers[0], "ping", timeout=1)
                except TimeoutError:
                    self.failures += 1

        def on_ping(self, message):
            self.reply(message, "pong")

    cluster = dl.Cluster([Prober] * 2, invariants=[lambda nodes: nodes["n0"].failures < 2])
    failure = dl.search_schedules(cluster, strategy="swarm")
    assert len(failure.steps) == 4  # a sleep and a timeout, twice
    assert dl.search_schedules(cluster, schedule=failure.schedule).steps == failure.steps


def test_a_main_loop_that_waits_before_it_sets_a_persisted_attribute_is_refused():
    class Late(dl.Node):
        votes = 0

        def reset(self):
            self.term = 0

        async def on_start(self):
            await self.sleep("10ms")
            self.votes += 1  # it is read first
            with contextlib.suppress(TimeoutError):
                await self.call("lin-tso", "ts", timeout="0.1ms")
            self.reset()
            self.term += self.votes
            self.persist("term", "votes")

    class Early(Late):
        async def on_start(self):
            self.term = 0
            await super().on_start()

        def reset(self):
            pass

    with pytest.raises(dl.NodeError, match=r"on_start overwrites the persisted self\.term.*on_restart"):
        dl.Cluster([Late], faults=CRASH, **QUIET).run()
    assert dl.Cluster([Early], faults=CRASH, **QUIET).run().nodes["n0"] == {"term": 3, "votes": 2}
