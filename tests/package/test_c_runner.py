"""How make runs the C tests: each model has its walk, and a failure is printed whole."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PASSES = "echo 'much text'; echo '[  PASSED  ] 2 test(s).'"
FAILS = "echo 'first line'; echo 'why' >&2; echo '[  FAILED  ] 1 test(s), listed below:'; exit 3"


def planned(*words: str) -> list[list[str]]:
    """The C tests that make would run: each program's name, and its argument if it has one."""
    command = ["make", "--dry-run", "--silent", "VARIANT=asan", *words, "c-tests"]
    said = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return [line.split() for line in re.findall(r"run_c_test.sh asan build/c/asan/(.*)", said)]


def test_each_model_has_a_walk_and_a_fuzzing_of_its_own() -> None:
    models = "import distlab; print(*(model.name for model in distlab.models()))"  # without those of tests
    named = subprocess.run([sys.executable, "-c", models], capture_output=True, text=True, check=True).stdout
    expected = [[program, model] for program in ("test_fuzz", "test_registry") for model in named.split()]
    assert sorted(run for run in planned() if len(run) > 1) == sorted(expected)


def test_what_the_sanitizers_sample_runs_whole_without_them() -> None:
    command = ["make", "--dry-run", "--silent", "check-c", "check-walks", "MODEL=clocks.logical"]
    said = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert sorted(re.findall(r"build/c/(\S+) clocks.logical ?(\w*)", said)) == [
        ("asan/test_fuzz", ""),
        ("asan/test_registry", "sample"),
        ("release/test_registry", "statistics"),
    ]


def test_one_model_gets_its_own_tests_and_those_of_its_components() -> None:
    raft = planned("MODEL=consensus.raft")
    assert [run for run in raft if len(run) > 1] == [
        [f"test_{kind}", "consensus.raft"] for kind in ("registry", "fuzz")
    ]
    assert ["test_raft_scripts"] in raft and ["test_paxos"] not in raft
    assert ["test_paxos"] in planned("MODEL=consensus.paxos")
    assert ["test_retry_and_breaker"] in planned("MODEL=services.graph"), "through components/call_graph"
    assert ["test_balancer"] in planned("MODEL=services.load_balancer"), "through public headers"


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("raft", "did you mean consensus.raft?"),
        ("queuing.station", "did you mean queueing.station?"),
        ("", "csrc/models"),
    ],
)
def test_an_unknown_model_is_one_error(name: str, advice: str) -> None:
    command = ["make", "--dry-run", "--silent", "test", f"MODEL={name}"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 2 and done.stdout == "" and done.stderr.count("***") == 1
    assert f"got '{name}'; {advice}" in done.stderr


def test_one_model_gets_its_cases_of_the_walks() -> None:
    files = [f"tests/models/test_{name}.py" for name in ("fingerprints", "reference", "properties")]
    command = [sys.executable, "-m", "pytest", "-q", "--collect-only", "--model", "consensus.raft", *files]
    said = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert "test_results_are_those_of_the_record[consensus.raft]" in said and "-consensus.raft]" in said
    assert "test_random_settings_of_every_model" in said and "queueing.station" not in said


def test_pytest_runs_a_c_program_with_the_library_of_now(tmp_path: Path) -> None:
    copied = ["Makefile", "pyproject.toml", "csrc/units.txt", "csrc/app/registry.h", "tests/conftest.py"]
    program = 'int puts(const char *), f(void); int main() { puts("[  PASSED  ] test(s)"); return f(); }'
    written = {"tests/costs.tsv": "", "tests/test_it.c": program}
    for name, text in (written | {name: (ROOT / name).read_text() for name in copied}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    for folder in ("tools/make", "tests/support"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    for status in (0, 1):
        (tmp_path / "csrc/core.c").write_text(f"int f(void);\nint f(void) {{ return {status}; }}\n")
        command = [sys.executable, "-m", "pytest", "--tier", "quick"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == status and ("exit status 1" in done.stdout) == status, done.stdout


def test_generated_files_and_fingerprints_do_not_wait_for_the_pages() -> None:
    command = ["make", "--dry-run", "--always-make", "generate", "generate-check", "fingerprints"]
    said = subprocess.check_output(command, cwd=ROOT, text=True)
    assert "tools/generate/fingerprints.py" in said and "build/page" not in said


@pytest.mark.parametrize(("body", "status"), [(PASSES, 0), (FAILS, 3), ("kill -SEGV $$", 139)])
def test_one_line_or_everything(tmp_path: Path, body: str, status: int) -> None:
    program = tmp_path / "test_it"
    program.write_text(f"#!/bin/sh\n{body}\n")
    program.chmod(0o755)
    done = subprocess.run(
        [ROOT / "tools/make/run_c_test.sh", "release", program, "part"],
        env={"PATH": "/usr/bin:/bin"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status
    if status == 0:
        assert done.stdout == "test_it part: [  PASSED  ] 2 test(s). \n"
    else:
        assert f"test_it part: exit status {status}" in done.stdout
        assert body != FAILS or done.stdout.startswith("first line\nwhy\n")


def test_a_sanitizer_that_is_missing_fails(tmp_path: Path) -> None:
    done = subprocess.run(
        [ROOT / "tools/make/run_c_test.sh", "asan", "/bin/true"], capture_output=True, text=True, check=False
    )
    assert done.returncode == 1 and "built without __asan_init" in done.stderr
