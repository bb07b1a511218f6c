/* See flow_control_pipeline.h. Items arrive at the source, faults are injected, and what happens is measured:
 * latencies of the items that arrive in the measured time, rates and levels over that time. A paused stage
 * finishes what it has in service and begins nothing; a paused source hands nothing on; a slow stage takes
 * `amount` times as long for the work that it begins. The run ends when the last item has left, when
 * the remaining ones are held for good, or when memory runs out. */
#include <math.h>

#include "engine/base/counts.h"
#include "engine/sim/open_workload.h"
#include "engine/sim/patience.h"
#include "models/queueing/flow_control_pipeline/internal.h"

/* Apply the beginning or end of a fault to its station. */
static int apply_fault(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    flow *pipeline = self;
    const int stage = (int)fault->blow.victim;
    const bool changed = dlab_node_faults_apply(&pipeline->stations[stage].faults, faults, fault, begins);
    if (changed && begins && fault->blow.kind == DLAB_FAULT_CRASH)
        return dlab_flow_control_crash(pipeline, stage);
    return changed && !begins ? dlab_flow_control_resume(pipeline, stage) : DLAB_OK;
}

static int64_t now(void *self) { return ((flow *)self)->scheduler.now; }

/* Schedule the beginning or end of a fault. */
static int schedule_fault(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    flow *pipeline = self;
    const uint32_t kind = ends ? EVENT_HEAL : EVENT_FAULT;
    pipeline->fault_events++;
    (void)dlab_schedule_inline(&pipeline->scheduler, time, kind, node, process, 0, kind);
    return pipeline->ctx->err.code;
}

static int open_faults(flow *pipeline)
{
    const dlab_fault_host host = { .self = pipeline,
                                   .ctx = pipeline->ctx,
                                   .name = pipeline->ctx->model->name,
                                   .nodes = (uint32_t)pipeline->count + 1,
                                   .kinds = DLAB_FLOW_CONTROL_FAULTS,
                                   .now = now,
                                   .at = schedule_fault,
                                   .strike = apply_fault };
    return dlab_faults_open(&pipeline->faults, pipeline->settings->faults, NULL, 0, &host);
}

int dlab_flow_control_next_arrival(flow *pipeline)
{
    if (pipeline->started == pipeline->settings->jobs) {
        pipeline->next_arrival = INT64_MAX;
        dlab_load_end(pipeline->ctx, dlab_seconds(pipeline->scheduler.now));
        return DLAB_OK;
    }
    if (pipeline->gap_next == BLOCK) {
        if (dlab_arrivals_fill(&pipeline->arrivals, pipeline->ctx, pipeline->gaps, BLOCK))
            return pipeline->ctx->err.code;
        pipeline->gap_next = 0;
    }
    int64_t gap = pipeline->gaps[pipeline->gap_next++];
    if (pipeline->stations[0].faults.slow != 1)
        gap = dlab_ns((double)gap * pipeline->stations[0].faults.slow * 1e-9);
    gap = dlab_arrivals_changed(&pipeline->arrivals, pipeline->ctx, pipeline->scheduler.now, gap);
    pipeline->next_arrival = pipeline->scheduler.now + gap;
    return gap > DLAB_TIME_MAX - pipeline->scheduler.now ? dlab_flow_control_fail_time(pipeline) : DLAB_OK;
}

/* Begin or end the measured time. */
static void set_counting(flow *pipeline, bool counting)
{
    for (int stage = 0; stage <= pipeline->count; stage++) update_averages(pipeline, stage);
    update_total_averages(pipeline);
    *(counting ? &pipeline->from : &pipeline->until) = pipeline->scheduler.now;
    pipeline->counting = counting;
    if (counting) return;
    (void)dlab_intervals_close(&pipeline->intervals, pipeline->scheduler.now);
    pipeline->intervals.end = INT64_MAX;
}

static int64_t draw_item_size(flow *pipeline)
{
    const double size = dlab_sample(&pipeline->sizes, &pipeline->size_rng);
    return size < 1e15 ? (int64_t)(size + 0.5) : (int64_t)1e15;
}

