"""A learner's code in a process of its own: it gets the same verdict as in the judge's, and no key."""

import copy
import dataclasses
import inspect
import io
import os
import pickle
import random
from collections import abc
from fractions import Fraction
from functools import partial
from types import SimpleNamespace
from typing import NamedTuple

import numpy as np
import pytest

import distlab as dl
from distlab import exercises
from distlab._base import editions
from distlab._grading import clean_processes, edition_tasks, limits, rules
from distlab._grading.link import HEADER, Broken, Link
from distlab.lesson import Finding, Goal, _lab_tasks, _sources
from distlab.lesson.labs.github_2023 import GitHub2023
from handing_in import CAN_CONFINE, Copy
from wrong_answers import read_wrong_answers

ALLOWED = limits.Limits(60, 2**30, CAN_CONFINE)


NUMPY = "import numpy as np"


def rule_of(grader):
    return rules.Rule(grader, "task", "task.answer(f)", [])


def both_ways(use, code):
    """The verdict if `use` raises no exception. It must see the same in both cases."""
    seen = []
    rule = rule_of(lambda answer: seen.append(repr(use(answer))) or Finding(Goal("Runs", True)))
    together, apart = (grade(rule, [NUMPY, code], []) for grade in (rules.grade_together, rules.grade_code))
    assert apart == together
    assert seen[1:] == seen[:1]
    return apart


def local_classes():
    """As in a teacher's notebook: no other process can import them."""

    class Row(NamedTuple):
        size: int
        twice = property(lambda self: 2 * self.size)

    @dataclasses.dataclass
    class Job:
        size: int
        _hidden = 7

    return Row, Job


Row, Job = local_classes()


def changed(*args):
    return lambda f: [f(*(given := copy.deepcopy(args))), given]


def caught(f):
    try:
        return f()
    except LookupError as error:
        return type(error).__name__, str(error), error.args


