/* The columns that a whole run of lab.testbed, its intervals, its sites and its shards have in common. */
#ifndef DISTLAB_TESTBED_COLUMNS_H
#define DISTLAB_TESTBED_COLUMNS_H
#include <distlab/vocabulary.h>

#define TEN(tens) \
    tens "0", tens "1", tens "2", tens "3", tens "4", tens "5", tens "6", tens "7", tens "8", tens "9"
#define MACHINE_NUMBERS TEN(""), TEN("1"), TEN("2"), TEN("3"), TEN("4"), TEN("5"), "60", "61", "62", "63"

#define OFFERED(row)                                                       \
    DLAB_FIELD(row, offered, DLAB_MEASURED_RATE, .label = "Requests sent", \
               .doc = "Requests that arrive per second.")
#define THROUGHPUT DLAB_MEASURED_RATE, .doc = "Successful replies per second."
#define SUCCESS(row)                                                                    \
    DLAB_FIELD(row, success_ratio, DLAB_MEASURED_SHARE, .label = "Successful requests", \
               .doc = "Share of the arriving requests that succeed within the timeout.")
#define LATENCY(row)                             \
    DLAB_FIELD(row, latency, DLAB_MEASURED_TIME, \
               .doc = "Time from the arrival of a request to its successful reply.")
#define READ_LATENCY(row) DLAB_FIELD(row, read_latency, DLAB_MEASURED_TIME, .doc = "Latency of reads.")
#define WRITE_LATENCY(row) DLAB_FIELD(row, write_latency, DLAB_MEASURED_TIME, .doc = "Latency of writes.")
#define UNAVAILABILITY(row)                                                                                 \
    DLAB_FIELD(                                                                                             \
        row, unavailability, .unit = "s", .max = INFINITY, .may_be_nan = true, .label = "Time unavailable", \
        .doc =                                                                                              \
            "Time in which the writes of a shard stalled or failed, and none was acknowledged, as a mean "  \
            "over the requests. NaN without writes.")
#define LOST(row)                                                                                    \
    DLAB_FIELD(row, lost, .max = INFINITY, .may_be_nan = true, .label = "Lost writes",               \
               .doc = "Number of acknowledged writes that the store has dropped, as in a failover. " \
                      "NaN for a class of nodes, which does not report what it drops.")
#define STALE(row)                                                                                        \
    DLAB_FIELD(row, stale_fraction, DLAB_MEASURED_SHARE, .label = "Stale reads",                          \
               .doc = "Fraction of reads that missed a write that had been acknowledged, to any client, " \
                      "before they began. Reads without such a write do not count.")

#endif
