"""Nodes that wait work wherever nodes do: in sweeps, the swarm, the test bed, pictures and graders."""

import inspect
import linecache

import numpy as np
import pytest

import distlab as dl
import waiting_protocols
from distlab import exercises
from distlab._grading import rules
from distlab._nodes.enclosing import enclose
from distlab.exercises import abd
from distlab.lesson import Finding, Goal
from distlab.lesson.graders import fenced_storage, lease_candidate, project
from waiting_protocols import ABD, Monitor, SkipsTheWriteBack

SOURCE = inspect.getsource(waiting_protocols)
BED = "lab.testbed"
REGISTER = {"workload": "lin-kv", "cas_fraction": 0, "key_count": 1}
FAULTY = {"duration": 0.4, "heal_time": 0.1, "op_timeout": 0.05, "duplicate": 0.1, "crash_rate": 3}
QUIET_BED = {"processing": None, "node_bandwidth": None, "delay": "1ms", "warmup": 0.1, "duration": 0.5}
# The pings of n0 leave at 100, 202, 332 and 462 ms. Its peer is down for the second and the third.
WATCH = {"delay": "1ms", "duration": 0.5, "heal_time": 0, "faults": "kind=crash, node=1, at=0.15, lasts=0.25"}


def run_cell(source, monkeypatch):
    """Return the names that this code defines, as a cell of a notebook would."""
    monkeypatch.setitem(linecache.cache, "<cell>", (len(source), None, source.splitlines(True), "<cell>"))
    names = {"__name__": "__main__"}
    exec(compile(source, "<cell>", "exec"), names)  # noqa: S102 - the code is ours
    return names


# Runs and sweeps


def test_a_main_loop_counts_what_a_calculation_by_hand_does():
    run = dl.Cluster([Monitor] * 2, **WATCH).run(seed=1)
    assert (run["answered"], run["missed"]) == (2 + 1, 2)  # n1 pings once before its crash
    assert run.nodes == {"n0": {"misses": 2}, "n1": {"misses": 0}}


def test_the_register_survives_the_faults_of_its_exercise():
    cluster = exercises.cluster(abd.CASES[0], nodes=[ABD] * 3)
    runs = [cluster.run(seed=seed) for seed in (1, 2, 3)]
    assert all(run.broken is None for run in runs)  # an untested restart leaves a run undecided
    assert any(run.valid and run["success_ratio"] > 0.3 for run in runs)


@pytest.mark.parametrize(("name", "settings"), [("ABD", REGISTER | FAULTY), ("Monitor", WATCH)])
def test_the_classes_of_a_notebook_are_swept_in_processes_and_replayed(name, settings, monkeypatch):
    cluster = dl.Cluster([run_cell(SOURCE, monkeypatch)[name]] * 3, **settings)
    apart = cluster.sweep(loss=[0, 0.2], reps=2, executor="processes", threads=1)
    here = cluster.sweep(loss=[0, 0.2], reps=2, executor="threads")
    assert np.array_equal(apart.fingerprints, here.fingerprints)
    assert apart.replay({"loss": 0.2}, 1, trace=True).fingerprint == apart.fingerprints[1, 1]


def test_a_checkpoint_is_outdated_by_the_code_of_an_async_helper_alone(tmp_path, monkeypatch):
    def sweep(source):
        cluster = dl.Cluster([run_cell(source, monkeypatch)["ABD"]] * 3, **REGISTER, duration=0.1)
        return cluster.sweep(heal_time=[0.1], reps=1, executor="threads", checkpoint=tmp_path / "rows")

    first = sweep(SOURCE)
    explained = SOURCE.replace("kind, **fields):\n", 'kind, **fields):\n        """Ask all."""  # and wait\n')
    assert explained != SOURCE
    assert np.array_equal(sweep(explained).fingerprints, first.fingerprints)
    with pytest.warns(dl.DistlabWarning, match=r"outdated.*the code of ABD\.ask_majority has changed"):
        edited = sweep(SOURCE.replace("// 2 + 1", "// 2 + 2"))
    assert not np.array_equal(edited.fingerprints, first.fingerprints)


# The swarm


def test_the_swarm_finds_the_missing_write_back_and_its_line_repeats_the_failure():
    cluster = dl.Cluster([SkipsTheWriteBack] * 3, **REGISTER)
    failure = dl.search_schedules(cluster, strategy="swarm")
    assert failure.broken == "linearizable"
    assert eval(failure.call, {"dl": dl, "cluster": cluster}).script == failure.script
    assert not failure.replay(nodes=[ABD] * 3).broken


def test_the_swarm_clears_the_right_register():
    cluster = dl.Cluster([ABD] * 3, **REGISTER)
    search = dl.search_schedules(cluster, strategy="swarm", budget={"steps": 20_000})
    assert not search.broken and search.runs > 10


