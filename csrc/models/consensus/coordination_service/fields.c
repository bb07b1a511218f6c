/* The parameters of the coordination service (fields.h) and of its clients' pauses, and the metrics. */
#include "models/consensus/coordination_service/fields.h"

#include <math.h>

#include <distlab/vocabulary.h>

#include "models/consensus/coordination_service/run.h"

#define WAIT .unit = "s", .min = 0, .max = 1e6
#define PERIOD .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true
const dlab_field dlab_coordination_service_fields[] = {
    DLAB_FIELD(
        dlab_coordination_service_params, recipe, .is_assumption = true,
        .choices = DLAB_NAMES(DLAB_COORDINATION_SERVICE_RECIPES), .group = "Recipe",
        .doc =
            "What the clients do. lock: each waits for the node before its own; herd_lock: all wait "
            "for one node; leader: like lock, but the winner leads until it crashes; config: one "
            "client changes a value that the others watch; barrier: all wait until everyone has "
            "arrived; cas: each increments a counter by compare-and-set; transfer: each moves one unit from "
            "one key to another."),
    DLAB_FIELD(dlab_coordination_service_params, rounds, .dflt = 1, DLAB_OFF(0), .min = 1, .max = 1e6,
               .low = 1, .high = 100, .log_scale = true, .when = "recipe != leader|config",
               .label = "Rounds per client",
               .doc = "Number of times each client takes part. None: until duration ends."),
    DLAB_FIELD(dlab_coordination_service_params, hold, .is_assumption = true, WAIT, .text = "100ms",
               .low = 0.01, .high = 60, .log_scale = true, .when = "recipe = lock|herd_lock|leader|barrier",
               .label = "Holding time",
               .doc = "Time for which a client holds the lock, leads, or stays behind the barrier."),
    DLAB_FIELD(
        dlab_coordination_service_params, interval, PERIOD, .dflt = 0.1, .low = 0.01, .high = 10,
        .when = "recipe = config|cas|transfer or result.refused_writes", .label = "Time between updates",
        .doc = "Time between changes with recipe=config. With recipe=cas, attempts start at multiples "
               "of it, so that all clients read before one writes. With recipe=transfer, mean time until "
               "a client reads the keys and tries to move a unit."),
    DLAB_FIELD(dlab_coordination_service_params, poll_interval, PERIOD, DLAB_OFF(INFINITY), .dflt = INFINITY,
               .low = 0.01, .high = 10, .when = "recipe = config",
               .doc = "Time between reads of a watching client. None: it reads only when "
                      "its watch fires."),
    DLAB_FIELD(dlab_coordination_service_params, transactions,
               .choices = DLAB_NAMES(DLAB_COORDINATION_SERVICE_TRANSACTIONS), .when = "recipe = transfer",
               .doc =
                   "What clients do in one transaction. all: change both keys, and read "
                   "both; writes: change both, but read one after the other; none: change and read one after "
                   "the other."),
    DLAB_FIELD(dlab_coordination_service_params, watch_fanout, DLAB_OFF(0), .dflt = 0, .min = 1, .max = 1e6,
               .low = 10, .high = 1e5, .log_scale = true, .when = "recipe = config",
               .label = "Watchers per change",
               .doc = "Number of watchers that each change notifies. They are spread evenly "
                      "over all clients but the one that writes. None: one for each of these clients."),
    DLAB_FIELD(dlab_coordination_service_params, client_restart, WAIT, .dflt = 1, .low = 0.1, .high = 60,
               .log_scale = true, .when = "recipe = leader", .label = "Time until a client restarts",
               .doc = "Time until a leader that crashed is back."),
    DLAB_FIELD(dlab_coordination_service_params, system,
               .choices = DLAB_NAMES(DLAB_COORDINATION_SERVICE_SYSTEMS), .group = "Service",
               .doc =
                   "Whose rules apply. zookeeper: watches fire once, timeouts are 2 to 20 ticks, sessions "
                   "expire at ticks; etcd: watches report every change, leases last at least 1.5 election "
                   "timeouts in whole seconds and are checked twice a second, and there is a space quota."),
    DLAB_FIELD(dlab_coordination_service_params, read, .choices = DLAB_NAMES(DLAB_COORDINATION_SERVICE_READS),
               .when = "recipe = config|cas|transfer", .label = "Read mode",
               .doc =
                   "How reads are served. auto: as the system does unless told otherwise, serializable for "
                   "ZooKeeper and linearizable for etcd; serializable: by the client's server, which may lag "
                   "behind; sync: likewise, after it has caught up with the leader; linearizable: after the "
                   "leader has heard from a majority. ZooKeeper offers the first two, etcd the first and the "
                   "last."),
    DLAB_FIELD(dlab_coordination_service_params, session_timeout, .is_assumption = true, PERIOD, .dflt = 10,
               .low = 4, .high = 40,
               .doc = "Requested time after which the session, or lease, of a silent client ends."),
    DLAB_FIELD(dlab_coordination_service_params, tick_time, PERIOD, .dflt = 2, .low = 0.1, .high = 5,
               .when = "system = zookeeper", .doc = "Unit of time of ZooKeeper servers (tickTime)."),
    DLAB_FIELD(dlab_coordination_service_params, notify_time, .unit = "s", .display = "us", .min = 0,
               .max = 1, .high = 1e-3, .label = "Time per notification",
               .doc = "Time that a server takes to notify one watcher. It notifies them one after another."),
    DLAB_FIELD(dlab_coordination_service_params, retry_timeout, PERIOD, .display = "ms", .dflt = 0.3,
               .low = 0.05, .high = 10,
               .doc = "Time without a reply after which a client sends its request again."),
    DLAB_FIELD(dlab_coordination_service_params, election_timeout, PERIOD, .display = "ms", DLAB_OFF(0),
               .low = 0.1, .high = 5,
               .doc = "Shortest election timeout of the servers. With failover=raft, the longest one is "
                      "twice that. None: 5 ticks with ZooKeeper's failover=zab, otherwise 1 s, as in etcd."),
    DLAB_FIELD(dlab_coordination_service_params, heartbeat_interval, PERIOD, .display = "ms", DLAB_OFF(0),
               .low = 0.01, .high = 1,
               .doc = "Time between heartbeats of the leading server. None: half a tick with ZooKeeper's "
                      "failover=zab, otherwise 100 ms, as in etcd."),
    DLAB_FIELD(dlab_coordination_service_params, compaction, PERIOD, DLAB_OFF(INFINITY), .dflt = 300,
               .low = 10, .high = 3600, .group = "History", .when = "system = etcd",
               .label = "Time between compactions",
               .doc = "Time between compactions. Each removes the history before the previous "
                      "one, as Kubernetes does. None: never."),
    DLAB_FIELD(dlab_coordination_service_params, value_bytes, DLAB_BYTES, .dflt = 1024, .low = 100,
               .high = 1e6, .label = "Value size", .doc = "Size of a stored value, with its key."),
    DLAB_FIELD(dlab_coordination_service_params, space_quota, DLAB_BYTES, .dflt = 2147483648.0, .low = 1e5,
               .high = 8e9, .when = "system = etcd",
               .doc =
                   "Database size above which etcd raises an alarm and refuses writes other than deletes."),
    DLAB_FIELD(dlab_coordination_service_params, repair_time, PERIOD, DLAB_OFF(INFINITY), .dflt = INFINITY,
               .low = 1, .high = 3600, .when = "system = etcd", .label = "Time to clear the quota alarm",
               .doc =
                   "Time from the alarm until an operator compacts, defragments and clears it. None: never."),
    DLAB_FIELD(dlab_coordination_service_params, min_session_timeout, PERIOD, DLAB_OFF(0), .dflt = 0,
               .low = 0.1, .high = 40, .group = "ZooKeeper", .when = "system = zookeeper",
               .label = "Shortest session timeout",
               .doc = "Shortest session timeout that the servers grant. None: 2 ticks."),
    DLAB_FIELD(dlab_coordination_service_params, max_session_timeout, PERIOD, DLAB_OFF(0), .dflt = 0,
               .low = 4, .high = 120, .when = "system = zookeeper", .label = "Longest session timeout",
               .doc = "Longest session timeout that the servers grant. None: 20 ticks."),
    DLAB_FIELD(
        dlab_coordination_service_params, failover,
        .choices = DLAB_NAMES(DLAB_COORDINATION_SERVICE_FAILOVERS),
        .dflt = DLAB_COORDINATION_SERVICE_FAILOVER_ZAB, .when = "system = zookeeper",
        .doc = "How a failed server is replaced. raft: after random election timeouts; zab: as in "
               "ZooKeeper, where a crash closes connections at once, a silent leader is given up after "
               "election_timeout, an election takes 0.2 s, and clients reconnect as the Java client does."),
    DLAB_FIELD(dlab_coordination_service_params, sync_time, .unit = "s", .min = 0, .max = 1e6, .high = 5,
               .when = "system = zookeeper and failover = zab", .label = "Time to synchronize",
               .doc = "Time from finding a leader until a server accepts clients and, if it leads, times "
                      "their sessions. ZooKeeper logs it: from FOLLOWING to the state broadcast."),
    DLAB_END,
};

