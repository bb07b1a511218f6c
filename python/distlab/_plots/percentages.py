"""Check that a label such as "Failed (%)" does not present a count as a percentage.

The mean of a count is a fraction only if each run counts 0 or 1, and then it is a fraction of the runs, not
of the things counted. The mean alone cannot show this: 0.3 may come from one run in ten that counts 3.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import partial

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.descriptors import Column
from distlab._outputs import merged
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import quantity, scales
from distlab._plots.formula import Formula

Counts = Iterable[tuple[str, Array]]  # names and values
# Words by which a label says that it is a share of runs. Only a whole run can "violate safety".
ABOUT_RUNS = re.compile(r"\b(runs|repetitions|violate safety)\b", re.IGNORECASE)


def _is_count(column: Column) -> bool:
    return column.kind == "count" and not (column.unit or column.share or column.display)


def _are_fractions(values: Array) -> bool:
    return not (np.abs(values - 0.5) > 0.5 + 1e-9).any()  # allow for rounding in a sum of shares


def among(columns: Iterable[tuple[Column, Array]]) -> Counts:
    """Yield the name and values of each column that is a count."""
    return ((column.name, values) for column, values in columns if _is_count(column))


def in_each_run(shown: Iterable[tuple[Sweep | Run, Column]]) -> Iterator[tuple[str, Array]]:
    """Yield the name and per-run values of each column that is a count, or a sum or difference of counts."""
    for result, column in shown:
        formula = Formula(column.get("formula", column.name), partial(quantity.describe, result))
        is_sum = formula.is_plain or not re.search(r"[*/]", formula.text)
        terms = formula.terms
        if is_sum and all(_is_count(terms[name]) and not quantity.is_setting(result, name) for name in terms):
            read = result.__getitem__ if isinstance(result, Run) else partial(merged.singles, result)
            values = formula({name: read(name) for name in terms})
            is_policy_counter = any(name.rpartition(".")[2] in result.model.counters for name in terms)
            if not (is_policy_counter and _are_fractions(values)):  # a policy may add up shares
                yield formula.text, values


def checked_label(label: str | None, counts: Counts) -> str | None:
    """Return a label under which the counts can be shown as percentages, or None for the usual label."""
    if not isinstance(label, str):
        return label
    words, unit = units.split_label(label)
    if not unit.startswith(tuple(scales.PARTS)):
        return label
    named_counts = list(counts)
    if not all(_are_fractions(values) for _, values in named_counts):
        return None
    if named_counts and not ABOUT_RUNS.search(label):
        return f"{words} ({unit.split()[0]} of runs)"
    return label
