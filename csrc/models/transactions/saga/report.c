/* What a run reports: its trace, who read whose writes, its load over time, and the audit at the end. */
#include <stdlib.h>

#include "models/transactions/saga/internal.h"

uint32_t dlab_saga_trace(saga_run *e, dlab_trace_row item)
{
    const bool wanted = dlab_wants(e->ctx, SAGA_TRACE_TABLE);
    if (!wanted && !dlab_recording(e->ctx)) return 0;
    const dlab_window window = e->ctx->trace_window;
    const bool within = window.end == 0 || (now(e) >= window.begin && now(e) <= window.end);
    item.time = dlab_seconds(now(e));
    if (item.type == DLAB_TRACE_SEND) item.id = ++e->message_ids;
    if (wanted && (within || item.type == DLAB_TRACE_START)) (void)dlab_emit(e->ctx, SAGA_TRACE_TABLE, &item);
    if (dlab_recording(e->ctx)) dlab_saga_show_record(e, &item);
    return (uint32_t)item.id;
}

static void observe_read(saga_run *e, uint32_t n, uint32_t step)
{
    version *v = &e->versions[write_of(e, n, step)];
    if (parts_of(e, n)[step].effects > 1 || v->stands) return;
    v->saw = e->tops[row_index(e, n, step)];
    v->dirty = v->saw != 0 && writer_of(e, v->saw) != n && !saga_ended(&e->jobs[writer_of(e, v->saw)].saga);
}

/* versions[0] stands for the empty row; what is written to its links is never read. */
static void observe_write(saga_run *e, uint32_t n, uint32_t step, bool stands)
{
    const uint32_t write = write_of(e, n, step);
    uint32_t *top = &e->tops[row_index(e, n, step)];
    version *v = &e->versions[write];
    if (e->jobs[n].exposed_ns < 0) e->jobs[n].exposed_ns = now(e);
    dlab_saga_trace(e, (dlab_trace_row){ 0, DLAB_TRACE_APPLY, stands ? APPLY_DO : APPLY_UNDO,
                                         node_of(e, step), -1, 0, n, step + 1 });
    if (v->stands == stands) return;
    v->stands = stands;
    e->progress++;
    if (stands) {
        v->below = *top;
        v->above = 0;
        e->versions[*top].above = write;
        *top = write;
        return;
    }
    e->versions[v->below].above = v->above;
    if (*top == write) *top = v->below;
    else e->versions[v->above].below = v->below;
}

static void observe_stop(saga_run *e, uint32_t n)
{
    job *j = &e->jobs[n];
    dlab_saga_trace(e, (dlab_trace_row){ 0, DLAB_TRACE_NOTE, j->saga.phase, CENTRE, -1, 0, n, 0 });
    if (!saga_ended(&j->saga)) return;
    j->ended_ns = now(e);
    e->open--;
    dlab_histogram_record(&e->m->latency, now(e) - j->started_ns);
    if (j->saga.phase == SAGA_COMPLETED)
        dlab_histogram_record(&e->m->completion_time, now(e) - j->started_ns);
    if (j->exposed_ns >= 0) dlab_histogram_record(&e->m->exposure, now(e) - j->exposed_ns);
    dlab_saga_caller_notify(e, n);
}

void dlab_saga_observe(saga_run *e, uint32_t n, saga_output out)
{
    dlab_saga_metrics *m = e->m;
    if (out.what >= OUT_APPLY && out.what <= OUT_CONFLICT) e->jobs[n].moved_ns = now(e);
    e->progress += out.what == OUT_STOP;
    if (out.what == OUT_STOP) observe_stop(e, n);
    if (out.what == OUT_READ) observe_read(e, n, out.message.step);
    if (out.what == OUT_APPLY || out.what == OUT_REVERT)
        observe_write(e, n, out.message.step, out.what == OUT_APPLY);
    m->conflicts += out.what == OUT_CONFLICT;
    m->lock_waits += out.what == OUT_WAIT;
    m->repeats += out.what == OUT_REPEAT;
    m->misordered += out.what == OUT_MISORDER;
}

/* A stretch of intervals without events gets a single row. */
void dlab_saga_advance(saga_run *e, int64_t time_ns)
{
    const int64_t length_ns = dlab_ns(e->p->progress_interval);
    const double length = dlab_seconds(length_ns);
    dlab_saga_progress row = { dlab_seconds(e->window_ns - length_ns),
                               e->open,
                               (int64_t)e->queue.count,
                               (double)e->window_messages / length,
                               (double)e->window_polls / length,
                               (double)e->window_timers / length };
    e->m->peak_rate = fmax(e->m->peak_rate, row.poll_rate + row.timer_rate);
    e->window_messages = e->window_polls = e->window_timers = 0;
    if (dlab_wants(e->ctx, SAGA_PROGRESS_TABLE)) {
        (void)dlab_emit(e->ctx, SAGA_PROGRESS_TABLE, &row);
        row = (dlab_saga_progress){ dlab_seconds(e->window_ns), row.open_sagas, row.queue_length, 0, 0, 0 };
        if (time_ns >= e->window_ns + length_ns) (void)dlab_emit(e->ctx, SAGA_PROGRESS_TABLE, &row);
    }
    e->window_ns = time_ns - time_ns % length_ns + length_ns;
}

