/* What does a monitoring stack do to latency? Servers answer requests and summarise the latencies of each
 * window in a sketch. Somebody makes one number of all sketches: the quantile that the dashboard shows. The
 * model compares it with the exact quantile of what users waited.
 *
 * Four things can go wrong: a sketch is not exact; quantiles of servers or windows are averaged, although
 * only their sketches can be merged; a reply is counted in the window in which it arrives, so a freeze
 * leaves no trace until it is over; and whoever measures may not have sent the requests that would have been
 * slow (coordinated omission).
 *
 * The sketches and their sources are in components/sketch/sketch.h; requests, freezes and clients in
 * components/traffic/traffic.h. */
#include <math.h>
#include <stdio.h>

#include <distlab/statistics.h>
#include <distlab/vocabulary.h>

#include "components/sketch/sketch.h"
#include "components/traffic/traffic.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "Monitoring as it should be.", NULL, NULL)                                               \
    X(AVERAGE_OF_PERCENTILES, "average_of_percentiles",                                                      \
      "With aggregation=merge, the quantiles of the servers are averaged instead.", "theory.shown_quantile", \
      "sketch=exact scrape_interval=none jobs=20000 reps=20")                                                \
    X(MEASURE_FROM_SERVICE_START, "measure_from_service_start",                                              \
      "The clock starts when a server begins to work on a request, not when it was due.",                    \
      "theory.latency_mean", "stall=10 jobs=20000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

enum { BLOCK = 512, WINDOWS_TABLE = 0 };
static const double confidence = 0.95;

typedef struct params {
    dlab_traffic traffic;
    dlab_sketch_params sketch;
    double quantile;
    int32_t aggregation;
    double scrape_interval;
    bool corrected;
    double deadline;
    int32_t bug;
} params;

typedef struct metrics {
    double shown_quantile, true_quantile, quantile_low, quantile_high, quantile_error, rank_error,
        merge_error;
    dlab_ratio sketch_bytes, recorded, late, late_windows;
    dlab_histogram latency, true_latency;
} metrics;

typedef struct windows_row {
    double time;
    int64_t replies;
    double shown_quantile, true_quantile;
} windows_row;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, traffic, dlab_traffic_fields),
    DLAB_FIELD(params, corrected,
               .doc =
                   "Whether a recorded latency longer than a client's interval between requests adds those "
                   "that the client left out, as HdrHistogram does. For load=skipping."),
    DLAB_GROUP(params, sketch, dlab_sketch_fields),
    DLAB_FIELD(params, quantile, .dflt = 0.99, .min = 0, .max = 1, .low = 0.5, .high = 0.9999,
               .group = "Dashboard", .doc = "Quantile that is shown; 0.99: the p99."),
    DLAB_FIELD(params, aggregation, .choices = DLAB_NAMES(DLAB_AGGREGATIONS),
               .doc =
                   "How the sketches of all servers and windows become one quantile. merge: the quantile of "
                   "the merged sketches; average, max: the mean or the largest of their quantiles."),
    DLAB_FIELD(params, scrape_interval, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e6, .low = 5,
               .high = 300, DLAB_OFF(INFINITY), .log_scale = true,
               .doc =
                   "Length of the windows for which servers report a sketch. None: one for the whole run."),
    DLAB_FIELD(params, deadline, .unit = "s", .display = "ms", .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 1e-9, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true,
               .doc = "Latency objective (SLO). None: no objective."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, shown_quantile, DLAB_MEASURED_TIME, .doc = "Quantile that the dashboard shows."),
    DLAB_FIELD(metrics, true_quantile, DLAB_MEASURED_TIME,
               .doc = "Exact quantile of the time that users wait."),
    DLAB_FIELD(metrics, quantile_low, DLAB_MEASURED_TIME,
               .doc =
                   "Lower end of the 95 % confidence interval of the true quantile, from its rank. NaN: too "
                   "few requests."),
    DLAB_FIELD(metrics, quantile_high, DLAB_MEASURED_TIME,
               .doc =
                   "Upper end of the 95 % confidence interval of the true quantile. NaN: too few requests."),
    DLAB_FIELD(metrics, quantile_error, .min = -1, .max = INFINITY, .may_be_nan = true,
               .doc = "Relative error of the shown quantile: -0.5 means that it is half the true one."),
    DLAB_FIELD(metrics, rank_error, .min = -1, .max = 1, .may_be_nan = true,
               .doc =
                   "Share of the users' latencies up to the shown quantile, minus the quantile asked for."),
    DLAB_FIELD(metrics, merge_error, .min = -1, .max = INFINITY, .may_be_nan = true,
               .doc = "Relative difference between the shown quantile and that of a single sketch that saw "
                      "every recorded latency."),
    DLAB_FIELD(metrics, sketch_bytes, .unit = "byte", .max = INFINITY, .may_be_nan = true,
               .doc = "Size of the sketch that a server reports for a window."),
    DLAB_FIELD(metrics, recorded, DLAB_MEASURED_SHARE,
               .doc = "Share of the requests due that were recorded."),
    DLAB_FIELD(metrics, late, DLAB_MEASURED_SHARE,
               .doc = "Share of the requests due whose users wait longer than the deadline."),
    DLAB_FIELD(metrics, late_windows, DLAB_MEASURED_SHARE,
               .doc = "Share of the windows that show a quantile above the deadline. NaN: no deadline."),
    DLAB_FIELD(metrics, latency, .unit = "s", .display = "ms", .max = INFINITY, .doc = "Recorded latency."),
    DLAB_FIELD(metrics, true_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time that users wait, from when their request was due to the reply."),
    DLAB_END,
};

