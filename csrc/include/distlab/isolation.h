/* How well were transactions isolated from each other? A history is searched for the anomalies of Adya
 * (thesis, MIT 1999), with dependencies inferred as by Kingsbury and Alvaro (Elle, VLDB 2020), and held
 * against the axioms of each level (Cerone et al., CONCUR 2015; Biswas and Enea, OOPSLA 2019).
 *
 * A transaction is an operation `txn` whose value is a list of steps [f key value]; a plain read, write or
 * append is a transaction of one step. Each value is written to a key once. A key is one of three kinds:
 *
 *     list       [append k v]   [r k [v ...]]        a read shows the order of the versions; nil: empty
 *     register   [w k v]        [r k v]              the order of the versions is searched for
 *     predicate  [insert p v]   [select p [v ...]]   for phantoms; the order of the rows means nothing
 *
 * The key p names a condition, such as "on call on Monday". [insert p v] records a write that changes which
 * rows match p, under an id v of its own; that may also be an update or a delete. [select p ...] lists the
 * ids of all such changes that the query saw. Two inserts do not conflict with each other. The two names are
 * ordinary texts of the history (dlab_history_intern).
 *
 * A transaction of unknown outcome counts as committed if a committed one read what it wrote (not at
 * read_uncommitted, where that proves nothing). Its own reads are ignored. In real time, it follows the
 * transactions that ended before it began, but precedes no other. A session is what one process does.
 *
 *     dlab_isolation_options options = { .levels = 1u << DLAB_ISOLATION_SERIALIZABLE };
 *     dlab_isolation_result found;
 *     if (dlab_check_transactions(&history, &options, memory, &found, err) == DLAB_OK) {
 *         found.level[DLAB_ISOLATION_SERIALIZABLE].verdict ...
 *         dlab_isolation_result_free(&found);
 *     } */
#ifndef DISTLAB_ISOLATION_H
#define DISTLAB_ISOLATION_H
#include <distlab/check.h>

/* X(CODE, name, axiom). From read_committed on, each level asks for one order of the committed transactions
 * in which every key gets its versions, and in which every read returns a version of an earlier transaction,
 * followed by the reader's own writes. The axiom says which version. No level implies a later one. */
#define DLAB_ISOLATION_LEVELS(X)                                                                            \
    X(READ_UNCOMMITTED, "read_uncommitted", "all keys get their versions in one order of the transactions") \
    X(READ_COMMITTED, "read_committed", "a read returns any committed version")                             \
    X(MONOTONIC_ATOMIC_VIEW, "monotonic_atomic_view",                                                       \
      "after reading one write of a transaction, a reader sees all of them")                                \
    X(READ_ATOMIC, "read_atomic", "a reader sees all writes of a transaction or none")                      \
    X(CAUSAL, "causal", "a transaction sees its session's past and all that those it sees had seen")        \
    X(CONSISTENT_VIEW, "consistent_view",                                                                   \
      "a transaction sees the earlier writers of the keys it writes and all that those it sees had seen")   \
    X(PARALLEL_SNAPSHOT_ISOLATION, "parallel_snapshot_isolation",                                           \
      "causal, and a transaction sees the earlier writers of the keys it writes")                           \
    X(PREFIX, "prefix", "a transaction sees a prefix of the order that includes its session's past")        \
    X(REPEATABLE_READ, "repeatable_read", "reads of keys, but not of predicates, see all earlier writes")   \
    X(SNAPSHOT_ISOLATION, "snapshot_isolation",                                                             \
      "a transaction sees a prefix of the order that includes the earlier writers of the keys it writes")   \
    X(STRONG_SESSION_SNAPSHOT_ISOLATION, "strong_session_snapshot_isolation",                               \
      "snapshot isolation, and the snapshot includes the session's past")                                   \
    X(STRONG_SNAPSHOT_ISOLATION, "strong_snapshot_isolation",                                               \
      "snapshot isolation, and the snapshot includes all that had ended before the transaction began")      \
    X(SERIALIZABLE, "serializable", "every read sees all earlier writes")                                   \
    X(STRONG_SESSION_SERIALIZABLE, "strong_session_serializable",                                           \
      "serializable in an order that keeps the order of each session")                                      \
    X(STRICT_SERIALIZABLE, "strict_serializable", "serializable in an order that keeps real time")

