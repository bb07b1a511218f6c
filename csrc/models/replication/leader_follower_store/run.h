/* What happens around a store with one leader and what comes of it: when sessions begin, who restores the
 * leader where servers do not elect one, and the books. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_RUN_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_RUN_H
#include <distlab/trial.h>
#include <distlab/workload.h>

#include "models/replication/leader_follower_store/outage.h"

/* Parameters, as a model holds them: DLAB_GROUP(params, drive, dlab_leader_follower_store_driver_fields). */
typedef struct dlab_leader_follower_store_driver_params {
    double write_rate, read_rate, peak_factor, period, burst_share;
    int32_t profile;
    int64_t applications;
    bool beside_servers;
    double sample_interval;
} dlab_leader_follower_store_driver_params;
extern const dlab_field dlab_leader_follower_store_driver_fields[];

/* Metrics, likewise. */
typedef struct dlab_leader_follower_store_metrics {
    dlab_histogram lag, backlog, write_latency, staleness;
    dlab_ratio stale_fraction, read_your_writes, monotonic_reads, leader_reads;
    int64_t lost, conflicting, divergent, failovers;
    double unavailability, two_leaders, fallback, utilisation;
} dlab_leader_follower_store_metrics;
extern const dlab_field dlab_leader_follower_store_metric_fields[];

/* The output table `lag`, behind those of a trial. */
enum { DLAB_LEADER_FOLLOWER_STORE_LAG_TABLE = 2 };
extern const dlab_table dlab_leader_follower_store_tables[];

/* A write, by its value. */
typedef struct dlab_leader_follower_store_write {
    uint32_t position, epoch;
    uint16_t key, state; /* 0: no leader has accepted it; 1: one has; 2: and acknowledged it */
} dlab_leader_follower_store_write;

typedef struct dlab_leader_follower_store_driver {
    const dlab_leader_follower_store_driver_params *p;
    const dlab_leader_follower_store *store;
    const dlab_client_rules *rules;
    dlab_leader_follower_store_metrics *m;
    dlab_client_watch *watch;
    dlab_ctx *ctx;
    double long_txn; /* s */
    int64_t from, until;
    dlab_workload workload;
    dlab_arrivals arrivals;
    dlab_rng rng;
    int64_t arrives_at; /* the last arrival that is planned */
    dlab_leader_follower_store_write *writes;
    uint32_t values;
    /* By position: the log as the newest leader has it, and when each entry was accepted. */
    uint32_t *truth, end, epoch, leader;
    int64_t *accepted;
    uint32_t applied[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX];
    int64_t busy[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX]; /* when measuring began */
    dlab_leader_follower_store_outage outage;
    int64_t at, rivals, lapsed_at, lapsed, leaderless;
    bool measuring, over;            /* measurement has begun; it has ended */
    int64_t healed_at, failed_begun; /* when faults end; when the newest operation that failed began */
    dlab_client *speaking;
} dlab_leader_follower_store_driver;

/* The arrivals of sessions. */
dlab_workload dlab_leader_follower_store_driver_workload(const dlab_leader_follower_store_driver_params *p);

/* How many writes and sessions a store must have room for. `seconds`: how long the run is. */
dlab_leader_follower_store_size
dlab_leader_follower_store_driver_size(const dlab_leader_follower_store_driver_params *p,
                                       const dlab_leader_follower_store_params *store, double seconds,
                                       const dlab_pool *pool);

int dlab_leader_follower_store_driver_open(dlab_leader_follower_store_driver *d, dlab_ctx *ctx);

/* Hooks of a trial (distlab/trial.h), and of its watch. */
int dlab_leader_follower_store_driver_begin(void *arg, dlab_world *w);
int dlab_leader_follower_store_driver_output(void *arg, dlab_world *w, uint32_t node, const dlab_output *o);
int dlab_leader_follower_store_driver_event(void *arg, dlab_world *w, const dlab_event *event);
bool dlab_leader_follower_store_driver_after(void *arg, dlab_world *w);
void dlab_leader_follower_store_driver_measured(void *arg, dlab_world *w, int64_t end);
uint64_t dlab_leader_follower_store_driver_recovered(void *arg, const dlab_world *w);
const dlab_client *dlab_leader_follower_store_driver_speaker(void *arg, const dlab_world *w, uint32_t node,
                                                             const dlab_output *note, uint32_t *client);

/* Before the end: if the last leader is gone and has no successor yet, what no server holds is lost. */
void dlab_leader_follower_store_driver_forget_unheld(dlab_leader_follower_store_driver *d,
                                                     const dlab_world *w);

/* The run is over: what has become of the writes? */
void dlab_leader_follower_store_driver_end(dlab_leader_follower_store_driver *d);

/* What is known exactly. Messages take constant times, disks none, and one worker replays. */
typedef struct dlab_leader_follower_store_case {
    const dlab_leader_follower_store_params *store;
    double write_rate, delay, client_delay; /* one way, s */
    const dlab_pool *pool;
} dlab_leader_follower_store_case;
typedef struct dlab_leader_follower_store_theory {
    double lag, lag_p99, read_your_writes, utilisation;
} dlab_leader_follower_store_theory;
dlab_leader_follower_store_theory
dlab_leader_follower_store_theory_of(const dlab_leader_follower_store_case *c);

#endif
