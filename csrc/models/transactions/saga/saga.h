/* A saga: a sequence of local transactions, each of which commits at once. If one is refused, compensations
 * undo the earlier ones in reverse order (Garcia-Molina and Salem, Sagas, 1987).
 *
 *     orchestrator -> service 1 -> orchestrator -> service 2 ...     orchestration
 *     caller -> service 1 -> service 2 -> ...                        choreography
 *
 * Each saga has a key, and each service a row for each key. A step adds 1 to its row. A service stores its
 * change, what it remembers of the saga and its outgoing message atomically.
 *
 * The rules are one step function without a clock (rules.c). The simulation drives it with times and
 * coins, an enumeration with every combination of these coins, and a search with every order of messages. */
#ifndef DISTLAB_TRANSACTIONS_SAGA_SAGA_H
#define DISTLAB_TRANSACTIONS_SAGA_SAGA_H
#include <distlab/faults.h>
#include <distlab/trace.h>
#include <distlab/vocabulary.h>

#include "components/retry/calls.h"

#define SAGA_STYLES(X) X(SAGA_ORCHESTRATION, "orchestration") X(SAGA_CHOREOGRAPHY, "choreography")
#define SAGA_LOGS(X) X(SAGA_NO_LOG, "none") X(SAGA_STEP_LOG, "step") X(SAGA_FULL_LOG, "full")
#define SAGA_UPDATES(X) X(SAGA_ADD, "add") X(SAGA_OVERWRITE, "overwrite") X(SAGA_RESTORE, "restore")
#define SAGA_GUARDS(X) X(SAGA_UNGUARDED, "none") X(SAGA_LOCK, "semantic_lock") X(SAGA_REREAD, "reread")
#define SAGA_NOTICES(X) \
    X(SAGA_SILENT, "none") X(SAGA_POLL, "poll") X(SAGA_CALLBACK, "callback") X(SAGA_BOTH, "both")
#define SAGA_CRASH_POINTS(X)           \
    X(SAGA_NO_CRASH, "none")           \
    X(SAGA_BEFORE_LOG, "before_log")   \
    X(SAGA_BEFORE_SEND, "before_send") \
    X(SAGA_WAITING, "waiting")
#define SAGA_INVARIANTS(X) \
    X(SAGA_ALL_OR_NONE, "all_or_none") X(SAGA_RIGHT_BALANCE, "right_balance") X(SAGA_ENDS, "saga_ends")

/* Parked: handed to an operator. Forgotten: the orchestrator has lost it. */
#define SAGA_PHASES(X)                       \
    X(SAGA_NEW, "new", "saga")               \
    X(SAGA_FORWARD, "running", "saga")       \
    X(SAGA_BACKWARD, "compensating", "saga") \
    X(SAGA_PARKED, "parked", "saga")         \
    X(SAGA_FORGOTTEN, "forgotten", "saga")   \
    X(SAGA_COMPLETED, "completed", "saga")   \
    X(SAGA_COMPENSATED, "compensated", "saga")

/* The messages: two to a service, six to the orchestrator, then one from and one to the caller. */
#define SAGA_MESSAGES(X)                          \
    X(SAGA_DO, "do", "saga", "step")              \
    X(SAGA_UNDO, "undo", "saga", "step")          \
    X(SAGA_DONE, "done", "saga", "step")          \
    X(SAGA_REFUSED, "refused", "saga", "step")    \
    X(SAGA_LATER, "try later", "saga", "step")    \
    X(SAGA_UNDONE, "undone", "saga", "step")      \
    X(SAGA_FAILED, "undo failed", "saga", "step") \
    X(SAGA_GAVE_UP, "gave up", "saga", "step")    \
    X(SAGA_ASK, "poll", "saga")                   \
    X(SAGA_RESULT, "result", "saga")

enum { SAGA_STYLES(DLAB_CODE) };
enum { SAGA_LOGS(DLAB_CODE) };
enum { SAGA_UPDATES(DLAB_CODE) };
enum { SAGA_GUARDS(DLAB_CODE) };
enum { SAGA_NOTICES(DLAB_CODE) };
enum { SAGA_CRASH_POINTS(DLAB_CODE) };
enum { SAGA_HOLDS, SAGA_INVARIANTS(DLAB_CODE) };
enum { SAGA_PHASES(DLAB_CODE) };
enum { SAGA_MESSAGES(DLAB_CODE) SAGA_START, SAGA_TIMER, SAGA_RECOVER };
enum { SAGA_TRACE_TABLE, SAGA_PROGRESS_TABLE, SAGA_FATES_TABLE, SAGA_EDGES_TABLE, SAGA_HISTORY_TABLE };
enum { SAGA_STEPS_MAX = 64 };

