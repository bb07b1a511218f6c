/* Which guarantees do users of a replicated store get? A history is judged by session guarantees, PRAM,
 * causal consistency in three strengths, staleness and convergence.
 *
 * The history is one that was recorded (`history`), or that of clients of a few copies
 * (engine/checkers/replica_histories/replica_histories.h):
 * how writes spread and whether clients stay with one copy decides what they see.
 *
 * Two witnesses watch the checker. The made-up store knows which reads missed something that their client
 * depends on; the checker has to find these from the history alone (missed, false_alarms). And where
 * writes spread on arrival, the share of stale reads has a closed form.
 *
 * A default run takes about 6 times as long as benchmarks/loops/check.session.c, which judges each read as it
 * happens, with vector clocks of eight short numbers. The checker has only the history: it must find out
 * what each read returned, takes any number of sessions, overlaps and unknown outcomes, and names witnesses.
 * The views of PRAM and causal memory take a third of the time, causal pasts an eighth, and making up the
 * history less than a tenth. */
#include <string.h>

#include <distlab/client_watch.h>
#include <distlab/session.h>

#include "engine/checkers/replica_histories/replica_histories.h"

#define BUGS(X)                                                                                       \
    X(NONE, "none", "The checker as it should be.", NULL, NULL)                                       \
    X(ORDER_WITHIN_KEY_ONLY, "order_within_key_only",                                                 \
      "What a client saw of one key says nothing about other keys, so most broken causality passes.", \
      "theory.missed", "delivery=arrival ops=2000 reps=20")

DLAB_DEFINE_BUGS(BUGS);

typedef struct params {
    dlab_ref history;
    dlab_copies made;
    uint32_t guarantees;
    int32_t version_order;
    double staleness_bound;
    int64_t versions_bound;
    int32_t bug;
} params;

#define FUNCTIONS(X) X(READ, "read") X(WRITE, "write") X(CAS, "cas")
#define EVENT(m, ...) DLAB_FIELD(dlab_client_event, m, __VA_ARGS__)
static const dlab_field event_columns[] = {
    EVENT(time, .unit = "s", .max = 1e9, .doc = "Time of the event."),
    EVENT(process, .max = 1e15, .doc = "Process that runs the operation."),
    EVENT(type, .choices = DLAB_NAMES(DLAB_HISTORY_TYPES), .doc = "What happened to the operation."),
    EVENT(f, .choices = DLAB_NAMES(FUNCTIONS), .doc = "Kind of operation."),
    EVENT(key, .max = 1e15, .doc = "Key it is about."),
    EVENT(value, DLAB_OFF(-1), .dflt = -1, .max = 1e15,
          .doc = "Value written or read; 0: the initial value."),
    EVENT(expected, DLAB_OFF(-1), .dflt = -1, .max = 1e15, .doc = "Value that a cas replaces."),
    DLAB_END,
};
static const dlab_table event_table = {
    .name = "history",
    .doc = "Events of a recorded history, in the order in which they happened.",
    .columns = event_columns,
    .row_size = sizeof(dlab_client_event)
};

#define GUARANTEE_NAME(code, name, guarantee) name,
static const char *const guarantee_names[] = { DLAB_GUARANTEES(GUARANTEE_NAME) NULL };

