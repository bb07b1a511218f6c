/* The plan of faults without the world: the table, the rules of its rows, and which links a fault affects.
 *
 * Shapes of partitions as in Alquraan et al., "An Analysis of Network-Partitioning Failures in Cloud Systems"
 * (OSDI 2018): complete, partial, simplex; bridge and ring of majorities as Jepsen's nemeses. */
#include <math.h>

#include <distlab/disk.h>

#include "engine/sim/faults_plan.h"

#include "engine/frame/load_changes.h"
#include "engine/sim/store_fields.h"

const char *const dlab_fault_names[] = {
#define X(code, name) name,
    DLAB_FAULTS(X)
#undef X
        NULL
};
const char *const dlab_fault_targets[] = {
#define X(code, name) name,
    DLAB_TARGETS(X)
#undef X
        NULL
};
static const char *const keeps[] = {
#define X(code, name) name,
    DLAB_KEEPS(X)
#undef X
        NULL
};

#define BLANK .dflt = -1, DLAB_OFF(-1)
static const dlab_field columns[] = {
    DLAB_FIELD(dlab_fault_row, time, .unit = "s", BLANK, .min = 0, .max = 1e9, .alias = "at",
               .label = "Start of the fault",
               .doc = "When the (first) fault begins; blank: drawn with rate."),
    DLAB_FIELD(dlab_fault_row, rate, .unit = "1/s", BLANK, .min = 1e-12, .max = 1e6, .label = "Fault rate",
               .doc = "Faults per second of the time without it; blank: one fault, at time."),
    DLAB_FIELD(dlab_fault_row, kind, .choices = dlab_fault_names, .dflt = -1, .label = "Kind of fault",
               .doc = "What goes wrong."),
    DLAB_FIELD(dlab_fault_row, target, .choices = dlab_fault_targets, .alias = "node",
               .label = "Target of the fault",
               .doc = "Whom: the node of the row, one drawn for each fault, each node by a process of its "
                      "own, whoever leads at that moment, or one that is up and does not lead."),
    DLAB_FIELD(dlab_fault_row, node, BLANK, .min = 0, .max = DLAB_NODES_MAX - 1,
               .doc = "The node; blank: the target says."),
    DLAB_FIELD(dlab_fault_row, peer, BLANK, .min = 0, .max = DLAB_NODES_MAX - 1,
               .doc = "The other end of a link; blank: all others (partial: one drawn)."),
    DLAB_FIELD(dlab_fault_row, members, BLANK, .min = 1, .max = 0x1p62 - 512, .label = "Bit mask of one side",
               .doc = "One side of a partition or bridge: bit i is node i; blank: a random minority (bridge: "
                      "half of the others)."),
    DLAB_FIELD(dlab_fault_row, duration, .unit = "s", .optional = true, .min = 0, .max = 1e9,
               .alias = "lasts", .label = "Length of the fault",
               .doc = "How long it lasts; blank: until the run ends."),
    DLAB_FIELD(dlab_fault_row, amount, .dflt = INFINITY, DLAB_OFF(INFINITY), .min = -1e9, .max = 1e9,
               .label = "Size of the fault",
               .doc = "How much: a factor (slow, slow_link, disk_slow, load), a share (degrade, gray), "
                      "seconds (flapping, clock_jump), ppm (clock_drift) or sectors (disk_rot)."),
    DLAB_FIELD(dlab_fault_row, message, BLANK, .min = 0, .max = UINT16_MAX, .label = "Kind of message lost",
               .doc = "Kind of message that a gray node loses; blank: all kinds."),
    DLAB_FIELD(dlab_fault_row, disk, .choices = keeps, .label = "Disk state after a crash",
               .doc =
                   "What a crash leaves: exactly what was synced, nothing, also a random part of the rest, "
                   "or everything written."),
    DLAB_FIELD(dlab_fault_row, node_name, .optional = true, .alias = "node",
               .doc = "The node by its name, such as that of a service; db.2 is the third replica of db."),
    DLAB_FIELD(dlab_fault_row, peer_name, .optional = true, .alias = "peer",
               .doc = "The peer by its name, or leader or follower."),
    DLAB_FIELD(dlab_fault_row, member_names, .optional = true, .alias = "members",
               .doc = "The members by names, numbers or roles, such as leader|follower."),
    DLAB_FIELD(dlab_fault_row, by_hand, .dflt = 0, .label = "Added by hand",
               .doc = "Added to a run afterwards, as by a click in its scene: all other faults keep their "
                      "random times and victims."),
    DLAB_END,
};
#undef BLANK

const dlab_table dlab_faults_table = {
    .name = "faults",
    .doc = "What goes wrong, when, to whom and for how long.",
    .columns = columns,
    .row_size = sizeof(dlab_fault_row),
};

