"""Nodes that record results of their own and end a run, in every place where nodes run."""

import pickle
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab import exercises

HERE = {"executor": "threads", "progress": False}


class Pinger(dl.Node):
    """n0 pings n1 until it has a pong, and then stops the run."""

    RESULTS = {  # noqa: RUF012
        "pings [count]": 0,
        "round_trip [s]": [],
        "answered": (0, 0),
        "tries": ([], []),
        "done_at [s]": None,
    }

    def on_start(self):
        self.tries = 0
        if self.id == "n0":
            self.ping()

    def ping(self):
        self.tries += 1
        self.record("pings")
        self.record("tries", self.tries)
        self.send("n1", "ping", sent_at=self.now)
        self.set_timer("again", self.params.patience)

    def on_timer(self, name):
        self.record("answered", False)
        self.ping()

    def on_ping(self, message):
        self.reply(message, "pong", sent_at=message["sent_at"])

    def on_pong(self, message):
        self.record("answered", True)
        self.record("round_trip", self.now - message["sent_at"])
        self.record("done_at", self.now)
        self.stop()


PINGS = dl.Cluster([Pinger] * 2, patience=0.1, delay="10ms", duration=100)


def test_a_run_has_each_kind_of_result_as_its_trace_counts_them():
    run = PINGS.run(loss=0.6, seed=2, trace=True, keep="tries")
    sends = run.trace.array[run.trace.chosen(kinds="send")]
    ping_times = sends["time"][sends["node"] == 0]
    assert run["pings"] == run.pings == len(ping_times) > 1
    assert run["answered"] == 1 / len(ping_times)
    assert run["round_trip_mean"] == pytest.approx(0.02)
    assert run["done_at"] == run.stopped_at == pytest.approx(ping_times[-1] + 0.02)
    assert run.tables["tries"]["time"] == pytest.approx(ping_times)
    assert "it stops the run" in run.trace.text() and run.broken is None and "stopped at" in run.verdict
    assert np.isnan(PINGS.run(loss=1, duration=0.5)["done_at"])


def test_a_row_is_the_run_and_the_mean_is_that_of_the_geometric_distribution():
    sweep = PINGS.sweep(loss=[0, 0.5], reps=400, keep=True, **HERE)
    low, high = sweep.ci("pings")[1]
    assert sweep["pings"][0] == 1 and low < 1 / 0.5**2 < high
    assert sweep.fingerprints[1, 0] == PINGS.run(loss=0.5).fingerprint
    again = sweep.replay(1, 7)
    assert again["pings"] == sweep.array["pings"][1, 7] and again.fingerprint == sweep.fingerprints[1, 7]
    assert again.replay(trace=True).fingerprint == again.fingerprint


def test_files_and_pickles_have_the_results(tmp_path):
    run, sweep = PINGS.run(loss=0.5), PINGS.sweep(loss=[0.5], reps=2, **HERE)
    assert dl.load(run.save(tmp_path / "run.npz"))["pings"] == run["pings"]
    assert pickle.loads(pickle.dumps(run))["pings"] == run["pings"]
    assert PINGS.replay(dl.load(sweep.save(tmp_path / "sweep.npz")))["pings"] == run["pings"]


def test_solve_finds_the_delay_for_a_round_trip():
    found = dl.solve(
        PINGS, vary="delay.mean", between=(0.001, 0.04), column="done_at", target=0.05, executor="threads"
    )
    assert found.value == pytest.approx(0.025, rel=0.05)


class Echo(dl.Node):
    def on_start(self):
        self.set_timer("end", self.params.end)

    def on_timer(self, name):
        self.work(self.params.get("last_work", 0))
        self.stop()

    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


def test_the_throughput_counts_only_the_time_until_the_stop():
    run = dl.Cluster([Echo], workload="echo", end=0.5).run(keep=["history", "series"])
    history = run.tables["history"]
    replies = len(history) // 2
    assert run.valid and run.stopped_at == 0.5 and history["time"].max() <= 0.5 and not run["stuck"]
    assert run["throughput"] == pytest.approx(replies / 0.5) and len(run.tables["series"]) == 5


def test_a_stop_does_not_favour_quick_replies():
    cluster = dl.Cluster([Echo] * 3, workload="echo", loss=0.5, duration=10, op_timeout=1)
    early = cluster.run(end=0.9)
    assert early["throughput"] > 0
    assert np.isnan([early[name] for name in ("availability", "success_ratio", "latency_mean")]).all()
    low, high = cluster.sweep(end=[1.5], reps=200, **HERE).ci("availability")[0]
    assert low < 0.5**2 < high  # the request and the reply must both arrive


