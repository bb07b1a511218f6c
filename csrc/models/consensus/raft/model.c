/* A Raft cluster with clients, on a network, disks and clocks that fail.
 *
 * Servers keep registers. Each client issues one operation at a time (read, write, compare-and-set) and
 * retries it under the same sequence number until it is answered or the client gives up; without a
 * retry_timeout it behaves like a client of etcd (components/raft/connections.h). Faults affect servers and
 * the links between them; clients reach every running server. The run is a trial (distlab/trial.h): the
 * invariants are checked after every event (components/raft/check.c), the cluster must make progress after
 * all faults are healed, and the clients' history is checked for linearizability. After heal_time the leader
 * stops receiving messages, and the others, if they are a quorum, must continue without it. The protocol is
 * in components/raft. The paper is Ongaro and Ousterhout (2014), the thesis Ongaro (2014). */
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/trial.h>
#include <distlab/vocabulary.h>

#include "components/raft/component.h"
#include "components/raft/connections.h"
#include "components/raft/recipes.h"
#include "components/raft/reordering.h"
#include "components/raft/search.h"
#include "components/raft/series.h"
#include "components/raft/terms.h"
#include "engine/frame/load_changes.h"
#include "engine/protocol/resending.h"
#include "engine/protocol/trial_rules.h"
#include "engine/protocol/trial_series.h"
#include "engine/protocol/wall_clocks.h"
#include "engine/protocol/warmup.h"
#include "engine/sim/sites.h"
#include "engine/sim/store_fields.h"
#include "models/consensus/raft/conditions.h"
#include "models/consensus/raft/settings.h"

DLAB_DEFINE_BUGS(DLAB_RAFT_BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_RAFT_INVARIANTS);

typedef raft_settings params;

typedef struct metrics {
    dlab_trial_metrics trial;
    dlab_raft_metrics raft;
    dlab_violations invariants;
} metrics;

