/* How well does a linearizability checker work? Histories are generated, with or without known defects, and
 * checked.
 *
 * Clients use a few objects in a closed loop. Each operation takes effect at one instant between its call and
 * its reply, so the history is linearizable unless a defect is planted (a stale read, a lost update, an
 * element handed out twice, a lock given to two clients). The verdict comes with the number of states
 * explored and, if it is no, the size of the shortest failing window before and after shrinking.
 *
 * The checker itself is verified in two ways. A history without a planted defect must not be rejected
 * (false_alarms). A history must not be accepted (missed) if a read returns a value that had certainly been
 * overwritten, by a write that began after the first had ended and ended before the read began. If each value
 * is written once, this proves the history wrong without any search.
 *
 * The metric misread shows why a checker is needed: if each operation is taken to happen at its reply,
 * correct histories look wrong as soon as operations overlap. */
#include <stdio.h>
#include <string.h>

#include "components/generated_histories/generated_histories.h"
#include "engine/containers/rows.h"

#define BUGS(X)                                                                                           \
    X(NONE, "none", "The checker as it should be.", NULL, NULL)                                           \
    X(UNKNOWN_TREATED_AS_FAILED, "unknown_treated_as_failed",                                             \
      "Operations without a reply count as not carried out, so correct histories are rejected.",          \
      "theory.false_alarms", "crash_fraction=0.2 ops=100 keys=1 reps=60")                                 \
    X(REAL_TIME_IGNORED, "real_time_ignored",                                                             \
      "Only the order within each process is kept, not real time, so stale reads pass.", "theory.missed", \
      "values=none bug_rate=0.05 ops=16 keys=1 reps=1000")                                                \
    X(WRITE_TAKEN_AS_READ, "write_taken_as_read",                                                         \
      "A write of the present value is placed at once, like a read, although it may be needed later.",    \
      "theory.false_alarms", "values=2 ops=60 clients=8 keys=1 reps=60")

DLAB_DEFINE_BUGS(BUGS);

#define SPECIFICATIONS(X) X(AS_GENERATED, "as_generated") DLAB_SPECIFICATIONS(X)
static const char *const prunings[] = { "window",  "reads",  "equal", "earliest", "fewer",
                                        "outlook", "unique", "keys",  "lines",    NULL };

typedef struct params {
    dlab_generator made;
    int32_t specification, criterion, fail_semantics;
    int64_t states_max;
    bool explain;
    uint32_t switched_off;
    int32_t bug;
} params;

static const dlab_field param_fields[] = {
    DLAB_GROUP(params, made, dlab_generator_fields, .group = "History"),
    DLAB_FIELD(params, specification, .choices = DLAB_NAMES(SPECIFICATIONS), .group = "Check",
               .doc = "Specification of the objects; as_generated: that of the generator's type."),
    DLAB_FIELD(params, criterion, .choices = DLAB_NAMES(DLAB_CRITERIA),
               .doc =
                   "linearizability: the order keeps real time; sequential: only the order of each process."),
    DLAB_FIELD(
        params, fail_semantics, .choices = DLAB_NAMES(DLAB_FAIL_SEMANTICS), .dflt = DLAB_FAIL_MISMATCH,
        .doc = "What a failed operation tells. never: it had no effect; mismatch: it also saw the reason, "
               "such as another value or a held lock; maybe: nothing, it may have had an effect."),
    DLAB_FIELD(params, states_max, .dflt = 1e6, .min = 1, .max = 1e12, .low = 1e3, .high = 1e7,
               .log_scale = true, .doc = "Number of states after which the verdict is unknown."),
    DLAB_FIELD(params, explain, .dflt = 1,
               .doc = "Whether to find and shrink the shortest failing window of a wrong history."),
    DLAB_FIELD(params, switched_off, .choices = prunings,
               .doc = "Search shortcuts that are switched off; the verdict stays the same, the work grows."),
    DLAB_BUG_FIELD,
    DLAB_END,
};

typedef struct metrics {
    dlab_ratio linearizable, undecided, false_alarms, missed;
    int64_t states, dead_states, peak_memory, open_ops, planted;
    double window_ops, shrunk_ops;
    dlab_ratio misread, is_linearizable;
} metrics;

