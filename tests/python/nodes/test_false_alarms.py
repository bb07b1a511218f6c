"""Correct nodes are not blamed, and a run that has shown nothing does not pass."""

import re

import pytest

import distlab as dl


def swarm(cluster, **settings):
    return dl.search_schedules(cluster, strategy="swarm", **({"runs_max": 30} | settings))


class Clocked(dl.Node):
    """n0 sends its time to n1. Both note how old each input seems to be."""

    def on_start(self):
        self.ages = []
        self.create_task(self.tick())

    async def tick(self):
        while True:
            due = self.now + 0.1
            await self.sleep(0.1)
            self.ages.append(self.now - due)
            if self.id == "n0":
                self.send("n1", "time", sent=self.now)

    def on_time(self, message):
        self.ages.append(self.now - message["sent"])


@pytest.mark.parametrize("node", ["n0", "n1"])
def test_after_a_pause_no_sleep_ends_early_and_no_message_arrives_before_it_was_sent(node):
    pause = dl.fault("pause", node=node, at="150ms", lasts="500ms")
    ages = dl.Cluster([Clocked] * 2).run(duration=1, faults=pause).nodes[node]["ages"]
    assert min(ages) > -1e-9
    assert max(ages) == pytest.approx(0.45, abs=0.01)


def test_a_step_that_a_pause_interrupts_sees_the_time_at_which_the_pause_began():
    class Once(dl.Node):
        def on_start(self):
            self.times = []
            self.set_timer("first", 0.1)
            self.set_timer("second", 0.3)

        def on_timer(self, name):
            self.times.append(self.now)

    pause = dl.fault("pause", node="n0", at="105ms", lasts="500ms")
    run = dl.Cluster([Once], processing="10ms").run(duration=1, faults=pause)
    assert run.nodes["n0"]["times"] == pytest.approx([0.105, 0.615])


class CountsTicks(dl.Node):
    """Serves only some ticks after it has started, or restarted."""

    TICKS_AT_START = 150

    def on_start(self):
        self.ticks_left = self.TICKS_AT_START
        self.set_timer("tick", 0.02)

    def on_restart(self):
        self.ticks_left = 150
        self.set_timer("tick", 0.02)

    def on_timer(self, name):
        self.ticks_left -= 1
        self.set_timer("tick", 0.02)

    def on_echo(self, message):
        if self.ticks_left <= 0:
            self.reply(message, "echo_ok", echo=message["echo"])


class CountsAfterRestart(CountsTicks):
    TICKS_AT_START = 0


class NeverReady(CountsTicks):
    def on_timer(self, name):
        pass


@pytest.mark.parametrize("node", [CountsTicks, CountsAfterRestart])
def test_a_wait_that_is_counted_in_ticks_is_no_lack_of_progress(node):
    result = swarm(dl.Cluster([node], workload="echo"), runs_max=25)
    assert result.broken is None
    assert result.kinds["crash"] > 0
    if node.TICKS_AT_START:  # the faults end before it serves anybody
        assert result.verdict.startswith("Undecided: No request succeeded before the faults ended")
        assert "raise duration" in result.verdict
        result = swarm(result.cluster, runs_max=25, duration=5)
    assert result.conclusion == "nothing found"


def test_a_node_that_no_time_helps_is_still_stuck():
    assert swarm(dl.Cluster([NeverReady], workload="echo")).broken == "progress"


class GossipedSet(dl.Node):
    def on_start(self):
        self.values = set()
        self.set_timer("gossip", 0.1)

    def on_timer(self, name):
        for peer in self.peers:
            self.send(peer, "merge", values=sorted(self.values))
        self.set_timer("gossip", 0.1)

    def on_merge(self, message):
        self.values.update(message["values"])

    def on_add(self, message):
        self.values.add(message["element"])
        self.keep()
        self.reply(message, "add_ok")

    def keep(self):
        self.persist()

    def on_read(self, message):
        self.reply(message, "read_ok", value=sorted(self.values))


class ForgetfulSet(GossipedSet):
    def keep(self):
        pass


ADD_AND_READ = [
    ("n0", {"type": "add", "element": 2}),
    {"dest": "n1", "body": {"type": "read"}, "expect": {"value": [2]}, "final": True},
]


def test_an_expectation_that_rests_on_a_lost_request_is_undecided():
    cluster = dl.Cluster([GossipedSet] * 2, workload=ADD_AND_READ)
    run = cluster.run(duration=2, faults=dl.fault("crash", node="n0", at=0, lasts="1.9s"))
    assert run.valid is None
    assert "index 0, which had not been served" in run.why
    assert swarm(cluster, runs_max=60).broken is None


def test_a_short_script_keeps_the_write_and_clears_the_correct_set():
    failure = swarm(dl.Cluster([ForgetfulSet] * 2, workload=ADD_AND_READ), runs_max=300)
    assert failure.broken == "expected_replies"
    assert "add_ok" in failure.script
    assert failure.replay(nodes=[GossipedSet] * 2).broken is None


