"""Runs and searches for the graders of a `dl.Node`. Limits are in steps, so grades are repeatable."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, ParamSpec

from distlab import _core
from distlab._base.checks import plural
from distlab._nodes.search_stage import NotSearchableError
from distlab._studies.search.node_search import ClusterSearch
from distlab._studies.search.node_swarm import ClusterSwarm
from distlab._studies.search.schedules import search_schedules
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import hidden_draws, varied

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.run import ClusterRun

Answer = ParamSpec("Answer")  # a grader's parameters: a node class, or a rule that nodes follow

RUN_STEPS = 400_000  # as `Cluster.run` counts them: about 50,000 calls of a handler
# A swarm is a batch of runs with random faults. Each run stops after this many steps or a tenth of the
# swarm's budget, whichever is more, so that one busy run cannot use up the budget.
SWARM_RUN_STEPS = 10_000
STATES_MAX = 100_000  # of a search of all schedules
ENDS = "Every run ends within its limit of steps"
SEARCHABLE = "All schedules of the solution can be searched"
TOO_BUSY = (
    "The nodes took far more steps than a solution needs. Look for messages that answer each other without "
    "end, for a resend on every reply, or for a very short timer."
)


def run_limited(cluster: Cluster, seed: int, steps: int = RUN_STEPS) -> ClusterRun:
    """Run the cluster, raising BudgetError after `steps`. `refuses_endless_runs` makes that a verdict."""
    return cluster.run(seed=seed, budget={"steps": steps})


def search_limited(cluster: Cluster, **scope: int) -> ClusterSearch:
    """Search all schedules within `scope`. Raises BudgetError at STATES_MAX states without a violation."""
    search = search_schedules(cluster, strategy="breadth_first", scope=scope, states_max=STATES_MAX)
    assert isinstance(search, ClusterSearch)
    if search.states >= STATES_MAX and not search.broken:
        raise _core.BudgetError(f"the search has not ended after {STATES_MAX} states")
    return search


def refuses_endless_runs(grader: Callable[Answer, Finding]) -> Callable[Answer, Finding]:
    """Decorate a grader, so that reaching a limit of steps, or a refusal of the search, is a wrong answer."""

    @functools.wraps(grader)
    def limited(*arguments: Answer.args, **keywords: Answer.kwargs) -> Finding:
        try:
            return grader(*arguments, **keywords)
        except _core.BudgetError:
            return Finding(Goal(ENDS, False), note=TOO_BUSY)
        except NotSearchableError as error:
            note = f"This task is graded on all schedules: {error.reason}."
            return Finding(Goal(SEARCHABLE, False), note=note)

    return limited


def check_by_swarm(
    cluster: Cluster, goals: Sequence[Goal], aim: str, *, written: str, steps: int, **settings: object
) -> Finding:
    """Test the cluster in random runs for `steps` steps, and return `goals` plus a goal named `aim`.

    `written` is Python source that builds the cluster, for the line that repeats the search. `settings`
    restrict the random runs.
    """
    limits = {"budget": {"steps": steps}, "steps_max": max(steps // 10, SWARM_RUN_STEPS)}
    swarm = search_schedules(cluster, strategy="swarm", seed=varied(1), threads=1, scope=limits | settings)
    assert isinstance(swarm, ClusterSwarm)
    if swarm.stopped:
        raise KeyboardInterrupt  # a swarm that the reader has stopped must not count as a pass
    if swarm.conclusion == "undecided":
        return Finding(*goals, Goal(aim, None), note=str(swarm.verdict))
    if not swarm.broken:
        note = f"Nothing found in {swarm.runs} runs with mixed faults. That is a test, and no proof."
        return Finding(*goals, Goal(aim, True), note=note)
    note = f"{swarm.why}\n\nThe picture shows the run, shortened to {plural(len(swarm.steps), 'step')}."
    if hidden_draws() is None:  # a hidden seed must stay hidden
        keywords = "".join(f", {name}={value!r}" for name, value in (limits | settings).items())
        note += f' To list them: `print(dl.search_schedules({written}, strategy="swarm"{keywords}).script)`'
    return Finding(*goals, Goal(aim, False), run=swarm.plot(), note=note)


def refute(search: ClusterSearch, goals: Sequence[Goal]) -> Finding:
    """Return the finding for a search of all schedules that gave no proof, with its counterexample if any."""
    picture = search.plot() if search.broken and search.steps else None
    return Finding(*goals, run=picture, note=search.why or str(search.verdict))
