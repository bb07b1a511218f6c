/* Conflict-free replicated data types (Shapiro, Preguiça, Baquero and Zawirski, INRIA report 7506,
 * 2011): every replica takes operations at once and tells the others later. Replicas that know the same
 * operations hold the same value, in whatever order, and however often, they heard of them.
 *
 * All types share one representation: entries sorted by identifier, and a version vector of the operations
 * that they contain. What an entry is depends on the type:
 *
 *   g_counter, pn_counter  how many increments (or decrements) one replica has made; the larger count wins.
 *   bounded_counter        a stock that never falls below 0: each replica has rights to take from it, and
 *                          gives some to others that have few (Balegas et al., arXiv:1503.09052).
 *   lww_register           the value with the highest timestamp, then that of the higher replica.
 *   mv_register            a value that no later write has replaced; concurrent writes leave several.
 *   g_set, two_phase_set   an element, and whether it was removed, which is then forever.
 *   or_set                 one addition of an element. A remove takes away the additions that it has seen.
 *   rga                    a character and the one it was inserted after (Roh et al., JPDC 71(3), 2011).
 *
 * And there are three ways to tell the others: the whole state; what changed since the state that they have
 * confirmed (delta intervals: Almeida, Shoker and Baquero, arXiv:1603.01529); or the operations, each once
 * and after those that it has seen. All repeat what is not confirmed.
 *
 * A removed entry stays as a tombstone, since an older message may still contain the element. With garbage
 * collection it goes when every replica is known to have seen the removal: the version vector then tells an
 * entry that is old from one that is new. Where whole states are sent, the vector alone is enough for an
 * or_set (Bieniusa et al., arXiv:1210.3368), and nothing is kept. */
#ifndef DISTLAB_REPLICATION_CRDT_REPLICA_CRDT_REPLICA_H
#define DISTLAB_REPLICATION_CRDT_REPLICA_CRDT_REPLICA_H
#include <distlab/cluster.h>
#include <distlab/core.h>
#include <distlab/model.h>

#define DLAB_CRDT_TYPES(X)                  \
    X(DLAB_CRDT_G_COUNTER, "g_counter")     \
    X(DLAB_CRDT_PN_COUNTER, "pn_counter")   \
    X(DLAB_CRDT_BOUNDED, "bounded_counter") \
    X(DLAB_CRDT_LWW, "lww_register")        \
    X(DLAB_CRDT_MV, "mv_register")          \
    X(DLAB_CRDT_G_SET, "g_set")             \
    X(DLAB_CRDT_2P_SET, "two_phase_set")    \
    X(DLAB_CRDT_OR_SET, "or_set")           \
    X(DLAB_CRDT_RGA, "rga")
#define DLAB_CRDT_EXCHANGES(X)  \
    X(DLAB_CRDT_STATE, "state") \
    X(DLAB_CRDT_DELTA, "delta") \
    X(DLAB_CRDT_OPERATIONS, "operation")
#define DLAB_CRDT_MESSAGES(X)                            \
    X(DLAB_CRDT_SAYS_STATE, "state", "entries", "up to") \
    X(DLAB_CRDT_SAYS_DELTA, "delta", "entries", "up to") \
    X(DLAB_CRDT_SAYS_OPERATIONS, "operations", "count")  \
    X(DLAB_CRDT_CONFIRMS, "confirm", NULL, "up to")
#define DLAB_CRDT_REQUESTS(X)          \
    X(DLAB_CRDT_ADD, "add", "element") \
    X(DLAB_CRDT_REMOVE, "remove", "element")
/* The element: its value; in a text the dot of the character; of an lww_register the write it replaces. */
#define DLAB_CRDT_APPLIES(X)                   \
    X(DLAB_CRDT_ADDED, "added", "element")     \
    X(DLAB_CRDT_REMOVED, "removed", "element") \
    X(DLAB_CRDT_NOTHING, "nothing to remove")  \
    X(DLAB_CRDT_REFUSED, "cannot remove")      \
    X(DLAB_CRDT_GAVE, "gave rights", "count", "to")