static const dlab_field windows_columns[] = {
    DLAB_FIELD(windows_row, time, .unit = "s", .max = INFINITY, .doc = "Start of the window."),
    DLAB_FIELD(windows_row, replies, .max = INFINITY, .doc = "Latencies recorded in it."),
    DLAB_FIELD(windows_row, shown_quantile, DLAB_MEASURED_TIME,
               .doc = "Quantile that the dashboard shows for it; NaN if nothing was recorded."),
    DLAB_FIELD(windows_row, true_quantile, DLAB_MEASURED_TIME,
               .doc = "Exact quantile of the users' latencies whose requests were due in it."),
    DLAB_END,
};
static const dlab_table output_tables[] = {
    { .name = "windows",
      .doc = "What the dashboard shows over time, and what users waited.",
      .columns = windows_columns,
      .row_size = sizeof(windows_row),
      .series = true },
    { .name = NULL },
};

/* Quantiles or sketches that become one. */
typedef struct summary {
    dlab_sketch merged;
    double sum, max;
    int64_t pieces, values;
} summary;

typedef struct pipeline {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    int32_t aggregation;
    dlab_sketch piece, single; /* of one server in one window; of everything */
    summary run, window;
    bool by_window;    /* somebody asks for single windows */
    int64_t at, width; /* the current window; the length of all, in ns */
    int64_t block[BLOCK];
    size_t filled;
    dlab_measured measured;
} pipeline;

static int flush(pipeline *v)
{
    const size_t n = v->filled;
    v->filled = 0;
    dlab_histogram_record_all(&v->m->latency, v->block, n);
    if (dlab_sketch_add(&v->piece, v->block, n) || dlab_sketch_add(&v->single, v->block, n))
        return v->ctx->err.code;
    return dlab_step(v->ctx, 1 + n / 20);
}

static inline int record(pipeline *v, int64_t latency)
{
    v->block[v->filled++] = latency;
    return v->filled < BLOCK ? DLAB_OK : flush(v);
}

/* HdrHistogram's recordValueWithExpectedInterval: a client that waited this long has left out requests that
 * would have waited one interval less, two less, and so on. */