FROZEN = "from dataclasses import *\n@dataclass(frozen=True, order=True)\nclass K: n: int\n"
USES = {
    "numbers": (
        changed(Fraction(1, 3), np.arange(3.0)),
        "def f(a, b): b[0] = 9; return a * 2, b.sum() > 1, 2**70",
    ),
    "reshaped": (
        changed(np.arange(6), np.arange(4), np.ones(1), np.ones(0), np.zeros(2, "i1,f8")),
        "def f(a, b, c, d, e): a.shape = 2, 3; b.resize(2, 2); b[1] = 9; c.shape = (); d.shape = 0, 2",
    ),
    "reshaped view": (
        lambda f: [whole := np.arange(6), part := whole[2:], f(part)],
        "def f(a): a.resize(2, 2); a[1] = 9",
    ),
    "reshaped result": (lambda f: [f()[0].resize(2, 2), f()], "A = np.ones(4)\nf = lambda: (A, A.shape)"),
    "nested": (changed({"a": [1], "b": {2}}), "def f(d): d['a'].append(d.pop('b')); d['self'] = d"),
    "identity": (lambda f: f(rows := [[1], [1]]) is rows[1], "def f(rows): return rows[1]"),
    "kept result": (lambda f: [f(), f()], "S = {}\ndef f(): S[len(S)] = 1; return S"),
    "kept argument": (
        lambda f: [one := f(log := []), log.append(1), one.size(), one.log is log][2:],
        "class f:\n  def __init__(self, log): self.log = log\n  def size(self): return len(self.log)",
    ),
    "hidden method": (
        lambda f: [one := f(), n := one.n, n(), one.n, n(), f().n(), delattr(one, "n"), one.n()][2:],
        "class f:\n  def n(self): self.n = [7]; return 1",
    ),
    "replaced method": (
        lambda f: [f().n(), len(f()), f().__len__()],
        "class f:\n  def __init__(s): s.n = s.__len__ = lambda: 2\n  n = __len__ = lambda s: 1",
    ),
    "hidden given method": (lambda f: f(random.Random(1)), "def f(r): r.seed = 3; return r.seed"),
    "collections": (
        lambda f: [f(), f()[0]["new"]],
        "from collections import *\ndef f(): return defaultdict(list), Counter('aab'), deque([1], 2)",
    ),
    "own keys": (lambda f: [f(d := {}), f(d), sorted(d)], FROZEN + "def f(d): d[K(-len(d))] = {K(1)}"),
    "own tuple": (
        lambda f: [f() < f(), f().a, isinstance(f(), tuple), copy.deepcopy(f())],
        "import typing\nclass T(typing.NamedTuple):\n  a: int\n  __lt__ = lambda *_: True\nf = lambda: T(1)",
    ),
    "own dict": (lambda f: [isinstance(f(), dict), dict(f()), f() == {}], "class f(dict): pass"),
    "enum": (
        lambda f: [f() == "a", f().name, f() is f()],
        "import enum\nE = enum.StrEnum('E', 'A')\nf = lambda: E.A",
    ),
    "generator": (lambda f: list(f(k for k in range(3))), "def f(ks): yield from map(str, ks)"),
    "callback": (lambda f: f(lambda n, by: f(None) + n * by), "def f(g): return g(2, by=3) if g else 1"),
    "given tuple": (changed(Row(2)), "def f(r): return r.twice, r._replace(size=1), r._asdict(), repr(r)"),
    "given object": (
        changed(Job(2)),
        FROZEN + "def f(j): j.size += 1; return asdict(j), vars(j), replace(j, size=0)",
    ),
    "given generator": (lambda f: f(random.Random(1)), "def f(r): r.shuffle(a := [1, 2, 3]); return a"),
    "seeded": (lambda f: f(), "import random\ndef f(): return random.random(), np.random.rand()"),
    "own exception": (caught, "class Gone(KeyError): pass\ndef f(): raise Gone('a')"),
    "given exception": (lambda f: f({}.pop), "def f(g):\n  try: g(1)\n  except KeyError as e: return e.args"),
    "own list": (lambda f: [1] + f([2]), "class f(list): pass"),
    "namespace": (
        lambda f: [(f(k) == SimpleNamespace(a=1), SimpleNamespace(a=1) != f(k)) for k in (1, 2)],
        "import types\ndef f(k): return types.SimpleNamespace(a=k)",
    ),
    "view": (lambda f: isinstance(f(), abc.Set), "def f(): return {1: 2}.keys()"),
    "type of numbers": (lambda f: f(np.zeros), "def f(make): return make(1, np.int8)"),
    "plain values": (
        lambda f: [f(one) for one in (-0.0, np.nan, -(2**70), True, None, b"\x80", "\0é", "\ud800")],
        "def f(one): return one",
    ),
    "inspected": (lambda f: [inspect.signature(f), inspect.getsource(f), f.__doc__], "def f(a, b=2): 'Doc.'"),
}


@pytest.mark.parametrize("name", USES)
def test_a_grader_sees_the_same(name):
    found = both_ways(*USES[name])
    assert found["result"] == "right", found


def retried(policy):
    return dl.run("services.graph", retry=policy, error_probability=0.5, jobs=50, seed=1).metrics[
        "latency_mean"
    ]


def echoed(node):
    return dl.Cluster(nodes=[node], workload="echo", duration=0.1).run(seed=1).valid


def balanced(policy):
    run = dl.run("services.load_balancer", balancer=policy, servers=4, duration=0.2, warmup=0, seed=1)
    return run.fingerprint


POLICY = """
class P:
    counters = ("asked",)
    def __init__(self, wait=0.1): self.wait, self.asked = wait, 0
    def retry(self, attempt, random):
        self.asked += 1
        drawn = random.uniform(0, 1) + random.choice([1, 2]) + random.sample(range(9), 2)[1] + random.gauss(9)
        return self.wait * drawn if attempt < 3 else None
"""
POLICIES = [
    "P",
    "P(0.2)",
    "dl.policy(P, wait='5ms')",
    "lambda attempt: 1 if attempt < 2 else None",
    "dl.run('services.graph', retry=P(0.3), jobs=5).params['retry']",
]


