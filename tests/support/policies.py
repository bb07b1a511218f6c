"""Hold a policy written in Python equal to the built-in one that it copies."""

from __future__ import annotations

import warnings
from collections.abc import Mapping

import numpy as np

import distlab as dl
from distlab._outputs import bits


def assert_same(
    model: object, built_in: Mapping[str, object], own: Mapping[str, object], /, **common: object
) -> dl.Run:
    """Both settings give the same fingerprint, columns, histograms and tables; returns the run of `own`.

    Each runs without tables, which allows fast paths, and with all of them unless `keep` is given. Warnings
    are ignored, but a policy that never had to decide proves nothing, so that fails.
    """
    wanted = common.pop("keep", True)
    for keep in (None, wanted) if wanted else (None,):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", dl.DistlabWarning)
            theirs, mine = (dl.run(model, keep=keep, **{**common, **one}) for one in (built_in, own))
        idle = [str(one.message) for one in caught if "never had to decide" in str(one.message)]
        assert not idle, idle[0]
        _assert_same_columns(theirs, mine)
        for name in theirs.tables:
            if not name.endswith("policy_counters"):
                _assert_same_table(name, theirs.table(name), mine.table(name))
    return mine


def _assert_same_columns(theirs: dl.Run, mine: dl.Run) -> None:
    a, b = (bits.row_bits(theirs.model, run.data.metrics, run.data.buckets) for run in (theirs, mine))
    found = [bits.sentence(name, a, b) for name in bits.differing(a, b)]
    assert not found, "\n".join(found).replace(": saved ", ": built-in ").replace(", now ", ", own ")
    assert theirs.fingerprint == mine.fingerprint, "the columns are equal, but the fingerprints differ"


def _assert_same_table(name: str, theirs: np.ndarray, mine: np.ndarray) -> None:
    if theirs.dtype.names is None:
        np.testing.assert_array_equal(mine, theirs, err_msg=name)
    for column in theirs.dtype.names or ():
        _assert_same_table(f"{name}.{column}", theirs[column], mine[column])
