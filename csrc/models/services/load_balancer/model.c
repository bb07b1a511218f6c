/* Load balancers spread requests or connections over servers that each have their own queue. The model shows
 * what a policy gains by looking at the load and loses when its information is old, what health checks eject,
 * and what a rolling update costs.
 *
 * The policies are those of <distlab/balancer.h> and the checks those of <distlab/health.h>, which
 * services.graph uses too. The simulation and its assumptions are in load_balancer.h. */
#include <stdio.h>

#include <distlab/guarantee.h>

#include "components/fault_timeline/speeds.h"
#include "engine/base/queue_memory.h"
#include "engine/frame/final_load.h"
#include "engine/frame/overload.h"
#include "engine/frame/trends.h"
#include "engine/sim/full_load.h"
#include "engine/sim/open_workload.h"
#include "engine/sim/whens.h"
#include "engine/scene/scene.h"
#include "models/services/load_balancer/load_balancer.h"

#define BUGS(X)                                                                                        \
    X(NONE, "none", "The balancer as it should be.", NULL, NULL)                                       \
    X(DEEP_HEALTH_CHECK, "deep_health_check",                                                          \
      "A probe that is meant to be shallow also tests the shared dependency.", "theory.success_ratio", \
      "health_check=shallow panic_threshold=0 dependency_fails_at=0 dependency_outage=100 "            \
      "offered_load=0.05 reps=10")                                                                     \
    X(SAME_CHOICE, "same_choice",                                                                      \
      "One random number serves for all choices, so a server is compared with itself.",                \
      "theory.latency_mean",                                                                           \
      "balancer=power_of_d servers=1000 offered_load=0.5 warmup=0.15 duration=0.2 reps=10")            \
    X(HASH_BY_ADDRESS, "hash_by_address",                                                              \
      "Connections are placed by address without the port, and ten of them share an address.",         \
      "theory.connection_imbalance", "layer=l4 warmup=0 duration=0.01")                                \
    X(READY_AT_START, "ready_at_start", "A new server counts as healthy until probes fail.",           \
      "ready_before_traffic", "health_check=shallow rollout_at=1 startup_time=3 offered_load=0.05 reps=3")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_load_balancer setup;
    int32_t bug;
    double arrival_rate;
} params;

typedef struct metrics {
    dlab_load_balancer_metrics setup;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, setup, dlab_load_balancer_fields),
    DLAB_BUG_FIELD,
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", DLAB_OFF(-1), .dflt = -1, .min = 1e-6, .max = 1e7,
               .low = 100, .high = 1900, .group = "Load",
               .doc = "Requests per second, in place of `offered_load`."),
    DLAB_END,
};
static const dlab_field metric_fields[] = { DLAB_GROUP(metrics, setup, dlab_load_balancer_metric_fields),
                                            DLAB_END };

/* The load of the busiest server, as far as the parameters tell. */
static double highest_load(const dlab_load_balancer *p)
{
    const dlab_balancer_traits traits = dlab_balancing_traits(&p->balancing);
    const double work = p->offered_load * (double)p->servers, all = (double)(p->servers + p->added_servers);
    const double slowest = p->slow_servers > 0 ? p->slow_factor : 1;
    if (traits.picks == DLAB_PICKS_ONE_HOST) return work * slowest;
    if (traits.sees == DLAB_SEES_NO_LOAD && traits.picks != DLAB_PICKS_BY_WEIGHT) return work / all * slowest;
    return work / (all - (double)p->slow_servers * (1 - 1 / p->slow_factor));
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_load_balancer applied = p->setup;
    const dlab_load_balancer_bugs planted = { .hash_by_address = p->bug == BUG_HASH_BY_ADDRESS,
                                              .ready_at_start = p->bug == BUG_READY_AT_START };
    if (dlab_recording(ctx)) dlab_scene_value(ctx->scene, 0, DLAB_NOBODY, "load", highest_load(&applied));
    if (p->bug == BUG_SAME_CHOICE) applied.balancing.balancer_choices = 1;
    if (p->bug == BUG_DEEP_HEALTH_CHECK && applied.health.health_check == DLAB_HEALTH_SHALLOW)
        applied.health.health_check = DLAB_HEALTH_DEEP;
    dlab_load_balancer_bounds(&p->setup, ctx->pool, &m->setup);
    /* Many servers average the noise away, so that a small bias is already beyond the interval. */
    const double shortfall = dlab_load_balancer_shortfall(&p->setup, ctx->pool);
    if (shortfall > 0.03) dlab_trends_expect(ctx, shortfall);
    return dlab_load_balancer_run(&applied, planted, &m->setup, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_load_balancer_check(&((const params *)params_)->setup, pool, err);
}

static const dlab_when conditions[] = {
    DLAB_WHEN("health_check", "faults or probe_loss or probe_queued or dependency_outage or added_servers or "
                              "rollout_at or health_ends_ejection"),
    DLAB_WHEN("ejection_fixed", "not ejection_trial or outlier_detection != consecutive"),
    DLAB_WHEN_END,
};

/* Warn of changes that are due after the run. A condition would hide the parameter to correct. */
static void warn_of_late_times(const dlab_load_balancer *p, dlab_warnings *to)
{
    if (isfinite(p->rollout_at) && p->rollout_at >= p->duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "rollout_at",
                        "rollout_at has no effect because the run ends first; raise duration");
    if (p->added_servers > 0 && p->added_at >= p->duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "added_at",
                        "added_servers has no effect because the run ends before added_at; raise duration");
    if (p->dependency_outage > 0 && p->dependency_fails_at >= p->duration)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "dependency_fails_at",
            "dependency_outage has no effect because the run ends before dependency_fails_at; raise "
            "duration");
}

