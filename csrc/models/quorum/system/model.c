/* Which nodes must agree, and what does that cost? A quorum system says which sets of nodes are enough for a
 * read or a write. The model answers for a given system: do quorums always meet, how often is none up, how
 * many nodes or zones can fail, how busy is the busiest node, how long does an operation wait, and what is
 * the price?
 *
 * All answers are exact. Up to 20 nodes the model goes through every set of nodes, and above it counts votes
 * (large.c). Assumptions: an operation asks all nodes and waits for the first quorum of replies; the load is
 * that of the best mix of quorums when only the nodes in nodes_down are down. A witness votes like other
 * nodes, but a quorum needs a full replica, too. Nodes lie independently of each other and of zones. Data are
 * signed, so one honest node in an overlap is enough. The systems and their sources are in system.h, the
 * linear program for the load in components/quorum_sets/load.h. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "components/quorum_sets/counting.h"
#include "components/quorum_sets/load.h"
#include "models/quorum/system/internal.h"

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
    double lie_probability;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, quorum, dlab_quorum_fields),
    DLAB_BUG_FIELD,
    DLAB_FIELD(
        params, lie_probability, DLAB_SHARE, .dflt = 0, .low = 0, .high = 0.1, .group = "Liars",
        .label = "Probability that a node lies",
        .doc = "Probability that a node is Byzantine. It may vote for both sides, which threatens safety, "
               "or stay silent, so availability and latency count it as down."),
    DLAB_END,
};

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

typedef dlab_quorum_metrics metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, availability, .max = 1,
               .doc = "Probability that the system is live: both reads and writes are possible. With "
                      "witnesses: if the replicas that are up hold the last write."),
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
    DLAB_FIELD(metrics, resilience, .min = -1, .max = DLAB_QUORUMS_NODES_MAX,
               .label = "Node failures tolerated",
               .doc = "Number of further nodes that can fail, whichever they are, while reads and writes go "
                      "on. -1: they are impossible already."),
    DLAB_FIELD(metrics, zone_resilience, .min = -1, .max = DLAB_QUORUMS_NODES_MAX,
               .label = "Zone failures tolerated",
               .doc = "Number of zones that can fail, whichever they are, while reads and writes go on. -1: "
                      "they are impossible already."),
    DLAB_FIELD(metrics, read_quorum_size, .max = DLAB_QUORUMS_NODES_MAX,
               .label = "Nodes in the smallest read quorum", .doc = "Nodes in the smallest read quorum."),
    DLAB_FIELD(metrics, write_quorum_size, .max = DLAB_QUORUMS_NODES_MAX,
               .label = "Nodes in the smallest write quorum", .doc = "Nodes in the smallest write quorum."),
    DLAB_FIELD(metrics, load, .max = 1 + 1e-9, .may_be_nan = true,
               .label = "Operations on the busiest node (%)",
               .doc = "Share of the operations that the busiest node takes part in, with the best mix of "
                      "quorums. Above 20 nodes, it needs equal votes."),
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
    DLAB_FIELD(metrics, overlap, .max = DLAB_QUORUMS_NODES_MAX, .label = "Nodes that two quorums share",
               .doc = "Smallest number of nodes that a read quorum and a write quorum have in common."),
    DLAB_FIELD(metrics, liars_tolerated, .min = -1, .max = DLAB_QUORUMS_NODES_MAX,
               .doc =
                   "Number of nodes that can lie, whichever they are, while the system stays safe and live. "
                   "-1: it is not both even without liars."),
    DLAB_FIELD(metrics, lying_votes_tolerated, .min = -1, .max = DLAB_QUORUMS_VOTES_MAX,
               .doc =
                   "Votes that liars may hold: fewer than any two quorums share, and no more than a quorum "
                   "can spare. Except in a majority without witnesses, each node counts as one vote."),
    DLAB_FIELD(metrics, safe_probability, .max = 1, .label = "Probability of safety",
               .doc = "Probability that every read quorum shares a node that does not lie with every write "
                      "quorum. With unequal votes above 20 nodes, it is a lower bound."),
    DLAB_FIELD(metrics, unsafe_probability, .max = 1, .label = "Probability that liars can break safety",
               .doc = "1 - safe_probability, with all its digits even if it is tiny."),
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

/* Emit each minimal quorum with its share of the operations. In the emitted bit set, bit i is node i;
 * internally the nodes are sorted by zone. */
