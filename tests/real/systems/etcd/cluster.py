"""A cluster of etcd, spoken to through its JSON gateway."""

from __future__ import annotations

import base64
import http.client
import json
from collections.abc import Mapping, Sequence
from contextlib import closing
from datetime import datetime
from typing import Any

from real.lab import HOST, Lab, free_port, wait_for
from real.relay import Relay
from real.slow_disks.devices import SlowDisk, start_relay


def b64(text: object) -> str:
    return base64.b64encode(str(text).encode()).decode()


class Cluster:
    """Members that have a leader when the constructor returns. Without `disks`, they make no fsync.

    `flags` are etcd's, without the dashes; pre-vote is on unless they say otherwise, as it is since 3.5.
    Links between peers have a `delay`. With `relays`, `isolate` can cut them, but they carry little load.
    `ids` and `term` are those of the last call of `leader`.
    """

    def __init__(
        self,
        lab: Lab,
        members: int = 3,
        flags: Mapping[str, object] | None = None,
        delay: float = 0,
        relays: bool = True,
        disks: Sequence[SlowDisk] = (),
    ) -> None:
        lab = lab.part()
        self.nodes = range(members)
        self.ports, listening = ([free_port() for _ in self.nodes] for _ in range(2))
        self.relays = [Relay(lab, port, delay) for port in listening] if relays else []
        advertised = [relay.port for relay in self.relays] or listening
        if delay and not relays:
            advertised = [start_relay(lab, port, delay) for port in listening]
        peers = [f"http://{HOST}:{port}" for port in advertised]
        self.members = [
            lab.start(
                f"m{i}",
                *(disks[i].prefix if disks else ()),
                lab.program("etcd"),
                f"--name=m{i}",
                f"--data-dir=m{i}",
                "--initial-cluster=" + ",".join(f"m{k}={url}" for k, url in enumerate(peers)),
                f"--listen-peer-urls=http://{HOST}:{listening[i]}",
                f"--initial-advertise-peer-urls={peers[i]}",
                f"--listen-client-urls=http://{HOST}:{self.ports[i]}",
                f"--advertise-client-urls=http://{HOST}:{self.ports[i]}",
                "--logger=zap",
                f"--unsafe-no-fsync={not disks}",
                *(f"--{name}={value}" for name, value in {"pre-vote": True, **(flags or {})}.items()),
            )
            for i in self.nodes
        ]
        self.leader()

    def connect(self, node: int, timeout: float = 30) -> closing[http.client.HTTPConnection]:
        return closing(http.client.HTTPConnection(HOST, self.ports[node], timeout=timeout))

    def call(self, node: int, path: str, timeout: float = 2, **body: object) -> Any:
        """The reply of a member to a request such as "kv/put". Any failure is an OSError."""
        with self.connect(node, timeout) as connection:
            connection.request("POST", f"/v3/{path}", json.dumps(body))
            reply = connection.getresponse()
            if reply.status != 200:
                raise ConnectionError(reply.read())
            return json.loads(reply.read())

    def get(self, node: int, key: str, serializable: bool = False, timeout: float = 2) -> int | None:
        found = self.call(node, "kv/range", timeout, key=b64(key), serializable=serializable).get("kvs")
        return int(base64.b64decode(found[0]["value"])) if found else None

    def leader(self) -> int:
        """Wait until all members name the same leader."""

        def agreed() -> list[int]:
            states = [self.call(i, "maintenance/status") for i in self.nodes]
            (leader,) = {state["leader"] for state in states}
            self.ids = [state["header"]["member_id"] for state in states]
            self.term = max(int(state["raftTerm"]) for state in states)
            return [self.ids.index(leader)]

        return wait_for(agreed, "leader", every=0.1)[0]

    def move_leader(self, node: int) -> None:
        """Make a member the leader, as `etcdctl move-leader` does."""

        def has_moved() -> bool:
            leader = self.leader()
            if leader != node:
                self.call(leader, "maintenance/transfer-leadership", targetID=self.ids[node])
            return leader == node

        wait_for(has_moved, "transfer of leadership")

    def logged(self, text: str, since: float) -> list[float]:
        """When members logged `text`, as `time.time()`. Their own clocks are more exact than polling."""
        lines = [line for m in self.members for line in m.log.read_text().splitlines() if text in line]
        times = (datetime.strptime(json.loads(line)["ts"], "%Y-%m-%dT%H:%M:%S.%f%z") for line in lines)
        return sorted(time.timestamp() for time in times if time.timestamp() > since)

    def isolate(self, node: int | None) -> None:
        """Cut a member off from its peers; None heals. All senders share a relay, so a header tells which."""
        sender = b"" if node is None else f"X-Server-From: {int(self.ids[node]):x}".encode()
        for i, relay in enumerate(self.relays):
            relay.blocked = lambda greeting, i=i: node is not None and (i == node or sender in greeting)
