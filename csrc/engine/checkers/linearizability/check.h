/* The linearizability checker: it decides one problem at a time, and explains a failure with a witness. */
#ifndef DISTLAB_CHECKERS_LINEARIZABILITY_CHECK_H
#define DISTLAB_CHECKERS_LINEARIZABILITY_CHECK_H
#include "engine/checkers/linearizability/search.h"

typedef struct dlab_linearizability_checker {
    dlab_plan plan;
    const dlab_check_options *options;
    dlab_memory *memory;
    dlab_arena arena; /* reset after each problem */
    dlab_check_result *result;
    dlab_error *err;
    bool sequential;
    uint32_t prunings;
    uint64_t states_max; /* 0: no limit */
    uint64_t polled;     /* states already reported to options->poll */
} dlab_linearizability_checker;

/* One question to the checker: do the selected acts have a legal order? */
typedef struct dlab_question {
    uint32_t object, until;    /* DLAB_NONE means all objects, and the whole history */
    const unsigned char *keep; /* for each act of the plan, whether it is included; NULL includes all */
    bool explain;              /* record in the result how far the search got */
    /* Receives the operations in a legal order, and has space for every act of the object. May be NULL. */
    uint32_t *order;
    uint32_t *order_places; /* for each entry of `order`: the earliest place at which it can take effect */
    uint32_t order_count;
} dlab_question;

/* Returns the verdict, which is UNKNOWN after an error. */
int32_t dlab_linearizability_ask(dlab_linearizability_checker *check, dlab_question *question);

/* Is there a register with a stale read that can be refuted without a search (stale.c)? This takes far less
 * time than a plan of the whole history. False says nothing, and is also the answer after an error. */
bool dlab_linearizability_refute(const dlab_history *history, const dlab_check_options *options,
                                 dlab_memory *memory, dlab_error *err);

/* Find the shortest prefix of the history that fails, and a small part of it that still fails (window.c). */
int dlab_linearizability_explain(dlab_linearizability_checker *check, uint32_t object);

/* A prefix of the history, up to the place `until`, for one object (DLAB_NONE: for all objects). */
typedef struct dlab_window {
    dlab_linearizability_checker *check;
    uint32_t object, until;
    unsigned char *keep;   /* for each act of the plan: whether trials include it */
    uint32_t *acts, count; /* the acts of the window, in call order */
    uint64_t states;       /* states explored by the last trial that failed */
    bool stopped;          /* the caller has cancelled, so no more trials run */
    /* For each of `acts`, whether it belongs to an excerpt that is a better witness than `keep` (focus.h).
     * NULL if there is no such excerpt. */
    const unsigned char *excerpt;
} dlab_window;

/* Check the kept acts of a window. *states is the budget on entry, and the number of states used on
 * return. */
int32_t dlab_window_try(dlab_window *window, uint64_t *states);

/* Reduce `keep` to a small part that still fails (shrink.c). */
int dlab_window_shrink(dlab_window *window);

/* Look for a smaller part than the kept one (focus.c). `acts` are the acts as known at the end of the
 * window. */
int dlab_window_focus(dlab_window *window, const dlab_act *acts);

#endif
