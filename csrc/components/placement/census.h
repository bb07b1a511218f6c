/* Where the copies of the keys are before and after a change: how much each node stores, receives and drops,
 * and how many different sets of nodes hold all copies of a key (copysets: Cidon et al., USENIX ATC 2013). */
#ifndef DISTLAB_PLACEMENT_CENSUS_H
#define DISTLAB_PLACEMENT_CENSUS_H
#include "components/placement/placement.h"

enum { DLAB_COPYSETS_MAX = 2000000 };

typedef struct dlab_census_node {
    uint64_t stored, received, dropped; /* copies */
    uint64_t sign;                      /* a set of nodes is known by the sum of their signs */
    uint32_t zone;
} dlab_census_node;

typedef struct dlab_census {
    const dlab_placement *now, *later;
    uint32_t count;                      /* nodes that are there before or after the change */
    dlab_census_node *nodes;             /* by their numbers */
    uint64_t *sets, mask;                /* a hash table; NULL: there can be more than DLAB_COPYSETS_MAX */
    uint64_t *slot_keys, *slot_signs[2]; /* where copies go by slots: keys before, and sets on both sides */
    int *moving;                         /* which keys of the latest lookup */
    uint64_t copysets, in_one_zone;
} dlab_census;

/* Begin to count for two open placements that have a `block`. */
int dlab_census_open(dlab_census *c, const dlab_placement *now, const dlab_placement *later, dlab_ctx *ctx);

/* Count the keys that both placements have just looked up; each stands for `weight` keys. */
void dlab_census_add(dlab_census *c, int keys, uint64_t weight);

/* Finish the counts. */
int dlab_census_close(dlab_census *c, dlab_ctx *ctx);

#endif
