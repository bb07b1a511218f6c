/* A consumer group that reads a partitioned log, in simulated time. It runs the protocol of group.h with
 * processing times, retries, dead letters, crashes and deployments, and accounts for every record.
 *
 * The group is stable at time 0. Each consumer has one thread for its records, and a heartbeat timer that
 * restarts with each assignment. So the members of a classic group send their heartbeats together, while
 * those of a server-side group have phases of their own. Clients fetch ahead, so only joins and synchronous
 * commits wait for the network. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_CONSUMERS_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_GROUP_CONSUMERS_H
#include <distlab/cluster.h>
#include <distlab/scaler.h>

#include "models/messaging/partitioned_log/group/group.h"
#include "models/messaging/partitioned_log/log/log.h"

#define DLAB_OFFSET_RESETS(X) \
    X(DLAB_RESET_LATEST, "latest") X(DLAB_RESET_EARLIEST, "earliest") X(DLAB_RESET_NONE, "none")
#define DLAB_RETRY_BLOCKS(X) X(DLAB_BLOCKS_CONSUMER, "consumer") X(DLAB_BLOCKS_PARTITION, "partition")
#define DLAB_GROUP_CHANGES(X)         \
    X(DLAB_CHANGE_LEAVE, "leave")     \
    X(DLAB_CHANGE_CRASH, "crash")     \
    X(DLAB_CHANGE_RESTART, "restart") \
    X(DLAB_CHANGE_ROLL, "rolling_restart") X(DLAB_CHANGE_JOIN, "join") X(DLAB_CHANGE_OUTAGE, "outage")
#define DLAB_PLAN_CHANGES(X)                      \
    X(DLAB_PLAN_CONSUMERS, "consumers")           \
    X(DLAB_PLAN_SERVICE, "service")               \
    X(DLAB_PLAN_POLL_RECORDS, "poll_records")     \
    X(DLAB_PLAN_MAX_DELIVERIES, "max_deliveries") \
    X(DLAB_PLAN_ARRIVAL_RATE, "arrival_rate")     \
    X(DLAB_PLAN_HOT_PARTITION, "hot_partition")   \
    X(DLAB_PLAN_POISON, "poison")                 \
    X(DLAB_PLAN_RESTART, "restart")               \
    X(DLAB_PLAN_SKIP, "skip")
enum { DLAB_PLAN_CHANGES(DLAB_CODE) };
enum { DLAB_OFFSET_RESETS(DLAB_CODE) };
enum { DLAB_RETRY_BLOCKS(DLAB_CODE) };
enum { DLAB_GROUP_CHANGES(DLAB_CODE) };

/* A row of group_plan. */
typedef struct dlab_consumers_step {
    double time;
    int32_t change;
    int64_t target;
    double value;
} dlab_consumers_step;
extern const dlab_table dlab_consumers_plan;

/* The settings of the shared autoscaler that matter when its signal is the consumer lag. */
typedef struct dlab_consumers_scaling {
    int32_t autoscaler;
    double target_lag;
    int64_t min_replicas, max_replicas;
    double startup_time, scale_period, metric_delay;
    double scale_tolerance, scale_up_window, scale_down_window, scale_growth;
    int64_t scale_step;
} dlab_consumers_scaling;

typedef struct dlab_consumers_params {
    int64_t consumers;
    int32_t group_protocol, assignor;
    bool static_members;
    double session_timeout, heartbeat_interval, initial_rebalance_delay, assign_cost;
    double poll_interval;
    int64_t poll_records;
    double poll_cost;
    dlab_distribution service;
    int32_t commit;
    double commit_interval;
    int32_t offset_reset;
    double poison, error_probability, dependency_fails_at, dependency_outage;
    int64_t max_deliveries;
    double redelivery_delay, redelivery_growth;
    int32_t retry_blocks;
    bool dead_letter;
    double redrive_at;
    double consumer_crash_rate, consumer_restart, change_at;
    int32_t group_change;
    int64_t changed_consumer;
    double roll_interval;
    int64_t group_partitions, group_records;
    dlab_ref group_plan;
    dlab_consumers_scaling scaling;
    double fetch_bytes;
    bool initial_delay_repeats;
    double fetch_wait;
} dlab_consumers_params;

enum { DLAB_CONSUMERS_BACKLOG_LEAST = 100 }; /* records; a smaller backlog gets no warning */

/* The mean time in seconds that a busy consumer needs for one record. */
static inline double dlab_consumers_record_time(const dlab_consumers_params *p, const dlab_pool *pool)
{
    return dlab_distribution_mean(&p->service, pool) + p->poll_cost / (double)p->poll_records;
}

