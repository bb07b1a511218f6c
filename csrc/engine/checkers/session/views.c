/* Checks that what each process saw can be explained by one order of all writes and its own reads. For PRAM
 * the order must respect the order within each session, and for causal memory it must respect causality. If a
 * read returned w, and a write u of the same key precedes that read, then u must precede w. The order exists
 * unless these links form a cycle (the saturation that defines CyclicHB and WriteHBInitRead).
 *
 * A new link from u to w also puts u and its past before the earlier reads that had seen w. The session is
 * then checked again, until no link is added. Most sessions are spared all this by the proof in
 * deadlines.c. */
#include <string.h>

#include "engine/containers/bisect.h"
#include "engine/containers/rows.h"
#include "engine/checkers/session/deadlines.h"

enum { FEW_LINKS = 256 };

typedef struct view {
    dlab_pasts *pasts;
    const dlab_session_index *index;
    dlab_order order;
    bool causal;
    uint32_t session;
    uint32_t *alone; /* PRAM: for each session of unknown outcome, the past that it starts with */
    uint32_t *own;   /* PRAM: of each access, the past that the reads of its session give it */
    /* for each session: how much of it precedes the current read, from the second round on */
    uint32_t *end;
    uint32_t *unseen;                /* scratch space with an entry for each session */
    DLAB_TYPED_ROWS(uint32_t) to_do; /* accesses that precede the current read and are not in `end` yet */
    /* there are so few links that scanning them all beats following them from each write */
    bool few;
    bool *bad;
    uint64_t work;
    dlab_error *err;
} view;

/* The past of an access in this view, without the links. */
static dlab_past past_of(const view *v, uint32_t access)
{
    const uint32_t session = v->index->at[access].session;
    const uint32_t root = v->causal               ? v->pasts->of[access]
                          : session == v->session ? v->own[access]
                                                  : v->alone[session];
    return (dlab_past){ root, session, access };
}

static bool comes_before(const view *v, uint32_t access, dlab_past past)
{
    return access < dlab_past_reach(v->pasts, past, v->index->at[access].session);
}

static bool holds(const view *v, uint32_t access) { return access < v->end[v->index->at[access].session]; }

static void remember(view *v, uint32_t access)
{
    uint32_t *last = dlab_rows_append(&v->to_do, v->index->memory, v->err);
    if (last != NULL) *last = access;
}

/* Record that this session's accesses before `end` precede the current read, and queue the writes that are
 * linked to them. */
static inline void raise_end(view *v, uint32_t session, uint32_t end)
{
    const uint32_t from = v->end[session] > 0 ? v->end[session] : v->index->sessions[session].first;
    if (end <= v->end[session]) return;
    v->end[session] = end;
    if (v->few) return;
    v->work += end - from;
    for (uint32_t i = from; i < end; i++)
        for (uint32_t k = v->order.to[i]; k != 0; k = dlab_order_link(&v->order, k - 1)->next_to)
            if (!holds(v, dlab_order_link(&v->order, k - 1)->u))
                remember(v, dlab_order_link(&v->order, k - 1)->u);
}

/* Call raise_end for every session that has advanced further in the tree `root` than in the tree `known`. */
static void raise_all(view *v, uint32_t root, uint32_t known, uint32_t depth, uint32_t session)
{
    if (root == known) return;
    const dlab_past_node *nodes = v->pasts->nodes.rows;
    const uint32_t *x = nodes[root].at, *y = nodes[known].at;
    const uint32_t sessions = v->index->session_count,
                   width = sessions < DLAB_PAST_WIDTH ? sessions : DLAB_PAST_WIDTH;
    for (uint32_t k = 0; k < width; k++) {
        const uint32_t at = session << DLAB_PAST_BITS | k;
        if (depth > 1) raise_all(v, x[k], y[k], depth - 1, at);
        else if (x[k] > y[k]) raise_end(v, at, x[k]);
    }
}

/* Queue the source of every link whose target precedes the current read. */
static void look_at_links(view *v)
{
    for (uint32_t k = 0; k < v->order.links.count; k++) {
        const dlab_link *l = dlab_order_link(&v->order, k);
        if (holds(v, l->w) && !holds(v, l->u)) remember(v, l->u);
    }
    v->work += v->order.links.count;
}

