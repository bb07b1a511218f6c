/* Reads the map of sites from the table `links`. See sites.h. */
#include "engine/sim/sites.h"

#include <string.h>

#include <distlab/setup.h>

#include "engine/containers/text.h"
#include "engine/sim/faults_plan.h"

/* The number of the site with this name, or sites->count if there is none. */
static uint32_t find_site(const dlab_sites *sites, const char *name, size_t length)
{
    for (uint32_t site = 0; site < sites->count; site++) {
        const char *known = dlab_site_name(sites, site);
        if (strncmp(known, name, length) == 0 && known[length] == '\0') return site;
    }
    return sites->count;
}

/* Find the site that a cell names, and add it if it is new. */
static int add_site(dlab_sites *sites, dlab_phrase cell, uint32_t *site, dlab_error *err)
{
    const char *name = dlab_phrase_text(sites->pool, cell);
    const size_t length = strlen(name);
    *site = find_site(sites, name, length);
    if (*site < sites->count) return DLAB_OK;
    if (length >= DLAB_NAME_BYTES || strpbrk(name, ",;|=()") != NULL || strspn(name, "0123456789") == length)
        return dlab_fail(err, DLAB_EINVAL,
                         "the name of a site must have 1 to %d bytes, must not be a number, and must not "
                         "contain any of , ; | = ( ), got '%s'",
                         DLAB_NAME_BYTES - 1, name);
    for (int target = 0; dlab_fault_targets[target] != NULL; target++)
        if (target != DLAB_TARGET_NODE && strcmp(name, dlab_fault_targets[target]) == 0)
            return dlab_fail(err, DLAB_EINVAL,
                             "a site cannot be called '%s', which has its own meaning in faults", name);
    if (sites->count == DLAB_SITES_MAX)
        return dlab_fail(err, DLAB_ERANGE, "a map has at most %d sites", DLAB_SITES_MAX);
    memcpy(sites->names[sites->count++].text, name, length + 1);
    return DLAB_OK;
}

/* The mean delay of row `number` - 1 of `links`. If `number` is 0 or the row's cell is blank, return the mean
 * of the parameter `delay`. */
static double mean_delay(const dlab_sites *sites, uint32_t number)
{
    const dlab_link_row *rows = dlab_link_rows(sites->network, sites->pool);
    const bool has_delay = number > 0 && rows[number - 1].delay.kind >= 0;
    return dlab_distribution_mean(has_delay ? &rows[number - 1].delay : &sites->network->delay, sites->pool);
}

/* Enter the link between two sites, if this row of the map has one. */
static int read_link(dlab_sites *sites, const dlab_link_row *row, uint32_t number, dlab_error *err)
{
    uint32_t from, to;
    const bool has_sites = row->from_site.count > 0;
    const bool has_stray_delay = !has_sites && mean_delay(sites, number + 1) != mean_delay(sites, 0);
    if (row->from >= 0 || row->to >= 0 || has_sites != (row->to_site.count > 0) || has_stray_delay)
        return dlab_fail(err, DLAB_EINVAL, "a link of a map needs the name of a site in both from and to");
    if (!has_sites) return DLAB_OK;
    if (add_site(sites, row->from_site, &from, err) || add_site(sites, row->to_site, &to, err))
        return err->code;
    sites->row_between[from][to] = number + 1;
    return DLAB_OK;
}

/* Give each pair of sites a row in both directions. A pair with no row usually means a misspelt name. */
static int complete_links(dlab_sites *sites, dlab_error *err)
{
    for (uint32_t from = 0; from < sites->count; from++)
        for (uint32_t to = 0; to < sites->count; to++) {
            uint32_t *row = &sites->row_between[from][to];
            if (*row == 0) *row = sites->row_between[to][from];
            if (*row == 0 && from != to)
                return dlab_fail(err, DLAB_EINVAL, "table 'links' has no row between the sites '%s' and '%s'",
                                 dlab_site_name(sites, from), dlab_site_name(sites, to));
        }
    return DLAB_OK;
}

/* Fail because a list names an unknown site. The error lists the known ones. */
static int refuse_site(const dlab_sites *sites, const char *column, const char *name, size_t length,
                       dlab_error *err)
{
    char known[DLAB_ERROR_TEXT] = "";
    dlab_appender list = dlab_appender_of(known, sizeof known);
    for (uint32_t site = 0; site < sites->count; site++)
        dlab_append(&list, "%s%s", site > 0 ? ", " : "; the sites are ", dlab_site_name(sites, site));
    return dlab_fail(err, DLAB_EINVAL, "table 'links': %s has '%.*s', but no row links that site%s", column,
                     (int)length, name, known);
}

