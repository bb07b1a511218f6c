/* What the files of the fluid model of overload share. See model.c. */
#ifndef DISTLAB_SERVICES_OVERLOAD_FLUID_INTERNAL_H
#define DISTLAB_SERVICES_OVERLOAD_FLUID_INTERNAL_H
#include <distlab/vocabulary.h>

#include "models/services/overload_fluid/feedback.h"

#define OVERLOAD_FLUID_BUGS(X)                                                              \
    X(NONE, "none", "The pool as it should be.", NULL, NULL)                                \
    X(RETRIES_WEIGH_NOTHING, "retries_weigh_nothing", "Only first attempts count as load.", \
      "theory.recovery_load", "max_attempts=4")
enum { OVERLOAD_FLUID_BUGS(DLAB_BUG_CODE) };

enum { RESPONSE_ROWS = 200, STEPS_PER_DELAY = 50, DELAYS_MAX = 100000 };

enum { FIXED_POINTS, HYSTERESIS, RESPONSE }; /* output tables */

typedef struct params {
    double offered;
    dlab_overload_fluid feedback;
    double node_limit, limit_spread;
    double peak_factor, peak_time, retry_delay, duration;
    int32_t bug;
} params;

typedef struct metrics {
    double goodput, success_ratio, amplification;
    double goodput_after, success_after, amplification_after;
    bool vulnerable;
    int64_t stable_points;
    double collapse_load, recovery_load, tipping_rate;
    double cascade_size, cascade_load, spare_nodes;
} metrics;

typedef struct response_row {
    double time, offered, attempts, goodput;
} response_row;

/* Compute the metrics and tables of one run. */
int dlab_services_overload_fluid_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_services_overload_fluid_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