/* The columns that a kind of fault uses, and its limits. */
typedef struct rule {
    bool victim, peer, members;
    uint32_t nodes; /* the smallest number of nodes */
    double least, most;
    const char *amount; /* what the amount means; NULL if the kind has none */
} rule;

#define FACTOR .least = 1e-6, .most = 1e6, .amount = "a factor"
#define SHARE .least = 0, .most = 1, .amount = "a share"
static const rule rules[] = {
    [DLAB_FAULT_CRASH] = { .victim = true },
    [DLAB_FAULT_PAUSE] = { .victim = true },
    [DLAB_FAULT_SLOW] = { .victim = true, FACTOR },
    [DLAB_FAULT_PARTITION] = { .members = true, .nodes = 2 },
    [DLAB_FAULT_ISOLATE] = { .victim = true, .nodes = 2 },
    [DLAB_FAULT_ONE_WAY] = { .victim = true, .peer = true, .nodes = 2 },
    [DLAB_FAULT_PARTIAL] = { .victim = true, .peer = true, .nodes = 2 },
    [DLAB_FAULT_BRIDGE] = { .victim = true, .members = true, .nodes = 3 },
    [DLAB_FAULT_MAJORITY_RING] = { .nodes = 3 },
    [DLAB_FAULT_FLAPPING] = { .victim = true, .nodes = 2, .least = 1e-6, .most = 1e6, .amount = "seconds" },
    [DLAB_FAULT_CLOG] = { .victim = true, .peer = true, .nodes = 2 },
    [DLAB_FAULT_SLOW_LINK] = { .victim = true, .peer = true, .nodes = 2, FACTOR },
    [DLAB_FAULT_DEGRADE] = { .victim = true, .peer = true, .nodes = 2, SHARE },
    [DLAB_FAULT_GRAY] = { .victim = true, .peer = true, SHARE },
    [DLAB_FAULT_CLOCK_JUMP] = { .victim = true, .least = -1e9, .most = 1e9, .amount = "seconds" },
    [DLAB_FAULT_CLOCK_DRIFT] = { .victim = true, .least = -1e5, .most = 1e5, .amount = "ppm" },
    [DLAB_FAULT_DISK_FULL] = { .victim = true },
    [DLAB_FAULT_DISK_ERROR] = { .victim = true },
    [DLAB_FAULT_DISK_SLOW] = { .victim = true, FACTOR },
    [DLAB_FAULT_DISK_ROT] = { .victim = true, .least = 1, .most = 1e6, .amount = "sectors" },
    [DLAB_FAULT_REPAIR] = { .victim = true, .peer = true },
    [DLAB_FAULT_LOAD] = { .victim = false }, /* see dlab_load_row_check */
};
enum { KINDS = sizeof rules / sizeof rules[0] };

static bool is_blank(double x, double off) { return isnan(x) || x == off; }

static int wrong(const char *kind, const char *what, dlab_error *err)
{
    return dlab_fail(err, DLAB_EINVAL, "%s %s", kind, what);
}

static int check_node(const char *column, int64_t node, uint32_t nodes, dlab_error *err)
{
    if (node < 0 || node < (int64_t)nodes) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "%s = %lld, but nodes are 0 .. %u", column, (long long)node,
                     nodes - 1);
}

static int check_members(const dlab_fault_row *r, uint32_t nodes, dlab_error *err)
{
    const char *kind = dlab_fault_names[r->kind];
    if (r->members < 0 && r->member_names.count == 0) return DLAB_OK;
    if (!rules[r->kind].members) return wrong(kind, "takes no members", err);
    if (r->members < 0) return DLAB_OK;
    const uint64_t all = nodes < 62 ? (UINT64_C(1) << nodes) - 1 : (UINT64_C(1) << 62) - 1;
    const uint64_t side = (uint64_t)r->members;
    if ((side & ~all) != 0)
        return dlab_fail(err, DLAB_ERANGE, "members has node %d, but nodes are 0 .. %u",
                         63 - __builtin_clzll(side), nodes - 1);
    if (side == 0 || (nodes <= 62 && side == all))
        return wrong(kind, "needs members that are neither nobody nor everybody", err);
    return DLAB_OK;
}

static int check_amount(const dlab_fault_row *r, dlab_error *err)
{
    const rule *k = &rules[r->kind];
    const char *kind = dlab_fault_names[r->kind];
    if (is_blank(r->amount, INFINITY)) {
        if (k->amount == NULL) return DLAB_OK;
        return dlab_fail(err, DLAB_EINVAL, "%s needs an amount (%s)", kind, k->amount);
    }
    if (k->amount == NULL) return wrong(kind, "takes no amount", err);
    if (r->amount >= k->least && r->amount <= k->most) return DLAB_OK;
    return dlab_fail(err, DLAB_ERANGE, "%s: amount = %g is outside [%g, %g] (%s)", kind, r->amount, k->least,
                     k->most, k->amount);
}

