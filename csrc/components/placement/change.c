/* Before and after a change. See change.h. */
#include "components/placement/change.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "components/placement/internal.h"

#define METRIC(...) DLAB_FIELD(dlab_change_metrics, __VA_ARGS__)
#define MULTIPLE .min = 1, .max = INFINITY

enum { NODES, POINTS, LOOKUPS }; /* output tables */
enum { LOOKUPS_KEPT = 1000 };

const dlab_field dlab_change_metric_fields[] = {
    METRIC(load_max_after, MULTIPLE, .label = "Busiest node afterwards (× fair share)",
           .doc = "load_max after the change."),
    METRIC(stored_max, MULTIPLE, .label = "Fullest node (× fair share)",
           .doc = "Copies on the fullest node, in multiples of its fair share."),
    METRIC(stored_max_after, MULTIPLE, .label = "Fullest node afterwards (× fair share)",
           .doc = "stored_max after the change."),
    METRIC(moved_min, .max = 1, .label = "Keys that must move",
           .doc =
               "Share of the keys that must move if every node has exactly its fair share before and after."),
    METRIC(copies_moved, .max = 1,
           .doc = "Share of all copies that the change sends to a node that did not have the key."),
    METRIC(zone_colocated, .max = 1, .label = "Keys with two copies in a zone",
           .doc = "Share of the keys with two copies in the same zone; 0 without zones."),
    METRIC(copysets, MULTIPLE, .may_be_nan = true, .label = "Distinct copysets",
           .doc = "Number of different sets of nodes that hold all copies of a key; NaN if there can be more "
                  "than two million."),
    DLAB_END,
};

typedef struct nodes_row {
    int64_t node;
    double load, load_after;
    dlab_name name, zone;
    double stored, stored_after, received, dropped;
} nodes_row;

typedef struct points_row {
    bool after;
    double position;
    int64_t node;
    dlab_string hash;
} points_row;

typedef struct lookups_row {
    int64_t key, copy, node, node_after;
    dlab_string hash;
} lookups_row;

static const dlab_field nodes_columns[] = {
    DLAB_FIELD(nodes_row, node, .max = INFINITY, .doc = "Number of the node."),
    DLAB_FIELD(nodes_row, load, .max = INFINITY, .label = "Load (× fair share)",
               .doc = "Its load before the change, in multiples of its fair share; 0 if it joins."),
    DLAB_FIELD(nodes_row, load_after, .max = INFINITY, .label = "Load afterwards (× fair share)",
               .doc = "Its load after the change, in multiples of its fair share; 0 if it left."),
    DLAB_FIELD(nodes_row, name, .doc = "Its name in the cluster, cut to 39 bytes."),
    DLAB_FIELD(nodes_row, zone, .doc = "Its zone; after the change if it is still there."),
    DLAB_FIELD(nodes_row, stored, .max = INFINITY, .label = "Copies stored (× fair share)",
               .doc = "Its copies before the change, in multiples of its fair share."),
    DLAB_FIELD(nodes_row, stored_after, .max = INFINITY, .label = "Copies stored afterwards (× fair share)",
               .doc = "Its copies after the change, in multiples of its fair share."),
    DLAB_FIELD(nodes_row, received, .max = INFINITY, .label = "Keys received (%)",
               .doc = "Copies that it receives, as a share of the keys."),
    DLAB_FIELD(nodes_row, dropped, .max = INFINITY, .label = "Keys given up (%)",
               .doc = "Copies that it gives up, as a share of the keys."),
    DLAB_END,
};
static const dlab_field points_columns[] = {
    DLAB_FIELD(points_row, after, .doc = "Whether this is the placement after the change."),
    DLAB_FIELD(points_row, position, .max = 1,
               .doc = "Where the arc or entry ends, as a share of the ring or table."),
    DLAB_FIELD(points_row, node, .max = INFINITY, .doc = "Number of the node that owns it."),
    DLAB_FIELD(points_row, hash, .doc = "Hash of the point, or of the node (rendezvous), in hexadecimal."),
    DLAB_END,
};
static const dlab_field lookups_columns[] = {
    DLAB_FIELD(lookups_row, key, .max = INFINITY, .doc = "Number of the key; 0 is the most popular."),
    DLAB_FIELD(lookups_row, copy, .max = INFINITY, .doc = "Number of the copy; 0 serves the key."),
    DLAB_FIELD(lookups_row, node, .max = INFINITY, .doc = "Its node before the change."),
    DLAB_FIELD(lookups_row, node_after, .min = -1, .max = INFINITY,
               .doc = "Its node after the change; -1 if too few nodes or zones are left."),
    DLAB_FIELD(lookups_row, hash, .doc = "Hash of the key, in hexadecimal."),
    DLAB_END,
};
const dlab_table dlab_change_outputs[] = {
    DLAB_ROWS(nodes, "The load and the copies of every node, before and after the change."),
    DLAB_ROWS(points, "The points of the ring or the entries of the table, before and after the change."),
    DLAB_ROWS(lookups, "Where the copies of the first 1000 keys are."),
    { .name = NULL },
};

