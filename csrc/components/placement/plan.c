/* Planned placements: fixed slots that are handed over, and ring points that are chosen for balance. Both
 * depend on the previous placement. See placement.h. */
#include <math.h>

#include "components/placement/internal.h"
#include "engine/containers/heap.h"

#define NOBODY UINT32_MAX
#define CUT_MAX 0.9 /* share of an arc that a new point may take */

/* For each node of the previous placement, its number in this one, or NOBODY if it has left. */
static uint32_t *successors_of(const dlab_placement *t, uint32_t before, dlab_ctx *ctx)
{
    uint32_t *successor = dlab_alloc(ctx, before, sizeof *successor);
    if (successor == NULL) return NULL;
    for (uint32_t old = 0; old < before; old++) successor[old] = NOBODY;
    for (uint32_t node = 0; node < t->nodes; node++)
        if (dlab_placement_number(t, node) < before) successor[dlab_placement_number(t, node)] = node;
    return successor;
}

/* Divide the slots by weight. Each node gets its share rounded down. The remaining slots go first to nodes
 * that already hold more than that, so that these need not give one away. */
static void set_quotas(const dlab_placement *t, uint32_t nodes, const uint32_t *held, uint32_t *quota)
{
    double total = 0;
    uint32_t left = t->slots;
    for (uint32_t node = 0; node < nodes; node++) total += dlab_placement_weight(t, node);
    for (uint32_t node = 0; node < nodes; node++) {
        quota[node] = (uint32_t)(t->slots * dlab_placement_weight(t, node) / total);
        left -= quota[node];
    }
    for (int pass = 0; pass < 2; pass++)
        for (uint32_t node = 0; node < nodes && left > 0; node++) {
            const bool rounded = quota[node] < t->slots * dlab_placement_weight(t, node) / total;
            if (rounded && (pass == 1 || held[node] > quota[node])) {
                quota[node]++;
                left--;
            }
        }
    quota[nodes - 1] += left; /* a share that was a whole number only by rounding */
}

/* Nodes keep slots up to their quota. Surplus and unowned slots go to the nodes that have too few. */
static int rebalance(dlab_placement *t, uint32_t nodes, dlab_ctx *ctx)
{
    uint32_t *held = dlab_alloc(ctx, nodes, sizeof *held), *quota = dlab_alloc(ctx, nodes, sizeof *quota);
    if (held == NULL || quota == NULL) return ctx->err.code;
    for (uint32_t slot = 0; slot < t->slots; slot++)
        if (t->owner[slot] < nodes) held[t->owner[slot]]++;
    set_quotas(t, nodes, held, quota);
    for (uint32_t slot = 0, needy = 0; slot < t->slots; slot++) {
        const uint32_t owner = t->owner[slot];
        if (owner < nodes && held[owner] <= quota[owner]) continue;
        if (owner < nodes) held[owner]--;
        while (held[needy] >= quota[needy]) needy++;
        held[t->owner[slot] = needy]++;
    }
    return dlab_step(ctx, 1 + t->slots / 128);
}

int dlab_placement_assign_slots(dlab_placement *t, dlab_ctx *ctx)
{
    const uint32_t *successor = t->before != NULL ? successors_of(t, t->before->nodes, ctx) : NULL;
    if (ctx->err.code) return ctx->err.code;
    for (uint32_t slot = 0; slot < t->slots; slot++)
        t->owner[slot] = successor != NULL ? successor[t->before->owner[slot]] : NOBODY;
    if (successor == NULL && t->p->nodes > 0 && rebalance(t, (uint32_t)t->p->nodes, ctx))
        return ctx->err.code;
    return rebalance(t, t->nodes, ctx);
}

/* An entry of a max-heap: the length of an arc and the point where it ends, or the load of a node and its
 * number. */
typedef struct entry {
    double size;
    uint64_t what;
} entry;

static inline bool is_larger(const entry *a, const entry *b) { return a->size > b->size; }
DLAB_DEFINE_HEAP(max_heap, entry, is_larger);

static void shrink_top(entry *heap, uint32_t count, double by)
{
    max_heap_sink(heap, count, 0, (entry){ heap[0].size - by, heap[0].what });
}

/* The arcs of one node, longest first, and their total length as a share of the ring. */
typedef struct holder {
    entry *arcs;
    uint32_t count;
    double share;
} holder;

static void add_arc(holder *h, double size, uint64_t end)
{
    max_heap_push(h->arcs, h->count++, (entry){ size, end });
    h->share += size;
}

