/* What does a metric cost, and what does it show? A store like Prometheus keeps one series for each
 * combination of labels that has occurred. It scrapes counters and histograms, and queries turn them into
 * rates and quantiles. The simulation knows the truth, so each answer can be scored.
 *
 * Series, memory and cost are expected values, which takes the same time for any number of series. Label sets
 * for the guards, scrapes and latencies are drawn one by one. metric_store.h lists the parts, and each names
 * its sources. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "models/observability/metric_store/metric_store.h"
#include "components/traffic/traffic.h"

#define BUGS(X)                                                                                      \
    X(NONE, "none", "The store as it should be.", NULL, NULL)                                        \
    X(RESET_IS_NEGATIVE_RATE, "reset_is_negative_rate",                                              \
      "rate() takes the fall of a restarted counter for negative growth.", "rate_not_negative",      \
      "reset_rate=0.002 jobs=100")                                                                   \
    X(HISTOGRAMS_AVERAGED, "histograms_averaged",                                                    \
      "The quantiles of the servers' histograms are averaged instead of adding their buckets.",      \
      "quantile_in_its_bucket", "slow_servers=1 jobs=5000 scrapes=10")                               \
    X(LABEL_VALUES_ADDED, "label_values_added",                                                      \
      "The guards identify a label set by the sum of its values, so a user label adds and does not " \
      "multiply.",                                                                                   \
      "theory.seen_label_sets", "users=1000 jobs=5000 scrapes=10")
DLAB_DEFINE_BUGS(BUGS);

#define INVARIANTS(X)                                   \
    X(RATE_NOT_NEGATIVE, "rate_not_negative")           \
    X(QUANTILE_IN_ITS_BUCKET, "quantile_in_its_bucket") \
    X(COMPRESSION_LOSSLESS, "compression_lossless")     \
    X(TOP_K_WITHIN_BOUND, "top_k_within_bound")
DLAB_DEFINE_INVARIANTS(INVARIANTS);

typedef struct params {
    dlab_metric_store store;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_metric_store_metrics store;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, store, dlab_metric_store_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, store, dlab_metric_store_metric_fields),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_metric_store_run r = { .p = &p->store,
                                .m = &m->store,
                                .ctx = ctx,
                                .ignores_resets = p->bug == BUG_RESET_IS_NEGATIVE_RATE,
                                .averages_histograms = p->bug == BUG_HISTOGRAMS_AVERAGED,
                                .adds_labels = p->bug == BUG_LABEL_VALUES_ADDED };
    if (dlab_metric_store_guards(&r) || dlab_metric_store_counters(&r) || dlab_metric_store_quantiles(&r) ||
        dlab_metric_store_head(&r))
        return ctx->err.code;
    if (r.negative_rate) dlab_break(&m->invariants, INVARIANT_RATE_NOT_NEGATIVE);
    if (r.outside_bucket) dlab_break(&m->invariants, INVARIANT_QUANTILE_IN_ITS_BUCKET);
    if (r.chunk_differs) dlab_break(&m->invariants, INVARIANT_COMPRESSION_LOSSLESS);
    if (r.count_outside_bound) dlab_break(&m->invariants, INVARIANT_TOP_K_WITHIN_BOUND);
    return DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_metric_store_check(&((const params *)params_)->store, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_metric_store *p = &((const params *)params_)->store;
    (void)pool;
    if (p->rollup > 0 && p->rollup <= p->scrape_interval)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "rollup",
                        "roll-ups save nothing unless rollup is longer than scrape_interval");
    if (p->counter_samples.count == 0 && p->scrapes > 2 && /* 2: the counters are not of interest */
        p->rate_window > (double)p->scrapes * p->scrape_interval)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "rate_window",
            "rate() has no result: rate_window is longer than all scrapes together; raise scrapes");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_metric_store *p = &((const params *)params_)->store;
    const double events = 240 + p->duration * (p->rollout_rate + 1 / p->block_duration);
    (void)pool;
    return 0.55 * (double)p->jobs + 2.25 * (double)(p->servers * p->scrapes) +
           events * (p->zipf > 0 ? 40 : 1);
}

