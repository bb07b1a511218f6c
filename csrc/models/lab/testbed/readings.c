/* Reads the totals of a run at fixed times: around each quarter of the measured time, and at the end of each
 * interval of the series. An interval is emitted later, when all requests that arrived in it have ended. */
#include "models/lab/testbed/internal.h"

enum { DEFAULT_INTERVALS = 100, FIRST_ENDED_INTERVALS = 16 };

void dlab_testbed_read_totals(const testbed *bed, int64_t now, bed_reading *reading)
{
    const dlab_server *server = &bed->server;
    *reading = (bed_reading){
        .time = now, .arrived = bed->arrived, .succeeded = bed->succeeded, .ended = bed->ended
    };
    reading->request_ns = bed->request_ns;
    while (server->usage != NULL && reading->machines < DLAB_TESTBED_NODES_MAX &&
           server->usage(server->self, now, reading->machines, &reading->usage[reading->machines]))
        reading->machines++;
    for (uint32_t node = 0; node < reading->machines; node++)
        for (int resource = 0; resource < DLAB_RESOURCE_COUNT; resource++)
            reading->usage[node].waited_ns[resource] += bed->unanswered_ns[node][resource];
}

static int64_t next_quarter_time(const testbed *bed)
{
    if (bed->quarter_count > DLAB_BACKLOG_PARTS) return DLAB_NEVER;
    return bed->port.from + (bed->port.until - bed->port.from) * bed->quarter_count / DLAB_BACKLOG_PARTS;
}

static int64_t next_interval_time(const testbed *bed)
{
    const int64_t start = bed->interval_start.time;
    if (bed->interval_length == 0 || start == bed->port.until) return DLAB_NEVER;
    return start + bed->interval_length < bed->port.until ? start + bed->interval_length : bed->port.until;
}

static void plan_reading(testbed *bed)
{
    const int64_t quarter = next_quarter_time(bed);
    const int64_t interval = next_interval_time(bed);
    bed->next_reading = quarter < interval ? quarter : interval;
}

int dlab_testbed_readings_open(testbed *bed)
{
    double length = bed->params->interval;
    if (length == 0) length = dlab_seconds((bed->port.until + DEFAULT_INTERVALS - 1) / DEFAULT_INTERVALS);
    dlab_ctx *ctx = bed->ctx;
    if (dlab_intervals_open(&bed->series, ctx, DLAB_TESTBED_SERIES, length, &bed->interval, 1))
        return ctx->err.code;
    if (dlab_wants(ctx, DLAB_TESTBED_SERIES) || dlab_wants(ctx, DLAB_TESTBED_REPLICAS)) {
        bed->interval_length = dlab_ns(length);
        bed->port.reads_replicas = true;
        if (dlab_testbed_replicas_open(&bed->replicas, (uint32_t)bed->params->nodes, length, ctx))
            return ctx->err.code;
    }
    plan_reading(bed);
    return DLAB_OK;
}

static int read_quarter(testbed *bed, int64_t now)
{
    const dlab_server *server = &bed->server;
    dlab_testbed_read_totals(bed, now, &bed->quarters[bed->quarter_count++]);
    if (now == bed->port.until) dlab_testbed_note_leaders(bed);
    if (now == bed->port.until && server->traffic != NULL) {
        uint64_t messages = 0;
        uint64_t bytes = 0;
        server->traffic(server->self, &messages, &bytes);
        bed->metrics->messages = (int64_t)messages;
        bed->metrics->bytes = (double)bytes;
    }
    return bed->quarter_count == 1 && server->measure != NULL ? server->measure(server->self, now) : DLAB_OK;
}

static int read_interval(testbed *bed, int64_t now)
{
    dlab_ctx *ctx = bed->ctx;
    dlab_testbed_replication replication;
    if (dlab_testbed_replicas_read(&bed->replicas, &bed->server, now, &replication)) return ctx->err.code;
    if (!dlab_wants(ctx, DLAB_TESTBED_SERIES)) {
        bed->interval_start.time = now;
        return DLAB_OK;
    }
    if (dlab_ring_reserve(&bed->ended_intervals, FIRST_ENDED_INTERVALS, &ctx->arena, &ctx->err))
        return ctx->err.code;
    bed_reading end;
    dlab_testbed_read_totals(bed, now, &end);
    *dlab_ring_push(&bed->ended_intervals) = (ended_interval){
        .replication = replication,
        .replies = end.succeeded - bed->interval_start.succeeded,
        .utilisation = dlab_testbed_find_bottleneck(&bed->interval_start, &end).utilisation,
    };
    bed->interval_start = end;
    return DLAB_OK;
}

int dlab_testbed_take_readings(testbed *bed)
{
    const int64_t now = bed->next_reading;
    const int code = now == next_quarter_time(bed) ? read_quarter(bed, now) : read_interval(bed, now);
    plan_reading(bed);
    return code;
}

int dlab_testbed_emit_intervals(testbed *bed, int64_t time)
{
    dlab_intervals *series = &bed->series;
    while (bed->ended_intervals.count > 0 && series->end <= time) {
        const ended_interval ended = *dlab_ring_pop(&bed->ended_intervals);
        bed->interval.throughput.num = ended.replies;
        bed->interval.replication = ended.replication;
        if (!isnan(ended.utilisation)) bed->interval.utilisation = (dlab_ratio){ ended.utilisation, 1 };
        const bool is_cut_short = series->end > bed->port.until;
        if (is_cut_short ? dlab_intervals_close(series, bed->port.until) : dlab_intervals_next(series)) break;
    }
    return bed->ctx->err.code;
}
