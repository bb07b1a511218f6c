/* What the files of the shuffle share. */
#ifndef DISTLAB_BATCH_DAG_SHUFFLE_INTERNAL_H
#define DISTLAB_BATCH_DAG_SHUFFLE_INTERNAL_H
#include <distlab/real.h>

#include "models/batch/dag/shuffle/shuffle.h"

/* A column of Walker's alias table. A draw below the threshold gives the column's own key, and any other
 * gives `other`. */
typedef struct dlab_shuffle_column {
    uint32_t threshold, other;
} dlab_shuffle_column;

/* Key 0 is the most popular. Piece k of a salted key has the slot keys + key * salt + k; every other key is
 * its own slot. */
typedef struct dlab_shuffle_keys {
    dlab_shuffle_column *columns;
    uint32_t *reducer; /* of each slot */
    int64_t salted, slots;
} dlab_shuffle_keys;

/* Prepare the drawing of keys, and give each slot its reducer. */
int dlab_shuffle_keys_open(dlab_shuffle_keys *keys, const dlab_shuffle_params *p, dlab_ctx *ctx);

/* The probability of each key; NULL with the error set. */
double *dlab_shuffle_shares(const dlab_shuffle_params *p, dlab_ctx *ctx);

/* The probability that a key with this share occurs in n records. */
static inline double dlab_shuffle_seen(double share, int64_t n)
{
    if (share >= 1) return n > 0;
    return 1 - dlab_exp((double)n * dlab_log1p(-share));
}

#endif
