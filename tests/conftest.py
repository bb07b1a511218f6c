"""What holds for every test.

With DISTLAB_STRICT=1 (as in CI) a skipped test is a failure unless its reason begins with "optional:".
Tests that send SIGINT begin with it ignored, as they do in a suite that runs in the background.
The options that choose tests are explained in the modules of tests/support that implement them.
"""

import gc
import os
import signal
import sys
from pathlib import Path

import pytest

import c_programs
import changes
import costs
import expected_warnings
import one_model
import resuming
import tiers
from browsing import driver, firefox  # noqa: F401, fixtures

STRICT = os.environ.get("DISTLAB_STRICT") == "1"

# What `make test` has set for itself is not for the makes and pytests that tests start.
for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "PYTHON"):
    os.environ.pop(name, None)
# No test gains by threads for linear algebra, which spin in every process that imports NumPy.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
# No test may depend on whether its rows are slow enough for processes; see the fixture `in_processes`.
os.environ.setdefault("DISTLAB_PROCESSES", "never")
# jsonschema, which nbformat imports, would spend two seconds on grammars for a format that notebooks lack.
sys.modules.setdefault("rfc3987_syntax", None)


def pytest_addoption(parser):
    parser.addoption(
        "--model", metavar="NAME", help="of the walks in tests/models, run only this model's cases"
    )
    tier_names = ", ".join([*tiers.TIERS, "parts", "all"])
    parser.addoption("--tier", metavar="A,B", help=f"run these tiers, with their C tests: {tier_names}")
    parser.addoption("--changed-since", metavar="COMMIT", help="run what the changed files concern")
    parser.addoption("--resume", type=Path, metavar="FILE", help="note passed tests, and do not repeat them")
    parser.addoption("--record-costs", action="store_true", help=f"store the times in {costs.RECORD}")


def pytest_configure(config):
    tiers.requested(config)  # refuses a wrong name before any worker starts
    config.pluginmanager.register(expected_warnings.Guard())
    if config.option.changed_since is not None:
        selection = changes.Selection(config.rootpath, config.option.changed_since)
        config.pluginmanager.register(selection, "changes")
    if config.option.resume and not hasattr(config, "workerinput"):
        config.pluginmanager.register(resuming.Journal(config.option.resume))
    if config.option.record_costs:
        config.pluginmanager.register(costs.Recorder())
    config.option.loadscopereorder = False  # xdist would begin with the files that have the most tests
    gc.set_threshold(200_000)  # collecting makes millions of objects, and hardly any cycle of garbage


def pytest_collect_file(file_path, parent):
    """C tests may have to build for minutes, so they run only with `--tier` or when they are named."""
    if file_path.match("test_*.c") and (parent.config.option.tier or parent.session.isinitpath(file_path)):
        return c_programs.Program.from_parent(parent, path=file_path)
    return None


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config, items):
    tiers.assign(config, items)  # before -k and -m take cases out of the walks
    yield
    requested = tiers.requested(config)
    kept = [item for item in items if item.stash[tiers.TIER] in requested]
    if config.option.model:
        kept = [item for item in kept if one_model.is_kept(item, config.option.model)]
    if selection := config.pluginmanager.get_plugin("changes"):
        kept = selection.choose(kept)
    if config.option.resume:
        passed = resuming.passed_before(config.option.resume)
        kept = [item for item in kept if item.nodeid not in passed]
    config.hook.pytest_deselected(items=list(set(items) - set(kept)))
    items[:] = kept
    if hasattr(config, "workerinput") and not selection:
        tiers.sort_longest_files_first(items)


def pytest_collection_finish():
    """Modules and tests stay to the end: the garbage collector need not visit them again and again."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(10_000)


def pytest_runtest_setup(item):
    if item.get_closest_marker("page_core"):
        from distlab._pages import cores

        if not cores.available():
            pytest.skip("no core for pages, see make page-core")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    outcome = yield
    fail_if_skipped_in_strict_run(outcome.get_result())


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report():
    outcome = yield
    fail_if_skipped_in_strict_run(outcome.get_result())


def fail_if_skipped_in_strict_run(report):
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


@pytest.fixture(autouse=True)
def _without_a_lesson():
    """What a lesson expects stays hidden until the next lesson starts, but not in the next test."""
    yield
    if notices := sys.modules.get("distlab._base.notices"):
        notices.hide(None)


@pytest.fixture(autouse=True)
def rows_of_marked_tests(request):
    if request.node.get_closest_marker("exact_rows") is None:
        yield
        return
    from exact_rows import exact_rows  # tests of C alone do not import distlab

    with exact_rows():
        yield


@pytest.fixture
def in_processes(monkeypatch):
    """Sweeps and searches of Python code use worker processes from their first row on, if they can."""
    monkeypatch.setenv("DISTLAB_PROCESSES", "always")


@pytest.fixture(autouse=True)
def _without_warm_workers():
    yield
    if processes := sys.modules.get("distlab._engine.processes"):
        processes.end_idle_workers()


@pytest.fixture
def uncorrected_station(monkeypatch):
    """Lets a sweep reuse the station's rows in old checkpoints, which the corrections since do not change."""
    import distlab as dl  # tests of C alone do not import distlab

    monkeypatch.setattr(dl.queueing.station, "results_version", 0)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    """This is no fixture, so that it also holds for the fixtures of a whole module."""
    if item.get_closest_marker("former_defaults") is None:
        return (yield)
    from former_defaults import former_defaults

    with former_defaults():
        return (yield)
