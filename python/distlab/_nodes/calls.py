"""The body of a request, and `Node.gather`: when the replies that a task waits for are enough."""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from numbers import Integral
from string import ascii_lowercase
from typing import TYPE_CHECKING, Any

from distlab._base.checks import plural, short
from distlab._core import Wait
from distlab._nodes.message import Message
from distlab._nodes.tasks import Tasks, make_timeout

if TYPE_CHECKING:
    from distlab._nodes.times import TimeOrRange
    from distlab._studies.quorums.systems import Quorums

    Need = int | Quorums | Sequence[Sequence[str]] | Callable[[list[Message]], object] | None


class Gathering(Wait):
    """The wait for enough replies to the same request."""

    __slots__ = ("answered", "is_enough", "replies")

    def __init__(self, is_enough: Callable[[Gathering], object]) -> None:
        self.gathers = True
        self.is_enough = is_enough
        self.replies: list[Message] = []
        self.answered: set[str] = set()  # as they were asked: another node may reply in their place

    def receive(self, tasks: Tasks, number: int, reply: Message) -> None:
        """Take the first reply to the request with this id."""
        self.replies.append(reply)
        self.answered.add(self.dests[(number - self.ids[0]) // tasks.id_step])
        try:
            is_enough = bool(self.is_enough(self))
        except Exception as error:  # noqa: BLE001 - the user's function failed, which the task is to see
            tasks.end_wait(self, None, error)
            return
        if is_enough:
            tasks.end_wait(self, self.replies, None)
        elif self.timer is None and len(self.replies) == len(self.dests):
            tasks.end_wait(self, None, self.make_error())  # it would wait for ever

    def make_error(self) -> TimeoutError:
        """Return the error for too few replies."""
        counts = f"{len(self.replies)} of {plural(len(self.dests), 'node')}"
        error: Any = make_timeout(f"{counts} replied to {self.type}, which is not enough")
        error.replies = self.replies
        return error


def make_body(type_or_body: str | Mapping[str, Any], fields: dict[str, Any]) -> dict[str, Any]:
    """Return the body of a request, from a type or a whole body, and further fields."""
    if "msg_id" in fields:
        raise TypeError("call and gather choose the msg_id; to use your own, use send")
    if type(type_or_body) is not str and isinstance(type_or_body, Mapping):
        return {**type_or_body, **fields}
    fields["type"] = type_or_body
    return fields


async def gather(
    tasks: Tasks, dests: Iterable[str], body: dict[str, Any], need: Need, timeout: TimeOrRange | None
) -> list[Message]:
    """Send a request to several nodes, and return the replies once they are enough."""
    asked = _list_destinations(dests)
    if need is None or (isinstance(need, Integral) and not isinstance(need, bool)):
        count = len(asked) if need is None else int(need)
        if not 0 <= count <= len(asked):
            raise ValueError(f"gather cannot get need={count} replies from {plural(len(asked), 'node')}")
        wait = Gathering(lambda gathering: len(gathering.replies) >= count)
        if count == 0:
            tasks.send_requests(wait, tuple(asked), body, None)
            tasks.end_wait(wait, None, None)
            return []
    elif callable(need):
        wait = Gathering(_make_function_test(need))
        if not asked and need([]):
            return []
        if not asked and timeout is None:
            raise ValueError("gather has nobody to ask, and need is not met without replies")
    else:
        is_quorum = _make_quorum_test(need, tasks.node.node_ids)
        if not is_quorum(set(asked)):
            raise ValueError(f"gather asks {short(asked)}, which contain no quorum of {short(need)}")
        wait = Gathering(lambda gathering: is_quorum(gathering.answered))
    tasks.send_requests(wait, tuple(asked), body, timeout)
    await wait
    return wait.replies


def _list_destinations(dests: Iterable[str]) -> list[str]:
    if isinstance(dests, str) or not isinstance(dests, Iterable):
        raise TypeError(f"gather takes ids such as self.peers, not {short(dests)}; to ask one, use call")
    asked = list(dests)
    for dest in asked:
        if not isinstance(dest, str):
            raise TypeError(f'gather takes ids such as "n0", not {short(dest)}; for others, use create_task')
    if len(set(asked)) < len(asked):
        repeated = Counter(asked).most_common(1)[0][0]
        raise ValueError(f"gather would ask {repeated} twice and count it twice; name each node once")
    return sorted(asked) if isinstance(dests, (set, frozenset)) else asked


def _make_function_test(need: Callable[[list[Message]], object]) -> Callable[[Gathering], object]:
    """Return a test that calls `need` with a list of its own, which grows by each reply."""
    shown: list[Message] = []

    def is_enough(gathering: Gathering) -> object:
        shown.append(gathering.replies[-1])
        if len(shown) != len(gathering.replies):  # the function has changed the list
            shown[:] = gathering.replies
        return need(shown)

    return is_enough


def _make_quorum_test(need: Any, node_ids: tuple[str, ...]) -> Callable[[set[str]], bool]:
    """Return a function that says whether some nodes contain a quorum of a system, or of a list of them."""
    if hasattr(need, "is_quorum"):
        ids = _match_names(need.nodes, node_ids)
        return lambda answered: need.is_quorum([name for name in ids if ids[name] in answered])
    is_list = isinstance(need, (list, tuple)) and len(need) > 0
    if not is_list or not all(isinstance(quorum, (list, tuple, set, frozenset)) for quorum in need):
        raise TypeError(
            "need must be a count, a system of dl.quorums, its reads or writes, or a function of the "
            f"replies, not {short(need)}"
        )
    quorums = _translate_quorums(tuple(map(tuple, need)), node_ids)
    return lambda answered: any(quorum <= answered for quorum in quorums)


@functools.lru_cache(maxsize=32)
def _translate_quorums(
    quorums: tuple[tuple[str, ...], ...], node_ids: tuple[str, ...]
) -> list[frozenset[str]]:
    ids = _match_names(dict.fromkeys(name for quorum in quorums for name in quorum), node_ids)
    return [frozenset(ids[name] for name in quorum) for quorum in quorums]


def _match_names(names: Collection[str], node_ids: Sequence[str]) -> dict[str, str]:
    """Return the id for each name in a quorum system. The names are ids, or a, b, ... in order."""
    by_letter = dict(zip(ascii_lowercase, node_ids, strict=False))
    if all(name in by_letter for name in names):
        return {name: by_letter[name] for name in names}
    if set(names) <= set(node_ids):
        return {name: name for name in names}
    raise ValueError(
        f"the quorums have the nodes {short(list(names))}, but the cluster has {node_ids[0]} to "
        f"{node_ids[-1]}; name them by these ids, or a, b, c, ... in their order"
    )
