/* Counting copies. See census.h. */
#include "components/placement/census.h"

#include <math.h>

#include "components/placement/internal.h"
#include "engine/containers/index.h"

#define SAME_SET(owner, slot, signature) (*(slot) == (signature))
#define SET_HASH(owner, slot) (*(slot))
DLAB_DEFINE_INDEX(copyset_index, uint64_t, const void *, uint64_t, DLAB_NONZERO, SAME_SET, SET_HASH);

/* An upper bound on the number of copysets in use. */
static double most_copysets(const dlab_placement *t)
{
    double sets = 1, all = 0; /* of up to `copies` nodes: with the planted bug, a set can have fewer */
    for (int i = 0; i < t->copies; i++) all += sets *= (double)(t->nodes - (uint32_t)i) / (i + 1);
    const bool any_set = t->p->algorithm == DLAB_PLACE_JUMP || t->p->algorithm == DLAB_PLACE_RENDEZVOUS;
    return fmin(fmin(all, t->keys), any_set ? INFINITY : (double)t->slots);
}

static uint64_t signature_of(uint32_t number) { return dlab_placement_mix(number + UINT64_C(1)); }

/* The signature of the copyset of each slot. With these, one comparison shows whether a key stays where it
 * is. */
static uint64_t *slot_signatures_of(const dlab_placement *t, dlab_ctx *ctx)
{
    const size_t copies = (size_t)t->copies;
    uint64_t *signatures = dlab_alloc(ctx, t->slots, sizeof *signatures);
    for (size_t slot = 0; signatures != NULL && slot < t->slots && !dlab_step(ctx, slot % 64 == 0); slot++)
        for (size_t i = 0; i < copies; i++)
            signatures[slot] += signature_of(dlab_placement_number(t, t->homes[slot * copies + i]));
    return signatures;
}

int dlab_census_open(dlab_census *c, const dlab_placement *now, const dlab_placement *later, dlab_ctx *ctx)
{
    *c = (dlab_census){ .now = now, .later = later, .count = now->nodes };
    for (uint32_t node = 0; node < later->nodes; node++)
        c->count += dlab_placement_number(later, node) >= now->nodes;
    c->nodes = dlab_alloc(ctx, c->count, sizeof *c->nodes);
    c->moving = dlab_alloc(ctx, (size_t)now->block, sizeof *c->moving);
    if (c->nodes == NULL || c->moving == NULL) return ctx->err.code;
    for (uint32_t node = 0; node < now->nodes; node++) {
        c->nodes[node].signature = signature_of(node);
        c->nodes[node].zone = dlab_placement_zone(now, node);
    }
    if (now->found != NULL) {
        c->slot_keys = dlab_alloc(ctx, now->slots, sizeof *c->slot_keys);
        c->slot_signatures[0] = slot_signatures_of(now, ctx);
        c->slot_signatures[1] = slot_signatures_of(later, ctx);
    }
    const double most = most_copysets(now);
    if (most > DLAB_COPYSETS_MAX || ctx->err.code) return ctx->err.code;
    while ((double)c->mask < 2 * most) c->mask = 2 * c->mask + 1;
    c->sets = dlab_alloc(ctx, c->mask + 1, sizeof *c->sets);
    return ctx->err.code;
}

static bool has(const uint16_t *nodes, int count, uint32_t node)
{
    bool found = false;
    for (int i = 0; i < count; i++) found |= nodes[i] == node;
    return found;
}

static void count_set(dlab_census *c, const uint16_t *homes, int copies, uint64_t keys)
{
    const bool may_share = c->now->p->zones > 1 && (c->now->ignore_zones || c->now->ignore_nodes);
    uint64_t sum = 0;
    bool together = false;
    for (int i = 0; i < copies; i++) {
        dlab_census_node *node = &c->nodes[homes[i]];
        node->stored += keys;
        if (!c->now->ignore_nodes || !has(homes, i, homes[i])) sum += node->signature;
        for (int j = 0; may_share && j < i; j++) together |= c->nodes[homes[j]].zone == node->zone;
    }
    c->in_one_zone += together * keys;
    if (c->sets == NULL) return;
    uint64_t *slot = copyset_index_find(NULL, c->sets, (size_t)c->mask + 1, sum, sum);
    c->copysets += *slot == 0;
    *slot = sum;
}

/* Count the copies of key k that nodes receive and drop. A new copy stays in place if its node has an old
 * copy that is not yet matched. The outcome is random, so the code avoids branches. */
static void count_move(dlab_census *c, int k, uint64_t weight)
{
    const uint16_t *old = dlab_placement_homes(c->now, k), *homes = dlab_placement_homes(c->later, k);
    const int had = c->now->copies;
    uint32_t kept = 0;
    for (int i = 0; i < c->later->copies; i++) {
        const uint32_t node = dlab_placement_number(c->later, homes[i]);
        uint32_t there = 0;
        for (int j = 0; j < had; j++) there |= (uint32_t)(old[j] == node) << j;
        there &= ~kept;
        kept |= there & (0u - there);
        c->nodes[node].received += weight * (there == 0);
    }
    for (int j = 0; j < had; j++) c->nodes[old[j]].dropped += weight * (~kept >> j & 1u);
}

/* Whether key k has the same nodes, in the same order, after the change. For algorithms without slots. */
static bool stays(const dlab_census *c, int k)
{
    const uint16_t *old = dlab_placement_homes(c->now, k), *homes = dlab_placement_homes(c->later, k);
    if (c->now->copies != c->later->copies) return false;
    uint32_t differs = 0;
    for (int i = 0; i < c->now->copies; i++) differs |= old[i] ^ dlab_placement_number(c->later, homes[i]);
    return differs == 0;
}

void dlab_census_add(dlab_census *c, int keys, uint64_t weight)
{
    const uint32_t *here = c->now->found, *there = c->later->found;
    const uint64_t *old = c->slot_signatures[0], *next = c->slot_signatures[1];
    int moves = 0;
    for (int k = 0; k < keys; k++) {
        if (here != NULL) c->slot_keys[here[k]] += weight;
        else count_set(c, dlab_placement_homes(c->now, k), c->now->copies, weight);
        c->moving[moves] = k;
        moves += here == NULL ? !stays(c, k) : old[here[k]] != next[there[k]];
    }
    for (int i = 0; i < moves; i++) count_move(c, c->moving[i], weight);
}

int dlab_census_close(dlab_census *c, dlab_ctx *ctx)
{
    const dlab_placement *t = c->now;
    for (size_t slot = 0; c->slot_keys != NULL && slot < t->slots; slot++) {
        if (c->slot_keys[slot] > 0)
            count_set(c, t->homes + slot * (size_t)t->copies, t->copies, c->slot_keys[slot]);
        if (dlab_step(ctx, slot % 16 == 0)) return ctx->err.code;
    }
    return DLAB_OK;
}
