/* The search for an order of the loose versions under which a level holds. That is NP-complete from prefix
 * consistency on (Papadimitriou, JACM 26(4), 1979; Biswas and Enea, OOPSLA 2019).
 *
 * The solver keeps one order of all snapshots and commits that agrees with every arc so far. It makes a
 * choice only where that order violates the level. A choice is a literal, "version a comes before version b",
 * which adds its ww and rw arcs. A cycle identifies the conflicting literals, and a clause is learned from
 * them as in a SAT solver. So memory grows with the choices that matter, not with all pairs of writers. */
#ifndef DISTLAB_CHECKERS_ISOLATION_SOLVER_H
#define DISTLAB_CHECKERS_ISOLATION_SOLVER_H
#include "engine/checkers/isolation/graph.h"

/* Which writers must be visible to a transaction, at the levels that no cycle rule describes: those that its
 * earlier reads saw; those that any of its reads saw; these and all that they saw; or these and earlier
 * writers of its keys too. */
enum { VISIBLE_NONE, VISIBLE_MONOTONIC, VISIBLE_DIRECT, VISIBLE_TRANSITIVE, VISIBLE_WRITERS };

typedef struct dlab_level_rule {
    dlab_cycle_rule cycles;
    uint8_t visibility;
} dlab_level_rule;

typedef struct dlab_solver_arc {
    uint32_t end[2], next[2]; /* from and to; the next arc out of the first, and into the second */
    uint32_t literal;
} dlab_solver_arc;

/* A topological order that is kept while arcs come and go (Pearce and Kelly, ACM JEA 11, 2006). */
typedef struct dlab_solver_order {
    dlab_isolation_index *index;
    DLAB_TYPED_ROWS(dlab_solver_arc) arcs;
    uint32_t *head[2], *position, *seen, *via, stamp;
    uint64_t *moved;
    uint32_t *places;
} dlab_solver_order;

typedef struct dlab_solver {
    dlab_isolation_index *index;
    dlab_level_rule rule;
    dlab_arena arena;
    dlab_solver_order order;
    dlab_isolation_index_table pairs;
    DLAB_TYPED_ROWS(struct dlab_solver_variable) variables;
    DLAB_TYPED_ROWS(struct dlab_solver_level) levels;
    DLAB_TYPED_ROWS(struct dlab_solver_use) uses;
    DLAB_TYPED_ROWS(uint32_t) trail, clauses, conflict, learned, chain; /* literals */
    DLAB_TYPED_ROWS(dlab_hop) walk; /* the cycle of the latest violation of visibility */
    size_t propagated;
    uint64_t until;
    bool refuted;
    bool assumed; /* `walk` depends on choices */
    uint32_t *queue, *parent, *seen, stamp;
    uint8_t *via;
} dlab_solver;

/* Allocate an order of this many nodes. */
int dlab_solver_order_open(dlab_solver_order *o, dlab_isolation_index *index, dlab_arena *arena,
                           uint32_t nodes);
/* Add an arc before the first order is computed. */
void dlab_solver_order_link(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal);
/* Compute the first order, which follows `wanted` where the arcs allow. Returns false if they have a
 * cycle. */
bool dlab_solver_order_start(dlab_solver_order *o, const uint32_t *wanted, uint32_t count);

/* Add an arc and repair the order. Returns false if it closes a cycle; `via` then leads from `from` back to
 * `to`. */
bool dlab_solver_order_add(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal);

/* Remove the latest arcs until `count` are left. */
void dlab_solver_order_trim(dlab_solver_order *o, size_t count);

/* Sort words in place. */
void dlab_solver_sort(uint64_t *words, size_t count);

/* The literal "version a comes before item b"; NONE without memory. Versions are those of `readers_of`. */
uint32_t dlab_solver_literal(dlab_solver *s, uint32_t a, uint32_t b);

/* Make a literal true permanently. */
void dlab_solver_assert(dlab_solver *s, uint32_t literal);
/* Make a literal true as a choice that a conflict may undo. */
void dlab_solver_choose(dlab_solver *s, uint32_t literal);

/* Learn that the literals in s->chain cannot all hold. */
void dlab_solver_forbid(dlab_solver *s);

/* Add the arcs of "a before b" on behalf of a literal; false if they close a cycle. If the literal is NONE,
 * only test whether the order already satisfies them. */
bool dlab_solver_arcs(dlab_solver *s, uint32_t a, uint32_t b, uint32_t literal);

/* Look for transactions that miss a write that must be visible to them. Returns true if there is none. */
bool dlab_solver_check_visibility(dlab_solver *s);

/* Decide a level for a history that satisfies read committed, and return DLAB_VERDICT_*. After a yes, the
 * places of the loose versions give the order found. After a no, *witness is set if the rule has a visibility
 * condition. */
int32_t dlab_solver_decide(dlab_txn_graph *g, dlab_level_rule rule, dlab_isolation_witness *witness);

static inline bool dlab_solver_is_over(dlab_solver *s)
{
    return dlab_isolation_index_halts(s->index, 1) || s->refuted || s->index->steps > s->until;
}

/* Append a row to one of the solver's arrays. An error stays in the index. */
#define dlab_solver_push(s, array, ...) \
    ((void)dlab_rows_push(array, (s)->index->memory, &(s)->index->err, __VA_ARGS__))

/* Free the arrays of clauses.c. */
void dlab_solver_clauses_close(dlab_solver *s);

#endif
