/* Counts keys by equivalence class. Two placements treat keys alike if they lie on the same arc between their
 * points, or if their hashes leave the same remainders. Where keys far outnumber these classes, each key is
 * only counted in its class, and one lookup then stands for the whole class. */
#ifndef DISTLAB_PLACEMENT_TALLY_H
#define DISTLAB_PLACEMENT_TALLY_H
#include "components/placement/placement.h"

typedef struct dlab_tally {
    uint32_t classes; /* 0: keys have to be looked up one by one */
    uint64_t *keys;   /* of each class, so far */
    uint64_t *end;    /* rings: the highest hash of each arc; NULL: a class is a remainder */
    uint32_t *first;  /* rings: the first arc in each of 2^(64 - shift) equal parts of the circle */
    int shift;
    uint16_t (*nodes)[2]; /* of each class, in both placements, if they were asked for */
} dlab_tally;

/* Find the classes of two open placements, if there are few enough of them for this number of keys. */
int dlab_tally_open(dlab_tally *t, const dlab_placement sides[2], double keys, dlab_ctx *ctx);

/* Find the nodes of each class now, for loads that have to be added key by key. */
int dlab_tally_find_nodes(dlab_tally *t, const dlab_placement sides[2], dlab_ctx *ctx);

/* Draw the hashes of `count` keys, count each in its class, and write the class numbers to `classes`. */
void dlab_tally_draw(dlab_tally *t, dlab_rng *rng, int count, uint32_t *classes);

/* A hash of this class. */
static inline uint64_t dlab_tally_hash(const dlab_tally *t, uint32_t number)
{
    return t->end != NULL ? t->end[number] : number;
}

#endif
