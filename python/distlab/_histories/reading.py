"""Locate and parse history files, and report what was read and from which lines.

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
from distlab._base.checks import boolean, one_of, warn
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


class Reading(NamedTuple):
    """Details of how a history file was parsed: its notation and line numbers."""

    notation: str = ""
    lines: np.ndarray | None = None  # for each operation, those of its "call" and "reply"; 0: there is none


def core_of(
    source: object, form: str | None, independent: bool | None, order: str
) -> tuple[object, str, Reading]:
    """Parse a path, text, bytes or open file; return the core's history, the file name and a `Reading`."""
    pairs = 2 if independent is None else int(boolean("independent", independent))
    order = one_of("order", order, ORDERS)
    text, name = text_of(source)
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
    return core, name, Reading(form, _core.history_lines(core))


def _line_numbers(history: History, index: int) -> list[int]:
    lines = history.reading.lines
    return [] if lines is None else sorted(set(lines[index].tolist()) - {0})


def lines_text(history: History, index: int, form: str = "{}") -> str:
    """Return where an operation is written, such as "lines 3 and 7", in `form`; "" if it was not read."""
    numbers = _line_numbers(history, index)
    if not numbers:
        return ""
    return form.format(f"line{'s' if len(numbers) > 1 else ''} {' and '.join(map(str, numbers))}")


@contextmanager
def naming_lines(history: History, first: int = 0) -> Iterator[None]:
    """Add file and line to an error of the core about "operation N", where N counts from `first`."""
    try:
        yield
    except (ValueError, TypeError, _core.UnknownNameError) as error:
        match, lines = re.match(r"(?:operation|transaction) (\d+)\b", str(error)), history.reading.lines
        if match and lines is not None and 0 <= int(match[1]) - first < len(lines):
            where = f"{history.source}: " if history.source else ""
            error.args = (f"{where}line {_line_numbers(history, int(match[1]) - first)[0]}: {error}",)
        raise


def _count_text(number: int, word: str, ending: str = "s") -> str:
    return f"{number} {word}{ending if number != 1 else ''}"


def what_was_read(history: History) -> list[str]:
    """Return lines that summarise the contents of a history's file."""
    reading, rows = history.reading, history.array
    lines = []
    if reading.notation and history.source:
        notation = NOTATION_NAMES[reading.notation]
        text = f"Read {history.source} as {notation}: {_count_text(len(rows), 'operation')}"
        operations = _describe_operations(history) if len(rows) else ""
        lines.append(f"{text}{operations}{_describe_nemesis_and_open_calls(history)}.")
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
        text += "" if lines is None else f", first in line {lines['call'][unended[0]]}"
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