static void take_in(view *v, uint32_t access, uint32_t known)
{
    const dlab_past past = past_of(v, access);
    raise_end(v, past.session, access + 1);
    raise_all(v, past.root, known, v->pasts->depth, 0);
    for (;;) {
        if (v->few && v->to_do.count == 0) look_at_links(v);
        if (v->to_do.count == 0 || v->err->code != DLAB_OK) return;
        const uint32_t u = v->to_do.rows[--v->to_do.count];
        if (holds(v, u)) continue;
        const dlab_past more = past_of(v, u);
        raise_end(v, more.session, u + 1);
        raise_all(v, more.root, 0, v->pasts->depth, 0);
    }
}

/* List in v->unseen the writes to the read's key that precede the read but are not in the past of the write
 * that it returned. */
static uint32_t find_unseen(view *v, uint32_t read, bool first_round)
{
    const dlab_session_index *index = v->index;
    const uint32_t w = index->at[read].writer, key = index->at[read].key;
    const dlab_past write = w == DLAB_INITIAL ? (dlab_past){ .session = DLAB_NONE } : past_of(v, w);
    uint32_t count = 0;
    if (first_round) return dlab_past_unseen(v->pasts, past_of(v, read), write, key, false, v->unseen);
    const uint32_t first = index->key_first[key], end = index->key_first[key + 1];
    for (uint32_t g = first; g < end; g++) {
        const uint32_t session = index->group_session[g];
        count += dlab_session_index_last(index, g, dlab_past_reach(v->pasts, write, session), v->end[session],
                                         &v->unseen[count]);
    }
    v->work += end - first;
    return count;
}

/* Does a link from u to w affect earlier reads? It does if an earlier access of this session had w in its
 * past but not u. */
static bool is_new(const view *v, uint32_t u, uint32_t w, uint32_t read)
{
    const uint32_t first = v->index->sessions[v->session].first;
    const uint32_t low = DLAB_FIRST_WHERE(uint32_t, k, first, read, comes_before(v, w, past_of(v, k)));
    return low < read && !comes_before(v, u, past_of(v, low));
}

/* Add the links that read i implies. Returns the write that contradicts the read, or DLAB_NONE. Sets *again
 * if earlier reads must be checked once more. */
static uint32_t check_read(view *v, uint32_t i, bool first_round, bool *again)
{
    const uint32_t w = v->index->at[i].writer, n = find_unseen(v, i, first_round);
    uint32_t unlinked = 0;
    if (w == DLAB_INITIAL) return n > 0 ? v->unseen[0] : DLAB_NONE;
    if (n > 0) dlab_order_look(&v->order, w);
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t u = v->unseen[unlinked] = v->unseen[k];
        unlinked += (u != w) & !dlab_order_has(&v->order, u);
    }
    for (uint32_t k = 0; k < unlinked; k++) {
        const uint32_t u = v->unseen[k];
        if (!dlab_order_add(&v->order, u, w, v->err)) return u;
        if (!*again) *again = !first_round || is_new(v, u, w, i);
    }
    v->work += n;
    return DLAB_NONE;
}

static int check_session(view *v, const bool *skip, dlab_guarantee_result *out)
{
    const dlab_session_index *index = v->index;
    const dlab_session *s = &index->sessions[v->session];
    const uint32_t level = 1u << (v->causal ? DLAB_GUARANTEE_CAUSAL_MEMORY : DLAB_GUARANTEE_PRAM);
    bool again = true;
    dlab_order_begin(&v->order, v->session);
    for (bool first = true; again && v->err->code == DLAB_OK; first = false) {
        uint32_t known = 0;
        again = false;
        v->few = v->order.links.count <= FEW_LINKS;
        if (!first) memset(v->end, 0, index->session_count * sizeof *v->end);
        for (uint32_t i = s->first; i < s->end && v->err->code == DLAB_OK; i++) {
            if (!first) take_in(v, i, known);
            known = past_of(v, i).root;
            if (index->at[i].writes || skip[i] || v->bad[i]) continue;
            const uint32_t u = check_read(v, i, first, &again);
            if (u == DLAB_NONE) continue;
            v->bad[i] = true;
            dlab_session_mark_violated(index, i, level);
            dlab_session_index_witness(index, out, DLAB_WITNESS_NO_VIEW,
                                       (const uint32_t[]){ i, u, index->at[i].writer }, 3);
        }
        (void)dlab_session_index_step(index, v->work + v->order.work, v->err);
        v->work = v->order.work = 0;
    }
    return v->err->code;
}

