/* Recovery by checkpoint and replay. A process works for checkpoint_interval, stops for a checkpoint, and
 * goes on. Crashes are a Poisson process and can hit a checkpoint or a restart as well. After a restart, the
 * work since the last complete checkpoint takes as long again. This is the model of Young (1974), in the form
 * of Daly (2006). One step covers the time between two crashes, with any number of checkpoints. */
#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/messaging/event_store/event_store.h"
#include "engine/frame/ratio.h"

/* The waste is least at the root of this function. The interval x and the cost are multiples of
 * crash_mttf. */
static double slope(double x, void *cost) { return x + *(const double *)cost + dlab_log1p(-x); }

static double best_interval(const dlab_event_store_params *p)
{
    double cost = p->checkpoint_cost / p->crash_mttf;
    const double high = fmin(2 * sqrt(cost), 1 - 1e-15);
    if (slope(high, &cost) >= 0) return p->crash_mttf;
    return p->crash_mttf * dlab_root(slope, &cost, 0, high, 1e-13 * high);
}

int dlab_event_store_recover(const dlab_event_store_params *p, dlab_event_store_metrics *m, dlab_ctx *ctx)
{
    const double period = p->checkpoint_interval + p->checkpoint_cost;
    double to_redo = 0, recovering = 0;
    dlab_ratio recovery = { 0, 0 };
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("messaging.sourcing.crashes"), 0);
    for (int64_t crash = 0; crash < p->crashes && !dlab_step(ctx, 1); crash++) {
        const double lifetime = p->crash_mttf * dlab_rng_exponential(&rng);
        const double running = fmax(lifetime - p->restart_time, 0), checkpoints = floor(running / period);
        const double lost = fmin(fmax(running - checkpoints * period, 0), p->checkpoint_interval);
        m->wasted_fraction.num += fmax(lifetime - checkpoints * p->checkpoint_interval, 0);
        m->wasted_fraction.den += lifetime;
        dlab_histogram_record(&m->lost_work, dlab_event_store_ns(lost));
        if (lifetime < p->restart_time + to_redo) {
            recovering += crash > 0 ? lifetime : 0;
            continue;
        }
        if (crash > 0) dlab_ratio_add(&recovery, recovering + p->restart_time + to_redo, 1);
        recovering = 0;
        to_redo = lost;
    }
    m->recovery_time = dlab_ratio_value(recovery);
    m->young_interval = sqrt(2 * p->checkpoint_cost * p->crash_mttf);
    m->best_interval = best_interval(p);
    return ctx->err.code;
}
