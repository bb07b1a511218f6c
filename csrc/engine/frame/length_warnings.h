/* What can be wrong with the lengths of a run. A call derives those that the user leaves out; see lengths.h.
 * Those that the user chose are kept, with a warning. Times are in seconds. */
#ifndef DISTLAB_FRAME_LENGTH_WARNINGS_H
#define DISTLAB_FRAME_LENGTH_WARNINGS_H
#include "engine/frame/condition_cache.h"
#include "engine/frame/warning.h"

/* Does a start-up fill a noticeable part of the measured time? */
bool dlab_is_start_up_measured(double start_up, double from, double until);

/* Warn if the warm-up of a prepared row hides a whole fault. `cache` may be NULL. */
void dlab_warn_of_hidden_fault(const dlab_model *model, const void *params, const dlab_pool *pool,
                               dlab_condition_cache *cache, dlab_warnings *to);

/* Warn if its lengths are short against its model's start-up or slowest timer. */
void dlab_warn_of_short_run(const dlab_model *model, const void *params, const dlab_pool *pool,
                            dlab_warnings *to);

#endif
