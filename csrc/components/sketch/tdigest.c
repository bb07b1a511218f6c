/* t-digest (Dunning and Ertl, Computing extremely accurate quantiles using t-digests, arXiv 1902.04023,
 * 2019), in its merging form.
 *
 * New values are buffered. When there are enough, they and the centroids are sorted, and one pass merges
 * neighbours as long as a centroid spans at most 1 on the scale k. The scale here is the paper's k2 with its
 * normaliser: k(q) = d / Z log(q / (1 - q)), Z = 4 log(n / d) + 24, so one step of k multiplies the odds
 * q / (1 - q) by e^(Z / d). The first and the last centroid then hold one value each.
 *
 * A quantile is read between the middles of two centroids, linearly; centroids of a single value are exact.
 * Merging two digests merges their centroids, so, unlike with the other sketches, the result depends a little
 * on the order of the merges. Ordered values with a gap among them are the hardest. */
#include <math.h>

#include <distlab/real.h>
#include <distlab/statistics.h>

#include "components/sketch/sketch.h"

enum { WAITING = 8 }; /* size of the buffer, in multiples of the compression */

/* k2 allows fewer than 2 d centroids for d up to 10^4. */
static size_t centroids_max(const dlab_sketch *s) { return 2 * (size_t)s->params->compression + 16; }
static size_t waiting_max(const dlab_sketch *s) { return WAITING * (size_t)s->params->compression; }

static int open_tdigest(dlab_sketch *s)
{
    dlab_tdigest *t = &s->as.tdigest;
    const size_t all = centroids_max(s) + waiting_max(s);
    t->centroids = dlab_alloc(s->ctx, all, sizeof *t->centroids);
    t->merged = dlab_alloc(s->ctx, all, sizeof *t->merged);
    t->waiting = dlab_alloc(s->ctx, all, sizeof *t->waiting);
    t->min = INFINITY;
    t->max = -INFINITY;
    return s->ctx->err.code;
}

static void tdigest_clear(dlab_sketch *s)
{
    dlab_tdigest *t = &s->as.tdigest;
    t->n = t->n_waiting = 0;
    t->min = INFINITY;
    t->max = -INFINITY;
}

/* Merge two sorted parts, without a branch that depends on their values. */
static void merge_parts(const dlab_centroid *a, size_t n_a, const dlab_centroid *b, size_t n_b,
                        dlab_centroid *to)
{
    const dlab_centroid *const a_end = a + n_a, *const b_end = b + n_b;
    while (a < a_end && b < b_end) {
        const bool second = b->mean < a->mean;
        *to++ = *(second ? b : a);
        b += second;
        a += !second;
    }
    while (a < a_end) *to++ = *a++;
    while (b < b_end) *to++ = *b++;
}

/* Stable merge sort; returns the array that holds the result. It is not that of containers/sort.h, because
 * sorting random values takes most of a digest's time, and merge_parts avoids mispredicted branches. */
static dlab_centroid *sort(dlab_centroid *x, dlab_centroid *other, size_t n)
{
    for (size_t width = 1; width < n; width *= 2) {
        for (size_t i = 0; i < n; i += 2 * width) {
            const size_t left = n - i < width ? n - i : width,
                         right = n - i - left < width ? n - i - left : width;
            merge_parts(x + i, left, x + i + left, right, other + i);
        }
        dlab_centroid *const sorted = other;
        other = x;
        x = sorted;
    }
    return x;
}

/* Put the centroids and the buffered values into `merged`, in order. Returns their number. */
static size_t merge_sorted(dlab_tdigest *t)
{
    dlab_centroid *sorted = sort(t->waiting, t->merged, t->n_waiting);
    if (sorted == t->merged) { /* swap the arrays, so that `merged` is free for the result */
        t->merged = t->waiting;
        t->waiting = sorted;
    }
    merge_parts(t->centroids, t->n, t->waiting, t->n_waiting, t->merged);
    return t->n + t->n_waiting;
}

/* The share of the values up to which a centroid that begins at share q may reach: one step of k. */
static double limit_after(double q, double step)
{
    const double odds = q / (1 - q) * step;
    return odds / (1 + odds);
}

static void compress(dlab_sketch *s)
{
    dlab_tdigest *t = &s->as.tdigest;
    if (t->n_waiting == 0) return;
    const size_t n = merge_sorted(t);
    double total = 0, before = 0; /* before: weight in front of the current centroid */
    for (size_t i = 0; i < n; i++) total += t->merged[i].weight;
    const double d = s->params->compression, spread = total > d ? dlab_log(total / d) : 0;
    const double step = dlab_exp((4 * spread + 24) / d);
    double limit = 0;
    dlab_centroid *c = t->centroids;
    *c = t->merged[0];
    for (size_t i = 1; i < n; i++) {
        const dlab_centroid next = t->merged[i];
        if (before + c->weight + next.weight <= limit * total) {
            c->weight += next.weight;
            c->mean += (next.mean - c->mean) * next.weight / c->weight;
        } else {
            before += c->weight;
            limit = limit_after(before / total, step);
            *++c = next;
        }
    }
    t->n = (size_t)(c - t->centroids) + 1;
    t->n_waiting = 0;
}

static void wait_for_merge(dlab_sketch *s, double mean, double weight)
{
    dlab_tdigest *t = &s->as.tdigest;
    if (t->n_waiting == waiting_max(s)) compress(s);
    t->waiting[t->n_waiting++] = (dlab_centroid){ mean, weight };
}

static int tdigest_add(dlab_sketch *s, const int64_t *values, size_t n)
{
    dlab_tdigest *t = &s->as.tdigest;
    for (size_t i = 0; i < n; i++) {
        const double value = (double)values[i];
        wait_for_merge(s, value, 1);
        if (value < t->min) t->min = value;
        if (value > t->max) t->max = value;
    }
    return DLAB_OK;
}

static int tdigest_merge(dlab_sketch *into, dlab_sketch *from)
{
    dlab_tdigest *t = &into->as.tdigest;
    const dlab_tdigest *f = &from->as.tdigest;
    compress(from);
    for (size_t i = 0; i < f->n; i++) wait_for_merge(into, f->centroids[i].mean, f->centroids[i].weight);
    t->min = fmin(t->min, f->min);
    t->max = fmax(t->max, f->max);
    return DLAB_OK;
}

static double tdigest_quantile(dlab_sketch *s, double q)
{
    const dlab_tdigest *t = &s->as.tdigest;
    compress(s);
    const double at = (double)dlab_quantile_rank(s->count, q) - 0.5; /* the middle of this value */
    double before = 0, left_at = 0, left = t->min;
    for (size_t i = 0; i < t->n; i++) {
        const dlab_centroid c = t->centroids[i];
        const double middle = before + c.weight / 2;
        if (at <= middle) return left + (c.mean - left) * (at - left_at) / (middle - left_at);
        before += c.weight;
        left_at = middle;
        left = c.mean;
    }
    return t->max;
}

static double tdigest_bytes(dlab_sketch *s)
{
    compress(s);
    return 16 * (double)s->as.tdigest.n;
}

const dlab_sketch_kind dlab_tdigest_kind = { open_tdigest,  tdigest_clear,    tdigest_add,
                                             tdigest_merge, tdigest_quantile, tdigest_bytes };
