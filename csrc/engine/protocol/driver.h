/* The fields of a dlab_driver (distlab/clients.h), for a store that offers other drivers than the general
 * ones, or has another default. */
#ifndef DISTLAB_PROTOCOL_DRIVER_H
#define DISTLAB_PROTOCOL_DRIVER_H
#include <distlab/trial.h>

#define DLAB_DRIVER_DOC                                                                                     \
    "How clients notice a failed server. keepalive: they leave it when a request has timed out there and "  \
    "it answers no ping, or when its process was killed (a crash with disk=cached); passive: only when it " \
    "was killed, as in etcd; ideal: they know its true health as soon as a reply is late."
#define DLAB_CASSANDRA_DRIVER_DOC                                                                         \
    " cassandra: as Cassandra's Java driver, they ask the less busy of two replicas, and take a refused " \
    "request to one other server."

#define DLAB_DRIVER_FIELD(...)                                                                            \
    {                                                                                                     \
        .name = "driver", .offset = offsetof(dlab_driver, kind), .type = DLAB_TYPE_OF(dlab_driver, kind), \
        .is_assumption = true, .group = "Clients", .label = "Clients' driver", __VA_ARGS__                \
    }
#define DLAB_RESEND_FIELD                                                                                 \
    DLAB_FIELD(dlab_driver, resend, .choices = DLAB_NAMES(DLAB_RESENDS), .dflt = DLAB_RESEND_ON_SILENCE,  \
               .label = "When clients resend",                                                            \
               .doc = "What a client does after retry_timeout. on_timeout: it asks the next server; "     \
                      "on_silence: it keeps waiting while its server answers older requests, and avoids " \
                      "the servers that the driver has left.")

/* For the conditions of `resend` and `driver`: a reply may take longer than retry_timeout, in any store.
 * A store adds what delays replies without a trace in these metrics, such as a fault in the warm-up. */
#define DLAB_LATE_REPLIES \
    "result.latency > 5ms or retry_timeout < 50ms or result.success_ratio < 1 or links or keep = trace"

/* The choices of the member `driver` of dlab_traits. */
#define DLAB_STATED_DRIVERS(X) X(0, "unstated") DLAB_DRIVERS(X)

#endif
