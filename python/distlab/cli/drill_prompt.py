"""The commands of a drill in a terminal: typed at a prompt, read from a script, or sent by a program."""

from __future__ import annotations

import contextlib
import json
import math
import sys
import textwrap
from collections.abc import Callable
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.checks import plural, short, unknown
from distlab._drills import page
from distlab._drills.dashboards import facts
from distlab._drills.drill import Drill
from distlab._drills.report import DrillReport
from distlab._drills.terms import clock
from distlab.cli.terminal import Mistake

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

HELP = """\
  ACTION [TARGET]         make a move; also: act ACTION [TARGET]
  wait [DURATION]         let time pass, such as 30s; by default one interval
  diagnose CAUSE [PLACE]  name the cause; the last diagnosis counts
  metrics [SIGNAL], log, traces, actions, causes, system, help
                          look, which takes no time
  finish                  end the drill and show the report; quit: end it without one"""
WIDTH = 100
ARGUMENTS = {  # least and most
    "act": (1, 2), "wait": (0, 2), "diagnose": (1, 2), "metrics": (0, 1), "log": (0, 0), "traces": (0, 0),
    "actions": (0, 0), "causes": (0, 0), "system": (0, 0), "help": (0, 0), "finish": (0, 0), "quit": (0, 0),
}  # fmt: skip
USAGE = {"act": "ACTION [TARGET]", "wait": "[DURATION]", "diagnose": "CAUSE [PLACE]", "metrics": "[SIGNAL]"}


def parse(drill: Drill, line: str) -> list[str]:
    """A command and its arguments; nothing for an empty line or a comment."""
    words = line.partition("#")[0].split()
    if not words:
        return []
    if words[0] not in ARGUMENTS:
        if words[0] not in drill.actions:
            told = unknown("command", words[0], [*drill.actions, *ARGUMENTS]).args[0]
            raise ValueError(told if told.endswith("?") else f"{told}; 'help' and 'actions' list them")
        words.insert(0, "act")
    least, most = ARGUMENTS[words[0]]
    if not least <= len(words) - 1 <= most:
        expected = USAGE.get(words[0], "no argument")
        raise ValueError(f"{words[0]} takes {expected}, got {short(line.strip())}")
    return words


def _do(drill: Drill, name: str, *given: str) -> None:
    if name == "act":
        drill.act(*given)
    elif name == "wait":
        drill.wait(" ".join(given) or None)
    elif name == "diagnose":
        drill.diagnose(*given)
    elif name == "metrics" and given and given[0] not in drill.signals:
        raise ValueError(unknown("signal", given[0], drill.signals).args[0])


def _entry(name: str, text: str) -> str:
    return textwrap.fill(text, WIDTH, initial_indent=f"  {name:<22}  ", subsequent_indent=" " * 26)


def _log(log: np.ndarray, most: int | None = None) -> str:
    """The lines of a log, or its last ones and all answers to probes."""
    lines = page.log_lines(log)
    first = 0 if most is None else len(lines) - most
    shown = [line for k, (level, line) in enumerate(lines) if k >= first or level == "probe"]
    cut = [f"({plural(len(lines) - len(shown), 'more line')}: log)"] if len(shown) < len(lines) else []
    return "\n".join(cut + shown)


def _metrics(drill: Drill, signal: str = "") -> str:
    wide = (getattr(sys.stdout, "encoding", None) or "").lower().replace("-", "") == "utf8"
    return page.signals_text(drill, signal, page.BARS if wide else "_.-=+*#@")


def _actions(drill: Drill) -> str:
    return "\n".join(
        _entry(
            a.name, f"{a.doc} ({page.cost(a)})" + (f" Targets: {' '.join(a.targets)}" if a.targets else "")
        )
        for a in drill.actions.values()
    )


def _system(drill: Drill) -> str:
    named = [*((s.name, s.doc) for s in drill.signals.values()), *drill.places.items()]
    return "\n".join([textwrap.fill(drill.briefing.system, WIDTH), *(_entry(*pair) for pair in named)])


LOOKS: dict[str, Callable[..., str]] = {
    "metrics": _metrics,
    "log": lambda drill: _log(drill.log) or "The log is empty.",
    "traces": lambda drill: "\n".join(page.trace_lines(drill.spans)) or "This system has no traces.",
    "actions": _actions,
    "causes": lambda drill: "\n".join(
        _entry(c.name, c.doc + (f" Places: {page.some(c.places, 16)}" if c.places else ""))
        for c in drill.causes.values()
    ),
    "system": _system,
    "help": lambda _drill: HELP,
}


