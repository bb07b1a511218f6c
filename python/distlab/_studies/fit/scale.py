"""The comparison scale for measurements and model. A difference on this scale is about a relative error.

Times, rates and counts are compared by asinh(value / knee). That is the logarithm well above the knee and
linear near 0, so a measured 0 is no obstacle. Shares are compared by 2 asin(sqrt(share)), which is finite at
0 and 1 and on which the noise of a counted share is about the same everywhere.
"""

from __future__ import annotations

import contextlib
from collections.abc import Mapping

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Column
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._studies.fit.observations import Observations

KNEE = 0.05  # the knee is this share of the smallest measured value
SHARE = 0.0  # this value of a knee marks a column of shares
LINEAR = 2.0**100  # the knee of an unmeasured column, so large that the scale is linear


def is_share(model: Model, column: Column) -> bool:
    """Whether all values of a column lie between 0 and 1."""
    description: Mapping[str, object] = column
    with contextlib.suppress(KeyError, ValueError):
        name = column.name
        description = dotted.metric(model, name) if dotted.is_dotted(name) else model.metrics[column.metric]
    return (description.get("min"), description.get("max")) == (0, 1)


def knees(model: Model, observations: Observations) -> dict[str, float]:
    """Return the knee of each measured column: the value below which its scale becomes linear.

    It is KNEE times the smallest value, or the mean absolute value if some value is not positive.
    """
    by_column = {}
    for name in dict.fromkeys(observations.column.tolist()):
        values = observations.value[observations.column == name]
        knee = KNEE * values.min() if values.min() > 0 else np.abs(values).mean() or 1.0
        by_column[name] = SHARE if is_share(model, observations.columns[name]) else float(knee)
    return by_column


class Scale:
    """Converts values to the comparison scale and back.

    `columns` names the column of each value. In all arrays, the last axis runs over the values.
    """

    def __init__(self, by_column: Mapping[str, float], columns: Array) -> None:
        knee = np.array([by_column.get(name, LINEAR) for name in columns.tolist()])
        self.share = knee == SHARE
        self._knee = np.where(self.share, 1.0, knee)

    def of(self, values: Array) -> Array:
        """Values on this scale; NaN for one that is not finite."""
        values = np.where(np.isfinite(values), values, np.nan)
        angle = 2 * np.arcsin(np.sqrt(np.clip(values, 0, 1)))
        return np.where(self.share, angle, np.arcsinh(values / self._knee))

    def back(self, scaled: Array) -> Array:
        """The inverse of `of`."""
        share = np.sin(np.clip(scaled, 0, np.pi) / 2) ** 2
        return np.where(self.share, share, self._knee * np.sinh(np.clip(scaled, -600, 600)))
