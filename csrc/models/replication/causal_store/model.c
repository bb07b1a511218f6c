/* A causally consistent store in several sites, in a world that fails: can a reply arrive before what it
 * answers?
 *
 * The protocol and its sources are in causal_store.h, what users do in run.h. The run is a trial
 * (distlab/trial.h): faults hit the sites and the links between them.
 *
 * How often does a reply overtake its post, if delays are exponential with mean m? The post reaches two sites
 * after X and Y. The reply leaves the first site at X + t and takes Z to reach the second. It arrives before
 * the post if Y > X + t + Z, which has probability exp(-t / m) E[exp(-X / m)] E[exp(-Z / m)] =
 * exp(-t / m) / 4. If one user writes both, X is 0, and the result is exp(-t / m) / 2.
 *
 * An operation is a request and two messages, so that faults can hit it and a trace can show it. */
#include <math.h>

#include <distlab/guarantee.h>
#include <distlab/session.h>
#include <distlab/trial.h>

#include "engine/frame/load_changes.h"
#include "models/replication/causal_store/run.h"
#include "engine/protocol/warmup.h"
#include "engine/scene/scene.h"

#define BUGS(X)                                                                                 \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                \
    X(DEPENDENCY_DROPPED_ON_READ, "dependency_dropped_on_read",                                 \
      "What a user has read is not among the dependencies of what they write.", "causal_order", \
      "duration=5 warmup=0")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_CAUSAL_STORE_INVARIANTS);

enum { TRACE_TABLE }; /* the first output table */

