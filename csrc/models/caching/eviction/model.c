/* How many requests does a cache of this size answer, and how much does its eviction policy matter? One cache
 * starts empty and sees a stream of requests, drawn or supplied. A miss stores the key at once.
 *
 * Assumptions: drawn requests are independent of each other, apart from scans. A key has one size. An entry
 * expires `ttl` after it was stored, but keeps its room until it is requested or evicted.
 *
 * The policies are described in components/cache_policy/cache_policy.h. One more is a yardstick: `popular`
 * stores only the most popular keys, which it knows in advance, and never evicts. That is the limit of LFU
 * with a perfect memory, and for independent requests the best that is possible without knowing their
 * order. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "models/caching/eviction/eviction.h"
#include "components/cache_policy/cache_policy.h"

#define BUGS(X)                                                                                    \
    X(NONE, "none", "The cache as it should be.", NULL, NULL)                                      \
    X(HIT_DOES_NOT_PROMOTE, "hit_does_not_promote",                                                \
      "A hit does not move its key to the front, so LRU behaves like FIFO.", "theory.hit_ratio",   \
      "keys=1000 capacity=100 request_count=20000 reps=10")                                        \
    X(TTL_FROM_LAST_READ, "ttl_from_last_read",                                                    \
      "Every hit restarts the time to live, so popular entries never expire.", "theory.hit_ratio", \
      "keys=1000 ttl=0.2 request_count=20000 reps=10")

DLAB_DEFINE_BUGS(BUGS);

#define POLICIES(X) DLAB_EVICTIONS(X) X(DLAB_EVICT_MIN, "min") X(POPULAR, "popular")
enum { POPULAR = DLAB_EVICT_MIN + 1 };
enum { CAPACITY = 1000, WINDOWS = 200 };
enum { AHEAD = 12 }; /* requests by which the processor is asked to load an entry early */
enum { CURVE, WINDOW, STREAM };

typedef struct params {
    int32_t policy;
    int64_t capacity;
    double memory, ttl;
    int64_t lru_samples;
    dlab_demand_params demand;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio hit_ratio, miss_ratio, byte_hit_ratio, origin_rate;
    int64_t misses, cold_misses, expired, evictions;
    dlab_ratio eviction_rate, eviction_age, evicted_unused;
} metrics;

typedef dlab_curve_row curve_row;

typedef struct windows_row {
    double time, hit_ratio;
} windows_row;

typedef struct stream_row {
    int64_t request, key, size;
    bool hit;
} stream_row;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, policy, .choices = DLAB_NAMES(POLICIES), .group = "Cache",
               .doc = "Which key is evicted. Two policies are yardsticks: min knows all future requests, and "
                      "popular stores only the most popular keys."),
    DLAB_FIELD(params, capacity, .dflt = CAPACITY, .min = 1, .max = 1e10, .low = 10, .high = 1e4,
               .log_scale = true, .doc = "Number of keys that the cache holds, unless memory is set."),
    DLAB_FIELD(params, memory, .unit = "byte", DLAB_OFF(0), .min = 1, .max = 1e15, .low = 1e5, .high = 1e9,
               .log_scale = true, .doc = "Bytes that the cache holds, for objects with sizes."),
    DLAB_FIELD(params, ttl, .unit = "s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1e-6, .max = 1e9,
               .low = 0.1, .high = 100, .log_scale = true,
               .doc = "Time to live: an entry expires this long after it was stored."),
    DLAB_FIELD(params, lru_samples, .dflt = DLAB_CACHE_SAMPLES, .min = 1, .max = 64, .low = 1, .high = 10,
               .doc = "Random keys examined for each eviction (policy=sampled_lru)."),
    DLAB_GROUP(params, demand, dlab_demand_fields),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, hit_ratio, .max = 1, .doc = "Share of the requests that the cache answers."),
    DLAB_FIELD(metrics, miss_ratio, .max = 1, .doc = "Share of the requests that go to the origin."),
    DLAB_FIELD(metrics, byte_hit_ratio, .max = 1,
               .doc = "Share of the requested bytes that the cache delivers; hit_ratio without sizes."),
    DLAB_FIELD(metrics, origin_rate, DLAB_MEASURED_RATE, .doc = "Requests per second that go to the origin."),
    DLAB_FIELD(metrics, misses, DLAB_COUNTED, .doc = "Number of requests that go to the origin."),
    DLAB_FIELD(metrics, cold_misses, DLAB_COUNTED, .doc = "Misses that are the first request for their key."),
    DLAB_FIELD(metrics, expired, DLAB_COUNTED, .doc = "Misses that found an expired entry."),
    DLAB_FIELD(metrics, evictions, DLAB_COUNTED, .doc = "Number of entries removed to make room."),
    DLAB_FIELD(metrics, eviction_rate, DLAB_MEASURED_RATE, .doc = "Evictions per second: the cache's churn."),
    DLAB_FIELD(metrics, eviction_age, .max = INFINITY, .may_be_nan = true,
               .doc = "Mean number of requests between the last request for a key and its eviction."),
    DLAB_FIELD(metrics, evicted_unused, DLAB_MEASURED_SHARE,
               .doc = "Share of the evicted entries that never had a hit."),
    DLAB_END,
};

