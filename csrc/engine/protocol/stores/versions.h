/* Maps that never change: a write gives a new version that shares all else with the old one. A version is a
 * tree with four branches at each level, chosen by the digits of the key, and with each entry as near to the
 * root as the other keys allow. Its shape depends on the keys alone and its nodes are interned, so equal maps
 * have equal numbers. 0 is the empty map. */
#ifndef DISTLAB_PROTOCOL_STORES_VERSIONS_H
#define DISTLAB_PROTOCOL_STORES_VERSIONS_H
#include "engine/base/words.h"

/* After a failure `code` stays set and further results mean nothing, so a caller checks once at the end. */
typedef struct dlab_versions {
    dlab_words *words;
    dlab_error *err;
    int code;
} dlab_versions;

typedef struct dlab_version_entry {
    uint32_t key, value, stamp; /* value 0: there is no such entry */
} dlab_version_entry;

/* The number of a vector, from 1; and the vector of a number copied to `words`, with its length (0 of 0). */
uint32_t dlab_versions_keep(dlab_versions *versions, const uint32_t *words, uint32_t count);
uint32_t dlab_versions_load(const dlab_versions *versions, uint32_t number, uint32_t *words);

/* The entry of a key, and the map with one entry added or replaced. */
dlab_version_entry dlab_versions_get(const dlab_versions *versions, uint32_t map, uint32_t key);
uint32_t dlab_versions_put(dlab_versions *versions, uint32_t map, dlab_version_entry entry);

/* The map with the entry of the highest stamp for each key; the work is that of their differences. */
uint32_t dlab_versions_merge(dlab_versions *versions, uint32_t a, uint32_t b);

#endif
