"""The clients of a searched cluster choose their requests, and the verdict says which they were."""

import warnings

import pytest

import distlab as dl
from distlab import exercises

pytestmark = pytest.mark.filterwarnings("ignore:search_schedules ignores")

CASES = [(name, case) for name in exercises.names() for case in getattr(exercises, name).CASES]
NOT_SAFETY = {"HasNoLeases": "leases never end"}  # a fault of liveness, and what the verdict says of it


def cases(wrong: bool) -> list:
    chosen = [(name, case) for name, case in CASES if (case[2] is not None) == wrong]
    return [pytest.param(name, case, id=f"{name}.{case[0].__name__}") for name, case in chosen]


@pytest.mark.parametrize(("name", "case"), cases(wrong=True))
def test_the_scope_of_an_exercise_finds_each_fault_of_safety(name, case):
    found = dl.search_schedules(exercises.cluster(case), shrink=False, **getattr(exercises, name).SCOPE)
    if case[0].__name__ in NOT_SAFETY:
        assert found.holds and NOT_SAFETY[case[0].__name__] in found.verdict
    else:
        assert found.holds is False and found.broken != "no_exception"
        assert found.replay().script == found.script


@pytest.mark.parametrize(("name", "case"), cases(wrong=False))
def test_no_schedule_refutes_a_right_solution(name, case):
    scope = {"operations": 5, "timeouts": 4, "crashes": 1, "duplicates": 1, "runs_max": 25}
    strategy = "causal"
    if case[1].get("ordering") == "fifo":  # only the swarm keeps links in order
        strategy, scope = "swarm", {"runs_max": 3}
    found = dl.search_schedules(exercises.cluster(case), strategy=strategy, **scope)
    assert found.holds is None, found.script


class Primary(dl.Node):
    """n0 executes every request, and the others pass requests on. Subclasses answer some from a copy."""

    def on_start(self):
        self.data = {}

    def is_local(self, op):
        return False

    def take(self, data):
        self.data = dict(data)

    def on_message(self, message):
        if message.type == "copy":
            self.take(message["data"])
            return
        op, to = message.get("op", message.body), message.get("to_client", message.address)
        if self.id != "n0" and not self.is_local(op):
            self.send("n0", "forward", op=op, to_client=to)
            return
        before = dict(self.data)
        kind, fields = self.execute(op)
        self.reply(to, kind, **fields)
        for peer in self.peers if self.id == "n0" and self.data != before else ():
            self.send(peer, "copy", data=self.data)


class Registers(Primary):
    def name_of(self, key):
        return str(key)

    def execute(self, op):
        key = self.name_of(op["key"])
        if op["type"] != "write" and key not in self.data:
            return "error", {"code": 20}
        if op["type"] == "read":
            return "read_ok", {"value": self.data[key]}
        if op["type"] == "cas" and self.data[key] != op["from"]:
            return "error", {"code": 22}
        self.data[key] = op["value" if op["type"] == "write" else "to"]
        return f"{op['type']}_ok", {}


class StaleAtTheLastNode(Registers):
    def is_local(self, op):
        return op["type"] == "read" and self.id == self.node_ids[-1]


class StaleForTheSecondKey(Registers):
    def is_local(self, op):
        return op["type"] == "read" and op["key"] == 1


class StaleFromTheSecondRead(Registers):
    def is_local(self, op):
        self.reads = getattr(self, "reads", 0) + (op["type"] == "read")
        return op["type"] == "read" and self.reads > 1


class WritesAtABackup(Registers):
    def is_local(self, op):
        return op["type"] == "write"


class SwapsAtABackup(Registers):
    def is_local(self, op):
        return op["type"] == "cas"


class SwapsAnyValue(Registers):
    def execute(self, op):
        return super().execute({**op, "from": self.data.get(str(op["key"]))})


class HasOneKey(Registers):
    def name_of(self, key):
        return "key"


class TakesZeroForNothing(Registers):
    def execute(self, op):
        self.data = {key: value for key, value in self.data.items() if value}
        return super().execute(op)


class Chain(dl.Node):
    """Chain replication of one write at a time, but every node answers reads."""

    def on_start(self):
        self.data = {}

    def on_read(self, message):
        self.reply(message, "read_ok", value=self.data.get(message["key"]))

    def on_cas(self, message):
        self.reply(message, "error", code=10)

    def on_write(self, message):
        self.send("n0", "store", key=message["key"], value=message["value"], to=message.address)

    def on_store(self, message):
        if self.id == "n0" and self.data:
            return self.reply(message["to"], "error", code=11)
        self.data[message["key"]] = message["value"]
        if self.id == self.node_ids[-1]:
            return self.reply(message["to"], "write_ok")
        return self.send_body(self.node_ids[self.node_ids.index(self.id) + 1], dict(message.body))


