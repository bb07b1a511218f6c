/* The verdict on one problem at a time, and what is made of a no. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_CHECK_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_CHECK_H
#include "engine/checkers/linearizability/search.h"

typedef struct dlab_linearizability_checker {
    dlab_plan plan;
    const dlab_check_options *options;
    dlab_memory *memory;
    dlab_arena arena; /* of the problem at hand */
    dlab_check_result *result;
    dlab_error *err;
    bool sequential;
    uint32_t prunings;
    uint64_t states_max; /* 0: no limit */
    uint64_t polled;     /* states the host was told of */
} dlab_linearizability_checker;

/* One question: these acts, in some legal order? */
typedef struct dlab_question {
    uint32_t object, until;    /* DLAB_NONE: all; to the end */
    const unsigned char *keep; /* of each act of the plan; NULL: all */
    bool explain;              /* write what the deepest point was into the result */
    /* room for every act of the object: operations in a legal order; NULL: not wanted */
    uint32_t *order;
    uint32_t *order_places; /* beside it: the earliest place in the history each can be at */
    uint32_t order_count;
} dlab_question;

int32_t dlab_linearizability_ask(dlab_linearizability_checker *check, dlab_question *question);

/* window.c: the shortest beginning that fails, and a part of it that still does. */
int dlab_linearizability_explain(dlab_linearizability_checker *check, uint32_t object);

/* The beginning of a history of one object (DLAB_NONE: of all) up to a place. */
typedef struct dlab_window {
    dlab_linearizability_checker *check;
    uint32_t object, until;
    unsigned char *keep;          /* of each act of the plan */
    uint32_t *acts, count;        /* of the window, by call */
    uint64_t states;              /* the last trial that failed took */
    bool stopped;                 /* by the caller: no more trials */
    const unsigned char *excerpt; /* of each of `acts`: a better witness than `keep` (focus.h); NULL: none */
} dlab_window;

/* The verdict on what is kept of a window, with a budget of *states; the number used comes back. */
int32_t dlab_window_try(dlab_window *window, uint64_t *states);

/* shrink.c: keep a small part that still fails. */
int dlab_window_shrink(dlab_window *window);

/* focus.c: look for a smaller part than the one that is kept; acts: as at the end of the window. */
int dlab_window_focus(dlab_window *window, const dlab_act *acts);

#endif
