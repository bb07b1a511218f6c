"""The record of what each test costs, tests/costs.tsv, and the option `--record-costs`, which renews it.

A line holds a test function and the mean processor time of its cases, including the programs that they start.
Times are scaled to a 2 GHz Xeon, so that a test has the same tier whichever machine has recorded it.
"""

import contextlib
import itertools
import os
import re
import statistics
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

RECORD = "tests/costs.tsv"
HEADER = (
    "# Processor milliseconds for one case of each test, on a 2 GHz Xeon. `make costs` writes this file.\n"
)
# A recorded time stays unless it is off by this factor and by these seconds: noise should move no test.
NOISE_FACTOR = 1.5
NOISE_SECONDS = 0.02
# The speed of a machine is known if at least this many recorded tests have run on it.
MIN_TESTS_FOR_SCALE = 10


def function_of(node_id: str) -> str:
    """Return the id of a test without its case."""
    return node_id.partition("[")[0]


def read(root: Path) -> dict[str, float]:
    """Return the recorded seconds for one case of each test function."""
    seconds = {}
    for line in (root / RECORD).read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            function, milliseconds = line.split("\t")
            seconds[function] = int(milliseconds) / 1000
    return seconds


def write(root: Path, seconds: dict[str, float]) -> None:
    """Store the times of those tests that still exist."""
    lines = [f"{name}\t{round(seconds[name] * 1000)}\n" for name in existing(root, seconds)]
    (root / RECORD).write_text(HEADER + "".join(lines), encoding="utf-8")


def existing(root: Path, functions: Iterable[str]) -> Iterator[str]:
    """Yield, in order, the test functions that their files still contain."""
    for file, of_file in itertools.groupby(sorted(functions), key=lambda name: name.partition("::")[0]):
        if not (root / file).exists():
            continue
        words = set(re.findall(r"\w+", (root / file).read_text(encoding="utf-8")))
        for function in of_file:
            if file.endswith(".c") or function.rpartition("::")[2] in words:
                yield function


def merge(recorded: dict[str, float], measured: dict[str, float]) -> dict[str, float]:
    """Return the record with new measurements. The tests that both have give the speed of this machine."""
    common = [name for name in measured if min(measured[name], recorded.get(name, 0)) >= NOISE_SECONDS]
    scale = 1.0
    if len(common) >= MIN_TESTS_FOR_SCALE:
        scale = statistics.median(recorded[name] / measured[name] for name in common)
    merged = dict(recorded)
    for name, seconds in measured.items():
        if name not in recorded or differ(recorded[name], seconds * scale):
            merged[name] = seconds * scale
    return merged


def differ(first: float, second: float) -> bool:
    low, high = sorted((first, second))
    return high > low * NOISE_FACTOR and high - low > NOISE_SECONDS


def processor_seconds() -> float:
    """Return the time used by this process and all of its descendants, such as kernels and browsers."""
    import psutil

    times = os.times()
    seconds = time.process_time() + times.children_user + times.children_system
    for child in psutil.Process().children(recursive=True):
        with contextlib.suppress(psutil.Error):
            seconds += sum(child.cpu_times()[:4])
    return seconds


class Recorder:
    """Measures each test where it runs, and writes the record in the main process."""

    def __init__(self) -> None:
        self.last_reading = 0.0
        self.fixture_seconds: dict[str, float] = {}
        self.reports: list[pytest.TestReport] = []
        self.unfinished: set[str] = set()

    def lap(self) -> float:
        """Return the processor time since the last call, without the time of measuring it."""
        began = time.process_time()
        reading = processor_seconds()
        seconds = max(reading - self.last_reading, 0)
        self.last_reading = reading + time.process_time() - began
        return seconds

    @pytest.hookimpl(trylast=True)
    def pytest_collection_finish(self):
        self.lap()

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef):
        value = yield
        if fixturedef.scope != "function":
            self.fixture_seconds[fixturedef.argname] = self.lap()
        return value

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item, call):
        report = yield
        if call.when == "teardown":
            report.own_seconds = self.lap()
            names = getattr(item, "fixturenames", ())
            report.fixture_seconds = dict.fromkeys(names, 0.0) | self.fixture_seconds
            self.fixture_seconds = {}
        return report

    def pytest_runtest_logreport(self, report):
        if not report.passed:
            self.unfinished.add(report.nodeid)
        if report.when == "teardown" and report.nodeid not in self.unfinished:
            self.reports.append(report)

    def measured(self) -> dict[str, float]:
        """Return the mean time of each function. The tests of a file share the cost of their fixtures."""
        fixture_seconds = Counter()
        users = Counter()
        for report in self.reports:
            for name, seconds in report.fixture_seconds.items():
                fixture_seconds[report.fspath, name] += seconds
                users[report.fspath, name] += 1
        cases = defaultdict(list)
        for report in self.reports:
            fixtures = [(report.fspath, name) for name in report.fixture_seconds]
            share = sum(fixture_seconds[fixture] / users[fixture] for fixture in fixtures)
            cases[function_of(report.nodeid)].append(report.own_seconds + share)
        return {name: statistics.mean(seconds) for name, seconds in cases.items()}

    def pytest_sessionfinish(self, session):
        if not hasattr(session.config, "workerinput"):
            root = session.config.rootpath
            write(root, merge(read(root), self.measured()))
