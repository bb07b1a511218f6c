"""For graders of policies: a run of the reader's policy in the engine, as the attempts of each call."""

from __future__ import annotations

import inspect
from collections import defaultdict
from collections.abc import Callable
from typing import Any, NamedTuple

from distlab._base import function_source
from distlab._base.stand_in import beside_code
from distlab._engine.run import run as simulate
from distlab._outputs.span_names import choices
from distlab.lesson._finding import Finding
from distlab.lesson.graders.seeds import varied


class Attempt(NamedTuple):
    """An attempt as its caller saw it. `status` is that of the table `spans`, such as "ok" or "timeout"."""

    start: float
    end: float
    status: str
    low_priority: bool


def calls(**params: Any) -> list[list[Attempt]]:
    """All calls to a single service of `services.graph`, in the order in which they began."""
    traced: dict[str, Any] = {"keep": "spans", "span_sampling": 1, "spans_max": 10**6, "warmup_fraction": 0}
    run = simulate("services.graph", **params, **traced, seed=varied(1))
    spans, names = run.table("spans"), choices(run, "spans", "status")
    rows = spans[spans["attempt"] > 0][["trace", "start", "end", "status", "priority"]].tolist()
    attempts_by_trace = defaultdict(list)
    for trace, start, end, status, priority in rows:
        attempts_by_trace[trace].append(Attempt(start, end, names[status], priority > 0))
    return list(attempts_by_trace.values())


@beside_code
def _digest(function: Callable[..., object]) -> str:
    return function_source.digest_body(function.__code__)


def unanswered(policy: object, method: str, starter: Callable[..., object]) -> Finding | None:
    """Return a finding without a verdict if the policy's `method` is still the task's `starter` code."""
    function = getattr(policy, method, policy)
    if inspect.isfunction(function) and _digest(function) == _digest(starter):
        return Finding(note=f"`{method}` still has the rule that we gave you. Change it, and run the cell.")
    return None
