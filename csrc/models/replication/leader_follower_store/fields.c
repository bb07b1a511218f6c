/* See leader_follower_store.h. Parameters, their checks, and the layout of a server's state. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "engine/sim/store_fields.h"
#include "models/replication/leader_follower_store/internal.h"

const dlab_field dlab_leader_follower_store_fields[] = {
    DLAB_FIELD(dlab_leader_follower_store_params, followers, .dflt = 2, .min = 0,
               .max = DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX, .low = 1, .high = 8, .group = "Store",
               .doc = "Number of servers besides the first leader that store all data."),
    DLAB_FIELD(dlab_leader_follower_store_params, witnesses, .dflt = 0, .min = 0,
               .max = DLAB_LEADER_FOLLOWER_STORE_WITNESSES_MAX, .low = 0, .high = 2,
               .doc = "Number of servers that vote on who leads, and store nothing."),
    DLAB_FIELD(dlab_leader_follower_store_params, keys, .dflt = 1000, .min = 1,
               .max = DLAB_LEADER_FOLLOWER_STORE_KEYS_MAX, .low = 1, .high = 1000, .log_scale = true,
               .doc = "Number of registers that sessions read and write."),
    DLAB_FIELD(dlab_leader_follower_store_params, write_size, DLAB_BYTES, .dflt = 200, .low = 50,
               .high = 10000, .doc = "Size of a write in the log."),

    DLAB_FIELD(dlab_leader_follower_store_params, ack, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_ACKS), .group = "Acknowledgement",
               .label = "Acknowledgement mode",
               .doc =
                   "Which followers must confirm a write before it is acknowledged. async: none; first: "
                   "the first ack_count that are connected, in the order of their numbers; any: any "
                   "ack_count; majority: any majority of the servers, which must include the leader only if "
                   "failover is none or manual; all: every one; "
                   "chain: all that are connected, and each passes the log on to the next."),
    DLAB_FIELD(dlab_leader_follower_store_params, ack_count, .dflt = 1, .min = 1,
               .max = DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX, .low = 1, .high = 3,
               .label = "Followers that must confirm",
               .doc = "Number of followers that must confirm a write."),
    DLAB_FIELD(dlab_leader_follower_store_params, ack_level,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_LEVELS),
               .dflt = DLAB_LEADER_FOLLOWER_STORE_FLUSHED, .label = "Acknowledgement level",
               .doc = "What is confirmed. memory: the leader has the write in memory; local: the leader has "
                      "it on disk; received, flushed, applied: followers have it too, in memory, on disk or "
                      "visible to reads. The first two wait for no follower, whatever ack says."),
    DLAB_FIELD(dlab_leader_follower_store_params, ack_timeout, DLAB_TIMER, .dflt = 0, DLAB_NO_LIMIT,
               .low = 0.1, .high = 10, .label = "Acknowledgement timeout",
               .doc = "Time after which the leader acknowledges writes without its followers, until one has "
                      "caught up. None: writes wait without a limit."),
    DLAB_FIELD(dlab_leader_follower_store_params, early_reads, .label = "Reads of unacknowledged writes",
               .doc = "The leader shows a write to readers when it has it on disk, and not only when it is "
                      "acknowledged."),
    DLAB_FIELD(dlab_leader_follower_store_params, flush_interval, DLAB_TIMER, .dflt = 0.2, .low = 0.01,
               .high = 1, .doc = "Time between writes of the log to disk."),

    DLAB_FIELD(dlab_leader_follower_store_params, apply_workers, .dflt = 1, .min = 1,
               .max = DLAB_LEADER_FOLLOWER_STORE_WORKERS_MAX, .low = 1, .high = 16, .group = "Replay",
               .label = "Replay workers",
               .doc = "Number of writes that a follower replays at the same time. They commit in order, so a "
                      "slow one holds up those behind it."),
    DLAB_FIELD(dlab_leader_follower_store_params, apply_time, .is_assumption = true, DLAB_TIME, .text = "0",
               .low = 1e-4, .high = 0.01, .label = "Replay time per write",
               .doc = "Time a worker of a follower takes to replay a write."),
    DLAB_FIELD(dlab_leader_follower_store_params, apply_conflicts, DLAB_SHARE, .high = 1,
               .label = "Writes that conflict in replay",
               .doc = "Fraction of writes that cannot be replayed before all writes in front of them have "
                      "committed, because they touch the same rows."),
    DLAB_FIELD(dlab_leader_follower_store_params, slow_follower, .dflt = 1, .min = 1, .max = 1e6, .low = 1,
               .high = 100, .log_scale = true, .label = "Slowdown of the last follower",
               .doc = "Factor by which the last follower is slower than the others: its disk, its replay and "
                      "the links to it."),
    DLAB_FIELD(dlab_leader_follower_store_params, long_txn, DLAB_TIMER, .dflt = 0, DLAB_OFF(0), .low = 1,
               .high = 60, .label = "Replay time of a large transaction",
               .doc = "Time that followers take to replay one large transaction, written at stall_start. "
                      "None: there is none."),
    DLAB_FIELD(dlab_leader_follower_store_params, replay_lock, DLAB_TIMER, .dflt = 0, DLAB_OFF(0), .low = 1,
               .high = 60, .label = "Time that a query blocks replay",
               .doc = "Time for which a query on each follower stops replay from stall_start on. None: no "
                      "such query."),
    DLAB_FIELD(dlab_leader_follower_store_params, stall_start, DLAB_SIMULATED, .dflt = 3, .low = 1,
               .high = 10, .label = "Start of the replay stall",
               .doc = "Time at which long_txn is written and replay_lock begins."),

    DLAB_FIELD(dlab_leader_follower_store_params, read_routing, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_ROUTINGS), .group = "Reads",
               .doc = "Which server answers a read. any: one drawn each time; follower: likewise, but not "
                      "the leader; in_turn: the followers one after the other in each session; leader: only "
                      "the leader; sticky: one drawn for each session; token: any that has applied what the "
                      "session has seen, so the read may wait; pinned: the leader for pin_time after a "
                      "write, then any; bounded: any whose data is at most max_staleness old, else the "
                      "leader."),
    DLAB_FIELD(dlab_leader_follower_store_params, pin_time, DLAB_TIMER, .dflt = 0.5, .low = 0.01, .high = 10,
               .label = "Time pinned to the leader",
               .doc = "Time after a write in which the session reads from the leader."),
    DLAB_FIELD(dlab_leader_follower_store_params, max_staleness, DLAB_TIMER, .dflt = 0.1, .low = 0.01,
               .high = 10, .label = "Staleness limit",
               .doc = "Age of the data above which a follower refuses a read."),
    DLAB_FIELD(dlab_leader_follower_store_params, read_time, DLAB_TIME, .text = NULL, .optional = true,
               .low = 1e-5, .high = 0.01, .label = "Service time of a read",
               .doc = "Time a worker takes for a read. Reads and replay then share the workers of a server. "
                      "None: reads take no time."),
    DLAB_FIELD(dlab_leader_follower_store_params, reads, .dflt = 1, .min = 0, .max = 1000, .low = 0,
               .high = 10, .label = "Reads per session",
               .doc = "Number of reads in a session, all of the same key."),
    DLAB_FIELD(dlab_leader_follower_store_params, think_time, .is_assumption = true, DLAB_TIME,
               .text = "50ms", .low = 1e-3, .high = 1,
               .doc = "Time from the acknowledgement of a session's write to its first read."),
    DLAB_FIELD(dlab_leader_follower_store_params, read_gap, DLAB_TIME, .text = "50ms", .low = 1e-3, .high = 1,
               .label = "Time between reads",
               .doc = "Time from the reply to a session's read to its next read."),
    DLAB_FIELD(dlab_leader_follower_store_params, op_timeout, .is_assumption = true, .unit = "s",
               .display = "ms", .log_scale = true, .dflt = DLAB_STORE_TIMEOUT, .min = 1e-3, .max = 1e6,
               .low = 1e-3, .high = 60, .label = "Operation timeout",
               .doc = "Time after which a session gives up an operation. Its outcome is then unknown."),

    DLAB_FIELD(dlab_leader_follower_store_params, failover,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_FAILOVERS),
               .dflt = DLAB_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM, .group = "Failover",
               .doc = "Who makes a follower the leader. none: nobody, the old leader leads again when it is "
                      "back; manual: an operator, when the leader has been down for failover_timeout; alone: "
                      "a follower that has not heard from the leader for that time, unless one it can reach "
                      "has more of the log; quorum: likewise, with the votes of a majority of the servers."),
    DLAB_FIELD(dlab_leader_follower_store_params, failover_timeout, DLAB_TIMER, .dflt = 10, .low = 1,
               .high = 60, .doc = "Time without a leader after which another server takes over."),
    DLAB_FIELD(dlab_leader_follower_store_params, heartbeat_interval, DLAB_TIMER, .dflt = 1, .low = 0.1,
               .high = 10, .doc = "Time between heartbeats of the leader."),
    DLAB_FIELD(dlab_leader_follower_store_params, fencing,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_FENCINGS),
               .dflt = DLAB_LEADER_FOLLOWER_STORE_BY_BOTH,
               .doc =
                   "What stops a leader that was replaced. lease: it stops by itself when a majority of the "
                   "servers has not confirmed it for failover_timeout; token: applications send the newest "
                   "epoch they know with each request, and a leader of an older one stops; off: it goes on "
                   "until a server tells it."),
    DLAB_END,
};

const dlab_field dlab_leader_follower_store_timing_fields[] = {
    DLAB_FIELD(dlab_leader_follower_store_timing, ship_level,
               .choices = DLAB_NAMES(DLAB_LEADER_FOLLOWER_STORE_SHIP_LEVELS), .group = "Timing of the log",
               .label = "Stage at which writes are sent",
               .doc = "When the leader sends a write to its followers. written: when its own fsync begins; "
                      "flushed: when that has ended; memory: at once. With ack_level=memory, an fsync "
                      "begins only every flush_interval."),
    DLAB_FIELD(dlab_leader_follower_store_timing, flush_page, .unit = "byte", DLAB_OFF(0), .min = 1,
               .max = 1e9, .low = 512, .high = 65536, .log_scale = true, .label = "Log page size",
               .doc = "Size of a page of the log. If a page has been filled since the last periodic flush, "
                      "the next one leaves out the incomplete page. None: it writes everything."),
    DLAB_FIELD(dlab_leader_follower_store_timing, apply_delay, DLAB_TIMER, .dflt = 0, DLAB_OFF(0),
               .low = 0.01, .high = 10, .label = "Replay delay",
               .doc = "Age that a write must have, by the follower's clock, before it is replayed. A "
                      "follower that takes over or restarts does not wait. None: no delay."),
    DLAB_FIELD(dlab_leader_follower_store_timing, retry_delay, DLAB_TIMER, .dflt = 0.3, .low = 0.01,
               .high = 1, .group = "Retries",
               .doc = "Wait before a session repeats a request that was refused twice or more. It is at "
                      "most a quarter of op_timeout. The default is retry_timeout, or 0.1 s without one."),
    DLAB_FIELD(dlab_leader_follower_store_timing, reconnect_interval, .unit = "s", DLAB_OFF(0), .min = 1e-3,
               .max = 1e6, .low = 0.1, .high = 60, .log_scale = true,
               .doc = "Time between a follower's attempts to connect, after a crash of the leader or a cut "
                      "has closed its connection. None: it is back as soon as the fault ends."),
    DLAB_FIELD(dlab_leader_follower_store_timing, cuts_disconnect, .label = "Cuts close connections",
               .doc =
                   "A cut link closes a follower's connection and refuses new ones, as a proxy that is down "
                   "does. Otherwise it only drops messages."),
    DLAB_END,
};

int dlab_leader_follower_store_check(const dlab_leader_follower_store_params *settings, dlab_error *err)
{
    const bool counts =
        settings->ack == DLAB_LEADER_FOLLOWER_STORE_FIRST || settings->ack == DLAB_LEADER_FOLLOWER_STORE_ANY;
    if (counts && settings->ack_count > settings->followers)
        return dlab_fail(err, DLAB_EINVAL, "ack_count = %lld is more than followers = %lld",
                         (long long)settings->ack_count, (long long)settings->followers);
    if (settings->heartbeat_interval >= settings->failover_timeout)
        return dlab_fail(err, DLAB_EINVAL, "heartbeat_interval = %g s must be below failover_timeout = %g s",
                         settings->heartbeat_interval, settings->failover_timeout);
    return DLAB_OK;
}

/* --- Capacities and layout */

