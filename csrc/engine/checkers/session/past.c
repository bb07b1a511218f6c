/* Pasts as shared trees, and the traversal of a history in causal order. Without a sequence, every session
 * advances until it reads a value whose write has not been reached, and then waits for it. If all remaining
 * sessions wait, their reads form a cycle. */
#include <string.h>

#include "engine/containers/heap.h"
#include "engine/containers/rows.h"
#include "engine/checkers/session/past.h"

static uint32_t keep(dlab_pasts *p, const dlab_past_node *node, dlab_error *err)
{
    dlab_past_node *kept = dlab_rows_append(&p->nodes, p->index->memory, err);
    if (kept == NULL) return 0;
    *kept = *node;
    return (uint32_t)p->nodes.count - 1;
}

dlab_pasts dlab_pasts_of(const dlab_sequence *sequence, bool timed, dlab_arena *arena)
{
    dlab_pasts p = {
        .index = sequence->index, .sequence = sequence, .depth = 1, .timed = timed, .arena = arena
    };
    while (p.index->session_count > 1u << (p.depth * DLAB_PAST_BITS) && p.depth < 8) p.depth++;
    return p;
}

static int allocate(dlab_pasts *pasts, dlab_error *err)
{
    const size_t n = (size_t)pasts->index->count + 1;
    pasts->of = dlab_arena_alloc(pasts->arena, n, sizeof *pasts->of, err);
    pasts->rank = pasts->sequence->placed != NULL
                      ? pasts->sequence->place
                      : dlab_arena_alloc(pasts->arena, n, sizeof *pasts->rank, err);
    if (pasts->of == NULL || pasts->rank == NULL) return DLAB_ENOMEM;
    return dlab_rows_extend(&pasts->nodes, 1, pasts->index->memory, err);
}

void dlab_pasts_close(dlab_pasts *pasts) { dlab_rows_free(&pasts->nodes, pasts->index->memory); }

/* The union of two different, non-empty subtrees. If one contains the other, it is returned itself. */
static uint32_t join(dlab_pasts *p, uint32_t a, uint32_t b, uint32_t depth, dlab_error *err)
{
    const dlab_past_node x = p->nodes.rows[a], y = p->nodes.rows[b];
    dlab_past_node both;
    uint32_t beyond_x = 0, beyond_y = 0;
    for (int k = 0; k < DLAB_PAST_WIDTH; k++) both.at[k] = x.at[k] > y.at[k] ? x.at[k] : y.at[k];
    for (int k = 0; k < DLAB_PAST_WIDTH && depth > 1; k++)
        if ((x.at[k] != y.at[k]) & (x.at[k] != 0) & (y.at[k] != 0))
            both.at[k] = join(p, x.at[k], y.at[k], depth - 1, err);
    for (int k = 0; k < DLAB_PAST_WIDTH; k++) {
        beyond_x |= both.at[k] ^ x.at[k];
        beyond_y |= both.at[k] ^ y.at[k];
    }
    return beyond_x == 0 ? a : beyond_y == 0 ? b : keep(p, &both, err);
}

uint32_t dlab_past_join(dlab_pasts *pasts, uint32_t root, dlab_past more, dlab_error *err)
{
    const size_t shared = pasts->nodes.count; /* newer nodes belong to this tree alone */
    if (dlab_past_end(pasts, root, more.session) >= more.end) return root;
    if (root == 0) root = more.root;
    else if (more.root != 0 && more.root != root) root = join(pasts, root, more.root, pasts->depth, err);
    /* Down to the leaf of the session: a shared node is copied before it changes. */
    uint32_t above = 0, branch = 0, at = root;
    for (uint32_t d = pasts->depth; d-- > 0;) {
        if (at < shared) {
            const dlab_past_node copy = pasts->nodes.rows[at];
            at = keep(pasts, &copy, err);
            if (at == 0) return 0;
            *(above != 0 ? &pasts->nodes.rows[above].at[branch] : &root) = at;
        }
        above = at;
        branch = more.session >> (d * DLAB_PAST_BITS) & (DLAB_PAST_WIDTH - 1);
        at = pasts->nodes.rows[above].at[branch];
    }
    if (at < more.end) pasts->nodes.rows[above].at[branch] = more.end;
    return root;
}

