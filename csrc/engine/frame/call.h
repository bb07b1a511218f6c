/* A call: rows of parameters, and the parameters that the user chose.
 *
 * A row does not record who set a value, and a chosen value can equal the default. So Python, studies, pages
 * and setups each pass their rows here once, with that set, before anything runs. All that depends on the set
 * is decided here. A run, its identity and its replay then depend on the row alone. */
#ifndef DISTLAB_FRAME_CALL_H
#define DISTLAB_FRAME_CALL_H
#include "engine/frame/frame.h"

typedef struct dlab_call {
    const dlab_model *model;
    const dlab_layout *params;
    void *rows; /* they need not be valid */
    size_t row_count;
    dlab_pool pool;
    const bool *chosen; /* for each parameter, whether the call or its preset names it */
    dlab_catalogue catalogue;
    struct dlab_watch *watch; /* may be NULL */
    /* For each parameter, whether it was switched on, in the rows or in a cell of their tables. It begins all
     * false. NULL: the rows are exact, like those of a recipe, so nothing is switched or idle. */
    bool *switched;
    struct dlab_warnings *idle; /* takes the settings that can apply to no run; NULL: they are errors */

    bool is_form;        /* the user saw each value but the lengths, so no default follows another setting */
    bool keeps_lengths;  /* the rows repeat earlier runs, or a host sets their lengths; see lengths.h */
    bool *derived;       /* for each parameter, whether it is a length that was written; may be NULL */
    const char **capped; /* gets the name of a default length that has reached its cap; may be NULL */
} dlab_call;

/* Mark the parameter that a setting changes. The name can be an alias, or a path such as "service.mean". */
void dlab_mark_chosen(bool *chosen, const dlab_model *model, const dlab_layout *params, const char *name);

/* Whether the model has this parameter, and the call has chosen it. */
bool dlab_call_has_chosen(const dlab_call *call, const char *name);

/* Set the defaults that follow from the chosen settings, switch on their mechanisms, see mechanisms.h, and
 * derive the lengths that were not chosen. Fail if a run would not keep a chosen value. A row that is invalid
 * for another reason is no error here. */
int dlab_call_settle(const dlab_call *call, dlab_error *err);

#endif
