/* Does a transaction over several databases end the same way everywhere, and who waits while a node is down?
 * Two-phase commit in its three variants, three-phase commit and Paxos Commit run in a world that fails.
 *
 * The protocols, their assumptions and their sources are described in atomic_commit.h. Faults at each step
 * are coins (faults.c), so they can be enumerated, and the same steps can be searched. A search
 * lets any timer fire early, which three-phase commit does not survive. */
#include <math.h>
#include <stdio.h>

#include <distlab/cluster.h>
#include <distlab/guarantee.h>
#include <distlab/real.h>

#include "components/fault_timeline/speeds.h"
#include "engine/frame/overload.h"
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
    double duration;
} params;

typedef struct metrics {
    dlab_atomic_commit_metrics commit;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, commit, dlab_atomic_commit_fields),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "transaction_count", .group = "Load", .low = 0.1, .high = 100),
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

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_atomic_commit_params *p = &((const params *)params_)->commit;
    const double trip =
        2 * (dlab_distribution_mean(&p->delay, pool) + dlab_distribution_mean(&p->fsync, pool));
    if (p->timeout <= trip)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "timeout",
                        "timeout is not above a round trip with its two forced writes: nodes give up early");
    const dlab_queue_load queue = { .subject = "arrival_rate",
                                    .utilisation = dlab_atomic_commit_disk_load(p, pool) };
    if (p->transaction_count <= 1) return;
    dlab_warn_of_load(
        to, &queue,
        "transactions arrive faster than a node can force its writes: lower arrival_rate or fsync");
    if (p->faults.count > 0)
        dlab_warn_of_lasting_slowness(to, &queue, dlab_atomic_commit_slowed_disk_load(p, pool), "a disk");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_atomic_commit_params *p = &((const params *)params_)->commit;
    (void)pool;
    return dlab_atomic_commit_steps(p);
}

static const char *const theory_columns[] = {
    "success_ratio",        "messages", "forced_writes", "latency_mean", "doubt_time_mean",
    "blocked_transactions", NULL
};

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_atomic_commit_theory(&((const params *)params_)->commit, values, ctx);
}

static const dlab_recipe recipes[] = {
    { "prepare_not_forced", "strategy=breadth_first crashes=1 timeouts=0" },
    { "abort_after_yes_vote", "strategy=breadth_first crashes=0 timeouts=1" },
    { "decision_not_logged", "strategy=breadth_first crashes=1 timeouts=1" },
    { "protocol=paxos_commit", "crashes=0 timeouts=1" }, /* with a crash: over 17 million states */
    { NULL, NULL },
};

typedef struct search_target {
    dlab_atomic_commit_rules rules;
    dlab_core core;
    dlab_request requests[2];
    dlab_subject target;
} search_target;

/* The search asks coordinator 0 to commit transactions in which all participants vote yes, or the last one
 * votes no. */
static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    enum { TRANSACTIONS_MAX = 4 };
    const params *all = params_;
    const dlab_atomic_commit_params *p = &all->commit;
    if (p->transaction_count > TRANSACTIONS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "transaction_count = %lld is too large to search; at most %d",
                         (long long)p->transaction_count, TRANSACTIONS_MAX);
    search_target *s = dlab_arena_alloc(arena, 1, sizeof *s, err);
    if (s == NULL) return DLAB_ENOMEM;
    s->rules = dlab_atomic_commit_rules_of(p, planted(all));
    s->rules.numbers_itself = true;
    if (p->protocol != COMMIT_PAXOS) s->rules.coordinators = 1;
    s->core = dlab_atomic_commit_core(&s->rules);
    const uint64_t flags = p->hot_fraction > 0 ? COMMIT_HOT : 0;
    s->requests[0] = commit_request(flags);
    s->requests[1] = commit_request(flags | UINT64_C(1) << p->participants);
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

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("agreement|lock_kept", "protocol != three_phase"),
    DLAB_ASSUMES("*", "not faults.disk = lost"),
    DLAB_GUARANTEES_END,
};

#define STEP_FAULTS "crash_step != none or step_crash or step_loss or step_partition"
#define MAY_WAIT                                                                               \
    STEP_FAULTS " or faults or crash_rate or partition_rate or loss or corrupt or reorder or " \
                "bandwidth or links or hot_fraction or delay varies or fsync varies or "       \
                "timeout < 20*delay or timeout < 20*fsync or bug != none"
static const dlab_when varying[] = {
    DLAB_WHEN("inconsistent", "protocol = three_phase or faults or corrupt or bug != none"),
    DLAB_WHEN("inconsistent blocked_transactions timeouts", MAY_WAIT),
    DLAB_WHEN("unresolved unanswered", MAY_WAIT " or drain_limit < timeout"),
    DLAB_WHEN("crashes", "faults or crash_rate or crash_step != none or step_crash"),
    DLAB_WHEN("fault_node fault_peer cut_off", STEP_FAULTS),
    DLAB_WHEN_END,
};

const dlab_model dlab_transactions_atomic_commit = {
    DLAB_DESCRIPTOR,
    .name = "transactions.atomic_commit",
    .results_version = 1,
    .headline = "x=restart:2:60 y=doubt_time_mean by=protocol:two_phase|three_phase|paxos_commit "
                "crash_role=coordinator crash_step=send_commit transaction_count=20 reps=3",
    .essentials = "protocol participants crash_rate restart timeout vote_no",
    /* A node discards a corrupt message even without a checksum, so only the trace differs. */
    .conditions = DLAB_WHENS(DLAB_WHEN("checksum", "keep = trace")),
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", "crash_step != none")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency completion_time",
                                  .what = "transactions do not commit",
                                  .counted = "the others" }),
    .failures = "violations inconsistent unresolved blocked_transactions",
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
    .rules = DLAB_RULES(
        { .text = "Every transaction involves all participants." },
        { .text =
              "A node waits for each forced write; other records reach the disk with the next forced one." },
        { .text = "Transactions wait for the hot row in the order of arrival.", .when = "hot_fraction" },
        { .text = "A participant in doubt never decides on its own, however long it waits.",
          .when = "protocol != three_phase" },
        { .text = "A participant takes silence for a crash, even if the cause is a partition.",
          .when = "protocol = three_phase" }),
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
    .warn_all = warn,
    .steps = steps,
    .target = target,
    .small = "participants=2 transaction_count=1 vote_no=0.01 operations=1 timeouts=2 crashes=1",
    .recipes = recipes,
    .course = "series.arrival_rate|throughput series.in_doubt series.nodes_up",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("transaction_count", "arrival_rate"),
                                      DLAB_OTHER_MEANING("timeout")),
    .load = { .rates = "arrival_rate", .length = "transaction_count" },
};
