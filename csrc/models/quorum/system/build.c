/* Building the families of quorums from the parameters, and computing their zone resilience and latency. See
 * system.h. */
#include <math.h>

#include "models/quorum/system/internal.h"

void dlab_quorum_fill_members(dlab_quorum *q, const dlab_member_row *rows)
{
    const dlab_quorum_params *p = q->p;
    for (int32_t i = 0; i < q->nodes; i++) {
        dlab_member_row *m = &q->member[i];
        *m = rows != NULL ? rows[(uint32_t)i % p->members.count]
                          : (dlab_member_row){ .votes = -1,
                                               .zone = -1,
                                               .node_availability = p->node_availability,
                                               .read_capacity = p->read_capacity,
                                               .write_capacity = p->write_capacity,
                                               .node_price = p->node_price,
                                               .reply_time = p->reply_time };
        if (m->votes < 0) m->votes = i == 0 ? p->first_votes : 1;
        if (m->zone < 0) m->zone = i * p->zones / q->nodes;
        if (i < p->nodes_down) m->node_availability = 0;
        if (i >= q->nodes - p->witnesses) m->node_price = p->witness_price;
    }
}

int64_t dlab_quorum_votes(const dlab_quorum *q)
{
    int64_t votes = 0;
    for (int32_t i = 0; i < q->nodes; i++) votes += q->member[i].votes;
    return votes;
}

int64_t dlab_quorum_needs(const dlab_quorum *q, int operation)
{
    const int64_t given = operation == DLAB_QUORUM_READ ? q->p->read_quorum : q->p->write_quorum;
    return given > 0 ? given : dlab_quorum_votes(q) / 2 + 1;
}

/* Sort the nodes by zone, and record the probability that each is up. */
static void place_nodes(dlab_quorum *q)
{
    int32_t place = 0;
    for (int32_t zone = 0; zone < DLAB_QUORUM_NODES_MAX; zone++) {
        const int32_t before = place;
        for (int32_t i = 0; i < q->nodes; i++) {
            if (q->member[i].zone != zone) continue;
            q->odds.up[place] = q->member[i].node_availability;
            q->odds.zone_up[place] = q->p->zone_availability;
            q->place[i] = place++;
        }
        if (place > before) q->odds.ends[place - 1] = true;
    }
    for (; place < 6; place++) q->odds.ends[place] = true;
}

static int push(dlab_formula *f, int32_t node, int64_t votes, dlab_error *err)
{
    return dlab_formula_push(f, (dlab_gate_input){ false, node, votes }, err);
}

static int form_votes(const dlab_quorum *q, dlab_formula *f, int operation, dlab_error *err)
{
    int64_t needs = dlab_quorum_needs(q, operation);
    const bool given = (operation == DLAB_QUORUM_READ ? q->p->read_quorum : q->p->write_quorum) > 0;
    if (q->half_is_enough && !given) needs = (dlab_quorum_votes(q) + 1) / 2;
    for (int32_t i = 0; i < q->nodes; i++)
        if (push(f, i, q->one_vote_each ? 1 : q->member[i].votes, err)) return err->code;
    return dlab_formula_gate(f, 0, needs, err);
}

/* By default the grid is as square as possible. Of the two divisors of n nearest to its square root, the
 * larger gives the lower load. A prime n is arranged like n + 1, with a short last column. That column is
 * never a single node, which every read would need. */
int32_t dlab_quorum_rows(const dlab_quorum_params *p)
{
    const int32_t nodes = (int32_t)p->nodes;
    if (p->rows > 0) return (int32_t)p->rows;
    for (int32_t rows = 2; rows < nodes; rows++)
        if (nodes % rows == 0 && rows * rows >= nodes) return rows;
    for (int32_t rows = 3; rows < nodes; rows++)
        if ((nodes + 1) % rows == 0 && rows * rows >= nodes) return rows;
    return nodes;
}

/* One node of each column; for a write also all nodes of one column. */
static int form_grid(const dlab_quorum *q, dlab_formula *f, int operation, dlab_error *err)
{
    const int32_t rows = dlab_quorum_rows(q->p);
    for (int full = 0; full < (operation == DLAB_QUORUM_WRITE ? 2 : 1); full++) {
        const int32_t columns = f->pushed;
        for (int32_t first = 0; first < q->nodes; first += rows) {
            const int32_t column = f->pushed, end = first + rows < q->nodes ? first + rows : q->nodes;
            for (int32_t i = first; i < end; i++)
                if (push(f, i, 1, err)) return err->code;
            if (dlab_formula_gate(f, column, full ? end - first : 1, err)) return err->code;
        }
        if (dlab_formula_gate(f, columns, full ? 1 : f->pushed - columns, err)) return err->code;
    }
    return f->pushed == 1 ? DLAB_OK : dlab_formula_gate(f, 0, 2, err);
}

