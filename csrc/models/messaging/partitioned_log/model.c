/* A partitioned, replicated log with the semantics of Apache Kafka 4.1 (KRaft). Producers send batches to the
 * leaders of partitions, followers copy them, and consumers read what lies below the high watermarks. At the
 * end the accounting compares what producers were told with what the log holds.
 *
 * The rules of replication and their sources are in log/rules.h, and log/log.h says how the other parts build
 * on them. */
#include <math.h>
#include <stdio.h>

#include <distlab/cluster.h>
#include <distlab/guarantee.h>

#include "components/scaler/rules.h"
#include "engine/frame/account.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "engine/sim/whens.h"
#include "models/messaging/partitioned_log/group/consumers.h"
#include "models/messaging/partitioned_log/log/log.h"
#include "models/messaging/partitioned_log/log/rules.h"
#include "models/messaging/partitioned_log/processor/processor.h"
#include "models/messaging/partitioned_log/retention/retention.h"

DLAB_DEFINE_BUGS(DLAB_LOG_BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_LOG_INVARIANTS);

#define EXPLORED(X) X(EXPLORED_REPLICATION, "replication") X(EXPLORED_GROUP, "group")
enum { EXPLORED(DLAB_CODE) };

#define SCENARIOS(X) X(SCENARIO_CLUSTER, "cluster") X(SCENARIO_PROCESSOR, "processor")
enum { SCENARIOS(DLAB_CODE) };

typedef struct params {
    dlab_log_params log;
    dlab_consumers_params group;
    dlab_txn_params txn;
    dlab_retention_params storage;
    int32_t scenario;
    dlab_processor_params processor;
    int32_t explored;
    int32_t bug;
    bool uncaught_errors;
} params;

typedef struct metrics {
    dlab_log_metrics log;
    dlab_consumers_metrics group;
    dlab_txn_metrics txn;
    dlab_retention_metrics storage;
    dlab_processor_metrics processor;
    dlab_violations invariants;
} metrics;

static const double OPEN_END = 1e7; /* s: heal_time in a graph, where the end is not known in advance */

