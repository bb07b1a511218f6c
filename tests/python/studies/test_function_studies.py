"""Studies, sliders, plots and recipes of functions, against closed forms."""

import csv
import math
import shlex
import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli
from distlab._base import user_module

SERVICE_RATE = 100
OBJECTS = """
print("this is no result")

def single(x):
    return x

def double(x):
    return 2 * x

def total(n, sizes=[1, 2], mode="fast", policy=single, flag=False):
    return {"y": n + sum(sizes) + len(mode) + policy(100) + 1000 * flag}
"""


def queue(random, rate="50/s"):
    """An M/M/1 queue by Lindley's recursion."""
    latencies = [0.0]
    for _ in range(2000):
        latencies.append(max(0, latencies[-1] - random.expovariate(rate)) + random.expovariate(SERVICE_RATE))
    return {"latency [s]": latencies[200:]}


def line(k=2):
    return {"y": 3 * k}


@pytest.fixture
def mine(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", list(sys.path))
    Path("mine.py").write_text(OBJECTS)
    module = user_module.run("mine.py", "with_objects")
    capsys.readouterr()
    yield module
    sys.modules.pop("with_objects")


def test_solve_finds_the_rate_of_an_mm1_queue():
    found = dl.solve(queue, vary="rate", between=(10, 80), column="latency_p90", target="40ms")
    low, high = found.interval
    assert low < SERVICE_RATE - math.log(10) / 0.04 < high < low + 10


@pytest.mark.parametrize(("between", "k"), [((0.1, 0.9), 0.5), ((1, 10.5), 2.5), ((0.0, 1.0), 0.5)])
def test_a_real_range_is_searched_although_the_default_is_whole(between, k):
    assert dl.solve(line, vary="k", between=between, column="y", target=3 * k).value == pytest.approx(k)
    assert len(set(dl.sample(line, vary={"k": between}, points=16).frame()["k"])) == 16


def test_a_range_of_two_integers_is_not_searched_in_silence():
    with pytest.raises(ValueError, match=r"write the range \(0.0, 1.0\)"):
        dl.solve(line, vary="k", between=(0, 1), column="y", target=1.5)


def test_a_function_and_a_model_share_axes_that_differ_in_name_and_unit():
    own = dl.sweep(queue, rate=[20, 40], reps=4)
    station = dl.sweep("queueing.station", arrival_rate=[20, 40], service=dl.exponential("10ms"), reps=4)
    (ax,) = dl.plot({"station": station, "own": own}, y="latency_mean").figure.axes
    assert (ax.get_xlabel(), ax.get_ylabel()) == ("Arrival rate or rate (1/s)", "Mean latency (ms)")
    closed_form = pytest.approx([1000 / (SERVICE_RATE - rate) for rate in (20, 40)], rel=0.08)
    for sweep in (own, station):
        means = 1000 * sweep.mean()["latency_mean"]
        assert means == closed_form
        assert any(list(drawn.get_ydata()) == pytest.approx(means) for drawn in ax.lines)


def test_an_explorer_prints_a_call_with_objects_that_runs(mine):
    double = mine.double
    explorer = dl.explore(mine.total, n=[1, 2], sizes=[3, 4], policy=[mine.single, double], x="n")
    explorer.set(policy=double)
    assert explorer.result.mean()["y"].tolist() == [212, 213]
    assert eval(explorer.code()).mean()["y"].tolist() == [212, 213]


def test_a_recipe_with_objects_repeats_its_run(mine, capsys):
    run = dl.run(mine.total, n=1, sizes=[3, 4], mode="slower", policy=mine.double, flag=True)
    assert run["y"] == 1214
    assert cli.main(shlex.split(run.recipe)[1:]) == 0
    assert capsys.readouterr().out.splitlines()[1].split()[:2] == ["y", "1214"]
    with pytest.raises(ValueError, match="cannot name the value policy="):
        _ = dl.run(mine.total, n=1, policy=lambda x: 0).recipe


@pytest.mark.usefixtures("mine")
def test_a_command_reads_lists_and_names_and_leaves_text_alone(capsys):
    words = "sweep mine.py:total n=0 sizes=[1],[2,3] policy=single,double mode=007 --format csv"
    assert cli.main(words.split()) == 0
    rows = csv.DictReader(capsys.readouterr().out.splitlines())
    assert [float(row["y"]) for row in rows] == [104, 204, 108, 208]


def test_a_command_gives_a_function_values_and_not_their_words(tmp_path, capsys):
    (tmp_path / "kinds.py").write_text(
        "import enum\n"
        "Mode = enum.Enum('Mode', 'A B')\n"
        "def check(mode=Mode.A, limit=None, flag=None, sizes=(1, 2)):\n"
        "    return mode is Mode.B and limit is None and flag is True\n"
    )
    command = ["run", f"{tmp_path}/kinds.py:check"]
    assert cli.main([*command, "mode=B", "limit=none", "flag=true", "--format", "csv"]) == 0
    assert float(next(csv.DictReader(capsys.readouterr().out.splitlines()))["value"]) == 1
    for word, advice in {"mode=C": "one of A, B", "sizes=3,4": "sizes=[3,4]"}.items():
        assert cli.main([*command, word]) == 2
        assert advice in capsys.readouterr().err


@pytest.mark.parametrize("words", ["run n=2", "sweep n=2,3", "sweep n=2,3 --executor processes"])
def test_what_a_function_prints_stays_out_of_the_result_of_a_command(tmp_path, capfd, words):
    (tmp_path / "loud.py").write_text("def talk(n=1):\n    print('hello', n, flush=True)\n    return n\n")
    command, *options = words.split()
    assert cli.main([command, f"{tmp_path}/loud.py:talk", *options, "--format", "csv"]) == 0
    out, err = capfd.readouterr()
    assert "hello" not in out
    assert "hello 2" in err
    dl.run(lambda: print("hello") or 1)
    assert "hello" in capfd.readouterr().out


def test_a_what_if_file_runs_no_code(tmp_path):
    (tmp_path / "mine.py").write_text("raise SystemExit")
    (tmp_path / "base.toml").write_text(f"model = '{tmp_path}/mine.py:f'")
    with pytest.raises(ValueError, match="runs no code"):
        dl.whatif(tmp_path / "base.toml")
