/* The lengths of a run: its warm-up, and its `duration` or its number of arrivals.
 *
 * The defaults in a model's fields are a floor. Where the faults of a call or the model's time scales need
 * other lengths, those that the user did not choose are written into the rows.
 * docs/reference/run_length.md states the rules to users. */
#ifndef DISTLAB_FRAME_LENGTHS_H
#define DISTLAB_FRAME_LENGTHS_H
#include "engine/frame/call.h"

/* The parameters that a call may derive; NULL where the model has none. */
typedef struct dlab_length_fields {
    const dlab_field *length; /* `duration`, or a number of arrivals */
    const dlab_field *warmup; /* a time; with a number of arrivals, a share of them */
} dlab_length_fields;

dlab_length_fields dlab_length_fields_of(const dlab_model *model, const dlab_layout *params);

/* Derive the lengths that the call has not chosen. */
int dlab_lengths_settle(const dlab_call *call, dlab_error *err);

/* If `warmup` has its default and is not below `duration`, set it to half of that and return true. This also
 * serves the rows that come from no call, such as those of dlab_sweep. */
bool dlab_halve_default_warmup(const dlab_layout *params, void *row);

#endif
