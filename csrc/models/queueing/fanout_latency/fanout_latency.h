/* A request that sends `fanout` calls at the same time and waits for `wait_for` of their replies. A call that
 * takes long may get a copy on another server (hedging); its latency is that of the first reply.
 *
 * Servers are idle (utilisation = 0: every call is a draw, and order statistics describe it exactly), or each
 * call goes to one of `replicas` servers with a queue of their own.
 *
 * Correlation. A request has a common latency C, drawn as any other. Each call, copies included, takes C with
 * probability sqrt(correlation) and a value of its own otherwise. So every call has the latency distribution
 * that was asked for, any two of a request have this correlation, and given C they are independent, which
 * keeps the order statistics exact.
 *
 * Sources: David and Nagaraja, Order Statistics (2003), chapter 2; Dean and Barroso, The Tail at Scale (CACM
 * 56(2), 2013) for hedged and tied requests; Nelson and Tantawi (IEEE Trans. Computers 37(6), 1988) for
 * queues that share their arrivals. */
#ifndef DISTLAB_QUEUEING_FANOUT_LATENCY_FANOUT_LATENCY_H
#define DISTLAB_QUEUEING_FANOUT_LATENCY_FANOUT_LATENCY_H
#include <distlab/model.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/scene/scene.h"

/* When the slower of a call and its copy is cancelled. */
#define DLAB_FANOUT_CANCELS(X)                                              \
    X(DLAB_CANCEL_NONE, "none")   /* never: both are served to the end */   \
    X(DLAB_CANCEL_REPLY, "reply") /* at the first reply, even in service */ \
    X(DLAB_CANCEL_START, "start") /* tied requests: when the other one starts */
enum { DLAB_FANOUT_CANCELS(DLAB_CODE) };

enum { DLAB_FANOUT_MAX = 100000, DLAB_FANOUT_REPLICAS_MAX = 10000 };

/* Parameters, as a model holds them: DLAB_GROUP(params, fanout, dlab_fanout_fields). */
typedef struct dlab_fanout_params {
    int64_t fanout, wait_for; /* wait_for 0: all */
    dlab_distribution service;
    double work, correlation;
    double utilisation;
    int64_t replicas, slow_replicas;
    double slow_factor;
    double hedge_after, hedge_quantile, hedge_budget; /* INFINITY: off */
    int32_t cancel;
    double cancel_delay;
    double deadline, slow_share;
    int64_t jobs;
    double warmup_fraction, interval;
    dlab_ref faults;
} dlab_fanout_params;

extern const dlab_field dlab_fanout_fields[];

typedef struct dlab_fanout_metrics {
    dlab_histogram latency, call_latency;
    dlab_ratio slow, success_ratio, completeness, straggling;
    dlab_ratio extra_load, server_time, busy, unanswered;
} dlab_fanout_metrics;

extern const dlab_field dlab_fanout_metric_fields[];

/* One call, or its copy; times count from the start of the request. */
#define DLAB_FANOUT_OUTCOMES(X) \
    X(DLAB_CALL_FIRST, "first") \
    X(DLAB_CALL_LATE, "late") X(DLAB_CALL_CANCELLED, "cancelled") X(DLAB_CALL_FAILED, "failed")
enum { DLAB_FANOUT_OUTCOMES(DLAB_CODE) };
typedef struct dlab_fanout_call {
    int64_t request, call, copy, server;
    double arrival, sent, start, end;
    int32_t outcome;
} dlab_fanout_call;
typedef struct dlab_fanout_interval {
    double time;
    dlab_ratio offered, success_ratio;
    dlab_histogram latency;
    int64_t nodes_up;
} dlab_fanout_interval;

/* What the series keeps of a request. */
typedef struct dlab_fanout_request {
    int64_t arrival, latency; /* ns; latency -1: too few of its calls got a reply */
} dlab_fanout_request;

enum { DLAB_FANOUT_CALLS_TABLE, DLAB_FANOUT_SERIES_TABLE };
extern const dlab_table dlab_fanout_outputs[];

/* One run: derived numbers, streams and where the results go. Times are whole nanoseconds. */
typedef struct dlab_fanout {
    const dlab_fanout_params *params;
    dlab_fanout_metrics *metrics;
    dlab_ctx *ctx;
    int64_t calls, needed; /* for each request: calls sent, and replies waited for */
    dlab_sampler service;
    int64_t work;        /* of each call, in addition to the service */
    double common_share; /* probability that a call takes the common latency */
    int64_t hedge_after; /* INT64_MAX: no copies */
    int64_t cancel_delay, deadline, slow_after;
    double tokens, tokens_max; /* copies that the budget allows now */
    dlab_rng choices;          /* for choosing replicas */
    /* Random streams for the service times of calls and of copies, for the common latency, and for choosing
     * which calls take the common latency. */
    dlab_rng call_rng, copy_rng, common_rng, correlation_rng;
    bool common_per_call, copies_are_free; /* planted bugs */
    dlab_fault_timeline *faults;
    dlab_fanout_request *requests; /* all requests of the run; NULL: there is no series */
    bool reports_calls;            /* the table of calls or a scene needs each call */
    /* For a scene: the time at which the current request to idle servers is shown to start, the latest end of
     * a call so far, and scratch space for sorting latencies. */
    int64_t shown_from, shown_until, *shown_latencies;
} dlab_fanout;

