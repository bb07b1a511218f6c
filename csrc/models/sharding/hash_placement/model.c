/* Which node has a key, and how many keys move when nodes join or leave? Keys are placed by their hash,
 * once on `nodes` nodes and once after `change` of them have joined or left (the last ones leave), or on
 * the named nodes of `cluster` and `cluster_after`. The model compares both placements: how uneven the
 * load is, which keys moved, what a lookup costs, and what is lost when several nodes or zones fail at
 * once.
 *
 * The k-th most popular key has a load of k^-zipf.
 *
 * The algorithms and their sources are in components/placement/placement.h, the closed forms in
 * components/placement/theory.c. */
#include <math.h>
#include <stdio.h>

#include "models/sharding/hash_placement/internal.h"

static const char *const bug_names[] = { HASH_PLACEMENT_BUGS(DLAB_BUG_NAME) NULL };
static const dlab_bug bugs[] = { HASH_PLACEMENT_BUGS(DLAB_BUG_ROW){ NULL, NULL, NULL, NULL } };

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, placement, dlab_placement_fields),
    DLAB_FIELD(params, change, .dflt = 1, .min = -DLAB_PLACE_NODES_MAX, .max = DLAB_PLACE_NODES_MAX,
               .low = -5, .high = 5, .group = "Change", .when = "not cluster_after",
               .label = "Change in the number of nodes",
               .doc = "Number of nodes that join (positive) or leave (negative)."),
    DLAB_FIELD(params, keys, .dflt = 1e6, .min = 1, .max = 1e10, .low = 1e3, .high = 1e7, .log_scale = true,
               .group = "Data", .doc = "Number of keys."),
    DLAB_FIELD(params, zipf, .is_assumption = true, DLAB_ZIPF, .dflt = 0, .label = "Key skew (Zipf exponent)",
               .doc = "Exponent of the keys' popularity; 0: all keys are equally popular."),
    DLAB_FIELD(params, failures, .dflt = 3, .min = 0, .max = DLAB_PLACE_NODES_MAX, .low = 1, .high = 10,
               .group = "Failures", .label = "Simultaneous failures",
               .doc = "Nodes or zones that fail at the same time, chosen at random."),
    DLAB_FIELD(params, failure_domain, .choices = DLAB_NAMES(DOMAINS), .when = "failures",
               .doc = "What fails: single nodes, or whole zones."),
    DLAB_FIELD(params, zone_aware, .dflt = 1, .when = "zones > 1 or cluster", .label = "Zone-aware placement",
               .doc = "Whether the copies of a key must be in different zones."),
    DLAB_FIELD(params, slots, .dflt = DLAB_PLACE_SLOTS_USUAL, .min = 1, .max = 1e6, .low = 64, .high = 65536,
               .log_scale = true, .group = "Your cluster", .when = "algorithm = slots", .label = "Hash slots",
               .doc = "Number of fixed slots that the keys are hashed to."),
    DLAB_FIELD(params, cluster, .table = &dlab_hosts_table,
               .doc = "Named nodes with weights and zones, in place of `nodes`, `weights` and `zones`. Nodes "
                      "that join by `change` are like its first rows."),
    DLAB_FIELD(params, cluster_after, .table = &dlab_hosts_after_table, .when = "cluster",
               .doc = "The nodes after the change, matched with `cluster` by name, in place of `change`. The "
                      "order of the rows matters for modulo, jump and maglev."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_when conditions[] = { DLAB_WHEN("nodes weights zones", "not cluster"), DLAB_WHEN_END };

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, load_max, .min = 1, .max = INFINITY, .label = "Busiest node (× fair share)",
               .doc = "Load of the busiest node, in multiples of its fair share."),
    DLAB_FIELD(metrics, load_cv, .max = INFINITY, .label = "Load deviation (× fair share)",
               .doc = "Standard deviation of the nodes' loads, in multiples of their fair shares."),
    DLAB_FIELD(metrics, load_scv, .max = INFINITY, .label = "Variance of relative load",
               .doc = "Square of load_cv, whose mean has a closed form."),
    DLAB_FIELD(metrics, moved, .max = 1, .label = "Keys moved when nodes change",
               .doc = "Share of the keys that the change moves to another node."),
    DLAB_FIELD(metrics, lookup_steps, .max = INFINITY, .label = "Steps per lookup",
               .doc = "Hashes computed or table entries read by a lookup."),
    DLAB_FIELD(metrics, colocated, .max = 1, .label = "Keys with colocated copies",
               .doc = "Share of the keys with two copies on the same node."),
    DLAB_FIELD(metrics, data_loss, .max = 1, .label = "Probability of data loss",
               .doc = "Probability that the failure destroys all copies of at least one key. It is exact for "
                      "the run's placement, unless more fail than a key has copies and there are too many "
                      "such failures to try, or there are millions of copysets."),
    DLAB_FIELD(metrics, keys_lost, .max = 1, .doc = "Mean share of the keys that the failure destroys."),
    DLAB_GROUP(metrics, change, dlab_change_metric_fields),
    DLAB_FIELD(metrics, copyset_loss, DLAB_MEASURED_SHARE, .group = "Formulas",
               .label = "Data loss by the copyset formula",
               .doc = "data_loss by the copyset formula, from `copysets`: exact if failures = replicas, an "
                      "estimate if more fail, NaN if zones fail."),
    DLAB_END,
};

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    return dlab_sharding_hash_placement_run(params_, metrics_, ctx);
}

