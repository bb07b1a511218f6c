/* A network of stations as a core: requests of one or several classes visit stations, each with a queue of
 * its own. fields.c describes what goes in and what comes out, read.c makes a network of it.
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

enum { DLAB_VISITS_STATIONS_MAX = 64, DLAB_VISITS_CLASSES_MAX = 8, DLAB_VISITS_SERVERS_MAX = 1000 };

#define DLAB_VISITS_LOADS(X) \
    X(DLAB_VISITS_CLOSED, "closed") X(DLAB_VISITS_OPEN, "open") X(DLAB_VISITS_SKIPPING, "skipping")
enum { DLAB_VISITS_LOADS(DLAB_CODE) };
#define DLAB_VISITS_DISCIPLINES(X) X(DLAB_VISITS_PS, "ps") X(DLAB_VISITS_FIFO, "fifo")
enum { DLAB_VISITS_DISCIPLINES(DLAB_CODE) };
#define DLAB_VISITS_MEASURES(X) X(DLAB_VISITS_INTENDED, "intended_start") X(DLAB_VISITS_SENT, "send")
enum { DLAB_VISITS_MEASURES(DLAB_CODE) };

/* A station, whoever comes: parameters of a model, and columns of its table. */
typedef struct dlab_visits_station {
    dlab_distribution service;
    int64_t servers; /* 0: as many as there are jobs */
    int32_t discipline;
} dlab_visits_station;

/* Those who send requests: parameters of a model, and columns of its table of classes. */
typedef struct dlab_visits_crowd {
    int64_t clients;
    dlab_distribution think_time;
    double arrival_rate;
} dlab_visits_crowd;

typedef struct dlab_visits_params {
    int32_t load;
    dlab_visits_crowd crowd;
    dlab_ref stations, routes, classes, demands;
    dlab_visits_station station;
} dlab_visits_params;

typedef struct dlab_visits_station_row {
    dlab_name name;
    double visits;
    dlab_visits_station is;
} dlab_visits_station_row;
typedef struct dlab_visits_route_row {
    dlab_list origin, target;
    double probability;
} dlab_visits_route_row;
typedef struct dlab_visits_class_row {
    dlab_name name;
    dlab_visits_crowd is;
} dlab_visits_class_row;
typedef struct dlab_visits_demand_row {
    dlab_list job_class, station;
    double visits;
    dlab_distribution service_time;
} dlab_visits_demand_row;

extern const dlab_field dlab_visits_fields[];
extern const dlab_table dlab_visits_stations, dlab_visits_classes, dlab_visits_demands, dlab_visits_routes;

/* The network of one run. What a class r needs at station k is at [r * stations + k]. */
typedef struct dlab_visits {
    int32_t load;
    int stations, classes;
    const dlab_visits_station_row *station;
    const dlab_visits_class_row *class;
    const dlab_distribution **service;
    double *visits, *demand; /* per request: mean number of visits, seconds of service */
    double *think;           /* s, mean by class */
    double *route;   /* [from * (stations + 1) + to]; `stations`: outside; NULL: in order of the rows */
    int64_t clients; /* of all classes */
} dlab_visits;

/* Read the parameters of a run. */
int dlab_visits_read(const dlab_visits_params *params, dlab_visits *net, dlab_ctx *ctx);

/* Does the network have a product form? If not, the error says where and what to do. */
int dlab_visits_check_product_form(const dlab_visits *net, dlab_error *err);

/* Clients whose times are all constant can fall into step and then meet at stations for ever, so that a
 * closed network has no steady state of its own. */
bool dlab_visits_falls_into_step(const dlab_visits *net, const dlab_pool *pool);

/* Does an open network get more work than its stations can do, if they run for this share of the time? */
bool dlab_visits_is_overloaded(const dlab_visits *net, double running);

/* The share of the time between pauses, in the long run. */
double dlab_visits_running(const dlab_distribution *pause, double pause_interval, const dlab_pool *pool);

/* The steady state. Arrays are by class and station, as in dlab_visits, or by class. */
typedef struct dlab_visits_means {
    double *in_station;            /* mean number of jobs */
    double *throughput, *response; /* requests per second of the class; s */
} dlab_visits_means;

int dlab_visits_means_open(const dlab_visits *net, dlab_visits_means *out, dlab_ctx *ctx);

/* Open: each station is M/M/c (Jackson, Management Science 10(1), 1963). */
void dlab_visits_jackson(const dlab_visits *net, dlab_visits_means *out);

/* Can nobody ever wait at station k of a closed network? */
static inline bool dlab_visits_only_delays(const dlab_visits *net, int k)
{
    return net->station[k].is.servers == 0 || net->station[k].is.servers > net->clients;
}

/* Closed: exact mean value analysis (Reiser and Lavenberg, J. ACM 27(2), 1980), for stations with one
 * server or a server for every job; and convolution (Buzen, Comm. ACM 16(9), 1973), for any. `extra` is one
 * more job of this class; -1: none. */
bool dlab_visits_fits_mva(const dlab_visits *net);
int dlab_visits_mva(const dlab_visits *net, int extra, dlab_visits_means *out, dlab_ctx *ctx);
int dlab_visits_convolution(const dlab_visits *net, int extra, dlab_visits_means *out, dlab_ctx *ctx);

/* Operational bounds (Lazowska et al., Quantitative System Performance, 1984, chapter 5) for a single
 * class. */
typedef struct dlab_visits_bounds {
    int bottleneck;          /* the station with the largest demand per server; -1: none */
    double throughput, knee; /* 1/s; clients at which both bounds meet */
    double response;         /* s */
} dlab_visits_bounds;
dlab_visits_bounds dlab_visits_bound(const dlab_visits *net);

/* One simulation. Requests that fall due from `warmup` to `duration` are measured. */
typedef struct dlab_visits_run {
    double duration, warmup;
    int32_t measure;
    dlab_distribution pause;
    double pause_start, pause_interval;
    bool thinks_too; /* planted bug: latency begins when the client begins to think */
} dlab_visits_run;

typedef struct dlab_visits_seen {
    dlab_histogram *latency, *true_latency;
    double *busy, *present; /* by station: mean numbers of busy servers and of jobs */
    double *visits;         /* by station: completed visits per second */
    double *sent, *sum;     /* by class: measured requests and their total latency, s */
    double *replies;        /* by class: in the measured time */
    int64_t due, omitted;   /* requests that fell due; those of them that were never sent */
} dlab_visits_seen;

int dlab_visits_simulate(const dlab_visits *net, const dlab_visits_run *how, dlab_visits_seen *seen,
                         dlab_ctx *ctx);

#endif