int dlab_flow_control_arrival(flow *pipeline)
{
    dlab_advance(&pipeline->scheduler, pipeline->next_arrival, EVENT_ARRIVAL, 0);
    if (pipeline->started == pipeline->skip) set_counting(pipeline, true);
    if (pipeline->started == pipeline->settings->jobs - 1) set_counting(pipeline, false);
    const bool measured = pipeline->started >= pipeline->skip;
    pipeline->measured += measured;
    if (pipeline->sizes.kind != DLAB_DIST_CONSTANT || pipeline->started == 0)
        pipeline->size = draw_item_size(pipeline);
    const int64_t bytes = pipeline->size;
    if (pipeline->plain ? dlab_flow_control_plain_arrive(pipeline, bytes, measured)
                        : dlab_flow_control_arrive(pipeline, bytes, measured))
        return pipeline->ctx->err.code;
    pipeline->started++;
    pipeline->out_of_memory = (double)pipeline->bytes > pipeline->settings->memory_limit;
    if (!pipeline->stopped) return dlab_flow_control_next_arrival(pipeline);
    pipeline->next_arrival = INT64_MAX;
    return DLAB_OK;
}

void dlab_flow_control_emit_item(flow *pipeline, int stage, uint32_t item_id, bool lost)
{
    const dlab_flow_control_event row = { dlab_seconds(pipeline->items.rows[item_id].arrival),
                                          dlab_seconds(pipeline->scheduler.now), stage, lost };
    (void)dlab_emit(pipeline->ctx, DLAB_FLOW_CONTROL_EVENTS, &row);
}

/* Emit the rows of all intervals that end by this time. */
static int emit_intervals(flow *pipeline, int64_t time)
{
    while (time >= pipeline->intervals.end) {
        for (int stage = 0; stage <= pipeline->count; stage++)
            update_averages_until(pipeline, stage, pipeline->intervals.end);
        if (dlab_intervals_next(&pipeline->intervals)) return pipeline->ctx->err.code;
    }
    return DLAB_OK;
}

static int handle_next_event(flow *pipeline)
{
    const int64_t pending = dlab_peek_inline(&pipeline->scheduler);
    const int64_t time = pipeline->next_arrival < pending ? pipeline->next_arrival : pending;
    dlab_event event;
    if (time >= pipeline->intervals.end && emit_intervals(pipeline, time)) return pipeline->ctx->err.code;
    if (pipeline->next_arrival < pending) return dlab_flow_control_arrival(pipeline);
    if (!dlab_next_inline(&pipeline->scheduler, INT64_MAX, &event))
        return DLAB_CHECK(&pipeline->ctx->err, pipeline->ctx->err.code != DLAB_OK);
    switch (event.kind) {
    case EVENT_SERVED: return dlab_flow_control_served(pipeline, (int)event.node, event_item(&event));
    case EVENT_CREDIT:
        return dlab_flow_control_credit(pipeline, (int)event.node, event_stream(&event),
                                        event_credit(&event));
    case EVENT_DELIVERY: return dlab_flow_control_deliver(pipeline, (int)event.node, event_item(&event));
    default:
        pipeline->fault_events--;
        return (event.kind == EVENT_FAULT ? dlab_faults_begin : dlab_faults_end)(&pipeline->faults,
                                                                                 event_process(&event));
    }
}

/* Run until no item is left, or until only faults have been pending for too long. */
static void run_events(flow *pipeline)
{
    dlab_ctx *ctx = pipeline->ctx;
    int64_t gives_up_at = -1; /* -1: items are moving */
    while (is_running(pipeline)) {
        if (pipeline->next_arrival != INT64_MAX ||
            (int64_t)pipeline->scheduler.live > pipeline->fault_events) {
            gives_up_at = -1;
        } else {
            if (gives_up_at < 0)
                gives_up_at = dlab_faults_give_up_at(&pipeline->faults, pipeline->scheduler.now);
            if (dlab_peek_inline(&pipeline->scheduler) > gives_up_at) {
                pipeline->unsent = pipeline->settings->jobs - pipeline->skip - pipeline->measured;
                return;
            }
        }
        if (dlab_step(ctx, 1) || handle_next_event(pipeline) || ctx->err.code) return;
    }
}

/* Return how much credit a stage returns in one message: 1, or a batch in mode request_n. */
static int64_t portion_of(const dlab_flow_control_stage *settings, int64_t credits)
{
    if (settings->mode != DLAB_FLOW_CONTROL_REQUEST_N) return 1;
    const double portion = ceil(dlab_count_times((double)credits, settings->replenish));
    return portion < 1 ? 1 : (int64_t)portion;
}

