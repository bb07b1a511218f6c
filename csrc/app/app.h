/* What the files of csrc/app share. */
#ifndef DISTLAB_APP_H
#define DISTLAB_APP_H
#include <distlab/sweep.h>

#include "engine/containers/rows.h"
#include "engine/frame/frame.h"

/* The models of this build, and those of the caller (may be NULL). */
static inline dlab_catalogue dlab_catalogue_with(const dlab_model *const *own)
{
    return (dlab_catalogue){ .built_in = dlab_models, .own = own };
}

/* Run work(arg, worker) for worker 0 .. n - 1; worker 0 is the calling thread, which then calls idle(arg)
 * every few milliseconds until the others end. If a thread cannot be started, the caller does its work. */
void dlab_parallel_run(unsigned n, void (*work)(void *arg, unsigned worker), void (*idle)(void *arg),
                       void *arg);

/* A cached quantile of Student's t, and the sample size that it is for; n = 0 if there is none yet. */
typedef struct dlab_known_t {
    int64_t n;
    double t;
} dlab_known_t;

/* Scratch memory and caches that merging reuses between columns and between groups of rows. It starts
 * zeroed. */
typedef struct dlab_merged {
    int field;          /* the metric that `all` belongs to, plus 1; 0 if none */
    dlab_histogram all; /* the packed histogram of all repetitions, shared by the metric's columns */
    dlab_histogram sum; /* the unpacked histogram in which `all` is built */
    dlab_buffer pool;
    DLAB_TYPED_ROWS(double) values;
    dlab_known_t of_rows, of_estimate;
    dlab_memory memory;
    dlab_arena arena;
} dlab_merged;

/* The same as dlab_column_merge, for several columns of the same rows and with the same confidence. Call
 * dlab_merged_forget before changing to other rows, and dlab_merged_free at the end. */
int dlab_column_merge_next(const dlab_layout *metrics, const dlab_column *column, const void *const *rows,
                           size_t n, const uint64_t *buckets, double confidence, dlab_merged *merged,
                           dlab_interval *out, dlab_error *err);
static inline void dlab_merged_forget(dlab_merged *merged) { merged->field = 0; }
void dlab_merged_free(dlab_merged *merged);

#endif
