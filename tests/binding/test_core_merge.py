"""Columns that are merged in one call share their work, but not their results."""

import numpy as np

from distlab import _core


def test_columns_merged_together_equal_those_merged_alone():
    model = "consensus.raft"  # it has several histograms
    row = np.array(_core.defaults(model)).reshape(1)
    row["duration"] = 1
    runs = _core.sweep(model, row, _core.row_keys(1, 1, 6, True).reshape(-1))

    def merge(offsets, *columns):
        rows = (runs["metrics"], runs["buckets"], np.arange(offsets[0], offsets[-1]))
        return _core.merge(model, *rows, np.array(offsets) - offsets[0], 0.95, None, *columns)

    together = merge([0, 3, 6])
    for group, offsets in enumerate(([0, 3], [3, 6])):
        alone = [merge(offsets, column, 1)[0, 0] for column in range(together.shape[1])]
        np.testing.assert_array_equal(together[group], alone)
