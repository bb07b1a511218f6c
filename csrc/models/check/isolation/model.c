/* Which anomalies does an isolation level let through? A history of transactions is searched for them, and
 * held against every level (<distlab/isolation.h>).
 *
 * The history is one that was recorded (`history`), or that of a made-up store which keeps the level `store`,
 * with textbook anomalies planted in it if asked. Two witnesses watch the checker: the store knows what it
 * keeps and what was planted (false_alarms, missed), and small histories are also judged by trying every
 * order of their transactions (disagreements). */
#include <stdlib.h>
#include <string.h>

#include <distlab/vocabulary.h>

#include "engine/checkers/isolation/script.h"

#define BUGS(X)                                                                                         \
    X(NONE, "none", "The checker as it should be.", NULL, NULL)                                         \
    X(NO_RW_EDGES, "no_rw_edges",                                                                       \
      "What a read missed is ignored, so write skew, read skew and lost updates pass as serializable.", \
      "theory.disagreements", "store=read_committed transaction_count=6 keys=2 reps=200")

DLAB_DEFINE_BUGS(BUGS);

enum { TRANSACTIONS_MAX = 10000000, CLIENTS_MAX = 10000, KEYS_MAX = 1000000, OPS_MAX = 1000 };

typedef struct params {
    dlab_ref history;
    int32_t generator, store;
    int64_t transaction_count, clients, keys, max_ops;
    double read_fraction, predicate_fraction, fail_fraction, crash_fraction;
    uint32_t planted;
    int32_t level;
    bool realtime;
    int64_t max_cycle, search_steps;
    int32_t bug;
} params;

#define LEVEL_NAME(code, name, axiom) name,
#define ANOMALY_NAME(code, name, label, meaning) name,
static const char *const level_names[] = { DLAB_ISOLATION_LEVELS(LEVEL_NAME) NULL };
static const char *const strongest_names[] = { "none", DLAB_ISOLATION_LEVELS(LEVEL_NAME) NULL };
static const char *const anomaly_names[] = { DLAB_ANOMALIES(ANOMALY_NAME) NULL };

/* One value of one step of an event. */
typedef struct history_row {
    int64_t event;
    double time;
    int64_t process;
    int32_t type;
    int64_t step;
    int32_t f;
    int64_t key, value;
} history_row;

#define STEPS(X) \
    X(NO_STEP, "none") X(READ, "r") X(APPEND, "append") X(SELECT, "select") X(INSERT, "insert") X(WRITE, "w")
#define STEP_NAME(code, name) name,
enum { STEPS(DLAB_CODE) };
static const char *const step_names[] = { STEPS(STEP_NAME) NULL };

#define STEP(m, ...) DLAB_FIELD(history_row, m, __VA_ARGS__)
static const dlab_field history_columns[] = {
    STEP(event, .max = 1e15, .doc = "Number of the event: the start or end of a transaction."),
    STEP(time, .unit = "s", .max = 1e9, .doc = "Time of the event."),
    STEP(process, .max = 1e15, .doc = "Process that runs the transaction."),
    STEP(type, .choices = DLAB_NAMES(DLAB_HISTORY_TYPES),
         .doc = "invoke: a transaction starts; ok: it has committed; fail: it was aborted; info: unknown."),
    STEP(step, .max = 1e9, .doc = "Number of the step in its transaction."),
    STEP(f, .choices = step_names, .doc = "What the step does. The row of an invoke has none."),
    STEP(key, .max = 1e15, .doc = "List, register or predicate."),
    STEP(value, .max = 1e15,
         .doc = "A value that was written or seen; 0: none. A list takes a row for each."),
    DLAB_END,
};
static const dlab_table history_table =
    DLAB_ROWS(history, "The steps of all transactions, a row for each value.");

