"""The warning about limiters that start full, against long runs."""

import re
from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error")

OVERLOAD = {"arrival_rate": 20, "rate_limit": 10, "coordination": "central"}
BIASED = [
    {"arrival_rate": 120, "rate_limit": 100},
    {"arrival_rate": 10, "coordination": "split"},
    {"arrival_rate": 200, "coordination": "local"},
    {"arrival_rate": 7, "coordination": "leased"},
    {"arrival_rate": 7, "coordination": "split", "pinned_share": 0.3},
    {"arrival_rate": 100, "per_tenant": True, "tenant_zipf": 1},
    {"coordination": "gossip", "limiter": "gcra"},
    {"limiter": "leaky_bucket"},
    *({"limiter": name, "rate_window": 60} for name in ("fixed_window", "sliding_window", "sliding_log")),
    {"limiter": "sliding_log", "rate_window": 60, "arrival_rate": 10, "coordination": "split"},
    {"limiter": "sliding_log", "arrival_rate": 200, "coordination": "split"},
]


def admitted(**how: Any) -> float:
    return float(dl.sweep("services.rate_limiter", **OVERLOAD | {"reps": 150} | how).mean("admitted"))


@pytest.mark.parametrize("how", BIASED, ids=str)
def test_the_named_warm_up_gives_the_rate_of_the_long_run(how: dict[str, Any]) -> None:
    steady = admitted(**how, warmup=600, duration=3000, reps=2)
    has_window = how.get("limiter") in {"fixed_window", "sliding_window", "sliding_log"}
    words = "rate_window, so admitted is probably higher" if has_window else "bucket starts full.* is higher"
    with pytest.warns(dl.DistlabWarning, match=words) as caught:
        assert admitted(**how, warmup=2, duration=10) > 1.02 * steady
    assert admitted(**how, reps=20) == pytest.approx(steady, rel=0.03)
    warmup, duration = map(float, re.findall(r"to (\d+) s", str(caught[0].message)))
    assert admitted(**how, warmup=warmup, duration=duration) == pytest.approx(steady, rel=0.03)


@pytest.mark.parametrize("limiter", ["fixed_window", "sliding_log"])
def test_a_part_of_a_later_window_warns(limiter: str) -> None:
    with pytest.warns(dl.DistlabWarning, match="admitted is probably lower"):
        assert admitted(limiter=limiter, rate_window=60, warmup=100, duration=120) < 1


@pytest.mark.parametrize(
    "how", [{"arrival_rate": 5}, {"arrival_rate": 200}, {"duration": 1000}, {"warmup": 0}], ids=str
)
def test_a_start_that_is_harmless_or_asked_for_gives_no_warning(how: dict[str, Any]) -> None:
    admitted(**how, reps=2)


@pytest.mark.parametrize("how", [{"limiter": "token_bucket"}, {"limiter": "fixed_window", "rate_window": 30}])
def test_a_graph_warns_until_its_limiter_keeps_the_rate(how: dict[str, Any]) -> None:
    load = how | {"arrival_rate": 80, "rate_limit": 60, "workers": 4}
    with pytest.warns(dl.DistlabWarning, match="the limiter passes .* with rate_limit = 60.*raise jobs"):
        assert dl.run("services.graph", **load, jobs=1000).success_ratio > 0.77
    assert dl.run("services.graph", **load, jobs=100_000).success_ratio == pytest.approx(60 / 80, abs=0.01)


def test_a_quota_of_many_millions_warns() -> None:
    with pytest.warns(dl.DistlabWarning, match="admitted is probably higher"):
        admitted(limiter="sliding_window", rate_window="1d", rate_limit=200, arrival_rate=400, duration=10)


def test_the_scope_of_window_edge_measures_its_pulse() -> None:
    """The pulse straddles an edge, so a limiter that forgets the first window admits its quota twice."""
    scope = {"limiter": "sliding_window", "profile": "pulse", "peak_factor": 200, "period": 1.05}
    sound, buggy = (
        dl.run("services.rate_limiter", **scope, arrival_rate=100, duration=3, bug=bug, seed=1)
        for bug in ("none", "window_edge")
    )
    assert sound.violations == 0 < buggy.violations
    assert sound.peak_admitted < 1100 and buggy.peak_admitted > 1800
