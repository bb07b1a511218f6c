"""The search of nodes written in Python, and their invariants."""

import os
import re
import signal
import subprocess
import sys
import warnings
from pathlib import Path

import pytest

import distlab as dl
from distlab import exercises
from distlab._nodes import search_stage
from interrupts import heard

STRATEGIES = ["breadth_first", "depth_first", "random", "pct", "delay_bounded", "causal", "guided", "lineage"]


class Voter(dl.Node):
    """One vote for each node, which a crash makes it forget."""

    def on_start(self):
        self.voted, self.votes = None, set()
        self.set_timer("stand", 0.01)

    def on_timer(self, name):
        if self.voted is None:
            self.vote(self.id)
            self.votes.add(self.id)
            for peer in self.peers:
                self.send(peer, "ask")

    def on_ask(self, message):
        if self.voted is None:
            self.vote(message.src)
            self.send(message.src, "vote")

    def on_vote(self, message):
        self.votes.add(message.src)
        self.show("leader")

    def vote(self, whom):
        self.voted = whom


class DurableVoter(Voter):
    def vote(self, whom):
        self.voted = whom
        self.persist("voted")


class HastyVoter(DurableVoter):
    def on_ask(self, message):
        if self.voted is None:
            self.send(message.src, "vote")
            self.vote(message.src)


def one_leader(nodes):
    leaders = [node.id for node in nodes.values() if node.running and len(node.votes) > 1]
    assert len(leaders) < 2, f"{' and '.join(leaders)} lead"


def election(node, **more):
    return dl.Cluster(nodes=[node] * 3, **{"invariants": [one_leader], **more})


def count_states(timeouts, crashes, duplicates, partitions):
    """The states of three DurableVoters, by a search that shares no code with distlab. A node is (voted,
    votes, armed, running); its disk always holds its vote."""

    def successors(nodes, net, cut, left):
        def after(k, node, sent=(), net=net, spent=None, cut=cut):
            budgets = tuple(n - (i == spent) for i, n in enumerate(left))
            return (*nodes[:k], node, *nodes[k + 1 :]), tuple(sorted((*net, *sent))), cut, budgets

        for i, (to, src, kind) in enumerate(net):
            voted, votes, armed, running = nodes[to]
            if not running or (cut and (to == cut[0] or (src == cut[0] and cut[1]))):
                continue
            grants = kind == "ask" and voted is None
            node = (src if grants else voted, votes | {src} if kind == "vote" else votes, armed, True)
            sent = [(src, to, "vote")] * grants
            yield after(to, node, sent, net[:i] + net[i + 1 :])
            if left[2]:
                yield after(to, node, sent, spent=2)
        for k, (voted, votes, armed, running) in enumerate(nodes):
            if armed and left[0] and voted is None:
                asks = [(j, k, "ask") for j in range(3) if j != k]
                yield after(k, (k, votes | {k}, False, True), asks, spent=0)
            elif armed and left[0]:
                yield after(k, (voted, votes, False, True), spent=0)
            if running and left[1]:
                yield after(k, (voted, votes, False, False), spent=1)
            if not running:
                yield after(k, (voted, frozenset(), True, True))
            for both_ways in (True, False) if left[3] and not cut else ():
                yield after(k, nodes[k], spent=3, cut=(k, both_ways))
        if cut:
            yield nodes, net, None, left

    todo = [(((None, frozenset(), True, True),) * 3, (), None, (timeouts, crashes, duplicates, partitions))]
    seen = set(todo)
    for state in todo:
        new = set(successors(*state)) - seen
        seen |= new
        todo += new
    return len(seen)


