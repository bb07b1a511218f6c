/* Equal servers, each with its own queue, behind one or more load balancers.
 *
 * At layer 7 a balancer picks a server for each request; at layer 4 for each connection, and it sees only
 * whether connections are accepted. Probes and the results of requests decide which servers get traffic; all
 * balancers share that verdict. A rolling update follows the rules of a Kubernetes Deployment.
 * Messages take no time, and a server finishes requests whose callers have given up.
 *
 * An attempt fails by a timeout, by an error that the server replies, by a rejection (the server is down or
 * full, and has not seen the request) or by a reset (it went down with the request). retry_untried and
 * ejection_trial follow NGINX (ngx_http_upstream.c); redispatch and retry_delay follow HAProxy (backend.c).
 *
 * Servers are numbered: first the initial ones, then the added ones, then the replacements. */
#ifndef DISTLAB_SERVICES_LOAD_BALANCER_LOAD_BALANCER_H
#define DISTLAB_SERVICES_LOAD_BALANCER_LOAD_BALANCER_H
#include <distlab/health.h>
#include <distlab/retry.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#define DLAB_LOAD_BALANCER_LAYERS(X) X(DLAB_LOAD_BALANCER_L7, "l7") X(DLAB_LOAD_BALANCER_L4, "l4")
#define DLAB_LOAD_BALANCER_UPDATES(X) \
    X(DLAB_LOAD_BALANCER_PERIODIC, "periodic") X(DLAB_LOAD_BALANCER_LAGGED, "lagged")
#define DLAB_LOAD_BALANCER_FAILURES(X)         \
    X(DLAB_LOAD_BALANCER_TIMEOUT, "timeout")   \
    X(DLAB_LOAD_BALANCER_ERROR, "error")       \
    X(DLAB_LOAD_BALANCER_REJECTED, "rejected") \
    X(DLAB_LOAD_BALANCER_RESET, "reset")

enum { DLAB_LOAD_BALANCER_FAILURES(DLAB_CODE) DLAB_LOAD_BALANCER_SUCCESS }; /* outcomes of an attempt */
enum { DLAB_LOAD_BALANCER_LAYERS(DLAB_CODE) };
enum { DLAB_LOAD_BALANCER_UPDATES(DLAB_CODE) };
enum {
    DLAB_LOAD_BALANCER_SERVERS,
    DLAB_LOAD_BALANCER_LOAD,
    DLAB_LOAD_BALANCER_SERVER_LOAD,
    DLAB_LOAD_BALANCER_EVENTS
}; /* output tables */

typedef struct dlab_load_balancer {
    double offered_load;
    dlab_workload workload;
    int64_t keys;
    double zipf;
    int64_t servers, workers, queue;
    dlab_distribution service;
    int64_t slow_servers;
    double slow_factor;
    dlab_balancing balancing;
    int64_t balancers;
    double info_delay;
    int32_t info_update;
    double timeout;
    int64_t max_attempts;
    bool retry_other_replica, retry_untried;
    uint32_t retry_on;
    int64_t redispatch;
    double retry_delay;
    int32_t layer;
    int64_t connections;
    double requests_per_connection, connection_age, proxy_cost;
    dlab_health_rule health;
    bool ejection_trial;
    double probe_loss;
    bool probe_queued;
    dlab_ref faults;
    int64_t failing_servers;
    double failing_probability, dependency_share, dependency_fails_at, dependency_outage;
    int64_t added_servers;
    double added_at, startup_time, cold_time, cold_factor;
    double rollout_at, max_surge, max_unavailable, min_ready_time, removal_delay, stop_delay, grace_period;
    double duration, warmup, interval;
    int64_t tail_length;
    int32_t retry;
} dlab_load_balancer;

typedef struct dlab_load_balancer_metrics {
    dlab_histogram latency;
    dlab_ratio success_ratio, goodput, attempts_per_request;
    double unavailability;
    dlab_ratio utilisation, queue_tail, slow_traffic, affinity;
    double imbalance, connection_imbalance, unconnected, picks_to_cover;
    dlab_ratio proxy_load, misrouted, unrouted;
    int64_t ejections, false_ejections;
    dlab_ratio time_to_eject, panic_share;
    int64_t serving_min, running_max;
    double rollout_duration;
    double mean_field_latency, mean_field_tail, pooled_latency;
    dlab_violations invariants;
    dlab_ratio unanswered;
} dlab_load_balancer_metrics;

/* Planted bugs that no parameter can express. */
typedef struct dlab_load_balancer_bugs {
    bool hash_by_address, ready_at_start;
} dlab_load_balancer_bugs;

extern const dlab_field dlab_load_balancer_fields[], dlab_load_balancer_metric_fields[];
extern const dlab_table dlab_load_balancer_outputs[];

/* Requests per second. */
static inline double dlab_load_balancer_rate(const dlab_load_balancer *p, const dlab_pool *pool)
{
    return p->offered_load * (double)(p->servers * p->workers) / dlab_distribution_mean(&p->service, pool);
}

static inline bool dlab_load_balancer_retries(const dlab_load_balancer *p, int32_t outcome)
{
    return (p->retry_on >> outcome & 1) != 0;
}

/* The number of servers over a whole run: initial ones, added ones and replacements. */
static inline int32_t dlab_load_balancer_slots(const dlab_load_balancer *p)
{
    return (int32_t)(p->servers + p->added_servers + (isinf(p->rollout_at) ? 0 : p->servers));
}

/* Check that the parameters fit together. */
int dlab_load_balancer_check(const dlab_load_balancer *p, const dlab_pool *pool, dlab_error *err);

/* Simulate one run. */
int dlab_load_balancer_run(const dlab_load_balancer *p, dlab_load_balancer_bugs bugs,
                           dlab_load_balancer_metrics *out, dlab_ctx *ctx);

/* The share by which the empty start lowers the mean wait, where each server is a queue of its own; else
 * 0. */
double dlab_load_balancer_shortfall(const dlab_load_balancer *p, const dlab_pool *pool);

/* Fill in the metrics that are formulas: the limit for many servers, and one common queue. */
void dlab_load_balancer_bounds(const dlab_load_balancer *p, const dlab_pool *pool,
                               dlab_load_balancer_metrics *out);

/* The expected results of a run, with the latency of the steady state; NaN where no closed form holds. */
typedef struct dlab_load_balancer_theory {
    double latency_mean, latency_p99, success_ratio, false_ejections, connection_imbalance, unconnected;
    double picks_to_cover;
} dlab_load_balancer_theory;

dlab_load_balancer_theory dlab_load_balancer_expect(const dlab_load_balancer *p, dlab_ctx *ctx);

/* Whether the parameters of this run have already caused a warning of overload. */
bool dlab_load_balancer_predicts_overload(const dlab_ctx *ctx);

#endif