static int open_stage(flow *pipeline, int stage, const dlab_flow_control_stage *settings)
{
    station *node = &pipeline->stations[stage];
    const bool credits =
        settings->mode == DLAB_FLOW_CONTROL_CREDITS || settings->mode == DLAB_FLOW_CONTROL_REQUEST_N;
    const size_t streams = credits ? (size_t)pipeline->settings->streams : 1;
    node->settings = settings;
    node->servers = settings->servers;
    node->has_credits = credits;
    node->in_bytes = credits && settings->credit_unit == DLAB_FLOW_CONTROL_IN_BYTES;
    node->asks = credits || settings->mode == DLAB_FLOW_CONTROL_PULL;
    node->buffer =
        settings->mode == DLAB_FLOW_CONTROL_PUSH || settings->buffer < 0 ? INT64_MAX : settings->buffer;
    node->capacity = settings->mode == DLAB_FLOW_CONTROL_BLOCK ? node->buffer : INT64_MAX;
    node->one_way = settings->mode == DLAB_FLOW_CONTROL_BLOCK ? 0 : dlab_ns(settings->rtt / 2);
    node->work_next = BLOCK;
    node->portion = credits ? portion_of(settings, settings->credits) : 1;
    if (credits && settings->shared_credits > 0)
        node->shared_portion = portion_of(settings, settings->shared_credits);
    node->shared.left = settings->shared_credits;
    node->streams = dlab_alloc(pipeline->ctx, streams, sizeof *node->streams);
    if (node->streams == NULL) return pipeline->ctx->err.code;
    for (size_t k = 0; k < streams; k++)
        node->streams[k].left = credits ? settings->credits : settings->servers;
    dlab_stream(pipeline->ctx, &node->rng, DLAB_PURPOSE_SERVICE, (uint64_t)stage - 1);
    return dlab_sampler_init(&node->distribution, &settings->service, pipeline->ctx->pool, 0,
                             &pipeline->ctx->arena, &pipeline->ctx->err);
}

static int open_flow(flow *pipeline)
{
    dlab_ctx *ctx = pipeline->ctx;
    size_t count;
    const dlab_flow_control_stage *stages = dlab_flow_control_stages(pipeline->settings, &count, ctx);
    if (stages == NULL) return ctx->err.code;
    pipeline->count = (int)count;
    /* Besides the stages there are the source and an empty station after the last stage. */
    pipeline->stations = dlab_alloc(ctx, count + 2, sizeof *pipeline->stations);
    pipeline->totals = dlab_alloc(ctx, count + 1, sizeof *pipeline->totals);
    pipeline->loads = dlab_alloc(ctx, count + 1, sizeof *pipeline->loads);
    if (ctx->err.code || dlab_open_rows(ctx, DLAB_FLOW_CONTROL_TOTALS, pipeline->totals, count + 1) ||
        dlab_intervals_open(&pipeline->intervals, ctx, DLAB_FLOW_CONTROL_OCCUPANCY,
                            pipeline->settings->interval, pipeline->loads, (uint32_t)count + 1))
        return ctx->err.code;
    for (int stage = 0; stage <= pipeline->count; stage++) {
        pipeline->stations[stage].faults = DLAB_NO_FAULTS;
        pipeline->stations[stage].crashed_at = -1;
    }
    for (int stage = 1; stage <= pipeline->count; stage++)
        if (open_stage(pipeline, stage, &stages[stage - 1])) return ctx->err.code;
    if (dlab_recording(ctx)) dlab_flow_control_show_open(pipeline);
    dlab_stream(ctx, &pipeline->size_rng, dlab_purpose_of("queueing.flow.size"), 0);
    if (dlab_sampler_init(&pipeline->sizes, &pipeline->settings->item_size, ctx->pool, 0, &ctx->arena,
                          &ctx->err) ||
        dlab_arrivals_open(&pipeline->arrivals, &pipeline->settings->workload, ctx) || open_faults(pipeline))
        return ctx->err.code;
    dlab_arrivals_defer_changes(&pipeline->arrivals);
    return dlab_flow_control_next_arrival(pipeline);
}