/* A search for unseen writes among the groups of a key. */
typedef struct search {
    const dlab_pasts *pasts;
    dlab_past read, write;
    uint32_t group, end; /* the groups that are left */
    uint32_t *out, count;
} search;

/* The first remaining group whose session is at least this one. The bisection is written out because it must
 * not branch. */
static uint32_t group_from(const search *s, uint32_t session)
{
    const uint32_t *sessions = s->pasts->index->group_session;
    uint32_t at = s->group;
    if (at == s->end || sessions[at] >= session) return at;
    for (uint32_t n = s->end - at; n > 1; n -= n / 2) at += (sessions[at + n / 2 - 1] < session) * (n / 2);
    return at + (sessions[at] < session);
}

static inline void look_at(search *s, uint32_t group)
{
    const uint32_t session = s->pasts->index->group_session[group];
    s->count += dlab_session_index_last(s->pasts->index, group, dlab_past_reach(s->pasts, s->write, session),
                                        dlab_past_reach(s->pasts, s->read, session), &s->out[s->count]);
}

static void look_in(search *s, uint32_t session)
{
    const uint32_t group = group_from(s, session);
    if (group < s->end && s->pasts->index->group_session[group] == session) look_at(s, group);
}

/* Collect unseen writes from the sessions that have advanced further in node x than in node y. Both nodes
 * cover the sessions from `first` on. */
static void compare(search *s, uint32_t x, uint32_t y, uint32_t depth, uint32_t first)
{
    const dlab_session_index *index = s->pasts->index;
    const uint32_t *a = s->pasts->nodes.rows[x].at, *b = s->pasts->nodes.rows[y].at;
    if (depth > 1) {
        for (uint32_t k = 0; k < DLAB_PAST_WIDTH; k++)
            if (a[k] != b[k] && a[k] != 0)
                compare(s, a[k], b[k], depth - 1, first + (k << (depth - 1) * DLAB_PAST_BITS));
        return;
    }
    for (s->group = group_from(s, first); s->group < s->end; s->group++) {
        const uint32_t session = index->group_session[s->group], k = session - first;
        if (k >= DLAB_PAST_WIDTH) return;
        if (a[k] > b[k] && session != s->read.session && session != s->write.session)
            s->count += dlab_session_index_last(index, s->group, b[k], a[k], &s->out[s->count]);
    }
}

uint32_t dlab_past_unseen(const dlab_pasts *pasts, dlab_past read, dlab_past write, uint32_t key,
                          bool versions, uint32_t *out)
{
    const dlab_session_index *index = pasts->index;
    search s = { pasts, read, write, index->key_first[key], index->key_first[key + 1], out, 0 };
    if (versions && index->version_order == DLAB_VERSION_ORDER_VALUES) {
        for (uint32_t g = s.group; g < s.end; g++) {
            const uint32_t at =
                dlab_session_index_seek(index, g, dlab_past_reach(pasts, read, index->group_session[g]));
            if (at > index->group_first[g]) out[s.count++] = index->newest[at - 1];
        }
    } else if (s.end - s.group <= DLAB_FEW_WRITERS) {
        for (uint32_t g = s.group; g < s.end; g++) look_at(&s, g);
    } else {
        look_in(&s, read.session);
        if (write.session != read.session) look_in(&s, write.session);
        compare(&s, read.root, write.root, pasts->depth, 0);
    }
    return s.count;
}

/* The past of an access that follows this one in its session or reads from it, added to the tree `root`. */
static uint32_t join_access(dlab_pasts *pasts, uint32_t root, uint32_t access, dlab_error *err)
{
    const dlab_past more = { pasts->of[access], pasts->index->at[access].session, access + 1 };
    return dlab_past_join(pasts, root, more, err);
}

