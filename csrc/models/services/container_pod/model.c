/* What does a second container in each pod cost? A sidecar adds CPU time and a second quota to every request,
 * an ambassador opens connections and splits traffic for a test, and an adapter answers scrapes. All of them
 * share the limits and the fate of their pod.
 *
 * The parts of a run and their assumptions are described in container_pod.h. */
#include <stdio.h>

#include "components/fault_timeline/speeds.h"
#include "engine/frame/overload.h"
#include "engine/sim/full_load.h"
#include "engine/sim/whens.h"
#include "engine/sim/workload_time.h"
#include "models/services/container_pod/container_pod.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "The pods as they should be.", NULL, NULL)                                              \
    X(UNUSED_QUOTA_ACCUMULATES, "unused_quota_accumulates",                                                 \
      "Unused quota is saved without limit, so only the average use matters.", "within_quota",              \
      "cpu_quota=1 arrival_rate=170 hops=1 jobs=1000 reps=3")                                               \
    X(POD_RESTART_COUNTS_ONCE, "pod_restart_counts_once",                                                   \
      "A pod fails as often as one container, however many it has.", "theory.availability",                 \
      "container_mttf=1d jobs=10")                                                                          \
    X(STICKY_BY_REQUEST_ID, "sticky_by_request_id",                                                         \
      "A sticky split hashes the id of the request instead of that of the user.", "theory.measured_effect", \
      "pattern=ambassador jobs=10")

DLAB_DEFINE_BUGS(BUGS);

typedef dlab_container_pod_params params;

static const dlab_field param_fields[] = {
    { .name = "pod", .type = DLAB_COMPONENT, .fields = dlab_container_pod_fields },
    DLAB_BUG_FIELD,
    { .name = "proxy", .type = DLAB_COMPONENT, .fields = dlab_container_pod_proxy_fields },
    DLAB_DURATION_FIELD(params, "jobs", .group = "Load", .low = 2, .high = 100),
    DLAB_END,
};

typedef struct metrics {
    dlab_container_pod_metrics pod;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, pod, dlab_container_pod_metric_fields),
    DLAB_END,
};

static const char *const quota_names[] = { "cpu_quota", "proxy_quota", "pod_quota" };

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const dlab_container_pod_params *p = params_;
    const int32_t bug = p->bug;
    const dlab_container_pod_bugs planted = { .quota_accumulates = bug == BUG_UNUSED_QUOTA_ACCUMULATES,
                                              .one_crash_clock = bug == BUG_POD_RESTART_COUNTS_ONCE,
                                              .hashes_request = bug == BUG_STICKY_BY_REQUEST_ID };
    dlab_container_pod_metrics *m = &((metrics *)metrics_)->pod;
    const bool adapts = p->pattern == POD_ADAPTER;
    m->integrations = adapts ? p->services + p->monitors : p->services * p->monitors;
    m->rebuilds = p->pattern == POD_LIBRARY ? p->services : 1;
    m->rollouts = p->services;
    m->scrape_cost = adapts ? (double)p->services * dlab_container_pod_demand(p, ctx->pool, POD_PROXY) : NAN;
    m->needed_duration = dlab_container_pod_expect(p, ctx->pool).needed_duration;
    if (dlab_container_pod_requests(p, planted, m, ctx) || dlab_container_pod_lifecycle(p, planted, m, ctx))
        return ctx->err.code;
    return p->pattern == POD_AMBASSADOR ? dlab_container_pod_split(p, planted, m, ctx) : DLAB_OK;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    static const char *const memory_names[] = { "memory_limit", "proxy_memory_limit", "pod_memory_limit" };
    const dlab_container_pod_params *p = params_;
    const dlab_workload workload = dlab_container_pod_workload(p);
    for (int i = 0; i < POD_GROUPS; i++) {
        const double base = i == POD_WHOLE ? p->app_memory + dlab_container_pod_base(p, POD_PROXY)
                                           : dlab_container_pod_base(p, i);
        if (dlab_container_pod_cores(p, i) * p->quota_period < 1e-3 - 1e-12)
            return dlab_fail(err, DLAB_EINVAL,
                             "%s * quota_period must be at least 1 ms, as in Linux; got %g ms",
                             quota_names[i], 1e3 * dlab_container_pod_cores(p, i) * p->quota_period);
        if (base > dlab_container_pod_bytes(p, i))
            return dlab_fail(err, DLAB_EINVAL,
                             "%s must be at least the memory at the start, %.0f bytes; got %.0f",
                             memory_names[i], base, dlab_container_pod_bytes(p, i));
    }
    if (p->pattern == POD_AMBASSADOR &&
        fmax(p->error_probability, p->new_error_probability) > p->affected_share)
        return dlab_fail(err, DLAB_EINVAL, "affected_share must be at least both error probabilities; got %g",
                         p->affected_share);
    if (p->pattern == POD_AMBASSADOR && dlab_container_pod_sessions(p) < 2)
        return dlab_fail(err, DLAB_EINVAL, "a test needs at least 2 sessions, got %g: raise test_duration",
                         dlab_container_pod_sessions(p));
    if (dlab_faults_check_plan(p->faults, (uint32_t)p->hops, pool, err)) return err->code;
    return dlab_workload_check(&workload, pool, err);
}

