/* The metrics of lab.testbed. */
#include <distlab/check.h>

#include "engine/protocol/driver.h"
#include "models/lab/testbed/columns.h"
#include "models/lab/testbed/testbed.h"

const char *const dlab_testbed_bottlenecks[] = { "none", DLAB_RESOURCES(DLAB_NAME_) NULL };

/* The busiest machine is a choice, because the mean of machines' numbers means nothing. */
static const char *const machine_numbers[] = { MACHINE_NUMBERS, NULL };

#define PHRASES(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const dlab_field trait_fields[] = {
    DLAB_FIELD(
        dlab_traits, failure_timeout, DLAB_MEASURED_TIME, .group = "Traits",
        .doc = "Silence after which a server of this design counts another as failed; NaN if it never does."),
    DLAB_FIELD(dlab_traits, heartbeat_interval, DLAB_MEASURED_TIME,
               .doc = "Time between the heartbeats of this design; NaN if it has none."),
    DLAB_FIELD(dlab_traits, retry_timeout, DLAB_MEASURED_TIME,
               .doc =
                   "Time after which a client of this design sends its request again; NaN if it never does."),
    DLAB_FIELD(dlab_traits, read_path, .choices = DLAB_NAMES(DLAB_READ_PATHS),
               .phrases = PHRASES("", "reads through the log", "confirmed leader reads", "lease reads",
                                  "unchecked leader reads", "quorum reads", "reads at one replica",
                                  "confirmed replica reads"),
               .doc = "How this design answers a read."),
    DLAB_FIELD(dlab_traits, driver, .choices = DLAB_NAMES(DLAB_STATED_DRIVERS),
               .doc = "How the clients of this design notice a failed server."),
    DLAB_FIELD(dlab_traits, promises_linearizable, .choices = DLAB_NAMES(DLAB_PROMISES),
               .label = "Promises linearizability",
               .phrases = PHRASES("", "", "not linearizable", "linearizability voided"),
               .doc =
                   "Whether this design guarantees linearizability with its settings. voided: it would, but "
                   "the faults or clocks break one of its assumptions."),
    DLAB_FIELD(dlab_traits, promises_durable, .choices = DLAB_NAMES(DLAB_PROMISES),
               .label = "Promises durability",
               .phrases = PHRASES("", "", "can lose writes", "durability voided"),
               .doc = "Whether this design guarantees that no acknowledged write is lost. "
                      "voided: it would, but the faults or clocks break one of its assumptions."),
    DLAB_FIELD(dlab_traits, copies, .max = DLAB_TESTBED_NODES_MAX, .may_be_nan = true,
               .phrases = PHRASES("copies: {}"),
               .doc = "Number of machines that store each key; NaN if the design does not say."),
    DLAB_FIELD(
        dlab_traits, storage, .choices = DLAB_NAMES(DLAB_DISK_USES),
        .phrases = PHRASES("", "", "blocks for each fsync", "blocks for group fsyncs", "fsyncs in turns",
                           "confirms before fsync", "no disk"),
        .doc = "How a server writes to its disk. async: in the background; sync: it waits for each write; "
               "batched, turns: it waits for groups of writes; deferred: it confirms before the fsync."),
    DLAB_FIELD(dlab_traits, batches, .choices = DLAB_NAMES(DLAB_LEADER_FEATURES),
               .phrases = PHRASES("", "", "no batches", ""),
               .doc = "Whether the leader sends together the writes that arrived while it was busy."),
    DLAB_FIELD(dlab_traits, quorum_check, .choices = DLAB_NAMES(DLAB_LEADER_FEATURES),
               .phrases = PHRASES("", "", "no quorum check", ""),
               .doc = "Whether a leader that hears from no quorum gives up its office."),
    DLAB_END,
};

#define METRIC(name, ...) DLAB_FIELD(dlab_testbed_metrics, name, __VA_ARGS__)
const dlab_field dlab_testbed_metric_fields[] = {
    METRIC(throughput, THROUGHPUT, .group = "Summary"),
    SUCCESS(dlab_testbed_metrics),
    LATENCY(dlab_testbed_metrics),
    LOST(dlab_testbed_metrics),
    STALE(dlab_testbed_metrics),
    METRIC(is_linearizable, DLAB_VERDICT, .label = "Linearizable runs (%)",
           .doc = "1 if the history that clients saw was checked, has a successful read, and is "
                  "linearizable; otherwise 0."),
    METRIC(verdict_code, .choices = DLAB_NAMES(DLAB_VERDICTS), .label = "Verdict as a code",
           .doc = "The answer behind `is_linearizable`; unknown if the history was not checked, or no read "
                  "succeeded."),
    METRIC(bottleneck, .choices = dlab_testbed_bottlenecks, .label = "Bottleneck",
           .doc = "Resource for which requests wait longest; none if no resource holds them up."),
    METRIC(bottleneck_node, .choices = machine_numbers, .group = "Details", .label = "Busiest machine",
           .doc = "Machine that has the bottleneck, or else the fullest resource."),
    METRIC(utilisation, DLAB_MEASURED_SHARE, .label = "Highest utilisation",
           .doc = "Share of time in which the bottleneck is busy. Without one, the largest share of its "
                  "capacity that any resource uses. NaN if the store does not say."),
    OFFERED(dlab_testbed_metrics),
    READ_LATENCY(dlab_testbed_metrics),
    WRITE_LATENCY(dlab_testbed_metrics),
    UNAVAILABILITY(dlab_testbed_metrics),
    METRIC(messages, DLAB_COUNTED, .label = "Messages sent",
           .doc = "Messages that servers and clients sent, including lost ones and those of the warm-up."),
    METRIC(bytes, .unit = "byte", .max = INFINITY, .label = "Data sent", .doc = "Bytes in these messages."),
    METRIC(violations, DLAB_COUNTED, .label = "Invariant violations",
           .doc = "Number of violations of the store's own invariants."),
    DLAB_GROUP(dlab_testbed_metrics, traits, trait_fields),
    DLAB_END,
};
