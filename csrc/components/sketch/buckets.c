/* Fixed buckets, as monitoring systems keep them: a counter for each upper bound, and one for what is above
 * the last. Read as Prometheus 3 reads them (histogram_quantile, promql/quantile.go): the first bucket
 * begins at 0, values are spread evenly over their bucket, and above the last bound the answer is that
 * bound. Native histograms are interpolated exponentially instead. */
#include <math.h>
#include <string.h>

#include <distlab/real.h>
#include <distlab/statistics.h>

#include "components/sketch/sketch.h"
#include "engine/containers/bisect.h"

/* The default buckets of Prometheus' client libraries, in seconds. */
static const double defaults[] = { 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10 };
enum { DEFAULTS = sizeof defaults / sizeof defaults[0] };

static const double ratio_from = 1e-6, ratio_to = 1e3;

static int64_t *bounds_by_ratio(dlab_ctx *ctx, double ratio, size_t *n)
{
    *n = (size_t)ceil(dlab_log(ratio_to / ratio_from) / dlab_log(ratio) - 1e-9) + 1;
    int64_t *bounds = dlab_alloc(ctx, *n, sizeof *bounds);
    for (size_t i = 0; bounds != NULL && i < *n; i++)
        bounds[i] = dlab_ns(ratio_from * dlab_exp((double)i * dlab_log(ratio)));
    return bounds;
}

static int64_t *bounds_of(const dlab_sketch_params *p, dlab_ctx *ctx, size_t *n)
{
    if (p->bucket_ratio > 0) return bounds_by_ratio(ctx, p->bucket_ratio, n);
    const dlab_bound_row *rows = NULL;
    if (p->bounds.count > 0)
        rows = (const dlab_bound_row *)ctx->pool->tables[p->bounds.table].rows + p->bounds.first;
    *n = rows != NULL ? p->bounds.count : DEFAULTS;
    int64_t *bounds = dlab_alloc(ctx, *n, sizeof *bounds);
    for (size_t i = 0; bounds != NULL && i < *n; i++)
        bounds[i] = dlab_ns(rows != NULL ? rows[i].bound : defaults[i]);
    return bounds;
}

static int open_buckets(dlab_sketch *s)
{
    dlab_buckets *b = &s->as.buckets;
    b->bounds = bounds_of(s->params, s->ctx, &b->n);
    b->counts = b->bounds != NULL ? dlab_alloc(s->ctx, b->n + 1, sizeof *b->counts) : NULL;
    return s->ctx->err.code;
}

static void clear(dlab_sketch *s)
{
    memset(s->as.buckets.counts, 0, (s->as.buckets.n + 1) * sizeof *s->as.buckets.counts);
}

/* The first bucket whose bound is not below the value: bounds are inclusive. */
static size_t bucket_of(const dlab_buckets *b, int64_t value)
{
    return DLAB_FIRST_WHERE(size_t, k, 0, b->n, b->bounds[k] >= value);
}

static int add(dlab_sketch *s, const int64_t *values, size_t n)
{
    for (size_t i = 0; i < n; i++) s->as.buckets.counts[bucket_of(&s->as.buckets, values[i])]++;
    return DLAB_OK;
}

static int merge(dlab_sketch *into, dlab_sketch *from)
{
    for (size_t i = 0; i <= into->as.buckets.n; i++) into->as.buckets.counts[i] += from->as.buckets.counts[i];
    return DLAB_OK;
}

static double quantile(dlab_sketch *s, double q)
{
    const dlab_buckets *b = &s->as.buckets;
    const double rank = q * (double)s->count;
    double below = 0;
    size_t i = 0;
    while (i < b->n && below + (double)b->counts[i] < rank) below += (double)b->counts[i++];
    if (i == b->n) return (double)b->bounds[b->n - 1];
    const double low = i > 0 ? (double)b->bounds[i - 1] : 0, high = (double)b->bounds[i];
    const double share = b->counts[i] > 0 ? (rank - below) / (double)b->counts[i] : 0;
    if (s->params->interpolation == DLAB_INTERPOLATE_MIDDLE && low > 0) return sqrt(low * high);
    if (s->params->interpolation == DLAB_INTERPOLATE_EXPONENTIAL && low > 0)
        return low * dlab_pow(high / low, share);
    return low + (high - low) * share;
}

/* A counter for each bucket, and the number and the sum of all values. */
static double bytes(dlab_sketch *s) { return 8 * (double)(s->as.buckets.n + 3); }

const dlab_sketch_kind dlab_buckets_kind = { open_buckets, clear, add, merge, quantile, bytes };
