/* The core of the lock: the resource, dispatch of inputs, trace names and the invariants. See
 * lease_lock.h. */
#include <math.h>

#include "models/consensus/lease_lock/lease_lock.h"

dlab_lease_lock dlab_lease_lock_of(const dlab_lease_lock_params *p)
{
    const uint32_t stores = p->algorithm == DLAB_LEASE_LOCK_REDLOCK ? (uint32_t)p->stores : 1;
    return (dlab_lease_lock){ .p = *p,
                              .stores = stores,
                              .clients = (uint32_t)p->clients,
                              .quorum = stores / 2 + 1,
                              .lease_ns = dlab_ns(p->lease),
                              .held_ns = dlab_ns(p->lease * (1 - p->lease_margin)),
                              .renew_ns = isinf(p->renew) ? 0 : dlab_ns(p->renew),
                              .timeout_ns = dlab_ns(p->timeout) };
}

const dlab_trace_schema dlab_lease_lock_schema = { .messages = DLAB_LABELS(DLAB_LEASE_LOCK_MESSAGES),
                                                   .timers = DLAB_LABELS(DLAB_LEASE_LOCK_TIMERS),
                                                   .requests = DLAB_LABELS(DLAB_LEASE_LOCK_REQUESTS),
                                                   .applies = DLAB_LABELS(DLAB_LEASE_LOCK_APPLIES),
                                                   .states = DLAB_LABELS(DLAB_LEASE_LOCK_STATES),
                                                   .roles = DLAB_NAMES(DLAB_LEASE_LOCK_ROLES),
                                                   .invariants = DLAB_NAMES(DLAB_LEASE_LOCK_INVARIANTS) };

/* --- The resource: one value with a version */

/* Check the fencing token. Reads raise the highest token too, so a new holder shuts out older ones before it
 * writes. */
static bool admits(const dlab_lease_lock *l, dlab_lease_lock_value *v, const dlab_message *m,
                   dlab_outputs *out)
{
    if (l->p.fencing != DLAB_LEASE_LOCK_FENCED_BY_RESOURCE) return true;
    if (lock_message_token(m) < v->highest) {
        dlab_apply(out, DLAB_LEASE_LOCK_APPLY_REJECTS, m->from, lock_message_token(m));
        (void)dlab_send(out, m->from, DLAB_LEASE_LOCK_MESSAGE_REJECTED, 0, lock_message_token(m), NULL, 0);
        return false;
    }
    v->highest = lock_message_token(m);
    return true;
}

static void write_value(const dlab_lease_lock *l, dlab_lease_lock_value *v, const dlab_message *m,
                        dlab_outputs *out)
{
    /* Detect a duplicate of the last write. */
    const bool again = l->p.fencing == DLAB_LEASE_LOCK_FENCED_BY_RESOURCE &&
                       v->written == lock_message_token(m) && v->writer == m->from + 1u;
    if (!again) {
        const bool blind = lock_message_version(m) != v->version;
        v->version++;
        v->written = l->p.fencing == DLAB_LEASE_LOCK_FENCED_BY_RESOURCE ? lock_message_token(m) : 0;
        v->writer = l->p.fencing == DLAB_LEASE_LOCK_FENCED_BY_RESOURCE ? m->from + 1u : 0;
        dlab_apply(out, blind ? DLAB_LEASE_LOCK_APPLY_OVERWRITES : DLAB_LEASE_LOCK_APPLY_ACCEPTS, v->version,
                   lock_message_token(m));
    }
    (void)dlab_send(out, m->from, DLAB_LEASE_LOCK_MESSAGE_WRITTEN, v->version, lock_message_token(m), NULL,
                    0);
}

static void resource_step(const dlab_lease_lock *l, dlab_lease_lock_value *v, const dlab_input *in,
                          dlab_outputs *out)
{
    const dlab_message *m = in->message;
    if (in->kind != DLAB_ON_MESSAGE || !admits(l, v, m, out)) return;
    dlab_persist(out, 0, sizeof *v, false, 0); /* before the reply, which waits for it */
    if (m->kind == DLAB_LEASE_LOCK_MESSAGE_WRITE) write_value(l, v, m, out);
    else
        (void)dlab_send(out, m->from, DLAB_LEASE_LOCK_MESSAGE_VALUE, v->version, lock_message_token(m), NULL,
                        0);
}

/* --- The core */

void dlab_lease_lock_step(const dlab_lease_lock *l, uint32_t node, void *state, const dlab_input *in,
                          dlab_outputs *out)
{
    if (node < l->stores) dlab_lease_lock_store_step(l, node, state, in, out);
    else if (node < dlab_lease_lock_resource(l)) dlab_lease_lock_client_step(l, state, in, out);
    else resource_step(l, state, in, out);
}