static const dlab_field metric_fields[] = {
    DLAB_FIELD(metrics, linearizable, DLAB_MEASURED_SHARE, .doc = "Share of decided histories that pass."),
    DLAB_FIELD(metrics, is_linearizable, DLAB_MEASURED_SHARE,
               .doc = "The same share, under the name that it has in the models of stores."),
    DLAB_FIELD(metrics, undecided, DLAB_MEASURED_SHARE,
               .doc = "Share of histories whose verdict is unknown."),
    DLAB_FIELD(metrics, false_alarms, DLAB_MEASURED_SHARE,
               .doc = "Share of histories without a defect that are rejected."),
    DLAB_FIELD(
        metrics, missed, DLAB_MEASURED_SHARE,
        .doc = "Share of histories proven wrong by a stale read that are accepted; measured for registers "
               "whose values are written once."),
    DLAB_FIELD(metrics, planted, .max = INFINITY, .doc = "Number of planted defects."),
    DLAB_FIELD(metrics, states, .max = INFINITY,
               .doc = "States explored, including those for the explanation."),
    DLAB_FIELD(metrics, dead_states, .max = INFINITY,
               .doc = "States remembered as dead ends, 24 bytes each."),
    DLAB_FIELD(metrics, peak_memory, .unit = "byte", .max = INFINITY, .doc = "Peak memory of the check."),
    DLAB_FIELD(metrics, open_ops, .max = INFINITY,
               .doc = "Largest number of operations of one object that were open at once and got a reply."),
    DLAB_FIELD(metrics, window_ops, .max = INFINITY, .may_be_nan = true,
               .doc = "Operations in the shortest failing window; NaN if the history passes."),
    DLAB_FIELD(metrics, shrunk_ops, .max = INFINITY, .may_be_nan = true,
               .doc = "Operations left after shrinking it; NaN if the history passes."),
    DLAB_FIELD(metrics, misread, DLAB_MEASURED_SHARE,
               .doc = "Share of histories without a defect that look wrong if each operation is taken to "
                      "happen at its reply, among those that are decided within states_max."),
    DLAB_END,
};

enum { HISTORY_TABLE };
static const dlab_table output_tables[] = { DLAB_CHECKED_TABLE, { .name = NULL } };

static int32_t specification_of(const params *p)
{
    static const int32_t same[] = {
#define X(code, name) [DLAB_GENERATOR_##code] = DLAB_SPECIFICATION_##code,
        DLAB_GENERATORS(X)
#undef X
    };
    return p->specification == 0 ? same[p->made.kind] : p->specification - 1;
}

/* Does a read return a value that had certainly been overwritten? One sweep over calls and replies
 * decides. */
static bool has_stale_read(const dlab_history *h, const params *p, dlab_ctx *ctx)
{
    const size_t n = dlab_history_count(h);
    /* For each read: the latest call of a write to its key that returned before the read was called. */
    uint32_t *gone = dlab_alloc(ctx, n, sizeof *gone);
    uint32_t *last = dlab_alloc(ctx, (size_t)p->made.keys, sizeof *last); /* the same for each key, so far */
    /* For each value: the place at which its write returned. */
    uint32_t *written = dlab_alloc(ctx, n + 1, sizeof *written);
    uint32_t *at = dlab_alloc(ctx, h->events, sizeof *at);
    bool bad = false;
    if (gone == NULL || last == NULL || written == NULL || at == NULL) return false;
    for (size_t i = 0; i < n; i++) {
        const dlab_operation *op = dlab_history_at(h, i);
        at[op->called] = (uint32_t)i + 1;
        if (op->returned != DLAB_NO_EVENT) at[op->returned] = (uint32_t)i + 1;
        if (op->f == DLAB_F_WRITE) written[op->argument.number] = op->returned;
    }
    for (uint32_t e = 0; e < h->events; e++) {
        const dlab_operation *op = dlab_history_at(h, at[e] - 1);
        uint32_t *latest = &last[op->key.number];
        if (op->f == DLAB_F_READ && e == op->called) gone[at[e] - 1] = *latest;
        if (op->f == DLAB_F_WRITE && e == op->returned && op->called > *latest) *latest = op->called;
    }
    for (size_t i = 0; i < n && !bad; i++) {
        const dlab_operation *op = dlab_history_at(h, i);
        if (op->f != DLAB_F_READ || op->outcome != DLAB_HISTORY_OK) continue;
        bad = op->result.kind == DLAB_VALUE_NIL ? gone[i] > 0 : written[op->result.number] < gone[i];
    }
    return bad;
}

