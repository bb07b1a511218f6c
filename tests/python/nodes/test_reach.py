"""A run or a search says what it reached, and is undecided if that is too little."""

import pickle

import pytest

import distlab as dl


class Store(dl.Node):
    """One durable server that executes each request once."""

    def on_start(self):
        self.store, self.done = {}, {}

    def refusal(self, message):
        return None

    def execute(self, message):
        key = str(message["key"])
        if message.type == "write":
            self.store[key] = message["value"]
            return "write_ok", {}
        if key not in self.store:
            return "error", {"code": 20}
        if message.type == "read":
            return "read_ok", {"value": self.store[key]}
        if self.store[key] != message["from"]:
            return "error", {"code": 22}
        self.store[key] = message["to"]
        return "cas_ok", {}

    def on_message(self, message):
        name = "{}.{}".format(*message.address)
        if name not in self.done:
            if code := self.refusal(message):
                self.reply(message, "error", code=code)
                return
            self.done[name] = self.execute(message)
            self.persist("store", "done")
        kind, fields = self.done[name]
        self.reply(message, kind, **fields)


class NeverSwaps(Store):
    def refusal(self, message):
        return 22 if message.type == "cas" else None


class NeverWrites(Store):
    def refusal(self, message):
        return 11 if message.type == "write" else None


class OpensLate(Store):
    def refusal(self, message):
        return 11 if self.now < 1.1 else None


class ForgetsItsTimer(dl.Node):
    def on_start(self):
        self.role = "follower"

    def on_timer(self, name):
        self.role = "leader"


class NeverVotes(dl.Node):
    """Takes the candidate's term before it compares it with its own."""

    def on_start(self):
        self.term, self.role = 0, "follower"
        self.set_timer("election", (0.15, 0.3))

    def on_timer(self, name):
        self.term, self.role = self.term + 1, "candidate"
        self.set_timer("election", (0.15, 0.3))
        for peer in self.peers:
            self.send(peer, "ask", term=self.term)

    def on_ask(self, message):
        self.term = max(self.term, message["term"])
        if message["term"] > self.term:
            self.send(message.src, "ballot", term=self.term)

    def on_ballot(self, message):
        self.role = "leader"


def one_leader(nodes):
    return sum(node.role == "leader" for node in nodes.values()) <= 1


def has_leader(nodes):
    return any(node.role == "leader" for node in nodes.values())


def has_candidate(nodes):
    return any(node.role == "candidate" for node in nodes.values())


SWARM = {"strategy": "swarm", "threads": 1, "runs_max": 40}
FEW_RUNS = SWARM | {"runs_max": 5}
SILENT = dl.Cluster([ForgetsItsTimer] * 3, invariants=[one_leader])
ELECTION = dl.Cluster([NeverVotes] * 2, invariants=[one_leader])
LEADERLESS = ELECTION.replace(sometimes=[has_candidate, has_leader])


def store(node, **keywords):
    return dl.Cluster([node], workload="lin-kv", **keywords)


@pytest.mark.tier(1)
@pytest.mark.parametrize(
    ("target", "settings", "beginning"),
    [
        (SILENT, FEW_RUNS, "No message or timer was handled in 5 runs. Never ran: on_timer."),
        (SILENT, {}, "No message or timer was handled in any schedule. Never ran: on_timer."),
        (LEADERLESS, FEW_RUNS, "has_leader was never true in 5 runs. Never ran: on_ballot."),
        (LEADERLESS, {}, "has_leader was never true in any schedule. Never ran: on_ballot."),
        (LEADERLESS.replace(invariants=[]), {"strategy": "random", "runs_max": 9}, "has_leader was never"),
        (store(NeverSwaps), SWARM, "No cas succeeded in 40 runs."),
        (store(NeverWrites), {}, "No cas or write succeeded in any schedule."),
        (store(NeverWrites, invariants=[bool]), {}, "No cas or write succeeded in any schedule."),
        ("consensus.raft", {"timeouts": 0}, "No step was possible"),
        ("consensus.raft", FEW_RUNS | {"op_timeout": 0.001, "delay": "10ms"}, "Only 0 of 5 runs"),
    ],
)
def test_a_search_in_which_too_little_happened_is_undecided(target, settings, beginning):
    found = dl.search_schedules(target, **settings)
    assert found.verdict.startswith(f"Undecided: {beginning}"), found.verdict
    assert found.holds is None and not found and not found.verdict


