"""Find the rows whose default warm-up the core shortens; see csrc/engine/frame/default_warmup.h.

Rows keep the default, so that a longer repetition of a run gets the whole warm-up again.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab import _core

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._inputs.model import Model


def find_shortened(model: Model, rows: Array, pool: Sequence[Array]) -> Array | None:
    """Return the warm-up with which each row runs, as a flat array, or None if the core shortens none."""
    if not {"warmup", "duration"} <= set(rows.dtype.names or ()) or model.field("warmup").is_own:
        return None
    rows = np.ascontiguousarray(rows.reshape(-1))
    if not ((rows["warmup"] >= rows["duration"]) & (rows["duration"] > 0)).any():
        return None
    used: Array = _core.derive(model.key, rows, pool)["warmup"]
    return used if (used != rows["warmup"]).any() else None
