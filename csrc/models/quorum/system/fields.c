/* Parameters of a quorum system, and whether they fit together. See system.h. */
#include <distlab/vocabulary.h>

#include "components/quorum_sets/counting.h"
#include "models/quorum/system/internal.h"

#define CAPACITY .unit = "1/s", .min = 1e-3, .max = 1e9, .low = 100, .high = 1e5, .log_scale = true
#define PRICE .min = 0, .max = 1e9, .low = 0, .high = 10
#define REPLY_TIME \
    .unit = "s", .display = "ms", .min = 0, .max = 1e6, .low = 1e-3, .high = 1, .log_scale = true

const char *const dlab_quorum_letters[] = { "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k",
                                            "l", "m", "n", "o", "p", "q", "r", "s", "t", NULL };

static const dlab_field member_columns[] = {
    DLAB_FIELD(dlab_member_row, votes, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_QUORUM_VOTES_MAX,
               .low = 1, .high = 5, .doc = "Votes of the node, 1 by default."),
    DLAB_FIELD(dlab_member_row, zone, .dflt = -1, DLAB_OFF(-1), .min = 0, .max = DLAB_QUORUMS_NODES_MAX - 1,
               .low = 0, .high = 4, .doc = "Number of its zone; by default zones are of equal size."),
    DLAB_FIELD(dlab_member_row, node_availability, .blank = true, DLAB_SHARE, .dflt = 0.99,
               .doc = "Probability that the node is up while its zone is."),
    DLAB_FIELD(dlab_member_row, read_capacity, .blank = true, CAPACITY, .dflt = 1000,
               .doc = "Reads per second it can serve."),
    DLAB_FIELD(dlab_member_row, write_capacity, .blank = true, CAPACITY, .dflt = 1000,
               .doc = "Writes per second it can serve."),
    DLAB_FIELD(dlab_member_row, node_price, .blank = true, PRICE, .dflt = 1, .doc = "Price of the node."),
    DLAB_FIELD(dlab_member_row, reply_time, .blank = true, REPLY_TIME, .text = "exponential(10ms)",
               .doc = "Time until its reply arrives."),
    DLAB_FIELD(dlab_member_row, lie_probability, .blank = true, DLAB_SHARE, .dflt = 0,
               .doc = "Probability that the node lies."),
    DLAB_END,
};
const dlab_table dlab_members_table = {
    .name = "members",
    .doc = "Nodes a, b, c and so on, where they differ. With more nodes than rows the rows repeat.",
    .columns = member_columns,
    .row_size = sizeof(dlab_member_row),
};

static const dlab_field quorum_columns[] = {
    DLAB_FIELD(dlab_quorum_row, members, .choices = dlab_quorum_letters,
               .doc = "Nodes of this quorum, such as a|b."),
    DLAB_FIELD(dlab_quorum_row, operation, .choices = DLAB_NAMES(DLAB_QUORUM_OPERATIONS),
               .doc = "Operations for which these nodes are enough."),
    DLAB_END,
};
const dlab_table dlab_quorums_table = {
    .name = "quorums",
    .doc = "Quorums, one a row. `dl.quorums(\"a*b + c*d\")` writes them.",
    .columns = quorum_columns,
    .row_size = sizeof(dlab_quorum_row),
};

enum { USUAL_NODES = 5 };

