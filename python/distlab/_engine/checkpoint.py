"""Checkpoints: an SQLite file with the finished tasks of one sweep. Only the driver writes it.

The file has two tables. The table `sweep` describes the sweep by these entries:

- `model`, `version`
- `plan`: the Sweep before its first repetition, as a saved result (an .npz archive with parameters,
  dimensions, labels and seed)
- `call`: the other arguments that determine a row, kept outputs and budget
- `layout HASH`: the positions of fields in the stored structs
- `build HASH`: the builds of distlab that wrote rows

The table `tasks` has a row for each finished task, a rectangle of points and repetitions; see the module
`tasks`.

The format is the `user_version` of the file. Format 3 differs from format 2 in the cells of histograms, which
are squeezed, and in large tasks, which are not compressed; a file of format 2 is continued as format 3.
Format 1, of distlab 0.1.0, has hashes instead of the plan and the layout. Repeating the call that made such a
file converts it. If its rows are not what this build computes, the call converts a copy, which `load` reads.

Rows of another build are used if this build computes the same results for a few of them; see `evidence`.
Every write is one transaction, so nothing that was written is lost if the driver is killed. A file is checked
before it is changed: a damaged file, or one of another program or another sweep, is never modified.
In JupyterLite, writes reach the file a little later; see `working_copy`.
"""

import contextlib
import functools
import hashlib
import io
import json
import os
import sqlite3

import numpy as np

from distlab import _core
from distlab._base import browser, digest, policy_text
from distlab._base.checks import plural
from distlab._engine import evidence, format1, tasks
from distlab._engine.checkpoint_file import MARK, SWEEP_TABLE, TASKS_TABLE, File, check_path, sum_of
from distlab._engine.working_copy import WorkingCopy
from distlab._inputs import provenance
from distlab._inputs.setup import names_own_model
from distlab._outputs import block as _block
from distlab._outputs import save
from distlab._outputs.gather import gathered
from distlab._outputs.layout import Origin
from distlab._outputs.read import read

FORMAT = 3
UNFINISHED = "UNFINISHED"


@functools.cache
def _build():
    """A hash of the C core."""
    with open(_core.__file__, "rb") as file:
        return hashlib.sha256(file.read()).hexdigest()[:16]


# Identity of a sweep


def _call_of(job):
    """The arguments besides the plan that determine a row, as JSON values."""
    keep = {
        name: grid.tolist() if isinstance(grid, np.ndarray) else grid is None or int(grid)
        for name, grid in job.keep.items()
    }
    return {"keep": keep, "steps": job.budget["steps"], "memory": job.budget["memory"]}


def identity(plan, call):
    """Everything that determines the rows of a sweep, as {name: text}; long texts are replaced by a hash."""
    out = {
        "model": plan.model.name, "seed": str(plan.seed), "crn": str(plan.crn), "points": str(plan.points),
        "keep": format1.short(repr(call["keep"])),
        "budget steps": str(call["steps"]), "budget memory": str(call["memory"]),
        **plan.model.code(),
    }  # fmt: skip
    for field in plan.model.fields:
        text = provenance.field_text(plan.model, field, plan.data.rows, plan.data.pool)
        out[f"parameter {field.name}"] = format1.short(policy_text.comparable(text))
    return out


def _differences(there, here):
    """The differences between two sweeps, as text."""
    names = [name for name in here | there if there.get(name) != here.get(name)]
    lines = [
        f"{name.removeprefix('parameter ')} is {there.get(name, 'unknown')} in the file and "
        f"{here.get(name, 'unknown')} in this call"
        for name in (["model"] if "model" in names else names)
    ]
    lines = list(map(policy_text.without_digests, lines))
    return "; ".join(lines[:4]) + (f"; and {len(lines) - 4} more" if len(lines) > 4 else "")


# Contents of the file


class _Content:
    """The contents of the table `sweep` since format 2: the plan, the call, and a reader for the tasks."""

    def __init__(self, path, there):
        where = f"checkpoint {path}"
        self.plan = read(io.BytesIO(there["plan"]), where)
        self.call = json.loads(there["call"])
        self.origin = Origin(self.plan.model, there["version"], where)
        layouts = {n.removeprefix("layout "): text for n, text in there.items() if n.startswith("layout ")}
        self.reader = tasks.Reader(self.origin, layouts, there.get("first layout"))


