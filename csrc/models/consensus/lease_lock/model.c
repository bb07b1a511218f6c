/* A lock with a lease, and the resource that it protects. Clients update the resource one at a time. Each is
 * paused between its last check of the lease and its write, as by garbage collection. If the pause outlasts
 * the lease, the lock has a second holder, and the first holder's write destroys that holder's update unless
 * the resource checks fencing tokens.
 *
 * A client writes only if its own clock says that the lease is still valid, and after a think time it wants
 * the lock again. The fault plan numbers the stores first, then the clients, then the resource. The protocol
 * and its sources are in lease_lock.h, the closed form is in theory.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/trial.h>

#include "models/consensus/lease_lock/outputs.h"
#include "models/consensus/lease_lock/run.h"

#define LONG_TAILED_PAUSE "pause=lognormal(median=100ms,sigma=1.5)"
#define BUGS(X)                                                                                          \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                         \
    X(NO_FENCING, "no_fencing", "The resource ignores the tokens it is given.", "no_lost_update",        \
      "fencing=resource lease=1 renew=0.3 hold=1 " LONG_TAILED_PAUSE " reps=5")                          \
    X(TOKEN_CHECKED_BY_CLIENT, "token_checked_by_client",                                                \
      "The client compares tokens before it writes, instead of the resource.", "no_lost_update",         \
      "fencing=resource lease=1 renew=0.3 hold=1 " LONG_TAILED_PAUSE " reps=5")                          \
    X(RELEASE_WITHOUT_OWNER_CHECK, "release_without_owner_check",                                        \
      "A client that is late frees the lock of the next one: the store does not look whose lock it is.", \
      "lease_kept", "fencing=resource lease=1 renew=0.3 hold=1 " LONG_TAILED_PAUSE " reps=5")            \
    X(EXPIRY_ON_WALL_CLOCK, "expiry_on_wall_clock",                                                      \
      "The store ends leases by its wall clock, which may be set forward.", "lease_kept",                \
      "fencing=resource sync_interval=20 clock_error=20 reps=5")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_LEASE_LOCK_INVARIANTS);

typedef struct params {
    dlab_lease_lock_params lock;
    dlab_lease_lock_driver_params driver;
    dlab_distribution delay, resource_delay;
    double loss;
    dlab_clocks clocks;
    dlab_ref faults;
    double duration;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_lease_lock_metrics lock;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, lock, dlab_lease_lock_fields),
    DLAB_GROUP(params, driver, dlab_lease_lock_driver_fields),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1, .group = "Network",
               .label = "Network delay", .doc = "One-way delay of a message between a client and a store."),
    DLAB_FIELD(params, resource_delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 10,
               .label = "Network delay to the resource",
               .doc = "One-way delay of a message between a client and the resource."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .high = 0.1, .label = "Message loss",
               .doc = "Probability that a message is lost."),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 3600, .min = 1e-3, .max = 1e6, .low = 600, .high = 1e5,
               .log_scale = true, .group = "Run", .label = "Run length", .doc = "Simulated time."),
    DLAB_FIELD(params, interval, DLAB_READINGS_INTERVAL, .low = 1, .high = 600, .group = "Run",
               .label = "Series interval",
               .doc = "Length of one interval of the series. None: a hundredth of duration."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN(
        "lease_margin",
        "result.given_up or not result.holds or drift or loss or faults or delay varies or bug != none or "
        "lease_margin < 0.01"),
    DLAB_WHEN("recovery", "faults.kind = crash or keep = trace"),
    DLAB_WHEN("skew clock_error", "bug = expiry_on_wall_clock"),
    /* Clock synchronisation matters with drift too: it can be the last event, at which drifting clocks are
     * read and rounded. */
    DLAB_WHEN("sync_interval", "bug = expiry_on_wall_clock or drift"),
    DLAB_WHEN("skew", "sync_interval"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, lock, dlab_lease_lock_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static dlab_lease_lock lock_of(const params *settings)
{
    dlab_lease_lock lock = dlab_lease_lock_of(&settings->lock);
    lock.frees_for_anybody = settings->bug == BUG_RELEASE_WITHOUT_OWNER_CHECK;
    lock.expires_on_wall_clock = settings->bug == BUG_EXPIRY_ON_WALL_CLOCK;
    if (settings->bug == BUG_NO_FENCING) lock.params.fencing = DLAB_LEASE_LOCK_UNFENCED;
    if (settings->bug == BUG_TOKEN_CHECKED_BY_CLIENT) lock.params.fencing = DLAB_LEASE_LOCK_FENCED_BY_CLIENT;
    return lock;
}

/* The core's config: the lock, followed by the driver that samples work times. */
typedef struct core_config {
    dlab_lease_lock lock;
    dlab_lease_lock_driver *driver;
} core_config;

static void step_through_driver(const dlab_core *core, uint32_t node, void *state, const dlab_input *input,
                                dlab_outputs *out)
{
    dlab_lease_lock_driver_step(((const core_config *)core->config)->driver, node, state, input, out);
}

/* Give the links of the resource their own delay. */
static int set_resource_delay(void *arg, dlab_world *world)
{
    const dlab_lease_lock_driver *driver = arg;
    return dlab_net_set_delay(&world->net, dlab_lease_lock_resource(driver->lock),
                              &((const params *)world->ctx->params)->resource_delay);
}

/* A generous time, in s, in which the lock passes to another client. */
static double longest_turn(const params *settings, const dlab_pool *pool)
{
    const double means_per_turn = 10;
    double busy = dlab_distribution_mean(&settings->driver.hold, pool);
    if (settings->driver.pause.kind >= 0) busy += dlab_distribution_mean(&settings->driver.pause, pool);
    return settings->lock.lease + means_per_turn * busy;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    dlab_lease_lock_driver driver = { .params = &settings->driver, .metrics = &measured->lock };
    const core_config config = { .lock = lock_of(settings), .driver = &driver };
    driver.lock = &config.lock;
    if (dlab_lease_lock_driver_open(&driver, ctx)) return ctx->err.code;
    dlab_core core = dlab_lease_lock_core(&config.lock);
    core.step = step_through_driver;
    const dlab_trial_params trial_params = { .network = { .delay = settings->delay,
                                                          .loss = settings->loss,
                                                          .bandwidth = INFINITY,
                                                          .link_queue = INFINITY },
                                             .clocks = settings->clocks,
                                             .faults = settings->faults,
                                             .duration = settings->duration };
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = core.nodes,
                         .leases = { .first_holder = config.lock.stores,
                                     .holders = config.lock.clients,
                                     .grantors = config.lock.stores },
                         .linearizable = -1,
                         .progress = -1,
                         .violations = &measured->invariants,
                         .arg = &driver,
                         .begin = set_resource_delay,
                         .on_output = dlab_lease_lock_driver_output,
                         .on_event = dlab_lease_lock_driver_event,
                         .after = dlab_lease_lock_driver_after,
                         .parks_timers = true,
                         .measured = dlab_lease_lock_driver_measured,
                         .open = dlab_lease_lock_driver_waiting,
                         .longest_wait = longest_turn(settings, ctx->pool) };
    const dlab_trial_series series = dlab_lease_lock_series(settings->interval);
    const int code = dlab_trial_run_with(&trial, &series, ctx);
    if (code == DLAB_OK) dlab_lease_lock_driver_end(&driver);
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_lease_lock lock = lock_of(settings);
    if (dlab_lease_lock_params_check(&settings->lock, err)) return err->code;
    return dlab_faults_check_plan(settings->faults, dlab_lease_lock_resource(&lock) + 1, pool, err);
}

