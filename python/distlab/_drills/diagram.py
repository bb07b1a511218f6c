"""Builds the animated diagram of a drill's system: a recording of events, and a design for drawing them.

A `Diagram` is made of the briefing, the telemetry and the moves. It has no access to the run, so it cannot
show more than the player knows. Only `blame` adds something else, after the drill.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import JsonObject
from distlab._base.checks import plural
from distlab._drills import dashboards, graphs
from distlab._drills.playbook_values import SHARE, Briefing, Move, Telemetry, Tier, amount, span, unit_of
from distlab._drills.series import by_place
from distlab._stage.recording import Recording, read
from distlab._stage.scene import ROWS_CHOSEN

NOBODY, SLACK = -1, 1e-9
NO_DATA = "no data"
RECENT = 3  # number of sampling intervals for which a place stays marked after it logs a warning or an error
FULL_BOXES_MAX = 4  # in a tier with more places than this, each is drawn with only its name and one line
CURVES_MAX = 5  # with more places than this, only the first gets a curve
ANSWER_ROWS_MAX = 8


class Call(NamedTuple):
    """One call to the scene recorder, in the form that `_core.drill_scene` accepts."""

    call: str
    time: float
    actor: int
    text: str = ""
    other: int = NOBODY
    name: str = ""
    value: float = 0.0


def _first_nonempty_state(*states: str) -> JsonObject | str:
    """Return a scene design's expression that shows the first of these states that is not empty."""
    rest = _first_nonempty_state(*states[1:]) if len(states) > 1 else ""
    return {"by": states[0], "": rest, "undefined": rest, "else": f"{{{states[0]}}}"}


