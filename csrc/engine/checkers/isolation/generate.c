/* Generates histories of a multi-version store. At each tick a random client makes its next move: it calls,
 * runs one step, commits or aborts, or gets its response. The level decides which versions a read sees and
 * which conflicts abort a transaction. Levels that differ only in a replicated store are run alike: causal as
 * prefix, and parallel snapshot isolation as snapshot isolation. */
#include "engine/checkers/isolation/script.h"
#include "engine/containers/rows.h"

#define NONE UINT32_MAX
enum { CLIENTS_MAX = 10000, OPS_MAX = 1000, LIST_WRITES = 32 };

/* When reads look at the store, and how old their snapshot may be. */
enum { DIRTY, EACH_STEP, SNAPSHOT, AT_COMMIT };
enum { FRESH, SESSION, STALE };

static const struct mode {
    uint8_t reads, age;
    bool first_committer_wins;
} modes[DLAB_ISOLATION_COUNT] = {
    [DLAB_ISOLATION_READ_UNCOMMITTED] = { DIRTY, FRESH, false },
    [DLAB_ISOLATION_READ_COMMITTED] = { EACH_STEP, STALE, false },
    [DLAB_ISOLATION_MONOTONIC_ATOMIC_VIEW] = { EACH_STEP, FRESH, false },
    [DLAB_ISOLATION_READ_ATOMIC] = { SNAPSHOT, STALE, false },
    [DLAB_ISOLATION_CAUSAL] = { SNAPSHOT, SESSION, false },
    [DLAB_ISOLATION_CONSISTENT_VIEW] = { SNAPSHOT, STALE, true },
    [DLAB_ISOLATION_PARALLEL_SNAPSHOT_ISOLATION] = { SNAPSHOT, SESSION, true },
    [DLAB_ISOLATION_PREFIX] = { SNAPSHOT, SESSION, false },
    [DLAB_ISOLATION_REPEATABLE_READ] = { AT_COMMIT, FRESH, false },
    [DLAB_ISOLATION_SNAPSHOT_ISOLATION] = { SNAPSHOT, STALE, true },
    [DLAB_ISOLATION_STRONG_SESSION_SNAPSHOT_ISOLATION] = { SNAPSHOT, SESSION, true },
    [DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION] = { SNAPSHOT, FRESH, true },
    [DLAB_ISOLATION_SERIALIZABLE] = { AT_COMMIT, STALE, false },
    [DLAB_ISOLATION_STRONG_SESSION_SERIALIZABLE] = { AT_COMMIT, SESSION, false },
    [DLAB_ISOLATION_STRICT_SERIALIZABLE] = { AT_COMMIT, FRESH, false },
};

typedef struct version {
    uint32_t value, commit, before;
} version;

typedef struct key {
    uint32_t last, given; /* its newest version; the number of values assigned to writes */
    uint32_t holder;      /* of its write lock */
} key;

typedef struct step {
    uint32_t f, key;
    uint32_t needs; /* the transaction aborts if the key has changed since this commit */
    dlab_value value;
} step;

typedef struct client {
    step *steps;
    int64_t process;
    uint32_t count, move;    /* move 0 calls; then one for each step, one to commit, and one for the answer */
    uint32_t snapshot, past; /* how many commits it sees; how many its session has seen or made */
    bool writes, aborts;
    dlab_value call;
} client;

typedef struct store {
    const dlab_transaction_generator *g;
    struct mode mode;
    dlab_rng *rng;
    dlab_history *history;
    dlab_error *err;
    DLAB_TYPED_ROWS(version) versions;
    DLAB_TYPED_ROWS(key) keys;
    DLAB_TYPED_ROWS(dlab_value) values;
    client *clients;
    uint32_t *slots; /* the keys in use, then the predicates: number + 1 */
    uint32_t commits;
    int64_t started, processes, due[DLAB_ANOMALY_COUNT];
    uint64_t work;
} store;

static bool chance(store *m, double p) { return dlab_rng_unit(m->rng) < p; }
static bool is_write(const step *s) { return s->f != DLAB_F_R && s->f != DLAB_SCRIPT_SELECT; }
static key *key_of(store *m, const step *s) { return &m->keys.rows[s->key]; }

