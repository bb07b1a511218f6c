/* Shared by the source files of the queueing network model. See model.c. */
#ifndef DISTLAB_QUEUEING_NETWORK_INTERNAL_H
#define DISTLAB_QUEUEING_NETWORK_INTERNAL_H
#include <distlab/levels.h>
#include <distlab/vocabulary.h>

#include "engine/sim/think.h"
#include "models/queueing/network/network.h"

#define QUEUEING_NETWORK_BUGS(X)                                                                           \
    X(NONE, "none", "The network as it should be.", NULL, NULL)                                            \
    X(ARRIVAL_SEES_OWN_JOB, "arrival_sees_own_job",                                                        \
      "Mean value analysis in which a request finds the queues of all clients, its own request included, " \
      "instead of those of the others (method=exact, closed).",                                            \
      "theory.response", "clients=20 think_time=0.1 method=exact")                                         \
    X(THINK_TIME_IN_RESPONSE, "think_time_in_response",                                                    \
      "The response time includes the time to think (closed).", "theory.response",                         \
      "clients=20 think_time=0.1 method=simulation reps=20")
enum { QUEUEING_NETWORK_BUGS(DLAB_BUG_CODE) };

#define METHODS(X) X(METHOD_EXACT, "exact") X(METHOD_SIMULATION, "simulation")
enum { METHODS(DLAB_CODE) };

typedef struct params {
    dlab_queueing_network_settings net;
    int32_t method, measure;
    double duration, warmup;
    dlab_distribution pause;
    double pause_start, pause_interval, interval;
    dlab_ref faults;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio throughput, response;
    dlab_histogram latency, true_latency;
    dlab_ratio omitted, utilisation, in_system_mean;
    int64_t bottleneck;
    double throughput_bound, response_bound, knee;
    dlab_ratio success_ratio, loss, abandonment;
    bool deadlocked;
    dlab_ratio deadlock_time, unanswered;
} metrics;

typedef struct station_load_row {
    int64_t station;
    double visits, demand, throughput, utilisation, in_system, response, blocked, lost, abandoned;
} station_load_row;
typedef struct class_load_row {
    int64_t job_class;
    double throughput, response, success_ratio;
} class_load_row;

/* Compute the metrics and tables of one run. */
int dlab_queueing_network_evaluate(const params *settings, metrics *results, dlab_ctx *ctx);

/* The hooks that a study of rare events uses; see <distlab/levels.h>. */
extern const dlab_levels dlab_queueing_network_levels;

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_queueing_network_theory(const params *settings, double *values, dlab_ctx *ctx);

#endif
