/* Data in several regions: what consistency costs users by where they live, and what the loss of a region
 * costs them.
 *
 * The protocol and its sources are in multi_region.h. The run is a trial (distlab/trial.h) in which one
 * region is lost for a while: it crashes, it is cut off from the others but not from its own users, or it is
 * gray and loses some messages while it looks alive. Further faults follow a plan. Regions talk over
 * connections that keep messages in order, as TCP does. A message takes `delay` within a region, and half the
 * round trip on top between two of them. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/trial.h>

#include "engine/frame/too_large.h"
#include "engine/protocol/client_load.h"
#include "engine/protocol/warmup.h"
#include "engine/scene/scene.h"
#include "engine/sim/sites.h"
#include "models/replication/multi_region/monitor.h"
#include "models/replication/multi_region/settings.h"

#define BUGS(X)                                                                                            \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                              \
    X(FAILOVER_WITHOUT_FENCING, "failover_without_fencing",                                                \
      "A home that is cut off goes on taking writes after another region has replaced it.",                \
      "one_home_at_a_time", "outage_kind=isolated failover_success=1 detect=5 duration=120 outage=60")     \
    X(FAILBACK_BEFORE_CATCH_UP, "failback_before_catch_up",                                                \
      "A region that comes back takes its keys before it has copied the writes that it missed.",           \
      "caught_up_at_failback", "failover_success=1 detect=5 duration=120 outage=30 failback_delay=5")      \
    X(HALF_IS_A_MAJORITY, "half_is_a_majority", "Half of the regions, rounded down, count as a majority.", \
      "on_a_majority", "pattern=quorum duration=10")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_MULTI_REGION_INVARIANTS);

#define OUTAGES(X) X(OUTAGE_CRASH, "crash") X(OUTAGE_ISOLATED, "isolated") X(OUTAGE_GRAY, "gray")
enum { OUTAGES(DLAB_CODE) };

enum { TRACE_TABLE };

typedef dlab_multi_region_settings params;

typedef struct metrics {
    dlab_multi_region_metrics seen;
    dlab_trial_metrics trial;
    dlab_violations invariants;
    int64_t failed_failovers;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_multi_region_fields),
    DLAB_FIELD(params, clients, .dflt = 0, DLAB_OFF(0), .min = 1, .max = DLAB_CLIENTS_MAX, .low = 30,
               .high = 1000, .log_scale = true, .group = "Users",
               .doc = "Number of users in all regions together. Each has at most one operation in progress. "
                      "None: 300, or more if client_rate needs them, up to 10,000."),
    DLAB_FIELD(params, client_rate, DLAB_CLIENT_RATE),
    DLAB_FIELD(
        params, client_pace, .unit = "1/s", .dflt = 100, .min = 1e-3, .max = 1e7, .low = 10, .high = 2000,
        .log_scale = true, .when = "not client_rate", .label = "Pace of the clients",
        .doc = "Operations per second of a closed load while nothing fails. It sets the users' think time."),
    DLAB_FIELD(params, write_fraction, .is_assumption = true, DLAB_SHARE, .dflt = 0.1, .low = 0, .high = 1,
               .label = "Share of writes", .doc = "Fraction of operations that are writes."),
    DLAB_FIELD(params, keys, .dflt = 500, .min = 1, .max = DLAB_KEYS_MAX, .low = 10, .high = 2000,
               .log_scale = true, .doc = "Number of keys. They belong to the regions in turn."),
    DLAB_FIELD(params, zipf, DLAB_ZIPF, .dflt = 0, .label = "Key skew (Zipf exponent)",
               .doc = "Skew of the popularity of keys: the k-th most popular one has a share proportional to "
                      "k^-zipf. 0: all alike."),
    DLAB_FIELD(params, op_timeout, .unit = "s", .display = "ms", .log_scale = true, .dflt = 2, .min = 1e-3,
               .max = 1e6, .low = 0.5, .high = 60, .label = "Operation timeout",
               .doc = "Time after which a user gives up an operation. Its outcome is then unknown."),

    DLAB_FIELD(
        params, retry_timeout, .unit = "s", .display = "ms", .log_scale = true, .dflt = INFINITY,
        DLAB_OFF(INFINITY), .min = 1e-3, .max = 1e6, .low = 0.1, .high = 10,
        .doc = "Time after which a user who was refused or has no reply asks again, until op_timeout. None: "
               "never."),

    DLAB_FIELD(params, delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.01, .group = "Network",
               .label = "Network delay within a region",
               .doc = "One-way delay of a message within a region. Between regions half the round trip comes "
                      "on top."),
    DLAB_GROUP(params, network, dlab_network_trouble_fields),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),

    DLAB_FIELD(params, outage, .is_assumption = true, DLAB_SIMULATED, .text = "0s", .on = "300s", .low = 0,
               .high = 3600, .group = "Loss of a region", .label = "Length of the outage",
               .doc = "Time for which a region is lost. 0: none is."),
    DLAB_FIELD(params, outage_start, DLAB_SIMULATED, .dflt = 60, .low = 0, .high = 300,
               .doc = "Time at which the region is lost."),
    DLAB_FIELD(params, outage_kind, .choices = DLAB_NAMES(OUTAGES),
               .doc = "crash: the region stops; isolated: it runs, but only its own users reach it; gray: it "
                      "loses a fraction gray_loss of the messages that it sends."),
    DLAB_FIELD(params, lost_region, .dflt = 0, DLAB_OFF(-1), .min = 0,
               .max = DLAB_MULTI_REGION_REGIONS_MAX - 1, .low = 0, .high = 2,
               .doc = "Number of the region that is lost, from 0. None: any, all equally likely."),
    DLAB_FIELD(params, gray_loss, DLAB_SHARE, .dflt = 0.5, .low = 0, .high = 1,
               .label = "Message loss in a gray failure",
               .doc = "Fraction of its messages that a gray region loses."),
    DLAB_FIELD(
        params, region_mttf, .unit = "s", .display = "h", .dflt = 7.2e6, .min = 1, .max = 1e12, .low = 3.6e6,
        .high = 3.6e8, .log_scale = true, .label = "Mean time to a region's failure",
        .doc = "Mean time until a region is lost, for availability. If lost_region is a number, only that "
               "region ever is."),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),

    DLAB_FIELD(params, duration, .unit = "s", .dflt = 600, .min = 1e-3, .max = 1e6, .low = 60, .high = 3600,
               .log_scale = true, .group = "Run", .label = "Run length", .doc = "Simulated time."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 60, .label = "Warm-up time",
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(params, interval, .unit = "s", .dflt = 5, .min = 1e-3, .max = 1e6, .low = 1, .high = 60,
               .log_scale = true, .label = "Series interval",
               .doc = "Length of one interval of the series, the output table timeline."),
    DLAB_FIELD(params, stop_on_violation, .dflt = 1,
               .doc = "End the run at the first violation of an invariant."),
    DLAB_FIELD(params, check_history, .dflt = 0, .label = "History check",
               .doc = "Check whether the history that users saw is linearizable."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define HAS_HOMES "pattern = single_home|read_local|home_per_key"
#define GOES_SILENT "outage or faults or loss or corrupt or bandwidth or links"

static const dlab_when conditions[] = {
    DLAB_WHEN("rtt_scale sync_copies async_lag", "regions != 1"),
    DLAB_WHEN("home", "pattern = single_home|read_local"),
    DLAB_WHEN("sync_copies failover_success", HAS_HOMES),
    DLAB_WHEN("sync_copies async_lag", "write_fraction"),
    DLAB_WHEN("async_lag", "pattern = active_active or (pattern != quorum and sync_copies = 0)"),
    DLAB_WHEN("failover_success failback_delay dns_ttl ttl_ignored reroute", GOES_SILENT),
    DLAB_WHEN("manual_failover", "result.failed_failovers"),
    DLAB_WHEN("dns_ttl reroute", "ttl_ignored < 1"),
    DLAB_WHEN("reroute", "regions != 1 and regions != 2"),
    DLAB_WHEN("skew sync_interval clock_error", "pattern = active_active|quorum"),
    DLAB_WHEN("outage_* lost_region gray_loss region_mttf", "outage"),
    DLAB_WHEN("gray_loss", "outage_kind = gray"),
    DLAB_WHEN("interval", "keep = timeline"),
    DLAB_WHEN("stop_on_violation", "result.violations"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, seen, dlab_multi_region_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_FIELD(metrics, failed_failovers, DLAB_COUNTED,
               .doc = "Number of automatic failovers that failed and were left to operators."),
    DLAB_END,
};

/* --- Network, faults and users */

