/* A design on the test bed's terms. Only design.c knows that a design is a setup with an adapter; the load
 * and the measurements see nothing but a dlab_server. */
#ifndef DISTLAB_TESTBED_DESIGN_H
#define DISTLAB_TESTBED_DESIGN_H
#include <distlab/setup.h>

#include "models/lab/testbed/groups.h"

/* What the group of one shard is fitted to. */
typedef struct dlab_testbed_share {
    dlab_tenancy machines;
    dlab_demand demand;
    dlab_ref whole_plan; /* once it is fitted: the test bed's faults, in the group's pool */
} dlab_testbed_share;

/* Its members point to each other, so it must stay where it is. */
typedef struct dlab_testbed_design {
    const char *name; /* of the parameter that holds it */
    dlab_tenant_role role;
    const dlab_testbed_params *params; /* the test bed's, or `own_params` */
    dlab_testbed_params own_params;    /* with a store: what holds for this design */
    bool is_shared;                    /* its machines have other tenants, or it lacks some of them */
    uint32_t client_groups;
    dlab_sites sites;
    dlab_terms terms;
    double peak_rate;   /* 1/s; of a closed loop, a generous estimate */
    dlab_demand demand; /* of all shards together */
    double hottest_key; /* its share of the requests */
    const dlab_setup *given;
    dlab_testbed_share first;
    dlab_setup *fitted;                               /* to the first shard, which has the most load */
    char chosen[DLAB_FIELDS_MAX * DLAB_NAME_MAX + 1]; /* the text of terms.chosen */
} dlab_testbed_design;

/* Fit the design of a prepared row to its machines, map, load and faults. After an error there is nothing to
 * close. */
int dlab_testbed_design_open(dlab_testbed_design *design, const dlab_testbed_params *params,
                             const dlab_pool *pool, dlab_error *err);
/* The same for the parameter `store`, under the nodes of an open design. */
int dlab_testbed_store_open(dlab_testbed_design *store, const dlab_testbed_design *nodes,
                            const dlab_testbed_params *params, const dlab_pool *pool, dlab_error *err);
void dlab_testbed_design_close(dlab_testbed_design *design);

/* demand.c: set the terms, the demand and `hottest_key`, and find the share of a shard. */
void dlab_testbed_write_demand(dlab_testbed_design *design, const dlab_pool *pool);
dlab_testbed_share dlab_testbed_share_of(const dlab_testbed_design *design, uint32_t shard);

/* Return the design fitted to a share, which the caller closes, or NULL with the error set. */
dlab_setup *dlab_testbed_fit_share(const dlab_testbed_design *design, dlab_testbed_share *share,
                                   const dlab_pool *pool, dlab_error *err);

/* The number of requests in a run; for a closed loop, an estimate. */
static inline double dlab_testbed_expected_requests(const dlab_testbed_design *design)
{
    return (design->demand.read_rate + design->demand.write_rate) * design->demand.duration;
}

/* Refuse a design that has chosen a value with which it would not run. */
int dlab_testbed_design_check(const dlab_testbed_design *design, const dlab_pool *pool, dlab_error *err);

/* Warn of terms that the store cannot take, and pass on its own warnings. */
void dlab_testbed_design_warn(const dlab_testbed_design *design, dlab_warnings *to);

/* The descriptor's fit_design. */
dlab_setup *dlab_testbed_fit_design(const void *params, const dlab_pool *pool, dlab_origin *origins,
                                    dlab_error *err);

/* The timers and the way of reading in which designs still differ; NaN if the store does not state them. */
dlab_traits dlab_testbed_design_traits(const dlab_testbed_design *design);

#endif
