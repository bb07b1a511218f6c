/* Closed forms of a disciplined clock, see physical.h.
 *
 * A synchronisation leaves e = (way there - way back) / 2: a fixed part, the bias, and a random part. At age
 * a, the clock is off by e + d a, where d is its drift. Ages are uniform between 0 and the interval. The
 * mean of |y + random part| is a smooth g(y), and its integral G gives the mean over ages. */
#include <math.h>

#include <distlab/numerics.h>

#include "models/clocks/physical/physical.h"

enum { NOTHING, LAPLACE, UNIFORM };

/* The random part: half the difference of two exponential times of mean 2 scale, or uniform within scale. */
typedef struct noise {
    int kind;
    double scale;
} noise;

/* g(y) = E|y + noise| and G(y), its integral from 0. */
static double distance(noise n, double y)
{
    y = fabs(y);
    if (n.kind == LAPLACE) return y + n.scale * exp(-y / n.scale);
    if (n.kind == UNIFORM && y < n.scale) return (n.scale * n.scale + y * y) / (2 * n.scale);
    return y;
}

static double integral(noise n, double y)
{
    const double x = fabs(y), s = n.scale;
    double sum = x * x / 2;
    if (n.kind == LAPLACE) sum -= s * s * expm1(-x / s);
    if (n.kind == UNIFORM) sum = x < s ? s * x / 2 + x * x * x / (6 * s) : sum + s * s / 6;
    return y < 0 ? -sum : sum;
}

typedef struct ages {
    noise noise;
    double bias, drift; /* s, and 1 */
} ages;

/* Mean distance at age a over clocks whose drift is uniform within +-drift. */
static double over_drifts(double a, void *data)
{
    const ages *x = data;
    const double reach = x->drift * a;
    if (reach < 1e-6 * (x->noise.scale + fabs(x->bias)) || reach == 0) return distance(x->noise, x->bias);
    return (integral(x->noise, x->bias + reach) - integral(x->noise, x->bias - reach)) / (2 * reach);
}

/* Mean distance over ages from..to. With `worst`, every clock has exactly this drift. */
static double over_ages(ages x, bool worst, double from, double to)
{
    if (x.drift == 0) return distance(x.noise, x.bias);
    if (!worst) return dlab_integrate(over_drifts, &x, from, to, 1e-10, NULL) / (to - from);
    return (integral(x.noise, x.bias + x.drift * to) - integral(x.noise, x.bias + x.drift * from)) /
           (x.drift * (to - from));
}

double dlab_physical_bound_min(const dlab_physical_params *p)
{
    return p->sync == DLAB_SYNC_GPS ? p->clocks.clock_error : p->rtt / 2;
}

/* The noise of one exchange; false: it has no closed form. */
static bool noise_of(const dlab_physical_params *p, noise *n)
{
    const dlab_distribution *q = &p->queueing;
    *n = (noise){ NOTHING, 0 };
    if (p->sync == DLAB_SYNC_GPS) {
        if (p->clocks.clock_spread == DLAB_CLOCK_SPREAD_RANDOM && p->clocks.clock_error > 0)
            *n = (noise){ UNIFORM, p->clocks.clock_error };
        return true;
    }
    if (p->sync == DLAB_SYNC_CRISTIAN && !dlab_time_is_constant(&p->service)) return false;
    if (p->sync == DLAB_SYNC_PTP || dlab_time_is_constant(q)) return true;
    *n = (noise){ LAPLACE, q->p[0] / 2 };
    return p->samples == 1 && q->kind == DLAB_DIST_EXPONENTIAL;
}

dlab_physical_theory dlab_physical_theory_of(const dlab_physical_params *p, int64_t nodes,
                                             const dlab_pool *pool)
{
    const dlab_clocks *c = &p->clocks;
    const bool worst = c->clock_spread == DLAB_CLOCK_SPREAD_WORST, gps = p->sync == DLAB_SYNC_GPS;
    dlab_physical_theory theory = { NAN, NAN, NAN };
    noise n;
    if (isinf(c->sync_interval) || p->loss > 0 || p->rate_correction > 0 || p->jump_rate > 0 ||
        p->leap != DLAB_LEAP_NONE || !noise_of(p, &n))
        return theory;
    const double served = gps ? 0 : dlab_time_mean(&p->service, pool), drift = 1e-6 * c->drift,
                 queued = p->sync == DLAB_SYNC_PTP ? 0 : 2 * dlab_time_mean(&p->queueing, pool),
                 trip = gps ? 0 : p->rtt + queued, counted = p->sync == DLAB_SYNC_CRISTIAN ? served : 0,
                 exchange = trip + served;
    /* synchronisations would overlap */
    if (!gps && exchange * (double)p->samples > c->sync_interval) return theory;
    theory.sync_error = theory.offset = 0;
    for (int odd = 0; odd < 2; odd++) {
        const double sign = odd ? -1 : 1, share = (double)((nodes + !odd) / 2) / (double)nodes;
        const double bias =
            gps ? (worst ? sign * c->clock_error : 0) : (sign * p->path_asymmetry * p->rtt + counted) / 2;
        const ages x = { n, bias, worst ? sign * drift : fabs(drift) };
        const double from = exchange / 2; /* it drifts during the exchange, and half of that is noticed */
        theory.sync_error +=
            share * (worst ? distance(n, bias + x.drift * from) : over_drifts(from, (void *)&x));
        theory.offset += share * over_ages(x, worst, from, from + c->sync_interval);
    }
    /* The best of several samples has aged by the time it is used. */
    if (!gps && p->samples > 1 && drift != 0) {
        theory.sync_error = NAN;
        if (exchange * (double)p->samples > 0.02 * c->sync_interval) theory.offset = NAN;
    }
    theory.error_bound = dlab_physical_bound_min(p) + (queued + counted) / 2 * !gps +
                         fabs(drift) * (exchange + c->sync_interval / 2);
    return theory;
}
