/* Which key and which operation: components for workloads on data.
 *
 * Keys follow the exact finite Zipf law: of n keys the k-th most popular has share k^-s / H(n, s), for
 * any s >= 0 (also s <= 1, where samplers of the infinite law do not exist). Drawn by rejection-inversion
 * (Hörmann and Derflinger, ACM TOMACS 6(3), 1996): without a table, in a bounded number of tries, and with
 * the same bits on every platform. */
#ifndef DISTLAB_KEYS_H
#define DISTLAB_KEYS_H
#include <distlab/error.h>
#include <distlab/memory.h>
#include <distlab/random.h>

typedef struct dlab_zipf {
    int64_t n;
    double s;
    double low, high;                    /* the hat's integral at both ends */
    double sure;                         /* candidates this close above their rank are accepted at once */
    const struct dlab_zipf_table *table; /* see dlab_zipf_tabulate; NULL: there is none */
} dlab_zipf;

/* n >= 1 keys, 0 <= s <= 3. */
int dlab_zipf_init(dlab_zipf *zipf, int64_t n, double s, dlab_error *err);

/* Make draws of the most popular keys a look-up, with the same results. It pays from a few thousand draws. */
int dlab_zipf_tabulate(dlab_zipf *zipf, dlab_arena *arena, dlab_error *err);

/* A key: 0 is the most popular, n - 1 the least. */
int64_t dlab_zipf_draw(const dlab_zipf *zipf, dlab_rng *rng);

/* Share of one key, and of the `count` most popular ones together; exact sums. */
double dlab_zipf_share(const dlab_zipf *zipf, int64_t key);
double dlab_zipf_top(const dlab_zipf *zipf, int64_t count);

/* A mix of up to 16 operations with weights. */
enum { DLAB_MIX_MAX = 16 };
typedef struct dlab_mix {
    int count;
    double below[DLAB_MIX_MAX];
} dlab_mix;

/* Weights need not add up to 1. A draw is the number of an operation. */
int dlab_mix_init(dlab_mix *mix, const double *weights, int count, dlab_error *err);
int dlab_mix_draw(const dlab_mix *mix, dlab_rng *rng);

#endif
