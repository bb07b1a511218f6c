/* From the calls that really happened to the traces that a back end stores.
 *
 *   trees.c    the truth: one tree of calls for each request, synthetic or from a graph of services
 *   hops.c     the context travels down a tree, and each service decides whether to record
 *   collect.c  recorded spans pass the export queue of their host, and a tail sampler
 *   score.c    what was stored is compared with the truth
 *   series.c   the course over time, to which each stage adds
 *   past.c     a fault by hand leaves the draws of earlier calls as they were
 *
 * Most requests are not sampled and keep their context, so they leave no span. Such a synthetic request makes
 * the same draws as any other, but is only counted.
 *
 * A long run of synthetic trees passes these stages in batches, so that it holds only the requests that are
 * under way. Tail sampling and the recording of a scene need all spans at once.
 *
 * As in OpenTelemetry, a call has two spans: a client span at the caller and a server span at the service.
 * The request itself has only the second. Tracing does not change the timing of the calls.
 *
 * A call to a crashed replica has no server span, and a crash loses the spans that are open at its replica.
 * Spans that have ended are exported all the same, as if an agent outside the process held the queue. */
#ifndef DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_PIPELINE_H
#define DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_PIPELINE_H
#include "models/observability/trace_pipeline/trace_context.h"
#include "components/call_graph/call_graph.h"
#include "engine/base/histogram_block.h"
#include "engine/containers/rows.h"
#include "engine/scene/scene.h"

enum { TRACE_PIPELINE_CALLS_MAX = 10000 };

#define TRACE_PIPELINE_SAMPLERS(X)               \
    X(TRACE_PIPELINE_HEAD, "head")               \
    X(TRACE_PIPELINE_CONSISTENT, "consistent")   \
    X(TRACE_PIPELINE_INDEPENDENT, "independent") \
    X(TRACE_PIPELINE_ADAPTIVE, "adaptive") X(TRACE_PIPELINE_TAIL, "tail")
enum { TRACE_PIPELINE_SAMPLERS(DLAB_CODE) };
#define TRACE_PIPELINE_LIBRARIES(X)      \
    X(TRACE_PIPELINE_RESTART, "restart") \
    X(TRACE_PIPELINE_SILENT, "silent")   \
    X(TRACE_PIPELINE_ZERO_ID, "zero_id") X(TRACE_PIPELINE_CLEAR_FLAG, "clear_flag")
enum { TRACE_PIPELINE_LIBRARIES(DLAB_CODE) };
#define TRACE_PIPELINE_RESTARTS(X) \
    X(TRACE_PIPELINE_SAMPLE, "sample") X(TRACE_PIPELINE_ALWAYS, "always") X(TRACE_PIPELINE_NEVER, "never")
enum { TRACE_PIPELINE_RESTARTS(DLAB_CODE) };
#define TRACE_PIPELINE_ROUTES(X) X(TRACE_PIPELINE_BY_TRACE, "trace_id") X(TRACE_PIPELINE_BY_HOST, "host")
enum { TRACE_PIPELINE_ROUTES(DLAB_CODE) };
#define TRACE_PIPELINE_SIDES(X) \
    X(TRACE_PIPELINE_CLIENT, "client") X(TRACE_PIPELINE_SERVER, "server") X(TRACE_PIPELINE_BOTH, "both")
enum { TRACE_PIPELINE_SIDES(DLAB_CODE) };
#define TRACE_PIPELINE_INVARIANTS(X) X(TRACE_PIPELINE_VALID_IDS, "valid_ids")
enum { TRACE_PIPELINE_NO_VIOLATION, TRACE_PIPELINE_INVARIANTS(DLAB_CODE) };

/* The system that is traced. */
typedef struct dlab_traced_system {
    dlab_workload workload;
    dlab_ref topology, faults;
    dlab_distribution service, delay;
    int64_t fanout;
    int32_t call_order;
} dlab_traced_system;

typedef struct dlab_trace_pipeline_params {
    int64_t jobs, depth;
    double error_share, async_share;
    dlab_distribution async_delay;
    double propagate, async_propagate, flag_loss, baggage, baggage_limit;
    int64_t old_services, old_first, id_bits;
    int32_t old_library, restart_policy, sampling, collector_routing;
    dlab_phrase traceparent, tracestate;
    double sample_rate, inner_sample_rate, target_traces, adapt_interval;
    int64_t export_queue, export_batch, collectors, buffer_traces;
    double export_interval, export_time, decision_wait, slow_trace, span_size, span_cost, clock_skew;
    bool skew_adjustment;
} dlab_trace_pipeline_params;

