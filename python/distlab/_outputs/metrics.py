"""The columns of one run, by name."""

from distlab._base import codes, units
from distlab._base.checks import text_table, unknown
from distlab._base.vocabulary import METRICS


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
