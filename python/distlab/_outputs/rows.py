"""The base classes of results, which describe their parameters, points and columns."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, cast

import numpy as np

from distlab import _core
from distlab._base import codes, units
from distlab._base.checks import is_nan, text_table, unknown
from distlab._base.descriptors import Field
from distlab._base.notices import Notice
from distlab._base.vocabulary import METRICS
from distlab._inputs import dotted, lengths
from distlab._inputs import params as _params
from distlab._inputs.model import Model
from distlab._inputs.of_preset import PresetUse
from distlab._outputs.data import ResultData
from distlab._outputs.stored import Stored

if TYPE_CHECKING:
    from distlab._outputs.layout import Origin
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


class Metrics(dict):
    """A dict of the result's columns (float, SI units). Columns are also attributes."""

    def __init__(self, model, values):
        super().__init__(values)
        self._model = model

    def __getitem__(self, name):
        """Return a value.

        A code or a verdict is wrapped in a type that also equals its word. The dict stores plain floats.
        """
        value = super().__getitem__(name)
        if name not in self._model.columns or type(value) is not float:
            return value
        column = self._model.column(name)
        code = codes.find_code(column) or name
        words = self._model.column(code).choices
        return codes.Code.of(value, words, super().__getitem__(code)) if words else value

    def get(self, name, default=None):
        if name not in self:
            return default
        return self[name]

    def __getattr__(self, name):
        if name.startswith("_") or name not in self:
            raise AttributeError(name)
        return self[name]

    def __missing__(self, name):
        raise unknown(f"{self._model.name}: column", name, list(self), METRICS)

    def __reduce__(self):
        return Metrics, (self._model, dict(self))

    def __repr__(self):
        return text_table((n, units.value_text(self[n], self._model.column(n))) for n in self)


class Rows(Stored):
    """A result whose rows are in the record ``data``."""

    data: ResultData

    @property
    def model(self) -> Model:
        """The model that was run."""
        return self.data.model

    @model.setter
    def model(self, model: Model) -> None:
        self.data.model = model

    @property
    def seed(self) -> int:
        """The seed of the random numbers."""
        return self.data.seed

    @seed.setter
    def seed(self, seed: int) -> None:
        self.data.seed = seed

    @property
    def mutant(self) -> str | None:
        """The planted bug, if the environment variable DISTLAB_MUTANT selected one."""
        return self.data.mutant

    @mutant.setter
    def mutant(self, mutant: str | None) -> None:
        self.data.mutant = mutant

    @property
    def origin(self) -> Origin | None:
        """How the version that stored the result differs from this one; None if it does not."""
        return self.data.origin

    @origin.setter
    def origin(self, origin: Origin | None) -> None:
        self.data.origin = origin

    @property
    def tables(self) -> dict[str, np.ndarray]:
        """The kept output tables, as structured arrays."""
        return self.data.tables

    @tables.setter
    def tables(self, tables: dict[str, np.ndarray]) -> None:
        self.data.tables = tables

    @property
    def warnings(self) -> tuple[Notice, ...]:
        """The warnings, each with ``code``, ``subject``, ``points`` and ``sentence``.

        A warning without points concerns the whole result.
        """
        return self.data.warnings

    @property
    def remarks(self) -> list[str]:
        """Remarks on the result, as sentences.

        They cover the invariants that components violate, the warnings, and how the version that saved the
        result differs from this one.
        """
        return self._list_violations() + super().remarks

    def _remarks_on(self, columns: Iterable[str]) -> list[str]:
        """The remarks below a table of these columns. The first says what a latency among them leaves out."""
        from distlab._outputs import omitted

        return omitted.remarks(cast("Run | Sweep", self), columns) + self.remarks

    def _list_violations(self) -> list[str]:
        """A sentence for each invariant that a component violates."""
        if not self.model.components:
            return []
        from distlab._outputs.component_run import violations

        return violations(self)

    def __getstate__(self) -> dict[str, Any]:
        left_out = ("account", "threads", "workers")
        fields = {name: value for name, value in vars(self.data).items() if name not in left_out}
        fields["preset"] = self.data.preset and tuple(self.data.preset)  # a pickle then names no class for it
        return super().__getstate__() | {"data": fields}

    def __setstate__(self, state: dict[str, Any]) -> None:
        """Restore a pickle, whose structs can have the layout of another version."""
        from distlab._outputs.layout import Origin

        state = dict(state)
        if state.get("stored", {}).get("version") != _core.VERSION:
            from distlab._stored.results import upgrade_pickle

            upgrade_pickle(state)
        stored = state.pop("stored")
        fields = dict(state.pop("data"))
        origin = Origin(fields["model"], where="a pickled result", **stored).after(fields.get("origin"))
        fields["rows"], fields["pool"] = origin.settings(fields["rows"], fields["pool"], stored["version"])
        fields["preset"] = PresetUse(*fields["preset"]) if fields.get("preset") else None
        fields["metrics"] = origin.recorded(fields["metrics"])
        for part, read in (("tables", origin.table), ("series", origin.series)):
            stored_outputs = fields.get(part, {})
            fields[part] = {
                name: read(name, stored_outputs[name]) for name in stored_outputs if origin.knows(name)
            }
        fields["origin"] = origin or None
        self.data = ResultData(**fields)
        if state.pop("lacks_model_warnings", False):
            from distlab._outputs import model_warnings

            model_warnings.add_to(self.data)
        vars(self).update(state)

    def _every_column(self) -> np.ndarray:
        """The columns of all rows, including the counters."""
        columns = self._columns_of(self.data.metrics, self.data.buckets)
        if not self.model.counters:
            return columns
        from distlab._outputs.counts import append_counters

        return append_counters(columns, self.model, self.data.counts)


