"""The checkpoint of a running sweep: an SQLite file that stores rows under their identity.

`row_store` describes the file, `stock` finds the rows of a call in it, and `reuse` checks them. Only the
driver writes the file. Every write is one transaction, so nothing that was written is lost if the driver is
killed. A call that is refused changes nothing. In JupyterLite, writes reach the file a little later; see
`working_copy`.

The entry `grid SEED` names a call that has stored rows with this seed and crn=False. The entry
`outdated CALL` says why a later call could not use the rows of that one. The entry `files CALL` has the
stamps of the files that its code has read (see `opened_files`), and the time at which its session began.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Sequence
from typing import Self

from distlab import _core
from distlab._base import browser, notices, opened_files
from distlab._base.aliases import Array
from distlab._base.checks import plural, warn
from distlab._base.held_files import hold_file
from distlab._base.notices import CHECKPOINT
from distlab._base.word_lists import join_words
from distlab._engine import differences, tasks
from distlab._engine.calls import describe_job, runs_own_code
from distlab._engine.checkpoint_file import FORMAT, check_path
from distlab._engine.checkpoint_folder import CheckpointFolder
from distlab._engine.reuse import Reuse
from distlab._engine.row_store import RowStore, combine_identities, name_plan, pack_plan
from distlab._engine.stock import Pick, Stock
from distlab._engine.working_copy import WorkingCopy
from distlab._inputs.identity import identities
from distlab._outputs.block import Block, resample_at_given_times
from distlab._outputs.job import Job
from distlab._outputs.layout import Origin
from distlab._outputs.results import Sweep


class Checkpoint(RowStore):
    """The file of a running sweep, open and locked. Context manager.

    plan is the Sweep before its first repetition. `origin` notes what the reused rows have not recorded.
    """

    def __init__(self, path: object, job: Job, plan: Sweep) -> None:
        self.outdated = 0  # the number of stored rows that run again
        self._job = job
        self._plan = plan
        pool = job.pool
        if job.policies:
            from distlab._outputs.own_policies import as_run

            pool = as_run(pool)  # settings that were made before an edit still have the earlier digest
        self._identities = combine_identities(plan, *identities(plan.model, job.rows, pool))
        self._packed_plan = pack_plan(plan)
        self._layout_mark, self._layout = tasks.layout_today(job.model)
        self._call = describe_job(job)
        if runs_own_code(job):
            collected = opened_files.collected.get()
            job.files = {} if collected is None else collected
        self._call.plan = name_plan(self._packed_plan, self._identities)
        if isinstance(path, CheckpointFolder):
            path = path.choose_file(job.model.name, self._identities, self._call)
        super().__init__(check_path(path))
        self.origin = Origin(job.model, _core.VERSION, f"checkpoint {self.path}")
        self._entries: dict[str, str | None] = {}  # to be written with the call
        self._reasons: set[str] = set()  # for outdated rows, of which the user has been told
        self._has_warned_of_unrecorded = False
        self._copy: WorkingCopy | None = None
        self._holding = contextlib.ExitStack()

    def __enter__(self) -> Self:
        super().__enter__()
        try:
            with self.in_words():
                if browser.in_jupyterlite():
                    with contextlib.closing(self.db):
                        self._copy = WorkingCopy(self.path, self.db)
                    self.db = self._copy.db
                self.db.execute("PRAGMA locking_mode = EXCLUSIVE")
            with self._transaction():
                if self._copy is None:
                    self._holding.enter_context(hold_file(self.path))
                self._prepare_file()
                self._number = self.count_calls() + 1
                self._stock = Stock(self, self._call, self._identities)
                self._reuse = Reuse(self, self._stock, self._job, self._call, self._plan.crn)
        except BaseException:
            self.db.close()
            self._holding.close()
            raise
        return self

    def __exit__(self, *exc: object) -> None:
        with self._holding, contextlib.closing(self.db):
            del self._reuse, self._stock  # they refer to this object, and can be large
            if self._copy is not None:
                self._copy.store()

    @contextlib.contextmanager
    def _transaction(self) -> Iterator[None]:
        try:
            with self.in_words():
                self.db.execute("BEGIN EXCLUSIVE")
                yield
                self.db.execute("COMMIT")
        except BaseException:
            self.back()
            raise

    def _prepare_file(self) -> None:
        """Bring the file to the current format, or refuse it."""
        self.examine()
        if self.form is None:
            self.create_tables()
            return
        if self.form != FORMAT:
            from distlab._engine.conversion import convert_file

            convert_file(self, (self._plan, self._call))
        there = {"model": self.read_entry("model")}
        here = {"model": self._job.model.name}
        if there != here and self.has_rows():
            difference = differences.list_differences(there, here)
            raise ValueError(f"checkpoint {self.path} belongs to another sweep: {difference}")
        if not self._plan.crn and (number := self.read_entry(f"grid {self._plan.seed}")):
            packed, identities = self.read_packed_plan(self.read_call(json.loads(number)))
            if identities["point"].tobytes() == self._identities["point"].tobytes():
                return
            stored = self.unpack_plan(packed)
            if not stored.model._why_outdated:
                raise ValueError(
                    f"checkpoint {self.path} belongs to another sweep: "
                    f"{differences.compare_plans(stored, self._plan)}. With crn=False the "
                    "random numbers of a row depend on its place in the grid; use the same grid or a new file"
                )

    def take(self, r0: int, r1: int) -> list[Block]:
        """Return the stored rows that serve as repetitions r0..r1, and prepare the file for the others."""
        picks, outdated = self._reuse.choose_rows(r0, r1)
        self.outdated += sum(pick.reps.size for pick in outdated)
        blocks = []
        for block in self._stock.read_blocks(picks, self.origin):
            resample_at_given_times(self._job.model, block, self._job.keep)
            blocks.append(block)
            self.total += block.metrics.size
        writers = {pick.offer.batch.call for pick in picks}
        if writers and self.origin.remarks():
            self.origin.version = self._stock.read_call(min(writers)).version
            self._warn_of_unrecorded()
        with self.in_words():
            if outdated:
                self._warn_of_outdated(outdated)
            elif picks:
                self._entries |= dict.fromkeys(f"outdated {number}" for number in writers)
            elif r0 == 0:
                self._explain_no_reuse()
        self._call.reps = r1
        self._call.generations = sorted({*self._call.generations, *(pick.offer.generation for pick in picks)})
        if any(generation.endswith(f" {self._call.build}") for generation in self._reuse.distrusted):
            self._call.build = None  # new rows must not join a generation that is distrusted
        if self.total < self._plan.points * r1:
            self._call.warnings = [notice for notice in notices.recorded() if notice.names != CHECKPOINT]
            self._record_call()
        return blocks

    def add(self, finished: Sequence[tuple[Block, Array]]) -> None:
        """Write blocks in one transaction. Each comes with the numbers of its points in the sweep."""
        with self._transaction():
            for block, points in finished:
                head, body = tasks.pack(block, self._layout_mark)
                self.write_batch(self._number, block.where, self._identities[points], head, body)
            if (files := self._job.files) is not None:
                for block, _ in finished:
                    opened_files.merge(files, block.files)
                self.write_entry(f"files {self._number}", json.dumps([files, opened_files.SESSION_BEGAN]))
            if not self._plan.crn:
                self.write_entry(f"grid {self._plan.seed}", str(self._number))
        self.total += sum(block.metrics.size for block, _ in finished)
        if self._copy is not None:
            self._copy.store_if_due()

    def finish(self, result: Sweep) -> None:
        """Record the warnings of the result. A call that only repeats the latest one writes nothing."""
        result.data.warnings = tuple(notice for notice in result.data.warnings if notice.names != CHECKPOINT)
        self._call.warnings = list(result.data.warnings)
        self._call.is_finished = True
        with self.in_words():
            latest = self.count_calls()
            has_run_rows = latest == self._number
            if not has_run_rows and self._repeats(latest):
                return
        try:
            self._record_call()
        except OSError as error:  # the result is complete, and a file that is only read may be read-only
            self._warn("input", f"{error}. The result is complete, but dl.load does not give it")

    def _repeats(self, number: int) -> bool:
        """Whether this call has given the result of that one."""
        earlier = self.read_call(number)
        names = ("plan", "reps", "keep", "columns", "steps", "memory", "is_finished")
        is_alike = all(getattr(earlier, name) == getattr(self._call, name) for name in names)
        own = {offer.generation for offer in self._stock.offers if offer.batch.call == number}
        has_same_rows = own.union(earlier.generations).issuperset(self._call.generations)
        return is_alike and has_same_rows and not self._reuse.entries

    def _record_call(self) -> None:
        entries = {"model": self._job.model.name, f"layout {self._layout_mark}": self._layout}
        with self._transaction():
            self.write_plan(self._packed_plan, self._identities)
            self.write_call(self._number, self._call)
            for name, value in {**entries, **self._entries, **self._reuse.entries}.items():
                self.write_entry(name, value)

    def _read_plan(self, number: int) -> Sweep | None:
        """The plan of an earlier call, or None if it has parameters that this version does not know."""
        packed, _ = self.read_packed_plan(self.read_call(number))
        with notices.recording(silent=True), contextlib.suppress(ValueError):
            return self.unpack_plan(packed)
        return None

    def _warn(self, code: notices.Code, sentence: str) -> None:
        warn(notices.Notice(code, sentence, CHECKPOINT))

    def _warn_of_unrecorded(self) -> None:
        """Say once which metrics the reused rows lack. They are NaN in the rows that run now, too."""
        if self.origin.metrics and not self._has_warned_of_unrecorded:
            self._has_warned_of_unrecorded = True
            self._warn(
                "outdated",
                f"checkpoint {self.path} has rows of distlab {self.origin.version}, which did not record "
                f"{join_words(self.origin.metrics)}. So the result has NaN for that at every point; use a "
                "new file to get the values",
            )

    def _warn_of_outdated(self, picks: Sequence[Pick]) -> None:
        """Say why these rows run again, and how to read them. The first pick is from the latest call."""
        latest = picks[0].offer
        reason = self._reuse.distrusted.get(latest.generation)
        if reason is None:
            stored = self._read_plan(latest.batch.call)
            reason = differences.name_changed_code(self._plan if stored is None else stored, self._plan)
        self._entries |= {f"outdated {pick.offer.batch.call}": reason for pick in picks}
        if reason not in self._reasons:
            self._reasons.add(reason)
            rows = plural(sum(pick.reps.size for pick in picks), "outdated row")
            self._warn(
                "outdated",
                f"checkpoint {self.path} has {rows}, because {reason}. Outdated rows are run again, and stay "
                f"in the file: dl.load({self.path!r}, call={latest.batch.call}) reads them",
            )

    def _explain_no_reuse(self) -> None:
        """Say what differs, if the file has rows and none of them serves."""
        number = self.find_last_writer()
        if number is None or self._stock.offers:  # these have failed, or are other repetitions
            return
        if self._stock.unsuitable:
            earlier = self.read_call(self._stock.unsuitable[-1].batch.call)
            reason = differences.list_differences(*map(differences.describe_limits, (earlier, self._call)))
        elif (stored := self._read_plan(number)) is None:
            reason = "it has parameters of a later version"
        elif stored.model._why_outdated:
            reason = f"{stored.model._why_outdated}; dl.load({self.path!r}, call={number}) reads its rows"
        elif self._stock.of_other_code:
            reason = differences.name_changed_code(stored, self._plan)
        else:
            reason = differences.compare_plans(stored, self._plan)
        self._warn("input", f"checkpoint {self.path} has no row that this sweep can reuse: {reason}")
