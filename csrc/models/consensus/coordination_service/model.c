/* A coordination service as ZooKeeper and etcd offer it, and the recipes that clients build on it: locks,
 * leadership, configuration, barriers, counters, and transactions over two keys.
 *
 * Servers keep the service's state behind the replicated log of Raft; sessions, watches, revisions,
 * compaction and the space quota follow the documentation of the two systems (coordination_service.h). Faults
 * of the plan affect servers and the links between them; clients have pauses and partitions of their own. The
 * invariants are checked after every event. If reads are linearizable, the clients' history is checked at the
 * end. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/trial.h>

#include "engine/frame/overload.h"
#include "engine/protocol/wall_clocks.h"
#include "models/consensus/coordination_service/outputs.h"
#include "models/consensus/coordination_service/run.h"
#include "models/consensus/coordination_service/search.h"
#include "models/consensus/coordination_service/theory.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "The service as it should be.", NULL, NULL)                                             \
    X(EPHEMERAL_OUTLIVES_SESSION, "ephemeral_outlives_session",                                             \
      "When a session ends, its ephemeral nodes stay.", "an ephemeral node ends with its session",          \
      "recipe=leader clients=5 hold=1 duration=60")                                                         \
    X(WATCH_LOST_ON_RECONNECT, "watch_lost_on_reconnect",                                                   \
      "A client that moves to another server does not register its watch there.",                           \
      "a watch is kept until it fires", "clients=10 hold=5 crash_rate=0.1 restart=2s duration=60 reps=5")   \
    X(READ_BEFORE_SYNC, "read_before_sync", "A read is served before the sync that it follows is through.", \
      "a read after sync sees every acknowledged write",                                                    \
      "recipe=cas read=sync clients=20 rounds=5 interval=0.01 delay=exponential(1ms) reps=5")               \
    X(TRANSACTION_IN_PARTS, "transaction_in_parts",                                                         \
      "Servers execute the second half of a transaction only with the next command.",                       \
      "nobody sees half of a transaction", "recipe=transfer clients=5 rounds=5 interval=0.01 reps=5")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_COORDINATION_SERVICE_INVARIANTS);

typedef dlab_coordination_service_model_params params;

typedef struct metrics {
    dlab_coordination_service_metrics service;
    dlab_trial_metrics trial;
    dlab_staleness staleness;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, clients, .dflt = 100, .min = 1, .max = DLAB_CLIENTS_MAX, .low = 1, .high = 200,
               .log_scale = true, .group = "Recipe", .doc = "Number of clients."),
    DLAB_GROUP(params, service, dlab_coordination_service_fields),
    DLAB_GROUP(params, pauses, dlab_coordination_service_pause_fields),
    DLAB_FIELD(params, nodes, .dflt = 3, .min = 1, .max = DLAB_RAFT_SERVERS_MAX, .low = 1, .high = 7,
               .group = "Servers", .doc = "Number of servers."),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.1, .label = "Network delay",
               .doc = "One-way delay of a message."),
    DLAB_FIELD(params, fsync, DLAB_TIME, .text = "2ms", .low = 1e-4, .high = 2, .label = "Time per fsync",
               .doc = "Time that a server's disk takes to make a write durable."),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_GROUP(params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, duration, .unit = "s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1e-3,
               .max = DLAB_COORDINATION_SERVICE_DURATION_MAX, .low = 10, .high = 3600, .log_scale = true,
               .group = "Run", .label = "Run length",
               .doc =
                   "Simulated time. The run ends earlier when all clients have had their rounds. None: three "
                   "times what the rounds take undisturbed, and at least 60 s."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10, .label = "Warm-up time",
               .doc = "Time before the clients start their recipe together. Servers elect a leader and "
                      "sessions are opened in it."),
    DLAB_FIELD(params, sample_interval, DLAB_READINGS_INTERVAL, .low = 0.01, .high = 10, .group = "Run",
               .doc = "Length of one interval of the series. None: a hundredth of duration."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN_INSTEAD("skew sync_interval clock_error", DLAB_READS_NO_WALL_CLOCK),
    DLAB_WHEN_INSTEAD("clock_spread", "drift"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, service, dlab_coordination_service_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_GROUP(metrics, staleness, dlab_staleness_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* A generous time, in s, in which the next waiting client gets its turn. */