#define VOTES .dflt = 0, DLAB_OFF(0), .min = 1, .max = DLAB_QUORUMS_VOTES_MAX, .low = 1, .high = 9
const dlab_field dlab_quorum_fields[] = {
    DLAB_FIELD(dlab_quorum_params, system, .is_assumption = true, .choices = DLAB_NAMES(DLAB_QUORUM_SYSTEMS),
               .group = "Quorums", .label = "Quorum system",
               .doc = "majority: most of the votes; grid: write a column and one node of each other column, "
                      "read one of each; tree: a path, with detours around failed nodes; hierarchical: a "
                      "majority in a majority of the zones."),
    DLAB_FIELD(
        dlab_quorum_params, nodes, .dflt = USUAL_NODES, .min = 1, .max = DLAB_QUORUMS_NODES_MAX, .low = 1,
        .high = 9,
        .doc = "Number of nodes. A grid and witnesses allow at most 20. With `quorums`, only the nodes that "
               "it names take part."),
    DLAB_FIELD(dlab_quorum_params, read_quorum, VOTES,
               .doc = "Votes that a read needs. None: more than half."),
    DLAB_FIELD(dlab_quorum_params, write_quorum, VOTES,
               .doc = "Votes that a write needs. None: more than half."),
    DLAB_FIELD(dlab_quorum_params, first_votes, .dflt = 1, .min = 0, .max = DLAB_QUORUM_VOTES_MAX, .low = 1,
               .high = 3, .label = "Votes of the first node",
               .doc = "Votes of the first node, where the others have 1."),
    DLAB_FIELD(dlab_quorum_params, witnesses, .dflt = 0, .min = 0, .max = DLAB_QUORUM_NODES_MAX - 1, .low = 0,
               .high = 3,
               .doc =
                   "Number of witnesses: nodes that vote and store version numbers, but no data. Each quorum "
                   "also needs a full replica. In a system of a, b and c, one witness is c."),
    DLAB_FIELD(
        dlab_quorum_params, rows, .dflt = 0, DLAB_OFF(0), .min = 1, .max = DLAB_QUORUM_NODES_MAX, .low = 1,
        .high = 5, .label = "Rows of the grid",
        .doc =
            "Nodes in a column of the grid. The last column may have fewer. None: the grid is as square as "
            "possible."),
    DLAB_FIELD(dlab_quorum_params, quorums, .table = &dlab_quorums_table,
               .doc = "Quorums of your own, such as `dl.quorums(\"a*b + c*d\")`, instead of `system`."),
    DLAB_FIELD(dlab_quorum_params, members, .table = &dlab_members_table,
               .doc = "What differs between nodes: votes, zone, availability, capacity, reply time."),
    DLAB_FIELD(dlab_quorum_params, node_availability, .is_assumption = true, DLAB_SHARE, .dflt = 0.99,
               .low = 0.9, .high = 0.9999, .group = "Failures",
               .doc = "Probability that a node is up while its zone is."),
    DLAB_FIELD(dlab_quorum_params, nodes_down, .dflt = 0, .min = 0, .max = DLAB_QUORUMS_NODES_MAX, .low = 0,
               .high = 4, .doc = "Number of nodes that are known to be down: 2 means a and b."),
    DLAB_FIELD(
        dlab_quorum_params, zones, .dflt = 3, .min = 1, .max = DLAB_QUORUMS_NODES_MAX, .low = 1, .high = 5,
        .doc = "Number of zones (racks, data centres), of equal size as far as possible. If zones can "
               "fail and the nodes of `quorums` have different roles, give each its zone in `members`."),
    DLAB_FIELD(dlab_quorum_params, zone_availability, DLAB_SHARE, .dflt = 1, .low = 0.99, .high = 1,
               .doc = "Probability that a zone is up. If it is down, so are all of its nodes."),
    DLAB_FIELD(dlab_quorum_params, read_fraction, DLAB_SHARE, .dflt = 0.5, .group = "Load and latency",
               .label = "Share of reads", .doc = "Share of reads among the operations."),
    DLAB_FIELD(dlab_quorum_params, read_capacity, CAPACITY, .dflt = 1000, .label = "Read capacity per node",
               .doc = "Reads per second that a node can serve if it does nothing else."),
    DLAB_FIELD(dlab_quorum_params, write_capacity, CAPACITY, .dflt = 1000, .label = "Write capacity per node",
               .doc = "Writes per second that a node can serve if it does nothing else."),
    DLAB_FIELD(dlab_quorum_params, reply_time, REPLY_TIME, .text = "exponential(10ms)",
               .doc = "Time until the reply of a node arrives. All nodes are asked at once."),
    DLAB_FIELD(dlab_quorum_params, node_price, PRICE, .dflt = 1, .group = "Cost",
               .doc = "Price of a node, in any currency."),
    DLAB_FIELD(dlab_quorum_params, witness_price, PRICE, .dflt = 0.1, .doc = "Price of a witness."),
    DLAB_END,
};

uint32_t dlab_quorum_named_nodes(const dlab_quorum_params *settings, const dlab_pool *pool)
{
    uint32_t named = 0;
    for (uint32_t i = 0; i < settings->quorums.count; i++) {
        const dlab_quorum_row *rows = pool->tables[settings->quorums.table].rows;
        named |= rows[settings->quorums.first + i].members;
    }
    return named;
}

dlab_quorum_params dlab_quorum_settings(const dlab_quorum_params *given, const dlab_pool *pool)
{
    dlab_quorum_params settings = *given;
    const uint32_t named = dlab_quorum_named_nodes(given, pool);
    if (named == 0) return settings;
    /* Too few nodes stay as they were given, so that the check refuses them. */
    const int64_t needed = 32 - __builtin_clz(named);
    if (given->nodes == USUAL_NODES || given->nodes > needed) settings.nodes = needed;
    return settings;
}

