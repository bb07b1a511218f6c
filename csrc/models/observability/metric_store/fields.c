/* See metric_store.h: parameters, metrics and tables, and whether the parameters fit together. */
#include <distlab/vocabulary.h>

#include "models/observability/metric_store/metric_store.h"
#include "components/sketch/sketch.h"

#define PARAM(member, ...) DLAB_FIELD(dlab_metric_store, member, __VA_ARGS__)
#define METRIC(member, ...) DLAB_FIELD(dlab_metric_store_metrics, member, __VA_ARGS__)
#define AMOUNT .max = INFINITY, .may_be_nan = true
#define SCRAPED "not counter_samples"
#define DRAWN "not request_latencies"
#define SIGNED .min = -INFINITY, AMOUNT
#define INPUT(name_, type, doc_)                                                          \
    {                                                                                     \
        .name = #name_, .doc = doc_, .columns = name_##_columns, .row_size = sizeof(type) \
    }

static const dlab_field labels_columns[] = {
    DLAB_FIELD(dlab_metric_store_label, name, .doc = "Name of the label."),
    DLAB_FIELD(dlab_metric_store_label, values, .dflt = 1, .min = 1, .max = 1e12,
               .label = "Values of the label", .doc = "Number of its values."),
    DLAB_FIELD(dlab_metric_store_label, target, .label = "One value per pod",
               .doc = "Whether each pod has only one value of it, as of its region."),
    DLAB_END,
};
static const dlab_field bounds_columns[] = {
    DLAB_FIELD(dlab_bound_row, bound, .unit = "s", .display = "ms", .min = 1e-9, .max = 1e9,
               .label = "Upper bound of the bucket", .doc = "Largest value that the bucket holds."),
    DLAB_END,
};
static const dlab_field counter_samples_columns[] = {
    DLAB_FIELD(dlab_metric_store_sample, time, .unit = "s", .max = 1e10, .doc = "Time of the scrape."),
    DLAB_FIELD(dlab_metric_store_sample, value, .max = 1e30, .label = "Counter value",
               .doc = "Value of the counter."),
    DLAB_END,
};
static const dlab_field request_latencies_columns[] = {
    DLAB_FIELD(dlab_metric_store_latency, server, .max = 1e6, .doc = "Number of the server that answered."),
    DLAB_FIELD(dlab_metric_store_latency, latency, .unit = "s", .display = "ms", .max = 1e6,
               .doc = "Time that it took."),
    DLAB_END,
};
static const dlab_table labels = INPUT(labels, dlab_metric_store_label, "The labels of one metric.");
static const dlab_table bounds_table =
    INPUT(bounds, dlab_bound_row, "Upper bounds of the buckets, in ascending order.");
static const dlab_table samples_table =
    INPUT(counter_samples, dlab_metric_store_sample, "Scrapes of one counter, in the order of time.");
static const dlab_table latencies =
    INPUT(request_latencies, dlab_metric_store_latency, "One row for each request.");

