/* Closed forms for partial quorums, an independent check of run.c.
 *
 * Latencies are order statistics (David and Nagaraja, Order Statistics, section 2.1).
 *
 * Staleness, if the delay of a write to a replica is exponential with rate a. A read misses the
 * write if none of its r replicas has it when the read comes. Then none of them is among the w that
 * confirmed the write, which was therefore acknowledged at C, the w-th smallest of the n - r other
 * confirmations. The exponential distribution is memoryless, so each of the r replicas is
 * still without the write with probability exp(-a (C + t + R)), where R is the delay of the read to it:
 *
 *     P(stale) = exp(-r a t) E[exp(-r a C)] E[exp(-a (R_1 + .. + R_r))].
 *
 * If a read asks all replicas, the R of the last expectation are those of the r fastest replies. Given the
 * r-th fastest reply time x, the others are independent and below x, which leaves one integral. */
#include "models/quorum/probabilistic_staleness/probabilistic_staleness.h"

#include <math.h>

#include <distlab/numerics.h>

#include "engine/base/distribution_internal.h"

static const double tolerance = 1e-11;

/* A round trip in the time unit `scale`: either two exponential delays with these rates, or one distribution
 * for the whole trip, whose rate is known if it is exponential. */
typedef struct path {
    double there, back; /* rates; NAN: not exponential */
    const dlab_distribution *whole;
    const dlab_pool *pool;
    double share, scale;
} path;

static double rate_of(const dlab_distribution *d, double scale)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0 ? scale / d->p[0] : NAN;
}

static path path_of(const dlab_probabilistic_staleness_trip *v, const dlab_pool *pool)
{
    path out = { NAN, NAN, v->back == NULL ? v->there : NULL, pool, v->share, 1 };
    out.scale = dlab_distribution_mean(v->there, pool) +
                (v->back != NULL ? dlab_distribution_mean(v->back, pool) : 0);
    if (!(out.scale > 0 && out.scale < INFINITY)) out.scale = 1;
    out.there = rate_of(v->there, out.scale);
    if (v->back != NULL) out.back = rate_of(v->back, out.scale);
    return out;
}

static bool is_known(const path *v) { return v->whole != NULL || v->there + v->back > 0; }

/* P(A + B > x) for exponentials of these rates. */
static double sum_tail(double a, double b, double x)
{
    const double slow = fmin(a, b), fast = fmax(a, b);
    return exp(-slow * x) * (1 + slow * x * dlab_distribution_decay((fast - slow) * x));
}

/* P(the round trip takes longer than x). */
static double tail(const path *v, double x)
{
    if (v->whole != NULL) return dlab_distribution_tail(v->whole, v->pool, x * v->scale);
    return sum_tail(v->there, v->back, x);
}

/* --- Latencies --------------------------------------------------------------------------------- */

typedef struct target {
    const path *v;
    double left;
} target;

static double above_target(double x, void *data)
{
    const target *const y = data;
    return tail(y->v, x) - y->left;
}

/* The q-quantile, in seconds, of the k-th fastest of n round trips. */
static double latency_quantile(const path *v, int64_t k, int64_t n, double q)
{
    if (!is_known(v)) return NAN;
    const double single = dlab_beta_i_inverse((double)k, (double)(n - k + 1), q);
    if (v->whole != NULL) return dlab_distribution_quantile(v->whole, v->pool, single);
    target y = { v, 1 - single };
    double high = 1;
    while (tail(v, high) > y.left) high *= 2;
    return v->scale * dlab_root(above_target, &y, 0, high, 0);
}

/* --- Staleness --------------------------------------------------------------------------------- */

/* E[exp(-rate C)], C the k-th fastest of n round trips: the integral of P(C < x) over y = exp(-rate x). */
typedef struct confirmed {
    const path *v;
    int64_t k, n;
    double rate;
} confirmed;

static double is_confirmed(double y, void *data)
{
    const confirmed *const c = data;
    if (!(y > 0)) return 1;
    return dlab_binomial_tail(c->k - 1, c->n, 1 - tail(c->v, -log(y) / c->rate));
}

/* The integrand of E[exp(-a (R_1 + .. + R_r))] for the fastest r of n replies, where the r-th reply takes
 * x. */
typedef struct replies {
    const path *v;
    int64_t r, n;
    double a; /* rate of writes, in the time unit of v */
} replies;

