"""The small clusters that lessons show, and the invariants by which graders judge a reader's nodes."""

from types import SimpleNamespace

import pytest

import distlab as dl
from distlab.lesson.graders import (
    commit_participant,
    coordination,
    histories,
    idempotent_bank,
    lease_candidate,
    member_lists,
    session_logs,
    small_raft,
    vote_rule,
)
from distlab.lesson.graders.histories import Bar

WRITES = [
    ("n1", 0.1, "put", "/app/a", "1"),
    ("n1", 0.2, "put", "/other", "2"),
    ("n1", 0.3, "put", "/app/b", ""),
    ("n9", 0.4, "put", "/app/c", "3"),
]


def coordinate(*nodes, **params):
    cluster = dl.Cluster(
        nodes=list(nodes), store="n0", data={}, ttl=1, delay="10ms", duration=5, heal_time=0, **params
    )
    return cluster.run(seed=1).nodes


def test_a_watch_of_zookeeper_sees_a_leased_key_come_and_go():
    nodes = coordination.ZooKeeper, coordination.Writer, coordination.Rereader
    settings = {"writes": WRITES, "path": "/app/", "reads": "getChildren"}
    seen = [{}, {"/app/a": "1"}, {"/app/a": "1", "/app/b": ""}]
    assert coordinate(*nodes, **settings)["n2"]["seen"] == seen
    crashes = "kind=crash, node=1, at=1; kind=crash, node=0, at=1.2, lasts=0.1"
    assert coordinate(*nodes, **settings, faults=crashes)["n2"]["seen"] == [*seen, seen[1]]


def test_a_mirror_of_etcd_misses_no_write_between_its_list_and_its_watch():
    nodes = coordination.Etcd, coordination.Writer, coordination.Mirror
    settings = {"writes": [("n1", 0.005, "put", "/app/a", "1"), *WRITES[1:]], "path": "/app/"}
    assert coordinate(*nodes, **settings)["n2"]["data"] == {"/app/a": "1", "/app/b": ""}
    assert coordinate(*nodes, **settings, faults="kind=crash, node=1, at=1")["n2"]["data"] == {"/app/a": "1"}


@pytest.mark.parametrize(("guarded", "author"), [(True, "C1"), (False, "C0")])
def test_a_transaction_fences_a_paused_controller(guarded, author):
    nodes = coordination.Etcd, coordination.Controller, coordination.Controller
    final = coordinate(*nodes, work=0.5, guarded=guarded, faults="kind=pause, node=1, at=0.2, lasts=3")
    assert final["n0"]["data"] == {"/election/C1": "", "/plan": author}


def test_a_distant_replica_answers_with_the_old_value_until_the_copy_arrives():
    places = {"Ada": 0, "primary": 5, "replica": 45, "Ben": 50}
    plans = {"Ada": {1: "write 1"}, "Ben": {20: "read", 60: "read"}}
    run = histories.store(list(places), plans, "replica", network=histories.in_a_row(places)).run(seed=1)
    assert histories.recorded(run) == [
        ("Ada", "write", 1, 1, 11),
        ("Ben", "read", 0, 20, 30),
        ("Ben", "read", 1, 60, 70),
    ]


def test_operations_of_one_client_may_touch_but_not_overlap():
    write = Bar("Ada", "write", 1, 0, 10)
    assert histories.checked([Bar("Ada", "read", 1, 10, 10), write]).valid
    for call, reply, reason in [(9, 12, "wait for the previous reply, at 10 ms"), (12, 11, "not at 11 ms")]:
        with pytest.raises(ValueError, match=reason):
            histories.checked([write, Bar("Ada", "read", 1, call, reply)])


def test_the_description_of_a_history_tells_zero_from_an_unknown_value(monkeypatch):
    monkeypatch.setattr(histories._figure, "draw", lambda *_, caption, **__: caption)
    bars = [Bar("Ada", "write", 0, 1, 2), Bar("Ben", "read", None, 3, 4)]
    assert histories.picture(bars, judged=False) == "Ada: write 0 from 1 to 2 ms; Ben: read ? from 3 to 4 ms"


