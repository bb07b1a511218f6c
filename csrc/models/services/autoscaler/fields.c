/* The parameters, metrics and output table of the autoscaler model. See autoscaler.h. */
#include <distlab/vocabulary.h>

#include "engine/frame/load_changes.h"
#include "models/services/autoscaler/autoscaler.h"

static const double REQUESTS_MAX = 1e13; /* a double still counts them to a thousandth */

static const dlab_field demand_fields[] = {
    DLAB_FIELD(dlab_autoscaler_load, arrival_rate, DLAB_RATE, .dflt = 1000, .low = 100, .high = 4000,
               .group = "Load",
               .doc = "Requests per second before a ramp or a pulse; the mean of the other profiles."),
    DLAB_FIELD(
        dlab_autoscaler_load, profile, .is_assumption = true, .choices = DLAB_NAMES(DLAB_AUTOSCALER_PROFILES),
        .dflt = DLAB_AUTOSCALER_PULSE, .label = "Load profile",
        .doc = "How the arrival rate changes. ramp: it grows for one period; diurnal: a sine wave; bursts: "
               "bursts and calm alternate at random; pulse: one burst at the end of the first period; "
               "rush_hour: a day from midnight, whose peak at noon is narrower the higher it is."),
    DLAB_FIELD(dlab_autoscaler_load, peak_factor, .dflt = 2, .min = 1, .max = 1000, .low = 1, .high = 5,
               .when = "profile != steady", .label = "Peak load (× arrival rate)",
               .doc = "Highest arrival rate divided by `arrival_rate`."),
    DLAB_FIELD(dlab_autoscaler_load, period, .unit = "s", .dflt = 1500, .min = 1e-3, .max = 1e7, .low = 60,
               .high = 86400, .log_scale = true, .when = "profile != steady",
               .label = "Period of the load profile",
               .doc = "Length of the ramp or of a day, mean length of a burst and the calm after it, or the "
                      "time at which the pulse ends."),
    DLAB_FIELD(dlab_autoscaler_load, burst_share, .dflt = 0.4, .min = 1e-6, .max = 0.999, .low = 0.05,
               .high = 0.9, .when = "profile = bursts|pulse", .label = "Time in bursts",
               .doc = "Share of time spent in bursts, or share of the period that the pulse takes."),
    DLAB_END,
};

static const dlab_field point_columns[] = {
    DLAB_FIELD(dlab_rate_point, time, DLAB_SIMULATED, .doc = "Time since the start of the run."),
    DLAB_FIELD(dlab_rate_point, rate, DLAB_RATE, .label = "Arrival rate",
               .doc = "Requests per second at that time."),
    DLAB_END,
};
static const dlab_table curve_table = {
    .name = "rate_curve",
    .doc = "Arrival rates in order of time, joined by straight lines. Two at the same time are a jump.",
    .columns = point_columns,
    .row_size = sizeof(dlab_rate_point)
};

