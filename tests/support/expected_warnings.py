"""Fails a test that gives a warning which it does not expect.

A test expects a warning with `pytest.warns`, or allows it with the mark `may_warn`:

    @pytest.mark.may_warn("warmup", "unused: min_insync")

An entry is a code of docs/reference/warnings.md. After a colon, it may name a subject or quote some words of
the sentence. Warnings are recorded and not raised, so the code under test behaves as it does for users.
"""

import sys
import warnings
from collections.abc import Iterator

import pytest

import tiers

# In the other tiers, an unexpected warning only appears in the summary. To cover a tier, add it here.
STRICT_TIERS = {"quick"}
ADVICE = "Avoid these warnings, or expect them with pytest.warns or the mark may_warn:"


def is_allowed(notice, entries: list[str]) -> bool:
    for entry in entries:
        code, _, detail = entry.partition(": ")
        is_phrase = " " in detail
        is_meant = detail in notice.sentence if is_phrase else detail in ("", *notice.names)
        if code == notice.code and is_meant:
            return True
    return False


def complaints(warning: warnings.WarningMessage, entries: list[str]) -> Iterator[str]:
    """Yield a line for each statement of a warning that the entries of `may_warn` do not allow."""
    place = f"{warning.filename}:{warning.lineno}"
    notices = getattr(warning.message, "notices", ())
    if not notices:
        yield f"{place}: {warning.category.__name__}: {warning.message}"
    for notice in notices:
        if not is_allowed(notice, entries):
            yield f"{place}: {notice.code}: {notice.sentence}"


def fail(report: pytest.TestReport | pytest.CollectReport, lines: list[str]) -> None:
    report.outcome = "failed"
    report.longrepr = "\n".join([ADVICE, *dict.fromkeys(lines)])


def pass_on(recorded: list[warnings.WarningMessage]) -> None:
    """Hand warnings to pytest, which lists them in its summary."""
    for warning in recorded:
        warnings.showwarning(warning.message, warning.category, warning.filename, warning.lineno)


class Guard:
    """Records the warnings of each test, and of importing each file."""

    def __init__(self) -> None:
        self.recorded: list[warnings.WarningMessage] = []
        self.tolerated: list[warnings.WarningMessage] = []
        # Pyodide has other versions of the libraries, and no threads.
        self.strict_tiers = set() if sys.platform == "emscripten" else STRICT_TIERS

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(self, collector):
        """A file belongs to no tier, so its import fails only in a run of nothing but strict tiers."""
        if not isinstance(collector, pytest.Module) or tiers.requested(collector.config) - self.strict_tiers:
            return (yield)
        with warnings.catch_warnings(record=True) as recorded:
            report = yield
        if recorded and report.passed:
            fail(report, [line for warning in recorded for line in complaints(warning, [])])
        return report

    @pytest.hookimpl(wrapper=True, trylast=True)  # inside pytest's own recording, with the test's filters
    def pytest_runtest_protocol(self):
        self.tolerated = []
        with warnings.catch_warnings(record=True) as self.recorded:
            result = yield
        pass_on(self.tolerated)
        return result

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item):
        report = yield
        entries = [entry for mark in item.iter_markers("may_warn") for entry in mark.args]
        unexpected = [warning for warning in self.recorded if any(complaints(warning, entries))]
        self.recorded.clear()
        if unexpected and report.passed and item.stash[tiers.TIER] in self.strict_tiers:
            fail(report, [line for warning in unexpected for line in complaints(warning, entries)])
        else:
            self.tolerated += unexpected
        return report