static dlab_trial_params trial_params_of(const params *p)
{
    dlab_network network = p->network;
    network.delay = p->delay;
    network.ordering = DLAB_ORDERING_FIFO;
    return (dlab_trial_params){ .network = network,
                                .clocks = p->clocks,
                                .faults = p->faults,
                                .duration = p->duration,
                                .warmup = p->warmup,
                                .stop_on_violation = p->stop_on_violation,
                                .check_history = p->check_history };
}

static bool is_lost(const params *p) { return dlab_takes_time(&p->outage) && p->outage_start < p->duration; }

static dlab_fault_row outage_of(const params *p, uint32_t region)
{
    static const int32_t kinds[] = { DLAB_FAULT_CRASH, DLAB_FAULT_ISOLATE, DLAB_FAULT_GRAY };
    return (dlab_fault_row){ .time = p->outage_start,
                             .rate = -1,
                             .kind = kinds[p->outage_kind],
                             .target = DLAB_TARGET_NODE,
                             .node = region,
                             .peer = -1,
                             .members = -1,
                             .duration = p->outage,
                             .amount = p->outage_kind == OUTAGE_GRAY ? p->gray_loss : INFINITY,
                             .message = -1,
                             .disk = DLAB_KEEP_SYNCED };
}

static double rate_of(const params *p) { return p->client_rate > 0 ? p->client_rate : p->client_pace; }

