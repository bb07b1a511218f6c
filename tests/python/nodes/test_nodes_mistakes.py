"""Mistakes in nodes written in Python: each gets one clear error, and the interpreter goes on."""

import pickle
import random
import signal
import threading
import traceback

import pytest

import distlab as dl

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


def failure_of(handler, **members):
    """The error of a node that sends itself a message, and runs this handler for it."""
    members |= {"on_hello": handler}
    members.setdefault("on_start", lambda self: self.send(self.id, "hello", term=2))
    with pytest.raises(dl.NodeError) as caught:
        dl.Cluster([type("Mine", (dl.Node,), members)], **QUIET).run()
    return caught.value


def test_an_exception_names_node_event_time_and_line():
    class Divider(dl.Node):
        def on_start(self):
            if self.id == "n0":
                self.send("n1", "divide", by=0)

        def on_divide(self, message):
            self.result = 1 / message["by"]

    with pytest.raises(dl.NodeError) as caught:
        dl.Cluster([Divider] * 2, **QUIET).run()
    error, line = caught.value, Divider.on_divide.__code__.co_firstlineno + 1
    assert str(error).splitlines() == [
        "n1 (Divider) failed at 0.001 s while handling the message divide (by 0) from n0:",
        "  ZeroDivisionError: division by zero",
        f'  in on_divide, line {line} of test_nodes_mistakes.py: self.result = 1 / message["by"]',
    ]
    assert (error.node, error.time, error.line, type(error.error)) == ("n1", 0.001, line, ZeroDivisionError)
    frames = traceback.extract_tb(error.__traceback__)
    assert frames[-1].lineno == line and {frame.filename for frame in frames} == {__file__}
    assert pickle.loads(pickle.dumps(error)).line == line
    assert dl.Cluster([Echo], workload="echo", duration=0.2).run().valid


def recurse(self, message):
    recurse(self, message)


@pytest.mark.parametrize(
    ("handler", "words"),
    [
        (lambda self, m: self.send("n7", "x"), "the destination 'n7' does not exist (known: n0, lin-kv"),
        (lambda self, m: self.send(0, "x"), 'the destination must be one id such as "n0", not 0'),
        (lambda self, m: self.send(m, "x"), "to answer a message, use reply"),
        (lambda self, m: self.send("n0", {"type": "x"}), "the type of a message must be text"),
        (lambda self, m: self.send("n0", "x", a=[{1}]), "the field a[0] cannot be sent: its type set"),
        (
            lambda self, m: self.send("n0", "x", a={1: 2}),
            "it has the key 1, and keys in a message must be text",
        ),
        (lambda self, m: self.send("n0", "x", a=2**64), "at most 64 bits"),
        (lambda self, m: self.send("n0", "x", a=(a := [], a.append(a))), "it contains itself"),
        (lambda self, m: self.send("n0", "x", a=m), "send its .body"),
        (lambda self, m: self.send("n0", "helo"), "has no method on_helo(self, message) (it has on_hello"),
        (lambda self, m: self.send("n0", "start"), "a message cannot have the type 'start'"),
        (lambda self, m: self.reply("n0", "x"), "reply needs the message or its address"),
        (lambda self, m: m["trem"], "the message has no field 'trem'; did you mean 'term'?"),
        (lambda self, m: m.term, 'write message["term"]'),
        (lambda self, m: m.__setitem__("term", 1), "a message is read-only"),
        (lambda self, m: self.set_timer(0.1, "x"), "the name of a timer must be text"),
        (lambda self, m: self.set_timer("x", -1), "the time of a timer = -1 is outside"),
        (lambda self, m: self.set_timer("x", (2, 1)), "must be (least, most)"),
        (lambda self, m: self.set_timer("x", 0.1), "Mine has no method on_timer(self, name)"),
        (lambda self, m: self.persist("log"), "persist: attribute 'log' is not known"),
        (lambda self, m: self.persist([]), "persist takes names of attributes"),
        (lambda self, m: (vars(self).update(a=[len]), self.persist()), "self.a[0]"),
        (lambda self, m: setattr(self, "peers", []), "self.peers is set by the cluster"),
        (lambda self, m: self.params.period, "give it with dl.Cluster(..., period=...)"),
        (lambda self, m: self.votes, "Set self.votes in on_start."),
        (lambda self, m: self.sned, "Did you mean self.send?"),
        (lambda self, m: self.random.choice([]), "there is no value to choose from"),
        (lambda self, m: [self.note("x") for _ in range(10**6)], "in one step"),
        (lambda self, m: exit(3), "SystemExit: 3"),  # noqa: PLR1722 - as people write it
        (recurse, "RecursionError"),
    ],
)
def test_a_mistake_in_a_handler(handler, words):
    assert words in str(failure_of(handler))


