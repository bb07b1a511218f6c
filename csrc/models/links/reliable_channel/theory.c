/* Closed forms of a transfer. See model.c. */
#include <math.h>

#include "models/links/reliable_channel/internal.h"

/* stop_and_wait: each transmission fails with a probability q and then costs a timeout. */
int dlab_links_reliable_channel_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const double n = packets_of(p), q = 1 - (1 - p->loss) * (1 - loss_of_acks(p));
    for (int i = 0; i < 4; i++) values[i] = NAN;
    if (!dlab_assume(ctx, p->faults.count == 0, NULL, "no faults") ||
        !dlab_assume(ctx, p->protocol == DLAB_RELIABLE_CHANNEL_STOP_AND_WAIT, NULL,
                     "protocol = stop_and_wait") ||
        !dlab_assume(ctx, p->reorder == 0 && timeout_of(p) >= round_trip(p), NULL,
                     "reorder = 0 and a timeout of at least a round trip") ||
        !dlab_assume(ctx, p->duplicate == 0 || loss_of_acks(p) == 0, NULL,
                     "duplicate = 0: a duplicate is a second chance for a lost acknowledgement") ||
        !dlab_assume(ctx, q > 0, NULL, "some loss"))
        return DLAB_OK;
    const double served = n * (p->rtt + 2 * wire(p, 0)) + p->payload / p->bandwidth;
    const double time = (double)p->handshake_rtts * p->rtt + served + n * timeout_of(p) * q / (1 - q);
    values[0] = p->payload / time;
    values[1] = isinf(p->bandwidth) ? 0 : values[0] / p->bandwidth;
    values[2] = time;
    values[3] = 1 / (1 - q);
    return DLAB_OK;
}
