"""Find the failures in a result, using the columns that the model's descriptor lists under `failures`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, NamedTuple, TypeVar

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Column
from distlab._base.word_lists import join_words
from distlab._outputs.omitted import ROUNDING
from distlab._outputs.verdicts import share_of_decided

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

T = TypeVar("T")
# The failure columns of a model that declares none. "1-NAME" means that NAME measures success.
USUAL = "violations 1-success_ratio"


class Failure(NamedTuple):
    """A column that measures failures."""

    column: Column
    good: bool  # the column is the share of successes, so the failures are 1 minus it

    def amount(self, result: Run | Sweep) -> Array:
        """How much went wrong in a run, or at each point of a sweep: 0 if nothing did, NaN if unknown."""
        value = share_of_decided(result, self.column)
        return np.asarray(1 - value) if self.good else value


def of_model(model: Model) -> list[Failure]:
    """Return the failure columns of a model, the most serious first."""
    declared = model._about.failures
    words = (USUAL if declared is None else declared).split()
    entries = [(word.removeprefix("1-"), word.startswith("1-")) for word in words]
    return [Failure(model.column(name), good) for name, good in entries if name in model.columns]


def of_result(result: Run | Sweep) -> list[Failure]:
    """Return the failure columns that show a failure in this result."""
    return telling(
        {
            failure.column.name: failure
            for failure in of_model(result.model)
            if (failure.amount(result) > ROUNDING).any()
        }
    )


def remark_on_violations(model: Model, shown: Iterable[str]) -> list[str]:
    """Return a remark on the shown columns that are named after a guarantee but count its violations."""
    names = [
        column.name
        for column in map(model.column, dict.fromkeys(shown))
        if (column.label or "").endswith(" violations") and "violation" not in column.name
    ]
    verb = "counts" if len(names) == 1 else "count"
    return [f"{join_words(names)} {verb} violations, so 0 is best."] if names else []


def telling(happened: Mapping[str, T]) -> list[T]:
    """Return the values of `happened`, whose keys name the columns that show a failure.

    If "recovered" is a key, some runs did not recover. Then "recovery_time" is only a lower bound, so it is
    left out.
    """
    return [
        failure
        for name, failure in happened.items()
        if name != "recovery_time" or "recovered" not in happened
    ]
