/* See network_links.h. A link's random streams depend only on its two nodes, so results do not depend on when
 * or where the link is created.
 *
 * A law is a set of link properties, such as delay, loss and bandwidth. Laws are numbered in the order in
 * which they are given, and a later one replaces an earlier one. So a new link takes the law with the
 * highest number among those given to all links, to its sender, to its receiver and to their sites. */
#include "engine/sim/network_links.h"

#include "engine/base/assertion.h"
#include "engine/containers/index.h"
#include "engine/containers/rows.h"
#include "engine/sim/faults_plan.h"
#include "engine/sim/network_sites.h"
#include "engine/sim/tenants.h"

/* Pair k has the links 2k, from its lower node to its higher one, and 2k + 1, back. Pair 0 belongs to no
 * nodes: it ends the lists, and stands in for a pair that could not be allocated. */
typedef struct pair {
    uint32_t nodes;   /* lower << 16 | higher */
    uint32_t next[2]; /* the next pair in the lower node's list, and in the higher node's */
} pair;

typedef struct pair_slot {
    uint32_t nodes, pair;
} pair_slot;

typedef struct node_links {
    uint32_t first_pair;
    pair_slot latest; /* cache: the pair last looked up that has this node as its higher one */
    uint32_t kind_from, kind_to;
} node_links;

/* A fault of links that is under way. */
typedef struct listed_fault {
    const dlab_blow *blow;
    double factor;
    uint32_t victim; /* an end of each link that it affects; DLAB_NO_NODE: there is no such node */
} listed_fault;

struct dlab_link_pairs {
    dlab_net *net;
    pair *pairs;
    pair_slot *slots; /* hash index with 2 * capacity slots */
    node_links *nodes;
    uint32_t count, capacity;
    uint32_t law;         /* the latest law that was given to all links */
    listed_fault *faults; /* in the order of the addresses of their blows */
    size_t fault_count, fault_capacity;
};

enum { PAIRS_FIRST = 16 };

#define IS_USED(slot) ((slot)->pair != 0)
#define HAS_NODES(owner, slot, key) ((slot)->nodes == (key))
#define HASH_OF(owner, slot) dlab_hash_mix((slot)->nodes)
DLAB_DEFINE_INDEX(pair_index, pair_slot, const void *, uint32_t, IS_USED, HAS_NODES, HASH_OF);

/* Double an array that has an element for each link, if it exists. On failure the result is the old
 * array, with the error set. */
static void *double_link_array(const dlab_net *net, void *array, size_t size)
{
    const size_t count = net->link_capacity;
    if (array == NULL) return NULL;
    void *larger = dlab_rows_enlarge(array, count, 2 * count, size, &net->ctx->arena, &net->ctx->err);
    return larger != NULL ? larger : array;
}

/* Double the capacity for pairs, with all arrays that have an element for each link. */
static int grow_pairs(struct dlab_link_pairs *table)
{
    dlab_net *net = table->net;
    dlab_ctx *ctx = net->ctx;
    const size_t capacity = 2 * (size_t)table->capacity;
    net->links = double_link_array(net, net->links, sizeof *net->links);
    net->chances = double_link_array(net, net->chances, sizeof *net->chances);
    net->troubles = double_link_array(net, net->troubles, sizeof *net->troubles);
    pair *larger_pairs =
        dlab_rows_enlarge(table->pairs, table->count, capacity, sizeof *larger_pairs, &ctx->arena, &ctx->err);
    if (larger_pairs != NULL) table->pairs = larger_pairs;
    pair_slot *slots = dlab_alloc(ctx, 2 * capacity, sizeof *slots);
    if (ctx->err.code) return ctx->err.code;
    pair_index_rehash(NULL, table->slots, capacity, slots, 2 * capacity);
    net->link_capacity = 2 * capacity;
    table->slots = slots;
    table->capacity = (uint32_t)capacity;
    return DLAB_OK;
}

/* Does the fault affect this link? It never affects those of clients and services. */
static bool affects(const dlab_blow *fault, uint32_t from, uint32_t to)
{
    return from < fault->nodes && to < fault->nodes && dlab_fault_affects(fault, from, to);
}

static inline bool listed_affects(const listed_fault *fault, uint32_t from, uint32_t to)
{
    const bool is_near = fault->victim == DLAB_NO_NODE || fault->victim == from || fault->victim == to;
    return is_near && affects(fault->blow, from, to);
}

/* Does the fault slow links or lose a share of their messages? The others block links. */
static bool has_factor(const dlab_blow *fault)
{
    return fault->kind == DLAB_FAULT_SLOW_LINK || fault->kind == DLAB_FAULT_DEGRADE;
}

double dlab_net_fault_factor(const dlab_net *net, int32_t kind, uint32_t from, uint32_t to)
{
    double product = 1;
    for (size_t k = 0; k < net->pairs->fault_count; k++) {
        const listed_fault *fault = &net->pairs->faults[k];
        if (listed_affects(fault, from, to) && fault->blow->kind == kind) product *= fault->factor;
    }
    return product;
}

