/* Is the result of a stream job true when it is called final? Events arrive out of order, and a watermark
 * decides when windows, joins and funnels stop waiting. The model counts what comes too late, what is revised
 * and what the state costs, lets the job crash, and compares its sink with a batch recomputation.
 *
 * The assumptions are described in stream_processor.h, the closed forms in theory.c.
 *
 * A default run takes about twice as long as a loop written for it (benchmarks/loops). That loop knows its
 * keys and windows, and counts in plain arrays. Here the log is also indexed by key, and lists, timers and
 * the batch runs serve every operator and up to 1e9 keys. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>

#include "engine/frame/overload.h"
#include "models/messaging/stream_processor/stream_processor.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "The job as it should be.", NULL, NULL)                                                  \
    X(WATERMARK_IS_MAX, "watermark_is_max", "The watermark is the largest timestamp seen, without any lag.", \
      "punctual_not_late", "event_rate=20 reps=3")                                                           \
    X(OFFSET_AND_STATE_SEPARATE, "offset_and_state_separate",                                                \
      "The offset is committed half an interval after each checkpoint of the state.", "equals_batch",        \
      "event_rate=20 crash_at=70 sink=transactional reps=3")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(STREAM_INVARIANTS);

typedef struct params {
    dlab_stream_params job;
    int32_t bug;
    dlab_stream_options options;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, job, dlab_stream_fields),
    DLAB_BUG_FIELD,
    DLAB_GROUP(params, options, dlab_stream_option_fields),
    DLAB_END,
};

typedef struct metrics {
    dlab_stream_metrics job;
    dlab_violations invariants;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, job, dlab_stream_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    const dlab_stream_bugs planted = { .no_lag = p->bug == BUG_WATERMARK_IS_MAX,
                                       .separate_offset = p->bug == BUG_OFFSET_AND_STATE_SEPARATE };
    return dlab_stream_run(&p->job, p->options, planted, &m->job, &m->invariants, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_stream_params *p = &((const params *)params_)->job;
    if (p->left_join && dlab_stream_by_retention(p, ((const params *)params_)->options))
        return dlab_fail(err, DLAB_ERANGE, "left_join needs join_rule = watermark, got retention");
    return dlab_stream_check(p, err) ? err->code : dlab_timeline_check(p->faults, 1, pool, err);
}

/* The job as its operator sees it. What passes a filter is again a Poisson stream, and a join by retention
 * has no watermark: there, a delay of at most join_before + lateness loses no pair. */
static dlab_stream_params equivalent(const params *all)
{
    dlab_stream_params p = all->job;
    p.event_rate *= 1 - dlab_stream_filtered(&p, all->options);
    if (dlab_stream_by_retention(&p, all->options)) p.watermark_lag = p.join_before;
    return p;
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const dlab_stream_params settings = equivalent(params_), *p = &settings;
    (void)pool;
    const double window = p->window_kind == STREAM_SESSION ? p->session_gap : p->window_size;
    return (dlab_time_scales){ .cycle = p->operation == STREAM_COUNT ? window + p->watermark_lag + p->lateness
                                                                     : 0 };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_stream_params settings = equivalent(params_), *p = &settings;
    (void)pool;
    const dlab_queue_load queue = { .subject = "process_rate",
                                    .utilisation = dlab_stream_volume(p) / (p->process_rate * p->duration) };
    dlab_warn_of_load(to, &queue,
                      "events arrive faster than process_rate, so the latency grows with duration");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_stream_params *p = &((const params *)params_)->job;
    const double key_rate = p->event_rate / (double)p->keys;
    double each = dlab_stream_on_grid(p) ? 4 : 10;
    (void)pool;
    if (p->operation == STREAM_COUNT && p->window_kind == STREAM_HOPPING)
        each += p->window_size / p->window_advance;
    if (p->operation == STREAM_COUNT && p->window_kind == STREAM_SLIDING)
        each += key_rate * fmin(p->window_size, p->duration) / 8;
    if (p->operation == STREAM_JOIN && p->join_by_key)
        each += 3 * key_rate * fmin(p->join_window + p->join_before, p->duration);
    return each * dlab_stream_volume(p);
}

static const char *const theory_columns[] = { "dropped_fraction", "behind_fraction", "windows_per_event",
                                              "join_completeness", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_stream_params p = equivalent(params_);
    const dlab_stream_theory exact = dlab_stream_expect(&p, ctx->pool);
    if (p.window_kind == STREAM_SESSION)
        dlab_explain_nan(ctx, "dropped_fraction", "operation = count with windows other than sessions");
    dlab_explain_nan(ctx,
                     p.window_kind == STREAM_SESSION ? "behind_fraction" : "dropped_fraction behind_fraction",
                     "operation = count, no idle or delayed partition, no idle_timeout, and a run that is "
                     "long against the delays, the lag and the window");
    dlab_explain_nan(ctx, "windows_per_event",
                     "operation = count with events in tumbling or hopping windows");
    dlab_explain_nan(ctx, "join_completeness",
                     "a join or funnel of journeys that drops and evicts next to nothing, without "
                     "join_by_key (a funnel: final_flush and an exponential step_gap)");
    const double known[] = { exact.dropped_fraction, exact.behind_fraction, exact.windows_per_event,
                             exact.join_completeness };
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = known[k];
    return DLAB_OK;
}

