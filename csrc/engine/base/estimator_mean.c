/* The interval of a mean, or of a ratio of sums, over independent runs.
 *
 * It is Student's t interval (for a ratio with the delta method), lengthened on the side of the long tail. If
 * each run is one trial, it is Wilson's interval. If all runs agree, it is a bound, which counts the
 * independent pieces of the runs where these are known. The upper limit then allows for a known tail. */
#include "engine/base/estimator.h"

#include <distlab/numerics.h>

double dlab_level_t(dlab_level *level, double df)
{
    const double tail = 0.5 * (1 - level->confidence);
    if (level->z == 0) level->z = -dlab_normal_quantile(tail);
    if (level->df != df) level->t = -dlab_t_quantile(tail, df);
    level->df = df;
    return level->t;
}

/* The first two terms by which the transformation of Hall (JRSS B 54, 1992) and Willink (Communications in
 * Statistics 34, 2005) moves a limit. The whole transformation jumps at a skewness that five normal values
 * often have. The short side keeps Student's limit, because a few runs often show a skewness of the wrong
 * sign. */
double dlab_skewed_factor(const dlab_level *level, double skewness)
{
    const double a = skewness > 0 ? skewness / 6 : 0, z = level->z;
    return level->t + a * (2 * z * z + 1) + a * a * z * (20 * z * z / 3 + 4);
}

/* Widen an interval for a kind of run that none of these has been. At most about 3 in `runs` are of that kind
 * (the "rule of three"). Without an end of the range, such a run is taken to be off by the value at most,
 * or to rise by `hit` if that is more. */
static dlab_interval allow_for_others(dlab_interval v, double runs, double hit,
                                      const dlab_quantity_range *range, double confidence)
{
    const double share = dlab_zero_bound(runs, confidence);
    const double step = v.mean != 0 ? fabs(v.mean) : hit > 0 ? hit : INFINITY;
    v.low -= share * (isfinite(range->min) ? v.low - range->min : step);
    v.high += share * (isfinite(range->max) ? range->max - v.high : fmax(step, hit));
    return v;
}

/* Whether the quantity is a share, and no hit can affect more than one piece of a run. */
static bool has_pieces(const dlab_quantity_range *range)
{
    const bool is_undisturbed = range->variation == DLAB_MAY_VARY || range->variation == DLAB_VARIES ||
                                range->variation == DLAB_MEETS_CHANCE;
    return range->pieces >= 1 && range->min == 0 && range->max == 1 && is_undisturbed;
}

/* Narrow the bound of a share on which all runs agree. A piece scatters most if either all of its jobs are
 * hit or none, so the limits for as many trials as there are pieces hold however the hits cluster. */
static dlab_interval bound_by_pieces(dlab_interval bound, double all_pieces, double confidence)
{
    if (bound.mean == 0) {
        bound.high = dlab_zero_bound(all_pieces, confidence);
    } else if (bound.mean == 1) {
        bound.low = 1 - dlab_zero_bound(all_pieces, confidence);
    } else {
        const dlab_interval trials =
            dlab_proportion_interval(bound.mean * all_pieces, all_pieces, confidence);
        bound.low = fmax(bound.low, trials.low);
        bound.high = fmin(bound.high, trials.high);
    }
    return bound;
}

/* Widen the interval of a share if at most half of the runs have a hit. Hits come in clusters, and the first
 * few are often far smaller than those that make up most of the share. So the limit keeps the rule of three
 * for clusters that no run has met. Without a hit, such a cluster is a whole piece. Sizes span orders of
 * magnitude, so after k runs with a hit it is the geometric mean of one piece and k times the largest hit. */
static dlab_interval allow_for_clusters(dlab_interval interval, const double *num, const double *den,
                                        size_t n, double pieces, double confidence)
{
    const double no_hit = interval.mean < 0.5 ? 0 : 1;
    double runs = 0;
    double runs_with_hit = 0;
    double largest_hit = 0; /* as a share of its run */
    for (size_t i = 0; i < n; i++) {
        if (den != NULL && den[i] == 0) continue;
        const double hit = fabs((den != NULL ? num[i] / den[i] : num[i]) - no_hit);
        runs++;
        runs_with_hit += hit > 0;
        largest_hit = fmax(largest_hit, hit);
    }
    if (2 * runs_with_hit > runs) return interval;
    const double share_of_piece = pow(fmin(largest_hit * pieces, 1), runs_with_hit / (runs_with_hit + 1));
    const double unseen = share_of_piece * dlab_zero_bound(runs * pieces, confidence);
    if (no_hit == 0) interval.high = fmax(interval.high, interval.mean + unseen);
    else interval.low = fmin(interval.low, interval.mean - unseen);
    return interval;
}

