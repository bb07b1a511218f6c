"""Warn if a run depends on behaviour of a real product that its preset omits.

The conditions for each omission are in `_real/products`.
"""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.checks import warn
from distlab._base.late import public
from distlab._base.notices import Notice
from distlab._inputs import dotted, params, phrase, setup
from distlab._inputs.distribution import from_row
from distlab._inputs.parts import cells, design_models
from distlab._inputs.setup_text import rewritten
from distlab._outputs.results import Sweep

if TYPE_CHECKING:
    from collections.abc import Sequence

    from distlab._base.aliases import Array
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._inputs.of_preset import OfPreset
    from distlab._real.omissions import Measure
    from distlab._real.product import Values

UNKNOWN = np.asarray(np.nan)  # a value that is not available; a condition treats NaN as false
# Kinds of fault that hit every node of a component when they target the whole component. The other kinds
# affect only the network link to it.
NODE_FAULT_KINDS = ("crash", "pause", "slow")
Fault = dict[str, Any]


@dataclass(frozen=True)
class _Points:
    """The parameters and results that the conditions of omissions read.

    This implements `omissions.Points`. Usually `rows` has one row of parameters for each point of a sweep.
    If the model is nested in another, `rows` is a single row, and the points of the outer model are in
    `graph` (for a component of a service graph) or in `bed` (for a design on the test bed).
    """

    model: Model
    rows: Array
    pool: Sequence[np.ndarray]
    outcome: Any  # a Run or Sweep
    settings: Mapping[str, object] = field(default_factory=dict)
    graph: _Points | None = None
    service: tuple[str, int] = ("", -1)  # the component's name and row number in the graph's topology
    bed: _Points | None = None

    def _measure_parameter(self, name: str, measure: Measure) -> Array:
        """Return `measure(value)` for the value of a parameter at each point, or NaN where it is None.

        `measure` is called once for each distinct value.
        """
        first, value_index = cells.distinct(self.rows[name])
        values = (params.decode(self.model, self.model.field(name), self.rows[k], self.pool) for k in first)
        return np.array([np.nan if value is None else measure(value) for value in values], float)[value_index]

    def parameter(self, name: str, measure: Measure | None) -> Array:
        """Return a parameter as a number at each point: `measure(value)`, or else the value or its mean."""
        descriptor = self.model.field(name)
        if self.bed is not None and name in self.bed.model.fields:
            # The test bed's value replaces the design's. The exception is `warmup`: a design on the test bed
            # starts in its steady state, so conditions about a short warm-up must not hold for it.
            return UNKNOWN if name == "warmup" else self.bed.parameter(name, measure)
        if (self.graph or self.bed) and self.model.adapter and name in self.model.adapter.replaced:
            return UNKNOWN  # a nested model ignores this parameter, because the outer model takes over
        if measure is None and descriptor.type in ("double", "int", "bool"):
            numbers = self.rows[name].astype(float)
            if not descriptor.optional:
                return numbers
            return np.where(numbers == descriptor.off, np.nan, descriptor.translate(numbers))
        return self._measure_parameter(name, measure or (lambda value: getattr(value, "mean", value)))

    def faults(self, measure: Measure) -> Array:
        """Return `measure(list of faults)` at each point.

        For a component, return the larger of the values for its own faults and for the graph's faults on it.
        """
        if self.bed is not None:
            return self.bed.faults(measure)
        columns = self.model.field("faults").table.columns
        choices_by_column = {column.name: column.choices for column in columns if column.type == "choice"}

        def decode_faults(table: Array) -> list[Fault]:
            rows = ({name: row[name] for name in table.dtype.names or ()} for row in table)
            return [
                row
                | {name: choices[row[name]] for name, choices in choices_by_column.items()}
                | {"duration": from_row(row["duration"], self.pool)}
                for row in rows
            ]

        own_values = self._measure_parameter("faults", lambda table: measure(decode_faults(table)))
        if self.graph is None:
            return own_values
        return np.fmax(
            own_values, self.graph.faults(lambda rows: measure(list(self._faults_in_component(rows))))
        )

    def _faults_in_component(self, faults: Sequence[Fault]) -> Iterator[Fault]:
        """Yield the graph's faults that affect this component's nodes.

        Targets are rewritten to be relative to the component: "db.2" becomes node 2.
        """
        name, number = self.service
        for row in faults:
            targets = re.findall(
                r"[\w.-]+", " ".join(row[k] for k in ("node_name", "peer_name", "member_names"))
            )
            nodes = [target.partition(".")[2] for target in targets if target.startswith(f"{name}.")]
            hits_component = name in targets or row["node"] == number or row["target"] != "node"
            if nodes and nodes[0].isdigit():
                yield row | {"target": "node", "node": int(nodes[0])}
            elif nodes or (hits_component and row["kind"] in NODE_FAULT_KINDS):
                yield row | {"target": nodes[0] if nodes else "each", "node": -1}

    def result(self, name: str) -> Array:
        if self.bed is not None and name not in self.bed.model.columns:
            return UNKNOWN
        column = f"{self.service[0]}.model.{name}" if self.graph else name
        values = self.outcome.mean(column) if isinstance(self.outcome, Sweep) else self.outcome[column]
        return np.asarray(values, float).reshape(-1)

    def result_of_service(self, name: str) -> Array:
        if self.graph is None:
            return UNKNOWN
        return self.graph.result(f"{self.service[0]}.{name}")

    def setting(self, name: str, measure: Measure) -> Array:
        value = self.settings.get(name)
        return UNKNOWN if value is None else np.asarray(measure(value), float)


