/* What the runs of one group have measured, merged as a sweep merges its repetitions. */
#ifndef DISTLAB_LAB_FAULT_CAMPAIGN_GROUP_H
#define DISTLAB_LAB_FAULT_CAMPAIGN_GROUP_H
#include <distlab/estimator.h>
#include <distlab/sweep.h>

#include "engine/containers/rows.h"
#include "engine/frame/chance.h"
#include "models/lab/fault_campaign/fault_campaign.h"

typedef struct dlab_campaign_group {
    dlab_column_kind kind;
    dlab_quantity_range range;
    double smallest, largest;       /* of the runs' own values; NaN if none has one */
    DLAB_TYPED_ROWS(double) failed; /* each run's share of requests that count as infinitely slow */
    /* private */
    const dlab_setup *setup;
    const dlab_tested_metric *metric;
    double last_count; /* of the values in the last run, if the metric is a histogram */
    bool met_upset;
    bool runs_differ;
    uint32_t last_checksum;
    dlab_run_counts counts;
    DLAB_TYPED_ROWS(double) num, den, influence;
    DLAB_TYPED_ROWS(dlab_histogram) histograms; /* this and the rest: only of a quantile */
    dlab_histogram sum;
    dlab_buffer cells, sum_cells;
    dlab_arena arena;
} dlab_campaign_group;

/* A group without runs, of this setup. Close it even after an error. */
dlab_campaign_group dlab_campaign_group_open(const dlab_setup *setup, const dlab_tested_metric *metric,
                                             dlab_ctx *ctx);
void dlab_campaign_group_close(dlab_campaign_group *g);

/* Add a run; `metric` says where its results have the value. */
int dlab_campaign_group_add(dlab_campaign_group *g, const dlab_tested_metric *metric,
                            const dlab_setup_result *result, dlab_error *err);

/* The estimate from the runs so far. Of a maximum or a minimum, it is the mean of the runs' own. A quantile
 * is taken at the level q. */
int dlab_campaign_group_estimate(dlab_campaign_group *g, double q, dlab_level *level, dlab_side *out,
                                 dlab_error *err);

/* The same at the metric's own level, with the failed requests as infinitely slow. */
int dlab_campaign_group_count_failures(dlab_campaign_group *g, dlab_level *level, dlab_side *out,
                                       dlab_error *err);

#endif
