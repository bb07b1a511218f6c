/* Which invariants the settings of the store guarantee. */
#include "models/replication/leader_follower_store/parameters.h"

#include "engine/sim/store_fields.h"

extern const dlab_model dlab_replication_leader_follower_store;

bool dlab_leader_follower_store_guarantees_that(const leader_follower_params *p, const dlab_pool *pool,
                                                const char *name)
{
    return dlab_guaranteed(&dlab_replication_leader_follower_store, p, pool, name);
}

static bool elections_meet_copies(const void *params_, const dlab_pool *pool)
{
    const leader_follower_params *p = params_;
    (void)pool;
    const dlab_leader_follower_store_params *store = &p->store;
    const int64_t all = 1 + store->followers, servers = all + store->witnesses;
    const bool counts =
        store->ack == DLAB_LEADER_FOLLOWER_STORE_FIRST || store->ack == DLAB_LEADER_FOLLOWER_STORE_ANY;
    const int64_t copies = store->ack == DLAB_LEADER_FOLLOWER_STORE_MAJORITY ? all / 2 + 1
                           : store->ack == DLAB_LEADER_FOLLOWER_STORE_ALL    ? all
                                                                             : 1 + counts * store->ack_count;
    const int32_t on_disk =
        dlab_takes_time(&p->fsync) ? DLAB_LEADER_FOLLOWER_STORE_FLUSHED : DLAB_LEADER_FOLLOWER_STORE_RECEIVED;
    return store->failover != DLAB_LEADER_FOLLOWER_STORE_FAILOVER_QUORUM ||
           (store->ack_level >= on_disk && copies + servers / 2 + 1 > servers);
}

static bool reads_own_writes(const void *params_, const dlab_pool *pool)
{
    const leader_follower_params *p = params_;
    return p->store.read_routing == DLAB_LEADER_FOLLOWER_STORE_READ_TOKEN ||
           dlab_leader_follower_store_guarantees_that(p, pool, "linearizable");
}

#define LEASES_HOLD "not pause_rate and " DLAB_NO_FAULT_OF_LEASES
/* This load takes less than half of the leader's processor. */
#define LIGHT_PROCESSING                                                                                     \
    "(not processing or processing <= " DLAB_STORE_PROCESSING                                                \
    " and write_rate <= 1000 and not read_rate and "                                                         \
    "reads <= 1 and followers <= 2 and profile = steady and not faults.kind = load and op_timeout >= 500ms " \
    "and heartbeat_interval >= 20ms)"
#define SHORT_DELAYS                                                                   \
    "failover_timeout >= 4*heartbeat_interval and heartbeat_interval >= 10*delay and " \
    "op_timeout >= 20*delay and op_timeout >= 20*client_delay and op_timeout >= 20*fsync"

const dlab_guarantee dlab_leader_follower_store_guarantees[] = {
    DLAB_NEEDS("acknowledged_writes_kept|linearizable",
               "failover = none and ack_level != memory or failover = quorum and not ack_timeout"),
    DLAB_NEEDS_THAT(
        "acknowledged_writes_kept|linearizable", elections_meet_copies,
        "with failover = quorum, every majority has a server with each acknowledged write on its disk"),
    DLAB_NEEDS("one_leader", "failover = quorum and fencing = lease|both and " LEASES_HOLD),
    DLAB_NEEDS("linearizable",
               "read_routing = leader and not early_reads and (failover = none or fencing = lease|both)"),
    DLAB_NEEDS_THAT("read_your_writes", reads_own_writes,
                    "read_routing is token, or linearizable is guaranteed"),
    DLAB_NEEDS("progress|availability", "failover = quorum and not loss and not bandwidth and " SHORT_DELAYS),
    DLAB_NEEDS("progress|availability", "not reconnect_interval"),
    DLAB_NEEDS("progress|availability", "ordering = fifo and not links and not reorder and not corrupt"),
    DLAB_NEEDS("progress|availability", LIGHT_PROCESSING " and not node_bandwidth and not fsync_bytes"),
    DLAB_NEEDS("progress", "heal_time >= 4*failover_timeout"),
    DLAB_NEEDS("availability", "fencing = lease|both and (ack = async or ack = majority and not witnesses)"),
    DLAB_ASSUMES("acknowledged_writes_kept|linearizable", DLAB_NO_LOST_DISK),
    DLAB_ASSUMES("linearizable", "failover = none or " LEASES_HOLD),
    DLAB_GUARANTEES_END,
};
