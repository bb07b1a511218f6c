/* Decides each isolation level. A level fails if the history has an anomaly that it forbids, and holds if a
 * stronger level holds. The solver decides the remaining levels, the strongest first. */
#include "engine/checkers/isolation/solver.h"

#define LEVEL(name) (1u << DLAB_ISOLATION_##name)
#define ANOMALY(name) (1u << DLAB_ANOMALY_##name)

/* The mask of all cycle anomalies up to a shape. `orders` is 1 to include the process variants, and 2 for the
 * real-time variants too. */
#define CYCLES(shape, orders)   \
    ((2 * ANOMALY(shape) - 1) * \
     (1u | ((orders) > 0) << DLAB_CYCLE_SHAPES | ((orders) > 1) << 2 * DLAB_CYCLE_SHAPES))

static const struct {
    uint32_t implies, forbids; /* besides what the implied levels do */
    dlab_level_rule rule;
} levels[DLAB_ISOLATION_COUNT] = {
    [DLAB_ISOLATION_READ_UNCOMMITTED] = { 0,
                                          ANOMALY(G0) | ANOMALY(DUPLICATE_ELEMENTS) | ANOMALY(FUTURE_READ) |
                                              ANOMALY(CYCLIC_VERSIONS) | ANOMALY(UNWRITTEN_VALUE),
                                          { { WW, 0 }, VISIBLE_NONE } },
    [DLAB_ISOLATION_READ_COMMITTED] = { LEVEL(READ_UNCOMMITTED),
                                        ANOMALY(G1A) | ANOMALY(G1B) | ANOMALY(G1C) | ANOMALY(DIRTY_UPDATE) |
                                            ANOMALY(INCOMPATIBLE_ORDER) | ANOMALY(INTERNAL),
                                        { { FLOW, 0 }, VISIBLE_NONE } },
    [DLAB_ISOLATION_MONOTONIC_ATOMIC_VIEW] = { LEVEL(READ_COMMITTED), 0, { { FLOW, 0 }, VISIBLE_MONOTONIC } },
    [DLAB_ISOLATION_READ_ATOMIC] = { LEVEL(MONOTONIC_ATOMIC_VIEW),
                                     ANOMALY(FRACTURED_READ) | ANOMALY(NON_REPEATABLE_READ),
                                     { { FLOW, 0 }, VISIBLE_DIRECT } },
    [DLAB_ISOLATION_CAUSAL] = { LEVEL(READ_ATOMIC),
                                CYCLES(G1C, 1),
                                { { FLOW | PROCESS, 0 }, VISIBLE_TRANSITIVE } },
    [DLAB_ISOLATION_CONSISTENT_VIEW] = { LEVEL(READ_ATOMIC),
                                         CYCLES(G_SINGLE, 0) | ANOMALY(LOST_UPDATE),
                                         { { FLOW, 0 }, VISIBLE_WRITERS } },
    [DLAB_ISOLATION_PARALLEL_SNAPSHOT_ISOLATION] = { LEVEL(CAUSAL) | LEVEL(CONSISTENT_VIEW),
                                                     CYCLES(G_SINGLE, 1),
                                                     { { FLOW | PROCESS, 0 }, VISIBLE_WRITERS } },
    [DLAB_ISOLATION_PREFIX] = { LEVEL(CAUSAL),
                                0,
                                { { FLOW | PROCESS | MISSED, WR | PROCESS }, VISIBLE_NONE } },
    [DLAB_ISOLATION_REPEATABLE_READ] = { LEVEL(READ_COMMITTED),
                                         ANOMALY(G2_ITEM) | ANOMALY(LOST_UPDATE) |
                                             ANOMALY(NON_REPEATABLE_READ),
                                         { { FLOW | RW, 0 }, VISIBLE_NONE } },
    [DLAB_ISOLATION_SNAPSHOT_ISOLATION] = { LEVEL(CONSISTENT_VIEW),
                                            CYCLES(G_NONADJACENT, 0),
                                            { { FLOW | MISSED, FLOW }, VISIBLE_NONE } },
    [DLAB_ISOLATION_STRONG_SESSION_SNAPSHOT_ISOLATION] = { LEVEL(SNAPSHOT_ISOLATION) | LEVEL(PREFIX) |
                                                               LEVEL(PARALLEL_SNAPSHOT_ISOLATION),
                                                           CYCLES(G_NONADJACENT, 1),
                                                           { { FLOW | PROCESS | MISSED, FLOW | PROCESS },
                                                             VISIBLE_NONE } },
    [DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION] = { LEVEL(STRONG_SESSION_SNAPSHOT_ISOLATION),
                                                   CYCLES(G_NONADJACENT, 2),
                                                   { { FLOW | ORDERS | MISSED, FLOW | ORDERS },
                                                     VISIBLE_NONE } },
    [DLAB_ISOLATION_SERIALIZABLE] = { LEVEL(SNAPSHOT_ISOLATION) | LEVEL(REPEATABLE_READ),
                                      CYCLES(G2, 0),
                                      { { FLOW | MISSED, 0 }, VISIBLE_NONE } },
    [DLAB_ISOLATION_STRONG_SESSION_SERIALIZABLE] = { LEVEL(SERIALIZABLE) |
                                                         LEVEL(STRONG_SESSION_SNAPSHOT_ISOLATION),
                                                     CYCLES(G2, 1),
                                                     { { FLOW | PROCESS | MISSED, 0 }, VISIBLE_NONE } },
    [DLAB_ISOLATION_STRICT_SERIALIZABLE] = { LEVEL(STRONG_SESSION_SERIALIZABLE) |
                                                 LEVEL(STRONG_SNAPSHOT_ISOLATION),
                                             CYCLES(G2, 2),
                                             { { FLOW | ORDERS | MISSED, 0 }, VISIBLE_NONE } },
};

