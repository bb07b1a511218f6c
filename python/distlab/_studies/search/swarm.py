"""The strategy "swarm" for any target: its settings, the call of the core, and what its result says."""

from __future__ import annotations

import ast
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.checks import integer, plural, short
from distlab._base.word_lists import join_words
from distlab._studies.search.coverage import Coverage, listed
from distlab._studies.search.result import REPLAY, ScheduleSearch
from distlab._studies.search.settings import SWARM, settings_of_a_search

if TYPE_CHECKING:
    from distlab._base.aliases import Array, JsonObject

Play = Callable[["JsonObject", object], "str | None"]  # simulates one run from its plan; see _core.swarm
Fetch = Callable[[bytes, int], "bytes | bool | None"]  # gets the tally of a run from other processes

RUN_STEPS_MAX = 2**20 - 1
RECIPE = 255  # a swarm's schedule begins with entries that have this value in their top byte
KINDS = {
    "crash": "crashes",
    "partition": "partitions",
    "pause": "pauses",
    "loss": "lost messages",
    "duplicate": "duplicated messages",
    "delay": "long delays",
    "clock": "jumps of wall clocks",
}
OF_RATES = {
    "restart": "crash_rate",
    "crash_disk": "crash_rate",
    "partition": "partition_rate",
    "pause": "pause_rate",
}
STEADY_CLOCKS = "If the protocol assumes that clocks never jump, say so with clock_jump=0."
OF_THE_SEARCH = ("runs_max", "steps_max", "budget", "shrink")  # settings that a replay does not use
UNLIMITED = ("timeouts", "operations")  # scope entries that a swarm ignores even if they are 0


def is_swarm_schedule(schedule: Array | None) -> bool:
    """Whether these choices are the schedule of a swarm."""
    return schedule is not None and len(schedule) > 0 and int(schedule[0]) >> 56 == RECIPE


@dataclass
class Limits:
    """What the user's settings ask of a swarm.

    ``for_core`` has keywords of ``_core.swarm``. ``ignored`` says why settings have no effect.
    """

    for_core: dict[str, Any] = field(default_factory=dict)
    ignored: dict[str, str] = field(default_factory=dict)


def _total_steps(budget: object) -> int:
    if not isinstance(budget, Mapping) or list(budget) != ["steps"]:
        raise TypeError(f'budget must be a dict such as {{"steps": 1_000_000}}, not {short(budget)}')
    return integer("budget: steps", budget["steps"], 1, 2**62)


def find_excluded_kind(name: str, value: object) -> str | None:
    """Return the kind of fault that this value of a setting switches off, or None. The core has the rule."""
    if value is None:
        return None
    return _core.swarm_excluded_by(name, isinstance(value, (int, float, np.number)) and bool(value == 0))


def read_limits(options: Mapping[str, Any], parameters: Mapping[str, Any], steps: int, seed: int) -> Limits:
    """Read the settings of the search (`options`) and the target's given `parameters`, in SI units.

    `steps` is the total number of steps to use if the user has set no limit.
    """
    limits = Limits()
    search_fields = settings_of_a_search()
    settings = {**parameters, **options}
    for name, value in options.items():
        if find_excluded_kind(name, 0):
            if integer(name, value, 0, 2**62) > 0:
                limits.ignored[name] = "a swarm does not count them; 0 turns them off"
        elif (
            name in search_fields
            and name not in ("runs_max", "steps_max", "shrink")
            and (value or name in UNLIMITED)
        ):
            limits.ignored[name] = f"not used by the strategy {SWARM}"
    for name, rate in OF_RATES.items():
        if name in parameters and not parameters.get(rate):
            limits.ignored[name] = f"used only with {rate}; a swarm draws its own faults"
    if parameters.get("reorder") == 0:
        limits.ignored["reorder"] = 'delays change the order too; ordering="fifo" keeps it'

    excluded = filter(None, (find_excluded_kind(name, value) for name, value in settings.items()))
    shrink = options.get("shrink", True)
    if shrink not in (True, False):
        raise TypeError(f"shrink must be True or False, not {short(shrink)}")
    limits.for_core = {"seed": seed, "excluded": tuple(excluded), "shrink": bool(shrink), "steps_max": steps}
    if options.get("runs_max") is not None:
        limits.for_core |= {"runs_max": integer("runs_max", options["runs_max"], 1, 10**12), "steps_max": 0}
    if options.get("budget") is not None:
        limits.for_core["steps_max"] = _total_steps(options["budget"])
    if options.get("steps_max") is not None:
        limits.for_core["run_steps_max"] = integer("steps_max", options["steps_max"], 1, RUN_STEPS_MAX)
    for name in ("duration", "heal_time"):
        limits.for_core[name] = parameters.get(name) or 0.0
    return limits


