/* The exact test, and closed forms for incidents whose causes are not being fixed. See incident_process.h. */
#include <distlab/numerics.h>
#include <distlab/real.h>

#include "models/observability/incident_process/incident_process.h"

static const double SETTLED = 2000;  /* a run this many times longer than its start-up is in a steady state */
static const double COUNT_MAX = 1e4; /* the largest mean count for which the power is summed */

double dlab_incident_process_p_value(int64_t before, int64_t after)
{
    return before == 0 ? 1 : dlab_binomial_cdf(after, before + after, 0.5);
}

double dlab_incident_process_length(const dlab_incident_process_params *p, const dlab_pool *pool)
{
    return dlab_distribution_mean(&p->time_to_detect, pool) +
           dlab_distribution_mean(&p->time_to_acknowledge, pool) +
           dlab_distribution_mean(&p->time_to_diagnose, pool) +
           dlab_distribution_mean(&p->time_to_mitigate, pool);
}

const char *const dlab_incident_process_theory_columns[] = {
    "test_power",   "halved",       "recurrence_share", "top_cause_share", "diagnose_part",
    "restore_time", "availability", "action_backlog",   "action_time",     NULL
};
enum {
    POWER,
    HALVED,
    RECURRENCE,
    TOP,
    THEORY_DIAGNOSE,
    RESTORE,
    AVAILABILITY,
    BACKLOG,
    ACTION_TIME,
    COLUMNS
};

/* The power of the test and the probability of a halving, summed over the count of the first half.
 * `critical`, the largest significant second count, grows with it. */
static int compare_halves(const dlab_incident_process_params *p, double *values, dlab_ctx *ctx)
{
    const double before = p->incident_rate * p->duration / 2, after = before * (1 - p->improvement);
    if (before > COUNT_MAX) return DLAB_OK;
    values[POWER] = values[HALVED] = 0;
    int64_t critical = -1;
    for (int64_t n = 1; (double)n < before + 10 * sqrt(before) + 30; n++) {
        while (dlab_incident_process_p_value(n, critical + 1) <= p->significance) critical++;
        const double mass = dlab_poisson_pmf(n, before);
        if (critical >= 0) values[POWER] += mass * dlab_poisson_cdf(critical, after);
        values[HALVED] += mass * dlab_poisson_cdf(n / 2, after);
        if (dlab_step(ctx, 10)) return ctx->err.code;
    }
    return DLAB_OK;
}

/* Incidents form an M/G/infinity queue, and their action items an M/M/1 queue with batches. */
static void steady_state(const dlab_incident_process_params *p, double length, double *values)
{
    if (p->improvement > 0 || p->duration < SETTLED * length) return;
    values[RESTORE] = length;
    values[AVAILABILITY] = dlab_exp(-p->incident_rate * length);
    const double batch = (double)p->action_items, rho = p->incident_rate * batch / p->close_rate;
    if (!(rho > 0 && rho < 1) || p->duration * p->close_rate * (1 - rho) * (1 - rho) < SETTLED * batch)
        return;
    values[BACKLOG] = rho * (batch + 1) / (2 * (1 - rho));
    values[ACTION_TIME] = values[BACKLOG] / (p->incident_rate * batch);
}

int dlab_incident_process_theory(const dlab_incident_process_params *p, double *values, dlab_ctx *ctx)
{
    for (int k = 0; k < COLUMNS; k++) values[k] = NAN;
    if (!dlab_assume(
            ctx, p->incident_rate > 0 && !(p->fix_efficacy > 0 && p->close_rate > 0 && p->action_items > 0),
            NULL, "incidents whose causes are not fixed, as with fix_efficacy = 0"))
        return DLAB_OK;
    dlab_explain_nan(ctx, "test_power halved", "at most 10000 incidents in the first half");
    dlab_assume(ctx, !p->writes_runbooks, NULL, "that no runbooks are written during the run");
    dlab_explain_nan(ctx, "restore_time availability",
                     "improvement = 0 and a run of 2000 times the length of an incident");
    dlab_explain_nan(ctx, "action_backlog action_time",
                     "improvement = 0, action items that are closed faster than they arise, and a run long "
                     "enough for their queue to settle");
    const double count = p->incident_rate * p->duration * (1 - p->improvement / 2);
    double total = 0, distinct = 0, top = 0, covered = 0;
    for (int64_t k = 1; k <= p->root_causes; k++) total += dlab_pow((double)k, -p->zipf);
    for (int64_t k = 1; k <= p->root_causes; k++) {
        const double share = dlab_pow((double)k, -p->zipf) / total;
        distinct += 1 - dlab_exp(-count * share);
        top += k <= INCIDENT_PROCESS_TOP ? share : 0;
        covered += k <= p->runbooks ? share : 0;
    }
    values[RECURRENCE] = fmax(0, 1 - distinct / count);
    values[TOP] = top;
    if (!p->writes_runbooks) {
        const double unaided = dlab_distribution_mean(&p->time_to_diagnose, ctx->pool);
        const double saved = unaided * covered * (1 - p->runbook_factor);
        values[THEORY_DIAGNOSE] = unaided - saved;
        steady_state(p, dlab_incident_process_length(p, ctx->pool) - saved, values);
    }
    return compare_halves(p, values, ctx);
}
