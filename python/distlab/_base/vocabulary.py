"""Synonyms of parameter and metric names, for "did you mean" hints, and names with two meanings."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

# An Idea is a group of related names. Each key is a meaning, worded to complete "NAME is ...". Its value
# lists the names with that meaning, separated by spaces, the most usual first. Two markers are allowed:
#   "duration | horizon"  Names after "|" are recognised when a user types them, but never suggested,
#                         because no model uses them in this sense.
#   "> read_rate"         Names after ">" can be suggested, but typing one does not select this group,
#                         because a user who types it means something else.
Idea = Mapping[str, str]


class Vocabulary:
    """The groups of synonyms for input names or, with `names_results`, for result names.

    A result name can end in a statistic, as `latency_p99` does, and any similar name may be suggested for it.
    Hints for inputs are stricter, because a wrong one changes what is simulated: see `parameter_hints`.
    """

    def __init__(self, *ideas: Idea, names_results: bool = False) -> None:
        self._ideas = ideas
        self.names_results = names_results

    def __iter__(self) -> Iterator[Idea]:
        return iter(self._ideas)


_RUN_LENGTH = {
    "the length of the run in seconds": "duration | horizon runtime run_time sim_time seconds time until",
    "the length of the run as a count, not a time": "jobs trials commands sagas transaction_count ops events "
    "calls ids | requests transactions operations messages samples",
}

PARAMETERS = Vocabulary(
    {
        "the number of arrivals per second": "arrival_rate client_rate offered event_rate command_rate | "
        "request_rate message_rate rate rps qps throughput traffic load",
        "the number of reads per second": "> read_rate",
        "the number of writes per second": "> write_rate",
        "the number of requests per second at the peak": "peak_rate",
        "a share of the capacity, not a rate": "offered_load utilisation | utilization rho",
    },
    {
        "the number of reads or of writes per second": "| read_rate write_rate",
        "the number of all arrivals per second": "> arrival_rate client_rate",
    },
    _RUN_LENGTH,
    {
        "the unmeasured time at the start, in seconds": "warmup | warm_up warmup_time",
        "the unmeasured share of the run, not a time": "warmup_fraction",
    },
    {
        "the number of machines": "nodes servers brokers processes acceptors participants | members hosts "
        "machines instances pods cluster_size num_nodes num_servers",
        "a number of servers": "> replicas",
        "the number of followers, without the leader": "> followers",
        "the number of sites": "> sites regions",
        "the number of shards": "> shards",
        "the number of independent caches": "> edges",
    },
    {
        "a number of servers": "replicas",
        "the number of followers, without the leader": "followers",
        "the number of machines": "> nodes servers brokers",
    },
    {"the number of copies of each key": "n replication_factor | rf copies replicas"},
    {
        "the number of sites": "sites regions | datacenters",
        "a table of the delays between nodes, which dl.topology makes from regions": "> links",
    },
    {
        "the number of jobs that can be in progress at once": "workers concurrency | pool_size",
        "the number of servers, which share the jobs": "> servers",
        "the number of consumers, which share the messages": "> consumers",
    },
    {
        "the number of attempts including the first, so one more than the retries": "max_attempts | attempts "
        "tries max_tries",
        "the number of attempts after the first": "retries | max_retries num_retries retry retry_count",
        "the number of deliveries including the first": "max_deliveries | max_receive_count",
    },
    {"the wait before a retry": "backoff retry_delay redelivery_delay flush_retry_wait | retry_backoff"},
    {
        "the number of crashes per second": "crash_rate | failure_rate",
        "the mean time to a crash, the inverse of a rate": "mttf crash_mttf container_mttf | mtbf",
        "a probability, not a rate": "crash_probability step_crash",
    },
    {"the time of one crash": "crash_at crash_time"},
    {"the time until a crashed node is back": "restart restart_time repair_time mttr | recovery_time"},
    {"the time that the work takes": "service | service_time processing_time latency"},
    {
        "the number of jobs that a server finishes per second": "| service_rate mu",
        "the time that the work takes, the inverse of a rate": "> service",
    },
    {
        "the time that a message takes in one direction": "delay | network_delay network_latency latency",
        "the time there and back": "rtt | round_trip ping",
    },
    {"the probability that a message is lost": "loss request_loss | packet_loss loss_rate drop_rate"},
    {"the probability that a call fails": "error_probability error_ratio | error_rate failure_probability"},
    {
        "the time to wait for a reply": "op_timeout timeout | request_timeout",
        "the time after which a waiting job leaves": "> patience",
    },
    {"the number of clients": "clients producers | writers users vus"},
    {
        "the number of items that can wait": "queue buffer | queue_size queue_length queue_limit max_queue",
        "the number of items that fit in all": "capacity",
    },
    {"the number of entries in a cache": "| cache_size max_entries"},
    {"the rule that gives partitions to consumers": "assignor | rebalance assignment_strategy"},
    {"the exponent of the popularity of keys": "zipf | key_skew zipf_exponent popularity"},
    {"the lifetime of an entry": "ttl | time_to_live expiry max_age"},
    {"the number of parts": "shards partitions | num_partitions"},
    {"the number of replies that a read waits for": "r read_quorum"},
    {"the number of replies that a write waits for": "w write_quorum"},
    {"the sets of nodes that are enough for an operation": "quorums quorum_system"},
    {"the share of reads": "read_fraction", "the share of writes, not of reads": "write_fraction"},
)

SETTINGS = Vocabulary(  # names of the columns in a table, such as that of services
    {"the time of its own work": "service", "the time of a whole call": "| latency duration"},
    {"the services that it calls": "calls | depends_on dependencies upstreams"},
    {"the number of its machines": "replicas | instances pods nodes servers"},
    {"the number of calls that it serves at once": "workers | threads pool_size"},
    *(idea for idea in PARAMETERS if idea is not _RUN_LENGTH),
)

METRICS = Vocabulary(
    {
        "the time from request to reply": "latency completion_time | response_time response sojourn duration",
        "the latency of reads alone": "read_latency",
        "the latency of writes alone": "write_latency",
    },
    {"the time spent waiting": "wait | waiting_time queue_time queueing_delay"},
    {
        "the work completed per second": "throughput transfer_rate | rps qps tps",
        "the useful work completed per second": "goodput",
    },
    {
        "the share that succeeds": "success_ratio availability | success_rate success",
        "the share that fails": "error_ratio | error_rate errors failure_rate",
    },
    {"the share of time that is busy": "utilisation | utilization cpu busy"},
    {"the share that hits": "hit_ratio | hit_rate hits", "the share that misses": "miss_ratio | miss_rate"},
    {"the number of items that wait": "queue_length backlog | queue_depth queue"},
    {"how far a replica is behind": "lag | replication_lag", "the age of what reads return": "staleness"},
    {"the share of reads that are stale": "stale_fraction", "a number of reads, not a share": "stale_reads"},
    {"the number of duplicates": "duplicates duplicated"},
    {
        "a count that includes first attempts": "attempts_per_request attempts amplification",
        "a count without first attempts": "| retries",
    },
    {
        "a verdict in words, as a cluster's run has it": "| why verdict valid",
        "only a number; for the reason, print "
        'dl.check_linearizable(run.replay(keep="history").history).explain()': "> is_linearizable",
    },
    names_results=True,
)

# An unknown name is corrected only to one of these names, which mean exactly the same in every model.
EXACT = frozenset(
    ["arrival_rate", "duration", "warmup", "nodes", "servers", "brokers", "n", "replication_factor", "sites",
     "regions", "max_attempts", "retries", "service", "delay", "rtt", "loss", "op_timeout",
     "zipf", "ttl", "r", "w", "read_quorum", "write_quorum"]
)  # fmt: skip
# These names get hints but are never corrected automatically, because they have several common meanings.
VAGUE = frozenset(
    ["load", "rate", "traffic", "throughput", "offered", "event_rate", "time", "until", "latency", "ping",
     "processes", "acceptors", "participants", "members", "replicas", "n", "concurrency", "producers",
     "writers", "retry", "request_loss", "popularity", "expiry", "max_age", "size"]
)  # fmt: skip
# The load is the sum of these two parameters, so a hint about the load names both.
PARTS_OF_LOAD = ("read_rate", "write_rate")
# Each of these counts some of the machines, so a hint about machines names both.
PARTS_OF_FLEET = ("shards", "edges")
# Ambiguous parameters, as {name: (keyword, synonym)}. If a parameter's description contains the keyword, the
# parameter is looked up under the synonym: a "capacity" described with "cache" is a "cache_size".
OTHER_SENSES = {
    "replicas": ("key", "copies"),
    "nodes": ("shards", "shards"),
    "capacity": ("cache", "cache_size"),
    "concurrency": ("clients", "users"),
    "timeout": ("heartbeat", "failure_timeout"),
}

SHARES = ("share", "fraction", "probability", "chance", "ratio")
PART = re.compile(r"(?:(\w+)_)?(mean|max|p\d{2,3})|(mean|max|p\d{2,3})_(\w+)")

TWO_MEANINGS = {
    ("metric", "lost"): "a share of calls in links.rpc_ambiguity, and a count in other models",
    ("metric", "admitted"): "requests per second in services.rate_limiter, and a count of interleavings in "
    "transactions.engine",
    ("metric", "linearizable"): "the share of histories that pass in check.linearizability, and a verdict in "
    "other models",
    ("parameter", "replicas"): "the copies of a key in caching.tier and sharding.hash_placement, and a "
    "number of servers in other models",
    ("parameter", "crashes"): "a limit on crashes in messaging.queue and lab.schedule_explorer, and their "
    "number in other models",
}


def caution(kind: str, name: str) -> str:
    """Return " The name has two meanings: ..." if the name is in TWO_MEANINGS, or else ""."""
    meanings = TWO_MEANINGS.get((kind, name))
    return f" The name has two meanings: {meanings}." if meanings else ""


def over_runs(kind: str) -> str:
    """Return a sentence, with a leading space, on how a sweep combines the runs' values of a metric.

    Return "" unless the metric's `kind` is "maximum" or "minimum".
    """
    word = {"maximum": "largest", "minimum": "smallest"}.get(kind)
    return f" A sweep gives the {word} value of all its runs." if word else ""


def meaning_of(name: str, idea: Idea) -> str:
    """Return the meaning that `name` has in this group when a user types it, or "" if it has none."""
    return next((meaning for meaning, names in idea.items() if name in names.partition(">")[0].split()), "")


def offered(names: str) -> list[str]:
    """Return the names that may be suggested from a list such as "duration | horizon": those before "|"."""
    return names.partition("|")[0].replace(">", "").split()


# The parameters that set the length of a run. The first one that a model has, and that is not off, counts.
RUN_LENGTHS = [name for names in _RUN_LENGTH.values() for name in offered(names)]


def sense_of(name: str, description: str) -> str:
    """Return the name under which to look up a parameter: its own, or a synonym from OTHER_SENSES."""
    word, other = OTHER_SENSES.get(name, ("", name))
    return other if word in description else name


def synonym(name: object, known: Collection[str], ideas: Vocabulary) -> tuple[str, str] | None:
    """Return (known name, meaning) to suggest for `name`, or None. The meaning is "" if it is the same."""
    if not isinstance(name, str) or len(name) > 200:
        return None
    name = name.lower().replace("-", "_")
    statistic_match = PART.fullmatch(name) if ideas.names_results else None
    base = name
    endings = ["", "_mean"] if ideas.names_results else [""]
    if statistic_match:
        base = statistic_match[1] or statistic_match[4] or "latency"
        endings = [f"_{statistic_match[2] or statistic_match[3]}"]
    for idea in ideas:
        typed_meaning = meaning_of(base, idea)
        for meaning in dict.fromkeys([typed_meaning, *idea]) if typed_meaning else ():
            names = offered(idea[meaning])
            if matches := [
                candidate + end for candidate in names for end in endings if candidate + end in known
            ]:
                return matches[0], "" if meaning == typed_meaning else meaning
    return next(((other, "") for other in respelled(name) if other in known), None)


def respelled(name: str) -> list[str]:
    """Return other usual spellings of a share or a limit, such as "queue_limit" for "max_queue"."""
    stem, _, last = name.rpartition("_")
    if last in SHARES:
        return [f"{stem}_{word}" for word in SHARES]
    if name.startswith("max_"):
        return [f"{name[4:]}_max", f"{name[4:]}_limit"]
    return [f"max_{stem}", f"{stem}_max", f"{stem}_limit"] if last in ("max", "limit") else []