dlab_level_rule dlab_isolation_rule(int level) { return levels[level].rule; }

uint32_t dlab_isolation_implied(int level)
{
    if (level < 0 || level >= DLAB_ISOLATION_COUNT) return 0;
    uint32_t implied = 1u << level;
    for (int k = level; k >= 0; k--)
        if (implied >> k & 1) implied |= levels[k].implies;
    return implied;
}

uint32_t dlab_isolation_forbidden(int level)
{
    const uint32_t implied = dlab_isolation_implied(level);
    uint32_t forbidden = 0;
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++)
        if (implied >> k & 1) forbidden |= levels[k].forbids;
    return forbidden;
}

/* The best anomaly to show that a level fails: one that the weakest implied level forbids, and preferably one
 * that needs no cycle. */
static int32_t best_anomaly(const dlab_isolation_index *index, int level)
{
    const uint32_t implied = dlab_isolation_implied(level), cycles = CYCLES(G2, 2);
    for (int k = 0; k <= level; k++) {
        uint32_t found = implied >> k & 1 ? index->result->found & levels[k].forbids : 0;
        if (k == DLAB_ISOLATION_REPEATABLE_READ && implied >> k & 1 && !index->predicates)
            found |= index->result->found & CYCLES(G2, 0);
        if (found) return __builtin_ctz(found & ~cycles ? found & ~cycles : found);
    }
    return DLAB_NO_ANOMALY;
}

static int32_t decide(dlab_txn_graph *g, int level)
{
    dlab_isolation_index *index = g->index;
    const dlab_level_rule rule = levels[level].rule;
    dlab_isolation_witness *witness = &index->result->level[level].witness;
    const int32_t anomaly = best_anomaly(index, level);
    if (anomaly != DLAB_NO_ANOMALY) {
        *witness = index->result->anomaly[anomaly].witness;
        return DLAB_VERDICT_NO;
    }
    if (level <= DLAB_ISOLATION_READ_COMMITTED || index->options.bug == DLAB_ISOLATION_BUG_NO_RW_EDGES)
        return DLAB_VERDICT_YES;
    /* No read saw the loose versions of lists, so any serial order suits them. */
    if (level >= DLAB_ISOLATION_SERIALIZABLE && !index->registers && !g->thinned) return DLAB_VERDICT_YES;
    return dlab_solver_decide(g, rule, witness);
}

