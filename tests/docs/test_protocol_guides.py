"""The code of the guides on faults and protocols runs as it stands, and does what they say."""

import re

import numpy as np
import pytest

import distlab as dl
from distlab.cli import main
from manual_pages import DOCS, commands, examples, run_page


def test_only_the_leader_is_missed_and_a_gray_one_stays(capsys):
    scope = run_page("failures.md", capsys)
    series = scope["run"].replay(keep="series").series["series"]
    measured = series[(series["time"] > 1) & (series["time"] < 6)]
    replies = measured["throughput"]["num"]
    low = measured["time"][replies < 0.7 * np.median(replies)]
    assert 4 <= low.min() < low.max() < 4.35
    # The first of two timeouts between 150 and 300 ms expires after 200 ms on average.
    assert scope["run"]["unavailability"] == pytest.approx(0.2, abs=0.03)
    calm, crash, gray = scope["sweep"]["success_ratio"]
    assert calm == crash == 1 > gray
    calm, crash, gray = scope["sweep"]["latency_mean"]
    assert calm < crash < gray / 3
    plans = [None, scope["crash"], scope["gray"]]
    alone = dl.sweep("consensus.raft", nodes=3, faults=plans, reps=20)
    assert alone["leaders"].round().tolist() == [1, 2, 1]


@pytest.mark.parametrize(
    ("page", "code"), [("failures.md", 0), ("reference/faults.md", 0), ("search_schedules.md", 1)]
)
def test_the_commands_run(page, code):
    assert [main(words) for words in commands(page)] == [code]


def test_recurring_pauses_and_crashes_cause_timeouts():
    lasts = {"pause": "exponential(2s)", "crash": "2s"}
    plans = [dl.faults(dl.fault(kind, node=1, every="20s", lasts=lasts[kind])) for kind in lasts]
    sweep = dl.sweep("links.rpc_ambiguity", calls=300, faults=[None, *plans], reps=5)
    calm, paused, crashed = sweep["timeout_ratio"]
    assert paused > calm and crashed > calm
    assert "server 1" in sweep.replay(point=2, rep=0, trace=True).trace.text()


