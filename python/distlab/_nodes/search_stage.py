"""Run nodes for an exhaustive search: execute one step from any state, for each result of its draws.

The core requests each distinct (node, state, input) once, and caches the outcomes. It refers to a NodeState
by its index in `ExploredStage.node_states`.
"""

from __future__ import annotations

import json
import random
from collections.abc import Iterator, Sequence
from contextlib import suppress
from operator import itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab import _core
from distlab._base import draws
from distlab._nodes import agreement, errors, invariants, promises
from distlab._nodes.disk import Disk, NotPlainError, describe_non_plain
from distlab._nodes.foreign_waits import find_async_handler
from distlab._nodes.message import check_body, pack, unpack
from distlab._nodes.node import Node
from distlab._nodes.node_random import SearchedRandom
from distlab._nodes.reach import ObservedStage
from distlab._nodes.search_links import ORDERED, list_link_flags
from distlab._nodes.sets import ORDER, Order, SortedFrozenset, SortedSet
from distlab._nodes.snapshot import find_aliased_container, take_snapshot
from distlab._nodes.stage import RESTART, START, TIMER
from distlab._nodes.task_ending import end_node

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

PARAMS = "params"  # in the state of a node, the parameters whose copies it has changed
CRASH = 4  # the event code that follows START, RESTART, MESSAGE and TIMER
OUTCOMES_MAX = 60  # the most outcomes of one step, as in the core
TRIES_MAX = 500  # the most combinations of draws that are tried for one step
DRAWS_MAX = 100  # the most draws of one step that are varied; later ones cycle through their values
ALL_UP_TO = 16  # a draw among more values than this tries only the lowest, middle and highest
UNITS = (0.0, 0.5, 1 - 2**-53)  # the values that a search tries for random()
OVERHEAD = 900  # bytes of Python objects for one outcome, besides its state and messages
BYTES_PER_STATEMENT = 100  # bytes of Python objects for one statement in a state
INPUTS_KEPT = 5000  # how many of a search's first steps are kept for `confirm` to repeat
# The most steps that `confirm` repeats in total, and in one random walk.
REPEATED_MAX, WALK_MAX = 1500, 20
OUTSIDE_STATE = (
    "{} handled {} differently when the search repeated it from the same state, so the search shows nothing. "
    "Nodes must take time from self.now and random numbers from self.random, and keep their state in self, "
    "not in their class or in global variables"
)
CLOCK = "A node reads its clock. It moves only when a timer of this node fires, and clocks do not agree."
SOME_VALUES = "Of a draw among many values, only the lowest, the middle and the highest were tried."
SOME_DRAWS = "A step draws so often that only some combinations were tried."
STOP = "A node calls stop. A search goes on after that, so it tries schedules that no run would reach."
SET_ORDER = "What {} does depends on the order of a set. Only the sorted order was tried; use sorted(...)."
SHARED = "{} keeps one {} in two places, the second in self.{}. The search took them for two copies."
CANNOT_WAIT = (
    "an exhaustive search cannot copy code that waits, but {}: set timers, and handle replies in on_TYPE"
)
_write_json = json.JSONEncoder(ensure_ascii=False, sort_keys=True, separators=(",", ":")).encode


class ClockNeeded(Exception):
    """A node has read its clock, so the search must begin again with clocks as part of the state."""


class StatementsNeeded(Exception):
    """A node has called `agree`, so the search must begin again, and compare statements."""


class NotSearchableError(TypeError):
    """An exhaustive search cannot copy these nodes. `reason` says why, and the message adds what can."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason

    def __str__(self) -> str:
        return f'{self.reason}. Or search with strategy="swarm", which takes any node'


class NoTimeError(NotSearchableError, AttributeError):
    """An invariant reads the time. For `hasattr` and `getattr`, the node has no such attribute."""


class NodeState(NamedTuple):
    """The complete state of a node. Times are in ns, and 0 unless the search models clocks."""

    state: bytes = _core.plain_encode({})
    disk: bytes | None = None
    timers: tuple[tuple[str, int], ...] = ()  # name, when it is due
    clock: int = 0
    down: bool = False
    said: frozenset[str] = frozenset()  # every statement that it has made with `agree`; a crash keeps them
    is_recovering: bool = False  # only if the cluster has down_max


class Outcome(NamedTuple):
    """One way in which a step can end."""

    local: NodeState
    sends: tuple[tuple[int, str], ...] = ()
    marks: tuple[tuple[str, str], ...] = ()  # for the trace: ("note", text), ("state", lane), ("persist", "")
    draws: tuple[str, ...] = ()
    error: errors.NodeError | None = None


class KnownStep(NamedTuple):
    """An input that a node has handled, with the outcomes (`ways`) that the core has cached for it."""

    event: int
    src: int
    text: str
    ways: list[Outcome]


class CrashPoint(NamedTuple):
    """The moment before a write: the disk's content, and the numbers of sends, marks and statements."""

    disk: bytes | None
    sends: int
    marks: int
    statements: int


