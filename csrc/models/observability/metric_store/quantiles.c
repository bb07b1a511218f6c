/* One quantile of the latencies of many servers, in every way that a dashboard gets it, beside the exact one.
 * Histograms are added and read as in components/sketch. Native histograms have the bounds 2^(i/8), schema
 * 3. */
#include <distlab/keys.h>
#include <distlab/real.h>
#include <distlab/statistics.h>

#include "models/observability/metric_store/metric_store.h"
#include "components/sketch/sketch.h"

enum { PER_DOUBLING = 8, NATIVE_FIRST = -20 * PER_DOUBLING, NATIVE_BOUNDS = 40 * PER_DOUBLING + 1 };

/* All latencies in ns, by server: those of server i are at start[i] .. start[i + 1] - 1. */
typedef struct server_latencies {
    int64_t *ns;
    size_t *start, n, servers;
} server_latencies;

static const dlab_metric_store_latency *draw(dlab_metric_store_run *r)
{
    const dlab_metric_store *p = r->p;
    dlab_ctx *ctx = r->ctx;
    dlab_metric_store_latency *rows = dlab_alloc(ctx, (size_t)p->jobs, sizeof *rows);
    dlab_sampler sampler;
    dlab_zipf zipf;
    dlab_rng rng;
    if (rows == NULL || dlab_sampler_init(&sampler, &p->service, ctx->pool, 0, &ctx->arena, &ctx->err) ||
        dlab_zipf_init(&zipf, p->servers, p->load_zipf, &ctx->err))
        return NULL;
    dlab_stream(ctx, &rng, dlab_purpose_of("observability.tsdb.latencies"), 0);
    for (int64_t i = 0; i < p->jobs; i++) {
        const int64_t server = p->load_zipf > 0 ? dlab_zipf_draw(&zipf, &rng) : i % p->servers;
        const double factor = server < p->slow_servers ? p->slow_factor : 1;
        rows[i] =
            (dlab_metric_store_latency){ server, fmin(1e9, fmax(0, factor * dlab_sample(&sampler, &rng))) };
        if (i % 64 == 0 && dlab_step(ctx, 8)) return NULL;
    }
    return rows;
}

static int gather(dlab_metric_store_run *r, server_latencies *l)
{
    const dlab_ref given = r->p->request_latencies;
    const dlab_metric_store_latency *rows =
        given.count > 0 ? DLAB_METRIC_STORE_ROWS(dlab_metric_store_latency, r->ctx->pool, given) : draw(r);
    if (rows == NULL) return r->ctx->err.code;
    l->n = given.count > 0 ? given.count : (size_t)r->p->jobs;
    for (size_t i = 0; i < l->n; i++)
        if ((size_t)rows[i].server >= l->servers) l->servers = (size_t)rows[i].server + 1;
    if ((l->ns = dlab_alloc(r->ctx, l->n, sizeof *l->ns)) == NULL ||
        (l->start = dlab_alloc(r->ctx, l->servers + 2, sizeof *l->start)) == NULL)
        return r->ctx->err.code;
    for (size_t i = 0; i < l->n; i++) l->start[rows[i].server + 2]++;
    for (size_t i = 1; i < l->servers + 2; i++) l->start[i] += l->start[i - 1];
    /* Not the counting sort of sort.h, which moves whole items: only the latency is kept, in nanoseconds. */
    for (size_t i = 0; i < l->n; i++) l->ns[l->start[rows[i].server + 1]++] = dlab_ns(rows[i].latency);
    return dlab_step(r->ctx, l->n / 50);
}

static int open_with(dlab_sketch *s, const dlab_sketch_params *params, const int64_t *bounds, size_t n,
                     dlab_ctx *ctx)
{
    *s = (dlab_sketch){ .params = params, .ctx = ctx };
    s->as.buckets = (dlab_buckets){ bounds, dlab_alloc(ctx, n + 1, sizeof(uint64_t)), n };
    return ctx->err.code;
}

/* Add the histogram of each server to `all`, and return its quantile in seconds. */
static double merged(dlab_metric_store_run *r, const server_latencies *l, dlab_sketch *all)
{
    dlab_sketch one;
    double sum = 0, busy = 0;
    if (open_with(&one, all->params, all->as.buckets.bounds, all->as.buckets.n, r->ctx)) return NAN;
    for (size_t i = 0; i < l->servers; i++) {
        const size_t n = l->start[i + 1] - l->start[i];
        if (n == 0) continue;
        dlab_sketch_clear(&one);
        if (dlab_sketch_add(&one, l->ns + l->start[i], n) || dlab_sketch_merge(all, &one) ||
            dlab_step(r->ctx, 1 + (n + one.as.buckets.n) / 20))
            return NAN;
        sum += dlab_sketch_quantile(&one, r->p->quantile);
        busy++;
    }
    return 1e-9 * (r->averages_histograms ? sum / busy : dlab_sketch_quantile(all, r->p->quantile));
}

/* Whether the estimate lies in one of the buckets that cover the values from `low` to `high`. */
static bool inside(const dlab_buckets *b, double seconds, int64_t low, int64_t high)
{
    size_t i = 0, j = 0;
    while (i < b->n && b->bounds[i] < low) i++;
    while (j + 1 < b->n && b->bounds[j] < high) j++;
    const double from = i > 0 ? (double)b->bounds[i - 1] : 0, ns = 1e9 * seconds;
    return ns >= from * (1 - 1e-9) && ns <= (double)b->bounds[j] * (1 + 1e-9);
}

