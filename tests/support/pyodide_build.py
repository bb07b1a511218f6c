"""The folder of Pyodide with distlab in it, built by the first test that needs it."""

import functools
import os
from pathlib import Path

import pytest

from making import ROOT, make

# The build takes minutes, so all tests that need it are in one part.
MARKS = [pytest.mark.release, pytest.mark.tier(2), pytest.mark.timeout(3600)]


@functools.cache
def build():
    return make("pyodide-if-possible", lock="pyodide")


def folder() -> Path:
    """Return the folder, or skip the test if this machine cannot build it."""
    given = os.environ.get("DISTLAB_PYODIDE")
    if not given:
        done = build()
        assert done.returncode == 0, done.stdout + done.stderr
    path = Path(given or ROOT / "build/browser/tests").resolve()
    if not path.is_dir():
        pytest.skip("no Pyodide: it needs `make emsdk` or micromamba")
    return path