class Checkpoint(File):
    """The file of a running sweep, open and locked. Context manager.

    plan is the Sweep before its first repetition. origin is the Origin of the rows in the file, or None.
    """

    def __init__(self, path, job, plan):
        super().__init__(check_path(path))
        self.job, self.plan, self.call = job, plan, _call_of(job)
        self.origin, self._blocks = None, []
        self._copy: WorkingCopy | None = None

    def __enter__(self):
        super().__enter__()
        try:
            with self.in_words():
                if browser.in_jupyterlite():
                    with contextlib.closing(self.db):
                        self._copy = WorkingCopy(self.path, self.db)
                    self.db = self._copy.db
                self.db.execute("PRAGMA locking_mode = EXCLUSIVE")
                self.db.execute("BEGIN EXCLUSIVE")
                self._open()
                self.db.execute("COMMIT")
        except BaseException:
            self.db.close()
            raise
        return self

    def __exit__(self, *exc: object) -> None:
        with contextlib.closing(self.db):
            if self._copy is not None:
                self._copy.store()

    def _open(self):
        if self.db.execute("SELECT count(*) FROM sqlite_master").fetchone()[0] == 0:
            self.db.execute(f"PRAGMA application_id = {MARK}")
            self.db.execute(SWEEP_TABLE)
            self.db.execute(TASKS_TABLE)
            self._describe()
            return
        there = self.entries()
        if self.db.execute("SELECT count(*) FROM tasks").fetchone()[0] == 0:
            self._describe()  # that sweep ended before its first task was finished, so nothing is lost
        elif there.get("model") != self.job.model.name:
            self._check({"model": there.get("model")}, {"model": self.job.model.name})
        elif self.form == format1.FORMAT:
            self._open_first(there)
        else:
            content = _Content(self.path, there)
            self._check_code(content.plan)
            self._check(identity(content.plan, content.call), identity(self.plan, self.call))
            del content.plan  # as large as the plan of this call
            if odd := self._take(content.reader, there):
                raise self._outdated(there, odd, self.path)
            new = [entry for entry in self._of_this_build().items() if entry[0] not in there]
            if new:
                self.db.executemany("INSERT INTO sweep VALUES (?, ?)", new)
            if self.form != FORMAT:
                self.db.execute(f"PRAGMA user_version = {FORMAT}")

    def _open_first(self, there):
        """Open a file of format 1, with the parameters of this call."""
        here = format1.identity(self.plan, self.call, there)
        self._check({n: text for n, text in there.items() if n not in format1.ABOUT_THE_BUILD}, here)
        known = format1.layout_of(self.job.model, there["layout"])
        if known is None:
            raise ValueError(
                f"checkpoint {self.path} was written by an unreleased build of distlab {there['version']}; "
                "only that build can read it"
            )
        first, text = tasks.layout_text(known, {})
        origin = Origin(self.job.model, there["version"], f"checkpoint {self.path}")
        about_rows = {f"layout {first}": text, "first layout": first, "version": there["version"]}
        if odd := self._take(tasks.Reader(origin, {first: text}, first), there):
            raise self._outdated(there, odd, self._convert_copy(about_rows))
        self._describe(about_rows)

    def _convert_copy(self, about_rows: dict[str, str]) -> str:
        """Write the file in the current format beside itself, and return that path.

        The file itself stays as it is, so that the build which wrote it can continue it.
        """
        path = f"{self.path}.converted"
        if os.path.exists(path):
            return path
        self.db.execute("ROLLBACK")
        with contextlib.closing(sqlite3.connect(":memory:", isolation_level=None)) as copy:
            self.db.backup(copy)
            self._describe(about_rows, copy)
            copy.execute("DELETE FROM sweep WHERE name LIKE 'build %'")  # this build wrote none of its rows
            with contextlib.closing(sqlite3.connect(path)) as file:
                copy.backup(file)
        return path

    def _outdated(self, there: dict[str, str], odd: str, readable: str) -> ValueError:
        """The error for rows that do not belong beside those of this build."""
        if self.plan.data.has_own_policy and f"build {_build()}" in there:
            return ValueError(
                f"checkpoint {self.path} has rows that your policy does not repeat: {odd}. Something that it "
                "uses has changed, or its random numbers are not those of the run; use a new file"
            )
        return ValueError(
            f"checkpoint {self.path} was written by a build of distlab {there['version']} whose results "
            f"differ from this one ({_core.VERSION}): {odd}. Continue with that build, or use a new file; "
            f"dl.load({str(readable)!r}) reads the rows that are finished"
        )

    def _of_this_build(self):
        """The entries for this build and its layout of rows."""
        mark, text = tasks.layout_today(self.job.model)
        return {f"build {_build()}": _core.VERSION, f"layout {mark}": text}

    def _describe(self, more=None, db=None):
        """Write the description of the sweep in the current format, to this file or another database."""
        file, db = io.BytesIO(), db or self.db
        save.write(self.plan, file, compress=True)  # points are much alike; SQLite takes at most 1e9 bytes
        entries = {
            "model": self.job.model.name, "version": _core.VERSION, "plan": file.getvalue(),
            "call": json.dumps(self.call), **self._of_this_build(),
        }  # fmt: skip
        db.execute("DELETE FROM sweep")
        db.executemany("INSERT INTO sweep VALUES (?, ?)", list((entries | (more or {})).items()))
        db.execute(f"PRAGMA user_version = {FORMAT}")

    def _check(self, there, here):
        """Raise an error if the file belongs to another sweep."""
        if there.keys() != here.keys() or not all(digest.agree(there[name], here[name]) for name in here):
            raise ValueError(f"checkpoint {self.path} belongs to another sweep: {_differences(there, here)}")

    def _check_code(self, plan):
        """Raise an error if the rows of the file come from another version of a policy."""
        if not plan.data.has_own_policy:
            return
        from distlab._outputs import own_policies

        if names := own_policies.edited(plan, self.plan):
            raise ValueError(
                f"checkpoint {self.path}: the code of {' and '.join(names)} has changed since its rows were "
                f"made; restore it, or use a new file. dl.load({self.path!r}) reads the finished rows"
            )
        own_policies.check_unchanged(f"checkpoint {self.path}", self.plan)

    def _take(self, reader, there):
        """Load the rows of the file. Return how this build's results differ from them, or None."""
        self._blocks, self.origin = self.blocks_of(reader), reader.origin
        masked = sum(len(block.failures) for block in self._blocks)
        if masked and not self.job.mask:
            raise ValueError(
                f"checkpoint {self.path} contains {plural(masked, 'failed row')}; "
                "use errors='mask' to continue"
            )
        # A digest does not cover all that a policy can depend on, such as a file that it reads.
        runs_own_code = self.plan.data.has_own_policy or names_own_model(self.job.model, self.job.pool)
        if f"build {_build()}" in there and not runs_own_code:
            return None
        return evidence.difference(self.job, self.plan.crn, self._blocks, self.origin)

    # Rows

    def blocks(self, r0, r1):
        """The blocks of the file, restricted to repetitions r0..r1; each row appears once."""
        parts = (_block.cut(self.job.model, block, r0, r1) for block in self._blocks)
        return [part for part in parts if part is not None]

    def add(self, blocks):
        """Write finished blocks in one transaction."""
        rows, (layout, _) = [], tasks.layout_today(self.job.model)
        for block in blocks:
            p0, p1, r0, r1 = block.where
            row = (p0, r0, p1 - p0, r1 - r0, *tasks.pack(block, layout))
            rows.append((*row, sum_of(*row)))
        try:
            with self.in_words():
                self.db.execute("BEGIN IMMEDIATE")
                self.db.executemany("INSERT OR REPLACE INTO tasks VALUES (?, ?, ?, ?, ?, ?, ?)", rows)
                self.db.execute("COMMIT")
        except BaseException:
            self.back()
            raise
        self.total += sum(block.metrics.size for block in blocks)
        if self._copy is not None:
            self._copy.store_if_due()


