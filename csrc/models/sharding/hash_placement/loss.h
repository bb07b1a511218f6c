/* What a failure destroys. A failure takes down some units, which are nodes or zones. It destroys a key if it
 * includes the key's copyset: all units that hold a copy. */
#ifndef DISTLAB_SHARDING_HASH_PLACEMENT_LOSS_H
#define DISTLAB_SHARDING_HASH_PLACEMENT_LOSS_H
#include "engine/containers/rows.h"
#include "models/sharding/hash_placement/internal.h"

enum { FAILURES = 64 }; /* failures that are examined at a time, one bit each */

/* The distinct copysets of a placement. */
typedef struct copysets {
    const dlab_placement *placement;
    uint32_t units, failures;
    bool by_zone;
    bool needs_list;                /* otherwise the census has counted all that matters */
    bool is_incomplete;             /* there are more than DLAB_COPYSETS_MAX */
    DLAB_TYPED_ROWS(uint16_t) list; /* each set's size, followed by its units */
    uint64_t *signatures;           /* a hash index of the listed sets */
    size_t capacity, count;
    double keys_of_size[DLAB_COPIES_MAX + 1], sets_of_size[DLAB_COPIES_MAX + 1];
} copysets;

/* Begin with no copysets, and release them. */
copysets dlab_sharding_hash_placement_copysets(const params *p, const dlab_placement *placement);
void dlab_sharding_hash_placement_free_copysets(copysets *sets, dlab_ctx *ctx);

/* Add the keys of the latest lookup; each stands for `weight` keys. */
int dlab_sharding_hash_placement_add_copysets(copysets *sets, int keys, uint64_t weight, dlab_ctx *ctx);

/* Set data_loss and keys_lost, after the census has been closed. `sampled_loss` is the share of some random
 * failures that destroyed a key. */
int dlab_sharding_hash_placement_count_loss(copysets *sets, const dlab_census *census, double sampled_loss,
                                            metrics *m, dlab_ctx *ctx);

#endif
