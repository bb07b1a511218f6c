/* One station: jobs arrive, wait in one queue, are served by c equal servers and leave (G/G/c; with a
 * capacity G/G/c/K, where a job that finds K others is lost). The order of service, the patience of jobs,
 * drops, pauses and faults of the servers and the kind of load are parameters.
 *
 * With first come, first served and arrivals that do not depend on replies, no event queue is needed: the
 * exact recursion runs, some ten times faster (recursion.c). Everything else is simulated event
 * by event (events.c). Both take the same draws, and `method` can force events to see that they
 * agree.
 *
 * All times are whole nanoseconds. Lost jobs draw a service time too, and each kind of draw has a stream of
 * its own, so two stations that differ in one parameter see the same jobs. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "engine/sim/expected_arrivals.h"
#include "engine/base/queue_memory.h"
#include "engine/frame/account.h"
#include "engine/frame/trends.h"
#include "engine/sim/full_load.h"
#include "engine/sim/whens.h"
#include "engine/scene/scene.h"
#include "engine/sim/workload_time.h"
#include "models/queueing/station/theory.h"
#include "models/queueing/station/station.h"
#include "components/fault_timeline/fault_timeline.h"
#include "components/fault_timeline/speeds.h"
#include "engine/frame/overload.h"
#include "engine/sim/think.h"

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The station as it should be.", NULL, NULL)                                         \
    X(WARMUP_COUNTED, "warmup_counted",                                                                 \
      "The warm-up is measured too, so the empty start lowers every mean.", "theory.wait",              \
      "arrival_rate=80 jobs=500 warmup_fraction=0.9 reps=4000")                                         \
    X(SERVICE_COUNTED_AS_WAIT, "service_counted_as_wait", "The time in service is counted as waiting.", \
      "theory.wait", "arrival_rate=50 jobs=5000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

enum { METHOD_AUTO, METHOD_RECURSION, METHOD_EVENTS };
static const char *const methods[] = { "auto", "recursion", "events", NULL };

typedef struct params {
    dlab_station station;
    int32_t method;
    dlab_ref faults;
    int32_t bug;
    double duration, warmup;
} params;
typedef struct metrics {
    dlab_station_metrics serve;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, station, dlab_station_fields),
    DLAB_FIELD(params, method, .choices = methods, .label = "Simulation method",
               .doc = "auto: the exact recursion where it applies, else events. The results are the same."),
    DLAB_FIELD(params, faults, .table = &dlab_faults_table, .group = "Faults",
               .doc = "Faults of the kinds crash, pause and slow; node i is server i. A crash loses the job "
                      "in service. While all servers are crashed, waiting and arriving jobs are lost too."),
    DLAB_BUG_FIELD,
    DLAB_DURATION_FIELD(params, "jobs", .group = "Measurement", .low = 10, .high = 1000),
    DLAB_WARMUP_FIELD(params, .high = 5),
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, serve, dlab_station_metric_fields),
                                            DLAB_END };

static dlab_station_setup setup_of(const params *p, const dlab_pool *pool)
{
    dlab_station_setup setup = dlab_station_of(&p->station, pool, p->bug == BUG_WARMUP_COUNTED);
    setup.faults = p->faults;
    return setup;
}

static bool is_recursive(const params *p, const dlab_station_setup *setup)
{
    return p->method != METHOD_EVENTS && dlab_station_is_recursive(setup);
}

static bool is_bounded(const dlab_station *s)
{
    const bool sheds = (s->patience.kind >= 0 || dlab_station_drops(s)) &&
                       s->discipline != DLAB_DISCIPLINE_LIFO_PREEMPTIVE; /* there, every job begins at once */
    return s->capacity > 0 || sheds || dlab_policy_is_own(s->shed) || s->workload.load == DLAB_LOAD_CLOSED;
}

/* Can an overload leave so many jobs behind that serving them takes over a tenth of the run's length? */
static bool leaves_backlog(const dlab_station_setup *setup, double load)
{
    dlab_station station = setup->station;
    const double servers = (double)station.servers;
    if (!(load > servers)) return false;
    const double served = (double)setup->jobs * servers / load;
    if ((double)(station.capacity - station.servers) > served / 10) station.capacity = 0;
    return !is_bounded(&station);
}

static bool has_steady_open_load(const dlab_workload *workload)
{
    return workload->load == DLAB_LOAD_OPEN && dlab_workload_is_steady(workload);
}

