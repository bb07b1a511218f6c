/* What the files of the session model share. See model.c. */
#ifndef DISTLAB_CHECK_SESSION_INTERNAL_H
#define DISTLAB_CHECK_SESSION_INTERNAL_H
#include <distlab/client_watch.h>
#include <distlab/session.h>

#include "engine/checkers/replica_histories/replica_histories.h"

enum { HISTORY_TABLE, JUDGED_TABLE }; /* output tables */

typedef struct params {
    dlab_ref history;
    dlab_replica_store made;
    uint32_t guarantees;
    int32_t version_order;
    double staleness_bound;
    int64_t versions_bound;
    int32_t bug;
} params;

/* The table of a recorded history. */
extern const dlab_table dlab_check_session_event_table;

#define LEVELS(X)                              \
    X(LEVEL_NONE, "none")                      \
    X(LEVEL_SESSIONS, "session_guarantees")    \
    X(LEVEL_PRAM, "pram")                      \
    X(LEVEL_CAUSAL, "causal")                  \
    X(LEVEL_CONVERGENCE, "causal_convergence") \
    X(LEVEL_MEMORY, "causal_memory")
enum { LEVELS(DLAB_CODE) };

typedef struct metrics {
    dlab_ratio broken[DLAB_GUARANTEE_COUNT];
    int64_t violations;
    int32_t strongest;
    dlab_ratio stale_fraction;
    dlab_histogram staleness, versions_behind;
    dlab_ratio missed, false_alarms;
} metrics;

/* An operation of the history, with what the check says about it. */
typedef struct judged_row {
    int64_t operation, process;
    int32_t function;
    int64_t key;
    double value, time, staleness;
    int64_t versions_behind;
    uint32_t broken, witness;
} judged_row;

/* Can the generating store tell which reads the checker should find? */
static inline bool has_ground_truth(const params *p)
{
    enum { CELLS_MAX = 20000000 };
    return p->history.count == 0 && p->made.crash_fraction == 0 &&
           p->version_order != DLAB_VERSION_ORDER_SESSIONS &&
           (p->guarantees >> DLAB_GUARANTEE_CAUSAL & 1) != 0 && p->made.ops * p->made.clients <= CELLS_MAX;
}

/* Compute the metrics and tables of one run. */
int dlab_check_session_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_check_session_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
