/* A quick proof that a session has a view, that is, that views.c would find no violation in it.
 *
 * Suppose that the view has the writes of each key in the order of the sequence. The deadline of an access is
 * the first access of the session that it must precede. Deadlines flow backwards along the causal edges, and
 * along the link from a write to the version that the session reads next after that write's deadline. So one
 * backward pass finds them all, where views.c needs several rounds. If no write is due before a read of an
 * earlier version, all links point forwards and cannot form a cycle. Otherwise the sequence is rearranged to
 * suit these links, and the pass is repeated. */
#ifndef DISTLAB_CHECKERS_SESSION_DEADLINES_H
#define DISTLAB_CHECKERS_SESSION_DEADLINES_H
#include "engine/checkers/session/order.h"

typedef struct dlab_deadlines {
    const dlab_sequence *sequence;
    const bool *skip; /* reads that are not checked */
    bool causal;      /* causal memory instead of PRAM */
    dlab_arena *arena;
    /* A deadline is stored as an urgency: `base` plus the number of the session's accesses from there on. The
     * base grows with each pass, so what earlier passes have left needs no clearing. */
    uint32_t *urgency, base;          /* for each version and place */
    uint32_t *checked, checked_count; /* the reads of the session that count */
    struct dlab_due_read *reads;
    struct dlab_due_key *keys;
    DLAB_TYPED_ROWS(dlab_link) backward; /* the links that the last pass found to point backwards */
    dlab_order order;                    /* opened at the first such link */
    uint32_t *at_rank;                   /* for each rank of that order: its place */
} dlab_deadlines;

int dlab_deadlines_open(dlab_deadlines *d, const dlab_sequence *sequence, const bool *skip, bool causal,
                        dlab_arena *arena, dlab_error *err);
void dlab_deadlines_close(dlab_deadlines *d);

/* True if the session certainly has a view. False if that is left open, or after an error. */
bool dlab_deadlines_prove(dlab_deadlines *d, uint32_t session, dlab_error *err);

#endif
