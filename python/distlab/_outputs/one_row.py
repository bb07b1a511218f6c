"""What the results for one set of parameters are made of: their parameters, and their columns by name."""

from __future__ import annotations

from distlab._base import codes, units
from distlab._base.checks import text_table, unknown
from distlab._base.vocabulary import METRICS
from distlab._inputs import params as _params
from distlab._outputs.layout import Stored


class Metrics(dict):
    """A dict of the result's columns (float, SI units). Columns are also attributes."""

    def __init__(self, model, values):
        super().__init__(values)
        self._model = model

    def __getitem__(self, name):
        """A code warns of its truth test. The dict itself holds plain floats, which any library can write."""
        value = super().__getitem__(name)
        plain = name not in self._model.columns or type(value) is not float
        return value if plain else codes.marked(value, self._model.column(name))

    def get(self, name, default=None):
        return self[name] if name in self else default  # noqa: SIM401

    def __getattr__(self, name):
        if name.startswith("_") or name not in self:
            raise AttributeError(name)
        return self[name]

    def __missing__(self, name):
        raise unknown(f"{self._model.name}: column", name, list(self), METRICS)

    def __reduce__(self):
        return Metrics, (self._model, dict(self))

    def __repr__(self):
        return text_table((n, units.value_text(v, self._model.column(n))) for n, v in self.items())


class OneRow(Stored):
    """A result for one set of parameters: ``model``, ``_row`` and the ``_pool`` it refers to."""

    def field(self, name):
        """The description of a parameter (dict)."""
        return self.model.field(name)

    def column(self, name):
        """The description of a column (dict)."""
        return self.model.column(name)

    @property
    def params(self):
        """All parameters by name (SI units; None: off)."""
        return {f.name: _params.decode(self.model, f, self._row, self._pool) for f in self.model.fields}

    @property
    def changed(self):
        """The parameters that differ from their defaults (dict)."""
        return _params.changed(self.model, self._row, self._pool)