def test_ben_sees_the_photo_only_if_it_overtakes_the_change_of_access():
    class Viewer(session_logs.Ben):
        def on_message(self, message):
            self.seen = [*getattr(self, "seen", []), message.type]

    album = session_logs.album().replace(
        nodes=[session_logs.Ada, session_logs.Site, session_logs.Site, Viewer]
    )
    for cluster, seen in [(album, "photo"), (album.replace(faults=None), "none")]:
        run = cluster.run(seed=1)
        assert run.nodes["n3"]["seen"] == [seen]
        assert run.nodes["n2"] == {"access": "private", "content": "photo"}
        assert run["messages"] == 2 * 3 + 2


@pytest.mark.parametrize(
    ("goal", "wrong_vote"),
    [("own vote", True), ("committed entry", True), ("past term", False), ("lost reply", False)],
)
def test_an_election_passes_rafts_rule_and_fails_an_extreme_one(goal, wrong_vote):
    election = next(election for election in vote_rule._elections() if goal in election.goal)
    for rule in (small_raft.usual, lambda *_: wrong_vote):
        run = small_raft.simulate(rule, election.starts, vote_rule.DURATION, election.faults)
        assert election.holds(run.nodes) == (rule is small_raft.usual)


def test_a_vote_is_compared_with_rafts_only_where_it_matters():
    questions = set(vote_rule._questions())
    assert ((5, "S0", 1, 1), (5, "S0", 4, 1)) in questions
    assert ((5, "S1", 2, 1), (5, "S0", 1, 1)) in questions
    assert ((5, "S0", 2, 1), (5, "S0", 1, 1)) not in questions
    assert ((5, None, 1, 1), (4, "S0", 4, 1)) not in questions
    assert vote_rule._compare(lambda *_: True).run.startswith("Raft refuses")
    assert vote_rule._compare(lambda *_: False).run.startswith("Raft grants")


class Member(dl.Node):
    """Gossips to its peers in turn, and refutes claims about itself."""

    increment = 1
    copies = 1

    def on_start(self):
        self.claims = dict(self.params.lists[self.id])
        self.turn = 0
        self.set_timer("gossip", 0.2)

    def on_timer(self, name):
        self.turn += 1
        for _ in range(self.copies):
            self.send(self.peers[self.turn % len(self.peers)], "gossip", claims=self.claims)
        self.set_timer(name, 0.2)

    def on_gossip(self, message):
        for member, claim in message["claims"].items():
            if member_lists._rank(claim) > member_lists._rank(self.claims[member]):
                self.claims[member] = [claim[0] + self.increment, "alive"] if member == self.id else claim


def test_a_member_must_refute_a_suspicion_with_a_higher_incarnation(monkeypatch):
    pairs = [pair for pair in member_lists._pairs() if pair[0] == "n0"]
    assert len(pairs) == 8
    monkeypatch.setattr(member_lists, "_pairs", lambda: pairs)
    assert member_lists._wrong_pair(Member) == ""
    monkeypatch.setattr(Member, "increment", 0)
    mistake = member_lists._wrong_pair(Member)
    assert mistake.startswith("About itself")
    assert mistake.endswith("above 1, by rule 3.")


@pytest.mark.parametrize(
    ("copies", "increment", "verdicts", "words"),
    [
        (1, 1, [True, True, True, True], "| n5 | alive 1 |"),
        (1, 0, [True, True, True, False], "dead 0"),
        (0, 1, [True, False, True], "never reached n0, n1, n2, n3, n4, n5, n6."),
        (2, 1, [True, True, False], "too many messages"),
    ],
)
def test_gossip_must_spread_cheaply_and_heal(copies, increment, verdicts, words, monkeypatch):
    monkeypatch.setattr(member_lists, "_pairs", list)
    monkeypatch.setattr(member_lists, "NODES", 8)
    monkeypatch.setattr(member_lists, "ROUNDS", 10)
    finding = member_lists.grader(type("Changed", (Member,), {"copies": copies, "increment": increment}))
    assert [goal.ok for goal in finding.goals] == verdicts
    assert words in finding.run