/* A tree quorum needs two of three: the node, a quorum of its left subtree, and one of its right subtree. */
static int form_tree(const dlab_quorum *q, dlab_formula *f, int32_t node, dlab_error *err)
{
    const int32_t mark = f->pushed;
    if (push(f, node, 1, err)) return err->code;
    for (int32_t child = 2 * node + 1; child <= 2 * node + 2 && child < q->nodes; child++)
        if (form_tree(q, f, child, err)) return err->code;
    return dlab_formula_gate(f, mark, f->pushed - mark == 1 ? 1 : 2, err);
}

static int form_zones(const dlab_quorum *q, dlab_formula *f, dlab_error *err)
{
    for (int32_t zone = 0; zone < DLAB_QUORUM_NODES_MAX; zone++) {
        const int32_t mark = f->pushed;
        for (int32_t i = 0; i < q->nodes; i++)
            if (q->member[i].zone == zone && push(f, i, 1, err)) return err->code;
        if (f->pushed > mark && dlab_formula_gate(f, mark, 0, err)) return err->code;
    }
    return dlab_formula_gate(f, 0, 0, err);
}

static void add_custom_quorums(dlab_quorum *q, const dlab_quorum_row *rows, size_t count, int operation,
                               dlab_sets *out)
{
    for (size_t k = 0; k < count; k++) {
        uint32_t set = 0;
        q->used |= rows[k].members;
        if (rows[k].operation != operation && rows[k].operation != DLAB_QUORUM_BOTH) continue;
        for (int32_t i = 0; i < q->nodes; i++) set |= (rows[k].members >> i & 1) << q->place[i];
        dlab_sets_add(out, set);
    }
    dlab_sets_close(out);
}

static int form(dlab_quorum *q, dlab_formula *f, int operation, dlab_sets *out, dlab_ctx *ctx)
{
    dlab_error *err = &ctx->err;
    size_t count;
    const dlab_quorum_row *own = dlab_table_rows(ctx, &dlab_quorums_table, q->p->quorums, &count);
    *f = (dlab_formula){ .nodes = q->nodes };
    if (err->code || dlab_sets_open(out, q->nodes, &ctx->arena, err)) return err->code;
    q->used = own == NULL ? (UINT32_C(1) << q->nodes) - 1 : q->used;
    if (own != NULL) {
        add_custom_quorums(q, own, count, operation, out);
        return DLAB_OK;
    }
    switch (q->p->system) {
    case DLAB_QUORUM_GRID: (void)form_grid(q, f, operation, err); break;
    case DLAB_QUORUM_TREE: (void)form_tree(q, f, 0, err); break;
    case DLAB_QUORUM_HIERARCHICAL: (void)form_zones(q, f, err); break;
    default: (void)form_votes(q, f, operation, err);
    }
    if (err->code == DLAB_OK) dlab_sets_of_formula(out, f, q->place);
    return err->code;
}

/* Keep only quorums with a full replica. */
static void need_data(const dlab_quorum *q, dlab_sets *sets)
{
    uint32_t full = 0;
    for (int32_t i = 0; i < q->nodes - q->p->witnesses; i++) full |= UINT32_C(1) << q->place[i];
    for (size_t w = 0; w < sets->words; w++)
        for (uint32_t low = 0; (full & (uint32_t)(w << 6)) == 0 && low < 64; low++)
            if ((full & low) == 0) sets->bits[w] &= ~(UINT64_C(1) << low);
}