#define CLUSTER "scenario = cluster"
#define PROCESSOR "scenario = processor"

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, log, dlab_log_fields, .when = CLUSTER),
    DLAB_GROUP(params, group, dlab_consumers_fields, .when = CLUSTER),
    DLAB_GROUP(params, txn, dlab_txn_fields, .when = CLUSTER),
    DLAB_GROUP(params, storage, dlab_retention_fields, .when = CLUSTER),
    DLAB_FIELD(
        params, scenario, .choices = DLAB_NAMES(SCENARIOS), .group = "Processor",
        .doc =
            "What is run or searched: the cluster, or one read-process-write loop. Of the parameters above, "
            "the loop uses only commit, poll_records, service, consumer_crash_rate, consumer_restart, "
            "isolation, transaction_timeout, transaction_scan, hang_for, delay and duration."),
    DLAB_GROUP(params, processor, dlab_processor_fields, .when = PROCESSOR),
    DLAB_FIELD(params, explored, .choices = DLAB_NAMES(EXPLORED), .group = "Search",
               .label = "Protocol explored",
               .doc = "The protocol that a search of schedules looks at. In replication, operations are "
                      "batches, and timeouts end sessions or remove followers from the ISR."),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, uncaught_errors, .when = CLUSTER, .group = "Failing records",
               .label = "Consumer crash on errors",
               .doc =
                   "A failed attempt crashes the consumer, as an uncaught exception of a deserializer does."),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, log, dlab_log_metric_fields),
    DLAB_GROUP(metrics, group, dlab_consumers_metric_fields),
    DLAB_GROUP(metrics, txn, dlab_txn_metric_fields),
    DLAB_GROUP(metrics, storage, dlab_retention_metric_fields),
    DLAB_GROUP(metrics, processor, dlab_processor_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    DLAB_TRACE_TABLE,
    DLAB_LOG_TABLE(series, .series = true, .doc = "Writes and in-sync replicas over time."),
    DLAB_LOG_TABLE(replicas, .series = true, .keys = 1, .doc = "The replicas of partition 0 over time."),
    DLAB_LOG_TABLE(records, .events = true, .doc = "The history of every record, batch by batch."),
    DLAB_CONSUMERS_SERIES,
    DLAB_CONSUMERS_OWNERSHIP,
    DLAB_TXN_TABLE,
    DLAB_RETENTION_TABLE,
    DLAB_CONSUMERS_AUTOSCALING,
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

/* Collect the parameters of the processor scenario. It treats auto-commit as a commit after each batch. */
static dlab_processor processor_of(const params *p)
{
    const dlab_consumers_params *g = &p->group;
    const double restart = g->consumer_restart < 0 ? 2 * p->log.duration : g->consumer_restart;
    return (dlab_processor){ .p = p->processor,
                             .txn = p->txn,
                             .commits_first = g->commit == DLAB_COMMIT_BEFORE,
                             .transactional = g->commit == DLAB_COMMIT_TXN,
                             .unfenced = p->bug == BUG_ZOMBIE_UNFENCED,
                             .batch = (uint32_t)g->poll_records,
                             .delay = p->log.delay,
                             .service = g->service,
                             .restart = restart,
                             .crash_rate = g->consumer_crash_rate,
                             .duration = p->log.duration };
}

static int account_for_times(const params *p, double end, dlab_ctx *ctx)
{
    size_t count;
    const dlab_consumers_step *plan = dlab_consumers_steps(&p->group, ctx->pool, &count);
    for (size_t k = 0; k < count; k++) dlab_asked_row_at(ctx, "group_plan", k, plan[k].time, end);
    if (p->log.partitions_added > 0)
        dlab_asked_at(ctx, "partitions_added_at", p->log.partitions_added_at, end);
    if (p->group.dependency_outage > 0 && !(ctx->port != NULL && ctx->port->demand.has_callees))
        dlab_asked_at(ctx, "dependency_fails_at", p->group.dependency_fails_at, end);
    if (ctx->port != NULL) /* alone, the model warns before it runs */
        dlab_asked_at(ctx, "power_loss_at", p->log.power_loss_at, end);
    dlab_asked_at(ctx, "change_at", p->group.change_at, end);
    dlab_asked_at(ctx, "redrive_at", p->group.redrive_at, end);
    dlab_asked_at(ctx, "hang_at", p->txn.hang_at, end);
    dlab_asked_at(ctx, "replay_at", p->storage.replay_at, end);
    return ctx->err.code;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    if (p->scenario == SCENARIO_PROCESSOR) {
        const dlab_processor x = processor_of(p);
        return dlab_processor_run(&x, &m->processor, &m->invariants, ctx);
    }
    dlab_topic *log;
    int code = dlab_log_open(&log, &p->log, p->bug, &m->log, &m->invariants, ctx);
    if (code == DLAB_OK) code = dlab_txn_open(log, &p->txn, &m->txn);
    if (code == DLAB_OK) code = dlab_retention_open(log, &p->storage, &m->storage);
    if (code == DLAB_OK) code = dlab_consumers_open(log, &p->group, p->uncaught_errors, &m->group);
    if (code == DLAB_OK) code = dlab_log_run(log);
    if (code == DLAB_OK)
        code = account_for_times(p, dlab_seconds(ctx->port != NULL ? ctx->port->end : log->end_ns), ctx);
    dlab_log_close(log);
    return code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (dlab_consumers_check(&p->group, p->uncaught_errors, err) ||
        dlab_consumers_check_plan(&p->group, &p->log, pool, err) ||
        dlab_consumers_check_autoscaler(&p->group, &p->log, pool, err))
        return err->code;
    if (dlab_txn_check(&p->txn, &p->log, err) || dlab_retention_check(&p->storage, &p->log, err) ||
        dlab_processor_check(&p->processor, p->scenario == SCENARIO_PROCESSOR, err))
        return err->code;
    if (p->scenario == SCENARIO_PROCESSOR && (p->log.faults.count > 0 || p->log.crash_rate > 0))
        return dlab_fail(err, DLAB_EINVAL,
                         "faults and crash_rate need scenario = cluster: crash the processor with "
                         "crash_point or consumer_crash_rate");
    if (p->scenario == SCENARIO_PROCESSOR && p->group.group_plan.count > 0)
        return dlab_fail(err, DLAB_EINVAL, "group_plan needs scenario = cluster");
    return dlab_log_check(&p->log, pool, err);
}

/* Steady overload of a fixed group. A short burst builds a backlog on purpose, and a run without heal_time
 * does not ask the group to catch up. */
static void warn_of_overload(const params *p, const dlab_pool *pool, dlab_warnings *to)
{
    enum { BURST_SECONDS = 10 };
    const dlab_consumers_params *g = &p->group;
    const dlab_workload *load = &p->log.workload;
    if (g->consumers == 0 || g->scaling.autoscaler != DLAB_SCALER_NONE || g->group_plan.count > 0 ||
        g->change_at >= 0 || !dlab_workload_is_steady(load) || p->txn.transaction_interval > 0 ||
        p->log.duration < BURST_SECONDS || p->log.heal_time == 0)
        return;
    const double active = fmin((double)g->consumers, (double)(p->log.partitions + p->log.partitions_added));
    const double each = dlab_consumers_record_time(g, pool);
    const double rate = load->arrival_rate * dlab_load_growth_of(p->log.faults, pool, p->log.duration).mean;
    const dlab_queue_load queue = { .subject = "consumers", .utilisation = rate * each / active };
    if (each <= 0 || (rate - active / each) * p->log.duration < DLAB_CONSUMERS_BACKLOG_LEAST) return;
    if (rate != load->arrival_rate)
        dlab_warn_of_load(to, &queue,
                          "the consumers process at most %.4g records/s, but with the changes of load %.4g/s "
                          "arrive on average: a lag remains at the end of duration",
                          active / each, rate);
    else
        dlab_warn_of_load(to, &queue,
                          "the consumers process at most %.4g records/s, less than arrival_rate = %g/s: "
                          "consumer_wait and the lag grow with duration",
                          active / each, load->arrival_rate);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_consumers_scaling *scaling = &p->group.scaling;
    (void)pool;
    const bool scales = p->scenario == SCENARIO_CLUSTER && p->group.consumers > 0 &&
                        scaling->autoscaler != DLAB_SCALER_NONE && p->log.heal_time != OPEN_END;
    return (dlab_time_scales){ .cycle = scales ? scaling->scale_period : 0 };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    if (p->log.heal_time == OPEN_END) return; /* these warnings need the load and the length of the run */
    if (p->scenario == SCENARIO_CLUSTER) warn_of_overload(p, pool, to);
    dlab_log_warn(&p->log, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    if (p->scenario == SCENARIO_PROCESSOR) return 10 * (double)p->processor.input_records;
    return dlab_log_steps(&p->log);
}

static const char *const theory_columns[] = { "throughput", "batch_records", DLAB_CONSUMERS_THEORY, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    values[0] = dlab_log_throughput(&p->log);
    values[1] = dlab_log_batch_records(&p->log);
    dlab_consumers_theory(&p->group, &p->log, ctx->pool, values + 2);
    /* The closed forms assume that the cluster holds no record back and removes none. */
    const bool plain = p->scenario != SCENARIO_PROCESSOR && p->group.group_plan.count == 0 &&
                       p->txn.transaction_interval == 0;
    const bool keeps = p->storage.cleanup == DLAB_RETENTION_DELETE &&
                       p->storage.retention >= p->log.duration && !isfinite(p->storage.retention_bytes);
    if (!dlab_assume(ctx, plain, NULL, "no processor, transactions or group_plan") ||
        !dlab_assume(ctx, keeps, NULL, "that neither retention nor compaction removes a record"))
        for (size_t k = 0; theory_columns[k] != NULL; k++) values[k] = NAN;
    dlab_explain_nan(ctx, "throughput",
                     "Poisson arrivals that fit into one request at a time, constant delays far below the "
                     "timeouts and the duration, and no faults, costs, flushes or limit on bandwidth");
    dlab_explain_nan(ctx, "batch_records",
                     "a known throughput, one producer, one partition, and a linger that exceeds the round "
                     "trip and gathers at most 500 records");
    dlab_explain_nan(ctx, "partitions_moved",
                     "one consumer that joins or leaves an undisturbed group, with time to rebalance");
    dlab_explain_nan(ctx, "duplicates_per_crash",
                     "one crash of a random consumer in an undisturbed group, automatic commits that are "
                     "rare against batches, and time to catch up");
    dlab_explain_nan(
        ctx, "drain_time",
        "an outage of the only consumer, with automatic commits, a large backlog and time to work it off");
    return DLAB_OK;
}

static int target(const void *params_, dlab_target *out, dlab_arena *arena, dlab_error *err)
{
    const params *p = params_;
    if (p->scenario == SCENARIO_PROCESSOR) {
        const dlab_processor x = processor_of(p);
        return dlab_processor_target(&x, out, arena, err);
    }
    if (p->explored == EXPLORED_GROUP) return dlab_group_machine(&p->group, p->bug, out, arena, err);
    out->subject = NULL;
    return dlab_log_machine(&p->log, p->bug, out, arena, err);
}

/* In a graph (log/component.c). The rate and the duration serve only the estimate of the work. */
static int fit(void *params_, const dlab_demand *demand, dlab_error *err)
{
    params *p = params_;
    if (p->scenario != SCENARIO_CLUSTER)
        return dlab_fail(err, DLAB_EINVAL, "a component needs scenario = cluster");
    if (p->txn.transaction_interval > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "leave out transaction_interval: a component replies when a record is acknowledged, "
                         "which is before its transaction commits");
    if (demand->has_callees && p->group.consumers == 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "its consumers make the calls: set consumers > 0, or leave `calls` empty");
    if (demand->has_callees && p->group.commit == DLAB_COMMIT_TXN)
        return dlab_fail(err, DLAB_EINVAL,
                         "commit = txn cannot include calls to other services: choose auto, before or after");
    p->log.keys = demand->keys;
    p->log.workload.arrival_rate = fmin(fmax(demand->write_rate, 1e-6), 1e7);
    p->log.duration = fmin(fmax(demand->duration, 1e-3), 1e7);
    p->log.heal_time = OPEN_END;
    /* Callees are a dependency that can fail, so the settings of retries apply. The value is not used. */
    if (demand->has_callees) p->group.dependency_outage = 1;
    return DLAB_OK;
}

static const dlab_adapter adapter = {
    .replaced = "arrival_rate interarrival arrival_times profile peak_factor period burst_share keys zipf "
                "duration heal_time",
    .replaced_by_calls = "dependency_fails_at dependency_outage",
    .makes_calls = true,
    .fit = fit,
};

static const dlab_recipe recipes[] = {
    { "ack_before_isr", "strategy=breadth_first" },
    { "truncate_to_watermark_without_epoch", "strategy=breadth_first crashes=2 timeouts=0 flush=messages" },
    { "consume_above_watermark", "strategy=breadth_first" },
    { "sequence_gap_accepted", "strategy=breadth_first operations=2" },
    { "commit_before_process", "strategy=breadth_first explored=group crashes=1 timeouts=0" },
    { "no_revoke_before_assign", "strategy=breadth_first explored=group crashes=1 timeouts=0" },
    { "zombie_producer_unfenced", "strategy=breadth_first scenario=processor commit=txn "
                                  "isolation=read_committed zombie=true operations=1 crashes=0 timeouts=0" },
    { NULL, NULL },
};

#define BROKERS_FAIL "faults or crash_rate or power_loss_at"
#define SENDS_FAIL                                                                                        \
    BROKERS_FAIL " or produce_errors or disconnects or producer_crash_rate or result.batches_retried or " \
                 "result.success_ratio < 1"
#define MEMBERS_CHANGE "consumer_crash_rate or change_at or group_plan or uncaught_errors"
#define TRANSACTIONS "(" CLUSTER " and transaction_interval) or (" PROCESSOR " and commit = txn)"

/* The cleaner can also run after duration, which only the metrics show. */
#define CLEANER_RUNS "cleanup_interval <= duration or result.records_expired or result.records_compacted"

static const dlab_when conditions[] = {
    /* Brokers and producers. */
    DLAB_WHEN_INSTEAD("delay duration", ""),
    DLAB_WHEN("unclean replica_lag_max replica_fetch*", "replication_factor > 1"),
    DLAB_WHEN("min_insync", "upon replication_factor > 1"),
    DLAB_WHEN("replica_delay", "replication_factor > 1 or transaction_interval"),
    DLAB_WHEN("min_insync", BROKERS_FAIL " or result.isr_shrinks"),
    /* A limit above the default can be the reason why the ISR did not shrink. */
    DLAB_WHEN("replica_lag_max", BROKERS_FAIL " or result.isr_shrinks or replica_lag_max > 30s"),
    DLAB_WHEN("unclean elr broker_session failover_cost metadata_max_age", BROKERS_FAIL),
    DLAB_WHEN("flush_messages fsync", "flush = messages"),
    DLAB_WHEN("flush_interval", "flush = interval and (" BROKERS_FAIL " or keep = series|replicas)"),
    DLAB_WHEN("writeback", BROKERS_FAIL " or flush = messages or keep = series|replicas"),
    DLAB_WHEN("partitions_added_at", "partitions_added"),
    DLAB_WHEN("idempotence",
              "acks = all and (producer_retries or retry = own) and (max_in_flight > 5 or " SENDS_FAIL ")"),
    DLAB_WHEN("producer_retries", "retry = backoff"),
    DLAB_WHEN("producer_backoff*", "retry = backoff or transaction_interval or disconnects or "
                                   "producer_crash_rate or request_timeout < 30s or " BROKERS_FAIL),
    DLAB_WHEN("retry producer_retries", "acks != none and (" SENDS_FAIL ")"),
    DLAB_WHEN("producer_backoff*", BROKERS_FAIL " or (acks != none and (" SENDS_FAIL "))"),
    DLAB_WHEN("reconnect_backoff", SENDS_FAIL),
    DLAB_WHEN("restart", "crash_rate or power_loss_at"),
    DLAB_WHEN("crash_kind", "crash_rate or faults.kind = crash"),
    DLAB_WHEN("power_loss_share", "power_loss_at"),
    DLAB_WHEN("interval", "keep = series|replicas|group_series|stability|storage"),

    /* The consumer group. */
    DLAB_WHEN_INSTEAD("poll_records service commit consumer_crash_rate", "consumers or " PROCESSOR),
    DLAB_WHEN_INSTEAD("consumer_restart", PROCESSOR " or (consumers and (" MEMBERS_CHANGE "))"),
    DLAB_WHEN_INSTEAD("explored group_partitions group_records", "search"),
    DLAB_WHEN("group_protocol assignor static_members session_timeout heartbeat_interval "
              "initial_rebalance_delay assign_cost poll_interval poll_cost commit_interval offset_reset "
              "poison error_probability dependency_* max_deliveries redelivery_* retry_blocks dead_letter "
              "uncaught_errors redrive_at change_at group_change changed_consumer roll_interval group_plan "
              "autoscaler target_lag min_replicas max_replicas startup_time metric_delay scale_*",
              "consumers"),
    DLAB_WHEN("group_protocol static_members session_timeout heartbeat_interval initial_rebalance_delay "
              "initial_delay_repeats assign_cost fetch_wait",
              MEMBERS_CHANGE " or autoscaler != none or result.late_polls"),
    DLAB_WHEN("initial_rebalance_delay", "group_protocol = classic"),
    DLAB_WHEN("initial_delay_repeats", "group_protocol = classic and initial_rebalance_delay"),
    DLAB_WHEN("fetch_bytes fetch_wait initial_delay_repeats", "consumers"),
    DLAB_WHEN("fetch_bytes", "result.full_polls"),
    DLAB_WHEN("commit_interval", "commit = auto"),
    DLAB_WHEN("offset_reset", "result.records_expired"),
    DLAB_WHEN("dependency_fails_at", "dependency_outage"),
    DLAB_WHEN("max_deliveries redelivery_* retry_blocks dead_letter redrive_at uncaught_errors",
              "upon (poison or error_probability or dependency_outage or group_plan.change = poison)"),
    DLAB_WHEN("max_deliveries redelivery_* retry_blocks dead_letter redrive_at", "not uncaught_errors"),
    DLAB_WHEN("dead_letter redrive_at", "max_deliveries or group_plan.change = max_deliveries"),
    DLAB_WHEN("redrive_at", "dead_letter"),
    DLAB_WHEN("group_change changed_consumer roll_interval", "change_at"),
    DLAB_WHEN("changed_consumer", "group_change = leave|crash|restart"),
    DLAB_WHEN("roll_interval", "group_change = rolling_restart"),

    /* Transactions and the processor. */
    DLAB_WHEN("transaction_records transactional_producers transaction_aborts hang_at replace_after",
              "transaction_interval"),
    DLAB_WHEN_INSTEAD("transaction_timeout transaction_scan", TRANSACTIONS),
    DLAB_WHEN_INSTEAD("isolation", "upon (" TRANSACTIONS ")"),
    DLAB_WHEN_INSTEAD("hang_for", "(" CLUSTER " and hang_at) or zombie"),
    DLAB_WHEN("replace_after", "hang_at"),
    DLAB_WHEN("crash_record", "crash_point != none"),

    /* Retention. */
    DLAB_WHEN("retention retention_bytes", "cleanup != compact"),
    DLAB_WHEN("dirty_ratio tombstone_retention", "cleanup != delete"),
    DLAB_WHEN("retention retention_bytes segment_* dirty_ratio tombstone_retention", CLEANER_RUNS),
    DLAB_WHEN("cleanup_interval", "cleanup != delete or retention_bytes or retention <= duration or "
                                  "result.records_expired or result.records_retracted"),
    DLAB_WHEN("tombstone_share", "cleanup != delete or replay_at"),
    DLAB_WHEN("tombstone_retention", "tombstone_share"),
    DLAB_WHEN("replay_rate", "replay_at"),
    DLAB_WHEN_END,
};

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("acknowledged_kept", "acks = all"),
    DLAB_NEEDS("once_and_in_order", "idempotence"),
    DLAB_NEEDS("transactions_atomic", "isolation = read_committed"),
    DLAB_NEEDS_IN_RUN(
        "watermark_prefix|acknowledged_kept|once_and_in_order|transactions_atomic|last_value_kept",
        "no replica that lacks records becomes the leader, by an unclean election or after it has lost its "
        "page cache or disk"),
    DLAB_NEEDS("nothing_skipped", "commit != before"),
    DLAB_NEEDS_IN_RUN("nothing_repeated", "commit is before or txn, or nothing disturbs the group"),
    DLAB_NEEDS("no_effect_lost", "sink = database_with_offset or commit != before and sink != database_last"),
    DLAB_NEEDS("no_effect_repeated", "sink = database_with_offset|database_last or commit = before or commit "
                                     "= txn and sink = topic and isolation = read_committed"),
    DLAB_GUARANTEES_END,
};

/* Within these limits a healthy cluster takes several times the load, and answers long before any timeout. */
#define MAY_FALL_BEHIND                                                                       \
    "loss or bandwidth or request_cost or flush = messages or delay varies or "               \
    "replica_delay varies or delay > 5ms or replica_delay > 1ms or arrival_rate > 1000 or "   \
    "record_size > 1000 or batch_bytes < 16384 or max_in_flight < 5 or profile != steady or " \
    "arrival_times or linger > 100ms or heal_time < 1s or request_timeout < 1s or "           \
    "delivery_timeout < 2s or replica_lag_max < 2s or replica_fetch_wait > 1s"
#define WRITES_FAIL                                                                                     \
    BROKERS_FAIL " or produce_errors or disconnects or producer_crash_rate or transaction_interval or " \
                 "min_insync > replication_factor or bug != none or " MAY_FALL_BEHIND
#define ATTEMPTS_FAIL "poison or error_probability or dependency_outage or group_plan"
#define GROUP_DISTURBED                                                                                    \
    MEMBERS_CHANGE " or " ATTEMPTS_FAIL                                                                    \
                   " or faults or autoscaler != none or service varies or service > 10ms or poll_cost or " \
                   "poll_records > 500 or poll_interval < 10s or bug != none"
static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio unanswered writable records_refused records_unknown records_pending "
              "records_duplicated records_reordered batches_* isr_refusals isr_shrinks",
              WRITES_FAIL),
    DLAB_WHEN("loss_ratio records_lost", BROKERS_FAIL " or acks = none or bug != none"),
    DLAB_WHEN("records_offline records_retracted records_truncated leader_changes unclean_*", BROKERS_FAIL),
    DLAB_WHEN("unclean_elections", "unclean"),
    DLAB_WHEN("failed_attempts dead_letters good_dead_letters discarded", ATTEMPTS_FAIL),
    DLAB_WHEN("consumer_crashes", MEMBERS_CHANGE " or faults"),
    DLAB_WHEN("late_polls commits_refused", GROUP_DISTURBED),
    DLAB_WHEN("reprocessed", GROUP_DISTURBED " or " WRITES_FAIL),
    DLAB_WHEN("transactions_* records_aborted aborted_reads writes_fenced longest_block", TRANSACTIONS),
    /* Records can also expire while they are followed, which takes up to 100 runs or some hours. */
    DLAB_WHEN("records_expired", "retention_bytes or retention < 200*duration or retention < 1d"),
    DLAB_WHEN("records_compacted", "cleanup != delete"),
    DLAB_WHEN("replayed replay_*", "replay_at"),
    DLAB_WHEN("effects* interruptions",
              PROCESSOR " and (consumer_crash_rate or faults or delay varies or service varies)"),
    DLAB_WHEN_END,
};

