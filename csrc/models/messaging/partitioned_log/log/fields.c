/* See fields.h. Defaults are those of Apache Kafka 4.1 unless a field says otherwise. */
#include <math.h>
#include <stdio.h>

#include <distlab/faults.h>

#include "engine/sim/open_workload.h"
#include "models/messaging/partitioned_log/log/rules.h"

#define FIELD(...) DLAB_FIELD(dlab_log_params, __VA_ARGS__)
#define SECONDS .unit = "s", .min = 1e-3, .max = 1e7, .log_scale = true

static const dlab_field load_fields[] = {
    DLAB_FIELD(dlab_workload, arrival_rate, .unit = "1/s", .dflt = 200, .min = 1e-6, .max = 1e7, .low = 10,
               .high = 1e4, .log_scale = true, .group = "Load",
               .doc = "Mean number of records per second, of all producers together."),
    { .name = "open", .type = DLAB_COMPONENT, .fields = dlab_open_workload_fields },
    DLAB_END,
};

const dlab_field dlab_log_fields[] = {
    FIELD(brokers, .dflt = 3, .min = 1, .max = DLAB_LOG_BROKERS_MAX, .low = 3, .high = 9, .group = "Cluster",
          .doc = "Number of brokers. Partition n lives on brokers n, n + 1 and so on, and the first of them "
                 "leads."),
    FIELD(partitions, .dflt = 12, .min = 1, .max = DLAB_LOG_PARTITIONS_MAX, .low = 1, .high = 100,
          .doc = "Number of partitions of the topic. Kafka's own default is 1."),
    FIELD(replication_factor, .dflt = 3, .min = 1, .max = DLAB_LOG_REPLICAS_MAX, .low = 1, .high = 3,
          .doc = "Number of replicas of each partition. Kafka's own default is 1."),
    FIELD(min_insync, .is_assumption = true, .dflt = 2, .min = 1, .max = DLAB_LOG_REPLICAS_MAX, .low = 1,
          .high = 3, .label = "Minimum in-sync replicas",
          .doc = "Fewest in-sync replicas (ISR) with which the high watermark moves and writes with acks = "
                 "all are accepted; capped at replication_factor. Kafka's own default is 1."),
    FIELD(unclean, .label = "Unclean leader election",
          .doc = "Whether a replica that is not in sync may lead when no other can."),
    FIELD(elr, .dflt = 1, .label = "Eligible leader replicas",
          .doc = "Whether replicas that leave an ISR which is then below min_insync may still lead, unless "
                 "they crash (eligible leader replicas)."),
    FIELD(broker_session, SECONDS, .dflt = 9, .low = 0.5, .high = 30, .label = "Broker session timeout",
          .doc = "Time after which a silent broker loses its partitions and leaves every ISR. A broker that "
                 "has crashed cannot return sooner."),
    FIELD(replica_lag_max, SECONDS, .dflt = 30, .low = 1, .high = 60, .label = "Replica lag limit",
          .doc = "Time for which a follower may stay behind before it leaves the ISR. Leaders check twice in "
                 "this time."),
    FIELD(replica_fetch_wait, DLAB_TIMER, .dflt = 0.5, .low = 0.01, .high = 1,
          .doc = "Longest wait of a follower's fetch for new records."),
    FIELD(replica_fetchers, .max = 64, .high = 8,
          .doc = "Number of fetches that a follower has under way at one leader. Partition n uses fetch n "
                 "modulo this number. 0: each has its own. Kafka's default is 1."),
    FIELD(request_cost, DLAB_TIME, .high = 0.01, .label = "Broker time per request",
          .doc = "Time that a broker works on a produce request, one request at a time."),
    FIELD(flush, .choices = DLAB_NAMES(DLAB_LOG_FLUSHES), .group = "Disks", .label = "Flush policy",
          .doc = "When a replica writes its log to disk. page_cache: when the operating system does; "
                 "messages: also after flush_messages records, and the write waits; interval: also after "
                 "flush_interval, in the background."),
    FIELD(flush_messages, .dflt = 1, .min = 1, .max = 1e9, .low = 1, .high = 1e4, .log_scale = true,
          .label = "Records per flush",
          .doc = "Number of unflushed records of a partition that cause a flush."),
    FIELD(flush_interval, SECONDS, .dflt = 1, .low = 0.01, .high = 30,
          .doc = "Age of the oldest unflushed record that causes a flush."),
    FIELD(writeback, SECONDS, .dflt = 30, .low = 1, .high = 60, .label = "Page cache writeback delay",
          .doc = "Age of the oldest unflushed record at which the operating system writes a log to disk."),
    FIELD(fsync, DLAB_TIME, .text = "2ms", .low = 1e-4, .high = 0.02, .label = "Fsync time",
          .doc = "Time that a write waits for a flush."),
    DLAB_GROUP(dlab_log_params, workload, load_fields),
    FIELD(keys, .dflt = 1000, .min = 1, .max = 1e7, .low = 1, .high = 1e5, .log_scale = true,
          .doc = "Number of different keys."),
    FIELD(zipf, DLAB_ZIPF, .label = "Key skew (Zipf exponent)",
          .doc = "Zipf exponent of the popularity of keys; 0: all are equally popular."),
    FIELD(record_size, .unit = "byte", .dflt = 1000, .min = 1, .max = 1e12, .low = 100, .high = 1e5,
          .log_scale = true, .doc = "Size of a record."),
    FIELD(producers, .dflt = 1, .min = 1, .max = DLAB_LOG_PRODUCERS_MAX, .low = 1, .high = 16,
          .group = "Producers", .doc = "Number of producers. Each key belongs to one of them."),
    FIELD(partitioner, .choices = DLAB_NAMES(DLAB_LOG_PARTITIONERS),
          .doc = "How a record finds its partition. key: hash of the key modulo the partitions; random; "
                 "round_robin; sticky: a random one for each batch_bytes, as for records without a key."),
    FIELD(partitions_added, .max = DLAB_LOG_PARTITIONS_MAX - 1, .high = 12,
          .doc = "Number of further partitions, which producers use from partitions_added_at on. Consumers "
                 "own them from the start."),
    FIELD(partitions_added_at, .unit = "s", .dflt = 5, .max = 1e7, .high = 10,
          .label = "Time of adding partitions", .doc = "Time at which the topic grows."),
    FIELD(acks, .is_assumption = true, .choices = DLAB_NAMES(DLAB_LOG_ACKS), .dflt = DLAB_LOG_ACKS_ALL,
          .label = "Required acknowledgements",
          .doc = "Who must have a batch before it counts as written. none: nobody (Kafka's 0); leader: the "
                 "leader (1); all: every in-sync replica."),
    FIELD(linger, .is_assumption = true, DLAB_TIME, .dflt = 0.005, .low = 1e-4, .high = 0.1,
          .label = "Linger time", .doc = "Time for which a batch that is not full waits for more records."),
    FIELD(batch_bytes, .unit = "byte", .dflt = 16384, .max = 1e9, .low = 1000, .high = 1e6, .log_scale = true,
          .label = "Batch size", .doc = "Size of a full batch. A batch holds at least one record."),
    FIELD(max_in_flight, .dflt = 5, .min = 1, .max = 1e6, .low = 1, .high = 5,
          .label = "Limit on requests in flight",
          .doc = "Most requests without a reply from one producer to one broker."),
    FIELD(idempotence, .dflt = 1, .label = "Idempotent producer",
          .doc = "Whether batches have sequence numbers, so that a leader stores them once and in order."),
    FIELD(producer_retries, .dflt = INT32_MAX, .max = INT32_MAX, .low = 1, .high = INT32_MAX,
          .log_scale = true, .doc = "Most times that a producer sends a batch again."),
    FIELD(producer_backoff, .is_assumption = true, DLAB_TIMER, .dflt = 0.1, .low = 0.001, .high = 1,
          .doc = "Wait before the first retry of a batch or of a request for the leaders. It doubles with "
                 "each retry, and varies by 20 %."),
    FIELD(producer_backoff_max, DLAB_TIMER, .dflt = 1, .low = 0.1, .high = 10,
          .label = "Maximum producer backoff", .doc = "Longest wait before such a retry."),
    DLAB_RETRY_FIELD(dlab_log_params,
                     .doc = "Rule by which each producer sends a batch again, within delivery_timeout. "
                            "backoff: by producer_retries and producer_backoff."),
    FIELD(request_timeout, SECONDS, .dflt = 30, .low = 0.002, .high = 60,
          .doc = "Time without a reply after which a client closes the connection and asks for the leaders."),
    FIELD(delivery_timeout, SECONDS, .dflt = 120, .low = 0.005, .high = 300,
          .doc = "Age of a batch at which its producer gives up."),
    FIELD(delay, .is_assumption = true, DLAB_TIME, .text = "1ms", .low = 1e-4, .high = 0.1,
          .group = "Network", .label = "Network delay to clients",
          .doc = "One-way delay between a client and a broker."),
    FIELD(replica_delay, DLAB_TIME, .text = "0.5ms", .low = 1e-4, .high = 0.1,
          .label = "Network delay between brokers", .doc = "One-way delay between two brokers."),
    FIELD(bandwidth, .unit = "byte/s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1, .max = 1e12,
          .low = 1e6, .high = 1e9, .log_scale = true,
          .doc = "Speed of each connection of a producer, and of each fetch of a follower. None: no limit."),
    FIELD(loss, DLAB_SHARE, .high = 0.05, .label = "Message loss",
          .doc = "Probability that a message of producers and brokers is lost. TCP sends it again after 200 "
                 "ms and keeps the order."),
    FIELD(faults, .table = &dlab_faults_table, .group = "Faults",
          .doc = "What happens to brokers: crash, pause, slow, disk_slow, isolate and flapping (cut off from "
                 "brokers and controller, but not from clients), clog (it stops fetching but keeps its "
                 "session). The target leader is that of partition 0."),
    FIELD(produce_errors, DLAB_SHARE, .high = 0.05, .label = "Produce error probability",
          .doc = "Probability that a broker rejects a batch with an error that allows a retry."),
    FIELD(disconnects, DLAB_SHARE, .high = 0.05, .label = "Disconnect probability",
          .doc = "Probability that the connection breaks during a produce request: in half of the cases "
                 "before the append, else after it."),
    FIELD(crash_rate, DLAB_RATE, .high = 0.1, .label = "Crash rate per broker",
          .doc = "Crashes per second of each running broker."),
    FIELD(restart, .unit = "s", .text = "5s", .max = 1e6, .low = 0.1, .high = 60, .log_scale = true,
          .label = "Broker restart time",
          .doc = "Time until a broker runs again after a random crash or the power loss."),
    FIELD(crash_kind, .choices = DLAB_NAMES(DLAB_LOG_CRASHES),
          .doc = "What a crash that keeps the disk is. power: the page cache is lost and connections fall "
                 "silent; process: the page cache survives and connections close; shutdown: the broker also "
                 "hands over its partitions first."),
    FIELD(power_loss_at, .unit = "s", DLAB_OFF(INFINITY), .dflt = INFINITY, .max = 1e7, .high = 10,
          .label = "Time of the power loss",
          .doc = "Time at which brokers lose power together. None: never."),
    FIELD(power_loss_share, DLAB_SHARE, .dflt = 1, .label = "Brokers that lose power",
          .doc = "Probability for each broker that the power loss reaches it."),
    FIELD(producer_crash_rate, DLAB_RATE, .high = 1,
          .doc = "Crashes per second of each producer. It restarts at once with a new identity, and the "
                 "application sends all unacknowledged records again. With transactions, the open one is "
                 "aborted instead."),
    FIELD(duration, SECONDS, .dflt = 10, .low = 1, .high = 600, .group = "Run", .label = "Run length",
          .doc = "Simulated time in which records are produced."),
    FIELD(heal_time, .unit = "s", DLAB_OFF(INFINITY), .dflt = INFINITY, .max = 1e7, .high = 60,
          .label = "Settling time after the run",
          .doc = "Simulated time after duration, without new records and without faults of brokers. None: "
                 "until every record has its outcome, and faults under way take their course."),
    FIELD(interval, SECONDS, .dflt = 1, .low = 0.01, .high = 60, .label = "Series interval",
          .doc = "Time between two rows of a series."),
    FIELD(metadata_max_age, SECONDS, .dflt = 300, .low = 1, .high = 300, .group = "Metadata",
          .label = "Metadata refresh interval",
          .doc = "Age at which a client renews its list of leaders even without an error or a timeout. The "
                 "list is new at time 0."),
    FIELD(reconnect_backoff, DLAB_TIME, .dflt = 0.05, .high = 1,
          .doc = "Wait before a producer connects to a broker again. Connecting then takes two round trips."),
    FIELD(failover_cost, DLAB_TIME, .dflt = 0.0008, .low = 1e-5, .high = 0.01, .group = "Failover",
          .label = "Failover time per partition",
          .doc = "Time that a failover takes after broker_session, for each partition with a replica on the "
                 "failed broker. The default was measured with all nodes on one machine of two cores."),
    DLAB_END,
};