/* Return the shortest session timeout that the servers grant. etcd counts it in heartbeats:
 * "minTTL := time.Duration((3*cfg.ElectionTicks)/2) * heartbeat", rounded up to seconds
 * (etcdserver/server.go). The margins keep a rounding error from adding or dropping a whole unit. */
static double shortest_session(const dlab_coordination_service_params *settings)
{
    if (settings->system == DLAB_COORDINATION_SERVICE_ZOOKEEPER)
        return settings->min_session_timeout > 0 ? settings->min_session_timeout : 2 * settings->tick_time;
    const double heartbeat = dlab_coordination_service_heartbeat_interval(settings);
    const double ticks = floor(dlab_coordination_service_election_timeout(settings) / heartbeat + 1e-9);
    return fmax(ceil(floor(1.5 * ticks) * heartbeat - 1e-9), 1);
}

static double longest_session(const dlab_coordination_service_params *settings)
{
    if (settings->system == DLAB_COORDINATION_SERVICE_ETCD) return INFINITY;
    return settings->max_session_timeout > 0 ? settings->max_session_timeout : 20 * settings->tick_time;
}

int dlab_coordination_service_params_check(const dlab_coordination_service_params *settings, dlab_error *err)
{
    if (settings->system == DLAB_COORDINATION_SERVICE_ZOOKEEPER &&
        settings->read == DLAB_COORDINATION_SERVICE_READ_LINEARIZABLE)
        return dlab_fail(err, DLAB_EINVAL,
                         "ZooKeeper has no read = linearizable; use sync or serializable, or system = etcd");
    if (settings->system == DLAB_COORDINATION_SERVICE_ETCD &&
        settings->read == DLAB_COORDINATION_SERVICE_READ_SYNC)
        return dlab_fail(err, DLAB_EINVAL,
                         "etcd has no read = sync; use linearizable or serializable, or system = zookeeper");
    if (shortest_session(settings) > longest_session(settings))
        return dlab_fail(err, DLAB_EINVAL,
                         "min_session_timeout = %g s must not exceed max_session_timeout = %g s",
                         shortest_session(settings), longest_session(settings));
    return DLAB_OK;
}

