/* What chance can do to the runs of a point, beyond what they show: whether it has a part in them at all, and
 * which rare, large values they may have missed. The parameters are a prepared row. */
#ifndef DISTLAB_FRAME_CHANCE_H
#define DISTLAB_FRAME_CHANCE_H
#include <distlab/estimator.h>
#include <distlab/sweep.h>

/* A checksum of all metrics of a run. */
uint32_t dlab_run_checksum(const dlab_layout *metrics, const void *run);

/* Is there a distribution that varies, a probability of an event that all runs can have missed, or chance
 * that the model hides? */
bool dlab_row_has_chance(const dlab_model *model, const void *params, const dlab_pool *pool);

/* Has chance a part in these n rows of metrics? It has none only if they agree in everything, and the
 * function above finds nothing. */
bool dlab_runs_meet_chance(const dlab_model *model, const dlab_layout *metrics, const void *runs, size_t n,
                           const void *params, const dlab_pool *pool);

/* Sums over the runs of a point. */
typedef struct dlab_run_counts {
    double runs;
    double values; /* of each run's fullest histogram, and at least 1: usually its requests */
    double things; /* the largest count of any kind in each run: often its messages */
} dlab_run_counts;

void dlab_run_counts_add(dlab_run_counts *counts, const dlab_layout *metrics, const void *run);

/* The allowance for what these runs may have missed. */
dlab_tail dlab_tail_of_point(const dlab_model *model, const void *params, const dlab_pool *pool,
                             dlab_run_counts counts, double confidence);

/* The part of it that applies to a column of the metric f. */
dlab_tail dlab_tail_of_column(dlab_tail of_point, const dlab_field *f, const dlab_column *column);

#endif
