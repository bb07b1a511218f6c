"""A plugin for pytest in Pyodide: the rule for which tests count there.

Every test is tried. A failure counts as skipped if the test has met a library that the folder of Pyodide
lacks, if distlab says that the call cannot work in a browser, or if the test itself wants a thread,
a process, a signal, a port or an event loop. If distlab wants one of these, or QuickJS, the test fails.

The mark `desktop` is for the rest: the advice to use pip, a run in the background or in a worker, an endless
loop that a thread must end, or nesting so deep that Python's own parsers overflow the stack of JavaScript,
which ends Pyodide.
"""

import asyncio
import concurrent.futures
import re
import socket
import sys
import traceback
from collections.abc import Coroutine, Generator

import pytest

from distlab._base import browser, extras

LIBRARIES = {"yaml", "PIL", *(name for extra in extras.libraries().values() for name in extra)}
LACKING = re.compile(
    r"can't start new thread|does not support processes|_multiprocessing|Function not implemented|'/proc/|"
    r"lacks multiprocessing\.synchronize|"
    r"No module named '(fcntl|resource|pwd|termios|quickjs)'|module '(os|signal)' has no attribute"
)
# The limit that docs/reference/testbed.md states for a page.
TOO_MANY_SHARDS = re.compile(r"only 300 groups of \S+ fit the stack")


def lacking(error: BaseException | None) -> str:
    """What the browser lacks, if that is the reason for this error."""
    if error is None:
        return ""
    if isinstance(error, browser.NotInBrowser) or TOO_MANY_SHARDS.search(str(error)):
        return "a desktop"
    if LACKING.search(str(error)):
        frames = traceback.walk_tb(error.__traceback__)
        packages = [frame.f_globals.get("__name__", "").partition(".")[0] for frame, _ in frames]
        callers = [name for name in packages if name not in sys.stdlib_module_names]
        return "" if callers[-1:] == ["distlab"] else "an operating system"
    if isinstance(error, ModuleNotFoundError) and error.name and not error.name.startswith("distlab"):
        return error.name.partition(".")[0]
    return lacking(error.__cause__ or error.__context__)


_met: list[str] = []  # what distlab has lacked in this test; a command turns that into an exit code


class _Missing:
    """The last finder of modules."""

    @staticmethod
    def find_spec(name: str, path: object = None, target: object = None) -> None:
        if path is None and name in LIBRARIES:
            _met.append(name)


def _skip(report: pytest.TestReport | pytest.CollectReport, call: pytest.CallInfo | None) -> None:
    if not (report.failed and call and call.excinfo):
        return
    error = call.excinfo.value
    # The reason stays with the error, because a shared fixture raises it again for each later test.
    if what := vars(error).setdefault("lacking", lacking(error) or "".join(_met[:1])):
        report.outcome, report.longrepr = "skipped", (report.fspath, 0, f"needs {what}")


def _no_pool(*_: object, **__: object) -> None:
    """Fails where the pool is made. Otherwise distlab, which submits to it, would be blamed."""
    if sys._getframe(1).f_globals["__name__"].startswith("distlab"):
        pytest.fail("distlab makes a pool of threads")
    pytest.skip("needs an operating system")


def _no_second_loop(main: Coroutine, **_: object) -> None:
    """Replaces asyncio.run: the browser's event loop is always running."""
    main.close()
    if sys._getframe(1).f_globals["__name__"].startswith("distlab"):
        pytest.fail("distlab starts an event loop")
    pytest.skip("needs an event loop of its own")


def _no_server(*_: object) -> None:
    """Replaces socket.listen, which ends Pyodide."""
    pytest.skip("needs an operating system")


def _refused(error: OSError, text: str) -> None:
    OSError.__init__(error, text)
    _met.append("a desktop")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "timeout: has no effect, because it needs signals")
    concurrent.futures.ThreadPoolExecutor.__init__ = _no_pool
    asyncio.run = _no_second_loop
    socket.socket.listen = _no_server
    browser.NotInBrowser.__init__ = _refused
    sys.meta_path.append(_Missing)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("timeout", "has no effect, because it needs signals")


def pytest_runtest_setup(item: pytest.Item) -> None:
    _met.clear()
    if any(map(item.get_closest_marker, ("browser", "interrupt", "release", "desktop"))):
        pytest.skip("needs a desktop")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(call: pytest.CallInfo) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    _skip(report, call)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    _met.clear()
    report = yield
    _skip(report, getattr(report, "call", None))
    return report
