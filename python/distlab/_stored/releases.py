"""The table of the defaults that have changed, and the stamps by which stored texts refer to it."""

from __future__ import annotations

import re
from typing import NamedTuple

from distlab._base.checks import short
from distlab._base.release import RELEASE

UNSTAMPED = "0.5.0"  # the last release that stamped nothing; no default changed before it
ANY_MODEL = "*"  # for a column of a table that many models share, such as "faults.disk"

# Where a model runs: by itself, as a service of a graph, or on the test bed.
ALONE, COMPONENT, DESIGN = PLACES = ("alone", "component", "design")


class Change(NamedTuple):
    """A default that has changed, or a parameter or column that is new."""

    release: str  # the first with the new default
    model: str
    name: str  # of a parameter, or "table.column"
    before: str | None  # the text that gives the old behaviour; None: it is new, and its default gives that
    places: tuple[str, ...] = PLACES  # leave out those in which a host chose another value


# In the order of the releases. tests/python/stored/test_defaults.py says which row is missing.
CHANGES: list[Change] = [
    Change("0.6.0", "services.graph", "queue", "128"),
    Change("0.6.0", "services.graph", "timeout", "1"),
    Change("0.6.0", "services.graph", "max_attempts", "3"),
    Change("0.6.0", "consensus.paxos", "clients", "10"),
    Change("0.6.0", "consensus.paxos", "client_rate", None),
    Change("0.6.0", "consensus.raft", "clients", "10"),
    Change("0.6.0", "consensus.raft", "client_rate", None),
    Change("0.6.0", "replication.leaderless_quorum_kv", "clients", "10"),
    Change("0.6.0", "replication.leaderless_quorum_kv", "client_rate", None),
    Change("0.6.0", "replication.multi_leader_store", "clients", "60"),
    Change("0.6.0", "replication.multi_leader_store", "load", "closed"),
    Change("0.6.0", "replication.multi_region", "clients", "300"),
    Change("0.6.0", "replication.multi_region", "client_rate", None),
]


class NewerReleaseError(ValueError):
    """A stored text leaves out the defaults of a release that this one does not know."""


def split_release(version: str) -> tuple[int, ...]:
    """Return the three numbers of a version, without an ending such as ".dev0"; () if it is no version."""
    match = re.match(r"(\d{1,9})\.(\d{1,9})\.(\d{1,9})", version, re.ASCII)
    return tuple(map(int, match.groups())) if match else ()


def knows_defaults(version: str) -> bool:
    """Return whether the table gives a result of this version all its defaults, also those of a host."""
    return split_release(UNSTAMPED) <= split_release(version) <= split_release(RELEASE)


def read_stamp(stamp: str | None, what: str) -> str:
    """Return the release whose defaults a text has. `what` is the text's name in errors."""
    if not stamp:
        return UNSTAMPED
    if not split_release(stamp):
        raise ValueError(f"expected a release such as {RELEASE} in the stamp of {what}, got {short(stamp)}")
    if split_release(stamp) > split_release(RELEASE):
        raise NewerReleaseError(
            f"{what} was made by distlab {stamp}, whose defaults this version ({RELEASE}) does not know: "
            "upgrade distlab"
        )
    return stamp


def list_changes(release: str) -> list[Change]:
    """Return the changes since a release that a text of it must undo."""
    return [
        change
        for change in CHANGES
        if change.before is not None and split_release(change.release) > split_release(release)
    ]
