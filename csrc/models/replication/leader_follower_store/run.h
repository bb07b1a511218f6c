/* The driver of a run: it starts sessions, restores a leader where servers do not elect one, and measures. */
#ifndef DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_RUN_H
#define DISTLAB_REPLICATION_LEADER_FOLLOWER_STORE_RUN_H
#include <distlab/trial.h>
#include <distlab/workload.h>

#include "engine/base/histogram_block.h"
#include "engine/frame/load_changes.h"
#include "engine/sim/readings.h"
#include "models/replication/leader_follower_store/outage.h"
#include "models/replication/leader_follower_store/state.h"

/* Parameters, as a model holds them: DLAB_GROUP(params, driver, dlab_leader_follower_store_driver_fields). */
typedef struct dlab_leader_follower_store_driver_params {
    double write_rate, read_rate, peak_factor, period, burst_share;
    int32_t profile;
    int64_t applications;
    bool beside_servers;
    double sample_interval;
} dlab_leader_follower_store_driver_params;
extern const dlab_field dlab_leader_follower_store_driver_fields[];

/* Metrics, which the model includes with DLAB_GROUP. */
typedef struct dlab_leader_follower_store_metrics {
    dlab_histogram lag, backlog, write_latency, staleness;
    dlab_ratio stale_fraction, read_your_writes, monotonic_reads, leader_reads;
    int64_t lost, conflicting, divergent, failovers;
    double unavailability, two_leaders, fallback, utilisation;
} dlab_leader_follower_store_metrics;
extern const dlab_field dlab_leader_follower_store_metric_fields[];
extern const dlab_when dlab_leader_follower_store_conditions[], dlab_leader_follower_store_varying[];

/* The output tables `lag` and `operations`, numbered after those of a trial. */
enum { DLAB_LEADER_FOLLOWER_STORE_LAG_TABLE = 2, DLAB_LEADER_FOLLOWER_STORE_OPERATIONS_TABLE };
extern const dlab_table dlab_leader_follower_store_tables[];

enum { LEADER_FOLLOWER_ACCEPTED = 1, LEADER_FOLLOWER_ACKNOWLEDGED };

/* A write, indexed by its value. */
typedef struct dlab_leader_follower_store_write {
    uint32_t position, epoch;
    unsigned key : 24, has_key : 1;
    unsigned state : 2; /* 0: no leader has accepted it; 1: one has; 2: and acknowledged it */
} dlab_leader_follower_store_write;

/* The connection of a follower to the newest leader. */
typedef struct leader_follower_connection {
    uint32_t leader;
    int64_t tries_at; /* the earliest time of the next attempt to connect */
} leader_follower_connection;
enum { LEADER_FOLLOWER_EVENT_CONNECTIONS = DLAB_EVENT_MODEL + 5 }; /* follows the event codes of run.c */

typedef struct dlab_leader_follower_store_driver {
    const dlab_leader_follower_store_driver_params *params;
    const dlab_leader_follower_store *store;
    const dlab_client_rules *rules;
    dlab_leader_follower_store_metrics *metrics;
    dlab_client_watch *watch;
    dlab_ctx *ctx;
    double long_txn; /* s */
    int64_t from, until;
    dlab_workload workload;
    dlab_arrivals arrivals;
    dlab_rng rng;
    int64_t arrives_at; /* the time of the last scheduled arrival */
    dlab_leader_follower_store_write *writes;
    uint32_t values;
    uint32_t missing;          /* for a scene: acknowledged writes that the true log lacks */
    uint32_t reads, old_reads; /* for a scene: reads answered, and those staler than max_staleness */
    /* By position: the log as the newest leader has it, and when each entry was accepted. */
    uint32_t *true_log, end, epoch, leader;
    int64_t *accepted;
    uint32_t applied[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX];
    /* Each server's work in ns when measurement began. */
    int64_t busy[DLAB_LEADER_FOLLOWER_STORE_SERVERS_MAX];
    dlab_leader_follower_store_outage outage;
    int64_t leaders_counted_at, two_leaders_ns, fell_back_at, fallback_ns, leaderless;
    bool measuring, over;            /* measurement has begun; it has ended */
    int64_t healed_at, failed_begun; /* when faults end; when the newest operation that failed began */
    /* After the measurement, the writes accepted by `lag_until` (-1: none) are followed. The log then had
     * `lag_end` entries. A follower that is out of reach may return until `faults_end`. */
    int64_t lag_until, faults_end;
    uint32_t lag_end;
    dlab_client *speaking;
    struct calm_run *calm;           /* see calm.h; NULL: all events are in the world */
    dlab_histogram_block lags, ages; /* for the metrics lag and staleness */
    /* Buffers for the latency histograms of the client watch. */
    dlab_histogram_block latencies, read_latencies, write_latencies;
    leader_follower_connection connections[1 + DLAB_LEADER_FOLLOWER_STORE_FOLLOWERS_MAX];
    dlab_readings operations; /* open only if that table is wanted */
} dlab_leader_follower_store_driver;

/* With a reconnect_interval, after each event: close connections, and make the attempts that are due. */
int dlab_leader_follower_store_update_connections(dlab_leader_follower_store_driver *driver,
                                                  dlab_world *world);

/* Is this write in the true log? */
static inline bool dlab_leader_follower_store_is_kept(const dlab_leader_follower_store_driver *driver,
                                                      uint32_t value)
{
    const uint32_t position = driver->writes[value].position;
    return position <= driver->end && driver->true_log[position] == value;
}

