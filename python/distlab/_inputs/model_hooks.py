"""What the engine asks of every model, and what only a model of the user's code answers in its own way."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Self

from distlab._base.aliases import Array, JsonObject, Records

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.job import Job
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


class Hooks:
    """The answers of a model that is written in C. The module `own` has the others."""

    key: str
    name: str
    _why_outdated = ""  # why stored rows of this model can only be read: not repeated, joined or reused

    def code(self) -> dict[str, str]:
        """Digests of the user's code that the model runs, by name."""
        return {}

    def list_edits(self) -> list[str]:
        """The parts of the user's code that have changed since this model was made."""
        return []

    def can_run(self) -> bool:
        """Whether rows can be run here. A file does not hold the user's code."""
        return True

    def repeats(self) -> bool:
        """Whether the same key gives the same row again."""
        return True

    def advise_on_equal_runs(self) -> str:
        """What to check if all runs of a point give the same results, or "" if that is no surprise."""
        return ""

    def label(self, name: str, value: object) -> str:
        """Return the text that stands in a row for an object that a parameter takes."""
        raise TypeError(f"{name} of {self.name} takes no Python objects")

    def prepare(self, given: dict[str, Any]) -> dict[str, Any]:
        """Return the parameters of a call in the form from which a plan is made."""
        return given

    def prepare_axes(self, axes: Sequence[Any], design: Any) -> tuple[Sequence[Any], Any]:
        """Return the axes and the design of a call in the form from which a plan is made."""
        return axes, design

    def prepare_keep(self, keep: Any) -> Any:
        """Return the outputs that a sweep is to keep in the form that the engine takes."""
        return keep

    def present(self, values: dict[str, Any], row: Records, pool: Sequence[Array]) -> dict[str, Any]:
        """Return some parameters of a row as a result shows them."""
        return values

    def present_design(
        self, labels: dict[str, Array], columns: Mapping[str, Array], pool: Sequence[Array]
    ) -> dict[str, Array]:
        """Return the values of a design's points as a result shows them. `columns` has the stored ones."""
        return labels

    def pack_for_workers(self) -> object:
        """Return the user's code in the form in which it is sent. Raise CannotSend if it cannot be."""
        return None

    def time_first_row(self) -> float:
        """The seconds of the row that was run when the model was made, or 0."""
        return 0.0

    def for_worker(self) -> Model | str:
        """What a task carries, so that another process finds this model."""
        return self.name

    def call_core(
        self, function: Callable[..., JsonObject], *rows_and_keys: Any, **options: Any
    ) -> JsonObject:
        """Run rows through `_core.sweep` or `_core.enumerate`."""
        return function(self.key, *rows_and_keys, **options)

    def check_job(self, job: Job, dims: Sequence[str]) -> None:
        """Refuse a sweep before its first row, for a reason that the core does not know."""

    def check_repetitions(self, job: Job) -> None:
        """Refuse repetitions that would all be equal because of a fixed seed."""

    def list_kept_rows(self, job: Job) -> list[tuple[int, int]]:
        """The point and repetition of each row whose results this process has, and gives without a call."""
        return []

    def replay(self, sweep: Sweep, point: int, rep: int, **options: Any) -> Run | None:
        """Repeat a row of a sweep, if the model has its own way to do so."""
        return None

    def joined(self, other: Model) -> Self:
        """The model for the points of two sweeps."""
        return self

    def extended(self, given: Mapping[str, Any]) -> Self:
        """A model that can also hold these further values of its parameters."""
        return self

    def adopt(self, sweep: Sweep) -> Sweep:
        """Return a sweep as one of this model, which `joined` or `extended` has made from its own."""
        return sweep

    def identify_code(self) -> str:
        """A text that changes with the user's code, if the model is made of that."""
        return ""

    def mark_values(self, rows: Array, pool: Sequence[Array]) -> dict[str, tuple[list[list[str]], Array]]:
        """For each parameter that the user's code defines, digests of its values and each row's position."""
        return {}

    def header(self) -> JsonObject:
        """What a file must store to find this model again, besides its name."""
        return {}
