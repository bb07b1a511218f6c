/* Sites: the places of a map, and which servers and clients stand at them. A map is part of the table
 * `links`:
 *
 *     from=virginia, to=tokyo, delay=75ms; nodes=virginia|virginia|tokyo, clients=tokyo
 *
 * A row between two sites also holds for the way back, unless that has a row of its own. Sites are numbered
 * in the order in which rows first name them. Without `nodes`, server i stands at site i % count. Each entry
 * of `clients` is a group of clients; without it, there is a group at each site that has a server. Client k,
 * counted after the servers, belongs to group k % groups. */
#ifndef DISTLAB_SIM_SITES_H
#define DISTLAB_SIM_SITES_H
#include <distlab/network.h>

enum { DLAB_SITES_MAX = 64, DLAB_SITE_LIST_MAX = 1024 };

/* The sites whose clients are cut off from one server, as bits. */
typedef struct dlab_site_cuts {
    uint64_t to_server, from_server;
} dlab_site_cuts;

typedef struct dlab_sites {
    uint32_t count;  /* 0: there is no map, and everything stands at site 0, which has no name */
    uint32_t groups; /* of clients; 1 without a map */
    uint32_t servers;
    uint32_t period;    /* server i stands at server_sites[i % period] */
    bool lists_clients; /* the table has `clients` */
    dlab_name names[DLAB_SITES_MAX];
    uint8_t server_sites[DLAB_SITE_LIST_MAX], group_sites[DLAB_SITE_LIST_MAX];
    uint32_t row_between[DLAB_SITES_MAX][DLAB_SITES_MAX]; /* [from][to]: the row of `links` plus 1; 0: none */
    const dlab_network *network;
    const dlab_pool *pool;

    /* Set by an open network. */
    uint32_t first_service; /* nodes from here on are no clients, and stand with server 0 */
    uint32_t local_service; /* see dlab_net_make_local; 0: there is none */
    bool cuts_groups;       /* the bits in `cuts` stand for groups of clients, and not for sites */
    dlab_site_cuts *cuts;   /* for each server */
} dlab_sites;

/* The rows of `links`; NULL if there are none. */
static inline const dlab_link_row *dlab_link_rows(const dlab_network *network, const dlab_pool *pool)
{
    if (network->links.count == 0) return NULL;
    return (const dlab_link_row *)pool->tables[network->links.table].rows + network->links.first;
}

/* Is this row about sites, and not about numbered nodes? */
static inline bool dlab_is_map_row(const dlab_link_row *row)
{
    return (row->from_site.count | row->to_site.count | row->node_sites.count | row->client_sites.count) != 0;
}

/* Does `links` have such a row? */
bool dlab_network_has_sites(const dlab_network *network, const dlab_pool *pool);

/* Read and check the map of a network, if it has one. This allocates nothing, so check() and fit() can call
 * it. Only `delay` and `links` are read. The network and the pool must outlive `sites`. An open network has
 * the result in net->sites, which is NULL without a map. */
int dlab_sites_read(dlab_sites *sites, const dlab_network *network, uint32_t servers, const dlab_pool *pool,
                    dlab_error *err);

/* The number of client groups; `sites` may be NULL. */
static inline uint32_t dlab_sites_groups(const dlab_sites *sites)
{
    return sites != NULL ? sites->groups : 1;
}

static inline uint32_t dlab_site_of_server(const dlab_sites *sites, uint32_t server)
{
    return sites->server_sites[server % sites->period];
}

static inline uint32_t dlab_site_of_group(const dlab_sites *sites, uint32_t group)
{
    return sites->group_sites[group];
}

/* The site of a server or a client, by its number in the network. */
static inline uint32_t dlab_site_of_node(const dlab_sites *sites, uint32_t node)
{
    if (node < sites->servers) return dlab_site_of_server(sites, node);
    if (node >= sites->first_service) return dlab_site_of_server(sites, 0);
    return dlab_site_of_group(sites, (node - sites->servers) % sites->groups);
}

static inline const char *dlab_site_name(const dlab_sites *sites, uint32_t site)
{
    return sites->names[site].text;
}

/* The mean round trip in s between two sites, or within one. Rows for numbered nodes do not count. */
double dlab_sites_round_trip_between(const dlab_sites *sites, uint32_t site, uint32_t other);

/* The mean round trip in s between a group of clients and a server. */
static inline double dlab_sites_round_trip(const dlab_sites *sites, uint32_t group, uint32_t server)
{
    return dlab_sites_round_trip_between(sites, dlab_site_of_group(sites, group),
                                         dlab_site_of_server(sites, server));
}

/* The longest mean round trip in s between a server and any other node. A row for numbered nodes counts with
 * twice its delay. */
double dlab_sites_longest_round_trip(const dlab_sites *sites);

/* The same for a network whose map has not been read. It is finite, and 0 if the map is invalid. */
double dlab_network_longest_round_trip(const dlab_network *network, uint32_t servers, const dlab_pool *pool);

#endif