@pytest.mark.parametrize("scope", [(3, 0, 0, 0), (3, 1, 0, 0), (2, 2, 0, 0), (2, 0, 2, 0), (1, 1, 1, 1)])
def test_the_number_of_states_is_that_of_an_independent_search(scope):
    given = dict(zip(("timeouts", "crashes", "duplicates", "partitions"), scope, strict=True))
    expected = count_states(*scope)
    for strategy in STRATEGIES[:2]:
        found = dl.search_schedules(election(DurableVoter), strategy=strategy, **given)
        assert (found.holds, found.states, found.crowded) == (True, expected, False)


def test_python_runs_once_for_each_different_input(monkeypatch):
    monkeypatch.setattr(search_stage, "REPEATED_MAX", 0)  # the check of a proof repeats steps on purpose
    inputs = []

    class Counted(DurableVoter):
        def on_message(self, message):
            inputs.append((self.id, self.voted, frozenset(self.votes), message.type, message.src))
            super().on_message(message)

    found = dl.search_schedules(election(Counted), timeouts=3)
    assert len(inputs) <= 2 * len(set(inputs))  # with and without its timer
    assert len(inputs) < found.handler_calls < found.node_steps / 10
    assert found.invariant_calls < found.states


def test_the_counterexample_reads_as_a_story_and_replays():
    assert dl.search_schedules(election(Voter), timeouts=2).holds
    found = dl.search_schedules(election(Voter), timeouts=2, crashes=1)
    assert found.script.splitlines() == [
        "  1  the timer stand of n0 fires: voted = 'n0', votes = {'n0'}",
        "  2  n2 gets ask from n0: voted = 'n0'",
        "  3  n0 gets vote from n2: votes = {'n0', 'n2'}",
        "  4  the timer stand of n1 fires: voted = 'n1', votes = {'n1'}",
        "  5  n2 crashes",
        "  6  n2 restarts: voted = None",
        "  7  n2 gets ask from n1: voted = 'n1'",
        "  8  n1 gets vote from n2: votes = {'n1', 'n2'}",
        "BROKEN: one_leader",
        "n0 and n1 lead",
    ]
    assert "BROKEN: one_leader" in found.trace.lines([len(found.trace) - 1])[0]
    assert "leader" in found.diagram().html()
    assert found.trace.chosen(kinds="deliver").size == sum(" gets " in step for step in found.steps)
    again = dl.search_schedules(election(Voter), timeouts=2, crashes=1, schedule=str(found.schedule))
    assert again.script == found.replay().script == found.script
    assert again.nodes == found.nodes
    repaired = found.replay(nodes=[DurableVoter] * 3)
    assert repaired.broken is None and len(repaired.steps) < len(found.steps)
    words, longer = next(iter(repaired.possible.items()))
    assert (
        dl.search_schedules(repaired.cluster, timeouts=2, crashes=1, schedule=longer)
        .steps[-1]
        .startswith(words)
    )


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_every_strategy_finds_the_lost_vote_and_shrinks_it(strategy):
    more = {"delays": 12} if strategy == "delay_bounded" else {}
    found = dl.search_schedules(election(Voter), timeouts=3, crashes=1, strategy=strategy, **more)
    assert (found.broken, len(found.steps)) == ("one_leader", 8)
    assert found.replay().broken == "one_leader"


class Sender(dl.Node):
    def on_start(self):
        self.seen = []
        if self.id == "n0":
            self.send("n1", "put", value=1)
            self.send("n1", "put", value=2)
            self.set_timer("early", 0.01)
            self.set_timer("late", 0.02)

    def on_put(self, message):
        self.seen.append(message["value"])

    def on_timer(self, name):
        self.seen.append(name)


@pytest.mark.parametrize("strategy", STRATEGIES)
@pytest.mark.parametrize("seen", [[1, 2], [2, 1], [1, 1], ["early"], ["late"]], ids=str)
def test_every_strategy_reorders_and_repeats_messages_and_fires_any_timer(strategy, seen):
    def never(nodes):
        return all(node.seen != seen for node in nodes.values())

    cluster = dl.Cluster(nodes=[Sender] * 2, invariants=[never])
    more = {"delays": 6} if strategy == "delay_bounded" else {}
    assert dl.search_schedules(cluster, timeouts=1, duplicates=1, strategy=strategy, **more).broken == "never"


