/* What goes into a pipeline and what comes out: field tables, and the rules across parameters. */
#include <math.h>

#include "models/queueing/flow_control_pipeline/flow_control_pipeline.h"
#include "engine/sim/open_workload.h"

#define HAS_CREDITS "mode = credits|request_n"
#define LIMIT .dflt = INFINITY, DLAB_OFF(INFINITY), .log_scale = true

static const dlab_field stage_fields[] = {
    DLAB_FIELD(dlab_flow_control_stage, service, .is_assumption = true, .unit = "s", .display = "ms",
               .text = "exponential(10ms)", .min = 1e-8, .max = 1e6, .low = 1e-3, .high = 0.1,
               .log_scale = true, .group = "Stages", .label = "Service time",
               .doc = "Time that a server of a stage spends on an item."),
    DLAB_FIELD(dlab_flow_control_stage, servers, .dflt = 1, .min = 1, .max = 10000, .low = 1, .high = 16,
               .label = "Servers per stage",
               .doc = "Number of equal servers of a stage, with a common buffer."),
    DLAB_FIELD(
        dlab_flow_control_stage, mode, .is_assumption = true, .choices = DLAB_NAMES(DLAB_FLOW_CONTROL_MODES),
        .group = "Flow control", .label = "Flow control", .on = "credits",
        .doc = "When an item is handed to the next stage. block: when its buffer has space; until then the "
               "server keeps the item and does nothing else. push: at once, into a buffer without limit. "
               "drop_newest, drop_oldest: at once; a full buffer loses an item. pull: when an idle server "
               "has asked for it. credits: while credit is left. request_n: the same, but credit is "
               "returned in portions."),
    DLAB_FIELD(dlab_flow_control_stage, buffer, .is_assumption = true, .dflt = 64, DLAB_OFF(-1), .min = 0,
               .max = 1e9, .low = 1, .high = 1e5, .log_scale = true,
               .when = "mode = block|drop_newest|drop_oldest", .label = "Buffer size in items",
               .doc = "Number of items that can wait at a stage. None: no limit."),
    DLAB_FIELD(dlab_flow_control_stage, credits, .dflt = 64, .min = 1, .max = 1e12, .low = 1, .high = 1000,
               .log_scale = true, .when = HAS_CREDITS, .label = "Credits per stream",
               .doc = "How much of one stream may be on the way to a stage and in its buffer."),
    DLAB_FIELD(dlab_flow_control_stage, credit_unit, .choices = DLAB_NAMES(DLAB_FLOW_CONTROL_UNITS),
               .when = HAS_CREDITS,
               .doc = "Unit of credits and shared_credits. With bytes, the last item may exceed the limit."),
    DLAB_FIELD(dlab_flow_control_stage, shared_credits, .dflt = 0, DLAB_OFF(0), .min = 1, .max = 1e12,
               .low = 1, .high = 1000, .log_scale = true, .when = HAS_CREDITS,
               .label = "Credits for all streams",
               .doc = "A second limit, for all streams together. None: no such limit."),
    DLAB_FIELD(dlab_flow_control_stage, replenish, .dflt = 0.75, .min = 0, .max = 1,
               .when = "mode = request_n", .label = "Credit used before a refill",
               .doc = "Share of the credit that is used up before it is returned."),
    DLAB_FIELD(dlab_flow_control_stage, rtt, .unit = "s", .display = "ms", .dflt = 0.01, .min = 0, .max = 10,
               .low = 1e-3, .high = 0.1, .log_scale = true, .when = "mode != block",
               .label = "Round-trip time",
               .doc = "Round-trip time between a stage and its sender. Items and credits take half of it "
                      "each; with mode=block, stages share memory."),
    DLAB_END,
};

static const dlab_field stage_columns[] = {
    { .name = "stage", .type = DLAB_COMPONENT, .fields = stage_fields, .blank = true }, DLAB_END
};
const dlab_table dlab_flow_control_per_stage = {
    .name = "per_stage",
    .doc = "The stages in order. Empty cells take the parameters of the same name.",
    .columns = stage_columns,
    .row_size = sizeof(dlab_flow_control_stage),
};

