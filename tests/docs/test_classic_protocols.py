"""docs/classic_protocols.md prints what it shows, and that agrees with the papers or with a calculation."""

import numpy as np
import pytest

import distlab as dl
from distlab.exercises.paxos import Paxos
from manual_pages import DOCS, blocks, run_page

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")

TIMERS = 0.012  # the share of the leader's processor that 10 heartbeats and 2 retries a second take
SITES = ("VA", "CA", "OR", "JP", "EU")
# Medians in ms, read off figure 4 of the paper on EPaxos: Multi-Paxos, EPaxos, and EPaxos with conflicts.
FIGURE_4 = [[170, 85, 107, 211, 250], [81, 78, 81, 135, 151], [163, 155, 163, 265, 303]]


def check_capacities(scope):
    capacities = scope["race"]["throughput"][:, -1]
    page = (DOCS / "classic_protocols.md").read_text(encoding="utf-8")
    assert all(f"| {capacity:.0f} |\n" in page for capacity in capacities)
    # Without a leader, the load falls on the machines at random, so one is idle now and then.
    shares = capacities[:3] / (1000 / np.array([5, 3.4, 2.6]))
    assert (0.95 < shares).all() and (shares < 1).all()
    assert 440 < capacities[3] < 500
    latencies = scope["race"]["latency_p99"]
    assert (latencies[:, -1] > 4 * latencies[:, 0]).all()


class Flexible(Paxos):
    """Asks only `quorum` acceptors in phase 2, and so needs more of them in phase 1."""

    def is_phase_1_quorum(self, acceptors):
        return len(acceptors) > len(self.node_ids) - self.params.quorum

    def is_phase_2_quorum(self, acceptors):
        return len(acceptors) >= self.params.quorum

    def send_accepts(self, slot):
        command, _ = self.proposals[slot]
        for peer in self.random.sample(self.peers, self.params.quorum - 1):
            self.send(peer, "accept", n=self.promised, slot=slot, command=command)


def check_quorums(scope):
    """The leader receives one message for each acceptor that it asks."""
    inputs, busy = 1000 * (1 - TIMERS), scope["busy"]
    sizes = dl.sweep("lab.testbed", model=Paxos, nodes=[3, 5, 9], clients=20, **busy)
    assert sizes["throughput"] == pytest.approx(inputs / np.array([3, 5, 9]), rel=0.01)
    designs = [dl.setup(Flexible, quorum=quorum) for quorum in (5, 4, 3, 2)]
    quorums = dl.sweep("lab.testbed", model=designs, nodes=8, clients=20, **busy)
    assert quorums["throughput"] == pytest.approx(inputs / np.array([5, 4, 3, 2]), rel=0.01)


def check_sites(scope):
    medians = np.array([1000 * scope["places"][f"{site}.latency_p50"] for site in SITES])
    measured = np.array([medians[:, 0, 0], medians[:, 1, 0], medians[:, 1, 1]])
    to_leader = np.array([85, 0, 21, 118, 156])
    to_second_nearest = np.array([85, 85, 80, 127, 156])
    by_hand = np.array([to_leader + 85, to_second_nearest, 2 * to_second_nearest])
    assert measured == pytest.approx(by_hand, abs=2)  # a client is 1 ms from the machine at its site
    # The paper's bars for California are 8 % below the round trip that it prints.
    assert measured == pytest.approx(np.array(FIGURE_4), rel=0.11)


def check_chain(scope):
    updates = np.array([0, 0.1, 0.25, 0.5])
    chain = 1000 / np.maximum(50 * updates, 5 * (1 - updates) + 20 * updates)
    primary = 1000 / (5 * (1 - updates) + 50 * updates)
    # The mix is random. The number of updates, at least 600, has a standard deviation of up to 3 %.
    assert scope["mixes"]["throughput"] == pytest.approx(np.array([chain, primary]), rel=0.08)


def check_failures(scope):
    paxos, abd, epaxos, chain = scope["crash"]["unavailability"]
    assert abd == epaxos == 0
    assert 0.4 < paxos < 1
    assert 0.25 < chain < 0.36
    for times, published in zip(scope["wide"], (475, 650), strict=True):
        assert times.mean() == pytest.approx(published, abs=3 * times.std() / np.sqrt(len(times)))
    same_timeout, own_timeout = np.percentile(scope["near"], 95, axis=1)
    assert same_timeout / own_timeout > 1330 / 281  # the page claims the published gain, and not its figures


def test_the_experiments_give_the_expected_figures(capsys):
    scope = run_page("classic_protocols.md", capsys)
    check_capacities(scope)
    check_quorums(scope)
    check_sites(scope)
    check_chain(scope)
    check_failures(scope)


def test_no_experiment_has_more_than_fifteen_lines():
    assert max(len(list(filter(None, code.splitlines()))) for code in blocks("classic_protocols.md")) <= 15
