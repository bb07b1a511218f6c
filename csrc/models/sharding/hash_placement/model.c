/* Which node has a key, and how many keys move when nodes join or leave? Keys are placed by their hash,
 * once on `nodes` nodes and once after `change` of them have joined or left (the last ones leave), or on
 * the named nodes of `cluster` and `cluster_after`. The model compares both placements: how uneven the
 * load is, which keys moved, what a lookup costs, and what is lost when several nodes or zones fail at
 * once.
 *
 * Assumptions: hash functions are perfect, so hashes are independent random numbers, drawn anew in each run.
 * The k-th most popular key has a load of k^-zipf. A key's first copy serves it; the others matter for
 * storage and failures. Bounded loads count keys, not requests, and place the keys in one fixed order.
 *
 * The algorithms and their sources are in components/placement/placement.h, the closed forms in
 * components/placement/theory.c. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <distlab/real.h>
#include <distlab/vocabulary.h>

#include "components/placement/change.h"
#include "components/placement/tally.h"

#define BUGS(X)                                                                                             \
    X(NONE, "none", "Placement as it should be.", NULL, NULL)                                               \
    X(REPLICAS_ON_ONE_NODE, "replicas_on_one_node",                                                         \
      "Copies go to the next points of the ring, even if these belong to the same node.",                   \
      "theory.colocated", "keys=10000 reps=20")                                                             \
    X(RING_REHASHED_ON_JOIN, "ring_rehashed_on_join",                                                       \
      "A change of membership gives every node new points on the ring, so most keys move.", "theory.moved", \
      "keys=10000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

#define DOMAINS(X) X(NODES_FAIL, "node") X(ZONES_FAIL, "zone")
enum { DOMAINS(DLAB_CODE) };

enum { BLOCK = 256 }; /* keys looked up at a time */
enum { NODES_USUAL = 10 };
enum { FAILURES = 64 }; /* random failures tried in a run, one bit each */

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

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, placement, dlab_placement_fields),
    DLAB_FIELD(params, change, .dflt = 1, .min = -DLAB_PLACE_NODES_MAX, .max = DLAB_PLACE_NODES_MAX,
               .low = -5, .high = 5, .group = "Change",
               .doc = "Number of nodes that join (positive) or leave (negative)."),
    DLAB_FIELD(params, keys, .dflt = 1e6, .min = 1, .max = 1e10, .low = 1e3, .high = 1e7, .log_scale = true,
               .group = "Data", .doc = "Number of keys."),
    DLAB_FIELD(params, zipf, DLAB_ZIPF, .dflt = 0,
               .doc = "Exponent of the keys' popularity; 0: all keys are equally popular."),
    DLAB_FIELD(params, failures, .dflt = 3, .min = 0, .max = DLAB_PLACE_NODES_MAX, .low = 1, .high = 10,
               .group = "Failures", .doc = "Nodes or zones that fail at the same time, chosen at random."),
    DLAB_FIELD(params, failure_domain, .choices = DLAB_NAMES(DOMAINS),
               .doc = "What fails: single nodes, or whole zones."),
    DLAB_FIELD(params, zone_aware, .dflt = 1,
               .doc = "Whether the copies of a key must be in different zones."),
    DLAB_FIELD(params, slots, .dflt = DLAB_PLACE_SLOTS_USUAL, .min = 1, .max = 1e6, .low = 64, .high = 65536,
               .log_scale = true, .group = "Your cluster",
               .doc = "Number of fixed slots that the keys are hashed to (algorithm=slots)."),
    DLAB_FIELD(params, cluster, .table = &dlab_hosts_table,
               .doc = "Named nodes with weights and zones, in place of `nodes`, `weights` and `zones`. Nodes "
                      "that join by `change` are like its first rows."),
    DLAB_FIELD(params, cluster_after, .table = &dlab_hosts_after_table,
               .doc = "The nodes after the change, matched with `cluster` by name, in place of `change`. The "
                      "order of the rows matters for modulo, jump and maglev."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, load_max, .min = 1, .max = INFINITY,
               .doc = "Load of the busiest node, in multiples of its fair share."),
    DLAB_FIELD(metrics, load_cv, .max = INFINITY,
               .doc = "Standard deviation of the nodes' loads, in multiples of their fair shares."),
    DLAB_FIELD(metrics, load_scv, .max = INFINITY, .doc = "Square of load_cv, whose mean has a closed form."),
    DLAB_FIELD(metrics, moved, .max = 1, .doc = "Share of the keys that the change moves to another node."),
    DLAB_FIELD(metrics, lookup_steps, .max = INFINITY,
               .doc = "Hashes computed or table entries read by a lookup."),
    DLAB_FIELD(metrics, colocated, .max = 1, .doc = "Share of the keys with two copies on the same node."),
    DLAB_FIELD(metrics, data_loss, .max = 1,
               .doc = "Probability that the failure destroys all copies of at least one key."),
    DLAB_FIELD(metrics, keys_lost, .max = 1, .doc = "Mean share of the keys that the failure destroys."),
    DLAB_GROUP(metrics, change, dlab_change_metric_fields),
    DLAB_FIELD(metrics, copyset_loss, DLAB_MEASURED_SHARE,
               .doc = "data_loss by the copyset formula, from `copysets`: exact if failures = replicas, an "
                      "estimate if more fail, NaN if zones fail."),
    DLAB_END,
};

