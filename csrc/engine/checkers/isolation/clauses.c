/* Choices, what follows from them, and what is learned when they conflict: clause learning at the first
 * unique implication point (Marques-Silva and Sakallah, IEEE Trans. Comp. 48(5), 1999). Literal 2v says that
 * the first version of variable v comes first, and 2v + 1 that the second does. */
#include "engine/checkers/isolation/solver.h"

typedef struct dlab_solver_variable {
    uint32_t version[2]; /* for the bound of a window: NONE, and 2 * node + side */
    uint32_t uses[2];    /* for each literal: the list of the clauses that contain it, or that watch it */
    /* the true literal or NONE; its decision level; the clause that implied it */
    uint32_t literal, level, reason;
    bool marked;
    bool soft; /* at level 0: it is a bound of a window, or follows from one */
} variable;

typedef struct dlab_solver_use {
    uint32_t clause, next;
} use;

/* The lengths of the trail and of the arcs before a choice. */
typedef struct dlab_solver_level {
    size_t trail, arcs;
} level;

void dlab_solver_clauses_close(dlab_solver *s)
{
    dlab_rows_free(&s->variables, s->index->memory);
    dlab_rows_free(&s->trail, s->index->memory);
    dlab_rows_free(&s->levels, s->index->memory);
    dlab_rows_free(&s->clauses, s->index->memory);
    dlab_rows_free(&s->uses, s->index->memory);
    dlab_rows_free(&s->conflict, s->index->memory);
    dlab_rows_free(&s->learned, s->index->memory);
}

static variable *variable_of(const dlab_solver *s, uint32_t literal)
{
    return &s->variables.rows[literal >> 1];
}

uint32_t dlab_solver_literal(dlab_solver *s, uint32_t a, uint32_t b)
{
    const variable fresh = { { a < b ? a : b, a < b ? b : a }, { NONE, NONE }, NONE, 0, NONE, false, false };
    uint32_t *number = dlab_isolation_index_table_at(s->index, &s->pairs, fresh.version[0], fresh.version[1]);
    if (number != NULL && *number == NONE) {
        *number = (uint32_t)s->variables.count;
        dlab_solver_push(s, &s->variables, fresh);
    }
    return number == NULL || s->index->err.code != DLAB_OK ? NONE : 2 * *number + (a > b);
}

uint32_t dlab_solver_bound(dlab_solver *s, uint32_t node, int side)
{
    uint32_t *literal = &s->order.windows[node].literal[side];
    if (*literal != NONE) return *literal;
    *literal = 2 * (uint32_t)s->variables.count;
    const variable kept = {
        { NONE, 2 * node + (uint32_t)side }, { NONE, NONE }, *literal, 0, NONE, false, true
    };
    dlab_solver_push(s, &s->variables, kept);
    return *literal;
}

static void assign(dlab_solver *s, uint32_t literal, uint32_t reason)
{
    variable *v = variable_of(s, literal);
    v->literal = literal;
    v->level = (uint32_t)s->levels.count;
    v->reason = reason;
    v->soft = false;
    if (v->level == 0 && reason != NONE && s->index->err.code == DLAB_OK)
        for (uint32_t k = 1; k <= s->clauses.rows[reason]; k++)
            v->soft |= variable_of(s, s->clauses.rows[reason + k])->soft;
    dlab_solver_push(s, &s->trail, literal);
}

static void undo(dlab_solver *s, level to, size_t depth)
{
    while (s->trail.count > to.trail) variable_of(s, s->trail.rows[--s->trail.count])->literal = NONE;
    dlab_solver_order_trim(&s->order, to.arcs);
    s->levels.count = depth;
    s->propagated = to.trail;
}

static void backtrack(dlab_solver *s, size_t depth)
{
    if (depth < s->levels.count) undo(s, s->levels.rows[depth], depth);
}

/* Unit propagation for the clause at `at`, which is stored as its length and its literals. Returns false if
 * all literals are false; they then become the conflict. */
