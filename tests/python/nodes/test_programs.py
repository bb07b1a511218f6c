"""Maelstrom programs on the simulated network: results, replays, mistakes, and that no process is left."""

import json
import os
import random
import select
import signal
import subprocess
import sys
import threading
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli
from distlab._nodes import child, evidence, maelstrom, pace
from manual_pages import blocks

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells when a program is idle"),
    pytest.mark.filterwarnings("ignore:the programs' timers ran"),  # on a busy machine
]

GOSSIP = Path(__file__).parents[3] / "examples/maelstrom/gossip.py"
PYTHON = [sys.executable, "-S", "-E"]
PATIENCE = 600  # s for every wait in real time, so that a busy machine fails no test
CUT = "kind=partition, node=0, time=0s, duration=0.3s"
BRIEF = {"duration": 0.2, "heal_time": 0, "client_pace": 50}
INIT_OK = """read line
echo '{"src": "n0", "dest": "c999999", "body": {"type": "init_ok", "in_reply_to": 1}}'
"""
NODE = """
import json, os, sys, time
def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
def read():
    line = sys.stdin.readline()
    return json.loads(line) if line else sys.exit()
def reply(message, **body):
    send(message["src"], type=message["body"]["type"] + "_ok", in_reply_to=message["body"]["msg_id"], **body)
init = read()
me = init["body"]["node_id"]
"""


def program(*command, timeout=PATIENCE, **options):
    return dl.Program(command, timeout=timeout, **options)


def shell(script, **options):
    return program("sh", "-c", script, **options)


def python(code, **options):
    return program(*PYTHON, "-c", NODE + code, **options)


@pytest.fixture(autouse=True)
def patient_with_exits(monkeypatch):
    monkeypatch.setattr(maelstrom, "EXIT_SECONDS", PATIENCE)
    monkeypatch.setattr(pace, "HURRY_LAG", PATIENCE)
    monkeypatch.setattr(pace, "GIVE_UP_LAG", PATIENCE)


@pytest.fixture
def witness(tmp_path):
    """A named pipe. A read returns nothing only when every process that opened it has ended."""
    os.mkfifo(tmp_path / "alive")
    file = os.open(tmp_path / "alive", os.O_RDONLY | os.O_NONBLOCK)

    def read():
        select.select([file], [], [])
        return os.read(file, 100)

    yield f"exec 7> {tmp_path / 'alive'}; sleep 1000 & echo up >&7\n", read
    os.close(file)


def test_gossip_on_a_timer_heals_a_partition_and_its_replay_needs_no_process(monkeypatch):
    settings = BRIEF | {"faults": CUT, "heal_time": 1.2, "workload": "broadcast"}
    run = dl.Cluster([program(*PYTHON, GOSSIP)] * 3, **settings).run()
    assert run.valid and run.lost_count == 0 and run.stable_latency_max > 0
    assert run.logs["n1"] == "[0.000] n1 has started"
    once = dl.Cluster([program(*PYTHON, GOSSIP, "--once", timers=False)] * 3, **settings).run()
    assert once.valid is False and once.lost_count > 0

    monkeypatch.setattr(maelstrom, "Child", None)
    again = run.replay(trace=True)
    assert again.fingerprint == run.fingerprint and again.logs == run.logs
    assert (
        "gossip_ok" in (text := "".join(again.trace.text(t / 10, (t + 1) / 10) for t in range(8)))
        and "_poll" not in text
    )


def test_a_program_without_timers_gives_the_run_of_the_same_node_in_python():
    class Echo(dl.Node):
        def on_echo(self, message):
            self.reply(message, "echo_ok", echo=message["echo"])

    slow = "reply(init)\nwhile m := read(): sum(range(20_000)); reply(m, echo=m['body']['echo'])"
    cluster = dl.Cluster([python(slow, timers=False)] * 2, workload="echo", loss=0.05, duration=1000)
    cluster = cluster.replace(client_pace=0.05)
    run, twin = cluster.run(seed=3), cluster.replace(nodes=[Echo] * 2).run(seed=3)
    assert run.valid and run.operations > 20
    assert run.fingerprint == twin.fingerprint
    swept = cluster.sweep(loss=[0.05], reps=1, seed=3)
    assert swept.fingerprints[0, 0] == run.fingerprint