int dlab_quorum_open(dlab_quorum *q, const dlab_quorum_params *p, dlab_ctx *ctx)
{
    size_t count;
    const dlab_member_row *rows = dlab_table_rows(ctx, &dlab_members_table, p->members, &count);
    dlab_formula *f = dlab_alloc(ctx, 1, sizeof *f);
    q->p = p;
    q->nodes = (int32_t)p->nodes;
    if (f == NULL || ctx->err.code) return ctx->err.code;
    dlab_quorum_fill_members(q, rows);
    place_nodes(q);
    if (form(q, f, DLAB_QUORUM_READ, &q->reads, ctx) || form(q, f, DLAB_QUORUM_WRITE, &q->writes, ctx) ||
        dlab_sets_open(&q->both, q->nodes, &ctx->arena, &ctx->err))
        return ctx->err.code;
    if (p->witnesses > 0) {
        need_data(q, &q->reads);
        need_data(q, &q->writes);
    }
    for (size_t w = 0; w < q->both.words; w++) q->both.bits[w] = q->reads.bits[w] & q->writes.bits[w];
    q->scratch = dlab_alloc(ctx, 2 * q->both.words, sizeof(double));
    return ctx->err.code;
}

int dlab_quorum_current(const dlab_quorum *q, dlab_sets *out, dlab_ctx *ctx)
{
    uint32_t witnesses = 0;
    if (dlab_sets_open(out, q->nodes, &ctx->arena, &ctx->err)) return ctx->err.code;
    const uint32_t all = (UINT32_C(1) << out->places) - 1;
    for (int32_t i = q->nodes - (int32_t)q->p->witnesses; i < q->nodes; i++)
        witnesses |= UINT32_C(1) << q->place[i];
    for (uint32_t set = 0; set <= all; set++)
        if (dlab_sets_has(&q->reads, set) && !dlab_sets_has(&q->writes, (all & ~set) | witnesses))
            dlab_sets_add(out, set);
    return dlab_step(ctx, 1 + out->words / 4);
}

void dlab_quorum_leave_out_down(dlab_quorum *q)
{
    dlab_sets *const families[] = { &q->reads, &q->writes, &q->both };
    uint32_t down = 0;
    for (int32_t i = 0; i < q->p->nodes_down; i++) down |= UINT32_C(1) << q->place[i];
    for (int k = 0; k < 3 && down != 0; k++)
        for (uint32_t set = 0; set < UINT32_C(1) << families[k]->places; set++)
            if (!dlab_sets_has(families[k], set & ~down))
                families[k]->bits[set >> 6] &= ~(UINT64_C(1) << (set & 63));
}

int32_t dlab_quorum_zone_resilience(const dlab_quorum *q)
{
    uint32_t zone[DLAB_QUORUM_NODES_MAX] = { 0 };
    int32_t zones = 0, least;
    for (int32_t place = 0; place < q->nodes; place++) {
        zone[zones] |= UINT32_C(1) << place;
        zones += q->odds.ends[place];
    }
    least = zones + 1;
    for (uint32_t down = 0; down < UINT32_C(1) << zones; down++) {
        uint32_t up = 0;
        if (__builtin_popcount(down) >= least) continue;
        for (int32_t k = 0; k < zones; k++) up |= (down >> k & 1) != 0 ? 0 : zone[k];
        if (!dlab_sets_has(&q->both, up)) least = __builtin_popcount(down);
    }
    return least - 1;
}

/* Probability that no quorum has replied after this time. */
static double waiting(const dlab_quorum *q, const dlab_sets *sets, double time, dlab_ctx *ctx)
{
    dlab_odds odds = q->odds;
    for (int32_t i = 0; i < q->nodes; i++)
        odds.up[q->place[i]] *= dlab_distribution_cdf(&q->member[i].reply_time, ctx->pool, time);
    return dlab_sets_missing(sets, &odds, q->scratch);
}

double dlab_quorum_latency(const dlab_quorum *q, const dlab_sets *sets, double quantile, dlab_ctx *ctx)
{
    const double never = dlab_sets_missing(sets, &q->odds, q->scratch);
    const double left = never + (1 - quantile) * (1 - never);
    double low = 0, high = 1e-9;
    if (!(never < 1 - 1e-10)) return NAN; /* the probability of a quorum is below the rounding error */
    if (waiting(q, sets, 0, ctx) <= left) return 0;
    while (high < 1e300 && waiting(q, sets, high, ctx) > left) {
        low = high;
        high *= 4;
        if (dlab_step(ctx, 1 + q->both.words / 64)) return NAN;
    }
    /* Not DLAB_BISECT: this runs until the bounds are adjacent numbers, and can be cancelled in each
     * round. */
    for (;;) {
        const double middle = low + (high - low) / 2;
        if (!(middle > low && middle < high)) break;
        if (waiting(q, sets, middle, ctx) > left) low = middle;
        else high = middle;
        if (dlab_step(ctx, 1 + q->both.words / 64)) return NAN;
    }
    return high;
}
