/* See groups.h. */
#include "models/lab/testbed/groups.h"

#include "engine/containers/text.h"
#include "engine/frame/setup_internal.h"

static uint64_t site_bit(const dlab_sites *sites, uint32_t machine)
{
    return UINT64_C(1) << dlab_site_of_server(sites, machine);
}

/* The members of a group, as a bit for each machine. Groups that begin at one machine go on at different
 * distances, so that the load of a dead machine spreads widely. A site gets a second member only once every
 * site has one. */
static uint64_t choose_members(const dlab_sites *sites, uint32_t first, uint32_t round, uint32_t size)
{
    const uint32_t machines = sites->servers;
    uint64_t members = UINT64_C(1) << first;
    uint64_t empty_sites = 0;
    for (uint32_t machine = 0; machine < machines; machine++) empty_sites |= site_bit(sites, machine);
    empty_sites &= ~site_bit(sites, first);
    for (uint32_t step = 0, count = 1; count < size; step++) {
        const uint32_t machine = (first + 1 + (round + step) % (machines - 1)) % machines;
        const bool is_member = (members >> machine & 1) != 0;
        if (is_member || (empty_sites != 0 && (empty_sites & site_bit(sites, machine)) == 0)) continue;
        members |= UINT64_C(1) << machine;
        empty_sites &= ~site_bit(sites, machine);
        count++;
    }
    return members;
}

dlab_tenancy dlab_testbed_place(const dlab_testbed_params *params, const dlab_sites *sites, uint32_t shard)
{
    const uint32_t machines = sites->servers;
    const uint32_t shards = dlab_testbed_shard_count(params);
    const uint32_t first = shards < machines ? shard * machines / shards : shard % machines;
    const uint64_t members = choose_members(sites, first, shard / machines, dlab_testbed_group_size(params));
    const uint32_t leader =
        params->leaders == DLAB_LEADERS_PACKED ? (uint32_t)__builtin_ctzll(members) : first;
    dlab_tenancy group = { .count = 0 };
    memset(group.replica_on, DLAB_NO_REPLICA, sizeof group.replica_on);
    for (uint32_t step = 0; step < machines; step++) {
        const uint32_t machine = (leader + step) % machines;
        if ((members >> machine & 1) == 0) continue;
        group.replica_on[machine] = (uint8_t)group.count;
        group.machine_of[group.count++] = (uint8_t)machine;
    }
    return group;
}

static dlab_ref *table_of(dlab_setup *store, const dlab_field *field)
{
    return (dlab_ref *)(void *)(store->row + field->offset);
}

/* Point a parameter to a copy of its table, and return the copy. */
static void *copy_table(dlab_setup *store, const dlab_field *field, dlab_error *err)
{
    const dlab_ref old = *table_of(store, field);
    const size_t row_size = field->table->row_size;
    void *rows =
        dlab_tables_add(&store->tables, old.count, row_size, field->name, table_of(store, field), err);
    if (rows == NULL) return NULL;
    const char *old_rows = dlab_tables_pool(&store->tables).tables[old.table].rows;
    return memcpy(rows, old_rows + old.first * row_size, old.count * row_size);
}

static void keep_rows(dlab_setup *store, const dlab_field *field, uint32_t count)
{
    if (count > 0) table_of(store, field)->count = count;
    else dlab_field_set_off(field, store->row);
}

int dlab_testbed_generalise_faults(dlab_setup *store, const dlab_field *faults, uint32_t group_size,
                                   dlab_error *err)
{
    const uint32_t count = table_of(store, faults)->count;
    dlab_fault_row *rows = count > 0 ? copy_table(store, faults, err) : NULL;
    if (rows == NULL) return err->code;
    uint32_t kept = 0;
    for (uint32_t k = 0; k < count; k++) {
        dlab_fault_row row = rows[k];
        if (row.node >= 0 || row.node_name.count > 0) row.target = DLAB_TARGET_RANDOM;
        row.node = row.peer = row.members = -1;
        row.node_name = row.peer_name = row.member_names = (dlab_phrase){ .count = 0 };
        /* A group can be too small for a kind of fault, as one machine is for a partition. */
        dlab_error too_small = { .code = DLAB_OK };
        if (dlab_fault_check(&row, group_size, &too_small) == DLAB_OK) rows[kept++] = row;
    }
    keep_rows(store, faults, kept);
    return DLAB_OK;
}

