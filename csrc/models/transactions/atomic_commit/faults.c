/* Faults at the steps of the protocol. The protocol does not know of them: this file truncates or changes the
 * outputs of its steps. Every fault is a coin, so an enumeration tries them all. To keep that finite, no
 * coins are tossed for messages that cannot arrive anyway, nor for the repeated inquiries of a blocked
 * transaction until something is repaired. */
#include "models/transactions/atomic_commit/run.h"

static bool coin(commit_run *s, unsigned what, double probability)
{
    return dlab_coin(s->ctx->chooser, &s->coins, dlab_coin_name(what, s->tosses++), probability);
}

static bool toss(commit_run *s, unsigned what, double probability)
{
    if (probability <= 0 || s->faults == s->p->fault_limit || !coin(s, what, probability)) return false;
    s->faults++;
    return true;
}

static bool may_crash(const commit_run *s, uint32_t node)
{
    const bool participant = dlab_atomic_commit_is_participant(&s->rules, node);
    return s->p->crash_role != (participant ? CRASH_COORDINATOR : CRASH_PARTICIPANT);
}

static int32_t point_of(const dlab_output *o)
{
    if (o->kind == DLAB_SEND) return AT_PREPARE + o->message.kind;
    return o->kind == DLAB_PERSIST && !o->async ? (int32_t)o->ticket : AT_NONE;
}

/* The transaction of output k. A write does not name it, but is always followed by an output that does. */
static uint32_t transaction_of(const dlab_outputs *out, uint32_t k)
{
    for (; k < out->count; k++) {
        const dlab_output *o = &out->at[k];
        if (o->kind == DLAB_SEND || o->kind == DLAB_APPLY) return message_transaction(&o->message);
        if (o->kind == DLAB_CANCEL_TIMER || o->kind == DLAB_SET_TIMER) return (uint32_t)o->ticket - 1;
    }
    return 0;
}

static bool repeats(const commit_run *s, uint32_t node, const dlab_output *o, uint32_t id)
{
    const dlab_world *w = &s->world;
    if (s->monitors[id].stalled == s->repaired + 1) return true;
    return o->kind == DLAB_SEND &&
           (!w->running[o->message.to] || dlab_net_link(&w->net, node, o->message.to)->cut != 0);
}

static bool is_planned(commit_run *s, int32_t point, uint32_t id)
{
    const dlab_atomic_commit_params *p = s->p;
    if (point != p->crash_step || s->planned_done || dlab_world_now(&s->world) < dlab_ns(p->crash_time) ||
        (p->hot_fraction > 0 && !s->monitors[id].hot))
        return false;
    return s->planned_done = true;
}

/* Draw one of the 2^(nodes - 1) - 1 partitions with equal probability. Returns the side without node 0. */
static uint64_t draw_side(commit_run *s)
{
    const uint32_t nodes = s->protocol.nodes;
    uint64_t side = 0;
    for (uint32_t i = 1; i < nodes; i++) {
        const double ways = (double)(UINT64_C(1) << (nodes - i));
        if (coin(s, COIN_SIDE, side != 0 ? 0.5 : ways / 2 / (ways - 1))) side |= UINT64_C(1) << i;
    }
    return side;
}

static void report(commit_run *s, uint32_t node, const dlab_output *o, uint64_t side)
{
    dlab_atomic_commit_metrics *m = s->m;
    if (m->crash_point != AT_NONE) return;
    m->crash_point = point_of(o);
    m->fault_node = node;
    m->fault_peer = o->kind == DLAB_SEND ? o->message.to : -1;
    m->cut_off = (int64_t)side;
}

void dlab_atomic_commit_inject(commit_run *s, uint32_t node, dlab_outputs *out)
{
    const dlab_atomic_commit_params *p = s->p;
    bool sent = false; /* messages of one step leave together, so a partition meets all or none of them */
    for (uint32_t k = 0; k < out->count; k++) {
        dlab_output *o = &out->at[k];
        const int32_t point = point_of(o);
        if (point == AT_NONE) continue;
        const uint32_t id = transaction_of(out, k);
        const bool fresh = !repeats(s, node, o, id);
        if (may_crash(s, node) &&
            (is_planned(s, point, id) || (fresh && toss(s, COIN_CRASH, p->step_crash)))) {
            const int64_t down = p->restart.kind < 0 ? -1 : dlab_sample_ns(&s->restart, &s->repairs);
            report(s, node, o, 0);
            out->count = k;
            dlab_die(out, down, down);
            return;
        }
        if (!fresh || o->kind != DLAB_SEND) continue;
        if (toss(s, COIN_LOSS, p->step_loss)) {
            report(s, node, o, 0);
            *o = fault_note(NOTE_LOST, id, o->message.to);
        } else if (!sent && out->count < out->count_max && toss(s, COIN_SPLIT, p->step_partition)) {
            const uint64_t side = draw_side(s);
            report(s, node, o, side);
            memmove(o + 1, o, (out->count++ - k++) * sizeof *o);
            *o = fault_note(NOTE_SPLIT, id, side);
        }
        sent = true;
    }
}

int dlab_atomic_commit_cut(commit_run *s, uint64_t members, int by)
{
    dlab_world *w = &s->world;
    const uint32_t nodes = s->protocol.nodes;
    dlab_world_tell(w, by > 0 ? DLAB_TRACE_FAULT : DLAB_TRACE_HEAL, DLAB_FAULT_PARTITION, DLAB_NO_NODE,
                    DLAB_NO_NODE, 0, 0, 0);
    for (uint32_t from = 0; from < nodes; from++)
        for (uint32_t to = 0; to < nodes; to++)
            if (((members >> from ^ members >> to) & 1) != 0) dlab_net_cut(&w->net, from, to, by);
    if (dlab_step(s->ctx, nodes) || s->ctx->err.code != DLAB_OK) return s->ctx->err.code;
    s->repaired += by < 0;
    s->splits += by > 0;
    if (by > 0 && dlab_recording(s->ctx)) dlab_atomic_commit_show_split(s, members);
    if (by < 0 || s->p->partition.kind < 0) return DLAB_OK;
    return dlab_world_at(w, dlab_world_later(w, dlab_sample_ns(&s->partition, &s->repairs)), EVENT_MEND, 0,
                         members, s->splits);
}

size_t dlab_atomic_commit_fault_rows(const commit_run *s, dlab_fault_row *rows)
{
    const dlab_fault_rates splits = { .partition_rate = s->p->partition_rate, .partition = s->p->partition };
    const dlab_fault_rates crashes = { .crash_rate = s->p->crash_rate, .restart = s->p->restart };
    size_t n = dlab_fault_rate_rows(&splits, rows);
    for (uint32_t node = 0; node < s->protocol.nodes; node++) {
        if (!may_crash(s, node) || dlab_fault_rate_rows(&crashes, &rows[n]) == 0) continue;
        rows[n].target = DLAB_TARGET_NODE;
        rows[n++].node = node;
    }
    return n;
}
