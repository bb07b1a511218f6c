/* Limiters start full. Under steady load, estimate how far that moves the measured admitted rate from the
 * rate of the long run, and warn if it is noticeable. A run without a warm-up asks to see the start, and gets
 * no warning. The estimate ignores faults, and treats nodes that gossip as one limiter. */
#include <distlab/closed_forms.h>
#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/services/rate_limiter/internal.h"

static const double NOTICEABLE = 0.02, NEGLIGIBLE = 0.005; /* shares of the admitted rate */

/* Requests per second: those admitted in the long run, and how many more in the measured time. */
typedef struct admissions {
    double steady, extra;
} admissions;

typedef struct measurement {
    double from, length; /* s */
    double scv;          /* of the time between two requests */
} measurement;

/* The mean of max(0, X - t), where X is a constant plus an exponential time. */
static double time_beyond(double mean, double deviation, double t)
{
    return t <= mean - deviation ? mean - t : deviation * dlab_exp((mean - t) / deviation - 1);
}

/* The tokens are taken as a Brownian motion between 0 and rate_burst, with this variance per second. Its
 * rejections reach their steady rate after a random delay. The mean of that delay is exact, and its deviation
 * joins the limits for no drift and for a strong drift. The nodes take their `stock` of tokens at once. */
static admissions of_bucket(const dlab_rate_limit *rule, double rate, double variance, double stock,
                            measurement m)
{
    const double burst = fmax(rule->rate_burst - stock, 1), excess = rate - rule->rate_limit;
    const double drift = fmax(fabs(excess) * burst / variance, 1e-3), tail = dlab_exp(-2 * drift);
    const double rejected = fmin(rate, fmax(excess, 0) + variance / burst * drift * tail / (1 - tail));
    const double scale = burst * burst / variance;
    const double mean = scale * ((1 + tail) / (1 - tail) - 1 / drift) / drift;
    const double deviation = scale / sqrt(22.5 + drift * drift * drift);
    const double delay =
        time_beyond(mean, deviation, m.from) - time_beyond(mean, deviation, m.from + m.length);
    return (admissions){ rate - rejected, rejected * delay / m.length };
}

/* A window admits all requests until its quota is used up. A fixed window repeats this for ever, and a
 * sliding one goes on evenly. An overloaded log repeats it until the waits for the next request have
 * blurred the pattern. */
static double admitted_until(const dlab_rate_limit *rule, double rate, double steady, double t)
{
    const int64_t quota = dlab_rate_limit_quota(rule);
    const double window = rule->rate_window, first = dlab_capped_poisson(quota, rate * fmin(t, window));
    if (t <= window) return first;
    if (rule->limiter == DLAB_LIMITER_FIXED_WINDOW)
        return first * floor(t / window) +
               dlab_capped_poisson(quota, rate * (t - window * floor(t / window)));
    if (rule->limiter == DLAB_LIMITER_SLIDING_WINDOW || rate * window <= (double)quota)
        return first + steady * (t - window);
    const double period = (double)quota / steady, cycles = floor(t / period), phase = t - cycles * period;
    const double blur = 2 * M_PI * (1 - window / period), pattern = dlab_exp(-cycles * blur * blur / 2);
    const double lead = dlab_capped_poisson(quota, rate * phase) - steady * phase;
    const double mean_lead = (double)quota / 2 * (1 - (double)(quota + 1) / (rate * period));
    return steady * t + pattern * lead + (1 - pattern) * mean_lead;
}

/* A log is Erlang's loss system. Requests are taken as a Poisson process. The nodes take a `stock` of
 * tokens at the start, which the rest of the first window then lacks. */
