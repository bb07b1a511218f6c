"""Load saved results and checkpoints."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Callable
from typing import TypeVar

import numpy as np

from distlab import _core
from distlab._base.checks import integer, plural
from distlab._base.files import check_file, check_path
from distlab._base.held_files import open_keeping_locks
from distlab._base.notices import CHECKPOINT, Notice, restore_notices
from distlab._engine.calls import Call
from distlab._engine.checkpoint_copy import copy_checkpoint
from distlab._engine.checkpoint_file import FORMAT, MAGIC, UnfinishedWrite
from distlab._engine.row_store import RowStore
from distlab._engine.stock import Stock
from distlab._outputs import model_warnings, unsettled
from distlab._outputs.block import Block
from distlab._outputs.gather import gathered
from distlab._outputs.layout import Origin
from distlab._outputs.read import read
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run

UNFINISHED = "UNFINISHED"  # the code among the failures for a row that a checkpoint does not have yet
Content = TypeVar("Content")


def load(path: str | os.PathLike[str], *, call: int | None = None) -> Run | Sweep:
    """Read a result that ``Sweep.save`` or ``Run.save`` wrote, or the checkpoint of a sweep.

    Parameters
    ----------
    path : str or Path
        Name of the file. It is never changed. Its sweep may still be running.
    call : int, optional
        Which of the sweeps that have used a checkpoint to read, counted from 1; by default the latest. This
        is how to read outdated rows, whose warning gives the number.

    Returns
    -------
    Sweep or Run
        The result, bit for bit. Unfinished rows of a checkpoint are NaN and listed in ``failures``. If the
        model has new parameters, metrics or columns since the file was saved, the attribute ``remarks`` lists
        them, and the new columns are NaN.

    Raises
    ------
    ValueError
        The file is damaged, was not saved by distlab, or cannot be read because a later version saved it. A
        part that can be left out without changing the meaning only causes a DistlabWarning.
    """
    path = check_path(path)
    check_file(path)
    with open_keeping_locks(path) as file:
        beginning = file.read(len(MAGIC))
        if not beginning:
            raise ValueError(f"{path} is empty; if it is a checkpoint, it has no finished rows yet")
        if beginning != MAGIC:
            if call is not None:
                raise ValueError(f"call applies only to a checkpoint, and {path} is not one")
            file.seek(0)
            return read(file, path)
    return read_unchanged(path, lambda store: _read_checkpoint(store, call))


def read_unchanged(path: str, read_store: Callable[[RowStore], Content]) -> Content:
    """Return what a function reads from a checkpoint, within one transaction.

    If the file is locked, was left in the middle of a write, or must be converted, the function gets a copy.
    """
    needs_copy = contextlib.suppress(UnfinishedWrite, BlockingIOError)
    with needs_copy, RowStore(path, read_only=True) as store, store.in_words():
        store.db.execute("BEGIN")
        store.examine()
        if store.form in (FORMAT, None):
            return read_store(store)
    with tempfile.TemporaryDirectory() as folder:
        copy = os.path.join(folder, "checkpoint")
        copy_checkpoint(path, copy)
        with RowStore(copy) as store, store.in_words():
            store.path = path  # for messages
            store.db.execute("BEGIN")
            store.examine()
            if store.form not in (FORMAT, None):
                from distlab._engine.conversion import convert_file

                convert_file(store)
            return read_store(store)


def _read_checkpoint(store: RowStore, number: int | None) -> Sweep:
    """Return the sweep of a call, by default of the latest."""
    if not store.has_rows():
        raise ValueError(f"checkpoint {store.path} has no finished rows yet")
    latest = store.count_calls()
    return _read_call(store, latest if number is None else integer("call", number, 1, latest))


def _read_call(store: RowStore, number: int) -> Sweep:
    """Return the rows that a call has stored or reused, whatever has happened to their code since."""
    call = store.read_call(number)
    packed, identities = store.read_packed_plan(call)
    plan = store.unpack_plan(packed)
    stock = Stock(store, call, identities)
    reused = set(call.generations)
    offers = [offer for offer in stock.offers if offer.batch.call == number]
    offers += [offer for offer in stock.offers if offer.batch.call < number and offer.generation in reused]
    picks = stock.pick_rows(offers, 0, stock.make_mask(0, call.reps))
    if not picks:
        raise ValueError(
            f"checkpoint {store.path} has no finished rows yet of call {number}; "
            f"dl.load({store.path!r}, call={store.find_last_writer()}) reads the last rows that were stored"
        )
    origin = Origin(plan.model, call.version, f"checkpoint {store.path}")
    result = _assemble_sweep(plan, call, list(stock.read_blocks(picks, origin)), origin)
    if reason := store.read_entry(f"outdated {number}"):
        sentence = f"a later call found rows of this sweep outdated, because {reason}"
        result.data.warnings += (Notice("outdated", sentence, CHECKPOINT),)
    return result


def _assemble_sweep(plan: Sweep, call: Call, blocks: list[Block], origin: Origin) -> Sweep:
    """Return the sweep up to its last finished repetition. Rows that are missing are marked as failed."""
    reps = 1 + max(int(block.list_places()[1].max()) for block in blocks)
    keys = np.asarray(_core.row_keys(plan.seed, plan.points, reps, plan.crn)).reshape(plan.points, reps)
    is_finished = np.zeros(keys.shape, bool)
    for block in blocks:
        is_finished[block.index] = True
    origin.after(plan.origin)
    if is_finished.sum() < plan.points * call.reps:
        rows = plural(plan.points * call.reps, "row")
        origin.notes.append(f"Unfinished checkpoint: it has {is_finished.sum()} of {rows} so far.")
    result = gathered(plan, blocks, keys, call.restore_keep(), origin, spend=True)
    data = result.data
    places = np.argwhere(~is_finished).tolist()
    missing = [(point, rep, UNFINISHED, "not finished yet") for point, rep in places]
    data.failures = sorted([*data.failures, *missing])
    data.warnings += restore_notices(call.warnings)
    if not call.is_finished:  # what has taken no part so far may still do so
        reported = model_warnings.of_runs(data, keys.shape)
        data.warnings += tuple(notice for notice in reported if notice.code != "unreached")
        data.warnings += tuple(unsettled.make_notices(data))
    if "params_sha256" in plan.provenance:  # only the plan of a converted file has it
        result._cache["provenance"] = plan.provenance | {"reps": reps} | result._made_by
    return result
