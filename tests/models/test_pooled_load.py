"""With a rate and `clients`, the load is open, and at most `clients` requests are in flight."""

import numpy as np
import pytest

import distlab as dl

# Each model with so many servers that only the clients limit it.
MODELS = [("queueing.station", {"servers": 50}), ("services.graph", {"workers": 50})]


@pytest.mark.parametrize(("model", "servers"), MODELS)
def test_requests_wait_for_a_client_as_in_erlangs_formula(model, servers):
    """M/M/2 at a load of 75 % has the mean latency S / (1 - 0.75^2)."""
    run = dl.run(model, **servers, clients=2, arrival_rate=150, service="exponential(10ms)", jobs=300_000)
    assert run.params["load"] == "pooled"
    assert run.latency_mean == pytest.approx(0.01 / (1 - 0.75**2), rel=0.04)


@pytest.mark.parametrize(("model", "servers"), MODELS)
def test_clients_alone_are_a_closed_load(model, servers):
    assert dl.run(model, **servers, clients=2, jobs=100).params["load"] == "closed"


@pytest.mark.parametrize(("model", "servers"), MODELS)
def test_an_overloaded_pool_shows_in_the_latency_and_takes_no_memory(model, servers):
    """Two clients send 200 of 2000 requests a second. The last one, due after 100 s, is sent after 1000 s."""
    load = {"arrival_rate": 2000, "interarrival": "constant(1)", "jobs": 200_000, "budget": {"memory": 1e6}}
    with pytest.warns(dl.DistlabWarning, match="keeps growing|grows throughout"):
        run = dl.run(model, **servers, **load, clients=2, service="10ms")
    assert (run.offered, run.goodput) == pytest.approx((2000, 200), rel=0.001)
    assert run.latency_max == pytest.approx(900, rel=0.001) and run.success_ratio == 1


@pytest.mark.parametrize(
    "shape", [{}, {"profile": "bursts", "period": 1}, {"faults": "kind=load, at=5, amount=2"}]
)
def test_a_pool_of_two_is_a_station_with_two_servers(shape):
    load = {"arrival_rate": 70, "jobs": 2000} | shape
    pooled = dl.run("queueing.station", **load, clients=2, servers=9)
    plain = dl.run("queueing.station", **load, servers=2)
    columns = ["latency_mean", "latency_max", "offered"]
    np.testing.assert_allclose(
        [pooled[name] for name in columns], [plain[name] for name in columns], rtol=1e-9
    )
