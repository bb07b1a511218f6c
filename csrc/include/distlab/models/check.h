/* The models of the family "check" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_CHECK_H
#define DISTLAB_MODELS_CHECK_H
#include <distlab/sweep.h>

/* clang-format off */

/* check.isolation: Which anomalies an isolation level lets through */
enum {
    DLAB_CHECK_ISOLATION_GENERATOR_LIST_APPEND = 0, DLAB_CHECK_ISOLATION_GENERATOR_REGISTER = 1,
};
enum {
    DLAB_CHECK_ISOLATION_STORE_READ_UNCOMMITTED = 0, DLAB_CHECK_ISOLATION_STORE_READ_COMMITTED = 1,
    DLAB_CHECK_ISOLATION_STORE_MONOTONIC_ATOMIC_VIEW = 2, DLAB_CHECK_ISOLATION_STORE_READ_ATOMIC = 3,
    DLAB_CHECK_ISOLATION_STORE_CAUSAL = 4, DLAB_CHECK_ISOLATION_STORE_CONSISTENT_VIEW = 5,
    DLAB_CHECK_ISOLATION_STORE_PARALLEL_SNAPSHOT_ISOLATION = 6, DLAB_CHECK_ISOLATION_STORE_PREFIX = 7,
    DLAB_CHECK_ISOLATION_STORE_REPEATABLE_READ = 8, DLAB_CHECK_ISOLATION_STORE_SNAPSHOT_ISOLATION = 9,
    DLAB_CHECK_ISOLATION_STORE_STRONG_SESSION_SNAPSHOT_ISOLATION = 10,
    DLAB_CHECK_ISOLATION_STORE_STRONG_SNAPSHOT_ISOLATION = 11, DLAB_CHECK_ISOLATION_STORE_SERIALIZABLE = 12,
    DLAB_CHECK_ISOLATION_STORE_STRONG_SESSION_SERIALIZABLE = 13,
    DLAB_CHECK_ISOLATION_STORE_STRICT_SERIALIZABLE = 14,
};
enum {
    DLAB_CHECK_ISOLATION_PLANTED_G0 = 1 << 0, DLAB_CHECK_ISOLATION_PLANTED_G1C = 1 << 1,
    DLAB_CHECK_ISOLATION_PLANTED_G_SINGLE = 1 << 2, DLAB_CHECK_ISOLATION_PLANTED_G_NONADJACENT = 1 << 3,
    DLAB_CHECK_ISOLATION_PLANTED_G2_ITEM = 1 << 4, DLAB_CHECK_ISOLATION_PLANTED_G2 = 1 << 5,
    DLAB_CHECK_ISOLATION_PLANTED_G0_PROCESS = 1 << 6, DLAB_CHECK_ISOLATION_PLANTED_G1C_PROCESS = 1 << 7,
    DLAB_CHECK_ISOLATION_PLANTED_G_SINGLE_PROCESS = 1 << 8,
    DLAB_CHECK_ISOLATION_PLANTED_G_NONADJACENT_PROCESS = 1 << 9,
    DLAB_CHECK_ISOLATION_PLANTED_G2_ITEM_PROCESS = 1 << 10, DLAB_CHECK_ISOLATION_PLANTED_G2_PROCESS = 1 << 11,
    DLAB_CHECK_ISOLATION_PLANTED_G0_REALTIME = 1 << 12, DLAB_CHECK_ISOLATION_PLANTED_G1C_REALTIME = 1 << 13,
    DLAB_CHECK_ISOLATION_PLANTED_G_SINGLE_REALTIME = 1 << 14,
    DLAB_CHECK_ISOLATION_PLANTED_G_NONADJACENT_REALTIME = 1 << 15,
    DLAB_CHECK_ISOLATION_PLANTED_G2_ITEM_REALTIME = 1 << 16,
    DLAB_CHECK_ISOLATION_PLANTED_G2_REALTIME = 1 << 17, DLAB_CHECK_ISOLATION_PLANTED_G1A = 1 << 18,
    DLAB_CHECK_ISOLATION_PLANTED_G1B = 1 << 19, DLAB_CHECK_ISOLATION_PLANTED_LOST_UPDATE = 1 << 20,
    DLAB_CHECK_ISOLATION_PLANTED_INTERNAL = 1 << 21,
    DLAB_CHECK_ISOLATION_PLANTED_NON_REPEATABLE_READ = 1 << 22,
    DLAB_CHECK_ISOLATION_PLANTED_FRACTURED_READ = 1 << 23,
    DLAB_CHECK_ISOLATION_PLANTED_DIRTY_UPDATE = 1 << 24,
    DLAB_CHECK_ISOLATION_PLANTED_DUPLICATE_ELEMENTS = 1 << 25,
    DLAB_CHECK_ISOLATION_PLANTED_INCOMPATIBLE_ORDER = 1 << 26,
    DLAB_CHECK_ISOLATION_PLANTED_FUTURE_READ = 1 << 27,
    DLAB_CHECK_ISOLATION_PLANTED_CYCLIC_VERSIONS = 1 << 28,
    DLAB_CHECK_ISOLATION_PLANTED_UNWRITTEN_VALUE = 1 << 29,
};
enum {
    DLAB_CHECK_ISOLATION_LEVEL_READ_UNCOMMITTED = 0, DLAB_CHECK_ISOLATION_LEVEL_READ_COMMITTED = 1,
    DLAB_CHECK_ISOLATION_LEVEL_MONOTONIC_ATOMIC_VIEW = 2, DLAB_CHECK_ISOLATION_LEVEL_READ_ATOMIC = 3,
    DLAB_CHECK_ISOLATION_LEVEL_CAUSAL = 4, DLAB_CHECK_ISOLATION_LEVEL_CONSISTENT_VIEW = 5,
    DLAB_CHECK_ISOLATION_LEVEL_PARALLEL_SNAPSHOT_ISOLATION = 6, DLAB_CHECK_ISOLATION_LEVEL_PREFIX = 7,
    DLAB_CHECK_ISOLATION_LEVEL_REPEATABLE_READ = 8, DLAB_CHECK_ISOLATION_LEVEL_SNAPSHOT_ISOLATION = 9,
    DLAB_CHECK_ISOLATION_LEVEL_STRONG_SESSION_SNAPSHOT_ISOLATION = 10,
    DLAB_CHECK_ISOLATION_LEVEL_STRONG_SNAPSHOT_ISOLATION = 11, DLAB_CHECK_ISOLATION_LEVEL_SERIALIZABLE = 12,
    DLAB_CHECK_ISOLATION_LEVEL_STRONG_SESSION_SERIALIZABLE = 13,
    DLAB_CHECK_ISOLATION_LEVEL_STRICT_SERIALIZABLE = 14,
};
enum {
    DLAB_CHECK_ISOLATION_BUG_NONE = 0, DLAB_CHECK_ISOLATION_BUG_NO_RW_EDGES = 1,
};
typedef struct dlab_check_isolation_params {
    /* A recorded history, in the form of the output table history; in Python also dl.table(h) of any
     * History of transactions, such as run.history. None: one is made up. */
    dlab_ref history;
    /* Type of the keys. A read of a list shows the order of its writes; for registers it is searched. */
    int32_t generator;
    /* Isolation level that the made-up store keeps. */
    int32_t store;
    /* [1 .. 1e+07] Number of transactions. */
    int64_t transaction_count;
    /* [1 .. 10000] Number of clients; each has one transaction open at a time. */
    int64_t clients;
    /* [1 .. 1e+06] Number of keys in use at a time. A fresh list replaces one after 32 appends. */
    int64_t keys;
    /* [1 .. 1000] Largest number of steps of a transaction; the number is uniform from 1. */
    int64_t max_ops;
    /* [0 .. 1] Share of the steps that read. */
    double read_fraction;
    /* [0 .. 1] Share of the steps that select by a predicate or insert a row. */
    double predicate_fraction;
    /* [0 .. 1] Share of the transactions that abort on their own. */
    double fail_fraction;
    /* [0 .. 1] Share of the transactions whose outcome stays unknown. */
    double crash_fraction;
    /* Anomalies of which a textbook case is added. */
    uint32_t planted;
    /* Isolation level that the history is held against. */
    int32_t level;
    /* Whether cycles and levels that depend on real time are checked. */
    bool realtime;
    /* [2 .. 256] Length up to which cycles are counted. Verdicts take cycles of any length into account. */
    int64_t max_cycle;
    /* [1 .. 1e+15, 0: off] Steps of each of the two searches for one level, after which its verdict is
     * unknown. None: 2e7 plus 200 for each read and write, and four times that for the second search. */
    int64_t search_steps;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_check_isolation_params;
_Static_assert(sizeof(dlab_check_isolation_params) == 128, "dlab_check_isolation_params");
typedef struct dlab_check_isolation_metrics {
    /* [0 .. 1] Share of the histories that satisfy `level`. */
    dlab_ratio passed;
    /* [0 .. 1] Share of the histories whose verdict on `level` is unknown. */
    dlab_ratio undecided;
    /* Strongest level that the history satisfies; of several, the last in this list. */
    int32_t strongest;
    /* [0 .. inf] Cases of all anomalies together. One that was neither found nor ruled out is NaN in its
     * own column. */
    double anomalies;
    /* [0 .. inf] Cases of G0: a cycle of ww edges. */
    double g0;
    /* [0 .. inf] Cases of G1c: a cycle of ww and wr edges. */
    double g1c;
    /* [0 .. inf] Cases of G-single: a cycle with exactly one rw edge. */
    double g_single;
    /* [0 .. inf] Cases of G-nonadjacent: a cycle with several rw edges, no two of them in a row. */
    double g_nonadjacent;
    /* [0 .. inf] Cases of G2-item: a cycle with two rw edges in a row. */
    double g2_item;
    /* [0 .. inf] Cases of G2: a cycle with two rw edges in a row and a predicate read. */
    double g2;
    /* [0 .. inf] Cases of G0-process: a cycle of ww edges, closed by the order of a session. */
    double g0_process;
    /* [0 .. inf] Cases of G1c-process: a cycle of ww and wr edges, closed by the order of a session. */
    double g1c_process;
    /* [0 .. inf] Cases of G-single-process: a cycle with exactly one rw edge, closed by the order of a
     * session. */
    double g_single_process;
    /* [0 .. inf] Cases of G-nonadjacent-process: a cycle with several rw edges, no two of them in a row,
     * closed by the order of a session. */
    double g_nonadjacent_process;
    /* [0 .. inf] Cases of G2-item-process: a cycle with two rw edges in a row, closed by the order of a
     * session. */
    double g2_item_process;
    /* [0 .. inf] Cases of G2-process: a cycle with two rw edges in a row and a predicate read, closed by
     * the order of a session. */
    double g2_process;
    /* [0 .. inf] Cases of G0-realtime: a cycle of ww edges, closed by real time. */
    double g0_realtime;
    /* [0 .. inf] Cases of G1c-realtime: a cycle of ww and wr edges, closed by real time. */
    double g1c_realtime;
    /* [0 .. inf] Cases of G-single-realtime: a cycle with exactly one rw edge, closed by real time. */
    double g_single_realtime;
    /* [0 .. inf] Cases of G-nonadjacent-realtime: a cycle with several rw edges, no two of them in a row,
     * closed by real time. */
    double g_nonadjacent_realtime;
    /* [0 .. inf] Cases of G2-item-realtime: a cycle with two rw edges in a row, closed by real time. */
    double g2_item_realtime;
    /* [0 .. inf] Cases of G2-realtime: a cycle with two rw edges in a row and a predicate read, closed by
     * real time. */
    double g2_realtime;
    /* [0 .. inf] Cases of G1a: a read of what an aborted transaction wrote. */
    double g1a;
    /* [0 .. inf] Cases of G1b: a read of a version that its writer went on to change. */
    double g1b;
    /* [0 .. inf] Cases of lost-update: two transactions read the same version and both wrote. */
    double lost_update;
    /* [0 .. inf] Cases of internal: a read that contradicts the transaction's own writes. */
    double internal;
    /* [0 .. inf] Cases of non-repeatable-read: a transaction read two versions of one key. */
    double non_repeatable_read;
    /* [0 .. inf] Cases of fractured-read: a transaction saw one write of another and missed its write to
     * another key. */
    double fractured_read;
    /* [0 .. inf] Cases of dirty-update: a committed write on top of an aborted one. */
    double dirty_update;
    /* [0 .. inf] Cases of duplicate-elements: a read that holds an element twice. */
    double duplicate_elements;
    /* [0 .. inf] Cases of incompatible-order: two reads of a list, neither a prefix of the other. */
    double incompatible_order;
    /* [0 .. inf] Cases of future-read: a read of what the same transaction wrote later. */
    double future_read;
    /* [0 .. inf] Cases of cyclic-versions: a version of a key that precedes itself. */
    double cyclic_versions;
    /* [0 .. inf] Cases of unwritten-value: a read of a value that nobody wrote. */
    double unwritten_value;
    /* [0 .. inf] Transactions in the cycle that refutes `level`; NaN: there is none. */
    double cycle_length;
    /* [0 .. 9e+15] Transactions that committed. */
    int64_t committed;
    /* [0 .. 9e+15] Pairs of transactions with a ww, wr or rw edge between them. */
    int64_t dependencies;
    /* [0 .. 1] Share of the levels that the made-up store keeps and that fail the check. */
    dlab_ratio false_alarms;
    /* [0 .. 1] Share of the levels that a planted anomaly breaks and that pass the check. */
    dlab_ratio missed;
    /* [0 .. 1] Share of the verdicts that differ from trying every order; for up to 6 made-up
     * transactions. */
    dlab_ratio disagreements;
} dlab_check_isolation_metrics;
_Static_assert(sizeof(dlab_check_isolation_metrics) == 360, "dlab_check_isolation_metrics");
typedef struct dlab_check_isolation_history_row {
    /* [0 .. 1e+15] Number of the event: the start or end of a transaction. */
    int64_t event;
    /* [s, 0 .. 1e+09] Time of the event. */
    double time;
    /* [0 .. 1e+15] Process that runs the transaction. */
    int64_t process;
    /* invoke: a transaction starts; ok: it has committed; fail: it was aborted; info: unknown. */
    int32_t type;
    /* [0 .. 1e+09] Number of the step in its transaction. */
    int64_t step;
    /* What the step does. The row of an invoke has none. */
    int32_t f;
    /* [0 .. 1e+15] List, register or predicate. */
    int64_t key;
    /* [0 .. 1e+15] A value that was written or seen; 0: none. A list takes a row for each. */
    int64_t value;
} dlab_check_isolation_history_row;
_Static_assert(sizeof(dlab_check_isolation_history_row) == 64, "dlab_check_isolation_history_row");
typedef struct dlab_check_isolation_levels_row {
    /* Isolation level. */
    int32_t level;
    /* Whether the history was shown to satisfy it. */
    bool verdict;
    /* The answer behind `verdict`. */
    int32_t verdict_code;
    /* Anomaly that refutes it. */
    int32_t anomaly;
} dlab_check_isolation_levels_row;
_Static_assert(sizeof(dlab_check_isolation_levels_row) == 16, "dlab_check_isolation_levels_row");
typedef struct dlab_check_isolation_cycles_row {
    /* Anomaly that the cycle shows. */
    int32_t anomaly;
    /* [0 .. 9e+15] Transaction that must come first, numbered by its start. */
    int64_t earlier;
    /* [0 .. 9e+15] Transaction that must come after it. */
    int64_t later;
    /* Kind of the dependency. */
    int32_t kind;
    /* [-1 .. inf] Key that it is about; -1: none. */
    int64_t key;
} dlab_check_isolation_cycles_row;
_Static_assert(sizeof(dlab_check_isolation_cycles_row) == 40, "dlab_check_isolation_cycles_row");
typedef struct dlab_check_isolation_history_cell {
    /* [0 .. 1e+15] Number of the event: the start or end of a transaction. */
    int64_t event;
    /* [s, 0 .. 1e+09] Time of the event. */
    double time;
    /* [0 .. 1e+15] Process that runs the transaction. */
    int64_t process;
    /* invoke: a transaction starts; ok: it has committed; fail: it was aborted; info: unknown. */
    int32_t type;
    /* [0 .. 1e+09] Number of the step in its transaction. */
    int64_t step;
    /* What the step does. The row of an invoke has none. */
    int32_t f;
    /* [0 .. 1e+15] List, register or predicate. */
    int64_t key;
    /* [0 .. 1e+15] A value that was written or seen; 0: none. A list takes a row for each. */
    int64_t value;
} dlab_check_isolation_history_cell;
_Static_assert(sizeof(dlab_check_isolation_history_cell) == 64, "dlab_check_isolation_history_cell");
extern const dlab_model dlab_check_isolation;

/* check.linearizability: A linearizability checker on generated histories */
enum {
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_REGISTER = 0, DLAB_CHECK_LINEARIZABILITY_GENERATOR_CAS_REGISTER = 1,
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_MULTI_REGISTER = 2,
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_KEY_VALUE = 3, DLAB_CHECK_LINEARIZABILITY_GENERATOR_SET = 4,
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_QUEUE = 5, DLAB_CHECK_LINEARIZABILITY_GENERATOR_STACK = 6,
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_COUNTER = 7, DLAB_CHECK_LINEARIZABILITY_GENERATOR_MUTEX = 8,
    DLAB_CHECK_LINEARIZABILITY_GENERATOR_LIST_APPEND = 9,
};
enum {
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_AS_GENERATED = 0,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_REGISTER = 1,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_CAS_REGISTER = 2,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_MULTI_REGISTER = 3,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_KEY_VALUE = 4, DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_SET = 5,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_QUEUE = 6, DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_STACK = 7,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_COUNTER = 8, DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_MUTEX = 9,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_LIST_APPEND = 10,
    DLAB_CHECK_LINEARIZABILITY_SPECIFICATION_USER = 11,
};
enum {
    DLAB_CHECK_LINEARIZABILITY_CRITERION_LINEARIZABILITY = 0,
    DLAB_CHECK_LINEARIZABILITY_CRITERION_SEQUENTIAL = 1,
};
enum {
    DLAB_CHECK_LINEARIZABILITY_FAIL_SEMANTICS_NEVER = 0,
    DLAB_CHECK_LINEARIZABILITY_FAIL_SEMANTICS_MISMATCH = 1,
    DLAB_CHECK_LINEARIZABILITY_FAIL_SEMANTICS_MAYBE = 2,
};
enum {
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_WINDOW = 1 << 0,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_READS = 1 << 1,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_EQUAL = 1 << 2,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_EARLIEST = 1 << 3,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_FEWER = 1 << 4,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_OUTLOOK = 1 << 5,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_UNIQUE = 1 << 6,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_KEYS = 1 << 7,
    DLAB_CHECK_LINEARIZABILITY_SWITCHED_OFF_LINES = 1 << 8,
};
enum {
    DLAB_CHECK_LINEARIZABILITY_BUG_NONE = 0, DLAB_CHECK_LINEARIZABILITY_BUG_UNKNOWN_TREATED_AS_FAILED = 1,
    DLAB_CHECK_LINEARIZABILITY_BUG_REAL_TIME_IGNORED = 2,
    DLAB_CHECK_LINEARIZABILITY_BUG_WRITE_TAKEN_AS_READ = 3,
};
typedef struct dlab_check_linearizability_params {
    /* Type of the objects that clients use. */
    int32_t generator;
    /* [1 .. 100000] Number of operations. */
    int64_t ops;
    /* [1 .. 10000] Number of clients; each has one operation open at a time. */
    int64_t clients;
    /* [1 .. 10000] Number of objects; each operation picks one uniformly. */
    int64_t keys;
    /* [1 .. 1e+06, 0: off] Number of distinct values written. None: each value is written once. */
    int64_t values;
    /* [0 .. 1] Share of operations that read. */
    double read_fraction;
    /* [0 .. 1] Share of operations that never return; half of them take effect. */
    double crash_fraction;
    /* [0 .. 1] Share of operations with a defect: a stale read, a lost update, an element handed out
     * twice, a lock given to two clients. */
    double bug_rate;
    /* [0 .. 1000] Mean pause between a reply and the next call, in mean durations of an operation. */
    double idle_ratio;
    /* Specification of the objects; as_generated: that of the generator's type. */
    int32_t specification;
    /* linearizability: the order keeps real time; sequential: only the order of each process. */
    int32_t criterion;
    /* What a failed operation tells. never: it had no effect; mismatch: it also saw the reason, such as
     * another value or a held lock; maybe: nothing, it may have had an effect. */
    int32_t fail_semantics;
    /* [1 .. 1e+12] Number of states after which the verdict is unknown. */
    int64_t states_max;
    /* Whether to find and shrink the shortest failing window of a wrong history. */
    bool explain;
    /* Search shortcuts that are switched off; the verdict stays the same, the work grows. */
    uint32_t switched_off;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_check_linearizability_params;
_Static_assert(sizeof(dlab_check_linearizability_params) == 112, "dlab_check_linearizability_params");
typedef struct dlab_check_linearizability_metrics {
    /* [0 .. 1] Share of the histories that pass; an undecided one does not. */
    dlab_ratio linearizable;
    /* [0 .. 1] Share of histories whose verdict is unknown. */
    dlab_ratio undecided;
    /* [0 .. 1] Share of histories without a defect that are rejected. */
    dlab_ratio false_alarms;
    /* [0 .. 1] Share of histories proven wrong by a stale read that are accepted; measured for registers
     * whose values are written once. */
    dlab_ratio missed;
    /* [0 .. inf] States explored, including those for the explanation. */
    int64_t states;
    /* [0 .. inf] States remembered as dead ends, 24 bytes each. */
    int64_t dead_states;
    /* [byte, 0 .. inf] Peak memory of the check. */
    int64_t peak_memory;
    /* [0 .. inf] Largest number of operations of one object that were open at once and got a reply. */
    int64_t open_ops;
    /* [0 .. inf] Number of planted defects. */
    int64_t planted;
    /* [0 .. inf] Operations in the shortest failing window; NaN if the history passes. */
    double window_ops;
    /* [0 .. inf] Operations left after shrinking it; NaN if the history passes. */
    double shrunk_ops;
    /* [0 .. 1] Share of histories without a defect that look wrong if each operation is taken to happen at
     * its reply, among those that are decided within states_max. */
    dlab_ratio misread;
    /* [0 .. 1] The same share, under the name that it has in the models of stores. */
    dlab_ratio is_linearizable;
} dlab_check_linearizability_metrics;
_Static_assert(sizeof(dlab_check_linearizability_metrics) == 152, "dlab_check_linearizability_metrics");
typedef struct dlab_check_linearizability_history_row {
    /* [0 .. inf] Number of the operation, in the order of calls. */
    int64_t operation;
    /* [0 .. inf] Process that called; a client that gets no reply continues under a new number. */
    int64_t process;
    /* Function that was called. */
    int32_t function;
    /* [-1 .. inf] Number of the object; -1: several. */
    int64_t key;
    /* Argument: a number, or the length of a list or text; NaN: none. */
    double argument;
    /* Result, in the same form. */
    double result;
    /* [s, 0 .. inf] Time of the call. */
    double call;
    /* [s, 0 .. inf] Time of the reply; NaN: never. */
    double answer;
    /* How the operation ended; info: unknown. */
    int32_t outcome;
    /* [-1 .. inf] Position in the order that was found; -1: none. */
    int64_t place;
    /* Part in the shortest failing window. */
    int32_t role;
} dlab_check_linearizability_history_row;
_Static_assert(sizeof(dlab_check_linearizability_history_row) == 88, "dlab_check_linearizability_history_row");
extern const dlab_model dlab_check_linearizability;

/* check.session: What users of a replicated store see: session guarantees and causal consistency */
enum {
    DLAB_CHECK_SESSION_ROUTING_STICKY = 0, DLAB_CHECK_SESSION_ROUTING_ANY = 1,
};
enum {
    DLAB_CHECK_SESSION_DELIVERY_ARRIVAL = 0, DLAB_CHECK_SESSION_DELIVERY_SESSION_ORDER = 1,
    DLAB_CHECK_SESSION_DELIVERY_CAUSAL = 2,
};
enum {
    DLAB_CHECK_SESSION_GUARANTEES_READ_YOUR_WRITES = 1 << 0,
    DLAB_CHECK_SESSION_GUARANTEES_MONOTONIC_READS = 1 << 1,
    DLAB_CHECK_SESSION_GUARANTEES_MONOTONIC_WRITES = 1 << 2,
    DLAB_CHECK_SESSION_GUARANTEES_WRITES_FOLLOW_READS = 1 << 3, DLAB_CHECK_SESSION_GUARANTEES_PRAM = 1 << 4,
    DLAB_CHECK_SESSION_GUARANTEES_CAUSAL = 1 << 5, DLAB_CHECK_SESSION_GUARANTEES_CAUSAL_CONVERGENCE = 1 << 6,
    DLAB_CHECK_SESSION_GUARANTEES_CAUSAL_MEMORY = 1 << 7,
    DLAB_CHECK_SESSION_GUARANTEES_BOUNDED_STALENESS = 1 << 8,
    DLAB_CHECK_SESSION_GUARANTEES_CONVERGENCE = 1 << 9,
};
enum {
    DLAB_CHECK_SESSION_VERSION_ORDER_REAL_TIME = 0, DLAB_CHECK_SESSION_VERSION_ORDER_SESSIONS = 1,
    DLAB_CHECK_SESSION_VERSION_ORDER_VALUES = 2,
};
enum {
    DLAB_CHECK_SESSION_BUG_NONE = 0, DLAB_CHECK_SESSION_BUG_ORDER_WITHIN_KEY_ONLY = 1,
};
typedef struct dlab_check_session_params {
    /* A recorded history, as stores keep it in their output table history. None: one is made up. */
    dlab_ref history;
    /* [1 .. 20] Number of sites; each has a copy of all keys. */
    int64_t sites;
    /* [1 .. 1000] Number of clients. */
    int64_t clients;
    /* [1 .. 10000] Number of keys; each operation picks one uniformly. */
    int64_t keys;
    /* [1 .. 1e+06] Number of operations. */
    int64_t ops;
    /* [0 .. 1] Share of operations that read. */
    double read_fraction;
    /* [0 .. 1] Share of operations that never return; half of them take effect. */
    double crash_fraction;
    /* [0 .. 1] Probability that a write never reaches another site. */
    double loss;
    /* [s, 0 .. 1e+06] Pause of a client between two operations. */
    dlab_distribution think_time;
    /* [s, 0 .. 1e+06] Time until a write reaches another site. */
    dlab_distribution delay;
    /* sticky: a client stays with one site; any: each operation goes to a random one. */
    int32_t routing;
    /* When a site applies a write from another one. arrival: at once; session_order: after the earlier
     * writes of the same client; causal: after everything that its client had seen. */
    int32_t delivery;
    /* Guarantees that the history is held against. */
    uint32_t guarantees;
    /* How to tell the older of two values. real_time: it was there before the other one was asked for;
     * sessions: the same process wrote it earlier; values: it is the smaller number. */
    int32_t version_order;
    /* [s, 0 .. 1e+06] For how long a read may return a value that was replaced; copies must agree after
     * this time. */
    double staleness_bound;
    /* [1 .. 1e+09, 0: off] How many newer values a read may miss. */
    int64_t versions_bound;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_check_session_params;
_Static_assert(sizeof(dlab_check_session_params) == 224, "dlab_check_session_params");
typedef struct dlab_check_session_metrics {
    /* [0 .. 1] Share of the operations concerned that break the guarantee that a session's reads show its
     * earlier writes, or newer ones. */
    dlab_ratio read_your_writes;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that a session's reads never go
     * back to an older value. */
    dlab_ratio monotonic_reads;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that whoever sees a write also
     * sees its session's earlier writes. */
    dlab_ratio monotonic_writes;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that whoever sees a write also
     * sees what its session had read. */
    dlab_ratio writes_follow_reads;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that each process sees the
     * writes of every session in their order. */
    dlab_ratio pram;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that no read returns a value
     * that something it depends on had replaced. */
    dlab_ratio causal;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that causality holds, and all
     * agree on one order of the writes. */
    dlab_ratio causal_convergence;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that causality holds, and each
     * process sees one order of the writes. */
    dlab_ratio causal_memory;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that no read is older than the
     * bounds allow. */
    dlab_ratio bounded_staleness;
    /* [0 .. 1] Share of the operations concerned that break the guarantee that some time after the last
     * write, all reads of a key return the same value. */
    dlab_ratio convergence;
    /* [0 .. 9e+15] Number of operations that break any of the guarantees. */
    int64_t violations;
    /* Strongest level that no operation breaks: none, session_guarantees, pram, causal, causal_convergence
     * or causal_memory. */
    int32_t strongest;
    /* [0 .. 1] Share of reads that return a value which was certainly replaced before. */
    dlab_ratio stale_fraction;
    /* [s, 0 .. inf] Time since the value that a read returned was replaced; 0 for the newest value. */
    dlab_histogram staleness;
    /* [0 .. inf] Number of newer values that a read missed. */
    dlab_histogram versions_behind;
    /* [0 .. 1] Share of reads that broke causality in the made-up store and pass the check. */
    dlab_ratio missed;
    /* [0 .. 1] Share of reads that kept causality in the made-up store and fail the check. */
    dlab_ratio false_alarms;
} dlab_check_session_metrics;
_Static_assert(sizeof(dlab_check_session_metrics) == 384, "dlab_check_session_metrics");
typedef struct dlab_check_session_history_row {
    /* [s, 0 .. inf] Time of the event. */
    double time;
    /* [-1 .. inf] Process that runs the operation. A client whose operation has an unknown outcome goes on
     * as a new process. */
    int64_t process;
    /* What happened to the operation. */
    int32_t type;
    /* Kind of operation. */
    int32_t f;
    /* [-1 .. inf] Register it is about. */
    int64_t key;
    /* [-1 .. inf] Value written or read; -1: unknown. Registers begin at 0. */
    int64_t value;
    /* [-1 .. inf] Value that a cas replaces; -1: it is no cas. */
    int64_t expected;
} dlab_check_session_history_row;
_Static_assert(sizeof(dlab_check_session_history_row) == 48, "dlab_check_session_history_row");
typedef struct dlab_check_session_judged_row {
    /* [0 .. inf] Number of the operation, in the order of calls. */
    int64_t operation;
    /* [0 .. inf] Process that called it. */
    int64_t process;
    /* Function that was called. */
    int32_t function;
    /* [-1 .. inf] Key it is about; -1: several. */
    int64_t key;
    /* [0 .. inf] Value written or read; NaN: none, or no number. */
    double value;
    /* [s, 0 .. inf] Time of the call. */
    double time;
    /* [s, 0 .. inf] Time since the value that a read returned was replaced; NaN: no read. */
    double staleness;
    /* [-1 .. inf] Number of newer values missed; -1: no read. */
    int64_t versions_behind;
    /* Guarantees that the operation breaks. */
    uint32_t broken;
    /* Guarantees of whose first violation it is a part. */
    uint32_t witness;
} dlab_check_session_judged_row;
_Static_assert(sizeof(dlab_check_session_judged_row) == 72, "dlab_check_session_judged_row");
typedef struct dlab_check_session_history_cell {
    /* [s, 0 .. 1e+09] Time of the event. */
    double time;
    /* [0 .. 1e+15] Process that runs the operation. */
    int64_t process;
    /* What happened to the operation. */
    int32_t type;
    /* Kind of operation. */
    int32_t f;
    /* [0 .. 1e+15] Key it is about. */
    int64_t key;
    /* [0 .. 1e+15, -1: off] Value written or read; 0: the initial value. */
    int64_t value;
    /* [0 .. 1e+15, -1: off] Value that a cas replaces. */
    int64_t expected;
} dlab_check_session_history_cell;
_Static_assert(sizeof(dlab_check_session_history_cell) == 48, "dlab_check_session_history_cell");
extern const dlab_model dlab_check_session;

#endif