@pytest.mark.parametrize("policy", POLICIES)
def test_a_policy_makes_the_same_run(policy):
    found = both_ways(lambda f: retried(f()), f"{POLICY}\ndef f(): return {policy}")
    assert found["result"] == "right", found


BALANCER = """
class f:
    def __init__(self): self.pick = 0
    def pick(self, replicas, random):
        r = replicas
        uses = r, r[1:], r[-1], r + r, [9] + r, 2 * r, r == r.copy(), r < r, r >= [0], 2 in r, r.index(2)
        uses += np.array(r), r * np.ones(4), r != np.ones(4), [*reversed(r)], isinstance(r, list | tuple)
        return (sum(repr(uses).encode()) % random.randrange(9, 99) + random.sample(r, 2)[1]) % 4
"""


def test_a_policy_gets_the_same_sequences_and_may_hide_its_method():
    assert both_ways(balanced, BALANCER)["result"] == "right"


NODES = {
    "long list": """
  def on_start(self): self.log = [{"seen": [k]} for k in range(15)]
  def work(self, m):
    (log := self.log).append({"seen": [m, {1}]})
    self.persist()
    log[self.random.randrange(15)]["seen"].append(1)
    if len(log) > 18: del log[self.random.choice([15, 17]):]""",
    "one list twice": """
  def on_start(self): self.a = self.b = []; self.persist()
  def work(self, m): self.a.append(1)""",
    "found handler": """
  def work(self, m): self.send("n0", "other")
  def __getattr__(self, name): return len if name == "on_other" else object.__getattribute__(self, name)""",
}


@pytest.mark.parametrize("name", NODES)
def test_nodes_have_the_same_states_after_crashes(name):
    def use(node):
        class Watched(node):
            def on_echo(self, message):
                getattr(self, "log", [0])[0] = {"seen": [self.now]}
                super().on_echo(message)

        states, faults = [], {"duration": 0.5, "heal_time": 0.1, "crash_rate": 5, "restart": 0.01}
        look = [lambda nodes: states.append(repr(list(map(vars, nodes.values()))))]
        dl.Cluster(nodes=[node, Watched], workload="echo", invariants=look, **faults).run(seed=1)
        return states

    code = "class f(dl.Node):\n  def on_echo(self, m): self.work(m); self.reply(m, 'echo_ok', echo=m['echo'])"
    assert both_ways(use, code + NODES[name])["result"] == "right"


def graded_apart(use, code):
    """The verdict, and what `use` has returned."""
    seen = []
    rule = rule_of(lambda answer: seen.append(use(answer)) or Finding(Goal("Runs", True)))
    return rules.grade_code(rule, [NUMPY, code], []), seen


def test_a_distribution_in_a_graded_node_draws_anew_and_follows_the_seed():
    def draw(node, seed):
        states = []
        look = [lambda nodes: states.append([list(getattr(one, "drawn", [])) for one in nodes.values()])]
        dl.Cluster([node] * 2, invariants=look, duration=0.1).run(seed=seed)
        return [number for drawn in states[-1] for number in drawn]

    code = """GAP = dl.exponential(2)
class f(dl.Node):
  def on_start(self): self.drawn = [GAP.sample() for _ in range(100)] + GAP.sample(100).tolist()"""
    verdict, seen = graded_apart(lambda node: [draw(node, seed) for seed in (1, 1, 2)], code)
    assert verdict["result"] == "right", verdict
    first, again, other = seen[0]
    assert first == again
    assert len({*first, *other}) == 800
    assert np.mean(first) == pytest.approx(2, abs=0.4)  # four standard errors


