/* A network of stations: requests of one or several classes visit stations, each with a queue of its own.
 * fields.c describes what goes in and what comes out, read.c makes a network of it.
 *
 * Its steady state is computed exactly (exact.c, convolution.c), and the same network is
 * simulated (events.c).
 *
 * Product form (Baskett, Chandy, Muntz and Palacios, J. ACM 22(2), 1975): means depend only on the mean
 * service times if all jobs at a station share its servers (ps), or if it serves them in order of arrival
 * (fifo) and service is exponential with one mean for all classes. Everything else is for the simulation. */
#ifndef DISTLAB_QUEUEING_NETWORK_NETWORK_H
#define DISTLAB_QUEUEING_NETWORK_NETWORK_H
#include <distlab/model.h>

#include "engine/scene/scene.h"

enum {
    DLAB_QUEUEING_NETWORK_STATIONS_MAX = 64,
    DLAB_QUEUEING_NETWORK_CLASSES_MAX = 8,
    DLAB_QUEUEING_NETWORK_SERVERS_MAX = 1000
};

#define DLAB_QUEUEING_NETWORK_LOADS(X)        \
    X(DLAB_QUEUEING_NETWORK_CLOSED, "closed") \
    X(DLAB_QUEUEING_NETWORK_OPEN, "open") X(DLAB_QUEUEING_NETWORK_SKIPPING, "skipping")
enum { DLAB_QUEUEING_NETWORK_LOADS(DLAB_CODE) };
#define DLAB_QUEUEING_NETWORK_DISCIPLINES(X) \
    X(DLAB_QUEUEING_NETWORK_PS, "ps") X(DLAB_QUEUEING_NETWORK_FIFO, "fifo")
enum { DLAB_QUEUEING_NETWORK_DISCIPLINES(DLAB_CODE) };
#define DLAB_QUEUEING_NETWORK_MEASURES(X) \
    X(DLAB_QUEUEING_NETWORK_INTENDED, "intended_start") X(DLAB_QUEUEING_NETWORK_SENT, "send")
enum { DLAB_QUEUEING_NETWORK_MEASURES(DLAB_CODE) };

/* The settings of a station that hold for all classes: parameters of the model, and columns of `stations`. */
typedef struct dlab_queueing_network_station {
    dlab_distribution service;
    int64_t servers; /* 0: as many as there are jobs */
    int32_t discipline;
} dlab_queueing_network_station;

/* The clients of one class: parameters of the model, and columns of `classes`. */
typedef struct dlab_queueing_network_clients {
    int64_t clients;
    dlab_distribution think_time;
    double arrival_rate;
} dlab_queueing_network_clients;

typedef struct dlab_queueing_network_settings {
    int32_t load;
    dlab_queueing_network_clients population;
    dlab_ref stations, routes, classes, demands;
    dlab_queueing_network_station station;
} dlab_queueing_network_settings;

typedef struct dlab_queueing_network_station_row {
    dlab_name name;
    double visits;
    dlab_queueing_network_station is;
} dlab_queueing_network_station_row;
typedef struct dlab_queueing_network_route_row {
    dlab_list origin, target;
    double probability;
} dlab_queueing_network_route_row;
typedef struct dlab_queueing_network_class_row {
    dlab_name name;
    dlab_queueing_network_clients is;
} dlab_queueing_network_class_row;
typedef struct dlab_queueing_network_demand_row {
    dlab_list job_class, station;
    double visits;
    dlab_distribution service_time;
} dlab_queueing_network_demand_row;

extern const dlab_field dlab_queueing_network_fields[];
extern const dlab_table dlab_queueing_network_stations, dlab_queueing_network_classes,
    dlab_queueing_network_demands, dlab_queueing_network_routes;

/* The network of one run. What a class r needs at station k is at [r * stations + k]. */
typedef struct dlab_queueing_network_layout {
    int32_t load;
    int stations, classes;
    const dlab_queueing_network_station_row *station;
    const dlab_queueing_network_class_row *class;
    const dlab_distribution **service;
    double *visits, *demand; /* per request: mean number of visits, seconds of service */
    double *think;           /* s, mean by class */
    double *route;   /* [from * (stations + 1) + to]; `stations`: outside; NULL: in order of the rows */
    int64_t clients; /* of all classes */
} dlab_queueing_network_layout;

/* Read the parameters of a run. */
int dlab_queueing_network_read(const dlab_queueing_network_settings *params,
                               dlab_queueing_network_layout *net, dlab_ctx *ctx);

/* Does the network have a product form? If not, the error says where and what to do. */
int dlab_queueing_network_check_product_form(const dlab_queueing_network_layout *net, dlab_error *err);

/* Whether a closed network has several clients whose times are all constant. They keep the phases with which
 * they started, so there is no unique steady state. */
