/* The interval of a quantile of merged runs.
 *
 * Values within a run depend on each other: slow requests come in bursts. So each run is one observation of
 * the share of values beyond the quantile (Woodruff, JASA 47, 1952), and the variance of that share tells how
 * many independent values the runs are worth (Korn and Graubard, Survey Methodology 24, 1998). The limits are
 * the order statistics that enclose the quantile of so many values. With too few of them on one side, that
 * side has no limit. That share is a mean, so a known heavy tail widens its margin as it does any mean's. */
#include "engine/base/estimator.h"
#include "engine/base/listed.h"

/* The share of the values above x, and how its estimate from these runs scatters. */
typedef struct tail {
    double share, variance, cubes;
} tail;

/* `effects` receives n times the effect of each run on the share. */
static tail tail_above(const dlab_merged_runs *m, double x, double *effects)
{
    const double n = (double)m->n, total = (double)m->all->count;
    tail t = { 0, 0, 0 };
    for (size_t i = 0; i < m->n; i++) {
        const dlab_histogram *h = &m->runs[i];
        effects[i] = h->count > 0 ? (double)h->count * (1 - dlab_histogram_cdf(h, m->cells, x)) : 0;
        t.share += effects[i] / total;
    }
    for (size_t i = 0; i < m->n; i++) {
        effects[i] = (effects[i] - t.share * (double)m->runs[i].count) * n / total;
        t.variance += effects[i] * effects[i] / (n * (n - 1));
        t.cubes += effects[i] * effects[i] * effects[i] / (n * n * n);
    }
    return t;
}

/* The number of independent values whose share would have this variance; at most the number of values. */
static double worth(tail t, double total)
{
    return t.variance > 1e-30 ? fmin(t.share * (1 - t.share) / t.variance, total) : total;
}

/* The least share of `size` independent values that lies on a side of the quantile where the share `expected`
 * is expected: a quantile of the binomial distribution, by the expansion of Cornish and Fisher. If it is not
 * positive, the side can be empty. */
static double least_beyond(double size, double expected, double z)
{
    const double mean = size * expected;
    if (!(mean > z * z * (1 - expected) / 2)) return 0; /* the expansion fails below this */
    return (mean - z * sqrt(mean * (1 - expected)) + (z * z - 1) * (1 - 2 * expected) / 6 - 0.5) / size;
}

static bool all_alike(const dlab_merged_runs *m)
{
    const dlab_histogram *first = m->runs;
    if (m->all->min == m->all->max) return true;
    for (const dlab_histogram *h = first + 1; h < first + m->n; h++)
        if (h->count != first->count || h->sum[0] != first->sum[0] || h->squares[0] != first->squares[0])
            return false;
    return true;
}

static bool nearly_all_alike(const dlab_merged_runs *m, const dlab_quantity_range *range, double *scratch)
{
    for (size_t i = 0; i < m->n; i++)
        scratch[i] = m->scale * dlab_histogram_sum(&m->runs[i]) / (double)m->runs[i].count;
    return dlab_nearly_all_agree(scratch, NULL, m->n, range);
}

/* Far from the quantile, the values can come from fewer runs than near it. So move a limit on until the runs
 * also show that less than the share `expected` lies beyond the limit itself (Francisco and Fuller, Annals of
 * Statistics 19, 1991). `beyond` and the result are the share that does; `side` is 1 for the upper limit.
 * The error of the share is taken to be `factor` times what the runs show. */
static double confirmed(const dlab_merged_runs *m, double beyond, double expected, double side, double factor,
                        const dlab_level *level, double *scratch)
{
    enum { STEPS = 6 };
    const double total = (double)m->all->count;
    for (int k = 0; k < STEPS && beyond * total >= 0.5; k++) {
        const double x = dlab_histogram_quantile(m->all, m->all_cells, side > 0 ? 1 - beyond : beyond);
        const tail t = tail_above(m, side > 0 ? x : ceil(x) - 1, scratch);
        const double share = side > 0 ? t.share : 1 - t.share, se = sqrt(t.variance);
        if (!(t.variance > 1e-30)) break;
        const double most = share + factor * se * dlab_skewed_factor(level, side * t.cubes / (se * se * se));
        if (most <= expected * 1.001) break;
        beyond = fmin(beyond, share) * expected / most;
    }
    return beyond;
}

/* The value at the level q. Where a bucket holds many of all values, or as many as lie beyond q, they
 * may well be equal, and interpolation says nothing: the limit is then the bucket's end on this side. */
