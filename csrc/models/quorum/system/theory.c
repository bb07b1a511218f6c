/* Closed forms, computed without the families of sets: they count votes, and use the even load of symmetric
 * systems. See system.h. */
#include <math.h>

#include <distlab/numerics.h>

#include "models/quorum/system/internal.h"

/* The probability that at least `needs` of n independent parts are up. */
static double at_least(const double *up, int32_t n, int32_t needs)
{
    double chance[DLAB_QUORUM_NODES_MAX + 1] = { 1 }, sum = 0;
    for (int32_t i = 0; i < n; i++)
        for (int32_t k = i + 1; k >= 0; k--)
            chance[k] = (1 - up[i]) * chance[k] + (k > 0 ? up[i] * chance[k - 1] : 0);
    for (int32_t k = n; k >= needs; k--) sum += chance[k];
    return sum;
}

/* Availability from the distribution of the number of votes that are up, which is built zone by zone. */
static void count_votes(const dlab_quorum *q, dlab_quorum_theory *theory, dlab_ctx *ctx)
{
    const int64_t total = dlab_quorum_votes(q), read = dlab_quorum_needs(q, DLAB_QUORUM_READ),
                  write = dlab_quorum_needs(q, DLAB_QUORUM_WRITE);
    double *chance = dlab_alloc(ctx, (size_t)total + 1, sizeof(double)),
           *before = dlab_alloc(ctx, (size_t)total + 1, sizeof(double));
    int64_t votes[DLAB_QUORUM_NODES_MAX];
    if (chance == NULL || before == NULL) return;
    for (int32_t i = 0; i < q->nodes; i++) votes[q->place[i]] = q->member[i].votes;
    chance[0] = before[0] = 1;
    for (int32_t place = 0; place < q->nodes; place++) {
        const double up = q->odds.up[place], zone = q->odds.zone_up[place];
        for (int64_t v = total; v >= 0; v--)
            chance[v] = (1 - up) * chance[v] + (v >= votes[place] ? up * chance[v - votes[place]] : 0);
        for (int64_t v = 0; q->odds.ends[place] && v <= total; v++)
            before[v] = chance[v] = zone * chance[v] + (1 - zone) * before[v];
    }
    theory->read_availability = theory->write_availability = theory->downtime_per_year = 0;
    for (int64_t v = total; v >= 0; v--) {
        theory->read_availability += v >= read ? chance[v] : 0;
        theory->write_availability += v >= write ? chance[v] : 0;
        theory->downtime_per_year += v < read || v < write ? chance[v] * DLAB_YEAR : 0;
    }
}

static void expect_grid(const dlab_quorum *q, dlab_quorum_theory *theory)
{
    const double up = q->p->node_availability, f = q->p->read_fraction;
    const int64_t rows = dlab_quorum_rows(q->p), n = q->nodes;
    double some = 1, some_not_all = 1;
    for (int64_t first = 0; first < n; first += rows) {
        const double size = (double)(first + rows < n ? rows : n - first), down = pow(1 - up, size);
        some *= 1 - down;
        some_not_all *= 1 - down - pow(up, size);
    }
    theory->read_availability = some;
    theory->write_availability = some - some_not_all;
    if (n % rows == 0) theory->load = f / (double)rows + (1 - f) * (double)(rows + n / rows - 1) / (double)n;
}

static double tree_is_up(const dlab_quorum *q, int32_t node)
{
    const double up = q->p->node_availability;
    const int32_t left = 2 * node + 1;
    if (left >= q->nodes) return up;
    const double a = tree_is_up(q, left), b = left + 1 < q->nodes ? tree_is_up(q, left + 1) : 0;
    return up * (a + b - a * b) + (1 - up) * a * b;
}

/* Naor and Wool (1998): the load of a complete tree of n nodes is 2 / (log2(n + 1) + 1). */
static void expect_tree(const dlab_quorum *q, dlab_quorum_theory *theory)
{
    theory->read_availability = theory->write_availability = tree_is_up(q, 0);
    if ((q->nodes & (q->nodes + 1)) == 0) theory->load = 2 / (log2(q->nodes + 1) + 1);
}

