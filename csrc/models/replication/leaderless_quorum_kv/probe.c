/* See probe.h. */
#include "models/replication/leaderless_quorum_kv/probe.h"

#include <math.h>

#include "models/replication/leaderless_quorum_kv/internal.h"
#include "components/quorum_sets/quorum_rule.h"
#include "engine/sim/world_reach.h"
#include "models/replication/leaderless_quorum_kv/monitor.h"

/* A write holds one value or one hint. A periodic flush holds all that came since the last one, which only
 * its size tells. */
static void read_output(const dlab_trial *trial, const dlab_input *cause, const dlab_output *output,
                        dlab_probed_output *probed)
{
    const dlab_leaderless_quorum_kv *store = trial->core->config;
    (void)cause;
    if (output->kind != DLAB_PERSIST) return;
    if (store->p.flush_interval <= 0) probed->logged_entries = 1;
    else if (!store->weighs_flushes) probed->logged_entries = NAN;
    else probed->logged_entries = output->message.wire / (sizeof(leaderless_cell) + store->value_size);
}

/* A coordinator asks further replicas, or stand-ins, when it hedges and when its replica timeout ends. */
static bool is_repeated_request(const dlab_input *cause, const dlab_message *message)
{
    if (cause->kind != DLAB_ON_TIMER) return false;
    const bool is_late = cause->timer == DLAB_LEADERLESS_QUORUM_KV_TIMER_HEDGE ||
                         cause->timer == DLAB_LEADERLESS_QUORUM_KV_TIMER_SILENCE;
    const bool is_request =
        message->kind == DLAB_LEADERLESS_QUORUM_KV_FETCH || message->kind == DLAB_LEADERLESS_QUORUM_KV_STORE;
    return is_late && is_request;
}

const dlab_replica_probe dlab_leaderless_quorum_kv_probe = { .read_output = read_output,
                                                             .is_repeated_request = is_repeated_request };

bool dlab_leaderless_quorum_kv_takes_write(void *monitor, dlab_world *world, uint32_t key)
{
    const dlab_trial *trial = ((const dlab_leaderless_quorum_kv_monitor *)monitor)->trial;
    const dlab_leaderless_quorum_kv *store = trial->core->config;
    const bool queries = store->p.timestamps == DLAB_LEADERLESS_QUORUM_KV_STAMP_QUORUM;
    for (uint32_t coordinator = 0; coordinator < store->servers; coordinator++) {
        const uint64_t reached = dlab_world_reached(world, coordinator, store->servers);
        uint32_t replicas = 0;
        for (uint32_t slot = 0; slot < store->p.n; slot++)
            if ((reached >> leaderless_replica(store, key, slot) & 1) != 0) replicas |= leaderless_bit(slot);
        const bool can_read = store->quorums != NULL ? dlab_sets_has(&store->quorums->reads, replicas)
                                                     : leaderless_size(replicas) >= store->p.r;
        const bool can_write = store->quorums != NULL ? dlab_sets_has(&store->quorums->writes, replicas)
                                                      : leaderless_size(replicas) >= store->p.w;
        if (can_write && (can_read || !queries)) return true;
    }
    return false;
}
