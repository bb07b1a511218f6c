/* What do users of a store see? A history of reads and writes is held against the session guarantees
 * (Terry et al., PDIS 1994), against PRAM and causal consistency (Bouajjani et al., POPL 2017), against
 * bounds of staleness and for convergence.
 *
 * A session is what one process does. It is judged by the values that it read, so each value must be written
 * to a key only once. A history does not show which of two values is newer, so `version_order` says how to
 * tell; a list shows the order of its appends by itself. An operation of unknown outcome counts if somebody
 * read what it wrote. It is ordered after the earlier operations of its session, but not before the later
 * ones.
 *
 *     dlab_session_options options = { .guarantees = DLAB_SESSION_GUARANTEES };
 *     dlab_session_result seen;
 *     if (dlab_check_sessions(&history, &options, memory, &seen, err) == DLAB_OK) {
 *         seen.of[DLAB_GUARANTEE_MONOTONIC_READS].violations ...
 *         dlab_session_result_free(&seen);
 *     } */
#ifndef DISTLAB_SESSION_H
#define DISTLAB_SESSION_H
#include <distlab/check.h>

/* X(CODE, name, what it promises) */
#define DLAB_GUARANTEES(X)                                                                                   \
    X(READ_YOUR_WRITES, "read_your_writes", "a session's reads show its earlier writes, or newer ones")      \
    X(MONOTONIC_READS, "monotonic_reads", "a session's reads never go back to an older value")               \
    X(MONOTONIC_WRITES, "monotonic_writes", "whoever sees a write also sees its session's earlier writes")   \
    X(WRITES_FOLLOW_READS, "writes_follow_reads",                                                            \
      "whoever sees a write also sees what its session had read")                                            \
    X(PRAM, "pram", "each process sees the writes of every session in their order")                          \
    X(CAUSAL, "causal", "no read returns a value that something it depends on had replaced")                 \
    X(CAUSAL_CONVERGENCE, "causal_convergence", "causality holds, and all agree on one order of the writes") \
    X(CAUSAL_MEMORY, "causal_memory", "causality holds, and each process sees one order of the writes")      \
    X(BOUNDED_STALENESS, "bounded_staleness", "no read is older than the bounds allow")                      \
    X(CONVERGENCE, "convergence", "some time after the last write, all reads of a key return the same value")

enum {
#define X(code, name, promise) DLAB_GUARANTEE_##code,
    DLAB_GUARANTEES(X)
#undef X
        DLAB_GUARANTEE_COUNT
};

/* Sets of guarantees. */
enum {
    DLAB_SESSION_GUARANTEES = 15,
    DLAB_CAUSAL_GUARANTEES = 240,
    DLAB_ALL_GUARANTEES = (1 << DLAB_GUARANTEE_COUNT) - 1
};

/* How to tell the older of two values of a key. REAL_TIME: the one that was in effect before the other was
 * asked for, as with one leader for each key, or with timestamps of synchronised clocks. SESSIONS: the one
 * that the same session wrote earlier; nothing else is assumed. VALUES: the smaller one; values are version
 * numbers. */
#define DLAB_VERSION_ORDERS(X) \
    X(REAL_TIME, "real_time")  \
    X(SESSIONS, "sessions")    \
    X(VALUES, "values")

enum {
#define X(code, name) DLAB_VERSION_ORDER_##code,
    DLAB_VERSION_ORDERS(X)
#undef X
};

/* Planted defects of the checker itself. ORDER_WITHIN_KEY_ONLY: operations on different keys are taken as
 * unrelated, so what was seen of one key says nothing about another. */
#define DLAB_SESSION_BUGS(X) \
    X(NONE, "none")          \
    X(ORDER_WITHIN_KEY_ONLY, "order_within_key_only")

enum {
#define X(code, name) DLAB_SESSION_BUG_##code,
    DLAB_SESSION_BUGS(X)
#undef X
};

