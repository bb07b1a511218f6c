/* What does a monitoring stack do to latency? Servers answer requests and summarise the latencies of each
 * window in a sketch. All sketches are combined into one number: the quantile that the dashboard shows. The
 * model compares it with the exact quantile of what users waited.
 *
 * Four things can go wrong: a sketch is not exact; quantiles of servers or windows are averaged, although
 * only their sketches can be merged; a reply is counted in the window in which it arrives, so a freeze leaves
 * no trace until it is over; and the load generator may not have sent the requests that would have been slow
 * (coordinated omission).
 *
 * The sketches and their sources are in components/sketch/sketch.h; requests, freezes and clients in
 * components/traffic/traffic.h. */
#include <math.h>
#include <stdio.h>

#include <distlab/statistics.h>
#include <distlab/vocabulary.h>

#include "components/fault_timeline/fault_timeline.h"
#include "models/queueing/quantile_pipeline/internal.h"

#define BUGS(X)                                                                                              \
    X(NONE, "none", "Monitoring as it should be.", NULL, NULL)                                               \
    X(AVERAGE_OF_PERCENTILES, "average_of_percentiles",                                                      \
      "With aggregation=merge, the quantiles of the servers are averaged instead.", "theory.shown_quantile", \
      "slow_servers=1 sketch=exact scrape_interval=none jobs=20000 reps=20")                                 \
    X(MEASURE_FROM_SERVICE_START, "measure_from_service_start",                                              \
      "The clock starts when a server begins to work on a request, not when it was due.",                    \
      "theory.latency_mean", "stall=10 jobs=20000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, traffic, dlab_traffic_fields),
    DLAB_FIELD(params, corrected, .label = "Coordinated omission correction",
               .doc =
                   "Whether a recorded latency longer than a client's interval between requests adds those "
                   "that the client left out, as HdrHistogram does."),
    DLAB_GROUP(params, sketch, dlab_sketch_fields),
    DLAB_FIELD(params, quantile, .dflt = 0.99, .min = 0, .max = 1, .low = 0.5, .high = 0.9999,
               .group = "Dashboard", .label = "Quantile shown",
               .doc = "Quantile that is shown; 0.99: the p99."),
    DLAB_FIELD(params, aggregation, .is_assumption = true, .choices = DLAB_NAMES(DLAB_AGGREGATIONS),
               .label = "Aggregation of sketches",
               .doc =
                   "How the sketches of all servers and windows become one quantile. merge: the quantile of "
                   "the merged sketches; average, max: the mean or the largest of their quantiles."),
    DLAB_FIELD(params, scrape_interval, .unit = "s", .dflt = 60, .min = 1e-3, .max = 1e6, .low = 5,
               .high = 300, DLAB_OFF(INFINITY), .log_scale = true,
               .doc =
                   "Length of the windows for which servers report a sketch. None: one for the whole run."),
    DLAB_FIELD(params, deadline, .unit = "s", .display = "ms", .dflt = INFINITY, DLAB_OFF(INFINITY),
               .min = 1e-9, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true,
               .label = "Latency objective", .doc = "Latency objective (SLO). None: no objective."),
    DLAB_FIELD(
        params, faults, .table = &dlab_faults_table, .group = "Faults",
        .doc =
            "Faults of the kinds crash, pause and slow; node i is server i. A crash loses the sketch of the "
            "current window, and requests begin again after the restart. No fault begins after the "
            "schedule."),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "jobs", .group = "Requests", .low = 10, .high = 1000),
    DLAB_END,
};

