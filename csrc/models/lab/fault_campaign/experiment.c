/* One experiment. The treated group and the control group grow side by side, one run of the subject at a
 * time. The abort rule sees every treated run; the test sees the data only at the planned looks.
 *
 * The key of a run follows from its group and its number alone, so all experiments and designs of a campaign
 * have common random numbers, and none of them depends on the others. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "models/lab/fault_campaign/group.h"
#include "models/lab/fault_campaign/steady.h"
#include "engine/frame/omissions.h"
#include "engine/frame/ratio.h"

#define YEAR (365 * 86400.0)
#define HOUR 3600.0
#define PILOT UINT64_MAX /* the child key of the pilot run, which counts the requests of a run */
enum { LOOK_STEPS = 50, RUNS_A_STEP = 16 };

/* Factors on the runs of an inconclusive experiment, as for an undecided assert; a test compares the two. */
enum {
    RESERVE = 4,       /* the distance to the limit is an estimate too, so aim at half of it */
    FACTOR_MAX = 1000, /* a value that seems to need more lies at its limit, perhaps by chance */
    FACTOR_BLIND = 100 /* the advice then, and for an open interval */
};

static const char SUCCESS[] = "success_ratio";

static const dlab_field *metric_called(const dlab_layout *metrics, const char *name, dlab_type type)
{
    for (int i = 0; i < metrics->count; i++)
        if (metrics->fields[i].type == type && strcmp(metrics->names[i], name) == 0)
            return &metrics->fields[i];
    return NULL;
}

static int find_metrics(dlab_experiment *x, const char *name, dlab_error *err)
{
    const dlab_layout *metrics = dlab_setup_metrics(x->healthy);
    const char *model = dlab_setup_model(x->healthy)->name;
    dlab_column usual;
    if (*name == '\0' && dlab_column_find(metrics, name = SUCCESS, model, &usual, NULL))
        return dlab_fail(err, DLAB_EINVAL, "%s has no %s: set metric to one of its columns", model, SUCCESS);
    if (dlab_tested_metric_find(&x->metric, x->healthy, name, err)) return err->code;
    x->violations = metric_called(metrics, "violations", DLAB_INT);
    x->counter = metric_called(metrics, SUCCESS, DLAB_RATIO);
    if (x->hypothesis->test != DLAB_TEST_REQUESTS) return DLAB_OK;
    if (x->metric.type != DLAB_RATIO || x->metric.field.max > 1)
        return dlab_fail(err, DLAB_EINVAL, "test=requests needs a share of requests, not %s: use test=runs",
                         name);
    if (x->counter == NULL) x->counter = metric_called(metrics, x->metric.name.text, DLAB_RATIO);
    return DLAB_OK;
}

int dlab_experiment_open(dlab_experiment *x, dlab_setup *design, const dlab_pool *pool, dlab_error *err)
{
    const dlab_hypothesis *h = x->hypothesis;
    dlab_error why = { .code = DLAB_OK };
    x->healthy = design;
    if (find_metrics(x, dlab_phrase_text(pool, h->metric), err)) return err->code;
    if (h->test == DLAB_TEST_REQUESTS && x->procedure->control == DLAB_CONTROL_TWIN)
        return dlab_fail(err, DLAB_EINVAL,
                         "test=requests needs independent groups: use control=equal or rest");
    if (isfinite(h->bound) && h->worse == DLAB_WORSE_EITHER)
        return dlab_fail(err, DLAB_EINVAL, "bound needs a direction: use worse=lower or worse=higher");
    if (isfinite(x->procedure->duration) && x->counter == NULL)
        return dlab_fail(err, DLAB_EINVAL, "duration needs a subject that counts requests in %s: use runs",
                         SUCCESS);
    x->faulty = dlab_setup_vary(design, x->fault, &why);
    const char *name = dlab_phrase_text(pool, h->metric);
    if (x->faulty != NULL) /* the fault may change the topology */
        (void)dlab_tested_metric_find(&x->faulty_metric, x->faulty, *name != '\0' ? name : SUCCESS, &why);
    return why.code == DLAB_OK ? DLAB_OK : dlab_fail(err, why.code, "fault: %s", why.text);
}

