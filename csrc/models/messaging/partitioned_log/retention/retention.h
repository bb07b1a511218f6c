/* Retention and compaction of a partitioned log, from the sections on the log and its compaction in Kafka's
 * documentation.
 *
 * A partition is a sequence of segments. The last one is active; a record that finds it full or too old
 * begins a new one. Retention deletes whole segments from the front. Compaction removes a record from a
 * closed segment if a later record in a closed segment has the same key; offsets never change. A tombstone
 * deletes its key, and is itself removed some time after the cleaner first sees it. A replay builds a table
 * of the keys from what is left, and is compared with the table of everything that was ever written.
 *
 * Assumptions: all replicas clean at the same moment and at no cost, and do not merge segments. A tombstone
 * is as large as any record, and markers take no space. */
#ifndef DISTLAB_MESSAGING_PARTITIONED_LOG_RETENTION_RETENTION_H
#define DISTLAB_MESSAGING_PARTITIONED_LOG_RETENTION_RETENTION_H
#include "models/messaging/partitioned_log/log/log.h"

#define DLAB_RETENTION_POLICIES(X)     \
    X(DLAB_RETENTION_DELETE, "delete") \
    X(DLAB_RETENTION_COMPACT, "compact") X(DLAB_RETENTION_BOTH, "compact_delete")
enum { DLAB_RETENTION_POLICIES(DLAB_CODE) };
enum { DLAB_RETENTION_KEYS_MAX = 10000000 }; /* for compaction and replay */

typedef struct dlab_retention_params {
    int32_t cleanup;
    double retention, retention_bytes, segment_bytes, segment_time, cleanup_interval;
    double dirty_ratio, tombstone_share, tombstone_retention, replay_at, replay_rate;
} dlab_retention_params;

typedef struct dlab_retention_metrics {
    double disk_bytes, disk_peak, oldest_age;
    int64_t records_retained, records_expired, records_compacted;
    dlab_ratio records_per_key;
    double replay_time;
    int64_t replayed, replay_missing, replay_undeleted;
} dlab_retention_metrics;

typedef struct dlab_retention_row {
    double time, disk_bytes, oldest_age;
    int64_t records_retained, log_start;
} dlab_retention_row;

extern const dlab_field dlab_retention_fields[], dlab_retention_metric_fields[], dlab_retention_columns[];
#define DLAB_RETENTION_TABLE                                                                      \
    {                                                                                             \
        .name = "storage", .doc = "What the topic retains, at each interval.",                    \
        .columns = dlab_retention_columns, .row_size = sizeof(dlab_retention_row), .series = true \
    }

/* Check that the parameters fit together. */
int dlab_retention_check(const dlab_retention_params *p, const dlab_log_params *log, dlab_error *err);

/* Attach the cleaner and the replay to a log. */
int dlab_retention_open(dlab_topic *log, const dlab_retention_params *p, dlab_retention_metrics *m);

#endif