static dlab_string hexadecimal(uint64_t hash)
{
    dlab_string out = { "" };
    (void)snprintf(out.text, sizeof out.text, "%016llx", (unsigned long long)hash);
    return out;
}

/* As much of a text as fits, in whole characters of UTF-8. */
static dlab_name shortened(const char *text)
{
    dlab_name out = { "" };
    size_t length = strlen(text) < sizeof out.text ? strlen(text) : sizeof out.text - 1;
    while (length > 0 && ((unsigned char)text[length] & 0xc0) == 0x80) length--;
    memcpy(out.text, text, length);
    return out;
}

static int emit_points(const dlab_placement *t, bool after, dlab_ctx *ctx)
{
    for (uint32_t slot = 0; dlab_wants(ctx, POINTS) && slot < t->slots; slot++) {
        points_row row = { .after = after,
                           .position =
                               t->point != NULL ? (double)t->point[slot] * 0x1p-64 : (slot + 1.0) / t->slots,
                           .node = dlab_placement_number(t, t->owner[slot]) };
        if (t->point != NULL) row.hash = hexadecimal(t->point[slot]);
        if (t->p->algorithm == DLAB_PLACE_RENDEZVOUS) row.hash = hexadecimal(t->salt[slot]);
        if (dlab_emit(ctx, POINTS, &row) || dlab_step(ctx, slot % 4 == 0)) return ctx->err.code;
    }
    return DLAB_OK;
}

int dlab_change_open(dlab_change *c, int block, dlab_ctx *ctx)
{
    for (int side = 0; side < 2; side++) {
        dlab_placement *t = &c->sides[side];
        t->block = block;
        if (t->down == NULL) t->down = dlab_alloc(ctx, t->nodes, sizeof *t->down);
        if (ctx->err.code || dlab_placement_open(t, ctx) || emit_points(t, side == 1, ctx))
            return ctx->err.code;
    }
    return dlab_census_open(&c->census, &c->sides[0], &c->sides[1], ctx);
}

bool dlab_change_lists(int64_t key, const dlab_ctx *ctx)
{
    return key < LOOKUPS_KEPT && dlab_wants(ctx, LOOKUPS);
}

int dlab_change_list(dlab_change *c, int64_t first, const uint64_t *hashes, int count, dlab_ctx *ctx)
{
    const dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    for (int k = 0; k < count && dlab_change_lists(first + k, ctx); k++)
        for (int i = 0; i < now->copies; i++) {
            lookups_row row = { first + k, i, dlab_placement_homes(now, k)[i], -1, hexadecimal(hashes[k]) };
            if (i < later->copies)
                row.node_after = dlab_placement_number(later, dlab_placement_homes(later, k)[i]);
            if (dlab_emit(ctx, LOOKUPS, &row)) return ctx->err.code;
        }
    return DLAB_OK;
}

/* Each node's load in multiples of its fair share. */
static void scale_loads(dlab_placement *t)
{
    double sum = 0;
    for (uint32_t i = 0; i < t->nodes; i++) sum += t->load[i];
    for (uint32_t i = 0; i < t->nodes; i++) t->load[i] *= t->total / (sum * dlab_placement_weight(t, i));
}

