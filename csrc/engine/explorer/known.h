/* The visited states of a depth-first search, for one thread. It keeps a fingerprint of each, and optionally
 * its sleep set and its distance from the initial state. */
#ifndef DISTLAB_EXPLORER_KNOWN_H
#define DISTLAB_EXPLORER_KNOWN_H
#include <stdbool.h>

#include <distlab/memory.h>

typedef struct dlab_known {
    uint64_t *fingerprints; /* 0 in an empty slot */
    uint64_t *asleep;       /* NULL: not wanted */
    uint32_t *depths;       /* NULL: not wanted */
    uint64_t capacity, count;
    size_t bytes;
} dlab_known;

int dlab_known_open(dlab_known *k, uint64_t capacity, bool asleep, bool depths, dlab_memory *memory,
                    dlab_error *err);
void dlab_known_close(dlab_known *k, dlab_memory *memory);

/* The slot of a fingerprint, which must not be 0. It is inserted if `found` comes back false. Returns
 * UINT64_MAX if memory runs out. */
uint64_t dlab_known_place(dlab_known *k, uint64_t fingerprint, bool *found, dlab_memory *memory,
                          dlab_error *err);

#endif
