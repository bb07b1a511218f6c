/* Which keys occur, and which reducer each goes to. A job draws many records for each key, so an alias table
 * (Vose, IEEE Trans. Software Eng. 17(9), 1991) is worth building: each draw is then one lookup. */
#include "engine/containers/heap.h"
#include "engine/containers/index.h"
#include "models/batch/dag/shuffle/internal.h"

double *dlab_shuffle_shares(const dlab_shuffle_params *p, dlab_ctx *ctx)
{
    double *share = dlab_alloc(ctx, (size_t)p->keys, sizeof(double)), total = 0;
    if (share == NULL) return NULL;
    for (int64_t k = p->keys; k >= 1; k--) {
        if (k % 16 == 0 && dlab_step(ctx, 1)) return NULL;
        total += share[k - 1] = dlab_exp(-p->zipf * dlab_log((double)k));
    }
    for (int64_t k = 0; k < p->keys; k++) share[k] /= total;
    return share;
}

/* Build the alias table. Shares decrease with the key, so no work lists are needed. Columns are filled from
 * the last one, each by the last key whose share is above 1 / n. Once that donor has fallen below 1 / n, its
 * own column is filled next. */
static void fill_columns(dlab_shuffle_column *columns, const double *share, int64_t n)
{
    for (int64_t k = 0; k < n; k++) columns[k] = (dlab_shuffle_column){ UINT32_MAX, (uint32_t)k };
    int64_t donor = 0;
    while (donor + 1 < n && share[donor + 1] * (double)n >= 1) donor++;
    double left = share[donor] * (double)n;
    for (int64_t k = n - 1, last_large = donor; k > last_large; k--) {
        const double own = fmin(share[k] * (double)n, 1);
        columns[k] = (dlab_shuffle_column){ (uint32_t)(own * UINT32_MAX), (uint32_t)donor };
        left -= 1 - own;
        for (; left < 1 && donor > 0; donor--) {
            columns[donor] =
                (dlab_shuffle_column){ (uint32_t)(fmax(left, 0) * UINT32_MAX), (uint32_t)(donor - 1) };
            left = share[donor - 1] * (double)n - (1 - left);
        }
    }
}

/* The pieces of a salted key go to consecutive reducers, so that no two share one while there are enough
 * reducers. */
static void place_by_hash(dlab_shuffle_keys *keys, const dlab_shuffle_params *p, dlab_ctx *ctx)
{
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("batch.shuffle.hash"), 0);
    const uint64_t seed = dlab_rng_u64(&rng);
    for (int64_t k = 0; k < p->keys; k++)
        keys->reducer[k] =
            (uint32_t)((dlab_hash_mix(seed + (uint64_t)k) >> 32) * (uint64_t)p->reducers >> 32);
    for (int64_t k = 0; k < keys->salted * p->salt; k++)
        keys->reducer[p->keys + k] = (uint32_t)((keys->reducer[k / p->salt] + k % p->salt) % p->reducers);
}

typedef struct bin {
    double load;
    uint32_t reducer;
} bin;

#define HAS_LESS_LOAD(a, b) ((a)->load < (b)->load)
DLAB_DEFINE_HEAP(bin_heap, bin, HAS_LESS_LOAD);

/* Add a load to the least loaded of n reducers, and return that reducer. */
static uint32_t assign_load(bin *heap, int64_t n, double load)
{
    const bin top = { heap[0].load + load, heap[0].reducer };
    bin_heap_sink(heap, (size_t)n, 0, top);
    return top.reducer;
}

static int place_by_load(dlab_shuffle_keys *keys, const dlab_shuffle_params *p, const double *share,
                         dlab_ctx *ctx)
{
    bin *heap = dlab_alloc(ctx, (size_t)p->reducers, sizeof(bin));
    if (heap == NULL) return ctx->err.code;
    for (int64_t r = 0; r < p->reducers; r++) heap[r].reducer = (uint32_t)r;
    const int64_t each = (p->records + p->mappers - 1) / p->mappers;
    for (int64_t k = 0; k < p->keys; k++) {
        const double load = p->combiner ? dlab_shuffle_seen(share[k], each) : share[k];
        if (k >= keys->salted) keys->reducer[k] = assign_load(heap, p->reducers, load);
        for (int64_t piece = 0; k < keys->salted && piece < p->salt; piece++)
            keys->reducer[p->keys + k * p->salt + piece] =
                assign_load(heap, p->reducers, load / (double)p->salt);
        if (dlab_step(ctx, (uint64_t)(k < keys->salted ? p->salt : k % 4 == 0))) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_shuffle_keys_open(dlab_shuffle_keys *keys, const dlab_shuffle_params *p, dlab_ctx *ctx)
{
    keys->salted = p->salt == 1 ? 0 : p->hot_keys < p->keys ? p->hot_keys : p->keys;
    keys->slots = p->keys + keys->salted * p->salt;
    const double *share = dlab_shuffle_shares(p, ctx);
    if (share == NULL) return ctx->err.code;
    keys->columns = dlab_alloc(ctx, (size_t)p->keys, sizeof(dlab_shuffle_column));
    keys->reducer = dlab_alloc(ctx, (size_t)keys->slots, sizeof(uint32_t));
    if (keys->columns == NULL || keys->reducer == NULL) return ctx->err.code;
    fill_columns(keys->columns, share, p->keys);
    if (p->partitioner == SHUFFLE_BALANCED) return place_by_load(keys, p, share, ctx);
    place_by_hash(keys, p, ctx);
    return DLAB_OK;
}

/* A combiner sends one record for each key that it has seen. Mappers differ by at most one record. */
int dlab_shuffle_expect(const dlab_shuffle_params *p, double *bytes, double *top_key_records, dlab_ctx *ctx)
{
    const int64_t each = p->records / p->mappers, longer = p->records % p->mappers;
    *bytes = *top_key_records = NAN;
    if (p->records == 0 || (p->combiner && p->combiner_keys > 0)) return DLAB_OK;
    const double *share = dlab_shuffle_shares(p, ctx);
    if (share == NULL) return ctx->err.code;
    double sent = p->combiner ? 0 : (double)p->records;
    *top_key_records = (double)p->records * share[0];
    for (int64_t k = p->keys - 1; p->combiner && k >= 0; k--) {
        if (k % 8 == 0 && dlab_step(ctx, 1)) return ctx->err.code;
        const double seen = dlab_shuffle_seen(share[k], each);
        *top_key_records = (double)p->mappers * seen + (double)longer * (1 - seen) * share[k];
        sent += *top_key_records;
    }
    *bytes = sent * p->record_size;
    return DLAB_OK;
}