typedef struct dlab_trace_pipeline_metrics {
    dlab_ratio intact_ratio, complete_ratio, kept_ratio, whole_ratio, fragments, orphan_ratio;
    dlab_ratio errors_kept, any_error_kept, estimated_requests, hops;
    dlab_ratio stored_bytes, exported_bytes, header_bytes, baggage_bytes, baggage_reach, tracing_overhead;
    dlab_ratio dropped_spans, evicted_traces, late_spans;
    double buffer_peak;
    dlab_ratio path_error, culprit_found, inverted_calls, any_id_collision;
    int64_t id_collisions;
    dlab_ratio header_accepted, tracestate_entries;
    dlab_histogram latency, completion_time;
    dlab_violations invariants;
    dlab_ratio export_delay, full_batches;
} dlab_trace_pipeline_metrics;

/* A row of the output: what is stored of one call in one trace. */
typedef struct dlab_stored_call {
    dlab_graph_span call;
    int64_t request, caller, caller_replica, asynchronous;
    int32_t side;
    double critical_time, critical_seen;
} dlab_stored_call;

/* A row of the series. */
typedef struct trace_pipeline_interval {
    double time;
    dlab_ratio offered, throughput, intact_ratio, kept_ratio, complete_ratio, dropped_spans, success_ratio,
        latency_mean;
} trace_pipeline_interval;

enum { TRACE_PIPELINE_SPANS, TRACE_PIPELINE_SERIES }; /* output tables */

extern const dlab_field dlab_traced_system_fields[], dlab_trace_pipeline_fields[],
    dlab_trace_pipeline_metric_fields[];
extern const dlab_table dlab_trace_pipeline_outputs[], dlab_traced_topology;

typedef struct dlab_trace_pipeline_bugs {
    bool new_id_per_hop, zero_id_accepted;
} dlab_trace_pipeline_bugs;

/* A call. The calls of a request lie together, the request first and each call after its parent. */
typedef struct trace_pipeline_call {
    dlab_graph_span truth;
    dlab_traceparent context; /* of the server span */
    uint32_t up, host;        /* place of the parent in the request; number of the callee's host */
    uint32_t trace[2];        /* by side: number of the trace among those with a recorded span, from 1 */
    bool asynchronous, has_baggage, continued, new_trace, sampled;
    bool crashed; /* its replica crashed while it had the call */
    bool kept[2]; /* by side: recorded, and not lost so far */
} trace_pipeline_call;

typedef struct trace_pipeline_host {
    double offset;                 /* of its clock */
    double timer, free_at, pushed; /* of its exporter */
    double counted;                /* time up to which its waiting spans count in export_delay */
    size_t first, last;
    int64_t waiting;
} trace_pipeline_host;

/* What a call has drawn: the streams as it found them, and the label of the trace that it began, or 0. */
typedef struct trace_pipeline_draws {
    dlab_rng hop, id, sample;
    uint32_t label;
    bool asynchronous;
} trace_pipeline_draws;

typedef struct trace_pipeline_past {
    uint32_t faults; /* by hand, in this simulation */
    double until;    /* the time of the last one */
    bool rehearsal;  /* more of them follow, so nothing is measured */
    uint32_t last_label;
    DLAB_TYPED_ROWS(trace_pipeline_draws) calls; /* by span */
    DLAB_TYPED_ROWS(uint32_t) labels;            /* by trace */
} trace_pipeline_past;

/* For a scene: what becomes of a recorded span. A tail sampler holds it first. */
enum {
    TRACE_PIPELINE_DROPPED,
    TRACE_PIPELINE_HELD,
    TRACE_PIPELINE_STORED,
    TRACE_PIPELINE_DISCARDED,
    TRACE_PIPELINE_EVICTED,
    TRACE_PIPELINE_FATES
};
typedef struct trace_pipeline_note {
    double time;
    uint32_t trace;
    int32_t fate;
} trace_pipeline_note;

typedef struct tracing {
    const dlab_traced_system *system;
    const dlab_trace_pipeline_params *p;
    dlab_trace_pipeline_bugs bugs;
    dlab_trace_pipeline_metrics *m;
    dlab_ctx *ctx;
    dlab_rng hop_rng, id_rng, sample_rng;
    trace_pipeline_host *hosts; /* the first is the client */
    size_t host_count, largest, state_bytes;
    DLAB_TYPED_ROWS(trace_pipeline_call) calls; /* of requests with a recorded span */
    DLAB_TYPED_ROWS(uint64_t) ids;              /* of all traces, if they can collide */
    uint32_t traces;
    double exported_until; /* spans that ended before this time have passed their export queue */
    double rate, window_end, window_count; /* of the sampler at the root */
    double interval, series_end;           /* series_end: the latest time that was counted */
    DLAB_TYPED_ROWS(trace_pipeline_interval) series;
    trace_pipeline_past *past; /* NULL without faults by hand */
    DLAB_TYPED_ROWS(trace_pipeline_note) notes;
    bool follows_root; /* all hops are alike, and a service that gets the context obeys its flag */
    bool shown;        /* the latest request that the scene has recorded began within its window */
    dlab_histogram_block latencies, completion_times;
} tracing;

