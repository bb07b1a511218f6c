/* What the files of the model of physical clocks share. See model.c. */
#ifndef DISTLAB_CLOCKS_PHYSICAL_INTERNAL_H
#define DISTLAB_CLOCKS_PHYSICAL_INTERNAL_H
#include <distlab/client_watch.h>
#include <distlab/vocabulary.h>

#include "models/clocks/physical/order.h"

#define CLOCKS_PHYSICAL_BUGS(X)                                                                             \
    X(NONE, "none", "Clocks as they should be.", NULL, NULL)                                                \
    X(HALF_RTT_NOT_ADDED, "half_rtt_not_added",                                                             \
      "A node sets its clock to the server's reading, which is old by the way back when it arrives.",       \
      "theory.sync_error_mean", "duration=1000 write_gap=none reps=10")                                     \
    X(BOUND_NOT_WIDENED_BY_DRIFT, "bound_not_widened_by_drift",                                             \
      "The claimed error bound stays as it was after the synchronisation, although the clock drifts away.", \
      "within_bound", "sync_interval=1000 write_gap=none")                                                  \
    X(STAMPED_WITH_UPTIME, "stamped_with_uptime",                                                           \
      "Writes get the time of the monotonic clock, which each node counts from its own start.",             \
      "theory.inversions", "sync_interval=none drift=0 skew=.01 nodes=2 duration=1000 reps=20")
enum { CLOCKS_PHYSICAL_BUGS(DLAB_BUG_CODE) };

/* within_bound: no clock is further from true time than it claims. commit_order: after a full commit-wait, no
 * write gets a lower timestamp than one that had ended before it began. */
#define CLOCKS_PHYSICAL_INVARIANTS(X) X(WITHIN_BOUND, "within_bound") X(COMMIT_ORDER, "commit_order")
enum { INVARIANT_NONE, CLOCKS_PHYSICAL_INVARIANTS(DLAB_INVARIANT_CODE) };

enum { CLOCKS_TABLE, SYNCS_TABLE, WRITES_TABLE, HISTORY_TABLE }; /* output tables */

typedef struct params {
    int64_t nodes;
    dlab_physical_params discipline;
    dlab_order_params order;
    double duration, warmup, sample_interval;
    dlab_ref faults;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_histogram offset, error_bound;
    dlab_ratio out_of_bound;
    dlab_histogram clock_difference, sync_error, correction, round_trip;
    dlab_order_metrics order;
    dlab_violations invariants;
} metrics;

typedef struct clocks_row {
    double time;
    int64_t node;
    double offset, error_bound;
} clocks_row;

typedef struct syncs_row {
    double time;
    int64_t node;
    double correction, round_trip, offset, error_bound;
} syncs_row;

/* Work of a run: readings of clocks, exchanges with the time server, and writes. */
typedef struct work {
    double readings, exchanges, writes;
} work;

static inline work work_of(const params *p, const dlab_pool *pool)
{
    const dlab_physical_params *d = &p->discipline;
    const double nodes = (double)p->nodes;
    work w = { p->duration / p->sample_interval * nodes,
               p->duration / d->clocks.sync_interval * nodes * (double)d->samples, 0 };
    if (p->order.write_gap.kind >= 0) w.writes = dlab_order_writes(&p->order, d, p->duration, pool);
    return w;
}

/* Compute the metrics and tables of one run. */
int dlab_clocks_physical_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_clocks_physical_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
