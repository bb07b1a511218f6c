"""A learner's `dl.Node` in the judge's cluster. Each node there has a twin in the learner's process.

The twin runs the learner's methods. The judge has the network, the clocks, the disks, the invariants, and the
methods of a grader's subclass. A node and its twin (the two "halves") each hold a copy of the attributes, and
every call between them carries the attributes that have changed. The tasks of a node that waits exist only in
its twin, so the judge sees a state machine.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import types
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NoReturn

from distlab import _core
from distlab._base import draws
from distlab._grading import mirrors
from distlab._grading.values import Packed, Parts, packed, unpacked
from distlab._nodes import isolation, mistakes
from distlab._nodes.enclosing import enclose, run_new_tasks
from distlab._nodes.foreign_waits import find_async_handler
from distlab._nodes.node import Node
from distlab._nodes.node_random import Random, SearchedRandom
from distlab._nodes.parameters import GivenParams, Params
from distlab._nodes.search_stage import CANNOT_WAIT, ExploredStage
from distlab._nodes.stage import GRADED_STOP
from distlab._nodes.task_ending import end_node
from distlab._nodes.tasks import start_handler

if TYPE_CHECKING:
    from distlab._base.aliases import FloatArray
    from distlab._grading.link import Link

# The methods of a host that a twin may call.
ACTIONS = ("send", "work", "set_timer", "cancel", "agree", "note", "show", "now", "wall", "random", "below")
LONG = 16  # for a list with at least this many items, only the changed tail is sent


class Log:
    """The encoded items of a long list, as last exchanged with the other process."""

    def __init__(self) -> None:
        self.items: list[Packed] = []
        self._tracker = _core.change_tracker()

    def update(self, value: list[object]) -> int | None:
        """Store the list's items, and return how many at its start are unchanged; None if nothing changed."""
        unchanged, count = _core.unchanged_prefix(self._tracker, value), len(self.items)
        before, rest = self.items[unchanged:], list(map(packed, value[unchanged:]))
        self.items[unchanged:] = rest
        for old, new in zip(before, rest, strict=False):
            if type(new) is not bytes or new != old:
                break
            unchanged += 1
        return None if unchanged == count == len(value) else unchanged


class Half:
    """A node or its twin, with a record (`agreed`) of the attribute values that the other side last saw."""

    def __init__(self, node: Node, in_search: bool) -> None:
        self.node, self.in_search = node, in_search
        self.agreed: dict[str, Packed | Log] = {}
        self.is_idle = False  # if true, no code in this process changes the node, so `changes` need not look

    def _change(self, name: str, value: object) -> Parts | None:
        """Return (name, count of unchanged list items, encoded rest) for an attribute; None if unchanged."""
        before = self.agreed.get(name)
        if type(value) is list and len(value) >= LONG:
            log = self.agreed[name] = before if type(before) is Log else Log()
            unchanged = log.update(value)
            return None if unchanged is None else (name, unchanged, packed(value[unchanged:]))
        now = self.agreed[name] = packed(value)
        return None if type(now) is bytes and now == before else (name, 0, now)

    def changes(self) -> Packed | None:
        """Return the names of all attributes and their changes, encoded; None if nothing has changed."""
        if self.is_idle:
            return None
        state = vars(self.node)
        updates = tuple(filter(None, map(self._change, state, state.values())))
        if len(self.agreed) != len(state):
            self.agreed = {name: self.agreed[name] for name in state}
        elif not updates:
            return None
        return packed((tuple(state), updates))

    def apply(self, changes: Packed | None) -> None:
        """Take the changes of the other half. An unchanged attribute stays the same object."""
        if changes is not None:
            state, (names, updates) = vars(self.node), unpacked(changes)
            for name, unchanged, data in updates:
                rest = unpacked(data, self.in_search)
                state[name] = state[name][:unchanged] + rest if unchanged else rest
                self._change(name, state[name])
            if names != tuple(state):
                now = {name: state[name] for name in names}
                self.agreed = {name: self.agreed[name] for name in names}
                state.clear()
                state.update(now)

    def ask(self, link: Link, what: str, /, *args: object, **named: object) -> object:
        """Call the other half, which replies through `answer`. Changed attributes travel both ways."""
        changes, result, error = link.ask(what, self.changes(), *args, **named)
        self.apply(changes)
        if isinstance(error, AttributeError) and result:
            error.obj, error.name = self.node, result
        if error is not None:
            raise error
        return result

    def answer(self, changes: Packed | None, call: Callable[[], object]) -> Parts:
        """Apply the other half's changes, and make a call.

        Return the changes made by the call, its result (or the name of a missing attribute), and its
        exception.
        """
        self.apply(changes)
        try:
            result = call()
        except (Exception, SystemExit) as error:  # noqa: BLE001 - raised again in the calling process
            missing_attribute = (
                error.name if isinstance(error, AttributeError) and error.obj is self.node else None
            )
            return self.changes(), missing_attribute, error
        return self.changes(), result, None