/* The source does not wait for items to come out at the end: its workload is open. */
static const dlab_field source_fields[] = {
    DLAB_FIELD(dlab_workload, arrival_rate, .unit = "1/s", .min = 1e-6, .max = 1e7, .dflt = 80, .low = 5,
               .high = 200, .doc = "Mean number of items that arrive per second."),
    { .name = "open", .type = DLAB_COMPONENT, .fields = dlab_open_workload_fields },
    DLAB_END,
};

const dlab_field dlab_flow_control_fields[] = {
    DLAB_GROUP(dlab_flow_control, workload, source_fields, .group = "Load"),
    DLAB_FIELD(dlab_flow_control, when_blocked, .choices = DLAB_NAMES(DLAB_FLOW_CONTROL_SOURCES),
               .when = "result.blocked_arrivals", .label = "Action of a blocked source",
               .doc = "What happens to an item that the first stage does not take. wait: it waits at the "
                      "source, and more arrive; pause: it waits, and the source produces nothing until it is "
                      "taken; refuse: it is lost."),
    DLAB_FIELD(dlab_flow_control, item_size, .unit = "byte", .text = "constant(1000)", .min = 1, .max = 1e12,
               .low = 100, .high = 1e6, .log_scale = true, .doc = "Memory that an item takes."),
    DLAB_FIELD(dlab_flow_control, streams, .dflt = 1, .min = 1, .max = DLAB_FLOW_CONTROL_STREAMS_MAX,
               .low = 1, .high = 100, .log_scale = true, .when = HAS_CREDITS,
               .doc = "Number of streams that items belong to in turn, each with its own credits."),
    DLAB_FIELD(dlab_flow_control, stages, .is_assumption = true, .dflt = 3, .min = 1,
               .max = DLAB_FLOW_CONTROL_STAGES_MAX, .low = 1, .high = 8, .group = "Stages",
               .when = "not per_stage", .doc = "Number of equal stages."),
    DLAB_FIELD(dlab_flow_control, per_stage, .table = &dlab_flow_control_per_stage,
               .doc = "Stages that differ, in order. None: equal stages."),
    DLAB_GROUP(dlab_flow_control, stage, stage_fields),
    DLAB_FIELD(dlab_flow_control, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc = "Faults of the kinds crash, pause and slow. Node 0 is the source, node i is stage i. A "
                      "crashed node loses the items that it has and those that reach it."),
    DLAB_FIELD(dlab_flow_control, memory_limit, .unit = "byte", LIMIT, .min = 1, .max = 1e15, .low = 1e4,
               .high = 1e9, .group = "Limits",
               .doc = "Memory for all items, those at the source included. The run ends when they need more. "
                      "Nothing is measured if that happens in the warm-up. None: no limit."),
    DLAB_FIELD(dlab_flow_control, deadline, .unit = "s", .display = "ms", LIMIT, .min = 1e-9, .max = 1e6,
               .low = 0.01, .high = 10,
               .doc = "Items that finish later than this do not count as goodput. None: all items count."),
    DLAB_FIELD(dlab_flow_control, jobs, .dflt = 100000, .min = 1, .max = 1e10, .low = 1000, .high = 1e6,
               .log_scale = true, .group = "Measurement", .label = "Items",
               .doc = "Number of items that arrive."),
    DLAB_FIELD(dlab_flow_control, warmup_fraction, .dflt = 0.1, .max = 0.99, .high = 0.5,
               .label = "Warm-up share",
               .doc = "Share of `jobs` at the start that is simulated but not measured."),
    DLAB_FIELD(dlab_flow_control, interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1,
               .high = 60, .log_scale = true, .when = "keep = series", .label = "Series interval",
               .doc = "Length of the intervals in the output table of occupancy."),
    DLAB_END,
};