/* The start of a queue without a limit under a steady, open load; for any other, one without a bias. */
static dlab_empty_start start_of(const dlab_station *s, const dlab_pool *pool)
{
    const dlab_workload *w = &s->workload;
    if (is_bounded(s) || !has_steady_open_load(w)) return (dlab_empty_start){ 0 };
    const dlab_station_setup setup = dlab_station_of(s, pool, false);
    double service;
    return (dlab_empty_start){ dlab_station_load(s, pool, &service) / (double)s->servers,
                               dlab_distribution_scv(&w->interarrival, pool) +
                                   dlab_distribution_scv(&s->service, pool),
                               (double)setup.skip, (double)(setup.jobs - setup.skip) };
}

/* Tell a sweep of a gross bias also where the runs are too short to measure one. */
static void expect_start(const dlab_station *s, dlab_ctx *ctx)
{
    if (ctx->account == NULL || ctx->account->trends == NULL) return;
    const dlab_empty_start queue = start_of(s, ctx->pool);
    const double idle = 1 - queue.utilisation;
    if (queue.utilisation < 0.9 || queue.variability < idle * idle * queue.measured) return;
    const double shortfall = dlab_empty_start_bias(queue);
    if (shortfall > 0.5) dlab_trends_expect(ctx, shortfall);
}

/* Rates and mean numbers of jobs refer to the time in which the measured jobs arrive. They say nothing if a
 * job stays for longer than that. A queue without a limit has the warning of overload instead. */
static void account_for_burst(const dlab_station *s, const dlab_measure *measure, dlab_ctx *ctx)
{
    const double arrival_span_ns = (double)(measure->until - measure->from);
    const double total_stay_ns = (double)(measure->wait_sum + measure->unserved_wait + measure->work_sum);
    if (!is_bounded(s) || s->workload.load != DLAB_LOAD_OPEN || measure->arrivals <= s->servers ||
        total_stay_ns <= arrival_span_ns * (double)measure->arrivals)
        return;
    dlab_happened(
        ctx, "burst", 1,
        "the jobs arrive as one burst, so throughput, utilisation, queue_length_mean and in_system_mean "
        "do not describe it; read latency and success_ratio%s",
        measure->skip > 0 ? ", with warmup=0 so that all jobs count" : "");
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_station_metrics *out = &((metrics *)metrics_)->serve;
    dlab_station_setup setup = setup_of(p, ctx->pool);
    if (dlab_splitting_is_trial(ctx)) {
        setup.jobs = DLAB_TRIAL_JOBS;
        setup.skip = 0;
    }
    double service;
    const double load = dlab_station_load(&p->station, ctx->pool, &service);
    setup.cuts_stays = p->faults.count > 0 || leaves_backlog(&setup, load);
    dlab_measure measure;
    dlab_measure_open(&measure, &setup);
    if (dlab_recording(ctx) && !is_bounded(&p->station) && ctx->load == NULL)
        dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "load", load / (double)p->station.servers);
    const bool follows_events = ctx->scene != NULL || ctx->splitting != NULL;
    const bool recursive = is_recursive(p, &setup) && !follows_events;
    if (recursive ? dlab_station_by_recursion(&setup, &measure, &out->latency, ctx)
                  : dlab_station_by_events(&setup, &measure, &out->latency, ctx))
        return ctx->err.code;
    if (dlab_splitting_is_trial(ctx)) return DLAB_OK;
    expect_start(&p->station, ctx);
    account_for_burst(&p->station, &measure, ctx);
    dlab_measure_close(&measure, p->station.servers, p->bug == BUG_SERVICE_COUNTED_AS_WAIT, out);
    return DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_station_setup setup = setup_of(p, pool);
    if (p->method == METHOD_RECURSION && !dlab_station_is_recursive(&setup))
        return dlab_fail(
            err, DLAB_EINVAL,
            "method = recursion needs discipline = fifo, load = open, and neither patience, drops, shed, "
            "pauses, faults nor classes; use auto or events");
    if (dlab_timeline_check(p->faults, p->station.servers, pool, err)) return err->code;
    return dlab_station_check(&p->station, pool, err);
}

/* Where clients saturate the servers, the queue fills within about one job for each client. */
static bool fills_slowly(const dlab_station *s, const dlab_pool *pool, double service)
{
    const dlab_station_setup setup = dlab_station_of(s, pool, false);
    const double clients = (double)s->workload.clients, servers = (double)s->servers;
    const double think = dlab_distribution_mean(&s->workload.think_time, pool);
    return s->workload.load == DLAB_LOAD_CLOSED && s->capacity == 0 && !dlab_policy_is_own(s->shed) &&
           clients * service > servers * (think + service) &&
           dlab_think_is_unsettled(clients, (double)setup.skip, (double)(setup.jobs - setup.skip));
}

/* The length at which an overloaded queue stops growing, because it is full or enough jobs run out of
 * patience. `utilisation` is above 1. */