const dlab_model dlab_messaging_partitioned_log = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "messaging.partitioned_log",
    .results_version = 2,
    .headline = "x=replica_delay:0.0005:0.01 y=latency_mean by=acks:leader|all consumers=0 reps=8",
    .essentials = "arrival_rate partitions acks replication_factor consumers linger",
    .main_results = "end_to_end_p99 peak_lag peak_consumers?autoscaler",
    .conditions = conditions,
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("*", DLAB_LOAD_IS_UNSTEADY " or power_loss_at or autoscaler != none")),
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS(
        { .times = "latency", .what = "records are not acknowledged", .counted = "the others" },
        { .times = "watermark_delay end_to_end consumer_wait visibility_delay",
          .what = "records are not acknowledged",
          .counted = "those that arrive" }),
    .failures = "violations records_lost records_skipped effects_lost records_duplicated "
                "reprocessed effects_repeated 1-success_ratio",
    .title = "A partitioned log like Kafka",
    .doc = "Producers write batches to the partitions of a topic, with the semantics of Apache Kafka 4.1. "
           "Each partition has a leader, in-sync replicas and a high watermark. Brokers crash, lag and lose "
           "their page caches. The model counts the records that are lost, duplicated or reordered with each "
           "setting, and how long writes take. A consumer group reads them, with rebalances, commits, "
           "retries and dead letters. Transactions, retention and compaction decide what it can see.",
    .leaves_out = "failures of the controller, the return of preferred leaders, "
                  "compression, quotas, and the limit of a producer's buffer",
    .rules = DLAB_RULES(
        { .text = "There is one topic, and the controller's decisions reach all brokers at once." },
        { .text = "Producers accept records at the same rate, however slow the brokers are.",
          .when = "arrival_rate" },
        { .text = "A consumer works on one record at a time.", .when = "consumers" },
        DLAB_RULE_WAKES_BY_POLLING),
    .source = "Apache Kafka 4.1 documentation (Design); KIP-98, KIP-101, KIP-279, KIP-345, KIP-360, KIP-429, "
              "KIP-848, KIP-890, KIP-951, KIP-966",
    .outputs = output_tables,
    .bugs = bugs,
    .trace = &dlab_log_schema,
    .check = check,
    .warn_all = warn,
    .time_scales = time_scales,
    .fault_times =
        DLAB_FAULT_TIMES({ .time = "power_loss_at" }, { .time = "change_at" }, { .time = "hang_at" }),
    .steps = steps,
    .target = target,
    .small = "operations=1 crashes=1 timeouts=1 consumers=2",
    .recipes = recipes,
    .adapter = &adapter,
    .course = "series.throughput group_series.consumer_lag series.isr_min power_loss@power_loss_at "
              "dependency_down@dependency_fails_at+dependency_outage producer_hang@hang_at "
              "autoscaling.consumers?autoscaler",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "brokers")),
    .load = { .rates = "arrival_rate" },
};
