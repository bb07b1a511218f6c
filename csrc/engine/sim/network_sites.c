/* See network_sites.h. */
#include "engine/sim/network_sites.h"

#include <string.h>

#include "engine/scene/scene.h"
#include "engine/sim/tenants.h"

typedef dlab_site_cuts site_cuts;

int dlab_net_open_sites(dlab_net *net, dlab_net_nodes nodes)
{
    dlab_ctx *ctx = net->ctx;
    if (!dlab_network_has_sites(net->p, ctx->pool)) return DLAB_OK;
    dlab_sites *sites = dlab_alloc(ctx, 1, sizeof *sites);
    if (sites == NULL || dlab_sites_read(sites, net->p, nodes.servers, ctx->pool, &ctx->err))
        return ctx->err.code;
    sites->first_service = nodes.all - nodes.services;
    sites->cuts = dlab_alloc(ctx, nodes.servers, sizeof *sites->cuts);
    if (sites->cuts == NULL) return ctx->err.code;
    net->sites = sites;
    for (uint32_t from = 0; from < nodes.all; from++)
        for (uint32_t cursor = 0, to; dlab_net_next_peer(net, from, &cursor, &to);)
            dlab_sites_apply(sites, from, to, dlab_net_link(net, from, to));
    return dlab_step(ctx, 1 + net->link_capacity / 64);
}

/* Is this a link between a server and a client whose site is cut off from that server? */
static bool is_client_cut(const dlab_sites *sites, uint32_t from, uint32_t to)
{
    if ((from < sites->servers) == (to < sites->servers)) return false;
    const uint32_t client = to < sites->servers ? from : to;
    if (client == sites->local_service) return false;
    const uint32_t place =
        sites->cuts_groups ? (client - sites->servers) % sites->groups : dlab_site_of_node(sites, client);
    return (client == from ? sites->cuts[to].to_server : sites->cuts[from].from_server) >> place & 1;
}

void dlab_sites_apply(const dlab_sites *sites, uint32_t from, uint32_t to, dlab_link *link)
{
    const uint32_t law = sites->row_between[dlab_site_of_node(sites, from)][dlab_site_of_node(sites, to)];
    if (from != to && law > link->law) link->law = law;
    link->cut = is_client_cut(sites, from, to);
}

/* Find the sites whose clients are cut off from this server, in each direction. That is so if the site has
 * servers and all of them are cut off from it. `with_servers` has a bit for each site that has servers. */
static site_cuts find_cuts(const dlab_net *net, uint32_t server, uint64_t with_servers)
{
    uint64_t reaching = 0, reached = 0;
    for (uint32_t other = 0; other < net->sites->servers && (reaching & reached) != with_servers; other++) {
        const uint64_t site = UINT64_C(1) << dlab_site_of_server(net->sites, other);
        if ((reaching & reached & site) != 0) continue; /* looking at a link would create it */
        if (dlab_net_link(net, other, server)->cut == 0) reaching |= site;
        if (dlab_net_link(net, server, other)->cut == 0) reached |= site;
    }
    return (site_cuts){ .to_server = with_servers & ~reaching, .from_server = with_servers & ~reached };
}

/* Cut or restore a link between a client and a server, to match the cuts of the client's site. */
static void update_client_link(dlab_net *net, uint32_t from, uint32_t to, uint64_t fault)
{
    const int change = is_client_cut(net->sites, from, to) - dlab_net_link(net, from, to)->cut;
    if (change != 0) dlab_net_cut(net, from, to, change);
    if (change > 0 && dlab_recording(net->ctx)) dlab_scene_fault_link(net->ctx->scene, fault, from, to);
}

