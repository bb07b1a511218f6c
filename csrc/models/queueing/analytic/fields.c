/* What goes into a queueing system and what comes out: field tables. */
#include <distlab/vocabulary.h>

#include "models/queueing/analytic/analytic.h"

static const char *const system_names[] = {
#define X(code, name, uses) name,
    DLAB_SYSTEMS(X)
#undef X
        NULL
};

static const dlab_field class_columns[] = {
    DLAB_FIELD(dlab_class_row, share, .dflt = 1, .min = 1e-9, .max = 1e9,
               .label = "Relative share of arrivals",
               .doc = "Share of the arrivals. Shares need not add up to 1."),
    DLAB_FIELD(dlab_class_row, service_rate, .unit = "1/s", .dflt = NAN, .min = 1e-6, .max = 1e9,
               .label = "Service rate per server",
               .doc = "Jobs of the class that a server completes per second. Empty: as for all jobs."),
    DLAB_FIELD(dlab_class_row, scv_service, .dflt = NAN, .min = 0, .max = 1000,
               .label = "Squared CV of service times",
               .doc = "Squared coefficient of variation of the service time. Empty: as for all jobs."),
    DLAB_END,
};
const dlab_table dlab_analytic_classes = { .name = "classes",
                                           .doc = "Classes of jobs, the most urgent first.",
                                           .columns = class_columns,
                                           .row_size = sizeof(dlab_class_row) };

#define SCV .dflt = 1, .min = 0, .max = 1000, .low = 0, .high = 4
#define LIMIT                                                                                    \
    .unit = "s", .display = "ms", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1e-9, .max = 1e6, \
    .log_scale = true
const dlab_field dlab_analytic_fields[] = {
    DLAB_FIELD(dlab_analytic, system, .is_assumption = true, .choices = system_names, .group = "System",
               .label = "Queueing system", .on = "mmc",
               .doc =
                   "Queueing system, by its usual notation: arrivals, service (M: exponential, D: constant, "
                   "G: general), servers, and the order of service."),
    DLAB_FIELD(dlab_analytic, arrival_rate, .is_assumption = true, .unit = "1/s", .dflt = 80, .min = 1e-6,
               .max = 1e7, .low = 5, .high = 99, .doc = "Mean number of jobs that arrive per second."),
    DLAB_FIELD(dlab_analytic, service_rate, .is_assumption = true, .unit = "1/s", .dflt = 100, .min = 1e-6,
               .max = 1e9, .low = 10, .high = 1000, .log_scale = true, .label = "Service rate per server",
               .doc = "Jobs that a busy server completes per second."),
    DLAB_FIELD(dlab_analytic, servers, .dflt = 1, .min = 1, .max = 10000, .low = 1, .high = 16,
               .when = "system = mmc|mmck|mmc_patience|mgcc|mdc|ggc",
               .doc = "Number of equal servers with a common queue."),
    DLAB_FIELD(dlab_analytic, capacity, .dflt = 0, DLAB_OFF(0), .min = 1, .max = 1e8, .low = 1, .high = 200,
               .log_scale = true, .when = "system = mmck|md1", .label = "Limit on jobs in the system",
               .doc = "Largest number of jobs in the system, including those in service (for md1 at most "
                      "1e6). None: no limit."),
    DLAB_FIELD(dlab_analytic, scv_arrival, SCV, .when = "system = gim1|ggc",
               .label = "Squared CV of interarrival times",
               .doc = "Squared coefficient of variation of the time between arrivals."),
    DLAB_FIELD(dlab_analytic, scv_service, SCV,
               .when = "system != mm1|mmc|mmck|mmc_patience|md1|mdc|gim1|mm1_lifo",
               .label = "Squared CV of service times",
               .doc = "Squared coefficient of variation of the service time."),
    DLAB_FIELD(dlab_analytic, batch, .dflt = 1, .min = 1, .max = 10000, .low = 1, .high = 64,
               .log_scale = true, .group = "Batches", .when = "system = batch_arrivals|batch_service",
               .label = "Batch size",
               .doc = "Number of jobs that arrive together (batch_arrivals) or are served together "
                      "(batch_service)."),
    DLAB_FIELD(dlab_analytic, batch_overhead, .unit = "s", .display = "ms", .dflt = 0, .min = 0, .max = 1e6,
               .low = 0, .high = 0.01, .when = "system = batch_service",
               .doc = "Time that a batch takes in addition to the service of its jobs."),
    DLAB_FIELD(dlab_analytic, patience_mean, LIMIT, .low = 0.01, .high = 10, .group = "Order and patience",
               .when = "system = mmc_patience", .label = "Mean patience",
               .doc = "Mean time that a job waits before it gives up, exponentially distributed. None: jobs "
                      "never give up."),
    DLAB_FIELD(dlab_analytic, classes, .table = &dlab_analytic_classes,
               .when = "system = priority_nonpreemptive|priority_preemptive",
               .doc = "Classes of jobs. None: all jobs are alike."),
    DLAB_END,
};

