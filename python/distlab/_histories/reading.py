"""Locate and parse history files, and report what was read or skipped.

A history comes from a file, from the folder in which Jepsen or Maelstrom stored a test, or from a run that
distlab saved.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.checks import boolean, one_of, short, warn
from distlab._base.files import text_of
from distlab._base.word_lists import join_words
from distlab._histories.operation import NEVER, time_text

if TYPE_CHECKING:
    from distlab._histories.history import History

FORMATS = ("edn", "jsonl", "log")
ORDERS = ("strict", "lines", "times", "auto")
HISTORY_FILE_NAMES = ("history.edn", "history.jsonl", "history.json", "history.txt", "jepsen.log")
LATEST_TEST_FOLDERS = ("latest", "current")
ZIP = b"PK\3\4"
SQLITE = b"SQLite format 3\0"
NOTATION_NAMES = {"edn": "EDN", "jsonl": "JSON", "log": "a log of Jepsen"}
FUNCTIONS_SHOWN = 6
# LOG_EVENT matches the log lines that engine/history/log.c accepts. LOG_DAMAGED matches near misses: a type
# and a function without a valid process, or a process and a type without a function. It does not match the
# `:type :ok` in Jepsen's printed results.
TYPE = r":(?:invoke|ok|fail|info)"
LOG_EVENT = re.compile(rf"(?<!\S)(?:\d+|:nemesis)\s+{TYPE}\s+:\S")
LOG_DAMAGED = re.compile(
    rf"(?<!\S)(?:\d+\s+{TYPE}(?!\S)|(?!\S*:type\s)\S+\s+{TYPE}\s+:\w"
    rf"|\d+\s+(?i:{TYPE}[a-z]?[a-z]?\s+:|invoke\s+:?)\w)"  # a misspelt type
)
# Matches a line whose event type is unknown or lacks its colon, and captures the function name. The line
# counts as damaged only if valid events in the log use the same function.
LOG_UNKNOWN = re.compile(r"(?<!\S)\d+\s+(?::(?!f\s)\w+\s+:|(?:ok|fail|info)\s+:?)([\w-]+)")
LOG_FUNCTION = re.compile(r":invoke\s+:([\w-]+)")
# Together these three find a read's reply whose result is not under the key "value" and would be read as nil.
REPLY = re.compile(r"""[:"]type"?[\s:]+"?ok\b""")
READS = re.compile(r"""[:"]f"?[\s:]+"?(?:read|get|txn|dequeue|pop|poll)\b""")
MISNAMED = re.compile(r"""[:"](?:val|values|Value|output|result|return|response)(?:"\s*:|\s)""")
COMMENT = re.compile(r"^[ \t]*(?:#(?![\w.]+\{)|//|```).*", re.MULTILINE)  # but not #jepsen.history.Op{
JSON_START = re.compile(r'\s*(?:\[\s*)?\{\s*"[^"]*"\s*:(?![A-Za-z])')
CALL = re.compile(r"""[:"]invoke(?![\w-])""")
NEMESIS = re.compile(r"""[:"]nemesis(?![\w-])""")


class Reading(NamedTuple):
    """Details of how a history file was parsed: its notation, skipped lines and line numbers."""

    notation: str = ""
    left_out: tuple[int, ...] = ()  # lines that look like events and could not be read
    lines: np.ndarray | None = None  # line number of each call; None unless there is one call per line


def core_of(
    source: object, form: str | None, independent: bool | None, order: str
) -> tuple[object, str, Reading]:
    """Parse a path, text, bytes or open file; return the core's history, the file name and a `Reading`."""
    pairs = 2 if independent is None else int(boolean("independent", independent))
    order = one_of("order", order, ORDERS)
    text, name = text_of(source)
    text = _without_comments(text)
    data = text.encode("utf-8", "surrogatepass")
    form = form or _core.history_notation(data)
    try:
        core = _core.history_read(data, form, pairs, order)
    except ValueError as error:
        message = f"{name}: {error}" if name else str(error)
        if "lies before that of the event in front" in message:
            message += ', or use order="lines" (ignore the times) or order="times" (sort by time)'
        raise ValueError(message) from None
    parts = _core.history_parts(core)
    if parts["steps_back"] and order == "auto":
        times = f"{parts['steps_back']} {'times lie' if parts['steps_back'] > 1 else 'time lies'}"
        warn(
            f"{name or 'history'}: {times} before that of the event in front, first in line "
            f"{parts['step_line']} by {parts['step'] / 1e6:g} ms. The order of the lines is used; "
            'order="times" sorts by time.'
        )
    if form != "log":
        _refuse_misnamed_results(text, name)
    left_out = _damaged_lines(text, name) if form == "log" else ()
    lines = None if order == "times" else _call_lines(text, len(parts["operations"]))
    return core, name, Reading(form, left_out, lines)


def _without_comments(text: str) -> str:
    """Blank out comment lines and Markdown fences if the text is JSON, keeping the line numbers."""
    if not any(mark in text for mark in ("#", "//", "```")):
        return text
    stripped = COMMENT.sub("", text)
    return stripped if JSON_START.match(stripped) else text


