/* A store with a leader in every site: writes are fast everywhere and always possible, but they can conflict.
 *
 * The protocol and its sources are in multi_leader_store.h. The run is a trial (distlab/trial.h): a
 * partition cuts some sites off, further faults follow a plan, clocks are inaccurate, and a checker examines
 * the history that clients saw. When `duration` is over, clients only read and faults end: then all sites
 * must become equal. Sites and clients talk over connections that keep messages in order, as TCP does. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/session.h>
#include <distlab/trial.h>

#include "engine/frame/too_large.h"
#include "engine/protocol/trial_following.h"
#include "engine/protocol/warmup.h"
#include "engine/scene/scene.h"
#include "engine/sim/sites.h"
#include "models/replication/multi_leader_store/calm.h"
#include "models/replication/multi_leader_store/theory.h"
#include "models/replication/multi_leader_store/monitor.h"
#include "models/replication/multi_leader_store/settings.h"

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                           \
    X(TIES_BY_ARRIVAL, "ties_by_arrival",                                                               \
      "Of two values with the same timestamp a site keeps the one that arrives later.",                 \
      "same_writes_same_value", "timestamp_step=0.1 keys=10 duration=10 partition=1 partition_start=5") \
    X(ORIGIN_NOT_FILTERED, "origin_not_filtered",                                                       \
      "Sites pass on all that they get, even back to where it was written.", "passed_on_once",          \
      "duration=10 partition=1 partition_start=5")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_MULTI_LEADER_STORE_INVARIANTS);

#define CUTS(X) X(CUT_SITES, "sites") X(CUT_LINK, "link")
enum { CUTS(DLAB_CODE) };

enum { TRACE_TABLE };

typedef dlab_multi_leader_settings params;

typedef struct metrics {
    dlab_multi_leader_store_metrics seen;
    dlab_trial_metrics trial;
    dlab_histogram write_latency;
    dlab_seen users;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_multi_leader_store_fields),
    DLAB_FIELD(params, write_rate, DLAB_RATE, .dflt = 100, .low = 1, .high = 1000, .log_scale = true,
               .group = "Clients", .label = "Write rate per site",
               .doc = "Writes per second of the clients of each site."),
    DLAB_FIELD(params, read_rate, DLAB_RATE, .dflt = 100, .low = 1, .high = 1000, .log_scale = true,
               .label = "Read rate per site", .doc = "Reads per second of the clients of each site."),
    DLAB_FIELD(params, keys, .dflt = 1000, .min = 1, .max = DLAB_KEYS_MAX, .low = 10, .high = 10000,
               .log_scale = true, .doc = "Number of keys."),
    DLAB_FIELD(params, zipf, .is_assumption = true, DLAB_ZIPF, .dflt = 0.99,
               .label = "Key skew (Zipf exponent)",
               .doc = "Skew of the popularity of keys: the k-th most popular one has a share proportional to "
                      "k^-zipf. 0: all alike."),
    DLAB_FIELD(params, clients, .dflt = 0, DLAB_OFF(0), .min = 1, .max = DLAB_CLIENTS_MAX, .low = 10,
               .high = 300, .log_scale = true,
               .doc = "Number of clients, spread over the sites. Each has at most one operation in progress. "
                      "None: 60, or more if the rates need them, up to 10,000. Without a rate, it brings a "
                      "closed load."),
    DLAB_FIELD(params, load, .choices = DLAB_NAMES(LOADS), .label = "Kind of load",
               .doc =
                   "open: requests arrive at their rates, and wait for a free client of their site; closed: "
                   "a client asks less often while it waits. Both are the same unless clients wait for a "
                   "home site, or there are faults or losses."),
    DLAB_FIELD(params, op_timeout, .unit = "s", .display = "ms", .log_scale = true, .dflt = 2, .min = 1e-3,
               .max = 1e6, .low = 1e-3, .high = 60, .label = "Operation timeout",
               .doc = "Time after which a client gives up an operation. Its outcome is then unknown."),

    DLAB_FIELD(params, delay, .is_assumption = true, DLAB_TIME, .text = "80ms", .low = 1e-3, .high = 0.5,
               .group = "Network", .label = "Network delay",
               .doc = "One-way delay of a message between two sites."),
    DLAB_FIELD(params, client_delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.1,
               .label = "Network delay to clients",
               .doc = "One-way delay of a message between a client and its site."),
    DLAB_FIELD(params, ordering, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .dflt = DLAB_ORDERING_FIFO, .label = "Message ordering",
               .doc = "fifo: never delivered before one sent earlier on the same link, as over TCP."),
    DLAB_GROUP(params, network, dlab_network_trouble_fields),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),

    DLAB_FIELD(params, partition, .is_assumption = true, .unit = "s", .min = 0, .max = 1e6, .low = 0,
               .high = 300, .text = "0s", .on = "30s", .group = "Faults", .label = "Length of a partition",
               .doc = "Duration of a partition. 0: there is none."),
    DLAB_FIELD(params, partition_start, DLAB_SIMULATED, .dflt = 10, .low = 0, .high = 30,
               .doc = "Time at which the first partition begins."),
    DLAB_FIELD(params, partition_rate, .unit = "1/s", .min = 0, .max = 1000, .low = 0, .high = 0.1,
               .doc = "Rate of further partitions while there is none. 0: only the first one."),
    DLAB_FIELD(params, cut, .choices = DLAB_NAMES(CUTS), .label = "Kind of partition",
               .doc =
                   "What a partition cuts. sites: the last cut_sites sites from the others; link: only the "
                   "link between sites 0 and 1."),
    DLAB_FIELD(params, cut_sites, .dflt = 1, .min = 1, .max = DLAB_MULTI_LEADER_STORE_SITES_MAX - 1, .low = 1,
               .high = 4, .label = "Sites cut off", .doc = "Number of sites that a partition cuts off."),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),

    DLAB_FIELD(params, duration, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e6, .low = 10, .high = 600,
               .log_scale = true, .group = "Run", .label = "Run length",
               .doc = "Simulated time in which clients write and faults are injected."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 1, .low = 0, .high = 10, .label = "Warm-up time",
               .doc =
                   "Simulated time before measurements start. Conflicts and lost writes are counted from the "
                   "beginning."),
    DLAB_FIELD(params, heal_time, DLAB_SIMULATED, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 0, .high = 30,
               .label = "Fault-free time at the end",
               .doc = "Longest simulated time after duration, without writes and faults, in which the sites "
                      "become equal. None: as long as they need."),
    DLAB_FIELD(params, sample_interval, DLAB_TIMER, .dflt = 0.5, DLAB_OFF(INFINITY), .low = 0.1, .high = 10,
               .doc = "Time between looks at all sites, for divergent_fraction and the output table sites. "
                      "None: never."),
    DLAB_FIELD(params, stop_on_violation, .dflt = 1,
               .doc = "End the run at the first violation of an invariant."),
    DLAB_FIELD(params, check_history, .dflt = 0, .label = "History check",
               .doc = "Check whether the history that clients saw is linearizable, and which guarantees "
                      "its sessions got."),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", DLAB_OFF(-1), .dflt = -1, .min = 1e-6, .max = 1e7,
               .low = 10, .high = 3000, .log_scale = true, .group = "Clients",
               .doc = "Reads and writes per second of all sites, in place of `read_rate` and `write_rate`."),
    DLAB_FIELD(params, read_fraction, DLAB_SHARE, .dflt = 0.5, .when = "arrival_rate",
               .label = "Share of reads", .doc = "Share of requests that are reads."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, seen, dlab_multi_leader_store_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_FIELD(metrics, write_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Latency of writes."),
    DLAB_GROUP(metrics, users, dlab_seen_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* --- Network and faults */

