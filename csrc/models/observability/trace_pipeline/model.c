/* What does distributed tracing show of what really happened? Requests cause trees of calls. Their context
 * can be lost on the way, samplers keep a part of the spans, queues and buffers overflow, and clocks
 * disagree. The model knows the true trees, and scores the stored traces against them.
 *
 * trace_pipeline.h describes the stages. */
#include <distlab/real.h>

#include "engine/sim/expected_arrivals.h"
#include "components/call_graph/system.h"
#include "engine/base/distribution_internal.h"
#include "engine/sim/whens.h"
#include "models/observability/trace_pipeline/trace_pipeline.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "The pipeline as it should be.", NULL, NULL)                                             \
    X(NEW_TRACE_ID_PER_HOP, "new_trace_id_per_hop",                                                          \
      "Every service makes a new trace id, not only a new span id.", "theory.intact_ratio",                  \
      "propagate=0.98 jobs=500 reps=10")                                                                     \
    X(ZERO_ID_ACCEPTED, "zero_id_accepted", "Services continue a trace whose id is all zeros.", "valid_ids", \
      "old_services=1 old_library=zero_id jobs=100")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_trace_pipeline_params tracing;
    dlab_traced_system system;
    double interval;
    int32_t bug;
    double duration;
} params;

typedef struct metrics {
    dlab_trace_pipeline_metrics tracing;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, tracing, dlab_trace_pipeline_fields),
    DLAB_GROUP(params, system, dlab_traced_system_fields),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 5, .low = 0.1, .high = 60, .group = "Measurement"),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "jobs", .group = "Requests", .low = 2, .high = 500),
    DLAB_END,
};

static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, tracing, dlab_trace_pipeline_metric_fields),
                                            DLAB_END };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    tracing t = { .system = &p->system,
                  .p = &p->tracing,
                  .m = &((metrics *)metrics_)->tracing,
                  .ctx = ctx,
                  .interval = p->interval,
                  .bugs = { .new_id_per_hop = p->bug == BUG_NEW_TRACE_ID_PER_HOP,
                            .zero_id_accepted = p->bug == BUG_ZERO_ID_ACCEPTED } };
    dlab_trace_pipeline_open(&t);
    trace_pipeline_past past = { 0 };
    if (!dlab_trace_pipeline_trees(&t, &past)) (void)dlab_trace_pipeline_finish(&t);
    dlab_rows_free(&past.calls, ctx->arena.memory);
    dlab_rows_free(&past.labels, ctx->arena.memory);
    dlab_rows_free(&t.calls, ctx->arena.memory);
    dlab_rows_free(&t.ids, ctx->arena.memory);
    dlab_rows_free(&t.notes, ctx->arena.memory);
    dlab_rows_free(&t.series, ctx->arena.memory);
    return ctx->err.code;
}

