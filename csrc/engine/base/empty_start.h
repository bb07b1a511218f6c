/* A queue that starts empty takes long to reach its steady state if it is nearly saturated. In heavy traffic
 * its work is reflected Brownian motion, whose mean from an empty start is known (Abate and Whitt, Adv. Appl.
 * Prob. 19, 1987). Models use this to warn of a run that is too short. With very variable service the
 * true bias is somewhat larger. */
#ifndef DISTLAB_BASE_EMPTY_START_H
#define DISTLAB_BASE_EMPTY_START_H
#include <math.h>
#include <stdbool.h>
#include <stdio.h>

#include <distlab/statistics.h>

typedef struct dlab_empty_start {
    double utilisation;
    double variability;      /* the sum of the squared coefficients of variation of arrivals and service */
    double warmup, measured; /* numbers of jobs */
} dlab_empty_start;

/* The relaxation time, in jobs. */
static inline double dlab_empty_start_relaxation(dlab_empty_start q)
{
    const double idle = 1 - q.utilisation;
    return q.utilisation * q.utilisation * q.variability / (idle * idle);
}

/* The share by which the measured mean wait is expected to fall short of that in the steady state. */
static inline double dlab_empty_start_bias(dlab_empty_start q)
{
    enum { POINTS = 32 };
    const double relaxation = dlab_empty_start_relaxation(q);
    double sum = 0;
    if (!(q.utilisation < 1 && relaxation > 0 && isfinite(relaxation))) return 0;
    for (int i = 0; i < POINTS; i++) {
        const double t = (q.warmup + q.measured * (i + 0.5) / POINTS) / relaxation, root = sqrt(t);
        sum += 2 * (1 + t) * dlab_normal_cdf(-root) - root * exp(-t / 2) * M_SQRT2 / sqrt(M_PI);
    }
    return sum / POINTS;
}

/* Write a warning and return true if that bias is above 10 %. `remedy` names the parameter that makes the run
 * longer. */
static inline bool dlab_empty_start_warn(dlab_empty_start q, const char *remedy, char *text, size_t size)
{
    const double tolerated = 0.1;
    /* Over all time, the shortfall adds up to half the relaxation time. That bound is quicker to compute. */
    if (dlab_empty_start_relaxation(q) / 2 < tolerated * q.measured) return false;
    const double bias = dlab_empty_start_bias(q);
    return bias > tolerated &&
           snprintf(text, size,
                    "at a utilisation of %.3g, a queue that starts empty does not settle in this "
                    "run, and waits are about %.0f %% too short: raise %s",
                    q.utilisation, 100 * bias, remedy) > 0;
}

#endif
