/* Which invariants the settings of the store guarantee. */
#include <distlab/component.h>
#include <distlab/setup.h>

#include "components/quorum_sets/quorum_rule.h"
#include "engine/frame/guarantees.h"
#include "engine/sim/store_fields.h"
#include "models/replication/leaderless_quorum_kv/params.h"

/* Can a crash lose writes that wait for their periodic fsync? A killed process leaves them in the cache. */
static bool loses_unflushed_writes(const params *p, const dlab_pool *pool)
{
    const dlab_ref plan = p->trial.faults;
    bool cuts_power = p->trial.rates.crash_rate > 0 && p->trial.rates.crash_disk != DLAB_KEEP_WRITTEN;
    for (uint32_t k = 0; k < plan.count; k++) {
        const dlab_fault_row *row = (const dlab_fault_row *)pool->tables[plan.table].rows + plan.first + k;
        cuts_power |= row->kind == DLAB_FAULT_CRASH && row->disk != DLAB_KEEP_WRITTEN;
    }
    return cuts_power && p->store.flush_interval > 0;
}

static bool flushes_in_time(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    return !loses_unflushed_writes(p, pool);
}

bool dlab_leaderless_quorum_kv_keeps_writes(const params *p, const dlab_pool *pool)
{
    const dlab_trial_params *t = &p->trial;
    dlab_disks disks;
    return dlab_trial_keeps_disks(t, dlab_leaderless_quorum_kv_disks(&p->store, &disks) ? &disks : NULL,
                                  pool) &&
           !loses_unflushed_writes(p, pool);
}

static bool forgets_nothing(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    return dlab_leaderless_quorum_kv_keeps_writes(p, pool);
}

static bool reads_meet_writes(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    if (p->quorum_system.count > 0)
        return dlab_quorum_rule_summary(dlab_phrase_text(pool, p->quorum_system)).reads_meet_writes;
    return p->store.r + p->store.w > p->store.n;
}

static bool keeps_tombstones(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return p->store.delete_fraction == 0 || p->store.gc_grace > p->trial.duration + p->trial.heal_time;
}

/* A few clients that wait for their replies cannot overload fast processors. */
#define LIGHT_PROCESSING                                                                                     \
    "(not processing or processing <= " DLAB_STORE_PROCESSING " and not client_rate and "                    \
    "(not clients or clients <= 20) and op_timeout >= 500ms and nodes <= 10 and not heartbeat_interval and " \
    "(not replica_timeout or replica_timeout >= 100ms) and (not retry_timeout or retry_timeout >= 100ms) "   \
    "and not read_timeout)"
#define CLOCKS_ORDER_WRITES DLAB_CLOCKS_AGREE " and not pause_rate and " DLAB_NO_FAULT_OF_TIME

extern const dlab_model dlab_replication_leaderless_quorum_kv;

/* A write is lost if a crash takes it, but also if an earlier write has the newer timestamp. */
int32_t dlab_leaderless_quorum_kv_durability(const params *p, const dlab_pool *pool)
{
    static const dlab_guarantee clocks = DLAB_ASSUMES("promises_durable", CLOCKS_ORDER_WRITES);
    const bool asks_quorum = p->store.timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM;
    if (p->store.flush_interval > 0) return DLAB_PROMISE_NONE;
    if (asks_quorum && (p->store.sloppy || !reads_meet_writes(p, pool))) return DLAB_PROMISE_NONE;
    if (!asks_quorum && !dlab_guarantee_row_holds(&dlab_replication_leaderless_quorum_kv, &clocks, p, pool))
        return DLAB_PROMISE_VOIDED;
    return dlab_leaderless_quorum_kv_keeps_writes(p, pool) ? DLAB_PROMISE_GIVEN : DLAB_PROMISE_VOIDED;
}

const dlab_guarantee dlab_leaderless_quorum_kv_guarantees[] = {
    DLAB_NEEDS("linearizable", "conflict = lww and not sloppy and (write_back or read_repair = blocking and "
                               "n < 2*r and not quorum_system)"),
    DLAB_NEEDS_THAT("linearizable", reads_meet_writes, "r + w is above n, or the quorums overlap"),
    DLAB_NEEDS("versions exact", "conflict = siblings and siblings_policy = dvv|vv_clients"),
    DLAB_NEEDS_THAT("versions exact", forgets_nothing,
                    "no disk is lost or lies, and no power is cut with a flush_interval"),
    DLAB_NEEDS("progress", DLAB_GOOD_NETWORK
               " and op_timeout >= 20*delay and op_timeout >= 20*fsync and "
               "(not replica_timeout or replica_timeout >= 20*delay and replica_timeout >= 20*fsync)"),
    DLAB_NEEDS("progress", LIGHT_PROCESSING " and not node_bandwidth and not fsync_bytes"),
    /* A replica that was silent is not asked again until it has answered a ping. */
    DLAB_NEEDS(
        "progress",
        "failure_timeout and heartbeat_interval or not replica_timeout or heal_time >= handoff_interval"),
    DLAB_NEEDS("progress", "not failure_timeout or failure_timeout >= 20*delay and (not heartbeat_interval "
                           "or heal_time >= heartbeat_interval)"),
    DLAB_NEEDS("progress", "not drop_late_writes or " DLAB_CLOCKS_AGREE " and " DLAB_NO_FAULT_OF_TIME),
    DLAB_NEEDS("progress", "not read_timeout or read_timeout >= 20*delay and read_timeout >= 20*fsync"),
    DLAB_NEEDS("progress", "not retry_timeout or retry_timeout >= 20*delay"),
    DLAB_ASSUMES("linearizable", DLAB_NO_LOST_DISK " and (not duplicate or " DLAB_NO_CRASH ")"),
    DLAB_ASSUMES_THAT("linearizable", flushes_in_time,
                      "flush_interval is 0, or every crash has disk = cached, as when a process is killed"),
    /* A server reads its disk only when it restarts. */
    DLAB_ASSUMES("linearizable", "not fsync_lie and (not faults.kind = disk_rot or not fsync) or "
                                 "not crash_rate and not faults.kind = crash|disk_error|disk_full"),
    DLAB_ASSUMES("linearizable", "timestamps = quorum and not delete_fraction or " CLOCKS_ORDER_WRITES),
    DLAB_ASSUMES_THAT("linearizable", keeps_tombstones,
                      "nothing is deleted, or gc_grace is longer than the run"),
    DLAB_GUARANTEES_END,
};
