/* A clock that is kept right by asking for the time. Between synchronisations it runs at its own rate
 * (distlab/clock.h); each synchronisation is a few exchanges with a server that knows true time.
 *
 * cristian     The client takes the server's reading and adds half of the round trip (Cristian, Distributed
 *              Computing 3, 1989). The time that the server needs for its reply counts as travel.
 * ntp          Four timestamps, so that the server's own time drops out (Mills, RFC 5905, section 8).
 * ptp          The same sum with timestamps that the network hardware takes, and switches that report how
 *              long they held each message (IEEE 1588): queueing drops out as well.
 * gps          No exchange: the node has a receiver, which is right to within clock_error.
 *
 * No exchange can tell a slow outbound path from a slow return path. Half of the difference stays as an
 * error, and half of the round trip is the bound that the node claims. The bound then grows at the largest
 * drift until the next synchronisation (Corbett et al., "Spanner", OSDI 2012, section 3).
 *
 * A clock depends on its own streams alone, not on who reads it: each reader opens its own copy. */
#ifndef DISTLAB_CLOCKS_PHYSICAL_PHYSICAL_H
#define DISTLAB_CLOCKS_PHYSICAL_PHYSICAL_H
#include <distlab/clock.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/scene/scene.h"

#define DLAB_SYNCS(X)                 \
    X(DLAB_SYNC_NTP, "ntp")           \
    X(DLAB_SYNC_CRISTIAN, "cristian") \
    X(DLAB_SYNC_PTP, "ptp")           \
    X(DLAB_SYNC_GPS, "gps")
#define DLAB_SYNC_FILTERS(X) X(DLAB_FILTER_FASTEST, "fastest") X(DLAB_FILTER_MEAN, "mean")
#define DLAB_LEAPS(X)         \
    X(DLAB_LEAP_NONE, "none") \
    X(DLAB_LEAP_STEP, "step") X(DLAB_LEAP_SMEAR, "smear") X(DLAB_LEAP_MIXED, "mixed")

enum { DLAB_SYNCS(DLAB_CODE) };
enum { DLAB_SYNC_FILTERS(DLAB_CODE) };
enum { DLAB_LEAPS(DLAB_CODE) };

/* Parameters, as a model holds them: DLAB_GROUP(params, discipline, dlab_physical_fields). */
typedef struct dlab_physical_params {
    dlab_clocks clocks;
    int32_t sync;
    double rtt, path_asymmetry;
    dlab_distribution queueing, service;
    double loss;
    int64_t samples;
    int32_t filter;
    double rate_correction;
    double jump_rate, jump; /* 1/s, s */
    int32_t leap;
    double leap_time, leap_smear;
} dlab_physical_params;
extern const dlab_field dlab_physical_fields[];

/* Planted bugs. */
typedef struct dlab_physical_bugs {
    bool half_rtt_not_added, bound_not_widened;
} dlab_physical_bugs;

/* What all clocks of a run share. */
typedef struct dlab_physical {
    const dlab_physical_params *p;
    dlab_physical_bugs bugs;
    dlab_ctx *ctx;
    dlab_sampler queueing, service;
    int64_t interval, half_rtt; /* ns */
    double exchange_loss;
    dlab_fault_timeline *timeline;
    int64_t last; /* ns: the end of the run, beyond which the timeline is not read */
} dlab_physical;

/* The result of one exchange, ns: what to add to the clock, and the round trip without the server's time. */
typedef struct dlab_exchange {
    int64_t offset, round_trip;
} dlab_exchange;

/* Sent at t1 and received at t4 by the client's clock, received at t2 and answered at t3 by the server's. */
static inline dlab_exchange dlab_exchange_of(int64_t t1, int64_t t2, int64_t t3, int64_t t4)
{
    return (dlab_exchange){ ((t2 - t1) + (t3 - t4)) / 2, (t4 - t1) - (t3 - t2) };
}

