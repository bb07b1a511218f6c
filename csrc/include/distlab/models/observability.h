/* The models of the family "observability" as C structs, see <distlab/models.h>. Generated: do not edit. */
#ifndef DISTLAB_MODELS_OBSERVABILITY_H
#define DISTLAB_MODELS_OBSERVABILITY_H
#include <distlab/sweep.h>

/* clang-format off */

/* observability.alert_policy: Alert rules: what they catch, how late, and how often they are wrong */
enum {
    DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_BURN_RATE = 0,
    DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_THRESHOLD = 1, DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_QUANTILE = 2,
    DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_EWMA = 3, DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_CUSUM = 4,
    DLAB_OBSERVABILITY_ALERT_POLICY_POLICY_CLASSIFIER = 5,
};
enum {
    DLAB_OBSERVABILITY_ALERT_POLICY_DIRECTION_ABOVE = 0, DLAB_OBSERVABILITY_ALERT_POLICY_DIRECTION_BELOW = 1,
};
enum {
    DLAB_OBSERVABILITY_ALERT_POLICY_SIGNAL_ERRORS = 0, DLAB_OBSERVABILITY_ALERT_POLICY_SIGNAL_EXPECTED = 1,
    DLAB_OBSERVABILITY_ALERT_POLICY_SIGNAL_GAUGE = 2,
};
enum {
    DLAB_OBSERVABILITY_ALERT_POLICY_ALERT_SCOPE_SERVICE = 0,
    DLAB_OBSERVABILITY_ALERT_POLICY_ALERT_SCOPE_TOTAL = 1,
};
enum {
    DLAB_OBSERVABILITY_ALERT_POLICY_BUG_NONE = 0, DLAB_OBSERVABILITY_ALERT_POLICY_BUG_SINGLE_WINDOW_BURN = 1,
    DLAB_OBSERVABILITY_ALERT_POLICY_BUG_AVERAGE_OF_SERVICE_RATIOS = 2,
};
typedef struct dlab_observability_alert_policy_params {
    /* Condition of the alert. burn_rate: the error budget burns too fast; threshold, quantile, ewma: the
     * mean, a quantile or the smoothed value is beyond `threshold`; cusum: the excess adds up to a limit;
     * classifier: a detector with given error rates. */
    int32_t policy;
    /* Side of `threshold` that is bad. */
    int32_t direction;
    /* [s, 0 .. 1e+08] Time for which the condition must hold before the alert fires. */
    double for_duration;
    /* [s, 0 .. 1e+08] Time for which the condition must be false before the alert clears. */
    double keep_firing;
    /* A check without new data counts as if the condition held. */
    bool alert_on_absent;
    /* [-1e+15 .. 1e+15] Value that the metric must pass, in the unit of the metric. */
    double threshold;
    /* [s, 0.001 .. 1e+08, 0: off] Window of the mean or the quantile, or time constant of ewma. None: one
     * interval. */
    double alert_window;
    /* [0 .. 1] Quantile of the readings in the window. */
    double quantile;
    /* [1e-15 .. 1e+15] Cumulative excess of the readings over `threshold` above which cusum fires. The sum
     * stops at twice this value, so that the alert can clear. */
    double cusum_limit;
    /* [0 .. 1] Share of events that must be good. The rest is the error budget. */
    double slo;
    /* [s, 0.001 .. 1e+08] Time for which the error budget must last. */
    double slo_period;
    /* [0.001 .. 1e+09, inf: off] Burn rate over `fast_window` that fires the alert. At 1, the budget lasts
     * one period. */
    double fast_burn;
    /* [s, 0.001 .. 1e+08] Long window of `fast_burn`. */
    double fast_window;
    /* [0.001 .. 1e+09, inf: off] Burn rate over `slow_window` that also fires the alert. */
    double slow_burn;
    /* [s, 0.001 .. 1e+08] Long window of `slow_burn`. */
    double slow_window;
    /* [0.001 .. 1e+09, inf: off] Burn rate over `ticket_window` that opens a ticket. */
    double ticket_burn;
    /* [s, 0.001 .. 1e+08] Long window of `ticket_burn`. */
    double ticket_window;
    /* [1e-06 .. 1] Length of each short window as a share of its long window. 1: a single window. */
    double short_share;
    /* [0 .. 1] Probability that a check during an incident is positive. */
    double sensitivity;
    /* [0 .. 1] Probability that a check without an incident is negative. */
    double specificity;
    /* [s, 0 .. 1e+08] Correlation time of the classifier's mistakes. 0: checks err independently. */
    double mistake_time;
    /* errors: the share of bad requests, such as failed or stale ones; expected: the same without sampling
     * noise; gauge: a level with normal noise. */
    int32_t signal;
    /* [1 .. 10000] Number of services, replicas or shards that report the metric. */
    int64_t services;
    /* [0 .. 9999] Number of services, from service 1 on, that also show each incident of service 0. */
    int64_t dependents;
    /* [1/s, 1e-06 .. 1e+07] Requests or probes per second, as a mean over the services. */
    double traffic;
    /* [0 .. 3] Skew of the traffic: the k-th service gets a share proportional to k^-zipf. */
    double zipf;
    /* [0 .. 1] Probability that a request is bad without an incident. */
    double error_ratio;
    /* [0 .. 1, -1: off] Error ratio of the last service, which has the least traffic. None: `error_ratio`. */
    double outlier_ratio;
    /* [-1e+15 .. 1e+15] Mean of the gauge without an incident. */
    double gauge_mean;
    /* [0 .. 1e+15] Standard deviation of the gauge. */
    double gauge_noise;
    /* [s, 0 .. 1e+08] Correlation time of the gauge's noise. 0: readings are independent. */
    double noise_time;
    /* Readings to use in place of a generated metric. They determine the services and the duration, and
     * there are no random incidents. Near the start, windows hold fewer readings and react sooner. */
    dlab_ref stream;
    /* Known incidents, which replace the random ones. */
    dlab_ref incidents;
    /* [-1e+15 .. 1e+15, inf: off] Turns a stream or a gauge into good and bad events: a value above this
     * bound, such as a replication lag, counts as 1 and any other as 0. None: values are used as they are. */
    double bad_above;
    /* [1/s, 0 .. 1000] Rate of incidents of each healthy service; by default two a week. */
    double incident_rate;
    /* [0 .. 0.999, -1: off] Share of time that each service spends in its own incidents. Replaces
     * `incident_rate`. */
    double base_rate;
    /* [s, 0 .. 1e+10, inf: off] Start of a single incident of service 0, which replaces the random ones. */
    double incident_start;
    /* [s, 0 .. 1e+08] Time after the end of an incident in which an alert still counts as reporting it. */
    double incident_grace;
    /* [1/s, 0 .. 1000] Rate of harmless spikes in each generated service. An alert about one is false. */
    double blip_rate;
    /* [s, 0.001 .. 1e+09] Length of an incident. */
    dlab_distribution incident_duration;
    /* [0 .. 1e+12] Share of requests that an incident makes bad (more than 1 counts as 1), or its shift of
     * the gauge. */
    dlab_distribution incident_severity;
    /* [s, 0.001 .. 1e+09] Length of a blip. */
    dlab_distribution blip_duration;
    /* [0 .. 1e+12] Share of requests that a blip makes bad, or its shift of the gauge. */
    dlab_distribution blip_severity;
    /* [s, 0.001 .. 1e+06] Time between two checks. Each reads the interval that has just ended. */
    double interval;
    /* [s, 0.001 .. 1e+09] Length of a generated metric, rounded to whole intervals. */
    double duration;
    /* service: each service has its own alert; total: one alert reads all services together. */
    int32_t alert_scope;
    unsigned char padding_0[4];
    /* Alerts that fire at the same time share a page. Otherwise, each pages at once. */
    bool grouping;
    /* While the alert of service 0 fires, those of its dependents do not page. */
    bool inhibition;
    /* [s, 0 .. 1e+08] Time from the first alert of a group to its page. */
    double group_wait;
    /* [s, 0 .. 1e+08] Time between two pages about new alerts of a group. */
    double group_interval;
    /* [s, 0.001 .. 1e+08, 0: off] Time after which an alert that still fires pages again. None: it pages
     * once. */
    double repeat_interval;
    /* [s, 1 .. 1e+08] Length of an on-call shift. */
    double shift_length;
    /* [0 .. 1] Share by which each false page lowers the probability that later pages of the shift are
     * answered. This is an assumption about people, and off by default. */
    double fatigue;
    /* [0 .. 1e+09] Number of pages above which a shift counts as overloaded. */
    int64_t page_limit;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 0.001 .. 1e+06, 0: off] Time between two scrapes of the counters, at most `interval`. As for
     * rate() in Prometheus, a window of n scrapes then covers n - 1 steps, and needs two scrapes that
     * succeed. A blank value in `stream` is a failed scrape, unless its weight is 0. None: a window covers
     * its full length. */
    double scrape_interval;
} dlab_observability_alert_policy_params;
_Static_assert(sizeof(dlab_observability_alert_policy_params) == 632, "dlab_observability_alert_policy_params");
typedef struct dlab_observability_alert_policy_metrics {
    /* [0 .. 1] Share of incidents for which an alert fired before the run ended. In a short run, incidents
     * near the end lower it. */
    dlab_ratio recall;
    /* [0 .. 1] Share of incidents for which a page was sent. */
    dlab_ratio paged_share;
    /* [0 .. 1] Share of incidents for which a page was answered. */
    dlab_ratio answered_share;
    /* [0 .. inf] Share of the error budget that is spent from the start of an incident until the check
     * that pages, if the traffic during the incident is typical. */
    dlab_ratio budget_at_page;
    /* [s, 0 .. inf] Time from the start of a detected incident until an alert fires. */
    dlab_histogram detection_time;
    /* [s, 0 .. inf] Time from the start of an incident until its first page. */
    dlab_histogram page_time;
    /* [s, 0 .. inf] Time from the end of a detected incident until its alerts clear. */
    dlab_histogram reset_time;
    /* [0 .. 1] Share of positive checks that fall in an incident. */
    dlab_ratio check_precision;
    /* [0 .. 1] Share of checks during incidents at which the condition holds: the y of a ROC curve. */
    dlab_ratio true_positive_rate;
    /* [0 .. 1] Share of other checks at which the condition holds: the x of a ROC curve. */
    dlab_ratio false_positive_rate;
    /* [0 .. 1] Share of checks that fall in an incident. */
    dlab_ratio incident_share;
    /* [0 .. 1] Share of runs in which any alert fired. */
    dlab_ratio alerted;
    /* Mean of the metric over all services, weighted by traffic. For errors, this is 1 minus the service
     * level indicator. */
    dlab_ratio metric_mean;
    /* [0 .. 9e+15] Number of incidents. */
    int64_t incident_count;
    /* [0 .. 9e+15] Number of times that an alert began to fire. */
    int64_t alerts;
    /* [0 .. 9e+15] Number of alerts that reported no incident. */
    int64_t false_alerts;
    /* [0 .. 9e+15] Number of times that the burn rate passed `ticket_burn`. */
    int64_t tickets;
    /* [s, 0 .. inf] Time from the start of the run to its first alert; NaN without one. */
    double first_alert;
    /* [0 .. inf] Share of one period's error budget of all services that the run spends, if times without
     * data are like the rest. NaN if the metric is not a share. */
    double budget_spent;
    /* [0 .. 9e+15] Number of pages. */
    int64_t pages;
    /* [0 .. 1] Share of pages that report an incident. */
    dlab_ratio page_precision;
    /* [0 .. inf] Mean number of pages in a shift. */
    dlab_ratio pages_per_shift;
    /* [0 .. inf] Mean number of pages in a day that report no incident. */
    dlab_ratio false_pages_per_day;
    /* [0 .. 1] Share of complete shifts with more than `page_limit` pages. */
    dlab_ratio overloaded_shifts;
    /* [0 .. inf] Error ratio that corresponds to `fast_burn`. */
    double fast_threshold;
    /* [0 .. inf] Share of the error budget that `fast_burn` spends in `fast_window`. */
    double fast_budget;
    /* [s, 0 .. inf] Time in which a generated incident of mean severity takes its service to `fast_burn`,
     * without noise or the wait for a check. NaN if it never does. */
    double fast_detection;
} dlab_observability_alert_policy_metrics;
_Static_assert(sizeof(dlab_observability_alert_policy_metrics) == 544, "dlab_observability_alert_policy_metrics");
typedef struct dlab_observability_alert_policy_timeline_row {
    /* [s] Time of the check. */
    double time;
    /* Service of the alert; 0 if alert_scope is total. */
    int64_t service;
    /* The metric in the interval before the check. */
    double value;
    /* What the policy compares: the burn rate over `fast_window`, the mean, the share of readings beyond
     * the threshold, the smoothed value, the sum, or a random number. */
    double statistic;
    /* [0 .. 1] 1 while the alert fires. */
    double firing;
    /* [0 .. 1] 1 during an incident. */
    double incident;
    /* Share of one period's error budget that is left, at the mean traffic so far. */
    double budget_left;
} dlab_observability_alert_policy_timeline_row;
_Static_assert(sizeof(dlab_observability_alert_policy_timeline_row) == 56, "dlab_observability_alert_policy_timeline_row");
typedef struct dlab_observability_alert_policy_alert_log_row {
    /* [s] Time at which the alert fired. */
    double start;
    /* [s] Time at which it cleared or the run ended. */
    double end;
    /* Service of the alert; 0 if alert_scope is total. */
    int64_t service;
    /* Whether it reported an incident. */
    bool justified;
    /* Whether a page named it. */
    bool paged;
} dlab_observability_alert_policy_alert_log_row;
_Static_assert(sizeof(dlab_observability_alert_policy_alert_log_row) == 32, "dlab_observability_alert_policy_alert_log_row");
typedef struct dlab_observability_alert_policy_incident_log_row {
    /* [s] Start of the incident. */
    double start;
    /* [s] End of the incident or of the run. */
    double end;
    /* First service that shows it. */
    int64_t service;
    /* Share of requests that fail, or shift of the gauge. */
    double severity;
    /* [s, 0 .. inf] Time until an alert fired; NaN: none did. */
    double detection_time;
    /* [s, 0 .. inf] Time until the first page; NaN: there was none. */
    double page_time;
    /* [s, 0 .. inf] Time from its end until its alerts cleared; NaN if there were none, or if another
     * incident or the end of the run came first. */
    double reset_time;
} dlab_observability_alert_policy_incident_log_row;
_Static_assert(sizeof(dlab_observability_alert_policy_incident_log_row) == 56, "dlab_observability_alert_policy_incident_log_row");
typedef struct dlab_observability_alert_policy_page_log_row {
    /* [s] Time of the page. */
    double time;
    /* Number of new or repeated alerts in it. */
    int64_t alerts;
    /* Whether one of them reports an incident. */
    bool justified;
    /* Whether the person on call reacted. */
    bool answered;
} dlab_observability_alert_policy_page_log_row;
_Static_assert(sizeof(dlab_observability_alert_policy_page_log_row) == 24, "dlab_observability_alert_policy_page_log_row");
typedef struct dlab_observability_alert_policy_stream_cell {
    /* [s, 0 .. 1e+10] Start of the time that the row covers, in ascending order. Unix times work too. */
    double time;
    /* [-1e+15 .. 1e+15, inf: off] Value of the metric, such as an error ratio or a latency; blank or NaN:
     * no data. */
    double value;
    /* [0 .. 1e+15] Weight of the value in means, such as the number of requests; blank: 1. */
    double weight;
    /* [0 .. 9999] Number of the service or replica, counted from 0; blank: 0. */
    int64_t service;
} dlab_observability_alert_policy_stream_cell;
_Static_assert(sizeof(dlab_observability_alert_policy_stream_cell) == 32, "dlab_observability_alert_policy_stream_cell");
typedef struct dlab_observability_alert_policy_incidents_cell {
    /* [s, 0 .. 1e+10] Start of the incident, in ascending order. */
    double time;
    /* [s, 1e-06 .. 1e+09, inf: off] Length of the incident; blank: until the run ends. */
    double duration;
    /* [0 .. 1e+12] Share of requests that fail, or shift of a gauge; blank: 1. Ignored with `stream`. */
    double severity;
    /* [0 .. 9999, -1: off] Service that has the incident; blank: all. */
    int64_t service;
} dlab_observability_alert_policy_incidents_cell;
_Static_assert(sizeof(dlab_observability_alert_policy_incidents_cell) == 32, "dlab_observability_alert_policy_incidents_cell");
extern const dlab_model dlab_observability_alert_policy;

