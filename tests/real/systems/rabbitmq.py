"""RabbitMQ (one node, the client pika) against messaging.queue. Each repetition has a queue of its own."""

from __future__ import annotations

import random
import time
import uuid
from collections import Counter, deque
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from statistics import fmean

import distlab as dl
from real.experiment import Experiment, Figure, System, by_figure
from real.lab import HOST, Lab, Process, free_port, listens, side_by_side, wait_for

MODEL = "messaging.queue"
PEERS = "cluster_formation.classic_config.nodes"
BACKLOG = {"arrival_rate": 0, "poison": 0}
FAST, SLOW = 0.1, 0.49  # s for one message
MESSAGES = 40  # of the experiment on prefetch
RATE, SECONDS = 31, 12  # of the overload; two fast consumers manage 20 messages a second
QUEUES = 3  # side by side, where a repetition mostly waits
STEADY, FAULT_AT, RUN = 11, 2, 26  # messages a second, and seconds, of the runs with a fault
OUTAGE, FROZEN = 8, 20  # s
PATIENCE = 180  # s
ROUND_TRIP = (
    "The prediction has no network delay. With a prefetch of 1, a real consumer is idle from each "
    "acknowledgement until the next delivery."
)
SLOWER = f"{ROUND_TRIP} The experiment's consumers are also slow: other runs fit 103 ms a message, not 100."


class Brokers:
    """The nodes of a cluster, one for each of `prefixes`, with which their command lines begin.

    Without an epmd of ours, Erlang would leave a daemon behind.
    """

    def __init__(self, lab: Lab, prefixes: Sequence[Sequence[object]] = ((),)) -> None:
        mapper = free_port()
        env = {"ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": mapper}
        env["ERL_FLAGS"] = "-kernel inet_dist_use_interface {127,0,0,1}"  # also for the nodes' helpers
        lab.start("epmd", lab.program("epmd"), env=env)
        wait_for(lambda: listens(mapper), "epmd")
        (lab.folder / "plugins").write_text("[].")
        cookie = lab.folder / ".erlang.cookie"
        cookie.touch(0o600)
        cookie.write_text(uuid.uuid4().hex)

        names = [f"real{node}@localhost" for node in range(len(prefixes))]
        peers = "".join(f"{PEERS}.{node} = {name}\n" for node, name in enumerate(names))
        self.ports = [free_port() for _ in names]
        self.nodes: list[Process] = []
        for name, port, prefix in zip(names, self.ports, prefixes, strict=True):
            configuration = lab.folder / f"{name}.conf"
            configuration.write_text(
                f"listeners.tcp.1 = {HOST}:{port}\ndistribution.listener.interface = {HOST}\n"
                f"handshake_timeout = 60000\n{peers}"
            )
            settings = {
                "NODENAME": name,
                "DIST_PORT": free_port(),
                "CONFIG_FILE": configuration,
                "MNESIA_BASE": lab.folder,
                "LOG_BASE": lab.folder,
                "ENABLED_PLUGINS_FILE": lab.folder / "plugins",
                "SERVER_ADDITIONAL_ERL_ARGS": "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none",
            }
            own = env | {f"RABBITMQ_{setting}": value for setting, value in settings.items()}
            self.nodes.append(lab.start(f"rabbitmq{port}", *prefix, lab.program("rabbitmq-server"), env=own))
        self.wait()

    def wait(self) -> None:
        """Wait until all nodes take connections."""

        def is_ready() -> bool:
            return all(map(listens, self.ports)) or any(node.child.poll() is not None for node in self.nodes)

        wait_for(is_ready, "RabbitMQ", 600, 0.2)
        for node in self.nodes:
            if node.child.poll() is not None:
                raise RuntimeError(f"RabbitMQ did not start: {node.log.read_text()[-1500:]}")


def connect(lab: Lab, heartbeat: int = 0):
    import pika

    (port,) = lab.shared("rabbitmq", Brokers).ports
    return pika.BlockingConnection(
        pika.ConnectionParameters(HOST, port, heartbeat=heartbeat, socket_timeout=60, stack_timeout=90)
    )


