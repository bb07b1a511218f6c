/* The search for a small witness from the bottom up: focus.c chooses seeds, focus_part.c makes of them a part
 * whose failure proves that the window fails.
 *
 * A closed part contains everything that its operations may have seen. Where every closed part is large, as
 * with a long chain of compare-and-sets or a read of a large set, an excerpt can still be small. It is
 * checked more leniently than the history: what it leaves out is assumed to have happened in the most helpful
 * way. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_FOCUS_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_FOCUS_H
#include "engine/checkers/linearizability/check.h"

/* A closed part of up to this many operations is preferred to any excerpt. */
enum { DLAB_WITNESS_SMALL = 12 };

/* How much of an act a part includes. */
typedef enum dlab_role {
    DLAB_ROLE_NONE,
    DLAB_ROLE_OPTIONAL, /* it may have taken effect, at any time after its call */
    DLAB_ROLE_EFFECT,   /* what it wrote counts, what it saw does not */
    DLAB_ROLE_WHOLE
} dlab_role;

typedef struct dlab_focus {
    dlab_window *w;
    dlab_plan *plan;
    const dlab_act *acts; /* the acts of the window, as known at its end */
    uint32_t count;
    unsigned char *role;   /* dlab_role of each act: first for the seeds only, then for the whole part */
    uint32_t *stack;       /* one word for each act */
    uint32_t values;       /* number of values in the plan */
    unsigned char *hidden; /* for each value: reads are checked without it */
    uint32_t *since;       /* for each value: changes that returned before this place are left out */
    bool excerpt;          /* the part is not closed */
    uint64_t work, limit;
} dlab_focus;

/* For registers and transactions: add the writes that the seeds may have seen, transitively if `closed`.
 * Returns false if that takes more than `most` acts or too much work. */
bool dlab_focus_sources(dlab_focus *f, bool closed, uint32_t most);

/* Sets, lists, queues and stacks: add the operations on the elements of the seeds, and mark all other
 * elements as hidden. */
void dlab_focus_elements(dlab_focus *f);

/* For any object: start the part after the act `anchor` (DLAB_NONE: at the start of the history), and make
 * the other writes optional unless they are seeds. */
void dlab_focus_after(dlab_focus *f, uint32_t anchor);

/* Is the state after this act the same in every legal order? If so, it is stored in *initial, or in
 * *user_state for a user's specification. */
bool dlab_focus_is_anchor(dlab_focus *f, const dlab_act *a, dlab_value *initial, uint32_t *user_state);

#endif