static bool is_cut(const params *settings) { return dlab_takes_time(&settings->partition); }

static dlab_fault_row cut_of(const params *settings)
{
    /* Without a partition there may be fewer sites than cut_sites. */
    const int64_t left = settings->cut_sites < settings->store.sites
                             ? settings->store.sites - settings->cut_sites
                             : 0,
                  all = (INT64_C(1) << settings->store.sites) - 1, kept = (INT64_C(1) << left) - 1;
    return (dlab_fault_row){ .time = settings->partition_start,
                             .rate = settings->partition_rate > 0 ? settings->partition_rate : -1,
                             .kind = settings->cut == CUT_LINK ? DLAB_FAULT_PARTIAL : DLAB_FAULT_PARTITION,
                             .target = DLAB_TARGET_NODE,
                             .node = settings->cut == CUT_LINK ? 0 : -1,
                             .peer = settings->cut == CUT_LINK ? 1 : -1,
                             .members = settings->cut == CUT_LINK ? -1 : all & ~kept,
                             .duration = settings->partition,
                             .amount = INFINITY,
                             .message = -1 };
}

/* --- A run */

static dlab_multi_leader_store store_of(const params *settings, const dlab_pool *pool)
{
    const dlab_clients clients = dlab_multi_leader_store_clients(settings, pool);
    dlab_multi_leader_store store = { .params = settings->store,
                                      .clients =
                                          dlab_client_rules_of(&clients, (uint32_t)settings->store.sites),
                                      .bugs = { .keeps_arrival = settings->bug == BUG_TIES_BY_ARRIVAL,
                                                .echoes = settings->bug == BUG_ORIGIN_NOT_FILTERED } };
    store.clients.write_until_ns = dlab_ns(settings->duration);
    if (clients.client_rate > 0) return store;
    /* Shorten the think time by the wait for a reply, so that the total rate is as requested. */
    store.clients.think_ns -= dlab_ns(4 * dlab_distribution_mean(&settings->client_delay, pool));
    return store;
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("linearizable",
               "(sites = 1 or home_fraction = 1 and read_from = home) and resolution != counter"),
    DLAB_NEEDS("progress", DLAB_GOOD_NETWORK " and not home_fraction and op_timeout >= 20*client_delay"),
    DLAB_ASSUMES("linearizable", "timestamps = hybrid or " DLAB_CLOCKS_AGREE " and " DLAB_NO_FAULT_OF_TIME),
    DLAB_GUARANTEES_END,
};