def test_an_answer_must_be_a_class_of_nodes_with_the_expected_state():
    for answer in (int, min):
        for grader in (commit_participant.grader, lease_candidate.grader, idempotent_bank.grader_in_words):
            [goal] = grader(answer).goals
            assert ("`dl.Node`" in goal.name, goal.ok) == (True, False)
        with pytest.raises(TypeError, match="expected a class"):
            member_lists.grader(answer)
    for claim in (None, [0, "alive", 1], [0, "gone"]):
        with pytest.raises(TypeError, match="must be a pair"):
            member_lists._claim(SimpleNamespace(nodes={"n0": {"claims": {"n1": claim}}}), "n0", "n1")


def complaint(invariant, *states):
    """Return what an invariant says about nodes with these attributes, or "holds"."""
    nodes = {f"n{index}": SimpleNamespace(**{"running": True} | state) for index, state in enumerate(states)}
    try:
        invariant(nodes)
    except AssertionError as error:
        return str(error)
    return "holds"


def test_a_running_participant_must_follow_the_decision():
    for decision, waits_for, state, words in [
        (None, [], "done", "expected one of"),
        (None, [], "idle", "holds"),
        ("abort", [], "aborted", "holds"),
        ("abort", [], "committed", "has not decided"),
        ("commit", [], "committed", "holds"),
        ("commit", [], "aborted", "had acknowledged"),
        ("commit", ["n2"], "aborted", "but n2 has aborted"),
        ("commit", [], "idle", "nothing prepared"),
    ]:
        coordinator = {"decision": decision, "waits_for": waits_for}
        assert words in complaint(
            commit_participant.follows_the_decision, coordinator, {"running": False}, {"state": state}
        )
    for first, words in [("idle", "An abort must stand"), ("prepared", "holds")]:
        invariant = commit_participant._keeps_an_abort()
        said = [complaint(invariant, {}, {}, {"state": state}) for state in (first, "aborted", "prepared")]
        assert words in said[-1]


def test_a_receipt_must_name_a_charge_of_its_amount():
    for number, running, words in [
        (2, True, "holds"),
        (1, True, "costs 30"),
        (3, False, "holds"),
        (0, True, "from 1 on"),
        ("2", True, "from 1 on"),
    ]:
        shop = {"orders": {"a": 30}, "receipts": {"a": [number]}}
        assert words in complaint(
            idempotent_bank.receipts_are_true, {"charges": [45, 30], "running": running}, shop
        )
    for charges, words in [((30,), "Expected the list"), ([30, "30"], "Expected the list"), ([30], "holds")]:
        assert words in complaint(idempotent_bank.charged_at_most_once, {"charges": charges}, {})


def test_ownership_must_begin_in_time_and_as_often_as_the_case_needs():
    calm = lease_candidate.CASES["Nothing fails"]
    crash = lease_candidate.CASES["The owner crashes"]
    hesitant = [(1, "n1", True), (2, "n1", False), (3, "n1", True), (19, "n2", True)]
    for case, changes, mistake in [
        (calm, [], "Nobody ever becomes"),
        (calm, [(2, "n1", True)], ""),
        (calm, [(2.1, "n1", True)], "It takes 2.1"),
        (calm, hesitant[:2], "n1 stops acting,"),
        (crash, hesitant[:1], "The other candidate"),
        (crash, hesitant, "Ownership begins 3"),
        (crash._replace(settings={"late": 6}), hesitant, ""),
        (crash, [*hesitant[2:], (20, "n1", False)], ""),
        (crash, [(1, "n1", True), (20, "n2", True)], "It takes 16.0"),
    ]:
        assert lease_candidate._mistake(case, changes).split()[:3] == mistake.split()
