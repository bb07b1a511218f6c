"""The fingerprints and the tests of the package in Pyodide under Node."""

import os
import re
import subprocess
import sys
import zlib
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))

import pyodide_build
from generate import fingerprints
from ports.compare import compare

pytestmark = pyodide_build.MARKS
# The tests in these folders are about the repository or start kernels. browser_limits.py decides on the rest.
LEFT_OUT = ("docs", "notebooks", "package", "webassembly")
FILES = sorted(path.relative_to(ROOT) for path in ROOT.glob("tests/**/test_*.py"))
FILES = [path for path in FILES if path.parts[1] not in LEFT_OUT and "tidy" not in path.name]
PIECES = 48
# A file stays in this share, or out of it, when others are added.
SHARE = [path for path in FILES if zlib.crc32(path.name.encode()) % 24 == 0]
MEMORY = re.compile(r"\tpeak_memory=\d+")  # of a checker itself, whose pointers are half as large here
PYTEST = "import sys, pytest; sys.path.append('tests/webassembly'); sys.exit(pytest.main(sys.argv[1:]))"


def python(*words: str | Path) -> str:
    """What Pyodide prints. Skipped tests are expected there."""
    folder = pyodide_build.folder()
    command = ["node", "tools/browser/run.mjs", folder, "--mount", folder, *words]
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
    output = python("-c", call, pyodide_build.folder() / "fingerprints.so")
    found = compare(MEMORY.sub("", "".join(map(fingerprints.recorded, models))), MEMORY.sub("", output))
    print(found)
    assert found.cases and not found.wrong, str(found)


def test_what_differs_in_a_browser():
    summary = summary_of("tests/webassembly/differences.py")
    assert "passed" in summary and "skipped" not in summary


def test_a_share_of_the_quick_tests():
    assert "passed" in summary_of("--tier=quick", *SHARE)


@pytest.mark.tier("whole")
@pytest.mark.parametrize("piece", range(PIECES))
def test_the_tests_of_the_package(piece):
    assert "passed" in summary_of(*FILES[piece::PIECES])