#define PUSH(m, array, ...) ((void)dlab_rows_push(array, (m)->history->memory, (m)->err, __VA_ARGS__))

static void plan_step(store *m, step *s)
{
    const dlab_transaction_generator *g = m->g;
    const bool predicate = chance(m, g->predicate_fraction), reads = chance(m, g->read_fraction);
    const bool lists = g->kind == DLAB_TRANSACTIONS_LIST_APPEND;
    const int64_t limit = g->writes_per_key    ? g->writes_per_key
                          : lists || predicate ? LIST_WRITES
                                               : INT64_MAX;
    uint32_t *slot =
        &m->slots[dlab_rng_below(m->rng, (uint64_t)g->keys) + (predicate ? (uint64_t)g->keys : 0)];
    if (*slot == 0 || (!reads && m->keys.rows[*slot - 1].given >= limit)) {
        PUSH(m, &m->keys, (key){ NONE, 0, NONE });
        if (m->err->code != DLAB_OK) return;
        *slot = (uint32_t)m->keys.count;
    }
    *s = (step){ .key = *slot - 1, .needs = NONE };
    s->f = predicate ? (reads ? DLAB_SCRIPT_SELECT : DLAB_SCRIPT_INSERT)
           : reads   ? DLAB_F_R
           : lists   ? DLAB_F_APPEND
                     : DLAB_F_W;
    if (!reads) s->value = dlab_int(++key_of(m, s)->given);
}

static dlab_value steps_of(store *m, const client *c)
{
    dlab_value steps[OPS_MAX], list = dlab_nil();
    for (uint32_t k = 0; k < c->count && m->err->code == DLAB_OK; k++)
        (void)dlab_script_step(m->history, c->steps[k].f, c->steps[k].key, c->steps[k].value, &steps[k],
                               m->err);
    if (m->err->code == DLAB_OK) (void)dlab_history_list(m->history, steps, c->count, &list, m->err);
    return list;
}

static uint32_t take_snapshot(store *m, const client *c)
{
    const uint64_t lag = m->mode.age == FRESH ? 0 : dlab_rng_below(m->rng, (uint64_t)m->g->clients / 2 + 2);
    const uint32_t oldest = m->mode.age == SESSION ? c->past : 0;
    return lag > m->commits - oldest ? oldest : m->commits - (uint32_t)lag;
}

static void call(store *m, client *c)
{
    c->count = (uint32_t)(m->g->min_ops +
                          (int64_t)dlab_rng_below(m->rng, (uint64_t)(m->g->max_ops - m->g->min_ops + 1)));
    c->writes = c->aborts = false;
    c->snapshot = take_snapshot(m, c);
    for (uint32_t k = 0; k < c->count && m->err->code == DLAB_OK; k++) {
        plan_step(m, &c->steps[k]);
        c->writes |= is_write(&c->steps[k]);
    }
    c->call = steps_of(m, c);
    if (m->err->code == DLAB_OK)
        (void)dlab_script_event(m->history, c->process, DLAB_HISTORY_INVOKE, c->call, m->err);
}

/* Step k reads the state after the first `commits` commits, plus the transaction's own writes. */
static void read_key(store *m, client *c, uint32_t k, uint32_t commits)
{
    step *s = &c->steps[k];
    const version *versions = m->versions.rows;
    const bool whole = s->f == DLAB_SCRIPT_SELECT || m->g->kind == DLAB_TRANSACTIONS_LIST_APPEND;
    m->values.count = 0;
    for (uint32_t own = k; own-- > 0 && m->mode.reads != DIRTY;)
        if (c->steps[own].key == s->key && is_write(&c->steps[own])) {
            PUSH(m, &m->values, c->steps[own].value);
            if (c->steps[own].f == DLAB_F_APPEND) s->needs = commits;
        }
    for (uint32_t v = key_of(m, s)->last; v != NONE && (whole || m->values.count == 0);
         v = versions[v].before) {
        const dlab_value value = dlab_int(versions[v].value);
        if (versions[v].commit <= commits) PUSH(m, &m->values, value);
    }
    dlab_value *values = m->values.rows;
    const size_t count = m->values.count;
    m->work += count + k;
    if (!whole) {
        s->value = count > 0 ? values[0] : dlab_nil();
        return;
    }
    for (size_t a = 0; a < count / 2; a++) {
        const dlab_value newer = values[a];
        values[a] = values[count - 1 - a];
        values[count - 1 - a] = newer;
    }
    (void)dlab_history_list(m->history, values, count, &s->value, m->err);
}

