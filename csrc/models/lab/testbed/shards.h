/* The groups of a design on the test bed's machines, as one dlab_server (<distlab/component.h>).
 *
 * Each group is a run of the design at a port of its own, and starts the next group when it begins to serve.
 * The last lets the test bed send its load. One group on all machines serves the test bed's own port.
 *
 * With the parameter `store`, group 0 is the user's nodes and takes the whole load. Group s + 1 is shard s of
 * the store, and takes their calls. */
#ifndef DISTLAB_TESTBED_SHARDS_H
#define DISTLAB_TESTBED_SHARDS_H
#include "engine/containers/heap.h"
#include "engine/containers/ring.h"
#include "models/lab/testbed/design.h"

/* What the server takes. The key in `access` is the one within the shard. */
typedef struct dlab_routed_access {
    dlab_access access;
    uint32_t shard;
} dlab_routed_access;

/* A call of nodes to their store. */
typedef struct dlab_node_call {
    dlab_routed_access routed;    /* first, so that a reply leads back to the call */
    struct dlab_node_call *next;  /* in the free chain */
    struct dlab_node_call *older; /* among all that were ever allocated */
    void *cookie;
    int64_t began;
    bool has_ended;
} dlab_node_call;

typedef struct dlab_testbed_group {
    dlab_port port; /* first, so that a callback leads back to the group */
    struct dlab_testbed_shards *shards;
    dlab_setup *setup;
    dlab_server server;
    dlab_ctx *ctx;     /* of its run */
    uint32_t position; /* in the heap */
} dlab_testbed_group;

/* The parameter `connections` for the clients of one group of the map. */
typedef struct dlab_connection_limit {
    int64_t idle;
    DLAB_RING(dlab_access *) waiting;
} dlab_connection_limit;

typedef struct dlab_testbed_shards {
    dlab_fleet fleet; /* its tenants are the groups */
    const dlab_testbed_design *design;
    const dlab_testbed_design *store;          /* NULL: there is none under the design */
    uint32_t first_shard;                      /* the group that is shard 0 */
    uint32_t loaded;                           /* the first so many groups take the test bed's requests */
    DLAB_RING(dlab_node_call *) pending_calls; /* that have begun or ended, and are yet to be passed on */
    dlab_node_call *free_calls, *newest_call;
    dlab_ctx *ctx;   /* the test bed's */
    dlab_port *port; /* likewise */
    uint32_t count;
    dlab_testbed_group *groups;
    dlab_setup_result *results;    /* by group, once they have run */
    uint32_t wanted;               /* tables of the design */
    dlab_heap_entry *heap;         /* the groups by their next events */
    dlab_connection_limit *limits; /* NULL: each group has enough */
    bool can_serve_waiting;        /* a connection has become idle while accesses wait for it */
    uintptr_t stack_start;
} dlab_testbed_shards;

/* Build the machines, and place the groups on them. */
int dlab_testbed_shards_open(dlab_testbed_shards *shards, const dlab_testbed_design *design,
                             const dlab_testbed_design *store, dlab_port *port, dlab_ctx *ctx);

/* Run all groups, which keep these tables. An error is in the test bed's context. */
int dlab_testbed_shards_run(dlab_testbed_shards *shards, uint32_t wanted);

/* Release the groups and their results. `shards` may be zeroed. */
void dlab_testbed_shards_close(dlab_testbed_shards *shards);

/* store_calls.c: the nodes make a call through their port, and a group of the store answers it. */
int dlab_testbed_begin_call(dlab_port *port, int64_t now, const dlab_access *access, const dlab_access *cause,
                            void *cookie);
int dlab_testbed_end_call(dlab_testbed_group *group, int64_t now, dlab_node_call *call);

/* shard_readings.c: add the functions that report on all groups together to their server. */
void dlab_testbed_add_readings(const dlab_testbed_shards *shards, dlab_server *server);

#endif
