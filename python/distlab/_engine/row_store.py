"""The tables of a checkpoint of format 4.

- `batches` has a record for each finished task: some points by a range of repetitions. `identities` has an
  IDENTITY for each point; for `head` and `body` see the module `tasks`. No batch is ever deleted.
- `points` is an index that finds the batches of a point, so a call reads only those that concern it.
- `calls` has a `Call` as JSON for each call that has run rows, or that differs from the one before.
- `plans` has the points of those calls: a Sweep without repetitions as a saved result, and their identities.
- `sweep` has named entries: `model`; `layout HASH`, the positions of fields in the stored structs; and those
  that the modules `checkpoint`, `conversion` and `reuse` describe.

SQLite has no checksums, so everything that determines a result has its own.
"""

from __future__ import annotations

import io
import json
from collections.abc import Iterator
from typing import Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.digest import sum_of
from distlab._engine import tasks
from distlab._engine.calls import Call
from distlab._engine.checkpoint_file import FORMAT, MARK, File
from distlab._outputs import save
from distlab._outputs.account import Rectangle
from distlab._outputs.block import Block
from distlab._outputs.layout import Origin
from distlab._outputs.read import read
from distlab._outputs.results import Sweep

# `key` is the random key of the point's first repetition, which determines those of its other repetitions.
IDENTITY = np.dtype([("point", "V16"), ("key", "<u8"), ("code", "V16")])
# The most values bound in one SQL statement. Old versions of SQLite allow at most 999.
VALUES_AT_ONCE = 500
TABLES = (
    "IF NOT EXISTS sweep (name TEXT PRIMARY KEY, value TEXT NOT NULL)",
    "calls (number INTEGER PRIMARY KEY, about TEXT NOT NULL, sum TEXT NOT NULL)",
    "plans (sum TEXT PRIMARY KEY, identities BLOB NOT NULL, plan BLOB NOT NULL)",
    "points (hash INTEGER, batch INTEGER, PRIMARY KEY (hash, batch)) WITHOUT ROWID",
    """batches (number INTEGER PRIMARY KEY, about TEXT NOT NULL, identities BLOB NOT NULL, sum TEXT NOT NULL,
        body_sum TEXT NOT NULL, head TEXT NOT NULL, body BLOB NOT NULL)""",
)


class Batch(NamedTuple):
    """What is known of a batch without reading its rows."""

    number: int
    call: int
    # The ranges of points and repetitions in the batch. The point numbers apply only to this batch, not to
    # the current call.
    where: Rectangle
    failed: list[int]  # the positions of its failed rows
    identities: Array


def combine_identities(plan: Sweep, points: Array, code: Array) -> Array:
    """Return the IDENTITY of each point of a plan from the identities of its parameters and its code."""
    identities = np.zeros(plan.points, IDENTITY)
    identities["point"] = points
    identities["key"] = np.ravel(_core.row_keys(plan.seed, plan.points, 1, plan.crn))
    identities["code"] = code
    return identities


def pack_plan(plan: Sweep) -> bytes:
    """Return a plan as a saved result, without the hash of its parameters, which is slow to compute."""
    plan = plan._like()
    plan._cache["provenance"] = {"distlab": _core.VERSION}
    file = io.BytesIO()
    # Points are similar, so they compress well, and SQLite limits a blob to 1e9 bytes.
    save.write(plan, file, compress=True)
    return file.getvalue()


def name_plan(packed: bytes, identities: Array) -> str:
    """Return the key of a plan, which is also its checksum."""
    return sum_of(sum_of(identities.tobytes()), packed)


def _hash_points(identities: Array) -> list[int]:
    """Return the distinct keys of these points in the index `points`. The code identity is ignored."""
    first_words = np.ascontiguousarray(identities["point"]).view("<u8")[::2]
    return sorted(set((first_words ^ identities["key"]).view(np.int64).tolist()))


