"""Times leave out the waits that have not ended, so clients that starve get a warning."""

import pytest

import distlab as dl

LOOP = {"load": "closed", "clients": 50, "jobs": 5000}
# The model, its settings, and what makes it unfair and fair.
CASES = [
    ("queueing.station", LOOP, {"discipline": "lifo"}, {}),
    ("services.graph", LOOP | {"workers": 1, "timeout": None}, {"discipline": "lifo"}, {}),
]


@pytest.mark.parametrize(("model", "settings", "unfair", "fair"), CASES)
def test_only_an_unfair_order_starves_clients(model, settings, unfair, fair):
    with pytest.warns(dl.DistlabWarning, match="4[89] of 50 clients starved"):
        dl.run(model, think_time=0, **settings, **unfair)
    assert not dl.run(model, think_time=0, **settings, **fair).warnings