/* What can differ from step to step. */
typedef struct dlab_saga_step {
    dlab_distribution step_time;
    double step_failure, compensation_failure;
} dlab_saga_step;

typedef struct dlab_saga_params {
    int32_t style, persistence, update, isolation, notify;
    int64_t sagas, steps, services, pivot, keys, workers, retries, compensation_retries;
    int64_t cycle, event_limit, callback_retries, fault_limit;
    dlab_ref plan, faults;
    dlab_distribution step_time, delay, fsync, restart;
    double arrival_rate, step_failure, compensation_failure, retry_delay, timeout, watchdog;
    double cycle_probability, loss, duplicate, crash_rate, crash_at, step_crash;
    double poll_interval, callback_loss, caller_timeout, timer_jitter, drain_limit, progress_interval;
    int64_t recovery_limit;
    bool idempotent;
    int32_t retry;
} dlab_saga_params;

typedef struct dlab_saga_bugs {
    bool forward_order, undoes_twice, forgets_timers, undoes_unexecuted;
} dlab_saga_bugs;

typedef struct dlab_saga_metrics {
    dlab_ratio success_ratio, compensated_fraction, stuck_fraction, unanswered;
    dlab_histogram latency, completion_time, exposure, detection_time, resume_time, result_delay;
    int64_t stuck_sagas, parked, unnoticed, unfinished, torn, imbalance, misordered;
    int64_t dirty_reads, aborted_reads, conflicts, lock_waits, repeats, false_alarms;
    int64_t messages, log_writes, storms, couplings, possible_couplings, crashes, interrupted;
    dlab_ratio messages_per_saga, polls_per_saga, uninformed_fraction;
    double poll_rate, peak_rate;
    int32_t crash_point;
    dlab_violations invariants;
} dlab_saga_metrics;

typedef struct dlab_saga_progress {
    double time;
    int64_t open_sagas, queue_length;
    double message_rate, poll_rate, timer_rate;
} dlab_saga_progress;

typedef struct dlab_saga_fate {
    int64_t saga, key;
    int32_t state;
    double started_at, ended_at, known_at;
    int64_t effects;
} dlab_saga_fate;

typedef struct dlab_saga_edge {
    int64_t sender, receiver, messages;
} dlab_saga_edge;

/* A read or a write of a saga that is seen as one transaction. */
typedef struct dlab_saga_access {
    int64_t transaction;
    int32_t outcome, f;
    double call, ret;
    int64_t key, value;
} dlab_saga_access;

/* Expected values, in the order of SAGA_THEORIES; NaN where no closed form holds. */
#define SAGA_THEORIES                                                                                       \
    "success_ratio", "compensated_fraction", "stuck_fraction", "completion_time_mean", "messages_per_saga", \
        "polls_per_saga", "result_delay_mean", "uninformed_fraction"

extern const dlab_field dlab_saga_fields[], dlab_saga_metric_fields[];
extern const dlab_table dlab_saga_tables[], dlab_saga_plan_table;
extern const dlab_trace_schema dlab_saga_schema;

static inline uint32_t dlab_saga_steps(const dlab_saga_params *p)
{
    return p->plan.count > 0 ? p->plan.count : (uint32_t)p->steps;
}
static inline uint32_t dlab_saga_services(const dlab_saga_params *p)
{
    return p->services > 0 ? (uint32_t)p->services : dlab_saga_steps(p);
}

/* Step k, from 0. The blank cells of the plan in the pool are filled. */
static inline dlab_saga_step dlab_saga_step_of(const dlab_saga_params *p, const dlab_pool *pool, uint32_t k)
{
    if (p->plan.count == 0) return (dlab_saga_step){ p->step_time, p->step_failure, p->compensation_failure };
    return ((const dlab_saga_step *)pool->tables[p->plan.table].rows)[p->plan.first + k];
}

/* Do the parameters fit together? */
int dlab_saga_check(const dlab_saga_params *p, const dlab_pool *pool, dlab_error *err);

/* Start all sagas, wait until nothing is left to do, and audit the rows. */
int dlab_saga_run(const dlab_saga_params *p, dlab_saga_bugs bugs, dlab_saga_metrics *m, dlab_ctx *ctx);

/* The closed forms of SAGA_THEORIES. */
int dlab_saga_theory(const dlab_saga_params *p, double *values, dlab_ctx *ctx);

/* The same rules as a machine for a search. */
struct dlab_target;
int dlab_saga_target(const dlab_saga_params *p, dlab_saga_bugs bugs, struct dlab_target *out,
                     dlab_arena *arena, dlab_error *err);

#endif
