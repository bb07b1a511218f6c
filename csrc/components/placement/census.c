/* Counting copies. See census.h. */
#include "components/placement/census.h"

#include <math.h>

#include "components/placement/internal.h"

static double most_copysets(const dlab_placement *t)
{
    double sets = 1, all = 0; /* of up to `copies` nodes: with the planted bug, a set can have fewer */
    for (int i = 0; i < t->copies; i++) all += sets *= (double)(t->nodes - (uint32_t)i) / (i + 1);
    const bool any_set = t->p->algorithm == DLAB_PLACE_JUMP || t->p->algorithm == DLAB_PLACE_RENDEZVOUS;
    return fmin(fmin(all, t->keys), any_set ? INFINITY : (double)t->slots);
}

static uint64_t sign_of(uint32_t number) { return dlab_placement_mix(number + UINT64_C(1)); }

/* With these, one comparison shows that a key stays where it is. */
static uint64_t *sign_slots(const dlab_placement *t, dlab_ctx *ctx)
{
    const size_t copies = (size_t)t->copies;
    uint64_t *signs = dlab_alloc(ctx, t->slots, sizeof *signs);
    for (size_t slot = 0; signs != NULL && slot < t->slots && !dlab_step(ctx, slot % 64 == 0); slot++)
        for (size_t i = 0; i < copies; i++)
            signs[slot] += sign_of(dlab_placement_number(t, t->homes[slot * copies + i]));
    return signs;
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
        c->nodes[node].sign = sign_of(node);
        c->nodes[node].zone = dlab_placement_zone(now, node);
    }
    if (now->found != NULL) {
        c->slot_keys = dlab_alloc(ctx, now->slots, sizeof *c->slot_keys);
        c->slot_signs[0] = sign_slots(now, ctx);
        c->slot_signs[1] = sign_slots(later, ctx);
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
    const bool may_share = c->now->p->zones > 1 && (c->now->ignore_zones || c->now->careless);
    uint64_t sum = 0;
    bool together = false;
    for (int i = 0; i < copies; i++) {
        dlab_census_node *node = &c->nodes[homes[i]];
        node->stored += keys;
        if (!c->now->careless || !has(homes, i, homes[i])) sum += node->sign;
        for (int j = 0; may_share && j < i; j++) together |= c->nodes[homes[j]].zone == node->zone;
    }
    c->in_one_zone += together * keys;
    if (c->sets == NULL) return;
    uint64_t at = sum & c->mask;
    while (c->sets[at] != sum && c->sets[at] != 0) at = (at + 1) & c->mask;
    c->copysets += c->sets[at] == 0;
    c->sets[at] = sum;
}

/* Each copy stays where an old one is that no other has taken. Which ones do is random: no branch asks. */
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

/* Without slots: has key k the same nodes, in the same order? */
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
    const uint64_t *old = c->slot_signs[0], *next = c->slot_signs[1];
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
