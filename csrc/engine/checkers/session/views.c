/* What one process saw, as one order of all writes and its own reads. PRAM asks for an order that keeps
 * what each session did one after another; causal memory for one that keeps causality. Such an order
 * exists unless what follows from it goes in a circle: if u is a write of the key that a read returned w
 * for, and u comes before that read, then u comes before w (the saturation that defines CyclicHB and
 * WriteHBInitRead).
 *
 * If u is found to come before w, and w has been seen for a while, then u and all before it come earlier
 * than it seemed. Then the session is gone through again, until nothing is new. */
#include <string.h>

#include "engine/containers/rows.h"
#include "engine/checkers/session/order.h"

enum { FEW_LINKS = 256 };

typedef struct view {
    dlab_pasts *pasts;
    const dlab_session_index *index;
    dlab_order order;
    bool causal;
    uint32_t session;
    uint32_t *alone;   /* PRAM: of each session, the past that an operation of unknown outcome follows */
    uint32_t *own;     /* PRAM: of each access, the past that the reads of its session give it */
    uint32_t *end;     /* of each session: how much comes before the read at hand, from the second round on */
    uint32_t *unseen;  /* room for sessions */
    dlab_buffer to_do; /* accesses that come before it too */
    bool few;          /* links: each is looked at, instead of all writes that come before */
    bool *bad;
    uint64_t work;
    dlab_error *err;
} view;

/* What comes before an access in this view, links left aside. */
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
    uint32_t *last = dlab_buffer_append(&v->to_do, v->index->memory, v->err);
    if (last != NULL) *last = access;
}

/* More of a session comes before the read at hand; so does what is linked to it. */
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

/* All that a tree holds and another one does not. */
static void raise_all(view *v, uint32_t root, uint32_t known, uint32_t depth, uint32_t session)
{
    if (root == known) return;
    const dlab_past_node *nodes = (const dlab_past_node *)(const void *)v->pasts->nodes.rows;
    const uint32_t *x = nodes[root].at, *y = nodes[known].at;
    const uint32_t sessions = v->index->session_count,
                   width = sessions < DLAB_PAST_WIDTH ? sessions : DLAB_PAST_WIDTH;
    for (uint32_t k = 0; k < width; k++) {
        const uint32_t at = session << DLAB_PAST_BITS | k;
        if (depth > 1) raise_all(v, x[k], y[k], depth - 1, at);
        else if (x[k] > y[k]) raise_end(v, at, x[k]);
    }
}

/* Few links: which of them matter now? */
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
        const uint32_t u = ((const uint32_t *)(const void *)v->to_do.rows)[--v->to_do.count];
        if (holds(v, u)) continue;
        const dlab_past more = past_of(v, u);
        raise_end(v, more.session, u + 1);
        raise_all(v, more.root, 0, v->pasts->depth, 0);
    }
}

/* Writes to a key that come before a read, and not plainly before the write that it returned. */
static uint32_t find_unseen(view *v, uint32_t read, bool first_round)
{
    const dlab_session_index *b = v->index;
    const uint32_t w = b->at[read].writer, key = b->at[read].key;
    const dlab_past write = w == DLAB_INITIAL ? (dlab_past){ .session = DLAB_NONE } : past_of(v, w);
    uint32_t count = 0;
    if (first_round) return dlab_past_unseen(v->pasts, past_of(v, read), write, key, false, v->unseen);
    const uint32_t first = b->key_first[key], end = b->key_first[key + 1];
    for (uint32_t g = first; g < end; g++) {
        const uint32_t session = b->group_session[g];
        count += dlab_session_index_last(b, g, dlab_past_reach(v->pasts, write, session), v->end[session],
                                         &v->unseen[count]);
    }
    v->work += end - first;
    return count;
}

/* When w first came before a read of this session, u did not. */
static bool is_new(const view *v, uint32_t u, uint32_t w, uint32_t read)
{
    uint32_t low = v->index->sessions[v->session].first, high = read;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (comes_before(v, w, past_of(v, middle))) high = middle;
        else low = middle + 1;
    }
    return low < read && !comes_before(v, u, past_of(v, low));
}

