/* One station: what it serves, how it is measured, and the two ways to run it. The exact recursion and the
 * event simulation take the same draws and give the same numbers wherever both apply. fields.c describes what
 * goes in and what comes out. */
#ifndef DISTLAB_QUEUEING_STATION_STATION_H
#define DISTLAB_QUEUEING_STATION_STATION_H
#include <distlab/admission.h>
#include <distlab/levels.h>
#include <distlab/workload.h>

#include "components/station/line.h"
#include "engine/base/wide.h"
#include "models/queueing/station/series.h"

enum { DLAB_BATCH_COUNT = 32, DLAB_STATION_SERVERS_MAX = 10000 };

/* One class of jobs: first row is served first under the priority disciplines. */
typedef struct dlab_job_class {
    double share; /* of the arrivals; normalised */
    dlab_distribution service;
} dlab_job_class;

extern const dlab_table dlab_job_classes;

/* A station as its parameters describe it: DLAB_GROUP(params, station, dlab_station_fields). Times are in
 * seconds; a feature is off if its value is 0 or INFINITY, or if its distribution has kind -1. */
typedef struct dlab_station {
    dlab_workload workload;
    dlab_distribution service;
    int64_t servers, capacity;
    int32_t discipline;
    int64_t lifo_threshold;
    dlab_ref classes;
    double deadline;
    bool drop_late;
    dlab_distribution patience;
    double codel_target, codel_interval;
    dlab_distribution pause;
    double pause_interval;
    int64_t jobs;
    double warmup_fraction;
    int64_t warmup_jobs;
    int32_t measure_from;
    int32_t shed; /* 0, or a policy of the user */
} dlab_station;

enum { DLAB_FROM_INTENDED, DLAB_FROM_SENT };
extern const dlab_field dlab_station_fields[];

/* Rules across the parameters. */
int dlab_station_check(const dlab_station *station, const dlab_pool *pool, dlab_error *err);

/* Whether a rule can drop a job from the queue. */
static inline bool dlab_station_drops(const dlab_station *s)
{
    return s->drop_late || !isinf(s->codel_target) || dlab_policy_is_own(s->shed);
}

/* Servers that the load would keep busy, pauses included; *service: the mean service time. */
double dlab_station_load(const dlab_station *station, const dlab_pool *pool, double *service);

/* One run of a station. */
typedef struct dlab_station_setup {
    dlab_station station;
    int64_t jobs, skip; /* arrivals in all; the first `skip` are not measured */
    const dlab_job_class *classes;
    size_t class_count;
    dlab_ref faults;
    /* Under faults or overload, jobs can stay long after the last arrival. Little's law then does not give
     * the mean numbers of jobs, so each stay is cut to the window. */
    bool cuts_stays;
} dlab_station_setup;

/* The setup of a run. With `warmup_counts` (a planted bug) the warm-up is measured too. */
dlab_station_setup dlab_station_of(const dlab_station *station, const dlab_pool *pool, bool warmup_counts);

/* Measured over jobs skip .. jobs - 1; exact integers until the end. */
typedef struct dlab_measure {
    int64_t skip, measured, deadline;
    bool on;             /* the warm-up is over */
    int64_t from, until; /* the window in which the measured jobs arrived */
    int64_t arrivals, served, waited, lost, abandoned, dropped, in_time;
    /* Beyond `arrivals`: jobs of the warm-up that starved throughout the window, and jobs that clients could
     * not send. `unanswered` includes the latter. */
    int64_t starved, unsent, unanswered;
    int64_t first_job, last_job, first_departure, last_departure; /* of served jobs */
    bool by_window; /* throughput counts all departures within that window */
    int64_t left, left_in_time;
    /* `batch` is that of the latest job. It holds the measured jobs batch_first .. batch_end - 1. */
    int batches, batch;
    int64_t batch_first, batch_end;
    dlab_i128 wait_sum, work_sum, busy;
    bool cuts_stays;         /* as in the setup */
    dlab_i128 stay_sum;      /* with cuts_stays: the time that all jobs spend within the window */
    dlab_i128 unserved_wait; /* of jobs that gave up or were dropped */
    dlab_i128 batch_wait[DLAB_BATCH_COUNT];
    int64_t batch_served[DLAB_BATCH_COUNT];
} dlab_measure;

/* The metrics of a station. */
typedef struct dlab_station_metrics {
    dlab_histogram latency;
    dlab_estimate wait;
    dlab_ratio wait_probability, utilisation, offered, throughput, goodput, success_ratio;
    dlab_ratio loss, abandonment, drop_ratio, queue_length_mean, in_system_mean, unanswered;
} dlab_station_metrics;

extern const dlab_field dlab_station_metric_fields[];

/* A row of the output table `jobs`. */
typedef struct dlab_served_job {
    int64_t job, priority;
    double arrival, start, departure;
    int32_t outcome;
    double size;
} dlab_served_job;

/* Output tables, in the order of dlab_station_outputs. */
enum { DLAB_JOBS_TABLE, DLAB_QUEUE_TABLE };
extern const dlab_table dlab_station_outputs[];

void dlab_measure_open(dlab_measure *m, const dlab_station_setup *setup);

/* The batch of a measured job, by its number. */
int dlab_measure_batch(dlab_measure *m, int64_t job);

/* Count one measured job that was served. */
void dlab_measure_served(dlab_measure *m, int64_t job, int64_t latency, int64_t wait, int64_t work,
                         int64_t departure);

/* With cuts_stays: count the part of a stay that lies between m->from and `until`. */
static inline void dlab_measure_stay(dlab_measure *m, int64_t arrival, int64_t until)
{
    const int64_t from = arrival > m->from ? arrival : m->from;
    if (until > from) m->stay_sum += until - from;
}

enum { DLAB_SERVED_MAX = 256 };

/* Jobs that were served, measured or not, in any order. */
typedef struct dlab_served {
    size_t count;
    int64_t job[DLAB_SERVED_MAX], latency[DLAB_SERVED_MAX], work[DLAB_SERVED_MAX], departure[DLAB_SERVED_MAX];
} dlab_served;

/* Count these jobs, and empty the block. m->on must not have changed since they left. */
void dlab_measure_block(dlab_measure *m, dlab_histogram *latency, dlab_served *served);

/* Metrics of a finished run; busy, from and until are set by then. */
void dlab_measure_close(const dlab_measure *m, int64_t servers, bool service_is_wait,
                        dlab_station_metrics *out);

/* Does the recursion cover this station? */
bool dlab_station_is_recursive(const dlab_station_setup *setup);

/* Run it by Lindley's and Kiefer and Wolfowitz's recursion, or event by event. */
int dlab_station_by_recursion(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                              dlab_ctx *ctx);
int dlab_station_by_events(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                           dlab_ctx *ctx);

/* Whether the fast path of plain.c applies: open load, FIFO, no capacity, no tables and no scene.
 * dlab_station_by_events takes that path by itself. */
bool dlab_station_is_plain(const dlab_station_setup *setup, const dlab_ctx *ctx);
int dlab_station_plainly(const dlab_station_setup *setup, dlab_measure *m, dlab_histogram *latency,
                         dlab_ctx *ctx);

/* For the study of rare events, which runs the station by events. */
extern const dlab_levels dlab_station_levels;

/* Emit the row of one job to the table `jobs`, if that table is wanted. */
int dlab_station_emit_job(dlab_ctx *ctx, int64_t job, int64_t priority, int64_t arrival, int64_t start,
                          int64_t departure, int64_t size, int outcome);

#endif