int dlab_pasts_need(dlab_pasts *pasts, dlab_error *err)
{
    const dlab_session_index *index = pasts->index;
    const dlab_placed *placed = pasts->sequence->placed;
    dlab_error own = { 0 };
    if (pasts->of != NULL) return DLAB_OK;
    (void)allocate(pasts, &own);
    for (uint32_t place = 1; place <= index->count && own.code == DLAB_OK; place++) {
        const dlab_access *a = &index->at[placed[place].access];
        uint32_t past = 0;
        if (placed[place].before != 0) {
            const uint32_t before = placed[placed[place].before].access;
            past = index->at[before].session == a->session ? pasts->of[before]
                                                           : join_access(pasts, 0, before, &own);
        }
        if (a->writer < DLAB_INITIAL && index->at[a->writer].session != a->session)
            past = join_access(pasts, past, a->writer, &own);
        pasts->of[placed[place].access] = past;
        if (place % DLAB_SESSION_INDEX_STEPS == 0)
            (void)dlab_session_index_step(index, DLAB_SESSION_INDEX_STEPS, &own);
    }
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}

/* --- A history without a sequence */

/* A session that can advance, and when its next access ends (0 if time does not matter). */
typedef struct ready_session {
    uint32_t session, end;
} ready_session;

static inline bool ends_earlier(const ready_session *a, const ready_session *b) { return a->end < b->end; }

DLAB_DEFINE_HEAP(ready_heap, ready_session, ends_earlier);

/* The state of the traversal. */
typedef struct walk {
    dlab_pasts *pasts;
    const dlab_session_index *index;
    bool *skip;
    uint32_t *next, *past; /* for each session: its next access, its past so far */
    uint32_t *waits;       /* for each session: the access it waits for */
    uint32_t *queue;       /* for each access: a session that waits for it, + 1 */
    uint32_t *behind;      /* for each session: another one that waits for the same, + 1 */
    ready_session *ready;  /* a heap: the one that ends first is on top */
    uint32_t count, done;
    dlab_error *err;
} walk;

static void get_ready(walk *w, uint32_t session)
{
    const uint32_t end = w->pasts->timed ? w->index->at[w->next[session]].ended : 0;
    ready_heap_push(w->ready, w->count++, (ready_session){ session, end });
}

static uint32_t take_ready(walk *w) { return ready_heap_pop(w->ready, w->count--).session; }

static bool done(const walk *w, uint32_t access) { return access < w->next[w->index->at[access].session]; }

static void wait_for(walk *w, uint32_t session, uint32_t access)
{
    w->waits[session] = access;
    w->behind[session] = w->queue[access];
    w->queue[access] = session + 1;
}

static void wake(walk *w, uint32_t access)
{
    for (uint32_t s = w->queue[access]; s != 0; s = w->behind[s - 1]) {
        w->waits[s - 1] = DLAB_NONE;
        get_ready(w, s - 1);
    }
    w->queue[access] = 0;
}

/* Process the next access of a session, or make the session wait for an access that this one depends on. */
static void advance(walk *w, uint32_t session)
{
    const dlab_session_index *index = w->index;
    const dlab_session *s = &index->sessions[session];
    const uint32_t i = w->next[session], writer = index->at[i].writer;
    uint32_t *past = &w->past[session];
    if (i == s->first && s->parent != DLAB_NONE && s->parent_end > index->sessions[s->parent].first) {
        if (!done(w, s->parent_end - 1)) {
            wait_for(w, session, s->parent_end - 1);
            return;
        }
        *past = join_access(w->pasts, 0, s->parent_end - 1, w->err);
    }
    if (!index->at[i].writes && writer < DLAB_INITIAL && !w->skip[i] &&
        index->at[writer].session != session) {
        if (!done(w, writer)) {
            wait_for(w, session, writer);
            return;
        }
        *past = join_access(w->pasts, *past, writer, w->err);
    }
    w->pasts->of[i] = *past;
    w->pasts->rank[i] = w->done++;
    w->next[session] = i + 1;
    if (w->done % DLAB_SESSION_INDEX_STEPS == 0)
        (void)dlab_session_index_step(index, DLAB_SESSION_INDEX_STEPS, w->err);
    if (w->queue[i] != 0) wake(w, i);
    if (i + 1 < s->end) get_ready(w, session);
}

