/* See retention.h. Parameters, metrics and the table of retention. The defaults are Kafka's. */
#include "models/messaging/partitioned_log/retention/retention.h"

#define PARAM(...) DLAB_FIELD(dlab_retention_params, __VA_ARGS__)
#define METRIC(...) DLAB_FIELD(dlab_retention_metrics, __VA_ARGS__)
#define COLUMN(...) DLAB_FIELD(dlab_retention_row, __VA_ARGS__)
#define AGE .unit = "s", .min = 1e-3, .max = 1e9, .low = 60, .high = 14 * DAY, .log_scale = true
#define SIZE .unit = "byte", .min = 1, .max = 1e15, .low = 1e5, .high = 1e10, .log_scale = true
enum { DAY = 86400 };

const dlab_field dlab_retention_fields[] = {
    PARAM(cleanup, .choices = DLAB_NAMES(DLAB_RETENTION_POLICIES), .group = "Retention",
          .label = "Cleanup policy", .on = "compact",
          .doc = "What the log removes: old segments, records whose key has a later record, or both."),
    PARAM(retention, AGE, .dflt = 7 * DAY, DLAB_OFF(INFINITY), .label = "Retention time",
          .doc = "A segment is deleted when its newest record is older than this."),
    PARAM(retention_bytes, SIZE, .dflt = INFINITY, DLAB_OFF(INFINITY),
          .label = "Retention size per partition",
          .doc = "The oldest segment of a partition is deleted when the others have at least this size."),
    PARAM(segment_bytes, SIZE, .dflt = 1 << 30, .label = "Segment size",
          .doc = "Largest size of a segment; it holds at least one record."),
    PARAM(segment_time, AGE, .dflt = 7 * DAY, .label = "Segment roll time",
          .doc = "Age of a segment from which the next record begins a new one."),
    PARAM(cleanup_interval, AGE, .dflt = 300,
          .doc = "Time between checks for segments to delete or compact."),
    PARAM(dirty_ratio, DLAB_SHARE, .dflt = 0.5, .low = 0.1, .high = 0.9,
          .label = "Dirty ratio for compaction",
          .doc = "Compaction runs when more than this share of the closed segments was never compacted."),
    PARAM(tombstone_share, DLAB_SHARE, .high = 0.5, .doc = "Share of records that delete their key."),
    PARAM(tombstone_retention, AGE, .dflt = DAY,
          .doc = "Time for which a tombstone stays after its first compaction."),
    PARAM(replay_at, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY), .max = 1e7, .high = 10,
          .label = "Start of the replay",
          .doc =
              "Time at which a new reader begins to build a table of all keys from the committed records."),
    PARAM(replay_rate, .unit = "1/s", .dflt = 1e4, .min = 1e-6, .max = 1e7, .low = 100, .high = 1e6,
          .log_scale = true, .doc = "Records that the replay reads per second."),
    DLAB_END,
};

const dlab_field dlab_retention_metric_fields[] = {
    METRIC(disk_bytes, .unit = "byte", .max = INFINITY, .group = "Retention", .label = "Final disk usage",
           .doc = "Size of all replicas at the end."),
    METRIC(disk_peak, .extreme = DLAB_LARGEST, .unit = "byte", .max = INFINITY, .label = "Peak disk usage",
           .doc = "Largest size of all replicas together."),
    METRIC(oldest_age, .unit = "s", .max = INFINITY, .label = "Age of the oldest record",
           .doc = "Age of the oldest retained record at the end."),
    METRIC(records_retained, DLAB_COUNTED, .doc = "Number of records that are left at the end."),
    METRIC(records_expired, DLAB_COUNTED, .doc = "Number of records deleted with their segments."),
    METRIC(records_compacted, DLAB_COUNTED, .doc = "Number of records removed by compaction."),
    METRIC(records_per_key, .max = INFINITY, .may_be_nan = true,
           .doc = "Records per remaining key of a compacted topic at the end."),
    METRIC(replay_time, .unit = "s", .max = INFINITY, .may_be_nan = true,
           .doc = "Time that the replay took to catch up; NaN if it did not."),
    METRIC(replayed, DLAB_COUNTED, .label = "Records replayed",
           .doc = "Number of records that the replay read."),
    METRIC(replay_missing, DLAB_COUNTED, .label = "Latest values missed by the replay",
           .doc = "Number of keys whose last value the finished replay lacks."),
    METRIC(replay_undeleted, DLAB_COUNTED, .label = "Deleted keys left after the replay",
           .doc = "Number of deleted keys that the finished replay still has."),
    DLAB_END,
};

const dlab_field dlab_retention_columns[] = {
    COLUMN(time, .unit = "s", .max = INFINITY, .doc = "Time of the sample."),
    COLUMN(disk_bytes, .unit = "byte", .max = INFINITY, .label = "Disk usage",
           .doc = "Size of all replicas."),
    COLUMN(oldest_age, .unit = "s", .max = INFINITY, .label = "Age of the oldest record",
           .doc = "Age of the oldest retained record."),
    COLUMN(records_retained, DLAB_COUNTED, .doc = "Number of records in all partitions."),
    COLUMN(log_start, DLAB_COUNTED, .label = "Log start offset of partition 0",
           .doc = "First retained offset of partition 0."),
    DLAB_END,
};

int dlab_retention_check(const dlab_retention_params *p, const dlab_log_params *log, dlab_error *err)
{
    if (p->cleanup == DLAB_RETENTION_DELETE && !isfinite(p->replay_at)) return DLAB_OK;
    if (log->partitioner != DLAB_LOG_BY_KEY)
        return dlab_fail(err, DLAB_EINVAL, "compaction and replay_at need partitioner = key");
    if (isfinite(p->replay_at) && log->partitions_added > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "replay_at needs partitions_added = 0: a key in two partitions has no last value");
    if (log->keys > DLAB_RETENTION_KEYS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "keys = %g must be at most %d for compaction and replay_at",
                         (double)log->keys, DLAB_RETENTION_KEYS_MAX);
    return DLAB_OK;
}