def _damaged_lines(text: str, name: str) -> tuple[int, ...]:
    """Warn of log lines that look like events but cannot be parsed, and return their line numbers."""
    functions = set(LOG_FUNCTION.findall(text))
    damaged = [
        (number, line)
        for number, line in enumerate(text.split("\n"), 1)
        if not LOG_EVENT.search(line)
        and (LOG_DAMAGED.search(line) or functions.intersection(LOG_UNKNOWN.findall(line)))
    ]
    if damaged:
        others_text = f", and {len(damaged) - 1} more like it" if len(damaged) > 1 else ""
        warn(
            f"{name or 'history'}: line {damaged[0][0]} was left out{others_text}: expected an event such as "
            f"'0 :invoke :write 1', got {short(damaged[0][1].strip()[-50:])}"
        )
    return tuple(number for number, _ in damaged)


def _refuse_misnamed_results(text: str, name: str) -> None:
    """Raise ValueError for a reply whose result is not under the key "value"."""
    for number, line in enumerate(text.split("\n"), 1):
        lacks_value = '"value"' not in line and ":value " not in line and "{" in line and "}" in line
        if lacks_value and MISNAMED.search(line) and REPLY.search(line) and READS.search(line):
            raise ValueError(f'{name or "history"}: line {number}: the key of the result must be "value"')


def _call_lines(text: str, count: int) -> np.ndarray | None:
    """Return the line number of each call, or None unless exactly `count` lines contain a client's call."""
    lines = [
        number
        for number, line in enumerate(text.split("\n"), 1)
        if "invoke" in line and CALL.search(line) and not ("nemesis" in line and NEMESIS.search(line))
    ]
    return np.array(lines) if len(lines) == count else None


@contextmanager
def naming_lines(history: History, first: int = 0) -> Iterator[None]:
    """Add file and line to an error of the core about "operation N", where N counts from `first`."""
    try:
        yield
    except (ValueError, TypeError, _core.UnknownNameError) as error:
        match, lines = re.match(r"(?:operation|transaction) (\d+)\b", str(error)), history.reading.lines
        if match and lines is not None and 0 <= int(match[1]) - first < len(lines):
            where = f"{history.source}: " if history.source else ""
            error.args = (f"{where}line {lines[int(match[1]) - first]}: {error}",)
        raise


def _count_text(number: int, word: str, ending: str = "s") -> str:
    return f"{number} {word}{ending if number != 1 else ''}"


def what_was_read(history: History) -> list[str]:
    """Return lines that summarise the contents of a history's file and any lines that were skipped."""
    reading, rows = history.reading, history.array
    lines = []
    if reading.notation and history.source:
        notation = NOTATION_NAMES[reading.notation]
        text = f"Read {history.source} as {notation}: {_count_text(len(rows), 'operation')}"
        operations = _describe_operations(history) if len(rows) else ""
        lines.append(f"{text}{operations}{_describe_nemesis_and_open_calls(history)}.")
    if reading.left_out:
        lines.append(
            f"Left out: {_count_text(len(reading.left_out), 'line')} with a damaged event, first line "
            f"{reading.left_out[0]}. No check passes until such lines are mended or removed."
        )
    return lines


def _describe_operations(history: History) -> str:
    rows, functions = history.array, [f"{count} {name}" for name, count in history.functions.items()]
    functions[FUNCTIONS_SHOWN:] = ["..."] if len(functions) > FUNCTIONS_SHOWN else []
    text = f" ({', '.join(functions)}) of {_count_text(len(history.processes), 'process', 'es')}"
    if not history.parts["timed"]:
        return f"{text}, without times"
    last = np.where(rows["ret"] == NEVER, rows["call"], rows["ret"]).max()
    return f"{text} over {time_text(int(last) - int(rows['call'].min()))}"


def _describe_nemesis_and_open_calls(history: History) -> str:
    """Return a clause that counts the nemesis events and the calls that have no reply in the file."""
    parts: dict[str, Any] = history.parts
    text = f"; {_count_text(len(parts['nemesis']), 'event')} of the nemesis" if len(parts["nemesis"]) else ""
    unended = np.flatnonzero(history.array["returned"] >= parts["events"])
    if len(unended):
        lines = history.reading.lines
        text += f"; the file ends before the reply to {_count_text(len(unended), 'call')}"
        text += "" if lines is None else f", first in line {lines[unended[0]]}"
    return text


def find_file(path: str) -> str:
    """The file with the history: the path itself, or the one in the folder of a stored test."""
    if not os.path.isdir(path):
        return path
    for name in HISTORY_FILE_NAMES:
        for ending in ("", ".gz", ".zst"):
            if os.path.isfile(file := os.path.join(path, name + ending)):
                return file
    for name in LATEST_TEST_FOLDERS:
        if os.path.isdir(folder := os.path.join(path, name)) and folder != path:
            return find_file(folder)
    raise FileNotFoundError(
        f"the folder {path} has no history: expected {join_words(HISTORY_FILE_NAMES, 'or')} in it"
    )


def is_saved_run(path: str) -> bool:
    """Whether the file is a ZIP or SQLite file, the formats in which distlab saves runs."""
    if not os.path.isfile(path):
        return False
    with open(path, "rb") as file:
        head = file.read(16)
    return head.startswith(ZIP) or head == SQLITE
