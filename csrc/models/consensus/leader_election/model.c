/* Electing a new leader after a failure: by messages (bully, Chang and Roberts, Hirschberg and Sinclair), by
 * a lease or a lock in an external store, or by static priorities. A run has at most one failure of the
 * leader and any number of false suspicions. It counts messages, the time without a leader and the time with
 * two.
 *
 * Assumptions: a failure detector tells each node, after `detection`, that the leader has failed or returned.
 * A ring skips suspected nodes, and ids do not change. Without a cold start, the highest id leads from the
 * beginning. The store never fails. cut_off and `isolate` also cut a node off from the store, while a
 * partition cuts only links between nodes, and no detector reports it. A paused leader still
 * counts as a leader. Protocols and sources are in leader_election.h, closed forms in theory.c. */
#include <math.h>
#include <stdio.h>

#include <distlab/guarantee.h>
#include <distlab/trial.h>

#include "engine/protocol/wall_clocks.h"
#include "models/consensus/leader_election/outputs.h"
#include "models/consensus/leader_election/run.h"
#include "models/consensus/leader_election/theory.h"

#define BUGS(X)                                                                                            \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                           \
    X(RING_DROPS_OWN_ID, "ring_drops_own_id", "A node whose own id comes back drops it like a worse one.", \
      "theory.election_messages", "algorithm=ring failure=cold_start reps=200")                            \
    X(EXPIRY_WITHOUT_DRIFT_MARGIN, "expiry_without_drift_margin",                                          \
      "A holder leads for the whole ttl on its own clock, however clocks drift.", "one_leader",            \
      "algorithm=lease failure=cut_off drift=50000 clock_spread=worst lease_margin=0.1 reps=20")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    int64_t nodes;
    int32_t id_order;
    dlab_leader_election_params election;
    dlab_distribution delay;
    double loss;
    dlab_leader_election_driver_params driver;
    dlab_clocks clocks;
    double duration;
    dlab_ref faults;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_leader_election_metrics election;
    int64_t violations;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, nodes, .dflt = 10, .min = 2, .max = DLAB_LEADER_ELECTION_NODES_MAX, .low = 3,
               .high = 100, .log_scale = true, .group = "Election",
               .doc = "Number of nodes that may lead, not counting the store."),
    DLAB_FIELD(params, id_order, .choices = DLAB_NAMES(DLAB_LEADER_ELECTION_ORDERS),
               .label = "Order of IDs on the ring",
               .doc = "Order of ids around the ring, in the direction in which messages travel."),
    DLAB_GROUP(params, election, dlab_leader_election_fields),
    DLAB_FIELD(params, delay, DLAB_TIME, .text = "5ms", .low = 1e-4, .high = 0.1, .group = "Network",
               .label = "Network delay", .doc = "One-way delay of a message."),
    DLAB_FIELD(params, loss, DLAB_SHARE, .high = 0.1, .label = "Message loss",
               .doc = "Probability that a message is lost."),
    DLAB_GROUP(params, driver, dlab_leader_election_driver_fields),
    DLAB_GROUP(params, clocks, dlab_clock_fields, .group = "Clocks"),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, duration, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e6, .low = 10, .high = 3600,
               .log_scale = true, .group = "Run", .label = "Run length", .doc = "Simulated time."),
    DLAB_FIELD(params, interval, DLAB_READINGS_INTERVAL, .low = 0.01, .high = 10, .group = "Run",
               .label = "Series interval",
               .doc = "Length of one interval of the series. None: a hundredth of duration."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

/* Unless the nodes form a ring, it matters only which of them has which random numbers and faults. */
#define NODES_DIFFER "delay varies or detection varies or loss or false_suspicion or drift or faults"
static const dlab_when conditions[] = {
    DLAB_WHEN("id_order", "algorithm != bully|static_priority or " NODES_DIFFER " or keep = trace"),
    DLAB_WHEN_INSTEAD("skew sync_interval clock_error", DLAB_READS_NO_WALL_CLOCK),
    DLAB_WHEN_INSTEAD("clock_spread", "drift"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, election, dlab_leader_election_metric_fields),
    DLAB_FIELD(metrics, violations, DLAB_COUNTED, .label = "Invariant violations",
               .doc = "Events after which two nodes led at once, with algorithm=lease. No other algorithm "
                      "guarantees a single leader."),
    DLAB_END,
};

/* The core's config: the election, followed by the driver that counts its messages. */
typedef struct core_config {
    dlab_leader_election election;
    dlab_leader_election_driver *driver;
} core_config;

static void counted_step(const dlab_core *core, uint32_t node, void *state, const dlab_input *in,
                         dlab_outputs *out)
{
    const core_config *x = core->config;
    const uint32_t before = out->count;
    dlab_leader_election_step(&x->election, node, state, in, out);
    dlab_leader_election_driver_tally(x->driver, out, before);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_leader_election_driver driver = { .p = &p->driver, .m = &m->election };
    core_config x = { .election = { .p = p->election,
                                    .nodes = (uint32_t)p->nodes,
                                    .cold = p->driver.failure == DLAB_LEADER_ELECTION_FAILURE_COLD_START,
                                    .drops_own_id = p->bug == BUG_RING_DROPS_OWN_ID,
                                    .forgets_margin = p->bug == BUG_EXPIRY_WITHOUT_DRIFT_MARGIN },
                      .driver = &driver };
    driver.election = &x.election;
    dlab_leader_election_set_times(&x.election);
    if (dlab_leader_election_driver_open(&driver, p->id_order, ctx)) return ctx->err.code;
    dlab_core core = dlab_leader_election_core(&x.election);
    core.step = counted_step;
    const dlab_trial_params trial_params = {
        .network = { .delay = p->delay, .loss = p->loss, .bandwidth = INFINITY, .link_queue = INFINITY },
        .clocks = p->clocks,
        .faults = p->faults,
        .duration = p->duration
    };
    dlab_trial trial = { .params = &trial_params,
                         .core = &core,
                         .servers = x.election.nodes,
                         .arg = &driver,
                         .begin = dlab_leader_election_driver_begin,
                         .on_output = dlab_leader_election_driver_output,
                         .on_event = dlab_leader_election_driver_event,
                         .after = dlab_leader_election_driver_after,
                         .parks_timers = true };
    /* The store of a polled lease has no timer, so only the clocks of the candidates matter. */
    if (dlab_leader_election_has_store(&x.election) &&
        p->election.algorithm != DLAB_LEADER_ELECTION_POLLED_LEASE)
        trial.leases =
            (dlab_lease_roles){ .holders = trial.servers, .first_grantor = trial.servers, .grantors = 1 };
    const dlab_trial_series series = dlab_leader_election_series(p->interval);
    const int code = dlab_trial_run_with(&trial, &series, ctx);
    if (code == DLAB_OK) dlab_leader_election_driver_end(&driver, &trial.world, dlab_ns(p->duration));
    if (code == DLAB_OK) m->violations = (int64_t)trial.world.broken_count;
    return dlab_trial_close(&trial, code);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (dlab_leader_election_params_check(&p->election, err)) return err->code;
    return dlab_faults_check_plan(p->faults, (uint32_t)p->nodes, pool, err);
}

/* The mean time that `timeout` must exceed; 0 if the algorithm does not use it. */
static double least_wait(const params *p, const dlab_pool *pool)
{
    const double delay = dlab_distribution_mean(&p->delay, pool);
    switch (p->election.algorithm) {
    case DLAB_LEADER_ELECTION_BULLY: return 2 * delay;
    case DLAB_LEADER_ELECTION_RING:
    case DLAB_LEADER_ELECTION_HIRSCHBERG_SINCLAIR: return delay;
    default: return 0;
    }
}

/* The time without a leader depends on how long ago the last renewal was. A constant failure_time chooses
 * that on purpose, but a range looks like an average over all cases. */
static void warn_of_narrow_failure_time(const params *p, dlab_warnings *to)
{
    const dlab_distribution *d = &p->driver.failure_time;
    const double renew = p->election.renew, low = d->p[0] + d->shift, width = d->p[1] - d->p[0];
    if (d->kind != DLAB_DIST_UNIFORM || width <= 0) return;
    /* What is left over after whole periods shifts the mean, about ttl - renew / 2, by at most `bias`. */
    const double rest = width - renew * floor(width / renew), bias = rest / width * (renew - rest) / 2;
    if (width < 0.99 * renew || bias > 0.05 * (p->election.ttl - renew / 2))
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "failure_time",
            "failure_time covers %g s, not a multiple of renew = %g s, which biases the time without "
            "a leader: use failure_time=\"uniform(%gs, %gs)\"",
            width, renew, fmax(low, renew), fmax(low, renew) + renew);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_leader_election_params *e = &p->election;
    const bool fails = p->driver.failure <= DLAB_LEADER_ELECTION_FAILURE_CUT_OFF;
    const double when = dlab_distribution_mean(&p->driver.failure_time, pool), wait = least_wait(p, pool);
    const double margin = dlab_clocks_margin(&p->clocks);
    if (wait > 0 && wait >= e->timeout)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "timeout",
                        "timeout = %g s is not above %g s: elections restart before they can end", e->timeout,
                        wait);
    if (fails && when >= p->duration)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "duration",
            "failure_time, %g s on average, is not before duration = %g s: hardly any leader fails", when,
            p->duration);
    const bool has_store = dlab_leader_election_has_store(&(dlab_leader_election){ .p = *e });
    if (fails && has_store) warn_of_narrow_failure_time(p, to);
    if (e->algorithm == DLAB_LEADER_ELECTION_LEASE && e->lease_margin < margin)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "lease_margin",
            "lease_margin = %g is below 2 d / (1 + d) = %g for clocks that drift by d: two nodes may "
            "lead at once",
            e->lease_margin, margin);
}

