/* The parameters, metrics and tables that model.c describes and run.c uses. */
#ifndef DISTLAB_LINKS_FAILURE_DETECTOR_INTERNAL_H
#define DISTLAB_LINKS_FAILURE_DETECTOR_INTERNAL_H
#include "components/detector/detector.h"
#include "components/detector/trouble.h"

enum { OBSERVERS_MAX = 16, BEATS_MAX = 200000, PURPOSE_GRAY = 1000, PURPOSE_CRASH = 1001 };

typedef struct params {
    double heartbeat_interval;
    dlab_distribution delay;
    double loss;
    int64_t observers, client_observers;
    dlab_detector_params detector;
    dlab_trouble_params pause, link_cut, gray;
    double gray_loss, duration, warmup;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_detector_quality quality;
    dlab_ratio disagreement, suspected_by_all, gray_hidden;
    int64_t messages;
} metrics;

typedef struct beats_row {
    int64_t observer, number;
    double sent, arrived;
} beats_row;

#define TROUBLES(X)                 \
    X(TROUBLE_PAUSE, "pause")       \
    X(TROUBLE_LINK_CUT, "link cut") \
    X(TROUBLE_GRAY, "gray failure") \
    X(TROUBLE_CRASH, "crash")
enum { TROUBLES(DLAB_CODE) };

typedef struct troubles_row {
    int32_t kind;
    int64_t observer;
    double start, end;
} troubles_row;

enum { BEATS_TABLE, TROUBLES_TABLE, SUSPICIONS_TABLE };

/* Planted bugs; model.c describes them. */
typedef struct dlab_failure_detector_bugs {
    bool timer_from_last_arrival, old_revives;
} dlab_failure_detector_bugs;

/* Simulate one run (run.c). */
int dlab_failure_detector_run(const params *p, dlab_failure_detector_bugs planted, metrics *m, dlab_ctx *ctx);

#endif
