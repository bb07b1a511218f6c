/* The state of a station that is simulated event by event. See events.c. */
#ifndef DISTLAB_QUEUEING_STATION_EVENTS_H
#define DISTLAB_QUEUEING_STATION_EVENTS_H
#include "engine/containers/pool.h"
#include "engine/scene/scene.h"
#include "engine/sim/client_pool.h"
#include "models/queueing/station/impatient.h"
#include "models/queueing/station/server_faults.h"
#include "models/queueing/station/station.h"

enum { BLOCK = DLAB_SERVED_MAX };

/* A client of a closed or paced load, or a session of a partly open one. */
typedef struct client {
    int64_t jobs_left;     /* session: jobs after the one under way */
    int64_t next_intended; /* paced: when it means to send next */
    uint32_t next_free;
} client;

typedef struct events {
    const dlab_station_setup *setup;
    dlab_measure *m;
    dlab_histogram *latency;
    dlab_ctx *ctx;
    int64_t next_arrival;   /* from outside; INT64_MAX: none */
    int64_t started;        /* jobs that arrived */
    int64_t jobs, skip;     /* jobs in the run, and initial jobs that are not measured */
    int64_t present;        /* jobs in the station */
    int64_t capacity;       /* INT64_MAX: no limit */
    int64_t unfinished;     /* measured jobs that have not left, those to come included */
    int64_t next_mark;      /* the job whose arrival opens or closes the window of measurement */
    const dlab_job *newest; /* the job that arrived last */
    int32_t load;
    bool from_intended;
    bool exponential_classes; /* all service times can be scaled from one block of draws */
    bool reports_departures;  /* a client, a policy, the table of jobs or the scene needs each departure */
    bool describes_jobs;      /* the table of jobs or a policy for the order needs their sizes */
    bool watched;             /* the series, the faults or the scene need to know of each event */
    int gap_next, patience_next;
    dlab_queue_series *series;
    int64_t series_queue, series_system;
    DLAB_POOL(client) clients;
    dlab_servers servers;
    dlab_impatient impatient;
    dlab_arrivals arrivals;
    dlab_sampler services[DLAB_CLASSES_MAX], think, patience, pause, pace;
    double class_below[DLAB_CLASSES_MAX];
    dlab_rng service_rng, class_rng, client_rng, patience_rng, pause_rng;
    int64_t gaps[BLOCK], patiences[BLOCK];
    int64_t works[BLOCK]; /* service time of job n at index n % BLOCK; `classes` is indexed the same way */
    int32_t classes[BLOCK];
    dlab_served served;               /* not measured yet */
    dlab_server_faults *faults;       /* NULL: no plan, and no scene that follows the servers */
    struct dlab_station_scene *scene; /* NULL: nobody records */
    dlab_shedder shedder;             /* only used to hold the user's admission policy */
    dlab_client_pool *pool;           /* NULL: the load is not pooled */
    int64_t due;                      /* pooled: jobs that have fallen due */
    int64_t follows_from; /* the first job that is measured: `skip`, or 0 once starved ones are followed */
    int64_t stopped_at;   /* since when only faults and pauses have been pending; -1: more is */
    int64_t shed_job;     /* number of the job that the policy last rejected or dropped */
} events;

/* Open the idle servers, and all distributions with their streams (service.c). */
int dlab_station_open_servers(events *sim);
int dlab_station_open_samplers(events *sim);

/* Draw the classes and service times of the block of jobs that the next one belongs to. */
void dlab_station_draw_jobs(events *sim);

/* Note what only the table of jobs and a user's policy read. */
static inline void describe_arrival(const events *v, dlab_job *j)
{
    j->size = j->work;
    j->deadline = v->m->deadline == INT64_MAX ? INT64_MAX : j->intended + v->m->deadline;
}

/* In a study of a rare event (levels.c): report the chances of a new job. The study may change its class. */
__attribute__((noinline, cold)) void dlab_station_report_chances(events *sim, dlab_job *job);

/* Calls of the user's admission policy (admission.c), when a job arrives, is taken from the queue, or has
 * left. */
static inline bool has_policy(const events *sim) { return dlab_policy_is_set(sim->shedder.policy); }
__attribute__((noinline, cold)) int dlab_station_open_policy(events *sim);
__attribute__((noinline, cold)) bool dlab_station_policy_rejects(events *sim, const dlab_job *job);
__attribute__((noinline, cold)) bool dlab_station_policy_drops(events *sim, const dlab_job *job);
__attribute__((noinline, cold)) void dlab_station_tell_policy(events *sim, const dlab_job *job, int outcome);

/* Record for a scene (scene.c): the empty station, a job that leaves, and all else that an event has
 * changed. */
DLAB_SCENE_CALL int dlab_station_show_open(events *sim);
DLAB_SCENE_CALL void dlab_station_show_departure(events *sim, const dlab_job *job, int outcome);
DLAB_SCENE_CALL void dlab_station_show_event(events *sim);

#endif