def _components(graph: _Points, service: str, model: str) -> Iterator[tuple[_Points, Array]]:
    """Yield each distinct configuration of the component `service`, and a mask of the points that use it.

    Configurations whose model is not `model` are skipped.
    """
    topology = dotted.topology(graph.model)
    first, topology_index = cells.distinct(graph.rows[topology.name])
    topologies_by_setup: dict[tuple[str, int], list[int]] = {}
    for position, (table, begin, count) in enumerate(graph.rows[topology.name][first].tolist()):
        for number, service_row in enumerate(graph.pool[table][begin : begin + count] if count else ()):
            if service_row["name"].decode() == service:
                topologies_by_setup.setdefault(
                    (phrase.read(service_row["model"], graph.pool) or "", number), []
                ).append(position)
    for (text, number), positions in topologies_by_setup.items():
        if text.partition("(")[0].strip() == model:
            inner_model, row, pool = setup.read(text)
            component = _Points(
                inner_model, np.reshape(row, 1), pool, graph.outcome, {}, graph, (service, number)
            )
            yield component, np.isin(topology_index, positions)


def _designs(bed: _Points, preset_text: str, changed: Sequence[str]) -> Iterator[tuple[_Points, Array]]:
    """Yield each design on the test bed that comes from a preset, and a mask of the points that use it.

    A design comes from the preset if its text differs from `preset_text` only in the `changed` parameters.
    """
    texts, positions = design_models.read_texts(bed.model, bed.rows, bed.pool)
    for position, text in enumerate(texts):
        if rewritten(text, changed) == rewritten(preset_text, changed):
            try:
                inner_model, row, pool = setup.read(text)
            except ValueError:  # the changed design may be valid only with the test bed's parameters
                inner_model, row, pool = setup.read(preset_text)
            yield _Points(inner_model, np.reshape(row, 1), pool, bed.outcome, bed=bed), positions == position


def _settings_at_points(origin: OfPreset, names: Iterable[str]) -> Iterator[Values]:
    """Yield the parsed values of a preset's named settings, once for each combination of swept values."""
    settings = {name: origin.settings[name] for name in names} if origin.settings else {}
    for point in itertools.product(*(v if params.is_axis(v) else [v] for v in settings.values())):
        yield origin.product.values(dict(zip(settings, point, strict=True))) if settings else {}


def _source(origin: OfPreset) -> str:
    return f"preset {origin.product.name}" + (f" in {origin.service}" if origin.service else "")


def _find_relevant_omissions(
    origin: OfPreset, all_points: _Points, given: Sequence[str] = ()
) -> Iterator[Notice]:
    """Yield a notice for each omission of a preset that matters at these points.

    `given` are the names of the call's settings.
    """
    product = origin.product
    parts = [(all_points, np.ones(len(all_points.rows), bool))]
    if origin.service:
        parts = list(_components(all_points, origin.service, product.model))
    if origin.design:
        changed = [
            design_models.parameter_of(name) for name in given if dotted.is_of_design(all_points.model, name)
        ]
        parts = list(_designs(all_points, origin.design, changed))
    # A preset unpacked with ** describes the product only at the points that keep its constant choices.
    for name, value in () if origin.design else origin.constants().items():
        parts[0] = all_points, parts[0][1] & (all_points.parameter(name, value.__eq__) > 0)
    for number, omission in enumerate(product.omissions):
        condition = omission.when
        if condition is None:
            continue
        is_touched = np.zeros(len(all_points.rows), bool)
        for points, mask in parts:
            for settings in _settings_at_points(origin, condition.settings):
                is_touched |= condition.holds(replace(points, settings=settings)) & mask
        if is_touched.any():
            touched_points = () if is_touched.all() else tuple(np.flatnonzero(is_touched).tolist())
            names = tuple(f"{origin.service}.{name}" if origin.service else name for name in condition.names)
            sentence = f'a run touches what is left out: "{omission.text}"'
            yield Notice("left_out", sentence, names, (number,), _source(origin), touched_points)


