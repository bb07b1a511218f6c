/* What does it cost to keep events instead of state? Commands load an aggregate from a snapshot and the
 * events after it, and append with an expected version. Projections lag behind, and users read from them.
 * A process that holds its state in memory recovers from a checkpoint.
 *
 * The steps and the assumptions are described in event_store.h, the closed forms in theory.c. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "models/messaging/event_store/event_store.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                                \
    X(APPEND_WITHOUT_EXPECTED_VERSION, "append_without_expected_version",                                    \
      "An append succeeds even if the stream has changed since the command loaded it.", "fold_equals_state", \
      "aggregates=10 commands=300 reps=3")                                                                   \
    X(WAIT_FOR_LOADED_VERSION, "wait_for_loaded_version",                                                    \
      "A read waits for the version that its command loaded, not for the one that it wrote.",                \
      "read_your_writes", "read_source=wait_for_version commands=300 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_event_store_params store;
    int32_t bug;
    int64_t aggregates_per_read;
    double duration;
} params;

typedef struct metrics {
    dlab_event_store_metrics store;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_event_store_fields),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, aggregates_per_read, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100,
               .log_scale = true, .group = "Reads",
               .doc = "Number of aggregates whose total a read asks for, such as the accounts of one "
                      "customer. The last such group may be smaller. A projection has the total ready; "
                      "a read of the streams loads one after the other."),
    DLAB_DURATION_FIELD(params, "commands", .group = "Commands", .low = 2, .high = 60),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, store, dlab_event_store_metric_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_event_store_metrics *m = &((metrics *)metrics_)->store;
    const dlab_event_store_bugs planted = { .appends_unchecked =
                                                p->bug == BUG_APPEND_WITHOUT_EXPECTED_VERSION,
                                            .waits_for_loaded_version =
                                                p->bug == BUG_WAIT_FOR_LOADED_VERSION };
    if (dlab_event_store_run(&p->store, p->aggregates_per_read, planted, m, ctx)) return ctx->err.code;
    return dlab_event_store_recover(&p->store, m, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_event_store_params *p = &((const params *)params_)->store;
    return dlab_timeline_check(p->faults, 1 + p->projections, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    if (p->bug == BUG_WAIT_FOR_LOADED_VERSION && p->store.read_source != EVENT_STORE_WAIT_FOR_VERSION)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "bug",
                        "bug = wait_for_loaded_version has no effect unless read_source = wait_for_version");
    (void)pool;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_event_store_params *p = &((const params *)params_)->store;
    (void)pool;
    const double others =
        fmin((double)((const params *)params_)->aggregates_per_read, (double)p->aggregates) - 1;
    return (double)p->commands * (4 + others + 1 / (1 - p->reply_loss)) +
           (double)(p->aggregates / 8 + p->crashes);
}

static const char *const theory_columns[] = { EVENT_STORE_THEORY_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    dlab_explain_nan(ctx, "wasted_fraction lost_work", "crashes above 0");
    return dlab_event_store_theory(&((const params *)params_)->store, values, ctx);
}

static const dlab_when conditions[] = {
    DLAB_WHEN("zipf aggregates_per_read", "aggregates > 1"),
    DLAB_WHEN("timeout deduplicate", "upon reply_loss"),
    DLAB_WHEN("discard_snapshots snapshot_bytes", "snapshot_every"),
    DLAB_WHEN("upcast_time", "upcasters"),
    DLAB_WHEN("projection_order", "aggregates > 1 and (projection_lag varies or faults)"),
    DLAB_WHEN("wait_limit", "read_source = wait_for_version"),
    DLAB_WHEN("checkpoint_interval restart_time", "crashes"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("stored_once", "deduplicate"),
    DLAB_NEEDS("read_your_writes", "read_source != projection and not wait_limit"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN_ALWAYS("committed"),
    DLAB_WHEN_NEVER("young_interval best_interval"),
    DLAB_WHEN("duplicates", "reply_loss and not deduplicate"),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN("overdrafts", "bug != none"),
    DLAB_WHEN("divergent_fraction", "skip_probability or faults"),
    DLAB_WHEN("snapshots", "snapshot_every"),
    DLAB_WHEN("stale_fraction", "read_source != stream"),
    DLAB_WHEN("read_your_writes", "read_source = projection or wait_limit or bug != none"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_event_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "messaging.event_store",
    .results_version = 1,
    .headline = "x=snapshot_every:10:3000 y=load_latency_mean by=upcasters:0|2|5 "
                "initial_events=uniform(0,30000) commands=2000 aggregates=2000 zipf=0 crashes=0 reps=3",
    .essentials = "snapshot_every command_rate aggregates projection_lag read_source initial_events",
    .conditions = conditions,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("replayed load_latency latency read_latency",
                                       "not snapshot_every or discard_snapshots or upcasters"),
                             DLAB_WHEN("lag read_latency", "rebuild_in_place")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency", .what = "commands fail" }),
    .failures = "violations overdrafts duplicates divergent_fraction 1-success_ratio read_your_writes",
    .title = "Event sourcing, projections and checkpoints",
    .doc = "Commands load an aggregate from its snapshot and events, and append with an expected version. "
           "Projections apply the events later, and each user reads what they wrote. Shows load times, "
           "conflicts, storage, missed writes and the time of a rebuild. Beside this, a process takes "
           "checkpoints and crashes, which shows the work that is lost.",
    .leaves_out = "queueing for workers and disks, caches of aggregates, parallel loads, the effect of "
                  "faults on a rebuild, and the contents of old schemas (upcasting only takes time)",
    .rules = DLAB_RULES(
        { .text = "Commands arrive at random (Poisson), and each appends one event to one aggregate." },
        { .text = "Commands take no locks: one that finds a newer version at its append has a conflict." },
        { .text = "Snapshots are written in the background, and delay no command.",
          .when = "snapshot_every" }),
    .source = "Fowler, Event Sourcing (2005); Young, CACM 17(9) (1974); Daly, Future Generation Computer "
              "Systems 22(3) (2006); documentation of KurrentDB",
    .outputs = dlab_event_store_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .course = "series.offered|throughput series.queue_length series.conflict_fraction|stale_fraction",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("commands", "command_rate"),
                                      DLAB_ALIAS("arrival_rate", "command_rate"), DLAB_ATTEMPTS_ALIAS,
                                      DLAB_OTHER_MEANING("timeout")),
    .load = { .rates = "command_rate", .length = "commands" },
};
