/* The state of a simulated network. See events.c. */
#ifndef DISTLAB_QUEUEING_NETWORK_EVENTS_H
#define DISTLAB_QUEUEING_NETWORK_EVENTS_H
#include <distlab/intervals.h>
#include <distlab/scheduler.h>

#include "components/fault_timeline/fault_timeline.h"
#include "engine/containers/pool.h"
#include "models/queueing/network/network.h"

enum { SEND, LEAVE, PAUSE, RESUME, FAULT };
#define NONE DLAB_NO_ROW

typedef struct job {
    double end;             /* on the clock of its station */
    int64_t due, sent;      /* ns */
    uint32_t client, next;  /* next: the job behind it in the queue, or the link of the free list */
    int32_t class, station; /* where it is */
    int64_t round;          /* how often it went through the rows already */
} job;

typedef struct station {
    double clock;
    int64_t since;                  /* when clock and areas were last brought up to date */
    DLAB_TYPED_ROWS(uint32_t) heap; /* jobs in service, the next to leave first */
    uint32_t waiting, head, tail;
    dlab_handle leave;
    double busy, present; /* areas over the measured time, ns */
    int64_t visits;
    double pace; /* 1 for a healthy station, less for a slow one, 0 for one that is down */
    bool crashed;
    struct {
        double area, share; /* of the servers that are busy */
        int64_t since;
    } shown; /* for a scene, which includes the warm-up */
} station;

typedef struct customer {
    int64_t due; /* its next request (skipping), or its last reply (closed) */
    int32_t class;
} customer;

typedef struct simulation {
    const dlab_queueing_network_layout *net;
    const dlab_queueing_network_run *how;
    dlab_queueing_network_measured *seen;
    dlab_ctx *ctx;
    dlab_scheduler events;
    int64_t from, until;
    station *stations;
    DLAB_POOL(job) jobs;
    customer *clients;
    dlab_sampler *service, think[DLAB_QUEUEING_NETWORK_CLASSES_MAX], pause;
    dlab_rng service_rng, think_rng, route_rng, pause_rng;
    int64_t awaited; /* jobs in the network that fell due in time to be measured */
    bool paused, overloaded;
    dlab_fault_cursor faults;
    dlab_intervals intervals;
    dlab_queueing_network_interval row;
} simulation;

/* Record for a scene (scene.c). Request i hops between stations; -1 stands for its client. */
DLAB_SCENE_CALL void dlab_queueing_network_show_client(const simulation *v, int32_t class, uint32_t client,
                                                       bool thinks);
DLAB_SCENE_CALL void dlab_queueing_network_show_job(const simulation *v, uint32_t i, bool waits);
DLAB_SCENE_CALL void dlab_queueing_network_show_hop(const simulation *v, uint32_t i, int from, int to);
DLAB_SCENE_CALL void dlab_queueing_network_show_end(const simulation *v, uint32_t i, bool failed);
DLAB_SCENE_CALL void dlab_queueing_network_show_skipped(const simulation *v, int32_t class, int64_t due,
                                                        int64_t pace);
DLAB_SCENE_CALL void dlab_queueing_network_show_pause(const simulation *v);

#endif