static const dlab_when conditions[] = {
    DLAB_WHEN("keys zipf", "operation = count|table_join or (operation = stream_join and join_by_key)"),
    DLAB_WHEN("idle_partition", "partitions > 1"),
    DLAB_WHEN("idle_timeout", "upon partitions > 1"),
    DLAB_WHEN("idle_from idle_for", "idle_partition"),
    DLAB_WHEN("idle_timeout", "watermark_rule = slowest_partition"),
    DLAB_WHEN("window_* session_gap filter_fraction", "operation = count"),
    DLAB_WHEN("window_size", "window_kind != session"),
    DLAB_WHEN("window_advance", "window_kind = hopping"),
    DLAB_WHEN("session_gap", "window_kind = session"),
    DLAB_WHEN("join_window conversion step_gap state_limit", "operation = stream_join|funnel"),
    DLAB_WHEN("join_before left_join join_by_key retain_both join_rule", "operation = stream_join"),
    DLAB_WHEN("retain_both", "join_rule = watermark"),
    DLAB_WHEN("watermark_rule watermark_lag idle_timeout",
              "operation != stream_join or join_rule = watermark"),
    DLAB_WHEN("funnel_steps", "operation = funnel"),
    DLAB_WHEN("table_rate versioned_table", "operation = table_join"),
    DLAB_WHEN("repartition", "partitions > 1 or shuffle_delay"),
    DLAB_WHEN("shuffle_delay", "repartition"),
    DLAB_WHEN("restart", "crash_rate or crash_at"),
    DLAB_WHEN("restore_rate", "crash_rate or crash_at or faults.kind = crash"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS_IN_RUN("equals_batch", "no state is evicted"),
    DLAB_GUARANTEES_END,
};

#define CRASHES "crash_rate or crash_at or faults"
static const dlab_when varying[] = {
    DLAB_WHEN_ALWAYS("results state_entries"),
    DLAB_WHEN("crashes", "crash_rate or faults"),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("events_replayed duplicates", CRASHES),
    DLAB_WHEN("duplicates", "sink = plain or bug != none"),
    DLAB_WHEN("mismatches", CRASHES " or state_limit or bug != none"),
    DLAB_WHEN("entries_evicted", "state_limit"),
    DLAB_WHEN("results_withheld", "not final_flush"),
    DLAB_WHEN("retractions",
              "lateness or trigger = every_update or window_kind = session or operation != count"),
    DLAB_WHEN("shuffled_bytes", "repartition and partitions > 1"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_stream_processor = {
    DLAB_DESCRIPTOR,
    .name = "messaging.stream_processor",
    .headline = "x=watermark_lag:0:10 y=dropped_fraction by=delay:exponential(2s)|exponential(5s) "
                "window_size=10 event_rate=100 keys=100 reps=3",
    .results_version = 2,
    .essentials = "watermark_lag delay window_size lateness operation event_rate",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency",
                                  .share = "unanswered",
                                  .what = "events are never read",
                                  .counted = "the results that appear" }),
    .failures = "violations mismatches duplicates wrong_fraction dropped_fraction results_withheld",
    .title = "Windows, watermarks and joins in event time",
    .doc = "A job reads events that arrive out of order from a partitioned log. It counts them in tumbling, "
           "hopping, sliding or session windows, joins them with a stream or a table, or follows a funnel. A "
           "watermark decides when results are written and when events are too late; late events retract and "
           "replace results. The job restores its checkpoint after a crash. Every run compares the sink with "
           "a batch recomputation.",
    .leaves_out =
        "the sliding windows that Kafka Streams starts after each event, its miscounts of sliding windows "
        "after late events, its separate clocks for the sides of a versioned table join, its left and outer "
        "joins of streams, chains of stateful operators, a separate watermark for each task, wrong "
        "timestamps, the duration of checkpoints, standby copies of the state, and replays that differ from "
        "the first pass",
    .rules = DLAB_RULES(
        { .text = "Each event goes to a random partition, and reaches it after an independent delay." },
        { .text = "The watermark is computed at every event, not at intervals." },
        { .text = "A window takes late events while it is open, and a closed session is not extended.",
          .when = "operation = count" },
        { .text = "The watermark sees only the events that pass the filter.", .when = "filter_fraction" }),
    .source =
        "Akidau et al., The Dataflow Model (VLDB 2015); Carbone et al., State Management in Apache Flink "
        "(VLDB 2017); documentation of Kafka Streams 4",
    .outputs = dlab_stream_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .fault_times = DLAB_FAULT_TIMES({ .time = "crash_at" }),
    .steps = steps,
    DLAB_THEORY,
    .course = "series.offered|throughput series.queue_length series.result_rate crash@crash_at",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("arrival_rate", "event_rate"), DLAB_OTHER_MEANING("delay")),
    .load = { .rates = "event_rate table_rate" },
};