static bool visit(dlab_solver *s, uint32_t at)
{
    const uint32_t *clause = s->clauses.rows + at;
    uint32_t open = NONE;
    for (uint32_t k = 1; k <= clause[0]; k++) {
        const uint32_t holds = variable_of(s, clause[k])->literal;
        s->index->steps++;
        if (holds == clause[k] || (holds == NONE && open != NONE)) return true;
        if (holds == NONE) open = clause[k];
    }
    if (open != NONE) assign(s, open, at);
    else if (dlab_rows_reserve(&s->conflict, clause[0], s->index->memory, &s->index->err) == DLAB_OK)
        for (uint32_t k = 1; k <= clause[0]; k++) s->conflict.rows[s->conflict.count++] = clause[k];
    return open != NONE;
}

/* A guided search lists a clause only under its first two literals, which it watches (Moskewicz et al., DAC
 * 2001). The literal of the use at *link has become false. Move the use to a literal that is not false, if
 * there is one. Returns true if the clause needs no visit. */
static bool rewatch(dlab_solver *s, uint32_t *link, uint32_t literal)
{
    const uint32_t u = *link;
    use *entry = &s->uses.rows[u];
    uint32_t *clause = s->clauses.rows + entry->clause;
    if (clause[0] < 3) return false;
    const uint32_t own = clause[1] == literal ? 1 : 2, other = clause[3 - own];
    s->index->steps++;
    if (variable_of(s, other)->literal == other) return true;
    for (uint32_t k = 3; k <= clause[0]; k++) {
        const uint32_t next = clause[k];
        variable *v = variable_of(s, next);
        if (v->literal == (next ^ 1)) continue;
        clause[own] = next;
        clause[k] = literal;
        *link = entry->next;
        entry->next = v->uses[next & 1];
        v->uses[next & 1] = u;
        return true;
    }
    return false;
}

static bool propagate(dlab_solver *s)
{
    s->conflict.count = 0;
    while (s->propagated < s->trail.count && s->index->err.code == DLAB_OK) {
        const uint32_t literal = s->trail.rows[s->propagated++], side = literal & 1;
        variable *v = variable_of(s, literal);
        for (uint32_t *link = &v->uses[!side], u; (u = *link) != NONE;) {
            const bool done = s->order.windows != NULL && rewatch(s, link, literal ^ 1);
            if (!done && !visit(s, s->uses.rows[u].clause)) return false;
            if (*link == u) link = &s->uses.rows[u].next;
        }
        if (!dlab_solver_arcs(s, v->version[side], v->version[!side], literal)) return false;
    }
    return true;
}

/* Resolve a clause into the one being learned. Returns the number of new variables of the last decision
 * level. */
static uint32_t resolve(dlab_solver *s, const uint32_t *literals, size_t count, const variable *on)
{
    uint32_t pending = 0;
    for (size_t k = 0; k < count; k++) {
        variable *v = variable_of(s, literals[k]);
        const uint32_t opposite = v->literal ^ 1;
        if (v->marked || (v->level == 0 && !v->soft) || v == on) continue;
        v->marked = true;
        if (v->level == s->levels.count) pending++;
        else dlab_solver_push(s, &s->learned, opposite);
    }
    s->index->steps += count;
    return pending;
}

/* Begin the learned clause with the two literals to watch: those of the latest decision levels. Bounds count
 * as earlier than all others, because they are not undone. */
static void put_latest_first(dlab_solver *s)
{
    uint32_t *literals = s->learned.rows;
    for (size_t first = 0; first < 2; first++)
        for (size_t k = first + 1; k < s->learned.count; k++) {
            const uint32_t literal = literals[k];
            const variable *v = variable_of(s, literal);
            if (v->version[0] == NONE || v->level < variable_of(s, literals[first])->level) continue;
            literals[k] = literals[first];
            literals[first] = literal;
        }
}

/* Store the learned clause, backjump to the level at which it becomes a unit clause, and assign its
 * literal. */
static void apply(dlab_solver *s, uint32_t implied)
{
    const uint32_t at = (uint32_t)s->clauses.count, length = (uint32_t)s->learned.count + 1;
    uint32_t depth = 0;
    dlab_solver_push(s, &s->learned, implied);
    dlab_solver_push(s, &s->clauses, length);
    if (s->order.windows != NULL && s->index->err.code == DLAB_OK) put_latest_first(s);
    for (uint32_t k = 0; k < length && s->index->err.code == DLAB_OK; k++) {
        const uint32_t literal = s->learned.rows[k];
        variable *v = variable_of(s, literal);
        const use entry = { at, v->uses[literal & 1] };
        v->marked = false;
        if (literal != implied && v->level > depth) depth = v->level;
        dlab_solver_push(s, &s->clauses, literal);
        if (s->order.windows != NULL && k >= 2) continue;
        v->uses[literal & 1] = (uint32_t)s->uses.count;
        dlab_solver_push(s, &s->uses, entry);
    }
    backtrack(s, depth);
    assign(s, implied, at);
}

