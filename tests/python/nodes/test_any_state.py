"""A node's state can be any object. Only `persist` and the exhaustive search refuse what is not plain."""

import dataclasses
import enum
import functools
import gc
import logging
import pickle
import threading
from collections import Counter, OrderedDict, defaultdict, deque, namedtuple
from fractions import Fraction

import numpy as np
import pytest

import distlab as dl
from distlab._grading import rules
from distlab._nodes import snapshot
from distlab._nodes.snapshot import find_changes, take_snapshot
from distlab.lesson import Finding, Goal
from distlab.lesson.graders.node_runs import refuses_endless_runs, search_limited

Role = enum.Enum("Role", "FOLLOWER LEADER")
Ballot = namedtuple("Ballot", "round node")


@dataclasses.dataclass(slots=True)
class Entry:
    term: int
    value: object = None


class Touchy:
    """Fails the test if anything prints, compares, copies or probes it."""

    def __init__(self):
        self.__calls = 0

    def _fail(self, *_):
        pytest.fail("a method of the user's object was called")

    __repr__ = __eq__ = __deepcopy__ = __getattr__ = __len__ = __iter__ = _fail
    __hash__ = object.__hash__
    shown = property(_fail)


class Machine:
    def __init__(self, node):
        self.node, self.role, self.log, self._reads = node, Role.FOLLOWER, deque(), 0

    @functools.cached_property
    def name(self):
        self._reads += 1
        return "machine"


class Ids(dl.Node):
    """Repeats an id after a crash."""

    def on_start(self):
        self.machine = Machine(self)
        self.touchy, self.lock, self.numbers = Touchy(), threading.Lock(), (n for n in range(10**9))
        self.by_client, self.vector = defaultdict(int), np.zeros(2, int)

    def on_generate(self, message):
        self.machine.role = Role.LEADER
        self.machine.log.append(Entry(next(self.numbers)))
        self.reply(message, "generate_ok", id=f"{self.id}-{self.machine.log[-1].term}")


def ids(**keywords):
    return dl.Cluster([Ids], workload="unique-ids", **keywords)


def node_class(**handlers):
    return type("Mine", (dl.Node,), handlers)


def test_a_run_its_invariants_and_a_sweep_take_any_state():
    def reads_a_cache(nodes):
        return nodes["n0"].machine.name == "machine"

    run = ids(invariants=[reads_a_cache]).run(duration=0.2, heal_time=0)
    log = run.nodes["n0"]["machine"].log
    assert run.valid and [entry.term for entry in log] == list(range(len(log))) != []
    sweep = ids(duration=0.2, heal_time=0).sweep(reps=2, executor="threads")
    assert sweep.mean("is_valid") == 1 and sweep.replay(0, 1).valid


def test_a_generator_of_a_crashed_node_cannot_act_when_it_is_freed():
    class Haunted(dl.Node):
        def numbers(self):
            try:
                yield 1
            finally:
                self.send(self.id, "ghost")

        def on_start(self):
            self.generator = self.numbers()
            next(self.generator)

        def on_restart(self):
            gc.collect(1)

    gc.collect(1)  # so that the node is still young when it restarts
    run = dl.Cluster([Haunted], faults=dl.fault("crash", node=0, at=1, lasts=1)).run()
    assert run.broken is None and run.messages == 0


def test_a_pickle_has_snapshots_of_what_cannot_be_pickled():
    class Locked(dl.Node):
        def on_start(self):
            self.lock, self.queue = threading.Lock(), deque([1])

    nodes = pickle.loads(pickle.dumps(dl.Cluster([Locked]).run().nodes))
    assert nodes == {"n0": {"lock": "<lock>", "queue": deque([1])}}


def test_a_script_says_which_part_of_an_object_has_changed():
    failure = dl.search_schedules(ids(), strategy="swarm")
    assert " machine.role = Role.LEADER, machine.log[0] = Entry(term=0, value=None)\n" in failure.script
    assert "0x" not in failure.script and failure.replay().script == failure.script


def test_an_invariant_that_fails_or_changes_an_object_is_explained():
    assert "touchy=Touchy(__calls=0), lock=<lock>" in ids(invariants=[lambda nodes: False]).run().why
    with pytest.raises(RuntimeError, match=r"must not change n0.by_client; .* defaultdict with .get"):
        ids(invariants=[lambda nodes: nodes["n0"].by_client["c0"] == 0]).run()
    with pytest.raises(RuntimeError, match=r"must not change n0.machine.log\[0\]"):
        ids(invariants=[lambda nodes: nodes["n0"].machine.log.append(1)]).run()


def test_snapshots_of_common_objects():
    cycle = [1]
    cycle.append(cycle)
    examples = [
        ({"a": [(1, b"x", None, 0.5)]}, "{'a': [(1, b'x', None, 0.5)]}"),
        ([deque([1]), Counter("aa"), OrderedDict(b=1), bytearray(b"x")], "[[1], {'a': 2}, {'b': 1}, b'x']"),
        ([{10, 9}, frozenset("ba"), set(), {Role.LEADER}], "[{9, 10}, {'a', 'b'}, set(), {Role.LEADER}]"),
        ({Ballot(1, "n0"): Fraction(1, 3)}, "{Ballot(round=1, node='n0'): Fraction(1, 3)}"),
        ({object(): 1, object(): 2}, "{<object>: 1, <object> #1: 2}"),
        ([np.eye(2, dtype=int), np.float64(2), KeyError(1)], "[[[1, 0], [0, 1]], 2.0, KeyError(args=(1,))]"),
        (
            [logging.getLogger("x"), np, Entry, Touchy()._fail],
            "[<Logger>, <module>, <class Entry>, <function _fail>]",
        ),
        ([cycle, 10**5000], "[[1, <list>], <int of 16610 bits>]"),
    ]
    for value, text in examples:
        assert repr(take_snapshot(value)) == text