# In the learner's process


class _TwinDraws:
    """The draws of distributions in a twin's run. Their key comes from the judge when it is first needed."""

    def __init__(self, random: Random) -> None:
        self._random = random

    @functools.cached_property
    def _draws(self) -> draws.Draws:
        return draws.Draws(self._random.getrandbits(64))

    def draw_one(self, distribution: draws.Drawable) -> float:
        return self._draws.draw_one(distribution)

    def draw_many(self, distribution: draws.Drawable, n: int) -> FloatArray:
        return self._draws.draw_many(distribution, n)


class TwinStage:
    """Replaces the stage (a node's interface to the simulator) for a twin, and forwards to the judge."""

    def __init__(self, link: Link, setting: Parts) -> None:
        self.link = link
        self.names, self.servers, senders, params, own, reserved, self.in_search = setting
        self.numbers = {name: k for k, name in enumerate(senders)}
        self.params = GivenParams({name: unpacked(data) for name, data in params}, own, reserved)
        host: Any = types.SimpleNamespace(**{name: functools.partial(self._act, name) for name in ACTIONS})
        self.host = host
        self.random = SearchedRandom(host) if self.in_search else Random(host)
        self.draws = self.random if isinstance(self.random, SearchedRandom) else _TwinDraws(self.random)
        self.twins: dict[str, Half] = {}
        self.next_call_ids: dict[str, int] = {}
        self.stepping: Node | None = None
        self.sheltered: dict[str, object] = {}  # as in Stage

    now = property(lambda self: self.host.now())
    wall = property(lambda self: self.host.wall())

    def expect_tasks(self) -> None:
        """Do nothing: each call of a twin that waits is isolated anew."""

    def expect_cancellations(self) -> None:
        """Do nothing: a twin always notes where its coroutines are created."""

    def _act(self, name: str, *args: object) -> object:
        return self.link.ask("host", name, packed(args))

    def persist(self, node: Node, names: Sequence[str]) -> None:
        """Ask the grading process to run `Stage.persist` for the node."""
        self.twins[node.id].ask(self.link, "persist", tuple(names))

    def record(self, name: str, value: float) -> None:
        """Do nothing: no grade depends on what a solution says about itself."""

    def stop(self) -> NoReturn:
        """Refuse, because a solution could otherwise end a run before the faults that test it."""
        raise RuntimeError(GRADED_STOP)

    def start_again(self, node: Node) -> object:
        """Ask the grading process to run `Stage.start_again` for the node."""
        self.sheltered = dict(vars(node))
        try:
            self.twins[node.id].ask(self.link, "start_again")
        finally:
            self.sheltered = {}
        return start_handler(node, None)


def _override(node: Node, name: str, /, *args: object, **named: object) -> object:
    stage = node._dl_stage
    return stage.twins[node.id].ask(stage.link, "override", name, *args, **named)