extern const dlab_model dlab_replication_multi_leader_store;

/* Does the later one of two writes of a key win, wherever they were made? */
static bool later_wins(const params *settings, const dlab_pool *pool)
{
    const dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    return settings->store.resolution == DLAB_MULTI_LEADER_STORE_LAST_WRITER &&
           dlab_trial_knows_time(&trial_params, pool);
}

typedef struct run_state { /* the trial's `arg`; the monitor's hooks rely on the monitor being first */
    dlab_multi_leader_store_monitor monitor;
    const params *params;
    dlab_trial *trial;
    bool calm;
} run_state;

static int begin(void *arg, dlab_world *world)
{
    run_state *running = arg;
    const dlab_multi_leader_store *store = running->monitor.store;
    for (uint32_t k = 0; k < store->clients.clients; k++)
        if (dlab_net_set_delay(&world->net, store->sites + k, &running->params->client_delay))
            return world->ctx->err.code;
    if (dlab_multi_leader_store_monitor_begin(&running->monitor, world)) return world->ctx->err.code;
    const double far = 2 * running->params->write_rate * store->sites * (store->sites - 1) *
                       dlab_distribution_mean(&running->params->delay, world->ctx->pool);
    return running->calm ? dlab_multi_leader_store_run_calm(store, world, running->monitor.until, far)
                         : DLAB_OK;
}

/* End the run as soon as every site has every write, and no measured request is open. */
static bool has_converged(void *arg, dlab_world *world)
{
    run_state *running = arg;
    return dlab_multi_leader_store_monitor_converges(&running->monitor, world) &&
           !dlab_trial_has_open_requests(running->trial);
}

static int heal(void *arg, dlab_world *world)
{
    run_state *running = arg;
    running->monitor.healed_at = dlab_world_now(world);
    running->trial->after = has_converged;
    return DLAB_OK;
}

static uint64_t count_travelling(void *arg, const dlab_world *world)
{
    (void)world;
    return ((const run_state *)arg)->monitor.travelling;
}

/* Return an upper bound on the number of keys that a run writes. It is the expected number of writes if
 * replies took no time, plus more than 30 standard deviations. */
static uint32_t written_max(const params *settings, const dlab_client_rules *rules)
{
    const double rounds =
        2 * settings->duration / dlab_seconds(rules->think_ns > 1 ? rules->think_ns : 1) + 1;
    return (uint32_t)fmin(1.25 * (1 - rules->read_fraction) * rules->clients * rounds + 1024, rules->keys);
}

