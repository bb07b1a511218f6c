/* M/M/c: Poisson arrivals, c exponential servers, and an unbounded queue.
 *
 * State probabilities are Poisson terms over their sum, the latter by the incomplete gamma, so nothing
 * overflows for any c. The wait is 0 or, with Erlang's C, exponential with rate c mu - lambda; the latency
 * adds an independent service, and the removable singularity where both rates are equal is taken out with
 * expm1.
 *
 * Sources: Kleinrock, Queueing Systems 1 (1975), 3.5; Gross and Harris, Fundamentals of Queueing Theory, 3rd
 * ed., 2.3 (waiting-time distributions). */
#include <distlab/closed_forms.h>

#include <math.h>
#include <stdbool.h>

#include <distlab/numerics.h>

static bool is_station(double arrival_rate, double service_rate, int64_t servers)
{
    return arrival_rate > 0 && arrival_rate < INFINITY && service_rate > 0 && service_rate < INFINITY &&
           servers >= 1 && servers <= 10000000;
}

dlab_queue dlab_mmc(double arrival_rate, double service_rate, int64_t servers)
{
    if (!is_station(arrival_rate, service_rate, servers))
        return (dlab_queue){ NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN };
    const double load = arrival_rate / service_rate, c = (double)servers;
    const double spare = c * service_rate - arrival_rate;
    if (!(spare > 0))
        return (dlab_queue){ .utilisation = 1,
                             .throughput = c * service_rate,
                             .wait_probability = 1,
                             .wait = INFINITY,
                             .latency = INFINITY,
                             .queue_length = INFINITY,
                             .in_system = INFINITY };
    dlab_queue q = { .utilisation = load / c, .throughput = arrival_rate };
    q.wait_probability = dlab_erlang_c(servers, load);
    q.wait = q.wait_probability / spare;
    q.latency = q.wait + 1 / service_rate;
    q.queue_length = arrival_rate * q.wait;
    q.in_system = q.queue_length + load;
    return q;
}

double dlab_mmc_state(double arrival_rate, double service_rate, int64_t servers, int64_t n)
{
    if (!is_station(arrival_rate, service_rate, servers) || n < 0) return NAN;
    const double load = arrival_rate / service_rate, c = (double)servers;
    if (!(load < c)) return 0;
    const double at_c = dlab_poisson_pmf(servers, load);
    const double sum = dlab_poisson_cdf(servers - 1, load) + at_c * (c / (c - load));
    if (n <= servers) return dlab_poisson_pmf(n, load) / sum;
    return at_c / sum * exp((double)(n - servers) * log1p((load - c) / c));
}

double dlab_mmc_wait_tail(double arrival_rate, double service_rate, int64_t servers, double t)
{
    const dlab_queue q = dlab_mmc(arrival_rate, service_rate, servers);
    if (isnan(t) || isnan(q.utilisation)) return NAN;
    if (t < 0) return 1;
    if (isinf(q.wait)) return 1;
    return q.wait_probability * exp(-((double)servers * service_rate - arrival_rate) * t);
}

/* P(X + Y > t) of independent exponentials: exp(-b t) + b exp(-b t) (1 - exp(-(a - b) t)) / (a - b). */
static double two_exponentials_tail(double a, double b, double t)
{
    const double slow = fmin(a, b), gap = fabs(a - b);
    const double overlap = gap * t > 1e-300 ? -expm1(-gap * t) / gap : t;
    return exp(-slow * t) * (1 + slow * overlap);
}

static double latency_tail(const dlab_queue *q, double service_rate, double spare, double t)
{
    if (isinf(t)) return 0;
    const double waited = two_exponentials_tail(spare, service_rate, t);
    return q->wait_probability * waited + (1 - q->wait_probability) * exp(-service_rate * t);
}

