/* The servers of a station that is simulated event by event: who is in service, when they finish, pauses.
 * What every job passes through is inline. */
#ifndef DISTLAB_QUEUEING_STATION_FLOOR_H
#define DISTLAB_QUEUEING_STATION_FLOOR_H
#include <distlab/codel.h>

#include "models/queueing/station/line.h"
#include "engine/sim/scheduler_inline.h"

/* Kinds of events; at one instant services end before pauses, pauses before sends of clients, these
 * before patience; arrivals from outside, which need no place in the scheduler, come last. */
enum {
    DLAB_EVENT_DEPARTURE,
    DLAB_EVENT_PAUSE,
    DLAB_EVENT_RESUME,
    DLAB_EVENT_ARRIVAL,
    DLAB_EVENT_CLIENT,
    DLAB_EVENT_PATIENCE
};

enum { DLAB_FLOOR_RATES = 64, DLAB_FLOOR_FEW = 16 };

typedef struct dlab_floor {
    dlab_ctx *ctx;
    dlab_job **serving; /* jobs in service, in any order; shared servers have theirs in the line */
    uint32_t in_service, servers;
    uint32_t held; /* of those in service: took a paused server, service has not begun */
    bool paused, shares, preempts;
    bool drops; /* a job whose turn has come may be late, or CoDel may object */
    /* The departures of a few servers, or the one of shared servers, need no place in the scheduler. This is
     * the time of the first; INT64_MAX: none. */
    int64_t departure;
    dlab_ranked *first;                    /* it, in `ahead` */
    dlab_ranked ahead[1 + DLAB_FLOOR_FEW]; /* from never to the soonest */
    dlab_i128 used;  /* server time used, once busy servers * now is added: no work while they stay busy */
    double virtual;  /* processor sharing: service each job present has had since the start */
    double rate;     /* at which it grows */
    int64_t updated; /* when it was last brought up to date */
    dlab_job *unstarted; /* processor sharing: those that came in this pause, chained */
    int64_t late;        /* a job that has waited longer is dropped; INT64_MAX: none is */
    dlab_codel codel;
    dlab_line line;
    dlab_scheduler scheduler;
    double rates[DLAB_FLOOR_RATES]; /* processor sharing: `rate` by the number of jobs */
} dlab_floor;

/* The floor must not move afterwards. */
int dlab_floor_open(dlab_floor *floor, const dlab_station_setup *what, dlab_ctx *ctx);

/* Server time used so far, ns. */
dlab_i128 dlab_floor_used(const dlab_floor *floor);

/* A job whose service has not begun gives up, wherever it waits; a server may be free afterwards. */
void dlab_floor_abandon(dlab_floor *floor, dlab_job *job);

/* Freeze or continue all service. A job may take a paused server, but its service begins after the pause. */
int dlab_floor_pause(dlab_floor *floor, bool pause);

/* Processor sharing: a job joins; the first one is done (NULL with the context's error set). */
int dlab_floor_share(dlab_floor *floor, dlab_job *job);
dlab_job *dlab_floor_finish_shared(dlab_floor *floor);

/* All servers are taken and the discipline is preemptive: the job displaces another one, or waits. */
int dlab_floor_contend(dlab_floor *floor, dlab_job *job);

/* The error of a service that would end beyond simulated time. */
int dlab_floor_too_long(dlab_floor *floor, const dlab_job *job);

/* The job that an event is about. */
static inline dlab_job *dlab_job_of(const dlab_event *event) { return (dlab_job *)(uintptr_t)event->a; }

/* Note a departure, after others of its instant. No branch depends on where it goes. */
static inline void dlab_floor_expect(dlab_floor *f, dlab_job *job)
{
    const int64_t time = job->leaves;
    dlab_ranked *hole = ++f->first;
    for (dlab_ranked *other = hole - 1; other > f->ahead; other--) {
        const dlab_ranked moved = *other;
        const bool sooner = moved.key <= time;
        other[sooner] = moved;
        hole -= sooner;
    }
    *hole = (dlab_ranked){ time, job };
    f->departure = time < f->departure ? time : f->departure;
}

/* The job of the first of those departures, which is no longer ahead. */
static inline dlab_job *dlab_floor_take_first(dlab_floor *f)
{
    dlab_job *const job = f->first->job;
    f->departure = (--f->first)->key;
    return job;
}

/* Service begins, or goes on. */
static inline __attribute__((always_inline)) int dlab_floor_begin(dlab_floor *f, dlab_job *job)
{
    const int64_t now = f->scheduler.now;
    if (__builtin_expect(job->left > DLAB_TIME_MAX - now, 0)) return dlab_floor_too_long(f, job);
    if (job->patience.word != 0) (void)dlab_cancel_inline(&f->scheduler, job->patience);
    job->start = job->start < 0 ? now : job->start;
    job->leaves = now + job->left;
    if (f->servers <= DLAB_FLOOR_FEW) {
        dlab_floor_expect(f, job);
        return DLAB_OK;
    }
    job->departure = dlab_schedule_inline(&f->scheduler, job->leaves, DLAB_EVENT_DEPARTURE, 0, (uintptr_t)job,
                                          0, DLAB_EVENT_DEPARTURE);
    return f->ctx->err.code;
}

/* A job takes a free server. */
static inline __attribute__((always_inline)) int dlab_floor_start(dlab_floor *f, dlab_job *job)
{
    job->place = f->in_service;
    f->serving[f->in_service++] = job;
    if (__builtin_expect(f->paused, 0)) {
        f->held += job->start < 0;
        return DLAB_OK;
    }
    f->used -= f->scheduler.now;
    return dlab_floor_begin(f, job);
}

/* A job gives up its server; if it has a departure ahead, that is the caller's business. */
static inline void dlab_floor_take_off(dlab_floor *f, const dlab_job *job)
{
    dlab_job *const last = f->serving[--f->in_service];
    f->serving[job->place] = last;
    last->place = job->place;
    if (__builtin_expect(f->paused, 0)) f->held -= job->start < 0;
    else f->used += f->scheduler.now;
}

/* A job comes to the servers: it starts, preempts or waits. */
static inline __attribute__((always_inline)) int dlab_floor_admit(dlab_floor *f, dlab_job *job)
{
    if (f->shares) return dlab_floor_share(f, job);
    if (f->in_service < f->servers) {
        f->codel.first_above = 0; /* "if (r.p == NULL) first_above_time_ = 0": nobody waited */
        return dlab_floor_start(f, job);
    }
    if (f->preempts) return dlab_floor_contend(f, job);
    dlab_line_push(&f->line, job, false);
    return DLAB_OK;
}

/* A job has come out of the line: is it dropped instead of served? */
static inline bool dlab_floor_drops(dlab_floor *f, const dlab_job *job)
{
    const int64_t now = f->scheduler.now;
    return f->drops && job->start < 0 &&
           (now - job->intended > f->late ||
            dlab_codel_drops(&f->codel, now, now - job->arrival, f->line.count > 0));
}

#endif
