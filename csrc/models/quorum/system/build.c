/* Building the families of quorums from the parameters, and computing their zone resilience and latency. See
 * system.h. */
#include <math.h>
#include <stdlib.h>

#include "models/quorum/system/internal.h"

int64_t dlab_member_votes(const dlab_quorum_params *settings, const dlab_member_row *rows, int32_t node)
{
    const int64_t votes = rows != NULL ? rows[(uint32_t)node % settings->members.count].votes : -1;
    if (votes >= 0) return votes;
    return node == 0 ? settings->first_votes : 1;
}

int64_t dlab_member_zone(const dlab_quorum_params *settings, const dlab_member_row *rows, int32_t node)
{
    const int64_t zone = rows != NULL ? rows[(uint32_t)node % settings->members.count].zone : -1;
    return zone >= 0 ? zone : node * settings->zones / settings->nodes;
}

static bool has_given_zone(const dlab_quorum_params *settings, const dlab_member_row *rows, int32_t node)
{
    return rows != NULL && rows[(uint32_t)node % settings->members.count].zone >= 0;
}

/* `named` has the nodes of a custom system. Its zones are of equal size among those, whatever the letters. */
static void fill_members(dlab_quorum *quorum, const dlab_member_row *rows, uint32_t named)
{
    const dlab_quorum_params *settings = quorum->settings;
    for (int32_t i = 0; i < quorum->nodes; i++) {
        dlab_member_row *member = &quorum->member[i];
        *member = rows != NULL ? rows[(uint32_t)i % settings->members.count]
                               : (dlab_member_row){ .node_availability = settings->node_availability,
                                                    .read_capacity = settings->read_capacity,
                                                    .write_capacity = settings->write_capacity,
                                                    .node_price = settings->node_price,
                                                    .reply_time = settings->reply_time,
                                                    .lie_probability = quorum->lie_probability };
        member->votes = dlab_member_votes(settings, rows, i);
        member->zone = dlab_member_zone(settings, rows, i);
        if (named != 0 && !has_given_zone(settings, rows, i)) {
            const int64_t earlier = __builtin_popcount(named & ((UINT32_C(1) << i) - 1));
            member->zone = earlier * settings->zones / __builtin_popcount(named);
        }
        member->node_availability *= 1 - member->lie_probability;
        if (i < settings->nodes_down) member->node_availability = 0;
        if (i >= quorum->nodes - settings->witnesses) member->node_price = settings->witness_price;
    }
}

static int compare_keys(const void *a, const void *b) { return *(const int32_t *)a - *(const int32_t *)b; }

/* Sort the nodes by zone, and within a zone by number. */
static void sort_by_zone(dlab_quorum *quorum)
{
    const int32_t nodes = quorum->nodes;
    for (int32_t i = 0; i < nodes; i++) quorum->by_zone[i] = (int32_t)quorum->member[i].zone * nodes + i;
    qsort(quorum->by_zone, (size_t)nodes, sizeof(int32_t), compare_keys);
    for (int32_t i = 0; i < nodes; i++) quorum->by_zone[i] %= nodes;
}

/* Whether this position of by_zone has the last node of a zone. */
static bool ends_zone(const dlab_quorum *quorum, int32_t position)
{
    return position == quorum->nodes - 1 || quorum->member[quorum->by_zone[position]].zone !=
                                                quorum->member[quorum->by_zone[position + 1]].zone;
}

int64_t dlab_quorum_votes(const dlab_quorum *quorum)
{
    int64_t votes = 0;
    for (int32_t i = 0; i < quorum->nodes; i++) votes += quorum->member[i].votes;
    return votes;
}

int64_t dlab_quorum_votes_needed(const dlab_quorum *quorum, int operation)
{
    const int64_t chosen_size =
        operation == DLAB_QUORUM_READ ? quorum->settings->read_quorum : quorum->settings->write_quorum;
    return chosen_size > 0 ? chosen_size : dlab_quorum_votes(quorum) / 2 + 1;
}

