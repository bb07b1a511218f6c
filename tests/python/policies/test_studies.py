"""Studies take a policy as a setting or a choice, its arguments as factors, and its counters as goals.

With errors of probability p and n attempts, a request fails with probability p^n. That is the second witness.
"""

import pickle

import numpy as np
import pytest

import distlab as dl
from distlab._gate.page import page
from distlab.policies.eviction import LRU, sampled

GRAPH = "services.graph"
FLAKY = {"error_probability": 0.5, "jobs": 300, "max_attempts": 1, "workers": 64, "warmup_fraction": 0}
pytestmark = pytest.mark.may_warn("event: counters of policies are not kept")


class Stubborn:
    counters = ("abandoned",)

    def __init__(self, tries=2, pause="10ms"):
        self.attempts, self.tries, self.pause, self.abandoned = range(tries), tries, pause, 0

    def retry(self, attempt):
        if attempt in self.attempts:
            return self.pause
        self.abandoned += 1
        return None


def never():
    return None


def once(attempt):
    return 0 if attempt == 1 else None


def test_solve_finds_a_whole_argument_by_a_counter(tmp_path):
    call = {"vary": "retry.tries", "between": (1, 6), "column": "abandoned", "target": "<= 28", "reps": 4}
    for _ in range(2):
        found = dl.solve(GRAPH, retry=Stubborn, checkpoint=tmp_path, **call, **FLAKY)
        assert found.value == 4 and "retry.tries = 4" in str(found)


def test_solve_finds_a_time_of_one_service():
    system = {
        "topology": "name=web, calls=db, error_probability=0; name=db",
        "db.retry": Stubborn,
        "service": "1ms",
    }
    call = {
        "vary": "db.retry.pause",
        "between": ("1ms", "200ms"),
        "column": "latency_mean",
        "target": "35.7ms",
        "goals": "success_ratio >= 50%",  # a quarter fails both attempts; the target is that of the rest
    }
    found = dl.solve(GRAPH, reps=3, **call, **system, **FLAKY)
    assert found.value == pytest.approx(0.1, rel=0.1) and " ms" in repr(found)


def test_sensitivity_and_regions_blame_the_right_argument():
    vary = {"retry.tries": (1, 5), "retry.pause": ("1ms", "20ms", "log")}
    study = dl.sensitivity(GRAPH, retry=Stubborn, vary=vary, column="abandoned", points=32, **FLAKY)
    text = str(study)
    assert text.index("retry.tries") < text.index("retry.pause") and "@" not in text
    swept = dl.sample(GRAPH, retry=Stubborn, vary=vary, points=64, reps=1, **FLAKY)
    assert set(swept.aux["retry.tries"][1]) == {1, 2, 3, 4, 5}
    assert "retry.tries" in str(dl.failure_region(swept, "abandoned < 55"))


def test_optimise_chooses_among_policies_of_which_one_has_the_argument(tmp_path):
    vary = {"retry": ["backoff", Stubborn, never, once], "retry.tries": (1, 5)}
    best = dl.optimise(GRAPH, vary=vary, cost="retry.tries", goals="success_ratio > 82%", **FLAKY)
    assert (best.settings["retry"], best.settings["retry.tries"]) == (Stubborn, 3)
    prices = "{backoff: 0, never: 1, once: 2, Stubborn: 3}[retry]"
    best = dl.optimise(
        GRAPH, vary=vary, cost=prices, goals="success_ratio > 65%", checkpoint=tmp_path, **FLAKY
    )
    assert best.settings["retry"] is once and dl.run(GRAPH, **best.settings).success_ratio > 0.65
    assert str(pickle.loads(pickle.dumps(best))) == str(best)
    with pytest.raises(ValueError, match="abandoned is not a counter of a built-in policy"):
        dl.optimise(GRAPH, vary=vary, cost="abandoned", **FLAKY)


def test_fit_finds_the_argument_behind_measurements():
    errors = np.array([0.4, 0.5, 0.6, 0.8])
    data = {"error_probability": errors, "abandoned": 300 * errors**3}
    found = dl.fit(GRAPH, data, vary={"retry.tries": (1, 6)}, retry=Stubborn, jobs=300, workers=64, reps=8)
    assert found.settings["retry.tries"] == 3


