/* The calls of nodes to the store under them. See shards.h.
 *
 * A call or its reply arises in the middle of a group's step, when no other group may take one. So it waits
 * in a queue until that group has paused, which takes no simulated time. */
#include "engine/containers/pool.h"
#include "models/lab/testbed/internal.h"

enum { PENDING_CALLS_FIRST = 16 };

static int queue_call(dlab_testbed_group *group, dlab_node_call *call)
{
    dlab_ctx *ctx = group->shards->ctx;
    group->port.has_output = true;
    if (dlab_ring_reserve(&group->shards->pending_calls, PENDING_CALLS_FIRST, &ctx->arena, &group->ctx->err))
        return group->ctx->err.code;
    *dlab_ring_push(&group->shards->pending_calls) = call;
    return DLAB_OK;
}

int dlab_testbed_begin_call(dlab_port *port, int64_t now, const dlab_access *access, const dlab_access *cause,
                            void *cookie)
{
    dlab_testbed_group *nodes = (dlab_testbed_group *)port;
    dlab_testbed_shards *shards = nodes->shards;
    (void)cause;
    if (shards->store == NULL || nodes != shards->groups)
        return dlab_fail(&nodes->ctx->err, DLAB_EINVAL, "model: a store on the test bed has nobody to call");
    dlab_node_call *call = dlab_free_chain_pop(&shards->free_calls, next);
    if (call == NULL) {
        call = dlab_alloc(nodes->ctx, 1, sizeof *call);
        if (call == NULL) return nodes->ctx->err.code;
        call->older = shards->newest_call;
        shards->newest_call = call;
    }
    const uint32_t store_shards = shards->count - 1;
    *call = (dlab_node_call){ .routed = { *access, 1 + access->key % store_shards },
                              .older = call->older,
                              .cookie = cookie,
                              .began = now };
    call->routed.access.key = access->key / store_shards;
    call->routed.access.deadline = now + port->longest_wait;
    return queue_call(nodes, call);
}

int dlab_testbed_end_call(dlab_testbed_group *group, int64_t now, dlab_node_call *call)
{
    call->has_ended = true;
    dlab_testbed_count_call(group->shards->port, call, now);
    return queue_call(group, call);
}
