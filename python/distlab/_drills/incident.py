"""One incident of `lab.incident_drill`: the only module that runs the model and reads its tables."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from types import MappingProxyType
from typing import Any, NamedTuple, TypeVar

import numpy as np

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._base.checks import Named, unknown
from distlab._drills.playbook_values import (
    Action,
    Briefing,
    Cause,
    Grades,
    Move,
    Signal,
    Telemetry,
    Tier,
    Truth,
)
from distlab._inputs.call import resolve
from distlab._inputs.model import find
from distlab._inputs.table import table
from distlab._outputs.run import Run, run_row
from distlab._outputs.span_names import choices

MODEL, UNKNOWN = "lab.incident_drill", "unknown"
# The model's tables that the player can see.
SEEN = ("telemetry", "log", "spans")
# The model's tables that every run keeps.
BRIEF = ("played", "places", "truth", "harm")
COLUMNS = (  # the model's metrics, in the order of the fields of Grades
    "score", "cause_correct", "place_correct", "mitigated", "time_to_mitigate", "users_harmed",
    "acknowledged_lost",
)  # fmt: skip

Row = TypeVar("Row", Action, Cause, Signal)


@cache
def playbooks() -> dict[str, JsonObject]:
    """The descriptions of the playbooks by name."""
    return {entry["name"]: entry for entry in _core.playbooks()}


def drawn_playbooks() -> list[JsonObject]:
    """Return the playbooks from which `playbook="unknown"` draws: the choices listed before "unknown"."""
    names = find(MODEL).field("playbook")["choices"]
    return [playbooks()[name] for name in names[: names.index(UNKNOWN)]]


def _by_name(what: str, rows: Sequence[Row]) -> Mapping[str, Row]:
    return MappingProxyType(Named(what, {row.name: row for row in rows}))


@cache
def briefing(asked: str, drawn: str, present: tuple[str, ...]) -> Briefing:
    """Return what the player is told about an incident of the playbook `drawn`.

    `asked` is the playbook that the user asked for. If it is "unknown", the briefing offers the causes of all
    playbooks that could have been drawn, sorted by name. `present` lists the places in this system.
    """
    entry = playbooks()[drawn]

    def present_only(places: Sequence[str]) -> tuple[str, ...]:
        return tuple(place for place in places if place in present)

    causes = {c["name"]: c for other in drawn_playbooks() for c in other["causes"] if asked == UNKNOWN}
    causes = dict(sorted(causes.items())) | {c["name"]: c for c in entry["causes"]}
    actions = [
        Action(a["name"], a["doc"] or "", present_only(a["targets"]), a["takes"], a["probe"], a["unsafe"])
        for a in entry["actions"]
        if not a["targets"] or present_only(a["targets"])
    ]
    offered_causes = [
        Cause(c["name"], c["doc"] or "", present if asked == UNKNOWN else present_only(c["places"]))
        for c in causes.values()
    ]
    tiers = [
        Tier(
            present_only(t["places"]) if t["places"] else ("",),
            tuple(t["signals"].split()),
            present_only(t["talks_to"]),
        )
        for t in entry["tiers"]
    ]
    return Briefing(
        "An unknown incident" if asked == UNKNOWN else entry["title"],
        entry["page"],
        entry["doc"],
        entry["users"],
        entry["paged"],
        entry["duration"],
        entry["interval"],
        MappingProxyType({p["name"]: p["doc"] or "" for p in entry["places"] if p["name"] in present}),
        _by_name("cause", offered_causes),
        _by_name("action", actions),
        _by_name("signal", [Signal(s["name"], s["doc"] or "", s["unit"] or "") for s in entry["signals"]]),
        tuple(tier for tier in tiers if tier.places),
    )


class Incident(NamedTuple):
    """What identifies an incident: repetition `rep` of a sweep with this seed and these parameters."""

    playbook: str
    seed: int
    rep: int
    difficulty: int
    noise: float
    actions: int

    @property
    def params(self) -> dict[str, Any]:
        """The parameters of the model."""
        return {name: getattr(self, name) for name in ("playbook", "difficulty", "noise", "actions")}

    @property
    def call(self) -> str:
        """The source code of the `dl.Drill` call that starts this drill."""
        defaults = {"playbook": self.playbook, "rep": 0, "difficulty": 1, "noise": 0.05, "actions": 5}
        arguments = [
            f"{name}={value}" for name, value in self._asdict().items() if defaults.get(name) != value
        ]
        return f'dl.Drill("{self.playbook}", {", ".join(arguments)})'

    def play(self, policy: str, keep: Sequence[str] = (), **given: object) -> Play:
        """Run the incident with one of the model's built-in policies. `keep` names extra tables to keep."""
        model = find(MODEL)
        plan = resolve(model, self.params | {"policy": policy} | given)
        key = int(_core.row_keys(self.seed, 1, 1, True, 0, self.rep).flat[0])
        run = run_row(
            model,
            plan.rows.reshape(()),
            plan.pool,
            key,
            self.seed,
            keep=[*BRIEF, *keep],
            trace=False,
            budget=None,
            token=None,
            mutant=plan.mutant,
            at=(0, self.rep),
        )
        return Play(self, run)

    def replay(
        self, moves: Sequence[Move], cause: str = "", place: str = "", keep: Sequence[str] = ()
    ) -> Play:
        """Play these moves, and give this diagnosis."""
        rows = [{"time": move.time, "action": move.action, "target": move.target} for move in moves]
        settings = {"moves": table(rows) if rows else None, "cause": cause, "place": place}
        return self.play("given", keep, **{name: value for name, value in settings.items() if value})


