"""The guide on functions as models runs as it stands, and its figures agree with closed forms."""

import math

import numpy as np
import pytest

from manual_pages import run_page

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")
SERVICE_TIME, SERVERS = 0.01, 2


def mean_latency_of_two_servers(arrival_rate):
    """The mean response time of an M/M/2 queue."""
    utilisation = np.asarray(arrival_rate) * SERVICE_TIME / SERVERS
    return SERVICE_TIME / (1 - utilisation**2)


def share_in_time(arrival_rate, deadline):
    """The probability that an M/M/2 queue answers within the deadline."""
    service_rate = 1 / SERVICE_TIME
    utilisation = np.asarray(arrival_rate) / (SERVERS * service_rate)
    waits = 2 * utilisation**2 / (1 + utilisation)
    drain_rate = SERVERS * service_rate - np.asarray(arrival_rate)
    slow_service = math.exp(-service_rate * deadline)
    slow_wait = np.exp(-drain_rate * deadline)
    late_after_a_wait = (drain_rate * slow_service - service_rate * slow_wait) / (drain_rate - service_rate)
    return 1 - (1 - waits) * slow_service - waits * late_after_a_wait


def check_intervals(sweep, column, truth):
    """Allow twice the 95 % interval, so that the test does not depend on a lucky seed."""
    mean = sweep.mean(column)
    low, high = sweep.ci(column).T
    assert (mean - 2 * (mean - low) <= truth).all() and (truth <= mean + 2 * (high - mean)).all(), column


def test_the_guide_agrees_with_closed_forms(capsys):
    pytest.importorskip("simpy", reason="optional: SimPy is not installed")
    pytest.importorskip("numba", reason="optional: Numba is not installed")
    scope = run_page("your_model.md", capsys)
    check_intervals(scope["sharding"], "blast_radius", [1 / math.comb(16, shard) for shard in (1, 2, 3)])

    rates = scope["rates"]
    check_intervals(scope["mine"], "latency_mean", mean_latency_of_two_servers(rates))
    check_intervals(scope["mine"], "in_time", share_in_time(rates, deadline=0.05))
    check_intervals(scope["compiled"], "latency_mean", mean_latency_of_two_servers(rates))
    check_intervals(scope["known"], "latency_mean", mean_latency_of_two_servers(rates))

    assert mean_latency_of_two_servers(115.5) == pytest.approx(0.015, rel=0.001)
    low, high = scope["limit"].interval
    assert low < 115.5 < high
