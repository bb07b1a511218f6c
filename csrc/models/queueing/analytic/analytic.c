/* See analytic.h: which closed form answers which question of which system.
 *
 * Many systems share their distributions. M/G/1 with exponential service is M/M/1, processor sharing and
 * preemptive last come first served have the states of M/M/1, and in a loss system no job waits. So theory_of
 * maps a system to its family of formulas, and each question is answered once for each family. */
#include <math.h>

#include <distlab/numerics.h>

#include "models/queueing/analytic/analytic.h"

/* What is known about waits, latencies and states. */
typedef enum analytic_theory {
    UNKNOWN,     /* means only */
    MARKOV,      /* M/M/c, first come first served */
    CAPACITY,    /* M/M/c/K */
    CONSTANT,    /* M/D/1 */
    GEOMETRIC,   /* GI/M/1 */
    SERVICE_ONLY /* nobody waits */
} analytic_theory;

static analytic_theory theory_of(const dlab_analytic *s)
{
    switch (s->system) {
    case DLAB_ANALYTIC_MM1:
    case DLAB_ANALYTIC_MMC: return MARKOV;
    case DLAB_ANALYTIC_MMCK: return s->capacity > 0 ? CAPACITY : MARKOV;
    case DLAB_ANALYTIC_MMC_PATIENCE: return isinf(s->patience_mean) ? MARKOV : UNKNOWN;
    case DLAB_ANALYTIC_MGCC:
    case DLAB_ANALYTIC_MGINF: return SERVICE_ONLY;
    case DLAB_ANALYTIC_MD1: return s->capacity > 0 ? UNKNOWN : CONSTANT;
    case DLAB_ANALYTIC_MDC: return s->servers == 1 ? CONSTANT : UNKNOWN;
    case DLAB_ANALYTIC_GIM1: return s->scv_arrival == 1 ? MARKOV : GEOMETRIC;
    case DLAB_ANALYTIC_GGC: return s->scv_arrival == 1 && s->scv_service == 1 ? MARKOV : UNKNOWN;
    case DLAB_ANALYTIC_BATCH_ARRIVALS:
    case DLAB_ANALYTIC_BATCH_SERVICE:
        if (s->batch > 1 || s->batch_overhead > 0) return UNKNOWN;
        return s->scv_service == 1 ? MARKOV : s->scv_service == 0 ? CONSTANT : UNKNOWN;
    case DLAB_ANALYTIC_MG1: return s->scv_service == 1 ? MARKOV : s->scv_service == 0 ? CONSTANT : UNKNOWN;
    default: return UNKNOWN;
    }
}

static dlab_law service_distribution(const dlab_analytic *s)
{
    return (dlab_law){ 1 / s->service_rate, s->scv_service };
}

static dlab_law interarrival_distribution(const dlab_analytic *s)
{
    return (dlab_law){ 1 / s->arrival_rate, s->scv_arrival };
}

static dlab_batching batching_of(const dlab_analytic *s)
{
    return (dlab_batching){ s->arrival_rate, service_distribution(s), s->batch, s->batch_overhead };
}

/* Preemptive LIFO: a job starts at once, and its wait is the time for which it is preempted. */
static dlab_queue lifo_queue(const dlab_analytic *s)
{
    dlab_queue q = dlab_mmc(s->arrival_rate, s->service_rate, 1);
    q.wait_probability = NAN;
    return q;
}

static dlab_queue srpt_queue(const dlab_analytic *s)
{
    dlab_queue q = dlab_mg1(s->arrival_rate, service_distribution(s));
    q.latency = dlab_mg1_srpt(s->arrival_rate, service_distribution(s));
    q.wait = q.latency - 1 / s->service_rate;
    q.queue_length = s->arrival_rate * q.wait;
    q.in_system = s->arrival_rate * q.latency;
    q.wait_probability = NAN;
    return q;
}