bool dlab_queueing_network_falls_into_step(const dlab_queueing_network_layout *net, const dlab_pool *pool);

/* Does an open network get more work than its stations can do, if they run for this share of the time? */
bool dlab_queueing_network_is_overloaded(const dlab_queueing_network_layout *net, double running);

/* The share of the time between pauses, in the long run. */
double dlab_queueing_network_running(const dlab_distribution *pause, double pause_interval,
                                     const dlab_pool *pool);

/* The steady state. Arrays are by class and station, as in dlab_queueing_network_layout, or by class. */
typedef struct dlab_queueing_network_means {
    double *in_station;            /* mean number of jobs */
    double *throughput, *response; /* requests per second of the class; s */
} dlab_queueing_network_means;

int dlab_queueing_network_means_open(const dlab_queueing_network_layout *net,
                                     dlab_queueing_network_means *out, dlab_ctx *ctx);

/* Open: each station is M/M/c (Jackson, Management Science 10(1), 1963). */
void dlab_queueing_network_jackson(const dlab_queueing_network_layout *net, dlab_queueing_network_means *out);

/* Whether station k of a closed network has so many servers that no job ever waits. */
static inline bool dlab_queueing_network_only_delays(const dlab_queueing_network_layout *net, int k)
{
    return net->station[k].is.servers == 0 || net->station[k].is.servers > net->clients;
}

/* Whether every station of a closed network has one server, or one for every job. */
bool dlab_queueing_network_fits_mva(const dlab_queueing_network_layout *net);

/* Solve such a network by exact mean value analysis (Reiser and Lavenberg, J. ACM 27(2), 1980). Class `extra`
 * has one more job; -1 for none. */
int dlab_queueing_network_mva(const dlab_queueing_network_layout *net, int extra,
                              dlab_queueing_network_means *out, dlab_ctx *ctx);

/* The same for any closed network, by convolution (Buzen, Comm. ACM 16(9), 1973). */
int dlab_queueing_network_convolution(const dlab_queueing_network_layout *net, int extra,
                                      dlab_queueing_network_means *out, dlab_ctx *ctx);

/* Operational bounds (Lazowska et al., Quantitative System Performance, 1984, chapter 5) for a single
 * class. */
typedef struct dlab_queueing_network_bounds {
    int bottleneck;          /* the station with the largest demand per server; -1: none */
    double throughput, knee; /* 1/s; clients at which both bounds meet */
    double response;         /* s */
} dlab_queueing_network_bounds;
dlab_queueing_network_bounds dlab_queueing_network_bound(const dlab_queueing_network_layout *net);

/* The output tables, and the rows of those that only the simulation fills. */
enum { NETWORK_STATION_LOAD, NETWORK_CLASS_LOAD, NETWORK_SERIES, NETWORK_EVENTS };

typedef struct dlab_queueing_network_interval {
    double time;
    dlab_ratio offered, throughput, success_ratio;
    dlab_histogram latency;
    int64_t in_system, nodes_up;
} dlab_queueing_network_interval;

typedef struct dlab_queueing_network_request {
    int64_t job_class;
    double sent, end;
    bool failed;
} dlab_queueing_network_request;

/* One simulation. Requests that fall due from `warmup` to `duration` are measured. */
typedef struct dlab_queueing_network_run {
    double duration, warmup;
    int32_t measure;
    dlab_distribution pause;
    double pause_start, pause_interval;
    dlab_ref faults;
    double interval;
    bool thinks_too; /* planted bug: latency begins when the client begins to think */
} dlab_queueing_network_run;

typedef struct dlab_queueing_network_measured {
    dlab_histogram *latency, *true_latency;
    double *busy, *present; /* by station: mean numbers of busy servers and of jobs */
    double *visits;         /* by station: completed visits per second */
    double *sent, *sum;     /* by class: measured requests and their total latency, s */
    double *replies;        /* by class: in the measured time */
    dlab_ratio *success_ratio;
    int64_t due, omitted; /* requests that fell due; those of them that were never sent */
} dlab_queueing_network_measured;

int dlab_queueing_network_simulate(const dlab_queueing_network_layout *net,
                                   const dlab_queueing_network_run *how, dlab_queueing_network_measured *seen,
                                   dlab_ctx *ctx);

/* Record for a scene: stations, classes and routes; and the exact means, by station and by class. */
DLAB_SCENE_CALL void dlab_queueing_network_show_layout(const dlab_queueing_network_layout *net,
                                                       bool simulated, dlab_scene *s);
DLAB_SCENE_CALL void dlab_queueing_network_show_means(const dlab_queueing_network_layout *net,
                                                      const double *busy, const double *present,
                                                      const double *throughput, dlab_scene *s);

#endif
