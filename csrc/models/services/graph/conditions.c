/* When the parameters of a graph apply, beyond what its components say. An intervention can allow retries or
 * add replicas later. Whether an attempt fails or has to wait depends on the load, so only the run tells. */
#include <distlab/scaler.h>

#include "models/services/graph/internal.h"

#define RETRIES_LATER "interventions.setting = max_attempts"
#define BACKS_OFF "retry = backoff and (max_attempts > 1 or " RETRIES_LATER ")"
#define BUDGETED "retry = backoff and (max_attempts > 1 or hedge_after or " RETRIES_LATER ")"
#define RETRIES "(max_attempts > 1 or retry = own or " RETRIES_LATER ")"
#define SEVERAL_REPLICAS "upon (replicas > 1 or autoscaler != none or interventions.setting = replicas)"
#define DISTURBED "faults or crowd or profile = pulse"
#define GUARDS "breaker != none or bulkhead != none or throttle != none"
#define FAILURES "result.failed_attempts"

const dlab_when dlab_services_graph_conditions[] = {
    DLAB_WHEN("queue discipline", "result.queued_attempts"),
    DLAB_WHEN("shed reject_cost", "shed = own or result.queued_attempts"),
    DLAB_WHEN("shed_threshold", "upon low_priority_share"),

    DLAB_WHEN_INSTEAD("backoff", BACKS_OFF),
    DLAB_WHEN_INSTEAD("backoff_factor",
                      "retry = backoff and (max_attempts > 2 or " RETRIES_LATER ") and backoff"),
    DLAB_WHEN_INSTEAD("backoff_max jitter", BACKS_OFF " and backoff"),
    DLAB_WHEN_INSTEAD("retry_budget", BUDGETED),
    DLAB_WHEN_INSTEAD("retry_on pushback", RETRIES " or hedge_after"),
    DLAB_WHEN_INSTEAD("retry_tokens retry_cost retry_credit", "retry_budget = throttle|quota and " BUDGETED),
    DLAB_WHEN_INSTEAD("retry_share", "retry_budget = concurrency|rate and " BACKS_OFF),
    DLAB_WHEN_INSTEAD("retry_rate", "retry_budget = rate and " BACKS_OFF),
    DLAB_WHEN_INSTEAD("retry_floor", "retry_budget = concurrency and " BACKS_OFF),
    DLAB_WHEN("retry_other_replica pushback_delay", RETRIES),
    DLAB_WHEN("max_attempts backoff* jitter retry_budget retry_on pushback", FAILURES),
    DLAB_WHEN("idempotent", "hedge_after or (" RETRIES " and " FAILURES ")"),
    DLAB_WHEN("inherent_share",
              "upon (topology or interventions or hedge_after or max_attempts > 1 or retry = own)"),

    DLAB_WHEN("breaker", "breaker = own or breaker_slow_call or " FAILURES),
    DLAB_WHEN("deadline_propagation", "hedge_after or wait_for or " FAILURES),
    /* In a system, these two also decide which effects an acknowledged write must have. */
    DLAB_WHEN("optional",
              "dimmer != none or interventions.setting = feature_flag or topology.model or " FAILURES),
    DLAB_WHEN("fallback", "topology.model or " FAILURES),
    DLAB_WHEN("throttle outlier_detection", FAILURES),
    DLAB_WHEN("fallback_keys", "fallback and " FAILURES),

    DLAB_WHEN("call_order wait_for", "upon (topology or fanout > 1)"),
    DLAB_WHEN("blocking", "upon topology"),
    /* Even with one replica, pick_first reconnects at other times than the other balancers. */
    DLAB_WHEN("balancer", SEVERAL_REPLICAS " or reconnect_backoff"),
    DLAB_WHEN("balancer_* breaker_scope retry_other_replica", SEVERAL_REPLICAS),
    DLAB_WHEN("state_per",
              "retry = own or retry_budget != none or hedge_budget or " GUARDS
              " or reconnect_backoff or interventions.setting = retry_share or " SEVERAL_REPLICAS),
    DLAB_WHEN_INSTEAD("clients", "load = closed|paced|pooled or state_per = caller or limiter = own"),
    DLAB_WHEN("fault_scope", "faults"),
    DLAB_WHEN("reconnect_backoff", "faults.kind = crash or balancer = pick_first"),
    DLAB_WHEN("reconnect_backoff_max", "faults.kind = crash"),
    DLAB_WHEN("health_check", "faults or error_probability or failing_replicas or loss or delay or "
                              "outlier_detection != none or autoscaler != none"),
    DLAB_WHEN("target_utilisation",
              DLAB_SCALER_BUILT_IN " and (scale_signal = cpu or autoscaler = predictive)"),

    DLAB_WHEN("interval", "keep = load|service_load|replica_load or " DISTURBED),
    DLAB_WHEN("recovery_threshold", DISTURBED),
    DLAB_WHEN("degraded_utility", "upon (optional or fallback or wait_for or dimmer != none)"),
    DLAB_WHEN("span_sampling spans_max", "keep = spans"),
    DLAB_WHEN_END,
};

/* What can make an attempt fail. A component or an intervention can cause almost anything. */
#define OPEN_ENDED "topology.model or interventions"
#define EJECTS "health_check != none or outlier_detection != none"
#define ERRS                                                                          \
    "faults or loss or error_probability or failing_replicas or leak_probability or " \
    "deadline or autoscaler != none or bug != none or " EJECTS " or " OPEN_ENDED
#define FAILS "timeout or queue or limiter != none or shed != none or " GUARDS " or " ERRS

const dlab_when dlab_services_graph_varying[] = {
    DLAB_WHEN("success_ratio high_success_ratio low_success_ratio shed_ratio timeout_ratio "
              "error_ratio failed_attempts",
              FAILS),
    DLAB_WHEN("unanswered", "faults or loss or leak_probability or topology.model"),
    DLAB_WHEN("timeout_ratio", "timeout or " ERRS),
    DLAB_WHEN("error_ratio", "topology or deadline_propagation != none or " ERRS),
    DLAB_WHEN("wasted_work utility duplicates attempts_per_request amplification",
              "hedge_after or wait_for or dimmer != none or call_probability < 1 or called_for != "
              "all or " FAILS),
    DLAB_WHEN("duplicates attempts_per_request amplification",
              "max_attempts > 1 or retry = own or hedge_after or call_probability < 1 or called_for != "
              "all or " GUARDS " or " OPEN_ENDED),
    DLAB_WHEN("refused", GUARDS " or interventions"),
    DLAB_WHEN("breaker_openings", "breaker != none or interventions"),
    DLAB_WHEN("ejections", EJECTS " or interventions"),
    DLAB_WHEN("degraded completeness", "optional or fallback or wait_for or dimmer != none or " OPEN_ENDED),
    DLAB_WHEN("oldest_fallback", "fallback"),
    DLAB_WHEN("last_change_time", "faults or interventions"),
    DLAB_WHEN("acknowledged_writes effects_*", "topology.model"),
    DLAB_WHEN_END,
};
