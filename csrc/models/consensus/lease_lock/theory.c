/* See run.h. The pause begins when `hold` is over, and the lease then counts from its last
 * renewal, so P(pause > rest of the lease) is averaged over the time the work took: for a lognormal pause
 * without renewal and with short work 1 - Phi(ln(lease / median) / sigma). */
#include <math.h>

#include "models/consensus/lease_lock/run.h"

enum { POINTS = 1 << 14 }; /* equally likely values of hold */

/* What is left of the lease when the pause begins. Times count from when the client hears that it has the
 * lock. NaN: the client does not write, because it notices that its lease is over or the store says so. */
static double at_pause(const dlab_lease_lock_case *c, double hold)
{
    const dlab_lease_lock_params *p = c->lock;
    const double d = c->delay, asks = p->fencing == DLAB_LEASE_LOCK_FENCED_BY_CLIENT ? 2 * d : 0;
    const double begins = hold + 2 * c->resource_delay + asks;
    const double last = isinf(p->renew) ? 0 : floor(begins / p->renew) * p->renew;
    const double heard = last > 0 ? last + d : -d; /* by the store */
    if (asks > 0 && heard + p->lease <= begins - d) return NAN;
    const double answered = begins - last >= 2 * d ? last : last - p->renew;
    const double relies = p->lease * (1 - p->lease_margin) + (last > 0 && answered > 0 ? answered : -2 * d);
    return p->algorithm != DLAB_LEASE_LOCK_SESSION && begins >= relies ? NAN : heard + p->lease - begins;
}

double dlab_lease_lock_overruns(const dlab_lease_lock_case *c)
{
    double sum = 0, writes = 0;
    for (int i = 0; i < POINTS; i++) {
        const double left = at_pause(c, dlab_distribution_quantile(c->hold, c->pool, (i + 0.5) / POINTS));
        if (isnan(left)) continue;
        writes++;
        if (left <= 0) sum++;
        else if (c->pause->kind >= 0) sum += dlab_distribution_tail(c->pause, c->pool, left);
    }
    return writes > 0 ? sum / writes : NAN;
}
