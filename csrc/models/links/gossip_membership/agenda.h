/* The pending events of the membership service. Most come after a fixed delay of their kind, such as the
 * probe interval, and so in the order in which they were scheduled. Those wait in a plain queue for each
 * kind, and only the others in the scheduler. All take its sequence numbers, so the order is the one that it
 * would give. */
#ifndef DISTLAB_LINKS_GOSSIP_MEMBERSHIP_AGENDA_H
#define DISTLAB_LINKS_GOSSIP_MEMBERSHIP_AGENDA_H
#include <distlab/model.h>

#include "engine/containers/delay_queue.h"
#include "engine/sim/scheduler_inline.h"

enum { AGENDA_QUEUES = 5, AGENDA_PRIORITY = 1, AGENDA_LEAST = 16 };

typedef struct agenda_item {
    dlab_due due; /* its word is as in an entry of the scheduler, without a slot */
    uint32_t kind, node;
    uint64_t a, b;
} agenda_item;

typedef struct dlab_agenda {
    dlab_delay_queue queues[AGENDA_QUEUES]; /* by kind */
    int64_t latest[AGENDA_QUEUES];          /* the time of the last item */
} dlab_agenda;

static inline dlab_event dlab_agenda_event(const agenda_item *item)
{
    return (dlab_event){ (int64_t)item->due.time, item->kind, item->node, item->a, item->b };
}

static inline int dlab_agenda_open(dlab_agenda *a, dlab_ctx *ctx)
{
    for (uint32_t k = 0; k < AGENDA_QUEUES; k++)
        if (dlab_delay_open(&a->queues[k], sizeof(agenda_item), AGENDA_LEAST, &ctx->arena, &ctx->err)) break;
    return ctx->err.code;
}

static inline int dlab_agenda_add(dlab_agenda *a, dlab_scheduler *s, const dlab_event *event, dlab_ctx *ctx)
{
    const uint32_t k = event->kind;
    if (k >= AGENDA_QUEUES || event->time < a->latest[k])
        return dlab_schedule(s, event, AGENDA_PRIORITY).word != 0 ? DLAB_OK : ctx->err.code;
    dlab_delay_queue *queue = &a->queues[k];
    if (!dlab_may_schedule(s, event->time) ||
        (dlab_delay_is_full(queue) && dlab_delay_grow(queue, sizeof(agenda_item), &ctx->arena, &ctx->err)))
        return ctx->err.code;
    const uint64_t word = ((uint64_t)AGENDA_PRIORITY << DLAB_SEQUENCE_BITS | ++s->sequence) << DLAB_SLOT_BITS;
    const dlab_due due = { .time = (uint64_t)event->time, .word = word };
    agenda_item *item = dlab_delay_push(queue, sizeof *item, due);
    *item = (agenda_item){ due, k, event->node, event->a, event->b };
    a->latest[k] = event->time;
    return DLAB_OK;
}

/* Take the earliest event, as dlab_next does. */
static inline bool dlab_agenda_next(dlab_agenda *a, dlab_scheduler *s, int64_t until, dlab_event *event)
{
    dlab_delay_queue *best = a->queues;
    for (dlab_delay_queue *other = best + 1; other < a->queues + AGENDA_QUEUES; other++)
        best = dlab_due_entry(other->first) < dlab_due_entry(best->first) ? other : best;
    if (dlab_settle(s) && s->entries[s->head] < dlab_due_entry(best->first))
        return dlab_next(s, until, event);
    if (best->first.time > (uint64_t)until) return false;
    *event = dlab_agenda_event(dlab_delay_pop(best, sizeof(agenda_item)));
    dlab_advance(s, event->time, event->kind, event->node);
    return true;
}

/* The event of a kind that comes `later` places after its next one; NULL if its queue has none. */
static inline const agenda_item *dlab_agenda_ahead(const dlab_agenda *a, uint32_t kind, uint32_t later)
{
    if (kind >= AGENDA_QUEUES || dlab_delay_count(&a->queues[kind]) <= later) return NULL;
    return dlab_delay_at(&a->queues[kind], sizeof(agenda_item), a->queues[kind].head + later);
}

#endif
