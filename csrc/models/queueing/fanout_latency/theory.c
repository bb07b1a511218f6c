/* Closed forms for requests to idle servers, and the few that are known for servers with queues.
 *
 * A call is still without a reply at time x if the call itself takes longer than x and its copy, sent at d,
 * longer than x - d. Given the common latency C this happens independently for each call, with a probability
 * q that only depends on whether C is above x, and above x - d. A request that waits for k of n replies is
 * unfinished if more than n - k calls are without one: a binomial tail for each case (David and Nagaraja,
 * Order Statistics, section 2.1). Replicas of another speed add thresholds of their own. Means are integrals
 * of these tails.
 *
 * With queues and without copies, each server is an M/G/1 queue (Pollaczek and Khinchine). Two exponential
 * servers that share their arrivals have a mean of (12 - load) / 8 times that of one (Flatto and Hahn, SIAM
 * J. Appl. Math. 44, 1984; Nelson and Tantawi, 1988). */
#include "models/queueing/fanout_latency/fanout_latency.h"

#include <math.h>
#include <stdlib.h>

#include <distlab/closed_forms.h>
#include <distlab/numerics.h>

static const double tolerance = 1e-11;
enum { OFFSETS = 4, SPEEDS = 4, SAMPLES_MAX = 1000000, FORMS = sizeof(dlab_fanout_theory) / sizeof(double) };

/* The slowdown factors of the servers of a call and of its copy, and the probability of this pair. */
typedef struct speeds {
    double probability, first, second;
} speeds;

typedef struct call_theory {
    const dlab_distribution *service;
    const dlab_pool *pool;
    /* after: when the copy is sent; INFINITY if it is never sent or never served */
    double work, after, cancel_delay;
    double waiting; /* P(a request still waits when copies are sent), for a call without a reply by then */
    double correlation, common_share;
    speeds speeds[SPEEDS]; /* of a random replica and another one; without slow replicas there is one case */
    int speed_count;
    double slow_factor;   /* 1 where no replica is slow */
    int64_t calls, spare; /* spare: replies that may be missing */
    double *cuts;         /* where an integrand may bend or jump, in order */
    size_t cut_count;
    bool steps; /* the integrand is a step function */
    dlab_ctx *ctx;
} call_theory;

typedef double tail_function(const call_theory *l, double x);

/* P(X > x) of one call to an idle server of normal speed. */
static double exceeds(const call_theory *l, double x)
{
    return dlab_distribution_tail(l->service, l->pool, x - l->work);
}

/* P(the call > x). */
static double exceeds_alone(const call_theory *l, double x)
{
    double sum = 0;
    for (int i = 0; i < l->speed_count; i++)
        sum += l->speeds[i].probability * exceeds(l, x / l->speeds[i].first);
    return sum;
}

/* P(the call > x and its copy > y). */
static double both_exceed(const call_theory *l, double x, double y)
{
    double sum = 0;
    for (int i = 0; i < l->speed_count; i++) {
        const double a = x / l->speeds[i].first, b = y / l->speeds[i].second;
        sum += l->speeds[i].probability * (l->correlation * exceeds(l, fmax(a, b)) +
                                           (1 - l->correlation) * exceeds(l, a) * exceeds(l, b));
    }
    return sum;
}

/* P(a call > x) in a request that still waits when copies are sent. */
static double copied_tail(const call_theory *l, double x)
{
    return isinf(l->after) ? exceeds_alone(l, x) : both_exceed(l, x, x - l->after);
}

/* The same in any request: one that has enough replies by then sends no copies. */
static double call_tail(const call_theory *l, double x)
{
    return l->waiting == 1 ? copied_tail(l, x)
                           : l->waiting * copied_tail(l, x) + (1 - l->waiting) * exceeds_alone(l, x);
}

/* P(more than `spare` of the calls are without a reply), if each is with probability q. */
static double too_many(const call_theory *l, double q)
{
    return l->spare == 0 ? -expm1((double)l->calls * log1p(-q)) : dlab_binomial_tail(l->spare, l->calls, q);
}

/* Cases of the common latency C at time x. Thresholds divide its range into intervals; each has a
 * probability, and a probability q that a call has no reply. */
enum { CASES = 2 * SPEEDS + 1 };
typedef struct cases {
    double probability[CASES], q[CASES];
} cases;

/* P(a call to a server of this speed > x), if C is above `common`. */
static double exceeds_given(const call_theory *l, double x, double speed, double common)
{
    const double s = l->common_share, limit = x / speed;
    return (limit <= common ? s : 0) + (1 - s) * exceeds(l, limit);
}

