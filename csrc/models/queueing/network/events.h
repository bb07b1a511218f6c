/* The state of a simulated network. See events.c. */
#ifndef DISTLAB_QUEUEING_NETWORK_EVENTS_H
#define DISTLAB_QUEUEING_NETWORK_EVENTS_H
#include <distlab/intervals.h>
#include <distlab/scheduler.h>

#include "components/fault_timeline/fault_timeline.h"
#include "components/station/servers.h"
#include "engine/containers/pool.h"
#include "engine/frame/backlog_trend.h"
#include "models/queueing/network/network.h"

/* Kinds of events, and their order within one instant. Pauses and faults are first. */
enum { SEND, LEAVE, PAUSE, RESUME, FAULT, GIVE_UP };
enum { ORDER_LEAVE = 1, ORDER_SEND, ORDER_GIVE_UP };
#define NONE DLAB_NO_ROW

/* A request. Each of its visits is a job of that station, whose `client` is the row of the request. */
typedef struct request {
    int64_t number;
    int64_t due, sent;     /* ns */
    int64_t start, served; /* when the service of this visit began and ended; -1: not yet */
    int64_t round;         /* without routes: completed passes through the stations */
    dlab_job *job;         /* NULL: it has no place at a station */
    uint32_t client;
    uint32_t next;              /* the next request in the list of blocked requests, or in the free list */
    int32_t source;             /* the class that sent it */
    int32_t class, station;     /* where it is, or was last; station -1: at its client */
    int32_t next_class, target; /* where it goes next; target -1: it is finished */
} request;

typedef struct station {
    int32_t number;
    bool blocks, crashed, up;
    bool slow;     /* the clock of its servers runs at `speed` */
    int64_t since; /* when that clock and the areas were last brought up to date */
    int64_t present, capacity;
    int64_t arrivals, impatient; /* impatient: waiting jobs that will give up */
    dlab_handle leave;           /* the event of its next departure */
    /* Requests whose service has ended but which block their server. */
    uint32_t blocked;
    uint32_t first_held, last_held;               /* the list of the requests that wait for a place here */
    double busy_area, present_area, blocked_area; /* over the measured time, ns */
    int64_t visits, lost, abandoned;
    double speed;    /* while it is up: 1 for a healthy station, less for a slow one */
    double fraction; /* the fraction of a nanosecond that the slow clock has run but does not show yet */
    struct {
        double area, share; /* of the servers that are busy */
        int64_t since;
    } shown; /* for a scene, which includes the warm-up */
    dlab_servers servers;
    /* `blocked`, split by the station that the requests wait for. */
    uint32_t blocked_by[DLAB_QUEUEING_NETWORK_STATIONS_MAX];
} station;

/* A client of a closed or skipping class, or the single source of an open class. */
typedef struct customer {
    int64_t due; /* time of its next request (skipping) or last reply (closed) */
    int32_t class;
    dlab_handle send; /* the event of its next request */
} customer;

/* Whether the queues without a limit keep growing. See backlog.c. */
typedef struct backlog_monitor {
    int64_t first_ns, next_ns; /* times of samples; INT64_MAX: no more follow */
    int samples;
    int64_t arrived;   /* requests of open classes so far */
    double first, sum; /* the first sampled backlog, and the sum of all samples */
    dlab_backlog_trend trend;
} backlog_monitor;

typedef struct simulation {
    const dlab_queueing_network_layout *net;
    const dlab_queueing_network_run *options;
    dlab_queueing_network_measured *measured;
    dlab_ctx *ctx;
    dlab_scheduler events;
    int64_t from, until; /* the measured time, ns */
    station *stations;
    DLAB_POOL(request) requests;
    customer *clients;
    dlab_sampler *service, *patience, think[DLAB_QUEUEING_NETWORK_CLASSES_MAX], pause;
    dlab_rng service_rng, think_rng, route_rng, pause_rng,
        patience_rng;  /* each station's queue has one too */
    int64_t awaited;   /* requests in the network that fell due before `until` */
    int64_t sent;      /* requests so far */
    int64_t next_row;  /* no row of the series is due before this time */
    int64_t deadlock;  /* time of the first deadlock; -1: none */
    int64_t last_send; /* no request is sent from then on */
    bool paused, overloaded;
    bool blocks; /* some station blocks requests when it is full */
    dlab_fault_cursor faults;
    dlab_intervals intervals;
    dlab_queueing_network_interval row;
    backlog_monitor backlog;
} simulation;

