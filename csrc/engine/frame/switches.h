/* Finding the values of switches under which a condition holds. <distlab/field.h> has the rules. */
#ifndef DISTLAB_FRAME_SWITCHES_H
#define DISTLAB_FRAME_SWITCHES_H
#include "engine/frame/condition.h"

/* A copy of a row of parameters, in which switches are tried. Its owner sets the first four members. */
typedef struct dlab_switches {
    const dlab_layout *params;
    char *row;
    size_t row_size;
    bool is_fixed[DLAB_FIELDS_MAX]; /* the parameters that must keep their values */
    const dlab_pool *pool;
    bool takes_second_choice; /* see dlab_switch_value */
    bool is_switched[DLAB_FIELDS_MAX];
    bool met_fixed;         /* the condition fails at a test of a fixed parameter */
    bool took_usual_choice; /* several values of a choice fit, and it has got its `on` */
} dlab_switches;

/* Begin with a prepared row, in which nothing is switched. */
void dlab_switches_begin(dlab_switches *trial, const void *row, const dlab_pool *pool);

/* Turn on the switches that a condition needs. If it still fails, return false; the row is then useless. */
bool dlab_switches_satisfy(dlab_switches *trial, const dlab_condition *condition);

/* The text of a field's `on`. A choice can have two, as in "closed|pooled". The second is for a call in which
 * the first would leave another setting without effect. `buffer` has DLAB_NAME_MAX bytes. */
const char *dlab_switch_value(const dlab_field *field, bool second, char *buffer);

#endif
