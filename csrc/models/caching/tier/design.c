/* What follows from the parameters alone: sizes, rules, and whether they fit together. See tier.h. */
#include <stdio.h>

#include "models/caching/tier/internal.h"

int64_t dlab_tier_sites(const dlab_tier_params *p, int64_t level)
{
    return level == 0 ? p->edges : level < p->levels - 1 ? p->shields : 1;
}

int64_t dlab_tier_inner_capacity(const dlab_tier_params *p)
{
    const int64_t space = p->capacity * p->shards;
    const int64_t replicated =
        (p->hot_keys > 0 && p->hot_keys < p->keys ? p->hot_keys : p->keys) * p->variants;
    return space / p->replicas < replicated ? space / p->replicas : space - replicated * (p->replicas - 1);
}

int64_t dlab_tier_shards_max(const dlab_tier_params *p)
{
    return p->shards + (p->change > 0 ? p->change : 0);
}

int64_t dlab_tier_nodes(const dlab_tier_params *p)
{
    int64_t nodes = 1 + dlab_tier_sites(p, p->levels - 1) * dlab_tier_shards_max(p);
    for (int64_t level = 0; level < p->levels - 1; level++) nodes += dlab_tier_sites(p, level);
    return nodes;
}

dlab_tier_rules dlab_tier_rules_of(const dlab_tier_params *p, dlab_tier_bugs bugs)
{
    return (dlab_tier_rules){
        .lease = dlab_ns(p->lease),
        .grace = dlab_ns(p->stale_while_revalidate),
        .ahead = p->pattern == TIER_REFRESH_AHEAD ? dlab_ns(p->ttl * p->refresh_share) : 0,
        .sliding = bugs.resets_ttl ? dlab_ns(p->ttl) : 0,
        .one_flight = (p->coalesce || p->lease > 0) && !bugs.never_waits,
        .guards_fills = (p->pattern != TIER_CACHE_ASIDE || p->lease > 0) && !bugs.ignores_leases,
        .versions = p->version_check,
        .updates = p->invalidate == TIER_UPDATE || bugs.updates,
    };
}

int dlab_tier_check(const dlab_tier_params *p, const dlab_pool *pool, dlab_error *err)
{
    const int64_t nodes = dlab_tier_nodes(p), fewest = p->shards + (p->change < 0 ? p->change : 0);
    if (dlab_ns(p->warmup) >= dlab_ns(p->duration))
        return dlab_fail(err, DLAB_EINVAL, "warmup = %g s must be shorter than duration = %g s", p->warmup,
                         p->duration);
    if (nodes - 1 > TIER_CACHES_MAX)
        return dlab_fail(err, DLAB_EINVAL, "edges, shields, shards and change make %lld caches; at most %d",
                         (long long)nodes - 1, TIER_CACHES_MAX);
    if (fewest < 1)
        return dlab_fail(err, DLAB_EINVAL, "change = %lld leaves none of shards = %lld", (long long)p->change,
                         (long long)p->shards);
    if (p->replicas > fewest)
        return dlab_fail(err, DLAB_EINVAL, "replicas = %lld needs as many shards, but there are only %lld",
                         (long long)p->replicas, (long long)fewest);
    if (p->pattern == TIER_WRITE_BEHIND &&
        (dlab_tier_sites(p, p->levels - 1) > 1 || p->replicas > 1 || p->change != 0))
        return dlab_fail(err, DLAB_EINVAL,
                         "pattern = write_behind needs one lasting place for each key: use replicas = 1, "
                         "change = 0, and edges = 1 or levels = 2");
    if (dlab_faults_has(p->faults, pool, ~(TIER_FAULTS | 1u << DLAB_FAULT_REPAIR | 1u << DLAB_FAULT_LOAD)))
        return dlab_fail(err, DLAB_EINVAL, "faults of caches can be crash, pause, slow, isolate or gray");
    return dlab_faults_check_plan(p->faults, (uint32_t)nodes, pool, err);
}

/* If only the levels together have space for all entries, they divide them up one rare miss after the other.
 * That takes far longer than the past that steady_state.c replays, unless expiry undoes it. */
static bool levels_settle_slowly(const dlab_tier_params *p)
{
    const int64_t entries = p->keys * p->variants;
    const int64_t inner = dlab_tier_inner_capacity(p);
    const bool expires = p->ttl > 0 && p->ttl <= p->duration;
    return !expires && inner <= entries && inner + (p->levels - 1) * p->capacity > entries;
}

void dlab_tier_warn(const dlab_tier_params *p, dlab_warnings *to)
{
    if (p->initial_cache == TIER_WARM && levels_settle_slowly(p))
        dlab_warn_about(to, DLAB_WARNING_UNSETTLED, "warmup",
                        "the levels have space for all keys only together, so misses can keep falling for a "
                        "long time; compare with a much longer warmup");
    if (p->pattern == TIER_REFRESH_AHEAD && p->ttl == 0)
        dlab_warn_about(to, DLAB_WARNING_UNUSED, "pattern",
                        "refreshing ahead has no effect unless ttl is set");
    if (p->change != 0 && p->change_at >= p->duration)
        dlab_warn_about(to, DLAB_WARNING_SETTING, "change_at",
                        "the shards do not change unless change_at is before duration");
}
