/* The metrics and output tables of score.h. */
#include <distlab/vocabulary.h>

#include "models/observability/alert_policy/score.h"

#define METRIC(...) DLAB_FIELD(dlab_alert_policy_metrics, __VA_ARGS__)
#define MINUTES .unit = "s", .display = "min", .max = INFINITY, .may_be_nan = true
#define NUMBER .min = -INFINITY, .max = INFINITY, .may_be_nan = true

const dlab_field dlab_alert_policy_metric_fields[] = {
    METRIC(recall, DLAB_MEASURED_SHARE, .label = "Detected incidents",
           .doc = "Share of incidents for which an alert fired before the run ended. In a short run, "
                  "incidents near the end lower it."),
    DLAB_GROUP(dlab_alert_policy_metrics, paging, dlab_paging_metric_fields),
    METRIC(paged_share, DLAB_MEASURED_SHARE, .label = "Incidents with a page",
           .doc = "Share of incidents for which a page was sent."),
    METRIC(answered_share, DLAB_MEASURED_SHARE, .label = "Incidents with an answered page",
           .doc = "Share of incidents for which a page was answered."),
    METRIC(detection_time, MINUTES,
           .doc = "Time from the start of a detected incident until an alert fires."),
    METRIC(page_time, MINUTES, .label = "Time to the first page",
           .doc = "Time from the start of an incident until its first page."),
    METRIC(reset_time, MINUTES, .label = "Time for alerts to clear",
           .doc = "Time from the end of a detected incident until its alerts clear."),
    METRIC(
        budget_at_page, .max = INFINITY, .may_be_nan = true, .label = "Error budget spent before a page (%)",
        .doc = "Share of the error budget that is spent from the start of an incident until the check that "
               "pages, if the traffic during the incident is typical."),
    METRIC(budget_spent, .max = INFINITY, .may_be_nan = true, .label = "Error budget spent (%)",
           .doc = "Share of one period's error budget of all services that the run spends, if times without "
                  "data are like the rest. NaN if the metric "
                  "is not a share."),
    METRIC(metric_mean, NUMBER, .label = "Mean of the monitored metric",
           .doc =
               "Mean of the metric over all services, weighted by traffic. For errors, this is 1 minus the "
               "service level indicator."),
    METRIC(check_precision, DLAB_MEASURED_SHARE, .label = "Positive checks that are real",
           .doc = "Share of positive checks that fall in an incident."),
    METRIC(true_positive_rate, DLAB_MEASURED_SHARE,
           .doc = "Share of checks during incidents at which the condition holds: the y of a ROC curve."),
    METRIC(false_positive_rate, DLAB_MEASURED_SHARE,
           .doc = "Share of other checks at which the condition holds: the x of a ROC curve."),
    METRIC(incident_share, DLAB_MEASURED_SHARE, .label = "Checks during incidents",
           .doc = "Share of checks that fall in an incident."),
    METRIC(incident_count, DLAB_COUNTED, .label = "Incidents", .doc = "Number of incidents."),
    METRIC(alerts, DLAB_COUNTED, .label = "Alerts fired",
           .doc = "Number of times that an alert began to fire."),
    METRIC(false_alerts, DLAB_COUNTED, .doc = "Number of alerts that reported no incident."),
    METRIC(tickets, DLAB_COUNTED, .label = "Tickets opened",
           .doc = "Number of times that the burn rate passed `ticket_burn`."),
    METRIC(alerted, DLAB_MEASURED_SHARE, .label = "Runs with an alert",
           .doc = "Share of runs in which any alert fired."),
    METRIC(first_alert, MINUTES, .label = "Time to the first alert",
           .doc = "Time from the start of the run to its first alert; NaN without one."),
    DLAB_END,
};

typedef dlab_alert_timeline_row timeline_row;
typedef dlab_alert_log_row alert_log_row;
typedef dlab_incident_log_row incident_log_row;

static const dlab_field timeline_columns[] = {
    DLAB_FIELD(timeline_row, time, .unit = "s", .display = "min", .doc = "Time of the check."),
    DLAB_FIELD(timeline_row, service, .doc = "Service of the alert; 0 if alert_scope is total."),
    DLAB_FIELD(timeline_row, value, NUMBER, .label = "Value of the metric",
               .doc = "The metric in the interval before the check."),
    DLAB_FIELD(timeline_row, statistic, NUMBER, .label = "Statistic of the alert rule",
               .doc = "What the policy compares: the burn rate over `fast_window`, the mean, the share of "
                      "readings beyond the threshold, the smoothed value, the sum, or a random number."),
    DLAB_FIELD(timeline_row, firing, .max = 1, .label = "Alert firing", .doc = "1 while the alert fires."),
    DLAB_FIELD(timeline_row, incident, .max = 1, .label = "Incident in progress",
               .doc = "1 during an incident."),
    DLAB_FIELD(timeline_row, budget_left, NUMBER, .label = "Error budget left (%)",
               .doc = "Share of one period's error budget that is left, at the mean traffic so far."),
    DLAB_END,
};

static const dlab_field alert_log_columns[] = {
    DLAB_FIELD(alert_log_row, start, .unit = "s", .doc = "Time at which the alert fired."),
    DLAB_FIELD(alert_log_row, end, .unit = "s", .doc = "Time at which it cleared or the run ended."),
    DLAB_FIELD(alert_log_row, service, .doc = "Service of the alert; 0 if alert_scope is total."),
    DLAB_FIELD(alert_log_row, justified, .doc = "Whether it reported an incident."),
    DLAB_FIELD(alert_log_row, paged, .doc = "Whether a page named it."),
    DLAB_END,
};

static const dlab_field incident_log_columns[] = {
    DLAB_FIELD(incident_log_row, start, .unit = "s", .doc = "Start of the incident."),
    DLAB_FIELD(incident_log_row, end, .unit = "s", .doc = "End of the incident or of the run."),
    DLAB_FIELD(incident_log_row, service, .doc = "First service that shows it."),
    DLAB_FIELD(incident_log_row, severity, .doc = "Share of requests that fail, or shift of the gauge."),
    DLAB_FIELD(incident_log_row, detection_time, MINUTES, .doc = "Time until an alert fired; NaN: none did."),
    DLAB_FIELD(incident_log_row, page_time, MINUTES,
               .doc = "Time until the first page; NaN: there was none."),
    DLAB_FIELD(incident_log_row, reset_time, MINUTES,
               .doc = "Time from its end until its alerts cleared; NaN if there were none, or if another "
                      "incident or the end of the run came first."),
    DLAB_END,
};

const dlab_table dlab_alert_policy_outputs[] = {
    { .name = "timeline",
      .doc = "Each alert at each check.",
      .columns = timeline_columns,
      .row_size = sizeof(timeline_row),
      .series = true,
      .keys = 1 },
    DLAB_EVENT_ROWS(alert_log, "The alerts, in the order in which they cleared."),
    DLAB_ROWS(incident_log, "The incidents, in the order in which their outcome was known."),
    { .name = "page_log",
      .doc = "The pages.",
      .columns = dlab_page_columns,
      .row_size = sizeof(dlab_page_row) },
    DLAB_END,
};
