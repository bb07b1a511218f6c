/* The recorded latencies go into one sketch for each server and window. The sketches are aggregated, and the
 * result is compared with the exact quantile of what users waited. */
#include <math.h>
#include <distlab/statistics.h>

#include "models/queueing/quantile_pipeline/internal.h"

enum { BLOCK = 512 };
static const double confidence = 0.95;

/* The aggregate of several sketches: merged, or the sum and maximum of their quantiles. */
typedef struct summary {
    dlab_sketch merged;
    double sum, max;
    int64_t pieces, values;
} summary;

typedef struct pipeline {
    const params *settings;
    metrics *results;
    dlab_ctx *ctx;
    int32_t aggregation;
    dlab_sketch piece;  /* of one server in one window */
    dlab_sketch single; /* of all values, to measure the error of aggregation */
    summary run, window;
    bool by_window;       /* results of single windows are needed */
    int64_t window_index; /* of the current window */
    int64_t width;        /* of each window, ns */
    int64_t run_end;      /* for a scene: the end of a single window for the whole run */
    int64_t block[BLOCK];
    size_t filled;
    dlab_measured measured;
} pipeline;

/* Add the buffered latencies to the histogram and the sketches. */
static int flush(pipeline *monitor)
{
    const size_t count = monitor->filled;
    monitor->filled = 0;
    dlab_histogram_record_all(&monitor->results->latency, monitor->block, count);
    if (dlab_sketch_add(&monitor->piece, monitor->block, count) ||
        dlab_sketch_add(&monitor->single, monitor->block, count))
        return monitor->ctx->err.code;
    return dlab_step(monitor->ctx, 1 + count / 20);
}

static inline int record(pipeline *monitor, int64_t latency)
{
    monitor->block[monitor->filled++] = latency;
    return monitor->filled < BLOCK ? DLAB_OK : flush(monitor);
}

/* HdrHistogram's recordValueWithExpectedInterval: a client that waited this long has left out requests that
 * would have waited one interval less, two less, and so on. */
static int record_omitted(pipeline *monitor, int64_t latency)
{
    const dlab_traffic *traffic = &monitor->settings->traffic;
    const int64_t due = dlab_traffic_due(traffic, traffic->clients), interval = due > 0 ? due : 1;
    for (int64_t rest = latency - interval; rest >= interval; rest -= interval)
        if (record(monitor, rest)) return monitor->ctx->err.code;
    return DLAB_OK;
}

/* Add monitor->piece, the sketch of one server in one window, to an aggregate. `quantile` is the quantile of
 * that sketch. */
static int add_piece(pipeline *monitor, summary *aggregate, double quantile)
{
    aggregate->pieces++;
    aggregate->values += monitor->piece.count;
    aggregate->sum += quantile;
    aggregate->max = fmax(aggregate->max, quantile);
    return monitor->aggregation == DLAB_AGGREGATE_MERGE
               ? dlab_sketch_merge(&aggregate->merged, &monitor->piece)
               : DLAB_OK;
}

/* The quantile that a dashboard shows for an aggregate, in seconds. */
static double shown(pipeline *monitor, summary *aggregate)
{
    if (aggregate->pieces == 0) return NAN;
    return 1e-9 * (monitor->aggregation == DLAB_AGGREGATE_MERGE
                       ? dlab_sketch_quantile(&aggregate->merged, monitor->settings->quantile)
                   : monitor->aggregation == DLAB_AGGREGATE_AVERAGE
                       ? aggregate->sum / (double)aggregate->pieces
                       : aggregate->max);
}

/* Return the exact quantile, in seconds, of the latencies that users saw for requests due in the current
 * window; NaN if there were none. */
static double true_in_window(const pipeline *monitor)
{
    const dlab_traffic *traffic = &monitor->settings->traffic;
    const int64_t from = dlab_traffic_from(traffic, monitor->window_index * monitor->width),
                  count = dlab_traffic_from(traffic, (monitor->window_index + 1) * monitor->width) - from;
    if (count == 0) return NAN;
    const size_t rank = (size_t)dlab_quantile_rank(count, monitor->settings->quantile);
    const int64_t value = dlab_value_of_rank(monitor->measured.latency + from, (size_t)count, rank);
    return value < DLAB_TIME_MAX ? 1e-9 * (double)value : INFINITY;
}

