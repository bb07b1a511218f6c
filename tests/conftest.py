"""What holds for every test.

With DISTLAB_STRICT=1 (as in CI) a skipped test is a failure unless its reason begins with "optional:".
Tests that send SIGINT begin with it ignored, as they do in a suite that runs in the background.
`make test` ends with a table of its stages and slowest files, above the closing line of pytest.
"""

import gc
import os
import signal
import sys
import time
from collections import Counter
from pathlib import Path

import pytest

import one_model
import sampling
from browsing import driver, firefox  # noqa: F401, fixtures

BEGAN = time.monotonic()
STRICT = os.environ.get("DISTLAB_STRICT") == "1"
# Files of few and long tests. They go to the workers first, so that no worker ends alone with one of them.
LONG = (
    "test_open_lessons", "test_notebooks", "test_edits", "test_labs", "test_project", "test_grade_apart",
    "test_pyodide", "test_browser", "test_package", "test_book", "test_write_a_protocol", "test_new_model",
    "test_one_line", "test_stubs", "test_page_core", "test_diagram_browser", "test_fuzz_history",
    "test_manual", "test_design_guides", "test_protocol_guides",
    "test_scenes", "test_front_ends", "test_recorded_answers", "test_stage_browser", "test_properties",
    "test_front_page", "test_course", "test_grade_class", "test_old_copies", "test_thresholds",
)  # fmt: skip

# What `make test` has set for itself is not for the makes and pytests that tests start.
TIMES = os.environ.pop("DISTLAB_TIMES", None)
for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "PYTHON"):
    os.environ.pop(name, None)
# No test gains by threads for linear algebra, which spin in every process that imports NumPy.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
# jsonschema, which nbformat imports, would spend two seconds on grammars for a format that notebooks lack.
sys.modules.setdefault("rfc3987_syntax", None)


def pytest_addoption(parser):
    parser.addoption(
        "--model", metavar="NAME", help="of the walks in tests/models, run only this model's cases"
    )
    parser.addoption(
        "--sample", type=int, metavar="N", help="of the walks with the mark `sampled`, run only sample N"
    )


def pytest_configure(config):
    config.option.loadscopereorder = False  # xdist would begin with the files that have the most tests
    gc.set_threshold(200_000)  # collecting makes millions of objects, and hardly any cycle of garbage


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    one_model.select(config, items)
    sampling.select(config, items)
    if not hasattr(config, "workerinput"):
        return
    tests = Counter(item.path for item in items)
    rank = {name: place for place, name in enumerate(LONG)}
    items.sort(key=lambda item: (rank.get(item.path.stem, len(LONG)), -tests[item.path], item.path))


def pytest_collection_finish():
    """Modules and tests stay to the end: the garbage collector need not visit them again and again."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(10_000)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    if not STRICT or not report.skipped or hasattr(report, "wasxfail"):
        return
    reason = str(report.longrepr[2]) if isinstance(report.longrepr, tuple) else str(report.longrepr)
    if not reason.removeprefix("Skipped: ").startswith("optional:"):
        report.outcome = "failed"
        report.longrepr = f"skipped in a strict run: {reason}"


@pytest.fixture(autouse=True)
def _in_the_background(request):
    if request.node.get_closest_marker("interrupt") is None:
        yield
        return
    before = signal.signal(signal.SIGINT, signal.SIG_IGN)
    yield
    signal.signal(signal.SIGINT, before)


def noted_times() -> tuple[list[tuple[str, float]], Counter]:
    """Seconds of stages and of C tests, from the lines "SECONDS KIND: LABEL" of tools/make/timed.sh."""
    stages: list[tuple[str, float]] = []
    tests: Counter = Counter()
    for line in Path(TIMES).read_text().splitlines():
        seconds, kind, label = line.split(maxsplit=2)
        if kind == "stage:":
            stages.append((label, float(seconds)))
        else:
            tests[label] = float(seconds)
    return stages, tests


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_terminal_summary(terminalreporter, config):
    yield
    if not TIMES:
        return
    stages, tests = noted_times()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                tests[report.nodeid.removeprefix("tests/").partition("::")[0]] += report.duration
    stages.append(("Python tests", time.monotonic() - BEGAN))
    terminalreporter.section("seconds of each stage and of the slowest files of tests")
    for label, seconds in [*stages, ("", None), *tests.most_common(20)]:
        terminalreporter.write_line(f"{seconds:8.1f}  {label}" if label else "")
