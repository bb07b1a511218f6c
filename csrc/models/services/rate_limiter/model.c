/* Several nodes enforce one rate limit. Without coordination they admit too much or too little; with it,
 * requests wait or messages are sent. The same arrivals also go through a single limiter that sees them all,
 * and the differences from it are the overshoot and the false rejections.
 *
 * Assumptions: rejected requests do not come back; each request picks its node and its tenant independently;
 * clocks agree, and nothing fails. The algorithms are in <distlab/limiter.h> and
 * components/limiter/quota.h. */
#include <stdio.h>
#include <stdlib.h>

#include <distlab/intervals.h>
#include <distlab/keys.h>
#include <distlab/real.h>
#include <distlab/vocabulary.h>
#include <distlab/workload.h>

#include "components/limiter/quota.h"
#include "engine/containers/ring.h"
#include "engine/sim/open_workload.h"

#define BUGS(X)                                                                                        \
    X(NONE, "none", "The limiters as they should be.", NULL, NULL)                                     \
    X(REFILL_ON_REJECT, "refill_on_reject",                                                            \
      "After a rejection, a token bucket keeps the refill but not its time, so that time is credited " \
      "again.",                                                                                        \
      "within_envelope", "duration=3")                                                                 \
    X(WINDOW_EDGE, "window_edge", "A sliding window forgets the previous window at each edge.",        \
      "within_envelope",                                                                               \
      "limiter=sliding_window arrival_rate=100 profile=pulse peak_factor=200 period=1.05 duration=3")
#define INVARIANTS(X) X(WITHIN_ENVELOPE, "within_envelope")

DLAB_DEFINE_BUGS(BUGS);
DLAB_DEFINE_INVARIANTS(INVARIANTS);

enum { BLOCK = 64 };
enum { LOAD, NODES, TENANTS, DECISIONS };

typedef struct params {
    dlab_quota_params quota;
    double arrival_rate;
    dlab_workload workload;
    double node_zipf, pinned_share;
    int64_t tenants;
    double tenant_zipf;
    bool per_tenant;
    double duration, warmup, interval;
    int32_t bug;
} params;

