/* What a run of the multi-leader store shows: conflicts, lost writes, how long changes take, and how far the
 * sites are apart. */
#ifndef DISTLAB_REPLICATION_MULTI_LEADER_STORE_MONITOR_H
#define DISTLAB_REPLICATION_MULTI_LEADER_STORE_MONITOR_H
#include <distlab/trial.h>

#include "engine/containers/pool.h"
#include "models/replication/multi_leader_store/multi_leader_store.h"

/* Metrics, as a model holds them: DLAB_GROUP(metrics, seen, dlab_multi_leader_store_metric_fields). */
typedef struct dlab_multi_leader_store_metrics {
    int64_t writes, conflicts, conflict_keys, lost;
    dlab_ratio stale_fraction, divergent_fraction;
    dlab_histogram lag, siblings;
    double convergence_time;
} dlab_multi_leader_store_metrics;
extern const dlab_field dlab_multi_leader_store_metric_fields[];

/* Output tables of the model, numbered after those of the trial. */
enum {
    DLAB_MULTI_LEADER_STORE_SITES_TABLE = 2,
    DLAB_MULTI_LEADER_STORE_AVAILABILITY_TABLE,
    DLAB_MULTI_LEADER_STORE_OPERATIONS_TABLE
};
extern const dlab_table dlab_multi_leader_store_tables[];

/* A write that some site still lacks. `next` is the next write of the same key at the same site. */
typedef struct dlab_multi_leader_store_write {
    int64_t time;
    uint32_t next, number, lacking; /* lacking: sites that do not have it yet */
} dlab_multi_leader_store_write;

/* Operations of the clients of a site. */
typedef struct dlab_multi_leader_store_availability {
    int64_t site, completed, failed;
} dlab_multi_leader_store_availability;

/* How far the sites differ: the columns of the table `sites`. */
typedef struct dlab_multi_leader_store_divergence {
    int64_t divergent, waiting, siblings;
} dlab_multi_leader_store_divergence;

/* What the monitor knows of a key that has been written. Keys are linked by their row number plus one. */
typedef struct dlab_multi_leader_store_written {
    int64_t waiting; /* `waiting`, `divergent` and `siblings` are from the last sample */
    bool divergent, siblings;
    bool disputed, changed; /* there was a conflict; it has changed since the last sample */
    uint32_t key, accepted, next_changed;
    struct {
        uint32_t latest;      /* the site's last write, unless all sites have it */
        uint32_t met;         /* number of its last write that was counted as a conflict */
        uint32_t lacks;       /* the set of sites of which it lacks a write */
        uint32_t hash, value; /* hash of the site's version vector; the value that a read there returns */
    } of[];
    /* A matrix follows in memory. For each site and each other site, it has the first write of the other site
     * that the first one lacks. */
} dlab_multi_leader_store_written;

typedef struct dlab_multi_leader_store_monitor {
    const dlab_multi_leader_store *store;
    const dlab_client_watch *watch; /* of the trial */
    int64_t healed_at;              /* ns: when the faults ended */
    dlab_multi_leader_store_metrics *metrics;
    double sample_interval;
    int64_t from, until;   /* ns: when measurement begins; when clients stop writing */
    bool samples_all_keys; /* cells can change without an output, as with a planted bug */
    bool checks_changes;   /* check the invariants at each change, for a core that has no `check` */
    bool over;             /* replies are not measured any more */
    dlab_ctx *ctx;
    const void *states[DLAB_MULTI_LEADER_STORE_SITES_MAX];
    DLAB_POOL(dlab_multi_leader_store_write) writes; /* row 0 is unused, so that 0 can mean no write */
    uint32_t travelling;                             /* writes that some site lacks */
    dlab_buffer written;                             /* of dlab_multi_leader_store_written */
    uint32_t *row_of, first_changed;                 /* row_of: by key */
    dlab_multi_leader_store_divergence divergence;   /* of all keys at the last sample */
    dlab_multi_leader_store_availability by_site[DLAB_MULTI_LEADER_STORE_SITES_MAX];
    uint64_t completed_since_sample;
} dlab_multi_leader_store_monitor;

int dlab_multi_leader_store_monitor_open(dlab_multi_leader_store_monitor *monitor, dlab_ctx *ctx);
void dlab_multi_leader_store_monitor_close(dlab_multi_leader_store_monitor *monitor);

/* Hooks of the trial (distlab/trial.h), whose `arg` is the monitor. */
void dlab_multi_leader_store_monitor_measured(void *monitor, dlab_world *world, int64_t end);
int dlab_multi_leader_store_monitor_begin(void *monitor, dlab_world *world);
int dlab_multi_leader_store_monitor_output(void *monitor, dlab_world *world, uint32_t node,
                                           const dlab_output *output);
int dlab_multi_leader_store_monitor_event(void *monitor, dlab_world *world, const dlab_event *event);

/* Does every site have every write? Call it after each event once the faults have ended. */
bool dlab_multi_leader_store_monitor_converges(dlab_multi_leader_store_monitor *monitor, dlab_world *world);

/* At the end of the run, emit the table `availability` and count the lost writes. */
int dlab_multi_leader_store_monitor_end(dlab_multi_leader_store_monitor *monitor);

#endif
