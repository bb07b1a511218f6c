/* Experiments on another model, the subject: runs with a fault are compared with runs without it. */
#ifndef DISTLAB_LAB_FAULT_CAMPAIGN_FAULT_CAMPAIGN_H
#define DISTLAB_LAB_FAULT_CAMPAIGN_FAULT_CAMPAIGN_H
#include <distlab/decision.h>
#include <distlab/setup.h>

#include "components/contrast/contrast.h"

#define DLAB_WORSE(X) \
    X(DLAB_WORSE_EITHER, "either") X(DLAB_WORSE_LOWER, "lower") X(DLAB_WORSE_HIGHER, "higher")
#define DLAB_CONTROLS(X) \
    X(DLAB_CONTROL_TWIN, "twin") X(DLAB_CONTROL_EQUAL, "equal") X(DLAB_CONTROL_REST, "rest")
#define DLAB_TESTS(X) X(DLAB_TEST_RUNS, "runs") X(DLAB_TEST_REQUESTS, "requests")
#define DLAB_GATES(X) \
    X(DLAB_GATE_NONE, "none") X(DLAB_GATE_SERVICE, "service") X(DLAB_GATE_CLUSTER, "cluster")
#define DLAB_FINDINGS(X)                         \
    X(DLAB_FINDING_HOLDS, "holds")               \
    X(DLAB_FINDING_INCONCLUSIVE, "inconclusive") \
    X(DLAB_FINDING_REFUTED, "refuted")           \
    X(DLAB_FINDING_ABORTED, "aborted")           \
    X(DLAB_FINDING_UNTESTED, "untested")
enum { DLAB_WORSE(DLAB_CODE) };
enum { DLAB_CONTROLS(DLAB_CODE) };
enum { DLAB_TESTS(DLAB_CODE) };
enum { DLAB_GATES(DLAB_CODE) };
enum { DLAB_FINDINGS(DLAB_CODE) };
enum { DLAB_EXPERIMENT_RUNS_MAX = 10000000 };

/* A fault, the steady state that should survive it, and what the fault costs in production. INFINITY: off. */
typedef struct dlab_hypothesis {
    dlab_phrase fault, metric;
    int32_t worse, test;
    double tolerance, bound, abort_effect;
    bool relative;
    double outage_rate, outage_time, effort;
} dlab_hypothesis;
extern const dlab_field dlab_hypothesis_fields[];

/* How every experiment of a campaign is run. */
typedef struct dlab_procedure {
    int64_t runs, looks;
    int32_t control;
    double duration, blast_radius, traffic, leakage, alpha;
    bool bonferroni;
    double power, planned_baseline, planned_effect;
} dlab_procedure;
extern const dlab_field dlab_procedure_fields[];

typedef struct dlab_experiment_row {
    dlab_name name;
    dlab_hypothesis hypothesis;
    double weight;
    bool required;
} dlab_experiment_row;

typedef struct dlab_design_row {
    dlab_name name;
    dlab_phrase changes;
} dlab_design_row;
extern const dlab_table dlab_experiments_table, dlab_designs_table;

/* The experiments of a preset gate, terminated by a NULL name. */
typedef struct dlab_gate_item {
    const char *name, *fault;
    double weight;
    bool required;
} dlab_gate_item;
const dlab_gate_item *dlab_gate_items(int32_t gate);

/* The result of one experiment. */
typedef struct dlab_finding {
    double effect, effect_lower, effect_upper, p_value, baseline, treated;
    bool verdict;
    int32_t verdict_code; /* DLAB_FINDING_* */
    int64_t treated_runs, control_runs, undefined_runs, violating_runs;
    double unseen, exposed, harmed, elapsed, runs_needed, requests_needed, duration_needed;
    double yearly_loss, payoff;
} dlab_finding;
extern const dlab_field dlab_finding_fields[];

/* One run of the subject, as a row of an output table. */
typedef struct dlab_evidence_row {
    int64_t design, experiment, run;
    bool treated, faulty;
    double value, requests;
    dlab_string key;
} dlab_evidence_row;
extern const dlab_field dlab_evidence_columns[];

/* Where the results of a subject have a column, such as "latency_p99" or "db.lag_p99". */
typedef struct dlab_tested_metric {
    dlab_string name;   /* of the metric from which the column is computed */
    dlab_type type;     /* of that metric */
    dlab_field field;   /* the same, as it lies in its row */
    dlab_column column; /* of this one field */
    int table;          /* the output table with the row; -1: the row is the subject's metrics */
    int64_t service;
    const char *counter; /* "denied" or "db.denied" if it is a counter of a policy, else NULL */
    /* The model that measures it, and the start of the names of its other columns, such as "db.model.". */
    const dlab_model *owner;
    char prefix[DLAB_NAME_BYTES + 8];
} dlab_tested_metric;

int dlab_tested_metric_find(dlab_tested_metric *m, const dlab_setup *subject, const char *name,
                            dlab_error *err);

/* Only a run shows which counters a policy has: fail if the metric is none of them. */
int dlab_tested_counter_check(const dlab_tested_metric *m, const dlab_setup *subject,
                              const dlab_setup_result *result, dlab_error *err);

/* Its row in the results of a run that has kept the table, or NULL; and its value there, or NaN. */
const void *dlab_tested_metric_row(const dlab_tested_metric *m, const dlab_setup_result *result);
double dlab_tested_metric_value(const dlab_tested_metric *m, const dlab_setup_result *result);

/* The share of the requests that it leaves out in that run because they failed; 0 unless it is a latency. */
double dlab_tested_failed_share(const dlab_tested_metric *m, const dlab_setup *subject,
                                const dlab_setup_result *result);

typedef struct dlab_experiment {
    /* in */
    const dlab_procedure *procedure;
    const dlab_hypothesis *hypothesis;
    const char *name, *fault;
    double weight;
    bool required;
    bool accepts_failures;   /* another experiment with this fault tests the success of the requests */
    bool peeks, shares_keys; /* planted bugs */
    int64_t design, number;  /* for the rows of evidence */
    int evidence;            /* the output table that gets them */
    /* by dlab_experiment_open */
    dlab_setup *healthy, *faulty;
    dlab_tested_metric metric, faulty_metric;
    const dlab_field *counter, *violations; /* the subject's request ratio and violation count; may be NULL */
    /* by dlab_experiment_run */
    dlab_finding finding;
    bool significant;
    dlab_string worst_key;
} dlab_experiment;

/* Apply the fault to a design, and check that the hypothesis fits its model. Close the experiment even after
 * an error. */
int dlab_experiment_open(dlab_experiment *x, dlab_setup *design, const dlab_pool *pool, dlab_error *err);
int dlab_experiment_run(dlab_experiment *x, dlab_ctx *ctx);
void dlab_experiment_close(dlab_experiment *x);

/* The size of the control group, in multiples of the treated group. */
static inline double dlab_control_size(const dlab_procedure *p)
{
    return p->control == DLAB_CONTROL_REST ? (1 - p->blast_radius) / p->blast_radius : 1;
}

static inline dlab_shares_test dlab_shares_test_of(const dlab_procedure *p)
{
    return (dlab_shares_test){ p->alpha, p->power, dlab_control_size(p) };
}

#endif