/* The fields of dlab_retrying_client_fields, with a retry_timeout that can be off. */
static const dlab_field client_fields[] = {
    DLAB_GROUP(dlab_retrying_clients, basic, dlab_store_client_fields, .group = "Clients"),
    DLAB_FIELD(dlab_retrying_clients, cas_fraction, DLAB_SHARE, .dflt = 0, .low = 0, .high = 1,
               .when = "clients != 0", .label = "Share of compare-and-sets",
               .doc = "Fraction of operations that are compare-and-sets. The rest are writes."),
    DLAB_FIELD(dlab_retrying_clients, retry_timeout, .unit = "s", .display = "ms", .log_scale = true,
               .dflt = 0.3, DLAB_OFF(0), .min = 1e-3, .max = 1e6, .low = 0.05, .high = 10,
               .doc = "Time without a reply after which a client sends the operation to the next server. "
                      "None: as in etcd, it waits for op_timeout, and avoids servers that are not members. "
                      "If its server is killed or returns an error, it repeats a read and gives up a write. "
                      "The parameter "
                      "loss spares its messages, as TCP would."),
    DLAB_END,
};

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, nodes, .dflt = DLAB_STORE_NODES, .min = 1, .max = DLAB_RAFT_SERVERS_MAX, .low = 3,
               .high = 9, .group = "Cluster", .label = "Voting servers",
               .doc = "Number of servers that vote at the start. The default grows to the next odd number "
                      "that includes every server named in faults."),
    DLAB_FIELD(params, outsiders, .dflt = 0, .min = 0, .max = DLAB_RAFT_SERVERS_MAX - 1, .low = 0, .high = 4,
               .label = "Servers that can join",
               .doc =
                   "Number of further servers that are not members yet; changes and change_rate add them."),
    DLAB_FIELD(params, ignore_stale_votes, .label = "Silence on stale vote requests",
               .doc = "A server does not reply to a request for a vote in an earlier term, as in etcd. In "
                      "the Raft paper it "
                      "refuses, and so tells the candidate the current term."),
    DLAB_FIELD(params, cold_start,
               .doc =
                   "The run begins with an election. Otherwise server 0 leads from the start. An exhaustive "
                   "search always begins without a leader."),
    DLAB_GROUP(params, clients, client_fields),
    DLAB_GROUP(params, client_driver, dlab_driver_fields, .when = "clients != 0"),
    DLAB_FIELD(params, endpoint, .choices = DLAB_NAMES(DLAB_RAFT_ENDPOINTS), .when = "clients != 0",
               .label = "Server that clients ask",
               .doc = "Server that a client asks. leader: it follows redirects; follower: it stays with one "
                      "follower while that answers; any: a random server each time. With the last two, that "
                      "server forwards a write and answers when it has applied it, as in etcd. With "
                      "storage=batched or turns, it also holds requests while it knows no leader, and asks "
                      "for one read index at a time."),
    DLAB_FIELD(params, client_delay, DLAB_TIME, .optional = true, .low = 1e-4, .high = 0.1,
               .when = "clients != 0", .label = "Network delay to clients",
               .doc = "One-way delay between clients and servers, where links has no row for them. None: "
                      "the same as delay."),
    DLAB_GROUP(params, raft, dlab_raft_fields),
    DLAB_GROUP(params, costs, dlab_store_cost_fields, .group = "Servers"),
    DLAB_GROUP(params, disks, dlab_disk_fields, .group = "Disks"),
    DLAB_GROUP(params, driver, dlab_raft_driver_fields),
    DLAB_GROUP(params, trial, dlab_store_trial_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, trial, dlab_trial_metric_fields),
    DLAB_GROUP(metrics, raft, dlab_raft_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

/* The surroundings of the protocol. Only a run has a context, which knows the map and the host. */
static dlab_raft_surroundings surroundings_of(const params *p, const dlab_ctx *ctx)
{
    const dlab_clients *clients = &p->clients.basic;
    const double rate = clients->clients != 0 ? dlab_client_load(clients) : 0;
    dlab_raft_surroundings surroundings = { .costs = &p->costs,
                                            .has_disk = dlab_takes_time(&p->disks.fsync),
                                            .followers_take_writes = p->endpoint != DLAB_RAFT_ENDPOINT_LEADER,
                                            .keys = clients->keys,
                                            .duration = INFINITY,
                                            .read_rate = rate * clients->read_fraction,
                                            .write_rate = rate * (1 - clients->read_fraction) };
    if (ctx == NULL) return surroundings;
    surroundings.round_trip =
        dlab_network_longest_round_trip(&p->trial.network, (uint32_t)(p->nodes + p->outsiders), ctx->pool);
    const double seconds = p->trial.duration + p->trial.heal_time;
    surroundings.duration = seconds * dlab_load_growth_of(p->trial.faults, ctx->pool, seconds).peak;
    if (ctx->port != NULL) {
        surroundings.read_rate = ctx->port->demand.read_rate;
        surroundings.write_rate = ctx->port->demand.write_rate;
    }
    return surroundings;
}

/* The protocol's parameters, with a value for each that is left open. */
static dlab_raft_params protocol_of(const params *p, const dlab_ctx *ctx)
{
    const dlab_raft_surroundings surroundings = surroundings_of(p, ctx);
    dlab_raft_params protocol = p->raft;
    dlab_raft_derive(&protocol, &surroundings);
    return protocol;
}

static dlab_raft raft_of(const params *p, const dlab_ctx *ctx)
{
    const uint32_t servers = (uint32_t)(p->nodes + p->outsiders);
    dlab_raft raft = { .p = protocol_of(p, ctx),
                       .servers = servers,
                       .clients = dlab_retrying_client_rules_of(&p->clients, servers),
                       .members = { .voters = (UINT32_C(1) << p->nodes) - 1 },
                       .bug = p->bug,
                       .endpoint = p->endpoint,
                       .uses_connections = p->clients.retry_timeout == 0,
                       .ignores_stale_votes = p->ignore_stale_votes,
                       .fsync_bytes = isfinite(p->costs.fsync_bytes) ? p->costs.fsync_bytes : 0,
                       .replies_carry_values = isfinite(p->costs.node_bandwidth) };
    dlab_raft_lay_out(&raft);
    return raft;
}

/* Elections fail by chance, so a cluster is stuck only after many of them. */
enum { ELECTION_ROUNDS = 100 };

static bool disks_may_rot(const params *p, const dlab_pool *pool)
{
    return p->disks.misdirect > 0 || p->disks.crash_corrupt > 0 ||
           dlab_faults_has(p->trial.faults, pool, 1u << DLAB_FAULT_DISK_ROT);
}

/* A host may nest many runs on one stack, so this is in the arena. */
typedef struct run_state {
    dlab_raft raft;
    dlab_core core;
    dlab_raft_component component;
    dlab_trial trial;
} run_state;

static __attribute__((noinline)) int open_run(run_state *state, const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_raft *raft = &state->raft;
    *raft = raft_of(p, ctx);
    raft->established = !p->cold_start;
    raft->disks_may_rot = disks_may_rot(p, ctx->pool);
    raft->clients.driver = &p->client_driver;
    if (dlab_client_rules_remember(&raft->clients, ctx)) return ctx->err.code;
    if (raft->uses_connections) dlab_raft_connections_open(raft);
    if (ctx->port != NULL) dlab_raft_component_fit_logs(raft, &ctx->port->demand);
    state->core = dlab_raft_core(raft);
    const bool local = p->raft.read_mode == DLAB_RAFT_READ_LOCAL_MODE;
    /* Disks that are full or damaged stay so. */
    const bool live =
        raft_timers_allow_progress(p, ctx->pool) && isinf(p->disks.disk_capacity) && !raft->disks_may_rot;
    state->component = (dlab_raft_component){ .cluster = raft,
                                              .core = &state->core,
                                              .driver = { .p = &p->driver,
                                                          .raft = raft,
                                                          .core = &state->core,
                                                          .ctx = ctx,
                                                          .monitor = { .from = dlab_ns(p->trial.warmup) },
                                                          .faults_until = dlab_ns(p->trial.duration),
                                                          .heal_time = dlab_ns(p->trial.heal_time) } };
    dlab_raft_driver *driver = &state->component.driver;
    if (p->client_delay.kind >= 0) driver->client_delay = &p->client_delay;
    state->trial = (dlab_trial){ .params = &p->trial,
                                 .core = &state->core,
                                 .servers = raft->servers,
                                 .disks = &p->disks,
                                 .costs = &p->costs,
                                 .clients = &raft->clients,
                                 .watch = { .gap = INT64_MAX, .reads_are_easy = local },
                                 .linearizable = local ? -1 : DLAB_RAFT_BROKEN_LINEARIZABLE,
                                 .progress = live ? DLAB_RAFT_BROKEN_PROGRESS : -1,
                                 .metrics = &m->trial,
                                 .violations = &m->invariants,
                                 .arg = driver,
                                 .begin = dlab_raft_driver_begin,
                                 .on_output = dlab_raft_driver_output,
                                 .on_event = dlab_raft_driver_event,
                                 .after = dlab_raft_driver_after,
                                 .heal = dlab_raft_driver_heal,
                                 .shake = live ? dlab_raft_driver_deafen : NULL,
                                 .done = dlab_raft_driver_done,
                                 .parks_timers = true,
                                 .sparse_links = true,
                                 .patience = ELECTION_ROUNDS * raft_election_round(p, ctx->pool) +
                                             raft_transfer_time(p, raft, ctx->pool),
                                 .measured = dlab_raft_driver_measured };
    driver->monitor.watch = &state->trial.watch;
    if (p->raft.read_mode == DLAB_RAFT_READ_LEASE_MODE) state->trial.leases.peers = (uint32_t)p->nodes;
    if (ctx->port != NULL) dlab_raft_component_attach(&state->component, &state->trial);
    return dlab_raft_monitor_open(&driver->monitor, raft, &m->raft, ctx);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    run_state *state = dlab_alloc(ctx, 1, sizeof *state);
    if (state == NULL || open_run(state, p, metrics_, ctx)) return ctx->err.code;
    dlab_trial *trial = &state->trial;
    dlab_raft_monitor *monitor = &state->component.driver.monitor;
    const dlab_trial_series series = { DLAB_RAFT_SERIES_TABLE, p->driver.sample_interval,
                                       dlab_raft_read_series };
    int code = dlab_trial_run_with(trial, &series, ctx);
    if (code == DLAB_OK) dlab_raft_warn_of_reordering(monitor, trial, dlab_client_load(&p->clients.basic));
    if (code == DLAB_OK) code = dlab_raft_monitor_end(monitor, &trial->world);
    if (code == DLAB_OK && ctx->port != NULL) code = dlab_raft_component_end(&state->component);
    return dlab_trial_close(trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const int64_t servers = p->nodes + p->outsiders;
    if (servers > DLAB_RAFT_SERVERS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "nodes + outsiders = %lld; at most %d servers", (long long)servers,
                         DLAB_RAFT_SERVERS_MAX);
    if (p->endpoint == DLAB_RAFT_ENDPOINT_FOLLOWER && servers == 1)
        return dlab_fail(err, DLAB_EINVAL, "endpoint = follower needs at least 2 servers, not 1");
    if (!p->cold_start && (p->raft.initial_logs.divergence > 0 || p->raft.initial_logs.rival_entries > 0))
        return dlab_fail(err, DLAB_EINVAL,
                         "divergence and rival_entries describe a cluster without a leader: set cold_start");
    const dlab_raft_params protocol = protocol_of(p, NULL);
    if (dlab_retrying_clients_check(&p->clients, err) || dlab_raft_params_check(&protocol, p->nodes, err))
        return err->code;
    if (dlab_raft_driver_check(&p->driver, servers, pool, err)) return err->code;
    return dlab_trial_check(&p->trial, servers, servers + dlab_client_count(&p->clients.basic), pool, err);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    /* The earliest of n uniform timers ends after 1 / (n + 1) of their spread. */
    const double spread = dlab_raft_election_spread(&p->raft);
    const double first_election = p->raft.election_timeout + spread / (double)(p->nodes + 1);
    const bool elects_first = p->cold_start && p->nodes > 1 && !p->driver.stop_at_leader;
    return (dlab_time_scales){ .start_up = elects_first ? first_election : 0,
                               .recovery = p->raft.election_timeout + spread,
                               .arrival_rate = fmax(0, p->clients.basic.client_rate) };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_raft_driver_params *d = &p->driver;
    const double heartbeat = p->raft.heartbeat_interval, timeout = p->raft.election_timeout;
    if (isfinite(d->leader_crash) && d->leader_crash >= p->trial.duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "leader_crash",
                        "leader_crash = %g s is not before duration = %g s: no leader crashes",
                        d->leader_crash, p->trial.duration);
    if (d->stop_at_leader && d->leader_crash < p->trial.warmup)
        dlab_warn_about(to, DLAB_WARNING_WARMUP, "stop_at_leader",
                        "leader_crash = %g s is before warmup = %g s: with stop_at_leader the run may end "
                        "before anything is measured",
                        d->leader_crash, p->trial.warmup);
    if (heartbeat >= timeout)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "heartbeat_interval",
                        "heartbeat_interval = %g s is not below election_timeout = %g s: no leader can stay "
                        "elected",
                        heartbeat, timeout);
    const bool holds_elections =
        p->cold_start || isfinite(d->leader_crash) || !dlab_trial_is_quiet(&p->trial);
    if (p->trial.heal_time > 0 && p->raft.election_spread == 0 && holds_elections)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "election_spread",
                        "election_spread = 0: votes can be split for good, so a cluster that is stuck counts "
                        "as no violation");
    if (p->trial.heal_time > 0 && raft_vote_time(p, pool) >= timeout)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "election_timeout",
                        "election_timeout = %g s is not above the %g s that a vote takes with this delay and "
                        "fsync: a cluster that is stuck counts as no violation",
                        timeout, raft_vote_time(p, pool));
    if (p->trial.heal_time > 0 && isfinite(p->disks.disk_capacity))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "disk_capacity",
                        "disk_capacity = %g bytes: disks that fill stay full in heal_time, so a cluster that "
                        "is stuck counts as no violation",
                        p->disks.disk_capacity);
    if (p->cold_start && p->clients.basic.clients != 0 && p->clients.retry_timeout >= p->trial.duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "retry_timeout",
                        "retry_timeout = %g s is not below duration = %g s: a client that asks before the "
                        "first leader is elected waits for the rest of the run",
                        p->clients.retry_timeout, p->trial.duration);
    dlab_warn_of_trial(&p->trial, &p->clients.basic, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double servers = (double)(p->nodes + p->outsiders);
    const double seconds = p->trial.duration + p->trial.heal_time;
    (void)pool;
    return seconds * (servers * 2 / p->raft.heartbeat_interval +
                      dlab_client_load(&p->clients.basic) * (3 + 2.4 * servers));
}

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const dlab_raft raft = raft_of(params_, NULL);
    dlab_raft_search_target *search_target = dlab_arena_alloc(arena, 1, sizeof *search_target, err);
    if (search_target == NULL) return DLAB_ENOMEM;
    search_target->asks = ((const params *)params_)->driver.change_rate > 0 ? DLAB_RAFT_ASK_CHANGES : 0;
    if (raft.clients.clients == 0) search_target->asks |= UINT32_C(1) << DLAB_RAFT_ASK_APPEND_NOOP;
    dlab_raft_search_target_open(search_target, &raft);
    out->subject = &search_target->target;
    return DLAB_OK;
}

