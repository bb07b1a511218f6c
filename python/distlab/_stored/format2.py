"""Repair results of format 2, which gave some members of three structs the wrong names.

Format 2 stored a struct without padding as raw memory, but listed its members in the order of the descriptor
instead of their order in memory. No data was lost, so reordering the names repairs it. An array with fewer
members than listed here came from an older file, was copied member by member, and is correct.
"""

from __future__ import annotations

import numpy as np

FORMAT = 2
# model -> (arrays of the file, members of the struct, the misplaced members in the order of memory)
MISPLACED = {
    "check.linearizability": ("metrics", 12, "states dead_states peak_memory open_ops planted"),
    "consensus.leader_election": ("metrics", 9, "churn unavailability overlap downtime"),
    "queueing.availability_markov": ("pool_", 9, "detect diagnose mttr repair_crews common_cause"),
}


def repair(model: str, arrays: dict[str, np.ndarray]) -> None:
    """Replace the arrays of a file that have misplaced names."""
    if model not in MISPLACED:
        return
    prefix, count, members = MISPLACED[model]
    moved = members.split()
    for key, array in arrays.items():
        names = array.dtype.names or ()
        if key.startswith(prefix) and len(names) == count and set(moved) <= set(names):
            in_memory = iter(moved)
            order = [next(in_memory) if name in moved else name for name in names]
            arrays[key] = array.view([(name, array.dtype[name]) for name in order])
