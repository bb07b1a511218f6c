/* What the files of csrc/app share. */
#ifndef DISTLAB_APP_H
#define DISTLAB_APP_H
#include <distlab/estimator.h>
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

/* The rows of metrics of one point. */
typedef struct dlab_repetitions {
    const dlab_layout *metrics;
    const void *const *rows;
    size_t n;
    const uint64_t *buckets;
    bool per_run;   /* the mean of the runs' own values, whatever the kind of the column */
    double pieces;  /* of each run, for the column that is merged: see dlab_quantity_range */
    dlab_tail tail; /* of the point */
} dlab_repetitions;

/* Scratch memory and caches that merging reuses between columns and between groups of rows. It starts zeroed,
 * except for the confidence of `level`. */
typedef struct dlab_merged {
    dlab_level level;
    const dlab_field *field; /* the metric that `runs` and `all` belong to; NULL if none */
    DLAB_TYPED_ROWS(dlab_histogram) runs;
    dlab_histogram all; /* the packed histogram of all repetitions, shared by the metric's columns */
    dlab_histogram sum; /* the unpacked histogram in which `all` is built */
    dlab_buffer pool;
    DLAB_TYPED_ROWS(double) values; /* begins with the influence of each run on the last column */
    dlab_memory memory;
    dlab_arena arena;
} dlab_merged;

/* The same as dlab_column_merge, for several columns of the same rows. Call dlab_merged_forget before
 * changing to other rows, and dlab_merged_free at the end. */
int dlab_column_merge_next(const dlab_column *column, const dlab_repetitions *rows, dlab_variation variation,
                           dlab_merged *merged, dlab_interval *out, dlab_error *err);
static inline void dlab_merged_forget(dlab_merged *merged) { merged->field = NULL; }
void dlab_merged_free(dlab_merged *merged);

/* The same for one column. */
int dlab_column_merge_once(const dlab_column *column, const dlab_repetitions *rows, dlab_variation variation,
                           double confidence, dlab_interval *out, dlab_error *err);

#endif
