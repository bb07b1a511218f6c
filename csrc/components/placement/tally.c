/* Classes of keys. See tally.h.
 *
 * A default run of sharding.hash_placement takes about 1.4 times as long as a loop written for it
 * (benchmarks/loops). Three quarters of the time go to dlab_tally_draw. The rest builds two rings and looks
 * up each arc in both: the loop knows that one ring contains the other, but here any nodes may change. */
#include "components/placement/tally.h"

enum { KEYS_PER_CLASS = 2 };    /* with fewer, the classes cost more than they save */
enum { CLASSES_MAX = 1 << 20 }; /* this many are looked up in 0.1 s, and take 50 MB */
enum { PARTS_PER_ARC = 2 };     /* at least; two arc ends in a part cost a mispredicted branch */

static uint64_t lower(uint64_t a, uint64_t b) { return a < b ? a : b; }

/* Cut the circle into arcs. An arc ends at each point of either ring, and at the end of each part of the
 * first ring's index, because the steps of a lookup are counted from there. */
static void cut_arcs(dlab_tally *t, const dlab_placement sides[2])
{
    const uint64_t within_part = UINT64_MAX >> (64 - sides[0].shift);
    uint32_t next[2] = { 0, 0 };
    for (uint64_t from = 0;;) {
        uint64_t end = from | within_part;
        for (int side = 0; side < 2; side++) {
            const dlab_placement *ring = &sides[side];
            while (next[side] < ring->slots && ring->point[next[side]] < from) next[side]++;
            if (next[side] < ring->slots) end = lower(end, ring->point[next[side]]);
        }
        t->end[t->classes++] = end;
        if (end == UINT64_MAX) return;
        from = end + 1;
    }
}

static int open_arcs(dlab_tally *t, const dlab_placement sides[2], size_t most, dlab_ctx *ctx)
{
    if ((t->end = dlab_alloc(ctx, most, sizeof *t->end)) == NULL) return ctx->err.code;
    cut_arcs(t, sides);
    int bits = 1;
    while (UINT32_C(1) << bits < PARTS_PER_ARC * t->classes) bits++;
    t->shift = 64 - bits;
    if ((t->first = dlab_alloc(ctx, ((size_t)1 << bits) + 1, sizeof *t->first)) == NULL) return ctx->err.code;
    for (uint32_t arc = 0; arc < t->classes; arc++) t->first[(t->end[arc] >> t->shift) + 1]++;
    for (size_t part = 0; part < (size_t)1 << bits; part++) t->first[part + 1] += t->first[part];
    return DLAB_OK;
}

/* An upper bound on the number of classes; UINT64_MAX if a key's node depends on its whole hash or on earlier
 * keys. */
static uint64_t most_classes(const dlab_placement sides[2])
{
    const uint64_t a = sides[0].slots, b = sides[1].slots;
    switch (sides[0].p->algorithm) {
    case DLAB_PLACE_RING:
    case DLAB_PLACE_CHOSEN: return a + b + (UINT64_C(1) << (64 - sides[0].shift));
    case DLAB_PLACE_MODULO:
    case DLAB_PLACE_MAGLEV:
    case DLAB_PLACE_SLOTS: return a == b ? a : a * b;
    default: return UINT64_MAX;
    }
}

int dlab_tally_open(dlab_tally *t, const dlab_placement sides[2], double keys, dlab_ctx *ctx)
{
    const uint64_t most = most_classes(sides);
    *t = (dlab_tally){ .classes = 0 };
    if (most > CLASSES_MAX || (double)most * KEYS_PER_CLASS > keys) return DLAB_OK;
    if (sides[0].point == NULL) t->classes = (uint32_t)most;
    else if (open_arcs(t, sides, (size_t)most, ctx)) return ctx->err.code;
    t->keys = dlab_alloc(ctx, t->classes, sizeof *t->keys);
    return ctx->err.code;
}

int dlab_tally_find_nodes(dlab_tally *t, const dlab_placement sides[2], dlab_ctx *ctx)
{
    if ((t->nodes = dlab_alloc(ctx, t->classes, sizeof *t->nodes)) == NULL) return ctx->err.code;
    for (int side = 0; side < 2; side++) {
        dlab_placement unseen = sides[side]; /* these lookups do not count */
        unseen.copies = 0;
        for (uint32_t number = 0, node; number < t->classes; number++) {
            const uint64_t hash = dlab_tally_hash(t, number);
            uint64_t lost;
            dlab_placement_find(&unseen, &hash, 1, &node, &lost);
            t->nodes[number][side] = (uint16_t)node;
        }
    }
    return DLAB_OK;
}

static inline uint32_t arc_of(const dlab_tally *t, uint64_t hash)
{
    size_t arc = t->first[hash >> t->shift];
    arc += t->end[arc] < hash;
    while (__builtin_expect(t->end[arc] < hash, 0)) arc++;
    return (uint32_t)arc;
}

/* The counting lags behind the draws, so that no load waits for the address of an earlier store. */
void dlab_tally_draw(dlab_tally *t, dlab_rng *rng, int count, uint32_t *classes)
{
    enum { LAG = 32 };
    const dlab_tally tally = *t; /* local copies stay in registers */
    dlab_rng local = *rng;
    ptrdiff_t counted = 0;
    if (tally.end == NULL) {
        for (int k = 0; k < count; k++) classes[k] = (uint32_t)(dlab_rng_u64(&local) % tally.classes);
    } else {
        for (int k = 0; k < count && k < LAG; k++) classes[k] = arc_of(&tally, dlab_rng_u64(&local));
#pragma GCC unroll 4
        for (; counted < count - LAG; counted++) {
            classes[counted + LAG] = arc_of(&tally, dlab_rng_u64(&local));
            tally.keys[classes[counted]]++;
        }
    }
    *rng = local;
#pragma GCC unroll 4
    for (; counted < count; counted++) tally.keys[classes[counted]]++;
}