static void install(store *m, const step *s)
{
    PUSH(m, &m->versions, (version){ (uint32_t)s->value.number, m->commits, key_of(m, s)->last });
    if (m->err->code == DLAB_OK) key_of(m, s)->last = (uint32_t)m->versions.count - 1;
}

static void run_step(store *m, client *c, uint32_t k)
{
    step *s = &c->steps[k];
    const uint32_t self = (uint32_t)(c - m->clients);
    if (c->aborts || m->mode.reads == AT_COMMIT) return;
    if (!is_write(s)) {
        read_key(m, c, k, m->mode.reads == SNAPSHOT ? c->snapshot : take_snapshot(m, c));
    } else if (m->mode.reads == DIRTY) {
        c->aborts = key_of(m, s)->holder != NONE && key_of(m, s)->holder != self;
        if (!c->aborts) {
            key_of(m, s)->holder = self;
            s->needs = 0;
            install(m, s);
        }
    } else if (m->mode.first_committer_wins && s->f != DLAB_SCRIPT_INSERT) {
        s->needs = c->snapshot;
    }
}

/* For a store that writes in place: release the locks, and undo the writes after an abort. */
static void release(store *m, const client *c)
{
    for (const step *s = c->steps; s < c->steps + c->count; s++) {
        if (s->needs == NONE) continue;
        key_of(m, s)->holder = NONE;
        if (c->aborts) key_of(m, s)->last = m->versions.rows[key_of(m, s)->last].before;
    }
}

static void commit(store *m, client *c)
{
    c->aborts |= chance(m, m->g->abort_rate);
    if (m->mode.reads == DIRTY) {
        release(m, c);
        return;
    }
    const bool locks_items = m->g->level == DLAB_ISOLATION_REPEATABLE_READ;
    if (m->mode.reads == AT_COMMIT && c->writes && !locks_items) c->snapshot = m->commits;
    for (uint32_t k = 0; k < c->count && !c->aborts; k++) {
        const step *s = &c->steps[k];
        const uint32_t last = key_of(m, s)->last;
        if (m->mode.reads == AT_COMMIT && !is_write(s))
            read_key(m, c, k, locks_items && s->f == DLAB_F_R ? m->commits : c->snapshot);
        c->aborts = last != NONE && m->versions.rows[last].commit > s->needs;
    }
    if (c->aborts) return;
    m->commits += c->writes;
    c->past = c->writes ? m->commits : c->snapshot;
    for (const step *s = c->steps; s < c->steps + c->count; s++)
        if (is_write(s)) install(m, s);
}

static void respond(store *m, client *c)
{
    const int32_t type = chance(m, m->g->crash_rate) ? DLAB_HISTORY_INFO
                         : c->aborts                 ? DLAB_HISTORY_FAIL
                                                     : DLAB_HISTORY_OK;
    const dlab_value steps = type == DLAB_HISTORY_OK ? steps_of(m, c) : c->call;
    if (m->err->code == DLAB_OK) (void)dlab_script_event(m->history, c->process, type, steps, m->err);
    if (type == DLAB_HISTORY_INFO) c->process = m->processes++;
}

/* Insert the textbook case of each planted anomaly that is due. */
static void plant_anomalies(store *m)
{
    enum { KEYS = 2, PROCESSES = 4 }; /* that a textbook case uses at most */
    for (int a = 0; a < DLAB_ANOMALY_COUNT && m->g->planted != 0; a++) {
        if (!(m->g->planted >> a & 1) || m->due[a] != m->started || m->err->code != DLAB_OK) continue;
        bool lists = m->g->kind == DLAB_TRANSACTIONS_LIST_APPEND;
        const char *script = dlab_script_of(a, &lists);
        (void)dlab_script_play(m->history, script, lists, (int64_t)m->keys.count, m->processes, m->err);
        (void)dlab_rows_extend(&m->keys, KEYS, m->history->memory, m->err);
        m->processes += PROCESSES;
    }
}