def test_a_snapshot_of_huge_state_is_bounded_and_shows_what_is_new():
    graph = [0]
    for _ in range(100):
        graph = [graph] * 9
    log = list(range(10**5))
    entry = Entry(
        1, {"graph": graph, "log": log, "text": "x" * 10**6, "array": np.zeros(10**6), "set": {*log}}
    )
    before = take_snapshot(entry)
    assert len(repr(before)) < 10 * snapshot.VALUES_MAX
    entry.term = 2
    log.append(-1)
    changes = dict(find_changes({"entry": before}, {"entry": take_snapshot(entry)}))
    assert changes["entry.term"] == 2 and changes["entry.value['log']"][-2:] == [99_999, -1]


@pytest.mark.parametrize("strategy", [None, "swarm", "breadth_first"])
@pytest.mark.parametrize(
    ("names", "words"),
    [((), "name those that must survive a crash"), (("log",), "persist cannot write 'log'")],
)
def test_persist_refuses_other_state_and_no_search_blames_the_protocol(strategy, names, words):
    def on_echo(self, _):
        self.log = [Entry(1)]
        self.persist(*names)

    cluster = dl.Cluster([node_class(on_echo=on_echo)], workload="echo")
    with pytest.raises(dl.NodeError, match=words + r".* self.log\[0\] .* dataclasses.asdict"):
        dl.search_schedules(cluster, strategy=strategy) if strategy else cluster.run()


@pytest.mark.parametrize(
    ("length", "position", "when"), [(3, 1, "at 0 s"), (999, -1, "at 0 s"), (999, 9, "end")]
)
def test_a_run_without_crashes_checks_what_is_persisted(length, position, when):
    def on_start(self):
        self.log = list(range(length))
        for _ in range(20):
            self.persist("log")
        self.log[position] = Role.LEADER
        self.persist("log")

    with pytest.raises(dl.NodeError, match=rf"(?s){when}.*type Role.*its .name"):
        dl.Cluster([node_class(on_start=on_start)]).run()


def test_an_exhaustive_search_refuses_other_state_and_names_the_swarm():
    late = node_class(on_echo=lambda self, _: setattr(self, "seen", {"a": deque()}))
    cluster = dl.Cluster([late], workload="echo")
    with pytest.raises(TypeError, match=r"""self.seen\['a'\] .* list\(...\) of it.*strategy=.swarm"""):
        dl.search_schedules(cluster)
    finding = refuses_endless_runs(search_limited)(cluster)
    assert "self.seen['a']" in finding.note and "swarm" not in finding.note


def test_an_exhaustive_search_refuses_async_handlers_and_tasks_which_a_script_shows():
    class Handler(dl.Node):
        async def on_never_sent(self, _):
            pass

    class Starter(dl.Node):
        def on_echo(self, _):
            self.task = self.create_task(self.linger())

        async def linger(self):
            await self.sleep("1ms")
            raise KeyError

    with pytest.raises(TypeError, match=r'Handler.on_never_sent is async.*strategy="swarm"'):
        dl.search_schedules(dl.Cluster([Handler]))
    cluster = dl.Cluster([Starter], workload="echo")
    with pytest.raises(TypeError, match=r'Starter has the task linger.*strategy="swarm"'):
        dl.search_schedules(cluster)
    assert "task = <task linger>" in dl.search_schedules(cluster, strategy="swarm").script


def test_a_swarm_does_not_blame_the_protocol_if_a_task_persists_other_state():
    async def on_start(self):
        await self.sleep("1ms")
        self.queue = deque()
        self.persist("queue")

    with pytest.raises(dl.NodeError, match="persist cannot write 'queue'"):
        dl.search_schedules(dl.Cluster([node_class(on_start=on_start)]), strategy="swarm")


def test_a_run_may_loop_over_a_set_in_an_object():
    class Loops(dl.Node):
        def on_start(self):
            self.entry = Entry(1, set(Role))
            self.names = [role.name for role in self.entry.value]

    assert sorted(dl.Cluster([Loops]).run().nodes["n0"]["names"]) == sorted(role.name for role in Role)


def test_a_graded_node_can_keep_objects_of_its_own_classes():
    code = """
from collections import deque
class Counter:
    def __init__(self, node): self.node, self.count = node, 0
    def answer(self, message):
        self.count += 1
        self.node.reply(message, "generate_ok", id=self.count)
class f(dl.Node):
    def on_start(self): self.counters = deque([Counter(self)])
    def on_generate(self, message): self.counters[0].answer(message)
"""

    def grader(node):
        run = dl.Cluster([node], workload="unique-ids", duration=0.1, heal_time=0).run()
        return Finding(Goal("Counts", run.valid and run.nodes["n0"]["counters"][0].count > 1))

    rule = rules.Rule(grader, "task", "task.answer(f)", ["import distlab as dl"])
    assert rules.grade_code(rule, [code], [])["result"] == "right"