static int open_store(const params *p, const dlab_pool *pool, dlab_multi_region *store, dlab_error *err)
{
    const dlab_clients clients = dlab_multi_region_clients(p);
    const dlab_ref table = p->store.geography;
    const dlab_multi_region_place *rows =
        table.count > 0 ? (const dlab_multi_region_place *)pool->tables[table.table].rows + table.first
                        : NULL;
    *store = (dlab_multi_region){ .p = p->store,
                                  .clients = dlab_client_rules_of(&clients, 1),
                                  .bugs = { .unfenced = p->bug == BUG_FAILOVER_WITHOUT_FENCING,
                                            .unprepared = p->bug == BUG_FAILBACK_BEFORE_CATCH_UP,
                                            .halved = p->bug == BUG_HALF_IS_A_MAJORITY } };
    if (dlab_multi_region_open(store, rows, table.count, rate_of(p) * p->write_fraction, err))
        return err->code;
    store->clients.retry_ns = isinf(p->retry_timeout) ? 0 : dlab_ns(p->retry_timeout);
    uint32_t largest = 0;
    for (uint32_t i = 0; i < store->regions; i++)
        if (store->users[i] > largest) largest = store->users[i];
    for (uint32_t i = 0; i < store->regions; i++) {
        const uint32_t users = store->users[i] > 0 ? store->users[i] : largest;
        store->capacity[i] = p->store.headroom * rate_of(p) * users / (double)clients.clients;
    }
    return DLAB_OK;
}

/* Shorten the think time by the mean latency, so that the total rate is as requested. Returns that
 * latency. */
static double set_pace(const params *p, const dlab_pool *pool, dlab_multi_region *store)
{
    const double wait = dlab_multi_region_latency(store, dlab_distribution_mean(&p->delay, pool), 0).wait;
    const double think = store->clients.clients / rate_of(p) - wait;
    if (think > 0) store->clients.think_ns = dlab_ns(2 * think);
    return wait;
}

/* --- A run */

typedef struct run_state { /* the trial's `arg`; the monitor's hooks rely on the monitor being first */
    dlab_multi_region_monitor monitor;
    const params *params;
} run_state;

static int begin(void *arg, dlab_world *world)
{
    const run_state *running = arg;
    const params *p = running->params;
    world->check_when = dlab_multi_region_check_due(world->ghost);
    if (dlab_multi_region_lay_links(running->monitor.store, &world->net)) return world->ctx->err.code;
    /* The monitor counts the region's unsent changes just before it is lost. */
    const int64_t before = dlab_ns(p->outage_start) - 1;
    return is_lost(p) && before > 0 ? dlab_world_at(world, before, DLAB_EVENT_MODEL, 0, 0, 0) : DLAB_OK;
}

