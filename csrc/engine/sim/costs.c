/* The parameters of a machine's costs. See costs.h. */
#include <math.h>

#include <distlab/costs.h>
#include <distlab/vocabulary.h>

#include "engine/sim/store_fields.h"

#define COST_FIELDS(processing_text)                                                                        \
    DLAB_FIELD(dlab_costs, processing, DLAB_TIME, .optional = true, .text = (processing_text), .low = 1e-6, \
               .high = 1e-2, .group = "Servers", .label = "Processing time",                                \
               .doc =                                                                                       \
                   "Time a server takes to process a message, a timer or a completed write to disk. None: " \
                   "no time."),                                                                             \
        DLAB_FIELD(                                                                                         \
            dlab_costs, node_bandwidth, .unit = "byte/s", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1,   \
            .max = 1e12, .low = 1e6, .high = 1e10, .log_scale = true, .label = "Bandwidth of a server",     \
            .doc = "Bandwidth of a server's network card in each direction, which all its links share. "    \
                   "None: no limit."),                                                                      \
        DLAB_FIELD(                                                                                         \
            dlab_costs, fsync_bytes, .unit = "byte", DLAB_OFF(INFINITY), .dflt = INFINITY, .min = 1,        \
            .max = 1e12, .low = 4096, .high = 1e7, .log_scale = true, .when = "fsync",                      \
            .label = "Bytes per fsync",                                                                     \
            .doc = "Most bytes that one fsync writes, so a disk's bandwidth is fsync_bytes / fsync. None: " \
                   "no limit."),                                                                            \
        DLAB_END
const dlab_field dlab_cost_fields[] = { COST_FIELDS(NULL) };
const dlab_field dlab_store_cost_fields[] = { COST_FIELDS(DLAB_STORE_PROCESSING) };
