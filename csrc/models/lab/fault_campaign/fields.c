/* The parameters, tables and results of a fault campaign, and the experiments of its preset gates. */
#include <distlab/vocabulary.h>

#include "models/lab/fault_campaign/fault_campaign.h"

#define OFF DLAB_OFF(INFINITY), .dflt = INFINITY
#define DIFFERS "(fault or experiments or gate != none or control != twin)" /* the two groups can differ */
#define ANY .min = -INFINITY, .max = INFINITY, .may_be_nan = true
#define AMOUNT .max = INFINITY, .may_be_nan = true

const dlab_field dlab_hypothesis_fields[] = {
    DLAB_FIELD(dlab_hypothesis, fault, .optional = true, .group = "Hypothesis", .label = "Injected fault",
               .doc = "Changes to the subject in the treated group, such as `arrival_rate*=2`, or a fault "
                      "plan. None: both groups are the same (an A/A test)."),
    DLAB_FIELD(dlab_hypothesis, metric, .optional = true, .label = "Steady-state metric",
               .doc =
                   "Column or counter of the subject that defines its steady state. None: `success_ratio`."),
    DLAB_FIELD(dlab_hypothesis, worse, .choices = DLAB_NAMES(DLAB_WORSE), .when = DIFFERS " or bound",
               .label = "Harmful direction", .doc = "Direction in which a change of the metric is harmful."),
    DLAB_FIELD(dlab_hypothesis, tolerance, .max = 1e15, .high = 0.1, .when = DIFFERS " and not bound",
               .label = "Tolerated change",
               .doc = "Largest harmful change of the metric that is acceptable, in its SI unit."),
    DLAB_FIELD(dlab_hypothesis, relative, .when = DIFFERS " and (tolerance or abort_effect)",
               .label = "Limits relative to control",
               .doc = "Whether `tolerance` and `abort_effect` are shares of the control group's value."),
    DLAB_FIELD(dlab_hypothesis, bound, OFF, .min = -1e15, .max = 1e15, .high = 1,
               .label = "Worst acceptable value",
               .doc = "Worst acceptable value of the metric in the treated group; replaces `tolerance`."),
    DLAB_FIELD(
        dlab_hypothesis, test, .choices = DLAB_NAMES(DLAB_TESTS), .label = "Unit of the statistical test",
        .doc = "What is taken to be independent: runs (t test), or requests (test of two proportions)."),
    DLAB_FIELD(dlab_hypothesis, abort_effect, OFF, .max = 1e15, .low = 0.01, .high = 0.5, .when = DIFFERS,
               .label = "Abort threshold",
               .doc =
                   "Measured harmful change above which the experiment is aborted; checked after each run."),
    DLAB_FIELD(dlab_hypothesis, outage_rate, DLAB_RATE, OFF, .low = 1e-8, .high = 1e-4, .log_scale = true,
               .group = "What to test first", .label = "Fault rate in production",
               .doc = "Rate at which this fault happens in production."),
    DLAB_FIELD(dlab_hypothesis, outage_time, DLAB_SIMULATED, .dflt = 1800, .low = 60, .high = 14400,
               .when = "outage_rate", .label = "Fault length in production",
               .doc = "Time that the fault lasts in production."),
    DLAB_FIELD(dlab_hypothesis, effort, DLAB_SIMULATED, .dflt = 3600, .high = 28800, .when = "outage_rate",
               .label = "Preparation time", .doc = "Time to prepare the experiment."),
    DLAB_END,
};

