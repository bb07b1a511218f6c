/* Changes of a row of parameters by names that may have dots, as address.h reads them. Setups and
 * studies share these functions. */
#ifndef DISTLAB_FRAME_CHANGE_H
#define DISTLAB_FRAME_CHANGE_H
#include "engine/frame/address.h"

/* A row that is being changed. */
typedef struct dlab_draft {
    const dlab_model *model;
    const dlab_layout *params;
    char *row;
    dlab_tables *tables;
    size_t shared; /* so many of the first tables belong to other rows too, and are copied before a change */
    dlab_catalogue catalogue;
} dlab_draft;

/* Set what a name such as "db.service.mean" addresses. It is an error if the name fits both a column and a
 * parameter of the model in that row. */
int dlab_draft_set(const dlab_draft *draft, const char *name, const char *value, dlab_error *err);

/* What a name addresses, followed into inner models. */
typedef struct dlab_setting {
    dlab_address_kind kind;         /* never DLAB_ADDRESS_INNER */
    dlab_field field;               /* describes the value; it has the given name and the offset 0 */
    char path[4 * DLAB_NAME_BYTES]; /* the same for all spellings: "topology.1.model.nodes" */
} dlab_setting;

/* Describe what dlab_draft_set would set. `setting` must be zeroed. */
int dlab_draft_describe(const dlab_draft *draft, const char *name, const char *value, dlab_setting *setting,
                        dlab_error *err);

/* Find the row of a table parameter whose name or number is in the first `length` bytes of `name`. */
int dlab_draft_find_row(const dlab_draft *draft, const dlab_field *table, const char *name, size_t length,
                        uint32_t *number, dlab_error *err);

/* The model with which the text of a setup begins; NULL with the error set. */
const dlab_model *dlab_catalogue_find(const dlab_catalogue *catalogue, const char *setup, dlab_error *err);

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
