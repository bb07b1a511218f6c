/* A store with one leader in a world that fails: followers that lag, writes that are acknowledged and lost,
 * failover, and two leaders at once.
 *
 * The protocol and its sources are in leader_follower_store.h, the load and the measurements in run.h. The
 * run is a trial (distlab/trial.h): faults hit the servers and the links between them. Servers and
 * applications talk over connections that by default keep messages in order, as TCP does, so a follower
 * receives the log as one stream. calm.h has the fast path for a run in which nothing can fail. */
#include <math.h>
#include <stdio.h>

#include <distlab/trial.h>

#include "engine/frame/load_changes.h"
#include "engine/protocol/trial_following.h"
#include "engine/protocol/trial_rules.h"
#include "models/replication/leader_follower_store/calm.h"
#include "models/replication/leader_follower_store/component.h"
#include "models/replication/leader_follower_store/costs.h"
#include "models/replication/leader_follower_store/parameters.h"
#include "engine/frame/account.h"
#include "engine/protocol/warmup.h"
#include "engine/sim/store_fields.h"

#define CRASHES "crash_rate=0.2 restart=3s failover_timeout=0.5 heartbeat_interval=0.1 write_rate=200 "
#define PARTITIONS \
    "partition_rate=0.2 partition=5s failover_timeout=0.5 heartbeat_interval=0.1 write_rate=200 "
#define BUGS(X)                                                                                             \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                               \
    X(PROMOTE_LAGGARD, "promote_laggard", "A new leader is chosen without a look at how much it has.",      \
      "acknowledged_writes_kept",                                                                           \
      CRASHES "ack=majority followers=4 apply_time=exponential(0.9ms) slow_follower=100 "                   \
              "delay=2ms duration=20 reps=10")                                                              \
    X(ACK_BEFORE_SHIP, "ack_before_ship", "The leader acknowledges a write before its followers have it.",  \
      "acknowledged_writes_kept", PARTITIONS "ack=majority delay=20ms duration=20 reps=10")                 \
    X(NO_FENCING, "no_fencing", "A leader that was replaced goes on acknowledging writes.", "one_leader",   \
      PARTITIONS "duration=20 reps=10")                                                                     \
    X(TOKEN_IGNORED_AFTER_FAILOVER, "token_ignored_after_failover",                                         \
      "Servers take the position that a session has seen for fulfilled if it is from before the failover.", \
      "read_your_writes",                                                                                   \
      CRASHES                                                                                               \
      "ack=majority read_routing=token think_time=1s apply_time=exponential(4.8ms) duration=20 reps=20")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_LEADER_FOLLOWER_STORE_INVARIANTS);

typedef leader_follower_params params;

