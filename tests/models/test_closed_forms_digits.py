"""Closed forms keep their digits over the whole valid range; the witness is exact arithmetic."""

from __future__ import annotations

import itertools
import math
from fractions import Fraction
from typing import Any

import pytest

import distlab as dl


@pytest.mark.parametrize(("units", "required"), [(1, 1), (3, 2), (8, 1), (10, 2), (24, 1), (24, 20)])
@pytest.mark.exact_rows  # a single unit has no use for more repair crews
def test_time_to_data_loss(units: int, required: int) -> None:
    for mttf, mttr, crews in itertools.product([1, 3_600_000, 10**9], [1, 3600], [1, 3]):
        step = exact = Fraction(0)
        for down in range(units - required + 1):  # mean time from `down` failed units to one more
            step = (1 + min(down, crews) * step / mttr) * mttf / (units - down)
            exact += step
        weights = [Fraction(1)]
        for down in range(units):
            weights.append(weights[-1] * Fraction((units - down) * mttr, mttf * min(down + 1, crews)))
        available = sum(weights[: units - required + 1]) / sum(weights)
        block = {"units": units, "required": required, "mttf": mttf, "mttr": mttr, "repair_crews": crews}
        theory = dl.run("queueing.availability_markov", duration=1, **block).theory
        assert theory["mttdl"] == pytest.approx(float(exact), rel=1e-12)
        assert theory["availability"] == pytest.approx(float(available), rel=1e-12, abs=0)


TINY = Fraction(1, 10**17)


@pytest.mark.parametrize(
    ("model", "column", "setting", "exact"),
    [
        (
            "observability.trace_pipeline", "any_id_collision", {"id_bits": 64, "jobs": 10, "propagate": 1},
            1 - math.prod(1 - Fraction(k, 2**64 - 1) for k in range(10)),
        ),
        (
            "sharding.partitioned_store", "stalled_scans", {"stall_chance": 1e-17, "shards": 8},
            1 - (1 - TINY) ** 8,
        ),
        (
            "links.gossip_membership", "failed_probes", {"loss": 1e-17, "crashes": 0, "indirect_probes": 1},
            (1 - (1 - TINY) ** 2) * (1 - (1 - TINY) ** 4),
        ),
    ],
)  # fmt: skip
def test_rare_events(model: str, column: str, setting: dict[str, Any], exact: Fraction) -> None:
    assert dl.run(model, **setting).theory[column] == pytest.approx(float(exact), rel=1e-9, abs=0)


def test_false_positives_of_a_roomy_bloom_filter() -> None:
    """Inclusion and exclusion, which is harmless in fractions."""
    keys, bits, hashes = 4, 160, 16
    different = [Fraction(1)]  # [j]: the hashes of a key give j different bits
    for _ in range(hashes):
        before = [0, *different, 0]
        different = [
            (before[j + 1] * j + before[j] * (bits - j + 1)) / bits for j in range(len(different) + 1)
        ]
    exact = sum(
        chance * (-1) ** i * math.comb(j, i) * Fraction(bits - i, bits) ** (keys * hashes)
        for j, chance in enumerate(different)
        for i in range(j + 1)
    )
    run = dl.run(
        "replication.merkle_sync", method="bloom", keys=keys, differences=1, new_keys=0, bloom_hashes=hashes,
        bits_per_key=bits // keys,
    )  # fmt: skip
    assert run.theory["still_different"] == pytest.approx(float(exact), rel=1e-9, abs=0)
