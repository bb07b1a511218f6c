/* Conflict-free replicated data types: what do they cost, and whose operations get lost?
 *
 * The types and the ways to exchange them are in crdt_replica.h, what is measured in monitor.h. The run is a
 * trial (distlab/trial.h): messages are lost, repeated and reordered, and replicas crash while users work.
 * After the last operation faults end, and all replicas must come to hold the same value. */
#include <math.h>
#include <stdio.h>

#include <distlab/trial.h>
#include <distlab/vocabulary.h>

#include "engine/scene/scene.h"
#include "models/replication/crdt_replica/monitor.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "The data types as they should be.", NULL, NULL)                                         \
    X(COUNTER_MERGE_BY_SUM, "counter_merge_by_sum",                                                          \
      "Merging two counters adds their counts instead of taking the larger one.", "operations_counted_once", \
      "type=g_counter remove_fraction=0")                                                                    \
    X(UNTAGGED_REMOVE, "untagged_remove",                                                                    \
      "A remove takes away every addition of the element, also those that it has not seen.",                 \
      "same_operations_same_value", "type=or_set keys=3 write_rate=50 reps=5")                               \
    X(CLOCK_TIES_BY_ARRIVAL, "clock_ties_by_arrival",                                                        \
      "Of two values with the same timestamp a replica keeps the one that arrives later.",                   \
      "same_operations_same_value", "type=lww_register timestamp_step=0.1 write_rate=50 reps=5")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_CRDT_INVARIANTS);