class Transactions(Primary):
    def execute(self, op):
        done = []
        for function, key, value in op["txn"]:
            if function != "r":
                self.data[str(key)] = value if function == "w" else [*self.data.get(str(key), []), value]
            done.append([function, key, self.data.get(str(key)) if function == "r" else value])
        return "txn_ok", {"txn": done}


class ReadsAtAReplica(Transactions):
    def is_local(self, op):
        return all(function == "r" for function, _, _ in op["txn"])


class MissesItsOwnWrites(Transactions):
    def execute(self, op):
        before = dict(self.data)
        super().execute(op)
        return "txn_ok", {"txn": [[f, k, before.get(str(k)) if f == "r" else v] for f, k, v in op["txn"]]}


class Logs(Primary):
    def execute(self, op):
        if op["type"] == "send":
            log = self.data[op["key"]] = [*self.data.get(op["key"], []), op["msg"]]
            return "send_ok", {"offset": len(log) - 1}
        if op["type"] == "poll":
            msgs = {key: list(enumerate(self.data.get(key, [])))[at:] for key, at in op["offsets"].items()}
            return "poll_ok", {"msgs": msgs}
        if op["type"] == "commit_offsets":
            self.data["committed"] = {**self.committed(), **op["offsets"]}
            return "commit_offsets_ok", {}
        return "list_committed_offsets_ok", {"offsets": self.committed()}

    def committed(self):
        return self.data.get("committed", {})


class PollsAtAFollower(Logs):
    """Stale polls are allowed, but this follower appends the newest message of each copy as it arrives."""

    def is_local(self, op):
        return op["type"] == "poll"

    def take(self, data):
        self.data["0"] = self.data.get("0", []) + data.get("0", [])[-1:]


class FollowerListsTheEnd(Logs):
    def is_local(self, op):
        return op["type"] == "list_committed_offsets"

    def committed(self):
        ends = {key: len(log) - 1 for key, log in self.data.items() if key != "committed"}
        return super().committed() if self.id == "n0" else ends


class LosesTheSecondLog(Logs):
    def execute(self, op):
        self.data.pop("1", None)
        return super().execute(op)


class CannotCommit(Logs):
    def execute(self, op):
        return ("committed", {}) if op["type"] == "commit_offsets" else super().execute(op)


class LastNodeCannotSubtract(exercises.pn_counter.PNCounter):
    def on_add(self, message):
        if self.id == self.node_ids[-1] and message["delta"] < 0:
            return self.reply(message, "add_ok")
        return super().on_add(message)


class LastNodeKeepsNothing(exercises.g_set.GSet):
    def on_add(self, message):
        return self.reply(message, "add_ok") if self.id == self.node_ids[-1] else super().on_add(message)


class RepeatsItsThirdId(exercises.unique_ids.UniqueIds):
    def on_generate(self, message):
        self.count = min(self.count, 1)
        super().on_generate(message)


class SecondLockIsAlwaysFree(exercises.lock_service.LockService):
    def serve(self, request):
        self.held.pop("lock 1", None)
        super().serve(request)


class IgnoresTheMiddleVote(exercises.two_phase_commit.TwoPhaseCommit):
    def count(self, txn, voter, yes):
        super().count(txn, voter, yes or voter == "n1")


def search(node, workload, nodes=3, **settings):
    own = {"interval": 0.1} if workload in ("g-set", "pn-counter") else {}
    options = {name: settings.pop(name) for name in ("key_count", "max_txn_length") if name in settings}
    return dl.search_schedules(dl.Cluster([node] * nodes, workload=workload, **own, **options), **settings)


@pytest.mark.parametrize(
    ("node", "workload", "operations", "broken"),
    [
        (StaleAtTheLastNode, "lin-kv", 2, "linearizable"),
        (StaleForTheSecondKey, "lin-kv", 2, "linearizable"),
        (StaleFromTheSecondRead, "lin-kv", 3, "linearizable"),
        (WritesAtABackup, "lin-kv", 2, "linearizable"),
        (SwapsAtABackup, "lin-kv", 3, "linearizable"),
        (SwapsAnyValue, "lin-kv", 2, "linearizable"),
        (HasOneKey, "lin-kv", 2, "linearizable"),
        (TakesZeroForNothing, "lin-kv", 2, "linearizable"),
        (Chain, "lin-kv", 3, "linearizable"),
        (ReadsAtAReplica, "txn-list-append", 2, "strict_serializable"),
        (ReadsAtAReplica, "txn-rw-register", 2, "strict_serializable"),
        (MissesItsOwnWrites, "txn-rw-register", 1, "strict_serializable"),
        (PollsAtAFollower, "kafka", 2, "inconsistent_offsets"),
        (FollowerListsTheEnd, "kafka", 3, "committed_ahead"),
        (LosesTheSecondLog, "kafka", 1, "unseen"),
        (CannotCommit, "kafka", 3, "well_formed"),
        (LastNodeCannotSubtract, "pn-counter", 1, "final_sum"),
        (LastNodeKeepsNothing, "g-set", 1, "nothing_lost"),
        (RepeatsItsThirdId, "unique-ids", 3, "unique_ids"),
        (SecondLockIsAlwaysFree, "lock", 2, "mutual_exclusion"),
        (IgnoresTheMiddleVote, "atomic-commit", 1, "validity"),
    ],
    ids=lambda value: getattr(value, "__name__", value),
)
def test_a_fault_is_found_with_the_fewest_requests_that_show_it(node, workload, operations, broken):
    assert search(node, workload, operations=operations, timeouts=0).broken == broken
    smaller = search(node, workload, operations=operations - 1, timeouts=0)
    assert smaller.holds or (operations == 1 and smaller.limit == "no message or timer was handled")