def test_a_stopped_run_measures_the_requests_that_had_their_whole_timeout():
    cluster = dl.Cluster([Echo] * 3, workload="echo", loss=0.2, delay="exponential(30ms)", op_timeout=0.2)
    stopped = cluster.run(end=1.2, duration=10)
    whole = cluster.run(end=100, duration=1.0, heal_time=2)
    for name in ("availability", "success_ratio", "latency_mean", "latency_max"):
        assert stopped[name] == whole[name]


def test_a_stop_waits_for_work_and_a_crash_in_that_time_undoes_it():
    cluster = dl.Cluster([Echo], end=0.1, last_work=0.2, duration=1, heal_time=0)
    assert cluster.run().stopped_at == pytest.approx(0.3)
    assert cluster.run(faults=dl.fault("crash", node=0, at=0.2, lasts=5)).stopped_at is None


def test_a_stop_at_the_start_lets_nothing_else_happen():
    class AtOnce(dl.Node):
        def on_start(self):
            self.set_timer("late", 1)
            self.stop()

    run = dl.Cluster([AtOnce] * 2).run()
    assert run.stopped_at == 0 and run["handler_calls"] == 2


@pytest.mark.parametrize("name", ["broadcast", "g_counter", "kafka", "two_phase_commit"])
def test_a_stop_before_the_final_reads_never_makes_right_nodes_invalid(name):
    cluster = exercises.cluster(getattr(exercises, name).CASES[0])

    class Stops(cluster.nodes[0]):
        def on_message(self, message):
            super().on_message(message)
            if self.now > 0.3:
                self.stop()

    run = cluster.run(nodes=[Stops] * len(cluster.nodes))
    assert run.valid is None and run.why.startswith("A node stopped the run at 0.3"), run.verdict


def test_a_flag_of_another_object_leaves_the_method_alone():
    class Flags(dl.Node):
        def on_start(self):
            self.job = SimpleNamespace()
            self.job.stop = True
            self.stop()

    class AsksAndCalls(dl.Node):
        def on_start(self):
            if hasattr(self, "stop"):
                self.stop()

    assert dl.Cluster([Flags]).run().stopped_at == 0
    assert dl.Cluster([AsksAndCalls]).run().stopped_at == 0


def test_a_stop_hides_no_violation():
    class Disagrees(dl.Node):
        def on_start(self):
            self.set_timer("decide", 0.1 if self.id == "n0" else 0.2)

        def on_timer(self, name):
            self.persist()
            self.agree("the leader", None, self.id)
            if self.id == "n1":
                self.stop()

    assert dl.Cluster([Disagrees] * 2).run().broken == "nodes_agree"


@pytest.mark.parametrize(
    ("results", "call", "said"),
    [
        ({"wait": []}, ("wiat", 1), "did you mean 'wait'"),
        ({}, ("wait", 1), "declare the result"),
        ({"wait": []}, ("wait", -1), "0 or more"),
        ({"wait": 0}, ("wait", "1s"), "must be a number"),
        ({"wait": 5}, ("wait", 1), "0 for a sum"),
        ({"latency": []}, ("latency", 1), "every cluster has 'latency' already"),
        ({"share": (0, 0)}, ("share", 2), "share"),
    ],
)
def test_a_wrong_result_is_explained(results, call, said):
    class Wrong(dl.Node):
        RESULTS = results

        def on_start(self):
            self.record(*call)

    with pytest.raises(dl.NodeError, match=said):
        dl.Cluster([Wrong]).run()


def mark_stopped(node):
    node.stop = True


@pytest.mark.parametrize("results", [None, 3, "text", ("a",), {"OK": "fine"}, {1: []}, {"latency": []}])
def test_classes_that_use_the_names_themselves_run_as_without_them(results):
    class Plain(dl.Node):
        def on_echo(self, message):
            self.reply(message, "echo_ok", echo=message["echo"])

    class Constant(Plain):
        RESULTS = results

    class Attributes(Constant):
        def on_start(self):
            self.record, self.RESULTS = ["mine"], 7
            mark_stopped(self)

    class Helpers:
        def record(self):
            return "mine"

    class Methods(Constant, Helpers):
        stop = "never"

        def on_start(self):
            assert self.record() == "mine"

    def reads_them(nodes):
        return nodes["n0"].stop == "never" and nodes["n0"].record() == "mine"

    cluster = dl.Cluster([Plain], workload="echo", duration=0.05, heal_time=0)
    plain = cluster.run().fingerprint
    assert cluster.run(nodes=[Methods], invariants=[reads_them]).fingerprint == plain
    sweep = cluster.sweep(nodes=[Constant, Attributes, Methods], reps=1, **HERE)
    assert sweep.model.columns.names == cluster.model.columns.names
    assert [cluster.run(nodes=[kind]).fingerprint for kind in (Constant, Attributes)] == [plain] * 2


