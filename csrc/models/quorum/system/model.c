/* Which nodes must agree, and what does that cost? A quorum system says which sets of nodes are enough for a
 * read or a write. The model answers for a given system: do quorums always meet, how often is none up, how
 * many nodes or zones can fail, how busy is the busiest node, how long does an operation wait, and what is
 * the price?
 *
 * All answers are exact: the model goes through every set of nodes. Assumptions: zones fail independently of
 * each other, and so do nodes in a zone that is up; an operation asks all nodes and waits for the first
 * quorum of replies; load is that of the best mix of quorums while all nodes are up but those of nodes_down.
 * A witness takes part like other nodes, but a quorum needs a full replica, too. The systems and their
 * sources are in system.h, the linear program for the load in components/quorum_sets/load.h. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "components/quorum_sets/load.h"
#include "models/quorum/system/system.h"

#define BUGS(X)                                                                                     \
    X(NONE, "none", "The quorums as they should be.", NULL, NULL)                                   \
    X(EVEN_HALF_IS_MAJORITY, "even_half_is_majority",                                               \
      "Half of the votes count as a majority, so that both halves of a cut cluster accept writes.", \
      "theory.writes_meet_writes", "nodes=4")                                                       \
    X(WEIGHTS_IGNORED, "weights_ignored",                                                           \
      "Replies are counted as one vote each, but a majority is one of all votes.",                  \
      "theory.write_availability", "nodes=4 first_votes=2")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_quorum_params quorum;
    int32_t bug;
} params;

static const dlab_field param_fields[] = { DLAB_GROUP(params, quorum, dlab_quorum_fields), DLAB_BUG_FIELD,
                                           DLAB_END };

static const dlab_when conditions[] = {
    DLAB_WHEN("system read_quorum write_quorum first_votes rows", "not quorums"),
    DLAB_WHEN("read_quorum write_quorum first_votes", "system = majority"),
    DLAB_WHEN("rows", "system = grid"),
    DLAB_WHEN("read_fraction", "read_capacity != write_capacity or read_quorum or write_quorum or system = "
                               "grid or quorums or keep = quorums"),
    DLAB_WHEN("read_capacity", "read_fraction"),
    DLAB_WHEN("write_capacity", "read_fraction < 1"),
    DLAB_WHEN("witness_price", "witnesses"),
    DLAB_WHEN_END,
};

typedef struct metrics {
    double availability, read_availability, write_availability, downtime_per_year;
    double read_availability_min;
    bool reads_meet_writes, reads_find_last_write, writes_meet_writes;
    int64_t resilience, zone_resilience, read_quorum_size, write_quorum_size;
    double load, capacity, read_latency_p50, read_latency_p99, write_latency_p50, write_latency_p99, cost;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, availability, .max = 1,
               .doc = "Probability that both reads and writes are possible. With witnesses: if the replicas "
                      "that are up hold the last write."),
    DLAB_FIELD(
        metrics, read_availability, .max = 1,
        .doc = "Probability that reads are possible. With witnesses: if the replicas that are up hold the "
               "last write."),
    DLAB_FIELD(metrics, write_availability, .max = 1, .doc = "Probability that writes are possible."),
    DLAB_FIELD(metrics, downtime_per_year, .unit = "s", .display = "min", .max = INFINITY,
               .doc = "Mean time per year in which reads or writes are impossible."),
    DLAB_FIELD(metrics, read_availability_min, .max = 1, .label = "Worst-case read availability",
               .doc = "Probability that a read finds the last write, whichever write quorum holds it."),
    DLAB_FIELD(metrics, reads_meet_writes, .max = 1, .label = "Read and write quorums overlap (%)",
               .doc =
                   "Every read quorum has a node in common with every write quorum, so that a read notices "
                   "the last write."),
    DLAB_FIELD(metrics, reads_find_last_write, .max = 1, .label = "Quorums overlap in a full replica (%)",
               .doc =
                   "Every read quorum has a full replica in common with every write quorum. If not, a read "
                   "that meets the last write only at a witness has to wait for a current copy."),
    DLAB_FIELD(metrics, writes_meet_writes, .max = 1, .label = "Write quorums overlap (%)",
               .doc = "Every two write quorums have a node in common, so that two sides of a cut cannot both "
                      "write."),
    DLAB_FIELD(metrics, resilience, .min = -1, .max = DLAB_QUORUM_NODES_MAX,
               .label = "Node failures tolerated",
               .doc = "Number of further nodes that can fail, whichever they are, while reads and writes go "
                      "on. -1: they are impossible already."),
    DLAB_FIELD(metrics, zone_resilience, .min = -1, .max = DLAB_QUORUM_NODES_MAX,
               .label = "Zone failures tolerated",
               .doc = "Number of zones that can fail, whichever they are, while reads and writes go on. -1: "
                      "they are impossible already."),
    DLAB_FIELD(metrics, read_quorum_size, .max = DLAB_QUORUM_NODES_MAX,
               .label = "Nodes in the smallest read quorum", .doc = "Nodes in the smallest read quorum."),
    DLAB_FIELD(metrics, write_quorum_size, .max = DLAB_QUORUM_NODES_MAX,
               .label = "Nodes in the smallest write quorum", .doc = "Nodes in the smallest write quorum."),
    DLAB_FIELD(metrics, load, .max = 1 + 1e-9, .label = "Operations on the busiest node (%)",
               .doc = "Share of the operations that the busiest node takes part in, with the best mix of "
                      "quorums."),
    DLAB_FIELD(metrics, capacity, DLAB_MEASURED_RATE, .label = "Maximum throughput",
               .doc = "Operations per second until a node is busy all of the time, with the best mix of "
                      "quorums. 0 if nodes_down leaves no quorum."),
    DLAB_FIELD(metrics, read_latency_p50, DLAB_MEASURED_TIME,
               .doc =
                   "Median time until a read quorum has replied. Operations without a quorum do not count."),
    DLAB_FIELD(metrics, read_latency_p99, DLAB_MEASURED_TIME,
               .doc = "99th percentile of the time until a read quorum has replied."),
    DLAB_FIELD(metrics, write_latency_p50, DLAB_MEASURED_TIME,
               .doc = "Median time until a write quorum has replied."),
    DLAB_FIELD(metrics, write_latency_p99, DLAB_MEASURED_TIME,
               .doc = "99th percentile of the time until a write quorum has replied."),
    DLAB_FIELD(metrics, cost, .max = INFINITY, .label = "Cost of all nodes",
               .doc = "Price of all nodes. With `quorums`, those that are in none of them cost nothing."),
    DLAB_END,
};

typedef struct quorums_row {
    int32_t operation;
    uint32_t members;
    double share;
} quorums_row;
static const dlab_field quorums_columns[] = {
    DLAB_FIELD(quorums_row, operation, .choices = DLAB_NAMES(DLAB_QUORUM_OPERATIONS),
               .doc = "read or write."),
    DLAB_FIELD(quorums_row, members, .choices = dlab_quorum_letters,
               .doc = "Nodes of the quorum, none of which can be left out."),
    DLAB_FIELD(quorums_row, share, .max = 1 + 1e-9, .label = "Operations that use the quorum (%)",
               .doc = "Share of these operations that use it, in the mix with the highest capacity."),
    DLAB_END,
};
static const dlab_table output_tables[] = { DLAB_ROWS(quorums, "Minimal quorums, and how often to use each."),
                                            { .name = NULL } };

/* Emit each minimal quorum with its share of the operations. Its members are given by node, not by place. */
static int list_quorums(const dlab_quorum *q, const dlab_capacity *c, bool reads, dlab_ctx *ctx)
{
    const uint32_t *sets = reads ? c->reads : c->writes;
    const size_t count = reads ? c->read_count : c->write_count;
    for (size_t i = 0; i < count; i++) {
        quorums_row row = { reads ? DLAB_QUORUM_READ : DLAB_QUORUM_WRITE, 0, 0 };
        for (int32_t node = 0; node < q->nodes; node++)
            row.members |= (sets[i] >> q->place[node] & 1) << node;
        for (int32_t k = 0; k < c->used; k++)
            if ((reads ? c->use[k].read : c->use[k].write) == sets[i]) row.share += c->use[k].rate / c->rate;
        if (dlab_emit(ctx, 0, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int solve(dlab_capacity *c, dlab_ctx *ctx)
{
    if (dlab_capacity_solve(c, &ctx->err)) return ctx->err.code;
    return dlab_step(ctx, 1 + c->looked_at / 500);
}

/* Do reads and writes have the same quorums and cost the same? Then their mix does not matter. */
static bool is_symmetric(const dlab_quorum *q)
{
    for (int32_t i = 0; i < q->nodes; i++)
        if (q->member[i].read_capacity != q->member[i].write_capacity) return false;
    return memcmp(q->reads.bits, q->writes.bits, q->reads.words * sizeof *q->reads.bits) == 0;
}

/* Solve two linear programs: for the load, in which every operation costs the same, and for the capacity,
 * which uses each node's service times. A mix that does not matter is fixed, so that it does not show in the
 * rounding. */
static int share_load(const dlab_quorum *q, metrics *m, dlab_ctx *ctx)
{
    dlab_capacity c = { .places = q->nodes, .read_fraction = is_symmetric(q) ? 0.5 : q->p->read_fraction };
    c.reads = dlab_sets_minimal(&q->reads, &c.read_count, &ctx->arena, &ctx->err);
    if (c.reads != NULL) c.writes = dlab_sets_minimal(&q->writes, &c.write_count, &ctx->arena, &ctx->err);
    if (c.writes == NULL || dlab_step(ctx, 1 + q->reads.words / 64)) return ctx->err.code;
    for (int32_t i = 0; i < q->nodes; i++) c.read_time[i] = c.write_time[i] = 1;
    if (c.read_count == 0 || c.write_count == 0) {
        m->load = m->capacity = 0;
        return DLAB_OK;
    }
    if (solve(&c, ctx)) return ctx->err.code;
    m->load = 1 / c.rate;
    for (int32_t i = 0; i < q->nodes; i++) {
        c.read_time[q->place[i]] = 1 / q->member[i].read_capacity;
        c.write_time[q->place[i]] = 1 / q->member[i].write_capacity;
    }
    if (solve(&c, ctx)) return ctx->err.code;
    m->capacity = c.rate;
    if (!dlab_wants(ctx, 0)) return DLAB_OK;
    if (c.read_fraction != q->p->read_fraction) {
        c.read_fraction = q->p->read_fraction;
        if (solve(&c, ctx)) return ctx->err.code;
    }
    return list_quorums(q, &c, true, ctx) ? ctx->err.code : list_quorums(q, &c, false, ctx);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    dlab_quorum q = { .half_is_enough = p->bug == BUG_EVEN_HALF_IS_MAJORITY,
                      .one_vote_each = p->bug == BUG_WEIGHTS_IGNORED };
    dlab_sets current;
    if (dlab_quorum_open(&q, &p->quorum, ctx) || dlab_step(ctx, 1 + q.both.words / 4)) return ctx->err.code;
    const double down = fmin(dlab_sets_missing(&q.both, &q.odds, q.scratch), 1);
    m->availability = 1 - down;
    m->downtime_per_year = down * DLAB_YEAR;
    m->read_availability = 1 - fmin(dlab_sets_missing(&q.reads, &q.odds, q.scratch), 1);
    m->write_availability = 1 - fmin(dlab_sets_missing(&q.writes, &q.odds, q.scratch), 1);
    if (dlab_quorum_current(&q, &current, ctx)) return ctx->err.code;
    m->read_availability_min = 1 - fmin(dlab_sets_missing(&current, &q.odds, q.scratch), 1);
    m->reads_find_last_write = memcmp(current.bits, q.reads.bits, current.words * sizeof *current.bits) == 0;
    m->reads_meet_writes = dlab_sets_meet(&q.reads, &q.writes);
    m->writes_meet_writes = dlab_sets_meet(&q.writes, &q.writes);
    m->read_quorum_size = dlab_sets_smallest(&q.reads);
    m->write_quorum_size = dlab_sets_smallest(&q.writes);
    dlab_quorum_leave_out_down(&q);
    m->resilience = dlab_sets_resilience(&q.both);
    m->zone_resilience = dlab_quorum_zone_resilience(&q);
    m->read_latency_p50 = dlab_quorum_latency(&q, &q.reads, 0.5, ctx);
    m->read_latency_p99 = dlab_quorum_latency(&q, &q.reads, 0.99, ctx);
    m->write_latency_p50 = dlab_quorum_latency(&q, &q.writes, 0.5, ctx);
    m->write_latency_p99 = dlab_quorum_latency(&q, &q.writes, 0.99, ctx);
    for (int32_t i = 0; i < q.nodes; i++) m->cost += (q.used >> i & 1) * q.member[i].node_price;
    return ctx->err.code ? ctx->err.code : share_load(&q, m, ctx);
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    return dlab_quorum_check(&((const params *)params_)->quorum, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *to)
{
    const dlab_quorum_params *p = &((const params *)params_)->quorum;
    (void)pool;
    if (p->zone_availability >= 1 || p->zones > 1 || p->nodes == 1 || p->members.count > 0) return;
    dlab_warn_about(to, DLAB_WARNING_SETTING, "zones",
                    "all nodes are in one zone: the system is never up more often than that zone");
}

/* A step is about a microsecond. The four latencies take some 300 passes over all sets. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const int64_t nodes = ((const params *)params_)->quorum.nodes;
    (void)pool;
    return 200 + (nodes > 12 ? ldexp(1, (int)nodes - 10) * 60 : 0);
}

#define NAME(column) #column,
static const char *const theory_columns[] = { DLAB_QUORUM_THEORIES(NAME) NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    dlab_quorum q = { .p = NULL };
    if (dlab_quorum_open(&q, &((const params *)params_)->quorum, ctx)) return ctx->err.code;
    const dlab_quorum_theory exact = dlab_quorum_expect(&q, ctx);
    memcpy(values, &exact, sizeof exact);
    return ctx->err.code;
}

const dlab_model dlab_quorum_system = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "quorum.system",
    .headline = "x=nodes:1:11 y=downtime_per_year by=node_availability:0.9|0.95|0.99",
    .essentials = "system nodes node_availability read_quorum write_quorum zones",
    .conditions = conditions,
    .omissions = DLAB_OMISSIONS({ .times = "read_latency",
                                  .share = "read_availability",
                                  .complement = true,
                                  .what = "reads find no quorum",
                                  .counted = "the others" },
                                { .times = "write_latency",
                                  .share = "write_availability",
                                  .complement = true,
                                  .what = "writes find no quorum",
                                  .counted = "the others" }),
    .title = "Quorum systems: availability, load and latency",
    .doc = "Majorities, weighted votes, grids, trees, majorities of zones, witnesses, or quorums of your "
           "own: which "
           "sets of nodes are enough for reads and writes? The model goes through all sets, so that its "
           "answers are "
           "exact: whether quorums always meet, how often none is up, how many nodes or zones can fail, the "
           "load of "
           "the busiest node, latency and price. dl.quorums reads them from expressions.",
    .leaves_out = "time: how long a node is down, and how replicas catch up afterwards",
    .source =
        "Gifford (SOSP 1979); Naor and Wool (SIAM J. Computing 27(2), 1998); Peleg and Wool (Information and "
        "Computation 123(2), 1995); Howard, Malkhi and Spiegelman, Flexible Paxos (OPODIS 2016); Whittaker "
        "et al., Read-Write Quorum Systems Made Practical (PaPoC 2021)",
    .outputs = output_tables,
    .bugs = bugs,
    .exact = true,
    .check = check,
    .warn_all = warn,
    .steps = steps,
    .failures = "1-writes_meet_writes 1-reads_meet_writes",
};
