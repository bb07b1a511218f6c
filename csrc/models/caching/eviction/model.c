/* How many requests does a cache of this size answer, and how much does its eviction policy matter? One cache
 * sees a stream of requests, drawn or supplied.
 *
 * An entry expires `ttl` after it was stored.
 *
 * The policies are described in components/cache_policy/cache_policy.h. One more is a baseline: `popular`
 * stores only the most popular keys, which it knows in advance, and never evicts. That is the limit of LFU
 * with a perfect memory, and for independent requests the best that is possible without knowing their
 * order. And `noeviction`, Redis's default, stores a key only if there is room once expired entries are
 * gone. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "engine/frame/load_changes.h"
#include "engine/base/counts.h"
#include "models/caching/eviction/internal.h"

#define BUGS(X)                                                                                    \
    X(NONE, "none", "The cache as it should be.", NULL, NULL)                                      \
    X(HIT_DOES_NOT_PROMOTE, "hit_does_not_promote",                                                \
      "A hit does not move its key to the front, so LRU behaves like FIFO.", "theory.hit_ratio",   \
      "keys=1000 capacity=100 request_count=20000 reps=10")                                        \
    X(TTL_FROM_LAST_READ, "ttl_from_last_read",                                                    \
      "Every hit restarts the time to live, so popular entries never expire.", "theory.hit_ratio", \
      "keys=1000 ttl=0.2 request_count=20000 reps=10")

DLAB_DEFINE_BUGS(BUGS);

#define POLICIES(X)          \
    DLAB_EVICTIONS(X)        \
    X(DLAB_EVICT_MIN, "min") \
    X(POPULAR, "popular") X(DLAB_EVICT_SAMPLED_LFU, "sampled_lfu") X(NO_EVICTION, "noeviction")

typedef dlab_eviction_params params;
typedef dlab_eviction_metrics metrics;
typedef dlab_curve_row curve_row;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, policy, .is_assumption = true, .choices = DLAB_NAMES(POLICIES),
               DLAB_DECIDES(dlab_eviction_decision), .group = "Cache", .label = "Eviction policy",
               .on = "sampled_lru",
               .doc =
                   "Which key is evicted. Two policies are yardsticks: min knows all future requests, and "
                   "popular stores only the most popular keys. Three are Redis's: sampled_lru, whose clock "
                   "ticks once a second, sampled_lfu, and noeviction, which drops only expired entries."),
    DLAB_FIELD(params, capacity, .dflt = 1000, .min = 1, .max = 1e10, .low = 10, .high = 1e4,
               .log_scale = true, .when = "not memory", .label = "Cache capacity in keys",
               .doc = "Number of keys that the cache holds."),
    DLAB_FIELD(params, memory, .unit = "byte", DLAB_NO_LIMIT, .min = 1, .max = 1e15, .low = 1e5, .high = 1e9,
               .log_scale = true, .when = "object_size or requests.size", .label = "Cache memory",
               .doc = "Bytes that the cache holds, for objects with sizes."),
    DLAB_FIELD(params, ttl, .unit = "s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1e-6, .max = 1e9,
               .low = 0.1, .high = 100, .log_scale = true,
               .doc = "Time to live: an entry expires this long after it was stored."),
    DLAB_FIELD(params, lru_samples, .dflt = DLAB_CACHE_SAMPLES, .min = 1, .max = 64, .low = 1, .high = 10,
               .when = "policy = sampled_lru|sampled_lfu", .label = "Keys sampled per eviction",
               .doc = "Random keys examined for each eviction."),
    DLAB_GROUP(params, demand, dlab_demand_fields),
    DLAB_FIELD(params, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc = "Crashes of the cache, which is node 0. All requests miss until it restarts, empty."),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, lfu_log_factor, .dflt = DLAB_CACHE_LOG_FACTOR, .min = 0, .max = 1e10, .low = 0,
               .high = 100, .group = "Sampled LFU", .when = "policy = sampled_lfu",
               .doc =
                   "A key's counter starts at 5. At 5 + n, it takes n * lfu_log_factor + 1 hits on average "
                   "to raise it."),
    DLAB_FIELD(params, lfu_decay_time, .unit = "s", DLAB_OFF(0), .dflt = DLAB_CACHE_DECAY_TIME, .min = 60,
               .max = 1e12, .low = 60, .high = 3600, .log_scale = true, .when = "policy = sampled_lfu",
               .doc = "Idle time for which a key's counter falls by one, by a clock that ticks once a "
                      "minute. None: counters do not decay."),
    DLAB_FIELD(params, expiry_interval, .unit = "s", DLAB_OFF(0), .min = 1e-3, .max = 1e9, .low = 0.01,
               .high = 1, .log_scale = true, .group = "Expiry",
               .when = "ttl and policy = random|sampled_lru|sampled_lfu",
               .doc = "Time between searches for expired entries. As in Redis, a search examines 20 keys at "
                      "a time until at most 2 of them have expired. None: entries stay until they are "
                      "requested or evicted."),
    DLAB_DURATION_FIELD(params, "request_count", .group = "Requests", .low = 10, .high = 1000),
    DLAB_WARMUP_FIELD(params, .high = 5),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, hit_ratio, .max = 1, .doc = "Share of the requests that the cache answers."),
    DLAB_FIELD(metrics, miss_ratio, .max = 1, .doc = "Share of the requests that go to the origin."),
    DLAB_FIELD(metrics, byte_hit_ratio, .max = 1,
               .doc = "Share of the requested bytes that the cache delivers; hit_ratio without sizes."),
    DLAB_FIELD(metrics, origin_rate, DLAB_MEASURED_RATE, .label = "Load on the origin",
               .doc = "Requests per second that go to the origin."),
    DLAB_FIELD(metrics, misses, DLAB_COUNTED, .doc = "Number of requests that go to the origin."),
    DLAB_FIELD(metrics, cold_misses, DLAB_COUNTED, .doc = "Misses that are the first request for their key."),
    DLAB_FIELD(metrics, expired, DLAB_COUNTED, .label = "Misses on expired entries",
               .doc = "Misses that found an expired entry."),
    DLAB_FIELD(metrics, evictions, DLAB_COUNTED, .doc = "Number of entries removed to make room."),
    DLAB_FIELD(metrics, eviction_rate, DLAB_MEASURED_RATE, .doc = "Evictions per second: the cache's churn."),
    DLAB_FIELD(metrics, eviction_age, .max = INFINITY, .may_be_nan = true,
               .label = "Mean eviction age in requests",
               .doc = "Mean number of requests between the last request for a key and its eviction."),
    DLAB_FIELD(metrics, evicted_unused, DLAB_MEASURED_SHARE, .label = "Entries evicted without a hit",
               .doc = "Share of the evicted entries that never had a hit."),
    DLAB_END,
};

static const dlab_field curve_columns[] = {
    DLAB_FIELD(curve_row, capacity, .max = INFINITY, .label = "Cache capacity",
               .doc = "Keys, or bytes if memory is set. A row holds up to the capacity of the next one."),
    DLAB_FIELD(curve_row, miss_ratio, .max = 1, .doc = "Share of the requests that miss."),
    DLAB_FIELD(curve_row, byte_miss_ratio, .max = 1, .doc = "Share of the requested bytes that miss."),
    DLAB_END,
};
static const dlab_field windows_columns[] = {
    DLAB_FIELD(windows_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the window."),
    DLAB_FIELD(windows_row, hit_ratio, .max = 1, .doc = "Share of its requests that the cache answers."),
    DLAB_END,
};
static const dlab_field stream_columns[] = {
    DLAB_FIELD(stream_row, request, .max = INFINITY, .doc = "Number of the request."),
    DLAB_FIELD(stream_row, key, .max = INFINITY, .doc = "Its key, numbered from 0."),
    DLAB_FIELD(stream_row, size, .unit = "byte", .max = INFINITY, .doc = "Size of the key; 1 without sizes."),
    DLAB_FIELD(stream_row, hit, .doc = "Whether the cache answered it."),
    DLAB_END,
};
static const dlab_table output_tables[] = {
    DLAB_ROWS(curve, "The miss ratios of LRU without expiry or faults for all capacities, from one pass."),
    { .name = "windows",
      .doc = "The hit ratio over time, in 200 windows of equally many requests, including the warm-up.",
      .columns = windows_columns,
      .row_size = sizeof(windows_row),
      .series = true },
    DLAB_EVENT_ROWS(stream, "Every request, including the warm-up."),
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_eviction_bugs planted = { .hit_does_not_promote = p->bug == BUG_HIT_DOES_NOT_PROMOTE,
                                         .ttl_from_last_read = p->bug == BUG_TTL_FROM_LAST_READ };
    return dlab_eviction_run(p, planted, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (p->memory > 0 && !dlab_demand_has_sizes(&p->demand, pool))
        return dlab_fail(err, DLAB_EINVAL,
                         "memory needs sizes: set object_size, or give requests with sizes");
    return dlab_faults_check_plan(p->faults, 1, pool, err) ? err->code
                                                           : dlab_demand_check(&p->demand, pool, err);
}

static const double FILL_REQUESTS_MAX = 1e9;

/* Has a warm-up of so many drawn requests filled the cache, or outlasted the first entries? */
static bool is_filled_by(const params *p, const dlab_pool *pool, double warmup)
{
    const dlab_demand_params *d = &p->demand;
    const double capacity =
        p->memory > 0 ? p->memory / dlab_distribution_mean(&d->object_size, pool) : (double)p->capacity;
    if (p->policy == POPULAR && !isfinite(p->ttl)) return true;
    return warmup >= p->ttl * d->arrival_rate ||
           warmup * d->scan_fraction +
                   dlab_eviction_expect_distinct(d->keys, d->zipf, warmup * (1 - d->scan_fraction)) >=
               0.99 * fmin(capacity, (double)d->keys);
}