bool dlab_coordination_service_is_zab(const dlab_coordination_service_params *settings)
{
    return settings->system == DLAB_COORDINATION_SERVICE_ZOOKEEPER &&
           settings->failover == DLAB_COORDINATION_SERVICE_FAILOVER_ZAB;
}

/* ZooKeeper's sample configuration has syncLimit=5, and its leader pings twice a tick. */
double dlab_coordination_service_election_timeout(const dlab_coordination_service_params *settings)
{
    if (settings->election_timeout > 0) return settings->election_timeout;
    return dlab_coordination_service_is_zab(settings) ? 5 * settings->tick_time : 1;
}

double dlab_coordination_service_heartbeat_interval(const dlab_coordination_service_params *settings)
{
    if (settings->heartbeat_interval > 0) return settings->heartbeat_interval;
    return dlab_coordination_service_is_zab(settings) ? settings->tick_time / 2 : 0.1;
}

int32_t dlab_coordination_service_read_mode(const dlab_coordination_service_params *settings)
{
    if (settings->read != DLAB_COORDINATION_SERVICE_READ_AUTO) return settings->read;
    return settings->system == DLAB_COORDINATION_SERVICE_ETCD ? DLAB_COORDINATION_SERVICE_READ_LINEARIZABLE
                                                              : DLAB_COORDINATION_SERVICE_READ_SERIALIZABLE;
}

double dlab_coordination_service_granted_timeout(const dlab_coordination_service_params *settings)
{
    return fmin(fmax(settings->session_timeout, shortest_session(settings)), longest_session(settings));
}

double dlab_coordination_service_expiry_step(const dlab_coordination_service_params *settings)
{
    return settings->system == DLAB_COORDINATION_SERVICE_ETCD ? 0.5 : settings->tick_time;
}

