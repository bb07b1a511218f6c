/* See client_pool.h. */
#include "engine/sim/client_pool.h"

#include "engine/frame/load_changes.h"

dlab_client_pool *dlab_client_pool_open(const dlab_workload *workload, dlab_ctx *ctx)
{
    dlab_client_pool *pool = dlab_alloc(ctx, 1, sizeof *pool);
    if (pool == NULL) return NULL;
    pool->idle = workload->clients;
    return dlab_arrivals_open(&pool->arrivals, workload, ctx) ? NULL : pool;
}

int64_t dlab_client_pool_take(dlab_client_pool *pool, dlab_ctx *ctx)
{
    if (pool->gaps_left == 0) {
        /* This copy lags behind, so it must not change how far the run has planned its arrivals. */
        const double planned = ctx->load != NULL ? ctx->load->latest_arrival : 0;
        if (dlab_arrivals_fill(&pool->arrivals, ctx, pool->gaps, DLAB_CLIENT_POOL_GAPS)) return pool->due_ns;
        if (ctx->load != NULL) ctx->load->latest_arrival = planned;
        pool->gaps_left = DLAB_CLIENT_POOL_GAPS;
    }
    pool->due_ns = dlab_later(pool->due_ns, pool->gaps[DLAB_CLIENT_POOL_GAPS - pool->gaps_left--]);
    return pool->due_ns;
}