static int fit_terms(params *p, const dlab_demand *demand, dlab_error *err)
{
    const dlab_terms *terms = demand->terms;
    if (terms->nodes > DLAB_RAFT_SERVERS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "nodes = %lld, but Raft takes at most %d", (long long)terms->nodes,
                         DLAB_RAFT_SERVERS_MAX);
    if (p->outsiders >= terms->nodes)
        return dlab_fail(err, DLAB_EINVAL,
                         "outsiders = %lld must be below nodes = %lld, which here includes them",
                         (long long)p->outsiders, (long long)terms->nodes);
    if (terms->value_size > DLAB_RAFT_COMMAND_MAX)
        return dlab_fail(err, DLAB_ERANGE, "value_size = %g bytes, but Raft takes at most %d",
                         terms->value_size, DLAB_RAFT_COMMAND_MAX);
    p->raft.command_bytes = fmax(terms->value_size, 1);
    p->nodes = terms->nodes - p->outsiders;
    p->client_delay = (dlab_distribution){ .kind = -1 };
    p->disks.group_commit = true;
    p->clients.cas_fraction = 0;
    return DLAB_OK;
}

static void set_dependent(void *params_, const dlab_pool *pool, dlab_terms terms)
{
    params *p = params_;
    const int64_t voters = dlab_store_nodes_named(p->trial.faults, pool) - p->outsiders;
    if (!dlab_terms_has_chosen(&terms, "nodes") && voters > p->nodes && voters < DLAB_RAFT_SERVERS_MAX)
        p->nodes = voters | 1; /* an even number tolerates no more failures than the odd one below it */
    const dlab_raft_surroundings surroundings = surroundings_of(p, NULL);
    terms.timeout = p->clients.basic.op_timeout;
    terms.round_trip =
        dlab_network_longest_round_trip(&p->trial.network, (uint32_t)(p->nodes + p->outsiders), pool);
    dlab_raft_set_dependent(&p->raft, &terms, &surroundings);
    terms.round_trip = fmax(terms.round_trip, 2 * raft_mean_of(&p->client_delay, pool));
    dlab_fit_retry_timeout(&terms, &p->clients.retry_timeout);
    p->clients.basic.read_fraction *= 1 - p->clients.cas_fraction;
}

