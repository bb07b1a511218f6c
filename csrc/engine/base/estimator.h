/* What the files behind <distlab/estimator.h> share. */
#ifndef DISTLAB_BASE_ESTIMATOR_H
#define DISTLAB_BASE_ESTIMATOR_H
#include <math.h>

#include <distlab/distribution.h>
#include <distlab/estimator.h>

/* By which a merged value can differ from the values that it is made of, relative to them. */
#define DLAB_ROUNDING 1e-9

/* A factor for values of this size after which their fourth powers neither overflow nor vanish. It is 1 for
 * ordinary sizes, and otherwise a power of two, so multiplying by it is exact. */
static inline double dlab_moment_scale(double size)
{
    if (!isnormal(size) || (size > 0x1p-128 && size < 0x1p128)) return 1;
    return ldexp(1, -ilogb(size));
}

/* The number of standard errors from a mean to its limit on one side. `skewness` is that of the mean, and is
 * positive if the long tail is on this side. Call dlab_level_t first. */
double dlab_skewed_factor(const dlab_level *level, double skewness);

/* The distance from a mean to its limit on one side, before any allowance for what the runs have missed.
 * `skewness` is as above; `ahead` and `behind` are the distances to the end of the range on this side and on
 * the other. */
double dlab_mean_margin(double se, double skewness, double ahead, double behind, const dlab_level *level);

/* Is the tail known from the kind and shape alone to be no heavier than an exponential one? */
bool dlab_has_light_tail(const dlab_distribution *d);

/* The allowance for a time that depends on this many draws from a distribution. */
dlab_tail dlab_tail_of_draws(const dlab_distribution *d, const dlab_pool *pool, double draws,
                             double confidence);

/* Whether most runs have the same value, and at most three have another. If that value is 0 or ends the
 * range, the others are hits, whose skewness the interval has: that does not count. `den` can be NULL. */
bool dlab_nearly_all_agree(const double *num, const double *den, size_t n, const dlab_quantity_range *range);

/* Keep an interval within least..most, if its estimate is. */
static inline dlab_interval dlab_interval_cut(dlab_interval v, double least, double most)
{
    if (!(v.mean >= least - DLAB_ROUNDING && v.mean <= most + DLAB_ROUNDING)) return v;
    if (v.low < least) v.low = fmin(least, v.mean);
    if (v.high > most) v.high = fmax(most, v.mean);
    return v;
}

static inline bool dlab_misses_an_upset(const dlab_quantity_range *range)
{
    return range->variation == DLAB_CAN_BE_UPSET;
}

static inline bool dlab_is_no_hit(double value, const dlab_quantity_range *range)
{
    return value == 0 || value == range->min || fabs(value / range->max - 1) < DLAB_ROUNDING;
}

/* Whether a value that all runs share may be different in a run that was not made. */
static inline bool dlab_may_differ(double value, const dlab_quantity_range *range)
{
    if (range->variation != DLAB_MAY_VARY) return range->variation != DLAB_CANNOT_VARY;
    return dlab_is_no_hit(value, range);
}

#endif
