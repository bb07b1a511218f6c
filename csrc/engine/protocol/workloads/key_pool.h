/* A pool of keys of which a few are in use at a time. After a fixed number of uses a key is replaced by a new
 * one. So clients collide often, and no value or search grows with the length of the run. */
#ifndef DISTLAB_PROTOCOL_WORKLOADS_KEY_POOL_H
#define DISTLAB_PROTOCOL_WORKLOADS_KEY_POOL_H
#include "engine/protocol/workloads/workload.h"

enum { DLAB_KEY_POOL_MAX = 1024 };

typedef struct dlab_key_slot {
    int64_t key, uses;
} dlab_key_slot;

typedef struct dlab_key_pool {
    int64_t count, share; /* keys in use; uses of each */
    int64_t next;         /* all keys so far are below this one */
    dlab_key_slot slots[DLAB_KEY_POOL_MAX];
} dlab_key_pool;

/* Start a pool of `count` keys with `share` uses each, unless the options key_count and `share_name` override
 * them. */
static inline int dlab_key_pool_open(dlab_key_pool *pool, dlab_workload_run *run, int64_t count,
                                     const char *share_name, int64_t share)
{
    int code = dlab_workload_run_option_int(run, "key_count", 1, DLAB_KEY_POOL_MAX, &count);
    if (code == DLAB_OK) code = dlab_workload_run_option_int(run, share_name, 1, INT32_MAX, &share);
    if (code != DLAB_OK) return code;
    pool->count = pool->next = count;
    pool->share = share;
    for (int64_t k = 0; k < count; k++) pool->slots[k].key = k;
    return DLAB_OK;
}

/* Draw one of the keys in use. If `counts`, this is a use of the key, and `uses` is its number, from 1. */
static inline dlab_key_slot dlab_key_pool_draw(dlab_key_pool *pool, dlab_rng *rng, bool counts)
{
    dlab_key_slot *const slot = &pool->slots[dlab_rng_below(rng, (uint64_t)pool->count)];
    if (!counts) return *slot;
    if (slot->uses == pool->share) *slot = (dlab_key_slot){ .key = pool->next++ };
    slot->uses++;
    return *slot;
}

#endif