extern const dlab_model dlab_consensus_raft;

static void state_traits(const void *params_, const dlab_pool *pool, dlab_traits *traits)
{
    const params *p = params_;
    dlab_raft_state_traits(&p->raft, p->endpoint != DLAB_RAFT_ENDPOINT_LEADER, traits);
    if (p->clients.retry_timeout > 0) traits->retry_timeout = p->clients.retry_timeout;
    traits->promises_durable = dlab_promise_of(&dlab_consensus_raft, p, pool, "leader completeness");
    traits->copies = (double)p->nodes;
    dlab_driver_state(&p->client_driver, traits);
}

static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
{
    params *p = params_;
    if (dlab_raft_component_check(&p->driver, demand, err)) return err->code;
    if (demand->cold) p->cold_start = true;
    if (demand->terms != NULL && fit_terms(p, demand, err)) return err->code;
    return dlab_trial_fit(&p->trial, &p->clients.basic, p->nodes + p->outsiders, demand, err);
}

static const dlab_adapter adapter = {
    .replaced = DLAB_TRIAL_REPLACED " cas_fraction",
    .maxima = "terms max_backlog",
    .unmeasured = DLAB_TRIAL_UNMEASURED " heal_commits cas_failures",
    .takes_reads = true,
    .fit = fit,
    .traits = state_traits,
    .dependent = DLAB_RAFT_DEPENDENT " nodes retry_timeout read_fraction",
    .set_dependent = set_dependent,
};

