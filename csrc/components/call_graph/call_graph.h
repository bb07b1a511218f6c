/* The inputs and outputs of a simulated graph of services that call each other. state.h describes the
 * simulation. */
#ifndef DISTLAB_CALL_GRAPH_CALL_GRAPH_H
#define DISTLAB_CALL_GRAPH_CALL_GRAPH_H
#include <distlab/admission.h>
#include <distlab/breaker.h>
#include <distlab/bulkhead.h>
#include <distlab/decision.h>
#include <distlab/dimmer.h>
#include <distlab/health.h>
#include <distlab/levels.h>
#include <distlab/limiter.h>
#include <distlab/scaler.h>
#include <distlab/vocabulary.h>
#include <distlab/faults.h>
#include <distlab/retry.h>
#include <distlab/workload.h>

/* A reply passes all its callers within one event, so the stack limits the number of services. */
enum { DLAB_SERVICES_MAX = 1024, DLAB_CALL_GRAPH_MAX = 50000, DLAB_REPLICAS_MAX = DLAB_BALANCER_HOSTS_MAX };

#define DLAB_SCOPES(X) X(DLAB_PER_SERVICE, "service") X(DLAB_PER_REPLICA, "replica")
enum { DLAB_SCOPES(DLAB_CODE) };
#define DLAB_STATE_OWNERS(X) X(DLAB_STATE_PER_SERVICE, "service") X(DLAB_STATE_PER_CALLER, "caller")
enum { DLAB_STATE_OWNERS(DLAB_CODE) };
#define DLAB_PROPAGATIONS(X) \
    X(DLAB_PROPAGATE_NONE, "none") X(DLAB_PROPAGATE_CHECK, "check") X(DLAB_PROPAGATE_CANCEL, "cancel")
enum { DLAB_PROPAGATIONS(DLAB_CODE) };
#define DLAB_RETRY_CAUSES(X)              \
    X(DLAB_RETRY_ON_TIMEOUT, "timeout")   \
    X(DLAB_RETRY_ON_ERROR, "error")       \
    X(DLAB_RETRY_ON_REJECTED, "rejected") \
    X(DLAB_RETRY_ON_REFUSED, "refused")
enum { DLAB_RETRY_CAUSES(DLAB_CODE) };
#define DLAB_PUSHBACKS(X) \
    X(DLAB_PUSHBACK_NONE, "none") X(DLAB_PUSHBACK_DELAY, "delay") X(DLAB_PUSHBACK_STOP, "stop")
enum { DLAB_PUSHBACKS(DLAB_CODE) };
#define DLAB_CALL_ORDERS(X) \
    X(DLAB_CALL_GRAPH_SEQUENTIAL, "sequential") X(DLAB_CALL_GRAPH_PARALLEL, "parallel")
enum { DLAB_CALL_ORDERS(DLAB_CODE) };
#define DLAB_AUDIENCES(X)      \
    X(DLAB_FOR_ALL, "all")     \
    X(DLAB_FOR_HIGH, "high")   \
    X(DLAB_FOR_LOW, "low")     \
    X(DLAB_FOR_READS, "reads") \
    X(DLAB_FOR_WRITES, "writes")
enum { DLAB_AUDIENCES(DLAB_CODE) };

#define DLAB_CALL_STATUSES(X)               \
    X(DLAB_CALL_OK, "ok")                   \
    X(DLAB_CALL_ERROR, "error")             \
    X(DLAB_CALL_TIMEOUT, "timeout")         \
    X(DLAB_CALL_REJECTED, "rejected")       \
    X(DLAB_CALL_UNAVAILABLE, "unavailable") \
    X(DLAB_CALL_REFUSED, "refused")         \
    X(DLAB_CALL_CANCELLED, "cancelled")     \
    X(DLAB_CALL_UNFINISHED, "unfinished")
enum { DLAB_CALL_STATUSES(DLAB_CODE) };

