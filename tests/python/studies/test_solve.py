"""Random models reach a target where their closed forms say so."""

from __future__ import annotations

import math
import re

import numpy as np
import pytest

import distlab as dl
from distlab import cli

STATION = "queueing.station"


def test_a_number_of_servers_by_erlang_c() -> None:
    """P(wait) below 20 % takes 14 servers at 10 Erlang (the textbook's answer), and 13 give 28.5 %."""
    found = dl.solve(
        STATION,
        vary="servers",
        between=(1, 60),
        column="wait_probability",
        target=0.2,
        arrival_rate=10,
        service="exponential(1s)",
    )
    assert found.value == 14 and isinstance(found.value, int)
    assert found.sweep.coords["servers"].tolist() == [13, 14]
    assert found.sweep.ci("wait_probability")[1, 1] < 0.2 < found.sweep.ci("wait_probability")[0, 0]
    assert found.reached == pytest.approx(0.174, abs=0.01)


def test_a_rate_by_the_formula_of_one_server() -> None:
    """W = rho / (mu - lambda) is 20 ms at lambda = 200/3 for mu = 100."""
    found = dl.solve(STATION, vary="arrival_rate", between=(10, 99), column="wait", target="20ms", reps=40)
    assert found.value == pytest.approx(200 / 3, rel=0.02) and float(found) == found.value


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_the_interval_holds_the_true_answer() -> None:
    """In M/M/1 the p99 is log(100) / (mu - lambda). Four or more misses in 20 have a probability of 1.6 %."""
    asked = {"vary": "arrival_rate", "between": (30, 95), "column": "latency_p99", "target": 0.15}
    found = [dl.solve(STATION, **asked, jobs=2000, seed=seed, threads=1) for seed in range(20)]
    low, high = np.array([one.interval for one in found]).T
    truth = 100 - math.log(100) / 0.15
    assert ((low < truth) & (truth < high)).sum() >= 17
    assert np.median(high - low) < 2 * 3.92 * np.std([one.value for one in found])
    assert re.match(r"arrival_rate = \d\d(\.\d)?/s \(95 % interval: [\d.]+/s to [\d.]+/s\)", str(found[0]))


def test_open_limits_maxima_and_bounds_say_what_they_know() -> None:
    asked = {"vary": "arrival_rate", "between": (5, 60), "jobs": 50, "threads": 1}
    with pytest.warns(dl.DistlabWarning, match="do not limit arrival_rate"):
        few = dl.solve(STATION, **asked, column="latency_p999", target="90ms")
    assert few.interval[0] == -math.inf and not few.confirmed
    worst = dl.solve(STATION, **asked, column="latency_max", target="<= 90ms")
    assert worst.interval[0] == -math.inf and worst.interval[1] == pytest.approx(worst.value, rel=0.002)
    assert worst.confirmed and "about the 10 runs made" in str(worst)
    sized = {"vary": "capacity", "between": (1, 40), "column": "loss", "arrival_rate": 20, "jobs": 50}
    none = dl.solve(STATION, **sized, target="<= 0", threads=1)
    assert none.reached == 0 and none.interval == (none.value, math.inf) and none.sweep.reps == 10
    with pytest.warns(dl.DistlabWarning, match=r"cannot tell .* reps=\d+ would"):
        assert not dl.solve(STATION, **sized, target="<= 1e-5", threads=1).confirmed


def test_an_answer_that_has_not_settled_warns_once() -> None:
    asked = {"vary": "deadline", "between": ("10ms", "1s"), "column": "goodput", "target": 50}
    with pytest.warns(dl.DistlabWarning, match="At the answer, latency has not settled") as caught:
        found = dl.solve(STATION, **asked, arrival_rate=99.5, jobs=300, warmup_jobs=0, reps=60, threads=1)
    assert len(caught) == 1 and not found.confirmed and "has not settled" in str(found)


def test_a_target_out_of_reach_says_what_there_is() -> None:
    with pytest.raises(
        ValueError, match=r"latency_p99 does not reach 1 ms between them: it is .* at 1 and .* at 9"
    ):
        dl.solve(STATION, vary="servers", between=(1, 9), column="latency_p99", target=0.001)


def test_the_command(capsys: pytest.CaptureFixture[str]) -> None:
    words = ["solve", STATION, "arrival_rate=10", "service=exponential(1s)", "--vary", "servers=1:60"]
    assert cli.main([*words, "--target", "wait_probability=0.2"]) == 0
    told = capsys.readouterr().out
    assert told.startswith("servers = 14: wait_probability is 0.17") and "with 13)" in told
    exact = [
        "solve",
        "queueing.analytic",
        "--vary=arrival_rate=1:99",
        "--target=latency=20ms",
        "--format=json",
    ]
    assert cli.main(exact) == 0 and '"value": ' in capsys.readouterr().out
    for wrong, said in (
        (words, "solve needs --target"),
        ([*words[:4], "--vary=servers", "--target=wait=1"], "solve needs --vary"),
        ([*words, "--target=wiat=1"], "did you mean"),
    ):
        assert cli.main(wrong) == cli.EXIT_MISTAKE
        assert said in capsys.readouterr().err


def test_a_point_without_an_answer_is_infinitely_slow() -> None:
    """With one worker no request succeeds. A sweep of every value is the witness."""
    shop = {"topology": "name=web, calls=db; name=db, service=20ms", "arrival_rate": 300, "jobs": 1000}
    shop |= {"workers": 1000, "warmup_fraction": 0.5, "timeout": 0.2, "max_attempts": 3, "queue": 128}
    every = dl.sweep("services.graph", **shop, **{"db.workers": range(1, 12)}, reps=3, seed=1)["latency_p99"]
    assert np.isnan(every[0])
    asked = {"vary": "db.workers", "column": "latency_p99", "reps": 3, **shop}
    found = dl.solve("services.graph", between=(1, 80), target="90ms", **asked)
    assert found.value == 1 + np.argmax(every < 0.09) and found.reached < 0.09
    with pytest.raises(ValueError, match=r"does not reach 1 ms between them: it is ∞ ms at 1 and .* at 80"):
        dl.solve("services.graph", between=(1, 80), target="1ms", **asked)
    with pytest.raises(ValueError, match=r"it is ∞ ms at 1 and ∞ ms at 2 .* to accept losses"):
        dl.solve("services.graph", between=(1, 2), target="1ms", **asked)