/* Validate the columns that say which nodes the fault affects. */
static int check_target(const dlab_fault_row *r, uint32_t nodes, dlab_error *err)
{
    const rule *k = &rules[r->kind];
    const char *kind = dlab_fault_names[r->kind];
    if (nodes < k->nodes)
        return dlab_fail(err, DLAB_EINVAL, "%s needs %u nodes, not %u", kind, k->nodes, nodes);
    if (check_node("node", r->node, nodes, err) || check_node("peer", r->peer, nodes, err))
        return DLAB_ERANGE;
    if ((r->node >= 0 && r->node_name.count > 0) || (r->peer >= 0 && r->peer_name.count > 0) ||
        (r->members >= 0 && r->member_names.count > 0))
        return wrong(kind, "has both a number and a name for its node, peer or members", err);
    const bool has_node = r->node >= 0 || r->node_name.count > 0;
    if (r->target > DLAB_TARGET_NODE && has_node)
        return wrong(kind, "has a node and another target: leave one of them blank", err);
    if (k->victim && r->target <= DLAB_TARGET_NODE && !has_node)
        return wrong(kind, "needs a node, or a target: random, each, leader, follower", err);
    if (!k->victim && r->target == DLAB_TARGET_EACH)
        return wrong(kind, "affects all nodes at once: its target cannot be each", err);
    if (!k->peer && (r->peer >= 0 || r->peer_name.count > 0)) return wrong(kind, "takes no peer", err);
    if (r->peer >= 0 && r->peer == r->node) return wrong(kind, "has its node as peer", err);
    return check_members(r, nodes, err);
}

int dlab_fault_check(const dlab_fault_row *r, uint32_t nodes, dlab_error *err)
{
    if (r->kind < 0 || r->kind >= (int32_t)KINDS) return dlab_fail(err, DLAB_ERANGE, "it has no kind");
    if (r->kind == DLAB_FAULT_LOAD) return dlab_load_row_check(r, err);
    const char *kind = dlab_fault_names[r->kind];
    if (is_blank(r->time, -1) && is_blank(r->rate, -1)) return wrong(kind, "needs a time or a rate", err);
    if (r->message >= 0 && r->kind != DLAB_FAULT_GRAY)
        return wrong(kind, "takes no message: only gray does", err);
    if (r->disk > 0 && r->kind != DLAB_FAULT_CRASH) return wrong(kind, "takes no disk: only crash does", err);
    if (r->duration.kind >= 0 && r->kind == DLAB_FAULT_REPAIR) return wrong(kind, "takes no duration", err);
    const int code = check_target(r, nodes, err);
    return code ? code : check_amount(r, err);
}

int dlab_faults_check(const dlab_fault_row *rows, size_t count, uint32_t nodes, dlab_error *err)
{
    if (count > DLAB_FAULT_ROWS_MAX)
        return dlab_fail(err, DLAB_ERANGE, "table 'faults' has %zu rows; at most %d", count,
                         DLAB_FAULT_ROWS_MAX);
    for (size_t i = 0; i < count; i++) {
        dlab_error row = { .code = DLAB_OK };
        if (dlab_fault_check(&rows[i], nodes, &row))
            return dlab_fail(err, row.code, "row %zu of table 'faults': %s", i, row.text);
    }
    return DLAB_OK;
}

int dlab_faults_check_plan(dlab_ref plan, uint32_t nodes, const dlab_pool *pool, dlab_error *err)
{
    if (plan.count == 0 || plan.table >= pool->count) return DLAB_OK;
    const dlab_fault_row *rows = pool->tables[plan.table].rows;
    return dlab_faults_check(rows + plan.first, plan.count, nodes, err);
}

bool dlab_faults_has(dlab_ref plan, const dlab_pool *pool, uint32_t kinds)
{
    if (plan.count == 0 || plan.table >= pool->count) return false;
    const dlab_fault_row *rows = pool->tables[plan.table].rows;
    for (uint32_t k = plan.first; k < plan.first + plan.count; k++)
        if ((kinds >> rows[k].kind & 1u) != 0) return true;
    return false;
}

int64_t dlab_store_nodes_named(dlab_ref plan, const dlab_pool *pool)
{
    if (plan.count == 0 || plan.table >= pool->count) return 0;
    const dlab_fault_row *rows = pool->tables[plan.table].rows;
    int64_t nodes = 0;
    for (uint32_t k = plan.first; k < plan.first + plan.count; k++) {
        if (rows[k].node >= nodes) nodes = rows[k].node + 1;
        if (rows[k].peer >= nodes) nodes = rows[k].peer + 1;
        while (rows[k].members > 0 && nodes < 62 && rows[k].members >> nodes != 0) nodes++;
    }
    return nodes;
}

