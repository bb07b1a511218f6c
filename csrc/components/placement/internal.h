/* Helpers that are shared by the construction of a placement and by lookups. */
#ifndef DISTLAB_PLACEMENT_INTERNAL_H
#define DISTLAB_PLACEMENT_INTERNAL_H
#include "components/placement/placement.h"

/* Find the nodes' weights, and add them up. */
int dlab_placement_weigh(dlab_placement *t, dlab_ctx *ctx);

/* The number of slots: points of the ring, entries of the table, or nodes. */
uint32_t dlab_placement_slots(const dlab_placement *t);

/* Check that the algorithm supports this weight. */
int dlab_placement_check_weight(int32_t algorithm, double weight, dlab_error *err);

/* Assign the fixed slots to nodes. After a change, move as few of them as will restore the balance. */
int dlab_placement_assign_slots(dlab_placement *t, dlab_ctx *ctx);

/* Choose the points of a ring: all those of node 0, then those of node 1, and so on. */
int dlab_placement_choose(const dlab_placement *t, uint64_t *points, dlab_ctx *ctx);

/* Open the random stream from which the hashes of a node are drawn. */
static inline void dlab_placement_stream(const dlab_placement *t, dlab_rng *rng, uint32_t node, dlab_ctx *ctx)
{
    const uint64_t id = t->roster != NULL ? t->roster->id[node] : node;
    dlab_stream(ctx, rng, dlab_purpose_of("sharding.placement.nodes"), t->version << 32 ^ id);
}

/* The finaliser of SplitMix64 (Steele et al., OOPSLA 2014). */
static inline uint64_t dlab_placement_mix(uint64_t x)
{
    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

/* Whether the copies of a key must be in different zones. */
static inline bool dlab_placement_zoned(const dlab_placement *t)
{
    return t->p->zones > 1 && !t->ignore_zones;
}

/* How many points a node has on the ring. */
static inline uint32_t dlab_placement_points(const dlab_placement *t, uint32_t node)
{
    const double points = (double)t->p->vnodes * dlab_placement_weight(t, node);
    return points < 1 ? 1 : (uint32_t)(points + 0.5);
}

/* The index of the first chosen node that rules out a copy on `node`, because it is the same node or in the
 * same zone; `count` if there is none. */
static inline int dlab_placement_clash(const dlab_placement *t, const uint32_t *chosen, int count,
                                       uint32_t node)
{
    const bool zoned = dlab_placement_zoned(t);
    const uint32_t zone = zoned ? dlab_placement_zone(t, node) : 0;
    int i = 0;
    while (i < count && chosen[i] != node && (!zoned || dlab_placement_zone(t, chosen[i]) != zone)) i++;
    return i;
}

#endif