/* Only quorums without retries are linearizable: a retry at another region may write a value twice. */
static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("linearizable", "pattern = quorum and not retry_timeout"),
    DLAB_ASSUMES("linearizable", DLAB_CLOCKS_AGREE " and " DLAB_NO_FAULT_OF_TIME),
    /* A home region that wakes from a pause accepts one more write under its old lease. */
    DLAB_ASSUMES("one_home_at_a_time", "pattern = active_active|quorum or not faults.kind = pause"),
    DLAB_GUARANTEES_END,
};

/* Writes to disk matter only after a crash, and in a trace or a scene. */
static bool uses_disks(const params *p, const dlab_ctx *ctx)
{
    const dlab_trial_params trial_params = trial_params_of(p);
    return (is_lost(p) && p->outage_kind == OUTAGE_CRASH) ||
           dlab_trial_has_crashes(&trial_params, ctx->pool) || dlab_wants(ctx, TRACE_TABLE) ||
           dlab_recording(ctx);
}

static uint32_t draw_lost_region(const params *p, uint32_t regions, dlab_ctx *ctx)
{
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("replication.multi_region.lost"), 0);
    return p->lost_region < 0 ? (uint32_t)dlab_rng_below(&rng, regions) : (uint32_t)p->lost_region;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *measured = metrics_;
    const dlab_trial_params trial_params = trial_params_of(p);
    dlab_multi_region *store = dlab_alloc(ctx, 1, sizeof *store);
    run_state *running = dlab_alloc(ctx, 1, sizeof *running);
    uint16_t *beside = dlab_alloc(ctx, (size_t)dlab_multi_region_clients(p).clients, sizeof *beside);
    dlab_zipf popularity;
    if (store == NULL || running == NULL || beside == NULL || open_store(p, ctx->pool, store, &ctx->err) ||
        dlab_zipf_init(&popularity, p->keys, p->zipf, &ctx->err))
        return ctx->err.code;
    store->clients.popularity = &popularity;
    (void)set_pace(p, ctx->pool, store);
    store->clients.write_until_ns = dlab_ns(p->duration); /* later writes must not count as lost */
    store->skips_disk = !uses_disks(p, ctx);
    const dlab_core core = dlab_multi_region_core(store);
    const double bytes = (double)store->first_client * (double)(core.state_bytes + core.durable);
    if (dlab_refuse_too_large(ctx, bytes, (double)p->keys * store->regions, "copies of keys",
                              "lower keys or regions"))
        return ctx->err.code;
    for (uint32_t k = 0; k < store->clients.clients; k++)
        beside[k] = (uint16_t)dlab_multi_region_place_of(store, k);
    const uint32_t lost = draw_lost_region(p, store->regions, ctx);
    const dlab_fault_row outage = outage_of(p, lost);
    dlab_staleness stale = { .lost = 0 };
    *running =
        (run_state){ .params = p,
                     .monitor = { .store = store,
                                  .metrics = &measured->seen,
                                  .from = dlab_ns(p->warmup),
                                  .lost_at = is_lost(p) ? dlab_ns(p->outage_start) : DLAB_TIME_MAX,
                                  .lost = lost,
                                  .between = p->region_mttf / (p->lost_region < 0 ? store->regions : 1),
                                  .interval = p->interval } };
    if (dlab_multi_region_monitor_open(&running->monitor, ctx)) return ctx->err.code;
    dlab_trial trial = {
        .params = &trial_params,
        .core = &core,
        .servers = store->first_client,
        .beside = beside,
        .planned = &outage,
        .planned_count = is_lost(p),
        .clients = &store->clients,
        .watch = { .gap = INT64_MAX, .staleness = &stale, .write_latency = &measured->seen.write_latency },
        .linearizable =
            dlab_guaranteed(ctx->model, p, ctx->pool, "linearizable") ? DLAB_MULTI_REGION_LINEARIZABLE : -1,
        .progress = -1,
        .metrics = &measured->trial,
        .violations = &measured->invariants,
        .arg = running,
        .begin = begin,
        .on_output = dlab_multi_region_monitor_output,
        .on_event = dlab_multi_region_monitor_event,
        .after = dlab_recording(ctx) ? dlab_multi_region_monitor_show : NULL,
        .parks_timers = true,
        .sparse_links = true,
        .shows_following = dlab_recording(ctx),
        .measured = dlab_multi_region_monitor_measured,
        .open = dlab_multi_region_monitor_failing_over,
        .longest_wait = p->store.detect + dlab_seconds(store->manual_ns)
    };
    running->monitor.trial = &trial;
    int code = dlab_trial_run(&trial, ctx);
    if (code == DLAB_OK) code = dlab_multi_region_monitor_end(&running->monitor, &trial.world);
    dlab_refuse_if_exhausted(ctx, (double)p->keys * store->regions, "copies of keys",
                             "lower keys or regions");
    measured->seen.stale_fraction = stale.stale_fraction;
    measured->failed_failovers = running->monitor.failed_failovers;
    return dlab_trial_close(&trial, code ? ctx->err.code : DLAB_OK);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_trial_params trial_params = trial_params_of(p);
    dlab_multi_region store;
    if (dlab_network_has_sites(&p->network, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "links must not name sites, because this model has its own map; set geography instead");
    if (open_store(p, pool, &store, err)) return err->code;
    const double wait = set_pace(p, pool, &store);
    const uint32_t users = store.clients.clients;
    if (p->client_rate <= 0 && users <= p->client_pace * wait)
        return dlab_fail(
            err, DLAB_EINVAL,
            "%lld users cannot ask %g times per second: a reply takes them %.3g s on average, so "
            "they need clients > %g",
            (long long)users, p->client_pace, wait, p->client_pace * wait);
    if (p->lost_region >= store.regions)
        return dlab_fail(err, DLAB_EINVAL, "lost_region = %lld must be below regions = %u",
                         (long long)p->lost_region, store.regions);
    if (dlab_faults_lose_disks(p->faults, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "faults must not lose disks: a region that comes back empty is left out of this model");
    return dlab_trial_check(&trial_params, store.first_client, store.first_client + users, pool, err);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    (void)pool;
    return (dlab_time_scales){ .recovery = ((const params *)params_)->store.detect };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_clients clients = dlab_multi_region_clients(p);
    if (dlab_takes_time(&p->outage) && !is_lost(p))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "outage_start",
                        "outage_start = %g s is not before duration = %g s: no region is lost",
                        p->outage_start, p->duration);
    const bool fails_over = is_lost(p) && dlab_distribution_mean(&p->outage, pool) > p->store.detect;
    if (fails_over && p->outage_start + p->store.detect > p->duration)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "duration",
            "the run ends before the outage is detected, so the results leave out the failover and "
            "the writes that it loses; raise duration");
    dlab_warn_of_clients(&clients, p->warmup, p->duration, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return p->duration * (rate_of(p) * (5 + 8 * p->write_fraction) + 400 / p->store.detect);
}

