/* One run: read or generate a history, check it and write the tables. See model.c. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "engine/containers/rows.h"
#include "models/check/isolation/internal.h"

static void emit_step(const dlab_history *h, history_row row, dlab_value step, dlab_ctx *ctx)
{
    const dlab_value *part = dlab_history_elements(h, step);
    size_t length;
    while (strcmp(dlab_check_isolation_step_names[row.f],
                  dlab_history_text(h, (uint32_t)part[0].number, &length)) != 0)
        row.f++;
    row.key = part[1].number;
    row.value = part[2].kind == DLAB_VALUE_INT ? part[2].number : 0;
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
        const dlab_history_event *e = DLAB_ROWS_OF(const dlab_history_event, events) + k;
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
        (void)dlab_emit(
            ctx, LEVELS_TABLE,
            &(levels_row){ k, r->level[k].holds, r->level[k].verdict, r->level[k].witness.anomaly + 1 });
    for (int32_t a = 0; a < DLAB_ANOMALY_COUNT && dlab_wants(ctx, CYCLES_TABLE); a++)
        for (uint32_t k = 0; k < r->anomaly[a].witness.count; k++) {
            const dlab_dependency *e = &r->anomaly[a].witness.edges[k];
            const cycles_row row = { a, e->from, e->to, e->kind,
                                     e->key.kind == DLAB_VALUE_INT ? e->key.number : -1 };
            (void)dlab_emit(ctx, CYCLES_TABLE, &row);
        }
}

/* The rows of a recorded history, with scratch space for assembling its events. */
typedef struct recording {
    const history_row *rows;
    size_t count, at;
    int64_t *registers; /* the keys that are written by w, sorted */
    size_t register_count;
    dlab_value *values, *steps, *ends; /* ends: for each event, its list of steps */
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

/* Read a recorded history. The table has the steps of a transaction only at its end, so they are copied to
 * its invocation afterwards. */
static int read_recorded(const params *p, dlab_history *h, dlab_ctx *ctx)
{
    recording r = { 0 };
    r.rows = dlab_table_rows(ctx, &dlab_check_isolation_history_table, p->history, &r.count);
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
    dlab_operation *ops = DLAB_ROWS_OF(dlab_operation, h->operations);
    for (size_t k = 0; k < dlab_history_count(h); k++)
        if (ops[k].argument.count == 0 && ops[k].returned != DLAB_NO_EVENT)
            ops[k].argument = r.ends[ops[k].returned];
    return DLAB_OK;
}

static bool poll(void *ctx, uint64_t steps) { return dlab_step(ctx, steps) != DLAB_OK; }

static int generate(const params *p, dlab_history *h, dlab_ctx *ctx)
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
    m->committed = r->committed;
    m->dependencies = (int64_t)r->edges;
    m->false_alarms = share(r->failed, levels_kept(p));
    m->missed = share(r->passed, levels_broken(p));
}

int dlab_check_isolation_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    const dlab_isolation_options options = { .levels = levels_asked(p),
                                             .bug = p->bug,
                                             .max_cycle = (uint32_t)p->max_cycle,
                                             .steps_max = (uint64_t)p->search_steps,
                                             .poll = poll,
                                             .poll_arg = ctx };
    dlab_history h;
    dlab_isolation_result r;
    uint32_t truth;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    const int code = p->history.count > 0 ? read_recorded(p, &h, ctx) : generate(p, &h, ctx);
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
    /* The table's cells have the right types, so a type error is an inconsistent row, such as a write without
     * a value. */
    if (ctx->err.code == DLAB_ETYPE) ctx->err.code = DLAB_EINVAL;
    return ctx->err.code;
}
