"""What an exhaustive search may do to the messages of each link, given the settings of the cluster."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

ORDERED, RELIABLE, LOSSLESS = 1, 2, 4  # as DLAB_SEARCHED_ORDERED and so on in searched.h


def _combine_flags(is_ordered: bool, loss: float | None) -> int:
    """Return the flags of a link. `loss` is None if the user has not stated it."""
    if loss == 0:
        return RELIABLE | LOSSLESS | (ORDERED if is_ordered else 0)
    if not is_ordered:
        return 0
    return ORDERED | (RELIABLE if loss is None else 0)


def list_link_flags(cluster: Cluster, count: int) -> bytes:
    """Return a byte of flags for each pair of the `count` nodes, clients and services, ordered by sender."""
    values = cluster.values()
    is_ordered = values["ordering"] == "fifo"
    loss = values["loss"] if cluster.settings.get("loss") is not None else None
    flags = bytearray([_combine_flags(is_ordered, loss)]) * count**2
    fifo = cluster.model.field("ordering").choices.index("fifo")
    for row in () if values["links"] is None else values["links"]:
        if row["from_site"] or row["to_site"] or row["node_sites"] or row["client_sites"]:
            continue
        of_row = _combine_flags(
            is_ordered if row["ordering"] < 0 else row["ordering"] == fifo,
            loss if math.isnan(row["loss"]) else row["loss"],
        )
        for link in range(count**2):
            if row["from"] in (-1, link // count) and row["to"] in (-1, link % count):
                flags[link] = of_row
    return bytes(flags)