bool dlab_faults_lose_disks(dlab_ref plan, const dlab_pool *pool)
{
    if (plan.count == 0 || plan.table >= pool->count) return false;
    const dlab_fault_row *rows = pool->tables[plan.table].rows;
    for (uint32_t k = plan.first; k < plan.first + plan.count; k++)
        if (rows[k].kind == DLAB_FAULT_CRASH && rows[k].disk == DLAB_KEEP_NOTHING) return true;
    return false;
}

/* Which nodes and links a fault affects. */

/* Among many nodes, draw again until the node is a new one. Fewer than half of the draws are repeated. */
static void draw_wide_side(dlab_blow *b, uint32_t size, dlab_rng *rng)
{
    for (uint32_t i = 0; i < size; i++) {
        uint32_t node = i == 0 ? b->victim : DLAB_NO_NODE;
        while (node == DLAB_NO_NODE || dlab_side_has(b, node)) node = (uint32_t)dlab_rng_below(rng, b->nodes);
        dlab_side_add(b, node);
    }
}

/* Draw a minority of 1 .. (n - 1) / 2 nodes that includes the victim. Every size is equally likely. */
static void draw_minority(dlab_blow *b, dlab_rng *rng)
{
    uint16_t ids[DLAB_SIDE_NODES];
    const uint32_t n = b->nodes, most = n > 2 ? (n - 1) / 2 : 1;
    const uint32_t size = 1 + (uint32_t)dlab_rng_below(rng, most);
    if (b->wide_side != NULL) {
        draw_wide_side(b, size, rng);
        return;
    }
    for (uint32_t i = 0; i < n; i++) ids[i] = (uint16_t)i;
    for (uint32_t i = 0; i < size; i++) {
        uint32_t pick = i + (uint32_t)dlab_rng_below(rng, n - i);
        if (i == 0 && b->victim != DLAB_NO_NODE) pick = b->victim;
        const uint16_t id = ids[pick];
        ids[pick] = ids[i];
        ids[i] = id;
        dlab_side_add(b, id);
    }
}

void dlab_fault_aim(dlab_blow *b, const dlab_fault_row *row, uint32_t nodes, uint32_t victim,
                    uint64_t *wide_side, dlab_rng *rng)
{
    *b = (dlab_blow){
        .kind = row->kind, .nodes = nodes, .victim = victim, .peer = DLAB_NO_NODE, .wide_side = wide_side
    };
    if (row->peer >= 0) b->peer = (uint32_t)row->peer;
    if (row->members >= 0) (wide_side != NULL ? wide_side : b->side)[0] = (uint64_t)row->members;
    else if (row->kind == DLAB_FAULT_PARTITION) draw_minority(b, rng);
    else if (row->kind == DLAB_FAULT_BRIDGE)
        for (uint32_t i = 0, joined = 0; joined < nodes / 2; i++)
            if (i != victim) {
                dlab_side_add(b, i);
                joined++;
            }
    if (row->kind == DLAB_FAULT_PARTIAL && b->peer == DLAB_NO_NODE) {
        b->peer = (uint32_t)dlab_rng_below(rng, nodes - 1);
        b->peer += b->peer >= victim;
    }
}

bool dlab_fault_is_local(const dlab_blow *b)
{
    return b->kind != DLAB_FAULT_PARTITION && b->kind != DLAB_FAULT_BRIDGE &&
           b->kind != DLAB_FAULT_MAJORITY_RING;
}

bool dlab_fault_affects(const dlab_blow *b, uint32_t from, uint32_t to)
{
    if (b->of_machines != NULL)
        return from < b->nodes && to < b->nodes &&
               dlab_fault_affects(b->of_machines, b->machine_of[from], b->machine_of[to]);
    const uint32_t n = b->nodes, v = b->victim, majority = n / 2 + 1;
    if (from == to) return false;
    switch (b->kind) {
    case DLAB_FAULT_PARTITION: return dlab_side_has(b, from) != dlab_side_has(b, to);
    case DLAB_FAULT_ISOLATE:
    case DLAB_FAULT_FLAPPING: return from == v || to == v;
    case DLAB_FAULT_PARTIAL: return (from == v && to == b->peer) || (from == b->peer && to == v);
    case DLAB_FAULT_BRIDGE: return from != v && to != v && dlab_side_has(b, from) != dlab_side_has(b, to);
    case DLAB_FAULT_MAJORITY_RING: return (from + n - to + majority / 2) % n >= majority;
    case DLAB_FAULT_ONE_WAY:
    case DLAB_FAULT_CLOG:
    case DLAB_FAULT_SLOW_LINK:
    case DLAB_FAULT_DEGRADE: return from == v && (b->peer == DLAB_NO_NODE || b->peer == to);
    default: return false;
    }
}