/* Give each node its place, and record the probability that it is up. */
static void place_nodes(dlab_quorum *quorum)
{
    int32_t place = 0;
    for (; place < quorum->nodes; place++) {
        const int32_t node = quorum->by_zone[place];
        quorum->place[node] = place;
        quorum->odds.up[place] = quorum->member[node].node_availability;
        quorum->odds.zone_up[place] = quorum->settings->zone_availability;
        quorum->odds.ends[place] = ends_zone(quorum, place);
    }
    /* A family of sets needs at least six node positions. Pad it with nodes that are never up, each in a zone
     * of its own. */
    for (; place < 6; place++) quorum->odds.ends[place] = true;
    dlab_odds_complete(&quorum->odds);
}

static int push_node(dlab_formula *formula, int32_t node, int64_t votes, dlab_error *err)
{
    return dlab_formula_push(formula, (dlab_gate_input){ false, node, votes }, err);
}

static int build_vote_formula(const dlab_quorum *quorum, dlab_formula *formula, int operation,
                              dlab_error *err)
{
    int64_t needs = dlab_quorum_votes_needed(quorum, operation);
    const bool has_chosen_size =
        (operation == DLAB_QUORUM_READ ? quorum->settings->read_quorum : quorum->settings->write_quorum) > 0;
    if (quorum->half_is_enough && !has_chosen_size) needs = (dlab_quorum_votes(quorum) + 1) / 2;
    for (int32_t i = 0; i < quorum->nodes; i++) {
        const int64_t votes = quorum->one_vote_each ? 1 : quorum->member[i].votes;
        if (votes > 0 && push_node(formula, i, votes, err)) return err->code;
    }
    return dlab_formula_gate(formula, 0, needs, err);
}

/* By default the grid is as square as possible. Of the two divisors of n nearest to its square root, the
 * larger becomes the number of rows, because that gives the lower load. A prime n is arranged like n + 1,
 * with a short last column. That column is never a single node, because every read would need that node. */
int32_t dlab_quorum_rows(const dlab_quorum_params *settings)
{
    const int32_t nodes = (int32_t)settings->nodes;
    if (settings->rows > 0) return (int32_t)settings->rows;
    for (int32_t rows = 2; rows < nodes; rows++)
        if (nodes % rows == 0 && rows * rows >= nodes) return rows;
    for (int32_t rows = 3; rows < nodes; rows++)
        if ((nodes + 1) % rows == 0 && rows * rows >= nodes) return rows;
    return nodes;
}

/* Build the formula of a grid. A read needs one node of each column. A write also needs all nodes of one
 * column. */
static int build_grid_formula(const dlab_quorum *quorum, dlab_formula *formula, int operation,
                              dlab_error *err)
{
    const int32_t rows = dlab_quorum_rows(quorum->settings);
    /* The first pass builds "one node of each column", and the second "all nodes of one column". */
    for (int full = 0; full < (operation == DLAB_QUORUM_WRITE ? 2 : 1); full++) {
        const int32_t columns = formula->pushed;
        for (int32_t first = 0; first < quorum->nodes; first += rows) {
            const int32_t column = formula->pushed,
                          end = first + rows < quorum->nodes ? first + rows : quorum->nodes;
            for (int32_t i = first; i < end; i++)
                if (push_node(formula, i, 1, err)) return err->code;
            if (dlab_formula_gate(formula, column, full ? end - first : 1, err)) return err->code;
        }
        if (dlab_formula_gate(formula, columns, full ? 1 : formula->pushed - columns, err)) return err->code;
    }
    return formula->pushed == 1 ? DLAB_OK : dlab_formula_gate(formula, 0, 2, err);
}