static int64_t first_nodes(const params *p)
{
    return p->cluster.count > 0 ? p->cluster.count : p->placement.nodes;
}

static int64_t later_nodes(const params *p)
{
    return p->cluster_after.count > 0 ? p->cluster_after.count : first_nodes(p) + p->change;
}

static int64_t most_nodes(const params *p)
{
    return later_nodes(p) > first_nodes(p) ? later_nodes(p) : first_nodes(p);
}

static void list_hosts(const params *p, const dlab_pool *pool, dlab_hosts hosts[2])
{
    const bool given = p->cluster_after.count > 0;
    hosts[0] = dlab_hosts_of("cluster", p->cluster, first_nodes(p), pool);
    hosts[1] = dlab_hosts_of(given ? "cluster_after" : "cluster", given ? p->cluster_after : p->cluster,
                             later_nodes(p), pool);
}

static int check_failures(const params *p, int64_t zones, dlab_error *err)
{
    const bool by_zone = p->failure_domain == ZONES_FAIL;
    const int64_t units = by_zone ? zones : first_nodes(p);
    if (p->failures <= units) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "failures = %lld is above %s = %lld", (long long)p->failures,
                     by_zone ? "zones" : "nodes", (long long)units);
}

/* Set up the parameters of both placements. If a change leaves too few nodes or zones, keys have fewer copies
 * after it. */
static int describe(const params *p, dlab_change *c, dlab_ctx *ctx)
{
    const bool named = p->cluster.count > 0;
    if (named) list_hosts(p, ctx->pool, c->hosts);
    if (named && dlab_hosts_match(c->hosts, c->rosters, ctx)) return ctx->err.code;
    for (int side = 0; side < 2; side++) {
        dlab_placement_params *q = &c->params[side];
        *q = p->placement;
        q->nodes = side == 0 ? first_nodes(p) : later_nodes(p);
        if (named) q->zones = c->rosters[side].zones;
        const int64_t apart = p->zone_aware && q->zones > 1 && q->zones < q->nodes ? q->zones : q->nodes;
        c->sides[side] = (dlab_placement){ .p = q,
                                           .nodes = (uint32_t)q->nodes,
                                           .nodes_max = (uint32_t)most_nodes(p),
                                           .keys = (double)p->keys,
                                           .copies = (int)(q->replicas < apart ? q->replicas : apart),
                                           .ignore_nodes = p->bug == BUG_REPLICAS_ON_ONE_NODE,
                                           .roster = named ? &c->rosters[side] : NULL,
                                           .fixed_slots = (uint32_t)p->slots,
                                           .ignore_zones = !p->zone_aware };
        if (named && c->sides[side].copies < q->replicas && (side == 0 || p->cluster_after.count > 0))
            return dlab_fail(&ctx->err, DLAB_EINVAL, "replicas = %lld is above the %lld %s of %s; lower it%s",
                             (long long)q->replicas, (long long)apart, apart < q->nodes ? "zones" : "nodes",
                             c->hosts[side].title, apart < q->nodes ? " or set zone_aware = false" : "");
    }
    const bool changes = p->change != 0 || p->cluster_after.count > 0;
    c->sides[1].version = p->bug == BUG_RING_REHASHED_ON_JOIN && changes;
    c->sides[1].before = c->sides[1].version == 0 ? &c->sides[0] : NULL;
    return check_failures(p, c->params[0].zones, &ctx->err);
}