static const dlab_field curve_columns[] = {
    DLAB_FIELD(curve_row, capacity, .max = INFINITY,
               .doc = "Keys, or bytes if memory is set. A row holds up to the capacity of the next one."),
    DLAB_FIELD(curve_row, miss_ratio, .max = 1, .doc = "Share of the requests that miss."),
    DLAB_FIELD(curve_row, byte_miss_ratio, .max = 1, .doc = "Share of the requested bytes that miss."),
    DLAB_END,
};
static const dlab_field windows_columns[] = {
    DLAB_FIELD(windows_row, time, .unit = "s", .max = INFINITY, .doc = "Start of the window."),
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
    DLAB_ROWS(curve, "The miss ratios of LRU without expiry for all capacities, from one pass."),
    { .name = "windows",
      .doc = "The hit ratio over time, in 200 windows of equally many requests, including the warm-up.",
      .columns = windows_columns,
      .row_size = sizeof(windows_row),
      .series = true },
    DLAB_ROWS(stream, "Every request, including the warm-up."),
    { .name = NULL },
};

typedef struct replay {
    dlab_demand demand;
    dlab_cache cache;
    const uint32_t *next_use; /* min */
    const bool *admitted;     /* popular */
    double *expires;          /* ttl */
    struct tally {
        int64_t hits, bytes, hit_bytes, cold, expired, evictions, ages, unused;
    } tally;
} replay;

static void note_eviction(void *user, uint32_t key)
{
    replay *r = user;
    r->tally.evictions++;
    r->tally.ages += (uint32_t)r->cache.ticks - r->cache.entries[key].used;
    r->tally.unused += !r->cache.entries[key].was_hit;
}

static int ascending(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) - (*(const uint64_t *)a < *(const uint64_t *)b);
}

/* The most popular keys that fit: by the law if the cache counts its keys, else by their requests. */
static const bool *most_popular(const params *p, const replay *r, dlab_ctx *ctx)
{
    const dlab_demand *d = &r->demand;
    bool *admitted = dlab_alloc(ctx, d->keys, sizeof *admitted);
    int64_t capacity = r->cache.capacity;
    if (p->demand.requests.count == 0 && p->memory == 0 && p->demand.scan_keys == 0) {
        for (uint32_t k = 0; dlab_goes_on(ctx, k, d->keys); k++)
            admitted[k] = (d->rank != NULL ? d->rank[k] : k) < capacity;
        return admitted;
    }
    uint64_t *order = dlab_alloc(ctx, d->keys, sizeof *order); /* requests for other keys, then the key */
    for (uint32_t k = 0; dlab_goes_on(ctx, k, d->keys); k++) order[k] = (uint64_t)d->count << 32 | k;
    for (uint32_t i = 0; dlab_goes_on(ctx, i, d->count); i++) order[d->key[i]] -= UINT64_C(1) << 32;
    if (ctx->err.code == DLAB_OK) qsort(order, d->keys, sizeof *order, ascending);
    for (uint32_t k = 0; dlab_goes_on(ctx, k, d->keys); k++) {
        const uint32_t key = (uint32_t)order[k];
        const int64_t size = p->memory > 0 ? d->size[key] : 1;
        admitted[key] = size <= capacity;
        if (admitted[key]) capacity -= size;
    }
    return admitted;
}