typedef struct metrics {
    dlab_leader_follower_store_metrics store;
    dlab_trial_metrics trial;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_leader_follower_store_fields),
    DLAB_GROUP(params, driver, dlab_leader_follower_store_driver_fields),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1, .group = "Network",
               .label = "Network delay", .doc = "One-way delay of a message between two servers."),
    DLAB_FIELD(params, client_delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.1,
               .label = "Network delay to clients",
               .doc = "One-way delay of a message between an application and a server."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .high = 0.1, .label = "Message loss",
               .doc = "Probability that a message is lost."),
    DLAB_FIELD(params, bandwidth, .unit = "byte/s", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1,
               .max = 1e15, .low = 1e5, .high = 1e9, .log_scale = true,
               .doc = "Bandwidth of each link. None: no limit."),
    DLAB_FIELD(params, fsync, DLAB_TIME, .text = DLAB_STORE_FSYNC, .low = 1e-5, .high = 0.1, .group = "Disks",
               .label = "Time per fsync",
               .doc =
                   "Time an fsync takes; writes issued meanwhile share the next one. 0: writes are durable "
                   "at once."),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_GROUP(params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 20, .min = 1e-3, .max = 1e6, .low = 10, .high = 600,
               .log_scale = true, .group = "Run", .label = "Run length",
               .doc = "Simulated time with faults."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 2, .low = 0, .high = 10, .label = "Warm-up time",
               .doc = "Simulated time before measurements start."),
    DLAB_FIELD(params, heal_time, DLAB_SIMULATED, .dflt = 0, .low = 0, .high = 30,
               .label = "Fault-free time at the end",
               .doc = "Simulated time without faults after duration. It is not measured, but shows "
                      "whether the store recovers. 0: no such phase."),
    DLAB_FIELD(params, check_history, .dflt = 0, .label = "History check",
               .doc = "Check whether the history that sessions saw is linearizable."),
    DLAB_BUG_FIELD,
    DLAB_GROUP(params, timing, dlab_leader_follower_store_timing_fields),
    DLAB_FIELD(
        params, retry_timeout, .dflt = 0.3, DLAB_OFF(0), .unit = "s", .display = "ms", .log_scale = true,
        .min = 1e-3, .max = 1e6, .low = 0.05, .high = 10,
        .doc = "Time without a reply after which a session chooses a server again and resends its operation. "
               "A leader recognises a write that its log holds already. None: it waits for op_timeout."),
    DLAB_GROUP(params, client_driver, dlab_driver_fields),
    DLAB_GROUP(params, costs, dlab_store_cost_fields),
    DLAB_GROUP(params, network, dlab_leader_follower_store_link_fields),
    DLAB_FIELD(params, fsync_spread, DLAB_FSYNC_SPREAD, .when = "fsync", .group = "Disks"),
    DLAB_FIELD(params, batch_while_busy, .dflt = 1, .when = "followers and upon processing",
               .group = "Timing of the log", .label = "Batches while busy",
               .doc = "The leader ships together the writes that arrived while it was busy, and a follower "
                      "confirms them once. Otherwise each write has messages of its own."),
    DLAB_FIELD(params, own_connections, .dflt = 1, .group = "Network",
               .label = "A connection for each session",
               .doc = "Each session has its own connections, with the delay of those between servers, and "
                      "its messages are as large as their values. Otherwise an application's sessions share "
                      "them, with client_delay. That is the default if a call sets client_delay."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, store, dlab_leader_follower_store_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* --- A run */

/* Set the replication window for the peak write rate. If node_bandwidth is finite, the window also covers the
 * two fsyncs for which a confirmation may wait. */
static void set_window(dlab_leader_follower_store *store, const params *p, const dlab_pool *pool)
{
    dlab_network network = leader_follower_trial_params_of(p).network;
    const double disk_time = isfinite(p->costs.node_bandwidth) ? dlab_distribution_mean(&p->fsync, pool) : 0;
    network.bandwidth = fmin(network.bandwidth, p->costs.node_bandwidth);
    const double peak_rate = p->driver.write_rate * dlab_load_growth_of(p->faults, pool, p->duration).peak;
    dlab_leader_follower_store_set_window(store, peak_rate, network, disk_time, pool);
}

static dlab_leader_follower_store store_of(const params *p, const dlab_port *port, const dlab_pool *pool)
{
    const double seconds = p->duration + p->heal_time;
    const dlab_load_growth growth = dlab_load_growth_of(p->faults, pool, seconds);
    const dlab_leader_follower_store_size size =
        port != NULL ? dlab_leader_follower_store_component_size(&p->driver, &port->demand)
                     : dlab_leader_follower_store_driver_size(&p->driver, &p->store, seconds, growth, pool);
    const double rows = p->store.long_txn / fmax(dlab_distribution_mean(&p->store.apply_time, pool), 1e-4);
    dlab_leader_follower_store store = dlab_leader_follower_store_of(&p->store, &size);
    dlab_leader_follower_store_set_timing(&store, &p->timing);
    store.durable_at_once = !dlab_takes_time(&p->fsync);
    store.lease_ns = dlab_ns(p->store.failover_timeout * (1 - dlab_clocks_margin(&p->clocks)));
    store.long_weight = (uint32_t)fmin(fmax(rows, 2), 1e9);
    store.bugs =
        (dlab_leader_follower_store_bugs){ .promotes_laggard = p->bug == BUG_PROMOTE_LAGGARD,
                                           .acks_early = p->bug == BUG_ACK_BEFORE_SHIP,
                                           .forgets_fencing = p->bug == BUG_NO_FENCING,
                                           .ignores_old_tokens = p->bug == BUG_TOKEN_IGNORED_AFTER_FAILOVER };
    for (uint32_t k = 0; invariant_names[k + 1] != NULL; k++)
        store.invariants |=
            (uint32_t)dlab_leader_follower_store_guarantees_that(p, pool, invariant_names[k + 1]) << k;
    store.pooled = port != NULL;
    store.host_abandons = port != NULL && port->longest_wait > 0 && port->longest_wait <= store.give_up_ns;
    store.own_connections = p->own_connections;
    store.resend_ns = dlab_ns(p->retry_timeout);
    return store;
}

/* Open a sampler for each duration that is not always 0; the others stay NULL. Then set up what only a
 * timed run needs: costs, the replication window, the positions of repeated writes and the read queues. */
static int open_store(const params *p, dlab_leader_follower_store *c, dlab_sampler *samplers, dlab_ctx *ctx)
{
    const dlab_distribution *distributions[] = { &p->store.apply_time, &p->store.read_time,
                                                 &p->store.think_time, &p->store.read_gap };
    const dlab_sampler **to[] = { &c->apply_time, &c->read_time, &c->think_time, &c->read_gap };
    for (int k = 0; k < 4; k++) {
        if (!dlab_takes_time(distributions[k])) continue;
        if (dlab_sampler_init(&samplers[k], distributions[k], ctx->pool, 0, &ctx->arena, &ctx->err))
            return ctx->err.code;
        *to[k] = &samplers[k];
    }
    dlab_leader_follower_store_set_costs(c, &p->costs);
    c->batches = p->batch_while_busy && c->copies > 1 && dlab_takes_time(&p->costs.processing);
    set_window(c, p, ctx->pool);
    const bool writes_may_repeat = c->resend_ns > 0 || p->network.duplicate > 0 || p->network.links.count > 0;
    if (writes_may_repeat) c->positions = dlab_alloc(ctx, c->capacity, c->copies * sizeof *c->positions);
    return dlab_leader_follower_store_hold_reads(c, ctx);
}

/* The time, in s, until the followers begin to replace a leader that has failed. */
static double failover_time(const params *p)
{
    return fmax(p->store.failover_timeout, p->timing.reconnect_interval) + p->store.heartbeat_interval;
}

typedef struct run_state { /* the trial's `arg`; the driver's hooks rely on the driver being first */
    dlab_leader_follower_store_component component;
    bool calm;
    /* A host may nest many runs on one stack, so all of this is in the arena. */
    params placed;
    dlab_trial_params trial_params;
    dlab_leader_follower_store store;
    dlab_sampler samplers[4];
    dlab_core core;
    dlab_client_rules rules;
    dlab_disks disks;
    dlab_staleness stale;
    dlab_trial trial;
} run_state;

static int begin(void *arg, dlab_world *world)
{
    run_state *run = arg;
    if (dlab_leader_follower_store_connect(run->component.store, world, &run->placed.client_delay,
                                           &run->placed.client_driver))
        return world->ctx->err.code;
    world->check_when = dlab_leader_follower_store_check_when(world->ghost);
    dlab_leader_follower_store_driver_count_directly(&run->component.driver, &run->trial);
    if (run->calm) return dlab_leader_follower_store_run_calm(&run->component.driver, world);
    return dlab_leader_follower_store_driver_begin(&run->component.driver, world);
}

static int heal(void *arg, dlab_world *world)
{
    run_state *run = arg;
    /* A follower that catches up only because the faults are lifted does not count for the lag. */
    if (dlab_trial_is_disturbed(&run->trial)) run->component.driver.lag_until = -1;
    return dlab_leader_follower_store_driver_heal(&run->component.driver, world,
                                                  dlab_ns(run->placed.heal_time));
}

static void account_for_stall(const params *p, dlab_ctx *ctx)
{
    const double end = ctx->port != NULL ? dlab_seconds(ctx->port->end) : p->duration + p->heal_time;
    if (p->store.long_txn > 0 || p->store.replay_lock > 0)
        dlab_asked_at(ctx, "stall_start", p->store.stall_start, end);
}

static dlab_disks disks_of(const params *p)
{
    return (dlab_disks){ .fsync = p->fsync,
                         .fsync_spread = p->fsync_spread,
                         .group_commit = true,
                         .disk_capacity = INFINITY,
                         .sector = 512 };
}

static __attribute__((noinline)) int open_trial(run_state *run, metrics *measured, dlab_ctx *ctx)
{
    const params *p = &run->placed;
    run->trial_params = leader_follower_trial_params_of(p);
    dlab_leader_follower_store *c = &run->store;
    *c = store_of(p, ctx->port, ctx->pool);
    uint16_t *beside = dlab_alloc(ctx, c->applications, sizeof *beside);
    if (beside == NULL || open_store(p, c, run->samplers, ctx)) return ctx->err.code;
    dlab_leader_follower_store_skip_unused(c, &run->trial_params, &p->client_delay, &p->costs, ctx);
    for (uint32_t k = 0; k < c->applications; k++) beside[k] = (uint16_t)(k % c->copies);
    run->core = dlab_leader_follower_store_core(c);
    run->rules = (dlab_client_rules){ .servers = c->servers,
                                      .clients = c->slots * c->applications,
                                      .keys = (uint32_t)p->store.keys,
                                      .timers = DLAB_LEADER_FOLLOWER_STORE_THINK,
                                      .notes = DLAB_LEADER_FOLLOWER_STORE_INVOKES };
    run->disks = disks_of(p);
    run->component.store = c;
    run->component.core = &run->core;
    run->calm =
        p->bug == BUG_NONE && dlab_leader_follower_store_is_calm(c, &run->trial_params, &p->client_delay);
    dlab_leader_follower_store_driver *driver = &run->component.driver;
    *driver = (dlab_leader_follower_store_driver){ .params = &p->driver,
                                                   .store = c,
                                                   .rules = &run->rules,
                                                   .metrics = &measured->store,
                                                   .from = dlab_ns(p->warmup),
                                                   .healed_at = dlab_ns(p->duration),
                                                   .until = dlab_ns(p->duration) };
    if (dlab_leader_follower_store_driver_open(driver, ctx)) return ctx->err.code;
    run->trial =
        (dlab_trial){ .params = &run->trial_params,
                      .core = &run->core,
                      .servers = c->servers,
                      .beside = p->driver.beside_servers ? beside : NULL,
                      .disks = c->durable_at_once ? NULL : &run->disks,
                      .costs = &p->costs,
                      .clients = &run->rules,
                      .watch = { .gap = INT64_MAX,
                                 .staleness = &run->stale,
                                 .write_latency = &measured->store.write_latency,
                                 .speaker = dlab_leader_follower_store_driver_speaker,
                                 .speaker_arg = driver },
                      .linearizable = (c->invariants >> DLAB_LEADER_FOLLOWER_STORE_LINEARIZABLE & 1) != 0
                                          ? DLAB_LEADER_FOLLOWER_STORE_LINEARIZABLE
                                          : -1,
                      .progress = -1,
                      .metrics = &measured->trial,
                      .violations = &measured->invariants,
                      .arg = run,
                      .begin = begin,
                      .on_output = dlab_leader_follower_store_driver_output,
                      .on_event = dlab_leader_follower_store_driver_event,
                      .after = c->keeps_leader ? NULL : dlab_leader_follower_store_driver_after,
                      .heal = heal,
                      .open = dlab_leader_follower_store_driver_open_work,
                      .longest_wait = failover_time(p) + dlab_seconds(c->delay_ns + c->long_ns),
                      .done = dlab_leader_follower_store_driver_recovered,
                      .parks_timers = !run->calm,
                      .measured = dlab_leader_follower_store_driver_measured };
    driver->watch = &run->trial.watch;
    return ctx->port != NULL ? dlab_leader_follower_store_attach(&run->component, &run->trial) : DLAB_OK;
}

static uint32_t servers_of(const params *p)
{
    return (uint32_t)(1 + p->store.followers + p->store.witnesses);
}

/* Copy the parameters, with the applications in their places. */
static __attribute__((noinline)) int place_applications(params *placed, const params *given, dlab_ctx *ctx)
{
    *placed = *given;
    if (placed->own_connections) placed->client_delay = placed->delay;
    const dlab_network network = leader_follower_trial_params_of(placed).network;
    return dlab_leader_follower_store_fill_groups(&placed->driver.applications, &network, servers_of(placed),
                                                  ctx);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    metrics *measured = metrics_;
    run_state *state = dlab_alloc(ctx, 1, sizeof *state);
    if (state == NULL || place_applications(&state->placed, params_, ctx) || open_trial(state, measured, ctx))
        return ctx->err.code;
    int code = dlab_trial_run(&state->trial, ctx);
    if (code == DLAB_OK) {
        account_for_stall(&state->placed, ctx);
        dlab_leader_follower_store_driver_forget_unheld(&state->component.driver, &state->trial.world);
        dlab_leader_follower_store_component_end(&state->component);
        code = dlab_leader_follower_store_driver_end(&state->component.driver);
    }
    measured->store.stale_fraction = state->stale.stale_fraction;
    return dlab_trial_close(&state->trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const uint32_t servers = servers_of(p);
    const dlab_network network = leader_follower_trial_params_of(p).network;
    if (dlab_leader_follower_store_driver_check(&p->driver, &p->store, p->duration + p->heal_time, pool, err))
        return err->code;
    if (p->rates.partition_rate > 0 && servers < 2)
        return dlab_fail(err, DLAB_EINVAL, "partition_rate = %g needs at least 2 servers",
                         p->rates.partition_rate);
    if (dlab_leader_follower_store_check(&p->store, err)) return err->code;
    if (dlab_network_check(&network, servers, pool, err)) return err->code;
    return dlab_faults_check_plan(p->faults, servers, pool, err);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const dlab_leader_follower_store_params *store = &((const params *)params_)->store;
    (void)pool;
    const bool fails_over = store->failover != DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE;
    return (dlab_time_scales){ .recovery =
                                   fails_over ? store->failover_timeout + store->heartbeat_interval : 0 };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_leader_follower_store_params *store = &p->store;
    const dlab_fault_rates *r = &p->rates;
    const bool faults = p->faults.count > 0 || r->crash_rate + r->partition_rate + r->pause_rate > 0;
    const double failover = failover_time(p) + store->op_timeout;
    dlab_warn_of_warmup(p->warmup, p->duration, to);
    dlab_leader_follower_store_warn_of_lag(store, p->driver.write_rate, p->warmup, p->duration, pool, to);
    const bool fails_over = store->failover != DLAB_LEADER_FOLLOWER_STORE_FAILOVER_NONE;
    if (faults && fails_over && p->heal_time > 0 && p->heal_time < failover)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "heal_time",
            "heal_time = %g s may end before a failover does, which shows as stuck = 1: with this "
            "failover_timeout, raise it to at least %g s",
            p->heal_time, failover);
    if (store->ack == DLAB_LEADER_FOLLOWER_STORE_CHAIN && store->followers > 1 &&
        dlab_takes_time(&p->costs.processing))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "ack",
                        "with ack = chain, every follower still confirms to the leader, so its processor is "
                        "as busy as with ack = all; chain replication would spare it");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_leader_follower_store_params *store = &p->store;
    const double sessions = p->driver.write_rate + p->driver.read_rate, reads = 5 * (double)store->reads;
    const double servers = (double)(store->followers + store->witnesses);
    (void)pool;
    return (p->duration + p->heal_time) *
           (sessions * (2 + reads) + p->driver.write_rate * (2 + 3 * (double)store->followers) +
            servers * 2 / store->heartbeat_interval + (double)store->followers / p->driver.sample_interval);
}