const dlab_field dlab_question_fields[] = {
    DLAB_FIELD(dlab_analytic_questions, deadline, LIMIT, .low = 0.01, .high = 10, .group = "Questions",
               .doc = "Time limit for wait_within, latency_within and goodput. None: no limit."),
    DLAB_FIELD(dlab_analytic_questions, state, .dflt = 0, .min = 0, .max = 1e8, .low = 0, .high = 50,
               .label = "Queried number of jobs", .doc = "Number of jobs for state_probability."),
    DLAB_FIELD(dlab_analytic_questions, job_size, LIMIT, .low = 1e-3, .high = 1,
               .when = "system != mmc_patience|ggc|priority_nonpreemptive|priority_preemptive|batch_service",
               .label = "Queried job size",
               .doc = "Service time of the job for latency_of_size. None: not calculated."),
    DLAB_FIELD(
        dlab_analytic_questions, elapsed, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 0,
        .max = 1e6, .low = 0.01, .high = 100, .log_scale = true, .when = "system = mm1",
        .label = "Time since the system was empty",
        .doc =
            "Time since the system was empty, for in_system_after and empty_after. None: the steady state."),
    DLAB_FIELD(dlab_analytic_questions, target, .dflt = 0.01, .min = 1e-12, .max = 0.999, .low = 1e-4,
               .high = 0.5, .log_scale = true, .when = "system = mm1|mmc|mgcc",
               .label = "Accepted loss or wait probability",
               .doc = "Accepted loss (mgcc) or probability of waiting (mm1, mmc) for load_at_target and "
                      "servers_at_target."),
    DLAB_FIELD(dlab_analytic_questions, relative_error, .dflt = 0.01, .min = 1e-6, .max = 1, .low = 1e-3,
               .high = 0.1, .log_scale = true, .when = "system = mm1", .label = "Target relative error",
               .doc = "Half width of the 95 % confidence interval for run_time, as a share of the mean."),
    DLAB_END,
};

