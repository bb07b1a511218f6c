/* See cluster.h. Updates the ghost state of the core and checks its invariants after a step. */
#include <string.h>

#include "engine/base/guard.h"
#include "engine/protocol/cluster/cluster_internal.h"
#include "engine/protocol/cluster/cluster_proof.h"
#include "engine/explorer/level.h"

/* Unpack the states of all nodes for the invariants. Most are already there from the previous check. */
static void load_states(const dlab_cluster *c, workspace *b, const uint32_t *numbers)
{
    for (uint32_t i = 0; i < c->nodes; i++) {
        if (b->loaded[i] == numbers[i]) continue;
        dlab_cluster_load(c, b, numbers[i]);
        memcpy(b->states + i * c->stride, b->bytes, c->core->state_bytes);
        b->running[i] = b->incarnation.down == 0;
        b->loaded[i] = numbers[i];
    }
}

/* Threads share the flag, so it is written only once. */
static void raise_flag(atomic_bool *flag)
{
    if (!atomic_load_explicit(flag, memory_order_relaxed))
        atomic_store_explicit(flag, true, memory_order_relaxed);
}

/* Pass the outputs of an effect to the core's `observe` and to the clients' history. */
static int observe_outputs(dlab_cluster *c, workspace *b, uint32_t actor, const effect *d)
{
    const dlab_client_rules *rules = c->target->clients;
    past *p = (past *)(void *)(b->ghost + c->ghost_bytes - sizeof *p);
    const unsigned char *at = (const unsigned char *)(d + 1) + d->sends * sizeof(uint64_t);
    for (uint32_t i = 0; i < d->outputs; i++) {
        const saved_output *t = (const saved_output *)(const void *)at;
        const dlab_output o = { .kind = (dlab_output_kind)t->output,
                                .ticket = t->ticket,
                                .message = { .from = (uint16_t)actor,
                                             .kind = t->kind,
                                             .length = t->length,
                                             .a = t->a,
                                             .b = t->b,
                                             .body = t + 1 } };
        at += sizeof *t + ((t->length + 7u) & ~7u);
        if (o.kind != DLAB_NOTE && c->core->observe != NULL) c->core->observe(c->core, b->guarded, actor, &o);
        else if (o.kind != DLAB_NOTE) raise_flag(&c->unobserved);
        if (o.kind == DLAB_NOTE && c->linearizable.invariant >= 0 && actor >= rules->servers &&
            dlab_past_note(p, rules, actor - rules->servers,
                           (const dlab_client *)(const void *)(b->states + actor * c->stride),
                           o.message.kind))
            return DLAB_ELIMIT;
    }
    return DLAB_OK;
}

static int broken(const dlab_cluster *c, workspace *b, uint32_t actor, dlab_error *err)
{
    const dlab_view view = { .states = b->states,
                             .stride = c->stride,
                             .ghost = b->guarded,
                             .now = c->now,
                             .running = b->running,
                             .nodes = c->nodes,
                             .actor = actor };
    const int found = c->core->check != NULL ? c->core->check(c->core, &view) : -1;
    if (found != -1) (void)dlab_core_check_invariant(c->core, found, err);
    if (found != -1 || c->linearizable.invariant < 0 || actor < c->target->servers) return found;
    const past *p = (const past *)(const void *)(b->ghost + c->ghost_bytes - sizeof *p);
    if (dlab_past_is_linearizable(p)) return -1;
    (void)dlab_named_invariant_confirm(c->core, c->linearizable, err);
    return c->linearizable.invariant;
}

int dlab_cluster_check(dlab_cluster *c, workspace *b, head *h, const uint32_t *numbers, uint32_t actor,
                       uint32_t number)
{
    static const effect nothing = { .after = 0 };
    const size_t own = c->core->ghost_bytes; /* the clients' history follows */
    dlab_error found;
    found.code = DLAB_OK;
    load_states(c, b, numbers);
    if (h->ghost != 0) (void)dlab_unpack(dlab_store_at(&c->store, h->ghost), b->ghost);
    else memset(b->ghost, 0, c->ghost_bytes);
    memcpy(b->guarded, b->ghost, own);
    const int code = observe_outputs(c, b, actor, number != 0 ? dlab_store_at(&c->store, number) : &nothing);
    const int invariant = code == DLAB_OK ? broken(c, b, actor, &found) : -1;
    (void)dlab_core_check_ghost(c->core, b->guarded, own + DLAB_GUARD_BYTES, &found);
    if (c->core->observe == NULL && dlab_guard_written(b->guarded, 0, own) > 0) raise_flag(&c->ghost_written);
    memcpy(b->ghost, b->guarded, own);
    memset(b->guarded, 0, own);
    if (is_mistake(c, &found) || code != DLAB_OK) return DLAB_ELIMIT;
    h->broken = (uint8_t)(invariant + 1);
    const size_t size = dlab_pack(b->ghost, c->ghost_bytes, b->packed);
    h->ghost = dlab_store_keep(&c->store, b->packed, size);
    return h->ghost != 0 ? DLAB_OK : DLAB_ELIMIT;
}

int dlab_cluster_confirm_proof(const dlab_cluster *c, dlab_error *err)
{
    if (c->core->ghost_bytes == 0 || !atomic_load(&c->unobserved) || atomic_load(&c->ghost_written))
        return DLAB_OK;
    return dlab_fail(
        err, DLAB_EINVAL,
        "%s: .observe is missing, and nothing has written the ghost, so .check has not seen what the "
        "nodes apply or reply. If it needs no ghost, set .ghost_bytes = 0",
        dlab_core_name(c->core));
}