/* Warn if the busier container is far from the steady state that the closed form (an M/M/c queue) describes.
 * The run has no warm-up. */
static void warn_of_start(const dlab_container_pod_params *p, const dlab_pool *pool, dlab_warnings *to)
{
    const double app = dlab_container_pod_demand(p, pool, POD_APP) / (double)p->app_threads;
    const double proxy = dlab_container_pod_demand(p, pool, POD_PROXY) / (double)p->proxy_threads;
    const dlab_queue_load queue = { .subject = "arrival_rate",
                                    .start = { p->pattern == POD_SIDECAR ? fmax(app, proxy) : app, 2, 0,
                                               (double)p->jobs },
                                    .run_jobs = (double)p->jobs,
                                    .length = "jobs" };
    if (dlab_is_unsettled(&queue) && !isnan(dlab_container_pod_expect(p, pool).latency))
        dlab_warn_if_unsettled(to, &queue);
}

/* Whether nothing varies in the work of this group, so that it can bear a utilisation of exactly 1. */
static bool keeps_pace(const dlab_container_pod_params *p, int group, double utilisation,
                       const dlab_pool *pool)
{
    const dlab_workload w = dlab_container_pod_workload(p);
    const bool proxied = group != POD_APP && dlab_container_pod_passes(p) > 0;
    const bool undisturbed = p->app_error_probability == 0 && p->faults.count == 0;
    return undisturbed && dlab_keeps_pace(&w, &p->app_cpu, utilisation, pool) &&
           (!proxied || dlab_keeps_pace(&w, &p->proxy_cpu, utilisation, pool));
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_container_pod_params *p = params_;
    const dlab_workload workload = dlab_container_pod_workload(p);
    const double until = p->faults.count > 0 ? dlab_workload_time_of(&workload, pool, (double)p->jobs, 0) : 0;
    const double speed = dlab_timeline_final_speeds(p->faults, p->hops, until, pool).lowest;
    bool overloaded = false;
    for (int i = 0; i < POD_GROUPS; i++) {
        const double demand = dlab_container_pod_demand(p, pool, i);
        const int64_t threads = (i != POD_PROXY) * p->app_threads + (i != POD_APP) * p->proxy_threads;
        const double most = fmin(dlab_container_pod_cores(p, i), (double)threads);
        if (p->request_memory != 0) continue;
        const dlab_queue_load queue = { .subject = quota_names[i],
                                        .utilisation = demand / most,
                                        .is_regular = keeps_pace(p, i, demand / most, pool) };
        overloaded |=
            dlab_warn_of_load(to, &queue,
                              "the load needs %.3g cores, but %s and the threads allow %.3g: latency grows "
                              "with jobs",
                              demand, quota_names[i], most);
        if (!overloaded && speed < 1)
            overloaded = dlab_warn_of_lasting_slowness(to, &queue, queue.utilisation / speed, "a pod");
    }
    if (!overloaded) warn_of_start(p, pool, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_container_pod_params *p = params_;
    const double slices = dlab_distribution_mean(&p->app_cpu, pool) / p->quota_slice;
    const double crashes = 2 * p->lifetime / (p->container_mttf + p->restart_backoff);
    return (double)p->hops * ((double)p->jobs * (6 + 2 * slices) + 2 * crashes);
}

static const char *const theory_columns[] = { "latency_mean",     "proxy_share", "availability",
                                              "pod_availability", "significant", "measured_effect",
                                              "crossed_fraction", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_container_pod_theory exact = dlab_container_pod_expect(params_, ctx->pool);
    if (dlab_container_pod_has_policy(params_))
        dlab_assume(ctx, !isnan(exact.proxy_share), "proxy_share", "the built-in retry rule");
    dlab_explain_nan(ctx, "latency",
                     "stable M/M/c containers: Poisson arrivals, exponential CPU times, no limits on CPU or "
                     "memory that act, no faults or errors, and no ambassador");
    dlab_explain_nan(ctx, "proxy_share",
                     "a pattern other than adapter, no faults, and memory for all requests");
    dlab_explain_nan(ctx, "availability pod_availability", "leak_rate = 0");
    dlab_explain_nan(ctx, "measured_effect crossed_fraction", "pattern = ambassador");
    dlab_explain_nan(
        ctx, "significant",
        "pattern = ambassador, affected_share = 1, and at least 5 expected errors and successes in each arm");
    const double known[] = { exact.latency,          exact.proxy_share, exact.availability,
                             exact.pod_availability, exact.significant, exact.measured_effect,
                             exact.crossed_fraction };
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++) values[k] = known[k];
    return DLAB_OK;
}

