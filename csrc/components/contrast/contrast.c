/* The statistics of two groups: Student's and Welch's t tests for the values of runs, and the score test for
 * two proportions with its interval (Newcombe, Statistics in Medicine 17, 1998, method 10) and its power. */
#include "components/contrast/contrast.h"

#include <math.h>

#include <distlab/numerics.h>
#include <distlab/statistics.h>

static const dlab_contrast undefined = { NAN, NAN, NAN, NAN, NAN };

void dlab_arm_add(dlab_arm_sums *s, double value)
{
    const double off = value - s->mean;
    s->n++;
    s->mean += off / s->n;
    s->squares += off * (value - s->mean);
}

/* The variance of the mean. */
static double variance(dlab_arm_sums s) { return s.n > 1 ? s.squares / (s.n - 1) / s.n : NAN; }

static dlab_contrast student(double value, double se, double df, double alpha)
{
    if (!isfinite(se)) return (dlab_contrast){ value, NAN, NAN, NAN, NAN };
    if (se == 0) return (dlab_contrast){ value, value, value, 0, value == 0 ? NAN : 0 };
    const double half = -se * dlab_t_quantile(alpha / 2, df);
    return (dlab_contrast){ value, value - half, value + half, se, 2 * dlab_t_cdf(-fabs(value) / se, df) };
}

dlab_contrast dlab_contrast_mean(dlab_arm_sums a, double alpha)
{
    return a.n > 0 ? student(a.mean, sqrt(variance(a)), a.n - 1, alpha) : undefined;
}

/* The contrast of two groups that differ but have no variance, and therefore no t statistic. It uses the
 * exact permutation test: one of all assignments to the groups separates the values like this, or two if the
 * groups are equally large. */
static dlab_contrast separated(dlab_arm_sums a, dlab_arm_sums b, double alpha)
{
    double p = a.n == b.n ? 2 : 1;
    for (int k = 1; k <= fmin(a.n, b.n) && p > 0; k++) p *= k / (fmax(a.n, b.n) + k);
    const double value = b.mean - a.mean, limit = p < alpha ? value : NAN;
    return (dlab_contrast){ value, limit, limit, p < alpha ? 0 : NAN, p };
}

dlab_contrast dlab_contrast_means(dlab_arm_sums a, dlab_arm_sums b, double alpha)
{
    const double total = variance(a) + variance(b), share = variance(a) / total;
    if (total == 0 && a.mean != b.mean) return separated(a, b, alpha);
    const double df = 1 / (share * share / (a.n - 1) + (1 - share) * (1 - share) / (b.n - 1));
    return a.n > 0 && b.n > 0 ? student(b.mean - a.mean, sqrt(total), df, alpha) : undefined;
}

static double diagonal(double a, double b) { return sqrt(a * a + b * b); }

dlab_contrast dlab_contrast_shares(dlab_ratio a, dlab_ratio b, double alpha)
{
    if (!(a.den > 0 && b.den > 0)) return undefined;
    const dlab_interval x = dlab_proportion_interval(a.num, a.den, 1 - alpha);
    const dlab_interval y = dlab_proportion_interval(b.num, b.den, 1 - alpha);
    const double value = y.mean - x.mean, pooled = (a.num + b.num) / (a.den + b.den);
    const double se = sqrt(pooled * (1 - pooled) * (1 / a.den + 1 / b.den));
    return (dlab_contrast){ value, value - diagonal(y.mean - y.low, x.high - x.mean),
                            value + diagonal(y.high - y.mean, x.mean - x.low), se,
                            se > 0 ? 2 * dlab_normal_cdf(-fabs(value) / se) : NAN };
}

/* The smallest significant difference, for one treated request. */
static double critical(const dlab_shares_test *p, double baseline, double treated)
{
    const double k = p->control_size, pooled = (treated + k * baseline) / (1 + k);
    return -dlab_normal_quantile(p->alpha / 2) * sqrt(pooled * (1 - pooled) * (1 + 1 / k));
}

/* The standard error of the difference, for one treated request. */
static double spread(const dlab_shares_test *p, double baseline, double treated)
{
    return sqrt(treated * (1 - treated) + baseline * (1 - baseline) / p->control_size);
}

double dlab_shares_power(const dlab_shares_test *p, double baseline, double treated, double n)
{
    const double shift = (treated - baseline) * sqrt(n), edge = critical(p, baseline, treated);
    const double se = spread(p, baseline, treated);
    return dlab_normal_cdf((shift - edge) / se) + dlab_normal_cdf((-shift - edge) / se);
}

double dlab_shares_needed(const dlab_shares_test *p, double baseline, double treated)
{
    const double margin = dlab_normal_quantile(p->power) * spread(p, baseline, treated);
    const double root = (critical(p, baseline, treated) + margin) / (treated - baseline);
    return treated != baseline ? root * root : NAN;
}
