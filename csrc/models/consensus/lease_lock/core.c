/* The core of the lock: the resource, dispatch of inputs, trace names and the invariants. See
 * lease_lock.h. */
#include <math.h>

#include <distlab/vocabulary.h>

#include "models/consensus/lease_lock/lease_lock.h"

const dlab_field dlab_lease_lock_fields[] = {
    DLAB_FIELD(dlab_lease_lock_params, algorithm, .choices = DLAB_NAMES(DLAB_LEASE_LOCK_ALGORITHMS),
               .group = "Lock",
               .doc = "Who grants the lock. store: one server, for a limited time; redlock: a majority of "
                      "independent servers; session: a server that keeps a queue and ends the lock with the "
                      "session of its holder."),
    DLAB_FIELD(dlab_lease_lock_params, clients, .dflt = 10, .min = 1, .max = DLAB_LEASE_LOCK_CLIENTS_MAX,
               .low = 2, .high = 50, .log_scale = true, .doc = "Number of clients that want the lock."),
    DLAB_FIELD(dlab_lease_lock_params, stores, .dflt = 5, .min = 1, .max = DLAB_LEASE_LOCK_STORES_MAX,
               .low = 3, .high = 7, .doc = "redlock: number of independent servers."),
    DLAB_FIELD(dlab_lease_lock_params, lease, .unit = "s", .min = 1e-6, .max = 1e6, .log_scale = true,
               .dflt = 10, .low = 5, .high = 60,
               .doc = "Time after which a lock that was neither released nor renewed is free again."),
    DLAB_FIELD(dlab_lease_lock_params, renew, .unit = "s", .dflt = 3, DLAB_OFF(INFINITY), .min = 1e-6,
               .max = 1e6, .low = 0.5, .high = 8, .log_scale = true,
               .doc = "Time between renewals by the holder. None: the lease is not renewed."),
    DLAB_FIELD(dlab_lease_lock_params, lease_margin, DLAB_SHARE, .dflt = 0.01, .low = 0, .high = 0.5,
               .doc = "Fraction of the lease by which a client stops relying on it earlier, to allow for "
                      "clocks that drift. Not used by session, whose holder has no clock."),
    DLAB_FIELD(dlab_lease_lock_params, timeout, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 10,
               .doc = "Average time after which a client asks again because the lock was taken, or no reply "
                      "came."),
    DLAB_FIELD(dlab_lease_lock_params, recovery, .choices = DLAB_NAMES(DLAB_LEASE_LOCK_RECOVERIES),
               .doc =
                   "What a store does after a crash. durable: it still knows the lock and the last token; "
                   "empty: it has forgotten both; delayed: likewise, and it grants nothing for one lease."),
    DLAB_FIELD(dlab_lease_lock_params, fencing, .choices = DLAB_NAMES(DLAB_LEASE_LOCK_FENCINGS),
               .group = "Resource",
               .doc = "Who checks the fencing token. client: the holder asks the store whether it still "
                      "holds the lock before it writes; resource: the resource refuses tokens older than the "
                      "newest it has seen; off: nobody."),
    DLAB_END,
};

int dlab_lease_lock_params_check(const dlab_lease_lock_params *p, dlab_error *err)
{
    const double held = p->lease * (1 - p->lease_margin);
    if (isinf(p->renew)) return DLAB_OK;
    if (p->renew >= p->lease)
        return dlab_fail(err, DLAB_EINVAL, "renew = %g s must be below lease = %g s", p->renew, p->lease);
    if (p->algorithm != DLAB_LEASE_LOCK_SESSION && p->renew >= held)
        return dlab_fail(err, DLAB_EINVAL,
                         "lease_margin = %g leaves the client %g s of lease = %g s: renew = %g s must be "
                         "below that",
                         p->lease_margin, held, p->lease, p->renew);
    return DLAB_OK;
}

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

/* Each violation counts once. */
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
                        .leader = leader };
}