static int check_cluster(const params *p, const dlab_pool *pool, dlab_error *err)
{
    dlab_hosts hosts[2];
    if (p->placement.weights.count > 0)
        return dlab_fail(err, DLAB_EINVAL,
                         "weights and cluster are both given; use the column weight of cluster");
    list_hosts(p, pool, hosts);
    return dlab_hosts_check(&hosts[0], &p->placement, err) ? err->code
                                                           : dlab_hosts_check(&hosts[1], &p->placement, err);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    dlab_placement_params placement = p->placement;
    if (p->cluster_after.count > 0 && p->cluster.count == 0)
        return dlab_fail(err, DLAB_EINVAL, "cluster_after needs cluster, the nodes before the change");
    if (p->cluster.count > DLAB_PLACE_NODES_MAX || p->cluster_after.count > DLAB_PLACE_NODES_MAX)
        return dlab_fail(err, DLAB_EINVAL, "a cluster can have at most %d nodes, got %lld",
                         DLAB_PLACE_NODES_MAX, (long long)most_nodes(p));
    if (later_nodes(p) < 1 || later_nodes(p) > DLAB_PLACE_NODES_MAX)
        return dlab_fail(err, DLAB_EINVAL, "nodes = %lld and change = %lld leave %lld nodes, outside 1 to %d",
                         (long long)first_nodes(p), (long long)p->change, (long long)later_nodes(p),
                         DLAB_PLACE_NODES_MAX);
    if (p->cluster.count > 0) return check_cluster(p, pool, err);
    if (!p->zone_aware && placement.zones <= placement.nodes) placement.zones = 1;
    if (dlab_placement_check(&placement, most_nodes(p), pool, err)) return err->code;
    return check_failures(p, p->placement.zones, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const params *p = params_;
    (void)pool;
    if (p->placement.algorithm != DLAB_PLACE_SLOTS || p->slots >= most_nodes(p)) return;
    dlab_warn_about(to, DLAB_WARNING_SETTING, "slots",
                    "some nodes get no keys because there are fewer slots than nodes; raise slots");
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (double)p->keys * (work_of_key(p) + 1.0 / BLOCK);
}

static const char *const theory_columns[] = { "load_max",     "load_scv",  "moved",
                                              "lookup_steps", "colocated", "data_loss",
                                              "keys_lost",    "copysets",  NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    return dlab_sharding_hash_placement_theory(params_, values, ctx);
}

static const dlab_when varying[] = {
    DLAB_WHEN("colocated", "bug != none"),
    DLAB_WHEN("zone_colocated",
              "cluster or (zones > 1 and (not zone_aware or replicas > zones or bug != none))"),
    DLAB_WHEN("data_loss", "failures >= replicas or failure_domain = zone or bug != none"),
    DLAB_WHEN("keys_lost", "failure_domain = zone or bug != none"),
    DLAB_WHEN_NEVER("moved_min"),
    DLAB_WHEN_END,
};

const dlab_model dlab_sharding_hash_placement = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "sharding.hash_placement",
    .headline = "x=nodes:3:100 y=moved by=algorithm:modulo|ring keys=20000 reps=5",
    .essentials = "algorithm nodes vnodes change replicas zipf",
    .varying = varying,
    .conditions = conditions,
    .failures = "colocated",
    .title = "Which node has a key, and which keys move",
    .doc = "Keys are placed on nodes by hash: modulo, a ring with virtual nodes, jump, rendezvous, Maglev, a "
           "ring with bounded loads, fixed slots or a ring with chosen points. The model measures how uneven "
           "the load is, how many keys move when nodes "
           "join or leave, what a lookup costs, and what is lost when several nodes fail at once.",
    .leaves_out = "requests and time: keys are placed, not served; the hash function of a particular product",
    .rules = DLAB_RULES(
        { .text =
              "Hash functions are perfect: hashes are independent random numbers, drawn anew in each run." },
        { .text = "A key's first copy takes all its load; the others count only for storage and failures.",
          .when = "replicas > 1" },
        { .text = "The nodes that leave are the last ones.", .when = "change < 0" },
        { .text = "Bounded loads count keys, not requests, and place the keys in one fixed order.",
          .when = "algorithm = bounded" }),
    .source = "Karger et al. (STOC 1997); Thaler and Ravishankar (IEEE/ACM Trans. Networking 6(1), 1998); "
              "Lamping and Veach (2014); Eisenbud et al. (NSDI 2016); Mirrokni et al. (SODA 2018); Weil et "
              "al., CRUSH (SC 2006); Cidon et al. (USENIX ATC 2013)",
    .outputs = dlab_change_outputs,
    .bugs = bugs,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .results_version = 1,
};