const dlab_field dlab_metric_store_fields[] = {
    PARAM(labels, .table = &labels, .group = "Labels",
          .doc = "Labels of the metric; requests take their values independently and evenly. None: the "
                 "target labels region (10) and service (50), endpoint (20) and status (6)."),
    PARAM(users, DLAB_OFF(0), .min = 1, .max = 1e12, .low = 100, .high = 1e7, .log_scale = true,
          .label = "Distinct user IDs",
          .doc = "Number of values of one more label, such as a user id. None: no such label."),
    PARAM(zipf, DLAB_ZIPF, .when = "users", .label = "User skew (Zipf exponent)",
          .doc = "Skew of the requests over the users; 0: all are equally active."),
    PARAM(pods, DLAB_OFF(0), .min = 1, .max = 1e7, .low = 500, .high = 5000, .log_scale = true,
          .doc =
              "Number of pods, each with its own series. None: one for each combination of target labels."),
    PARAM(metric_type, .choices = DLAB_NAMES(DLAB_METRIC_STORE_TYPES),
          .doc = "What a label set holds. counter: one series; classic: a histogram with a series for each "
                 "bucket, the sum and the count; native: a histogram in one series."),
    PARAM(arrival_rate, DLAB_RATE, .dflt = 1000, .low = 10, .high = 1e5, .log_scale = true,
          .doc =
              "Requests per second to all pods. A series begins with the first request that has its labels."),
    PARAM(rollout_rate, .is_assumption = true, .unit = "1/s", .max = 0.01, .low = 1e-5, .high = 1e-3,
          .log_scale = true,
          .doc = "Rate of roll-outs, at equal intervals. Each replaces all pods, and so all series."),
    PARAM(duration, .unit = "s", .dflt = 86400, .min = 1, .max = 1e8, .low = 3600, .high = 604800,
          .log_scale = true, .group = "Store", .label = "Run length",
          .doc = "Time for which the series are followed, from an empty store."),
    PARAM(block_duration, .unit = "s", .dflt = 7200, .min = 60, .max = 1e6, .low = 1800, .high = 14400,
          .when = "upon rollout_rate",
          .doc = "Time that a block covers. Dead series stay in memory for 0.5 to 1.5 times as long."),
    PARAM(series_limit, .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1, .max = 1e15, .low = 1e4, .high = 1e7,
          .log_scale = true,
          .doc = "Largest number of series in memory, dead ones included; more are dropped. None: no limit."),
    PARAM(memory_limit, .unit = "byte", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1, .max = 1e15,
          .low = 1e8, .high = 1e11, .log_scale = true,
          .doc = "Memory of the store, for time_to_full. None: no limit."),
    PARAM(bytes_per_series, DLAB_BYTES, .dflt = 4096, .low = 1024, .high = 8192, .label = "Memory per series",
          .doc = "Memory of one series. A native histogram takes 8 bytes more for each bucket in use."),
    PARAM(bytes_per_sample, .unit = "byte", .dflt = 1.37, DLAB_OFF(0), .min = 0.01, .max = 1000, .low = 0.5,
          .high = 16, .label = "Disk space per sample",
          .doc =
              "Disk space of one sample; the default is the mean in the Gorilla paper. None: encoded_bytes."),
    PARAM(retention, .is_assumption = true, .unit = "s", .dflt = 15 * 86400.0, .min = 1, .max = 1e9,
          .low = 86400, .high = 3e7, .log_scale = true, .doc = "Time for which samples are kept."),
    PARAM(rollup, .unit = "s", DLAB_OFF(0), .min = 1, .max = 1e6, .low = 60, .high = 3600, .log_scale = true,
          .label = "Roll-up interval",
          .doc = "Interval of roll-ups, which keep one sample of each series, corrected for resets. None: no "
                 "roll-ups."),
    PARAM(rollup_retention, .unit = "s", .dflt = 365 * 86400.0, .min = 1, .max = 1e9, .low = 86400,
          .high = 1e8, .log_scale = true, .when = "rollup", .label = "Roll-up retention",
          .doc = "Time for which roll-ups are kept."),
    PARAM(query_range, .unit = "s", .dflt = 3600, .min = 1, .max = 1e9, .low = 300, .high = 1e6,
          .log_scale = true, .group = "Cost", .label = "Time range of a query",
          .doc = "Time that a query over all series covers; it finds nothing beyond the retention."),
    PARAM(series_read_time, DLAB_TIME, .dflt = 1e-5, .low = 1e-6, .high = 1e-4,
          .label = "Time to open a series",
          .doc = "Time that a query takes to open a series. The default is an example."),
    PARAM(sample_read_time, DLAB_TIME, .dflt = 5e-8, .low = 1e-8, .high = 1e-6,
          .label = "Time to read a sample",
          .doc = "Time that a query takes to read a sample. The default is an example."),
    PARAM(series_price, .dflt = 0.005, .max = 1e6, .low = 0.001, .high = 0.05,
          .label = "Monthly price per series",
          .doc = "Price of an active series for a month. The default is an example."),
    PARAM(storage_price, .dflt = 0.1, .max = 1e6, .low = 0.01, .high = 1,
          .label = "Storage price per GB-month",
          .doc = "Price of a gigabyte on disk for a month. The default is an example."),
    PARAM(jobs, .dflt = 20000, .min = 1, .max = 1e8, .low = 1000, .high = 1e6, .log_scale = true,
          .group = "Guards", .label = "Simulated requests",
          .doc = "Number of requests that are drawn one by one, for the guards and the quantiles."),
    PARAM(hll_precision, .dflt = 14, .min = 4, .max = 18, .low = 6, .high = 16,
          .label = "HyperLogLog precision",
          .doc = "HyperLogLog has m = 2^hll_precision registers, and a standard error of 1.04 / sqrt(m)."),
    PARAM(top_k, DLAB_OFF(0), .min = 1, .max = 1e7, .low = 10, .high = 1000, .log_scale = true,
          .when = "users", .label = "Users with their own label value",
          .doc = "Number of the most active users who keep their own label value; the others share one. Also "
                 "the number of counters of Space-Saving. None: all keep theirs."),
    PARAM(scrape_interval, .is_assumption = true, .unit = "s", .dflt = 15, .min = 0.01, .max = 1e6, .low = 5,
          .high = 60, .log_scale = true, .group = "Scrapes", .doc = "Time between two scrapes of a series."),
    PARAM(scrapes, .dflt = 480, .min = 2, .max = 1e7, .low = 120, .high = 5760, .log_scale = true,
          .when = SCRAPED, .label = "Scrapes per server",
          .doc = "Number of simulated scrapes of one counter on each server."),
    PARAM(scrape_jitter, .unit = "s", .display = "ms", .max = 1e6, .low = 0, .high = 0.1, .when = SCRAPED,
          .doc = "Largest delay of a scrape; delays are uniform."),
    PARAM(scrape_loss, DLAB_SHARE, .low = 0, .high = 0.5, .when = SCRAPED, .label = "Failed scrapes",
          .doc = "Probability that a scrape fails."),
    PARAM(counter_rate, DLAB_RATE, .dflt = 1, .low = 0.01, .high = 1000, .log_scale = true, .when = SCRAPED,
          .label = "Counter growth rate", .doc = "Rate at which each of these counters grows."),
    PARAM(reset_rate, .unit = "1/s", .max = 1, .low = 0, .high = 0.01, .when = SCRAPED,
          .label = "Counter reset rate",
          .doc = "Rate at which a server restarts and its counter returns to 0."),
    PARAM(burst_factor, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 100, .log_scale = true,
          .when = SCRAPED, .label = "Burst rate (× normal rate)",
          .doc = "Growth of the counters in one burst, half-way through the scrapes, as a multiple of "
                 "counter_rate."),
    PARAM(burst_duration, .unit = "s", .dflt = 30, .max = 1e6, .low = 5, .high = 600,
          .when = SCRAPED " and burst_factor > 1", .doc = "Length of that burst."),
    PARAM(rate_window, .unit = "s", .dflt = 60, .min = 0.01, .max = 1e6, .low = 30, .high = 600,
          .log_scale = true, .doc = "Range of rate(), as in rate(requests_total[1m])."),
    PARAM(counter_samples, .table = &samples_table,
          .doc = "Scrapes of a counter of your own. None: they are simulated."),
    PARAM(service, .unit = "s", .display = "ms", .text = "exponential(10ms)", .min = 1e-8, .max = 1e6,
          .low = 1e-3, .high = 0.1, .log_scale = true, .group = "Latencies", .when = DRAWN,
          .label = "Service time", .doc = "Time that a server takes for a request."),
    PARAM(servers, .dflt = 10, .min = 1, .max = 10000, .low = 1, .high = 100, .log_scale = true,
          .doc = "Number of servers whose counters and latencies are simulated."),
    PARAM(slow_servers, .on = "1", .max = 10000, .low = 0, .high = 5, .when = DRAWN,
          .doc = "Number of these servers that are slower."),
    PARAM(slow_factor, .dflt = 10, .min = 1, .max = 1000, .low = 1, .high = 20, .log_scale = true,
          .when = DRAWN " and slow_servers", .label = "Slowdown of slow servers",
          .doc = "Service time of a slower server, as a multiple of the others'."),
    PARAM(load_zipf, DLAB_ZIPF, .when = DRAWN, .label = "Load skew (Zipf exponent)",
          .doc = "Skew of the requests over the servers, of which the slow ones get the most; 0: in turn."),
    PARAM(request_latencies, .table = &latencies,
          .doc = "Latencies of your own, or from the spans of services.graph. None: they are drawn."),
    PARAM(quantile, .dflt = 0.99, .min = 0.001, .max = 1, .low = 0.5, .high = 0.9999,
          .label = "Quantile shown", .doc = "Quantile that is shown; 0.99: the p99."),
    PARAM(bounds, .table = &bounds_table,
          .doc = "Upper bounds of a classic histogram. None: the 11 of Prometheus' Go client, 5 ms to 10 s."),
    PARAM(drifted_servers, .max = 10000, .low = 0, .high = 5, .label = "Servers with other bucket bounds",
          .on = "1",
          .doc = "Number of servers, from the first on, whose classic histograms have other bounds."),
    PARAM(drift_factor, .dflt = 1.5, .min = 1, .max = 1000, .low = 1, .high = 4, .when = "drifted_servers",
          .label = "Other bucket bounds (× normal)", .doc = "Their bounds, as a multiple of the others'."),
    PARAM(query_order, .choices = DLAB_NAMES(DLAB_METRIC_STORE_ORDERS), .group = "Query", .when = SCRAPED,
          .label = "Order of rate and sum",
          .doc =
              "How the servers' counters are combined for shown_rate, which is per server. rate_first: "
              "rate() of each counter; sum_first: rate() of their sum, recorded once per scrape_interval."),
    DLAB_END,
};

