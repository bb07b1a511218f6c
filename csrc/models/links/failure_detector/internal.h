/* The parameters, metrics and tables that model.c describes, and the state of a run. */
#ifndef DISTLAB_LINKS_FAILURE_DETECTOR_INTERNAL_H
#define DISTLAB_LINKS_FAILURE_DETECTOR_INTERNAL_H
#include "components/detector/detector.h"
#include "components/detector/trouble.h"
#include "components/fault_timeline/fault_timeline.h"
#include "engine/scene/scene.h"

enum { OBSERVERS_MAX = 16, BEATS_MAX = 200000, PURPOSE_GRAY = 1000, PURPOSE_CRASH = 1001 };

typedef struct params {
    double heartbeat_interval;
    dlab_distribution delay;
    double loss;
    int64_t observers, client_observers;
    dlab_detector_params detector;
    dlab_trouble_params pause, link_cut, gray;
    double gray_loss, duration, warmup;
    dlab_ref faults;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_detector_quality quality;
    dlab_ratio disagreement, suspected_by_all, gray_hidden;
    int64_t messages, pauses;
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

typedef struct series_row {
    double time;
    dlab_ratio throughput, suspected;
    int64_t nodes_up;
} series_row;

enum { BEATS_TABLE, TROUBLES_TABLE, SUSPICIONS_TABLE, SERIES_TABLE };

/* In a fault plan the process is node 0, and the observers follow. */
enum { PROCESS_NODE = 0 };
static inline uint32_t node_of(uint32_t observer) { return 1 + observer; }

/* Planted bugs; model.c describes them. */
typedef struct dlab_failure_detector_bugs {
    bool timer_from_last_arrival, old_revives;
} dlab_failure_detector_bugs;

typedef struct span {
    int64_t from, to;
} span;

/* Spans that do not overlap, in order. */
typedef struct spans {
    span *rows;
    size_t count, next;
} spans;

static inline int64_t overlap(const span *s, int64_t from, int64_t to)
{
    const int64_t low = s->from > from ? s->from : from, high = s->to < to ? s->to : to;
    return high > low ? high - low : 0;
}

/* The time from `from` to `to` that lies within the spans. `from` must not decrease from call to call. */
static inline int64_t covered(spans *s, int64_t from, int64_t to)
{
    int64_t sum = 0;
    while (s->next < s->count && s->rows[s->next].to <= from) s->next++;
    for (size_t k = s->next; k < s->count && s->rows[k].from < to; k++) sum += overlap(&s->rows[k], from, to);
    return sum;
}

typedef struct beat {
    int64_t at, number;
} beat;

typedef struct run_state {
    const params *p;
    dlab_failure_detector_bugs planted;
    metrics *m;
    dlab_ctx *ctx;
    int64_t interval, begin, crash; /* mistakes count from begin to crash */
    int64_t end;                    /* the time of the crash, unless that of a fault plan comes first */
    int64_t beats;                  /* heartbeats that are due before the crash */
    beat *arrivals;
    spans seen[OBSERVERS_MAX];  /* suspicions */
    spans heard[OBSERVERS_MAX]; /* arrivals as spans of 1 ns, if the series is kept */
    spans down;                 /* crashes of the plan from which the process restarts */
    dlab_fault_cursor faults;
} run_state;

/* The spans in which the plan has this kind of trouble before the end (tables.c). */
int dlab_failure_detector_planned(run_state *w, int32_t kind, uint32_t observer, spans *found);

/* Emit the troubles and the series, if they are kept (tables.c). */
int dlab_failure_detector_tables(run_state *w);

/* Record the scene (scene.c): the nodes before the run, each arrival, and the troubles and suspicions after
 * it. */
DLAB_SCENE_CALL void dlab_failure_detector_show_nodes(const run_state *w);
DLAB_SCENE_CALL void dlab_failure_detector_show_arrival(dlab_scene *s, uint32_t observer, int64_t at,
                                                        int64_t deadline);
DLAB_SCENE_CALL int dlab_failure_detector_show_spans(run_state *w);

/* Simulate one run (run.c). */
int dlab_failure_detector_run(const params *p, dlab_failure_detector_bugs planted, metrics *m, dlab_ctx *ctx);

#endif
