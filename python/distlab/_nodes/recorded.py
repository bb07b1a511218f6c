"""The results that nodes declare in ``RESULTS``, and fill with ``self.record``.

Classes could have a ``RESULTS`` of their own before it had this meaning. So it declares results only if some
node's code uses ``record``, and a ``RESULTS`` of another form is an error only when a node records.
"""

from __future__ import annotations

import functools
import math
import numbers
from collections.abc import Iterable, Mapping
from typing import Literal, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.checks import nearest, short
from distlab._base.node_classes import YIELDING
from distlab._inputs.model import Model, hosted
from distlab._inputs.user_code import own_results
from distlab._inputs.user_code.own import OwnModel
from distlab._inputs.user_code.own_code import Code
from distlab._inputs.user_code.own_definition import Definition, Parameter
from distlab._nodes.node import Node

Kind = Literal["sum", "latest", "samples", "share", "series"]
Result = float | list[float] | tuple[float, float] | tuple[list[float], list[float]] | None

FORMS = "0 for a sum, None for the latest value, [] for samples, (0, 0) for a share, or ([], []) for a series"
_NUMBER = (numbers.Real, np.bool_)


class Declared(NamedTuple):
    """One entry of ``RESULTS``. The key is the name with its unit."""

    key: str
    kind: Kind


class Declaration(NamedTuple):
    """The results of a cluster by name, and why any ``RESULTS`` of its classes was left out."""

    results: Mapping[str, Declared]
    problems: tuple[str, ...] = ()

    def empty_results(self) -> dict[str, Result]:
        """The results by key, as they are before anything is recorded."""
        return Recorded(self).by_key()

    def define(self, parameters: list[Parameter]) -> Definition:
        """The definition of the model of hosted nodes with these results and further parameters."""
        built_in = hosted()
        return Definition(
            name=built_in.name,
            title=built_in.title,
            doc=built_in.doc,
            has_nodes=True,
            exact=False,
            params=parameters,
            results=own_results.describe(self.empty_results()) if self.results else [],
        )

    def make_model(self, code: Code | None = None) -> Model:
        """The model for a single run. Without results, the core's own descriptor is all that it needs."""
        return OwnModel(self.define([]), {"code": {}, "labels": {}}, code) if self.results else hosted()


def find_declaration(nodes: Iterable[object]) -> Declaration:
    """What the classes among these nodes declare. Programs declare nothing."""
    classes = dict.fromkeys(node for node in nodes if isinstance(node, type))
    # The text is part of the cache's key, because a notebook can assign another RESULTS to a class.
    return _read_classes(tuple(classes), repr([_list_entries(kind) for kind in classes]))


def _list_entries(kind: type) -> list[tuple[object, Kind | None]]:
    """Each key in the ``RESULTS`` of a class and its bases, with its kind; None if it has no kind."""
    entries: dict[object, Kind | None] = {}
    for base in reversed(kind.__mro__):
        declared = vars(base).get("RESULTS")
        if type(declared) is dict:
            entries |= {key: _find_kind(start) for key, start in declared.items()}
    return list(entries.items())


def _find_kind(start: object) -> Kind | None:
    if start is None:
        return "latest"
    if _is_zero(start):
        return "sum"
    if _is_empty_list(start):
        return "samples"
    if type(start) is not tuple or len(start) != 2:
        return None
    if all(map(_is_zero, start)):
        return "share"
    return "series" if all(map(_is_empty_list, start)) else None


def _is_zero(value: object) -> bool:
    return type(value) in (int, float) and value == 0


def _is_empty_list(value: object) -> bool:
    return type(value) is list and not value


@functools.lru_cache(maxsize=64)
def _read_classes(classes: tuple[type, ...], _entries_text: str) -> Declaration:
    declaring = [kind for kind in classes if _list_entries(kind)]
    if not declaring:
        return Declaration({})
    if all(getattr(kind, "record", None) is not Node.record for kind in classes):
        return Declaration({}, ("RESULTS counts only in a class that has no record of its own",))
    results: dict[str, Declared] = {}
    problems = []
    for kind in declaring:
        try:
            results |= _read_class(kind, results)
        except ValueError as error:
            problems.append(f"{kind.__name__}.RESULTS: {error}")
    return Declaration(results, tuple(problems))