/* A tree quorum needs two of three: the node, a quorum of its left subtree, and one of its right subtree. */
static int build_tree_formula(const dlab_quorum *quorum, dlab_formula *formula, int32_t node, dlab_error *err)
{
    const int32_t mark = formula->pushed;
    if (push_node(formula, node, 1, err)) return err->code;
    for (int32_t child = 2 * node + 1; child <= 2 * node + 2 && child < quorum->nodes; child++)
        if (build_tree_formula(quorum, formula, child, err)) return err->code;
    return dlab_formula_gate(formula, mark, formula->pushed - mark == 1 ? 1 : 2, err);
}

/* A majority of the nodes in a majority of the zones. */
static int build_zone_formula(const dlab_quorum *quorum, dlab_formula *formula, dlab_error *err)
{
    int32_t zones = 0;
    for (int32_t position = 0; position < quorum->nodes; position++) {
        if (push_node(formula, quorum->by_zone[position], 1, err)) return err->code;
        if (ends_zone(quorum, position) && dlab_formula_gate(formula, zones++, 0, err)) return err->code;
    }
    return dlab_formula_gate(formula, 0, 0, err);
}

int dlab_quorum_formula(const dlab_quorum *quorum, int operation, dlab_formula *formula, dlab_ctx *ctx)
{
    *formula = (dlab_formula){ .arena = &ctx->arena, .nodes = quorum->nodes };
    switch (quorum->settings->system) {
    case DLAB_QUORUM_GRID: return build_grid_formula(quorum, formula, operation, &ctx->err);
    case DLAB_QUORUM_TREE: return build_tree_formula(quorum, formula, 0, &ctx->err);
    case DLAB_QUORUM_HIERARCHICAL: return build_zone_formula(quorum, formula, &ctx->err);
    default: return build_vote_formula(quorum, formula, operation, &ctx->err);
    }
}

static void add_custom_quorums(dlab_quorum *quorum, const dlab_quorum_row *rows, size_t count, int operation,
                               dlab_sets *sets)
{
    for (size_t k = 0; k < count; k++) {
        uint32_t set = 0;
        quorum->used |= rows[k].members;
        if (rows[k].operation != operation && rows[k].operation != DLAB_QUORUM_BOTH) continue;
        for (int32_t i = 0; i < quorum->nodes; i++) set |= (rows[k].members >> i & 1) << quorum->place[i];
        dlab_sets_add(sets, set);
    }
    dlab_sets_close(sets);
}

/* Build the family of read or write quorums, from the table `quorums` or else from `system`. */
static int build_family(dlab_quorum *quorum, int operation, dlab_sets *sets, dlab_ctx *ctx)
{
    dlab_error *err = &ctx->err;
    size_t count;
    const dlab_quorum_row *custom_rows =
        dlab_table_rows(ctx, &dlab_quorums_table, quorum->settings->quorums, &count);
    if (err->code || dlab_sets_open(sets, quorum->nodes, &ctx->arena, err)) return err->code;
    quorum->used = custom_rows == NULL ? (UINT32_C(1) << quorum->nodes) - 1 : quorum->used;
    if (custom_rows != NULL) {
        add_custom_quorums(quorum, custom_rows, count, operation, sets);
        return DLAB_OK;
    }
    dlab_formula formula;
    if (dlab_quorum_formula(quorum, operation, &formula, ctx) == DLAB_OK)
        dlab_sets_of_formula(sets, &formula, quorum->place);
    return err->code;
}

/* Keep only quorums with a full replica. */
static void require_full_replica(const dlab_quorum *quorum, dlab_sets *sets)
{
    uint32_t full = 0;
    for (int32_t i = 0; i < quorum->nodes - quorum->settings->witnesses; i++)
        full |= UINT32_C(1) << quorum->place[i];
    for (size_t word = 0; word < sets->words; word++)
        for (uint32_t low = 0; (full & (uint32_t)(word << 6)) == 0 && low < 64; low++)
            if ((full & low) == 0) sets->bits[word] &= ~(UINT64_C(1) << low);
}