/* Warn if almost every pause outlasts the lease. Users tend to think that `pause` is a rare event, but a
 * client pauses before every write. */
static void warn_of_long_pauses(const params *settings, const dlab_pool *pool, dlab_warnings *warnings)
{
    const double almost_all = 0.9;
    if (settings->driver.pause.kind < 0) return;
    const double share = dlab_distribution_tail(&settings->driver.pause, pool, settings->lock.lease);
    if (share > almost_all)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "pause",
                        "a client pauses before every write, and %.3g %% of the pauses outlast the lease; "
                        "for one pause in 100 writes, give pause = mixture(0.01: %.3gs, 0.99: 0s)",
                        100 * share, dlab_distribution_mean(&settings->driver.pause, pool));
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warnings)
{
    const params *settings = params_;
    const dlab_lease_lock_params *lock = &settings->lock;
    const double margin = dlab_clocks_margin(&settings->clocks);
    const double store_round_trip = 2 * dlab_distribution_mean(&settings->delay, pool);
    const double longest_round_trip =
        fmax(store_round_trip, 2 * dlab_distribution_mean(&settings->resource_delay, pool));
    warn_of_long_pauses(settings, pool, warnings);
    if (longest_round_trip >= lock->timeout)
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "timeout",
            "timeout = %g s is not above a round trip of %g s: most requests are repeated or given "
            "up before the reply comes",
            lock->timeout, longest_round_trip);
    if (lock->algorithm != DLAB_LEASE_LOCK_SESSION && store_round_trip >= lock->renew)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "renew",
                        "renew = %g s is not above a round trip of %g s: a holder counts only the answers to "
                        "its latest renewal, so it loses its lease",
                        lock->renew, store_round_trip);
    if (lock->algorithm == DLAB_LEASE_LOCK_REDLOCK && lock->fencing == DLAB_LEASE_LOCK_FENCED_BY_RESOURCE)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "fencing",
                        "the stores of redlock have no common counter, so a later holder may have a lower "
                        "token: fencing does not protect every write");
    const bool forgets = lock->recovery == DLAB_LEASE_LOCK_RECOVERY_EMPTY ||
                         lock->recovery == DLAB_LEASE_LOCK_RECOVERY_DELAYED;
    if (lock->fencing == DLAB_LEASE_LOCK_FENCED_BY_RESOURCE && forgets &&
        dlab_faults_has(settings->faults, pool, 1u << DLAB_FAULT_CRASH))
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "recovery",
            "with recovery = %s, tokens begin at 1 again after a crash of the store: the resource "
            "rejects all writes until they are as high as before",
            lock->recovery == DLAB_LEASE_LOCK_RECOVERY_EMPTY ? "empty" : "delayed");
    if (lock->algorithm != DLAB_LEASE_LOCK_SESSION && lock->lease_margin < margin)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "lease_margin",
                        "lease_margin = %g is below 2 d / (1 + d) = %g for clocks that drift by d: a client "
                        "may write after its lease has ended",
                        lock->lease_margin, margin);
}