int dlab_log_check(const dlab_log_params *p, const dlab_pool *pool, dlab_error *err)
{
    if (p->replication_factor > p->brokers)
        return dlab_fail(err, DLAB_EINVAL, "replication_factor = %d needs as many brokers, but brokers = %d",
                         (int)p->replication_factor, (int)p->brokers);
    if (p->partitions + p->partitions_added > DLAB_LOG_PARTITIONS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "partitions + partitions_added = %d is above %d",
                         (int)(p->partitions + p->partitions_added), DLAB_LOG_PARTITIONS_MAX);
    if (dlab_log_idempotent(p) && p->max_in_flight > DLAB_LOG_REMEMBERED)
        return dlab_fail(err, DLAB_EINVAL, "max_in_flight = %d is above %d, the most that idempotence allows",
                         (int)p->max_in_flight, DLAB_LOG_REMEMBERED);
    const dlab_workload open = dlab_open_workload(&p->workload, p->workload.arrival_rate);
    if (dlab_workload_check(&open, pool, err)) return err->code;
    return dlab_faults_check_plan(p->faults, (uint32_t)p->brokers, pool, err);
}

void dlab_log_warn(const dlab_log_params *p, dlab_warnings *to)
{
    if (!isfinite(p->power_loss_at) || p->power_loss_at < p->duration) return;
    dlab_warn_about(to, DLAB_WARNING_SETTING, "power_loss_at",
                    "power_loss_at = %g s is not before the end of duration = %g s: the power never fails",
                    p->power_loss_at, p->duration);
}

/* One step for a record, and some for each batch and replica. */
double dlab_log_steps(const dlab_log_params *p)
{
    const double rate = dlab_workload_mean_rate(&p->workload);
    const double size =
        fmin(1 + rate * p->linger / (double)(p->partitions * p->producers), dlab_log_batch_size(p));
    return p->duration * rate * (1 + (2 + 2 * (double)p->replication_factor) / size);
}