/* Is it only the number of a set's nodes that makes it a quorum? Then no node has a role of its own. */
static bool counts_nodes_only(const dlab_quorum *quorum, const dlab_sets *sets)
{
    uint32_t used_places = 0;
    for (int32_t i = 0; i < quorum->nodes; i++) used_places |= (quorum->used >> i & 1) << quorum->place[i];
    const int smallest = (int)dlab_sets_smallest(sets);
    for (uint32_t set = used_places; set != 0; set = (set - 1) & used_places)
        if (__builtin_popcount(set) == smallest && !dlab_sets_has(sets, set)) return false;
    return true;
}

/* Refuse a custom system whose availability would depend on the order of its letters. */
static int check_zones_are_decided(const dlab_quorum *quorum, const dlab_member_row *rows, dlab_error *err)
{
    const dlab_quorum_params *settings = quorum->settings;
    if (settings->quorums.count == 0 || settings->zone_availability >= 1 || settings->zones == 1)
        return DLAB_OK;
    bool is_any_zone_open = false;
    for (int32_t i = 0; i < quorum->nodes; i++)
        is_any_zone_open |= (quorum->used >> i & 1) != 0 && !has_given_zone(settings, rows, i);
    const int nodes = __builtin_popcount(quorum->used);
    if (!is_any_zone_open || settings->zones >= nodes ||
        (counts_nodes_only(quorum, &quorum->reads) && counts_nodes_only(quorum, &quorum->writes)))
        return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "the %d nodes of quorums have different roles, so it matters which of them share one of "
                     "zones = %lld: give each its zone, as in members=\"zone=0; zone=0; zone=1; ...\"",
                     nodes, (long long)settings->zones);
}

int dlab_quorum_open(dlab_quorum *quorum, const dlab_quorum_params *settings, dlab_ctx *ctx)
{
    size_t count;
    const dlab_member_row *rows = dlab_table_rows(ctx, &dlab_members_table, settings->members, &count);
    quorum->settings = settings;
    quorum->nodes = (int32_t)settings->nodes;
    quorum->member = dlab_alloc(ctx, (size_t)quorum->nodes, sizeof(dlab_member_row));
    quorum->by_zone = dlab_alloc(ctx, (size_t)quorum->nodes, sizeof(int32_t));
    if (ctx->err.code) return ctx->err.code;
    fill_members(quorum, rows, dlab_quorum_named_nodes(settings, ctx->pool));
    sort_by_zone(quorum);
    if (dlab_quorum_is_large(settings)) return DLAB_OK;
    place_nodes(quorum);
    if (build_family(quorum, DLAB_QUORUM_READ, &quorum->reads, ctx) ||
        build_family(quorum, DLAB_QUORUM_WRITE, &quorum->writes, ctx) ||
        check_zones_are_decided(quorum, rows, &ctx->err) ||
        dlab_sets_open(&quorum->both, quorum->nodes, &ctx->arena, &ctx->err))
        return ctx->err.code;
    if (settings->witnesses > 0) {
        require_full_replica(quorum, &quorum->reads);
        require_full_replica(quorum, &quorum->writes);
    }
    for (size_t word = 0; word < quorum->both.words; word++)
        quorum->both.bits[word] = quorum->reads.bits[word] & quorum->writes.bits[word];
    quorum->scratch = dlab_alloc(ctx, 2 * quorum->both.words, sizeof(double));
    return ctx->err.code;
}

int dlab_quorum_current_reads(const dlab_quorum *quorum, dlab_sets *sets, dlab_ctx *ctx)
{
    uint32_t witnesses = 0;
    if (dlab_sets_open(sets, quorum->nodes, &ctx->arena, &ctx->err)) return ctx->err.code;
    const uint32_t all = (UINT32_C(1) << sets->places) - 1;
    for (int32_t i = quorum->nodes - (int32_t)quorum->settings->witnesses; i < quorum->nodes; i++)
        witnesses |= UINT32_C(1) << quorum->place[i];
    /* A read quorum is sure to hold the latest write unless a write quorum can be formed from the witnesses
     * and the nodes outside it. */
    for (uint32_t set = 0; set <= all; set++)
        if (dlab_sets_has(&quorum->reads, set) && !dlab_sets_has(&quorum->writes, (all & ~set) | witnesses))
            dlab_sets_add(sets, set);
    return dlab_step(ctx, 1 + sets->words / 4);
}

