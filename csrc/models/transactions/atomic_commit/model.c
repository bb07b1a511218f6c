/* Does a transaction over several databases end the same way everywhere, and who waits while a node is down?
 * Two-phase commit in its three variants, three-phase commit and Paxos Commit run in a world that fails.
 *
 * The protocols, their assumptions and their sources are described in atomic_commit.h. Faults at each step
 * are coins (faults.c), so they can be enumerated, and the same steps can be searched. A search
 * lets any timer fire early, which three-phase commit does not survive. */
#include <math.h>
#include <stdio.h>

#include <distlab/cluster.h>
#include <distlab/real.h>

#include "models/transactions/atomic_commit/run.h"

#define CRASHES "transaction_count=20 arrival_rate=1 step_crash=0.05 restart=3s reps=20"
#define BUGS(X)                                                                                            \
    X(NONE, "none", "The protocol as it should be.", NULL, NULL)                                           \
    X(PREPARE_NOT_FORCED, "prepare_not_forced", "A participant votes yes before its vote is on the disk.", \
      "agreement", CRASHES)                                                                                \
    X(ABORT_AFTER_YES_VOTE, "abort_after_yes_vote",                                                        \
      "A participant that has voted yes aborts when it hears nothing within the timeout.", "agreement",    \
      CRASHES)                                                                                             \
    X(DECISION_NOT_LOGGED, "decision_not_logged",                                                          \
      "A coordinator announces what it has decided or accepted before that is on the disk.", "agreement",  \
      CRASHES)

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(COMMIT_INVARIANTS);