def test_a_misspelt_timer_handler_is_named():
    error = failure_of(lambda self, m: self.set_timer("x", 0.1), on_timr=lambda self, name: None)
    assert "it has on_timr" in str(error)


def test_an_attribute_that_a_crash_has_lost():
    class Voter(dl.Node):
        def on_start(self):
            self.term = 1

        def on_restart(self):
            self.term += 1

    with pytest.raises(dl.NodeError, match=r"(?s)its restart.*lost self.term in a crash.*persist\('term'\)"):
        dl.Cluster([Voter], faults="kind=crash, node=0, time=0.1s, duration=0.1s", **QUIET).run()


async def waiting(self, message):
    yield


@pytest.mark.parametrize(
    ("members", "words"),
    [
        ({"on_strat": lambda self: None}, "did you mean on_start"),
        ({"onRestart": lambda self: None}, "did you mean on_restart"),
        ({"on_timer": lambda self: None}, r"on_timer\(self, name\)"),
        ({"__init__": lambda self: None}, "create the state in on_start"),
        ({"seen": set()}, "shared by all nodes"),
        ({"on_echo": waiting}, "cannot wait"),
    ],
)
def test_a_mistake_in_a_class(members, words):
    with pytest.raises(TypeError, match=words):
        dl.Cluster([type("Mine", (dl.Node,), members)])


@pytest.mark.parametrize(
    ("keywords", "words"),
    [
        ({"nodes": Echo}, r"\[Echo\] \* 3"),
        ({"nodes": [Echo()]}, "without parentheses"),
        ({"nodes": [int]}, "derived from dl.Node"),
        ({"workload": "gcounter"}, "did you mean 'g-counter'"),
        ({"loss": 2}, "loss"),
        ({"loss": [0, 0.1]}, "single value"),
        ({"los": 0.1}, "did you mean the built-in 'loss'"),
        ({"crashrate": 1}, "did you mean the built-in 'crash_rate'"),
        ({"dealy": 1}, "did you mean the built-in 'delay'"),
        ({"invariant": len}, "did you mean the built-in 'invariants'"),
        ({"sed": 1}, "did you mean 'seed' of run"),
        ({"seed": 1}, "argument of run"),
        ({"network": {"los": 0.1}}, "did you mean 'loss'"),
        ({"network": {"loss": 0.1}, "loss": 0.2}, "twice"),
    ],
)
def test_a_mistake_in_the_keywords(keywords, words):
    with pytest.raises((TypeError, ValueError, KeyError), match=words):
        dl.Cluster(**{"nodes": [Echo]} | keywords)


def test_a_parameter_may_be_read_by_an_overridden_method(recwarn):
    class Region(dl.Node):
        def on_start(self):
            self.rights = self.params.share

    class Shop(Region):
        def on_start(self):
            super().on_start()

    dl.Cluster(nodes=[Shop], share=3)
    assert not recwarn.list


def test_own_parameters_do_not_pass_in_silence():
    class Reader(dl.Node):
        def on_start(self):
            self.set_timer("x", self.params.delays + self.params.timeout)

    with pytest.warns(
        dl.DistlabWarning, match="delays is your own parameter and does not set the built-in delay"
    ):
        cluster = dl.Cluster([Reader], delays=1, timeout=1)
    with pytest.warns(dl.DistlabWarning, match="latency has no effect"):
        cluster.replace(latency=1)
    assert cluster.replace(delays=2).params == {"delays": 2, "timeout": 1}