static const char SINGLE_SITE[] = "here";

static const char *name_in_map(const dlab_sites *sites, uint32_t site)
{
    return sites->count > 0 ? dlab_site_name(sites, site) : SINGLE_SITE;
}

/* Write the names of sites into a cell of a row of `links`. */
static int list_sites(dlab_setup *store, dlab_phrase *cell, const dlab_sites *sites, const uint8_t *list,
                      uint32_t count, dlab_error *err)
{
    size_t size = 0;
    for (uint32_t k = 0; k < count; k++) size += strlen(name_in_map(sites, list[k])) + 1;
    dlab_ref ref;
    char *text = dlab_tables_add(&store->tables, size, 1, "links", &ref, err);
    if (text == NULL) return err->code;
    dlab_appender names = dlab_appender_of(text, size);
    for (uint32_t k = 0; k < count; k++)
        dlab_append(&names, "%s%s", k > 0 ? "|" : "", name_in_map(sites, list[k]));
    memcpy(cell, &ref, sizeof ref);
    return DLAB_OK;
}

/* Turn a machine in a cell into its replica. False if the group has none there. */
static bool localise_machine(int64_t *cell, const dlab_tenancy *group)
{
    if (*cell < 0) return true;
    *cell = group->replica_on[*cell];
    return *cell != DLAB_NO_REPLICA;
}

/* Put a row in front of `links` that makes it a map with one site. */
static int add_single_site(dlab_setup *store, const dlab_field *links, dlab_error *err)
{
    const dlab_ref old = *table_of(store, links);
    dlab_link_row *rows = dlab_tables_add(&store->tables, old.count + 1, sizeof *rows, links->name,
                                          table_of(store, links), err);
    if (rows == NULL) return err->code;
    if (old.count > 0) {
        const dlab_link_row *old_rows = dlab_tables_pool(&store->tables).tables[old.table].rows;
        memcpy(rows + 1, old_rows + old.first, old.count * sizeof *rows);
    }
    for (const dlab_field *column = links->table->columns; column->name != NULL; column++) {
        const bool is_end = dlab_has_word("from_site to_site", column->name);
        if (is_end ? dlab_set_field(column, rows, SINGLE_SITE, &store->tables, err)
                   : dlab_field_set_blank(column, rows, err))
            break;
    }
    return err->code;
}

int dlab_testbed_localise_links(dlab_setup *store, const dlab_field *links, const dlab_sites *sites,
                                const dlab_tenancy *group, dlab_error *err)
{
    const bool serves_machines = group->role == DLAB_TENANT_STORE;
    if (serves_machines && sites->count == 0 && add_single_site(store, links, err)) return err->code;
    const uint32_t count = table_of(store, links)->count;
    dlab_link_row *rows = count > 0 ? copy_table(store, links, err) : NULL;
    if (rows == NULL) return err->code;
    uint32_t kept = 0;
    dlab_link_row *map_row = NULL;
    for (uint32_t k = 0; k < count; k++) {
        dlab_link_row row = rows[k];
        const bool only_lists = dlab_is_map_row(&row) && row.from_site.count == 0;
        if (only_lists || !localise_machine(&row.from, group) || !localise_machine(&row.to, group)) continue;
        row.node_sites = row.client_sites = (dlab_phrase){ .count = 0 };
        if (row.from_site.count > 0) map_row = &rows[kept];
        rows[kept++] = row;
    }
    keep_rows(store, links, kept);
    if (map_row == NULL) return DLAB_OK;

    /* Every group serves the clients of all sites, also of those where it has no machine. */
    uint8_t server_sites[DLAB_FLEET_MACHINES_MAX];
    for (uint32_t replica = 0; replica < group->count; replica++)
        server_sites[replica] = (uint8_t)dlab_site_of_server(sites, group->machine_of[replica]);
    if (list_sites(store, &map_row->node_sites, sites, server_sites, group->count, err)) return err->code;
    if (!serves_machines)
        return list_sites(store, &map_row->client_sites, sites, sites->group_sites, sites->groups, err);
    for (uint32_t machine = 0; machine < sites->servers; machine++)
        server_sites[machine] = (uint8_t)dlab_site_of_server(sites, machine);
    return list_sites(store, &map_row->client_sites, sites, server_sites, sites->servers, err);
}
