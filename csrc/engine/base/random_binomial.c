/* Binomial variates: inversion for small means, and otherwise transformed rejection with a squeeze (Hoermann,
 * The Generation of Binomial Random Variates, 1993, algorithm BTRS). Both are exact. */
#include <distlab/numerics.h>
#include <distlab/random.h>
#include <distlab/real.h>
#include <math.h>

static const double REJECTION_FROM = 30; /* the mean; BTRS is valid from 10 */

static int64_t by_inversion(dlab_rng *rng, int64_t n, double p)
{
    double u = dlab_rng_unit(rng);
    if (u < 1 - (double)n * p) return 0; /* by Bernoulli's inequality, without a logarithm */
    const double odds = p / (1 - p);
    double mass = dlab_exp((double)n * dlab_log1p(-p));
    int64_t k = 0;
    for (; u >= mass && k < n && mass > 0; k++) {
        u -= mass;
        mass *= odds * (double)(n - k) / (double)(k + 1);
    }
    return k;
}

static int64_t by_rejection(dlab_rng *rng, int64_t n, double p)
{
    const double mean = (double)n * p, deviation = sqrt(mean * (1 - p));
    const double b = 1.15 + 2.53 * deviation, a = -0.0873 + 0.0248 * b + 0.01 * p;
    for (;;) {
        const double u = dlab_rng_unit(rng) - 0.5, v = dlab_rng_unit(rng), edge = 0.5 - fabs(u);
        if (edge == 0) continue;
        const double k = floor((2 * a / edge + b) * u + mean + 0.5);
        if (k < 0 || k > (double)n) continue;
        if (edge >= 0.07 && v <= 0.92 - 4.2 / b) return (int64_t)k;
        const double hat = (2.83 + 5.1 / b) * deviation / (a / (edge * edge) + b);
        if (v * hat * dlab_binomial_pmf((int64_t)(mean + p), n, p) <= dlab_binomial_pmf((int64_t)k, n, p))
            return (int64_t)k;
    }
}

int64_t dlab_rng_binomial(dlab_rng *rng, int64_t n, double p)
{
    const double rare = p > 0.5 ? 1 - p : p;
    const int64_t k =
        (double)n * rare < REJECTION_FROM ? by_inversion(rng, n, rare) : by_rejection(rng, n, rare);
    return p > 0.5 ? n - k : k;
}