static void run(store *m)
{
    const dlab_transaction_generator *g = m->g;
    for (int a = 0; a < DLAB_ANOMALY_COUNT; a++)
        m->due[a] = (int64_t)dlab_rng_below(m->rng, (uint64_t)g->transactions + 1);
    plant_anomalies(m);
    for (int64_t active = g->clients; active > 0 && m->err->code == DLAB_OK;) {
        client *c = &m->clients[dlab_rng_below(m->rng, (uint64_t)g->clients)];
        const uint32_t move = c->move;
        if (move == NONE) continue;
        c->move++;
        if (move == 0 && m->started == g->transactions) {
            c->move = NONE;
            active--;
        } else if (move == 0) {
            call(m, c);
            m->started++;
            plant_anomalies(m);
        } else if (move <= c->count) run_step(m, c, move - 1);
        else if (move == c->count + 1) commit(m, c);
        else {
            respond(m, c);
            c->move = 0;
        }
        if (++m->work < 16384) continue;
        if (g->poll != NULL && g->poll(g->poll_arg, m->work))
            (void)dlab_fail(m->err, DLAB_ESTOP, "the generation of transactions was stopped");
        m->work = 0;
    }
}

static int check_generator(const dlab_transaction_generator *g, dlab_error *err)
{
    const struct {
        const char *name;
        double value, min, max;
    } ranges[] = { { "kind", g->kind, 0, DLAB_TRANSACTIONS_REGISTER },
                   { "level", g->level, 0, DLAB_ISOLATION_COUNT - 1 },
                   { "transactions", (double)g->transactions, 0, 1e8 },
                   { "clients", (double)g->clients, 1, CLIENTS_MAX },
                   { "keys", (double)g->keys, 1, 1e8 },
                   { "min_ops", (double)g->min_ops, 1, OPS_MAX },
                   { "max_ops", (double)g->max_ops, (double)g->min_ops, OPS_MAX },
                   { "transactions * max_ops", (double)g->transactions * (double)g->max_ops, 0, 1e9 },
                   { "writes_per_key", (double)g->writes_per_key, 0, 1e9 },
                   { "read_fraction", g->read_fraction, 0, 1 },
                   { "predicate_fraction", g->predicate_fraction, 0, 1 },
                   { "abort_rate", g->abort_rate, 0, 1 },
                   { "crash_rate", g->crash_rate, 0, 1 },
                   { "planted", g->planted, 0, (1u << DLAB_ANOMALY_COUNT) - 1 } };
    for (size_t k = 0; k < sizeof ranges / sizeof *ranges; k++)
        if (!(ranges[k].value >= ranges[k].min && ranges[k].value <= ranges[k].max))
            return dlab_fail(err, DLAB_ERANGE, "%s = %g is outside [%g, %g]", ranges[k].name, ranges[k].value,
                             ranges[k].min, ranges[k].max);
    return DLAB_OK;
}

int dlab_generate_transactions(const dlab_transaction_generator *generator, dlab_rng *rng,
                               dlab_history *history, dlab_error *err)
{
    const int code = check_generator(generator, err);
    if (code != DLAB_OK) return code;
    const size_t clients = (size_t)generator->clients, ops = (size_t)generator->max_ops;
    dlab_error own = { 0 };
    dlab_arena arena = { .memory = history->memory };
    store m = { generator, modes[generator->level], rng, history, &own, .processes = generator->clients };
    m.clients = dlab_arena_alloc(&arena, clients, sizeof *m.clients, &own);
    m.slots = dlab_arena_alloc(&arena, 2 * (size_t)generator->keys, sizeof *m.slots, &own);
    step *steps = dlab_arena_alloc(&arena, clients, ops * sizeof *steps, &own);
    for (size_t c = 0; c < clients && own.code == DLAB_OK; c++)
        m.clients[c] = (client){ .steps = steps + c * ops, .process = (int64_t)c };
    if (own.code == DLAB_OK) run(&m);
    if (own.code == DLAB_OK) (void)dlab_history_complete(history, &own);
    dlab_rows_free(&m.versions, history->memory);
    dlab_rows_free(&m.keys, history->memory);
    dlab_rows_free(&m.values, history->memory);
    dlab_arena_free(&arena);
    return own.code == DLAB_OK ? DLAB_OK : dlab_fail(err, own.code, "%s", own.text);
}
