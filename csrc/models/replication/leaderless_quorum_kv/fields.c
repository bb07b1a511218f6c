/* See leaderless_quorum_kv.h: parameters of the store. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "engine/sim/store_fields.h"
#include "models/replication/leaderless_quorum_kv/internal.h"

#define SECONDS .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true
#define REPLICAS .min = 1, .max = DLAB_LEADERLESS_QUORUM_KV_REPLICAS_MAX, .low = 1, .high = 7
const dlab_field dlab_leaderless_quorum_kv_fields[] = {
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, n, REPLICAS, .dflt = 3, .group = "Store",
               .label = "Replicas per key N", .doc = "Number of replicas of each key."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, r, REPLICAS, .dflt = 2, .label = "Read quorum R",
               .doc = "Number of replicas whose replies a read waits for. The default is a majority of n."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, w, REPLICAS, .dflt = 2, .label = "Write quorum W",
               .doc = "Number of replicas that must store a write before it is acknowledged. The default is "
                      "a majority of n."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, read_repair,
               .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_REPAIRS),
               .dflt = DLAB_LEADERLESS_QUORUM_KV_REPAIR_ASYNC,
               .doc = "What a read does about replicas that returned an old value. none: nothing; async: it "
                      "sends them the new value after replying to the client; blocking: before, and waits "
                      "until they have stored it."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, write_back, .label = "Write-back on reads",
               .doc = "A read stores the value it found on w replicas before it replies, whether or not "
                      "replies differed. This makes the store linearizable if r + w > n."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, timestamps,
        .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_TIMESTAMPS), .label = "Source of timestamps",
        .doc = "Where the timestamps that order writes come from. clock: the wall clock of the coordinator; "
               "quorum: one more than the newest timestamp of r replicas, which takes another round trip; "
               "client: the wall clock of the client when it begins the write."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, read_from_all, .label = "Reads sent to all replicas",
               .doc =
                   "Reads ask all n replicas and use the first r replies; otherwise they ask the r nearest, "
                   "and the others only after replica_timeout. A server's own copy is the nearest, and "
                   "replicas that are equally near are drawn at random."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, write_to_all, .dflt = 1,
               .label = "Writes sent to all replicas",
               .doc = "Writes go to all n replicas; otherwise to the w nearest, and to the others "
                      "only after replica_timeout."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, coordinator,
               .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_COORDINATORS),
               .doc =
                   "Who coordinates an operation. server: any server; replica: one that stores the key, as "
                   "always with siblings; client: the client itself, which saves a round trip."),

    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, replica_timeout, DLAB_TIMER, .dflt = 0.5, DLAB_OFF(INFINITY),
        .low = 1e-3, .high = 5, .group = "Replicas that do not answer",
        .doc =
            "Time after which a coordinator keeps a hint for a replica that does not answer, or asks others. "
            "Without a failure_timeout, it also takes the replica for unavailable. Operations "
            "for which too few are left are refused at once. The default grows to five round trips. None: it "
            "waits."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, sloppy, .label = "Sloppy quorum",
        .doc = "Sloppy quorum: the next server on the ring takes the place of an unavailable replica, and "
               "counts towards r and w."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, hint_ttl, DLAB_SIMULATED, .dflt = 10800, .low = 0,
               .high = 10800, .label = "Hint window",
               .doc =
                   "How long after a replica has become unavailable hints are still kept for it: the writes "
                   "that it gets when it answers again. 0: no hints."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, handoff_interval, SECONDS, .dflt = 1, .low = 0.1, .high = 60,
               .label = "Hinted handoff interval",
               .doc = "Time between attempts to hand hints over, and to reach unavailable servers."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, anti_entropy, SECONDS, .dflt = 600, DLAB_OFF(INFINITY),
               .low = 1, .high = 3600, .label = "Anti-entropy interval",
               .doc = "Time between comparisons of all replicas, which repair those that are behind. A "
                      "message without a reply is repeated after replica_timeout, but a server that is "
                      "unavailable waits for the next comparison. None: never."),

    DLAB_FIELD(dlab_leaderless_quorum_kv_params, conflict, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_CONFLICTS), .group = "Conflicts",
               .label = "Conflict resolution",
               .doc = "What becomes of concurrent writes of a key. lww: the last writer wins, by timestamp; "
                      "siblings: all are kept until a client has read them and writes again."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, siblings_policy,
               .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_POLICIES),
               .dflt = DLAB_LEADERLESS_QUORUM_KV_DVV, .label = "Versioning of siblings",
               .doc =
                   "How replicas decide which sibling replaces which. vv: a version vector for each, with an "
                   "entry for each server; vv_shared: one version vector for all siblings; vv_clients: as "
                   "vv, with an entry for each client; dvv: dotted version vectors."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, context, .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_CONTEXTS),
        .label = "Causal context of writes",
        .doc = "Which siblings a write replaces. last_reply: those in the last reply that its client got "
               "for this key (above 10,000 keys or 1000 clients, a client remembers at most 256 keys); none: "
               "it does not say, so it replaces nothing."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, sibling_limit, .dflt = 100, .min = 1,
               .max = DLAB_LEADERLESS_QUORUM_KV_SIBLINGS_MAX, .low = 10, .high = 1000, .log_scale = true,
               .doc = "Most siblings of a key. Writes that would add one more are refused."),

    DLAB_FIELD(dlab_leaderless_quorum_kv_params, write_until, SECONDS, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .low = 1, .high = 60, .group = "Writes and deletes", .label = "Time at which writes stop",
               .doc = "Time after which clients only read, to see how soon replicas agree. None: never."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, delete_fraction, DLAB_SHARE, .low = 0, .high = 0.5,
               .label = "Share of deletes",
               .doc = "Fraction of operations that are deletes. A deleted key reads as 0."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, gc_grace, DLAB_SIMULATED, .dflt = 864000, .low = 1, .high = 864000,
        .log_scale = true, .label = "Tombstone lifetime",
        .doc = "Time after which replicas forget that a key was deleted. One that missed the delete until "
               "then brings the old value back."),

    DLAB_FIELD(dlab_leaderless_quorum_kv_params, fsync, DLAB_TIME, .text = DLAB_STORE_FSYNC, .low = 1e-5,
               .high = 0.1, .group = "Disks", .label = "Time per fsync",
               .doc = "Time that a write to disk takes; one runs at a time."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, fsync_lie, DLAB_SHARE, .low = 0, .high = 0.1,
               .label = "Falsely confirmed fsyncs",
               .doc = "Probability that a disk reports success while its bytes can still be lost."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, flush_interval, DLAB_SIMULATED, .dflt = 0, .low = 0, .high = 10,
        .doc = "Time between fsyncs. A power cut loses the writes since the last one, and a killed process "
               "does not. 0: each write is on disk before it is acknowledged."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, fsync_spread, DLAB_FSYNC_SPREAD),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, storage, .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_STORAGES),
        .dflt = DLAB_LEADERLESS_QUORUM_KV_STORAGE_ASYNC, .when = "conflict = lww", .label = "Storage mode",
        .doc = "sync: a server waits for each fsync, and drops a client's operation when the next one "
               "arrives; async: it goes on with all operations, and writes share the fsyncs of a "
               "commit log. With siblings it is always sync."),

    DLAB_FIELD(dlab_leaderless_quorum_kv_params, failure_timeout, DLAB_TIMER, .dflt = 0.5,
               .when = "conflict = lww and coordinator != client", DLAB_OFF(INFINITY), .low = 0.5, .high = 60,
               .group = "Replicas that do not answer",
               .doc = "Silence after which a server takes another for unavailable. Until then, it accepts "
                      "operations that need the other. The default follows replica_timeout. None: one missed "
                      "replica_timeout is enough."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, read_timeout, DLAB_TIMER, .dflt = INFINITY,
               DLAB_OFF(INFINITY), .low = 1e-3, .high = 5, .label = "Replica timeout of reads",
               .doc = "Time that replaces replica_timeout while a coordinator waits for copies to read. "
                      "None: the same."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, heartbeat_interval, DLAB_TIMER, .dflt = INFINITY,
               DLAB_OFF(INFINITY), .low = 0.1, .high = 5, .when = "failure_timeout",
               .doc = "Time between the heartbeats that each server sends to all others. None: a server "
                      "notices silence only when one of its requests times out. The default is 1 s if a call "
                      "sets failure_timeout."),
    DLAB_FIELD(
        dlab_leaderless_quorum_kv_params, handoff, .choices = DLAB_NAMES(DLAB_LEADERLESS_QUORUM_KV_HANDOFFS),
        .label = "Schedule of hinted handoff",
        .doc = "on_demand: handoff_interval counts from the first hint; rounds: each server makes a round "
               "in every handoff_interval, and sends a replica's hints from the second round in which "
               "it has any and the replica is available."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, drop_late_writes,
               .doc = "A replica ignores a write that was sent more than replica_timeout ago by the wall "
                      "clocks, as after a pause. It then needs a hint or a repair."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, drop_late_replies, .dflt = 1,
               .when = "(replica_timeout or read_timeout) and coordinator != client",
               .doc =
                   "A coordinating server spends no time on a replica's reply to a read that has timed out. "
                   "Otherwise such replies can keep it overloaded after a surge."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, latency_tolerance, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 0, .max = 1000, .low = 0, .high = 4, .label = "Tolerance for slow replicas",
               .doc =
                   "A coordinator measures the recent median latency of its peers. It asks replicas in the "
                   "order of the ring, unless that is slower than the order of latency by more than this "
                   "fraction in any place; its own copy is always first. None: it asks the nearest."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, hedge_quantile, .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 0.01, .max = 1, .low = 0.5, .high = 1, .label = "Hedging quantile",
               .doc = "A read asks one more replica when it has waited for this quantile of its "
                      "coordinator's recent read latencies. None: never."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, digest_reads, .group = "Store",
               .when = "upon (r > 1 or quorum_system)", .label = "Reads compare digests",
               .doc =
                   "A read first only compares its replicas' copies, as Cassandra does with digests. If they "
                   "differ, it asks these replicas again for their data, which takes another round trip."),
    DLAB_FIELD(dlab_leaderless_quorum_kv_params, retry_timeout, DLAB_TIMER, .dflt = 0.3,
               .when =
                   "conflict = lww and (not delete_fraction or coordinator = client or timestamps = client)",
               DLAB_OFF(INFINITY), .low = 0.05, .high = 10, .group = "Clients",
               .doc = "Time without a reply after which a client sends its operation again, also after a "
                      "refusal. A repeated write keeps its timestamp. None: it sends each operation once."),
    DLAB_END,
};

dlab_leaderless_quorum_kv_params
dlab_leaderless_quorum_kv_in_effect(const dlab_leaderless_quorum_kv_params *given)
{
    dlab_leaderless_quorum_kv_params settings = *given;
    if (isinf(leaderless_query_timeout(given)) || given->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT)
        settings.drop_late_replies = false;
    if (given->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT ||
        given->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS)
        settings.failure_timeout = INFINITY;
    /* A server would give a repeated delete a new timestamp. */
    if (given->delete_fraction > 0 && given->coordinator != DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT &&
        given->timestamps != DLAB_LEADERLESS_QUORUM_KV_STAMP_CLIENT)
        settings.retry_timeout = INFINITY;
    if (given->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS) {
        settings.storage = DLAB_LEADERLESS_QUORUM_KV_STORAGE_SYNC;
        settings.retry_timeout = INFINITY;
    }
    return settings;
}