static int check_quorums(const dlab_quorum_params *settings, const dlab_pool *pool, dlab_error *err)
{
    const dlab_quorum_row *rows =
        (const dlab_quorum_row *)pool->tables[settings->quorums.table].rows + settings->quorums.first;
    bool reads = false, writes = false;
    for (uint32_t i = 0; i < settings->quorums.count; i++) {
        reads |= rows[i].operation != DLAB_QUORUM_WRITE;
        writes |= rows[i].operation != DLAB_QUORUM_READ;
        if (rows[i].members == 0)
            return dlab_fail(err, DLAB_EINVAL, "quorums: row %u has no members", (unsigned)i);
        if (rows[i].members >> settings->nodes != 0)
            return dlab_fail(err, DLAB_EINVAL,
                             "quorums: row %u has node %c, but nodes = %lld: they are called a to %c",
                             (unsigned)i, 'a' + 31 - __builtin_clz(rows[i].members),
                             (long long)settings->nodes, (char)('a' + settings->nodes - 1));
    }
    if (reads && writes) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "quorums: no row is for %s", reads ? "writes" : "reads");
}

static int32_t count_zones(const dlab_quorum_params *settings, const dlab_member_row *rows)
{
    bool has_nodes[DLAB_QUORUMS_NODES_MAX] = { false };
    int32_t zones = 0;
    for (int32_t node = 0; node < settings->nodes; node++) {
        const int64_t zone = dlab_member_zone(settings, rows, node);
        zones += !has_nodes[zone];
        has_nodes[zone] = true;
    }
    return zones;
}

/* A large system must name each node only once, so that its votes can be counted. */
static int check_large(const dlab_quorum_params *settings, const dlab_member_row *rows, dlab_error *err)
{
    const char *needs_sets = NULL;
    if (settings->system == DLAB_QUORUM_GRID) needs_sets = "system = grid";
    if (settings->witnesses > 0) needs_sets = "witnesses";
    if (settings->quorums.count > 0) needs_sets = "quorums";
    if (needs_sets != NULL)
        return dlab_fail(err, DLAB_EINVAL,
                         "with %s, the model goes through all sets of nodes, and takes at most %d nodes, not "
                         "nodes = %lld",
                         needs_sets, DLAB_QUORUM_NODES_MAX, (long long)settings->nodes);
    const int32_t zones = settings->system == DLAB_QUORUM_TREE ? count_zones(settings, rows) : 0;
    if (zones <= DLAB_MIXED_ZONES_MAX) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL, "a tree of more than %d nodes has at most %d zones, not zones = %d",
                     DLAB_QUORUM_NODES_MAX, DLAB_MIXED_ZONES_MAX, zones);
}

int dlab_quorum_check(const dlab_quorum_params *settings, const dlab_pool *pool, dlab_error *err)
{
    const dlab_member_row *rows = NULL;
    if (settings->members.count > 0)
        rows = (const dlab_member_row *)pool->tables[settings->members.table].rows + settings->members.first;
    if (dlab_quorum_is_large(settings) && check_large(settings, rows, err)) return err->code;
    if (settings->witnesses >= settings->nodes)
        return dlab_fail(err, DLAB_EINVAL, "witnesses = %lld leave no full replica among nodes = %lld",
                         (long long)settings->witnesses, (long long)settings->nodes);
    if (settings->nodes_down > settings->nodes)
        return dlab_fail(err, DLAB_EINVAL, "nodes_down = %lld is above nodes = %lld",
                         (long long)settings->nodes_down, (long long)settings->nodes);
    if (settings->quorums.count > 0) return check_quorums(settings, pool, err);
    if (settings->system != DLAB_QUORUM_MAJORITY) return DLAB_OK;
    int64_t votes = 0;
    for (int32_t node = 0; node < settings->nodes; node++) votes += dlab_member_votes(settings, rows, node);
    if (votes > DLAB_QUORUMS_VOTES_MAX)
        return dlab_fail(err, DLAB_ERANGE,
                         "members: the nodes have %lld votes, but at most %d: scale them down",
                         (long long)votes, DLAB_QUORUMS_VOTES_MAX);
    const int64_t needs[] = { settings->read_quorum, settings->write_quorum };
    for (int i = 0; i < 2; i++)
        if (needs[i] > votes)
            return dlab_fail(err, DLAB_EINVAL, "%s_quorum = %lld is above the number of votes, %lld",
                             i == 0 ? "read" : "write", (long long)needs[i], (long long)votes);
    return votes > 0 ? DLAB_OK : dlab_fail(err, DLAB_EINVAL, "no node has a vote");
}