static int by_size(const void *a, const void *b)
{
    const double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static cases cases_at(const call_theory *l, double x)
{
    const bool copied = !isinf(l->after);
    double from[CASES] = { -INFINITY };
    int count = 1;
    cases c = { { 0 }, { 0 } };
    for (int i = 0; i < l->speed_count; i++) {
        from[count++] = x / l->speeds[i].first;
        if (copied) from[count++] = (x - l->after) / l->speeds[i].second;
    }
    qsort(from, (size_t)count, sizeof *from, by_size);
    for (int k = 0; k < count; k++) {
        const double above = k == 0 ? 1 : exceeds(l, from[k]);
        c.probability[k] = above - (k + 1 < count ? exceeds(l, from[k + 1]) : 0);
        for (int i = 0; i < l->speed_count && c.probability[k] > 0; i++) {
            const speeds *const v = &l->speeds[i];
            const double own = exceeds_given(l, x, v->first, from[k]);
            const double other = copied ? exceeds_given(l, x - l->after, v->second, from[k]) : 1;
            c.q[k] += v->probability * own * other;
        }
    }
    return c;
}

static double request_tail(const call_theory *l, double x)
{
    if (l->common_share == 0) return too_many(l, copied_tail(l, x));
    const cases c = cases_at(l, x);
    double sum = 0;
    for (int i = 0; i < CASES; i++)
        if (c.probability[i] > 0) sum += c.probability[i] * too_many(l, c.q[i]);
    return sum;
}

/* Expected replies at time x, at most those waited for: E[min(k, N)] = n p P(N' <= k - 2) + k P(N >= k),
 * where N' has one call less. */
static double replies(const call_theory *l, double x)
{
    const double n = (double)l->calls, k = n - (double)l->spare;
    const cases c = cases_at(l, x);
    double sum = 0;
    for (int i = 0; i < CASES; i++) {
        const double p = 1 - c.q[i];
        const double few = k >= 2 ? n * p * dlab_binomial_cdf((int64_t)k - 2, l->calls - 1, p) : 0;
        if (c.probability[i] > 0)
            sum += c.probability[i] * (few + k * dlab_binomial_tail((int64_t)k - 1, l->calls, p));
    }
    return sum;
}

/* The least x that at most 1 - p of the values exceed. The bisection stops at adjacent doubles, which
 * DLAB_BISECT does not. */
static double quantile(const call_theory *l, tail_function *tail, double p)
{
    enum { HALVINGS = 200 };
    double low = dlab_distribution_quantile(l->service, l->pool, 0) + l->work;
    double high = fmax(dlab_distribution_quantile(l->service, l->pool, p) + l->work, 1e-9);
    if (tail(l, low) <= 1 - p) return low;
    while (tail(l, high) > 1 - p && high < 1e300) {
        low = high;
        high *= 2;
    }
    /* Not DLAB_BISECT: this stops when the bounds are adjacent numbers. */
    for (int i = 0; i < HALVINGS; i++) {
        const double middle = low + 0.5 * (high - low);
        if (!(middle > low && middle < high)) break;
        if (tail(l, middle) <= 1 - p) high = middle;
        else low = middle;
    }
    return high;
}

typedef struct integrand {
    const call_theory *l;
    tail_function *f;
} integrand;

static double value_at(double x, void *data)
{
    const integrand *const i = data;
    return i->f(i->l, x);
}

/* The relative tolerance for a piece of at most this size that is added to `sum`. */
static double piece_tolerance(double sum, double piece)
{
    return fmin(fmax(tolerance * sum / piece, tolerance), 0.01);
}

/* The integral of a tail. A tail never rises, so its value at the left edge bounds a piece, and small pieces
 * need less precision. */
static double integral(const call_theory *l, tail_function *f)
{
    integrand i = { l, f };
    double sum = 0, low = 0;
    for (size_t k = 0; k < l->cut_count; k++) {
        const double high = l->cuts[k];
        if (!(high > low)) continue;
        if (dlab_step(l->ctx, l->steps ? 1 : 20)) return NAN;
        if (l->steps) sum += (high - low) * f(l, low + 0.5 * (high - low));
        else
            sum +=
                dlab_integrate(value_at, &i, low, high, piece_tolerance(sum, (high - low) * f(l, low)), NULL);
        low = high;
    }
    return l->steps ? sum
                    : sum + dlab_integrate(value_at, &i, low, INFINITY, piece_tolerance(sum, low * f(l, low)),
                                           NULL);
}

/* Tails of the time in service of the call and of its copy, when the first reply cancels the other. */
static double first_served(const call_theory *l, double x)
{
    return both_exceed(l, x, x - l->cancel_delay - l->after);
}
static double copy_served(const call_theory *l, double x)
{
    return both_exceed(l, l->after + fmax(0, x - l->cancel_delay), x);
}
static double copy_served_to_the_end(const call_theory *l, double x) { return both_exceed(l, l->after, x); }

static void add_cuts_of(call_theory *l, double x)
{
    const double after = isinf(l->after) ? 0 : l->after;
    const double offsets[OFFSETS] = { 0, after, after + l->cancel_delay, l->cancel_delay - after };
    for (int i = 0; i < (after > 0 ? OFFSETS : 1); i++)
        if (x + offsets[i] > 0 && !isinf(x)) l->cuts[l->cut_count++] = x + offsets[i];
}

static void add_cuts(call_theory *l, double x)
{
    add_cuts_of(l, x);
    if (l->slow_factor > 1) add_cuts_of(l, l->slow_factor * x);
}

/* Add the cuts of a distribution that is not a mixture: its jumps, or some quantiles. While l->cuts is NULL,
 * only return their number. */
static size_t cut_part(call_theory *l, const dlab_distribution *d, double shift)
{
    static const double levels[] = { 0,    0.001, 0.05, 0.3,  0.7,   0.95,  0.99, 0.999,
                                     1e-4, 1e-5,  1e-6, 1e-8, 1e-10, 1e-12, 1 };
    const size_t count = sizeof levels / sizeof levels[0];
    const bool jumps = d->kind == DLAB_DIST_CONSTANT || d->kind == DLAB_DIST_BIMODAL;
    if (!jumps && d->kind != DLAB_DIST_EMPIRICAL) l->steps = false;
    if (l->cuts == NULL) return jumps ? 2 : d->kind == DLAB_DIST_EMPIRICAL ? d->count : count;
    const double *const samples =
        d->kind == DLAB_DIST_EMPIRICAL ? (const double *)l->pool->tables[d->table].rows + d->first : NULL;
    for (uint32_t i = 0; samples != NULL && i < d->count; i++) add_cuts(l, samples[i] + d->shift + shift);
    for (size_t i = 0; samples == NULL && i < (jumps ? 2 : count); i++) {
        const double level = i >= 8 && i < count - 1 ? 1 - levels[i] : levels[i];
        add_cuts(l, dlab_distribution_quantile(d, l->pool, jumps ? (double)i : level) + shift);
    }
    return 0;
}

static size_t cut_parts(call_theory *l)
{
    const dlab_distribution *const d = l->service;
    if (d->kind != DLAB_DIST_MIXTURE) return cut_part(l, d, l->work);
    const dlab_part *const parts = (const dlab_part *)l->pool->tables[d->table].rows + d->first;
    size_t count = 0;
    for (uint32_t i = 0; i < d->count; i++) count += cut_part(l, &parts[i].distribution, d->shift + l->work);
    return count;
}

static int make_cuts(call_theory *l)
{
    l->steps = true;
    const size_t count = cut_parts(l);
    if (count > SAMPLES_MAX) return DLAB_OK; /* too many samples: the means stay NaN */
    l->cuts = dlab_alloc(l->ctx, 2 * OFFSETS * (count + 1), sizeof *l->cuts);
    if (l->cuts == NULL) return l->ctx->err.code;
    (void)cut_parts(l);
    if (!isinf(l->after)) add_cuts(l, l->after);
    qsort(l->cuts, l->cut_count, sizeof *l->cuts, by_size);
    return DLAB_OK;
}

static void fill_quantiles(const call_theory *l, dlab_fanout_theory *out)
{
    out->latency_p50 = quantile(l, request_tail, 0.5);
    out->latency_p90 = quantile(l, request_tail, 0.9);
    out->latency_p95 = quantile(l, request_tail, 0.95);
    out->latency_p99 = quantile(l, request_tail, 0.99);
    out->latency_p999 = quantile(l, request_tail, 0.999);
    if (isnan(l->waiting)) return;
    out->call_latency_p50 = quantile(l, call_tail, 0.5);
    out->call_latency_p99 = quantile(l, call_tail, 0.99);
    out->call_latency_p999 = quantile(l, call_tail, 0.999);
}

/* The mean slowdown factor of a random replica. */
static double slowness(const call_theory *l)
{
    double sum = 0;
    for (int i = 0; i < l->speed_count; i++) sum += l->speeds[i].probability * l->speeds[i].first;
    return sum;
}

/* Mean server time of a call, including its copy if that is served. */
static double mean_server_time(const call_theory *l, const dlab_fanout_params *p)
{
    const double mean = slowness(l) * (dlab_distribution_mean(l->service, l->pool) + l->work);
    if (isinf(l->after)) return mean;
    if (p->cancel != DLAB_CANCEL_REPLY) return mean + l->waiting * integral(l, copy_served_to_the_end);
    return l->waiting * (integral(l, first_served) + integral(l, copy_served)) + (1 - l->waiting) * mean;
}

static int expect_idle(call_theory *l, const dlab_fanout_params *p, dlab_fanout_theory *out)
{
    const double slow_after = dlab_distribution_quantile(l->service, l->pool, 1 - p->slow_share) + l->work;
    const double n = (double)l->calls;
    fill_quantiles(l, out);
    /* just past a possible jump */
    out->slow = isinf(slow_after) ? 0 : request_tail(l, slow_after * (1 + 1e-15));
    out->success_ratio = isinf(p->deadline) ? 1 : 1 - request_tail(l, p->deadline);
    out->completeness = isinf(p->deadline) ? 1 - (double)l->spare / n : replies(l, p->deadline) / n;
    out->busy = 0;
    if (make_cuts(l) || l->cuts == NULL) return l->ctx->err.code;
    out->latency_mean = integral(l, request_tail);
    if (isnan(l->waiting)) return l->ctx->err.code;
    out->call_latency_mean = integral(l, call_tail);
    out->server_time = mean_server_time(l, p);
    if (l->spare == 0 && out->latency_mean > 0)
        out->straggling = fmax(0, 1 - out->call_latency_mean / out->latency_mean);
    return l->ctx->err.code;
}

/* Without copies each server is an M/G/1 queue, whatever the others do. */
static void expect_queues(const call_theory *l, const dlab_fanout_params *p, dlab_fanout_theory *out)
{
    const double mean = dlab_distribution_mean(l->service, l->pool) + l->work;
    const dlab_law service = { mean, dlab_distribution_variance(l->service, l->pool) / (mean * mean) };
    const double rate = p->utilisation / mean;
    const bool exponential = l->service->kind == DLAB_DIST_EXPONENTIAL && l->service->shift + l->work == 0;
    out->server_time = slowness(l) * mean;
    if (isinf(p->deadline)) {
        out->success_ratio = 1;
        out->completeness = 1 - (double)l->spare / (double)l->calls;
    }
    if (!(l->slow_factor * p->utilisation < 1)) return; /* the queues of slow replicas keep growing */
    out->busy = slowness(l) * p->utilisation;
    out->call_latency_mean = 0;
    for (int i = 0; i < l->speed_count; i++) {
        const dlab_law own = { l->speeds[i].first * mean, service.scv };
        out->call_latency_mean += l->speeds[i].probability * dlab_mg1(rate, own).latency;
    }
    if (l->calls == 1) out->latency_mean = out->call_latency_mean;
    if (!exponential || l->slow_factor > 1) return;
    out->call_latency_p50 = dlab_mmc_latency_quantile(rate, 1 / mean, 1, 0.5);
    out->call_latency_p99 = dlab_mmc_latency_quantile(rate, 1 / mean, 1, 0.99);
    out->call_latency_p999 = dlab_mmc_latency_quantile(rate, 1 / mean, 1, 0.999);
    if (l->calls == 1) {
        out->latency_p50 = out->call_latency_p50;
        out->latency_p99 = out->call_latency_p99;
        out->latency_p999 = out->call_latency_p999;
    } else if (l->calls == 2 && l->spare == 0 && p->replicas == 1 && p->correlation == 0) {
        out->latency_mean = (12 - p->utilisation) / 8 * out->call_latency_mean;
    }
}

/* Is the budget practically never used up? Tokens are then a random walk that drifts upwards, and it reaches
 * the bottom with this probability (Brownian approximation). */
static bool budget_suffices(const dlab_fanout_params *p, double copies)
{
    if (p->hedge_budget >= 1) return true;
    return p->correlation == 0 && 2 * (p->hedge_budget - copies) * dlab_fanout_budget(p) > 20 * copies;
}

/* P(the request still waits when copies are sent), for a call without a reply: too few of the other calls
 * have one. NaN if calls are correlated. */
static double still_waiting(const call_theory *l, double copies)
{
    if (l->spare == 0 || copies == 0) return 1;
    return l->correlation > 0 ? NAN : dlab_binomial_cdf(l->calls - l->spare - 1, l->calls - 1, 1 - copies);
}

/* The replicas of a call and of its copy are two different ones, chosen at random. */
static void set_speeds(call_theory *l, const dlab_fanout_params *p)
{
    const double n = (double)p->replicas, slow = (double)p->slow_replicas, usual = n - slow;
    l->slow_factor = slow > 0 ? p->slow_factor : 1;
    l->speed_count = 1;
    l->speeds[0] = (speeds){ 1, l->slow_factor, l->slow_factor };
    if (slow == 0 || usual == 0) return;
    const double pairs = n * (n - 1), f = l->slow_factor;
    const speeds all[SPEEDS] = { { slow * (slow - 1) / pairs, f, f },
                                 { slow * usual / pairs, f, 1 },
                                 { usual * slow / pairs, 1, f },
                                 { usual * (usual - 1) / pairs, 1, 1 } };
    l->speed_count = SPEEDS;
    for (int i = 0; i < SPEEDS; i++) l->speeds[i] = all[i];
}

static call_theory theory_of(const dlab_fanout_params *p, const dlab_pool *pool)
{
    call_theory l = { .service = &p->service,
                      .pool = pool,
                      .work = p->work / (double)p->fanout,
                      .after = INFINITY,
                      .waiting = 1,
                      .cancel_delay = p->cancel_delay,
                      .correlation = p->correlation,
                      .common_share = sqrt(p->correlation),
                      .calls = p->fanout,
                      .spare = p->wait_for > 0 ? p->fanout - p->wait_for : 0 };
    set_speeds(&l, p);
    return l;
}

double dlab_fanout_call_quantile(const dlab_fanout_params *p, const dlab_pool *pool, double q)
{
    const call_theory l = theory_of(p, pool);
    const double usual = dlab_distribution_quantile(l.service, pool, q) + l.work;
    if (l.slow_factor == 1 || q == 0 || isinf(usual)) return usual;
    return q == 1 ? l.slow_factor * usual : quantile(&l, call_tail, q);
}

double dlab_fanout_copies(const dlab_fanout_params *p, const dlab_pool *pool)
{
    const call_theory l = theory_of(p, pool);
    const double after =
        isinf(p->hedge_quantile) ? p->hedge_after : dlab_fanout_call_quantile(p, pool, p->hedge_quantile);
    const double late = isinf(after) ? 0 : exceeds_alone(&l, after), waiting = still_waiting(&l, late);
    return isnan(waiting) ? late : waiting * late;
}

int dlab_fanout_expect(const dlab_fanout_params *p, dlab_fanout_theory *out, dlab_ctx *ctx)
{
    call_theory l = theory_of(p, ctx->pool);
    l.ctx = ctx;
    l.after = isinf(p->hedge_quantile) ? p->hedge_after
                                       : dlab_fanout_call_quantile(p, ctx->pool, p->hedge_quantile);
    for (int i = 0; i < FORMS; i++) ((double *)out)[i] = NAN;
    if (!dlab_assume(ctx, p->faults.count == 0 || p->utilisation == 0, NULL, "no faults")) return DLAB_OK;
    const double copies = isinf(l.after) ? 0 : exceeds_alone(&l, l.after);
    l.waiting = still_waiting(&l, copies);
    /* With queues, a call can be late although its service never is. */
    if (!dlab_assume(ctx, isinf(l.after) || p->utilisation == 0, NULL,
                     "that copies are sent to idle servers only: utilisation = 0") ||
        !dlab_assume(ctx, copies == 0 || budget_suffices(p, copies), NULL,
                     "a hedge_budget that is never used up"))
        return DLAB_OK;
    dlab_assume(ctx, !isnan(l.waiting), "call_latency server_time straggling extra_load",
                "correlation = 0 where a request hedges and does not wait for all replies");
    if (p->utilisation > 0) {
        dlab_explain_nan(ctx, "call_latency_mean busy", "that slow replicas keep up with their load");
        dlab_explain_nan(ctx, "call_latency",
                         "with queues exponential service without extra work or slow replicas");
        dlab_explain_nan(ctx, "latency",
                         "with queues fanout = 1 (quantiles: only p50, p99 and p999, of exponential "
                         "service), or for the mean two exponential servers");
        dlab_explain_nan(ctx, NULL, "idle servers: utilisation = 0");
    }
    dlab_assume(ctx, l.spare == 0, "straggling", "that a request waits for all replies");
    dlab_explain_nan(ctx, NULL, "calls that take time, with a distribution of at most a million samples");
    out->extra_load = l.waiting * copies;
    /* A tied copy that comes after the cancellation is never served. */
    if (copies == 0 || (p->cancel == DLAB_CANCEL_START && l.after >= l.cancel_delay)) l.after = INFINITY;
    if (p->utilisation == 0) return expect_idle(&l, p, out);
    expect_queues(&l, p, out);
    return DLAB_OK;
}
