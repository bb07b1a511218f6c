/* The clients of a pooled load: requests fall due as in an open load, and wait in order while all clients are
 * busy. Waiting requests are only counted. A second copy of the arrivals tells when each of them was due. */
#ifndef DISTLAB_SIM_CLIENT_POOL_H
#define DISTLAB_SIM_CLIENT_POOL_H
#include <distlab/workload.h>

enum { DLAB_CLIENT_POOL_GAPS = 64 };

typedef struct dlab_client_pool {
    int64_t idle, waiting; /* clients without a request, and requests without a client */
    int64_t due_ns;        /* of the request that was taken last */
    dlab_arrivals arrivals;
    int64_t gaps[DLAB_CLIENT_POOL_GAPS];
    int gaps_left;
} dlab_client_pool;

/* A pool whose clients are all idle; NULL with the context's error set. */
dlab_client_pool *dlab_client_pool_open(const dlab_workload *workload, dlab_ctx *ctx);

/* A request falls due. Returns whether a client sends it now; otherwise it waits. */
static inline bool dlab_client_pool_arrive(dlab_client_pool *pool)
{
    const bool is_sent = pool->idle > 0;
    pool->idle -= is_sent;
    pool->waiting += !is_sent;
    return is_sent;
}

/* The request of a client has ended. Returns whether that client sends a waiting one. */
static inline bool dlab_client_pool_release(dlab_client_pool *pool)
{
    const bool sends = pool->waiting > 0;
    pool->waiting -= sends;
    pool->idle += !sends;
    return sends;
}

/* The time at which the next request was due, in ns. Call this once for each request that is sent. */
int64_t dlab_client_pool_take(dlab_client_pool *pool, dlab_ctx *ctx);

#endif
