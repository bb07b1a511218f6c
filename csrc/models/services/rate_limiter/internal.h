/* What the descriptor, the simulation and the closed forms of the rate limiter share. See model.c. */
#ifndef DISTLAB_SERVICES_RATE_LIMITER_INTERNAL_H
#define DISTLAB_SERVICES_RATE_LIMITER_INTERNAL_H
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#include "components/limiter/quota.h"
#include "engine/sim/open_workload.h"

#define RATE_LIMITER_INVARIANTS(X) X(WITHIN_ENVELOPE, "within_envelope")
enum { NOTHING_BROKEN, RATE_LIMITER_INVARIANTS(DLAB_CODE) };
enum { LOAD, NODES, TENANTS, DECISIONS }; /* output tables */

typedef struct params {
    dlab_quota_params quota;
    double arrival_rate;
    dlab_workload workload;
    double node_zipf, pinned_share;
    int64_t tenants;
    double tenant_zipf;
    bool per_tenant;
    double duration, warmup, interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio admitted, offered, rejected, overshoot, false_rejects;
    int64_t peak_admitted;
    double peak_burst;
    dlab_histogram added_latency;
    dlab_ratio message_rate;
    double fairness;
    dlab_violations invariants;
} metrics;

typedef struct load_row {
    double time;
    dlab_ratio admitted, offered;
} load_row;
typedef struct total {
    union {
        int64_t node, tenant;
    };
    dlab_ratio admitted, offered;
} total;
typedef struct decisions_row {
    double time;
    int64_t node, tenant;
    double wait;
} decisions_row;

typedef struct dlab_rate_limiter_bugs {
    bool refill_on_reject, window_edge;
} dlab_rate_limiter_bugs;

static inline int64_t limit_count(const params *p) { return p->per_tenant ? p->tenants : 1; }

static inline dlab_workload workload_of(const params *p)
{
    return dlab_open_workload(&p->workload, p->arrival_rate);
}

/* Simulate one run. */
int dlab_rate_limiter_run(const params *p, dlab_rate_limiter_bugs bugs, metrics *m, dlab_ctx *ctx);

/* Set values[0] to the admitted rate and values[1] to the rejected share; NaN where no closed form holds. */
int dlab_rate_limiter_expect(const params *p, double *values, dlab_ctx *ctx);

#endif
