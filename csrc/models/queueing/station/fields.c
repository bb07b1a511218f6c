/* What goes into a station and what comes out: field tables, and the rules across parameters. */
#include <distlab/vocabulary.h>

#include "engine/base/counts.h"
#include "models/queueing/station/station.h"

static const char *const disciplines[] = {
#define X(code, name) name,
    DLAB_DISCIPLINES(X)
#undef X
        NULL
};
static const char *const outcomes[] = {
#define X(code, name) name,
    DLAB_OUTCOMES(X)
#undef X
        NULL
};
static const char *const shed_names[] = { "none", NULL };
static const char *const measure_froms[] = { "intended", "sent", NULL };

static const dlab_field class_columns[] = {
    DLAB_FIELD(dlab_job_class, share, .dflt = 1, .min = 1e-9, .max = 1e9,
               .label = "Relative share of arrivals",
               .doc = "Share of the arrivals. Shares need not add up to 1."),
    DLAB_FIELD(dlab_job_class, service, .unit = "s", .display = "ms", .min = 1e-8, .max = 1e6,
               .label = "Service time", .doc = "Service time of the class. Empty: as for all jobs."),
    DLAB_END,
};
const dlab_table dlab_job_classes = { .name = "classes",
                                      .doc = "Classes of jobs, the most urgent first.",
                                      .columns = class_columns,
                                      .row_size = sizeof(dlab_job_class) };

/* Jobs can wait before their service begins. */
#define JOBS_WAIT "discipline != ps and (discipline != lifo_preemptive or pause or faults)"

/* A time limit that can be switched off. */
#define LIMIT .unit = "s", .display = "ms", .dflt = INFINITY, DLAB_OFF(INFINITY), .log_scale = true
#define SPAN .unit = "s", .display = "ms", .min = 1e-9, .max = 1e6, .low = 0.01, .high = 10, .log_scale = true

const dlab_field dlab_station_fields[] = {
    DLAB_GROUP(dlab_station, workload, dlab_workload_fields, .group = "Load"),
    DLAB_FIELD(dlab_station, service, .is_assumption = true, .unit = "s", .display = "ms",
               .text = "exponential(10ms)", .min = 1e-8, .max = 1e6, .low = 1e-3, .high = 0.1,
               .log_scale = true, .group = "Service", .label = "Service time",
               .doc = "Time that a server spends on a job."),
    DLAB_FIELD(dlab_station, servers, .is_assumption = true, .dflt = 1, .min = 1,
               .max = DLAB_STATION_SERVERS_MAX, .low = 1, .high = 16,
               .doc = "Number of equal servers with a common queue."),
    DLAB_FIELD(dlab_station, capacity, .dflt = 0, DLAB_OFF(0), .min = 1, .max = 1e8, .low = 1, .high = 200,
               .log_scale = true, .label = "Limit on jobs in the system",
               .doc = "Largest number of jobs in the station, including those in service; further jobs are "
                      "lost. None: no limit."),
    DLAB_FIELD(dlab_station, discipline, .choices = disciplines, DLAB_DECIDES(dlab_queue_order_decision),
               .group = "Order", .label = "Queue discipline", .doc = "Order of service."),
    DLAB_FIELD(dlab_station, lifo_threshold, .dflt = 10, .min = 0, .max = 1e8, .low = 0, .high = 100,
               .when = "discipline = adaptive_lifo", .label = "Queue length that triggers LIFO",
               .doc = "Number of waiting jobs above which the newest is served first."),
    DLAB_FIELD(dlab_station, classes, .table = &dlab_job_classes,
               .doc = "Classes of jobs, for the priority disciplines. None: all jobs are alike."),
    DLAB_FIELD(dlab_station, deadline, LIMIT, .min = 1e-9, .max = 1e6, .low = 0.01, .high = 10,
               .group = "Patience and drops",
               .doc = "Jobs that finish later than this do not count as goodput. None: all jobs count."),
    DLAB_FIELD(dlab_station, drop_late, .when = "deadline", .label = "Dropping of late jobs",
               .doc = "Whether a job whose deadline has passed is dropped when its turn comes."),
    DLAB_FIELD(dlab_station, patience, SPAN, .optional = true, .when = JOBS_WAIT,
               .label = "Wait before giving up",
               .doc = "Time that a job waits for its service to begin before it gives up. None: jobs never "
                      "give up."),
    DLAB_FIELD(dlab_station, codel_target, LIMIT, .min = 1e-6, .max = 1e3, .low = 1e-3, .high = 0.1,
               .when = JOBS_WAIT, .label = "CoDel target",
               .doc = "CoDel: drop jobs at the head of the queue while waits stay above this for "
                      "codel_interval. None: no CoDel."),
    DLAB_FIELD(dlab_station, codel_interval, .unit = "s", .display = "ms", .dflt = 0.1, .min = 1e-6,
               .max = 1e3, .low = 0.01, .high = 1, .log_scale = true, .when = "codel_target",
               .label = "CoDel interval", .doc = "CoDel: time that waits may stay above codel_target."),
    DLAB_FIELD(
        dlab_station, shed, .choices = shed_names, DLAB_DECIDES(dlab_admission_decision),
        .label = "Load shedding",
        .doc =
            "Your own policy for rejecting and dropping jobs, in addition to capacity, drop_late and CoDel."),
    DLAB_FIELD(dlab_station, pause, SPAN, .optional = true, .group = "Pauses", .label = "Pause length",
               .doc =
                   "Length of a pause of all servers, such as garbage collection; work then continues. None: "
                   "no pauses."),
    DLAB_FIELD(dlab_station, pause_interval, .unit = "s", .dflt = 60, .min = 1e-6, .max = 1e6, .low = 1,
               .high = 600, .log_scale = true, .when = "pause", .label = "Mean time between pauses",
               .doc = "Mean time from the end of a pause to the next one, exponentially distributed."),
    DLAB_FIELD(dlab_station, jobs, .dflt = 100000, .min = 1, .max = 1e10, .low = 1000, .high = 1e6,
               .log_scale = true, .group = "Measurement",
               .doc = "Number of arrivals, without those of warmup_jobs."),
    DLAB_FIELD(dlab_station, warmup_fraction, .dflt = 0.1, .max = 0.99, .high = 0.5, .label = "Warm-up share",
               .doc = "Share of `jobs` at the start that is simulated but not measured."),
    DLAB_FIELD(dlab_station, warmup_jobs, .dflt = 0, .max = 1e10, .high = 20000, .label = "Warm-up jobs",
               .doc = "Number of arrivals before `jobs` that are simulated but not measured."),
    DLAB_FIELD(dlab_station, measure_from, .choices = measure_froms, .when = "load = paced|pooled",
               .label = "Start of the measured latency",
               .doc = "Start of the latency: when a job was due to be sent (intended), or when it was sent. "
                      "The latter hides the delays of clients (coordinated omission)."),
    DLAB_END,
};

