/* Events with a constant delay are due in the order in which they were scheduled, so they need no heap. They
 * wait in a ring, and their owner compares `first` of its few queues to find the next event.
 *
 * An item is a struct that begins with a dlab_due. Every call names the size of an item, so that the compiler
 * sees a constant. The ring starts at its front again whenever it is empty, which keeps it in the cache. */
#ifndef DISTLAB_CONTAINERS_DELAY_QUEUE_H
#define DISTLAB_CONTAINERS_DELAY_QUEUE_H
#include <stdbool.h>
#include <stdint.h>

#include "engine/containers/ring.h"

/* Events are ordered by time, then by `word`, which holds a sequence number. */
typedef struct dlab_due {
    uint64_t word, time;
} dlab_due;

#define DLAB_NEVER_DUE ((dlab_due){ UINT64_MAX, UINT64_MAX })

/* Both as one number, which compares with an entry of the scheduler. */
__extension__ static inline unsigned __int128 dlab_due_entry(dlab_due due)
{
    return (unsigned __int128)due.time << 64 | due.word;
}

typedef struct dlab_delay_queue {
    dlab_due first; /* DLAB_NEVER_DUE: the queue is empty */
    unsigned char *items;
    uint32_t head, tail, mask; /* the items have the positions from head to before tail */
} dlab_delay_queue;

/* Open an empty queue. The capacity is a power of two. */
static inline int dlab_delay_open(dlab_delay_queue *q, size_t size, uint32_t capacity, dlab_arena *arena,
                                  dlab_error *err)
{
    *q = (dlab_delay_queue){ .first = DLAB_NEVER_DUE, .mask = capacity - 1 };
    q->items = dlab_arena_alloc(arena, capacity, size, err);
    return err->code;
}

static inline uint32_t dlab_delay_count(const dlab_delay_queue *q) { return q->tail - q->head; }
static inline bool dlab_delay_is_full(const dlab_delay_queue *q) { return dlab_delay_count(q) > q->mask; }

/* The item at a position. */
static inline void *dlab_delay_at(const dlab_delay_queue *q, size_t size, uint32_t position)
{
    return q->items + (position & q->mask) * size;
}

static inline dlab_due *dlab_delay_due(const dlab_delay_queue *q, size_t size, uint32_t position)
{
    return dlab_delay_at(q, size, position);
}

/* Double the capacity. A failure changes nothing. */
static inline int dlab_delay_grow(dlab_delay_queue *q, size_t size, dlab_arena *arena, dlab_error *err)
{
    const uint32_t capacity = q->mask + 1, count = dlab_delay_count(q);
    if (capacity > UINT32_MAX / 2) return dlab_fail(err, DLAB_ELIMIT, "more than %u events wait", capacity);
    void *larger = dlab_arena_alloc(arena, 2 * capacity, size, err);
    if (larger == NULL) return err->code;
    dlab_ring_unwrap(larger, q->items, q->head & q->mask, count, capacity, size);
    if (DLAB_POISONING) dlab_arena_retire(arena, q->items, capacity * size);
    *q = (dlab_delay_queue){ .first = q->first, .items = larger, .tail = count, .mask = 2 * capacity - 1 };
    return DLAB_OK;
}

/* Add an item that is due after all others, and return it to be filled. The queue must not be full. */
static inline void *dlab_delay_push(dlab_delay_queue *q, size_t size, dlab_due due)
{
    dlab_due *item = dlab_delay_due(q, size, q->tail);
    if (q->tail++ == q->head) q->first = due;
    *item = due;
    return item;
}

/* Is an item of this time cheap to insert? It is if it passes fewer than `reach` others, or there are no more
 * than that. */
static inline bool dlab_delay_reaches(const dlab_delay_queue *q, size_t size, uint64_t time, uint32_t reach)
{
    return dlab_delay_count(q) <= reach || time >= dlab_delay_due(q, size, q->tail - reach)->time;
}

/* As dlab_delay_push, for delays that vary a little: the item passes those with a later time. */
static inline void *dlab_delay_insert(dlab_delay_queue *q, size_t size, dlab_due due)
{
    const dlab_delay_queue was = *q; /* a copy can stay in registers while items move */
    uint32_t hole = q->tail++;
    for (; hole != was.head && due.time < dlab_delay_due(&was, size, hole - 1)->time; hole--)
        memcpy(dlab_delay_at(&was, size, hole), dlab_delay_at(&was, size, hole - 1), size);
    if (hole == was.head) q->first = due;
    *dlab_delay_due(&was, size, hole) = due;
    return dlab_delay_at(&was, size, hole);
}

/* Remove the first item. The pointer to it is valid until the next one is added. */
static inline void *dlab_delay_pop(dlab_delay_queue *q, size_t size)
{
    static const dlab_due never = { UINT64_MAX, UINT64_MAX };
    void *item = dlab_delay_at(q, size, q->head++);
    const bool empty = q->head == q->tail;
    q->first = *(empty ? &never : dlab_delay_due(q, size, q->head));
    q->head = empty ? 0 : q->head;
    q->tail = empty ? 0 : q->tail;
    return item;
}

#endif