class Recorder:
    """Replaces the core's Host in a search: records a handler's effects and supplies chosen random draws."""

    def __init__(self, timed: bool) -> None:
        self.timed = timed
        self.open(NodeState(), ())

    def open(self, local: NodeState, picks: Sequence[int]) -> None:
        """Reset the recorder for a step from the state `local`.

        `picks[i]` is the option to return for the i-th random draw. Later draws take their first option.
        """
        self.disk = local.disk
        self.timers = dict(local.timers)
        self.clock = local.clock
        self.picks = picks
        self.sends: list[tuple[int, str]] = []
        self.marks: list[tuple[str, str]] = []
        self.said: list[str] = []
        self.crash_points: list[CrashPoint] = []
        self.has_written = False
        self.options: list[int] = []  # the number of options of each draw
        self.draws: list[str] = []
        self.reads = 0  # how often the clock was read
        self.thinned = False  # whether a draw has tried only some of its values

    def send(self, to: int, body: dict[str, Any], size: int | None = None) -> None:
        if type(body) is not dict:
            raise TypeError("the body must be a dict")
        check_body(body)
        self.sends.append((to, _write_json(body)))

    def work(self, seconds: float) -> None:
        """Ignore the work, because a search has steps but no time."""

    def set_timer(self, name: str, min_delay: float, max_delay: float) -> None:
        self.timers[name] = self.clock + round(max_delay * 1e9) if self.timed else 0

    def cancel(self, name: str) -> None:
        self.timers.pop(name, None)

    def persist(self, content: bytes) -> None:
        if self.sends or self.said or self.has_written:
            self.crash_points.append(CrashPoint(self.disk, len(self.sends), len(self.marks), len(self.said)))
        self.has_written = True
        self.disk = content
        self.marks.append(("persist", ""))

    def persisted(self) -> bytes | None:
        return self.disk

    def agree(self, statement: str) -> None:
        self.said.append(statement)

    def note(self, text: str) -> None:
        self.marks.append(("note", text))

    def show(self, lane: str) -> None:
        self.marks.append(("state", lane))

    def now(self) -> float:
        self.reads += 1
        return self.clock / 1e9

    wall = now

    def random(self) -> float:
        self.thinned = True
        value = UNITS[self._pick(len(UNITS))]
        self.draws.append(f"{value:g}" if value <= 0.5 else "almost 1")
        return value

    def below(self, count: int) -> int:
        if count == 0:
            raise ValueError("there is no value to choose from")
        self.thinned |= count > ALL_UP_TO
        values = range(count) if count <= ALL_UP_TO else (0, count // 2, count - 1)
        value = values[self._pick(len(values))]
        self.draws.append(f"option {value + 1} of {count}")
        return value

    def _pick(self, count: int) -> int:
        k = len(self.draws)
        if k >= DRAWS_MAX:
            # Vary the result, or a handler that draws until it gets a certain value would never return.
            return k % count
        self.options.append(count)
        return self.picks[k] if k < len(self.picks) else 0


class SortedDisk(Disk):
    """A disk that returns sets as SortedSet and SortedFrozenset, as the search requires."""

    def read(self, data: bytes | None) -> dict[str, Any]:
        return {name: decoded(value) for name, value in (_core.plain_decode(data) if data else {}).items()}


class ExploredStage(ObservedStage):
    """The nodes of a cluster in a search. The core calls ``outcomes`` and ``first_violated``."""

    host: Recorder
    random: SearchedRandom

    def __init__(
        self, cluster: Cluster, names: Sequence[str], *, crashes: bool, timed: bool, compares: bool = False
    ) -> None:
        super().__init__(cluster, disk=SortedDisk, host=Recorder(timed))
        for node_class in dict.fromkeys(self.classes):
            _refuse_async_handlers(node_class)
        self.random = SearchedRandom(self.host)
        self.observe()
        self._has_checks = bool(cluster.invariants or self.sometimes.names)  # that look at the states
        self.begin(names, len(cluster.nodes))
        self._given_forms: dict[str, object] = {}  # see `_list_changed_params`
        self.crashes = crashes
        self.links = list_link_flags(cluster, len(names))
        self.keeps_order = any(flags & ORDERED for flags in self.links)
        self.order = Order()
        self.compares = compares  # whether statements are compared, after the cluster's invariants
        self.disagreement: agreement.Disagreement | None = None  # of the latest check
        self.node_states = [NodeState()]
        self.state_numbers: dict[NodeState, int] = {}
        self.views: list[Any] = []  # each is a tuple (node, state, down), replaced by a View on first use
        self.view_numbers: dict[tuple[int, bytes, bool, frozenset[str]], int] = {}
        self.said_in_view: list[frozenset[str]] = []
        self.tagged = [Outcome(NodeState())]  # all outcomes; the core refers to one by its index, the tag
        self.known: dict[tuple[int, NodeState], list[KnownStep]] = {}  # by node and state
        self.known_count = 0
        self.checks = 0
        self.shares = False  # whether some state was found to hold the same list, dict or set twice
        self.caveats = dict.fromkeys([CLOCK] if timed else [])

    def record(self, name: str, value: float) -> None:
        """Only check the call: a search has no runs to measure."""
        self.recorded.check(name, value)

    def stop(self) -> None:
        """Mark the step in the trace, and add a caveat: a search cannot leave out what follows a state."""
        self.host.note("it would stop the run")
        self.caveats[STOP] = None

    def read_clocks(self, node_id: str) -> tuple[float, float, float]:
        """Refuse: the states of a search have no common time."""
        raise NoTimeError("an exhaustive search has steps, not time, but an invariant reads the time")

    def outcomes(self, event: int, k: int, number: int, src: int, text: str) -> list[tuple[object, ...]]:
        """Every outcome of an input to node k, in the format that the core expects."""
        local = self.node_states[number]
        ways = self._list_outcomes(event, k, local, src, text)
        if self.known_count < INPUTS_KEPT:
            self.known.setdefault((k, local), []).append(KnownStep(event, src, text, ways))
            self.known_count += 1
        return [self._register_outcome(k, outcome) for outcome in ways]

    def confirm(self) -> None:
        """Repeat known steps along random walks from the start, and raise ValueError if one differs.

        The core requests each step only once. If nodes keep state in a class attribute or a global variable,
        that state evolves differently from a real schedule, which can hide a violation. Repeating steps
        exposes it.
        """
        rng = random.Random(0)
        steps_left = min(REPEATED_MAX, WALK_MAX * self.known_count)
        while steps_left > 0:
            states = [NodeState()] * len(self.servers)
            for turn in range(len(states) + WALK_MAX):
                k = turn if turn < len(states) else rng.randrange(len(states))
                steps_left -= 1
                if (k, states[k]) in self.known:
                    step = rng.choice(self.known[k, states[k]])
                    self._repeat(k, states[k], step)
                    states[k] = rng.choice(step.ways).local

    def _repeat(self, k: int, local: NodeState, step: KnownStep) -> None:
        """Raise a ValueError unless the step has the outcomes that it had before."""
        with suppress(ClockNeeded, StatementsNeeded):  # the step needed neither before
            outcomes = self._list_outcomes(step.event, k, local, step.src, step.text)
            if list(map(self._observable_effect, outcomes)) == list(map(self._observable_effect, step.ways)):
                return
        raise ValueError(OUTSIDE_STATE.format(self.servers[k], self._event(step.event, step.text, step.src)))

    def _list_outcomes(self, event: int, k: int, local: NodeState, src: int, text: str) -> list[Outcome]:
        """The different outcomes of an input to node k. Those in which it crashes come last."""
        if event == CRASH:
            return [Outcome(self._crashed(local))]
        if event == TIMER:
            timers = dict(local.timers)
            due = timers.pop(text)
            local = local._replace(timers=tuple(timers.items()), clock=max(local.clock, due))
        by_effect: dict[tuple[object, ...], Outcome] = {}
        thinned = False
        token = ORDER.set(self.order)
        try:
            with draws.taken_from(self.random):
                for outcome in self._try_all_draws(event, k, local, src, text):
                    by_effect.setdefault(self._observable_effect(outcome), outcome)
                    thinned |= self.host.thinned
        finally:
            ORDER.reset(token)
        outcomes = sorted(by_effect.values(), key=lambda outcome: outcome.local.down)
        if len(outcomes) == 1 or outcomes[1].local.down:
            outcomes = [
                candidate._replace(draws=()) if candidate.draws else candidate for candidate in outcomes
            ]
        elif thinned:
            self.caveats[SOME_VALUES] = None
        if len(outcomes) > OUTCOMES_MAX:
            self.caveats[SOME_DRAWS] = None
        return outcomes[:OUTCOMES_MAX]

    def _crashed(self, local: NodeState) -> NodeState:
        """The state after a crash. Without invariants, only attribute names are kept, for error hints."""
        state = local.state
        if not self._has_checks:
            state = _core.plain_encode(dict.fromkeys(decoded(state)))
        return local._replace(state=state, timers=(), down=True, is_recovering=False)

    def _try_all_draws(self, event: int, k: int, local: NodeState, src: int, text: str) -> Iterator[Outcome]:
        """Yield the outcome of each combination of random draws, and of a crash during each disk write.

        Stored schedules know an outcome by its place. Not all of them count the crashes that only a write
        precedes, so these come last.
        """
        picks: list[int] = []
        silent_crashes: list[Outcome] = []
        for _ in range(TRIES_MAX):
            self.order.used = False
            outcome = self._run_step(event, k, local, src, text, picks)
            options = self.host.options
            yield outcome
            for point in self.host.crash_points if self.crashes and outcome.error is None else ():
                crash = self._interrupt(outcome, point, local)
                if point.sends or point.statements:
                    yield crash
                else:
                    silent_crashes.append(crash)
            if self.order.used:
                self._try_backwards(outcome, event, k, local, src, text, picks)
            picks = picks + [0] * (len(options) - len(picks))
            while picks and picks[-1] + 1 >= options[len(picks) - 1]:
                picks.pop()
            if not picks:
                break
            picks[-1] += 1
        else:
            self.caveats[SOME_DRAWS] = None
        yield from silent_crashes

    def _interrupt(self, outcome: Outcome, point: CrashPoint, before: NodeState) -> Outcome:
        """Return the outcome of the step that has just run, if the node crashes at this point of it."""
        said = _add_statements(before.said, self.host.said[: point.statements])
        crashed = self._crashed(outcome.local._replace(disk=point.disk, said=said))
        return Outcome(crashed, outcome.sends[: point.sends], outcome.marks[: point.marks], outcome.draws)

    def _try_backwards(
        self, outcome: Outcome, event: int, k: int, *step: *tuple[NodeState, int, str, Sequence[int]]
    ) -> None:
        """Repeat a step with sets in reverse order, and add a caveat if the outcome differs."""
        caveat = SET_ORDER.format(self.classes[k].__name__)
        if caveat not in self.caveats:
            self.order.backwards = True
            if self._observable_effect(self._run_step(event, k, *step)) != self._observable_effect(outcome):
                self.caveats[caveat] = None
            self.order.backwards = False

    def _run_step(
        self, event: int, k: int, local: NodeState, src: int, text: str, picks: Sequence[int]
    ) -> Outcome:
        """Run one step with the given choices for its random draws, and return the outcome."""
        host = self.host
        error = None
        state = local.state
        host.open(local, picks)
        if event != START:
            self.load(k, state)
        self.lost.clear()
        try:
            self.step(event, k, local.disk if event == RESTART else text, src)
        except errors.NodeError as raised:
            if isinstance(raised.error, NotPlainError):
                raise
            error = raised
            host.reads -= 1  # the error message has read the clock, not the node
        self._refuse_tasks(k)
        if host.reads > 0 and not host.timed:
            raise ClockNeeded
        if host.said and not self.compares:
            raise StatementsNeeded
        attributes = vars(self.nodes[k])
        if changed_params := self._list_changed_params(self.nodes[k]):
            attributes = attributes | {PARAMS: changed_params}
        try:
            state = _core.plain_encode(dict(sorted(attributes.items())), pack, True)
        except (TypeError, ValueError):
            reasons = (describe_non_plain(name, value) for name, value in attributes.items())
            raise NotSearchableError(
                f"an exhaustive search copies the state of {self.classes[k].__name__} between steps, but "
                f"after {self._event(event, text, src)}, {next(filter(None, reasons))}"
            ) from None
        if (
            state != local.state
            and not self.shares
            and (aliased := find_aliased_container(vars(self.nodes[k])))
        ):
            self.shares, self.caveats[SHARED.format(self.classes[k].__name__, *aliased)] = True, None
        after = NodeState(
            state,
            host.disk if self.crashes else None,
            tuple(sorted(host.timers.items())),
            local.clock,
            said=_add_statements(local.said, host.said),
            is_recovering="down_max" in self.cluster.promises
            and promises.is_recovering(local.is_recovering, host.marks),
        )
        return Outcome(after, tuple(host.sends), tuple(host.marks), tuple(host.draws), error)

    def _list_changed_params(self, node: Node) -> dict[str, Any]:
        """Return the node's copies of parameters that differ from what was given. They are state, too."""
        changed = {}
        for name, value in vars(node._dl_params).items():
            if value is self.params.values[name]:  # nobody can change it
                continue
            if name not in self._given_forms:
                self._given_forms[name] = _make_comparable(self.params.make_copy(name))
            if _make_comparable(value) != self._given_forms[name]:
                changed[name] = value
        return dict(sorted(changed.items()))

    def _refuse_tasks(self, k: int) -> None:
        """Raise NotSearchableError if a task of node k is still waiting after its step."""
        tasks = self.nodes[k]._dl_tasks
        if tasks is not None and tasks.runners:
            reason = f"{self.classes[k].__name__} has the task {next(iter(tasks.runners)).name}"
            end_node(self.nodes[k])
            raise NotSearchableError(CANNOT_WAIT.format(reason))

    def load(self, k: int, state: bytes) -> Node:
        """Replace the stage's node k with a new instance that has this state, and return it."""
        node = self.fresh(k)
        attributes = decoded(state)
        vars(node._dl_params).update(attributes.pop(PARAMS, None) or {})
        vars(node).update(attributes)
        return node

    def _register_outcome(self, k: int, outcome: Outcome) -> tuple[object, ...]:
        """Register an outcome's state and view, and return the outcome in the core's format."""
        local = outcome.local
        number = self.state_numbers.setdefault(local, len(self.node_states))
        size = OVERHEAD + sum(len(body) + 120 for _, body in outcome.sends)
        if number == len(self.node_states):
            self.node_states.append(local)
            size += len(local.state) * (20 if self._has_checks else 1) + len(local.disk or b"")
            size += sum(BYTES_PER_STATEMENT + len(statement) for statement in local.said)
        local = self.node_states[number]
        # Without invariants, states that have the same statements need only one check.
        view_key = (k, local.state, local.down) if self._has_checks else (k, b"", False)
        view = self.view_numbers.setdefault((*view_key, local.said), len(self.views))
        if view == len(self.views):
            self.views.append(view_key)
            self.said_in_view.append(local.said)
        self.tagged.append(Outcome(local, (), *outcome[2:]))
        timers = tuple(name for name, _ in local.timers)
        flags = local.down, local.is_recovering, outcome.error is not None
        return number, view, len(self.tagged) - 1, *flags, size, timers, self._sort_sends(outcome)

    def _sort_sends(self, outcome: Outcome) -> tuple[tuple[int, str], ...]:
        """Return the messages of an outcome, without any order that the network does not keep."""
        return tuple(sorted(outcome.sends, key=itemgetter(0) if self.keeps_order else None))

    def _observable_effect(self, outcome: Outcome) -> tuple[object, ...]:
        """Return what a search can observe of an outcome: the state, the messages, and whether it failed."""
        return outcome.local, self._sort_sends(outcome), outcome.error is not None

    def first_violated(self, views: Sequence[int]) -> int:
        """The index of the first invariant that these views violate, or -1."""
        index = self._check_invariants(views) if self._has_checks else -1
        self.disagreement = None
        if index < 0 and self.compares:
            said = [self.said_in_view[number] for number in views]
            self.disagreement = agreement.find_disagreement(self.servers, said)
        return len(self.cluster.invariants) if self.disagreement else index

    def _check_invariants(self, views: Sequence[int]) -> int:
        for number in views:
            if type(self.views[number]) is tuple:
                k, state, down = self.views[number]
                self.views[number] = invariants.View(self.load(k, state), not down, self.read_clocks)
        nodes = {name: self.views[number] for name, number in zip(self.servers, views, strict=True)}
        self.checks += 1
        self.sometimes.look(invariants.Views(nodes), self.checks)
        index, self.why = invariants.find_violated(
            self.cluster.invariants, invariants.Views(nodes), self.checks
        )
        return index


def _refuse_async_handlers(node_class: type) -> None:
    if name := find_async_handler(node_class):
        raise NotSearchableError(CANNOT_WAIT.format(f"{node_class.__name__}.{name} is async"))


def decoded(state: bytes) -> Any:
    """Decode a node's attributes, or one of them, with sets that iterate in sorted order."""
    return _core.plain_decode(state, unpack, SortedSet, SortedFrozenset)


def _make_comparable(value: object) -> bytes | str:
    """Return plain data as bytes, and anything else as the text of its snapshot."""
    try:
        return _core.plain_encode(value, None, True)
    except (TypeError, ValueError):
        return repr(take_snapshot(value))


def _add_statements(said: frozenset[str], statements: Sequence[str]) -> frozenset[str]:
    """Return `said` with these statements added; the same object if none is new, so that states share it."""
    return said if said.issuperset(statements) else said.union(statements)
