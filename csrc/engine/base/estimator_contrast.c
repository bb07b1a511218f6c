/* The interval of the difference or the ratio of two estimates.
 *
 * Both come from the limits of a sum b + c a. The difference has c = -1, and the interval of the ratio
 * holds each r for which that of b - r a holds 0 (Fieller, JRSS B 16, 1954). The sum gets Student's t
 * interval, paired or that of Welch, lengthened for its skewness. What the intervals of the sides have beyond
 * Student's, such as a bound or an open end, is added in squares (Zou and Donner, Statistics in Medicine 27,
 * 2008), as far as the pairs do not share it. For outcomes that is the method of Newcombe (Statistics in
 * Medicine 17, 1998). The allowance for a tail is added last: large values that the runs have missed would
 * raise both sides, so it cancels as far as the pairs move together. */
#include "engine/base/estimator.h"

#include <distlab/numerics.h>

typedef struct moments {
    double n, mean;
    double variance, cubes; /* the second and third moment of the estimate */
    double down, up;        /* from the estimate to its limits */
    double tail;            /* the allowance for a tail, which `up` leaves out */
    double t;
    bool outcomes;
} moments;

typedef struct pair {
    moments a, b;
    bool paired, outcomes;
    double covariance, aab, abb; /* mixed moments */
    double correlation;
    double apart; /* the share of pairs that may differ as independent runs do, though none of these has */
    double scale; /* the values of both sides are multiplied by this; see dlab_moment_scale */
    dlab_level *level;
} pair;

static double second(double sum, double n) { return sum / (n * (n - 1)); }
static double third(double sum, double n) { return n > 2 ? sum / (n * (n - 1) * (n - 2)) : 0; }

/* Split off what the upper limit of a mean has beyond its margin. Other allowances move both limits. */
static void separate_tail(moments *m, double above, const dlab_level *level)
{
    const double se = sqrt(m->variance), skewness = m->cubes / (se * se * se), rounding = 1 + 1e-6;
    const double up = dlab_mean_margin(se, skewness, INFINITY, above, level);
    const double down = dlab_mean_margin(se, -skewness, above, INFINITY, level);
    if (!(m->up > rounding * up && m->down <= rounding * down && isfinite(m->up))) return;
    m->tail = m->up - up;
    m->up = up;
}

static moments moments_of(const dlab_side *s, double scale, const dlab_quantity_range *range,
                          dlab_level *level)
{
    const dlab_interval *v = &s->interval;
    moments m = { .mean = scale * v->mean,
                  .down = scale * (v->mean - v->low),
                  .up = scale * (v->high - v->mean) };
    m.outcomes = range->min == 0 && range->max == 1;
    for (size_t i = 0; i < s->n; i++) {
        const double x = scale * s->influence[i], value = v->mean + s->influence[i];
        if (isnan(x)) continue;
        m.n++;
        m.variance += x * x;
        m.cubes += x * x * x;
        m.outcomes &= fabs(value * (1 - value)) < DLAB_ROUNDING;
    }
    m.variance = second(m.variance, m.n);
    m.cubes = third(m.cubes, m.n);
    m.t = m.n > 1 ? dlab_level_t(level, m.n - 1) : NAN;
    if (range->is_mean && isinf(range->max) && m.n > 1 && m.variance > 0)
        separate_tail(&m, m.mean - scale * range->min, level);
    return m;
}

/* The runs of one side all agree, so its limits allow for a rare run of any size. If the runs of the other
 * side have other values, such a run is taken to be no further off than the furthest of these. */
static void narrow_bound(moments *steady, const dlab_side *other, double scale, double confidence)
{
    double furthest = 0;
    if (steady->variance != 0) return;
    for (size_t i = 0; i < other->n; i++)
        furthest = fmax(furthest, fabs(scale * (other->interval.mean + other->influence[i]) - steady->mean));
    if (!(furthest > DLAB_ROUNDING * fabs(steady->mean))) return;
    const double most = furthest * dlab_zero_bound(steady->n, confidence);
    if (steady->down > most) steady->down = most;
    if (steady->up > most) steady->up = most;
}

/* Common random numbers keep a pair together until a rare event strikes only one of its runs. Unless three
 * pairs in four move as the estimate does, such events can be most of the difference. */