/* For PRAM: compute the pasts that a session gets from its own reads, without the reads of other sessions. */
static void trace_own(view *v, const bool *skip)
{
    const dlab_session_index *index = v->index;
    for (uint32_t s = 0; s < index->session_count; s++) {
        const dlab_session *own = &index->sessions[s];
        if (own->parent != DLAB_NONE && own->parent_end > index->sessions[own->parent].first)
            v->alone[s] = dlab_past_join(v->pasts, 0, (dlab_past){ 0, own->parent, own->parent_end }, v->err);
    }
    for (uint32_t s = 0; s < index->session_count; s++) {
        uint32_t past = v->alone[s];
        for (uint32_t i = index->sessions[s].first; i < index->sessions[s].end; i++) {
            const dlab_access *a = &index->at[i];
            if (!a->writes && !skip[i] && a->writer < DLAB_INITIAL && index->at[a->writer].session != s) {
                const uint32_t writer = index->at[a->writer].session;
                past = dlab_past_join(v->pasts, past, (dlab_past){ v->alone[writer], writer, a->writer + 1 },
                                      v->err);
            }
            v->own[i] = past;
        }
    }
}

static int open_view(view *v, const bool *skip, dlab_arena *arena)
{
    const size_t sessions = (size_t)v->index->session_count + 1, n = (size_t)v->index->count + 1;
    v->alone = dlab_arena_alloc(arena, sessions, sizeof *v->alone, v->err);
    v->own = dlab_arena_alloc(arena, n, sizeof *v->own, v->err);
    v->end = dlab_arena_alloc(arena, sessions, sizeof *v->end, v->err);
    v->unseen = dlab_arena_alloc(arena, sessions, sizeof *v->unseen, v->err);
    v->bad = dlab_arena_alloc(arena, n, sizeof *v->bad, v->err);
    if (v->err->code || dlab_pasts_need(v->pasts, v->err) ||
        dlab_order_open(&v->order, v->index, v->pasts->rank, skip, v->causal, arena, v->err))
        return v->err->code;
    if (!v->causal) trace_own(v, skip);
    return v->err->code;
}

int dlab_session_check_views(dlab_pasts *pasts, const bool *skip, bool causal, dlab_guarantee_result *out,
                             dlab_error *err)
{
    const dlab_session_index *index = pasts->index;
    const uint32_t level = 1u << (causal ? DLAB_GUARANTEE_CAUSAL_MEMORY : DLAB_GUARANTEE_PRAM);
    dlab_error own = { 0 };
    dlab_arena arena = { .memory = index->memory };
    dlab_deadlines deadlines;
    view v = { .pasts = pasts, .index = index, .causal = causal, .err = &own };
    for (uint32_t i = 0; i < index->count; i++)
        dlab_session_mark_checked(index, i, (index->at[i].writes | skip[i]) ? 0 : level);
    (void)dlab_deadlines_open(&deadlines, pasts->sequence, skip, causal, &arena, &own);
    for (; v.session < index->session_count && own.code == DLAB_OK; v.session++) {
        if (dlab_deadlines_prove(&deadlines, v.session, &own) || own.code != DLAB_OK) continue;
        if (v.bad != NULL || open_view(&v, skip, &arena) == DLAB_OK) (void)check_session(&v, skip, out);
    }
    dlab_rows_free(&v.to_do, index->memory);
    dlab_deadlines_close(&deadlines);
    dlab_order_close(&v.order);
    dlab_arena_free(&arena);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}
