/* Runs each kind of search by itself, and replays the order that it finds on a store of registers. The replay
 * follows the axioms and reads the steps from the history, so it shares no arcs or versions with the
 * solver. */
#ifndef ISOLATION_REPLAY_H
#define ISOLATION_REPLAY_H
#include "isolation_audit.h"

#include <stdlib.h>

#include "engine/checkers/isolation/solver.h"

enum { SNAPSHOT, COMMIT };
enum { VIEWS_MAX = 400 };

typedef struct moment {
    uint64_t position;
    uint32_t txn, kind;
} moment;

typedef struct replay {
    const dlab_history *history;
    uint32_t implied;
    uint64_t (*positions)[2];
    int64_t *value;    /* by key; 0: nil */
    uint64_t *written; /* by key: 1 + the position of the last commit to it */
    uint64_t *session; /* by process: 1 + the position of its last commit */
} replay;

typedef struct touch {
    int64_t key, value;
    bool writes;
} touch;

/* Step k of a transaction; false beyond the last. */
static inline bool touch_at(const dlab_history *h, uint32_t txn, uint32_t k, touch *a)
{
    const dlab_operation *op = dlab_history_at(h, txn);
    const dlab_value steps = op->outcome == DLAB_HISTORY_OK ? op->result : op->argument;
    if (k >= steps.count) return false;
    const dlab_value *part = dlab_history_elements(h, dlab_history_elements(h, steps)[k]);
    *a = (touch){ part[1].number, part[2].kind == DLAB_VALUE_INT ? part[2].number : 0,
                  part[0].number == DLAB_F_W };
    return true;
}

/* The last value that a transaction writes to a key before step `end`, or `otherwise`. */
static inline int64_t last_write(const dlab_history *h, uint32_t txn, uint32_t end, int64_t key,
                                 int64_t otherwise)
{
    touch a;
    for (uint32_t k = 0; k < end && touch_at(h, txn, k, &a); k++)
        if (a.writes && a.key == key) otherwise = a.value;
    return otherwise;
}

static inline bool is_ok(const dlab_history *h, uint32_t txn)
{
    return dlab_history_at(h, txn)->outcome == DLAB_HISTORY_OK;
}

static inline int by_position(const void *a, const void *b)
{
    const moment *x = a, *y = b;
    return x->position != y->position ? (x->position > y->position ? 1 : -1) : (int)x->kind - (int)y->kind;
}

/* The levels at which a transaction sees a prefix of the order. */
static inline void replay_prefixes(replay *r, const moment *moments, uint32_t count)
{
    const dlab_history *h = r->history;
    const bool serial = r->implied & LEVEL(REPEATABLE_READ);
    uint32_t latest_call = 0; /* of the transactions that have taken their snapshot */
    for (const moment *m = moments; m < moments + count; m++) {
        const dlab_operation *op = dlab_history_at(h, m->txn);
        const uint64_t snapshot = r->positions[m->txn][SNAPSHOT], commit = r->positions[m->txn][COMMIT];
        touch a;
        assert_true(serial ? snapshot == commit : snapshot < commit);
        if (m->kind == SNAPSHOT) {
            for (uint32_t k = 0; is_ok(h, m->txn) && touch_at(h, m->txn, k, &a); k++)
                assert_true(a.writes || a.value == last_write(h, m->txn, k, a.key, r->value[a.key]));
            if (op->called > latest_call) latest_call = op->called;
            continue;
        }
        if (r->implied & LEVEL(STRONG_SNAPSHOT_ISOLATION) && is_ok(h, m->txn))
            assert_true(latest_call < op->returned);
        for (uint32_t k = 0; r->implied & LEVEL(SNAPSHOT_ISOLATION) && touch_at(h, m->txn, k, &a); k++)
            assert_true(!a.writes || r->written[a.key] <= snapshot);
        for (uint32_t k = 0; touch_at(h, m->txn, k, &a); k++) {
            if (!a.writes) continue;
            r->value[a.key] = a.value;
            r->written[a.key] = commit + 1;
        }
    }
}

/* Does transaction t have to see the earlier transaction u itself? */
static inline bool must_see(const replay *r, uint32_t t, uint32_t u)
{
    const dlab_history *h = r->history;
    touch a;
    for (uint32_t k = 0; touch_at(h, t, k, &a); k++) {
        const int64_t written = last_write(h, u, UINT32_MAX, a.key, 0);
        if (written != 0 && (a.writes ? r->implied & LEVEL(CONSISTENT_VIEW) : written == a.value))
            return true;
    }
    return r->implied & LEVEL(CAUSAL) && u < t && is_ok(h, u) &&
           dlab_history_at(h, u)->process == dlab_history_at(h, t)->process;
}

