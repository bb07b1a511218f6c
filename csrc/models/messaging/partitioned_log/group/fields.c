/* Parameters, metrics and tables of a consumer group. */
#include "models/messaging/partitioned_log/group/consumers.h"

#define PARAM(...) DLAB_FIELD(dlab_consumers_params, __VA_ARGS__)
#define METRIC(...) DLAB_FIELD(dlab_consumers_metrics, __VA_ARGS__)
#define SECONDS .unit = "s", .min = 0, .max = 1e7
#define PERIOD .unit = "s", .min = 1e-3, .max = 1e7, .log_scale = true
#define MOMENT SECONDS, .dflt = -1, DLAB_OFF(-1), .low = 0, .high = 10
#define MEASURED_SECONDS .unit = "s", .max = INFINITY, .may_be_nan = true

#define SCALING(...) DLAB_FIELD(dlab_consumers_scaling, __VA_ARGS__)
#define DECISION(...) DLAB_FIELD(dlab_consumers_decision, __VA_ARGS__)
#define AUTOSCALED "autoscaler != none"
#define BY_TARGET "autoscaler = target"

/* The choices are the first of DLAB_SCALERS, and the defaults of times and limits are those of scaler.h. */
const dlab_field dlab_consumers_scaling_fields[] = {
    SCALING(autoscaler, .choices = (const char *const[]){ "none", "target", NULL }, .group = "Autoscaler",
            DLAB_DECIDES(dlab_autoscaler_decision),
            .doc = "Rule for the number of consumers, which begins at `consumers`. target: the consumer lag "
                   "divided by target_lag."),
    SCALING(target_lag, .dflt = 100, .min = 0.01, .max = 1e9, .low = 10, .high = 1e4, .log_scale = true,
            .when = BY_TARGET, .label = "Target lag per consumer",
            .doc = "Consumer lag per consumer that the autoscaler aims for. Lag includes records that are "
                   "processed but not committed."),
    SCALING(min_replicas, .dflt = 1, .max = DLAB_GROUP_CONSUMERS_MAX, .high = 8, .when = AUTOSCALED,
            .label = "Minimum consumers",
            .doc = "Fewest consumers; 0: none after `scale_down_window` without a record or any lag."),
    SCALING(
        max_replicas, DLAB_OFF(0), .min = 1, .max = DLAB_GROUP_CONSUMERS_MAX, .low = 2, .high = 64,
        .when = AUTOSCALED, .label = "Maximum consumers",
        .doc =
            "Most consumers that the autoscaler asks for. None: one for each partition, but at most 1023."),
    SCALING(startup_time, DLAB_SIMULATED, .dflt = 120, .low = 1, .high = 600, .when = AUTOSCALED,
            .label = "Consumer start-up time",
            .doc = "Time from the decision to add a consumer until it asks to join the group."),
    SCALING(scale_period, .unit = "s", .dflt = 15, .min = 0.01, .max = 1e6, .low = 1, .high = 300,
            .log_scale = true, .when = AUTOSCALED, .label = "Autoscaler period",
            .doc = "Time between two decisions of the autoscaler."),
    SCALING(metric_delay, DLAB_SIMULATED, .high = 300, .when = AUTOSCALED,
            .doc = "Age of a reading when the autoscaler gets it, rounded up to whole periods."),
    SCALING(scale_tolerance, DLAB_SHARE, .dflt = 0.1, .high = 0.5, .when = BY_TARGET,
            .label = "Autoscaler tolerance",
            .doc = "Relative distance from the target within which the autoscaler changes nothing."),
    SCALING(scale_up_window, DLAB_SIMULATED, .high = 300, .when = BY_TARGET, .label = "Scale-up window",
            .doc = "The group grows only to the lowest recommendation of this time."),
    SCALING(scale_down_window, DLAB_SIMULATED, .dflt = 300, .high = 900, .when = BY_TARGET,
            .label = "Scale-down window",
            .doc = "The group shrinks only to the highest recommendation of this time (the cooldown)."),
    SCALING(scale_growth, DLAB_OFF(-1), .dflt = 1, .max = 1000, .high = 4, .when = BY_TARGET,
            .label = "Scale-up limit (%)",
            .doc =
                "Largest growth in 15 s, or in one longer period, as a share of the group. None: no limit."),
    SCALING(scale_step, .dflt = 4, .min = 1, .max = 1e6, .low = 1, .high = 10,
            .when = BY_TARGET " and scale_growth", .label = "Scale-up step always allowed",
            .doc = "Consumers that the growth limit always allows."),
    DLAB_END,
};

