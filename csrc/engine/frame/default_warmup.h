/* A default warm-up that leaves nothing of a short run to measure shrinks to fit it.
 *
 * The frame tries this only on a row that its model has refused, so a model that accepts such a row runs it
 * unchanged. A call that has chosen such a warm-up is refused before that; see call.h.
 * A warm-up that is a share of the jobs fits every run by itself. */
#ifndef DISTLAB_FRAME_DEFAULT_WARMUP_H
#define DISTLAB_FRAME_DEFAULT_WARMUP_H
#include <distlab/field.h>

/* The parameters `warmup` and `duration` of a model. Both are NULL unless it has both as times. */
typedef struct dlab_run_times {
    const dlab_field *warmup, *duration;
} dlab_run_times;
dlab_run_times dlab_run_times_of(const dlab_layout *params);

/* Does `warmup` have its default, and is that not below `duration`? */
bool dlab_default_warmup_fills_run(dlab_run_times times, const void *row);

/* If `warmup` has its default and is not below `duration`, set it to half of that and return true. */
bool dlab_shrink_default_warmup(const dlab_layout *params, void *row);

#endif