/* The levels at which a transaction sees some earlier ones, and all that they saw. Its snapshot and its
 * commit have one position, so every other moment is enough. */
static inline void replay_views(replay *r, const moment *moments, uint32_t count)
{
    static bool sees[VIEWS_MAX][VIEWS_MAX];
    for (uint32_t i = 0; i < count / 2; i++) {
        const uint32_t t = moments[2 * i].txn;
        touch a;
        memset(sees[i], 0, i);
        for (uint32_t j = i; j-- > 0;) {
            if (sees[i][j] || !must_see(r, t, moments[2 * j].txn)) continue;
            sees[i][j] = true;
            for (uint32_t k = 0; k < j; k++) sees[i][k] |= sees[j][k];
        }
        for (uint32_t k = 0; is_ok(r->history, t) && touch_at(r->history, t, k, &a); k++) {
            int64_t value = 0;
            for (uint32_t j = 0; j < i && !a.writes; j++)
                if (sees[i][j]) value = last_write(r->history, moments[2 * j].txn, UINT32_MAX, a.key, value);
            assert_true(a.writes || a.value == last_write(r->history, t, k, a.key, value));
        }
    }
}

/* Only the choice of the transactions that count as committed is taken from the index. */
static inline void replay_order(const dlab_isolation_index *index, int level, uint64_t (*positions)[2])
{
    size_t names = 1; /* keys and processes are numbered below this */
    for (uint32_t t = 0; t < index->count; t++)
        while ((size_t)dlab_history_at(index->history, t)->process >= names) names *= 2;
    for (uint32_t k = 0; k < index->key_count; k++)
        while ((size_t)index->keys[k].name.number >= names) names *= 2;
    replay *r = &(replay){ index->history,   dlab_isolation_implied(level),
                           positions,        calloc(names, 8),
                           calloc(names, 8), calloc(names, 8) };
    moment *moments = calloc(2 * (size_t)index->count + 1, sizeof *moments);
    uint32_t count = 0;
    for (uint32_t t = 0; t < index->count; t++) {
        const dlab_operation *op = dlab_history_at(r->history, t);
        const bool committed = index->txns[t].status == TXN_COMMITTED;
        assert_true(op->outcome == DLAB_HISTORY_INFO || committed == is_ok(r->history, t));
        if (!committed) continue;
        if (r->implied & LEVEL(CAUSAL)) assert_true(r->session[op->process] <= positions[t][SNAPSHOT]);
        if (is_ok(r->history, t)) r->session[op->process] = positions[t][COMMIT] + 1;
        for (uint32_t kind = SNAPSHOT; kind <= COMMIT; kind++)
            moments[count++] = (moment){ positions[t][kind], t, kind };
    }
    qsort(moments, count, sizeof *moments, by_position);
    if (level >= DLAB_ISOLATION_PREFIX) replay_prefixes(r, moments, count);
    else if (level >= DLAB_ISOLATION_CAUSAL && count <= 2 * VIEWS_MAX) replay_views(r, moments, count);
    free(moments);
    free(r->value);
    free(r->written);
    free(r->session);
}

/* The verdict of one search on a level; unknown also if the level is lost before any search. The order of a
 * yes is replayed if all keys are registers. */
static inline int32_t search_alone(trial *t, int level, int guide)
{
    const uint32_t cycles = (1u << 3 * DLAB_CYCLE_SHAPES) - 1;
    uint32_t *involved = calloc(dlab_history_count(&t->history) + 1, sizeof *involved);
    uint64_t(*positions)[2] = calloc(dlab_history_count(&t->history) + 1, sizeof *positions);
    dlab_isolation_result result = { .involved = involved, .arena.memory = &t->memory };
    dlab_isolation_index index = { &t->history, .options = t->options, .result = &result,
                                   .memory = &t->memory };
    dlab_txn_graph g = { .index = &index };
    dlab_isolation_witness witness;
    int32_t verdict = DLAB_VERDICT_UNKNOWN;
    if (dlab_isolation_index_open(&index) == DLAB_OK &&
        !(result.found & ~cycles & dlab_isolation_forbidden(level)) &&
        dlab_txn_graph_open(&g, &index, ORDERS, false) == DLAB_OK)
        verdict = dlab_solver_search(&g, dlab_isolation_rule(level), guide, &witness, positions);
    bool registers = true;
    for (uint32_t k = 0; k < index.key_count; k++)
        registers &= index.keys[k].kind == KEY_REGISTER || index.keys[k].kind == KEY_UNUSED;
    if (verdict == DLAB_VERDICT_YES && registers) replay_order(&index, level, positions);
    t->err = index.err;
    dlab_txn_graph_close(&g);
    dlab_isolation_index_close(&index);
    dlab_isolation_result_free(&result);
    free(positions);
    free(involved);
    return verdict;
}

#endif