typedef struct params {
    dlab_causal_store_params store;
    dlab_causal_store_conversation_params conversation;
    dlab_distribution delay;
    double loss;
    int32_t ordering;
    dlab_fault_rates rates;
    dlab_ref faults;
    double duration, warmup, heal_time;
    bool check_history;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_causal_store_metrics conversation;
    dlab_trial_metrics trial;
    dlab_histogram write_latency;
    dlab_seen seen;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_causal_store_fields),
    DLAB_GROUP(params, conversation, dlab_causal_store_conversation_fields),
    DLAB_FIELD(params, delay, .is_assumption = true, DLAB_TIME, .text = "exponential(100ms)", .low = 1e-3,
               .high = 1, .group = "Network", .label = "Network delay",
               .doc = "One-way delay of a message between two sites."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .high = 0.1, .label = "Message loss",
               .doc = "Probability that such a message is lost."),
    DLAB_FIELD(params, ordering, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .label = "Message ordering",
               .doc = "Whether messages from one site to another keep their order. none: each takes its own "
                      "time; fifo: none arrives before an earlier one."),
    DLAB_GROUP(params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 20, .min = 1e-3, .max = 1e6, .low = 10, .high = 600,
               .log_scale = true, .group = "Run", .label = "Run length",
               .doc = "Simulated time in which conversations begin."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 2, .low = 0, .high = 10, .label = "Warm-up time",
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(params, heal_time, DLAB_SIMULATED, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 0, .high = 30,
               .label = "Fault-free time at the end",
               .doc = "Simulated time without faults after duration. When all writes have arrived, all sites "
                      "must hold the same values. None: until every measured message is visible everywhere."),
    DLAB_FIELD(params, check_history, .dflt = 1, .label = "History check",
               .doc = "Check what users saw: session guarantees, causality, and whether it is linearizable. "
                      "The history takes about 250 bytes of memory for each operation."),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 0.5, .low = 0.1, .high = 10),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("dependency", "mode != eventual"),
    DLAB_WHEN("op_timeout", "partial_factor < 1 or next_writer = traveller or faults or crash_rate or "
                            "pause_rate or keep = trace"),
    DLAB_WHEN("next_writer reads read_gap", "replies"),
    DLAB_WHEN("think_time", "replies or page = passing"),
    DLAB_WHEN("reads", "next_writer = reader"),
    DLAB_WHEN("read_gap", "mode != transactions"),
    DLAB_WHEN("ordering", "delay varies or faults"),
    DLAB_WHEN("crash_disk", "keep = trace"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, conversation, dlab_causal_store_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_FIELD(metrics, write_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Latency of writes."),
    DLAB_GROUP(metrics, seen, dlab_seen_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* --- A run */

static dlab_trial_params trial_params_of(const params *settings)
{
    return (dlab_trial_params){ .network = { .delay = settings->delay,
                                             .loss = settings->loss,
                                             .bandwidth = INFINITY,
                                             .link_queue = INFINITY,
                                             .ordering = settings->ordering },
                                .rates = settings->rates,
                                .faults = settings->faults,
                                .duration = settings->duration,
                                .warmup = settings->warmup,
                                .heal_time = isinf(settings->heal_time) ? 0 : settings->heal_time,
                                .stop_on_violation = true,
                                .check_history = settings->check_history };
}

/* Do the settings guarantee that no reply is shown before the message that it answers? With dependency=own,
 * the same user must write both. With explicit, the reply must be written at a site that has the message. */
static bool keeps_order(const params *settings)
{
    const int32_t kind = settings->store.dependency, writer = settings->conversation.next_writer;
    if (settings->store.mode == DLAB_CAUSAL_STORE_EVENTUAL) return false;
    return kind == DLAB_CAUSAL_STORE_FULL || kind == DLAB_CAUSAL_STORE_VECTOR ||
           (kind == DLAB_CAUSAL_STORE_OWN ? writer != DLAB_CAUSAL_STORE_BY_READER
                                          : writer != DLAB_CAUSAL_STORE_BY_TRAVELLER);
}

/* Can an operation take any time? A user's own site answers at once, unless it fetches the value or a fault
 * hits it. */
static bool may_wait(const params *settings)
{
    return settings->store.partial_factor < 1 ||
           settings->conversation.next_writer == DLAB_CAUSAL_STORE_BY_TRAVELLER ||
           settings->faults.count > 0 || settings->rates.crash_rate > 0 || settings->rates.pause_rate > 0 ||
           settings->rates.partition_rate > 0;
}

static int open_series(const params *settings, dlab_causal_store_driver *driver, dlab_ctx *ctx)
{
    if (!dlab_wants(ctx, DLAB_CAUSAL_STORE_SERIES_TABLE)) return DLAB_OK;
    driver->series = dlab_alloc(ctx, 1, sizeof *driver->series);
    if (driver->series == NULL) return ctx->err.code;
    return dlab_causal_store_series_open(
        driver->series, settings->interval,
        dlab_ns(settings->duration) + dlab_ns(trial_params_of(settings).heal_time), ctx);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    const dlab_trial_params trial_params = trial_params_of(settings);
    dlab_causal_store_size size;
    double conversations;
    const double growth = dlab_load_growth_of(settings->faults, ctx->pool, settings->duration).mean;
    (void)dlab_causal_store_driver_size(&settings->conversation, &settings->store,
                                        settings->duration * growth, &size, &conversations);
    dlab_causal_store store = dlab_causal_store_of(&settings->store, &size);
    store.bugs.drops_reads = settings->bug == BUG_DEPENDENCY_DROPPED_ON_READ;
    /* Sites need to persist their state only if they can crash. A traced run always persists, so that the
     * trace does not depend on whether a crash comes later. */
    store.persists = dlab_trial_has_crashes(&trial_params, ctx->pool) || dlab_wants(ctx, TRACE_TABLE);
    store.times_out =
        may_wait(settings) || dlab_wants(ctx, TRACE_TABLE) || dlab_recording(ctx) || ctx->chooser != NULL;
    if (!store.times_out && dlab_causal_store_hold_outside(&store, ctx)) return ctx->err.code;
    const dlab_core core = dlab_causal_store_core(&store);
    const dlab_client_rules rules = {
        .servers = store.sites, .clients = size.users, .keys = store.keys, .notes = DLAB_CAUSAL_STORE_INVOKES
    };
    dlab_causal_store_driver driver = { .params = &settings->conversation,
                                        .store = &store,
                                        .rules = &rules,
                                        .metrics = &measured->conversation,
                                        .delay = dlab_distribution_mean(&settings->delay, ctx->pool),
                                        .from = dlab_ns(settings->warmup),
                                        .until = dlab_ns(settings->duration),
                                        .healed_at = DLAB_NEVER,
                                        .conversations_max = (uint32_t)conversations,
                                        .guarantees = keeps_order(settings) };
    if (dlab_causal_store_driver_open(&driver, ctx) || open_series(settings, &driver, ctx))
        return ctx->err.code;
    store.messages = driver.messages;
    driver.reads_at_once = !store.times_out && driver.series == NULL;
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = store.sites,
                         .clients = &rules,
                         .watch = { .gap = INT64_MAX,
                                    .write_latency = &measured->write_latency,
                                    .seen = &measured->seen,
                                    .version_order = DLAB_VERSION_ORDER_SESSIONS },
                         .linearizable = -1,
                         .progress = -1,
                         .metrics = &measured->trial,
                         .violations = &measured->invariants,
                         .arg = &driver,
                         .begin = dlab_causal_store_driver_begin,
                         .on_output = dlab_causal_store_driver_output,
                         .on_event = dlab_causal_store_driver_event,
                         .after = driver.reads_at_once    ? dlab_causal_store_driver_read_at_once
                                  : driver.series != NULL ? dlab_causal_store_driver_after
                                                          : NULL,
                         .heal = dlab_causal_store_driver_heal,
                         .lacking = isinf(settings->heal_time) ? dlab_causal_store_driver_lacking : NULL,
                         .longest_wait = settings->store.retry_timeout,
                         .done = dlab_causal_store_driver_recovered,
                         .parks_timers = true,
                         .sparse_links = true,
                         .feeds_watch = true };
    driver.monitor = &trial.watch;
    int code = dlab_trial_run(&trial, ctx);
    if (code == DLAB_OK && driver.series != NULL)
        code = dlab_causal_store_series_close(driver.series, &trial.world);
    if (code == DLAB_OK) dlab_causal_store_driver_end(&driver, &trial.world);
    if (code == DLAB_OK && store.guarantees && measured->seen.causal.num > 0)
        dlab_world_break(&trial.world, DLAB_CAUSAL_STORE_CAUSAL_ORDER);
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_trial_params trial_params = trial_params_of(settings);
    dlab_causal_store_size size;
    double conversations;
    if (settings->conversation.replies >= settings->store.keys)
        return dlab_fail(err, DLAB_EINVAL, "a conversation with replies = %lld needs more than keys = %lld",
                         (long long)settings->conversation.replies, (long long)settings->store.keys);
    if (!dlab_causal_store_driver_size(&settings->conversation, &settings->store, settings->duration, &size,
                                       &conversations))
        return dlab_fail(
            err, DLAB_EINVAL, "arrival_rate = %g in %g s makes about %.3g messages; a run holds at most %d",
            settings->conversation.arrival_rate, settings->duration,
            conversations * (double)(1 + settings->conversation.replies), DLAB_CAUSAL_STORE_WRITES_MAX);
    if (!dlab_trial_keeps_disks(&trial_params, NULL, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "sites must not lose their disks: a site that forgets its own writes would number new "
            "ones like old ones, which the others know");
    return dlab_faults_check_plan(settings->faults, (uint32_t)settings->store.sites, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *settings = params_;
    (void)pool;
    dlab_warn_of_warmup(settings->warmup, settings->duration, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const double sites = (double)settings->store.sites, length = 1 + (double)settings->conversation.replies;
    (void)pool;
    return settings->duration * settings->conversation.arrival_rate *
           (length * (5 + 2 * sites) + 4 * length * (sites - 1) +
            4 * length * (double)settings->conversation.reads);
}

/* --- Theory */

static const char *const theory_columns[] = { "overtaken", "held_back", "orphans", "visibility_mean", NULL };

/* E[exp(-X / mean)]; NaN unless X is constant or exponential. */
static double decay(const dlab_distribution *distribution, double mean, const dlab_pool *pool)
{
    const double x = dlab_distribution_mean(distribution, pool) / mean;
    if (distribution->kind == DLAB_DIST_CONSTANT) return exp(-x);
    return distribution->kind == DLAB_DIST_EXPONENTIAL && distribution->shift == 0 ? 1 / (1 + x) : NAN;
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    const dlab_trial_params trial_params = trial_params_of(settings);
    const bool eventual = settings->store.mode == DLAB_CAUSAL_STORE_EVENTUAL,
               quiet = dlab_trial_is_quiet(&trial_params);
    const double mean = dlab_distribution_mean(&settings->delay, ctx->pool);
    /* A resent write can overtake its first copy. `once` says that the closed forms may ignore this. */
    const bool once = settings->delay.kind == DLAB_DIST_CONSTANT || settings->store.retry_timeout >= 8 * mean;
    dlab_assume(ctx, once || !eventual, "visibility",
                "a constant delay, or a retry_timeout of at least 8 mean delays");
    const bool plain = quiet && once && settings->store.sites > 2 && settings->conversation.replies == 1 &&
                       settings->store.partial_factor == 1 && settings->ordering == DLAB_ORDERING_NONE &&
                       settings->delay.kind == DLAB_DIST_EXPONENTIAL && settings->delay.shift == 0;
    const double first =
        plain ? decay(&settings->conversation.think_time, mean, ctx->pool) *
                    (settings->conversation.next_writer == DLAB_CAUSAL_STORE_BY_READER ? 0.25 : 0.5)
              : NAN;
    /* With explicit dependencies, a reply waits only for the message that it answers. */
    const bool waits = !eventual && settings->store.dependency == DLAB_CAUSAL_STORE_EXPLICIT;
    values[0] = eventual ? first
                : keeps_order(settings) && settings->store.sites > 2 && settings->conversation.replies > 0
                    ? 0
                    : NAN;
    values[1] = NAN;
    values[2] = NAN;
    values[3] = eventual && quiet && once && settings->ordering == DLAB_ORDERING_NONE ? mean : NAN;
    dlab_explain_nan(ctx, "visibility",
                     "mode = eventual over a network without faults, ordering, links or bandwidth");
    dlab_assume(ctx, waits && settings->conversation.next_writer != DLAB_CAUSAL_STORE_BY_TRAVELLER,
                "held_back", "explicit dependencies of users who do not travel");
    dlab_assume(
        ctx, settings->conversation.page == DLAB_CAUSAL_STORE_NOTIFIED && settings->store.partial_factor == 1,
        "orphans", "page = notified and partial_factor = 1");
    dlab_assume(ctx, eventual || keeps_order(settings), "overtaken orphans",
                "mode = eventual, or dependencies that include the answered message");
    if (settings->store.partial_factor < 1)
        dlab_explain_nan(ctx, "overtaken held_back", "partial_factor = 1");
    dlab_explain_nan(
        ctx, NULL,
        "more than two sites and one reply, an exponential delay without faults, ordering or early retries, "
        "and constant or exponential times of users");
    if (waits && settings->conversation.next_writer != DLAB_CAUSAL_STORE_BY_TRAVELLER) values[1] = first;
    if (settings->conversation.page == DLAB_CAUSAL_STORE_NOTIFIED && settings->store.partial_factor == 1)
        values[2] = eventual ? first * decay(&settings->conversation.read_gap, mean, ctx->pool) : values[0];
    return DLAB_OK;
}

/* --- Search */

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *settings = params_;
    dlab_causal_store like = { .params = settings->store };
    dlab_causal_store_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    like.bugs.drops_reads = settings->bug == BUG_DEPENDENCY_DROPPED_ON_READ;
    dlab_causal_store_search_target_open(search_target, &like);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const dlab_recipe recipes[] = {
    { "dependency_dropped_on_read", "strategy=breadth_first operations=3" },
    { NULL, NULL },
};

static bool shows_causes_first(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return keeps_order(params_);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS_THAT("causal_order", shows_causes_first,
                    "mode is not eventual, and dependency is full or vector, or own unless next_writer is "
                    "reader, or explicit unless next_writer is traveller"),
    DLAB_NEEDS("progress", "not loss and op_timeout >= 20*delay"),
    DLAB_GUARANTEES_END,
};

#define USERS_WAIT "partial_factor < 1 or next_writer = traveller or faults or crash_rate or pause_rate"
static const dlab_when varying[] = {
    DLAB_WHEN("overtaken", "mode = eventual or dependency = explicit|own or bug != none"),
    DLAB_WHEN("held_back buffering", "mode != eventual"),
    DLAB_WHEN("success_ratio latency read_latency write_latency", USERS_WAIT),
    DLAB_WHEN_END,
};

const dlab_model dlab_replication_causal_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.causal_store",
    .results_version = 2,
    .headline = "x=think_time:0.001:0.5 y=overtaken by=mode:eventual|causal check_history=false reps=6",
    .failures = "violations orphans overtaken causal read_your_writes 1-success_ratio",
    .essentials = "mode dependency sites delay think_time arrival_rate",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency write_latency", .what = "operations fail" }),
    .title = "A causal store: replies and what they answer",
    .doc =
        "Users in several sites post messages and answer them. Each site takes writes at once and sends them "
        "to the others, which show a write when it arrives, or when they have the writes that it depends on. "
        "The model measures how often a reply overtakes the message that it answers, how long writes are "
        "held back, and what their dependencies cost.",
    .leaves_out = "several servers in one site, and the time that disks take",
    .rules = DLAB_RULES(
        { .text = "Users stay beside their site, so a partition between sites does not cut them off from it.",
          .when = "partition_rate or faults" },
        { .text = "Each site sends its writes straight to all other sites, and none passes them on." },
        { .text = "Of two values of a key, the one with the higher Lamport time wins." },
        { .text = "Sites handle messages in no time, so they have no limit of throughput." }),
    .source =
        "Lloyd, Freedman, Kaminsky and Andersen, Don't Settle for Eventual: Scalable Causal Consistency "
        "for Wide-Area Storage with COPS (SOSP 2011); Bailis et al., The Potential Dangers of Causal "
        "Consistency and an Explicit Solution (SoCC 2012)",
    .outputs = dlab_causal_store_tables,
    .bugs = bugs,
    .trace = &dlab_causal_store_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "sites=2 keys=2 timeouts=0 operations=3 in_flight=6",
    .recipes = recipes,
    .course = "series.throughput series.writes_held series.visibility_p99",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("timeout", "op_timeout"), DLAB_ALIAS("nodes", "sites"),
                                      DLAB_OTHER_MEANING("arrival_rate")),
    .load = { .rates = "arrival_rate" },
};
