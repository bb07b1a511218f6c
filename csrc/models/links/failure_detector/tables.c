/* What was really wrong in a run, and its course over time. See model.c. */
#include <math.h>

#include <distlab/intervals.h>

#include "models/links/failure_detector/internal.h"

static bool is_troubled(const dlab_fault_cursor *faults, int32_t kind, uint32_t observer)
{
    if (kind == TROUBLE_LINK_CUT)
        return dlab_cursor_cuts(faults, PROCESS_NODE, node_of(observer)) ||
               dlab_cursor_stops(faults, node_of(observer));
    const dlab_node_state process = dlab_cursor_state(faults, PROCESS_NODE);
    return kind == TROUBLE_CRASH ? process.crashed : process.paused;
}

int dlab_failure_detector_planned(run_state *w, int32_t kind, uint32_t observer, spans *found)
{
    dlab_fault_change change;
    bool troubled = false;
    *found = (spans){ .rows = NULL };
    dlab_cursor_seek(&w->faults, w->end);
    if (w->faults.passed == 0) return w->ctx->err.code;
    found->rows = dlab_alloc(w->ctx, w->faults.passed, sizeof *found->rows);
    dlab_cursor_rewind(&w->faults);
    while (found->rows != NULL && dlab_cursor_next(&w->faults, w->end, &change)) {
        if (is_troubled(&w->faults, kind, observer) == troubled) continue;
        troubled = !troubled;
        if (troubled) found->rows[found->count++] = (span){ change.time, INT64_MAX };
        else found->rows[found->count - 1].to = change.time;
    }
    return w->ctx->err.code;
}

static int emit_spans(run_state *w, int32_t kind, int64_t observer, const spans *s)
{
    for (size_t k = 0; k < s->count; k++) {
        const span *at = &s->rows[k];
        const troubles_row row = { kind, observer, dlab_seconds(at->from),
                                   at->to == INT64_MAX ? NAN : dlab_seconds(at->to) };
        if (dlab_emit(w->ctx, TROUBLES_TABLE, &row)) return w->ctx->err.code;
    }
    return DLAB_OK;
}

static int emit_planned(run_state *w)
{
    spans found;
    if (dlab_failure_detector_planned(w, TROUBLE_PAUSE, 0, &found) ||
        emit_spans(w, TROUBLE_PAUSE, -1, &found))
        return w->ctx->err.code;
    for (uint32_t k = 0; k < (uint32_t)w->p->observers; k++)
        if (dlab_failure_detector_planned(w, TROUBLE_LINK_CUT, k, &found) ||
            emit_spans(w, TROUBLE_LINK_CUT, k, &found))
            return w->ctx->err.code;
    return emit_spans(w, TROUBLE_CRASH, -1, &w->down);
}

/* Emit every interval of one kind of trouble that begins before the crash. */
static int emit_trouble(run_state *w, int32_t kind, const dlab_trouble_params *how, dlab_purpose purpose,
                        uint32_t entity)
{
    dlab_trouble t;
    if (dlab_trouble_open(&t, how, purpose, entity, w->ctx)) return w->ctx->err.code;
    while (t.from < w->crash) {
        const troubles_row row = { kind, kind == TROUBLE_LINK_CUT ? (int64_t)entity : -1,
                                   dlab_seconds(t.from), dlab_seconds(t.to) };
        if (dlab_emit(w->ctx, TROUBLES_TABLE, &row) || dlab_step(w->ctx, 1)) return w->ctx->err.code;
        (void)dlab_trouble_at(&t, t.to);
    }
    return DLAB_OK;
}

static int emit_troubles(run_state *w)
{
    const params *p = w->p;
    const troubles_row crash = { TROUBLE_CRASH, -1, dlab_seconds(w->crash), NAN };
    if (!dlab_wants(w->ctx, TROUBLES_TABLE)) return DLAB_OK;
    if (emit_trouble(w, TROUBLE_PAUSE, &p->pause, DLAB_PURPOSE_PAUSE, 0) ||
        emit_trouble(w, TROUBLE_GRAY, &p->gray, DLAB_PURPOSE_FAULT, PURPOSE_GRAY))
        return w->ctx->err.code;
    for (uint32_t k = 0; k < (uint32_t)p->observers; k++)
        if (emit_trouble(w, TROUBLE_LINK_CUT, &p->link_cut, DLAB_PURPOSE_FAULT, k)) return w->ctx->err.code;
    return emit_planned(w) ? w->ctx->err.code : dlab_emit(w->ctx, TROUBLES_TABLE, &crash);
}

static int emit_series(run_state *w)
{
    series_row row;
    dlab_intervals series;
    if (!dlab_wants(w->ctx, SERIES_TABLE) ||
        dlab_intervals_open(&series, w->ctx, SERIES_TABLE, w->p->interval, &row, 1))
        return w->ctx->err.code;
    dlab_cursor_rewind(&w->faults);
    for (int64_t k = 0; k < w->p->observers; k++) w->seen[k].next = 0;
    while (series.begin < w->end) {
        const int64_t from = series.begin, to = series.end < w->end ? series.end : w->end;
        for (int64_t k = 0; k < w->p->observers; k++) {
            row.throughput.num += (double)covered(&w->heard[k], from, to);
            row.suspected.num += dlab_seconds(covered(&w->seen[k], from, to));
            row.suspected.den += dlab_seconds(to - from);
        }
        dlab_cursor_seek(&w->faults, to - 1);
        row.nodes_up = 1 + w->p->observers - dlab_cursor_stopped(&w->faults, false);
        if (dlab_intervals_close(&series, to)) break;
    }
    return w->ctx->err.code;
}

int dlab_failure_detector_tables(run_state *w)
{
    return emit_troubles(w) ? w->ctx->err.code : emit_series(w);
}