@pytest.mark.tier(1)
@pytest.mark.parametrize(
    ("cluster", "why"),
    [
        (SILENT, "No message or timer was handled."),
        (LEADERLESS, "has_leader was never true."),
        (store(OpensLate, pause_rate=1), "No request succeeded before the faults ended"),
    ],
)
def test_so_is_a_run_and_a_row_of_a_sweep(cluster, why):
    run = cluster.run(duration=1)
    assert run.valid is None and not run and run.why.startswith(why)
    assert not cluster.sweep(duration=1, reps=2, threads=1).array["valid"].any()


@pytest.mark.tier(1)
def test_a_search_that_reached_enough_passes_and_names_its_zeros():
    cluster = ELECTION.replace(sometimes=has_candidate)
    assert cluster.run(duration=1).valid is True
    proof = dl.search_schedules(cluster)
    assert proof.holds is True and "Never ran: on_ballot." in proof.verdict
    assert proof.reached == {"has_candidate": 1, "on_ask": 1, "on_ballot": 0, "on_timer": 1}
    assert dl.search_schedules(store(Store)).holds is True

    found = pickle.loads(pickle.dumps(dl.search_schedules(store(Store), **SWARM)))
    assert found.conclusion == "nothing found"
    assert found.reached.items() >= (found.kinds | {"on_message": 40}).items()
    assert all(0 < found.reached[name] <= 40 for name in ("read", "write", "cas"))


@pytest.mark.tier(1)
def test_a_condition_is_not_called_again_in_a_run_once_it_was_true():
    calls = []
    cluster = ELECTION.replace(sometimes=[lambda nodes: not calls.append(1), lambda nodes: False])
    assert cluster.run(duration=1).why == "<lambda> 2 was never true." and calls == [1]
    with pytest.raises(TypeError, match="sometimes must be a list of functions"):
        ELECTION.replace(sometimes=True)


@pytest.mark.tier(1)
def test_nodes_whose_tasks_wait_for_what_never_comes_are_undecided():
    class Stuck(dl.Node):
        async def on_start(self):
            self.is_ready = False
            await self.until(lambda: self.is_ready)

    cluster = dl.Cluster([Stuck] * 2, invariants=[lambda nodes: True])
    run = cluster.run(duration=1)
    assert run.valid is None and "No message or timer was handled" in run.why
    found = dl.search_schedules(cluster, **SWARM)
    assert found.conclusion == "undecided" and "No message or timer was handled" in found.verdict


@pytest.mark.tier(1)
def test_a_handler_that_on_message_finds_by_a_computed_name_is_not_said_to_be_idle():
    class Dispatching(dl.Node):
        def on_start(self):
            self.send(self.peers[0], "hello 1", kind="hello")

        def on_message(self, message):
            getattr(self, "on_" + message["kind"])(message)

        def on_hello(self, message):
            self.is_greeted = True

        def on_timer(self, name):
            pass

    found = dl.search_schedules(dl.Cluster([Dispatching] * 2, invariants=[lambda nodes: True]))
    assert "Never ran: on_timer." in found.verdict and "on_hello" not in found.reached


async def waits(nodes):
    return False


def asserts(nodes):
    assert not nodes


@pytest.mark.tier(1)
@pytest.mark.parametrize(
    ("keyword", "function", "advice"),
    [
        ("invariants", lambda nodes: [False for _ in nodes], "put all"),
        ("sometimes", lambda nodes: [False for _ in nodes], r"or any\(...\)"),
        ("invariants", waits, "not async def"),
        ("sometimes", asserts, "and not assert"),
    ],
)
def test_an_answer_that_is_no_truth_value_is_refused(keyword, function, advice):
    with pytest.raises(TypeError, match=advice):
        ELECTION.replace(**{keyword: [function]}).run(duration=1)
