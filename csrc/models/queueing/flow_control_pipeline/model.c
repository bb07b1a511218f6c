/* A source sends items through stages in a row, and some stage is slower than the source. Where do the items
 * wait, who loses them, and whose memory runs out first? That is decided by flow control: the rule that says
 * when a stage may hand an item to the next one (flow_control_pipeline.h).
 *
 * Assumptions: a stage has equal servers, and messages are neither lost nor reordered. Credits follow HTTP/2
 * (RFC 9113, section 5.2): they count what is on the way and not yet taken from the buffer, per stream and,
 * if wanted, for all together. A crashed stage returns the credits of the items that it loses, so no flow has
 * to be set up again, and an item in service keeps its server until it would have been done. */
#include <stdio.h>

#include "engine/sim/expected_arrivals.h"
#include "components/fault_timeline/speeds.h"
#include "engine/frame/overload.h"
#include "engine/sim/whens.h"
#include "engine/sim/open_workload.h"
#include "engine/sim/workload_time.h"
#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"

#define BUGS(X)                                                                                       \
    X(NONE, "none", "The pipeline as it should be.", NULL, NULL)                                      \
    X(CREDIT_RETURNED_ON_RECEIVE, "credit_returned_on_receive",                                       \
      "Credit is returned when an item arrives, not when it leaves the buffer.", "buffer_bounded",    \
      "mode=credits credits=8 arrival_rate=200 jobs=2000 reps=2")                                     \
    X(DROPPED_COUNTED_AS_SERVED, "dropped_counted_as_served", "Dropped items are counted as served.", \
      "items_conserved", "mode=drop_newest buffer=4 arrival_rate=200 jobs=2000 reps=2")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_flow_control flow;
    int32_t bug;
    double duration, warmup;
} params;
typedef struct metrics {
    dlab_flow_control_metrics flow;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, flow, dlab_flow_control_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "jobs", .group = "Measurement", .low = 10, .high = 1000),
    DLAB_WARMUP_FIELD(params, .high = 5),
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, flow, dlab_flow_control_metric_fields),
                                            DLAB_END };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    const dlab_flow_control_bugs planted = { .credit_on_receive =
                                                 settings->bug == BUG_CREDIT_RETURNED_ON_RECEIVE,
                                             .dropped_are_served =
                                                 settings->bug == BUG_DROPPED_COUNTED_AS_SERVED };
    return dlab_flow_control_run(&settings->flow, planted, &((metrics *)metrics_)->flow, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_flow_control_check(&((const params *)params_)->flow, pool, err);
}

static dlab_workload source_workload(const dlab_flow_control *pipeline)
{
    return dlab_open_workload(&pipeline->workload, pipeline->workload.arrival_rate);
}

/* Warn of overload. If a queue has no limit, the items that the slowest stage cannot handle pile up in it. */
static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warning_list)
{
    const dlab_flow_control *pipeline = &((const params *)params_)->flow;
    const double load = dlab_flow_control_load(pipeline, 0, pool);
    const dlab_queue_load queue = { .subject = "arrival_rate", .utilisation = load };
    dlab_warn_of_load(
        warning_list, &queue,
        "items arrive %.4g times as fast as the pipeline can take them: a queue without a limit keeps "
        "growing, and results depend on the length of the run",
        load);
    if (pipeline->faults.count == 0) return;
    const dlab_workload workload = source_workload(pipeline);
    const double until = dlab_workload_time_of(&workload, pool, (double)pipeline->jobs, 0);
    dlab_warn_of_lasting_slowness(warning_list, &queue, dlab_flow_control_load(pipeline, until, pool),
                                  "the pipeline");
}

static dlab_measured_time measured(const void *params_, const dlab_pool *pool)
{
    const dlab_flow_control *pipeline = &((const params *)params_)->flow;
    const dlab_workload workload = source_workload(pipeline);
    const double jobs = (double)pipeline->jobs;
    return (dlab_measured_time){ dlab_workload_time_of(&workload, pool, pipeline->warmup_fraction * jobs, 0),
                                 dlab_workload_time_of(&workload, pool, jobs, 0), "warmup_fraction" };
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_flow_control *pipeline = &((const params *)params_)->flow;
    (void)pool;
    return (double)pipeline->jobs *
           (1 + 2 * (double)(pipeline->per_stage.count > 0 ? pipeline->per_stage.count : pipeline->stages));
}

static const char *const theory_columns[] = { "throughput", "loss", "latency_mean", "in_system_mean", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    dlab_flow_control_theory exact;
    if (dlab_flow_control_exact(&((const params *)params_)->flow, &exact, ctx)) return ctx->err.code;
    values[0] = exact.throughput;
    values[1] = exact.loss;
    values[2] = exact.latency_mean;
    values[3] = exact.in_system_mean;
    return DLAB_OK;
}

#define LOSES "mode = drop_newest|drop_oldest or when_blocked = refuse or memory_limit or faults"

static const dlab_when varying[] = {
    DLAB_WHEN("loss", LOSES),
    DLAB_WHEN("success_ratio", "deadline or " LOSES),
    DLAB_WHEN("out_of_memory", "memory_limit"),
    DLAB_WHEN("unanswered", "faults.kind = pause or memory_limit"),
    DLAB_WHEN_END,
};

static double count_jobs(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_workload workload = source_workload(&settings->flow);
    return dlab_expected_arrivals(&workload, settings->flow.faults, pool, settings->duration, err);
}

static double find_warmup_share(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_workload workload = source_workload(&settings->flow);
    return dlab_expected_arrivals(&workload, settings->flow.faults, pool, settings->warmup, err) /
           (double)settings->flow.jobs;
}

const dlab_model dlab_queueing_flow_control_pipeline = {
    .name = "queueing.flow_control_pipeline",
    .headline = "x=buffer:1:100 y=latency_mean by=arrival_rate:80|150 mode=drop_newest jobs=20000 reps=5",
    .essentials = "mode buffer arrival_rate service stages credits",
    .results_version = 1,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("latency", DLAB_LOAD_CHANGES)),
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .share = "loss", .what = "items are lost", .counted = "the others" }),
    .title = "Stages with buffers and flow control: push, pull, credits, drops",
    .doc = "A source sends items through stages in a row. Each stage has servers and a buffer; flow control "
           "says when it is handed an item. Shows where items wait when one stage is too slow, what is lost, "
           "and when memory runs out.",
    .leaves_out = "lost messages, branches and joins",
    .rules =
        DLAB_RULES({ .text = "A stage serves its one buffer in order, and makes one item of each item." },
                   { .text = "Each stage draws an item's service time anew, whatever its size and the length "
                             "of the buffer." },
                   { .text = "A blocked server keeps its finished item, and does nothing else until the next "
                             "buffer has space.",
                     .when = "mode = block" },
                   { .text = "An item returns its credit when it leaves the buffer, before it is served.",
                     .when = "mode = credits" }),
    .source =
        "Reactive Streams 1.0.4 for request(n); RFC 9113, section 5.2, for credits; Hunt (Oper. Res. 4, "
        "1956) for blocking after service",
    .outputs = dlab_flow_control_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .measured = measured,
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .failures = "violations out_of_memory 1-success_ratio loss",
    .course = "occupancy.throughput occupancy.queue_length occupancy.lost",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS_JOBS(count_jobs),
                                      DLAB_WARMUP_IS_SHARE(find_warmup_share), DLAB_DELAY_ALIAS),
    .load = { .rates = "arrival_rate", .length = "jobs" },
};