const dlab_field dlab_procedure_fields[] = {
    DLAB_FIELD(dlab_procedure, runs, .is_assumption = true, .dflt = 30, .min = 2,
               .max = DLAB_EXPERIMENT_RUNS_MAX, .low = 4, .high = 100, .log_scale = true,
               .group = "Procedure", .when = "not duration", .label = "Runs in the treated group",
               .doc = "Number of runs of the subject in the treated group."),
    DLAB_FIELD(dlab_procedure, duration, .unit = "s", OFF, .min = 1e-3, .max = 1e7, .low = 10, .high = 600,
               .log_scale = true, .label = "Experiment length",
               .doc = "Simulated time of an experiment, rounded to whole runs; replaces `runs`."),
    DLAB_FIELD(dlab_procedure, control, .is_assumption = true, .choices = DLAB_NAMES(DLAB_CONTROLS),
               .label = "Control group",
               .doc = "Control group: the treated runs again without the fault (twin), as many independent "
                      "runs (equal), or all traffic outside the blast radius (rest)."),
    DLAB_FIELD(dlab_procedure, blast_radius, .dflt = 0.05, .min = 1e-4, .max = 0.5, .low = 0.01, .high = 0.5,
               .log_scale = true, .doc = "Share of the traffic that goes to the treated group."),
    DLAB_FIELD(dlab_procedure, traffic, .unit = "1/s", .dflt = 1000, .min = 1e-6, .max = 1e7, .low = 10,
               .high = 1e4, .log_scale = true, .label = "Total request rate",
               .doc = "Request rate of the whole system; converts requests into time."),
    DLAB_FIELD(dlab_procedure, leakage, DLAB_SHARE,
               .when = "fault or experiments or gate != none or keep = evidence",
               .label = "Leakage into the control group",
               .doc = "Probability that the fault also reaches a run of the control group."),
    DLAB_FIELD(dlab_procedure, alpha, .dflt = 0.05, .min = 1e-6, .max = 0.5, .low = 0.001, .high = 0.2,
               .log_scale = true, .label = "Significance level",
               .doc = "Accepted probability of a false alarm in one experiment (two-sided)."),
    DLAB_FIELD(
        dlab_procedure, looks, .dflt = 1, .min = 1, .max = 1e6, .low = 1, .high = 10,
        .when = DIFFERS " or bound", .label = "Tests per experiment",
        .doc = "Number of evenly spaced tests; the first that refutes the hypothesis ends the experiment."),
    DLAB_FIELD(dlab_procedure, bonferroni, .dflt = 1, .when = "looks > 1",
               .label = "Correction for repeated tests",
               .doc = "Whether each look uses `alpha` divided by `looks`."),
    DLAB_FIELD(dlab_procedure, power, .dflt = 0.8, .min = 0.5, .max = 0.9999, .group = "Planning",
               .when = DIFFERS " or planned_effect", .label = "Target statistical power",
               .doc = "Probability of detection for which the needed size is computed."),
    DLAB_FIELD(
        dlab_procedure, planned_effect, OFF, .min = -1e15, .max = 1e15, .low = -0.1, .high = 0.1,
        .label = "Assumed effect",
        .doc = "Change of the metric that the needed size and the power formula assume. None: as measured."),
    DLAB_FIELD(dlab_procedure, planned_baseline, DLAB_SHARE, OFF, .when = "test = requests",
               .label = "Assumed baseline", .doc = "Value of the metric without the fault that they assume."),
    DLAB_END,
};

static const dlab_field experiment_columns[] = {
    DLAB_FIELD(dlab_experiment_row, name, .doc = "Name of the experiment."),
    DLAB_GROUP(dlab_experiment_row, hypothesis, dlab_hypothesis_fields, .blank = true),
    DLAB_FIELD(dlab_experiment_row, weight, .dflt = 1, .min = 1e-3, .max = 1e3,
               .label = "Weight in the gate score",
               .doc = "Weight of the experiment in the score of the gate."),
    DLAB_FIELD(dlab_experiment_row, required, .label = "Required by the gate",
               .doc = "Whether the gate stays closed unless this hypothesis holds."),
    DLAB_END,
};
const dlab_table dlab_experiments_table = { .name = "experiments",
                                            .doc = "Faults, each with its hypothesis.",
                                            .columns = experiment_columns,
                                            .row_size = sizeof(dlab_experiment_row) };

static const dlab_field design_columns[] = {
    DLAB_FIELD(dlab_design_row, name, .doc = "Name of the design."),
    DLAB_FIELD(dlab_design_row, changes, .optional = true, .label = "Changes to the subject",
               .doc = "Changes to the subject in both groups."),
    DLAB_END,
};
const dlab_table dlab_designs_table = { .name = "designs",
                                        .doc = "Variants of the subject.",
                                        .columns = design_columns,
                                        .row_size = sizeof(dlab_design_row) };

#define INJECT(what) "faults+=(time=1s, duration=2s, target=random, kind=" what ")"

const dlab_gate_item *dlab_gate_items(int32_t gate)
{
    static const dlab_gate_item items[][7] = {
        [DLAB_GATE_SERVICE] = { { "crash", INJECT("crash"), 3, true },
                                { "hang", INJECT("pause"), 2, false },
                                { "slow", INJECT("slow, amount=10"), 2, false },
                                { "errors", INJECT("gray, amount=0.5"), 2, false },
                                { "surge", "arrival_rate*=2", 1, false } },
        [DLAB_GATE_CLUSTER] = { { "crash", INJECT("crash"), 3, true },
                                { "isolate", INJECT("isolate"), 3, true },
                                { "pause", INJECT("pause"), 1, false },
                                { "one_way", INJECT("one_way"), 1, false },
                                { "loss", INJECT("degrade, amount=0.3"), 1, false },
                                { "slow_link", INJECT("slow_link, amount=10"), 1, false } },
    };
    return items[gate];
}

