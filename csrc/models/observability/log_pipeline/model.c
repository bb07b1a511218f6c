/* What do logs cost, and which lines are missing when you need them? Requests write lines, a sampler thins
 * them, an agent buffers them through the burst of an incident, and a store keeps and searches them.
 *
 * The steps and assumptions are in log_pipeline.h, the agent in agent.h, the closed forms in theory.c. */
#include <stdio.h>

#include "models/observability/log_pipeline/log_pipeline.h"

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The pipeline as it should be.", NULL, NULL)                                        \
    X(DROPPED_COUNTED_AS_SENT, "dropped_counted_as_sent",                                               \
      "The agent counts the lines that it loses as sent, and so reports no loss.", "conservation",      \
      "incident_start=10 log_source=socket agent_buffer=1e6 duration=20 reps=2")                        \
    X(SAMPLED_PER_LINE_NOT_PER_REQUEST, "sampled_per_line_not_per_request",                             \
      "The sampler decides for each line, so hardly any request is kept whole.", "theory.errors_whole", \
      "incident_start=10 keep_share=0.1 duration=20 reps=10")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_log_pipeline_params logs;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_log_pipeline_metrics logs;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, logs, dlab_log_pipeline_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, logs, dlab_log_pipeline_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_log_pipeline_bugs planted = { .drops_count_as_sent = p->bug == BUG_DROPPED_COUNTED_AS_SENT,
                                             .samples_lines =
                                                 p->bug == BUG_SAMPLED_PER_LINE_NOT_PER_REQUEST };
    return dlab_log_pipeline_run(&p->logs, planted, &((metrics *)metrics_)->logs, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_log_pipeline_check(&((const params *)params_)->logs, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_log_pipeline_params *p = &((const params *)params_)->logs;
    const double length = dlab_log_pipeline_length(p, pool);
    if (isfinite(p->backend_down_at) && p->backend_down_at >= length)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "backend_down_at", "the run ends before backend_down_at");
    if (p->feed.count == 0 && isfinite(p->incident_start) && p->incident_start >= length)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "incident_start",
                        "the run ends before the incident: raise duration, or set incident_start=None");
    const bool is_cut = p->incident_start < length && p->incident_start + p->incident_length > length;
    if (p->feed.count == 0 && is_cut && p->incident_length != LOG_INCIDENT_LENGTH)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "incident_length",
                        "the run ends %.4g s into the incident: raise duration", length - p->incident_start);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_log_pipeline_params *p = &((const params *)params_)->logs;
    return dlab_log_pipeline_requests(p, pool) + dlab_log_pipeline_length(p, pool);
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_log_pipeline_theory(&((const params *)params_)->logs, values, ctx);
}

static const dlab_when varying[] = {
    DLAB_WHEN("kept_line_share errors_whole errors_partial rare_key_kept lines_sampled_out",
              "keep_share < 1"),
    DLAB_WHEN("parse_failures silent_misses", "schema_drift"),
    DLAB_WHEN("lines_dropped", "log_source = socket or faults"),
    DLAB_WHEN("lines_rotated", "log_source = file"),
    DLAB_WHEN("lines_abandoned", "backend_down_at or faults"),
    DLAB_WHEN_NEVER("bytes_per_day stored_bytes query_time daily_cost break_even_queries leaks_per_day"),
    DLAB_WHEN_END,
};

const dlab_model dlab_observability_log_pipeline = {
    DLAB_DESCRIPTOR,
    .name = "observability.log_pipeline",
    .results_version = 1,
    .headline = "x=incident_error_ratio y=incident_loss by=keep_share:1|0.6|0.3 incident_start=10 reps=5",
    .essentials = "traffic keep_share incident_error_ratio agent_buffer agent_bandwidth store_layout",
    .varying = varying,
    .title = "Logs: what they cost and which lines go missing",
    .doc = "Requests write lines, which are sampled by line, request, key or outcome. An agent buffers them "
           "through an incident, and drops them or loses them with rotated files. The traffic is generated "
           "or comes from a table, such as the load of services.graph. Gives the lines lost by second, the "
           "effects of schema drift, leaks of personal data, and the time and cost of queries by scan, index "
           "or columns.",
    .leaves_out = "lines of different sizes, hosts with unequal load, duplicates after retries, and parsing: "
                  "a scene shows the text of the lines, but no result depends on it",
    .rules = DLAB_RULES(
        { .text = "Requests arrive at random (Poisson), and each writes all its lines at once." },
        { .text = "One host is simulated, and the volume and cost of all hosts follow from the rates." },
        { .text = "Logging never slows a request down: a full agent loses lines instead." }),
    .source = "Documentation of Fluent Bit (backpressure, tail, scheduling and retries) and of Kubernetes "
              "(logging architecture); Lindley, The Theory of Queues with a Single Server (1952)",
    .outputs = dlab_log_pipeline_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "incident_start", .length = "incident_length" },
                                    { .time = "backend_down_at" }),
    .steps = steps,
    .theory_columns = dlab_log_pipeline_theory_columns,
    .theory = theory,
    .failures = "violations lost_line_share incident_loss parse_failures silent_misses pii_leaked",
    .course = "timeline.written|lost|delivered timeline.buffered store_down@backend_down_at+backend_down_for",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "hosts")),
    .load = { .rates = "traffic" },
};
