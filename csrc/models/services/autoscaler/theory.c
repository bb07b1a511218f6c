/* A pulse that overloads a service in its steady state, in closed form. See autoscaler.h.
 *
 * The backlog is the integral of arrivals minus capacity until new replicas serve. Utilisation reads 100 %
 * however large the pulse is, so the first step of `target` is ceil(replicas / target), and no second one
 * follows before those replicas are ready. */
#include <distlab/closed_forms.h>

#include "models/services/autoscaler/autoscaler.h"

static const dlab_autoscaler_spike unknown = { NAN, NAN, NAN };

/* Whether the autoscaler changes nothing until the pulse, and then reacts to the first reading. */
static bool reacts_plainly(const dlab_scaler *a, double replicas, double utilisation, double start)
{
    const double ratio = floor(100 * utilisation + 1e-5) / 100 / a->target_utilisation;
    return a->autoscaler == DLAB_SCALER_TARGET && a->scale_signal == 1u << DLAB_SCALE_CPU &&
           a->scale_up_window == 0 && a->metric_window <= a->scale_period && a->metric_delay == 0 &&
           a->scale_down_window >= 2 * a->scale_period && dlab_ns(start) % dlab_ns(a->scale_period) == 0 &&
           ceil(replicas * ratio - 1e-7) == replicas && replicas >= (double)a->min_replicas &&
           replicas < (double)dlab_scaler_most(a) &&
           a->target_utilisation * (1 + a->scale_tolerance) < 1 - 1e-6;
}

dlab_autoscaler_spike dlab_autoscaler_theory(const dlab_autoscaler *f, const dlab_pool *pool)
{
    const dlab_autoscaler_load *w = &f->load;
    const dlab_scaler *a = &f->scaler;
    if (f->faults.count > 0 || f->method != DLAB_AUTOSCALER_FLUID || w->profile != DLAB_AUTOSCALER_PULSE ||
        f->rate_curve.count > 0 || f->queue != 0 || isfinite(f->dependency_capacity))
        return unknown;
    const double n = (double)dlab_autoscaler_first(f, pool, w->arrival_rate),
                 peak = dlab_autoscaler_peak(f, pool);
    const double speed = (double)f->workers / dlab_distribution_mean(&f->service, pool);
    const double start = w->period * (1 - w->burst_share), length = fmin(w->period, f->duration) - start;
    if (w->arrival_rate >= n * speed || peak <= n * speed * (1 + 1e-9) || length <= 0) return unknown;
    if (a->autoscaler == DLAB_SCALER_NONE) {
        const dlab_fluid fixed = dlab_fluid_spike(peak, length, n * speed, w->arrival_rate);
        const bool drains = w->period + fixed.drain_time < f->duration;
        return (dlab_autoscaler_spike){ fixed.backlog, drains ? fixed.drain_time : NAN, n };
    }
    if (!reacts_plainly(a, n, w->arrival_rate / (n * speed), start) || length < a->scale_period)
        return unknown;

    const double next = fmin(ceil(n / a->target_utilisation - 1e-7), (double)dlab_scaler_most(a));
    if (a->scale_growth >= 0 && next - n > fmax((double)a->scale_step, n * a->scale_growth)) return unknown;
    const double reaction = a->scale_period + a->startup_time;
    const double backlog = (peak - n * speed) * fmin(reaction, length), spare = next * speed - peak;
    if (length <= reaction)
        return (dlab_autoscaler_spike){ backlog, NAN, f->duration <= start + reaction ? next : NAN };
    if (spare <= 0) return unknown;
    return (dlab_autoscaler_spike){
        backlog, backlog / spare < fmin(reaction, length - reaction) ? backlog / spare : NAN, NAN
    };
}