@pytest.mark.parametrize(
    ("node", "workload", "options"),
    [
        (Registers, "lin-kv", {}),
        (Registers, "lin-kv", {"key_count": 2}),
        (Transactions, "txn-list-append", {"key_count": 1}),
        (Transactions, "txn-rw-register", {"max_txn_length": 2, "key_count": 1}),
        (Logs, "kafka", {}),
    ],
)
def test_the_nodes_without_those_faults_hold(node, workload, options):
    assert search(node, workload, nodes=2, operations=3, timeouts=0, **options).holds


@pytest.mark.parametrize("strategy", ["depth_first", "random", "pct", "causal", "guided"])
def test_other_strategies_choose_requests_too_and_give_the_same_kind_of_schedule(strategy):
    found = search(StaleAtTheLastNode, "lin-kv", strategy=strategy)
    assert (found.broken, len(found.schedule)) == ("linearizable", 2)
    assert search(StaleAtTheLastNode, "lin-kv", schedule=str(found.schedule)).script == found.script


def test_the_number_of_states_is_that_of_all_sequences_of_requests():
    """Replies come at once, so each sequence of requests to two nodes is one state."""
    for operations in (1, 4, 9):
        found = search(exercises.echo.Echo, "echo", nodes=2, operations=operations)
        assert found.states == 2 ** (operations + 1) - 1
    found = dl.search_schedules(dl.Cluster([exercises.echo.Echo], workload="echo", clients=1), operations=30)
    assert found.states == 31 and "up to 30 requests" in found.verdict


def test_a_client_gives_up_at_the_cost_of_a_timeout():
    cluster = dl.Cluster([exercises.echo.SharesOneVariable] * 2, workload="echo")

    class AnswersTheLatestWithTheFirst(exercises.echo.SharesOneVariable):
        def on_echo(self, message):
            first = self.text if self.waiting else message["echo"]
            super().on_echo(message)
            self.text = first

    assert dl.search_schedules(cluster, timeouts=2).holds
    cluster = cluster.replace(nodes=[AnswersTheLatestWithTheFirst] * 2)
    assert dl.search_schedules(cluster, timeouts=1).holds
    found = dl.search_schedules(cluster, timeouts=2)
    assert found.broken == "same_echo" and found.steps[1].startswith("c0 gives up; n0 gets echo")
    assert "it gives up" in found.diagram().html() and found.replay().script == found.script


def test_a_schedule_of_version_0_1_replays():
    """Its second request, an add of -4 by c0, is not among those that a search offers."""
    cluster = exercises.cluster(exercises.pn_counter.CASES[1])
    found = dl.search_schedules(cluster, schedule="request:2c6251ccef5d51,request:b58c485b2a1e30")
    assert found.broken == "final_sum" and "delta -4" in found.steps[1]


LEFT_OUT = "Only a swarm checks clock faults and progress."


def test_the_verdict_states_the_requests():
    assert search(Registers, "lin-kv").verdict == (
        "Nothing found: No invariant is violated in any schedule of this scope. That is a proof for this "
        "scope. The default scope is small: no schedule had "
        "more than 2 requests, a crash, a duplicated message or a partition. Scope: operations 2, timeouts "
        "3, crashes 0, duplicates 0, partitions 0, in_flight 16. 3 clients, each with one node and one "
        "request at a time, sent up to 2 requests in one schedule to n0, n1 and n2. A request is a read, "
        "write or cas of key 0 or 1; no value is written twice, and a cas expects any value that was sent "
        "before, or one that was not. Key 1 is used only in schedules without concurrent requests, unless "
        "you set key_count. A cas that fails must change nothing, but whether it had to fail is not checked."
        f" {LEFT_OUT}"
    )
    assert "key 0 to 2;" in search(Registers, "lin-kv", key_count=3, operations=1).requests
    assert "r(x) r(y) w(y), where x < y are keys 0 or 1" in search(Transactions, "txn-list-append").requests
    assert "Final reads went to n0, n1 and n2." in search(Logs, "kafka", operations=1).requests