#define LEVEL .max = INFINITY, .may_be_nan = true
DLAB_DEFINE_VIOLATION_FIELDS(DLAB_FLOW_CONTROL_INVARIANTS);

const dlab_field dlab_flow_control_metric_fields[] = {
    DLAB_FIELD(dlab_flow_control_metrics, latency, DLAB_MEASURED_TIME,
               .doc =
                   "Time from the arrival of an item at the source to its end of service at the last stage."),
    DLAB_FIELD(dlab_flow_control_metrics, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Items that arrive per second, including lost ones."),
    DLAB_FIELD(dlab_flow_control_metrics, throughput, DLAB_MEASURED_RATE,
               .doc = "Items that leave the last stage per second while the measured items arrive."),
    DLAB_FIELD(dlab_flow_control_metrics, goodput, DLAB_MEASURED_RATE,
               .doc = "Items per second that leave the last stage and meet the deadline."),
    DLAB_FIELD(dlab_flow_control_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful items",
               .doc = "Share of items that meet the deadline."),
    DLAB_FIELD(
        dlab_flow_control_metrics, loss, DLAB_MEASURED_SHARE, .label = "Lost items",
        .doc = "Share of items that are dropped by a full buffer, refused at the source or lost to a crash."),
    DLAB_FIELD(dlab_flow_control_metrics, source_blocked, DLAB_MEASURED_SHARE,
               .label = "Time with the source blocked",
               .doc = "Share of time that the source has an item which the first stage does not take."),
    DLAB_FIELD(dlab_flow_control_metrics, in_system_mean, LEVEL, .label = "Mean items in the system",
               .doc = "Mean number of items at the source, on the way and in the stages."),
    DLAB_FIELD(dlab_flow_control_metrics, memory_mean, .unit = "byte", LEVEL,
               .doc = "Mean memory that items take."),
    DLAB_FIELD(dlab_flow_control_metrics, memory_peak, .extreme = DLAB_LARGEST, .unit = "byte",
               .max = INFINITY, .label = "Peak memory",
               .doc = "Largest memory that items take in a run, including the warm-up."),
    DLAB_FIELD(dlab_flow_control_metrics, out_of_memory, .max = 1, .label = "Runs that exhaust memory",
               .doc = "Share of runs that exceed memory_limit."),
    DLAB_FIELD(dlab_flow_control_metrics, time_to_out_of_memory, .unit = "s", .max = INFINITY,
               .may_be_nan = true, .label = "Mean time until memory runs out",
               .doc = "Mean time from the start of a run until it exceeds memory_limit."),
    DLAB_GROUP(dlab_flow_control_metrics, invariants, violation_fields),
    DLAB_FIELD(dlab_flow_control_metrics, blocked_arrivals, DLAB_COUNTED,
               .doc = "Number of items that the first stage did not take at once, including the warm-up."),
    DLAB_FIELD(dlab_flow_control_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered items",
               .doc =
                   "Share of items that never leave, because of a pause without an end or a lack of memory. "
                   "If a pause stops the source for good, it includes those that it cannot produce."),
    DLAB_END,
};

#define STAGE_OF(row)                                           \
    DLAB_FIELD(row, stage, .max = DLAB_FLOW_CONTROL_STAGES_MAX, \
               .doc = "Number of the stage, from 1 on; 0 is the source.")

static const dlab_field total_columns[] = {
    STAGE_OF(dlab_flow_control_total),
    DLAB_FIELD(dlab_flow_control_total, throughput, DLAB_MEASURED_RATE,
               .doc = "Items that it hands on per second."),
    DLAB_FIELD(dlab_flow_control_total, lost, DLAB_MEASURED_RATE, .label = "Lost items",
               .doc = "Items that it loses per second."),
    DLAB_FIELD(dlab_flow_control_total, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that its servers work."),
    DLAB_FIELD(dlab_flow_control_total, blocked, DLAB_MEASURED_SHARE, .label = "Time blocked",
               .doc = "Share of time that its servers keep a finished item."),
    DLAB_FIELD(dlab_flow_control_total, queue_length, LEVEL, .label = "Mean queue length",
               .doc = "Mean number of items that wait there."),
    DLAB_FIELD(dlab_flow_control_total, wait, DLAB_MEASURED_TIME, .label = "Mean waiting time",
               .doc = "Mean time of an item in its buffer."),
    DLAB_END,
};

static const dlab_field occupancy_columns[] = {
    DLAB_FIELD(dlab_flow_control_interval, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Beginning of the interval."),
    STAGE_OF(dlab_flow_control_interval),
    DLAB_FIELD(dlab_flow_control_interval, queue_length, LEVEL,
               .doc = "Mean number of items that wait there."),
    DLAB_FIELD(dlab_flow_control_interval, busy, LEVEL, .label = "Busy servers",
               .doc = "Mean number of servers that work."),
    DLAB_FIELD(dlab_flow_control_interval, blocked, LEVEL, .label = "Blocked servers",
               .doc = "Mean number of servers that keep a finished item."),
    DLAB_FIELD(dlab_flow_control_interval, memory, .unit = "byte", LEVEL,
               .doc = "Mean memory that its items take."),
    DLAB_FIELD(dlab_flow_control_interval, throughput, DLAB_MEASURED_RATE,
               .doc = "Items that it hands on per second."),
    DLAB_FIELD(dlab_flow_control_interval, lost, DLAB_MEASURED_RATE, .label = "Lost items",
               .doc = "Items that it loses per second."),
    DLAB_END,
};

typedef dlab_flow_control_event events_row;
static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, arrival, .unit = "s", .max = INFINITY,
               .doc = "Time at which the item arrived at the source."),
    DLAB_FIELD(events_row, end, .unit = "s", .max = INFINITY, .doc = "Time at which it left the pipeline."),
    DLAB_FIELD(events_row, stage, .max = DLAB_FLOW_CONTROL_STAGES_MAX,
               .doc = "Stage at which it left; 0 is the source."),
    DLAB_FIELD(events_row, lost, .doc = "Whether it was lost instead of finished."),
    DLAB_END,
};

const dlab_table dlab_flow_control_outputs[] = {
    { .name = "by_stage",
      .doc = "Each stage over the measured time.",
      .columns = total_columns,
      .row_size = sizeof(dlab_flow_control_total),
      .keys = 1 },
    { .name = "occupancy",
      .doc = "Each stage over time, one row per interval and stage.",
      .columns = occupancy_columns,
      .row_size = sizeof(dlab_flow_control_interval),
      .series = true,
      .keys = 1 },
    DLAB_EVENT_ROWS(events, "Each item that left the pipeline, including the warm-up."),
    { .name = NULL },
};

const dlab_flow_control_stage *dlab_flow_control_stages(const dlab_flow_control *flow, size_t *count,
                                                        dlab_ctx *ctx)
{
    if (flow->per_stage.count > 0)
        return dlab_table_rows(ctx, &dlab_flow_control_per_stage, flow->per_stage, count);
    *count = (size_t)flow->stages;
    dlab_flow_control_stage *stages = dlab_alloc(ctx, *count, sizeof *stages);
    for (size_t i = 0; stages != NULL && i < *count; i++) stages[i] = flow->stage;
    return stages;
}

int dlab_flow_control_check(const dlab_flow_control *flow, const dlab_pool *pool, dlab_error *err)
{
    const uint32_t stages = flow->per_stage.count > 0 ? flow->per_stage.count : (uint32_t)flow->stages;
    if (stages > DLAB_FLOW_CONTROL_STAGES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "per_stage has %u rows; at most %d", stages,
                         DLAB_FLOW_CONTROL_STAGES_MAX);
    if (dlab_faults_check_plan(flow->faults, stages + 1, pool, err)) return err->code;
    const dlab_workload open = dlab_open_workload(&flow->workload, flow->workload.arrival_rate);
    return dlab_workload_check(&open, pool, err);
}