static void broken(saga_run *e, int32_t invariant)
{
    if (e->m->invariants.violations == 0)
        dlab_saga_trace(e, (dlab_trace_row){ 0, DLAB_TRACE_BROKEN, invariant - 1, CENTRE, -1, 0, 0, 0 });
    dlab_break(&e->m->invariants, invariant);
}

static double seconds_or_nan(int64_t ns) { return ns < 0 ? NAN : dlab_seconds(ns); }

static void emit_accesses(saga_run *e, uint32_t n, uint32_t step)
{
    const job *j = &e->jobs[n];
    const uint32_t write = write_of(e, n, step);
    dlab_saga_access access = { .transaction = n,
                                .outcome = saga_ended(&j->saga) ? j->saga.phase - SAGA_COMPLETED : 2,
                                .call = dlab_seconds(j->started_ns),
                                .ret = seconds_or_nan(j->ended_ns),
                                .key = (int64_t)row_index(e, n, step),
                                .value = e->versions[write].saw };
    (void)dlab_emit(e->ctx, SAGA_HISTORY_TABLE, &access);
    access.f = 1;
    access.value = write;
    (void)dlab_emit(e->ctx, SAGA_HISTORY_TABLE, &access);
}

static void check_saga(saga_run *e, uint32_t n)
{
    dlab_saga_metrics *m = e->m;
    const job *j = &e->jobs[n];
    const saga_part *parts = parts_of(e, n);
    const unsigned phase = j->saga.phase;
    const bool pending =
        phase == SAGA_NEW || (saga_active(&j->saga) && (j->in_flight > 0 || j->due_ns >= 0 || e->down));
    const bool stuck = !saga_ended(&j->saga) && !pending;
    dlab_saga_fate fate = { n,
                            j->key,
                            (int32_t)phase,
                            dlab_seconds(j->started_ns),
                            seconds_or_nan(j->ended_ns),
                            seconds_or_nan(j->known_ns),
                            0 };
    for (uint32_t k = 0; k < e->steps; k++) {
        const version *v = &e->versions[write_of(e, n, k)];
        fate.effects += parts[k].effects;
        if (parts[k].done && dlab_wants(e->ctx, SAGA_HISTORY_TABLE)) emit_accesses(e, n, k);
        if (!parts[k].done || !v->dirty) continue;
        m->dirty_reads++;
        m->aborted_reads +=
            phase == SAGA_COMPLETED && e->jobs[writer_of(e, v->saw)].saga.phase == SAGA_COMPENSATED;
    }
    dlab_ratio_add(&m->success_ratio, phase == SAGA_COMPLETED, 1);
    dlab_ratio_add(&m->compensated_fraction, phase == SAGA_COMPENSATED, 1);
    dlab_ratio_add(&m->stuck_fraction, stuck, 1);
    if (e->p->notify != SAGA_SILENT && saga_ended(&j->saga))
        dlab_ratio_add(&m->uninformed_fraction, j->known_ns < 0, 1);
    dlab_ratio_add(&m->unanswered, !saga_ended(&j->saga), 1);
    m->unfinished += pending;
    m->stuck_sagas += stuck;
    m->parked += phase == SAGA_PARKED;
    if (stuck && phase != SAGA_PARKED) {
        m->unnoticed++;
        broken(e, SAGA_ENDS);
    }
    if (j->in_flight == 0 && dlab_saga_torn(&j->saga, parts, e->steps)) {
        m->torn++;
        broken(e, SAGA_ALL_OR_NONE);
    }
    if (dlab_wants(e->ctx, SAGA_FATES_TABLE)) (void)dlab_emit(e->ctx, SAGA_FATES_TABLE, &fate);
}

/* Count the pairs that are coupled. Replies to the orchestrator and the first event of a choreography do not
 * count. */
static void count_couplings(saga_run *e)
{
    const uint32_t nodes = e->services + 1;
    const bool central = saga_orchestrated(e->p);
    e->m->possible_couplings = central ? e->services : e->services * (e->services - 1);
    for (uint32_t k = 0; k < nodes * nodes; k++) {
        const dlab_saga_edge edge = { k / nodes, k % nodes, e->edges[k] };
        if (edge.messages == 0) continue;
        e->m->couplings += (edge.sender == CENTRE) == central && edge.sender != edge.receiver;
        if (dlab_wants(e->ctx, SAGA_EDGES_TABLE)) (void)dlab_emit(e->ctx, SAGA_EDGES_TABLE, &edge);
    }
}

void dlab_saga_check_outcome(saga_run *e)
{
    dlab_saga_metrics *m = e->m;
    dlab_saga_advance(e, now(e));
    for (uint32_t n = 1; n <= e->arrived && !dlab_step(e->ctx, 1); n++) check_saga(e, n);
    for (size_t k = 0; k < (size_t)e->keys * e->services; k++)
        m->imbalance += abs(e->rows[k].value - e->rows[k].effects);
    if (m->imbalance > 0) broken(e, SAGA_RIGHT_BALANCE);
    m->messages_per_saga = (dlab_ratio){ (double)m->messages, e->arrived };
    m->polls_per_saga = (dlab_ratio){ (double)e->polls, e->arrived };
    m->poll_rate = e->p->arrival_rate * (double)e->polls / e->arrived;
    count_couplings(e);
}