#define DLAB_GRAPH_CHANGES(X)                              \
    X(DLAB_GRAPH_FAULT_BEGINS, "fault_begins")             \
    X(DLAB_GRAPH_FAULT_ENDS, "fault_ends")                 \
    X(DLAB_GRAPH_BREAKER_OPENS, "breaker_opens")           \
    X(DLAB_GRAPH_BREAKER_HALF_OPENS, "breaker_half_opens") \
    X(DLAB_GRAPH_BREAKER_CLOSES, "breaker_closes")         \
    X(DLAB_GRAPH_EJECTED, "ejected")                       \
    X(DLAB_GRAPH_RESTORED, "restored")                     \
    X(DLAB_GRAPH_SCALED, "scaled")                         \
    X(DLAB_GRAPH_REPLICA_READY, "replica_ready")           \
    X(DLAB_GRAPH_CROWD, "crowd")                           \
    X(DLAB_GRAPH_INTERVENTION, "intervention")
enum { DLAB_GRAPH_CHANGES(DLAB_CODE) };

/* conservation: every request, attempt and worker is accounted for at the end.
 * at_most_once: a call that is not idempotent takes effect at most once.
 * in_time: no caller waits beyond its timeout, and no work begins after a deadline that was passed on.
 * healthy_replica_used: breakers per replica and shallow probes never exclude a faultless replica.
 * worker_held: a call at a blocking service has a worker until it replies.
 * work_accounted: workers spend the time that calls and rejections need.
 * components_intact: no component has violated an invariant of its own. */
#define DLAB_GRAPH_INVARIANTS(X)                               \
    X(DLAB_GRAPH_CONSERVATION, "conservation")                 \
    X(DLAB_GRAPH_AT_MOST_ONCE, "at_most_once")                 \
    X(DLAB_GRAPH_IN_TIME, "in_time")                           \
    X(DLAB_GRAPH_HEALTHY_REPLICA_USED, "healthy_replica_used") \
    X(DLAB_GRAPH_WORKER_HELD, "worker_held")                   \
    X(DLAB_GRAPH_WORK_ACCOUNTED, "work_accounted")             \
    X(DLAB_GRAPH_COMPONENTS_INTACT, "components_intact")
enum { DLAB_GRAPH_INTACT, DLAB_GRAPH_INVARIANTS(DLAB_CODE) };

/* The settings of one service and of the calls to it. They are parameters of the model and columns of its
 * topology. */
typedef struct dlab_service {
    int64_t workers, queue;
    dlab_distribution service;
    double timeout;
    dlab_retry retry;
    dlab_breaker breaker;
} dlab_service;

extern const dlab_field dlab_service_fields[];

/* Further settings of a service and of the calls to it. With the defaults, none of them has any effect. */
typedef struct dlab_service_options {
    dlab_slow_calls slow_calls;
    int32_t breaker_scope, deadline_propagation, pushback;
    uint32_t retry_on;
    double deadline, pushback_delay, hedge_after, hedge_budget;
    int64_t hedge_copies, wait_for, fanout;
    bool retry_other_replica, idempotent, hedge_cancel, blocking, optional;
    int32_t call_order, called_for, fault_scope;
    double call_probability, loss;
    dlab_distribution fallback, delay;
    int64_t replicas, slow_replicas, failing_replicas;
    double error_probability, slow_factor, failing_probability, leak_probability;
    dlab_balancing balancing;
    dlab_health_rule health;
    dlab_bulkhead bulkhead;
    dlab_throttle throttle;
    dlab_rate_limit limit;
    dlab_shed shed;
    dlab_dimmer dimmer;
    dlab_scaler scaler;
    int32_t state_per;
    double reconnect_backoff, reconnect_backoff_max; /* see connections.c */
    double inherent_share;                           /* see inherent_work.c */
    double contention, coherency;                    /* see contention.c */
} dlab_service_options;

/* Kinds of requests, and how they are measured. */
typedef struct dlab_request_options {
    double recovery_threshold, degraded_utility, span_sampling, low_priority_share, crowd_time;
    int64_t spans_max, crowd;
} dlab_request_options;

extern const dlab_field dlab_service_option_fields[], dlab_request_option_fields[];

/* Fallbacks that are copies of earlier answers; see copies.c. */
typedef struct dlab_fallback_copies {
    int64_t fallback_keys; /* 0: a fallback is always there */
    double fallback_max_age;
} dlab_fallback_copies;

extern const dlab_field dlab_fallback_copy_fields[];

/* The most replicas that the parameters of a service name. */
static inline int32_t dlab_replicas_max(const dlab_service_options *o)
{
    const bool grows = o->scaler.autoscaler != DLAB_SCALER_NONE && o->scaler.max_replicas > o->replicas;
    return (int32_t)(grows ? o->scaler.max_replicas : o->replicas);
}

