"""The stores' former defaults: no batches, eager resending, blocking disks, machines that take no time,
and for Raft a cold start.

A test whose subject needs them has the mark `former_defaults`. It then gets these values for each store that
runs alone, unless it names others. A component needs those of `FORMER_COMPONENT` in its setup.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from unittest import mock

from distlab._inputs import mechanisms, params
from distlab._inputs.story_presets import STORIES

UNBATCHED = {"resend": "on_timeout", "batch_while_busy": False}
FORMER: dict[str, dict[str, object]] = {
    "consensus.raft": STORIES["blocking_raft"].parameters
    | {"pipeline_bytes": 1 << 24, "uncommitted_bytes": 1 << 24},
    "consensus.paxos": UNBATCHED
    | {"protocol": "single", "nodes": None, "processing": None, "fsync": None, "ordering": "none"}
    | {"read_fraction": 0.5, "op_timeout": 2},
    "replication.leader_follower_store": STORIES["slow_replay"].parameters | UNBATCHED | {"retry_delay": 0.1},
    "replication.leaderless_quorum_kv": STORIES["unretried_quorums"].parameters | {"resend": "on_timeout"},
}
# A component starts cold only if its graph does, gets its reads from it, and is a store.
ONLY_ALONE = ("cold_start", "read_fraction", "protocol")
FORMER_COMPONENT = {
    model: {name: value for name, value in values.items() if name not in ONLY_ALONE}
    for model, values in FORMER.items()
}


@contextmanager
def former_defaults() -> Iterator[None]:
    make_base_row, settle = params.base_row, mechanisms.settle

    def make_former_row(model, pool):
        row = make_base_row(model, pool)
        for name, value in FORMER.get(model.name, {}).items():
            params.put(model, row, model.field(name), params.convert(model, model.field(name), value), pool)
        return row

    def settle_without_dependent(model, rows, *args, **options):
        before = rows.copy()
        settled = settle(model, rows, *args, **options)
        dependent = set(model._about.dependent if model.name in FORMER else ())
        if "failure_timeout" in dependent:  # such a timeout has always come with heartbeats
            dependent.remove("heartbeat_interval")
        for name in dependent & set(settled.derived):
            settled.rows[name] = before[name]
        return settled._replace(derived=[name for name in settled.derived if name not in dependent])

    with (
        mock.patch.object(params, "base_row", make_former_row),
        mock.patch.object(mechanisms, "settle", settle_without_dependent),
    ):
        yield
