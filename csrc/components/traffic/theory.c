/* What measured traffic is expected to show, see traffic.h.
 *
 * Mean latency. A request that is due during a freeze waits for its end; these waits are summed exactly, as
 * the schedule is fixed. A request that is due before a freeze is stopped by it if its service is not over
 * by then: the sum of these probabilities times the length of the freeze.
 *
 * Quantile. The value of rank k among n independent ones exceeds x with probability 1 - I_F(x)(k, n - k +
 * 1), the incomplete beta function (David and Nagaraja, Order Statistics, 2003), and its mean is the
 * integral of that over x. With slow servers F is the mixture; each server then has a fixed share of the
 * requests instead of a random one, which matters only for ranks between the two kinds. For an average over
 * servers each has its own F and its own number of requests; the greatest one is below x if
 * all of them are. */
#include <distlab/numerics.h>
#include <distlab/statistics.h>

#include "components/traffic/traffic.h"

static const double negligible = 1e-13; /* probability */
enum { TERMS_MAX = 1000000 };

/* The number of requests that go to slow servers, which come first in each round. */
static double slow_requests(const dlab_traffic *t)
{
    const int64_t rounds = t->jobs / t->servers, rest = t->jobs % t->servers;
    return (double)(rounds * t->slow_servers + (rest < t->slow_servers ? rest : t->slow_servers));
}

/* P(service > x) of request i. */
static double exceeds(const dlab_traffic *t, int64_t i, double x, const dlab_pool *pool)
{
    const double factor = i % t->servers < t->slow_servers ? t->slow_factor : 1;
    return 1 - dlab_distribution_cdf(&t->service, pool, x / factor);
}

/* Total delay in seconds that freeze k adds to all requests. With `waits`, this includes the requests that
 * are due during the freeze. */
static double lost_by_freeze(const dlab_traffic *t, const dlab_freezes *f, int64_t k, bool waits,
                             dlab_ctx *ctx)
{
    const int64_t begin = f->first + k * f->every, end = begin + f->length,
                  from = dlab_traffic_from(t, begin);
    double lost = 0;
    if (waits) {
        const int64_t until = dlab_traffic_from(t, end), n = until - from;
        if (n > 0) /* the waits are evenly spaced, so their mean is that of the first and the last */
            lost = (double)n * 0.5e-9 *
                   (double)(2 * end - dlab_traffic_due(t, from) - dlab_traffic_due(t, until - 1));
    }
    int64_t quiet = 0; /* consecutive requests that surely end before the freeze */
    for (int64_t i = from - 1; i >= 0 && quiet < t->servers; i--) {
        const double hit = exceeds(t, i, (double)(begin - dlab_traffic_due(t, i)) * 1e-9, ctx->pool);
        quiet = hit < negligible ? quiet + 1 : 0;
        lost += hit * (double)f->length * 1e-9;
        if (from - i > TERMS_MAX || dlab_step(ctx, 1)) return NAN;
    }
    return lost;
}

double dlab_traffic_mean(const dlab_traffic *t, dlab_ctx *ctx)
{
    const dlab_freezes f = dlab_freezes_of(t);
    const double n = (double)t->jobs, slow = slow_requests(t),
                 work =
                     dlab_distribution_mean(&t->service, ctx->pool) * (n + slow * (t->slow_factor - 1)) / n;
    if (t->load != DLAB_SEND_OPEN) return NAN; /* which requests are omitted depends on every reply */
    if (f.length == 0) return work;
    /* A request that lasts from one freeze to the next is stopped by both; rare enough to be left out. */
    if (t->stalls > 1 && work * 100 > (double)(f.every - f.length) * 1e-9) return NAN;
    double lost = 0;
    for (int64_t k = 0; k < f.count; k++)
        lost += lost_by_freeze(t, &f, k, t->measure != DLAB_MEASURE_SERVICE_START, ctx);
    return work + lost / n;
}

/* `times` equal groups of n requests; each group reports its value of this rank. */
typedef struct group {
    double times, n, rank, slow; /* slow: share of slow requests in it */
} group;

typedef struct order {
    const dlab_traffic *t;
    const dlab_pool *pool;
    const group *groups;
    int n_groups;
    bool greatest;
} order;

/* P(the value of the group's rank <= x), if a request is below x with probability `fast` or `slow`. Where the
 * rank lies about between fast and slow requests, it matters that their numbers are fixed. */
