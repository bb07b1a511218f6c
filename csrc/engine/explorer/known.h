/* What a depth-first search remembers of a state: a fingerprint, and if wanted which actions were asleep when
 * it was expanded and how far from the first state it was. For one thread. */
#ifndef DISTLAB_EXPLORER_KNOWN_H
#define DISTLAB_EXPLORER_KNOWN_H
#include <stdbool.h>

#include <distlab/memory.h>

typedef struct dlab_known {
    uint64_t *fingerprints; /* 0: an empty place */
    uint64_t *asleep;       /* NULL: not wanted */
    uint32_t *depths;       /* NULL: not wanted */
    uint64_t capacity, count;
    size_t bytes;
} dlab_known;

int dlab_known_open(dlab_known *k, uint64_t capacity, bool asleep, bool depths, dlab_memory *memory,
                    dlab_error *err);
void dlab_known_close(dlab_known *k, dlab_memory *memory);

/* The place of a fingerprint (not 0). `found` says whether it was there; if not, it is now. UINT64_MAX: there
 * is no memory. */
uint64_t dlab_known_place(dlab_known *k, uint64_t fingerprint, bool *found, dlab_memory *memory,
                          dlab_error *err);

#endif
