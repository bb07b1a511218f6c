/* The parameters of an autoscaler, see scaler.h. The defaults are those of Kubernetes where it has one. */
#include <distlab/scaler.h>

#include <distlab/vocabulary.h>

#include "components/scaler/limit.h"

enum { PERIODS_MAX = 100000 }; /* that an autoscaler looks back */

#define AUTOSCALED "autoscaler != none"

static const dlab_field targets[] = {
    DLAB_FIELD(
        dlab_scaler, scale_signal, .choices = DLAB_NAMES(DLAB_SCALE_SIGNALS), .dflt = 1u << DLAB_SCALE_CPU,
        .when = DLAB_SCALER_BUILT_IN, .label = "Scaling signal",
        .doc = "Signals that the autoscaler reads; the largest result wins. cpu: share of busy workers, "
               "at most 100 %; queue: waiting requests; concurrency: mean requests waiting or in service."),
    DLAB_FIELD(dlab_scaler, target_utilisation, .dflt = 0.6, .min = 0.01, .max = 1, .low = 0.3, .high = 0.9,
               .doc = "Share of busy workers that the autoscaler aims for (cpu, predictive)."),
    DLAB_FIELD(dlab_scaler, target_queue, .dflt = 5, .min = 0.01, .max = 1e9, .low = 1, .high = 10000,
               .log_scale = true, .when = DLAB_SCALER_BUILT_IN " and scale_signal = queue",
               .label = "Target queue per replica",
               .doc = "Waiting requests per replica that the autoscaler aims for."),
    DLAB_FIELD(dlab_scaler, target_concurrency, .dflt = 2, .min = 0.01, .max = 1e9, .low = 0.5, .high = 100,
               .log_scale = true, .when = DLAB_SCALER_BUILT_IN " and scale_signal = concurrency",
               .label = "Target concurrency per replica",
               .doc = "Requests in progress per replica that the autoscaler aims for."),
    DLAB_END,
};

static const dlab_field pace[] = {
    DLAB_FIELD(dlab_scaler, min_replicas, .is_assumption = true, .dflt = 1, .min = 0, .max = 1e6, .low = 0,
               .high = 20, .when = AUTOSCALED, .label = "Minimum replicas",
               .doc = "Fewest replicas; 0: none after `scale_down_window` without a request, as with KEDA."),
    DLAB_FIELD(dlab_scaler, max_replicas, .is_assumption = true, DLAB_OFF(0), .min = 1,
               .max = DLAB_SCALER_REPLICAS_MAX, .low = 20, .high = 200, .when = AUTOSCALED,
               .label = "Maximum replicas",
               .doc = "Most replicas that the autoscaler asks for. None: no limit."),
    DLAB_FIELD(dlab_scaler, startup_time, .is_assumption = true, DLAB_SIMULATED, .dflt = 120, .low = 10,
               .high = 600, .when = AUTOSCALED, .label = "Start-up time",
               .doc = "Time from the decision to add a replica until it serves requests."),
    DLAB_FIELD(dlab_scaler, scale_period, .unit = "s", .dflt = 15, .min = 0.01, .max = 1e6, .low = 1,
               .high = 300, .log_scale = true, .when = AUTOSCALED, .label = "Time between scaling decisions",
               .doc = "Time between two decisions of the autoscaler."),
    DLAB_FIELD(dlab_scaler, metric_window, DLAB_SIMULATED, .dflt = 15, .low = 15, .high = 300,
               .when = AUTOSCALED, .label = "Averaging window of signals",
               .doc = "Time over which signals are averaged, rounded up to whole periods, at least one."),
    DLAB_FIELD(dlab_scaler, metric_delay, DLAB_SIMULATED, .low = 0, .high = 300, .when = AUTOSCALED,
               .label = "Delay of scaling signals",
               .doc = "Age of a reading when the autoscaler gets it, rounded up to whole periods."),
    DLAB_FIELD(dlab_scaler, scale_tolerance, DLAB_SHARE, .dflt = 0.1, .low = 0, .high = 0.5,
               .when = DLAB_SCALER_BUILT_IN, .label = "Scaling tolerance",
               .doc = "Relative distance from the target within which the autoscaler changes nothing."),
    DLAB_FIELD(dlab_scaler, scale_down_tolerance, DLAB_SHARE, DLAB_OFF(-1), .dflt = -1, .low = 0, .high = 0.5,
               .when = DLAB_SCALER_BUILT_IN, .label = "Scale-down tolerance",
               .doc = "Tolerance below the target. None: `scale_tolerance`."),
    DLAB_FIELD(dlab_scaler, scale_up_window, DLAB_SIMULATED, .low = 0, .high = 300,
               .when = DLAB_SCALER_BUILT_IN, .label = "Scale-up window",
               .doc = "The fleet grows only to the lowest recommendation of this time."),
    DLAB_FIELD(dlab_scaler, scale_down_window, DLAB_SIMULATED, .dflt = 300, .low = 0, .high = 900,
               .when = DLAB_SCALER_BUILT_IN, .label = "Scale-down window",
               .doc = "The fleet shrinks only to the highest recommendation of this time (the cooldown)."),
    DLAB_FIELD(
        dlab_scaler, scale_growth, DLAB_OFF(-1), .dflt = 1, .min = 0, .max = 1000, .low = 0, .high = 4,
        .when = DLAB_SCALER_BUILT_IN, .label = "Growth limit of the fleet (%)",
        .doc = "Largest growth in 15 s, or in one longer period, as a share of the fleet. None: no limit."),
    DLAB_FIELD(dlab_scaler, scale_step, .dflt = 4, .min = 1, .max = 1e6, .low = 1, .high = 10,
               .when = DLAB_SCALER_BUILT_IN " and (autoscaler = step or scale_growth)",
               .label = "Replicas per scaling step",
               .doc = "Replicas that the growth limit always allows, and the size of a step (step)."),
    DLAB_FIELD(dlab_scaler, scale_gain, .dflt = 0.2, .min = 0, .max = 10, .low = 0.05, .high = 1,
               .when = "autoscaler = integral", .label = "Shortfall added per period (%)",
               .doc = "Share of the shortfall of replicas that is added each period."),
    DLAB_FIELD(dlab_scaler, scale_season, .unit = "s", DLAB_OFF(0), .min = 1, .max = 1e6, .low = 600,
               .high = 86400, .log_scale = true, .when = "autoscaler = predictive",
               .label = "Season of the forecast",
               .doc = "Time after which the forecast expects demand to repeat. None: it "
                      "extends the recent trend."),
    DLAB_END,
};

