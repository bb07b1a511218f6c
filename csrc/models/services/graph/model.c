/* Requests go through replicated services that call each other. Timeouts, deadlines, retries, hedges, circuit
 * breakers, bulkheads, shedding, load balancing, health checks and autoscaling act together, through the same
 * components that other models verify alone. A short overload or a slow service can leave such a system in a
 * state in which retries alone keep it overloaded (a metastable failure); the model shows when it recovers.
 *
 * The descriptor's `rules` state its assumptions. Besides, each service has one rate limiter.
 * components/call_graph/state.h describes the simulation. */
#include <math.h>
#include <stdio.h>

#include <distlab/check.h>
#include <distlab/closed_forms.h>
#include <distlab/guarantee.h>
#include <distlab/scalability.h>
#include <distlab/vocabulary.h>

#include "components/scaler/rules.h"
#include "engine/frame/overload.h"
#include "engine/base/counts.h"
#include "engine/base/queue_memory.h"
#include "components/call_graph/system.h"
#include "engine/frame/account.h"
#include "engine/frame/metric_rules.h"
#include "engine/sim/think.h"
#include "engine/sim/whens.h"
#include "engine/scene/scene.h"
#include "models/services/graph/arrival_times.h"
#include "models/services/graph/internal.h"

#define BUGS(X)                                                                                           \
    X(NONE, "none", "The services as they should be.", NULL, NULL)                                        \
    X(WAIT_FORGOTTEN, "wait_forgotten", "Latency leaves out the time in queues, as services see it.",     \
      "theory.latency_mean", "arrival_rate=90 workers=1 jobs=5000 reps=20")                               \
    X(RETRY_NON_IDEMPOTENT, "retry_non_idempotent",                                                       \
      "Calls that are not idempotent are retried after a timeout.", "at_most_once",                       \
      "idempotent=false timeout=10ms max_attempts=3 jobs=2000")                                           \
    X(TIMEOUTS_INVERTED, "timeouts_inverted",                                                             \
      "Services get their timeouts in reverse order, and deadlines are not passed on.", "in_time",        \
      "deadline_propagation=check workers=1 timeout=20ms max_attempts=3 queue=128 jobs=2000")             \
    X(BREAKER_SHARED_BY_HOSTS, "breaker_shared_by_hosts",                                                 \
      "All replicas share one breaker although each should have its own.", "healthy_replica_used",        \
      "replicas=4 failing_replicas=1 breaker=calls breaker_window=5 breaker_scope=replica "               \
      "max_attempts=3 jobs=2000")                                                                         \
    X(DEEP_HEALTH_CHECK, "deep_health_check",                                                             \
      "Shallow probes make a real call, which fails if a dependency does.", "healthy_replica_used",       \
      "health_check=shallow error_probability=0.9 max_attempts=3 jobs=2000")                              \
    X(RETRY_DOES_NOT_HOLD_WORKER, "retry_does_not_hold_worker",                                           \
      "Retries, and calls that wait for other services, need no worker.", "worker_held",                  \
      "error_probability=0.5 max_attempts=3 jobs=2000")                                                   \
    X(REJECTION_IS_FREE, "rejection_is_free", "Rejections take no time, whatever reject_cost says.",      \
      "work_accounted", "workers=1 queue=1 reject_cost=2ms max_attempts=3 jobs=2000")                     \
    X(DIMMER_SAVES_NOTHING, "dimmer_saves_nothing", "A degraded reply takes as much work as a full one.", \
      "work_accounted", "dimmer=fixed dimmer_level=0.5 jobs=2000")

DLAB_DEFINE_BUGS(BUGS);