static int open_replay(const params *p, replay *r, dlab_ctx *ctx)
{
    const bool like_fifo =
        p->policy == POPULAR || (p->policy == DLAB_EVICT_LRU && p->bug == BUG_HIT_DOES_NOT_PROMOTE);
    if (dlab_demand_open(&r->demand, &p->demand, isfinite(p->ttl), ctx)) return ctx->err.code;
    r->cache = (dlab_cache){ .policy = like_fifo ? DLAB_EVICT_FIFO : p->policy,
                             .keys = r->demand.keys,
                             .capacity = p->memory > 0 ? (int64_t)p->memory : p->capacity,
                             .sizes = p->memory > 0 ? r->demand.size : NULL,
                             .samples = (int)p->lru_samples,
                             .evicted = note_eviction,
                             .user = r };
    if (p->policy == DLAB_EVICT_MIN) r->next_use = dlab_demand_next_uses(&r->demand, ctx);
    if (p->policy == POPULAR) r->admitted = most_popular(p, r, ctx);
    if (isfinite(p->ttl)) r->expires = dlab_alloc(ctx, r->demand.keys, sizeof *r->expires);
    if (ctx->err.code || dlab_cache_open(&r->cache, 0, ctx)) return ctx->err.code;
    /* A yardstick for drawn requests is in its steady state from the start. */
    const bool preloaded = r->admitted != NULL && p->demand.requests.count == 0 && r->expires == NULL;
    for (uint32_t k = 0; preloaded && dlab_goes_on(ctx, k, r->demand.keys); k++)
        if (r->admitted[k]) dlab_cache_insert(&r->cache, k);
    return ctx->err.code;
}

/* Serve request i; true for a hit. */
static inline bool serve(const params *p, replay *r, uint32_t i)
{
    const uint32_t key = r->demand.key[i];
    bool hit = dlab_cache_has(&r->cache, key);
    if (r->next_use != NULL) r->cache.next_use = r->next_use[i];
    if (r->expires != NULL) {
        const double now = dlab_demand_time(&r->demand, i);
        if (hit && now >= r->expires[key]) {
            dlab_cache_remove(&r->cache, key);
            r->tally.expired++;
            hit = false;
        }
        if (!hit || p->bug == BUG_TTL_FROM_LAST_READ) r->expires[key] = now + p->ttl;
    }
    if (hit) dlab_cache_touch(&r->cache, key);
    else if (r->admitted == NULL || r->admitted[key]) dlab_cache_insert(&r->cache, key);
    return hit;
}

/* The keys that are neither cached at the start nor requested in the warm-up, but later. */
static int64_t count_cold(const replay *r, dlab_ctx *ctx)
{
    const dlab_demand d = r->demand;
    bool *seen = dlab_alloc(ctx, d.keys, sizeof *seen);
    int64_t cold = 0;
    for (uint32_t k = 0; r->cache.count > 0 && dlab_goes_on(ctx, k, d.keys); k++)
        seen[k] = dlab_cache_has(&r->cache, k);
    for (uint32_t i = 0; dlab_goes_on(ctx, i, d.count); i++) {
        cold += !seen[d.key[i]] & (i >= d.warmup);
        seen[d.key[i]] = true;
    }
    return cold;
}