def version(lab: Lab) -> str:
    with connect(lab) as connection:
        return connection._impl.server_properties["version"]


def serve_until(connection, done, what: str) -> None:
    """Run the callbacks of a connection until `done()`."""
    end = time.monotonic() + PATIENCE
    while not done():
        if time.monotonic() > end:
            raise TimeoutError(f"no {what} after {PATIENCE} s")
        connection.process_data_events(0.05)


class Queue:
    """A new queue with these arguments. `dead` is the name of its dead letter queue, if it has one."""

    def __init__(self, connection, arguments) -> None:
        self.channel, self.name = connection.channel(), uuid.uuid4().hex
        self.dead = self.name + ".dead"
        if "x-dead-letter-exchange" in arguments:
            self.channel.queue_declare(self.dead, durable=True)
            arguments = arguments | {"x-dead-letter-routing-key": self.dead}
        self.channel.queue_declare(self.name, durable=True, arguments=arguments)

    def publish(self) -> None:
        """Send a message that holds the time."""
        self.channel.basic_publish("", self.name, repr(time.monotonic()))

    def fill(self, messages: int) -> None:
        for number in range(messages):
            self.channel.basic_publish("", self.name, str(number))
        wait_for(lambda: self.waiting() == messages, "backlog")

    def waiting(self) -> int:
        return self.channel.queue_declare(self.name, passive=True).method.message_count

    def dead_letters(self) -> int:
        return self.channel.queue_declare(self.dead, passive=True).method.message_count


class Worker:
    """A consumer that works on its prefetched messages one at a time, by timers.

    It requeues a message if `fails()`. `effects` has the time of sending and the latency of the others.
    """

    def __init__(self, connection, queue: Queue, prefetch: int, service: float, fails=lambda: False) -> None:
        self.connection, self.channel, self.service = connection, connection.channel(), service
        self.buffer: deque[tuple[int, float]] = deque()
        self.effects: list[tuple[float, float]] = []
        self.fails = fails
        self.channel.basic_qos(prefetch_count=prefetch)
        self.channel.basic_consume(queue.name, self._receive)

    def _receive(self, _channel, method, _properties, body) -> None:
        self.buffer.append((method.delivery_tag, float(body)))
        if len(self.buffer) == 1:
            self.connection.call_later(self.service, self._finish)

    def _finish(self) -> None:
        tag, sent = self.buffer.popleft()
        if self.buffer:
            self.connection.call_later(self.service, self._finish)
        if self.fails():
            self.channel.basic_nack(tag, requeue=True)
        else:
            self.effects.append((sent, time.monotonic() - sent))
            self.channel.basic_ack(tag)


def latencies(workers) -> list[float]:
    """Of the first effect of each message."""
    effects = sorted((effect for worker in workers for effect in worker.effects), reverse=True)
    return list(dict(effects).values())


def quorum(limit: int | None) -> dict:
    """The arguments of a quorum queue with dead letters, for the broker and for the preset."""
    given = {} if limit is None else {"x-delivery-limit": limit}
    return {"x-queue-type": "quorum", "x-dead-letter-exchange": ""} | given


def failing_preset(requeue, delivery_limit, errors, messages):
    settings = quorum(delivery_limit) | {"requeue": requeue, "prefetch_count": 50, "consumers": 1}
    load = {"initial_messages": messages, "error_probability": errors, "service": "1ms"}
    return dl.preset("rabbitmq", settings=settings, **BACKLOG, **load)


def failing_once(connection, rep, requeue, delivery_limit, errors, messages):
    queue = Queue(connection, quorum(delivery_limit))
    queue.fill(messages)
    channel, counts = queue.channel, Counter()
    coins = [random.Random(f"{rep} {number}") for number in range(messages)]  # whatever the order
    give_back = getattr(channel, requeue.replace(".", "_"))

    def attempt(_channel, method, _properties, body):
        counts["deliveries"] += 1
        if coins[int(body)].random() < errors:
            give_back(method.delivery_tag, requeue=True)
        else:
            counts["done"] += 1
            channel.basic_ack(method.delivery_tag)

    channel.basic_consume(queue.dead, lambda *_: counts.update(["dead"]), auto_ack=True)
    channel.basic_qos(prefetch_count=50)
    channel.basic_consume(queue.name, attempt)
    serve_until(connection, lambda: counts["done"] + counts["dead"] == messages, "end of the redeliveries")
    return {"deliveries": counts["deliveries"] / messages, "dead_letter_share": counts["dead"] / messages}


