/* Messages in flight (see world.h). Each has a slot in one array. A short body is at the end of the slot, and
 * a long one in a second array, whose free slots begin with the number of the next. Both arrays are
 * spaced (see spaced.h), and `flight_size` and `body_size` include the gap behind a slot. */
#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/sim/world_internal.h"

static size_t padded(size_t bytes) { return (bytes + 15u) & ~(size_t)15u; }

void dlab_world_open_flights(dlab_world *w)
{
    const size_t body = w->core->body_max < DLAB_SHORT_BODY_MAX ? w->core->body_max : DLAB_SHORT_BODY_MAX;
    w->flight_size = DLAB_SPACING * padded(sizeof(dlab_flight) +
                                           (body > 0 && body < DLAB_BODY_BLOCK ? DLAB_BODY_BLOCK : body));
    w->body_size = DLAB_SPACING * padded(w->core->body_max);
    w->free_flight = w->free_body = DLAB_NONE;
}

void dlab_world_close_flights(dlab_world *w)
{
    dlab_memory *memory = w->ctx->arena.memory;
    if (w->flights != NULL)
        dlab_memory_free(memory, w->flights, w->flight_capacity * w->flight_size / DLAB_SPACING);
    if (w->bodies != NULL)
        dlab_memory_free(memory, w->bodies, w->body_capacity * w->body_size / DLAB_SPACING);
}

int dlab_world_more_flights(dlab_world *w)
{
    if (w->flight_count == w->flight_capacity) {
        void *more = dlab_world_grow_messages(w, w->flights, &w->flight_capacity, w->flight_size);
        if (more == NULL) return w->ctx->err.code;
        w->flights = more;
    }
    w->free_flight = w->flight_count++;
    dlab_unpoison_object(dlab_world_flight(w, w->free_flight));
    *dlab_world_flight(w, w->free_flight) = (dlab_flight){ .next = DLAB_NONE };
    return DLAB_OK;
}

unsigned char *dlab_world_long_body(const dlab_world *w, uint32_t slot)
{
    return w->bodies + slot * w->body_size;
}

void dlab_world_free_long_body(dlab_world *w, uint32_t slot)
{
    memcpy(dlab_world_long_body(w, slot), &w->free_body, sizeof w->free_body);
    w->free_body = slot;
    dlab_poison(dlab_world_long_body(w, slot), w->body_size / DLAB_SPACING);
}

static __attribute__((noinline)) int store_long_body(dlab_world *w, dlab_flight *f, const void *body)
{
    if (w->free_body == DLAB_NONE && w->body_count == w->body_capacity) {
        void *more = dlab_world_grow_messages(w, w->bodies, &w->body_capacity, w->body_size);
        if (more == NULL) {
            f->message.length = 0;
            return w->ctx->err.code;
        }
        w->bodies = more;
    }
    if (w->free_body == DLAB_NONE) {
        dlab_unpoison(dlab_world_long_body(w, w->body_count), sizeof w->free_body);
        dlab_world_free_long_body(w, w->body_count++);
    }
    unsigned char *to = dlab_world_long_body(w, f->next = w->free_body);
    dlab_unpoison(to, w->body_size / DLAB_SPACING);
    memcpy(&w->free_body, to, sizeof w->free_body);
    memcpy(to, body, f->message.length);
    return DLAB_OK;
}

int dlab_world_store_any_body(dlab_world *w, dlab_flight *f, const void *body)
{
    const size_t length = f->message.length;
    if (length > DLAB_SHORT_BODY_MAX) return store_long_body(w, f, body);
    memmove(f + 1, body, length); /* gcc expands a memcpy of bounded length into a slow string operation */
    return DLAB_OK;
}

uint64_t dlab_message_name(const dlab_message *m)
{
    const uint64_t head[] = { (uint64_t)m->from << 48 | (uint64_t)m->to << 32 | (uint64_t)m->kind << 16, m->a,
                              m->b };
    const uint64_t name = dlab_fingerprint56(0, head, sizeof head);
    return m->length > 0 ? dlab_fingerprint56(name, m->body, m->length) : name;
}

void dlab_world_drop(dlab_world *w, uint32_t slot, int reason)
{
    dlab_flight *f = dlab_world_flight(w, slot);
    const dlab_message *m = &f->message;
    if (m->from != DLAB_NO_NODE) {
        dlab_world_tell(w, DLAB_TRACE_DROP, m->kind, m->from, m->to, m->id, (uint32_t)reason, m->b);
        dlab_net_lost(&w->net);
    }
    dlab_world_free_flight(w, f, slot);
}

/* There are as many lists of held messages as nodes. They link slots by their numbers plus one, in
 * `sequence`, which a message does not need while it is held. */
static uint64_t *held_list(const dlab_world *w, uint32_t from, uint32_t to)
{
    return &w->held[(from + to) % w->core->nodes];
}

int dlab_world_hold(dlab_world *w, uint32_t slot)
{
    dlab_flight *f = dlab_world_flight(w, slot);
    if (w->held == NULL && (w->held = dlab_alloc(w->ctx, w->core->nodes, sizeof *w->held)) == NULL)
        return w->ctx->err.code;
    uint64_t *list = held_list(w, f->message.from, f->message.to);
    f->clogged = true;
    f->sequence = *list;
    *list = slot + 1;
    return DLAB_OK;
}

static int by_id(const void *x, const void *y)
{
    const uint64_t a = *(const uint64_t *)x, b = *(const uint64_t *)y;
    return a < b ? -1 : a > b;
}

/* The messages that the clog held back are delivered in the order in which they were sent. */
int dlab_world_unclog(dlab_world *w, uint32_t from, uint32_t to)
{
    if (w->held == NULL || dlab_net_link(&w->net, from, to)->clogged != 0) return DLAB_OK;
    DLAB_TYPED_ROWS(uint64_t) held = { 0 };
    dlab_ctx *ctx = w->ctx;
    for (uint64_t *at = held_list(w, from, to); *at != 0;) {
        const uint32_t slot = (uint32_t)*at - 1;
        dlab_flight *f = dlab_world_flight(w, slot);
        if (f->message.from != from || f->message.to != to) {
            at = &f->sequence;
            continue;
        }
        *at = f->sequence;
        f->clogged = false;
        if (dlab_rows_push(&held, ctx->arena.memory, &ctx->err, (uint64_t)f->message.id << 32 | slot)) break;
    }
    if (held.count > 1) qsort(held.rows, held.count, sizeof *held.rows, by_id);
    for (size_t k = 0; k < held.count && ctx->err.code == DLAB_OK; k++)
        (void)dlab_world_plan(w, w->scheduler.now, DLAB_EVENT_DELIVER, to, (uint32_t)held.rows[k], 0);
    dlab_rows_free(&held, ctx->arena.memory);
    return ctx->err.code;
}
