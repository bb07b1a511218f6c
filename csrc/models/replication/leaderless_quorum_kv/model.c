/* A leaderless store in a world that fails: n replicas of each key, w of them confirm a write, r of them
 * are read, and r + w > n is not enough.
 *
 * The protocol and its sources are in leaderless_quorum_kv.h. The run is a trial (distlab/trial.h): links
 * delay, lose and reorder messages, clocks are off, faults hit servers and the links between them, and
 * a checker examines the history that clients saw. It must be linearizable where the settings guarantee it:
 * quorums that overlap, reads that repair before they reply, and timestamps in the order of real time.
 * Wall clocks that are off, that jump, or that a paused coordinator believes break the last condition;
 * timestamps taken from a quorum do not. Servers that stand in for replicas break the first one. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/setup.h>
#include <distlab/trial.h>

#include "components/quorum_sets/quorum_rule.h"
#include "engine/frame/too_large.h"
#include "engine/protocol/driver.h"
#include "engine/protocol/resending.h"
#include "engine/protocol/trial_rules.h"
#include "engine/protocol/warmup.h"
#include "engine/sim/sites.h"
#include "engine/sim/store_fields.h"
#include "models/replication/leaderless_quorum_kv/search.h"
#include "models/replication/leaderless_quorum_kv/component.h"
#include "models/replication/leaderless_quorum_kv/probe.h"
#include "models/replication/leaderless_quorum_kv/machine.h"
#include "models/replication/leaderless_quorum_kv/monitor.h"
#include "models/replication/leaderless_quorum_kv/params.h"

#define TAIL                                         \
    "nodes=6 processing=none fsync=0 ordering=none " \
    "delay=lognormal(median=1ms,p99=50ms) keys=1 client_pace=5000 duration=2 heal_time=0 reps=20 "
#define BUGS(X)                                                                                             \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                            \
    X(NO_WRITE_BACK, "no_write_back", "A read replies before the value it found is on w replicas.",         \
      "linearizable", TAIL "write_back=true read_repair=none read_fraction=0.9")                            \
    X(REPAIR_WITH_OLDER, "repair_with_older", "A replica takes what a repair brings, even if it is older.", \
      "linearizable", TAIL "write_back=true")                                                               \
    X(TOMBSTONE_COLLECTED_EARLY, "tombstone_collected_early",                                               \
      "A replica forgets a delete at once, while others still hold the value.", "linearizable",             \
      TAIL "write_back=true read_fraction=0.5 delete_fraction=0.2")                                         \
    X(HINT_COUNTS_AS_WRITE, "hint_counts_as_write",                                                         \
      "A hint for a replica that does not answer counts towards w.", "linearizable",                        \
      "nodes=6 failure_timeout=none read_fraction=0.5 "                                                     \
      "write_back=true partition_rate=1 partition=1 replica_timeout=0.05 client_pace=1000 duration=5 "      \
      "heal_time=0 reps=20")                                                                                \
    X(CONTEXT_IGNORED, "context_ignored", "No write replaces a sibling, whatever its client had read.",     \
      "versions exact", "conflict=siblings keys=1 reps=5")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_LEADERLESS_QUORUM_KV_INVARIANTS);

typedef struct metrics {
    dlab_trial_metrics trial;
    dlab_histogram write_latency;
    dlab_leaderless_quorum_kv_metrics seen;
    dlab_seen users;
    dlab_violations invariants;
} metrics;

static const dlab_field driver_fields[] = {
    DLAB_DRIVER_FIELD(.choices = DLAB_NAMES(DLAB_DRIVERS), .doc = DLAB_DRIVER_DOC DLAB_CASSANDRA_DRIVER_DOC),
    DLAB_RESEND_FIELD,
    DLAB_END,
};

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, nodes, .dflt = DLAB_STORE_NODES, .min = 1,
               .max = DLAB_LEADERLESS_QUORUM_KV_SERVERS_MAX, .low = 3, .high = 12, .group = "Store",
               .doc = "Number of servers. Each stores some of the keys and coordinates operations. The "
                      "default grows to n, with sloppy to twice that, and to include every server named in "
                      "faults."),
    DLAB_GROUP(params, store, dlab_leaderless_quorum_kv_fields),
    DLAB_GROUP(params, clients, dlab_store_client_fields),
    DLAB_GROUP(params, client_driver, driver_fields, .when = "clients != 0"),
    DLAB_GROUP(params, trial, dlab_store_trial_fields),
    DLAB_FIELD(params, sample_interval, DLAB_TIMER, .dflt = 0.1, DLAB_OFF(INFINITY), .low = 0.01, .high = 10,
               .doc = "Time between looks at all replicas, for divergent_fraction and the output table "
                      "replicas. None: never."),
    DLAB_BUG_FIELD,
    DLAB_GROUP(params, costs, dlab_store_cost_fields),
    DLAB_FIELD(params, value_size, .unit = "byte", .min = 0, .max = 1e9, .low = 0, .high = 1e4,
               .label = "Size of a value",
               .doc = "Bytes that each value adds to a message, and to a write to disk."),
    DLAB_FIELD(params, quorum_system, .optional = true, .group = "Store", .label = "Quorum system",
               .doc = "Sets of the n replicas that are enough for a read and for a write, in place of r and "
                      "w: a system from dl.quorums, or text such as a*b + c*d / a*c + b*d. If n equals "
                      "nodes, a is server 0; otherwise it is the first replica of each key."),
    DLAB_END,
};

#define FAILS "faults or crash_rate or partition_rate or pause_rate or loss"
#define UNANSWERED FAILS " or corrupt or replica_timeout < 100ms or read_timeout < 100ms or result.hints"
#define WAITS "bandwidth or node_bandwidth or result.latency > 5ms or delay > 1ms or links or duplicate"
#define RESENDS UNANSWERED " or " WAITS " or " DLAB_LATE_REPLIES
#define COMPARES_CLOCKS "(conflict = lww and timestamps != quorum) or delete_fraction or drop_late_writes"
/* Hints reveal the rare long delays of a quick network, unless the store keeps none. */
#define HIDES_DELAYS "delay varies and (hint_ttl = 0 or coordinator = client)"
#define MAY_BE_LATE \
    UNANSWERED " or " WAITS " or (" HIDES_DELAYS ") or drift or skew or sync_interval or keep = trace"

