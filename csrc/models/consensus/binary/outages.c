/* See outages.h. */
#include "models/consensus/binary/outages.h"

#include <math.h>

#include "engine/containers/bisect.h"
#include "engine/containers/heap.h"

enum { FAULTS_MAX = 1000000 };

static bool is_due_earlier(const dlab_binary_due *a, const dlab_binary_due *b)
{
    return a->time != b->time ? a->time < b->time : a->process < b->process;
}

DLAB_DEFINE_HEAP(due_faults, dlab_binary_due, is_due_earlier);

static int64_t plan_now(void *self) { return ((const dlab_binary_outages *)self)->now; }

static int plan_at(void *self, int64_t time, bool ends, uint32_t node, size_t process)
{
    dlab_binary_outages *o = self;
    (void)node;
    if (dlab_rows_reserve(&o->due, 1, o->ctx->arena.memory, &o->ctx->err)) return o->ctx->err.code;
    due_faults_push(o->due.rows, o->due.count++, (dlab_binary_due){ time, process, ends });
    return DLAB_OK;
}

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
    const dlab_record record = { .time = o->now,
                                 .type = (uint16_t)(crash ? of_crash : of_pause),
                                 .label = crash ? 0 : DLAB_FAULT_PAUSE,
                                 .node = (uint16_t)i,
                                 .peer = DLAB_NO_NODE };
    if (dlab_rows_push(&o->records, ctx->arena.memory, &ctx->err, record)) return ctx->err.code;
    if ((crash ? node->pauses : node->crashes) > 0) return DLAB_OK;
    const dlab_binary_outage outage = { o->now, INT64_MAX };
    if (begins) return dlab_rows_push(&o->of[i], ctx->arena.memory, &ctx->err, outage);
    o->of[i].rows[o->of[i].count - 1].until = o->now;
    return DLAB_OK;
}

int dlab_binary_outages_open(dlab_binary_outages *o, dlab_ref plan, uint32_t processes, dlab_ctx *ctx)
{
    const dlab_fault_host host = { .self = o,
                                   .ctx = ctx,
                                   .name = "consensus.binary",
                                   .nodes = processes,
                                   .kinds = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE,
                                   .now = plan_now,
                                   .at = plan_at,
                                   .strike = strike };
    *o = (dlab_binary_outages){ .ctx = ctx, .skips_from = SIZE_MAX };
    return dlab_faults_open(&o->faults, plan, NULL, 0, &host);
}

void dlab_binary_outages_close(dlab_binary_outages *o)
{
    dlab_memory *memory = o->ctx->arena.memory;
    dlab_rows_free(&o->due, memory);
    dlab_rows_free(&o->records, memory);
    for (uint32_t i = 0; i < DLAB_BINARY_MAX; i++) dlab_rows_free(&o->of[i], memory);
}

static const dlab_fault_row *row_of(const dlab_binary_outages *o, const dlab_binary_due *due)
{
    return &o->faults.rows[o->faults.processes[due->process].row];
}

static bool is_skipped(const dlab_binary_outages *o, const dlab_binary_due *due)
{
    return o->faults.processes[due->process].row >= o->skips_from && row_of(o, due)->by_hand;
}

double dlab_binary_outages_begin(const dlab_binary_outages *o)
{
    double first = INFINITY;
    for (size_t k = 0; k < o->faults.row_count; k++)
        if (!o->faults.rows[k].by_hand) return 0;
    for (const dlab_binary_due *due = o->due.rows; due < o->due.rows + o->due.count; due++)
        if (!is_skipped(o, due)) first = fmin(first, dlab_seconds(due->time));
    return first;
}

/* May a repair still end the faults of process i? */
static bool awaits_repair(const dlab_binary_outages *o, uint32_t i)
{
    for (size_t k = 0; k < o->due.count; k++) {
        const dlab_binary_due *due = &o->due.rows[k];
        const uint32_t node = o->faults.processes[due->process].node;
        if (row_of(o, due)->kind == DLAB_FAULT_REPAIR && (node == i || node == DLAB_NO_NODE)) return true;
    }
    return false;
}

/* Begin or end the next fault. False if none is due by this time, or after an error. */
static bool carry_out_next(dlab_binary_outages *o, int64_t until)
{
    if (o->due.count == 0 || o->due.rows[0].time > until || dlab_step(o->ctx, 1)) return false;
    const dlab_binary_due next = due_faults_pop(o->due.rows, o->due.count--);
    o->now = next.time;
    if (is_skipped(o, &next)) return true;
    if (o->faults.begun == FAULTS_MAX)
        return !dlab_fail(
            &o->ctx->err, DLAB_ELIMIT,
            "faults: more than %d begin in the first %g s; lower their rate, or shorten the run", FAULTS_MAX,
            (double)o->now * 1e-9);
    return (next.ends ? dlab_faults_end : dlab_faults_begin)(&o->faults, next.process) == DLAB_OK;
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
