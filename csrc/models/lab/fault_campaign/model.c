/* Chaos experiments on any other model, the subject. Each experiment states a steady-state hypothesis,
 * injects a fault into a treated group of runs and compares them with a control group (Basiri et al., 2016
 * and 2019). A campaign runs every experiment on every design, and a gate weighs the verdicts of each design.
 *
 * Assumptions: one run stands for one cell of a deployment during one period. Cells share nothing and each
 * period starts afresh. The blast radius is the share of the cells that are treated: it sets how fast
 * evidence and harm add up, and not the load of a cell. The experiment itself is in experiment.c. */
#include <stdio.h>

#include <distlab/vocabulary.h>

#include "models/lab/fault_campaign/fault_campaign.h"

enum { CELLS_MAX = 10000 };
enum { MATRIX_OUTPUT, SCORES_OUTPUT, EVIDENCE_OUTPUT };

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The experiments as they should be.", NULL, NULL)                                   \
    X(STOPS_AT_FIRST_SIGNIFICANCE, "stops_at_first_significance",                                       \
      "The test is repeated after every run, and ends when it is significant.", "theory.significant",   \
      "control=equal runs=12 alpha=0.3 reps=80")                                                        \
    X(ARMS_SHARE_STATE, "arms_share_state",                                                             \
      "Both groups draw the same random numbers, but are tested as independent.", "theory.significant", \
      "control=equal runs=6 alpha=0.3 reps=40")
DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_model_ref subject;
    dlab_hypothesis hypothesis;
    dlab_procedure procedure;
    dlab_ref experiments, designs;
    int32_t gate;
    double pass_score;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, subject, .text = "services.graph(jobs=100, workers=1, queue=2, max_attempts=1)",
               .group = "Subject", .doc = "Model to experiment on, with its parameters."),
    DLAB_GROUP(params, hypothesis, dlab_hypothesis_fields),
    DLAB_GROUP(params, procedure, dlab_procedure_fields),
    DLAB_FIELD(
        params, experiments, .table = &dlab_experiments_table, .group = "Campaign",
        .doc =
            "Several faults with their hypotheses; blank cells take the parameters. None: one experiment."),
    DLAB_FIELD(
        params, designs, .table = &dlab_designs_table,
        .doc = "Variants of the subject, each of which gets every experiment. None: the subject as it is."),
    DLAB_FIELD(params, gate, .choices = DLAB_NAMES(DLAB_GATES),
               .doc =
                   "Standard experiments that are added to yours: for services, or for replicated clusters."),
    DLAB_FIELD(params, pass_score, DLAB_SHARE, .dflt = 1,
               .doc = "Score that a design needs to pass the gate."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_finding first;
    dlab_ratio significant, refuted, aborted, gate_score, gate_passed;
    double total_harmed;
    dlab_ratio is_confirmed;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, first, dlab_finding_fields),
    DLAB_FIELD(metrics, is_confirmed, DLAB_MEASURED_SHARE,
               .doc = "1 if the hypothesis of the first experiment holds, 0 if it was refuted or the "
                      "experiment aborted; NaN if it is inconclusive or untested."),
    DLAB_FIELD(metrics, significant, DLAB_MEASURED_SHARE,
               .doc = "Share of the experiments with a significant effect: the power, or in an A/A test the "
                      "false alarms."),
    DLAB_FIELD(metrics, refuted, DLAB_MEASURED_SHARE,
               .doc = "Share of the experiments that refuted their hypothesis."),
    DLAB_FIELD(metrics, aborted, DLAB_MEASURED_SHARE, .doc = "Share of the experiments that were aborted."),
    DLAB_FIELD(metrics, gate_score, DLAB_MEASURED_SHARE,
               .doc = "Weighted share of the hypotheses that hold."),
    DLAB_FIELD(metrics, gate_passed, DLAB_MEASURED_SHARE, .doc = "Share of the designs that pass the gate."),
    DLAB_FIELD(metrics, total_harmed, .min = -INFINITY, .max = INFINITY, .may_be_nan = true,
               .doc = "Sum of `harmed` over all experiments."),
    DLAB_END,
};

