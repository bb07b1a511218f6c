"""On a new machine, system packages come first and need root, and the tests get pinned versions."""

import os
import subprocess
import sys

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

import requirements
from making import ROOT


def without_cmocka(folder, user_id):
    """Return the environment of a machine that lacks cmocka. Its apt-get only notes what it is asked."""
    programs = {"id": f"echo {user_id}", "apt-get": f'echo "$@" >> "{folder}/asked"', "sudo": 'shift; "$@"'}
    for name, body in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)
    return {"PATH": f"{folder}:{os.environ['PATH']}", "CC": "false"}


def run(command, env):
    return subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(("user_id", "settings"), [(0, {}), (1000, {"CI": "true"})])
def test_root_and_ci_install_and_say_what(tmp_path, user_id, settings):
    done = run(
        ["tools/make/prepare.sh", sys.executable, "tests"], without_cmocka(tmp_path, user_id) | settings
    )
    assert done.returncode == 0 and "libcmocka-dev" in done.stdout
    assert "libcmocka-dev" in (tmp_path / "asked").read_text()


@pytest.mark.parametrize("goal", ["test", "check", "test-slow", "test MODEL=clocks.logical"])
def test_others_get_the_command_before_anything_is_built(tmp_path, goal):
    folders = [f"VENV={tmp_path}/venv", f"BUILD={tmp_path}/build"]
    command = ["make", "-j4", f"PYTHON={sys.executable}", *folders, *goal.split()]
    done = run(command, without_cmocka(tmp_path, 1000))
    assert done.returncode == 2 and "sudo apt-get install libcmocka-dev" in done.stderr
    assert sorted(path.name for path in tmp_path.iterdir()) == ["apt-get", "id", "sudo"]


def test_every_package_of_the_tests_is_pinned_to_a_version_that_it_allows():
    lines = (ROOT / "tests/constraints.txt").read_text().splitlines()
    pins = [line.split("==") for line in lines if not line.startswith("#")]
    versions = {canonicalize_name(name): version for name, version in pins}
    needed = requirements.PROJECT["project"]["dependencies"]
    for line in [*needed, "ziglang", *requirements.of_extra("test"), *requirements.of_extra("real")]:
        requirement = Requirement(line)
        assert versions[canonicalize_name(requirement.name)] in requirement.specifier


@pytest.mark.parametrize(("extra", "is_pinned"), [("test", True), ("pages", False), ("notebooks", False)])
def test_only_the_tests_are_pinned(tmp_path, extra, is_pinned):
    done = run(["make", "--dry-run", f"VENV={tmp_path}", f"needs-{extra}"], {"PATH": os.environ["PATH"]})
    assert "pip install" in done.stdout and ("tests/constraints.txt" in done.stdout) == is_pinned
