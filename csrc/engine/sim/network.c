/* The network's parameters, and the link kinds (delay, loss, bandwidth and so on) that follow from them. See
 * network.h. */
#include <math.h>
#include <string.h>

#include <distlab/network.h>

#include "engine/containers/rows.h"
#include "engine/sim/network_sites.h"
#include "engine/sim/reach.h"
#include "engine/sim/store_fields.h"

_Static_assert(sizeof(dlab_link) == 64, "a link is one cache line");

static const char *const orderings[] = {
#define X(code, name) name,
    DLAB_ORDERINGS(X)
#undef X
        NULL
};

#define CHANCE .min = 0, .max = 1, .low = 0, .high = 0.2
#define DELAY .unit = "s", .display = "ms", .min = 0, .max = 1e6, .low = 1e-4, .high = 0.2, .log_scale = true
#define BANDWIDTH \
    .unit = "byte/s", DLAB_OFF(INFINITY), .min = 1, .max = 1e12, .low = 1e4, .high = 1e9, .log_scale = true
#define QUEUE \
    .unit = "byte", DLAB_OFF(INFINITY), .min = 0, .max = 1e15, .low = 1e3, .high = 1e7, .log_scale = true

static const dlab_field link_columns[] = {
    DLAB_FIELD(dlab_link_row, from, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_NODES_MAX - 1,
               .label = "Sending node", .doc = "Sending node; blank: any."),
    DLAB_FIELD(dlab_link_row, to, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_NODES_MAX - 1,
               .label = "Receiving node", .doc = "Receiving node; blank: any."),
    DLAB_FIELD(dlab_link_row, delay, DELAY, .label = "Network delay",
               .doc = "One-way delay on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, loss, CHANCE, .dflt = NAN, .label = "Message loss",
               .doc = "Loss on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, duplicate, CHANCE, .dflt = NAN, .label = "Message duplication",
               .doc = "Duplication on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, reorder, CHANCE, .dflt = NAN, .label = "Message reordering",
               .doc = "Reordering on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, corrupt, CHANCE, .dflt = NAN, .label = "Message corruption",
               .doc = "Corruption on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, bandwidth, BANDWIDTH, .dflt = NAN,
               .doc = "Bandwidth of each of these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, link_queue, QUEUE, .dflt = NAN, .label = "Queue capacity of a link",
               .doc = "Queue of each of these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, ordering, .choices = orderings, .dflt = -1, .label = "Message ordering",
               .doc = "Ordering on these links; blank: the parameter."),
    DLAB_FIELD(
        dlab_link_row, from_site, .optional = true, .alias = "from", .label = "Sending site",
        .doc = "Sending site, by its name. The row also holds for the way back, unless that has its own."),
    DLAB_FIELD(dlab_link_row, to_site, .optional = true, .alias = "to", .label = "Receiving site",
               .doc = "Receiving site, by its name."),
    DLAB_FIELD(dlab_link_row, node_sites, .optional = true, .alias = "nodes", .label = "Sites of the servers",
               .doc = "The site of each server, such as virginia|virginia|tokyo; blank: all sites in turn."),
    DLAB_FIELD(dlab_link_row, client_sites, .optional = true, .alias = "clients",
               .label = "Sites of the clients",
               .doc = "The sites at which clients stand in turn; blank: those that have a server."),
    DLAB_END,
};

const dlab_table dlab_links_table = {
    .name = "links",
    .doc = "Directed links that differ; of several rows that fit a link the last counts.",
    .columns = link_columns,
    .row_size = sizeof(dlab_link_row),
};