def test_a_program_may_use_a_service_before_it_answers_init():
    code = """
send("lin-kv", type="write", key=me, value=1, msg_id=1)
assert read()["body"]["type"] == "write_ok"
reply(init)
while m := read(): reply(m, echo=m["body"]["echo"])
"""
    run = dl.Cluster([python(code, timers=False)], workload="echo", delay="20ms", **BRIEF).run()
    assert run.valid and run.success_ratio == 1


def test_a_crash_kills_the_process_and_keeps_its_directory():
    code = """
if os.path.exists("pid"):
    print("before:", os.path.exists("/proc/" + open("pid").read()), file=sys.stderr)
open("pid", "w").write(str(os.getpid()))
print(os.getcwd(), file=sys.stderr)
reply(init)
while read(): pass
"""
    crash = "kind=crash, node=0, time=1s, duration=1s"
    first, before, second = (
        dl.Cluster([python(code, timers=False)], faults=crash).run().logs["n0"].split("\n")
    )
    assert before.endswith("before: False")
    assert first.split()[1] == second.split()[1] and not os.path.exists(first.split()[1])


def test_a_crashed_program_is_dead_while_it_is_down(witness):
    start, read = witness

    class Watcher(dl.Node):
        def on_start(self):
            self.set_timer("look", 2)

        def on_timer(self, name):
            self.seen = [read(), read()]

    nodes = [shell(start + INIT_OK + "wait", timers=False), Watcher]
    run = dl.Cluster(nodes, faults="kind=crash, node=0, time=1s", heal_time=0).run()
    assert run.nodes["n1"]["seen"] == [b"up\n", b""]


@pytest.mark.parametrize(
    ("script", "said"),
    [
        ("echo starting; wait", "wrote 'starting' to stdout, which is not JSON"),
        ("printf '\\377\\n'; wait", "which is not JSON"),
        ("echo '[1]'; wait", 'a message is an object with "src"'),
        ("echo no config >&2; exit 3", r"exited with code 3 before it answered init(.|\n)*no config"),
        (INIT_OK + "kill -s KILL $$", "was ended by signal 9"),
        (INIT_OK.replace("init_ok", "error") + "wait", "answered init with"),
        (INIT_OK.replace('"n0"', '"n7"') + "wait", '"src" must be its own id'),
        (INIT_OK + INIT_OK[10:].replace("n0", "n7").replace("c999999", "n0") + "wait", "'n7' does not exist"),
        (INIT_OK + INIT_OK[10:].replace("c999999", "c0").replace("type", "kind") + "wait", 'have a "type"'),
        (INIT_OK + INIT_OK[10:].replace("c999999", "n9") + "wait", "destination 'n9' does not exist"),
        (INIT_OK + "yes '" + INIT_OK[16:-2].replace("c999999", "n0") + "'", "more than 10000 messages"),
    ],
)
def test_a_broken_program_gets_one_error_and_is_killed(script, said, witness):
    start, read = witness
    start = start.replace("sleep 1000", "sleep 1000 > /dev/null")
    with pytest.raises(dl.ProgramError, match=rf"^n0 \(sh .*{said}"):
        dl.Cluster([shell(start + script)], duration=1000).run()
    assert (read(), read()) == (b"up\n", b"")


def test_silence_is_an_error_at_init_and_a_result_afterwards():
    with pytest.raises(
        dl.ProgramError, match=r"did not answer init with init_ok within 0\.05 s; it must flush"
    ):
        dl.Cluster([shell("sleep 1000", timeout="50ms")]).run()
    run = dl.Cluster([shell(INIT_OK + "sleep 1000", timers=False)], workload="echo").run()
    assert run.valid is not True and run.availability == 0


def test_a_program_that_never_sleeps_does_not_stop_the_clock(monkeypatch):
    monkeypatch.setattr(maelstrom, "BUSY_SECONDS", 0.01)
    run = dl.Cluster([shell(INIT_OK + "while :; do :; done")], duration=0.05, heal_time=0).run()
    assert run.handler_calls >= 10