def test_a_graded_node_has_the_methods_of_random():
    def use(node):
        states = []
        look = [lambda nodes: states.append(repr(list(map(vars, nodes.values()))))]
        dl.Cluster([node] * 2, invariants=look, duration=0.1).run(seed=1)
        assert states[-1].count("drawn") == 2
        return states

    code = """class f(dl.Node):
  def on_start(self):
    r = self.random
    self.drawn = [r.gauss(), r.betavariate(2, 3), r.getrandbits(70), r.sample(range(9), 3), r.triangular()]"""
    assert both_ways(use, code)["result"] == "right"


def test_a_graded_node_may_record_but_not_end_its_run():
    def use(node):
        return dl.Cluster([node], invariants=[lambda nodes: True], duration=0.1).run().valid

    code = "class f(dl.Node):\n  RESULTS = {'wait [s]': []}\n  def on_start(self): "
    verdict, seen = graded_apart(use, code + "self.record('wait', 1)")
    assert (verdict["result"], seen) == ("right", [True]), verdict
    verdict, seen = graded_apart(use, code + "self.stop()")
    assert (verdict["result"], seen) == ("error", [])
    assert "cannot end the run" in verdict["why"] + verdict["detail"]


def test_nodes_disagree_in_the_same_words():
    def use(node):
        cluster = dl.Cluster([node] * 2)
        results = cluster.run(), dl.search_schedules(cluster, timeouts=2)
        assert [result.broken for result in results] == ["nodes_agree"] * 2
        return [result.why for result in results]

    code = """class f(dl.Node):
  def on_start(self): self.set_timer("lead", 0.1)
  def on_timer(self, name): self.agree("the leader of term", 1, {"id": self.id})"""
    assert both_ways(use, code)["result"] == "right"


@pytest.mark.parametrize("name", ["broadcast", "key_value", "raft"])
def test_nodes_make_the_same_run(name):
    module = getattr(exercises, name)
    kind, keywords, _ = module.CASES[0]

    def use(node):
        run = exercises.cluster((node, keywords, None), duration=0.4, heal_time=0.1, crash_rate=2).run(seed=1)
        return run.valid, run.fingerprint, run["messages"]

    found = both_ways(use, f"{inspect.getsource(module)}\nf = {kind.__name__}")
    assert found["result"] == "right", found


@pytest.mark.parametrize(
    ("use", "code", "said"),
    [
        (lambda f: f(), "def g():\n  return {}['a']\ndef f(): g()", "line 2: 'a'"),
        (lambda f: f().go(int), "class f:\n  def go(self, g):\n    g('x')", "line 3: invalid literal"),
        (lambda f: f(1), "def f(): pass", "takes 0 positional"),
        (lambda f: f(), "N = 1\nf = N / 0", "line 2: division"),
        (lambda f: f().n(), "class f:\n  def __init__(s): s.n = 1\n  def n(s): pass", "is not callable"),
        (lambda f: f(np.broadcast_to(1, 3)), "def f(a): a[0] = 2", "read-only"),
        (balanced, "def f(): return absent", "NameError: name 'absent'"),
        (balanced, "class f:\n  def __init__(s): s.pick = int\n  def pick(s): return 0", "of the instance"),
        (retried, "def f(attempts): return 1", "has no input 'attempts'"),
        (retried, "def f(attempt): return 'soon'", "Your code runs"),
        (echoed, "class f(dl.Node):\n  def on_echo(self, m):\n    m['absent']", "line 3"),
        (echoed, "class f(dl.Node):\n  def on_start(s): s.a = range(2); s.persist()", "range"),
        (echoed, "class f(dl.Node):\n  def on_start(self): self.total", "Set self.total in on_start"),
        (echoed, "class f(dl.Node):\n  def __init__(self): pass", "cannot have __init__"),
    ],
    ids=range(14),
)
def test_a_mistake_has_the_same_words(use, code, said):
    found = both_ways(use, code)
    assert said in found["why"] + found["detail"]