static const dlab_when conditions[] = {
    DLAB_WHEN("read_repair", "n > 1"),
    DLAB_WHEN("timestamps", "conflict = lww or r > w or quorum_system"),
    DLAB_WHEN("read_from_all", "r < n or quorum_system"),
    DLAB_WHEN("write_to_all", "w < n or quorum_system"),
    DLAB_WHEN("r w", "not quorum_system"),
    DLAB_WHEN("driver", "driver = cassandra or " FAILS " or (retry_timeout and upon (" RESENDS "))"),
    DLAB_WHEN("resend", "retry_timeout and upon (" RESENDS ")"),
    DLAB_WHEN("sloppy", UNANSWERED),
    DLAB_WHEN("drop_late_writes", "replica_timeout"),
    DLAB_WHEN("drop_late_writes drop_late_replies", MAY_BE_LATE),
    DLAB_WHEN("latency_tolerance hedge_quantile", "r < n or quorum_system"),
    DLAB_WHEN("storage", UNANSWERED " or " WAITS " or processing or fsync or keep = trace"),
    DLAB_WHEN("handoff", UNANSWERED " or " WAITS " or keep = trace"),
    DLAB_WHEN("retry_timeout", RESENDS),
    DLAB_WHEN("fsync_spread", "upon fsync"),
    DLAB_WHEN("hint_ttl handoff_interval", "((replica_timeout or failure_timeout) and (" UNANSWERED
                                           " or hint_ttl = 0)) or handoff = rounds or keep = trace"),
    DLAB_WHEN("siblings_policy context sibling_limit", "conflict = siblings"),
    DLAB_WHEN("gc_grace", "upon delete_fraction"),
    DLAB_WHEN("fsync_lie", "faults or crash_rate or bug != none or keep = trace"),
    DLAB_WHEN("flush_interval", "faults or crash_rate or fsync or processing or keep = trace"),
    /* A coordinator judges a reply by its own clock, which a synchronisation can step. */
    DLAB_WHEN("skew", COMPARES_CLOCKS " or (drop_late_replies and sync_interval)"),
    DLAB_WHEN("sync_interval clock_error", COMPARES_CLOCKS " or drop_late_replies"),
    DLAB_WHEN("op_timeout", UNANSWERED " or " WAITS " or op_timeout < 100ms or result.success_ratio < 1 or "
                                       "keep = trace"),
    DLAB_WHEN("stop_on_violation", "result.violations"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_FIELD(metrics, write_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Latency of writes."),
    DLAB_GROUP(metrics, seen, dlab_leaderless_quorum_kv_metric_fields),
    DLAB_GROUP(metrics, users, dlab_seen_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* --- A run */

static dlab_leaderless_quorum_kv store_of(const params *p)
{
    return (dlab_leaderless_quorum_kv){ .p = dlab_leaderless_quorum_kv_in_effect(&p->store),
                                        .value_size = p->value_size,
                                        .servers = (uint32_t)p->nodes,
                                        .clients = dlab_client_rules_of(&p->clients, (uint32_t)p->nodes),
                                        .bugs = { .forgets_write_back = p->bug == BUG_NO_WRITE_BACK,
                                                  .repairs_blindly = p->bug == BUG_REPAIR_WITH_OLDER,
                                                  .forgets_deletes = p->bug == BUG_TOMBSTONE_COLLECTED_EARLY,
                                                  .counts_hints = p->bug == BUG_HINT_COUNTS_AS_WRITE,
                                                  .ignores_context = p->bug == BUG_CONTEXT_IGNORED } };
}

/* Give the store what a run has, and a search has not. */
static int equip(dlab_leaderless_quorum_kv *store, const params *p, dlab_ctx *ctx)
{
    store->notes_writes = ctx->port != NULL;
    store->weighs_flushes = isfinite(p->costs.fsync_bytes) && dlab_takes_time(&p->store.fsync);
    if (p->quorum_system.count > 0) {
        dlab_quorum_rule *rule = dlab_alloc(ctx, 1, sizeof *rule);
        if (rule == NULL || dlab_quorum_rule_open(rule, dlab_phrase_text(ctx->pool, p->quorum_system),
                                                  &ctx->arena, &ctx->err))
            return ctx->err.code;
        store->quorums = rule;
        store->pins_replicas = p->store.n == p->nodes;
    }
    const bool has_machines = dlab_leaderless_quorum_kv_need_of_machines(&store->p) != NULL;
    if (has_machines && dlab_leaderless_quorum_kv_open_machines(store, ctx)) return ctx->err.code;
    if (dlab_leaderless_quorum_kv_measure_distances(store, &p->trial.network, ctx)) return ctx->err.code;
    store->clients.driver = &p->client_driver;
    return dlab_leaderless_quorum_kv_remember(store, ctx);
}

/* A host may nest many runs on one stack, so this is in the arena. */
typedef struct run_state {
    dlab_leaderless_quorum_kv kv;
    dlab_core core;
    dlab_disks disks;
    dlab_leaderless_quorum_kv_monitor monitor;
    dlab_trial trial;
} run_state;

static __attribute__((noinline)) int open_run(run_state *state, const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_leaderless_quorum_kv *kv = &state->kv;
    *kv = store_of(p);
    if (equip(kv, p, ctx)) return ctx->err.code;
    state->core = dlab_leaderless_quorum_kv_core(kv);
    /* With siblings a read returns several values, so session guarantees are not checked. */
    const bool has_siblings = p->store.conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS;
    const double bytes = (double)(state->core.state_bytes + state->core.durable) * kv->servers;
    if (dlab_refuse_too_large(ctx, bytes, (double)p->clients.keys * kv->servers, "copies of keys",
                              has_siblings ? "lower keys, nodes or sibling_limit" : "lower keys or nodes"))
        return ctx->err.code;
    dlab_leaderless_quorum_kv_monitor *monitor = &state->monitor;
    *monitor = (dlab_leaderless_quorum_kv_monitor){
        .kv = kv, .m = &m->seen, .sample_interval = p->sample_interval, .from = dlab_ns(p->trial.warmup)
    };
    monitor->forgets = !dlab_leaderless_quorum_kv_keeps_writes(p, ctx->pool);
    monitor->round_trip = dlab_network_longest_round_trip(&p->trial.network, kv->servers, ctx->pool);
    kv->monitor = monitor;
    if (dlab_leaderless_quorum_kv_monitor_open(monitor, dlab_trial_has_crashes(&p->trial, ctx->pool), ctx))
        return ctx->err.code;
    kv->replicas = &monitor->replicas;
    state->trial = (dlab_trial){
        .params = &p->trial,
        .core = &state->core,
        .servers = kv->servers,
        .disks = dlab_leaderless_quorum_kv_disks(&p->store, &state->disks) ? &state->disks : NULL,
        .clients = &kv->clients,
        .costs = &p->costs,
        .watch = { .write_latency = &m->write_latency, .seen = has_siblings ? NULL : &m->users },
        .linearizable = dlab_guaranteed(ctx->model, p, ctx->pool, "linearizable")
                            ? DLAB_LEADERLESS_QUORUM_KV_LINEARIZABLE
                            : -1,
        .progress = -1,
        .metrics = &m->trial,
        .violations = &m->invariants,
        .arg = monitor,
        .begin = dlab_leaderless_quorum_kv_monitor_begin,
        .on_output = dlab_leaderless_quorum_kv_monitor_output,
        .on_event = dlab_leaderless_quorum_kv_monitor_event,
        .parks_timers = true,
        .sparse_links = true,
        .shows_following = dlab_recording(ctx),
        .measured = dlab_leaderless_quorum_kv_monitor_measured,
        .component = { .measure_from = dlab_leaderless_quorum_kv_monitor_measure_from,
                       .probe = &dlab_leaderless_quorum_kv_probe,
                       .takes_write = dlab_leaderless_quorum_kv_takes_write }
    };
    monitor->trial = &state->trial;
    if (monitor->forgets) state->trial.after = dlab_leaderless_quorum_kv_monitor_after;
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    run_state *state = dlab_alloc(ctx, 1, sizeof *state);
    if (state == NULL || open_run(state, params_, metrics_, ctx)) return ctx->err.code;
    int code = dlab_trial_run(&state->trial, ctx);
    dlab_leaderless_quorum_kv_report_drops(&state->kv);
    if (code == DLAB_OK) code = dlab_leaderless_quorum_kv_monitor_end(&state->monitor, &state->trial.world);
    dlab_leaderless_quorum_kv_monitor_close(&state->monitor);
    return dlab_trial_close(&state->trial, code);
}

/* A server has space for every key, and with siblings for sibling_limit values of each. */
static int check_size(const params *p, dlab_error *err)
{
    enum { SERVER_BYTES_MAX = 1 << 30 };
    dlab_leaderless_quorum_kv kv = store_of(p);
    dlab_disks disks;
    const bool has_disks = dlab_leaderless_quorum_kv_disks(&p->store, &disks);
    const double most = has_disks ? (double)DLAB_DISK_BYTES_MAX : (double)SERVER_BYTES_MAX;
    (void)dlab_leaderless_quorum_kv_core(&kv);
    const double key = (double)(kv.cell + sizeof(leaderless_hint));
    if ((double)p->clients.keys * key <= most) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE,
                     "keys = %lld, but with sibling_limit = %lld %s holds at most %.0f keys: lower either",
                     (long long)p->clients.keys, (long long)p->store.sibling_limit,
                     has_disks ? "a disk" : "a server", floor(most / key));
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_leaderless_quorum_kv_params store = dlab_leaderless_quorum_kv_in_effect(&p->store);
    if (dlab_leaderless_quorum_kv_params_check(&store, p->nodes, &p->clients, p->quorum_system.count > 0,
                                               err))
        return err->code;
    if (p->client_driver.kind == DLAB_DRIVER_CASSANDRA &&
        p->store.coordinator == DLAB_LEADERLESS_QUORUM_KV_BY_CLIENT)
        return dlab_fail(err, DLAB_EINVAL,
                         "driver = cassandra needs a server as coordinator, not the client");
    if (p->quorum_system.count > 0 &&
        dlab_quorum_rule_check(dlab_phrase_text(pool, p->quorum_system), "n", p->store.n, err))
        return err->code;
    if (check_size(p, err)) return err->code;
    return dlab_trial_check(&p->trial, p->nodes, p->nodes + dlab_client_count(&p->clients), pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_leaderless_quorum_kv_params *s = &p->store;
    const double trip = 2 * dlab_distribution_mean(&p->trial.network.delay, pool);
    dlab_leaderless_quorum_kv kv = store_of(p);
    (void)dlab_leaderless_quorum_kv_core(&kv);
    const double server = (double)(kv.ops + kv.live + kv.clients.clients * kv.op);
    const double bytes = s->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS ? server * kv.servers : 0;
    /* Neighbours on the ring share the most keys. */
    const double shared = s->n == p->nodes && s->n > 1 ? 1 : (double)(s->n - 1) / (double)p->nodes;
    const double round_trips = ceil(shared * (double)p->clients.keys / LEADERLESS_COMPARED_MAX);
    if (s->replica_timeout <= trip)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "replica_timeout",
            "replica_timeout = %g s is not above a mean round trip of %g s: replicas that work are "
            "taken for unavailable",
            s->replica_timeout, trip);
    if (s->delete_fraction > 0 && s->gc_grace < fmin(s->anti_entropy, p->trial.duration))
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "gc_grace",
            "replicas are not compared within gc_grace = %g s: one that has missed a delete may bring the "
            "old value back",
            s->gc_grace);
    if (s->conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS && !dlab_leaderless_quorum_kv_keeps_writes(p, pool))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "conflict",
                        "a server that loses what it wrote numbers new writes like old ones: with "
                        "conflict = siblings, others can take them for writes they know");
    if (round_trips > 1 && round_trips * trip > s->anti_entropy)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "anti_entropy",
                        "anti-entropy compares %d keys in a round trip, so a round takes %.3g s, longer than "
                        "anti_entropy = %g s: use fewer keys or a longer anti_entropy",
                        LEADERLESS_COMPARED_MAX, round_trips * trip, s->anti_entropy);
    if (bytes > 5e8)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "sibling_limit",
            "storing sibling_limit = %lld siblings of each key takes %.1f GB: a lower limit, fewer keys or "
            "fewer clients take less",
            (long long)s->sibling_limit, bytes * 1e-9);
    dlab_warn_of_trial(&p->trial, &p->clients, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    const double heartbeats =
        isfinite(p->store.failure_timeout) ? (double)(p->nodes * p->nodes) / p->store.heartbeat_interval : 0;
    const double seconds = p->trial.duration + p->trial.heal_time;
    return seconds * dlab_client_load(&p->clients) * (4 + 3 * (double)p->store.n) + seconds * heartbeats;
}