typedef struct metrics {
    dlab_ratio admitted, offered, rejected, overshoot, false_rejects;
    int64_t peak_admitted;
    double peak_burst;
    dlab_histogram added_latency;
    dlab_ratio message_rate;
    double fairness;
    dlab_violations invariants;
} metrics;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, quota, dlab_quota_fields),
    DLAB_FIELD(params, arrival_rate, .unit = "1/s", .dflt = 1200, .min = 1e-6, .max = 1e7, .low = 100,
               .high = 1e4, .log_scale = true, .group = "Load",
               .doc = "Requests per second, at all nodes together."),
    DLAB_GROUP(params, workload, dlab_open_workload_fields),
    DLAB_FIELD(params, node_zipf, DLAB_ZIPF,
               .doc = "Zipf exponent of the nodes' shares of the requests; 0: equal shares."),
    DLAB_FIELD(params, pinned_share, DLAB_SHARE,
               .doc = "Share of requests that always go to the first node; the rest follow node_zipf."),
    DLAB_FIELD(params, tenants, .dflt = 10, .min = 1, .max = 1000, .low = 1, .high = 100, .log_scale = true,
               .group = "Tenants", .doc = "Number of tenants that send requests."),
    DLAB_FIELD(params, tenant_zipf, DLAB_ZIPF,
               .doc = "Zipf exponent of the tenants' shares of the requests; 0: equal shares."),
    DLAB_FIELD(params, per_tenant, .max = 1,
               .doc = "Whether each tenant has its own limit of rate_limit, instead of one limit for all."),
    DLAB_FIELD(params, duration, DLAB_SIMULATED, .dflt = 10, .low = 5, .high = 60, .group = "Measurement",
               .doc = "Simulated time, including the warm-up."),
    DLAB_FIELD(params, warmup, DLAB_SIMULATED, .dflt = 2, .low = 0, .high = 4,
               .doc = "Time at the start that is simulated but not measured."),
    DLAB_FIELD(params, interval, .unit = "s", .dflt = 0.1, .min = 1e-3, .max = 1e6, .low = 0.01, .high = 1,
               .log_scale = true, .doc = "Length of the intervals in the output table of load."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define RATES(S)                                                                         \
    DLAB_FIELD(S, admitted, DLAB_MEASURED_RATE, .doc = "Admitted requests per second."), \
        DLAB_FIELD(S, offered, DLAB_MEASURED_RATE, .doc = "Requests per second.")

static const dlab_field metric_fields[] = {
    RATES(metrics),
    DLAB_FIELD(metrics, rejected, DLAB_MEASURED_SHARE, .doc = "Share of requests that are rejected."),
    DLAB_FIELD(
        metrics, overshoot, .max = INFINITY, .may_be_nan = true,
        .doc = "Excess of admitted requests over what a single limiter admits, as a share of the latter."),
    DLAB_FIELD(
        metrics, false_rejects, DLAB_MEASURED_SHARE,
        .doc = "Shortfall of admitted requests from what a single limiter admits, as a share of the latter."),
    DLAB_FIELD(metrics, peak_admitted, DLAB_COUNTED,
               .doc = "Most requests admitted under one limit in any span of rate_window."),
    DLAB_FIELD(
        metrics, peak_burst, .max = INFINITY,
        .doc = "Most requests admitted under one limit beyond rate_limit * t, in a span of any length t."),
    DLAB_FIELD(metrics, added_latency, DLAB_MEASURED_TIME,
               .doc = "Time that an admitted request waits for the store or in a leaky bucket."),
    DLAB_FIELD(metrics, message_rate, DLAB_MEASURED_RATE,
               .doc = "Messages per second between nodes, or to and from the store."),
    DLAB_FIELD(metrics, fairness, DLAB_MEASURED_SHARE,
               .doc =
                   "Jain's index of the tenants' admitted requests, relative to their max-min fair shares."),
    DLAB_GROUP(metrics, invariants, violation_fields),
    DLAB_END,
};

typedef struct load_row {
    double time;
    dlab_ratio admitted, offered;
} load_row;
typedef struct total {
    union {
        int64_t node, tenant;
    };
    dlab_ratio admitted, offered;
} total;
typedef struct decisions_row {
    double time;
    int64_t node, tenant;
    double wait;
} decisions_row;

static const dlab_field load_columns[] = {
    DLAB_FIELD(load_row, time, .unit = "s", .max = INFINITY, .doc = "Beginning of the interval."),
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
    DLAB_ROWS(decisions, "Every request, including those of the warm-up."),
    { .name = NULL },
};

/* One limit, and what is observed of the requests admitted under it. */
typedef struct limit {
    dlab_quota quota;
    dlab_limiter single;
    double admitted, single_admitted;
    double over_rate;     /* backlog of a queue that drains at rate_limit */
    double over_envelope; /* the same at the envelope's rate */
    int64_t last;
    DLAB_RING(int64_t) recent; /* times of the admissions within the last rate_window */
} limit;

typedef struct simulation {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    dlab_quota_params applied; /* with the planted bug */
    dlab_envelope envelope;
    limit *limits;
    total *nodes, *tenants;
    dlab_zipf node_distribution, tenant_distribution;
    dlab_rng node_rng, tenant_rng;
    dlab_intervals intervals;
    load_row load;
} simulation;

static int64_t limit_count(const params *p) { return p->per_tenant ? p->tenants : 1; }

static dlab_workload workload_of(const params *p)
{
    return dlab_open_workload(&p->workload, p->arrival_rate);
}

static int begin(simulation *s)
{
    const params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    int32_t *limiter = &s->applied.limit.limiter;
    if (p->bug == BUG_WINDOW_EDGE && *limiter == DLAB_LIMITER_SLIDING_WINDOW)
        *limiter = DLAB_LIMITER_FIXED_WINDOW;
    dlab_stream(ctx, &s->node_rng, dlab_purpose_of("services.rate_limiter.node"), 0);
    dlab_stream(ctx, &s->tenant_rng, dlab_purpose_of("services.rate_limiter.tenant"), 0);
    s->limits = dlab_alloc(ctx, (size_t)limit_count(p), sizeof(limit));
    s->nodes = dlab_alloc(ctx, (size_t)p->quota.nodes, sizeof(total));
    s->tenants = dlab_alloc(ctx, (size_t)p->tenants, sizeof(total));
    if (ctx->err.code || dlab_zipf_init(&s->node_distribution, p->quota.nodes, p->node_zipf, &ctx->err) ||
        dlab_zipf_init(&s->tenant_distribution, p->tenants, p->tenant_zipf, &ctx->err))
        return ctx->err.code;
    const double phase = dlab_rng_unit(&s->node_rng);
    for (limit *l = s->limits; l < s->limits + limit_count(p); l++) {
        if (dlab_quota_open(&l->quota, &s->applied, phase, ctx) ||
            dlab_limiter_open(&l->single, &p->quota.limit, ctx))
            return ctx->err.code;
        l->quota.refill_on_reject = p->bug == BUG_REFILL_ON_REJECT;
    }
    return dlab_intervals_open(&s->intervals, ctx, LOAD, p->interval, &s->load, 1);
}

static int remember(limit *l, int64_t now, dlab_ctx *ctx)
{
    while (l->recent.count > 0 && *dlab_ring_at(&l->recent, 0) <= now - l->single.window_ns)
        (void)dlab_ring_pop(&l->recent);
    if (dlab_ring_reserve(&l->recent, BLOCK, &ctx->arena, &ctx->err)) return ctx->err.code;
    *dlab_ring_push(&l->recent) = now;
    return DLAB_OK;
}

/* Check an admission against the envelope, and update the peaks. The largest excess over rate * t of any span
 * that ends now equals the backlog of a queue that drains at that rate. */
static int observe_admission(simulation *s, limit *l, int64_t now, bool measured)
{
    const double gap = dlab_seconds(now - l->last);
    l->last = now;
    l->over_envelope = 1 + fmax(0, l->over_envelope - gap * s->envelope.rate);
    if (l->over_envelope > s->envelope.burst + 0.01) dlab_break(&s->m->invariants, INVARIANT_WITHIN_ENVELOPE);
    if (!measured) return DLAB_OK;
    l->admitted++;
    l->over_rate = 1 + fmax(0, l->over_rate - gap * s->p->quota.limit.rate_limit);
    s->m->peak_burst = fmax(s->m->peak_burst, l->over_rate);
    if (remember(l, now, s->ctx)) return s->ctx->err.code;
    if ((int64_t)l->recent.count > s->m->peak_admitted) s->m->peak_admitted = (int64_t)l->recent.count;
    return DLAB_OK;
}

static int64_t draw(const dlab_zipf *distribution, dlab_rng *rng)
{
    return distribution->s == 0 ? (int64_t)dlab_rng_below(rng, (uint64_t)distribution->n)
                                : dlab_zipf_draw(distribution, rng);
}

static int advance(simulation *s, int64_t now)
{
    while (now >= s->intervals.end)
        if (dlab_intervals_next(&s->intervals)) return s->ctx->err.code;
    return DLAB_OK;
}

static int request(simulation *s, int64_t now)
{
    const int64_t drawn = draw(&s->node_distribution, &s->node_rng),
                  tenant = draw(&s->tenant_distribution, &s->tenant_rng);
    const int64_t node = dlab_rng_unit(&s->node_rng) < s->p->pinned_share ? 0 : drawn;
    limit *l = &s->limits[s->p->per_tenant ? tenant : 0];
    const dlab_quota_decision d = dlab_quota_admit(&l->quota, node, now);
    const bool admitted = d.wait >= 0, by_single = dlab_limiter_admit(&l->single, now) >= 0;
    const bool measured = now >= dlab_ns(s->p->warmup);
    s->load.offered.num++;
    s->load.admitted.num += admitted;
    if (measured) {
        l->single_admitted += by_single;
        s->nodes[node].offered.num++;
        s->nodes[node].admitted.num += admitted;
        s->tenants[tenant].offered.num++;
        s->tenants[tenant].admitted.num += admitted;
        s->m->message_rate.num += 2 * d.asked;
        dlab_ratio_add(&s->m->rejected, !admitted, 1);
        if (admitted) dlab_histogram_record(&s->m->added_latency, d.wait);
    }
    if (admitted && observe_admission(s, l, now, measured)) return s->ctx->err.code;
    const decisions_row row = { dlab_seconds(now), node, tenant, admitted ? dlab_seconds(d.wait) : NAN };
    if (dlab_wants(s->ctx, DECISIONS) && dlab_emit(s->ctx, DECISIONS, &row)) return s->ctx->err.code;
    return dlab_step(s->ctx, 1 + d.work / 32);
}

static int by_demand(const void *a_, const void *b_)
{
    const total *a = a_, *b = b_;
    if (a->offered.num != b->offered.num) return a->offered.num < b->offered.num ? -1 : 1;
    return (int)(a->tenant - b->tenant);
}

/* Jain's index of what the tenants got, relative to their max-min fair shares of `left` requests. From the
 * smallest tenant up, each is due its demand or an equal share of what is left. */
static double fairness(total *tenants, int64_t count, double left)
{
    double sum = 0, squares = 0, active = 0;
    qsort(tenants, (size_t)count, sizeof *tenants, by_demand);
    for (int64_t i = 0; i < count; i++) {
        const double due = fmin(tenants[i].offered.num, left / (double)(count - i));
        if (due <= 0) continue;
        const double got = tenants[i].admitted.num / due;
        left -= due;
        sum += got;
        squares += got * got;
        active++;
    }
    return active > 0 ? fmin(1, sum * sum / (active * squares)) : NAN;
}

static int emit_totals(dlab_ctx *ctx, int table, total *rows, int64_t count, double time)
{
    for (int64_t i = 0; i < count; i++) {
        rows[i].node = i;
        rows[i].admitted.den = rows[i].offered.den = time;
        if (dlab_emit(ctx, table, &rows[i])) return ctx->err.code;
    }
    return DLAB_OK;
}

static int finish(simulation *s, int64_t end)
{
    const params *p = s->p;
    metrics *m = s->m;
    const double time = p->duration - p->warmup, n = (double)p->quota.nodes;
    m->offered = (dlab_ratio){ m->rejected.den, time };
    m->admitted = (dlab_ratio){ m->rejected.den - m->rejected.num, time };
    m->message_rate.den = time;
    /* One request and one reply per pair of nodes carry the counts of all tenants. */
    if (p->quota.coordination == DLAB_QUOTA_GOSSIP)
        m->message_rate.num = 2 * n * (n - 1) * time / p->quota.gossip_interval;
    for (const limit *l = s->limits; l < s->limits + limit_count(p); l++) {
        m->overshoot.num += fmax(0, l->admitted - l->single_admitted);
        m->false_rejects.num += fmax(0, l->single_admitted - l->admitted);
        m->overshoot.den += l->single_admitted;
    }
    m->false_rejects.den = m->overshoot.den;
    if (advance(s, end) || dlab_intervals_close(&s->intervals, end) ||
        emit_totals(s->ctx, NODES, s->nodes, p->quota.nodes, time) ||
        emit_totals(s->ctx, TENANTS, s->tenants, p->tenants, time))
        return s->ctx->err.code;
    m->fairness = fairness(s->tenants, p->tenants, m->admitted.num);
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_workload workload = workload_of(p);
    const int64_t end = dlab_ns(p->duration);
    simulation s = {
        .p = p, .m = metrics_, .ctx = ctx, .applied = p->quota, .envelope = dlab_quota_envelope(&p->quota)
    };
    dlab_arrivals arrivals;
    if (begin(&s) || dlab_arrivals_open(&arrivals, &workload, ctx)) return ctx->err.code;
    for (int64_t now = 0, gaps[BLOCK]; !dlab_arrivals_fill(&arrivals, ctx, gaps, BLOCK);)
        for (int i = 0; i < BLOCK; i++) {
            if (gaps[i] >= end - now) return finish(&s, end);
            now += gaps[i];
            if (advance(&s, now) || request(&s, now)) return ctx->err.code;
        }
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_workload workload = workload_of(p);
    if (p->warmup >= p->duration)
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be shorter than duration = %g s", p->warmup,
                         p->duration);
    return dlab_quota_check(&p->quota, err) ? err->code : dlab_workload_check(&workload, pool, err);
}

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const dlab_rate_limit rule = dlab_quota_node_rule(&((const params *)params_)->quota);
    const double quota = (double)dlab_rate_limit_quota(&rule), wanted = rule.rate_limit * rule.rate_window;
    (void)pool;
    return quota > 0 && quota < 0.9 * wanted &&
           snprintf(text, size,
                    "each window's limit of %.3g requests is rounded down to %g: use a longer rate_window",
                    wanted, quota) > 0;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const dlab_workload workload = workload_of(p);
    (void)pool;
    return 1 + dlab_workload_mean_rate(&workload) * p->duration;
}

