/* Closed forms for the loads at which the pool collapses and recovers. See model.c. */
#include <math.h>

#include <distlab/real.h>

#include "models/services/overload_fluid/internal.h"

/* (1 - f^n) / (1 - f) attempts, where f = 1 - success. */
static double geometric(double success, double n)
{
    return success > 0 ? -expm1(n * log1p(-success)) / success : n;
}

/* At a cliff, both turning points lie at the capacity. L layers of m attempts without budgets act like one
 * layer of m^L attempts. */
int dlab_services_overload_fluid_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const dlab_overload_fluid *f = &p->feedback;
    const bool capped = f->retry_budget == DLAB_RETRY_BUDGET_RATE && f->layers == 1;
    const double n = dlab_pow((double)f->max_attempts, (double)f->layers),
                 most = capped ? 1 + f->retry_share : n;
    const double capacity = dlab_overload_fluid_capacity(f), correct = 1 - f->error_probability;
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx, f->overload_law == DLAB_OVERLOAD_CLIFF && !f->repeated_failure, NULL,
                     "overload_law = cliff, without repeated_failure") ||
        !dlab_assume(ctx, f->retry_budget == DLAB_RETRY_BUDGET_NONE || capped, NULL,
                     "no retry_budget, or one by rate in a single layer"))
        return DLAB_OK;
    values[0] = capacity / fmin(most, geometric(correct * f->overload_goodput, n));
    values[1] = capacity / fmin(most, geometric(correct, n));
    return DLAB_OK;
}
