/* Queueing systems that theory solves, behind one interface. Each is answered by its closed forms, and
 * checked by a second method that shares no formula with them. */
#ifndef DISTLAB_QUEUEING_ANALYTIC_ANALYTIC_H
#define DISTLAB_QUEUEING_ANALYTIC_ANALYTIC_H
#include <stdbool.h>

#include <distlab/closed_forms.h>
#include <distlab/model.h>

/* The parameters that a system uses beside arrival_rate and service_rate. The others must keep their
 * defaults. */
enum {
    DLAB_USES_SERVERS = 1,
    DLAB_USES_CAPACITY = 2,
    DLAB_USES_SCV_ARRIVAL = 4,
    DLAB_USES_SCV_SERVICE = 8,
    DLAB_USES_BATCH = 16,
    DLAB_USES_OVERHEAD = 32,
    DLAB_USES_PATIENCE = 64,
    DLAB_USES_CLASSES = 128
};

/* code, name, uses */
#define DLAB_SYSTEMS(X)                                                                      \
    X(MM1, "mm1", 0)                                                                         \
    X(MMC, "mmc", DLAB_USES_SERVERS)                                                         \
    X(MMCK, "mmck", DLAB_USES_SERVERS | DLAB_USES_CAPACITY)                                  \
    X(MMC_PATIENCE, "mmc_patience", DLAB_USES_SERVERS | DLAB_USES_PATIENCE)                  \
    X(MGCC, "mgcc", DLAB_USES_SERVERS | DLAB_USES_SCV_SERVICE)                               \
    X(MGINF, "mginf", DLAB_USES_SCV_SERVICE)                                                 \
    X(MG1, "mg1", DLAB_USES_SCV_SERVICE)                                                     \
    X(MD1, "md1", DLAB_USES_CAPACITY)                                                        \
    X(MDC, "mdc", DLAB_USES_SERVERS)                                                         \
    X(GIM1, "gim1", DLAB_USES_SCV_ARRIVAL)                                                   \
    X(GGC, "ggc", DLAB_USES_SERVERS | DLAB_USES_SCV_ARRIVAL | DLAB_USES_SCV_SERVICE)         \
    X(MG1_PS, "mg1_ps", DLAB_USES_SCV_SERVICE)                                               \
    X(MG1_SRPT, "mg1_srpt", DLAB_USES_SCV_SERVICE)                                           \
    X(MM1_LIFO, "mm1_lifo", 0)                                                               \
    X(PRIORITY, "priority_nonpreemptive", DLAB_USES_SCV_SERVICE | DLAB_USES_CLASSES)         \
    X(PRIORITY_PREEMPTIVE, "priority_preemptive", DLAB_USES_SCV_SERVICE | DLAB_USES_CLASSES) \
    X(BATCH_ARRIVALS, "batch_arrivals", DLAB_USES_SCV_SERVICE | DLAB_USES_BATCH)             \
    X(BATCH_SERVICE, "batch_service", DLAB_USES_SCV_SERVICE | DLAB_USES_BATCH | DLAB_USES_OVERHEAD)

typedef enum dlab_analytic_kind {
#define X(code, name, uses) DLAB_ANALYTIC_##code,
    DLAB_SYSTEMS(X)
#undef X
        DLAB_ANALYTIC_KINDS
} dlab_analytic_kind;

/* A system, as a model holds it: DLAB_GROUP(params, setup, dlab_analytic_fields). */
typedef struct dlab_analytic {
    int32_t system; /* a dlab_analytic_kind */
    double arrival_rate, service_rate;
    int64_t servers, capacity; /* capacity 0: none */
    double scv_arrival, scv_service;
    int64_t batch;
    double batch_overhead;
    double patience_mean; /* INFINITY: jobs never give up */
    dlab_ref classes;
} dlab_analytic;

/* The arguments of the answers other than the means. */
typedef struct dlab_analytic_questions {
    double deadline;
    int64_t state;
    double job_size, elapsed, target, relative_error;
} dlab_analytic_questions;

typedef struct dlab_analytic_answers {
    double latency_mean, latency_p50, latency_p90, latency_p95, latency_p99, latency_p999;
    double wait, wait_p50, wait_p90, wait_p95, wait_p99, wait_p999;
    double wait_probability, wait_within, latency_within, utilisation, offered_load, offered, throughput,
        goodput;
    double success_ratio, loss, abandonment, queue_length_mean, in_system_mean, state_probability;
    double latency_of_size, wait_bound, wait_probability_limit, load_at_target, servers_at_target;
    double in_system_after, empty_after, busy_period_mean, in_system_variance_rate, run_time;
} dlab_analytic_answers;

/* Rows of the input table `classes` and of the output tables, in the order of dlab_analytic_outputs. */
typedef struct dlab_class_row {
    double share, service_rate, scv_service;
} dlab_class_row;
typedef struct dlab_state_row {
    int64_t n;
    double probability;
} dlab_state_row;
typedef struct dlab_class_answer {
    int64_t priority;
    double arrival_rate, utilisation, wait, latency;
} dlab_class_answer;
enum { DLAB_STATES_OUTPUT, DLAB_CLASSES_OUTPUT, DLAB_ANALYTIC_CLASSES_MAX = 16 };

extern const dlab_field dlab_analytic_fields[], dlab_question_fields[], dlab_answer_fields[];
extern const dlab_table dlab_analytic_classes, dlab_analytic_outputs[];

/* One class of jobs; the most urgent comes first. */
typedef struct dlab_priority_class {
    double arrival_rate;
    dlab_law service;
    double wait, latency; /* filled by dlab_analytic_priorities: means */
} dlab_priority_class;

/* Refuse a parameter that is set but that this system does not use. The defaults (servers 1, capacity 0, scv
 * 1, batch 1, no overhead, endless patience, no classes) are always accepted. */
int dlab_analytic_check(const dlab_analytic *system, size_t classes, dlab_error *err);

/* Means; fields that a system does not define are NaN. `loss` includes jobs that give up. Priority systems
 * are answered by dlab_analytic_priorities instead, which fills the classes and returns their average. */
dlab_queue dlab_analytic_queue(const dlab_analytic *system);
dlab_queue dlab_analytic_priorities(const dlab_analytic *system, dlab_priority_class *classes, size_t n);

/* Distributions of wait and latency of accepted jobs, and of the number of jobs; NaN where none is known. */
double dlab_analytic_wait_tail(const dlab_analytic *system, double t);
double dlab_analytic_latency_cdf(const dlab_analytic *system, double t);
void dlab_analytic_quantiles(const dlab_analytic *system, size_t n, const double *p, double *wait,
                             double *latency);
double dlab_analytic_state(const dlab_analytic *system, int64_t n);

/* Mean latency of a job that needs this much service. */
double dlab_analytic_latency_of_size(const dlab_analytic *system, double size);

/* Upper bound of the mean wait for a server (Kingman); single servers in order of arrival only. */
double dlab_analytic_wait_bound(const dlab_analytic *system);

/* The means by other routes: adding up the birth-death chain, integrating the residual service, iterating a
 * fixed point. NaN where there is none. Nonzero when the run must end. */
int dlab_analytic_witness(const dlab_analytic *system, dlab_queue *queue, dlab_ctx *ctx);

#endif