typedef struct params {
    dlab_atomic_commit_params commit;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_atomic_commit_metrics commit;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, commit, dlab_atomic_commit_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, commit, dlab_atomic_commit_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static dlab_atomic_commit_bugs planted(const params *p)
{
    return (dlab_atomic_commit_bugs){ .prepare_not_forced = p->bug == BUG_PREPARE_NOT_FORCED,
                                      .aborts_after_yes = p->bug == BUG_ABORT_AFTER_YES_VOTE,
                                      .decision_not_logged = p->bug == BUG_DECISION_NOT_LOGGED };
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    return dlab_atomic_commit_run(&p->commit, planted(p), &m->commit, &m->invariants, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *all = params_;
    const dlab_atomic_commit_params *p = &all->commit;
    const dlab_atomic_commit_rules r = dlab_atomic_commit_rules_of(p, planted(all));
    const uint32_t nodes = r.participants + r.coordinators;
    if (dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_DISK_ROT))
        return dlab_fail(err, DLAB_EINVAL,
                         "faults: disk_rot is not supported, because the logs have no checksums");
    if (dlab_network_check(&p->network, nodes, pool, err)) return err->code;
    return dlab_faults_check_plan(p->faults, nodes, pool, err);
}

/* What a commit costs when nothing fails. Times are counted in one-way delays and in forced writes. */
typedef struct cost {
    double messages, writes, participant_writes;
    double latency_delays, latency_writes, doubt_delays, doubt_writes;
} cost;

static cost cost_of(const dlab_atomic_commit_params *p)
{
    const double n = (double)p->participants;
    const double acceptors = (double)(p->thrifty ? p->coordinators / 2 + 1 : p->coordinators);
    const double report = p->coordinators > 1;
    switch (p->protocol) {
    case COMMIT_PRESUMED_COMMIT: return (cost){ 3 * n, n + 2, 1, 2, 3, 2, 1 };
    case COMMIT_THREE_PHASE: return (cost){ 6 * n, 3 * n + 2, 3, 4, 4, 4, 3 };
    case COMMIT_PAXOS:
        return (cost){ n * (acceptors + 2) + acceptors - 1, n + acceptors, 1, 2 + report, 2, 2 + report, 1 };
    default: return (cost){ 4 * n, 2 * n + 1, 2, 2, 2, 2, 1 };
    }
}

static double disk_load(const dlab_atomic_commit_params *p, const dlab_pool *pool)
{
    const double begins = p->protocol == COMMIT_PRESUMED_COMMIT ? 2.0 / (double)p->coordinators : 0;
    return p->arrival_rate * fmax(cost_of(p).participant_writes, begins) *
           dlab_distribution_mean(&p->fsync, pool);
}

/* Does the protocol have the step that crash_step names? */
static bool has_step(const dlab_atomic_commit_params *p)
{
    const int32_t at = p->crash_step;
    if (at == AT_LOG_COLLECTING) return p->protocol == COMMIT_PRESUMED_COMMIT;
    if (at == AT_LOG_PROMISE || at == AT_LOG_ACCEPT || at >= AT_BALLOT) return p->protocol == COMMIT_PAXOS;
    if (at == AT_LOG_COMMIT || at == AT_ACK || at == AT_INQUIRY) return p->protocol != COMMIT_PAXOS;
    if (at == AT_LOG_PRECOMMIT || at == AT_PRECOMMIT || at == AT_READY || at >= AT_TAKEOVER)
        return p->protocol == COMMIT_THREE_PHASE;
    return true;
}

static const char *doubtful_setting(const dlab_atomic_commit_params *p, const dlab_pool *pool)
{
    const double trip =
        2 * (dlab_distribution_mean(&p->delay, pool) + dlab_distribution_mean(&p->fsync, pool));
    const bool crashes = p->crash_step != AT_NONE || p->crash_rate + p->step_crash > 0;
    if (p->termination != ASKS_COORDINATOR && p->protocol >= COMMIT_THREE_PHASE)
        return "termination has an effect with two-phase commit only";
    if (!p->thrifty && p->protocol != COMMIT_PAXOS)
        return "thrifty has an effect with protocol = paxos_commit only";
    if (!has_step(p)) return "crash_step has no effect, because this protocol has no such step";
    if (p->crash_time > 0 && p->crash_step == AT_NONE) return "crash_time has no effect without crash_step";
    if (p->crash_role != CRASH_ANY && !crashes)
        return "crash_role has no effect without crash_step, crash_rate or step_crash";
    if (p->timeout <= trip)
        return "timeout is not above a round trip with its two forced writes: nodes give up early";
    if (p->transaction_count > 1 && disk_load(p, pool) >= 1)
        return "transactions arrive faster than a node can force its writes: lower arrival_rate or fsync";
    return NULL;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const char *words = doubtful_setting(&((const params *)params_)->commit, pool);
    return words != NULL && snprintf(text, size, "%s", words) > 0;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_atomic_commit_params *p = &((const params *)params_)->commit;
    (void)pool;
    return (double)p->transaction_count * (cost_of(p).messages + cost_of(p).writes + 2);
}

static const char *const theory_columns[] = {
    "success_ratio",        "messages", "forced_writes", "latency_mean", "doubt_time_mean",
    "blocked_transactions", NULL
};

/* Nothing fails, and no timer fires. */
static bool is_calm(const dlab_atomic_commit_params *p, const dlab_pool *pool)
{
    const dlab_network *n = &p->network;
    const double chances = p->crash_rate + p->partition_rate + p->step_crash + p->step_loss +
                           p->step_partition + n->loss + n->duplicate + n->reorder + n->corrupt +
                           p->hot_fraction;
    const double slow = dlab_distribution_quantile(&p->delay, pool, 1 - 1e-9) +
                        dlab_distribution_quantile(&p->fsync, pool, 1 - 1e-9);
    return chances == 0 && p->crash_step == AT_NONE && p->faults.count + n->links.count == 0 &&
           isinf(n->bandwidth) && (p->transaction_count == 1 || disk_load(p, pool) <= 0.5) &&
           fmin(p->timeout, p->drain_limit) > 20 * slow;
}

/* A single transaction blocks if its coordinator crashes between sending the prepare and the commit messages,
 * and stays down for several timeouts. NaN if anything else can go wrong. */
static double blocking_probability(const dlab_atomic_commit_params *p, const dlab_pool *pool)
{
    dlab_atomic_commit_params spared = *p;
    spared.crash_rate = 0;
    const double down = p->restart.kind < 0 ? INFINITY : dlab_distribution_quantile(&p->restart, pool, 1e-9);
    if (p->protocol > COMMIT_PRESUMED_ABORT || p->termination != ASKS_COORDINATOR || p->vote_no > 0 ||
        p->transaction_count > 1 || p->crash_role != CRASH_COORDINATOR || !is_calm(&spared, pool) ||
        fmin(down, p->drain_limit) < 3 * p->timeout ||
        dlab_distribution_variance(&p->delay, pool) + dlab_distribution_variance(&p->fsync, pool) > 0)
        return NAN;
    const double window =
        2 * (dlab_distribution_mean(&p->delay, pool) + dlab_distribution_mean(&p->fsync, pool));
    return -expm1(-p->crash_rate * window);
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_atomic_commit_params *p = &((const params *)params_)->commit;
    const cost c = cost_of(p);
    const double delay = dlab_distribution_mean(&p->delay, ctx->pool);
    const double fsync = dlab_distribution_mean(&p->fsync, ctx->pool);
    const bool calm = is_calm(p, ctx->pool), commits = calm && p->vote_no == 0;
    const bool even = commits && (p->transaction_count == 1 || fsync == 0) &&
                      dlab_distribution_variance(&p->fsync, ctx->pool) == 0 &&
                      dlab_distribution_variance(&p->delay, ctx->pool) == 0;
    /* An acceptor that knows the outcome ignores late votes. */
    const bool counted = commits && (p->protocol != COMMIT_PAXOS || p->thrifty || even);
    double all_yes = 1;
    for (int64_t i = 0; i < p->participants; i++) all_yes *= 1 - p->vote_no;
    dlab_explain_nan(ctx, "blocked_transactions",
                     "one transaction of two-phase commit with constant times, whose only fault is a "
                     "coordinator that crashes for several timeouts");
    dlab_assume(ctx, calm, NULL,
                "no faults, conflicts or limit on bandwidth, a disk load of at most 0.5, and a timeout far "
                "above the delays");
    dlab_assume(ctx, commits, NULL, "vote_no = 0");
    dlab_explain_nan(ctx, NULL,
                     "a constant delay and fsync, and no queue at the disks: one transaction, or fsync = 0");
    values[0] = calm ? all_yes : NAN;
    values[1] = counted ? c.messages * (double)p->transaction_count : NAN;
    values[2] = counted ? c.writes * (double)p->transaction_count : NAN;
    values[3] = even ? c.latency_delays * delay + c.latency_writes * fsync : NAN;
    values[4] = even ? c.doubt_delays * delay + c.doubt_writes * fsync : NAN;
    values[5] = blocking_probability(p, ctx->pool);
    return DLAB_OK;
}

static const dlab_recipe recipes[] = {
    { "prepare_not_forced", "strategy=breadth_first crashes=1 timeouts=0" },
    { "abort_after_yes_vote", "strategy=breadth_first crashes=0 timeouts=1" },
    { "decision_not_logged", "strategy=breadth_first crashes=1 timeouts=1" },
    { "protocol=paxos_commit", "crashes=0 timeouts=1" }, /* with a crash: over 17 million states */
    { NULL, NULL },
};

typedef struct searched {
    dlab_atomic_commit_rules rules;
    dlab_core core;
    dlab_request requests[2];
    dlab_subject target;
} searched;

/* Coordinator 0 may be asked to commit transactions on which all vote yes, or the last participant no. */
static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    enum { TRANSACTIONS_MAX = 4 };
    const params *all = params_;
    const dlab_atomic_commit_params *p = &all->commit;
    if (p->transaction_count > TRANSACTIONS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "transaction_count = %lld is too large to search; at most %d",
                         (long long)p->transaction_count, TRANSACTIONS_MAX);
    searched *s = dlab_arena_alloc(arena, 1, sizeof *s, err);
    if (s == NULL) return DLAB_ENOMEM;
    s->rules = dlab_atomic_commit_rules_of(p, planted(all));
    s->rules.numbers_itself = true;
    if (p->protocol != COMMIT_PAXOS) s->rules.coordinators = 1;
    s->core = dlab_atomic_commit_core(&s->rules);
    s->requests[0].b = p->hot_fraction > 0 ? COMMIT_HOT : 0;
    s->requests[1].b = s->requests[0].b | UINT64_C(1) << p->participants;
    s->target =
        (dlab_subject){ .core = &s->core,
                        .servers = s->core.nodes,
                        .linearizable = -1,
                        .requests = s->requests,
                        .operations_max = (uint32_t)p->transaction_count,
                        .requests_text =
                            "Each operation asks the coordinator to commit the next of `transaction_count` "
                            "transactions, in which the last participant may vote no if vote_no is above 0.",
                        .request_count = p->vote_no > 0 ? 2 : 1 };
    out->subject = &s->target;
    return DLAB_OK;
}

