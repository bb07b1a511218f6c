/* Availability and durability of systems whose parts fail and are repaired, by Markov chains.
 *
 * A block of equal units works while enough of them do (availability_markov.h says how they fail). The
 * table `blocks` puts several blocks in series; `sites` are copies of the whole in parallel, and the
 * service is up while one of them is. Blocks and sites fail independently of each other, except that a
 * common cause takes down all units of a block.
 *
 * The same chain describes storage: units are disks or fragments, and data is lost when fewer than `required`
 * are left. mttdl and loss_probability then refer to one site, which gets no data back from the others.
 *
 * Steady states and first outages are exact. Rare outages do not show in a simulation of a year, so the
 * simulated path answers another question: what one year looks like. Downtime comes in few long outages, and
 * most years differ from the mean. Sources: Trivedi, Probability and Statistics with Reliability, Queuing and
 * Computer Science Applications (2002), chapter 8; Gibson, Redundant Disk Arrays (1992); Fleming (1975). */
#include <math.h>

#include <distlab/vocabulary.h>

#include "models/queueing/availability_markov/availability_markov.h"

enum { BLOCKS_MAX = 64, SITES_MAX = 10 };
static const double FAILURES_MAX = 1e9; /* on a simulated path */
static const double YEAR = 365 * 86400.0;

#define BUGS(X)                                                                                            \
    X(NONE, "none", "The model as it should be.", NULL, NULL)                                              \
    X(CREW_PER_UNIT, "crew_per_unit",                                                                      \
      "Every failed unit has a crew of its own, whatever repair_crews says, so availability is too high.", \
      "theory.availability", "units=5 required=4 mttf=20h mttr=1h")                                        \
    X(COMMON_CAUSE_IGNORED, "common_cause_ignored",                                                        \
      "All failures are independent, whatever common_cause says, so replicas show too many nines.",        \
      "theory.availability", "units=3 required=1 common_cause=0.1 mttf=20h mttr=1h")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_repairable block;
    dlab_ref blocks;
    int64_t sites;
    double loss_window, duration;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, block, dlab_repairable_fields),
    DLAB_FIELD(params, blocks, .table = &dlab_blocks_table, .group = "System",
               .doc = "Blocks that must all work. None: one block."),
    DLAB_FIELD(params, sites, .dflt = 1, .min = 1, .max = SITES_MAX, .low = 1, .high = 3,
               .doc = "Independent copies of the whole system, of which one is enough."),
    DLAB_FIELD(params, loss_window, .unit = "s", .display = "h", .dflt = 365 * 86400.0, .min = 0, .max = 1e12,
               .low = 3600, .high = 365 * 86400.0, .log_scale = true, .group = "Questions",
               .doc = "Time for loss_probability."),
    DLAB_FIELD(params, duration, .unit = "s", .display = "d", .dflt = 365 * 86400.0, .min = 1e-3, .max = 1e9,
               .low = 86400, .high = 3650 * 86400.0, .log_scale = true,
               .doc = "Length of the simulated path, by default a year."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    double availability, nines, downtime_per_year, outages_per_year, outage_mean, downtime_independent;
    double downtime_detect, downtime_diagnose, downtime_repair, sensitivity, mttdl, loss_probability;
    dlab_ratio simulated_availability;
    double simulated_downtime, simulated_outages;
    dlab_histogram outage_length;
} metrics;

#define MINUTES .unit = "s", .display = "min", .max = INFINITY, .may_be_nan = true
static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, availability, .max = 1, .doc = "Share of time that the service is up."),
    DLAB_FIELD(metrics, nines, .max = INFINITY,
               .doc = "Number of nines: -log10 of the share of time that the service is down."),
    DLAB_FIELD(metrics, downtime_per_year, MINUTES, .doc = "Mean downtime per year."),
    DLAB_FIELD(metrics, outages_per_year, .max = INFINITY, .doc = "Mean number of outages per year."),
    DLAB_FIELD(metrics, outage_mean, MINUTES, .doc = "Mean length of an outage."),
    DLAB_FIELD(metrics, downtime_independent, MINUTES,
               .doc = "Mean downtime per year if no failure had a common cause."),
    DLAB_FIELD(metrics, downtime_detect, MINUTES,
               .doc = "Part of `downtime_per_year` in which failures are detected."),
    DLAB_FIELD(metrics, downtime_diagnose, MINUTES,
               .doc = "Part of `downtime_per_year` in which failures are diagnosed."),
    DLAB_FIELD(metrics, downtime_repair, MINUTES,
               .doc = "Part of `downtime_per_year` in which units are repaired."),
    DLAB_FIELD(metrics, sensitivity, .max = INFINITY, .may_be_nan = true,
               .doc = "Change of `downtime_per_year` for a small change of all repair times, both in per "
                      "cent. 2: repairs that take 1 % less time mean 2 % less downtime."),
    DLAB_FIELD(
        metrics, mttdl, .unit = "s", .display = "d", .max = INFINITY,
        .doc = "Mean time to data loss, or to the first outage of a site, with all units up at first. For "
               "several blocks an approximation that adds their rates."),
    DLAB_FIELD(
        metrics, loss_probability, DLAB_MEASURED_SHARE,
        .doc = "Probability of data loss, or of an outage of a site, within `loss_window`. NaN if a block "
               "survives more than 100 failures."),
    DLAB_FIELD(metrics, simulated_availability, .max = 1,
               .doc = "Share of time that the service is up on the simulated path."),
    DLAB_FIELD(metrics, simulated_downtime, MINUTES, .doc = "Downtime on the simulated path."),
    DLAB_FIELD(metrics, simulated_outages, .max = INFINITY,
               .doc = "Outages that begin on the simulated path."),
    DLAB_FIELD(metrics, outage_length, MINUTES, .scale = 1e-9,
               .doc = "Length of the outages on the simulated path."),
    DLAB_END,
};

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