/* Whether each server gets a request just as it finishes one. Chance or a hash would spread them unevenly. */
static bool keeps_pace(const dlab_load_balancer *p, const dlab_pool *pool)
{
    const dlab_workload open = dlab_open_workload(&p->workload, dlab_load_balancer_rate(p, pool));
    const dlab_balancer_traits traits = dlab_balancing_traits(&p->balancing);
    const bool in_turn = traits.picks == DLAB_PICKS_IN_TURN || traits.picks == DLAB_PICKS_BY_WEIGHT;
    const bool to_idlest = traits.picks == DLAB_PICKS_BEST_OF_ALL;
    const bool even = p->servers == 1 || (p->layer == DLAB_LOAD_BALANCER_L7 && (in_turn || to_idlest));
    const bool undisturbed = p->faults.count == 0 && p->failing_servers == 0 && isinf(p->rollout_at);
    return even && undisturbed && dlab_keeps_pace(&open, &p->service, highest_load(p), pool);
}

/* The load of the busiest server under slow faults that last until the run ends. A slow server keeps its
 * share of the requests unless the policy or a health check reacts to it. */
static double final_load(const dlab_load_balancer *p, const dlab_pool *pool)
{
    const dlab_node_speeds speeds = dlab_timeline_final_speeds(p->faults, p->servers, p->duration, pool);
    if (speeds.lowest >= 1) return 0;
    const dlab_balancer_traits traits = dlab_balancing_traits(&p->balancing);
    const bool ignores_load = traits.sees == DLAB_SEES_NO_LOAD && traits.picks != DLAB_PICKS_ONE_HOST;
    const bool may_eject =
        p->health.health_check != DLAB_HEALTH_NONE || p->health.outlier_detection != DLAB_OUTLIER_NONE;
    const double added = (double)p->added_servers / (double)p->servers;
    if (ignores_load && !may_eject) return p->offered_load / (1 + added) / speeds.lowest;
    return p->offered_load / (speeds.mean + added);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_load_balancer *p = &((const params *)params_)->setup;
    const char *given_load = ((const params *)params_)->arrival_rate > 0 ? "arrival_rate" : "offered_load";
    const bool random = dlab_balancing_traits(&p->balancing).picks == DLAB_PICKS_AT_RANDOM;
    const double load = highest_load(p);
    warn_of_late_times(p, to);
    if (p->health.outlier_detection == DLAB_OUTLIER_RATE &&
        dlab_load_balancer_slots(p) < DLAB_HEALTH_COMPARED_MIN)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "outlier_detection",
            "outlier_detection = success_rate ejects none of fewer than %d servers; use consecutive",
            DLAB_HEALTH_COMPARED_MIN);
    if (p->queue != 0 || !isinf(p->timeout)) return;
    const dlab_queue_load queue = { .subject = "offered_load",
                                    .utilisation = load,
                                    .is_regular = keeps_pace(p, pool) };
    dlab_warn_of_load(to, &queue,
                      "a server gets %.3g times the work that it can do, so latency grows with duration; "
                      "lower %s or set queue",
                      load, given_load);
    const double speed = dlab_timeline_speeds(p->faults, p->servers, pool).mean;
    const double capacity = speed + (double)p->added_servers / (double)p->servers;
    const bool sheds = p->failing_servers > 0 || dlab_faults_has(p->faults, pool, 1u << DLAB_FAULT_GRAY);
    const dlab_queue_load disturbed = { .subject = "faults", .utilisation = p->offered_load / capacity };
    if (load < 1 && speed < 1 && isinf(p->rollout_at) && !sheds)
        dlab_warn_of_load(
            to, &disturbed,
            "with recurring faults, the servers get %.3g times the work that they can do, so latency "
            "grows with duration; lower %s or set queue",
            p->offered_load / capacity, given_load);
    const dlab_queue_load slowed = { .subject = "faults", .utilisation = final_load(p, pool) };
    if (load < 1 && !dlab_is_overloaded(&disturbed) && isinf(p->rollout_at) && !sheds)
        dlab_warn_of_load(to, &slowed,
                          "a slow fault lasts until the run ends, and a server then gets %.3g times the work "
                          "that it can do, so latency grows with duration; lower %s or set queue",
                          slowed.utilisation, given_load);
    /* The relaxation time of an M/M/c queue, which is what random picks make of each server. */
    const double settle =
        dlab_distribution_mean(&p->service, pool) / (double)p->workers / pow(1 - sqrt(load), 2);
    const double rate = load * (double)p->workers / dlab_distribution_mean(&p->service, pool);
    const dlab_queue_load filling = { .utilisation = load,
                                      .start = { load, 1 + dlab_distribution_scv(&p->service, pool),
                                                 rate * p->warmup, rate * (p->duration - p->warmup) },
                                      .run_jobs = rate * p->duration * (double)p->servers };
    if (random) dlab_note_queue(to, &filling);
    if (random && p->warmup > 0 && dlab_is_unsettled(&filling))
        dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "offered_load",
                        "queues need about %.3g s to fill at this load, so latency is too low; raise warmup "
                        "and duration",
                        settle);
}

