/* Private helpers of the distribution files: the valid ranges of parameters, access to rows in the pool, and
 * the interval of a truncated normal. */
#ifndef DISTLAB_BASE_DISTRIBUTION_INTERNAL_H
#define DISTLAB_BASE_DISTRIBUTION_INTERNAL_H
#include <math.h>

#include <distlab/distribution.h>

enum { DLAB_PARTS_MAX = 64, DLAB_DISTRIBUTION_PARAMETERS = 4 };

/* One canonical parameter: p[i] of a kind lies in min..max; a NULL name ends the list. */
typedef struct dlab_distribution_bound {
    const char *name;
    double min, max;
} dlab_distribution_bound;

extern const dlab_distribution_bound dlab_distribution_bounds[DLAB_DIST_KINDS][DLAB_DISTRIBUTION_PARAMETERS];

/* Check kind and parameters alone; references into the pool are not followed. */
int dlab_distribution_check_parameters(const dlab_distribution *d, dlab_error *err);

/* The parts of a mixture, or the samples of an empirical distribution. NULL if the pool lacks them or if a
 * part is a mixture itself, so a corrupt record cannot cause endless recursion. */
const dlab_part *dlab_distribution_parts(const dlab_distribution *d, const dlab_pool *pool);
const double *dlab_distribution_samples(const dlab_distribution *d, const dlab_pool *pool);

/* Ends of the support, shift included. */
double dlab_distribution_low(const dlab_distribution *d, const dlab_pool *pool);
double dlab_distribution_high(const dlab_distribution *d, const dlab_pool *pool);

/* (1 - exp(-y)) / y, which is 1 at y = 0; with dlab_exp alone, hence the same bits everywhere. */
double dlab_distribution_decay(double y);

/* Gamma(x) for 1 <= x <= 110, built from dlab_pow and dlab_exp. */
double dlab_distribution_gamma(double x);

/* A truncated normal in standard units, mirrored if needed so that most of it lies to the right of 0. z runs
 * from `start` to start + width; either may be infinite. The value at z is mean + scale * z, which for a
 * finite start equals edge + scale * (z - start). */
typedef struct dlab_truncation {
    double start, width, edge, scale;
} dlab_truncation;

dlab_truncation dlab_distribution_truncation(const dlab_distribution *d);

/* 1 - (1 - p)^n, the probability that at least one of n independent events occurs. It is accurate even for
 * tiny p. */
static inline double dlab_distribution_any(double p, double n) { return n == 0 ? 0 : -expm1(n * log1p(-p)); }

#endif