#define TROUBLES                                                                                            \
    DLAB_FIELD(dlab_network, loss, CHANCE, .label = "Message loss",                                         \
               .doc = "Probability that a message is lost."),                                               \
        DLAB_FIELD(dlab_network, duplicate, CHANCE, .label = "Message duplication",                         \
                   .doc = "Probability that a message arrives twice, the copy after a delay of its own."),  \
        DLAB_FIELD(dlab_network, reorder, CHANCE, .label = "Message reordering",                            \
                   .doc =                                                                                   \
                       "Probability that a message takes a second delay, so that later ones overtake it."), \
        DLAB_FIELD(dlab_network, corrupt, CHANCE, .label = "Message corruption",                            \
                   .doc = "Probability that bits of a message flip on the way."),                           \
        DLAB_FIELD(dlab_network, checksum, .dflt = 1, .when = "upon corrupt",                               \
                   .doc = "Corrupted messages are noticed and dropped; without, they arrive as they are."), \
        DLAB_FIELD(dlab_network, bandwidth, BANDWIDTH, .dflt = INFINITY,                                    \
                   .doc = "Bandwidth of each directed link; messages wait for the wire. None: no limit."),  \
        DLAB_FIELD(                                                                                         \
            dlab_network, link_queue, QUEUE, .dflt = INFINITY, .when = "bandwidth",                         \
            .label = "Queue capacity of a link",                                                            \
            .doc = "A message that finds more bytes than this ahead of it at the wire is lost. None: no "   \
                   "limit."),
#define LINKS                                                   \
    DLAB_FIELD(dlab_network, links, .table = &dlab_links_table, \
               .doc = "Links that differ: rows of from, to and what is different; see dl.topology."),
#define NETWORK_FIELDS(order)                                                                               \
    DLAB_FIELD(dlab_network, delay, .is_assumption = true, DELAY, .text = "lognormal(mean=0.5ms, scv=0.1)", \
               .group = "Network", .label = "Network delay",                                                \
               .doc = "One-way delay of a message; the default makes a round trip of 1 ms."),               \
        TROUBLES DLAB_FIELD(                                                                                \
            dlab_network, ordering, .is_assumption = true, .choices = orderings, .dflt = (order),           \
            .label = "Message ordering",                                                                    \
            .doc = "fifo: never delivered before one sent earlier on the same link, as over TCP."),         \
        LINKS DLAB_END
const dlab_field dlab_network_fields[] = { NETWORK_FIELDS(DLAB_ORDERING_NONE) };
const dlab_field dlab_store_network_fields[] = { NETWORK_FIELDS(DLAB_ORDERING_FIFO) };

const dlab_field dlab_network_trouble_fields[] = { TROUBLES LINKS DLAB_END };

static int check_end(const char *column, int64_t node, uint32_t nodes, size_t row, dlab_error *err)
{
    if (node < 0 || node < (int64_t)nodes) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "row %zu of table 'links': %s = %lld, but nodes are 0 .. %u", row,
                     column, (long long)node, nodes - 1);
}

static int check_rows(const dlab_link_row *rows, size_t count, uint32_t nodes, dlab_error *err)
{
    if (count > DLAB_LINK_ROWS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "table 'links' has %zu rows; at most %d", count,
                         DLAB_LINK_ROWS_MAX);
    for (size_t i = 0; i < count; i++) {
        if (check_end("from", rows[i].from, nodes, i, err)) return DLAB_ERANGE;
        if (check_end("to", rows[i].to, nodes, i, err)) return DLAB_ERANGE;
    }
    return DLAB_OK;
}

int dlab_network_check(const dlab_network *p, uint32_t nodes, const dlab_pool *pool, dlab_error *err)
{
    if (p->links.count == 0 || p->links.table >= pool->count) return DLAB_OK;
    return check_rows(dlab_link_rows(p, pool), p->links.count, nodes, err);
}

/* Precompute the flags and thresholds that let messages on these links take the fast path. */
static void classify(dlab_link_law *link_kind)
{
    const double odds[] = { link_kind->loss, link_kind->duplicate, link_kind->reorder, link_kind->corrupt };
    link_kind->chances = false;
    link_kind->plain = !link_kind->fifo && link_kind->ns_per_byte == 0;
    for (int k = 0; k < 4; k++) {
        link_kind->chances = link_kind->chances || odds[k] > 0;
        link_kind->falls_below[k] = (uint64_t)ceil(odds[k] * 0x1p32);
    }
}

static int delay_of(dlab_link_law *link_kind, const dlab_distribution *delay, dlab_ctx *ctx)
{
    if (dlab_sampler_init(&link_kind->delay, delay, ctx->pool, 0, &ctx->arena, &ctx->err))
        return ctx->err.code;
    dlab_rng none = { { 0 } };
    if (link_kind->delay.kind == DLAB_DIST_CONSTANT)
        link_kind->constant = dlab_sample_ns(&link_kind->delay, &none);
    return DLAB_OK;
}

