"""One controller, three brokers, and a JVM with clients. Nodes reach each other through relays."""

from __future__ import annotations

import asyncio
import random
import re
import shutil
import subprocess
import sys
import threading
from collections import defaultdict
from collections.abc import Callable, Mapping
from contextlib import ExitStack, suppress
from contextvars import ContextVar
from pathlib import Path

from real import programs
from real.lab import HOST, Lab, Process, free_port, wait_for
from real.relay import Relay

MODEL = "messaging.partitioned_log"
BROKERS, CONTROLLER, CLUSTER_ID, PRODUCE = (0, 1, 2), 9, "ZGlzdGxhYi1yZWFsLTAwMQ", 0
SMALL_JVM = ("-Xmx600m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")
EVERY_NODE = {
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "INNER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,INNER:PLAINTEXT,CLIENT:PLAINTEXT,FLAKY:PLAINTEXT",
    "offsets.topic.num.partitions": 1,
    "auto.leader.rebalance.enable": "false",
    "auto.create.topics.enable": "false",
    "num.network.threads": 1,
    "num.io.threads": 2,
    "log.cleaner.dedupe.buffer.size": 2_000_000,
    "log.index.size.max.bytes": 100_000,
    "initial.broker.registration.timeout.ms": 300_000,
}


class NotReady(Exception):
    """A node has ended, or the brokers have not registered. The text has the ends of the logs."""


def words(settings: Mapping[str, object]) -> str:
    """Settings as the driver takes them."""
    return " ".join(f"{name}={value}" for name, value in settings.items())


def java(lab: Lab, package: str, source: str) -> list[str]:
    """Compile a driver, and return the command that runs a class of it or of the package."""
    path = f"{programs.classpath(package)}:{lab.folder}"
    options = ("-proc:none", "-J-XX:TieredStopAtLevel=1", "-cp", path, "-d", lab.folder)
    lab.run(lab.program("javac"), *options, Path(__file__).with_name(source))
    return [lab.program("java"), *SMALL_JVM, "-cp", path]


def sender(greeting: bytes) -> int:
    """The node that opened a connection, by the client id in the header of its first request."""
    found = re.match(rb"(?:broker-|raft-client-|)(\d)", greeting[14:])
    return int(found[1]) if found else -1


class NodeRelay(Relay):
    """Adds the delay `extra(greeting)`, which can differ between connections."""

    extra: Callable[[bytes], float]
    _greeting: ContextVar[bytes] = ContextVar("greeting")

    @property
    def delay(self) -> float:
        return self._delay + self.extra(self._greeting.get())

    @delay.setter
    def delay(self, seconds: float) -> None:
        self._delay = seconds

    async def _pump(
        self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, greeting: bytes, first: bytes
    ) -> None:
        self._greeting.set(greeting)
        await super()._pump(source, sink, greeting, first)


class FlakyRelay(Relay):
    """Breaks the connection at 1 % of produce requests: before the broker has it, or in place of the reply.

    As in the model, a break hits one request: the replies to earlier ones arrive first.
    """

    SHARE = 0.01

    async def _connect(self, near: asyncio.StreamReader, near_out: asyncio.StreamWriter) -> None:
        unanswered, doomed = 0, False

        async def frame(source: asyncio.StreamReader) -> bytes:
            size = await source.readexactly(4)
            return size + await source.readexactly(int.from_bytes(size))

        async def requests() -> None:
            nonlocal unanswered, doomed
            with suppress(OSError, asyncio.IncompleteReadError):
                while not doomed:
                    request = await frame(near)
                    if int.from_bytes(request[4:6]) == PRODUCE and random.random() < self.SHARE:
                        while unanswered:
                            await asyncio.sleep(0.001)
                        if random.random() < 0.5:
                            break
                        doomed = True
                    unanswered += 1
                    far_out.write(request)
            if not doomed:
                far_out.close()

        with suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError), ExitStack() as stack:
            stack.callback(near_out.close)
            far, far_out = await asyncio.open_connection(HOST, self.target)
            stack.callback(far_out.close)
            stack.callback(asyncio.create_task(requests()).cancel)
            while (reply := await frame(far)) and not doomed:
                unanswered -= 1
                near_out.write(reply)


class Driver:
    """A JVM with clients; `events[kind, name]` lists the time and the words of each event."""

    def __init__(self, process: Process) -> None:
        self.process, self._lock = process, threading.Lock()
        self.events: dict[tuple[str, str], list[tuple[float, list[str]]]] = defaultdict(list)
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        with self.process.child.stdout as lines:
            for line in lines:
                if line.endswith("\n"):  # a JVM that is killed may leave half a line
                    at, kind, name, *rest = line.split()
                    self.events[kind, name].append((float(at), rest))

    def send(self, *commands: str) -> None:
        with self._lock:
            print(*commands, sep="\n", file=self.process.child.stdin, flush=True)

    def finish(self, *commands: str) -> None:
        for kind, name, *_ in map(str.split, commands):
            done = self.events[f"done-{kind}", name]
            wait_for(done.__len__, f"end of {kind} {name}", 240)
            if (outcome := done.pop()[1]) != ["ok"]:
                raise RuntimeError(f"{kind} {name}: {' '.join(outcome)}")

    def do(self, *commands: str) -> None:
        self.send(*commands)
        self.finish(*commands)


