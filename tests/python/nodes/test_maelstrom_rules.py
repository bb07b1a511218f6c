"""`distlab maelstrom` follows Maelstrom: the commands of Gossip Glomers, its clients, and a hand count."""

import itertools
import json
import re
import sys
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._nodes import pace
from distlab.cli import maelstrom, maelstrom_setup

STAR = Path(__file__).parents[3] / "examples/maelstrom/star.py"
LOG = "-w kafka --concurrency 2n --time-limit 20 --rate 1000 --node-count"
TXN = "-w txn-rw-register --concurrency 2n --time-limit 20 --rate 1000 --consistency-models"
COMMANDS = {
    "1": "-w echo --node-count 1 --time-limit 10",
    "2": "-w unique-ids --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition",
    "3a": "-w broadcast --node-count 1 --time-limit 20 --rate 10",
    "3b": "-w broadcast --node-count 5 --time-limit 20 --rate 10",
    "3c": "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition",
    "3d": "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100",
    "4": "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
    "5a": f"{LOG} 1",
    "5b": f"{LOG} 2",
    "6a": f"{TXN} read-uncommitted --node-count 1 --availability total",
    "6b": f"{TXN} read-uncommitted --node-count 2 --availability total --nemesis partition",
    "6c": f"{TXN} read-committed --node-count 2 --availability total \u2013-nemesis partition",
}


class Solution(dl.Node):
    """A node for all challenges. Broadcasts go through n0, and so does all of the log."""

    def on_start(self):
        self.values, self.counts, self.logs, self.store, self.ids = [], {}, {}, {}, 0
        if self.params.partition_rate or self.params.faults is not None:
            self.set_timer("repair", 5)

    def on_timer(self, name):
        for peer in self.peers:
            self.send(peer, "merge", values=self.values, counts=self.counts)
        self.set_timer("repair", 5)

    def on_merge(self, m):
        self.values = sorted({*self.values, *m["values"]})
        self.counts |= {node: max(n, self.counts.get(node, 0)) for node, n in m["counts"].items()}

    def on_echo(self, m):
        self.reply(m, "echo_ok", echo=m["echo"])

    def on_generate(self, m):
        self.ids += 1
        self.reply(m, "generate_ok", id=f"{self.id}-{self.ids}")

    def on_topology(self, m):
        self.reply(m, "topology_ok")

    def on_broadcast(self, m):
        self.values.append(m["message"]) if m["message"] not in self.values else None
        for peer in self.peers if self.id == "n0" else ["n0"]:
            if peer != m.src:
                self.send(peer, "broadcast", message=m["message"])
        self.reply(m, "broadcast_ok")

    def on_broadcast_ok(self, m):
        pass

    def on_add(self, m):
        self.counts[self.id] = self.counts.get(self.id, 0) + m["delta"]
        self.reply(m, "add_ok")

    def on_read(self, m):
        self.reply(m, "read_ok", messages=self.values, value=sum(self.counts.values()))

    def on_txn(self, m):
        done = []
        for f, key, value in m["txn"]:
            self.store |= {str(key): value} if f == "w" else {}
            done.append([f, key, self.store.get(str(key))])
        self.reply(m, "txn_ok", txn=done)

    def on_message(self, m):
        if m.type in ("send", "poll", "commit_offsets", "list_committed_offsets"):
            self.send("n0", "ask", request=m.body, client=m.address)
        else:
            super().on_message(m)

    def on_ask(self, m):
        request, answer = m["request"], {}
        if request["type"] == "send":
            log = self.logs.setdefault(request["key"], [])
            log.append([len(log), request["msg"]])
            answer = {"offset": len(log) - 1}
        elif request["type"] == "poll":
            answer = {"msgs": {key: self.logs.get(key, [])[at:] for key, at in request["offsets"].items()}}
        elif request["type"] == "commit_offsets":
            self.store |= {key: max(at, self.store.get(key, 0)) for key, at in request["offsets"].items()}
        else:
            answer = {"offsets": {key: self.store[key] for key in request["keys"] if key in self.store}}
        self.send(m.src, "answer", kind=request["type"] + "_ok", answer=answer, client=m["client"])

    def on_answer(self, m):
        self.reply(m["client"], m["kind"], **m["answer"])


