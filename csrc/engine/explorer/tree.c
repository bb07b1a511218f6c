/* See tree.h. */
#include "engine/explorer/tree.h"

/* Append a byte. The string grows by a half, less than typed rows do, because it lasts for the whole
 * search. */
static int put(dlab_tree *t, unsigned byte, dlab_memory *memory, dlab_error *err)
{
    if (t->size == t->capacity) {
        const size_t capacity = t->capacity + t->capacity / 2 + 256;
        unsigned char *bytes = dlab_memory_realloc(memory, t->bytes, t->capacity, capacity, err);
        if (bytes == NULL) return DLAB_ENOMEM;
        t->bytes = bytes;
        t->capacity = capacity;
    }
    t->bytes[t->size++] = (unsigned char)byte;
    return DLAB_OK;
}

int dlab_tree_add(dlab_tree *t, uint64_t parent, uint32_t ordinal, dlab_memory *memory, dlab_error *err)
{
    for (; t->parent < parent; t->parent++)
        if (put(t, 0, memory, err)) return DLAB_ENOMEM;
    for (uint32_t v = ordinal + 1; v != 0; v >>= 7)
        if (put(t, (v & 127u) | (v >> 7 != 0 ? 128u : 0u), memory, err)) return DLAB_ENOMEM;
    return DLAB_OK;
}

/* The parent of a state. This scans the string from the start each time, which is acceptable because paths
 * are short. */
static uint64_t parent_of(const dlab_tree *t, uint64_t state, uint32_t *ordinal)
{
    uint64_t parent = 0, child = 1;
    for (size_t i = 0; i < t->size;) {
        uint32_t v = 0, shift = 0;
        do {
            v |= (t->bytes[i] & 127u) << shift;
            shift += 7;
        } while ((t->bytes[i++] & 128u) != 0);
        if (v == 0) {
            parent++;
        } else if (child++ == state) {
            *ordinal = v - 1;
            return parent;
        }
    }
    *ordinal = 0;
    return 0;
}

size_t dlab_tree_path(const dlab_tree *t, uint64_t state, uint32_t *ordinals, size_t most)
{
    size_t n = 0;
    for (; state != 0 && n < most; n++) state = parent_of(t, state, &ordinals[n]);
    return n;
}

void dlab_tree_free(dlab_tree *t, dlab_memory *memory)
{
    dlab_memory_free(memory, t->bytes, t->capacity);
    *t = (dlab_tree){ .bytes = NULL };
}
