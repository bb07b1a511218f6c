/* Rings, tables and scores, and where copies go. See placement.h. The ring is sorted by buckets, which are
 * then the index for lookups, so that a lookup reads one or two points however many there are. */
#include <math.h>

#include "components/placement/internal.h"

/* Build the ring by a bucket sort, which takes linear time because points are uniform. The buckets then serve
 * as the index for lookups. The sort is written out because it fills the two parallel arrays `point` and
 * `owner` in one pass. */
static int build_ring(dlab_placement *r, dlab_ctx *ctx)
{
    int bits = 1;
    while (UINT64_C(1) << bits < r->slots) bits++;
    r->shift = 64 - bits;
    r->point = dlab_alloc(ctx, (size_t)r->slots + 1, sizeof *r->point);
    r->first = dlab_alloc(ctx, ((size_t)1 << bits) + 2, sizeof *r->first);
    uint64_t *points = dlab_alloc(ctx, r->slots, sizeof *points), *next = points;
    if (r->point == NULL || r->first == NULL || points == NULL) return ctx->err.code;
    r->point[r->slots] = UINT64_MAX;
    const bool chosen = r->p->algorithm == DLAB_PLACE_CHOSEN;
    if (chosen && dlab_placement_choose(r, points, ctx)) return ctx->err.code;
    for (uint32_t node = 0; node < r->nodes; node++) {
        const uint32_t count = dlab_placement_points(r, node);
        dlab_rng rng;
        dlab_placement_stream(r, &rng, node, ctx);
        for (uint32_t k = 0; k < count; k++, next++) {
            if (!chosen) *next = dlab_rng_u64(&rng);
            r->first[(*next >> r->shift) + 2]++;
        }
        if (dlab_step(ctx, 1 + count / 64)) return ctx->err.code;
    }
    for (size_t part = 0; part < (size_t)1 << bits; part++) r->first[part + 1] += r->first[part];
    next = points;
    for (uint32_t node = 0; node < r->nodes; node++)
        for (uint32_t k = dlab_placement_points(r, node); k > 0; k--, next++) {
            uint32_t i = r->first[(*next >> r->shift) + 1]++;
            /* Not a sort of sort.h, which cannot move two parallel arrays. */
            for (; i > 0 && r->point[i - 1] > *next; i--) {
                r->point[i] = r->point[i - 1];
                r->owner[i] = r->owner[i - 1];
            }
            r->point[i] = *next;
            r->owner[i] = node;
        }
    return DLAB_OK;
}

/* Section 3.4, Pseudocode 1: each node in turn takes the next free entry of its own permutation. Nodes with a
 * smaller weight sit out some of the rounds. */
int dlab_maglev_fill(uint32_t *owner, uint32_t size, uint64_t *at, const uint64_t *skip,
                     const double *frequency, uint32_t nodes, dlab_ctx *ctx)
{
    uint32_t filled = 0;
    for (uint32_t k = 0; k < size; k++) owner[k] = UINT32_MAX;
    for (double round = 0; filled < size; round++) {
        if (frequency != NULL && dlab_step(ctx, 1 + nodes / 256)) return ctx->err.code;
        for (uint32_t node = 0; node < nodes && filled < size; node++) {
            uint64_t tried = 1;
            if (frequency != NULL && round > 0 &&
                floor(round * frequency[node]) == floor((round - 1) * frequency[node]))
                continue;
            for (; owner[at[node]] != UINT32_MAX; tried++) at[node] = (at[node] + skip[node]) % size;
            owner[at[node]] = node;
            if (dlab_step(ctx, (filled++ % 64 == 0) + tried / 64)) return ctx->err.code;
        }
    }
    return DLAB_OK;
}

static int build_maglev(dlab_placement *t, dlab_ctx *ctx)
{
    uint64_t *at = dlab_alloc(ctx, t->nodes, sizeof *at), *skip = dlab_alloc(ctx, t->nodes, sizeof *skip);
    double *frequency = dlab_alloc(ctx, t->nodes, sizeof *frequency), heaviest = 0;
    if (at == NULL || skip == NULL || frequency == NULL) return ctx->err.code;
    for (uint32_t node = 0; node < t->nodes; node++)
        heaviest = fmax(heaviest, dlab_placement_weight(t, node));
    for (uint32_t node = 0; node < t->nodes; node++) {
        dlab_rng rng;
        dlab_placement_stream(t, &rng, node, ctx);
        at[node] = dlab_rng_below(&rng, t->slots);
        skip[node] = dlab_rng_below(&rng, t->slots - 1) + 1;
        frequency[node] = dlab_placement_weight(t, node) / heaviest;
    }
    return dlab_maglev_fill(t->owner, t->slots, at, skip, t->weights == NULL ? NULL : frequency, t->nodes,
                            ctx);
}

/* Modulo and jump choose among equal buckets, so a node has as many of them as its weight says. */
static uint32_t buckets_of(const dlab_placement *t, uint32_t node)
{
    return t->p->algorithm == DLAB_PLACE_RENDEZVOUS ? 1 : (uint32_t)dlab_placement_weight(t, node);
}

