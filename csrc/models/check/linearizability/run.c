/* One run: generate a history, check it and compare the verdict with what is known. See model.c. */
#include <math.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "models/check/linearizability/internal.h"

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

int dlab_check_linearizability_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    dlab_history h;
    dlab_rng rng;
    uint64_t planted = 0;
    if (dlab_step(ctx, (uint64_t)p->made.ops)) return ctx->err.code;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    dlab_stream(ctx, &rng, DLAB_PURPOSE_CLIENT, 0);
    if (dlab_generate_history(&p->made, &rng, &h, &planted, &ctx->err) == DLAB_OK)
        (void)evaluate(p, &h, planted, m, ctx);
    if (ctx->err.code == DLAB_OK && planted == 0) (void)check_in_reply_order(p, &h, m, ctx);
    dlab_history_close(&h);
    return ctx->err.code;
}
