/* Closed forms of a campaign. See model.c. */
#include <math.h>

#include "models/lab/fault_campaign/internal.h"

/* Closed forms for one experiment with one look. Without a fault the effect is 0, and the probability of a
 * false alarm is alpha if the metric varies. With a planned effect on a share of requests, the power follows
 * from the normal approximation. */
int dlab_lab_fault_campaign_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const dlab_procedure *how = &p->procedure;
    const double planned = how->planned_baseline + how->planned_effect;
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx,
                     p->experiments.count == 0 && p->gate == DLAB_GATE_NONE && how->looks <= 1 &&
                         !isfinite(p->hypothesis.abort_effect),
                     NULL, "one experiment with one look, without a gate or abort_effect"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "effect", "an experiment without a fault");
    dlab_explain_nan(
        ctx, "significant",
        "no fault, or a test of requests in one design with a planned effect, a duration and no leakage");
    if (p->hypothesis.fault.count == 0) {
        values[0] = 0;
        values[1] = how->control == DLAB_CONTROL_TWIN ? 0 : how->alpha;
    } else if (p->hypothesis.test == DLAB_TEST_REQUESTS && isfinite(planned + how->duration) &&
               how->leakage == 0 && p->designs.count <= 1) {
        const dlab_shares_test test = dlab_shares_test_of(how);
        values[1] = dlab_shares_power(&test, how->planned_baseline, planned,
                                      how->duration * how->blast_radius * how->traffic);
    }
    return DLAB_OK;
}