#define F(...) DLAB_FIELD(dlab_autoscaler, __VA_ARGS__)
const dlab_field dlab_autoscaler_fields[] = {
    DLAB_GROUP(dlab_autoscaler, load, demand_fields, .when = "not rate_curve"),
    F(rate_curve, .table = &curve_table,
      .doc =
          "Recorded or planned arrival rates, which replace `arrival_rate` and `profile`. None: not used."),
    F(replicas, DLAB_OFF(0), .min = 1, .max = DLAB_SCALER_REPLICAS_MAX, .low = 2, .high = 40,
      .group = "Service", .label = "Replicas at the start",
      .doc = "Number of replicas of the service at the start. None: enough for the first arrival rate at "
             "`target_utilisation`, within the autoscaler's limits; without an autoscaler, enough for the "
             "highest rate."),
    F(workers, .is_assumption = true, .dflt = 1, .min = 1, .max = 1e5, .low = 1, .high = 64,
      .log_scale = true, .label = "Workers per replica",
      .doc = "Requests that one replica serves at the same time."),
    F(service, DLAB_TIMER, .text = "exponential(6ms)", .low = 0.001, .high = 0.02, .label = "Service time",
      .doc = "Time that a worker needs for a request; a fluid uses only its mean."),
    F(queue, DLAB_QUEUE_PLACES, .max = 1e8, .low = 1, .high = 1000, .log_scale = true,
      .label = "Queue capacity per replica",
      .doc = "Places in the queue per ready replica; further requests are rejected. None: no limit."),
    F(dependency_capacity, .unit = "1/s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1e-3, .max = 1e10,
      .low = 1000, .high = 5000,
      .doc = "Requests per second that a shared dependency, such as a database, can serve. Workers that wait "
             "for it count as busy. None: no limit."),
    F(dependency_thrashing, .min = 0, .max = 100, .low = 0, .high = 1, .when = "dependency_capacity",
      .label = "Thrashing factor of the dependency",
      .doc = "Cost of too many callers: with x times the busy workers that saturate the dependency, its "
             "capacity is divided by 1 + this * (x - 1)."),
    DLAB_GROUP(dlab_autoscaler, scaler, dlab_active_scaler_fields),
    F(method, .is_assumption = true, .choices = DLAB_NAMES(DLAB_AUTOSCALER_METHODS), .group = "Measurement",
      .doc = "fluid: difference equations, equally fast at any rate, with a queue only in overload; events: "
             "every request, with Poisson arrivals."),
    F(duration, .unit = "s", .dflt = 2400, .min = 1e-3, .max = 1e6, .low = 600, .high = 7200,
      .label = "Run length", .doc = "Simulated time."),
    F(time_step, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1, .high = 15, .log_scale = true,
      .doc = "Longest time for which the arrival rate is held constant."),
    F(interval, .unit = "s", .dflt = 15, .min = 1e-3, .max = 1e6, .low = 1, .high = 60, .log_scale = true,
      .label = "Series interval",
      .doc = "Length of the intervals in the output table and in `slo_miss_time`."),
    F(deadline, DLAB_TIMER, DLAB_OFF(INFINITY), .dflt = INFINITY, .on = "1s", .low = 0.1, .high = 60,
      .doc = "Requests that take longer are late; they are still served. None: no limit."),
    F(late_limit, DLAB_SHARE, .dflt = 0.01, .low = 0, .high = 0.6, .when = "deadline or queue",
      .label = "Late or rejected requests allowed",
      .doc = "Share of late or rejected requests above which an interval misses the objective."),
    F(unit_price, .dflt = 1, .min = 0, .max = 1e9, .low = 0.1, .high = 10, .log_scale = true,
      .label = "Hourly price of a replica",
      .doc = "Price per hour of a replica, ready or starting, in any currency."),
    F(faults, .table = &dlab_faults_table, .group = "Faults",
      .doc = "Faults of the kinds crash, pause and slow. Node i is the i-th oldest ready replica, whenever "
             "there is one. A crashed or paused replica takes no new requests and gives no reading, but is "
             "paid for."),
    DLAB_END,
};

#define M(...) DLAB_FIELD(dlab_autoscaler_metrics, __VA_ARGS__)
#define NUMBER .max = INFINITY
const dlab_field dlab_autoscaler_metric_fields[] = {
    M(latency, DLAB_MEASURED_TIME, .doc = "Time from the arrival of a request to its reply."),
    M(offered, DLAB_MEASURED_RATE, .label = "Offered load", .doc = "Requests that arrive per second."),
    M(throughput, DLAB_MEASURED_RATE, .doc = "Requests served per second."),
    M(goodput, DLAB_MEASURED_RATE, .doc = "Requests served within the deadline per second."),
    M(success_ratio, DLAB_MEASURED_SHARE, .label = "Requests served in time",
      .doc = "Share of requests served within the deadline."),
    M(rejected, DLAB_MEASURED_SHARE, .label = "Rejected requests",
      .doc = "Share of requests that found the queue full."),
    M(utilisation, DLAB_MEASURED_SHARE,
      .doc = "Busy share of the workers that are paid for, starting ones included."),
    M(queue_length, NUMBER, .label = "Mean queue length", .doc = "Mean number of waiting requests."),
    M(backlog_max, .extreme = DLAB_LARGEST, NUMBER, .label = "Largest backlog",
      .doc = "Largest number of waiting requests."),
    M(drain_time, .unit = "s", NUMBER, .may_be_nan = true, .label = "Time to drain the backlog",
      .doc = "Time from the largest backlog to an empty queue; NaN if the run ends first."),
    M(slo_miss_time, .unit = "s", .display = "min", NUMBER, .label = "Time in breach of the SLO",
      .doc = "Total length of the intervals with more late or rejected requests than `late_limit`, or with "
             "late ones waiting and none served."),
    M(in_system_final, NUMBER, .label = "Requests left at the end",
      .doc = "Requests waiting or in service at the end."),
    M(replicas_mean, NUMBER, .label = "Mean number of replicas",
      .doc = "Mean number of replicas, ready or starting."),
    M(replicas_max, .extreme = DLAB_LARGEST, NUMBER, .label = "Peak number of replicas",
      .doc = "Largest number of replicas, ready or starting."),
    M(replicas_final, NUMBER, .label = "Replicas at the end",
      .doc = "Number of replicas at the end, ready or starting."),
    M(overshoot, .min = -1, NUMBER, .label = "Excess replicas at the peak (%)",
      .doc = "Share by which `replicas_max` exceeds what the highest arrival rate needs at "
             "`target_utilisation`."),
    M(swing, NUMBER, .label = "Swing in the number of replicas",
      .doc = "Largest minus smallest number of replicas in the second half of the run."),
    M(oscillation_period, .unit = "s", NUMBER, .may_be_nan = true,
      .doc = "Mean time between the changes from growing to shrinking; NaN with fewer than two."),
    M(scalings, NUMBER, .label = "Scaling actions", .doc = "Decisions that changed the number of replicas."),
    M(replica_time, .unit = "s", .display = "h", NUMBER, .label = "Running time of all replicas",
      .doc = "Time that all replicas together were ready or starting."),
    M(cost, NUMBER, .label = "Mean hourly cost", .doc = "Mean price of all replicas per hour."),
    M(cost_per_million, NUMBER, .may_be_nan = true, .label = "Cost per million requests",
      .doc = "Price of a million served requests."),
    M(unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
      .doc = "Share of requests that get no reply, for example because all replicas are down for good."),
    DLAB_END,
};

