/* Several nodes enforce one rate limit. Without coordination they admit too much or too little; with it,
 * requests wait or messages are sent. The same arrivals also go through a single limiter that sees them all,
 * and the differences from it are the overshoot and the false rejections.
 *
 * The single limiter never fails. The algorithms are in <distlab/limiter.h> and components/limiter/quota.h,
 * and the effects of faults in faults.c. */
#include <stdio.h>

#include "engine/sim/whens.h"
#include "models/services/rate_limiter/internal.h"

#define BUGS(X)                                                                                        \
    X(NONE, "none", "The limiters as they should be.", NULL, NULL)                                     \
    X(REFILL_ON_REJECT, "refill_on_reject",                                                            \
      "After a rejection, a token bucket keeps the refill but not its time, so that time is credited " \
      "again.",                                                                                        \
      "within_envelope", "duration=3")                                                                 \
    X(WINDOW_EDGE, "window_edge", "A sliding window forgets the previous window at each edge.",        \
      "within_envelope",                                                                               \
      "limiter=sliding_window arrival_rate=100 profile=pulse peak_factor=200 period=1.05 duration=3")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_VIOLATION_FIELDS(RATE_LIMITER_INVARIANTS);

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, quota, dlab_quota_fields),
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", .dflt = 1200, .min = 1e-6, .max = 1e7, .low = 100,
               .high = 1e4, .log_scale = true, .group = "Load",
               .doc = "Requests per second, at all nodes together."),
    DLAB_GROUP(params, workload, dlab_open_workload_fields),
    DLAB_FIELD(params, node_zipf, DLAB_ZIPF, .when = "nodes > 1", .label = "Node skew (Zipf exponent)",
               .doc = "Zipf exponent of the nodes' shares of the requests; 0: equal shares."),
    DLAB_FIELD(params, pinned_share, DLAB_SHARE, .when = "nodes > 1", .label = "Requests pinned to one node",
               .doc = "Share of requests that always go to the first node; the rest follow node_zipf."),
    DLAB_FIELD(params, tenants, .dflt = 10, .min = 1, .max = 1000, .low = 1, .high = 100, .log_scale = true,
               .group = "Tenants", .doc = "Number of tenants that send requests."),
    DLAB_FIELD(params, tenant_zipf, DLAB_ZIPF, .when = "tenants > 1", .label = "Tenant skew (Zipf exponent)",
               .doc = "Zipf exponent of the tenants' shares of the requests; 0: equal shares."),
    DLAB_FIELD(params, per_tenant, .max = 1, .when = "tenants > 1", .label = "Limit per tenant",
               .doc = "Whether each tenant has its own limit of rate_limit, instead of one limit for all."),
    DLAB_FIELD(params, duration, DLAB_SIMULATED, .dflt = 10, .low = 5, .high = 60, .group = "Measurement",
               .label = "Run length", .doc = "Simulated time, including the warm-up."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 2, .low = 0, .high = 4, .label = "Warm-up time",
               .doc = "Time at the start that is simulated but not measured."),
    DLAB_FIELD(params, interval, .unit = "s", .dflt = 0.1, .min = 1e-3, .max = 1e6, .low = 0.01, .high = 1,
               .log_scale = true, .when = "keep = load", .label = "Series interval",
               .doc = "Length of the intervals in the output table of load."),
    DLAB_FIELD(params, faults, DLAB_FAULTS_FIELD),
    DLAB_FIELD(params, fail_open, .max = 1, .when = "faults and coordination = central|leased",
               .doc =
                   "Whether a node that cannot reach the store admits requests instead of rejecting them."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

/* peak_burst and peak_admitted are measured against these two, whatever the limiter is. */
static const dlab_when conditions[] = { DLAB_WHEN_INSTEAD("rate_limit rate_window", ""), DLAB_WHEN_END };

#define RATES(S)                                                              \
    DLAB_FIELD(S, admitted, DLAB_MEASURED_RATE, .label = "Admitted requests", \
               .doc = "Admitted requests per second."),                       \
        DLAB_FIELD(S, offered, DLAB_MEASURED_RATE, .label = "Offered load", .doc = "Requests per second.")

static const dlab_field metric_fields[] = {
    RATES(metrics),
    DLAB_FIELD(metrics, rejected, DLAB_MEASURED_SHARE, .label = "Rejected requests",
               .doc = "Share of requests that are rejected."),
    DLAB_FIELD(
        metrics, overshoot, .max = INFINITY, .may_be_nan = true, .label = "Excess over a single limiter (%)",
        .doc = "Excess of admitted requests over what a single limiter of the same kind admits, as a share "
               "of the latter. It is the error of sharing a limit among nodes, not the excess over "
               "`rate_limit`: for a burst at the edge of a window, see `peak_admitted`."),
    DLAB_FIELD(
        metrics, false_rejects, DLAB_MEASURED_SHARE, .label = "Shortfall in admissions",
        .doc = "Shortfall of admitted requests from what a single limiter admits, as a share of the latter."),
    DLAB_FIELD(metrics, peak_admitted, .extreme = DLAB_LARGEST, DLAB_COUNTED,
               .label = "Most admissions in a window",
               .doc = "Most requests admitted under one limit in any span of rate_window."),
    DLAB_FIELD(
        metrics, peak_burst, .extreme = DLAB_LARGEST, .max = INFINITY,
        .label = "Largest burst above the limit",
        .doc = "Most requests admitted under one limit beyond rate_limit * t, in a span of any length t."),
    DLAB_FIELD(metrics, added_latency, DLAB_MEASURED_TIME,
               .doc = "Time that an admitted request waits for the store or is held by the limiter."),
    DLAB_FIELD(metrics, message_rate, DLAB_MEASURED_RATE,
               .doc = "Messages per second between nodes, or to and from the store."),
    DLAB_FIELD(metrics, fairness, DLAB_MEASURED_SHARE, .label = "Fairness (0 to 1)",
               .doc =
                   "Jain's index of the tenants' admitted requests, relative to their max-min fair shares."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, .unit = "s", .max = INFINITY, .timing = DLAB_AT_START,
               .doc = "Beginning of the interval."),
    RATES(load_row),
    DLAB_END,
};
static const dlab_field node_columns[] = {
    DLAB_FIELD(total, node, DLAB_COUNTED, .doc = "The node."),
    RATES(total),
    DLAB_END,
};
static const dlab_field tenant_columns[] = {
    DLAB_FIELD(total, tenant, DLAB_COUNTED, .doc = "The tenant."),
    RATES(total),
    DLAB_END,
};
static const dlab_field decisions_columns[] = {
    DLAB_FIELD(decisions_row, time, .unit = "s", .max = INFINITY, .doc = "Arrival of the request."),
    DLAB_FIELD(decisions_row, node, DLAB_COUNTED, .doc = "Node that received it."),
    DLAB_FIELD(decisions_row, tenant, DLAB_COUNTED, .doc = "Tenant that sent it."),
    DLAB_FIELD(decisions_row, wait, DLAB_MEASURED_TIME, .doc = "Time until it may go on; NaN: rejected."),
    DLAB_END,
};
static const dlab_table outputs[] = {
    { .name = "load",
      .doc = "Requests by time of arrival, one row per interval.",
      .columns = load_columns,
      .row_size = sizeof(load_row),
      .series = true },
    { .name = "node_totals",
      .doc = "Each node over the measured time.",
      .columns = node_columns,
      .row_size = sizeof(total),
      .keys = 1 },
    { .name = "tenant_totals",
      .doc = "Each tenant over the measured time.",
      .columns = tenant_columns,
      .row_size = sizeof(total),
      .keys = 1 },
    DLAB_EVENT_ROWS(decisions, "Every request, including those of the warm-up."),
    DLAB_POLICY_COUNTERS,
    { .name = NULL },
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_rate_limiter_bugs planted = { .refill_on_reject = p->bug == BUG_REFILL_ON_REJECT,
                                             .window_edge = p->bug == BUG_WINDOW_EDGE };
    return dlab_rate_limiter_run(p, planted, metrics_, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_workload workload = workload_of(p);
    if (p->warmup >= p->duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be shorter than duration = %g s", p->warmup,
                         p->duration);
    if (dlab_quota_check(&p->quota, err) || dlab_faults_check_plan(p->faults, fault_nodes(p), pool, err))
        return err->code;
    return dlab_workload_check(&workload, pool, err);
}

/* rate_limit can apply with a policy too, so no condition tells a user that it does not reach the policy. */
static void warn_of_policy(const params *p, const dlab_pool *pool, dlab_warnings *to)
{
    const double given = p->quota.limit.rate_limit, own = dlab_quota_policy_rate(&p->quota, pool);
    const bool is_set = given != DLAB_DEFAULT_RATE_LIMIT;
    if (p->bug != BUG_NONE)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "bug",
                        "bug has no effect: it applies only to a built-in limiter");
    if (!isnan(own) && is_set && given != own)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "rate_limit",
                        "rate_limit has no effect: your policy has its own rate");
    if (isnan(own) && (is_set || p->quota.coordination == DLAB_QUOTA_LEASED))
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "limiter",
            "rate_limit does not reach your own policy, only peak_burst and the timing of leases: "
            "give the policy an argument named rate, in requests per second");
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_rate_limit rule = dlab_quota_node_rule(&((const params *)params_)->quota);
    const double quota = (double)dlab_rate_limit_quota(&rule), wanted = rule.rate_limit * rule.rate_window;
    if (dlab_policy_is_own(rule.limiter)) warn_of_policy(params_, pool, to);
    else if (quota > 0 && quota < 0.9 * wanted)
        dlab_warn_about(
            to, DLAB_WARNING_SETTING, "rate_window",
            "each window's limit of %.3g requests is rounded down to %g: use a longer rate_window", wanted,
            quota);
    dlab_rate_limiter_warn_of_start(params_, pool, to);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_workload workload = workload_of(p);
    (void)pool;
    return 1 + dlab_workload_mean_rate(&workload) * p->duration;
}

