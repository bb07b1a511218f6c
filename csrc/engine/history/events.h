/* Adding events to a history, for a caller that pairs them itself and knows that they are well formed and in
 * order. dlab_history_event_add does this for any input. */
#ifndef DISTLAB_HISTORY_EVENTS_H
#define DISTLAB_HISTORY_EVENTS_H
#include <distlab/history.h>

#include "engine/containers/rows.h"

static inline uint32_t dlab_history_take_place(dlab_history *h, int64_t time)
{
    h->last_time = time;
    h->ordered = true;
    return h->events++;
}

/* The caller has just written the members one by one, and a wider load would have to wait for them. */
static inline void dlab_value_copy(dlab_value *to, const dlab_value *from)
{
    to->number = from->number;
    to->count = from->count;
    to->kind = from->kind;
}

/* Begin the operation `op`, which has just been appended to the history, with an invocation. */
static inline void dlab_history_call(dlab_history *h, dlab_operation *op, const dlab_history_event *e)
{
    op->process = e->process;
    op->call = e->time;
    op->ret = DLAB_NEVER;
    dlab_value_copy(&op->key, &e->key);
    dlab_value_copy(&op->argument, &e->value);
    op->result = dlab_nil();
    op->f = e->f;
    op->outcome = DLAB_HISTORY_INFO;
    op->called = dlab_history_take_place(h, e->time);
    op->returned = DLAB_NO_EVENT;
}

/* End an open operation with this event. */
static inline void dlab_history_return(dlab_history *h, dlab_operation *op, const dlab_history_event *e)
{
    dlab_value_copy(&op->result, &e->value);
    op->outcome = e->type;
    op->ret = e->time;
    op->returned = dlab_history_take_place(h, e->time);
}

#endif