def find_ignored_by_replay(
    keywords: Mapping[str, Any], limits: Limits, schedule: Array, outcome: JsonObject
) -> dict[str, str]:
    """Return the keywords of a replay that its schedule overrides, each with the reason.

    A schedule keeps what is written in it. Only its time to heal can change, and only to a longer one.
    `outcome` is the core's result of the replay.
    """
    plan = outcome["plan"]
    excluded_anew = set(limits.for_core["excluded"]) - set(outcome["excluded"]) - {"delay"}
    ends_in_faults = not outcome["settles"] and int(schedule[-1]) >> 56 != RECIPE
    ignored = {}
    for name, value in keywords.items():
        seconds = limits.for_core.get(name)
        if name in OF_THE_SEARCH:
            ignored[name] = "a replay searches nothing"
        elif find_excluded_kind(name, value) in excluded_anew:
            ignored[name] = "a schedule keeps its faults"
        elif name == "duration" and seconds and not math.isclose(seconds, plan[name]):
            ignored[name] = f"a schedule keeps its duration, {seconds_text(plan[name])}"
        elif name == "heal_time" and seconds and ends_in_faults:
            ignored[name] = "this schedule ends before its faults do"
        elif name == "heal_time" and seconds and not math.isclose(seconds, plan[name]):
            ignored[name] = f"a schedule keeps its time to heal, {seconds_text(plan[name])}, or gets more"
    return ignored


def run_swarm(play: Play, limits: Limits, fetch: Fetch | None = None) -> JsonObject:
    """Run the core's swarm search. After Ctrl-C or a cancelled token, return the result so far."""

    def play_or_stop(plan: JsonObject, run: object) -> str | bool | None:
        try:
            return play(plan, run)
        except (KeyboardInterrupt, _core.Cancelled):
            return False

    return _core.swarm(play_or_stop, **limits.for_core, fetch=fetch)


def _as_python(name: str, value: object) -> str:
    """The value of a keyword as the user would write it. Classes and functions go by their names.

    A value whose repr is not valid Python, such as a table, is written as a variable named after the keyword.
    """
    if isinstance(value, (np.generic, np.ndarray)) and value.dtype.names is None:
        value = value.tolist()
    text = repr(value)
    if isinstance(value, (list, tuple)) and all(hasattr(item, "__name__") for item in value):
        text = f"[{', '.join(item.__name__ for item in value)}]"
    try:
        ast.parse(text, mode="eval")
    except SyntaxError:
        return name
    return text


def write_call(target: str, keywords: Mapping[str, object], schedule: object) -> str:
    """The line of Python that replays a schedule. `target` is the text of its first argument."""
    in_schedule = (*OF_THE_SEARCH, "duration", "heal_time")
    needed = {name: value for name, value in keywords.items() if name not in in_schedule}
    arguments = "".join(f", {name}={_as_python(name, value)}" for name, value in needed.items())
    return f'dl.search_schedules({target}{arguments}, schedule="{schedule}")'


def seconds_text(seconds: float) -> str:
    return units.value_text(seconds, {"unit": "s", "display": "s", "name": "time"})


