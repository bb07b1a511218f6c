/* See outage.h. Tracks whether a write could be served, and adds up the time in which it could not. */
#include "models/replication/leader_follower_store/outage.h"

#include "models/replication/leader_follower_store/internal.h"
#include "engine/sim/reach.h"

/* Time between checks while the store is healthy. They are needed because a lease may expire without a
 * fault. */
enum { CHECK_INTERVAL_NS = 1000000 };

void dlab_leader_follower_store_outage_open(dlab_leader_follower_store_outage *outage,
                                            const dlab_leader_follower_store *store, int64_t from)
{
    *outage = (dlab_leader_follower_store_outage){ .store = store,
                                                   .from = from,
                                                   .service = DLAB_LEADER_FOLLOWER_STORE_SERVED };
}

/* --- What servers can do */

bool dlab_leader_follower_store_takes_writes(const dlab_leader_follower_store *store, const dlab_world *world,
                                             uint32_t node)
{
    const void *state = dlab_world_state(world, node);
    if (!world->running[node] ||
        leader_follower_live_of(store, state)->role != DLAB_LEADER_FOLLOWER_STORE_LEADING)
        return false;
    if (!dlab_leader_follower_store_needs_lease(store)) return true;
    const int64_t now = dlab_clock_mono(&world->nodes[node].clock, dlab_world_now(world));
    const leader_follower_peer *peers = leader_follower_peers_of(store, state);
    uint32_t confirm = 1;
    for (uint32_t i = 0; i < store->servers; i++)
        confirm += i != node && now - peers[i].heard < store->lease_ns;
    return confirm >= store->majority;
}

static uint32_t epoch_of(const dlab_world *world, uint32_t node)
{
    return ((const leader_follower_hard *)dlab_world_state(world, node))->epoch;
}

/* Can enough followers confirm this leader's writes? With ack=first or chain, the leader waits for a failed
 * follower until it considers that follower disconnected. */
static bool followers_confirm(const dlab_leader_follower_store *store, const dlab_world *world,
                              uint32_t leader)
{
    const leader_follower_peer *peers = leader_follower_peers_of(store, dlab_world_state(world, leader));
    const int64_t now = dlab_clock_mono(&world->nodes[leader].clock, dlab_world_now(world));
    const bool listed = store->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST ||
                        store->params.ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN;
    const uint32_t count = (uint32_t)store->params.ack_count;
    uint32_t asked = 0, able = 0;
    for (uint32_t i = 0;
         i < store->copies && !(store->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST && asked == count);
         i++) {
        if (i == leader || (listed && now - peers[i].heard >= store->failover_ns)) continue;
        asked++;
        able += world->nodes[i].status == DLAB_NODE_UP && epoch_of(world, i) <= epoch_of(world, leader) &&
                dlab_net_connects(&world->net, leader, i) &&
                leader_follower_live_of(store, dlab_world_state(world, i))->closed_to != leader + 1;
    }
    switch (store->params.ack) {
    case DLAB_LEADER_FOLLOWER_STORE_FIRST:
    case DLAB_LEADER_FOLLOWER_STORE_ANY: return able >= count;
    case DLAB_LEADER_FOLLOWER_STORE_MAJORITY: return able >= store->copies / 2;
    default: return able == asked;
    }
}

static dlab_leader_follower_store_service service_of(const dlab_leader_follower_store *store,
                                                     const dlab_world *world, uint32_t node)
{
    if (world->nodes[node].status != DLAB_NODE_UP ||
        !dlab_leader_follower_store_takes_writes(store, world, node))
        return DLAB_LEADER_FOLLOWER_STORE_DOWN;
    if (!leader_follower_waits_for_followers(store) ||
        leader_follower_live_of(store, dlab_world_state(world, node))->fell_back ||
        followers_confirm(store, world, node))
        return DLAB_LEADER_FOLLOWER_STORE_SERVED;
    return store->ack_timeout_ns > 0 ? DLAB_LEADER_FOLLOWER_STORE_HELD : DLAB_LEADER_FOLLOWER_STORE_DOWN;
}

bool dlab_leader_follower_store_is_served(const dlab_leader_follower_store *store, const dlab_world *world)
{
    for (uint32_t node = 0; node < store->copies; node++)
        if (service_of(store, world, node) == DLAB_LEADER_FOLLOWER_STORE_SERVED) return true;
    return false;
}

/* --- Counting time */

static void advance(dlab_leader_follower_store_outage *outage, int64_t now)
{
    const int64_t since = outage->at > outage->from ? outage->at : outage->from,
                  span = now > since ? now - since : 0;
    if (outage->service == DLAB_LEADER_FOLLOWER_STORE_DOWN) outage->total += span;
    else if (outage->waiting > 0) outage->waited += span;
    outage->at = now;
}

void dlab_leader_follower_store_outage_update(dlab_leader_follower_store_outage *outage,
                                              const dlab_world *world)
{
    const int64_t now = dlab_world_now(world);
    if (outage->service == DLAB_LEADER_FOLLOWER_STORE_SERVED && outage->faults == world->faults.begun &&
        now - outage->checked_at < CHECK_INTERVAL_NS)
        return;
    advance(outage, now);
    outage->checked_at = now;
    outage->faults = world->faults.begun;
    if (outage->service == DLAB_LEADER_FOLLOWER_STORE_DOWN) outage->down_until = now;
    outage->service = DLAB_LEADER_FOLLOWER_STORE_DOWN;
    for (uint32_t i = 0; i < outage->store->copies && outage->service != DLAB_LEADER_FOLLOWER_STORE_SERVED;
         i++) {
        const dlab_leader_follower_store_service service = service_of(outage->store, world, i);
        if (service > outage->service) outage->service = service;
    }
    outage->degraded = outage->degraded || outage->service != DLAB_LEADER_FOLLOWER_STORE_SERVED;
}

void dlab_leader_follower_store_outage_write(dlab_leader_follower_store_outage *outage, int64_t now)
{
    advance(outage, now);
    outage->waiting++;
}

void dlab_leader_follower_store_outage_give_up(dlab_leader_follower_store_outage *outage, int64_t now,
                                               int64_t begun)
{
    if (begun < outage->silent_since || outage->waiting == 0) return;
    advance(outage, now);
    outage->waiting--;
    outage->failed = true;
}

void dlab_leader_follower_store_outage_end_silence(dlab_leader_follower_store_outage *outage, int64_t now)
{
    advance(outage, now);
    if (outage->degraded || (outage->failed && outage->waited > outage->store->brief_ns))
        outage->total += outage->waited;
    outage->silent_since = now;
    outage->waiting = 0;
    outage->waited = 0;
    outage->degraded = outage->service != DLAB_LEADER_FOLLOWER_STORE_SERVED;
    outage->failed = false;
}
