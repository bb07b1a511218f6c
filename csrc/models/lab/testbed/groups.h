/* The groups of a sharded design: which machines and which share of the load each has, and the test bed's map
 * and faults in its own numbers. A design without shards is one group on all machines. */
#ifndef DISTLAB_TESTBED_GROUPS_H
#define DISTLAB_TESTBED_GROUPS_H
#include <distlab/setup.h>

#include "models/lab/testbed/testbed.h"

static inline uint32_t dlab_testbed_shard_count(const dlab_testbed_params *params)
{
    return params->shards > 0 ? (uint32_t)params->shards : 1;
}

/* The machines of one group. */
static inline uint32_t dlab_testbed_group_size(const dlab_testbed_params *params)
{
    enum { USUAL_COPIES = 3 };
    if (params->shards > 0 && params->group_size > 0) return (uint32_t)params->group_size;
    return params->shards > 0 && params->nodes > USUAL_COPIES ? USUAL_COPIES : (uint32_t)params->nodes;
}

/* False if one group has all machines. */
static inline bool dlab_testbed_is_sharded(const dlab_testbed_params *params)
{
    return params->shards > 1 || dlab_testbed_group_size(params) != params->nodes;
}

/* Is this the design of a user's own nodes? */
static inline bool dlab_testbed_runs_nodes(const dlab_setup *design)
{
    return strcmp(dlab_setup_model(design)->name, "nodes.cluster") == 0;
}

/* The machines of a shard's group, of which the first leads first. */
dlab_tenancy dlab_testbed_place(const dlab_testbed_params *params, const dlab_sites *sites, uint32_t shard);

/* Replace the plan `faults` of an unfinished copy of a design by one with the same kinds and times, but
 * without numbers of machines. A group does not run this plan: it decides only what the design promises. */
int dlab_testbed_generalise_faults(dlab_setup *store, const dlab_field *faults, uint32_t group_size,
                                   dlab_error *err);

/* Rewrite the table `links` of such a copy for the machines of a group. The store under nodes gets a group
 * of clients for each machine. */
int dlab_testbed_localise_links(dlab_setup *store, const dlab_field *links, const dlab_sites *sites,
                                const dlab_tenancy *group, dlab_error *err);

#endif