void dlab_experiment_close(dlab_experiment *x)
{
    dlab_setup_close(x->faulty);
    x->faulty = NULL;
}

typedef struct arm {
    int64_t runs;
    dlab_arm_sums values;       /* for the test and the abort rule */
    dlab_campaign_group group;  /* for the estimate and its interval */
    dlab_interval estimate;     /* at the last look */
    dlab_ratio share, requests; /* sums of the metric (test=requests) and of the counter */
    double last;
    uint64_t fingerprint; /* of the last run */
} arm;

typedef struct progress {
    dlab_experiment *x;
    dlab_ctx *ctx;
    arm control, treated;
    dlab_arm_sums differences; /* of twins */
    bool differed;             /* some twins differed, or the subject has no fingerprint to tell */
    bool has_failures;         /* some requests count as infinitely slow */
    double worst, se;
    dlab_interval excess; /* the tested value minus its limit, at the last look */
    bool about_runs;      /* the verdict is about the runs that were made, not about an interval */
    bool unsettled;       /* the interval would hold, but the treated runs have not settled */
    bool lasting;         /* the last treated run had no timed event */
    dlab_trends trends;   /* of the treated runs */
    dlab_level level;
    dlab_rng leaks;
} progress;

static dlab_ratio ratio_in(const dlab_field *field, const void *row)
{
    dlab_ratio ratio = { NAN, NAN };
    if (field != NULL && row != NULL) memcpy(&ratio, (const char *)row + field->offset, sizeof ratio);
    return ratio;
}

/* Run the subject with or without the fault, and keep what the metric needs. */
static int run_setup_once(dlab_experiment *x, bool faulty, uint64_t key, dlab_setup_result *result,
                          dlab_ctx *ctx)
{
    const dlab_tested_metric *m = faulty ? &x->faulty_metric : &x->metric;
    dlab_setup *setup = faulty ? x->faulty : x->healthy;
    if (dlab_setup_run(setup, key, m->table < 0 ? 0 : 1u << m->table, result, ctx)) return ctx->err.code;
    return m->counter != NULL ? dlab_tested_counter_check(m, setup, result, &ctx->err) : DLAB_OK;
}

static int run_treated(progress *g, uint64_t key, dlab_setup_result *result)
{
    const dlab_campaign_saved saved = dlab_campaign_trends_begin(&g->trends, g->ctx);
    const int code = run_setup_once(g->x, true, key, result, g->ctx);
    g->lasting = dlab_campaign_trends_end(saved, g->ctx);
    return code;
}

static dlab_ratio sum(dlab_ratio a, dlab_ratio b) { return (dlab_ratio){ a.num + b.num, a.den + b.den }; }

/* A change of the metric with the sign that makes harm positive. */
static double harm(int32_t worse, double change)
{
    return worse == DLAB_WORSE_EITHER ? fabs(change) : worse == DLAB_WORSE_LOWER ? -change : change;
}

static double level(const progress *g, const arm *a)
{
    if (g->x->hypothesis->test == DLAB_TEST_REQUESTS) return dlab_ratio_value(a->share);
    return a->values.n > 0 ? a->values.mean : NAN;
}

/* The unit of tolerance and abort_effect. */
static double scale(const progress *g)
{
    return g->x->hypothesis->relative ? fabs(level(g, &g->control)) : 1;
}

/* Keep the key of the worst treated run. A violated invariant is worst, then a missing value, then the most
 * harmful value. */
static void note_worst(progress *g, const dlab_setup_result *result, const dlab_evidence_row *row)
{
    dlab_experiment *x = g->x;
    const bool violated = x->violations != NULL && dlab_field_number(x->violations, result->metrics) > 0;
    const double from = x->hypothesis->worse == DLAB_WORSE_EITHER ? g->control.values.mean : 0;
    const double bad = violated               ? INFINITY
                       : isfinite(row->value) ? harm(x->hypothesis->worse, row->value - from)
                                              : 1e308;
    x->finding.violating_runs += violated;
    if (bad <= g->worst) return;
    g->worst = bad;
    x->worst_key = row->key;
}

