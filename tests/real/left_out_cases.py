"""For each condition of a preset's `left_out`: the preset, the start of the sentence, arguments of
``dl.preset``, further ones that touch the sentence, and further ones that do not."""


def hit(kind, node=0, time=1, duration=1):
    return {"faults": f"kind={kind}, node={node}, time={time}, duration={duration}"}


def crashes(*nodes_and_times):
    return {"faults": "; ".join(hit("crash", node, time, 0.4)["faults"] for node, time in nodes_and_times)}


def own(**settings):
    return {"settings": {name.replace("_", " "): value for name, value in settings.items()}}


FARM = {"servers": 3, "offered_load": 0.3, "warmup": 0, "duration": 6}
HTTP = {"check": True, "option_httpchk": True, "timeout_server": "1s"}
LATE = (
    FARM | hit("pause", time=3),
    own(**HTTP, timeout_check="1s"),
    own(**HTTP, timeout_check="1s", version=3.3),
)
RAFT = {"warmup": 3, "duration": 5, "heal_time": 0}
CLIENTS = {"clients": 5, "duration": 20, "rounds": 1000}
PARTED = {"client_partition_rate": 0.2}
BUSY = {
    "recipe": "cas",
    "clients": 20,
    "warmup": 3,
    "duration": 3.2,
    "rounds": 10**5,
    "hold": 0,
    "interval": 1e-3,
}
FAST = {"delay": "10us", "fsync": "10us"}
FEW = {"transaction_count": 100}
WAITERS = (
    {"interleave": "written"},
    {"script": "w1[x] w2[x] w3[x] c1 c2 c3"},
    {"script": "w1[x] w2[x] r3[y] c1 c2"},
)
STORE = {"write_rate": 50, "duration": 6}
SYNC = own(synchronous_standby_names="a")
KEYS = {"request_count": 5000, "keys": 2000, "capacity": 100}
QUORUM = {"settings": {"x-queue-type": "quorum"}, "duration": 5}
SLOW = {"duration": 5, "consumers": 2, "prefetch": 2}
CALLER = {"topology": "name=web, calls=db; name=db, error_probability=0.9", "jobs": 500}
PAIR = {"replicas": 2, "fault_scope": "replica", "jobs": 500}
THROTTLED = own(maxAttempts=2, initialBackoff=1, maxBackoff=1, backoffMultiplier=1, maxTokens=9, tokenRatio=1)
DAY = {"duration": 86400, "incident_rate": 1e-4}
LOG = {"duration": 12, "arrival_rate": 20, "partitions": 3}
GROUP = LOG | {"consumers": 2, "change_at": 7, "duration": 20, "heal_time": 60}
SERVER_SIDE = {"settings": {"group.protocol": "consumer"}}
RING = {"duration": 3, "warmup": 0, "heal_time": 0}
CASES = [
    ("cassandra", "A coordinator that times out", RING | hit("isolate"), {"op_timeout": 10}, {}),
    ("cassandra", "Gossip also carries", RING, hit("partial"), hit("isolate")),
    ("cassandra", "A lost write needs", RING, {"loss": 0.01}, {}),
    ("cassandra", "Compaction, garbage", RING | {"duration": 0.3}, {"client_pace": 3e4, "clients": 100}, {}),
    (
        "nginx",
        "Servers with different weights, backup servers, `max_conns`",
        FARM | hit("crash"),
        {"balancers": 2},
        {},
    ),
    ("nginx", "`least_conn` breaks", FARM | own(method="least_conn"), {}, {"offered_load": 0.8}),
    ("nginx", "A full server", FARM, {"queue": 1}, {"queue": 100}),
    ("nginx", "The preset is a proxy", FARM | hit("crash"), {"layer": "l4"}, {}),
    (
        "nginx_limit_req",
        "nginx's clock",
        {"arrival_rate": 900, "duration": 3},
        own(rate="500r/s"),
        own(rate="500r/s", burst=20),
    ),
    (
        "haproxy",
        "Servers with different weights, backup servers, `maxconn`",
        FARM,
        {"balancer": "weighted"},
        {},
    ),
    ("haproxy", "Until a server", FARM | own(check=True), hit("crash"), hit("crash", time=3)),
    (
        "haproxy",
        "A server that hangs",
        FARM | hit("pause", duration=5) | {"offered_load": 0.9},
        own(check=True, timeout_server="9s"),
        own(**HTTP),
    ),
    ("haproxy", "The model breaks ties", FARM, own(balance="random", version=3.4), own(balance="random")),
    ("haproxy", "A balance by hash", FARM, own(balance="uri", hash_type="consistent"), {}),
    ("haproxy", "Before 3.3", *LATE),
    ("haproxy", "Updates of older", *LATE),
    ("etcd", "etcd shortens", RAFT | {"cold_start": True}, {"warmup": 0}, {}),
    ("etcd", "After an election", RAFT | hit("crash", "leader", 4), {}, {"read_fraction": 0}),
    (
        "etcd",
        "An append of etcd",
        RAFT | {"clients": 50, "client_pace": 2000, "processing": "20us", "duration": 3.5},
        {"batch": 1, "pipeline": 1},
        {"batch": 1024},
    ),
    ("etcd", "TCP delivers", RAFT, hit("isolate", time=3.5), hit("crash", time=3.5)),
    ("etcd", "A client reconnects", RAFT, hit("crash", "each", 4), hit("crash", time=4)),
    (
        "etcd",
        "A client reconnects",
        RAFT,
        crashes((0, 3.5), (1, 3.5), (2, 3.6)),
        crashes((0, 3), (1, 3.5), (2, 4)),
    ),
    (
        "etcd",
        "A client reconnects",
        RAFT,
        crashes((0, 4), (1, 4), ("leader", 4)),
        crashes((0, 4), (1, 4), (1, 4)),
    ),
    ("etcd", "TCP sends a lost", RAFT, {"loss": 0.01}, {}),
    ("etcd", "TCP sends a lost", RAFT, {"links": "from=0, loss=0.01"}, {"links": "from=0, delay=2ms"}),
    (
        "etcd",
        "The backend database takes time",
        RAFT | FAST | {"clients": 50, "duration": 3.1},
        {"client_pace": 20_000},
        {},
    ),
    (
        "etcd_coordination",
        "etcd's own auto",
        {
            "session_timeout": 2,
            "client_partition_rate": 1,
            "recipe": "config",
            "interval": 2,
            "duration": 14,
        },
        {"clients": 1200},
        {"clients": 5},
    ),
    (
        "etcd_coordination",
        "The Go client",
        {"clients": 5, "duration": 20, "recipe": "leader"},
        own(ttl=1, election_timeout=500),
        {},
    ),
    ("etcd_coordination", "gRPC's keepalive", CLIENTS, hit("pause", time=6), hit("crash", time=6)),
    ("etcd_coordination", "The backend database and its commits. Set delay, fsync", BUSY, FAST, {}),
    (
        "zookeeper",
        "The log is replicated",
        CLIENTS,
        {"faults": "kind=one_way, node=0, peer=1, time=6, duration=1"},
        hit("crash", time=6),
    ),
    ("zookeeper", "The time in which servers", CLIENTS | hit("crash", "leader", 6), {}, {"sync_time": 0.3}),
    ("zookeeper", "initLimit", CLIENTS, {"sync_time": 11}, {"sync_time": 1}),
    (
        "zookeeper",
        "A leader without",
        CLIENTS | {"duration": 40},
        hit("isolate", "leader", 6, 30),
        hit("crash", "leader", 6),
    ),
    (
        "zookeeper",
        "Observers",
        {"nodes": 1, "recipe": "config", "duration": 2, "warmup": 1},
        {"clients": 1001},
        {},
    ),
    ("zookeeper", "Clients other than", CLIENTS, PARTED, {}),
    ("zookeeper", "The time to process", BUSY, FAST, {}),
    ("postgresql_read_committed", "Statements that wake up together race in PostgreSQL", *WAITERS),
    ("postgresql_serializable", "READ ONLY", FEW | {"long_fraction": 0.1}, {}, {"long_read_fraction": 0.5}),
    ("postgresql_serializable", "Other plans", FEW, {"scan_fraction": 0.2}, {}),
    ("mysql_serializable", "A lock wait timeout", FEW | {"keys": 50}, {"lock_timeout": "1ms"}, {}),
    ("mariadb_serializable", "The timing by", FEW | {"keys": 200}, {"scan_fraction": 1}, {}),
    ("mysql_serializable", "For the choice", FEW | {"keys": 200}, {"long_fraction": 0.1}, {}),
    ("mariadb_read_committed", "Statements that wake up together race in InnoDB", *WAITERS),
    ("oracle_serializable", "Oracle can refuse", FEW | {"keys": 50}, {}, {"page_rows": 1}),
    ("oracle_serializable", "8 rows a block", FEW | {"zipf": 0}, {}, {"page_rows": 20}),
    (
        "postgresql_standby",
        "Early flushes",
        STORE | {"write_size": 200_000},
        own(synchronous_commit="off"),
        {},
    ),
    (
        "postgresql_standby",
        "FIRST passes",
        STORE | own(synchronous_standby_names="a, b"),
        hit("pause", 1, 3),
        hit("pause", 0, 3),
    ),
    ("postgresql_standby", "TCP's backoff", STORE, hit("isolate", 1, 3), hit("pause", 1, 3)),
    ("postgresql_standby", "TCP's backoff", STORE | hit("isolate", 1, 3), {}, {"cuts_disconnect": True}),
    ("postgresql_standby", "A standby reconnects", STORE | hit("crash", 0, 3), {"apply_delay": 2}, {}),
    ("postgresql_standby", "A commit in", STORE | hit("crash", 1, 2, 4), SYNC, {}),
    (
        "postgresql_standby",
        "Standbys that",
        STORE | {"followers": 2},
        SYNC,
        own(synchronous_standby_names="*"),
    ),
    ("postgresql_standby", "Queries that", STORE, {"replay_lock": 40}, {"replay_lock": 1}),
    (
        "redis",
        "maxmemory also",
        {"request_count": 5000} | own(maxmemory="100kb"),
        {"object_size": 100},
        {"object_size": 5000},
    ),
    ("redis", "Redis frees", KEYS | own(EX=1), {}, {"capacity": 2000}),
    ("redis", "The policy volatile-ttl", KEYS | own(EX=1), {"policy": "fifo"}, {}),
    ("redis_cluster", "Replicas", {"keys": 1000}, {"replicas": 2}, {}),
    (
        "redis_lock",
        "Unless each write",
        {"duration": 20} | hit("crash"),
        {},
        own(appendonly=True, appendfsync="always"),
    ),
    ("rabbitmq", "Replication", {"broker_crash_at": 2, "duration": 5}, QUORUM, {}),
    ("rabbitmq", "consumer_timeout ends", QUORUM, {"visibility_timeout": 0.3}, {}),
    ("rabbitmq", "4.2 checks", QUORUM, {"visibility_timeout": 0.3}, {}),
    ("rabbitmq", "Expired messages", SLOW | {"retention": 1}, {"dead_letter": True}, {}),
    ("rabbitmq", "A message that a consumer", SLOW, {"retention": 1}, {}),
    ("rabbitmq", "The round trip", SLOW | {"retention": 1, "prefetch": 1}, {}, {"delay": "1ms"}),
    ("rabbitmq", "Overflow by", SLOW | QUORUM, {"queue": 20}, {"queue": 5000}),
    ("rabbitmq", "A consumer's crash", SLOW | {"queue": 20}, hit("crash"), {}),
    ("rabbitmq", "The delayed retries", QUORUM | {"error_probability": 0.2}, {"sessions": 5}, {}),
    ("resilience4j", "Each instance", CALLER, {"web.replicas": 3}, {"db.replicas": 3}),
    ("resilience4j", "Each instance", CALLER, {"replicas": 3}, {}),
    ("resilience4j", "A Bulkhead's", {"jobs": 500}, own(maxConcurrentCalls=1), own(maxConcurrentCalls=500)),
    ("grpc", "TCP and keepalives", own(timeout="1s") | PAIR, hit("isolate"), hit("crash")),
    ("grpc", "Each replica", CALLER | THROTTLED, {"web.replicas": 3}, {"db.replicas": 3}),
    (
        "prometheus",
        "query_offset",
        DAY | {"incident_severity": 1},
        own(scrape_interval="2m", evaluation_interval="2m"),
        {"for_duration": 900},
    ),
    ("prometheus", "Failed scrapes", DAY, {"alert_on_absent": True}, {}),
    ("prometheus", "Alertmanager's group_by", DAY | {"dependents": 2}, {}, {"grouping": False}),
    ("prometheus_storage", "The index", {}, {"bytes_per_sample": None}, {}),
    ("prometheus_storage", "The rate() of", {}, own(range="2m"), {}),
    ("kafka", "Failures of the controller", LOG, {"power_loss_at": 2}, {}),
    (
        "kafka",
        "The heartbeats of",
        LOG | hit("crash", duration=11) | {"replication_factor": 3},
        {"broker_session": 3},
        {},
    ),
    ("memberlist", "memberlist waits for", {"duration": 6}, own(SuspicionMult=9), own(SuspicionMult=8)),
    ("kafka", "The timeout for new", LOG, hit("isolate"), hit("crash")),
    ("kafka", "The broker's own", LOG | hit("isolate"), {}, own(acks=1)),
    (
        "kafka",
        "buffer.memory",
        LOG | hit("crash", duration=8),
        {"record_size": 10**6, "arrival_rate": 50},
        {},
    ),
    ("kafka", "The client commits", GROUP | {"group_change": "crash"}, {}, {"commit": "before"}),
    ("kafka", "A real poll", GROUP | {"poll_cost": 0.01}, {"fetch_bytes": 2000}, {}),
    ("kafka", "Members hand over", GROUP | {"group_change": "join"}, SERVER_SIDE, {}),
    ("kafka", "The commits of a rebalance", GROUP | {"group_change": "join"}, {}, SERVER_SIDE),
    (
        "kafka",
        "The phase of a broker's",
        LOG | hit("crash", duration=11) | {"replication_factor": 3, "request_timeout": 5},
        {"delivery_timeout": 10},
        {},
    ),
    ("kafka", "The consumer's own", LOG | hit("isolate"), {"request_timeout": 5}, {}),
    (
        "kafka",
        "The transactions of",
        LOG | {"settings": {"isolation.level": "read_committed"}},
        {},
        {"transaction_interval": 0.1},
    ),
]