/* The number of nodes that a service contributes to a fault plan. */
static inline uint32_t dlab_fault_nodes(const dlab_service_options *o)
{
    return o->fault_scope == DLAB_PER_REPLICA ? (uint32_t)o->replicas : 1;
}

/* A row of a topology. */
typedef struct dlab_service_row {
    dlab_name name;
    dlab_list calls;
    dlab_service is;
    dlab_service_options has;
    dlab_model_ref model; /* see system.h */
} dlab_service_row;

extern const dlab_table dlab_topology_table;

#define DLAB_GRAPH_SETTINGS(X)                   \
    X(DLAB_SET_ADMIT, "admit")                   \
    X(DLAB_SET_MAX_ATTEMPTS, "max_attempts")     \
    X(DLAB_SET_RETRY_SHARE, "retry_share")       \
    X(DLAB_SET_QUEUE, "queue")                   \
    X(DLAB_SET_REPLICAS, "replicas")             \
    X(DLAB_SET_EJECTION_SHARE, "ejection_share") \
    X(DLAB_SET_FEATURE_FLAG, "feature_flag")
enum { DLAB_GRAPH_SETTINGS(DLAB_CODE) };

/* A setting of a service that changes during the run. */
typedef struct dlab_intervention {
    double time;
    int32_t setting;
    dlab_list service;
    double value;
} dlab_intervention;

extern const dlab_table dlab_intervention_table;

/* What a run measures. */
typedef struct dlab_call_metrics {
    dlab_histogram latency;
    dlab_ratio offered, goodput, success_ratio, attempts_per_request, wasted_work, refused;
    dlab_ratio shed_ratio, timeout_ratio, error_ratio, high_success_ratio, low_success_ratio;
    dlab_ratio amplification, extra_load, saturation, degraded, completeness, utility, recovery_time,
        recovered;
    double replica_time;
    int64_t duplicates, breaker_openings, ejections;
    dlab_violations invariants;
    int64_t failed_attempts, queued_attempts;
    dlab_ratio unanswered;
} dlab_call_metrics;

extern const dlab_field dlab_call_metric_fields[];

/* Output tables, in the order of dlab_call_outputs. */
enum {
    DLAB_SERVICES_OUTPUT,
    DLAB_LOAD_OUTPUT,
    DLAB_SERVICE_LOAD_OUTPUT,
    DLAB_REPLICA_LOAD_OUTPUT,
    DLAB_TIMELINE_OUTPUT,
    DLAB_SPANS_OUTPUT,
    DLAB_USER_HISTORY_OUTPUT,
    DLAB_COMPONENTS_OUTPUT,
    DLAB_COMPONENT_ROWS_OUTPUT
};
extern const dlab_table dlab_call_outputs[];

/* Each service over the measured time. */
typedef struct dlab_service_total {
    int64_t service;
    dlab_ratio calls, rejected, utilisation;
    dlab_histogram latency;
    dlab_ratio errors, timeout_ratio, refused, amplification, calls_per_request, wait_mean;
    int64_t effects_lost, effects_duplicated, effects_out_of_order, effects_pending;
} dlab_service_total;

/* One interval of the time series: of the whole graph, of a service, and of a replica. */
typedef struct dlab_load_interval {
    double time;
    dlab_ratio offered, goodput, attempts;
    dlab_histogram latency;
    int64_t in_system;
    dlab_ratio failures, success_ratio, degraded, utility;
} dlab_load_interval;
typedef struct dlab_service_interval {
    double time;
    int64_t service;
    dlab_ratio calls, rejected;
    int64_t busy, queue_length, open_circuits, half_open_circuits;
    dlab_ratio errors;
    dlab_histogram latency;
    dlab_ratio utilisation;
    int64_t replicas, healthy;
    double concurrency_limit;
    dlab_ratio dimmer;
} dlab_service_interval;
typedef struct dlab_replica_interval {
    double time;
    int64_t instance, service, replica;
    dlab_ratio calls, errors, latency_mean, utilisation;
    int64_t busy, queue_length, healthy;
} dlab_replica_interval;

/* Rows of the timeline and of the traces. */
typedef struct dlab_graph_change {
    double time;
    int32_t event;
    int64_t service, replica, caller, value;
} dlab_graph_change;
typedef struct dlab_graph_span {
    int64_t trace, span, parent, service, replica, attempt, hedge, priority;
    double start, end, arrived, began, finished;
    int32_t status, outcome;
} dlab_graph_span;

