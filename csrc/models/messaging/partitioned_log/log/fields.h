/* Parameters, metrics and output tables of the brokers and producers of a partitioned log. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_FIELDS_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_LOG_FIELDS_H
#include <math.h>

#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#include "components/retry/calls.h"

#define DLAB_LOG_ACKS(X) \
    X(DLAB_LOG_ACKS_NONE, "none") X(DLAB_LOG_ACKS_LEADER, "leader") X(DLAB_LOG_ACKS_ALL, "all")
#define DLAB_LOG_FLUSHES(X)              \
    X(DLAB_LOG_PAGE_CACHE, "page_cache") \
    X(DLAB_LOG_FLUSH_MESSAGES, "messages") X(DLAB_LOG_FLUSH_INTERVAL, "interval")
#define DLAB_LOG_CRASHES(X)              \
    X(DLAB_LOG_CRASH_POWER, "power")     \
    X(DLAB_LOG_CRASH_PROCESS, "process") \
    X(DLAB_LOG_CRASH_CLEAN, "shutdown")
#define DLAB_LOG_PARTITIONERS(X) \
    X(DLAB_LOG_BY_KEY, "key")    \
    X(DLAB_LOG_AT_RANDOM, "random") X(DLAB_LOG_IN_TURN, "round_robin") X(DLAB_LOG_STICKY_BATCH, "sticky")
enum { DLAB_LOG_ACKS(DLAB_CODE) };
enum { DLAB_LOG_FLUSHES(DLAB_CODE) };
enum { DLAB_LOG_CRASHES(DLAB_CODE) };
enum { DLAB_LOG_PARTITIONERS(DLAB_CODE) };
enum { DLAB_LOG_BROKERS_MAX = 128, DLAB_LOG_PARTITIONS_MAX = 16384, DLAB_LOG_PRODUCERS_MAX = 1024 };

typedef struct dlab_log_params {
    int64_t brokers, partitions, replication_factor, min_insync;
    bool unclean, elr;
    double broker_session, replica_lag_max, replica_fetch_wait, request_cost;
    int32_t flush;
    int64_t flush_messages;
    double flush_interval, writeback;
    dlab_distribution fsync;
    dlab_workload workload;
    int64_t keys;
    double zipf, record_size;
    int64_t producers, partitions_added;
    double partitions_added_at;
    int32_t partitioner, acks;
    double linger, batch_bytes;
    int64_t max_in_flight;
    bool idempotence;
    int64_t producer_retries;
    double producer_backoff, producer_backoff_max, request_timeout, delivery_timeout;
    dlab_distribution delay, replica_delay;
    double bandwidth, loss, produce_errors, disconnects;
    dlab_ref faults;
    double crash_rate;
    dlab_distribution restart;
    int32_t crash_kind;
    double power_loss_at, power_loss_share, producer_crash_rate;
    double duration, heal_time, interval;
    double metadata_max_age, reconnect_backoff;
    int32_t retry;
    int64_t replica_fetchers;
    double failover_cost;
} dlab_log_params;

typedef struct dlab_log_metrics {
    dlab_ratio throughput;
    dlab_histogram latency, watermark_delay;
    dlab_ratio success_ratio, loss_ratio, batch_records, writable, isr_size;
    int64_t records_sent, records_acknowledged, records_refused, records_unknown, records_pending;
    int64_t records_stored, records_lost, records_offline, records_duplicated, records_reordered;
    int64_t records_retracted, records_truncated;
    dlab_ratio batches_overtaken, batches_retried, keys_remapped;
    int64_t isr_refusals, isr_shrinks, leader_changes, unclean_elections;
    dlab_ratio unanswered;
} dlab_log_metrics;

extern const dlab_field dlab_log_fields[], dlab_log_metric_fields[];

/* Check that the parameters fit together. */
int dlab_log_check(const dlab_log_params *p, const dlab_pool *pool, dlab_error *err);

/* Warn of settings that have no effect. */
void dlab_log_warn(const dlab_log_params *p, dlab_warnings *to);

/* An estimate of the number of steps in a run. */
double dlab_log_steps(const dlab_log_params *p);

/* Closed forms of the metrics with these names; NaN where none holds. */
double dlab_log_throughput(const dlab_log_params *p);
double dlab_log_batch_records(const dlab_log_params *p);

/* The time for which a run certainly lasts. */
static inline double dlab_log_least_length(const dlab_log_params *p)
{
    return p->duration + (isfinite(p->heal_time) ? p->heal_time : 0);
}

/* Records in a full batch. */
static inline uint32_t dlab_log_batch_size(const dlab_log_params *p)
{
    return p->batch_bytes > p->record_size ? (uint32_t)(p->batch_bytes / p->record_size) : 1;
}

/* Is the producer idempotent? As in Kafka, it is not if acks or retries rule that out. */
static inline bool dlab_log_idempotent(const dlab_log_params *p)
{
    return p->idempotence && p->acks == DLAB_LOG_ACKS_ALL &&
           (p->producer_retries > 0 || dlab_policy_is_own(p->retry));
}

typedef struct dlab_log_series_row {
    double time;
    dlab_ratio throughput, latency;
    int64_t isr_min, offline_partitions, leader, epoch, isr, log_end, watermark, flushed;
} dlab_log_series_row;

typedef struct dlab_log_replicas_row {
    double time;
    int64_t broker, log_end, watermark, flushed, in_sync, leads;
} dlab_log_replicas_row;

typedef struct dlab_log_records_row {
    int64_t record, producer, partition, key, batch;
    double sent, settled;
    int32_t outcome;
    int64_t offset, copies;
} dlab_log_records_row;

extern const dlab_field dlab_log_series_columns[], dlab_log_replicas_columns[], dlab_log_records_columns[];
#define DLAB_LOG_TABLE(name_, ...)                                                                         \
    {                                                                                                      \
        .name = #name_, .columns = dlab_log_##name_##_columns, .row_size = sizeof(dlab_log_##name_##_row), \
        __VA_ARGS__                                                                                        \
    }

#endif
