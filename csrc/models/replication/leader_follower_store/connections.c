/* The connections over which followers receive the log, if there is a reconnect_interval. The driver plays
 * the operating system: it closes a connection when the leader crashes, and with cuts_disconnect when
 * the link is cut. A follower ignores the log until it has connected again.
 *
 * It tries at once, but keeps reconnect_interval between any two attempts, as PostgreSQL does
 * (xlogrecovery.c, WaitForWALToBecomeAvailable). A restart or another leader ends the wait. */
#include "engine/sim/reach.h"
#include "models/replication/leader_follower_store/run.h"
#include "models/replication/leader_follower_store/state.h"

static void note_connection(dlab_world *w, unsigned note, uint32_t follower, uint32_t leader)
{
    dlab_world_tell(w, DLAB_TRACE_NOTE, note, follower, DLAB_NO_NODE, 0, leader, 0);
}

static void update_connection(dlab_leader_follower_store_driver *d, dlab_world *w, uint32_t node)
{
    const dlab_leader_follower_store *c = d->store;
    const uint32_t leader = d->leader;
    const int64_t now = dlab_world_now(w);
    leader_follower_connection *k = &d->connections[node];
    leader_follower_live *v = (void *)(w->nodes[node].state + c->live_offset);
    if (k->leader != leader || w->nodes[node].status == DLAB_NODE_DOWN) {
        *k = (leader_follower_connection){ .leader = leader };
        v->closed = 0;
    }
    if (node == leader || w->nodes[node].status != DLAB_NODE_UP) return;

    const bool cut = !dlab_net_is_whole(&w->net) && !dlab_net_connects(&w->net, leader, node);
    if (cut && !c->timing.cuts_disconnect) return; /* nothing is closed or refused: an attempt hangs */
    const bool refused = cut || w->nodes[leader].status == DLAB_NODE_DOWN;
    if (v->closed == 0 && refused) {
        v->closed = leader + 1;
        note_connection(w, DLAB_LEADER_FOLLOWER_STORE_DISCONNECTED, node, leader);
    }
    if (v->closed == 0 || now < k->tries_at) return;

    k->tries_at = dlab_world_later(w, dlab_ns(c->timing.reconnect_interval));
    (void)dlab_world_at(w, k->tries_at, LEADER_FOLLOWER_EVENT_CONNECTIONS, 0, 0, 0);
    if (refused) {
        note_connection(w, DLAB_LEADER_FOLLOWER_STORE_CANNOT_CONNECT, node, leader);
        return;
    }
    v->closed = 0;
    note_connection(w, DLAB_LEADER_FOLLOWER_STORE_RECONNECTS, node, leader);
    (void)dlab_world_request(w, leader, now, 0, DLAB_LEADER_FOLLOWER_STORE_RESUME, node, 0);
}

int dlab_leader_follower_store_update_connections(dlab_leader_follower_store_driver *d, dlab_world *w)
{
    for (uint32_t i = 0; i < d->store->copies; i++) update_connection(d, w, i);
    return d->ctx->err.code;
}
