"""The tests of users' code pass in each version of Python, with the one build of the core.

They are those that depend on the version: on bytecode, syntax trees, annotations, coroutines, tracebacks,
and the layout of objects. The rest of the suite covers the Python that runs it.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from making import ROOT, make

pytestmark = pytest.mark.tier(5)

VERSIONS = ("3.11", "3.12", "3.13", "3.14")
RUNNING = f"{sys.version_info.major}.{sys.version_info.minor}"
TESTS = (
    "binding/test_plain.py",
    "python/engine/test_checkpoint_files.py",
    "python/engine/test_function.py",
    "python/engine/test_function_values.py",
    "python/grading/test_statement_names.py",
    "python/inputs/test_own_results.py",
    "python/nodes/test_agreement.py",
    "python/nodes/test_any_state.py",
    "python/nodes/test_code_identity.py",
    "python/nodes/test_exercise_runs.py",
    "python/nodes/test_node_disks.py",
    "python/nodes/test_node_parts.py",
    "python/nodes/test_nodes.py",
    "python/nodes/test_nodes_mistakes.py",
    "python/nodes/test_promises.py",
    "python/nodes/test_python_meaning.py",
    "python/nodes/test_waiting.py",
    "python/nodes/test_waiting_crashes.py",
    "python/nodes/test_waiting_mistakes.py",
    "python/pages/test_twin_outputs.py::test_the_variable_of_a_notebook_is_found",
    "python/policies/test_policy_calls.py",
    "python/policies/test_policy_idioms.py",
    "python/policies/test_policy_reading.py",
)


@pytest.mark.parametrize("version", [version for version in VERSIONS if version != RUNNING])
def test_nodes_functions_and_policies(version: str, tmp_path: Path) -> None:
    if not shutil.which("micromamba"):
        pytest.skip(f"needs micromamba to get Python {version}")
    folder = f"build/python{version}"
    installed = make(f"{folder}/ready", lock="pythons")
    assert installed.returncode == 0, installed.stdout + installed.stderr

    # The other libraries beside distlab are built for the running Python.
    (tmp_path / "distlab").symlink_to(Path(dl.__file__).parent)
    options = ["-q", "--tb=short", "-p", "no:cacheprovider", f"--basetemp={tmp_path / 'tests'}"]
    options += ["-k", "not scipy"]  # it is slow to install
    done = subprocess.run(
        [ROOT / folder / "bin/python", "-m", "pytest", *options, *TESTS],
        cwd=ROOT / "tests",
        env=os.environ | {"PYTHONPATH": str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