/* Give a new link the effects of the faults under way. */
static void apply_faults(const struct dlab_link_pairs *table, uint32_t from, uint32_t to, dlab_link *link)
{
    dlab_net *net = table->net;
    bool is_troubled = false;
    for (const listed_fault *fault = table->faults; fault < table->faults + table->fault_count; fault++) {
        if (!listed_affects(fault, from, to)) continue;
        if (has_factor(fault->blow)) is_troubled = true;
        else if (fault->blow->kind == DLAB_FAULT_CLOG) link->clogged++;
        else link->cut++;
    }
    if (!is_troubled || net->troubles == NULL) return;
    const double slow = dlab_net_fault_factor(net, DLAB_FAULT_SLOW_LINK, from, to);
    net->troubles[link - net->links] =
        (dlab_link_trouble){ .slow = slow == 1 ? 0 : slow,
                             .loss = 1 - dlab_net_fault_factor(net, DLAB_FAULT_DEGRADE, from, to) };
}

/* Give a new link the properties (law) and the faults that it would have if it had existed from the start. */
static void open_link(const struct dlab_link_pairs *table, uint32_t from, uint32_t to, dlab_link *link)
{
    const uint32_t of_sender = table->nodes[from].kind_from, of_receiver = table->nodes[to].kind_to,
                   of_nodes = of_sender > of_receiver ? of_sender : of_receiver;
    link->law = of_nodes > table->law ? of_nodes : table->law;
    if (table->net->sites != NULL) dlab_sites_apply(table->net->sites, from, to, link);
    if (table->fault_count > 0) apply_faults(table, from, to, link);
    table->net->blocks += (uint64_t)link->cut + link->clogged;
}

/* Add the pair with these packed node numbers, and return its number; 0 with the error set. */
static __attribute__((noinline)) uint32_t add_pair(struct dlab_link_pairs *table, uint32_t nodes)
{
    const uint32_t lower = nodes >> 16, higher = nodes & UINT16_MAX;
    if (table->count == table->capacity && grow_pairs(table)) return 0;
    const uint32_t number = table->count++;
    DLAB_ASSERT(number > 0 && number < table->capacity);
    *pair_index_vacancy(table->slots, 2 * (size_t)table->capacity, dlab_hash_mix(nodes)) =
        (pair_slot){ nodes, number };
    /* Put the pair at the front of the lists of both its nodes. */
    table->pairs[number] =
        (pair){ nodes, { table->nodes[lower].first_pair, table->nodes[higher].first_pair } };
    table->nodes[lower].first_pair = table->nodes[higher].first_pair = number;
    open_link(table, lower, higher, &table->net->links[2 * (size_t)number]);
    open_link(table, higher, lower, &table->net->links[2 * (size_t)number + 1]);
    return number;
}

/* Find or add a pair, and cache it at its higher node. `back` selects the link from the higher node. */
static __attribute__((noinline)) dlab_link *find_or_add_link(struct dlab_link_pairs *table, uint32_t nodes,
                                                             bool back)
{
    uint32_t number =
        pair_index_find(NULL, table->slots, 2 * (size_t)table->capacity, dlab_hash_mix(nodes), nodes)->pair;
    if (number == 0) number = add_pair(table, nodes);
    table->nodes[nodes & UINT16_MAX].latest = (pair_slot){ nodes, number };
    return &table->net->links[2 * (size_t)number + back];
}

/* The cache of the higher node usually hits: clients have the higher numbers, and mostly talk to the same
 * server as before. */
dlab_link *dlab_net_paired_link(struct dlab_link_pairs *table, uint32_t from, uint32_t to)
{
    const uint32_t higher = from < to ? to : from, nodes = (from + to - higher) << 16 | higher;
    const pair_slot latest = table->nodes[higher].latest;
    if (latest.nodes != nodes || latest.pair == 0) return find_or_add_link(table, nodes, from > to);
    return &table->net->links[2 * (size_t)latest.pair + (from > to)];
}

int dlab_net_open_links(dlab_net *net, bool sparse)
{
    /* A run can have a thousand networks on shared machines, so these save memory much earlier. */
    enum { SPARSE_ABOVE = 256, SHARED_SPARSE_ABOVE = 8 };
    dlab_ctx *ctx = net->ctx;
    const dlab_tenancy *tenancy = ctx->port != NULL ? ctx->port->tenancy : NULL;
    const bool is_shared = tenancy != NULL && tenancy->fleet->is_shared;
    const uint32_t sparse_above = is_shared ? SHARED_SPARSE_ABOVE : SPARSE_ABOVE;
    const bool small = net->nodes <= (sparse ? sparse_above : DLAB_LINK_TABLE_NODES_MAX);
    net->link_capacity = small ? (size_t)net->nodes * net->nodes : 2 * PAIRS_FIRST;
    net->links = dlab_alloc(ctx, net->link_capacity, sizeof *net->links);
    if (small || (net->pairs = dlab_alloc(ctx, 1, sizeof *net->pairs)) == NULL) return ctx->err.code;
    *net->pairs = (struct dlab_link_pairs){ .net = net, .count = 1, .capacity = PAIRS_FIRST };
    net->pairs->pairs = dlab_alloc(ctx, PAIRS_FIRST, sizeof(pair));
    net->pairs->slots = dlab_alloc(ctx, 2 * PAIRS_FIRST, sizeof(pair_slot));
    net->pairs->nodes = dlab_alloc(ctx, net->nodes, sizeof(node_links));
    return ctx->err.code;
}

