/* The closed forms of a station, for the distributions, disciplines and loads that have one. */
#ifndef DISTLAB_QUEUEING_STATION_THEORY_H
#define DISTLAB_QUEUEING_STATION_THEORY_H
#include "models/queueing/station/station.h"

/* The columns of queueing.station that have a closed form, in the order of dlab_station_exact. */
#define DLAB_STATION_EXACT_COLUMNS                                                                      \
    "latency_mean", "latency_p50", "latency_p90", "latency_p95", "latency_p99", "latency_p999", "wait", \
        "wait_probability", "utilisation", "offered", "throughput", "goodput", "success_ratio", "loss", \
        "abandonment", "queue_length_mean", "in_system_mean"
enum { DLAB_STATION_EXACT = 17 };

/* Steady-state values; NaN where no closed form is known or no steady state exists. */
void dlab_station_exact(const dlab_station *station, const dlab_pool *pool,
                        double values[DLAB_STATION_EXACT]);

/* Tell the context why the columns that remain NaN have no closed form. */
void dlab_station_explain(const dlab_station *station, dlab_ctx *ctx);

#endif