static int add_run(progress *g, arm *a)
{
    dlab_experiment *x = g->x;
    const bool treated = a == &g->treated;
    const bool own_keys = !treated && x->procedure->control != DLAB_CONTROL_TWIN && !x->shares_keys;
    const uint64_t key = dlab_child_key(g->ctx->key, 2 * (uint64_t)a->runs + own_keys);
    dlab_setup_result result;
    dlab_evidence_row row = {
        .design = x->design, .experiment = x->number, .run = a->runs++, .treated = treated
    };
    row.faulty = treated || dlab_rng_unit(&g->leaks) < x->procedure->leakage;
    (void)snprintf(row.key.text, sizeof row.key.text, "%" PRIx64, key);
    if (treated ? run_treated(g, key, &result) : run_setup_once(x, row.faulty, key, &result, g->ctx))
        return g->ctx->err.code;
    const dlab_tested_metric *metric = row.faulty ? &x->faulty_metric : &x->metric;
    a->last = row.value = dlab_tested_metric_value(metric, &result);
    a->fingerprint = result.fingerprint;
    a->requests = sum(a->requests, ratio_in(x->counter, result.metrics));
    row.requests = ratio_in(x->counter, result.metrics).den;
    if (isfinite(row.value)) dlab_arm_add(&a->values, row.value);
    else x->finding.undefined_runs++;
    const dlab_setup *setup = row.faulty ? x->faulty : x->healthy;
    const double failed = x->accepts_failures ? 0 : dlab_tested_failed_share(metric, setup, &result);
    g->has_failures |= failed > DLAB_NO_FAILURES;
    if (dlab_rows_push(&a->group.failed, g->ctx->arena.memory, &g->ctx->err, failed)) return g->ctx->err.code;
    if (x->hypothesis->test == DLAB_TEST_REQUESTS) {
        const dlab_ratio share = ratio_in(&metric->field, dlab_tested_metric_row(metric, &result));
        if (share.num != floor(share.num) || share.den != floor(share.den))
            return dlab_fail(&g->ctx->err, DLAB_EINVAL,
                             "%s is %g of %g, which are not numbers of requests: use test=runs",
                             metric->column.name, share.num, share.den);
        a->share = sum(a->share, share);
    } else if (dlab_campaign_group_add(&a->group, metric, &result, &g->ctx->err)) {
        return g->ctx->err.code;
    }
    if (treated) note_worst(g, &result, &row);
    return dlab_emit(g->ctx, x->evidence, &row);
}

/* Add one treated run, after the control runs that fall into the same time. */
static int add_round(progress *g)
{
    const double due = round((double)(g->treated.runs + 1) * dlab_control_size(g->x->procedure));
    while ((double)g->control.runs < due)
        if (add_run(g, &g->control)) return g->ctx->err.code;
    if (add_run(g, &g->treated)) return g->ctx->err.code;
    const double difference = g->treated.last - g->control.last;
    if (isfinite(difference)) dlab_arm_add(&g->differences, difference);
    g->differed |=
        difference != 0 || g->treated.fingerprint == 0 || g->treated.fingerprint != g->control.fingerprint;
    return DLAB_OK;
}

/* The verdict on a confidence interval: it holds if all of it is within the tolerance, is refuted if none of
 * it is, and is otherwise inconclusive. */
static int32_t verdict_of(int32_t worse, double lower, double upper, double tolerance)
{
    const double least = worse == DLAB_WORSE_HIGHER ? -INFINITY : -tolerance;
    const double most = worse == DLAB_WORSE_LOWER ? INFINITY : tolerance;
    if (upper < least || lower > most) return DLAB_FINDING_REFUTED;
    return lower >= least && upper <= most ? DLAB_FINDING_HOLDS : DLAB_FINDING_INCONCLUSIVE;
}

static bool is_extreme(const dlab_campaign_group *group)
{
    return group->kind == DLAB_COLUMN_MAXIMUM || group->kind == DLAB_COLUMN_MINIMUM;
}

