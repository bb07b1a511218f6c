/* Requests visit several stations, each with a queue of its own: a web server, an application and a database,
 * for example. How many requests per second can the system serve, how long does one take, and which station
 * is the bottleneck?
 *
 * The steady state of networks with a product form is computed exactly, and the same network can be
 * simulated. The simulation also covers what has no formula: percentiles, pauses, and clients that send on a
 * schedule. These show coordinated omission: a load generator that waits for a reply does not send what falls
 * due meanwhile, so the slowest times are the ones it does not measure (Tene, How NOT to Measure Latency,
 * 2013).
 *
 * The network is in network.h. */
#include <math.h>
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "engine/base/empty_start.h"
#include "models/queueing/network/network.h"
#include "engine/sim/think.h"

#define BUGS(X)                                                                                            \
    X(NONE, "none", "The network as it should be.", NULL, NULL)                                            \
    X(ARRIVAL_SEES_OWN_JOB, "arrival_sees_own_job",                                                        \
      "Mean value analysis in which a request finds the queues of all clients, its own request included, " \
      "instead of those of the others (method=exact, closed).",                                            \
      "theory.response", "clients=20 think_time=0.1 method=exact")                                         \
    X(THINK_TIME_IN_RESPONSE, "think_time_in_response",                                                    \
      "The response time includes the time to think (closed).", "theory.response",                         \
      "clients=20 think_time=0.1 method=simulation reps=20")

DLAB_DEFINE_BUGS(BUGS);

#define METHODS(X) X(METHOD_EXACT, "exact") X(METHOD_SIMULATION, "simulation")
enum { METHODS(DLAB_CODE) };

typedef struct params {
    dlab_queueing_network_settings net;
    int32_t method, measure;
    double duration, warmup;
    dlab_distribution pause;
    double pause_start, pause_interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio throughput, response;
    dlab_histogram latency, true_latency;
    dlab_ratio omitted, utilisation, in_system_mean;
    int64_t bottleneck;
    double throughput_bound, response_bound, knee;
} metrics;

typedef struct station_load_row {
    int64_t station;
    double visits, demand, throughput, utilisation, in_system, response;
} station_load_row;
typedef struct class_load_row {
    int64_t job_class;
    double throughput, response;
} class_load_row;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, net, dlab_queueing_network_fields),
    DLAB_FIELD(params, method, .choices = DLAB_NAMES(METHODS), .group = "Measurement",
               .doc = "exact: means of the steady state, computed; simulation: also percentiles, pauses and "
                      "clients that skip requests."),
    DLAB_FIELD(params, duration, DLAB_SIMULATED, .dflt = 60, .low = 10, .high = 1000,
               .doc = "Simulated time. Requests that fall due before its end are measured."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10,
               .doc = "Time at the start that is simulated but not measured."),
    DLAB_FIELD(params, measure, .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_MEASURES),
               .doc = "Start of the latency. intended_start: when a request was due, even if it was never "
                      "sent; send: when it was sent, which hides what happens while clients wait "
                      "(load=skipping; coordinated omission)."),
    DLAB_FIELD(
        params, pause, .unit = "s", .display = "ms", .min = 0, .max = 1e6, .low = 0.01, .high = 100,
        .log_scale = true, .optional = true, .group = "Pauses",
        .doc = "Length of a pause of all stations, such as garbage collection or a stalled disk; work then "
               "continues. None: no pauses."),
    DLAB_FIELD(params, pause_start, DLAB_SIMULATED, .dflt = 30, .low = 0, .high = 100,
               .doc = "Time at which the first pause begins."),
    DLAB_FIELD(
        params, pause_interval, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1e-6, .max = 1e6,
        .low = 1, .high = 600, .log_scale = true,
        .doc = "Mean time from the end of a pause to the next one, exponentially distributed. None: there "
               "is only one."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE, .doc = "Replies per second."),
    DLAB_FIELD(metrics, response, DLAB_MEASURED_TIME, .doc = "Mean time from a request to its reply."),
    DLAB_FIELD(metrics, latency, DLAB_MEASURED_TIME,
               .doc = "Time from a request to its reply, as `measure` says (method=simulation)."),
    DLAB_FIELD(metrics, true_latency, DLAB_MEASURED_TIME,
               .doc = "Time from when a request was due to the reply, whatever `measure` says "
                      "(method=simulation)."),
    DLAB_FIELD(metrics, omitted, DLAB_MEASURED_SHARE,
               .doc = "Share of the requests due that were never sent, because their client was waiting "
                      "(load=skipping)."),
    DLAB_FIELD(metrics, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that the servers of the bottleneck are busy."),
    DLAB_FIELD(metrics, in_system_mean, .max = INFINITY, .may_be_nan = true,
               .doc = "Mean number of requests that are at a station."),
    DLAB_FIELD(metrics, bottleneck, .min = -1, .max = DLAB_QUEUEING_NETWORK_STATIONS_MAX,
               .doc = "Number of the station with the largest load per server; -1: requests never wait."),
    DLAB_FIELD(metrics, throughput_bound, DLAB_MEASURED_RATE,
               .doc = "Upper bound of the throughput: the bottleneck is always busy, or requests never wait "
                      "(one class)."),
    DLAB_FIELD(metrics, response_bound, DLAB_MEASURED_TIME,
               .doc = "Lower bound of the mean response time (one class)."),
    DLAB_FIELD(metrics, knee, .max = INFINITY, .may_be_nan = true,
               .doc = "Number of clients at which the two bounds of the throughput meet; additional clients "
                      "mostly wait (closed, one class)."),
    DLAB_END,
};

