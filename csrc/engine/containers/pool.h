/* Pools of rows that are taken and given back. The row that was given back last is taken first. A free row
 * keeps its contents, except for the member that links it to the next free one.
 *
 * Nothing may touch a free row of a DLAB_POOL or an object in a free chain: both are poisoned for
 * AddressSanitizer. If a member shows a scan or a stale reference that the row is free, unpoison that member
 * after giving the row back.
 *
 * The macros evaluate their pointers more than once. */
#ifndef DISTLAB_CONTAINERS_POOL_H
#define DISTLAB_CONTAINERS_POOL_H
#include <stdint.h>

#include "engine/containers/rows.h"

#define DLAB_NO_ROW UINT32_MAX

/* A free list of row numbers in any array. *first and the integer member `link` hold a row number plus one,
 * so 0 is the empty list, and the list can be part of a node's state. pop gives DLAB_NO_ROW if no row is
 * free. Nothing is poisoned, because a state is copied and compared as a whole. */
#define dlab_free_list_push(first, rows, link, number)            \
    do {                                                          \
        const uint32_t given_ = (uint32_t)(number);               \
        (rows)[given_].link = (__typeof__((rows)->link))*(first); \
        *(first) = (__typeof__(*(first)))(given_ + 1);            \
    } while (0)

#define dlab_free_list_pop(first, rows, link)                                              \
    __extension__({                                                                        \
        const uint32_t popped_ = (uint32_t) * (first)-1;                                   \
        if (popped_ != DLAB_NO_ROW) *(first) = (__typeof__(*(first)))(rows)[popped_].link; \
        popped_;                                                                           \
    })

/* The same for objects that never move: *first and `link` are pointers. pop gives NULL if none is free.
 * Allocate the objects one by one or with dlab_arena_alloc_spaced, so that they have gaps between them. */
#define dlab_free_chain_push(first, link, object) \
    do {                                          \
        __typeof__(*(first)) given_ = (object);   \
        given_->link = *(first);                  \
        *(first) = given_;                        \
        dlab_poison_object(given_);               \
    } while (0)

#define dlab_free_chain_pop(first, link)         \
    __extension__({                              \
        __typeof__(*(first)) popped_ = *(first); \
        if (popped_ != NULL) {                   \
            dlab_unpoison_object(popped_);       \
            *(first) = popped_->link;            \
        }                                        \
        popped_;                                 \
    })

/* Growing rows with a free list; { 0 } is empty. It is a DLAB_TYPED_ROWS, and dlab_rows_free releases it for
 * good. */
#define DLAB_POOL(type)         \
    struct {                    \
        type *rows;             \
        size_t count, capacity; \
        uint32_t first_free;    \
    }

/* Take the row that was given back last, and return its number; DLAB_NO_ROW if no row is free. */
#define dlab_pool_reuse(pool, link)                                                               \
    __extension__({                                                                               \
        if ((pool)->first_free != 0) dlab_unpoison_object(&(pool)->rows[(pool)->first_free - 1]); \
        dlab_free_list_pop(&(pool)->first_free, (pool)->rows, link);                              \
    })

/* The number of a free row, or of a new row of zero bytes; DLAB_NO_ROW with the error set. Rows may move.
 * When they do, the rows that have never been taken are poisoned. */
#define dlab_pool_take(pool, link, memory, err)                                                        \
    __extension__({                                                                                    \
        uint32_t taken_ = dlab_pool_reuse(pool, link);                                                 \
        if (taken_ == DLAB_NO_ROW) {                                                                   \
            const bool grows_ = (pool)->count == (pool)->capacity;                                     \
            if (!grows_) dlab_unpoison_object(&(pool)->rows[(pool)->count]);                           \
            if (!dlab_rows_extend(pool, 1, memory, err)) {                                             \
                const size_t unused_ = (pool)->capacity - (pool)->count;                               \
                if (grows_) dlab_poison((pool)->rows + (pool)->count, unused_ * sizeof *(pool)->rows); \
                taken_ = (uint32_t)(pool)->count - 1;                                                  \
            }                                                                                          \
        }                                                                                              \
        taken_;                                                                                        \
    })

/* Give a row back. */
#define dlab_pool_give(pool, link, number)                                    \
    do {                                                                      \
        dlab_free_list_push(&(pool)->first_free, (pool)->rows, link, number); \
        dlab_poison_object(&(pool)->rows[(pool)->first_free - 1]);            \
    } while (0)

#endif