#define PARAM(m, ...) DLAB_FIELD(params, m, __VA_ARGS__)
static const dlab_field param_fields[] = {
    PARAM(history, .table = &history_table, .group = "History",
          .doc = "A recorded history, in the form of the output table history; in Python also dl.table(h) of "
                 "any History of transactions, such as run.history. None: one is made up."),
    PARAM(generator, .choices = DLAB_NAMES(DLAB_TRANSACTION_KINDS), .group = "Made-up history",
          .doc = "Type of the keys. A read of a list shows the order of its writes; for registers it is "
                 "searched."),
    PARAM(store, .choices = level_names, .dflt = DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION,
          .doc = "Isolation level that the made-up store keeps."),
    PARAM(transaction_count, .dflt = 250, .min = 1, .max = TRANSACTIONS_MAX, .low = 2, .high = 5000,
          .log_scale = true, .doc = "Number of transactions."),
    PARAM(clients, .dflt = 10, .min = 1, .max = CLIENTS_MAX, .low = 1, .high = 30,
          .doc = "Number of clients; each has one transaction open at a time."),
    PARAM(keys, .dflt = 10, .min = 1, .max = KEYS_MAX, .low = 1, .high = 100,
          .doc = "Number of keys in use at a time. A fresh list replaces one after 32 appends."),
    PARAM(max_ops, .dflt = 4, .min = 1, .max = OPS_MAX, .low = 1, .high = 10,
          .doc = "Largest number of steps of a transaction; the number is uniform from 1."),
    PARAM(read_fraction, DLAB_SHARE, .dflt = 0.5, .doc = "Share of the steps that read."),
    PARAM(predicate_fraction, DLAB_SHARE,
          .doc = "Share of the steps that select by a predicate or insert a row."),
    PARAM(fail_fraction, DLAB_SHARE, .high = 0.3,
          .doc = "Share of the transactions that abort on their own."),
    PARAM(crash_fraction, DLAB_SHARE, .high = 0.3,
          .doc = "Share of the transactions whose outcome stays unknown."),
    PARAM(planted, .choices = anomaly_names, .doc = "Anomalies of which a textbook case is added."),
    PARAM(level, .choices = level_names, .dflt = DLAB_ISOLATION_SERIALIZABLE, .group = "Check",
          .doc = "Isolation level that the history is held against."),
    PARAM(realtime, .dflt = 1, .doc = "Whether cycles and levels that depend on real time are checked."),
    PARAM(max_cycle, .dflt = 8, .min = 2, .max = 256, .low = 2, .high = 16,
          .doc = "Length up to which cycles are counted. Verdicts take cycles of any length into account."),
    PARAM(search_steps, DLAB_OFF(0), .min = 1, .max = 1e15, .low = 100, .high = 1e8, .log_scale = true,
          .doc =
              "Steps of the search for one level after which its verdict is unknown. None: 2e7, plus 200 for "
              "each read and write."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_ratio passed, undecided;
    int32_t strongest;
    double anomalies, found[DLAB_ANOMALY_COUNT];
    double cycle_length;
    int64_t committed, dependencies;
    dlab_ratio false_alarms, missed, disagreements;
} metrics;

#define FOUND .max = INFINITY, .may_be_nan = true
#define FOUND_FIELD(code, name_, label, meaning)                                 \
    { .name = name_,                                                             \
      .offset = offsetof(metrics, found) + DLAB_ANOMALY_##code * sizeof(double), \
      .type = DLAB_TYPE_OF(metrics, anomalies),                                  \
      FOUND,                                                                     \
      .doc = "Cases of " label ": " meaning "." },
#define METRIC(m, ...) DLAB_FIELD(metrics, m, __VA_ARGS__)
static const dlab_field metric_fields[] = {
    METRIC(passed, DLAB_MEASURED_SHARE, .doc = "Share of the histories that satisfy `level`."),
    METRIC(undecided, DLAB_MEASURED_SHARE,
           .doc = "Share of the histories whose verdict on `level` is unknown."),
    METRIC(strongest, .choices = strongest_names,
           .doc = "Strongest level that the history satisfies; of several, the last in this list."),
    METRIC(anomalies, FOUND,
           .doc = "Cases of all anomalies together. One that was neither found nor ruled out is NaN in its "
                  "own column."),
    DLAB_ANOMALIES(FOUND_FIELD) /* each with its comma */
    METRIC(cycle_length, FOUND, .doc = "Transactions in the cycle that refutes `level`; NaN: there is none."),
    METRIC(committed, DLAB_COUNTED, .doc = "Transactions that committed."),
    METRIC(dependencies, DLAB_COUNTED, .doc = "Pairs of transactions with a ww, wr or rw edge between them."),
    METRIC(false_alarms, DLAB_MEASURED_SHARE,
           .doc = "Share of the levels that the made-up store keeps and that fail the check."),
    METRIC(missed, DLAB_MEASURED_SHARE,
           .doc = "Share of the levels that a planted anomaly breaks and that pass the check."),
    METRIC(
        disagreements, DLAB_MEASURED_SHARE,
        .doc =
            "Share of the verdicts that differ from trying every order; for up to 6 made-up transactions."),
    DLAB_END,
};

typedef struct levels_row {
    int32_t level, verdict, anomaly;
} levels_row;
static const char *const accuser_names[] = { "none", DLAB_ANOMALIES(ANOMALY_NAME) NULL };
static const dlab_field levels_columns[] = {
    DLAB_FIELD(levels_row, level, .choices = level_names, .doc = "Isolation level."),
    DLAB_FIELD(levels_row, verdict, .choices = DLAB_NAMES(DLAB_VERDICTS),
               .doc = "Whether the history satisfies it."),
    DLAB_FIELD(levels_row, anomaly, .choices = accuser_names, .doc = "Anomaly that refutes it."),
    DLAB_END,
};

typedef struct cycles_row {
    int32_t anomaly;
    int64_t earlier, later;
    int32_t kind;
    int64_t key;
} cycles_row;
static const dlab_field cycles_columns[] = {
    DLAB_FIELD(cycles_row, anomaly, .choices = anomaly_names, .doc = "Anomaly that the cycle shows."),
    DLAB_FIELD(cycles_row, earlier, DLAB_COUNTED,
               .doc = "Transaction that must come first, numbered by its start."),
    DLAB_FIELD(cycles_row, later, DLAB_COUNTED, .doc = "Transaction that must come after it."),
    DLAB_FIELD(cycles_row, kind, .choices = DLAB_NAMES(DLAB_DEPENDENCIES), .doc = "Kind of the dependency."),
    DLAB_FIELD(cycles_row, key, .min = -1, .max = INFINITY, .doc = "Key that it is about; -1: none."),
    DLAB_END,
};

enum { HISTORY_TABLE, LEVELS_TABLE, CYCLES_TABLE };
static const dlab_table output_tables[] = {
    DLAB_ROWS(history, "The steps of all transactions, a row for each value."),
    DLAB_ROWS(levels, "The verdict on each level."),
    DLAB_ROWS(cycles, "The edges of the shortest cycle found of each anomaly."),
    { .name = NULL }
};

static void emit_step(const dlab_history *h, history_row row, dlab_value step, dlab_ctx *ctx)
{
    const dlab_value *part = dlab_history_elements(h, step);
    size_t length;
    while (strcmp(step_names[row.f], dlab_history_text(h, (uint32_t)part[0].number, &length)) != 0) row.f++;
    row.key = part[1].number, row.value = part[2].kind == DLAB_VALUE_INT ? part[2].number : 0;
    for (uint32_t k = 0; k == 0 || k < part[2].count; k++) {
        if (part[2].count > 0) row.value = dlab_history_elements(h, part[2])[k].number;
        if (dlab_step(ctx, 1) || dlab_emit(ctx, HISTORY_TABLE, &row)) return;
    }
}

static void emit_history(const dlab_history *h, dlab_ctx *ctx)
{
    dlab_buffer events = { .row_size = sizeof(dlab_history_event) };
    (void)dlab_history_events(h, &events, &ctx->err);
    for (size_t k = 0; k < events.count && ctx->err.code == DLAB_OK; k++) {
        const dlab_history_event *e = (const dlab_history_event *)(const void *)events.rows + k;
        history_row row = { (int64_t)k, dlab_seconds(e->time), e->process, .type = e->type };
        const uint32_t steps = e->type == DLAB_HISTORY_INVOKE ? 0 : e->value.count;
        if (steps == 0) (void)dlab_emit(ctx, HISTORY_TABLE, &row);
        for (; row.step < steps && ctx->err.code == DLAB_OK; row.step++)
            emit_step(h, row, dlab_history_elements(h, e->value)[row.step], ctx);
    }
    dlab_buffer_free(&events, h->memory);
}

static void emit_verdicts(const dlab_isolation_result *r, dlab_ctx *ctx)
{
    for (int32_t k = 0; k < DLAB_ISOLATION_COUNT && dlab_wants(ctx, LEVELS_TABLE); k++)
        (void)dlab_emit(ctx, LEVELS_TABLE,
                        &(levels_row){ k, r->level[k].verdict, r->level[k].witness.anomaly + 1 });
    for (int32_t a = 0; a < DLAB_ANOMALY_COUNT && dlab_wants(ctx, CYCLES_TABLE); a++)
        for (uint32_t k = 0; k < r->anomaly[a].witness.count; k++) {
            const dlab_dependency *e = &r->anomaly[a].witness.edges[k];
            const cycles_row row = { a, e->from, e->to, e->kind,
                                     e->key.kind == DLAB_VALUE_INT ? e->key.number : -1 };
            (void)dlab_emit(ctx, CYCLES_TABLE, &row);
        }
}

/* The rows of a recorded history, and where its events are put together. */
typedef struct recording {
    const history_row *rows;
    size_t count, at;
    int64_t *registers; /* the keys that are written by w, sorted */
    size_t register_count;
    dlab_value *values, *steps, *ends; /* ends: by row of an invoke, the steps that its end tells */
} recording;

static int ascending(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static dlab_value take_step(recording *r, dlab_history *h, dlab_ctx *ctx)
{
    static const uint32_t functions[] = {
        0, DLAB_F_R, DLAB_F_APPEND, DLAB_SCRIPT_SELECT, DLAB_SCRIPT_INSERT, DLAB_F_W
    };
    const history_row *first = &r->rows[r->at], *row = first;
    const bool whole = first->f == SELECT ||
                       (first->f == READ &&
                        !bsearch(&first->key, r->registers, r->register_count, sizeof first->key, ascending));
    size_t count = 0;
    do
        if (row->value != 0) r->values[count++] = dlab_int(row->value);
    while (++r->at < r->count && whole && (++row)->event == first->event && row->step == first->step &&
           row->f == first->f && row->key == first->key);
    dlab_value value = count > 0 ? r->values[0] : dlab_nil(), step = dlab_nil();
    if (whole && first->type == DLAB_HISTORY_OK)
        (void)dlab_history_list(h, r->values, count, &value, &ctx->err);
    (void)dlab_script_step(h, functions[first->f], first->key, value, &step, &ctx->err);
    return step;
}

/* The steps of a transaction stand at its end; its start gets them once the end is known. */
static int take(const params *p, dlab_history *h, dlab_ctx *ctx)
{
    recording r = { 0 };
    r.rows = dlab_table_rows(ctx, &history_table, p->history, &r.count);
    r.registers = dlab_alloc(ctx, r.count + 1, sizeof *r.registers);
    r.values = dlab_alloc(ctx, r.count + 1, sizeof *r.values);
    r.steps = dlab_alloc(ctx, r.count + 1, sizeof *r.steps);
    r.ends = dlab_alloc(ctx, r.count + 1, sizeof *r.ends);
    if (ctx->err.code != DLAB_OK) return ctx->err.code;
    for (size_t k = 0; k < r.count; k++)
        if (r.rows[k].f == WRITE) r.registers[r.register_count++] = r.rows[k].key;
    qsort(r.registers, r.register_count, sizeof *r.registers, ascending);
    while (r.at < r.count && dlab_step(ctx, 1) == DLAB_OK && ctx->err.code == DLAB_OK) {
        const history_row *first = &r.rows[r.at];
        dlab_history_event event = { dlab_ns(first->time), first->process, .f = DLAB_F_TXN,
                                     .type = first->type, .line = (int64_t)r.at + 1 };
        size_t count = 0;
        while (r.at < r.count && r.rows[r.at].event == first->event && r.rows[r.at].type == first->type &&
               r.rows[r.at].process == first->process)
            if (r.rows[r.at].f == NO_STEP) r.at++;
            else r.steps[count++] = take_step(&r, h, ctx);
        if (ctx->err.code == DLAB_OK &&
            dlab_history_list(h, r.steps, count, &event.value, &ctx->err) == DLAB_OK)
            (void)dlab_history_event_add(h, &event, &ctx->err);
        if (ctx->err.code == DLAB_OK) r.ends[h->events - 1] = event.value;
    }
    if (ctx->err.code != DLAB_OK || dlab_history_complete(h, &ctx->err)) return ctx->err.code;
    dlab_operation *ops = (dlab_operation *)(void *)h->operations.rows;
    for (size_t k = 0; k < dlab_history_count(h); k++)
        if (ops[k].argument.count == 0 && ops[k].returned != DLAB_NO_EVENT)
            ops[k].argument = r.ends[ops[k].returned];
    return DLAB_OK;
}

static bool poll(void *ctx, uint64_t steps) { return dlab_step(ctx, steps) != DLAB_OK; }

static int make_up(const params *p, dlab_history *h, dlab_ctx *ctx)
{
    const dlab_transaction_generator generator = { .kind = p->generator,
                                                   .level = p->store,
                                                   .transactions = p->transaction_count,
                                                   .clients = p->clients,
                                                   .keys = p->keys,
                                                   .min_ops = 1,
                                                   .max_ops = p->max_ops,
                                                   .read_fraction = p->read_fraction,
                                                   .predicate_fraction = p->predicate_fraction,
                                                   .abort_rate = p->fail_fraction,
                                                   .crash_rate = p->crash_fraction,
                                                   .planted = p->planted,
                                                   .poll = poll,
                                                   .poll_arg = ctx };
    dlab_rng rng;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_CLIENT, 0);
    return dlab_generate_transactions(&generator, &rng, h, &ctx->err);
}

static uint32_t asked(const params *p)
{
    const uint32_t timed =
        1u << DLAB_ISOLATION_STRONG_SNAPSHOT_ISOLATION | 1u << DLAB_ISOLATION_STRICT_SERIALIZABLE;
    return DLAB_ALL_ISOLATION_LEVELS & ~(p->realtime ? 0 : timed);
}

/* The levels that the made-up history is known to keep, to break, and that the definition can decide. */
static uint32_t kept(const params *p)
{
    return p->history.count > 0 || p->planted != 0 ? 0 : dlab_isolation_implied(p->store) & asked(p);
}

static uint32_t broken(const params *p)
{
    uint32_t levels = 0;
    for (int k = 0; k < DLAB_ISOLATION_COUNT && p->history.count == 0; k++)
        if (dlab_isolation_forbidden(k) & p->planted) levels |= 1u << k;
    return levels & asked(p);
}

static bool is_small(const params *p)
{
    return p->history.count == 0 && p->planted == 0 && p->transaction_count <= 6 &&
           p->transaction_count * p->max_ops <= DLAB_ISOLATION_ORACLE_STEPS;
}

static dlab_ratio share(uint32_t part, uint32_t whole)
{
    return (dlab_ratio){ __builtin_popcount(part & whole), __builtin_popcount(whole) };
}

static void measure(const params *p, const dlab_isolation_result *r, metrics *m)
{
    const dlab_isolation_verdict *own = &r->level[p->level];
    m->passed = (dlab_ratio){ own->verdict == DLAB_VERDICT_YES, 1 };
    m->undecided = (dlab_ratio){ own->verdict == DLAB_VERDICT_UNKNOWN, 1 };
    m->strongest = r->passed == 0 ? 0 : 32 - __builtin_clz(r->passed);
    for (int a = 0; a < DLAB_ANOMALY_COUNT; a++) {
        const bool unasked = !p->realtime && a / DLAB_CYCLE_SHAPES == 2;
        m->found[a] = unasked || r->undecided >> a & 1 ? NAN : (double)r->anomaly[a].count;
        m->anomalies += (double)r->anomaly[a].count;
    }
    m->cycle_length = own->witness.count > 0 ? (double)own->witness.count : NAN;
    m->committed = r->committed, m->dependencies = (int64_t)r->edges;
    m->false_alarms = share(r->failed, kept(p)), m->missed = share(r->passed, broken(p));
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    metrics *m = metrics_;
    const dlab_isolation_options options = { .levels = asked(p),
                                             .bug = p->bug,
                                             .max_cycle = (uint32_t)p->max_cycle,
                                             .steps_max = (uint64_t)p->search_steps,
                                             .poll = poll,
                                             .poll_arg = ctx };
    dlab_history h;
    dlab_isolation_result r;
    uint32_t truth;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    const int code = p->history.count > 0 ? take(p, &h, ctx) : make_up(p, &h, ctx);
    if (code == DLAB_OK &&
        dlab_check_transactions(&h, &options, ctx->arena.memory, &r, &ctx->err) == DLAB_OK) {
        measure(p, &r, m);
        if (is_small(p) && dlab_isolation_oracle(&h, &options, &truth, &ctx->err) == DLAB_OK)
            m->disagreements = share(r.passed ^ truth, r.passed | r.failed);
        if (dlab_wants(ctx, HISTORY_TABLE)) emit_history(&h, ctx);
        emit_verdicts(&r, ctx);
        dlab_isolation_result_free(&r);
    }
    dlab_history_close(&h);
    /* The cells of the table have their types; a write without a value contradicts its own row. */
    if (ctx->err.code == DLAB_ETYPE) ctx->err.code = DLAB_EINVAL;
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    if (!(asked(p) >> p->level & 1))
        return dlab_fail(err, DLAB_EINVAL, "level = %s depends on real time and needs realtime = true",
                         level_names[p->level]);
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return 10 * (p->history.count > 0 ? p->history.count : (double)p->transaction_count * (double)p->max_ops);
}

static const char *const theory_columns[] = { "false_alarms", "missed", "disagreements", NULL };

static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    values[0] = dlab_assume(ctx, kept(p), "false_alarms",
                            "a generated history without planted anomalies, from a store that provides one "
                            "of the checked levels")
                    ? 0
                    : NAN;
    values[1] =
        dlab_assume(ctx, broken(p), "missed", "a planted anomaly that one of the checked levels forbids")
            ? 0
            : NAN;
    values[2] = dlab_assume(ctx, is_small(p), "disagreements",
                            "a generated history of at most 6 short transactions, without planted anomalies")
                    ? 0
                    : NAN;
    return DLAB_OK;
}

const dlab_model dlab_check_isolation = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "check.isolation",
    .headline = "x=clients y=g2_item",
    .title = "Which anomalies an isolation level lets through",
    .doc =
        "Clients run transactions on a store that keeps one isolation level. Their history, or one that was "
        "recorded, is searched for dirty reads, lost updates and cycles of dependencies, and held against "
        "fifteen levels from read uncommitted to strict serializable.",
    .leaves_out =
        "the time that transactions take, retries, and replicas that see commits in different orders",
    .source =
        "Adya, Weak Consistency (thesis, MIT 1999); Kingsbury and Alvaro, Elle (VLDB 14(3), 2020); Cerone, "
        "Bernardi and Gotsman (CONCUR 2015); Biswas and Enea (OOPSLA 2019)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
};
