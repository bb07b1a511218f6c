/* Requests visit several stations, each with a queue of its own: a web server, an application and a database,
 * for example. How many requests per second can the system serve, how long does one take, and which station
 * is the bottleneck?
 *
 * The steady state of networks with a product form is computed exactly, and the same network can be
 * simulated. The simulation also covers what has no formula: percentiles, full stations, priorities,
 * patience, pauses, and clients that send on a schedule. These show coordinated omission: a load generator
 * that waits for a reply does not send what falls due meanwhile, so the slowest times are the ones it does
 * not measure (Tene, How NOT to Measure Latency, 2013).
 *
 * The network is in network.h. */
#include <math.h>
#include <stdio.h>

#include "components/fault_timeline/fault_timeline.h"
#include "components/fault_timeline/speeds.h"
#include "engine/frame/load_changes.h"
#include "engine/frame/overload.h"
#include "models/queueing/network/internal.h"

static const char *const bug_names[] = { QUEUEING_NETWORK_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { QUEUEING_NETWORK_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

#define SIMULATED "method = simulation"

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, net, dlab_queueing_network_fields),
    DLAB_FIELD(params, method, .choices = DLAB_NAMES(METHODS), .group = "Measurement",
               .label = "Solution method",
               .doc = "exact: means of the steady state, computed; simulation: also percentiles, pauses and "
                      "clients that skip requests."),
    DLAB_FIELD(params, duration, DLAB_SIMULATED, .dflt = 60, .low = 10, .high = 1000, .when = SIMULATED,
               .label = "Run length",
               .doc = "Simulated time. Requests that fall due before its end are measured."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 5, .low = 0, .high = 10, .when = SIMULATED,
               .label = "Warm-up time", .doc = "Time at the start that is simulated but not measured."),
    DLAB_FIELD(
        params, measure, .choices = DLAB_NAMES(DLAB_QUEUEING_NETWORK_MEASURES),
        .when = SIMULATED " and load = skipping", .label = "Start of the measured latency",
        .doc = "Start of the latency. intended_start: when a request was due, even if it was never sent; "
               "send: when it was sent, which hides what happens while clients wait (coordinated omission)."),
    DLAB_FIELD(
        params, pause, .unit = "s", .display = "ms", .min = 0, .max = 1e6, .low = 0.01, .high = 100,
        .log_scale = true, .optional = true, .group = "Pauses", .when = SIMULATED, .label = "Pause length",
        .doc = "Length of a pause of all stations, such as garbage collection or a stalled disk; work then "
               "continues. None: no pauses."),
    DLAB_FIELD(params, pause_start, DLAB_SIMULATED, .dflt = 30, .low = 0, .high = 100,
               .when = SIMULATED " and pause", .label = "Start of the first pause",
               .doc = "Time at which the first pause begins."),
    DLAB_FIELD(
        params, pause_interval, .unit = "s", .dflt = INFINITY, DLAB_OFF(INFINITY), .min = 1e-6, .max = 1e6,
        .low = 1, .high = 600, .log_scale = true, .when = SIMULATED " and pause",
        .label = "Mean time between pauses",
        .doc = "Mean time from the end of a pause to the next one, exponentially distributed. None: there "
               "is only one."),
    DLAB_FIELD(params, interval, DLAB_INTERVAL, .dflt = 1, .low = 0.1, .high = 10, .group = "Series"),
    DLAB_FIELD(params, faults, .table = &dlab_faults_table, .group = "Faults", .when = SIMULATED,
               .doc = "Faults of the kinds crash, pause and slow; a node is a station, by name or row. "
                      "Requests that are at a crashed station or reach it fail, and a closed client then "
                      "waits for at least its mean service demand. No fault begins after `duration`."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = { DLAB_WHEN("interval", SIMULATED), DLAB_WHEN_END };

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, throughput, DLAB_MEASURED_RATE, .doc = "Replies per second."),
    DLAB_FIELD(metrics, response, DLAB_MEASURED_TIME, .label = "Mean response time",
               .doc = "Mean time from a request to its reply."),
    DLAB_FIELD(metrics, latency, DLAB_MEASURED_TIME, .label = "Measured latency",
               .doc = "Time from a request to its reply, as `measure` says (method=simulation)."),
    DLAB_FIELD(metrics, true_latency, DLAB_MEASURED_TIME,
               .doc = "Time from when a request was due to the reply, whatever `measure` says "
                      "(method=simulation)."),
    DLAB_FIELD(metrics, omitted, DLAB_MEASURED_SHARE, .label = "Requests never sent",
               .doc = "Share of the requests due that were never sent, because their client was waiting "
                      "(load=skipping)."),
    DLAB_FIELD(metrics, utilisation, DLAB_MEASURED_SHARE, .label = "Bottleneck utilisation",
               .doc = "Share of time that the servers of the bottleneck are busy."),
    DLAB_FIELD(metrics, in_system_mean, .max = INFINITY, .may_be_nan = true,
               .label = "Mean requests in the system",
               .doc = "Mean number of requests that are at a station."),
    DLAB_FIELD(metrics, bottleneck, .min = -1, .max = DLAB_QUEUEING_NETWORK_STATIONS_MAX,
               .label = "Bottleneck station",
               .doc = "Number of the station whose servers are busiest; -1: requests never wait."),
    DLAB_FIELD(metrics, throughput_bound, DLAB_MEASURED_RATE, .group = "Formulas",
               .label = "Upper bound on throughput",
               .doc = "Upper bound of the throughput: the bottleneck is always busy, or requests never wait "
                      "(one class, no limits). Under an open overload it includes the requests that avoid "
                      "the bottleneck."),
    DLAB_FIELD(metrics, response_bound, DLAB_MEASURED_TIME, .label = "Lower bound on mean response time",
               .doc = "Lower bound of the mean response time (one class, no limits)."),
    DLAB_FIELD(metrics, knee, .max = INFINITY, .may_be_nan = true, .label = "Clients at the saturation point",
               .doc = "Number of clients at which the two bounds of the throughput meet; additional clients "
                      "mostly wait (closed, one class)."),
    DLAB_FIELD(metrics, success_ratio, DLAB_MEASURED_SHARE, .group = "Outcomes",
               .label = "Successful requests", .doc = "Share of the requests sent that get a reply."),
    DLAB_FIELD(metrics, loss, DLAB_MEASURED_SHARE, .label = "Lost requests",
               .doc = "Share of the requests sent that are lost because a station is full, or to a crash."),
    DLAB_FIELD(metrics, abandonment, DLAB_MEASURED_SHARE, .label = "Requests that give up waiting",
               .doc = "Share of the requests sent that give up waiting."),
    DLAB_FIELD(metrics, deadlocked, .max = 1, .label = "Runs with a deadlock",
               .doc = "Whether full stations came to block each other, so that only a crash could free them. "
                      "Their requests get no reply."),
    DLAB_FIELD(metrics, deadlock_time, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .label = "Time of the deadlock",
               .doc = "Time of the first deadlock, counted from the start of the run; NaN without one."),
    DLAB_FIELD(
        metrics, unanswered, DLAB_MEASURED_SHARE, .label = "Unanswered requests",
        .doc = "Share of the requests sent that never end, because of a deadlock or a pause without an end."),
    DLAB_END,
};

