"""The stores' former defaults: no batches, eager resending, blocking disks, and for Raft a cold start.

A test whose subject needs them has the mark `former_defaults`. It then gets these values for each store that
runs alone, unless it names others. A component needs those of `FORMER_COMPONENT` in its setup.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import mock

from distlab._inputs import params
from distlab._inputs.story_presets import STORIES

UNBATCHED = {"resend": "on_timeout", "batch_while_busy": False}
FORMER: dict[str, dict[str, object]] = {
    "consensus.raft": STORIES["blocking_raft"].parameters
    | {"pipeline_bytes": 1 << 24, "uncommitted_bytes": 1 << 24},
    "consensus.paxos": UNBATCHED,
    "replication.leader_follower_store": STORIES["slow_replay"].parameters | UNBATCHED,
    "replication.leaderless_quorum_kv": STORIES["unretried_quorums"].parameters | {"resend": "on_timeout"},
}
# A component starts cold only if its graph does.
FORMER_COMPONENT = {
    model: {name: value for name, value in values.items() if name != "cold_start"}
    for model, values in FORMER.items()
}


@contextmanager
def former_defaults() -> Iterator[None]:
    make_base_row = params.base_row

    def make_former_row(model, pool):
        row = make_base_row(model, pool)
        for name, value in FORMER.get(model.name, {}).items():
            params.put(model, row, model.field(name), params.convert(model, model.field(name), value), pool)
        return row

    with mock.patch.object(params, "base_row", make_former_row):
        yield
