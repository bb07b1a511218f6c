/* The drivers of the database in database.h (clients with a random workload, and scripts), and the checking
 * of their histories. */
#ifndef DISTLAB_TRANSACTIONS_ENGINE_ENGINE_H
#define DISTLAB_TRANSACTIONS_ENGINE_ENGINE_H
#include <distlab/isolation.h>

#include "components/retry/calls.h"
#include "models/transactions/engine/database.h"

typedef struct dlab_engine_workload {
    int64_t transaction_count, concurrency, ops;
    double read_fraction, modify_fraction;
    bool for_update;
    double scan_fraction;
    int64_t scan_keys;
    double long_fraction;
    int64_t long_ops;
    double long_read_fraction;
    int64_t keys;
    double zipf, hot_fraction;
    int64_t hot_keys;
    dlab_distribution service;
    int64_t workers;
    dlab_distribution fsync, delay, think_time;
    int64_t max_attempts;
    dlab_distribution backoff;
    double backoff_max;
    int32_t retry;
} dlab_engine_workload;

/* X(metric, anomaly of the checker, label, what is counted). */
#define ENGINE_ANOMALIES(X)                                                                     \
    X(g0, G0, "Write cycles, G0", "Write cycles (G0): transactions that overwrote each other.") \
    X(g1a, G1A, "Aborted reads, G1a", "Aborted reads (G1a): reads of what was rolled back.")    \
    X(g1b, G1B, "Intermediate reads, G1b",                                                      \
      "Intermediate reads (G1b): reads of a version that its writer went on to change.")        \
    X(g1c, G1C, "Circular information flow, G1c",                                               \
      "Circular information flow (G1c): transactions that each saw a write of the other.")      \
    X(g_single, G_SINGLE, "Cycles of class G-single",                                           \
      "Cycles with one missed write (G-single), such as read skew.")                            \
    X(g_nonadjacent, G_NONADJACENT, "Long forks, G-nonadjacent",                                \
      "Cycles with several missed writes, no two in a row (long fork).")                        \
    X(g2_item, G2_ITEM, "Write skew, G2-item",                                                  \
      "Write skew (G2-item): cycles with two missed writes in a row.")                          \
    X(g2, G2, "Phantom write skew, G2",                                                         \
      "Write skew through a phantom (G2): one of the missed writes is an insert into a range.") \
    X(lost_update, LOST_UPDATE, "Lost updates",                                                 \
      "Lost updates: writes over a version newer than the one read before.")                    \
    X(non_repeatable_read, NON_REPEATABLE_READ, "Non-repeatable reads",                         \
      "Transactions that read two versions of one row.")                                        \
    X(fractured_read, FRACTURED_READ, "Fractured reads",                                        \
      "Transactions that saw one write of another and missed a second.")

#define ENGINE_INVARIANTS(X) X(ISOLATION, "isolation")
enum { INVARIANT_NONE, ENGINE_INVARIANTS(DLAB_INVARIANT_CODE) };

typedef struct dlab_engine_metrics {
    double throughput;
    dlab_histogram latency, long_latency, lock_wait;
    dlab_ratio success_ratio, long_success_ratio, unanswered, wait_fraction, abort_fraction;
    int64_t committed, aborts, deadlocks, lock_timeouts, prevention_aborts, write_conflicts,
        validation_aborts, timestamp_aborts, uncertainty_restarts;
    dlab_ratio false_aborts, stale_fraction, serializable, strict_serializable;
    double anomalies;
#define X(name, code, label, doc) double name;
    ENGINE_ANOMALIES(X)
#undef X
    int64_t interleavings, conflict_serializable, admitted, anomalous;
    dlab_violations invariants;
} dlab_engine_metrics;

enum { SCRIPT_SESSIONS = 9, SCRIPT_ROWS = 26, SCRIPT_STEPS = DLAB_TEXT_BYTES - 1, SCRIPT_ORDERS = 1000000 };

typedef struct dlab_script_step {
    dlab_db_statement statement;
    uint32_t session;
} dlab_script_step;

typedef struct dlab_script {
    dlab_script_step steps[SCRIPT_STEPS];
    uint32_t count;
    double orders; /* number of interleavings */
} dlab_script;

enum { ENGINE_HISTORY, ENGINE_ATTEMPTS, ENGINE_INTERLEAVINGS, ENGINE_SERIES };

typedef struct dlab_engine_sample {
    double time;
    dlab_ratio throughput, latency, abort_fraction;
    int64_t queue_length, nodes_up;
} dlab_engine_sample;

typedef struct dlab_step_row {
    int64_t event;
    double time;
    int64_t process;
    int32_t type;
    int64_t step;
    int32_t f;
    dlab_string key;
    int64_t value;
} dlab_step_row;

#define ENGINE_STEPS(X)  \
    X(STEP_NONE, "none") \
    X(STEP_READ, "r") X(STEP_APPEND, "append") X(STEP_SELECT, "select") X(STEP_INSERT, "insert")
enum { ENGINE_STEPS(DLAB_CODE) STEP_COUNT };

typedef struct dlab_attempt_row {
    int64_t process;
    double start, end;
    int32_t outcome;
    int64_t reads, writes;
} dlab_attempt_row;

typedef struct dlab_interleaving_row {
    dlab_string order;
    bool conflict_serializable;
    int64_t committed, aborts, waits;
    uint32_t anomalies; /* bits in the order of ENGINE_ANOMALIES, then one for any other */
} dlab_interleaving_row;

extern const dlab_field dlab_db_fields[], dlab_db_product_fields[], dlab_engine_workload_fields[],
    dlab_engine_metric_fields[];
extern const dlab_table dlab_engine_tables[];

/* Open the database and run the workload, or the script, to the end. A script also checks its histories. */
int dlab_engine_run_clients(dlab_db *db, const dlab_engine_workload *p, dlab_ref faults, double interval,
                            dlab_engine_metrics *m);
int dlab_engine_run_script(dlab_db *db, const dlab_script *script, bool every_order, dlab_engine_metrics *m);

int dlab_script_read(const char *text, dlab_script *script, dlab_error *err);

/* The ranges that can be read: those of a script, or else all aligned blocks of `block` rows (0: none). */
typedef struct dlab_engine_ranges {
    const dlab_script *script;
    uint32_t block;
} dlab_engine_ranges;

/* Fill an open, empty history with the attempts of a database in which none is under way. */
int dlab_engine_history(const dlab_db *db, dlab_engine_ranges ranges, dlab_history *history);

/* Add the outcomes of the attempts to the metrics. */
void dlab_engine_count(const dlab_db *db, dlab_engine_metrics *m);
/* Check the history and add its anomalies to the metrics. `found` receives their classes as bits. */
int dlab_engine_check(const dlab_db *db, dlab_engine_ranges ranges, dlab_engine_metrics *m, uint32_t *found);
/* Fill the output tables `history` and `attempts`. */
int dlab_engine_emit(const dlab_db *db, dlab_engine_ranges ranges);

#endif
