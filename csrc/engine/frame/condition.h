/* The condition under which a parameter applies, parsed from the texts of a descriptor: `when` of the field
 * and of the groups that it is in, and the model's `conditions`. <distlab/field.h> has the grammar. */
#ifndef DISTLAB_FRAME_CONDITION_H
#define DISTLAB_FRAME_CONDITION_H
#include <distlab/model.h>

#include "engine/containers/text.h"

typedef enum dlab_clause_kind {
    DLAB_CLAUSE_ALL, /* of its children */
    DLAB_CLAUSE_ANY,
    DLAB_CLAUSE_ON,
    DLAB_CLAUSE_VARIES,
    DLAB_CLAUSE_ONE_OF, /* choices, flags or kept tables in `mask` */
    DLAB_CLAUSE_NONE_OF,
    DLAB_CLAUSE_EQUAL,
    DLAB_CLAUSE_UNEQUAL,
    DLAB_CLAUSE_BELOW,
    DLAB_CLAUSE_AT_MOST,
    DLAB_CLAUSE_ABOVE,
    DLAB_CLAUSE_AT_LEAST
} dlab_clause_kind;

typedef enum dlab_clause_of { DLAB_OF_PARAM, DLAB_OF_COLUMN, DLAB_OF_METRIC, DLAB_OF_KEEP } dlab_clause_of;

/* A field as its component declares it, and the offset of that component in the row. */
typedef struct dlab_member {
    const dlab_field *field; /* NULL: there is none */
    size_t base;
    char name[DLAB_NAME_MAX]; /* with the prefixes of its groups */
} dlab_member;

typedef struct dlab_clause {
    dlab_clause_kind kind;
    dlab_clause_of of;
    bool negated;
    bool is_trigger;    /* it says when a mechanism has something to do, not whether it exists */
    int child, next;    /* numbers of tests; 0: none */
    dlab_member member; /* what is tested */
    dlab_member other;  /* of a column: its table; of a parameter: the one that it is compared with */
    uint64_t mask;
    double number;       /* with another parameter: its factor */
    const char *written; /* the number, in the descriptor's text */
    int written_length;
} dlab_clause;

enum { DLAB_TESTS_MAX = 128, DLAB_CONDITION_TEXT = 2048 };

/* Test 0 is the conjunction of all that the descriptor says. It has no child if the parameter always
 * applies. */
typedef struct dlab_condition {
    const dlab_model *model;
    int count;
    bool needs_results;
    bool exact; /* of a guarantee: a test of a parameter ignores the cells of tables */
    dlab_clause tests[DLAB_TESTS_MAX];
} dlab_condition;

/* What a condition is tested on. What is not known yet never makes a condition false, unless `strict`. */
typedef struct dlab_situation {
    const void *params; /* a prepared row */
    const dlab_pool *pool;
    const uint32_t *wanted; /* the kept tables; NULL: not known */
    const void *metrics;    /* `runs` rows, of which one has to meet the condition */
    size_t runs;            /* 0: not known */
    bool strict;            /* a test of something that is not known fails */
    bool expects_triggers;  /* every test of a trigger holds */

    struct dlab_condition_cache *cache; /* may be NULL; see condition_cache.h */
} dlab_situation;

/* Find a field by its full name in a table of fields. */
dlab_member dlab_member_find(const dlab_field *fields, const char *name);

/* A parameter in seconds; 0 if the model has none or it is off. */
static inline double dlab_param_seconds(const dlab_model *model, const void *row, const char *name)
{
    const dlab_member m = dlab_member_find(model->params, name);
    const char *owner = (const char *)row + m.base;
    const bool known = m.field != NULL && m.field->type == DLAB_DOUBLE && !dlab_field_is_off(m.field, owner);
    return known ? dlab_field_number(m.field, owner) : 0;
}

/* Parse the condition of the parameter with this full name. */
int dlab_condition_open(dlab_condition *condition, const dlab_model *model, const char *name,
                        dlab_error *err);

/* Parse the text of a guarantee. `owner` names it in errors. */
int dlab_condition_open_text(dlab_condition *condition, const dlab_model *model, const char *owner,
                             const char *text, dlab_error *err);

/* Is this row about the field? */
bool dlab_when_is_about(const dlab_when *row, const char *name);

/* Fail unless each of these names, with spaces between them, is a field. `what` is "parameter" or
 * "metric". */
int dlab_names_check(const dlab_model *model, const dlab_layout *fields, const char *what, const char *names,
                     dlab_error *err);

/* Fail unless every condition of the model can be parsed and is about one of its parameters. */
int dlab_conditions_check(const dlab_model *model, const dlab_layout *params, dlab_error *err);

/* Does test number `test` hold? Test 0 is the whole condition. */
bool dlab_condition_holds(const dlab_condition *condition, int test, const dlab_situation *situation);

/* Append the condition in words; with a situation, only the parts that fail there. */
void dlab_condition_describe(const dlab_condition *condition, const dlab_situation *situation,
                             dlab_appender *to);

/* Append the names of the parameters in the parts that fail, each followed by a space. */
void dlab_condition_names(const dlab_condition *condition, const dlab_situation *situation,
                          dlab_appender *to);

/* Has the parameter its default value in this row? */
bool dlab_field_is_default(const dlab_field *field, const void *row);

#endif