static bool take_cycle(dlab_txn_graph *g, int level, bool assumed)
{
    dlab_isolation_witness *witness = &g->index->result->level[level].witness;
    if (!dlab_txn_cycle(g, levels[level].rule.cycles)) return false;
    *witness = dlab_txn_witness(g->index, g->walk.rows, g->walk.count);
    witness->assumed = assumed;
    return true;
}

/* Does a level that holds, with another order of the versions, forbid what this witness shows? */
static bool is_avoidable(const dlab_isolation_result *r, const dlab_isolation_witness *witness)
{
    for (int k = 0; k < DLAB_ISOLATION_COUNT && witness->assumed; k++)
        if (r->passed >> k & 1 && levels[k].forbids >> witness->anomaly & 1) return true;
    return false;
}

/* For a level that fails under every order of the versions: take the witness from an order under which a
 * weaker level holds. */
static void find_witness(dlab_txn_graph *g, int level)
{
    dlab_isolation_index *index = g->index;
    uint32_t untried = dlab_isolation_implied(level) & index->result->passed;
    if (take_cycle(g, level, false)) return;
    for (int k = level - 1; k >= DLAB_ISOLATION_READ_COMMITTED && index->err.code == DLAB_OK; k--) {
        dlab_isolation_witness unused;
        dlab_txn_graph whole;
        if (!(untried >> k & 1)) continue;
        untried &= ~dlab_isolation_implied(k);
        (void)dlab_solver_decide(g, levels[k].rule, &unused);
        const bool taken =
            dlab_txn_graph_open(&whole, index, levels[level].rule.cycles.kinds & ORDERS, true) == DLAB_OK &&
            take_cycle(&whole, level, true);
        dlab_txn_graph_close(&whole);
        if (taken && !is_avoidable(index->result, &index->result->level[level].witness)) return;
    }
}

/* Give each failed level a witness: that of a weaker level that failed, or else one of its own. */
static void give_witnesses(dlab_txn_graph *g)
{
    dlab_isolation_index *index = g->index;
    dlab_isolation_result *r = index->result;
    for (int level = 0; level < DLAB_ISOLATION_COUNT && index->err.code == DLAB_OK; level++) {
        const uint32_t weaker = dlab_isolation_implied(level) & r->failed & ~(1u << level);
        dlab_isolation_witness *witness = &r->level[level].witness;
        if (weaker) r->failed |= 1u << level;
        if (!(r->failed >> level & 1)) continue;
        if (weaker && (witness->anomaly == DLAB_NO_ANOMALY || witness->assumed))
            *witness = r->level[31 - __builtin_clz(weaker)].witness;
        if (witness->anomaly == DLAB_NO_ANOMALY) find_witness(g, level);
        if (index->err.code != DLAB_OK || DLAB_CHECK(&index->err, witness->anomaly != DLAB_NO_ANOMALY))
            return;
        if (level <= DLAB_ISOLATION_READ_ATOMIC && witness->anomaly == DLAB_ANOMALY_G_SINGLE &&
            !dlab_value_equal(index->history, witness->edges[0].key, witness->edges[1].key)) {
            const dlab_dependency *saw = &witness->edges[witness->edges[0].kind != DLAB_DEPENDENCY_WR];
            witness->anomaly = DLAB_ANOMALY_FRACTURED_READ;
            witness->transaction = saw->to;
            witness->other = saw->from;
        }
        if (!is_avoidable(r, witness)) dlab_txn_record(index, *witness);
    }
}

/* The solver can run out of steps on writes that nobody read, because nothing constrains their order. Real
 * time does constrain it, so try to prove an undecided level through a stronger one that includes real time.
 * Only a yes is conclusive. */
