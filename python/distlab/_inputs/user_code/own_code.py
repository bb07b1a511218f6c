"""What a model needs from the user's code, and the digests that identify this code."""

from __future__ import annotations

import abc
from collections.abc import Generator, Sequence
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Any

from distlab._base.aliases import Array, JsonObject
from distlab._base.overwritten_globals import list_overwritten
from distlab._base.reachable_code import Reach
from distlab._inputs.user_code import own_rows

if TYPE_CHECKING:
    from distlab._inputs.user_code.own import OwnModel
    from distlab._outputs.job import Job
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

VALUES = "its values"  # the name of the digest for all that is neither code nor a library
LIBRARY = "the library "  # begins the name under which a library's version is listed


class Code(abc.ABC):
    """What differs between a function and a cluster. It is pickled for other processes."""

    reached: object  # whatever decides the results, apart from the parameters
    repeats = True  # False if it runs programs in real time
    may_assign_globals = False  # whether a run may set up its state in globals

    @abc.abstractmethod
    def at(self, model: OwnModel, row: Array, pool: Sequence[Array]) -> Any:
        """Return whatever all runs of a point share. Only `row` reads it."""

    @abc.abstractmethod
    def row(self, point: Any, key: int) -> Generator[Any, None, None]:
        """Yield a Host for the core to simulate, or None; then yield the results by their keys."""

    @abc.abstractmethod
    def session(self) -> AbstractContextManager[None]:
        """Return the context of a block of rows."""

    def run_rows(self, model: OwnModel, rows: Array, keys: Array, **options: Any) -> JsonObject:
        """Run a block of rows. The options are those of `_core.sweep`."""
        return own_rows.run_rows(model, self, rows, keys, **options)

    def explain(self, title: str, error: Exception) -> tuple[Exception, str]:
        """Return the error to raise for an exception in a row, and the code of that row's failure."""
        return own_rows.explain(title, error), "FUNCTION"

    def prepare_axes(self, axes: Sequence[Any], design: Any) -> tuple[Sequence[Any], Any]:
        """Return the axes and the design of a call in the form from which a plan is made."""
        return axes, design

    def prepare_keep(self, keep: Any) -> Any:
        """Return the outputs that a sweep is to keep in the form that the engine takes."""
        return keep

    def time_first_row(self) -> float:
        """The seconds of the row that was run to learn the results, or 0."""
        return 0.0

    def list_changed_by_runs(self) -> frozenset[str]:
        """Return the global values that the code itself changes. Their change is no edit."""
        return frozenset()

    def check(self, job: Job, dims: Sequence[str]) -> None:
        """Refuse a sweep before its first row, in the calling process."""

    def check_repetitions(self, job: Job) -> None:
        """Refuse repetitions that would all be equal because of a fixed seed."""

    def list_kept_rows(self, job: Job) -> list[tuple[int, int]]:
        """The point and repetition of each row whose results this process has, and gives without a call."""
        return []

    def replay(self, sweep: Sweep, point: int, rep: int, **options: Any) -> Run | None:
        """Repeat a row of a sweep. None leaves that to the sweep, which repeats it as for any model."""
        return None


def list_code(value: object) -> dict[str, str]:
    """{name: digest} of the classes, functions, global values and libraries that a value reaches."""
    reach = Reach(value, is_policy=False, ignored=list_overwritten(value))
    libraries = (library.partition(" ") for library in sorted(reach.libraries))
    versions = {LIBRARY + name: version for name, _, version in libraries}
    wrapped = {f"{name} (inside its wrapper)": digest for name, digest in reach.hidden_parts.items()}
    return dict(sorted((reach.parts | wrapped).items())) | versions | {VALUES: reach.value_digest}
