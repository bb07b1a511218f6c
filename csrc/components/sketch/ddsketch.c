/* DDSketch (Masson, Rim and Lee, DDSketch: a fast and fully-mergeable quantile sketch with relative-error
 * guarantees, PVLDB 12(12), 2019).
 *
 * With gamma = (1 + a) / (1 - a), value x belongs to bucket i = ceil(log_gamma x), and the estimate for the
 * bucket is 2 gamma^i / (gamma + 1). It differs from x by at most a x. Merging adds buckets.
 *
 * The paper limits the number of buckets: the lowest are collapsed, which costs low quantiles their
 * guarantee. The counters lie side by side here, so the limit is on the span from the lowest to the highest
 * bucket, not on the number of buckets that are in use.
 *
 * A logarithm for each value would take most of the time. distlab's histogram sorts values by their leading
 * bits into buckets so narrow that at most one border of a DDSketch bucket lies in each; it is computed
 * once. */
#include <math.h>
#include <string.h>

#include <distlab/real.h>
#include <distlab/statistics.h>

#include "components/sketch/sketch.h"

/* From this accuracy on, gamma exceeds 1 + 1/128, the relative width of a bucket of distlab's histogram. */
static const double error_for_borders = 0.004;

static int open_ddsketch(dlab_sketch *s)
{
    dlab_ddsketch *d = &s->as.ddsketch;
    const double a = s->params->relative_accuracy;
    d->gamma = (1 + a) / (1 - a);
    d->log_gamma = dlab_log(d->gamma);
    d->low = 0;
    d->high = -1;
    d->counts = dlab_alloc(s->ctx, (size_t)s->params->bins, sizeof *d->counts);
    return s->ctx->err.code;
}

static void ddsketch_clear(dlab_sketch *s)
{
    dlab_ddsketch *d = &s->as.ddsketch;
    if (d->low <= d->high)
        memset(d->counts + (d->low - d->first), 0, (size_t)(d->high - d->low + 1) * sizeof *d->counts);
    d->low = 0;
    d->high = -1;
    d->zeros = 0;
}

/* Move the counters so that the first one is that of bucket `first`; what lies below it collapses into it. */
static void move(dlab_ddsketch *d, int64_t first, int64_t bins)
{
    uint64_t *const counts = d->counts;
    uint64_t collapsed = 0;
    while (d->low < first && d->low <= d->high) collapsed += counts[d->low++ - d->first];
    const size_t kept = (size_t)(d->high - d->low + 1);
    if (kept > 0) memmove(counts + (d->low - first), counts + (d->low - d->first), kept * sizeof *counts);
    const int64_t from = kept > 0 ? d->low - first : 0, until = kept > 0 ? d->high - first + 1 : 0;
    memset(counts, 0, (size_t)from * sizeof *counts);
    memset(counts + until, 0, (size_t)(bins - until) * sizeof *counts);
    d->first = first;
    if (collapsed == 0) return;
    counts[0] += collapsed;
    d->low = first;
    if (d->high < first) d->high = first;
}

static void count(dlab_ddsketch *d, int64_t bins, int64_t bucket, uint64_t times)
{
    if (d->low > d->high) { /* the first value: leave space on both sides */
        d->first = bucket - bins / 2;
        d->low = d->high = bucket;
    }
    if (bucket >= d->first + bins) {
        move(d, bucket - bins + 1, bins);
    } else if (bucket < d->first) {
        const int64_t lowest = d->high - bins + 1; /* the lowest `first` that keeps the highest bucket */
        if (lowest < d->first) move(d, bucket > lowest ? bucket : lowest, bins);
        if (bucket < d->first) bucket = d->first;
    }
    d->counts[bucket - d->first] += times;
    if (bucket < d->low) d->low = bucket;
    if (bucket > d->high) d->high = bucket;
}

static int64_t bucket_by_logarithm(const dlab_ddsketch *d, int64_t value)
{
    return (int64_t)ceil(dlab_log((double)value) / d->log_gamma);
}

static inline int64_t ddsketch_bucket_of(const dlab_ddsketch *d, int64_t value)
{
    if (d->borders == NULL) return bucket_by_logarithm(d, value);
    const uint32_t index = dlab_histogram_index(value);
    dlab_border *b = &d->borders[index];
    if (b->last == 0) {
        b->bucket = bucket_by_logarithm(d, dlab_histogram_edge(index));
        const double last = dlab_exp((double)b->bucket * d->log_gamma);
        b->last = last < 0x1p62 ? (int64_t)last : INT64_MAX;
    }
    return b->bucket + (value > b->last);
}

static int ddsketch_add(dlab_sketch *s, const int64_t *values, size_t n)
{
    dlab_ddsketch *d = &s->as.ddsketch;
    if (d->borders == NULL && s->params->relative_accuracy >= error_for_borders) {
        d->borders = dlab_alloc(s->ctx, DLAB_HISTOGRAM_BUCKETS, sizeof *d->borders);
        if (d->borders == NULL) return s->ctx->err.code;
    }
    for (size_t i = 0; i < n; i++) {
        if (values[i] <= 0) d->zeros++;
        else count(d, s->params->bins, ddsketch_bucket_of(d, values[i]), 1);
    }
    return DLAB_OK;
}

static int ddsketch_merge(dlab_sketch *into, dlab_sketch *from)
{
    const dlab_ddsketch *f = &from->as.ddsketch;
    into->as.ddsketch.zeros += f->zeros;
    for (int64_t i = f->high; i >= f->low; i--) /* the highest first: then counters move at most once */
        if (f->counts[i - f->first] > 0)
            count(&into->as.ddsketch, into->params->bins, i, f->counts[i - f->first]);
    return DLAB_OK;
}

static double ddsketch_quantile(dlab_sketch *s, double q)
{
    const dlab_ddsketch *d = &s->as.ddsketch;
    const uint64_t rank = (uint64_t)dlab_quantile_rank(s->count, q);
    uint64_t below = d->zeros;
    if (below >= rank) return 0;
    int64_t i = d->low;
    while (i < d->high && below + d->counts[i - d->first] < rank) below += d->counts[i++ - d->first];
    return 2 * dlab_exp((double)i * d->log_gamma) / (d->gamma + 1);
}

static double ddsketch_bytes(dlab_sketch *s)
{
    const dlab_ddsketch *d = &s->as.ddsketch;
    return 8 * (double)(d->high - d->low + 2); /* and the counter of zeros */
}

const dlab_sketch_kind dlab_ddsketch_kind = { open_ddsketch,  ddsketch_clear,    ddsketch_add,
                                              ddsketch_merge, ddsketch_quantile, ddsketch_bytes };