typedef struct dlab_consumers_metrics {
    dlab_ratio consumer_throughput, committed_throughput;
    dlab_histogram end_to_end, consumer_wait;
    int64_t consumed, reprocessed, records_skipped, reset_skipped, dead_letters, good_dead_letters, discarded,
        unconsumed;
    int64_t failed_attempts, consumer_crashes;
    dlab_ratio duplicates_per_crash, skipped_per_crash, late_polls;
    int64_t offset_commits, commits_refused, rebalances, partitions_moved, partitions_revoked;
    double pause_time, longest_pause;
    dlab_ratio consumer_lag;
    int64_t peak_lag, final_lag;
    double drain_time;
    int64_t peak_consumers, full_polls;
} dlab_consumers_metrics;

typedef struct dlab_consumers_sample {
    double time;
    int64_t consumer_lag, unprocessed, paused_partitions;
    dlab_ratio consumer_throughput;
} dlab_consumers_sample;

typedef struct dlab_consumers_ownership {
    int64_t partition, consumer;
    double start, end;
} dlab_consumers_ownership;

typedef struct dlab_consumers_decision {
    double time;
    int64_t consumer_lag, recommended, consumers, starting;
} dlab_consumers_decision;

extern const dlab_field dlab_consumers_scaling_fields[], dlab_consumers_decision_columns[];
extern const dlab_field dlab_consumers_fields[], dlab_consumers_metric_fields[];
extern const dlab_field dlab_consumers_sample_columns[], dlab_consumers_ownership_columns[];
#define DLAB_CONSUMERS_SERIES                                                                               \
    {                                                                                                       \
        .name = "group_series", .doc = "The consumer group in each interval; levels are those at its end.", \
        .columns = dlab_consumers_sample_columns, .row_size = sizeof(dlab_consumers_sample), .series = true \
    }
#define DLAB_CONSUMERS_OWNERSHIP                                                                           \
    {                                                                                                      \
        .name = "ownership", .doc = "Which consumer read which partition, and when; the gaps are pauses.", \
        .columns = dlab_consumers_ownership_columns, .row_size = sizeof(dlab_consumers_ownership)          \
    }
#define DLAB_CONSUMERS_AUTOSCALING                                                               \
    {                                                                                            \
        .name = "autoscaling", .doc = "Each decision of the autoscaler.",                        \
        .columns = dlab_consumers_decision_columns, .row_size = sizeof(dlab_consumers_decision), \
        .series = true                                                                           \
    }

/* Check that the parameters fit together. */
int dlab_consumers_check(const dlab_consumers_params *p, bool uncaught_errors, dlab_error *err);

/* The time between heartbeats in seconds, with its default filled in. */
double dlab_consumers_heartbeat(const dlab_consumers_params *p);
/* The assignor in effect, with `auto` resolved. */
int32_t dlab_consumers_assignor(const dlab_consumers_params *p);

/* The rules of the protocol for these parameters and this planted bug. */
dlab_group_rules dlab_consumers_rules(const dlab_consumers_params *p, uint32_t partitions, int32_t bug);

/* Check that each step of group_plan fits the group and the log. */
int dlab_consumers_check_plan(const dlab_consumers_params *p, const dlab_log_params *log,
                              const dlab_pool *pool, dlab_error *err);

/* Check the settings of the autoscaler, and that nothing else decides the number of consumers. */
int dlab_consumers_check_autoscaler(const dlab_consumers_params *p, const dlab_log_params *log,
                                    const dlab_pool *pool, dlab_error *err);

/* Attach the group to a log. With uncaught_errors, a failed attempt crashes its consumer. */
int dlab_consumers_open(dlab_topic *log, const dlab_consumers_params *p, bool uncaught_errors,
                        dlab_consumers_metrics *m);

/* Closed forms for these columns, NaN where none holds. */
#define DLAB_CONSUMERS_THEORY "partitions_moved", "duplicates_per_crash", "drain_time"
void dlab_consumers_theory(const dlab_consumers_params *p, const dlab_log_params *log, const dlab_pool *pool,
                           double *values);

/* The group as a machine for the explorer; it lives as long as the arena. */
int dlab_group_machine(const dlab_consumers_params *p, int32_t bug, dlab_target *target, dlab_arena *arena,
                       dlab_error *err);

/* The rows of group_plan. */
const dlab_consumers_step *dlab_consumers_steps(const dlab_consumers_params *p, const dlab_pool *pool,
                                                size_t *count);

#endif