/* Record for a scene (scene.c): the servers, a call that has ended, and a request whose calls have all ended.
 * A latency of -1 means no reply; with too few replies the request fails `now`. */
DLAB_SCENE_CALL void dlab_fanout_show_open(dlab_fanout *fanout);
DLAB_SCENE_CALL void dlab_fanout_show_call(dlab_fanout *fanout, const dlab_fanout_call *call);
DLAB_SCENE_CALL void dlab_fanout_show_request(dlab_fanout *fanout, int64_t number, int64_t arrival,
                                              const int64_t *latencies, int64_t now);

/* Give a call that has ended to the table of calls and to the scene. */
int dlab_fanout_report_call(dlab_fanout *fanout, const dlab_fanout_call *call);

/* Prepare a run. */
int dlab_fanout_open(dlab_fanout *fanout, const dlab_fanout_params *settings, dlab_fanout_metrics *results,
                     dlab_ctx *ctx);

/* Draw the service times of all calls of the next request. `*common` receives the common latency, which
 * correlated calls share. */
void dlab_fanout_draw(dlab_fanout *fanout, int64_t *services, int64_t *common);

/* The service time of a copy. */
int64_t dlab_fanout_draw_copy(dlab_fanout *fanout, int64_t common);

/* A random replica for a call. */
int64_t dlab_fanout_choose(dlab_fanout *fanout);

/* A random replica for the copy of a call that went to `replica`. */
int64_t dlab_fanout_choose_other(dlab_fanout *fanout, int64_t replica);

/* The time that a call takes on this replica. */
int64_t dlab_fanout_slowed(const dlab_fanout *fanout, int64_t service, int64_t replica);

/* The size of the token bucket for copies. */
double dlab_fanout_budget(const dlab_fanout_params *settings);

/* Add the tokens that one request earns. */
void dlab_fanout_earn(dlab_fanout *fanout);

/* Take the token for one copy; false if there is none, and the copy is not sent. */
bool dlab_fanout_spend(dlab_fanout *fanout);

/* Count a request in the metrics, once the latencies of all its calls are known. */
void dlab_fanout_count(dlab_fanout *fanout, const int64_t *latencies);

/* Count a request of which only `replies` calls got a reply, with these latencies. */
void dlab_fanout_count_partial(dlab_fanout *fanout, const int64_t *latencies, int64_t replies);

/* Keep the arrival and latency of a request for the series, if that table is wanted. */
void dlab_fanout_note(dlab_fanout *fanout, int64_t number, int64_t arrival, const int64_t *latencies,
                      int64_t replies);

/* Emit the series, once all requests have been noted. */
int dlab_fanout_emit_series(dlab_fanout *fanout);

/* Run all requests on idle servers. */
int dlab_fanout_by_draws(dlab_fanout *fanout);

/* Run all requests on servers with queues, without copies. */
int dlab_fanout_by_recursion(dlab_fanout *fanout);

/* Run all requests on servers with queues, with copies or faults. */
int dlab_fanout_by_events(dlab_fanout *fanout);

/* Requests per second that keep the servers as busy as `utilisation` says, before copies. */
double dlab_fanout_rate(const dlab_fanout_params *settings, const dlab_pool *pool);

/* A quantile of the time that a single call without a copy takes on idle servers. */
double dlab_fanout_call_quantile(const dlab_fanout_params *settings, const dlab_pool *pool, double quantile);

/* The share of calls to idle servers that get a copy, without a budget. */
double dlab_fanout_copies(const dlab_fanout_params *settings, const dlab_pool *pool);

/* Closed forms, NaN where none holds, in the order of the theory columns. */
#define DLAB_FANOUT_EXACT(X) \
    X(latency_mean)          \
    X(latency_p50)           \
    X(latency_p90)           \
    X(latency_p95)           \
    X(latency_p99)           \
    X(latency_p999)          \
    X(call_latency_mean)     \
    X(call_latency_p50)      \
    X(call_latency_p99)      \
    X(call_latency_p999)     \
    X(slow)                  \
    X(success_ratio)         \
    X(completeness)          \
    X(straggling)            \
    X(extra_load)            \
    X(server_time)           \
    X(busy)
typedef struct dlab_fanout_theory {
#define X(column) double column;
    DLAB_FANOUT_EXACT(X)
#undef X
} dlab_fanout_theory;
int dlab_fanout_expect(const dlab_fanout_params *settings, dlab_fanout_theory *theory, dlab_ctx *ctx);

#endif