def test_the_verdict_says_what_the_default_scope_leaves_out():
    cluster = dl.Cluster([exercises.unique_ids.ForgetsItsCount] * 2, workload="unique-ids")
    found = dl.search_schedules(cluster, operations=3, partitions=1)
    assert found.holds and "no schedule had a crash or a duplicated message." in found.verdict
    assert "holds in its scope" in repr(found)
    chosen = dl.search_schedules(cluster, operations=3, crashes=0, duplicates=0, partitions=0)
    assert chosen.holds and "default scope" not in chosen.verdict


def test_the_verdict_states_what_the_workload_does_not_check():
    class FailsFromItsCopy(Registers):
        def is_local(self, op):
            return op["type"] == "cas" and self.data.get(str(op["key"])) != op["from"]

    class CommitsAtAFollower(Logs):
        def is_local(self, op):
            return op["type"] == "commit_offsets"

    found = search(FailsFromItsCopy, "lin-kv", nodes=2)
    assert found.holds and "whether it had to fail is not checked" in found.verdict
    found = search(CommitsAtAFollower, "kafka", nodes=2, operations=4, key_count=1, timeouts=0)
    assert found.holds and "committed offsets may miss commits." in found.verdict


def test_the_verdict_states_what_was_never_sent_or_never_served():
    class DeafAtTheLastNode(Logs):
        def on_message(self, message):
            if self.id != "n1":
                super().on_message(message)

    assert search(DeafAtTheLastNode, "kafka", nodes=2).caveats == [
        "No commit_offsets was sent to n0 or n1 in any schedule.",
        "No send, poll or list_committed_offsets succeeded at n1 in any schedule.",
        "In some schedules no final read was served by n1.",
        LEFT_OUT,
    ]
    assert "there are no final reads" in search(PollsAtAFollower, "kafka", settle=0).verdict
    poll = {"type": "poll", "offsets": {}}
    found = search(DeafAtTheLastNode, [("n1", poll), {"body": poll, "final": True}], nodes=2)
    assert found.caveats == [
        "At most 0 of your requests were answered in one schedule, so no final one was sent.",
        LEFT_OUT,
    ]


def test_ignored_settings_are_named_in_a_warning_and_in_the_verdict():
    given = {"loss": 0.1, "crash_rate": 1, "fsync_lie": 0.5, "drift": 1e-4, "duration": 1, "ops_per_key": 3}
    for node in (Registers, StaleAtTheLastNode):
        cluster = dl.Cluster([node] * 2, workload="lin-kv", clients=3, key_count=9, **given)
        with pytest.warns(dl.DistlabWarning, match="search_schedules ignores") as said:
            found = dl.search_schedules(cluster, depth=2, settle=3)
        assert set(found.ignored) == {*given, "key_count beyond 5", "depth", "settle"}
        assert all(name in found.verdict and name in str(said[0].message) for name in found.ignored)
    with pytest.warns(dl.DistlabWarning, match="operations beyond 1"):
        search(Registers, [{"type": "read", "key": 0}], operations=2)
    with warnings.catch_warnings(action="error"):
        assert not search(Registers, "lin-kv", key_count=1, clients=4, crashes=1, operations=1).ignored


def test_a_setting_that_nodes_read_is_not_called_wholly_ignored():
    class Doubts(Registers):
        def is_local(self, op):
            return op["type"] == "read" and self.params.drift > 0 and self.params.get("skew")

    cluster = dl.Cluster([Doubts] * 2, workload="lin-kv", drift=1e-4, skew=0.1, loss=0.1)
    found = dl.search_schedules(cluster, seed=5)
    assert found.holds is False and dl.search_schedules(cluster.replace(drift=0)).holds
    assert "drift, skew (except where your nodes read it)" in found.verdict
    assert set(found.ignored) == {"drift", "skew", "loss", "seed"}


def test_the_exhaustive_search_leaves_out_no_state_of_the_nodes():
    """It skips steps without effect; random schedules take them, and must come to the same states."""

    def states(**strategy):
        seen = set()
        cluster = dl.Cluster(
            [exercises.g_set.GSet] * 2, workload="g-set", interval=0.1,
            invariants=[lambda nodes: seen.add(tuple(frozenset(n.elements) for n in nodes.values()))],
        )  # fmt: skip
        assert dl.search_schedules(cluster, operations=3, **strategy).holds is not False
        return seen

    assert states() == states(strategy="random", runs_max=20_000)
