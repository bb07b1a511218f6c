"""Read checkpoints of formats 1 to 3, which releases up to 0.3.0 wrote, as the parts of today's format.

Such a file belongs to one sweep. Its table `tasks` has a record for each finished rectangle of rows, and its
table `sweep` has the entries `model`, `version`, `plan`, `call` (kept outputs and budget), `layout HASH` and
`build HASH`. Format 1 has hashes instead of the plan and the layout; see the module `format1`.

The head and the body of a task are those of a batch. Every model had the results version 0.
"""

from __future__ import annotations

import json
import re
import sqlite3
from collections.abc import Iterable, Iterator
from typing import Any

from distlab._base.aliases import JsonObject
from distlab._base.digest import WrongChecksum, sum_of

ROW_TIME = "row_time"  # the last column of a series that is kept only in part

Task = tuple[tuple[int, int, int, int], str, bytes]  # the ranges of points and repetitions, head and body


def read_entries(db: sqlite3.Connection) -> dict[str, Any]:
    """Return the entries of the table `sweep` by name."""
    return dict(db.execute("SELECT name, value FROM sweep"))


def has_tasks(db: sqlite3.Connection) -> bool:
    """Return whether any row is stored."""
    return db.execute("SELECT 1 FROM tasks LIMIT 1").fetchone() is not None


def read_tasks(db: sqlite3.Connection) -> Iterator[Task]:
    """Yield the tasks. The caller may delete each yielded task."""
    for (number,) in db.execute("SELECT rowid FROM tasks ORDER BY point, rep").fetchall():
        record = db.execute("SELECT * FROM tasks WHERE rowid = ?", (number,)).fetchone()
        if record is None or record[-1] != sum_of(*record[:-1]):
            raise WrongChecksum
        point, rep, points, reps, head, body, _ = record
        yield (point, point + points, rep, rep + reps), head, body


def take_tasks(db: sqlite3.Connection) -> Iterator[Task]:
    """Delete each task and yield it. SQLite reuses its pages for the batch, so the file hardly grows."""
    for where, head, body in read_tasks(db):
        db.execute("DELETE FROM tasks WHERE point = ? AND rep = ?", (where[0], where[2]))
        yield where, head, body


def read_call(db: sqlite3.Connection, entries: dict[str, Any]) -> JsonObject:
    """Return the members of the `Call` of a file that has tasks."""
    columns: dict[str, list[str]] = {}
    _, head, _ = next(read_tasks(db))  # all tasks have the same columns
    for name, _ in json.loads(head)["arrays"]:
        if name.startswith("series/"):
            _, output, column = name.split("/", 2)
            columns.setdefault(output, []).append(column)
    arguments = json.loads(entries["call"])
    return {
        "keep": arguments["keep"],
        "columns": {output: names[:-1] for output, names in columns.items() if names[-1] == ROW_TIME},
        "steps": arguments["steps"],
        "memory": arguments["memory"],
        "version": entries["version"],
        "is_converted": True,
        "reps": db.execute("SELECT max(rep + reps) FROM tasks").fetchone()[0],
    }


def drop_old_parts(db: sqlite3.Connection) -> None:
    """Delete the table and the entries that today's format does not have."""
    db.execute("DELETE FROM sweep WHERE NOT (name GLOB 'layout *' OR name IN ('model', 'first layout'))")
    db.execute("DROP TABLE tasks")


def select_study_files(names: Iterable[str]) -> list[str]:
    """Return the names that a study up to 0.5.0 gave its checkpoints.

    They are hashes of a text with all defaults in it, so they cannot be computed again.
    """
    return [name for name in names if re.fullmatch(r"[0-9a-f]{20}\.sqlite", name)]
