/* What the files of the hash placement model share. See model.c. */
#ifndef DISTLAB_SHARDING_HASH_PLACEMENT_INTERNAL_H
#define DISTLAB_SHARDING_HASH_PLACEMENT_INTERNAL_H
#include <distlab/vocabulary.h>

#include "components/placement/change.h"
#include "components/placement/tally.h"

#define HASH_PLACEMENT_BUGS(X)                                                                              \
    X(NONE, "none", "Placement as it should be.", NULL, NULL)                                               \
    X(REPLICAS_ON_ONE_NODE, "replicas_on_one_node",                                                         \
      "Copies go to the next points of the ring, even if these belong to the same node.",                   \
      "theory.colocated", "keys=10000 reps=20")                                                             \
    X(RING_REHASHED_ON_JOIN, "ring_rehashed_on_join",                                                       \
      "A change of membership gives every node new points on the ring, so most keys move.", "theory.moved", \
      "keys=10000 reps=20")

enum { HASH_PLACEMENT_BUGS(DLAB_BUG_CODE) };

#define DOMAINS(X) X(NODES_FAIL, "node") X(ZONES_FAIL, "zone")
enum { DOMAINS(DLAB_CODE) };

enum { BLOCK = 256 }; /* keys looked up at a time */

typedef struct params {
    dlab_placement_params placement;
    int64_t change, keys;
    double zipf;
    int64_t failures;
    int32_t failure_domain, bug;
    dlab_ref cluster, cluster_after;
    int64_t slots;
    bool zone_aware;
} params;

typedef struct metrics {
    double load_max, load_cv, load_scv;
    dlab_ratio moved, lookup_steps, colocated, data_loss, keys_lost;
    dlab_change_metrics change;
    double copyset_loss;
} metrics;

static inline int64_t first_nodes(const params *p)
{
    return p->cluster.count > 0 ? p->cluster.count : p->placement.nodes;
}

static inline int64_t later_nodes(const params *p)
{
    return p->cluster_after.count > 0 ? p->cluster_after.count : first_nodes(p) + p->change;
}

static inline int64_t most_nodes(const params *p)
{
    return later_nodes(p) > first_nodes(p) ? later_nodes(p) : first_nodes(p);
}

static inline void list_hosts(const params *p, const dlab_pool *pool, dlab_hosts hosts[2])
{
    const bool given = p->cluster_after.count > 0;
    hosts[0] = dlab_hosts_of("cluster", p->cluster, first_nodes(p), pool);
    hosts[1] = dlab_hosts_of(given ? "cluster_after" : "cluster", given ? p->cluster_after : p->cluster,
                             later_nodes(p), pool);
}

static inline int check_failures(const params *p, int64_t zones, dlab_error *err)
{
    const bool by_zone = p->failure_domain == ZONES_FAIL;
    const int64_t units = by_zone ? zones : first_nodes(p);
    if (p->failures <= units) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "failures = %lld is above %s = %lld", (long long)p->failures,
                     by_zone ? "zones" : "nodes", (long long)units);
}

/* The steps charged for one key. A step is about a microsecond. */
static inline double work_of_key(const params *p)
{
    const double nodes = (double)(first_nodes(p) + later_nodes(p));
    return p->placement.algorithm == DLAB_PLACE_RENDEZVOUS
               ? 0.02 + (p->placement.weights.count + p->cluster.count > 0 ? 0.01 : 0.002) * nodes
           : p->placement.algorithm == DLAB_PLACE_JUMP ? 0.1
                                                       : 0.03;
}

/* Set up the parameters of both placements. If a change leaves too few nodes or zones, keys have fewer copies
 * after it. */
int dlab_sharding_hash_placement_describe(const params *p, dlab_change *c, dlab_ctx *ctx);

/* Compute the metrics and tables of one run. */
int dlab_sharding_hash_placement_run(const params *p, metrics *m, dlab_ctx *ctx);

/* Record the scene: the first keys, which both placements have just looked up, and later the loads. */
void dlab_sharding_hash_placement_show_keys(const dlab_change *c, const uint64_t *hashes, int count,
                                            dlab_ctx *ctx);
void dlab_sharding_hash_placement_show_loads(const dlab_change *c, dlab_ctx *ctx);

/* Set `values` to the closed forms, in the order of theory_columns in model.c. */
int dlab_sharding_hash_placement_theory(const params *p, double *values, dlab_ctx *ctx);

#endif