static bool most_move_alike(const dlab_side *a, const dlab_side *b, double pairs)
{
    const double difference = b->interval.mean - a->interval.mean, sign = difference > 0 ? 1 : -1;
    double alike = 0;
    for (size_t i = 0; i < a->n; i++)
        alike +=
            sign * (difference + b->influence[i] - a->influence[i]) > DLAB_ROUNDING * fabs(a->interval.mean);
    return alike >= 0.75 * pairs;
}

static double largest_value(const dlab_side *side)
{
    double largest = fabs(side->interval.mean);
    for (size_t i = 0; i < side->n; i++) largest = fmax(largest, fabs(side->influence[i]));
    return largest;
}

static pair pair_of(const dlab_side *a, const dlab_side *b, bool paired, const dlab_quantity_range *range,
                    dlab_level *level)
{
    pair p = { .scale = dlab_moment_scale(fmax(largest_value(a), largest_value(b))), .level = level };
    p.a = moments_of(a, p.scale, range, level);
    p.b = moments_of(b, p.scale, range, level);
    p.outcomes = p.a.outcomes && p.b.outcomes;
    if (!p.outcomes) {
        narrow_bound(&p.a, b, p.scale, level->confidence);
        narrow_bound(&p.b, a, p.scale, level->confidence);
    }
    p.paired = paired && a->n == b->n;
    for (size_t i = 0; i < a->n && p.paired; i++)
        p.paired = !isnan(a->influence[i]) == !isnan(b->influence[i]);
    for (size_t i = 0; i < a->n && p.paired; i++) {
        const double x = p.scale * a->influence[i], y = p.scale * b->influence[i];
        if (isnan(x)) continue;
        p.covariance += second(x * y, p.a.n);
        p.aab += third(x * x * y, p.a.n);
        p.abb += third(x * y * y, p.a.n);
    }
    const double both = sqrt(p.a.variance * p.b.variance);
    /* Newcombe lowers a positive correlation of outcomes by half a pair. */
    const double shared =
        p.outcomes && p.covariance > 0 ? fmax(p.covariance - second(0.5, p.a.n), 0) : p.covariance;
    p.correlation = both > 0 ? fmin(shared / both, 1) : 0;
    if (p.paired && range->variation != DLAB_CANNOT_VARY && !most_move_alike(a, b, p.a.n))
        p.apart = dlab_zero_bound(p.a.n, level->confidence);
    return p;
}

/* The standard error of b + c a. Rounding must not make equal pairs differ. */
static double error_of(const pair *p, double c)
{
    const double own = p->b.variance + c * c * p->a.variance, variance = own + 2 * c * p->covariance;
    return variance <= 1e-14 * own ? 0 : sqrt(variance);
}

static double square(double x) { return x * x; }

/* By how much the square of a margin exceeds that of `factor` standard errors. */
static double excess(double margin, double factor, double variance)
{
    return fmax(square(margin) - square(factor) * variance, 0);
}

/* The same as `reach` below, without tails. */
static double reach_of_runs(const pair *p, double c, double side)
{
    const moments *a = &p->a, *b = &p->b;
    const double of_a = c == 0 ? 0 : fabs(c) * (c * side > 0 ? a->up : a->down),
                 of_b = side > 0 ? b->up : b->down;
    const double along = c < 0 ? p->correlation : -p->correlation, se = error_of(p, c);
    if (p->outcomes) return sqrt(fmax(square(of_a) + square(of_b) - 2 * along * of_a * of_b, 0));
    const double va = c * c * a->variance, vb = b->variance;
    const double unseen = p->apart * sqrt(a->n * fmax(va + vb - se * se, 0));
    if (se == 0 && along > 0 && p->apart == 0) return 0;
    if (isinf(of_a) || isinf(of_b)) return INFINITY;
    const double welch = square(va + vb) / (square(va) / (a->n - 1) + square(vb) / (b->n - 1));
    const double t = dlab_level_t(p->level, p->paired || !(welch > 0) ? fmin(a->n, b->n) - 1 : welch);
    const double cubes = b->cubes + c * (3 * p->abb + c * (3 * p->aab + c * a->cubes));
    /* One run alone gives a skewness of 1; more is rounding. */
    const double skewed =
        se > 0 ? se * dlab_skewed_factor(p->level, fmin(side * cubes / (se * se * se), 1)) : 0;
    const double more = excess(of_a, a->t, va) + excess(of_b, b->t, vb);
    /* What no skewness explains, such as the width of a bucket, is no scatter that the pairs could share. */
    const double most = dlab_skewed_factor(p->level, 1) - t;
    const double own =
        fmax((1 - fmax(along, 0)) * more, excess(of_a, a->t + most, va) + excess(of_b, b->t + most, vb));
    const double found = sqrt(square(unseen) + fmax(square(skewed), square(t * se) + own));
    /* The error of an open quantile comes from its tail, and says little about its lower limit. The sum
     * reaches no further than both sides at their limits. */
    return isinf(a->up + b->up) ? fmin(found, of_a + of_b) : found;
}