def failing(lab, **setting):
    with connect(lab) as connection:
        reps = 2 if setting["errors"] == 1 else 6
        return by_figure([failing_once(connection, rep, **setting) for rep in range(reps)])


def crash_loop_preset(delivery_limit, prefetch_count, crashes, messages):
    settings = quorum(delivery_limit) | {"prefetch_count": prefetch_count, "consumers": 1}
    faults = "; ".join(f"kind=crash, node=0, time={1 + 2 * k}, duration=1" for k in range(crashes))
    load = {"initial_messages": messages, "service": "2s", "faults": faults, "duration": 2 * crashes + 3}
    return dl.preset("rabbitmq", settings=settings, **BACKLOG, **load)


def crash_loop_once(connection, delivery_limit, prefetch_count, crashes, messages):
    queue, held = Queue(connection, quorum(delivery_limit)), []
    queue.fill(messages)
    for _ in range(crashes):
        held.clear()
        with connection.channel() as channel:
            channel.basic_qos(prefetch_count=prefetch_count)
            channel.basic_consume(queue.name, lambda *delivery: held.append(delivery))
            serve_until(connection, lambda: len(held) == prefetch_count, "full prefetch")
        wait_for(lambda: queue.waiting() + queue.dead_letters() == messages, "return of the messages")
    return {"dead_letters": queue.dead_letters()}


def crash_loop(lab, **setting):
    with connect(lab) as connection:
        return by_figure([crash_loop_once(connection, **setting) for _ in range(2)])


def prefetch_preset(prefetch_count, first):
    return dl.preset(
        "rabbitmq",
        settings={"prefetch_count": prefetch_count, "consumers": 2},
        **BACKLOG,
        initial_messages=MESSAGES,
        delivery_delay=0.001 if first == "consumers" else 0,
        service=FAST,
        faults=f"kind=slow, node=0, time=0, duration=30, amount={SLOW / FAST:g}",
    )


def prefetch(lab, prefetch_count, first):
    with connect(lab) as connection:
        queues = [Queue(connection, {}) for _ in range(QUEUES)]

        def publish():
            for queue in queues:
                for _ in range(MESSAGES):
                    queue.publish()

        if first == "messages":
            publish()
            wait_for(lambda: all(queue.waiting() == MESSAGES for queue in queues), "backlog")
        pairs = [[Worker(connection, q, prefetch_count, service) for service in (SLOW, FAST)] for q in queues]
        if first == "consumers":
            publish()
        serve_until(connection, lambda: all(len(latencies(p)) == MESSAGES for p in pairs), "end of the work")
        return {"latency_max": [max(latencies(pair)) for pair in pairs]}


def limits(message_ttl=None, max_length=None) -> dict:
    """The arguments of a classic queue, for the broker and for the preset."""
    if max_length is None:
        return {"x-message-ttl": message_ttl}
    return {"x-max-length": max_length, "x-overflow": "reject-publish"}


def overload_preset(prefetch_count, **limit):
    settings = limits(**limit) | {"prefetch_count": prefetch_count, "consumers": 2}
    load = {"arrival_rate": RATE, "interarrival": 1, "duration": SECONDS, "service": FAST}
    return dl.preset("rabbitmq", settings=settings, **load, poison=0, max_attempts=1)


