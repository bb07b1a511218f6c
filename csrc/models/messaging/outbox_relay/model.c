/* Do a database and the systems that follow its events agree in the end? Writers publish their events
 * themselves (a dual write), or leave that to a relay that polls an outbox table or tails the log. The model
 * counts lost events, ghosts, duplicates and inversions, and compares source and sink at rest.
 *
 * The steps and the assumptions are described in outbox_relay.h, the closed forms in theory.c. */
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/real.h>

#include "engine/frame/overload.h"
#include "models/messaging/outbox_relay/outbox_relay.h"

#define BUGS(X)                                                                                        \
    X(NONE, "none", "The pipeline as it should be.", NULL, NULL)                                       \
    X(PUBLISH_THEN_COMMIT, "publish_then_commit",                                                      \
      "A writer with an outbox also publishes its event itself, before the commit.", "no_ghost",       \
      "step_crash=0.1 crashing=writer events=100 reps=3")                                              \
    X(POLL_BY_ID_GAP, "poll_by_id_gap",                                                                \
      "The relay polls for ids above the last one sent, and misses rows that commit late.",            \
      "source_equals_sink", "transaction_time=exponential(100ms) events=300 reps=3")                   \
    X(TWO_RELAYS_UNORDERED, "two_relays_unordered",                                                    \
      "Relays share the rows of the outbox without regard to their keys.", "key_order",                \
      "relay_workers=2 keys=10 events=100 reps=3")                                                     \
    X(SNAPSHOT_WITHOUT_POSITION, "snapshot_without_position",                                          \
      "The connector streams from where the log is at the end of its snapshot.", "source_equals_sink", \
      "pattern=log_tailing snapshot_mode=initial snapshot_rows=10000 events=100 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_outbox_params outbox;
    int32_t bug;
    double duration;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, outbox, dlab_outbox_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "events", .group = "Run", .low = 1, .high = 100),
    DLAB_END,
};

typedef struct metrics {
    dlab_outbox_metrics outbox;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, outbox, dlab_outbox_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_outbox_bugs planted = { .publishes_early = p->bug == BUG_PUBLISH_THEN_COMMIT,
                                       .polls_by_id = p->bug == BUG_POLL_BY_ID_GAP,
                                       .splits_by_id = p->bug == BUG_TWO_RELAYS_UNORDERED,
                                       .position_after_snapshot = p->bug == BUG_SNAPSHOT_WITHOUT_POSITION };
    return dlab_outbox_run(&p->outbox, planted, &((metrics *)metrics_)->outbox, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_outbox_params *p = &((const params *)params_)->outbox;
    return dlab_outbox_check(p, pool, err) ? err->code
                                           : dlab_timeline_check(p->faults, dlab_outbox_nodes(p), pool, err);
}

/* In a system, the publish is a call that leaves at the instant of the commit, and outlives its writer. */
static bool crashes_miss_the_gap(const dlab_outbox_params *p, const dlab_pool *pool)
{
    const bool of_writers = (p->crashing >> OUTBOX_WRITER & 1u) != 0;
    if (p->pattern != OUTBOX_DATABASE_FIRST || (of_writers && p->step_crash > 0)) return false;
    bool crashes = of_writers && p->crash_rate > 0;
    for (uint32_t k = 0; k < p->faults.count; k++) {
        const dlab_fault_row *rows = pool->tables[p->faults.table].rows;
        crashes |= rows[p->faults.first + k].kind == DLAB_FAULT_CRASH;
    }
    return crashes && dlab_distribution_mean(&p->broker_delay, pool) == 0;
}

/* Warn if the sink or the relays cannot keep up. A relay waits for the broker after each batch. */
static void warn_of_backlog(const dlab_outbox_params *p, const dlab_pool *pool, dlab_warnings *to)
{
    enum { BURST_EVENTS = 100 }; /* so few events are a burst, not a steady load */
    if (p->events <= BURST_EVENTS) return;
    const dlab_queue_load sink = { .subject = "tasks",
                                   .utilisation = p->event_rate * p->sink_time / (double)p->tasks };
    dlab_warn_of_load(
        to, &sink,
        "the sink gets %.3g times the rows that it can write, so sink_latency grows with events: raise tasks",
        sink.utilisation);
    if (p->pattern != OUTBOX_POLLING && p->pattern != OUTBOX_LOG_TAILING) return;
    const double relays = p->pattern == OUTBOX_POLLING ? (double)p->relay_workers : 1;
    const double batch_rate = p->event_rate / (double)p->batch / relays;
    double batch_time = dlab_distribution_mean(&p->broker_delay, pool);
    /* A polling relay also marks the batch as sent in its table. */
    if (p->pattern == OUTBOX_POLLING) batch_time += dlab_distribution_mean(&p->database_delay, pool);
    const dlab_queue_load relay = { .subject = "batch", .utilisation = batch_rate * batch_time };
    dlab_warn_of_load(
        to, &relay,
        "events arrive faster than they can be forwarded, so publish_latency grows with events: raise batch");
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_outbox_params *p = &((const params *)params_)->outbox;
    const double length = (double)p->snapshot_rows / p->snapshot_rate;
    const double end = dlab_outbox_changes_span(p, pool) + dlab_outbox_sure_time(p);
    const bool restarts = p->snapshot_mode == OUTBOX_INITIAL && (p->crashing >> OUTBOX_RELAY & 1u) != 0;
    if (p->snapshot_mode != OUTBOX_NEVER && length >= end && isfinite(p->drain_limit))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "drain_limit",
                        "the snapshot takes at least %.4g s, so the run ends before it: raise drain_limit",
                        length);
    /* If each crash restarts the snapshot, it takes (exp(rate * length) - 1) / rate on average. The run
     * should be five times as long. */
    if (restarts && p->crash_rate * length > dlab_log(1 + p->crash_rate * end / 5))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "crash_rate",
                        "each crash restarts the snapshot, so runs may end before it is "
                        "complete: set a longer drain_limit");
    if (crashes_miss_the_gap(p, pool))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "step_crash",
                        "a writer publishes at the instant of its commit, so no timed crash falls between "
                        "the two: step_crash shows what a dual write loses there");
    warn_of_backlog(p, pool, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_outbox_params *p = &((const params *)params_)->outbox;
    const double chunks =
        p->snapshot_mode == OUTBOX_NEVER ? 0 : (double)p->snapshot_rows / (double)p->chunk_rows;
    (void)pool;
    return 10 * (double)p->events + chunks * (1 + 3 * (double)p->tasks);
}

