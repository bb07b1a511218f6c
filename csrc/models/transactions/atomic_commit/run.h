/* A simulation of atomic commit: arrivals of transactions, faults and measurements. */
#ifndef DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_RUN_H
#define DISTLAB_TRANSACTIONS_ATOMIC_COMMIT_RUN_H
#include <distlab/world.h>

#include "engine/scene/scene.h"
#include "engine/sim/readings.h"
#include "models/transactions/atomic_commit/atomic_commit.h"

/* The steps before which a fault can happen: forced writes in the order of their tickets, then messages. */
#define COMMIT_POINTS(X)                   \
    X(AT_NONE, "none")                     \
    X(AT_LOG_COLLECTING, "log_collecting") \
    X(AT_LOG_PREPARE, "log_prepare")       \
    X(AT_LOG_PRECOMMIT, "log_precommit")   \
    X(AT_LOG_COMMIT, "log_commit")         \
    X(AT_LOG_ABORT, "log_abort")           \
    X(AT_LOG_PROMISE, "log_promise")       \
    X(AT_LOG_ACCEPT, "log_accept")         \
    X(AT_PREPARE, "send_prepare")          \
    X(AT_YES, "send_yes")                  \
    X(AT_NO, "send_no")                    \
    X(AT_PRECOMMIT, "send_precommit")      \
    X(AT_READY, "send_ready")              \
    X(AT_COMMIT, "send_commit")            \
    X(AT_ABORT, "send_abort")              \
    X(AT_ACK, "send_ack")                  \
    X(AT_INQUIRY, "send_inquiry")          \
    X(AT_TAKEOVER, "send_takeover")        \
    X(AT_STATE, "send_state")              \
    X(AT_BALLOT, "send_ballot")            \
    X(AT_PROMISE, "send_promise")          \
    X(AT_REFUSAL, "send_refusal")          \
    X(AT_PROPOSAL, "send_proposal")        \
    X(AT_ACCEPTED, "send_accepted")
enum { COMMIT_POINTS(DLAB_CODE) };
_Static_assert((int)AT_LOG_ACCEPT == (int)LOG_ACCEPTANCE && AT_ACCEPTED - AT_PREPARE == MESSAGE_ACCEPTED,
               "a point for each record and each message");

#define COMMIT_VICTIMS(X) \
    X(CRASH_ANY, "any") X(CRASH_COORDINATOR, "coordinator") X(CRASH_PARTICIPANT, "participant")
enum { COMMIT_VICTIMS(DLAB_CODE) };

enum { COIN_VOTE = DLAB_COIN_OWN, COIN_CRASH, COIN_LOSS, COIN_SPLIT, COIN_SIDE };
enum { COMMIT_TRACE, COMMIT_TIMELINE, COMMIT_SERIES, COMMIT_INTERVALS = 100 };
enum { EVENT_ARRIVAL = DLAB_EVENT_MODEL, EVENT_MEND };

/* EVENT_MEND ends the partition with this number, which cut off this set of nodes. */
static inline uint64_t event_members(const dlab_event *e) { return e->a; }
static inline uint64_t event_split(const dlab_event *e) { return e->b; }

typedef struct dlab_atomic_commit_params {
    int32_t protocol, termination;
    int64_t participants, coordinators;
    bool thrifty;
    double timeout;
    dlab_distribution fsync;
    int64_t transaction_count;
    double arrival_rate, vote_no, hot_fraction, drain_limit;
    dlab_distribution delay;
    int32_t ordering;
    dlab_network network; /* its own delay and ordering are replaced by the two above */
    int32_t crash_role, crash_step;
    double crash_time, crash_rate, partition_rate, step_crash, step_loss, step_partition;
    int64_t fault_limit;
    dlab_distribution restart, partition;
    dlab_ref faults;
    double interval;
} dlab_atomic_commit_params;

typedef struct dlab_atomic_commit_metrics {
    dlab_ratio success_ratio, unanswered;
    int64_t committed, aborts, inconsistent, blocked_transactions, unresolved;
    double throughput, in_doubt, hot_outage;
    dlab_histogram latency, completion_time, doubt_time, lock_time;
    int64_t messages, forced_writes, crashes;
    int32_t crash_point;
    int64_t fault_node, fault_peer, cut_off, timeouts;
} dlab_atomic_commit_metrics;

typedef struct dlab_atomic_commit_interval {
    double time, throughput, hot_throughput, in_doubt;
} dlab_atomic_commit_interval;