static const dlab_field param_fields[] = {
    DLAB_FIELD(
        params, history, .table = &event_table, .group = "History",
        .doc = "A recorded history, as stores keep it in their output table history. None: one is made up."),
    DLAB_GROUP(params, made, dlab_copies_fields, .group = "Made-up history"),
    DLAB_FIELD(params, guarantees, .choices = guarantee_names, .group = "Check", .dflt = DLAB_ALL_GUARANTEES,
               .doc = "Guarantees that the history is held against."),
    DLAB_FIELD(params, version_order, .choices = DLAB_NAMES(DLAB_VERSION_ORDERS),
               .doc = "How to tell the older of two values. real_time: it was there before the other one was "
                      "asked for; "
                      "sessions: the same process wrote it earlier; values: it is the smaller number."),
    DLAB_FIELD(
        params, staleness_bound, .unit = "s", .display = "ms", .dflt = 0.5, .max = 1e6, .low = 0, .high = 2,
        .doc =
            "For how long a read may return a value that was replaced; copies must agree after this time."),
    DLAB_FIELD(params, versions_bound, DLAB_OFF(0), .dflt = 0, .min = 1, .max = 1e9, .low = 1, .high = 100,
               .doc = "How many newer values a read may miss."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

#define LEVELS(X)                              \
    X(LEVEL_NONE, "none")                      \
    X(LEVEL_SESSIONS, "session_guarantees")    \
    X(LEVEL_PRAM, "pram")                      \
    X(LEVEL_CAUSAL, "causal")                  \
    X(LEVEL_CONVERGENCE, "causal_convergence") \
    X(LEVEL_MEMORY, "causal_memory")
enum { LEVELS(DLAB_CODE) };

typedef struct metrics {
    dlab_ratio broken[DLAB_GUARANTEE_COUNT];
    int64_t violations;
    int32_t strongest;
    dlab_ratio stale_fraction;
    dlab_histogram staleness, versions_behind;
    dlab_ratio missed, false_alarms;
} metrics;

#define BROKEN_SHARE(code, name_, guarantee)                                            \
    { .name = name_,                                                                    \
      .offset = offsetof(metrics, broken) + DLAB_GUARANTEE_##code * sizeof(dlab_ratio), \
      .type = DLAB_RATIO,                                                               \
      DLAB_MEASURED_SHARE,                                                              \
      .doc = "Share of the operations concerned that break the guarantee that " guarantee "." },

static const dlab_field metric_fields[] = {
    DLAB_GUARANTEES(BROKEN_SHARE) DLAB_FIELD(metrics, violations, DLAB_COUNTED,
                                             .doc = "Number of operations that break any of the guarantees."),
    DLAB_FIELD(metrics, strongest, .choices = DLAB_NAMES(LEVELS),
               .doc = "Strongest level that no operation breaks: none, session_guarantees, pram, causal, "
                      "causal_convergence or causal_memory."),
    DLAB_FIELD(metrics, stale_fraction, DLAB_MEASURED_SHARE,
               .doc = "Share of reads that return a value which was certainly replaced before."),
    DLAB_FIELD(metrics, staleness, DLAB_MEASURED_TIME,
               .doc = "Time since the value that a read returned was replaced; 0 for the newest value."),
    DLAB_FIELD(metrics, versions_behind, .max = INFINITY, .may_be_nan = true,
               .doc = "Number of newer values that a read missed."),
    DLAB_FIELD(metrics, missed, DLAB_MEASURED_SHARE,
               .doc = "Share of reads that broke causality in the made-up store and pass the check."),
    DLAB_FIELD(metrics, false_alarms, DLAB_MEASURED_SHARE,
               .doc = "Share of reads that kept causality in the made-up store and fail the check."),
    DLAB_END,
};

/* An operation of the history, with what the check says about it. */
typedef struct judged_row {
    int64_t operation, process;
    int32_t function;
    int64_t key;
    double value, time, staleness;
    int64_t versions_behind;
    uint32_t broken, witness;
} judged_row;

#define COLUMN(m, ...) DLAB_FIELD(judged_row, m, __VA_ARGS__)
static const dlab_field judged_columns[] = {
    COLUMN(operation, .max = INFINITY, .doc = "Number of the operation, in the order of calls."),
    COLUMN(process, .max = INFINITY, .doc = "Process that called it."),
    COLUMN(function, .choices = DLAB_NAMES(DLAB_FUNCTIONS), .doc = "Function that was called."),
    COLUMN(key, .min = -1, .max = INFINITY, .doc = "Key it is about; -1: several."),
    COLUMN(value, .max = INFINITY, .may_be_nan = true,
           .doc = "Value written or read; NaN: none, or no number."),
    COLUMN(time, .unit = "s", .max = INFINITY, .doc = "Time of the call."),
    COLUMN(staleness, .unit = "s", .display = "ms", .max = INFINITY, .may_be_nan = true,
           .doc = "Time since the value that a read returned was replaced; NaN: no read."),
    COLUMN(versions_behind, .min = -1, .max = INFINITY, .doc = "Number of newer values missed; -1: no read."),
    COLUMN(broken, .choices = guarantee_names, .doc = "Guarantees that the operation breaks."),
    COLUMN(witness, .choices = guarantee_names, .doc = "Guarantees of whose first violation it is a part."),
    DLAB_END,
};
enum { HISTORY_TABLE, JUDGED_TABLE };
static const dlab_table output_tables[] = {
    DLAB_HISTORY_TABLE,
    DLAB_ROWS(judged,
              "The operations, with the guarantees that each breaks and the first violation of each."),
    { .name = NULL }
};

static int emit(const dlab_history *h, const dlab_session_result *r, dlab_ctx *ctx)
{
    uint32_t *witness = dlab_alloc(ctx, r->count + 1, sizeof *witness);
    for (int g = 0; g < DLAB_GUARANTEE_COUNT && witness != NULL; g++)
        for (uint32_t k = 0; k < r->of[g].count; k++)
            if (r->of[g].operations[k] != DLAB_NO_EVENT) witness[r->of[g].operations[k]] |= 1u << g;
    for (size_t i = 0; i < r->count && ctx->err.code == DLAB_OK; i++) {
        const dlab_operation *op = dlab_history_at(h, i);
        const dlab_value value = op->f == DLAB_F_READ ? op->result : op->argument;
        const judged_row row = { .operation = (int64_t)i,
                                 .process = op->process,
                                 .function = (int32_t)op->f,
                                 .key = op->key.kind == DLAB_VALUE_INT ? op->key.number : -1,
                                 .value = value.kind == DLAB_VALUE_INT ? (double)value.number : NAN,
                                 .time = dlab_seconds(op->call),
                                 .staleness = r->staleness[i] < 0 ? NAN : dlab_seconds(r->staleness[i]),
                                 .versions_behind = r->behind[i],
                                 .broken = r->broken[i],
                                 .witness = witness[i] };
        (void)dlab_emit(ctx, JUDGED_TABLE, &row);
    }
    return ctx->err.code;
}

static int64_t number(dlab_value v) { return v.kind == DLAB_VALUE_INT ? v.number : 0; }

/* The history as stores keep theirs, so that it can be read, drawn and judged like one. */
static int emit_events(const dlab_history *h, dlab_ctx *ctx)
{
    dlab_buffer events = { .row_size = sizeof(dlab_history_event) };
    (void)dlab_history_events(h, &events, &ctx->err);
    for (size_t k = 0; k < events.count && ctx->err.code == DLAB_OK; k++) {
        const dlab_history_event *e = (const dlab_history_event *)(const void *)events.rows + k;
        const bool cas = e->f == DLAB_F_CAS, asks = e->f == DLAB_F_READ && e->type != DLAB_HISTORY_OK;
        const dlab_value *pair = cas ? dlab_history_elements(h, e->value) : NULL;
        const dlab_client_event row = { .time = dlab_seconds(e->time),
                                        .process = e->process,
                                        .type = e->type,
                                        .f = cas ? 2 : e->f == DLAB_F_WRITE,
                                        .key = number(e->key),
                                        .value = asks ? -1 : number(cas ? pair[1] : e->value),
                                        .expected = cas ? number(pair[0]) : -1 };
        (void)dlab_emit(ctx, HISTORY_TABLE, &row);
    }
    dlab_buffer_free(&events, h->memory);
    return ctx->err.code;
}

/* The events of a recorded history. */
static int take(const params *p, dlab_history *h, dlab_ctx *ctx)
{
    static const uint32_t functions[] = { DLAB_F_READ, DLAB_F_WRITE, DLAB_F_CAS };
    size_t n;
    const dlab_client_event *events = dlab_table_rows(ctx, &event_table, p->history, &n);
    for (size_t k = 0; k < n && ctx->err.code == DLAB_OK; k++) {
        const dlab_client_event *e = &events[k];
        dlab_history_event out = { .time = dlab_ns(e->time),
                                   .process = e->process,
                                   .key = dlab_int(e->key),
                                   .value = e->value > 0 ? dlab_int(e->value) : dlab_nil(),
                                   .f = functions[e->f],
                                   .type = e->type };
        if (out.f == DLAB_F_CAS) {
            const dlab_value pair[] = { e->expected > 0 ? dlab_int(e->expected) : dlab_nil(),
                                        dlab_int(e->value) };
            (void)dlab_history_list(h, pair, 2, &out.value, &ctx->err);
        }
        (void)dlab_history_event_add(h, &out, &ctx->err);
    }
    return ctx->err.code ? ctx->err.code : dlab_history_complete(h, &ctx->err);
}

static int32_t level_of(const dlab_session_result *r)
{
    static const struct {
        uint32_t guarantees;
        int32_t level;
    } levels[] = { { 1u << DLAB_GUARANTEE_CAUSAL_MEMORY, LEVEL_MEMORY },
                   { 1u << DLAB_GUARANTEE_CAUSAL_CONVERGENCE, LEVEL_CONVERGENCE },
                   { 1u << DLAB_GUARANTEE_CAUSAL, LEVEL_CAUSAL },
                   { 1u << DLAB_GUARANTEE_PRAM, LEVEL_PRAM },
                   { DLAB_SESSION_GUARANTEES, LEVEL_SESSIONS } };
    uint32_t kept = 0;
    for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++)
        kept |= (uint32_t)(r->of[g].verdict == DLAB_VERDICT_YES) << g;
    for (size_t k = 0; k < sizeof levels / sizeof *levels; k++)
        if ((kept & levels[k].guarantees) == levels[k].guarantees) return levels[k].level;
    return LEVEL_NONE;
}

/* `count` operations are measured: the last look at all copies is not. */
static void measure(const dlab_session_result *r, size_t count, const dlab_copies_truth *truth, metrics *m)
{
    for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++)
        m->broken[g] = (dlab_ratio){ (double)r->of[g].violations, (double)r->of[g].judged };
    m->strongest = level_of(r);
    for (size_t i = 0; i < r->count; i++) {
        m->violations += r->broken[i] != 0;
        if (r->staleness[i] < 0 || i >= count) continue;
        dlab_ratio_add(&m->stale_fraction, r->behind[i] > 0, 1);
        dlab_histogram_record(&m->staleness, r->staleness[i]);
        dlab_histogram_record(&m->versions_behind, r->behind[i]);
    }
    for (size_t i = 0; i < truth->count; i++) {
        if (r->staleness[i] < 0) continue;
        const bool found = (r->broken[i] >> DLAB_GUARANTEE_CAUSAL & 1) != 0;
        if (truth->overtaken[i]) dlab_ratio_add(&m->missed, !found, 1);
        else dlab_ratio_add(&m->false_alarms, found, 1);
    }
}