#define A(member, ...) DLAB_FIELD(dlab_analytic_answers, member, __VA_ARGS__)
#define TIME DLAB_MEASURED_TIME
#define RATE DLAB_MEASURED_RATE
#define SHARE DLAB_MEASURED_SHARE
#define NUMBER .max = INFINITY, .may_be_nan = true
const dlab_field dlab_answer_fields[] = {
    A(latency_mean, TIME, .doc = "Mean time from arrival to departure of accepted jobs."),
    A(latency_p50, TIME, .doc = "Median latency."),
    A(latency_p90, TIME, .doc = "90th percentile of the latency."),
    A(latency_p95, TIME, .doc = "95th percentile of the latency."),
    A(latency_p99, TIME, .doc = "99th percentile of the latency."),
    A(latency_p999, TIME, .doc = "99.9th percentile of the latency."),
    A(wait, TIME, .label = "Mean waiting time", .doc = "Mean time that accepted jobs are not in service."),
    A(wait_p50, TIME, .label = "Waiting time, p50", .doc = "Median wait."),
    A(wait_p90, TIME, .label = "Waiting time, p90", .doc = "90th percentile of the wait."),
    A(wait_p95, TIME, .label = "Waiting time, p95", .doc = "95th percentile of the wait."),
    A(wait_p99, TIME, .label = "Waiting time, p99", .doc = "99th percentile of the wait."),
    A(wait_p999, TIME, .label = "Waiting time, p99.9", .doc = "99.9th percentile of the wait."),
    A(wait_probability, SHARE, .label = "Jobs that wait", .doc = "Share of accepted jobs that wait."),
    A(wait_within, SHARE, .label = "Waits within the deadline",
      .doc = "Share of accepted jobs whose wait is at most `deadline`."),
    A(latency_within, SHARE, .label = "Latencies within the deadline",
      .doc = "Share of accepted jobs whose latency is at most `deadline`."),
    A(utilisation, SHARE, .doc = "Share of time that servers are busy."),
    A(offered_load, NUMBER, .label = "Offered load in erlangs",
      .doc = "Offered load in Erlang: number of servers the arrivals would keep busy."),
    A(offered, RATE, .label = "Offered load", .doc = "Arrivals per second, including lost jobs."),
    A(throughput, RATE, .doc = "Departures per second."),
    A(goodput, RATE, .doc = "Departures per second of jobs whose latency is at most `deadline`."),
    A(success_ratio, SHARE, .label = "Successful jobs",
      .doc = "Share of arrivals whose latency is at most `deadline`."),
    A(loss, SHARE, .label = "Lost jobs",
      .doc = "Share of arrivals that are lost because the system is full."),
    A(abandonment, SHARE, .label = "Jobs that give up waiting",
      .doc = "Share of arrivals that give up waiting."),
    A(queue_length_mean, NUMBER, .doc = "Mean number of waiting jobs."),
    A(in_system_mean, NUMBER, .label = "Mean jobs in the system",
      .doc = "Mean number of jobs waiting or in service."),
    A(state_probability, SHARE, .label = "Probability of the queried state",
      .doc = "Probability that exactly `state` jobs are in the system."),
    A(latency_of_size, TIME, .label = "Mean latency at the queried size",
      .doc = "Mean latency of a job whose service time is `job_size`."),
    A(wait_bound, TIME, .label = "Upper bound on the mean wait",
      .doc = "Kingman's upper bound on the mean wait (one server, first come, first served)."),
    A(wait_probability_limit, SHARE, .label = "Jobs that wait, many-server limit",
      .doc = "Halfin and Whitt's limit of wait_probability for many servers (mm1, mmc)."),
    A(load_at_target, NUMBER, .label = "Load at the target in erlangs",
      .doc = "Largest load in Erlang at which these servers meet `target`."),
    A(servers_at_target, NUMBER, .label = "Servers needed for the target",
      .doc = "Smallest number of servers that meets `target` at this load."),
    A(in_system_after, NUMBER, .label = "Mean jobs after an empty start",
      .doc = "Mean number of jobs in the system after `elapsed` (mm1)."),
    A(empty_after, SHARE, .label = "Idle probability after an empty start",
      .doc = "Probability that the system is empty after `elapsed` (mm1)."),
    A(busy_period_mean, TIME,
      .doc = "Mean time from an arrival at the empty system until it is empty again (mm1)."),
    A(in_system_variance_rate, .unit = "s", .max = INFINITY, .may_be_nan = true,
      .label = "Asymptotic variance of the job count",
      .doc = "Variance of the number of jobs averaged over a long time, multiplied by that time (mm1)."),
    A(run_time, .unit = "s", .max = INFINITY, .may_be_nan = true, .label = "Run length needed",
      .doc = "Simulated time needed to estimate the mean number of jobs to within `relative_error` (mm1)."),
    DLAB_END,
};

static const dlab_field state_columns[] = {
    DLAB_FIELD(dlab_state_row, n, .max = INFINITY, .label = "Jobs in the system",
               .doc = "Number of jobs in the system."),
    DLAB_FIELD(dlab_state_row, probability, .max = 1, .doc = "Share of time with exactly that many jobs."),
    DLAB_END,
};
static const dlab_field class_answer_columns[] = {
    DLAB_FIELD(dlab_class_answer, priority, .max = DLAB_ANALYTIC_CLASSES_MAX,
               .doc = "Row of the class; 0 is the most urgent."),
    DLAB_FIELD(dlab_class_answer, arrival_rate, .unit = "1/s", .max = INFINITY,
               .doc = "Arrivals per second."),
    DLAB_FIELD(dlab_class_answer, utilisation, .max = INFINITY, .label = "Utilisation (%)",
               .doc = "Share of time that the server needs for the class."),
    DLAB_FIELD(dlab_class_answer, wait, TIME, .label = "Mean waiting time",
               .doc = "Mean time that its jobs are not in service."),
    DLAB_FIELD(dlab_class_answer, latency, TIME, .label = "Mean latency",
               .doc = "Mean time from arrival to departure."),
    DLAB_END,
};
const dlab_table dlab_analytic_outputs[] = {
    { .name = "states",
      .doc = "Probability of each number of jobs up to 999, as far as it differs from 0.",
      .columns = state_columns,
      .row_size = sizeof(dlab_state_row) },
    { .name = "class_latency",
      .doc = "Wait and latency of each class.",
      .columns = class_answer_columns,
      .row_size = sizeof(dlab_class_answer) },
    { .name = NULL },
};