#define DLAB_CRDT_INVARIANTS(X)                          \
    X(DLAB_CRDT_AGREE, "same_operations_same_value")     \
    X(DLAB_CRDT_COUNTED_ONCE, "operations_counted_once") \
    X(DLAB_CRDT_IN_STOCK, "stock_not_negative")

enum { DLAB_CRDT_TYPES(DLAB_CODE) };
enum { DLAB_CRDT_EXCHANGES(DLAB_CODE) };
enum { DLAB_CRDT_MESSAGES(DLAB_CODE) };
enum { DLAB_CRDT_REQUESTS(DLAB_CODE) };
enum { DLAB_CRDT_APPLIES(DLAB_CODE) };
enum { DLAB_CRDT_INVARIANTS(DLAB_CODE) };

enum { DLAB_CRDT_GIVE = DLAB_CRDT_REMOVE + 1 }; /* an operation that replicas make themselves */
enum { DLAB_CRDT_RIGHTS = 64 }; /* counters: entries from here on are rights given, 16 for each giver */
enum { DLAB_CRDT_REPLICAS_MAX = 16, DLAB_CRDT_OPS_MAX = 20000, DLAB_CRDT_BATCH = 64 };

/* The name of an operation: its replica in the upper 4 bits, its number there, from 1, in the others. */
typedef uint32_t dlab_dot;
static inline dlab_dot dlab_dot_of(uint32_t replica, uint32_t number) { return replica << 28 | number; }
static inline uint32_t dlab_dot_replica(dlab_dot dot) { return dot >> 28; }
static inline uint32_t dlab_dot_number(dlab_dot dot) { return dot & ((1u << 28) - 1); }

/* Does a version vector contain this operation? */
static inline bool dlab_dot_in(const uint32_t *seen, dlab_dot dot)
{
    return dlab_dot_number(dot) <= seen[dlab_dot_replica(dot)];
}

typedef struct dlab_crdt_entry {
    uint64_t stamp;   /* counters: the count; lww_register: the timestamp; rga: the Lamport time */
    uint32_t id;      /* unique, above 0: the dot that added it, the element or the half of a counter */
    uint32_t value;   /* the element */
    dlab_dot origin;  /* lww_register: who wrote it; rga: the character on its left, 0: none */
    dlab_dot removed; /* who removed it; 0: nobody */
    uint32_t changed; /* the change of this replica that brought its present form */
    uint32_t needed;  /* while tombstones are collected: somebody stands behind it; else 0 */
} dlab_crdt_entry;

typedef struct dlab_crdt_op {
    uint64_t stamp;
    uint32_t kind, value;                  /* DLAB_CRDT_ADD, _REMOVE or _GIVE */
    dlab_dot dot, target;                  /* rga: what is removed, or stands on the left */
    uint32_t seen[DLAB_CRDT_REPLICAS_MAX]; /* what its replica knew before */
} dlab_crdt_op;

/* A replica. Its entries follow, then the operations of its own that not everybody has. */
typedef struct dlab_crdt {
    uint64_t stamp; /* the highest Lamport time */
    uint32_t count, changes, armed, unused;
    uint32_t seen[DLAB_CRDT_REPLICAS_MAX];      /* operations of each replica in this state */
    uint32_t confirmed[DLAB_CRDT_REPLICAS_MAX]; /* changes of this replica that each other one has */
    uint32_t known[DLAB_CRDT_REPLICAS_MAX][DLAB_CRDT_REPLICAS_MAX]; /* what each other one had seen */
} dlab_crdt;

static inline dlab_crdt_entry *dlab_crdt_entries(const dlab_crdt *s)
{
    return (dlab_crdt_entry *)(uintptr_t)(s + 1);
}

typedef struct dlab_crdt_bugs {
    bool sums;     /* merging counters adds the counts */
    bool untagged; /* a remove takes away additions that it has not seen */
    bool arrival;  /* of values with the same timestamp, the one that arrives later wins */
} dlab_crdt_bugs;

