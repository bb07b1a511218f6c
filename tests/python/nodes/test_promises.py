"""What a cluster assumes and promises: down_max, never_fail, settled, progress, and time in invariants."""

import pytest

import distlab as dl

TICK = 0.1


class Recovers(dl.Node):
    """Keeps a fact in memory, and asks all others for it after a restart, like Viewstamped Replication."""

    def on_start(self):
        self.fact, self.answers = "known", None

    def on_restart(self):
        self.fact, self.answers = None, {}
        self.show("recovering")
        self.on_timer("ask")

    def on_timer(self, name):
        if self.answers is not None:
            for peer in self.peers:
                self.send(peer, "recover")
            self.set_timer("ask", TICK)

    def on_recover(self, message):
        if self.answers is None:
            self.send(message.src, "state", fact=self.fact)

    def on_state(self, message):
        if self.answers is not None:
            self.answers[message.src] = message["fact"]
            if len(self.answers) == len(self.peers):
                self.fact, self.answers = message["fact"], None
                self.show("normal")


def majority_knows(nodes):
    return sum(node.running and node.fact is not None for node in nodes.values()) >= 2


def all_know(nodes):
    return all(node.fact for node in nodes.values())


def first_never_forgets(nodes):
    return nodes["n0"].running and nodes["n0"].fact is not None


def swarm(cluster, **keywords):
    return dl.search_schedules(cluster, strategy="swarm", **{"runs_max": 60, "threads": 1} | keywords)


def test_a_swarm_respects_down_max_and_recovery_counts_as_down():
    cluster = dl.Cluster([Recovers] * 3, invariants=[majority_knows], settled=[all_know])
    found = swarm(cluster)
    assert found.broken == "majority_knows"
    assert found.replay(down_max=1).broken is None
    assumed = swarm(cluster, down_max=1)
    assert assumed.broken is None
    assert "down_max=1" in assumed.verdict
    assert swarm(cluster, down_max=2).broken == "majority_knows"


def test_an_exhaustive_search_respects_the_assumptions():
    cluster = dl.Cluster([Recovers] * 3, invariants=[majority_knows], settled=[all_know])
    scope = {"crashes": 2, "timeouts": 0}
    assert dl.search_schedules(cluster, **scope).broken == "majority_knows"
    proof = dl.search_schedules(cluster, down_max=1, **scope)
    assert proof.holds
    assert "clock faults, settled and progress" in proof.verdict
    spared = cluster.replace(invariants=[first_never_forgets])
    assert dl.search_schedules(spared, never_fail=["n0"], **scope).holds
    assert dl.search_schedules(spared, never_fail=["n1"], **scope).holds is False


def test_random_faults_respect_the_assumptions():
    cluster = dl.Cluster([Recovers] * 3, invariants=[majority_knows, first_never_forgets], crash_rate=2)
    assert not cluster.run().valid
    run = cluster.run(down_max=1, never_fail=["n0"], pause_rate=1, trace=True)
    assert run.valid
    for kind in ("crash", "pause"):
        assert set(run.trace.array["node"][run.trace.chosen(kinds=kind)]) == {1, 2}


def test_the_keywords_are_axes_of_a_sweep():
    cluster = dl.Cluster(
        [Recovers] * 3, invariants=[majority_knows], settled=[all_know], never_fail=["n0"], crash_rate=2
    )
    sweep = cluster.sweep(down_max=[1, 2], reps=2, executor="threads")
    assert sweep["violated"].tolist() == [0, 1]
    assert sweep.replay(0, 0).cluster.promises == cluster.promises | {"down_max": 1}


def test_a_plan_that_breaks_an_assumption_is_named():
    plan = [dl.fault("crash", at=0.1, node=node, lasts=1) for node in (0, 1)]
    cluster = dl.Cluster([Recovers] * 3, invariants=[majority_knows], down_max=1, faults=plan)
    with pytest.warns(UserWarning, match="row 1 of faults breaks the assumption down_max"):
        assert not cluster.run().valid
    with pytest.raises(ValueError, match="row 1 of faults breaks the assumption down_max"):
        swarm(cluster)


class Ring(dl.Node):
    """Links to the next node once that has answered. It asks every `period`, or only once."""

    def on_start(self):
        self.successor = None
        self.set_timer("join", self.params.period)

    def on_timer(self, name):
        if self.successor is None:
            self.send(self.node_ids[self.node_ids.index(self.id) - 1], "join")
            if self.params.retries:
                self.set_timer("join", self.params.period)

    def on_join(self, message):
        self.send(message.src, "welcome")

    def on_welcome(self, message):
        self.successor = message.src


def ring_closes(nodes):
    return {node.successor for node in nodes.values()} == set(nodes)


def test_settled_blames_a_ring_that_stays_open_but_not_a_slow_one():
    cluster = dl.Cluster([Ring] * 3, settled=[ring_closes], period=TICK, retries=False)
    found = swarm(cluster)
    assert found.broken == "ring_closes"
    assert found.replay(retries=True).broken is None
    assert swarm(cluster, retries=True).broken is None
    lost = cluster.run(faults=dl.fault("isolate", at=0, node=0, lasts=1))
    assert (lost.valid, lost.broken) == (False, "ring_closes")
    assert "successor=None" in lost.why
    assert cluster.run(period=100).valid


