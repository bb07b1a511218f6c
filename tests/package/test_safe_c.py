"""A check in plain C fails when it should, also in a release build, and the headers are clean C++."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from making import ROOT

pytestmark = pytest.mark.skipif(not all(map(shutil.which, ("cc", "c++"))), reason="no C or C++ compiler")
STRICT = ["-Wall", "-Wextra", "-Werror"]


@pytest.fixture(scope="module")
def flags() -> list[str]:
    command = [sys.executable, "-m", "distlab", "config", "--cflags", "--libs"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()


def run_release_build(source: str, folder: Path, flags: list[str]) -> subprocess.CompletedProcess[str]:
    (folder / "program.c").write_text(source)
    subprocess.run(["cc", "-DNDEBUG", *STRICT, "program.c", *flags, "-o", "program"], cwd=folder, check=True)
    return subprocess.run(["./program"], cwd=folder, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("headers", [("assert.h", "distlab/test.h"), ("distlab/test.h", "assert.h")])
def test_a_false_assertion_fails_a_release_build(
    headers: tuple[str, str], tmp_path: Path, flags: list[str]
) -> None:
    source = """
        static void start(void *state) { (void)state; assert(dlab_node_id() != LIAR); }
        int main(void) {
            const dlab_test test = { .name = "broken", .start = start };
            return dlab_test_runs(&test, "runs=3").passed;
        }"""
    includes = "".join(f"#include <{header}>\n" for header in headers)
    broken = run_release_build(includes + source.replace("LIAR", "1"), tmp_path, flags)
    assert broken.returncode == 0 and "assert(dlab_node_id() != 1) fails" in broken.stdout
    assert run_release_build(includes + source.replace("LIAR", "9"), tmp_path, flags).returncode == 1


@pytest.mark.parametrize(
    ("check", "said"),
    [
        ("DLAB_EXPECT(NULL, ++calls, ==, 1)", ""),
        ("DLAB_EXPECT(NULL, 1 + 2, <, 2.5)", "program.c:4: expected 1 + 2 < 2.5, got 3 against 2.5\n"),
        ("DLAB_EXPECT(NULL, NAN, !=, 0)", "got nan against 0"),
        ('DLAB_EXPECT(&system.err, dlab_quorums_intersect(&system), ==, false)', "program.c:4: error: "),
    ],
)
def test_a_failed_check_says_why(check: str, said: str, tmp_path: Path, flags: list[str]) -> None:
    source = f"""#include <distlab/distlab.h>
        int calls;
        dlab_quorums system_ = {{ .reads = "choose(", .writes = "a" }};
        int main(void) {{ {check.replace("system", "system_")}; return calls > 1; }}"""
    done = run_release_build(source, tmp_path, flags)
    assert done.returncode == bool(said) and said in done.stderr and bool(done.stderr) == bool(said)


def test_the_results_of_checkers_hold_only_for_yes(tmp_path: Path, flags: list[str]) -> None:
    """A read of 2 after a write of 1 is wrong, and a search without memory decides nothing."""
    source = r"""#include <distlab/distlab.h>
        static bool holds(int64_t read, size_t memory_max) {
            dlab_memory memory = { 0 };
            dlab_error err = { 0 };
            dlab_history history;
            dlab_check_result result;
            const dlab_operation write = { .ret = 1, .f = DLAB_F_WRITE, .argument = dlab_int(1),
                                           .outcome = DLAB_HISTORY_OK };
            const dlab_operation seen = { .call = 2, .ret = 3, .f = DLAB_F_READ, .result = dlab_int(read),
                                          .outcome = DLAB_HISTORY_OK };
            const dlab_check_options options = { .memory_max = memory_max };
            dlab_history_open(&history, &memory, &err);
            dlab_history_operation_add(&history, &write, &err);
            dlab_history_operation_add(&history, &seen, &err);
            dlab_history_complete(&history, &err);
            dlab_check_history(&history, &options, &memory, &result, &err);
            DLAB_EXPECT(&err, result.holds, ==, result.verdict == DLAB_VERDICT_YES);
            return result.holds;
        }
        int main(void) { return !holds(1, 0) || holds(2, 0) || holds(1, 1); }"""
    assert run_release_build(source, tmp_path, flags).returncode == 0


@pytest.mark.parametrize("standard", ["c++17", "c++20"])
def test_the_headers_give_no_warning_in_cplusplus(standard: str) -> None:
    source = "#include <distlab/distlab.h>\n#include <distlab/test.h>\n"
    source += "int main() { DLAB_EXPECT(NULL, 1, <, 2); }"
    command = ["c++", f"-std={standard}", *STRICT, f"-I{ROOT}/csrc/include", "-fsyntax-only", "-xc++", "-"]
    subprocess.run(command, input=source, text=True, check=True)


def test_the_comment_on_a_queue_gives_zero_one_meaning() -> None:
    for family in {model.family for model in dl.models() if model.built_in}:
        for comment in (ROOT / f"csrc/include/distlab/models/{family}.h").read_text().split("/*"):
            assert "DLAB_NO_QUEUE" not in comment or comment.count(" 0: ") == 1, comment