bool dlab_net_next_peer(const dlab_net *net, uint32_t node, uint32_t *cursor, uint32_t *peer)
{
    const struct dlab_link_pairs *table = net->pairs;
    if (table == NULL) {
        *peer = (*cursor)++;
        return *peer < net->nodes;
    }
    /* The cursor is the pair that was visited last. Follow the list that belongs to `node`. */
    const pair *last = &table->pairs[*cursor];
    *cursor = *cursor == 0 ? table->nodes[node].first_pair : last->next[last->nodes >> 16 != node];
    const uint32_t nodes = table->pairs[*cursor].nodes;
    *peer = nodes >> 16 == node ? nodes & UINT16_MAX : nodes >> 16;
    return *cursor != 0;
}

int dlab_net_list_fault(dlab_net *net, const dlab_blow *fault, double factor, int change)
{
    struct dlab_link_pairs *table = net->pairs;
    dlab_ctx *ctx = net->ctx;
    size_t place = 0;
    while (place < table->fault_count && table->faults[place].blow < fault) place++;
    /* A block counts even if none of its links exists yet: the network is not whole. */
    if (!has_factor(fault)) net->blocks += (uint64_t)change;
    else if (net->troubles == NULL)
        net->troubles = dlab_alloc(ctx, net->link_capacity, sizeof *net->troubles);
    if (change < 0) {
        if (DLAB_CHECK(&ctx->err, place < table->fault_count && table->faults[place].blow == fault))
            return ctx->err.code;
        for (table->fault_count--; place < table->fault_count; place++)
            table->faults[place] = table->faults[place + 1];
        return ctx->err.code;
    }
    if (table->fault_count == table->fault_capacity) {
        const size_t capacity = 2 * table->fault_capacity + 8;
        listed_fault *larger = dlab_alloc(ctx, capacity, sizeof *larger);
        if (larger == NULL) return ctx->err.code;
        for (size_t k = 0; k < table->fault_count; k++) larger[k] = table->faults[k];
        table->faults = larger;
        table->fault_capacity = capacity;
    }
    for (size_t k = table->fault_count++; k > place; k--) table->faults[k] = table->faults[k - 1];
    table->faults[place] =
        (listed_fault){ fault, factor, dlab_fault_is_local(fault) ? fault->victim : DLAB_NO_NODE };
    return ctx->err.code;
}

/* Cut or restore those of the two links between two nodes that the fault affects. */
static void cut_pair(dlab_net *net, const dlab_blow *cut, uint32_t node, uint32_t peer, int change)
{
    if (affects(cut, node, peer)) dlab_net_cut(net, node, peer, change);
    if (affects(cut, peer, node)) dlab_net_cut(net, peer, node, change);
}

int dlab_net_cut_existing(dlab_net *net, const dlab_blow *cut, int change)
{
    struct dlab_link_pairs *table = net->pairs;
    uint32_t visited = 0;
    if (dlab_fault_is_local(cut)) {
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(net, cut->victim, &cursor, &peer); visited++)
            cut_pair(net, cut, cut->victim, peer, change);
    } else {
        for (visited = 1; visited < table->count; visited++) {
            const uint32_t nodes = table->pairs[visited].nodes;
            cut_pair(net, cut, nodes >> 16, nodes & UINT16_MAX, change);
        }
    }
    return net->ctx->err.code ? net->ctx->err.code : dlab_step(net->ctx, 1 + visited / 32);
}

int dlab_net_assign_kind(dlab_net *net, uint32_t from, uint32_t to, uint32_t law)
{
    struct dlab_link_pairs *table = net->pairs;
    const bool inwards = from == DLAB_NO_NODE;
    size_t changed = 0;
    if (from != DLAB_NO_NODE && to != DLAB_NO_NODE) {
        dlab_net_link(net, from, to)->law = law;
    } else if (from == to) { /* both are DLAB_NO_NODE: all links */
        for (; changed < net->link_capacity; changed++) net->links[changed].law = law;
        if (table != NULL) table->law = law;
    } else {
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(net, inwards ? to : from, &cursor, &peer);
             changed++)
            dlab_net_link(net, inwards ? peer : from, inwards ? to : peer)->law = law;
        if (table != NULL) *(inwards ? &table->nodes[to].kind_to : &table->nodes[from].kind_from) = law;
    }
    return net->ctx->err.code ? net->ctx->err.code : dlab_step(net->ctx, 1 + changed / 256);
}