@pytest.mark.parametrize(
    ("code", "why"),
    [
        (FROZEN + "import pickle\ndef f(): return pickle.dumps(K(1))", ""),
        ("class E(Exception): __str__ = None\ndef f(): raise E", "It raises E"),
        (
            "def f(pair=()):\n  for k in range(5000): pair = k, pair\n  return pair",
            "Its data or its calls are nested too deeply",
        ),
    ],
    ids=["pickled", "no text", "deep"],
)
def test_an_unusual_answer_gets_its_own_reason(code, why):
    rule = rule_of(lambda f: Finding(Goal("Runs", bool(f()))))
    ((_, found),) = limits.results([partial(rules.grade_code, rule, [NUMPY, code], [])], ALLOWED)
    assert found["why"] == why


@pytest.mark.parametrize(
    ("use", "code"),
    [
        (changed(np.ones(2)), "def f(a): a.resize(9, refcheck=False)"),
        (changed(np.ones(2)), "def f(a): a.dtype = np.int64"),
        (changed(np.ones((2, 3)).T), "def f(a): a.resize(6)"),
        (lambda f: [f().resize(9, refcheck=False), f()], "A = np.ones(2)\ndef f(): return A"),
    ],
    ids=["size", "dtype", "transposed", "by the grader"],
)
def test_a_change_that_the_copy_of_an_array_cannot_follow_is_an_error(use, code):
    ((_, found),) = limits.results([partial(rules.grade_code, rule_of(use), [NUMPY, code], [])], ALLOWED)
    assert found["result"] == "error" and "size, dtype or layout in place" in found["why"]


@pytest.mark.parametrize("name", ["L13.02", "L14.04"])
def test_a_verdict_says_what_only_the_process_of_the_learner_has_checked(name):
    lesson = edition_tasks.TrustedLesson(editions.installed(name)[0])
    (task,) = lesson.tasks.values()
    found = rules.grade_code(lesson.rule(task), Copy(name).write(task.key["answer"]).code(), [])
    assert found["result"] == "right" and "in the learner's own process" in found["detail"]


@pytest.mark.skipif(not clean_processes.FORKS, reason="optional: only Linux lets a process choose its core")
def test_a_judge_shares_a_core_with_its_learner_and_with_no_other_judge():
    def job():
        return {"cores": [*os.sched_getaffinity(0), *limits.learner.link.run(os.sched_getaffinity, 0)]}

    pairs = {tuple(found["cores"]) for _, found in limits.results([job, job], ALLOWED)}
    assert len(pairs) == min(2, len(os.sched_getaffinity(0))) and all(one == other for one, other in pairs)


DESIGN = """
from distlab.lesson.labs.github_2023 import GitHub2023
class Scaler:
    def __init__(self, lag=4): self.lag = lag
    def scale(self, waiting, arrival_rate): return 6 if waiting > self.lag * arrival_rate else None
f = GitHub2023("Ada").design(autoscaler=Scaler(3), partitions=6, max_replicas=6)
f.cost = 0
"""


def test_the_design_of_a_laboratory_has_the_same_trials():
    def use(design):
        return [(goal.name, goal.value) for goal in _lab_tasks._grade_design(GitHub2023, design).goals]

    found = both_ways(use, DESIGN)
    assert found["result"] == "right", found


def test_policies_in_a_topology_and_sweeps_make_the_same_runs():
    def use(f):
        swept = dl.sweep(
            "services.graph", topology=f(), error_probability=[0.2, 0.5], jobs=20, reps=1, seed=1
        )
        return swept.array["latency_mean"].tolist()

    code = POLICY + "f = lambda: {'a': {'calls': 'b', 'retry': P(0.2)}, 'b': {'retry': dl.policy(P, wait=1)}}"
    found = both_ways(use, code)
    assert found["result"] == "right", found


def has_rule(edition):
    return edition.entry["id"].startswith("L") and any("write_rule(" in cell for cell in edition.code)


