/* Unavailability, from the writes as clients saw them. */
#ifndef DISTLAB_TESTBED_OUTAGES_H
#define DISTLAB_TESTBED_OUTAGES_H
#include <distlab/model.h>

typedef struct dlab_testbed_write {
    int64_t arrived, ended; /* ns; it ends with its reply or its timeout */
    int64_t first_seen;     /* ns: its acknowledgement or the first read that returned it; DLAB_NEVER: none */
    uint32_t effects;       /* that the store has reported and not undone */
    uint16_t site;          /* its row in the table `sites` */
    uint16_t shard;
    bool is_acknowledged, was_undone;
    bool was_possible; /* it arrived during a fault, but the store could take it both then and at its end */
} dlab_testbed_write;

/* Times are in ns. */
typedef struct dlab_testbed_write_log {
    const dlab_testbed_write *writes; /* in the order of arrival; all have ended */
    size_t count;
    int64_t from, until; /* the measured time */
    int64_t round_trip, timeout;
    int64_t first_fault; /* INT64_MAX: there was none */
} dlab_testbed_write_log;

/* The measured seconds that lie in outages; NaN without writes. An error is left in the context. */
double dlab_testbed_unavailability(const dlab_testbed_write_log *log, dlab_ctx *ctx);

#endif
