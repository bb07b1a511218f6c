/* One run: place the keys before and after the change, and compare. See model.c. */
#include <math.h>

#include <distlab/real.h>

#include "engine/scene/scene.h"
#include "models/sharding/hash_placement/loss.h"

int dlab_sharding_hash_placement_describe(const params *p, dlab_change *c, dlab_ctx *ctx)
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

/* Totals over the keys that have been looked up so far. */
typedef struct key_totals {
    uint64_t any; /* a bit for each failure that destroyed a key */
    uint64_t moved, steps, colocated;
    copysets sets;
} key_totals;

/* Look keys up before and after the change; each stands for `weight` keys. */
static void look_up(dlab_change *c, const uint64_t *hashes, int count, uint64_t weight,
                    uint32_t nodes[2][BLOCK], key_totals *f, dlab_ctx *ctx)
{
    dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    uint64_t lost[BLOCK], unused[BLOCK], any = 0, moved = 0;
    now->steps = now->colocated = 0;
    dlab_placement_find(now, hashes, count, nodes[0], lost);
    dlab_placement_find(later, hashes, count, nodes[1], unused);
    for (int k = 0; k < count; k++) {
        moved += nodes[0][k] != dlab_placement_number(later, nodes[1][k]);
        any |= lost[k];
    }
    f->any |= any;
    f->moved += weight * moved;
    f->steps += weight * now->steps;
    f->colocated += weight * now->colocated;
    dlab_census_add(&c->census, count, weight);
    (void)dlab_sharding_hash_placement_add_copysets(&f->sets, count, weight, ctx);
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
static void look_up_classes(const params *p, dlab_change *c, const dlab_tally *tally, key_totals *f,
                            dlab_ctx *ctx)
{
    for (uint32_t number = 0; number < tally->classes; number++) {
        const uint64_t hash = dlab_tally_hash(tally, number), keys = tally->keys[number];
        uint32_t nodes[2][BLOCK];
        if (keys == 0) continue;
        look_up(c, &hash, 1, keys, nodes, f, ctx);
        for (int side = 0; side < 2 && p->zipf == 0; side++)
            c->sides[side].load[nodes[side][0]] += (double)keys;
    }
}

static int place_keys(const params *p, dlab_change *c, key_totals *f, metrics *m, dlab_ctx *ctx)
{
    dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    const double keys = (double)p->keys;
    dlab_tally tally;
    dlab_rng rng;
    dlab_stream(ctx, &rng, dlab_purpose_of("sharding.hash_placement.keys"), 0);
    if (dlab_tally_open(&tally, c->sides, keys, ctx) ||
        (p->zipf > 0 && dlab_tally_find_nodes(&tally, c->sides, ctx)))
        return ctx->err.code;
    for (int64_t done = 0; done < p->keys; done += BLOCK) {
        const int count = p->keys - done < BLOCK ? (int)(p->keys - done) : BLOCK;
        uint32_t nodes[2][BLOCK];
        const bool shown = dlab_recording(ctx) && done == 0;
        if (tally.classes > 0 && !dlab_change_lists(done, ctx) && !shown) {
            uint32_t classes[BLOCK];
            dlab_tally_draw(&tally, &rng, count, classes);
            for (int k = 0; k < count && p->zipf > 0; k++)
                for (int side = 0; side < 2; side++) nodes[side][k] = tally.nodes[classes[k]][side];
            if (p->zipf > 0) add_loads(p, c, done, count, nodes);
        } else {
            uint64_t hashes[BLOCK];
            for (int k = 0; k < count; k++) hashes[k] = dlab_rng_u64(&rng);
            look_up(c, hashes, count, 1, nodes, f, ctx);
            add_loads(p, c, done, count, nodes);
            if (shown) dlab_sharding_hash_placement_show_keys(c, hashes, count, ctx);
            if (dlab_change_list(c, done, hashes, count, ctx)) return ctx->err.code;
        }
        const uint64_t retries = now->retries + later->retries;
        now->retries = later->retries = 0;
        if (dlab_step(ctx, 1 + retries / 64 + (uint64_t)(work_of_key(p) * count))) return ctx->err.code;
    }
    look_up_classes(p, c, &tally, f, ctx);
    m->moved = (dlab_ratio){ (double)f->moved, keys };
    m->lookup_steps = (dlab_ratio){ (double)f->steps, keys };
    m->colocated = (dlab_ratio){ (double)f->colocated, keys };
    return ctx->err.code;
}

/* Place the keys, and measure the change and what failures destroy. */
static int measure_keys(const params *p, dlab_change *c, metrics *m, dlab_ctx *ctx)
{
    key_totals totals = { .sets = dlab_sharding_hash_placement_copysets(p, &c->sides[0]) };
    if (place_keys(p, c, &totals, m, ctx) == DLAB_OK && dlab_change_close(c, &m->change, ctx) == DLAB_OK) {
        const double sampled_loss = (double)__builtin_popcountll(totals.any) / FAILURES;
        (void)dlab_sharding_hash_placement_count_loss(&totals.sets, &c->census, sampled_loss, m, ctx);
    }
    dlab_sharding_hash_placement_free_copysets(&totals.sets, ctx);
    return ctx->err.code;
}

int dlab_sharding_hash_placement_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_change c = { 0 };
    if (dlab_sharding_hash_placement_describe(p, &c, ctx)) return ctx->err.code;
    c.sides[0].down = draw_failures(p, &c.sides[0], ctx);
    if (c.sides[0].down == NULL || dlab_change_open(&c, BLOCK, ctx) || measure_keys(p, &c, m, ctx))
        return ctx->err.code;
    if (dlab_recording(ctx)) dlab_sharding_hash_placement_show_loads(&c, ctx);
    measure_load(&c.sides[0], m);
    m->copyset_loss =
        p->failure_domain == ZONES_FAIL || isnan(m->change.copysets)
            ? NAN
            : dlab_copyset_loss(m->change.copysets, p->placement.replicas, p->failures, first_nodes(p));
    return DLAB_OK;
}