typedef struct dlab_synced_clock {
    const dlab_physical *by;
    dlab_clock clock;
    uint32_t node;
    uint64_t syncs; /* so far */
    /* the next start and end of a synchronisation, and jump; INT64_MAX: none */
    int64_t begins_at, ends_at, jumps_at;
    int64_t began, first; /* start of the current synchronisation, and of the exchange that it uses */
    bool heard;
    dlab_exchange found;
    int64_t corrected_at;  /* the last correction; -1: none yet */
    double ppm, taken_off; /* its own rate, and how much of it the discipline has corrected */
    dlab_rng link, jumps;
    double own_ppm; /* its rate without a fault */
    dlab_fault_cursor faults;
    int64_t served, replied; /* when the server got the latest request, and answered it */
    int64_t stepped;         /* the time of its latest event */
    dlab_scene *scene;       /* NULL unless this copy is the one that a scene shows */
} dlab_synced_clock;

/* What dlab_synced_clock_step did. */
enum { DLAB_CLOCK_RESTS, DLAB_CLOCK_SYNCED, DLAB_CLOCK_CHANGED };

int dlab_physical_open(dlab_physical *d, const dlab_physical_params *p, dlab_physical_bugs bugs,
                       dlab_fault_timeline *timeline, dlab_ctx *ctx);
void dlab_synced_clock_open(dlab_synced_clock *k, const dlab_physical *d, uint32_t node);

/* The time of the clock's next event. */
static inline int64_t dlab_synced_clock_due(const dlab_synced_clock *k)
{
    const int64_t sync = k->begins_at < k->ends_at ? k->begins_at : k->ends_at;
    const int64_t fault = k->faults.due < k->jumps_at ? k->faults.due : k->jumps_at;
    return sync < fault ? sync : fault;
}

/* Handle the clock's next event if it is due by `until`; otherwise return DLAB_CLOCK_RESTS. The clock can
 * then be read for times up to its next event. */
int dlab_synced_clock_step(dlab_synced_clock *k, int64_t until);

/* What a step costs, for dlab_step. */
static inline uint64_t dlab_synced_clock_cost(const dlab_synced_clock *k)
{
    return 1 + (uint64_t)k->by->p->samples / 8;
}

/* Handle all events of the clock that are due by `now`. The result is nonzero if the budget is exhausted. */
int dlab_synced_clock_advance(dlab_synced_clock *k, int64_t now);

/* What the fault plan has done to the clock's node at a time. */
dlab_node_state dlab_synced_clock_state(const dlab_synced_clock *k, int64_t time);

/* The time of day that the node reads, leap second included. */
int64_t dlab_synced_clock_reads(const dlab_synced_clock *k, int64_t now);

/* The true time of day, leap second included. */
int64_t dlab_time_of_day(const dlab_physical *d, int64_t now);

/* Half the width of the interval that it claims; INT64_MAX: it claims none. */
static inline int64_t dlab_synced_clock_error(const dlab_synced_clock *k, int64_t now)
{
    return dlab_clock_error(&k->clock, now);
}

/* For the scene (scene.c): declare the actors, and record an exchange, a clock, and its latest event. */
DLAB_SCENE_CALL void dlab_physical_show_nodes(dlab_scene *s, dlab_synced_clock *clocks, uint32_t count);
DLAB_SCENE_CALL void dlab_physical_show_exchange(const dlab_synced_clock *k, int64_t sent, int64_t back,
                                                 bool lost);
DLAB_SCENE_CALL void dlab_physical_show_clock(const dlab_synced_clock *k, int64_t now);
DLAB_SCENE_CALL void dlab_physical_show_step(const dlab_synced_clock *k, bool synced);

/* For the closed forms: a time that is switched off counts as the constant 0. */
static inline bool dlab_time_is_constant(const dlab_distribution *d)
{
    return d->kind < 0 || d->kind == DLAB_DIST_CONSTANT;
}
static inline double dlab_time_mean(const dlab_distribution *d, const dlab_pool *pool)
{
    return d->kind < 0 ? 0 : dlab_distribution_mean(d, pool);
}

/* Closed forms in the steady state, s: mean distance from true time right after a synchronisation and at any
 * time, and the mean bound. NaN where there is none: with losses, jumps, leap seconds and rate corrections,
 * and with several samples that differ. */
typedef struct dlab_physical_theory {
    double sync_error, offset, error_bound;
} dlab_physical_theory;
dlab_physical_theory dlab_physical_theory_of(const dlab_physical_params *p, int64_t nodes,
                                             const dlab_pool *pool);

/* The smallest error bound that a synchronisation can leave, in seconds. */
double dlab_physical_bound_min(const dlab_physical_params *p);

#endif