void dlab_quorum_leave_out_down(dlab_quorum *quorum)
{
    dlab_sets *const families[] = { &quorum->reads, &quorum->writes, &quorum->both };
    uint32_t down = 0;
    for (int32_t i = 0; i < quorum->settings->nodes_down; i++) down |= UINT32_C(1) << quorum->place[i];
    for (int k = 0; k < 3 && down != 0; k++)
        for (uint32_t set = 0; set < UINT32_C(1) << families[k]->places; set++)
            if (!dlab_sets_has(families[k], set & ~down))
                families[k]->bits[set >> 6] &= ~(UINT64_C(1) << (set & 63));
}

int32_t dlab_quorum_zone_resilience(const dlab_quorum *quorum)
{
    uint32_t zone[DLAB_QUORUM_NODES_MAX] = { 0 };
    int32_t zones = 0, fewest_fatal;
    for (int32_t place = 0; place < quorum->nodes; place++) {
        zone[zones] |= UINT32_C(1) << place;
        zones += quorum->odds.ends[place];
    }
    fewest_fatal = zones + 1;
    for (uint32_t down = 0; down < UINT32_C(1) << zones; down++) {
        uint32_t up = 0;
        if (__builtin_popcount(down) >= fewest_fatal) continue;
        for (int32_t k = 0; k < zones; k++) up |= (down >> k & 1) != 0 ? 0 : zone[k];
        if (!dlab_sets_has(&quorum->both, up)) fewest_fatal = __builtin_popcount(down);
    }
    return fewest_fatal - 1;
}

/* Probability that no quorum has replied after this time. */
static double probability_of_waiting(const dlab_quorum *quorum, const dlab_sets *sets, double time,
                                     dlab_ctx *ctx)
{
    dlab_odds odds = quorum->odds;
    for (int32_t i = 0; i < quorum->nodes; i++) {
        const int32_t place = quorum->place[i];
        odds.up[place] *= dlab_distribution_cdf(&quorum->member[i].reply_time, ctx->pool, time);
        odds.down[place] = 1 - odds.up[place];
    }
    return dlab_sets_missing(sets, &odds, quorum->scratch);
}

double dlab_quorum_latency(const dlab_quorum *quorum, const dlab_sets *sets, double quantile, dlab_ctx *ctx)
{
    const double no_quorum = dlab_sets_missing(sets, &quorum->odds, quorum->scratch);
    const double target = no_quorum + (1 - quantile) * (1 - no_quorum);
    double low = 0, high = 1e-9;
    if (!(no_quorum < 1 - 1e-10)) return NAN; /* the probability of a quorum is below the rounding error */
    if (probability_of_waiting(quorum, sets, 0, ctx) <= target) return 0;
    /* Widen the interval until it contains the quantile. */
    while (high < 1e300 && probability_of_waiting(quorum, sets, high, ctx) > target) {
        low = high;
        high *= 4;
        if (dlab_step(ctx, 1 + quorum->both.words / 64)) return NAN;
    }
    /* Bisect until the bounds are adjacent numbers. DLAB_BISECT would not allow cancelling in each round. */
    for (;;) {
        const double middle = low + (high - low) / 2;
        if (!(middle > low && middle < high)) break;
        if (probability_of_waiting(quorum, sets, middle, ctx) > target) low = middle;
        else high = middle;
        if (dlab_step(ctx, 1 + quorum->both.words / 64)) return NAN;
    }
    return high;
}
