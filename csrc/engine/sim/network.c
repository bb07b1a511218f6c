/* The network's parameters, and the link kinds (delay, loss, bandwidth and so on) that follow from them. See
 * network.h. */
#include <math.h>
#include <string.h>

#include <distlab/network.h>

#include "engine/sim/reach.h"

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
               .doc = "Sending node; blank: any."),
    DLAB_FIELD(dlab_link_row, to, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_NODES_MAX - 1,
               .doc = "Receiving node; blank: any."),
    DLAB_FIELD(dlab_link_row, delay, DELAY, .doc = "One-way delay on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, loss, CHANCE, .dflt = NAN, .doc = "Loss on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, duplicate, CHANCE, .dflt = NAN,
               .doc = "Duplication on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, reorder, CHANCE, .dflt = NAN,
               .doc = "Reordering on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, corrupt, CHANCE, .dflt = NAN,
               .doc = "Corruption on these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, bandwidth, BANDWIDTH, .dflt = NAN,
               .doc = "Bandwidth of each of these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, link_queue, QUEUE, .dflt = NAN,
               .doc = "Queue of each of these links; blank: the parameter."),
    DLAB_FIELD(dlab_link_row, ordering, .choices = orderings, .dflt = -1,
               .doc = "Ordering on these links; blank: the parameter."),
    DLAB_END,
};

const dlab_table dlab_links_table = {
    .name = "links",
    .doc = "Directed links that differ; of several rows that fit a link the last counts.",
    .columns = link_columns,
    .row_size = sizeof(dlab_link_row),
};

#define TROUBLES                                                                                            \
    DLAB_FIELD(dlab_network, loss, CHANCE, .doc = "Probability that a message is lost."),                   \
        DLAB_FIELD(dlab_network, duplicate, CHANCE,                                                         \
                   .doc = "Probability that a message arrives twice, the copy after a delay of its own."),  \
        DLAB_FIELD(dlab_network, reorder, CHANCE,                                                           \
                   .doc =                                                                                   \
                       "Probability that a message takes a second delay, so that later ones overtake it."), \
        DLAB_FIELD(dlab_network, corrupt, CHANCE,                                                           \
                   .doc = "Probability that bits of a message flip on the way."),                           \
        DLAB_FIELD(dlab_network, checksum, .dflt = 1, .when = "corrupt",                                    \
                   .doc = "Corrupted messages are noticed and dropped; without, they arrive as they are."), \
        DLAB_FIELD(dlab_network, bandwidth, BANDWIDTH, .dflt = INFINITY,                                    \
                   .doc = "Bandwidth of each directed link; messages wait for the wire. None: no limit."),  \
        DLAB_FIELD(                                                                                         \
            dlab_network, link_queue, QUEUE, .dflt = INFINITY, .when = "bandwidth",                         \
            .doc = "A message that finds more bytes than this ahead of it at the wire is lost. None: no "   \
                   "limit."),
#define LINKS                                                   \
    DLAB_FIELD(dlab_network, links, .table = &dlab_links_table, \
               .doc = "Links that differ: rows of from, to and what is different; see dl.topology."),
const dlab_field dlab_network_fields[] = {
    DLAB_FIELD(dlab_network, delay, DELAY, .text = "lognormal(mean=0.5ms, scv=0.1)", .group = "Network",
               .doc = "One-way delay of a message; the default makes a round trip of 1 ms."),
    TROUBLES DLAB_FIELD(dlab_network, ordering, .choices = orderings,
                        .doc =
                            "fifo: never delivered before one sent earlier on the same link, as over TCP."),
    LINKS DLAB_END,
};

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
    const dlab_link_row *rows = pool->tables[p->links.table].rows;
    return check_rows(rows + p->links.first, p->links.count, nodes, err);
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

/* Give the links that match row k the link kind of that row. */
static int assign_link_kind(dlab_net *net, const dlab_link_row *row, uint32_t k)
{
    const uint32_t n = net->nodes;
    const uint32_t from = row->from < 0 ? 0 : (uint32_t)row->from, to = row->to < 0 ? 0 : (uint32_t)row->to;
    const uint32_t from_end = row->from < 0 ? n : from + 1, to_end = row->to < 0 ? n : to + 1;
    for (uint32_t i = from; i < from_end; i++) {
        if (dlab_step(net->ctx, 1 + (to_end - to) / 256)) return net->ctx->err.code;
        for (uint32_t j = to; j < to_end; j++) dlab_net_link(net, i, j)->law = k + 1;
    }
    return DLAB_OK;
}

int dlab_net_open(dlab_net *net, const dlab_network *p, uint32_t nodes, dlab_ctx *ctx)
{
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
    if (nodes < 1 || nodes > DLAB_NODES_MAX)
        return dlab_fail(&ctx->err, DLAB_ERANGE, "a network of %u nodes: 1 .. %d are possible", nodes,
                         DLAB_NODES_MAX);
    const dlab_link_row *rows = dlab_table_rows(ctx, &dlab_links_table, p->links, &count);
    if (ctx->err.code || check_rows(rows, count, nodes, &ctx->err)) return ctx->err.code;
    net->links = dlab_alloc(ctx, (size_t)nodes * nodes, sizeof *net->links);
    net->laws = dlab_alloc(ctx, count + 1, sizeof *net->laws);
    net->law_count = (uint32_t)count + 1;
    if (net->links == NULL || net->laws == NULL || link_kind_of(&net->laws[0], &all, ctx))
        return ctx->err.code;
    for (size_t k = 0; k < count; k++)
        if (link_kind_of(&net->laws[k + 1], &rows[k], ctx) || assign_link_kind(net, &rows[k], (uint32_t)k))
            return ctx->err.code;
    return DLAB_OK;
}

/* Append a link kind that is a copy of the kind of `like`; NULL with the error set. */
static dlab_link_law *add_link_kind(dlab_net *net, const dlab_link *like)
{
    const uint32_t n = net->law_count;
    dlab_link_law *link_kinds = dlab_alloc(net->ctx, (size_t)n + 1, sizeof *link_kinds);
    if (link_kinds == NULL || DLAB_CHECK(&net->ctx->err, like->sent == 0)) return NULL;
    memcpy(link_kinds, net->laws, n * sizeof *link_kinds);
    link_kinds[n] = link_kinds[like->law];
    net->laws = link_kinds;
    net->law_count = n + 1;
    return &link_kinds[n];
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

int dlab_net_set_delay(dlab_net *net, uint32_t node, const dlab_distribution *delay)
{
    dlab_link_law *link_kind = add_link_kind(net, dlab_net_link(net, node, node));
    if (link_kind == NULL || delay_of(link_kind, delay, net->ctx)) return net->ctx->err.code;
    for (uint32_t i = 0; i < net->nodes; i++)
        dlab_net_link(net, node, i)->law = dlab_net_link(net, i, node)->law = net->law_count - 1;
    return DLAB_OK;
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
    for (uint32_t from = 0; from < net->nodes; from++) {
        if (dlab_step(net->ctx, 1 + net->nodes / 256)) return net->ctx->err.code;
        for (uint32_t to = 0; to < net->nodes; to++) {
            dlab_link *link = dlab_net_link(net, from, to);
            link->law = net->law_count - 1;
            link->free_at = link->last_at = 0;
            link->left = 0;
            link->plain = false;
        }
    }
    return DLAB_OK;
}