dlab_queue dlab_analytic_queue(const dlab_analytic *s)
{
    const double lambda = s->arrival_rate, mu = s->service_rate;
    const dlab_batching batching = batching_of(s);
    switch (s->system) {
    case DLAB_ANALYTIC_MM1: return dlab_mmc(lambda, mu, 1);
    case DLAB_ANALYTIC_MMC: return dlab_mmc(lambda, mu, s->servers);
    case DLAB_ANALYTIC_MMCK:
        if (s->capacity == 0) return dlab_mmc(lambda, mu, s->servers);
        return dlab_mmck(lambda, mu, s->servers, s->capacity);
    case DLAB_ANALYTIC_MMC_PATIENCE:
        if (isinf(s->patience_mean)) return dlab_mmc(lambda, mu, s->servers);
        return dlab_erlang_a(lambda, mu, s->servers, s->patience_mean);
    case DLAB_ANALYTIC_MGCC: return dlab_mgcc(lambda, 1 / mu, s->servers);
    case DLAB_ANALYTIC_MGINF: return dlab_mginf(lambda, 1 / mu);
    case DLAB_ANALYTIC_MG1: return dlab_mg1(lambda, service_distribution(s));
    case DLAB_ANALYTIC_MD1:
        if (s->capacity == 0) return dlab_mg1(lambda, (dlab_law){ 1 / mu, 0 });
        return dlab_md1k(lambda, 1 / mu, s->capacity);
    case DLAB_ANALYTIC_MDC: return dlab_mdc(lambda, 1 / mu, s->servers);
    case DLAB_ANALYTIC_GIM1: return dlab_gim1(interarrival_distribution(s), mu);
    case DLAB_ANALYTIC_GGC: return dlab_ggc(lambda, mu, s->servers, s->scv_arrival, s->scv_service);
    case DLAB_ANALYTIC_MG1_PS: return dlab_mg1_ps(lambda, 1 / mu);
    case DLAB_ANALYTIC_MG1_SRPT: return srpt_queue(s);
    case DLAB_ANALYTIC_MM1_LIFO: return lifo_queue(s);
    case DLAB_ANALYTIC_BATCH_ARRIVALS:
        return dlab_mg1_batch_arrivals(lambda, service_distribution(s), s->batch);
    case DLAB_ANALYTIC_BATCH_SERVICE: return dlab_batch_queue(&batching);
    default: return (dlab_queue){ NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN };
    }
}

/* Averages over all jobs; the throughput of an overloaded set is what the server can do for the classes that
 * get it. */
static dlab_queue average_class(const dlab_priority_class *c, size_t n)
{
    dlab_queue q = { .wait_probability = NAN };
    double arrivals = 0, left = 1;
    for (size_t i = 0; i < n; i++) {
        const double load = c[i].arrival_rate * c[i].service.mean, got = fmin(load, left);
        q.utilisation += got;
        q.throughput += load <= left ? c[i].arrival_rate : got / c[i].service.mean;
        q.queue_length += c[i].arrival_rate * c[i].wait;
        q.in_system += c[i].arrival_rate * c[i].latency;
        arrivals += c[i].arrival_rate;
        left -= got;
    }
    q.utilisation = fmin(q.utilisation, 1); /* a sum of rounded shares of 1 */
    q.wait = q.queue_length / arrivals;
    q.latency = q.in_system / arrivals;
    return q;
}

dlab_queue dlab_analytic_priorities(const dlab_analytic *s, dlab_priority_class *c, size_t n)
{
    enum { MAX = 64 };
    double rates[MAX], times[MAX];
    dlab_law distributions[MAX];
    if (n < 1 || n > MAX) return (dlab_queue){ NAN, NAN, NAN, NAN, NAN, NAN, NAN, NAN };
    for (size_t i = 0; i < n; i++) {
        rates[i] = c[i].arrival_rate;
        distributions[i] = c[i].service;
    }
    const bool preemptive = s->system == DLAB_ANALYTIC_PRIORITY_PREEMPTIVE;
    if (preemptive) (void)dlab_priority_latency(n, rates, distributions, times);
    else (void)dlab_priority_wait(n, rates, distributions, times);
    for (size_t i = 0; i < n; i++) {
        c[i].wait = preemptive ? times[i] - distributions[i].mean : times[i];
        c[i].latency = preemptive ? times[i] : times[i] + distributions[i].mean;
    }
    dlab_queue q = average_class(c, n);
    /* Poisson arrivals wait if they find the server busy. With preemption some of them start at once. */
    if (!preemptive) q.wait_probability = q.utilisation;
    return q;
}

/* GI/M/1: the wait is 0 or exponential with rate mu (1 - sigma), the latency exponential with that rate; 0
 * without a steady state. */
static double geometric_rate(const dlab_analytic *s, double *sigma)
{
    *sigma = dlab_gim1_sigma(interarrival_distribution(s), s->service_rate);
    if (isnan(*sigma)) return 0;
    return *sigma / dlab_gim1(interarrival_distribution(s), s->service_rate).wait;
}