static const char *const theory_columns[] = { "admitted", "rejected", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_rate_limiter_expect(params_, values, ctx);
}

static const dlab_when varying[] = {
    DLAB_WHEN("added_latency", "limiter = leaky_bucket|own or "
                               "coordination = leased or (coordination = central and "
                               "faults)"),
    DLAB_WHEN("message_rate", "coordination = central|leased or (coordination = gossip and faults)"),
    DLAB_WHEN("rejected overshoot false_rejects", "limiter != none or faults"),
    DLAB_WHEN_END,
};

const dlab_model dlab_services_rate_limiter = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "services.rate_limiter",
    .headline =
        "x=arrival_rate:300:3000 y=admitted by=coordination:local|split|central pinned_share=0.5 reps=3",
    .failures = "violations overshoot false_rejects rejected",
    .essentials = "arrival_rate rate_limit coordination nodes limiter rate_burst",
    .main_results = "peak_admitted",
    .varying = varying,
    .transients = DLAB_WHENS(DLAB_WHEN("added_latency", DLAB_LOAD_CHANGES)),
    .conditions = conditions,
    .omissions = DLAB_OMISSIONS({ .times = "added_latency",
                                  .share = "rejected",
                                  .what = "requests are rejected",
                                  .counted = "the others" }),
    .title = "One rate limit, enforced by several nodes",
    .doc =
        "Requests of several tenants arrive at several nodes, which limit them with buckets or windows. "
        "The nodes decide alone, ask a central store, exchange counts or lease tokens. Shows how far the "
        "admitted rate is from the limit, and what accuracy costs in latency and messages. "
        "Faults (crash, isolate) affect the nodes, numbered from 0, and the store, which comes after them.",
    .leaves_out =
        "limiters that count rejected requests against the limit (here only admitted ones count), "
        "retries of rejected requests, the time to detect a failure, and the delay of gossip messages",
    .rules = DLAB_RULES(
        { .text = "Each request picks its node and its tenant independently.", .when = "not pinned_share" },
        { .text = "Gaps between requests are independent, so bursts vary in size; arrival_times repeats "
                  "exact ones.",
          .when = "not arrival_times and interarrival varies" },
        { .text = "The clocks of all nodes agree." },
        { .text =
              "Once per interval, each node reads the current counts of the others, not copies from a store.",
          .when = "coordination = gossip" },
        { .text = "Each node keeps its equal part of the limit, even while it is idle or down.",
          .when = "coordination = split" },
        { .text = "The store decides each request atomically, and has no limit of throughput.",
          .when = "coordination = central|leased" },
        { .text = "Leased tokens that a node has not used when the lease ends are lost.",
          .when = "coordination = leased" }),
    .source = "Turner, New Directions in Communications (1986); ITU-T I.371; Raghavan et al., Cloud Control "
              "with Distributed Rate Limiting (SIGCOMM 2007); Jain, Chiu and Hawe, DEC-TR-301 (1984)",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .time_scales = dlab_rate_limiter_time_scales,
    .steps = steps,
    .course = "load.offered|admitted",
    .results_version = 1,
    .shared_words = DLAB_SHARED_WORDS(DLAB_RESULT_ALIAS("throughput", "admitted")),
    .load = { .rates = "arrival_rate" },
};
