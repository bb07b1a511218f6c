/* Storage for the links of a network. A small network keeps all its links in a table. A large network creates
 * the two links between two nodes, one for each direction, when either link is first needed. */
#ifndef DISTLAB_SIM_NETWORK_LINKS_H
#define DISTLAB_SIM_NETWORK_LINKS_H
#include <distlab/faults.h>
#include <distlab/network.h>

/* The most nodes of a sparse network. Only the first DLAB_NODES_MAX can fail or be named in a table. */
enum { DLAB_SPARSE_NODES_MAX = 2 * DLAB_NODES_MAX };

/* The nodes of a network: first the servers, then the clients, then the services. */
typedef struct dlab_net_nodes {
    uint32_t all, servers, services;
} dlab_net_nodes;

/* Open a network like dlab_net_open, with the roles of its nodes. With `sparse`, a network counts as large
 * from 257 nodes on. */
int dlab_net_open_as(dlab_net *net, const dlab_network *params, dlab_net_nodes roles, bool sparse,
                     dlab_ctx *ctx);

/* Allocate the links, all with the law of the parameters. A law is a set of link properties, such as delay,
 * loss and bandwidth. */
int dlab_net_open_links(dlab_net *net, bool sparse);

/* Give a set of link properties (a law) to the links from one node to another; DLAB_NO_NODE means every node.
 * No link may have a law with a higher number yet. */
int dlab_net_assign_kind(dlab_net *net, uint32_t from, uint32_t to, uint32_t law);

/* Let a service stand on every machine: its messages take no time, and no cut or chance touches them. Call it
 * before the first one. */
int dlab_net_make_local(dlab_net *net, uint32_t service);

/* Let the messages of a link arrive in any order. Call it before the first one. */
int dlab_net_allow_overtaking(dlab_net *net, uint32_t from, uint32_t to);

/* Visit the nodes with which this node has links so far. *cursor begins at 0; false ends the visit. */
bool dlab_net_next_peer(const dlab_net *net, uint32_t node, uint32_t *cursor, uint32_t *peer);

/* A fault of the links of a large network begins (change = 1) or ends (-1). `factor` is its slowdown, or the
 * share of the messages that it spares. Links that are created meanwhile take its effect, so `fault` must
 * stay in place. The caller changes those that exist. */
int dlab_net_list_fault(dlab_net *net, const dlab_blow *fault, double factor, int change);

/* The product of the factors of the listed faults of this kind on a link, in the order of their addresses. */
double dlab_net_fault_factor(const dlab_net *net, int32_t kind, uint32_t from, uint32_t to);

/* Cut (change = 1) or restore (-1) the links of a large network that exist and that the fault affects. */
int dlab_net_cut_existing(dlab_net *net, const dlab_blow *cut, int change);

#endif
