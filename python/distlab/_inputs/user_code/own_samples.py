"""Keep the samples of a function's runs behind their histograms, so that their quantiles are exact.

The samples count as cells, so whatever moves, joins or stores the cells of a row takes them along.
csrc/engine/base/listed.h has the layout, and reads it.
"""

from __future__ import annotations

import numpy as np

from distlab._base.aliases import Array, JsonObject

LISTED_MAX = 100_000  # samples of one run, at 8 bytes each; more have only their histogram
_END_OF_CELLS = np.zeros(1, np.int64)

Samples = dict[str, dict[int, Array]]  # by the name of a result and the row


def append_to_cells(out: JsonObject, samples: Samples) -> None:
    """Sort the samples, and add them to the metrics and buckets that `_core.sweep` has returned."""
    metrics, buckets = out["metrics"].reshape(-1), out["buckets"].view(np.int64)
    names = [name for name in metrics.dtype.names if "used" in (metrics.dtype[name].names or ())]
    starts = [metrics[name]["at"].tolist() for name in names]
    sizes = [metrics[name]["used"].tolist() for name in names]
    listed = [samples.get(name, {}) for name in names]
    pieces, end = [], 0
    for row in range(metrics.size):
        for start, size, by_row in zip(starts, sizes, listed, strict=True):
            if not size[row]:
                continue
            pieces.append(buckets[start[row] : start[row] + size[row]])
            if (values := by_row.get(row)) is not None:
                values.sort()
                pieces += (_END_OF_CELLS, values)
                size[row] += 1 + values.size
            start[row] = end
            end += size[row]
    for name, start, size in zip(names, starts, sizes, strict=True):
        metrics[name]["at"], metrics[name]["used"] = start, size
    if pieces:
        out["buckets"] = np.concatenate(pieces).view(np.uint64)