static double final_queue_length(const dlab_station *s, const dlab_pool *pool, double utilisation,
                                 double rate)
{
    const double places = s->capacity > 0 ? (double)(s->capacity - s->servers) : INFINITY;
    if (s->patience.kind < 0) return places;
    const double leaving_share = 1 - 1 / utilisation;
    const double final_wait = dlab_distribution_quantile(&s->patience, pool, leaving_share);
    /* A job that is served has waited for those ahead of it, which leave at the servers' full rate. */
    return fmin(places, final_wait * rate / utilisation);
}

static void warn_of_filling(const dlab_station *s, const dlab_pool *pool, double offered, double service,
                            dlab_warnings *to, const char *length_name)
{
    const double utilisation = offered / (double)s->servers;
    if (!has_steady_open_load(&s->workload) || !(utilisation > 1) || s->discipline != DLAB_DISCIPLINE_FIFO ||
        s->classes.count > 0 || dlab_station_drops(s))
        return;
    const double rate = offered / service;
    const dlab_station_setup setup = dlab_station_of(s, pool, false);
    const dlab_queue_load load = { .subject = "arrival_rate",
                                   .utilisation = utilisation,
                                   .start = { .warmup = (double)setup.skip,
                                              .measured = (double)(setup.jobs - setup.skip) },
                                   .run_jobs = (double)setup.jobs,
                                   .length = length_name };
    dlab_warn_if_filling(to, &load, rate, final_queue_length(s, pool, utilisation, rate));
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_station *s = &((const params *)params_)->station;
    double service;
    const double speed = dlab_timeline_speeds(((const params *)params_)->faults, s->servers, pool).mean;
    const double offered = dlab_station_load(s, pool, &service);
    const double length = (double)dlab_station_of(s, pool, false).jobs * service / offered;
    const double final_speed =
        dlab_timeline_final_speeds(((const params *)params_)->faults, s->servers, length, pool).mean;
    const double load = offered / speed / final_speed;
    const bool undisturbed = s->pause.kind < 0 && ((const params *)params_)->faults.count == 0;
    const bool keeps_pace = undisturbed && s->classes.count == 0 &&
                            dlab_keeps_pace(&s->workload, &s->service, load / (double)s->servers, pool);
    const dlab_empty_start start = start_of(s, pool);
    /* A pool keeps at most one server busy for each client. */
    const bool is_pooled = s->workload.load == DLAB_LOAD_POOLED;
    const int64_t usable = is_pooled && s->workload.clients < s->servers ? s->workload.clients : s->servers;
    const dlab_queue_load queue = { .subject = "arrival_rate",
                                    .utilisation = is_bounded(s) ? 0 : load / (double)usable,
                                    .is_regular = keeps_pace,
                                    .start = start,
                                    .run_jobs = start.warmup + start.measured,
                                    .length = ((const params *)params_)->duration > 0 ? "duration" : "jobs" };
    dlab_warn_of_load(to, &queue,
                      "load %.4g on %lld server%s%s: there is no steady state, the queue keeps growing and "
                      "results depend on the length of the run",
                      load, (long long)usable, usable == 1 ? "" : "s",
                      dlab_timeline_counted_faults(speed, final_speed));
    if (undisturbed) warn_of_filling(s, pool, offered, service, to, queue.length);
    if (fills_slowly(s, pool, service)) {
        dlab_note_filling(to, (double)s->workload.clients, (double)s->jobs * (1 - s->warmup_fraction));
        dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "clients",
                        "clients = %lld overload the station, and its queue is still filling after the "
                        "warm-up: raise jobs or warmup_fraction",
                        (long long)s->workload.clients);
    }
    if (service < 1e-6 || s->workload.arrival_rate > 1e6)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "service",
                        "times are whole nanoseconds: below 1 us rounding exceeds 0.05 %% of a time");
}

static dlab_measured_time measured(const void *params_, const dlab_pool *pool)
{
    const dlab_station *s = &((const params *)params_)->station;
    const dlab_station_setup setup = dlab_station_of(s, pool, false);
    double service;
    (void)dlab_station_load(s, pool, &service);
    const char *own_warmup = 2 * s->warmup_jobs > setup.skip ? "warmup_jobs" : "warmup_fraction";
    return (dlab_measured_time){ dlab_workload_time_of(&s->workload, pool, (double)setup.skip, service),
                                 dlab_workload_time_of(&s->workload, pool, (double)setup.jobs, service),
                                 ((const params *)params_)->warmup >= 0 ? "warmup" : own_warmup };
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_station_setup setup = setup_of(p, pool);
    return (is_recursive(p, &setup) ? 1 : 2) * (double)setup.jobs; /* an arrival and a departure each */
}

/* No order of service leaves a server idle while jobs wait, and jobs that are lost, dropped or give up only
 * shorten a backlog. So the plain queue remembers longest. Clients and sessions keep a state of their own. */
