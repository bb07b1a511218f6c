/* The confidence intervals of everything that distlab estimates from independent runs: means and ratios,
 * quantiles of merged histograms, and differences and ratios of two of these. Each aims to hold the true
 * value at least as often as its confidence says, also if the runs are few, skewed or dependent within.
 *
 * A limit that the runs do not determine is the end of the range, which can be infinite. With fewer than
 * two runs, both limits are NaN. docs/reference/intervals.md has the methods and their coverage. */
#ifndef DISTLAB_ESTIMATOR_H
#define DISTLAB_ESTIMATOR_H
#include <stdbool.h>

#include <distlab/histogram.h>
#include <distlab/statistics.h>

/* A confidence, and the quantiles that were computed for it. Set `confidence` and zero the rest. */
typedef struct dlab_level {
    double confidence;
    double z, t, df;
} dlab_level;

/* The two-sided quantile of Student's t. It takes microseconds, so the last one is remembered. */
double dlab_level_t(dlab_level *level, double df);

typedef enum dlab_variation {
    DLAB_MAY_VARY, /* no sign of chance; a value that all runs share is exact, unless it is 0 or at a limit */
    DLAB_VARIES,
    DLAB_CANNOT_VARY,
    DLAB_MEETS_CHANCE, /* the runs are random, and nothing proves that this quantity is not */
    DLAB_CAN_BE_UPSET, /* it varies, and all runs have missed an event that changes a whole run */
    DLAB_RANDOM_FAULTS /* it varies, and a rare run can meet worse faults than all of these */
} dlab_variation;

/* How far rare, large values that the runs have missed can raise an estimate. All zero: not at all. */
typedef struct dlab_tail {
    double mean_factor;  /* the truth is at most this multiple of the estimate; infinite: no bound is known */
    double error_factor; /* nor is it further above than this multiple of the usual margin */
    double share_factor; /* the same multiple for the share of the values beyond a quantile */
    double mishap;       /* each value is delayed with at least this probability, as by a lost message */
    double delay;        /* by about this time at most */
} dlab_tail;

/* What is known of a quantity before it is measured. */
typedef struct dlab_quantity_range {
    double min, max; /* can be infinite */
    dlab_variation variation;
    bool outcome; /* it is 0 or 1 in each run */
    double hit;   /* without a finite max: the most that it can be in a run that differs; 0: not known */
    /* Of a share in 0..1: a run consists of at least this many independent pieces of equal size. Up to 1: a
     * hit may affect a whole run. It is ignored with random faults and with upsets. */
    double pieces;
    dlab_tail tail; /* of a time */
    bool is_mean;   /* in a comparison: both sides come from dlab_estimate_mean, and may share a tail */
} dlab_quantity_range;

/* The ratio sum(num) / sum(den) of n runs; their mean if den is NULL. If `influence` is not NULL, it receives
 * for each run n times its effect on the estimate, or NaN if the run has no outcome. */
dlab_interval dlab_estimate_mean(const double *num, const double *den, size_t n,
                                 const dlab_quantity_range *range, dlab_level *level, double *influence);

/* The packed histograms of n runs, and their sum. */
typedef struct dlab_merged_runs {
    const dlab_histogram *runs;
    size_t n;
    const uint64_t *cells; /* of the runs */
    const dlab_histogram *all;
    const uint64_t *all_cells;
    double scale; /* of a recorded integer, in the unit of the range and of the result */
} dlab_merged_runs;

/* The q-quantile of the values of all runs together. `influence` has n places, and is filled as above. */
dlab_interval dlab_estimate_quantile(const dlab_merged_runs *merged, double q,
                                     const dlab_quantity_range *range, dlab_level *level, double *influence);

/* One of two estimates that are compared, as the functions above gave it. */
typedef struct dlab_side {
    dlab_interval interval;
    const double *influence; /* NaN: this run is missing */
    size_t n;
} dlab_side;

/* The difference b - a, and the ratio b / a. `paired`: run i of both has the same random numbers. That is
 * used only if the same runs are missing on both sides. Pairs that are all equal give a bound, unless the
 * range says DLAB_CANNOT_VARY. */
dlab_interval dlab_estimate_difference(const dlab_side *a, const dlab_side *b, bool paired,
                                       const dlab_quantity_range *range, dlab_level *level);
dlab_interval dlab_estimate_ratio(const dlab_side *a, const dlab_side *b, bool paired,
                                  const dlab_quantity_range *range, dlab_level *level);

#endif
