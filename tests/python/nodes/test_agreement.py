"""`Node.agree`: nodes say what they have decided, and a disagreement is a violation."""

import re

import pytest

import distlab as dl

CRASH = "kind=crash, node=0, at=0.15, lasts=0.2"


class Says(dl.Node):
    """Node k says `VALUES[k]` after (k + 1) / 10 s."""

    VALUES = ("tea", "coffee")

    def on_start(self):
        self.set_timer("say", (self.node_ids.index(self.id) + 1) / 10)

    def on_timer(self, name):
        self.agree("the drink of day", 3, self.VALUES[self.node_ids.index(self.id)])


def cluster_that_says(*values):
    return dl.Cluster([type("Says", (Says,), {"VALUES": values})] * len(values))


def test_a_run_says_who_said_what_and_when():
    run = dl.Cluster([Says] * 2).run(trace=True)
    assert (run.valid, run.broken, run["broken_at"]) == (False, "nodes_agree", pytest.approx(0.2))
    assert run.why == (
        "n0 said that the drink of day 3 is 'tea', and afterwards n1 said that it is 'coffee'."
    )
    assert "nodes_agree" in run.trace.text()


def test_a_search_says_who_said_what_and_in_which_step():
    search = dl.search_schedules(dl.Cluster([Says] * 2), timeouts=2)
    assert search.broken == search.replay().broken == "nodes_agree"
    assert search.why == (
        "In step 2, n1 says that the drink of day 3 is 'coffee', but in step 1, n0 said that it is 'tea'."
    )


def test_a_sweep_counts_disagreements():
    sweep = dl.Cluster([Says] * 2).sweep(nodes=[1, 2], reps=2, executor="threads")
    assert list(sweep["violated"]) == [0, 1]


@pytest.mark.parametrize(
    ("first", "second", "are_equal"),
    [
        ((1, ("a", None)), [1.0, ["a", None]], True),
        ({"a": 1, "b": {2, 3}}, {"b": frozenset({3, 2}), "a": 1}, True),
        (float("nan"), float("nan"), True),
        (2**70, 2**70 + 1, False),
        (1, "1", False),
        (1, True, False),
        ("a", b"a", False),
        ("a\0b", "a\0c", False),
        ({}, set(), False),
        (["a, b"], ["a", "b"], False),
    ],
)
def test_which_values_are_equal(first, second, are_equal):
    cluster = cluster_that_says(first, second)
    assert cluster.run().verdict.startswith("valid" if are_equal else "not valid")
    assert dl.search_schedules(cluster, timeouts=2).holds is are_equal


def test_long_values_are_shown_where_they_differ():
    cluster = cluster_that_says("é" * 500 + "tea" + "é" * 500, "é" * 500 + "coffee" + "é" * 500)
    for why in (cluster.run().why, dl.search_schedules(cluster, timeouts=2).why):
        assert re.search(r"is \.\.\.é+coffeeé+\.\.\.[,.]", why)
        assert re.search(r"is \.\.\.é+teaé+\.\.\.[,.]", why)


class Forgets(dl.Node):
    """Commits on a timer, and presumes an abort if it restarts without a decision."""

    def on_start(self):
        self.set_timer("decide", 0.1)

    def on_timer(self, name):
        self.agree("the outcome", None, "commit")
        self.outcome = "commit"
        self.persist("outcome")

    def on_restart(self):
        self.agree("the outcome", None, getattr(self, "outcome", "abort"))


class PersistsFirst(Forgets):
    def on_timer(self, name):
        self.outcome = "commit"
        self.persist("outcome")
        self.agree("the outcome", None, "commit")


@pytest.mark.parametrize(("node", "broken"), [(Forgets, "nodes_agree"), (PersistsFirst, None)])
def test_a_statement_survives_a_crash_and_waits_for_the_disk(node, broken):
    cluster = dl.Cluster([node])
    assert {cluster.run(fsync=0.1, faults=CRASH, seed=seed).broken for seed in range(1, 9)} - {None} == (
        {broken} - {None}
    )
    assert dl.search_schedules(cluster, timeouts=1, crashes=1).broken == broken


def test_a_statement_that_has_waited_for_the_disk_is_compared():
    class Slow(Says):
        def on_timer(self, name):
            self.persist()
            super().on_timer(name)

    trace = dl.Cluster([Slow] * 2, fsync=0.01).run(trace=True).trace
    assert trace.array["time"][trace.chosen(kinds="broken")] == pytest.approx([0.21], abs=0.005)


def test_the_first_violation_is_explained_if_the_run_goes_on():
    class Ends(Says):
        def on_timer(self, name):
            self.is_late = name == "end"
            if name == "say":
                super().on_timer(name)
                self.set_timer("end", 1)

    def is_early(nodes):
        return not any(vars(node).get("is_late") for node in nodes.values())

    run = dl.Cluster([Ends] * 2, invariants=[is_early], stop_on_violation=False).run()
    assert (run.broken, run.why[:7]) == ("nodes_agree", "n0 said")


def test_a_step_may_repeat_more_statements_than_it_may_have_outputs():
    class Replays(dl.Node):
        def on_start(self):
            self.length = 0
            self.set_timer("apply", 0.1)

        def on_timer(self, name):
            self.length += 9000
            for index in range(self.length):
                self.agree("entry", index, index)
            if self.length == 9000:
                self.set_timer("apply", 0.1)

    assert dl.Cluster([Replays]).run().valid


@pytest.mark.parametrize(
    ("arguments", "error"),
    [((1, 2, 3), "the topic must be text"), (("entry", 1, [object()]), r"the value of agree\[0\]")],
)
def test_a_wrong_argument_is_named(arguments, error):
    class Wrong(dl.Node):
        def on_start(self):
            self.agree(*arguments)

    with pytest.raises(dl.NodeError, match=error):
        dl.Cluster([Wrong]).run()


class Polite:
    def agree(self):
        return "yes"


class HasAMethod(dl.Node):
    agree = Polite.agree

    def on_start(self):
        self.answer = self.agree()


class HasAMixin(dl.Node, Polite):
    on_start = HasAMethod.on_start


@pytest.mark.parametrize("node", [HasAMethod, HasAMixin])
def test_a_method_called_agree_stays_that_of_the_user(node):
    run = dl.Cluster([node], invariants=[lambda nodes: nodes["n0"].agree() == "yes"]).run()
    assert (run.valid, run.nodes["n0"]) == (True, {"answer": "yes"})


def test_an_attribute_called_agree_stays_that_of_the_user():
    class Counts(dl.Node):
        def on_start(self):
            self.agree = vars(self).get("agree", 0) + 1

    run = dl.Cluster([Counts], invariants=[lambda nodes: nodes["n0"].agree == 1]).run()
    assert (run.valid, run.nodes["n0"]) == (True, {"agree": 1})