# Reading a checkpoint without its call


def load(path):
    """The Sweep in a checkpoint; rows that are not finished are marked as failed."""
    with File(path) as file, file.in_words():
        if file.form == format1.FORMAT:
            raise ValueError(
                f"checkpoint {path} has format 1, which does not contain the parameters; repeat the call of "
                f"dl.sweep that made it to convert it to format {FORMAT}"
            )
        file.db.execute("BEGIN")
        content = _Content(path, file.entries())
        blocks = file.blocks_of(content.reader)
    if not blocks:
        raise ValueError(f"checkpoint {path} has no finished rows yet")
    plan, origin = content.plan, content.origin.after(content.plan.origin)
    reps = max(block.where[3] for block in blocks)
    keys = np.asarray(_core.row_keys(plan.seed, plan.points, reps, plan.crn)).reshape(plan.points, reps)
    there = np.zeros(keys.shape, bool)
    for block in blocks:
        there[block.where[0] : block.where[1], block.where[2] : block.where[3]] = True
    if not there.all():
        origin.notes.append(f"Unfinished checkpoint: {there.sum()} of {there.size} rows are finished.")
    keep = {
        name: np.array(times) if isinstance(times, list) else None if times is True else times
        for name, times in content.call["keep"].items()
    }
    whole = gathered(plan, blocks, keys, keep, origin, spend=True)
    lacking = [(int(p), int(r), UNFINISHED, "not finished yet") for p, r in np.argwhere(~there)]
    result = whole._like(failures=sorted([*whole.data.failures, *lacking]))
    result._cache["provenance"] = plan.provenance | {"reps": reps} | result._made_by
    return result