def _opening(drill: Drill) -> str:
    told = [textwrap.fill(fact.replace("`", ""), WIDTH) for fact in facts(drill.briefing, drill.log)]
    parts = [
        "\n".join([f"Paged at {clock(drill.time)}: {drill.briefing.page}", *told]),
        _metrics(drill),
        _log(drill.log, page.LINES_IN_TEXT),
        f"Actions:\n{_actions(drill)}",
        f"Other commands:\n{HELP.partition(chr(10))[2]}",
        f"{page.status(drill)}.",
    ]
    return "\n\n".join(part for part in parts if part)


def _reply(drill: Drill, words: list[str], before: float) -> str:
    """What a person sees after a command."""
    if words[0] in LOOKS:
        return LOOKS[words[0]](drill, *words[1:])
    if words[0] == "diagnose":
        return "Noted. End the drill with: finish"
    probed = words[0] == "act" and drill.actions[words[1]].probe
    log = _log(drill.log[drill.log["time"] > before + 1e-9], page.LINES_IN_TEXT)
    graphs = "" if probed else _metrics(drill, "" if words[0] == "wait" else next(iter(drill.signals)))
    return "\n".join(part for part in (graphs, log, f"{page.status(drill)}.") if part)


def say(value: JsonObject) -> None:
    """Print one line of strict JSON and flush it."""
    print(json.dumps(value, allow_nan=False), flush=True)


def _rows(rows: np.ndarray, after: float) -> list[JsonObject]:
    names = rows.dtype.names or ()
    return [
        {
            n: None if isinstance(v, float) and not math.isfinite(v) else v
            for n, v in zip(names, row, strict=True)
        }
        for row in rows[rows["time"] > after + 1e-9].tolist()
    ]


def _update(drill: Drill, after: float) -> JsonObject:
    """What a program is told: the state, and the telemetry that is new."""
    state = {"time": drill.time, "moves_left": drill.moves_left, "over": drill.over}
    return state | {name: _rows(getattr(drill, name), after) for name in ("metrics", "log", "spans")}


def _briefing(drill: Drill) -> JsonObject:
    lists = {
        n: [row._asdict() for row in getattr(drill, n).values()] for n in ("causes", "actions", "signals")
    }
    lists["tiers"] = [tier._asdict() for tier in drill.briefing.tiers]
    return drill.briefing._asdict() | lists | {"places": dict(drill.places)}


def _remember_lines() -> None:
    """Give input() a history; the console of Windows has its own."""
    if sys.platform != "win32":
        with contextlib.suppress(ImportError):
            import readline  # noqa: F401


def converse(drill: Drill, as_json: bool) -> DrillReport | None:
    """Take commands from standard input until `finish` or its end. An invalid command costs no move."""
    person = sys.stdin.isatty() and not as_json
    if person:
        _remember_lines()
    if as_json:
        say({"briefing": _briefing(drill)} | _update(drill, -1))
    else:
        print(_opening(drill), flush=True)
    while True:
        before = drill.time
        try:
            words = parse(drill, input("drill> " if person else ""))
            if words[:1] in (["finish"], ["quit"]):
                return drill.finish() if words[0] == "finish" else None
            if not words:
                continue
            _do(drill, *words)
        except EOFError:
            return drill.finish()
        except (ValueError, TypeError, KeyError) as error:
            say({"error": str(error)}) if as_json else print(error, flush=True)
        else:
            say(_update(drill, before)) if as_json else print(_reply(drill, words, before), flush=True)


def follow(drill: Drill, script: str, name: str, quiet: bool) -> DrillReport | None:
    """Play a script. Its first mistake ends the drill with the number of the line."""
    ended = ""
    for number, line in enumerate(script.split("\n"), 1):
        before = drill.time
        try:
            words = parse(drill, line)
            if words and ended:
                raise ValueError(f"no command can follow {ended}")
            if words:
                _do(drill, *words)
        except (ValueError, TypeError, KeyError) as error:
            raise Mistake(f"{name}, line {number}: {error}") from None
        if words[:1] in (["finish"], ["quit"]):
            ended = words[0]
        elif words and not quiet:
            print(
                f"> {line.strip()}" + ("" if words[0] == "diagnose" else f"\n{_reply(drill, words, before)}")
            )
    return None if ended == "quit" else drill.finish()
