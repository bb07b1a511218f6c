/* See quota.h. */
#include "components/limiter/quota.h"

#include <string.h>

#include <distlab/closed_forms.h>
#include <distlab/numerics.h>
#include <distlab/vocabulary.h>

#include "components/limiter/policy.h"

enum { MANY_CYCLES = 200 }; /* one more or less changes a rate by 0.5 % */

typedef struct dlab_quota_lease {
    int64_t tokens;
    int64_t arrives, expires, ask_again; /* ns */
} lease;

const dlab_field dlab_quota_fields[] = {
    DLAB_GROUP(dlab_quota_params, limit, dlab_active_rate_limit_fields),
    DLAB_FIELD(dlab_quota_params, nodes, .is_assumption = true, .dflt = 10, .min = 1, .max = 1000, .low = 1,
               .high = 100, .log_scale = true, .group = "Nodes",
               .doc = "Number of nodes that enforce the limit."),
    DLAB_FIELD(dlab_quota_params, coordination, .is_assumption = true,
               .choices = DLAB_NAMES(DLAB_COORDINATIONS), .dflt = DLAB_QUOTA_SPLIT, .on = "central",
               .doc = "How nodes share the limit. local: each applies all of it; split: each applies an "
                      "equal part; central: each request asks a store; gossip: nodes exchange their counts; "
                      "leased: nodes take batches of tokens from a store."),
    DLAB_FIELD(dlab_quota_params, gossip_interval, DLAB_TIMER, .dflt = 0.1, .low = 1e-3, .high = 10,
               .when = "coordination = gossip",
               .doc = "Interval at which each node reads the counts of all others."),
    DLAB_FIELD(dlab_quota_params, central_rtt, DLAB_TIME, .dflt = 0.002, .low = 1e-4, .high = 0.1,
               .when = "coordination = central|leased", .label = "Round-trip time to the store",
               .doc = "Round-trip time to the store."),
    DLAB_FIELD(dlab_quota_params, lease_tokens, .dflt = 10, .min = 1, .max = 1e5, .low = 1, .high = 100,
               .log_scale = true, .when = "coordination = leased", .label = "Tokens per lease",
               .doc = "Number of tokens that a node asks for at once."),
    DLAB_FIELD(dlab_quota_params, lease, DLAB_TIMER, .dflt = 1, .low = 0.01, .high = 10,
               .when = "coordination = leased", .label = "Lease duration",
               .doc = "Time after which a node's unused tokens are lost."),
    DLAB_END,
};

/* Requests that an unused limiter admits at once. Nothing is known of a policy. */
static double depth(const dlab_rate_limit *rule)
{
    const int64_t quota = dlab_rate_limit_quota(rule);
    if (dlab_policy_is_own(rule->limiter)) return INFINITY;
    return quota > 0 ? (double)quota : rule->rate_burst;
}

int dlab_quota_check(const dlab_quota_params *p, dlab_error *err)
{
    const int32_t limiter = p->limit.limiter;
    if (dlab_rate_limit_check(&p->limit, err)) return err->code;
    if (p->coordination == DLAB_QUOTA_SPLIT && limiter != DLAB_LIMITER_NONE &&
        depth(&p->limit) < (double)p->nodes)
        return dlab_fail(
            err, DLAB_EINVAL,
            "coordination = split needs at least one request per node, but %s is %g for %lld nodes",
            dlab_rate_limit_quota(&p->limit) > 0 ? "rate_limit * rate_window" : "rate_burst",
            depth(&p->limit), (long long)p->nodes);
    if (p->coordination == DLAB_QUOTA_GOSSIP && limiter == DLAB_LIMITER_SLIDING_LOG)
        return dlab_fail(err, DLAB_EINVAL,
                         "coordination = gossip exchanges counts, not logs: use limiter = sliding_window");
    if (p->coordination == DLAB_QUOTA_LEASED && limiter == DLAB_LIMITER_LEAKY_BUCKET)
        return dlab_fail(err, DLAB_EINVAL,
                         "coordination = leased cannot space requests evenly: use limiter = token_bucket");
    return DLAB_OK;
}

dlab_rate_limit dlab_quota_node_rule(const dlab_quota_params *p)
{
    dlab_rate_limit rule = p->limit;
    if (p->coordination != DLAB_QUOTA_SPLIT) return rule;
    rule.rate_limit /= (double)p->nodes;
    rule.rate_burst /= (double)p->nodes;
    return rule;
}