const dlab_field dlab_station_metric_fields[] = {
    DLAB_FIELD(dlab_station_metrics, latency, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Time from arrival to departure of served jobs."),
    DLAB_FIELD(dlab_station_metrics, wait, DLAB_MEASURED_TIME, .label = "Mean waiting time",
               .doc = "Mean time that served jobs are not in service. The standard error comes from batch "
                      "means."),
    DLAB_FIELD(dlab_station_metrics, wait_probability, DLAB_MEASURED_SHARE, .label = "Jobs that wait",
               .doc = "Share of served jobs that waited."),
    DLAB_FIELD(dlab_station_metrics, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that servers are busy while the measured jobs arrive."),
    DLAB_FIELD(dlab_station_metrics, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Arrivals per second, including lost jobs."),
    DLAB_FIELD(dlab_station_metrics, throughput, DLAB_MEASURED_RATE,
               .doc = "Departures per second while the measured jobs arrive. With the recursion (see "
                      "`method`) and no overload: "
                      "between the departures of the first and the last served job."),
    DLAB_FIELD(dlab_station_metrics, goodput, DLAB_MEASURED_RATE,
               .doc = "Departures per second of jobs that meet the deadline."),
    DLAB_FIELD(dlab_station_metrics, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful jobs",
               .doc = "Share of arrivals that meet the deadline."),
    DLAB_FIELD(dlab_station_metrics, loss, DLAB_MEASURED_SHARE, .label = "Lost jobs",
               .doc = "Share of arrivals that are lost because the station is full or `shed` rejects them, "
                      "or to a crash."),
    DLAB_FIELD(dlab_station_metrics, abandonment, DLAB_MEASURED_SHARE, .label = "Jobs that give up waiting",
               .doc = "Share of arrivals that give up waiting."),
    DLAB_FIELD(dlab_station_metrics, drop_ratio, DLAB_MEASURED_SHARE, .label = "Jobs dropped from the queue",
               .doc = "Share of arrivals that are dropped when their turn comes."),
    DLAB_FIELD(dlab_station_metrics, queue_length_mean, .max = INFINITY, .may_be_nan = true,
               .doc =
                   "Mean number of waiting jobs, including those that later give up or are dropped. As in "
                   "`wait`, a job waits while its server is paused, and a paced job from its intended time."),
    DLAB_FIELD(dlab_station_metrics, in_system_mean, .max = INFINITY, .may_be_nan = true,
               .label = "Mean jobs in the system",
               .doc = "Mean number of jobs waiting or in service, counted in the same way."),
    DLAB_FIELD(dlab_station_metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered jobs",
               .doc = "Share of jobs that never leave, because of a pause without an end. Once all clients "
                      "wait like this, it includes those that they cannot send."),
    DLAB_END,
};

static const dlab_field job_columns[] = {
    DLAB_FIELD(dlab_served_job, job, .max = INFINITY, .doc = "Number of the arrival, including the warm-up."),
    DLAB_FIELD(dlab_served_job, priority, .max = DLAB_CLASSES_MAX,
               .doc = "Row of its class; 0 without classes."),
    DLAB_FIELD(dlab_served_job, arrival, .unit = "s", .max = INFINITY, .doc = "Time of arrival."),
    DLAB_FIELD(dlab_served_job, start, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which its service first begins; NaN if it never does."),
    DLAB_FIELD(dlab_served_job, departure, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time of departure; NaN if it was lost."),
    DLAB_FIELD(dlab_served_job, outcome, .choices = outcomes,
               .doc = "How it left the station. lost: it was not let in; failed: a crash ended it."),
    DLAB_FIELD(dlab_served_job, size, .unit = "s", .display = "ms", .max = INFINITY,
               .doc = "Service that the job needs on a healthy server, whether or not it gets it."),
    DLAB_END,
};
static const dlab_field queue_columns[] = {
    DLAB_FIELD(dlab_queue_change, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_CHANGE,
               .doc = "Time of the change."),
    DLAB_FIELD(dlab_queue_change, queue_length, .max = INFINITY,
               .doc = "Number of waiting jobs from then on, without those whose service a pause interrupts."),
    DLAB_FIELD(dlab_queue_change, in_system, .max = INFINITY, .label = "Jobs in the system",
               .doc = "Number of jobs waiting or in service from then on."),
    DLAB_END,
};
const dlab_table dlab_station_outputs[] = {
    { .name = "jobs",
      .doc = "Each job that left the station, including the warm-up.",
      .columns = job_columns,
      .row_size = sizeof(dlab_served_job),
      .events = true },
    { .name = "queue_length",
      .doc = "Number of jobs over time, including the warm-up. Under faults or overload, it ends with "
             "the last arrival.",
      .columns = queue_columns,
      .row_size = sizeof(dlab_queue_change),
      .series = true },
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

int dlab_station_check(const dlab_station *s, const dlab_pool *pool, dlab_error *err)
{
    const bool by_class =
        s->discipline == DLAB_DISCIPLINE_PRIORITY || s->discipline == DLAB_DISCIPLINE_PRIORITY_PREEMPTIVE;
    if (s->capacity > 0 && s->capacity < s->servers)
        return dlab_fail(err, DLAB_EINVAL,
                         "capacity = %lld is below servers = %lld, but it includes the jobs in service",
                         (long long)s->capacity, (long long)s->servers);
    if (s->classes.count > DLAB_CLASSES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "classes has %u rows; at most %d", s->classes.count,
                         DLAB_CLASSES_MAX);
    if (by_class && s->classes.count == 0)
        return dlab_fail(err, DLAB_EINVAL, "discipline = %s needs the table classes",
                         disciplines[s->discipline]);
    if (s->drop_late && isinf(s->deadline)) return dlab_fail(err, DLAB_EINVAL, "drop_late needs a deadline");
    if (s->discipline == DLAB_DISCIPLINE_PS &&
        (s->patience.kind >= 0 || s->drop_late || !isinf(s->codel_target)))
        return dlab_fail(err, DLAB_EINVAL,
                         "patience, drop_late and codel_target have no effect with discipline = ps, where no "
                         "job waits");
    return dlab_workload_check(&s->workload, pool, err);
}

dlab_station_setup dlab_station_of(const dlab_station *s, const dlab_pool *pool, bool warmup_counts)
{
    const int64_t skip = s->warmup_jobs + (int64_t)dlab_count_times((double)s->jobs, s->warmup_fraction);
    return (dlab_station_setup){ .station = *s,
                                 .jobs = s->warmup_jobs + s->jobs,
                                 .skip = warmup_counts ? 0 : skip,
                                 .classes = s->classes.count > 0 ? pool->tables[s->classes.table].rows : NULL,
                                 .class_count = s->classes.count };
}

/* Mean service time over the classes, by their shares. */
static double mean_service(const dlab_station *s, const dlab_pool *pool)
{
    const dlab_job_class *classes = s->classes.count > 0 ? pool->tables[s->classes.table].rows : NULL;
    double sum = 0, shares = 0;
    for (uint32_t c = 0; c < s->classes.count; c++) {
        sum += classes[c].share * dlab_distribution_mean(&classes[c].service, pool);
        shares += classes[c].share;
    }
    return shares > 0 ? sum / shares : dlab_distribution_mean(&s->service, pool);
}

double dlab_station_load(const dlab_station *s, const dlab_pool *pool, double *service)
{
    const double jobs = s->workload.load == DLAB_LOAD_PARTLY_OPEN ? s->workload.session_jobs : 1;
    const double paused = s->pause.kind >= 0 ? dlab_distribution_mean(&s->pause, pool) : 0;
    const double working = s->pause_interval / (s->pause_interval + paused); /* share of time */
    *service = mean_service(s, pool);
    return dlab_workload_mean_rate(&s->workload) * jobs * *service / working;
}