static int list_quorums(const dlab_quorum *quorum, const dlab_capacity *capacity, bool reads, dlab_ctx *ctx)
{
    const uint32_t *sets = reads ? capacity->reads : capacity->writes;
    const size_t count = reads ? capacity->read_count : capacity->write_count;
    for (size_t i = 0; i < count; i++) {
        quorums_row row = { reads ? DLAB_QUORUM_READ : DLAB_QUORUM_WRITE, 0, 0 };
        for (int32_t node = 0; node < quorum->nodes; node++)
            row.members |= (sets[i] >> quorum->place[node] & 1) << node;
        for (int32_t k = 0; k < capacity->used; k++)
            if ((reads ? capacity->use[k].read : capacity->use[k].write) == sets[i])
                row.share += capacity->use[k].rate / capacity->rate;
        if (dlab_emit(ctx, 0, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int solve_and_charge(dlab_capacity *capacity, dlab_ctx *ctx)
{
    if (dlab_capacity_solve(capacity, &ctx->err)) return ctx->err.code;
    return dlab_step(ctx, 1 + capacity->looked_at / 500);
}

/* Do reads and writes have the same quorums and cost the same? Then their mix does not matter. */
static bool is_symmetric(const dlab_quorum *quorum)
{
    for (int32_t i = 0; i < quorum->nodes; i++)
        if (quorum->member[i].read_capacity != quorum->member[i].write_capacity) return false;
    return memcmp(quorum->reads.bits, quorum->writes.bits,
                  quorum->reads.words * sizeof *quorum->reads.bits) == 0;
}

/* Solve two linear programs: for the load, in which every operation costs the same, and for the capacity,
 * which uses each node's service times. If the read fraction cannot matter, 0.5 is used, so that it does not
 * affect rounding either. */
static int measure_load(const dlab_quorum *quorum, metrics *measured, dlab_ctx *ctx)
{
    dlab_capacity capacity = { .places = quorum->nodes,
                               .read_fraction =
                                   is_symmetric(quorum) ? 0.5 : quorum->settings->read_fraction };
    capacity.reads = dlab_sets_minimal(&quorum->reads, &capacity.read_count, &ctx->arena, &ctx->err);
    if (capacity.reads != NULL)
        capacity.writes = dlab_sets_minimal(&quorum->writes, &capacity.write_count, &ctx->arena, &ctx->err);
    if (capacity.writes == NULL || dlab_step(ctx, 1 + quorum->reads.words / 64)) return ctx->err.code;
    for (int32_t i = 0; i < quorum->nodes; i++) capacity.read_time[i] = capacity.write_time[i] = 1;
    if (capacity.read_count == 0 || capacity.write_count == 0) {
        measured->load = measured->capacity = 0;
        return DLAB_OK;
    }
    if (solve_and_charge(&capacity, ctx)) return ctx->err.code;
    measured->load = 1 / capacity.rate;
    for (int32_t i = 0; i < quorum->nodes; i++) {
        capacity.read_time[quorum->place[i]] = 1 / quorum->member[i].read_capacity;
        capacity.write_time[quorum->place[i]] = 1 / quorum->member[i].write_capacity;
    }
    if (solve_and_charge(&capacity, ctx)) return ctx->err.code;
    measured->capacity = capacity.rate;
    if (!dlab_wants(ctx, 0)) return DLAB_OK;
    if (capacity.read_fraction != quorum->settings->read_fraction) {
        capacity.read_fraction = quorum->settings->read_fraction;
        if (solve_and_charge(&capacity, ctx)) return ctx->err.code;
    }
    return list_quorums(quorum, &capacity, true, ctx) ? ctx->err.code
                                                      : list_quorums(quorum, &capacity, false, ctx);
}

static int measure_overlap(const dlab_quorum *quorum, metrics *measured, dlab_ctx *ctx)
{
    dlab_sets overlaps;
    double lies[DLAB_QUORUM_NODES_MAX];
    if (dlab_sets_overlaps(&quorum->reads, &quorum->writes, &overlaps, &ctx->arena, &ctx->err))
        return ctx->err.code;
    for (int32_t i = 0; i < quorum->nodes; i++) lies[quorum->place[i]] = quorum->member[i].lie_probability;
    const dlab_odds odds = dlab_independent_odds(lies, quorum->nodes);
    const dlab_yes_no unsafe = dlab_sets_probability(&overlaps, &odds, quorum->scratch);
    measured->overlap = dlab_sets_smallest(&overlaps);
    measured->unsafe_probability = unsafe.yes;
    measured->safe_probability = unsafe.no;
    return DLAB_OK;
}

static void count_tolerated_liars(const dlab_quorum *quorum, metrics *measured)
{
    const dlab_quorum_params *settings = quorum->settings;
    measured->liars_tolerated = measured->overlap - 1;
    if (measured->resilience < measured->liars_tolerated) measured->liars_tolerated = measured->resilience;
    measured->lying_votes_tolerated = measured->liars_tolerated;
    const bool has_bug = quorum->half_is_enough || quorum->one_vote_each;
    if (settings->system != DLAB_QUORUM_MAJORITY || settings->quorums.count > 0 || settings->witnesses > 0 ||
        has_bug)
        return;
    int64_t votes_down = 0;
    for (int32_t i = 0; i < settings->nodes_down; i++) votes_down += quorum->member[i].votes;
    measured->lying_votes_tolerated = dlab_lying_votes(dlab_quorum_votes_needed(quorum, DLAB_QUORUM_READ),
                                                       dlab_quorum_votes_needed(quorum, DLAB_QUORUM_WRITE),
                                                       dlab_quorum_votes(quorum), votes_down);
}

static int measure_by_sets(dlab_quorum *quorum, metrics *measured, dlab_ctx *ctx)
{
    dlab_sets current;
    if (dlab_step(ctx, 1 + quorum->both.words / 4) || measure_overlap(quorum, measured, ctx))
        return ctx->err.code;
    const double down = fmin(dlab_sets_missing(&quorum->both, &quorum->odds, quorum->scratch), 1);
    measured->availability = 1 - down;
    measured->downtime_per_year = down * DLAB_YEAR;
    measured->read_availability =
        1 - fmin(dlab_sets_missing(&quorum->reads, &quorum->odds, quorum->scratch), 1);
    measured->write_availability =
        1 - fmin(dlab_sets_missing(&quorum->writes, &quorum->odds, quorum->scratch), 1);
    if (dlab_quorum_current_reads(quorum, &current, ctx)) return ctx->err.code;
    measured->read_availability_min =
        1 - fmin(dlab_sets_missing(&current, &quorum->odds, quorum->scratch), 1);
    measured->reads_find_last_write =
        memcmp(current.bits, quorum->reads.bits, current.words * sizeof *current.bits) == 0;
    measured->reads_meet_writes = dlab_sets_meet(&quorum->reads, &quorum->writes);
    measured->writes_meet_writes = dlab_sets_meet(&quorum->writes, &quorum->writes);
    measured->read_quorum_size = dlab_sets_smallest(&quorum->reads);
    measured->write_quorum_size = dlab_sets_smallest(&quorum->writes);
    dlab_quorum_leave_out_down(quorum);
    measured->resilience = dlab_sets_resilience(&quorum->both);
    measured->zone_resilience = dlab_quorum_zone_resilience(quorum);
    measured->read_latency_p50 = dlab_quorum_latency(quorum, &quorum->reads, 0.5, ctx);
    measured->read_latency_p99 = dlab_quorum_latency(quorum, &quorum->reads, 0.99, ctx);
    measured->write_latency_p50 = dlab_quorum_latency(quorum, &quorum->writes, 0.5, ctx);
    measured->write_latency_p99 = dlab_quorum_latency(quorum, &quorum->writes, 0.99, ctx);
    for (int32_t i = 0; i < quorum->nodes; i++)
        measured->cost += (quorum->used >> i & 1) * quorum->member[i].node_price;
    return ctx->err.code ? ctx->err.code : measure_load(quorum, measured, ctx);
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *settings = params_;
    metrics *measured = metrics_;
    dlab_quorum quorum = { .lie_probability = settings->lie_probability,
                           .half_is_enough = settings->bug == BUG_EVEN_HALF_IS_MAJORITY,
                           .one_vote_each = settings->bug == BUG_WEIGHTS_IGNORED };
    const dlab_quorum_params system = dlab_quorum_settings(&settings->quorum, ctx->pool);
    if (dlab_quorum_open(&quorum, &system, ctx)) return ctx->err.code;
    if (dlab_quorum_is_large(quorum.settings)) (void)dlab_quorum_measure_large(&quorum, measured, ctx);
    else (void)measure_by_sets(&quorum, measured, ctx);
    count_tolerated_liars(&quorum, measured);
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const dlab_quorum_params system = dlab_quorum_settings(&((const params *)params_)->quorum, pool);
    return dlab_quorum_check(&system, pool, err);
}

static void warn(const void *params_, const dlab_pool *pool, dlab_warnings *warnings)
{
    const dlab_quorum_params *settings = &((const params *)params_)->quorum;
    (void)pool;
    if (settings->zone_availability >= 1 || settings->zones > 1 || settings->nodes == 1 ||
        settings->members.count > 0)
        return;
    dlab_warn_about(warnings, DLAB_WARNING_SETTING, "zones",
                    "all nodes are in one zone: the system is never up more often than that zone");
}

/* A step is about a microsecond. The four latencies take some 300 passes over all sets, or some 50 counts
 * of the votes of a large system. */
static double steps(const void *params_, const dlab_pool *pool)
{
    const int64_t nodes = dlab_quorum_settings(&((const params *)params_)->quorum, pool).nodes;
    if (nodes > DLAB_QUORUM_NODES_MAX) return 200 + 0.2 * pow((double)nodes, 1.5);
    return 200 + (nodes > 12 ? ldexp(1, (int)nodes - 10) * 60 : 0);
}

#define NAME(column) #column,
static const char *const theory_columns[] = { DLAB_QUORUM_THEORIES(NAME) NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    dlab_quorum quorum = { .lie_probability = ((const params *)params_)->lie_probability };
    const dlab_quorum_params system = dlab_quorum_settings(&((const params *)params_)->quorum, ctx->pool);
    if (dlab_quorum_open(&quorum, &system, ctx)) return ctx->err.code;
    const dlab_quorum_theory exact = dlab_quorum_expect(&quorum, ctx);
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
           "own: which sets of nodes are enough for reads and writes? The answers are exact, for up to 10 "
           "000 nodes: whether quorums always meet, how often none is up, how many nodes or zones can fail "
           "or lie, the load of the busiest node, latency and price. dl.quorums reads them from expressions.",
    .leaves_out = "time: how long a node is down, and how replicas catch up afterwards",
    .rules = DLAB_RULES(
        { .text = "Zones fail independently of each other, and so do the nodes of a zone that is up." },
        { .text =
              "An operation succeeds whenever a quorum is up: no link fails, and no election takes time." },
        { .text = "The load is that of the best mix of quorums." },
        { .text = "A lying node does whatever is worse: it votes for both sides, or stays silent.",
          .when = "lie_probability" }),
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
    .results_version = 1,
    .failures = "1-writes_meet_writes 1-reads_meet_writes 1-safe_probability",
};