/* Estimate the steps: the failure and its detection, renewals, and a few messages for each false
 * suspicion. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double wrong = p->driver.false_suspicion * (double)p->nodes * p->duration;
    const bool store = dlab_leader_election_has_store(&(dlab_leader_election){ .p = p->election });
    (void)pool;
    const double senders = p->election.algorithm == DLAB_LEADER_ELECTION_POLLED_LEASE ? (double)p->nodes : 1;
    return 2 * (double)p->nodes + wrong * 4 + (store ? 3 * senders * p->duration / p->election.renew : 0);
}

static const char *const theory_columns[] = { "election_messages", "announcements", "unavailability",
                                              "overlap", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_leader_election_case c = { .election = &p->election,
                                          .driver = &p->driver,
                                          .order = p->id_order,
                                          .nodes = p->nodes,
                                          .duration = p->duration,
                                          .delay = dlab_distribution_mean(&p->delay, ctx->pool),
                                          .detection =
                                              dlab_distribution_mean(&p->driver.detection, ctx->pool),
                                          .mistake = dlab_distribution_mean(&p->driver.mistake, ctx->pool),
                                          .constant_delay = p->delay.kind == DLAB_DIST_CONSTANT,
                                          .undisturbed =
                                              p->loss == 0 && p->faults.count == 0 && p->clocks.drift == 0 };
    const dlab_leader_election_theory result = dlab_leader_election_theory_of(&c);
    dlab_assume(ctx, c.undisturbed, NULL, "no faults, loss or drift");
    dlab_explain_nan(
        ctx, "overlap",
        "a closed form of election_messages, or static priorities with exponential mistakes and no failure");
    dlab_assume(ctx, c.constant_delay && p->driver.detection.kind == DLAB_DIST_CONSTANT, NULL,
                "that delay and detection are constant");
    dlab_assume(ctx, p->driver.false_suspicion == 0 && p->driver.outage.kind < 0, NULL,
                "no false suspicions, and that a failed node stays down");
    dlab_assume(ctx,
                p->driver.failure == DLAB_LEADER_ELECTION_FAILURE_CRASH ||
                    p->driver.failure == DLAB_LEADER_ELECTION_FAILURE_COLD_START,
                NULL, "a crash or a cold start");
    dlab_explain_nan(
        ctx, "announcements",
        "an election among the nodes themselves that ends within the run, with delays below its timeout");
    dlab_explain_nan(ctx, NULL,
                     "an election that ends within the run, with delays below its timers, by an algorithm "
                     "other than hirschberg_sinclair or polled_lease; for a lease or lock, a crash (for "
                     "unavailability: at "
                     "any moment between two renewals)");
    values[0] = result.messages;
    values[1] = result.announcements;
    values[2] = result.unavailability;
    values[3] = result.overlap;
    return DLAB_OK;
}

static bool margin_covers_drift(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return p->election.lease_margin >= dlab_clocks_margin(&p->clocks);
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("one_leader", "algorithm = lease"),
    DLAB_NEEDS_THAT("one_leader", margin_covers_drift, "lease_margin covers the drift of the clocks"),
    DLAB_ASSUMES("one_leader", DLAB_NO_FAULT_OF_LEASES),
    DLAB_GUARANTEES_END,
};

const dlab_model dlab_consensus_leader_election = {
    DLAB_DESCRIPTOR,
    .name = "consensus.leader_election",
    .results_version = 2,
    .headline =
        "x=nodes:4:64 y=messages by=algorithm:bully|ring|hirschberg_sinclair failure=cold_start reps=5",
    .failures = "violations overlap",
    .essentials = "algorithm nodes failure detection ttl false_suspicion",
    .conditions = conditions,
    .guarantees = guarantees,
    .title = "Electing a leader: messages, time without one, time with two",
    .doc =
        "The leader fails and the other nodes find a new one: by the bully, Chang-Roberts or "
        "Hirschberg-Sinclair algorithm, through a lease or a lock in a store, or from a list of priorities. "
        "Failure detectors take time and make mistakes, and clocks drift; detectors report the faults of "
        "single nodes, but not partitions. The model counts messages and the time without a leader or with "
        "two.",
    .leaves_out = "clients, a replicated log, and how a failure is detected",
    .rules = DLAB_RULES(
        { .text = "The node with the highest id leads from the beginning.", .when = "failure != cold_start" },
        { .text = "A paused leader still counts as a leader.", .when = "faults" },
        { .text = "A failure detector tells each node when the leader has failed or returned.",
          .when = "algorithm != lease|lock|polled_lease" },
        { .text = "The ring skips the nodes that are suspected.",
          .when = "algorithm = ring|hirschberg_sinclair" },
        { .text = "The store never fails, and a partition cuts only links between nodes.",
          .when = "algorithm = lease|lock|polled_lease" }),
    .source = "Garcia-Molina (IEEE ToC C-31(1), 1982); Chang and Roberts (CACM 22(5), 1979); Hirschberg and "
              "Sinclair (CACM 23(11), 1980); Gray and Cheriton, Leases (SOSP 1989); client-go, "
              "tools/leaderelection",
    .outputs = dlab_leader_election_tables,
    .bugs = bugs,
    .trace = &dlab_leader_election_schema,
    .theory_columns = theory_columns,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "failure_time", .is_lasting = true }),
    .steps = steps,
    .theory = theory,
    .course = "series.leaders series.nodes_up series.message_rate",
    .shared_words = DLAB_SHARED_WORDS(DLAB_OTHER_MEANING("timeout")),
};
