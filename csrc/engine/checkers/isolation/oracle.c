/* Checks the levels by their definitions, for small histories. It uses no dependencies or cycles: it runs
 * every order of the committed transactions, and compares each read with the states of that run. Sets of
 * transactions and of states are bit masks. State p is the state after the first p transactions of the
 * order. */
#include <string.h>

#include "engine/checkers/isolation/index.h"

#define LEVEL(name) (1u << DLAB_ISOLATION_##name)
enum { TXNS = DLAB_ISOLATION_ORACLE_MAX, STEPS = DLAB_ISOLATION_ORACLE_STEPS };

typedef struct step {
    dlab_value value;
    uint32_t txn; /* TXNS: one that aborted */
    uint32_t key; /* identified by the first step that uses it */
    uint8_t kind;
    bool writes;
} step;

typedef struct oracle {
    const dlab_history *history;
    const dlab_isolation_options *options;
    step steps[STEPS];
    uint32_t step_count, count;
    uint32_t begin[TXNS], end[TXNS];
    uint32_t acknowledged, session[TXNS], real_time[TXNS], co_writers[TXNS];
    uint32_t order[TXNS], length, place[TXNS], before[TXNS + 1]; /* before[p]: the first p, as a set */
    uint32_t passed;
    uint64_t runs;
    bool stopped;
    bool ordered[STEPS]; /* by key: its reads agree on an order of the acknowledged appends */
} oracle;

static bool same(dlab_value a, dlab_value b) { return a.kind == b.kind && a.number == b.number; }

static bool is_initial(const oracle *o, dlab_value v)
{
    return v.kind == DLAB_VALUE_NIL || same(v, o->options->initial);
}

/* Store the steps whose writes a read returned, with NONE for a value that nobody wrote. Returns their
 * number. */
static uint32_t returned(const oracle *o, const step *read, uint32_t *writes)
{
    const bool single = read->value.kind != DLAB_VALUE_LIST;
    const uint32_t count = single ? !is_initial(o, read->value) : read->value.count;
    for (uint32_t k = 0; k < count && k <= STEPS; k++) {
        const dlab_value v = single ? read->value : dlab_history_elements(o->history, read->value)[k];
        writes[k] = NONE;
        for (uint32_t s = 0; s < o->step_count; s++)
            if (o->steps[s].writes && o->steps[s].key == read->key && same(o->steps[s].value, v))
                writes[k] = s;
    }
    return count <= STEPS ? count : STEPS + 1;
}

/* Append the steps in begin .. end - 1 that write this key to `writes`, and return the new count. */
static uint32_t gather(const oracle *o, uint32_t key, uint32_t begin, uint32_t end, uint32_t *writes,
                       uint32_t count)
{
    for (uint32_t s = begin; s < end; s++)
        if (o->steps[s].writes && o->steps[s].key == key) writes[count++] = s;
    return count;
}

static bool holds(const uint32_t *writes, uint32_t count, uint32_t write)
{
    for (uint32_t k = 0; k < count; k++)
        if (writes[k] == write) return true;
    return false;
}

/* What one read implies under the current order. */
typedef struct read_result {
    uint32_t states; /* bit p: it would return its result after the first p transactions of the order */
    uint32_t seen;   /* as bits: the other transactions whose writes it returned */
    uint32_t missed; /* as bits: the earlier transactions that wrote a version which it did not see */
    bool committed;  /* it is a read of committed data */
} read_result;