class Echo(dl.Node):
    """Those in `serving` answer once `needed` nodes, themselves included, have confirmed the request."""

    def on_start(self):
        self.open = {}

    def on_echo(self, message):
        if self.id in self.params.serving:
            key = f"{message.src} {message['msg_id']}"
            self.open[key] = (message, {self.id})
            self.set_timer(key, TICK)

    def on_timer(self, key):
        for peer in self.peers:
            self.send(peer, "confirm", key=key)

    def on_confirm(self, message):
        self.send(message.src, "confirmed", key=message["key"])

    def on_confirmed(self, message):
        if message["key"] in self.open:
            request, confirmed = self.open[message["key"]]
            confirmed.add(message.src)
            if len(confirmed) == self.params.needed:
                self.reply(request, "echo_ok", echo=request["echo"])


def test_progress_needs_service_by_any_majority():
    cluster = dl.Cluster([Echo] * 3, workload="echo", serving=["n0", "n1", "n2"], needed=2)
    assert swarm(cluster, progress="majority", runs_max=20).broken is None
    assert swarm(cluster, progress="majority", serving=["n0", "n1"], runs_max=20).broken is None
    assert swarm(cluster, needed=3, runs_max=20).broken is None
    for mistake in ({"needed": 3}, {"serving": ["n0"]}):
        found = swarm(cluster, progress="majority", **mistake)
        assert found.broken == "majority_progress"
        assert "are up and connected, but serve no client" in found.why
    with pytest.warns(UserWarning, match="only a swarm checks progress"):
        sweep = cluster.replace(progress="majority", duration=0.2, heal_time=1).sweep(
            reps=1, executor="threads"
        )
    assert sweep.replay(0, 0).verdict == "valid (only a swarm checks progress)"
    assert found.replay(serving=["n0", "n1", "n2"]).broken is None
    assert swarm(cluster, progress="majority", serving=["n0"], never_fail=["n0"], runs_max=20).broken is None


class Holds(dl.Node):
    """Node k holds a lease from k s on."""

    def on_start(self):
        self.until = 0
        self.set_timer("take", self.node_ids.index(self.id))

    def on_timer(self, name):
        self.until = self.now + self.params.lease


def one_holder(nodes):
    assert all(node.now == nodes.now for node in nodes.values())
    return sum(node.now < node.until for node in nodes.values()) <= 1


def test_invariants_read_the_time():
    cluster = dl.Cluster([Holds] * 2, invariants=[one_holder], lease=0.9)
    assert cluster.run().valid
    assert cluster.run(lease=1.1).broken_at == 1
    jump = dl.fault("clock_jump", at=3, node=1, amount=5)
    walls_agree = cluster.run(invariants=[lambda nodes: nodes["n0"].wall == nodes["n1"].wall], faults=jump)
    assert walls_agree.broken_at == 3
    with pytest.raises(TypeError, match="an invariant reads the time"):
        dl.search_schedules(cluster)


def test_settled_is_a_promise_that_nodes_cannot_read():
    class Reads(dl.Node):
        def on_start(self):
            self.settled = self.params.settled(-1)

    class ReadsThroughVariable(dl.Node):
        def on_start(self):
            given = self.params
            self.settled = given.settled(-1)

    class HasAttribute(dl.Node):
        def on_start(self):
            self.settled = self.params.period
            self.copy = self.settled

    for node in (Reads, ReadsThroughVariable):
        with pytest.raises(dl.NodeError, match="settled is a setting of the cluster; give your parameter"):
            dl.Cluster([node], settled=abs).run()
    assert dl.Cluster([HasAttribute], settled=bool, period=1).promises == {"settled": [bool]}


def test_an_exhaustive_search_lets_an_invariant_ask_whether_a_node_has_a_clock():
    def has_no_clock(nodes):
        return not hasattr(nodes["n0"], "wall") and getattr(nodes["n0"], "now", None) is None

    assert dl.search_schedules(dl.Cluster([Holds], invariants=[has_no_clock], lease=1)).holds


def test_steady_clocks_can_be_stated_with_a_unit():
    class ReadsWall(dl.Node):
        def on_start(self):
            self.seen = self.wall
            self.set_timer("read", 0.1)

        def on_timer(self, name):
            self.on_start()

    assert "clock" in swarm(dl.Cluster([ReadsWall]), runs_max=20).kinds
    assert "clock" not in swarm(dl.Cluster([ReadsWall], clock_jump="0s"), runs_max=20).kinds


def test_the_repr_of_a_cluster_shows_its_promises():
    cluster = dl.Cluster([Holds] * 2, down_max=1, never_fail="n0", settled=one_holder, lease=1)
    assert "down_max=1, never_fail=['n0'], settled=[one_holder]" in repr(cluster)


def test_an_assumption_holds_whatever_names_the_code_has():
    class Mentions(dl.Node):
        def on_start(self):
            self.down_max = 3

    class Reads(dl.Node):
        def on_start(self):
            self.limit = self.params.get("down_max", 3)

    assert dl.Cluster([Mentions], down_max=1).promises == {"down_max": 1}
    with pytest.raises(dl.NodeError, match="down_max is a setting of the cluster"):
        dl.Cluster([Reads], down_max=1).run()


@pytest.mark.parametrize(
    ("keywords", "words"),
    [
        ({"down_max": 0}, "crash_rate=0"),
        ({"down_max": 1.5}, "down_max"),
        ({"never_fail": [0]}, "list of ids"),
        ({"never_fail": ["n3"]}, "no node 'n3'"),
        ({"settled": [True]}, "list of functions"),
        ({"settled": [all_know], "heal_time": 0}, "heal_time above 0"),
        ({"progress": "all"}, "majority"),
        ({"progress": "majority"}, "needs a workload"),
    ],
)
def test_bad_values(keywords, words):
    with pytest.raises((TypeError, ValueError), match=words):
        dl.Cluster([Recovers] * 3, **keywords)