static void core_step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in,
                      dlab_outputs *out)
{
    dlab_lease_lock_step(core->config, node, state, in, out);
}

/* Track the rightful owner at each store: a lease ends only when its holder releases it or it expires. */
static void observe(const dlab_core *core, void *ghost, uint32_t node, const dlab_output *o)
{
    dlab_lease_lock_ghost *g = ghost;
    const uint32_t client = lock_applied_client(&o->message) + 1;
    (void)core;
    switch (o->message.kind) {
    case DLAB_LEASE_LOCK_APPLY_GRANTS:
        if (g->owner[node] != 0 && g->owner[node] != client)
            g->broken = 1 + DLAB_LEASE_LOCK_INVARIANT_LEASE_KEPT;
        g->owner[node] = client;
        break;
    case DLAB_LEASE_LOCK_APPLY_RELEASES:
        if (g->owner[node] == client) g->owner[node] = 0;
        break;
    case DLAB_LEASE_LOCK_APPLY_EXPIRES: g->owner[node] = 0; break;
    case DLAB_LEASE_LOCK_APPLY_OVERWRITES: g->broken = 1 + DLAB_LEASE_LOCK_INVARIANT_NO_LOST_UPDATE; break;
    default: break;
    }
}

/* Return the invariant that the last event violated, or -1, and clear it so that it counts once. */
static int take_violation(const dlab_core *core, const dlab_view *view)
{
    dlab_lease_lock_ghost *g = view->ghost;
    const int broken = (int)g->broken - 1;
    (void)core;
    g->broken = 0;
    return broken;
}

static uint32_t role(const dlab_core *core, uint32_t node)
{
    const dlab_lease_lock *l = core->config;
    return node < l->stores                     ? DLAB_LEASE_LOCK_ROLE_STORE
           : node < dlab_lease_lock_resource(l) ? DLAB_LEASE_LOCK_ROLE_CLIENT
                                                : DLAB_LEASE_LOCK_ROLE_RESOURCE;
}

static uint32_t lane(const dlab_core *core, uint32_t node, const void *state, uint32_t *number,
                     uint64_t *unused)
{
    const dlab_lease_lock *l = core->config;
    (void)unused;
    if (node < l->stores) {
        const dlab_lease_lock_store *s = state;
        *number = s->owner == 0 ? 0 : s->owner - 1;
        return s->owner == 0 ? DLAB_LEASE_LOCK_STATE_FREE : DLAB_LEASE_LOCK_STATE_TAKEN;
    }
    if (node == dlab_lease_lock_resource(l)) {
        *number = ((const dlab_lease_lock_value *)state)->version;
        return DLAB_LEASE_LOCK_STATE_VERSION;
    }
    const dlab_lease_lock_client *c = state;
    const bool holds = c->phase >= DLAB_LEASE_LOCK_PHASE_READS;
    *number = holds ? (uint32_t)c->token : 0;
    return holds                                    ? DLAB_LEASE_LOCK_STATE_HOLDS
           : c->phase == DLAB_LEASE_LOCK_PHASE_ASKS ? DLAB_LEASE_LOCK_STATE_WAITS
                                                    : DLAB_LEASE_LOCK_STATE_IDLE;
}

/* A fault with the target `leader` hits a client that holds the lock. */
static uint32_t leader(const dlab_core *core, const dlab_view *view)
{
    const dlab_lease_lock *l = core->config;
    for (uint32_t i = l->stores; i < dlab_lease_lock_resource(l); i++) {
        const dlab_lease_lock_client *c = dlab_view_node(view, i);
        if (c->phase >= DLAB_LEASE_LOCK_PHASE_READS && view->running[i]) return i;
    }
    return DLAB_NO_NODE;
}

dlab_core dlab_lease_lock_core(const dlab_lease_lock *l)
{
    const size_t queue =
        l->p.algorithm == DLAB_LEASE_LOCK_SESSION ? l->clients * sizeof(dlab_lease_lock_waiting) : 0;
    const size_t store = sizeof(dlab_lease_lock_store) + queue, client = sizeof(dlab_lease_lock_client);
    return (dlab_core){ .name = "lock",
                        .config = l,
                        .nodes = l->stores + l->clients + 1,
                        .timers = DLAB_LEASE_LOCK_TIMER_COUNT,
                        .state_bytes = store > client ? store : client,
                        .durable = sizeof(dlab_lease_lock_value),
                        .ghost_bytes = sizeof(dlab_lease_lock_ghost),
                        .outputs_max = 2 * l->stores + 16,
                        .schema = &dlab_lease_lock_schema,
                        .step = core_step,
                        .observe = observe,
                        .check = take_violation,
                        .role = role,
                        .lane = lane,
                        .leader = leader,
                        .show = dlab_lease_lock_show };
}