static bool timers_suffice(const void *params_, const dlab_pool *pool)
{
    return raft_timers_allow_progress(params_, pool);
}

static bool margin_covers_drift(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return p->raft.read_mode != DLAB_RAFT_READ_LEASE_MODE ||
           p->raft.lease_margin >= dlab_clocks_margin(&p->trial.clocks);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("*", "not changes.ask = force_new_cluster"),
    DLAB_NEEDS("linearizable", "read_mode != local"),
    DLAB_NEEDS_THAT("progress|availability", timers_suffice,
                    "election_spread is above 0, and election_timeout is above heartbeat_interval and the "
                    "time that a vote takes"),
    DLAB_NEEDS("progress|availability", "not disk_capacity and not write_error"),
    DLAB_NEEDS("availability",
               "pre_vote and check_quorum and not change_rate and not changes and " DLAB_GOOD_NETWORK
               " and " SHORT_DELAYS),
    DLAB_ASSUMES("*", DLAB_NO_LOST_DISK),
    DLAB_ASSUMES("*", DLAB_HONEST_DISKS " or " NO_RESTARTS),
    DLAB_ASSUMES("linearizable", "read_mode != lease or not pause_rate and " DLAB_NO_FAULT_OF_LEASES),
    DLAB_ASSUMES_THAT("linearizable", margin_covers_drift,
                      "read_mode is not lease, or lease_margin covers the drift of the clocks"),
    DLAB_GUARANTEES_END,
};