/* Put the operations one after another in the order of their replies; those without one are left out. */
static bool serialize_by_reply(dlab_history *h, dlab_ctx *ctx)
{
    const size_t n = dlab_history_count(h);
    dlab_operation *rows = DLAB_ROWS_OF(dlab_operation, h->operations);
    dlab_operation *lined = dlab_alloc(ctx, n, sizeof *lined);
    uint32_t *at = dlab_alloc(ctx, h->events, sizeof *at); /* the operation whose reply is here, from 1 */
    uint32_t count = 0;
    if (lined == NULL || at == NULL) return false;
    for (size_t i = 0; i < n; i++)
        if (rows[i].returned != DLAB_NO_EVENT) at[rows[i].returned] = (uint32_t)i + 1;
    for (uint32_t e = 0; e < h->events; e++) {
        if (at[e] == 0) continue;
        lined[count] = rows[at[e] - 1];
        lined[count].called = 2 * count;
        lined[count].returned = 2 * count + 1;
        count++;
    }
    memcpy(rows, lined, count * sizeof *lined);
    h->operations.count = count;
    h->events = 2 * count;
    return true;
}

static bool poll(void *ctx, uint64_t states) { return dlab_step(ctx, states) != DLAB_OK; }

/* Does a correct history look wrong if each operation is taken to happen at its reply? This rewrites the
 * history. The search may use states_max states more than one pass over the operations needs. */
static int check_in_reply_order(const params *p, dlab_history *h, metrics *out, dlab_ctx *ctx)
{
    const dlab_check_options options = { .specification = specification_of(p),
                                         .criterion = p->criterion,
                                         .fail_semantics = p->fail_semantics,
                                         .states_max = (uint64_t)(p->states_max + 2 * p->made.ops),
                                         .poll = poll,
                                         .poll_arg = ctx };
    dlab_check_result r;
    if (!serialize_by_reply(h, ctx)) return ctx->err.code;
    if (dlab_check_history(h, &options, ctx->arena.memory, &r, &ctx->err)) return ctx->err.code;
    out->misread = (dlab_ratio){ r.verdict == DLAB_VERDICT_NO, r.verdict != DLAB_VERDICT_UNKNOWN };
    dlab_check_result_free(&r);
    return ctx->err.code;
}

static void write_metrics(const dlab_check_result *r, uint64_t planted, bool bad, metrics *out)
{
    const bool yes = r->verdict == DLAB_VERDICT_YES, no = r->verdict == DLAB_VERDICT_NO;
    out->linearizable = out->is_linearizable = (dlab_ratio){ yes, yes || no };
    out->undecided = (dlab_ratio){ !yes && !no, 1 };
    out->false_alarms = (dlab_ratio){ no && planted == 0, planted == 0 };
    out->missed = (dlab_ratio){ yes && bad, bad };
    out->states = (int64_t)r->states;
    out->dead_states = (int64_t)r->dead;
    out->peak_memory = (int64_t)r->peak_bytes;
    out->open_ops = r->window;
    out->planted = (int64_t)planted;
    out->window_ops = r->window_count > 0 ? (double)r->window_count : NAN;
    out->shrunk_ops = r->shrunk_count > 0 ? (double)r->shrunk_count : NAN;
}