/* Draw the random failures. The result has a word for each node, whose bit f is set if the node is down in
 * failure f. */
static const uint64_t *draw_failures(const params *p, const dlab_placement *t, dlab_ctx *ctx)
{
    const uint32_t nodes = t->nodes, units = p->failure_domain == ZONES_FAIL ? (uint32_t)t->p->zones : nodes;
    uint64_t *down = dlab_alloc(ctx, units, sizeof *down),
             *node_down = dlab_alloc(ctx, nodes, sizeof *node_down);
    uint32_t *order = dlab_alloc(ctx, units, sizeof *order);
    dlab_rng rng;
    if (down == NULL || node_down == NULL || order == NULL) return NULL;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_FAULT, 0);
    for (uint32_t unit = 0; unit < units; unit++) order[unit] = unit;
    for (int f = 0; f < FAILURES; f++)
        for (uint32_t k = 0; k < p->failures; k++) {
            const uint32_t i = k + (uint32_t)dlab_rng_below(&rng, units - k), unit = order[i];
            order[i] = order[k];
            order[k] = unit;
            down[unit] |= UINT64_C(1) << f;
        }
    for (uint32_t node = 0; node < nodes; node++)
        node_down[node] = down[p->failure_domain == ZONES_FAIL ? dlab_placement_zone(t, node) : node];
    return node_down;
}

static void measure_load(const dlab_placement *now, metrics *m)
{
    m->load_max = 1;
    for (uint32_t i = 0; i < now->nodes; i++) {
        m->load_scv += (now->load[i] - 1) * (now->load[i] - 1) / now->nodes;
        m->load_max = fmax(m->load_max, now->load[i]);
    }
    m->load_cv = sqrt(m->load_scv);
}

/* The steps charged for one key. A step is about a microsecond. */
static double work_of_key(const params *p)
{
    const double nodes = (double)(first_nodes(p) + later_nodes(p));
    return p->placement.algorithm == DLAB_PLACE_RENDEZVOUS
               ? 0.02 + (p->placement.weights.count + p->cluster.count > 0 ? 0.01 : 0.002) * nodes
           : p->placement.algorithm == DLAB_PLACE_JUMP ? 0.1
                                                       : 0.03;
}

/* Totals over the keys that have been looked up so far. */
typedef struct key_totals {
    uint64_t any;       /* a bit for each failure that destroyed a key */
    uint64_t destroyed; /* keys, summed over all failures */
    uint64_t moved, steps, colocated;
} key_totals;

/* Look keys up before and after the change; each stands for `weight` keys. */
static void look_up(dlab_change *c, const uint64_t *hashes, int count, uint64_t weight,
                    uint32_t nodes[2][BLOCK], key_totals *f)
{
    dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    uint64_t lost[BLOCK], unused[BLOCK], any = 0, destroyed = 0, moved = 0;
    now->steps = now->colocated = 0;
    dlab_placement_find(now, hashes, count, nodes[0], lost);
    dlab_placement_find(later, hashes, count, nodes[1], unused);
    for (int k = 0; k < count; k++) {
        moved += nodes[0][k] != dlab_placement_number(later, nodes[1][k]);
        any |= lost[k];
        destroyed += (uint64_t)__builtin_popcountll(lost[k]);
    }
    f->any |= any;
    f->destroyed += weight * destroyed;
    f->moved += weight * moved;
    f->steps += weight * now->steps;
    f->colocated += weight * now->colocated;
    dlab_census_add(&c->census, count, weight);
}

/* Add the loads of some keys to their nodes; `first` is the number of the first key. */
static void add_loads(const params *p, dlab_change *c, int64_t first, int count, uint32_t nodes[2][BLOCK])
{
    double loads[BLOCK];
    for (int k = 0; k < count; k++) loads[k] = p->zipf > 0 ? -p->zipf * dlab_log((double)(first + k + 1)) : 1;
    if (p->zipf > 0) dlab_exp_all(loads, (size_t)count);
    for (int k = 0; k < count; k++)
        for (int side = 0; side < 2; side++) c->sides[side].load[nodes[side][k]] += loads[k];
}

