/* What a descriptor says about its metrics for given parameters: its `varying`, `transients`, `upsets` and
 * `pieces`. The parameters are a prepared row. */
#ifndef DISTLAB_FRAME_METRIC_RULES_H
#define DISTLAB_FRAME_METRIC_RULES_H
#include <distlab/estimator.h>
#include <distlab/sweep.h>

/* The end of a metric's range counts as infinite from here on, as that of DLAB_COUNTED does. */
#define DLAB_UNBOUNDED 1e15

/* The values that a column of the metric f can have. */
dlab_quantity_range dlab_column_range(const dlab_field *f, const dlab_column *c, dlab_variation variation);

/* Have these runs, which are rows of metrics, all missed one of the model's `upsets`? */
bool dlab_runs_miss_an_upset(const dlab_model *model, const dlab_layout *metrics, const void *runs, size_t n,
                             const void *params, const dlab_pool *pool);

/* What the runs of a point have shown. */
typedef struct dlab_run_facts {
    bool miss_an_upset; /* the answer of the function above */
    bool meet_chance;   /* that of dlab_runs_meet_chance */
    bool policy_drew;   /* false only if all runs have reported that their policies drew no random numbers */
} dlab_run_facts;

/* Whether the metric can differ between runs. NULL stands for a column of a service, which has no rule of its
 * own, but shares the chance and the random faults. */
dlab_variation dlab_metric_variation(const dlab_model *model, const char *metric, const void *params,
                                     const dlab_pool *pool, dlab_run_facts runs);

/* Does this histogram describe a transient? */
bool dlab_metric_is_transient(const dlab_model *model, const char *metric, const void *params,
                              const dlab_pool *pool);

/* Is this metric among the model's `piecewise`? */
bool dlab_metric_is_piecewise(const dlab_model *model, const char *metric);

/* The number of independent pieces of a run, for the metrics that are piecewise. It is 0 if the run must be
 * taken as a whole: by the model's `pieces`, or with a fault, a transient, an upset or a user's policy. */
double dlab_pieces_of_run(const dlab_model *model, const void *params, const dlab_pool *pool);

/* Fail unless every row names metrics of the model, and has a condition on parameters that can be parsed, and
 * unless the metrics that are piecewise are shares. */
int dlab_metric_rules_check(const dlab_model *model, const dlab_layout *metrics, dlab_error *err);

#endif
