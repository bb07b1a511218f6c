/* Equal replicas behind one queue, whose number an autoscaler decides. Time advances in steps within which
 * the arrival rate and the number of replicas are constant (run.c). Requests are a fluid or are simulated one
 * by one (serve.c). demand.c has the arrival rate, theory.c the closed forms. */
#ifndef DISTLAB_SERVICES_AUTOSCALER_AUTOSCALER_H
#define DISTLAB_SERVICES_AUTOSCALER_AUTOSCALER_H
#include <distlab/scaler.h>
#include <distlab/scheduler.h>
#include <distlab/workload.h>

#include "components/fault_timeline/fault_timeline.h"
#include "components/scaler/limit.h"
#include "engine/containers/ring.h"
#include "engine/scene/scene.h"

#define DLAB_AUTOSCALER_METHODS(X) X(DLAB_AUTOSCALER_FLUID, "fluid") X(DLAB_AUTOSCALER_EVENTS, "events")
enum { DLAB_AUTOSCALER_METHODS(DLAB_CODE) };

/* The profiles of a workload, plus rush_hour. */
#define DLAB_AUTOSCALER_PROFILES(X) DLAB_PROFILES(X) X(RUSH_HOUR, "rush_hour")
enum {
#define X(code, name) DLAB_AUTOSCALER_##code,
    DLAB_AUTOSCALER_PROFILES(X)
#undef X
};

/* The part of a workload that shapes its rate. */
typedef struct dlab_autoscaler_load {
    int32_t profile;
    double arrival_rate, peak_factor, period, burst_share;
} dlab_autoscaler_load;

/* The open workload with this rate profile. */
dlab_workload dlab_autoscaler_workload(const dlab_autoscaler_load *load);

typedef struct dlab_autoscaler {
    dlab_autoscaler_load load;
    dlab_ref rate_curve; /* rows of dlab_rate_point */
    int64_t replicas, workers, queue;
    dlab_distribution service;
    double dependency_capacity, dependency_thrashing;
    dlab_scaler scaler;
    int32_t method;
    double duration, time_step, interval, deadline, late_limit, unit_price;
    dlab_ref faults;
} dlab_autoscaler;

typedef struct dlab_rate_point {
    double time, rate;
} dlab_rate_point;

typedef struct dlab_autoscaler_metrics {
    dlab_histogram latency;
    dlab_ratio offered, throughput, goodput, success_ratio, rejected, utilisation;
    double queue_length, backlog_max, drain_time, slo_miss_time, in_system_final;
    double replicas_mean, replicas_max, replicas_final, overshoot, swing, oscillation_period, scalings;
    double replica_time, cost, cost_per_million;
    dlab_ratio unanswered;
} dlab_autoscaler_metrics;

enum { DLAB_AUTOSCALER_FLEET_TABLE, DLAB_AUTOSCALER_EVENTS_TABLE };

#define DLAB_AUTOSCALER_CHANGES(X)          \
    X(DLAB_AUTOSCALER_SCALE_UP, "scale_up") \
    X(DLAB_AUTOSCALER_SCALE_DOWN, "scale_down") X(DLAB_AUTOSCALER_READY, "ready")
enum { DLAB_AUTOSCALER_CHANGES(DLAB_CODE) };

/* A row of the table `events`. */
typedef struct dlab_autoscaler_event {
    double time;
    int32_t kind;
    int64_t count, replicas, starting;
    double backlog;
} dlab_autoscaler_event;

/* A row of the table `fleet`. */
typedef struct dlab_autoscaler_interval {
    double time;
    dlab_ratio offered, throughput, goodput, capacity, utilisation;
    dlab_histogram latency;
    double backlog;
    int64_t replicas, starting, recommended;
} dlab_autoscaler_interval;

extern const dlab_field dlab_autoscaler_fields[], dlab_autoscaler_metric_fields[];
extern const dlab_table dlab_autoscaler_outputs[];

/* Check that the parameters fit together. */
int dlab_autoscaler_check(const dlab_autoscaler *f, const dlab_pool *pool, dlab_error *err);

/* The arrival rate while time advances. */
typedef struct dlab_autoscaler_demand {
    dlab_workload workload;
    const dlab_rate_point *points; /* the rest of the curve, from the current segment on */
    size_t count;
    dlab_rng rng;
    int64_t phase_end; /* ns */
    bool bursting;
} dlab_autoscaler_demand;

/* The rows of rate_curve, or NULL. */
const dlab_rate_point *dlab_autoscaler_curve(const dlab_autoscaler *f, const dlab_pool *pool);

