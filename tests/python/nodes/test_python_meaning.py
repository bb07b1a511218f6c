"""The code of a node means what it means in plain Python: its parameters, tasks, restarts and draws."""

import asyncio
import collections
import dataclasses
import inspect
import linecache
import random
import sys
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab._base import code_transfer
from distlab._nodes.enclosing import enclose
from distlab._nodes.node_random import Random, SearchedRandom

CRASH = "kind=crash, node=0, at=5.5s, lasts=0.1s"
BED = {"warmup": 0, "duration": 0.3, "arrival_rate": 10}


# Parameters


@dataclasses.dataclass
class Box:
    items: list


@pytest.mark.parametrize(
    ("initial", "find_list"),
    [([], lambda given: given), (([],), lambda given: given[0]), (Box([]), lambda given: given.items)],
)
def test_no_other_node_incarnation_or_run_sees_a_change_to_a_parameter(initial, find_list):
    class Member(dl.Node):
        def on_start(self):
            find_list(self.params.initial).append(self.id)
            self.members = find_list(self.params["initial"])

    cluster = dl.Cluster([Member] * 3, initial=initial, faults=CRASH)
    for _ in range(2):
        assert [state["members"] for state in cluster.run().nodes.values()] == [["n0"], ["n1"], ["n2"]]
    assert find_list(initial) == []


def test_a_parameter_keeps_its_type_and_its_inner_references():
    class Keeps(dl.Node):
        def on_start(self):
            self.given = self.params.counts, self.params.pair, self.params.twice

    pair = collections.namedtuple("Pair", "left right")([], 1)
    counts = collections.defaultdict(lambda: 7)
    given = dl.Cluster([Keeps], counts=counts, pair=pair, twice=[[]] * 2).run().nodes["n0"]["given"]
    assert given[0]["new"] == 7 and not counts
    assert given[1] == pair and given[1].left is not pair.left
    assert given[2][0] is given[2][1]


def test_a_small_array_is_copied_and_a_large_one_is_read_only():
    class Adds(dl.Node):
        def on_start(self):
            self.weights = self.params.weights
            self.weights += 1

    run = dl.Cluster([Adds] * 2, weights=np.zeros(2)).run()
    assert [state["weights"].tolist() for state in run.nodes.values()] == [[1, 1]] * 2
    with pytest.raises(dl.NodeError, match="read-only"):
        dl.Cluster([Adds] * 2, weights=np.zeros(10_000)).run()


class Remembers(dl.Node):
    """Counts its requests in a parameter, and fails at the request that has the number `fails_at`."""

    def on_echo(self, message):
        seen = self.params.seen
        (seen if type(seen) is list else seen.items).append(1)
        assert type(seen) is not list or len(seen) < self.params.fails_at
        self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.parametrize(("fails_at", "broken"), [(2, "no_exception"), (3, None)])
def test_a_search_keeps_a_changed_parameter_within_its_schedule(fails_at, broken):
    cluster = dl.Cluster([Remembers] * 2, workload="echo", seen=[], fails_at=fails_at)
    assert dl.search_schedules(cluster, operations=2).broken == broken


def test_a_search_refuses_a_changed_parameter_that_it_cannot_copy():
    with pytest.raises(TypeError, match="self.params.*swarm"):
        dl.search_schedules(dl.Cluster([Remembers], workload="echo", seen=Box([]), fails_at=9))


# Tasks


class Audited(dl.Node):
    async def on_start(self):
        self.auditor = self.create_task(self.audit())
        while True:
            await self.sleep(1)

    async def audit(self):
        await self.sleep(0.1)
        raise AssertionError("the books are wrong")

    def on_message(self, message):
        self.reply(message, "error", code=11)


def test_a_failed_task_is_an_error_when_its_node_crashes():
    with pytest.raises(dl.NodeError, match="(?s)the books are wrong.*when the node crashed"):
        dl.Cluster([Audited], faults=CRASH).run()


def test_a_failed_task_fails_a_row_and_the_test_bed():
    with pytest.raises(dl.NodeError, match="the books are wrong"):
        dl.Cluster([Audited]).sweep(reps=1, executor="threads")
    with pytest.raises(dl.NodeError, match="the books are wrong"):
        dl.run("lab.testbed", model=Audited, **BED)


def test_a_swarm_finds_a_failed_task_and_replays_it():
    found = dl.search_schedules(dl.Cluster([Audited]), strategy="swarm")
    assert found.broken == "no_exception" and "the books are wrong" in found.why
    assert found.replay().broken == "no_exception"