/* Copy the blocks to `out` and return their number; 0 with the error set. */
static size_t read_blocks(const params *p, dlab_repairable *out, dlab_ctx *ctx)
{
    size_t count = 0;
    const dlab_repairable *rows = dlab_table_rows(ctx, &dlab_blocks_table, p->blocks, &count);
    if (ctx->err.code) return 0;
    if (rows == NULL) {
        rows = &p->block;
        count = 1;
    }
    for (size_t i = 0; i < count; i++) out[i] = rows[i];
    return count;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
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
    if (dlab_availability_markov_simulate(blocks, count, p->sites, p->duration, &m->outage_length, &path,
                                          ctx))
        return ctx->err.code;
    m->simulated_availability = (dlab_ratio){ p->duration - path.down, p->duration };
    m->simulated_downtime = path.down;
    m->simulated_outages = (double)path.outages;
    return fill_comparisons(blocks, count, p->sites, m, ctx);
}

/* The rows of the table, or the single block. */
static const dlab_repairable *blocks_of(const params *p, const dlab_pool *pool, uint32_t *count)
{
    *count = p->blocks.count > 0 ? p->blocks.count : 1;
    return p->blocks.count == 0
               ? &p->block
               : (const dlab_repairable *)pool->tables[p->blocks.table].rows + p->blocks.first;
}

/* Expected failures on the simulated path. Their rate is limited by the units, or by what the crews can
 * repair. */
static double failures(const params *p, const dlab_pool *pool)
{
    uint32_t count;
    const dlab_repairable *blocks = blocks_of(p, pool, &count);
    double rate = 0;
    for (uint32_t i = 0; i < count; i++) {
        const dlab_repairable *b = &blocks[i];
        const double down = dlab_availability_markov_down(b),
                     crews = (double)(b->repair_crews > 0 ? b->repair_crews : b->units);
        rate += fmin((double)b->units / (b->mttf + down), crews / down);
    }
    return (double)p->sites * p->duration * rate;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    uint32_t count;
    if (p->blocks.count > BLOCKS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "blocks has %u rows; at most %d", p->blocks.count, BLOCKS_MAX);
    const dlab_repairable *blocks = blocks_of(p, pool, &count);
    for (uint32_t i = 0; i < count; i++)
        if (dlab_repairable_check(&blocks[i], err)) return err->code;
    if (failures(p, pool) > FAILURES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "%.3g failures in %g s; at most %.0e: use a shorter duration",
                         failures(p, pool), p->duration, FAILURES_MAX);
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    uint32_t count;
    (void)blocks_of(p, pool, &count);
    return 10 + 2 * failures(p, pool) * (1 + floor((double)p->sites * count / 20));
}

static const char *const theory_columns[] = { "availability", "mttdl", "simulated_availability", NULL };

/* Fewer outages on a path than this say little about its availability. */
static const double OUTAGES_LEAST = 3;

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_repairable blocks[BLOCKS_MAX];
    const size_t count = read_blocks(p, blocks, ctx);
    double up = 1, rate = 0;
    for (size_t i = 0; i < count; i++) {
        double availability, first;
        if (dlab_step(ctx, 200)) return ctx->err.code;
        dlab_availability_markov_solve(&blocks[i], &availability, &first);
        up *= availability;
        rate += 1 / first;
    }
    dlab_assume(ctx, !isnan(up), NULL, "at most 24 units in a block");
    dlab_explain_nan(ctx, "simulated_availability",
                     "one site, and a duration in which at least 3 outages are expected");
    values[0] = p->sites == 1 ? up : -expm1((double)p->sites * log1p(-up));
    values[1] = 1 / rate;
    values[2] = p->sites == 1 && p->duration * rate >= OUTAGES_LEAST ? values[0] : NAN;
    return ctx->err.code;
}

const dlab_model dlab_queueing_availability_markov = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "queueing.availability_markov",
    .headline = "x=mttr:600:36000 y=downtime_per_year",
    .title = "Availability and data loss with repairs",
    .doc =
        "Units fail and are repaired; a service needs some of them, and data survives while enough are left. "
        "Gives availability, downtime, mean time to data loss and the probability of loss for replicas, "
        "RAID, erasure codes and blocks in series, and simulates how one year turns out.",
    .leaves_out =
        "unreadable sectors, failures while data is copied back, and load on the units that are left",
    .source =
        "Trivedi, Probability and Statistics with Reliability, Queuing and Computer Science Applications "
        "(2002), chapter 8; Gibson, Redundant Disk Arrays (1992)",
    .bugs = bugs,
    .check = check,
    .steps = steps,
};