def overload(lab, prefetch_count, **limit):
    with connect(lab) as connection:
        queues = [Queue(connection, limits(**limit)) for _ in range(QUEUES)]
        pairs = [[Worker(connection, queue, prefetch_count, FAST) for _ in range(2)] for queue in queues]
        sent = RATE * SECONDS
        for number in range(sent):
            for queue in queues:
                connection.call_later(number / RATE, queue.publish)
        connection.sleep(SECONDS)

        def drained():
            connection.sleep(FAST)
            busy = any(worker.buffer for pair in pairs for worker in pair)
            return not busy and not any(queue.waiting() for queue in queues)

        for _ in range(2):  # a last delivery may be under way the first time
            serve_until(connection, drained, "end of the work")
        done = [latencies(pair) for pair in pairs]
        return by_figure([{"never": 1 - len(each) / sent, "latency_mean": fmean(each)} for each in done])


def steady_preset(settings, **fault):
    load = {"arrival_rate": STEADY, "interarrival": 1, "duration": RUN, "service": FAST, "poison": 0}
    return dl.preset("rabbitmq", settings=settings, **load, **fault)


def steady(connection, queue, workers, dead=()):
    """Send evenly spaced messages, and return the figures when each is processed or `dead`."""
    for number in range(STEADY * RUN):
        connection.call_later(number / STEADY, queue.publish)
    connection.sleep(RUN)
    serve_until(connection, lambda: len(latencies(workers)) + len(dead) == STEADY * RUN, "end of the work")
    return {"latency_mean": fmean(latencies(workers)), "latency_max": max(latencies(workers))}


def outage_preset(delivery_limit, prefetch_count):
    settings = {"prefetch_count": prefetch_count, "consumers": 2, "requeue": "basic.nack"}
    fault = {"dependency_fails_at": FAULT_AT, "dependency_outage": OUTAGE}
    return steady_preset(quorum(delivery_limit) | settings, **fault)


def outage(lab, delivery_limit, prefetch_count):
    def once():
        def fails():
            return 0 <= time.monotonic() - began - FAULT_AT < OUTAGE

        with connect(lab) as connection:
            queue, dead = Queue(connection, quorum(delivery_limit)), []
            queue.channel.basic_consume(queue.dead, lambda *letter: dead.append(letter), auto_ack=True)
            workers = [Worker(connection, queue, prefetch_count, FAST, fails) for _ in range(2)]
            began = time.monotonic()
            return steady(connection, queue, workers, dead) | {"dead_letters": len(dead)}

    return by_figure(side_by_side([once] * QUEUES))


def frozen_preset(heartbeat, prefetch_count):
    settings = {"prefetch_count": prefetch_count, "consumers": 3, "heartbeat": heartbeat}
    return steady_preset(settings, faults=f"kind=pause, node=0, time={FAULT_AT}, duration={FROZEN}")


def frozen(lab, heartbeat, prefetch_count):
    """The ages of the connections are spread over the heartbeat timeout, if that can end."""
    from pika.exceptions import AMQPError

    def freeze(own, queue, workers):
        own.sleep(FAULT_AT)
        time.sleep(FROZEN)
        with suppress(AMQPError), own:
            own.sleep(RUN - FROZEN)
            return
        with connect(lab, heartbeat) as again:
            workers.append(Worker(again, queue, prefetch_count, FAST))
            again.sleep(RUN - FROZEN)

    def once(phase):
        with connect(lab) as connection:
            queue, own = Queue(connection, {}), connect(lab, heartbeat)
            workers = [Worker(one, queue, prefetch_count, FAST) for one in (own, connection, connection)]
            own.sleep(phase * heartbeat if heartbeat < FROZEN else 0)
            tasks = partial(steady, connection, queue, workers), partial(freeze, own, queue, workers)
            return side_by_side(tasks)[0]

    return by_figure(side_by_side(partial(once, k / (2 * QUEUES)) for k in range(2 * QUEUES)))


experiment = partial(Experiment, model=MODEL)
LATENCIES = {
    "latency_mean": Figure("Mean latency", "s", "latency_mean", worse="higher"),
    "latency_max": Figure("Longest latency", "s", "latency_max", worse="higher"),
}