static int64_t window_end(const pipeline *monitor)
{
    return monitor->width == DLAB_TIME_MAX
               ? monitor->run_end
               : dlab_later(monitor->window_index * monitor->width, monitor->width);
}

static DLAB_SCENE_CALL void show_window(const pipeline *monitor, double quantile)
{
    const dlab_traffic *traffic = &monitor->settings->traffic;
    const int64_t end = window_end(monitor), until = dlab_traffic_from(traffic, end);
    shown_window window = { end,
                            end,
                            dlab_later(end, monitor->width),
                            monitor->window.pieces,
                            monitor->window.values,
                            quantile,
                            true_in_window(monitor) };
    for (int64_t i = dlab_traffic_from(traffic, monitor->window_index * monitor->width); i < until; i++) {
        const int64_t answered = dlab_later(dlab_traffic_due(traffic, i), monitor->measured.latency[i]);
        if (answered > window.answered && answered < DLAB_TIME_MAX) window.answered = answered;
    }
    dlab_quantile_pipeline_show_window(monitor->ctx->scene, &window);
}

/* End windows until `next` is the current one. */
static int end_windows(pipeline *monitor, int64_t next)
{
    for (; monitor->by_window && monitor->window_index < next; monitor->window_index++) {
        const double quantile = shown(monitor, &monitor->window);
        if (!isinf(monitor->settings->deadline))
            dlab_ratio_add(&monitor->results->late_windows, quantile > monitor->settings->deadline, 1);
        if (dlab_recording(monitor->ctx)) show_window(monitor, quantile);
        if (dlab_wants(monitor->ctx, WINDOWS_TABLE)) {
            const windows_row row = { (double)(monitor->window_index * monitor->width) * 1e-9,
                                      monitor->window.values, quantile, true_in_window(monitor) };
            if (dlab_emit(monitor->ctx, WINDOWS_TABLE, &row)) return monitor->ctx->err.code;
        }
        if (monitor->window.pieces > 0) dlab_sketch_clear(&monitor->window.merged);
        monitor->window = (summary){ .merged = monitor->window.merged };
        if (dlab_step(monitor->ctx, 1)) return monitor->ctx->err.code;
    }
    return DLAB_OK;
}

/* Process the records from `from` on that belong to one server and window. Returns the index of the next
 * record. */
static size_t process_piece(pipeline *monitor, size_t from)
{
    const dlab_traffic_record *records = monitor->measured.records;
    const uint64_t place = records[from].place;
    size_t i = from;
    dlab_sketch_clear(&monitor->piece);
    for (; i < monitor->measured.n_records && records[i].place == place; i++)
        if (record(monitor, records[i].latency) ||
            (is_corrected(monitor->settings) && record_omitted(monitor, records[i].latency)))
            return i;
    if (flush(monitor)) return i;
    const double quantile = monitor->aggregation == DLAB_AGGREGATE_MERGE
                                ? 0
                                : dlab_sketch_quantile(&monitor->piece, monitor->settings->quantile);
    if (dlab_recording(monitor->ctx))
        dlab_quantile_pipeline_show_report(
            monitor->ctx->scene, window_end(monitor), dlab_later(window_end(monitor), monitor->width),
            (uint32_t)(place % (uint64_t)monitor->settings->traffic.servers),
            monitor->aggregation == DLAB_AGGREGATE_MERGE ? NAN : 1e-9 * quantile);
    dlab_ratio_add(&monitor->results->sketch_bytes, dlab_sketch_bytes(&monitor->piece), 1);
    if (add_piece(monitor, &monitor->run, quantile) == DLAB_OK && monitor->by_window)
        (void)add_piece(monitor, &monitor->window, quantile);
    return i;
}

/* Process all records, window by window. */
static int process_records(pipeline *monitor)
{
    const dlab_traffic *traffic = &monitor->settings->traffic;
    const uint64_t servers = (uint64_t)traffic->servers;
    for (size_t i = 0; i < monitor->measured.n_records;) {
        if (end_windows(monitor, (int64_t)(monitor->measured.records[i].place / servers)))
            return monitor->ctx->err.code;
        i = process_piece(monitor, i);
        if (monitor->ctx->err.code) return monitor->ctx->err.code;
    }
    const int64_t last = dlab_traffic_due(traffic, traffic->jobs - 1) / monitor->width;
    return end_windows(monitor, (last > monitor->window_index ? last : monitor->window_index) + 1);
}

