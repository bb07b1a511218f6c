/* A binary heap in an array of the caller: the smallest key first, then the smallest tie. */
#ifndef DISTLAB_BASE_HEAP_H
#define DISTLAB_BASE_HEAP_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct dlab_heap_entry {
    int64_t key;
    uint32_t tie, id;
} dlab_heap_entry;

static inline bool dlab_heap_precedes(const dlab_heap_entry *a, const dlab_heap_entry *b)
{
    return a->key != b->key ? a->key < b->key : a->tie < b->tie;
}

/* Add an entry to a heap of `count` entries that has room for one more. The caller counts it. */
static inline void dlab_heap_push(dlab_heap_entry *heap, size_t count, dlab_heap_entry entry)
{
    size_t at = count;
    for (; at > 0 && dlab_heap_precedes(&entry, &heap[(at - 1) / 2]); at = (at - 1) / 2)
        heap[at] = heap[(at - 1) / 2];
    heap[at] = entry;
}

/* Take the first entry from a heap of `count` >= 1 entries. The caller counts one less. */
static inline dlab_heap_entry dlab_heap_pop(dlab_heap_entry *heap, size_t count)
{
    const size_t left = count - 1;
    const dlab_heap_entry top = heap[0], last = heap[left];
    size_t at = 0;
    for (size_t child = 1; child < left; at = child, child = 2 * at + 1) {
        if (child + 1 < left && dlab_heap_precedes(&heap[child + 1], &heap[child])) child++;
        if (!dlab_heap_precedes(&heap[child], &last)) break;
        heap[at] = heap[child];
    }
    heap[at] = last;
    return top;
}

#endif