@pytest.fixture
def command(monkeypatch):
    """Runs the command with a class in place of the program; returns the exit code and the last run."""

    def run(flags, node=Solution):
        runs, check = [], maelstrom._check_run
        with monkeypatch.context() as patch:
            patch.setattr(maelstrom, "Program", lambda *_, **__: node)
            patch.setattr(maelstrom, "_check_run", lambda run, *more: (runs.append(run), check(run, *more)))
            code = cli.main(["maelstrom", "test", "--bin", "node", *flags.split()])
        return code, runs[-1]

    return run


def operations(run):
    """(time, client, node, request) of each request."""
    again = run.replay(keep="history")
    asked = [row for row in again.tables["history"] if "msg_id" in again.bodies.get(row["body"], {})]
    return [(row["time"], row["client"], row["node"], again.bodies[row["body"]]) for row in asked]


@pytest.mark.parametrize("challenge", [name for name in COMMANDS if name != "3d"])
def test_a_solution_passes_the_published_command(challenge, command):
    code, run = command(COMMANDS[challenge].replace("--rate 1000", "--rate 100"))
    assert code == 0, run.why
    wanted = run.params["client_pace"] * run.params["duration"]
    assert run.count == pytest.approx(wanted, abs=3 * wanted**0.5 + 50 * challenge.startswith("5"))
    assert (run.params["faults"] is not None) == ("nemesis" in COMMANDS[challenge])


def test_consistency_models_have_the_names_of_elle(command, capsys):
    flags = "-w txn-rw-register --time-limit 5 --rate 40 --key-count 2 --consistency-models"
    assert command(f"{flags} PL-2,strong-session-read-committed,cursor-stability --node-count 1")[0] == 0
    assert command(f"{flags} read-committed --node-count 3")[0] == 0
    assert command(f"{flags} cursor-stability --node-count 3")[0] == 3
    code, run = command(f"{flags} cursor-stability --node-count 3 --rate 400")  # they share no writes
    assert (code, run.broken) == (1, "cursor_stability") and "lost" in run.why
    for name, words in (("fast", "known: read_uncommitted"), ("pram", "single objects")):
        assert cli.main(["maelstrom", "--bin", sys.executable, *flags.split(), name]) == 2
        assert words in capsys.readouterr().err