static int record_left_out(pipeline *v, int64_t latency)
{
    const dlab_traffic *t = &v->p->traffic;
    const int64_t due = dlab_traffic_due(t, t->clients), interval = due > 0 ? due : 1;
    for (int64_t rest = latency - interval; rest >= interval; rest -= interval)
        if (record(v, rest)) return v->ctx->err.code;
    return DLAB_OK;
}

static int include(pipeline *v, summary *s, double quantile)
{
    s->pieces++;
    s->values += v->piece.count;
    s->sum += quantile;
    s->max = fmax(s->max, quantile);
    return v->aggregation == DLAB_AGGREGATE_MERGE ? dlab_sketch_merge(&s->merged, &v->piece) : DLAB_OK;
}

static double shown(pipeline *v, summary *s)
{
    if (s->pieces == 0) return NAN;
    return 1e-9 * (v->aggregation == DLAB_AGGREGATE_MERGE ? dlab_sketch_quantile(&s->merged, v->p->quantile)
                   : v->aggregation == DLAB_AGGREGATE_AVERAGE ? s->sum / (double)s->pieces
                                                              : s->max);
}

/* The users' quantile of requests due in the current window. */
static double true_in_window(const pipeline *v)
{
    const dlab_traffic *t = &v->p->traffic;
    const int64_t from = dlab_traffic_from(t, v->at * v->width),
                  n = dlab_traffic_from(t, (v->at + 1) * v->width) - from;
    if (n == 0) return NAN;
    const size_t rank = (size_t)dlab_quantile_rank(n, v->p->quantile);
    return 1e-9 * (double)dlab_value_of_rank(v->measured.latency + from, (size_t)n, rank);
}

/* End windows until `next` is the current one. */
static int end_windows(pipeline *v, int64_t next)
{
    for (; v->by_window && v->at < next; v->at++) {
        const double quantile = shown(v, &v->window);
        if (!isinf(v->p->deadline)) dlab_ratio_add(&v->m->late_windows, quantile > v->p->deadline, 1);
        if (dlab_wants(v->ctx, WINDOWS_TABLE)) {
            const windows_row row = { (double)(v->at * v->width) * 1e-9, v->window.values, quantile,
                                      true_in_window(v) };
            if (dlab_emit(v->ctx, WINDOWS_TABLE, &row)) return v->ctx->err.code;
        }
        if (v->window.pieces > 0) dlab_sketch_clear(&v->window.merged);
        v->window = (summary){ .merged = v->window.merged };
        if (dlab_step(v->ctx, 1)) return v->ctx->err.code;
    }
    return DLAB_OK;
}

/* The records from `from` on that came from one server in one window; returns where the next ones begin. */
static size_t take_piece(pipeline *v, size_t from)
{
    const dlab_record *records = v->measured.records;
    const uint64_t place = records[from].place;
    size_t i = from;
    dlab_sketch_clear(&v->piece);
    for (; i < v->measured.n_records && records[i].place == place; i++)
        if (record(v, records[i].latency) || (v->p->corrected && record_left_out(v, records[i].latency)))
            return i;
    if (flush(v)) return i;
    const double quantile =
        v->aggregation == DLAB_AGGREGATE_MERGE ? 0 : dlab_sketch_quantile(&v->piece, v->p->quantile);
    dlab_ratio_add(&v->m->sketch_bytes, dlab_sketch_bytes(&v->piece), 1);
    if (include(v, &v->run, quantile) == DLAB_OK && v->by_window) (void)include(v, &v->window, quantile);
    return i;
}

static int take_all(pipeline *v)
{
    const dlab_traffic *t = &v->p->traffic;
    const uint64_t servers = (uint64_t)t->servers;
    for (size_t i = 0; i < v->measured.n_records;) {
        if (end_windows(v, (int64_t)(v->measured.records[i].place / servers))) return v->ctx->err.code;
        i = take_piece(v, i);
        if (v->ctx->err.code) return v->ctx->err.code;
    }
    const int64_t last = dlab_traffic_due(t, t->jobs - 1) / v->width;
    return end_windows(v, (last > v->at ? last : v->at) + 1);
}