bool dlab_load_balancer_predicts_overload(const dlab_ctx *ctx)
{
    params at_end = *(const params *)ctx->params;
    at_end.setup.offered_load *= dlab_final_load_factor(ctx, at_end.setup.duration);
    return dlab_warns_of_overload(warn, &at_end, ctx->pool);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const dlab_load_balancer *p = &((const params *)params_)->setup;
    const double probes =
        p->health.health_check == DLAB_HEALTH_NONE ? 0 : (double)p->servers / p->health.health_interval;
    return (2 * dlab_load_balancer_rate(p, pool) + probes) * p->duration;
}

/* Whether each request gets its server at least as evenly as at random, by a rule without a long memory.
 * Hashes and connections place load for a whole run, and old reports make the balancers herd. */
static bool spreads_requests(const dlab_load_balancer *p)
{
    if (p->layer != DLAB_LOAD_BALANCER_L7 || p->info_delay > 0) return false;
    if (p->balancing.balancer_draw != DLAB_DRAW_UNIFORM) return false;
    const dlab_balancer_traits traits = dlab_balancing_traits(&p->balancing);
    return traits.remembers != DLAB_REMEMBERS_HISTORY || traits.picks == DLAB_PICKS_BY_WEIGHT;
}

/* Equal servers are each a queue with an equal share of the load. Retries and ejections add load where
 * requests already fail, so with them a rare backlog can last for the rest of a run. */
static double pieces(const void *params_, const dlab_pool *pool)
{
    const dlab_load_balancer *p = &((const params *)params_)->setup;
    const bool ejects =
        p->health.health_check != DLAB_HEALTH_NONE || p->health.outlier_detection != DLAB_OUTLIER_NONE;
    if (p->max_attempts > 1 || ejects || !spreads_requests(p)) return 0;
    if (p->slow_servers > 0 || p->failing_servers > 0 || p->proxy_cost > 0) return 0;
    if (!dlab_workload_is_steady(&p->workload)) return 0;
    const dlab_steady_queue queue = { .arrival_rate = dlab_load_balancer_rate(p, pool) / (double)p->servers,
                                      .arrival_scv = dlab_distribution_scv(&p->workload.interarrival, pool),
                                      .servers = (double)p->workers,
                                      .service = dlab_holding_time_of(&p->service, pool) };
    return dlab_pieces_after_start(dlab_queue_memory(&queue), p->warmup, p->duration);
}

static const char *const theory_columns[] = { "latency_mean",         "latency_p99",
                                              "success_ratio",        "false_ejections",
                                              "connection_imbalance", "unconnected",
                                              "picks_to_cover",       NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const dlab_load_balancer_theory exact = dlab_load_balancer_expect(&((const params *)params_)->setup, ctx);
    values[0] = exact.latency_mean;
    values[1] = exact.latency_p99;
    values[2] = exact.success_ratio;
    values[3] = exact.false_ejections;
    values[4] = exact.connection_imbalance;
    values[5] = exact.unconnected;
    values[6] = exact.picks_to_cover;
    return ctx->err.code;
}

