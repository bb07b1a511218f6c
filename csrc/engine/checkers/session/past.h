/* Causal pasts: of each access, how much of every session came before it, through what sessions did and
 * what they read. A past is a tree of 16 branches a node; pasts share what they have in common, so a
 * history of many short sessions costs no more than one of a few long ones. */
#ifndef DISTLAB_CHECKERS_SESSION_PAST_H
#define DISTLAB_CHECKERS_SESSION_PAST_H
#include "engine/checkers/session/index.h"

enum { DLAB_PAST_BITS = 4, DLAB_PAST_WIDTH = 1 << DLAB_PAST_BITS };

typedef struct dlab_past_node {
    uint32_t at[DLAB_PAST_WIDTH]; /* leaf: one behind the last access of a session; else: nodes, 0: nothing */
} dlab_past_node;

typedef struct dlab_pasts {
    const dlab_session_index *index;
    dlab_buffer nodes;
    uint32_t depth;
    uint32_t *of;   /* of each access: its past without its own session */
    uint32_t *rank; /* an order of all accesses that keeps causality; if `timed`, real time where it can */
    bool timed;
} dlab_pasts;

/* What comes before a moment: a tree, and of one session what it did up to `end`. */
typedef struct dlab_past {
    uint32_t root, session, end;
} dlab_past;

int dlab_pasts_open(dlab_pasts *pasts, const dlab_session_index *index, bool timed, dlab_arena *arena,
                    dlab_error *err);
void dlab_pasts_close(dlab_pasts *pasts);

/* The root of a tree that holds this one and that past. Whoever has a part of a session has what came before
 * that part, so a tree that holds the end of the past stays as it is. */
uint32_t dlab_past_join(dlab_pasts *pasts, uint32_t root, dlab_past more, dlab_error *err);

/* How far a session is in a past: one behind its last access there. */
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

/* Did a come before b, or is it b? */
static inline bool dlab_past_has(const dlab_pasts *pasts, uint32_t b, uint32_t a)
{
    const dlab_access *at = pasts->index->at;
    return at[a].session == at[b].session ? a <= b : dlab_past_end(pasts, pasts->of[b], at[a].session) > a;
}

/* What came before an access. */
static inline dlab_past dlab_past_of(const dlab_pasts *pasts, uint32_t access)
{
    return (dlab_past){ pasts->of[access], pasts->index->at[access].session, access };
}

/* Of the writes to a key, those that come before `read` and may be newer than the write that it returned:
 * of each session the last one that does not come before that write. With `versions` and values as
 * versions, of each session the one with the newest. Fills `out`, which has room for all sessions and one
 * more, and gives their number. */
uint32_t dlab_past_unseen(const dlab_pasts *pasts, dlab_past read, dlab_past write, uint32_t key,
                          bool versions, uint32_t *out);

/* The whole history: *unborn counts the reads that return what was written only because of them; they are
 * marked in `skip`, together with those of values that nobody wrote. */
int dlab_pasts_trace(dlab_pasts *pasts, bool *skip, dlab_guarantee_result *unborn, dlab_error *err);

/* Causal convergence and the views of single processes, with the pasts of a traced history. */
int dlab_session_check_agreement(const dlab_pasts *pasts, const bool *skip, dlab_guarantee_result *out,
                                 dlab_error *err);
int dlab_session_check_views(dlab_pasts *pasts, const bool *skip, bool causal, dlab_guarantee_result *out,
                             dlab_error *err);

#endif
