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
    bool is_open_loop;
} dlab_testbed_write_log;

/* The outages in the measured time. */
typedef struct dlab_testbed_outages {
    double seconds; /* from the first stalled write of each to the next acknowledgement; NaN without writes */
    /* Rare writes miss the start of an outage, or all of it. Writes that arrive at random meet the time in
     * which none waits at their usual rate. So `awaited_seconds`, plus the mean time between two writes for
     * each of `first_writes`, estimates the true length without bias. */
    double awaited_seconds; /* in which a write waited */
    double first_writes;    /* that arrived while no other waited */
} dlab_testbed_outages;

/* An error is left in the context. */
dlab_testbed_outages dlab_testbed_find_outages(const dlab_testbed_write_log *log, dlab_ctx *ctx);

#endif