static int serve_all(const params *p, replay *r, dlab_ctx *ctx)
{
    const dlab_demand *d = &r->demand;
    const uint32_t window = (d->count + WINDOWS - 1) / WINDOWS;
    uint32_t start = 0, hits = 0;
    const int64_t cold = count_cold(r, ctx);
    for (uint32_t i = 0; dlab_goes_on(ctx, i, d->count); i++) {
        if (i == d->warmup) r->tally = (struct tally){ .cold = cold };
        if (i + AHEAD < d->count) __builtin_prefetch(&r->cache.entries[d->key[i + AHEAD]]);
        const uint32_t key = d->key[i];
        const int64_t size = d->size != NULL ? d->size[key] : 1;
        const bool hit = serve(p, r, i);
        r->tally.hits += hit;
        r->tally.bytes += size;
        r->tally.hit_bytes += hit * size;
        if (ctx->wanted == 0) continue;
        if (dlab_emit(ctx, STREAM, &(stream_row){ i, key, size, hit })) break;
        hits += hit;
        if (i + 1 - start < window && i + 1 < d->count) continue;
        const windows_row row = { dlab_demand_time(d, start), (double)hits / (i + 1 - start) };
        if (dlab_emit(ctx, WINDOW, &row)) break;
        start = i + 1;
        hits = 0;
    }
    return ctx->err.code;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    replay r = { 0 };
    if (open_replay(p, &r, ctx) || serve_all(p, &r, ctx)) return ctx->err.code;
    const dlab_demand *d = &r.demand;
    const struct tally *t = &r.tally;
    const double count = d->count - d->warmup, hits = (double)t->hits, evictions = (double)t->evictions;
    const double span = dlab_demand_time(d, d->count - 1) - dlab_demand_time(d, d->warmup);
    const double per_span = span > 0 ? (count - 1) / count : 0; /* n requests have n - 1 gaps */
    *(metrics *)metrics_ = (metrics){ .hit_ratio = { hits, count },
                                      .miss_ratio = { count - hits, count },
                                      .byte_hit_ratio = { (double)t->hit_bytes, (double)t->bytes },
                                      .origin_rate = { (count - hits) * per_span, span },
                                      .misses = d->count - d->warmup - t->hits,
                                      .cold_misses = t->cold,
                                      .expired = t->expired,
                                      .evictions = t->evictions,
                                      .eviction_rate = { evictions * per_span, span },
                                      .eviction_age = { (double)t->ages, evictions },
                                      .evicted_unused = { (double)t->unused, evictions } };
    return dlab_wants(ctx, CURVE) ? dlab_stack_curve(d, p->memory > 0, CURVE, ctx) : DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (p->memory > 0 && !dlab_demand_has_sizes(&p->demand, pool))
        return dlab_fail(err, DLAB_EINVAL,
                         "memory needs sizes: set object_size, or give requests with sizes");
    return dlab_demand_check(&p->demand, pool, err);
}

/* Has the warm-up of drawn requests filled the cache, or outlasted the first entries? */
static bool is_warm(const params *p, const dlab_pool *pool)
{
    const dlab_demand_params *d = &p->demand;
    const double warmup = dlab_demand_warmup(d);
    const double capacity =
        p->memory > 0 ? p->memory / dlab_distribution_mean(&d->object_size, pool) : (double)p->capacity;
    if (p->policy == POPULAR && !isfinite(p->ttl)) return true;
    return warmup >= p->ttl * d->arrival_rate ||
           warmup * d->scan_fraction +
                   dlab_cache_expect_distinct(d->keys, d->zipf, warmup * (1 - d->scan_fraction)) >=
               0.99 * fmin(capacity, (double)d->keys);
}

/* Without any warm-up, does the filling take more than a twentieth of the run? */
static bool is_measured_cold(const params *p, const dlab_pool *pool)
{
    params early = *p;
    early.demand.warmup_fraction = 0.05;
    return p->demand.warmup_fraction == 0 && !is_warm(&early, pool);
}

static bool is_default(const params *p, const char *name)
{
    const dlab_field *f = dlab_demand_fields;
    while (strcmp(f->name, name) != 0) f++;
    return dlab_field_number(f, &p->demand) == f->dflt;
}