/* The number of entries that a log of this length has in common with the true log. */
uint32_t dlab_leader_follower_store_common_prefix(const dlab_leader_follower_store_driver *driver,
                                                  const leader_follower_entry *log, uint32_t end);

/* Return the length of the prefix of the true log that is visible at a server which has applied its own log
 * up to `applied`. It is less than `applied` if the server still holds entries that a failover has
 * replaced. */
uint32_t dlab_leader_follower_store_shown_by(const dlab_leader_follower_store_driver *driver,
                                             const dlab_world *world, uint32_t node, uint32_t applied);

/* The age of a server's data if it has applied the true log up to this position. */
static inline int64_t dlab_leader_follower_store_age_of(const dlab_leader_follower_store_driver *driver,
                                                        int64_t now, uint32_t applied)
{
    return applied < driver->end ? now - driver->accepted[applied + 1] : 0;
}

/* The arrivals of sessions. */
dlab_workload
dlab_leader_follower_store_driver_workload(const dlab_leader_follower_store_driver_params *settings);

/* The capacities for a run of this many seconds. */
dlab_leader_follower_store_size
dlab_leader_follower_store_driver_size(const dlab_leader_follower_store_driver_params *settings,
                                       const dlab_leader_follower_store_params *store, double seconds,
                                       dlab_load_growth growth, const dlab_pool *pool);

/* Refuse a load that the logs or the applications cannot hold. */
int dlab_leader_follower_store_driver_check(const dlab_leader_follower_store_driver_params *settings,
                                            const dlab_leader_follower_store_params *store, double seconds,
                                            const dlab_pool *pool, dlab_error *err);

/* Set the store's flags for the features that this run cannot use, so that they are skipped. The store's
 * samplers must be open. */
void dlab_leader_follower_store_skip_unused(dlab_leader_follower_store *store, const dlab_trial_params *trial,
                                            const dlab_distribution *client_delay, const dlab_costs *costs,
                                            const dlab_ctx *ctx);

int dlab_leader_follower_store_driver_open(dlab_leader_follower_store_driver *driver, dlab_ctx *ctx);

/* Add the operations that have been completed up to `now` to their table, if it is wanted. */
int dlab_leader_follower_store_read_operations(dlab_leader_follower_store_driver *driver, int64_t now,
                                               bool is_last);

/* The faults end now. Let sessions begin again for `heal_time` ns. */
int dlab_leader_follower_store_driver_heal(dlab_leader_follower_store_driver *driver, dlab_world *world,
                                           int64_t heal_time);

/* Hooks for the trial (distlab/trial.h) and its dlab_client_watch. */
uint64_t dlab_leader_follower_store_driver_open_work(void *arg, const dlab_world *world);
int dlab_leader_follower_store_driver_begin(void *arg, dlab_world *world);
int dlab_leader_follower_store_driver_output(void *arg, dlab_world *world, uint32_t node,
                                             const dlab_output *output);
int dlab_leader_follower_store_driver_event(void *arg, dlab_world *world, const dlab_event *event);
bool dlab_leader_follower_store_driver_after(void *arg, dlab_world *world);
void dlab_leader_follower_store_driver_measured(void *arg, dlab_world *world, int64_t end);
void dlab_leader_follower_store_driver_measure_from(void *arg, dlab_world *world, int64_t from);
uint64_t dlab_leader_follower_store_driver_recovered(void *arg, const dlab_world *world);
const dlab_client *dlab_leader_follower_store_driver_speaker(void *arg, const dlab_world *world,
                                                             uint32_t node, const dlab_output *note,
                                                             uint32_t *client);

/* Call this from the trial's `begin` hook. If neither a history nor a scene is wanted, the driver then gets
 * outputs directly from the world, bypassing the trial. */
void dlab_leader_follower_store_driver_count_directly(dlab_leader_follower_store_driver *driver,
                                                      dlab_trial *trial);

/* Call before dlab_leader_follower_store_driver_end. If the last leader is gone and has no successor yet,
 * this cuts the true log back to the longest part that any server holds. */
void dlab_leader_follower_store_driver_forget_unheld(dlab_leader_follower_store_driver *driver,
                                                     const dlab_world *world);

/* At the end of the run, complete the histograms and count the lost, conflicting and divergent writes. */
int dlab_leader_follower_store_driver_end(dlab_leader_follower_store_driver *driver);

/* The inputs of the closed forms, which assume constant delays, instant disks and one replay worker. */
typedef struct dlab_leader_follower_store_case {
    const dlab_leader_follower_store_params *store;
    double write_rate, delay, client_delay; /* the delays are one way, in s */
    const dlab_pool *pool;
} dlab_leader_follower_store_case;
typedef struct dlab_leader_follower_store_theory {
    double lag, lag_p99, read_your_writes, utilisation;
} dlab_leader_follower_store_theory;
dlab_leader_follower_store_theory
dlab_leader_follower_store_theory_of(const dlab_leader_follower_store_case *inputs);

/* Warn if the followers' backlog grows without a limit, or has not settled in a run of many writes. */
void dlab_leader_follower_store_warn_of_lag(const dlab_leader_follower_store_params *store, double write_rate,
                                            double warmup, double duration, const dlab_pool *pool,
                                            dlab_warnings *to);

/* Set the store's replication window. It is unlimited if the bandwidth is, and otherwise twice what the link
 * carries in a round trip. `extra_delay` is in s, and adds to the delay of each direction. */
void dlab_leader_follower_store_set_window(dlab_leader_follower_store *store, double write_rate,
                                           dlab_network network, double extra_delay, const dlab_pool *pool);

#endif