static const char *const theory_columns[] = { "divergent_fraction", "publish_latency_mean", "lost_events",
                                              "ghost_events",       "snapshot_time",        NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_outbox_theory exact = dlab_outbox_expect(&((const params *)params_)->outbox, ctx->pool);
    const bool calm =
        dlab_assume(ctx, ((const params *)params_)->outbox.faults.count == 0, NULL, "no faults");
    if (dlab_policy_is_own(((const params *)params_)->outbox.retry) && isnan(exact.ghost_events))
        dlab_assume(ctx, false, "lost_events ghost_events", "the built-in retry rule");
    dlab_explain_nan(ctx, "divergent_fraction",
                     "dual writes by two writers to a new key each time, with exponential delays, that "
                     "finish in time without errors, crashes, deletions or versions");
    dlab_explain_nan(ctx, "publish_latency",
                     "a relay that is ready for every poll and never fills a batch, without errors, crashes, "
                     "snapshots or log_retention");
    dlab_explain_nan(ctx, "lost_events ghost_events",
                     "a relay that skips nothing, or writers that finish in time without crashes, "
                     "client_retry or fault_limit");
    dlab_explain_nan(
        ctx, "snapshot_time",
        "one initial snapshot that ends well within drain_limit, disturbed only by a crash_rate");
    const double known[] = { exact.divergent_fraction, exact.publish_latency, exact.lost_events,
                             exact.ghost_events, exact.snapshot_time };
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = calm ? known[k] : NAN;
    return DLAB_OK;
}

#define DUAL_WRITE "pattern != polling|log_tailing"

/* At a low crash_rate or broker_error, most runs have no fault. What acts only on a fault therefore tests the
 * metrics. A value that can prevent a fault must apply anyway. */
#define HAD_FAULT "result.crashes or result.failed_requests"