enum {
#define X(code, name, axiom) DLAB_ISOLATION_##code,
    DLAB_ISOLATION_LEVELS(X)
#undef X
        DLAB_ISOLATION_COUNT
};
enum { DLAB_ALL_ISOLATION_LEVELS = (1 << DLAB_ISOLATION_COUNT) - 1 };

/* X(CODE, name as a field, name in the literature, what it is). A cycle visits no transaction twice. Where
 * two transactions depend on each other in several ways, the first of ww, wr and rw counts. */
#define DLAB_CYCLE_ANOMALIES(X, CODE, name, label, also)                                          \
    X(G0##CODE, "g0" name, "G0" label, "a cycle of ww edges" also)                                \
    X(G1C##CODE, "g1c" name, "G1c" label, "a cycle of ww and wr edges" also)                      \
    X(G_SINGLE##CODE, "g_single" name, "G-single" label, "a cycle with exactly one rw edge" also) \
    X(G_NONADJACENT##CODE, "g_nonadjacent" name, "G-nonadjacent" label,                           \
      "a cycle with several rw edges, no two of them in a row" also)                              \
    X(G2_ITEM##CODE, "g2_item" name, "G2-item" label, "a cycle with two rw edges in a row" also)  \
    X(G2##CODE, "g2" name, "G2" label, "a cycle with two rw edges in a row and a predicate read" also)

/* The cycles come first: shape + DLAB_CYCLE_SHAPES * (0: plain, 1: process, 2: realtime). A -process or
 * -realtime cycle is reported where it tells more: if no cycle of its shape or an earlier one exists without
 * that order and none of an earlier shape with it, or as the witness against a level. */
#define DLAB_ANOMALIES(X)                                                                                   \
    DLAB_CYCLE_ANOMALIES(X, , "", "", "")                                                                   \
    DLAB_CYCLE_ANOMALIES(X, _PROCESS, "_process", "-process", ", closed by the order of a session")         \
    DLAB_CYCLE_ANOMALIES(X, _REALTIME, "_realtime", "-realtime", ", closed by real time")                   \
    X(G1A, "g1a", "G1a", "a read of what an aborted transaction wrote")                                     \
    X(G1B, "g1b", "G1b", "a read of a version that its writer went on to change")                           \
    X(LOST_UPDATE, "lost_update", "lost-update", "two transactions read the same version and both wrote")   \
    X(INTERNAL, "internal", "internal", "a read that contradicts the transaction's own writes")             \
    X(NON_REPEATABLE_READ, "non_repeatable_read", "non-repeatable-read",                                    \
      "a transaction read two versions of one key")                                                         \
    X(FRACTURED_READ, "fractured_read", "fractured-read",                                                   \
      "a transaction saw one write of another and missed its write to another key")                         \
    X(DIRTY_UPDATE, "dirty_update", "dirty-update", "a committed write on top of an aborted one")           \
    X(DUPLICATE_ELEMENTS, "duplicate_elements", "duplicate-elements", "a read that holds an element twice") \
    X(INCOMPATIBLE_ORDER, "incompatible_order", "incompatible-order",                                       \
      "two reads of a list, neither a prefix of the other")                                                 \
    X(FUTURE_READ, "future_read", "future-read", "a read of what the same transaction wrote later")         \
    X(CYCLIC_VERSIONS, "cyclic_versions", "cyclic-versions", "a version of a key that precedes itself")     \
    X(UNWRITTEN_VALUE, "unwritten_value", "unwritten-value", "a read of a value that nobody wrote")

enum {
#define X(code, name, label, meaning) DLAB_ANOMALY_##code,
    DLAB_ANOMALIES(X)
#undef X
        DLAB_ANOMALY_COUNT
};
enum { DLAB_CYCLE_SHAPES = 6, DLAB_NO_ANOMALY = -1 };

/* Why `from` comes before `to`, and what the two values of a dlab_dependency are. */
#define DLAB_DEPENDENCIES(X)                                                                    \
    X(WW, "ww")                     /* from wrote `value`, to wrote the later `other_value` */  \
    X(WR, "wr")                     /* from wrote `value`, to read it: `other_value` in full */ \
    X(PROCESS, "process")           /* one process ran from, then to; no key */                 \
    X(REALTIME, "realtime")         /* from ended before to began; no key */                    \
    X(RW, "rw")                     /* from read `value`, and missed `other_value` of to */     \
    X(PREDICATE_RW, "predicate_rw") /* from selected `value`, and missed `other_value` of to */

enum {
#define X(code, name) DLAB_DEPENDENCY_##code,
    DLAB_DEPENDENCIES(X)
#undef X
};

/* Transactions are places in the history (dlab_history_at); values belong to the history. */
typedef struct dlab_dependency {
    uint32_t from, to;
    int32_t kind; /* DLAB_DEPENDENCY_* */
    dlab_value key, value, other_value;
} dlab_dependency;

/* One case of an anomaly. Cycles and fractured reads are `edges`, each ending where the next begins. Of the
 * others, `transaction` read `value` from `key`; `other` and `other_value` are the second party: the writer
 * and its write (G1a, G1b, dirty update, internal, future read), the other reader and its read (lost update,
 * incompatible order, non-repeatable read), the element at fault (duplicate, unwritten). For cyclic
 * versions, `transaction` wrote `value` after `other_value`, which is also the later version. */
typedef struct dlab_isolation_witness {
    int32_t anomaly;             /* DLAB_ANOMALY_*, or DLAB_NO_ANOMALY */
    uint32_t transaction, other; /* DLAB_NO_EVENT: there is none */
    dlab_value key, value, other_value;
    const dlab_dependency *edges;
    uint32_t count;
    /* True if the history leaves the order of some versions open, and the search has shown that every order
     * breaks the level. The witness is then the anomaly of one of these orders. That anomaly counts as found,
     * unless a level that holds with another order forbids it. */
    bool assumed;
} dlab_isolation_witness;

/* Planted defects of the checker itself. NO_RW_EDGES: what a read missed is ignored. */
#define DLAB_ISOLATION_BUGS(X) \
    X(NONE, "none")            \
    X(NO_RW_EDGES, "no_rw_edges")

enum {
#define X(code, name) DLAB_ISOLATION_BUG_##code,
    DLAB_ISOLATION_BUGS(X)
#undef X
};

typedef struct dlab_isolation_options {
    /* Bits 1 << DLAB_ISOLATION_*; 0: all. Sessions and real time are looked at if one of them needs it. */
    uint32_t levels;
    int32_t fail_semantics, bug; /* DLAB_FAIL_MAYBE: a failed transaction may have committed */
    dlab_value initial;          /* what a register holds at first, besides nil */
    uint32_t max_cycle;          /* cycles are counted up to this length; verdicts ignore it; 0: 8 */
    /* The most steps of each of the two searches for one level; beyond them the verdict is unknown. 0: for
     * the first search, 2e7 plus 200 for each read and write, and four times that for the second. */
    uint64_t steps_max;
    /* Optional. It is called now and then with the number of steps since its last call. If it returns true,
     * the check ends with DLAB_ESTOP. */
    bool (*poll)(void *arg, uint64_t steps);
    void *poll_arg;
} dlab_isolation_options;

typedef struct dlab_isolation_verdict {
    int32_t verdict;                /* DLAB_VERDICT_*; unknown: out of steps, or not asked for nor implied */
    bool holds;                     /* the verdict is yes */
    dlab_isolation_witness witness; /* if the verdict is no */
} dlab_isolation_verdict;

typedef struct dlab_anomaly_result {
    /* Cases found; 0: none. Of plain cycles: transactions that are the last of a short one, a lower bound
     * where there are very many. Of -process and -realtime cycles: 1. */
    uint64_t count;
    dlab_isolation_witness witness; /* the shortest cycle found, or the first case */
} dlab_anomaly_result;

typedef struct dlab_isolation_result {
    dlab_isolation_verdict level[DLAB_ISOLATION_COUNT];
    dlab_anomaly_result anomaly[DLAB_ANOMALY_COUNT];
    uint32_t passed, failed, strongest; /* sets of levels; strongest: passed, and implied by no other */
    uint32_t found, undecided;          /* sets of anomalies; undecided: neither found nor ruled out */
    uint32_t committed, aborted, unknown, keys; /* unknown: no outcome, and nobody read its writes */
    uint64_t edges, steps;                      /* pairs of dependent transactions; work done */
    uint32_t *involved; /* by transaction: the anomalies that were counted at it or have it as a witness */
    size_t count;       /* transactions */
    dlab_arena arena;   /* owns `involved` and the edges */
} dlab_isolation_result;

/* Judge a complete history. Nonzero if it cannot be judged: an unknown step, a key of two kinds, a value
 * that is written to a key twice, or more than 1e8 pairs of a select and an insert of its predicate. */
int dlab_check_transactions(const dlab_history *history, const dlab_isolation_options *options,
                            dlab_memory *memory, dlab_isolation_result *result, dlab_error *err);
void dlab_isolation_result_free(dlab_isolation_result *result);

/* The levels that a level implies, itself included, as a set. */
uint32_t dlab_isolation_implied(int level);

/* The anomalies that always break a level, as a set. Some cases of others may break it too: repeatable_read
 * allows G-single and G-nonadjacent only over a predicate, and causal and prefix forbid some of them. */
uint32_t dlab_isolation_forbidden(int level);

/* One edge as a sentence, and a witness as a few; transaction k is called Tk. They return the length that the
 * whole text has, as snprintf does. */
int dlab_dependency_explain(const dlab_history *history, const dlab_dependency *edge, char *text,
                            size_t size);
int dlab_isolation_explain(const dlab_history *history, const dlab_isolation_witness *witness, char *text,
                           size_t size);

/* Decide the levels by their definition: try every order of the transactions, and both outcomes of those
 * whose outcome is unknown. *passed is the set of levels whose axioms one of these satisfies. Only the
 * options fail_semantics, initial and poll apply. These constants limit the transactions that may have
 * committed, and their steps. */
enum { DLAB_ISOLATION_ORACLE_MAX = 8, DLAB_ISOLATION_ORACLE_STEPS = 256 };
int dlab_isolation_oracle(const dlab_history *history, const dlab_isolation_options *options,
                          uint32_t *passed, dlab_error *err);

/* Generated histories: clients use a multi-version store that keeps the isolation level `level`. */
#define DLAB_TRANSACTION_KINDS(X) \
    X(LIST_APPEND, "list_append") \
    X(REGISTER, "register")

enum {
#define X(code, name) DLAB_TRANSACTIONS_##code,
    DLAB_TRANSACTION_KINDS(X)
#undef X
};

typedef struct dlab_transaction_generator {
    int32_t kind, level;                 /* DLAB_TRANSACTIONS_*, DLAB_ISOLATION_* */
    int64_t transactions, clients, keys; /* keys: in use at one time */
    int64_t min_ops, max_ops;            /* steps of a transaction, drawn uniformly */
    int64_t writes_per_key;              /* then a fresh key takes its place; 0: 32, for registers no limit */
    double read_fraction;                /* of the steps */
    double predicate_fraction;           /* of the steps: select and insert */
    double abort_rate, crash_rate;       /* shares that abort on their own, and whose outcome stays unknown */
    /* A set of anomalies: a textbook case of each is added, with keys and processes of its own. Those that
     * registers cannot show use lists. */
    uint32_t planted;
    bool (*poll)(void *arg, uint64_t steps); /* as in the options */
    void *poll_arg;
} dlab_transaction_generator;

/* Fill an open, empty history and complete it. */
int dlab_generate_transactions(const dlab_transaction_generator *generator, dlab_rng *rng,
                               dlab_history *history, dlab_error *err);

#endif
