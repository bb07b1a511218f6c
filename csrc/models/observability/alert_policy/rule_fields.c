/* The parameters of an alert rule, and whether they fit together. See rule.h. */
#include <distlab/vocabulary.h>

#include "models/observability/alert_policy/rule.h"

#define RULE_FIELD(...) DLAB_FIELD(dlab_alert_rule, __VA_ARGS__)
#define BY_VALUE "policy = threshold|quantile|ewma|cusum"
#define BY_BURN "policy = burn_rate"
#define WAIT .unit = "s", .display = "min", .max = 1e8, .high = 1800
#define WINDOW .unit = "s", .min = 1e-3, .max = 1e8, .log_scale = true
#define BURN DLAB_OFF(INFINITY), .min = 1e-3, .max = 1e9, .low = 1, .high = 100, .log_scale = true

const dlab_field dlab_alert_rule_fields[] = {
    RULE_FIELD(
        policy, .is_assumption = true, .choices = DLAB_NAMES(DLAB_ALERT_POLICIES), .group = "Alert rule",
        .label = "Alert policy", .on = "threshold",
        .doc = "Condition of the alert. burn_rate: the error budget burns too fast; threshold, quantile, "
               "ewma: the mean, a quantile or the smoothed value is beyond `threshold`; cusum: the excess "
               "adds up to a limit; classifier: a detector with given error rates."),
    RULE_FIELD(for_duration, WAIT, .label = "Wait before an alert fires",
               .doc = "Time for which the condition must hold before the alert fires."),
    RULE_FIELD(keep_firing, WAIT, .label = "Wait before an alert clears",
               .doc = "Time for which the condition must be false before the alert clears."),
    RULE_FIELD(
        alert_on_absent, .when = "stream or signal = errors and upon (traffic < 1 or interval < 1s or zipf)",
        .label = "Alert on missing data", .doc = "A check without new data counts as if the condition held."),
    RULE_FIELD(threshold, .is_assumption = true, .dflt = 0.01, .min = -1e15, .max = 1e15, .low = 0.001,
               .high = 0.1, .group = "Thresholds", .when = BY_VALUE, .label = "Alert threshold",
               .doc = "Value that the metric must pass, in the unit of the metric."),
    RULE_FIELD(direction, .choices = DLAB_NAMES(DLAB_ALERT_DIRECTIONS), .when = BY_VALUE " or signal = gauge",
               .label = "Bad side of the threshold", .doc = "Side of `threshold` that is bad."),
    RULE_FIELD(alert_window, .is_assumption = true, WINDOW, .display = "min", DLAB_OFF(0), .low = 60,
               .high = 3600, .when = "policy = threshold|quantile|ewma",
               .doc = "Window of the mean or the quantile, or time constant of ewma. None: one interval."),
    RULE_FIELD(quantile, DLAB_SHARE, .dflt = 0.5, .low = 0.1, .high = 0.99, .when = "policy = quantile",
               .label = "Quantile of the readings", .doc = "Quantile of the readings in the window."),
    RULE_FIELD(
        cusum_limit, .dflt = 0.1, .min = 1e-15, .max = 1e15, .low = 0.01, .high = 10, .log_scale = true,
        .when = "policy = cusum", .label = "CUSUM limit",
        .doc = "Cumulative excess of the readings over `threshold` above which cusum fires. The sum stops "
               "at twice this value, so that the alert can clear."),
    RULE_FIELD(slo, .dflt = 0.999, .max = 0.999999999, .low = 0.99, .high = 0.9999, .group = "Burn rates",
               .doc = "Share of events that must be good. The rest is the error budget."),
    RULE_FIELD(slo_period, WINDOW, .display = "d", .dflt = 30 * 86400, .low = 7 * 86400, .high = 90 * 86400,
               .doc = "Time for which the error budget must last."),
    RULE_FIELD(fast_burn, BURN, .dflt = 14.4, .when = BY_BURN, .label = "Fast burn rate",
               .doc =
                   "Burn rate over `fast_window` that fires the alert. At 1, the budget lasts one period."),
    RULE_FIELD(fast_window, WINDOW, .display = "h", .dflt = 3600, .low = 300, .high = 6 * 3600,
               .when = BY_BURN " and fast_burn", .label = "Fast-burn window",
               .doc = "Long window of `fast_burn`."),
    RULE_FIELD(slow_burn, BURN, .dflt = 6, .when = BY_BURN, .label = "Slow burn rate",
               .doc = "Burn rate over `slow_window` that also fires the alert."),
    RULE_FIELD(slow_window, WINDOW, .display = "h", .dflt = 6 * 3600, .low = 3600, .high = 86400,
               .when = BY_BURN " and slow_burn", .label = "Slow-burn window",
               .doc = "Long window of `slow_burn`."),
    RULE_FIELD(ticket_burn, BURN, .dflt = 1, .when = BY_BURN, .label = "Burn rate for a ticket",
               .doc = "Burn rate over `ticket_window` that opens a ticket."),
    RULE_FIELD(ticket_window, WINDOW, .display = "d", .dflt = 3 * 86400, .low = 86400, .high = 7 * 86400,
               .when = BY_BURN " and ticket_burn", .doc = "Long window of `ticket_burn`."),
    RULE_FIELD(short_share, .dflt = 1.0 / 12, .min = 1e-6, .max = 1, .low = 0.02, .high = 1,
               .log_scale = true, .when = BY_BURN, .label = "Short window relative to long",
               .doc = "Length of each short window as a share of its long window. 1: a single window."),
    RULE_FIELD(sensitivity, DLAB_SHARE, .dflt = 0.99, .low = 0.5, .high = 1, .group = "Classifier",
               .when = "policy = classifier", .label = "Classifier sensitivity",
               .doc = "Probability that a check during an incident is positive."),
    RULE_FIELD(specificity, DLAB_SHARE, .dflt = 0.99, .low = 0.9, .high = 1, .when = "policy = classifier",
               .label = "Classifier specificity",
               .doc = "Probability that a check without an incident is negative."),
    RULE_FIELD(mistake_time, WAIT, .when = "policy = classifier", .label = "Correlation time of mistakes",
               .doc = "Correlation time of the classifier's mistakes. 0: checks err independently."),
    DLAB_END,
};

int dlab_alert_rule_check(const dlab_alert_rule *rule, dlab_error *err)
{
    if (rule->policy == DLAB_ALERT_BURN_RATE && rule->direction == DLAB_ALERT_BELOW)
        return dlab_fail(err, DLAB_EINVAL,
                         "policy=burn_rate needs direction=above: it reads the share of bad events");
    return DLAB_OK;
}
