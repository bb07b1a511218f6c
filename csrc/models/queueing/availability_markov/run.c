/* One run: the availability and durability of the system. See model.c. */
#include <math.h>

#include "models/queueing/availability_markov/internal.h"

static const double YEAR = 365 * 86400.0;

/* The share of downtime and the rate of outages of blocks in series and sites in parallel. `each` receives
 * those of the single blocks. */
static int system_downtime(const dlab_repairable *blocks, size_t count, int64_t sites, dlab_downtime *out,
                           dlab_downtime *each, dlab_ctx *ctx)
{
    double log_up = 0, rate = 0;
    for (size_t i = 0; i < count; i++) {
        if (dlab_availability_markov_steady(&blocks[i], NULL, &each[i], ctx)) return ctx->err.code;
        log_up += log1p(-each[i].share);
        rate += each[i].rate / (1 - each[i].share);
    }
    /* The outage of a block begins an outage of the site only while the other blocks are up. */
    const double down = 0 - expm1(log_up), up = exp(log_up), others = pow(down, (double)sites - 1);
    *out = (dlab_downtime){ down * others, up > 0 ? (double)sites * up * rate * others : 0 };
    return DLAB_OK;
}

static void scale_repairs(dlab_repairable *blocks, size_t count, double factor)
{
    for (size_t i = 0; i < count; i++) {
        blocks[i].detect *= factor;
        blocks[i].diagnose *= factor;
        blocks[i].mttr *= factor;
    }
}

/* Compute the sensitivity to repair times and the downtime without common causes. This changes `blocks`. */
static int fill_comparisons(dlab_repairable *blocks, size_t count, int64_t sites, metrics *m, dlab_ctx *ctx)
{
    const double step = 1e-3;
    dlab_downtime all[3], each[BLOCKS_MAX];
    scale_repairs(blocks, count, 1 + step);
    if (system_downtime(blocks, count, sites, &all[0], each, ctx)) return ctx->err.code;
    scale_repairs(blocks, count, 1 / (1 + step) / (1 + step));
    if (system_downtime(blocks, count, sites, &all[1], each, ctx)) return ctx->err.code;
    scale_repairs(blocks, count, 1 + step);
    for (size_t i = 0; i < count; i++) blocks[i].common_cause = 0;
    if (system_downtime(blocks, count, sites, &all[2], each, ctx)) return ctx->err.code;
    m->sensitivity = all[1].share > 0 ? fmax(0, log(all[0].share / all[1].share) / (2 * log1p(step))) : NAN;
    m->downtime_independent = YEAR * all[2].share;
    return DLAB_OK;
}

/* Split the downtime into detection, diagnosis and repair, in proportion to their times in each block. */
static void split_downtime(const dlab_repairable *blocks, size_t count, const dlab_downtime *each, metrics *m)
{
    double sum = 0;
    for (size_t i = 0; i < count; i++) sum += each[i].share;
    for (size_t i = 0; i < count && sum > 0; i++) {
        const double part =
            m->downtime_per_year * (each[i].share / sum) / dlab_availability_markov_down(&blocks[i]);
        m->downtime_detect += part * blocks[i].detect;
        m->downtime_diagnose += part * blocks[i].diagnose;
        m->downtime_repair += part * blocks[i].mttr;
    }
}

static int fill_losses(const params *p, const dlab_repairable *blocks, size_t count, metrics *m,
                       dlab_ctx *ctx)
{
    double rate = 0, kept = 0;
    for (size_t i = 0; i < count; i++) {
        double loss;
        rate += 1 / dlab_availability_markov_first(&blocks[i]);
        if (dlab_step(ctx, 1 + (uint64_t)blocks[i].units / 50) ||
            dlab_availability_markov_loss(&blocks[i], p->loss_window, &loss, ctx))
            return ctx->err.code;
        kept += log1p(-loss);
    }
    m->mttdl = 1 / rate;
    m->loss_probability = -expm1(kept);
    return DLAB_OK;
}

int dlab_queueing_availability_markov_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_repairable blocks[BLOCKS_MAX];
    dlab_downtime all, each[BLOCKS_MAX];
    dlab_availability_markov_path path;
    const size_t count = read_blocks(p, blocks, ctx);
    if (count == 0) return ctx->err.code;
    for (size_t i = 0; i < count; i++) {
        if (p->bug == BUG_CREW_PER_UNIT) blocks[i].repair_crews = 0;
        if (p->bug == BUG_COMMON_CAUSE_IGNORED) blocks[i].common_cause = 0;
    }
    if (system_downtime(blocks, count, p->sites, &all, each, ctx)) return ctx->err.code;
    m->availability = 1 - all.share;
    m->nines = all.share > 0 ? fmax(0, -log10(all.share)) : INFINITY;
    m->downtime_per_year = YEAR * all.share;
    m->outages_per_year = YEAR * all.rate;
    m->outage_mean = all.rate > 0 ? all.share / all.rate : NAN;
    split_downtime(blocks, count, each, m);
    if (fill_losses(p, blocks, count, m, ctx)) return ctx->err.code;
    if (dlab_availability_markov_simulate(blocks, count, p->sites, p->duration, p->interval,
                                          &m->outage_length, &path, ctx))
        return ctx->err.code;
    m->simulated_availability = (dlab_ratio){ p->duration - path.down, p->duration };
    m->simulated_downtime = path.down;
    m->simulated_outages = (double)path.outages;
    return fill_comparisons(blocks, count, p->sites, m, ctx);
}
