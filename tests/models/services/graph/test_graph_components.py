"""The graph's side of systems, with examples/components/store.c as a component that never fails."""

import ctypes
import shlex
import subprocess
import sys
from collections import Counter
from pathlib import Path

import numpy as np
import pytest

import distlab as dl

ROOT = Path(__file__).resolve().parents[4]
INVOKE, OK = 0, 1
LOSSY = {"loss": 0.1, "delay": "exponential(5ms)", "timeout": "40ms"}
RETRIED = {"max_attempts": 3}
pytestmark = [
    pytest.mark.may_warn("overload"),
]


@pytest.fixture(scope="module", autouse=True)
def _store(tmp_path_factory):
    path = tmp_path_factory.mktemp("component") / "store.so"
    flags = subprocess.check_output(
        [sys.executable, "-m", "distlab", "config", "--cflags", "--libs"], text=True
    )
    strict = ["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror"]
    subprocess.run(
        ["cc", ROOT / "examples/components/store.c", *strict, *shlex.split(flags), "-o", path], check=True
    )
    library = ctypes.CDLL(str(path))
    dl.register(ctypes.addressof(ctypes.c_char.in_dll(library, "example_store")))


def store(access_time="2ms", **cells):
    return {"model": f"example.store(access_time={access_time})", "workers": 100} | cells


def run(topology, **changes):
    usual = {"jobs": 4000, "keys": 3, "read_fraction": 0.5, "warmup_fraction": 0, "seed": 1}
    return dl.run("services.graph", topology=topology, **usual | changes)


def api(callees="db", **cells):
    return {"calls": callees, "service": "1ms", "workers": 1000} | cells


@pytest.mark.parametrize(
    "db",
    [
        {},
        {"workers": 1, "queue": 3} | RETRIED,
        LOSSY | RETRIED,
        {"hedge_after": "1ms", "hedge_cancel": False},
    ],
)
@pytest.mark.exact_rows
def test_a_component_is_called_like_a_plain_service_with_the_same_time(db):
    plain = run({"api": api(), "db": {"service": "2ms", "workers": 100} | db}, arrival_rate=400)
    own = run({"api": api(), "db": store(**db)}, arrival_rate=400)
    for name in ("latency_mean", "latency_p99", "success_ratio", "amplification", "saturation"):
        assert own[name] == pytest.approx(plain[name], rel=1e-9), name
    assert (
        0 <= own["duplicates"] - plain["duplicates"] <= 3
    )  # a system also finishes what is under way at the end
    assert own["wasted_work"] == pytest.approx(plain["wasted_work"], abs=2e-3) and own["violations"] == 0


def test_retries_make_the_history_of_a_linearizable_store_not_linearizable():
    once, again = (
        run(
            {"api": api(max_attempts=1), "db": store(**LOSSY, max_attempts=n)},
            check_history=True,
            keep="history",
        )
        for n in (1, 3)
    )
    assert (once["is_linearizable"], once["effects_duplicated"]) == (1, 0)
    assert again["is_linearizable"] == 0 and again["effects_duplicated"] > 0
    assert dl.check_linearizable(once.history).valid and not dl.check_linearizable(again.history).valid


def test_a_history_without_an_answer_has_no_verdict():
    assert run({"db": store("2s")}, timeout="1s", check_history=True, jobs=50).is_linearizable == "unknown"


def effects_by_hand(result):
    """Duplicated and late writes at the last row, from the spans and the users' history."""
    spans, history = result.table("spans"), result.table("history")
    calls = history[history["type"] == INVOKE]  # that of trace k is row k - 1
    replies = {row["value"]: row["time"] for row in history[(history["type"] == OK) & (history["f"] == 1)]}
    done = spans[(spans["service"] == spans["service"].max()) & np.isfinite(spans["finished"])]
    applied, latest, late = Counter(), Counter(), 0
    for call in calls[np.sort(done, order="finished")["trace"].astype(int) - 1]:
        if call["f"] == 1:
            late += not applied[call["value"]] and replies.get(call["value"], np.inf) < latest[call["key"]]
            applied[call["value"]] += 1
            latest[call["key"]] = max(latest[call["key"]], call["time"])
    return applied.total() - len(applied), late


def test_duplicates_agree_with_a_count_from_the_spans():
    result = run({"api": api(), "db": store(**LOSSY)}, **RETRIED, keep=["spans", "history"], span_sampling=1)
    assert (result["effects_duplicated"], result["effects_out_of_order"]) == effects_by_hand(result)
    assert result["effects_duplicated"] == result["db.effects_duplicated"] > 100


def test_the_share_of_late_writes_is_that_of_the_closed_form():
    # A write is late if a later one of its key overtakes it on its exponential way to the sink. With n writes
    # in a mean delay, none does so with the probability e^n * integral of u^n e^(-n u) over (0, 1).
    n, u = 100 * 0.02, np.linspace(0, 1, 10_001)
    sink = {"service": "exponential(20ms)", "workers": 1000}
    result = run(
        {"db": store("1us", calls="sink"), "sink": sink},
        keys=1,
        read_fraction=0,
        arrival_rate=100,
        jobs=50_000,
    )
    in_order = np.trapezoid(u**n * np.exp(n * (1 - u)), u)
    assert result["effects_out_of_order"] / 50_000 == pytest.approx(1 - in_order, abs=0.01)


