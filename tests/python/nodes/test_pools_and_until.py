"""Tasks that wait for a place in a pool, or for a condition. Sleeps are constant, so times are exact."""

import asyncio
import math
from operator import methodcaller
from typing import ClassVar

import pytest

import distlab as dl

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}


def play(*users, **settings):
    """Run each function as a task of one node. Return the run, and the tasks' log with times in ms."""

    class Host(dl.Node):
        def on_start(self):
            self.events, self.stock = [], 0
            self.tasks = [self.create_task(user(self)) for user in users]

        def log(self, what):
            self.events.append((what, round(self.now * 1000)))

    run = dl.Cluster([Host], **QUIET | settings).run(keep="pools")
    return run, run.nodes["n0"]["events"]


def user(name, arrival=0, hold=0.01, **pool):
    async def use(self):
        await self.sleep(arrival)
        try:
            async with self.pool("p", **pool):
                self.log(name)
                await self.sleep(hold)
        except TimeoutError:
            self.log(f"{name} timed out")

    return use


def canceller(number, time):
    async def cancel(self):
        await self.sleep(time)
        self.tasks[number].cancel()

    return cancel


async def fail_inside(self):
    try:
        async with self.pool("p"):
            await self.sleep(0.01)
            raise KeyError
    except KeyError:
        pass


async def free_and_cancel_the_next(self):
    async with self.pool("p"):
        await self.sleep(0.01)
    self.tasks[1].cancel()


async def come_again(self):
    for _ in range(2):
        async with self.pool("p") as pool:
            await self.sleep(0.01)
            self.log((pool.busy, self.pool("p").waiting))


def waiter(name, need, timeout=None):
    async def take(self):
        try:
            await self.until(lambda: self.stock >= need, timeout)
            self.stock -= need
            self.log(name)
        except TimeoutError:
            self.log(f"{name} timed out")

    return take


async def supply(self):
    for amount in (1, 2, 3):
        await self.sleep(0.01)
        self.stock += amount


STORIES = {
    "order": ([user(k, k / 1000, size=2) for k in range(5)], [(0, 0), (1, 1), (2, 10), (3, 11), (4, 20)]),
    "long queue": ([user(k, k / 1e6) for k in range(40)], [(k, 10 * k) for k in range(40)]),
    "keys": ([user("a", key=1), user("b", key=2), user("c", key=1)], [("a", 0), ("b", 0), ("c", 10)]),
    "no overtaking": ([come_again, user("b", 0.001)], [((1, 1), 10), ("b", 10), ((1, 0), 30)]),
    "timeouts": (
        [
            user("a", timeout=0),
            user("b", 0.001, timeout="5ms"),
            user("c", 0.002, timeout=0),
            user("d", 0.003),
        ],
        [("a", 0), ("c timed out", 2), ("b timed out", 6), ("d", 10)],
    ),
    "the timeout ends with the wait": (
        [user("a"), user("b", 0.001, 0.1, timeout=0.02)],
        [("a", 0), ("b", 10)],
    ),
    "exception": ([fail_inside, user("b", 0.001)], [("b", 10)]),
    "cancelled inside": ([user("a"), user("b", 0.001), canceller(0, 0.004)], [("a", 0), ("b", 4)]),
    "cancelled in the queue": (
        [user("a"), user("b", 0.001), user("c", 0.002), canceller(1, 0.004)],
        [("a", 0), ("c", 10)],
    ),
    "cancelled with the place": ([free_and_cancel_the_next, user("b", 0.001), user("c", 0.002)], [("c", 10)]),
    "until: oldest first": (
        [waiter("a", 2), waiter("b", 1), waiter("c", 2), waiter("d", 1), waiter("e", 0), supply],
        [("e", 0), ("b", 10), ("a", 20), ("c", 30), ("d", 30)],
    ),
    "until: timeouts": (
        [waiter("a", 1, 0), waiter("b", 1, "5ms"), waiter("c", 1, "15ms"), supply],
        [("a timed out", 0), ("b timed out", 5), ("c", 10)],
    ),
    "until: cancelled": ([waiter("a", 1), waiter("b", 1), canceller(0, 0.004), supply], [("b", 10)]),
}


@pytest.mark.parametrize("story", STORIES)
def test_tasks_go_on_in_order(story):
    users, events = STORIES[story]
    assert play(*users)[1] == events


def test_the_table_covers_the_measured_time():
    users = [user("a", 0, 0.3), user("b", 0.25, 0.1), user("c", 0.26, timeout=0.01), user("d", 0.9, 5)]
    ((name, utilisation, wait, timeouts),) = play(*users, warmup=0.2)[0].table("pools").tolist()
    assert (name, timeouts) == (b"p", 1)
    assert (utilisation, wait) == pytest.approx((0.3 / 0.8, 0.05 / 2))


def test_a_crash_resets_pools_and_conditions():
    class Holder(dl.Node):
        async def on_start(self):
            self.create_task(self.until(lambda: "never" in vars(self)))
            async with self.pool("p", timeout=0) as pool:
                self.busy = pool.busy
                self.persist()
                await self.sleep(10)

        on_restart = on_start

    run = dl.Cluster([Holder], faults=[dl.fault("crash", at=0.2, lasts=0.3, node=0)], **QUIET).run()
    assert run.nodes["n0"] == {"busy": 1}
    assert run.table("pools")["utilisation"] == pytest.approx([0.7])


