"""How `make test` runs the C tests: each model has its walk, and a failure is printed whole."""

import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PASSES = "echo 'much text'; echo '[  PASSED  ] 2 test(s).'"
FAILS = "echo 'first line'; echo 'why' >&2; echo '[  FAILED  ] 1 test(s), listed below:'; exit 3"


def test_each_model_has_a_walk_of_its_own() -> None:
    command = ["make", "--dry-run", "--silent", "VARIANT=asan", "c-tests"]
    planned = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    walks = [
        line.split()[-1]
        for line in planned.splitlines()
        if "run_c_test.sh asan build/c/asan/test_registry" in line
    ]
    models = "import distlab; print(*(model.name for model in distlab.models()))"  # without those of tests
    named = subprocess.run([sys.executable, "-c", models], capture_output=True, text=True, check=True).stdout
    assert sorted(walks) == sorted(named.split())


@pytest.mark.parametrize(("body", "status"), [(PASSES, 0), (FAILS, 3), ("kill -SEGV $$", 139)])
def test_one_line_or_everything(tmp_path: Path, body: str, status: int) -> None:
    program, times = tmp_path / "test_it", tmp_path / "times"
    program.write_text(f"#!/bin/sh\n{body}\n")
    program.chmod(0o755)
    done = subprocess.run(
        [ROOT / "tools/run_c_test.sh", "release", program, "part"],
        env={"PATH": "/usr/bin:/bin", "DISTLAB_TIMES": str(times)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status
    assert times.read_text().split()[1:] == ["test:", "test_it", "part", "(release)"]
    if status == 0:
        assert done.stdout == "test_it part: [  PASSED  ] 2 test(s). \n"
    else:
        assert f"test_it part: exit status {status}" in done.stdout
        assert body != FAILS or done.stdout.startswith("first line\nwhy\n")


def test_a_sanitizer_that_is_missing_fails(tmp_path: Path) -> None:
    done = subprocess.run(
        [ROOT / "tools/run_c_test.sh", "asan", "/bin/true"], capture_output=True, text=True, check=False
    )
    assert done.returncode == 1 and "built without __asan_init" in done.stderr
