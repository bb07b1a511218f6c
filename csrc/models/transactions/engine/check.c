/* What became of the attempts, what the isolation checker finds in their history, and the output tables. */
#include <stdio.h>
#include <string.h>

#include <distlab/guarantee.h>

#include "models/transactions/engine/engine.h"

void dlab_engine_count(const dlab_db *db, dlab_engine_metrics *m)
{
    int64_t ends[DB_END_COUNT] = { 0 };
    for (uint32_t k = 1; k < db->attempts.count; k++) {
        const int32_t end = dlab_db_attempt_at(db, k)->end;
        ends[end]++;
        m->aborts += end > DB_ROLLED_BACK;
        if (end != DB_RUNNING) dlab_ratio_add(&m->abort_fraction, end > DB_ROLLED_BACK, 1);
    }
    m->committed += ends[DB_COMMITTED];
    m->deadlocks += ends[DB_DEADLOCK];
    m->lock_timeouts += ends[DB_LOCK_TIMEOUT];
    m->prevention_aborts += ends[DB_DIED] + ends[DB_WOUNDED];
    m->write_conflicts += ends[DB_WRITE_CONFLICT];
    m->validation_aborts += ends[DB_NOT_VALID];
    m->timestamp_aborts += ends[DB_TOO_LATE];
    m->uncertainty_restarts += ends[DB_UNCERTAIN];
    m->false_aborts = db->false_aborts;
    m->stale_fraction = db->stale_fraction;
}

/* The isolation level that these settings guarantee, as a set of the checker's levels; 0: none. */
static uint32_t guaranteed_level(const dlab_db *db)
{
    const dlab_db_params *p = db->p;
    const dlab_ctx *ctx = db->ctx;
    const bool misordered =
        p->timestamps == DB_CLOCK && !dlab_guaranteed(ctx->model, ctx->params, ctx->pool, "isolation");
    if (dlab_db_reads_snapshots(p) && (dlab_db_overwrites(db) || misordered))
        return 1u << DLAB_ISOLATION_READ_COMMITTED;
    switch (p->isolation) {
    case DB_NO_CONTROL: return 0;
    case DB_READ_UNCOMMITTED: return 1u << DLAB_ISOLATION_READ_UNCOMMITTED;
    case DB_READ_COMMITTED: return 1u << DLAB_ISOLATION_MONOTONIC_ATOMIC_VIEW;
    case DB_REPEATABLE_READ: return 1u << DLAB_ISOLATION_REPEATABLE_READ;
    case DB_SNAPSHOT: return 1u << DLAB_ISOLATION_SNAPSHOT_ISOLATION;
    default: return 1u << DLAB_ISOLATION_SERIALIZABLE;
    }
}

static bool charge(void *ctx, uint64_t steps) { return dlab_step(ctx, steps / 16 + 1) != DLAB_OK; }

static void add_verdict(dlab_ratio *ratio, const dlab_isolation_result *r, int level)
{
    if ((r->passed | r->failed) >> level & 1u) dlab_ratio_add(ratio, r->passed >> level & 1u, 1);
}

/* Count the writes that replaced a version newer than the one their transaction had last read (P4 of Berenson
 * et al.). The checker reports only two writers that read the same version, which misses two clients that
 * alternately overwrite each other. So they are counted from the versions. */
static uint64_t lost_updates(const dlab_db *db)
{
    dlab_ctx *ctx = db->ctx;
    const size_t bytes = db->keys * sizeof(uint32_t);
    uint32_t *last_read = dlab_memory_zeroed(ctx->arena.memory, bytes, &ctx->err); /* an access, by row */
    uint64_t lost = 0;
    if (last_read == NULL) return 0;
    for (uint32_t n = 1; n < db->attempts.count && !dlab_step(ctx, 1); n++) {
        const dlab_db_attempt *a = dlab_db_attempt_at(db, n);
        if (a->end != DB_COMMITTED) continue;
        for (uint32_t k = a->accesses; k != 0; k = dlab_db_access_at(db, k)->next) {
            const dlab_db_access *x = dlab_db_access_at(db, k);
            const dlab_db_access *read = dlab_db_access_at(db, last_read[x->key]);
            last_read[x->key] = x->write || (x->in_range && x->version == 0) ? 0 : k;
            if (!x->write || read->attempt != n) continue;
            const dlab_db_version *replaced =
                dlab_db_version_at(db, dlab_db_version_at(db, x->version)->older);
            lost += replaced->writer != n && replaced->depth > dlab_db_version_at(db, read->version)->depth;
        }
    }
    dlab_memory_free(ctx->arena.memory, last_read, bytes);
    return lost;
}

