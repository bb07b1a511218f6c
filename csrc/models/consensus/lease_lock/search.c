/* The lock as a search target (distlab/cluster.h). See lease_lock.h. */
#include "models/consensus/lease_lock/lease_lock.h"

static void age(const dlab_core *core, uint32_t node, void *state, int64_t ns)
{
    const dlab_lease_lock *l = core->config;
    if (node < l->stores) {
        dlab_lease_lock_store *s = state;
        s->until = dlab_older(s->until, ns);
        s->wall_until = dlab_older(s->wall_until, ns);
    } else if (node < dlab_lease_lock_resource(l)) {
        dlab_lease_lock_client *c = state;
        c->asked = dlab_older(c->asked, ns);
        c->round_asked = dlab_older(c->round_asked, ns);
    }
}

/* A coarse hash of a node that guides the search: a store's owner, a client's phase, or the resource's
 * version. */
static uint64_t outline(const dlab_core *core, uint32_t node, const void *state)
{
    const dlab_lease_lock *l = core->config;
    if (node < l->stores) return ((const dlab_lease_lock_store *)state)->owner;
    if (node == dlab_lease_lock_resource(l)) return ((const dlab_lease_lock_value *)state)->version;
    return ((const dlab_lease_lock_client *)state)->phase;
}

void dlab_lease_lock_search_target_open(dlab_lease_lock_search_target *s, const dlab_lease_lock *lock)
{
    s->lock = *lock;
    /* A search does not age the times on a disk. */
    if (lock->p.recovery == DLAB_LEASE_LOCK_RECOVERY_DEADLINE)
        s->lock.p.recovery = DLAB_LEASE_LOCK_RECOVERY_DURABLE;
    s->core = dlab_lease_lock_core(&s->lock);
    s->target =
        (dlab_subject){ .core = &s->core,
                        .servers = s->core.nodes,
                        .linearizable = -1,
                        .requests = s->requests,
                        .requests_text =
                            "Each operation lets any client take the lock and update the resource; if leases "
                            "expire by a wall clock, it may instead set the clock of a store.",
                        .age = age,
                        .outline = outline };
    const uint32_t stores = lock->stores, all = dlab_lease_lock_resource(lock);
    /* Setting a clock is offered only if leases expire by the wall clock. Otherwise it would only multiply
     * the states. */
    const uint32_t first = lock->expires_on_wall_clock ? 0 : stores;
    for (uint32_t node = first; node < all && s->target.request_count < DLAB_CLUSTER_REQUESTS_MAX; node++)
        s->requests[s->target.request_count++] =
            node < stores ? lock_set_clock_request(node, lock->lease_ns)
                          : (dlab_request){ .node = node, .kind = DLAB_LEASE_LOCK_REQUEST_UPDATE };
}
