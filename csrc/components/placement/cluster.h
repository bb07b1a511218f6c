/* A cluster as its operator lists it: nodes with names, weights and zones, before and after a change. A
 * node's hashes follow from its name, so they do not depend on its position in the list. */
#ifndef DISTLAB_PLACEMENT_CLUSTER_H
#define DISTLAB_PLACEMENT_CLUSTER_H
#include "components/placement/placement.h"

typedef struct dlab_host_row {
    dlab_phrase name;
    double weight;
    dlab_phrase zone;
} dlab_host_row;

extern const dlab_table dlab_hosts_table, dlab_hosts_after_table;

/* The nodes of a table. If there are more nodes than rows, the rows repeat, without their names. */
typedef struct dlab_hosts {
    const char *title; /* of the parameter, for messages */
    const dlab_host_row *rows;
    uint32_t row_count, count;
    const dlab_pool *pool;
} dlab_hosts;

/* `count` nodes from a table parameter, which must not be empty. */
dlab_hosts dlab_hosts_of(const char *title, dlab_ref ref, int64_t count, const dlab_pool *pool);

/* Name and zone of a node; empty where it has none. */
const char *dlab_hosts_name(const dlab_hosts *hosts, uint32_t node);
const char *dlab_hosts_zone(const dlab_hosts *hosts, uint32_t node);

/* Check that the algorithm can place keys on these nodes. */
int dlab_hosts_check(const dlab_hosts *hosts, const dlab_placement_params *p, dlab_error *err);

/* Make the rosters of the nodes before and after a change, matched by name. */
int dlab_hosts_match(const dlab_hosts hosts[2], dlab_roster rosters[2], dlab_ctx *ctx);

#endif