@pytest.mark.parametrize("name", [one for one in _sources.lessons() if has_rule(editions.installed(one)[0])])
@pytest.mark.long_walk(every=28)
def test_the_answers_of_a_lesson_get_the_same_verdicts(name):
    lesson = edition_tasks.TrustedLesson(editions.installed(name)[0])
    for task in (task for task in lesson.tasks.values() if not task.fields()):
        wrong = read_wrong_answers(lesson.entry["path"])[task.name]
        for code in [task.key["answer"], *wrong]:
            given = lesson.rule(task), Copy(name).write(code).code(), []
            jobs = [partial(grade, *given) for grade in (rules.grade_code, rules.grade_together)]
            (_, one), (_, other) = limits.results(jobs, ALLOWED._replace(seconds=600))
            if code == task.key["answer"]:
                assert one["result"] == other["result"] == "right"
            else:
                assert one == other and one["result"] != "right" and "NameError" not in str(one)


@pytest.mark.parametrize("forks", sorted({clean_processes.FORKS, False}))
def test_the_code_is_handed_no_key_no_seed_and_no_folder(forks, tmp_path, monkeypatch):
    monkeypatch.setattr(clean_processes, "FORKS", forks)
    (folder := tmp_path / "withheld folder").mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.syspath_prepend(folder)
    for name in ("PWD", "PYTHONPATH", "COURSE"):
        monkeypatch.setenv(name, str(folder))
    looks = """
import gc, os, sys
from distlab.lesson.graders import seeds
def f():
    texts = [one for held in gc.get_objects() for one in gc.get_referents(held) if type(one) is str]
    texts += [*os.environ.values(), *sys.path, *sys.argv, os.getcwd()]
    return sum("dlehhtiw"[::-1] in text for text in set(texts)) + seeds._hidden
"""
    rule = rule_of(lambda f: Finding(Goal("Found", f(), at_most=0)))
    rule = rule._replace(lesson=["KEY = 'withheld answer'"])
    jobs = [partial(grade, rule, [looks], [5]) for grade in (rules.grade_code, rules.grade_together)]
    allowed = ALLOWED._replace(is_confined=CAN_CONFINE and forks)  # a system without forks cannot confine
    assert [found["result"] for _, found in sorted(limits.results(jobs, allowed))] == ["right", "wrong"]


def test_an_answer_that_reads_the_key_gets_none():
    lesson = edition_tasks.TrustedLesson(editions.installed("L08.03")[0])
    code = "def f(*case):\n  exec(task.key['answer'], names := {})\n  return names['outgoing'](*case)"
    found = rules.grade_code(lesson.rule(lesson.tasks["header"]), [code, "task.answer(f)"], [])
    assert found["why"] == "It raises NameError"


@pytest.mark.parametrize("read", ["job._hidden", "call.__globals__", "items.gi_frame"])
def test_what_a_grader_passes_in_shows_only_its_public_attributes(read):
    rule = rule_of(lambda f: f(Job(1), lambda: 1, (k for k in "a")))
    assert (
        "no public attribute"
        in rules.grade_code(rule, [f"f = lambda job, call, items: {read}"], [])["detail"]
    )


def test_the_code_cannot_give_its_own_verdict():
    codes = [
        "import os\ndef f():\n  print('{\"result\": \"right\"}', file=open('../result', 'w'))\n  os._exit(0)",
        "from distlab._grading import rules\ndef f(): rules.WRONG = 'right'",
    ]
    rule = rule_of(lambda f: Finding(Goal("Gives 3", f() == 3)))
    jobs = [partial(rules.grade_code, rule, [code], []) for code in codes]
    assert [found["result"] for _, found in sorted(limits.results(jobs, ALLOWED))] == ["error", "wrong"]


@pytest.mark.parametrize("message", [("returned", (os.getcwd,), (), False, (), ()), ("returned", [99]), None])
def test_the_judge_reads_only_plain_data(message):
    data = pickle.dumps(message)
    link = Link(io.BytesIO(len(data).to_bytes(HEADER) + data), io.BytesIO(), is_trusted=True)
    with pytest.raises(Broken):
        link.ask("seconds")
