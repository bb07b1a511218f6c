/* Workloads: when jobs arrive. A component that models splice in (DLAB_GROUP) and run as it is.
 *
 * open: jobs arrive whatever happens to earlier ones. The time between them has the shape of
 * `interarrival` and a rate that may change over time. The k-th gap is drawn in operational time (mean 1)
 * and stretched by the rate of the moment, so one stream of draws serves every rate and every profile
 * (common random numbers). Recorded arrivals take the place of these draws: their gaps come in the order of
 * the record, so bursts stay together, from a random one on and in a circle. closed: each of `clients`
 * clients waits for its reply, thinks, and sends again. partly open: sessions arrive as in the open case, and
 * each sends a geometric number of jobs one after the other. paced: each client sends on a schedule of its
 * own, and late while it still waits for a reply. pooled: jobs fall due as in the open case, and wait while
 * all `clients` have one in flight.
 *
 * Every job knows when it was due to be sent. Measuring from when it was sent instead is coordinated
 * omission, and never a default. Sources: Schroeder, Wierman and Harchol-Balter (NSDI 2006) for the first
 * three loads; Cinlar's inversion for time-varying rates (Law, Simulation Modeling and Analysis, 8.6.2). */
#ifndef DISTLAB_WORKLOAD_H
#define DISTLAB_WORKLOAD_H
#include <distlab/model.h>

#define DLAB_LOADS(X)             \
    X(OPEN, "open")               \
    X(CLOSED, "closed")           \
    X(PARTLY_OPEN, "partly_open") \
    X(PACED, "paced")             \
    X(POOLED, "pooled")
#define DLAB_PROFILES(X)  \
    X(STEADY, "steady")   \
    X(RAMP, "ramp")       \
    X(DIURNAL, "diurnal") \
    X(BURSTS, "bursts")   \
    X(PULSE, "pulse")

enum {
#define X(code, name) DLAB_LOAD_##code,
    DLAB_LOADS(X)
#undef X
};
enum {
#define X(code, name) DLAB_PROFILE_##code,
    DLAB_PROFILES(X)
#undef X
};

/* Parameters, as a model holds them. */
typedef struct dlab_workload {
    int32_t load, profile;
    double arrival_rate;
    dlab_distribution interarrival;
    double peak_factor; /* highest rate over arrival_rate; the mean stays arrival_rate but for a ramp */
    double period;      /* s: of a day, of a ramp, mean of one burst and the calm after it */
    double burst_share; /* share of time in bursts */
    int64_t clients;
    dlab_distribution think_time;
    double session_jobs;    /* mean jobs of a session */
    dlab_ref arrival_times; /* rows of dlab_arrival; without any, gaps are drawn from interarrival */
} dlab_workload;

/* A recorded arrival. */
typedef struct dlab_arrival {
    double time; /* s */
} dlab_arrival;

/* All of them, and those that shape the arrival rate of a workload that is always open. */
extern const dlab_field dlab_workload_fields[], dlab_open_workload_fields[];
extern const dlab_table dlab_recorded_arrivals;

/* The open side of a workload while it runs: times of arrivals (of sessions, when partly open). */
typedef struct dlab_arrivals {
    const dlab_workload *w;
    dlab_sampler gaps; /* operational time: mean 1 second at rate 1 */
    dlab_rng rng, phase_rng;
    bool steady;
    double now;                    /* s, within the current piece of the rate profile */
    double piece_end, rate, slope; /* of the piece: rate at its start, change per second */
    double piece_start;
    int piece;
    bool bursting;
    const dlab_arrival *recorded;   /* or NULL */
    size_t count, place;            /* of recorded, and the one that came last */
    double pace;                    /* operational time per recorded second */
    struct dlab_load_changes *load; /* that of the run; NULL: the fault plan does not change the rate */
    int64_t latest;                 /* ns; with a steady profile and such changes, the last arrival drawn */
} dlab_arrivals;

/* Begin at time 0, on the streams (ARRIVAL, 0) and (PROFILE, 0) of the run. The rows of the kind `load` in
 * the run's fault plan multiply the rate of any profile, and the speed of recorded arrivals. */
int dlab_arrivals_open(dlab_arrivals *a, const dlab_workload *w, dlab_ctx *ctx);

/* Fill gaps (ns) up to the next n arrivals; work on a changing rate is charged to the run. */
int dlab_arrivals_fill(dlab_arrivals *a, dlab_ctx *ctx, int64_t *gaps, size_t n);

/* Is the load steady: are its arrivals drawn at one rate, without a profile or a recording? The rows of the
 * kind `load` in a fault plan are no part of a workload, and may still change that rate. */
static inline bool dlab_workload_is_steady(const dlab_workload *w)
{
    return w->profile == DLAB_PROFILE_STEADY && w->arrival_times.count == 0;
}

/* Rules across the fields of a workload. */
int dlab_workload_check(const dlab_workload *w, const dlab_pool *pool, dlab_error *err);

/* The rate at a time (1/s) for a ramp, a day or a pulse, and the long-run mean of any profile. */
double dlab_workload_rate(const dlab_workload *w, double time);
double dlab_workload_mean_rate(const dlab_workload *w);

#endif