static read_result evaluate_read(const oracle *o, uint32_t s)
{
    const step *read = &o->steps[s];
    const uint32_t t = read->txn;
    uint32_t got[STEPS + 1], state[STEPS], own[STEPS], size = 0;
    const uint32_t count = returned(o, read, got), owned = gather(o, read->key, o->begin[t], s, own, 0);
    read_result v = { 0 };
    for (uint32_t k = 0; k < count; k++) v.seen |= 1u << o->steps[got[k]].txn & ~(1u << t);
    for (uint32_t p = 0; p <= o->place[t]; p++) {
        memcpy(state + size, own, owned * sizeof *own);
        const uint32_t all = size + owned;
        bool fits = read->kind == KEY_REGISTER
                        ? (all == 0 ? count == 0 : count == 1 && got[0] == state[all - 1])
                        : count == all;
        for (uint32_t k = 0; k < all && fits && read->kind != KEY_REGISTER; k++)
            fits = read->kind == KEY_LIST ? got[k] == state[k] : holds(got, count, state[k]);
        v.states |= (uint32_t)fits << p;
        if (p == o->place[t]) break;
        const uint32_t u = o->order[p], grown = gather(o, read->key, o->begin[u], o->end[u], state, size);
        for (; size < grown; size++)
            if (read->kind == KEY_PREDICATE ? !holds(got, count, state[size])
                                            : v.states != 0 && (read->kind == KEY_LIST || owned == 0))
                v.missed |= 1u << u;
    }
    /* A list that shows the reader's appends shows all that precedes them. */
    v.committed = read->kind == KEY_LIST && owned > 0 ? v.states >> o->place[t] & 1 : v.states != 0;
    if (read->kind != KEY_PREDICATE) return v;
    v.committed = (v.seen & ~o->before[o->place[t]]) == 0;
    for (uint32_t k = 0; k < owned; k++) v.committed &= holds(got, count, own[k]);
    return v;
}

/* Does one of `states` include all transactions of `needed`? */
static bool has_snapshot(const oracle *o, uint32_t states, uint32_t needed)
{
    for (uint32_t p = 0; p <= o->length; p++)
        if (states >> p & 1 && (needed & ~o->before[p]) == 0) return true;
    return false;
}

/* The transactions in `direct`, and all that those see. */
static uint32_t closure(uint32_t direct, const uint32_t *sees)
{
    uint32_t all = direct;
    for (uint32_t u = 0; u < TXNS; u++)
        if (direct >> u & 1) all |= sees[u];
    return all;
}

/* The levels whose axiom transaction t satisfies. Also updates `sees` for the three transitive levels. */
static uint32_t satisfies(const oracle *o, uint32_t t, uint32_t sees[3][TXNS])
{
    const uint32_t earlier = o->before[o->place[t]], now = 1u << o->place[t],
                   co_writers = o->co_writers[t] & earlier;
    const uint32_t session = o->session[t], past = session | o->real_time[t];
    uint32_t states = 2 * now - 1, item_states = states, seen = 0, missed = 0;
    bool monotonic = true;
    for (uint32_t s = o->begin[t]; s < o->end[t]; s++) {
        if (o->steps[s].writes) continue;
        const read_result v = evaluate_read(o, s);
        if (!v.committed) return 0;
        states &= v.states;
        seen |= v.seen;
        missed |= v.missed;
        if (o->steps[s].kind != KEY_PREDICATE) item_states &= v.states;
        monotonic &= !(seen & v.missed);
    }
    sees[0][t] = closure(seen | session, sees[0]);
    sees[1][t] = closure(seen | co_writers, sees[1]);
    sees[2][t] = closure(seen | co_writers | session, sees[2]);
    const bool in_session = !(session & ~earlier), serial = states & now;
    return LEVEL(READ_COMMITTED) | monotonic * LEVEL(MONOTONIC_ATOMIC_VIEW) |
           !(seen & missed) * LEVEL(READ_ATOMIC) | (in_session && !(sees[0][t] & missed)) * LEVEL(CAUSAL) |
           !(sees[1][t] & missed) * LEVEL(CONSISTENT_VIEW) |
           (in_session && !(sees[2][t] & missed)) * LEVEL(PARALLEL_SNAPSHOT_ISOLATION) |
           has_snapshot(o, states, session) * LEVEL(PREFIX) |
           ((item_states & now) != 0) * LEVEL(REPEATABLE_READ) |
           has_snapshot(o, states, co_writers) * LEVEL(SNAPSHOT_ISOLATION) |
           has_snapshot(o, states, co_writers | session) * LEVEL(STRONG_SESSION_SNAPSHOT_ISOLATION) |
           has_snapshot(o, states, co_writers | past) * LEVEL(STRONG_SNAPSHOT_ISOLATION) |
           serial * LEVEL(SERIALIZABLE) | (serial && in_session) * LEVEL(STRONG_SESSION_SERIALIZABLE) |
           (serial && !(past & ~earlier)) * LEVEL(STRICT_SERIALIZABLE);
}