static int64_t servers_of(const dlab_analytic *s)
{
    const bool many = s->system == DLAB_ANALYTIC_MMC || s->system == DLAB_ANALYTIC_MMCK ||
                      s->system == DLAB_ANALYTIC_MMC_PATIENCE || s->system == DLAB_ANALYTIC_MGCC ||
                      s->system == DLAB_ANALYTIC_GGC;
    return many ? s->servers : 1;
}

double dlab_analytic_wait_tail(const dlab_analytic *s, double t)
{
    double sigma;
    switch (theory_of(s)) {
    case MARKOV: return dlab_mmc_wait_tail(s->arrival_rate, s->service_rate, servers_of(s), t);
    case CAPACITY: return dlab_mmck_wait_tail(s->arrival_rate, s->service_rate, s->servers, s->capacity, t);
    case CONSTANT: return dlab_md1_wait_tail(s->arrival_rate, 1 / s->service_rate, t);
    case GEOMETRIC: {
        const double rate = geometric_rate(s, &sigma);
        return rate > 0 ? sigma * exp(-rate * t) : 1;
    }
    case SERVICE_ONLY: return 0;
    default: return NAN;
    }
}

static double wait_quantile(const dlab_analytic *s, double p)
{
    double sigma;
    switch (theory_of(s)) {
    case CAPACITY:
        return dlab_mmck_wait_quantile(s->arrival_rate, s->service_rate, s->servers, s->capacity, p);
    case CONSTANT: return dlab_md1_wait_quantile(s->arrival_rate, 1 / s->service_rate, p);
    case GEOMETRIC: {
        const double rate = geometric_rate(s, &sigma);
        if (!(rate > 0)) return INFINITY;
        return 1 - p >= sigma ? 0 : (log(sigma) - log1p(-p)) / rate;
    }
    case SERVICE_ONLY: return 0;
    default: return NAN;
    }
}

double dlab_analytic_latency_cdf(const dlab_analytic *s, double t)
{
    double sigma;
    if (s->system == DLAB_ANALYTIC_MM1_LIFO) return dlab_mm1_busy_cdf(s->arrival_rate, s->service_rate, t);
    switch (theory_of(s)) {
    case MARKOV: return 1 - dlab_mmc_latency_tail(s->arrival_rate, s->service_rate, servers_of(s), t);
    case CAPACITY: return dlab_mmck_latency_cdf(s->arrival_rate, s->service_rate, s->servers, s->capacity, t);
    case CONSTANT: return dlab_md1_wait_cdf(s->arrival_rate, 1 / s->service_rate, t - 1 / s->service_rate);
    case GEOMETRIC: return -expm1(-geometric_rate(s, &sigma) * t);
    case SERVICE_ONLY: return 1 - dlab_law_tail(service_distribution(s), t);
    default: return NAN;
    }
}

static double latency_quantile(const dlab_analytic *s, double p)
{
    double sigma;
    if (s->system == DLAB_ANALYTIC_MM1_LIFO)
        return dlab_mm1_busy_quantile(s->arrival_rate, s->service_rate, p);
    switch (theory_of(s)) {
    case CAPACITY:
        return dlab_mmck_latency_quantile(s->arrival_rate, s->service_rate, s->servers, s->capacity, p);
    case CONSTANT:
        return dlab_md1_wait_quantile(s->arrival_rate, 1 / s->service_rate, p) + 1 / s->service_rate;
    case GEOMETRIC: return -log1p(-p) / geometric_rate(s, &sigma);
    case SERVICE_ONLY: return dlab_law_quantile(service_distribution(s), p);
    default: return NAN;
    }
}

void dlab_analytic_quantiles(const dlab_analytic *s, size_t n, const double *p, double *wait, double *latency)
{
    if (theory_of(s) == MARKOV) {
        dlab_mmc_quantiles(s->arrival_rate, s->service_rate, servers_of(s), n, p, wait, latency);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        wait[i] = wait_quantile(s, p[i]);
        latency[i] = latency_quantile(s, p[i]);
    }
}

/* GI/M/1 at any time: idle with 1 - rho, else the geometric distribution that arrivals see, shifted by
 * one. */
static double geometric_state(const dlab_analytic *s, int64_t n)
{
    const double load = s->arrival_rate / s->service_rate;
    const double sigma = dlab_gim1_sigma(interarrival_distribution(s), s->service_rate);
    if (isnan(sigma)) return 0;
    return n == 0 ? 1 - load : load * (1 - sigma) * pow(sigma, (double)(n - 1));
}