static double longest_turn(const dlab_coordination_service_params *service, const dlab_pool *pool)
{
    const double means_per_turn = 10;
    const double hold = service->hold.kind >= 0 ? dlab_distribution_mean(&service->hold, pool) : 0;
    return dlab_coordination_service_granted_timeout(service) + means_per_turn * hold;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    dlab_coordination_service service;
    dlab_coordination_service_open(&service, &settings->service, (uint32_t)settings->nodes,
                                   (uint32_t)settings->clients, settings->warmup, settings->bug);
    const dlab_core core = dlab_coordination_service_core(&service);
    /* Sessions are TCP connections: what is sent arrives, in order. */
    const dlab_trial_params trial_params = { .network = { .delay = settings->delay,
                                                          .bandwidth = INFINITY,
                                                          .link_queue = INFINITY,
                                                          .ordering = DLAB_ORDERING_FIFO },
                                             .clocks = settings->clocks,
                                             .rates = settings->rates,
                                             .faults = settings->faults,
                                             .duration =
                                                 dlab_coordination_service_duration(settings, ctx->pool),
                                             .warmup = settings->warmup,
                                             .stop_on_violation = true,
                                             .check_history = true };
    const dlab_disks disks = {
        .fsync = settings->fsync, .group_commit = true, .disk_capacity = INFINITY, .sector = 512
    };
    dlab_coordination_service_driver driver = {
        .config = &service,
        .pauses = &settings->pauses,
        .metrics = &measured->service,
        .ctx = ctx,
        .from = dlab_ns(settings->warmup),
        .delay = dlab_ns(fmin(dlab_distribution_mean(&settings->delay, ctx->pool), 1e6))
    };
    const bool linearizable = service.params.read == DLAB_COORDINATION_SERVICE_READ_LINEARIZABLE;
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = service.raft.servers,
                         .leases = { .peers = service.raft.servers,
                                     .first_holder = service.raft.servers,
                                     .holders = (uint32_t)settings->clients },
                         .disks = &disks,
                         .clients = &service.rules,
                         .watch = { .gap = INT64_MAX, .staleness = &measured->staleness },
                         .linearizable = linearizable ? DLAB_RAFT_BROKEN_LINEARIZABLE : -1,
                         .progress = -1,
                         .metrics = &measured->trial,
                         .violations = &measured->invariants,
                         .arg = &driver,
                         .begin = dlab_coordination_service_driver_begin,
                         .on_output = dlab_coordination_service_driver_output,
                         .on_event = dlab_coordination_service_driver_event,
                         .after = dlab_coordination_service_driver_after,
                         .parks_timers = true,
                         .sparse_links = true,
                         .measured = dlab_coordination_service_driver_measured,
                         .open = dlab_coordination_service_driver_waiting,
                         .longest_wait = longest_turn(&settings->service, ctx->pool) };
    dlab_sampler hold;
    if (dlab_sampler_init_optional(&hold, &settings->service.hold, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    service.hold = &hold;
    const dlab_trial_series series = dlab_coordination_service_series(settings->sample_interval);
    int code = dlab_coordination_service_driver_open(&driver);
    if (code == DLAB_OK) code = dlab_trial_run_with(&trial, &series, ctx);
    if (code == DLAB_OK) code = ctx->err.code;
    if (code == DLAB_OK) dlab_coordination_service_driver_end(&driver);
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const double duration = dlab_coordination_service_duration(settings, pool);
    if (settings->warmup >= duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be below duration = %g s", settings->warmup,
                         duration);
    if (settings->service.watch_fanout > 0 && settings->clients == 1)
        return dlab_fail(err, DLAB_EINVAL,
                         "watch_fanout = %lld needs clients = 2 or more: the first one writes",
                         (long long)settings->service.watch_fanout);
    if (settings->rates.partition_rate > 0 && settings->nodes < 2)
        return dlab_fail(err, DLAB_EINVAL, "partition_rate = %g needs at least 2 servers, but nodes = %lld",
                         settings->rates.partition_rate, (long long)settings->nodes);
    if (dlab_coordination_service_params_check(&settings->service, err)) return err->code;
    return dlab_faults_check_plan(settings->faults, (uint32_t)settings->nodes, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warnings)
{
    const params *settings = params_;
    const double granted = dlab_coordination_service_granted_timeout(&settings->service);
    const double rounds_time = dlab_coordination_service_rounds_time(settings, 0, pool);
    const int64_t fanout = settings->service.watch_fanout,
                  watchers = fanout > 0 ? fanout : settings->clients - 1;
    const double notify_time = (double)watchers * settings->service.notify_time / (double)settings->nodes;
    const double round_trip_time = 2 * dlab_distribution_mean(&settings->delay, pool);
    if (round_trip_time >= settings->service.retry_timeout)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "retry_timeout",
                        "retry_timeout = %g s is not above a round trip of %g s: clients give up most "
                        "connections before the server has answered",
                        settings->service.retry_timeout, round_trip_time);
    if (granted != settings->service.session_timeout)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "session_timeout",
                        "the servers grant a session_timeout of %g s instead of %g s", granted,
                        settings->service.session_timeout);
    const double heartbeat_interval = dlab_coordination_service_heartbeat_interval(&settings->service);
    const double election_timeout = dlab_coordination_service_election_timeout(&settings->service);
    if (heartbeat_interval >= election_timeout)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "heartbeat_interval",
                        "heartbeat_interval = %g s is not below election_timeout = %g s: no leader can stay "
                        "elected",
                        heartbeat_interval, election_timeout);
    const dlab_queue_load queue = { .subject = "notify_time",
                                    .utilisation = notify_time / settings->service.interval,
                                    .is_regular = true };
    if (settings->service.recipe == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG)
        dlab_warn_of_load(
            warnings, &queue,
            "a server takes %g s to notify its watchers, longer than interval = %g s: they fall behind",
            notify_time, settings->service.interval);
    if (isfinite(rounds_time) && rounds_time > settings->duration)
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "duration",
            "duration = %g s ends the run before all clients have had their rounds, which take more "
            "than %g s; duration = none gives them time",
            settings->duration, rounds_time);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const dlab_coordination_service_params *service = &settings->service;
    const double clients = (double)settings->clients, servers = (double)settings->nodes;
    const double hold = dlab_distribution_mean(&service->hold, pool);
    const double time = fmin(dlab_coordination_service_duration(settings, pool),
                             dlab_coordination_service_rounds_time(settings, 0, pool)),
                 active_time = fmax(time - settings->warmup, 0);
    const bool wakes_all_clients = service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_HERD_LOCK ||
                                   service->recipe >= DLAB_COORDINATION_SERVICE_RECIPE_CAS ||
                                   service->recipe == DLAB_COORDINATION_SERVICE_RECIPE_CONFIG;
    const double round_time =
        service->recipe <= DLAB_COORDINATION_SERVICE_RECIPE_LEADER ? hold : service->interval;
    const double rounds = active_time / fmax(round_time, 1e-3);
    return time * (servers * 3 / dlab_coordination_service_heartbeat_interval(service) +
                   12 * clients / dlab_coordination_service_granted_timeout(service)) +
           rounds * (12 + (wakes_all_clients ? 3 * clients : 0));
}

