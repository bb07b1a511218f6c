/* From the calls that really happened to the traces that a back end stores.
 *
 *   trees.c    the truth: one tree of calls for each request, synthetic or from a graph of services
 *   hops.c     the context travels down a tree, and each service decides whether to record
 *   collect.c  recorded spans pass the export queue of their host, and a tail sampler
 *   score.c    what was stored is compared with the truth
 *
 * A long run of synthetic trees passes these stages in batches, so that it holds only the requests that are
 * under way. Tail sampling needs all spans at once.
 *
 * As in OpenTelemetry, a call has two spans: a client span at the caller and a server span at the service.
 * The request itself has only the second. Tracing does not change the timing of the calls. */
#ifndef DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_PIPELINE_H
#define DISTLAB_OBSERVABILITY_TRACE_PIPELINE_TRACE_PIPELINE_H
#include "models/observability/trace_pipeline/trace_context.h"
#include "components/call_graph/call_graph.h"

enum { TRACING_CALLS_MAX = 10000 };

#define TRACING_SAMPLERS(X)             \
    X(TRACING_HEAD, "head")             \
    X(TRACING_CONSISTENT, "consistent") \
    X(TRACING_INDEPENDENT, "independent") X(TRACING_ADAPTIVE, "adaptive") X(TRACING_TAIL, "tail")
enum { TRACING_SAMPLERS(DLAB_CODE) };
#define TRACING_LIBRARIES(X)      \
    X(TRACING_RESTART, "restart") \
    X(TRACING_SILENT, "silent") X(TRACING_ZERO_ID, "zero_id") X(TRACING_CLEAR_FLAG, "clear_flag")
enum { TRACING_LIBRARIES(DLAB_CODE) };
#define TRACING_RESTARTS(X) X(TRACING_SAMPLE, "sample") X(TRACING_ALWAYS, "always") X(TRACING_NEVER, "never")
enum { TRACING_RESTARTS(DLAB_CODE) };
#define TRACING_ROUTES(X) X(TRACING_BY_TRACE, "trace_id") X(TRACING_BY_HOST, "host")
enum { TRACING_ROUTES(DLAB_CODE) };
#define TRACING_SIDES(X) X(TRACING_CLIENT, "client") X(TRACING_SERVER, "server") X(TRACING_BOTH, "both")
enum { TRACING_SIDES(DLAB_CODE) };
#define TRACING_INVARIANTS(X) X(TRACING_VALID_IDS, "valid_ids")
enum { TRACING_NO_VIOLATION, TRACING_INVARIANTS(DLAB_CODE) };

/* The system that is traced. */
typedef struct dlab_traced_system {
    dlab_workload workload;
    dlab_ref topology, faults;
    dlab_distribution service, delay;
    int64_t fanout;
    int32_t call_order;
} dlab_traced_system;

typedef struct dlab_tracing_params {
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
} dlab_tracing_params;

typedef struct dlab_tracing_metrics {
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
} dlab_tracing_metrics;

/* A row of the output: what is stored of one call in one trace. */
typedef struct dlab_stored_call {
    dlab_graph_span call;
    int64_t request, caller, caller_replica, asynchronous;
    int32_t side;
    double critical_time, critical_seen;
} dlab_stored_call;

extern const dlab_field dlab_traced_system_fields[], dlab_tracing_fields[], dlab_tracing_metric_fields[];
extern const dlab_table dlab_tracing_outputs[], dlab_traced_topology;

typedef struct dlab_tracing_bugs {
    bool new_id_per_hop, zero_id_accepted;
} dlab_tracing_bugs;

/* A call. The calls of a request lie together, the request first and each call after its parent. */
typedef struct tracing_call {
    dlab_graph_span is;
    dlab_traceparent context; /* of the server span */
    uint32_t up, host;        /* place of the parent in the request; number of the callee's host */
    uint32_t trace[2];        /* by side: number of the trace among those with a recorded span, from 1 */
    bool asynchronous, has_baggage, continued, new_trace, sampled;
    bool kept[2]; /* by side: recorded, and not lost so far */
} tracing_call;

typedef struct tracing_host {
    double offset;                 /* of its clock */
    double timer, free_at, pushed; /* of its exporter */
    size_t first, last;
    int64_t waiting;
} tracing_host;

typedef struct tracing {
    const dlab_traced_system *system;
    const dlab_tracing_params *p;
    dlab_tracing_bugs bugs;
    dlab_tracing_metrics *m;
    dlab_ctx *ctx;
    dlab_rng hop_rng, id_rng, sample_rng;
    tracing_host *hosts; /* the first is the client */
    size_t host_count, largest, state_bytes;
    dlab_buffer calls, ids; /* of requests with a recorded span; of all traces, if they can collide */
    uint32_t traces;
    double exported_until; /* spans that ended before this time have passed their export queue */
    double rate, window_end, window_count; /* of the sampler at the root */
} tracing;

static inline bool tracing_is_error(int32_t status)
{
    return status != DLAB_CALL_OK && status != DLAB_CALL_CANCELLED && status != DLAB_CALL_UNFINISHED;
}
static inline bool tracing_has_side(const tracing_call *c, int side)
{
    return side == TRACING_CLIENT ? c->is.parent != 0 : !isnan(c->is.arrived);
}
static inline bool tracing_failed(const tracing_call *c, int side)
{
    return tracing_has_side(c, side) &&
           tracing_is_error(side == TRACING_CLIENT ? c->is.status : c->is.outcome);
}

/* The number of calls in a synthetic tree, without the request itself. */
double dlab_tracing_hops(int64_t depth, int64_t fanout);

/* Make the hosts and the tree of each request, and hand each tree to dlab_tracing_propagate. */
int dlab_tracing_trees(tracing *t);

/* Read the headers that come with the first request. */
void dlab_tracing_open(tracing *t);

/* Send the context through one request, and remember the request if any of its spans is recorded. */
int dlab_tracing_propagate(tracing *t, tracing_call *calls, size_t count);

/* Make room for the calls of `requests` more requests of this size, or refuse the setting as too large. */
int dlab_tracing_reserve(tracing *t, double requests, size_t calls_each);

/* Clear `kept` for the spans that export queues and collectors lose, among those that end before `until`. No
 * span of a later request may end before it. INFINITY: the run is over. */
int dlab_tracing_collect(tracing *t, double until);

/* Measure and emit what is kept of the first requests whose spans are all collected, and forget them. */
int dlab_tracing_score(tracing *t);

/* Collect and score the rest, and complete the metrics. */
int dlab_tracing_finish(tracing *t);

#endif
