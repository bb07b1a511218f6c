/* See known.h. As in visited.h, the table is at most four fifths full and grows by two fifths to save memory.
 * So it cannot use engine/containers/index.h, which needs a power of two. */
#include "engine/explorer/known.h"

#include <distlab/histogram.h>

int dlab_known_open(dlab_known *k, uint64_t capacity, bool asleep, bool depths, dlab_memory *memory,
                    dlab_error *err)
{
    const size_t row =
        sizeof *k->fingerprints + (asleep ? sizeof *k->asleep : 0) + (depths ? sizeof *k->depths : 0);
    unsigned char *at = dlab_memory_zeroed(memory, capacity * row, err);
    *k = (dlab_known){ .fingerprints = (uint64_t *)(void *)at };
    if (at == NULL) return DLAB_ENOMEM;
    k->capacity = capacity;
    k->bytes = capacity * row;
    at += capacity * sizeof *k->fingerprints;
    if (asleep) k->asleep = (uint64_t *)(void *)at;
    if (asleep) at += capacity * sizeof *k->asleep;
    if (depths) k->depths = (uint32_t *)(void *)at;
    return DLAB_OK;
}

void dlab_known_close(dlab_known *k, dlab_memory *memory)
{
    if (k->fingerprints != NULL) dlab_memory_free(memory, k->fingerprints, k->bytes);
    *k = (dlab_known){ .capacity = 0 };
}

/* The slot of a fingerprint, or the empty slot where it belongs. */
static uint64_t find(const dlab_known *k, uint64_t fingerprint)
{
    uint64_t i = (uint64_t)(((dlab_u128)fingerprint * k->capacity) >> 64);
    while (k->fingerprints[i] != 0 && k->fingerprints[i] != fingerprint) i = i + 1 == k->capacity ? 0 : i + 1;
    return i;
}

static int grow(dlab_known *k, dlab_memory *memory, dlab_error *err)
{
    dlab_known bigger;
    if (dlab_known_open(&bigger, k->capacity / 5 * 7, k->asleep != NULL, k->depths != NULL, memory, err))
        return DLAB_ENOMEM;
    for (uint64_t i = 0; i < k->capacity; i++) {
        if (k->fingerprints[i] == 0) continue;
        const uint64_t to = find(&bigger, k->fingerprints[i]);
        bigger.fingerprints[to] = k->fingerprints[i];
        if (k->asleep != NULL) bigger.asleep[to] = k->asleep[i];
        if (k->depths != NULL) bigger.depths[to] = k->depths[i];
    }
    bigger.count = k->count;
    dlab_known_close(k, memory);
    *k = bigger;
    return DLAB_OK;
}

uint64_t dlab_known_place(dlab_known *k, uint64_t fingerprint, bool *found, dlab_memory *memory,
                          dlab_error *err)
{
    uint64_t i = find(k, fingerprint);
    *found = k->fingerprints[i] != 0;
    if (*found) return i;
    if (k->count >= k->capacity / 5 * 4) {
        if (grow(k, memory, err)) return UINT64_MAX;
        i = find(k, fingerprint);
    }
    k->count++;
    k->fingerprints[i] = fingerprint;
    return i;
}