static double limit_at(const dlab_merged_runs *m, double q, double side)
{
    const double x = dlab_histogram_quantile(m->all, m->all_cells, fmin(fmax(q, 0), 1));
    const uint32_t bucket = dlab_histogram_index((int64_t)x);
    const double first = (double)dlab_histogram_edge(bucket),
                 last = (double)dlab_histogram_edge(bucket + 1) - 1;
    const double share =
        dlab_histogram_cdf(m->all, m->all_cells, last) - dlab_histogram_cdf(m->all, m->all_cells, first - 1);
    return m->scale * (x > 0 && share > fmin(0.05, 1 - q) ? (side > 0 ? last : first) : x);
}

dlab_interval dlab_estimate_quantile(const dlab_merged_runs *m, double q, const dlab_quantity_range *range,
                                     dlab_level *level, double *influence)
{
    const double total = (double)m->all->count, x = dlab_histogram_quantile(m->all, m->all_cells, q);
    const double best = dlab_listed_quantile(m->runs, m->n, m->cells, q, x);
    const double mean = m->n > 0 ? dlab_listed_scaled(&m->runs[0], m->scale, best) : m->scale * best;
    dlab_interval v = { .mean = mean, .low = NAN, .high = NAN, .se = NAN, .n = (int64_t)m->n };
    double runs = 0;
    for (size_t i = 0; i < m->n; i++) {
        runs += m->runs[i].count > 0;
        influence[i] = 0;
    }
    if (m->n < 2 || isnan(x)) return v;
    const bool alike = all_alike(m) && (runs > 1 || range->variation == DLAB_CANNOT_VARY);
    if (alike && !dlab_may_differ(m->scale * (double)m->all->max, range))
        return (dlab_interval){ v.mean, v.mean, v.mean, 0, v.n };

    const bool faults = range->variation == DLAB_RANDOM_FAULTS;
    /* Equal values, as from a constant delay, are no reason to think that chance changes whole runs. */
    const bool alike_by_chance = alike && range->variation != DLAB_MEETS_CHANCE;
    const bool one_value_each =
        alike_by_chance || runs < 2 || (faults && nearly_all_alike(m, range, influence));

    /* Many values can equal the quantile, so the runs are compared on both sides of it. */
    const tail from = tail_above(m, ceil(x) - 1, influence);
    const tail beyond = x == floor(x) ? tail_above(m, x, influence) : from;
    const double t = dlab_level_t(level, fmax(runs - 1, 1)), z = level->z;
    double size = fmin(worth(from, total), worth(beyond, total));
    size = one_value_each ? runs : size * z * z / (t * t);

    /* Some runs can be of a kind that none of these has been. After an upset, all their values can lie beyond
     * either limit. After worse faults, as many can lie above as the worst of these runs adds to the tail. */
    const double others = dlab_zero_bound(runs, level->confidence);
    const double unseen = dlab_misses_an_upset(range) ? others : 0;
    double worse = unseen;
    for (size_t i = 0; i < m->n && faults && !one_value_each; i++) worse = fmax(worse, others * influence[i]);
    const double below = confirmed(m, least_beyond(size, q, z), q, -1, 1, level, influence);
    double above = confirmed(m, least_beyond(size, 1 - q, z), 1 - q, 1, 1, level, influence);
    const double low = dlab_histogram_quantile(m->all, m->all_cells, fmax(below, 0));
    const double high = dlab_histogram_quantile(m->all, m->all_cells, fmin(1 - above, 1));
    v.se = m->scale * (high - low) / (2 * t);
    const double factor = range->tail.share_factor;
    if (factor > 1) {
        const double least = least_beyond(size / (factor * factor), 1 - q, z);
        above = fmin(above, confirmed(m, least, 1 - q, 1, factor, level, influence));
    }
    v.low = below > unseen ? fmin(limit_at(m, below - unseen, -1), v.mean) : -INFINITY;
    v.high = above > worse ? fmax(limit_at(m, 1 - above + worse + 0.5 / total, 1), v.mean) : INFINITY;

    /* The influence of a run is in proportion to its share of the tail. */
    (void)tail_above(m, beyond.variance > 1e-30 ? x : ceil(x) - 1, influence);
    double squares = 0;
    for (size_t i = 0; i < m->n; i++) squares += influence[i] * influence[i];
    const double scale = squares > 1e-30 ? v.se * sqrt((double)m->n * ((double)m->n - 1) / squares) : 0;
    for (size_t i = 0; i < m->n; i++) influence[i] *= scale;
    return dlab_interval_cut(v, range->min, range->max);
}