/* The number by which outputs and collectors know a trace. */
static inline uint32_t trace_pipeline_label(const tracing *t, uint32_t trace)
{
    return t->past != NULL ? t->past->labels.rows[trace - 1] : trace;
}

/* Will this request leave no span if its context reaches every service? The first may have a tracestate. */
static inline bool trace_pipeline_may_stay_unseen(const tracing *t, const trace_pipeline_call *root)
{
    return t->follows_root && !root->sampled && root->truth.trace != 1 && !dlab_recording(t->ctx);
}

static inline bool trace_pipeline_is_error(int32_t status)
{
    return status != DLAB_CALL_OK && status != DLAB_CALL_CANCELLED && status != DLAB_CALL_UNFINISHED;
}
static inline bool trace_pipeline_has_side(const trace_pipeline_call *c, int side)
{
    return side == TRACE_PIPELINE_CLIENT ? c->truth.parent != 0 : !isnan(c->truth.arrived);
}
static inline bool trace_pipeline_failed(const trace_pipeline_call *c, int side)
{
    return trace_pipeline_has_side(c, side) &&
           trace_pipeline_is_error(side == TRACE_PIPELINE_CLIENT ? c->truth.status : c->truth.outcome);
}

/* The number of calls in a synthetic tree, without the request itself. */
double dlab_trace_pipeline_hops(int64_t depth, int64_t fanout);

/* Make the hosts and the tree of each request, and hand each tree to dlab_trace_pipeline_propagate.
 * `past` is empty, and becomes t->past if it is needed. */
int dlab_trace_pipeline_trees(tracing *t, trace_pipeline_past *past);

/* Read the headers that come with the first request. */
void dlab_trace_pipeline_open(tracing *t);

/* Give a request its context, and decide whether its own span is recorded. */
void dlab_trace_pipeline_begin(tracing *t, trace_pipeline_call *root);

/* For a synthetic request without an error that may stay unseen: if its context reaches every service, count
 * it and return true; otherwise change nothing. Only its root is read. `last` is the time at which its last
 * service finished. */
bool dlab_trace_pipeline_passes_unseen(tracing *t, const trace_pipeline_call *root, size_t count,
                                       double last);

/* Send the context on from the root, and remember the request if any of its spans is recorded. */
int dlab_trace_pipeline_propagate(tracing *t, trace_pipeline_call *calls, size_t count);

/* Make space for the calls of `requests` more requests of this size, or refuse the setting as too large. */
int dlab_trace_pipeline_reserve(tracing *t, double requests, size_t calls_each);

/* Clear `kept` for the spans that export queues and collectors lose, among those that end before `until`. No
 * span of a later request may end before it. INFINITY: the run is over. */
int dlab_trace_pipeline_collect(tracing *t, double until);

/* Measure and emit what is kept of the first requests whose spans are all collected, and forget them. */
int dlab_trace_pipeline_score(tracing *t);

/* Collect and score the rest, and complete the metrics. */
int dlab_trace_pipeline_finish(tracing *t);

/* The row of the series for this time; NULL after an error, and from the second if nobody keeps the
 * series. */
trace_pipeline_interval *dlab_trace_pipeline_row(tracing *t, double time);
static inline trace_pipeline_interval *trace_pipeline_row_at(tracing *t, double time)
{
    return dlab_wants(t->ctx, TRACE_PIPELINE_SERIES) ? dlab_trace_pipeline_row(t, time) : NULL;
}

/* Emit the series, once all requests are scored. */
int dlab_trace_pipeline_emit_series(tracing *t);

/* With t->past: settle whether a call goes through a queue, set the streams before a call draws from them,
 * and label the traces of a request. */
void dlab_trace_pipeline_inherit_queue(tracing *t, trace_pipeline_call *c);
void dlab_trace_pipeline_inherit_streams(tracing *t, const trace_pipeline_call *c);
int dlab_trace_pipeline_inherit_labels(tracing *t, const trace_pipeline_call *calls, size_t count);

/* Record the scene: the services of a synthetic tree, a request, and the back end from all notes. */
void dlab_trace_pipeline_show_tree(tracing *t, const trace_pipeline_call *calls, size_t count);
void dlab_trace_pipeline_show_request(tracing *t, const trace_pipeline_call *calls, size_t count);
void dlab_trace_pipeline_note(tracing *t, double time, uint32_t trace, int32_t fate);
int dlab_trace_pipeline_show_back_end(tracing *t);

#endif