static const dlab_when conditions[] = {
    DLAB_WHEN("clients", "load != open"),
    DLAB_WHEN("corrected", "load = skipping"),
    DLAB_WHEN("measure", "load = paced or stall or faults"),
    DLAB_WHEN_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, shown_quantile, DLAB_MEASURED_TIME, .label = "Quantile on the dashboard",
               .doc = "Quantile that the dashboard shows."),
    DLAB_FIELD(metrics, true_quantile, DLAB_MEASURED_TIME, .label = "True latency quantile",
               .doc = "Exact quantile of the time that users wait."),
    DLAB_FIELD(metrics, quantile_low, DLAB_MEASURED_TIME, .label = "True quantile, lower limit",
               .doc =
                   "Lower end of the 95 % confidence interval of the true quantile, from its rank. NaN: too "
                   "few requests."),
    DLAB_FIELD(metrics, quantile_high, DLAB_MEASURED_TIME, .label = "True quantile, upper limit",
               .doc =
                   "Upper end of the 95 % confidence interval of the true quantile. NaN: too few requests."),
    DLAB_FIELD(metrics, quantile_error, .min = -1, .max = INFINITY, .may_be_nan = true,
               .label = "Error of the shown quantile (%)",
               .doc = "Relative error of the shown quantile: -0.5 means that it is half the true one."),
    DLAB_FIELD(metrics, rank_error, .min = -1, .max = 1, .may_be_nan = true, .label = "Rank error (%)",
               .doc =
                   "Share of the users' latencies up to the shown quantile, minus the quantile asked for."),
    DLAB_FIELD(metrics, merge_error, .min = -1, .max = INFINITY, .may_be_nan = true,
               .label = "Error from aggregation (%)",
               .doc = "Relative difference between the shown quantile and that of a single sketch that saw "
                      "every recorded latency."),
    DLAB_FIELD(metrics, sketch_bytes, .unit = "byte", .max = INFINITY, .may_be_nan = true,
               .label = "Sketch size", .doc = "Size of the sketch that a server reports for a window."),
    DLAB_FIELD(metrics, recorded, DLAB_MEASURED_SHARE, .label = "Recorded requests",
               .doc = "Share of the requests due that were recorded."),
    DLAB_FIELD(metrics, late, DLAB_MEASURED_SHARE, .label = "Requests that miss the objective",
               .doc = "Share of the requests due whose users wait longer than the deadline."),
    DLAB_FIELD(metrics, late_windows, DLAB_MEASURED_SHARE, .label = "Windows that miss the objective",
               .doc = "Share of the windows that show a quantile above the deadline. NaN: no deadline."),
    DLAB_FIELD(metrics, latency, .unit = "s", .display = "ms", .max = INFINITY, .label = "Recorded latency",
               .doc = "Recorded latency."),
    DLAB_FIELD(metrics, true_latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time that users wait, from when their request was due to the reply."),
    DLAB_FIELD(metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
               .doc = "Share of requests that get no reply, because their server is down for good. A true "
                      "quantile that falls among them is infinite."),
    DLAB_END,
};