def checked(playbook: object, seed: int, rep: int, **given: object) -> Incident:
    """Validate and convert a user's arguments with the model, and return their Incident."""
    model = find(MODEL)
    if not isinstance(playbook, str) or playbook not in (*playbooks(), UNKNOWN):
        raise unknown("playbook", playbook, [*playbooks(), UNKNOWN])
    row = resolve(model, {"playbook": playbook, **given}, single_for="a drill").rows
    return Incident(playbook, seed, rep, *(row[name].item() for name in Incident._fields[3:]))


def _text(column: np.ndarray) -> np.ndarray:
    return column.astype(f"U{max(int(np.char.str_len(column).max(initial=0)), 1)}")


def _plain(rows: np.ndarray, **more: np.ndarray) -> np.ndarray:
    """Return a copy of a table with bytes columns decoded to str. `more` replaces or adds columns."""
    columns = {
        n: _text(rows[n]) if rows[n].dtype.kind == "S" else rows[n] for n in rows.dtype.names or ()
    } | more
    decoded = np.empty(len(rows), [(name, column.dtype) for name, column in columns.items()])
    for name, column in columns.items():
        decoded[name] = column
    return decoded


class Play:
    """A finished run of an incident, with everything that is hidden from the player."""

    def __init__(self, incident: Incident, run: Run) -> None:
        self.run = run
        cells = run.tables["truth"][0].tolist()
        row: list[Any] = [cell.decode() if isinstance(cell, bytes) else cell for cell in cells]
        self.truth, self.diagnosis = Truth(*row[:4]), (row[4], row[5])
        played = run.tables["played"][["time", "action", "target", "done"]].tolist()
        self.moves = tuple(Move(time, a.decode(), target.decode(), done) for time, a, target, done in played)
        score, cause, place, mitigated, *costs = (run.metrics[column] for column in COLUMNS)
        self.grades = Grades(score, bool(cause), bool(place), bool(mitigated), *costs)
        present = tuple(name.decode() for name in run.tables["places"]["place"].tolist())
        self.briefing = briefing(incident.playbook, self.truth.playbook, present)

    def telemetry(self) -> Telemetry:
        """Return all telemetry up to the end of the drill. The run must have kept the tables in SEEN."""
        metrics, log, spans = (self.run.tables[name] for name in SEEN)
        levels = np.array(choices(self.run, "log", "level"))
        templates = {s["name"].encode(): s["text"] for s in playbooks()[self.truth.playbook]["sentences"]}
        texts = [
            templates[sentence].format(peer=peer.decode(), a=a, b=b)
            for sentence, peer, a, b in log[["sentence", "peer", "a", "b"]].tolist()
        ]
        lines = _plain(log, level=levels[log["level"]], text=np.array(texts, str))
        return Telemetry(_plain(metrics), lines, _plain(spans))
