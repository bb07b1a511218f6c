/* The simulation: each arrival goes through the nodes' limiters, and through a single one for comparison. */
#include <stdlib.h>

#include "models/services/rate_limiter/internal.h"

enum { BLOCK = 64 };

/* The instance of a policy that sees all requests has a site of its own, whose counters are left out. It gets
 * the same random numbers as the other site, so that they add no difference from a central store. */
static int open_single(simulation *s, limit *l)
{
    const dlab_quota *q = &l->quota;
    dlab_ctx *ctx = s->ctx;
    if (!dlab_quota_has_policy(q->p)) return dlab_limiter_open(&l->single, &s->p->quota.limit, ctx);
    static const char unnamed[] = "";
    const dlab_policy_place place = ctx->policy_place;
    ctx->policy_place = (dlab_policy_place){ .owner = unnamed };
    if (dlab_limiter_open(&l->single, &s->p->quota.limit, ctx)) return ctx->err.code;
    ctx->policy_place = place;
    l->single.tenant = &q->tenant;
    l->single.policy->site->uncounted = true;
    l->single.policy->site->rng = (q->nodes != NULL ? q->nodes : &q->whole)->policy->site->rng;
    return DLAB_OK;
}

static int begin(simulation *s)
{
    const params *p = s->p;
    dlab_ctx *ctx = s->ctx;
    int32_t *limiter = &s->applied.limit.limiter;
    if (s->bugs.window_edge && *limiter == DLAB_LIMITER_SLIDING_WINDOW) *limiter = DLAB_LIMITER_FIXED_WINDOW;
    const double own_rate =
        dlab_quota_has_policy(&p->quota) ? dlab_quota_policy_rate(&p->quota, ctx->pool) : NAN;
    if (!isnan(own_rate)) s->applied.limit.rate_limit = own_rate;
    dlab_stream(ctx, &s->node_rng, dlab_purpose_of("services.rate_limiter.node"), 0);
    dlab_stream(ctx, &s->tenant_rng, dlab_purpose_of("services.rate_limiter.tenant"), 0);
    s->limits = dlab_alloc(ctx, (size_t)limit_count(p), sizeof(limit));
    s->nodes = dlab_alloc(ctx, (size_t)p->quota.nodes, sizeof(total));
    s->tenants = dlab_alloc(ctx, (size_t)p->tenants, sizeof(total));
    if (ctx->err.code || dlab_zipf_init(&s->node_distribution, p->quota.nodes, p->node_zipf, &ctx->err) ||
        dlab_zipf_init(&s->tenant_distribution, p->tenants, p->tenant_zipf, &ctx->err))
        return ctx->err.code;
    /* A node spends its leased tokens on all tenants of a limit. */
    if (p->quota.coordination == DLAB_QUOTA_LEASED && limit_count(p) < p->tenants)
        ctx->policy_place.lacks = "tenant";
    const double phase = dlab_rng_unit(&s->node_rng);
    for (limit *l = s->limits; l < s->limits + limit_count(p); l++) {
        if (dlab_quota_open(&l->quota, &s->applied, phase, ctx) || open_single(s, l)) return ctx->err.code;
        l->quota.refill_on_reject = s->bugs.refill_on_reject;
        l->quota.fail_open = p->fail_open;
    }
    if (dlab_recording(ctx)) dlab_rate_limiter_show_open(s);
    if (p->faults.count > 0 && dlab_rate_limiter_open_faults(s)) return ctx->err.code;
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
static int observe_admission(simulation *s, limit *l, int64_t now, bool measured, bool unchecked)
{
    const double gap = dlab_seconds(now - l->last);
    l->last = now;
    l->over_envelope = !unchecked + fmax(0, l->over_envelope - gap * s->envelope.rate);
    if (l->over_envelope > s->envelope.burst + 0.01) {
        dlab_break(&s->m->invariants, WITHIN_ENVELOPE);
        if (dlab_recording(s->ctx))
            dlab_scene_event(s->ctx->scene, now, DLAB_NOBODY, DLAB_NOBODY,
                             "broken invariant=within_envelope");
    }
    if (!measured) return DLAB_OK;
    l->admitted++;
    l->over_rate = 1 + fmax(0, l->over_rate - gap * s->applied.limit.rate_limit);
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
    if (s->outages != NULL && dlab_rate_limiter_advance_faults(s, now)) return s->ctx->err.code;
    if (dlab_recording(s->ctx)) dlab_rate_limiter_show_refills(s, now);
    while (now >= s->intervals.end)
        if (dlab_intervals_next(&s->intervals)) return s->ctx->err.code;
    return DLAB_OK;
}

static int request(simulation *s, int64_t now)
{
    const int64_t drawn = draw(&s->node_distribution, &s->node_rng),
                  tenant = draw(&s->tenant_distribution, &s->tenant_rng);
    const int64_t meant = dlab_rng_unit(&s->node_rng) < s->p->pinned_share ? 0 : drawn;
    const int64_t up = s->outages != NULL ? dlab_rate_limiter_receiver(s, meant) : meant;
    const int64_t node = up >= 0 ? up : meant;
    limit *l = &s->limits[s->p->per_tenant ? tenant : 0];
    l->quota.tenant = tenant;
    const dlab_quota_decision d =
        up >= 0 ? dlab_quota_admit(&l->quota, node, now) : (dlab_quota_decision){ .wait = -1 };
    const bool admitted = d.wait >= 0, by_single = dlab_limiter_admit(&l->single, now) >= 0;
    const bool measured = now >= dlab_ns(s->p->warmup);
    if (dlab_recording(s->ctx)) dlab_rate_limiter_show_request(s, now, l, meant, up, d, by_single);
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
    if (admitted && observe_admission(s, l, now, measured, d.unchecked)) return s->ctx->err.code;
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
    if (advance(s, end)) return s->ctx->err.code;
    m->offered = (dlab_ratio){ m->rejected.den, time };
    m->admitted = (dlab_ratio){ m->rejected.den - m->rejected.num, time };
    m->message_rate.den = time;
    /* One request and one reply per pair of nodes carry the counts of all tenants. */
    if (p->quota.coordination == DLAB_QUOTA_GOSSIP)
        m->message_rate.num =
            2 * (s->outages != NULL ? s->pair_time : n * (n - 1) * time) / p->quota.gossip_interval;
    for (const limit *l = s->limits; l < s->limits + limit_count(p); l++) {
        m->overshoot.num += fmax(0, l->admitted - l->single_admitted);
        m->false_rejects.num += fmax(0, l->single_admitted - l->admitted);
        m->overshoot.den += l->single_admitted;
    }
    m->false_rejects.den = m->overshoot.den;
    if (dlab_intervals_close(&s->intervals, end) ||
        emit_totals(s->ctx, NODES, s->nodes, p->quota.nodes, time) ||
        emit_totals(s->ctx, TENANTS, s->tenants, p->tenants, time))
        return s->ctx->err.code;
    m->fairness = fairness(s->tenants, p->tenants, m->admitted.num);
    return DLAB_OK;
}

static int simulate(simulation *s)
{
    const dlab_workload workload = workload_of(s->p);
    const int64_t end = dlab_ns(s->p->duration);
    dlab_ctx *ctx = s->ctx;
    dlab_arrivals arrivals;
    if (begin(s) || dlab_arrivals_open(&arrivals, &workload, ctx)) return ctx->err.code;
    for (int64_t now = 0, gaps[BLOCK]; !dlab_arrivals_fill(&arrivals, ctx, gaps, BLOCK);)
        for (int i = 0; i < BLOCK; i++) {
            if (gaps[i] >= end - now) return finish(s, end);
            now += gaps[i];
            if (advance(s, now) || request(s, now)) return ctx->err.code;
        }
    return ctx->err.code;
}

int dlab_rate_limiter_run(const params *p, dlab_rate_limiter_bugs bugs, metrics *m, dlab_ctx *ctx)
{
    simulation s = { .p = p,
                     .bugs = bugs,
                     .m = m,
                     .ctx = ctx,
                     .applied = p->quota,
                     .envelope = dlab_quota_envelope(&p->quota) };
    (void)simulate(&s);
    if (s.outages != NULL) dlab_rate_limiter_close_faults(&s);
    return ctx->err.code;
}