# The test bed


def test_a_request_takes_six_delays_like_that_of_the_state_machine():
    race = dl.sweep(BED, model=[ABD, abd.ABD], fsync=None, arrival_rate=100, reps=1, **QUIET_BED)
    assert race["latency_mean"] == pytest.approx([0.006, 0.006])
    assert race["is_linearizable"].tolist() == [1, 1]


def test_waiting_writes_share_an_fsync():
    """Without group commit, a disk would allow 100 writes a second.

    A write needs two fsyncs. Each of the five messages that servers send for it waits for at most two.
    """
    run = dl.run(
        BED,
        model=dl.setup(ABD, storage="async"),
        fsync="10ms",
        arrival_rate=600,
        read_fraction=0,
        **QUIET_BED,
    )
    assert run.success_ratio == 1
    assert 0.006 + 2 * 0.01 < run.write_latency_mean < 0.006 + 5 * 2 * 0.01


def test_the_register_stays_linearizable_while_machines_restart():
    design = dl.setup(ABD, crash_rate=3, restart="20ms")
    run = dl.run(BED, model=design, arrival_rate=300, keys=2, timeout="50ms", **QUIET_BED)
    assert run.is_linearizable == 1 and 0.5 < run.success_ratio < 1


class Slow(dl.Node):
    """Ignores the first copy of each read. For the second, it sleeps and then waits for a reply in vain."""

    def on_start(self):
        self.seen = set()

    async def on_read(self, request):
        if request.address not in self.seen:
            self.seen.add(request.address)
            return
        await self.sleep("10ms")
        try:
            await self.call(self.id, "ping", timeout="20ms")
        except TimeoutError:
            self.reply(request, "error", code=20)

    def on_ping(self, message):
        pass


def test_many_sleeps_and_timeouts_run_at_once_for_clients_that_resend():
    design = dl.setup(Slow, retry_timeout="50ms", resend="on_timeout")
    run = dl.run(BED, model=design, nodes=1, arrival_rate=2000, read_fraction=1, fsync=None, **QUIET_BED)
    assert run.success_ratio == 1
    assert run.latency_mean == pytest.approx(0.05 + 0.002 + 0.01 + 0.02)


# Graders


def grade_together_and_apart(judge, name, more_source=""):
    """Return what `judge` makes of a class in this process, and of the same class in a learner's process."""
    results = []

    def grader(node):
        results.append(judge(node))
        return Finding(Goal("Runs", True))

    rule = rules.Rule(grader, "task", "task.answer(f)", ["import distlab as dl"])
    for grade in (rules.grade_together, rules.grade_code):
        verdict = grade(rule, [f"{SOURCE}\n{more_source}\nf = {name}"], [])
        assert verdict["result"] == "right", verdict
    return results


@pytest.mark.parametrize(
    ("name", "settings", "valid"), [("ABD", REGISTER | FAULTY, True), ("Monitor", WATCH, None)]
)
def test_a_handed_in_class_makes_the_same_run_in_a_process_of_its_own(name, settings, valid):
    def judge(node):
        class Wrapped(enclose(node)):
            def on_message(self, message):
                self.last_type = message.type
                super().on_message(message)

        run = dl.Cluster([node, Wrapped, node], **settings).run(seed=1)
        return run.valid, run["messages"], run["latency_mean"].hex(), run.nodes

    together, apart = grade_together_and_apart(judge, name)
    assert together == apart
    assert together[0] is valid  # a monitor has nothing that could be checked


MISTAKEN = """
class Mistaken(Monitor):
    async def on_start(self):
        self.misses = 0
        if self.params.mistake == "task":
            self.auditor = self.create_task(self.audit())
        if self.params.mistake == "await":
            self.sleep(1)
        if self.params.mistake == "restart":
            self.persist("misses")
        if self.params.mistake == "none":
            self.send(self.id, "hello")
        await self.sleep(100)

    def on_hello(self, message):
        self.misses += 1
        self.persist("misses")

    async def audit(self):
        raise AssertionError("the books are wrong")
"""


@pytest.mark.tier(1)
def test_a_handed_in_class_fails_for_the_same_mistakes_in_a_process_of_its_own():
    words = {"task": "the books are wrong", "await": "without await", "restart": "before its first wait"}

    def judge(node):
        for mistake, text in words.items():
            with pytest.raises(dl.NodeError, match=text):
                dl.Cluster([node] * 2, mistake=mistake, **WATCH).run()
        return dl.Cluster([node] * 2, mistake="none", **WATCH).run().broken is None

    assert grade_together_and_apart(judge, "Mistaken", MISTAKEN) == [True, True]