const dlab_field dlab_metric_store_metric_fields[] = {
    METRIC(active_series, AMOUNT, .label = "Peak active series",
           .doc = "Peak of the expected number of stored series of living pods."),
    METRIC(series_bound, AMOUNT, .label = "Possible active series",
           .doc = "Number of active series if every combination of labels occurs."),
    METRIC(head_series, AMOUNT, .label = "Peak series in memory",
           .doc = "Peak of the series in memory, including those of dead pods."),
    METRIC(dropped_series, AMOUNT, .label = "Peak dropped series",
           .doc = "Peak of the series that pods export and the limit keeps out."),
    METRIC(memory, .unit = "byte", AMOUNT, .label = "Peak memory",
           .doc = "Peak of the memory that the series need."),
    METRIC(time_to_full, .unit = "s", AMOUNT, .label = "Time until memory is full",
           .doc = "Time until they need more than memory_limit. NaN: not within the duration."),
    METRIC(ingest_rate, DLAB_MEASURED_RATE, .label = "Samples ingested",
           .doc = "Mean number of samples stored per second."),
    METRIC(disk_bytes, .unit = "byte", AMOUNT, .label = "Disk space",
           .doc = "Size of samples and roll-ups at full retention. A native histogram counts as one sample "
                  "for each bucket in use, the sum and the count."),
    METRIC(monthly_cost, AMOUNT,
           .doc = "Price of the mean number of active series and of the disk space, for a month."),
    METRIC(query_time, DLAB_MEASURED_TIME, .doc = "Time of a query that reads all series over query_range."),
    METRIC(rollup_query_time, DLAB_MEASURED_TIME, .label = "Query time on roll-ups",
           .doc = "Time of the same query on roll-ups."),
    METRIC(seen_label_sets, AMOUNT, .label = "Distinct label sets",
           .doc = "Number of different label sets among the drawn requests, before any guard."),
    METRIC(hll_label_sets, AMOUNT, .label = "Label sets by HyperLogLog",
           .doc = "HyperLogLog's estimate of that number."),
    METRIC(hll_error, SIGNED, .label = "HyperLogLog error (%)", .doc = "Relative error of that estimate."),
    METRIC(top_k_recall, DLAB_MEASURED_SHARE, .label = "Top users identified correctly",
           .doc = "Share of the users kept by Space-Saving who are among the top_k most active."),
    METRIC(top_k_share, DLAB_MEASURED_SHARE, .label = "Requests from the kept users",
           .doc = "Share of the requests that come from the users kept by Space-Saving."),
    METRIC(shown_rate, .unit = "1/s", SIGNED, .label = "Rate on the dashboard",
           .doc = "Mean of rate() of one counter, where it has a result."),
    METRIC(naive_rate, .unit = "1/s", SIGNED, .label = "Rate that ignores resets",
           .doc = "Mean slope from the first to the last sample of a window, which ignores resets."),
    METRIC(
        rate_error, SIGNED, .label = "Error of the dashboard's rate (%)",
        .doc =
            "Relative error of shown_rate against the requests really served. NaN with samples of your own."),
    METRIC(rate_missing, DLAB_MEASURED_SHARE, .label = "Windows without a rate",
           .doc = "Share of the windows with fewer than two samples, where rate() has no result."),
    METRIC(peak_rate, .extreme = DLAB_LARGEST, .unit = "1/s", SIGNED, .label = "Peak rate between scrapes",
           .doc = "Highest rate of a counter between two scrapes."),
    METRIC(rollup_peak_rate, .extreme = DLAB_LARGEST, .unit = "1/s", SIGNED,
           .label = "Peak rate between roll-ups", .doc = "Highest rate of a counter between two roll-ups."),
    METRIC(encoded_bytes, .unit = "byte", AMOUNT, .label = "Compressed sample size",
           .doc = "Size of a scraped sample after Gorilla compression in chunks of 120."),
    METRIC(true_quantile, DLAB_MEASURED_TIME, .label = "True latency quantile",
           .doc = "Exact quantile of the time that users wait."),
    METRIC(classic_quantile, DLAB_MEASURED_TIME, .label = "Quantile of classic histograms",
           .doc = "Quantile of the merged classic histograms."),
    METRIC(native_quantile, DLAB_MEASURED_TIME, .label = "Quantile of native histograms",
           .doc = "Quantile of the merged native histograms."),
    METRIC(averaged_quantile, DLAB_MEASURED_TIME, .label = "Mean of server quantiles",
           .doc = "Mean of the exact quantiles of the servers."),
    METRIC(weighted_quantile, DLAB_MEASURED_TIME, .label = "Weighted mean of server quantiles",
           .doc = "Mean of these quantiles, weighted by requests."),
    METRIC(max_quantile, DLAB_MEASURED_TIME, .label = "Largest server quantile",
           .doc = "Largest of these quantiles."),
    METRIC(native_buckets, AMOUNT, .label = "Native histogram buckets",
           .doc = "Number of buckets that the merged native histogram uses."),
    DLAB_END,
};

