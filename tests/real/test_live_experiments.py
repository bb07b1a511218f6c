"""The experiments on real programs that need no clock, as `make real-live` runs them."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from real.experiment import names, system

LIVE = [name for name in names() if any(experiment.live for experiment in system(name).experiments.values())]


@pytest.mark.release
@pytest.mark.tier(4)
@pytest.mark.timeout(1800)
@pytest.mark.skipif(os.environ.get("DISTLAB_STRICT") != "1", reason="downloads servers: see make real-live")
@pytest.mark.parametrize("name", LIVE)
def test_the_model_agrees_with_the_running_program(name):
    command = [sys.executable, "-m", "real", "check", name]
    done = subprocess.run(command, cwd=Path(__file__).parents[1], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "agrees" in done.stdout, done.stdout + done.stderr