class RowStore(File):
    """Reads and writes the tables. The caller begins and ends transactions."""

    def create_tables(self) -> None:
        """Give an empty file, or one of an earlier format, the tables of this format."""
        self.db.execute(f"PRAGMA application_id = {MARK}")
        self.db.execute(f"PRAGMA user_version = {FORMAT}")
        for table in TABLES:
            self.db.execute(f"CREATE TABLE {table}")
        self.form = FORMAT

    def _fetch(self, query: str, *values: object) -> Any:
        """Return the first record of a query, which must exist."""
        record = self.db.execute(query, values).fetchone()
        if record is None:
            raise self.damaged("a record is missing")
        return record

    def _check_sum(self, expected: str, *columns: object) -> None:
        if expected != sum_of(*columns):
            raise self.damaged("wrong checksum")

    def read_entry(self, name: str) -> Any:
        """Return a value of the table `sweep`, or None."""
        record = self.db.execute("SELECT value FROM sweep WHERE name = ?", (name,)).fetchone()
        return record and record[0]

    def write_entry(self, name: str, value: str | None) -> None:
        """Set a value of the table `sweep`; None removes it."""
        if value is None:
            self.db.execute("DELETE FROM sweep WHERE name = ?", (name,))
        elif value != self.read_entry(name):
            self.db.execute("REPLACE INTO sweep VALUES (?, ?)", (name, value))

    def count_calls(self) -> int:
        """Return the number of the latest call. Calls are numbered from 1."""
        return self._fetch("SELECT max(number) FROM calls")[0] or 0

    def find_last_writer(self) -> int | None:
        """Return the number of the latest call that has stored rows."""
        (last,) = self._fetch("SELECT max(number) FROM batches")
        return None if last is None else self.read_batch(last).call

    def read_call(self, number: int) -> Call:
        """Return the record of a call."""
        about, expected = self._fetch("SELECT about, sum FROM calls WHERE number = ?", number)
        self._check_sum(expected, number, about, b"")
        return Call(**json.loads(about))

    def write_call(self, number: int, call: Call) -> None:
        """Add or replace the record of a call."""
        about = json.dumps(vars(call))
        self.db.execute("REPLACE INTO calls VALUES (?, ?, ?)", (number, about, sum_of(number, about, b"")))

    def read_packed_plan(self, call: Call) -> tuple[bytes, Array]:
        """Return the plan of a call as a saved result, and the identities of its points."""
        identities, packed = self._fetch("SELECT identities, plan FROM plans WHERE sum = ?", call.plan)
        self._check_sum(call.plan, sum_of(identities), packed)
        return packed, np.frombuffer(identities, IDENTITY)

    def unpack_plan(self, packed: bytes) -> Sweep:
        """Return a stored plan in the layout of this version."""
        plan: Sweep = read(io.BytesIO(packed), f"checkpoint {self.path}")
        return plan

    def write_plan(self, packed: bytes, identities: Array) -> str:
        """Store a plan unless the file has it, and return its key."""
        name = name_plan(packed, identities)
        self.db.execute("INSERT OR IGNORE INTO plans VALUES (?, ?, ?)", (name, identities.tobytes(), packed))
        return name

    def find_batches(self, identities: Array) -> Iterator[Batch]:
        """Yield the batches that may have rows of these points, from any code, in the order of writing."""
        hashes = _hash_points(identities)
        numbers: set[int] = set()
        for start in range(0, len(hashes), VALUES_AT_ONCE):
            part = hashes[start : start + VALUES_AT_ONCE]
            query = f"SELECT DISTINCT batch FROM points WHERE hash IN ({','.join('?' * len(part))})"
            numbers.update(number for (number,) in self.db.execute(query, part) if isinstance(number, int))
        return map(self.read_batch, sorted(numbers))

    def read_batch(self, number: int) -> Batch:
        """Return the description of a batch."""
        query = "SELECT about, identities, sum FROM batches WHERE number = ?"
        about, identities, expected = self._fetch(query, number)
        self._check_sum(expected, about, identities)
        call, where, failed = json.loads(about)
        return Batch(number, call, tuple(where), failed, np.frombuffer(identities, IDENTITY))

    def make_reader(self, origin: Origin) -> tasks.Reader:
        """Return a reader of stored rows.

        It records in `origin` how their layout differs from the current one.
        """
        entries = self.db.execute("SELECT name, value FROM sweep WHERE name GLOB 'layout *'")
        layouts = {name.removeprefix("layout "): text for name, text in entries}
        return tasks.Reader(origin, layouts, self.read_entry("first layout"))

    def read_block(self, batch: Batch, reader: tasks.Reader) -> Block:
        """Return the rows of a batch."""
        query = "SELECT body_sum, head, body FROM batches WHERE number = ?"
        with self.in_words():
            expected, head, body = self._fetch(query, batch.number)
            self._check_sum(expected, head, body)
            return reader.read(batch.where, head, body)

    def write_batch(self, call: int, where: Rectangle, identities: Array, head: str, body: bytes) -> None:
        """Store a packed block. `identities` are those of its points."""
        p0, _, r0, r1 = where
        failed = [(point - p0) * (r1 - r0) + rep - r0 for point, rep, *_ in json.loads(head)["failures"]]
        label = json.dumps([call, where, failed]), identities.tobytes()
        record = (*label, sum_of(*label), sum_of(head, body), head, body)
        cursor = self.db.execute("INSERT INTO batches VALUES (NULL, ?, ?, ?, ?, ?, ?)", record)
        index = [(point, cursor.lastrowid) for point in _hash_points(identities)]
        self.db.executemany("INSERT OR IGNORE INTO points VALUES (?, ?)", index)