class OneRow(Rows):
    """A result for one set of parameters."""

    def field(self, name):
        """The description of a parameter (dict)."""
        return self.model.field(name)

    def column(self, name):
        """The description of a column (dict)."""
        return self.model.column(name)

    @property
    def params(self):
        """All parameters by name (SI units; None: off), without those that a shared word has replaced."""
        row = self.data.row
        pool = self.data.pool
        replaced = self.model._list_replaced(row)
        used_fields = (f for f in self.model.fields if f.name not in replaced)
        values = {f.name: _params.decode_for_user(self.model, f, row, pool) for f in used_fields}
        return values

    @property
    def changed(self):
        """The parameters that differ from their defaults (dict)."""
        return _params.changed(self.model, self.data.row, self.data.pool)


class ManyRows(Rows):
    """A result for a grid of parameters."""

    def field(self, name):
        """The description of a dimension or parameter: a dict with name, unit, display, doc and others."""
        if isinstance(name, str) and name in self.about:
            parameter = self.model.field(name) if name in self.varied else self.model._settable.get(name)
            if parameter and name not in self.varied and len(parameter.choices) == 1:
                # The axis merely shares its name with a policy parameter, so ignore that parameter. For
                # example, an axis "retry" may hold numbers of attempts.
                parameter = None
            field = Field(parameter or {}, **self.about[name])
            # The axis has a parameter's name but its own description, so do not use the parameter's label.
            if parameter and field.get("doc") != parameter.doc:
                return field | {"label": None, "share": False}
            return field
        return self.model.field(name)

    def column(self, name):
        """The description of a column: a dict with name, metric, part, q, unit, display and doc."""
        return self.model.column(name)

    @property
    def params(self):
        """All parameters that do not vary (SI units; None: off), and that no shared word has replaced."""
        row = self.data.rows[0]
        left_out = {*self._varying, *self.model._list_replaced(self.data.rows)}
        fixed_fields = (f for f in self.model.fields if f.name not in left_out)
        values = {f.name: _params.decode_for_user(self.model, f, row, self.data.pool) for f in fixed_fields}
        return self.model.present(values, row, self.data.pool)

    @property
    def _varying(self):
        """The names of the parameters that vary, even if only in one cell or in their mean."""
        names = dotted.parameters(self.model, self.varied)
        return names + [
            name for name in lengths.list_varying(self.model, self.data.rows) if name not in names
        ]

    @property
    def changed(self):
        """The parameters that do not vary and differ from their defaults (dict)."""
        row = self.data.rows[0]
        values = _params.changed(self.model, row, self.data.pool, self._varying)
        return self.model.present(values, row, self.data.pool)

    @property
    def _fixed(self):
        """The fixed settings to display: `changed`, and the policies whose arguments vary."""
        if not self.data.has_own_policy:
            return self.changed
        from distlab._outputs.own_policies import with_varied_arguments

        return with_varied_arguments(self) | self.changed

    def _coordinate(self, dim, wanted):
        """Return one or several values of a dimension, with each policy or design replaced by its label."""
        if self.model._designs and dim in self.dims and self.varied.get(dotted.DESIGN) == dim:
            from distlab._inputs.parts.designs import find_label

            return find_label(self.coords[dim].tolist(), wanted)
        if dim not in self.dims or self.coords[dim].dtype.kind != "U" or not self.data.has_own_policy:
            return wanted
        from distlab._outputs.own_policies import label

        if isinstance(wanted, list | tuple):
            return [label(self, dim, value) for value in wanted]
        return label(self, dim, wanted)

    def _point(self, point):
        """Return the number of a point that is given as a number, as indices or as coordinates."""
        from distlab._base import grid

        if isinstance(point, dict):
            point = {dim: self._coordinate(dim, wanted) for dim, wanted in point.items()}
        return grid.find_point(self.dims, self.coords, self.shape, point)

    @property
    def points(self):
        """The number of points."""
        return len(self.data.rows)

    @property
    def provenance(self):
        """A dict that identifies the sweep: version, model, hash of the parameters, seed and use of random
        keys."""
        if "provenance" not in self._cache:
            from distlab._inputs.provenance import provenance

            self._cache["provenance"] = (
                provenance(
                    self.model, self.data.rows, self.data.pool, self.seed, self.crn, self.reps, self.mutant
                )
                | self._made_by
            )
        return dict(self._cache["provenance"])

    @property
    def failures(self):
        """The failed rows: a list of dicts with point, rep, coordinates, code and text of the error.

        ``recipe(point, rep)`` returns the command that repeats such a row.
        """
        return [
            {"point": p, "rep": r, **self.point(p), "code": code, "text": text}
            for p, r, code, text in self.data.failures
        ]

    def point(self, index):
        """The coordinates of a point as a dict; index counts the points in the order of the grid."""
        indices = np.unravel_index(index, self.shape) if self.shape else ()
        values = {dim: self.coords[dim][k].item() for dim, k in zip(self.dims, indices, strict=True)}
        return {dim: None if is_nan(value) else value for dim, value in values.items()}

    def _repr_mimebundle_(self, **_options):
        """Notebooks prefer this to `_repr_html_`, which is the table without the picture."""
        from distlab._pages.results import sweep_bundle

        return sweep_bundle(self)