/* Wilson's lower limit is too high after up to three hits. Brown, Cai and DasGupta (Statistical Science 16,
 * 2001, section 4.1.1) replace it by that of the Poisson distribution. */
static double least_share(double hits, double trials, double wilson, double confidence)
{
    if (hits < 1 || hits > 3) return wilson;
    return fmin(wilson, dlab_gamma_p_inverse(hits, 1 - confidence) / trials);
}

/* If each run is one trial that succeeds or fails (or no trial, with a denominator of 0), sum them and return
 * true. A quantity that is not known to be an outcome qualifies only if both 0 and 1 occur. */
static bool count_outcomes(const double *num, const double *den, size_t n, const dlab_quantity_range *range,
                           double *hits, double *trials)
{
    if (range->min != 0 || range->max != 1) return false;
    for (size_t i = 0; i < n; i++) {
        const double own = den != NULL ? den[i] : 1;
        if ((own != 0 && own != 1) || (num[i] != 0 && num[i] != own)) return false;
        *hits += num[i];
        *trials += own;
    }
    return (*hits > 0 && *hits < *trials) || (range->outcome && range->variation != DLAB_CANNOT_VARY);
}

/* The lower limit of a mean of `above` over the end of its range, from the gamma distribution with the same
 * relative error (Fay and Feuer, Statistics in Medicine 16, 1997). Unlike Student's, it stays above the end.
 * Few runs can underrate their error by far, so it is raised until a normal limit would be Student's. */
static double gamma_limit(double above, double se, const dlab_level *level)
{
    const double tail = 0.25 * (1 - level->confidence);
    const double scale = dlab_moment_scale(se);
    const double error = scale * se * fmax(level->t / -dlab_normal_quantile(tail), 1);
    const double shape = (scale * above) * (scale * above) / (error * error);
    return above * dlab_gamma_p_inverse(shape, tail) / shape;
}

/* Values that scatter widely beside the end of their range are skewed even if the sample does not show it: as
 * much as a gamma distribution, at least. */
double dlab_mean_margin(double se, double skewness, double ahead, double behind, const dlab_level *level)
{
    const double least = behind > 0 && behind < ahead ? 2 * se / behind * (1 - behind / ahead) : 0;
    const double found = se * dlab_skewed_factor(level, fmax(skewness, least));
    if (!(found > 0.5 * ahead && ahead > 0 && skewness <= 0)) return found;
    return fmin(found, ahead - gamma_limit(ahead, se, level));
}

/* Raise the upper limit for a tail. Each of its factors gives a limit, and the lower one is taken: the margin
 * is huge after a run has met a large value, and the factor on the mean is too large for a quantity that
 * hardly depends on the tail. If all `values` can have escaped a mishap, the rule of three bounds the share
 * of those that it delays. */
static dlab_interval allow_for_tail(dlab_interval v, double values, const dlab_quantity_range *range,
                                    double confidence)
{
    const dlab_tail *tail = &range->tail;
    if (range->variation == DLAB_CANNOT_VARY) return v;
    if (isinf(tail->mean_factor)) {
        v.high = INFINITY;
    } else if (tail->mean_factor > 1) {
        const double by_margin = v.mean + tail->error_factor * (v.high - v.mean);
        v.high = fmax(v.high, fmin(by_margin, v.mean + (tail->mean_factor - 1) * fabs(v.mean)));
    }
    if (tail->delay > 0 && exp(-tail->mishap * values) > (1 - confidence) / 2)
        v.high += tail->delay * dlab_zero_bound(values, confidence);
    return v;
}

/* A fault that shifts a run by nanoseconds tells nothing about one that hits it. Near the end of the range,
 * as for an availability of six nines, a small difference is all that there is to measure. */
static bool agree(double a, double b, const dlab_quantity_range *range)
{
    const double trifle = 1e-6 * fmin(fabs(b), range->max - b);
    return fabs(a - b) <= fmax(DLAB_ROUNDING * fabs(b), trifle);
}