typedef struct matrix_row {
    int64_t design, experiment;
    dlab_string design_name, experiment_name;
    dlab_finding finding;
    dlab_string worst_key;
} matrix_row;
static const dlab_field matrix_columns[] = {
    DLAB_FIELD(matrix_row, design, DLAB_COUNTED, .doc = "Number of the design."),
    DLAB_FIELD(matrix_row, experiment, DLAB_COUNTED, .doc = "Number of the experiment."),
    DLAB_FIELD(matrix_row, design_name, .doc = "Name of the design."),
    DLAB_FIELD(matrix_row, experiment_name, .doc = "Name of the experiment."),
    DLAB_GROUP(matrix_row, finding, dlab_finding_fields),
    DLAB_FIELD(matrix_row, worst_key, .doc = "Key of the worst treated run, for dl.run_setup."),
    DLAB_END,
};

typedef struct scores_row {
    int64_t design;
    dlab_string design_name;
    double score;
    int64_t blockers;
    bool passed;
} scores_row;
static const dlab_field scores_columns[] = {
    DLAB_FIELD(scores_row, design, DLAB_COUNTED, .doc = "Number of the design."),
    DLAB_FIELD(scores_row, design_name, .doc = "Name of the design."),
    DLAB_FIELD(scores_row, score, .max = 1, .doc = "Weighted share of the hypotheses that hold."),
    DLAB_FIELD(scores_row, blockers, DLAB_COUNTED, .doc = "Number of required hypotheses that do not hold."),
    DLAB_FIELD(scores_row, passed, .doc = "Whether it reaches `pass_score` without a blocker."),
    DLAB_END,
};

static const dlab_table outputs[] = {
    DLAB_ROWS(matrix, "The result of each experiment on each design."),
    DLAB_ROWS(scores, "The result of the gate for each design."),
    { .name = "evidence",
      .doc = "Every run of the subject.",
      .columns = dlab_evidence_columns,
      .row_size = sizeof(dlab_evidence_row) },
    { .name = NULL },
};

/* The number of experiments besides those of the gate: the rows of the table, or else the one that the
 * parameters describe. With a gate and no fault there is none, rather than an A/A test. */
static int64_t own_experiments(const params *p)
{
    if (p->experiments.count > 0) return p->experiments.count;
    return p->gate == DLAB_GATE_NONE || p->hypothesis.fault.count > 0;
}

static int64_t count_experiments(const params *p)
{
    int64_t count = own_experiments(p);
    for (const dlab_gate_item *item = dlab_gate_items(p->gate); item->name != NULL; item++) count++;
    return count;
}

static int64_t count_designs(const params *p) { return p->designs.count > 0 ? p->designs.count : 1; }

static const dlab_design_row *design_at(const params *p, const dlab_pool *pool, int64_t number)
{
    static const dlab_design_row unchanged;
    return p->designs.count > 0 ? (const dlab_design_row *)pool->tables[p->designs.table].rows + number
                                : &unchanged;
}

static dlab_experiment experiment_at(const params *p, const dlab_pool *pool, int64_t design, int64_t number)
{
    dlab_experiment x = { .procedure = &p->procedure,
                          .hypothesis = &p->hypothesis,
                          .name = "",
                          .weight = 1,
                          .peeks = p->bug == BUG_STOPS_AT_FIRST_SIGNIFICANCE,
                          .shares_keys = p->bug == BUG_ARMS_SHARE_STATE,
                          .design = design,
                          .number = number,
                          .evidence = EVIDENCE_OUTPUT };
    if (number < p->experiments.count) {
        const dlab_experiment_row *row =
            (const dlab_experiment_row *)pool->tables[p->experiments.table].rows + number;
        x.hypothesis = &row->hypothesis;
        x.name = row->name.text;
        x.weight = row->weight;
        x.required = row->required;
    }
    x.fault = dlab_phrase_text(pool, x.hypothesis->fault);
    if (number >= own_experiments(p)) {
        const dlab_gate_item *item = dlab_gate_items(p->gate) + (number - own_experiments(p));
        x.fault = item->fault;
        x.name = item->name;
        x.weight = item->weight;
        x.required = item->required;
    }
    return x;
}