def test_a_swarm_finds_a_task_that_fails_only_after_a_crash():
    class Recovers(Audited):
        def on_start(self):
            pass

        on_restart = Audited.on_start

    found = dl.search_schedules(dl.Cluster([Recovers] * 3), strategy="swarm")
    assert found.broken == "no_exception" and "the books are wrong" in found.why


def test_a_timeout_that_a_task_raises_itself_is_an_error():
    class Impatient(Audited):
        async def audit(self):
            raise TimeoutError("mine")

    with pytest.raises(dl.NodeError, match="TimeoutError: mine"):
        dl.Cluster([Impatient], duration=1).run()


@pytest.mark.parametrize("ending", ["timeout", "gather", "cancel", "result"])
def test_a_timeout_or_a_collected_exception_is_no_error_at_the_end(ending):
    class Holds(Audited):
        async def on_start(self):
            if ending == "gather":
                work = self.gather(["lin-tso"], "ts", timeout=1e-6)
            else:
                work = self.call("lin-tso", "ts", timeout=1e-6) if ending == "timeout" else self.audit()
            self.task = self.create_task(work)
            await self.sleep(0.2)
            if ending == "cancel":
                self.task.cancel()
            if ending == "result":
                with pytest.raises(AssertionError):
                    self.task.result()
            await self.sleep(100)

    assert dl.Cluster([Holds], faults=CRASH).run().broken is None


def test_a_failed_task_ends_the_run_when_its_creator_lets_go_of_it():
    class Drops(Audited):
        async def on_start(self):
            self.task = self.create_task(self.audit())
            await self.sleep(0.5)
            del self.task
            await self.sleep(100)

    with pytest.raises(dl.NodeError, match="failed at 0.5 s"):
        dl.Cluster([Drops]).run()


def test_need_gets_one_growing_list_and_cannot_spoil_the_replies():
    class Asks(dl.Node):
        async def on_start(self):
            self.lists, self.lengths = [], []
            self.replies = len(await self.gather(self.node_ids, "ask", need=self.is_enough))

        def is_enough(self, replies):
            self.lists.append(replies)
            self.lengths.append(len(replies))
            replies.clear()
            return len(self.lengths) == 3

        def on_ask(self, message):
            self.reply(message, "answer")

    state = dl.Cluster([Asks] * 3).run().nodes["n0"]
    assert (state["lengths"], state["replies"]) == ([1, 2, 3], 3)
    assert state["lists"][0] is state["lists"][2]


@pytest.mark.parametrize("has_loop", [False, True])
def test_a_run_leaves_the_interpreter_as_it_was(has_loop):
    def read_settings():
        hooks = sys.unraisablehook, sys.get_asyncgen_hooks(), asyncio._get_running_loop()
        return hooks, list(warnings.filters), sys.get_coroutine_origin_tracking_depth()

    def run():
        before = read_settings()
        with pytest.raises(dl.NodeError):
            dl.Cluster([Audited]).run()
        assert read_settings() == before

    async def as_in_jupyter():
        run()

    if has_loop:
        asyncio.run(as_in_jupyter())
    else:
        run()


# Restarts


class Ticks(dl.Node):
    def on_start(self):
        self.counts = {}
        for node in self.node_ids:
            self.counts[node] = 0
        self.total = None
        self.total = 0
        self.set_timer("tick", 1)

    def on_timer(self, name):
        self.counts[self.id] += 1
        self.total += 1
        self.persist("counts", "total")
        self.set_timer("tick", 1)


class AsyncTicks(Ticks):
    async def on_start(self):
        super().on_start()


class LoopingTicks(Ticks):
    async def on_start(self):
        super().on_start()
        await self.sleep(100)


@pytest.mark.parametrize("kind", [Ticks, AsyncTicks, LoopingTicks, enclose(LoopingTicks)])
def test_a_restart_keeps_what_is_persisted(kind):
    assert dl.Cluster([kind], faults=CRASH).run().nodes["n0"] == {"counts": {"n0": 14}, "total": 14}


@pytest.mark.parametrize(
    "act", [lambda self: self.persist("total"), lambda self: self.send("lin-tso", "ts", total=self.total)]
)
def test_a_main_loop_that_acts_on_initial_values_is_refused_at_its_restart(act):
    class Eager(Ticks):
        async def on_start(self):
            super().on_start()
            act(self)
            await self.sleep(100)

        def on_message(self, message):
            pass

    for kind in (Eager, enclose(Eager)):
        with pytest.raises(dl.NodeError, match=r"before its first wait.*self\.sleep\(0\).*on_restart"):
            dl.Cluster([kind], faults=CRASH).run()


