/* Binary heaps in arrays of the caller, who also keeps the count. Equal entries leave in an order that
 * depends only on the operations so far; break ties in `precedes` where that order matters. */
#ifndef DISTLAB_CONTAINERS_HEAP_H
#define DISTLAB_CONTAINERS_HEAP_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/containers/template.h"

/* A heap whose order or upkeep needs its owner, a pointer of type `owner_type`:
 *   precedes(owner, const type *a, const type *b)   a leaves before b
 *   placed(owner, const type *entry, size_t at)     the entry has been written to this position
 * It defines these functions. `count` is the number of entries before the call.
 *   name_push(owner, heap, count, entry)            the array has space for one more
 *   name_pop(owner, heap, count)                    removes and returns the first entry; count >= 1
 *   name_sink(owner, heap, count, at, entry)        replaces heap[at] by an entry that does not precede it
 *   name_replace(owner, heap, count, at, entry)     replaces heap[at] by any entry
 *   name_build(owner, heap, count)                  makes a heap of entries in any order */
#define DLAB_DEFINE_OWNED_HEAP(name, type, owner_type, precedes, placed)                                  \
    DLAB_INLINE void name##_put(owner_type owner_, type *heap_, size_t at, type entry_)                   \
    {                                                                                                     \
        (void)owner_;                                                                                     \
        heap_[at] = entry_;                                                                               \
        placed(owner_, &heap_[at], at);                                                                   \
    }                                                                                                     \
    DLAB_INLINE size_t name##_rise(owner_type owner_, type *heap_, size_t at, const type *entry_)         \
    {                                                                                                     \
        for (; at > 0 && precedes(owner_, entry_, &heap_[(at - 1) / 2]); at = (at - 1) / 2)               \
            name##_put(owner_, heap_, at, heap_[(at - 1) / 2]);                                           \
        return at;                                                                                        \
    }                                                                                                     \
    DLAB_INLINE void name##_sink(owner_type owner_, type *heap_, size_t count, size_t at, type entry_)    \
    {                                                                                                     \
        for (size_t child_ = 2 * at + 1; child_ < count; child_ = 2 * at + 1) {                           \
            if (child_ + 1 < count && precedes(owner_, &heap_[child_ + 1], &heap_[child_])) child_++;     \
            if (!precedes(owner_, &heap_[child_], &entry_)) break;                                        \
            name##_put(owner_, heap_, at, heap_[child_]);                                                 \
            at = child_;                                                                                  \
        }                                                                                                 \
        name##_put(owner_, heap_, at, entry_);                                                            \
    }                                                                                                     \
    DLAB_INLINE void name##_push(owner_type owner_, type *heap_, size_t count, type entry_)               \
    {                                                                                                     \
        name##_put(owner_, heap_, name##_rise(owner_, heap_, count, &entry_), entry_);                    \
    }                                                                                                     \
    DLAB_INLINE type name##_pop(owner_type owner_, type *heap_, size_t count)                             \
    {                                                                                                     \
        type first_ = heap_[0];                                                                           \
        if (count > 1) name##_sink(owner_, heap_, count - 1, 0, heap_[count - 1]);                        \
        return first_;                                                                                    \
    }                                                                                                     \
    DLAB_INLINE void name##_replace(owner_type owner_, type *heap_, size_t count, size_t at, type entry_) \
    {                                                                                                     \
        name##_sink(owner_, heap_, count, name##_rise(owner_, heap_, at, &entry_), entry_);               \
    }                                                                                                     \
    DLAB_INLINE void name##_build(owner_type owner_, type *heap_, size_t count)                           \
    {                                                                                                     \
        for (size_t at = count / 2; at-- > 0;) name##_sink(owner_, heap_, count, at, heap_[at]);          \
    }                                                                                                     \
    DLAB_NEEDS_SEMICOLON

/* As `placed`, where nobody keeps track of positions. */
#define DLAB_UNTRACKED(owner, entry, at) ((void)0)

/* A heap that needs no owner: precedes(const type *a, const type *b). It defines name_push, name_pop,
 * name_sink and name_build as above, without their first argument. */
#define DLAB_DEFINE_HEAP(name, type, precedes)                                                              \
    DLAB_WITHOUT_OWNER(name##_order, type, precedes)                                                        \
    DLAB_DEFINE_OWNED_HEAP(name##_owned, type, void *, name##_order, DLAB_UNTRACKED);                       \
    DLAB_INLINE void name##_push(type *heap_, size_t count, type entry_)                                    \
    {                                                                                                       \
        name##_owned_push(NULL, heap_, count, entry_);                                                      \
    }                                                                                                       \
    DLAB_INLINE type name##_pop(type *heap_, size_t count) { return name##_owned_pop(NULL, heap_, count); } \
    DLAB_INLINE void name##_sink(type *heap_, size_t count, size_t at, type entry_)                         \
    {                                                                                                       \
        name##_owned_sink(NULL, heap_, count, at, entry_);                                                  \
    }                                                                                                       \
    DLAB_INLINE void name##_build(type *heap_, size_t count) { name##_owned_build(NULL, heap_, count); }    \
    DLAB_NEEDS_SEMICOLON

/* The usual entry: the smallest key first, then the smallest tie. */
typedef struct dlab_heap_entry {
    int64_t key;
    uint32_t tie, id;
} dlab_heap_entry;

static inline bool dlab_heap_precedes(const dlab_heap_entry *a, const dlab_heap_entry *b)
{
    return a->key != b->key ? a->key < b->key : a->tie < b->tie;
}

DLAB_DEFINE_HEAP(dlab_heap, dlab_heap_entry, dlab_heap_precedes);

#endif