def test_a_what_if_changes_arguments_and_policies():
    base = {"model": GRAPH, "parameters": FLAKY | {"retry": Stubborn, "retry.tries": 3}}
    variants = [{"retry.tries": 1}, {"retry": once}, {"retry": "backoff"}, {"retry": Stubborn(4)}]
    found = dl.whatif(base, variants, reps=4, asserts="retry.tries=1: abandoned > 2 * base")
    assert found.labels == ["retry.tries=1", "retry=once", "retry=backoff", "retry=Stubborn(tries=4)"]
    assert found.sweep.mean("success_ratio") == pytest.approx([7 / 8, 1 / 2, 3 / 4, 1 / 2, 15 / 16], abs=0.04)
    assert "abandoned" in found.metrics and "@" not in found.summary()


FILE = """[parameters]
jobs = 300
keys = 100
retry = "Stubborn(tries=1)"
[services.balancer]
calls = ["cache"]
[services.cache]
model = "caching.tier"
capacity = 10
policy = "sampled"
calls = ["db"]
[services.db]
error_probability = 0.5
retry.tries = 2
[variants.tuned]
balancer.workers = 9
retry.pause = "1ms"
db.retry.tries = 4
cache.policy.samples = 1
"""


def test_a_file_names_policies_and_never_runs_code(tmp_path):
    dl.policy(Stubborn)
    path = tmp_path / "shop.toml"
    path.write_text(FILE)
    found = dl.whatif(path, reps=3, metrics=["db.abandoned"])
    assert found.ratio("db.abandoned")[0] == pytest.approx(1 / 4, abs=0.1)
    assert [found.base.setting(name) for name in ("db.retry.tries", "cache.policy.samples")] == [2, 5]
    assert "(tries=4, pause=0.001s)" in found.sweep.recipe(1, 0) and "samples=1" in found.sweep.recipe(1, 0)
    path.write_text(FILE.replace("db.retry.tries", "db.retry.trys"))
    with pytest.raises(ValueError, match=r"line 18.*known: tries"):
        dl.whatif(path)
    (tmp_path / "mine.py").write_text("raise SystemExit")
    path.write_text(FILE.replace("Stubborn(tries=1)", f"{tmp_path.as_posix()}/mine.py:Mine"))
    with pytest.raises((ValueError, KeyError), match="line 4"):
        dl.whatif(path)


def test_a_campaign_tests_a_counter():
    call = {"subject": dl.setup(GRAPH, retry=Stubborn, **FLAKY), "fault": "retry.tries=1", "runs": 6}
    rows = dl.run("lab.fault_campaign", metric="abandoned", keep="evidence", **call).table("evidence")
    means = [rows["value"][rows["treated"] == side].mean() for side in (False, True)]
    assert means == pytest.approx([75, 150], rel=0.1)
    with pytest.raises((KeyError, ValueError), match="no policy has the counter godput.*goodput"):
        dl.run("lab.fault_campaign", metric="godput", **call)


def test_the_gate_bounds_a_counter_and_advises_the_policy():
    system = dl.setup(GRAPH, retry=Stubborn, jobs=300, arrival_rate=50, workers=64)
    lines = {"flaky": {"fault": "error_probability=0.5", "bound": "abandoned < 110"}}
    gate = dl.readiness_gate(
        system, {"meek": {"retry.tries": 1}}, lines=lines, only=["retry_storm", "flaky"], reps=4
    )
    assert [one.verdict for one in gate.results if one.line == "flaky"] == ["pass", "fail"]
    assert "Look at your policy Stubborn." in page(gate)


def test_miss_ratios_compare_own_policies_with_built_in_ones():
    policies = ["lru", LRU, "random", dl.policy(sampled, samples=1)]
    found = dl.miss_ratios(policies=policies, capacities=[5, 20], keys=100, request_count=1000).miss_ratio
    assert found["LRU"].tolist() == found["lru"].tolist() != found["random"].tolist()
    assert found["sampled(samples=1)"].tolist() == found["random"].tolist()


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_miss_ratios_do_not_warn_that_the_largest_cache_evicts_nothing():
    assert dl.miss_ratios([1, 2, 3] * 9, policies=LRU).miss_ratio["LRU"][-1] == pytest.approx(1 / 9)


def test_an_enumeration_expects_a_counter():
    every = dl.enumerate(
        "links.rpc_ambiguity",
        retry=Stubborn,
        calls=1,
        request_loss=0.5,
        reply_loss=0.5,
        crash_before=0,
        crash_after=0,
        **{"retry.tries": 3},
    )
    assert every.expect("abandoned") == pytest.approx(0.75**3)


def test_a_search_of_schedules_refuses_a_policy():
    with pytest.raises(ValueError, match="cannot use your own policy for policy"):
        dl.search_schedules("caching.tier", capacity=2, policy=LRU)
