/* The course of incidents: detection, acknowledgement, diagnosis and mitigation, then action items.
 *
 * Each cause occurs as a Poisson process, with Zipf shares of the total rate. Incidents do not wait for each
 * other, and the service is down while any is open. A mitigated incident files action items, which one team
 * closes one at a time in exponential times. Each closed item makes its cause rarer. An exact test compares
 * the numbers of incidents in the two halves of the run. */
#ifndef DISTLAB_OBSERVABILITY_INCIDENT_PROCESS_INCIDENT_PROCESS_H
#define DISTLAB_OBSERVABILITY_INCIDENT_PROCESS_INCIDENT_PROCESS_H
#include <distlab/vocabulary.h>

#define INCIDENT_PROCESS_ORDERS(X) \
    X(INCIDENT_PROCESS_OLDEST, "oldest") X(INCIDENT_PROCESS_FREQUENT, "frequent")
#define INCIDENT_PROCESS_INVARIANTS(X) X(INCIDENT_PROCESS_LITTLE, "littles_law")
enum { INCIDENT_PROCESS_ORDERS(DLAB_CODE) };
enum { INCIDENT_PROCESS_SOUND, INCIDENT_PROCESS_INVARIANTS(DLAB_CODE) };
enum { INCIDENT_PROCESS_LOG, INCIDENT_PROCESS_BACKLOG };
enum { INCIDENT_PROCESS_TOP = 3 }; /* causes in top_cause_share */

typedef struct dlab_incident_process_params {
    double incident_rate, zipf, duration, runbook_factor, close_rate, fix_efficacy, improvement, significance;
    int64_t root_causes, runbooks, action_items, count_before, count_after;
    dlab_distribution time_to_detect, time_to_acknowledge, time_to_diagnose, time_to_mitigate;
    bool writes_runbooks;
    int32_t action_order;
} dlab_incident_process_params;

typedef struct dlab_incident_process_metrics {
    dlab_ratio restore_time, restore_time_closed, detect_part, acknowledge_part, diagnose_part, mitigate_part;
    dlab_ratio recurrence_share, top_cause_share, prevented_share, action_time, action_time_closed;
    dlab_ratio test_power, halved;
    double availability, time_lost, action_backlog, p_value, counts_p_value;
    int64_t incidents_before, incidents_after, open_incidents, actions_filed, actions_closed, actions_open;
    dlab_violations invariants;
} dlab_incident_process_metrics;

typedef struct dlab_incident_process_row {
    double start, detected, acknowledged, diagnosed, mitigated;
    int64_t cause;
    bool repeat, runbook;
} dlab_incident_process_row;

typedef struct dlab_incident_process_backlog {
    double time;
    int64_t open_incidents, actions_open;
} dlab_incident_process_backlog;

extern const dlab_field dlab_incident_process_fields[], dlab_incident_process_metric_fields[];
extern const dlab_table dlab_incident_process_tables[];
extern const char *const dlab_incident_process_theory_columns[];

/* With `forgets_open`, the planted bug, the mean times leave out what is still open at the end. */
int dlab_incident_process_run(const dlab_incident_process_params *p, bool forgets_open,
                              dlab_incident_process_metrics *m, dlab_ctx *ctx);

/* The one-sided p-value for a fall of the rate between two periods of equal length. Given their sum, the
 * later count is binomial with probability 1/2 if nothing changed (Przyborowski and Wilenski, 1940). */
double dlab_incident_process_p_value(int64_t before, int64_t after);

/* The mean length of an incident without a runbook. */
double dlab_incident_process_length(const dlab_incident_process_params *p, const dlab_pool *pool);

/* The values of dlab_incident_process_theory_columns. */
int dlab_incident_process_theory(const dlab_incident_process_params *p, double *values, dlab_ctx *ctx);

#endif
