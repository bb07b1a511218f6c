/* Expresses a level as arcs between snapshots and commits, and sweeps over the keys to find arcs that the
 * current order violates. */
#include "engine/checkers/isolation/solver.h"

static uint32_t snapshot(const dlab_solver *s, uint32_t t) { return dlab_solver_snapshot(s, t); }
static uint32_t commit(const dlab_solver *s, uint32_t t) { return dlab_solver_commit(s, t); }

/* Add to the conflict the literals on the path that `via` shows between two nodes. */
static void blame_path(dlab_solver *s, uint32_t at, uint32_t goal, int end)
{
    const dlab_solver_order *o = &s->order;
    while (at != goal) {
        const dlab_solver_arc *back = &o->arcs.rows[o->via[at]];
        if (back->literal != NONE) dlab_solver_push(s, &s->conflict, back->literal);
        at = back->end[end];
    }
}

static bool arc(dlab_solver *s, uint32_t from, uint32_t to, uint32_t literal)
{
    dlab_solver_order *o = &s->order;
    s->index->steps++;
    if (literal == NONE) return o->position[from] < o->position[to];
    if (dlab_solver_order_add(o, from, to, literal)) return true;
    dlab_solver_push(s, &s->conflict, literal);
    if (o->stuck[LATEST] == NONE) {
        blame_path(s, from, to, 0);
        return false;
    }
    blame_path(s, o->stuck[LATEST], to, 0);
    blame_path(s, o->stuck[EARLIEST], from, 1);
    for (int side = EARLIEST; side <= LATEST; side++) {
        const uint32_t bound = dlab_solver_bound(s, o->stuck[side], side);
        dlab_solver_push(s, &s->conflict, bound);
    }
    return false;
}

bool dlab_solver_arcs(dlab_solver *s, uint32_t a, uint32_t b, uint32_t literal)
{
    const dlab_isolation_index *index = s->index;
    const uint32_t later = index->items[b].txn;
    const uint32_t target = dlab_solver_overwrite(s, later);
    if (a < index->item_count && !arc(s, commit(s, index->items[a].txn), target, literal)) return false;
    for (uint32_t r = index->readers_of[a]; r < index->readers_of[a + 1] && s->rule.cycles.kinds & RW; r++) {
        const uint32_t reader = index->reads[index->readers[r]].txn;
        if (reader != later && !arc(s, snapshot(s, reader), commit(s, later), literal)) return false;
    }
    return true;
}

void dlab_solver_sort_versions(dlab_solver *s, const dlab_isolation_index_key *key, uint32_t from,
                               uint32_t to)
{
    dlab_isolation_index *index = s->index;
    uint32_t *loose = index->loose + key->loose + from;
    const uint32_t count = to - from;
    dlab_solver_entry *entries = s->order.moved;
    for (uint32_t k = 0; k < count; k++)
        entries[k] =
            (dlab_solver_entry){ s->order.position[commit(s, index->items[loose[k]].txn)], loose[k] };
    dlab_solver_sort(entries, count);
    for (uint32_t k = 0; k < count; k++) {
        loose[k] = entries[k].id;
        index->items[loose[k]].place = key->length + from + k;
    }
    index->steps += count;
}

/* Choose an order for each pair of adjacent versions of a key whose arcs do not hold yet. Returns true if all
 * held. */
static bool sweep_key(dlab_solver *s, uint32_t k, uint32_t from, uint32_t to)
{
    dlab_isolation_index *index = s->index;
    const dlab_isolation_index_key *key = &index->keys[k];
    const uint32_t *loose = index->loose + key->loose;
    const uint64_t *position = s->order.position;
    const uint32_t known = dlab_isolation_index_version(index, k, key->last);
    if (from == to || key->kind == KEY_PREDICATE) return true;
    dlab_solver_sort_versions(s, key, from, to);
    bool clean = from > 0 || dlab_solver_arcs(s, known, loose[0], NONE);
    if (!clean) dlab_solver_assert(s, dlab_solver_literal(s, known, loose[0]));
    for (uint32_t v = from + 1; v < to && !dlab_solver_is_over(s); v++) {
        const bool kept = position[commit(s, index->items[loose[v - 1]].txn)] <
                          position[commit(s, index->items[loose[v]].txn)];
        const uint32_t a = loose[v - kept], b = loose[v - !kept];
        if (dlab_solver_arcs(s, a, b, NONE)) continue;
        dlab_solver_choose(s, dlab_solver_literal(s, a, b));
        clean = false;
    }
    return clean;
}