/* --- Theory */

static const char *const theory_columns[] = { "lag_mean", "lag_p99", "read_your_writes", "utilisation",
                                              NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_leader_follower_store_params *store = &p->store;
    const dlab_trial_params trial_params = leader_follower_trial_params_of(p);
    const bool is_immediate = !dlab_leader_follower_store_inputs_wait(&p->costs) && p->retry_timeout == 0;
    const bool plain = is_immediate && store->apply_workers == 1 && store->read_time.kind < 0 &&
                       store->slow_follower == 1 && store->long_txn == 0 && store->replay_lock == 0 &&
                       p->timing.apply_delay == 0 && store->ack == DLAB_LEADER_FOLLOWER_STORE_ASYNC &&
                       store->ack_level != DLAB_LEADER_FOLLOWER_STORE_MEMORY &&
                       p->driver.profile == DLAB_PROFILE_STEADY && dlab_trial_is_quiet(&trial_params) &&
                       !dlab_takes_time(&p->fsync) && p->delay.kind == DLAB_DIST_CONSTANT &&
                       p->client_delay.kind == DLAB_DIST_CONSTANT && !p->own_connections;
    const dlab_leader_follower_store_case c = { .store = store,
                                                .write_rate = p->driver.write_rate,
                                                .delay = p->delay.p[0] + p->delay.shift,
                                                .client_delay = p->client_delay.p[0] + p->client_delay.shift,
                                                .pool = ctx->pool };
    const dlab_leader_follower_store_theory exact =
        plain ? dlab_leader_follower_store_theory_of(&c)
              : (dlab_leader_follower_store_theory){ NAN, NAN, NAN, NAN };
    dlab_assume(ctx, dlab_trial_is_quiet(&trial_params), NULL,
                "no faults, and a perfect network: no loss, duplicate, reorder, corrupt, links or bandwidth");
    dlab_assume(ctx, store->ack_level != DLAB_LEADER_FOLLOWER_STORE_MEMORY, NULL,
                "an ack_level other than memory");
    dlab_assume(ctx, store->long_txn == 0 && store->replay_lock == 0, NULL, "no long_txn or replay_lock");
    dlab_assume(ctx, p->timing.apply_delay == 0, NULL, "no apply_delay");
    dlab_assume(ctx, !p->own_connections, NULL, "no own_connections");
    dlab_assume(ctx, is_immediate, NULL, "no processing, node_bandwidth or retry_timeout");
    dlab_assume(ctx, plain, NULL,
                "steady asynchronous replication over constant delays, to equal followers that only replay "
                "with one worker, without fsync");
    dlab_assume(ctx, !isnan(exact.lag), NULL, "followers that replay faster than writes arrive");
    dlab_assume(ctx, !isnan(exact.lag_p99), NULL, "an exponential apply_time");
    dlab_explain_nan(ctx, NULL, "one read after a constant think_time, routed without regard to the lag");
    values[0] = exact.lag;
    values[1] = exact.lag_p99;
    values[2] = exact.read_your_writes;
    values[3] = exact.utilisation;
    return DLAB_OK;
}