const dlab_field dlab_consumers_decision_columns[] = {
    DECISION(time, .unit = "s", .max = INFINITY, .doc = "Time of the decision."),
    DECISION(consumer_lag, DLAB_COUNTED, .doc = "Offsets that are readable and not committed."),
    DECISION(recommended, DLAB_COUNTED, .label = "Recommended consumers",
             .doc = "Consumers that the lag calls for, before windows and growth limit."),
    DECISION(consumers, DLAB_COUNTED, .label = "Started consumers",
             .doc = "Consumers that have started, after the decision."),
    DECISION(starting, DLAB_COUNTED, .label = "Starting consumers",
             .doc = "Consumers that are still starting."),
    DLAB_END,
};

const dlab_field dlab_consumers_fields[] = {
    PARAM(consumers, .is_assumption = true, .dflt = 4, .max = DLAB_GROUP_CONSUMERS_MAX, .low = 1, .high = 16,
          .group = "Consumer group", .doc = "Number of consumers in the group; 0: nobody reads."),
    PARAM(group_protocol, .choices = DLAB_NAMES(DLAB_GROUP_PROTOCOLS), .label = "Rebalance protocol",
          .doc = "Rebalance protocol: classic waits for all members, server_side (KIP-848) moves partitions "
                 "member by member."),
    PARAM(assignor, .choices = DLAB_NAMES(DLAB_ASSIGNORS), .dflt = DLAB_ASSIGN_AUTO,
          .label = "Partition assignor",
          .doc = "How partitions are divided. auto: as Kafka does by default, range in the classic protocol "
                 "and sticky in server_side. In the classic protocol, all but "
                 "cooperative_sticky revoke every partition in a rebalance."),
    PARAM(static_members, .label = "Static membership",
          .doc = "A consumer keeps its identity and its partitions if it restarts within its session."),
    PARAM(session_timeout, PERIOD, .dflt = 45, .low = 6, .high = 120,
          .doc = "Time after its last heartbeat at which a consumer is removed from the group."),
    PARAM(heartbeat_interval, DLAB_TIMER, .dflt = -1, DLAB_OFF(-1), .low = 0.1, .high = 10,
          .doc = "Time between heartbeats of a consumer. None: 3 s (classic) or 5 s (server_side), at most a "
                 "third of the session."),
    PARAM(initial_rebalance_delay, SECONDS, .dflt = 3, .high = 10,
          .doc = "Time that an empty classic group waits for further members after the first one joins."),
    PARAM(initial_delay_repeats, .label = "Repeated initial delay",
          .doc = "Whether that wait is repeated if a further member has joined during it, for at most "
                 "poll_interval in all. Kafka does this."),
    PARAM(assign_cost, SECONDS, .high = 10, .label = "Partition takeover time",
          .doc =
              "Time until a consumer can read a partition that it was assigned, for example to load state."),
    PARAM(fetch_wait, SECONDS, .high = 2,
          .doc = "Longest wait of a consumer's fetch for new records. A new partition is read only when the "
                 "pending fetch at its broker has ended. Kafka's default is 0.5 s."),
    PARAM(poll_interval, PERIOD, .dflt = 300, .low = 1, .high = 600, .group = "Polls and commits",
          .label = "Maximum poll interval",
          .doc = "Longest time between polls; a consumer that takes longer loses its membership."),
    PARAM(poll_records, .dflt = 500, .min = 1, .max = 1e6, .low = 1, .high = 1000, .log_scale = true,
          .label = "Maximum records per poll", .doc = "Largest number of records that one poll returns."),
    PARAM(fetch_bytes, .unit = "byte", .max = 1e12, .high = 1 << 20, .label = "Fetch size per partition",
          .doc = "Most data that a consumer fetches from a partition at once. Its polls stay with that "
                 "partition until the data is used up. 0: they take turns. It does not limit the size of a "
                 "poll. Kafka's default is 1 MiB."),
    PARAM(poll_cost, DLAB_TIME, .high = 0.1, .label = "Overhead per polled batch",
          .doc = "Time that a consumer spends on each batch, in addition to the time for its records."),
    PARAM(service, DLAB_TIME, .text = "0.1ms", .low = 1e-5, .high = 0.1, .label = "Service time",
          .doc = "Time that a consumer spends on one attempt at a record."),
    PARAM(commit, .choices = DLAB_NAMES(DLAB_GROUP_COMMITS), .label = "Offset commit mode",
          .doc = "When offsets are committed: in a later poll (auto), before or after each batch is "
                 "processed, or atomically with its effects (txn)."),
    PARAM(commit_interval, PERIOD, .is_assumption = true, .dflt = 5, .low = 0.1, .high = 60,
          .label = "Auto-commit interval", .doc = "Shortest time between automatic commits."),
    PARAM(offset_reset, .choices = DLAB_NAMES(DLAB_OFFSET_RESETS), .label = "Offset reset policy",
          .doc = "Where a consumer continues if its offset was deleted; with none it stops reading the "
                 "partition."),
    PARAM(poison, DLAB_SHARE, .high = 0.01, .group = "Failing records", .label = "Poison records",
          .doc = "Share of records that fail at every attempt."),
    PARAM(error_probability, DLAB_SHARE, .high = 0.1, .label = "Attempt failure probability",
          .doc = "Probability that an attempt at a good record fails."),
    PARAM(dependency_fails_at, SECONDS, .dflt = 10, .high = 60, .label = "Start of the dependency outage",
          .doc = "Start of an outage during which every attempt fails."),
    PARAM(dependency_outage, SECONDS, .high = 600, .label = "Length of the dependency outage",
          .doc = "Length of that outage."),
    PARAM(max_deliveries, .dflt = -1, .on = "5", DLAB_OFF(-1), .min = 1, .max = 1e6, .low = 1, .high = 20,
          .label = "Attempt limit per record",
          .doc = "Number of attempts after which a consumer gives a record up; a new owner counts from 0. "
                 "None: no limit."),
    PARAM(redelivery_delay, SECONDS, .dflt = 1, .high = 10, .doc = "Wait after the first failed attempt."),
    PARAM(redelivery_growth, .dflt = 1, .min = 1, .max = 100, .low = 1, .high = 3,
          .label = "Redelivery backoff factor", .doc = "Factor by which each further wait grows."),
    PARAM(retry_blocks, .choices = DLAB_NAMES(DLAB_RETRY_BLOCKS), .label = "Scope blocked by a retry",
          .doc =
              "What waits for a retry: the consumer, which does not poll meanwhile, or only the partition."),
    PARAM(dead_letter, .dflt = 1, .label = "Dead-letter topic",
          .doc = "Records that are given up go to a dead-letter topic; otherwise they are discarded."),
    PARAM(redrive_at, MOMENT, .label = "Start of the redrive",
          .doc = "Time at which a separate worker begins to try each dead letter once more."),
    PARAM(consumer_crash_rate, .unit = "1/s", .max = 1e3, .high = 0.1, .group = "Changes of the group",
          .doc = "Crashes of each consumer per second of running time."),
    PARAM(consumer_restart, SECONDS, .dflt = 5, DLAB_OFF(-1), .high = 60, .label = "Consumer restart time",
          .doc = "Time until a consumer that crashed or was stopped runs again. None: never."),
    PARAM(change_at, MOMENT, .label = "Time of the group change",
          .doc = "Time at which group_change happens."),
    PARAM(group_change, .choices = DLAB_NAMES(DLAB_GROUP_CHANGES),
          .doc = "One consumer leaves, crashes, restarts or joins; or all restart, in turn (rolling_restart) "
                 "or together (outage)."),
    PARAM(changed_consumer, .dflt = -1, DLAB_OFF(-1), .max = DLAB_GROUP_CONSUMERS_MAX - 1, .high = 3,
          .label = "Affected consumer",
          .doc = "The consumer that leaves, crashes or restarts, counted from 0. None: a random one."),
    PARAM(roll_interval, SECONDS, .dflt = 30, .high = 120, .label = "Rolling restart interval",
          .doc = "Time between the shutdowns of a rolling restart."),
    PARAM(group_partitions, .dflt = 2, .min = 1, .max = 6, .low = 1, .high = 3,
          .label = "Partitions in a group search",
          .doc = "Number of partitions when the group is explored; in a search, `partitions` counts network "
                 "faults."),
    PARAM(group_records, .dflt = 2, .min = 1, .max = 8, .low = 1, .high = 3,
          .label = "Records per partition in a search",
          .doc = "Number of records in each partition when the group is explored."),
    PARAM(group_plan, .table = &dlab_consumers_plan,
          .doc = "Changes at given times, such as more consumers, a hot partition or a poison record: rows "
                 "of time, change, target and value."),
    DLAB_GROUP(dlab_consumers_params, scaling, dlab_consumers_scaling_fields),
    DLAB_END,
};