class Cluster:
    """The bytes between two nodes take `delay(sender, receiver)`, and wait while `cut(sender, receiver)`.

    Hold `lock` to cause a failure.
    Clients connect directly through `servers`, or through relays that break requests with `flaky_servers`.
    All nodes get `settings`. Without `relayed`, they reach each other directly.
    """

    def __init__(self, lab: Lab, settings: Mapping[str, object], relayed: bool) -> None:
        self.lab, self.lock, self.relayed = lab, threading.Lock(), relayed
        self.heal()
        self.java = java(lab, "kafka", "Clients.java")
        ports = {n: {name: free_port() for name in ("INNER", "CLIENT", "FLAKY")} for n in BROKERS}
        ports[CONTROLLER] = {"CONTROLLER": free_port()}
        told = {n: {name: self._advertised(n, name, port) for name, port in ports[n].items()} for n in ports}
        self.servers, self.flaky_servers = (
            ",".join(f"{HOST}:{told[n][name]}" for n in BROKERS) for name in ("CLIENT", "FLAKY")
        )
        for n, bound in ports.items():
            own = {
                "node.id": n,
                "process.roles": "controller" if n == CONTROLLER else "broker",
                "log.dirs": lab.folder / str(n),
                "controller.quorum.voters": f"{CONTROLLER}@{HOST}:{told[CONTROLLER]['CONTROLLER']}",
            }
            for key, listeners in (("listeners", bound), ("advertised.listeners", told[n])):
                own[key] = ",".join(f"{name}://{HOST}:{port}" for name, port in listeners.items())
            (lab.folder / f"{n}.properties").write_text(
                "".join(f"{k}={v}\n" for k, v in {**EVERY_NODE, **settings, **own}.items())
            )
        lab.run(
            *self.java,
            "kafka.tools.StorageTool",
            "format",
            "-t",
            CLUSTER_ID,
            "-c",
            f"{CONTROLLER}.properties",
        )
        for n in BROKERS:
            self.wipe(n)
        self.nodes = {n: lab.start(f"node{n}", *self.java, "kafka.Kafka", f"{n}.properties") for n in ports}
        self.driver = self.new_driver(lab)

    def _advertised(self, node: int, listener: str, port: int) -> int:
        if listener == "CLIENT" or not self.relayed:
            return port
        if listener == "FLAKY":
            return FlakyRelay(self.lab, port).port
        relay = NodeRelay(self.lab, port)
        relay.extra = lambda greeting: self.delay(sender(greeting), node)
        relay.blocked = lambda greeting: self.cut(sender(greeting), node)
        return relay.port

    def heal(self) -> None:
        self.cut: Callable[[int, int], bool] = lambda sender, receiver: False
        self.delay: Callable[[int, int], float] = lambda sender, receiver: 0

    def wipe(self, broker: int) -> None:
        """Leave a broker's disk as formatting does."""
        disk = self.lab.folder / str(broker)
        shutil.rmtree(disk, ignore_errors=True)
        disk.mkdir()
        (disk / "meta.properties").write_text(f"version=1\ncluster.id={CLUSTER_ID}\nnode.id={broker}\n")

    def new_driver(self, lab: Lab) -> Driver:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        process = lab.start("clients", *self.java, "Clients", self.servers, **pipes)
        lab.callback(process.child.stdin.close)
        driver = Driver(process)
        driver.send("ready cluster")
        everybody = [process, *self.nodes.values()]

        def ended() -> list[Process]:
            return [one for one in everybody if one.child.poll() is not None]

        with suppress(TimeoutError):
            wait_for(lambda: driver.events["done-ready", "cluster"] or ended(), "cluster", 120, every=0.2)
        if ended() or not driver.events.pop(("done-ready", "cluster")):
            logs = (f"{one.log.name}: {one.log.read_text()[-1500:]}" for one in ended() or everybody)
            raise NotReady("\n".join(logs))
        return driver


def start(lab: Lab, settings: Mapping[str, object], relayed: bool) -> Cluster:
    """A JVM binds its ports many seconds after they were found free, so a start can fail. Try twice."""
    first = lab.part()
    try:
        return Cluster(first, settings, relayed)
    except NotReady as error:
        print(f"starting Kafka again after this:\n{error}", file=sys.stderr)
        first.close()
    return Cluster(lab.part(), settings, relayed)


def cluster_of(lab: Lab) -> Cluster:
    return lab.shared("cluster", lambda own: start(own, {}, relayed=True))
