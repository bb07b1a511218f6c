/* The miss ratios of LRU for all capacities in one pass (Mattson et al., IBM Systems Journal 9(2), 1970). A
 * request hits if its key and the other keys requested since its last request fit into the cache together.
 * A Fenwick tree over the requests holds the size of each key at its latest request, and so gives that sum.
 *
 * Distances in bytes are rounded up to 12 significant bits; the curve is exact at the capacities it lists. A
 * real cache skips an object larger than itself, while here that object empties it. */
#include "models/caching/eviction/eviction.h"

enum { BITS = 12, OCTAVE = 1 << (BITS - 1), BYTE_BINS = (66 - BITS) * OCTAVE };

typedef struct bin {
    int64_t requests, bytes;
} bin;

static size_t bin_of(int64_t distance)
{
    const uint64_t below = (uint64_t)distance - 1;
    const int shift = below < 2 * OCTAVE ? 0 : 64 - BITS - __builtin_clzll(below);
    return (size_t)shift * OCTAVE + (size_t)(below >> shift);
}

static int64_t top_of(uint32_t at)
{
    const uint32_t shift = at < 2 * OCTAVE ? 0 : at / OCTAVE - 1;
    return (int64_t)(at - shift * OCTAVE + 1) << shift;
}

static void add(int64_t *tree, uint32_t count, uint32_t at, int64_t amount)
{
    for (; at <= count; at += at & -at) tree[at] += amount;
}

static int64_t sum_up_to(const int64_t *tree, uint32_t at)
{
    int64_t sum = 0;
    for (; at > 0; at &= at - 1) sum += tree[at];
    return sum;
}

int dlab_eviction_lru_curve(const dlab_demand *d, bool in_bytes, int table, dlab_ctx *ctx)
{
    const uint32_t bin_count = in_bytes ? BYTE_BINS : d->keys;
    int64_t *tree = dlab_alloc(ctx, (size_t)d->count + 1, sizeof *tree), stacked = 0;
    uint32_t *latest = dlab_alloc(ctx, d->keys, sizeof *latest);
    bin *bins = dlab_alloc(ctx, bin_count, sizeof *bins), all = { 0, 0 };
    for (uint32_t i = 0; dlab_eviction_continues(ctx, i, d->count); i++) {
        const uint32_t key = d->key[i], before = latest[key];
        const int64_t bytes = d->size != NULL ? d->size[key] : 1, size = in_bytes ? bytes : 1;
        if (i >= d->warmup) all = (bin){ all.requests + 1, all.bytes + bytes };
        if (before > 0 && i >= d->warmup) {
            const int64_t distance = stacked - sum_up_to(tree, before - 1);
            bin *b = &bins[in_bytes ? bin_of(distance) : (size_t)distance - 1];
            *b = (bin){ b->requests + 1, b->bytes + bytes };
        }
        if (before > 0) add(tree, d->count, before, -size);
        if (before == 0) stacked += size;
        add(tree, d->count, latest[key] = i + 1, size);
    }
    bin missed = all;
    if (ctx->err.code || dlab_emit(ctx, table, &(dlab_curve_row){ 0, 1, 1 })) return ctx->err.code;
    for (uint32_t at = 0; dlab_eviction_continues(ctx, at, bin_count); at++) {
        if (bins[at].requests == 0) continue;
        missed = (bin){ missed.requests - bins[at].requests, missed.bytes - bins[at].bytes };
        const dlab_curve_row row = { in_bytes ? top_of(at) : (int64_t)at + 1,
                                     (double)missed.requests / (double)all.requests,
                                     (double)missed.bytes / (double)all.bytes };
        if (dlab_emit(ctx, table, &row)) break;
    }
    return ctx->err.code;
}