static const dlab_field head_columns[] = {
    DLAB_FIELD(dlab_metric_store_head_row, time, .unit = "s", .max = INFINITY,
               .doc = "Time since the start."),
    DLAB_FIELD(dlab_metric_store_head_row, active_series, AMOUNT, .doc = "Stored series of living pods."),
    DLAB_FIELD(dlab_metric_store_head_row, dead_series, AMOUNT, .label = "Series of dead pods",
               .doc = "Series of dead pods that are still in memory."),
    DLAB_FIELD(dlab_metric_store_head_row, dropped_series, AMOUNT, .doc = "Series that the limit keeps out."),
    DLAB_FIELD(dlab_metric_store_head_row, memory, .unit = "byte", AMOUNT,
               .doc = "Memory of active and dead series."),
    DLAB_END,
};
static const dlab_field scraped_columns[] = {
    DLAB_FIELD(dlab_metric_store_scrape_row, server, .max = INFINITY, .doc = "Number of the server."),
    DLAB_FIELD(dlab_metric_store_scrape_row, time, .unit = "s", .max = INFINITY,
               .doc = "Time of the scrape."),
    DLAB_FIELD(dlab_metric_store_scrape_row, value, .max = INFINITY, .label = "Counter value",
               .doc = "Value of the counter."),
    DLAB_FIELD(dlab_metric_store_scrape_row, rate, .unit = "1/s", SIGNED, .label = "Rate on the dashboard",
               .doc = "rate() over the window that ends at this time."),
    DLAB_END,
};
const dlab_table dlab_metric_store_outputs[] = {
    { .name = "head",
      .doc = "The expected series in memory over time.",
      .columns = head_columns,
      .row_size = sizeof(dlab_metric_store_head_row),
      .series = true },
    { .name = "scraped",
      .doc = "Every sample of the counters.",
      .columns = scraped_columns,
      .row_size = sizeof(dlab_metric_store_scrape_row),
      .events = true },
    { .name = NULL },
};