/* The first servers have other bounds. `sum by (le)` adds only buckets of equal bounds, so the cumulative
 * counts may fall; histogram_quantile raises each to the highest before it. */
static double drifted(dlab_metric_store_run *r, const server_latencies *l, const dlab_sketch *usual)
{
    const size_t n = usual->as.buckets.n, servers = (size_t)r->p->drifted_servers;
    const size_t split = l->start[servers < l->servers ? servers : l->servers];
    int64_t *other = dlab_alloc(r->ctx, 3 * n, sizeof *other);
    dlab_sketch part[2], sum;
    if (other == NULL || open_with(&part[0], usual->params, other, n, r->ctx) ||
        open_with(&part[1], usual->params, usual->as.buckets.bounds, n, r->ctx) ||
        open_with(&sum, usual->params, other + n, 2 * n, r->ctx))
        return NAN;
    for (size_t i = 0; i < n; i++)
        other[i] = dlab_ns(fmin(1e9, dlab_seconds(usual->as.buckets.bounds[i]) * r->p->drift_factor));
    if (dlab_sketch_add(&part[0], l->ns, split) || dlab_sketch_add(&part[1], l->ns + split, l->n - split))
        return NAN;
    size_t at[2] = { split > 0 ? 0 : n, split < l->n ? 0 : n }, used = 0;
    uint64_t below[2] = { 0, 0 }, highest = 0;
    while (at[0] < n || at[1] < n) {
        int64_t bound = INT64_MAX;
        uint64_t count = 0;
        for (int k = 0; k < 2; k++)
            if (at[k] < n && part[k].as.buckets.bounds[at[k]] < bound)
                bound = part[k].as.buckets.bounds[at[k]];
        for (int k = 0; k < 2; k++)
            if (at[k] < n && part[k].as.buckets.bounds[at[k]] == bound)
                count += below[k] += part[k].as.buckets.counts[at[k]++];
        other[n + used] = bound;
        sum.as.buckets.counts[used++] = count > highest ? count - highest : 0;
        if (count > highest) highest = count;
    }
    sum.as.buckets.n = used;
    sum.count = (int64_t)l->n;
    return 1e-9 * dlab_sketch_quantile(&sum, r->p->quantile);
}

/* Summaries: each server reports its own exact quantile. */
static int summarise(dlab_metric_store_run *r, const server_latencies *l)
{
    double sum = 0, weighted = 0, busy = 0;
    for (size_t i = 0; i < l->servers; i++) {
        const size_t n = l->start[i + 1] - l->start[i];
        if (n == 0) continue;
        const size_t rank = (size_t)dlab_quantile_rank((int64_t)n, r->p->quantile);
        const double own = dlab_seconds(dlab_value_of_rank(l->ns + l->start[i], n, rank));
        sum += own;
        weighted += own * (double)n;
        busy++;
        r->m->max_quantile = fmax(r->m->max_quantile, own);
        if (dlab_step(r->ctx, 1 + n / 20)) return r->ctx->err.code;
    }
    r->m->averaged_quantile = sum / busy;
    r->m->weighted_quantile = weighted / (double)l->n;
    return DLAB_OK;
}

int dlab_metric_store_quantiles(dlab_metric_store_run *r)
{
    dlab_metric_store_metrics *m = r->m;
    dlab_ctx *ctx = r->ctx;
    const dlab_sketch_params linear = { .sketch = DLAB_SKETCH_BUCKETS, .bounds = r->p->bounds };
    const dlab_sketch_params exponential = { .sketch = DLAB_SKETCH_BUCKETS,
                                             .interpolation = DLAB_INTERPOLATE_EXPONENTIAL };
    int64_t bounds[NATIVE_BOUNDS];
    for (int i = 0; i < NATIVE_BOUNDS; i++)
        bounds[i] = dlab_ns(dlab_pow(2, (double)(NATIVE_FIRST + i) / PER_DOUBLING));
    server_latencies l = { .n = 0 };
    dlab_sketch classic, native;
    if (gather(r, &l) || dlab_sketch_open(&classic, &linear, ctx)) return ctx->err.code;
    if (dlab_recording(ctx))
        dlab_metric_store_show_histograms(r, l.ns, l.start, l.servers, classic.as.buckets.bounds,
                                          classic.as.buckets.n);
    if (summarise(r, &l) || open_with(&native, &exponential, bounds, NATIVE_BOUNDS, ctx))
        return ctx->err.code;
    m->classic_quantile = merged(r, &l, &classic);
    if (ctx->err.code) return ctx->err.code;
    m->native_quantile = merged(r, &l, &native);
    if (ctx->err.code) return ctx->err.code;

    /* A histogram does not round the rank q n, so it may take the bucket of the next value. */
    const size_t rank = (size_t)dlab_quantile_rank((int64_t)l.n, r->p->quantile);
    const int64_t exact = dlab_value_of_rank(l.ns, l.n, rank);
    const int64_t next = dlab_value_of_rank(l.ns, l.n, rank < l.n ? rank + 1 : rank);
    m->true_quantile = dlab_seconds(exact);
    r->outside_bucket = !inside(&classic.as.buckets, m->classic_quantile, exact, next) ||
                        !inside(&native.as.buckets, m->native_quantile, exact, next);
    for (int i = 0; i <= NATIVE_BOUNDS; i++) m->native_buckets += native.as.buckets.counts[i] > 0;
    r->classic_bounds = (double)classic.as.buckets.n;
    if (r->p->drifted_servers > 0) m->classic_quantile = drifted(r, &l, &classic);
    return ctx->err.code;
}