/* Only the links that exist are visited, so clients that have never sent anything cost nothing. */
int dlab_net_cut_clients(dlab_net *net, uint64_t fault)
{
    dlab_sites *sites = net->sites;
    const dlab_tenancy *tenancy = net->tenancy;
    sites->cuts_groups = tenancy != NULL && tenancy->role == DLAB_TENANT_STORE;
    const site_cuts *of_machines = NULL;
    if (tenancy != NULL)
        of_machines = sites->cuts_groups ? tenancy->fleet->machine_cuts : tenancy->fleet->site_cuts;
    uint64_t with_servers = 0;
    for (uint32_t server = 0; server < sites->servers; server++)
        with_servers |= UINT64_C(1) << dlab_site_of_server(sites, server);
    for (uint32_t server = 0; server < sites->servers && sites->servers < net->nodes; server++) {
        const site_cuts cuts =
            tenancy != NULL ? of_machines[tenancy->machine_of[server]] : find_cuts(net, server, with_servers);
        const bool has_changed = memcmp(&cuts, &sites->cuts[server], sizeof cuts) != 0;
        uint32_t visited = sites->servers;
        sites->cuts[server] = cuts;
        for (uint32_t cursor = 0, peer; has_changed && dlab_net_next_peer(net, server, &cursor, &peer);) {
            if (peer < sites->servers) continue;
            update_client_link(net, peer, server, fault);
            update_client_link(net, server, peer, fault);
            visited++;
        }
        if (dlab_step(net->ctx, 1 + visited / 16)) break;
    }
    return net->ctx->err.code;
}

/* Return n if a table `links` without sites is a delay matrix of the nodes 0 to n - 1: its rows give delays
 * between pairs of them, and each is a sender in some row and a receiver in some row. Return 0 for any other
 * table, which only lists exceptions. */
static uint32_t count_placed_by_pairs(const dlab_net *net)
{
    const dlab_link_row *rows = dlab_link_rows(net->p, net->ctx->pool);
    bool sends[DLAB_SITE_LIST_MAX] = { false }, receives[DLAB_SITE_LIST_MAX] = { false };
    bool has_delays = false;
    int64_t last = -1;
    for (const dlab_link_row *row = rows; row < rows + net->p->links.count; row++) {
        if (row->from > last) last = row->from;
        if (row->to > last) last = row->to;
        if (row->from < 0 || row->to < 0 || last >= DLAB_SITE_LIST_MAX) return 0;
        sends[row->from] = receives[row->to] = true;
        has_delays |= row->delay.kind >= 0 && memcmp(&row->delay, &net->p->delay, sizeof row->delay) != 0;
    }
    for (int64_t node = 0; node <= last; node++)
        if (!sends[node] || !receives[node]) return 0;
    return has_delays ? (uint32_t)last + 1 : 0;
}

/* Find the first node outside the delay matrix (number `placed` or higher) that has sent a message to a node
 * inside it, over a link that still has the default properties. Returns UINT32_MAX if there is none. */
static uint32_t find_unplaced(const dlab_net *net, uint32_t placed)
{
    uint32_t first = UINT32_MAX;
    for (uint32_t node = 0; node < placed; node++)
        for (uint32_t cursor = 0, peer; dlab_net_next_peer(net, node, &cursor, &peer);) {
            const dlab_link *link = dlab_net_link(net, peer, node);
            if (peer >= placed && peer < first && link->sent > 0 && link->law == 0) first = peer;
        }
    return first;
}

void dlab_net_account_for_places(const dlab_net *net, dlab_net_nodes nodes)
{
    const uint32_t clients = nodes.all - nodes.servers - nodes.services;
    if (net->p->links.count == 0) return;
    if (net->sites != NULL) {
        if (net->sites->lists_clients)
            dlab_asked(
                net->ctx, "links", 0, clients >= net->sites->groups,
                "links has more places for clients (%u) than there are clients (%u), so some stay empty",
                net->sites->groups, clients);
        return;
    }
    const uint32_t placed = count_placed_by_pairs(net);
    const uint32_t unplaced = find_unplaced(net, placed);
    if (unplaced >= nodes.servers + clients) return;
    if (unplaced < nodes.servers)
        dlab_happened(net->ctx, "links:setting", 1,
                      "links places only %u of the %u servers, so the others reach every site with the "
                      "parameter delay; give each a site with dl.topology(nodes=...)",
                      placed, nodes.servers);
    else
        dlab_happened(net->ctx, "links:setting", 1,
                      "links does not place all clients, so they reach every site with the parameter delay; "
                      "give them sites with dl.topology(clients=...)");
}