const dlab_field dlab_consumers_metric_fields[] = {
    METRIC(consumer_throughput, DLAB_MEASURED_RATE, .group = "Consumer group",
           .doc = "Records processed for the first time, per second of `duration`."),
    METRIC(committed_throughput, DLAB_MEASURED_RATE,
           .doc = "Advance of the committed offsets per second of `duration`."),
    METRIC(end_to_end, DLAB_MEASURED_TIME, .label = "End-to-end latency",
           .doc = "Time from the creation of a record until its processing first takes effect."),
    METRIC(consumer_wait, DLAB_MEASURED_TIME, .label = "Wait for the first attempt",
           .doc = "Time from the creation of a record to the first attempt at it."),
    METRIC(consumed, DLAB_COUNTED, .label = "Records consumed", .doc = "Records processed at least once."),
    METRIC(reprocessed, DLAB_COUNTED, .label = "Records reprocessed",
           .doc = "Repeated effects of records, including copies that a producer wrote."),
    METRIC(records_skipped, DLAB_COUNTED,
           .doc = "Records whose offset is committed and that nobody will process."),
    METRIC(reset_skipped, DLAB_COUNTED, .label = "Records skipped by a reset",
           .doc = "Records that an offset reset passed over."),
    METRIC(dead_letters, DLAB_COUNTED, .doc = "Unprocessed records in the dead-letter topic at the end."),
    METRIC(good_dead_letters, DLAB_COUNTED, .label = "Non-poison dead letters",
           .doc = "Dead letters that are not poison."),
    METRIC(discarded, DLAB_COUNTED, .label = "Records discarded",
           .doc = "Records given up without a dead-letter topic."),
    METRIC(unconsumed, DLAB_COUNTED, .label = "Records not yet consumed",
           .doc = "Records below the high watermark that still wait at the end."),
    METRIC(failed_attempts, DLAB_COUNTED, .doc = "Attempts at a record that failed."),
    METRIC(consumer_crashes, DLAB_COUNTED, .doc = "Crashes of consumers."),
    METRIC(duplicates_per_crash, .max = INFINITY, .may_be_nan = true,
           .doc = "Repeated effects per crash of a consumer."),
    METRIC(skipped_per_crash, .max = INFINITY, .may_be_nan = true, .label = "Records skipped per crash",
           .doc = "Skipped records per crash of a consumer."),
    METRIC(late_polls, DLAB_MEASURED_SHARE, .doc = "Share of batches that took longer than poll_interval."),
    METRIC(offset_commits, DLAB_COUNTED, .doc = "Commits that the coordinator accepted."),
    METRIC(commits_refused, DLAB_COUNTED, .label = "Offset commits refused",
           .doc = "Commits refused because the session or the generation had ended."),
    METRIC(rebalances, DLAB_COUNTED, .doc = "Assignments computed; a cooperative handover takes two."),
    METRIC(partitions_moved, DLAB_COUNTED, .doc = "Times that a partition went to a different consumer."),
    METRIC(partitions_revoked, DLAB_COUNTED,
           .doc = "Times that a consumer gave a partition up in a rebalance or a shutdown."),
    METRIC(pause_time, MEASURED_SECONDS, .label = "Mean time without a consumer",
           .doc = "Total time without a consumer, averaged over the partitions."),
    METRIC(longest_pause, .extreme = DLAB_LARGEST, MEASURED_SECONDS,
           .label = "Longest time without a consumer",
           .doc = "Longest time for which a partition had no consumer."),
    METRIC(consumer_lag, .max = INFINITY, .may_be_nan = true, .label = "Mean consumer lag",
           .doc = "Offsets between the committed ones and the high watermarks, averaged over `duration`."),
    METRIC(peak_lag, .extreme = DLAB_LARGEST, DLAB_COUNTED, .label = "Peak consumer lag",
           .doc = "Largest consumer lag."),
    METRIC(final_lag, DLAB_COUNTED, .label = "Final consumer lag",
           .doc = "Consumer lag at the end of duration, or of heal_time if that is set."),
    METRIC(drain_time, MEASURED_SECONDS, .label = "Catch-up time after an outage",
           .doc = "Time from the first assignment after group_change=outage until every consumer has caught "
                  "up; NaN without one, or if the run ends first. For a lag with another cause, see "
                  "consumer_lag in the table group_series."),
    METRIC(peak_consumers, .extreme = DLAB_LARGEST, DLAB_COUNTED,
           .doc = "Largest number of consumers that ran at the same time."),
    METRIC(full_polls, DLAB_COUNTED, .doc = "Number of polls that returned poll_records records."),
    DLAB_END,
};

