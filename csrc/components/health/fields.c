/* The parameters of health checks and outlier detection. See health.h. */
#include <distlab/health.h>

#include <distlab/vocabulary.h>

#define PERIOD .unit = "s", .min = 1e-3, .max = 1e6, .log_scale = true
#define IN_A_ROW .min = 1, .max = 1000, .low = 1, .high = 10
#define HAS_PROBES "health_check != none"
#define HAS_DELAY HAS_PROBES " and health_schedule = fixed_delay"
#define HAS_OUTLIERS "outlier_detection != none"

const dlab_field dlab_health_fields[] = {
    DLAB_FIELD(dlab_health_rule, health_check, .choices = DLAB_NAMES(DLAB_HEALTH_CHECKS),
               .group = "Health checks", .on = "shallow",
               .doc = "What a probe tests. shallow: the host replies; deep: its dependencies work too; "
                      "connect: it accepts a connection, as a process that hangs still does."),
    DLAB_FIELD(dlab_health_rule, health_interval, PERIOD, .dflt = 5, .low = 1, .high = 30, .when = HAS_PROBES,
               .label = "Health check interval", .doc = "Time between probes of one host."),
    DLAB_FIELD(dlab_health_rule, health_timeout, PERIOD, .dflt = 1, .low = 0.05, .high = 5,
               .when = HAS_PROBES, .label = "Health check timeout",
               .doc = "Time after which a probe without a reply has failed. At a fixed rate it is at most "
                      "`health_interval`."),
    DLAB_FIELD(dlab_health_rule, health_failures, IN_A_ROW, .dflt = 3, .when = HAS_PROBES,
               .label = "Failed probes until unhealthy",
               .doc = "Number of failed probes in a row that make a host unhealthy; HAProxy's fall."),
    DLAB_FIELD(dlab_health_rule, health_successes, IN_A_ROW, .dflt = 1, .when = HAS_PROBES,
               .label = "Passed probes until healthy",
               .doc = "Number of passed probes in a row that make it healthy again; HAProxy's rise."),
    DLAB_FIELD(dlab_health_rule, panic_threshold, DLAB_SHARE, .dflt = 0.5,
               .when = HAS_PROBES " or " HAS_OUTLIERS,
               .doc = "Share of available hosts below which all hosts get traffic, as in Envoy; 0: never, as "
                      "in a Kubernetes Service."),
    DLAB_FIELD(dlab_health_rule, outlier_detection, .choices = DLAB_NAMES(DLAB_OUTLIER_DETECTIONS),
               .group = "Outlier detection", .on = "consecutive",
               .doc =
                   "Which results of real requests eject a host. consecutive: failures in a row; "
                   "success_rate: a rate far below the mean of at least 5 hosts; both: either, as in Envoy."),
    DLAB_FIELD(dlab_health_rule, outlier_failures, IN_A_ROW, .dflt = 5,
               .when = "outlier_detection = consecutive|both", .label = "Failures in a row until ejection",
               .doc = "Number of failed requests in a row that eject a host."),
    DLAB_FIELD(dlab_health_rule, outlier_interval, PERIOD, .dflt = 10, .low = 1, .high = 60,
               .when = HAS_OUTLIERS, .label = "Time between outlier sweeps",
               .doc = "Time between sweeps, which compare success rates and let ejected hosts return."),
    DLAB_FIELD(dlab_health_rule, outlier_deviations, .dflt = 1.9, .min = 0, .max = 100, .low = 1, .high = 4,
               .when = "outlier_detection = success_rate|both", .label = "Standard deviations for ejection",
               .doc = "Standard deviations below the mean success rate at which a host is ejected."),
    DLAB_FIELD(dlab_health_rule, outlier_requests, .dflt = 100, .min = 1, .max = 1e9, .low = 10, .high = 1000,
               .log_scale = true, .when = "outlier_detection = success_rate|both",
               .label = "Requests needed per sweep",
               .doc = "Requests per sweep that a host needs for its success rate to count."),
    DLAB_FIELD(dlab_health_rule, ejection_time, PERIOD, .dflt = 30, .low = 1, .high = 300,
               .when = HAS_OUTLIERS, .label = "Length of a first ejection",
               .doc = "Length of a first ejection. Each repetition adds as much, up to 300 s."),
    DLAB_FIELD(dlab_health_rule, ejection_share, DLAB_SHARE, .dflt = 0.1, .when = HAS_OUTLIERS,
               .label = "Limit on ejected hosts",
               .doc = "Largest share of the hosts that may be ejected as outliers; at 0.1, none of 9 hosts."),
    DLAB_FIELD(dlab_health_rule, health_ends_ejection, .when = HAS_PROBES " and " HAS_OUTLIERS,
               .label = "Return after a passed probe",
               .doc =
                   "Whether a passed probe brings an ejected outlier back, as it does by default in Envoy."),
    DLAB_FIELD(dlab_health_rule, always_eject_one_host, .when = HAS_OUTLIERS,
               .label = "One ejection always allowed",
               .doc = "Whether one outlier may be ejected even if that exceeds `ejection_share`."),
    DLAB_FIELD(dlab_health_rule, health_schedule, .choices = DLAB_NAMES(DLAB_HEALTH_SCHEDULES),
               .group = "Health checks", .when = HAS_PROBES, .label = "Health check schedule",
               .doc = "When `health_interval` begins. fixed_rate: at the start of a probe, as in Kubernetes; "
                      "fixed_delay: at its end, as in HAProxy."),
    DLAB_FIELD(dlab_health_rule, health_fast_interval, PERIOD, DLAB_OFF(0), .low = 0.1, .high = 5,
               .when = HAS_DELAY, .label = "Probe interval in transition",
               .doc = "Time between probes while their results contradict the state of the host. None: "
                      "`health_interval`."),
    DLAB_FIELD(dlab_health_rule, health_down_interval, PERIOD, DLAB_OFF(0), .low = 0.1, .high = 30,
               .when = HAS_DELAY, .label = "Probe interval while unhealthy",
               .doc = "Time between failed probes of an unhealthy host. None: `health_interval`."),
    DLAB_FIELD(dlab_health_rule, ejection_fixed, .group = "Outlier detection", .when = HAS_OUTLIERS,
               .label = "Fixed length of ejections",
               .doc = "Whether a repeated ejection is as long as the first."),
    DLAB_FIELD(dlab_health_rule, ejection_rounds_up, .when = HAS_OUTLIERS,
               .label = "Ejection limit rounded up",
               .doc = "Whether the number of hosts that `ejection_share` allows is rounded up, as in gRPC: "
                      "at 0.1, two of 11 hosts."),
    DLAB_END,
};

int dlab_health_check(const dlab_health_rule *rule, dlab_error *err)
{
    if (rule->health_check != DLAB_HEALTH_NONE && rule->health_schedule == DLAB_HEALTH_FIXED_RATE &&
        rule->health_timeout > rule->health_interval)
        return dlab_fail(err, DLAB_EINVAL, "health_timeout must be at most health_interval = %g s, got %g s",
                         rule->health_interval, rule->health_timeout);
    return DLAB_OK;
}
