/* Causal pasts. The past of an access is a vector clock: for every session, how many of its accesses precede
 * this one through session order and reads-from. It is stored as a tree with 16 branches a node. Pasts share
 * their common subtrees, so a history of many short sessions costs no more than one of a few long ones. */
#ifndef DISTLAB_CHECKERS_SESSION_PAST_H
#define DISTLAB_CHECKERS_SESSION_PAST_H
#include "engine/checkers/session/sequence.h"
#include "engine/containers/rows.h"

enum { DLAB_PAST_BITS = 4, DLAB_PAST_WIDTH = 1 << DLAB_PAST_BITS };

/* If at most this many sessions write a key, looking at each is faster than searching a tree. */
enum { DLAB_FEW_WRITERS = 16 };

typedef struct dlab_past_node {
    /* In a leaf: one past the last access of each session. In other nodes: the children, 0 if empty. */
    uint32_t at[DLAB_PAST_WIDTH];
} dlab_past_node;

typedef struct dlab_pasts {
    const dlab_session_index *index;
    const dlab_sequence *sequence;
    DLAB_TYPED_ROWS(dlab_past_node) nodes;
    uint32_t depth;
    uint32_t *of;   /* for each access: its past without its own session; NULL until they are traced */
    uint32_t *rank; /* a causal order of all accesses; if `timed`, it follows real time where it can */
    bool timed;
    dlab_arena *arena;
} dlab_pasts;

/* A past: the tree at `root`, plus the accesses of `session` before `end`. */
typedef struct dlab_past {
    uint32_t root, session, end;
} dlab_past;

/* Most reads need no pasts, so they begin empty. */
dlab_pasts dlab_pasts_of(const dlab_sequence *sequence, bool timed, dlab_arena *arena);
void dlab_pasts_close(dlab_pasts *pasts);

/* The root of the union of a tree and a past. A tree that contains an access also contains that access's
 * past, so it is returned unchanged if it has the last access of `more`. */
uint32_t dlab_past_join(dlab_pasts *pasts, uint32_t root, dlab_past more, dlab_error *err);

/* One past the last access of this session in the tree. */
static inline uint32_t dlab_past_end(const dlab_pasts *pasts, uint32_t root, uint32_t session)
{
    const dlab_past_node *nodes = (const dlab_past_node *)(const void *)pasts->nodes.rows;
    for (uint32_t d = pasts->depth; --d > 0;) /* node 0 is empty */
        root = nodes[root].at[session >> (d * DLAB_PAST_BITS) & (DLAB_PAST_WIDTH - 1)];
    return nodes[root].at[session & (DLAB_PAST_WIDTH - 1)];
}

static inline uint32_t dlab_past_reach(const dlab_pasts *pasts, dlab_past past, uint32_t session)
{
    const uint32_t end = dlab_past_end(pasts, past.root, session);
    return end + (session == past.session) * (past.end - end); /* without a branch */
}

/* Is a in the causal past of b, or equal to b? */
static inline bool dlab_past_has(const dlab_pasts *pasts, uint32_t b, uint32_t a)
{
    const dlab_access *at = pasts->index->at;
    return at[a].session == at[b].session ? a <= b : dlab_past_end(pasts, pasts->of[b], at[a].session) > a;
}

/* The causal past of an access. */
static inline dlab_past dlab_past_of(const dlab_pasts *pasts, uint32_t access)
{
    return (dlab_past){ pasts->of[access], pasts->index->at[access].session, access };
}

/* List the writes to a key that are in the past `read` and may be newer than the write that the read
 * returned. For each session, that is its last write that is not in the past `write`. If `versions` is set
 * and values are version numbers, it is the session's newest version instead. `out` has space for all
 * sessions and one more. Returns the number of writes. */
uint32_t dlab_past_unseen(const dlab_pasts *pasts, dlab_past read, dlab_past write, uint32_t key,
                          bool versions, uint32_t *out);

/* Compute the past of every access of a history without a sequence. Reads that return a value that nobody
 * wrote, or whose write depends on the read itself, are marked in `skip`, and the first of them becomes the
 * witness in *unborn. */
int dlab_pasts_trace(dlab_pasts *pasts, bool *skip, dlab_guarantee_result *unborn, dlab_error *err);

/* Trace the pasts of a history that has a sequence, unless that has been done. */
int dlab_pasts_need(dlab_pasts *pasts, dlab_error *err);

/* Check causal convergence. Without a sequence, dlab_pasts_trace comes first. */
int dlab_session_check_agreement(dlab_pasts *pasts, const bool *skip, dlab_guarantee_result *out,
                                 dlab_error *err);
/* Likewise, check causal memory, or PRAM if `causal` is false. */
int dlab_session_check_views(dlab_pasts *pasts, const bool *skip, bool causal, dlab_guarantee_result *out,
                             dlab_error *err);

#endif