class Greets(Ticks):
    async def on_start(self):
        super().on_start()
        self.period, self.name = 100, self.id
        self.persist("period" if self.now < 1 else "name")
        self.send("lin-tso", "ts")
        while True:
            await self.sleep(self.period)  # the same value as on disk
            self.note(self.total)

    def on_message(self, message):
        pass


class Gathers(Greets):
    async def on_start(self):
        self.counts, self.total = {}, 0
        for node in self.node_ids:
            self.counts[node] = 0
        self.set_timer("tick", 1)
        await self.gather(["lin-tso"], "ts")
        self.note(self.total)


class Follows(Greets):
    async def on_start(self):
        Ticks.on_start(self)
        while True:
            if self.id == "the leader":
                self.send("lin-tso", "ts", total=self.total)
            await self.sleep(100)


@pytest.mark.parametrize("kind", [Greets, Gathers, Follows, enclose(Greets)])
def test_a_main_loop_may_do_anything_else_before_its_first_wait(kind):
    state = dl.Cluster([kind], faults=CRASH).run().nodes["n0"]
    assert (state["counts"], state["total"]) == ({"n0": 14}, 14)


CELL = """
class Greeter(Greets):
    async def on_start(self):
        await super().on_start()
"""


def test_a_worker_gets_the_source_of_a_main_loop_in_a_notebook(monkeypatch):
    monkeypatch.setitem(linecache.cache, "<cell>", (0, None, CELL.splitlines(keepends=True), "<cell>"))
    names = {"__name__": "__main__", "Greets": Greets}
    exec(compile(CELL, "<cell>", "exec"), names)  # noqa: S102
    packed = code_transfer.pack(names["Greeter"].on_start.__code__)
    del linecache.cache["<cell>"]
    code_transfer.unpack(*packed)
    assert dl.Cluster([names["Greeter"]], faults=CRASH).run().nodes["n0"]["total"] == 14


class Copies(Ticks):
    async def on_start(self):
        super().on_start()
        total = self.total
        await self.sleep(0.1)
        self.total = total


class Counts(Ticks):
    async def on_start(self):
        super().on_start()
        while True:
            self.count()
            await self.sleep(100)

    def count(self):
        self.total += 1


class Announces(Greets):
    async def on_start(self):
        Ticks.on_start(self)
        await self.announce()

    async def announce(self):
        for service in ["lin-tso"]:
            await self.call(
                service,
                "ts",
                total=self.total,
            )


@pytest.mark.parametrize("kind", [Copies, Counts, Announces])
def test_a_main_loop_that_reads_an_initial_value_is_refused_at_its_restart(kind):
    with pytest.raises(dl.NodeError, match=r"the persisted self\.(total|counts) before its first wait"):
        dl.Cluster([kind], faults=CRASH).run()


def test_a_task_that_sets_the_initial_values_is_refused_at_its_restart():
    class Delegates(Ticks):
        def on_start(self):
            self.create_task(self.main())

        async def main(self):
            super().on_start()

    with pytest.raises(dl.NodeError, match=r"main overwrites the persisted self\.counts"):
        dl.Cluster([Delegates], faults=CRASH).run()


def test_persist_sees_a_change_through_an_attribute():
    @dataclasses.dataclass
    class Entry:
        acks: int = 0

    class Leader(dl.Node):
        def on_start(self):
            self.entry = Entry()
            self.log = [vars(self.entry)]
            self.set_timer("ack", 1)

        def on_timer(self, name):
            self.entry.acks += 1
            self.persist("log")
            self.set_timer("ack", 1)

        def on_restart(self):
            pass

    assert dl.Cluster([Leader], faults=CRASH).run().nodes["n0"] == {"log": [{"acks": 5}]}


# Draws


@pytest.mark.parametrize("kind", [Random, SearchedRandom])
def test_random_has_the_parameters_of_the_standard_library(kind):
    def list_parameters(method):
        parameters = inspect.signature(method).parameters.values()
        return [(parameter.name, parameter.kind, parameter.default) for parameter in parameters]

    for name, method in vars(random.Random).items():
        if inspect.isfunction(method) and name[0] != "_" and name not in ("seed", "getstate", "setstate"):
            assert list_parameters(getattr(kind, name)) == list_parameters(method), name


def test_random_takes_keywords():
    class Draws(dl.Node):
        def on_start(self):
            self.drawn = self.random.randint(a=3, b=3) + self.random.uniform(a=2, b=2)

    assert dl.Cluster([Draws]).run().nodes["n0"]["drawn"] == 5
