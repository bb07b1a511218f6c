"""The workloads for ids, sets, counters and own requests, from end to end."""

import pytest

import distlab as dl
from distlab.exercises import broadcast, g_counter, g_set, pn_counter, unique_ids


@pytest.mark.parametrize(
    ("node", "workload", "broken"),
    [
        (unique_ids.UniqueIds, "unique-ids", None),
        (unique_ids.ForgetsItsCount, "unique-ids", "unique_ids"),
        (broadcast.Broadcast, "broadcast", None),
        (broadcast.AcknowledgesFromMemory, "broadcast", "nothing_lost"),
        (g_set.GSet, "g-set", None),
        (g_set.ReliesOnItsPeers, "g-set", "nothing_lost"),
        (g_counter.GCounter, "g-counter", None),
        (g_counter.RestartsFromZero, "g-counter", "final_sum"),
        (pn_counter.PNCounter, "pn-counter", None),
        (pn_counter.KeepsOneCount, "pn-counter", "final_sum"),
    ],
)
def test_the_search_agrees_with_the_simulation(node: type, workload: str, broken: str | None) -> None:
    own = {} if workload == "unique-ids" else {"interval": 0.1}
    cluster = dl.Cluster(nodes=[node] * 2, workload=workload, **own)
    found = dl.search_schedules(cluster, timeouts=2, operations=3, crashes=1, duplicates=1)
    assert (found.holds, found.broken) == (broken is None, broken)


class Flood(dl.Node):
    """Forwards a new message at once to all neighbors except its sender."""

    def on_start(self) -> None:
        self.messages: set[int] = set()

    def on_topology(self, message: dl.Message) -> None:
        self.neighbors = message["topology"][self.id]

    def on_broadcast(self, message: dl.Message) -> None:
        if message["message"] not in self.messages:
            self.messages.add(message["message"])
            for neighbor in self.neighbors:
                if neighbor != message.src:
                    self.send(neighbor, "broadcast", message=message["message"])
        if "msg_id" in message:
            self.reply(message, "broadcast_ok")

    def on_read(self, message: dl.Message) -> None:
        self.reply(message, "read_ok", messages=sorted(self.messages))


@pytest.mark.parametrize(
    ("topology", "edges", "diameter"), [("line", 8, 8), ("grid", 12, 4), ("tree2", 8, 5), ("tree4", 8, 3)]
)
def test_flooding_costs_what_the_topology_says(topology: str, edges: int, diameter: int) -> None:
    """Each of 9 nodes sends on all its edges, except the one on which the message came."""
    cluster = dl.Cluster(nodes=[Flood] * 9, workload="broadcast", topology=topology, delay="10ms")
    run = cluster.run(clients=18, client_pace=2000, duration=0.5, heal_time=1)
    results = run.results
    assert run.valid and results["stable_count"] == results["attempt_count"]
    per_broadcast = results["server_msgs_per_op"] * results["count"] / results["attempt_count"]
    assert per_broadcast == pytest.approx(2 * edges - 8)
    # The acknowledgment and the read each take one delay, which the latency does not include.
    assert (diameter - 3) * 0.01 < results["stable_latency_max"] <= (diameter - 2) * 0.01 + 2e-9


def test_own_requests_run_in_order_and_are_compared() -> None:
    requests = [
        {"type": "add", "delta": 2},
        {"body": {"type": "read"}, "expect": {"value": 2}},
        ("n2", {"type": "add", "delta": 3}),
        {"dest": "n1", "body": {"type": "read"}, "expect": {"value": 5}, "final": True},
    ]
    cluster = dl.Cluster(nodes=[g_counter.GCounter] * 3, workload=requests, interval=10, heal_time=60)
    run = cluster.run()
    assert run.valid and run.results["ok_count"] == 4
    run = cluster.run(nodes=[g_counter.KeepsTheLargerTotal] * 3)
    assert run.broken == "expected_replies"
    assert run.why == 'In the reply of n1 to the request at index 3, "value" is 3, but 5 was expected.'
    with pytest.raises(ValueError, match="index 0 of the workload must go to a node of the cluster"):
        cluster.run(workload=[("n3", {"type": "read"})])