double dlab_analytic_state(const dlab_analytic *s, int64_t n)
{
    const double lambda = s->arrival_rate, mu = s->service_rate;
    if (s->system == DLAB_ANALYTIC_MG1_PS || s->system == DLAB_ANALYTIC_MM1_LIFO)
        return dlab_mmc_state(lambda, mu, 1, n);
    if (s->system == DLAB_ANALYTIC_MGCC) return dlab_mmck_state(lambda, mu, s->servers, s->servers, n);
    if (s->system == DLAB_ANALYTIC_MGINF) return dlab_poisson_pmf(n, lambda / mu);
    if (s->system == DLAB_ANALYTIC_MD1 && s->capacity > 0)
        return dlab_md1k_state(lambda, 1 / mu, s->capacity, n);
    switch (theory_of(s)) {
    case MARKOV: return dlab_mmc_state(lambda, mu, servers_of(s), n);
    case CAPACITY: return dlab_mmck_state(lambda, mu, s->servers, s->capacity, n);
    case CONSTANT: return dlab_md1_state(lambda, 1 / mu, n);
    case GEOMETRIC: return geometric_state(s, n);
    default: return NAN;
    }
}

double dlab_analytic_latency_of_size(const dlab_analytic *s, double size)
{
    switch (s->system) {
    case DLAB_ANALYTIC_MG1_PS:
    case DLAB_ANALYTIC_MM1_LIFO: return dlab_mg1_ps_latency(s->arrival_rate, 1 / s->service_rate, size);
    case DLAB_ANALYTIC_MG1_SRPT: return dlab_mg1_srpt_latency(s->arrival_rate, service_distribution(s), size);
    case DLAB_ANALYTIC_MMC_PATIENCE:
    case DLAB_ANALYTIC_GGC:
    case DLAB_ANALYTIC_PRIORITY:
    case DLAB_ANALYTIC_PRIORITY_PREEMPTIVE:
    case DLAB_ANALYTIC_BATCH_SERVICE: return NAN;
    default: return dlab_analytic_queue(s).wait + size; /* in order of arrival the size changes no wait */
    }
}

double dlab_analytic_wait_bound(const dlab_analytic *s)
{
    const dlab_batching batching = batching_of(s);
    switch (s->system) {
    case DLAB_ANALYTIC_MM1: return dlab_kingman_bound(s->arrival_rate, s->service_rate, 1, 1);
    case DLAB_ANALYTIC_MG1: return dlab_kingman_bound(s->arrival_rate, s->service_rate, 1, s->scv_service);
    case DLAB_ANALYTIC_MD1:
        return s->capacity > 0 ? NAN : dlab_kingman_bound(s->arrival_rate, s->service_rate, 1, 0);
    case DLAB_ANALYTIC_GIM1: return dlab_kingman_bound(s->arrival_rate, s->service_rate, s->scv_arrival, 1);
    case DLAB_ANALYTIC_GGC:
        if (s->servers > 1) return NAN;
        return dlab_kingman_bound(s->arrival_rate, s->service_rate, s->scv_arrival, s->scv_service);
    case DLAB_ANALYTIC_BATCH_SERVICE:
        return dlab_batch_gather_time(s->arrival_rate, s->batch) + dlab_batch_wait_bound(&batching);
    default: return NAN;
    }
}

/* Advice for an error message: a system that accepts the parameters `used` and differs from the chosen one
 * only by them. Other systems may accept them too, but lose jobs or serve them in another order. */