class Store(dl.Node):
    """Stage 2 of the project: the whole store is one register of the service lin-kv."""

    async def ask(self, body):
        return await self.call("lin-kv", body, key="root", timeout="20ms")

    async def on_message(self, request):
        while True:
            try:
                old = (await self.ask({"type": "read"})).get("value", {"data": {}, "last": {}})
                new, reply = self.execute(old, request)
                swap = {"type": "cas", "from": old, "to": new, "create_if_not_exists": True}
                if new == old or (await self.ask(swap)).type == "cas_ok":
                    break
            except TimeoutError:
                pass
        if reply is not None:
            self.reply(request, reply[0], **reply[1])

    def execute(self, root, request):
        """Return the register after the request, and the type and fields of the reply."""
        client, number = request.address
        last_number, last_reply = root["last"].get(client, (-1, None))
        if number <= last_number:
            return root, last_reply if number == last_number else None
        key = str(request["key"])
        data = root["data"]
        if request.type != "write" and key not in data:
            reply = ["error", {"code": 20}]
        elif request.type == "read":
            return root, ["read_ok", {"value": data[key]}]
        elif request.type == "cas" and data[key] != request["from"]:
            reply = ["error", {"code": 22}]
        else:
            data = data | {key: request["value" if request.type == "write" else "to"]}
            reply = [f"{request.type}_ok", {}]
        return {"data": data, "last": root["last"] | {client: [number, reply]}}, reply


def test_the_project_accepts_a_store_that_calls_its_service():
    finding = project.store(Store)
    assert finding.ok, finding.note


CANDIDATE = """
class Candidate(dl.Node):
    async def on_start(self):
        self.until = 0
        self.version, self.since = None, 0
        await self.sleep((0, 1))
        while True:
            self.send("n0", "read")
            await self.sleep(1)

    def on_record(self, message):
        if message["version"] != self.version:
            self.version, self.since = message["version"], self.now
        if message["owner"] in (None, self.id) or self.now - self.since >= 10:
            self.send("n0", "swap", version=self.version, sent=self.now)

    async def on_swapped(self, message):
        await self.sleep("1ms")
        self.until = message["sent"] + {lease}
"""


@pytest.mark.parametrize(("lease", "is_right"), [(8, True), (12, False)])
def test_a_grader_that_wraps_the_handlers_sees_what_changes_after_a_wait(lease, is_right, monkeypatch):
    candidate = run_cell("import distlab as dl" + CANDIDATE.format(lease=lease), monkeypatch)["Candidate"]
    finding = lease_candidate.grader(candidate)
    assert finding.ok == is_right
    assert is_right or "both act as the owner" in finding.note


def test_an_enclosed_main_loop_restarts_with_what_it_has_persisted():
    class Lives(dl.Node):
        async def on_start(self):
            self.lives = 0
            await self.sleep(0)
            self.lives += 1
            self.persist("lives")
            await self.sleep(1)

    class Wrapped(enclose(Lives)):
        def on_start(self):
            super().on_start()
            self.seen = self.lives

    crashes = dl.faults(*(dl.fault("crash", node=number, at=0.1, lasts=0.1) for number in range(2)))
    run = dl.Cluster([Lives, Wrapped], faults=crashes).run(seed=1)
    assert run.nodes == {"n0": {"lives": 2}, "n1": {"lives": 2, "seen": 0}}


@pytest.mark.parametrize("name", ["ABD", "Monitor"])
def test_a_grader_of_all_schedules_says_the_same_to_a_handed_in_class(name):
    together, apart = grade_together_and_apart(lambda node: fenced_storage.grader(node).note, name)
    assert together == apart and "is async" in together


# Traces and pictures


def test_traces_scenes_and_schedules_speak_of_sleeps_timeouts_and_calls():
    def never_misses(nodes):
        assert not any(node.misses for node in nodes.values())

    cluster = dl.Cluster([Monitor] * 2, **WATCH)
    run = cluster.run(seed=1, trace=True)
    lines = [line.partition("] ")[2] for line in run.trace.text().splitlines()]
    assert {
        "n0 sleeps in on_start until 100.000 ms",
        "n0 ends its sleep in on_start",
        "n0 > ping to n1 (call 1)",
        "n0 < pong from n1 (answers call 1)",
        "n0 times out on ping",
    } <= set(lines)
    assert "caption: n0 times out on ping." in dl.lesson.walk(run).listing()
    assert "answers call 1" in run.diagram().data()["texts"].values()
    failure = dl.search_schedules(dl.Cluster([Monitor] * 2, invariants=[never_misses]), strategy="swarm")
    assert [step[3:] for step in failure.steps] == [
        "ends its sleep in on_start",
        "times out on ping: misses = 1",
    ]
