"""The fitted model as keywords for other calls."""

from __future__ import annotations

from typing import Any

from distlab._base.aliases import Array
from distlab._base.checks import unknown
from distlab._inputs import distribution, dotted, params
from distlab._inputs.parts import shapes
from distlab._studies.fit import conditions
from distlab._studies.fit.observations import LENGTHS, Observations
from distlab._studies.space.space import Space


class Settings(dict[str, Any]):
    """Keywords for ``dl.run``, ``dl.sweep`` and the studies."""

    def without(self, *names: str) -> Settings:
        """Return a copy without these parameters, for a call that gives or varies them itself."""
        for name in names:
            if name not in self:
                raise unknown("setting", name, self)
        return Settings({name: value for name, value in self.items() if name not in names})


def settings_at(space: Space, point: Array, data: Observations) -> Settings:
    """Return the keywords for the fitted model: those of `point`, and the conditions that all rows share.

    Load and run length are left out. A fitted mean is merged into its distribution, so that a later study can
    vary the mean.
    """
    test_parameters = (conditions.load_of(data), *LENGTHS)  # they describe the test, not the system
    shared = {
        n: v.tolist()[0]
        for n, v in data.conditions.items()
        if n not in test_parameters and not conditions.varies(v)
    }
    keywords = Settings(shapes.whole_keywords(space.model, shared | space.settings(point)))
    for name in [name for name in keywords if name.endswith(dotted.MEAN)]:
        parameter = name.removesuffix(dotted.MEAN)
        shape = (
            params.convert(space.model, space.model.field(parameter), keywords[parameter])
            if parameter in keywords
            else None
        )
        shape = shape or _find_distribution(space, name)
        if shape is not None:
            keywords[parameter] = shape.with_mean(keywords.pop(name))
    return keywords


def _find_distribution(space: Space, name: str) -> distribution.Distribution | None:
    """Return the distribution whose mean `name` sets, at the first planned point; None inside a component."""
    setting = dotted.setting(space.model, name)
    row = space.plan.rows.reshape(-1)[0]
    pool = space.plan.pool
    records = [] if setting.tables else [row[setting.field.name]]
    for table in map(space.model.field, setting.tables if setting.of is None else ()):
        rows = params.decode(space.model, table, row, pool)
        names = dotted.name_column(table)
        if rows is not None:
            k = dotted.find_row(rows[names].tolist() if names else [""] * len(rows), setting.row)
            records += [] if k is None else [rows[k][setting.field.name]]
    shape: distribution.Distribution | None = distribution.from_row(records[0], pool) if records else None
    return shape
