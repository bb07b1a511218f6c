/* What a correct checker reports. See model.c. */
#include <math.h>

#include "models/check/isolation/internal.h"

int dlab_check_isolation_theory(const params *p, double *values, dlab_ctx *ctx)
{
    values[0] = dlab_assume(ctx, levels_kept(p), "false_alarms",
                            "a generated history without planted anomalies, from a store that provides one "
                            "of the checked levels")
                    ? 0
                    : NAN;
    values[1] = dlab_assume(ctx, levels_broken(p), "missed",
                            "a planted anomaly that one of the checked levels forbids")
                    ? 0
                    : NAN;
    values[2] = dlab_assume(ctx, is_small(p), "disagreements",
                            "a generated history of at most 6 short transactions, without planted anomalies")
                    ? 0
                    : NAN;
    return DLAB_OK;
}