/* Give up a bound for a wider one. The clauses that relied on it are true from now on. */
static void widen(dlab_solver *s, variable *v)
{
    dlab_solver_window *w = &s->order.windows[v->version[1] >> 1];
    const uint32_t side = v->version[1] & 1, gap = side == EARLIEST ? w->bound[side] : ~w->bound[side];
    const uint32_t slack = w->slack[side] < gap ? w->slack[side] : gap;
    w->bound[side] += side == EARLIEST ? -slack : slack;
    w->slack[side] = slack < 1u << 29 ? 4 * slack : NONE;
    w->literal[side] = NONE;
    v->literal ^= 1;
    v->soft = false;
}

/* A conflict needs no choice. Widen the windows that it follows from, and start again from the current order.
 * Returns false if there are none. */
static bool relax(dlab_solver *s)
{
    bool widened = false;
    for (size_t k = 0; k < s->conflict.count && s->index->err.code == DLAB_OK; k++) {
        variable *v = variable_of(s, s->conflict.rows[k]);
        s->index->steps++;
        if (!v->soft) continue;
        v->soft = false;
        if (v->version[0] == NONE) {
            widen(s, v);
            widened = true;
            continue;
        }
        for (uint32_t j = 1; j <= s->clauses.rows[v->reason]; j++)
            dlab_solver_push(s, &s->conflict, s->clauses.rows[v->reason + j]);
    }
    undo(s, (level){ 0, s->fixed }, 0);
    return widened;
}

static void learn(dlab_solver *s)
{
    const uint32_t *conflict = s->conflict.rows, *trail = s->trail.rows;
    uint32_t depth = 0;
    if (s->index->err.code != DLAB_OK) return;
    for (size_t k = 0; k < s->conflict.count; k++)
        if (variable_of(s, conflict[k])->level > depth) depth = variable_of(s, conflict[k])->level;
    if (depth == 0) {
        s->refuted = s->order.windows == NULL || !relax(s);
        return;
    }
    backtrack(s, depth);
    s->learned.count = 0;
    uint32_t pending = resolve(s, conflict, s->conflict.count, NULL);
    for (size_t k = s->trail.count; k-- > 0;) {
        variable *v = variable_of(s, trail[k]);
        if (!v->marked) continue;
        v->marked = false;
        if (--pending == 0) {
            apply(s, trail[k] ^ 1);
            return;
        }
        const uint32_t *reason = s->clauses.rows + v->reason;
        pending += resolve(s, reason + 1, reason[0], v);
    }
}

static void settle(dlab_solver *s)
{
    while (!dlab_solver_is_over(s) && !propagate(s)) learn(s);
}

void dlab_solver_assert(dlab_solver *s, uint32_t literal)
{
    if (literal == NONE) return;
    backtrack(s, 0);
    assign(s, literal, NONE);
    settle(s);
}

void dlab_solver_choose(dlab_solver *s, uint32_t literal)
{
    if (literal == NONE || variable_of(s, literal)->literal != NONE) return;
    const level before = { s->trail.count, s->order.arcs.count };
    dlab_solver_push(s, &s->levels, before);
    assign(s, literal, NONE);
    settle(s);
}

void dlab_solver_forbid(dlab_solver *s)
{
    const uint32_t *chain = s->chain.rows;
    for (size_t k = 0; k < s->chain.count && !dlab_solver_is_over(s); k++) dlab_solver_choose(s, chain[k]);
    if (dlab_solver_is_over(s)) return;
    s->conflict.count = 0;
    for (size_t k = 0; k < s->chain.count; k++) {
        if (variable_of(s, chain[k])->literal != chain[k]) return;
        dlab_solver_push(s, &s->conflict, chain[k]);
    }
    learn(s);
    settle(s);
}
