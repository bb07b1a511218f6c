"""Apache Kafka. The table of settings and the rules between them also serve ``dl.whatif_kafka``."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

from distlab._base.checks import warn
from distlab._real import durations
from distlab._real.omissions import NOTABLE, Omission, chosen, fault, given, result
from distlab._real.product import Product, Setting, Values, number, word
from distlab._real.products.kafka.config import MODEL, Config, Given
from distlab._real.products.kafka.settings import LONG, OVERRIDDEN_BY, SETTINGS, VERSION, roles_of

# Space-separated model parameters -> the Kafka settings from which Config derives them. A setting that maps
# directly to one parameter names it in SETTINGS instead.
SETTINGS_BY_PARAMETERS = {
    "flush flush_messages": "log.flush.interval.messages",
    "flush flush_interval": "log.flush.interval.ms log.flush.scheduler.interval.ms",
    "retention": "log.retention.hours log.retention.minutes log.retention.ms",
    "retention_bytes": "log.retention.bytes",
    "cleanup_interval": "log.retention.check.interval.ms",
    "segment_bytes": "log.segment.bytes",
    "segment_time": "log.roll.hours log.roll.ms",
    "cleanup": "log.cleanup.policy",
    "session_timeout": "group.consumer.session.timeout.ms",
    "heartbeat_interval": "group.consumer.heartbeat.interval.ms",
    "partitioner": "partitioner.class",
    "assignor": "partition.assignment.strategy group.remote.assignor",
    "static_members": "group.instance.id",
}
IN_KAFKA = {  # for names that distlab invented, what to look for in Kafka
    "broker.min.insync.replicas": "min.insync.replicas",
    "broker.unclean.leader.election.enable": "unclean.leader.election.enable",
    "topic.partitions": "--partitions",
    "topic.replication.factor": "--replication-factor",
}
NOTES = {
    "broker.min.insync.replicas": "The broker's min.insync.replicas. The prefix is distlab's.",
    "broker.unclean.leader.election.enable": "The broker's setting of that name. The prefix is distlab's.",
    "topic.min.insync.replicas": "1 by default. A topic's value overrides the broker's.",
    "topic.partitions": "An option of kafka-topics.sh --create.",
    "topic.replication.factor": "An option of kafka-topics.sh --create.",
    "broker.log.retention.hours": "168 by default, which is 7 days.",
    "broker.log.retention.minutes": "Overrides log.retention.hours.",
    "broker.log.retention.ms": "Overrides the hours and the minutes.",
    "topic.retention.ms": "7 days by default.",
    "broker.replica.lag.time.max.ms": "30 s by default.",
    "producer.enable.idempotence": "On by default in Java. acks=1 silently switches that default off.",
    "producer.max.in.flight.requests.per.connection": "At most 5 with idempotence.",
    "producer.metadata.max.age.ms": "With acks=1, the only limit on the time spent at an isolated leader.",
    "consumer.partition.assignment.strategy": "Range by default, which is eager.",
    "consumer.group.remote.assignor": "With group.protocol=consumer; the default, uniform, is sticky.",
    "consumer.group.instance.id": "Must be unique, and the same after a restart.",
    "consumer.auto.offset.reset": "The default is latest. It also applies to a group with no offset yet.",
    "consumer.enable.auto.commit": "On by default.",
    "consumer.max.partition.fetch.bytes": "In a backlog, other partitions wait while this much is processed.",
    "consumer.fetch.max.wait.ms": "Delays the first read of a new partition. fetch.min.bytes is taken as 1.",
    "consumer.max.poll.records": "500 by default, over all assigned partitions.",
    "consumer.max.poll.interval.ms": "Five minutes by default. A longer one also lets a hung consumer keep "
    "its partitions longer.",
}


class Default(str):
    """Marks a setting's text as a default.

    Some of Kafka's rules apply only to values that were set explicitly.
    """

    __slots__ = ()


class Stated(str):
    """A setting's text from a file. `given` holds its origin, and whether it is only a client's default."""

    given: Given

    @classmethod
    def of(cls, given: Given) -> Stated:
        stated = cls(given.text)
        stated.given = given
        return stated


def _read_chosen_value(name: str, value: object) -> str | None:
    """Validate a value that the user chose and return its text; return None for a default."""
    if isinstance(value, Default):
        return None
    if isinstance(value, Stated):
        return value
    text = str(int(value) if isinstance(value, float) and value.is_integer() else value)
    SETTINGS[name].read(text)
    return text


def _short_name(name: str) -> str:
    """Strip the role prefix from a name, unless a role that comes first in ROLES has the same setting."""
    role, _, bare = name.partition(".")
    return bare if roles_of(bare)[0] == role else name


def _shared_settings() -> Iterator[Setting]:
    """Yield a preset Setting for each Kafka setting that ``dl.whatif_kafka`` also reads."""
    broker_name_of = {topic: broker for broker, topic in OVERRIDDEN_BY.items()}
    derived_parameters = {
        name: tuple(parameters.split())
        for parameters, names in SETTINGS_BY_PARAMETERS.items()
        for name in names.split()
    }
    for name, kafka_setting in SETTINGS.items():
        source = broker_name_of.get(name, name)
        direct_parameter = SETTINGS[source].parameter
        yield Setting(
            _short_name(name),
            kafka_setting.default and Default(kafka_setting.default),
            partial(_read_chosen_value, name),
            (direct_parameter,) if direct_parameter else derived_parameters.get(source.partition(".")[2], ()),
            NOTES.get(name, ""),
            (name,),
            IN_KAFKA.get(name, ""),
        )


# Transactions and compaction depend on the application, so only the preset takes their settings.
APPLICATION_SETTINGS = (
    Setting(
        "isolation.level",
        "read_uncommitted",
        word("read_uncommitted", "read_committed"),
        ("isolation",),
        "The default in Java is read_uncommitted, which also returns aborted records.",
    ),
    Setting(
        "transaction.timeout.ms",
        60000,
        durations.milliseconds(),
        ("transaction_timeout",),
        "60 s by default; 10 s in Kafka Streams.",
    ),
    Setting(
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        10000,
        durations.milliseconds(),
        ("transaction_scan",),
    ),
    Setting("min.cleanable.dirty.ratio", 0.5, number(0, 1), ("dirty_ratio",)),
    Setting(
        "delete.retention.ms",
        86400000,
        durations.milliseconds(0, LONG),
        ("tombstone_retention",),
        "One day by default. A replay that takes longer can miss a deletion.",
    ),
)


def _derive(values: Values) -> dict[str, Any]:
    chosen = {name: values[_short_name(name)] for name in SETTINGS}
    stated = {name: Given(text, "settings") for name, text in chosen.items() if text is not None}
    config = Config(stated | {name: text.given for name, text in chosen.items() if isinstance(text, Stated)})
    for text in [caveat.text for caveat in config.doubts] + config.limited + config.ignored:
        warn(f"preset kafka: {text}")
    policy = config.cleanup_policy()
    cleanup = "compact_delete" if len(policy) == 2 else "compact" if "compact" in policy else "delete"
    return (
        config.parameters
        | {"cleanup": cleanup, "max_deliveries": 5}
        | {setting.parameters[0]: values[setting.name] for setting in APPLICATION_SETTINGS}
    )


# Kafka's defaults, in seconds, for leader.imbalance.check.interval.seconds and the brokers' heartbeat.
LEADER_CHECK, HEARTBEAT = 300, 2
ISOLATED = fault("isolate", "partition")
UNREACHABLE = ISOLATED | fault("pause")
FULL_POLL = given("poll_records") * given("record_size")  # bytes
BUFFER_MEMORY = 32 << 20  # bytes; the default of a producer
# A rough upper bound on the records waiting in the producers.
WAITING = result("records_pending") + result("latency_p99") * result("throughput")

PRODUCTS = (
    Product(
        "kafka",
        "Kafka",
        MODEL,
        "kafka",
        f"Apache Kafka {VERSION} with its Java clients: one topic, its producers and one consumer group.",
        _derive,
        (*_shared_settings(), *APPLICATION_SETTINGS),
        (
            Omission(
                "Failures of the controller and of the internal topics, and the return of preferred leaders.",
                given("power_loss_at") | ((given("duration") > LEADER_CHECK) & result("leader_changes")),
                settings=("auto.leader.rebalance.enable", "offsets.topic.replication.factor"),
            ),
            Omission(
                "The heartbeats of brokers: a session ends exactly broker.session.timeout.ms "
                "after a failure.",
                (given("broker_session") * NOTABLE < HEARTBEAT / 2) & result("leader_changes"),
                settings=("broker.heartbeat.interval.ms",),
            ),
            Omission(
                "The timeout for new connections: a producer that cannot connect asks for the "
                "leaders at once.",
                UNREACHABLE,
                settings=("socket.connection.setup.timeout.ms",),
            ),
            Omission(
                "The broker's own request timeout, whose error can keep a producer at an isolated leader.",
                chosen("acks", "all") & ISOLATED,
            ),
            Omission(
                "buffer.memory, compression, quotas and racks.",
                given("bandwidth") | (WAITING * given("record_size") > given("producers") * BUFFER_MEMORY),
                settings=("buffer.memory", "compression.type", "broker.rack", "client.rack"),
            ),
            Omission(
                "The consumer's own request.timeout.ms and metadata.max.age.ms; it uses the producer's.",
                given("consumers")
                & ~(chosen("request_timeout", 30) & chosen("metadata_max_age", 300))
                & (UNREACHABLE | result("leader_changes")),
            ),
            Omission(
                "The transactions of your code; transaction_interval and transaction_records describe them.",
                chosen("isolation", "read_committed")
                & chosen("scenario", "cluster")
                & ~(given("transaction_interval") | given("transaction_records") | chosen("commit", "txn")),
            ),
            Omission(
                "The client commits only within a poll. After a crash, the real one processed twice as many "
                "records again.",
                chosen("commit", "auto")
                & ((given("change_at") & chosen("group_change", "crash")) | given("consumer_crash_rate"))
                & result("reprocessed"),
            ),
            Omission(
                "Members hand over partitions only at their next poll. With group.protocol=consumer, real "
                "pauses were a quarter longer.",
                chosen("group_protocol", "server_side") & given("change_at") & result("partitions_moved"),
            ),
            Omission(
                "The commits of a rebalance, and its replication. Kafka paused 65 ms where the model took 2.",
                chosen("group_protocol", "classic")
                & given("change_at")
                & result("partitions_moved")
                & (result("pause_time") < 0.065 / NOTABLE),
            ),
            Omission(
                "A real poll returns at most max.partition.fetch.bytes of each partition. Only "
                "max.poll.records limits the model's, so lower that as well.",
                (given("fetch_bytes") < FULL_POLL)
                & (given("fetch_bytes") * given("partitions") < FULL_POLL * given("consumers"))
                & (result("late_polls") | result("reprocessed") | given("poll_cost")),
            ),
            Omission(
                "The phase of a broker's heartbeats. With a delivery timeout close to the end of its "
                "session, three times as many real writes failed.",
                (given("delivery_timeout") < given("broker_session") + HEARTBEAT)
                & (given("delivery_timeout") + HEARTBEAT > given("broker_session"))
                & result("leader_changes"),
            ),
        ),
    ),
)
