/* See fields.h. What brokers and producers report. */
#include <math.h>

#include "models/messaging/partitioned_log/log/fields.h"

#define METRIC(...) DLAB_FIELD(dlab_log_metrics, __VA_ARGS__)
#define SERIES(...) DLAB_FIELD(dlab_log_series_row, __VA_ARGS__)
#define REPLICA(...) DLAB_FIELD(dlab_log_replicas_row, __VA_ARGS__)
#define RECORD(...) DLAB_FIELD(dlab_log_records_row, __VA_ARGS__)

const dlab_field dlab_log_metric_fields[] = {
    METRIC(throughput, DLAB_MEASURED_RATE, .label = "Producer throughput",
           .doc = "Records acknowledged per second, within duration."),
    METRIC(latency, DLAB_MEASURED_TIME, .label = "Produce latency",
           .doc = "Time from the creation of a record to its acknowledgement."),
    METRIC(watermark_delay, DLAB_MEASURED_TIME, .label = "High watermark delay",
           .doc = "Time from the creation of a record until the high watermark passes it."),
    METRIC(success_ratio, DLAB_MEASURED_SHARE, .label = "Successful writes",
           .doc = "Share of the records sent that were acknowledged."),
    METRIC(loss_ratio, DLAB_MEASURED_SHARE, .label = "Acknowledged records lost",
           .doc = "Share of the acknowledged records that are lost."),
    METRIC(batch_records, DLAB_COUNTED, .may_be_nan = true, .label = "Mean records per batch",
           .doc = "Mean number of records in a batch."),
    METRIC(writable, DLAB_MEASURED_SHARE, .label = "Write availability",
           .doc = "Share of duration in which a partition neither refuses nor holds up writes."),
    METRIC(isr_size, DLAB_COUNTED, .may_be_nan = true, .label = "Mean in-sync replicas",
           .doc = "Mean number of in-sync replicas of a partition."),
    METRIC(records_sent, DLAB_COUNTED,
           .doc = "Records handed to producers: acknowledged + refused + unknown + pending."),
    METRIC(records_acknowledged, DLAB_COUNTED, .doc = "Records that their producer takes as written."),
    METRIC(records_refused, DLAB_COUNTED, .doc = "Records that failed and are certainly not in the log."),
    METRIC(records_unknown, DLAB_COUNTED, .label = "Records of unknown outcome",
           .doc = "Records that failed but may be in the log."),
    METRIC(records_pending, DLAB_COUNTED,
           .doc = "Records that their producer still tries to write at the end."),
    METRIC(
        records_stored, DLAB_COUNTED,
        .doc =
            "Different records in the log at the end, with those that retention or compaction has removed."),
    METRIC(
        records_lost, DLAB_COUNTED,
        .doc =
            "Acknowledged records that the leader lacks at the end, or all replicas if there is no leader."),
    METRIC(records_offline, DLAB_COUNTED,
           .doc = "Acknowledged records that some replica has, in partitions without a leader at the end."),
    METRIC(records_duplicated, DLAB_COUNTED, .doc = "Additional copies of records in the log."),
    METRIC(records_reordered, DLAB_COUNTED,
           .doc = "Records that stand behind a later record of their producer in their partition."),
    METRIC(records_retracted, DLAB_COUNTED, .label = "Readable records retracted",
           .doc = "Records that consumers could read and that a later leader lacked."),
    METRIC(records_truncated, DLAB_COUNTED, .doc = "Records that followers cut from their logs."),
    METRIC(batches_overtaken, DLAB_MEASURED_SHARE,
           .doc = "Share of the stored batches that stand behind a later batch of their producer."),
    METRIC(batches_retried, DLAB_MEASURED_SHARE,
           .doc = "Share of the batches that were sent more than once."),
    METRIC(keys_remapped, DLAB_MEASURED_SHARE, .label = "Records with a remapped key",
           .doc = "Share of the records after the topic has grown whose key had another partition before."),
    METRIC(isr_refusals, DLAB_COUNTED, .label = "Refusals for too small an ISR",
           .doc = "Attempts to write a batch that were refused because the ISR was below min_insync."),
    METRIC(isr_shrinks, DLAB_COUNTED, .label = "ISR shrinks",
           .doc = "Number of times that an ISR became smaller."),
    METRIC(leader_changes, DLAB_COUNTED, .doc = "Number of elections, in all partitions."),
    METRIC(unclean_elections, DLAB_COUNTED, .doc = "Elections that only the setting unclean allowed."),
    METRIC(unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
           .doc = "Share of the records sent that are still pending at the end."),
    DLAB_END,
};