static const dlab_field station_load_columns[] = {
    DLAB_FIELD(station_load_row, station, .table = &dlab_queueing_network_stations,
               .max = DLAB_QUEUEING_NETWORK_STATIONS_MAX, .doc = "The station."),
    DLAB_FIELD(station_load_row, visits, .max = INFINITY, .may_be_nan = true, .label = "Visits per request",
               .doc = "Visits of a request."),
    DLAB_FIELD(station_load_row, demand, DLAB_MEASURED_TIME, .label = "Service demand per request",
               .doc = "Service that a request needs there, all visits together."),
    DLAB_FIELD(station_load_row, throughput, DLAB_MEASURED_RATE, .doc = "Visits per second."),
    DLAB_FIELD(station_load_row, utilisation, DLAB_MEASURED_SHARE,
               .doc = "Share of time that servers are busy, and not blocked."),
    DLAB_FIELD(station_load_row, in_system, .max = INFINITY, .may_be_nan = true,
               .label = "Mean jobs at the station", .doc = "Mean number of jobs waiting or in service."),
    DLAB_FIELD(station_load_row, response, DLAB_MEASURED_TIME, .label = "Residence time per request",
               .doc = "Time that a request spends there, all visits together."),
    DLAB_FIELD(station_load_row, blocked, DLAB_MEASURED_SHARE, .label = "Time blocked",
               .doc = "Share of time that servers hold a request whose next station is full."),
    DLAB_FIELD(station_load_row, lost, DLAB_MEASURED_RATE, .label = "Lost requests",
               .doc = "Requests per second that are lost because this station is full."),
    DLAB_FIELD(station_load_row, abandoned, DLAB_MEASURED_RATE, .label = "Requests that give up waiting",
               .doc = "Requests per second that give up waiting there."),
    DLAB_END,
};
static const dlab_field class_load_columns[] = {
    DLAB_FIELD(class_load_row, job_class, .table = &dlab_queueing_network_classes,
               .max = DLAB_QUEUEING_NETWORK_CLASSES_MAX, .doc = "The class."),
    DLAB_FIELD(class_load_row, throughput, DLAB_MEASURED_RATE, .doc = "Replies per second."),
    DLAB_FIELD(class_load_row, response, DLAB_MEASURED_TIME, .label = "Mean response time",
               .doc = "Mean time from a request to its reply."),
    DLAB_FIELD(class_load_row, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests",
               .doc = "Share of its requests that get a reply."),
    DLAB_END,
};
typedef dlab_queueing_network_interval series_row;
static const dlab_field series_columns[] = {
    DLAB_FIELD(series_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Start of the interval."),
    DLAB_FIELD(series_row, offered, DLAB_MEASURED_RATE, .label = "Offered load",
               .doc = "Requests sent per second."),
    DLAB_FIELD(series_row, throughput, DLAB_MEASURED_RATE, .doc = "Replies per second."),
    DLAB_FIELD(series_row, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests",
               .doc = "Share of the requests that end in the interval with a reply."),
    DLAB_FIELD(series_row, latency, DLAB_MEASURED_TIME,
               .doc = "Time from sending to the reply, for the replies of the interval."),
    DLAB_FIELD(series_row, in_system, DLAB_COUNTED, .label = "Requests in the system", .timing = DLAB_AT_END,
               .doc = "Requests in the network at the end of the interval."),
    DLAB_FIELD(series_row, nodes_up, DLAB_COUNTED, .label = "Running stations", .timing = DLAB_AT_END,
               .doc = "Stations that are neither crashed nor paused at the end of the interval."),
    DLAB_END,
};

typedef dlab_queueing_network_request events_row;
static const dlab_field events_columns[] = {
    DLAB_FIELD(events_row, job_class, .table = &dlab_queueing_network_classes,
               .max = DLAB_QUEUEING_NETWORK_CLASSES_MAX, .doc = "Class that sent the request."),
    DLAB_FIELD(events_row, sent, .unit = "s", .max = INFINITY, .doc = "Time at which it was sent."),
    DLAB_FIELD(events_row, end, .unit = "s", .max = INFINITY, .doc = "Time of its reply or failure."),
    DLAB_FIELD(events_row, failed, .doc = "Whether it was lost, gave up, or was ended by a crash."),
    DLAB_END,
};

typedef dlab_queueing_network_job jobs_row;
static const dlab_field jobs_columns[] = {
    DLAB_FIELD(jobs_row, request, .max = INFINITY, .doc = "Number of the request, in the order of sending."),
    DLAB_FIELD(jobs_row, job_class, .table = &dlab_queueing_network_classes,
               .max = DLAB_QUEUEING_NETWORK_CLASSES_MAX, .doc = "Its class during this visit."),
    DLAB_FIELD(jobs_row, station, .table = &dlab_queueing_network_stations,
               .max = DLAB_QUEUEING_NETWORK_STATIONS_MAX, .doc = "The station."),
    DLAB_FIELD(jobs_row, arrival, .unit = "s", .max = INFINITY, .doc = "Time of arrival."),
    DLAB_FIELD(jobs_row, start, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time at which its service first begins; NaN if it never does."),
    DLAB_FIELD(jobs_row, departure, .unit = "s", .max = INFINITY, .may_be_nan = true,
               .doc = "Time of departure; NaN if it was not let in."),
    DLAB_FIELD(jobs_row, size, .unit = "s", .display = "ms", .max = INFINITY, .may_be_nan = true,
               .doc =
                   "Service that the job needs on a healthy server. NaN if it was not let in, or left a fifo "
                   "queue before its turn."),
    DLAB_FIELD(jobs_row, blocked, .unit = "s", .display = "ms", .max = INFINITY, .label = "Time blocked",
               .doc = "Time from the end of its service to its departure."),
    DLAB_FIELD(jobs_row, outcome, .choices = DLAB_NAMES(DLAB_OUTCOMES),
               .doc = "How it left the station. lost: the station was full; failed: a crash ended it."),
    DLAB_END,
};

static const dlab_table output_tables[] = {
    { .name = "station_load",
      .doc = "Each station.",
      .columns = station_load_columns,
      .row_size = sizeof(station_load_row),
      .keys = 1 },
    { .name = "class_load",
      .doc = "The requests that each class sends, whatever class they become.",
      .columns = class_load_columns,
      .row_size = sizeof(class_load_row),
      .keys = 1 },
    { .name = "series",
      .doc = "The network over time, including the warm-up. Empty unless method=simulation.",
      .columns = series_columns,
      .row_size = sizeof(series_row),
      .series = true },
    DLAB_EVENT_ROWS(events,
                    "Each request that ended, including the warm-up. Empty unless method=simulation."),
    { .name = "jobs",
      .doc = "Each visit that ended, including the warm-up. Empty unless method=simulation.",
      .columns = jobs_columns,
      .row_size = sizeof(jobs_row) },
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_queueing_network_evaluate(params_, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *settings = params_;
    if (settings->method == METHOD_EXACT && settings->faults.count > 0)
        return dlab_fail(err, DLAB_EINVAL, "faults have no closed form; use method=simulation");
    if (dlab_timeline_check(settings->faults,
                            settings->net.stations.count > 0 ? settings->net.stations.count : 1, pool, err))
        return err->code;
    if (settings->method == METHOD_EXACT && settings->pause.kind >= 0)
        return dlab_fail(err, DLAB_EINVAL, "pauses have no closed form; use method=simulation");
    if (settings->method == METHOD_EXACT && settings->net.load == DLAB_QUEUEING_NETWORK_SKIPPING &&
        settings->net.classes.count == 0)
        return dlab_fail(err, DLAB_EINVAL, "load = skipping has no closed form; use method=simulation");
    if (settings->method == METHOD_SIMULATION && !(settings->warmup < settings->duration))
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s leaves nothing of duration = %g s to measure",
                         settings->warmup, settings->duration);
    return DLAB_OK;
}

/* Return the time that the queue of a station needs to settle if closed clients overload it, or 0 if they
 * overload none. The queue fills within about a think time. Unless service is exponential, each client must
 * also have been served once. */
static double settling_time(const dlab_queueing_network_layout *net)
{
    double load[DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 },
           round_time[DLAB_QUEUEING_NETWORK_STATIONS_MAX] = { 0 }, think = 0, time = 0;
    for (int class = 0; class < net->classes; class ++) {
        if (net->class[class].load != DLAB_QUEUEING_NETWORK_CLOSED) continue;
        const double *demand = net->demand + class * net->stations,
                     clients = (double)net->class[class].is.clients;
        double cycle = net->think[class];
        for (int k = 0; k < net->stations; k++) cycle += demand[k];
        for (int k = 0; k < net->stations; k++) {
            load[k] += clients * demand[k] / cycle;
            if (net->service[class * net->stations + k]->kind != DLAB_DIST_EXPONENTIAL)
                round_time[k] += clients * demand[k];
        }
        think = fmax(think, net->think[class]);
    }
    for (int k = 0; k < net->stations; k++) {
        const double servers = (double)net->station[k].is.servers;
        if (servers > 0 && load[k] > servers && net->limited == 0)
            time = fmax(time, fmax(think, round_time[k] / servers));
    }
    return time;
}

/* Return the factor by which load changes have multiplied the rates of the table `classes` when the run ends.
 * Without that table return 1, because the framework then applies the factor to arrival_rate itself. */
static double last_factor_of_classes(const params *settings, const dlab_pool *pool)
{
    dlab_load_changes changes;
    if (settings->net.classes.count == 0 || !dlab_load_changes_read(&changes, settings->faults, pool))
        return 1;
    return dlab_load_last(&changes, settings->duration);
}

/* Warn of each station of an open network that is overloaded, or far from its steady state. The distance from
 * the steady state is estimated as if service times were exponential. */
static void warn_of_stations(const params *settings, const dlab_queueing_network_layout *net,
                             const dlab_pool *pool, dlab_warnings *warnings)
{
    const bool single = net->stations == 1;
    const double speed = single ? dlab_timeline_speeds(settings->faults, 1, pool).mean : 1;
    const double final_speed =
        single ? dlab_timeline_final_speeds(settings->faults, 1, settings->duration, pool).mean : 1;
    const double running =
        single ? dlab_queueing_network_running(&settings->pause, settings->pause_interval, pool) : 1;
    /* The exact method shows the overload of a network with tables as an infinite response time. */
    const bool has_tables =
        settings->net.stations.count + settings->net.classes.count + settings->net.demands.count > 0;
    if (has_tables && settings->method != METHOD_SIMULATION) return;
    for (int k = 0; k < net->stations; k++) {
        const int64_t servers = net->station[k].is.servers;
        const double work = net->offered[k];
        if (servers == 0 || work == 0) continue;
        double rate = 0;
        for (int class = 0; class < net->classes; class ++)
            if (net->class[class].load == DLAB_QUEUEING_NETWORK_OPEN)
                rate += net->class[class].is.arrival_rate * net->visits[class * net->stations + k];
        char subject[DLAB_NAME_MAX] = "arrival_rate", prefix[DLAB_NAME_MAX] = "";
        if (!single) {
            (void)snprintf(subject, sizeof subject, "stations.%d", k);
            (void)snprintf(prefix, sizeof prefix, "station %d: ", k);
        }
        const double load = work * last_factor_of_classes(settings, pool) / speed / final_speed / running;
        const dlab_queue_load queue = { .subject = subject,
                                        .utilisation = load / (double)servers,
                                        .start = { work / (double)servers, 2, rate * settings->warmup,
                                                   rate * (settings->duration - settings->warmup) },
                                        .run_jobs = settings->method == METHOD_SIMULATION ? INFINITY : 0,
                                        .length = "duration",
                                        .prefix = prefix };
        dlab_warn_of_load(warnings, &queue,
                          "%sload %.4g on %lld server%s%s: there is no steady state, and what a simulation "
                          "finds depends on its duration",
                          prefix, load, (long long)servers, servers == 1 ? "" : "s",
                          dlab_timeline_counted_faults(speed, final_speed));
    }
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warnings)
{
    const params *settings = params_;
    if (settings->net.load != DLAB_QUEUEING_NETWORK_OPEN && settings->method != METHOD_SIMULATION) return;
    dlab_memory memory = { .budget = (size_t)1 << 28 };
    dlab_ctx ctx = { .arena = { .memory = &memory },
                     .pool = pool,
                     .own_tables = pool->count,
                     .params = settings,
                     .steps_max = UINT64_MAX,
                     .poll_at = UINT64_MAX };
    dlab_queueing_network_layout net;
    const bool read = dlab_queueing_network_read(&settings->net, &net, &ctx) == DLAB_OK;
    const double settling = read && settings->method == METHOD_SIMULATION ? settling_time(&net) : 0;
    if (read) warn_of_stations(settings, &net, pool, warnings);
    dlab_arena_free(&ctx.arena);
    if (!dlab_think_is_unsettled(settling, settings->warmup, settings->duration - settings->warmup)) return;
    dlab_note_filling(warnings, settling, settings->duration - settings->warmup);
    dlab_warn_about(warnings, DLAB_WARNING_UNSETTLED, "clients",
                    "the clients overload a station, and its queue is still filling after warmup = %g s: "
                    "raise warmup to %g s, and duration with it",
                    settings->warmup, 4 * settling);
}

static const char *const theory_columns[] = { "throughput", "response", "utilisation", "in_system_mean",
                                              NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_queueing_network_theory(params_, values, ctx);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *settings = params_;
    const dlab_queueing_network_clients *population = &settings->net.population;
    const double stations = settings->net.stations.count > 0 ? settings->net.stations.count : 1;
    if (settings->net.classes.count > 0) return 0;
    if (settings->method == METHOD_EXACT) return floor((double)population->clients * stations / 300);
    const double think = dlab_distribution_mean(&population->think_time, pool);
    const double most = (double)population->clients /
                        (think + stations * dlab_distribution_mean(&settings->net.station.service, pool));
    return settings->duration *
           (settings->net.load == DLAB_QUEUEING_NETWORK_CLOSED ? most : population->arrival_rate);
}

#define LIMITED "capacity or queue or patience"

static const dlab_when varying[] = {
    DLAB_WHEN_NEVER("throughput_bound response_bound knee"),
    DLAB_WHEN("bottleneck", SIMULATED " and (classes or " LIMITED ")"),
    DLAB_WHEN("success_ratio", "faults or " LIMITED),
    DLAB_WHEN("loss", "faults or capacity or queue"),
    DLAB_WHEN("abandonment", "patience"),
    DLAB_WHEN("unanswered", "when_full = block or faults.kind = pause"),
    DLAB_WHEN("deadlocked deadlock_time", "when_full = block"),
    DLAB_WHEN_END,
};

const dlab_model dlab_queueing_network = {
    .name = "queueing.network",
    .headline = "x=clients:10:1000 y=throughput by=servers:1|2|4 "
                "stations=name=web,service=3ms,servers=1;name=db,service=10ms",
    .essentials = "clients think_time service stations servers method",
    .varying = varying,
    .levels = &dlab_queueing_network_levels,
    .omissions =
        DLAB_OMISSIONS({ .times = "latency true_latency response" }, { .times = "deadlock_time",
                                                                       .share = "deadlocked",
                                                                       .complement = true,
                                                                       .what = "runs have no deadlock",
                                                                       .counted = "the others" }),
    .title = "A network of stations, exactly and simulated",
    .doc = "Requests visit stations with servers and queues. They come from clients that wait for replies "
           "and think, or from outside. Means are exact for all networks with a product form: several "
           "classes, several servers, routes that change the class. The simulation of the same network adds "
           "percentiles, "
           "full stations that reject or block, deadlocks, priorities, patience, pauses, and load generators "
           "that miss the pauses.",
    .leaves_out = "timeouts and retries",
    .rules = DLAB_RULES(
        { .text =
              "A request holds a server only at the station that it visits, not while it waits for another.",
          .when = "when_full != block" },
        { .text = "A request that finds the next station full keeps its server until there is space.",
          .when = "when_full = block" },
        { .text = "Each visit draws its work anew, and the work does not grow with the load." },
        { .text = "A request moves between stations in no time." }),
    .source =
        "Jackson (Management Science 10(1), 1963); Buzen (Comm. ACM 16(9), 1973); Baskett, Chandy, Muntz and "
        "Palacios (J. ACM 22(2), 1975); Reiser and Lavenberg (J. ACM 27(2), 1980)",
    .results_version = 2,
    .conditions = conditions,
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times =
        DLAB_FAULT_TIMES({ .time = "pause_start", .length = "pause", .repeats = "pause_interval" }),
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .failures = "1-success_ratio omitted loss abandonment deadlocked",
    .course = "series.offered|throughput series.in_system series.latency_p99",
    .load = { .rates = "arrival_rate", .when = "load = open and method = simulation" },
};