typedef struct params {
    dlab_crdt_params data;
    dlab_crdt_users users;
    dlab_distribution delay;
    int32_t ordering;
    dlab_network network; /* its delay and ordering are overridden by `delay` and `ordering` */
    dlab_clocks clocks;
    dlab_fault_rates rates;
    dlab_ref faults;
    double heal_time;
    bool stop_on_violation;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_crdt_metrics seen;
    dlab_violations invariants;
    int64_t stranded;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, data, dlab_crdt_fields),
    DLAB_GROUP(params, users, dlab_crdt_user_fields),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "50ms", .low = 1e-3, .high = 0.5, .group = "Network",
               .label = "Network delay", .doc = "One-way delay of a message between two replicas."),
    DLAB_FIELD(params, ordering, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ORDERINGS),
               .label = "Message ordering",
               .doc = "fifo: never delivered before one sent earlier on the same link, as over TCP."),
    DLAB_GROUP(params, network, dlab_network_trouble_fields),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_GROUP(params, rates, dlab_fault_rate_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, heal_time, DLAB_SIMULATED, .dflt = INFINITY, DLAB_OFF(INFINITY), .low = 0, .high = 60,
               .group = "Run", .label = "Fault-free time at the end",
               .doc = "Simulated time after the last operation, without faults, in which the replicas become "
                      "equal. None: 30 s, or as long as they need."),
    DLAB_FIELD(params, stop_on_violation, .dflt = 1,
               .doc = "End the run at the first violation of an invariant."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("gc", "type = or_set|rga"),
    DLAB_WHEN("propagation_interval delay ordering loss duplicate reorder corrupt bandwidth refill",
              "replicas > 1"),
    DLAB_WHEN("write_size", "type != g_counter|pn_counter|bounded_counter"),
    DLAB_WHEN("stock", "type = pn_counter|bounded_counter"),
    DLAB_WHEN("refill", "type = bounded_counter"),
    DLAB_WHEN("timestamp* skew clock_error", "type = lww_register"),
    /* sync_interval matters for the final checks and the last row of `growth`: they carry the time of the
     * last event, which can be a synchronisation. */
    DLAB_WHEN("sync_interval", "type = lww_register or result.violations or keep = growth"),
    DLAB_WHEN("remove_fraction", "type != lww_register|mv_register or keep = trace"),
    DLAB_WHEN("keys zipf", "type = g_set|two_phase_set|or_set or keep = content|trace"),
    DLAB_WHEN("ordering", "delay varies or reorder or duplicate or links or faults"),
    DLAB_WHEN("crash_disk", "keep = trace"),
    DLAB_WHEN("stop_on_violation", "result.violations"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, seen, dlab_crdt_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_FIELD(metrics, stranded, DLAB_COUNTED, .label = "Stranded stock",
               .doc = "Stock of a bounded_counter that is left at the end although running replicas refused "
                      "orders for it: the smaller of what is left and what they refused."),
    DLAB_END,
};

static const double USUAL_HEAL_TIME = 30; /* s */
/* A replica may choose peers that have nothing new for this many rounds. */
static const double ROUNDS_PER_WAIT = 10;

static dlab_trial_params trial_params_of(const params *settings)
{
    dlab_network network = settings->network;
    network.delay = settings->delay;
    network.ordering = settings->ordering;
    return (dlab_trial_params){ .network = network,
                                .clocks = settings->clocks,
                                .rates = settings->rates,
                                .faults = settings->faults,
                                .heal_time =
                                    isinf(settings->heal_time) ? USUAL_HEAL_TIME : settings->heal_time,
                                .stop_on_violation = settings->stop_on_violation };
}

static dlab_crdt_system system_of(const params *settings)
{
    return (dlab_crdt_system){ .params = settings->data,
                               .operations = (uint32_t)settings->users.ops,
                               .bugs = { .sums = settings->bug == BUG_COUNTER_MERGE_BY_SUM,
                                         .untagged = settings->bug == BUG_UNTAGGED_REMOVE,
                                         .arrival = settings->bug == BUG_CLOCK_TIES_BY_ARRIVAL } };
}

static int64_t stranded_stock(const dlab_crdt_monitor *monitor)
{
    if (monitor->system->params.type != DLAB_CRDT_BOUNDED) return 0;
    const int64_t left =
        monitor->taken < monitor->system->params.stock ? monitor->system->params.stock - monitor->taken : 0;
    return left < monitor->refused ? left : monitor->refused;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    dlab_trial_params trial_params = trial_params_of(settings);
    dlab_crdt_system system = system_of(settings);
    /* Replicas need to persist their state only if they can crash. A traced run always persists, so that the
     * trace does not depend on whether a crash comes later. */
    system.persists =
        dlab_trial_has_crashes(&trial_params, ctx->pool) || dlab_wants(ctx, DLAB_CRDT_TRACE_TABLE);
    const dlab_core core = dlab_crdt_core(&system);
    if (dlab_recording(ctx) && dlab_crdt_open_scene(&system, ctx)) return ctx->err.code;
    dlab_crdt_monitor monitor = { .users = &settings->users, .system = &system, .metrics = &measured->seen };
    if (dlab_crdt_monitor_open(&monitor, ctx)) return ctx->err.code;
    trial_params.duration = dlab_crdt_last_time(&settings->users, &system, ctx) + 1e-6;
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = system.replicas,
                         .linearizable = -1,
                         .progress = -1,
                         .violations = &measured->invariants,
                         .arg = &monitor,
                         .begin = dlab_crdt_monitor_begin,
                         .on_output = dlab_crdt_monitor_output,
                         .on_event = dlab_crdt_monitor_event,
                         .after = dlab_crdt_monitor_after,
                         .parks_timers = true,
                         .lacking = isinf(settings->heal_time) ? dlab_crdt_monitor_lacking : NULL,
                         .longest_wait = ROUNDS_PER_WAIT * settings->data.propagation_interval };
    int code = dlab_trial_run(&trial, ctx);
    if (code == DLAB_OK) code = dlab_crdt_monitor_end(&monitor, &trial.world);
    measured->stranded = stranded_stock(&monitor);
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_trial_params trial_params = trial_params_of(settings);
    if (settings->users.write_rate <= 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "write_rate = 0: the %lld operations would never come; set ops instead",
                         (long long)settings->users.ops);
    if (!dlab_trial_keeps_disks(&trial_params, NULL, pool))
        return dlab_fail(
            err, DLAB_EINVAL,
            "replicas must not lose their disks: a replica that forgets its own operations would "
            "name new ones like old ones");
    return dlab_trial_check(&trial_params, settings->data.replicas, settings->data.replicas, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *settings = params_;
    (void)pool;
    if (settings->data.replicas == 1 || settings->network.loss < 1) return;
    dlab_warn_about(to, DLAB_WARNING_SETTING, "loss",
                    "loss = 1: no message arrives, so the replicas never become equal");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const double n = (double)settings->data.replicas, ops = (double)settings->users.ops;
    const double syncs =
        fmin(ops, 3 + ops / (settings->users.write_rate * n * settings->data.propagation_interval + 1e-9));
    (void)pool;
    return (2 * ops + syncs * n * (2 * n - 1)) * (1 + ops / 400);
}

/* --- Theory: without garbage collection, a replica keeps every entry that was ever added */

static const char *const theory_columns[] = { "entries", "metadata_bytes", NULL };

/* Return the expected number of distinct slots that are hit, if the fraction `share` of the operations each
 * hit one of n equally likely slots. */
static double slots_hit(double n, double share, double operations)
{
    return n * -expm1(operations * log1p(-share / n));
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    const dlab_trial_params trial_params = trial_params_of(settings);
    const dlab_crdt_users *users = &settings->users;
    const double n = (double)settings->data.replicas, ops = (double)users->ops,
                 adds = 1 - users->remove_fraction;
    const double settling =
        4 * (settings->data.propagation_interval + dlab_distribution_mean(&settings->delay, ctx->pool));
    const bool settles = settings->delay.kind == DLAB_DIST_CONSTANT && trial_params.heal_time > settling;
    double entries = NAN, each = NAN;
    values[0] = values[1] = NAN;
    if (!dlab_assume(
            ctx, dlab_trial_is_quiet(&trial_params), NULL,
            "no faults, and a perfect network: no loss, duplicate, reorder, corrupt, links or bandwidth") ||
        !dlab_assume(ctx, !settings->data.gc && settings->bug == BUG_NONE, NULL,
                     "no garbage collection or bug") ||
        !dlab_assume(ctx, settles, NULL, "a constant delay, and a heal_time in which the replicas converge"))
        return DLAB_OK;
    dlab_explain_nan(
        ctx, NULL,
        "a counter whose stock cannot run out, a last-writer-wins register, a grow-only set (for entries "
        "also a two-phase set) with zipf = 0, an observed-remove set that does not send operations, or RGA");
    switch (settings->data.type) {
    case DLAB_CRDT_G_COUNTER:
        entries = slots_hit(n, adds, ops);
        each = 16;
        break;
    case DLAB_CRDT_PN_COUNTER: /* a stock that may run out has no formula */
        entries =
            settings->data.stock < users->ops ? NAN : slots_hit(n, adds, ops) + slots_hit(n, 1 - adds, ops);
        each = 16;
        break;
    case DLAB_CRDT_LWW:
        entries = 1;
        each = 20;
        break;
    case DLAB_CRDT_G_SET:
    case DLAB_CRDT_2P_SET: {
        dlab_zipf popularity;
        if (dlab_zipf_init(&popularity, users->keys, users->zipf, &ctx->err)) return ctx->err.code;
        entries = users->zipf == 0 ? slots_hit((double)users->keys, adds, ops) : NAN;
        each = settings->data.type == DLAB_CRDT_G_SET ? 0 : NAN;
        break;
    }
    case DLAB_CRDT_OR_SET:
        if (settings->data.propagation == DLAB_CRDT_OPERATIONS) break;
        entries = adds * ops;
        each = 12;
        break;
    case DLAB_CRDT_RGA:
        entries = adds * ops;
        each = 24;
        break;
    default: break;
    }
    const double vector = settings->data.propagation == DLAB_CRDT_STATE ? 0 : 12 * n;
    values[0] = entries;
    values[1] = entries * each + vector;
    return DLAB_OK;
}

/* --- Search */

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const dlab_crdt_system system = system_of(params_);
    dlab_crdt_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_crdt_search_target_open(search_target, &system);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static const dlab_recipe recipes[] = {
    { "counter_merge_by_sum", "strategy=breadth_first operations=2 type=g_counter" },
    { "untagged_remove", "strategy=breadth_first operations=3 type=or_set" },
    { "clock_ties_by_arrival", "strategy=breadth_first operations=2 type=lww_register" },
    { NULL, NULL },
};

#define DAMAGED "faults or crash_rate or corrupt or bug != none"
static const dlab_when varying[] = {
    DLAB_WHEN("lost_adds", "type = lww_register|two_phase_set or gc or " DAMAGED),
    DLAB_WHEN("oversold", "type = pn_counter or (type = bounded_counter and (" DAMAGED "))"),
    DLAB_WHEN("stranded", "type = bounded_counter"),
    DLAB_WHEN_END,
};

const dlab_model dlab_replication_crdt_replica = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "replication.crdt_replica",
    .results_version = 2,
    .headline = "x=ops:10:1000 y=metadata_bytes by=type:pn_counter|or_set|rga",
    .failures = "violations lost_adds oversold stranded",
    .essentials = "type propagation replicas ops remove_fraction gc",
    .conditions = conditions,
    .varying = varying,
    .title = "Data types that merge: their cost, and lost operations",
    .doc =
        "Each replica of a counter, register, set or text takes the operations of its users at once, and "
        "replicas merge what they hear from each other (CRDTs). They end up equal although messages are "
        "lost, repeated and reordered. The model measures how many bytes this costs after a number of "
        "operations, which operations are not visible in the result although nobody took them back, and how "
        "far a stock is oversold.",
    .leaves_out = "replicas that join or lose their disk, and data types made of others, such as maps",
    .rules = DLAB_RULES(
        { .text = "A replica sends its changes again until the others have confirmed them." },
        { .text = "Merging takes no time, however large the state is." },
        { .text = "A crashed replica keeps its disk, and operations that are asked of it meanwhile are not "
                  "carried out.",
          .when = "crash_rate or faults" },
        { .text = "A tombstone is dropped only when every replica is known to have seen the removal.",
          .when = "gc" }),
    .source =
        "Shapiro et al., A Comprehensive Study of Convergent and Commutative Replicated Data Types (INRIA "
        "report 7506, 2011); Almeida, Shoker and Baquero, Delta State Replicated Data Types "
        "(arXiv:1603.01529); Roh et al., Replicated Abstract Data Types (JPDC 71, 2011); Balegas et al., "
        "Extending Eventually Consistent Cloud Databases for Enforcing Numeric Invariants "
        "(arXiv:1503.09052)",
    .outputs = dlab_crdt_tables,
    .bugs = bugs,
    .trace = &dlab_crdt_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "replicas=2 stock=2 timeouts=0 operations=3 in_flight=4",
    .recipes = recipes,
    .course = "growth.entries|tombstones growth.state_bytes|metadata_bytes",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "replicas")),
    .load = { .rates = "write_rate", .length = "ops" },
};