/* A bound on a maximum or a minimum, or at the end of the range, is about the runs that were made. */
static int32_t against_bound(progress *g, double alpha)
{
    const dlab_hypothesis *h = g->x->hypothesis;
    const dlab_campaign_group *group = &g->treated.group;
    dlab_interval v = g->treated.estimate;
    g->about_runs = h->test == DLAB_TEST_RUNS;
    if (h->test == DLAB_TEST_REQUESTS)
        v = dlab_proportion_interval(g->treated.share.num, g->treated.share.den, 1 - alpha);
    else if (is_extreme(group)) v.low = v.high = v.mean;
    else if (h->worse == DLAB_WORSE_HIGHER && h->bound == fmax(group->range.min, 0) && group->smallest >= 0)
        v.low = v.high = group->largest;
    else if (h->worse == DLAB_WORSE_LOWER && h->bound == group->range.max) v.low = v.high = group->smallest;
    else g->about_runs = false;
    g->excess =
        (dlab_interval){ .mean = v.mean - h->bound, .low = v.low - h->bound, .high = v.high - h->bound };
    return verdict_of(h->worse, g->excess.low, g->excess.high, 0);
}

static int32_t against_control(progress *g)
{
    const dlab_hypothesis *h = g->x->hypothesis;
    const dlab_finding *f = &g->x->finding;
    const double tolerance = h->tolerance * (h->relative ? fabs(f->baseline) : 1);
    const bool tied = g->differences.n > 0 && g->differences.mean == 0 && g->differences.squares == 0;
    const bool twins = g->x->procedure->control == DLAB_CONTROL_TWIN;
    const bool lower =
        h->worse == DLAB_WORSE_EITHER ? f->effect_lower + f->effect_upper < 0 : h->worse == DLAB_WORSE_LOWER;
    const double limit = lower ? -tolerance : tolerance;
    g->excess = (dlab_interval){ .mean = f->effect - limit,
                                 .low = f->effect_lower - limit,
                                 .high = f->effect_upper - limit };
    g->about_runs = twins && (is_extreme(&g->treated.group) || (tied && h->tolerance == 0 && f->effect == 0));
    if (g->about_runs) return verdict_of(h->worse, f->effect, f->effect, tolerance);
    const int32_t verdict = verdict_of(h->worse, f->effect_lower, f->effect_upper, tolerance);
    /* Test and interval can narrowly disagree about 0: the test decides. */
    if (h->tolerance == 0 && g->x->significant && harm(h->worse, f->effect) > 0) return DLAB_FINDING_REFUTED;
    return verdict == DLAB_FINDING_REFUTED && !g->x->significant ? DLAB_FINDING_INCONCLUSIVE : verdict;
}

static int estimate_arm(progress *g, arm *a, dlab_side *side)
{
    if (dlab_step(g->ctx, (uint64_t)a->runs / RUNS_A_STEP) ||
        dlab_campaign_group_estimate(&a->group, a->group.metric->column.q, &g->level, side, &g->ctx->err))
        return g->ctx->err.code;
    a->estimate = side->interval;
    if (a->group.kind == DLAB_COLUMN_MAXIMUM) a->estimate.mean = a->group.largest;
    if (a->group.kind == DLAB_COLUMN_MINIMUM) a->estimate.mean = a->group.smallest;
    return DLAB_OK;
}

/* Correct the effect on a latency, and the level that a bound is checked against, for the failed requests. */
static int count_failures(progress *g, const dlab_quantity_range *range, dlab_finding *f)
{
    dlab_side control, treated;
    if (dlab_campaign_group_count_failures(&g->control.group, &g->level, &control, &g->ctx->err) ||
        dlab_campaign_group_count_failures(&g->treated.group, &g->level, &treated, &g->ctx->err))
        return g->ctx->err.code;
    const bool twins = g->x->procedure->control == DLAB_CONTROL_TWIN;
    dlab_interval effect = { f->effect, f->effect_lower, f->effect_upper, NAN, 0 };
    if (isinf(control.interval.mean) || isinf(treated.interval.mean)) {
        const dlab_campaign_group *a = &g->control.group, *b = &g->treated.group;
        const dlab_interval excess = dlab_excess_of_failures(a->failed.rows, a->failed.count, b->failed.rows,
                                                             b->failed.count, twins, &g->level);
        effect = dlab_compare_infinite(false, control.interval, treated.interval, excess, effect);
    } else if (g->treated.group.kind == DLAB_COLUMN_QUANTILE) {
        effect = dlab_estimate_difference(&control, &treated, twins, range, &g->level);
    }
    if (!is_extreme(&g->treated.group) || isinf(treated.interval.mean))
        g->treated.estimate = treated.interval;
    /* The t test has seen only the answers. */
    if (effect.mean != f->effect) g->x->significant = effect.low > 0 || effect.high < 0;
    f->effect = effect.mean;
    f->effect_lower = effect.low;
    f->effect_upper = effect.high;
    return DLAB_OK;
}