const dlab_field dlab_log_series_columns[] = {
    SERIES(time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
           .doc = "Start of the interval, at which the levels are read."),
    SERIES(throughput, DLAB_MEASURED_RATE, .label = "Producer throughput",
           .doc = "Records acknowledged per second."),
    SERIES(latency, DLAB_MEASURED_TIME, .label = "Mean produce latency",
           .doc = "Mean latency of these records."),
    SERIES(isr_min, DLAB_COUNTED, .label = "Fewest in-sync replicas", .timing = DLAB_AT_START,
           .doc = "Size of the smallest ISR."),
    SERIES(offline_partitions, DLAB_COUNTED, .timing = DLAB_AT_START,
           .doc = "Number of partitions that no broker serves."),
    SERIES(leader, .min = -1, DLAB_COUNTED, .label = "Leader of partition 0", .timing = DLAB_AT_START,
           .doc = "Broker that serves partition 0; -1: none."),
    SERIES(epoch, DLAB_COUNTED, .label = "Leader epoch of partition 0", .timing = DLAB_AT_START,
           .doc = "Leader epoch of partition 0."),
    SERIES(isr, DLAB_COUNTED, .label = "In-sync replicas of partition 0", .timing = DLAB_AT_START,
           .doc = "Size of the ISR of partition 0."),
    SERIES(log_end, DLAB_COUNTED, .label = "Log end offset of partition 0", .timing = DLAB_AT_START,
           .doc = "End offset at the latest leader of partition 0."),
    SERIES(watermark, DLAB_COUNTED, .label = "High watermark of partition 0", .timing = DLAB_AT_START,
           .doc = "High watermark of partition 0."),
    SERIES(flushed, DLAB_COUNTED, .label = "Flushed offset of partition 0", .timing = DLAB_AT_START,
           .doc = "Offset up to which the latest leader has partition 0 on disk."),
    DLAB_END,
};

const dlab_field dlab_log_replicas_columns[] = {
    REPLICA(time, .unit = "s", .max = INFINITY, .doc = "Time of the reading."),
    REPLICA(broker, DLAB_COUNTED, .doc = "Broker of the replica."),
    REPLICA(log_end, DLAB_COUNTED, .label = "Log end offset", .doc = "Offset behind its last record."),
    REPLICA(watermark, DLAB_COUNTED, .label = "High watermark", .doc = "High watermark as far as it knows."),
    REPLICA(flushed, DLAB_COUNTED, .label = "Flushed offset",
            .doc = "Offset up to which its log is on disk."),
    REPLICA(in_sync, .max = 1, .label = "Member of the ISR", .doc = "1 if the controller has it in the ISR."),
    REPLICA(leads, .max = 1, .label = "Acting as leader", .doc = "1 if it believes that it leads."),
    DLAB_END,
};

static const char *const outcomes[] = { "pending", "acknowledged", "refused", "unknown", NULL };

const dlab_field dlab_log_records_columns[] = {
    RECORD(record, DLAB_COUNTED, .doc = "Number of the record, in the order of creation."),
    RECORD(producer, DLAB_COUNTED, .doc = "Its producer."),
    RECORD(partition, DLAB_COUNTED, .doc = "Its partition."),
    RECORD(key, DLAB_COUNTED, .doc = "Its key."),
    RECORD(batch, DLAB_COUNTED, .doc = "Number of its batch, as in the trace."),
    RECORD(sent, .unit = "s", .max = INFINITY, .doc = "Time of its creation."),
    RECORD(settled, .unit = "s", .max = INFINITY, .may_be_nan = true,
           .doc = "Time at which it was acknowledged or given up."),
    RECORD(outcome, .choices = outcomes, .doc = "What its producer knows."),
    RECORD(offset, .min = -1, DLAB_COUNTED, .doc = "Offset of its first copy at the end; -1: none."),
    RECORD(copies, DLAB_COUNTED, .doc = "Number of times that it is in the log at the end."),
    DLAB_END,
};