int dlab_quota_open(dlab_quota *q, const dlab_quota_params *p, double phase, dlab_ctx *ctx)
{
    *q = (dlab_quota){ .p = p, .node_rule = dlab_quota_node_rule(p), .phase = phase };
    if (p->coordination == DLAB_QUOTA_LEASED) q->leases = dlab_alloc(ctx, (size_t)p->nodes, sizeof(lease));
    if (!dlab_quota_has_store(p)) q->nodes = dlab_alloc(ctx, (size_t)p->nodes, sizeof(dlab_limiter));
    if (ctx->err.code || dlab_step(ctx, 1 + (uint64_t)p->nodes / 16)) return ctx->err.code;
    if (dlab_quota_has_policy(p)) return dlab_quota_open_policies(q, ctx);
    if (dlab_limiter_open(&q->whole, &p->limit, ctx) || q->nodes == NULL) return ctx->err.code;
    for (int64_t i = 0; i < p->nodes && !ctx->err.code; i++)
        (void)dlab_limiter_open(&q->nodes[i], &q->node_rule, ctx);
    return ctx->err.code;
}

static int64_t ask(const dlab_quota *q, dlab_limiter *l, int64_t now)
{
    const int64_t refilled = l->since, wait = dlab_limiter_admit(l, now);
    if (q->refill_on_reject && wait < 0 && l->rule->limiter == DLAB_LIMITER_TOKEN_BUCKET) l->since = refilled;
    return wait;
}

static bool is_cut_off(const dlab_quota *q, int64_t node) { return q->cut_off != NULL && q->cut_off[node]; }

void dlab_quota_read(dlab_quota *q, int64_t node, int64_t now)
{
    if (dlab_quota_has_policy(q->p)) dlab_quota_tell_policy(q, node, now);
    else q->nodes[node] = q->whole;
}

/* No count has changed since the previous request, so the exchanges that were due in between can be done now,
 * and only the last one of each node matters. */
static __attribute__((noinline)) uint64_t take_turns(dlab_quota *q, int64_t due, int64_t now)
{
    const int64_t n = q->p->nodes, first = due - q->turns > n ? due - n : q->turns;
    for (q->turns = first; q->turns < due; q->turns++)
        if (!is_cut_off(q, q->turns % n)) dlab_quota_read(q, q->turns % n, now);
    return (uint64_t)(due - first);
}

uint64_t dlab_quota_exchange(dlab_quota *q, int64_t now)
{
    if (q->p->coordination != DLAB_QUOTA_GOSSIP) return 0;
    const int64_t n = q->p->nodes;
    const int64_t due = (int64_t)(dlab_seconds(now) / q->p->gossip_interval * (double)n + q->phase);
    return due == q->turns ? 0 : take_turns(q, due, now);
}

static dlab_quota_decision by_gossip(dlab_quota *q, int64_t node, int64_t now)
{
    const uint64_t exchanges = dlab_quota_exchange(q, now);
    const int64_t wait = ask(q, &q->nodes[node], now);
    if (wait >= 0 && !is_cut_off(q, node)) {
        if (dlab_quota_has_policy(q->p)) dlab_quota_report(q, now);
        else dlab_limiter_charge(&q->whole, now);
    }
    return (dlab_quota_decision){ .wait = wait, .work = exchanges };
}

static dlab_quota_decision without_store(const dlab_quota *q)
{
    return (dlab_quota_decision){ .wait = q->fail_open ? 0 : -1, .unchecked = q->fail_open };
}

static dlab_quota_decision by_lease(dlab_quota *q, int64_t node, int64_t now)
{
    lease *l = &q->leases[node];
    const dlab_quota_params *p = q->p;
    dlab_quota_decision d = { .wait = -1 };
    if (now >= l->expires) l->tokens = 0;
    if (l->tokens == 0 && now >= l->ask_again) {
        if (is_cut_off(q, node)) return without_store(q);
        while (l->tokens < p->lease_tokens && ask(q, &q->whole, now) >= 0) l->tokens++;
        l->arrives = now + dlab_ns(p->central_rtt);
        l->expires = l->arrives + dlab_ns(p->lease);
        const double batch = fmin((double)p->lease_tokens, depth(&p->limit));
        if (l->tokens < p->lease_tokens) l->ask_again = now + dlab_ns((batch - 1) / p->limit.rate_limit);
        d.asked = true;
        d.work = (uint64_t)l->tokens;
    }
    if (l->tokens == 0) return d;
    l->tokens--;
    d.wait = l->arrives > now ? l->arrives - now : 0;
    return d;
}

