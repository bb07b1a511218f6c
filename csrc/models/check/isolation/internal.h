/* What the files of the isolation model share. See model.c. */
#ifndef DISTLAB_CHECK_ISOLATION_INTERNAL_H
#define DISTLAB_CHECK_ISOLATION_INTERNAL_H
#include <distlab/vocabulary.h>

#include "engine/checkers/isolation/script.h"

enum { HISTORY_TABLE, LEVELS_TABLE, CYCLES_TABLE }; /* output tables */

typedef struct params {
    dlab_ref history;
    int32_t generator, store;
    int64_t transaction_count, clients, keys, max_ops;
    double read_fraction, predicate_fraction, fail_fraction, crash_fraction;
    uint32_t planted;
    int32_t level;
    bool realtime;
    int64_t max_cycle, search_steps;
    int32_t bug;
} params;

/* One value of one step of an event. */
typedef struct history_row {
    int64_t event;
    double time;
    int64_t process;
    int32_t type;
    int64_t step;
    int32_t f;
    int64_t key, value;
} history_row;

#define STEPS(X) \
    X(NO_STEP, "none") X(READ, "r") X(APPEND, "append") X(SELECT, "select") X(INSERT, "insert") X(WRITE, "w")
enum { STEPS(DLAB_CODE) };

extern const char *const dlab_check_isolation_step_names[];
extern const dlab_table dlab_check_isolation_history_table;

typedef struct metrics {
    dlab_ratio passed, undecided;
    int32_t strongest;
    double anomalies, found[DLAB_ANOMALY_COUNT];
    double cycle_length;
    int64_t committed, dependencies;
    dlab_ratio false_alarms, missed, disagreements;
} metrics;

typedef struct levels_row {
    int32_t level;
    bool verdict;
    int32_t verdict_code, anomaly;
} levels_row;

typedef struct cycles_row {
    int32_t anomaly;
    int64_t earlier, later;
    int32_t kind;
    int64_t key;
} cycles_row;

static inline uint32_t levels_asked(const params *p)
{
    const uint32_t timed =
        1u << DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION | 1u << DLAB_ISOLATION_STRICT_SERIALIZABLE;
    return DLAB_ALL_ISOLATION_LEVELS & ~(p->realtime ? 0 : timed);
}

/* The levels that the generated history is known to satisfy. */
static inline uint32_t levels_kept(const params *p)
{
    return p->history.count > 0 || p->planted != 0 ? 0 : dlab_isolation_implied(p->store) & levels_asked(p);
}

/* The levels that the planted anomalies violate. */
static inline uint32_t levels_broken(const params *p)
{
    uint32_t levels = 0;
    for (int k = 0; k < DLAB_ISOLATION_COUNT && p->history.count == 0; k++)
        if (dlab_isolation_forbidden(k) & p->planted) levels |= 1u << k;
    return levels & levels_asked(p);
}

/* Is the history small enough to try every order? */
static inline bool is_small(const params *p)
{
    return p->history.count == 0 && p->planted == 0 && p->transaction_count <= 6 &&
           p->transaction_count * p->max_ops <= DLAB_ISOLATION_ORACLE_STEPS;
}

/* Compute the metrics and tables of one run. */
int dlab_check_isolation_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_check_isolation_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