SYSTEM = System(
    "RabbitMQ",
    ("rabbitmq",),
    version,
    {
        "dead_letters": experiment(
            """A quorum queue with a dead letter exchange holds a backlog. Each attempt of its consumer fails
            with the probability `errors`, and the consumer requeues the message. A delivery limit of None is
            RabbitMQ's default.""",
            figures={
                "deliveries": Figure("Deliveries of a message", metric="deliveries"),
                "dead_letter_share": Figure("Share of dead letters", metric="dead_letter_share"),
            },
            measure=failing,
            preset=failing_preset,
            settings=[
                {"requeue": "basic.reject", "delivery_limit": 5, "errors": 1, "messages": 20},
                {"requeue": "basic.reject", "delivery_limit": 2, "errors": 0.5, "messages": 300},
                {"requeue": "basic.nack", "delivery_limit": 5, "errors": 1, "messages": 20},
            ],
            new=[{"requeue": "basic.nack", "delivery_limit": None, "errors": 0.93, "messages": 150}],
            clock=False,
        ),
        "crash_loop": experiment(
            """The consumer of a quorum queue takes its whole prefetch and closes its channel before it has
            finished a message, several times in a row. None of the messages is at fault.""",
            figures={"dead_letters": Figure("Dead letters", metric="dead_letters")},
            measure=crash_loop,
            preset=crash_loop_preset,
            settings=[{"delivery_limit": 4, "prefetch_count": 10, "crashes": 6, "messages": 30}],
            new=[{"delivery_limit": 1, "prefetch_count": 50, "crashes": 9, "messages": 300}],
            reps=2,
            clock=False,
        ),
        "prefetch": experiment(
            f"""Two consumers of a classic queue need {SLOW} s and {FAST} s for a message, and the slow one
            connects first. {MESSAGES} messages are sent at once. `first` says whether the consumers or the
            messages are there first.""",
            figures={"latency_max": Figure("Time to finish", "s", "latency_max", difference=ROUND_TRIP)},
            measure=prefetch,
            preset=prefetch_preset,
            settings=[
                *({"prefetch_count": count, "first": "consumers"} for count in (1, 5, 100)),
                {"prefetch_count": 100, "first": "messages"},
            ],
            reps=2,
            together=True,
        ),
        "overload": experiment(
            f"""A classic queue gets {RATE} evenly spaced messages a second for {SECONDS} s, and its two
            consumers manage {2 / FAST:g}. It has a message TTL in ms, or a length limit with
            reject-publish. The publisher does not retry.""",
            figures={
                "never": Figure("Share of unprocessed messages", metric="never", difference=SLOWER),
                "latency_mean": Figure("Mean latency", "s", "latency_mean", difference=SLOWER),
            },
            measure=overload,
            preset=overload_preset,
            settings=[{"prefetch_count": 1, "message_ttl": 2000}, {"prefetch_count": 1, "max_length": 40}],
            new=[{"prefetch_count": 25, "message_ttl": 100}, {"prefetch_count": 30, "max_length": 3}],
            reps=2,
            together=True,
        ),
        "dependency_outage": experiment(
            f"""A quorum queue gets {STEADY} evenly spaced messages a second for {RUN} s. Its two consumers
            need {FAST} s for an attempt. For {OUTAGE} s every attempt fails and is requeued at once; then the
            consumers work off the backlog.""",
            figures=LATENCIES
            | {"dead_letters": Figure("Dead letters", None, "dead_letters", worse="higher")},
            measure=outage,
            preset=outage_preset,
            settings=(),
            new=[{"delivery_limit": 5, "prefetch_count": 2}, {"delivery_limit": 2, "prefetch_count": 20}],
            reps=10,
            together=True,
            stress="recovery",
            asked="https://github.com/linagora/cozy-stack/issues/4827",
        ),
        "frozen_consumer": experiment(
            f"""A classic queue gets {STEADY} evenly spaced messages a second for {RUN} s. One of its three
            consumers freezes for {FROZEN} s with its connection open, and sends no heartbeats. If the broker
            has closed the connection by then, the consumer opens a new one.""",
            figures=LATENCIES,
            measure=frozen,
            preset=frozen_preset,
            settings=(),
            new=[{"heartbeat": 60, "prefetch_count": 10}, {"heartbeat": 4, "prefetch_count": 30}],
            together=True,
            stress="partial failure",
            asked="https://github.com/postwait/node-amqp/pull/287",
        ),
    },
)
