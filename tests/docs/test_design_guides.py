"""The code of the guides on designs runs as it stands, and does what they say."""

import re
import shlex
import shutil
import warnings

import numpy as np
import pytest

import distlab
from distlab._plots.painter import GID
from manual_pages import DOCS, blocks, commands, run_page

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")


@pytest.mark.parametrize("page", ["reference/gate.md", "reference/transactions.md"])
def test_pages_print_what_they_show(page, monkeypatch, capsys):
    monkeypatch.chdir(DOCS.parent)
    run_page(page, capsys)


def test_each_change_of_the_shop_fails_one_line_of_the_gate(monkeypatch, capsys):
    monkeypatch.chdir(DOCS.parent)
    gate = run_page("gate.md", capsys)["gate"]
    assert list(gate.verdicts().values()) == ["pass"] * 7
    assert [gate.open_lines(design) for design in gate.designs] == [[], ["retry_storm"], ["overload"]]
    assert gate._repr_html_().count("✗ fail</span>") == 2


def test_the_bucket_adds_a_tenth_to_the_load(capsys):
    with pytest.warns(distlab.SettlingWarning, match="at point 2") as told:
        scope = run_page("policies.md", capsys)
    assert len(told) == 1
    plain, bucket = scope["errors"].mean("attempts_per_request")
    assert plain[-1] == 3 and max(bucket) == pytest.approx(1.1, abs=0.02)
    one, two = scope["balancers"].mean("latency_p99")
    assert two / one == pytest.approx(0.5, abs=0.1)


def test_blocking_moves_the_queue_upstream(capsys):
    full = run_page("queueing.md", capsys)["full"]
    rejecting, blocking = full.mean("response")
    assert blocking[-1] > 2 * rejecting[-1]
    assert (full.mean("loss")[0] > 0).all() and (full.mean("loss")[1] == 0).all()


def test_an_even_number_of_nodes_is_worse(capsys):
    minutes = run_page("quorums.md", capsys)["sizes"].mean("downtime_per_year") / 60
    assert list(minutes[[2, 4]].round()) == [157, 5] and all(minutes[1::2] > minutes[:-1:2])
    assert minutes[:-2] / minutes[2:] == pytest.approx(30, abs=4)


def check_the_price_of_reads(scope):
    """Compare the first picture and the table of "Which design?" with their text."""
    for column in ("throughput", "latency_p99"):
        _, raft_lease, paxos_lease, raft_log, paxos_log, _ = scope["loads"][column]
        assert paxos_lease == pytest.approx(raft_lease, rel=0.04)
        assert paxos_log == pytest.approx(raft_log, rel=0.04)
    stale, *_, quorum = scope["loads"]["throughput"][:, -1]
    assert stale > 10_000 and quorum == pytest.approx(2000, rel=0.05)
    limits = scope["limits"]
    assert 1000 * limits["latency_p50"][:, 0] == pytest.approx([1.2, 1.2, 2.5, 3.7, 3.7], rel=0.03)
    assert limits["throughput"][:, 1] == pytest.approx([12_000, 4800, 4600, 4500, 4700], rel=0.03)
    assert str(limits.sel(clients=200)).count("processor of node 0") == 5
    full_load = {**scope["bed"], "clients": 200, "duration": "2s"}
    others = distlab.sweep("lab.testbed", model=["etcd", "replication.leaderless_quorum_kv"], **full_load)
    assert others["throughput"] == pytest.approx([7600, 2 * quorum], rel=0.07)


def check_the_causes(cut):
    """Compare the section "Why did a run go as it did?" with the sweep that it explains."""
    picture = cut.sel(model="primary, async").plot(x="time", y="lag")
    (lag,) = [line for line in picture.axes.lines if line.get_gid() == GID]
    assert np.interp([2.5, 4.2, 4.8], *lag.get_data()) == pytest.approx([0, *[cut["lost"][1]] * 2], abs=1)
    section = (DOCS / "which_design.md").read_text().partition("| to see | use |")[2].partition("\n## ")[0]
    series_row, *other_rows = section.strip().splitlines()[1:]
    for name in re.findall(r'"(\w+)"', series_row):
        assert cut.sel(model="Raft").plot(x="time", y=name).axes.lines
    for row in other_rows:
        assert eval(row.split("`")[1], {"cut": cut}) is not None


