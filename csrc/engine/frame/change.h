/* Changes of a row of parameters by names that may have dots, as <distlab/setup.h> lists them. Setups and
 * studies share these functions. */
#ifndef DISTLAB_FRAME_CHANGE_H
#define DISTLAB_FRAME_CHANGE_H
#include "engine/frame/frame.h"

/* A row that is being changed. */
typedef struct dlab_draft {
    const dlab_model *model;
    const dlab_layout *params;
    char *row;
    dlab_tables *tables;
    size_t shared; /* so many of the first tables belong to other rows too, and are copied before a change */
    dlab_catalogue catalogue;
} dlab_draft;

/* Set what a name such as "topology.db.service.mean" addresses. */
int dlab_draft_set(const dlab_draft *draft, const char *name, const char *value, dlab_error *err);

/* Describe what a name addresses, as a field with this name and the offset 0. Among columns with one alias,
 * `value` decides. It is an error if the name fits both a column and a parameter of the model in that row.
 * The draft may be prepared for the change, but keeps its meaning. */
int dlab_draft_describe(const dlab_draft *draft, const char *name, const char *value, dlab_field *field,
                        dlab_error *err);

/* Find the row of a table parameter with which a name such as "db.workers" begins, and return the rest; NULL
 * with the error set. The name must contain a dot. Both parts may have more, and the longest row counts. */
const char *dlab_draft_find_row(const dlab_draft *draft, const dlab_field *table, const char *name,
                                uint32_t *number, dlab_error *err);

/* Scale the distribution in a field to a mean, with the same bits as Distribution.with_mean in Python. */
int dlab_field_set_mean(const dlab_field *field, void *row, const char *mean, dlab_tables *tables,
                        dlab_error *err);

/* Read a setup without checking that its parameters fit together, and make a draft of it. Close the setup
 * after the last use of the draft. NULL with the error set. */
dlab_setup *dlab_setup_draft(const char *text, const dlab_catalogue *catalogue, dlab_draft *draft,
                             dlab_error *err);

/* The draft through which the row of a setup is changed. */
dlab_draft dlab_draft_of_setup(dlab_setup *setup);

#endif
