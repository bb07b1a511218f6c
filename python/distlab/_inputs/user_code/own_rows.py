"""Run a block of rows through the core, which calls the user's code for each."""

from __future__ import annotations

import contextlib
from collections.abc import Generator, Sequence
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base import libraries, tracebacks
from distlab._base.aliases import Array, JsonObject
from distlab._base.node_error import FunctionError, NodeError
from distlab._inputs.user_code import own_results, own_samples

if TYPE_CHECKING:
    from distlab._inputs.user_code.own import OwnModel
    from distlab._inputs.user_code.own_code import Code


def run_rows(model: OwnModel, code: Code, rows: Array, keys: Array, **options: Any) -> JsonObject:
    """Call `_core.sweep`. An error of the user's code has the number of its `row` in the block."""
    block = _Block(model, code, rows, keys, options["pool"])
    try:
        with code.session(), contextlib.closing(block):
            out: JsonObject = _core.sweep(model.key, rows, keys, code=block, **options)
    except _core.PolicyError as stop:
        vars(block.failure)["row"] = vars(stop)["row"]
        raise block.failure from block.failure.__cause__
    failures = [(row, block.failure_codes.get(row, kind), text) for row, kind, text in out["failures"]]
    if block.samples:
        own_samples.append_to_cells(out, block.samples)
    return out | {"failures": failures}


class _Block:
    """What the core calls for each row; see csrc/binding/defined.c."""

    failure: Exception  # of the latest row that failed

    def __init__(self, model: OwnModel, code: Code, rows: Array, keys: Array, pool: Sequence[Array]) -> None:
        self._model = model
        self._code = code
        self._rows = rows
        self._keys = keys
        self._pool = pool
        self._reps = keys.size // max(rows.size, 1)
        self._columns = model.definition["results"]
        self._result_keys = frozenset(column["key"] for column in self._columns)
        self.failure_codes: dict[int, str] = {}  # of the rows in which the code has raised an exception
        self.samples: own_samples.Samples = {}
        self._sampled = [
            (place, column["name"])
            for place, column in enumerate(self._columns)
            if column["type"] == "histogram" and not model.definition["has_nodes"]
        ]
        self._row = -1
        self._point_number = -1
        self._point: object = None
        self._steps: Generator[Any, None, None] | None = None

    def begin(self, row: int) -> object:
        """Start a row. Return the Host that the core must simulate, or None."""
        if self._steps is not None:  # the last row has failed
            self._steps.close()
        self._row = row
        point_number = row // self._reps
        if point_number != self._point_number:
            self._point = self._code.at(self._model, self._rows[point_number], self._pool)
            self._point_number = point_number
        self._steps = self._code.row(self._point, int(self._keys[row]))
        return next(self._steps)

    def end(self) -> list[Any]:
        """Finish the row and return its results."""
        assert self._steps is not None
        results = next(self._steps)
        if type(results) is not list:  # those of a kept row are converted already
            results = own_results.convert(self._columns, self._result_keys, results)
        for place, name in self._sampled:
            if results[place].size <= own_samples.LISTED_MAX:
                self.samples.setdefault(name, {})[self._row] = results[place]
        self._steps = next(self._steps, None)  # cheaper than closing it, which raises an exception in it
        return results

    def raised(self, error: Exception) -> str:
        """Keep the exception of `begin` or `end`, and return the text of the row's failure."""
        self.failure, self.failure_codes[self._row] = self._code.explain(self._model.title, error)
        return str(self.failure)

    def close(self) -> None:
        """Release what the latest row holds."""
        if self._steps is not None:
            self._steps.close()


def explain(title: str, error: BaseException) -> Exception:
    """Return the error to raise for an exception of the user's code. Its cause has only the user's frames."""
    if isinstance(error, (NodeError, FunctionError)):
        return error
    if isinstance(error, own_results.BadResult):
        return FunctionError(f"{title}: {error}")
    if isinstance(error.__cause__, StopIteration) and not tracebacks.user_frames(error.__traceback__):
        error = error.__cause__  # Python has replaced it, because `Code.row` is a generator
    frames = tracebacks.user_frames(error.__traceback__)
    failure = FunctionError(f"{title} raised {tracebacks.summary(error)}{_name_line(error)}")
    failure.__cause__ = error.with_traceback(tracebacks.traceback_of(frames))
    return failure


def _name_line(error: BaseException) -> str:
    """The last line of the user's own in a traceback. SimPy raises a copy, whose cause has that line."""
    frames = tracebacks.user_frames(error.__traceback__)
    cause = error.__cause__
    if cause is not None and tracebacks.summary(cause) == tracebacks.summary(error):
        frames += tracebacks.user_frames(cause.__traceback__)
    own = [entry for entry in frames if not libraries.in_library(entry.tb_frame.f_globals.get("__name__"))]
    if not frames:
        return ""
    last = (own or frames)[-1]
    return f"\n  {tracebacks.place(last.tb_frame.f_code, last.tb_lineno)}"