static dlab_string name_or_number(const char *name, int64_t number)
{
    dlab_string out = { "" };
    if (*name != '\0') (void)snprintf(out.text, sizeof out.text, "%s", name);
    else (void)snprintf(out.text, sizeof out.text, "%d", (int)number);
    return out;
}

/* Prefix an error with the design or experiment in which it occurred. */
static void locate(dlab_error *err, const char *what, dlab_string name)
{
    const dlab_error told = *err;
    err->code = DLAB_OK;
    (void)dlab_fail(err, told.code, "%s '%s': %s", what, name.text, told.text);
}

/* Open every experiment on every design. visit may be NULL, and reports its errors in err. */
static int each_cell(const params *p, const dlab_pool *pool, void (*visit)(dlab_experiment *, void *),
                     void *arg, dlab_error *err)
{
    for (int64_t d = 0; d < count_designs(p) && err->code == DLAB_OK; d++) {
        const dlab_design_row *row = design_at(p, pool, d);
        dlab_setup *design =
            dlab_setup_vary(dlab_setup_of(pool, p->subject), dlab_phrase_text(pool, row->changes), err);
        for (int64_t e = 0; e < count_experiments(p) && err->code == DLAB_OK; e++) {
            dlab_experiment x = experiment_at(p, pool, d, e);
            if (dlab_experiment_open(&x, design, pool, err) == DLAB_OK && visit != NULL) visit(&x, arg);
            dlab_experiment_close(&x);
            if (err->code != DLAB_OK && count_experiments(p) > 1)
                locate(err, "experiment", name_or_number(x.name, e));
        }
        dlab_setup_close(design);
        if (err->code != DLAB_OK && p->designs.count > 0)
            locate(err, "design", name_or_number(row->name.text, d));
    }
    return err->code;
}

typedef struct campaign {
    const params *p;
    metrics *m;
    dlab_ctx *ctx;
    dlab_ratio score; /* of the current design */
    int64_t blockers;
} campaign;

static void end_design(campaign *c, const matrix_row *last)
{
    scores_row row = { .design = last->design,
                       .design_name = last->design_name,
                       .score = c->score.num / c->score.den,
                       .blockers = c->blockers };
    row.passed = row.blockers == 0 && row.score >= c->p->pass_score - 1e-12; /* sums of weights are rounded */
    dlab_ratio_add(&c->m->gate_score, row.score, 1);
    dlab_ratio_add(&c->m->gate_passed, row.passed, 1);
    c->score = (dlab_ratio){ 0, 0 };
    c->blockers = 0;
    (void)dlab_emit(c->ctx, SCORES_OUTPUT, &row);
}

static void run_cell(dlab_experiment *x, void *arg)
{
    campaign *c = arg;
    const dlab_finding *f = &x->finding;
    if (dlab_experiment_run(x, c->ctx)) return;
    if (x->design == 0 && x->number == 0) {
        const bool open = f->verdict == DLAB_FINDING_INCONCLUSIVE || f->verdict == DLAB_FINDING_UNTESTED;
        c->m->first = *f;
        c->m->is_confirmed = (dlab_ratio){ f->verdict == DLAB_FINDING_HOLDS, !open };
    }
    dlab_ratio_add(&c->m->significant, x->significant, 1);
    dlab_ratio_add(&c->m->refuted, f->verdict == DLAB_FINDING_REFUTED, 1);
    dlab_ratio_add(&c->m->aborted, f->verdict == DLAB_FINDING_ABORTED, 1);
    dlab_ratio_add(&c->score, f->verdict == DLAB_FINDING_HOLDS, x->weight);
    c->blockers += x->required && f->verdict != DLAB_FINDING_HOLDS;
    c->m->total_harmed += f->harmed;
    const matrix_row row = { .design = x->design,
                             .experiment = x->number,
                             .design_name = name_or_number(
                                 design_at(c->p, c->ctx->pool, x->design)->name.text, x->design),
                             .experiment_name = name_or_number(x->name, x->number),
                             .finding = *f,
                             .worst_key = x->worst_key };
    if (dlab_emit(c->ctx, MATRIX_OUTPUT, &row) == DLAB_OK && x->number == count_experiments(c->p) - 1)
        end_design(c, &row);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    campaign c = { .p = params_, .m = metrics_, .ctx = ctx };
    return each_cell(params_, ctx->pool, run_cell, &c, &ctx->err);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const dlab_procedure *how = &p->procedure;
    const double planned = how->planned_baseline + how->planned_effect;
    if (count_designs(p) * count_experiments(p) > CELLS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "designs times experiments must be at most %d, not %lld",
                         CELLS_MAX, (long long)(count_designs(p) * count_experiments(p)));
    if (!isfinite(how->duration) && how->looks > how->runs)
        return dlab_fail(err, DLAB_EINVAL, "looks = %lld must be at most runs = %lld", (long long)how->looks,
                         (long long)how->runs);
    if (isfinite(planned) && (planned < 0 || planned > 1))
        return dlab_fail(err, DLAB_EINVAL, "planned_baseline + planned_effect = %g is outside [0, 1]",
                         planned);
    return each_cell(p, pool, NULL, NULL, err);
}

