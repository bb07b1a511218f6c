/* What a run of the multi-leader store shows: conflicts, lost writes, how long changes take, and how far the
 * sites are apart. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_MONITOR_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_MONITOR_H
#include <distlab/trial.h>

#include "models/replication/multi_leader_store/multi_leader_store.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, seen, dlab_ml_metric_fields). */
typedef struct dlab_ml_metrics {
    int64_t writes, conflicts, conflict_keys, lost;
    dlab_ratio stale_fraction, divergent_fraction;
    dlab_histogram lag, siblings;
    double convergence_time;
} dlab_ml_metrics;
extern const dlab_field dlab_ml_metric_fields[];

/* Output tables of the model, behind those of the trial. */
enum { DLAB_ML_SITES_TABLE = 2, DLAB_ML_AVAILABILITY_TABLE };
extern const dlab_table dlab_ml_tables[];

/* A write, and the next one of its key at its site. */
typedef struct dlab_ml_write {
    int64_t time;
    uint32_t next, number, lacking; /* lacking: sites that do not have it yet */
} dlab_ml_write;

/* Operations of the clients of a site. */
typedef struct dlab_ml_availability {
    int64_t site, completed, failed;
} dlab_ml_availability;

/* How far the sites are apart, in one key or in all: the columns of the table `sites`. */
typedef struct dlab_ml_apart {
    int64_t divergent, waiting, siblings;
} dlab_ml_apart;

typedef struct dlab_ml_watch {
    const dlab_ml *store;
    dlab_ml_metrics *m;
    double sample_interval;
    int64_t from, until; /* measure from this time on; clients write up to that one: ns */
    bool looks_at_all;   /* cells can change without an output that says so, as in a crash */
    bool over;           /* replies are not measured any more */
    dlab_ctx *ctx;
    dlab_ml_write *writes; /* from 1 on */
    uint32_t count, capacity;
    uint32_t spare;     /* the first of those that all sites have; their places are used again */
    uint32_t *latest;   /* by key and site: its last write, unless all sites have it */
    uint32_t *missing;  /* by key, site and other site: the first write that the other one does not have */
    uint32_t *met;      /* by key and site: number of the last write that was found in a conflict */
    uint32_t *accepted; /* by key: writes */
    bool *disputed;     /* by key: there was a conflict */
    uint64_t *changed;  /* a bit for each key: since the last look */
    dlab_ml_apart *apart, apart_in_all; /* by key, and their sum: at the last look */
    dlab_ml_availability by_site[DLAB_ML_SITES_MAX];
    size_t next; /* after the last write: places of `missing` before this one are 0 */
} dlab_ml_watch;

int dlab_ml_watch_open(dlab_ml_watch *x, dlab_ctx *ctx);

/* Hooks of the trial (distlab/trial.h), whose `arg` is the watch. */
void dlab_ml_watch_measured(void *watch, dlab_world *w, int64_t end);
int dlab_ml_watch_begin(void *watch, dlab_world *w);
int dlab_ml_watch_output(void *watch, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_ml_watch_event(void *watch, dlab_world *w, const dlab_event *e);
bool dlab_ml_watch_after(void *watch, dlab_world *w);

/* The end of the run. */
int dlab_ml_watch_end(dlab_ml_watch *x, dlab_world *w);

#endif