static bool is_warm(const params *p, const dlab_pool *pool)
{
    return is_filled_by(p, pool, dlab_demand_warmup(&p->demand));
}

/* Without any warm-up, does the filling take more than a twentieth of the run? */
static bool is_measured_cold(const params *p, const dlab_pool *pool)
{
    params early = *p;
    early.demand.warmup_fraction = 0.05;
    return p->demand.warmup_fraction == 0 && !is_warm(&early, pool);
}

static dlab_time_scales time_scales(const void *params_, const dlab_pool *pool)
{
    /* The first number of requests that fills the cache, to within a twentieth. */
    const params *p = params_;
    const dlab_demand_params *d = &p->demand;
    if (d->requests.count > 0 || is_warm(p, pool)) return (dlab_time_scales){ 0 };
    double requests = fmax(1, dlab_demand_warmup(d));
    while (requests < FILL_REQUESTS_MAX && !is_filled_by(p, pool, requests)) requests *= 1.05;
    return (dlab_time_scales){ .start_up = requests / d->arrival_rate };
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    const dlab_demand_params *d = &p->demand;
    if (d->requests.count == 0 && d->scan_fraction > 0 &&
        (double)d->scan_length > dlab_count_times((double)d->request_count, d->scan_fraction))
        dlab_warn_about(to, DLAB_WARNING_SETTING, "scan_length",
                        "the run ends before its first scan does: lower scan_length or raise request_count");
    if (p->policy == DLAB_EVICT_MIN && (p->memory > 0 || isfinite(p->ttl)))
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "policy",
            "with memory or ttl, policy = min is not an upper bound: it ignores sizes and expiry");
    if (d->requests.count == 0 && d->warmup_fraction != 0 && !is_warm(p, pool))
        dlab_warn_about(
            to, DLAB_WARNING_UNSETTLED, "request_count",
            "the cache is still filling after the warm-up, so the hit ratio is below that of the steady "
            "state: raise %s",
            p->duration > 0 ? "duration" : "request_count");
}