static const dlab_when conditions[] = {
    DLAB_WHEN("writer_gap", "writers > 1"),
    DLAB_WHEN("delete_fraction", DUAL_WRITE
              " or not tombstones or snapshot_mode != never or log_retention or result.lost_events or "
              "result.divergent_keys or keep = progress"),
    DLAB_WHEN("retries", "retry = backoff"),
    DLAB_WHEN("retry_delay", "retry = backoff or client_retry or pattern = polling|log_tailing"),
    DLAB_WHEN("retry retries",
              "(" DUAL_WRITE
              " or bug = publish_then_commit) and (broker_error or reply_loss or faults.kind = crash)"),
    DLAB_WHEN("retry_delay", "result.failed_requests or (client_retry and result.crashes)"),
    DLAB_WHEN("client_retry", HAD_FAULT),
    DLAB_WHEN("poll_interval relay_workers", "pattern = polling"),
    DLAB_WHEN("batch", "pattern = polling|log_tailing"),
    DLAB_WHEN("cdc_* snapshot_* chunk_rows log_retention on_purge schema_*", "pattern = log_tailing"),
    DLAB_WHEN("snapshot_rows snapshot_rate chunk_rows", "snapshot_mode != never"),
    DLAB_WHEN("on_purge", "log_retention"),
    DLAB_WHEN("schema_every", "upon not schema_history"),
    DLAB_WHEN("schema_history", "schema_every"),
    DLAB_WHEN("offset_interval",
              "step_crash or faults or result.crashes or result.settled < 1 or keep = trace|progress or "
              "(crash_rate and offset_interval < 60s)"),
    DLAB_WHEN("sink", DUAL_WRITE
              " or snapshot_mode != never or result.duplicates or result.order_inversions or result.crashes"),
    DLAB_WHEN(
        "tasks",
        "sink_time or step_crash or faults or result.crashes or result.settled < 1 or keep = trace|progress"),
    DLAB_WHEN("tombstones", "delete_fraction"),
    DLAB_WHEN("crashing", "upon (step_crash or crash_rate)"),
    DLAB_WHEN("crash_rate step_crash", "crashing"),
    DLAB_WHEN("restart", "(crash_rate or step_crash or faults) and result.crashes"),
    DLAB_WHEN("stall_time", "step_stall"),
    DLAB_WHEN("fault_limit", "step_crash or step_stall or reply_loss or broker_error"),
    DLAB_WHEN("progress_interval", "keep = progress"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("*", "pattern = polling|log_tailing"),
    DLAB_NEEDS_IN_RUN("nothing_lost|source_equals_sink", "no purged log is skipped"),
    DLAB_NEEDS("source_equals_sink", "not delete_fraction or tombstones"),
    DLAB_NEEDS_IN_RUN("source_equals_sink",
                      "the pipeline has drained, no event is misread, and no second snapshot misses deletes"),
    DLAB_GUARANTEES_END,
};

#define CRASHES "faults or (crashing and (crash_rate or step_crash))"
#define STEPS_FAIL CRASHES " or broker_error or reply_loss"
static const dlab_when varying[] = {
    DLAB_WHEN("committed published",
              STEPS_FAIL " or step_stall or pattern = log_tailing or drain_limit < 86400s or bug != none"),
    DLAB_WHEN("lost_events", "(" DUAL_WRITE " and (" STEPS_FAIL ")) or log_retention or bug != none"),
    DLAB_WHEN("ghost_events", "pattern = broker_first|in_transaction or bug != none"),
    DLAB_WHEN("order_inversions", DUAL_WRITE " or bug != none"),
    DLAB_WHEN("duplicates", STEPS_FAIL " or log_retention or bug != none"),
    DLAB_WHEN("absorbed", "snapshot_mode = initial"),
    DLAB_WHEN("misread", "schema_every and not schema_history"),
    DLAB_WHEN("snapshots",
              "log_retention or (snapshot_mode != never and (" STEPS_FAIL " or drain_limit < 86400s))"),
    DLAB_WHEN("purges", "log_retention"),
    DLAB_WHEN("retention_needed", "pattern = log_tailing"),
    DLAB_WHEN("crashes", CRASHES),
    DLAB_WHEN("failed_requests", "broker_error or reply_loss or faults"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_outbox_relay = {
    DLAB_DESCRIPTOR,
    .name = "messaging.outbox_relay",
    .results_version = 1,
    .headline = "x=step_crash:0:0.05 y=divergent_fraction by=pattern:database_first|broker_first|polling "
                "crashing=writer reps=10",
    .essentials = "pattern broker_error step_crash poll_interval sink event_rate",
    .conditions = conditions,
    .varying = varying,
    .upsets = DLAB_WHENS(DLAB_WHEN(
        "crashes",
        "crash_rate and (crashing = sink or (crashing = relay and pattern = polling|log_tailing))")),
    .transients = DLAB_WHENS(DLAB_WHEN("*", "snapshot_mode != never")),
    .guarantees = guarantees,
    .failures = "violations lost_events ghost_events divergent_keys misread sink_duplicates regressions",
    .title = "Dual writes, the outbox and change data capture",
    .doc = "Changes go to a database, and their events through a broker to a sink. Writers publish the "
           "events themselves, or a relay polls an outbox table, or a connector copies the table and tails "
           "the log. Every process can crash before every step. To try all crash points, enumerate a few "
           "events with step_crash and fault_limit.",
    .leaves_out = "data loss inside the database or the broker, requests that arrive after their sender has "
                  "crashed, and connectors that publish in transactions",
    .rules = DLAB_RULES(
        { .text = "Each step changes one store atomically, and its reply takes no time." },
        { .text = "A process crashes only between its steps." },
        { .text = "After a crash, the connector sends again all events since the offset that it last stored.",
          .when = "pattern = log_tailing" }),
    .source = "Kleppmann, Designing Data-Intensive Applications (2017), chapter 11; Richardson, "
              "Microservices Patterns (2018), chapter 3; documentation of Debezium 3 and Kafka Connect 4",
    .outputs = dlab_outbox_tables,
    .bugs = bugs,
    .trace = &dlab_outbox_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .adapter = &dlab_outbox_adapter,
    DLAB_THEORY,
    .course = "progress.divergent_keys progress.backlog progress.sink_duplicates stall@?step_stall",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("events", "event_rate"),
                                      DLAB_ALIAS("arrival_rate", "event_rate"), DLAB_ATTEMPTS_ALIAS),
    .load = { .rates = "event_rate", .length = "events" },
};