/* The exact value of this rank among the users' latencies. Only the histogram bucket that holds it is
 * searched. */
static int exact_value(pipeline *monitor, int64_t rank, double *seconds)
{
    const dlab_histogram *histogram = &monitor->results->true_latency;
    uint32_t bucket = dlab_histogram_index(histogram->min);
    size_t below = 0, count = 0;
    *seconds = NAN;
    const int64_t jobs = monitor->settings->traffic.jobs;
    if (rank > histogram->count && rank <= jobs) *seconds = INFINITY; /* that request is unanswered */
    if (rank < 1 || rank > histogram->count) return DLAB_OK;
    while (below + histogram->cells.counts[bucket] < (size_t)rank) below += histogram->cells.counts[bucket++];
    int64_t *inside = dlab_alloc(monitor->ctx, histogram->cells.counts[bucket], sizeof *inside);
    if (inside == NULL) return monitor->ctx->err.code;
    for (int64_t i = 0; i < jobs; i++)
        if (monitor->measured.latency[i] < DLAB_TIME_MAX &&
            dlab_histogram_index(monitor->measured.latency[i]) == bucket)
            inside[count++] = monitor->measured.latency[i];
    *seconds = 1e-9 * (double)dlab_value_of_rank(inside, count, (size_t)rank - below);
    return dlab_step(monitor->ctx, (uint64_t)histogram->count / 500);
}

/* Return the distance between the quantile's level (such as 0.99) and the rank of `value`, as a share of all
 * latencies. Latencies equal to `value` span a range of ranks, and the distance is 0 within that range. */
static double rank_error(const pipeline *monitor, double value)
{
    const int64_t count = monitor->settings->traffic.jobs;
    int64_t below = 0, until = 0;
    for (int64_t i = 0; i < count; i++) {
        below += (double)monitor->measured.latency[i] < value;
        until += (double)monitor->measured.latency[i] <= value;
    }
    const double level = monitor->settings->quantile, low = (double)below / (double)count,
                 high = (double)until / (double)count;
    return isnan(value) ? NAN : level < low ? low - level : level > high ? high - level : 0;
}

/* Compare the aggregate of the whole run with the exact latencies, and set the metrics. */
static int evaluate(pipeline *monitor)
{
    metrics *results = monitor->results;
    const int64_t count = monitor->settings->traffic.jobs;
    const double level = monitor->settings->quantile;
    int64_t low, high, late = 0;
    dlab_quantile_ranks((size_t)count, level, confidence, &low, &high);
    if (monitor->settings->traffic.stall > 0 || monitor->settings->faults.count > 0)
        low = high = -1; /* stalls and faults correlate the latencies, so there is no confidence interval */
    if (exact_value(monitor, dlab_quantile_rank(count, level), &results->true_quantile) ||
        exact_value(monitor, low + 1, &results->quantile_low) ||
        exact_value(monitor, high + 1, &results->quantile_high))
        return monitor->ctx->err.code;
    results->shown_quantile = shown(monitor, &monitor->run);
    results->quantile_error = results->shown_quantile / results->true_quantile - 1;
    results->merge_error =
        results->shown_quantile / (1e-9 * dlab_sketch_quantile(&monitor->single, level)) - 1;
    results->rank_error = rank_error(monitor, 1e9 * results->shown_quantile);
    for (int64_t i = 0; i < count; i++)
        late += (double)monitor->measured.latency[i] > 1e9 * monitor->settings->deadline;
    if (!isinf(monitor->settings->deadline)) results->late = (dlab_ratio){ (double)late, (double)count };
    results->recorded = (dlab_ratio){ (double)monitor->measured.n_records, (double)count };
    return dlab_step(monitor->ctx, (uint64_t)count / 500);
}

