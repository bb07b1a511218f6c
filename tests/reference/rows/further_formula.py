"""A function that computes the quantities of a reference model, and the parameters at which it is asked."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any, NamedTuple

Values = dict[str, Any]  # quantity -> a number, or nested lists or arrays of numbers
Compute = Callable[..., Values]


class Formula(NamedTuple):
    """The reference model, its function, and the row's parameters for each case."""

    model: str
    compute: Compute
    cases: list[dict[str, Any]]


class Formulas(dict[str, Formula]):
    """Name of the function -> its formula."""

    def add(self, model: str, *cases: tuple[Any, ...]) -> Callable[[Compute], Compute]:
        """A decorator. Each case has a value for each of the function's parameters, in their order."""

        def register(compute: Compute) -> Compute:
            names = list(inspect.signature(compute).parameters)
            params = [dict(zip(names, case, strict=True)) for case in cases]
            self[compute.__name__] = Formula(model, compute, params)
            return compute

        return register
