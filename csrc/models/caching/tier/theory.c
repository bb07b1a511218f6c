/* Closed forms from renewal theory. An entry goes through cycles: it is absent until a read comes, is
 * fetched, and lives. Ratios are those of the means of a cycle (Jung, Berger and Balakrishnan, INFOCOM 2003).
 * They hold in the steady state: after a warm start without fetch times, or in a run of many cycles. */
#include <distlab/real.h>

#include "models/caching/tier/internal.h"

enum { HIT_RATIO, EDGE_HIT_RATIO, ORIGIN_RATE, HERD_SIZE, LOST_PER_CRASH, THEORY_COLUMNS };
enum { MANY_CYCLES = 200 };

/* (1 - e^-x) / x, which is 1 at 0. */
static double mean_decay(double x) { return x < 1e-5 ? 1 - x / 2 : (1 - dlab_exp(-x)) / x; }

double dlab_tier_mean_lifetime(const dlab_tier_params *p, double write_rate)
{
    if (p->ttl == 0) return write_rate > 0 ? 1 / write_rate : INFINITY;
    return p->ttl * mean_decay(write_rate * p->ttl);
}

static double constant(const dlab_distribution *d, const dlab_pool *pool)
{
    return d->kind == DLAB_DIST_CONSTANT ? dlab_distribution_mean(d, pool) : NAN;
}

/* Time from a miss to its fill. */
static double fetch_time(const dlab_tier_params *p, const dlab_pool *pool)
{
    return constant(&p->recompute, pool) +
           (p->pattern == TIER_CACHE_ASIDE ? 4 : 2) * constant(&p->delay, pool);
}

/* Sum the cycles of all keys. Reads that arrive during a fetch join the herd; without coalescing, the last of
 * their fills starts the time to live. With age_counts, all edges expire together with their shield, and each
 * misses once per cycle. */
static void sum_cycles(const dlab_tier_params *p, double fetch, double *values, dlab_ctx *ctx)
{
    const bool waits = p->coalesce || p->lease > 0;
    const double caches = (double)(dlab_tier_sites(p, p->levels - 1) * p->variants), edges = (double)p->edges;
    double total = 0, hits = 0, edge_hits = 0, fetches = 0, herds = 0;
    for (int64_t k = 1; k <= p->keys && !dlab_step(ctx, 1); k++) total += dlab_pow((double)k, -p->zipf);
    for (int64_t k = 1; k <= p->keys && !dlab_step(ctx, 1); k++) {
        const double share = dlab_pow((double)k, -p->zipf) / total, rate = p->read_rate * share / caches;
        const double lifetime =
            dlab_tier_mean_lifetime(p, p->invalidate == TIER_DELETE ? p->write_rate * share : 0);
        const double served = rate * (lifetime + (waits ? 0 : fetch * (1 - mean_decay(rate * fetch))));
        const double reads = 1 + rate * fetch + served, cycles = p->read_rate * share / reads;
        const double first_misses =
            p->levels == 2 ? (edges - 1) * (1 - dlab_exp(-rate * lifetime / edges)) : 0;
        hits += share * served / reads;
        edge_hits += share * (served - first_misses) / reads;
        fetches += cycles * (waits ? 1 : 1 + rate * fetch);
        herds += cycles;
    }
    values[HIT_RATIO] = hits;
    values[EDGE_HIT_RATIO] = p->levels == 1 || p->write_rate == 0 ? edge_hits : NAN;
    values[ORIGIN_RATE] = fetches;
    values[HERD_SIZE] = fetches / herds;
}

/* A crash after an exponential uptime loses the writes since the last committed flush. A write is certainly
 * unsaved while it is younger than the latency of a flush. From there the probability falls linearly to 0
 * over one flush interval. */
static double lost_per_crash(const dlab_tier_params *p, const dlab_pool *pool)
{
    const double latency = constant(&p->delay, pool) + constant(&p->write_time, pool), c = p->crash_rate;
    const double x = c * p->flush_interval, falling = x < 1e-4 ? 0.5 - x / 6 : (1 - mean_decay(x)) / x;
    return p->write_rate / (double)p->shards *
           (latency * mean_decay(c * latency) + dlab_exp(-c * latency) * p->flush_interval * falling);
}