/* A search checks linearizability even with settings that do not guarantee it. */
static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *p = params_;
    if (p->quorum_system.count > 0)
        return dlab_fail(err, DLAB_EINVAL, "a search cannot take quorum_system: use r and w");
    const dlab_leaderless_quorum_kv kv = store_of(p);
    const char *needs_machines = dlab_leaderless_quorum_kv_need_of_machines(&kv.p);
    if (needs_machines != NULL)
        return dlab_fail(err, DLAB_EINVAL, "a search cannot follow this value of %s: leave it out",
                         needs_machines);
    dlab_leaderless_quorum_kv_search_target *search_target =
        dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_leaderless_quorum_kv_search_target_open(search_target, &kv,
                                                 kv.p.conflict == DLAB_LEADERLESS_QUORUM_KV_LAST_WRITER);
    out->subject = &search_target->target;
    return DLAB_OK;
}

/* Two replicas are enough to find every planted bug. */
static const dlab_recipe recipes[] = {
    { "no_write_back", "strategy=breadth_first operations=3" },
    { "repair_with_older", "strategy=breadth_first operations=3" },
    { "tombstone_collected_early",
      "strategy=breadth_first operations=3 clients=1 r=2 w=1 delete_fraction=0.1" },
    { "hint_counts_as_write",
      "strategy=breadth_first operations=2 clients=1 timeouts=1 coordinator=server replica_timeout=0.5 "
      "hint_ttl=10800" },
    { NULL, NULL },
};

