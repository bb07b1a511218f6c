/* Checks the levels that are defined by visibility: no read may miss a write of a transaction that is visible
 * to the reader. The visible transactions are walked backwards, only as far as the horizon, which is the
 * earliest write that any of the reads missed. */
#include "engine/checkers/isolation/solver.h"

/* For each visible writer, s->parent has three numbers: the transaction that sees it and, if that is through
 * a ww edge between loose versions, those two versions. */
enum { CHILD, EARLIER, LATER };

typedef struct view {
    dlab_solver *s;
    dlab_isolation_index *index;
    uint32_t txn;
    uint64_t horizon;
    uint32_t count;
} view;

static uint64_t position(const view *v, uint32_t item)
{
    return v->s->order.position[v->index->items[item].txn];
}

static void find_horizon(view *v)
{
    dlab_isolation_index *index = v->index;
    for (uint32_t r = index->txns[v->txn].reads; r < index->txns[v->txn + 1].reads; r++) {
        const dlab_isolation_index_read *read = &index->reads[r];
        const dlab_isolation_index_key *key = &index->keys[read->key];
        const uint32_t count = key->kind == KEY_PREDICATE ? key->loose_count : 1;
        for (uint32_t k = 0; k < count; k++) {
            const uint32_t next = key->kind == KEY_PREDICATE
                                      ? index->loose[key->loose + k]
                                      : dlab_isolation_index_next(index, read->key, read->version);
            if (next != NONE && position(v, next) < v->horizon &&
                dlab_isolation_index_misses(index, read, next))
                v->horizon = position(v, next);
        }
        index->steps += count;
    }
}

/* Add a writer to the visible set. Returns false if it lies before the horizon. */
static bool reach(view *v, uint32_t writer, uint32_t child, uint8_t kind, uint32_t earlier, uint32_t later)
{
    dlab_solver *s = v->s;
    v->index->steps++;
    if (s->order.position[writer] < v->horizon) return false;
    if (s->seen[writer] == s->stamp) return true;
    uint32_t *parent = s->parent + 3 * (size_t)writer;
    parent[CHILD] = child;
    parent[EARLIER] = earlier;
    parent[LATER] = later;
    s->seen[writer] = s->stamp;
    s->via[writer] = kind;
    s->queue[v->count++] = writer;
    return true;
}

static void reach_writers(view *v, const dlab_isolation_index_read *read)
{
    const dlab_isolation_index *index = v->index;
    for (uint32_t k = 0; k < read->row_count; k++)
        (void)reach(v, index->items[index->rows.rows[read->rows + k]].txn, read->txn, WR, NONE, NONE);
    for (uint32_t i = read->version; i != NONE && reach(v, index->items[i].txn, read->txn, WR, NONE, NONE);)
        i = index->items[i].before;
}

static void widen(view *v, uint32_t t)
{
    const dlab_isolation_index *index = v->index;
    for (uint32_t r = index->txns[t].reads; r < index->txns[t + 1].reads; r++)
        reach_writers(v, &index->reads[r]);
    if (v->s->rule.cycles.kinds & PROCESS && index->txns[t].before != NONE)
        (void)reach(v, index->txns[t].before, t, PROCESS, NONE, NONE);
    for (uint32_t i = index->txns[t].items;
         i < index->txns[t + 1].items && v->s->rule.visibility == VISIBLE_WRITERS; i++) {
        const uint32_t before = dlab_isolation_index_previous(index, i);
        if (before != NONE)
            (void)reach(v, index->items[before].txn, t, WW,
                        dlab_isolation_index_is_loose(index, before) ? before : NONE, i);
    }
}

static void blame(dlab_solver *s, uint32_t earlier, uint32_t later)
{
    const uint32_t literal = dlab_solver_literal(s, earlier, later);
    dlab_solver_push(s, &s->chain, literal);
}

/* A read missed an item whose writer is visible. Record the cycle, and forbid the choices that led to it. */
static void report_miss(view *v, const dlab_isolation_index_read *read, uint32_t item)
{
    dlab_solver *s = v->s;
    const dlab_hop miss = { v->txn, v->index->keys[read->key].kind == KEY_PREDICATE ? PREDICATE_RW : RW };
    s->chain.count = s->walk.count = 0;
    dlab_solver_push(s, &s->walk, miss);
    if (dlab_isolation_index_is_loose(v->index, read->version)) blame(s, read->version, item);
    for (uint32_t t = v->index->items[item].txn; t != v->txn; t = s->parent[3 * (size_t)t + CHILD]) {
        const uint32_t *parent = s->parent + 3 * (size_t)t;
        dlab_solver_push(s, &s->walk, (dlab_hop){ t, s->via[t] });
        if (parent[EARLIER] != NONE) blame(s, parent[EARLIER], parent[LATER]);
    }
    s->assumed = s->chain.count > 0;
    dlab_solver_forbid(s);
}

/* Do the reads from `since` on show every write of `writer` to their keys, or a later version? */
static bool shows(view *v, uint32_t writer, uint32_t since)
{
    dlab_isolation_index *index = v->index;
    for (uint32_t i = index->txns[writer].items; i < index->txns[writer + 1].items; i++) {
        const dlab_isolation_index_key *key = &index->keys[index->items[i].key];
        index->steps++;
        for (uint32_t r = key->txn == v->txn ? key->read : NONE; r != NONE && r >= since;
             r = index->reads[r].earlier)
            if (dlab_isolation_index_misses(index, &index->reads[r], i)) {
                report_miss(v, &index->reads[r], i);
                return false;
            }
    }
    return true;
}

bool dlab_solver_check_view(dlab_solver *s, uint32_t t)
{
    dlab_isolation_index *index = s->index;
    view v = { s, index, t, s->order.position[t], 0 };
    uint32_t head = 0;
    find_horizon(&v);
    if (v.horizon == s->order.position[t]) return true;
    dlab_isolation_index_focus(index, t);
    s->seen[t] = ++s->stamp;
    if (s->rule.visibility == VISIBLE_MONOTONIC) {
        for (uint32_t r = index->txns[t].reads; r < index->txns[t + 1].reads; r++)
            for (reach_writers(&v, &index->reads[r]); head < v.count; head++)
                if (!shows(&v, s->queue[head], r)) return false;
        return true;
    }
    for (widen(&v, t); head < v.count && !dlab_solver_is_over(s); head++) {
        if (!shows(&v, s->queue[head], 0)) return false;
        if (s->rule.visibility != VISIBLE_DIRECT) widen(&v, s->queue[head]);
    }
    return true;
}
