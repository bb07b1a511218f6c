/* The arrival rate over time, and the replicas that it needs. See autoscaler.h. */
#include "models/services/autoscaler/autoscaler.h"

enum { STEPS_PER_PEAK = 32 };

dlab_workload dlab_autoscaler_workload(const dlab_autoscaler_load *load)
{
    return (dlab_workload){ .profile = load->profile,
                            .arrival_rate = load->arrival_rate,
                            .peak_factor = load->peak_factor,
                            .period = load->period,
                            .burst_share = load->burst_share };
}

const dlab_rate_point *dlab_autoscaler_curve(const dlab_autoscaler *f, const dlab_pool *pool)
{
    if (f->rate_curve.count == 0) return NULL;
    return (const dlab_rate_point *)pool->tables[f->rate_curve.table].rows + f->rate_curve.first;
}

void dlab_autoscaler_demand_open(dlab_autoscaler_demand *d, const dlab_autoscaler *f, const dlab_ctx *ctx)
{
    *d = (dlab_autoscaler_demand){ .workload = dlab_autoscaler_workload(&f->load),
                                   .points = dlab_autoscaler_curve(f, ctx->pool),
                                   .count = f->rate_curve.count };
    dlab_stream(ctx, &d->rng, DLAB_PURPOSE_PROFILE, 0);
    d->bursting = dlab_rng_unit(&d->rng) >= f->load.burst_share; /* the phase that ends at time 0 */
}

/* End the step at time `at` if that lies within it. */
static void cut(int64_t now, int64_t *end, int64_t at)
{
    if (at > now && at < *end) *end = at;
}

static double middle(int64_t now, int64_t end) { return (double)(now + end) / 2e9; }

static double on_curve(dlab_autoscaler_demand *d, int64_t now, int64_t *end)
{
    for (; d->count > 1 && dlab_ns(d->points[1].time) <= now; d->count--) d->points++;
    const dlab_rate_point *a = d->points, *b = a + 1;
    cut(now, end, dlab_ns(a->time));
    if (d->count == 1 || now < dlab_ns(a->time)) return a->rate;
    cut(now, end, dlab_ns(b->time));
    return fmax(0, a->rate + (b->rate - a->rate) * (middle(now, *end) - a->time) / (b->time - a->time));
}

static double in_bursts(dlab_autoscaler_demand *d, int64_t now, int64_t *end)
{
    const dlab_workload *w = &d->workload;
    if (now >= d->phase_end) {
        d->bursting = !d->bursting;
        const double share = d->bursting ? w->burst_share : 1 - w->burst_share;
        d->phase_end = now + 1 + dlab_ns(share * w->period * dlab_rng_exponential(&d->rng));
    }
    cut(now, end, d->phase_end);
    const double calm = (1 - w->burst_share * w->peak_factor) / (1 - w->burst_share);
    return w->arrival_rate * (d->bursting ? w->peak_factor : calm);
}

/* The rate of the rush_hour profile: a Poisson kernel with mean 1, peak r at noon and trough 1/r at midnight.
 * The sine is computed from its series, which gives the same bits on every platform. */
static double rush_hour(const dlab_workload *w, double time)
{
    const double days = time / w->period, x = M_PI * (days - floor(days) - 0.5), r = w->peak_factor;
    double sine = 1;
    for (int k = 18; k > 0; k -= 2) sine = 1 - sine * (x * x / (k * (k + 1)));
    sine *= x;
    return w->arrival_rate * r / (1 + (r * r - 1) * sine * sine);
}

double dlab_autoscaler_demand_rate(dlab_autoscaler_demand *d, int64_t now, int64_t *end)
{
    const dlab_workload *w = &d->workload;
    if (d->count > 0) return on_curve(d, now, end);
    if (w->profile == DLAB_AUTOSCALER_BURSTS) return in_bursts(d, now, end);
    if (w->profile == DLAB_AUTOSCALER_RUSH_HOUR) return rush_hour(w, middle(now, *end));
    if (w->profile == DLAB_AUTOSCALER_PULSE) cut(now, end, dlab_ns(w->period * (1 - w->burst_share)));
    if (w->profile != DLAB_AUTOSCALER_STEADY) cut(now, end, dlab_ns(w->period));
    return dlab_workload_rate(w, middle(now, *end));
}

double dlab_autoscaler_peak(const dlab_autoscaler *f, const dlab_pool *pool)
{
    const dlab_autoscaler_load *w = &f->load;
    const dlab_rate_point *points = dlab_autoscaler_curve(f, pool);
    if (points == NULL) return w->arrival_rate * (w->profile == DLAB_AUTOSCALER_STEADY ? 1 : w->peak_factor);
    double peak = 0;
    for (uint32_t i = 0; i < f->rate_curve.count; i++) peak = fmax(peak, points[i].rate);
    return peak;
}

double dlab_autoscaler_step(const dlab_autoscaler *f)
{
    const dlab_autoscaler_load *w = &f->load;
    const bool daily = w->profile == DLAB_AUTOSCALER_DIURNAL || w->profile == DLAB_AUTOSCALER_RUSH_HOUR;
    if (!daily || f->rate_curve.count > 0) return f->time_step;
    return fmin(f->time_step, w->period / w->peak_factor / STEPS_PER_PEAK);
}

double dlab_autoscaler_needed(const dlab_autoscaler *f, const dlab_pool *pool, double rate)
{
    const double load = rate * dlab_distribution_mean(&f->service, pool);
    return fmax(1, ceil(load / (double)f->workers / f->scaler.target_utilisation - 1e-7));
}

int64_t dlab_autoscaler_first(const dlab_autoscaler *f, const dlab_pool *pool, double rate)
{
    if (f->replicas > 0) return f->replicas;
    if (f->scaler.autoscaler == DLAB_SCALER_NONE)
        return (int64_t)fmin(dlab_autoscaler_needed(f, pool, dlab_autoscaler_peak(f, pool)),
                             DLAB_SCALER_REPLICAS_MAX);
    const double wanted = fmax(dlab_autoscaler_needed(f, pool, rate), (double)f->scaler.min_replicas);
    return (int64_t)fmin(wanted, (double)dlab_scaler_most(&f->scaler));
}