double dlab_mmc_latency_tail(double arrival_rate, double service_rate, int64_t servers, double t)
{
    const dlab_queue q = dlab_mmc(arrival_rate, service_rate, servers);
    if (isnan(t) || isnan(q.utilisation)) return NAN;
    if (t < 0 || isinf(q.wait)) return 1;
    if (servers == 1) return exp(-(service_rate - arrival_rate) * t);
    return latency_tail(&q, service_rate, (double)servers * service_rate - arrival_rate, t);
}

/* The same tail as a single exponential and a factor: exp(-slow t) (1 + extra (1 - exp(-gap t)) / gap). */
typedef struct latency_distribution {
    double slow, gap, extra, log_tail;
} latency_distribution;

/* log(tail(t) / wanted tail). It is convex everywhere or concave everywhere, so Newton's method approaches
 * the root from one side. */
static double latency_miss(double t, double *slope, void *data)
{
    const latency_distribution *l = data;
    const double faded = l->gap * t > 1e-300 ? -expm1(-l->gap * t) : 0;
    const double more = l->extra * (faded > 0 ? faded / l->gap : t);
    if (more > -0.5) {
        *slope = l->extra * (1 - faded) / (1 + more) - l->slow;
        return log1p(more) - l->slow * t - l->log_tail;
    }
    /* 1 + more would cancel, so sum its positive parts instead. */
    const double share = -l->extra / l->gap, left = exp(-l->gap * t), factor = (1 - share) + share * left;
    *slope = l->extra * left / factor - l->slow;
    return log(factor) - l->slow * t - l->log_tail;
}

/* The latency's quantile p, given ends = -log(1 - p), which is that quantile of an exponential with rate
 * 1. */
static double latency_quantile(const dlab_queue *q, double service_rate, double spare, double ends)
{
    const double gap = fabs(spare - service_rate), waits = q->wait_probability * service_rate;
    latency_distribution l = { fmin(spare, service_rate), gap, waits - (spare < service_rate ? gap : 0),
                               -ends };
    if (ends == 0 || isinf(ends)) return ends;
    /* A job takes at least its service, and the factor of the tail is at most 1 + slow t. */
    const double least = ends / service_rate, most = (2 * ends + 0.4) / l.slow;
    const double start = l.extra > 0 ? ends / l.slow : least;
    return dlab_newton(latency_miss, &l, least * (1 - 1e-9), most, start, 1e-9 * least);
}

void dlab_mmc_quantiles(double arrival_rate, double service_rate, int64_t servers, size_t n, const double *p,
                        double *wait, double *latency)
{
    const dlab_queue q = dlab_mmc(arrival_rate, service_rate, servers);
    const double spare = (double)servers * service_rate - arrival_rate;
    const double log_wait = wait != NULL ? log(q.wait_probability) : 0;
    for (size_t i = 0; i < n; i++) {
        const bool known = !isnan(q.utilisation) && p[i] >= 0 && p[i] <= 1, finite = known && !isinf(q.wait);
        const double ends = finite ? -log1p(-p[i]) : known ? INFINITY : NAN;
        double w = ends, l = ends;
        if (finite) w = 1 - p[i] >= q.wait_probability ? 0 : (log_wait + ends) / spare;
        if (finite && latency != NULL)
            l = servers == 1 ? ends / spare : latency_quantile(&q, service_rate, spare, ends);
        if (wait != NULL) wait[i] = w;
        if (latency != NULL) latency[i] = l;
    }
}

double dlab_mmc_wait_quantile(double arrival_rate, double service_rate, int64_t servers, double p)
{
    double wait;
    dlab_mmc_quantiles(arrival_rate, service_rate, servers, 1, &p, &wait, NULL);
    return wait;
}

double dlab_mmc_latency_quantile(double arrival_rate, double service_rate, int64_t servers, double p)
{
    double latency;
    dlab_mmc_quantiles(arrival_rate, service_rate, servers, 1, &p, NULL, &latency);
    return latency;
}