/* --- As a component. A write takes effect when the first server has stored it, or when it is acknowledged.
 * The writes that count as `lost` are undone. */

static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
{
    params *p = params_;
    if (p->store.conflict == DLAB_LEADERLESS_QUORUM_KV_SIBLINGS)
        return dlab_fail(
            err, DLAB_EINVAL,
            "with conflict = siblings a read returns several values, but a request takes only one");
    if (demand->terms != NULL) {
        p->nodes = demand->terms->nodes;
        p->value_size = demand->terms->value_size;
    }
    return dlab_trial_fit(&p->trial, &p->clients, p->nodes, demand, err);
}

static void set_dependent(void *params_, const dlab_pool *pool, dlab_terms terms)
{
    params *p = params_;
    int64_t needed = p->store.sloppy ? 2 * p->store.n : p->store.n; /* a stand-in for each replica */
    const int64_t named = dlab_store_nodes_named(p->trial.faults, pool);
    if (named > needed && named <= DLAB_LEADERLESS_QUORUM_KV_SERVERS_MAX) needed = named;
    if (!dlab_terms_has_chosen(&terms, "nodes") && needed > p->nodes) p->nodes = needed;
    terms.nodes = p->nodes;
    terms.timeout = p->clients.op_timeout;
    terms.round_trip = dlab_network_longest_round_trip(&p->trial.network, (uint32_t)p->nodes, pool);
    dlab_leaderless_quorum_kv_set_dependent(&p->store, p->quorum_system.count > 0, &terms);
    if (p->client_driver.kind == DLAB_DRIVER_CASSANDRA)
        p->store.retry_timeout = INFINITY; /* it never resends */
    else dlab_fit_retry_timeout(&terms, &p->store.retry_timeout);
    p->clients.read_fraction *= 1 - p->store.delete_fraction;
}

