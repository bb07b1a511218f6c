"""Ratios, which the core keeps as a numerator and a denominator."""

from __future__ import annotations

import numpy as np


def quotients(ratios: np.ndarray) -> np.ndarray:
    """The values of a column of ratios; NaN where the denominator is 0, as in the core."""
    return np.asarray(ratios["num"] / np.where(ratios["den"] == 0, np.nan, ratios["den"]))
