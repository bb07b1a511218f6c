/* See outage.h. Tracks whether a write could be served, and adds up the time in which it could not. */
#include "models/replication/leader_follower_store/outage.h"

#include "models/replication/leader_follower_store/internal.h"
#include "engine/sim/reach.h"

enum { CHECK_INTERVAL_NS = 1000000 }; /* between checks while all is well, because a lease may expire */

void dlab_leader_follower_store_outage_open(dlab_leader_follower_store_outage *x,
                                            const dlab_leader_follower_store *store, int64_t from)
{
    *x = (dlab_leader_follower_store_outage){ .store = store,
                                              .from = from,
                                              .service = DLAB_LEADER_FOLLOWER_STORE_SERVED };
}

/* --- What servers can do */

bool dlab_leader_follower_store_takes_writes(const dlab_leader_follower_store *c, const dlab_world *w,
                                             uint32_t node)
{
    const void *state = dlab_world_state(w, node);
    if (!w->running[node] || leader_follower_live_of(c, state)->role != DLAB_LEADER_FOLLOWER_STORE_LEADING)
        return false;
    if (!dlab_leader_follower_store_needs_lease(c)) return true;
    const int64_t now = dlab_clock_mono(&w->nodes[node].clock, dlab_world_now(w));
    const leader_follower_peer *peers = leader_follower_peers_of(c, state);
    uint32_t confirm = 1;
    for (uint32_t i = 0; i < c->servers; i++) confirm += i != node && now - peers[i].heard < c->lease_ns;
    return confirm >= c->majority;
}

static uint32_t epoch_of(const dlab_world *w, uint32_t node)
{
    return ((const leader_follower_hard *)dlab_world_state(w, node))->epoch;
}

/* Can enough followers confirm this leader's writes? With ack=first or chain, the leader waits for a failed
 * follower until it considers that follower disconnected. */
static bool followers_confirm(const dlab_leader_follower_store *c, const dlab_world *w, uint32_t leader)
{
    const leader_follower_peer *peers = leader_follower_peers_of(c, dlab_world_state(w, leader));
    const int64_t now = dlab_clock_mono(&w->nodes[leader].clock, dlab_world_now(w));
    const bool listed = c->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST ||
                        c->params.ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN;
    const uint32_t count = (uint32_t)c->params.ack_count;
    uint32_t asked = 0, able = 0;
    for (uint32_t i = 0;
         i < c->copies && !(c->params.ack == DLAB_LEADER_FOLLOWER_STORE_FIRST && asked == count); i++) {
        if (i == leader || (listed && now - peers[i].heard >= c->failover_ns)) continue;
        asked++;
        able += w->nodes[i].status == DLAB_NODE_UP && epoch_of(w, i) <= epoch_of(w, leader) &&
                dlab_net_connects(&w->net, leader, i) &&
                leader_follower_live_of(c, dlab_world_state(w, i))->closed != leader + 1;
    }
    switch (c->params.ack) {
    case DLAB_LEADER_FOLLOWER_STORE_FIRST:
    case DLAB_LEADER_FOLLOWER_STORE_ANY: return able >= count;
    case DLAB_LEADER_FOLLOWER_STORE_MAJORITY: return able >= c->copies / 2;
    default: return able == asked;
    }
}

static dlab_leader_follower_store_service service_of(const dlab_leader_follower_store *c, const dlab_world *w,
                                                     uint32_t node)
{
    if (w->nodes[node].status != DLAB_NODE_UP || !dlab_leader_follower_store_takes_writes(c, w, node))
        return DLAB_LEADER_FOLLOWER_STORE_DOWN;
    if (!leader_follower_waits_for_followers(c) ||
        leader_follower_live_of(c, dlab_world_state(w, node))->lapsed || followers_confirm(c, w, node))
        return DLAB_LEADER_FOLLOWER_STORE_SERVED;
    return c->ack_timeout_ns > 0 ? DLAB_LEADER_FOLLOWER_STORE_HELD : DLAB_LEADER_FOLLOWER_STORE_DOWN;
}

/* --- Counting time */

static void advance(dlab_leader_follower_store_outage *x, int64_t now)
{
    const int64_t since = x->at > x->from ? x->at : x->from, span = now > since ? now - since : 0;
    if (x->service == DLAB_LEADER_FOLLOWER_STORE_DOWN) x->total += span;
    else if (x->waiting > 0) x->waited += span;
    x->at = now;
}

void dlab_leader_follower_store_outage_update(dlab_leader_follower_store_outage *x, const dlab_world *w)
{
    const int64_t now = dlab_world_now(w);
    if (x->service == DLAB_LEADER_FOLLOWER_STORE_SERVED && x->faults == w->faults.begun &&
        now - x->checked_at < CHECK_INTERVAL_NS)
        return;
    advance(x, now);
    x->checked_at = now;
    x->faults = w->faults.begun;
    if (x->service == DLAB_LEADER_FOLLOWER_STORE_DOWN) x->down_until = now;
    x->service = DLAB_LEADER_FOLLOWER_STORE_DOWN;
    for (uint32_t i = 0; i < x->store->copies && x->service != DLAB_LEADER_FOLLOWER_STORE_SERVED; i++) {
        const dlab_leader_follower_store_service service = service_of(x->store, w, i);
        if (service > x->service) x->service = service;
    }
    x->degraded = x->degraded || x->service != DLAB_LEADER_FOLLOWER_STORE_SERVED;
}

void dlab_leader_follower_store_outage_write(dlab_leader_follower_store_outage *x, int64_t now)
{
    advance(x, now);
    x->waiting++;
}

void dlab_leader_follower_store_outage_give_up(dlab_leader_follower_store_outage *x, int64_t now,
                                               int64_t begun)
{
    if (begun < x->silent_since || x->waiting == 0) return;
    advance(x, now);
    x->waiting--;
    x->failed = true;
}

void dlab_leader_follower_store_outage_end_silence(dlab_leader_follower_store_outage *x, int64_t now)
{
    advance(x, now);
    if (x->degraded || (x->failed && x->waited > x->store->brief_ns)) x->total += x->waited;
    x->silent_since = now;
    x->waiting = 0;
    x->waited = 0;
    x->degraded = x->service != DLAB_LEADER_FOLLOWER_STORE_SERVED;
    x->failed = false;
}