/* The exact value of this rank among the users' latencies: the histogram knows its bucket. */
static int exact_value(pipeline *v, int64_t rank, double *seconds)
{
    const dlab_histogram *h = &v->m->true_latency;
    uint32_t bucket = dlab_histogram_index(h->min);
    size_t below = 0, n = 0;
    *seconds = NAN;
    if (rank < 1 || rank > h->count) return DLAB_OK;
    while (below + h->cells.counts[bucket] < (size_t)rank) below += h->cells.counts[bucket++];
    int64_t *inside = dlab_alloc(v->ctx, h->cells.counts[bucket], sizeof *inside);
    if (inside == NULL) return v->ctx->err.code;
    for (int64_t i = 0; i < h->count; i++)
        if (dlab_histogram_index(v->measured.latency[i]) == bucket) inside[n++] = v->measured.latency[i];
    *seconds = 1e-9 * (double)dlab_value_of_rank(inside, n, (size_t)rank - below);
    return dlab_step(v->ctx, (uint64_t)h->count / 500);
}

/* How far the share of latencies up to x is from q; 0 if q falls on values equal to x. */
static double rank_error(const pipeline *v, double x)
{
    const int64_t n = v->p->traffic.jobs;
    int64_t below = 0, until = 0;
    for (int64_t i = 0; i < n; i++) {
        below += (double)v->measured.latency[i] < x;
        until += (double)v->measured.latency[i] <= x;
    }
    const double q = v->p->quantile, low = (double)below / (double)n, high = (double)until / (double)n;
    return isnan(x) ? NAN : q < low ? low - q : q > high ? high - q : 0;
}

static int evaluate(pipeline *v)
{
    metrics *m = v->m;
    const int64_t n = v->p->traffic.jobs;
    const double q = v->p->quantile;
    int64_t low, high, late = 0;
    dlab_quantile_ranks((size_t)n, q, confidence, &low, &high);
    if (v->p->traffic.stall > 0) low = high = -1; /* latencies in a freeze depend on each other */
    if (exact_value(v, dlab_quantile_rank(n, q), &m->true_quantile) ||
        exact_value(v, low + 1, &m->quantile_low) || exact_value(v, high + 1, &m->quantile_high))
        return v->ctx->err.code;
    m->shown_quantile = shown(v, &v->run);
    m->quantile_error = m->shown_quantile / m->true_quantile - 1;
    m->merge_error = m->shown_quantile / (1e-9 * dlab_sketch_quantile(&v->single, q)) - 1;
    m->rank_error = rank_error(v, 1e9 * m->shown_quantile);
    for (int64_t i = 0; i < n; i++) late += (double)v->measured.latency[i] > 1e9 * v->p->deadline;
    if (!isinf(v->p->deadline)) m->late = (dlab_ratio){ (double)late, (double)n };
    m->recorded = (dlab_ratio){ (double)v->measured.n_records, (double)n };
    return dlab_step(v->ctx, (uint64_t)n / 500);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_traffic traffic = p->traffic;
    pipeline *v = dlab_alloc(ctx, 1, sizeof *v);
    if (v == NULL) return ctx->err.code;
    v->p = p;
    v->m = metrics_;
    v->ctx = ctx;
    v->aggregation = p->bug == BUG_AVERAGE_OF_PERCENTILES && p->aggregation == DLAB_AGGREGATE_MERGE
                         ? DLAB_AGGREGATE_AVERAGE
                         : p->aggregation;
    v->width = isinf(p->scrape_interval) ? DLAB_TIME_MAX : dlab_ns(p->scrape_interval);
    v->by_window = !isinf(p->deadline) || dlab_wants(ctx, WINDOWS_TABLE);
    if (p->bug == BUG_MEASURE_FROM_SERVICE_START) traffic.measure = DLAB_MEASURE_SERVICE_START;
    dlab_sketch *const sketches[] = { &v->piece, &v->single, &v->run.merged, &v->window.merged };
    for (size_t i = 0; i < sizeof sketches / sizeof sketches[0]; i++)
        if (dlab_sketch_open(sketches[i], &p->sketch, ctx)) return ctx->err.code;
    if (dlab_traffic_run(&traffic, v->width, &v->measured, ctx)) return ctx->err.code;
    dlab_histogram_record_all(&v->m->true_latency, v->measured.latency, (size_t)p->traffic.jobs);
    return take_all(v) ? ctx->err.code : evaluate(v);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (dlab_traffic_check(&p->traffic, err)) return err->code;
    return dlab_sketch_check(&p->sketch, pool, err);
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    (void)pool;
    if (!p->corrected || p->traffic.load == DLAB_SEND_SKIPPING) return false;
    (void)snprintf(text, size,
                   "corrected adds requests that a waiting client left out, but with load = %s none are left "
                   "out: slow requests count several times",
                   p->traffic.load == DLAB_SEND_OPEN ? "open" : "paced");
    return true;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const double n = (double)p->traffic.jobs, windows = 1 + n / p->traffic.arrival_rate / p->scrape_interval;
    (void)pool;
    return n / 10 + fmin(n, windows * (double)p->traffic.servers);
}

