/* The accounts of CFS bandwidth control; quota.h describes the rules. */
#include "models/services/container_pod/quota.h"

#include <distlab/distribution.h>

bool dlab_cfs_start(dlab_cfs *g, int64_t now)
{
    if (g->ticking) return false;
    if (g->refill_at <= now) g->refill_at += ((now - g->refill_at) / g->period + 1) * g->period;
    g->ticking = true;
    return true;
}

int64_t dlab_cfs_take(dlab_cfs *g)
{
    const int64_t amount = g->pool < g->slice ? g->pool : g->slice;
    g->pool -= amount;
    if (amount > 0) g->idle = false;
    return amount;
}

void dlab_cfs_return(dlab_cfs *g, int64_t *local)
{
    if (*local <= DLAB_CFS_KEPT_NS) return;
    g->pool += *local - DLAB_CFS_KEPT_NS;
    *local = DLAB_CFS_KEPT_NS;
}

bool dlab_cfs_has_slack(const dlab_cfs *g, int64_t now, int64_t delay)
{
    return g->pool > g->slice && g->refill_at - now >= delay + DLAB_CFS_CLOSE_NS;
}

bool dlab_cfs_refill(dlab_cfs *g, bool throttled)
{
    g->periods++;
    g->throttled_periods += throttled;
    g->bursts += g->refilled - g->pool > g->quota;
    g->pool = dlab_later(g->pool, g->quota);
    if (!g->accumulates && g->pool > g->quota + g->burst) g->pool = g->quota + g->burst;
    g->refilled = g->pool;
    g->refill_at += g->period;
    g->ticking = throttled || !g->idle;
    g->idle = !throttled;
    return g->ticking;
}
