"""Times leave out the waits that have not ended, so clients that starve get a warning."""

import pytest

import distlab as dl

LOCK = {"clients": 50, "hold": "14ms", "delay": "0.5ms", "duration": 20, "pause": None}
# The model, its settings, and what makes it unfair and fair.
CASES = [
    ("consensus.lease_lock", LOCK, {"timeout": "200ms"}, {"algorithm": "session"}),
]


@pytest.mark.parametrize(("model", "settings", "unfair", "fair"), CASES)
def test_only_an_unfair_order_starves_clients(model, settings, unfair, fair):
    with pytest.warns(dl.DistlabWarning, match="4[89] of 50 clients starved"):
        dl.run(model, think_time=0, **settings, **unfair)
    assert not dl.run(model, think_time=0, **settings, **fair).warnings