/* Return true if the run can take the fast path of calm.h. */
static bool is_calm(const params *settings, const dlab_multi_leader_store *store, const dlab_ctx *ctx)
{
    const dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    return dlab_trial_is_quiet(&trial_params) && dlab_clocks_agree(&settings->clocks) &&
           settings->bug == BUG_NONE && !store->persists && ctx->chooser == NULL &&
           settings->store.home_fraction == 0 && store->clients.clients > 0 && store->clients.think_ns > 0 &&
           settings->client_delay.kind == DLAB_DIST_CONSTANT && settings->delay.kind == DLAB_DIST_CONSTANT &&
           settings->op_timeout > 3 * dlab_distribution_mean(&settings->client_delay, ctx->pool);
}

static int linearizable_invariant(const params *settings, const dlab_ctx *ctx)
{
    const bool is_guaranteed = dlab_guaranteed(ctx->model, settings, ctx->pool, "linearizable");
    return is_guaranteed ? DLAB_MULTI_LEADER_STORE_LINEARIZABLE : -1;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    const dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    const dlab_fault_row cut = cut_of(settings);
    const bool crashes = dlab_trial_has_crashes(&trial_params, ctx->pool);
    dlab_zipf popularity;
    dlab_multi_leader_store store = store_of(settings, ctx->pool);
    uint16_t *beside = dlab_alloc(ctx, store.clients.clients, sizeof *beside);
    if (beside == NULL || dlab_zipf_init(&popularity, settings->keys, settings->zipf, &ctx->err) ||
        dlab_zipf_tabulate(&popularity, &ctx->arena, &ctx->err))
        return ctx->err.code;
    store.clients.popularity = &popularity;
    store.persists = crashes || dlab_wants(ctx, TRACE_TABLE) || dlab_recording(ctx);
    if (dlab_recording(ctx) && dlab_multi_leader_store_open_scene(&store, ctx)) return ctx->err.code;
    store.written_max = written_max(settings, &store.clients);
    dlab_core core = dlab_multi_leader_store_core(&store);
    const double bytes = (double)store.sites * (double)(core.state_bytes + core.durable);
    if (dlab_refuse_too_large(ctx, bytes, (double)store.slots * store.sites, "copies of keys",
                              "lower keys or sites"))
        return ctx->err.code;
    /* Without crashes and planted bugs, every change of a cell produces an output, at which the monitor
     * checks the invariants. So the core's own check is not needed. */
    if (!crashes && settings->bug == BUG_NONE) core.check = NULL;
    for (uint32_t k = 0; k < store.clients.clients; k++) beside[k] = (uint16_t)(k % store.sites);
    dlab_staleness stale = { .lost = 0 };
    run_state running = { .params = settings,
                          .calm = is_calm(settings, &store, ctx),
                          .monitor = { .store = &store,
                                       .metrics = &measured->seen,
                                       .sample_interval = settings->sample_interval,
                                       .from = dlab_ns(settings->warmup),
                                       .until = dlab_ns(settings->duration),
                                       .samples_all_keys = settings->bug != BUG_NONE,
                                       .checks_changes = core.check == NULL } };
    if (dlab_multi_leader_store_monitor_open(&running.monitor, ctx)) return ctx->err.code;
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = store.sites,
                         .beside = beside,
                         .planned = &cut,
                         .planned_count = is_cut(settings) && store.sites > 1,
                         .clients = &store.clients,
                         .watch = { .gap = INT64_MAX,
                                    .staleness = &stale,
                                    .write_latency = &measured->write_latency,
                                    .seen = &measured->users,
                                    .version_order = later_wins(settings, ctx->pool)
                                                         ? DLAB_VERSION_ORDER_REAL_TIME
                                                         : DLAB_VERSION_ORDER_SESSIONS },
                         .linearizable = linearizable_invariant(settings, ctx),
                         .progress = -1,
                         .metrics = &measured->trial,
                         .violations = &measured->invariants,
                         .arg = &running,
                         .begin = begin,
                         .on_output = dlab_multi_leader_store_monitor_output,
                         .on_event = dlab_multi_leader_store_monitor_event,
                         .heal = heal,
                         .lacking = isinf(settings->heal_time) ? count_travelling : NULL,
                         .longest_wait = settings->store.site_timeout,
                         .parks_timers = !running.calm,
                         .sparse_links = true,
                         .measured = dlab_multi_leader_store_monitor_measured };
    running.trial = &trial;
    running.monitor.watch = &trial.watch;
    int code = dlab_trial_run(&trial, ctx);
    if (code == DLAB_OK) code = dlab_multi_leader_store_monitor_end(&running.monitor);
    dlab_multi_leader_store_monitor_close(&running.monitor);
    measured->seen.stale_fraction = stale.stale_fraction;
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const int64_t sites = settings->store.sites;
    const double rate = dlab_multi_leader_store_rate(settings),
                 reply = 2 * dlab_distribution_mean(&settings->client_delay, pool);
    const dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    if (dlab_network_has_sites(&settings->network, pool))
        return dlab_fail(err, DLAB_EINVAL,
                         "links must not name sites, because each client stands beside its leader; number "
                         "the leaders, or use dl.topology without clients");
    const dlab_clients clients = dlab_multi_leader_store_clients(settings, pool);
    if (rate > 0 && clients.client_rate <= 0 && (double)clients.clients <= rate * reply)
        return dlab_fail(err, DLAB_EINVAL,
                         "%lld clients cannot ask %g times per second: a reply takes them %g s, so they need "
                         "clients > %g",
                         (long long)clients.clients, rate, reply, rate * reply);
    if (sites > 1 && is_cut(settings) && settings->cut == CUT_SITES && settings->cut_sites >= sites)
        return dlab_fail(err, DLAB_EINVAL, "cut_sites = %lld must be below sites = %lld",
                         (long long)settings->cut_sites, (long long)sites);
    if (dlab_faults_lose_disks(settings->faults, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "faults must not lose disks: a site would have to be copied from scratch, which this "
            "model leaves out");
    return dlab_trial_check(&trial_params, sites,
                            sites + dlab_multi_leader_store_client_count(settings, pool), pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *settings = params_;
    const dlab_clients clients = dlab_multi_leader_store_clients(settings, pool);
    if (settings->store.sites > 1 && is_cut(settings) && settings->partition_start >= settings->duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "partition_start",
                        "there is no partition: partition_start = %g s is not before the end at %g s",
                        settings->partition_start, settings->duration);
    dlab_warn_of_clients(&clients, settings->warmup, settings->duration, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const double sites = (double)settings->store.sites;
    (void)pool;
    return settings->duration *
           (dlab_multi_leader_store_rate(settings) * 3 + settings->write_rate * sites * (sites - 1) * 2 +
            2 / settings->sample_interval);
}

/* --- Theory */

static const char *const theory_columns[] = { "conflict_keys", "write_latency_mean", NULL };

/* Is heal_time long enough for the sites to exchange all writes after a partition, and so find every
 * conflict? That takes a retry, and then a few messages for every few hundred keys. */
static bool heals_in_time(const params *settings)
{
    const double trips = 2 + (double)settings->keys / 256;
    return !is_cut(settings) || settings->store.sites == 1 ||
           settings->heal_time >=
               2 * settings->store.site_timeout + 2 * trips * (settings->delay.p[0] + settings->delay.shift);
}

/* The closed forms need any partition to last until the writes end, because they leave out how sites
 * reconnect. */
static bool has_theory(const params *settings, const dlab_trial_params *trial_params)
{
    const bool to_the_end =
        settings->partition.kind == DLAB_DIST_CONSTANT && settings->cut == CUT_SITES &&
        settings->partition_start + settings->partition.p[0] + settings->partition.shift >=
            settings->duration;
    return dlab_trial_is_quiet(trial_params) &&
           settings->store.site_topology == DLAB_MULTI_LEADER_STORE_ALL &&
           settings->delay.kind == DLAB_DIST_CONSTANT && settings->client_delay.kind == DLAB_DIST_CONSTANT &&
           settings->store.resolution != DLAB_MULTI_LEADER_STORE_MERGE &&
           (!is_cut(settings) || settings->store.sites == 1 || to_the_end);
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    const dlab_trial_params trial_params = dlab_multi_leader_store_trial_params(settings);
    dlab_multi_leader_store store = store_of(settings, ctx->pool);
    dlab_zipf popularity;
    (void)dlab_multi_leader_store_core(&store);
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx, has_theory(settings, &trial_params), NULL,
                     "a full mesh with constant delays, no faults or merging, and no partition that ends "
                     "before the writes do"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "conflict_keys",
                     "that all writes are local, and a heal_time in which the sites hear of each other");
    dlab_explain_nan(ctx, "write_latency", "that all writes are local, or no partition");
    if (dlab_zipf_init(&popularity, settings->keys, settings->zipf, &ctx->err)) return ctx->err.code;
    const double delay = settings->delay.p[0] + settings->delay.shift,
                 reply = 2 * (settings->client_delay.p[0] + settings->client_delay.shift);
    const double remote = dlab_multi_leader_store_remote_share(&store, &popularity);
    const double start = is_cut(settings) && store.sites > 1
                             ? fmin(settings->partition_start, settings->duration)
                             : settings->duration;
    /* Messages in flight when the partition begins are lost. */
    const double together = start < settings->duration ? fmax(0, start - delay) : start;
    const dlab_multi_leader_store_case inputs = { .store = &store,
                                                  .popularity = &popularity,
                                                  .write_rate = settings->write_rate,
                                                  .delay = delay,
                                                  .together = together,
                                                  .apart = settings->duration - together,
                                                  .cut_sites = (uint32_t)settings->cut_sites };
    /* With remote writes, clients wait longer and so write less often than the formula assumes. */
    if (remote == 0 && heals_in_time(settings)) values[0] = dlab_multi_leader_store_conflict_keys(&inputs);
    if (start == settings->duration || remote == 0) values[1] = reply + remote * 2 * delay;
    return DLAB_OK;
}

/* --- Search */

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *settings = params_;
    const dlab_multi_leader_store store = store_of(settings, NULL);
    dlab_multi_leader_store_search_target *search_target =
        dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_multi_leader_store_search_target_open(
        search_target, &store,
        dlab_guaranteed(&dlab_replication_multi_leader_store, settings, NULL, "linearizable"));
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const dlab_recipe recipes[] = {
    { "ties_by_arrival", "strategy=breadth_first operations=2" },
    { "origin_not_filtered", "strategy=breadth_first operations=1" },
    { NULL, NULL },
};

const dlab_model dlab_replication_multi_leader_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.multi_leader_store",
    .results_version = 2,
    .headline = "x=partition:0:30 y=conflict_keys by=write_rate:10|30|100 read_rate=0 duration=45 reps=3",
    .failures = "violations lost stuck 1-success_ratio",
    .essentials = "sites resolution partition arrival_rate keys home_fraction",
    .conditions = dlab_multi_leader_store_conditions,
    .varying = dlab_multi_leader_store_varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency write_latency", .what = "operations fail" }),
    .title = "A leader in every site: conflicts and lost writes",
    .doc =
        "Each site takes reads and writes at once and tells the others later, directly, around a ring or "
        "through a hub. Writes of different sites to one key can conflict, above all during a partition: the "
        "last writer wins, or both values are kept, merged or added up. Keys can have a home site that takes "
        "all their writes: these have no conflicts, but their writes take longer and fail while the home "
        "cannot be reached.",
    .leaves_out = "transactions over several keys, and sites that join or lose their disk",
    .rules =
        DLAB_RULES({ .text = "A site sends only the latest value of each changed key, so a long partition "
                             "leaves a short backlog." },
                   { .text = "Sites apply writes in no time, so they have no limit of throughput." },
                   { .text = "Clients stay with their own site, which answers them during a partition too." },
                   { .text = "A merge keeps the higher of two values.", .when = "resolution = merge" }),
    .source =
        "Kleppmann, Designing Data-Intensive Applications (2017), chapter 5; Parker et al., Detection of "
        "Mutual Inconsistency in Distributed Systems (IEEE TSE 9(3), 1983)",
    .outputs = dlab_multi_leader_store_tables,
    .bugs = bugs,
    .trace = &dlab_multi_leader_store_schema,
    .check = check,
    .warn_all = warn,
    .fault_times =
        DLAB_FAULT_TIMES({ .time = "partition_start", .length = "partition", .repeats = "partition_rate" }),
    .steps = steps,
    .target = target,
    .small = "sites=2 clients=2 keys=1 timeouts=0 operations=2 cut_sites=1",
    .recipes = recipes,
    .course = "sites.divergent sites.waiting",
    .shared_words = dlab_multi_leader_store_words,
};