static const char *advice(const dlab_analytic *s, int used)
{
    static const struct {
        int uses;
        const char *text;
    } wider[] = {
        { DLAB_USES_SERVERS, "mmc has" },
        { DLAB_USES_SERVERS | DLAB_USES_CAPACITY, "mmck has" },
        { DLAB_USES_SERVERS | DLAB_USES_PATIENCE, "mmc_patience has" },
        { DLAB_USES_SCV_SERVICE, "mg1 has" },
        { DLAB_USES_SCV_ARRIVAL, "gim1 has" },
        { DLAB_USES_SERVERS | DLAB_USES_SCV_ARRIVAL | DLAB_USES_SCV_SERVICE, "ggc has (an approximation)" },
        { DLAB_USES_SCV_SERVICE | DLAB_USES_CLASSES, "priority_nonpreemptive and priority_preemptive have" },
        { DLAB_USES_SCV_SERVICE | DLAB_USES_BATCH, "batch_arrivals and batch_service have" },
        { DLAB_USES_SCV_SERVICE | DLAB_USES_BATCH | DLAB_USES_OVERHEAD, "batch_service has" },
    };
    const int32_t kind = s->system;
    const bool implied =
        (kind == DLAB_ANALYTIC_MD1 || kind == DLAB_ANALYTIC_MDC) && !(used & DLAB_USES_SCV_SERVICE);
    const bool in_order = kind != DLAB_ANALYTIC_MGCC && kind != DLAB_ANALYTIC_MGINF &&
                          kind != DLAB_ANALYTIC_MG1_PS && kind != DLAB_ANALYTIC_MG1_SRPT &&
                          kind != DLAB_ANALYTIC_MM1_LIFO;
    const int rest = used & ~DLAB_USES_SCV_SERVICE;
    if (in_order && (implied || s->scv_service == 0)) {
        if (rest == DLAB_USES_SERVERS) return "mdc has";
        if (rest == DLAB_USES_CAPACITY) return "md1 has";
        if (implied && (rest & ~DLAB_USES_SERVERS) == DLAB_USES_SCV_ARRIVAL)
            return "ggc has (an approximation), with scv_service = 0";
    }
    for (size_t i = 0; in_order && !implied && i < sizeof wider / sizeof wider[0]; i++)
        if ((wider[i].uses & used) == used) return wider[i].text;
    return used & (DLAB_USES_BATCH | DLAB_USES_OVERHEAD)
               ? "no system here combines these settings"
               : "no system here combines these settings, but queueing.station simulates such queues";
}

/* A parameter that the system does not use would be ignored silently. Name it, and a system that uses it. */
static int check_uses(const dlab_analytic *s, size_t classes, dlab_error *err)
{
    static const char *const names[] = {
#define X(code, name, uses) name,
        DLAB_SYSTEMS(X)
#undef X
    };
    static const int known[] = {
#define X(code, name, uses) uses,
        DLAB_SYSTEMS(X)
#undef X
    };
    const bool constant = s->system == DLAB_ANALYTIC_MD1 || s->system == DLAB_ANALYTIC_MDC;
    const struct {
        int use;
        bool set;
        const char *name;
        double value;
    } all[] = {
        { DLAB_USES_SERVERS, s->servers != 1, "servers", (double)s->servers },
        { DLAB_USES_CAPACITY, s->capacity != 0, "capacity", (double)s->capacity },
        { DLAB_USES_SCV_ARRIVAL, s->scv_arrival != 1, "scv_arrival", s->scv_arrival },
        { DLAB_USES_SCV_SERVICE, s->scv_service != (constant ? 0 : 1) && s->scv_service != 1, "scv_service",
          s->scv_service },
        { DLAB_USES_BATCH, s->batch != 1, "batch", (double)s->batch },
        { DLAB_USES_OVERHEAD, s->batch_overhead != 0, "batch_overhead", s->batch_overhead },
        { DLAB_USES_PATIENCE, !isinf(s->patience_mean), "patience_mean", s->patience_mean },
        { DLAB_USES_CLASSES, classes > 0, "classes", (double)classes },
    };
    enum { N = sizeof all / sizeof all[0] };
    int used = 0, i = 0;
    for (int k = 0; k < N; k++) used |= all[k].set ? all[k].use : 0;
    while (i < N && (!all[i].set || (known[s->system] & all[i].use) != 0)) i++;
    if (i == N) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "system = %s has no use for %s = %g; %s", names[s->system],
                     all[i].name, all[i].value, advice(s, used));
}

int dlab_analytic_check(const dlab_analytic *s, size_t classes, dlab_error *err)
{
    if (check_uses(s, classes, err)) return err->code;
    if (s->capacity > 0 && s->capacity < s->servers)
        return dlab_fail(err, DLAB_EINVAL,
                         "capacity = %lld is below servers = %lld: those in service count too",
                         (long long)s->capacity, (long long)s->servers);
    if (s->system == DLAB_ANALYTIC_MD1 && s->capacity > 1000000)
        return dlab_fail(err, DLAB_ERANGE, "capacity = %lld is outside [1, 1e6] with system = md1",
                         (long long)s->capacity);
    return DLAB_OK;
}