static const char *remark(const params *p, const dlab_pool *pool)
{
    const dlab_demand_params *d = &p->demand;
    if (p->memory > 0 && p->capacity != CAPACITY) return "capacity has no effect if memory is set";
    if (p->policy != DLAB_EVICT_SAMPLED_LRU && p->lru_samples != DLAB_CACHE_SAMPLES)
        return "lru_samples has no effect unless policy = sampled_lru";
    if (d->scan_fraction == 0 && !(is_default(p, "scan_length") && d->scan_keys == 0))
        return "scan_length and scan_keys have no effect while scan_fraction = 0";
    if (d->requests.count > 0 && !(is_default(p, "keys") && is_default(p, "zipf") &&
                                   is_default(p, "request_count") && d->scan_fraction == 0))
        return "keys, zipf, request_count and scan_fraction have no effect on your own requests";
    if (dlab_demand_has_times(d, pool) && !is_default(p, "arrival_rate"))
        return "arrival_rate has no effect on requests with times";
    if (d->scan_fraction > 0 && (double)d->scan_length > d->scan_fraction * (double)d->request_count)
        return "the run ends before its first scan does: lower scan_length or raise request_count";
    if (p->policy == DLAB_EVICT_MIN && (p->memory > 0 || isfinite(p->ttl)))
        return "with memory or ttl, policy = min is not an upper bound: it ignores sizes and expiry";
    if (d->requests.count == 0 && d->warmup_fraction != 0 && !is_warm(p, pool))
        return "the cache is still filling after the warm-up, so the hit ratio is below that of the steady "
               "state: raise request_count";
    return NULL;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const char *found = remark(params_, pool);
    return found != NULL && snprintf(text, size, "%s", found) > 0;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_demand_params *d = &((const params *)params_)->demand;
    (void)pool;
    return 256 + dlab_demand_count(d) * (d->requests.count > 0 ? 1.4 : 0.5);
}

static const char *const theory_columns[] = { "hit_ratio", "miss_ratio", "eviction_age", NULL };

static dlab_cache_theory expect(const params *p, dlab_ctx *ctx)
{
    const dlab_demand_params *d = &p->demand;
    const bool lru = p->policy == DLAB_EVICT_LRU, expires = isfinite(p->ttl);
    const double ttl = p->ttl * d->arrival_rate;
    dlab_cache_theory theory = { NAN, NAN };
    if (!dlab_assume(ctx, d->requests.count == 0 && d->scan_fraction == 0, NULL,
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
        theory.hit_ratio = expires ? dlab_cache_expect_expiry(d->keys, d->zipf, ttl) : 1;
    else if (p->policy == POPULAR && !expires)
        theory.hit_ratio = dlab_cache_expect_top(d->keys, d->zipf, p->capacity);
    else if (lru || (!expires && (p->policy == DLAB_EVICT_FIFO || p->policy == DLAB_EVICT_RANDOM)))
        theory = dlab_cache_expect(d->keys, d->zipf, p->capacity, lru);
    /* Entries that expire before LRU would evict them behave as in an unlimited cache. */
    if (expires && p->capacity < d->keys)
        theory.hit_ratio = ttl <= theory.lifetime ? dlab_cache_expect_expiry(d->keys, d->zipf, ttl) : NAN;
    if (!lru) theory.lifetime = NAN;
    return theory;
}

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_cache_theory exact = expect(params_, ctx);
    values[0] = exact.hit_ratio;
    values[1] = 1 - exact.hit_ratio;
    values[2] = exact.lifetime;
    return dlab_step(ctx, 1000);
}

const dlab_model dlab_caching_eviction = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "caching.eviction",
    .headline = "x=capacity y=hit_ratio",
    .title = "Cache size, eviction policy and hit ratio",
    .doc = "One cache sees requests with Zipf popularity and scans, or your own, and evicts by LRU, FIFO, "
           "CLOCK, LFU, SIEVE, S3-FIFO, at random, by samples as Redis does, or with Belady's knowledge of "
           "the future. Objects can have sizes and expire. One pass gives the miss ratios of LRU for all "
           "capacities. The closed forms of LRU, FIFO and random eviction are approximations (Che) for more "
           "than 12 keys.",
    .leaves_out = "writes, the time that a miss takes, and memory lost to metadata and fragmentation",
    .source = "Belady (IBM Systems Journal 5(2), 1966); Mattson et al. (IBM Systems Journal 9(2), 1970); Che "
              "et al. (IEEE JSAC 20(7), 2002); Yang et al. (SOSP 2023); Zhang et al. (NSDI 2024)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
};