static int evaluate(const params *p, const dlab_history *h, uint64_t planted, metrics *out, dlab_ctx *ctx)
{
    const dlab_check_options options = { .specification = specification_of(p),
                                         .criterion = p->criterion,
                                         .fail_semantics = p->fail_semantics,
                                         .bug = p->bug,
                                         .switched_off = p->switched_off,
                                         .states_max = (uint64_t)p->states_max,
                                         .order = dlab_wants(ctx, HISTORY_TABLE),
                                         .explain = p->explain,
                                         .shrink = p->explain,
                                         .poll = poll,
                                         .poll_arg = ctx };
    dlab_check_result r;
    if (dlab_check_history(h, &options, ctx->arena.memory, &r, &ctx->err)) return ctx->err.code;
    const bool registers = p->made.kind == DLAB_GENERATOR_REGISTER && p->made.values == 0;
    const bool bad = registers && p->criterion == DLAB_CRITERION_LINEARIZABILITY && has_stale_read(h, p, ctx);
    write_metrics(&r, planted, bad, out);
    if (ctx->err.code == DLAB_OK && dlab_wants(ctx, HISTORY_TABLE))
        (void)dlab_checked_emit(h, &r, HISTORY_TABLE, ctx);
    dlab_check_result_free(&r);
    return ctx->err.code;
}

static int run(const void *params_, void *metrics_, dlab_ctx *ctx)
{
    const params *p = params_;
    dlab_history h;
    dlab_rng rng;
    uint64_t planted = 0;
    if (dlab_step(ctx, (uint64_t)p->made.ops)) return ctx->err.code;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_CLIENT, 0);
    if (dlab_generate_history(&p->made, &rng, &h, &planted, &ctx->err) == DLAB_OK)
        (void)evaluate(p, &h, planted, metrics_, ctx);
    if (ctx->err.code == DLAB_OK && planted == 0) (void)check_in_reply_order(p, &h, metrics_, ctx);
    dlab_history_close(&h);
    return ctx->err.code;
}

static int check(const void *params_, const dlab_pool *pool, dlab_error *err)
{
    const params *p = params_;
    const int32_t s = specification_of(p), kind = p->made.kind;
    const bool plain = kind == DLAB_GENERATOR_REGISTER, cas = kind == DLAB_GENERATOR_CAS_REGISTER;
    const bool fits =
        s == specification_of(&(params){ .made.kind = kind }) ||
        ((plain || cas) && (s == DLAB_SPECIFICATION_CAS_REGISTER || s == DLAB_SPECIFICATION_KEY_VALUE)) ||
        (plain && s == DLAB_SPECIFICATION_MULTI_REGISTER);
    (void)pool;
    if (fits) return DLAB_OK;
    return dlab_fail(err, DLAB_EINVAL,
                     "specification = %s does not know the operations of generator = %s: use as_generated",
                     DLAB_NAMES(SPECIFICATIONS)[p->specification], DLAB_NAMES(DLAB_GENERATORS)[kind]);
}

static double steps(const void *params_, const dlab_pool *pool)
{
    const params *p = params_;
    (void)pool;
    return (double)p->made.ops;
}

static const char *const theory_columns[] = { "false_alarms", "missed", NULL };

/* A correct checker never fails, whatever the parameters. */
static int theory(const void *params_, double *values, dlab_ctx *ctx)
{
    (void)params_;
    (void)ctx;
    values[0] = values[1] = 0;
    return DLAB_OK;
}

const dlab_model dlab_check_linearizability = {
    DLAB_DESCRIPTOR,
    .name = "check.linearizability",
    .headline = "x=bug_rate y=states",
    .title = "A linearizability checker on generated histories",
    .doc = "Clients use registers, stores, sets, queues, stacks, counters or locks. Their history, with "
           "operations "
           "of unknown outcome and planted defects, is searched for a legal order, object by object. The "
           "verdict "
           "is yes, no or unknown; a no comes with its shortest failing window.",
    .leaves_out = "the system itself: the histories are generated",
    .source =
        "Herlihy and Wing (ACM TOPLAS 12(3), 1990); Wing and Gong (J. Par. Distr. Comp. 17, 1993); Lowe "
        "(Concurrency Pract. Exp. 29, 2017); Horn and Kroening (FORTE 2015); Gibbons and Korach (SIAM J. "
        "Comput. 26(4), 1997)",
    .outputs = output_tables,
    .bugs = bugs,
    .check = check,
    .steps = steps,
    DLAB_THEORY,
};