#define POLICY(first)                                                                                       \
    DLAB_FIELD(dlab_scaler, autoscaler, .choices = DLAB_NAMES(DLAB_SCALERS), .dflt = (first),               \
               DLAB_DECIDES(dlab_autoscaler_decision), .group = "Autoscaler", .on = "target",               \
               .doc = "Rule for the number of replicas. target: in proportion to the signal (Kubernetes); " \
                      "step: a fixed number at a time; integral: a share of the shortfall each period; "    \
                      "predictive: target, and ahead of a forecast.")
#define SPLICE(table)                                           \
    {                                                           \
        .name = #table, .type = DLAB_COMPONENT, .fields = table \
    }

const dlab_field dlab_scaler_fields[] = {
    POLICY(DLAB_SCALER_NONE),
    SPLICE(targets),
    SPLICE(pace),
    DLAB_END,
};

const dlab_field dlab_active_scaler_fields[] = {
    POLICY(DLAB_SCALER_TARGET),
    SPLICE(targets),
    SPLICE(pace),
    DLAB_END,
};

int dlab_scaler_check(const dlab_scaler *rule, dlab_error *err)
{
    if (rule->autoscaler == DLAB_SCALER_NONE) return DLAB_OK;
    if (rule->scale_signal == 0 && !dlab_policy_is_own(rule->autoscaler))
        return dlab_fail(err, DLAB_ERANGE, "scale_signal is empty: choose cpu, queue or concurrency");
    if (rule->min_replicas > dlab_scaler_most(rule))
        return dlab_fail(err, DLAB_ERANGE, "min_replicas = %lld must not exceed max_replicas = %lld",
                         (long long)rule->min_replicas, (long long)rule->max_replicas);

    double back = rule->metric_window;
    if (rule->autoscaler == DLAB_SCALER_PREDICTIVE) {
        const double lead = rule->startup_time + rule->metric_delay + 3 * rule->scale_period;
        if (rule->scale_season > 0 && rule->scale_season < lead)
            return dlab_fail(
                err, DLAB_ERANGE,
                "scale_season = %g s must cover startup_time, metric_delay and three periods: %g s",
                rule->scale_season, lead);
        back += fmax(rule->scale_season, 2 * lead);
    }
    back += rule->metric_delay;
    if (back > PERIODS_MAX * rule->scale_period)
        return dlab_fail(
            err, DLAB_ERANGE,
            "the autoscaler would look back %g s, more than %d periods: raise scale_period = %g s", back,
            PERIODS_MAX, rule->scale_period);
    return DLAB_OK;
}
