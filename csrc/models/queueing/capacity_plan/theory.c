/* The values with which a plan is compared. See model.c. */
#include <math.h>

#include "models/queueing/capacity_plan/internal.h"

/* Fewer expected cases in a run than this say little about their probability. */
static const double CASES_LEAST = 3;

static double if_visible(const dlab_capacity_plan *c, double p)
{
    return fmin(p, 1 - p) * (double)c->futures >= CASES_LEAST ? p : NAN;
}

/* The second method searches for the smallest fleet that meets the target after the losses. It doubles the
 * size before it bisects, which DLAB_FIRST_WHERE does not, because Erlang C is slow for large fleets. */
int dlab_queueing_capacity_plan_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const dlab_capacity_plan *c = plan_of(p);
    int64_t few = 0, enough = SERVERS_MAX;
    while (enough - few > 1) {
        const int64_t tried = 2 * few + 1 < enough ? 2 * few + 1 : (few + enough) / 2;
        if (waiting(c, dlab_capacity_plan_survivors(c, tried)) <= c->wait_target) enough = tried;
        else few = tried;
    }
    dlab_capacity_plan_risk risk;
    if (dlab_capacity_plan_miss(c, c->servers > 0 ? c->servers : enough, &risk, ctx)) return ctx->err.code;
    values[0] = (double)(enough * c->pools);
    dlab_explain_nan(ctx, NULL, "enough futures to expect at least 3 with a miss and 3 without");
    values[1] = if_visible(c, risk.at_peak);
    values[2] = if_visible(c, risk.any_time);
    return DLAB_OK;
}
