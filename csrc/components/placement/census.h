/* Where the copies of the keys are before and after a change: how much each node stores, receives and drops,
 * and how many different sets of nodes hold all copies of a key (copysets: Cidon et al., USENIX ATC 2013). */
#ifndef DISTLAB_PLACEMENT_CENSUS_H
#define DISTLAB_PLACEMENT_CENSUS_H
#include "components/placement/placement.h"

enum { DLAB_COPYSETS_MAX = 2000000 };

typedef struct dlab_census_node {
    uint64_t stored, received, dropped; /* copies */
    uint64_t signature;                 /* a set of nodes is identified by the sum of their signatures */
    uint32_t zone;
} dlab_census_node;

typedef struct dlab_census {
    const dlab_placement *now, *later;
    uint32_t count;          /* nodes that are there before or after the change */
    dlab_census_node *nodes; /* by their numbers */
    /* hash set of copysets; NULL: there can be more than DLAB_COPYSETS_MAX */
    uint64_t *sets, mask;
    uint64_t *slot_keys, *slot_signatures[2]; /* by slot: its keys before, and its copyset before and after */
    int *moving;                              /* the keys of the latest lookup that move */
    uint64_t copysets, in_one_zone;
} dlab_census;

/* Start counting copies for two open placements whose `block` is set. */
int dlab_census_open(dlab_census *c, const dlab_placement *now, const dlab_placement *later, dlab_ctx *ctx);

/* Count the keys that both placements have just looked up; each stands for `weight` keys. */
void dlab_census_add(dlab_census *c, int keys, uint64_t weight);

/* Finish the counts. */
int dlab_census_close(dlab_census *c, dlab_ctx *ctx);

#endif
