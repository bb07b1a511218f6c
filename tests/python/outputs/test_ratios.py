"""A ratio has no value where its denominator is 0."""

import numpy as np

from distlab._outputs.block import quotients


def test_a_ratio_without_a_denominator_is_nan():
    ratios = np.array([(1, 2), (0, 0), (3, 0), (np.inf, 1)], [("num", float), ("den", float)])
    np.testing.assert_array_equal(quotients(ratios), [0.5, np.nan, np.nan, np.inf])