const dlab_field dlab_finding_fields[] = {
    DLAB_FIELD(dlab_finding, effect, ANY, .label = "Effect of the fault",
               .doc = "Metric in the treated group minus that in the control group."),
    DLAB_FIELD(dlab_finding, effect_lower, ANY, .label = "Effect, lower confidence limit",
               .doc = "Lower limit of the confidence interval of the effect."),
    DLAB_FIELD(dlab_finding, effect_upper, ANY, .label = "Effect, upper confidence limit",
               .doc = "Upper limit of that interval."),
    DLAB_FIELD(dlab_finding, verdict, DLAB_VERDICT, .doc = "Whether the hypothesis was tested and holds."),
    DLAB_FIELD(dlab_finding, verdict_code, .choices = DLAB_NAMES(DLAB_FINDINGS), .label = "Verdict as a code",
               .doc = "Result for the hypothesis; untested if the fault changed neither events nor metric of "
                      "any twin."),
    DLAB_FIELD(dlab_finding, p_value, DLAB_MEASURED_SHARE, .label = "Two-sided p-value (0 to 1)",
               .doc = "Two-sided p-value of the effect; NaN if nothing varies."),
    DLAB_FIELD(dlab_finding, baseline, ANY, .label = "Metric in the control group",
               .doc = "Metric in the control group."),
    DLAB_FIELD(dlab_finding, treated, ANY, .label = "Metric in the treated group",
               .doc = "Metric in the treated group."),
    DLAB_FIELD(dlab_finding, treated_runs, DLAB_COUNTED, .doc = "Number of runs in the treated group."),
    DLAB_FIELD(dlab_finding, control_runs, DLAB_COUNTED, .doc = "Number of runs in the control group."),
    DLAB_FIELD(dlab_finding, undefined_runs, DLAB_COUNTED, .label = "Runs without a finite metric",
               .doc = "Number of runs without a finite metric; with any, the verdict cannot be holds."),
    DLAB_FIELD(
        dlab_finding, violating_runs, DLAB_COUNTED, .label = "Runs that violate an invariant",
        .doc =
            "Number of treated runs that violated an invariant of the subject; any refutes the hypothesis."),
    DLAB_FIELD(
        dlab_finding, unseen, .max = 1, .label = "Risk of unseen failure, upper limit",
        .doc = "Upper confidence limit of the probability per run of a failure that no treated run showed."),
    DLAB_FIELD(dlab_finding, exposed, AMOUNT, .label = "Requests exposed to the fault",
               .doc = "Number of requests in the treated group; NaN if the subject counts none."),
    DLAB_FIELD(
        dlab_finding, harmed, ANY, .label = "Requests harmed",
        .doc = "Number of them that failed beyond the control group's share; noise can make it negative."),
    DLAB_FIELD(dlab_finding, elapsed, .unit = "s", AMOUNT, .label = "Experiment length",
               .doc = "Time until the experiment ended."),
    DLAB_FIELD(dlab_finding, runs_needed, AMOUNT, .label = "Treated runs needed",
               .doc = "Number of treated runs that detect the effect with probability `power` in one look. "
                      "If inconclusive without `planned_effect`, the `runs` that should decide it."),
    DLAB_FIELD(dlab_finding, requests_needed, AMOUNT, .doc = "Number of requests in these runs."),
    DLAB_FIELD(dlab_finding, duration_needed, .unit = "s", AMOUNT, .label = "Experiment time needed",
               .doc = "Time that these requests take at this blast radius."),
    DLAB_FIELD(dlab_finding, yearly_loss, .unit = "s", .display = "min", ANY,
               .label = "Outage per user and year",
               .doc = "Expected outage per user and year through this fault; needs `outage_rate`."),
    DLAB_FIELD(dlab_finding, payoff, .unit = "s", .display = "min", ANY,
               .label = "Yearly outage found per hour spent",
               .doc = "Yearly loss that the experiment uncovers per hour of preparing and running it."),
    DLAB_END,
};

const dlab_field dlab_evidence_columns[] = {
    DLAB_FIELD(dlab_evidence_row, design, DLAB_COUNTED, .doc = "Number of the design."),
    DLAB_FIELD(dlab_evidence_row, experiment, DLAB_COUNTED, .doc = "Number of the experiment."),
    DLAB_FIELD(dlab_evidence_row, run, DLAB_COUNTED, .doc = "Number of the run in its group."),
    DLAB_FIELD(dlab_evidence_row, treated, .doc = "Whether it belongs to the treated group."),
    DLAB_FIELD(dlab_evidence_row, faulty, .doc = "Whether it had the fault."),
    DLAB_FIELD(dlab_evidence_row, value, ANY, .doc = "Its value of the metric."),
    DLAB_FIELD(dlab_evidence_row, requests, AMOUNT, .doc = "Its number of requests."),
    DLAB_FIELD(dlab_evidence_row, key, .doc = "Its key, for dl.run_setup."),
    DLAB_END,
};
