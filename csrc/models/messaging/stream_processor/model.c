/* Is the result of a stream job true when it is called final? Events arrive out of order, and a watermark
 * decides when windows, joins and funnels stop waiting. The model counts what comes too late, what is revised
 * and what the state costs, lets the job crash, and compares its sink with a batch recomputation.
 *
 * The assumptions are described in stream_processor.h, the closed forms in theory.c.
 *
 * A default run takes 3 to 4 times as long as a loop written for it (benchmarks/loops). That loop knows its
 * keys and windows, and counts in plain arrays. Here more than a third of the time goes into sorting the log
 * by arrival and by key, and a fifth into lists, timers and the batch runs, which serve every operator and up
 * to 1e9 keys. Most of the rest is drawing the events, above all their keys. */
#include <math.h>
#include <stdio.h>
#include <string.h>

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
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, job, dlab_stream_fields),
    DLAB_BUG_FIELD,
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
    return dlab_stream_run(&p->job, planted, &m->job, &m->invariants, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    (void)pool;
    return dlab_stream_check(&((const params *)params_)->job, err);
}

/* Does the parameter differ from its default? */
static bool is_set(const dlab_stream_params *p, const char *name)
{
    const dlab_field *f = dlab_stream_fields;
    while (strcmp(f->name, name) != 0) f++;
    if (f->type != DLAB_DISTRIBUTION) return dlab_field_number(f, p) != f->dflt;
    dlab_stream_params usual = *p;
    dlab_error err = { 0 };
    if (dlab_field_set_default(f, &usual, &err) != DLAB_OK) return false;
    const dlab_distribution *a = (const void *)((const char *)p + f->offset);
    const dlab_distribution *b = (const void *)((const char *)&usual + f->offset);
    return a->kind != b->kind || a->p[0] != b->p[0] || a->shift != b->shift;
}

static bool without_effect(const dlab_stream_params *p, char *text, size_t size)
{
    const bool count = p->operation == STREAM_COUNT, join = p->operation == STREAM_JOIN;
    const bool journeys = dlab_stream_has_journeys(p);
    const struct {
        const char *names[5];
        bool used;
        const char *unless;
    } rules[] = {
        { { "window_kind" }, count, "operation = count" },
        { { "window_size" },
          count && p->window_kind != STREAM_SESSION,
          "operation = count and window_kind is not session" },
        { { "window_advance" }, count && p->window_kind == STREAM_HOPPING, "window_kind = hopping" },
        { { "session_gap" }, count && p->window_kind == STREAM_SESSION, "window_kind = session" },
        { { "left_join", "join_by_key", "retain_both", "join_before" }, join, "operation = stream_join" },
        { { "join_window", "conversion", "step_gap" }, journeys, "operation = stream_join or funnel" },
        { { "funnel_steps" }, p->operation == STREAM_FUNNEL, "operation = funnel" },
        { { "versioned_table", "table_rate" }, p->operation == STREAM_TABLE_JOIN, "operation = table_join" },
        { { "keys", "zipf" },
          !journeys || (join && p->join_by_key),
          "operation = count or table_join, or a stream_join has join_by_key" },
        { { "idle_timeout" },
          p->watermark_rule == STREAM_SLOWEST && p->partitions > 1,
          "watermark_rule = slowest_partition and partitions > 1" },
        { { "idle_from", "idle_for" }, p->idle_partition, "idle_partition is set" },
        { { "shuffle_delay" }, p->repartition, "repartition is set" },
        { { "restart", "restore_rate" },
          p->crash_rate > 0 || isfinite(p->crash_at),
          "crash_rate or crash_at is set" },
    };
    for (size_t k = 0; k < sizeof rules / sizeof rules[0]; k++)
        for (const char *const *name = rules[k].names; !rules[k].used && *name != NULL; name++)
            if (is_set(p, *name))
                return snprintf(text, size, "%s has no effect unless %s", *name, rules[k].unless) > 0;
    return false;
}

static const char *advice(const dlab_stream_params *p)
{
    if (dlab_stream_volume(p) > p->process_rate * p->duration)
        return "events arrive faster than process_rate, so the latency grows with duration";
    if (dlab_stream_on_grid(p) && p->window_size + p->watermark_lag + p->lateness >= p->duration)
        return "no whole window expires before the input ends, so dropped_fraction is not measured: raise "
               "duration";
    return NULL;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const dlab_stream_params *p = &((const params *)params_)->job;
    const char *sentence = advice(p);
    (void)pool;
    if (without_effect(p, text, size)) return true;
    return sentence != NULL && snprintf(text, size, "%s", sentence) > 0;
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
    const dlab_stream_theory exact = dlab_stream_expect(&((const params *)params_)->job, ctx->pool);
    dlab_explain_nan(ctx, "dropped_fraction behind_fraction",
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

const dlab_model dlab_messaging_stream_processor = {
    DLAB_DESCRIPTOR,
    .name = "messaging.stream_processor",
    .headline = "x=watermark_lag:0:10 y=dropped_fraction event_rate=200",
    .title = "Windows, watermarks and joins in event time",
    .doc = "A job reads events that arrive out of order from a partitioned log. It counts them in tumbling, "
           "hopping, sliding or session windows, joins them with a stream or a table, or follows a funnel. A "
           "watermark decides when results are written and when events are too late; late events retract and "
           "replace results. The job restores its checkpoint after a crash. Every run compares the sink with "
           "a batch recomputation.",
    .leaves_out =
        "late events that Flink and Kafka Streams still add to an open session, "
        "chains of operators, a separate watermark for each task, wrong timestamps, the duration of "
        "checkpoints, standby copies of the state, and replays that differ from the first pass",
    .source =
        "Akidau et al., The Dataflow Model (VLDB 2015); Carbone et al., State Management in Apache Flink "
        "(VLDB 2017); documentation of Kafka Streams 4",
    .outputs = dlab_stream_tables,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_THEORY,
};