@pytest.mark.parametrize("use", [dl.run, dl.search_schedules])
def test_an_invariant_that_changes_a_state_in_place_is_refused(use):
    def collects(nodes):
        seen = nodes["n0"].seen
        seen += nodes["n1"].seen

    with pytest.raises(RuntimeError, match=r"must not change n0\.seen"):
        use(dl.Cluster(nodes=[Sender] * 2, invariants=[collects]))


def test_a_crash_can_strike_between_a_send_and_a_later_write():
    found = dl.search_schedules(election(HastyVoter), timeouts=2, crashes=1)
    assert "crashes before its write is on disk" in found.script
    assert found.replay().script == found.script


class Drawer(dl.Node):
    def on_start(self):
        self.number = self.random.randrange(self.params.values)
        self.set_timer("tick", self.random.uniform(1, 2))

    def on_timer(self, name):
        self.lucky = self.random.random() < 0.001


def test_every_draw_is_tried_and_draws_without_effect_are_not():
    found = dl.search_schedules(dl.Cluster(nodes=[Drawer] * 2, values=4), timeouts=0)
    assert found.states == 1 + 4 + 4 * 4

    def unlucky(nodes):
        return [(n.number, getattr(n, "lucky", None)) for n in nodes.values()] != [(3, False), (2, True)]

    found = dl.search_schedules(dl.Cluster(nodes=[Drawer] * 2, values=4, invariants=[unlucky]))
    assert len(found.steps) == 4 and "option 4 of 4" in found.steps[0]
    assert found.replay().script == found.script
    assert "lowest, the middle and the highest" in dl.search_schedules(found.cluster, values=1000).verdict


def test_a_clock_moves_when_a_timer_of_its_node_fires():
    class Patient(dl.Node):
        def on_start(self):
            self.late = False
            self.set_timer("look", "400ms")

        def on_timer(self, name):
            self.late = self.now > 1
            self.set_timer("look", "400ms")

    cluster = dl.Cluster(nodes=[Patient], invariants=[lambda nodes: not nodes["n0"].late])
    early = dl.search_schedules(cluster, timeouts=2)
    assert early.holds and "reads its clock" in early.verdict
    assert len(dl.search_schedules(cluster, timeouts=5).steps) == 3


def test_a_dict_keeps_its_order_and_a_shared_list_is_reported():
    class Queue(dl.Node):
        def on_start(self):
            self.waiting = {"z": [], "a": []}
            self.set_timer("serve", 1)

        def on_timer(self, name):
            self.first = next(iter(self.waiting))
            self.work = self.waiting[self.first]

    cluster = dl.Cluster(nodes=[Queue], invariants=[lambda nodes: getattr(nodes["n0"], "first", "z") == "z"])
    found = dl.search_schedules(cluster)
    assert found.holds and "one list in two places" in found.verdict
    found = dl.search_schedules(cluster.replace(invariants=[lambda nodes: not hasattr(nodes["n0"], "work")]))
    assert found.broken and "one list in two places" in found.verdict


def case(exercise, name):
    return next(case for case in getattr(exercises, exercise).CASES if case[0].__name__ == name)


