"""Invariants: the user's functions of the states of all nodes, in a simulation and in a search."""

from __future__ import annotations

import operator
from collections.abc import Callable, Coroutine, Iterator, Mapping, Sequence
from typing import Any, NoReturn

from distlab import _core
from distlab._base.checks import nearest, short
from distlab._nodes.message import pack
from distlab._nodes.node import OPTIONAL_METHODS, Node
from distlab._nodes.snapshot import find_changes, take_snapshot

Invariant = Callable[[Mapping[str, Any]], object]
# Gives the true time, and `now` and `wall` of the node with this id, in s.
ReadClocks = Callable[[str], tuple[float, float, float]]
CLOCKS = ("now", "wall")
EXPOSED_ATTRIBUTES = ("node_ids", "peers", "params")  # the attributes of Node that a View exposes


class View:
    """A node as an invariant sees it: its attributes, ``id``, ``running``, ``now`` and ``wall``.

    For a node that is down, the attributes are those at the moment of its crash.
    """

    __slots__ = ("__dict__", "_clocks", "_node", "id", "running")
    _clocks: ReadClocks
    _node: Node
    id: str
    running: bool

    def __init__(self, node: Node, running: bool, clocks: ReadClocks) -> None:
        object.__setattr__(self, "_clocks", clocks)
        for name, value in (("__dict__", vars(node)), ("_node", node), ("id", node.id), ("running", running)):
            object.__setattr__(self, name, value)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name in ("_node", "_clocks"):
            raise AttributeError(name)
        node_class = type(self._node)
        is_user_member = not hasattr(Node, name) or (
            name in (*OPTIONAL_METHODS, *CLOCKS)
            and getattr(node_class, name, None) is not getattr(Node, name)
        )
        if name in EXPOSED_ATTRIBUTES or (hasattr(node_class, name) and is_user_member):
            return getattr(self._node, name)
        if name in CLOCKS:
            _, now, wall = self._clocks(self.id)
            return now if name == "now" else wall
        suggestion = nearest(name, [*vars(self), "running"])
        hint = (
            f"did you mean {suggestion!r}?" if suggestion else "an invariant sees only what handlers have set"
        )
        raise AttributeError(f"{self.id} has no attribute {name!r}; {hint}")

    def __setattr__(self, name: str, value: object = None) -> NoReturn:
        raise AttributeError(f"an invariant cannot change {self.id}.{name}")

    __delattr__ = __setattr__

    def __repr__(self) -> str:
        state = ", ".join(f"{name}={short(take_snapshot(value), 40)}" for name, value in vars(self).items())
        return f"{self.id}({state})" + ("" if self.running else " down")


class Views(dict[str, View]):
    """What an invariant gets: the nodes by their ids, and the true time as ``now``."""

    __slots__ = ()

    @property
    def now(self) -> float:
        """The true time in s, which no node can read."""
        view = next(iter(self.values()))
        return view._clocks(view.id)[0]

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise TypeError("an invariant cannot change the nodes; work on dict(nodes)")

    __setitem__ = __delitem__ = __ior__ = clear = pop = popitem = setdefault = update = _refuse


def name_of(invariant: Invariant) -> str:
    """What an invariant is called in results."""
    return getattr(invariant, "__name__", type(invariant).__name__)


def find_violated(invariants: Sequence[Invariant], nodes: Mapping[str, View], count: int) -> tuple[int, str]:
    """Return the index of the first violated invariant and an explanation, or (-1, "") if all hold.

    `count` is the number of this check. The first 15 checks, and those whose number is a power of two, also
    verify that the invariants change no state.
    """
    call = _choose_call(count)
    for index, invariant in enumerate(invariants):
        try:
            answer = call(invariant, nodes)
            if answer is True or answer is None or _holds(answer):
                continue
            assertion_text = ""
        except AssertionError as error:
            assertion_text = str(error).partition("\nassert ")[0]  # pytest appends the expression
        except Exception as error:
            error.add_note(f"in the invariant {name_of(invariant)}, with {_format_states(nodes)}")
            raise
        return index, assertion_text or f"{name_of(invariant)} does not hold for {_format_states(nodes)}."
    return -1, ""


class Sometimes:
    """The conditions that must be true at some time. One that was true is not called again."""

    def __init__(self, conditions: Mapping[str, Invariant]) -> None:
        self.names = list(conditions)
        self.awaited = dict(conditions)

    def look(self, nodes: Mapping[str, View], count: int) -> None:
        """Call the conditions that were never true. `count` is as in `find_violated`."""
        for name, condition in list(self.awaited.items()):
            try:
                if _holds(_choose_call(count)(condition, nodes)):
                    del self.awaited[name]
            except AssertionError as error:
                raise TypeError(f"{name} of sometimes must return True or False, and not assert") from error
            except Exception as error:
                error.add_note(f"in the condition {name} of sometimes, with {_format_states(nodes)}")
                raise


def _choose_call(count: int) -> Callable[[Invariant, Mapping[str, View]], object]:
    return _call_guarded if count < 16 or count & (count - 1) == 0 else operator.call


def _call_guarded(invariant: Invariant, nodes: Mapping[str, View]) -> object:
    """Call an invariant, and raise RuntimeError if it has changed a node's state.

    A view refuses assignments, but its lists, sets, dicts and other objects are those of the node.
    """
    before = _capture_states(nodes)
    answer = invariant(nodes)
    after = _capture_states(nodes)
    changed = {name: new for name, new in after.items() if type(new) is not bytes or new != before.get(name)}
    for path, _ in find_changes(before, changed):
        if "._" not in path.partition(".")[2]:  # a private part of an object may be a cache
            raise RuntimeError(
                f"an invariant must not change {path}; work on a copy, as in a = a | b, and read a "
                "defaultdict with .get(key)"
            )
    return answer


def _capture_states(nodes: Mapping[str, View]) -> dict[str, object]:
    """Return the attributes by names like "n0.log": plain data as bytes, for speed; others as snapshots."""
    states: dict[str, object] = {}
    for view in nodes.values():
        for name, value in vars(view).items():
            try:
                states[f"{view.id}.{name}"] = _core.plain_encode(value, pack, True)
            except (TypeError, ValueError):
                states[f"{view.id}.{name}"] = take_snapshot(value)
    return states


def _holds(answer: object) -> bool:
    if isinstance(answer, str):
        advice = 'write assert condition, "text"'
    elif isinstance(answer, Iterator) or _is_list_of_truths(answer):
        advice = "put all(...) or any(...) around it"
    elif isinstance(answer, Coroutine):
        answer.close()
        advice = "write def, not async def"
    else:
        return bool(answer)
    raise TypeError(f"an invariant must return True or False, not {short(answer)}; {advice}")


def _is_list_of_truths(answer: object) -> bool:
    """Such a list is true even if all its items are false."""
    return isinstance(answer, (list, tuple)) and {type(item) for item in answer} == {bool}


def _format_states(nodes: Mapping[str, View], max_length: int = 600) -> str:
    text = ", ".join(map(repr, nodes.values()))
    return text if len(text) <= max_length else text[: max_length - 1] + "…"
