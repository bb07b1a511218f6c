"""A policy and its arguments as values and axes. The built-in rule with the same numbers is the witness."""

import functools
import re

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.literal import literal
from distlab._policies import reading

GRAPH = "services.graph"
LOAD = {"jobs": 200, "error_probability": 0.4, "arrival_rate": 10}
TWO = {"api": {"calls": "db"}, "db": {}}
SEEN = []

pytestmark = pytest.mark.filterwarnings("ignore::distlab.SettlingWarning")


class Steady:
    def __init__(self, tries=2, wait="10ms"):
        self.tries, self.wait = tries, wait

    def retry(self, attempt):
        return self.wait if attempt < self.tries else None


def steady(attempt, tries=2, wait="10ms"):
    return wait if attempt < tries else None


class Noting:
    def __init__(self, size=5, share=0.5, word="a", steps=(1, 2), cap=None, on=True, name: str = "2d"):
        SEEN.append(locals())

    def retry(self):
        return None


class Aging(dl.policies.eviction.LRU):
    def __init__(self, refresh=True, note=""):
        super().__init__()
        self.refresh = refresh
        SEEN.append(note)

    def hit(self, key):
        if self.refresh:
            super().hit(key)


def built_in(tries, wait=0.01):
    return {"max_attempts": tries, "backoff": wait, "jitter": "none"} | (
        {} if tries == 2 else {"backoff_factor": 1}
    )


def mark(settings):
    return dl.run(GRAPH, **LOAD, **settings).fingerprint


def test_every_way_to_write_a_policy_gives_the_same_run():
    made = dl.policy(Steady, tries=4, wait="20ms")
    ways = [
        made,
        Steady(4, 0.02),
        functools.partial(Steady, 4, wait="20ms"),
        dl.policy(dl.policy(steady, tries=4), wait=0.02),
        "Steady(wait=20ms, tries=4)",
        dl.policy("Steady(tries=4)", wait="20ms"),
        str(made),
        eval(literal(made)),
    ]
    assert {mark({"retry": one}) for one in ways} == {mark(built_in(4, 0.02))}
    run = dl.run(GRAPH, **LOAD, retry="Steady", **{"retry.tries": 4.0, "retry.wait": "20ms"})
    assert run.params["retry"] == made and made.arguments == {"tries": 4, "wait": 0.02}
    assert dl.run(GRAPH, **run.params).fingerprint == run.fingerprint != mark({"retry": Steady})


def test_a_cell_has_its_own_policy_or_a_changed_copy_of_the_parameter():
    wanted = mark({"topology": TWO, **built_in(3, 0.02), "db.max_attempts": 5})
    outer = {"retry": Steady, "retry.tries": 3, "retry.wait": "20ms"}
    for inner in (
        {"topology": TWO, "db.retry.tries": 5},
        {"topology": TWO, "db.retry": steady, "db.retry.tries": 5, "topology.db.retry.wait": 0.02},
        {"topology": TWO | {"db": {"retry": Steady(5, 0.02)}}},
        {"topology": "name=api, calls=db; name=db, retry=Steady(wait=20ms)", "topology.1.retry.tries": 5},
    ):
        assert mark(inner | outer) == wanted
        assert dl.run_setup(dl.setup(GRAPH, **LOAD, **inner, **outer), "7").fingerprint == (
            dl.run_setup(
                dl.setup(GRAPH, **LOAD, topology=TWO, **outer, **{"db.retry.tries": 5}), "7"
            ).fingerprint
        )


def test_a_component_takes_a_policy_and_any_text():
    def hits(model, **more):
        topology = {"cache": {"model": model, "calls": "db"}, "db": {}}
        return dl.run(
            GRAPH, topology=topology, jobs=400, keys=20, **{"cache.capacity": 5}, **more
        ).fingerprint

    note, fifo = "a=(b, c; d|e') policy=Aging", hits("caching.tier(policy=fifo)")
    assert hits({"name": "caching.tier", "policy": Aging}) == hits("caching.tier(policy=lru)") != fifo
    assert hits("caching.tier(policy=Aging(refresh=false))") == fifo
    more = {"cache.policy.refresh": False, "cache.policy.note": note}
    assert hits("caching.tier", **{"cache.policy": Aging}, **more) == fifo
    assert SEEN[-1] == note


@pytest.mark.parametrize(
    ("key", "given", "arrives"),
    [
        ("size", 2.5, 2.5),
        ("size", np.float64(3), 3),
        ("size", 2**60 + 1, 2**60 + 1),
        ("size", None, None),
        ("share", "100%", 1.0),
        ("word", "10ms", "10ms"),
        ("word", "", ""),
        ("steps", ("1ms", "1s"), (0.001, 1)),
        ("cap", "1KiB", 1024),
        ("on", "false", False),
        ("name", "3d", "3d"),
    ],
)
def test_an_argument_arrives_in_its_own_type(key, given, arrives):
    for settings in ({"retry": Noting, f"retry.{key}": given}, {"retry": dl.policy(Noting, **{key: given})}):
        mark(settings)
        assert repr(SEEN.pop()[key]) == repr(arrives)