static double slowest_reply(double x, void *data)
{
    const replies *const y = data;
    const path *const v = y->v;
    double density, below;
    if (v->whole != NULL) {
        const double rate = v->there + y->a * v->share;
        density = v->there * exp(-rate * x);
        below = v->there * x * dlab_distribution_decay(rate * x);
    } else {
        const double first = v->there + y->a, slow = fmin(first, v->back), fast = fmax(first, v->back);
        density = v->there * v->back * exp(-slow * x) * x * dlab_distribution_decay((fast - slow) * x);
        below = v->there / first * (1 - sum_tail(first, v->back, x));
    }
    return density * pow(below, (double)(y->r - 1)) * pow(tail(v, x), (double)(y->n - y->r));
}

/* E[exp(-a (R_1 + .. + R_r))]. */
static double read_factor(const dlab_probabilistic_staleness_params *p, const path *v, double a)
{
    const double r = (double)p->r, n = (double)p->n;
    if (!p->read_from_all) return pow(v->there / (v->there + (v->whole != NULL ? a * v->share : a)), r);
    replies y = { v, p->r, p->n, a };
    const double orders = exp(dlab_log_gamma(n + 1) - dlab_log_gamma(r) - dlab_log_gamma(n - r + 1));
    return orders * dlab_integrate(slowest_reply, &y, 0, INFINITY, tolerance, NULL);
}

/* P(stale) at t = 0, and the rate at which it falls with t, in 1/s. */
static double stale_at_once(const dlab_probabilistic_staleness_params *p, const path *write, const path *read,
                            double *fall)
{
    /* The outbound delay is a fixed share of a round trip: it exceeds x if the trip exceeds x / share. */
    const double a = write->whole != NULL ? write->there / write->share : write->there;
    const bool exponential = a < INFINITY && read->there > 0 && (read->whole != NULL || read->back > 0);
    if (p->r + p->w > p->n) return 0;
    if (p->region_delay > 0 || !is_known(write) || !exponential) return NAN;
    confirmed c = { write, p->w, p->n - p->r, (double)p->r * a };
    *fall = (double)p->r * a / write->scale;
    return dlab_integrate(is_confirmed, &c, 0, 1, tolerance, NULL) *
           read_factor(p, read, a / write->scale * read->scale);
}

/* The t after which at most this share is stale. */
static double visible_after(double stale, double fall, double share)
{
    return stale <= share ? 0 : log(stale / share) / fall;
}

/* C(n-w, r) / C(n, r) */
static double miss(const dlab_probabilistic_staleness_params *p)
{
    double out = 1;
    for (int64_t i = 0; i < p->r; i++) out *= fmax(0, (double)(p->n - p->w - i)) / (double)(p->n - i);
    return out;
}

void dlab_probabilistic_staleness_expect(const dlab_probabilistic_staleness_params *p, const dlab_pool *pool,
                                         dlab_probabilistic_staleness_theory *theory)
{
    const dlab_probabilistic_staleness_trips trips = dlab_probabilistic_staleness_trips_of(p, pool);
    const path write = path_of(&trips.write, trips.pool), read = path_of(&trips.read, trips.pool);
    const int64_t asked = p->read_from_all ? p->n : p->r;
    const bool alike = p->region_delay == 0;
    double fall = 1;
    const double at_once = stale_at_once(p, &write, &read, &fall), stale = at_once * exp(-fall * p->t);
    *theory = (dlab_probabilistic_staleness_theory){
        .consistent = 1 - stale,
        .stale_fraction = stale,
        .within_k = -expm1((double)p->k * log(miss(p))),
        .visible_after_p50 = visible_after(at_once, fall, 0.5),
        .visible_after_p99 = visible_after(at_once, fall, 0.01),
        .visible_after_p999 = visible_after(at_once, fall, 0.001),
        .read_latency_p50 = alike ? latency_quantile(&read, p->r, asked, 0.5) : NAN,
        .read_latency_p99 = alike ? latency_quantile(&read, p->r, asked, 0.99) : NAN,
        .read_latency_p999 = alike ? latency_quantile(&read, p->r, asked, 0.999) : NAN,
        .write_latency_p50 = alike ? latency_quantile(&write, p->w, p->n, 0.5) : NAN,
        .write_latency_p99 = alike ? latency_quantile(&write, p->w, p->n, 0.99) : NAN,
        .write_latency_p999 = alike ? latency_quantile(&write, p->w, p->n, 0.999) : NAN,
    };
}