/* observability.incident_process: Incidents, action items, and evidence of improvement */
enum {
    DLAB_OBSERVABILITY_INCIDENT_PROCESS_ACTION_ORDER_OLDEST = 0,
    DLAB_OBSERVABILITY_INCIDENT_PROCESS_ACTION_ORDER_FREQUENT = 1,
};
enum {
    DLAB_OBSERVABILITY_INCIDENT_PROCESS_BUG_NONE = 0,
    DLAB_OBSERVABILITY_INCIDENT_PROCESS_BUG_OPEN_INCIDENTS_LEFT_OUT = 1,
};
typedef struct dlab_observability_incident_process_params {
    /* [1/s, 0 .. 1000] Rate of incidents before anything is fixed; by default 8 in a quarter of 91 days. */
    double incident_rate;
    /* [0 .. 3] Skew of the causes: the k-th has a share proportional to k^-zipf. */
    double zipf;
    /* [s, 1 .. 1e+12] Simulated time. The test compares its two halves. */
    double duration;
    /* [0 .. 1] Share of the time to diagnose that remains with a runbook. */
    double runbook_factor;
    /* [1/s, 0 .. 1000] Rate at which the team closes items while there are any; by default one a week. */
    double close_rate;
    /* [0 .. 1] Share of a cause's rate that all items of one incident remove together. Each item lowers
     * the rate by the same factor. */
    double fix_efficacy;
    /* [0 .. 1] Share by which the rate of all causes falls in the middle of the run, apart from any fixes. */
    double improvement;
    /* [1e-09 .. 0.5] Largest p-value that counts as evidence of an improvement. */
    double significance;
    /* [1 .. 10000] Number of different causes. */
    int64_t root_causes;
    /* [0 .. 10000] Number of causes, from the most frequent on, that have a runbook at the start. */
    int64_t runbooks;
    /* [0 .. 1000] Number of action items that each incident files. */
    int64_t action_items;
    /* [0 .. 1e+09] Incidents that you counted in one period, for `counts_p_value`. */
    int64_t count_before;
    /* [0 .. 1e+09] Incidents that you counted in a later period of the same length. */
    int64_t count_after;
    /* [s, 0 .. 1e+08] Time from the start of an incident to the page. */
    dlab_distribution time_to_detect;
    /* [s, 0 .. 1e+08] Time from the page until somebody works on it. */
    dlab_distribution time_to_acknowledge;
    /* [s, 0 .. 1e+08] Time to find out what to do, without a runbook. */
    dlab_distribution time_to_diagnose;
    /* [s, 0 .. 1e+08] Time from the diagnosis until the service works again. */
    dlab_distribution time_to_mitigate;
    /* Whether a cause gets a runbook once one of its incidents is mitigated. */
    bool writes_runbooks;
    /* oldest: items are closed in order; frequent: those of the cause with the most incidents so far go
     * first. */
    int32_t action_order;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_observability_incident_process_params;
_Static_assert(sizeof(dlab_observability_incident_process_params) == 344, "dlab_observability_incident_process_params");
typedef struct dlab_observability_incident_process_metrics {
    /* [s, 0 .. inf] Mean time to restore (MTTR): the time spent in all incidents, including open ones,
     * divided by the number mitigated. */
    dlab_ratio restore_time;
    /* [s, 0 .. inf] Mean length of the mitigated incidents alone, which tends to miss the long ones. */
    dlab_ratio restore_time_closed;
    /* [s, 0 .. inf] Mean time to detect. The four parts follow open incidents to their end. */
    dlab_ratio detect_part;
    /* [s, 0 .. inf] Mean time to acknowledge. */
    dlab_ratio acknowledge_part;
    /* [s, 0 .. inf] Mean time to diagnose, with and without runbooks. */
    dlab_ratio diagnose_part;
    /* [s, 0 .. inf] Mean time to mitigate. */
    dlab_ratio mitigate_part;
    /* [0 .. 1] Share of incidents whose cause has occurred before. */
    dlab_ratio recurrence_share;
    /* [0 .. 1] Share of incidents from the three causes with the highest original rates. */
    dlab_ratio top_cause_share;
    /* [0 .. 1] Share of the incidents at the original rate that fixes and `improvement` prevented. */
    dlab_ratio prevented_share;
    /* [s, 0 .. inf] Time to close an item by Little's law: the mean backlog divided by the rate of
     * closing. */
    dlab_ratio action_time;
    /* [s, 0 .. inf] Mean time to close, of the closed items alone. */
    dlab_ratio action_time_closed;
    /* [0 .. 1] Probability that `p_value` is at most `significance`. */
    dlab_ratio test_power;
    /* [0 .. 1] Probability that the count falls by half or more between the two halves. */
    dlab_ratio halved;
    /* [0 .. 1] Share of time without an open incident. */
    double availability;
    /* [s, 0 .. inf] Total time with at least one open incident. */
    double time_lost;
    /* [0 .. inf] Time average of the number of open action items. */
    double action_backlog;
    /* [0 .. 1] One-sided exact p-value for fewer incidents in the second half. */
    double p_value;
    /* [0 .. 1] One-sided exact p-value for `count_before` and `count_after`. */
    double counts_p_value;
    /* [0 .. 9e+15] Number of incidents in the first half of the run. */
    int64_t incidents_before;
    /* [0 .. 9e+15] Number of incidents in the second half. */
    int64_t incidents_after;
    /* [0 .. 9e+15] Number of incidents not mitigated at the end. */
    int64_t open_incidents;
    /* [0 .. 9e+15] Number of action items filed. */
    int64_t actions_filed;
    /* [0 .. 9e+15] Number of action items closed. */
    int64_t actions_closed;
    /* [0 .. 9e+15] Number of action items open at the end. */
    int64_t actions_open;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_observability_incident_process_metrics;
_Static_assert(sizeof(dlab_observability_incident_process_metrics) == 312, "dlab_observability_incident_process_metrics");
typedef struct dlab_observability_incident_process_incident_log_row {
    /* [s, 0 .. inf] Start of the incident. */
    double start;
    /* [s, 0 .. inf] Time of the page; NaN if after the run. */
    double detected;
    /* [s, 0 .. inf] Start of the work; NaN if after the run. */
    double acknowledged;
    /* [s, 0 .. inf] Time of the diagnosis; NaN if after the run. */
    double diagnosed;
    /* [s, 0 .. inf] End of the incident; NaN if it is still open. */
    double mitigated;
    /* [0 .. 9e+15] Its cause; 0 is the most frequent. */
    int64_t cause;
    /* Whether the cause has occurred before. */
    bool repeat;
    /* Whether there was a runbook. */
    bool runbook;
} dlab_observability_incident_process_incident_log_row;
_Static_assert(sizeof(dlab_observability_incident_process_incident_log_row) == 56, "dlab_observability_incident_process_incident_log_row");
typedef struct dlab_observability_incident_process_timeline_row {
    /* [s, 0 .. inf] Time of the change. */
    double time;
    /* [0 .. 9e+15] Number of open incidents. */
    int64_t open_incidents;
    /* [0 .. 9e+15] Number of open action items. */
    int64_t actions_open;
} dlab_observability_incident_process_timeline_row;
_Static_assert(sizeof(dlab_observability_incident_process_timeline_row) == 24, "dlab_observability_incident_process_timeline_row");
extern const dlab_model dlab_observability_incident_process;

/* observability.log_pipeline: Logs: what they cost and which lines go missing */
enum {
    DLAB_OBSERVABILITY_LOG_PIPELINE_SAMPLE_BY_REQUEST = 0, DLAB_OBSERVABILITY_LOG_PIPELINE_SAMPLE_BY_LINE = 1,
    DLAB_OBSERVABILITY_LOG_PIPELINE_SAMPLE_BY_KEY = 2, DLAB_OBSERVABILITY_LOG_PIPELINE_SAMPLE_BY_OUTCOME = 3,
};
enum {
    DLAB_OBSERVABILITY_LOG_PIPELINE_LOG_SOURCE_FILE = 0,
    DLAB_OBSERVABILITY_LOG_PIPELINE_LOG_SOURCE_SOCKET = 1,
};
enum {
    DLAB_OBSERVABILITY_LOG_PIPELINE_STORE_LAYOUT_SCAN = 0,
    DLAB_OBSERVABILITY_LOG_PIPELINE_STORE_LAYOUT_INDEX = 1,
    DLAB_OBSERVABILITY_LOG_PIPELINE_STORE_LAYOUT_COLUMNS = 2,
};
enum {
    DLAB_OBSERVABILITY_LOG_PIPELINE_BUG_NONE = 0,
    DLAB_OBSERVABILITY_LOG_PIPELINE_BUG_DROPPED_COUNTED_AS_SENT = 1,
    DLAB_OBSERVABILITY_LOG_PIPELINE_BUG_SAMPLED_PER_LINE_NOT_PER_REQUEST = 2,
};
typedef struct dlab_observability_log_pipeline_params {
    /* [1/s, 1e-06 .. 1e+07] Requests per second of all hosts together. */
    double traffic;
    /* [byte, 1 .. 1e+12] Size of a line. */
    double line_size;
    /* [0 .. 1] Probability that a request fails without an incident. Rows of `feed` with a higher share of
     * failures count as an incident. */
    double error_ratio;
    /* [s, 0 .. 1e+06, inf: off] Start of the incident. None: there is none. */
    double incident_start;
    /* [s, 0 .. 1e+06] Length of the incident. */
    double incident_length;
    /* [0 .. 1] Probability that a request fails during the incident. */
    double incident_error_ratio;
    /* [s, 0.001 .. 1e+06] Simulated time. */
    double duration;
    /* [1 .. 1e+06] Number of hosts, each with its own agent. One of them is simulated. */
    int64_t hosts;
    /* [1 .. 10000] Lines that every request writes. */
    int64_t request_lines;
    /* [0 .. 10000] Additional lines of a failed request, such as stack traces. */
    int64_t error_lines;
    /* [1 .. 100000] Number of keys, such as endpoints or tenants. Each request has one. */
    int64_t log_keys;
    /* [1 .. 1e+06] Requests of each key that a host always keeps in each second. */
    int64_t key_quota;
    /* [0 .. 1000, -1: off] Retries before the agent abandons a chunk, the lines read in one second. None:
     * no limit. */
    int64_t flush_retries;
    /* Rates of requests and failures, such as those in the table `load` of services.graph. They replace
     * `traffic`, `duration` and the generated incident. */
    dlab_ref feed;
    /* request: all lines of a request or none; line: each line on its own; key: by request, beyond a quota
     * for each key; outcome: by request, but every failed one is kept. */
    int32_t sample_by;
    /* file: a full buffer pauses reading, and unread lines are lost after rotation; socket: a full buffer
     * drops new lines. */
    int32_t log_source;
    /* scan: queries read all lines; index: an inverted index finds the matches; columns: queries read some
     * compressed columns. */
    int32_t store_layout;
    /* [0 .. 1] Probability that the sampler keeps a request or a line. */
    double keep_share;
    /* [0 .. 3] Skew of the traffic: the k-th key gets a share proportional to k^-zipf. */
    double zipf;
    /* [byte, 1 .. 1e+12] Size of the agent's buffer, in memory or on disk, including the line being sent. */
    double agent_buffer;
    /* [byte/s, 1 .. 1e+15] Rate at which one agent can send. */
    double agent_bandwidth;
    /* [byte, 1 .. 1e+12, inf: off] Size at which the log file is rotated. None: never. */
    double rotate_size;
    /* [s, 0 .. 1e+06] Time for which the agent can still read a rotated file. */
    double rotate_wait;
    /* [s, 0 .. 1e+06, inf: off] Time at which the store stops accepting lines. None: never. */
    double backend_down_at;
    /* [s, 0 .. 1e+06] Time for which the store stays down. */
    double backend_down_for;
    /* [s, 0.001 .. 1e+06] Time between two attempts to send a chunk. */
    double flush_retry_wait;
    /* [0 .. 1] Share of requests from services that have changed the name or type of a field. */
    double schema_drift;
    /* [0 .. 1] Probability that a line contains personal data. */
    double pii_share;
    /* [0 .. 1] Probability that a line with personal data is redacted. */
    double detector_recall;
    /* [0 .. 1] Probability that a line without personal data is left alone. */
    double detector_specificity;
    /* Whether the store rejects lines with another schema. If not, it keeps them and queries miss them. */
    bool schema_enforced;
    /* [s, 1 .. 1e+09] Time for which lines are stored. */
    double retention;
    /* [0 .. 1e+09] Number of queries in a day. */
    double queries_per_day;
    /* [s, 1 .. 1e+09] Time span of the lines that a query searches, up to `retention`. */
    double query_span;
    /* [byte/s, 1 .. 1e+15] Rate at which a query reads. */
    double scan_rate;
    /* [0 .. 1] Share of the lines that match a query. */
    double match_share;
    /* [0 .. 100] Size of the index relative to the lines. */
    double index_overhead;
    /* [1 .. 1e+06] Bytes read for each byte of a matching line that the index finds. */
    double index_penalty;
    /* [0 .. 1] Share of a line's bytes in the columns that a query reads. */
    double column_share;
    /* [1 .. 10000] Factor by which columns are smaller than the lines. */
    double column_compression;
    /* [0 .. 1e+06] Price of storing 1 GB for 30 days. */
    double storage_price;
    /* [0 .. 1e+06] Price of reading 1 GB in a query. */
    double scan_price;
    /* [0 .. 1e+06] Price of indexing 1 GB of lines. */
    double index_price;
    /* [0 .. 1e+06] Price of converting 1 GB of lines to columns. */
    double column_price;
    /* Fault plan with crash and slow. Node 0 is `agent`, which loses its buffer in a crash; node 1 is
     * `store`. */
    dlab_ref faults;
    /* [0 .. 1, -1: off] Probability that a request with the changed schema fails, as after a bad release.
     * None: the same as for other requests. */
    double drifted_error_ratio;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_observability_log_pipeline_params;
_Static_assert(sizeof(dlab_observability_log_pipeline_params) == 376, "dlab_observability_log_pipeline_params");
typedef struct dlab_observability_log_pipeline_metrics {
    /* [0 .. 1] Share of the lines kept by the sampler that the agent reports as lost. */
    dlab_ratio lost_line_share;
    /* [0 .. 1] Share of the lines kept during the incident that were lost. Those that wait for good
     * (`lines_pending`) do not count as lost. */
    dlab_ratio incident_loss;
    /* [0 .. 1] Share of the lines that the sampler keeps. */
    dlab_ratio kept_line_share;
    /* [0 .. 1] Share of failed requests of which the sampler keeps every line. */
    dlab_ratio errors_whole;
    /* [0 .. 1] Share of failed requests of which the sampler keeps only some lines. */
    dlab_ratio errors_partial;
    /* [0 .. 1] Probability that the sampler keeps at least one failed request whole. */
    dlab_ratio error_captured;
    /* [0 .. 1] Share of the requests of the rarest key that the sampler keeps whole. */
    dlab_ratio rare_key_kept;
    /* [0 .. 1] Share of failed requests with no line missing through sampling, loss, drift or a wait
     * without an end. */
    dlab_ratio errors_found;
    /* [0 .. 1] Share of the delivered lines that the store rejects for their schema. */
    dlab_ratio parse_failures;
    /* [0 .. 1] Share of the delivered lines that are stored, but that queries miss. */
    dlab_ratio silent_misses;
    /* [0 .. 1] Share of the stored lines that still contain personal data. */
    dlab_ratio leak_share;
    /* [0 .. 1] Share of the redacted lines that contained personal data. */
    dlab_ratio detector_precision;
    /* [0 .. 9e+15] Number of failed requests on the simulated host. */
    int64_t failed_requests;
    /* [0 .. 9e+15] Number of lines on the simulated host before sampling. */
    int64_t lines_written;
    /* [0 .. 9e+15] Number of lines that the sampler discarded. */
    int64_t lines_sampled_out;
    /* [0 .. 9e+15] Number of lines that the agent reports as sent. */
    int64_t lines_sent;
    /* [0 .. 9e+15] Number of lines from a socket that found the buffer full, or lost in a crash of the
     * agent. */
    int64_t lines_dropped;
    /* [0 .. 9e+15] Number of lines that were lost unread with a rotated file. */
    int64_t lines_rotated;
    /* [0 .. 9e+15] Number of lines in chunks whose retries were used up. */
    int64_t lines_abandoned;
    /* [0 .. 9e+15] Number of lines that stay in the buffer or unread, because a crash has no end. */
    int64_t lines_pending;
    /* [0 .. 9e+15] Number of stored lines that arrived with personal data. */
    int64_t pii_planted;
    /* [0 .. 9e+15] Number of these lines that the detector missed. */
    int64_t pii_leaked;
    /* [byte, 0 .. inf] Largest content of the buffer. */
    double buffer_peak;
    /* [byte, 0 .. inf] Lines that all hosts add to the store in a day without incident or loss. With
     * `feed`: at its mean rate. */
    double bytes_per_day;
    /* [byte, 0 .. inf] Size of the store at this volume. */
    double stored_bytes;
    /* [s, 0 .. inf] Time that one query takes. */
    double query_time;
    /* [0 .. inf] Cost of storing, indexing or converting, and querying for a day. */
    double daily_cost;
    /* [0 .. inf] Queries per day above which the layout is cheaper than scanning. NaN if it reads no less. */
    double break_even_queries;
    /* [0 .. inf] Expected lines per day that are stored with personal data. */
    double leaks_per_day;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [0 .. 1] Share of the requests that fail. */
    dlab_ratio failed_share;
    /* [0 .. 1] Share of the requests that fail and that a query finds with no line missing. */
    dlab_ratio found_failed_share;
} dlab_observability_log_pipeline_metrics;
_Static_assert(sizeof(dlab_observability_log_pipeline_metrics) == 376, "dlab_observability_log_pipeline_metrics");
typedef struct dlab_observability_log_pipeline_timeline_row {
    /* [s, 0 .. inf] Start of the second. */
    double time;
    /* [0 .. inf] Lines written in this second, after sampling. */
    double written;
    /* [0 .. inf] How many of them reached the store by the end of the run. */
    double delivered;
    /* [0 .. inf] How many of them were lost. */
    double lost;
    /* [0 .. inf] Lines in the buffer at the end of the second. */
    double buffered;
    /* [0 .. inf] Unread lines in files at the end of the second. */
    double unread;
} dlab_observability_log_pipeline_timeline_row;
_Static_assert(sizeof(dlab_observability_log_pipeline_timeline_row) == 48, "dlab_observability_log_pipeline_timeline_row");
typedef struct dlab_observability_log_pipeline_request_log_row {
    /* [s, 0 .. inf] Time of the request. */
    double time;
    /* [0 .. 9e+15] Its lines before sampling. */
    int64_t written;
    /* [0 .. 9e+15] Lines that the sampler kept. */
    int64_t kept;
    /* [0 .. 9e+15] Lines that reached the store. */
    int64_t delivered;
    /* [0 .. 9e+15] Lines that the agent lost. */
    int64_t lost;
    /* [0 .. 9e+15] Stored lines that arrived with personal data. */
    int64_t planted;
    /* [0 .. 9e+15] Stored lines that still contain it. */
    int64_t leaked;
    /* Whether it failed. */
    bool failed;
    /* Whether its lines have another schema. */
    bool drifted;
} dlab_observability_log_pipeline_request_log_row;
_Static_assert(sizeof(dlab_observability_log_pipeline_request_log_row) == 64, "dlab_observability_log_pipeline_request_log_row");
typedef struct dlab_observability_log_pipeline_feed_cell {
    /* [s, 0 .. 1e+10] Start of the row, in ascending order. The last row lasts as long as the one before. */
    double time;
    /* [1/s, 0 .. 1e+07] Requests per second of all hosts. */
    double offered;
    /* [1/s, 0 .. 1e+07] Failed requests per second; blank: 0. */
    double failures;
} dlab_observability_log_pipeline_feed_cell;
_Static_assert(sizeof(dlab_observability_log_pipeline_feed_cell) == 24, "dlab_observability_log_pipeline_feed_cell");
typedef struct dlab_observability_log_pipeline_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_observability_log_pipeline_faults_cell;
_Static_assert(sizeof(dlab_observability_log_pipeline_faults_cell) == 168, "dlab_observability_log_pipeline_faults_cell");
extern const dlab_model dlab_observability_log_pipeline;

/* observability.metric_store: A store of metrics: cardinality, cost, rates and quantiles */
enum {
    DLAB_OBSERVABILITY_METRIC_STORE_METRIC_TYPE_COUNTER = 0,
    DLAB_OBSERVABILITY_METRIC_STORE_METRIC_TYPE_CLASSIC = 1,
    DLAB_OBSERVABILITY_METRIC_STORE_METRIC_TYPE_NATIVE = 2,
};
enum {
    DLAB_OBSERVABILITY_METRIC_STORE_QUERY_ORDER_RATE_FIRST = 0,
    DLAB_OBSERVABILITY_METRIC_STORE_QUERY_ORDER_SUM_FIRST = 1,
};
enum {
    DLAB_OBSERVABILITY_METRIC_STORE_BUG_NONE = 0,
    DLAB_OBSERVABILITY_METRIC_STORE_BUG_RESET_IS_NEGATIVE_RATE = 1,
    DLAB_OBSERVABILITY_METRIC_STORE_BUG_HISTOGRAMS_AVERAGED = 2,
    DLAB_OBSERVABILITY_METRIC_STORE_BUG_LABEL_VALUES_ADDED = 3,
};
typedef struct dlab_observability_metric_store_params {
    /* Labels of the metric; requests take their values independently and evenly. None: the target labels
     * region (10) and service (50), endpoint (20) and status (6). */
    dlab_ref labels;
    /* Upper bounds of a classic histogram. None: the 11 of Prometheus' Go client, 5 ms to 10 s. */
    dlab_ref bounds;
    /* Scrapes of a counter of your own. None: they are simulated. */
    dlab_ref counter_samples;
    /* Latencies of your own, or from the spans of services.graph. None: they are drawn. */
    dlab_ref request_latencies;
    /* What a label set holds. counter: one series; classic: a histogram with a series for each bucket, the
     * sum and the count; native: a histogram in one series. */
    int32_t metric_type;
    /* [1 .. 1e+12, 0: off] Number of values of one more label, such as a user id. None: no such label. */
    int64_t users;
    /* [1 .. 1e+07, 0: off] Number of pods, each with its own series. None: one for each combination of
     * target labels. */
    int64_t pods;
    /* [1 .. 1e+07, 0: off] Number of the most active users who keep their own label value; the others
     * share one. Also the number of counters of Space-Saving. None: all keep theirs. */
    int64_t top_k;
    /* [4 .. 18] HyperLogLog has m = 2^hll_precision registers, and a standard error of 1.04 / sqrt(m). */
    int64_t hll_precision;
    /* [1 .. 1e+08] Number of requests that are drawn one by one, for the guards and the quantiles. */
    int64_t jobs;
    /* [1 .. 10000] Number of servers whose counters and latencies are simulated. */
    int64_t servers;
    /* [0 .. 10000] Number of these servers that are slower. */
    int64_t slow_servers;
    /* [0 .. 10000] Number of servers, from the first on, whose classic histograms have other bounds. */
    int64_t drifted_servers;
    /* [2 .. 1e+07] Number of simulated scrapes of one counter on each server. */
    int64_t scrapes;
    /* [0 .. 3] Skew of the requests over the users; 0: all are equally active. */
    double zipf;
    /* [1/s, 0 .. 1e+07] Requests per second to all pods. A series begins with the first request that has
     * its labels. */
    double arrival_rate;
    /* [s, 1 .. 1e+08] Time for which the series are followed, from an empty store. */
    double duration;
    /* [1/s, 0 .. 0.01] Rate of roll-outs, at equal intervals. Each replaces all pods, and so all series. */
    double rollout_rate;
    /* [s, 60 .. 1e+06] Time that a block covers. Dead series stay in memory for 0.5 to 1.5 times as long. */
    double block_duration;
    /* [1 .. 1e+15, inf: off] Largest number of series in memory, dead ones included; more are dropped.
     * None: no limit. */
    double series_limit;
    /* [byte, 1 .. 1e+15, inf: off] Memory of the store, for time_to_full. None: no limit. */
    double memory_limit;
    /* [byte, 0 .. 1e+12] Memory of one series. A native histogram takes 8 bytes more for each bucket in
     * use. */
    double bytes_per_series;
    /* [byte, 0.01 .. 1000, 0: off] Disk space of one sample; the default is the mean in the Gorilla paper.
     * None: encoded_bytes. */
    double bytes_per_sample;
    /* [s, 1 .. 1e+09] Time for which samples are kept. */
    double retention;
    /* [s, 1 .. 1e+06, 0: off] Interval of roll-ups, which keep one sample of each series, corrected for
     * resets. None: no roll-ups. */
    double rollup;
    /* [s, 1 .. 1e+09] Time for which roll-ups are kept. */
    double rollup_retention;
    /* [s, 1 .. 1e+09] Time that a query over all series covers; it finds nothing beyond the retention. */
    double query_range;
    /* [s, 0 .. 1e+06] Time that a query takes to open a series. The default is an example. */
    double series_read_time;
    /* [s, 0 .. 1e+06] Time that a query takes to read a sample. The default is an example. */
    double sample_read_time;
    /* [0 .. 1e+06] Price of an active series for a month. The default is an example. */
    double series_price;
    /* [0 .. 1e+06] Price of a gigabyte on disk for a month. The default is an example. */
    double storage_price;
    /* [s, 0.01 .. 1e+06] Time between two scrapes of a series. */
    double scrape_interval;
    /* [s, 0 .. 1e+06] Largest delay of a scrape; delays are uniform. */
    double scrape_jitter;
    /* [0 .. 1] Probability that a scrape fails. */
    double scrape_loss;
    /* [1/s, 0 .. 1e+07] Rate at which each of these counters grows. */
    double counter_rate;
    /* [1/s, 0 .. 1] Rate at which a server restarts and its counter returns to 0. */
    double reset_rate;
    /* [s, 0.01 .. 1e+06] Range of rate(), as in rate(requests_total[1m]). */
    double rate_window;
    /* [1 .. 1e+06] Growth of the counters in one burst, half-way through the scrapes, as a multiple of
     * counter_rate. */
    double burst_factor;
    /* [s, 0 .. 1e+06] Length of that burst. */
    double burst_duration;
    /* [s, 1e-08 .. 1e+06] Time that a server takes for a request. */
    dlab_distribution service;
    /* [1 .. 1000] Service time of a slower server, as a multiple of the others'. */
    double slow_factor;
    /* [0 .. 3] Skew of the requests over the servers, of which the slow ones get the most; 0: in turn. */
    double load_zipf;
    /* [1 .. 1000] Their bounds, as a multiple of the others'. */
    double drift_factor;
    /* [0.001 .. 1] Quantile that is shown; 0.99: the p99. */
    double quantile;
    /* How the servers' counters are combined for shown_rate, which is per server. rate_first: rate() of
     * each counter; sum_first: rate() of their sum, recorded once per scrape_interval. */
    int32_t query_order;
    unsigned char padding_0[4];
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
} dlab_observability_metric_store_params;
_Static_assert(sizeof(dlab_observability_metric_store_params) == 432, "dlab_observability_metric_store_params");
typedef struct dlab_observability_metric_store_metrics {
    /* [0 .. inf] Number of active series if every combination of labels occurs. */
    double series_bound;
    /* [0 .. inf] Peak of the expected number of stored series of living pods. */
    double active_series;
    /* [0 .. inf] Peak of the series in memory, including those of dead pods. */
    double head_series;
    /* [0 .. inf] Peak of the series that pods export and the limit keeps out. */
    double dropped_series;
    /* [byte, 0 .. inf] Peak of the memory that the series need. */
    double memory;
    /* [s, 0 .. inf] Time until they need more than memory_limit. NaN: not within the duration. */
    double time_to_full;
    /* [1/s, 0 .. inf] Mean number of samples stored per second. */
    double ingest_rate;
    /* [byte, 0 .. inf] Size of samples and roll-ups at full retention. A native histogram counts as one
     * sample for each bucket in use, the sum and the count. */
    double disk_bytes;
    /* [0 .. inf] Price of the mean number of active series and of the disk space, for a month. */
    double monthly_cost;
    /* [s, 0 .. inf] Time of a query that reads all series over query_range. */
    double query_time;
    /* [s, 0 .. inf] Time of the same query on roll-ups. */
    double rollup_query_time;
    /* [0 .. inf] Number of different label sets among the drawn requests, before any guard. */
    double seen_label_sets;
    /* [0 .. inf] HyperLogLog's estimate of that number. */
    double hll_label_sets;
    /* Relative error of that estimate. */
    double hll_error;
    /* [0 .. 1] Share of the users kept by Space-Saving who are among the top_k most active. */
    double top_k_recall;
    /* [0 .. 1] Share of the requests that come from the users kept by Space-Saving. */
    double top_k_share;
    /* [1/s] Mean of rate() of one counter, where it has a result. */
    dlab_ratio shown_rate;
    /* [1/s] Mean slope from the first to the last sample of a window, which ignores resets. */
    dlab_ratio naive_rate;
    /* [0 .. 1] Share of the windows with fewer than two samples, where rate() has no result. */
    dlab_ratio rate_missing;
    /* [byte, 0 .. inf] Size of a scraped sample after Gorilla compression in chunks of 120. */
    dlab_ratio encoded_bytes;
    /* Relative error of shown_rate against the requests really served. NaN with samples of your own. */
    double rate_error;
    /* [1/s] Highest rate of a counter between two scrapes. */
    double peak_rate;
    /* [1/s] Highest rate of a counter between two roll-ups. */
    double rollup_peak_rate;
    /* [s, 0 .. inf] Exact quantile of the time that users wait. */
    double true_quantile;
    /* [s, 0 .. inf] Quantile of the merged classic histograms. */
    double classic_quantile;
    /* [s, 0 .. inf] Quantile of the merged native histograms. */
    double native_quantile;
    /* [s, 0 .. inf] Mean of the exact quantiles of the servers. */
    double averaged_quantile;
    /* [s, 0 .. inf] Mean of these quantiles, weighted by requests. */
    double weighted_quantile;
    /* [s, 0 .. inf] Largest of these quantiles. */
    double max_quantile;
    /* [0 .. inf] Number of buckets that the merged native histogram uses. */
    double native_buckets;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
} dlab_observability_metric_store_metrics;
_Static_assert(sizeof(dlab_observability_metric_store_metrics) == 288, "dlab_observability_metric_store_metrics");
typedef struct dlab_observability_metric_store_head_row {
    /* [s, 0 .. inf] Time since the start. */
    double time;
    /* [0 .. inf] Stored series of living pods. */
    double active_series;
    /* [0 .. inf] Series of dead pods that are still in memory. */
    double dead_series;
    /* [0 .. inf] Series that the limit keeps out. */
    double dropped_series;
    /* [byte, 0 .. inf] Memory of active and dead series. */
    double memory;
} dlab_observability_metric_store_head_row;
_Static_assert(sizeof(dlab_observability_metric_store_head_row) == 40, "dlab_observability_metric_store_head_row");
typedef struct dlab_observability_metric_store_scraped_row {
    /* [0 .. inf] Number of the server. */
    int64_t server;
    /* [s, 0 .. inf] Time of the scrape. */
    double time;
    /* [0 .. inf] Value of the counter. */
    double value;
    /* [1/s] rate() over the window that ends at this time. */
    double rate;
} dlab_observability_metric_store_scraped_row;
_Static_assert(sizeof(dlab_observability_metric_store_scraped_row) == 32, "dlab_observability_metric_store_scraped_row");
typedef struct dlab_observability_metric_store_labels_cell {
    /* Name of the label. */
    dlab_name name;
    /* [1 .. 1e+12] Number of its values. */
    int64_t values;
    /* Whether each pod has only one value of it, as of its region. */
    bool target;
} dlab_observability_metric_store_labels_cell;
_Static_assert(sizeof(dlab_observability_metric_store_labels_cell) == 80, "dlab_observability_metric_store_labels_cell");
typedef struct dlab_observability_metric_store_counter_samples_cell {
    /* [s, 0 .. 1e+10] Time of the scrape. */
    double time;
    /* [0 .. 1e+30] Value of the counter. */
    double value;
} dlab_observability_metric_store_counter_samples_cell;
_Static_assert(sizeof(dlab_observability_metric_store_counter_samples_cell) == 16, "dlab_observability_metric_store_counter_samples_cell");
typedef struct dlab_observability_metric_store_request_latencies_cell {
    /* [0 .. 1e+06] Number of the server that answered. */
    int64_t server;
    /* [s, 0 .. 1e+06] Time that it took. */
    double latency;
} dlab_observability_metric_store_request_latencies_cell;
_Static_assert(sizeof(dlab_observability_metric_store_request_latencies_cell) == 16, "dlab_observability_metric_store_request_latencies_cell");
typedef struct dlab_observability_metric_store_bounds_cell {
    /* [s, 1e-09 .. 1e+09] Largest value that the bucket holds. */
    double bound;
} dlab_observability_metric_store_bounds_cell;
_Static_assert(sizeof(dlab_observability_metric_store_bounds_cell) == 8, "dlab_observability_metric_store_bounds_cell");
extern const dlab_model dlab_observability_metric_store;

/* observability.trace_pipeline: Distributed tracing: propagation, sampling and the critical path */
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_OLD_LIBRARY_RESTART = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_OLD_LIBRARY_SILENT = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_OLD_LIBRARY_ZERO_ID = 2,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_OLD_LIBRARY_CLEAR_FLAG = 3,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_RESTART_POLICY_SAMPLE = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_RESTART_POLICY_ALWAYS = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_RESTART_POLICY_NEVER = 2,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_SAMPLING_HEAD = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_SAMPLING_CONSISTENT = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_SAMPLING_INDEPENDENT = 2,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_SAMPLING_ADAPTIVE = 3,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_SAMPLING_TAIL = 4,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_COLLECTOR_ROUTING_TRACE_ID = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_COLLECTOR_ROUTING_HOST = 1,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_LOAD_OPEN = 0, DLAB_OBSERVABILITY_TRACE_PIPELINE_LOAD_CLOSED = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_LOAD_PARTLY_OPEN = 2, DLAB_OBSERVABILITY_TRACE_PIPELINE_LOAD_PACED = 3,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_LOAD_POOLED = 4,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_PROFILE_STEADY = 0, DLAB_OBSERVABILITY_TRACE_PIPELINE_PROFILE_RAMP = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_PROFILE_DIURNAL = 2,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_PROFILE_BURSTS = 3, DLAB_OBSERVABILITY_TRACE_PIPELINE_PROFILE_PULSE = 4,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_CALL_ORDER_SEQUENTIAL = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_CALL_ORDER_PARALLEL = 1,
};
enum {
    DLAB_OBSERVABILITY_TRACE_PIPELINE_BUG_NONE = 0,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_BUG_NEW_TRACE_ID_PER_HOP = 1,
    DLAB_OBSERVABILITY_TRACE_PIPELINE_BUG_ZERO_ID_ACCEPTED = 2,
};
typedef struct dlab_observability_trace_pipeline_params {
    /* [1 .. 1e+08] Number of requests. */
    int64_t jobs;
    /* [1 .. 64] Number of hops from the client to the innermost service. Each service above the last level
     * calls `fanout` others. */
    int64_t depth;
    /* [0 .. 1] Share of requests in which one service fails. */
    double error_share;
    /* [0 .. 1] Share of hops that go through a message queue. Their callers do not wait for the work; with
     * a topology they do, and only the propagation differs. */
    double async_share;
    /* [s, 0 .. 1e+06] Time that a message waits in such a queue. */
    dlab_distribution async_delay;
    /* [0 .. 1] Probability that a hop passes the trace headers on. */
    double propagate;
    /* [0 .. 1, inf: off] The same probability for a hop through a message queue. None: as `propagate`. */
    double async_propagate;
    /* [0 .. 1] Probability that a hop clears the sampled flag. */
    double flag_loss;
    /* [byte, 0 .. 1e+09] Size of the baggage that the client adds. */
    double baggage;
    /* [byte, 0 .. 1e+12] Size above which baggage is not sent. */
    double baggage_limit;
    /* [0 .. 10000] Number of services with an old tracing library, from old_first on. */
    int64_t old_services;
    /* [0 .. 10000] Number of the first such service, from 0: its row in the topology, or its place in a
     * synthetic tree, counted level by level. */
    int64_t old_first;
    /* [8 .. 128] Number of random bits in a trace id. */
    int64_t id_bits;
    /* What such a service does. restart: it ignores the header and starts a new trace; silent: it records
     * and sends nothing; zero_id: it records nothing and sends an id of zeros; clear_flag: it sends the
     * sampled flag as 0. */
    int32_t old_library;
    /* Whether a service records a trace that it has to start itself. sample: its sampler decides. */
    int32_t restart_policy;
    /* Who decides. head: the start of the trace, and services follow its flag; consistent: each service,
     * from the trace id; independent: each service, at random; adaptive: as head, at a rate that aims at
     * target_traces; tail: a collector, which keeps errors and slow traces. */
    int32_t sampling;
    /* What selects the tail sampler of a span: its trace id, or the host that exports it. */
    int32_t collector_routing;
    /* A traceparent header that comes with the first request. None: no header. */
    dlab_phrase traceparent;
    /* A tracestate header that comes with it. None: no header. */
    dlab_phrase tracestate;
    /* [0 .. 1] Probability that a trace is sampled. With adaptive sampling it is the first rate; with tail
     * sampling it applies to traces that are neither failed nor slow. */
    double sample_rate;
    /* [0 .. 1, inf: off] The rate of the services behind the client, where they decide. None: the client's
     * rate. */
    double inner_sample_rate;
    /* [1/s, 0 .. 1e+07] Traces per second that adaptive sampling aims at. */
    double target_traces;
    /* [s, 0.001 .. 1e+06] Time between changes of the adaptive rate. */
    double adapt_interval;
    /* [1 .. 1e+09, 0: off] Number of spans that can wait at a host; further ones are dropped. None: no
     * limit. */
    int64_t export_queue;
    /* [1 .. 1e+06] Largest number of spans in one export. A full batch is sent without waiting. */
    int64_t export_batch;
    /* [1 .. 1000] Number of tail samplers. */
    int64_t collectors;
    /* [1 .. 1e+09, 0: off] Number of traces that a tail sampler holds; a new one evicts the oldest. None:
     * no limit. */
    int64_t buffer_traces;
    /* [s, 0.001 .. 1e+06] Time after which a host exports a batch that is not full. */
    double export_interval;
    /* [s, 0 .. 1e+06] Time that one export takes. */
    double export_time;
    /* [s, 0.001 .. 1e+06] Time from the first span of a trace to the decision of the tail sampler. */
    double decision_wait;
    /* [s, 1e-06 .. 1e+06, inf: off] Duration from which the tail sampler keeps a trace. None: duration
     * does not count. */
    double slow_trace;
    /* [byte, 0 .. 1e+12] Size of one span. */
    double span_size;
    /* [s, 0 .. 1e+06] Processor time for recording one span. */
    double span_cost;
    /* [s, 0 .. 1e+06] Largest error of a host's clock, in either direction. Each host has a constant,
     * uniformly drawn error. */
    double clock_skew;
    /* Whether the analysis of the critical path centres a server span in its client span if it does not
     * fit. */
    bool skew_adjustment;
    unsigned char padding_0[7];
    /* How jobs arrive. open: independent of replies; closed: each client waits for a reply, thinks and
     * sends its next job; partly_open: sessions arrive, and each sends its jobs one after the other;
     * paced: each client sends on a schedule, and late if it still waits for a reply; pooled: as open, but
     * jobs wait while `clients` are in flight, and their time counts from when they were due. */
    int32_t load;
    /* How the arrival rate changes. ramp: it grows to peak_factor times arrival_rate in one period;
     * diurnal: it follows a day; bursts: bursts and calm alternate; pulse: one burst at the end of the
     * first period. */
    int32_t profile;
    /* [1/s, 1e-06 .. 1e+07] Mean number of jobs that arrive per second (partly_open: sessions). */
    double arrival_rate;
    /* [s, 1e-09 .. 1e+09] Distribution of the time between arrivals. Only its shape matters: it is scaled
     * to 1/arrival_rate. */
    dlab_distribution interarrival;
    /* [1 .. 1000] Highest arrival rate divided by arrival_rate. With diurnal and bursts, arrival_rate
     * remains the mean. */
    double peak_factor;
    /* [s, 0.001 .. 1e+07] Length of the ramp or of a day, mean length of a burst and the calm after it, or
     * the time at which the pulse ends. */
    double period;
    /* [1e-06 .. 0.999] Share of time spent in bursts, or share of the period that the pulse takes. */
    double burst_share;
    /* [1 .. 1e+06] Number of clients. Alone, it brings a closed load; with arrival_rate, a pooled one. */
    int64_t clients;
    /* [s, 0 .. 1e+06] Time between a reply and the next job of the same client. */
    dlab_distribution think_time;
    /* [1 .. 1e+06] Mean number of jobs in a session, geometrically distributed. */
    double session_jobs;
    /* Times of recorded arrivals, for example from dl.arrivals. Their gaps are repeated in this order,
     * from a random one on, and scaled to arrival_rate, whose default is then their own rate. None: gaps
     * are drawn from interarrival. */
    dlab_ref arrival_times;
    unsigned char padding_1[4];
    /* Services and whom they call, simulated as in services.graph; their service, delay, fanout and
     * call_order are columns. None: synthetic trees. */
    dlab_ref topology;
    /* What goes wrong and when: rows of kind, time or rate, target and duration; none by default. */
    dlab_ref faults;
    /* [s, 0 .. 1e+06] Time that a service works before it makes its calls. */
    dlab_distribution service;
    /* [s, 0 .. 1e+06] One-way delay of a message. None: messages take no time. */
    dlab_distribution delay;
    /* [1 .. 10000] Number of calls that each caller makes. */
    int64_t fanout;
    /* Whether it makes these calls one after the other or all at once. */
    int32_t call_order;
    /* [s, 1e-06 .. 1e+09] Length of one interval of the series. */
    double interval;
    /* A textbook mistake that the model makes on purpose. */
    int32_t bug;
    /* [s, 1e-06 .. 1e+09, -1: off] Length of the run in simulated time, in place of `jobs`: the run has as
     * many arrivals as this time brings on average. */
    double duration;
} dlab_observability_trace_pipeline_params;
_Static_assert(sizeof(dlab_observability_trace_pipeline_params) == 680, "dlab_observability_trace_pipeline_params");
typedef struct dlab_observability_trace_pipeline_metrics {
    /* [0 .. 1] Share of requests whose trace id reaches every service, whether they are sampled or not. */
    dlab_ratio intact_ratio;
    /* [0 .. 1] Share of requests whose spans are all stored, in one trace. */
    dlab_ratio complete_ratio;
    /* [0 .. 1] Share of requests of which any span is stored. */
    dlab_ratio kept_ratio;
    /* [0 .. 1] Share of complete traces among the requests whose root span is stored. */
    dlab_ratio whole_ratio;
    /* [0 .. inf] Stored traces per request of which any span is stored. */
    dlab_ratio fragments;
    /* [0 .. 1] Share of stored spans that name a parent which is not in their trace. */
    dlab_ratio orphan_ratio;
    /* [0 .. 1] Share of the requests with a failed span of which such a span is stored. */
    dlab_ratio errors_kept;
    /* [0 .. 1] Share of runs that store at least one failed span. */
    dlab_ratio any_error_kept;
    /* [0 .. inf] Recorded root spans, each weighted by the inverse of its sampling rate, per true request. */
    dlab_ratio estimated_requests;
    /* [0 .. inf] Calls that reach a service, per request. */
    dlab_ratio hops;
    /* [byte, 0 .. inf] Size of the stored spans per request. */
    dlab_ratio stored_bytes;
    /* [byte, 0 .. inf] Size of the spans that hosts export per request. */
    dlab_ratio exported_bytes;
    /* [byte, 0 .. inf] Size of traceparent, tracestate and baggage on all hops of a request. */
    dlab_ratio header_bytes;
    /* [byte, 0 .. inf] Size of the baggage on all hops of a request. */
    dlab_ratio baggage_bytes;
    /* [0 .. 1] Share of calls whose service gets the baggage. */
    dlab_ratio baggage_reach;
    /* [s, 0 .. inf] Processor time for recording spans, per request. */
    dlab_ratio tracing_overhead;
    /* [0 .. 1] Share of recorded spans that find the export queue full. */
    dlab_ratio dropped_spans;
    /* [0 .. 1] Share of the tail samplers' traces that are evicted before the decision. */
    dlab_ratio evicted_traces;
    /* [0 .. 1] Share of spans that reach a tail sampler which still holds its decision on their trace. */
    dlab_ratio late_spans;
    /* [byte, 0 .. inf] Largest size of the spans that wait for a decision, summed over the tail samplers. */
    double buffer_peak;
    /* [0 .. 1] Mean share of a request's duration that the stored critical path attributes to the wrong
     * span. */
    dlab_ratio path_error;
    /* [0 .. 1] Share of stored requests in which the span with the most time on the critical path is
     * identified correctly. */
    dlab_ratio culprit_found;
    /* [0 .. 1] Share of stored calls that seem to arrive before they were sent. */
    dlab_ratio inverted_calls;
    /* [0 .. 1] Share of runs in which two traces get the same id. */
    dlab_ratio any_id_collision;
    /* [0 .. 9e+15] Number of traces that get an id which was used before. Ids above 64 bits count as
     * unique. */
    int64_t id_collisions;
    /* [0 .. 1] 1 if the given `traceparent` is continued, 0 if a new trace starts. */
    dlab_ratio header_accepted;
    /* [0 .. 32] Number of entries of the given `tracestate` that are passed on. */
    dlab_ratio tracestate_entries;
    /* [s, 0 .. inf] True time from a request to its successful reply. */
    dlab_histogram latency;
    /* [s, 0 .. inf] True time from a request to the end of its last span, including asynchronous work. */
    dlab_histogram completion_time;
    /* [0 .. 9e+15] Number of invariant violations. */
    int64_t violations;
    /* First invariant that was violated. */
    int32_t broken;
    /* [s, 0 .. inf] Mean time from the end of a span to the end of its export. */
    dlab_ratio export_delay;
    /* [0 .. 1] Share of exports that carry export_batch spans. Only a host with a full batch can drop
     * spans. */
    dlab_ratio full_batches;
} dlab_observability_trace_pipeline_metrics;
_Static_assert(sizeof(dlab_observability_trace_pipeline_metrics) == 624, "dlab_observability_trace_pipeline_metrics");
typedef struct dlab_observability_trace_pipeline_spans_row {
    /* [0 .. 9e+15] Number of the trace: that of the request, or a higher one if the trace was restarted. */
    int64_t trace;
    /* [0 .. 9e+15] Number of the call in the run, from 1. */
    int64_t span;
    /* [0 .. 9e+15] Call that made this one, which may be missing; 0: the trace begins here. */
    int64_t parent;
    /* [0 .. 10000] Number of the service that was called. */
    int64_t service;
    /* [-1 .. 10000] The replica that was chosen; -1: none. */
    int64_t replica;
    /* [0 .. 60000] Number of the attempt, from 1; 0: the whole request. */
    int64_t attempt;
    /* [0 .. 10] Number of the hedged copy; 0: the original. */
    int64_t hedge;
    /* [0 .. 1] Priority of the request; 0: high, 1: low. */
    int64_t priority;
    /* [s] Start of the client span, or of the server span if it is alone. */
    double start;
    /* [s] End of that span. */
    double end;
    /* [s] Start of the server span. */
    double arrived;
    /* [s] Time at which the call got a worker. */
    double began;
    /* [s] End of the server span. */
    double finished;
    /* How it ended for the caller. */
    int32_t status;
    /* How it ended for the replica. */
    int32_t outcome;
    /* [0 .. 9e+15] Number of the request that really caused the call, from 1. */
    int64_t request;
    /* [-1 .. 10000] Service that made the call; -1: the client. */
    int64_t caller;
    /* [-1 .. 10000] Its replica; -1: none. */
    int64_t caller_replica;
    /* [0 .. 1] 1 if the call went through a message queue. */
    int64_t asynchronous;
    /* Spans of the call that are stored in this trace. */
    int32_t side;
    /* [s, 0 .. inf] Time that the server span itself really adds to the critical path. */
    double critical_time;
    /* [s, 0 .. inf] The same time according to the stored trace of the request. */
    double critical_seen;
} dlab_observability_trace_pipeline_spans_row;
_Static_assert(sizeof(dlab_observability_trace_pipeline_spans_row) == 168, "dlab_observability_trace_pipeline_spans_row");
typedef struct dlab_observability_trace_pipeline_series_row {
    /* [s, 0 .. inf] Beginning of the interval. */
    double time;
    /* [1/s, 0 .. inf] Requests per second that begin. */
    dlab_ratio offered;
    /* [1/s, 0 .. inf] Stored spans of these requests, per second. */
    dlab_ratio throughput;
    /* [0 .. 1] Share of these requests whose trace id reaches every service. */
    dlab_ratio intact_ratio;
    /* [0 .. 1] Share of these requests of which any span is stored. */
    dlab_ratio kept_ratio;
    /* [0 .. 1] Share of these requests whose spans are all stored, in one trace. */
    dlab_ratio complete_ratio;
    /* [0 .. 1] Share of the recorded spans that end in the interval and find the export queue full. */
    dlab_ratio dropped_spans;
    /* [0 .. 1] Share of these requests that succeed. */
    dlab_ratio success_ratio;
    /* [s, 0 .. inf] True mean latency of the successful ones. */
    dlab_ratio latency_mean;
} dlab_observability_trace_pipeline_series_row;
_Static_assert(sizeof(dlab_observability_trace_pipeline_series_row) == 136, "dlab_observability_trace_pipeline_series_row");
typedef struct dlab_observability_trace_pipeline_policy_counters_row {
    /* Service that has the policy; empty in other models. */
    dlab_name owner;
    /* Name of the counter. */
    dlab_string counter;
    /* Its sum over all instances at the end of the run. */
    double value;
} dlab_observability_trace_pipeline_policy_counters_row;
_Static_assert(sizeof(dlab_observability_trace_pipeline_policy_counters_row) == 112, "dlab_observability_trace_pipeline_policy_counters_row");
typedef struct dlab_observability_trace_pipeline_arrival_times_cell {
    /* [s, -1e+12 .. 1e+12] Time of an arrival. Only differences matter. */
    double time;
} dlab_observability_trace_pipeline_arrival_times_cell;
_Static_assert(sizeof(dlab_observability_trace_pipeline_arrival_times_cell) == 8, "dlab_observability_trace_pipeline_arrival_times_cell");
typedef struct dlab_observability_trace_pipeline_topology_cell {
    /* Name of the service. */
    dlab_name name;
    /* Services it calls for each call it gets, in this order. */
    dlab_list calls;
    /* [1 .. 100000] Number of calls that a replica works on at once. A worker is also busy while it waits
     * for other services. */
    int64_t workers;
    /* [1 .. 1e+08, 0: off, DLAB_NO_QUEUE: no waiting room] Number of calls that can wait for a worker;
     * further ones are rejected. None: no limit. */
    int64_t queue;
    /* [s, 0 .. 1e+06] Time that a call keeps a worker busy, without the time of other services. */
    dlab_distribution service;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on an attempt. Without
     * deadline_propagation the service finishes its work. None: callers wait. */
    double timeout;
    /* [1 .. 100] Attempts per call, including the first; 1: no retries. */
    int64_t max_attempts;
    /* [s, 0 .. 1e+06] Wait before the first retry, before jitter. None: no wait. */
    dlab_distribution backoff;
    /* [1 .. 10] Factor by which each further wait is longer. */
    double backoff_factor;
    /* [s, 0 .. 1e+06] Longest wait, before jitter. */
    double backoff_max;
    /* Random factor on each wait. full: 0 to 1, as in AWS SDKs and Envoy; narrow: 0.8 to 1.2, as in gRPC. */
    int32_t jitter;
    /* Limit on retries from one caller to one service. throttle: failures drain a token bucket, and
     * retries need more than half of it (gRPC); quota: each retry takes tokens, which are refunded if that
     * retry succeeds (AWS SDKs); concurrency: a share of the attempts in progress (Envoy); rate: a share
     * of the calls of the last 10 s (Finagle). */
    int32_t retry_budget;
    /* [1 .. 1e+06] Size of the token bucket, which starts full. */
    double retry_tokens;
    /* [0 .. 1e+06] Tokens that a failure (throttle) or a retry (quota) takes. With quota, a successful
     * retry gets them back. */
    double retry_cost;
    /* [0 .. 1e+06] Tokens that a success adds; with quota, only that of a first attempt. */
    double retry_credit;
    /* [0 .. 1] Retries allowed as a share of the attempts in progress, including retries (concurrency), or
     * of the calls begun (rate). */
    double retry_share;
    /* [1/s, 0 .. 1e+07] Further retries allowed per second. Those of 10 s can be spent at once. */
    double retry_rate;
    /* [0 .. 1e+06] Concurrent retries that are always allowed. */
    int64_t retry_floor;
    /* Rule for whether and when to retry. backoff: by max_attempts, backoff and retry_budget. */
    int32_t retry;
    unsigned char padding_0[4];
    /* Circuit breaker from one caller to one service, by what it looks at: the last calls, or the calls of
     * the last seconds. */
    int32_t breaker;
    /* [1 .. 10000] Number of calls it looks at. */
    int64_t breaker_window;
    /* [1 .. 10000] It opens only while its window has this many ended calls, or all of breaker_window.
     * Half open, it decides after this many trial calls, or after all if they are fewer. */
    int64_t breaker_min_calls;
    /* [1 .. 10000] Largest number of trial calls that then decide whether it closes. */
    int64_t breaker_trials;
    /* [s, 0.001 .. 1e+06] Time it looks back. A whole number of seconds up to 600 moves in steps of one
     * second; a larger one moves in 600 steps, and any other time in ten. */
    double breaker_period;
    /* [1e-06 .. 1] Share of failed calls at which it opens. */
    double breaker_threshold;
    /* [s, 0.001 .. 1e+06] How long it refuses all calls once open. */
    double breaker_wait;
    /* [s, 1e-06 .. 1e+06, inf: off] Calls that take longer count as slow. None: only failures open the
     * breaker. */
    double breaker_slow_call;
    /* [1e-06 .. 1] Share of slow calls at which it opens. */
    double breaker_slow_threshold;
    /* Whether a caller has one breaker for the whole service, or one for each replica. */
    int32_t breaker_scope;
    /* What a service does with the time its caller has left. check: it drops expired calls from its queue
     * and passes the deadline on; cancel: it also stops working when the caller gives up. */
    int32_t deadline_propagation;
    /* What a service tells the callers it rejects. delay: retry after exactly pushback_delay; stop: do not
     * retry. */
    int32_t pushback;
    /* Failures that are retried. rejected: the service is full or down; refused: the caller's own breaker,
     * bulkhead or throttle stopped the attempt. */
    uint32_t retry_on;
    /* [s, 1e-06 .. 1e+06, inf: off] Time after which a caller gives up on a call with all its attempts and
     * back-offs. None: only `timeout` applies, to each attempt. */
    double deadline;
    /* [s, 0 .. 1e+06] Wait that replaces the back-off after a rejection. */
    double pushback_delay;
    /* [s, 0 .. 1e+06, inf: off] Send a copy to another replica if an attempt has no reply after this time,
     * or fails earlier. None: no copies. */
    double hedge_after;
    /* [0 .. 1, inf: off] Largest number of copies, as a share of the calls. The budget starts full and
     * holds the share of 1000 calls. None: no limit. */
    double hedge_budget;
    /* [1 .. 10] Largest number of copies of one attempt, sent hedge_after apart. Each avoids only the
     * replica of the previous one. */
    int64_t hedge_copies;
    /* [1 .. 100000, 0: off] Number of replies that a service waits for. None: all. */
    int64_t wait_for;
    /* [1 .. 10000] Number of calls that a caller makes each time it needs the service. */
    int64_t fanout;
    /* Whether a retry avoids the replica of the previous attempt. */
    bool retry_other_replica;
    /* Whether a call may run twice. If not, it is never hedged, and is retried only after a rejection or
     * refusal. A retry of its caller still makes the call again. */
    bool idempotent;
    /* Whether the first reply stops the work on the other copies. */
    bool hedge_cancel;
    /* Whether a call keeps its worker while it waits for other services. */
    bool blocking;
    /* Whether callers can reply without the service. Their reply is then degraded, and their dimmer may
     * skip the call. */
    bool optional;
    /* Whether a service makes its calls one after the other or all at once. */
    int32_t call_order;
    /* Requests for which the service is called: by their priority or, in a graph with components, reads or
     * writes. */
    int32_t called_for;
    /* Whether the service is one node in `faults`, or each of its `replicas` is one. Nodes are numbered in
     * the order of the topology. A name such as db.0 is always one replica. */
    int32_t fault_scope;
    /* [0 .. 1] Probability that a caller makes each of these calls, for example after a cache miss. */
    double call_probability;
    /* [0 .. 1] Probability that a message to or from the service is lost. */
    double loss;
    /* [s, 0 .. 1e+06] Time that a caller needs for a substitute after a call has failed; its reply is then
     * degraded. None: no substitute. */
    dlab_distribution fallback;
    /* [s, 0 .. 1e+06] One-way delay of a message to or from the service. None: messages take no time. */
    dlab_distribution delay;
    /* [1 .. 10000] Number of replicas of a service at the start, each with its own workers and queue. */
    int64_t replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that are always slow. They pass health checks. */
    int64_t slow_replicas;
    /* [0 .. 10000] Number of replicas, the first ones, that have additional errors. They pass health
     * checks. */
    int64_t failing_replicas;
    /* [0 .. 1] Probability that an attempt ends in an error after the service's own work, before its
     * calls. */
    double error_probability;
    /* [0.001 .. 1e+06] Service time of a slow replica, as a multiple of the others'. */
    double slow_factor;
    /* [0 .. 1] Probability of such an error. */
    double failing_probability;
    /* [0 .. 1] Probability that a call never gives its worker back. A crash frees these workers. */
    double leak_probability;
    /* How a host is picked. least_connections: fewest requests of this balancer; shortest_queue: shortest
     * reported queue; least_request, power_of_d: the same two among a few random hosts; peak_ewma: by
     * recent latency; ring, maglev, bounded: by key. */
    int32_t balancer;
    /* [1 .. 16] Number of random hosts that are compared. */
    int64_t balancer_choices;
    /* Whether the compared hosts are all different. Envoy may draw the same host twice. */
    bool balancer_distinct;
    /* [s, 1e-06 .. 1e+06] Time in which the weight of a measured latency falls to 1/e. */
    double balancer_decay;
    /* [1 .. 10000] Points on the ring, or entries of the Maglev table, per host. */
    int64_t balancer_points;
    /* [1 .. 100] Most requests under way on one host, as a multiple of the mean. */
    double balancer_bound;
    /* How the compared hosts are drawn. uniform: all are equally likely; haproxy_ring: by the nearest
     * point on HAProxy's hash ring, which is uneven with few `balancer_points`. */
    int32_t balancer_draw;
    unsigned char padding_1[4];
    /* What a probe tests. shallow: the host replies; deep: its dependencies work too; connect: it accepts
     * a connection, as a process that hangs still does. */
    int32_t health_check;
    /* [s, 0.001 .. 1e+06] Time between probes of one host. */
    double health_interval;
    /* [s, 0.001 .. 1e+06] Time after which a probe without a reply has failed. At a fixed rate it is at
     * most `health_interval`. */
    double health_timeout;
    /* [1 .. 1000] Number of failed probes in a row that make a host unhealthy; HAProxy's fall. */
    int64_t health_failures;
    /* [1 .. 1000] Number of passed probes in a row that make it healthy again; HAProxy's rise. */
    int64_t health_successes;
    /* [0 .. 1] Share of available hosts below which all hosts get traffic, as in Envoy; 0: never, as in a
     * Kubernetes Service. */
    double panic_threshold;
    /* Which results of real requests eject a host. consecutive: failures in a row; success_rate: a rate
     * far below the mean of at least 5 hosts; both: either, as in Envoy. */
    int32_t outlier_detection;
    /* [1 .. 1000] Number of failed requests in a row that eject a host. */
    int64_t outlier_failures;
    /* [s, 0.001 .. 1e+06] Time between sweeps, which compare success rates and let ejected hosts return. */
    double outlier_interval;
    /* [0 .. 100] Standard deviations below the mean success rate at which a host is ejected. */
    double outlier_deviations;
    /* [1 .. 1e+09] Requests per sweep that a host needs for its success rate to count. */
    int64_t outlier_requests;
    /* [s, 0.001 .. 1e+06] Length of a first ejection. Each repetition adds as much, up to 300 s. */
    double ejection_time;
    /* [0 .. 1] Largest share of the hosts that may be ejected as outliers; at 0.1, none of 9 hosts. */
    double ejection_share;
    /* Whether a passed probe brings an ejected outlier back, as it does by default in Envoy. */
    bool health_ends_ejection;
    /* Whether one outlier may be ejected even if that exceeds `ejection_share`. */
    bool always_eject_one_host;
    /* When `health_interval` begins. fixed_rate: at the start of a probe, as in Kubernetes; fixed_delay:
     * at its end, as in HAProxy. */
    int32_t health_schedule;
    /* [s, 0.001 .. 1e+06, 0: off] Time between probes while their results contradict the state of the
     * host. None: `health_interval`. */
    double health_fast_interval;
    /* [s, 0.001 .. 1e+06, 0: off] Time between failed probes of an unhealthy host. None:
     * `health_interval`. */
    double health_down_interval;
    /* Whether a repeated ejection is as long as the first. */
    bool ejection_fixed;
    /* Whether the number of hosts that `ejection_share` allows is rounded up, as in gRPC: at 0.1, two of
     * 11 hosts. */
    bool ejection_rounds_up;
    unsigned char padding_2[6];
    /* Limit on concurrent calls from one caller to one service. aimd: adapts to failures; gradient2
     * (Netflix) and gradient (Envoy): adapt to latency. */
    int32_t bulkhead;
    /* [1 .. 1e+06] Concurrent calls allowed (fixed), or allowed at the start (aimd, gradient2). */
    int64_t bulkhead_limit;
    /* [1 .. 1e+06] Lowest adaptive limit. Envoy uses 3, Netflix 20. */
    int64_t bulkhead_min;
    /* [1 .. 1e+06] Highest adaptive limit. Envoy uses 1000, Netflix 200. */
    int64_t bulkhead_max;
    /* [s, 1e-06 .. 1e+06] Time between updates of the limit. */
    double bulkhead_interval;
    /* [s, 0.001 .. 1e+06] Time between measurements of the unloaded latency. */
    double bulkhead_probe;
    /* Rule by which callers refuse calls at random while too few succeed: Google's client throttle or
     * Envoy's admission control. */
    int32_t throttle;
    /* [0.01 .. 1, 0: off] Share of successful calls below which throttling begins. None: 0.5 (google) or
     * 0.95 (envoy). */
    double throttle_target;
    /* [s, 0.001 .. 1e+06, 0: off] Time over which the throttle counts calls. None: 120 s (google) or 30 s
     * (envoy). */
    double throttle_period;
    /* Rate limiting algorithm. token_bucket and gcra pass a burst at once; leaky_bucket delays it (NGINX);
     * fixed_window counts per window; sliding_window estimates the last window from two counters;
     * sliding_log counts it exactly. Only admitted requests count, although some real sliding logs also
     * count rejected ones. */
    int32_t limiter;
    /* [1/s, 0.001 .. 1e+07] Requests per second that the limiter admits in the long run. A window admits
     * rate_limit * rate_window requests, rounded down. */
    double rate_limit;
    /* [1 .. 1e+06] Requests admitted at once after a quiet time; 1 + `burst` of NGINX. */
    double rate_burst;
    /* [s, 1e-06 .. 1e+06] Time over which requests are counted. */
    double rate_window;
    /* Calls that are rejected before the queue is full. codel: the oldest, while waits stay long;
     * priority: those of low priority. */
    int32_t shed;
    /* Order of service. fifo: oldest first; lifo: newest first. */
    int32_t discipline;
    /* [0 .. 1e+08] Number of waiting calls at which calls of low priority are rejected. */
    int64_t shed_threshold;
    /* [0 .. 1e+08] Number of waiting calls above which the newest is served first. */
    int64_t lifo_threshold;
    /* [s, 1e-06 .. 1e+06] Wait in the queue that is acceptable. */
    double codel_target;
    /* [s, 1e-06 .. 1e+06] Time that waits may stay above codel_target. */
    double codel_interval;
    /* [s, 0 .. 1000] Time that a worker spends on rejecting one call. */
    double reject_cost;
    /* What decides whether a call gets its optional work: a fixed probability, its wait in the queue, or
     * the utilisation of the workers. */
    int32_t dimmer;
    /* [0 .. 1] Share of the work of a call that the dimmer can leave out. */
    double optional_share;
    /* [0 .. 1] Share of calls served in full. */
    double dimmer_level;
    /* [s, 1e-06 .. 1e+06] Wait in the queue above which no call is served in full. */
    double dimmer_wait;
    /* [0.01 .. 0.999] Utilisation that the dimmer aims at. */
    double dimmer_target;
    /* [0.001 .. 1000] Change in the share of calls served in full, per update and unit of distance from
     * dimmer_target. */
    double dimmer_gain;
    /* [s, 1e-06 .. 1e+06] Time between updates. */
    double dimmer_interval;
    /* Rule for the number of replicas. target: in proportion to the signal (Kubernetes); step: a fixed
     * number at a time; integral: a share of the shortfall each period; predictive: target, and ahead of a
     * forecast. */
    int32_t autoscaler;
    /* Signals that the autoscaler reads; the largest result wins. cpu: share of busy workers, at most 100
     * %; queue: waiting requests; concurrency: mean requests waiting or in service. */
    uint32_t scale_signal;
    /* [0.01 .. 1] Share of busy workers that the autoscaler aims for (cpu, predictive). */
    double target_utilisation;
    /* [0.01 .. 1e+09] Waiting requests per replica that the autoscaler aims for. */
    double target_queue;
    /* [0.01 .. 1e+09] Requests in progress per replica that the autoscaler aims for. */
    double target_concurrency;
    /* [0 .. 1e+06] Fewest replicas; 0: none after `scale_down_window` without a request, as with KEDA. */
    int64_t min_replicas;
    /* [1 .. 1e+06, 0: off] Most replicas that the autoscaler asks for. None: no limit. */
    int64_t max_replicas;
    /* [s, 0 .. 1e+06] Time from the decision to add a replica until it serves requests. */
    double startup_time;
    /* [s, 0.01 .. 1e+06] Time between two decisions of the autoscaler. */
    double scale_period;
    /* [s, 0 .. 1e+06] Time over which signals are averaged, rounded up to whole periods, at least one. */
    double metric_window;
    /* [s, 0 .. 1e+06] Age of a reading when the autoscaler gets it, rounded up to whole periods. */
    double metric_delay;
    /* [0 .. 1] Relative distance from the target within which the autoscaler changes nothing. */
    double scale_tolerance;
    /* [0 .. 1, -1: off] Tolerance below the target. None: `scale_tolerance`. */
    double scale_down_tolerance;
    /* [s, 0 .. 1e+06] The fleet grows only to the lowest recommendation of this time. */
    double scale_up_window;
    /* [s, 0 .. 1e+06] The fleet shrinks only to the highest recommendation of this time (the cooldown). */
    double scale_down_window;
    /* [0 .. 1000, -1: off] Largest growth in 15 s, or in one longer period, as a share of the fleet. None:
     * no limit. */
    double scale_growth;
    /* [1 .. 1e+06] Replicas that the growth limit always allows, and the size of a step (step). */
    int64_t scale_step;
    /* [0 .. 10] Share of the shortfall of replicas that is added each period. */
    double scale_gain;
    /* [s, 1 .. 1e+06, 0: off] Time after which the forecast expects demand to repeat. None: it extends the
     * recent trend. */
    double scale_season;
    /* Who has the budgets, breakers, bulkhead, throttle, balancer and connections for calls to the
     * service. service: all clients share them, as do the replicas of a calling service; caller: each of
     * the `clients` and each replica has its own. */
    int32_t state_per;
    /* [s, 0.001 .. 1e+06, 0: off] First wait until a caller reconnects to a replica that has crashed,
     * which gets no calls meanwhile. Each further wait is 1.6 times as long, with 20 % of jitter, as in
     * gRPC. None: callers keep sending calls to a crashed replica. */
    double reconnect_backoff;
    /* [s, 0.001 .. 1e+06] Limit on these further waits, before jitter. */
    double reconnect_backoff_max;
    /* [0 .. 1] Share of calls whose service time lies in the request, so that every retry and hedged copy
     * has the same, also if a caller further up retries. Other calls draw it anew for each attempt. */
    double inherent_share;
    /* [0 .. 1] Share of the work that waits for a resource which a replica's workers share. While n calls
     * do their own work there, abandoned ones included, each is slower by the factor 1 + contention (n -
     * 1) + coherency n (n - 1). */
    double contention;
    /* [0 .. 1] Cost of agreement between each pair of calls at work in a replica, as a share of the work
     * of one. With it, a replica's throughput falls beyond some number of calls. */
    double coherency;
    unsigned char padding_3[16];
} dlab_observability_trace_pipeline_topology_cell;
_Static_assert(sizeof(dlab_observability_trace_pipeline_topology_cell) == 1264, "dlab_observability_trace_pipeline_topology_cell");
typedef struct dlab_observability_trace_pipeline_faults_cell {
    /* [s, 0 .. 1e+09, -1: off] When the (first) fault begins; blank: drawn with rate. */
    double time;
    /* [1/s, 1e-12 .. 1e+06, -1: off] Faults per second of the time without it; blank: one fault, at time. */
    double rate;
    /* What goes wrong. */
    int32_t kind;
    /* Whom: the node of the row, one drawn for each fault, each node by a process of its own, whoever
     * leads at that moment, or one that is up and does not lead. */
    int32_t target;
    /* [0 .. 16383, -1: off] The node; blank: the target says. */
    int64_t node;
    /* [0 .. 16383, -1: off] The other end of a link; blank: all others (partial: one drawn). */
    int64_t peer;
    /* [1 .. 4.61169e+18, -1: off] One side of a partition or bridge: bit i is node i; blank: a random
     * minority (bridge: half of the others). */
    int64_t members;
    /* [s, 0 .. 1e+09] How long it lasts; blank: until the run ends. */
    dlab_distribution duration;
    /* [-1e+09 .. 1e+09, inf: off] How much: a factor (slow, slow_link, disk_slow, load), a share (degrade,
     * gray), seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot). */
    double amount;
    /* [0 .. 65535, -1: off] Kind of message that a gray node loses; blank: all kinds. */
    int64_t message;
    /* What a crash leaves: exactly what was synced, nothing, also a random part of the rest, or everything
     * written. */
    int32_t disk;
    /* The node by its name, such as that of a service; db.2 is the third replica of db. */
    dlab_phrase node_name;
    /* The peer by its name, or leader or follower. */
    dlab_phrase peer_name;
    /* The members by names, numbers or roles, such as leader|follower. */
    dlab_phrase member_names;
    /* Added to a run afterwards, as by a click in its scene: all other faults keep their random times and
     * victims. */
    bool by_hand;
} dlab_observability_trace_pipeline_faults_cell;
_Static_assert(sizeof(dlab_observability_trace_pipeline_faults_cell) == 168, "dlab_observability_trace_pipeline_faults_cell");
extern const dlab_model dlab_observability_trace_pipeline;

#endif