dlab_quota_decision dlab_quota_admit(dlab_quota *q, int64_t node, int64_t now)
{
    switch (q->p->coordination) {
    case DLAB_QUOTA_GOSSIP: return by_gossip(q, node, now);
    case DLAB_QUOTA_LEASED: return by_lease(q, node, now);
    case DLAB_QUOTA_CENTRAL: {
        if (is_cut_off(q, node)) return without_store(q);
        const int64_t wait = ask(q, &q->whole, now);
        return (dlab_quota_decision){ .wait = wait < 0 ? -1 : wait + dlab_ns(q->p->central_rtt),
                                      .asked = true };
    }
    default: return (dlab_quota_decision){ .wait = ask(q, &q->nodes[node], now) };
    }
}

void dlab_quota_forget(dlab_quota *q, int64_t node, int64_t now)
{
    dlab_limiter *l = node == q->p->nodes ? &q->whole : q->nodes != NULL ? &q->nodes[node] : NULL;
    if (q->leases != NULL && node < q->p->nodes) q->leases[node] = (lease){ 0 };
    if (l == NULL) return;
    if (dlab_policy_is_set(l->policy)) dlab_quota_restart_policy(q, l->policy, now);
    l->since = l->oldest = 0;
    l->used = l->previous = 0;
    if (l->log != NULL) memset(l->log, 0, (size_t)l->quota * sizeof *l->log);
}

int64_t dlab_quota_left(const dlab_quota *q, int64_t node, int64_t now)
{
    if (node == q->p->nodes) return dlab_limiter_left(&q->whole, now);
    if (q->leases != NULL) return now < q->leases[node].expires ? q->leases[node].tokens : 0;
    return q->nodes != NULL ? dlab_limiter_left(&q->nodes[node], now) : 0;
}

dlab_envelope dlab_quota_envelope(const dlab_quota_params *p)
{
    const dlab_rate_limit rule = dlab_quota_node_rule(p);
    const double limiters = dlab_quota_has_store(p) ? 1 : (double)p->nodes;
    dlab_envelope e = { limiters * depth(&rule), limiters * rule.rate_limit };
    if (dlab_rate_limit_quota(&rule) > 0) e.rate = e.burst / dlab_seconds(dlab_ns(rule.rate_window));
    if (rule.limiter == DLAB_LIMITER_NONE) e.burst = INFINITY;
    if (rule.limiter == DLAB_LIMITER_FIXED_WINDOW) e.burst *= 2;
    if (rule.limiter == DLAB_LIMITER_SLIDING_WINDOW) e.burst += limiters; /* it rounds down */
    if (p->coordination == DLAB_QUOTA_LEASED) e.burst += (double)(p->nodes * (p->lease_tokens - 1));
    return e;
}

double dlab_capped_poisson(int64_t most, double mean)
{
    return mean * dlab_poisson_cdf(most - 1, mean) + (double)most * dlab_poisson_tail(most, mean);
}

static bool is_whole(double x) { return fabs(x - round(x)) < 1e-9; }

/* A token bucket's deficit is the work in an M/D/1/K queue, and a sliding log is M/D/c/c. Both start empty,
 * so their steady states hold only after a warm-up. Under overload they admit in a periodic pattern that no
 * warm-up removes, so the measured time must also span many tokens or windows. A fixed window admits the
 * smaller of a Poisson count and its quota. */
double dlab_quota_admitted(const dlab_rate_limit *rule, double arrival_rate, double from, double to)
{
    const int64_t quota = dlab_rate_limit_quota(rule);
    const double window = rule->rate_window, mean = arrival_rate * window, burst = rule->rate_burst;
    if (rule->limiter == DLAB_LIMITER_NONE || arrival_rate == 0) return arrival_rate;
    switch (rule->limiter) {
    case DLAB_LIMITER_SLIDING_WINDOW: return NAN;
    case DLAB_LIMITER_SLIDING_LOG:
        if (mean > (double)quota && to - from < MANY_CYCLES * window) return NAN;
        return from < (double)quota * window ? NAN : arrival_rate * (1 - dlab_erlang_b(quota, mean));
    case DLAB_LIMITER_FIXED_WINDOW:
        if (!is_whole(from / window) || !is_whole(to / window)) return NAN;
        return dlab_capped_poisson(quota, mean) / window;
    default: {
        const double settles =
            fmin(2 * burst / fabs(arrival_rate - rule->rate_limit), burst * burst / rule->rate_limit);
        if (!is_whole(burst) || from < settles) return NAN;
        if (arrival_rate > rule->rate_limit && (to - from) * rule->rate_limit < MANY_CYCLES) return NAN;
        return arrival_rate *
               (1 - dlab_token_bucket_loss(arrival_rate, rule->rate_limit, (int64_t)round(burst)));
    }
    }
}