static void try_real_time(dlab_isolation_index *index, uint32_t asked)
{
    static const int timed[] = { DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION,
                                 DLAB_ISOLATION_STRICT_SERIALIZABLE };
    dlab_isolation_result *r = index->result;
    for (size_t k = 0; k < sizeof timed / sizeof *timed && index->err.code == DLAB_OK; k++) {
        const uint32_t implied = dlab_isolation_implied(timed[k]);
        if (asked >> timed[k] & 1 || implied & r->failed || !(implied & asked & ~r->passed)) continue;
        dlab_txn_graph g;
        dlab_isolation_witness unused;
        if (dlab_txn_graph_open(&g, index, ORDERS, false) == DLAB_OK &&
            dlab_solver_decide(&g, levels[timed[k]].rule, &unused) == DLAB_VERDICT_YES)
            r->passed |= implied & asked;
        dlab_txn_graph_close(&g);
    }
}

static void check_levels(dlab_isolation_index *index)
{
    dlab_isolation_result *r = index->result;
    dlab_txn_graph g;
    uint32_t asked = 0;
    uint8_t orders = 0;
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++)
        if (index->options.levels >> k & 1) {
            asked |= dlab_isolation_implied(k);
            orders |= levels[k].rule.cycles.kinds & ORDERS;
        }
    if (dlab_txn_graph_open(&g, index, orders, false) == DLAB_OK) {
        for (uint32_t e = 0; e < g.first[index->count]; e++) r->edges += (g.kinds[e] & (FLOW | MISSED)) != 0;
        dlab_txn_find_anomalies(&g, orders);
        if (index->options.bug != DLAB_ISOLATION_BUG_NO_RW_EDGES) dlab_txn_find_fractures(&g);
        if (g.thinned)
            r->undecided |= CYCLES(G2, 0) & ~CYCLES(G1C, 0) & ~(index->predicates ? 0 : ANOMALY(G2));
    }
    for (int k = DLAB_ISOLATION_COUNT - 1; k >= 0 && index->err.code == DLAB_OK; k--) {
        if (r->passed >> k & 1 || (!(asked >> k & 1) && best_anomaly(index, k) == DLAB_NO_ANOMALY)) continue;
        const int32_t verdict = decide(&g, k);
        if (verdict == DLAB_VERDICT_YES) r->passed |= dlab_isolation_implied(k);
        if (verdict == DLAB_VERDICT_NO) r->failed |= 1u << k;
    }
    try_real_time(index, asked);
    if (index->err.code == DLAB_OK) give_witnesses(&g);
    dlab_txn_graph_close(&g);
}

/* Check the history once. *unknown_seen tells whether a transaction of unknown outcome was taken as
 * committed. */
static int check_once(dlab_isolation_index index, bool *unknown_seen, dlab_error *err)
{
    dlab_isolation_result *r = index.result;
    const dlab_isolation_witness none = { DLAB_NO_ANOMALY, .transaction = NONE, .other = NONE };
    *r = (dlab_isolation_result){ .count = dlab_history_count(index.history), .arena.memory = index.memory };
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++) r->level[k].witness = none;
    for (int k = 0; k < DLAB_ANOMALY_COUNT; k++) r->anomaly[k].witness = none;
    r->involved = dlab_isolation_index_numbers(&index, &r->arena, r->count);
    if (index.err.code == DLAB_OK && dlab_isolation_index_open(&index) == DLAB_OK) check_levels(&index);
    for (uint32_t t = 0; t < index.count && index.err.code == DLAB_OK; t++) {
        r->committed += index.txns[t].status == TXN_COMMITTED;
        r->aborted += index.txns[t].status == TXN_ABORTED;
        r->unknown += index.txns[t].status == TXN_UNKNOWN;
    }
    dlab_isolation_index_poll(&index);
    r->keys = index.key_count;
    r->steps = index.steps;
    *unknown_seen = index.unknown_seen;
    dlab_isolation_index_close(&index);
    if (index.err.code == DLAB_OK) return DLAB_OK;
    dlab_isolation_result_free(r);
    return dlab_fail(err, index.err.code, "%s", index.err.text);
}

