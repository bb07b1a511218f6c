/* One run: read or generate a history, check it and write the tables. See model.c. */
#include <math.h>

#include "engine/containers/rows.h"
#include "models/check/session/internal.h"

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

/* Write the history in the table format of the store models, so that the same tools can read, draw and check
 * it. */
static int emit_events(const dlab_history *h, dlab_ctx *ctx)
{
    dlab_buffer events = { .row_size = sizeof(dlab_history_event) };
    (void)dlab_history_events(h, &events, &ctx->err);
    for (size_t k = 0; k < events.count && ctx->err.code == DLAB_OK; k++) {
        const dlab_history_event *e = DLAB_ROWS_OF(const dlab_history_event, events) + k;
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

/* Read a recorded history from its table. */
static int read_recorded(const params *p, dlab_history *h, dlab_ctx *ctx)
{
    static const uint32_t functions[] = { DLAB_F_READ, DLAB_F_WRITE, DLAB_F_CAS };
    size_t n;
    const dlab_client_event *events = dlab_table_rows(ctx, &dlab_check_session_event_table, p->history, &n);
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

enum { BATCH = 256 };

/* Measure the reads among the operations from .. end - 1, which are at most BATCH. */
static void measure_staleness(const dlab_session_result *r, size_t from, size_t end, metrics *m)
{
    int64_t staleness[BATCH], behind[BATCH];
    uint32_t reads = 0, stale = 0;
    for (size_t i = from; i < end; i++) {
        staleness[reads] = r->staleness[i];
        behind[reads] = r->behind[i];
        reads += r->staleness[i] >= 0;
        stale += r->behind[i] > 0;
    }
    m->stale_fraction.num += stale;
    m->stale_fraction.den += reads;
    dlab_histogram_record_all(&m->staleness, staleness, reads);
    dlab_histogram_record_all(&m->versions_behind, behind, reads);
}

/* Only the first `count` operations are measured for staleness, which leaves out the final reads of all
 * replicas. */
static void measure(const dlab_session_result *r, size_t count, const dlab_replica_store_truth *truth,
                    metrics *m)
{
    for (int g = 0; g < DLAB_GUARANTEE_COUNT; g++)
        m->broken[g] = (dlab_ratio){ (double)r->of[g].violations, (double)r->of[g].judged };
    m->strongest = level_of(r);
    for (size_t i = 0; i < r->count; i++) m->violations += r->broken[i] != 0;
    for (size_t i = 0; i < count; i += BATCH)
        measure_staleness(r, i, count - i < BATCH ? count : i + BATCH, m);
    uint32_t reads[2][2] = { { 0 } }; /* by whether they are overtaken, and whether the checker says so */
    for (size_t i = 0; i < truth->count; i++)
        reads[truth->overtaken[i]][r->broken[i] >> DLAB_GUARANTEE_CAUSAL & 1] += r->staleness[i] >= 0;
    m->missed = (dlab_ratio){ reads[1][0], reads[1][0] + reads[1][1] };
    m->false_alarms = (dlab_ratio){ reads[0][1], reads[0][0] + reads[0][1] };
}

static bool poll(void *ctx, uint64_t operations) { return dlab_step(ctx, operations) != DLAB_OK; }

int dlab_check_session_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    const dlab_session_options options = { .guarantees = p->guarantees,
                                           .version_order = p->version_order,
                                           .bug = p->bug,
                                           .staleness_bound = dlab_ns(p->staleness_bound),
                                           .versions_bound = p->versions_bound,
                                           .poll = poll,
                                           .poll_arg = ctx,
                                           .verdicts_only = !dlab_wants(ctx, JUDGED_TABLE) };
    dlab_replica_store_truth truth = { 0 };
    dlab_history h;
    dlab_session_result r;
    if (dlab_history_open(&h, ctx->arena.memory, &ctx->err)) return ctx->err.code;
    const int code = p->history.count > 0
                         ? read_recorded(p, &h, ctx)
                         : dlab_replica_store_history(&p->made, p->staleness_bound, &h,
                                                      has_ground_truth(p) ? &truth : NULL, ctx);
    if (code == DLAB_OK && dlab_check_sessions(&h, &options, ctx->arena.memory, &r, &ctx->err) == DLAB_OK) {
        const size_t made = p->history.count > 0 ? r.count : (size_t)p->made.ops;
        measure(&r, made, &truth, m);
        if (dlab_wants(ctx, HISTORY_TABLE)) (void)emit_events(&h, ctx);
        if (dlab_wants(ctx, JUDGED_TABLE)) (void)emit(&h, &r, ctx);
        dlab_session_result_free(&r);
    }
    dlab_history_close(&h);
    return ctx->err.code;
}