const dlab_model dlab_transactions_atomic_commit = {
    DLAB_DESCRIPTOR,
    .name = "transactions.atomic_commit",
    .headline = "x=participants y=success_ratio",
    .title = "Atomic commit: two phases, three phases, or consensus",
    .doc =
        "Coordinators get several databases to commit or abort each transaction together, by two-phase "
        "commit, three-phase commit or Paxos Commit. A participant that has voted yes keeps its locks until "
        "it knows the outcome, also across a restart. The model counts messages, forced writes, and blocked "
        "and inconsistent transactions. To try every crash point or partition, enumerate one transaction "
        "with "
        "step_crash or step_partition and fault_limit.",
    .leaves_out =
        "group commit, read-only participants, nested coordinators, the work before the prepare message, "
        "conflicts on more than one row, and backoff: in Paxos Commit all participants in doubt start a "
        "ballot "
        "after each timeout, which can overload the acceptors",
    .source =
        "Mohan, Lindsay and Obermarck, Transaction Management in the R* Distributed Database Management "
        "System (TODS 11(4), 1986); Skeen, Nonblocking Commit Protocols (SIGMOD 1981); Bernstein, Hadzilacos "
        "and Goodman, Concurrency Control and Recovery in Database Systems (1987), chapter 7; Gray and "
        "Lamport, Consensus on Transaction Commit (TODS 31(1), 2006)",
    .outputs = dlab_atomic_commit_tables,
    .bugs = bugs,
    .trace = &dlab_atomic_commit_schema,
    DLAB_THEORY,
    .check = check,
    .warn = warn,
    .steps = steps,
    .target = target,
    .small = "participants=2 transaction_count=1 operations=1 timeouts=2 crashes=1",
    .recipes = recipes,
};