def test_without_the_kernels_help_a_run_goes_by_real_time(monkeypatch):
    monkeypatch.setattr(child, "CAN_SEE_THREADS", False)
    run = dl.Cluster([shell("echo hello >&2\n" + INIT_OK + "sleep 1000")], duration=0.05, heal_time=0).run()
    assert run.logs["n0"].endswith("hello") and run.handler_calls >= 10


def test_a_token_stops_a_run_that_waits_for_a_program(witness):
    (start, read), token = witness, dl.Token()
    threading.Thread(target=lambda: read() and token.cancel()).start()
    with pytest.raises(dl.Cancelled):
        dl.Cluster([shell(start + "wait", timeout=3600)]).run(token=token)
    assert read() == b""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_process_outlives_python(number, witness, tmp_path):
    start, read = witness
    command = ["maelstrom", "-w", "echo", "--node-count=1", "--time-limit=1000", "--init-timeout=3600"]
    command += ["--store", str(tmp_path), "--bin", "sh", "--", "-c"]
    default = "import signal, sys; signal.signal(2, signal.default_int_handler); from distlab import cli"
    with subprocess.Popen(
        [sys.executable, "-c", f"{default}; sys.exit(cli.main())", *command, INIT_OK + start + "wait"],
        stderr=subprocess.PIPE, env=os.environ | {"TMPDIR": str(tmp_path)},
    ) as driver:  # fmt: skip
        assert read() == b"up\n"
        driver.send_signal(number)
        assert read() == b""
        assert driver.wait() == (130 if number == signal.SIGINT else -number)
    if number == signal.SIGINT:
        assert json.loads((tmp_path / "results.json").read_text())["why"] == "The run was interrupted."
        assert all((tmp_path / name).exists() for name in ("n0.log", "history.edn", "messages.html"))