def test_arguments_are_axes_with_units_also_without_the_class(tmp_path, monkeypatch):
    axes = {"retry.tries": [2, 3], "retry.wait": ["1ms", "1s"]}
    own = dl.sweep(GRAPH, **LOAD, reps=2, retry=Steady, **axes)
    assert (
        own.fingerprints == dl.sweep(GRAPH, **LOAD, reps=2, **built_in(*axes.values())).fingerprints
    ).all()
    assert own.coords["retry.tries"].dtype.kind == "i" and own.about["retry.wait"]["unit"] == "s"
    own.save(tmp_path / "own.npz")
    monkeypatch.setattr(reading, "USED", {})
    field = dl.load(tmp_path / "own.npz").model.field("retry.wait")
    assert (field.type, field.unit) == ("double", "s")


def test_designs_and_mapped_axes_bring_their_policies():
    points = [{"retry": Steady, "retry.tries": 3}, {"retry": steady, "retry.tries": 4}]
    wanted = [mark(built_in(3)), mark(built_in(4))]
    for how in ({"design": points}, {"k": dl.axis("k", [0, 1], points.__getitem__)}):
        assert dl.sweep(GRAPH, **LOAD, reps=1, **how).fingerprints[:, 0].tolist() == wanted


def test_an_argument_that_only_some_policies_have_changes_only_those():
    sweep = dl.sweep(GRAPH, **LOAD, reps=1, retry=["backoff", Noting, Steady], **{"retry.tries": [2, 3]})
    assert sweep.coords["retry"].tolist() == ["backoff", "Noting", "Steady"]
    assert [len(set(row.flat)) for row in sweep.fingerprints] == [1, 1, 2]


def test_namesakes_stay_apart():
    def limited(tries):
        def backoff(attempt):
            return 0.01 if attempt < tries else None

        return backoff

    sweep = dl.sweep(GRAPH, **LOAD, reps=1, retry=[limited(2), limited(4)])
    assert sweep.fingerprints[:, 0].tolist() == [mark(built_in(2)), mark(built_in(4))]
    labels = dl.sweep(GRAPH, **LOAD, reps=1, retry=["backoff", limited(2), Steady, Steady(3)]).coords["retry"]
    assert labels.tolist() == ["backoff", "backoff()", "Steady(tries=2)", "Steady(tries=3)"]


def test_a_service_may_have_the_name_of_a_decision():
    assert mark({"topology": {"balancer": {}}, "balancer.workers": 3}) == mark(
        {"topology": {"balancer": {"workers": 3}}}
    )


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ({"retry": Steady, "max_attempts": 5}, "max_attempts has no effect"),
        ({"topology": {"db": {"retry": "backoff"}}, "retry": Steady}, "retry has no effect"),
    ],
)
def test_what_is_replaced_is_refused(settings, words):
    with pytest.raises(ValueError, match=words):
        mark(settings)


def test_a_row_may_hold_a_value_that_its_own_policy_replaces():
    with_value = mark({"topology": TWO | {"db": {"retry": Steady, "max_attempts": 5}}})
    assert with_value == mark({"topology": TWO | {"db": {"retry": Steady}}})


class Forgetful(Steady):
    def __init__(self, retries):
        super().__init__(retries + 1, 0)


@pytest.mark.parametrize(
    ("model", "settings", "words"),
    [
        (GRAPH, {"retry": 3}, "did you mean 'max_attempts'"),
        (GRAPH, {"topology": {"db": {"retry": 0}}}, "did you mean 'max_attempts'"),
        (GRAPH, {"retry": Forgetful(1)}, "dl.policy(Forgetful"),
        (GRAPH, {"retry": Forgetful}, "needs the argument retries"),
        (GRAPH, {"retry": "Nowhere"}, "--policy FILE"),
        (GRAPH, {"retry": Steady, "retry.trie": 1}, "did you mean 'tries'"),
        (GRAPH, {"retry": Steady, "retry.timeout": 1}, "argument 'timeout' is not known"),
        (GRAPH, {"retry": Steady, "retry.wait": "1kB"}, "a time is wanted"),
        (GRAPH, {"retry": Steady, "retry.tries": "many"}, "expected a value such as 2"),
        (GRAPH, {"breaker.window": 5}, "did you mean 'breaker_window'"),
        (GRAPH, {"breaker": Steady}, "give this policy as retry"),
        (GRAPH, {"max_attempts": Steady}, "give this policy as retry"),
        (GRAPH, {"retries": Steady}, "give this policy as retry"),
        (GRAPH, {"topology": TWO, "db.retries": Steady}, "give this policy as retry"),
        (GRAPH, {"topology": {"db": {"retries": Steady}}}, "give this policy as retry"),
        ("consensus.paxos", {"retry": Steady}, "services.graph"),
        ("queueing.station", {"retry": Steady}, "takes a policy only as discipline, shed"),
    ],
)
def test_a_mistake_says_what_to_do(model, settings, words):
    with pytest.raises((TypeError, ValueError, KeyError), match=re.escape(words)):
        dl.run(model, **settings)


def test_a_word_that_begins_with_a_digit_is_text():
    def by_status(attempt, status="5xx"):
        return None

    assert dl.policy(by_status).arguments == {"status": "5xx"}
    assert dl.policy("by_status(status=4xx)").arguments == {"status": "4xx"}