static inline bool is_measured(const simulation *sim, int64_t time)
{
    return time >= sim->from && time < sim->until;
}

/* Whether a request that comes to this station now fails. */
static inline bool dlab_queueing_network_refuses(const station *node)
{
    return node->crashed || node->present >= node->capacity;
}

/* Requests (events.c). */

/* Choose the next station and class of a request. */
void dlab_queueing_network_choose_way(simulation *sim, request *req);
/* Record the outcome of a request, free its row, and let its client continue. */
int dlab_queueing_network_end_request(simulation *sim, uint32_t request_id, int outcome);
/* Add a row to the table of jobs for a visit, or for a refused attempt to enter the target. */
int dlab_queueing_network_emit_job(simulation *sim, const request *req, int outcome);

/* The backlog (backlog.c): schedule its samples, and take those that are due. The last sample may warn. */
void dlab_queueing_network_open_backlog(simulation *sim);
void dlab_queueing_network_sample_backlog(simulation *sim);

/* Stations (stations.c): open one, and store its means at the end. */
int dlab_queueing_network_open_station(simulation *sim, int k);
void dlab_queueing_network_measure_station(simulation *sim, station *node);

/* Events at stations: a new request enters the network, a service ends, and a request gives up waiting. */
int dlab_queueing_network_enter(simulation *sim, uint32_t request_id);
int dlab_queueing_network_leave(simulation *sim, station *node);
int dlab_queueing_network_give_up(simulation *sim, uint32_t request_id);

/* Draw the service times of the requests at a station again; see <distlab/levels.h>. */
int dlab_queueing_network_reseed_station(simulation *sim, station *node);

/* In a study of a rare event (levels.c): report what was drawn for a request, and return what the study makes
 * of it. That is the class of a new request, whether it makes a fractional visit to station k, and its way
 * among `ways`, where the end of the list finishes it. */
int32_t dlab_queueing_network_report_class(simulation *sim, int32_t drawn);
bool dlab_queueing_network_report_visit(simulation *sim, int32_t class, int k, double probability,
                                        bool drawn);
const dlab_queueing_network_way *dlab_queueing_network_report_way(simulation *sim,
                                                                  const dlab_queueing_network_ways *ways,
                                                                  const dlab_queueing_network_way *drawn);
void dlab_queueing_network_report_service(simulation *sim, int cell);

/* Change the speed of a station, to 0 if it is down. It also stands still while the whole network is
 * paused. */
int dlab_queueing_network_set_pace(simulation *sim, station *node, double speed);

/* End the requests at a station that has crashed, and those that wait for it. The caller must have set the
 * speed of the station to 0. */
int dlab_queueing_network_fail_all(simulation *sim, station *node);

/* Record for a scene (scene.c). A hop takes a request from its station to its target. */
DLAB_SCENE_CALL void dlab_queueing_network_show_client(const simulation *sim, int32_t class, uint32_t client,
                                                       bool thinks);
DLAB_SCENE_CALL void dlab_queueing_network_show_job(const simulation *sim, uint32_t request_id,
                                                    const char *state);
DLAB_SCENE_CALL void dlab_queueing_network_show_entry(const simulation *sim, uint32_t request_id,
                                                      const dlab_job *victim);
DLAB_SCENE_CALL void dlab_queueing_network_show_block(const simulation *sim, uint32_t request_id);
DLAB_SCENE_CALL void dlab_queueing_network_show_deadlock(const simulation *sim, uint64_t stations);
DLAB_SCENE_CALL void dlab_queueing_network_show_hop(const simulation *sim, uint32_t request_id);
DLAB_SCENE_CALL void dlab_queueing_network_show_end(const simulation *sim, uint32_t request_id, int outcome);
DLAB_SCENE_CALL void dlab_queueing_network_show_skipped(const simulation *sim, int32_t class, int64_t due,
                                                        int64_t period);
DLAB_SCENE_CALL void dlab_queueing_network_show_pause(const simulation *sim);

#endif