/* Read a cell such as "virginia|tokyo" into a list of *count sites, unless it is blank. */
static int read_list(const dlab_sites *sites, const char *column, dlab_phrase cell, uint8_t *list,
                     uint32_t *count, dlab_error *err)
{
    if (cell.count == 0) return DLAB_OK;
    if (*count > 0) return dlab_fail(err, DLAB_EINVAL, "table 'links' has %s in more than one row", column);
    for (const char *name = dlab_phrase_text(sites->pool, cell);; name++) {
        name += strspn(name, " ");
        size_t length = strcspn(name, "|");
        while (length > 0 && name[length - 1] == ' ') length--;
        const uint32_t site = find_site(sites, name, length);
        if (site == sites->count) return refuse_site(sites, column, name, length, err);
        if (*count == DLAB_SITE_LIST_MAX)
            return dlab_fail(err, DLAB_ERANGE, "table 'links': %s has more than %d entries", column,
                             DLAB_SITE_LIST_MAX);
        list[(*count)++] = (uint8_t)site;
        if ((name = strchr(name, '|')) == NULL) return DLAB_OK;
    }
}

/* Place the servers and the clients if the table does not list them. */
static void place_by_default(dlab_sites *sites)
{
    if (sites->period == 0) {
        sites->period = sites->count > 0 ? sites->count : 1;
        for (uint32_t site = 0; site < sites->period; site++) sites->server_sites[site] = (uint8_t)site;
    }
    sites->lists_clients = sites->groups > 0;
    if (sites->lists_clients) return;
    const size_t placed = sites->servers < sites->period ? sites->servers : sites->period;
    for (uint32_t site = 0; site < sites->count; site++)
        if (memchr(sites->server_sites, (int)site, placed) != NULL)
            sites->group_sites[sites->groups++] = (uint8_t)site;
    if (sites->groups == 0) sites->groups = 1;
}

int dlab_sites_read(dlab_sites *sites, const dlab_network *network, uint32_t servers, const dlab_pool *pool,
                    dlab_error *err)
{
    const dlab_link_row *rows = dlab_link_rows(network, pool);
    *sites =
        (dlab_sites){ .servers = servers, .first_service = UINT32_MAX, .network = network, .pool = pool };
    dlab_error row_error = { .code = DLAB_OK };
    for (uint32_t k = 0; k < network->links.count; k++)
        if (dlab_is_map_row(&rows[k]) && read_link(sites, &rows[k], k, &row_error))
            return dlab_fail(err, row_error.code, "row %u of table 'links': %s", k, row_error.text);
    if (complete_links(sites, err)) return err->code;
    for (uint32_t k = 0; k < network->links.count; k++)
        if (read_list(sites, "nodes", rows[k].node_sites, sites->server_sites, &sites->period, err) ||
            read_list(sites, "clients", rows[k].client_sites, sites->group_sites, &sites->groups, err))
            return err->code;
    if (sites->period > 0 && sites->period < servers)
        return dlab_fail(
            err, DLAB_ERANGE,
            "links places %u of the %u servers; list a site for each in the map's nodes, or leave "
            "that list out",
            sites->period, servers);
    place_by_default(sites);
    return DLAB_OK;
}

bool dlab_network_has_sites(const dlab_network *network, const dlab_pool *pool)
{
    for (uint32_t k = 0; k < network->links.count; k++)
        if (dlab_is_map_row(&dlab_link_rows(network, pool)[k])) return true;
    return false;
}

double dlab_sites_round_trip_between(const dlab_sites *sites, uint32_t site, uint32_t other)
{
    return mean_delay(sites, sites->row_between[site][other]) +
           mean_delay(sites, sites->row_between[other][site]);
}

double dlab_sites_longest_round_trip(const dlab_sites *sites)
{
    uint32_t servers_at[DLAB_SITES_MAX] = { 0 }, groups_at[DLAB_SITES_MAX] = { 0 };
    for (uint32_t server = 0; server < sites->servers; server++)
        servers_at[dlab_site_of_server(sites, server)]++;
    for (uint32_t group = 0; group < sites->groups; group++) groups_at[dlab_site_of_group(sites, group)]++;
    double longest = sites->count == 0 ? 2 * mean_delay(sites, 0) : 0;
    for (uint32_t site = 0; site < sites->count; site++)
        for (uint32_t other = 0; servers_at[site] > 0 && other < sites->count; other++) {
            const uint32_t peers = servers_at[other] + groups_at[other] - (site == other);
            if (peers > 0) longest = fmax(longest, dlab_sites_round_trip_between(sites, site, other));
        }
    const dlab_link_row *rows = dlab_link_rows(sites->network, sites->pool);
    for (uint32_t k = 0; k < sites->network->links.count; k++)
        if (!dlab_is_map_row(&rows[k])) longest = fmax(longest, 2 * mean_delay(sites, k + 1));
    return longest;
}

double dlab_network_longest_round_trip(const dlab_network *network, uint32_t servers, const dlab_pool *pool)
{
    dlab_error ignored = { .code = DLAB_OK };
    dlab_sites sites;
    if (dlab_sites_read(&sites, network, servers, pool, &ignored)) return 0;
    return fmin(dlab_sites_longest_round_trip(&sites), 1e6); /* the mean of a heavy tail may be infinite */
}