const dlab_field dlab_consumers_sample_columns[] = {
    DLAB_FIELD(dlab_consumers_sample, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(dlab_consumers_sample, consumer_lag, DLAB_COUNTED, .timing = DLAB_AT_END,
               .doc = "Offsets that are readable and not committed."),
    DLAB_FIELD(dlab_consumers_sample, unprocessed, DLAB_COUNTED, .label = "Unprocessed offsets",
               .timing = DLAB_AT_END, .doc = "Offsets that no consumer has reached."),
    DLAB_FIELD(dlab_consumers_sample, paused_partitions, DLAB_COUNTED,
               .label = "Partitions without a consumer", .timing = DLAB_AT_END,
               .doc = "Partitions without a consumer."),
    DLAB_FIELD(dlab_consumers_sample, consumer_throughput, DLAB_MEASURED_RATE,
               .doc = "Records processed for the first time, per second."),
    DLAB_END,
};

const dlab_field dlab_consumers_ownership_columns[] = {
    DLAB_FIELD(dlab_consumers_ownership, partition, DLAB_COUNTED, .doc = "The partition."),
    DLAB_FIELD(dlab_consumers_ownership, consumer, DLAB_COUNTED, .doc = "Its consumer."),
    DLAB_FIELD(dlab_consumers_ownership, start, .unit = "s", .max = INFINITY,
               .doc = "When it could begin to read."),
    DLAB_FIELD(dlab_consumers_ownership, end, .unit = "s", .max = INFINITY,
               .doc = "When it lost the partition, or the run ended."),
    DLAB_END,
};

int dlab_consumers_check(const dlab_consumers_params *p, bool uncaught_errors, dlab_error *err)
{
    if (p->consumers == 0) return DLAB_OK;
    if (p->heartbeat_interval >= p->session_timeout)
        return dlab_fail(err, DLAB_EINVAL,
                         "heartbeat_interval = %g s must be shorter than session_timeout = %g s",
                         p->heartbeat_interval, p->session_timeout);
    if (p->max_deliveries < 0 && p->redelivery_delay < 1e-6 && !dlab_takes_time(&p->service))
        return dlab_fail(
            err, DLAB_EINVAL,
            "unlimited attempts must take time: set service, redelivery_delay or max_deliveries");
    if (uncaught_errors && p->consumer_restart >= 0 && p->consumer_restart < 1e-6 &&
        !dlab_takes_time(&p->service))
        return dlab_fail(err, DLAB_EINVAL,
                         "with uncaught_errors, attempts must take time: set service or consumer_restart");
    if (p->changed_consumer >= p->consumers)
        return dlab_fail(err, DLAB_EINVAL, "changed_consumer = %d must be below consumers = %d",
                         (int)p->changed_consumer, (int)p->consumers);
    return DLAB_OK;
}

double dlab_consumers_heartbeat(const dlab_consumers_params *p)
{
    if (p->heartbeat_interval > 0) return p->heartbeat_interval;
    return fmin(p->group_protocol == DLAB_GROUP_CLASSIC ? 3 : 5, p->session_timeout / 3);
}

int32_t dlab_consumers_assignor(const dlab_consumers_params *p)
{
    if (p->assignor != DLAB_ASSIGN_AUTO) return p->assignor;
    return p->group_protocol == DLAB_GROUP_CLASSIC ? DLAB_ASSIGN_RANGE : DLAB_ASSIGN_STICKY;
}

dlab_group_rules dlab_consumers_rules(const dlab_consumers_params *p, uint32_t partitions, int32_t bug)
{
    return (dlab_group_rules){ .consumers = (uint32_t)p->consumers,
                               .partitions = partitions,
                               .protocol = p->group_protocol,
                               .assignor = dlab_consumers_assignor(p),
                               .commit =
                                   bug == DLAB_LOG_BUG_COMMIT_BEFORE_PROCESS ? DLAB_COMMIT_BEFORE : p->commit,
                               .static_members = p->static_members,
                               .no_revoke = bug == DLAB_LOG_BUG_NO_REVOKE };
}
