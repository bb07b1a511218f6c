/* What monitoring shows of any run of services.graph whose rows are the first places of a playbook. */
#ifndef DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_SERVICE_TELEMETRY_H
#define DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_SERVICE_TELEMETRY_H
#include <math.h>

#include "components/call_graph/call_graph.h"
#include "models/lab/incident_drill/playbook.h"

/* A playbook lists its symptom, then SERVICE_SIGNALS, then signals of its own. */
enum {
    SIGNAL_SYMPTOM,
    SIGNAL_REQUESTS,
    SIGNAL_CALLS,
    SIGNAL_COMPLETED,
    SIGNAL_ERRORS,
    SIGNAL_LATENCY,
    SIGNAL_QUEUE,
    SIGNAL_UTILISATION,
    OWN_SIGNAL
};

#define SERVICE_SIGNALS                                                                                    \
    { "requests", "1/s", "New requests of users per second.", .share = false },                            \
        { "calls", "1/s", "Calls that reach a service per second, including retries.", .share = false },   \
        { "completed", "1/s", "Calls that a service finishes per second, even if nobody waits for them.",  \
          .share = false },                                                                                \
        { "errors", NULL, "Share of the attempts at a service that failed, as its callers saw it.",        \
          .share = true },                                                                                 \
        { "latency", "s", "Mean time from a call to its reply, as the service sees it.", .share = false }, \
        { "queue_length", NULL, "Calls that wait for a worker.", .optional = true },                       \
    {                                                                                                      \
        "utilisation", NULL, "Share of time that workers are busy.", .share = true, .optional = true       \
    }

/* Report the signals from `calls` on for one row of the table service_load. Only a service that `queues` has
 * the last two. */
void dlab_service_measure(dlab_drill *drill, const dlab_service_interval *row, double latency, bool queues);

/* Report the table `spans` of the last inner run as traces. */
void dlab_service_export(dlab_drill *drill);

static inline double dlab_system_between(dlab_rng *rng, double low, double high)
{
    return low + (high - low) * dlab_rng_unit(rng);
}

/* For policies: the highest sample of a signal in from < time <= to; NaN without any. */
double dlab_system_peak(const dlab_drill_view *view, int32_t signal, int32_t place, double from, double to);

/* For policies: the value `a` of the first such line at a place; NaN without any. */
double dlab_system_fact(const dlab_drill_view *view, int32_t sentence, int32_t place);

/* For policies: plan a move unless it was made before. Returns whether it was planned. */
bool dlab_system_once(const dlab_drill_view *view, dlab_drill_plan *plan, int32_t action, int32_t target);

#endif