def test_results_count_wherever_the_call_of_record_stands():
    class Meter:
        def tick(self, node):
            node.record("ticks")

    class Metered(dl.Node):
        RESULTS = {"ticks [count]": 0}  # noqa: RUF012

        def on_start(self):
            Meter().tick(self)

    assert dl.Cluster([Metered]).run()["ticks"] == 1


def test_the_points_of_an_axis_of_classes_share_the_results():
    class Silent(dl.Node):
        pass

    sweep = PINGS.sweep(nodes={"silent": [Silent] * 2, "pinger": [Pinger] * 2}, reps=1, **HERE)
    assert sweep["pings"].tolist() == [0, 1]
    assert sweep.replay(0).fingerprint == sweep.fingerprints[0, 0]


def test_an_exhaustive_search_says_that_it_goes_on_after_a_stop():
    search = dl.search_schedules(dl.Cluster([Pinger] * 2, patience=0.1), timeouts=1)
    assert search.holds and "A node calls stop" in search.verdict


def test_each_run_of_a_swarm_ends_at_the_stop():
    class Late(dl.Node):
        RESULTS = {"timers": 0}  # noqa: RUF012

        def on_start(self):
            self.set_timer("late", 0.01)
            if self.params.stops:
                self.stop()

        def on_timer(self, name):
            self.record("timers")
            raise RuntimeError("too late")

    cluster = dl.Cluster([Late] * 3, stops=False)
    assert "too late" in dl.search_schedules(cluster, strategy="swarm", runs_max=20).why
    assert dl.search_schedules(cluster.replace(stops=True), strategy="swarm", runs_max=20).broken is None


def test_the_test_bed_keeps_results_and_warns_that_it_does_not_stop():
    class Store(dl.Node):
        RESULTS = {"writes": 0}  # noqa: RUF012

        def on_start(self):
            self.show("leader")
            self.stop()

        def on_write(self, message):
            self.record("writes")
            self.reply(message, "write_ok")

    with pytest.warns(dl.DistlabWarning) as caught:
        run = dl.run("lab.testbed", model=Store, nodes=1, read_fraction=0, arrival_rate=50, duration=2)
    said = " ".join(str(warning.message) for warning in caught)
    assert "goes on after self.stop()" in said
    assert run["throughput"] > 0 and run.writes == pytest.approx(run["throughput"], abs=1)


def test_recorded_results_lead_the_tables_and_an_unchecked_run_shows_no_verdict():
    cluster = dl.Cluster([Pinger] * 2, patience=1)
    recorded = ["pings", "round_trip_mean", "answered", "done_at"]  # a series has no column
    rows = [line.split()[0] for line in str(cluster.run()).splitlines()[1:]]
    assert rows[:6] == [*recorded, "messages", "bytes"]
    assert "valid" not in rows
    heading = str(cluster.sweep(delay=["1ms", "2ms"], reps=2, **HERE)).splitlines()[1]
    assert [word for word in heading.split() if not word.startswith("(")] == ["delay", *recorded]


class Ticker(dl.Node):
    """Records every kind of result at 0.05 s, 0.15 s and so on."""

    RESULTS = {"ticks": 0, "at [s]": [], "late": (0, 0), "last [s]": None, "all": ([], [])}  # noqa: RUF012

    async def on_start(self):
        await self.sleep(0.05)
        while True:
            self.record("ticks")
            self.record("late", self.now > 6)
            for name in ("at", "last", "all"):
                self.record(name, self.now)
            await self.sleep(0.1)


@pytest.mark.parametrize("warmup", [0, 2])
def test_results_cover_the_time_from_warmup_to_duration(warmup):
    cluster = dl.Cluster([Ticker], duration=10, warmup=warmup)
    run = cluster.run(keep="all")
    assert run["ticks"] == 10 * (10 - warmup) == cluster.sweep(reps=1, **HERE)["ticks"]
    assert run["at_mean"] == pytest.approx((warmup + 10) / 2)
    assert run["late"] == pytest.approx(4 / (10 - warmup))
    assert run["last"] == pytest.approx(9.95)
    assert len(run.tables["all"]) == 150  # with the 5 s of heal_time
