/* Queues in ring buffers whose capacity is a power of two. DLAB_RING(job) waiting = { 0 } is empty and has no
 * capacity yet. The macros take a pointer to it, which they evaluate more than once. */
#ifndef DISTLAB_CONTAINERS_RING_H
#define DISTLAB_CONTAINERS_RING_H
#include <string.h>

#include <distlab/memory.h>

#include "engine/base/spaced.h"

#define DLAB_RING(type)                \
    struct {                           \
        type *items;                   \
        size_t first, count, capacity; \
    }

/* Where item k of a queue is, counted from the oldest. Also for rings without pointers, in a node's state. */
static inline size_t dlab_ring_slot(size_t first, size_t k, size_t capacity)
{
    return (first + k) & (capacity - 1);
}

/* A pointer to item k; 0 is the oldest. */
#define dlab_ring_at(ring, k) (&(ring)->items[dlab_ring_slot((ring)->first, k, (ring)->capacity)])

/* A pointer to a new newest item, to be filled. The ring must not be full. */
#define dlab_ring_push(ring) dlab_ring_at(ring, (ring)->count++)

/* Remove the oldest item. The pointer to it is valid until the next push. */
#define dlab_ring_pop(ring)                                                 \
    __extension__({                                                         \
        __typeof__((ring)->items) oldest_ = &(ring)->items[(ring)->first];  \
        (ring)->first = dlab_ring_slot((ring)->first, 1, (ring)->capacity); \
        (ring)->count--;                                                    \
        oldest_;                                                            \
    })

/* Copy `count` items of `size` bytes, from `first` on, out of a ring and into an array. */
static inline void dlab_ring_unwrap(void *to, const void *items, size_t first, size_t count, size_t capacity,
                                    size_t size)
{
    const size_t head = count < capacity - first ? count : capacity - first;
    if (head > 0) memcpy(to, (const char *)items + first * size, head * size);
    if (count > head) memcpy((char *)to + head * size, items, (count - head) * size);
}

/* Go on in another array. The caller releases the old one. */
#define dlab_ring_move(ring, to, new_capacity)                                              \
    do {                                                                                    \
        dlab_ring_unwrap(to, (ring)->items, (ring)->first, (ring)->count, (ring)->capacity, \
                         sizeof *(ring)->items);                                            \
        (ring)->items = (to);                                                               \
        (ring)->first = 0;                                                                  \
        (ring)->capacity = (new_capacity);                                                  \
    } while (0)

/* Make space for one more item: a full ring doubles in the arena, and an unused one gets `least` items. The
 * result is an error code. */
#define dlab_ring_reserve(ring, least, arena, err)                                                 \
    __extension__({                                                                                \
        int code_ = DLAB_OK;                                                                       \
        if (__builtin_expect((ring)->count == (ring)->capacity, 0)) {                              \
            const size_t doubled_ = (ring)->capacity > 0 ? 2 * (ring)->capacity : (size_t)(least); \
            void *larger_ = dlab_arena_alloc(arena, doubled_, sizeof *(ring)->items, err);         \
            const void *const old_ = (ring)->items;                                                \
            if (larger_ == NULL) code_ = (err)->code;                                              \
            else dlab_ring_move(ring, larger_, doubled_);                                          \
            if (DLAB_POISONING && larger_ != NULL)                                                 \
                dlab_arena_retire(arena, old_, (ring)->count * sizeof *(ring)->items);             \
        }                                                                                          \
        code_;                                                                                     \
    })

#endif
