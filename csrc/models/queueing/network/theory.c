/* The steady state with which a run is compared. See model.c. */
#include <math.h>

#include "models/queueing/network/internal.h"

/* A simulation is compared with the exact steady state, and mean value analysis with convolution. */
int dlab_queueing_network_theory(const params *p, double *values, dlab_ctx *ctx)
{
    dlab_queueing_network_layout net;
    dlab_queueing_network_means means;
    dlab_error none = { .code = DLAB_OK };
    for (int i = 0; i < 4; i++) values[i] = NAN;
    if (dlab_queueing_network_read(&p->net, &net, ctx) || dlab_queueing_network_means_open(&net, &means, ctx))
        return ctx->err.code;
    const bool simulated = p->method == METHOD_SIMULATION;
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults") ||
        !dlab_assume(ctx, p->pause.kind < 0 && net.load != DLAB_QUEUEING_NETWORK_SKIPPING, NULL,
                     "no pauses, and an open or closed load") ||
        !dlab_assume(ctx, dlab_queueing_network_check_product_form(&net, &none) == DLAB_OK, NULL,
                     "that service at a fifo station is exponential, with one mean for all classes") ||
        !dlab_assume(ctx, !dlab_queueing_network_is_overloaded(&net, 1), NULL, "a utilisation below 1") ||
        !dlab_assume(ctx, !simulated || !dlab_queueing_network_falls_into_step(&net, ctx->pool), NULL,
                     "some randomness: clients whose times are all constant keep their rhythm") ||
        !dlab_assume(
            ctx,
            simulated || (net.load != DLAB_QUEUEING_NETWORK_OPEN && dlab_queueing_network_fits_mva(&net)),
            NULL,
            "with method = exact a closed network of single servers, for which a second method is known"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "utilisation", "a station with a limited number of servers");
    if (solve(&net, -1, true, &means, ctx)) return ctx->err.code;
    const int k = dlab_queueing_network_bound(&net).bottleneck;
    double busy = 0;
    values[0] = values[3] = 0;
    for (int r = 0; r < net.classes; r++) {
        values[0] += means.throughput[r];
        if (k >= 0) busy += means.throughput[r] * net.demand[r * net.stations + k];
        for (int i = 0; i < net.stations; i++) values[3] += means.in_station[r * net.stations + i];
    }
    values[1] = mean_response(&net, &means);
    values[2] = k >= 0 ? fmin(1, busy / (double)net.station[k].is.servers) : NAN;
    return DLAB_OK;
}
