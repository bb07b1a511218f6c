/* Paxos in a world that fails: one decision, a log under a leader, or registers without a log.
 *
 * The protocols and their sources are in paxos.h. With protocol=single, proposers with different values
 * get a group of acceptors to choose one of them, and the run ends when every proposer knows it, or with its
 * time. Paxos guarantees no progress: how often proposers keep each other from succeeding is a result, and
 * theory.c has closed forms for it. With the other protocols clients read and write registers.
 * Agreement is checked after every event, and the same code can be searched for a schedule that breaks it. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/setup.h>
#include <distlab/trial.h>

#include "engine/frame/too_large.h"
#include "engine/protocol/driver.h"
#include "engine/protocol/wall_clocks.h"
#include "engine/protocol/warmup.h"
#include "engine/sim/store_fields.h"
#include "models/consensus/paxos/component.h"
#include "models/consensus/paxos/log.h"
#include "models/consensus/paxos/outputs.h"
#include "models/consensus/paxos/pace.h"
#include "models/consensus/paxos/parcels.h"
#include "models/consensus/paxos/recipes.h"
#include "models/consensus/paxos/run.h"
#include "models/consensus/paxos/search.h"
#include "models/consensus/paxos/settings.h"

#define DUEL                                                    \
    "protocol=single processing=none fsync=none ordering=none " \
    "stagger=0.3ms backoff=exponential(1ms) delay=exponential(1ms) timeout=10ms duration=1 heal_time=0 "
#define BUGS(X)                                                                                              \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                             \
    X(FORGET_PROMISE, "forget_promise", "An acceptor accepts a ballot below the one that it has promised.",  \
      "agreement", DUEL "reps=200")                                                                          \
    X(ADOPT_OWN_VALUE, "adopt_own_value",                                                                    \
      "A proposer proposes its own value, whatever acceptors have voted for.", "agreement", DUEL "reps=200") \
    X(ADOPT_FIRST_NOT_HIGHEST, "adopt_first_not_highest",                                                    \
      "A proposer adopts the first value that it is told of instead of that with the highest ballot.",       \
      "agreement", DUEL "reps=2000")                                                                         \
    X(REUSE_BALLOT, "reuse_ballot", "Two proposers may use the same ballot number.", "agreement",            \
      DUEL "reps=200")                                                                                       \
    X(QUORUM_TOO_SMALL, "quorum_too_small",                                                                  \
      "A proposer takes a value as chosen when one acceptor fewer than phase2_quorum has accepted it.",      \
      "agreement", DUEL "reps=1000")                                                                         \
    X(FORGET_NEXT_PROMISE, "forget_next_promise",                                                            \
      "An acceptor that accepts a value does not keep the promise of the next ballot.", "linearizable",      \
      "processing=none fsync=none ordering=none read_fraction=0.5 "                                          \
      "protocol=cas one_round_trip=true keys=1 client_pace=500 duration=1 heal_time=0 reps=20")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_PAXOS_INVARIANTS);

typedef dlab_paxos_settings params;

typedef struct metrics {
    dlab_paxos_metrics paxos;
    dlab_trial_metrics trial;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, paxos, dlab_paxos_fields),
    DLAB_FIELD(params, stagger, DLAB_TIME, .dflt = 0, .low = 0, .high = 0.01, .group = "Paxos",
               .when = "protocol = single", .label = "Time between proposers' starts",
               .doc = "Time between the start of one proposer and the next."),
    DLAB_FIELD(
        params, log_capacity, .dflt = 0, DLAB_OFF(0), .min = 2, .max = 1 << 16, .low = 64, .high = 4096,
        .log_scale = true, .when = "protocol = multi",
        .doc = "Number of entries that a log holds after its snapshot, which is taken after half as many. "
               "A leader with a full log ignores commands. None: twice the number of clients, at least 64, "
               "and at least one for every 256 bytes of a snapshot. With nodes, half of the entries can be "
               "pending, and None is 20000."),
    DLAB_GROUP(params, clients, dlab_store_retrying_client_fields, .when = "protocol != single"),
    DLAB_GROUP(params, client_driver, dlab_driver_fields, .when = "protocol != single and clients != 0"),
    DLAB_GROUP(params, trial, dlab_store_trial_fields),
    DLAB_FIELD(params, interval, DLAB_READINGS_INTERVAL, .low = 1e-4, .high = 1, .group = "Run",
               .label = "Series interval",
               .doc = "Length of one interval of the series. None: a hundredth of duration; with "
                      "protocol=single, half the mean delay."),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, nodes, .dflt = DLAB_STORE_NODES, DLAB_OFF(0), .min = 1,
               .max = DLAB_PAXOS_PROPOSERS_MAX, .low = 1, .high = 9, .group = "Paxos",
               .when = "protocol = multi",
               .doc = "Number of machines that are each a proposer and an acceptor. Node 0 leads first. "
                      "None: proposers and acceptors are separate nodes, which is the default if a call sets "
                      "their numbers; in a graph, 5. With quorums, the default is 5."),
    DLAB_FIELD(params, quorum_system, .optional = true, .label = "Quorum system",
               .doc = "A system from dl.quorums, or its text, such as 'a*b + c*d', where a is the first "
                      "acceptor. Its read quorums are those of phase 1, and its write quorums those of phase "
                      "2. None: quorums by size."),
    DLAB_FIELD(params, thrifty, .when = "protocol = multi", .label = "Phase 2 to one quorum",
               .doc = "The leader sends entries only to the quorum that answered first. When one of its "
                      "members falls silent, it asks all acceptors and chooses again."),
    DLAB_GROUP(params, costs, dlab_store_cost_fields),
    DLAB_FIELD(params, fsync, DLAB_TIME, .optional = true, .text = DLAB_STORE_FSYNC, .low = 1e-5, .high = 0.1,
               .group = "Servers", .label = "Time per fsync",
               .doc =
                   "Time that a write to disk takes. With protocol=multi, votes that arrive meanwhile share "
                   "the next one. A server whose write fails restarts after timeout. None: no time."),
    DLAB_FIELD(params, value_size, .unit = "byte", .dflt = 0, .min = 0, .max = 1e8, .low = 0, .high = 1e4,
               .when = "protocol != single",
               .doc = "Bytes that each value adds to a message or to a write to disk."),
    DLAB_FIELD(params, fsync_spread, DLAB_FSYNC_SPREAD, .when = "fsync"),
    DLAB_FIELD(params, timeout_spread, .dflt = 1, .min = 0, .max = 10, .low = 0, .high = 2, .group = "Leader",
               .when = "protocol = multi and not backoff", .label = "Spread of timeouts",
               .doc = "Fraction of timeout by which a proposer randomly waits longer, at most, so that "
                      "several do not campaign in step. A backoff takes its place."),
    DLAB_FIELD(params, storage, .choices = DLAB_NAMES(DLAB_PAXOS_STORAGES), .group = "Servers",
               .when = "protocol = multi and fsync", .label = "Storage mode",
               .doc = "async: a server writes its votes in the background; batched: it sends and handles "
                      "nothing during an fsync, and then writes all votes that arrived meanwhile at once."),
    DLAB_FIELD(params, batch_while_busy, .dflt = 1, .group = "Leader", .when = "protocol = multi",
               .label = "Batches while busy",
               .doc = "The leader sends the commands that arrived while it was busy in one message to each "
                      "acceptor, which answers once. A message holds at most 256 commands and 64 KiB."),
    DLAB_FIELD(params, cold_start, .when = "protocol = multi and nodes",
               .doc = "No machine leads at first, so the run begins with an election."),
    DLAB_END,
};

#define DISTURBED "result.fault_count or result.ballots or loss or corrupt or links or keep = trace"

/* A single-decree run ends as soon as every proposer knows the value, which is usually before any fault. */
static const dlab_when conditions[] = {
    DLAB_WHEN("duration warmup heal_time",
              "protocol != single or result.undecided or result.fault_count or keep = series"),
    DLAB_WHEN("crash_rate partition_rate pause_rate", "protocol != single or result.fault_count"),
    DLAB_WHEN("drift", "protocol != single or backoff or result.timeouts or keep = trace"),
    DLAB_WHEN_INSTEAD("skew sync_interval clock_error", DLAB_READS_NO_WALL_CLOCK),
    DLAB_WHEN_INSTEAD("clock_spread", "drift"),
    DLAB_WHEN("stop_on_violation", "result.violations or bug != none or result.fault_count"),
    DLAB_WHEN("proposers acceptors retry", "protocol != multi or not nodes"),
    DLAB_WHEN("timeout_spread", "nodes > 1 or not nodes and proposers > 1"),
    DLAB_WHEN("timeout_spread", "upon (result.timeouts or cold_start or " DISTURBED ")"),
    DLAB_WHEN("batch_while_busy",
              "processing or fsync or loss or corrupt or result.fault_count or result.leaders > 1"),
    DLAB_WHEN("phase1_quorum phase2_quorum", "not quorum_system"),
    DLAB_WHEN("check_history", "protocol != single"),
    DLAB_WHEN("driver", "resend = on_silence or (protocol = cas and result.fault_count)"),
    DLAB_WHEN("driver resend", "upon (" DLAB_LATE_REPLIES " or " DISTURBED ")"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, paxos, dlab_paxos_metric_fields),
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* A snapshot is taken after half a window of entries; the other half has space for a command of each client.
 * A long snapshot is taken less often, so that its cost per entry stays the same. */
enum { WINDOW_MIN = 64, SNAPSHOT_BYTES_PER_ENTRY = 512 };

/* Nodes with both roles (machines) send no regular snapshots, so their ring can have a fixed size that is
 * enough for the largest number of clients. */
enum { MACHINE_WINDOW = 2 * DLAB_CLIENTS_MAX };

/* CASPaxos needs limits of its own, because each register, and each message about it, holds the last
 * operation of every client. */
enum { CAS_KEYS_MAX = 10000, CAS_CLIENTS_MAX = 1000 };

static bool has_long_snapshots(const dlab_paxos_group *group)
{
    const size_t log_bytes = sizeof(paxos_log) + group->machine_bytes + group->window * sizeof(paxos_entry);
    return group->params.protocol == DLAB_PAXOS_MULTI && log_bytes > DLAB_BODY_MAX;
}

static dlab_paxos_group group_of(const params *settings)
{
    static const dlab_paxos_bug planted[] = {
        [BUG_NONE] = DLAB_PAXOS_FAULTLESS,
        [BUG_FORGET_PROMISE] = DLAB_PAXOS_FORGETS_PROMISE,
        [BUG_ADOPT_OWN_VALUE] = DLAB_PAXOS_ADOPTS_OWN,
        [BUG_ADOPT_FIRST_NOT_HIGHEST] = DLAB_PAXOS_ADOPTS_FIRST,
        [BUG_REUSE_BALLOT] = DLAB_PAXOS_REUSES_BALLOT,
        [BUG_QUORUM_TOO_SMALL] = DLAB_PAXOS_QUORUM_TOO_SMALL,
        [BUG_FORGET_NEXT_PROMISE] = DLAB_PAXOS_FORGETS_NEXT,
    };
    dlab_paxos_group group = {
        .params = paxos_protocol_of(settings),
        .bug = planted[settings->bug],
        .clients = dlab_retrying_client_rules_of(&settings->clients, (uint32_t)paxos_server_count(settings)),
        .window = paxos_has_machines(settings) ? MACHINE_WINDOW : WINDOW_MIN,
        .value_size = (uint32_t)settings->value_size,
        .has_machines = paxos_has_machines(settings),
        .starts_led = paxos_has_machines(settings) && !settings->cold_start,
        .batches = settings->batch_while_busy,
        .thrifty = settings->thrifty,
        .polls = paxos_has_machines(settings) || settings->thrifty || paxos_has_costs(settings),
        .rounds = paxos_rounds_in_lease(&settings->paxos)
    };
    if (settings->paxos.protocol == DLAB_PAXOS_CAS && group.clients.clients > CAS_CLIENTS_MAX)
        group.clients.clients = CAS_CLIENTS_MAX; /* check() lets only None ask for more */
    dlab_paxos_lay_out(&group);
    const uint32_t for_snapshots = 2 * group.machine_bytes / SNAPSHOT_BYTES_PER_ENTRY;
    if (!group.has_machines && group.window < for_snapshots) group.window = for_snapshots;
    if (group.window < 2 * group.clients.clients) group.window = 2 * group.clients.clients;
    if (settings->log_capacity > 0) group.window = (uint32_t)settings->log_capacity;
    dlab_paxos_lay_out(&group);
    return group;
}

/* Ballots fail by chance, so a group is stuck only after many of them. */
enum { BALLOTS_UNTIL_STUCK = 100 };

/* The core's config in a single-decree run: the group, followed by the driver that counts its timeouts. */
typedef struct core_config {
    dlab_paxos_group group;
    dlab_paxos_driver *driver;
    void (*step)(const dlab_core *core, uint32_t node, void *state, const dlab_input *in, dlab_outputs *out);
} core_config;

static void counted_step(const dlab_core *core, uint32_t node, void *state, const dlab_input *input,
                         dlab_outputs *out)
{
    const core_config *config = core->config;
    dlab_paxos_driver_count_timeout(config->driver, state, input);
    config->step(core, node, state, input, out);
}

/* Complete a group for a run: its back-off sampler, disk and link settings, quorum rule and clients. */
static int open_group(dlab_paxos_group *group, const params *settings, dlab_sampler *backoff,
                      dlab_quorum_rule *rule, dlab_ctx *ctx)
{
    if (dlab_sampler_init_optional(backoff, &settings->paxos.backoff, ctx->pool, &ctx->arena, &ctx->err))
        return ctx->err.code;
    group->backoff = backoff;
    group->fsync_bytes = settings->costs.fsync_bytes;
    group->keeps_order = group->has_machines && settings->trial.network.ordering == DLAB_ORDERING_FIFO;
    group->commits_in_groups = dlab_takes_time(&settings->fsync);
    group->takes_turns = group->commits_in_groups && settings->storage == DLAB_PAXOS_STORAGE_BATCHED;
    group->timeout_spread = paxos_timeout_spread(settings);
    if (settings->quorum_system.count > 0) {
        if (dlab_quorum_rule_open(rule, dlab_phrase_text(ctx->pool, settings->quorum_system), &ctx->arena,
                                  &ctx->err))
            return ctx->err.code;
        group->rule = rule;
    }
    group->clients.driver = &settings->client_driver;
    return dlab_client_rules_remember(&group->clients, ctx);
}

/* A host may nest many runs on one stack, so this is in the arena. */
typedef struct run_state {
    dlab_paxos_group group;
    dlab_sampler backoff;
    dlab_quorum_rule rule;
    dlab_core core;
    core_config counted;
    dlab_disks disks;
    dlab_paxos_component component;
    dlab_paxos_parcels parcels;
    dlab_trial trial;
    dlab_trial_series series;
} run_state;

static __attribute__((noinline)) int open_run(run_state *state, const params *settings, metrics *measured,
                                              dlab_ctx *ctx)
{
    dlab_paxos_group *group = &state->group;
    *group = group_of(settings);
    if (open_group(group, settings, &state->backoff, &state->rule, ctx)) return ctx->err.code;
    if (ctx->port != NULL) dlab_paxos_component_fit_rings(group, &ctx->port->demand);
    state->core = dlab_paxos_core(group);
    state->component =
        (dlab_paxos_component){ .group = group,
                                .core = &state->core,
                                .driver = { .group = group,
                                            .metrics = &measured->paxos,
                                            .latency = &measured->trial.latency,
                                            .stagger = settings->stagger,
                                            .duration_ns = dlab_ns(settings->trial.duration) } };
    dlab_paxos_driver *driver = &state->component.driver;
    group->ignored = driver->ignored;
    /* With a single sector, no write is torn. That models a log that drops records with bad checksums. */
    state->disks = (dlab_disks){ .fsync = settings->fsync,
                                 .fsync_spread = settings->fsync_spread,
                                 .group_commit = true,
                                 .disk_capacity = INFINITY,
                                 .sector = DLAB_DISK_BYTES_MAX };
    const bool single = settings->paxos.protocol == DLAB_PAXOS_SINGLE;
    state->counted = (core_config){ *group, driver, state->core.step };
    if (single) {
        state->core.config = &state->counted;
        state->core.step = counted_step;
    }
    state->trial =
        (dlab_trial){ .params = &settings->trial,
                      .core = &state->core,
                      .servers = group->clients.servers,
                      .clients = single ? NULL : &group->clients,
                      .linearizable = single ? -1 : DLAB_PAXOS_BROKEN_LINEARIZABLE,
                      .progress =
                          paxos_expects_progress(settings, ctx->pool) ? DLAB_PAXOS_BROKEN_PROGRESS : -1,
                      .metrics = &measured->trial,
                      .violations = &measured->invariants,
                      .arg = driver,
                      .begin = dlab_paxos_driver_begin,
                      .on_output = dlab_paxos_driver_output,
                      .after = dlab_paxos_driver_after,
                      .done = single ? dlab_paxos_driver_done : NULL,
                      .open = single ? dlab_paxos_driver_open : NULL,
                      .heal = dlab_paxos_driver_heal,
                      .heals_last = single,
                      .disks = dlab_takes_time(&settings->fsync) ? &state->disks : NULL,
                      .costs = &settings->costs,
                      .leases = dlab_paxos_lease_roles(group),
                      .parks_timers = true,
                      .sparse_links = true,
                      .patience = BALLOTS_UNTIL_STUCK * paxos_ballot_time(settings, ctx->pool),
                      .measured = dlab_paxos_driver_measured };
    if (ctx->port != NULL) dlab_paxos_component_attach(&state->component, &state->trial);
    if (has_long_snapshots(group))
        dlab_paxos_parcels_attach(&state->parcels, &state->core, &state->trial.world);
    state->series = dlab_paxos_series(paxos_interval_of(settings, ctx->pool));
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    metrics *measured = metrics_;
    run_state *state = dlab_alloc(ctx, 1, sizeof *state);
    if (state == NULL || open_run(state, params_, measured, ctx)) return ctx->err.code;
    const dlab_paxos_group *group = &state->group;
    dlab_trial *trial = &state->trial;
    const int code = dlab_trial_run_with(trial, &state->series, ctx);
    if (group->params.protocol == DLAB_PAXOS_SINGLE)
        measured->trial.success_ratio = dlab_paxos_driver_success(&state->component.driver, &trial->world);
    if (code == DLAB_OK && ctx->port != NULL) dlab_paxos_component_end(&state->component);
    if (has_long_snapshots(group) && !group->has_machines)
        dlab_refuse_if_exhausted(ctx, (double)group->clients.keys * trial->servers, "copies of keys",
                                 "lower keys, acceptors or proposers");
    return dlab_trial_close(trial, code ? ctx->err.code : DLAB_OK);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    const dlab_paxos_params protocol = paxos_protocol_of(settings);
    const int64_t nodes = paxos_server_count(settings);
    if (dlab_paxos_params_check(&protocol, paxos_acceptors_name(settings), err) ||
        dlab_retrying_clients_check(&settings->clients, err))
        return err->code;
    if (settings->quorum_system.count > 0 &&
        dlab_quorum_rule_check(dlab_phrase_text(pool, settings->quorum_system),
                               paxos_acceptors_name(settings), protocol.acceptors, err))
        return err->code;
    if (dlab_takes_time(&settings->fsync) &&
        dlab_faults_has(settings->trial.faults, pool, 1u << DLAB_FAULT_DISK_ROT))
        return dlab_fail(err, DLAB_EINVAL,
                         "faults: Paxos does not model disk_rot; use a crash with disk=lost");
    if (settings->paxos.protocol == DLAB_PAXOS_SINGLE)
        return dlab_trial_check(&settings->trial, nodes, nodes, pool, err);
    const dlab_clients *clients = &settings->clients.basic;
    const bool too_many_keys = clients->keys > CAS_KEYS_MAX;
    if (settings->paxos.protocol == DLAB_PAXOS_CAS && (too_many_keys || clients->clients > CAS_CLIENTS_MAX))
        return dlab_fail(
            err, DLAB_ERANGE,
            "%s = %lld, but protocol=cas takes at most %d, because each register remembers every "
            "client; use protocol=multi",
            too_many_keys ? "keys" : "clients", (long long)(too_many_keys ? clients->keys : clients->clients),
            too_many_keys ? CAS_KEYS_MAX : CAS_CLIENTS_MAX);
    return dlab_trial_check(&settings->trial, nodes, nodes + dlab_client_count(clients), pool, err);
}

static bool quorums_overlap(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    if (settings->quorum_system.count > 0)
        return dlab_quorum_rule_summary(dlab_phrase_text(pool, settings->quorum_system)).reads_meet_writes;
    const dlab_paxos_params protocol = paxos_protocol_of(settings);
    return protocol.phase1_quorum + protocol.phase2_quorum > protocol.acceptors;
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warnings)
{
    const params *settings = params_;
    const dlab_paxos_params config = paxos_protocol_of(settings);
    const double round_trip = 2 * dlab_distribution_mean(&settings->trial.network.delay, pool);
    const bool are_disjoint = !quorums_overlap(settings, pool);
    if (are_disjoint && settings->quorum_system.count > 0)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "quorum_system",
                        "quorum_system has a read quorum and a write quorum that do not intersect: two "
                        "values can be chosen");
    else if (are_disjoint)
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "phase1_quorum",
            "phase1_quorum + phase2_quorum = %lld is not above %s = %lld: two values can be chosen",
            (long long)(config.phase1_quorum + config.phase2_quorum), paxos_acceptors_name(settings),
            (long long)config.acceptors);
    if (round_trip >= config.timeout)
        dlab_warn_about(warnings, DLAB_WARNING_SETTING, "timeout",
                        "timeout = %g s is not above a round trip of %g s: proposers give up before the "
                        "replies come",
                        config.timeout, round_trip);
    if (paxos_heartbeats_are_late(&config))
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "heartbeat_interval",
            "heartbeat_interval = %g s is not below timeout = %g s: no proposer can stay the leader",
            config.heartbeat_interval, config.timeout);
    if (config.protocol != DLAB_PAXOS_SINGLE && config.proposers > 1 &&
        settings->clients.retry_timeout >= settings->clients.basic.op_timeout)
        dlab_warn_about(
            warnings, DLAB_WARNING_SETTING, "retry_timeout",
            "retry_timeout = %g s is not below op_timeout = %g s: clients give up before they try "
            "another proposer, so a group that is stuck counts as no violation",
            settings->clients.retry_timeout, settings->clients.basic.op_timeout);
    const bool has_clients = config.protocol == DLAB_PAXOS_MULTI || config.protocol == DLAB_PAXOS_CAS;
    dlab_warn_of_trial(&settings->trial, has_clients ? &settings->clients.basic : NULL, warnings);
}