const dlab_field dlab_coordination_service_pause_fields[] = {
    DLAB_FIELD(dlab_coordination_service_pauses, client_pause, .unit = "s", .min = 0, .max = 1e6,
               .log_scale = true, .text = "lognormal(median=100ms, sigma=1.5)", .low = 0.1, .high = 60,
               .group = "Clients", .when = "client_pause_rate", .label = "Length of a client's pause",
               .doc = "Length of a client's pauses, such as garbage collection."),
    DLAB_FIELD(dlab_coordination_service_pauses, client_pause_rate, .unit = "1/s", .max = 1e3, .high = 0.1,
               .doc = "Pauses of each client per second of running time."),
    DLAB_FIELD(dlab_coordination_service_pauses, client_partition, .unit = "s", .min = 0, .max = 1e6,
               .log_scale = true, .text = "10s", .low = 0.1, .high = 600, .when = "client_partition_rate",
               .label = "Length of a client's partition",
               .doc =
                   "Time for which a client is cut off from all servers. It keeps running, and its messages "
                   "are held back, as TCP does."),
    DLAB_FIELD(dlab_coordination_service_pauses, client_partition_rate, .unit = "1/s", .max = 1e3,
               .high = 0.1, .doc = "Times that each client is cut off, per second in which it is not."),
    DLAB_END,
};

#define LATENCY .unit = "s", .display = "ms", .max = INFINITY
const dlab_field dlab_coordination_service_metric_fields[] = {
    DLAB_FIELD(dlab_coordination_service_metrics, notifications, DLAB_COUNTED, .label = "Watch notifications",
               .doc = "Watch events that clients received."),
    DLAB_FIELD(dlab_coordination_service_metrics, acquired, DLAB_COUNTED, .label = "Successful client rounds",
               .doc = "Times that a client got the lock or leadership, passed the barrier, incremented the "
                      "counter, or moved a unit."),
    DLAB_FIELD(dlab_coordination_service_metrics, finished, DLAB_COUNTED, .label = "Finished clients",
               .doc = "Clients that had all their rounds before the run ended. 0 if clients always go on."),
    DLAB_FIELD(dlab_coordination_service_metrics, attempts, DLAB_COUNTED,
               .doc = "Compare-and-sets with recipe=cas; attempted moves with recipe=transfer; attempts to "
                      "create the node with recipe=herd_lock."),
    DLAB_FIELD(dlab_coordination_service_metrics, acquire_latency, LATENCY,
               .label = "Wait for a client's turn",
               .doc = "Time from the start of a client's round until it got what it wanted."),
    DLAB_FIELD(dlab_coordination_service_metrics, unanswered, DLAB_MEASURED_SHARE,
               .label = "Unanswered rounds",
               .doc = "Share of the rounds that begin but never get what they want, for example because most "
                      "servers stay down. Candidates for leadership do not count."),
    DLAB_FIELD(dlab_coordination_service_metrics, handoff, LATENCY, .label = "Handover time",
               .doc = "Time from the release of the lock, or the crash of the leader, to the next holder."),
    DLAB_FIELD(dlab_coordination_service_metrics, update_lag, LATENCY,
               .label = "Time until watchers see a change",
               .doc = "Time from a change of the value to a watching client's knowledge of it, with "
                      "recipe=config."),
    DLAB_FIELD(dlab_coordination_service_metrics, torn_reads, DLAB_MEASURED_SHARE,
               .doc =
                   "Fraction of reads that saw one half of a move between two keys, with recipe=transfer."),
    DLAB_FIELD(dlab_coordination_service_metrics, two_holders, .unit = "s", .max = INFINITY,
               .label = "Time with several holders",
               .doc = "Time in which two or more clients believed that they held the lock, or led."),
    DLAB_FIELD(dlab_coordination_service_metrics, expired_sessions, DLAB_COUNTED,
               .doc = "Sessions that expired."),
    DLAB_FIELD(dlab_coordination_service_metrics, false_expiries, DLAB_COUNTED,
               .label = "Falsely expired sessions",
               .doc = "Expired sessions of clients that had not crashed."),
    DLAB_FIELD(dlab_coordination_service_metrics, elections, DLAB_COUNTED, .label = "Elections won",
               .doc = "Elections that a server won after warmup."),
    DLAB_FIELD(dlab_coordination_service_metrics, relists, DLAB_COUNTED,
               .label = "Full rereads after compaction",
               .doc = "Times that a watching client had to read everything again, because the history it "
                      "missed had been compacted."),
    DLAB_FIELD(dlab_coordination_service_metrics, refused_writes, DLAB_COUNTED,
               .doc = "Writes that failed because of the space quota."),
    DLAB_FIELD(dlab_coordination_service_metrics, memory, .unit = "byte", .max = INFINITY,
               .label = "Database size", .doc = "Size of the database at the end, with its history."),
    DLAB_FIELD(dlab_coordination_service_metrics, client_partitions, DLAB_COUNTED,
               .doc = "Times that a client was cut off and came back."),
    DLAB_FIELD(dlab_coordination_service_metrics, granted_timeout, .unit = "s", .max = INFINITY,
               .label = "Granted session timeout",
               .doc = "Session timeout, or time to live of a lease, that the servers grant."),
    DLAB_END,
};
