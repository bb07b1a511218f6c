/* Closed forms for constant processing times, without crashes or reused keys. See idempotent_consumer.h. */
#include <distlab/real.h>

#include "models/messaging/idempotent_consumer/idempotent_consumer.h"
#include "models/messaging/idempotent_consumer/key_filter.h"

enum { MISSED, FALSE_DROPS, BALANCE, NEWER_READS };
enum { LARGE = 500 }; /* a filter follows its mean from this many keys for each key in progress */

static double constant(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_CONSTANT ? d->p[0] + d->shift : NAN;
}

/* Time from the lookup of a key until it is recorded. */
static double exposure(const dlab_idempotent_consumer_params *p)
{
    if (p->guard == CONSUMER_RECORD_FIRST) return 0;
    return constant(&p->service) + (p->operation == CONSUMER_FETCH ? 2 : 1) * constant(&p->store_delay);
}

/* The share of duplicates that are missed. A duplicate passes after its key has expired or, if nothing locks
 * the key, before the key is recorded. */
static double missed(const dlab_idempotent_consumer_params *p, const dlab_pool *pool)
{
    const double gap = exposure(p), later = 1 - p->concurrent_share, half_ns = 0.5e-9;
    if (p->store == CONSUMER_NO_STORE) return 1;
    if (dlab_idempotent_consumer_has_filters(p) || p->guard == CONSUMER_LEASE ||
        isnan(gap + constant(&p->store_delay)))
        return NAN;
    double share = 0;
    if (p->store == CONSUMER_WINDOW)
        share += later * dlab_distribution_tail(&p->duplicate_delay, pool, p->dedup_window + gap + half_ns);
    if (p->guard == CONSUMER_CHECK_THEN_ACT && gap > 0)
        share +=
            p->concurrent_share + later * dlab_distribution_cdf(&p->duplicate_delay, pool, gap - half_ns);
    return share;
}

/* The false-positive probability, averaged while the filters fill. A dropped key is not added; in a Bloom
 * filter that itself reported the key, adding it would have changed nothing. */
static double false_drops(const dlab_idempotent_consumer_params *p, dlab_ctx *ctx)
{
    if (!dlab_idempotent_consumer_has_filters(p)) return 0;
    const double n = (double)p->commands, first = constant(&p->delay) + constant(&p->store_delay);
    const double keys = fmin(fmin(n, (double)p->filter_keys), p->arrival_rate * p->dedup_window);
    const bool rotates = first + (n - 1) / p->arrival_rate >= p->dedup_window;
    if (isnan(first) || !(keys >= LARGE * (1 + exposure(p) * p->arrival_rate)) || p->reorder > 0 ||
        (rotates && p->duplicate > 0))
        return NAN;
    const dlab_key_filter f =
        dlab_key_filter_shape(p->store == CONSUMER_CUCKOO, (double)p->filter_keys, p->filter_error);
    double errors[CONSUMER_GENERATIONS_MAX] = { 0 }, held = 0, passes_older = 1, sum = 0;
    for (int64_t i = 0, current = 0; i < p->commands && !dlab_step(ctx, 1); i++) {
        const int64_t slot = (int64_t)((first + (double)i / p->arrival_rate) / p->dedup_window);
        if (slot != current) {
            current = slot;
            held = errors[slot % p->generations] = 0;
            passes_older = 1;
            for (int64_t g = 0; g < p->generations; g++) passes_older *= 1 - errors[g];
        }
        const double error = errors[slot % p->generations] = dlab_key_filter_error(&f, held);
        sum += 1 - passes_older + passes_older * error;
        held += passes_older * (p->store == CONSUMER_CUCKOO ? 1 - error : 1);
    }
    return sum / n;
}

/* The share of fetches that see a newer balance, because a command sent meanwhile has the same account. The
 * last commands of a run have fewer successors. */
static double newer_reads(const dlab_idempotent_consumer_params *p)
{
    const double lag =
        constant(&p->delay) + (p->store == CONSUMER_NO_STORE ? 1 : 2) * constant(&p->store_delay);
    if (p->operation != CONSUMER_FETCH || p->duplicate > 0 || p->reorder > 0 ||
        dlab_idempotent_consumer_has_filters(p) || isnan(lag))
        return NAN;
    const double n = (double)p->commands, accounts = (double)p->accounts;
    const double meanwhile = fmin(n, (double)(dlab_ns(lag) / dlab_ns(1 / p->arrival_rate)));
    const double unchanged = meanwhile > 0 ? dlab_pow(1 - 1 / accounts, meanwhile) : 1;
    return fmax(0, 1 - ((n - meanwhile) * unchanged + accounts * (1 - unchanged)) / n);
}

int dlab_idempotent_consumer_theory(const dlab_idempotent_consumer_params *p, double *values, dlab_ctx *ctx)
{
    values[MISSED] = values[FALSE_DROPS] = values[BALANCE] = values[NEWER_READS] = NAN;
    if (!dlab_assume(ctx, p->crash_probability == 0 && p->key_reuse == 0, NULL,
                     "crash_probability = 0 and key_reuse = 0") ||
        !dlab_assume(ctx, p->faults.count == 0, NULL, "no faults"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "missed_duplicates",
                     "duplicates, constant processing times, and neither a filter nor a lease");
    dlab_explain_nan(
        ctx, "false_drops",
        "constant times, a filter with many keys, no reordering, and no duplicates if the filter rotates");
    dlab_explain_nan(ctx, "balance",
                     "no filter, and operation = upsert, or add with constant processing times and no lease");
    dlab_explain_nan(ctx, "newer_reads",
                     "operation = fetch with constant delays, and no duplicates, reordering or filter");
    const double share = missed(p, ctx->pool);
    if (p->duplicate > 0) values[MISSED] = share;
    values[FALSE_DROPS] = false_drops(p, ctx);
    if (p->operation == CONSUMER_ADD) values[BALANCE] = (double)p->commands * (1 + p->duplicate * share);
    if (p->operation == CONSUMER_UPSERT && !dlab_idempotent_consumer_has_filters(p))
        values[BALANCE] = (double)p->commands;
    values[NEWER_READS] = newer_reads(p);
    return ctx->err.code;
}