/* Estimate the steps of a run. Each proposer has at least one ballot, in which each acceptor is asked
 * twice. */
static const char *const theory_columns[] = { "rounds", "livelock", "latency_mean", NULL };

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *settings = params_;
    if (settings->quorum_system.count > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "a search does not take quorum_system; use phase1_quorum and phase2_quorum");
    if (dlab_takes_time(&settings->fsync))
        return dlab_fail(err, DLAB_EINVAL, "a search does not take fsync: its writes are durable at once");
    const dlab_paxos_group group = group_of(settings);
    dlab_paxos_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    dlab_paxos_search_target_open(search_target, &group);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static bool timers_suffice(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    return paxos_expects_progress(settings, pool);
}

static bool margin_covers_drift(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    (void)pool;
    return settings->paxos.protocol != DLAB_PAXOS_MULTI || settings->paxos.lease == 0 ||
           settings->paxos.lease_margin >= dlab_clocks_margin(&settings->trial.clocks);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS_THAT(
        "*", quorums_overlap,
        "phase1_quorum + phase2_quorum is above acceptors, or the reads of quorum_system meet its writes"),
    DLAB_NEEDS("linearizable", "protocol != single"),
    DLAB_NEEDS_THAT("progress", timers_suffice,
                    "protocol is not single, processors and disks are far from overloaded, timeout is "
                    "above a round trip and heartbeat_interval, and "
                    "retry_timeout is below op_timeout"),
    DLAB_ASSUMES("*", DLAB_NO_LOST_DISK),
    DLAB_ASSUMES("linearizable",
                 "protocol != multi or not lease or not pause_rate and " DLAB_NO_FAULT_OF_LEASES),
    DLAB_ASSUMES_THAT("linearizable", margin_covers_drift,
                      "there is no lease, or lease_margin covers the drift of the clocks"),
    DLAB_GUARANTEES_END,
};