@pytest.mark.parametrize(
    ("exercise", "wrong", "scope"),
    [
        ("echo", "SharesOneVariable", {}),
        ("unique_ids", "ForgetsItsCount", {"crashes": 1}),
        ("broadcast", "SendsOnce", {"timeouts": 1}),
        ("g_counter", "RestartsFromZero", {"crashes": 1, "timeouts": 1}),
        ("g_counter", "CountsEveryCopy", {"duplicates": 1, "timeouts": 1}),
        ("kafka", "AppendsWithoutComparing", {"timeouts": 0}),
        ("transactions", "ReadsFromItsCache", {"timeouts": 0}),
    ],
)
@pytest.mark.may_warn("unused: client_pace", "unused: op_timeout")
def test_the_workload_judges_every_schedule(exercise, wrong, scope):
    found = dl.search_schedules(exercises.cluster(case(exercise, wrong)), **scope)
    assert found.broken == case(exercise, wrong)[2] and found.why
    assert not re.search(r"\d m?s\b", found.script + found.trace.text())
    assert found.replay().script == found.script and found.diagram().html()
    correct = getattr(exercises, exercise).CASES[0]
    assert dl.search_schedules(exercises.cluster(correct, nodes=2), **scope).holds


def test_the_coins_of_a_service_are_tried_and_told():
    found = dl.search_schedules(exercises.cluster(case("key_value", "TrustsLastWriteWins")), timeouts=0)
    assert found.broken == found.replay().broken == "linearizable"
    assert "; another replica of lww-kv answers" in found.script


@pytest.mark.may_warn("unused: op_timeout")
def test_the_steps_in_the_trace_are_those_of_the_script():
    found = dl.search_schedules(exercises.cluster(case("broadcast", "SendsOnce"), nodes=3), timeouts=1)
    step = max(k for k, words in enumerate(found.steps, 1) if "broadcast_ok" in words)
    assert f"step {step}]" in found.trace.text(kinds="broadcast_ok").splitlines()[-1]
    assert "the end]" in found.trace.text(kinds="read_ok").splitlines()[-1]


@pytest.mark.may_warn("unused: op_timeout")
def test_own_final_requests_wait_for_all_the_others():
    add = {"type": "add", "delta": 2}
    counter = exercises.g_counter.CASES[0]

    def search(total, **scope):
        read = {"dest": "n0", "body": {"type": "read"}, "expect": {"value": total}, "final": True}
        return dl.search_schedules(
            exercises.cluster(counter, workload=[add, add, add, read]), timeouts=1, **scope
        )

    assert search(6).holds
    assert (search(5).broken, len(search(5).steps)) == ("expected_replies", 3)
    assert "no final one" in search(5, operations=2).verdict


def test_invariants_are_checked_in_a_simulation():
    def nobody_down(nodes):
        return all(node.running and node.votes is not None for node in nodes.values())

    run = election(Voter, invariants=[one_leader, nobody_down], crash_rate=20).run()
    assert (run.valid, run.broken) == (False, "nobody_down") and ") down" in run.why
    assert election(Voter).run().valid


def changes(nodes):
    nodes["n0"].voted = "n1"


@pytest.mark.parametrize(
    ("invariant", "error", "words"),
    [
        (lambda nodes: nodes["n0"].vots, AttributeError, "did you mean 'vote"),
        (lambda nodes: (node.voted for node in nodes.values()), TypeError, r"all\(...\)"),
        (changes, AttributeError, "cannot change n0.voted"),
    ],
)
def test_a_mistake_in_an_invariant_is_raised_by_both_drivers(invariant, error, words):
    for drive in (dl.run, dl.search_schedules):
        with pytest.raises(error, match=words):
            drive(election(Voter, invariants=[invariant]))


def test_an_exception_in_a_handler_is_a_counterexample():
    class Careless(Voter):
        def on_vote(self, message):
            self.votes.add(message["who"])

    found = dl.search_schedules(election(Careless))
    assert (found.broken, len(found.steps)) == ("no_exception", 3)
    assert isinstance(found.error, dl.NodeError) and 'message["who"]' in found.why