const dlab_model dlab_consensus_raft = {
    DLAB_DESCRIPTOR,
    .name = "consensus.raft",
    .headline = "x=crash_rate:0.02:0.3 y=leaderless by=nodes:1|3|5 restart=1s duration=60 heal_time=0 "
                "clients=20 client_pace=10 reps=15",
    .failures = "violations lost 1-is_linearizable stale_reads stuck 1-success_ratio unavailability",
    .essentials = "nodes election_timeout crash_rate delay read_mode client_rate",
    .conditions = dlab_consensus_raft_conditions,
    .varying = dlab_consensus_raft_varying,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency read_latency", .what = "operations fail" }),
    .title = "Raft under every fault",
    .doc = "A cluster runs the complete Raft protocol (elections with pre-votes and quorum checks, pipelined "
           "replication, membership changes, snapshots, four kinds of reads, client sessions) on a network, "
           "disks and clocks that fail. Its invariants are checked after every event. When all faults have "
           "ended it must make progress, and again after the leader has stopped hearing the others; no "
           "metric or table includes this test.",
    .leaves_out = "the application behind the log: commands read and write registers",
    .rules = DLAB_RULES(
        DLAB_RULE_CLOSED_LOOP("clients != 0 and not client_rate"),
        { .text = "Partitions cut only links between servers: clients reach every running server.",
          .when = "clients != 0 and (partition_rate or faults)" },
        { .text = "All keys of a group share one log and one leader." },
        { .text = "Any server can win the first election, so a mean mixes runs with near and far leaders; "
                  "see cold_start.",
          .when = "cold_start and links" },
        { .text = "A leader sends each heartbeat on time, without waiting for replies to earlier ones.",
          .when = "nodes > 1" },
        DLAB_RULE_ONE_CORE, DLAB_RULE_INDEPENDENT_CRASHES),
    .source =
        "Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (extended version, 2014); "
        "Ongaro, Consensus: Bridging Theory and Practice (2014)",
    .outputs = dlab_raft_tables,
    .bugs = bugs,
    .trace = &dlab_raft_schema,
    .check = check,
    .warn_all = warn,
    .fault_times =
        DLAB_FAULT_TIMES({ .time = "leader_crash", .when = "not stop_at_leader", .is_lasting = true }),
    .time_scales = time_scales,
    .steps = steps,
    .target = target,
    .small = "timeouts=2 nodes=3 clients=0 keys=1 pre_vote=false check_quorum=false batch=1 pipeline=1 "
             "log_capacity=16 snapshot_every=15 cold_start=true storage=sync batch_while_busy=false "
             "commit_notice=at_once append_resend=eager stream_snapshots=false chunk_bytes=1024 "
             "processing=none ordering=none read_fraction=0.5 op_timeout=2",
    .recipes = dlab_raft_recipes,
    .adapter = &adapter,
    .load = { .rates = "client_rate", .when = "client_rate" },
    .results_version = 3,
    .course = "series.throughput series.has_leader series.nodes_up leader_crash@leader_crash",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("timeout", "op_timeout")),
};