typedef struct dlab_session_options {
    uint32_t guarantees; /* bits 1 << DLAB_GUARANTEE_*; 0: all */
    int32_t version_order, fail_semantics, bug;
    dlab_value initial; /* the first value of every key; by default nil */
    /* Processes whose numbers are equal modulo `clients` form one session. Use it if a client takes a new
     * number after an unknown outcome. 0: each process is a session. */
    int64_t clients;
    /* A read of a value that was written twice does not say which write it saw: leave such reads out,
     * instead of refusing the history. A delete writes the initial value again. */
    bool skip_ambiguous;
    int64_t staleness_bound; /* ns; also the time that convergence may take */
    int64_t versions_bound;  /* newer values that a read may miss; 0: any number */
    /* Optional. It is called now and then with the number of operations since its last call. If it returns
     * true, the check ends with DLAB_ESTOP. */
    bool (*poll)(void *arg, uint64_t operations);
    void *poll_arg;
    /* The caller reads no witnesses, so they may be missing. With many sessions, the witness against
     * causality can take more time and memory than all the rest. */
    bool verdicts_only;
} dlab_session_options;

/* The kinds of witness against a guarantee. Each comment lists the operations of the witness. */
#define DLAB_WITNESSES(X)                                                                                 \
    X(NONE)                                                                                               \
    X(OWN_WRITE_MISSED) /* own write, read, write that was read */                                        \
    X(OWN_WRITE_UNDONE) /* read of a value, own write over it, read of it or an older one */              \
    X(WENT_BACK)        /* read, later read, and the writes that they returned */                         \
    X(CAME_AGAIN)       /* three reads: a value, another one, the first one or an older one */            \
    X(FIRST_MISSED)     /* two writes of a session, read of the second, read without the first */         \
    X(REVERSED)         /* two writes of a session, read of the second, read of the first */              \
    X(CAUSE_MISSED)     /* write, read of it, write that follows; read of that, read without the cause */ \
    X(CAUSE_AFTER)      /* the same, with a last read that returns the cause, or older */                 \
    X(UNWRITTEN)        /* read of a value that nobody wrote */                                           \
    X(UNBORN)           /* read, and the write that it returned, which depends on the read */             \
    X(OVERTAKEN) /* read, newer write that it missed, write it returned; writes and reads in between */   \
    X(NO_VIEW)   /* the first three of these, for what one process saw */                                 \
    X(DISAGREED) /* write, read that takes it for older than what it returned; up to three times */       \
    X(STALE)     /* write, read that misses it, write that was read */                                    \
    X(DIVERGED)  /* two reads after the last write */

enum {
#define X(code) DLAB_WITNESS_##code,
    DLAB_WITNESSES(X)
#undef X
        DLAB_WITNESS_MAX = 13 /* operations of one */
};

typedef struct dlab_guarantee_result {
    int32_t verdict;     /* DLAB_VERDICT_*; unknown: not asked for, or there was nothing to judge */
    bool holds;          /* the verdict is yes */
    uint64_t judged;     /* operations about which the guarantee says something */
    uint64_t violations; /* those that break it */
    int32_t witness;     /* DLAB_WITNESS_*: the earliest violation */
    uint32_t count;      /* of its operations */
    uint32_t operations[DLAB_WITNESS_MAX]; /* places in the history; DLAB_NO_EVENT: the initial value */
    uint32_t steps[DLAB_WITNESS_MAX];      /* which step of a transaction; of a cas, 0 reads and 1 writes */
} dlab_guarantee_result;

typedef struct dlab_session_result {
    dlab_guarantee_result of[DLAB_GUARANTEE_COUNT];
    uint32_t sessions, keys;
    uint64_t reads, unwritten; /* reads that succeeded; those of them whose value nobody wrote */
    uint32_t first_unwritten;  /* such a read; DLAB_NO_EVENT: there is none */
    uint64_t ambiguous;        /* reads left out */
    /* By operation: for how long its value had certainly been replaced when it was asked for (ns), and by how
     * many newer ones. 0: it was not stale; -1: this is no read that can be judged. */
    int64_t *staleness, *behind;
    /* By operation, as sets of guarantees: which ones say something about it, and which it breaks. */
    uint32_t *asked, *broken;
    size_t count; /* operations */
    dlab_memory *memory;
} dlab_session_result;

/* Judge a complete history. Nonzero if it cannot be judged: an operation that is none of read, write, get,
 * put, cas and txn, or a read of a value that was written twice. */
int dlab_check_sessions(const dlab_history *history, const dlab_session_options *options, dlab_memory *memory,
                        dlab_session_result *result, dlab_error *err);
void dlab_session_result_free(dlab_session_result *result);

/* The witness against a guarantee in words; "" if there is none. Returns its length. */
int dlab_session_explain(const dlab_history *history, const dlab_session_result *result, int guarantee,
                         char *text, size_t size);

#endif
