"""A drill while it is played: ``dl.Drill``.

After each move, the model is run again from the start with all moves so far. A Drill stores only what the
player knows. The incident and its future telemetry are hidden in closures, so that a policy cannot read them
by accident.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, NoReturn

import numpy as np

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._base.checks import DEFAULT_SEED, REPS_MAX, check_seed, integer, naming, one_of, real, short
from distlab._drills import console, page, staging
from distlab._drills.incident import SEEN, Incident, checked
from distlab._drills.playbook_values import Action, Briefing, Cause, Move, Signal, Telemetry, clock
from distlab._drills.report import DrillReport

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._stage.scene import Scene

Moves = tuple[Move, ...]


class Exhausted(ValueError):
    """The time or the moves of a drill are used up."""


def seconds(name: str, value: object) -> float:
    """Check a duration, given in seconds or as text such as "30s"."""
    if isinstance(value, str):
        with naming(name):
            value = _core.quantity(value, "s")
    return real(name, value, 0, 1e9)


def _sealed(
    incident: Incident,
) -> tuple[Briefing, Callable[[Moves, float], Telemetry], Callable[[Moves, str, str], DrillReport]]:
    """Return the briefing and two closures that hide the incident from the player.

    The first returns the telemetry after some moves up to a time; the second grades moves and a diagnosis.
    """
    first = incident.replay((), keep=SEEN)
    made: Moves = ()
    whole = first.telemetry()

    def look(moves: Moves, time: float) -> Telemetry:
        nonlocal made, whole
        if moves != made:
            made, whole = moves, incident.replay(moves, keep=SEEN).telemetry()
        return whole.until(time)

    def grade(moves: Moves, cause: str, place: str) -> DrillReport:
        return DrillReport(incident, incident.replay(moves, cause, place, SEEN))

    return first.briefing, look, grade


class Drill:
    """A blind incident to play: read the telemetry, make a few moves, and name the cause.

    In a notebook it displays as a console with the system, graphs, the log and buttons. The drill begins when
    the player is paged. Time passes only in `wait` and `act`.

    Parameters
    ----------
    playbook : str
        Family of the incident, such as "partition" or "retry_storm". "unknown": any except
        "checkout", "order_pipeline" and "stale_reads", which run on whole systems.
    seed : int or None
        Seed that draws the cause, its place, its start and the architecture. None: a random seed, which the
        report records.
    difficulty : 1, 2 or 3
        Higher levels add noise, decoys in the log, skewed clocks, missing signals and subtler faults.
    noise : float
        Relative standard deviation of the metrics at difficulty 1.
    actions : int
        Number of moves that may be made, including probes.
    rep : int
        Which incident of this seed: drill k of `score_policy` is ``rep=k``.

    Attributes
    ----------
    briefing
        What is known beforehand: the alert (``page``), the ``system``, and the times ``paged``, ``duration``
        and ``interval`` (between two samples).
    """

    __slots__ = ("_budget", "_diagnosis", "_grade", "_look", "_moves", "_report", "_seen", "_time",
                 "_watchers", "briefing")  # fmt: skip

    def __init__(
        self,
        playbook: str = "unknown",
        *,
        seed: int | None = DEFAULT_SEED,
        difficulty: int = 1,
        noise: float = 0.05,
        actions: int = 5,
        rep: int = 0,
    ) -> None:
        how = {"difficulty": difficulty, "noise": noise, "actions": actions}
        incident = checked(playbook, check_seed(seed), integer("rep", rep, 0, REPS_MAX), **how)
        self.briefing, self._look, self._grade = _sealed(incident)
        self._budget, self._time = incident.actions, self.briefing.paged
        self._moves: Moves = ()
        self._diagnosis = ("", "")
        self._seen: Telemetry | None = None
        self._report: DrillReport | None = None
        self._watchers: list[Callable[[], None]] = []  # callbacks that redraw the consoles of this drill

    # what the player knows

    @property
    def time(self) -> float:
        """The current time in seconds."""
        return self._time

    @property
    def duration(self) -> float:
        """The time at which the drill ends."""
        return self.briefing.duration

    @property
    def over(self) -> bool:
        """Whether the time is up. The diagnosis can be given until `finish` is called."""
        return self._time >= self.duration

    @property
    def finished(self) -> bool:
        """Whether `finish` has been called."""
        return self._report is not None

    @property
    def moves(self) -> Moves:
        """The moves so far, each with ``time``, ``action``, ``target`` and ``done``."""
        return self._moves

    @property
    def moves_left(self) -> int:
        """The number of moves that may still be made."""
        return self._budget - len(self._moves)

    @property
    def diagnosis(self) -> tuple[str, str]:
        """The cause and the place last given to `diagnose`; empty texts before that."""
        return self._diagnosis

    @property
    def actions(self) -> Mapping[str, Action]:
        """What can be done, by name: ``doc``, ``targets``, ``takes`` (s), ``probe``, ``unsafe``."""
        return self.briefing.actions

    @property
    def causes(self) -> Mapping[str, Cause]:
        """The possible causes by name: ``doc``, ``places``."""
        return self.briefing.causes

    @property
    def signals(self) -> Mapping[str, Signal]:
        """The metrics by name: ``doc``, ``unit``. The first is the symptom."""
        return self.briefing.signals

    @property
    def places(self) -> Mapping[str, str]:
        """The nodes, services, links or regions of this system, with their descriptions."""
        return self.briefing.places

    def _telemetry(self) -> Telemetry:
        if self._seen is None:
            self._seen = self._look(self._moves, self._time)
        return self._seen

    @property
    def metrics(self) -> np.ndarray:
        """All samples so far: a structured array with time, signal, place and value (SI units)."""
        return self._telemetry().metrics

    @property
    def log(self) -> np.ndarray:
        """All lines so far: time, stamp (by the writer's clock), level, place, sentence, peer, a, b, text."""
        return self._telemetry().log

    @property
    def spans(self) -> np.ndarray:
        """The sampled traces so far: time, trace, span, parent, place, start, duration, failed."""
        return self._telemetry().spans

    def recent(self, signal: str, over: float | str | None = None) -> dict[str, float]:
        """The mean of a signal at each place over the last `over` seconds, by default three intervals.

        Places without a sample in that time are left out. A signal of the whole system has the place "".
        """
        window = 3 * self.briefing.interval if over is None else seconds("over", over)
        rows = self.metrics[self.metrics["time"] > self._time - window + 1e-9]
        rows = rows[rows["signal"] == self.signals[signal].name]
        places, index = np.unique(rows["place"], return_inverse=True)
        means = np.bincount(index, rows["value"]) / np.bincount(index)
        return dict(zip(places.tolist(), means.tolist(), strict=True))

    # what the player does

    def _open(self) -> None:
        """Raise ValueError if the drill is finished."""
        if self.finished:
            raise ValueError("the drill is finished; start another with dl.Drill(...)")

    def _check_time_left(self) -> None:
        """Raise an error if the drill is finished or its time is up."""
        self._open()
        if self.over:
            raise Exhausted(f"the time is up at {clock(self.duration)}; give a diagnosis and finish")

    def _advance(self, time: float) -> None:
        self._time, self._seen = self.duration if time > self.duration - 1e-9 else time, None
        self._changed()

    def _changed(self) -> None:
        for watcher in self._watchers:
            watcher()

    def wait(self, duration: float | str | None = None) -> None:
        """Let time pass, at most to the end: seconds or text such as "30s", by default one interval."""
        length = self.briefing.interval if duration is None else seconds("duration", duration)
        if length < 1e-3:
            raise ValueError(f"duration must be at least 1 ms, not {short(duration)}")
        self._check_time_left()
        self._advance(self._time + length)

    def act(self, action: str, target: str | None = None) -> np.ndarray | None:
        """Make a move, and wait until it has taken effect. A probe returns its answer as rows of the log."""
        chosen = self.actions[one_of("action", action, self.actions)]
        if chosen.targets:
            if not target and len(chosen.targets) > 1:
                raise ValueError(f"{action} needs a target: one of {', '.join(chosen.targets)}")
            target = one_of(f"the target of {action}", target or chosen.targets[0], chosen.targets)
        elif target:
            raise ValueError(f"{action} takes no target, got {short(target)}")
        self._check_time_left()
        if not self.moves_left:
            raise Exhausted(f"all {self._budget} moves are made; you can still wait, diagnose and finish")
        move = Move(self._time, chosen.name, str(target or ""), self._time + chosen.takes)
        self._moves += (move,)
        self._advance(move.done)
        if not chosen.probe:
            return None
        return self.log[(self.log["level"] == "probe") & (self.log["time"] > move.time + 1e-9)]

    def diagnose(self, cause: str, place: str | None = None) -> None:
        """Name the cause and, if it has one, its place. This takes no time, and the last call counts."""
        places = self.causes[one_of("cause", cause, self.causes)].places
        if place and not places:
            raise ValueError(f"{cause} has no place, got {short(place)}")
        place = (
            one_of(f"the place of {cause}", place, places) if place else places[0] if len(places) == 1 else ""
        )
        self._open()
        self._diagnosis = (str(cause), str(place))
        self._changed()

    def finish(self) -> DrillReport:
        """Let the rest of the time pass, and return the truth and the grades. No move can follow."""
        if self._report is None:
            self._report = self._grade(self._moves, *self._diagnosis)
            self._advance(self.duration)
        return self._report

    # display

    def show(self) -> Scene:
        """Animate the system with the telemetry so far. After `finish`, the scene also shows the cause."""
        if self._report is not None:
            return self._report.show()
        return staging.during(self.briefing, self._telemetry(), self._moves, self._time)

    def console(self) -> Widget:
        """The console as a widget (needs ipywidgets). It also follows the moves that code makes."""
        return console.Console(self).box

    def _ipython_display_(self) -> None:
        console.display(self)

    def _repr_mimebundle_(self, **_options: object) -> JsonObject:
        return console.bundle(self)

    def _repr_html_(self) -> str:
        return self.finish()._repr_html_() if self.finished else page.still(self)

    def __repr__(self) -> str:
        return f"<distlab drill: {'finished' if self.finished else page.status(self).lower()}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError("a drill cannot be copied or pickled, because the copy could look into the future")