static void expect_zones(const dlab_quorum *q, dlab_quorum_theory *theory)
{
    double up[DLAB_QUORUM_NODES_MAX], zone[DLAB_QUORUM_NODES_MAX] = { 0 };
    int32_t zones = 0, size = 0;
    for (int32_t place = 0; place < q->nodes; place++) {
        up[size++] = q->odds.up[place];
        if (!q->odds.ends[place]) continue;
        zone[zones++] = q->odds.zone_up[place] * at_least(up, size, size / 2 + 1);
        size = 0;
    }
    theory->read_availability = theory->write_availability = at_least(zone, zones, zones / 2 + 1);
    if (q->nodes % zones != 0 || q->p->members.count > 0 || q->p->nodes_down > 0) return;
    const int32_t each = q->nodes / zones;
    theory->load = (double)(each / 2 + 1) * (zones / 2 + 1) / q->nodes;
}

/* A quantile of the k-th fastest of n replies, where only the nodes that are up reply. */
static double order_statistic(const dlab_quorum *q, double k, double quantile, dlab_ctx *ctx)
{
    const double n = q->nodes, up = q->p->node_availability, some = dlab_beta_i(k, n - k + 1, up);
    const double share = dlab_beta_i_inverse(k, n - k + 1, quantile * some) / up;
    return dlab_distribution_quantile(&q->p->reply_time, ctx->pool, fmin(share, 1));
}

/* Majorities of equal nodes. */
static void expect_equal(const dlab_quorum *q, dlab_quorum_theory *theory, dlab_ctx *ctx)
{
    const double n = q->nodes, r = (double)dlab_quorum_needs(q, DLAB_QUORUM_READ),
                 w = (double)dlab_quorum_needs(q, DLAB_QUORUM_WRITE), f = q->p->read_fraction;
    theory->reads_meet_writes = r + w > n;
    theory->writes_meet_writes = 2 * w > n;
    const double up = n - (double)q->p->nodes_down, most = fmax(r, w);
    theory->resilience = fmax(up - most, -1);
    if (q->p->members.count > 0) return;
    theory->load = up < most ? 0 : (f * r + (1 - f) * w) / up;
    if (q->p->zone_availability < 1 || q->p->nodes_down > 0 || q->p->node_availability <= 0) return;
    theory->read_latency_p50 = order_statistic(q, r, 0.5, ctx);
    theory->read_latency_p99 = order_statistic(q, r, 0.99, ctx);
    theory->write_latency_p50 = order_statistic(q, w, 0.5, ctx);
    theory->write_latency_p99 = order_statistic(q, w, 0.99, ctx);
}

dlab_quorum_theory dlab_quorum_expect(const dlab_quorum *q, dlab_ctx *ctx)
{
    const dlab_quorum_params *p = q->p;
    const bool independent = p->members.count == 0 && p->nodes_down == 0 && p->zone_availability >= 1;
    bool equal = true;
#define X(name) .name = NAN,
    dlab_quorum_theory theory = { DLAB_QUORUM_THEORIES(X) };
#undef X
    for (int32_t i = 0; i < q->nodes; i++) equal &= q->member[i].votes == 1;
    if (!dlab_assume(ctx, p->quorums.count == 0 && p->witnesses == 0, NULL,
                     "neither a list of quorums nor witnesses"))
        return theory;
    dlab_explain_nan(ctx, "read_availability write_availability",
                     "a majority, a hierarchy, or a grid or tree of equal nodes that fail independently");
    dlab_explain_nan(
        ctx, "load",
        "a symmetric system of equal nodes: a majority, a full grid, a complete tree or equal zones");
    dlab_assume(ctx, p->system == DLAB_QUORUM_MAJORITY, NULL, "system = majority");
    dlab_assume(ctx, equal, NULL, "one vote for each node");
    dlab_explain_nan(ctx, NULL, "equal nodes that fail independently, none of them down for certain");
    if (p->system == DLAB_QUORUM_HIERARCHICAL) expect_zones(q, &theory);
    if (p->system == DLAB_QUORUM_GRID && independent) expect_grid(q, &theory);
    if (p->system == DLAB_QUORUM_TREE && independent) expect_tree(q, &theory);
    if (p->system != DLAB_QUORUM_MAJORITY) return theory;
    count_votes(q, &theory, ctx);
    if (equal) expect_equal(q, &theory, ctx);
    return theory;
}
