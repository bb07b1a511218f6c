/* Choices, what follows from them, and what is learned when they conflict: clause learning at the first
 * unique implication point (Marques-Silva and Sakallah, IEEE Trans. Comp. 48(5), 1999). Literal 2v says that
 * the first version of variable v comes first, and 2v + 1 that the second does. */
#include "engine/checkers/isolation/solver.h"

typedef struct variable {
    uint32_t version[2];
    uint32_t uses[2];                /* by literal: a list of the clauses that hold it */
    uint32_t literal, level, reason; /* the one that is true, or NONE; since when; by which clause */
    bool marked;
} variable;

typedef struct use {
    uint32_t clause, next;
} use;

/* What there was before a choice. */
typedef struct level {
    size_t trail, arcs;
} level;

void dlab_solver_clauses_open(dlab_solver *s)
{
    s->variables.row_size = sizeof(variable), s->uses.row_size = sizeof(use),
    s->levels.row_size = sizeof(level);
    s->trail.row_size = s->clauses.row_size = s->conflict.row_size = s->learned.row_size = sizeof(uint32_t);
}

static variable *variable_of(const dlab_solver *s, uint32_t literal)
{
    return &ROWS(s->variables, variable)[literal >> 1];
}

uint32_t dlab_solver_literal(dlab_solver *s, uint32_t a, uint32_t b)
{
    const variable fresh = { { a < b ? a : b, a < b ? b : a }, { NONE, NONE }, NONE, 0, NONE, false };
    uint32_t *number = dlab_isolation_index_table_at(s->l, &s->pairs, fresh.version[0], fresh.version[1]);
    if (number != NULL && *number == NONE) {
        *number = (uint32_t)s->variables.count;
        dlab_solver_push(s, &s->variables, &fresh);
    }
    return number == NULL || s->l->err.code != DLAB_OK ? NONE : 2 * *number + (a > b);
}

static void assign(dlab_solver *s, uint32_t literal, uint32_t reason)
{
    variable *v = variable_of(s, literal);
    v->literal = literal, v->level = (uint32_t)s->levels.count, v->reason = reason;
    dlab_solver_push(s, &s->trail, &literal);
}

static void retreat(dlab_solver *s, size_t depth)
{
    if (depth >= s->levels.count) return;
    const level to = ROWS(s->levels, level)[depth];
    while (s->trail.count > to.trail)
        variable_of(s, ROWS(s->trail, uint32_t)[--s->trail.count])->literal = NONE;
    dlab_solver_order_trim(&s->order, to.arcs);
    s->levels.count = depth, s->propagated = to.trail;
}

/* A clause is its length and its literals. False if none of them can hold; they are then the conflict. */
static bool visit(dlab_solver *s, uint32_t at)
{
    const uint32_t *clause = ROWS(s->clauses, uint32_t) + at;
    uint32_t open = NONE;
    for (uint32_t k = 1; k <= clause[0]; k++) {
        const uint32_t holds = variable_of(s, clause[k])->literal;
        s->l->steps++;
        if (holds == clause[k] || (holds == NONE && open != NONE)) return true;
        if (holds == NONE) open = clause[k];
    }
    if (open != NONE) assign(s, open, at);
    else (void)dlab_buffer_push(&s->conflict, s->l->memory, clause + 1, clause[0], &s->l->err);
    return open != NONE;
}

static bool propagate(dlab_solver *s)
{
    s->conflict.count = 0;
    while (s->propagated < s->trail.count && s->l->err.code == DLAB_OK) {
        const uint32_t literal = ROWS(s->trail, uint32_t)[s->propagated++], side = literal & 1;
        const variable *v = variable_of(s, literal);
        for (uint32_t u = v->uses[!side]; u != NONE; u = ROWS(s->uses, use)[u].next)
            if (!visit(s, ROWS(s->uses, use)[u].clause)) return false;
        if (!dlab_solver_arcs(s, v->version[side], v->version[!side], literal)) return false;
    }
    return true;
}

/* Take the variables of a clause into the one being learned; returns how many of the last level are new. */
static uint32_t resolve(dlab_solver *s, const uint32_t *literals, size_t count, const variable *on)
{
    uint32_t pending = 0;
    for (size_t k = 0; k < count; k++) {
        variable *v = variable_of(s, literals[k]);
        const uint32_t opposite = v->literal ^ 1;
        if (v->marked || v->level == 0 || v == on) continue;
        v->marked = true;
        if (v->level == s->levels.count) pending++;
        else dlab_solver_push(s, &s->learned, &opposite);
    }
    s->l->steps += count;
    return pending;
}

/* Keep the learned clause, go back to where it first applies, and apply it. */
static void apply(dlab_solver *s, uint32_t implied)
{
    const uint32_t at = (uint32_t)s->clauses.count, length = (uint32_t)s->learned.count + 1;
    uint32_t depth = 0;
    dlab_solver_push(s, &s->learned, &implied);
    dlab_solver_push(s, &s->clauses, &length);
    for (uint32_t k = 0; k < length && s->l->err.code == DLAB_OK; k++) {
        const uint32_t literal = ROWS(s->learned, uint32_t)[k];
        variable *v = variable_of(s, literal);
        const use entry = { at, v->uses[literal & 1] };
        v->marked = false, v->uses[literal & 1] = (uint32_t)s->uses.count;
        if (literal != implied && v->level > depth) depth = v->level;
        dlab_solver_push(s, &s->clauses, &literal);
        dlab_solver_push(s, &s->uses, &entry);
    }
    retreat(s, depth);
    assign(s, implied, at);
}

static void learn(dlab_solver *s)
{
    const uint32_t *conflict = ROWS(s->conflict, uint32_t), *trail = ROWS(s->trail, uint32_t);
    uint32_t depth = 0;
    if (s->l->err.code != DLAB_OK) return;
    for (size_t k = 0; k < s->conflict.count; k++)
        if (variable_of(s, conflict[k])->level > depth) depth = variable_of(s, conflict[k])->level;
    s->refuted = depth == 0;
    if (s->refuted) return;
    retreat(s, depth);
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
        const uint32_t *reason = ROWS(s->clauses, uint32_t) + v->reason;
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
    retreat(s, 0);
    assign(s, literal, NONE);
    settle(s);
}

void dlab_solver_choose(dlab_solver *s, uint32_t literal)
{
    if (literal == NONE || variable_of(s, literal)->literal != NONE) return;
    const level before = { s->trail.count, s->order.arcs.count };
    dlab_solver_push(s, &s->levels, &before);
    assign(s, literal, NONE);
    settle(s);
}

void dlab_solver_forbid(dlab_solver *s)
{
    const uint32_t *chain = ROWS(s->chain, uint32_t);
    for (size_t k = 0; k < s->chain.count && !dlab_solver_is_over(s); k++) dlab_solver_choose(s, chain[k]);
    if (dlab_solver_is_over(s)) return;
    s->conflict.count = 0;
    for (size_t k = 0; k < s->chain.count; k++) {
        if (variable_of(s, chain[k])->literal != chain[k]) return;
        dlab_solver_push(s, &s->conflict, &chain[k]);
    }
    learn(s);
    settle(s);
}
