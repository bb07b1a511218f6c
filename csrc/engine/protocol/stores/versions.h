/* Persistent maps: a write gives a new version that shares everything else with the old one. A version is a
 * trie with four branches at each level, chosen by the digits of the key, and with each entry as near to the
 * root as the other keys allow. Its shape depends only on the keys and its nodes are interned, so equal maps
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

/* Intern a vector and return its number, from 1. */
uint32_t dlab_versions_keep(dlab_versions *versions, const uint32_t *words, uint32_t count);
/* Copy the vector of a number to `words` and return its length. Number 0 is the empty vector. */
uint32_t dlab_versions_load(const dlab_versions *versions, uint32_t number, uint32_t *words);

/* The entry of a key. */
dlab_version_entry dlab_versions_get(const dlab_versions *versions, uint32_t map, uint32_t key);
/* The map with one entry added or replaced. */
uint32_t dlab_versions_put(dlab_versions *versions, uint32_t map, dlab_version_entry entry);

/* The map that has, for each key, the entry with the highest stamp. The work grows with their differences. */
uint32_t dlab_versions_merge(dlab_versions *versions, uint32_t a, uint32_t b);

#endif