static uint32_t add_findings(dlab_engine_metrics *m, const dlab_isolation_result *r, uint64_t lost)
{
    uint64_t counts[DLAB_ANOMALY_COUNT];
    uint32_t found = 0, bit = 1;
    for (int k = 0; k < DLAB_ANOMALY_COUNT; k++) counts[k] = (uint64_t)r->anomaly[k].count;
    counts[DLAB_ANOMALY_LOST_UPDATE] = lost;
#define X(name, code, label, doc)                       \
    m->name += (double)counts[DLAB_ANOMALY_##code];     \
    found |= counts[DLAB_ANOMALY_##code] > 0 ? bit : 0; \
    bit <<= 1;
    ENGINE_ANOMALIES(X)
#undef X
    m->anomalies = m->g0 + m->g1a + m->g1b + m->g1c + m->g_single + m->g_nonadjacent + m->g2_item + m->g2;
    add_verdict(&m->serializable, r, DLAB_ISOLATION_SERIALIZABLE);
    add_verdict(&m->strict_serializable, r, DLAB_ISOLATION_STRICT_SERIALIZABLE);
    return found == 0 && (r->failed >> DLAB_ISOLATION_SERIALIZABLE & 1u) ? bit : found;
}

int dlab_engine_check(const dlab_db *db, dlab_engine_ranges ranges, dlab_engine_metrics *m, uint32_t *found)
{
    dlab_ctx *ctx = db->ctx;
    const uint32_t guaranteed = guaranteed_level(db);
    const dlab_isolation_options options = { .levels = guaranteed | 1u << DLAB_ISOLATION_SERIALIZABLE |
                                                       1u << DLAB_ISOLATION_STRICT_SERIALIZABLE,
                                             .poll = charge,
                                             .poll_arg = ctx };
    dlab_history history;
    dlab_isolation_result result;
    if (!dlab_history_open(&history, ctx->arena.memory, &ctx->err) &&
        !dlab_engine_history(db, ranges, &history) &&
        !dlab_check_transactions(&history, &options, ctx->arena.memory, &result, &ctx->err)) {
        *found = add_findings(m, &result, lost_updates(db));
        if (result.failed & guaranteed) dlab_break(&m->invariants, INVARIANT_ISOLATION);
        dlab_isolation_result_free(&result);
    }
    dlab_history_close(&history);
    return ctx->err.code;
}

/* One row for each element that a step has read or written. */
static void emit_step(const dlab_history *h, dlab_step_row row, const dlab_value *step, dlab_ctx *ctx)
{
    const char *const *names = DLAB_NAMES(ENGINE_STEPS);
    size_t length;
    while (strcmp(names[row.f], dlab_history_text(h, (uint32_t)step[0].number, &length)) != 0) row.f++;
    if (step[1].kind == DLAB_VALUE_INT)
        snprintf(row.key.text, DLAB_TEXT_BYTES, "%u", (unsigned)step[1].number);
    else
        snprintf(row.key.text, DLAB_TEXT_BYTES, "%s",
                 dlab_history_text(h, (uint32_t)step[1].number, &length));
    if (step[2].kind == DLAB_VALUE_INT) row.value = step[2].number;
    for (uint32_t k = 0; k == 0 || k < step[2].count; k++) {
        if (step[2].count > 0) row.value = dlab_history_elements(h, step[2])[k].number;
        if (dlab_step(ctx, 1) || dlab_emit(ctx, ENGINE_HISTORY, &row)) return;
    }
}

static void emit_history(const dlab_history *h, dlab_ctx *ctx)
{
    dlab_buffer events = { .row_size = sizeof(dlab_history_event) };
    (void)dlab_history_events(h, &events, &ctx->err);
    for (size_t k = 0; k < events.count && !ctx->err.code; k++) {
        const dlab_history_event *e = &DLAB_ROWS_OF(const dlab_history_event, events)[k];
        dlab_step_row row = {
            .event = (int64_t)k, .time = dlab_seconds(e->time), .process = e->process, .type = e->type
        };
        const uint32_t steps = e->type == DLAB_HISTORY_INVOKE ? 0 : e->value.count;
        if (steps == 0) (void)dlab_emit(ctx, ENGINE_HISTORY, &row);
        for (; row.step < steps && !ctx->err.code; row.step++)
            emit_step(h, row, dlab_history_elements(h, dlab_history_elements(h, e->value)[row.step]), ctx);
    }
    dlab_buffer_free(&events, h->memory);
}

int dlab_engine_emit(const dlab_db *db, dlab_engine_ranges ranges)
{
    dlab_ctx *ctx = db->ctx;
    for (uint32_t k = 1; k < db->attempts.count && dlab_wants(ctx, ENGINE_ATTEMPTS); k++) {
        const dlab_db_attempt *a = dlab_db_attempt_at(db, k);
        dlab_attempt_row row = { .process = a->session + 1,
                                 .start = dlab_seconds(a->began),
                                 .end = dlab_seconds(a->ended),
                                 .outcome = a->end };
        for (uint32_t x = a->accesses; x != 0; x = dlab_db_access_at(db, x)->next)
            ++*(dlab_db_access_at(db, x)->write ? &row.writes : &row.reads);
        if (dlab_step(ctx, 1) || dlab_emit(ctx, ENGINE_ATTEMPTS, &row)) return ctx->err.code;
    }
    if (!dlab_wants(ctx, ENGINE_HISTORY)) return DLAB_OK;
    dlab_history history;
    if (!dlab_history_open(&history, ctx->arena.memory, &ctx->err) &&
        !dlab_engine_history(db, ranges, &history))
        emit_history(&history, ctx);
    dlab_history_close(&history);
    return ctx->err.code;
}
