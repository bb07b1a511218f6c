/* The table "pools" of hosted nodes. The host keeps the pools and their queues, and reports here how they are
 * used. Each server has a meter for each name of a pool, which outlives crashes. */
#ifndef DISTLAB_PROTOCOL_HOSTED_HOSTED_POOLS_H
#define DISTLAB_PROTOCOL_HOSTED_HOSTED_POOLS_H
#include "engine/protocol/hosted/hosted.h"

extern const dlab_field dlab_hosted_pool_columns[];

typedef struct dlab_hosted_pool_row {
    dlab_string name;
    double utilisation, wait;
    int64_t timeouts;
} dlab_hosted_pool_row;

#define DLAB_HOSTED_POOL_TABLE                                                                     \
    {                                                                                              \
        .name = "pools",                                                                           \
        .doc = "The pools of the nodes. A row covers all nodes and keys that have used its name.", \
        .columns = dlab_hosted_pool_columns, .row_size = sizeof(dlab_hosted_pool_row)              \
    }

/* --- During a step */

/* Add places to the pool with this name. Returns the number of its meter; 0 if the table is not wanted; and
 * -1 after an error. The other functions take a number above 0. */
int64_t dlab_hosted_add_places(dlab_hosted *hosted, const char *name, size_t length, int64_t places);
/* One more place is taken, or with -1 one fewer. */
void dlab_hosted_count_busy(dlab_hosted *hosted, int64_t meter, int change);
/* A task that asked at this true time gets a place, or times out. */
void dlab_hosted_count_wait(dlab_hosted *hosted, int64_t meter, int64_t asked_at_ns, bool is_served);

/* --- For the core */

/* A server has crashed. */
void dlab_hosted_reset_pools(dlab_hosted *hosted, uint32_t server);
/* Write the table at the end of a run. */
int dlab_hosted_emit_pools(dlab_hosted *hosted);
void dlab_hosted_forget_pools(dlab_hosted *hosted);

#endif
