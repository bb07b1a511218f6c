"""docs/many_settings.md: its code and its commands run, and what its text says of them is true.

The digits of a fit or a search can differ between versions of SciPy, so the printed tables are not compared.
"""

import re
import shlex
import shutil
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/many_settings.md").read_text(encoding="utf-8")

pytest.importorskip("scipy", reason="optional: scipy is not installed")
pytest.importorskip("matplotlib", reason="optional: matplotlib is not installed")


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)


@pytest.fixture(autouse=True)
def beside_the_load_test(tmp_path, monkeypatch):
    shutil.copy(ROOT / "examples/load_test/steps.csv", tmp_path)
    monkeypatch.chdir(tmp_path)


def test_the_way_from_a_load_test_to_a_design():
    scope = {}
    for block in blocks("python"):
        exec(block, scope)  # noqa: S102 - the page is ours
    (real,) = dl.measurements("load_test", "haproxy_doubling")
    assert "{:.1f} requests a second ({:.1f} to {:.1f})".format(real.real, *real.interval) in PAGE
    assert scope["fit"].fits and scope["doubling"].value == pytest.approx(real.real, rel=0.15)
    assert scope["ranking"].ranking[0] == "workers"
    best, work = scope["best"], 200 * scope["fit"].values["service.mean"]
    assert best.confirmed and work < best.values["replicas"] * best.values["workers"] < 1.5 * work
    assert scope["long"].params["jobs"] == 100_000
    assert scope["long"]["goodput"] == pytest.approx(200, rel=0.02)


@pytest.mark.parametrize("line", blocks("sh")[0].splitlines(), ids=lambda line: line.split()[3])
def test_the_commands_run(line, capsys):
    assert cli.main(shlex.split(line)[3:]) == 0
    assert "latency_" in capsys.readouterr().out