/* Does every entry go through the plain cycle of miss, fetch and expiry? */
static bool has_cycles(const dlab_tier_params *p, double fetch, dlab_ctx *ctx)
{
    const bool expires =
        p->ttl > 0 && p->ttl_jitter == 0 && p->stale_while_revalidate == 0 && p->revalidation.kind < 0;
    const bool stays = p->capacity == 0 && p->change == 0 && p->crash_rate == 0 && p->purge_at < 0;
    const bool simple = p->absent_share == 0 && p->replicas == 1 && !p->sticky && p->cache_service.kind < 0;
    const bool patient = p->timeout == 0 && p->lock_timeout == 0 && (p->lease == 0 || p->lease > fetch);
    const bool unwritten = p->write_rate == 0 || p->invalidate == TIER_SILENT;
    return dlab_assume(ctx, p->pattern <= TIER_READ_THROUGH && p->read_rate > 0, NULL,
                       "reads, with pattern = cache_aside or read_through") &&
           dlab_assume(ctx, expires, NULL, "a ttl without jitter, stale_while_revalidate or revalidation") &&
           dlab_assume(ctx, stays, NULL,
                       "that no entry is lost to a capacity, crash, purge or change of shards") &&
           dlab_assume(ctx, simple, NULL, "one replica, and no absent_share, sticky or cache_service") &&
           dlab_assume(ctx, 2 * fetch <= p->ttl, NULL,
                       "that a fetch takes a constant time of at most half the ttl") &&
           dlab_assume(ctx, patient, NULL, "no timeout or lock_timeout, and no lease shorter than a fetch") &&
           dlab_assume(
               ctx, p->invalidate_loss == 0 && (unwritten || (fetch == 0 && p->invalidate == TIER_DELETE)),
               NULL,
               "that writes leave the cache alone, or always delete entries whose fetches take no time");
}

int dlab_tier_theory(const dlab_tier_params *p, double *values, dlab_ctx *ctx)
{
    for (int k = 0; k < THEORY_COLUMNS; k++) values[k] = NAN;
    if (!dlab_assume(ctx, p->workers == 0 && p->faults.count == 0, NULL,
                     "no faults, and no limit on workers"))
        return DLAB_OK;
    dlab_explain_nan(
        ctx, "lost_per_crash",
        "pattern = write_behind, crashes, one level, constant delays and a run of 100 flush intervals");
    if (p->pattern == TIER_WRITE_BEHIND && p->crash_rate > 0 && p->levels == 1 &&
        p->duration >= MANY_CYCLES / 2 * p->flush_interval)
        values[LOST_PER_CRASH] = lost_per_crash(p, ctx->pool);

    const double fetch = fetch_time(p, ctx->pool);
    const bool is_long = p->duration - p->warmup >= MANY_CYCLES * (p->ttl + fetch);
    if (!has_cycles(p, fetch, ctx)) return DLAB_OK;
    if (p->xfetch_beta > 0) {
        dlab_explain_nan(ctx, "herd_size",
                         "for early fetches one key with many reads, one level, no coalescing or lease, "
                         "xfetch_beta of at least 0.5, and a run of 200 lifetimes");
        dlab_explain_nan(ctx, NULL, "xfetch_beta = 0");
        /* Early fetches start at a rate that grows by e^(1 / beta) during the first one (Vattani et al.). */
        const double mean = p->xfetch_beta * fetch, rate = p->read_rate / (double)(p->edges * p->variants);
        if (p->keys == 1 && p->levels == 1 && !p->coalesce && p->lease == 0 && is_long &&
            p->xfetch_beta >= 0.5 && rate * mean >= 20 * dlab_exp(1 / p->xfetch_beta) &&
            rate * mean <= 1e-3 * dlab_exp(p->ttl / mean))
            values[HERD_SIZE] = dlab_exp(1 / p->xfetch_beta);
        return DLAB_OK;
    }
    const bool steady = is_long || (p->initial_cache == TIER_WARM && fetch == 0 && p->levels == 1);
    if (dlab_assume(ctx, steady, NULL,
                    "a run of 200 lifetimes, or one warm level whose fetches take no time") &&
        dlab_assume(ctx, p->levels == 1 || (p->levels == 2 && p->age_counts && fetch == 0), NULL,
                    "one level, or two with age_counts and fetches that take no time"))
        sum_cycles(p, fetch, values, ctx);
    dlab_explain_nan(ctx, "edge_hit_ratio", "one level, or write_rate = 0");
    return ctx->err.code;
}
