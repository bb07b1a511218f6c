/* What caused what in a computation, and what timestamps say about it. The truth is the transitive closure of
 * two relations (Lamport 1978): an event happened before the next one of its process, and a sending before
 * its receipt. Two events of which neither happened before the other are concurrent.
 *
 * Vector clocks (Fidge 1988, Mattern 1989) tell exactly that, with an entry for each process, and no smaller
 * vector can (Charron-Bost, Information Processing Letters 39(1), 1991). A message can carry the whole
 * vector, only the entries that are not 0, only those that changed since the last message to the same
 * process (Singhal and Kshemkalyani, IPL 43(1), 1992; messages must not overtake each other), or only the
 * latest entries (as in Dynamo: DeCandia et al., SOSP 2007, section 4.4). */
#ifndef DISTLAB_CLOCKS_LOGICAL_ORDER_H
#define DISTLAB_CLOCKS_LOGICAL_ORDER_H
#include "models/clocks/logical/computation.h"

#define DLAB_SCHEMES(X)               \
    X(DLAB_SCHEME_LAMPORT, "lamport") \
    X(DLAB_SCHEME_VECTOR, "vector")   \
    X(DLAB_SCHEME_HLC, "hlc")         \
    X(DLAB_SCHEME_WALL, "wall")
enum { DLAB_SCHEMES(DLAB_CODE) };

#define DLAB_VECTORS(X)               \
    X(DLAB_VECTOR_FULL, "full")       \
    X(DLAB_VECTOR_SPARSE, "sparse")   \
    X(DLAB_VECTOR_CHANGES, "changes") \
    X(DLAB_VECTOR_PRUNED, "pruned")
enum { DLAB_VECTORS(DLAB_CODE) };

enum { DLAB_ENTRY_BYTES = 8 }; /* size of a counter, and of a process id where one is needed */

/* Vector timestamps: a row of `width` entries for each event. An entry is the number (from 1) of the latest
 * known event of that process, counted over the whole computation; 0: none is known. Any numbers that grow
 * along a process would work, but these also show which entry is the oldest. */
typedef struct dlab_vectors {
    uint32_t *rows, width, entries; /* entries: kept, if pruned */
    uint32_t *ordinals;             /* by an event's number from 1: its number within its process; [0] is 0 */
    int32_t form;                   /* DLAB_VECTOR_* */
    bool overwritten;               /* planted bug: a receipt takes the message's vector for its own */
    dlab_ratio bytes;               /* of a vector on a message */
} dlab_vectors;
int dlab_vectors_stamp(dlab_vectors *v, const dlab_computation *c, dlab_ctx *ctx);

/* An entry of an event's vector as textbooks have it: the number of known events of that process. */
static inline uint32_t dlab_vector_entry(const dlab_vectors *v, uint32_t event, uint32_t process)
{
    return event != DLAB_LOGICAL_NO_EVENT ? v->ordinals[v->rows[(size_t)event * v->width + process]] : 0;
}

/* Does vector a say that its event happened before that of b? Entries of a's own process are compared first:
 * they settle most pairs. */
static inline bool dlab_vector_is_less(const dlab_vectors *v, const dlab_computation *c, uint32_t a,
                                       uint32_t b)
{
    const uint32_t *x = v->rows + (size_t)a * v->width, *y = v->rows + (size_t)b * v->width;
    const uint32_t own = c->events[a].process;
    return x[own] <= y[own] && dlab_vector_is_below(x, y, v->width) && !dlab_vector_is_below(y, x, v->width);
}

/* A scalar timestamp. `second` breaks ties of `first`. */
typedef struct dlab_stamp {
    int64_t first;
    uint32_t second;
} dlab_stamp;

static inline dlab_stamp dlab_stamp_of(const dlab_logical_event *e, int32_t scheme)
{
    return scheme == DLAB_SCHEME_HLC    ? (dlab_stamp){ e->hlc, e->hlc_counter }
           : scheme == DLAB_SCHEME_WALL ? (dlab_stamp){ e->wall, 0 }
                                        : (dlab_stamp){ e->lamport, 0 };
}

static inline bool dlab_stamp_is_less(dlab_stamp a, dlab_stamp b)
{
    return a.first < b.first || (a.first == b.first && a.second < b.second);
}

/* What a kind of timestamps says about all pairs of events. */
typedef struct dlab_pairs {
    uint32_t gap;                            /* given: a difference of Lamport timestamps, or 0 */
    uint64_t concurrent, concurrent_ordered; /* concurrent pairs; those of them that timestamps order */
    uint64_t causal, missed, reversed;       /* causal pairs; those left unordered; those ordered backwards */
    dlab_ratio causal_at_gap;                /* of the pairs whose timestamps differ by `gap` */
    uint32_t *causes;                        /* by event: how many happened before it */
} dlab_pairs;
int dlab_logical_count_pairs(dlab_pairs *pairs, int32_t scheme, const dlab_computation *c,
                             const dlab_vectors *v, dlab_ctx *ctx);

/* What timestamps say about two events: -1 if a is before b, 1 if it is after b, and 0 if neither. */
int dlab_logical_compare(int32_t scheme, const dlab_computation *c, const dlab_vectors *v, uint32_t a,
                         uint32_t b);

/* A snapshot at the time of an event has every event whose timestamp is not later. Compute the share of
 * snapshots that have an event but lack one of its causes; NaN for vectors, which are not totally ordered. */
int dlab_logical_check_snapshots(dlab_ratio *broken, int32_t scheme, const dlab_computation *c,
                                 dlab_ctx *ctx);

#endif