static bool sweep(dlab_solver *s)
{
    bool clean = true;
    for (uint32_t k = 0; k < s->index->key_count && !dlab_solver_is_over(s); k++)
        clean &= sweep_key(s, k, 0, s->index->keys[k].loose_count);
    if (!clean || s->rule.visibility == VISIBLE_NONE) return clean;
    for (uint32_t t = 0; t < s->index->count && !dlab_solver_is_over(s); t++)
        clean &= dlab_solver_check_view(s, t);
    return clean;
}

/* The number of a key's sorted loose versions that commit before a position. The first `at` are known to. */
static uint32_t advance(const dlab_solver *s, const dlab_isolation_index_key *key, uint32_t at,
                        uint64_t position)
{
    const dlab_isolation_index *index = s->index;
    while (at < key->loose_count &&
           s->order.position[commit(s, index->items[index->loose[key->loose + at]].txn)] < position)
        at++;
    return at;
}

/* One choice disturbs its neighbours, so a stretch of the order takes many sweeps to settle. A long history
 * is settled stretch by stretch, so that its worst stretch does not cause sweeps over all of it. */
static void settle_stretches(dlab_solver *s)
{
    enum { STRETCH_MIN = 512, SWEEPS_MAX = 1000 };
    dlab_isolation_index *index = s->index;
    const uint32_t nodes = s->order.nodes;
    const uint64_t stretch = STRETCH_MIN + (uint64_t)index->key_count;
    if (nodes < 4 * stretch || !(s->rule.cycles.kinds & RW)) return;
    uint32_t *from = dlab_isolation_index_numbers(index, &s->arena, index->key_count);
    uint32_t *to = dlab_isolation_index_numbers(index, &s->arena, index->key_count);
    for (uint32_t k = 0; k < index->key_count; k++)
        dlab_solver_sort_versions(s, &index->keys[k], 0, index->keys[k].loose_count);
    for (uint64_t begin = 0; begin < nodes && !dlab_solver_is_over(s); begin += stretch) {
        bool clean = false;
        for (int sweeps = 0; sweeps < SWEEPS_MAX && !clean && !dlab_solver_is_over(s); sweeps++) {
            clean = true;
            for (uint32_t k = 0; k < index->key_count && !dlab_solver_is_over(s); k++) {
                if (sweeps == 0) from[k] = advance(s, &index->keys[k], from[k], begin);
                to[k] = advance(s, &index->keys[k], to[k] > from[k] ? to[k] : from[k], begin + 2 * stretch);
                clean &= sweep_key(s, k, from[k] - (from[k] > 0), to[k]);
            }
        }
    }
}

/* Compute the first order. It follows real time as far as the known arcs allow, with snapshots at calls and
 * commits at responses. Returns false if the arcs have a cycle. */