async def change_the_size(self):
    async with self.pool("p", 2), self.pool("p", 3):
        pass


async def forget_async(self):
    with self.pool("p"):
        pass


@pytest.mark.parametrize(
    ("mistake", "text"),
    [
        (lambda self: self.until(lambda: self.now > 0.5), "reads self.now"),
        (lambda self: self.until(lambda: self.stock and self.wall), "reads self.wall"),
        (lambda self: self.until(self.stock > 0), "until takes a function"),
        (lambda self: self.until(lambda: self.log), "always true"),
        (lambda self: self.until(lambda: asyncio.sleep(0)), "cannot wait"),
        (user("a", size=0), "the size of a pool"),
        (change_the_size, "has size=2, not 3"),
        (forget_async, "async with"),
    ],
)
def test_mistakes_are_explained(mistake, text):
    with pytest.raises(dl.NodeError, match=text):
        play(mistake, supply)


class Deadlock(dl.Node):
    async def on_echo(self, message):
        async with self.pool("rows", key=7), self.pool("rows", key=7):
            self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.tier(1)
def test_a_stuck_run_names_the_tasks_that_wait():
    cluster = dl.Cluster([Deadlock], workload="echo")
    named = "on n0 waits for the pool 'rows' with the key 7"
    assert named in cluster.run().verdict
    assert named in dl.search_schedules(cluster, strategy="swarm").why


class StuckStore(dl.Node):
    async def on_read(self, message):
        await self.until(lambda: False)


@pytest.mark.tier(1)
def test_the_test_bed_names_the_tasks_of_stuck_nodes():
    with pytest.warns(dl.DistlabWarning) as caught:
        dl.run("lab.testbed", model=StuckStore, nodes=1, read_fraction=1, arrival_rate=10, duration=10)
    assert any("on n0 waits for its condition" in str(warning.message) for warning in caught)


@pytest.mark.tier(1)
@pytest.mark.parametrize("cancels", [False, True])
@pytest.mark.parametrize("mistake", [methodcaller("sleep", 1), user("a")])
def test_a_forgotten_await_is_found_late_in_a_run(mistake, cancels):
    async def main(self):
        for _ in range(6000):
            await self.sleep(1e-6)
        if cancels:
            self.create_task(self.sleep(1)).cancel()
        mistake(self)

    with pytest.raises(dl.NodeError, match=r"(?s)without await.*line"):
        play(main)


class Register(dl.Node):
    """With `padding`, its replies take the long way: through a dict, and through the clients' parser."""

    def on_start(self):
        self.values = {}
        self.extra = {"in_reply_to": 0, "z": 0} if self.params.padding else {}

    def on_read(self, message):
        self.reply(message, "read_ok", value=self.values.get(message["key"]), **self.extra)

    def on_write(self, message):
        self.values[message["key"]] = message["value"]
        self.reply(message, "write_ok", **self.extra)


@pytest.mark.tier(1)
def test_usual_and_unusual_replies_mean_the_same():
    usual, padded = (
        dl.run("lab.testbed", model=dl.setup(Register, padding=padding), nodes=1, duration=2)
        for padding in (False, True)
    )
    assert usual.violations == padded.violations == 0
    assert usual.throughput == padded.throughput
    assert usual.latency_mean == pytest.approx(padded.latency_mean, rel=1e-3)


def test_a_class_keeps_its_own_pool_and_until():
    class Mixin:
        def until(self):
            return len(self.pool)

    class Released(dl.Node, Mixin):
        def on_start(self):
            self.pool = getattr(self, "pool", [1, 2])
            self.persist("pool")

    def holds(nodes):
        return nodes["n0"].until() == 2 and nodes["n0"].pool == [1, 2]

    assert dl.Cluster([Released], invariants=[holds], **QUIET).run().valid


class Api(dl.Node):
    RESULTS: ClassVar = {"in_time": (0, 0)}

    async def on_start(self):
        self.is_warm = False
        await self.sleep("200ms")
        self.is_warm = True

    async def on_read(self, message):
        arrived = self.now
        await self.until(lambda: self.is_warm)
        async with self.pool("servers", self.params.servers):
            await self.sleep("exponential(10ms)")
        self.record("in_time", self.now - arrived < 0.05)
        self.reply(message, "read_ok", value=None)


@pytest.mark.tier(3)
def test_a_pool_on_the_test_bed_is_an_mm2_queue():
    load = {"arrival_rate": 120, "read_fraction": 1, "delay": 0, "processing": None, "duration": 1000}
    run = dl.run("lab.testbed", model=dl.setup(Api, servers=2), nodes=1, **load)
    latency = 0.01 / (1 - 0.6**2)
    assert run.latency_mean == pytest.approx(latency, rel=0.04)
    # Erlang's C is 0.45, and a request that waits does so at the rate 200 - 120 per second.
    late = math.exp(-5) + 0.45 * 100 / (100 - 80) * (math.exp(-4) - math.exp(-5))
    assert run.in_time == pytest.approx(1 - late, abs=0.005)
    (pool,) = run.table("model.pools")
    assert pool["utilisation"] == pytest.approx(0.6, rel=0.02)
    assert pool["wait"] == pytest.approx(latency - 0.01, rel=0.08)
