/* The search for an order of the loose versions under which a level holds. That is NP-complete from prefix
 * consistency on (Papadimitriou, JACM 26(4), 1979; Biswas and Enea, OOPSLA 2019).
 *
 * The solver keeps one order of all snapshots and commits that agrees with every arc so far. It makes a
 * choice only where that order violates the level. A choice is a literal, "version a comes before version b",
 * which adds its ww and rw arcs. A cycle identifies the conflicting literals, and a clause is learned from
 * them as in a SAT solver. So memory grows with the choices that matter, not with all pairs of writers.
 *
 * A plain search lets the order drift wherever the choices push it. If it runs out of steps, a guided search
 * (guide.c) keeps each transaction near the time at which it probably ran. Both are exact. */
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

/* A node or an item with its position, for sorting. */
typedef struct dlab_solver_entry {
    uint64_t position;
    uint32_t id;
} dlab_solver_entry;

enum { OUT, IN };
enum { EARLIEST, LATEST };

/* What guides a search: nothing, the times in the history, or times estimated from who read from whom. */
enum { GUIDE_NONE, GUIDE_RECORDED, GUIDE_ESTIMATED };

/* The times between which a guided search keeps a node. */
typedef struct dlab_solver_window {
    uint32_t bound[2], literal[2]; /* by EARLIEST and LATEST; the literal is NONE until a conflict needs it */
    uint32_t slack[2];             /* how far the bound gives way next */
    bool moved;                    /* the node is listed in `shifted` */
} dlab_solver_window;

/* A topological order that is kept while arcs come and go (Pearce and Kelly, ACM JEA 11, 2006). */
typedef struct dlab_solver_order {
    dlab_isolation_index *index;
    DLAB_TYPED_ROWS(dlab_solver_arc) arcs;
    uint32_t nodes, *head[2], *seen, *via, stamp;
    uint64_t *position, *places;
    dlab_solver_entry *moved;
    /* Only a guided search has windows. The upper half of a position is then a time, and the lower half
     * breaks ties. */
    dlab_solver_window *windows;
    uint32_t *shifted, shifted_count; /* the nodes that have moved */
    uint32_t ties;                    /* the number of lower halves given out */
    /* by EARLIEST and LATEST: the nodes whose windows kept an arc out; stuck[LATEST] is NONE if a cycle
     * did */
    uint32_t stuck[2];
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
    size_t propagated, fixed;       /* fixed: the number of arcs that no literal added */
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
 * `to`. Also returns false if the windows leave no room; `via` then leads from stuck[LATEST] back to `to`,
 * and from stuck[EARLIEST] on to `from`. */
bool dlab_solver_order_add(dlab_solver_order *o, uint32_t from, uint32_t to, uint32_t literal);

/* Remove the latest arcs until `count` are left. */
void dlab_solver_order_trim(dlab_solver_order *o, size_t count);

/* Sort entries by position. */
void dlab_solver_sort(dlab_solver_entry *entries, size_t count);

/* The literal "the node keeps this bound of its window"; NONE without memory. */
uint32_t dlab_solver_bound(dlab_solver *s, uint32_t node, int side);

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

/* Sort the loose versions from .. to - 1 of a key by the current order of their commits. */
void dlab_solver_sort_versions(dlab_solver *s, const dlab_isolation_index_key *key, uint32_t from,
                               uint32_t to);

/* Does transaction t see every write that must be visible to it? If not, forbid the choices to blame. */
bool dlab_solver_check_view(dlab_solver *s, uint32_t t);

/* The guide (GUIDE_*) that suits a history. */
int dlab_solver_best_guide(const dlab_isolation_index *index);
/* Estimate a time for each transaction, on the scale of places in the history. NULL without memory. */
const uint32_t *dlab_solver_estimate_times(dlab_solver *s);
/* Continue from the first order with a guided search. Returns true if it ends in an order that keeps the
 * level. */
bool dlab_solver_follow_guide(dlab_solver *s, int guide);

/* The rule of a level (DLAB_ISOLATION_*). */
dlab_level_rule dlab_isolation_rule(int level);

/* Decide a level for a history that satisfies read committed, and return DLAB_VERDICT_*. After a yes, the
 * places of the loose versions give the order found. After a no, *witness is set if the rule has a visibility
 * condition. */
int32_t dlab_solver_decide(dlab_txn_graph *g, dlab_level_rule rule, dlab_isolation_witness *witness);
/* The same with a single search. After a yes, `positions` (optional) has those of the snapshot and the commit
 * of each transaction. */
int32_t dlab_solver_search(dlab_txn_graph *g, dlab_level_rule rule, int guide,
                           dlab_isolation_witness *witness, uint64_t (*positions)[2]);

/* The nodes of a transaction. Where a rule has no opening edges, its snapshot and commit are one node. */
static inline uint32_t dlab_solver_snapshot(const dlab_solver *s, uint32_t t)
{
    return s->rule.cycles.opening ? 2 * t : t;
}

static inline uint32_t dlab_solver_commit(const dlab_solver *s, uint32_t t)
{
    return s->rule.cycles.opening ? 2 * t + 1 : t;
}

/* The node of a writer that must follow the commit of the version before its own. */
static inline uint32_t dlab_solver_overwrite(const dlab_solver *s, uint32_t t)
{
    return s->rule.cycles.opening & WW ? dlab_solver_snapshot(s, t) : dlab_solver_commit(s, t);
}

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