static int link_kind_of(dlab_link_law *link_kind, const dlab_link_row *row, dlab_ctx *ctx)
{
    if (delay_of(link_kind, &row->delay, ctx)) return ctx->err.code;
    link_kind->loss = row->loss;
    link_kind->duplicate = row->duplicate;
    link_kind->reorder = row->reorder;
    link_kind->corrupt = row->corrupt;
    link_kind->ns_per_byte = isinf(row->bandwidth) ? 0 : 1e9 / row->bandwidth;
    const double queue = row->link_queue * link_kind->ns_per_byte;
    link_kind->queue_ns = queue < (double)DLAB_TIME_MAX ? (int64_t)queue : INT64_MAX; /* also NaN */
    link_kind->fifo = row->ordering == DLAB_ORDERING_FIFO;
    classify(link_kind);
    return DLAB_OK;
}

static uint32_t node_or_all(int64_t cell) { return cell < 0 ? DLAB_NO_NODE : (uint32_t)cell; }

int dlab_net_open(dlab_net *net, const dlab_network *p, uint32_t nodes, dlab_ctx *ctx)
{
    return dlab_net_open_as(net, p, (dlab_net_nodes){ .all = nodes, .servers = nodes }, false, ctx);
}

int dlab_net_open_as(dlab_net *net, const dlab_network *p, dlab_net_nodes roles, bool sparse, dlab_ctx *ctx)
{
    const uint32_t nodes = roles.all;
    const dlab_link_row all = { .from = -1,
                                .to = -1,
                                .delay = p->delay,
                                .loss = p->loss,
                                .duplicate = p->duplicate,
                                .reorder = p->reorder,
                                .corrupt = p->corrupt,
                                .bandwidth = p->bandwidth,
                                .link_queue = p->link_queue,
                                .ordering = p->ordering };
    size_t count = 0;
    *net = (dlab_net){ .p = p, .ctx = ctx, .chooser = ctx->chooser, .nodes = nodes };
    const uint32_t nodes_max = sparse ? (uint32_t)DLAB_SPARSE_NODES_MAX : DLAB_NODES_MAX;
    if (nodes < 1 || nodes > nodes_max)
        return dlab_fail(&ctx->err, DLAB_ERANGE, "a network of %u nodes: 1 .. %u are possible", nodes,
                         nodes_max);
    const dlab_link_row *rows = dlab_table_rows(ctx, &dlab_links_table, p->links, &count);
    if (ctx->err.code || check_rows(rows, count, nodes, &ctx->err)) return ctx->err.code;
    if (dlab_net_open_links(net, sparse)) return ctx->err.code;
    net->laws = dlab_alloc(ctx, count + 1, sizeof *net->laws);
    net->law_count = net->law_capacity = (uint32_t)count + 1;
    if (net->laws == NULL || link_kind_of(&net->laws[0], &all, ctx)) return ctx->err.code;
    for (size_t k = 0; k < count; k++) {
        if (link_kind_of(&net->laws[k + 1], &rows[k], ctx)) return ctx->err.code;
        if (!dlab_is_map_row(&rows[k]) &&
            dlab_net_assign_kind(net, node_or_all(rows[k].from), node_or_all(rows[k].to), (uint32_t)k + 1))
            return ctx->err.code;
    }
    return dlab_net_open_sites(net, roles);
}

/* Append a link kind that is a copy of the kind of `like`; NULL with the error set. */
static dlab_link_law *add_link_kind(dlab_net *net, const dlab_link *like)
{
    const uint32_t n = net->law_count;
    dlab_ctx *ctx = net->ctx;
    if (DLAB_CHECK(&ctx->err, like->sent == 0)) return NULL;
    if (n == net->law_capacity) {
        dlab_link_law *more =
            dlab_rows_enlarge(net->laws, n, 2 * (size_t)n, sizeof *more, &ctx->arena, &ctx->err);
        if (more == NULL) return NULL;
        net->laws = more;
        net->law_capacity = 2 * n;
    }
    net->laws[n] = net->laws[like->law];
    net->law_count = n + 1;
    return &net->laws[n];
}