def test_a_backlog_drains_or_counts_as_pending():
    slow = {
        "db": store(calls="sink"),
        "sink": {"service": "20ms", "workers": 1, "timeout": None, "queue": None},
    }
    load = {"read_fraction": 0, "arrival_rate": 100, "interarrival": "1s", "jobs": 1000}
    drained, cut = run(slow, **load), run(slow, **load, drain_time=2)
    assert (drained["effects_lost"], drained["effects_pending"], drained["acknowledged_writes"]) == (
        0,
        0,
        1000,
    )
    assert cut["effects_lost"] == 0 and cut["effects_pending"] == pytest.approx(1000 - 12 * 50, abs=1)


DROPS = {"drops": {"model": "messaging.queue(max_deliveries=1)", "calls": "sink"}}
DROPS |= {"sink": {"error_probability": 0.3, "max_attempts": 1}}


def test_a_backlog_hides_no_loss_on_another_way():
    slow = {"model": "messaging.queue(consumers=1, service=100ms)"}
    result = run({"api": api(["drops", "slow"]), "slow": slow} | DROPS, read_fraction=0, drain_time=1)
    assert result["sink.effects_lost"] == pytest.approx(0.3 * 4000, rel=0.08)
    assert result["sink.effects_pending"] == 0 and result["slow.effects_pending"] > 3000


def test_waiting_for_as_many_replies_as_calls_skips_nothing():
    ways = {"api": api(["drops", "db"], call_order="parallel"), "db": store()} | DROPS
    lost = [run(ways, read_fraction=0, **{"api.wait_for": n})["effects_lost"] for n in (None, 2, 1)]
    assert lost[0] == lost[1] > 1000 and lost[2] == 0


def test_all_requests_are_writes_if_no_read_can_reach_a_component():
    chain = {"api": api("log"), "log": {"model": "messaging.partitioned_log", "calls": "db"}, "db": store()}
    assert run(chain, read_fraction=None, jobs=500)["acknowledged_writes"] == 500
    divided = run({"api": api(), "db": store(called_for="writes")}, read_fraction=None)
    assert divided["acknowledged_writes"] == pytest.approx(400, rel=0.15)
    with pytest.raises(ValueError, match="check_history has no effect unless reads reach"):
        run(chain, check_history=True, jobs=500)


def test_a_service_that_nobody_calls_is_named():
    with pytest.warns(dl.DistlabWarning, match="api: no request reaches it"):
        run({"db": store(), "api": api()}, jobs=100)


@pytest.mark.filterwarnings("error")
def test_a_closed_load_is_not_taken_for_faster_than_its_first_service():
    system = {"api": {"calls": "db"}, "db": "replication.leader_follower_store"}
    result = dl.run("services.graph", topology=system, load="closed", clients=20, think_time="1ms", jobs=4000)
    assert result["db.lag_p99"] < 0.1


def test_a_write_that_may_skip_its_store_is_neither_acknowledged_nor_lost():
    result = run({"api": api(), "db": store(call_probability=0.5)}, check_history=True, read_fraction=0.8)
    assert (result["is_linearizable"], result["effects_lost"]) == (1, 0)
    assert result["acknowledged_writes"] == pytest.approx(4000 * 0.2 * 0.5, rel=0.15)


def test_reads_and_writes_can_take_different_ways():
    ways = {
        "api": api(["commands", "queries"]),
        "commands": store(calls="view", called_for="writes"),
        "queries": {"calls": "view", "called_for": "reads", "service": "1ms"},
        "view": store(delay="50ms"),
    }
    result = run(ways, check_history=True, users=2, arrival_rate=20)
    assert result["commands.accesses"] == result["acknowledged_writes"] and result["view.accesses"] == 4000
    assert result["effects_lost"] == result["effects_duplicated"] == 0


def test_changes_as_text_reach_the_model_in_a_cell():
    text = dl.setup("services.graph", "topology.db.access_time*=3", topology={"db": store()})
    assert run(text.removeprefix("services.graph(topology=(").removesuffix("))"))[
        "latency_mean"
    ] == pytest.approx(0.006)


@pytest.mark.parametrize(
    ("topology", "changes", "text"),
    [
        (
            {"db": "queueing.station"},
            {},
            "db: queueing.station cannot be a component; these can: .*example.store",
        ),
        ({"db": "example.store(keys=5)"}, {}, "leave out keys of example.store"),
        ({"db": store(replicas=2)}, {}, "needs replicas = 1"),
        ({"db": store()}, {"faults": "kind=crash, target=random, rate=1"}, "does not reach into components"),
        ({"db": {"called_for": "reads"}}, {}, "needs a service that is a model"),
        ({f"db{k}": store() for k in range(17)}, {}, "at most 16 rows"),
    ],
)
def test_what_cannot_work_is_refused_before_anything_runs(topology, changes, text):
    with pytest.raises(ValueError, match=text):
        run(topology, jobs=10**9, **changes)