def test_random_numbers_from_elsewhere_are_noticed():
    with pytest.warns(dl.DistlabWarning, match="uses the module random, .* a node has self.random"):
        dl.Cluster([type("Mine", (dl.Node,), {"on_start": lambda self: random.random()})], **QUIET).run()


def test_a_trace_that_has_lost_its_beginning_says_so():
    result = dl.Cluster(
        [Echo], workload="echo", client_pace=1e6, delay="10us", duration=0.2, heal_time=0
    ).run(trace=True)
    with pytest.warns(dl.DistlabWarning, match="only the last events"):
        assert len(result.trace) > 0


def test_a_node_cannot_act_after_its_run():
    kept = []
    dl.Cluster([type("Mine", (dl.Node,), {"on_start": lambda self: kept.append(self)})], **QUIET).run()
    with pytest.raises(RuntimeError, match="only inside one of its handlers"):
        kept[0].send("n0", "late")


class Endless(dl.Node):
    def on_start(self):
        self.set_timer("tick", 0.001)

    def on_timer(self, name):
        while self.params.spin:
            pass
        self.set_timer("tick", 0.001)


@pytest.mark.parametrize("spin", [True, False])
def test_ctrl_c_ends_a_run(spin):
    cluster = dl.Cluster([Endless], spin=spin, duration=1e6)
    timer = threading.Timer(0.1, signal.raise_signal, [signal.SIGINT])
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            timer.start()
            cluster.run()
    finally:
        timer.join()
        signal.signal(signal.SIGINT, before)
    assert cluster.run(spin=False, duration=0.01, heal_time=0).handler_calls == 11


def test_a_token_and_a_budget_end_a_run():
    cluster, token = dl.Cluster([Endless], spin=False, duration=1e6), dl.Token()
    threading.Timer(0.05, token.cancel).start()
    with pytest.raises(dl.Cancelled):
        cluster.run(token=token)
    with pytest.raises(dl.BudgetError):
        cluster.run(budget=10_000)


def test_a_handler_may_use_a_variable_that_is_assigned_later():
    class Late(dl.Node):
        def on_start(self):
            self.total = self.params.amount + later

    cluster = dl.Cluster([Late], amount=1, duration=1)
    later = 2
    assert cluster.run().nodes["n0"]["total"] == 3


def test_a_parameter_that_does_not_apply_is_refused_in_a_run_and_in_a_sweep():
    cluster = dl.Cluster([Echo], workload="echo", restart=3, **QUIET)
    here = {"reps": 1, "executor": "threads", "progress": False}
    words = "restart has no effect: it applies only if crash_rate is above 0"
    with pytest.raises(ValueError, match=words):
        cluster.run()
    with pytest.raises(ValueError, match=words):
        cluster.sweep(loss=[0, 0.1], **here)
    with pytest.raises(ValueError, match="pause has no effect"):
        cluster.sweep(pause=[0.1, 0.2], crash_rate=1, **here)


@pytest.mark.filterwarnings("error")
def test_a_parameter_applies_if_it_does_at_one_point_or_a_node_reads_it():
    class Reader(Echo):
        def on_start(self):
            self.state = {"patience": str(self.params.pause)}

    cluster = dl.Cluster([Echo], workload="echo", restart=3, **QUIET)
    assert cluster.sweep(crash_rate=[0, 1], reps=1, executor="threads", progress=False).shape == (2,)
    assert dl.Cluster([Reader], workload="echo", pause=2, **QUIET).run().valid


def test_a_timeout_under_both_names_is_refused():
    with pytest.raises(ValueError, match="either timeout or op_timeout"):
        dl.Cluster([Echo], timeout=1, op_timeout=2)
    assert dl.Cluster([Echo], op_timeout=2).replace(timeout=1).settings == {"op_timeout": 1}