typedef struct dlab_atomic_commit_series_row {
    double time;
    dlab_ratio arrival_rate, throughput, in_doubt, nodes_up;
} dlab_atomic_commit_series_row;

extern const dlab_field dlab_atomic_commit_fields[], dlab_atomic_commit_metric_fields[];
extern const dlab_table dlab_atomic_commit_tables[];

/* The measurements of one transaction. */
typedef struct commit_monitor {
    int64_t arrived;
    uint32_t stalled; /* 1 + the number of repairs before it was last blocked; 0: never */
    bool hot, vetoed, committed, aborted, ended;
} commit_monitor;

/* When one participant locked its rows for a transaction, and when it came into doubt: ns + 1; 0: it has
 * not. */
typedef struct commit_part {
    int64_t locked, doubted;
} commit_part;

typedef struct commit_run {
    dlab_atomic_commit_rules rules;
    const dlab_atomic_commit_params *p;
    dlab_atomic_commit_metrics *m;
    dlab_ctx *ctx;
    dlab_core protocol;
    dlab_world world;
    commit_monitor *monitors;
    commit_part *parts;
    dlab_rng arrivals, votes, rows, coins, repairs;
    dlab_sampler restart, partition;
    uint64_t tosses, splits;
    uint32_t locks[COMMIT_PARTICIPANTS_MAX + 1]; /* for a scene: transactions in doubt, by node */
    int64_t faults, doubts;
    int64_t measured_until, measured_commits; /* ns: the last arrival, unless it is the only one */
    uint32_t arrived, closed, repaired;
    bool planned_done;
    int64_t last_arrival, last_hot_commit, longest_gap; /* ns */
    /* Times in ns, for the transactions that need the hot row and get no vote against them: the first arrival
     * since the last hot commit (0: none), the last abort and the last arrival. */
    int64_t first_hot_wait, last_hot_abort, last_hot_arrival;
    double doubt_area, interval;           /* s */
    dlab_atomic_commit_interval *timeline; /* NULL if the table is not requested */
    dlab_readings series;
} commit_run;

/* The core's config in a simulation. The protocol's own functions read only the rules at its start. */
typedef struct commit_config {
    dlab_atomic_commit_rules rules;
    commit_run *run;
} commit_config;

dlab_atomic_commit_rules dlab_atomic_commit_rules_of(const dlab_atomic_commit_params *p,
                                                     dlab_atomic_commit_bugs bugs);
int dlab_atomic_commit_run(const dlab_atomic_commit_params *p, dlab_atomic_commit_bugs bugs,
                           dlab_atomic_commit_metrics *m, dlab_violations *violations, dlab_ctx *ctx);

/* Inject crashes, losses and partitions between the outputs of a step. */
void dlab_atomic_commit_inject(commit_run *s, uint32_t node, dlab_outputs *out);

/* Cut these nodes off from the others (by = 1), or mend that (-1). */
int dlab_atomic_commit_cut(commit_run *s, uint64_t members, int by);

/* Record for a scene: a node's log; that a participant comes into doubt (by = 1) or leaves it (-1); and the
 * beginning of the latest partition at a step, or the end of one. */
void dlab_atomic_commit_show(const dlab_core *core, const dlab_shown *node);
DLAB_SCENE_CALL void dlab_atomic_commit_show_doubt(commit_run *s, uint32_t node, uint32_t id, int by);
DLAB_SCENE_CALL void dlab_atomic_commit_show_split(const commit_run *s, uint64_t members);
DLAB_SCENE_CALL void dlab_atomic_commit_show_mend(const commit_run *s, uint64_t split);

/* Write the fault rows for crash_rate and partition_rate, and return their number, which is at most nodes +
 * 1. */
size_t dlab_atomic_commit_fault_rows(const commit_run *s, dlab_fault_row *rows);

/* The utilisation of the busiest disk by forced writes, if nothing fails. */
double dlab_atomic_commit_disk_load(const dlab_atomic_commit_params *p, const dlab_pool *pool);

/* The utilisation of the busiest disk under the slow faults that last until the run ends. */
double dlab_atomic_commit_slowed_disk_load(const dlab_atomic_commit_params *p, const dlab_pool *pool);

/* An estimate of the steps that a run takes. */
double dlab_atomic_commit_steps(const dlab_atomic_commit_params *p);

/* The expected values of the model's theory_columns; NaN where no closed form holds. */
int dlab_atomic_commit_theory(const dlab_atomic_commit_params *p, double *values, dlab_ctx *ctx);

#endif