/* Nodes that stay keep their points, or an even selection of them if their weight has fallen. */
static int inherit(const dlab_placement *t, holder *holders, dlab_ctx *ctx)
{
    const dlab_placement *old = t->before;
    const uint32_t *successor = successors_of(t, old->nodes, ctx);
    uint64_t *seen = dlab_alloc(ctx, old->nodes, sizeof *seen), first = 0, last = 0;
    holder *first_holder = NULL;
    if (successor == NULL || seen == NULL) return ctx->err.code;
    for (uint32_t slot = 0; slot < old->slots; slot++) {
        const uint32_t was = old->owner[slot], node = successor[was];
        if (node == NOBODY) continue;
        const uint64_t had = dlab_placement_points(old, was), has = dlab_placement_points(t, node),
                       k = seen[was]++;
        if (k * has / had == (k + 1) * has / had) continue;
        if (first_holder == NULL) {
            first_holder = &holders[node];
            first = old->point[slot];
        } else {
            add_arc(&holders[node], (double)(old->point[slot] - last) * 0x1p-64, old->point[slot]);
        }
        last = old->point[slot];
    }
    if (first_holder != NULL) add_arc(first_holder, 1 - (double)(last - first) * 0x1p-64, first);
    return dlab_step(ctx, 1 + old->slots / 32);
}

/* Give the first node evenly spaced points, starting at a random position. */
static void place_first_node(const dlab_placement *t, holder *h, uint32_t node, dlab_ctx *ctx)
{
    const uint32_t points = dlab_placement_points(t, node);
    dlab_rng rng;
    dlab_placement_stream(t, &rng, node, ctx);
    const uint64_t start = dlab_rng_u64(&rng);
    for (uint32_t k = 0; k < points; k++) add_arc(h, 1.0 / points, start + k * (UINT64_MAX / points));
}

/* Add the points that a node lacks. Each takes an equal part of the node's missing share from the longest arc
 * of the fullest node. */
static int join(const dlab_placement *t, holder *holders, uint32_t node, double fair, entry *fullest,
                uint32_t count, dlab_ctx *ctx)
{
    holder *h = &holders[node];
    for (const uint32_t points = dlab_placement_points(t, node); h->count < points;) {
        holder *from = &holders[fullest[0].what];
        const entry arc = from->arcs[0];
        const double wanted = (fair - h->share) / (points - h->count),
                     cut = fmin(fmax(wanted, (1 - CUT_MAX) * fair / points), CUT_MAX * arc.size);
        shrink_top(from->arcs, from->count, cut);
        from->share -= cut;
        shrink_top(fullest, count, cut / dlab_placement_weight(t, (uint32_t)fullest[0].what));
        add_arc(h, cut, arc.what - 2 * (uint64_t)((arc.size - cut) * 0x1p63));
        if (dlab_step(ctx, h->count % 8 == 1)) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_placement_choose(const dlab_placement *t, uint64_t *points, dlab_ctx *ctx)
{
    holder *holders = dlab_alloc(ctx, t->nodes, sizeof *holders);
    entry *arcs = dlab_alloc(ctx, t->slots, sizeof *arcs),
          *fullest = dlab_alloc(ctx, t->nodes, sizeof *fullest);
    uint32_t count = 0;
    double total = 0; /* weight of the nodes that have points */
    if (holders == NULL || arcs == NULL || fullest == NULL) return ctx->err.code;
    for (uint32_t node = 0, at = 0; node < t->nodes; at += dlab_placement_points(t, node++))
        holders[node].arcs = arcs + at;
    if (t->before != NULL && inherit(t, holders, ctx)) return ctx->err.code;
    for (uint32_t node = 0; node < t->nodes; node++)
        if (holders[node].count > 0) total += dlab_placement_weight(t, node);

    /* First the nodes that have all their points, then those that need more. */
    bool *done = dlab_alloc(ctx, t->nodes, sizeof *done);
    if (done == NULL) return ctx->err.code;
    for (int pass = 0; pass < 3; pass++)
        for (uint32_t node = 0; node < t->nodes; node++) {
            holder *h = &holders[node];
            const double weight = dlab_placement_weight(t, node);
            if (done[node] || pass < (h->count == dlab_placement_points(t, node) ? 0 : h->count > 0 ? 1 : 2))
                continue;
            if (h->count == 0) total += weight;
            entry alone = { h->share / weight, node }; /* the first node can only cut its own arcs */
            if (count == 0 && h->count == 0) place_first_node(t, h, node, ctx);
            if (join(t, holders, node, weight / total, count > 0 ? fullest : &alone, count > 0 ? count : 1,
                     ctx))
                return ctx->err.code;
            max_heap_push(fullest, count++, (entry){ h->share / weight, node });
            done[node] = true;
        }
    for (uint32_t slot = 0; slot < t->slots; slot++) points[slot] = arcs[slot].what;
    return DLAB_OK;
}