typedef struct metrics {
    dlab_call_metrics calls;
    dlab_end_to_end end_to_end;
    double oldest_fallback;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, workload, dlab_workload_fields),
    DLAB_FIELD(params, topology, .table = &dlab_topology_table, .group = "Services",
               .doc = "Services and whom they call; requests come to the first one. None: a single service."),
    DLAB_GROUP(params, service, dlab_service_fields),
    DLAB_GROUP(params, options, dlab_service_option_fields),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, jobs, .dflt = 100000, .min = 1, .max = 1e10, .low = 1000, .high = 1e6,
               .log_scale = true, .group = "Measurement", .label = "Requests", .doc = "Number of requests."),
    DLAB_FIELD(params, warmup_fraction, .dflt = 0.1, .max = 0.99, .high = 0.5,
               .label = "Share of warm-up requests",
               .doc = "Share of `jobs` at the start that is simulated but not measured."),
    DLAB_FIELD(params, interval, .unit = "s", .dflt = 1, .min = 1e-3, .max = 1e6, .low = 0.1, .high = 60,
               .log_scale = true, .label = "Series interval",
               .doc = "Length of the intervals in the output tables of load, and for recovery_time."),
    DLAB_GROUP(params, requests, dlab_request_option_fields),
    DLAB_FIELD(params, interventions, .table = &dlab_intervention_table, .group = "Interventions",
               .doc = "Settings of services that an operator changes during the run."),
    DLAB_GROUP(params, system, dlab_graph_system_fields, .when = "topology.model"),
    DLAB_BUG_FIELD,
    DLAB_GROUP(params, copies, dlab_fallback_copy_fields),
    DLAB_DURATION_FIELD(params, "jobs", .group = "Measurement", .low = 10, .high = 1000),
    DLAB_WARMUP_FIELD(params, .high = 5),
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, calls, dlab_call_metric_fields),
    DLAB_GROUP(metrics, end_to_end, dlab_end_to_end_fields),
    DLAB_FIELD(metrics, oldest_fallback, .extreme = DLAB_LARGEST, .unit = "s", .max = INFINITY,
               .label = "Age of the oldest fallback",
               .doc = "Age of the oldest copy that was used as a fallback in the whole run; 0 if none was."),
    DLAB_END,
};

static dlab_graph_bugs planted(int32_t bug)
{
    return (dlab_graph_bugs){ .wait_forgotten = bug == BUG_WAIT_FORGOTTEN,
                              .retry_non_idempotent = bug == BUG_RETRY_NON_IDEMPOTENT,
                              .timeouts_inverted = bug == BUG_TIMEOUTS_INVERTED,
                              .breaker_shared_by_hosts = bug == BUG_BREAKER_SHARED_BY_HOSTS,
                              .deep_health_check = bug == BUG_DEEP_HEALTH_CHECK,
                              .retry_does_not_hold_worker = bug == BUG_RETRY_DOES_NOT_HOLD_WORKER,
                              .rejection_is_free = bug == BUG_REJECTION_IS_FREE,
                              .dimmer_saves_nothing = bug == BUG_DIMMER_SAVES_NOTHING };
}

/* The graph of a prepared row. Without a topology, its one service is `single`. */
static dlab_call_graph graph_of(const params *p, const dlab_pool *pool, dlab_service_row *single)
{
    *single = (dlab_service_row){ .is = p->service, .has = p->options };
    const uint32_t count = p->topology.count;
    dlab_call_graph graph = { .workload = &p->workload,
                              .services =
                                  count > 0 ? (const dlab_service_row *)pool->tables[p->topology.table].rows +
                                                  p->topology.first
                                            : single,
                              .count = count > 0 ? count : 1,
                              .requests = p->jobs,
                              .skip = (int64_t)dlab_count_times((double)p->jobs, p->warmup_fraction),
                              .interval = p->interval,
                              .faults = p->faults,
                              .interventions = p->interventions,
                              .clients = &p->options,
                              .options = p->requests,
                              .copies = p->copies,
                              .bugs = planted(p->bug) };
    for (uint32_t i = 0; i < count; i++)
        if (graph.services[i].model.count > 0) graph.system = &p->system;
    return graph;
}

static bool gives_up(const dlab_service_row *s) { return !isinf(s->is.timeout) || !isinf(s->has.deadline); }

