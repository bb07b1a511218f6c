/* One run: stamp a computation, check its timestamps and write the tables. See model.c. */
#include <math.h>

#include <distlab/intervals.h>

#include "models/clocks/logical/internal.h"

/* The arguments of trace records, as MESSAGES and NOTES label them. */
static inline void set_lamport_time(dlab_record *r, uint32_t time) { r->a = time; }
static inline void set_versions(dlab_record *r, uint32_t versions) { r->b = versions; }
static inline void set_drop_reason(dlab_record *r, uint32_t reason) { r->a = reason; }

typedef struct analysis {
    const params *p;
    dlab_computation computation;
    dlab_pairs pairs;
    dlab_vectors vectors;
    uint32_t *siblings;
} analysis;

static int emit_record(dlab_ctx *ctx, const dlab_record *record)
{
    const dlab_window *window = &ctx->trace_window;
    dlab_trace_row row;
    if (window->end > 0 && (record->time < window->begin || record->time > window->end)) return DLAB_OK;
    dlab_record_to_row(record, &row);
    return dlab_emit(ctx, TRACE_TABLE, &row);
}

static int emit_event(const analysis *j, uint32_t k, dlab_ctx *ctx)
{
    const dlab_logical_event *e = &j->computation.events[k];
    dlab_record r = { .time = e->time, .node = (uint16_t)e->process, .peer = DLAB_NO_NODE };
    set_lamport_time(&r, e->lamport);
    if (e->kind == DLAB_LOGICAL_SEND || e->kind == DLAB_LOGICAL_RECEIVE) {
        r.type = e->kind == DLAB_LOGICAL_SEND ? DLAB_TRACE_SEND : DLAB_TRACE_DELIVER;
        r.peer = (uint16_t)e->peer;
        r.id = 1 + (e->kind == DLAB_LOGICAL_SEND ? k : e->cause);
    } else {
        r.type = DLAB_TRACE_NOTE;
        r.label = e->kind == DLAB_LOGICAL_GET   ? NOTE_GET
                  : e->kind == DLAB_LOGICAL_PUT ? NOTE_PUT
                                                : NOTE_LOCAL;
        set_versions(&r, j->siblings[k]);
    }
    return emit_record(ctx, &r);
}