/* --- Search */

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *p = params_;
    const dlab_leader_follower_store store = store_of(p, NULL, NULL);
    dlab_leader_follower_store_search_target *search_target =
        dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_leader_follower_store_search_target_open(search_target, &store);
    out->subject = &search_target->target;
    return DLAB_OK;
}

const dlab_model dlab_replication_leader_follower_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.leader_follower_store",
    .headline = "x=write_rate:500:1000 y=lag_p99 by=apply_workers:1|2 apply_time=exponential(0.9ms) "
                "processing=None fsync=0 reads=0 reps=6",
    .failures = "violations lost two_leaders 1-success_ratio unavailability read_your_writes monotonic_reads",
    .essentials = "followers ack read_routing write_rate apply_time crash_rate",
    .conditions = dlab_leader_follower_store_conditions,
    .varying = dlab_leader_follower_store_varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", "profile != steady")),
    .guarantees = dlab_leader_follower_store_guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency write_latency", .what = "operations fail" }),
    .title = "One leader and its followers: lag, failover and lost writes",
    .doc =
        "A leader takes all writes and ships its log to followers, which replay it in order and answer "
        "reads. Writes are acknowledged at once, or when some followers have confirmed them. When the leader "
        "fails, a follower takes over, with or without a quorum and fencing. The model measures lag, stale "
        "reads, session guarantees, downtime and acknowledged writes that are lost.",
    .leaves_out = "transactions that read, and copying a new follower from scratch",
    .rules = DLAB_RULES(
        { .text = "Sessions begin at their own rate, however slow the store is.",
          .when = "write_rate or read_rate" },
        { .text =
              "A follower replays all keys in the leader's order, so one slow write delays all later ones.",
          .when = "followers" },
        { .text = "Each write that reaches a follower restarts its failover timer, just as a heartbeat does.",
          .when = "failover = alone|quorum and write_rate and (faults or crash_rate or partition_rate or "
                  "pause_rate)" },
        { .text = "A new leader replays all that it has received before it serves anybody.",
          .when = "failover != none and (faults or crash_rate or partition_rate or pause_rate)" },
        { .text = "A server that follows a new leader discards the writes that this leader lacks, even "
                  "acknowledged ones.",
          .when = "failover != none and (faults or crash_rate or partition_rate or pause_rate)" },
        DLAB_RULE_ONE_CORE),
    .source =
        "PostgreSQL documentation, chapter High Availability; MySQL reference manual, Semisynchronous "
        "Replication; Terry et al., Session Guarantees for Weakly Consistent Replicated Data (PDIS 1994)",
    .outputs = dlab_leader_follower_store_tables,
    .bugs = bugs,
    .trace = &dlab_leader_follower_store_schema,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "stall_start" }),
    .time_scales = time_scales,
    .steps = steps,
    .target = target,
    .small = "timeouts=1 operations=1 in_flight=6 followers=2 keys=1 ack=majority fencing=off reads=0 "
             "processing=none fsync=0 own_connections=false retry_timeout=none retry_delay=0.1 op_timeout=2",
    .recipes = dlab_leader_follower_store_recipes,
    .adapter = &dlab_leader_follower_store_adapter,
    .course = "lag.applied lag.lag",
    .results_version = 3,
    .shared_words = DLAB_SHARED_WORDS(
        DLAB_CONVERTED_ALIAS("nodes", "followers", .scale = 1, .offset = -1, .rule = "nodes - 1",
                             .label = "Nodes",
                             .doc = "Number of servers that store all data, with the leader."),
        DLAB_ALIAS("timeout", "op_timeout")),
    .load = { .rates = "write_rate read_rate", .when = "write_rate or read_rate" },
};