/* Whether a lost message can leave a client waiting, so that the graph is never calm again. */
static bool loses_requests(const dlab_call_graph *graph)
{
    for (size_t i = 0; i < graph->count; i++)
        if (graph->services[i].has.loss > 0 && !gives_up(&graph->services[i]))
            return !gives_up(graph->services);
    return false;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_service_row single;
    dlab_call_graph graph = graph_of(p, ctx->pool, &single);
    if (dlab_splitting_is_trial(ctx)) {
        if (loses_requests(&graph))
            return dlab_fail(&ctx->err, DLAB_EINVAL,
                             "a rare event cannot be estimated with loss without a timeout or a deadline, "
                             "because callers then wait for good");
        graph.requests = DLAB_TRIAL_JOBS;
        graph.skip = DLAB_TRIAL_JOBS - 1; /* nothing is measured */
    }
    graph.end_to_end = &m->end_to_end;
    m->end_to_end.verdict_code = DLAB_VERDICT_UNKNOWN;
    graph.oldest_fallback = &m->oldest_fallback;
    /* The components do not know that their load changes. */
    if (graph.system != NULL && dlab_metric_is_transient(ctx->model, "latency", p, ctx->pool))
        dlab_account_disturb(ctx);
    if (p->topology.count > 0)
        graph.services = dlab_table_rows(ctx, &dlab_topology_table, p->topology, &graph.count);
    graph.load_is_judged = ctx->err.code == DLAB_OK && dlab_services_graph_has_known_flow(p, &graph);
    if (dlab_recording(ctx) && !ctx->err.code) dlab_services_graph_show_load(p, &graph, ctx);
    return ctx->err.code ? ctx->err.code : dlab_call_graph_run(&graph, &m->calls, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    dlab_service_row single;
    const dlab_call_graph graph = graph_of(p, pool, &single);
    if (p->requests.crowd > p->jobs)
        return dlab_fail(err, DLAB_EINVAL, "crowd = %lld is above jobs = %lld, which includes the crowd",
                         (long long)p->requests.crowd, (long long)p->jobs);
    const dlab_ref plan = graph.system == NULL ? p->faults : (dlab_ref){ 0 }; /* or the system checks it */
    if (dlab_call_graph_check(graph.services, graph.count, plan, pool, err) ||
        dlab_call_graph_check_clients(graph.services, &p->workload, err) ||
        dlab_interventions_check(graph.services, graph.count, p->interventions, pool, err) ||
        dlab_workload_check(&p->workload, pool, err))
        return err->code;
    return dlab_graph_check_components(&graph, pool, err);
}

/* An estimate of the steps of a run: two for each call, and those of the components. */
static double steps(const void *params_, const dlab_pool *pool)
{
    dlab_service_row single;
    const dlab_call_graph graph = graph_of(params_, pool, &single);
    int64_t calls = 0;
    for (size_t i = 0; i < graph.count; i++) calls += graph.services[i].has.fanout;
    return 2 * (double)graph.requests * (double)calls + dlab_graph_steps(&graph, pool);
}

static bool is_exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    dlab_service_row single;
    const dlab_call_graph graph = graph_of(p, pool, &single);
    dlab_graph_warn(&graph, pool, to);
    dlab_services_graph_warn_of_load(p, &graph, pool, to);
    if (p->topology.count > 0 || p->service.queue != 0 || p->workload.load != DLAB_LOAD_CLOSED) return;
    const double clients = (double)p->workload.clients, skip = p->warmup_fraction * (double)p->jobs;
    const double service = dlab_distribution_mean(&p->service.service, pool);
    const double cycle = dlab_distribution_mean(&p->workload.think_time, pool) + service;
    const double speedup =
        dlab_scalability_speedup((double)p->service.workers, p->options.contention, p->options.coherency);
    if (clients * service <= speedup * (double)p->options.replicas * cycle ||
        !dlab_think_is_unsettled(clients, skip, (double)p->jobs - skip))
        return;
    dlab_note_filling(to, clients, (double)p->jobs - skip);
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "clients",
                    "clients = %lld overload the service, and its queue is still filling after the warm-up: "
                    "raise jobs or warmup_fraction",
                    (long long)p->workload.clients);
}

static dlab_measured_time measured(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    return (dlab_measured_time){
        dlab_services_graph_time_of(p, pool, dlab_count_times((double)p->jobs, p->warmup_fraction)),
        dlab_services_graph_time_of(p, pool, (double)p->jobs), p->warmup >= 0 ? "warmup" : "warmup_fraction"
    };
}

/* Whether a service is a queue that may reject calls and answer late, but where no failure causes more work
 * or changes a state. Retries, breakers and the like can turn a rare backlog into a lasting outage. */