static const dlab_guarantee guarantees[] = {
    DLAB_NEEDS("ready_before_traffic", "health_check != none"),
    DLAB_NEEDS_IN_RUN("ready_before_traffic", "the balancer is not in panic mode"),
    DLAB_GUARANTEES_END,
};

#define CHANGES "faults or rollout_at or added_servers"
#define EJECTS "health_check != none or outlier_detection != none"

static const dlab_when varying[] = {
    DLAB_WHEN("success_ratio unavailability unrouted attempts_per_request",
              "timeout or queue or failing_servers or dependency_outage or " CHANGES " or " EJECTS),
    DLAB_WHEN("unanswered", "faults.kind = pause and not timeout"),
    DLAB_WHEN("attempts_per_request", "max_attempts > 1 or retry = own"),
    DLAB_WHEN("misrouted", CHANGES),
    DLAB_WHEN("ejections false_ejections", EJECTS),
    DLAB_WHEN("panic_share serving_min", CHANGES " or " EJECTS),
    DLAB_WHEN("running_max", "rollout_at"),
    DLAB_WHEN("slow_traffic", "slow_servers"),
    DLAB_WHEN("proxy_load", "proxy_cost"),
    DLAB_WHEN_NEVER("mean_field_* pooled_latency"),
    DLAB_WHEN_END,
};

static const dlab_when transients[] = {
    DLAB_WHEN("latency", DLAB_LOAD_CHANGES " or added_servers or rollout_at or dependency_outage"),
    DLAB_WHEN_END,
};

static double find_offered_load(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const double workers = (double)(p->setup.servers * p->setup.workers);
    (void)err;
    return p->arrival_rate * dlab_distribution_mean(&p->setup.service, pool) / workers;
}

const dlab_model dlab_services_load_balancer = {
    .name = "services.load_balancer",
    .headline = "x=offered_load:0.5:0.9 y=latency_p99 "
                "by=balancer:random|round_robin|power_of_d|shortest_queue reps=6",
    .failures = "violations 1-success_ratio false_ejections",
    .essentials = "balancer offered_load servers service health_check faults",
    .varying = varying,
    .transients = transients,
    .pieces = pieces,
    .piecewise = "success_ratio unrouted",
    .conditions = conditions,
    .guarantees = guarantees,
    .omissions = DLAB_OMISSIONS({ .times = "latency" }),
    .title = "Load balancing, health checks and rolling updates",
    .doc = "Balancers pick a server for each request or connection: at random, in turn, by load, by latency "
           "or by key. Probes and outlier detection take servers out, and a rolling update replaces them. "
           "Faults (crash, pause, slow, gray) affect the initial servers. The closed form for two or "
           "three choices is the limit for many servers, given from 1000 servers on.",
    .leaves_out = "network delay, zones, slow start, balancers that disagree about health, and reconnecting "
                  "with a back-off: a crashed server gets requests until it fails its probes or is ejected",
    .rules = DLAB_RULES(
        { .text = "Requests keep arriving however long they wait, and their work does not grow with a "
                  "server's load." },
        { .text = "A request stays in the queue of its server, even while other servers are idle." },
        { .text = "A server finishes the requests whose callers have given up.", .when = "timeout" },
        { .text = "A retried request has the same work at each attempt.",
          .when = "max_attempts > 1 or retry = own" }),
    .source = "Mitzenmacher, The Power of Two Choices in Randomized Load Balancing (IEEE TPDS 2001) and How "
              "Useful Is Old Information? (IEEE TPDS 2000); Envoy; Kubernetes Deployments",
    .outputs = dlab_load_balancer_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .fault_times = DLAB_FAULT_TIMES({ .time = "dependency_fails_at", .length = "dependency_outage" },
                                    { .time = "rollout_at", .is_lasting = true },
                                    { .time = "added_at", .is_lasting = true }),
    .steps = steps,
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .course = "load.offered|goodput load.latency_p99 load.serving|healthy "
              "dependency_down@dependency_fails_at+dependency_outage",
    .results_version = 1,
    .shared_words = DLAB_SHARED_WORDS(
        DLAB_STORED_WORD("arrival_rate", "offered_load", "arrival_rate * mean service / (servers * workers)",
                         .compute = find_offered_load),
        DLAB_ALIAS("nodes", "servers"), DLAB_RESULT_ALIAS("throughput", "goodput")),
    .load = { .rates = "offered_load" },
};
