/* A histogram for plain-C baselines, as fine as distlab's: 128 buckets for every power of two. It leaves out
 * the minimum and the sum of squares. */
#ifndef DISTLAB_BENCHMARKS_PLAIN_HISTOGRAM_H
#define DISTLAB_BENCHMARKS_PLAIN_HISTOGRAM_H
#include <math.h>
#include <stdint.h>

typedef struct histogram {
    int64_t count, sum, max;
    uint32_t cells[57 * 128];
} histogram;

/* Record a value that is not negative. */
static inline void record(histogram *h, int64_t value)
{
    const int shift = 56 - __builtin_clzll((uint64_t)value | 128);
    h->cells[shift * 128 + (value >> shift)]++;
    h->count++;
    h->sum += value;
    if (value > h->max) h->max = value;
}

static inline double mean(const histogram *h) { return (double)h->sum / (double)h->count; }

/* Interpolated within its bucket. */
static inline double quantile(const histogram *h, double q)
{
    double rank = ceil(q * (double)h->count);
    int cell = 0;
    for (; rank > h->cells[cell]; cell++) rank -= h->cells[cell];
    if (cell < 256) return cell;
    return ldexp(128 + cell % 128 + (rank - 0.5) / h->cells[cell], cell / 128 - 1);
}

#endif
