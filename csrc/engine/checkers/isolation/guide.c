/* The guided search. A store orders transactions near the time at which they ran, even where the level does
 * not ask for it. So each node is confined to a window around that time, which keeps every repair local. The
 * bounds of the windows are assumptions: learned clauses name those that they rely on, and a refutation that
 * relies on some only widens them (clauses.c). A no therefore never depends on the guide.
 *
 * The search goes in rounds. A spot that takes more repairs than a round allows is left to the next one, so
 * that a hard stretch does not hide a simple contradiction elsewhere. */
#include "engine/checkers/isolation/solver.h"

/* Times are places in the history. */
enum {
    SLACK_FIRST = 1024,  /* by which a bound first gives way */
    ESTIMATE_WIDTH = 64, /* of the window around an estimated time */
    PATIENCE_FIRST = 2
};

typedef struct version_state {
    uint64_t position; /* of its commit, when it got its place */
    uint64_t repairs;  /* in this round */
    bool pending;
} version_state;

typedef struct search {
    dlab_solver *s;
    dlab_isolation_index *index;
    version_state *versions; /* by item */
    /* a stack of the loose versions whose arcs from the version before them may not hold */
    uint32_t *pending, pending_count;
    uint64_t patience; /* repairs of one spot in this round */
} search;

static uint32_t ended(const dlab_isolation_index *index, uint32_t t)
{
    const dlab_operation *op = dlab_history_at(index->history, t);
    return index->txns[t].acknowledged ? op->returned : op->called;
}

/* The order of the lines is not that of time if many reads end long before their writers begin. In a random
 * order, the mean lead is more than a tenth of the history. A very early call counts as later, because a file
 * without calls has them at the start. */
int dlab_solver_best_guide(const dlab_isolation_index *index)
{
    const uint64_t events = index->history->events;
    uint64_t lead = 0, reads = 0;
    for (const dlab_isolation_index_read *read = index->reads; read < index->reads + index->read_count;
         read++) {
        if (read->version == NONE) continue;
        const uint32_t writer = index->items[read->version].txn, seen = ended(index, read->txn);
        uint64_t begun = dlab_history_at(index->history, writer)->called;
        if (begun + events / 8 < ended(index, writer)) begun = ended(index, writer) - events / 8;
        lead += begun > seen ? begun - seen : 0;
        reads++;
    }
    return lead > reads * events / 64 ? GUIDE_ESTIMATED : GUIDE_RECORDED;
}

/* Give each node a window and a time in it. Commits of writes stay between call and response. Snapshots may
 * lag, so their windows are open to the past. */
static void open_windows(dlab_solver *s, const uint32_t *estimate)
{
    const dlab_isolation_index *index = s->index;
    dlab_solver_order *o = &s->order;
    for (uint32_t u = 0; u < o->nodes; u++) o->shifted[o->position[u]] = u;
    for (uint32_t k = o->nodes; k-- > 0;) {
        const uint32_t u = o->shifted[k], t = s->rule.cycles.opening ? u / 2 : u;
        uint32_t low = 0, high = NONE, time = NONE;
        if (t < index->count) {
            const bool commits = u == dlab_solver_commit(s, t);
            const uint32_t begin = estimate ? estimate[t] : dlab_history_at(index->history, t)->called;
            const uint32_t end = estimate ? begin + ESTIMATE_WIDTH : ended(index, t);
            time = estimate ? begin + ESTIMATE_WIDTH / 2 : commits ? end : begin;
            if (commits && index->txns[t].items < index->txns[t + 1].items) low = begin;
            if (index->txns[t].acknowledged) high = end;
        }
        for (uint32_t a = o->head[OUT][u]; a != NONE; a = o->arcs.rows[a].next[OUT]) {
            const uint32_t next = (uint32_t)(o->position[o->arcs.rows[a].end[1]] >> 32);
            if (next < time) time = next;
        }
        o->position[u] = (uint64_t)time << 32 | k;
        o->windows[u] = (dlab_solver_window){
            { low < time ? low : time, high }, { NONE, NONE }, { SLACK_FIRST, SLACK_FIRST }, false
        };
    }
    o->ties = o->nodes;
}

static bool is_searched(const dlab_isolation_index *index, uint32_t item)
{
    return dlab_isolation_index_is_loose(index, item) &&
           index->keys[index->items[item].key].kind != KEY_PREDICATE;
}

static void suspect(search *g, uint32_t item)
{
    if (!is_searched(g->index, item) || g->versions[item].pending) return;
    g->versions[item].pending = true;
    g->pending[g->pending_count++] = item;
}

/* Move a version to the place that the new position of its commit gives it. */
static void move_version(search *g, uint32_t item, uint64_t position)
{
    dlab_isolation_index *index = g->index;
    const uint32_t k = index->items[item].key;
    const dlab_isolation_index_key *key = &index->keys[k];
    uint32_t *loose = index->loose + key->loose, at = index->items[item].place - key->length;
    const uint32_t step = position > g->versions[item].position ? 1 : NONE; /* NONE is -1 */
    suspect(g, dlab_isolation_index_next(index, k, item));
    for (; at + step < key->loose_count && (g->versions[loose[at + step]].position < position) == (step == 1);
         at += step) {
        loose[at] = loose[at + step];
        index->items[loose[at]].place = key->length + at;
        index->steps++;
    }
    loose[at] = item;
    index->items[item].place = key->length + at;
    g->versions[item].position = position;
    suspect(g, dlab_isolation_index_next(index, k, item));
    suspect(g, item);
}