/* The common value is found by the majority vote of Boyer and Moore. */
bool dlab_nearly_all_agree(const double *num, const double *den, size_t n, const dlab_quantity_range *range)
{
    enum { FEW = 3 };
    double common = NAN;
    size_t lead = 0, same = 0, other = 0;
    for (size_t i = 0; i < n; i++) {
        const double value = den != NULL ? num[i] / den[i] : num[i];
        if (isnan(value)) continue;
        if (lead == 0) common = value;
        lead = agree(value, common, range) ? lead + 1 : lead - 1;
    }
    for (size_t i = 0; i < n; i++) {
        const double value = den != NULL ? num[i] / den[i] : num[i];
        if (agree(value, common, range)) same++;
        else if (!isnan(value)) other++;
    }
    return other <= FEW && same > other && !dlab_is_no_hit(common, range);
}

dlab_interval dlab_estimate_mean(const double *num, const double *den, size_t n,
                                 const dlab_quantity_range *range, dlab_level *level, double *influence)
{
    dlab_interval v = den != NULL ? dlab_ratio_interval(num, den, n, NAN) : dlab_mean_interval(num, n, NAN);
    double weight = 0, runs = 0, cubes = 0, hits = 0, trials = 0;
    for (size_t i = 0; i < n; i++) {
        weight += (den != NULL ? den[i] : 1) / (double)n;
        runs += den == NULL || den[i] != 0;
    }
    const bool outcomes = count_outcomes(num, den, n, range, &hits, &trials);
    const double scale = dlab_moment_scale(v.se);
    for (size_t i = 0; i < n; i++) {
        const double own = den != NULL ? den[i] : 1, effect = (num[i] - v.mean * own) / weight;
        cubes += (scale * effect) * (scale * effect) * (scale * effect);
        if (influence != NULL) influence[i] = !outcomes ? effect : own != 0 ? num[i] - v.mean : NAN;
    }
    if (n < 2 || !isfinite(v.mean) || !isfinite(v.se)) return v;
    if (outcomes) {
        const dlab_interval wilson = dlab_proportion_interval(hits, trials, level->confidence);
        v.low = least_share(hits, trials, wilson.low, level->confidence);
        v.high = trials - hits > 3
                     ? wilson.high
                     : 1 - least_share(trials - hits, trials, 1 - wilson.high, level->confidence);
        return v;
    }
    const double count = (double)n, above = v.mean - range->min, below = range->max - v.mean;
    const double values = fmax(weight * count, runs);
    if (v.se <= 1e-14 * fabs(v.mean)) {
        for (size_t i = 0; i < n && influence != NULL; i++) influence[i] = 0;
        v = (dlab_interval){ v.mean, v.mean, v.mean, 0, v.n };
        if (dlab_may_differ(v.mean, range))
            v = allow_for_others(v, runs, range->hit, range, level->confidence);
        if (has_pieces(range) && v.low < v.high)
            v = bound_by_pieces(v, runs * range->pieces, level->confidence);
        if (runs < 2 && range->variation != DLAB_CANNOT_VARY)
            v = (dlab_interval){ v.mean, range->min, range->max, NAN, v.n };
        return dlab_interval_cut(allow_for_tail(v, values, range, level->confidence), range->min, range->max);
    }
    /* Only runs that measured something tell how much they scatter. */
    (void)dlab_level_t(level, fmax(runs - 1, 1));
    const double error = scale * v.se;
    const double skewness = n > 2 ? cubes / (count * (count - 1) * (count - 2)) / (error * error * error) : 0;
    v.low = v.mean - dlab_mean_margin(v.se, -skewness, above, below, level);
    v.high = v.mean + dlab_mean_margin(v.se, skewness, below, above, level);
    v = allow_for_tail(v, values, range, level->confidence);
    if (has_pieces(range)) v = allow_for_clusters(v, num, den, n, range->pieces, level->confidence);
    if (dlab_misses_an_upset(range) ||
        (range->variation == DLAB_RANDOM_FAULTS && dlab_nearly_all_agree(num, den, n, range)))
        v = allow_for_others(v, runs, 0, range, level->confidence);
    return dlab_interval_cut(v, range->min, range->max);
}