/* Check read uncommitted again with unknown outcomes as aborts: it allows dirty reads, so a transaction whose
 * writes were read may still have aborted. */
static int recheck_read_uncommitted(dlab_isolation_index index, dlab_error *err)
{
    dlab_isolation_result *r = index.result, again;
    bool unused;
    index.result = &again;
    index.unknown_aborts = true;
    index.options.levels = LEVEL(READ_UNCOMMITTED);
    const int code = check_once(index, &unused, err);
    if (code != DLAB_OK) return code;
    dlab_isolation_witness witness = again.level[DLAB_ISOLATION_READ_UNCOMMITTED].witness;
    dlab_dependency *edges = dlab_arena_alloc(&r->arena, witness.count + 1, sizeof *edges, &index.err);
    for (uint32_t k = 0; k < witness.count && edges != NULL; k++) edges[k] = witness.edges[k];
    witness.edges = witness.count > 0 ? edges : NULL;
    r->level[DLAB_ISOLATION_READ_UNCOMMITTED].witness = witness;
    r->passed = again.passed & LEVEL(READ_UNCOMMITTED);
    r->failed = DLAB_ALL_ISOLATION_LEVELS & ~r->passed;
    index.result = r;
    if (r->passed == 0 && edges != NULL) dlab_txn_record(&index, witness);
    dlab_isolation_result_free(&again);
    return edges != NULL ? DLAB_OK : dlab_fail(err, index.err.code, "%s", index.err.text);
}

static void sum_up(dlab_isolation_result *r)
{
    r->strongest = r->passed;
    r->undecided &= ~r->found;
    for (int k = 0; k < DLAB_ISOLATION_COUNT; k++) {
        r->level[k].verdict = r->passed >> k & 1   ? DLAB_VERDICT_YES
                              : r->failed >> k & 1 ? DLAB_VERDICT_NO
                                                   : DLAB_VERDICT_UNKNOWN;
        r->level[k].holds = r->level[k].verdict == DLAB_VERDICT_YES;
        if (!r->level[k].holds) continue;
        r->strongest &= ~dlab_isolation_implied(k) | 1u << k;
        r->undecided &= ~dlab_isolation_forbidden(k);
    }
}

int dlab_check_transactions(const dlab_history *history, const dlab_isolation_options *options,
                            dlab_memory *memory, dlab_isolation_result *result, dlab_error *err)
{
    dlab_isolation_index index = {
        .history = history, .options = *options, .result = result, .memory = memory
    };
    bool unknown_seen;
    *result = (dlab_isolation_result){ .arena.memory = memory };
    if (!history->ordered && dlab_history_count(history) > 0)
        return dlab_fail(err, DLAB_EINVAL, "the history is not complete: call dlab_history_complete first");
    if (options->levels > DLAB_ALL_ISOLATION_LEVELS)
        return dlab_fail(err, DLAB_ERANGE, "levels = %#x has bits that name no level", options->levels);
    if (options->max_cycle == 1 || options->max_cycle > 256)
        return dlab_fail(err, DLAB_ERANGE, "max_cycle = %u is outside [2, 256]", options->max_cycle);
    if (index.options.levels == 0) index.options.levels = DLAB_ALL_ISOLATION_LEVELS;
    if (index.options.max_cycle == 0) index.options.max_cycle = 8;
    int code = check_once(index, &unknown_seen, err);
    if (code == DLAB_OK && unknown_seen && result->failed & LEVEL(READ_COMMITTED))
        code = recheck_read_uncommitted(index, err);
    if (code == DLAB_OK) sum_up(result);
    else dlab_isolation_result_free(result);
    return code;
}

void dlab_isolation_result_free(dlab_isolation_result *result)
{
    dlab_arena_free(&result->arena);
    *result = (dlab_isolation_result){ .arena.memory = result->arena.memory };
}