/* Suspect the versions whose arcs the latest moves of nodes may have broken. Returns false if the search is
 * over. */
static bool follow_moves(search *g)
{
    const dlab_isolation_index *index = g->index;
    dlab_solver_order *o = &g->s->order;
    if (o->ties > 1u << 30) g->s->until = 0; /* no more ties can be broken */
    while (o->shifted_count > 0 && !dlab_solver_is_over(g->s)) {
        const uint32_t u = o->shifted[--o->shifted_count], t = g->s->rule.cycles.opening ? u / 2 : u;
        o->windows[u].moved = false;
        if (t >= index->count) continue;
        for (uint32_t i = index->txns[t].items; i < index->txns[t + 1].items; i++)
            if (is_searched(index, i)) move_version(g, i, o->position[dlab_solver_commit(g->s, t)]);
        for (uint32_t r = index->txns[t].reads; r < index->txns[t + 1].reads; r++)
            suspect(g, dlab_isolation_index_next(index, index->reads[r].key, index->reads[r].version));
    }
    return !dlab_solver_is_over(g->s);
}

/* How far the worst arc of "item a before item b" points backwards. */
static uint64_t strain(const dlab_solver *s, uint32_t a, uint32_t b)
{
    const dlab_isolation_index *index = s->index;
    const uint64_t *position = s->order.position;
    const uint32_t later = index->items[b].txn;
    uint64_t from = position[dlab_solver_commit(s, index->items[a].txn)];
    uint64_t to = position[dlab_solver_overwrite(s, later)], worst = from > to ? from - to : 0;
    to = position[dlab_solver_commit(s, later)];
    for (uint32_t r = index->readers_of[a]; r < index->readers_of[a + 1] && s->rule.cycles.kinds & RW; r++) {
        from = position[dlab_solver_snapshot(s, index->reads[index->readers[r]].txn)];
        if (from > to && from - to > worst) worst = from - to;
    }
    return worst;
}

/* Order each pending version and the one before it in the way that moves less. Returns true if all their arcs
 * held. */
static bool repair_versions(search *g)
{
    dlab_solver *s = g->s;
    bool clean = true;
    while (follow_moves(g) && g->pending_count > 0) {
        const uint32_t b = g->pending[g->pending_count - 1],
                       before = dlab_isolation_index_previous(g->index, b);
        const uint32_t a = dlab_isolation_index_version(g->index, g->index->items[b].key, before);
        const bool holds = dlab_solver_arcs(s, a, b, NONE);
        clean &= holds;
        if (holds || g->versions[b].repairs++ >= g->patience) {
            g->versions[b].pending = false;
            g->pending_count--;
        } else if (!dlab_isolation_index_is_loose(g->index, before)) {
            dlab_solver_assert(s, dlab_solver_literal(s, a, b));
        } else {
            const bool swap = strain(s, b, a) < strain(s, a, b);
            dlab_solver_choose(s, dlab_solver_literal(s, swap ? b : a, swap ? a : b));
        }
    }
    return clean;
}

/* Look at every version and every view. Returns true if nothing needed a repair. */
static bool run_round(search *g)
{
    dlab_solver *s = g->s;
    dlab_isolation_index *index = g->index;
    for (uint32_t k = 0; k < index->key_count; k++)
        dlab_solver_sort_versions(s, &index->keys[k], 0, index->keys[k].loose_count);
    for (uint32_t i = index->item_count; i-- > 0;) {
        g->versions[i] =
            (version_state){ s->order.position[dlab_solver_commit(s, index->items[i].txn)], 0, false };
        suspect(g, i);
    }
    bool clean = repair_versions(g);
    for (uint32_t t = 0; t < index->count && s->rule.visibility != VISIBLE_NONE; t++)
        for (uint64_t k = 0; k < g->patience && !dlab_solver_is_over(s) && !dlab_solver_check_view(s, t);
             k++) {
            (void)repair_versions(g);
            clean = false;
        }
    return clean;
}

bool dlab_solver_follow_guide(dlab_solver *s, int guide)
{
    dlab_isolation_index *index = s->index;
    search g = { s, index, .patience = PATIENCE_FIRST };
    const uint32_t *estimate = guide == GUIDE_ESTIMATED ? dlab_solver_estimate_times(s) : NULL;
    s->order.windows =
        dlab_arena_alloc(&s->arena, (size_t)s->order.nodes + 1, sizeof *s->order.windows, &index->err);
    g.versions = dlab_arena_alloc(&s->arena, (size_t)index->item_count + 1, sizeof *g.versions, &index->err);
    g.pending = dlab_isolation_index_numbers(index, &s->arena, index->item_count);
    if (dlab_solver_is_over(s)) return false;
    open_windows(s, estimate);
    while (!run_round(&g) && !dlab_solver_is_over(s))
        if (g.patience < NONE) g.patience *= 2;
    return !dlab_solver_is_over(s);
}