static int report(flow *pipeline)
{
    dlab_flow_control_metrics *out = pipeline->out;
    const double seconds = (double)(pipeline->until - pipeline->from) * 1e-9,
                 measured = (double)(pipeline->measured + pipeline->unsent);
    if (pipeline->started != pipeline->served + pipeline->dropped + pipeline->inside)
        dlab_break(&out->invariants, DLAB_FLOW_CONTROL_ITEMS_CONSERVED);
    out->offered = (dlab_ratio){ (double)pipeline->measured, seconds };
    out->throughput = (dlab_ratio){ (double)pipeline->departures, seconds };
    out->goodput = (dlab_ratio){ (double)pipeline->departures_in_time, seconds };
    out->success_ratio = (dlab_ratio){ (double)pipeline->measured_in_time, measured };
    out->loss = (dlab_ratio){ (double)pipeline->measured_lost, measured };
    out->unanswered =
        (dlab_ratio){ measured - (double)(pipeline->measured_lost + out->latency.count), measured };
    out->source_blocked = (dlab_ratio){ fmin(pipeline->stations[0].blocked_time, seconds), seconds };
    out->in_system_mean = (dlab_ratio){ pipeline->inside_time, seconds };
    out->memory_mean = (dlab_ratio){ pipeline->bytes_time, seconds };
    out->memory_peak = (double)pipeline->bytes_peak;
    out->out_of_memory = (dlab_ratio){ pipeline->out_of_memory, 1 };
    if (pipeline->out_of_memory)
        out->time_to_out_of_memory = (dlab_ratio){ (double)pipeline->scheduler.now * 1e-9, 1 };
    for (int stage = 0; stage <= pipeline->count; stage++) {
        const station *node = &pipeline->stations[stage];
        update_averages(pipeline, stage); /* for the last interval */
        const double servers = (stage > 0 ? (double)node->settings->servers : 1) * seconds;
        pipeline->totals[stage].throughput = (dlab_ratio){ (double)node->left, seconds };
        pipeline->totals[stage].lost = (dlab_ratio){ (double)node->lost, seconds };
        pipeline->totals[stage].utilisation = (dlab_ratio){ node->busy_time, stage > 0 ? servers : 0 };
        pipeline->totals[stage].blocked = (dlab_ratio){ node->blocked_time, servers };
        pipeline->totals[stage].queue_length = (dlab_ratio){ node->queue_time, seconds };
        pipeline->totals[stage].wait = (dlab_ratio){ node->wait_time, (double)node->begun };
        if (dlab_emit(pipeline->ctx, DLAB_FLOW_CONTROL_TOTALS, &pipeline->totals[stage]))
            return pipeline->ctx->err.code;
    }
    return dlab_intervals_close(&pipeline->intervals, pipeline->scheduler.now);
}

int dlab_flow_control_run(const dlab_flow_control *settings, dlab_flow_control_bugs planted,
                          dlab_flow_control_metrics *out, dlab_ctx *ctx)
{
    flow *pipeline = dlab_alloc(ctx, 1, sizeof *pipeline);
    if (pipeline == NULL) return ctx->err.code;
    *pipeline = (flow){ .settings = settings,
                        .planted = planted,
                        .out = out,
                        .ctx = ctx,
                        .gap_next = BLOCK,
                        .skip = (int64_t)dlab_count_times((double)settings->jobs, settings->warmup_fraction),
                        .per_station = dlab_wants(ctx, DLAB_FLOW_CONTROL_TOTALS) ||
                                       dlab_wants(ctx, DLAB_FLOW_CONTROL_OCCUPANCY) || dlab_recording(ctx),
                        .deadline = isinf(settings->deadline) ? INT64_MAX : dlab_ns(settings->deadline) };
    if (dlab_scheduler_open(&pipeline->scheduler, ctx->arena.memory, &ctx->err) == DLAB_OK &&
        open_flow(pipeline) == DLAB_OK) {
        pipeline->plain = dlab_flow_control_is_plain(pipeline);
        if (pipeline->plain) dlab_flow_control_plain_run(pipeline);
        else run_events(pipeline);
        if (pipeline->counting) set_counting(pipeline, false);
        record_latencies(pipeline);
        if (ctx->err.code == DLAB_OK) (void)report(pipeline);
    }
    ctx->fingerprint = pipeline->scheduler.fingerprint;
    dlab_faults_close(&pipeline->faults, pipeline->scheduler.now);
    dlab_scheduler_close(&pipeline->scheduler);
    dlab_rows_free(&pipeline->items, ctx->arena.memory);
    return ctx->err.code;
}