/* Record the latencies between each unanswered request and the next. */
static void record_true_latencies(pipeline *monitor)
{
    const int64_t *latency = monitor->measured.latency, jobs = monitor->settings->traffic.jobs;
    metrics *results = monitor->results;
    for (int64_t first = 0, end; first < jobs; first = end + 1) {
        end = monitor->measured.faults != NULL ? first : jobs;
        while (end < jobs && latency[end] < DLAB_TIME_MAX) end++;
        dlab_histogram_record_all(&results->true_latency, latency + first, (size_t)(end - first));
    }
    results->unanswered = (dlab_ratio){ (double)(jobs - results->true_latency.count), (double)jobs };
}

static int emit_requests(const pipeline *monitor)
{
    const dlab_traffic *traffic = &monitor->settings->traffic;
    for (int64_t i = 0; i < traffic->jobs && dlab_wants(monitor->ctx, EVENTS_TABLE); i++) {
        const int64_t recorded = monitor->measured.recorded[i], latency = monitor->measured.latency[i];
        const events_row row = { dlab_seconds(dlab_traffic_due(traffic, i)), i % traffic->servers,
                                 latency < DLAB_TIME_MAX ? dlab_seconds(latency) : NAN,
                                 recorded < 0 ? NAN : dlab_seconds(recorded) };
        if (dlab_step(monitor->ctx, i % 16 == 0) || dlab_emit(monitor->ctx, EVENTS_TABLE, &row))
            return monitor->ctx->err.code;
    }
    return DLAB_OK;
}

/* If the exact sketch ran out of memory with `corrected` on, add advice to the error. The correction can turn
 * one long wait into thousands of values, and the exact sketch stores them all. */
static int explain_memory(const pipeline *monitor)
{
    dlab_ctx *ctx = monitor->ctx;
    const dlab_error cause = ctx->err;
    if (cause.code != DLAB_ELIMIT || ctx->steps >= ctx->steps_max || !is_corrected(monitor->settings) ||
        monitor->settings->sketch.sketch != DLAB_SKETCH_EXACT)
        return cause.code;
    ctx->err.code = DLAB_OK;
    return dlab_fail(&ctx->err, cause.code,
                     "%.200s; sketch = exact stores every value that corrected adds: choose another sketch",
                     cause.text);
}

int dlab_quantile_pipeline_run(const params *settings, const dlab_traffic *traffic, int32_t aggregation,
                               metrics *results, dlab_ctx *ctx)
{
    pipeline *monitor = dlab_alloc(ctx, 1, sizeof *monitor);
    if (monitor == NULL) return ctx->err.code;
    monitor->settings = settings;
    monitor->results = results;
    monitor->ctx = ctx;
    monitor->aggregation = aggregation;
    monitor->width = isinf(settings->scrape_interval) ? DLAB_TIME_MAX : dlab_ns(settings->scrape_interval);
    monitor->by_window = !isinf(settings->deadline) || dlab_wants(ctx, WINDOWS_TABLE) || dlab_recording(ctx);
    dlab_sketch *const sketches[] = { &monitor->piece, &monitor->single, &monitor->run.merged,
                                      &monitor->window.merged };
    for (size_t i = 0; i < sizeof sketches / sizeof sketches[0]; i++)
        if (dlab_sketch_open(sketches[i], &settings->sketch, ctx)) return ctx->err.code;
    if (dlab_recording(ctx))
        monitor->measured.replies =
            dlab_alloc(ctx, 2 * (size_t)traffic->jobs, sizeof *monitor->measured.replies);
    if (dlab_wants(ctx, EVENTS_TABLE) || dlab_recording(ctx))
        monitor->measured.recorded = dlab_alloc(ctx, (size_t)traffic->jobs, sizeof(int64_t));
    if (ctx->err.code ||
        dlab_traffic_run(traffic, settings->faults, monitor->width, &monitor->measured, ctx) ||
        emit_requests(monitor))
        return ctx->err.code;
    if (dlab_recording(ctx)) {
        dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "merges", aggregation == DLAB_AGGREGATE_MERGE);
        monitor->run_end =
            dlab_quantile_pipeline_show_replies(settings, &monitor->measured, monitor->width, ctx);
    }
    record_true_latencies(monitor);
    return process_records(monitor) ? explain_memory(monitor) : evaluate(monitor);
}
