/* The search for an order of the loose versions under which a level holds. That is NP-complete from prefix
 * consistency on (Papadimitriou, JACM 26(4), 1979; Biswas and Enea, OOPSLA 2019).
 *
 * The solver keeps one order of all snapshots and commits that agrees with every arc so far. Only where that
 * order breaks the level is a choice made: "version a comes before version b", a literal, which brings its ww
 * and rw arcs. A cycle names the literals at fault, and a clause is learned from them as in a SAT solver. So
 * memory grows with the choices that matter, not with all pairs of writers. */
#ifndef DISTLAB_CHECKERS_ISOLATION_SOLVER_H
#define DISTLAB_CHECKERS_ISOLATION_SOLVER_H
#include "engine/checkers/isolation/graph.h"

/* What a transaction must see, at the levels that no rule for cycles describes. */
enum { SIGHT_NONE, SIGHT_MONOTONIC, SIGHT_DIRECT, SIGHT_TRANSITIVE, SIGHT_WRITERS };

typedef struct dlab_level_rule {
    dlab_cycle_rule cycles;
    uint8_t sight;
} dlab_level_rule;

typedef struct dlab_solver_arc {
    uint32_t end[2], next[2]; /* from and to; the next arc out of the first, and into the second */
    uint32_t literal;
} dlab_solver_arc;

/* A topological order that is kept while arcs come and go (Pearce and Kelly, ACM JEA 11, 2006). */
typedef struct dlab_solver_order {
    dlab_isolation_index *l;
    dlab_buffer arcs;
    uint32_t *head[2], *position, *seen, *via, stamp;
    uint64_t *moved;
    uint32_t *places;
} dlab_solver_order;

typedef struct dlab_solver {
    dlab_isolation_index *l;
    dlab_level_rule rule;
    dlab_arena arena;
    dlab_solver_order order;
    dlab_isolation_index_table pairs;
    dlab_buffer variables, trail, levels, clauses, uses, conflict, learned, chain, walk;
    size_t propagated;
    uint64_t until;
    bool refuted;
    bool assumed; /* `walk`, the last thing that a transaction failed to see, depends on choices */
    uint32_t *queue, *parent, *seen, stamp;
    uint8_t *via;
} dlab_solver;

/* Make room for nodes; add an arc while there is no order yet; find the first order, which follows `wanted`
 * where the arcs allow it, false if they have a cycle. */
int dlab_solver_order_open(dlab_solver_order *o, dlab_isolation_index *l, dlab_arena *arena, uint32_t nodes);
void dlab_solver_order_link(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal);
bool dlab_solver_order_start(dlab_solver_order *o, const uint32_t *wanted, uint32_t count);

/* Add an arc and mend the order. False if it closes a cycle: `via` then leads from `from` back to `to`. */
bool dlab_solver_order_add(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal);

/* Remove the latest arcs until `count` are left. */
void dlab_solver_order_trim(dlab_solver_order *o, size_t count);

/* Sort words in place. */
void dlab_solver_sort(uint64_t *words, size_t count);

/* The literal "version a comes before item b"; NONE without memory. Versions are those of `readers_of`. */
uint32_t dlab_solver_literal(dlab_solver *s, uint32_t a, uint32_t b);

/* Make a literal true: for good, or as a choice. */
void dlab_solver_assert(dlab_solver *s, uint32_t literal);
void dlab_solver_choose(dlab_solver *s, uint32_t literal);

/* The literals in s->chain cannot all hold. */
void dlab_solver_forbid(dlab_solver *s);

/* The arcs of "a before b". With a literal they are added, false at a cycle; with NONE, true if the order has
 * them all already. */
bool dlab_solver_arcs(dlab_solver *s, uint32_t a, uint32_t b, uint32_t literal);

/* Look for transactions that miss what they must see; true if there is none. */
bool dlab_solver_check_sight(dlab_solver *s);

/* Decide a level of a history that is read committed: DLAB_VERDICT_*. After a yes, the places of the loose
 * versions show the order found. After a no, *witness is set if the rule has a sight. */
int32_t dlab_solver_decide(dlab_txn_graph *g, dlab_level_rule rule, dlab_isolation_witness *witness);

static inline bool dlab_solver_is_over(dlab_solver *s)
{
    return dlab_isolation_index_halts(s->l, 1) || s->refuted || s->l->steps > s->until;
}

static inline void dlab_solver_push(dlab_solver *s, dlab_buffer *buffer, const void *row)
{
    (void)dlab_buffer_push(buffer, s->l->memory, row, 1, &s->l->err);
}

/* The row sizes of the buffers that only the clauses know. */
void dlab_solver_clauses_open(dlab_solver *s);

#endif