static bool start(dlab_solver *s, const dlab_txn_graph *g)
{
    dlab_isolation_index *index = s->index;
    const dlab_cycle_rule rule = s->rule.cycles;
    const uint32_t nodes = rule.kinds & REALTIME ? g->nodes : index->count, events = index->history->events;
    uint32_t *wanted = dlab_isolation_index_numbers(index, &s->arena, (size_t)events + 2 * (size_t)nodes),
             count = 0;
    if (dlab_solver_order_open(&s->order, index, &s->arena, snapshot(s, nodes))) return true;
    for (uint32_t u = 0; u < nodes && !dlab_isolation_index_halts(index, 1); u++) {
        if (rule.opening) dlab_solver_order_link(&s->order, snapshot(s, u), commit(s, u), NONE);
        for (uint32_t e = g->first[u]; e < g->first[u + 1]; e++) {
            const uint32_t kinds = g->kinds[e] & rule.kinds, v = g->to[e];
            if (kinds == 0) continue;
            dlab_solver_order_link(&s->order, kinds & (rule.opening | WW) ? commit(s, u) : snapshot(s, u),
                                   kinds & rule.opening ? snapshot(s, v) : commit(s, v), NONE);
        }
    }
    for (uint32_t t = 0; t < index->count; t++) {
        const dlab_operation *op = dlab_history_at(index->history, t);
        if (rule.opening) wanted[op->called] = snapshot(s, t) + 1;
        wanted[index->txns[t].acknowledged ? op->returned : op->called] = commit(s, t) + 1;
    }
    for (uint32_t place = 0; place < events; place++)
        if (wanted[place] != 0) wanted[count++] = wanted[place] - 1;
    for (uint32_t u = index->count; u < nodes; u++) wanted[count++] = commit(s, u);
    return dlab_solver_order_start(&s->order, wanted, count);
}

int32_t dlab_solver_search(dlab_txn_graph *g, dlab_level_rule rule, int guide,
                           dlab_isolation_witness *witness, uint64_t (*positions)[2])
{
    dlab_isolation_index *index = g->index;
    dlab_solver s = { .index = index, .rule = rule, .arena.memory = index->memory };
    if (rule.visibility != VISIBLE_NONE) {
        s.queue = dlab_isolation_index_numbers(index, &s.arena, index->count);
        s.seen = dlab_isolation_index_numbers(index, &s.arena, index->count);
        s.parent = dlab_isolation_index_numbers(index, &s.arena, 3 * (size_t)index->count);
        s.via = dlab_arena_alloc(&s.arena, (size_t)index->count + 1, 1, &index->err);
    }
    s.refuted = !start(&s, g);
    s.until = index->steps + (guide == GUIDE_NONE ? index->options.steps_max : index->guided_steps_max);
    if (s.until < index->steps) s.until = UINT64_MAX;
    s.fixed = s.order.arcs.count;
    if (guide == GUIDE_NONE && index->registers && !dlab_solver_is_over(&s)) settle_stretches(&s);
    bool holds = guide != GUIDE_NONE && !dlab_solver_is_over(&s) && dlab_solver_follow_guide(&s, guide);
    while (guide == GUIDE_NONE && !holds && !dlab_solver_is_over(&s))
        holds = sweep(&s) && !dlab_solver_is_over(&s);
    for (uint32_t t = 0; t < index->count && holds && positions != NULL; t++) {
        positions[t][0] = s.order.position[snapshot(&s, t)];
        positions[t][1] = s.order.position[commit(&s, t)];
    }
    if (s.refuted && s.walk.count > 0 && index->err.code == DLAB_OK) {
        *witness = dlab_txn_witness(index, s.walk.rows, s.walk.count);
        witness->assumed = s.assumed;
    }
    dlab_solver_clauses_close(&s);
    dlab_rows_free(&s.chain, index->memory);
    dlab_rows_free(&s.walk, index->memory);
    dlab_rows_free(&s.order.arcs, index->memory);
    dlab_isolation_index_table_free(index, &s.pairs);
    dlab_arena_free(&s.arena);
    return holds ? DLAB_VERDICT_YES : s.refuted ? DLAB_VERDICT_NO : DLAB_VERDICT_UNKNOWN;
}

int32_t dlab_solver_decide(dlab_txn_graph *g, dlab_level_rule rule, dlab_isolation_witness *witness)
{
    dlab_isolation_index *index = g->index;
    /* Where the plain search has failed once, it is likely to fail again. */
    const bool guided_first = index->hard;
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    for (int k = 0; k < 2 && verdict == DLAB_VERDICT_UNKNOWN && index->err.code == DLAB_OK; k++) {
        const int guide = (k == 0) == guided_first ? dlab_solver_best_guide(index) : GUIDE_NONE;
        verdict = dlab_solver_search(g, rule, guide, witness, NULL);
        index->hard |= verdict == DLAB_VERDICT_UNKNOWN;
    }
    return verdict;
}
