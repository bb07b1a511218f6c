"""The result of `dl.search_schedules`: the verdict, how much was seen, and the schedule that fails."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Axes
from distlab._base.codes import Word
from distlab._base.release import RELEASE
from distlab._diagnostics.studies import HasWarnings, format_warnings
from distlab._inputs.choices import COIN, Choices, stamp_choices
from distlab._markup.report import Report, Table
from distlab._stage.opening import of_schedule
from distlab._stage.source import Traced
from distlab._studies.search.coverage import Coverage, listed
from distlab._studies.search.settings import (
    EXHAUSTIVE,
    INDEPENDENT,
    ONE_BY_ONE,
    OUT_OF_REACH,
    STEPS_DEFAULT,
    settings_of_a_search,
)
from distlab._traces.step_names import STEP, Steps, numbered
from distlab._traces.steps import StepTrace
from distlab._traces.trace import Trace

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._stage.scene import Scene
    from distlab._traces.diagram import Diagram

PROOF = " That is a proof for this scope."
SHOWN = 60  # steps in the summary
BROKEN, UNDECIDED, NOTHING_FOUND = "broken", "undecided", "nothing found"
SAMPLE_IS_COMPLETE = "only some schedules were tried"  # the limit of a strategy that has made all its runs
REPLAY = "replay"  # the strategy of a schedule that was given


class ScheduleSearch(HasWarnings):
    """The result of a search for a schedule that violates an invariant.

    Attributes
    ----------
    holds : bool or None
        True: no invariant is violated in any schedule of the scope. False: ``schedule`` violates
        ``broken``. None: a limit was reached first, or too little happened, and ``limit`` says which.
    broken, limit : str or None
    reached : dict
        For each condition of ``sometimes``, type of request, handler and kind of fault: the runs of a swarm
        in which it was true, succeeded, ran or struck. Other strategies give 1 or 0, and omit the faults.
        For a built-in model, it has only the faults.
    target, strategy : str
    scope : dict
        Every setting that was not at its default, as text; ``ignored`` names those without effect.
    tried : dict
        How many timeouts, crashes and other events one schedule may have, as text, defaults included.
    requests : str
        Which requests the clients make, in sentences. For a built-in small system, its size instead.
    ignored : dict
        The settings that were given and had no effect, each with the reason.
    caveats : list of str
        What else the search has left out, in sentences.
    states, generated, longest : int
        Different states; states reached, repetitions included; states on the longest shortest path.
        If a breadth-first search stops early, ``longest`` counts only the levels that it began to expand.
    runs, failures, first_failure : int
        Schedules that were run one by one, how many violated an invariant, and the first that did (from 1).
    crowded : bool
        Were messages lost because ``in_flight`` others were on their way? Then ``holds`` says nothing of what
        they could have done.
    collision : float
        Upper limit of the probability that two states were taken for one, which could hide a failure.
    seconds, memory : float, int
        Time, and largest memory in bytes.
    schedule : Choices
        The schedule that fails. ``str(schedule)`` is one line of text that repeats it.
    steps : list of str
        The same in words.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    _has_swarm = False  # whether the strategy "swarm" can search this target

    def __init__(
        self,
        target: str,
        model: str,
        strategy: str,
        scope: dict[str, str],
        outcome: dict[str, Any],
        seconds: float,
        coverage: Coverage | None = None,
    ) -> None:
        self._coverage = coverage or Coverage()
        self.target = target
        self.model = model
        self.strategy = strategy
        self.scope = scope
        self.caveats = list(self._coverage.caveats)
        self.holds = {"yes": True, "no": False}.get(outcome["verdict"])
        self.broken: str | None = outcome["broken"]
        self.limit: str | None = outcome["limit"] if self.holds is None else None
        self.crowded: bool = outcome["crowded"]
        for name in ("states", "generated", "longest", "runs", "failures", "first_failure", "found_length"):
            setattr(self, name, int(outcome[name]))
        self.collision = outcome["collision"]
        self.memory = int(outcome["bytes"])
        self.seconds = seconds
        self.cycle = int(outcome["cycle"])
        self._steps = outcome["steps"]
        self._rows = outcome["trace"]
        self._near = outcome["near"]
        self._next = outcome["next"]
        self._scene = outcome.get("scene")
        self.schedule = stamp_choices(np.array([choice for choice, _, _ in self._steps], np.uint64), RELEASE)

    states: int
    generated: int
    longest: int
    runs: int
    failures: int
    first_failure: int
    found_length: int
    _scene: bytes | None = None  # the recording of the schedule
    _coverage = Coverage()  # for results that were pickled without one

    _reached: Mapping[str, int] = MappingProxyType({})
    _gap = ""  # a clause on what never happened, if that leaves the search undecided
    _zeros: Sequence[str] = ()  # sentences on what else never happened

    def _set_reach(self, gap: str, counts: Mapping[str, int], zeros: Sequence[str] = ()) -> None:
        """Record what was reached. With a `gap`, a search that found no violation is undecided.

        One that is undecided already keeps its reason.
        """
        self._reached = counts
        if self.holds is False or self.strategy == REPLAY:
            return
        self._zeros = zeros
        if gap and self.conclusion != UNDECIDED:
            self.holds, self._gap = None, gap
            self.limit = f"no{gap[2:]}" if gap.startswith("No ") else gap

    @property
    def reached(self) -> dict[str, int]:
        """The counts of conditions, requests, handlers and faults, zeros included."""
        return dict(self._reached)

    @property
    def tried(self) -> dict[str, str]:
        """What could happen in one schedule, defaults included, as text."""
        return dict(self._coverage.tried)

    @property
    def requests(self) -> str:
        """Which requests the clients make, in a sentence."""
        return self._coverage.requests

    @property
    def ignored(self) -> dict[str, str]:
        """The settings that were given and had no effect, each with the reason."""
        return dict(self._coverage.ignored)

    @property
    def steps(self) -> list[str]:
        """The schedule in words, a line for each step."""
        return [words for _, _, words in self._steps]

    @property
    def possible(self) -> dict[str, Choices]:
        """After replaying a given schedule: each possible next step, in words, with the extended schedule.

        ``dl.search_schedules(..., schedule=found.possible[words])`` takes that step.
        """
        return {words: self.schedule + np.array([choice], np.uint64) for choice, words in self._next}

    @property
    def script(self) -> str:
        """The schedule as a numbered text; a cycle that repeats for ever is marked."""
        lines = [f"{k:3}  {words}" for k, words in enumerate(self.steps, 1)]
        if 0 <= self.cycle < len(lines):
            lines.insert(self.cycle, "     and then for ever:")
        elif self.cycle == len(lines) and self.cycle > 0:
            lines.append("     and then nothing is possible any more")
        return "\n".join([*lines, f"BROKEN: {self.broken}"] if self.broken else lines)

    @property
    def trace(self) -> Trace:
        """The schedule as a trace: its text, causal order and diagram.

        Its times only order the steps, except after a swarm, which simulates time.
        """
        if self._rows is None:
            return StepTrace([(who, words) for _, who, words in self._steps], self.broken, model=self.target)
        return Trace(self._rows, _core.trace_schema(self.model) or {}, model=self.model, about=self._about())

    def _about(self) -> dict[str, object]:
        parameters = ", ".join(f"{k} {v}" for k, v in self.scope.items())
        return {"parameters": parameters, "step": STEP, "steps": self._step_names()}

    def _step_names(self) -> Steps:
        advances = [choice >> 56 != COIN or self._rows is None for choice, _, _ in self._steps]
        return numbered((np.cumsum(advances) * STEP).tolist())

    def _captions(self) -> list[tuple[float, str]]:
        """Return (time in the trace, caption) for each step.

        In a protocol, a random choice (a coin flip) is added to the caption of the step before it.
        """
        captions: list[tuple[float, str]] = []
        for choice, _, step in self._steps:
            words = step if self._rows is None else step.replace(" < ", " gets ", 1)
            if choice >> 56 == COIN and self._rows is not None and captions:
                captions[-1] = (captions[-1][0], f"{captions[-1][1]}; {words}")
            else:
                captions.append(((len(captions) + 1) / 1000, words))
        return captions

    def _reason(self) -> str:
        return "The last steps repeat without end." if 0 <= self.cycle < len(self._steps) else ""

    def show(self) -> Scene:
        """The schedule as a moving picture, with a caption for each step."""
        if not self._steps:
            raise ValueError("no schedule fails, so there is nothing to show")
        trace = self.trace
        rows_and_schema = trace.as_states() if isinstance(trace, StepTrace) else (trace.array, trace.schema)
        recording = self._scene or Traced(self.target, *rows_and_schema)
        ending = f"An invariant is violated: {self.broken}." if self.broken else "No invariant is violated."
        ending = f"{ending} {self._reason()}".strip()
        return of_schedule(self.target, self.model, recording, self._captions(), ending, self._step_names())

    def diagram(self, **options: Any) -> Diagram:
        """The space-time diagram of the schedule; options as in ``Trace.diagram``."""
        return self.trace.diagram(**options)

    @overload
    def plot(self, ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the schedule in the graph of states, with what else was possible at each step.

        Parameters
        ----------
        ax : matplotlib axes, optional
            Where to draw; by default a new Picture is returned.
        slide : bool
            Make the figure 16:9, with large letters.
        """
        from distlab._studies.search import state_graph

        if not self._steps:
            raise ValueError("no schedule fails, so there is nothing to draw")
        return state_graph.draw(self._near, self.steps, ax, f"{self.target} · BROKEN: {self.broken}", slide)

    def summary(self) -> str:
        """Return the verdict, how much was seen, and the schedule, as text."""
        return self._report().text()

    def _report(self) -> Report:
        report = Report()
        report.paragraphs(
            str(self.verdict),
            *format_warnings(self.warnings, explained=["unused"] if self.ignored else []),
        )
        report.gap()
        report.table(Table(("", ""), self._facts(), width=100))
        if self._steps or self.broken:
            lines = self.script.splitlines()
            report.gap()
            report.listing("\n".join(lines if len(lines) <= SHOWN else [*lines[:SHOWN], "     ..."]))
        return report

    def _facts(self) -> list[tuple[str, str]]:
        rows = [("target", self.target), ("strategy", self.strategy)]
        named_in_verdict = {*self._coverage.presets, *self.ignored}
        chosen = {name: text for name, text in self.scope.items() if name not in named_in_verdict}
        rows += [("scope", listed(chosen) or "defaults")]
        if self.strategy == REPLAY:
            rows += [("steps that were possible", f"{self.generated - 1:,} of {self.found_length:,}")]
        else:
            rows += [("different states", f"{self.states:,}"), ("states reached", f"{self.generated:,}")]
        rows += self._more_rows()
        if self.strategy in EXHAUSTIVE:
            rows += [("longest way", f"{self.longest} states")]
            rows += [("two states taken for one", f"probability below {self.collision:.1g}")]
        elif self.strategy != REPLAY:
            rows += [("schedules", f"{self.runs:,}")]
        if self.failures:
            rows += [("failures", f"{self.failures:,}, the first in schedule {self.first_failure:,}")]
        rows += [("time", units.value_text(self.seconds, {"unit": "s", "display": "s", "name": "time"}))]
        if (
            self.holds is None
            and not (self.failures or self._gap)
            and self.runs > 0
            and self.strategy in INDEPENDENT
        ):
            bound = -math.expm1(math.log(0.05) / self.runs)
            rows += [("share of schedules that fail", f"below {bound:.2g} (95 %)")]
        return rows

    def _more_rows(self) -> list[tuple[str, str]]:
        return []

    @property
    def conclusion(self) -> str:
        """What the verdict begins with: "broken", "undecided" or "nothing found".

        A search is undecided if a limit has cut it short, or if it saw too little to check. That nothing was
        found is a proof only if ``holds`` is True.
        """
        if self.holds is False:
            return BROKEN
        return UNDECIDED if self.holds is None and (self._gap or self._is_undecided()) else NOTHING_FOUND

    def _is_undecided(self) -> bool:
        """Whether a search that has neither found a violation nor proved its scope fell short of its task."""
        return self.strategy != REPLAY and self.limit != SAMPLE_IS_COMPLETE

    @property
    def verdict(self) -> str:
        """The conclusion and the answer in its first sentence; then what was tried, left out and ignored."""
        return Word(f"{self.conclusion.capitalize()}: {' '.join(self._sentences())}", bool(self))

    def __bool__(self) -> bool:
        """Whether the search has proved its scope. Finding nothing in some schedules is not enough."""
        return bool(self.holds)

    def _sentences(self) -> list[str]:
        needs_scope = self.holds is not False and self.strategy != REPLAY  # a violation needs no scope
        return [self._answer(), *self._coverage.sentences(with_scope=needs_scope)]

    def _answer(self) -> str:
        if self.holds:
            lost = " Messages beyond in_flight were lost: a larger one may show more." if self.crowded else ""
            return " ".join(
                [f"No invariant is violated in any schedule of this scope.{lost or PROOF}", *self._zeros]
            )
        if self.holds is False:
            return f"A schedule of {len(self.schedule)} steps violates an invariant: {self.broken}."
        if self.strategy == REPLAY:
            return "This schedule violates no invariant."
        reason = f"{self._gap} in any schedule." if self._gap else f"{str(self.limit).capitalize()}."
        return " ".join([reason, *self._zeros, *self._out_of_reach(), *self._next_search()])

    def _next_search(self) -> list[str]:
        """The advice to try a swarm, if an exhaustive search has run into a limit and a swarm can run."""
        if self.strategy not in EXHAUSTIVE or not self._has_swarm:
            return []
        return ['dl.search_schedules(..., strategy="swarm") tries long runs with random faults instead.']

    def _out_of_reach(self) -> list[str]:
        """Return sentences on the schedules that this strategy cannot reach, however long it runs."""
        delays = self.scope.get("delays", settings_of_a_search()["delays"].default)
        sentences = (
            [OUT_OF_REACH[self.strategy].format(delays=delays)] if self.strategy in OUT_OF_REACH else []
        )
        if self.strategy == "pct" and self.target == "threads":
            sentences += ["Schedules that need more changes of priority than depth allows are out of reach."]
        steps = self.scope.get("steps_max", "none")
        steps_max = STEPS_DEFAULT if steps.lower() in ("none", "0") else float(steps)
        if self.strategy in ONE_BY_ONE and self.longest > steps_max:
            sentences += [f"Schedules were cut off after {self.longest - 1:,} steps (steps_max)."]
        return sentences

    def __repr__(self) -> str:
        detail = {True: ", holds in its scope", False: f": {self.broken}", None: ""}[self.holds]
        answer = self.conclusion + detail
        return f"<distlab search of {self.target}: {answer}, {self.states:,} states>"[:100]

    def _repr_html_(self) -> str:
        return self._report().html()