/* Look up one key of each class, which stands for all of them. Without zipf, loads are whole numbers, so the
 * order of addition does not change their sums. */
static void look_up_classes(const params *p, dlab_change *c, const dlab_tally *tally, key_totals *f)
{
    for (uint32_t number = 0; number < tally->classes; number++) {
        const uint64_t hash = dlab_tally_hash(tally, number), keys = tally->keys[number];
        uint32_t nodes[2][BLOCK];
        if (keys == 0) continue;
        look_up(c, &hash, 1, keys, nodes, f);
        for (int side = 0; side < 2 && p->zipf == 0; side++)
            c->sides[side].load[nodes[side][0]] += (double)keys;
    }
}

static int place_keys(const params *p, dlab_change *c, metrics *m, dlab_ctx *ctx)
{
    dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    const double keys = (double)p->keys;
    key_totals f = { 0 };
    dlab_tally tally;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("sharding.hash_placement.keys"), 0);
    if (dlab_tally_open(&tally, c->sides, keys, ctx) ||
        (p->zipf > 0 && dlab_tally_find_nodes(&tally, c->sides, ctx)))
        return ctx->err.code;
    for (int64_t done = 0; done < p->keys; done += BLOCK) {
        const int count = p->keys - done < BLOCK ? (int)(p->keys - done) : BLOCK;
        uint32_t nodes[2][BLOCK];
        if (tally.classes > 0 && !dlab_change_lists(done, ctx)) {
            uint32_t classes[BLOCK];
            dlab_tally_draw(&tally, &rng, count, classes);
            for (int k = 0; k < count && p->zipf > 0; k++)
                for (int side = 0; side < 2; side++) nodes[side][k] = tally.nodes[classes[k]][side];
            if (p->zipf > 0) add_loads(p, c, done, count, nodes);
        } else {
            uint64_t hashes[BLOCK];
            for (int k = 0; k < count; k++) hashes[k] = dlab_rng_u64(&rng);
            look_up(c, hashes, count, 1, nodes, &f);
            add_loads(p, c, done, count, nodes);
            if (dlab_change_list(c, done, hashes, count, ctx)) return ctx->err.code;
        }
        const uint64_t retries = now->retries + later->retries;
        now->retries = later->retries = 0;
        if (dlab_step(ctx, 1 + retries / 64 + (uint64_t)(work_of_key(p) * count))) return ctx->err.code;
    }
    look_up_classes(p, c, &tally, &f);
    m->moved = (dlab_ratio){ (double)f.moved, keys };
    m->lookup_steps = (dlab_ratio){ (double)f.steps, keys };
    m->colocated = (dlab_ratio){ (double)f.colocated, keys };
    m->data_loss = (dlab_ratio){ __builtin_popcountll(f.any), FAILURES };
    m->keys_lost = (dlab_ratio){ (double)f.destroyed, keys * FAILURES };
    return DLAB_OK;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_change c = { 0 };
    if (describe(p, &c, ctx)) return ctx->err.code;
    c.sides[0].down = draw_failures(p, &c.sides[0], ctx);
    if (c.sides[0].down == NULL || dlab_change_open(&c, BLOCK, ctx) || place_keys(p, &c, m, ctx) ||
        dlab_change_close(&c, &m->change, ctx))
        return ctx->err.code;
    measure_load(&c.sides[0], m);
    m->copyset_loss =
        p->failure_domain == ZONES_FAIL || isnan(m->change.copysets)
            ? NAN
            : dlab_copyset_loss(m->change.copysets, p->placement.replicas, p->failures, first_nodes(p));
    return DLAB_OK;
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

