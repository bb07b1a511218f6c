/* What partitions leave to a protocol: metrics over many cuts, and a table with a row for each. */
#ifndef DISTLAB_LINKS_PARTITION_PROBE_CUT_REPORT_H
#define DISTLAB_LINKS_PARTITION_PROBE_CUT_REPORT_H
#include "models/links/partition_probe/cut.h"

/* Metrics, which a model includes with DLAB_GROUP. */
typedef struct dlab_cut_metrics {
    dlab_ratio components, connected, transitive, majority, leader, quorum_nodes, clients_served;
} dlab_cut_metrics;
extern const dlab_field dlab_cut_metric_fields[];

/* Output table: every cut. */
typedef struct dlab_cut_row {
    int64_t cut, missing, components, largest, quorum_nodes, leader, served;
    bool transitive, majority;
    int32_t shape, diagnosis; /* of the true and of the reported matrix */
} dlab_cut_row;
extern const dlab_field dlab_cut_columns[];
#define DLAB_CUTS_TABLE                                                                            \
    {                                                                                              \
        .name = "cuts", .doc = "What each cut leaves to a protocol.", .columns = dlab_cut_columns, \
        .row_size = sizeof(dlab_cut_row), .events = true                                           \
    }

/* Add the links that a cut has left to the metrics, with this weight. Fill in the row, except for its `cut`,
 * `shape` and `diagnosis`. */
void dlab_cut_measure(const dlab_reach *left, double weight, dlab_cut_metrics *metrics, dlab_cut_row *row);

#endif