static bool has_no_feedback(const dlab_service_row *s)
{
    dlab_service_options once = s->has;
    once.fanout = 1;
    once.call_probability = 1;
    once.delay.kind = -1;
    return s->model.count == 0 && dlab_services_graph_is_plain(&once) && s->is.retry.max_attempts == 1 &&
           s->is.breaker.breaker == DLAB_BREAKER_NONE && s->has.health.health_check == DLAB_HEALTH_NONE;
}

static double pieces(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    if (p->workload.load != DLAB_LOAD_OPEN || !dlab_workload_is_steady(&p->workload)) return 0;
    dlab_service_row single;
    const dlab_call_graph graph = graph_of(p, pool, &single);
    for (size_t i = 0; i < graph.count; i++)
        if (!has_no_feedback(&graph.services[i])) return 0;
    float calls[DLAB_SERVICES_MAX];
    dlab_services_graph_count_calls(p, &graph, pool, calls);
    const double rate = p->workload.arrival_rate;
    return dlab_pieces_after_start(dlab_services_graph_memory(&graph, calls, pool), (double)graph.skip / rate,
                                   (double)graph.requests / rate);
}

static const char *const theory_columns[] = { "latency_mean", "latency_p50", "latency_p99", "success_ratio",
                                              NULL };

/* A replica without timeouts is an M/M/c queue; with a limited queue and no retries it is M/M/c/K. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_service *s = &p->service;
    const double rate = p->workload.arrival_rate / (double)p->options.replicas;
    const double mu = 1 / dlab_distribution_mean(&s->service, ctx->pool);
    const int64_t capacity = s->workers + dlab_queue_places(s->queue);
    for (int i = 0; i < 4; i++) values[i] = NAN;
    const dlab_workload *w = &p->workload;
    const bool poisson = dlab_workload_is_steady(w) && is_exponential(&w->interarrival) &&
                         w->load == DLAB_LOAD_OPEN && p->requests.crowd == 0;
    if (!dlab_assume(ctx, p->topology.count == 0, NULL, "a single service, not a topology") ||
        !dlab_assume(ctx, p->faults.count == 0 && p->interventions.count == 0, NULL,
                     "no faults or interventions") ||
        !dlab_assume(ctx, poisson && is_exponential(&s->service), NULL,
                     "steady Poisson arrivals and exponential service") ||
        !dlab_assume(ctx, !dlab_policy_is_own(s->breaker.breaker), NULL, "no breaker of your own") ||
        !dlab_assume(ctx, p->options.contention == 0 && p->options.coherency == 0, NULL,
                     "no contention or coherency") ||
        !dlab_assume(ctx, isinf(s->timeout), NULL, "no timeout") ||
        !dlab_assume(
            ctx, dlab_services_graph_is_plain(&p->options), NULL,
            "one plain call to a random replica: no delay, errors, hedging, limits, shedding or scaling"))
        return DLAB_OK;
    dlab_explain_nan(ctx, NULL,
                     s->queue == 0 ? "a utilisation below 1"
                                   : "that a limited queue has no retries or circuit breaker");
    if (s->queue == 0) {
        values[0] = dlab_mmc(rate, mu, s->workers).latency;
        values[1] = dlab_mmc_latency_quantile(rate, mu, s->workers, 0.5);
        values[2] = dlab_mmc_latency_quantile(rate, mu, s->workers, 0.99);
        values[3] = rate < mu * (double)s->workers ? 1 : NAN;
    } else if (s->retry.max_attempts == 1 && !dlab_policy_is_own(s->retry.retry) &&
               s->breaker.breaker == DLAB_BREAKER_NONE) {
        const dlab_queue q = dlab_mmck(rate, mu, s->workers, capacity);
        values[0] = q.latency;
        values[1] = dlab_mmck_latency_quantile(rate, mu, s->workers, capacity, 0.5);
        values[2] = dlab_mmck_latency_quantile(rate, mu, s->workers, capacity, 0.99);
        values[3] = 1 - q.loss;
    }
    return DLAB_OK;
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS_IN_RUN("components_intact",
                      "the settings of each component guarantee the invariants that it counts"),
    DLAB_GUARANTEES_END,
};

static double count_jobs(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_graph_count_requests(&p->workload, &p->requests, p->faults, pool, p->duration, err);
}

static double find_warmup_share(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    return dlab_graph_count_requests(&p->workload, &p->requests, p->faults, pool, p->warmup, err) /
           (double)p->jobs;
}

static const dlab_model_rule rules[] = {
    { .text = "Each retry or hedged copy draws a new service time, so no request is heavy at every attempt.",
      .when = "not inherent_share and not topology.inherent_share and service varies and "
              "(max_attempts > 1 or retry = own or hedge_after)" },
    { .text = "Callers never give up, so a backlog raises the latency and makes no request fail.",
      .when = "not timeout and not deadline and not queue and shed = none and not topology" },
    { .text = "Calls in progress do not slow each other down.",
      .when = "not contention and not coherency and not topology.contention and not topology.coherency and "
              "workers > 1" },
    { .text = "A service does its own work first, and then makes its calls.", .when = "topology" },
    { .text = "The replicas of a caller share their breakers, budgets and bulkheads, as do all clients.",
      .when = "state_per = service and (breaker != none or retry_budget != none or bulkhead != none)" },
    DLAB_RULE_WAKES_BY_POLLING,
    { .text = NULL },
};

const dlab_model dlab_services_graph = {
    .name = "services.graph",
    /* A database stalls for 2 s. From half its capacity on, the retries of three layers keep it down. */
    .headline = "x=arrival_rate:10:60 y=goodput by=retry_budget:none|throttle reps=40 "
                "topology=name=web,calls=api,service=1ms;name=api,calls=db,service=1ms;"
                "name=db,workers=1,timeout=200ms faults=kind=pause,node=db,at=1s,lasts=2s jobs=3000 "
                "timeout=1s max_attempts=3 queue=128 warmup_fraction=0",
    .failures = "violations effects_lost 1-is_linearizable 1-success_ratio effects_pending 1-recovered "
                "recovery_time effects_duplicated effects_out_of_order",
    .essentials = "topology arrival_rate workers timeout max_attempts faults",
    .main_results = "amplification",
    .conditions = dlab_services_graph_conditions,
    .varying = dlab_services_graph_varying,
    .transients =
        DLAB_WHENS(DLAB_WHEN("latency", DLAB_LOAD_CHANGES " or crowd or interventions or cold_start")),
    .pieces = pieces,
    .levels = &dlab_services_graph_levels,
    .piecewise = "success_ratio high_success_ratio shed_ratio timeout_ratio error_ratio",
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency" },
                                { .times = "latency",
                                  .table = "services",
                                  .share = "errors",
                                  .what = "calls to this service fail",
                                  .counted = "those that it answers" },
                                { .times = "wait",
                                  .table = "services",
                                  .share = "rejected",
                                  .what = "calls to this service are rejected",
                                  .counted = "those that get a worker" }),
    .results_version = 4,
    .title = "Services that call each other, with timeouts, retries and circuit breakers",
    .doc =
        "Requests go through services with workers, queues and service times. With a timeout and retries, "
        "callers give up and try again while the services finish the abandoned work. Shows how retries "
        "amplify an overload, and which limits let the system recover. Services can have timeouts, retries, "
        "queue limits, replicas, connections, deadlines, hedging, contention, bulkheads, shedding, "
        "fallbacks, health checks and autoscaling; all of these are off by default. A "
        "service can also be another model, such as a cache, a replicated store or a log.",
    .leaves_out = "the time to open a connection, keepalives, bandwidth, contention between replicas, and "
                  "separate health checks and "
                  "outlier detection in each caller",
    .source = "Bronson et al., Metastable Failures in Distributed Systems (HotOS 2021); Huang et al., "
              "Metastable Failures in the Wild (OSDI 2022); gRPC proposal A6 and connection backoff; "
              "resilience4j 2; Envoy",
    .rules = rules,
    .outputs = dlab_call_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .measured = measured,
    .fault_times = DLAB_FAULT_TIMES({ .time = "crowd_time" }),
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .course = "load.offered|attempts|goodput load.latency_p99 service_load.queue_length service_load.errors "
              "service_load.replicas?autoscaler",
    .shared_words =
        DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS_JOBS(count_jobs), DLAB_WARMUP_IS_SHARE(find_warmup_share),
                          DLAB_RESULT_ALIAS("throughput", "goodput")),
    .load = { .rates = "arrival_rate", .when = "load = open|partly_open|pooled", .length = "jobs" },
};