/* The acknowledged appends that a read of a list shows. */
static uint32_t shown(const oracle *o, const step *read, uint32_t *writes)
{
    const uint32_t count = read->writes || read->kind != KEY_LIST ? 0 : returned(o, read, writes);
    uint32_t kept = 0;
    for (uint32_t k = 0; k < count; k++)
        if (o->acknowledged >> o->steps[writes[k]].txn & 1) writes[kept++] = writes[k];
    return kept;
}

/* For read uncommitted: does the current order explain every list on which the readers agree? */
static bool grows_in_order(const oracle *o)
{
    for (const step *read = o->steps; read < o->steps + o->step_count; read++) {
        uint32_t got[STEPS + 1], state[STEPS], size = 0;
        const uint32_t count = o->ordered[read->key] ? shown(o, read, got) : 0;
        for (uint32_t p = 0; p < o->length && count > 0; p++)
            size = gather(o, read->key, o->begin[o->order[p]], o->end[o->order[p]], state, size);
        if (count > 0 && memcmp(got, state, count * sizeof *got) != 0) return false;
    }
    return true;
}

/* Try every continuation of the current order, which satisfies `levels` so far. The depth is at most TXNS. */
static void extend(oracle *o, uint32_t levels, uint32_t sees[3][TXNS])
{
    const uint32_t p = o->length, placed = o->before[p];
    if (++o->runs % 256 == 0 && o->options->poll != NULL && !o->stopped)
        o->stopped = o->options->poll(o->options->poll_arg, 256 * (uint64_t)o->step_count);
    if (placed & ~o->acknowledged) levels &= ~LEVEL(READ_UNCOMMITTED);
    if ((levels & ~o->passed) == 0 || o->stopped) return;
    if ((o->acknowledged & ~placed) == 0) {
        if (levels & LEVEL(READ_UNCOMMITTED) && !grows_in_order(o)) levels &= ~LEVEL(READ_UNCOMMITTED);
        o->passed |= levels;
        return;
    }
    for (uint32_t t = 0; t < o->count; t++) {
        if (placed >> t & 1) continue;
        o->order[p] = t;
        o->place[t] = p;
        o->before[p + 1] = placed | 1u << t;
        o->length = p + 1;
        const uint32_t kept = levels > LEVEL(READ_UNCOMMITTED) ? satisfies(o, t, sees) : 0;
        extend(o, levels & (kept | LEVEL(READ_UNCOMMITTED)), sees);
    }
    o->length = p;
}

/* The write of another transaction that a register's writer had read last. */
static uint32_t source(const oracle *o, uint32_t write)
{
    uint32_t got[STEPS + 1];
    const step *w = &o->steps[write];
    for (uint32_t s = write; w->txn < TXNS && s-- > o->begin[w->txn];)
        if (!o->steps[s].writes && o->steps[s].key == w->key && returned(o, &o->steps[s], got) == 1 &&
            got[0] != NONE && o->steps[got[0]].txn != w->txn)
            return got[0];
    return NONE;
}

/* The conditions of every level: each value that a step reads was written before, and occurs once. */
static bool is_explicable(const oracle *o, uint32_t s)
{
    const step *at = &o->steps[s];
    uint32_t got[STEPS + 1];
    const uint32_t count = at->writes ? 0 : returned(o, at, got);
    for (uint32_t k = 0; k < count; k++)
        if (got[k] == NONE || holds(got, k, got[k]) || (o->steps[got[k]].txn == at->txn && got[k] > s))
            return false;
    for (uint32_t k = 0, w = s; at->writes && at->kind == KEY_REGISTER && k < o->step_count && w != NONE; k++)
        if ((w = source(o, w)) == s) return false;
    return true;
}

static void compare_steps(oracle *o)
{
    uint32_t a[STEPS + 1], b[STEPS + 1];
    for (uint32_t s = 0; s < o->step_count; s++) {
        const step *x = &o->steps[s];
        const uint32_t count = shown(o, x, a);
        o->ordered[s] = true;
        for (const step *y = o->steps; y < x; y++) {
            if (x->key != y->key || x->txn == TXNS || y->txn == TXNS) continue;
            const uint32_t other = shown(o, y, b);
            if (memcmp(a, b, (count < other ? count : other) * sizeof *a) != 0) o->ordered[x->key] = false;
            if (x->writes && y->writes && x->kind != KEY_PREDICATE) {
                o->co_writers[x->txn] |= 1u << y->txn;
                o->co_writers[y->txn] |= 1u << x->txn;
            }
        }
    }
}