/* The name of a parameter whose value only a coordinating server can follow; NULL if there is none. */
static const char *need_of_coordinating_servers(const dlab_leaderless_quorum_kv_params *settings)
{
    if (isfinite(settings->failure_timeout)) return "failure_timeout";
    if (isfinite(settings->latency_tolerance)) return "latency_tolerance";
    return isfinite(settings->hedge_quantile) ? "hedge_quantile" : NULL;
}

const char *dlab_leaderless_quorum_kv_need_of_machines(const dlab_leaderless_quorum_kv_params *settings)
{
    if (settings->storage == DLAB_LEADERLESS_QUORUM_KV_STORAGE_ASYNC) return "storage";
    if (settings->handoff == DLAB_LEADERLESS_QUORUM_KV_HANDOFF_ROUNDS) return "handoff";
    return isfinite(settings->retry_timeout) ? "retry_timeout" : need_of_coordinating_servers(settings);
}

/* Check the parameters of failure detection, retries and storage against the others. */
static int check_mechanisms(const dlab_leaderless_quorum_kv_params *settings, dlab_error *err)
{
    const char *needs_machines = dlab_leaderless_quorum_kv_need_of_machines(settings);
    const char *needs_servers = need_of_coordinating_servers(settings);
    if (needs_machines != NULL && settings->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS)
        return dlab_fail(err, DLAB_EINVAL, "with conflict = siblings, %s must keep its default",
                         needs_machines);
    if (needs_servers != NULL && settings->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT)
        return dlab_fail(err, DLAB_EINVAL, "%s needs a server that coordinates, but coordinator = client",
                         needs_servers);
    if (isfinite(settings->failure_timeout) && isinf(settings->heartbeat_interval) &&
        isinf(settings->replica_timeout))
        return dlab_fail(err, DLAB_EINVAL, "failure_timeout needs a heartbeat_interval or a replica_timeout");
    if (isfinite(settings->read_timeout) && !isfinite(settings->replica_timeout))
        return dlab_fail(err, DLAB_EINVAL, "read_timeout needs a replica_timeout");
    if (leaderless_has_heartbeats(settings) && settings->failure_timeout < 2 * settings->heartbeat_interval)
        return dlab_fail(err, DLAB_EINVAL,
                         "failure_timeout = %g s must be at least twice heartbeat_interval = %g s",
                         settings->failure_timeout, settings->heartbeat_interval);
    return DLAB_OK;
}