@pytest.mark.interrupt
@pytest.mark.parametrize("strategy", STRATEGIES)
@heard()
def test_ctrl_c_at_any_call_returns_what_is_known(strategy):
    left = [0]

    def tick():
        left[0] -= 1
        if left[0] == 0:
            signal.raise_signal(signal.SIGINT)

    class Interrupted(Voter):
        def on_start(self):
            tick()
            super().on_start()

        def vote(self, whom):
            tick()
            super().vote(whom)

    cluster = election(Interrupted, invariants=[one_leader, lambda nodes: tick()])
    for calls in (1, 3, 4, 9, 30):
        left[0] = calls
        found = dl.search_schedules(cluster, strategy=strategy)
        assert (found.holds, found.limit, left[0]) == (None, "stopped by the caller", 0)


def test_a_search_without_end_stops_at_its_limits():
    class Endless(dl.Node):
        def on_start(self):
            self.send(self.id, "ball", count=0)

        def on_ball(self, message):
            self.send(self.id, "ball", count=message["count"] + 1)

    cluster = dl.Cluster(nodes=[Endless])
    assert "memory" in dl.search_schedules(cluster, memory="4MiB").limit
    assert "states" in dl.search_schedules(cluster, states_max=100).limit


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"crashs": 1}, "crashes"), ({"loss": 0.1}, "any loss"), ({"tick": 0.1}, "timers fire"),
        ({"operations": 1}, "without a workload"), ({"threads": 2}, "threads"), ({"crashes": -1}, "crashes"),
        ({"nodes": 17}, "1 to 16 nodes"), ({"strategy": "best"}, "breadth_first"),
    ],
)  # fmt: skip
def test_bad_settings_are_refused(given, words):
    with pytest.raises((ValueError, dl.UnknownNameError), match=words):
        dl.search_schedules(election(Voter), **given)


class Picker(dl.Node):
    """Asks the first of a set of texts, and keeps another one in a list."""

    def on_start(self):
        self.left, self.order = set(self.peers), []
        self.set_timer("ask", 0.01)

    def on_timer(self, name):
        for peer in self.left - {"n9"}:
            self.send(peer, "ask")
            break
        self.order = list(self.left)

    def on_ask(self, message):
        self.left.discard(message.src)


class SortedPicker(dl.Node):
    on_start, on_ask = Picker.on_start, Picker.on_ask

    def on_timer(self, name):
        for peer in sorted(self.left):
            self.send(peer, "ask")
        self.order = [any(peer == "n0" for peer in self.left), len(list(self.left))]


def results():
    """What must not depend on the hash seed."""
    cluster = dl.Cluster(nodes=[Picker] * 4, invariants=[lambda nodes: len(nodes["n0"].left) > 1])
    with warnings.catch_warnings(action="ignore"):
        searches = [dl.search_schedules(cluster, strategy=s, timeouts=4) for s in ("breadth_first", "pct")]
    run = dl.Cluster(nodes=[SortedPicker] * 4, delay="uniform(1ms, 9ms)").run(trace=True)
    return [(s.states, s.generated, s.script, str(s.schedule)) for s in searches], run.trace.array.tolist()


def test_results_do_not_depend_on_the_hash_seed():
    found = f"runpy.run_path({str(Path(__file__))!r})['results']()"
    code = f"import runpy; print({found}, list(set('abcdef')), sep='|')"
    env = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    outputs = [
        subprocess.run(
            [sys.executable, "-c", code], env=env | {"PYTHONHASHSEED": seed}, check=True,
            capture_output=True, encoding="utf-8",
        ).stdout.rpartition("|")
        for seed in ("1", "2")
    ]  # fmt: skip
    assert outputs[0][0] == outputs[1][0] == str(results()) and "BROKEN" in outputs[0][0]
    assert outputs[0][2] != outputs[1][2]


def test_a_search_warns_if_the_order_of_a_set_matters():
    with pytest.warns(dl.DistlabWarning, match="What Picker does depends on the order of a set"):
        dl.search_schedules(dl.Cluster(nodes=[Picker] * 3))
    with warnings.catch_warnings(action="error"):
        dl.Cluster(nodes=[SortedPicker] * 3).run()
        dl.search_schedules(dl.Cluster(nodes=[SortedPicker] * 3))
