/* Chaos experiments on any other model, the subject. Each experiment states a steady-state hypothesis,
 * injects a fault into a treated group of runs and compares them with a control group (Basiri et al., 2016
 * and 2019). A campaign runs every experiment on every design, and a gate weighs the verdicts of each design.
 *
 * Cells share nothing and each period starts afresh. The blast radius is the share of the cells that are
 * treated. The experiment itself is in experiment.c. */
#include <math.h>
#include <string.h>

#include "engine/frame/frame.h"
#include "engine/frame/warning.h"
#include "models/lab/fault_campaign/internal.h"

enum { CELLS_MAX = 10000 };

static const char *const bug_names[] = { FAULT_CAMPAIGN_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { FAULT_CAMPAIGN_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

static const dlab_field param_fields[] = {
    DLAB_FIELD(params, subject, .text = "services.graph(jobs=100, workers=1, queue=2, max_attempts=1)",
               .group = "Subject", .label = "Model under test",
               .doc = "Model to experiment on, with its parameters."),
    DLAB_GROUP(params, hypothesis, dlab_hypothesis_fields),
    DLAB_GROUP(params, procedure, dlab_procedure_fields),
    DLAB_FIELD(
        params, experiments, .table = &dlab_experiments_table, .group = "Campaign",
        .doc =
            "Several faults with their hypotheses; blank cells take the parameters. None: one experiment."),
    DLAB_FIELD(
        params, designs, .table = &dlab_designs_table,
        .doc = "Variants of the subject, each of which gets every experiment. None: the subject as it is."),
    DLAB_FIELD(params, gate, .choices = DLAB_NAMES(DLAB_GATES), .label = "Readiness gate",
               .doc =
                   "Standard experiments that are added to yours: for services, or for replicated clusters."),
    DLAB_FIELD(params, pass_score, DLAB_SHARE, .dflt = 1, .when = "result.gate_score < 1",
               .label = "Score needed to pass", .doc = "Score that a design needs to pass the gate."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_GROUP(metrics, first, dlab_finding_fields),
    DLAB_FIELD(metrics, is_confirmed, DLAB_VERDICT, .label = "Hypothesis confirmed",
               .doc = "1 if the hypothesis of the first experiment holds, otherwise 0."),
    DLAB_FIELD(metrics, significant, DLAB_MEASURED_SHARE, .label = "Significant experiments",
               .doc = "Share of the experiments with a significant effect: the power, or in an A/A test the "
                      "false alarms."),
    DLAB_FIELD(metrics, refuted, DLAB_MEASURED_SHARE, .label = "Refuted hypotheses",
               .doc = "Share of the experiments that refuted their hypothesis."),
    DLAB_FIELD(metrics, aborted, DLAB_MEASURED_SHARE, .label = "Aborted experiments",
               .doc = "Share of the experiments that were aborted."),
    DLAB_FIELD(metrics, gate_score, DLAB_MEASURED_SHARE,
               .doc = "Weighted share of the hypotheses that hold."),
    DLAB_FIELD(metrics, gate_passed, DLAB_VERDICT, .label = "Designs that pass the gate",
               .doc = "Share of the designs that pass the gate."),
    DLAB_FIELD(metrics, total_harmed, .min = -INFINITY, .max = INFINITY, .may_be_nan = true,
               .label = "Requests harmed in all experiments", .doc = "Sum of `harmed` over all experiments."),
    DLAB_END,
};

static const dlab_field matrix_columns[] = {
    DLAB_FIELD(matrix_row, design, DLAB_COUNTED, .doc = "Number of the design."),
    DLAB_FIELD(matrix_row, experiment, DLAB_COUNTED, .doc = "Number of the experiment."),
    DLAB_FIELD(matrix_row, design_name, .doc = "Name of the design."),
    DLAB_FIELD(matrix_row, experiment_name, .doc = "Name of the experiment."),
    DLAB_GROUP(matrix_row, finding, dlab_finding_fields),
    DLAB_FIELD(matrix_row, worst_key, .doc = "Key of the worst treated run, for dl.run_setup."),
    DLAB_END,
};

static const dlab_field scores_columns[] = {
    DLAB_FIELD(scores_row, design, DLAB_COUNTED, .doc = "Number of the design."),
    DLAB_FIELD(scores_row, design_name, .doc = "Name of the design."),
    DLAB_FIELD(scores_row, score, .max = 1, .label = "Gate score",
               .doc = "Weighted share of the hypotheses that hold."),
    DLAB_FIELD(scores_row, blockers, DLAB_COUNTED, .label = "Unmet required hypotheses",
               .doc = "Number of required hypotheses that do not hold."),
    DLAB_FIELD(scores_row, passed, .label = "Gate passed",
               .doc = "Whether it reaches `pass_score` without a blocker."),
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

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_lab_fault_campaign_run(params_, metrics_, ctx);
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
    return dlab_lab_fault_campaign_each_cell(p, pool, NULL, NULL, err);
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
    return isfinite(p->procedure.duration) ||
                   dlab_lab_fault_campaign_each_cell(p, pool, add_steps, &total, &err)
               ? NAN
               : total;
}

/* A warning that a parameter of the subject has no effect. */
typedef struct unused_setting {
    const char *name;
    bool here, everywhere; /* this experiment has it too; all so far have it */
} unused_setting;

static void find_unused(void *arg, const dlab_warning *w)
{
    unused_setting *unused = arg;
    unused->here |= w->code == DLAB_WARNING_UNUSED && strcmp(w->subject, unused->name) == 0;
}

static void confirm_unused(dlab_experiment *x, void *arg)
{
    unused_setting *unused = arg;
    unused->here = false;
    dlab_setup_warnings(x->faulty, &(dlab_warnings){ find_unused, unused });
    unused->everywhere &= unused->here;
}

typedef struct campaign_warnings {
    const params *p;
    const dlab_pool *pool;
    dlab_warnings *to;
} campaign_warnings;

/* A parameter has an effect if any design or fault gives it one. */
static void pass_warning_on(void *arg, const dlab_warning *w)
{
    const campaign_warnings *c = arg;
    dlab_warning own = *w;
    if (w->code == DLAB_WARNING_UNUSED) {
        unused_setting unused = { .name = w->subject, .everywhere = true };
        dlab_error err = { .code = DLAB_OK };
        if (dlab_lab_fault_campaign_each_cell(c->p, c->pool, confirm_unused, &unused, &err) ||
            !unused.everywhere)
            return;
    }
    dlab_appender subject = dlab_appender_of(own.subject, sizeof own.subject);
    dlab_append(&subject, "subject.%s", w->subject);
    c->to->take(c->to->arg, &own);
}

/* The settings of designs and faults that are idle in an experiment, and those that take effect in one. */
typedef struct changed_settings {
    const dlab_setup *subject;
    dlab_layout params;
    bool is_idle_here[DLAB_FIELDS_MAX], takes_effect[DLAB_FIELDS_MAX];
    bool has_idle;       /* in any experiment */
    bool gives_warnings; /* in the second pass over the experiments */
    dlab_warnings *to;
} changed_settings;

static void note_idle_change(void *arg, const dlab_warning *w)
{
    changed_settings *changes = arg;
    const int k = w->code == DLAB_WARNING_UNUSED ? dlab_layout_number(&changes->params, w->subject) : -1;
    dlab_pool pool;
    if (k < 0 ||
        !dlab_field_is_default(&changes->params.fields[k], dlab_setup_params(changes->subject, &pool)))
        return;
    changes->is_idle_here[k] = true;
    changes->has_idle = true;
    if (!changes->gives_warnings || changes->takes_effect[k]) return;
    changes->takes_effect[k] = true; /* one warning is enough */
    changes->to->take(changes->to->arg, w);
}

static void note_changes(dlab_experiment *x, void *arg)
{
    changed_settings *changes = arg;
    memset(changes->is_idle_here, 0, sizeof changes->is_idle_here);
    dlab_setup_warnings(x->faulty, &(dlab_warnings){ note_idle_change, changes });
    dlab_pool pool;
    const void *row = dlab_setup_params(x->faulty, &pool);
    for (int k = 0; k < changes->params.count; k++)
        changes->takes_effect[k] |=
            !changes->is_idle_here[k] && !dlab_field_is_default(&changes->params.fields[k], row);
}

/* A change switches nothing on. Name the settings that a design or a fault brings, and that never apply. */
static void warn_of_idle_changes(const campaign_warnings *c, const dlab_setup *subject)
{
    changed_settings changes = { .subject = subject, .to = c->to };
    dlab_error err = { .code = DLAB_OK };
    if (dlab_layout_init(&changes.params, dlab_setup_model(subject)->params, &err) ||
        dlab_lab_fault_campaign_each_cell(c->p, c->pool, note_changes, &changes, &err) || !changes.has_idle)
        return;
    changes.gives_warnings = true;
    (void)dlab_lab_fault_campaign_each_cell(c->p, c->pool, note_changes, &changes, &err);
}

/* A fault may overload the subject on purpose, so only the subject's own warnings count. */
static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    campaign_warnings c = { params_, pool, to };
    const dlab_setup *subject = dlab_setup_of(pool, c.p->subject);
    if (subject == NULL) return;
    dlab_setup_warnings(subject, &(dlab_warnings){ pass_warning_on, &c });
    warn_of_idle_changes(&c, subject);
}

static const char *const theory_columns[] = { "effect", "significant", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_lab_fault_campaign_theory(params_, values, ctx);
}

const dlab_model dlab_lab_fault_campaign = {
    DLAB_DESCRIPTOR,
    .name = "lab.fault_campaign",
    .headline = "x=runs y=significant control=equal fault=arrival_rate*=1.2",
    .essentials = "subject fault metric tolerance runs control",
    .results_version = 1,
    .title = "Chaos experiments and readiness gates on any other model",
    .doc = "Runs another model with and without a fault, and tests whether a metric stays within its "
           "tolerance. Shows how long an experiment must run, how many requests it harms, and which designs "
           "survive which faults. The columns up to `payoff` describe the first experiment on the first "
           "design; the table `matrix` has all of them.",
    .leaves_out = "resources that the two groups share, and state that lasts from one run to the next",
    .rules = DLAB_RULES(
        { .text = "One run stands for one cell of a deployment during one period." },
        { .text = "The blast radius sets how fast evidence and harm add up, and not the load of a cell." }),
    .source = "Basiri et al., Chaos Engineering (IEEE Software 2016) and Automating Chaos Experiments in "
              "Production (ICSE 2019); Armitage, McPherson and Rowe, Repeated Significance Tests on "
              "Accumulating Data (JRSS A, 1969)",
    .outputs = outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    DLAB_THEORY,
    .failures = "violating_runs refuted aborted",
};
