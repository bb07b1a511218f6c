/* Memory with gaps, for AddressSanitizer. Under the sanitizer, each block of an arena and each item of a
 * spaced array is followed by a poisoned gap of its own size, so that an overrun does not land in a
 * neighbour. Gaps are never charged to the budget. Without the sanitizer, there are none.
 * The functions are in memory.c. */
#ifndef DISTLAB_BASE_SPACED_H
#define DISTLAB_BASE_SPACED_H
#include <distlab/memory.h>

#include "engine/base/poison.h"

/* The size of a block or an item with its gap, as a multiple of its size without. */
enum { DLAB_SPACING = DLAB_POISONING ? 2 : 1 };

/* A pointer to item k of a spaced array. */
#define dlab_spaced_at(items, k) (&(items)[DLAB_SPACING * (k)])

/* Allocate a spaced array of zeroed items. It is charged, and fails, like dlab_arena_alloc. */
void *dlab_arena_alloc_spaced(dlab_arena *arena, size_t count, size_t size, dlab_error *err);

/* Enlarge a spaced array whose items are all in use, like dlab_memory_realloc. The new items are poisoned.
 * Free it by dlab_memory_free, with the size count * size. */
void *dlab_memory_grow_spaced(dlab_memory *memory, void *old, size_t old_count, size_t count, size_t size,
                              dlab_error *err);

/* Poison an array that has been replaced by a larger one, if it lies in this arena. It stays charged. */
void dlab_arena_retire(const dlab_arena *arena, const void *start, size_t size);

#endif
