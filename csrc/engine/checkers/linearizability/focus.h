/* The search for a small witness from the bottom up: focus.c chooses seeds, focus_part.c makes of them a part
 * whose failure proves that the window fails.
 *
 * A closed part contains everything that its operations may have seen. Where every closed part is large, as
 * with a long chain of compare-and-sets or a read of a large set, an excerpt can still be small. It is judged
 * more leniently than the history: what it leaves out is assumed to have happened in the most helpful way. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_FOCUS_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_FOCUS_H
#include "engine/checkers/linearizability/check.h"

/* A closed part of up to this many operations is preferred to any excerpt. */
enum { DLAB_WITNESS_SMALL = 12 };

/* How much of an act counts. */
typedef enum dlab_role {
    DLAB_ROLE_NONE,
    DLAB_ROLE_OPTIONAL, /* it may have taken effect, at any time after its call */
    DLAB_ROLE_EFFECT,   /* what it wrote counts, what it saw does not */
    DLAB_ROLE_WHOLE
} dlab_role;

typedef struct dlab_focus {
    dlab_window *w;
    dlab_plan *plan;
    const dlab_act *acts; /* of the window, as they stand at its end */
    uint32_t count;
    unsigned char *role; /* of each act: first of the seeds, then of the part */
    uint32_t *stack;     /* one word for each act */
    uint32_t values;     /* of the plan; one entry for each in: */
    unsigned char *hidden;
    uint32_t *since;
    bool excerpt; /* the part is not closed */
    uint64_t work, limit;
} dlab_focus;

/* Registers and transactions: add the writes that the seeds may have seen. `closed`: and what these have
 * seen, and so on. False: that is more than `most` acts, or too much work. */
bool dlab_focus_sources(dlab_focus *f, bool closed, uint32_t most);

/* Sets, lists, queues and stacks: add the operations on the elements of the seeds, and mark all other
 * elements as hidden. */
void dlab_focus_elements(dlab_focus *f);

/* Any object: the part begins after the act `anchor` (DLAB_NONE: at the start), and whatever is no seed is
 * optional. */
void dlab_focus_after(dlab_focus *f, uint32_t anchor);

/* Is the state after this act the same in every legal order? Then *initial is that state, or *user_state. */
bool dlab_focus_is_anchor(dlab_focus *f, const dlab_act *a, dlab_value *initial, uint32_t *user_state);

#endif