static int walk_open(walk *w, dlab_arena *arena)
{
    const size_t sessions = (size_t)w->index->session_count + 1, n = (size_t)w->index->count + 1;
    uint32_t **all[] = { &w->next, &w->past, &w->waits, &w->behind };
    for (size_t k = 0; k < sizeof all / sizeof *all; k++) {
        *all[k] = dlab_arena_alloc(arena, sessions, sizeof(uint32_t), w->err);
        if (*all[k] == NULL) return DLAB_ENOMEM;
    }
    w->queue = dlab_arena_alloc(arena, n, sizeof(uint32_t), w->err);
    w->ready = dlab_arena_alloc(arena, sessions, sizeof *w->ready, w->err);
    if (w->queue == NULL || w->ready == NULL) return DLAB_ENOMEM;
    for (uint32_t s = 0; s < w->index->session_count; s++) {
        w->next[s] = w->index->sessions[s].first;
        w->waits[s] = DLAB_NONE;
        if (w->next[s] < w->index->sessions[s].end) get_ready(w, s);
    }
    return DLAB_OK;
}

/* All remaining sessions wait, so some of them wait in a cycle. Report one read on the cycle, and let its
 * session continue. */
static void break_cycle(walk *w, uint32_t stuck, dlab_guarantee_result *unborn)
{
    const dlab_session_index *index = w->index;
    uint32_t s = stuck;
    /* s is on the cycle after this */
    for (uint32_t k = 0; k < index->session_count; k++) s = index->at[w->waits[s]].session;
    while (w->next[s] == index->sessions[s].end || index->at[w->next[s]].writes ||
           index->at[w->next[s]].writer != w->waits[s])
        s = index->at[w->waits[s]].session;
    const uint32_t read = w->next[s];
    uint32_t *link = &w->queue[w->waits[s]];
    while (*link != s + 1) link = &w->behind[*link - 1];
    *link = w->behind[s];
    w->skip[read] = true;
    dlab_session_mark_violated(index, read, DLAB_CAUSAL_GUARANTEES);
    dlab_session_index_witness(index, unborn, DLAB_WITNESS_UNBORN,
                               (const uint32_t[]){ read, index->at[read].writer }, 2);
    w->waits[s] = DLAB_NONE;
    get_ready(w, s);
}

int dlab_pasts_trace(dlab_pasts *pasts, bool *skip, dlab_guarantee_result *unborn, dlab_error *err)
{
    const dlab_session_index *index = pasts->index;
    dlab_error own = { 0 };
    dlab_arena arena = { .memory = index->memory };
    walk w = { .pasts = pasts, .index = index, .skip = skip, .err = &own };
    for (uint32_t i = 0; i < index->count; i++) {
        const dlab_access *a = &index->at[i];
        if (a->writes) continue;
        const bool later =
            a->writer < DLAB_INITIAL && index->at[a->writer].session == a->session && a->writer > i;
        skip[i] = later || a->writer == DLAB_NONE;
        if (!skip[i]) continue;
        dlab_session_mark_violated(index, i, DLAB_CAUSAL_GUARANTEES);
        dlab_session_index_witness(index, unborn, later ? DLAB_WITNESS_UNBORN : DLAB_WITNESS_UNWRITTEN,
                                   (const uint32_t[]){ i, a->writer }, later ? 2 : 1);
    }
    if (allocate(pasts, &own) == DLAB_OK) (void)walk_open(&w, &arena);
    for (uint32_t from = 0; own.code == DLAB_OK;) {
        while (w.count > 0 && own.code == DLAB_OK) advance(&w, take_ready(&w));
        while (from < index->session_count && w.next[from] == index->sessions[from].end) from++;
        if (from == index->session_count || own.code != DLAB_OK) break;
        break_cycle(&w, from, unborn);
    }
    dlab_arena_free(&arena);
    if (own.code == DLAB_OK) return dlab_session_index_step(index, index->count, err);
    return dlab_fail(err, own.code, "%s", own.text);
}