static int emit_trace(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    const dlab_drop *lost = c->drops, *end = c->drops + c->drop_count;
    for (uint32_t k = 0; k <= c->count; k++) {
        for (; lost < end && lost->position == k; lost++) {
            const dlab_logical_event *from = &c->events[lost->cause];
            dlab_record r = { .time = lost->time,
                              .type = DLAB_TRACE_DROP,
                              .node = (uint16_t)from->process,
                              .peer = (uint16_t)from->peer,
                              .id = 1 + lost->cause };
            set_drop_reason(&r, lost->reason);
            if (emit_record(ctx, &r)) return ctx->err.code;
        }
        if (k < c->count && emit_event(j, k, ctx)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_events(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    const double tick = j->p->computation.tick;
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        events_row row = { (double)e->time / 1e9,  e->process,
                           (int32_t)e->kind,       e->lamport,
                           (double)e->wall * tick, (double)e->hlc * tick,
                           e->hlc_counter,         j->pairs.causes[k] };
        if (dlab_emit(ctx, EVENTS_TABLE, &row)) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_vectors(const analysis *j, dlab_ctx *ctx)
{
    for (uint32_t e = 0; e < j->computation.count; e++)
        for (uint32_t k = 0; k < j->vectors.width; k++) {
            const vectors_row row = { e, k, dlab_vector_entry(&j->vectors, e, k) };
            if (row.count > 0 && dlab_emit(ctx, VECTORS_TABLE, &row)) return ctx->err.code;
        }
    return DLAB_OK;
}

static int emit_processes(const analysis *j, dlab_ctx *ctx)
{
    const dlab_computation *c = &j->computation;
    processes_row *rows = dlab_alloc(ctx, c->processes, sizeof *rows);
    if (rows == NULL) return ctx->err.code;
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        rows[e->process].clock_offset = (double)(e->wall * c->tick_ns - e->time) / 1e9;
        rows[e->process].hlc_lead = fmax(rows[e->process].hlc_lead, (double)dlab_hlc_lead(c, e) / 1e9);
    }
    for (uint32_t k = 0; k < c->drop_count; k++)
        rows[c->events[c->drops[k].cause].process].refused += c->drops[k].reason == DLAB_DROP_REFUSED;
    for (uint32_t k = 0; k < c->processes; k++) {
        rows[k].process = k;
        if (dlab_emit(ctx, PROCESSES_TABLE, &rows[k])) return ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_series(analysis *j, dlab_ctx *ctx)
{
    dlab_computation *c = &j->computation;
    const dlab_logical_event *e = c->events, *end = c->events + c->count;
    dlab_intervals series;
    series_row row;
    if (dlab_intervals_open(&series, ctx, SERIES_TABLE, j->p->interval, &row, 1)) return ctx->err.code;
    dlab_cursor_rewind(&c->faults);
    for (uint32_t dropped = 0; e < end;) {
        const int64_t to = series.end <= end[-1].time ? series.end : end[-1].time + 1;
        for (; e < end && e->time < to; e++) {
            row.throughput.num++;
            row.queue_length += (e->kind == DLAB_LOGICAL_SEND) - (e->kind == DLAB_LOGICAL_RECEIVE);
            dlab_histogram_record(&row.hlc_lead, dlab_hlc_lead(c, e));
        }
        for (; dropped < c->drop_count && c->drops[dropped].time < to; dropped++) row.queue_length--;
        dlab_cursor_seek(&c->faults, to - 1);
        row.nodes_up = c->processes - dlab_cursor_stopped(&c->faults, false);
        if (dlab_intervals_close(&series, to)) break;
    }
    return ctx->err.code;
}

static int emit_tables(analysis *j, dlab_ctx *ctx)
{
    int code = dlab_wants(ctx, TRACE_TABLE) ? emit_trace(j, ctx) : DLAB_OK;
    if (code == DLAB_OK && dlab_wants(ctx, EVENTS_TABLE)) code = emit_events(j, ctx);
    if (code == DLAB_OK && dlab_wants(ctx, PROCESSES_TABLE)) code = emit_processes(j, ctx);
    if (code == DLAB_OK && dlab_wants(ctx, SERIES_TABLE)) code = emit_series(j, ctx);
    if (code == DLAB_OK && dlab_wants(ctx, VECTORS_TABLE)) code = emit_vectors(j, ctx);
    return code;
}

/* An effect needs a later timestamp than its direct causes; then it is later than all others too. */
static void check_timestamps(const dlab_computation *c, metrics *m)
{
    for (uint32_t k = 0; k < c->count; k++) {
        const dlab_logical_event *e = &c->events[k];
        const uint32_t from[] = { e->earlier, e->cause };
        const int64_t lead = dlab_hlc_lead(c, e);
        for (int i = 0; i < 2; i++) {
            const dlab_logical_event *cause = from[i] != DLAB_LOGICAL_NO_EVENT ? &c->events[from[i]] : NULL;
            if (cause == NULL) continue;
            if (cause->lamport >= e->lamport) dlab_break(&m->invariants, INVARIANT_LAMPORT_ORDER);
            if (cause->hlc > e->hlc || (cause->hlc == e->hlc && cause->hlc_counter >= e->hlc_counter))
                dlab_break(&m->invariants, INVARIANT_HLC_ORDER);
        }
        if (lead < 0 || lead > c->clock_difference + c->tick_ns)
            dlab_break(&m->invariants, INVARIANT_HLC_BOUND);
        dlab_histogram_record(&m->hlc_lead, lead);
        dlab_histogram_record(&m->hlc_counter, e->hlc_counter);
        m->messages += e->kind == DLAB_LOGICAL_SEND;
        if (e->kind == DLAB_LOGICAL_RECEIVE) dlab_ratio_add(&m->refused, 0, 1);
    }
    dlab_ratio_add(&m->refused, 1, c->refusal_count);
    m->clock_difference_max = (double)c->clock_difference / 1e9;
}

static int evaluate(analysis *j, metrics *m, dlab_ctx *ctx)
{
    const params *p = j->p;
    j->pairs.gap = p->scheme == DLAB_SCHEME_LAMPORT ? (uint32_t)p->stamp_gap : 0;
    if ((p->scheme == DLAB_SCHEME_VECTOR && dlab_vectors_stamp(&j->vectors, &j->computation, ctx)) ||
        dlab_logical_count_pairs(&j->pairs, p->scheme, &j->computation, &j->vectors, ctx) ||
        dlab_logical_check_snapshots(&m->broken_snapshots, p->scheme, &j->computation, ctx))
        return ctx->err.code;
    const dlab_pairs v = j->pairs;
    m->causal_at_gap = v.causal_at_gap;
    const double ordered = (double)(v.causal - v.missed + v.concurrent_ordered);
    m->false_order = (dlab_ratio){ (double)v.concurrent_ordered, ordered };
    m->missed_concurrency = (dlab_ratio){ (double)v.concurrent_ordered, (double)v.concurrent };
    m->false_concurrency = (dlab_ratio){ (double)v.missed, (double)v.causal };
    m->reversed = (dlab_ratio){ (double)v.reversed, (double)v.causal };
    m->concurrent = (dlab_ratio){ (double)v.concurrent, (double)(v.concurrent + v.causal) };
    m->bytes_per_message = j->vectors.bytes;
    if (p->scheme != DLAB_SCHEME_VECTOR)
        m->bytes_per_message = (dlab_ratio){ DLAB_ENTRY_BYTES * (double)m->messages, (double)m->messages };
    else if (is_exact(p) && v.missed + v.reversed + v.concurrent_ordered > 0)
        dlab_break(&m->invariants, INVARIANT_VECTOR_ORDER);
    return DLAB_OK;
}

static int simulate(const params *p, dlab_fault_timeline *timeline, metrics *m, dlab_ctx *ctx)
{
    analysis j = { .p = p,
                   .computation = { .p = &p->computation,
                                    .no_increment_on_receive = p->bug == BUG_NO_INCREMENT_ON_RECEIVE },
                   .vectors = { .entries = (uint32_t)p->vector_entries,
                                .form = p->vector,
                                .overwritten = p->bug == BUG_VECTOR_OVERWRITTEN_NOT_MERGED } };
    j.siblings = dlab_alloc(ctx, (size_t)p->computation.events, sizeof *j.siblings);
    if (j.siblings == NULL || dlab_cursor_open(&j.computation.faults, timeline) ||
        (dlab_recording(ctx) && dlab_logical_show_processes(&j.computation, ctx)) ||
        dlab_computation_run(&j.computation, ctx))
        return ctx->err.code;
    if (j.computation.count == 0)
        return dlab_fail(&ctx->err, DLAB_ERANGE,
                         "faults: all processes stop for good before the first event");
    check_timestamps(&j.computation, m);
    if (dlab_versions_run(&p->versions, &j.computation, GETS_TABLE, j.siblings, &m->versions, ctx) ||
        evaluate(&j, m, ctx))
        return ctx->err.code;
    const int32_t policy = p->versions.siblings_policy;
    if ((policy == DLAB_VERSIONS_DVV || policy == DLAB_VERSIONS_CLIENTS) &&
        m->versions.false_siblings.num + m->versions.lost_writes.num > 0)
        dlab_break(&m->invariants, INVARIANT_VERSIONS_EXACT);
    if (dlab_recording(ctx) && dlab_logical_show_events(p->scheme, &j.computation, &j.vectors, ctx))
        return ctx->err.code;
    return emit_tables(&j, ctx);
}

int dlab_clocks_logical_run(const params *p, metrics *m, dlab_ctx *ctx)
{
    const uint32_t kinds = DLAB_KINDS_STOP | DLAB_KINDS_LINK | DLAB_KINDS_CLOCK;
    const dlab_timeline_plan plan = { .faults = p->faults,
                                      .nodes = p->computation.processes,
                                      .kinds = kinds };
    dlab_fault_timeline *timeline;
    if (!dlab_timeline_open(&timeline, &plan, ctx)) (void)simulate(p, timeline, m, ctx);
    return ctx->err.code;
}
