"""<distlab/test.h> from the installed package: the examples, the guide, replays in a new process, scenes."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from making import ROOT
from packed_pages import markup_and_data

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, ("cmake", "pkg-config", "c++"))), reason="no CMake or C++"
)
PACKAGE = Path(dl.__file__).resolve().parent
EXAMPLES = ROOT / "examples/testing"
STORED = ROOT / "tests/stored/schedule.json"
STRICT = ["-pedantic", "-Wall", "-Wextra", "-Werror"]


def run(*words, code=0, cwd=None, **env):
    done = subprocess.run(words, capture_output=True, text=True, check=False, cwd=cwd, env=os.environ | env)
    assert done.returncode == code, done.stdout[-3000:] + done.stderr[-3000:]
    return done.stdout


def flags(*which):
    return run("pkg-config", *which, "distlab", PKG_CONFIG_PATH=str(PACKAGE / "lib/pkgconfig")).split()


def build(source, path, *more):
    path.with_suffix(".c").write_text(source)
    run("cc", *more, path.with_suffix(".c"), *flags("--cflags", "--libs"), "-o", path)
    return path


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """The examples, by pkg-config, in a folder whose name a shell must quote."""
    folder = tmp_path_factory.mktemp("built") / "it's here"
    folder.mkdir()
    build((EXAMPLES / "test_election.c").read_text(), folder / "election", "-std=c11", *STRICT)
    run("cc", "-std=c11", *STRICT, "-c", EXAMPLES / "store.c", "-o", folder / "store.o")
    sources = EXAMPLES / "test_store.cpp", folder / "store.o"
    run("c++", "-std=c++17", *STRICT, *sources, *flags("--cflags", "--libs"), "-o", folder / "store")
    return folder


@pytest.mark.parametrize("example", ["test_election.c", "test_store.cpp"])
def test_a_swarm_raises_no_alarm_on_an_example_with_twenty_seeds(built, tmp_path, example):
    source = (EXAMPLES / example).read_text().replace('"runs=1000"', '"runs=20"')
    source, count = re.subn(r'(dlab_test_search\(&test, )"[^"]*"', r'\1getenv("SETTINGS")', source)
    assert count == 1
    (tmp_path / example).write_text("#include <stdlib.h>\n" + source)
    compiler = "cc" if example.endswith(".c") else "c++"
    inputs = "-I", EXAMPLES, tmp_path / example, *([] if compiler == "cc" else [built / "store.o"])
    run(compiler, *inputs, *flags("--cflags", "--libs"), "-o", tmp_path / "swarm")
    for seed in range(1, 21):
        report = run(tmp_path / "swarm", cwd=tmp_path, SETTINGS=f"strategy=swarm, runs_max=50, seed={seed}")
        assert "Nothing found: no violation in a swarm" in report


def test_the_examples_pass_and_their_bugs_are_found_with_cmake(tmp_path):
    run("cmake", "-S", EXAMPLES, "-B", tmp_path, f"-DCMAKE_PREFIX_PATH={PACKAGE}")
    run("cmake", "--build", tmp_path)
    assert "100% tests passed, 0 tests failed out of 4" in run("ctest", "--test-dir", tmp_path)
    assert (EXAMPLES / "test_election.c").read_text().count("\n") <= 70


@pytest.mark.parametrize(("name", "steps", "schedules"), [("election", 8, 2), ("store", 9, 1)])
def test_the_printed_line_replays_a_shortest_schedule(built, name, steps, schedules):
    """Two votes of one node need 8 steps; a new and then an old read need 3 operations of 3 steps."""
    command = [str(built / name), "bug", "", "it's $HOME"]
    said = run(*command, code=1, cwd=built)
    lines = re.findall(r"^DISTLAB_REPLAY=.*", said, re.MULTILINE)
    told = r"^ +(?:\[.*?\] )?node 0 starts$.*?^VIOLATION: .*?$"
    assert len(lines) == schedules
    for line, schedule in zip(lines, re.findall(told, said, re.MULTILINE | re.DOTALL), strict=True):
        assert len(re.findall(r"^ *\d+  ", schedule, re.MULTILINE)) == steps
        assert shlex.split(line)[1:] == command
        assert schedule in run("sh", "-c", line, code=1, cwd=built)


def test_the_guide_prints_what_it_shows(tmp_path):
    guide = (ROOT / "docs/test_your_c_code.md").read_text()
    source, shown = re.search(r"```c\n(.*?)```\n\n```text\n(.*?)```", guide, re.DOTALL).groups()
    build(source, tmp_path / "naive")
    said = run("./naive", code=1, cwd=tmp_path)
    numbers = r"(?<=naive:)\w+| *[\d.]+"  # these depend on what the swarm draws
    assert re.sub(numbers, "", said) == re.sub(numbers, "", shown)
    replayed = run("sh", "-c", shown.splitlines()[-1], code=1, cwd=tmp_path)
    assert replayed.splitlines()[1:] == shown.splitlines()[3:-2]


def test_unchanged_sources_get_the_heap_clock_and_numbers_of_their_node(tmp_path):
    source = """
    #include <assert.h>
    #include <stdlib.h>
    #include <sys/time.h>
    #include <time.h>
    typedef struct { char *name; int *drawn; time_t began; } node;
    static void start(void *state)
    {
        node *n = state;
        *n = (node){ strdup("mine"), calloc(2, sizeof(int)), time(NULL) };
        dlab_node_set_timer(0, 2000 * DLAB_MS, 2000 * DLAB_MS + rand() % 1000 + random() % 1000);
    }
    static void timer(void *state, uint32_t which)
    {
        node *n = state;
        struct timeval day;
        struct timespec now;
        gettimeofday(&day, NULL);
        clock_gettime(CLOCK_MONOTONIC, &now);
        assert(day.tv_sec >= n->began + 2 && day.tv_sec == now.tv_sec && strcmp(n->name, "mine") == 0);
        free(realloc(n->drawn, 100));
    }
    int main(void)
    {
        const dlab_test test = { .name = "libc", .start = start, .timer = timer };
        free(malloc(1));
        if (dlab_test_runs(&test, "runs=50").verdict || dlab_test_search(&test, "").verdict) return 1;
        assert(!"outside of a test, an assert aborts");
    }
    """
    program = build(source, tmp_path / "libc", "-DDLAB_TEST_REPLACE_LIBC", "-include", "distlab/test.h")
    assert run(program, code=-6).count("no violation") == 2


def test_code_in_a_shared_library_has_a_heap_and_asserts(tmp_path):
    (tmp_path / "lib.c").write_text("#include <assert.h>\nvoid start(void *s) { assert(!malloc(1)); }")
    replacing = ["-DDLAB_TEST_REPLACE_LIBC", "-include", "distlab/test.h", *flags("--cflags")]
    run("cc", "-shared", "-fPIC", *replacing, tmp_path / "lib.c", "-o", tmp_path / "libmine.so")
    source = """#include <distlab/test.h>
    void start(void *state);
    int main(void) { return dlab_test_search(&(dlab_test){ .name = "shared", .start = start }, "").verdict; }
    """
    program = build(source, tmp_path / "shared", "-Wl,--no-as-needed", tmp_path / "libmine.so")
    assert "assert(!malloc(1)) fails in start" in run(program, code=1)


def test_a_test_that_an_exception_has_ended_does_not_harm_the_next(tmp_path):
    (tmp_path / "throws.cpp").write_text("""#include <distlab/test.h>
    int main()
    {
        dlab_test test = {};
        test.name = "throws";
        test.start = [](void *) { throw 1; };
        for (int k = 0; k < 2; k++) try { dlab_test_runs(&test, ""); return 9; } catch (int) {}
        dlab_node_free(dlab_node_malloc(1));
        test.start = [](void *) { dlab_node_fail("as usual"); };
        return dlab_test_runs(&test, "runs=1").verdict;
    }
    """)
    run("c++", tmp_path / "throws.cpp", *flags("--cflags", "--libs"), "-o", tmp_path / "throws")
    assert "VIOLATION: node 0: as usual" in run(tmp_path / "throws", code=1)


def test_a_failure_is_a_scene(built, tmp_path):
    run(built / "store", "bug", code=1, cwd=tmp_path)
    captions = [moment.caption for moment in dl.show(tmp_path / "store.json").moments]
    assert len(captions) == 1 + 9 + 1 and "not linearizable" in captions[-1]
    assert "wrote store.html" in run(sys.executable, "-m", "distlab", "show", "store.json", cwd=tmp_path)


def test_a_stored_schedule_shows_its_crash():
    scene = dl.show(STORED)
    crash = next(moment for moment in scene.moments if "crashes" in moment.caption)
    assert crash.caption == "Node 1 crashes, and loses writes that were not synced."
    assert len(scene._take.recording.tables["messages"]["time"]) == 4
    with pytest.raises(TypeError, match="no other arguments"):
        dl.show(STORED, seed=2)


def test_names_stay_text(tmp_path):
    hostile = "</script><b>{time}"
    path = tmp_path / "odd.json"
    path.write_text(re.sub("grant|election", hostile, STORED.read_text()))
    scene = dl.show(path)
    assert any(hostile in moment.caption.replace("\u2060", "") for moment in scene.moments)
    assert "<b>" not in scene.still(0.0025).svg
    markup, data = markup_and_data(scene.to_html(tmp_path / "odd.html"))
    assert "</script><b>" in data and "</script><b>" not in markup


def test_damaged_files_are_refused_clearly(tmp_path):
    whole, path = STORED.read_text(), tmp_path / "bad.json"
    content = json.loads(whole)
    changes = [{"nodes": 1}, {"nodes": "3"}, {"nodes": 1e9}, {"events": []}, {"events": [[1]]}, {"name": 1}]
    for text in ["", "[]", "[" * 10**5, whole[:-20], *(json.dumps(content | one) for one in changes)]:
        path.write_text(text)
        with pytest.raises(ValueError, match="is not a complete schedule"):
            dl.show(path)
    path.write_text(json.dumps(content | {"distlab_schedule": 2}))
    with pytest.raises(ValueError, match="upgrade distlab"):
        dl.show(path)
    for k in range(1, len(content["events"])):
        path.write_text(json.dumps(content | {"events": content["events"][:k] + content["events"][k + 1 :]}))
        assert dl.show(path).window[0] == 0
