/* Tables of named nodes. See cluster.h. */
#include "components/placement/cluster.h"

#include <stdlib.h>
#include <string.h>

#include <distlab/setup.h>

#include "components/placement/internal.h"

static const dlab_field host_columns[] = {
    DLAB_FIELD(dlab_host_row, name, .optional = true,
               .doc = "Name of the node. Without one, it is known by the number of its row."),
    DLAB_FIELD(dlab_host_row, weight, .dflt = 1, .min = 1e-3, .max = 1e3, .low = 0.5, .high = 4,
               .log_scale = true, .doc = "Share of the keys that the node should have, relative to others."),
    DLAB_FIELD(dlab_host_row, zone, .optional = true, .doc = "Name of its zone, rack or data centre."),
    DLAB_END,
};
const dlab_table dlab_hosts_table = { .name = "cluster",
                                      .doc = "The nodes before the change, one a row.",
                                      .columns = host_columns,
                                      .row_size = sizeof(dlab_host_row) };
const dlab_table dlab_hosts_after_table = { .name = "cluster_after",
                                            .doc = "The nodes after the change, one a row.",
                                            .columns = host_columns,
                                            .row_size = sizeof(dlab_host_row) };

dlab_hosts dlab_hosts_of(const char *title, dlab_ref ref, int64_t count, const dlab_pool *pool)
{
    const dlab_host_row *rows = pool->tables[ref.table].rows;
    return (dlab_hosts){ title, rows + ref.first, ref.count, (uint32_t)count, pool };
}

const char *dlab_hosts_name(const dlab_hosts *hosts, uint32_t node)
{
    return node < hosts->row_count ? dlab_phrase_text(hosts->pool, hosts->rows[node].name) : "";
}

const char *dlab_hosts_zone(const dlab_hosts *hosts, uint32_t node)
{
    return dlab_phrase_text(hosts->pool, hosts->rows[node % hosts->row_count].zone);
}

int dlab_hosts_check(const dlab_hosts *hosts, const dlab_placement_params *p, dlab_error *err)
{
    const bool ring = dlab_placement_on_ring(p->algorithm);
    double points = 0;
    for (uint32_t node = 0; node < hosts->count; node++) {
        const double weight = hosts->rows[node % hosts->row_count].weight;
        if (dlab_placement_check_weight(p->algorithm, weight, err)) return err->code;
        if ((*dlab_hosts_zone(hosts, node) == '\0') != (*dlab_hosts_zone(hosts, 0) == '\0'))
            return dlab_fail(err, DLAB_EINVAL,
                             "%s: only one of rows 0 and %u has a zone; give all nodes one, or none",
                             hosts->title, node);
        points += ring                                ? (double)p->vnodes * weight + 1
                  : p->algorithm == DLAB_PLACE_MAGLEV ? (double)p->vnodes
                                                      : 1;
    }
    if (points > DLAB_PLACE_SLOTS_MAX)
        return dlab_fail(err, DLAB_EINVAL, "%s with vnodes = %lld makes %.0f points; at most %d",
                         hosts->title, (long long)p->vnodes, points, DLAB_PLACE_SLOTS_MAX);
    return DLAB_OK;
}

static uint64_t hash_of(const char *text, bool any_case)
{
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15);
    for (; *text != '\0'; text++) {
        const bool lower = any_case && *text >= 'A' && *text <= 'Z';
        hash = dlab_placement_mix(hash + (unsigned char)(lower ? *text - 'A' + 'a' : *text));
    }
    return hash;
}

typedef struct node_id {
    uint64_t id;
    uint32_t node;
} node_id;

static int by_id(const void *a, const void *b)
{
    const node_id *x = a, *y = b;
    return (x->id > y->id) - (x->id < y->id);
}

static int by_id_and_node(const void *a, const void *b)
{
    const node_id *x = a, *y = b;
    return x->id != y->id ? by_id(a, b) : (x->node > y->node) - (x->node < y->node);
}

/* Fill in a roster except for its `number` array. Returns the nodes sorted by id, or NULL on an error. */
static node_id *fill_roster(const dlab_hosts *hosts, dlab_roster *r, dlab_ctx *ctx)
{
    const uint32_t count = hosts->count;
    node_id *all = dlab_alloc(ctx, count, sizeof *all);
    *r = (dlab_roster){ .count = count };
    r->weights = dlab_alloc(ctx, count, sizeof *r->weights);
    r->id = dlab_alloc(ctx, count, sizeof *r->id);
    r->zone = dlab_alloc(ctx, count, sizeof *r->zone);
    r->number = dlab_alloc(ctx, count, sizeof *r->number);
    if (ctx->err.code || dlab_step(ctx, count)) return NULL;
    for (uint32_t node = 0; node < count; node++)
        all[node] = (node_id){ hash_of(dlab_hosts_zone(hosts, node), true), node };
    qsort(all, count, sizeof *all, by_id_and_node);
    for (uint32_t i = 0; i < count; i++) {
        const bool fresh = i == 0 || all[i].id != all[i - 1].id;
        const char *zone = dlab_hosts_zone(hosts, all[i].node),
                   *other = fresh ? zone : dlab_hosts_zone(hosts, all[i - 1].node);
        if (strcmp(zone, other) != 0) {
            (void)dlab_fail(&ctx->err, DLAB_EINVAL,
                            "%s: the zones '%.40s' and '%.40s' differ only in case; spell them alike",
                            hosts->title, other, zone);
            return NULL;
        }
        r->zones += fresh;
        r->zone[all[i].node] = r->zones - 1;
    }
    for (uint32_t node = 0; node < count; node++) {
        const char *name = dlab_hosts_name(hosts, node);
        r->weights[node].weight = hosts->rows[node % hosts->row_count].weight;
        r->id[node] = *name != '\0' ? hash_of(name, false) : node;
        all[node] = (node_id){ r->id[node], node };
    }
    qsort(all, count, sizeof *all, by_id_and_node);
    for (uint32_t i = 1; i < count; i++)
        if (all[i].id == all[i - 1].id) {
            (void)dlab_fail(&ctx->err, DLAB_EINVAL, "rows %u and %u of table '%s' are both called '%.60s'",
                            all[i - 1].node, all[i].node, hosts->title, dlab_hosts_name(hosts, all[i].node));
            return NULL;
        }
    return all;
}

int dlab_hosts_match(const dlab_hosts hosts[2], dlab_roster rosters[2], dlab_ctx *ctx)
{
    const node_id *before = fill_roster(&hosts[0], &rosters[0], ctx);
    if (before == NULL || fill_roster(&hosts[1], &rosters[1], ctx) == NULL) return ctx->err.code;
    uint32_t next = hosts[0].count;
    for (uint32_t node = 0; node < hosts[0].count; node++) rosters[0].number[node] = node;
    for (uint32_t node = 0; node < hosts[1].count; node++) {
        const node_id wanted = { rosters[1].id[node], 0 },
                      *found = bsearch(&wanted, before, hosts[0].count, sizeof wanted, by_id);
        rosters[1].number[node] = found != NULL ? found->node : next++;
    }
    return DLAB_OK;
}