/* Planted bugs, which the model describes. */
typedef struct dlab_graph_bugs {
    bool wait_forgotten, retry_non_idempotent, timeouts_inverted, breaker_shared_by_hosts, deep_health_check;
    bool retry_does_not_hold_worker, rejection_is_free, dimmer_saves_nothing;
} dlab_graph_bugs;

enum { DLAB_INSPECTED_JOBS = 1000 }; /* a run with fewer is meant for inspection, not for averages */

typedef struct dlab_call_graph {
    const dlab_workload *workload;
    const dlab_service_row *services; /* requests from outside go to row 0 */
    size_t count;
    int64_t requests, skip; /* skip: the first ones, which are not measured */
    double interval;        /* length of an interval of the time series, s */
    dlab_ref faults, interventions;
    const dlab_service_options *clients; /* call_order and wait_for of requests */
    dlab_request_options options;
    dlab_graph_bugs bugs;
    dlab_buffer *spans;   /* if not NULL, gets the rows of dlab_graph_span; the caller frees it */
    dlab_buffer *crashed; /* likewise, as int64_t: the numbers of the spans that a crash refused or ended */
    const struct dlab_graph_system *system; /* NULL: no service is a component */
    struct dlab_end_to_end *end_to_end;     /* needed with `system` */
    dlab_fallback_copies copies;
    double *oldest_fallback; /* needed with copies */
    bool load_is_judged;     /* the model warns of overload from its parameters, so the run does not */
} dlab_call_graph;

/* Do faults strike the replicas of this service one by one? They do if its fault_scope says so, or if the
 * plan names one of them, as in "db.0". */
bool dlab_fails_by_replica(const dlab_service_row *s, dlab_ref plan, const dlab_pool *pool);

/* Check that a plan's faults of single replicas make neither too many nodes nor another row ambiguous. */
int dlab_call_graph_check_replicas(const dlab_service_row *services, size_t count, dlab_ref plan,
                                   const dlab_pool *pool, dlab_error *err);

/* Check that the rows of a topology form a graph without cycles, and that their settings fit. */
int dlab_call_graph_check(const dlab_service_row *services, size_t count, dlab_ref faults,
                          const dlab_pool *pool, dlab_error *err);

/* Check that the clients are few enough, if each has its own state for the first service. */
int dlab_call_graph_check_clients(const dlab_service_row *first, const dlab_workload *workload,
                                  dlab_error *err);

/* Check that a graph can carry out the row of the plan that has this number. */
int dlab_call_graph_check_fault(const dlab_fault_row *row, uint32_t number, dlab_error *err);

/* Check that these services can carry out every row of a table of interventions. */
int dlab_interventions_check(const dlab_service_row *services, size_t count, dlab_ref plan,
                             const dlab_pool *pool, dlab_error *err);

int dlab_call_graph_run(const dlab_call_graph *graph, dlab_call_metrics *metrics, dlab_ctx *ctx);

/* The quantities and the functions for the `levels` of a model that runs one graph without components. */
enum { DLAB_GRAPH_QUEUE_LENGTH, DLAB_GRAPH_IN_SYSTEM };
dlab_look dlab_call_graph_look(const void *state, int quantity, int part);
void dlab_call_graph_reseed(void *state);

/* The chances of each service, and the words that come before its name. */
#define DLAB_GRAPH_CHANCES(X)                                           \
    X(DLAB_GRAPH_CHANCE_LOSS, "the loss of a message of")               \
    X(DLAB_GRAPH_CHANCE_ERROR, "an error of")                           \
    X(DLAB_GRAPH_CHANCE_CALL, "a call to")                              \
    X(DLAB_GRAPH_CHANCE_NO_CALL, "an omitted call to")                  \
    X(DLAB_GRAPH_CHANCE_LOW_PRIORITY, "a request of low priority to")   \
    X(DLAB_GRAPH_CHANCE_HIGH_PRIORITY, "a request of high priority to") \
    X(DLAB_GRAPH_CHANCE_WORK, "the rarest part of the service time of") \
    X(DLAB_GRAPH_CHANCE_DELAY, "the rarest part of the delay of")
enum { DLAB_GRAPH_CHANCES(DLAB_CODE) DLAB_GRAPH_CHANCES_OF_SERVICE };

#endif
