"""Gives every test one tier, and keeps those that the option `--tier` names.

    quick    `make test`
    ci       every run of CI
    1 to 6   the parts of the slow tests; CI runs the one that tests/part.txt names
    whole    only `make test-whole`

The mark `tier` decides where a test has it. Otherwise the recorded cost does, and a test that has not been
recorded yet is quick.
"""

import zlib
from collections import Counter, defaultdict

import pytest

import costs

PARTS = ("1", "2", "3", "4", "5", "6")
TIERS = ("quick", "ci", *PARTS, "whole")
# Recorded processor seconds. Installing, building and collecting take the rest of the time of each command.
BUDGETS = {"quick": 720, "ci": 1700, **dict.fromkeys(PARTS, 1600)}
MAX_QUICK_SECONDS = 0.09
# The slow tests of a file share a part, and so its fixtures. A longer walk than this is dealt to all parts.
MAX_WALK_SECONDS = 20
# Such tests need programs or builds that `make test` and `make check` do not wait for.
SLOW_SETUP_MARKS = {"browser", "page_core", "release", "sanitized"}
SLOW_SETUP_FIXTURES = {"driver", "firefox"}

TIER = pytest.StashKey[str]()
SECONDS = pytest.StashKey[float]()
TOTAL_SECONDS = pytest.StashKey[Counter]()
UNRECORDED = pytest.StashKey[list]()


def needs_slow_setup(item: pytest.Item) -> bool:
    marks = {mark.name for mark in item.iter_markers()}
    fixtures = set(getattr(item, "fixturenames", ()))
    return bool(marks & SLOW_SETUP_MARKS or fixtures & SLOW_SETUP_FIXTURES)


def fixed_share(cases: list[pytest.Item]) -> list[pytest.Item]:
    """Return the cases of a test that run before `make test-whole`: all, unless it is a `long_walk`."""
    mark = cases[0].get_closest_marker("long_walk")
    if mark is None:
        return cases
    step = mark.kwargs["every"]
    also = mark.kwargs.get("also", ())
    return [case for index, case in enumerate(cases) if index % step == 0 or case.callspec.id in also]


def assign_cases(function: str, cases: list[pytest.Item], seconds: float) -> None:
    """Store the tier and the cost of each case of one test function."""
    for case in cases:
        case.stash[TIER] = "whole"
        case.stash[SECONDS] = seconds
    share = fixed_share(cases)
    is_dealt = len(share) >= len(PARTS) and seconds * len(share) > MAX_WALK_SECONDS
    file_number = zlib.crc32(function.partition("::")[0].encode())
    for index, case in enumerate(share):
        if mark := case.get_closest_marker("tier"):
            case.stash[TIER] = checked_tier(str(mark.args[0]), function)
        elif seconds <= MAX_QUICK_SECONDS and not needs_slow_setup(case):
            case.stash[TIER] = "quick"
        else:
            offset = index if is_dealt else 0
            case.stash[TIER] = PARTS[(file_number + offset) % len(PARTS)]


def assign(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Store the tier and the cost of every test, and the totals that test_tiers.py holds to the budgets."""
    recorded = costs.read(config.rootpath)
    functions = defaultdict(list)
    for item in items:
        functions[costs.function_of(item.nodeid)].append(item)
    for function, cases in functions.items():
        assign_cases(function, cases, recorded.get(function, 0.0))
    totals = Counter()
    for item in items:
        totals[item.stash[TIER]] += item.stash[SECONDS]
    config.stash[TOTAL_SECONDS] = totals
    config.stash[UNRECORDED] = [
        function
        for function, cases in functions.items()
        if function not in recorded and cases[0].stash[TIER] != "whole"
    ]


def checked_tier(name: str, source: str) -> str:
    if name not in TIERS:
        raise pytest.UsageError(f"{source}: expected one of the tiers {', '.join(TIERS)}, got {name!r}")
    return name


def requested(config: pytest.Config) -> set[str]:
    """Return the tiers that the option names. "parts" stands for all parts, and "all" for all tiers."""
    groups = {"parts": PARTS, "all": TIERS}
    chosen = set()
    for name in (config.getoption("tier") or "all").split(","):
        chosen.update(groups.get(name) or [checked_tier(name, "--tier")])
    return chosen


def sort_longest_files_first(items: list[pytest.Item]) -> None:
    """Reorder the files, so that no worker ends alone with a long one."""
    file_seconds = Counter()
    for item in items:
        file_seconds[item.path] += item.stash[SECONDS]
    items.sort(key=lambda item: (-file_seconds[item.path], item.path))