static const char *const theory_columns[] = { "admitted", "rejected", NULL };

/* The assumption under which dlab_quota_admitted has a closed form for this limiter. */
static const char *assumption_of(int32_t limiter)
{
    switch (limiter) {
    case DLAB_LIMITER_SLIDING_WINDOW: return "a limiter other than sliding_window";
    case DLAB_LIMITER_SLIDING_LOG:
        return "a warmup of one rate_window for each request that a window allows, and many windows after it";
    case DLAB_LIMITER_FIXED_WINDOW: return "that warmup and duration are multiples of rate_window";
    default:
        return "that each node's part of rate_burst is a whole number, and a warmup and duration in which "
               "its bucket settles";
    }
}

/* Poisson arrivals stay Poisson when they are divided at random, so independent limiters add up. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_workload *w = &p->workload;
    const dlab_rate_limit rule = dlab_quota_node_rule(&p->quota);
    const int32_t how = p->quota.coordination;
    values[0] = values[1] = NAN;
    const bool poisson = w->profile == DLAB_PROFILE_STEADY && w->arrival_times.count == 0 &&
                         w->interarrival.kind == DLAB_DIST_EXPONENTIAL && w->interarrival.shift == 0;
    if (!dlab_assume(ctx, how != DLAB_QUOTA_GOSSIP && how != DLAB_QUOTA_LEASED, NULL,
                     "limiters that neither gossip nor lease") ||
        !dlab_assume(ctx, poisson, NULL, "steady Poisson arrivals"))
        return DLAB_OK;
    dlab_explain_nan(ctx, NULL, assumption_of(rule.limiter));
    dlab_zipf nodes, tenants;
    if (dlab_zipf_init(&nodes, how == DLAB_QUOTA_CENTRAL ? 1 : p->quota.nodes, p->node_zipf, &ctx->err) ||
        dlab_zipf_init(&tenants, limit_count(p), p->tenant_zipf, &ctx->err))
        return ctx->err.code;
    const double top_node = (1 - p->pinned_share) * dlab_zipf_share(&nodes, 0);
    const double top_tenant = p->arrival_rate * dlab_zipf_share(&tenants, 0);
    double sum = 0, last_rate = 0, admitted = 0;
    for (int64_t i = 0; i < nodes.n && !isnan(sum); i++) {
        const double share = top_node * dlab_pow((double)i + 1, -nodes.s) + (i == 0 ? p->pinned_share : 0);
        for (int64_t k = 0; k < tenants.n; k++) {
            const double rate = share * top_tenant * dlab_pow((double)k + 1, -tenants.s);
            if (dlab_step(ctx, rate == last_rate ? 1 : 50)) return ctx->err.code;
            if (rate != last_rate) admitted = dlab_quota_admitted(&rule, rate, p->warmup, p->duration);
            last_rate = rate;
            sum += admitted;
        }
    }
    values[0] = sum;
    values[1] = sum > p->arrival_rate ? 0 : 1 - sum / p->arrival_rate;
    return DLAB_OK;
}

const dlab_model dlab_services_rate_limiter = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "services.rate_limiter",
    .headline = "x=pinned_share y=admitted",
    .title = "One rate limit, enforced by several nodes",
    .doc = "Requests of several tenants arrive at several nodes, which limit them with buckets or windows. "
           "The nodes decide alone, ask a central store, exchange counts or lease tokens. Shows how far the "
           "admitted rate is from the limit, and what accuracy costs in latency and messages.",
    .leaves_out =
        "retries of rejected requests, failures of nodes or of the store, and the delay of gossip messages",
    .source = "Turner, New Directions in Communications (1986); ITU-T I.371; Raghavan et al., Cloud Control "
              "with Distributed Rate Limiting (SIGCOMM 2007); Jain, Chiu and Hawe, DEC-TR-301 (1984)",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
};