static int take_steps(oracle *o, const dlab_txn_reader *reader, uint32_t k, uint32_t t, dlab_value *keys,
                      dlab_error *err)
{
    uint32_t length;
    int code = dlab_txn_length(reader, k, &length, err);
    for (uint32_t n = 0; n < length && code == DLAB_OK; n++) {
        dlab_txn_step s;
        if ((code = dlab_txn_step_at(reader, k, n, &s, err)) != DLAB_OK) break;
        if (!s.writes && !(o->acknowledged >> t & 1)) continue;
        if (o->step_count == STEPS)
            return dlab_fail(err, DLAB_ELIMIT, "the exhaustive definition takes at most %d steps", STEPS);
        uint32_t key = 0;
        for (keys[o->step_count] = *s.key; !same(keys[key], *s.key);) key++;
        for (const step *old = o->steps; old < o->steps + o->step_count; old++)
            if (old->key == key && ((s.kind && old->kind && s.kind != old->kind) ||
                                    (s.writes && old->writes && same(old->value, *s.value))))
                return dlab_fail(
                    err, DLAB_EINVAL,
                    "transaction %u repeats a write or uses a key as another kind: a key has one "
                    "kind, and each write needs a value of its own",
                    k);
        o->steps[o->step_count++] = (step){ *s.value, t, key, s.kind, s.writes };
        if (s.kind != KEY_UNUSED) o->steps[key].kind = s.kind;
    }
    return code;
}

static int take(oracle *o, dlab_error *err)
{
    const dlab_txn_reader reader = dlab_txn_reader_of(o->history);
    const dlab_operation *ops[TXNS];
    dlab_value keys[STEPS];
    if (reader.first_unreported != NONE)
        return dlab_fail(err, DLAB_EINVAL,
                         "the exhaustive definition needs the steps of all transactions, but one was invoked "
                         "without steps and never ended");
    for (uint32_t k = 0; k < dlab_history_count(o->history); k++) {
        const dlab_operation *op = dlab_history_at(o->history, k);
        const bool aborted =
            op->outcome == DLAB_HISTORY_FAIL && o->options->fail_semantics != DLAB_FAIL_MAYBE;
        if (!aborted && o->count == TXNS)
            return dlab_fail(
                err, DLAB_ELIMIT,
                "the exhaustive definition takes at most %d transactions that may have committed", TXNS);
        const uint32_t t = aborted ? TXNS : o->count++, begin = o->step_count;
        o->acknowledged |= (uint32_t)(op->outcome == DLAB_HISTORY_OK) << t;
        const int code = take_steps(o, &reader, k, t, keys, err);
        if (code != DLAB_OK) return code;
        if (aborted) continue;
        ops[t] = op;
        o->begin[t] = begin;
        o->end[t] = o->step_count;
        for (uint32_t u = 0; u < t; u++) {
            if (!(o->acknowledged >> u & 1)) continue;
            o->session[t] |= (uint32_t)(ops[u]->process == op->process) << u;
            o->real_time[t] |= (uint32_t)(ops[u]->returned < op->called) << u;
        }
    }
    for (uint32_t s = 0; s < o->step_count; s++) o->steps[s].kind = o->steps[o->steps[s].key].kind;
    return DLAB_OK;
}

int dlab_isolation_oracle(const dlab_history *history, const dlab_isolation_options *options,
                          uint32_t *passed, dlab_error *err)
{
    oracle o = { .history = history, .options = options };
    uint32_t sees[3][TXNS] = { { 0 } };
    *passed = 0;
    if (!history->ordered && dlab_history_count(history) > 0)
        return dlab_fail(err, DLAB_EINVAL, "the history is not complete: call dlab_history_complete first");
    const int code = take(&o, err);
    if (code != DLAB_OK) return code;
    for (uint32_t s = 0; s < o.step_count; s++)
        if (!is_explicable(&o, s)) return DLAB_OK;
    compare_steps(&o);
    extend(&o, DLAB_ALL_ISOLATION_LEVELS, sees);
    *passed = o.passed;
    return o.stopped ? dlab_fail(err, DLAB_ESTOP, "the check of isolation was stopped") : DLAB_OK;
}