static void fill_row(const dlab_change *c, int side, uint32_t node, nodes_row *row)
{
    const dlab_placement *t = &c->sides[side];
    const dlab_census_node *n = &c->census.nodes[row->node];
    const double fair = t->keys * t->copies * dlab_placement_weight(t, node) / t->total;
    if (side == 0) {
        row->load = t->load[node];
        row->stored = (double)n->stored / fair;
    } else {
        row->load_after = t->load[node];
        row->stored_after = (double)(n->stored + n->received - n->dropped) / fair;
    }
    row->received = (double)n->received / t->keys;
    row->dropped = (double)n->dropped / t->keys;
    if (t->roster != NULL) {
        row->name = shortened(dlab_hosts_name(&c->hosts[side], node));
        row->zone = shortened(dlab_hosts_zone(&c->hosts[side], node));
    } else if (t->p->zones > 1) {
        (void)snprintf(row->zone.text, sizeof row->zone.text, "%u", dlab_placement_zone(t, node));
    }
}

int dlab_change_close(dlab_change *c, dlab_change_metrics *m, dlab_ctx *ctx)
{
    dlab_placement *now = &c->sides[0], *later = &c->sides[1];
    nodes_row *rows = dlab_alloc(ctx, c->census.count, sizeof *rows);
    if (rows == NULL || dlab_census_close(&c->census, ctx)) return ctx->err.code;
    *m = (dlab_change_metrics){ .load_max_after = 1,
                                .stored_max = 1,
                                .stored_max_after = 1,
                                .copies_moved = { 0, now->keys * later->copies },
                                .zone_colocated = { (double)c->census.in_one_zone, now->keys },
                                .copysets = c->census.sets != NULL ? (double)c->census.copysets : NAN };
    for (int side = 0; side < 2; side++) {
        scale_loads(&c->sides[side]);
        for (uint32_t node = 0; node < c->sides[side].nodes; node++) {
            const uint32_t number = dlab_placement_number(&c->sides[side], node);
            rows[number].node = number;
            fill_row(c, side, node, &rows[number]);
        }
    }
    for (uint32_t node = 0; node < later->nodes; node++) {
        const uint32_t old = dlab_placement_number(later, node);
        const double had = old < now->nodes ? dlab_placement_weight(now, old) / now->total : 0;
        m->moved_min =
            fmin(m->moved_min + fmax(dlab_placement_weight(later, node) / later->total - had, 0), 1);
    }
    for (uint32_t i = 0; i < c->census.count; i++) {
        m->load_max_after = fmax(m->load_max_after, rows[i].load_after);
        m->stored_max = fmax(m->stored_max, rows[i].stored);
        m->stored_max_after = fmax(m->stored_max_after, rows[i].stored_after);
        m->copies_moved.num += (double)c->census.nodes[i].received;
        if (dlab_emit(ctx, NODES, &rows[i])) return ctx->err.code;
    }
    return DLAB_OK;
}

/* What a node's chance to win a key is proportional to: its points on a ring, otherwise its weight. */
static double claim_of(const dlab_change *c, int side, uint32_t node)
{
    const dlab_placement t = { .p = &c->params[side],
                               .weights = c->rosters[side].weights,
                               .weight_count = c->rosters[side].count };
    return t.p->algorithm == DLAB_PLACE_RING ? dlab_placement_points(&t, node)
                                             : dlab_placement_weight(&t, node);
}

/* A key stays if its winner among all nodes, old and new, is there both before and after. */
double dlab_change_expect_moved(const dlab_change *c)
{
    double all = 0, stay = 0;
    if (c->params[0].algorithm != DLAB_PLACE_RING && c->params[0].algorithm != DLAB_PLACE_RENDEZVOUS)
        return NAN;
    for (uint32_t node = 0; node < c->rosters[0].count; node++) all += claim_of(c, 0, node);
    for (uint32_t node = 0; node < c->rosters[1].count; node++) {
        const uint32_t old = c->rosters[1].number[node];
        if (old >= c->rosters[0].count) all += claim_of(c, 1, node);
        else if (claim_of(c, 0, old) == claim_of(c, 1, node)) stay += claim_of(c, 1, node);
        else return NAN;
    }
    return fmax(1 - stay / all, 0);
}