static void state_traits(const void *params_, const dlab_pool *pool, dlab_traits *traits)
{
    const params *p = params_;
    dlab_driver_state(&p->client_driver, traits);
    traits->promises_durable = dlab_leaderless_quorum_kv_durability(p, pool);
    const dlab_leaderless_quorum_kv_params store = dlab_leaderless_quorum_kv_in_effect(&p->store);
    dlab_leaderless_quorum_kv_traits(&store, p->quorum_system.count > 0, traits);
}

static const dlab_adapter adapter = {
    .replaced = DLAB_TRIAL_REPLACED " delete_fraction write_until",
    /* `staleness` orders writes by their versions, so it misses those that a slow clock discards. */
    .unmeasured = DLAB_TRIAL_UNMEASURED " staleness resurrected siblings false_siblings read_your_writes "
                                        "monotonic_reads monotonic_writes writes_follow_reads causal",
    .takes_reads = true,
    .fit = fit,
    .traits = state_traits,
    .dependent = "nodes n r w replica_timeout failure_timeout heartbeat_interval retry_timeout read_fraction",
    .set_dependent = set_dependent,
};

/* --- Theory */

static const char *const theory_columns[] = { "stale_fraction", "read_latency_mean", "write_latency_mean",
                                              NULL };

#define VERSIONS_LOST                                                                     \
    "faults or crash_rate or pause_rate or corrupt or drift or skew or sync_interval or " \
    "delete_fraction or sloppy or conflict = siblings or bug != none"
