/* Levels that say what a transaction must see: no read may miss a write of a transaction in its sight. The
 * sight is walked backwards, and only as far as the first write that any of the reads missed. */
#include "engine/checkers/isolation/solver.h"

/* The sight of one transaction. For each writer in it, s->parent has three numbers. */
enum { CHILD, EARLIER, LATER }; /* who sees it; and if that is by a ww edge of loose versions, these two */

typedef struct view {
    dlab_solver *s;
    dlab_isolation_index *l;
    uint32_t txn, horizon, count;
} view;

static uint32_t position(const view *v, uint32_t item) { return v->s->order.position[v->l->items[item].txn]; }

static void find_horizon(view *v)
{
    dlab_isolation_index *l = v->l;
    for (uint32_t r = l->txns[v->txn].reads; r < l->txns[v->txn + 1].reads; r++) {
        const dlab_isolation_index_read *read = &l->reads[r];
        const dlab_isolation_index_key *key = &l->keys[read->key];
        const uint32_t count = key->kind == KEY_PREDICATE ? key->loose_count : 1;
        for (uint32_t k = 0; k < count; k++) {
            const uint32_t next = key->kind == KEY_PREDICATE
                                      ? l->loose[key->loose + k]
                                      : dlab_isolation_index_next(l, read->key, read->version);
            if (next != NONE && position(v, next) < v->horizon && dlab_isolation_index_misses(l, read, next))
                v->horizon = position(v, next);
        }
        l->steps += count;
    }
}

/* Take a writer into the sight; false if it lies beyond the horizon. */
static bool reach(view *v, uint32_t writer, uint32_t child, uint8_t kind, uint32_t earlier, uint32_t later)
{
    dlab_solver *s = v->s;
    v->l->steps++;
    if (s->order.position[writer] < v->horizon) return false;
    if (s->seen[writer] == s->stamp) return true;
    uint32_t *parent = s->parent + 3 * (size_t)writer;
    parent[CHILD] = child, parent[EARLIER] = earlier, parent[LATER] = later;
    s->seen[writer] = s->stamp, s->via[writer] = kind, s->queue[v->count++] = writer;
    return true;
}

static void reach_writers(view *v, const dlab_isolation_index_read *read)
{
    const dlab_isolation_index *l = v->l;
    for (uint32_t k = 0; k < read->row_count; k++)
        (void)reach(v, l->items[ROWS(l->rows, uint32_t)[read->rows + k]].txn, read->txn, WR, NONE, NONE);
    for (uint32_t i = read->version; i != NONE && reach(v, l->items[i].txn, read->txn, WR, NONE, NONE);)
        i = l->items[i].before;
}

static void widen(view *v, uint32_t t)
{
    const dlab_isolation_index *l = v->l;
    for (uint32_t r = l->txns[t].reads; r < l->txns[t + 1].reads; r++) reach_writers(v, &l->reads[r]);
    if (v->s->rule.cycles.kinds & PROCESS && l->txns[t].before != NONE)
        (void)reach(v, l->txns[t].before, t, PROCESS, NONE, NONE);
    for (uint32_t i = l->txns[t].items; i < l->txns[t + 1].items && v->s->rule.sight == SIGHT_WRITERS; i++) {
        const uint32_t before = dlab_isolation_index_previous(l, i);
        if (before != NONE)
            (void)reach(v, l->items[before].txn, t, WW,
                        dlab_isolation_index_is_loose(l, before) ? before : NONE, i);
    }
}

static void blame(dlab_solver *s, uint32_t earlier, uint32_t later)
{
    const uint32_t literal = dlab_solver_literal(s, earlier, later);
    dlab_solver_push(s, &s->chain, &literal);
}

/* A read missed an item whose writer is in sight. */
static void object(view *v, const dlab_isolation_index_read *read, uint32_t item)
{
    dlab_solver *s = v->s;
    const dlab_hop miss = { v->txn, v->l->keys[read->key].kind == KEY_PREDICATE ? PREDICATE_RW : RW };
    s->chain.count = s->walk.count = 0;
    dlab_solver_push(s, &s->walk, &miss);
    if (dlab_isolation_index_is_loose(v->l, read->version)) blame(s, read->version, item);
    for (uint32_t t = v->l->items[item].txn; t != v->txn; t = s->parent[3 * (size_t)t + CHILD]) {
        const uint32_t *parent = s->parent + 3 * (size_t)t;
        dlab_solver_push(s, &s->walk, &(dlab_hop){ t, s->via[t] });
        if (parent[EARLIER] != NONE) blame(s, parent[EARLIER], parent[LATER]);
    }
    s->assumed = s->chain.count > 0;
    dlab_solver_forbid(s);
}

/* Do the reads from `since` on show all that a writer wrote to their keys, or something later? */
static bool shows(view *v, uint32_t writer, uint32_t since)
{
    dlab_isolation_index *l = v->l;
    for (uint32_t i = l->txns[writer].items; i < l->txns[writer + 1].items; i++) {
        const dlab_isolation_index_key *key = &l->keys[l->items[i].key];
        l->steps++;
        for (uint32_t r = key->txn == v->txn ? key->read : NONE; r != NONE && r >= since;
             r = l->reads[r].earlier)
            if (dlab_isolation_index_misses(l, &l->reads[r], i)) {
                object(v, &l->reads[r], i);
                return false;
            }
    }
    return true;
}

static bool check_view(dlab_solver *s, uint32_t t)
{
    dlab_isolation_index *l = s->l;
    view v = { s, l, t, s->order.position[t], 0 };
    uint32_t head = 0;
    find_horizon(&v);
    if (v.horizon == s->order.position[t]) return true;
    dlab_isolation_index_focus(l, t);
    s->seen[t] = ++s->stamp;
    if (s->rule.sight == SIGHT_MONOTONIC) {
        for (uint32_t r = l->txns[t].reads; r < l->txns[t + 1].reads; r++)
            for (reach_writers(&v, &l->reads[r]); head < v.count; head++)
                if (!shows(&v, s->queue[head], r)) return false;
        return true;
    }
    for (widen(&v, t); head < v.count && !dlab_solver_is_over(s); head++) {
        if (!shows(&v, s->queue[head], 0)) return false;
        if (s->rule.sight != SIGHT_DIRECT) widen(&v, s->queue[head]);
    }
    return true;
}

bool dlab_solver_check_sight(dlab_solver *s)
{
    bool clean = true;
    for (uint32_t t = 0; t < s->l->count && !dlab_solver_is_over(s); t++) clean &= check_view(s, t);
    return clean;
}