/* The levels of both groups and their difference, with the intervals of a sweep. */
static int estimate_effect(progress *g, dlab_finding *f)
{
    dlab_side control, treated;
    if (estimate_arm(g, &g->control, &control) || estimate_arm(g, &g->treated, &treated))
        return g->ctx->err.code;
    const bool twins = g->x->procedure->control == DLAB_CONTROL_TWIN;
    dlab_quantity_range range = g->treated.group.range;
    if (!g->differed) range.variation = DLAB_CANNOT_VARY; /* a fault without effect is reported as untested */
    const dlab_interval v = dlab_estimate_difference(&control, &treated, twins, &range, &g->level);
    f->baseline = g->control.estimate.mean;
    f->treated = g->treated.estimate.mean;
    f->effect = f->treated - f->baseline;
    f->effect_lower = f->effect < v.low ? f->effect : v.low; /* that of extremes can lie outside */
    f->effect_upper = f->effect > v.high ? f->effect : v.high;
    return g->has_failures ? count_failures(g, &range, f) : DLAB_OK;
}

/* Test the data so far. An estimate reads all runs, so a look that cannot end the experiment makes none. */
static int look(progress *g, bool last)
{
    dlab_experiment *x = g->x;
    const dlab_procedure *p = x->procedure;
    dlab_finding *f = &x->finding;
    const bool twins = p->control == DLAB_CONTROL_TWIN, of_runs = x->hypothesis->test == DLAB_TEST_RUNS;
    const bool bounded = isfinite(x->hypothesis->bound);
    const double alpha = p->bonferroni ? p->alpha / (double)p->looks : p->alpha;
    const dlab_contrast c = twins     ? dlab_contrast_mean(g->differences, alpha)
                            : of_runs ? dlab_contrast_means(g->control.values, g->treated.values, alpha)
                                      : dlab_contrast_shares(g->control.share, g->treated.share, alpha);
    f->p_value = c.p;
    g->se = c.se;
    g->level.confidence = 1 - alpha;
    x->significant = c.p < alpha;
    if (!(last || bounded || x->significant || f->violating_runs > 0 || g->has_failures ||
          is_extreme(&g->treated.group)))
        return DLAB_OK;
    if (!of_runs) {
        f->baseline = level(g, &g->control);
        f->treated = level(g, &g->treated);
        f->effect = c.value;
        f->effect_lower = c.lower;
        f->effect_upper = c.upper;
    } else if (estimate_effect(g, f)) {
        return g->ctx->err.code;
    }
    f->verdict_code = bounded ? against_bound(g, alpha) : against_control(g);
    if (f->violating_runs > 0) f->verdict_code = DLAB_FINDING_REFUTED;
    if (f->verdict_code == DLAB_FINDING_REFUTED) return DLAB_OK;
    if (f->undefined_runs > 0) f->verdict_code = DLAB_FINDING_INCONCLUSIVE;
    else if (twins && !g->differed && *x->fault != '\0') f->verdict_code = DLAB_FINDING_UNTESTED;
    return DLAB_OK;
}

