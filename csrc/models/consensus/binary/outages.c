/* See outages.h. */
#include "models/consensus/binary/outages.h"

#include <math.h>

#include "engine/containers/bisect.h"

enum { FAULTS_MAX = 1000000 };

static int strike(void *self, dlab_faults *faults, const dlab_fault *fault, bool begins)
{
    dlab_binary_outages *o = self;
    dlab_ctx *ctx = o->ctx;
    const uint32_t i = fault->blow.victim;
    const bool crash = fault->blow.kind == DLAB_FAULT_CRASH;
    dlab_node_faults *node = &o->nodes[i];
    if (begins && faults->rows[fault->row].duration.kind < 0) o->gone |= 1u << i;
    if (!begins && fault->repaired && faults->rows[fault->row].duration.kind < 0) o->gone &= ~(1u << i);
    if (!dlab_node_faults_count(node, fault->blow.kind, begins)) return DLAB_OK;
    const unsigned of_crash = begins ? DLAB_TRACE_CRASH : DLAB_TRACE_RESTART;
    const unsigned of_pause = begins ? DLAB_TRACE_PAUSE : DLAB_TRACE_WAKE;
    const dlab_record record = { .time = o->queue.now,
                                 .type = (uint16_t)(crash ? of_crash : of_pause),
                                 .label = crash ? 0 : DLAB_FAULT_PAUSE,
                                 .node = (uint16_t)i,
                                 .peer = DLAB_NO_NODE };
    if (dlab_rows_push(&o->records, ctx->arena.memory, &ctx->err, record)) return ctx->err.code;
    if ((crash ? node->pauses : node->crashes) > 0) return DLAB_OK;
    const dlab_binary_outage outage = { o->queue.now, INT64_MAX };
    if (begins) return dlab_rows_push(&o->of[i], ctx->arena.memory, &ctx->err, outage);
    o->of[i].rows[o->of[i].count - 1].until = o->queue.now;
    return DLAB_OK;
}

int dlab_binary_outages_open(dlab_binary_outages *o, dlab_ref plan, uint32_t processes, dlab_ctx *ctx)
{
    const dlab_fault_host host = { .self = o,
                                   .ctx = ctx,
                                   .name = "consensus.binary",
                                   .nodes = processes,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE,
                                   .now = dlab_fault_queue_now,
                                   .at = dlab_fault_queue_add,
                                   .strike = strike };
    *o = (dlab_binary_outages){ .queue = { .ctx = ctx, .ties_by_process = true },
                                .ctx = ctx,
                                .skips_from = SIZE_MAX };
    return dlab_faults_open(&o->faults, plan, NULL, 0, &host);
}

void dlab_binary_outages_close(dlab_binary_outages *o)
{
    dlab_memory *memory = o->ctx->arena.memory;
    dlab_rows_free(&o->records, memory);
    for (uint32_t i = 0; i < DLAB_BINARY_MAX; i++) dlab_rows_free(&o->of[i], memory);
}

static const dlab_fault_row *row_of(const dlab_binary_outages *o, const dlab_heap_entry *due)
{
    return &o->faults.rows[o->faults.processes[dlab_fault_entry_process(*due)].row];
}

static bool is_skipped(const dlab_binary_outages *o, const dlab_heap_entry *due)
{
    return o->faults.processes[dlab_fault_entry_process(*due)].row >= o->skips_from &&
           row_of(o, due)->by_hand;
}

double dlab_binary_outages_begin(const dlab_binary_outages *o)
{
    double first = INFINITY;
    for (size_t k = 0; k < o->faults.row_count; k++)
        if (!o->faults.rows[k].by_hand) return 0;
    const dlab_heap_entry *pending = o->queue.pending.rows;
    for (const dlab_heap_entry *due = pending; due < pending + o->queue.pending.count; due++)
        if (!is_skipped(o, due)) first = fmin(first, dlab_seconds(due->key));
    return first;
}

/* May a repair still end the faults of process i? */
static bool awaits_repair(const dlab_binary_outages *o, uint32_t i)
{
    for (size_t k = 0; k < o->queue.pending.count; k++) {
        const dlab_heap_entry *due = &o->queue.pending.rows[k];
        const uint32_t node = o->faults.processes[dlab_fault_entry_process(*due)].node;
        if (row_of(o, due)->kind == DLAB_FAULT_REPAIR && (node == i || node == DLAB_NO_NODE)) return true;
    }
    return false;
}

/* Begin or end the next fault. False if none is due by this time, or after an error. */
static bool carry_out_next(dlab_binary_outages *o, int64_t until)
{
    if (!dlab_fault_queue_is_due(&o->queue, until) || dlab_step(o->ctx, 1)) return false;
    const dlab_heap_entry next = dlab_fault_queue_pop(&o->queue);
    if (is_skipped(o, &next)) return true;
    if (o->faults.begun == FAULTS_MAX)
        return !dlab_fail(
            &o->ctx->err, DLAB_ELIMIT,
            "faults: more than %d begin in the first %g s; lower their rate, or shorten the run", FAULTS_MAX,
            (double)o->queue.now * 1e-9);
    return dlab_fault_entry_apply(next, &o->faults) == DLAB_OK;
}

double dlab_binary_runs_at(dlab_binary_outages *o, uint32_t i, double at)
{
    for (int64_t time = dlab_ns(at);; at = (double)time * 1e-9) {
        while (carry_out_next(o, time)) continue;
        if (o->ctx->err.code) return INFINITY;
        const size_t k = DLAB_FIRST_WHERE(size_t, j, 0, o->of[i].count, o->of[i].rows[j].from > time);
        if (k == 0 || o->of[i].rows[k - 1].until <= time) return at;
        while (o->of[i].rows[k - 1].until == INT64_MAX)
            if (((o->gone >> i & 1) != 0 && !awaits_repair(o, i)) || !carry_out_next(o, INT64_MAX))
                return INFINITY;
        time = o->of[i].rows[k - 1].until;
    }
}
