"""Without a race, checking versions changes nothing."""

import pytest

import distlab as dl

MODEL = "caching.tier"


@pytest.mark.parametrize(
    "more", [{}, {"coalesce": True}, {"invalidate": "update"}, {"levels": 2, "edges": 2}]
)
def test_versions_matter_only_in_runs_with_races(more):
    load = {
        "keys": 20,
        "read_rate": 50,
        "write_rate": 5,
        "duration": 3,
        "ttl": 1,
        "delay": "exponential(5ms)",
    } | more
    runs = [
        [dl.run(MODEL, **load, seed=seed, version_check=on) for on in (False, True)] for seed in range(30)
    ]
    calm = [(off, on) for off, on in runs if off.races == 0]
    assert 0 < len(calm) < 30 and all(off.array.tobytes() == on.array.tobytes() for off, on in calm)
    assert all(off.races >= off.stale_sets for off, _ in runs)
