/* What a correct checker reports, and the share of stale reads. See model.c. */
#include <math.h>

#include "models/check/session/internal.h"

static bool is_exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

/* Writes to a key arrive at rate r, and another site shows one after an exponential time of mean L. A read at
 * a random site misses the last write, of age s, with probability c exp(-s/L), c = 1 - 1/sites. It returns
 * what was replaced more than t ago if it misses all writes of the last t and the one before them:
 *     exp(-r (t - c L (1 - exp(-t/L)))) * c exp(-t/L) r / (r + 1/L) */
int dlab_check_session_theory(const params *p, double *values, dlab_ctx *ctx)
{
    const dlab_replica_store *m = &p->made;
    values[0] = values[1] = has_ground_truth(p) ? 0 : NAN;
    values[2] = values[3] = NAN;
    dlab_explain_nan(ctx, "missed false_alarms",
                     "a generated history of moderate size without crashes, whose version_order is not "
                     "sessions, checked for causal consistency");
    const bool spread = m->routing == DLAB_ROUTING_ANY || m->clients % m->sites == 0;
    if (!dlab_assume(ctx, p->history.count == 0 && p->version_order != DLAB_VERSION_ORDER_SESSIONS, NULL,
                     "a generated history whose version_order is not sessions") ||
        !dlab_assume(ctx, is_exponential(&m->think_time) && is_exponential(&m->delay), NULL,
                     "that think_time and delay are exponential") ||
        !dlab_assume(ctx, spread && m->sites > 1, NULL, "several sites with equal shares of the clients") ||
        !dlab_assume(ctx, m->delivery == DLAB_DELIVERY_ARRIVAL && m->loss == 0 && m->crash_fraction == 0,
                     NULL, "delivery = arrival, without loss or crashes") ||
        !dlab_assume(ctx, p->guarantees >> DLAB_GUARANTEE_BOUNDED_STALENESS & 1, NULL,
                     "that bounded staleness is among the guarantees"))
        return DLAB_OK;
    const double think = dlab_distribution_mean(&m->think_time, ctx->pool);
    const double delay = dlab_distribution_mean(&m->delay, ctx->pool), t = p->staleness_bound;
    const double rate = (double)m->clients * (1 - m->read_fraction) / (think * (double)m->keys);
    const double elsewhere = 1 - 1 / (double)m->sites, late = exp(-t / delay);
    if (!dlab_assume(ctx, rate != 0 && m->read_fraction > 0 && delay != 0, NULL,
                     "reads, writes, and a delay above 0"))
        return DLAB_OK;
    values[2] = elsewhere * rate / (rate + 1 / delay);
    if (dlab_assume(ctx, p->versions_bound == 0, NULL, "no versions_bound"))
        values[3] = values[2] * late * exp(-rate * (t - elsewhere * delay * (1 - late)));
    return DLAB_OK;
}