static dlab_measured_time measured(const void *params_, const dlab_pool *pool)
{
    const dlab_demand_params *d = &((const params *)params_)->demand;
    return (dlab_measured_time){ dlab_demand_expected_time(d, pool, dlab_demand_warmup(d)),
                                 dlab_demand_expected_time(d, pool, dlab_demand_count(d) - 1),
                                 "warmup_fraction" };
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_demand_params *d = &((const params *)params_)->demand;
    (void)pool;
    return 256 + dlab_demand_count(d) * (d->requests.count > 0 ? 1.4 : 0.5);
}

static const char *const theory_columns[] = { "hit_ratio", "miss_ratio", "eviction_age", NULL };

static dlab_eviction_theory closed_forms(const params *p, dlab_ctx *ctx)
{
    const dlab_demand_params *d = &p->demand;
    const bool lru = p->policy == DLAB_EVICT_LRU, expires = isfinite(p->ttl);
    const double ttl = p->ttl * d->arrival_rate;
    dlab_eviction_theory theory = { NAN, NAN };
    if (dlab_policy_is_own(p->policy)) {
        dlab_explain_nan(ctx, NULL, "a built-in policy");
        return theory;
    }
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults") ||
        !dlab_assume(ctx, d->requests.count == 0 && d->scan_fraction == 0, NULL,
                     "independent requests: no recorded requests, and scan_fraction = 0") ||
        !dlab_assume(ctx, p->memory == 0, NULL, "a capacity in entries, not a limit on memory") ||
        !dlab_assume(ctx, !is_measured_cold(p, ctx->pool), NULL,
                     "a cache that is warm: warmup_fraction above 0, or a larger request_count"))
        return theory;
    dlab_explain_nan(ctx, "eviction_age", "policy = lru, and more keys than 12 and than the capacity");
    dlab_explain_nan(ctx, "hit_ratio miss_ratio",
                     expires ? "with a ttl that all keys fit, or that entries expire before LRU evicts them "
                               "(among more than 12 keys)"
                             : "the policy lru, fifo, random or popular, or that all keys fit");
    if (p->capacity >= d->keys)
        theory.hit_ratio = expires ? dlab_eviction_expect_expiry(d->keys, d->zipf, ttl) : 1;
    else if (p->policy == POPULAR && !expires)
        theory.hit_ratio = dlab_eviction_expect_top(d->keys, d->zipf, p->capacity);
    else if (lru || (!expires && (p->policy == DLAB_EVICT_FIFO || p->policy == DLAB_EVICT_RANDOM)))
        theory = dlab_eviction_expect(d->keys, d->zipf, p->capacity, lru);
    /* Entries that expire before LRU would evict them behave as in an unlimited cache. */
    if (expires && p->capacity < d->keys)
        theory.hit_ratio = ttl <= theory.lifetime ? dlab_eviction_expect_expiry(d->keys, d->zipf, ttl) : NAN;
    if (!lru) theory.lifetime = NAN;
    return theory;
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_eviction_theory exact = closed_forms(params_, ctx);
    values[0] = exact.hit_ratio;
    values[1] = 1 - exact.hit_ratio;
    values[2] = exact.lifetime;
    return dlab_step(ctx, 1000);
}