def twin_class(kind: type[Node], methods: Sequence[str], constants: Parts) -> type:
    """Subclass the learner's class with a grader's constants, and with methods that call the judge."""
    kind = enclose(kind)
    calls = {name: functools.partialmethod(_override, name) for name in methods}
    return type(kind.__name__, (kind,), calls | dict(constants)) if calls or constants else kind


def outline(kind: type[Node]) -> Parts:
    """Return a node class's methods, other members, words of code and first async handler, all by name.

    Raises the same errors for an invalid class as a cluster would.
    """
    mistakes.check_class(kind)
    enclosed_members = mirrors.members(enclose(kind), Node.__mro__)
    class_members = {key: value for key, value in enclosed_members.items() if not key.startswith("__")}
    if hasattr(kind, "__getattr__"):  # handlers may be created dynamically, so only the twin can look them up
        class_members["on_message"] = kind.on_message
    if enclose(kind) is not kind:  # only the twin has the tasks
        class_members["_dl_find_failure"] = kind._dl_find_failure
    methods = tuple(name for name, member in class_members.items() if mirrors.is_method(member))
    words = tuple(mistakes.mentioned([kind]))
    return methods, tuple(class_members.keys() - methods), words, find_async_handler(kind)


def _use(node: Node, kind: type[Node], name: str, is_call: bool, /, *args: object, **named: object) -> object:
    member = next(vars(base)[name] for base in enclose(kind).__mro__ if name in vars(base))
    bound = member.__get__(node, type(node)) if hasattr(member, "__get__") else member
    with contextlib.nullcontext() if enclose(kind) is kind else _isolated_step(node):
        result = bound(*args, **named) if is_call else bound
        run_new_tasks(node)
    if node._dl_stage.in_search and node._dl_tasks is not None and node._dl_tasks.runners:
        raise TypeError(CANNOT_WAIT.format(f"{kind.__name__} has a task"))
    return result


@contextlib.contextmanager
def _isolated_step(node: Node) -> Iterator[None]:
    stage = node._dl_stage
    outer_node, stage.stepping = stage.stepping, node
    try:
        with isolation.isolated():
            isolation.enter(stage, has_tasks=True)
            yield
    finally:
        stage.stepping = outer_node


class Twins:
    """The twins in the learner's process, for the simulation that began most recently."""

    stage: TwinStage | None = None

    def __init__(self, link: Link) -> None:
        self.link = link
        link.services |= {"begin": self._begin, "twin": self._twin}

    def _begin(self, *setting: object) -> None:
        for half in self.stage.twins.values() if self.stage else ():
            end_node(half.node)
        self.stage = TwinStage(self.link, setting)

    def _twin(
        self, changes: Packed | None, name: str, fresh: type[Node] | None, /, *use: Any, **named: object
    ) -> Parts:
        stage = self.stage
        assert stage is not None
        if fresh is not None:
            if name in stage.twins:  # it has crashed
                end_node(stage.twins[name].node)
            node = object.__new__(fresh)
            node._dl_id, node._dl_stage, node._dl_tasks = name, stage, None
            node._dl_params = Params(stage.params)
            node._dl_peers = tuple(other for other in stage.servers if other != name)
            node_class: type = fresh
            node._dl_has_sizes = mistakes.sizes_messages(node_class)
            stage.twins[name] = Half(node, stage.in_search)
        half = stage.twins[name]
        with draws.taken_from(stage.draws):
            return half.answer(changes, functools.partial(_use, half.node, *use, **named))


# In the judge


class _Member:
    def __init__(self, nodes: Nodes, name: str, is_method: bool) -> None:
        self._nodes, self.__name__, self._is_method = nodes, name, is_method

    def __get__(self, node: Node | None, _kind: type) -> object:
        if self._is_method:
            return self if node is None else types.MethodType(self, node)
        return getattr(self._nodes.mirror, self.__name__) if node is None else self(node)

    def __call__(self, node: Node, /, *args: object, **named: object) -> object:
        return self._nodes.use(node, self.__name__, self._is_method, *args, **named)


