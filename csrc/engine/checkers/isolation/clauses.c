/* Choices, what follows from them, and what is learned when they conflict: clause learning at the first
 * unique implication point (Marques-Silva and Sakallah, IEEE Trans. Comp. 48(5), 1999). Literal 2v says that
 * the first version of variable v comes first, and 2v + 1 that the second does. */
#include "engine/checkers/isolation/solver.h"

typedef struct dlab_solver_variable {
    uint32_t version[2];
    uint32_t uses[2]; /* for each literal: the list of the clauses that contain it */
    /* the true literal or NONE; its decision level; the clause that implied it */
    uint32_t literal, level, reason;
    bool marked;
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
    const variable fresh = { { a < b ? a : b, a < b ? b : a }, { NONE, NONE }, NONE, 0, NONE, false };
    uint32_t *number = dlab_isolation_index_table_at(s->index, &s->pairs, fresh.version[0], fresh.version[1]);
    if (number != NULL && *number == NONE) {
        *number = (uint32_t)s->variables.count;
        dlab_solver_push(s, &s->variables, fresh);
    }
    return number == NULL || s->index->err.code != DLAB_OK ? NONE : 2 * *number + (a > b);
}

static void assign(dlab_solver *s, uint32_t literal, uint32_t reason)
{
    variable *v = variable_of(s, literal);
    v->literal = literal;
    v->level = (uint32_t)s->levels.count;
    v->reason = reason;
    dlab_solver_push(s, &s->trail, literal);
}

static void backtrack(dlab_solver *s, size_t depth)
{
    if (depth >= s->levels.count) return;
    const level to = s->levels.rows[depth];
    while (s->trail.count > to.trail) variable_of(s, s->trail.rows[--s->trail.count])->literal = NONE;
    dlab_solver_order_trim(&s->order, to.arcs);
    s->levels.count = depth;
    s->propagated = to.trail;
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

static bool propagate(dlab_solver *s)
{
    s->conflict.count = 0;
    while (s->propagated < s->trail.count && s->index->err.code == DLAB_OK) {
        const uint32_t literal = s->trail.rows[s->propagated++], side = literal & 1;
        const variable *v = variable_of(s, literal);
        for (uint32_t u = v->uses[!side]; u != NONE; u = s->uses.rows[u].next)
            if (!visit(s, s->uses.rows[u].clause)) return false;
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
        if (v->marked || v->level == 0 || v == on) continue;
        v->marked = true;
        if (v->level == s->levels.count) pending++;
        else dlab_solver_push(s, &s->learned, opposite);
    }
    s->index->steps += count;
    return pending;
}

/* Store the learned clause, backjump to the level at which it becomes a unit clause, and assign its
 * literal. */
static void apply(dlab_solver *s, uint32_t implied)
{
    const uint32_t at = (uint32_t)s->clauses.count, length = (uint32_t)s->learned.count + 1;
    uint32_t depth = 0;
    dlab_solver_push(s, &s->learned, implied);
    dlab_solver_push(s, &s->clauses, length);
    for (uint32_t k = 0; k < length && s->index->err.code == DLAB_OK; k++) {
        const uint32_t literal = s->learned.rows[k];
        variable *v = variable_of(s, literal);
        const use entry = { at, v->uses[literal & 1] };
        v->marked = false;
        v->uses[literal & 1] = (uint32_t)s->uses.count;
        if (literal != implied && v->level > depth) depth = v->level;
        dlab_solver_push(s, &s->clauses, literal);
        dlab_solver_push(s, &s->uses, entry);
    }
    backtrack(s, depth);
    assign(s, implied, at);
}

static void learn(dlab_solver *s)
{
    const uint32_t *conflict = s->conflict.rows, *trail = s->trail.rows;
    uint32_t depth = 0;
    if (s->index->err.code != DLAB_OK) return;
    for (size_t k = 0; k < s->conflict.count; k++)
        if (variable_of(s, conflict[k])->level > depth) depth = variable_of(s, conflict[k])->level;
    s->refuted = depth == 0;
    if (s->refuted) return;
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
