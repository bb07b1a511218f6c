"""The disks of nodes against a deep copy, while nested values change in place."""

import copy
import random

import pytest

from distlab._nodes.disk import Disk, VersionedDisk

SCALARS = [0, 1, True, 1.0, 0.0, -0.0, "a", None, b"x", 2**70]


class Host:
    data = None

    def persist(self, data):
        self.data = data

    def persisted(self):
        return self.data


def value_of(rng, depth=0):
    kind = rng.choice([None, None, list, list, dict, dict, tuple, set]) if depth < 3 else None
    count = rng.randrange(3)
    if kind is dict:
        return {rng.choice(["a", "b", 1, True, (1, 2)]): value_of(rng, depth + 1) for _ in range(count)}
    if kind is set:
        return set(rng.sample(range(5), count))
    return kind(value_of(rng, depth + 1) for _ in range(count)) if kind else rng.choice(SCALARS)


def containers(value):
    if isinstance(value, (list, dict, set)):
        yield value
    if isinstance(value, (list, tuple, dict)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from containers(item)


def change(rng, state):
    part, new = rng.choice([c for value in state.values() for c in containers(value)]), value_of(rng, 1)
    if isinstance(part, set):
        part ^= {rng.randrange(5)}
    elif part and rng.random() < 0.6:
        place = rng.choice(list(part) if isinstance(part, dict) else range(len(part)))
        if rng.random() < 0.3:
            del part[place]
        else:
            part[place] = new
    elif isinstance(part, list):
        part.append(new)
    else:
        part.setdefault(rng.choice("abc"), new)


def exactly(value):
    """Tells 1 from True and 1.0, and keeps the order of dicts."""
    if isinstance(value, (list, tuple, dict)):
        return type(value), [exactly(item) for item in (value.items() if isinstance(value, dict) else value)]
    return value if isinstance(value, set) else repr(value)


@pytest.mark.parametrize("kind", [Disk, VersionedDisk])
def test_a_restart_finds_the_state_as_it_was_at_a_write(kind):
    for seed in range(60):
        rng, host = random.Random(seed), Host()
        disk, state = kind(host), {"log": [value_of(rng) for _ in range(4)], "table": {"a": [value_of(rng)]}}
        for step in range(20):
            writes = []
            for _ in range(rng.randint(1, 2)):
                change(rng, state)
                disk.write(state, list(state), rng.random() < 0.5, step)
                writes.append((host.data, copy.deepcopy(state)))
            change(rng, state)
            if rng.random() < 0.25:
                host.data, expected = rng.choice(writes)
                state = disk.read(host.data)
                assert all(exactly(state[name]) == exactly(expected[name]) for name in expected), (seed, step)
