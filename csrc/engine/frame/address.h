/* What the name of a setting addresses. Setups, studies and Python all read names with this grammar:
 *
 *   name      := parameter ["." part] | [table "."] row "." cell
 *   cell      := ["row."] column ["." part] | ["model."] name      (a name in the model of that row)
 *   part      := "mean" | argument of a distribution | argument of a policy | name in an inner model
 *
 * A row is given by its name, which may have dots, or by its number. The shortest row that fits counts. */
#ifndef DISTLAB_FRAME_ADDRESS_H
#define DISTLAB_FRAME_ADDRESS_H
#include "engine/frame/frame.h"

#define DLAB_ADDRESS_KINDS(X)                                               \
    X(WHOLE, "whole")                                 /* db.workers */      \
    X(MEAN, "mean")                                   /* service.mean */    \
    X(DISTRIBUTION_ARGUMENT, "distribution argument") /* service.sigma */   \
    X(POLICY_ARGUMENT, "policy argument")             /* db.retry.credit */ \
    X(INNER, "inner")                                 /* db.nodes, model.ack */

typedef enum dlab_address_kind {
#define X(kind, text) DLAB_ADDRESS_##kind,
    DLAB_ADDRESS_KINDS(X)
#undef X
} dlab_address_kind;

typedef struct dlab_address {
    dlab_address_kind kind;
    /* The table parameters in which the name fits a cell; none if it addresses a parameter. There can be
     * several only if the rows are not known. */
    const dlab_field *tables[DLAB_TABLES_MAX];
    int table_count;
    const char *row; /* as written; it ends after `row_length` bytes */
    int row_length;
    uint32_t row_number, row_count; /* if the rows are known */
    dlab_name word;                 /* the own name of `field` */
    dlab_field field;               /* the parameter or column */
    const dlab_shared_word *alias;  /* by which the name addresses the parameter; NULL: none */
    const char *part;               /* the rest of the name after `field`; NULL for the whole field */
} dlab_address;

/* What the meaning of a name depends on: the model, and some facts about the values of its parameters. */
typedef struct dlab_name_facts {
    const dlab_model *model;
    const dlab_layout *params;
    bool prefers_columns; /* a name that both a row and its model have means the cell, and is no error */
    const void *values;   /* for the functions */

    /* Fill in `row_count`, and then `row_number` or fail. NULL if the rows are not known: any may exist. */
    int (*find_row)(const void *values, dlab_address *address, dlab_error *why);

    /* Model k of those that the row has in this column. NULL after the last one, or with the error set. */
    const dlab_model *(*find_model)(const void *values, const dlab_address *address, const dlab_field *column,
                                    int k, dlab_error *err);

    /* Whether the field holds a policy with the argument `part`. If not, the name may be that of a row, as
     * in "balancer.workers". */
    bool (*has_argument)(const void *values, const dlab_address *address);
} dlab_name_facts;

/* Find what a name addresses. Among columns with one alias, `value` decides. The address points into `name`.
 * After DLAB_ENAME, its `word` is the one that does not fit, and its tables and row say where. */
int dlab_address_find(const dlab_name_facts *facts, const char *name, const char *value,
                      dlab_address *address, dlab_error *err);

/* Describe the value that an address takes. For an argument of a policy or a name in an inner model, this is
 * the field that holds the policy or model. */
dlab_field dlab_address_describe(const dlab_address *address);

#endif