/* --- Theory */

static const char *const theory_columns[] = { "write_latency_mean", "read_latency_mean", "lost", NULL };

static bool is_constant(const dlab_distribution *distribution)
{
    return distribution->kind == DLAB_DIST_CONSTANT;
}

/* Compute the mean latencies if no region is lost. Otherwise compute the lost writes, which only the crashed
 * region had: write rate times lag, provided that the failover happens before the region returns. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_trial_params trial_params = trial_params_of(p);
    dlab_multi_region store;
    values[0] = values[1] = values[2] = NAN;
    if (!dlab_assume(
            ctx, dlab_trial_is_quiet(&trial_params), NULL,
            "no faults, and a perfect network: no loss, duplicate, reorder, corrupt, links or bandwidth") ||
        !dlab_assume(ctx, is_constant(&p->delay), NULL, "a constant delay") ||
        !dlab_assume(ctx, p->client_rate <= 0 || p->clients == 0, NULL,
                     "that no request waits for a user: leave out clients or client_rate"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "lost",
                     "a crash of one given region for a constant time that outlasts the failover, after a "
                     "steady start, with sync_copies = 0");
    dlab_assume(ctx, !is_lost(p), NULL, "that no region is lost");
    if (open_store(p, ctx->pool, &store, &ctx->err)) return ctx->err.code;
    (void)set_pace(p, ctx->pool, &store);
    const double delay = dlab_distribution_mean(&p->delay, ctx->pool);
    const dlab_multi_region_theory expected =
        dlab_multi_region_latency(&store, delay, (uint32_t)fmax(0, (double)p->lost_region));
    if (!is_lost(p)) {
        if (!dlab_assume(ctx, expected.longest < fmin(p->retry_timeout, p->op_timeout), NULL,
                         "that every reply arrives within retry_timeout and op_timeout"))
            return DLAB_OK;
        dlab_explain_nan(ctx, NULL, "a write_fraction that leaves operations of this kind");
        if (p->write_fraction > 0) values[0] = expected.write;
        if (p->write_fraction < 1) values[1] = expected.read;
        return DLAB_OK;
    }
    const double end = fmin(p->outage.p[0] + p->outage.shift, p->duration - p->outage_start),
                 late = 1.1 * p->store.detect + 5;
    const bool by_operators = end > late + p->store.manual_failover, never = end < p->store.manual_failover;
    const double works = by_operators ? 1 : p->store.failover_success;
    if (p->outage_kind == OUTAGE_CRASH && is_constant(&p->outage) && p->lost_region >= 0 && end > late &&
        p->outage_start > p->store.async_lag + 1 && store.regions > 1 && p->store.sync_copies == 0 &&
        (by_operators || never || works == 1))
        values[2] =
            expected.home_writes * p->store.async_lag * (dlab_multi_region_has_homes(&store) ? works : 1);
    return DLAB_OK;
}

/* --- Search */

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    dlab_multi_region store;
    dlab_multi_region_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL || open_store(params_, NULL, &store, err)) return err->code;
    dlab_multi_region_search_target_open(search_target, &store);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("conflicts", "pattern = active_active"),
    DLAB_WHEN("failed_failovers", HAS_HOMES " and failover_success < 1"),
    DLAB_WHEN_END,
};

