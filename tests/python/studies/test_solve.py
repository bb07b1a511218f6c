"""Random models reach a target where their closed forms say so."""

from __future__ import annotations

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
