/* What users of the multi-region store experience: latency, downtime after the loss of a region, and lost
 * writes. */
#ifndef DISTLAB_REPLICATION_MULTI_REGION_MONITOR_H
#define DISTLAB_REPLICATION_MULTI_REGION_MONITOR_H
#include <distlab/intervals.h>
#include <distlab/trial.h>

#include "models/replication/multi_region/multi_region.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, seen, dlab_multi_region_metric_fields). */
typedef struct dlab_multi_region_metrics {
    dlab_histogram write_latency, recovery_time;
    double downtime;
    int64_t lost, conflicts;
    dlab_ratio stale_fraction, overload, availability;
} dlab_multi_region_metrics;
extern const dlab_field dlab_multi_region_metric_fields[];

/* Output tables of the model, numbered after those of the trial. */
enum { DLAB_MULTI_REGION_USERS_TABLE = 2, DLAB_MULTI_REGION_TIMELINE_TABLE };
extern const dlab_table dlab_multi_region_tables[];

typedef struct dlab_multi_region_users_row {
    int64_t region;
    dlab_histogram read_latency, write_latency;
    dlab_ratio success_ratio, downtime;
} dlab_multi_region_users_row;

typedef struct dlab_multi_region_timeline_row {
    double time;
    int64_t region;
    dlab_ratio success_ratio, served;
    dlab_histogram latency;
} dlab_multi_region_timeline_row;

/* What the monitor knows of one user. `begun` is the start of their current or last operation. */
typedef struct dlab_multi_region_user_state {
    /* `down` is the time without service so far, in ns. `again` is when service resumed; 0 if it has not. */
    int64_t begun, down, again;
    /* `failed` says whether the last operation failed. `kinds` is a bit set of the kinds of operation that
     * have failed and not succeeded since. */
    uint8_t failed, kinds;
    bool waits;        /* an operation that began in the measured time is in progress */
    bool hit, refused; /* the outage has affected this user; this operation was refused for overload */
} dlab_multi_region_user_state;

typedef struct dlab_multi_region_monitor {
    const dlab_multi_region *store;
    dlab_multi_region_metrics *metrics;
    int64_t from, lost_at; /* ns; lost_at DLAB_TIME_MAX: no region is lost */
    uint32_t lost;         /* the region that is lost */
    double between;        /* s between losses of regions */
    double interval;
    dlab_trial *trial;
    bool is_over;    /* the measurement has ended */
    int64_t over_at; /* ns: when it did */
    bool has_stopped_users;
    int64_t moving_until; /* ns: until when the new home of some keys may not know of their move */
    dlab_ctx *ctx;
    bool records; /* the run keeps a table or a scene */
    dlab_multi_region_user_state *users;
    dlab_multi_region_users_row rows[DLAB_MULTI_REGION_REGIONS_MAX];
    dlab_multi_region_timeline_row now[DLAB_MULTI_REGION_REGIONS_MAX];
    dlab_intervals intervals;
    int64_t failed_failovers;
    struct multi_region_recent *recent; /* what a scene remembers */
} dlab_multi_region_monitor;

int dlab_multi_region_monitor_open(dlab_multi_region_monitor *monitor, dlab_ctx *ctx);

/* Hooks of the trial (distlab/trial.h), whose `arg` is the monitor. */
int dlab_multi_region_monitor_output(void *monitor, dlab_world *world, uint32_t node,
                                     const dlab_output *output);
int dlab_multi_region_monitor_event(void *monitor, dlab_world *world, const dlab_event *event);

/* Prepare the recording of a scene (scene.c). */
int dlab_multi_region_open_scene(dlab_multi_region_monitor *monitor);
/* Record in the scene that a user's operation has ended. */
void dlab_multi_region_show_operation(dlab_multi_region_monitor *monitor, const dlab_world *world,
                                      uint32_t node, int64_t latency, bool failed);

/* The `after` hook while a scene is recorded. It shows which acknowledged writes are copied or lost. */
bool dlab_multi_region_monitor_show(void *monitor, dlab_world *world);

/* End the measurement. Only the operations that are in progress still add to the downtime. */
void dlab_multi_region_monitor_measured(void *monitor, dlab_world *world, int64_t end);

/* The hook `open`: 1 while the keys of the lost region are yet to move. */
uint64_t dlab_multi_region_monitor_failing_over(void *monitor, const dlab_world *world);

/* At the end of the run, count the downtime and the lost writes, and emit the tables. */
int dlab_multi_region_monitor_end(dlab_multi_region_monitor *monitor, dlab_world *world);

#endif