/* Parameters, as a model holds them: DLAB_GROUP(params, data, dlab_crdt_fields). */
typedef struct dlab_crdt_params {
    int32_t type, propagation, timestamps;
    int64_t replicas, stock;
    bool gc;
    double refill, propagation_interval, timestamp_step, write_size;
} dlab_crdt_params;
extern const dlab_field dlab_crdt_fields[];

/* One data type with its replicas; read-only during a run. */
typedef struct dlab_crdt_system {
    dlab_crdt_params p;
    dlab_crdt_bugs bugs;
    uint32_t replicas, operations; /* at most so many operations in a run */
    bool crashes;                  /* states must go to disk */
    bool at_once;                  /* for an explorer: send after every change, without a timer */
    /* What follows from it: dlab_crdt_core. */
    bool forgets; /* a removed entry goes at once */
    uint32_t capacity, log_max;
    int64_t interval_ns, step_ns;
} dlab_crdt_system;

extern const dlab_trace_schema dlab_crdt_schema;

/* The core, which needs the system as long as it runs; fills in what follows from its parameters. */
dlab_core dlab_crdt_core(dlab_crdt_system *c);

/* --- The data type itself (data.c) */

/* The entry with this identifier; NULL: there is none. */
dlab_crdt_entry *dlab_crdt_find(const dlab_crdt *s, uint32_t id);

/* Carry out an operation, which is the next one of its replica, after all that it has seen. */
void dlab_crdt_apply(const dlab_crdt_system *c, dlab_crdt *s, const dlab_crdt_op *op);

/* Take in what another replica holds: all of its entries, or those that changed since a state that this one
 * has. Is anything new? */
bool dlab_crdt_merge(const dlab_crdt_system *c, dlab_crdt *s, const uint32_t *seen,
                     const dlab_crdt_entry *entries, uint32_t count, bool whole);

/* Drop the tombstones that nobody needs any more. */
void dlab_crdt_collect(const dlab_crdt_system *c, dlab_crdt *s, uint32_t self);

/* Do users see the same value? */
bool dlab_crdt_same(const dlab_crdt_system *c, const dlab_crdt *a, const dlab_crdt *b);

/* What is left of the stock, as this replica knows it, and how much of it a replica may take alone. */
int64_t dlab_crdt_stock(const dlab_crdt_system *c, const dlab_crdt *s);
int64_t dlab_crdt_rights(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t replica);

/* The visible entries in the order in which users read them: numbers of entries, at most s->count of them.
 * `scratch` has room for 2 * s->count + 1 numbers. Returns how many. */
uint32_t dlab_crdt_read(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t *order, uint32_t *scratch);

/* Bytes of entries in a compact encoding: identifiers 12, timestamps and counts 8, elements write_size. Those
 * of visible elements are added to *payload, which may be NULL. */
double dlab_crdt_bytes(const dlab_crdt_system *c, const dlab_crdt_entry *entries, uint32_t count,
                       double *payload);

/* Bytes of the version vector, 0 where none is needed, and of an operation that is sent. */
double dlab_crdt_vector_bytes(const dlab_crdt_system *c);
double dlab_crdt_operation_bytes(const dlab_crdt_system *c, const dlab_crdt_op *op);

/* Bytes of all that a replica keeps, of which *payload are elements that users see. */
double dlab_crdt_kept_bytes(const dlab_crdt_system *c, const dlab_crdt *s, uint32_t self, double *payload);

/* For an explorer. It points into itself, so it must not be moved. */
typedef struct dlab_crdt_search_target {
    dlab_subject target;
    dlab_crdt_system system;
    dlab_core core;
    dlab_request requests[DLAB_CLUSTER_REQUESTS_MAX];
} dlab_crdt_search_target;
void dlab_crdt_search_target_open(dlab_crdt_search_target *s, const dlab_crdt_system *like);

#endif
