/* The inside of a setup, shared by the files that open, change and run it. */
#ifndef DISTLAB_FRAME_SETUP_INTERNAL_H
#define DISTLAB_FRAME_SETUP_INTERNAL_H
#include "engine/frame/frame.h"

struct dlab_setup {
    const dlab_model *model;
    dlab_catalogue catalogue;
    struct dlab_watch *watch; /* may be NULL */
    dlab_layout params, metrics;
    char *row, *measured; /* parameters as written; metrics of the last run */
    dlab_tables tables;   /* its dlab_memory also counts the two rows and `ready` */
    size_t borrowed;      /* how many of the first tables belong to the setup that this one varies */
    dlab_ready ready;
    dlab_memory run_memory; /* counts the memory of the members below */
    dlab_arena arena;
    dlab_buffer buckets, outputs[DLAB_TABLES_MAX];
    struct dlab_packer packers[DLAB_TABLES_MAX];
    bool drew; /* a policy has drawn random numbers in one of its runs */
    /* The parameters that a change has named, even to give them their default. */
    bool chosen[DLAB_FIELDS_MAX];
    dlab_model unchecked; /* of a design: its model without check(); otherwise zero */
};

/* The same as dlab_setup_open, for use while a row is prepared. The setup has the memory limits of `limits`,
 * and `watch` can stop the work. */
dlab_setup *dlab_setup_read(const char *text, const dlab_catalogue *catalogue, const dlab_memory *limits,
                            struct dlab_watch *watch, dlab_error *err);

/* Read a design, which is what a parameter called `model` holds. Its host completes it before it runs, so
 * each value is checked, but not yet whether they fit together. The arguments are those of
 * dlab_setup_read. */
dlab_setup *dlab_setup_read_design(const char *text, const dlab_catalogue *catalogue,
                                   const dlab_memory *limits, struct dlab_watch *watch, dlab_error *err);

/* Begin a copy of a setup, whose row can be written until dlab_setup_finish. If that fails, the error is set,
 * and the result may be NULL. */
dlab_setup *dlab_setup_copy(const dlab_setup *base, dlab_error *err);

/* Apply the changes, fit the row to the demand unless that is NULL, and prepare it. If that fails, or *err
 * was set already, close the setup and return NULL. */
dlab_setup *dlab_setup_finish(dlab_setup *setup, const char *changes, const dlab_demand *demand,
                              dlab_error *err);

/* Can a parameter take the value that `source` has in this row of another model? Ranges are checked later. */
bool dlab_field_can_import(const dlab_field *target, const dlab_field *source, const void *row);

/* Give a parameter of an unfinished copy such a value, with its own copy of whatever that refers to in
 * `pool`. The row is a prepared one, and its tables have no lists, policies or models. */
int dlab_setup_import(dlab_setup *setup, const dlab_field *target, const dlab_field *source, const void *row,
                      const dlab_pool *pool, dlab_error *err);

/* Let the adapter of its model fit the row to a demand. Fail if it has none, or if a parameter that the
 * system replaces was changed. */
int dlab_setup_adapt(dlab_setup *setup, const dlab_demand *demand, dlab_error *err);

/* Apply a list of changes to the row. */
int dlab_setup_change(dlab_setup *setup, const char *changes, dlab_error *err);

#endif
