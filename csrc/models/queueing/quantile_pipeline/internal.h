/* The parameters, metrics and output rows that model.c describes and run.c computes. */
#ifndef DISTLAB_QUEUEING_QUANTILE_PIPELINE_INTERNAL_H
#define DISTLAB_QUEUEING_QUANTILE_PIPELINE_INTERNAL_H
#include "components/sketch/sketch.h"
#include "components/traffic/traffic.h"
#include "engine/scene/scene.h"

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
    double duration;
} params;

/* Only clients that skip requests leave any out. Other points of a sweep would count slow ones twice. */
static inline bool is_corrected(const params *settings)
{
    return settings->corrected && settings->traffic.load == DLAB_SEND_SKIPPING;
}

typedef struct metrics {
    double shown_quantile, true_quantile, quantile_low, quantile_high, quantile_error, rank_error,
        merge_error;
    dlab_ratio sketch_bytes, recorded, late, late_windows;
    dlab_histogram latency, true_latency;
    dlab_ratio unanswered;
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

/* Compute one run. `traffic` and `aggregation` replace those of `settings`, so that the caller can plant a
 * bug. */
int dlab_quantile_pipeline_run(const params *settings, const dlab_traffic *traffic, int32_t aggregation,
                               metrics *results, dlab_ctx *ctx);

/* A window for a scene. `answered` is the time by which all requests that were due in the window have a
 * reply; only then is its true quantile known. */
typedef struct shown_window {
    int64_t end, answered, next_end; /* ns */
    int64_t reports, values;
    double shown, truth; /* s */
} shown_window;

/* Record for a scene (scene.c). dlab_quantile_pipeline_show_replies sorts measured->replies, which has
 * space for twice the requests, and returns the time at which a single window for the whole run ends. */
DLAB_SCENE_CALL int64_t dlab_quantile_pipeline_show_replies(const params *settings,
                                                            const dlab_measured *results, int64_t width,
                                                            dlab_ctx *ctx);
DLAB_SCENE_CALL void dlab_quantile_pipeline_show_report(dlab_scene *scene, int64_t time, int64_t until,
                                                        uint32_t server, double quantile);
DLAB_SCENE_CALL void dlab_quantile_pipeline_show_window(dlab_scene *scene, const shown_window *window);

#endif