static double count_drawn_requests(const params *p, const dlab_pool *pool, double seconds, dlab_error *err)
{
    if (p->demand.requests.count > 0)
        (void)dlab_fail(err, DLAB_EINVAL,
                        "your own requests are replayed whole; use warmup_fraction to leave some out");
    return dlab_load_unchanged_time(p->faults, pool, seconds) * p->demand.arrival_rate;
}

static double count_requests(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return count_drawn_requests(p, pool, p->duration, err);
}

static double find_warmup_share(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return count_drawn_requests(p, pool, p->warmup, err) / (double)p->demand.request_count;
}

const dlab_model dlab_caching_eviction = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "caching.eviction",
    .headline =
        "x=capacity:30:3000 y=hit_ratio by=policy:fifo|lru|s3_fifo|min keys=10000 request_count=50000 reps=3",
    .essentials = "capacity policy keys zipf ttl scan_fraction",
    .varying = DLAB_WHENS(DLAB_WHEN("expired", "ttl")),
    .title = "Cache size, eviction policy and hit ratio",
    .doc = "One cache sees requests with Zipf popularity and scans, or your own, and evicts by LRU, FIFO, "
           "CLOCK, LFU, SIEVE, S3-FIFO, at random, by samples as Redis does, or with Belady's knowledge of "
           "the future. Objects can have sizes and expire. One pass gives the miss ratios of LRU for all "
           "capacities. The closed forms of LRU, FIFO and random eviction are approximations (Che) for more "
           "than 12 keys.",
    .leaves_out = "writes, the time that a miss takes, and memory lost to metadata and fragmentation",
    .rules = DLAB_RULES(
        { .text = "Requests are independent apart from scans: a key's popularity never changes.",
          .when = "not requests" },
        { .text = "The cache starts empty, and a miss stores its key at once if the policy admits it." },
        { .text = "An expired entry keeps its space until it is requested, evicted or found by a search.",
          .when = "ttl" },
        { .text = "A key always has the same size.", .when = "object_size" }),
    .source = "Belady (IBM Systems Journal 5(2), 1966); Mattson et al. (IBM Systems Journal 9(2), 1970); Che "
              "et al. (IEEE JSAC 20(7), 2002); Yang et al. (SOSP 2023); Zhang et al. (NSDI 2024)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .measured = measured,
    .time_scales = time_scales,
    .steps = steps,
    .course = "windows.hit_ratio",
    .results_version = 1,
    .shared_words = DLAB_SHARED_WORDS(
        DLAB_STORED_WORD("duration", "request_count", "duration * arrival_rate", .compute = count_requests),
        DLAB_STORED_WORD("warmup", "warmup_fraction", "warmup * arrival_rate / request_count",
                         .compute = find_warmup_share)),
    .load = { .rates = "arrival_rate", .when = "not requests", .length = "request_count" },
};