static double pieces(const void *params_, const dlab_pool *pool)
{
    const dlab_station *s = &((const params *)params_)->station;
    if (s->workload.load != DLAB_LOAD_OPEN || !dlab_workload_is_steady(&s->workload)) return 0;
    if (s->classes.count > 0) return 0;
    const dlab_station_setup setup = dlab_station_of(s, pool, false);
    const double rate = s->workload.arrival_rate;
    const dlab_steady_queue queue = { .arrival_rate = rate,
                                      .arrival_scv = dlab_distribution_scv(&s->workload.interarrival, pool),
                                      .servers = (double)s->servers,
                                      .service = dlab_holding_time_of(&s->service, pool) };
    return dlab_pieces_after_start(dlab_queue_memory(&queue), (double)setup.skip / rate,
                                   (double)setup.jobs / rate);
}

static const char *const theory_columns[] = { DLAB_STATION_EXACT_COLUMNS, NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    for (int i = 0; i < DLAB_STATION_EXACT; i++) values[i] = NAN;
    if (!dlab_assume(ctx, ((const params *)params_)->faults.count == 0, NULL, "no faults")) return DLAB_OK;
    dlab_station_exact(&((const params *)params_)->station, ctx->pool, values);
    dlab_station_explain(&((const params *)params_)->station, ctx);
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("loss", "capacity or faults or shed != none"),
    DLAB_WHEN("abandonment", "patience"),
    DLAB_WHEN("unanswered", "faults.kind = pause"),
    DLAB_WHEN("drop_ratio", "drop_late or codel_target or shed != none"),
    DLAB_WHEN("success_ratio", "capacity or faults or patience or deadline or codel_target or shed != none"),
    DLAB_WHEN("success_ratio loss drop_ratio wait* queue_length_mean latency",
              "service varies or interarrival varies or arrival_times or load != open or profile !="
              " steady or classes or patience or pause or faults or shed != none or discipline = random or "
              "discipline = own"),
    DLAB_WHEN_END,
};

static double count_jobs(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_expected_arrivals(&p->station.workload, p->faults, pool, p->duration, err) -
           (double)p->station.warmup_jobs;
}

static double find_warmup_share(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    if (p->station.warmup_jobs > 0)
        (void)dlab_fail(err, DLAB_EINVAL, "give either warmup or warmup_jobs, not both");
    return dlab_expected_arrivals(&p->station.workload, p->faults, pool, p->warmup, err) /
           (double)p->station.jobs;
}

const dlab_model dlab_queueing_station = {
    .name = "queueing.station",
    .headline = "x=arrival_rate:20:95 y=latency_p99 servers=1",
    .essentials = "arrival_rate service servers capacity discipline deadline",
    .varying = varying,
    .results_version = 1,
    .transients = DLAB_WHENS(DLAB_WHEN("latency", DLAB_LOAD_CHANGES " or pause")),
    .pieces = pieces,
    .levels = &dlab_station_levels,
    .piecewise = "wait_probability success_ratio loss abandonment drop_ratio",
    .omissions = DLAB_OMISSIONS({ .times = "latency wait",
                                  .share = "loss abandonment drop_ratio unanswered",
                                  .what = "jobs are lost, dropped or give up",
                                  .counted = "the others" }),
    .title = "One queue and c servers, simulated job by job",
    .doc = "Jobs from an open, closed, partly open, paced or pooled load wait in one queue for c equal "
           "servers (G/G/c; "
           "with a capacity G/G/c/K). The order of service, deadlines, patience, CoDel and pauses are "
           "parameters. Where an exact recursion exists, it replaces the events and gives the same results.",
    .leaves_out = "networks and retries",
    .rules = DLAB_RULES(
        { .text = "The work of each job is drawn independently, and does not grow with the load." },
        { .text = "Servers do not slow each other down, and start the next job without a delay." },
        { .text = "Jobs keep arriving at the same rate, however long they wait.",
          .when = "load = open|pooled" },
        { .text = "A deadline does not interrupt a job in service.", .when = "deadline" }),
    .source = "Kleinrock, Queueing Systems; Lindley (Proc. Camb. Phil. Soc. 48, 1952); Kiefer and Wolfowitz "
              "(Trans. AMS 78, 1955); Nichols and Jacobson (RFC 8289) for CoDel",
    .outputs = dlab_station_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .measured = measured,
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .failures = "1-success_ratio loss drop_ratio abandonment",
    .course = "queue_length.queue_length pause@?pause",
    .shared_words =
        DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS_JOBS(count_jobs), DLAB_WARMUP_IS_SHARE(find_warmup_share),
                          DLAB_ALIAS("nodes", "servers")),
    .load = { .rates = "arrival_rate", .when = "load = open|partly_open|pooled", .length = "jobs" },
};
