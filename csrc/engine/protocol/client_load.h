/* The parameters `client_rate` and `client_pace`, for the models that have clients. */
#ifndef DISTLAB_PROTOCOL_CLIENT_LOAD_H
#define DISTLAB_PROTOCOL_CLIENT_LOAD_H

#define DLAB_CLIENT_RATE                                                                                \
    .unit = "1/s", .dflt = -1, DLAB_OFF(-1), .min = 1e-3, .max = 1e7, .low = 1, .high = 10000,          \
    .log_scale = true, .label = "Request rate",                                                         \
    .doc = "Operations per second of an open load, which arrive whether or not earlier ones have been " \
           "answered. Latency and op_timeout include the wait for a free client. None: a closed load."

#define DLAB_CLIENT_PACE                                                                                 \
    .is_assumption = true, .unit = "1/s", .dflt = 100, .min = 1e-3, .max = 1e7, .low = 1, .high = 10000, \
    .log_scale = true, .label = "Pace of the clients",                                                   \
    .doc = "Operations per second of a closed load if replies took no time. After each reply, a client " \
           "thinks for clients / client_pace on average."

#endif