def test_a_split_vote_doubles_the_outage(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    scope = run_page("traces.md", capsys)
    assert scope["worst"]["unavailability"] / scope["sweep"]["unavailability"] == pytest.approx(2, abs=0.15)
    assert main(scope["run"].recipe.split()[1:]) == 0
    assert (tmp_path / "run.html").is_file()


def test_the_search_finds_what_its_guide_shows(capsys):
    run_page("search_schedules.md", capsys)


def test_faster_gossip_makes_a_wrong_total_rarer(capsys):
    scope = run_page("python_nodes.md", capsys)
    fast, slow = scope["sweep"]["violated"].T
    assert fast[0] == slow[0] == 0 < fast[-1]
    assert (fast[1:] < slow[1:]).all() and (np.diff(slow) > 0).all()
    assert 200 <= scope["run"]["messages"] < 1000
    cost = scope["cluster"].sweep(interval=[0.05, 0.5], reps=4, executor="threads")
    assert cost["server_messages_per_op"].round(1).tolist() == [12.9, 1.3]
    found = dl.search_schedules(scope["plain"], strategy="swarm", duplicate=0)
    assert found.broken == "final_sum" and "crashes" in found.script
    # M/M/2 at 60 % load. A request waits with probability 0.45, and then at the rate 80/s.
    late = 0.55 * np.exp(-5) + 0.45 * (100 * np.exp(-4) - 80 * np.exp(-5)) / 20
    assert scope["api"].latency_mean == pytest.approx(0.01 / (1 - 0.6**2), rel=0.04)
    assert scope["api"].in_time == pytest.approx(1 - late, abs=0.005)


@pytest.mark.tier(5)
@pytest.mark.parametrize("mistake", [None, "no first phase", "no recovery", "no lock"])
def test_the_transfers_of_the_guide_are_atomic_under_crashes(mistake):
    """The witness is an audit of what the store holds after the crashes, not the nodes' own result."""
    code = next(code for code, _ in examples("python_nodes.md") if "class Bank" in code)
    code = code.partition("\ndesigns =")[0]
    old, new = {
        "no recovery": ('payee = payee["prepared"]', "pass"),
        "no lock": ("key=customer)", "100, key=customer)"),
    }.get(mistake, ("", ""))
    assert old in code
    scope = {"dl": dl}
    exec(code.replace(old, new), scope)  # noqa: S102 - the code is ours

    class Audited(scope["Bank"]):
        RESULTS = scope["Bank"].RESULTS | {"conserved": (0, 0), "transfers": []}

        async def on_write(self, request):
            if self.now < 10:
                await super().on_write(request)
                return
            if self.now > 13:
                first = request["key"] // 2 * 2
                payer, payee = await self.ask("read", first), await self.ask("read", first + 1)
                is_behind = payee["version"] < payer["version"]
                credit = payee.get("prepared", payee) if is_behind else payee
                self.record("conserved", payer["balance"] == -credit["balance"])
                self.record("transfers", payer["version"])
            self.reply(request, "error", code=11)

    crashes = "; ".join(f"kind=crash, node={k % 6}, at={k / 4}, lasts=0.15" for k in range(1, 40))
    bed = {"store": "consensus.raft", "nodes": 6, "shards": 4, "keys": 24, "read_fraction": 0, "warmup": 0}
    design = dl.setup(Audited, prepare=mistake != "no first phase")
    run = dl.run(
        "lab.testbed", model=design, faults=crashes, arrival_rate=300, timeout=0.1, duration=14, **bed
    )
    assert run.transfers_mean > 50
    assert [run.conserved == 1, run.balanced == 1] == [mistake is None] * 2


def test_the_reference_on_nodes_prints_what_it_shows(capsys):
    with pytest.warns(dl.DistlabWarning, match="ignores op_timeout, duration"):
        run_page("reference/nodes.md", capsys)


def test_the_table_of_exercises_is_true():
    """Each module, with the workloads of its cases and the classes that fail in them."""
    from distlab import exercises

    table = (DOCS / "reference/nodes.md").read_text().partition("## Exercises")[2].partition("\n## ")[0]
    rows = [line.split("|")[1:-1] for line in table.splitlines() if line.startswith("| `")]
    listed = {row[0].strip(" `"): [set(re.findall(r"`([\w-]+)`", row[k])) for k in (1, 2)] for row in rows}
    assert sorted(listed) == exercises.names()
    for name, (workloads, wrong) in listed.items():
        cases = getattr(exercises, name).CASES
        assert cases[0][2] is None, f"the first case of {name} is not its solution"
        assert workloads == {keywords.get("workload") for _, keywords, _ in cases} - {None}, name
        assert wrong == {node.__name__ for node, _, broken in cases if broken}, name


def test_the_reference_on_searches_and_replay_runs(capsys):
    scope = run_page("reference/schedules.md", capsys)
    text = (DOCS / "reference/schedules.md").read_text()
    assert f"expected value: {scope['every'].expect('timeout_ratio'):.4g}\n" in text


def test_the_scenarios_of_raft_are_listed_as_they_are():
    page = (DOCS / "reference/raft_scripts.md").read_text()
    scripts = DOCS.parent / "tests/components/raft/scripts"
    assert set(re.findall(r"`(\w+\.txt)`", page)) == {script.name for script in scripts.glob("*.txt")}


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_a_renewal_process_is_up_for_its_share(kind):
    """Share of calls answered: MTBF / (MTBF + MTTR) within four standard errors."""
    plan = dl.faults(dl.fault(kind, node=1, every="20s", lasts="exponential(2s)"))
    sweep = dl.sweep(
        "links.rpc_ambiguity", calls=4000, faults=plan, request_loss=0, reply_loss=0, crash_before=0,
        crash_after=0, timeout=0.001, service="1us", delay="1us", think_time="exponential(1s)", reps=20,
        progress=False,
    )  # fmt: skip
    share = sweep.array["success_ratio"].ravel()
    error = share.std(ddof=1) / np.sqrt(len(share))
    assert error < 0.01
    assert abs(share.mean() - 20 / 22) < 4 * error
