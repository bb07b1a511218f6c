/* The parameters, metrics and output rows that model.c describes and run.c computes. */
#ifndef DISTLAB_QUEUEING_QUANTILE_PIPELINE_INTERNAL_H
#define DISTLAB_QUEUEING_QUANTILE_PIPELINE_INTERNAL_H
#include "components/sketch/sketch.h"
#include "components/traffic/traffic.h"

enum { WINDOWS_TABLE, EVENTS_TABLE };

typedef struct params {
    dlab_traffic traffic;
    dlab_sketch_params sketch;
    double quantile;
    int32_t aggregation;
    double scrape_interval;
    bool corrected;
    double deadline;
    dlab_ref faults;
    int32_t bug;
} params;

typedef struct metrics {
    double shown_quantile, true_quantile, quantile_low, quantile_high, quantile_error, rank_error,
        merge_error;
    dlab_ratio sketch_bytes, recorded, late, late_windows;
    dlab_histogram latency, true_latency;
} metrics;

typedef struct windows_row {
    double time;
    int64_t replies;
    double shown_quantile, true_quantile;
} windows_row;

typedef struct events_row {
    double due;
    int64_t server;
    double true_latency, latency;
} events_row;

/* One run. `traffic` and `aggregation` replace those of p, so that the caller can plant a bug. */
int dlab_quantile_pipeline_run(const params *p, const dlab_traffic *traffic, int32_t aggregation, metrics *m,
                               dlab_ctx *ctx);

#endif