def check_the_shards(capacity):
    """A store is full when its busiest machine gets 1000 reads a second."""
    even, skewed, crashed = (sweep["throughput"] for sweep in capacity.values())
    assert even == pytest.approx([1000, 3000, 6000, 6000], rel=0.04)
    popularity = 1 / np.arange(1, 1201)
    busiest = np.array([popularity[::machines].sum() for machines in (1, 3, 6, 6)]) / popularity.sum()
    assert skewed == pytest.approx(1000 / busiest, rel=0.05)
    # A survivor leads two of six groups, or at most seven of thirty.
    assert crashed[2] == pytest.approx(3000, rel=0.05) and 0.95 * 1000 * 30 / 7 < crashed[3] < 5000


def test_the_fastest_design_loses_writes(capsys):
    from distlab import cli

    scope = run_page("which_design.md", capsys)
    check_the_price_of_reads(scope)
    places = scope["places"]
    round_trips = [0.150 + 0.012, 0.150, 0.150 + 0.012, 2 * 0.140]
    assert places["tokyo.write_latency_mean"] == pytest.approx(round_trips, abs=0.004)
    assert places["tokyo.read_latency_mean"] == pytest.approx([0.170, 0.001, 0.001, 2 * 0.140], abs=0.003)
    cut = scope["cut"]
    assert cut["lost"] == pytest.approx([0, 50, 0, 0], rel=0.15)
    assert list(cut["stale_fraction"] > 0) == [False, True, True, False]
    assert cut["unavailability"][0] < 0.5 and cut["unavailability"][2] == pytest.approx(2, abs=0.15)
    check_the_causes(cut)
    inputs_per_write = np.array([[3, 5, 7, 9], [2, 3, 4, 5], [2, 2, 2, 2]])
    capacities = np.array([sweep["throughput"] for sweep in scope["leaders"].values()])
    assert capacities == pytest.approx(1 / (inputs_per_write * 200e-6), rel=0.05)
    check_the_shards(scope["capacity"])
    (command,) = commands("which_design.md")
    assert cli.main(command) == 0


def test_isolation_costs_throughput_only_with_hot_rows(capsys):
    scope = run_page("transactions.md", capsys)
    weak, *strong = scope["sweep"].mean("throughput")
    for share in strong / weak:
        assert 0.95 < share[0] < 1 and share[-1] == pytest.approx(0.55, abs=0.02)
    run = scope["run"]
    assert (run.interleavings, run.conflict_serializable, run.admitted, run.g2_item) == (20, 5, 20, 18)
    assert distlab.run("transactions.engine", script=scope["skew"], isolation="ssi").anomalous == 0
    assert distlab.anomaly_matrix({"newer": scope["newer"]}).cells["newer"]["P4"] == "prevented"
    assert scope["scans"].abort_fraction > 0.75 > 2 * scope["index"].abort_fraction


# The page's questions from the command line, with the user's files and with a preset on the test bed.
COMMANDS_FOR_QUESTIONS = """\
run quorum.probabilistic_staleness n=3 r=1 w=1 t=10ms write_round_trip=@replicas.csv:write_ms \
    read_round_trip=@replicas.csv:read_ms
run sharding.hash_placement cluster=@before.csv cluster_after=@after.csv vnodes=16 keys=20000 --table nodes
sweep queueing.station nodes=2,3,4 service=@durations.csv:elapsed_ms arrival_times=@access.log jobs=100000
sweep lab.testbed model=cassandra model.r=1,2 model.w=1,2 timeout=2s arrival_rate=500 \
    "faults=kind=crash, node=0, at=5s"
sweep consensus.raft election_timeout=150ms,300ms,600ms election_spread=none leader_crash=4 warmup=3 \
    duration=7 fsync="lognormal(median=2ms, p99=200ms)" --reps=2 --columns leader_losses,leaderless
""".splitlines()