static admissions of_window(const dlab_rate_limit *rule, double rate, double stock, measurement m)
{
    const int64_t quota = dlab_rate_limit_quota(rule);
    const double offered = rate * rule->rate_window;
    /* Erlang B is NaN for a quota so large that all windows agree. */
    const double loss = rule->limiter == DLAB_LIMITER_FIXED_WINDOW ? NAN : dlab_erlang_b(quota, offered);
    const double steady =
        isnan(loss) ? dlab_capped_poisson(quota, offered) / rule->rate_window : rate * (1 - loss);
    const double count =
        admitted_until(rule, rate, steady, m.from + m.length) - admitted_until(rule, rate, steady, m.from);
    const double early = rate * m.from, late = fmin(offered, rate * (m.from + m.length));
    const double lacking =
        stock == 0 || early >= late
            ? 0
            : dlab_capped_poisson(quota, late) - dlab_capped_poisson(quota, early) -
                  (dlab_capped_poisson(quota, late + stock) - dlab_capped_poisson(quota, early + stock));
    return (admissions){ steady, (count - lacking) / m.length - steady };
}

/* The tokens that a request takes on average: more than one if leases expire with tokens left. */
static double tokens_per_request(const params *p, double rate)
{
    const dlab_quota_params *q = &p->quota;
    if (q->coordination != DLAB_QUOTA_LEASED) return 1;
    const double even = (1 - p->pinned_share) / (double)q->nodes, first = even + p->pinned_share;
    const double batch = (double)q->lease_tokens, requests = rate * (q->lease + q->central_rtt);
    return first * batch / (1 + dlab_capped_poisson(q->lease_tokens - 1, first * requests)) +
           (1 - first) * batch / (1 + dlab_capped_poisson(q->lease_tokens - 1, even * requests));
}

/* The tokens that nodes hold on average, if they lease this many a second. */
static double leased_stock(const dlab_quota_params *q, double rate)
{
    if (q->coordination != DLAB_QUOTA_LEASED) return 0;
    return fmin((double)(q->nodes * (q->lease_tokens - 1)), rate * q->lease) / 2;
}

/* One limiter, which gets this share of the requests at random. */
static admissions of_limiter(const params *p, double share, measurement m)
{
    if (share <= 0) return (admissions){ 0 };
    const dlab_rate_limit rule = dlab_quota_node_rule(&p->quota);
    const double cost = tokens_per_request(p, share * p->arrival_rate), rate = cost * share * p->arrival_rate;
    const double variance = rate * fmax(1 + share * (m.scv - 1), 1e-6);
    const double stock = leased_stock(&p->quota, fmin(rate, rule.rate_limit));
    const admissions tokens = dlab_rate_limit_quota(&rule) > 0 ? of_window(&rule, rate, stock, m)
                                                               : of_bucket(&rule, rate, variance, stock, m);
    return (admissions){ tokens.steady / cost, tokens.extra / cost };
}

/* How many ranks from this one on have nearly equal shares. Taking them together keeps the sum short. */
static int64_t similar_ranks(const dlab_zipf *ranks, int64_t first)
{
    const int64_t left = ranks->n - first, wanted = 1 + first / 4;
    return left < wanted || (first > 0 && ranks->s == 0) ? left : wanted;
}

/* The extra admissions of all limiters, as a share of those in the long run. */
static double start_bias(const params *p, measurement m)
{
    const bool apart = p->quota.coordination == DLAB_QUOTA_LOCAL || p->quota.coordination == DLAB_QUOTA_SPLIT;
    dlab_zipf nodes, tenants;
    dlab_error err = { 0 };
    if (dlab_zipf_init(&nodes, apart ? p->quota.nodes : 1, p->node_zipf, &err) ||
        dlab_zipf_init(&tenants, limit_count(p), p->tenant_zipf, &err))
        return 0;
    const double top_node = (1 - p->pinned_share) * dlab_zipf_share(&nodes, 0);
    const double top_tenant = dlab_zipf_share(&tenants, 0);
    admissions sum = { 0 };
    for (int64_t i = 0; i < nodes.n; i += similar_ranks(&nodes, i)) {
        const double node_count = (double)similar_ranks(&nodes, i), pinned = i == 0 ? p->pinned_share : 0;
        const double node = top_node * dlab_pow((double)i + (node_count + 1) / 2, -nodes.s) + pinned;
        for (int64_t k = 0; k < tenants.n; k += similar_ranks(&tenants, k)) {
            const double tenant_count = (double)similar_ranks(&tenants, k);
            const double tenant = top_tenant * dlab_pow((double)k + (tenant_count + 1) / 2, -tenants.s);
            const admissions one = of_limiter(p, node * tenant, m);
            sum.steady += node_count * tenant_count * one.steady;
            sum.extra += node_count * tenant_count * one.extra;
        }
    }
    return sum.steady > 0 ? sum.extra / sum.steady : 0;
}