def test_a_list_of_requests_that_nobody_serves_does_not_pass():
    class Unavailable(dl.Node):
        def on_add(self, message):
            self.reply(message, "error", code=11)

    assert dl.Cluster([Unavailable], workload=ADD_AND_READ[:1]).run().valid is None


def test_a_run_does_not_pass_if_nothing_was_asked_after_a_restart():
    class CountsInMemory(dl.Node):
        def on_start(self):
            self.count = 0

        def on_generate(self, message):
            self.count += 1
            self.reply(message, "generate_ok", id=self.count)

    crash = dl.fault("crash", node="n0", at="1s", lasts="500ms")
    cluster = dl.Cluster([CountsInMemory], workload="unique-ids", faults=crash, duration=2, heal_time=0)
    waiting = cluster.run(op_timeout=5, client_pace=50)
    assert waiting.valid is None
    assert "n0 restarted at 1.5 s" in waiting.why
    assert cluster.run(op_timeout=0.1, client_pace=50).valid is False


class Silent(dl.Node):
    def on_echo(self, message):
        pass


def test_a_search_in_which_nothing_is_answered_proves_nothing():
    result = dl.search_schedules(dl.Cluster([Silent], workload="echo"))
    assert result.holds is None
    assert result.verdict.startswith("Undecided: No request was served")
    assert "undecided" in repr(result)


def test_a_swarm_in_which_no_read_is_answered_is_undecided():
    class NeverReads(GossipedSet):
        def on_read(self, message):
            pass

    requests = [ADD_AND_READ[0], {**ADD_AND_READ[1], "final": False}]
    result = swarm(dl.Cluster([NeverReads] * 2, workload=requests), runs_max=5)
    assert result.verdict.startswith("Undecided: Only 0 of 5 runs could be checked.")
    assert repr(result).endswith("undecided in 5 runs>")


def test_a_replay_uses_a_longer_time_to_heal_and_names_what_it_ignores():
    class Forgets(CountsAfterRestart):
        def on_timer(self, name):
            pass

    class Recovers(Forgets):
        def on_restart(self):
            self.ticks_left = 1
            self.set_timer("recovered", 40)

        def on_timer(self, name):
            self.ticks_left = 0

    cluster = dl.Cluster([Forgets], workload="echo")
    failure = swarm(cluster)
    assert failure.verdict.startswith("Broken: ")
    assert failure.why in failure.verdict
    assert failure.replay(nodes=[Recovers]).broken == "progress"
    assert failure.replay(nodes=[Recovers], heal_time=200).conclusion == "nothing found"
    overridden = {"duration": 77, "heal_time": 0.001, "crash_rate": 0, "runs_max": 3}
    with pytest.warns(UserWarning, match="a schedule keeps its"):
        again = dl.search_schedules(cluster, schedule=failure.schedule, **overridden)
    assert again.broken == "progress"
    assert set(again.ignored) == set(overridden)


def test_an_exhaustive_search_proves_nothing_of_nodes_that_only_refuse():
    class Refuses(dl.Node):
        def on_echo(self, message):
            self.reply(message, "error", code=11)

    search = dl.search_schedules(dl.Cluster([Refuses], workload="echo"))
    assert search.holds is None
    assert search.verdict.startswith("Undecided: No request was served")


class DiesAtRestart(dl.Node):
    def on_start(self):
        self.serves = True

    def on_restart(self):
        self.serves = False

    def on_echo(self, message):
        if self.serves:
            self.reply(message, "echo_ok", echo=message["echo"])


def test_a_verdict_about_progress_says_how_long_it_waited():
    def serves(nodes):
        return nodes["n0"].serves

    advice = r"waited [\d.]+ m?s after the faults\. If the nodes need longer, raise heal_time"
    assert re.search(advice, swarm(dl.Cluster([DiesAtRestart], workload="echo")).verdict)
    cluster = dl.Cluster([DiesAtRestart], settled=[serves])
    assert len(re.findall(advice, swarm(cluster).verdict)) == 1
    crash = dl.fault("crash", node="n0", at="100ms", lasts="100ms")
    # The condition is tried ten more times, at intervals of heal_time.
    assert "waited 20 s" in cluster.run(faults=crash, duration=1, heal_time=2).why


@pytest.mark.parametrize(("nodes", "count"), [(1, 1), (3, 4)])
def test_a_node_that_is_dead_after_a_restart_leaves_a_search_with_own_requests_undecided(nodes, count):
    class Recovers(DiesAtRestart):
        def on_restart(self):
            self.serves = True

    requests = [{"dest": "n0", "body": {"type": "echo", "echo": 1}, "expect": {"echo": 1}}] * count
    dead = swarm(dl.Cluster([DiesAtRestart] * nodes, workload=requests), runs_max=100)
    assert dead.verdict.startswith("Undecided: No node replied to a request after its restart")
    alive = swarm(dl.Cluster([Recovers] * nodes, workload=requests), runs_max=100)
    assert alive.conclusion == "nothing found"