/* Estimate the steps: updates, retries of waiting clients, and renewals. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const dlab_lease_lock lock = lock_of(settings);
    const double think_time = dlab_distribution_mean(&settings->driver.think_time, pool),
                 hold = dlab_distribution_mean(&settings->driver.hold, pool),
                 max_update_rate = 1 / (hold + 1e-3);
    const double update_rate =
        fmin((double)settings->lock.clients / (think_time + hold + 1e-3), max_update_rate);
    const double retry_rate = settings->lock.algorithm == DLAB_LEASE_LOCK_SESSION ||
                                      think_time > hold * (double)settings->lock.clients
                                  ? 0
                                  : (double)(settings->lock.clients - 1) / settings->lock.timeout;
    return settings->duration *
           (12 * update_rate + (double)lock.stores * (3 * retry_rate + 3 / settings->lock.renew));
}

static const char *const theory_columns[] = { "overruns", "overrun_risk", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    const dlab_lease_lock_case scenario = { .lock = &settings->lock,
                                            .hold = &settings->driver.hold,
                                            .pause = &settings->driver.pause,
                                            .delay = settings->delay.p[0] + settings->delay.shift,
                                            .resource_delay = settings->resource_delay.p[0] +
                                                              settings->resource_delay.shift,
                                            .pool = ctx->pool };
    const bool has_closed_form =
        settings->delay.kind == DLAB_DIST_CONSTANT && settings->resource_delay.kind == DLAB_DIST_CONSTANT &&
        4 * fmax(scenario.delay, scenario.resource_delay) < settings->lock.timeout && settings->loss == 0 &&
        settings->faults.count == 0 && settings->clocks.drift == 0;
    dlab_assume(ctx, has_closed_form, NULL,
                "constant delays below a quarter of the timeout, and no faults, loss or drift");
    dlab_explain_nan(ctx, NULL,
                     "that some holders write: here all of them notice in time that their lease is over");
    values[0] = values[1] = has_closed_form ? dlab_lease_lock_overruns(&scenario) : NAN;
    return DLAB_OK;
}

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const dlab_lease_lock lock = lock_of(params_);
    dlab_lease_lock_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_lease_lock_search_target_open(search_target, &lock);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const dlab_recipe recipes[] = {
    { "no_fencing", "strategy=breadth_first timeouts=1 operations=2 fencing=resource" },
    { "token_checked_by_client", "strategy=breadth_first timeouts=1 operations=2 fencing=resource" },
    { "release_without_owner_check",
      "strategy=breadth_first timeouts=1 operations=3 clients=3 fencing=resource" },
    { "expiry_on_wall_clock", "strategy=breadth_first timeouts=0 operations=3 fencing=resource" },
    /* The resource accepts a wrong token only after leases have expired at two stores. */
    { "algorithm=redlock fencing=resource", "timeouts=2" },
    { NULL, NULL },
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("no_lost_update", "fencing = resource and algorithm != redlock"),
    DLAB_NEEDS("*", "recovery = durable|deadline or not faults.kind = crash"),
    DLAB_ASSUMES("*", "not faults.disk = lost"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("corrupted", "fencing != resource or algorithm = redlock or faults or bug != none"),
    DLAB_WHEN("rejected", "fencing = resource or bug != none"),
    DLAB_WHEN_END,
};

