"""What the nodes did in a run or a search, and when that is too little for a verdict.

A single run applies the same rule to itself, in engine/protocol/hosted/hosted_reach.c.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from distlab._base.wait_words import describe_timer
from distlab._base.word_lists import join_words
from distlab._nodes import mistakes, promises
from distlab._nodes.node import spell_handler
from distlab._nodes.stage import RESTART, Stage
from distlab._nodes.waiting_tasks import has_waiting_task

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

UNDER_FAULTS = "request under faults"  # DLAB_HOSTED_UNDER_FAULTS
SERVED_LATE = "No request succeeded before the faults ended"


class Tally(NamedTuple):
    """Requests of one sort. `enough` tries without a success leave a search undecided, unless it is 0."""

    name: str
    tried: int
    succeeded: int
    enough: int


class Seen(NamedTuple):
    """What happened in one run of a swarm, or anywhere in another search."""

    handlers: frozenset[str]
    conditions: frozenset[str]
    requests: tuple[Tally, ...]
    has_handled: bool  # any message or timer, also one that ends the wait of a task
    is_waiting: bool  # a task has not ended


class ObservedStage(Stage):
    """A stage that notes which handlers run. `observe` must be called before the first step."""

    def observe(self) -> None:
        """Begin to note the steps."""
        self.delivered, self.fired = set(), set()
        self._has_restarted = False
        self._was_waiting = False

    def close(self) -> None:
        """Note whether a task waits, before all are closed."""
        self._was_waiting = has_waiting_task(self.nodes)
        super().close()

    def _renew(self, event: int, k: int) -> None:
        self._has_restarted |= event == RESTART
        super()._renew(event, k)

    def list_seen(self, requests: Iterable[Tally]) -> Seen:
        """What has happened so far, with these tallies of the clients."""
        handlers = set(map(spell_handler, self.delivered))
        if self.delivered:
            handlers.add("on_message")
        if any(describe_timer(name.removeprefix("_"), "fire") is None for name in self.fired):
            handlers.add("on_timer")
        if self._has_restarted:
            handlers.add("on_restart")
        conditions = frozenset(self.sometimes.names) - self.sometimes.awaited.keys()
        has_handled = bool(self.delivered or self.fired)
        return Seen(frozenset(handlers), conditions, tuple(requests), has_handled, self._was_waiting)


def _list_classes(cluster: Cluster) -> list[type]:
    return [kind for kind in dict.fromkeys(cluster.nodes) if isinstance(kind, type)]


@dataclass
class Reach:
    """The sum of what was seen. Handlers, conditions and `succeeded` count runs; `tried` counts requests."""

    handlers: Counter[str] = field(default_factory=Counter)
    conditions: Counter[str] = field(default_factory=Counter)
    succeeded: Counter[str] = field(default_factory=Counter)
    tried: Counter[str] = field(default_factory=Counter)
    enough: Counter[str] = field(default_factory=Counter)
    has_handled: bool = False
    is_waiting: bool = False

    def add(self, seen: Seen) -> None:
        """Count one more run."""
        self.handlers.update(seen.handlers)
        self.conditions.update(seen.conditions)
        self.has_handled |= seen.has_handled
        self.is_waiting |= seen.is_waiting
        for name, tried, succeeded, enough in seen.requests:
            self.tried[name] += tried
            self.succeeded[name] += succeeded > 0
            self.enough[name] = max(self.enough[name], 1 if name == UNDER_FAULTS else enough)

    def find_gap(self, cluster: Cluster) -> str:
        """Why a search that has found no violation is undecided, as a clause; "" if it reached enough."""
        never_true = [name for name in promises.name_conditions(cluster) if not self.conditions[name]]
        classes = _list_classes(cluster)
        if gap := promises.describe_gap(classes, self.has_handled, self.is_waiting, never_true):
            return gap
        failed = [
            name
            for name, tried in self.tried.items()
            if not self.succeeded[name] and 0 < self.enough[name] <= tried
        ]
        if failed and not self.succeeded.total():
            return "No request was served"
        if types := [name for name in failed if name != UNDER_FAULTS]:
            return f"No {join_words(sorted(types), 'or')} succeeded"
        return SERVED_LATE if failed else ""

    def count_handlers(self, cluster: Cluster) -> dict[str, int]:
        """The count of each handler. One that got no event but may be called by other code is left out."""
        classes = _list_classes(cluster)
        counts = {name: self.handlers[name] for name in promises.list_handlers(classes)}
        called = set() if all(counts.values()) else mistakes.mentioned(classes)
        if "on_message" in counts and "getattr" in called:  # it may compute the name of any handler
            called = called | (counts.keys() - {"on_message", "on_timer", "on_restart"})
        return {name: count for name, count in counts.items() if count or name not in called}

    def report(self, cluster: Cluster, faults: dict[str, int]) -> tuple[dict[str, int], list[str]]:
        """Return the counts by name, and sentences on the handlers and requests whose count is 0."""
        handlers = self.count_handlers(cluster)
        requests = {name: self.succeeded[name] for name in sorted(self.tried) if name != UNDER_FAULTS}
        conditions = {name: self.conditions[name] for name in promises.name_conditions(cluster)}
        counts: dict[str, int] = {}
        groups = {"condition": conditions, "request": requests, "handler": handlers, "fault": faults}
        for group, members in groups.items():
            counts |= {f"{name} ({group})" if name in counts else name: n for name, n in members.items()}
        gap = self.find_gap(cluster)
        named = gap.replace(",", "").split()
        zeros = [
            f"Never {verb}: {', '.join(names)}."
            for verb, members in (("ran", handlers), ("succeeded", requests))
            if (names := [name for name, count in members.items() if count == 0 and name not in named])
        ]
        if gap == SERVED_LATE:
            zeros.append("If the nodes need longer to begin, raise duration.")
        return counts, zeros
