/* The pending events of the membership service. Most come after a fixed delay of their kind, such as the
 * probe interval, and so in the order in which they were scheduled. Those wait in a plain queue for each
 * kind, and only the others in the scheduler. All take its sequence numbers, so the order is the one that it
 * would give. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_AGENDA_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_AGENDA_H
#include <distlab/model.h>

#include "engine/containers/ring.h"
#include "engine/sim/scheduler_inline.h"

enum { AGENDA_QUEUES = 5, AGENDA_PRIORITY = 1, AGENDA_LEAST = 16 };

typedef struct agenda_item {
    uint64_t word; /* as in an entry of the scheduler, without a slot */
    dlab_event event;
} agenda_item;

typedef struct dlab_agenda {
    DLAB_RING(agenda_item) queues[AGENDA_QUEUES]; /* by kind */
    dlab_entry heads[AGENDA_QUEUES];              /* of the first item, with all bits flipped; 0: none */
    int64_t latest[AGENDA_QUEUES];                /* the time of the last item */
} dlab_agenda;

static inline int dlab_agenda_add(dlab_agenda *a, dlab_scheduler *s, const dlab_event *event, dlab_ctx *ctx)
{
    const uint32_t k = event->kind;
    if (k >= AGENDA_QUEUES || event->time < a->latest[k])
        return dlab_schedule(s, event, AGENDA_PRIORITY).word != 0 ? DLAB_OK : ctx->err.code;
    if (!dlab_may_schedule(s, event->time) ||
        dlab_ring_reserve(&a->queues[k], AGENDA_LEAST, &ctx->arena, &ctx->err))
        return ctx->err.code;
    const uint64_t word = ((uint64_t)AGENDA_PRIORITY << DLAB_SEQUENCE_BITS | ++s->sequence) << DLAB_SLOT_BITS;
    if (a->queues[k].count == 0) a->heads[k] = ~dlab_entry_of(event->time, word);
    *dlab_ring_push(&a->queues[k]) = (agenda_item){ word, *event };
    a->latest[k] = event->time;
    return DLAB_OK;
}

/* Take the earliest event, as dlab_next does. */
static inline bool dlab_agenda_next(dlab_agenda *a, dlab_scheduler *s, int64_t until, dlab_event *event)
{
    uint32_t k = 0;
    dlab_entry first = a->heads[0];
    for (uint32_t other = 1; other < AGENDA_QUEUES; other++) {
        k = a->heads[other] > first ? other : k;
        first = a->heads[k];
    }
    if (dlab_settle(s) && s->entries[s->head] < ~first) return dlab_next(s, until, event);
    if (first == 0 || dlab_time_of(~first) > until) return false;
    *event = dlab_ring_pop(&a->queues[k])->event;
    const agenda_item *next = dlab_ring_at(&a->queues[k], 0);
    a->heads[k] = a->queues[k].count > 0 ? ~dlab_entry_of(next->event.time, next->word) : 0;
    dlab_advance(s, event->time, event->kind, event->node);
    return true;
}

/* The event of a kind that comes `later` places after its next one; NULL if its queue has none. */
static inline const dlab_event *dlab_agenda_ahead(const dlab_agenda *a, uint32_t kind, size_t later)
{
    if (kind >= AGENDA_QUEUES || a->queues[kind].count <= later) return NULL;
    return &dlab_ring_at(&a->queues[kind], later)->event;
}

#endif