static const dlab_when varying[] = {
    /* Quorums can miss each other only if r + w <= n, and then one of them is at most half of n. */
    DLAB_WHEN("stale_fraction staleness lost",
              VERSIONS_LOST " or quorum_system or (r < n and w < n and (n >= 2*r or n >= 2*w))"),
    DLAB_WHEN("resurrected", "delete_fraction"),
    DLAB_WHEN("hints", "replica_timeout or failure_timeout"),
    DLAB_WHEN_END,
};

const dlab_model dlab_replication_leaderless_quorum_kv = {
    DLAB_DESCRIPTOR,
    .theory = dlab_leaderless_quorum_kv_theory,
    .theory_columns = theory_columns,
    .name = "replication.leaderless_quorum_kv",
    .headline = "x=loss:0:0.2 y=stale_fraction by=w:1|2|3 r=1 replica_timeout=None failure_timeout=None "
                "op_timeout=0.02 client_pace=500 heal_time=0 check_history=false reps=10",
    .failures = "violations lost resurrected stuck 1-success_ratio stale_fraction",
    .essentials = "n r w read_repair loss crash_rate",
    .conditions = conditions,
    .varying = varying,
    .guarantees = dlab_leaderless_quorum_kv_guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency write_latency", .what = "operations fail" }),
    .title = "A leaderless store: what n, r and w guarantee",
    .doc = "Servers store n replicas of each key; a write waits for w of them and a read for r. Of "
           "concurrent writes "
           "the last one wins, or all are kept as siblings. Replicas that are behind are repaired by reads, "
           "by hints "
           "that other servers have kept for them, and by comparisons. A checker examines the history that "
           "clients saw.",
    .leaves_out = "transactions, conditional writes and changes of membership",
    .rules =
        DLAB_RULES(DLAB_RULE_CLOSED_LOOP("clients != 0 and not client_rate"),
                   { .text = "A write that fails is not undone at the replicas that it has reached." },
                   { .text = "A key's replicas are neighbours on a ring, without virtual nodes or racks.",
                     .when = "nodes > n" },
                   DLAB_RULE_ONE_CORE, DLAB_RULE_INDEPENDENT_CRASHES),
    .source = "DeCandia et al., Dynamo (SOSP 2007); Attiya, Bar-Noy and Dolev, Sharing Memory Robustly in "
              "Message-Passing Systems (JACM 42(1), 1995)",
    .outputs = dlab_leaderless_quorum_kv_tables,
    .bugs = bugs,
    .trace = &dlab_leaderless_quorum_kv_schema,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "nodes=2 n=2 r=1 w=2 clients=2 keys=1 coordinator=client timestamps=quorum write_back=true "
             "read_repair=none replica_timeout=none hint_ttl=0 anti_entropy=none timeouts=0 operations=3 "
             "storage=sync retry_timeout=none drop_late_replies=false failure_timeout=none "
             "processing=none fsync=0 ordering=none read_fraction=0.5 op_timeout=2",
    .recipes = recipes,
    .adapter = &adapter,
    .load = { .rates = "client_rate", .when = "client_rate" },
    .results_version = 3,
    .course = "replicas.divergent replicas.hints",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("timeout", "op_timeout")),
};