/* The distance from b + c a to its upper limit if `side` is 1, to its lower limit if it is -1. */
static double reach(const pair *p, double c, double side)
{
    const double of_a = side * c * p->a.tail, of_b = side * p->b.tail;
    const double outwards = fmax(of_a, 0) + fmax(of_b, 0), inwards = fmin(of_a, 0) + fmin(of_b, 0);
    return reach_of_runs(p, c, side) + fmax(outwards + fmax(p->correlation, 0) * inwards, 0);
}

/* An interval without limits. Returns whether the sides have the limits to give it some. */
static bool begin(const pair *p, double value, dlab_interval *v)
{
    *v = (dlab_interval){ value, NAN, NAN, NAN, (int64_t)fmin(p->a.n, p->b.n) };
    return v->n > 1 && isfinite(value) && !isnan(p->a.down + p->a.up + p->b.down + p->b.up);
}

dlab_interval dlab_estimate_difference(const dlab_side *a, const dlab_side *b, bool paired,
                                       const dlab_quantity_range *range, dlab_level *level)
{
    const pair p = pair_of(a, b, paired, range, level);
    dlab_interval v;
    if (!begin(&p, b->interval.mean - a->interval.mean, &v)) return v;
    v.se = error_of(&p, -1) / p.scale;
    v.low = v.mean - reach(&p, -1, -1) / p.scale;
    v.high = v.mean + reach(&p, -1, 1) / p.scale;
    return dlab_interval_cut(v, range->min - range->max, range->max - range->min);
}

typedef struct ratio_limit {
    const pair *pair;
    double side; /* 1: the upper limit */
} ratio_limit;

/* By how much the interval of b - r a misses 0; negative if it holds 0. */
static double miss(double r, void *data)
{
    const ratio_limit *limit = data;
    const pair *p = limit->pair;
    const double side = p->a.mean > 0 ? limit->side : -limit->side;
    return -side * (p->b.mean - r * p->a.mean) - reach(p, -r, side);
}

/* Step away from the estimate, further each time, until a ratio is excluded. */
static double limit_of_ratio(const pair *p, double estimate, double side)
{
    enum { STEPS = 24 };
    ratio_limit limit = { p, side };
    double inside = estimate, step = -miss(estimate, &limit) / fabs(p->a.mean);
    if (step <= 1e-14 * fabs(estimate)) return estimate;
    for (int k = 0; k < STEPS && isfinite(step); k++, step *= 2) {
        const double r = estimate + side * step;
        if (miss(r, &limit) > 0) return dlab_root(miss, &limit, fmin(inside, r), fmax(inside, r), 0);
        inside = r;
    }
    return side * INFINITY;
}

dlab_interval dlab_estimate_ratio(const dlab_side *a, const dlab_side *b, bool paired,
                                  const dlab_quantity_range *range, dlab_level *level)
{
    const pair p = pair_of(a, b, paired, range, level);
    dlab_interval v;
    if (!begin(&p, p.b.mean / p.a.mean, &v)) return v;
    v.se = error_of(&p, -v.mean) / fabs(p.a.mean);
    v.low = limit_of_ratio(&p, v.mean, -1);
    v.high = limit_of_ratio(&p, v.mean, 1);
    return range->min >= 0 ? dlab_interval_cut(v, 0, INFINITY) : v;
}
