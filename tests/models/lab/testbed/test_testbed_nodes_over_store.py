"""Nodes whose calls of lin-kv go to a replicated store on the same machines."""

import pytest

import distlab as dl

pytestmark = [pytest.mark.tier(1), pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")]

STORES = [
    "consensus.raft",
    "consensus.paxos(protocol=multi)",
    "replication.leader_follower_store",
    "replication.leaderless_quorum_kv",
]
MAP = "from=a, to=b, delay=5ms; from=a, to=c, delay=5ms; from=b, to=c, delay=5ms"


class Proxy(dl.Node):
    """Passes every request on, with the value inside a larger one."""

    async def on_read(self, message):
        await self.forward(message, "read")

    async def on_write(self, message):
        await self.forward(message, "write", value={"boxed": [message["value"], "text"]})

    async def forward(self, message, kind, **fields):
        try:
            reply = await self.call("lin-kv", kind, key=message["key"], **fields)
        except TimeoutError:
            return
        if reply.type == "error":
            self.reply(message, "error", code=reply["code"])
        else:
            found = {"value": reply["value"]["boxed"][0]} if kind == "read" else {}
            self.reply(message, f"{kind}_ok", **found)


class Swapper(dl.Node):
    async def on_message(self, message):
        await self.call("lin-kv", "cas", key=0, **{"from": 1, "to": 2})


class Namer(dl.Node):
    async def on_message(self, message):
        await self.call("lin-kv", "read", key="leader")


def run(**settings):
    usual = {"model": Proxy, "store": "consensus.raft", "arrival_rate": 200, "duration": 3}
    return dl.run("lab.testbed", **usual | settings)


@pytest.mark.parametrize("store", STORES)
def test_a_proxy_adds_one_round_trip_to_its_store(store):
    exact = {
        "delay": "1ms",
        "processing": None,
        "node_bandwidth": None,
        "read_fraction": 0,
        "arrival_rate": 20,
    }
    sharded = {"nodes": 6, "shards": 4, "duration": 10, "fsync_spread": 0}
    alone = dl.run("lab.testbed", model=store, **exact, **sharded)
    assert run(store=store, **exact, **sharded).latency_p50 == pytest.approx(
        alone.latency_p50 + 0.002, rel=0.02
    )


@pytest.mark.parametrize("places", [{}, {"links": MAP}])
@pytest.mark.parametrize("fault", ["crash, node=leader", "partition", "pause, node=1"])
def test_values_survive_faults(fault, places):
    faults = f"kind={fault}, at=1s, lasts=1s"
    result = run(nodes=5, shards=3, keys=9, read_fraction=0.5, faults=faults, warmup=5, duration=6, **places)
    assert (result.is_linearizable, result.violations, result.success_ratio) == (1, 0, 1)


def test_a_machine_that_is_cut_off_cannot_call_the_store():
    """Clients still reach it, as they do without a map, and send it a third of their requests."""
    passive = dl.setup(Proxy, driver="passive")
    result = run(model=passive, faults="kind=isolate, node=2, at=0s", duration=10)
    assert result.success_ratio == pytest.approx(2 / 3, abs=0.04)


class LateWriter(dl.Node):
    """n2 writes while the store has no leader, and n1 looks for that write much later."""

    RESULTS = {"appeared": 0}  # noqa: RUF012

    async def on_start(self):
        if self.id == "n2":
            await self.sleep(1.01)
            await self.call("lin-kv", "write", key=0, value=1)
        if self.id == "n1":
            await self.sleep(2.5)
            reply = await self.call("lin-kv", "read", key=0)
            self.record("appeared", int(reply.type == "read_ok"))

    def on_message(self, message):
        pass


@pytest.mark.parametrize(("more_faults", "appeared"), [("", 1), ("; kind=crash, node=2, at=1.02s", 0)])
def test_a_crashed_machine_does_not_resend_its_calls(more_faults, appeared):
    result = run(model=LateWriter, nodes=5, arrival_rate=1, faults="kind=crash, node=0, at=1s" + more_faults)
    assert result.appeared == appeared


def test_the_store_pays_the_work_and_has_the_shards():
    result = run(shards=3, read_fraction=1, read_work="2ms", keep=["machines", "shards"], duration=10)
    machines, shards = result.table("machines"), result.table("shards")
    assert machines["workers"].sum() == pytest.approx(result.throughput * 0.002, rel=0.02)
    assert (list(machines["replicas"]), list(machines["leads"])) == ([3, 3, 3], [1, 1, 1])
    assert list(shards["shard"]) == [0, 1, 2]
    assert shards["throughput"].sum() == pytest.approx(result.throughput, rel=0.02)


def test_stores_can_be_compared():
    stores = ["etcd", dl.setup("consensus.raft", read_mode="lease"), None]
    sweep = dl.sweep("lab.testbed", model=Proxy, store=stores, arrival_rate=100, duration=2, reps=1)
    slower, faster, _ = sweep["latency_p50"]
    assert slower > faster
    assert "none" in str(sweep)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"model": Swapper}, "no cas"),
        ({"model": Namer}, "a key must be an integer"),
        ({"model": "consensus.raft"}, "store needs your own nodes"),
        ({"store": "queueing.station"}, "store: queueing.station is not a store"),
        ({"store": "consensus.raft(crash_rate=1)"}, "give them to the nodes"),
    ],
)
def test_refusals(settings, message):
    with pytest.raises(ValueError, match=message):
        run(**settings)