/* The time after which the tokens of the full bucket no longer show. */
static double time_to_drain(const params *p, measurement m)
{
    while (start_bias(p, m) > NEGLIGIBLE) m.from *= 1.25;
    return m.from;
}

static bool has_too_few_windows(const params *p, measurement m)
{
    return m.length < p->quota.limit.rate_window / NOTICEABLE && fabs(start_bias(p, m)) > NOTICEABLE;
}

static void warn_of_full_bucket(const params *p, measurement m, dlab_warnings *to)
{
    if (!(start_bias(p, m) > NOTICEABLE)) return;
    const double warmup = ceil(1.5 * time_to_drain(p, m)); /* with a margin for the errors of the estimate */
    dlab_warn_about(
        to, DLAB_WARNING_UNSETTLED, "rate_burst",
        "the bucket starts full and its tokens outlast the warm-up, so admitted is higher than in the "
        "long run: raise warmup to %.0f s and duration to %.0f s",
        warmup, ceil(warmup + m.length));
}

static void warn_of_few_windows(const params *p, measurement m, dlab_warnings *to)
{
    const double window = p->quota.limit.rate_window, enough = 1 / NOTICEABLE; /* one window more or less */
    if (!has_too_few_windows(p, m)) return;
    const double bias = start_bias(p, m);
    const double skipped = fmax(2, ceil(m.from / window));
    const double measured =
        p->quota.limit.limiter == DLAB_LIMITER_SLIDING_LOG ? enough + 1 : 2 + ceil(m.length / window);
    dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "rate_window",
                    "the run is short against rate_window, so admitted is probably %s than in the "
                    "long run: set warmup to %.10g s and duration to %.10g s",
                    bias > 0 ? "higher" : "lower", skipped * window, (skipped + measured) * window);
}

/* The measurement of a run that is meant to show a steady state; one of length 0 for any other. */
static measurement steady_measurement(const params *p, const dlab_pool *pool)
{
    const dlab_workload *w = &p->workload;
    if (p->quota.limit.limiter == DLAB_LIMITER_NONE || dlab_quota_has_policy(&p->quota) ||
        dlab_ns(p->warmup) == 0 || !dlab_workload_is_steady(w))
        return (measurement){ .length = 0 };
    return (measurement){ p->warmup, p->duration - p->warmup, dlab_distribution_scv(&w->interarrival, pool) };
}

void dlab_rate_limiter_warn_of_start(const params *p, const dlab_pool *pool, dlab_warnings *to)
{
    const measurement m = steady_measurement(p, pool);
    if (m.length == 0) return;
    if (dlab_rate_limit_quota(&p->quota.limit) > 0) warn_of_few_windows(p, m, to);
    else warn_of_full_bucket(p, m, to);
}

dlab_time_scales dlab_rate_limiter_time_scales(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    const measurement m = steady_measurement(p, pool);
    if (m.length == 0) return (dlab_time_scales){ 0 };
    if (dlab_rate_limit_quota(&p->quota.limit) == 0)
        return (dlab_time_scales){ .start_up = start_bias(p, m) > NOTICEABLE ? time_to_drain(p, m) : 0 };
    /* The results must average over so many windows that one more or less does not matter. */
    const double window = p->quota.limit.rate_window;
    if (!has_too_few_windows(p, m)) return (dlab_time_scales){ 0 };
    return (dlab_time_scales){ .start_up = window, .cycle = m.from + window / NOTICEABLE };
}