def test_the_page_of_questions_runs(tmp_path, monkeypatch, capsys):
    from distlab import cli

    monkeypatch.chdir(tmp_path)
    shutil.copytree(DOCS.parent / "examples/whatif", "examples/whatif")
    rng = np.random.default_rng(1)
    times = np.cumsum(rng.exponential(1 / 80, 3000)) * np.timedelta64(10**9, "ns")
    times = times + np.datetime64("2026-01-01", "ns")
    (tmp_path / "access.log").write_text("".join(f"{time} GET /\n" for time in times))
    took = "".join(f"{x:.3f}\n" for x in rng.lognormal(1.6, 1, 2000))
    (tmp_path / "durations.csv").write_text("elapsed_ms\n" + took)
    trips = "".join(
        f"{w:.3f},{r:.3f}\n" for w, r in zip(*rng.lognormal([[2], [1]], 1, (2, 2000)), strict=True)
    )
    (tmp_path / "replicas.csv").write_text("write_ms,read_ms\n" + trips)
    for name, count in (("before.csv", 6), ("after.csv", 9)):
        (tmp_path / name).write_text(
            "name,weight,zone\n" + "".join(f"n{k},1,{k % 3}\n" for k in range(count))
        )
    for explained in ("lab.testbed.*void the guarantee", "preset etcd:.*is left out"):
        warnings.filterwarnings("ignore", explained)
    scope = {}
    for block in blocks("questions.md"):
        exec(block.replace("duration=600", "duration=60"), scope)  # noqa: S102 - the page is ours
    assert scope["answer"].value == 9 and scope["answer"].sweep.ci("latency_p99")[1, 1] < 0.08
    assert scope["sweep"]["leader_losses"][0] > scope["sweep"]["leader_losses"][-1]
    assert scope["plans"]["moved"] == pytest.approx([2 / 3, 1 / 3, 1 / 3], abs=0.05)
    one, quorum = scope["seen"]["stale_fraction"]
    assert one[2].min() > 0.05 and not quorum.any()
    failed = 1 - scope["seen"]["success_ratio"]  # by level, fault and load
    assert failed[:, 0].max() < 0.001 and not failed[0, 2].any()
    assert failed[1, 2] == pytest.approx([0.01, 0.001], rel=0.5)
    lost, *kept = scope["waits"]["lost"]
    assert 5 < lost < 7 and not any(kept)
    assert scope["waits"]["write_latency_p99"] == pytest.approx([0.003, 0.023, 0.023], abs=0.0005)
    at_once = [percent[:2].mean() for _, percent in scope["stale"].values()]
    assert at_once == pytest.approx([200 / 3, 100 / 6], abs=5)
    assert scope["recorded"].mean("latency_p99")[0] > scope["poisson"].mean("latency_p99")[0]
    assert list(scope["servers"]) == [14, 111, 1034]
    assert scope["rush"].latency_max == pytest.approx((50 - 40) * 600 / 40, rel=0.1)
    assert list(scope["pods"]["success_ratio"].round(2)) == [0.95, 0.99]
    assert list(scope["pods"]["latency_p99"].round(1)) == [0.9, 0.2]
    assert list((scope["backlog"]["drain_time"] / 60).round()) == [5, 2]
    assert set(scope["spread"].array["latency_mean"].round(3).flat) == {0.013, 0.025, 0.131}
    for command in [*commands("questions.md"), *map(shlex.split, COMMANDS_FOR_QUESTIONS)]:
        assert cli.main(command) == 0
    told = capsys.readouterr().out
    assert "nodes = 9: latency_p99 is " in told and "leader_losses" in told


def test_a_retry_budget_puts_off_the_collapse(capsys):
    scope = run_page("rare_events.md", capsys)
    plain, budget = scope["risk"].mean_time.value.T
    assert all(budget > 100 * plain) and all(np.diff(plain) < 0)
    assert (plain[0] / 60, budget[0] / 86400 / 365) == pytest.approx((45, 45), rel=0.3)
    assert scope["point"].example["success_ratio"] < 0.5
    stages = scope["point"].stages
    assert stages["level"][-2] <= stages["level"][-1] / 2
    assert stages["probability"][-1] > stages["probability"][-2] / 2  # so the line ends nearly flat
    steps = np.diff(np.log10(scope["overflow"].mean_time.value))
    assert steps == pytest.approx(3, abs=0.25)
