/* How far a mean over N draws from a known distribution can fall short of the truth.
 *
 * A draw X that keeps a server delays all who arrive meanwhile, by X / 2 on average. So a mean time grows at
 * most in proportion to the mean of Y = X^2 over the draws, as in the formula of Pollaczek and Khinchine.
 * Their number, and so the share of the times beyond a quantile, grows at most in proportion to Y = X.
 *
 * By Chernoff's bound, the chance that the mean of N draws is at most a is no more than exp(-N I). Here I is
 * the divergence from the true distribution to the one that is tilted by exp(-theta Y) until its mean is a.
 * Setting that chance to 1 - confidence gives the *unlucky sample*: the draws look like the tilted
 * distribution, which lacks the far tail. For an event that either happens or not, this is the rule of three.
 *
 * The unlucky sample falls short by a factor, and by a number of its own standard errors. Student's interval,
 * lengthened for skewness, holds for exponential draws, so that number is taken relative to theirs. */
#include "engine/base/estimator.h"

#include <distlab/numerics.h>

/* Cells of X, from a sixteenth of the mean up. Eight of them make a factor of two. */
enum { CELLS_PER_DOUBLING = 8, CELLS_MAX = 40 * CELLS_PER_DOUBLING };

/* The distribution of Y, with X in units of its mean. */
typedef struct effects {
    double value[CELLS_MAX], chance[CELLS_MAX];
    int count;
    double mean;
    double divergence; /* of the unlucky sample */
} effects;

/* Tabulate Y = X^power, for a power of 1 or 2. */
static void tabulate(effects *y, const dlab_distribution *d, const dlab_pool *pool, double power)
{
    const double mean = dlab_distribution_mean(d, pool);
    const double step = exp2(1.0 / CELLS_PER_DOUBLING);
    double edge = 1.0 / 16;
    double beyond = 1;
    y->count = 0;
    y->mean = 0;
    for (int k = 0; k < CELLS_MAX && beyond * pow(edge, power) > 1e-12; k++, edge *= step) {
        const double chance = beyond - dlab_distribution_tail(d, pool, mean * edge);
        if (!(chance > 0)) continue;
        const double value = pow(edge * edge / step, power / 2);
        y->value[y->count] = value;
        y->chance[y->count++] = chance;
        y->mean += chance * value;
        beyond = dlab_distribution_tail(d, pool, mean * edge);
    }
    /* A Pareto tail can have much of the mean beyond the last cell, where no sample reaches. */
    if (beyond * pow(edge, power) > 1e-6)
        y->mean = fmax(y->mean, power == 2 ? 1 + dlab_distribution_scv(d, pool) : 1);
}

typedef struct tilted {
    double mean, variance, divergence;
} tilted;

/* Values count from the least one, so that no weight vanishes however large theta is. */
static tilted tilt(const effects *y, double theta)
{
    double lost = 0, total = 0, sum = 0, sum_of_squares = 0;
    for (int k = 0; k < y->count; k++) {
        const double above = y->value[k] - y->value[0];
        const double change = expm1(-theta * above);
        const double weight = y->chance[k] * (change > -0.5 ? 1 + change : exp(-theta * above));
        lost += y->chance[k] * change;
        total += weight;
        sum += weight * above;
        sum_of_squares += weight * above * above;
    }
    const double mean = sum / total;
    return (tilted){ .mean = y->value[0] + mean,
                     .variance = fmax(sum_of_squares / total - mean * mean, 0),
                     .divergence = -theta * mean - (lost > -0.5 ? log1p(lost) : log(total)) };
}

static double excess_divergence(double log_theta, void *data)
{
    const effects *y = data;
    return log(fmax(tilt(y, exp(log_theta)).divergence, 1e-300) / y->divergence);
}

/* The shortfall of the unlucky sample. `error_factor` is in standard deviations of one of its draws. */
static dlab_tail find_shortfall(const dlab_distribution *d, const dlab_pool *pool, double power,
                                double divergence)
{
    const double least = -60, most = 12; /* of log(theta); the latter leaves only the first cell */
    effects y;
    tabulate(&y, d, pool, power);
    y.divergence = divergence;
    if (y.count < 2 || excess_divergence(least, &y) >= 0) return (dlab_tail){ 0 };
    if (excess_divergence(most, &y) <= 0) /* all draws can be of the least value */
        return (dlab_tail){ .mean_factor = y.mean / y.value[0], .error_factor = INFINITY };
    const tilted unlucky = tilt(&y, exp(dlab_root(excess_divergence, &y, least, most, 0)));
    return (dlab_tail){ .mean_factor = y.mean / unlucky.mean,
                        .error_factor = (y.mean - unlucky.mean) / sqrt(unlucky.variance) };
}

/* The same with `error_factor` relative to that of exponential draws; all zero if it is no larger. */
static dlab_tail find_excess(const dlab_distribution *d, const dlab_pool *pool, double power,
                             double divergence)
{
    static const dlab_distribution exponential = { .kind = DLAB_DIST_EXPONENTIAL, .p = { 1 } };
    dlab_tail tail = find_shortfall(d, pool, power, divergence);
    const double usual = find_shortfall(&exponential, NULL, power, divergence).error_factor;
    if (isfinite(usual)) tail.error_factor /= usual;
    return tail.error_factor > 1 ? tail : (dlab_tail){ 0 };
}

bool dlab_has_light_tail(const dlab_distribution *d)
{
    switch (d->kind) {
    case DLAB_DIST_GAMMA:
    case DLAB_DIST_WEIBULL: return d->p[0] >= 1;
    case DLAB_DIST_HYPEREXPONENTIAL:
    case DLAB_DIST_LOGNORMAL:
    case DLAB_DIST_PARETO:
    case DLAB_DIST_BIMODAL:
    case DLAB_DIST_EMPIRICAL:
    case DLAB_DIST_MIXTURE: return false;
    default: return true;
    }
}

dlab_tail dlab_tail_of_draws(const dlab_distribution *d, const dlab_pool *pool, double draws,
                             double confidence)
{
    const double mean = dlab_distribution_mean(d, pool);
    if (dlab_has_light_tail(d) || !(mean > 0)) return (dlab_tail){ 0 };
    const double divergence = -log1p(-confidence) / draws;
    dlab_tail tail = { .mean_factor = INFINITY, .error_factor = INFINITY };
    if (!isinf(dlab_distribution_variance(d, pool))) tail = find_excess(d, pool, 2, divergence);
    if (isfinite(mean)) tail.share_factor = find_excess(d, pool, 1, divergence).error_factor;
    return tail;
}