static bool poll(void *ctx, uint64_t operations) { return dlab_step(ctx, operations) != DLAB_OK; }

/* Does the made-up store know what the check should find? */
static bool knows(const params *p)
{
    enum { CELLS_MAX = 20000000 };
    return p->history.count == 0 && p->made.crash_fraction == 0 &&
           p->version_order != DLAB_VERSION_ORDER_SESSIONS &&
           (p->guarantees >> DLAB_GUARANTEE_CAUSAL & 1) != 0 && p->made.ops * p->made.clients <= CELLS_MAX;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_session_options options = { .guarantees = p->guarantees,
                                           .version_order = p->version_order,
                                           .bug = p->bug,
                                           .staleness_bound = dlab_ns(p->staleness_bound),
                                           .versions_bound = p->versions_bound,
                                           .poll = poll,
                                           .poll_arg = ctx };
    dlab_copies_truth truth = { 0 };
    dlab_history h;
    dlab_session_result r;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    const int code = p->history.count > 0 ? take(p, &h, ctx)
                                          : dlab_copies_history(&p->made, p->staleness_bound, &h,
                                                                knows(p) ? &truth : NULL, ctx);
    if (code == DLAB_OK && dlab_check_sessions(&h, &options, ctx->arena.memory, &r, &ctx->err) == DLAB_OK) {
        const size_t made = p->history.count > 0 ? r.count : (size_t)p->made.ops;
        measure(&r, made, &truth, metrics_);
        if (dlab_wants(ctx, HISTORY_TABLE)) (void)emit_events(&h, ctx);
        if (dlab_wants(ctx, JUDGED_TABLE)) (void)emit(&h, &r, ctx);
        dlab_session_result_free(&r);
    }
    dlab_history_close(&h);
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    (void)pool;
    if (p->guarantees == 0) return dlab_fail(err, DLAB_EINVAL, "guarantees is empty: name at least one");
    if (p->made.loss > 0 && p->made.delivery != DLAB_DELIVERY_ARRIVAL)
        return dlab_fail(
            err, DLAB_EINVAL,
            "loss = %g needs delivery = arrival: a site that keeps an order would wait for a lost write "
            "forever",
            p->made.loss);
    return DLAB_OK;
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return 10 * (p->history.count > 0 ? p->history.count : (double)p->made.ops);
}

