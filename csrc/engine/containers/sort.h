/* Typed sorts, for the places where qsort is too slow, has no context, or must be stable. They allocate
 * nothing: the caller lends a spare array. */
#ifndef DISTLAB_CONTAINERS_SORT_H
#define DISTLAB_CONTAINERS_SORT_H
#include <stdint.h>
#include <string.h>

#include "engine/containers/template.h"

enum { DLAB_SORT_FEW = 12 }; /* up to this many items, insertion is quicker than merging */

/* Insert an item among `count` sorted ones, which have space for one more. The condition tells whether
 * `other`, a variable that the macro declares, belongs behind the new item.
 *     DLAB_INSERT_SORTED(times, count++, now, other, other > now); */
#define DLAB_INSERT_SORTED(items, count, item, other, ...)          \
    do {                                                            \
        __typeof__(&*(items)) const sorted_ = (items);              \
        size_t place_ = (size_t)(count);                            \
        for (; place_ > 0; place_--) {                              \
            const __typeof__(*sorted_) other = sorted_[place_ - 1]; \
            if (!(__VA_ARGS__)) break;                              \
            sorted_[place_] = other;                                \
        }                                                           \
        sorted_[place_] = (item);                                   \
    } while (0)

/* Stable sorts by precedes(owner, const type *a, const type *b); the owner is a pointer of type `owner_type`.
 *   name_insert(owner, items, count)               insertion sort, for few or nearly sorted items
 *   name_merge(owner, items, half, count, spare)   joins the sorted parts before and from `half`
 *   name(owner, items, count, spare)               merge sort; linear time for sorted items
 * The spare array has space for `half` items, or count / 2. */
#define DLAB_DEFINE_OWNED_SORT(name, type, owner_type, precedes)                                           \
    DLAB_INLINE void name##_insert(owner_type owner_, type *items, size_t count)                           \
    {                                                                                                      \
        (void)owner_;                                                                                      \
        for (size_t k = 1; k < count; k++) {                                                               \
            type item_ = items[k];                                                                         \
            size_t at = k;                                                                                 \
            for (; at > 0 && precedes(owner_, &item_, &items[at - 1]); at--) items[at] = items[at - 1];    \
            items[at] = item_;                                                                             \
        }                                                                                                  \
    }                                                                                                      \
    DLAB_INLINE void name##_merge(owner_type owner_, type *items, size_t half_, size_t count, type *spare) \
    {                                                                                                      \
        size_t to = half_;                                                                                 \
        (void)owner_;                                                                                      \
        while (to > 0 && half_ < count && precedes(owner_, &items[half_], &items[to - 1])) to--;           \
        const size_t overlap = half_ - to;                                                                 \
        if (overlap > 0) memcpy(spare, items + to, overlap * sizeof *items);                               \
        for (size_t left = 0, right = half_; left < overlap; to++)                                         \
            items[to] = right < count && precedes(owner_, &items[right], &spare[left]) ? items[right++]    \
                                                                                       : spare[left++];    \
    }                                                                                                      \
    static __attribute__((unused)) void name(owner_type owner_, type *items, size_t count, type *spare)    \
    {                                                                                                      \
        if (count <= DLAB_SORT_FEW) {                                                                      \
            name##_insert(owner_, items, count);                                                           \
            return;                                                                                        \
        }                                                                                                  \
        name(owner_, items, count / 2, spare);                                                             \
        name(owner_, items + count / 2, count - count / 2, spare);                                         \
        name##_merge(owner_, items, count / 2, count, spare);                                              \
    }                                                                                                      \
    DLAB_NEEDS_SEMICOLON

/* The same three functions without their first argument, for precedes(const type *a, const type *b). */
#define DLAB_DEFINE_SORT(name, type, precedes)                                                             \
    DLAB_WITHOUT_OWNER(name##_order, type, precedes)                                                       \
    DLAB_DEFINE_OWNED_SORT(name##_owned, type, void *, name##_order);                                      \
    DLAB_INLINE void name##_insert(type *items, size_t count) { name##_owned_insert(NULL, items, count); } \
    DLAB_INLINE void name##_merge(type *items, size_t half_, size_t count, type *spare)                    \
    {                                                                                                      \
        name##_owned_merge(NULL, items, half_, count, spare);                                              \
    }                                                                                                      \
    DLAB_INLINE void name(type *items, size_t count, type *spare)                                          \
    {                                                                                                      \
        name##_owned(NULL, items, count, spare);                                                           \
    }                                                                                                      \
    DLAB_NEEDS_SEMICOLON

/* One stable pass of a counting or radix sort, by digit_of(owner, const type *item), which is below `digits`.
 *   name(owner, from, to, count, ends, digits)
 * `ends` is an array of `digits` counters of type uint32_t. Afterwards the items of digit d end at
 * to[ends[d]]. */
#define DLAB_DEFINE_COUNTING_SORT(name, type, owner_type, digit_of)                                    \
    DLAB_INLINE void name(owner_type owner_, const type *from, type *to, size_t count, uint32_t *ends, \
                          size_t digits)                                                               \
    {                                                                                                  \
        uint32_t before = 0;                                                                           \
        (void)owner_;                                                                                  \
        memset(ends, 0, digits * sizeof *ends);                                                        \
        for (size_t k = 0; k < count; k++) ends[digit_of(owner_, &from[k])]++;                         \
        for (size_t digit_ = 0; digit_ < digits; digit_++) {                                           \
            const uint32_t here = ends[digit_];                                                        \
            ends[digit_] = before;                                                                     \
            before += here;                                                                            \
        }                                                                                              \
        for (size_t k = 0; k < count; k++) to[ends[digit_of(owner_, &from[k])]++] = from[k];           \
    }                                                                                                  \
    DLAB_NEEDS_SEMICOLON

#endif