const dlab_model dlab_replication_multi_region = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.multi_region",
    .headline = "x=rtt_scale:0.5:2 y=latency_mean "
                "by=pattern:single_home|read_local|home_per_key|active_active|quorum write_fraction=0.4 "
                "duration=30 reps=5",
    .failures = "violations lost 1-success_ratio downtime conflicts",
    .essentials = "pattern regions write_fraction outage detect dns_ttl",
    .conditions = conditions,
    .varying = varying,
    .upsets =
        DLAB_WHENS(DLAB_WHEN("failed_failovers", HAS_HOMES
                             " and failover_success < 1 and ((outage_start < duration and (outage varies or "
                             "outage > detect)) or faults.kind = crash|isolate|partition)")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS(
        { .times = "latency read_latency write_latency", .what = "operations fail" },
        { .times = "read_latency write_latency", .table = "users", .what = "operations fail" }),
    .title = "Data in several regions: latency by place, and the loss of a region",
    .doc =
        "Users in several regions read and write data that has one home, a home for each key, a home in "
        "every region, or a quorum. Your matrix of round trips says how long they wait. If a region is lost, "
        "leases, failover, DNS answers and the capacity of the other regions decide who is served, when, and "
        "which acknowledged writes are gone.",
    .leaves_out = "servers within a region, transactions, and what regions and traffic between them cost",
    .rules = dlab_multi_region_model_rules,
    .source =
        "Abadi, Consistency Tradeoffs in Modern Distributed Database System Design (IEEE Computer 45(2), "
        "2012); Attiya, Bar-Noy and Dolev (JACM 42(1), 1995); Gray and Cheriton, Leases (SOSP 1989)",
    .outputs = dlab_multi_region_tables,
    .bugs = bugs,
    .trace = &dlab_multi_region_schema,
    .check = check,
    .results_version = 3,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "outage_start", .length = "outage" }),
    .time_scales = time_scales,
    .steps = steps,
    .target = target,
    .small =
        "regions=2 clients=1 keys=1 timeouts=0 operations=1 async_lag=0 failover_success=1 ttl_ignored=0 "
        "headroom=None failback_delay=0 client_pace=0.1 detect=5",
    .recipes = dlab_multi_region_recipes,
    .course = "timeline.success_ratio timeline.latency_p99",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("timeout", "op_timeout"), DLAB_READ_FRACTION_ALIAS,
                                      DLAB_OTHER_MEANING("delay")),
};