static const dlab_field windows_columns[] = {
    DLAB_FIELD(windows_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the window."),
    DLAB_FIELD(windows_row, replies, .max = INFINITY, .label = "Recorded latencies",
               .doc = "Latencies recorded in it."),
    DLAB_FIELD(windows_row, shown_quantile, DLAB_MEASURED_TIME, .label = "Quantile on the dashboard",
               .doc = "Quantile that the dashboard shows for it; NaN if nothing was recorded."),
    DLAB_FIELD(windows_row, true_quantile, DLAB_MEASURED_TIME, .label = "True latency quantile",
               .doc = "Exact quantile of the users' latencies whose requests were due in it."),
    DLAB_END,
};
static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, due, .unit = "s", .max = INFINITY, .doc = "Time at which the request was due."),
    DLAB_FIELD(events_row, server, DLAB_COUNTED, .doc = "Number of its server."),
    DLAB_FIELD(events_row, true_latency, DLAB_MEASURED_TIME,
               .doc = "Time that its user waits; NaN without a reply."),
    DLAB_FIELD(events_row, latency, DLAB_MEASURED_TIME,
               .doc = "Recorded latency; NaN if the request was skipped, or a crash lost the record."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    { .name = "windows",
      .doc = "What the dashboard shows over time, and what users waited.",
      .columns = windows_columns,
      .row_size = sizeof(windows_row),
      .series = true },
    DLAB_EVENT_ROWS(events, "Each request that was due."),
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    const bool averages =
        settings->bug == BUG_AVERAGE_OF_PERCENTILES && settings->aggregation == DLAB_AGGREGATE_MERGE;
    dlab_traffic traffic = settings->traffic;
    if (settings->bug == BUG_MEASURE_FROM_SERVICE_START) traffic.measure = DLAB_MEASURE_SERVICE_START;
    return dlab_quantile_pipeline_run(
        settings, &traffic, averages ? DLAB_AGGREGATE_AVERAGE : settings->aggregation, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    if (dlab_traffic_check(&settings->traffic, err) ||
        dlab_timeline_check(settings->faults, settings->traffic.servers, pool, err))
        return err->code;
    return dlab_sketch_check(&settings->sketch, pool, err);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const double n = (double)settings->traffic.jobs,
                 windows = 1 + n / settings->traffic.arrival_rate / settings->scrape_interval;
    (void)pool;
    return n / 10 + fmin(n, windows * (double)settings->traffic.servers);
}

static const char *const theory_columns[] = { "shown_quantile", "true_quantile", "latency_mean",
                                              "true_latency_mean", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *settings = params_;
    const int32_t merge = DLAB_AGGREGATE_MERGE;
    const bool known = settings->sketch.sketch == DLAB_SKETCH_EXACT && !is_corrected(settings) &&
                       (settings->aggregation == merge || isinf(settings->scrape_interval));
    for (int i = 0; i < 4; i++) values[i] = NAN;
    if (!dlab_assume(ctx, settings->faults.count == 0, NULL, "no faults")) return DLAB_OK;
    dlab_traffic users = settings->traffic;
    users.load = DLAB_SEND_OPEN;
    users.measure = DLAB_MEASURE_INTENDED_START;
    dlab_assume(ctx, settings->traffic.load == DLAB_SEND_OPEN, "shown_quantile latency_mean", "load = open");
    dlab_assume(ctx, settings->traffic.stall == 0, "shown_quantile true_quantile", "no stall");
    dlab_assume(ctx, known, "shown_quantile", "sketch = exact, and aggregation = merge or a single scrape");
    dlab_explain_nan(ctx, "latency_mean true_latency_mean",
                     "requests that are short against the time between stalls");
    values[0] =
        known ? dlab_traffic_quantile(&settings->traffic, settings->quantile, settings->aggregation, ctx)
              : NAN;
    values[1] = dlab_traffic_quantile(&users, settings->quantile, merge, ctx);
    values[2] = is_corrected(settings) ? NAN : dlab_traffic_mean(&settings->traffic, ctx);
    values[3] = dlab_traffic_mean(&users, ctx);
    return ctx->err.code;
}

static const dlab_when varying[] = {
    DLAB_WHEN("merge_error", "aggregation != merge or sketch = tdigest or bug != none"),
    DLAB_WHEN("recorded", "load = skipping or faults"),
    DLAB_WHEN("unanswered", "faults"),
    DLAB_WHEN_END,
};

/* Histograms that are exempt from the check for settling (distlab/settling.h). That check compares early
 * values with late ones, but `latency` is recorded server by server, and not in the order of time. */
static const dlab_when transients[] = {
    DLAB_WHEN_ALWAYS("latency"),
    DLAB_WHEN("true_latency", "stall"),
    DLAB_WHEN_END,
};

const dlab_model dlab_queueing_quantile_pipeline = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.quantile_pipeline",
    .results_version = 1,
    .headline = "x=slow_servers:0:10 y=shown_quantile by=aggregation:merge|average|max jobs=30000 reps=3",
    .essentials = "quantile aggregation sketch slow_servers stall load",
    .varying = varying,
    .transients = transients,
    .conditions = conditions,
    .title = "What monitoring makes of latency: sketches, averaged quantiles, coordinated omission",
    .doc = "Servers summarise their latencies in a sketch for each window: a histogram, fixed buckets, a "
           "t-digest "
           "or DDSketch. A dashboard shows one quantile of all of them, merged or averaged. The model "
           "compares it "
           "with what users waited, also when servers freeze and a load generator waits for them.",
    .leaves_out = "queues: servers answer any number of requests at once",
    .rules = DLAB_RULES(
        { .text = "Requests are due on a fixed schedule, and go to the servers in turn." },
        { .text =
              "A reply counts in the window in which it arrives, so a freeze shows only when it is over." },
        { .text = "A freeze stops all servers at once.", .when = "stall" }),
    .source =
        "Masson, Rim and Lee (PVLDB 12(12), 2019); Dunning and Ertl (arXiv 1902.04023, 2019); Tene, How NOT "
        "to Measure Latency (2013), and HdrHistogram; Prometheus 3, promql/quantile.go",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    .failures = "late 1-recorded",
    .course = "windows.true_quantile|shown_quantile windows.replies",
    .shared_words =
        DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("jobs", "arrival_rate"), DLAB_ALIAS("nodes", "servers")),
};
