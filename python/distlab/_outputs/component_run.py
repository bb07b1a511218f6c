"""One component of a run, as a run of its own model; and which components have violated an invariant."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any, NoReturn, TypeAlias

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import unknown
from distlab._inputs import dotted, setup
from distlab._inputs.model import Model
from distlab._inputs.parts import component_settings, counters
from distlab._outputs import named
from distlab._outputs import theory as _theory
from distlab._outputs.component_tables import find_service_numbers
from distlab._outputs.data import ResultData

# Run cannot be imported here, because its module imports this one. `of_run` receives the class as an
# argument.
Run: TypeAlias = Any
READABLE = ("service", "name", "value", "unit")


class _NoClosedForms(_theory.ClosedForms):
    """The empty closed forms of a component: a model's formulas assume its own load, not the graph's."""

    def __init__(self) -> None:
        dict.__init__(self)

    def missing(self) -> dict[str, str]:
        return {}

    def reasons(self, columns: object = None) -> list[str]:
        return []


def _read_setup(run: Run, name: str) -> tuple[Model, Array, Sequence[Array]]:
    """Return the model, parameters and pool of a component, or those of a design as it has run."""
    rows, pool = run.data.rows, run.data.pool
    if run.model._topology is None:
        return setup.unpack(*_core.fitted_design(run.model.key, rows, pool)[0])
    (text,) = component_settings.texts_of(run.model, name, name, rows, pool)
    return setup.read(text)


class _Component:
    """The mixin that turns a Run into ``run.component(name)``.

    Its parameters are those written in the topology, without the load that the graph supplies. Those of a
    test bed's design are the ones with which it has run.
    """

    model: Any

    def __init__(self, graph_run: Run, name: str) -> None:
        if not isinstance(name, str) or name not in graph_run.model._inner:
            raise unknown("component", name, graph_run.model._inner)
        point = graph_run.data.rows
        model, row, pool = _read_setup(graph_run, name)
        self._withheld = graph_run.model._withheld.get(model.name, ())
        rows, buckets = named.table_of_run(graph_run, dotted.COMPONENTS)
        service_number = find_service_numbers(graph_run.model, name, point, graph_run.data.pool)[0]
        rows = rows[rows["service"] == service_number]
        metrics = named.as_metrics(model, model.metrics, rows, np.zeros(len(rows), np.int64), 1)
        table_names = {f"{name}.{table}": table for table in model.outputs.names}
        tables = {
            table_names[table]: lines
            for table, lines in graph_run.tables.items()
            if table in table_names and graph_run.model.outputs[table].core_dtype is None
        }
        prefix = f"{name}."
        counts = {
            n: graph_run.data.counts[prefix + n]
            for n in graph_run.model.counters
            if prefix + n in graph_run.data.counts
        }
        model = counters.with_counters(model, (graph_run.model.counters[counter] for counter in counts))
        table_cells = graph_run.data.cells
        data = ResultData(
            model=model,
            rows=np.reshape(row, 1),
            pool=pool,
            keys=graph_run.data.keys,
            seed=graph_run.seed,
            chosen=[name for name in model.fields.names if not dotted.is_settable(model, name)],
            metrics=metrics.reshape(1, 1),
            buckets=buckets,
            fingerprints=np.zeros((1, 1), np.uint64),
            tables=tables,
            cells=table_cells
            and {table_names[table]: table_cells[table] for table in table_names if table in table_cells},
            counts=counts,
            warnings=graph_run.warnings,
        )
        super().__init__(data, (graph_run.point, graph_run.rep))  # type: ignore[call-arg]
        self._whole = graph_run
        self._name = name
        self._provenance = graph_run.provenance

    def _every_column(self) -> Array:
        """The columns, with NaN for those that the host does not pass on."""
        columns: Array = super()._every_column()  # type: ignore[misc]
        for column in self.model.columns:
            if column.metric in self._withheld:
                columns[column.name] = np.nan
        return columns

    def __reduce__(self) -> tuple[object, ...]:
        return self._whole.component, (self._name,)

    @property
    def params(self) -> dict[str, Any]:
        """The parameters by name, without those that the graph replaces."""
        all_params = super().params  # type: ignore[misc]
        return {name: value for name, value in all_params.items() if dotted.is_settable(self.model, name)}

    @property
    def theory(self) -> _theory.ClosedForms:
        """No closed form holds for a component."""
        return _NoClosedForms()

    def why_no_theory(self, column: str) -> str:
        """Why there is no closed form."""
        return "the closed forms assume the model's own load, which the graph replaces"

    @property
    def recipe(self) -> str:
        """The shell command that repeats the whole run."""
        return str(self._whole.recipe)

    def replay(self, *, keep: Any = None, trace: Any = False, **limits: Any) -> Run:
        """Repeat the whole run and return this component.

        `keep` names tables as the component's own model does.
        """
        from distlab._outputs.block import parse_keep

        names = [f"{self._name}.{name}" for name in parse_keep(self.model, keep, bool(trace))]
        outputs = self._whole.model.outputs
        for name in (name for name in names if name in outputs and outputs[name].core_dtype is not None):
            raise ValueError(
                f"each shard has rows of its own in {name}: use table({name!r}) of the whole run"
            )
        replayed = self._whole.replay(keep=[dotted.COMPONENTS, *names], trace=trace, **limits)
        return replayed.component(self._name)

    def show(self, window: Any = None) -> Any:
        """The scene of the whole run."""
        return self._whole.show(window)

    def _staged(self) -> Any:
        return self._whole._staged()

    def save(self, path: object) -> NoReturn:
        """Refuse: a component is saved with its run."""
        raise ValueError(f"save the whole run; its component({self._name!r}) gives this part again")


@cache
def _make_component_class(run_class: type) -> type:
    return type("ComponentRun", (_Component, run_class), {"__module__": __name__})


def of_run(run_class: type, graph_run: Run, name: str) -> Run:
    """Return one component of a run, as an instance of a subclass of `run_class`, which is Run."""
    return _make_component_class(run_class)(graph_run, name)


def readable(run: Run) -> np.ndarray:
    """Return a structured array with the service, name, value and unit of every column of every component."""
    lines = [
        (name, column, value, component.column(column).unit or "")
        for name, component in ((name, run.component(name)) for name in run.model._inner)
        for column, value in component.metrics.items()
        if column not in component.model.counters
        and component.column(column).metric not in component._withheld
    ]
    columns = [np.array([line[k] for line in lines], float if k == 2 else str) for k in range(len(READABLE))]
    table = np.empty(
        len(lines),
        [(name, values_of_column.dtype) for name, values_of_column in zip(READABLE, columns, strict=True)],
    )
    for name, values in zip(READABLE, columns, strict=True):
        table[name] = values
    return table


def traced(run: Run) -> Run:
    """Return the only component whose trace the run has kept. Raise ValueError for none or several."""
    names = [name for name in run.model.components if f"{name}.trace" in run.tables]
    if len(names) == 1:
        return run.component(names[0])
    if names:
        raise ValueError(f"{' and '.join(names)} have traces: use run.component({names[0]!r}).trace")
    raise ValueError('this run has no trace; keep that of a component, such as keep="db.trace"')


def violations(result: Any) -> list[str]:
    """Return a sentence for each component that violates an invariant.

    Only the first run with a violation is examined. A sweep replays that run to find the components.
    The sentences are cached on the result.
    """
    violating_runs = np.flatnonzero(result.data.metrics["violations"])
    if not violating_runs.size:
        return []
    if "_violated" not in vars(result):
        if why := result.data.explain_missing_policy():
            return [f"An invariant is violated. Finding its component needs a replay, but {why}."]
        run = result
        place = ""
        if hasattr(result, "dims"):
            point, rep = divmod(int(violating_runs[0]), result.reps)
            run = result.replay(point, rep, keep=dotted.COMPONENTS)
            place = f" at point {point}, rep {rep}"
        components = ((name, run.component(name)) for name in run.model.components)
        result._violated = [
            f"The component {name} ({component.model.name}) violates {_name_invariant(component)}{place}: "
            f"see {name}.violations."
            for name, component in components
            if component.metrics.get("violations", 0) > 0
        ]
    return list(result._violated)


def _name_invariant(run: Run) -> str:
    if "broken" not in run.model.metrics or run.model.name == _core.HOSTED:  # a warning names that of nodes
        return "an invariant"
    return f"its invariant {run.column('broken').choices[int(run['broken'])]}"
