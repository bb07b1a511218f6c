"""The parts of a cluster by themselves: the pace of programs, sets and their order, and disks."""

import copy
import random
from types import SimpleNamespace

import pytest

from distlab._nodes import disk, pace, sets


def test_the_pace_gives_up_in_stages(monkeypatch):
    monkeypatch.setattr(pace, "CATCH_UP", 0.125)  # exact in binary, so that each lag meets its limit exactly
    for lag, stage in [(0.25, 0), (0.375, 1), (4, 1), (4.5, 2), (60, 2), (60.5, 3)]:
        # Starting takes 90 s, which does not count. Then each simulated second adds the lag.
        readings = iter([10, 100, 101.125 + lag, 102.125 + 2 * lag])
        monkeypatch.setattr(pace, "time", SimpleNamespace(monotonic=readings.__next__))
        clock = pace.Pace(lambda: None)
        for now in (0, 0, 1, 2):
            clock.wait_until(now)
            assert clock.behind == (now > 0)
        assert clock.lag == 2 * lag
        assert (bool(clock.warning()), clock.hurries, clock.hopeless) == (stage > 0, stage > 1, stage > 2)
        assert ("Handlers then" in str(clock.warning())) == (stage > 1)


def test_a_sorted_set_stays_sorted():
    members = {"c"} | sets.SortedSet("ba")
    assert [members.pop() for _ in range(3)] == ["a", "b", "c"]
    assert repr(members) == "set()"
    with pytest.raises(KeyError):
        members.pop()
    with pytest.raises(TypeError, match="unsupported operand"):
        members | ["a"]


@pytest.mark.parametrize("kind", [disk.Disk, disk.VersionedDisk])
def test_a_restart_finds_what_was_persisted(kind):
    rng = random.Random(1)
    writes = [None]
    device = kind(SimpleNamespace(persist=writes.append, persisted=lambda: writes[-1]))
    state = {"log": [], "term": 0}
    expected = {}
    for step in range(200):
        state["term"] = step
        state["log"][rng.randrange(9) :] = [[step]]
        names = rng.choice([["log"], ["term"], ["log", "term"]])
        whole = rng.random() < 0.2
        device.write(state, names, whole, step)
        if rng.random() < 0.2:  # a crash before the write is durable
            writes.pop()
            assert device.read(writes[-1]) == expected
        else:
            expected = ({} if whole else expected) | {name: copy.deepcopy(state[name]) for name in names}
    with pytest.raises(TypeError, match=r"self\.log"):
        device.write({"log": [object()]}, ["log"], False, 200)