const dlab_model dlab_consensus_lease_lock = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "consensus.lease_lock",
    .results_version = 2,
    .headline = "x=lease:1:20 y=corrupted by=fencing:off|client|resource renew=None hold=0.1 "
                "pause=lognormal(median=500ms,sigma=1.5) duration=2000 reps=5",
    .failures = "corrupted violations overlaps overruns given_up",
    .essentials = "lease pause fencing algorithm clients renew",
    .conditions = conditions,
    .varying = varying,
    /* The first wait of each client is short, but in a run this long, that lowers the mean by at most 1.5
     * %. */
    .transients = DLAB_WHENS(DLAB_WHEN("wait", "clients <= 10 and duration >= 700*hold")),
    .guarantees = guarantees,
    .title = "Locks that expire, and fencing tokens",
    .doc = "Clients update a resource under a lock that expires: from one store, from a majority of stores "
           "(Redlock), or with a session. Even without fencing, a client checks its lease just before it "
           "writes, and does not write if the lease has expired by its own clock; the holder of a session "
           "relies on being told. This check stops a client that merely works for too long. But a client "
           "that is paused between this check and its write, or whose write is delayed, may write after "
           "somebody else has got the lock. The model counts such overlaps and the updates that they "
           "destroy, with and without fencing tokens. A fault plan numbers the stores first, then the "
           "clients, then the resource; its `leader` is the client that holds the lock.",
    .leaves_out = "clients that write without checking their lease, replication inside a store, and how "
                  "sessions find another server",
    .rules = DLAB_RULES(
        { .text = "All clients want the same lock, and a client writes once each time that it holds it." },
        { .text = "A client checks its lease just before it writes, and does not stall between the two.",
          .when = "not pause and not faults" },
        { .text = "Each holder is paused between its last check and its write, and renews nothing meanwhile.",
          .when = "pause" }),
    .source = "Kleppmann, How to do distributed locking (2016); Distributed Locks with Redis (Redis "
              "documentation); Gray and Cheriton, Leases (SOSP 1989)",
    .outputs = dlab_lease_lock_tables,
    .bugs = bugs,
    .trace = &dlab_lease_lock_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "timeouts=1 operations=2 in_flight=5 clients=2 stores=3 renew=none",
    .recipes = recipes,
    .course = "series.throughput series.holders series.corruption_rate",
    .shared_words = DLAB_SHARED_WORDS(DLAB_OTHER_MEANING("timeout")),
};