static double rank_below(const group *g, double fast, double slow)
{
    const double slow_count = round(g->slow * g->n), fast_count = g->n - slow_count;
    if (slow_count == 0 || fast_count == 0 ||
        fabs(g->rank - fast_count) > 1 + 6 * sqrt(fmin(slow_count, fast_count)))
        return dlab_beta_i(g->rank, g->n - g->rank + 1, g->slow * slow + (1 - g->slow) * fast);
    const double mean = slow_count * slow, width = 10 + 8 * sqrt(mean * (1 - slow));
    double sum = 0;
    for (int64_t k = (int64_t)fmax(0, mean - width); (double)k <= fmin(slow_count, mean + width); k++)
        sum += dlab_binomial_pmf(k, (int64_t)slow_count, slow) *
               dlab_binomial_tail((int64_t)g->rank - k - 1, (int64_t)fast_count, fast);
    return fmin(sum, 1);
}

/* The integrand: the probability that the greatest of the groups' values exceeds x or, for an average, the
 * expected number of values that exceed x. */
static double above(double x, void *data)
{
    const order *o = data;
    const double fast = dlab_distribution_cdf(&o->t->service, o->pool, x),
                 slow = dlab_distribution_cdf(&o->t->service, o->pool, x / o->t->slow_factor);
    double all = 1, sum = 0;
    for (int i = 0; i < o->n_groups; i++) {
        const group *g = &o->groups[i];
        const double below = rank_below(g, fast, slow);
        all *= pow(below, g->times);
        sum += g->times * (1 - below);
    }
    return o->greatest ? 1 - all : sum;
}

/* Where fast and slow requests do not overlap, the integrand is flat in a gap that can hide the rest. */
static double area(order *o, double low, double high)
{
    const double fast_end = dlab_distribution_quantile(&o->t->service, o->pool, 1 - negligible);
    const double slow_begin =
        o->t->slow_factor * dlab_distribution_quantile(&o->t->service, o->pool, negligible);
    if (!(fast_end < slow_begin)) return dlab_integrate(above, o, low, high, 1e-10, NULL);
    const double cuts[] = { low, fmin(fmax(fast_end, low), high), fmin(fmax(slow_begin, low), high), high };
    double sum = 0;
    for (int i = 0; i < 3; i++)
        if (cuts[i + 1] > cuts[i]) sum += dlab_integrate(above, o, cuts[i], cuts[i + 1], 1e-10, NULL);
    return sum;
}

static double expected(order *o)
{
    double low = INFINITY, high = 0, times = 0;
    for (int i = 0; i < o->n_groups; i++) {
        const group *g = &o->groups[i];
        const double a = g->rank, b = g->n - g->rank + 1,
                     from = dlab_distribution_quantile(&o->t->service, o->pool,
                                                       dlab_beta_i_inverse(a, b, negligible)),
                     to = dlab_distribution_quantile(&o->t->service, o->pool,
                                                     1 - dlab_beta_i_inverse(b, a, negligible));
        low = fmin(low, from * (g->slow < 1 ? 1 : o->t->slow_factor));
        high = fmax(high, to * (g->slow > 0 ? o->t->slow_factor : 1));
        times += g->times;
    }
    const double rest = high > low ? area(o, low, high) : 0;
    return o->greatest ? low + rest : low + rest / times;
}

double dlab_traffic_quantile(const dlab_traffic *t, double q, int32_t aggregation, dlab_ctx *ctx)
{
    group groups[4];
    order o = { t, ctx->pool, groups, 0, aggregation == DLAB_AGGREGATE_MAX };
    if (t->stall > 0 || t->load != DLAB_SEND_OPEN) return NAN;
    if (aggregation == DLAB_AGGREGATE_MERGE) {
        groups[o.n_groups++] = (group){ 1, (double)t->jobs, (double)dlab_quantile_rank(t->jobs, q),
                                        slow_requests(t) / (double)t->jobs };
        return expected(&o);
    }
    /* The first servers get one request more if the number is not a multiple. */
    const int64_t each = t->jobs / t->servers, longer = t->jobs % t->servers;
    for (int slow = 0; slow < 2; slow++)
        for (int more = 0; more < 2; more++) {
            const int64_t from = more ? 0 : longer, until = more ? longer : t->servers, n = each + more;
            const int64_t first = slow ? from : (from > t->slow_servers ? from : t->slow_servers),
                          end = slow && until > t->slow_servers ? t->slow_servers : until;
            if (end > first && n > 0)
                groups[o.n_groups++] =
                    (group){ (double)(end - first), (double)n, (double)dlab_quantile_rank(n, q), slow };
        }
    return expected(&o);
}