static const char *const theory_columns[] = { "seen_label_sets", "shown_rate", "true_quantile",
                                              "averaged_quantile", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_metric_store *p = &((const params *)params_)->store;
    const dlab_traffic traffic = { .jobs = p->jobs,
                                   .arrival_rate = 100,
                                   .service = p->service,
                                   .servers = p->servers,
                                   .slow_servers = p->slow_servers,
                                   .slow_factor = p->slow_factor,
                                   .stalls = 1,
                                   .clients = 1 };
    const bool steady = p->counter_samples.count == 0 && p->reset_rate == 0 && p->scrape_loss == 0 &&
                        p->scrape_jitter == 0 && p->burst_factor == 1 &&
                        p->rate_window >= 2 * p->scrape_interval &&
                        p->rate_window <= (double)p->scrapes * p->scrape_interval && p->counter_rate >= 0.01;
    const bool even = p->request_latencies.count == 0 && p->load_zipf == 0;
    dlab_assume(ctx, steady, "shown_rate",
                "a steady generated counter without resets, lost or late scrapes, and a rate_window between "
                "two scrapes and the whole run");
    dlab_assume(ctx, even, "true_quantile averaged_quantile", "generated latencies and load_zipf = 0");
    values[0] = dlab_metric_store_occupancy(p, ctx);
    values[1] = steady ? p->counter_rate : NAN;
    values[2] = even ? dlab_traffic_quantile(&traffic, p->quantile, DLAB_AGGREGATE_MERGE, ctx) : NAN;
    values[3] = even ? dlab_traffic_quantile(&traffic, p->quantile, DLAB_AGGREGATE_AVERAGE, ctx) : NAN;
    return ctx->err.code;
}

static const dlab_when varying[] = {
    DLAB_WHEN_NEVER("active_series series_bound"),
    DLAB_WHEN("head_series dropped_series memory time_to_full ingest_rate query_time rollup_query_time",
              "metric_type = native"),
    DLAB_WHEN("disk_bytes monthly_cost", "metric_type = native or not bytes_per_sample"),
    DLAB_WHEN("rate_missing", "scrape_loss or scrape_jitter or rate_window < 3*scrape_interval"),
    DLAB_WHEN_END,
};

const dlab_model dlab_observability_metric_store = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "observability.metric_store",
    .results_version = 1,
    .headline = "x=users:1:10000 y=memory by=metric_type:counter|classic jobs=100 scrapes=10 reps=2",
    .essentials = "users labels metric_type rollout_rate scrape_interval retention",
    .varying = varying,
    .title = "A store of metrics: cardinality, cost, rates and quantiles",
    .doc = "Labels multiply into series, roll-outs leave dead series in memory, and a limit drops new ones. "
           "Counters are scraped, compressed and read by rate() as in Prometheus. Histograms are merged and "
           "quantiles averaged beside the exact quantile. HyperLogLog and Space-Saving guard against too "
           "many label values.",
    .leaves_out = "labels that depend on each other, gradual roll-outs, the index on disk, and the "
                  "compression of native histograms",
    .rules = DLAB_RULES({ .text = "Series, memory and cost are expected values, not draws." },
                        { .text = "A series exists only once its combination of labels has occurred." },
                        { .text = "The memory of a series does not depend on the length of its labels." }),
    .source = "Prometheus 3, promql/functions.go and tsdb/head.go; Pelkonen et al. (PVLDB 8(12), 2015); "
              "Flajolet et al. (AofA 2007); Ertl (arXiv 1702.01284, 2017); Metwally et al. (ICDT 2005)",
    .outputs = dlab_metric_store_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .failures = "violations dropped_series rate_missing",
    .course = "head.dropped_series|active_series head.memory",
    .shared_words = DLAB_SHARED_WORDS(DLAB_ALIAS("nodes", "servers")),
};
