/* Distributions that are fitted to a mean and a squared coefficient of variation (scv): constant at 0, gamma
 * below 1, exponential at 1, hyperexponential with balanced means above 1 (both kinds of job contribute half
 * of the work). Formulas that need more than two moments (SRPT, GI/M/1) use it.
 *
 * Sources: Tijms, A First Course in Stochastic Models (2003), appendix B (two-moment fits). */
#include <distlab/closed_forms.h>

#include <math.h>
#include <stdbool.h>

#include <distlab/numerics.h>

static const double scv_min = 1e-9; /* below this, a gamma distribution is treated as constant */

typedef struct mixed {
    double p[2], rate[2];
} mixed;

static mixed balanced(dlab_law distribution)
{
    const double root = sqrt((distribution.scv - 1) / (distribution.scv + 1));
    mixed h = { .p = { 0.5 * (1 + root), 1 / ((distribution.scv + 1) * (1 + root)) } };
    for (int i = 0; i < 2; i++) h.rate[i] = 2 * h.p[i] / distribution.mean;
    return h;
}

static bool is_distribution(dlab_law distribution)
{
    return distribution.mean > 0 && distribution.mean < INFINITY && distribution.scv >= 0 &&
           distribution.scv < INFINITY;
}

double dlab_law_pdf(dlab_law distribution, double x)
{
    if (!is_distribution(distribution) || distribution.scv < scv_min || isnan(x)) return NAN;
    if (x < 0 || isinf(x)) return 0;
    if (distribution.scv > 1) {
        const mixed h = balanced(distribution);
        return h.p[0] * h.rate[0] * exp(-h.rate[0] * x) + h.p[1] * h.rate[1] * exp(-h.rate[1] * x);
    }
    const double shape = 1 / distribution.scv, scale = distribution.mean * distribution.scv;
    if (shape == 1) return exp(-x / scale) / scale;
    return x == 0 ? 0 : dlab_gamma_term(shape, x / scale) * shape / x;
}

double dlab_law_tail(dlab_law distribution, double x)
{
    if (!is_distribution(distribution) || isnan(x)) return NAN;
    if (x < 0) return 1;
    if (distribution.scv < scv_min) return x < distribution.mean;
    if (distribution.scv == 1) return exp(-x / distribution.mean);
    if (distribution.scv < 1)
        return dlab_gamma_q(1 / distribution.scv, x / (distribution.mean * distribution.scv));
    const mixed h = balanced(distribution);
    return h.p[0] * exp(-h.rate[0] * x) + h.p[1] * exp(-h.rate[1] * x);
}

typedef struct tail_target {
    dlab_law distribution;
    double log_tail;
} tail_target;

static double tail_miss(double x, void *data)
{
    const tail_target *t = data;
    return log(dlab_law_tail(t->distribution, x)) - t->log_tail;
}

double dlab_law_quantile(dlab_law distribution, double p)
{
    if (!is_distribution(distribution) || !(p >= 0) || !(p <= 1)) return NAN;
    if (distribution.scv < scv_min) return distribution.mean;
    if (distribution.scv == 1) return -distribution.mean * log1p(-p);
    if (distribution.scv < 1)
        return distribution.mean * distribution.scv * dlab_gamma_p_inverse(1 / distribution.scv, p);
    if (p == 0 || p == 1) return p == 0 ? 0 : INFINITY;
    const mixed h = balanced(distribution);
    tail_target t = { distribution, log1p(-p) };
    return dlab_root(tail_miss, &t, -t.log_tail / h.rate[0] * 0.999, -t.log_tail / h.rate[1] * 1.001, 0);
}

/* E[X^k; X <= x] of an exponential distribution with the given rate. */
static double exponential_partial(int k, double rate, double x)
{
    const double factor = k == 2 ? 2 / (rate * rate) : k == 1 ? 1 / rate : 1;
    return factor * dlab_gamma_p(k + 1, rate * x);
}

double dlab_law_partial(dlab_law distribution, int moment, double x)
{
    if (!is_distribution(distribution) || moment < 0 || moment > 2 || isnan(x)) return NAN;
    if (x <= 0) return 0;
    if (distribution.scv < scv_min) return x < distribution.mean ? 0 : pow(distribution.mean, moment);
    if (distribution.scv > 1) {
        const mixed h = balanced(distribution);
        return h.p[0] * exponential_partial(moment, h.rate[0], x) +
               h.p[1] * exponential_partial(moment, h.rate[1], x);
    }
    const double shape = 1 / distribution.scv, scale = distribution.mean * distribution.scv;
    double factor = 1;
    for (int i = 0; i < moment; i++) factor *= scale * (shape + i);
    return factor * dlab_gamma_p(shape + moment, x / scale);
}

double dlab_law_log_laplace(dlab_law distribution, double s)
{
    if (!is_distribution(distribution) || !(s >= 0)) return NAN;
    if (distribution.scv < scv_min) return -s * distribution.mean;
    if (distribution.scv <= 1) return -log1p(s * distribution.mean * distribution.scv) / distribution.scv;
    const mixed h = balanced(distribution);
    return log1p(-s * (h.p[0] / (h.rate[0] + s) + h.p[1] / (h.rate[1] + s)));
}
