"""The option `--sample N`: a long walk over lessons, models or cards runs only some of its cases.

A test with the mark `sampled(k)` runs every k-th case, so the samples 1 to k together are the whole walk. Its
name decides where it begins, so that different walks meet different models. A test with the mark
`instead_of("test_other")` is a cheaper check of the cases that the sample leaves out of that test.
"""

import zlib
from collections import defaultdict

import pytest


def case_of(item: pytest.Function) -> str:
    return item.name.removeprefix(item.originalname)


def left_out(items: list[pytest.Function], sample: int) -> set[pytest.Function]:
    walks = defaultdict(list)
    for item in items:
        if mark := item.get_closest_marker("sampled"):
            walks[item.path, item.originalname, mark.args[0]].append(item)
    found = set()
    for (_, name, step), cases in walks.items():
        first = (sample + zlib.crc32(name.encode())) % min(step, len(cases))
        found |= set(cases) - set(cases[first::step])
    return found


def select(config: pytest.Config, items: list[pytest.Function]) -> None:
    sample = config.getoption("sample")
    dropped = set() if sample is None else left_out(items, sample)
    gaps = {(item.path, item.originalname, case_of(item)) for item in dropped}
    for item in items:
        mark = item.get_closest_marker("instead_of")
        if mark and (item.path, mark.args[0], case_of(item)) not in gaps:
            dropped.add(item)
    if dropped:
        config.hook.pytest_deselected(items=[item for item in items if item in dropped])
        items[:] = [item for item in items if item not in dropped]