int dlab_leaderless_quorum_kv_params_check(const dlab_leaderless_quorum_kv_params *settings, int64_t servers,
                                           const dlab_clients *clients, bool has_quorums, dlab_error *err)
{
    const double read_fraction = clients->read_fraction;
    const int64_t entries = settings->siblings_policy == DLAB_LEADERLESS_QUORUM_KV_VV_CLIENTS
                                ? dlab_client_count(clients)
                                : servers;
    if (settings->n > servers)
        return dlab_fail(err, DLAB_EINVAL, "n = %lld replicas need as many servers: nodes = %lld",
                         (long long)settings->n, (long long)servers);
    if (has_quorums && settings->sloppy)
        return dlab_fail(
            err, DLAB_EINVAL,
            "sloppy = true counts any r or w servers, but quorum_system names replicas: set only one");
    if (!has_quorums && (settings->r > settings->n || settings->w > settings->n))
        return dlab_fail(err, DLAB_EINVAL, "r = %lld and w = %lld must be at most n = %lld",
                         (long long)settings->r, (long long)settings->w, (long long)settings->n);
    if (read_fraction + settings->delete_fraction > 1)
        return dlab_fail(err, DLAB_EINVAL, "read_fraction + delete_fraction = %g is above 1",
                         read_fraction + settings->delete_fraction);
    if (settings->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS &&
        settings->coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT)
        return dlab_fail(err, DLAB_EINVAL,
                         "coordinator=client cannot count writes: conflict=siblings needs a "
                         "server for that");
    if (settings->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS &&
        entries > DLAB_LEADERLESS_QUORUM_KV_WIDTH_MAX)
        return dlab_fail(
            err, DLAB_ERANGE,
            "clients = %lld, but siblings_policy=vv_clients counts at most %d in a version vector; use dvv",
            (long long)entries, DLAB_LEADERLESS_QUORUM_KV_WIDTH_MAX);
    if (settings->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS &&
        settings->sibling_limit * (4 + entries) * 4 > DLAB_BODY_MAX - 8192)
        return dlab_fail(err, DLAB_EINVAL,
                         "sibling_limit = %lld is too high: with version vectors of %lld entries "
                         "at most %lld siblings fit in a message",
                         (long long)settings->sibling_limit, (long long)entries,
                         (long long)((DLAB_BODY_MAX - 8192) / (4 + entries) / 4));
    if (settings->sloppy && (settings->hint_ttl <= 0 || !isfinite(settings->replica_timeout)))
        return dlab_fail(err, DLAB_EINVAL,
                         "a sloppy quorum needs hint_ttl > 0 and a replica_timeout: who "
                         "stands in for a replica hands its writes over later");
    return check_mechanisms(settings, err);
}

bool dlab_leaderless_quorum_kv_disks(const dlab_leaderless_quorum_kv_params *settings, dlab_disks *disks)
{
    *disks = (dlab_disks){ .fsync = settings->fsync,
                           .fsync_lie = settings->fsync_lie,
                           .group_commit = true,
                           .disk_capacity = INFINITY,
                           .sector = 4096,
                           .recoverable = true,
                           .fsync_spread = settings->fsync_spread };
    return settings->fsync_lie > 0 || dlab_takes_time(&settings->fsync);
}