class Nodes:
    """Builds `kind`, a subclass of `dl.Node` that forwards to the learner's class in the other process."""

    def __init__(self, link: Link, mirror: type, base: type[Node]) -> None:
        self.link, self.mirror = link, mirror
        methods, others, words, async_handler = link.run(outline, mirror)
        names: dict[str, object] = {k: _Member(self, k, k in methods) for k in (*methods, *others)}
        # A cluster looks for the names of its parameters in the code of its nodes.
        code = (lambda: None).__code__.replace(co_consts=(None, *map(str, words)))
        names |= {"_dl_words": types.FunctionType(code, {}), "_dl_link": link}
        names["_dl_async_handler"] = async_handler
        self.kind = type(mirror.__name__, (base,), names)
        link.alias(self.kind, mirror)
        self._stage: Any = None
        self._halves: dict[str, Half] = {}
        self._active: list[Half] = []
        self._twin_classes: dict[type, tuple[type, tuple[str, ...]]] = {}
        link.services |= {"host": self._of_host, "override": self._override}
        link.services |= {"persist": self._persist, "start_again": self._start_again}

    def _twin_class(self, kind: type) -> tuple[type, tuple[str, ...]]:
        """Return the class for twins of `kind`, and the method names that a grader's subclass adds."""
        if kind not in self._twin_classes:
            added = {
                name: member
                for name, member in mirrors.members(kind, self.kind.__mro__).items()
                if not name.startswith("__") and inspect.getattr_static(kind, name) is member
            }
            methods = tuple(name for name, member in added.items() if mirrors.is_method(member))
            constants = tuple(
                item for item in added.items() if not hasattr(item[1], "__get__") and item[0] not in methods
            )
            self._twin_classes[kind] = self.link.run(twin_class, self.mirror, methods, constants), methods
        return self._twin_classes[kind]

    def use(self, node: Node, /, *use: object, **named: object) -> object:
        """Call or read a member of the learner's class on the twin of a node."""
        stage, fresh = node._dl_stage, None
        in_search = isinstance(stage, ExploredStage)
        if stage is not self._stage:
            self._stage, self._halves = stage, {}
            given = stage.params
            params = tuple((name, packed(value)) for name, value in given.values.items())
            ids = tuple(stage.names), stage.servers, tuple(stage.senders)
            self.link.ask("begin", *ids, params, given.own, given.reserved, in_search)
        half = self._halves.get(node.id)
        if half is None or half.node is not node:
            half = self._halves[node.id] = Half(node, in_search)
            fresh = self._twin_class(type(node))[0]
        self._active.append(half)
        try:
            return half.ask(self.link, "twin", node.id, fresh, self.mirror, *use, **named)
        finally:
            self._active.pop()
            half.is_idle = type(node) is self.kind and not stage.sheltered
            # After a restart, send the persisted attributes to the twin again, even if their values seem
            # unchanged.
            if stage.sheltered and use[0] == "on_start":
                half.agreed |= dict.fromkeys(stage.sheltered, b"")

    def _of_host(self, name: str, args: Packed) -> object:
        return _offered(self._active[-1].node._dl_stage.host, name, ACTIONS)(*unpacked(args))

    def _persist(self, changes: Packed | None, names: Sequence[str]) -> Parts:
        half = self._active[-1]
        return half.answer(changes, functools.partial(half.node._dl_stage.persist, half.node, names))

    def _start_again(self, changes: Packed | None) -> Parts:
        half = self._active[-1]
        half.is_idle = False
        return half.answer(changes, functools.partial(half.node._dl_stage.start_again, half.node))

    def _override(self, changes: Packed | None, name: str, /, *args: object, **named: object) -> Parts:
        half = self._active[-1]
        method = _offered(half.node, name, self._twin_class(type(half.node))[1])
        return half.answer(changes, functools.partial(method, *args, **named))


def _offered(owner: object, name: str, offered: Sequence[str]) -> Any:
    if type(name) is not str or name not in offered:
        raise AttributeError(f"a node cannot call {name!r}")
    return getattr(owner, name)