def check_hand_count(run, nodes):
    """A value crosses each of the nodes - 1 links of the star once, and is acknowledged. It takes 100 ms for
    each hop, and its stable latency ends with the last read that comes too early."""
    asked = operations(run)
    reads = [(time, node) for time, _, node, body in asked if body["type"] == "read"]
    sent = [(time, node) for time, _, node, body in asked if body["type"] == "broadcast"]
    between = 2 * (nodes - 1) * len(sent)
    assert run.server_msgs_per_op == pytest.approx(between / len(asked))
    assert run.msgs_per_op == pytest.approx((between + 2 * len(asked) + 4 * nodes) / len(asked))
    assert run.messages_per_op == pytest.approx(run.msgs_per_op) and run.latency_mean == 0
    stable = []
    for time, origin in sent:
        hops = [0 if node == origin else 2 if node and origin else 1 for node in range(nodes)]
        stable.append(max((at - time for at, node in reads if 0 < at - time < 0.1 * hops[node]), default=0))
    stable.sort()
    assert run.stable_latency_p50 == pytest.approx(stable[len(stable) // 2], abs=1e-6)
    assert run.stable_latency_max == pytest.approx(stable[-1], abs=1e-6)


def test_challenge_3d_agrees_with_a_hand_count(command):
    code, run = command(COMMANDS["3d"])
    assert code == 0 and run.count == pytest.approx(2025, abs=80)
    check_hand_count(run, 25)
    assert 22 < run.server_msgs_per_op < 26 and 0.18 < run.stable_latency_p50 < run.stable_latency_max < 0.2


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells when a program is idle")
@pytest.mark.filterwarnings("ignore:the programs' timers ran")
def test_processes_with_timers_agree_with_the_hand_count(command, monkeypatch):
    monkeypatch.setattr(pace, "HURRY_LAG", 600)
    star = dl.Program([sys.executable, "-S", "-E", STAR, "3600"], timeout=600)
    code, run = command("-w broadcast --time-limit 0.6 --rate 100 --latency 100 heal_time=0.6", star)
    assert code == 0
    check_hand_count(run, 5)


def test_requests_end_at_the_limit_and_final_reads_come_10_s_later(command):
    _, echo = command("-w echo --time-limit 1 --rate 200")
    times = [time for time, *_ in operations(echo)]
    assert times[0] < 1e-6 and 0.99 < times[-1] < 1 and max(np.diff(times)) <= 2 / 200
    _, sets = command("-w broadcast --time-limit 1 --rate 200")
    assert [time for time, *_ in operations(sets) if time >= 1] == pytest.approx([11] * 5)


class Slow(dl.Node):
    def on_message(self, m):
        self.asked = [m.address, m.type + "_ok", m.body.get("echo"), f"{m.src} {m['msg_id']}"]
        self.set_timer("answer", self.params.client_pace / 10 if self.id == "n0" else 0.01)

    def on_timer(self, name):
        self.reply(*self.asked[:2], echo=self.asked[2], id=self.asked[3])


def test_other_clients_keep_up_the_rate_while_one_waits_for_up_to_5_s(command, capsys):
    code, run = command("-w echo --time-limit 10 --rate 40 --availability total", Slow)
    assert code == 0 and run.count == pytest.approx(400, abs=35) and run.latency_p999 > 3.9
    code, run = command("-w unique-ids --time-limit 1 --rate 60 --availability total", Slow)
    assert code == 1 and run.info_count == 1
    assert f"{run.count - 1} of {run.count} operations succeeded" in capsys.readouterr().out
    assert command("-w unique-ids --time-limit 1 --rate 60 --availability 0.9", Slow)[0] == 0
    assert command("-w unique-ids --time-limit 1 --rate 60", Slow)[0] == 0
    assert command("-w echo --time-limit 1 --rate 60", Slow)[0] == 1  # every echo must be answered


def test_a_poll_and_its_commit_are_one_operation(command):
    _, run = command("-w kafka --node-count 2 --time-limit 2 --rate 100")
    types = [body["type"] for *_, body in operations(run)]
    commits = types.count("commit_offsets")
    assert run.count == run.ok_count == run.operations == len(types) - commits and commits > 0


def test_a_final_read_that_times_out_is_not_repeated(command):
    class Mute(dl.Node):
        def on_message(self, m):
            pass

    code, run = command("-w g-set --node-count 2 --time-limit 1", Mute)
    assert code == 3 and run.count == 4


def test_every_client_counts_its_messages_from_1():
    class Counter(Solution):
        def on_message(self, m):
            if m.src.startswith("c"):
                vars(self).setdefault("numbers", {}).setdefault(m.src, []).append(m["msg_id"])
            super().on_message(m)

    numbers = dl.Cluster([Counter] * 2, workload="broadcast", duration=0.2).run().nodes["n0"]["numbers"]
    assert len(numbers) == 2 and all(ids == list(range(1, len(ids) + 1)) for ids in numbers.values())


def test_partitions_are_those_of_jepsen():
    rows = maelstrom_setup.partitions(7, 10_000, 10, seed=1)
    plan = dl.faults(*rows).columns
    starts = np.array(plan["time"], float)
    assert starts[0] == 0 and np.diff(starts).max() < 40
    assert np.diff(starts).mean() == pytest.approx(20, rel=0.06)
    assert set(plan["kind"]) == {"partition", "majority_ring"}
    assert set(dl.faults(*maelstrom_setup.partitions(2, 1000, 10, seed=1)).columns["kind"]) == {"partition"}


@pytest.mark.parametrize(
    ("flags", "said"),
    [("--nodes n1,n2", ""), ("--topology line", "no effect on the workload"),
     ("--latency-dist uniform", "without --latency"), ("--nemesis-interval 1", "without --nemesis"),
     ("--node-count 1 --nemesis partition", "single node"),
     ("\u2013-nemesis partition", "row 0 of faults")],
)  # fmt: skip
def test_what_maelstrom_accepts_runs_and_an_idle_flag_is_named(flags, said, command, capsys):
    assert command(f"-w echo --time-limit 1 {flags}")[0] == 0
    warned = capsys.readouterr().err
    assert said in warned and bool(said) == bool(warned)


def test_logs_of_the_network_repeated_tests_and_a_rate_of_0(command, capsys, tmp_path):
    assert command("-w echo --time-limit 1 --log-net-send --test-count 3 --seed 5")[1].seed == 7
    sent = capsys.readouterr().err
    assert "c0 > echo to n0" in sent and "<" not in sent
    command("-w echo --time-limit 1 --log-net-recv")
    assert "n0 < echo from c0" in capsys.readouterr().err
    assert command(f"--time-limit 1 --rate 0 --store {tmp_path}")[0] == 3
    assert json.loads((tmp_path / "results.json").read_text())["valid"] is None


@pytest.mark.parametrize(("cost", "lag"), [(0.005, None), (0.011, None), (0.02, "2.99 s ahead .* in 3 s")])
def test_timers_that_run_ahead_are_noticed(cost, lag, monkeypatch):
    """Each step of 10 simulated ms costs this much real time, after a slow start that does not count."""
    clock = SimpleNamespace(now=0.0, monotonic=lambda: clock.now)
    clock.sleep = lambda seconds: setattr(clock, "now", clock.now + seconds + 1e-9)
    monkeypatch.setattr(pace, "time", clock)
    keeper = pace.Pace(lambda: None)
    for step in itertools.chain([0, 0], range(301)):
        clock.sleep(cost if step else 30)
        keeper.wait_until(step / 100)
    assert clock.now == pytest.approx(90 + 300 * max(cost, 0.01))
    assert keeper.warning() is None if lag is None else re.search(lag, keeper.warning())


@pytest.mark.skipif(sys.platform == "win32", reason="programs need Linux or macOS")
def test_the_run_gives_the_warning(monkeypatch):
    monkeypatch.setattr(pace, "LAG_MAX", -1)
    node = dl.Program([sys.executable, "-S", "-E", STAR], timeout=600)
    with pytest.warns(dl.DistlabWarning, match="timers ran .* ahead of simulated time"):
        dl.Cluster([node], duration=0.02, heal_time=0).run()


@pytest.mark.skipif(sys.platform == "win32", reason="programs need Linux or macOS")
def test_a_run_that_falls_far_behind_stops_waiting_and_then_gives_up(monkeypatch, capsys):
    for name in ("LAG_MAX", "HURRY_LAG"):
        monkeypatch.setattr(pace, name, -1)
    flags = ["maelstrom", "-w", "broadcast", "--node-count=1", "--time-limit=0.1", "--init-timeout=600"]
    flags += ["heal_time=0.1", "op_timeout=600", "--bin", sys.executable, "--", "-S", "-E", str(STAR)]
    assert cli.main(flags) == 0
    assert "Handlers then took simulated time" in capsys.readouterr().err
    monkeypatch.setattr(pace, "GIVE_UP_LAG", -1)
    assert cli.main(flags) == 3
    assert "took more than a real minute" in capsys.readouterr().err


def test_no_clients_are_not_taken_for_the_default(capsys):
    assert cli.main(["maelstrom", "-w", "echo", "--bin", str(STAR), "--concurrency", "0"]) == 2
    assert "--concurrency must be" in capsys.readouterr().err