static const dlab_when varying[] = {
    DLAB_WHEN("livelock undecided timeouts", "protocol = single"),
    DLAB_WHEN("leaders holes", "protocol = multi"),
    DLAB_WHEN("throughput", "protocol != single"),
    DLAB_WHEN("fault_count", "faults or crash_rate or partition_rate or pause_rate"),
    DLAB_WHEN_END,
};

const dlab_model dlab_consensus_paxos = {
    DLAB_DESCRIPTOR,
    .name = "consensus.paxos",
    .headline = "x=proposers:1:6 y=rounds by=backoff:exponential(1ms)|exponential(2ms)|exponential(10ms) "
                "protocol=single nodes=None processing=None fsync=None ordering=none retry=eager reps=300",
    .failures = "violations 1-is_linearizable stuck livelock undecided 1-success_ratio",
    .essentials = "protocol proposers acceptors backoff delay loss",
    .conditions = conditions,
    .varying = varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency", .what = "operations fail" }),
    .title = "Paxos: one value, whoever fails",
    .doc =
        "Proposers with different values get acceptors to choose one of them, on a network that delays and "
        "loses messages and with nodes that crash. The quorums of the two phases can differ in size. The "
        "model measures how long proposers keep each other from succeeding. It also runs Multi-Paxos (a log "
        "under a leader, with leases) and CASPaxos (registers without a log) for clients, and checks after "
        "every event that nothing is decided twice.",
    .leaves_out = "Fast Paxos, EPaxos, changes of the members, and learners of their own",
    .rules = dlab_paxos_model_rules,
    .source =
        "Lamport, Paxos Made Simple (ACM SIGACT News 32(4), 2001); Howard, Malkhi and Spiegelman, Flexible "
        "Paxos: Quorum Intersection Revisited (OPODIS 2016); Rystsov, CASPaxos: Replicated State Machines "
        "without logs (2018)",
    .outputs = dlab_paxos_tables,
    .bugs = bugs,
    .trace = &dlab_paxos_schema,
    .theory = dlab_paxos_theory_columns,
    .theory_columns = theory_columns,
    .check = check,
    .warn_all = warn,
    .steps = paxos_steps,
    .target = target,
    .small = "clients=1 keys=1 acceptors=3 operations=2 timeouts=0 batch_while_busy=false protocol=single "
             "nodes=none processing=none fsync=none ordering=none read_fraction=0.5 op_timeout=2",
    .recipes = dlab_paxos_recipes,
    .adapter = &dlab_paxos_adapter,
    .load = { .rates = "client_rate", .when = "client_rate" },
    .results_version = 3,
    .course = "series.throughput series.ballot_rate series.waiting",
    .shared_words = DLAB_SHARED_WORDS(DLAB_OTHER_MEANING("timeout")),
};
