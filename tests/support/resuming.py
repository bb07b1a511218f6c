"""The option `--resume FILE`: note each test that passes in a file, and leave out those that it lists."""

from pathlib import Path

import pytest


def passed_before(path: Path) -> set[str]:
    """Return the ids in the file. A last line without its end is from a run that was killed."""
    if not path.exists():
        return set()
    return set(path.read_text(encoding="utf-8", errors="replace").split("\n")[:-1])


class Journal:
    """Notes a test as soon as its setup, its call and its teardown have all passed."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.earlier_count = len(passed_before(path))
        self.passed_calls: set[str] = set()

    def pytest_runtest_logreport(self, report):
        if report.when == "call" and report.passed:
            self.passed_calls.add(report.nodeid)
        if report.when == "teardown" and report.passed and report.nodeid in self.passed_calls:
            with self.path.open("a", encoding="utf-8") as file:
                file.write(report.nodeid + "\n")

    def pytest_sessionfinish(self, session, exitstatus):
        if self.earlier_count and exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter):
        if self.earlier_count:
            terminalreporter.write_line(f"{self.earlier_count} tests had passed before; see {self.path}")
