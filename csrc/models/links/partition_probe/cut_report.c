/* See cut_report.h. */
#include "models/links/partition_probe/cut_report.h"

#define METRIC(m, ...) DLAB_FIELD(dlab_cut_metrics, m, __VA_ARGS__)
const dlab_field dlab_cut_metric_fields[] = {
    METRIC(components, .max = DLAB_CUT_NODES_MAX, .may_be_nan = true, .label = "Mean connected components",
           .doc = "Mean number of components: groups of nodes connected by two-way links, over any number of "
                  "hops."),
    METRIC(connected, DLAB_MEASURED_SHARE, .label = "Cuts that leave all connected",
           .doc = "Share of cuts that leave a single component."),
    METRIC(transitive, DLAB_MEASURED_SHARE, .label = "Cuts that leave clean groups",
           .doc = "Share of cuts that leave clean groups: if A reaches B and B reaches C, then A reaches C."),
    METRIC(majority, DLAB_MEASURED_SHARE, .label = "Cuts that leave a majority",
           .doc = "Share of cuts that leave a majority of the nodes in one component."),
    METRIC(leader, DLAB_MEASURED_SHARE, .label = "Cuts that allow a leader",
           .doc = "Share of cuts that leave a node with two-way links to a majority."),
    METRIC(quorum_nodes, DLAB_MEASURED_SHARE, .label = "Nodes that reach a majority",
           .doc = "Share of nodes that reach a majority directly."),
    METRIC(clients_served, DLAB_MEASURED_SHARE,
           .doc = "Share of clients (one at each node) whose node reaches the best leader directly."),
    DLAB_END,
};

#define COLUMN(m, ...) DLAB_FIELD(dlab_cut_row, m, __VA_ARGS__)
const dlab_field dlab_cut_columns[] = {
    COLUMN(cut, .max = INFINITY, .doc = "Number of the cut."),
    COLUMN(missing, .max = INFINITY, .doc = "Number of directions that are cut."),
    COLUMN(components, .max = INFINITY, .doc = "Number of groups connected by two-way links."),
    COLUMN(largest, .max = INFINITY, .doc = "Nodes in the largest group."),
    COLUMN(quorum_nodes, .max = INFINITY, .doc = "Nodes that reach a majority directly."),
    COLUMN(leader, .min = -1, .max = INFINITY, .doc = "The best leader; -1: no node can lead."),
    COLUMN(served, .max = INFINITY, .doc = "Nodes that the leader reaches, including itself."),
    COLUMN(transitive, .doc = "Whether the groups are clean: nobody needs a third node to reach another."),
    COLUMN(majority, .doc = "Whether a group has a majority of the nodes."),
    COLUMN(shape, .choices = DLAB_NAMES(DLAB_CUT_SHAPES), .doc = "Shape of the true matrix."),
    COLUMN(diagnosis, .choices = DLAB_NAMES(DLAB_CUT_SHAPES), .doc = "Shape of the reported matrix."),
    DLAB_END,
};

void dlab_cut_measure(const dlab_reach *left, double weight, dlab_cut_metrics *m, dlab_cut_row *row)
{
    const dlab_survival s = dlab_reach_survival(left);
    const double n = left->nodes;
    *row = (dlab_cut_row){ .components = s.components,
                           .largest = s.largest,
                           .quorum_nodes = s.quorum_nodes,
                           .leader = s.leader,
                           .served = s.served,
                           .transitive = s.transitive,
                           .majority = s.largest > left->nodes / 2 };
    for (uint32_t a = 0; a < left->nodes; a++)
        row->missing += (int64_t)left->nodes - __builtin_popcountll(left->to[a]);
    dlab_ratio_add(&m->components, s.components, weight);
    dlab_ratio_add(&m->connected, s.components == 1, weight);
    dlab_ratio_add(&m->transitive, s.transitive, weight);
    dlab_ratio_add(&m->majority, row->majority, weight);
    dlab_ratio_add(&m->leader, s.leader >= 0, weight);
    dlab_ratio_add(&m->quorum_nodes, s.quorum_nodes / n, weight);
    dlab_ratio_add(&m->clients_served, s.served / n, weight);
}
