/* Writes that are ordered by clocks. One key is written again and again: each write begins a pause after the
 * last one has ended, at a node drawn at random, and gets the time of that node's clock. Every replica keeps
 * the write with the highest timestamp (last writer wins), so a later write with a lower timestamp is lost.
 *
 * With commit_wait, writes follow Spanner (Corbett et al., OSDI 2012, section 4.2): the timestamp is the end
 * of the interval in which true time must lie, and the write ends when the whole interval of its clock is
 * past it. The wait overlaps replication. */
#ifndef DISTLAB_CLOCKS_PHYSICAL_ORDER_H
#define DISTLAB_CLOCKS_PHYSICAL_ORDER_H
#include "models/clocks/physical/physical.h"

/* Parameters, as a model holds them: DLAB_GROUP(params, order, dlab_order_fields). */
typedef struct dlab_order_params {
    dlab_distribution write_gap, replication;
    bool commit_wait;
    double wait_factor;
} dlab_order_params;
extern const dlab_field dlab_order_fields[];

/* Metrics, as a model holds them. */
typedef struct dlab_order_metrics {
    dlab_ratio inversions, lost_updates;
    dlab_histogram latency;
    dlab_ratio throughput;
} dlab_order_metrics;
extern const dlab_field dlab_order_metric_fields[];

/* A row of the output table `writes`. */
typedef struct dlab_stamped_write {
    double start, end; /* s */
    int64_t node;
    double timestamp;
    bool lost;
} dlab_stamped_write;
extern const dlab_field dlab_stamped_write_columns[];

/* The writes of one run. */
typedef struct dlab_order {
    const dlab_order_params *p;
    dlab_synced_clock *clocks; /* at true time 0 */
    uint32_t nodes;
    int64_t from, last;              /* ns: measured from, and until the end of the run */
    int writes_table, history_table; /* output tables; the history is that of dlab_client_event */
    bool by_uptime;                  /* planted bug: timestamps are from the monotonic clock */
    int64_t sample_interval;         /* ns: how often a scene shows a timestamp that is waited for */
    dlab_order_metrics *metrics;
    /* Results: the last write, the one that all replicas keep, and how many writes got a lower timestamp than
     * one that had ended before, in spite of a full commit-wait. */
    int64_t count, stamp, highest, kept, out_of_order;
    uint32_t node;
} dlab_order;
int dlab_order_run(dlab_order *order, dlab_ctx *ctx);

/* Record the write that has just been counted (scene.c). Its commit-wait is over at `sure`. */
DLAB_SCENE_CALL void dlab_physical_show_write(dlab_scene *s, const dlab_order *o, int64_t start, int64_t sure,
                                              int64_t end);

/* An upper estimate of the writes in a run of this many seconds. Clocks are first set after half an interval
 * on average. Until then they claim the skew as their bound, which may be 0. */
double dlab_order_writes(const dlab_order_params *p, const dlab_physical_params *d, double duration,
                         const dlab_pool *pool);

/* Closed forms of the metrics; NaN where there is none. Order: for clocks that do not drift. For two clocks
 * that differ by x, (1 - exp(-x / gap)) / 2 of successive writes with exponential gaps are out of order. */
typedef struct dlab_order_theory {
    double inversions, lost_updates, latency, throughput;
} dlab_order_theory;
dlab_order_theory dlab_order_theory_of(const dlab_order_params *p, const dlab_physical_params *d,
                                       int64_t nodes, const dlab_pool *pool);

#endif