class SwarmSearch(ScheduleSearch):
    """The result of a swarm: a ScheduleSearch with some more attributes.

    Attributes
    ----------
    holds : False or None
        None: no run has failed. It is never True, because a swarm tries only some schedules.
    runs, undecided, total_steps : int
        Runs, without those of shortening; runs in which too little was seen, or that were cut off at
        ``steps_max``; steps of all runs.
    sizes, kinds : dict
        The number of runs with each number of nodes, and of runs in which each kind of fault has struck.
    found_length : int
        Steps of the run that failed, before it was shortened.
    stopped : bool
        Whether Ctrl-C or the token has ended the search.
    """

    _lines: Sequence[str] = ()  # of the script

    _needs_clock_jump = False  # for results that were pickled without it
    _untested_restarts = 0  # runs with a restart, if no restarted node has ever replied

    def __init__(
        self,
        target: str,
        model: str,
        scope: dict[str, str],
        limits: Limits,
        searched: JsonObject | None,
        replayed: JsonObject | None,
        schedule: Array,
        seconds: float,
    ) -> None:
        """`searched` and `replayed` are the core's results of the search and of the replay, if there was
        one."""
        counts = searched or {}
        failed = replayed is not None and replayed["failed"]
        self.stopped: bool = counts.get("stopped", False)
        summary = dict.fromkeys(("states", "generated", "longest", "collision", "bytes"), 0) | {
            "verdict": "no" if failed else "unknown",
            "broken": replayed["cause"] if replayed is not None and failed else None,
            "limit": "it was stopped" if self.stopped else "a swarm tries only some schedules",
            "crowded": False,
            "runs": counts.get("runs", 0),
            "failures": counts.get("failed", False),
            "first_failure": counts["runs"] if counts.get("failed") else 0,
            "found_length": counts.get("found_length", 0),
            "cycle": -1,
            "steps": [(choice, 0, "") for choice in schedule.tolist()],
            "trace": None,
            "near": None,
            "next": [],
        }
        coverage = Coverage(ignored=limits.ignored)
        super().__init__(target, model, SWARM if searched else REPLAY, scope, summary, seconds, coverage)
        self.undecided: int = counts.get("undecided", 0)
        self.total_steps: int = counts.get("steps", 0)
        sizes = zip(limits.for_core.get("sizes", ()), map(int, counts.get("runs_of_size", ())), strict=False)
        self.sizes: dict[int, int] = {size: runs for size, runs in sizes if runs}
        self.kinds: dict[str, int] = dict(
            zip(counts.get("kinds", ()), map(int, counts.get("runs_with", ())), strict=True)
        )
        if jumps := counts.get("runs_with_clock_jumps"):
            self.kinds["clock"] = jumps
        if not counts.get("runs_with_reply_after_restart"):
            self._untested_restarts = counts.get("runs_with_restart", 0)
        self._needs_clock_jump = replayed is not None and failed and replayed["needs_clock_jump"]
        self._cut_off: int = counts.get("cut_off", 0)
        self._replayed = replayed
        self._words: list[str] = []
        self._reached = dict(self.kinds)

    @property
    def tried(self) -> dict[str, str]:
        """The number of runs in which each kind of fault has struck, as text."""
        return {kind: plural(runs, "run") for kind, runs in self.kinds.items()}

    @property
    def steps(self) -> list[str]:
        """The schedule in words, a line for each step."""
        return list(self._words)

    @property
    def script(self) -> str:
        """The schedule as a numbered text, and what is wrong at its end."""
        lines = list(self._lines)
        if self.broken == "majority_progress":
            lines.append("     then any faults end, and lasting ones begin")
        elif self._replayed is not None and self._replayed["settles"]:
            lines.append(
                f"     then the faults end, and {seconds_text(self._replayed['plan']['heal_time'])} pass"
            )
        if self.broken:
            lines += filter(None, [f"BROKEN: {self.broken}", self._reason()])
        return "\n".join(lines)

    def plot(self, ax: Any = None, *, slide: bool = False) -> Any:
        """Raise ValueError: a swarm keeps no graph of states. Use ``show`` or ``diagram``."""
        raise ValueError("a swarm keeps no graph of states; use show() or diagram() to see the schedule")

    def _facts(self) -> list[tuple[str, str]]:
        rows = [("target", self.target), ("strategy", self.strategy)]
        chosen = {name: text for name, text in self.scope.items() if name not in self.ignored}
        rows.append(("scope", listed(chosen) or "defaults"))
        if self.strategy == SWARM:
            rows += [("runs", f"{self.runs:,}"), ("steps of all runs", f"{self.total_steps:,}")]
        if self.failures:
            rows.append(("steps before shortening", f"{self.found_length:,}"))
        return [*rows, ("time", seconds_text(self.seconds))]

    def _is_undecided(self) -> bool:
        """A swarm that could check fewer than half of its runs, or no restart, has not done its work."""
        if self._replayed is not None:
            return bool(self._replayed["verdict"] == "undecided")
        return self.stopped or 2 * self.undecided > self.runs or self._untested_restarts > 0

    def _sentences(self) -> list[str]:
        return [self._answer(), *self.caveats, *self._coverage.sentences(with_scope=False)]

    def _describe_wait(self) -> str:
        """How long a stuck run was given, unless the reason says so. No finite wait proves it stuck."""
        if self._replayed is None or self._replayed["verdict"] != "stuck" or "heal_time" in self._reason():
            return ""
        waited = seconds_text(self._replayed["plan"]["heal_time"])
        return f"The run waited {waited} after the faults. If the nodes need longer, raise heal_time."

    def _answer(self) -> str:
        if self.holds is False:
            answer = f"A schedule of {plural(len(self._words), 'step')} violates an invariant: {self.broken}."
            if self._needs_clock_jump:
                answer = f"If a wall clock jumps, a{answer[1:]} {STEADY_CLOCKS}"
            answer = " ".join(filter(None, [answer, self._reason(), self._describe_wait()]))
            return f"{answer} Shortening was stopped early." if self.stopped else answer
        if self.strategy == REPLAY:
            doubt = " But clients saw too little, or it was cut off." if self._is_undecided() else ""
            return f"This schedule violates no invariant.{doubt}"
        noun = "node" if list(self.sizes) == [1] else "nodes"
        sizes = f" of {join_words([str(size) for size in self.sizes])} {noun}" if self.sizes else ""
        sentences = ["The search was stopped."] if self.stopped else []
        if self._gap:
            sentences.append(f"{self._gap} in {plural(self.runs, 'run')}.")
        elif 2 * self.undecided > self.runs:
            sentences.append(f"Only {self.runs - self.undecided:,} of {self.runs:,} runs could be checked.")
        elif self._untested_restarts:
            runs = plural(self._untested_restarts, "run")
            sentences.append(f"No node replied to a request after its restart, in {runs} with one.")
        passed = [
            f"No invariant was violated in {plural(self.runs, 'run')}{sizes}.",
            "Other schedules may violate one.",
        ]
        sentences += [*self._zeros, *passed] if sentences else [*passed, *self._zeros]
        if injected := [f"{runs:,} had {KINDS[kind]}" for kind, runs in self.kinds.items() if runs]:
            sentences.append(f"Of these runs, {join_words(injected)}.")
        if missing := [KINDS[kind] for kind, runs in self.kinds.items() if not runs]:
            sentences.append(f"The swarm added no {join_words(missing, 'or')}.")
        if too_few := self.undecided - self._cut_off:
            sentences.append(f"Undecided, because clients saw too little: {plural(too_few, 'run')}.")
        if self._cut_off:
            sentences.append(f"Undecided, and cut off after too many steps: {plural(self._cut_off, 'run')}.")
        return " ".join(sentences)

    def __repr__(self) -> str:
        detail = f": {self.broken}" if self.broken else f" in {plural(self.runs or 1, 'run')}"
        answer = self.conclusion + detail
        return f"<distlab swarm of {self.target}: {answer}"[:99] + ">"