static const char *const theory_columns[] = { "shown_quantile", "true_quantile", "latency_mean",
                                              "true_latency_mean", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const int32_t merge = DLAB_AGGREGATE_MERGE;
    const bool known = p->sketch.sketch == DLAB_SKETCH_EXACT && !p->corrected &&
                       (p->aggregation == merge || isinf(p->scrape_interval));
    dlab_traffic users = p->traffic;
    users.load = DLAB_SEND_OPEN;
    users.measure = DLAB_MEASURE_INTENDED_START;
    dlab_assume(ctx, p->traffic.load == DLAB_SEND_OPEN && !p->corrected, "shown_quantile latency_mean",
                "load = open, without correction");
    dlab_assume(ctx, p->traffic.stall == 0, "shown_quantile true_quantile", "no stall");
    dlab_assume(ctx, known, "shown_quantile", "sketch = exact, and aggregation = merge or a single scrape");
    dlab_explain_nan(ctx, "latency_mean true_latency_mean",
                     "requests that are short against the time between stalls");
    values[0] = known ? dlab_traffic_quantile(&p->traffic, p->quantile, p->aggregation, ctx) : NAN;
    values[1] = dlab_traffic_quantile(&users, p->quantile, merge, ctx);
    values[2] = p->corrected ? NAN : dlab_traffic_mean(&p->traffic, ctx);
    values[3] = dlab_traffic_mean(&users, ctx);
    return ctx->err.code;
}

const dlab_model dlab_queueing_quantile_pipeline = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.quantile_pipeline",
    .headline = "x=slow_servers:0:5 y=shown_quantile aggregation=average",
    .title = "What monitoring makes of latency: sketches, averaged quantiles, coordinated omission",
    .doc = "Servers summarise their latencies in a sketch for each window: a histogram, fixed buckets, a "
           "t-digest "
           "or DDSketch. A dashboard shows one quantile of all of them, merged or averaged. The model "
           "compares it "
           "with what users waited, also when servers freeze and a load generator waits for them.",
    .leaves_out = "queues: servers answer any number of requests at once",
    .source =
        "Masson, Rim and Lee (PVLDB 12(12), 2019); Dunning and Ertl (arXiv 1902.04023, 2019); Tene, How NOT "
        "to Measure Latency (2013), and HdrHistogram; Prometheus 3, promql/quantile.go",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
};