static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio", "request_memory or app_error_probability or move_interval or faults"),
    DLAB_WHEN("memory_peak overload_kills", "request_memory"),
    DLAB_WHEN("oom_kills", "leak_rate"),
    DLAB_WHEN("burst_fraction", "quota_burst or bug != none"),
    DLAB_WHEN_NEVER("integrations rebuilds rollouts"),
    DLAB_WHEN_END,
};

const dlab_model dlab_services_container_pod = {
    DLAB_DESCRIPTOR,
    .name = "services.container_pod",
    .results_version = 1,
    .headline = "x=arrival_rate:20:160 y=latency_p99 by=cpu_quota:1|2 reps=10",
    .failures = "violations 1-success_ratio overload_kills oom_kills",
    .essentials = "pattern arrival_rate app_cpu cpu_quota hops memory_limit",
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("latency added_latency", DLAB_LOAD_CHANGES)),
    .omissions = DLAB_OMISSIONS({ .times = "latency added_latency" }),
    .title = "Pods with a sidecar, an ambassador or an adapter",
    .doc = "Requests pass a chain of pods whose containers can have CPU quotas, enforced as by Linux, and "
           "memory "
           "limits. Over a longer time, they can crash, leak memory and restart with a back-off. An "
           "ambassador finds shards that move, and splits the traffic between two versions for a test. "
           "A sidecar retries errors, and an adapter answers scrapes.",
    .leaves_out = "competition for the cores of a node, threads that move between CPUs, threads that overrun "
                  "their slice until the next scheduler tick, network delays, "
                  "replicas of a pod, counters that restart at zero, and the effect of random crashes and "
                  "leaks on the latency",
    .rules = DLAB_RULES(
        { .text =
              "Each thread has a CPU of its own, and runs while its container and its pod have quota left." },
        { .text = "A request holds a thread and memory only in the container where it is." },
        { .text = "Containers crash at a constant rate, and the chain is available only while all of them "
                  "are ready.",
          .when = "container_mttf" }),
    .source =
        "Burns and Oppenheimer, Design Patterns for Container-based Distributed Systems (HotCloud 2016); "
        "documentation of Linux (CFS Bandwidth Control) and Kubernetes (Pod Lifecycle)",
    .outputs = dlab_container_pod_tables,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .course = "series.offered|throughput series.latency_p99 series.in_system",
    .shared_words = DLAB_SHARED_WORDS(DLAB_DURATION_COUNTS("jobs", "arrival_rate")),
    .load = { .rates = "arrival_rate", .length = "jobs" },
};