/* The factor on the runs that should move the interval off its limit; NaN if no number of runs does. */
static double deciding_factor(const progress *g)
{
    const dlab_interval v = g->excess;
    const double reach = 1 - (v.mean < 0 ? v.high : v.low) / v.mean; /* in distances to the limit */
    if (g->x->finding.undefined_runs > 0 || g->unsettled) return NAN;
    /* If all runs agree, the interval is a bound. It falls as 1 / (runs + z^2), not as a square root. */
    const double runs = (double)g->treated.runs, z = dlab_normal_quantile((1 - g->level.confidence) / 2);
    if (g->treated.values.squares == 0 && g->treated.group.kind != DLAB_COLUMN_QUANTILE &&
        (isfinite(g->x->hypothesis->bound) || g->control.values.squares == 0))
        return isfinite(reach) ? fmax(reach, 1) * (1 + z * z / runs) : NAN;
    const double factor = RESERVE * reach * reach;
    return factor <= FACTOR_MAX ? fmax(factor, RESERVE) : FACTOR_BLIND;
}

/* The size that an experiment needs for the planned effect. Without one, it is the size that decides an
 * inconclusive experiment, or else detects the measured effect; at a tolerance of 0, that is the same. */
static void estimate_size(const progress *g, dlab_finding *f)
{
    const dlab_procedure *p = g->x->procedure;
    const dlab_shares_test test = dlab_shares_test_of(p);
    const double runs = (double)f->treated_runs, per_run = f->exposed / runs;
    const double effect = isfinite(p->planned_effect) ? p->planned_effect : f->effect;
    if (g->x->hypothesis->test == DLAB_TEST_REQUESTS) {
        const double from = isfinite(p->planned_baseline) ? p->planned_baseline : f->baseline;
        f->runs_needed =
            dlab_shares_needed(&test, from, fmin(fmax(from + effect, 0), 1)) * runs / g->treated.share.den;
    } else {
        const double factor =
            (dlab_normal_quantile(p->power) - dlab_normal_quantile(p->alpha / 2)) * g->se / effect;
        f->runs_needed = isfinite(factor) ? fmax(factor * factor * runs, 2) : NAN;
    }
    const dlab_hypothesis *h = g->x->hypothesis;
    const bool decides = h->tolerance == 0 && !isfinite(h->bound) && f->runs_needed > runs && !g->unsettled;
    if (f->verdict_code == DLAB_FINDING_INCONCLUSIVE && !isfinite(p->planned_effect) && !decides)
        f->runs_needed = ceil(runs * deciding_factor(g));
    f->requests_needed = f->runs_needed * per_run;
    f->duration_needed = f->requests_needed / (p->blast_radius * p->traffic);
}

static void sum_up(const progress *g, dlab_finding *f)
{
    const dlab_experiment *x = g->x;
    const dlab_hypothesis *h = x->hypothesis;
    const dlab_ratio with = g->treated.requests, without = g->control.requests;
    const bool successes = x->counter != NULL && strcmp(x->counter->name, SUCCESS) == 0;
    const double lost =
        harm(successes ? DLAB_WORSE_LOWER : h->worse, dlab_ratio_value(with) - dlab_ratio_value(without));
    f->treated_runs = g->treated.runs;
    f->control_runs = g->control.runs;
    f->unseen = dlab_zero_bound((double)f->treated_runs, 1 - x->procedure->alpha);
    f->exposed = with.den;
    f->harmed = lost * with.den + 0.0; /* never -0 */
    f->elapsed = with.den / (x->procedure->blast_radius * x->procedure->traffic);
    f->yearly_loss = isfinite(h->outage_rate) ? h->outage_rate * YEAR * h->outage_time * lost + 0.0 : NAN;
    f->payoff = f->yearly_loss * HOUR / (h->effort + f->elapsed);
    estimate_size(g, f);
}

/* Set the number of treated runs. With a duration, a pilot run shows how many requests one run has. */
static int plan_runs(dlab_experiment *x, int64_t *runs, dlab_ctx *ctx)
{
    const dlab_procedure *p = x->procedure;
    dlab_setup_result pilot;
    *runs = p->runs;
    if (!isfinite(p->duration)) return DLAB_OK;
    if (dlab_setup_run(x->healthy, dlab_child_key(ctx->key, PILOT), 0, &pilot, ctx)) return ctx->err.code;
    const double wanted = p->duration * p->blast_radius * p->traffic,
                 each = ratio_in(x->counter, pilot.metrics).den;
    const double count = round(wanted / each), least = fmax((double)p->looks, 2);
    if (!(count >= least && count <= DLAB_EXPERIMENT_RUNS_MAX))
        return dlab_fail(
            &ctx->err, DLAB_ERANGE,
            "duration = %g s treats %g requests, and a run of the subject has %g: change one of them, "
            "so that there are %g to %d runs",
            p->duration, wanted, each, least, DLAB_EXPERIMENT_RUNS_MAX);
    *runs = (int64_t)count;
    return DLAB_OK;
}