const dlab_metric_store_label *dlab_metric_store_labels(const dlab_metric_store *p, const dlab_pool *pool,
                                                        size_t *count)
{
    static const dlab_metric_store_label usual[] = { { { "region" }, 10, true },
                                                     { { "service" }, 50, true },
                                                     { { "endpoint" }, 20, false },
                                                     { { "status" }, 6, false } };
    *count = p->labels.count > 0 ? p->labels.count : sizeof usual / sizeof usual[0];
    return p->labels.count > 0 ? DLAB_METRIC_STORE_ROWS(dlab_metric_store_label, pool, p->labels) : usual;
}

double dlab_metric_store_label_sets(const dlab_metric_store *p, const dlab_pool *pool, double *targets)
{
    size_t n;
    const dlab_metric_store_label *rows = dlab_metric_store_labels(p, pool, &n);
    double others = 1;
    *targets = 1;
    for (size_t i = 0; i < n; i++) *(rows[i].target ? targets : &others) *= (double)rows[i].values;
    return others * (p->pods > 0 ? (double)p->pods : *targets);
}

int dlab_metric_store_check(const dlab_metric_store *p, const dlab_pool *pool, dlab_error *err)
{
    double targets;
    const double sets = dlab_metric_store_label_sets(p, pool, &targets);
    if (sets > 1e19)
        return dlab_fail(err, DLAB_ERANGE, "labels and pods make %g combinations; at most 1e19 are possible",
                         sets);
    if (p->pods > 0 && (double)p->pods < targets)
        return dlab_fail(err, DLAB_EINVAL, "pods = %g is less than the %g combinations of the target labels",
                         (double)p->pods, targets);
    if (p->request_latencies.count == 0 && (p->slow_servers > p->servers || p->drifted_servers > p->servers))
        return dlab_fail(err, DLAB_EINVAL, "slow_servers and drifted_servers must be at most servers = %g",
                         (double)p->servers);
    if (p->scrape_jitter > p->scrape_interval / 2)
        return dlab_fail(err, DLAB_EINVAL,
                         "scrape_jitter = %g s must be at most half of scrape_interval = %g s",
                         p->scrape_jitter, p->scrape_interval);
    for (uint32_t i = 1; i < p->counter_samples.count; i++) {
        const dlab_metric_store_sample *at =
            DLAB_METRIC_STORE_ROWS(dlab_metric_store_sample, pool, p->counter_samples) + i;
        if (!(at->time - at[-1].time > 9e-4))
            return dlab_fail(
                err, DLAB_EINVAL,
                "the times of counter_samples must ascend by at least 1 ms: %.15g s is followed by %.15g s",
                at[-1].time, at->time);
    }
    return dlab_sketch_check(&(dlab_sketch_params){ .bounds = p->bounds }, pool, err);
}