static void add_steps(dlab_experiment *x, void *total)
{
    const double round =
        dlab_setup_steps(x->faulty) + dlab_control_size(x->procedure) * dlab_setup_steps(x->healthy);
    *(double *)total += (double)x->procedure->runs * round;
}

/* The steps of all runs. With a duration they are NaN, because the number of runs is known only after a pilot
 * run. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    dlab_error err = { .code = DLAB_OK };
    double total = 0;
    return isfinite(p->procedure.duration) || each_cell(p, pool, add_steps, &total, &err) ? NAN : total;
}

/* A fault may overload the subject on purpose, so only the subject's own warnings count. */
static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const dlab_setup *subject = dlab_setup_of(pool, ((const params *)params_)->subject);
    return subject != NULL && dlab_setup_warn(subject, text, size);
}

static const char *const theory_columns[] = { "effect", "significant", NULL };

/* Closed forms for one experiment with one look. Without a fault the effect is 0, and the probability of a
 * false alarm is alpha if the metric varies. With a planned effect on a share of requests, the power follows
 * from the normal approximation. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_procedure *how = &p->procedure;
    const double planned = how->planned_baseline + how->planned_effect;
    values[0] = values[1] = NAN;
    if (!dlab_assume(ctx,
                     p->experiments.count == 0 && p->gate == DLAB_GATE_NONE && how->looks <= 1 &&
                         !isfinite(p->hypothesis.abort_effect),
                     NULL, "one experiment with one look, without a gate or abort_effect"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "effect", "an experiment without a fault");
    dlab_explain_nan(
        ctx, "significant",
        "no fault, or a test of requests in one design with a planned effect, a duration and no leakage");
    if (p->hypothesis.fault.count == 0) {
        values[0] = 0;
        values[1] = how->control == DLAB_CONTROL_TWIN ? 0 : how->alpha;
    } else if (p->hypothesis.test == DLAB_TEST_REQUESTS && isfinite(planned + how->duration) &&
               how->leakage == 0 && p->designs.count <= 1) {
        const dlab_shares_test test = dlab_shares_test_of(how);
        values[1] = dlab_shares_power(&test, how->planned_baseline, planned,
                                      how->duration * how->blast_radius * how->traffic);
    }
    return DLAB_OK;
}

const dlab_model dlab_lab_fault_campaign = {
    DLAB_DESCRIPTOR,
    .name = "lab.fault_campaign",
    .headline = "x=runs y=significant control=equal fault=arrival_rate*=1.2",
    .title = "Chaos experiments and readiness gates on any other model",
    .doc = "Runs another model with and without a fault, and tests whether a metric stays within its "
           "tolerance. Shows how long an experiment must run, how many requests it harms, and which designs "
           "survive which faults. The columns up to `payoff` describe the first experiment on the first "
           "design; the table `matrix` has all of them.",
    .leaves_out = "resources that the two groups share, and state that lasts from one run to the next",
    .source = "Basiri et al., Chaos Engineering (IEEE Software 2016) and Automating Chaos Experiments in "
              "Production (ICSE 2019); Armitage, McPherson and Rowe, Repeated Significance Tests on "
              "Accumulating Data (JRSS A, 1969)",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
    DLAB_THEORY,
};
