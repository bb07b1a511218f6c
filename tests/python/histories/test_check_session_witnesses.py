"""In random histories with writes of unknown outcome, each witness tells a story that the history has."""

import random
from collections import Counter
from itertools import combinations

import pytest

import distlab as dl

pytestmark = pytest.mark.tier("quick")


def random_operations(rng):
    """Operations one after another. Writes have unique values, and reads return any earlier value."""
    written = {"x": [None], "y": [None]}
    processes = [0, 1, 2]
    operations = []
    for number in range(24):
        client = rng.randrange(len(processes))
        key = rng.choice("xy")
        operation = {"process": processes[client], "key": key, "type": "ok"}
        if rng.random() < 0.7:
            operation |= {"f": "read", "value": rng.choice(written[key])}
        else:
            operation |= {"f": "write", "value": number}
            written[key].append(number)
            if rng.random() < 0.4:
                operation["type"] = "info"
                processes[client] += len(processes)  # the client goes on as a new process
        operations.append(operation)
    return operations


def events_of(operations):
    for operation in operations:
        argument = operation["value"] if operation["f"] == "write" else None
        yield operation | {"type": "invoke", "value": argument}
        yield operation


def find_seen_write(operations, guarantee, places):
    """The write in a witness that a session reads before it reads the key of what preceded that write."""

    def in_one_session(first, second):
        return first < second and operations[first]["process"] == operations[second]["process"]

    def returns(read, write):
        kinds = (operations[read]["f"], operations[write]["f"])
        return kinds == ("read", "write") and operations[read]["value"] == operations[write]["value"]

    def precedes(cause, write):
        if guarantee == "monotonic_writes":
            return operations[cause]["f"] == "write" and in_one_session(cause, write)
        return any(returns(read, cause) and in_one_session(read, write) for read in places)

    for cause, write, read, last_read in combinations(places, 4):
        is_seen = returns(read, write) and in_one_session(read, last_read)
        if is_seen and precedes(cause, write) and operations[last_read]["key"] == operations[cause]["key"]:
            return operations[write]
    return None


def test_a_witness_of_a_missed_write_is_a_chain_in_the_history():
    rng = random.Random(1)
    stories = Counter()
    for _ in range(100):
        operations = random_operations(rng)
        verdict = dl.check_session(list(events_of(operations)))
        for guarantee in ("monotonic_writes", "writes_follow_reads"):
            if guarantee in verdict.broken:
                places = [operation.index for operation in verdict[guarantee].witness]
                write = find_seen_write(operations, guarantee, places)
                assert write is not None, (guarantee, places, operations)
                stories[guarantee, write["type"]] += 1
    assert len(stories) == 4, "each guarantee is broken through a confirmed write and through an open one"
