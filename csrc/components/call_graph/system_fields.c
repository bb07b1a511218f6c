/* The parameters, metrics and columns that components add to a graph. */
#include <distlab/check.h>

#include "components/call_graph/system.h"

const dlab_field dlab_graph_system_fields[] = {
    DLAB_FIELD(dlab_graph_system, keys, .dflt = 1000, .min = 1, .max = 1e7, .low = 1, .high = 1e4,
               .log_scale = true, .group = "Components",
               .doc = "Number of keys that requests read and write."),
    DLAB_FIELD(dlab_graph_system, zipf, DLAB_ZIPF, .when = "keys > 1", .label = "Key skew (Zipf exponent)",
               .doc = "Exponent of the keys' popularity; 0: all are equally popular."),
    DLAB_FIELD(dlab_graph_system, users, .dflt = 100, .min = 1, .max = 1e6, .low = 1, .high = 1000,
               .log_scale = true, .doc = "Number of users. Each request comes from a random one."),
    DLAB_FIELD(dlab_graph_system, read_fraction, DLAB_SHARE, .dflt = -1, DLAB_OFF(-1),
               .label = "Share of reads",
               .doc = "Share of requests that are reads. None: 0.9, or 0 if no component takes reads."),
    DLAB_FIELD(dlab_graph_system, cold_start,
               .doc = "Whether components begin without a leader and with empty caches, instead of in their "
                      "steady state."),
    DLAB_FIELD(dlab_graph_system, drain_time, DLAB_SIMULATED, .dflt = -1, DLAB_OFF(-1), .high = 600,
               .label = "Time allowed for draining",
               .doc = "Longest time after the last reply in which components work off their backlogs. Open "
                      "requests wait at least as long for a component. None: as long as there is progress."),
    DLAB_FIELD(dlab_graph_system, check_history, .label = "History check",
               .doc =
                   "Whether to check the history that users saw for linearizability and session guarantees."),
    DLAB_FIELD(dlab_graph_system, component_tables, .optional = true, .when = "keep = component_rows",
               .doc = "Output tables of components that go into component_rows, such as "
                      "db.trace|cache.series. In Python, `keep` sets it."),
    DLAB_END,
};

const dlab_field dlab_end_to_end_fields[] = {
    DLAB_FIELD(dlab_end_to_end, is_linearizable, DLAB_VERDICT, .label = "Linearizable runs (%)",
               .doc = "1 if the history that users saw was checked (`check_history`) and is linearizable, "
                      "otherwise 0."),
    DLAB_FIELD(dlab_end_to_end, verdict_code, .choices = DLAB_NAMES(DLAB_VERDICTS),
               .label = "Verdict as a code",
               .doc = "The answer behind `is_linearizable`; unknown without check_history, or if the history "
                      "was too hard to check."),
    DLAB_GROUP(dlab_end_to_end, seen, dlab_seen_fields),
    DLAB_FIELD(dlab_end_to_end, acknowledged_writes, DLAB_COUNTED,
               .doc = "Writes that a component has acknowledged to their users."),
    DLAB_EFFECT_FIELDS(dlab_end_to_end),
    DLAB_FIELD(
        dlab_end_to_end, last_change_time, .unit = "s", .max = INFINITY,
        .label = "Time of the last fault or change",
        .doc =
            "Last time at which a fault began or ended, or an intervention was made; 0 if there was none."),
    DLAB_END,
};

#define SERVICE(S) \
    DLAB_FIELD(S, service, .table = &dlab_topology_table, .max = DLAB_SERVICES_MAX, .doc = "The component.")

const dlab_field dlab_component_metric_columns[] = {
    SERVICE(dlab_component_metric),
    DLAB_COMPONENT_METRIC_COLUMNS,
    DLAB_END,
};

const dlab_field dlab_component_bytes_columns[] = {
    SERVICE(dlab_component_bytes),
    DLAB_COMPONENT_BYTES_COLUMNS,
    DLAB_END,
};
