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

#endif