/* Mark the experiment as untested unless some treated run differs from its twin; usually the first one does.
 * This is needed because independent groups differ even if the fault never takes effect. */
static int confirm_fault(dlab_experiment *x, int64_t runs, dlab_ctx *ctx)
{
    for (int64_t run = 0; run < runs; run++) {
        const uint64_t key = dlab_child_key(ctx->key, 2 * (uint64_t)run);
        dlab_setup_result with, without;
        if (run_setup_once(x, true, key, &with, ctx) || run_setup_once(x, false, key, &without, ctx))
            return ctx->err.code;
        if (with.fingerprint == 0 || with.fingerprint != without.fingerprint ||
            dlab_tested_metric_value(&x->faulty_metric, &with) !=
                dlab_tested_metric_value(&x->metric, &without))
            return DLAB_OK;
    }
    x->finding.verdict_code = DLAB_FINDING_UNTESTED;
    return DLAB_OK;
}

static int conduct(progress *g)
{
    dlab_experiment *x = g->x;
    dlab_ctx *ctx = g->ctx;
    const dlab_hypothesis *h = x->hypothesis;
    int64_t runs;
    if (plan_runs(x, &runs, ctx)) return ctx->err.code;
    const int64_t looks = x->peeks ? runs : x->procedure->looks;
    dlab_stream(ctx, &g->leaks, dlab_purpose_of("lab.campaign.leaks"), 0);
    for (int64_t done = 1; done <= runs; done++) {
        if (add_round(g)) return ctx->err.code;
        const double seen = harm(h->worse, level(g, &g->treated) - level(g, &g->control));
        const bool aborts = done < runs && seen > h->abort_effect * scale(g);
        if (!aborts && done * looks / runs == (done - 1) * looks / runs) continue;
        if (dlab_step(ctx, LOOK_STEPS) || look(g, aborts || done == runs)) return ctx->err.code;
        if (aborts && x->finding.violating_runs == 0) x->finding.verdict_code = DLAB_FINDING_ABORTED;
        if (aborts || x->finding.verdict_code == DLAB_FINDING_REFUTED || (x->peeks && x->significant)) break;
    }
    if (x->finding.verdict_code == DLAB_FINDING_HOLDS && !g->about_runs) {
        g->unsettled = dlab_campaign_is_unsettled(&g->trends, x->fault, ctx);
        if (g->lasting && !g->unsettled)
            dlab_campaign_warn_of_untested(g->treated.runs, g->treated.group.last_count, x->fault, ctx);
    }
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    if (g->unsettled) x->finding.verdict_code = DLAB_FINDING_INCONCLUSIVE;
    sum_up(g, &x->finding);
    const dlab_finding *f = &x->finding;
    const bool quiet = f->verdict_code == DLAB_FINDING_HOLDS ||
                       (f->verdict_code == DLAB_FINDING_INCONCLUSIVE && f->effect == 0);
    if (quiet && x->procedure->control != DLAB_CONTROL_TWIN && *x->fault != '\0')
        return confirm_fault(x, g->treated.runs, ctx);
    return DLAB_OK;
}

int dlab_experiment_run(dlab_experiment *x, dlab_ctx *ctx)
{
    progress g = { .x = x, .ctx = ctx, .worst = -INFINITY };
    const bool leaks = x->procedure->leakage > 0;
    g.control.group = dlab_campaign_group_open(leaks ? x->faulty : x->healthy, &x->metric, ctx);
    g.treated.group = dlab_campaign_group_open(x->faulty, &x->faulty_metric, ctx);
    const int code = conduct(&g);
    dlab_campaign_group_close(&g.control.group);
    dlab_campaign_group_close(&g.treated.group);
    dlab_trends_free(&g.trends);
    return code;
}
