/* What users of the store in regions get: how long they wait, how long nobody serves them after a region was
 * lost, and what is gone. */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_MONITOR_H
#define DISTLAB_REPLICATION_MULTI_REGION_MONITOR_H
#include <distlab/intervals.h>
#include <distlab/trial.h>

#include "models/replication/multi_region/multi_region.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, seen, dlab_mr_metric_fields). */
typedef struct dlab_mr_metrics {
    dlab_histogram write_latency, recovery_time;
    double downtime;
    int64_t lost, conflicts;
    dlab_ratio stale_fraction, overload, availability;
} dlab_mr_metrics;
extern const dlab_field dlab_mr_metric_fields[];

/* Output tables of the model, behind those of the trial. */
enum { DLAB_MR_USERS_TABLE = 2, DLAB_MR_TIMELINE_TABLE };
extern const dlab_table dlab_mr_tables[];

typedef struct dlab_mr_users_row {
    int64_t region;
    dlab_histogram read_latency, write_latency;
    dlab_ratio success_ratio, downtime;
} dlab_mr_users_row;

typedef struct dlab_mr_timeline_row {
    double time;
    int64_t region;
    dlab_ratio success_ratio, served;
    dlab_histogram latency;
} dlab_mr_timeline_row;

/* One user: the operation under way or the last one. */
typedef struct dlab_mr_one {
    int64_t begun, down, again; /* down: ns without service so far; again: since when it is served, 0: not */
    uint8_t failed, kinds; /* failed: the last one; kinds: bit k, kind k has failed and not worked since */
    bool waits;            /* for the reply to its operation */
    bool hit, refused;     /* refused: for lack of capacity, this operation */
} dlab_mr_one;

typedef struct dlab_mr_watch {
    const dlab_mr *store;
    dlab_mr_metrics *m;
    int64_t from, lost_at; /* ns; lost_at DLAB_TIME_MAX: no region is lost */
    uint32_t lost;         /* which one */
    double between;        /* s between losses of regions */
    double interval;
    dlab_ctx *ctx;
    dlab_mr_one *users;
    dlab_mr_users_row rows[DLAB_MR_REGIONS_MAX];
    dlab_mr_timeline_row now[DLAB_MR_REGIONS_MAX];
    dlab_intervals intervals;
} dlab_mr_watch;

int dlab_mr_watch_open(dlab_mr_watch *x, dlab_ctx *ctx);

/* Hooks of the trial (distlab/trial.h), whose `arg` is the watch. */
int dlab_mr_watch_output(void *watch, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_mr_watch_event(void *watch, dlab_world *w, const dlab_event *e);

/* The end of the run. */
int dlab_mr_watch_end(dlab_mr_watch *x, dlab_world *w);

#endif
