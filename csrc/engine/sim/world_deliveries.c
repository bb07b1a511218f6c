/* See world_deliveries.h. */
#include "engine/sim/world_deliveries.h"

enum { GROUP = 16 };         /* entries that are compared, or moved, without a branch */
enum { FEW = 8 };            /* the size of the group while the queue is shorter than this */
enum { REACH = 64 };         /* most entries that an insertion moves */
enum { FRONT = GROUP + 16 }; /* free entries before the first one, for insertions from the front */

/* Move the entries to index FRONT. */
static void rewind_queue(dlab_deliveries *q)
{
    const size_t count = (size_t)(q->tail - q->head);
    memmove(q->at + FRONT, q->head, (count + 1) * sizeof *q->at);
    for (size_t k = 0; k < FRONT; k++) q->at[k].time = 0;
    q->head = q->at + FRONT;
    q->tail = q->head + count;
}

/* A queue that is not used has no space. */
void dlab_world_open_deliveries(dlab_world *w)
{
    dlab_deliveries *q = &w->deliveries;
    q->head = q->tail = q->at + FRONT;
    q->tail->time = INT64_MAX;
    q->end = dlab_world_parks(w) ? q->at + DLAB_DELIVERIES_MAX - GROUP : q->tail;
}

/* Hand a delivery to the scheduler, with the sequence number that it has just taken. */
static __attribute__((noinline)) int schedule(dlab_world *w, dlab_delivery d)
{
    const dlab_event e = dlab_event_of_delivery(d);
    w->scheduler.sequence--;
    return dlab_world_at(w, e.time, e.kind, e.node, e.a, 0);
}

/* The tail has reached the end of the array. Moving the entries pays only if it frees much of it. */
static __attribute__((noinline)) int insert_at_end(dlab_world *w, dlab_delivery d)
{
    dlab_deliveries *q = &w->deliveries;
    if (q->head - q->at < DLAB_DELIVERIES_MAX / 3) return schedule(w, d);
    rewind_queue(q);
    return dlab_world_insert_delivery(w, d);
}

/* The place for this time among the `count` entries before `end`, of which the first is not later. */
static inline dlab_delivery *place_before(dlab_delivery *end, int count, uint64_t time)
{
    size_t later = 0;
    for (int k = 1; k < count; k++) later += time < end[-k].time;
    return end - later;
}

/* Move `count` entries one place up. */
static inline void move_up(dlab_delivery *first, int count)
{
    for (int k = count; k-- > 0;) first[k + 1] = first[k];
}

/* Insert among the last `count` entries. */
static inline int insert_among(dlab_deliveries *q, int count, dlab_delivery d)
{
    dlab_delivery *hole = place_before(q->tail++, count, d.time);
    move_up(hole, count);
    *hole = d;
    return DLAB_OK;
}

/* The place is not in the last group. A short delay among long ones, such as that of a local message among
 * those between regions, is inserted from the front. */
static __attribute__((noinline)) int insert_further(dlab_world *w, dlab_delivery d)
{
    dlab_deliveries *q = &w->deliveries;
    dlab_delivery *hole, *group = q->tail - GROUP;
    if (d.time < q->head[2].time && q->head > q->at + GROUP) {
        for (hole = --q->head; hole[1].time <= d.time; hole++) hole[0] = hole[1];
    } else if (q->tail - q->head < REACH || d.time >= q->tail[-REACH].time) {
        while (d.time < group[-GROUP].time) group -= GROUP;
        hole = place_before(group, GROUP, d.time);
        for (dlab_delivery *from = hole + (q->tail++ - group); from >= hole; from -= GROUP)
            move_up(from, GROUP);
    } else {
        return schedule(w, d);
    }
    *hole = d;
    return DLAB_OK;
}

/* The new entry has the highest sequence number, so it follows all entries of the same time. Moving a whole
 * group also moves the mark at the tail and unused entries behind it. */
int dlab_world_insert_delivery(dlab_world *w, dlab_delivery d)
{
    dlab_deliveries *q = &w->deliveries;
    if ((int64_t)d.time < w->scheduler.now) return schedule(w, d); /* which refuses it */
    if (q->tail == q->end) return insert_at_end(w, d);
    if (q->tail - q->head < FEW) return insert_among(q, FEW, d);
    return d.time < q->tail[-GROUP].time ? insert_further(w, d) : insert_among(q, GROUP, d);
}