class _OneRun:
    """Gives access to the result columns of a setup, and runs the setup when the first column is read.

    The extra run is needed because a chaos campaign keeps only one column of each of its runs.
    """

    def __init__(self, text: str) -> None:
        self.text = text

    @cached_property
    def _run(self) -> Any:
        return public("run_setup")(self.text, "1")

    def __getitem__(self, column: str) -> Any:
        return self._run[column]


def warn_about_setups(setups: Iterable[tuple[OfPreset, str]]) -> None:
    """Warn about each omission that matters, given pairs of a preset and a setup text made from it."""
    notices: list[Notice] = []
    for origin, text in {(id(origin), text): (origin, text) for origin, text in setups}.values():
        model, row, pool = setup.read(text)
        try:
            with np.errstate(all="ignore"):
                notices += _find_relevant_omissions(
                    origin, _Points(model, np.reshape(row, 1), pool, _OneRun(text))
                )
        except _core.BudgetError:
            sentence = (
                "a run of the subject exceeds the default budget, so what it leaves out was not checked"
            )
            notices.append(Notice("left_out", sentence, source=_source(origin)))
    for notice in dict.fromkeys(notices):
        warn(notice)


def _read_column(table: np.void, column: str, pool: Sequence[np.ndarray]) -> list[str]:
    """Return the texts in one column of a table."""
    number, first, count = table.tolist()
    rows = pool[number][first : first + count] if count else ()
    return [phrase.read(row[column], pool) or "" for row in rows]


def _warn_about_campaign(origins: list[OfPreset], rows: Array, pool: Sequence[np.ndarray]) -> None:
    """Warn about the omissions that matter in a chaos campaign, for each design with and without each fault.

    The faults that the parameter `gate` adds are generated in the core and cannot be checked here. For them,
    one general warning quotes every omission that depends on faults.
    """
    setups: list[tuple[OfPreset, str]] = []
    gate_omissions: dict[str, str] = {}
    for row in rows:
        default_fault = phrase.read(row["fault"], pool) or ""
        subject = phrase.read(row["subject"], pool)
        faults = [text or default_fault for text in _read_column(row["experiments"], "fault", pool)] or [
            default_fault
        ]
        changes = itertools.product(_read_column(row["designs"], "changes", pool) or [""], ["", *faults])
        for (design, fault), origin in itertools.product(changes, origins):
            if origin.subject == subject:
                setups.append((origin, setup.appended(origin.subject, setup.changes(design, fault))))
                if row["gate"]:
                    gate_omissions[_source(origin)] = _quote_fault_omissions(origin)
    warn_about_setups(setups)
    for source, sentences in gate_omissions.items():
        if sentences:
            sentence = f"the experiments that `gate` adds may touch what is left out: {sentences}"
            warn(Notice("left_out", sentence, ("gate",), source=source))


def _quote_fault_omissions(origin: OfPreset) -> str:
    """Return the quoted texts of the preset's omissions whose conditions read the fault plan."""
    return " ".join(
        f'"{omission.text}"'
        for omission in origin.product.omissions
        if omission.when and "faults" in omission.when.names
    )


def warn_about(plan: Plan, outcome: Any) -> None:
    """Warn about each omission of the plan's presets that matters in the Run or Sweep `outcome`."""
    if subjects := [origin for origin in plan.presets if origin.subject]:
        _warn_about_campaign(subjects, plan.rows.reshape(-1), plan.pool)
        return
    all_points = _Points(outcome.model, plan.rows.reshape(-1), plan.pool, outcome)
    with np.errstate(all="ignore"):
        notices = [
            notice
            for origin in plan.presets
            for notice in _find_relevant_omissions(origin, all_points, plan.chosen)
        ]
    for notice in dict.fromkeys(notices):
        warn(notice)
