/* See visited.h. */
#include "engine/explorer/visited.h"

int dlab_visited_open(dlab_visited *v, uint64_t capacity, dlab_memory *memory, dlab_error *err)
{
    v->capacity = capacity;
    v->slots = dlab_memory_zeroed(memory, capacity * sizeof *v->slots, err);
    if (v->slots == NULL) return DLAB_ENOMEM;
    return DLAB_OK;
}

void dlab_visited_close(dlab_visited *v, dlab_memory *memory)
{
    dlab_memory_free(memory, v->slots, v->capacity * sizeof *v->slots);
    v->slots = NULL;
}

void dlab_visited_fill(dlab_visited *to, const dlab_visited *from, uint64_t first, uint64_t end)
{
    for (uint64_t i = first; i < end; i++) {
        const uint64_t fingerprint = atomic_load_explicit(&from->slots[i], memory_order_relaxed);
        if (fingerprint != 0) (void)dlab_visited_insert(to, fingerprint);
    }
}

int dlab_visited_reserve(dlab_visited *v, uint64_t count, dlab_memory *memory, dlab_error *err)
{
    dlab_visited bigger;
    if (count < dlab_visited_limit(v)) return DLAB_OK;
    if (dlab_visited_open(&bigger, dlab_visited_next(v), memory, err)) return DLAB_ENOMEM;
    dlab_visited_fill(&bigger, v, 0, v->capacity);
    dlab_visited_close(v, memory);
    *v = bigger;
    return DLAB_OK;
}