@pytest.mark.parametrize(
    ("mistake", "flags"),
    [("sys.exit(3)", []), ("print('oops', flush=True)", ["--no-timers"]), ("send('n9', type='a')", [])],
)
def test_the_store_has_the_run_up_to_a_failure(mistake, flags, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(evidence, "LOG_LINES", 1)
    code = f"""
print("x" * 100_000, me, sep="\\n", file=sys.stderr, flush=True)
reply(init)
while m := read():
    if me == "n1" and m["body"]["msg_id"] == 3: {mistake}
    else: reply(m, echo=m["body"]["echo"])
"""
    command = f"maelstrom -w echo --node-count 2 --rate 100 --log-net-recv --init-timeout {PATIENCE}".split()
    node = ["--bin", PYTHON[0], "--", *PYTHON[1:], "-c", NODE + code]
    assert cli.main([*command, *flags, "--store", str(tmp_path), *node]) == 1
    said, results = capsys.readouterr().err, json.loads((tmp_path / "results.json").read_text())
    assert results["valid"] is False and results["why"] in said
    assert '"msg_id": 3' in said.split("the last messages to it:")[1] and said.count("n1 < echo") == 3
    history = (tmp_path / "history.edn").read_text()
    assert history.count(":invoke") == said.count("< echo from")
    assert history.count(":ok") == said.count("< echo_ok") >= 2
    assert (tmp_path / "messages.html").exists()
    for me in ("n0", "n1"):
        assert (tmp_path / f"{me}.log").read_text() == f"[0.000] {'x' * 100_000}\n[0.000] {me}\n"


def test_a_failure_at_init_replaces_the_files_of_an_earlier_run(tmp_path):
    starts = {
        "n4.log": "[0.000] ",
        "history.edn": "{:process ",
        "results.json": '{"valid": true, "broken": ',
        "messages.html": "distlabDiagram(",
    }
    files = [tmp_path / name for name in starts]
    for file in files:
        file.write_text(f"{starts[file.name]}of an earlier run")
    flags = ["-w", "broadcast", "--init-timeout=0.05", "--store", str(tmp_path)]
    assert cli.main(["maelstrom", *flags, "--bin", "sleep", "--", "1000"]) == 1
    assert not any(b"of an earlier run" in file.read_bytes() for file in files)


def test_a_run_begins_without_the_verdict_of_an_earlier_one(tmp_path):
    for name in ("results.json", "n1.log"):
        (tmp_path / name).touch()
    flags = ["-w", "echo", "--node-count=1", f"--init-timeout={PATIENCE}", "--store", str(tmp_path)]
    assert cli.main(["maelstrom", *flags, "--bin", "sh", "--", "-c", 'ls "$0" >&2', str(tmp_path)]) == 1
    assert (tmp_path / "n0.log").read_text().split()[1::2] == ["n0.log"]


def test_an_error_shows_the_messages_of_the_step_that_failed():
    code = "reply(init); send('n0', type='farewell'); print('oops', flush=True); read()"
    with pytest.raises(dl.ProgramError, match="did not enter the network:\n  to n0: .*farewell"):
        dl.Cluster([python(code, timers=False)]).run()


def test_the_shell_runs_a_script_that_names_no_interpreter(tmp_path):
    (tmp_path / "node").write_text('echo "$1" >&2\n' + INIT_OK + "read line")
    (tmp_path / "node").chmod(0o755)
    assert dl.Cluster([program(tmp_path / "node", "a b", timers=False)]).run().logs["n0"] == "[0.000] a b"


@pytest.mark.parametrize("service", ["lin-kv", "seq-kv"])
def test_a_service_takes_a_missing_field_as_null(service):
    story = [
        ({"type": "cas", "key": 1, "to": [], "create_if_not_exists": None}, 20),
        ({"type": "cas", "key": 1, "to": [], "create_if_not_exists": False}, 20),
        ({"type": "cas", "key": 1, "to": [], "create_if_not_exists": True}, "cas_ok"),
        ({"type": "cas", "key": 1, "to": [], "create_if_not_exists": True}, 22),
        ({"type": "cas", "key": 2, "create_if_not_exists": 0}, "cas_ok"),
        ({"type": "cas", "key": 2, "from": None, "to": 1}, "cas_ok"),
        ({"type": "read"}, 20),
        ({"type": "write"}, "write_ok"),
        ({"type": "cas", "key": None, "to": 1}, "cas_ok"),
    ]
    code = f"""
for request, _ in {story}:
    send("{service}", **request, msg_id=1)
    body = read()["body"]
    print(body.get("code", body["type"]), file=sys.stderr, flush=True)
reply(init)
read()
"""
    log = dl.Cluster([python(code, timers=False)]).run().logs["n0"]
    assert log.split()[1::2] == [str(answer) for _, answer in story]


def test_wrong_arguments(tmp_path):
    (tmp_path / "node").write_text("no interpreter is named\n")
    with pytest.raises(PermissionError, match="chmod"):
        dl.Program(tmp_path / "node")
    (tmp_path / "node").chmod(0o755)
    with pytest.raises(dl.ProgramError, match="/bin/sh ran it.*#!"):
        dl.Cluster([program(tmp_path / "node")]).run()
    (tmp_path / "node").write_bytes(b"for another machine\0")
    with pytest.raises(dl.ProgramError, match="could not be started: Exec format error"):
        dl.Cluster([dl.Program(tmp_path / "node")]).run()
    with pytest.raises(FileNotFoundError, match="as a list"):
        dl.Program("python3 node.py")
    for wrong in ({"command": []}, {"command": [3]}, {"poll": 0}, {"timers": 1}, {"env": {"A": 1}}):
        with pytest.raises((TypeError, ValueError), match=next(iter(wrong))):
            dl.Program(**{"command": "sh"} | wrong)


def test_a_program_can_forward_a_request_and_leave_out_a_type():
    node = python("""
reply(init)
while message := read():
    assert type(message["id"]) is int
    if message["src"] == "n1":
        assert list(message["body"]) == ["note"]
        print("noted", file=sys.stderr, flush=True)
    elif me == "n1":
        print(json.dumps(message | {"dest": "n0"}), flush=True)
        send("n0", note=1)
    else:
        assert sorted(message["body"]) == ["echo", "msg_id", "type"]
        reply(message, echo=message["body"]["echo"])
""", timers=False)  # fmt: skip
    run = dl.Cluster([node] * 2, workload="echo", duration=0.4, heal_time=0.2, client_pace=50).run(seed=1)
    assert run.valid and run.results["ok_fraction"] == 1 and "noted" in run.logs["n0"]


def test_any_line_is_a_message_or_a_value_error():
    rng, good = random.Random(1), b'{"src": "n0", "dest": "n1", "body": {"type": "a", "x": [1e30, null]}}'
    lines = [b"[" * 100_000, good.replace(b"30", b"999"), good.replace(b"null", b"NaN")]
    for _ in range(3000):
        at = rng.randrange(len(good))
        lines.append(good[:at] + bytes(rng.choices(b'{}[]",:1n\xff\0', k=rng.randrange(3))) + good[at + 1 :])
    accepted = 0
    for line in lines:
        try:
            dest, body = maelstrom.read_line(line, "n0")
        except ValueError as error:
            assert str(error).startswith(("which", "but"))
        else:
            accepted += isinstance(dest, str) and json.dumps(body, allow_nan=False) != ""
    assert 100 < accepted < 2000


def test_the_command(tmp_path, capsys):
    flags = "test -w broadcast --node-count 3 --time-limit 2 --rate 20 --concurrency 2n --latency 10"
    flags += f" --init-timeout {PATIENCE}"
    node = ["--topology=line", "--no-timers", "--bin", PYTHON[0], "--", *PYTHON[1:], str(GOSSIP), "--once"]
    assert cli.main(["maelstrom", *flags.split(), "--store", str(tmp_path / "store"), *node]) == 0
    assert capsys.readouterr().out.endswith("\nvalid\n")
    results = json.loads((tmp_path / "store/results.json").read_text())
    assert results["metrics"]["latency_mean"] == 0
    assert len(dl.read_history(tmp_path / "store/history.edn")) > 10
    assert (tmp_path / "store/messages.html").exists() and "started" in (
        tmp_path / "store/n2.log"
    ).read_text()
    assert cli.main(["maelstrom", *flags.split(), "--nemesis", "partition", "--format", "json", *node]) == 1
    assert json.loads(capsys.readouterr().out)["results"]["lost_count"] > 0
    assert cli.main(["maelstrom", "-w", "echo", "--bin", "false"]) == 1
    assert "exited with code 1" in capsys.readouterr().err


@pytest.mark.parametrize(
    "wrong",
    ["-w eco", "--node-count 0", "--concurrency n", "--latency -1", "--availability 2", "--rate -1",
     "--nemesis clock", "--availability all", "--test-count 0", "los=0.1", "loss=2", "word", "--nodes 3",
     "--time-limit nan", "--seed -1", "--init-timeout 0"],
)  # fmt: skip
def test_a_mistake_in_the_command_is_one_line(wrong, capsys):
    workload = [] if wrong.startswith("-w") else ["-w", "echo"]
    assert cli.main(["maelstrom", *workload, "--bin", "false", *wrong.split()]) == 2
    assert capsys.readouterr().err.count("\n") == 1


def test_the_command_names_its_own_flags_in_errors(capsys):
    assert cli.main(["maelstrom", "-w", "echo", "--init-timeout=0.05", "--bin", "sleep", "--", "1000"]) == 1
    assert "increase timeout (--init-timeout)" in capsys.readouterr().err


def test_the_page_prints_what_it_shows(monkeypatch, capsys):
    monkeypatch.chdir(GOSSIP.parents[2])
    page = Path("docs/maelstrom.md").read_text(encoding="utf-8")
    code, shown = "".join(blocks("maelstrom.md")), page.split("```text\n")[1].split("```")[0]
    code = code.replace("timers=False", f"timers=False, timeout={PATIENCE}")
    exec(code.replace('"python3"', "*PYTHON"), {"PYTHON": PYTHON})  # noqa: S102 - the page is ours
    assert capsys.readouterr().out == shown


def test_a_checkpoint_notices_a_program_that_has_changed(tmp_path):
    def sweep(script):
        (tmp_path / "node.sh").write_text(script)
        cluster = dl.Cluster([program("sh", tmp_path / "node.sh", timers=False)])
        return cluster.sweep(reps=1, executor="threads", checkpoint=tmp_path / "sweep.sqlite")

    assert sweep(INIT_OK + "read line")["handler_calls"] == sweep(INIT_OK + "read line")["handler_calls"] == 1
    with pytest.warns(dl.DistlabWarning, match="1 outdated row"):
        assert sweep(INIT_OK + "read other").reused == 0