class Diagram:
    """The places of a system with their links, and what is known of each up to the time `now`."""

    def __init__(self, briefing: Briefing, seen: Telemetry, moves: Sequence[Move], now: float) -> None:
        self.briefing, self.seen, self.moves, self.now = briefing, seen, moves, now
        tiers = briefing.tiers
        self.is_circle = len(tiers) == 1 and set(tiers[0].places) <= set(tiers[0].talks_to)
        self.actors = {place: k for k, place in enumerate(p for tier in tiers for p in tier.places)}
        self.calls: list[Call] = []
        for k, tier in enumerate(tiers):
            for place in tier.places:
                self._add("actor", 0, place, f"tier{k} name={place or 'users'}")
        self._link()
        for tier in tiers:
            for place in tier.places:
                self._show_signals(tier, place)
                self._show_log(place)
        self._show_moves()

    def _add(
        self, call: str, time: float, place: str, text: str, other: int = NOBODY, name: str = ""
    ) -> None:
        if time <= self.now + SLACK:
            self.calls.append(Call(call, min(time, self.now), self.actors[place], text, other, name))

    def _state(self, time: float, place: str, **states: str) -> None:
        for name, text in states.items():
            self._add("state", time, place, text, name=name)

    def ends(self, place: str) -> list[str]:
        """Return [place] for a node, its two endpoints for a link "a_b", and [] for the whole system."""
        if place in self.actors or not place:
            return [place] if place else []
        return next(([a, b] for a in self.actors for b in self.actors if place == f"{a}_{b}"), [])

    def _link(self) -> None:
        facts = self.seen.log[self.seen.log["level"] == "fact"]
        for tier in self.briefing.tiers:
            for place in tier.places:
                for peer in tier.talks_to:
                    if peer != place:
                        self._add("link", 0, place, "talks", self.actors[peer])
        for time, place, peer in facts[["time", "place", "peer"]].tolist():
            if place and peer and {place, peer} <= self.actors.keys():
                self._add("link", time, place, "talks", self.actors[peer])

    def _readings(self, signal: str, place: str) -> Iterator[tuple[float, float]]:
        """Yield (time, value) for a signal at a place. The value is NaN where a sample is missing."""
        metrics = self.seen.metrics
        samples = metrics[(metrics["signal"] == signal) & (metrics["place"] == place)]
        rows = samples[["time", "value"]].tolist()
        for k, (time, value) in enumerate(rows):
            yield time, value
            due = time + self.briefing.interval
            if due <= self.now + SLACK and (k + 1 == len(rows) or rows[k + 1][0] > due + SLACK):
                yield due, math.nan

    def _show_signals(self, tier: Tier, place: str) -> None:
        changes = [(0.0, k, NO_DATA) for k in range(len(tier.signals))]
        for k, signal in enumerate(tier.signals):
            unit = unit_of(self.briefing.signals[signal])
            changes += [
                (time, k, NO_DATA if math.isnan(value) else amount(value, unit))
                for time, value in self._readings(signal, place)
            ]
        shown = {}
        for time, k, text in sorted(changes, key=lambda change: change[0]):
            shown[f"value{k}"] = text
            self._state(time, place, **{f"value{k}": text})
            if self.is_circle:
                row = (
                    "reading "
                    + " ".join(f"{name}={reading}" for name, reading in shown.items())
                    + f" name={place}"
                )
                self.calls.append(
                    Call("put", min(time, self.now), NOBODY, row, self.actors[place], "readings")
                )

    def _show_log(self, place: str) -> None:
        log, mark_duration = self.seen.log, RECENT * self.briefing.interval
        times = {
            level: log["time"][(log["place"] == place) & (log["level"] == level)]
            for level in ("error", "warning")
        }
        log_times = np.concatenate(list(times.values()))
        self._state(0, place, logged="", alarm="")
        for time in np.unique(np.concatenate([log_times, log_times + mark_duration])).tolist():
            counts = {
                level: int(((at <= time) & (at + mark_duration > time)).sum()) for level, at in times.items()
            }
            words = ", ".join(plural(count, level) for level, count in counts.items() if count)
            self._state(time, place, logged=words, alarm=words and "yes")

    def _show_moves(self) -> None:
        for k, move in enumerate(self.moves, 1):
            for place in self.ends(move.target):
                self._state(move.time, place, move=f"({k}) {units.words(move.action)}", turn=f"({k})")

    def show_answers(self) -> None:
        """Add a table with the answers of the latest probe."""
        answers = self.seen.log[self.seen.log["level"] == "probe"]
        for move in self.moves:
            if self.briefing.actions[move.action].probe and move.done <= self.now + SLACK:
                probe_answers = answers[
                    (answers["time"] > move.time + SLACK) & (answers["time"] <= move.done + SLACK)
                ]
                time = min(move.done, self.now)
                self.calls.append(Call("clear", time, NOBODY, name="answers"))
                for k, (place, text) in enumerate(probe_answers[["place", "text"]].tolist()):
                    row_text = f"answer name={place}: {text}" if place else f"answer name={text}"
                    self.calls.append(Call("put", time, NOBODY, row_text, k, "answers"))

    def curve(self, name: str, points: Iterable[tuple[float, float]]) -> JsonObject:
        """Record a series for a chart, and return its design."""
        self.calls += [Call("sample", min(t, self.now), NOBODY, name=name, value=v) for t, v in points]
        return {"sample": name, "draw": "line", "say": name}

    def symptom(self) -> JsonObject:
        """Record the first signal, which is the incident's symptom, and return the design of its chart."""
        signal = next(iter(self.briefing.signals.values()))
        places = list(by_place(self.seen.metrics, signal.name, list(self.briefing.places)))
        words, tones = dashboards.title(signal.name).lower(), graphs.tones(self.briefing)
        series = [
            self.curve(f"{place}: {words}" if place else words, self._readings(signal.name, place))
            | {"tone": tones.get(place, "slate")}
            for place in (places[:1] if len(places) > CURVES_MAX else places)
        ]
        return {"unit": {"s": "time", SHARE: "%"}.get(unit_of(signal), "g"), "series": series}

    def blame(self, place: str, words: str, begin: float, end: float) -> None:
        """Mark a place or a link as the cause from `begin` to `end`. Afterwards a place shows "was: ..."."""
        ends = self.ends(place)
        if len(ends) == 2:
            for source, destination in (ends, ends[::-1]):
                self._add("link", begin, source, "severed", self.actors[destination])
                self._add("link", end, source, "talks", self.actors[destination])
        elif ends:
            self._state(begin, place, cause=words, blamed="yes")
            self._state(end, place, cause=f"was: {words}", blamed="")

    def recording(self) -> Recording:
        """Return a recording of all calls added so far, from time 0 until `now`."""
        calls = (*self.calls, Call("state", self.now, NOBODY, "yes", name="ended"))
        return read(_core.drill_scene(calls, (0.0, self.now, ROWS_CHOSEN, None))["scene"])

    def _role(self, tier: Tier) -> JsonObject:
        role: JsonObject = {
            "name": "{name}",
            "tone": {"by": "blamed", "yes": "red", "else": {"by": "alarm", "yes": "amber", "else": "slate"}},
            "look": {"by": "blamed", "yes": "solid", "else": {"by": "alarm", "yes": "ring", "else": "plain"}},
            "label": _first_nonempty_state("cause", "logged"),
        }
        if self.is_circle:
            return role | {"badge": "{turn}"}
        role["lines"] = [units.words(signal) for signal in tier.signals]
        role["values"] = [f"{{value{k}}}" for k in range(len(tier.signals))]
        if len(tier.places) > FULL_BOXES_MAX:
            return role | {"label": _first_nonempty_state("cause", "logged", "move")}
        return role | {"counters": [{"state": "move", "say": "{move}", "tone": "blue"}]}

    def _tables(self) -> list[JsonObject]:
        signals = self.briefing.tiers[0].signals if self.is_circle else ()
        longest = max(map(len, self.actors))
        columns = [{"say": "", "text": "{name}", "width": longest + 3}] + [
            {"say": units.words(signal), "text": f"{{value{k}}}", "width": max(len(signal), len(NO_DATA)) + 2}
            for k, signal in enumerate(signals)
        ]
        table = {"form": "table", "order": "key", "optional": True}
        return [
            table
            | {"name": "readings", "heading": "Latest signals", "rows": len(self.actors), "columns": columns},
            table
            | {
                "name": "answers",
                "heading": "Answer of the latest probe",
                "rows": ANSWER_ROWS_MAX,
                "columns": [{"say": "", "text": "{name}"}],
            },
        ]

    def _band(self, number: int, move: Move) -> JsonObject:
        words = [f"({number}) {move}", f"({number})", str(number)]  # the first that fits is drawn
        return {"from": move.time, "to": min(move.done, self.now), "tone": "blue", "words": words}

    def design(self) -> JsonObject:
        """Return the design that tells the stage how to draw the recording, without captions and charts."""
        recent = span(RECENT * self.briefing.interval)
        bands = [self._band(k, move) for k, move in enumerate(self.moves, 1)]
        return {
            "kind": "cluster" if self.is_circle else "path",
            "intro": "The system as it was built, with what its monitoring reports.",
            "topic": "Incident drill",
            "heading": self.briefing.title,
            "monitored": True,
            "even": True,
            "roles": {f"tier{k}": self._role(tier) for k, tier in enumerate(self.briefing.tiers)},
            "items": {
                "reading": {"look": "pale", "tone": "slate"},
                "answer": {"look": "solid", "tone": "blue"},
            },
            "places": self._tables(),
            "bands": bands,
            "legend": [
                {"shape": "draft", "tone": "amber", "say": f"warnings or errors in the last {recent}"}
            ],
        }
