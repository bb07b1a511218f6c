"""What a cluster assumes of its faults, and what it promises beyond its invariants."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from distlab._base.checks import integer, one_of, short
from distlab._base.word_lists import join_words
from distlab._nodes.invariants import name_of
from distlab._nodes.node import Node

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.invariants import Invariant

KEYWORDS = ("down_max", "never_fail", "settled", "sometimes", "progress")
FUNCTIONS = ("settled", "sometimes")  # the keywords that take functions of the nodes
MAJORITY = "majority"
MAJORITY_PROGRESS = "majority_progress"  # what a swarm calls a violation of that promise
RECOVERING = "recovering"  # a node that shows this counts as down
ONLY_IN_SWARM = "only a swarm checks progress"


def take_promises(cluster: Cluster, keywords: dict[str, Any]) -> dict[str, Any]:
    """Remove the assumptions and promises from `keywords`, and return those that are not off, checked."""
    stated = {}
    for name in KEYWORDS:
        value = keywords.pop(name, None)
        if value is not None and (checked := _check(cluster, name, value)):
            stated[name] = checked
    if "settled" in stated and keywords.get("heal_time") in (0, "0", "0s"):
        raise ValueError("settled is checked after the faults have ended, so it needs a heal_time above 0")
    return stated


def _are_functions(value: object) -> bool:
    return callable(value) or (isinstance(value, (list, tuple)) and all(map(callable, value)))


def _check(cluster: Cluster, name: str, value: Any) -> object:
    if name == "down_max":
        if type(value) is int and value == 0:
            raise ValueError("down_max must be at least 1; crash_rate=0 excludes all crashes")
        return integer(name, value, 1, int(cluster.model.field("nodes").max))
    if name == "never_fail":
        return _check_ids(value, len(cluster.nodes))
    if name in FUNCTIONS:
        if not _are_functions(value):
            raise TypeError(f"{name} must be a list of functions of the nodes, not {short(value)}")
        return [value] if callable(value) else list(value)
    one_of(name, value, [MAJORITY])
    if cluster.workload is None:
        raise ValueError('progress="majority" is about clients, so it needs a workload; or use settled')
    return value


def _check_ids(ids: object, node_count: int) -> list[str]:
    ids = [ids] if isinstance(ids, str) else ids
    if not isinstance(ids, (list, tuple, set, frozenset)) or not all(isinstance(item, str) for item in ids):
        raise TypeError(f'never_fail must be a list of ids such as ["n0"], not {short(ids)}')
    numbers = {f"n{number}": number for number in range(node_count)}
    if unknown := sorted(set(ids) - numbers.keys()):
        raise ValueError(f"never_fail: there is no node {unknown[0]!r}; the ids are n0 to n{node_count - 1}")
    return sorted(set(ids), key=numbers.__getitem__)


def settled_of(cluster: Cluster) -> list[Invariant]:
    """The conditions that must hold in the end."""
    return list(cluster.promises.get("settled", ()))


def name_conditions(cluster: Cluster) -> dict[str, Invariant]:
    """The conditions that must be true at some time, by their names. A repeated name gets a number."""
    named: dict[str, Invariant] = {}
    for number, condition in enumerate(cluster.promises.get("sometimes", ()), 1):
        name = name_of(condition)
        named[f"{name} {number}" if name in named else name] = condition
    return named


def list_functions(cluster: Cluster) -> list[Invariant]:
    """The functions of `settled` and `sometimes`."""
    return [function for name in FUNCTIONS for function in cluster.promises.get(name, ())]


def list_handlers(classes: Sequence[type]) -> list[str]:
    """The handlers that these classes define. All nodes start, so on_start is left out."""
    names = {
        name
        for kind in set(classes)
        for name in dir(kind)
        if name.startswith("on_")
        and callable(getattr(kind, name))
        and getattr(kind, name) is not getattr(Node, name, None)
    }
    return sorted(names - {"on_start"})


def describe_gap(
    classes: Sequence[type], has_handled: bool, is_waiting: bool, never_true: Sequence[str]
) -> str:
    """A clause on what the nodes never did, or "". A handler or a waiting task expects input."""
    if not has_handled and (is_waiting or set(list_handlers(classes)) - {"on_restart"}):
        return "No message or timer was handled"
    return f"{join_words(never_true, 'or')} was never true" if never_true else ""


def assumptions_for_core(cluster: Cluster) -> tuple[int, bytes]:
    """Return down_max or 0, and a byte for each node that is 1 if it never fails."""
    spared = set(cluster.promises.get("never_fail", ()))
    flags = bytes(f"n{number}" in spared for number in range(len(cluster.nodes))) if spared else b""
    return cluster.promises.get("down_max", 0), flags


def is_recovering(was_recovering: bool, marks: Iterable[tuple[str, str]]) -> bool:
    """Whether a node is recovering after a step of an exhaustive search, which has left these marks."""
    shown = [text for kind, text in marks if kind == "state"]
    return shown[-1] == RECOVERING if shown else was_recovering


def for_host(cluster: Cluster) -> tuple[int, bytes, int, bool, bool] | None:
    """The argument `promises` of a Host."""
    if not cluster.promises:
        return None
    stated = cluster.promises
    return (
        *assumptions_for_core(cluster),
        len(settled_of(cluster)),
        "progress" in stated,
        "sometimes" in stated,
    )


def keyword_text(cluster: Cluster) -> str:
    """The assumptions and promises as keywords for a repr, each after a comma."""
    texts = {name: short(value, 30) for name, value in cluster.promises.items()}
    for name in texts.keys() & FUNCTIONS:
        texts[name] = f"[{', '.join(map(name_of, cluster.promises[name]))}]"
    return "".join(f", {name}={text}" for name, text in texts.items())


def describe_assumptions(cluster: Cluster) -> list[str]:
    """A sentence for a verdict on what the search has assumed; none if nothing."""
    stated = cluster.promises
    assumed = [f"{name}={stated[name]!r}" for name in ("down_max", "never_fail") if name in stated]
    return [f"It assumed {' and '.join(assumed)}."] if assumed else []


def describe_swarm(cluster: Cluster) -> list[str]:
    """Sentences for the verdict of a swarm that has found nothing."""
    sentences = describe_assumptions(cluster)
    if "progress" in cluster.promises:
        values = cluster.values()
        if values["loss"] or values["corrupt"] or cluster.settings.get("links") is not None:
            sentences.append("Progress was not checked, because your links may lose messages for ever.")
    return sentences


def describe_exhaustive(cluster: Cluster) -> list[str]:
    """Sentences for the verdict of an exhaustive search that has found nothing."""
    left_out = "clock faults, settled" if "settled" in cluster.promises else "clock faults"
    return [*describe_assumptions(cluster), f"Only a swarm checks {left_out} and progress."]
