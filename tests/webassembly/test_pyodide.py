"""The fingerprints and the tests of the package in Pyodide under Node, after `make pyodide-for-tests`."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))

from generate import fingerprints
from ports.compare import compare

pytestmark = pytest.mark.release
PYODIDE = Path(os.environ.get("DISTLAB_PYODIDE") or ROOT / "build/browser/tests").resolve()
# The tests in these folders are about the repository or start kernels. browser_limits.py decides on the rest.
LEFT_OUT = ("docs", "notebooks", "package", "webassembly")
FILES = sorted(path.relative_to(ROOT) for path in ROOT.glob("tests/**/test_*.py"))
FILES = [path for path in FILES if path.parts[1] not in LEFT_OUT and "tidy" not in path.name]
PARTS = 48
MEMORY = re.compile(r"\tpeak_memory=\d+")  # of a checker itself, whose pointers are half as large here
PYTEST = "import sys, pytest; sys.path.append('tests/webassembly'); sys.exit(pytest.main(sys.argv[1:]))"


def python(*words: str | Path) -> str:
    """What Pyodide prints. Skipped tests are expected there."""
    if not PYODIDE.is_dir():
        pytest.skip("no Pyodide: see make pyodide-for-tests")
    command = ["node", "tools/browser/run.mjs", PYODIDE, "--mount", PYODIDE, *words]
    settings = os.environ | {"DISTLAB_STRICT": "0"}
    done = subprocess.run(command, cwd=ROOT, env=settings, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def summary_of(*words: str | Path) -> str:
    """The last line of pytest in Pyodide."""
    options = ["-q", "--capture=sys", "--tb=short", "-pno:cacheprovider", "-pno:faulthandler"]
    return python("--with", "pytest", "-c", PYTEST, *options, "-pbrowser_limits", *words).splitlines()[-1]


def test_all_fingerprints_are_those_of_the_record():
    call = "import ctypes, sys; sys.exit(ctypes.CDLL(sys.argv[1]).fingerprints(1, None))"
    models = [".".join(path.parts[-3:-1]) for path in fingerprints.RECORD.rglob("fingerprints.tsv")]
    output = python("-c", call, PYODIDE / "fingerprints.so")
    found = compare(MEMORY.sub("", "".join(map(fingerprints.recorded, models))), MEMORY.sub("", output))
    print(found)
    assert found.cases and not found.wrong, str(found)


def test_what_differs_in_a_browser():
    summary = summary_of("tests/webassembly/differences.py")
    assert "passed" in summary and "skipped" not in summary


@pytest.mark.sampled(PARTS)
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("part", range(PARTS))
def test_the_tests_of_the_package(part, pytestconfig):
    sample = pytestconfig.getoption("sample")
    within = [] if sample is None else [f"--sample={sample // PARTS}"]
    assert "passed" in summary_of(*within, *FILES[part::PARTS])
