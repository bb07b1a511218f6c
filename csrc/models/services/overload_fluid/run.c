/* One run: the steady states, the cascade and the response to a peak. See model.c. */
#include <math.h>

#include <distlab/real.h>

#include "models/services/overload_fluid/internal.h"

/* Compute the cascade. If the nodes with limits below t have failed, the others carry t (1 - F(t)) of the
 * capacity, and the pool holds up to the maximum of this (Daniels). Below that load, the surviving share u is
 * the larger root of u = 1 - F(load / u). */
static void cascade(const params *p, metrics *m)
{
    const dlab_overload_fluid *f = &p->feedback;
    const double low = p->node_limit * (1 - p->limit_spread), high = p->node_limit * (1 + p->limit_spread);
    const double width = high - low, strength = 2 * low >= high ? low : high * high / (4 * width);
    const double capacity = dlab_overload_fluid_capacity(f), load = p->offered / capacity,
                 n = (double)f->nodes;
    const double needed = fmax(1, ceil(n * p->offered / (strength * f->pool_capacity) - 1e-9));
    const double left = n - (double)f->failed_nodes;
    double survive = left >= needed;
    if (left >= needed && load > low && 2 * low < high)
        survive = fmin(1, (high + sqrt(fmax(0, high * high - 4 * width * load))) / (2 * width));
    m->cascade_size = left * (1 - survive);
    m->cascade_load = strength * capacity;
    m->spare_nodes = needed <= n ? n - needed : NAN;
}

/* Emit the response to a peak. The rate r of retries follows the failures with a lag: retry_delay dr/dt =
 * offered (A - 1) - r. Each step is exact for a constant amplification A. */
static int respond(const params *p, const dlab_overload_fluid *f, double retries, dlab_ctx *ctx)
{
    double now = 0;
    for (int i = 1; i <= RESPONSE_ROWS; i++)
        for (const double begin = now, end = p->duration * i / RESPONSE_ROWS; now < end;) {
            const bool peak = now < p->peak_time;
            const double offered = p->offered * (peak ? p->peak_factor : 1), attempts = offered + retries;
            const double success = dlab_overload_fluid_success(f, attempts, ctx);
            const response_row row = { now, offered, attempts,
                                       success * (f->repeated_failure ? offered : attempts) };
            if (ctx->err.code || (now == begin && dlab_emit(ctx, RESPONSE, &row))) return ctx->err.code;
            const double next =
                fmin(now + p->retry_delay / STEPS_PER_DELAY, peak ? fmin(end, p->peak_time) : end);
            const double target = offered * (dlab_overload_fluid_amplification(f, success) - 1);
            retries = target + (retries - target) * dlab_exp((now - next) / p->retry_delay);
            now = next;
        }
    return DLAB_OK;
}

/* The success ratio and amplification of a steady state. They follow from the success probability of one
 * attempt, except in a state that mixes the two sides of a jump. */
static void per_request(const dlab_overload_fluid *f, const dlab_balance *b, double *success,
                        double *amplification, dlab_ctx *ctx)
{
    const double once = dlab_overload_fluid_success(f, b->attempts, ctx);
    *amplification = dlab_overload_fluid_amplification(f, once);
    *success = f->repeated_failure ? once : fmin(1, once * *amplification);
    if (fabs(b->offered * *amplification - b->attempts) <= 1e-9 * (b->attempts + f->pool_capacity)) return;
    *success = b->goodput / b->offered;
    *amplification = b->attempts / b->offered;
}

int dlab_services_overload_fluid_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_overload_fluid f = p->feedback;
    if (p->bug == BUG_RETRIES_WEIGH_NOTHING) f.max_attempts = 1;
    dlab_overload_fluid_curve curve;
    dlab_balance states[DLAB_OVERLOAD_FLUID_POINTS];
    int count;
    if (dlab_overload_fluid_trace(&f, &curve, ctx) ||
        dlab_overload_fluid_solve(&f, &curve, p->offered, states, &count, ctx))
        return ctx->err.code;
    m->goodput = states[0].goodput;
    m->goodput_after = states[count - 1].goodput;
    per_request(&f, &states[0], &m->success_ratio, &m->amplification, ctx);
    per_request(&f, &states[count - 1], &m->success_after, &m->amplification_after, ctx);
    m->vulnerable = count > 1;
    m->stable_points = (count + 1) / 2;
    m->collapse_load = curve.collapse_load;
    m->recovery_load = curve.recovery_load;
    m->tipping_rate = count > 1 ? states[1].attempts : NAN;
    cascade(p, m);
    for (int i = 0; i < count; i++)
        if (dlab_emit(ctx, FIXED_POINTS, &states[i])) return ctx->err.code;
    for (int i = 0; dlab_wants(ctx, HYSTERESIS) && i < DLAB_OVERLOAD_FLUID_POINTS; i++)
        if (dlab_emit(ctx, HYSTERESIS, &curve.at[i])) return ctx->err.code;
    return dlab_wants(ctx, RESPONSE) ? respond(p, &f, states[0].attempts - p->offered, ctx) : ctx->err.code;
}