static const dlab_field station_load_columns[] = {
    DLAB_FIELD(station_load_row, station, .table = &dlab_queueing_network_stations,
               .max = DLAB_QUEUEING_NETWORK_STATIONS_MAX, .doc = "The station."),
    DLAB_FIELD(station_load_row, visits, .max = INFINITY, .may_be_nan = true, .doc = "Visits of a request."),
    DLAB_FIELD(station_load_row, demand, DLAB_MEASURED_TIME,
               .doc = "Service that a request needs there, all visits together."),
    DLAB_FIELD(station_load_row, throughput, DLAB_MEASURED_RATE, .doc = "Visits per second."),
    DLAB_FIELD(station_load_row, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that servers are busy."),
    DLAB_FIELD(station_load_row, in_system, .max = INFINITY, .may_be_nan = true,
               .doc = "Mean number of jobs waiting or in service."),
    DLAB_FIELD(station_load_row, response, DLAB_MEASURED_TIME,
               .doc = "Time that a request spends there, all visits together."),
    DLAB_END,
};
static const dlab_field class_load_columns[] = {
    DLAB_FIELD(class_load_row, job_class, .table = &dlab_queueing_network_classes,
               .max = DLAB_QUEUEING_NETWORK_CLASSES_MAX, .doc = "The class."),
    DLAB_FIELD(class_load_row, throughput, DLAB_MEASURED_RATE, .doc = "Replies per second."),
    DLAB_FIELD(class_load_row, response, DLAB_MEASURED_TIME, .doc = "Mean time from a request to its reply."),
    DLAB_END,
};
static const dlab_table output_tables[] = {
    { .name = "station_load",
      .doc = "Each station.",
      .columns = station_load_columns,
      .row_size = sizeof(station_load_row),
      .keys = 1 },
    { .name = "class_load",
      .doc = "Each class of requests.",
      .columns = class_load_columns,
      .row_size = sizeof(class_load_row),
      .keys = 1 },
    { .name = NULL },
};

/* What both methods know: mean busy servers and jobs by station, and replies and response by class. */
typedef struct answer {
    double *busy, *present, *visits; /* by station; visits: per second */
    double *throughput, *response;   /* by class */
} answer;

static int report(const dlab_queueing_network_layout *net, const answer *a, metrics *m, dlab_ctx *ctx)
{
    const dlab_queueing_network_bounds bounds = dlab_queueing_network_bound(net);
    double replies = 0;
    m->bottleneck = bounds.bottleneck;
    m->throughput_bound = bounds.throughput;
    m->response_bound = bounds.response;
    m->knee = bounds.knee > 0 ? bounds.knee : NAN;
    m->in_system_mean.den = 1;
    for (int r = 0; r < net->classes; r++) replies += a->throughput[r];
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        double visits = 0, demand = 0;
        for (int r = 0; r < net->classes; r++) {
            visits += a->throughput[r] / replies * net->visits[r * net->stations + k];
            demand += a->throughput[r] / replies * net->demand[r * net->stations + k];
        }
        const station_load_row row = { k,
                                       visits,
                                       demand,
                                       a->visits[k],
                                       servers > 0 ? fmin(1, a->busy[k] / servers) : NAN,
                                       a->present[k],
                                       a->present[k] / replies };
        m->in_system_mean.num += a->present[k];
        /* A denominator of 1 would make saturation the outcome of a single trial. Doubling is exact. */
        if (k == bounds.bottleneck) m->utilisation = (dlab_ratio){ 2 * row.utilisation, 2 };
        if (dlab_wants(ctx, 0) && dlab_emit(ctx, 0, &row)) return ctx->err.code;
    }
    for (int r = 0; r < net->classes && dlab_wants(ctx, 1); r++) {
        const class_load_row row = { r, a->throughput[r], a->response[r] };
        if (dlab_emit(ctx, 1, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int open_answer(const dlab_queueing_network_layout *net, answer *a, dlab_ctx *ctx)
{
    const size_t stations = (size_t)net->stations, classes = (size_t)net->classes;
    a->busy = dlab_alloc(ctx, 3 * stations + 2 * classes, sizeof *a->busy);
    if (a->busy == NULL) return ctx->err.code;
    a->present = a->busy + stations;
    a->visits = a->present + stations;
    a->throughput = a->visits + stations;
    a->response = a->throughput + classes;
    return DLAB_OK;
}

/* Mean response time of all classes together. */
static double mean_response(const dlab_queueing_network_layout *net, const dlab_queueing_network_means *means)
{
    double sum = 0, replies = 0;
    for (int r = 0; r < net->classes; r++) {
        replies += means->throughput[r];
        sum += means->throughput[r] * means->response[r];
    }
    return sum / replies;
}

static int solve(const dlab_queueing_network_layout *net, int extra, bool second,
                 dlab_queueing_network_means *means, dlab_ctx *ctx)
{
    if (net->load == DLAB_QUEUEING_NETWORK_OPEN) {
        dlab_queueing_network_jackson(net, means);
        return DLAB_OK;
    }
    return dlab_queueing_network_fits_mva(net) && !second
               ? dlab_queueing_network_mva(net, extra, means, ctx)
               : dlab_queueing_network_convolution(net, extra, means, ctx);
}

/* The planted bug: a request of a class sees one job of its class too many. */
static int mistake_own_job(const dlab_queueing_network_layout *net, dlab_queueing_network_means *means,
                           dlab_ctx *ctx)
{
    dlab_queueing_network_means more;
    if (net->load == DLAB_QUEUEING_NETWORK_OPEN || dlab_queueing_network_means_open(net, &more, ctx))
        return ctx->err.code;
    for (int r = 0; r < net->classes; r++) {
        if (solve(net, r, false, &more, ctx)) return ctx->err.code;
        means->response[r] = more.response[r];
        means->throughput[r] = (double)net->class[r].is.clients / (net->think[r] + more.response[r]);
    }
    return DLAB_OK;
}

static int run_exactly(const params *p, const dlab_queueing_network_layout *net, answer *a, metrics *m,
                       dlab_ctx *ctx)
{
    dlab_queueing_network_means means;
    if (dlab_queueing_network_check_product_form(net, &ctx->err) ||
        dlab_queueing_network_means_open(net, &means, ctx) || solve(net, -1, false, &means, ctx))
        return ctx->err.code;
    if (p->bug == BUG_ARRIVAL_SEES_OWN_JOB && mistake_own_job(net, &means, ctx)) return ctx->err.code;
    for (int r = 0; r < net->classes; r++) {
        if (p->bug == BUG_THINK_TIME_IN_RESPONSE && net->load == DLAB_QUEUEING_NETWORK_CLOSED)
            means.response[r] += net->think[r];
        a->throughput[r] = means.throughput[r];
        a->response[r] = means.response[r];
        m->throughput.num += means.throughput[r];
        for (int k = 0; k < net->stations; k++) {
            const int at = r * net->stations + k;
            a->busy[k] += means.throughput[r] * net->demand[at];
            a->visits[k] += means.throughput[r] * net->visits[at];
            a->present[k] += means.in_station[at];
        }
    }
    /* An overloaded station passes on what it can. */
    if (dlab_queueing_network_is_overloaded(net, 1))
        m->throughput.num = dlab_queueing_network_bound(net).throughput;
    m->throughput.den = 1;
    m->response = (dlab_ratio){ mean_response(net, &means), 1 };
    return DLAB_OK;
}

static int run_events(const params *p, const dlab_queueing_network_layout *net, answer *a, metrics *m,
                      dlab_ctx *ctx)
{
    const double span = p->duration - p->warmup;
    const dlab_queueing_network_run how = { .duration = p->duration,
                                            .warmup = p->warmup,
                                            .measure = p->measure,
                                            .pause = p->pause,
                                            .pause_start = p->pause_start,
                                            .pause_interval = p->pause_interval,
                                            .thinks_too = p->bug == BUG_THINK_TIME_IN_RESPONSE };
    dlab_queueing_network_measured seen = { .latency = &m->latency,
                                            .true_latency = &m->true_latency,
                                            .busy = a->busy,
                                            .present = a->present,
                                            .visits = a->visits,
                                            .replies = a->throughput,
                                            .sum = a->response,
                                            .sent =
                                                dlab_alloc(ctx, (size_t)net->classes, sizeof *seen.sent) };
    if (seen.sent == NULL || dlab_queueing_network_simulate(net, &how, &seen, ctx)) return ctx->err.code;
    m->throughput.den = span;
    for (int r = 0; r < net->classes; r++) {
        m->throughput.num += seen.replies[r];
        m->response.num += seen.sum[r];
        m->response.den += seen.sent[r];
        a->throughput[r] = seen.replies[r] / span;
        a->response[r] = seen.sum[r] / seen.sent[r];
    }
    m->omitted = (dlab_ratio){ (double)seen.omitted, (double)seen.due };
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_queueing_network_layout net;
    answer a = { 0 };
    if (dlab_queueing_network_read(&p->net, &net, ctx) || open_answer(&net, &a, ctx)) return ctx->err.code;
    if (p->method == METHOD_EXACT ? run_exactly(p, &net, &a, m, ctx) : run_events(p, &net, &a, m, ctx))
        return ctx->err.code;
    return report(&net, &a, m, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    if (p->method == METHOD_EXACT && p->pause.kind >= 0)
        return dlab_fail(err, DLAB_EINVAL, "pauses have no closed form; use method=simulation");
    if (p->method == METHOD_EXACT && p->net.load == DLAB_QUEUEING_NETWORK_SKIPPING)
        return dlab_fail(err, DLAB_EINVAL, "load = skipping has no closed form; use method=simulation");
    if (p->method == METHOD_SIMULATION && !(p->warmup < p->duration))
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s leaves nothing of duration = %g s to measure",
                         p->warmup, p->duration);
    return DLAB_OK;
}

/* If the clients overload a station, the time in which its queue settles; otherwise 0. The queue fills within
 * about a think time. Unless service is exponential, each client must also have been served once. */
static double settling_time(const dlab_queueing_network_layout *net)
{
    double load[DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 },
           round_time[DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 }, think = 0, time = 0;
    for (int r = 0; r < net->classes; r++) {
        const double *demand = net->demand + r * net->stations, clients = (double)net->class[r].is.clients;
        double cycle = net->think[r];
        for (int k = 0; k < net->stations; k++) cycle += demand[k];
        for (int k = 0; k < net->stations; k++) {
            load[k] += clients * demand[k] / cycle;
            if (net->service[r * net->stations + k]->kind != DLAB_DIST_EXPONENTIAL)
                round_time[k] += clients * demand[k];
        }
        think = fmax(think, net->think[r]);
    }
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        if (servers > 0 && load[k] > servers) time = fmax(time, fmax(think, round_time[k] / servers));
    }
    return time;
}

/* The station of an open network that is furthest from its steady state, as if service were exponential. */
static dlab_empty_start slowest_queue(const params *p, const dlab_queueing_network_layout *net)
{
    dlab_empty_start worst = { 0 };
    for (int k = 0; k < net->stations; k++) {
        double load = 0, rate = 0;
        for (int r = 0; r < net->classes; r++) {
            load += net->class[r].is.arrival_rate * net->demand[r * net->stations + k];
            rate += net->class[r].is.arrival_rate * net->visits[r * net->stations + k];
        }
        const dlab_empty_start queue = { load / (double)net->station[k].is.servers, 2, rate * p->warmup,
                                         rate * (p->duration - p->warmup) };
        if (dlab_empty_start_bias(queue) > dlab_empty_start_bias(worst)) worst = queue;
    }
    return worst;
}

static bool warn_of_filling(const params *p, const dlab_pool *pool, char *text, size_t size)
{
    dlab_memory memory = { .budget = (size_t)1 << 28 };
    dlab_ctx ctx = { .arena = { .memory = &memory },
                     .pool = pool,
                     .own_tables = pool->count,
                     .params = p,
                     .steps_max = UINT64_MAX,
                     .poll_at = UINT64_MAX };
    dlab_queueing_network_layout net;
    const bool read = dlab_queueing_network_read(&p->net, &net, &ctx) == DLAB_OK,
               open = p->net.load == DLAB_QUEUEING_NETWORK_OPEN;
    const double settling = read && !open ? settling_time(&net) : 0;
    const bool warned = read && open && dlab_empty_start_warn(slowest_queue(p, &net), "duration", text, size);
    dlab_arena_free(&ctx.arena);
    if (warned) return true;
    if (!dlab_think_is_unsettled(settling, p->warmup, p->duration - p->warmup)) return false;
    (void)snprintf(text, size,
                   "the clients overload a station, and its queue is still filling after warmup = %g s: "
                   "raise warmup to %g s, and duration with it",
                   p->warmup, 4 * settling);
    return true;
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    if (p->method == METHOD_SIMULATION && p->net.load != DLAB_QUEUEING_NETWORK_SKIPPING &&
        warn_of_filling(p, pool, text, size))
        return true;
    /* Only for a single station. Larger networks show overload as an infinite exact response time. */
    const double load = p->net.population.arrival_rate *
                        dlab_distribution_mean(&p->net.station.service, pool) /
                        dlab_queueing_network_running(&p->pause, p->pause_interval, pool);
    const int64_t servers = p->net.station.servers;
    const bool single = p->net.stations.count + p->net.classes.count + p->net.demands.count == 0;
    if (p->net.load != DLAB_QUEUEING_NETWORK_OPEN || !single || servers == 0 || load < (double)servers)
        return false;
    (void)snprintf(
        text, size,
        "load %.4g on %lld server%s: there is no steady state, and what a simulation finds depends "
        "on its duration",
        load, (long long)servers, servers == 1 ? "" : "s");
    return true;
}

static const char *const theory_columns[] = { "throughput", "response", "utilisation", "in_system_mean",
                                              NULL };

/* A simulation is compared with the exact steady state, and mean value analysis with convolution. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_queueing_network_layout net;
    dlab_queueing_network_means means;
    dlab_error none = { .code = DLAB_OK };
    for (int i = 0; i < 4; i++) values[i] = NAN;
    if (dlab_queueing_network_read(&p->net, &net, ctx) || dlab_queueing_network_means_open(&net, &means, ctx))
        return ctx->err.code;
    const bool simulated = p->method == METHOD_SIMULATION;
    if (!dlab_assume(ctx, p->pause.kind < 0 && net.load != DLAB_QUEUEING_NETWORK_SKIPPING, NULL,
                     "no pauses, and an open or closed load") ||
        !dlab_assume(ctx, dlab_queueing_network_check_product_form(&net, &none) == DLAB_OK, NULL,
                     "that service at a fifo station is exponential, with one mean for all classes") ||
        !dlab_assume(ctx, !dlab_queueing_network_is_overloaded(&net, 1), NULL, "a utilisation below 1") ||
        !dlab_assume(ctx, !simulated || !dlab_queueing_network_falls_into_step(&net, ctx->pool), NULL,
                     "some randomness: clients whose times are all constant keep their rhythm") ||
        !dlab_assume(
            ctx,
            simulated || (net.load != DLAB_QUEUEING_NETWORK_OPEN && dlab_queueing_network_fits_mva(&net)),
            NULL,
            "with method = exact a closed network of single servers, for which a second method is known"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "utilisation", "a station with a limited number of servers");
    if (solve(&net, -1, true, &means, ctx)) return ctx->err.code;
    const int k = dlab_queueing_network_bound(&net).bottleneck;
    double busy = 0;
    values[0] = values[3] = 0;
    for (int r = 0; r < net.classes; r++) {
        values[0] += means.throughput[r];
        if (k >= 0) busy += means.throughput[r] * net.demand[r * net.stations + k];
        for (int i = 0; i < net.stations; i++) values[3] += means.in_station[r * net.stations + i];
    }
    values[1] = mean_response(&net, &means);
    values[2] = k >= 0 ? fmin(1, busy / (double)net.station[k].is.servers) : NAN;
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_queueing_network_clients *c = &p->net.population;
    const double stations = p->net.stations.count > 0 ? p->net.stations.count : 1;
    if (p->net.classes.count > 0) return 0;
    if (p->method == METHOD_EXACT) return floor((double)c->clients * stations / 300);
    const double think = dlab_distribution_mean(&c->think_time, pool);
    const double most =
        (double)c->clients / (think + stations * dlab_distribution_mean(&p->net.station.service, pool));
    return p->duration * (p->net.load == DLAB_QUEUEING_NETWORK_CLOSED ? most : c->arrival_rate);
}

const dlab_model dlab_queueing_network = {
    .name = "queueing.network",
    .headline = "x=clients:1:300 y=throughput",
    .title = "A network of stations, exactly and simulated",
    .doc = "Requests visit stations with servers and queues. They come from clients that wait for replies "
           "and think, or from outside. Means are exact for all networks with a product form: several "
           "classes, several servers, random routes. The simulation of the same network adds percentiles, "
           "pauses, and load generators that miss the pauses.",
    .leaves_out = "limited queues, timeouts and retries",
    .source =
        "Jackson (Management Science 10(1), 1963); Buzen (Comm. ACM 16(9), 1973); Baskett, Chandy, Muntz and "
        "Palacios (J. ACM 22(2), 1975); Reiser and Lavenberg (J. ACM 27(2), 1980)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
};