/* Begin at time 0. */
void dlab_autoscaler_demand_open(dlab_autoscaler_demand *d, const dlab_autoscaler *f, const dlab_ctx *ctx);

/* The mean arrival rate from `now` to *end (ns). If the rate jumps before then, *end is set to the time of
 * the jump. */
double dlab_autoscaler_demand_rate(dlab_autoscaler_demand *d, int64_t now, int64_t *end);

/* The highest rate of the profile. */
double dlab_autoscaler_peak(const dlab_autoscaler *f, const dlab_pool *pool);

/* The length of a step: time_step, or less if that could step over the daily peak. */
double dlab_autoscaler_step(const dlab_autoscaler *f);

/* The fewest replicas that serve this rate at target_utilisation. */
double dlab_autoscaler_needed(const dlab_autoscaler *f, const dlab_pool *pool, double rate);
/* The number of replicas at the start of a run that begins with this rate. */
int64_t dlab_autoscaler_first(const dlab_autoscaler *f, const dlab_pool *pool, double rate);

/* Requests that arrived evenly between two times, s. */
typedef struct dlab_autoscaler_slice {
    double from, to, amount;
} dlab_autoscaler_slice;

/* The queue and the workers. */
typedef struct dlab_autoscaler_station {
    const dlab_autoscaler *settings;
    dlab_ctx *ctx;
    dlab_histogram *latency, *recent; /* of the whole run, and of this interval (NULL: not requested) */
    const dlab_scaling *listener;     /* an autoscaler that records each reply, or NULL */
    double now, work;                 /* s; work: the mean service time */
    double usual_work, slow;      /* work = usual_work * slow, the factor by which faults lengthen service */
    double slots, capacity, busy; /* workers, places in the queue, workers in use */
    dlab_scaler_totals totals;
    double good, rejected;
    double backlog_max, backlog_at, drain_time; /* drain_time: NaN until the longest queue is gone */
    DLAB_RING(dlab_autoscaler_slice) queued;    /* waiting requests, oldest first */
    double unrecorded;         /* fluid: the fraction of a request that no histogram has yet */
    dlab_scheduler departures; /* events: ordered by `progress` */
    double progress;           /* seconds of service that an always busy worker has given */
    double gap;                /* until the next arrival, in mean interarrival times */
    dlab_sampler service;
    dlab_rng arrival_rng, service_rng;
} dlab_autoscaler_station;

/* Start with an empty queue at time 0. Close the station even if opening it fails. */
int dlab_autoscaler_station_open(dlab_autoscaler_station *s, const dlab_autoscaler *f, dlab_ctx *ctx);
void dlab_autoscaler_station_close(dlab_autoscaler_station *s);

/* Serve arrivals of this rate with these replicas until `end`, s. Service takes `slow` times as long. */
int dlab_autoscaler_serve(dlab_autoscaler_station *s, double rate, int64_t replicas, double slow, double end);

/* How many waiting requests have missed the deadline already; counting stops at `enough`. */
double dlab_autoscaler_overdue(const dlab_autoscaler_station *s, double enough);

/* scene.c: call these only while a scene is recorded. Times are in ns. */

/* Declare the actors; `rate` is the first arrival rate. */
void dlab_autoscaler_show_open(dlab_scene *scene, double rate);
/* The fleet after a decision or a start-up. `before` is the fleet until then, all zero at the start. */
void dlab_autoscaler_show_fleet(dlab_scene *scene, int64_t now, const dlab_scaling *before,
                                const dlab_scaling *fleet);
/* `down` of the replicas that have finished starting are crashed or paused, and so not shown as ready. */
void dlab_autoscaler_show_ready(dlab_scene *scene, int64_t now, const dlab_scaling *fleet, int64_t down);
/* A step with this arrival rate has ended. `served` is per second; `rejected`: it turned requests away. */
void dlab_autoscaler_show_step(const dlab_autoscaler_station *s, int64_t from, int64_t until, double rate,
                               double served, double busy, bool rejected);

typedef struct dlab_autoscaler_bugs {
    bool starting_serve, starting_loaded;
} dlab_autoscaler_bugs;

/* One run. */
int dlab_autoscaler_run(const dlab_autoscaler *f, dlab_autoscaler_bugs bugs, dlab_autoscaler_metrics *m,
                        dlab_ctx *ctx);

/* The effect of a pulse on a fluid in its steady state, in closed form; NaN where none holds. */
typedef struct dlab_autoscaler_spike {
    double backlog_max, drain_time, replicas_max;
} dlab_autoscaler_spike;
dlab_autoscaler_spike dlab_autoscaler_theory(const dlab_autoscaler *f, const dlab_pool *pool);

#endif