static double services_of(const params *p)
{
    const uint32_t rows = p->system.topology.count;
    return rows > 0 ? rows : dlab_trace_pipeline_hops(p->tracing.depth, p->system.fanout);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_trace_pipeline_params *p = &((const params *)params_)->tracing;
    const dlab_traced_system *s = &((const params *)params_)->system;
    const double services = services_of(params_);
    if (s->topology.count > 0) {
        const dlab_call_graph plain = { .services = pool->tables[s->topology.table].rows,
                                        .count = s->topology.count };
        if (dlab_graph_check_components(&plain, pool, err) ||
            dlab_call_graph_check_clients(plain.services, &s->workload, err))
            return err->code;
        if (dlab_call_graph_check(pool->tables[s->topology.table].rows, s->topology.count, s->faults, pool,
                                  err))
            return err->code;
    } else if (services > TRACE_PIPELINE_CALLS_MAX) {
        return dlab_fail(err, DLAB_EINVAL,
                         "depth = %lld and fanout = %lld give more than %d calls per request",
                         (long long)p->depth, (long long)s->fanout, TRACE_PIPELINE_CALLS_MAX);
    } else if (s->workload.load != DLAB_LOAD_OPEN ||
               dlab_faults_has(s->faults, pool, ~(1u << DLAB_FAULT_LOAD))) {
        return dlab_fail(err, DLAB_EINVAL, "faults, and any load other than open, need a topology");
    }
    if (p->old_services > 0 && (double)(p->old_first + p->old_services) > services)
        return dlab_fail(err, DLAB_EINVAL, "old_first + old_services = %lld is above the %.0f services",
                         (long long)(p->old_first + p->old_services), services);
    if (p->sampling == TRACE_PIPELINE_CONSISTENT && p->id_bits < 56)
        return dlab_fail(err, DLAB_EINVAL, "sampling = consistent needs id_bits of at least 56, got %lld",
                         (long long)p->id_bits);
    if (p->export_queue > 0 && p->export_batch > p->export_queue)
        return dlab_fail(err, DLAB_EINVAL, "export_batch = %lld is above export_queue = %lld",
                         (long long)p->export_batch, (long long)p->export_queue);
    return dlab_workload_check(&s->workload, pool, err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return (double)((const params *)params_)->tracing.jobs * (1 + services_of(params_));
}

static const char *const theory_columns[] = { "intact_ratio", "complete_ratio", "any_error_kept",
                                              "any_id_collision", NULL };

/* Is an export queue too large to overflow? A host has at most fanout + 1 spans of a request. */
static bool drops_nothing(const dlab_trace_pipeline_params *p, const dlab_traced_system *s)
{
    const double spans = (double)s->fanout + 1, batch = (double)p->export_batch;
    if (p->export_queue == 0 || spans * (double)p->jobs <= (double)p->export_queue) return true;
    return dlab_workload_is_steady(&s->workload) && p->export_queue >= 2 * p->export_batch &&
           4 * spans * (4 + s->workload.arrival_rate * p->export_time) < batch;
}

/* The hops of a synthetic tree fail independently, so all h of them work with probability q^h. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_trace_pipeline_params *p = &((const params *)params_)->tracing;
    const dlab_traced_system *s = &((const params *)params_)->system;
    const double hops = services_of(params_), n = (double)p->jobs, rate = p->sample_rate;
    const double inner = isfinite(p->inner_sample_rate) ? p->inner_sample_rate : rate;
    const double q =
        p->propagate +
        (isfinite(p->async_propagate) ? p->async_share * (p->async_propagate - p->propagate) : 0);
    for (int k = 0; k < 4; k++) values[k] = NAN;
    if (!dlab_assume(ctx, s->topology.count == 0 && p->old_services == 0 && p->traceparent.count == 0, NULL,
                     "a synthetic call tree without old_services or a given traceparent"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "any_id_collision",
                     "that every hop propagates the context, and ids of at most 64 bits with 50 times as "
                     "many values as traces");
    values[0] = dlab_pow(q, hops);
    const double ids = dlab_pow(2, (double)p->id_bits) - 1;
    /* The birthday problem, with two terms of the series of the logarithm. */
    if (q == 1 && p->id_bits <= 64 && n < ids / 50)
        values[3] = -expm1(-n * (n - 1) / (2 * ids) * (1 + (2 * n - 1) / (6 * ids)));
    if (!dlab_assume(ctx, drops_nothing(p, s), NULL,
                     "an export_queue that holds all spans of the run, or two batches that steady arrivals "
                     "are far from filling during an export"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "complete_ratio", "head, consistent or independent sampling");
    dlab_explain_nan(ctx, "any_error_kept", "head sampling whose decision reaches every hop");
    if (p->sampling == TRACE_PIPELINE_HEAD) values[1] = values[0] * rate * dlab_pow(1 - p->flag_loss, hops);
    if (p->sampling == TRACE_PIPELINE_CONSISTENT) values[1] = values[0] * fmin(rate, inner);
    if (p->sampling == TRACE_PIPELINE_INDEPENDENT) values[1] = values[0] * rate * dlab_pow(inner, hops);
    if (p->sampling == TRACE_PIPELINE_HEAD && q == 1 && (p->flag_loss == 0 || p->async_share == 0))
        values[2] = dlab_distribution_any(rate * p->error_share, n);
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("baggage_bytes", "baggage"),
    DLAB_WHEN("buffer_peak", "sampling = tail"),
    DLAB_WHEN("any_id_collision id_collisions", "id_bits <= 64 or bug != none"),
    DLAB_WHEN_END,
};

static double count_jobs(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_expected_arrivals(&p->system.workload, p->system.faults, pool, p->duration, err);
}

const dlab_model dlab_observability_trace_pipeline = {
    DLAB_DESCRIPTOR,
    .name = "observability.trace_pipeline",
    .results_version = 1,
    .headline = "x=propagate:0.9:1 y=intact_ratio by=depth:2|6|20 jobs=3000 reps=3",
    .essentials = "propagate sampling sample_rate depth fanout topology",
    .conditions = DLAB_WHENS(DLAB_WHEN_INSTEAD(
        "clients", "load = closed|paced|pooled or topology.state_per = caller or topology.limiter = own")),
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("latency completion_time", DLAB_LOAD_CHANGES)),
    .title = "Distributed tracing: propagation, sampling and the critical path",
    .doc =
        "Requests cause trees of calls, synthetic ones or those of a simulated graph of services. A W3C "
        "trace "
        "context travels with them and can get lost. Spans are sampled at the head or the tail, wait in "
        "export queues and carry the times of skewed clocks. The stored traces are scored against the truth. "
        "Faults need a topology, whose services are the nodes, as in services.graph.",
    .leaves_out = "span links, retries of exports, export queues that are lost in a crash, the delay that "
                  "tracing adds to requests, and the merging of traces whose ids collide",
    .rules = DLAB_RULES(
        { .text = "A call has two spans, one at the caller and one at the service." },
        { .text = "Each hop loses the trace context independently of the others.", .when = "propagate < 1" },
        { .text = "The sampler decides without knowing whether a request will be slow or fail.",
          .when = "sampling != tail" },
        { .text = "A crash loses the spans that are open at its replica.", .when = "faults" }),
    .source =
        "Sigelman et al., Dapper (2010); W3C Trace Context; OpenTelemetry specification and tail sampling "
        "processor; Zhang et al., CRISP (USENIX ATC 2022)",
    .outputs = dlab_trace_pipeline_outputs,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    DLAB_THEORY,
    .failures = "violations 1-intact_ratio dropped_spans evicted_traces orphan_ratio id_collisions",
    .course = "series.intact_ratio series.dropped_spans series.kept_ratio",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS_JOBS(count_jobs)),
    .load = { .rates = "arrival_rate", .when = "load = open|partly_open|pooled", .length = "jobs" },
};