#define C(...) DLAB_FIELD(dlab_autoscaler_interval, __VA_ARGS__)
static const dlab_field interval_columns[] = {
    C(time, .unit = "s", NUMBER, .timing = DLAB_AT_START, .doc = "Start of the interval."),
    C(offered, DLAB_MEASURED_RATE, .label = "Offered load", .doc = "Requests that arrive per second."),
    C(throughput, DLAB_MEASURED_RATE, .doc = "Requests served per second."),
    C(goodput, DLAB_MEASURED_RATE, .doc = "Requests served within the deadline per second."),
    C(capacity, DLAB_MEASURED_RATE,
      .doc = "Requests per second that the running ready replicas could serve without a dependency."),
    C(utilisation, DLAB_MEASURED_SHARE, .doc = "Busy share of the workers of ready replicas that are up."),
    C(latency, DLAB_MEASURED_TIME, .doc = "Latency of the requests served in the interval."),
    C(backlog, NUMBER, .label = "Waiting requests", .timing = DLAB_AT_END,
      .doc = "Waiting requests at the end of the interval."),
    C(replicas, DLAB_COUNTED, .label = "Ready replicas", .timing = DLAB_AT_END,
      .doc = "Ready replicas, up or not, just before the end of the interval."),
    C(starting, DLAB_COUNTED, .label = "Starting replicas", .timing = DLAB_AT_END,
      .doc = "Starting replicas just before the end of the interval."),
    C(recommended, DLAB_COUNTED, .label = "Recommended replicas", .timing = DLAB_AT_END,
      .doc = "Latest recommendation, before the windows and the growth limit."),
    DLAB_END,
};
typedef dlab_autoscaler_event events_row;
static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, time, .unit = "s", NUMBER, .doc = "Time of the change."),
    DLAB_FIELD(events_row, kind, .choices = DLAB_NAMES(DLAB_AUTOSCALER_CHANGES),
               .doc = "A decision to add or to remove replicas, or the end of their start-up."),
    DLAB_FIELD(events_row, count, DLAB_COUNTED, .doc = "Number of replicas that it concerns."),
    DLAB_FIELD(events_row, replicas, DLAB_COUNTED,
               .doc = "Ready replicas after the changes of that instant."),
    DLAB_FIELD(events_row, starting, DLAB_COUNTED, .doc = "Starting replicas after them."),
    DLAB_FIELD(events_row, backlog, NUMBER, .doc = "Waiting requests at that time."),
    DLAB_END,
};

const dlab_table dlab_autoscaler_outputs[] = {
    { .name = "fleet",
      .doc = "Load, backlog and replicas in each interval.",
      .columns = interval_columns,
      .row_size = sizeof(dlab_autoscaler_interval),
      .series = true },
    DLAB_EVENT_ROWS(events, "Each change of the fleet."),
    DLAB_POLICY_COUNTERS,
    DLAB_END,
};

int dlab_autoscaler_check(const dlab_autoscaler *f, const dlab_pool *pool, dlab_error *err)
{
    const dlab_rate_point *points = dlab_autoscaler_curve(f, pool);
    const dlab_workload workload = dlab_autoscaler_workload(&f->load);
    if (dlab_scaler_check(&f->scaler, err) || (points == NULL && dlab_workload_check(&workload, pool, err)))
        return err->code;
    for (uint32_t i = 1; i < f->rate_curve.count; i++)
        if (points[i].time < points[i - 1].time)
            return dlab_fail(err, DLAB_EINVAL,
                             "rate_curve must be in order of time: row %u has %g s after %g s", i,
                             points[i].time, points[i - 1].time);
    const double requests =
        dlab_autoscaler_peak(f, pool) * f->duration * dlab_load_growth_of(f->faults, pool, f->duration).mean;
    if (requests > REQUESTS_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "the peak rate gives %.3g requests; at most %.0e: use a shorter duration", requests,
                         REQUESTS_MAX);
    return DLAB_OK;
}