/* Search settings that find each planted bug within seconds. */
static const dlab_recipe recipes[] = {
    { "ephemeral_outlives_session", "strategy=breadth_first timeouts=4 tick=2s" },
    { "watch_lost_on_reconnect", "strategy=breadth_first timeouts=2 crashes=1 in_flight=2 clients=2" },
    { "read_before_sync", "strategy=breadth_first timeouts=1 in_flight=3 clients=2 nodes=2 recipe=config "
                          "read=sync" },
    { "transaction_in_parts", "strategy=breadth_first timeouts=3 clients=2 recipe=transfer" },
    { NULL, NULL },
};

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *settings = params_;
    dlab_coordination_service_search_target *search_target =
        dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_coordination_service_search_target_open(search_target, &settings->service, (uint32_t)settings->nodes,
                                                 (uint32_t)settings->clients, settings->bug);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const char *const theory_columns[] = { "notifications", "attempts", "update_lag_mean", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_coordination_service_theory(params_, values, ctx);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("linearizable", "read = linearizable or read = auto and system = etcd"),
    DLAB_NEEDS("progress", "never: the faults end before the run does"),
    DLAB_ASSUMES("*", DLAB_NO_LOST_DISK " and (not faults.kind = disk_rot or not crash_rate and "
                                        "not faults.kind = crash|disk_error|disk_full)"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN_NEVER("granted_timeout"),
    DLAB_WHEN("client_partitions", "client_partition_rate or faults"),
    DLAB_WHEN("refused_writes", "space_quota"),
    DLAB_WHEN_END,
};

const dlab_model dlab_consensus_coordination_service = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "consensus.coordination_service",
    .results_version = 2,
    .headline = "x=clients:2:50 y=notifications by=recipe:lock|herd_lock reps=2",
    .failures = "violations lost two_holders torn_reads false_expiries refused_writes 1-success_ratio",
    .essentials = "recipe clients system session_timeout hold client_pause_rate",
    .conditions = conditions,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", "rounds")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency", .what = "operations fail" }),
    .title = "Locks, leaders and configuration with ZooKeeper or etcd",
    .doc =
        "Servers keep small nodes, sessions and watches behind a replicated log, as ZooKeeper and etcd do. "
        "Clients use them for a lock, leadership, shared configuration, a barrier, a counter, or to "
        "change two keys in one transaction, while clients pause and servers fail. The model counts "
        "wake-ups, attempts and expired sessions, and checks the guarantees of the service.",
    .leaves_out = "access control and changes of the set of servers",
    .rules = DLAB_RULES(
        { .text = "All clients start their recipe together, when the warm-up ends." },
        { .text = "A client has at most one pending request and one watch." },
        { .text = "A client that loses its server moves to the next one, with its session and its watch." },
        { .text = "Faults of servers and their links do not keep clients from reaching a running server.",
          .when = "faults or partition_rate" }),
    .source = "Hunt et al., ZooKeeper (USENIX ATC 2010); ZooKeeper 3.9 and etcd 3.6 documentation",
    .outputs = dlab_coordination_service_tables,
    .bugs = bugs,
    .trace = &dlab_coordination_service_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "nodes=1 clients=1 session_timeout=2 tick_time=1 failover=raft",
    .recipes = recipes,
    .course = "series.acquire_rate series.holders series.expiry_rate",
};