/* Gives the write that refutes a read, or DLAB_NONE; *again: reads before it have to be looked at once
 * more. */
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
    const dlab_session_index *b = v->index;
    const dlab_session *s = &b->sessions[v->session];
    const uint32_t level = 1u << (v->causal ? DLAB_GUARANTEE_CAUSAL_MEMORY : DLAB_GUARANTEE_PRAM);
    bool again = true;
    dlab_order_begin(&v->order, v->session);
    for (bool first = true; again && v->err->code == DLAB_OK; first = false) {
        uint32_t known = 0;
        again = false;
        v->few = v->order.links.count <= FEW_LINKS;
        if (!first) memset(v->end, 0, b->session_count * sizeof *v->end);
        for (uint32_t i = s->first; i < s->end && v->err->code == DLAB_OK; i++) {
            if (!first) take_in(v, i, known);
            known = past_of(v, i).root;
            if (b->at[i].writes || skip[i] || v->bad[i]) continue;
            dlab_session_index_ask(b, i, level);
            const uint32_t u = check_read(v, i, first, &again);
            if (u == DLAB_NONE) continue;
            v->bad[i] = true;
            dlab_session_index_break(b, i, level);
            dlab_session_index_witness(b, out, DLAB_WITNESS_NO_VIEW,
                                       (const uint32_t[]){ i, u, b->at[i].writer }, 3);
        }
        (void)dlab_session_index_step(b, v->work + v->order.work, v->err);
        v->work = v->order.work = 0;
    }
    return v->err->code;
}

/* PRAM: what the reads of each session have shown it, without the reads of others. */
static void trace_own(view *v, const bool *skip)
{
    const dlab_session_index *b = v->index;
    for (uint32_t s = 0; s < b->session_count; s++) {
        const dlab_session *own = &b->sessions[s];
        if (own->parent != DLAB_NONE && own->parent_end > b->sessions[own->parent].first)
            v->alone[s] = dlab_past_join(v->pasts, 0, (dlab_past){ 0, own->parent, own->parent_end }, v->err);
    }
    for (uint32_t s = 0; s < b->session_count; s++) {
        uint32_t past = v->alone[s];
        for (uint32_t i = b->sessions[s].first; i < b->sessions[s].end; i++) {
            const dlab_access *a = &b->at[i];
            if (!a->writes && !skip[i] && a->writer < DLAB_INITIAL && b->at[a->writer].session != s) {
                const uint32_t writer = b->at[a->writer].session;
                past = dlab_past_join(v->pasts, past, (dlab_past){ v->alone[writer], writer, a->writer + 1 },
                                      v->err);
            }
            v->own[i] = past;
        }
    }
}

int dlab_session_check_views(dlab_pasts *pasts, const bool *skip, bool causal, dlab_guarantee_result *out,
                             dlab_error *err)
{
    const dlab_session_index *b = pasts->index;
    dlab_error own = { 0 };
    dlab_arena arena = { .memory = b->memory };
    const size_t sessions = (size_t)b->session_count + 1, n = (size_t)b->count + 1;
    view v = { .pasts = pasts,
               .index = b,
               .causal = causal,
               .alone = dlab_arena_alloc(&arena, sessions, sizeof(uint32_t), &own),
               .own = dlab_arena_alloc(&arena, n, sizeof(uint32_t), &own),
               .end = dlab_arena_alloc(&arena, sessions, sizeof(uint32_t), &own),
               .unseen = dlab_arena_alloc(&arena, sessions, sizeof(uint32_t), &own),
               .to_do = { .row_size = sizeof(uint32_t) },
               .bad = dlab_arena_alloc(&arena, n, sizeof(bool), &own),
               .err = &own };
    if (own.code == DLAB_OK) (void)dlab_order_open(&v.order, pasts, skip, causal, &arena, &own);
    if (own.code == DLAB_OK && !causal) trace_own(&v, skip);
    for (; v.session < b->session_count && own.code == DLAB_OK; v.session++)
        (void)check_session(&v, skip, out);
    dlab_buffer_free(&v.to_do, b->memory);
    if (v.order.pasts != NULL) dlab_order_close(&v.order);
    dlab_arena_free(&arena);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}
