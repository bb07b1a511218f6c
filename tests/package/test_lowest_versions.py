"""The code that leans on a required library also works with the lowest version that distlab allows."""

import os
import re
import sys
import tomllib
from pathlib import Path

import pytest
from test_package import ALONE, ROOT, run

import distlab

# The quick tests of tables, plots, worker processes and stored files, and all tests of confinement.
CHOICES = (
    ("quick", ["inputs", "samples", "outputs", "plots", "engine", "stored"]),
    (
        "all",
        ["grading/test_confinement.py", "engine/test_default_processes.py", "engine/test_killed_workers.py"],
    ),
)
# It records what matplotlib chooses, such as the ticks of a logarithmic axis.
OF_NEWEST = "--deselect=tests/python/plots/test_drawn_figures.py::test_session"


def lowest_versions():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    return [re.sub(r">=([\d.]+)[^;]*", r"==\1", requirement) for requirement in project["dependencies"]]


@pytest.fixture(scope="module")
def with_old_libraries(tmp_path_factory):
    """An environment in which the old libraries hide the installed ones."""
    if sys.version_info >= (3, 13):
        pytest.skip("optional: the lowest versions have no wheels for this Python")
    folder = tmp_path_factory.mktemp("lowest") / "site-packages"
    unpinned = {name: value for name, value in ALONE.items() if name != "PIP_CONSTRAINT"}
    install = [sys.executable, "-m", "pip", "install", "-q", "--no-compile", "--target", folder]
    # A newer pyparsing warns about the names that the old matplotlib calls.
    run(*install, *lowest_versions(), "pyparsing<3.3", env=unpinned)
    under_test = Path(distlab.__file__).parents[1]
    environment = ALONE | {"PYTHONPATH": os.pathsep.join([str(folder), str(under_test)])}
    version = run(sys.executable, "-c", "import pandas; print(pandas.__version__)", env=environment)
    assert f"pandas=={version.strip()}" in lowest_versions()
    return environment


@pytest.mark.release
@pytest.mark.tier(5)
@pytest.mark.parametrize(("tier", "paths"), CHOICES, ids=["quick", "processes"])
def test_the_lowest_versions_pass(with_old_libraries, tier, paths):
    tests = [f"tests/python/{path}" for path in paths]
    pytest_command = [sys.executable, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider"]
    run(*pytest_command, OF_NEWEST, "--tier", tier, *tests, cwd=ROOT, env=with_old_libraries)