int dlab_net_set_loss(dlab_net *net, uint32_t from, uint32_t to, double loss)
{
    dlab_link *link = dlab_net_link(net, from, to);
    dlab_link_law *link_kind = add_link_kind(net, link);
    if (link_kind == NULL) return net->ctx->err.code;
    link_kind->loss = loss;
    classify(link_kind);
    link->law = net->law_count - 1;
    return DLAB_OK;
}

int dlab_net_allow_overtaking(dlab_net *net, uint32_t from, uint32_t to)
{
    dlab_link *link = dlab_net_link(net, from, to);
    dlab_link_law *link_kind = add_link_kind(net, link);
    if (link_kind == NULL) return net->ctx->err.code;
    link_kind->fifo = false;
    classify(link_kind);
    link->law = net->law_count - 1;
    return DLAB_OK;
}

/* Nodes that get the same delay one after the other, as clients do, share a law. */
int dlab_net_set_delay(dlab_net *net, uint32_t node, const dlab_distribution *delay)
{
    const dlab_link *like = dlab_net_link(net, node, node);
    if (net->delay_law == 0 || net->delay_law != net->law_count - 1 || net->delay_like != like->law ||
        memcmp(&net->delay_set, delay, sizeof *delay) != 0) {
        dlab_link_law *link_kind = add_link_kind(net, like);
        if (link_kind == NULL || delay_of(link_kind, delay, net->ctx)) return net->ctx->err.code;
        net->delay_law = net->law_count - 1;
        net->delay_like = like->law;
        memcpy(&net->delay_set, delay, sizeof *delay);
    }
    if (dlab_net_assign_kind(net, node, DLAB_NO_NODE, net->delay_law)) return net->ctx->err.code;
    return dlab_net_assign_kind(net, DLAB_NO_NODE, node, net->delay_law);
}

int dlab_net_make_local(dlab_net *net, uint32_t service)
{
    const dlab_link like = { .law = 0 };
    const dlab_link_row at_once = { .delay = { .kind = DLAB_DIST_CONSTANT },
                                    .bandwidth = INFINITY,
                                    .link_queue = INFINITY,
                                    .ordering = DLAB_ORDERING_FIFO };
    dlab_link_law *link_kind = add_link_kind(net, &like);
    if (link_kind == NULL || link_kind_of(link_kind, &at_once, net->ctx)) return net->ctx->err.code;
    if (net->sites != NULL) net->sites->local_service = service;
    if (dlab_net_assign_kind(net, service, DLAB_NO_NODE, net->law_count - 1)) return net->ctx->err.code;
    return dlab_net_assign_kind(net, DLAB_NO_NODE, service, net->law_count - 1);
}

int dlab_net_add_delay(dlab_net *net, const dlab_distribution *delay, uint32_t *number)
{
    const dlab_link like = { .law = 0 };
    dlab_link_law *link_kind = add_link_kind(net, &like);
    if (link_kind == NULL || delay_of(link_kind, delay, net->ctx)) return net->ctx->err.code;
    *number = net->law_count - 1;
    return DLAB_OK;
}

bool dlab_net_is_ideal(const dlab_net *net)
{
    const dlab_link_law *link_kind = &net->laws[0];
    return net->law_count == 1 && link_kind->loss == 0 && link_kind->corrupt == 0 &&
           link_kind->ns_per_byte == 0;
}

int dlab_net_make_ideal(dlab_net *net)
{
    const dlab_link like = { .law = 0 };
    dlab_link_law *link_kind = add_link_kind(net, &like);
    if (link_kind == NULL) return net->ctx->err.code;
    link_kind->loss = link_kind->duplicate = link_kind->reorder = link_kind->corrupt =
        link_kind->ns_per_byte = 0;
    link_kind->queue_ns = INT64_MAX;
    classify(link_kind);
    for (dlab_link *link = net->links; link < net->links + net->link_capacity; link++) {
        link->free_at = link->last_at = 0;
        link->left = 0;
        link->plain = false;
    }
    return dlab_net_assign_kind(net, DLAB_NO_NODE, DLAB_NO_NODE, net->law_count - 1);
}
