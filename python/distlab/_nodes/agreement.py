"""The statements that nodes make with `Node.agree`: their text, and their comparison in a search.

Equal values have the same text, so only texts are compared. In a simulation, the core compares them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from distlab import _core
from distlab._base.checks import short
from distlab._nodes.message import Message, pack

INVARIANT = "nodes_agree"  # the name of the violated invariant, as in the core
SEPARATOR = "\0"  # between the subject and the value of a statement, as in the core
_WRITTEN_AS_THEY_ARE = frozenset({type(None), bool, int, str, bytes})


def write_statement(topic: str, key: object, value: object) -> str:
    """Join "TOPIC KEY" and "VALUE" by SEPARATOR. Raise TypeError unless both are plain data."""
    if type(topic) is not str or not topic or SEPARATOR in topic:
        raise TypeError(
            f'the topic must be text, as in agree("the leader of term", 3, "n0"), not {short(topic)}'
        )
    subject = topic if key is None else f"{topic} {_write_checked(key, 'the key of agree')}"
    return subject + SEPARATOR + _write_checked(value, "the value of agree")


def _write_checked(value: object, name: str) -> str:
    if type(value) in _WRITTEN_AS_THEY_ARE:
        return repr(value)
    try:
        return _write_plain(value)
    except (TypeError, RecursionError):
        _core.plain_encode(value, pack, True, name)  # its error names the part that is not plain data
        raise


def _write_plain(value: Any) -> str:
    """Return a value's canonical text.

    A tuple is written as a list, and a dict with its items sorted, as if it had been sent in a message.
    """
    kind = type(value)
    if kind in _WRITTEN_AS_THEY_ARE:
        return repr(value)
    if (kind is list or kind is tuple) and _WRITTEN_AS_THEY_ARE.issuperset(map(type, value)):
        return repr(list(value))
    if kind is float:
        return repr(int(value) if value.is_integer() else value)
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(_write_plain, value))}]"
    if isinstance(value, dict):
        items = [f"{_write_plain(key)}: {_write_plain(item)}" for key, item in value.items()]
        return f"{{{', '.join(sorted(items))}}}"
    if isinstance(value, (set, frozenset)):
        return f"{{{', '.join(sorted(map(_write_plain, value)))}}}" if value else "set()"
    if kind is Message:
        return f"message {_write_plain(pack(value))}"
    # Convert any other object that can be encoded as plain data, such as a NumPy number, and try again.
    decoded = _core.plain_decode(_core.plain_encode(value, pack, True))
    return _write_plain(decoded)


class Disagreement(NamedTuple):
    """Two statements about one subject, each with the id of the node that made it."""

    first: tuple[str, str]
    second: tuple[str, str]


def find_disagreement(
    ids: Sequence[str], statements_by_node: Iterable[frozenset[str]]
) -> Disagreement | None:
    """Return two statements that contradict each other, or None."""
    first_about: dict[str, tuple[str, str]] = {}
    for node_id, statements in zip(ids, statements_by_node, strict=True):
        for statement in sorted(statements):
            first = first_about.setdefault(statement.partition(SEPARATOR)[0], (node_id, statement))
            if first[1] != statement:
                return Disagreement(first, (node_id, statement))
    return None
