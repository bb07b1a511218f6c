/* The parameters, metrics and tables that model.c describes and run.c uses. */
#ifndef DISTLAB_LINKS_PARTITION_PROBE_INTERNAL_H
#define DISTLAB_LINKS_PARTITION_PROBE_INTERNAL_H
#include "components/fault_timeline/fault_timeline.h"
#include "engine/scene/scene.h"
#include "models/links/partition_probe/cut_report.h"
#include "models/links/partition_probe/probes.h"

#define METHODS(X) X(METHOD_SAMPLE, "sample") X(METHOD_EXHAUSTIVE, "exhaustive")
#define VERDICTS(X) X(VERDICT_UP, "up") X(VERDICT_CUT, "cut") X(VERDICT_UNSEEN, "unseen")
enum { METHODS(DLAB_CODE) };
enum { VERDICTS(DLAB_CODE) };

typedef struct params {
    dlab_cut_params cut;
    dlab_probe_params probe;
    int64_t vantage_points;
    double duration;
    int32_t method;
    int64_t trials;
    dlab_ref faults;
    double interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio verdict_accuracy, false_cut, missed_cut, cuts_found, coverage, recovered, diagnosed;
    dlab_histogram time_to_verdict;
    dlab_cut_metrics left;
    int64_t link_sets;
} metrics;

typedef struct matrix_row {
    int64_t cut, from, to;
    bool reachable;
    int32_t verdict;
} matrix_row;

typedef struct series_row {
    double time;
    dlab_ratio verdict_accuracy, false_cut, missed_cut;
    int64_t nodes_up;
} series_row;

enum { MATRIX_TABLE, CUTS_TABLE, SERIES_TABLE };

static inline uint32_t agents_of(const params *p)
{
    return (uint32_t)(p->vantage_points > 0 ? p->vantage_points : p->cut.nodes);
}

static inline dlab_probes probes_of(const params *p)
{
    return (dlab_probes){ .p = p->probe,
                          .duration = p->duration,
                          .period = p->cut.kind == DLAB_CUT_FLAPPING ? p->cut.flap_period : 0 };
}

/* Units of work: the probes of all directions from one node. */
static inline uint64_t work_of_node(const params *p)
{
    const double probes = p->duration / p->probe.probe_interval + (double)p->probe.probes_per_verdict;
    return (uint64_t)((double)(p->cut.nodes - 1) * (50 + probes) / 200);
}

/* A link of a node that is down counts as cut. */
static inline bool is_severed(const dlab_fault_cursor *faults, uint32_t from, uint32_t to)
{
    return dlab_cursor_stops(faults, from) || dlab_cursor_stops(faults, to) ||
           dlab_cursor_cuts(faults, from, to);
}

/* A direction of the first cut, which a scene shows (scene.c). */
typedef struct shown_direction {
    dlab_scene *scene;
    const dlab_probes *probes;
    dlab_fault_cursor *faults;
    uint32_t from, to;
    bool stops; /* the cut stops protocol messages while the link is down */
    double shift;
    int64_t known; /* ns: when the outcome of its latest probe was known */
    bool reported_cut;
} shown_direction;

/* Record whether the direction works, over the whole run, and its first verdict. */
DLAB_SCENE_CALL void dlab_partition_show_truth(const shown_direction *d, bool monitored);

/* Record a probe that leaves `lost` losses in a row. The cursor is at its time. */
DLAB_SCENE_CALL void dlab_partition_show_probe(shown_direction *d, double at, int64_t lost);

/* Record the verdict "cut" for a direction whose reverse has it (the planted bug). */
DLAB_SCENE_CALL void dlab_partition_show_assumed(dlab_scene *s, const params *p, uint32_t from, uint32_t to);

/* Planted bugs; model.c describes them. */
typedef struct dlab_partition_probe_bugs {
    bool assumes_symmetry, one_loss_is_a_cut;
} dlab_partition_probe_bugs;

/* Simulate one run (run.c). */
int dlab_partition_probe_run(const params *p, dlab_partition_probe_bugs planted, metrics *m, dlab_ctx *ctx);

#endif