static int build_nodes(dlab_placement *t, dlab_ctx *ctx)
{
    t->salt = dlab_alloc(ctx, t->nodes, sizeof *t->salt);
    if (t->salt == NULL) return ctx->err.code;
    for (uint32_t node = 0, slot = 0; node < t->nodes; node++) {
        dlab_rng rng;
        dlab_placement_stream(t, &rng, node, ctx);
        t->salt[node] = dlab_rng_u64(&rng);
        for (uint32_t k = buckets_of(t, node); k > 0; k--) t->owner[slot++] = node;
    }
    return DLAB_OK;
}

static uint32_t next_prime(uint64_t n)
{
    for (n = n < 2 ? 2 : n;; n++) {
        uint64_t d = 2;
        while (d * d <= n && n % d != 0) d++;
        if (d * d > n) return (uint32_t)n;
    }
}

uint32_t dlab_placement_slots(const dlab_placement *t)
{
    uint32_t slots = 0;
    if (t->p->algorithm == DLAB_PLACE_MAGLEV) return next_prime((uint64_t)t->p->vnodes * t->nodes_max);
    if (t->p->algorithm == DLAB_PLACE_SLOTS)
        return t->fixed_slots > 0 ? t->fixed_slots : DLAB_PLACE_SLOTS_USUAL;
    for (uint32_t node = 0; node < t->nodes; node++)
        slots +=
            dlab_placement_on_ring(t->p->algorithm) ? dlab_placement_points(t, node) : buckets_of(t, node);
    return slots;
}

/* Place the copies of each slot on the owners of the following slots, using each node and each zone once.
 * Algorithms that give a node a long run of slots walk from node to node instead, which also reaches nodes
 * that are too light to have a slot. */
static int place_copies(dlab_placement *t, dlab_ctx *ctx)
{
    t->lost = dlab_alloc(ctx, t->slots, sizeof *t->lost);
    t->shared = dlab_alloc(ctx, t->slots, sizeof *t->shared);
    if (t->lost == NULL || t->shared == NULL) return ctx->err.code;
    const bool by_node = !dlab_placement_on_ring(t->p->algorithm) && t->p->algorithm != DLAB_PLACE_MAGLEV;
    const size_t copies = (size_t)t->copies;
    const bool tabled = t->p->algorithm != DLAB_PLACE_JUMP && t->p->algorithm != DLAB_PLACE_RENDEZVOUS;
    if (t->block > 0 && tabled) t->found = dlab_alloc(ctx, (size_t)t->block, sizeof *t->found);
    if (t->block > 0)
        t->homes = dlab_alloc(ctx, (tabled ? t->slots : (size_t)t->block) * copies, sizeof *t->homes);
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t slot = 0; slot < t->slots; slot++) {
        uint32_t chosen[DLAB_COPIES_MAX], walked = 0;
        uint64_t lost = UINT64_MAX;
        for (int count = 0; count < t->copies; walked++) {
            const uint32_t node =
                by_node ? (t->owner[slot] + walked) % t->nodes : t->owner[(slot + walked) % t->slots];
            if (!t->ignore_nodes && dlab_placement_clash(t, chosen, count, node) < count) continue;
            for (int i = 0; i < count; i++) t->shared[slot] |= chosen[i] == node;
            if (t->found != NULL) t->homes[slot * copies + (size_t)count] = (uint16_t)node;
            chosen[count++] = node;
            lost &= t->down[node];
        }
        t->lost[slot] = lost;
        if (dlab_step(ctx, 1 + walked / 64)) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_placement_open(dlab_placement *t, dlab_ctx *ctx)
{
    if (dlab_placement_weigh(t, ctx)) return ctx->err.code;
    t->slots = dlab_placement_slots(t);
    t->owner = dlab_alloc(ctx, t->slots, sizeof *t->owner);
    t->load = dlab_alloc(ctx, t->nodes, sizeof *t->load);
    t->held = dlab_alloc(ctx, t->nodes, sizeof *t->held);
    t->capacity = dlab_alloc(ctx, t->nodes, sizeof *t->capacity);
    if (t->owner == NULL || t->load == NULL || t->held == NULL || t->capacity == NULL) return ctx->err.code;
    const double factor = t->p->load_factor * (1 - 1e-14); /* in doubles, 1.1 * 100 is above 110 */
    for (uint32_t node = 0; node < t->nodes; node++)
        t->capacity[node] = (int64_t)ceil(factor * t->keys * dlab_placement_weight(t, node) / t->total);
    const int code = dlab_placement_on_ring(t->p->algorithm) ? build_ring(t, ctx)
                     : t->p->algorithm == DLAB_PLACE_MAGLEV  ? build_maglev(t, ctx)
                     : t->p->algorithm == DLAB_PLACE_SLOTS   ? dlab_placement_assign_slots(t, ctx)
                                                             : build_nodes(t, ctx);
    return code || t->copies == 0 ? code : place_copies(t, ctx);
}
