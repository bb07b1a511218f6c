/* Exact quantiles of packed histograms that also list their values.
 *
 * The rows of a Python function list their samples behind the squeezed cells: a zero word, which ends the
 * cells, and then all values in ascending order, one in each word. `used` includes these words. Squeezed
 * cells take at most three bytes for each value, so only a histogram with a list uses more words than it has
 * values. */
#ifndef DISTLAB_BASE_LISTED_H
#define DISTLAB_BASE_LISTED_H
#include <math.h>
#include <stdbool.h>

#include <distlab/histogram.h>
#include <distlab/statistics.h>

static inline bool dlab_is_listed(const dlab_histogram *h)
{
    return (h->first & DLAB_HISTOGRAM_SQUEEZED) != 0 && h->count > 0 && h->used > h->count;
}

/* A value of this histogram in its field's unit. A listed one comes back as it was given: 3e8 / 1e9 is 0.3,
 * but 3e8 * 1e-9 is a little more, and would miss a goal of 300 ms. */
static inline double dlab_listed_scaled(const dlab_histogram *h, double scale, double value)
{
    if (!dlab_is_listed(h)) return scale * value;
    const double steps_per_unit = round(1 / scale);
    return fabs(steps_per_unit * scale - 1) < 1e-15 ? value / steps_per_unit : scale * value;
}

/* The sorted values of a packed histogram, or NULL if it does not list them. */
static inline const uint64_t *dlab_listed_values(const dlab_histogram *h, const uint64_t *pool)
{
    return dlab_is_listed(h) ? pool + h->cells.at + (h->used - h->count) : NULL;
}

/* The number of values up to x in a histogram that lists them, or has none. */
static inline int64_t dlab_listed_up_to(const dlab_histogram *h, const uint64_t *pool, uint64_t x)
{
    const uint64_t *const values = dlab_listed_values(h, pool);
    int64_t low = 0, high = values != NULL ? h->count : 0;
    while (low < high) {
        const int64_t middle = low + (high - low) / 2;
        if (values[middle] <= x) low = middle + 1;
        else high = middle;
    }
    return low;
}

/* The q-quantile of the values of n runs together, 0 <= q <= 1. Returns `otherwise` if there are no values,
 * or if some run does not list its own. */
static inline double dlab_listed_quantile(const dlab_histogram *runs, size_t n, const uint64_t *pool,
                                          double q, double otherwise)
{
    int64_t count = 0;
    uint64_t low = 0, high = 0;
    for (size_t i = 0; i < n; i++) {
        if (runs[i].count == 0) continue;
        if (dlab_listed_values(&runs[i], pool) == NULL) return otherwise;
        count += runs[i].count;
        if ((uint64_t)runs[i].max > high) high = (uint64_t)runs[i].max;
    }
    if (count == 0 || !(q >= 0 && q <= 1)) return otherwise;

    /* Find the least number that has `rank` values up to it. */
    const int64_t rank = dlab_quantile_rank(count, q);
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        int64_t up_to = 0;
        for (size_t i = 0; i < n; i++) up_to += dlab_listed_up_to(&runs[i], pool, middle);
        if (up_to < rank) low = middle + 1;
        else high = middle;
    }
    return (double)low;
}

#endif