static bool warn(const void *params_, const dlab_pool *pool, char *text, size_t size)
{
    const params *p = params_;
    const bool in_slots = p->placement.algorithm == DLAB_PLACE_SLOTS;
    const char *said = p->cluster.count > 0 && (p->placement.nodes != NODES_USUAL || p->placement.zones > 1)
                           ? "nodes and zones have no effect because cluster lists the nodes"
                       : p->cluster_after.count > 0 && p->change != 1
                           ? "change has no effect because cluster_after lists the nodes after the change"
                       : !in_slots && p->slots != DLAB_PLACE_SLOTS_USUAL
                           ? "slots has no effect unless algorithm = slots"
                       : in_slots && p->slots < most_nodes(p)
                           ? "some nodes get no keys because there are fewer slots than nodes; raise slots"
                           : NULL;
    (void)pool;
    return said != NULL && snprintf(text, size, "%s", said) > 0;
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
    const params *p = params_;
    const bool zones_fail = p->failure_domain == ZONES_FAIL;
    dlab_change c = { 0 };
    if (describe(p, &c, ctx)) return ctx->err.code;
    dlab_placement_params *q = &c.params[0];
    if (!p->zone_aware && !zones_fail) q->zones = 1;
    dlab_placement_theory exact =
        dlab_placement_expect(q, later_nodes(p), (double)p->keys, p->zipf, p->failures, zones_fail, ctx);
    if (!p->zone_aware && zones_fail) exact.keys_lost = exact.data_loss = NAN;
    if (p->slots != DLAB_PLACE_SLOTS_USUAL && q->algorithm == DLAB_PLACE_SLOTS) exact.load_scv = NAN;
    if (p->cluster.count > 0) {
        const double steps_known = q->algorithm == DLAB_PLACE_JUMP ? NAN : exact.lookup_steps;
        exact = (dlab_placement_theory){ NAN,         NAN, dlab_change_expect_moved(&c),
                                         steps_known, NAN, exact.keys_lost,
                                         NAN };
    }
    dlab_assume(ctx, p->cluster.count == 0, "load_max load_scv data_loss copysets",
                "equal nodes, not a cluster table");
    dlab_explain_nan(
        ctx, "load_max",
        "modulo, ring, jump or rendezvous without weights, zipf = 0, and 1000 keys for each node");
    dlab_explain_nan(ctx, "load_scv",
                     "no weights, and a placement that ignores the load and has the usual slots");
    dlab_explain_nan(ctx, "moved",
                     "ring, rendezvous, jump or modulo (without weights); with a cluster table, ring or "
                     "rendezvous whose nodes keep their weights");
    dlab_explain_nan(ctx, "lookup_steps",
                     "modulo, maglev, slots, rendezvous, or jump without a cluster table");
    dlab_assume(ctx, p->zone_aware || !zones_fail, "keys_lost data_loss",
                "zone_aware where whole zones fail");
    dlab_explain_nan(ctx, "data_loss",
                     "no weights, and jump or rendezvous over equal failure domains, or modulo with many "
                     "keys and as many failed nodes as replicas");
    dlab_explain_nan(ctx, "copysets",
                     "no zones or weights, and modulo, jump, rendezvous or a ring with vnodes = 1");
    const double known[] = { exact.load_max,  exact.load_scv,  exact.moved,   exact.lookup_steps, 0,
                             exact.data_loss, exact.keys_lost, exact.copysets };
    memcpy(values, known, sizeof known);
    return ctx->err.code;
}

const dlab_model dlab_sharding_hash_placement = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "sharding.hash_placement",
    .headline = "x=vnodes y=load_max keys=100000",
    .title = "Which node has a key, and which keys move",
    .doc = "Keys are placed on nodes by hash: modulo, a ring with virtual nodes, jump, rendezvous, Maglev, a "
           "ring with bounded loads, fixed slots or a ring with chosen points. The model measures how uneven "
           "the load is, how many keys move when nodes "
           "join or leave, what a lookup costs, and what is lost when several nodes fail at once.",
    .leaves_out = "requests and time: keys are placed, not served; the hash function of a particular product",
    .source = "Karger et al. (STOC 1997); Thaler and Ravishankar (IEEE/ACM Trans. Networking 6(1), 1998); "
              "Lamping and Veach (2014); Eisenbud et al. (NSDI 2016); Mirrokni et al. (SODA 2018); Weil et "
              "al., CRUSH (SC 2006); Cidon et al. (USENIX ATC 2013)",
    .outputs = dlab_change_outputs,
    .bugs = bugs,
    .check = check,
    .warn = warn,
    .steps = steps,
};