static uint32_t power_of_two(double least, uint32_t most)
{
    uint32_t n = 1;
    while (n < most && n < least) n *= 2;
    return n;
}

/* Compute the offsets of the parts of a server's state. */
static void lay_out(dlab_leader_follower_store *store)
{
    size_t at = sizeof(leader_follower_hard) + store->capacity * sizeof(leader_follower_entry);
    const size_t workers = (size_t)store->params.apply_workers * sizeof(leader_follower_worker);
    const size_t keys = ((size_t)store->params.keys * sizeof(uint32_t) + 7) & ~(size_t)7;
    store->live_offset = at;
    store->peers_offset = at += sizeof(leader_follower_live);
    store->workers_offset = at += store->servers * sizeof(leader_follower_peer);
    store->table_offset = at += workers;
    store->beats_offset = at += keys;
    store->waits_offset = at += store->rounds * sizeof(int64_t);
    store->pending_offset = at += sizeof(leader_follower_wait);
    store->server_bytes = at + leader_follower_pendings_used(store) * sizeof(leader_follower_pending);
}

dlab_leader_follower_store dlab_leader_follower_store_of(const dlab_leader_follower_store_params *settings,
                                                         const dlab_leader_follower_store_size *size)
{
    dlab_leader_follower_store store = {
        .params = *settings,
        .copies = 1 + (uint32_t)settings->followers,
        .applications = size->applications,
        .capacity = (uint32_t)fmin(size->writes + 8, DLAB_LEADER_FOLLOWER_STORE_LOG_MAX),
        .slots = (uint32_t)fmin(size->sessions, DLAB_LEADER_FOLLOWER_STORE_SESSIONS_MAX),
        .batch = size->searched ? 4 : LEADER_FOLLOWER_BATCH,
        .long_weight = 2,
        .least_window = LEADER_FOLLOWER_LEAST_WINDOW,
        .failover_ns = dlab_ns(settings->failover_timeout),
        .lease_ns = dlab_ns(settings->failover_timeout),
        .beat_ns = dlab_ns(settings->heartbeat_interval),
        .ack_timeout_ns = dlab_ns(settings->ack_timeout),
        .flush_ns = dlab_ns(settings->flush_interval),
        .give_up_ns = dlab_ns(settings->op_timeout),
        .pin_ns = dlab_ns(settings->pin_time),
        .stale_ns = dlab_ns(settings->max_staleness),
        .long_ns = dlab_ns(settings->long_txn),
        .lock_ns = dlab_ns(settings->replay_lock),
        .stall_ns = dlab_ns(settings->stall_start),
        .retry_ns = dlab_ns(fmin(LEADER_FOLLOWER_RETRY_DELAY, settings->op_timeout / 4)),
        .brief_ns = dlab_ns(LEADER_FOLLOWER_RETRY_DELAY)
    };
    store.servers = store.copies + (uint32_t)settings->witnesses;
    store.majority = store.servers / 2 + 1;
    const double sessions = store.slots * store.applications + size->abandoned;
    store.pending =
        power_of_two(fmin(2 * sessions, fmax(size->writes, 1 << 16)), DLAB_LEADER_FOLLOWER_STORE_LOG_MAX);
    /* The reply to a heartbeat counts until the heartbeat is older than failover_timeout, so the leader must
     * remember that many heartbeats. */
    const double beats = size->searched ? 0 : settings->failover_timeout / settings->heartbeat_interval + 2;
    store.rounds = power_of_two(fmax(beats, LEADER_FOLLOWER_ROUNDS), 1 << 16);
    store.waits = power_of_two(sessions, 1 << 12);
    lay_out(&store);
    return store;
}

void dlab_leader_follower_store_set_timing(dlab_leader_follower_store *store,
                                           const dlab_leader_follower_store_timing *timing)
{
    const bool dates_unshipped = store->params.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_BOUNDED &&
                                 store->params.ack_level == DLAB_LEADER_FOLLOWER_STORE_MEMORY;
    store->timing = *timing;
    store->delay_ns = dlab_ns(timing->apply_delay);
    if (timing->retry_delay > 0) {
        store->retry_ns = dlab_ns(fmin(timing->retry_delay, store->params.op_timeout / 4));
        store->brief_ns = dlab_ns(timing->retry_delay);
    }
    if (store->delay_ns == 0 && !dates_unshipped) return;
    /* Only the last part of a state can grow, so the pending writes now get their whole ring. */
    store->stamps_offset = store->pending_offset + store->pending * sizeof(leader_follower_pending);
    store->server_bytes = store->stamps_offset + store->capacity * sizeof(int64_t);
}

void dlab_leader_follower_store_set_capacity(dlab_leader_follower_store *store, uint32_t capacity)
{
    const dlab_leader_follower_store_timing timing = store->timing;
    store->capacity = capacity;
    lay_out(store);
    dlab_leader_follower_store_set_timing(store, &timing);
}
