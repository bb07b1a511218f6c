/* What the descriptor, the simulation and the closed forms of the rate limiter share. See model.c. */
#ifndef DISTLAB_SERVICES_RATE_LIMITER_INTERNAL_H
#define DISTLAB_SERVICES_RATE_LIMITER_INTERNAL_H
#include <distlab/faults.h>
#include <distlab/intervals.h>
#include <distlab/keys.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#include "components/limiter/quota.h"
#include "engine/containers/ring.h"
#include "engine/scene/scene.h"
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
    dlab_ref faults;
    bool fail_open;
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

/* One limit, and what is observed of the requests admitted under it. */
typedef struct limit {
    dlab_quota quota;
    dlab_limiter single;
    double admitted, single_admitted;
    double over_rate;     /* backlog of a queue that drains at rate_limit */
    double over_envelope; /* the same at the envelope's rate */
    int64_t last;
    DLAB_RING(int64_t) recent; /* times of the admissions within the last rate_window */
} limit;

typedef struct simulation {
    const params *p;
    dlab_rate_limiter_bugs bugs;
    metrics *m;
    dlab_ctx *ctx;
    dlab_quota_params applied; /* with the planted bug, or the rate of a policy */
    dlab_envelope envelope;
    limit *limits;
    total *nodes, *tenants;
    dlab_zipf node_distribution, tenant_distribution;
    dlab_rng node_rng, tenant_rng;
    dlab_intervals intervals;
    load_row load;
    struct outages *outages; /* NULL: there are no faults */
    double pair_time;        /* with faults: measured time that ordered pairs of nodes can gossip */
    int64_t shown_turns;     /* of the gossip, that a scene has gone through */
    int64_t shown_until;     /* ns: time up to which a scene has the refills */
    int64_t shown_requests;  /* keys of the requests in a scene */
} simulation;

/* The nodes of a fault plan. A store comes last. */
static inline uint32_t fault_nodes(const params *p)
{
    return (uint32_t)p->quota.nodes + dlab_quota_has_store(&p->quota);
}

static inline int64_t limit_count(const params *p) { return p->per_tenant ? p->tenants : 1; }

static inline dlab_workload workload_of(const params *p)
{
    return dlab_open_workload(&p->workload, p->arrival_rate);
}

/* Simulate one run. */
int dlab_rate_limiter_run(const params *p, dlab_rate_limiter_bugs bugs, metrics *m, dlab_ctx *ctx);

/* Read the fault plan and set s->outages. Closing tells the plan when the run has ended. */
int dlab_rate_limiter_open_faults(simulation *s);
void dlab_rate_limiter_close_faults(simulation *s);

/* Begin and end the faults that are due by this time. */
int dlab_rate_limiter_advance_faults(simulation *s, int64_t now);

bool dlab_rate_limiter_is_down(const simulation *s, int64_t node);

/* The node that gets a request which is meant for `node`; -1: all nodes are down. */
int64_t dlab_rate_limiter_receiver(simulation *s, int64_t node);

/* scene.c: call these only while a scene is recorded. */
void dlab_rate_limiter_show_open(const simulation *s);
/* The turns of the gossip up to this time. Call it before the faults change. */
void dlab_rate_limiter_show_gossip(simulation *s, int64_t now);
/* The tokens that limiters have gained up to this time. Call it before a request or a fault changes them. */
void dlab_rate_limiter_show_refills(simulation *s, int64_t now);
/* A request has been decided. Its node is -1 if all nodes are down. */
void dlab_rate_limiter_show_request(simulation *s, int64_t now, const limit *l, int64_t meant, int64_t node,
                                    dlab_quota_decision d, bool by_single);

/* Warn if the warm-up is too short for limiters that start full. */
void dlab_rate_limiter_warn_of_start(const params *p, const dlab_pool *pool, dlab_warnings *to);

/* What the default lengths must cover, so that there is no such warning. */
dlab_time_scales dlab_rate_limiter_time_scales(const void *params, const dlab_pool *pool);

/* Set values[0] to the admitted rate and values[1] to the rejected share; NaN where no closed form holds. */
int dlab_rate_limiter_expect(const params *p, double *values, dlab_ctx *ctx);

#endif
