/* What the files of csrc/app share. */
#ifndef DISTLAB_APP_H
#define DISTLAB_APP_H
#include <distlab/sweep.h>

#include "engine/frame/frame.h"

/* The models of this build, and those of the caller (may be NULL). */
static inline dlab_catalogue dlab_catalogue_with(const dlab_model *const *own)
{
    return (dlab_catalogue){ .built_in = dlab_models, .own = own };
}

/* Run work(arg, worker) for worker 0 .. n - 1; worker 0 is the calling thread, which then calls
 * idle(arg) every few milliseconds until the others end. What a thread that cannot be
 * started would do, the caller does. */
void dlab_parallel_run(unsigned n, void (*work)(void *arg, unsigned worker), void (*idle)(void *arg),
                       void *arg);

/* A quantile of Student's t, and the number of values that it is for; 0: none yet. */
typedef struct dlab_known_t {
    int64_t n;
    double t;
} dlab_known_t;

/* What merging keeps from one column to the next, and from one group of rows to the next. Starts zeroed. */
typedef struct dlab_merged {
    int field;          /* of `all`, plus 1; 0: none yet */
    dlab_histogram all; /* of all repetitions, packed, for several columns of one metric */
    dlab_histogram sum; /* in which `all` was recorded */
    dlab_buffer pool, values;
    dlab_known_t of_rows, of_estimate;
    dlab_memory memory;
    dlab_arena arena;
} dlab_merged;

/* dlab_column_merge for one column after the other of the same rows, always with the same confidence.
 * dlab_merged_forget comes before other rows, dlab_merged_free at the end. */
int dlab_column_merge_next(const dlab_layout *metrics, const dlab_column *column, const void *const *rows,
                           size_t n, const uint64_t *buckets, double confidence, dlab_merged *merged,
                           dlab_interval *out, dlab_error *err);
static inline void dlab_merged_forget(dlab_merged *merged) { merged->field = 0; }
void dlab_merged_free(dlab_merged *merged);

#endif