static const char *const theory_columns[] = { "missed", "false_alarms", "stale_fraction", "bounded_staleness",
                                              NULL };

static bool is_exponential(const dlab_distribution *d)
{
    return d->kind == DLAB_DIST_EXPONENTIAL && d->shift == 0;
}

/* Writes to a key arrive at rate r, and another site shows one after an exponential time of mean L. A read at
 * a random site misses the last write, of age s, with probability c exp(-s/L), c = 1 - 1/sites. It returns
 * what was replaced more than t ago if it misses all writes of the last t and the one before them:
 *     exp(-r (t - c L (1 - exp(-t/L)))) * c exp(-t/L) r / (r + 1/L) */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    const params *p = params_;
    const dlab_copies *m = &p->made;
    values[0] = values[1] = knows(p) ? 0 : NAN;
    values[2] = values[3] = NAN;
    dlab_explain_nan(ctx, "missed false_alarms",
                     "a generated history of moderate size without crashes, whose version_order is not "
                     "sessions, checked for causal consistency");
    const bool spread = m->routing == DLAB_ROUTING_ANY || m->clients % m->sites == 0;
    if (!dlab_assume(ctx, p->history.count == 0 && p->version_order != DLAB_VERSION_ORDER_SESSIONS, NULL,
                     "a generated history whose version_order is not sessions") ||
        !dlab_assume(ctx, is_exponential(&m->think_time) && is_exponential(&m->delay), NULL,
                     "that think_time and delay are exponential") ||
        !dlab_assume(ctx, spread && m->sites > 1, NULL, "several sites with equal shares of the clients") ||
        !dlab_assume(ctx, m->delivery == DLAB_DELIVERY_ARRIVAL && m->loss == 0 && m->crash_fraction == 0,
                     NULL, "delivery = arrival, without loss or crashes") ||
        !dlab_assume(ctx, p->guarantees >> DLAB_GUARANTEE_BOUNDED_STALENESS & 1, NULL,
                     "that bounded staleness is among the guarantees"))
        return DLAB_OK;
    const double think = dlab_distribution_mean(&m->think_time, ctx->pool);
    const double delay = dlab_distribution_mean(&m->delay, ctx->pool), t = p->staleness_bound;
    const double rate = (double)m->clients * (1 - m->read_fraction) / (think * (double)m->keys);
    const double elsewhere = 1 - 1 / (double)m->sites, late = exp(-t / delay);
    if (!dlab_assume(ctx, rate != 0 && m->read_fraction > 0 && delay != 0, NULL,
                     "reads, writes, and a delay above 0"))
        return DLAB_OK;
    values[2] = elsewhere * rate / (rate + 1 / delay);
    if (dlab_assume(ctx, p->versions_bound == 0, NULL, "no versions_bound"))
        values[3] = values[2] * late * exp(-rate * (t - elsewhere * delay * (1 - late)));
    return DLAB_OK;
}

const dlab_model dlab_check_session = {
    DLAB_DESCRIPTOR,
    DLAB_THEORY,
    .name = "check.session",
    .headline = "x=think_time y=read_your_writes routing=any",
    .title = "What users of a replicated store see: session guarantees and causal consistency",
    .doc = "Clients read and write at a few sites that copy each other's writes. The history of what they "
           "saw, or one "
           "that was recorded, is held against the session guarantees, PRAM, three forms of causal "
           "consistency, bounds "
           "of staleness and convergence.",
    .leaves_out = "crashes of sites and conflicts other than the later write winning",
    .source = "Terry et al., Session Guarantees for Weakly Consistent Replicated Data (PDIS 1994); "
              "Bouajjani, Enea, "
              "Guerraoui and Hamza, On Verifying Causal Consistency (POPL 2017); Viotti and Vukolic (ACM "
              "Comput. Surv. "
              "49(1), 2016)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
};