def _read_class(node_class: type, earlier: Mapping[str, Declared]) -> dict[str, Declared]:
    """The results that one class declares. Raise ValueError unless they fit beside the earlier ones."""
    results: dict[str, Declared] = {}
    built_in = hosted()
    taken = {
        *built_in.metrics.names,
        *built_in.columns.names,
        *built_in.outputs.names,
        *(name for name in built_in.fields.names if name not in YIELDING),
    }
    for key, kind in _list_entries(node_class):
        if kind is None or not isinstance(key, str):
            raise ValueError(f"{short(key)} must be a name, with the value {FORMS}")
        name = key.partition("[")[0].strip()
        if name in taken:
            raise ValueError(f"every cluster has {name!r} already; choose another name")
        other = results.get(name) or earlier.get(name)
        if other not in (None, Declared(key, kind)):
            raise ValueError(f"{name!r} is declared twice, with different units or kinds")
        results[name] = Declared(key, kind)
    own_results.describe(Declaration({**earlier, **results}).empty_results())  # checks names and units
    return results


class Recorded:
    """What the nodes of one run have recorded. It is outside their state, so a crash does not undo it.

    Like the built-in metrics, it measures the time from `warmup` to below `duration`.
    """

    def __init__(self, declaration: Declaration, warmup: float = 0, duration: float = math.inf) -> None:
        self._declaration = declaration
        self._tallies = {
            name: _core.Tally(kind, warmup, duration) for name, (_, kind) in declaration.results.items()
        }
        self.direct_tallies = self._tallies  # `Node.record` adds plain numbers to these without `add`

    def check(self, name: str, value: object) -> Kind:
        """Return the kind of a result. Raise an error unless it is declared, and the value is a number."""
        declared = self._declaration.results.get(name) if isinstance(name, str) else None
        if declared is None:
            raise ValueError(self._explain_unknown(name))
        if type(value) not in (float, int) and not isinstance(value, _NUMBER):
            raise TypeError(f"the value of {name!r} must be a number, not {short(value)}")
        return declared.kind

    def add(self, name: str, value: float, true_time: float) -> None:
        """Record a value at a simulated time."""
        kind = self.check(name, value)
        if not math.isfinite(value) or (kind == "samples" and value < 0):
            expected = "finite, and 0 or more" if kind == "samples" else "finite"
            raise ValueError(f"a value of {name!r} must be {expected}, not {value}")
        self._tallies[name].add(value, true_time)

    def measure(self, warmup: float, duration: float) -> Recorded:
        """Return the results of the measured time, which the host of the nodes now knows."""
        return self

    def by_key(self) -> dict[str, Result]:
        """The results in the form in which a function returns them."""
        return {key: self._get(name, kind) for name, (key, kind) in self._declaration.results.items()}

    def _get(self, name: str, kind: Kind) -> Result:
        tally = self._tallies[name]
        if kind == "sum":
            return tally.total
        if kind == "latest":
            return tally.total if tally.count else None
        if kind == "share":
            return tally.total, tally.count
        return tally.values if kind == "samples" else (tally.times, tally.values)

    def _explain_unknown(self, name: object) -> str:
        if self._declaration.problems:
            return f"cannot record {short(name)}: {self._declaration.problems[0]}"
        bare_name = str(name).partition("[")[0].strip()
        if near := nearest(bare_name, list(self._declaration.results)):
            return f"RESULTS does not declare {short(name)}; did you mean {near!r}?"
        return f"declare the result in the class, as in RESULTS = {{{short(name)}: 0}}. Give {FORMS}"


class Unmeasured(Recorded):
    """What nodes record in a graph, which knows the measured time only when its run has ended."""

    def __init__(self, declaration: Declaration) -> None:
        super().__init__(declaration, 0, 0)
        self.direct_tallies = {}
        self._log: list[tuple[str, float, float]] = []

    def add(self, name: str, value: float, true_time: float) -> None:
        super().add(name, value, true_time)  # checks the value
        self._log.append((name, value, true_time))

    def measure(self, warmup: float, duration: float) -> Recorded:
        measured = Recorded(self._declaration, warmup, duration)
        for entry in self._log:
            measured.add(*entry)
        return measured
